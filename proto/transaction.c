/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and decodes the steps of a TRANSACTION command, and derives the transaction's id. */
#include "proto/transaction.h"

#include "base/check.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire_message.h"

#define TRAITS(kind, number, version, form, action, ...) [kind] = {version, form, action},
static const struct step_traits traits[] = {STEP_LIST(TRAITS)};

static bool is_kind(uint32_t number)
{
    return number < sizeof traits / sizeof traits[0] && traits[number].cluster_version != 0;
}

const struct step_traits *step_traits(enum step_kind kind)
{
    CHECK(is_kind(kind));
    return &traits[kind];
}

struct command_object step_object(const struct step *step)
{
    switch (step_traits(step->kind)->form) {
    case STEP_FORM_WRITE:
        return command_read_object(step->body, PB_WRITE_REQUEST_DATABASE, PB_WRITE_REQUEST_TABLE);
    case STEP_FORM_SERIES:
        return command_read_object(step->body, PB_SERIES_CHANGE_DATABASE, PB_SERIES_CHANGE_TABLE);
    case STEP_FORM_ROWS:
        return command_read_object(step->body, PB_ROW_CHANGE_DATABASE, PB_ROW_CHANGE_TABLE);
    case STEP_FORM_OWN:
        break;
    }
    PANIC("step kind %d changes no rows", (int)step->kind);
}

/* The size is computed first, because wire_end() would move a large body. */
void transaction_put_step(struct buf *transaction, const struct step *step)
{
    wire_put_tag(transaction, PB_TRANSACTION_STEPS, WIRE_BYTES);
    buf_put_varint(transaction, 1 + bytes_varint_size(step->body.size) + step->body.size);
    wire_put_item(transaction, (uint32_t)step->kind, step->body);
}

enum err_code transaction_next_step(struct cursor *transaction, struct step *out, struct err *e)
{
    *out = (struct step){.kind = STEP_WRITE};
    struct wire_field f;
    if (wire_next(transaction, &f) && f.number == PB_TRANSACTION_STEPS) {
        struct cursor step = cursor_of(wire_bytes(transaction, &f));
        bool known = wire_next(&step, &f) && is_kind(f.number);
        bool in_place = known && (f.number != STEP_STAMP || transaction->size == 0);
        if (in_place && f.type == WIRE_BYTES && cursor_done(&step)) {
            *out = (struct step){(enum step_kind)f.number, f.bytes};
            return ERR_OK;
        }
    }
    return err_set(e, ERR_INVALID, "a step of the transaction is malformed");
}

static bool fits_lone_write(enum step_kind kind)
{
    switch (kind) {
    case STEP_WRITE:
    case STEP_STAMP:
    case STEP_BASIS:
    case STEP_RESERVATIONS:
        return true;
    case STEP_DELETE:
    case STEP_SET_TAGS:
    case STEP_UPDATE_ROWS:
    case STEP_REMOVE_ROWS:
    case STEP_DEFINITION:
    case STEP_CONTROL:
    case STEP_RECALL:
        break;
    }
    return false;
}

struct bytes transaction_lone_write(struct bytes transaction)
{
    struct bytes request = {0};
    size_t count = 0;
    for (struct cursor c = cursor_of(transaction); c.size > 0;) {
        struct step step;
        if (transaction_next_step(&c, &step, NULL) != ERR_OK || !fits_lone_write(step.kind) ||
            (step.kind == STEP_WRITE && count++ > 0)) {
            return (struct bytes){0};
        }
        if (step.kind == STEP_WRITE) {
            request = step.body;
        }
    }
    return request;
}

void transaction_put_change(struct buf *body, const struct series_change *change)
{
    CHECK(change->first <= change->last);
    wire_put_bytes(body, PB_SERIES_CHANGE_DATABASE, change->database);
    wire_put_bytes(body, PB_SERIES_CHANGE_TABLE, change->table);
    wire_put_fixed64(body, PB_SERIES_CHANGE_TABLE_ID, change->table_id);
    wire_put_uint(body, PB_SERIES_CHANGE_ALL_SERIES, change->all_series ? 1 : 0);
    wire_put_fixed64(body, PB_SERIES_CHANGE_FIRST, (uint64_t)change->first);
    wire_put_fixed64(body, PB_SERIES_CHANGE_LAST, (uint64_t)change->last);
    wire_put_bytes(body, PB_SERIES_CHANGE_LASTS, change->lasts);
    wire_put_uint(body, PB_SERIES_CHANGE_ROW_COUNT, change->row_count);
    wire_put_bytes(body, PB_SERIES_CHANGE_IDS, change->ids);
}

void transaction_put_key(struct buf *body, struct bytes key)
{
    wire_put_item(body, PB_SERIES_CHANGE_KEYS, key);
}

void transaction_put_tag(struct buf *body, const char *tag, const struct bytes *text_or_null)
{
    size_t mark = wire_begin(body, PB_SERIES_CHANGE_VALUES);
    wire_put_str(body, PB_TAG_VALUE_TAG, tag);
    if (text_or_null != NULL) {
        wire_put_bytes(body, PB_TAG_VALUE_VALUE, *text_or_null);
    } else {
        wire_put_uint(body, PB_TAG_VALUE_NULL, 1);
    }
    wire_end(body, mark);
}

int64_t transaction_last_of(const struct series_change *change, size_t key)
{
    return change->lasts.size == 0 ? change->last
                                   : (int64_t)bytes_get_u64(change->lasts.data + 8 * key);
}

static bool has_valid_lasts(const struct series_change *change)
{
    bool valid = change->lasts.size == 0 || change->lasts.size == 8 * change->key_count;
    for (size_t i = 0; valid && i < change->lasts.size / 8; i++) {
        int64_t last = transaction_last_of(change, i);
        valid = last >= change->first && last <= change->last;
    }
    return valid;
}

enum err_code transaction_read_change(struct bytes body, struct series_change *out, struct err *e)
{
    *out = (struct series_change){0};
    size_t value_count = 0;
    const struct wire_target fields[] = {
        wire_to_count(PB_SERIES_CHANGE_KEYS, &out->key_count),
        wire_to_bytes(PB_SERIES_CHANGE_DATABASE, &out->database),
        wire_to_bytes(PB_SERIES_CHANGE_TABLE, &out->table),
        wire_to_fixed64(PB_SERIES_CHANGE_TABLE_ID, &out->table_id),
        wire_to_bool(PB_SERIES_CHANGE_ALL_SERIES, &out->all_series),
        wire_to_sfixed64(PB_SERIES_CHANGE_FIRST, &out->first),
        wire_to_sfixed64(PB_SERIES_CHANGE_LAST, &out->last),
        wire_to_count(PB_SERIES_CHANGE_VALUES, &value_count),
        wire_to_uint(PB_SERIES_CHANGE_ROW_COUNT, &out->row_count),
        wire_to_bytes(PB_SERIES_CHANGE_LASTS, &out->lasts),
        wire_to_bytes(PB_SERIES_CHANGE_IDS, &out->ids),
    };
    if (!WIRE_READ_STRICT(body, fields) || out->first > out->last ||
        (out->all_series && out->key_count > 0) || !has_valid_lasts(out) ||
        (out->ids.size > 0 && (out->all_series || out->key_count + value_count > 0))) {
        return err_set(e, ERR_INVALID, "a delete or tag change of the transaction is malformed");
    }
    return ERR_OK;
}

bool transaction_next_key(struct cursor *body, struct bytes *key)
{
    struct wire_field f;
    while (wire_next(body, &f)) {
        if (f.number == PB_SERIES_CHANGE_KEYS) {
            *key = f.bytes;
            return true;
        }
    }
    return false;
}

/* --- stamps: the id and snapshot of a transaction --- */

void transaction_put_stamp(struct buf *transaction, const struct stamp *stamp)
{
    struct buf body = {0};
    wire_put_uint(&body, PB_STAMP_ID, stamp->id);
    wire_put_uint(&body, PB_STAMP_SNAPSHOT, stamp->snapshot);
    wire_put_uint(&body, PB_STAMP_BEGINS, stamp->begins ? 1 : 0);
    wire_put_uint(&body, PB_STAMP_CONTINUES, stamp->continues ? 1 : 0);
    wire_put_uint(&body, PB_STAMP_IS_WIDE, stamp->is_wide ? 1 : 0);
    wire_put_uint(&body, PB_STAMP_IS_LATER_BATCH, stamp->is_later_batch ? 1 : 0);
    transaction_put_step(transaction, &(struct step){STEP_STAMP, buf_bytes(&body)});
    buf_deinit(&body);
}

enum err_code transaction_read_stamp(struct bytes body, struct stamp *out, struct err *e)
{
    *out = (struct stamp){0};
    const struct wire_target fields[] = {
        wire_to_uint(PB_STAMP_ID, &out->id),
        wire_to_uint(PB_STAMP_SNAPSHOT, &out->snapshot),
        wire_to_bool(PB_STAMP_BEGINS, &out->begins),
        wire_to_bool(PB_STAMP_CONTINUES, &out->continues),
        wire_to_bool(PB_STAMP_IS_WIDE, &out->is_wide),
        wire_to_bool(PB_STAMP_IS_LATER_BATCH, &out->is_later_batch),
    };
    if (!WIRE_READ_STRICT(body, fields)) {
        *out = (struct stamp){0};
        return err_set(e, ERR_INVALID, "the stamp of the transaction is malformed");
    }
    return ERR_OK;
}

bool transaction_find_stamp(struct bytes transaction, struct stamp *out)
{
    *out = (struct stamp){0};
    struct cursor c = cursor_of(transaction);
    struct step step;
    while (c.size > 0 && transaction_next_step(&c, &step, NULL) == ERR_OK) {
        if (step.kind == STEP_STAMP) {
            return transaction_read_stamp(step.body, out, NULL) == ERR_OK;
        }
    }
    return false;
}

static uint64_t id_of(const struct stamp *stamp, uint64_t index)
{
    if (stamp->begins) {
        return 0;
    }
    return stamp->id != 0 ? stamp->id : index;
}

uint64_t transaction_id(struct bytes transaction, uint64_t index)
{
    struct stamp stamp;
    (void)transaction_find_stamp(transaction, &stamp);
    return id_of(&stamp, index);
}

uint64_t transaction_id_completed(struct bytes transaction, uint64_t index)
{
    struct stamp stamp;
    (void)transaction_find_stamp(transaction, &stamp);
    return stamp.continues ? 0 : id_of(&stamp, index);
}
