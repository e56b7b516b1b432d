/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and decodes the transaction steps that update or remove single rows, and compresses large
 * ones. */
#include "proto/row_change.h"

#include "base/check.h"
#include "proto/packed.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire_message.h"

enum { COMPRESSED_SIZE_MIN = 16 * LIMIT_KIB, DIFFERENCE = 255 };

static void exclusive_or(uint8_t *data, struct bytes with)
{
    for (size_t i = 0; i < with.size; i++) {
        data[i] ^= with.data[i];
    }
}

/* Appends the compressed XOR of the new and the old request. Returns false, and appends nothing, if
 * that would not be smaller. */
static bool put_difference(struct buf *body, struct bytes request, struct bytes old_request)
{
    struct buf difference = {0};
    buf_put_bytes(&difference, request);
    exclusive_or(difference.data, old_request);
    buf_put_u8(body, DIFFERENCE);
    bool packed = packed_put_body(body, PACKED_ZSTD, buf_bytes(&difference));
    body->size -= packed ? 0 : 1;
    buf_deinit(&difference);
    return packed;
}

static void put_rows(struct buf *body, uint32_t field, struct bytes request,
                     struct bytes old_request)
{
    size_t mark = wire_begin(body, field);
    bool packed =
        request.size >= COMPRESSED_SIZE_MIN &&
        ((request.size == old_request.size && put_difference(body, request, old_request)) ||
         packed_put_body(body, PACKED_ZSTD, request));
    if (!packed) {
        buf_put_u8(body, PACKED_OFF);
        buf_put_bytes(body, request);
    }
    wire_end(body, mark);
}

void row_change_put(struct buf *body, const struct row_change *change)
{
    wire_put_bytes(body, PB_ROW_CHANGE_DATABASE, change->database);
    wire_put_bytes(body, PB_ROW_CHANGE_TABLE, change->table);
    wire_put_uint(body, PB_ROW_CHANGE_ROW_COUNT, change->row_count);
    wire_put_uint(body, PB_ROW_CHANGE_PRECISION, change->precision);
    put_rows(body, PB_ROW_CHANGE_OLD_ROWS, change->old_rows, (struct bytes){0});
    if (change->new_rows.size > 0) {
        put_rows(body, PB_ROW_CHANGE_NEW_ROWS, change->new_rows, change->old_rows);
    }
}

void row_change_mark_move(struct buf *body)
{
    wire_put_uint(body, PB_ROW_CHANGE_IS_MOVE, 1);
}

bool row_change_is_move(struct bytes body)
{
    bool is_move = false;
    return wire_read_one(body, wire_to_bool(PB_ROW_CHANGE_IS_MOVE, &is_move)) && is_move;
}

static enum err_code refuse(struct err *e)
{
    return err_set(e, ERR_INVALID, "a row change of the transaction is malformed");
}

static bool has_new_rows(enum step_kind kind)
{
    switch (kind) {
    case STEP_UPDATE_ROWS:
        return true;
    case STEP_WRITE:
    case STEP_DELETE:
    case STEP_SET_TAGS:
    case STEP_REMOVE_ROWS:
    case STEP_STAMP:
    case STEP_BASIS:
    case STEP_RESERVATIONS:
    case STEP_DEFINITION:
    case STEP_CONTROL:
    case STEP_RECALL:
        break;
    }
    return false;
}

enum err_code row_change_read(const struct step *step, struct row_change *out, struct err *e)
{
    CHECK(step_traits(step->kind)->form == STEP_FORM_ROWS);
    *out = (struct row_change){0};
    const struct wire_target fields[] = {
        wire_to_bytes(PB_ROW_CHANGE_DATABASE, &out->database),
        wire_to_bytes(PB_ROW_CHANGE_TABLE, &out->table),
        wire_to_uint(PB_ROW_CHANGE_ROW_COUNT, &out->row_count),
        wire_to_bytes(PB_ROW_CHANGE_OLD_ROWS, &out->old_rows),
        wire_to_bytes(PB_ROW_CHANGE_NEW_ROWS, &out->new_rows),
        wire_to_uint32(PB_ROW_CHANGE_PRECISION, &out->precision),
        wire_to_bool(PB_ROW_CHANGE_IS_MOVE, &(bool){false}),
    };
    bool is_read = WIRE_READ_STRICT(step->body, fields);
    bool updates = has_new_rows(step->kind);
    return !is_read || out->old_rows.size == 0 || updates != (out->new_rows.size > 0) ? refuse(e)
                                                                                      : ERR_OK;
}

static uint64_t plain_size(struct bytes rows)
{
    struct cursor c = cursor_of(rows);
    uint8_t method = cursor_u8(&c);
    if (method == DIFFERENCE) {
        method = cursor_u8(&c);
    }
    uint64_t size = method == PACKED_OFF ? c.size : cursor_varint(&c);
    return size < PACKED_SIZE_MAX ? size : PACKED_SIZE_MAX;
}

uint64_t row_change_plain_size(const struct row_change *change)
{
    return plain_size(change->old_rows) + plain_size(change->new_rows);
}

enum err_code row_change_unpack(struct bytes rows, struct bytes old_request, struct buf *scratch,
                                struct bytes *request, struct err *e)
{
    *request = (struct bytes){0};
    if (rows.size > 0 && rows.data[0] == PACKED_OFF) {
        *request = bytes_of(rows.data + 1, rows.size - 1);
        return ERR_OK;
    }
    bool is_difference = rows.size > 0 && rows.data[0] == DIFFERENCE;
    struct bytes packed = is_difference ? bytes_of(rows.data + 1, rows.size - 1) : rows;
    if (packed_read(packed, scratch, NULL) != ERR_OK ||
        (is_difference && scratch->size != old_request.size)) {
        return refuse(e);
    }
    if (is_difference) {
        exclusive_or(scratch->data, old_request);
    }
    *request = buf_bytes(scratch);
    return ERR_OK;
}
