/* SPDX-License-Identifier: Apache-2.0 */
/* Creates, advances, drops and encodes replication slots, and maintains the marks that map LSNs to
 * change log positions. */
#include "tsdb/changes/slots.h"

#include "base/check.h"
#include "base/lsn.h"
#include "base/text/ascii.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire_message.h"

_Static_assert(SLOTS_MAX <= 32, "slots_enforce_limit() returns a bit for each slot");

static const char *const plugin_names[SLOT_PLUGIN_END] = {"json", "test_decoding"};

/* --- the command --- */

static bool is_valid_name(struct bytes name)
{
    for (size_t i = 0; i < name.size; i++) {
        uint8_t c = name.data[i];
        if (!ascii_is_lower(c) && !ascii_is_digit(c) && c != '_') {
            return false;
        }
    }
    return name.size > 0 && name.size <= LIMIT_NAME_SIZE_MAX;
}

static enum err_code refuse_name(struct err *e)
{
    return err_set(e, ERR_INVALID,
                   "the name of a replication slot must be 1 to %d lower-case letters, digits and "
                   "underscores",
                   LIMIT_NAME_SIZE_MAX);
}

/* Returns SLOT_PLUGIN_END for an unknown plugin name. */
static enum slot_plugin find_plugin(struct bytes name)
{
    unsigned i = 0;
    while (name.size > 0 && i < SLOT_PLUGIN_END && !bytes_equal(name, bytes_str(plugin_names[i]))) {
        i++;
    }
    return (enum slot_plugin)i;
}

const char *slot_plugin_name(enum slot_plugin plugin)
{
    CHECK(plugin < SLOT_PLUGIN_END);
    return plugin_names[plugin];
}

void slot_change_put(struct buf *body, const struct slot_change *change)
{
    wire_put_uint(body, PB_SLOT_CHANGE_ACTION, change->action);
    wire_put_bytes(body, PB_SLOT_CHANGE_NAME, change->name);
    wire_put_bytes(body, PB_SLOT_CHANGE_PLUGIN, change->plugin);
    wire_put_uint(body, PB_SLOT_CHANGE_LSN, change->lsn);
    wire_put_uint(body, PB_SLOT_CHANGE_FROM_LSN, change->from_lsn);
}

enum err_code slot_change_read(struct bytes body, struct slot_change *out, struct err *e)
{
    *out = (struct slot_change){0};
    uint64_t action = 0;
    const struct wire_target fields[] = {
        wire_to_uint(PB_SLOT_CHANGE_ACTION, &action),
        wire_to_bytes(PB_SLOT_CHANGE_NAME, &out->name),
        wire_to_bytes(PB_SLOT_CHANGE_PLUGIN, &out->plugin),
        wire_to_uint(PB_SLOT_CHANGE_LSN, &out->lsn),
        wire_to_uint(PB_SLOT_CHANGE_FROM_LSN, &out->from_lsn),
    };
    if (!WIRE_READ(body, fields) || action < SLOT_CREATE || action > SLOT_LOSE_ALL) {
        return err_set(e, ERR_INVALID, "the change of a replication slot is malformed");
    }
    out->action = (enum slot_action)action;
    if (action != SLOT_DROP_ALL && action != SLOT_LOSE_ALL && !is_valid_name(out->name)) {
        return refuse_name(e);
    }
    if (find_plugin(out->plugin) == SLOT_PLUGIN_END) {
        return err_set(e, ERR_INVALID, "unknown output plugin: use \"json\" or \"test_decoding\"");
    }
    return ERR_OK;
}

/* --- lookups --- */

/* Returns whether the slot exists. Sets *place to its position or its insertion point. */
static bool find_place(const struct slots *s, struct bytes name, size_t *place)
{
    for (*place = 0; *place < s->count; ++*place) {
        int order = bytes_compare(bytes_str(s->items[*place].name), name);
        if (order >= 0) {
            return order == 0;
        }
    }
    return false;
}

static enum err_code refuse_unknown(struct bytes name, struct err *e)
{
    if (!is_valid_name(name)) {
        return refuse_name(e);
    }
    return err_set(e, ERR_NOT_FOUND, "replication slot \"%.*s\" does not exist", (int)name.size,
                   (const char *)name.data);
}

static enum err_code refuse_lost(const struct replication_slot *slot, struct err *e)
{
    char confirmed[LSN_TEXT_SIZE];
    char lost[LSN_TEXT_SIZE];
    return err_set(e, ERR_STATE,
                   "replication slot \"%s\" has lost its changes after %s, because it exceeded "
                   "max_slot_wal_keep_size or the WAL was corrupt at %s: drop it, create it again "
                   "and copy the tables",
                   slot->name, lsn_print(slot->confirmed_lsn, confirmed),
                   lsn_print(slot->lost_lsn, lost));
}

enum err_code slots_find_intact(const struct slots *s, struct bytes name,
                                const struct replication_slot **out, struct err *e)
{
    size_t place = 0;
    *out = NULL;
    if (s == NULL || !find_place(s, name, &place)) {
        return refuse_unknown(name, e);
    }
    if (s->items[place].lost_lsn != 0) {
        return refuse_lost(&s->items[place], e);
    }
    *out = &s->items[place];
    return ERR_OK;
}

bool slots_restart_range(const struct slots *s, uint64_t *lowest, uint64_t *highest)
{
    *lowest = UINT64_MAX;
    *highest = 0;
    for (size_t i = 0; i < s->count; i++) {
        uint64_t position = s->items[i].restart.position;
        if (s->items[i].lost_lsn == 0) {
            *lowest = position < *lowest ? position : *lowest;
            *highest = position > *highest ? position : *highest;
        }
    }
    return *lowest != UINT64_MAX;
}

uint64_t slots_retained_size(const struct slots *s, const struct replication_slot *slot)
{
    return slot->lost_lsn != 0 ? 0 : s->end - slot->restart.position;
}

/* --- marks, which map LSNs to change log positions --- */

static void remove_marks(struct slots *s, size_t first, size_t count)
{
    s->mark_count -= count;
    memmove(s->marks + first, s->marks + first + count, (s->mark_count - first) * sizeof *s->marks);
}

static void forget_passed_marks(struct slots *s)
{
    uint64_t lowest = 0;
    uint64_t highest = 0;
    (void)slots_restart_range(s, &lowest, &highest);
    size_t count = 0;
    while (count < s->mark_count && s->marks[count].position <= lowest) {
        count++;
    }
    remove_marks(s, 0, count);
    if (s->count == 0) {
        s->end = 0;
    }
}

static void thin_marks(struct slots *s)
{
    size_t best = 1;
    uint64_t best_gap = UINT64_MAX;
    for (size_t i = 1; i + 1 < s->mark_count; i++) {
        uint64_t gap = s->marks[i + 1].position - s->marks[i - 1].position;
        if (gap < best_gap) {
            best = i;
            best_gap = gap;
        }
    }
    remove_marks(s, best, 1);
}

void slots_extend(struct slots *s, uint64_t index, uint64_t end)
{
    CHECK(end > s->end);
    s->end = end;
    if (s->mark_count > 0 && s->marks[s->mark_count - 1].lsn == index) {
        s->mark_count--;
    }
    s->marks[s->mark_count++] = (struct slot_mark){index, end};
    if (s->mark_count > SLOT_MARKS_MAX) {
        thin_marks(s);
    }
}

uint32_t slots_enforce_limit(struct slots *s, uint64_t size_max, uint64_t index)
{
    uint32_t lost = 0;
    for (size_t i = 0; i < s->count; i++) {
        if (slots_retained_size(s, &s->items[i]) > size_max) {
            s->items[i].lost_lsn = index;
            lost |= UINT32_C(1) << i;
        }
    }
    if (lost != 0) {
        forget_passed_marks(s);
    }
    return lost;
}

/* --- changes --- */

static enum err_code create(struct slots *s, const struct slot_change *c, size_t place,
                            uint64_t index, struct err *e)
{
    if (s->count == SLOTS_MAX) {
        return err_set(e, ERR_RANGE, "all %d replication slots are in use: drop one first",
                       SLOTS_MAX);
    }
    struct replication_slot *slot = &s->items[place];
    memmove(slot + 1, slot, (s->count - place) * sizeof *slot);
    s->count++;
    *slot = (struct replication_slot){.plugin = find_plugin(c->plugin),
                                      .created_lsn = index,
                                      .confirmed_lsn = index,
                                      .restart = {index, s->end}};
    CHECK(is_valid_name(c->name));
    memcpy(slot->name, c->name.data, c->name.size);
    return ERR_OK;
}

static enum err_code advance(struct slots *s, struct replication_slot *slot,
                             const struct slot_change *c, uint64_t index, struct err *e)
{
    char wanted[LSN_TEXT_SIZE];
    char confirmed[LSN_TEXT_SIZE];
    if (slot->lost_lsn != 0) {
        return refuse_lost(slot, e);
    }
    if (c->from_lsn != 0 && c->from_lsn != slot->confirmed_lsn) {
        return err_set(e, ERR_STATE, "replication slot \"%s\" was advanced by another consumer",
                       slot->name);
    }
    if (c->lsn < slot->confirmed_lsn) {
        return err_set(e, ERR_RANGE, "cannot advance replication slot to %s, minimum is %s",
                       lsn_print(c->lsn, wanted), lsn_print(slot->confirmed_lsn, confirmed));
    }
    /* The current log entry cannot be confirmed, because its later commands may still add
     * changes. */
    uint64_t lsn = c->lsn < index ? c->lsn : index - 1;
    slot->confirmed_lsn = lsn > slot->confirmed_lsn ? lsn : slot->confirmed_lsn;
    for (size_t i = 0; i < s->mark_count && s->marks[i].lsn <= lsn; i++) {
        if (s->marks[i].position > slot->restart.position) {
            slot->restart = s->marks[i];
        }
    }
    if (slot->restart.position == s->end) {
        slot->restart.lsn = slot->confirmed_lsn;
    }
    return ERR_OK;
}

static void lose_all(struct slots *s, uint64_t index)
{
    for (size_t i = 0; i < s->count; i++) {
        if (s->items[i].lost_lsn == 0) {
            s->items[i].lost_lsn = index;
        }
    }
}

enum err_code slots_change(struct slots *s, const struct slot_change *change, uint64_t index,
                           uint64_t *lsn, struct err *e)
{
    size_t place = 0;
    bool exists = find_place(s, change->name, &place);
    enum err_code code = ERR_OK;
    *lsn = 0;
    if (change->action == SLOT_DROP_ALL) {
        s->count = 0;
    } else if (change->action == SLOT_LOSE_ALL) {
        lose_all(s, index);
    } else if (change->action == SLOT_CREATE) {
        code = exists ? err_set(e, ERR_EXISTS, "replication slot \"%s\" already exists",
                                s->items[place].name)
                      : create(s, change, place, index, e);
        *lsn = code == ERR_OK ? index : 0;
    } else if (!exists) {
        code = refuse_unknown(change->name, e);
    } else if (change->action == SLOT_ADVANCE) {
        code = advance(s, &s->items[place], change, index, e);
        *lsn = code == ERR_OK ? s->items[place].confirmed_lsn : 0;
    } else {
        s->count--;
        memmove(s->items + place, s->items + place + 1, (s->count - place) * sizeof *s->items);
    }
    if (code == ERR_OK) {
        forget_passed_marks(s);
    }
    return code;
}

/* --- encoding --- */

static void put_mark(struct buf *out, struct slot_mark mark)
{
    buf_put_varint(out, mark.lsn);
    buf_put_varint(out, mark.position);
}

static struct slot_mark read_mark(struct cursor *in, const struct slots *s)
{
    struct slot_mark mark = {.lsn = cursor_varint(in)};
    mark.position = cursor_varint(in);
    in->bad = in->bad || mark.position > s->end;
    return mark;
}

void slots_encode(const struct slots *s, struct buf *out)
{
    if (s->count == 0) {
        return;
    }
    buf_put_varint(out, s->end);
    buf_put_varint(out, s->count);
    for (size_t i = 0; i < s->count; i++) {
        const struct replication_slot *slot = &s->items[i];
        buf_put_str(out, slot->name);
        buf_put_u8(out, (uint8_t)slot->plugin);
        buf_put_varint(out, slot->created_lsn);
        buf_put_varint(out, slot->confirmed_lsn);
        put_mark(out, slot->restart);
        buf_put_varint(out, slot->lost_lsn);
    }
    buf_put_varint(out, s->mark_count);
    for (size_t i = 0; i < s->mark_count; i++) {
        put_mark(out, s->marks[i]);
    }
}

static void decode_slot(struct cursor *in, struct slots *s)
{
    struct replication_slot slot = {0};
    size_t place = 0;
    cursor_str(in, slot.name, sizeof slot.name);
    uint8_t plugin = cursor_u8(in);
    slot.created_lsn = cursor_varint(in);
    slot.confirmed_lsn = cursor_varint(in);
    slot.restart = read_mark(in, s);
    slot.lost_lsn = cursor_varint(in);
    in->bad = in->bad || plugin >= SLOT_PLUGIN_END || !is_valid_name(bytes_str(slot.name)) ||
              find_place(s, bytes_str(slot.name), &place) || place != s->count;
    if (!in->bad) {
        slot.plugin = (enum slot_plugin)plugin;
        s->items[s->count++] = slot;
    }
}

void slots_decode(struct cursor *in, struct slots *out)
{
    *out = (struct slots){.end = cursor_varint(in)};
    uint64_t count = cursor_varint(in);
    in->bad = in->bad || count == 0 || count > SLOTS_MAX || out->end > INT64_MAX / 2;
    while (!in->bad && out->count < count) {
        decode_slot(in, out);
    }
    count = cursor_varint(in);
    in->bad = in->bad || count > SLOT_MARKS_MAX;
    struct slot_mark before = {0};
    while (!in->bad && out->mark_count < count) {
        struct slot_mark mark = read_mark(in, out);
        in->bad = in->bad || mark.lsn <= before.lsn || mark.position <= before.position;
        out->marks[out->mark_count++] = mark;
        before = mark;
    }
}
