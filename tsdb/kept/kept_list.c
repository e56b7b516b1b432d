/* SPDX-License-Identifier: Apache-2.0 */
/* Edits, ranks and encodes the list of kept checkpoints. */
#include "tsdb/kept/kept_list.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/crc32c.h"
#include "base/hash.h"
#include "base/mem.h"
#include "proto/cluster_version.h"

enum {
    FORMAT_1 = 1,
    FORMAT_2 = 2,
    CRC_SIZE = 4,
    FLAG_GAP = 1,
    FLAG_DENIED = 2,
    RECURRING_COUNT = 4, /* more checkpoints with the same causes come from a recurring job */
};

const char *kept_kind_text(enum kept_kind kind)
{
    static const char *const texts[KEPT_KIND_COUNT] = {
        [KEPT_DROP_DATABASE] = "drop database",
        [KEPT_DROP] = "drop",
        [KEPT_DROP_COLUMN] = "drop column",
        [KEPT_DROP_HISTORY] = "drop history",
        [KEPT_REWRITE] = "rewrite",
        [KEPT_TRUNCATE] = "truncate",
        [KEPT_DELETE] = "delete",
        [KEPT_UPDATE] = "update",
        [KEPT_RECOMPUTE] = "recompute",
        [KEPT_RETENTION] = "shorter retention",
        [KEPT_EXPIRY] = "expiry",
        [KEPT_RESTORE_POINT] = "restore point",
        [KEPT_LATER_ROWS] = "rows after a shorter retention",
        [KEPT_SMALL_CHANGE] = "small change",
        [KEPT_IMPORT] = "import",
        [KEPT_EDITED] = "edited",
        [KEPT_MOVED] = "moved",
        [KEPT_RENAMED] = "renamed",
        [KEPT_REFILLED] = "refilled",
    };
    CHECK(kind < KEPT_KIND_COUNT);
    return texts[kind];
}

/* --- causes --- */

void kept_causes_deinit(struct kept_causes *all)
{
    mem_free(all->items);
    *all = (struct kept_causes){0};
}

struct kept_cause *kept_causes_find(const struct kept_causes *all, const struct kept_cause *like)
{
    for (size_t i = 0; i < all->count; i++) {
        struct kept_cause *c = &all->items[i];
        if (c->kind == like->kind && c->relation_id == like->relation_id &&
            c->is_uncovered == like->is_uncovered && strcmp(c->name, like->name) == 0 &&
            strcmp(c->database, like->database) == 0) {
            return c;
        }
    }
    return NULL;
}

static void replace_smallest(struct kept_causes *all, const struct kept_cause *cause)
{
    struct kept_cause *smallest = &all->items[0];
    for (size_t i = 1; i < all->count; i++) {
        smallest = all->items[i].row_count < smallest->row_count ? &all->items[i] : smallest;
    }
    if (smallest->row_count < cause->row_count) {
        *smallest = *cause;
    }
}

void kept_causes_add(struct kept_causes *all, const struct kept_cause *cause)
{
    struct kept_cause *like = kept_causes_find(all, cause);
    if (like != NULL) {
        struct kept_cause sum = *cause;
        sum.row_count += like->row_count;
        sum.has_gap |= like->has_gap;
        sum.was_denied |= like->was_denied;
        *like = sum;
    } else if (all->count == KEPT_CAUSES_MAX) {
        replace_smallest(all, cause);
    } else {
        all->items = mem_grow(all->items, &all->capacity, all->count + 1, sizeof *all->items);
        all->items[all->count++] = *cause;
    }
}

uint64_t kept_causes_row_count(const struct kept_causes *all)
{
    uint64_t count = 0;
    for (size_t i = 0; i < all->count; i++) {
        count += all->items[i].row_count;
    }
    return count;
}

uint64_t kept_causes_hash(const struct kept_causes *all)
{
    uint64_t hash = 0;
    for (size_t i = 0; i < all->count; i++) {
        const struct kept_cause *c = &all->items[i];
        hash += (hash64(bytes_str(c->database)) | 1) * (hash64(bytes_str(c->name)) + c->kind);
    }
    return hash;
}

/* --- checkpoints --- */

void kept_list_deinit(struct kept_list *l)
{
    for (size_t i = 0; i < l->count; i++) {
        kept_causes_deinit(&l->items[i].causes);
    }
    kept_causes_deinit(&l->uncovered);
    kept_causes_deinit(&l->traces);
    mem_free(l->items);
    *l = (struct kept_list){0};
}

/* The number of checkpoints before 'index'. */
static size_t find_position(const struct kept_list *l, uint64_t index)
{
    size_t low = 0;
    for (size_t high = l->count; low < high;) {
        size_t middle = (low + high) / 2;
        if (l->items[middle].index < index) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct kept_checkpoint *kept_list_find(const struct kept_list *l, uint64_t index)
{
    size_t at = find_position(l, index);
    return at < l->count && l->items[at].index == index ? &l->items[at] : NULL;
}

struct kept_checkpoint *kept_list_put(struct kept_list *l, uint64_t index, uint64_t time_us)
{
    size_t at = find_position(l, index);
    if (at == l->count || l->items[at].index != index) {
        l->items = mem_grow(l->items, &l->capacity, l->count + 1, sizeof *l->items);
        memmove(l->items + at + 1, l->items + at, (l->count++ - at) * sizeof *l->items);
        l->items[at] = (struct kept_checkpoint){.index = index, .time_us = time_us};
    }
    return &l->items[at];
}

static void put_last(struct kept_causes *all, const struct kept_cause *c)
{
    struct kept_cause *like = kept_causes_find(all, c);
    if (like == NULL) {
        kept_causes_add(all, c);
    } else if (like->index < c->index) {
        *like = *c;
    }
}

/* Takes the oldest of the most frequent kind, so that routine updates displace no rename. */
static void fold_trace(struct kept_causes *all)
{
    size_t counts[KEPT_KIND_COUNT] = {0};
    struct kept_cause *oldest[KEPT_KIND_COUNT] = {0};
    enum kept_kind kind = KEPT_EDITED;
    for (struct kept_cause *c = all->items; c < all->items + all->count; c++) {
        if (c->relation_id != 0 || c->name[0] != '\0' || c->database[0] != '\0') {
            kind = ++counts[c->kind] > counts[kind] ? c->kind : kind;
            if (oldest[c->kind] == NULL || c->index < oldest[c->kind]->index) {
                oldest[c->kind] = c;
            }
        }
    }
    CHECK(oldest[kind] != NULL);
    const struct kept_cause rest = {
        .kind = kind, .index = oldest[kind]->index, .time_us = oldest[kind]->time_us};
    *oldest[kind] = all->items[--all->count];
    put_last(all, &rest);
}

bool kept_list_note(struct kept_list *l, const struct kept_cause *cause)
{
    struct kept_cause c = *cause;
    c.is_uncovered = false;
    if (c.kind >= KEPT_EDITED) {
        c.user[0] = '\0';
        put_last(&l->traces, &c);
        while (l->traces.count == KEPT_CAUSES_MAX) {
            fold_trace(&l->traces);
        }
        return true;
    }
    if (l->count == 0 || c.index <= l->items[0].index || c.database[0] == '\0') {
        return false;
    }
    if (l->uncovered.count >= KEPT_CAUSES_MAX - 1 && kept_causes_find(&l->uncovered, &c) == NULL) {
        c = (struct kept_cause){.kind = KEPT_SMALL_CHANGE, .index = c.index, .time_us = c.time_us};
    }
    put_last(&l->uncovered, &c);
    return true;
}

static void forget_earlier_changes(struct kept_list *l)
{
    struct kept_causes *all = &l->uncovered;
    for (size_t i = all->count; i-- > 0;) {
        if (l->count == 0 || all->items[i].index <= l->items[0].index) {
            all->items[i] = all->items[--all->count];
        }
    }
}

void kept_list_remove(struct kept_list *l, struct kept_checkpoint *k)
{
    size_t at = (size_t)(k - l->items);
    CHECK(at < l->count);
    struct kept_causes causes = k->causes;
    memmove(k, k + 1, (--l->count - at) * sizeof *k);
    forget_earlier_changes(l);
    for (size_t i = 0; i < causes.count; i++) {
        (void)kept_list_note(l, &causes.items[i]);
    }
    kept_causes_deinit(&causes);
}

bool kept_list_is_overfull(const struct kept_list *l)
{
    size_t cause_count = 0;
    for (size_t i = 0; i < l->count; i++) {
        cause_count += l->items[i].causes.count;
    }
    return l->count > KEPT_CHECKPOINTS_MAX || cause_count > KEPT_ALL_CAUSES_MAX;
}

struct rank {
    uint64_t index;
    uint64_t row_count;
    uint64_t hash;
    bool recurs;
};

static int compare_ranks(const void *a, const void *b)
{
    const struct rank *x = a;
    const struct rank *y = b;
    if (x->recurs != y->recurs) {
        return x->recurs ? 1 : -1;
    }
    if (x->row_count != y->row_count) {
        return x->row_count < y->row_count ? 1 : -1;
    }
    return x->index > y->index ? -1 : x->index < y->index;
}

/* The largest few changes of a job keep their rank, because one of them may be a mistake. */
uint64_t *kept_list_rank(const struct kept_list *l)
{
    struct rank *ranks = mem_array(l->count + 1, sizeof *ranks);
    for (size_t i = 0; i < l->count; i++) {
        const struct kept_causes *causes = &l->items[i].causes;
        ranks[i] = (struct rank){l->items[i].index, kept_causes_row_count(causes),
                                 kept_causes_hash(causes), false};
    }
    qsort(ranks, l->count, sizeof *ranks, compare_ranks);
    for (size_t i = 0; i < l->count; i++) {
        size_t same_count = 0;
        for (size_t j = 0; j < i && same_count < RECURRING_COUNT; j++) {
            same_count += ranks[j].hash == ranks[i].hash ? 1 : 0;
        }
        ranks[i].recurs = same_count == RECURRING_COUNT;
    }
    qsort(ranks, l->count, sizeof *ranks, compare_ranks);
    uint64_t *indexes = mem_array(l->count + 1, sizeof *indexes);
    for (size_t i = 0; i < l->count; i++) {
        indexes[i] = ranks[i].index;
    }
    mem_free(ranks);
    return indexes;
}

/* --- encoding --- */

static void encode_cause(const struct kept_cause *c, uint8_t format, struct buf *out)
{
    buf_put_u8(out, (uint8_t)c->kind);
    buf_put_u8(out, (uint8_t)((c->has_gap ? FLAG_GAP : 0) |
                              (c->was_denied && format == FORMAT_2 ? FLAG_DENIED : 0)));
    buf_put_varint(out, c->index);
    buf_put_varint(out, c->time_us);
    buf_put_varint(out, c->relation_id);
    buf_put_varint(out, c->row_count);
    buf_put_varint(out, c->retention_ms);
    buf_put_str(out, c->database);
    buf_put_str(out, c->name);
}

static void encode_causes(const struct kept_causes *all, uint8_t format, struct buf *out)
{
    buf_put_varint(out, all->count);
    for (size_t i = 0; i < all->count; i++) {
        encode_cause(&all->items[i], format, out);
        if (format == FORMAT_2) {
            buf_put_str(out, all->items[i].user);
        }
    }
}

void kept_list_encode(const struct kept_list *l, uint32_t cluster_version, struct buf *out)
{
    size_t start = out->size;
    uint8_t format = cluster_version >= CLUSTER_VERSION_6 ? FORMAT_2 : FORMAT_1;
    buf_put_u8(out, format);
    if (format == FORMAT_2) {
        encode_causes(&l->uncovered, format, out);
        encode_causes(&l->traces, format, out);
    }
    for (size_t i = 0; i < l->count; i++) {
        const struct kept_checkpoint *k = &l->items[i];
        buf_put_varint(out, k->index);
        buf_put_varint(out, k->time_us);
        buf_put_varint(out, k->age_ms);
        buf_put_varint(out, k->size);
        encode_causes(&k->causes, format, out);
    }
    buf_put_u32(out, crc32c(0, out->data + start, out->size - start));
}

static void decode_cause(struct cursor *in, uint8_t format, struct kept_causes *all)
{
    uint8_t kind = cursor_u8(in);
    uint8_t flags = cursor_u8(in);
    if (kind >= KEPT_KIND_COUNT) {
        in->bad = true;
        return;
    }
    struct kept_cause c = {.kind = (enum kept_kind)kind,
                           .has_gap = (flags & FLAG_GAP) != 0,
                           .was_denied = (flags & FLAG_DENIED) != 0};
    c.index = cursor_varint(in);
    c.time_us = cursor_varint(in);
    c.relation_id = cursor_varint(in);
    c.row_count = cursor_varint(in);
    c.retention_ms = cursor_varint(in);
    cursor_str(in, c.database, sizeof c.database);
    cursor_str(in, c.name, sizeof c.name);
    if (format == FORMAT_2) {
        cursor_str(in, c.user, sizeof c.user);
    }
    kept_causes_add(all, &c);
}

static void decode_causes(struct cursor *in, uint8_t format, struct kept_causes *all)
{
    for (uint64_t left = cursor_varint(in); left > 0 && !in->bad; left--) {
        decode_cause(in, format, all);
    }
}

bool kept_list_decode(struct bytes encoded, struct kept_list *out)
{
    *out = (struct kept_list){0};
    uint8_t format = encoded.size > CRC_SIZE ? encoded.data[0] : 0;
    if (format != FORMAT_1 && format != FORMAT_2) {
        return false;
    }
    size_t size = encoded.size - CRC_SIZE;
    struct cursor in = cursor_of(bytes_of(encoded.data + 1, size - 1));
    in.bad = bytes_get_u32(encoded.data + size) != crc32c(0, encoded.data, size);
    if (format == FORMAT_2) {
        decode_causes(&in, format, &out->uncovered);
        decode_causes(&in, format, &out->traces);
    }
    for (uint64_t index_before = 0; in.size > 0 && !in.bad;) {
        uint64_t index = cursor_varint(&in);
        struct kept_checkpoint *k = kept_list_put(out, index, cursor_varint(&in));
        k->age_ms = cursor_varint(&in);
        k->size = cursor_varint(&in);
        decode_causes(&in, format, &k->causes);
        in.bad |= index <= index_before || kept_list_is_overfull(out);
        index_before = index;
    }
    if (in.bad) {
        kept_list_deinit(out);
    }
    return !in.bad;
}
