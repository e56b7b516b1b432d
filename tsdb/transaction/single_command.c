/* SPDX-License-Identifier: Apache-2.0 */
/* Converts a transaction into one WRITE or DELETE command, for clusters whose version has no
 * TRANSACTION command. */
#include "tsdb/transaction/single_command.h"

#include "base/check.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/transaction.h"
#include "proto/wire.h"
#include "tsdb/effect/effect_reader.h"
#include "tsdb/transaction/request_builder.h"

static enum err_code refuse(struct err *e)
{
    return err_set(e, ERR_UNSUPPORTED, "the steps do not fit in one command");
}

static bool is_too_large(const struct request_builder *b)
{
    return request_builder_size(b) > LIMIT_MESSAGE_SIZE_MAX ||
           request_builder_row_count(b) > LIMIT_WRITE_ROWS_MAX;
}

static void add_batch(struct request_builder *b, const struct write_batch *w)
{
    for (size_t i = 0; i < w->column_count; i++) {
        request_builder_fill(b, w->columns[i].place);
        for (size_t row = 0; row < w->row_count; row++) {
            request_builder_put_written(b, &w->columns[i], row);
        }
    }
    for (size_t row = 0; row < w->row_count; row++) {
        request_builder_add_row(b, write_batch_series(w, row));
    }
}

struct joined {
    const struct table *table;
    struct request_builder *builder;
};

static enum err_code add_step(struct joined *j, const struct catalog *catalog,
                              const struct logged_effect *x, struct write_batch *w, struct err *e)
{
    enum err_code code =
        x->kind == EFFECT_INSERT ? write_batch_read(w, catalog, x->body, e) : refuse(e);
    if (code != ERR_OK) {
        return code;
    }
    CHECK(w->table != NULL);
    if (j->table == NULL) {
        *j = (struct joined){w->table, request_builder_open(w->table)};
    }
    if (j->table != w->table || is_too_large(j->builder)) {
        return refuse(e);
    }
    add_batch(j->builder, w);
    return ERR_OK;
}

static enum err_code make_write(const struct catalog *catalog, struct bytes steps, struct buf *out,
                                struct err *e)
{
    struct joined j = {0};
    struct write_batch w = {0};
    struct effect_reader r = effect_reader_of_steps(steps);
    enum err_code code = ERR_OK;
    for (struct logged_effect x; code == ERR_OK && effect_reader_next(&r, &x);) {
        code = add_step(&j, catalog, &x, &w, e);
    }
    if (r.has_failed) {
        code = err_set(e, ERR_INVALID, "a step of the transaction is malformed");
    }
    if (code == ERR_OK) {
        CHECK(j.table != NULL);
        request_builder_encode(j.builder, out);
        code = is_too_large(j.builder) || out->size > LIMIT_MESSAGE_SIZE_MAX ? refuse(e) : ERR_OK;
    }
    write_batch_deinit(&w);
    request_builder_close(j.builder);
    return code;
}

static enum err_code make_delete(struct bytes body, struct buf *out, struct err *e)
{
    struct series_change change;
    enum err_code code = transaction_read_change(body, &change, e);
    if (code != ERR_OK || !change.all_series) {
        return code != ERR_OK ? code : refuse(e);
    }
    wire_put_bytes(out, PB_DELETE_REQUEST_DATABASE, change.database);
    wire_put_bytes(out, PB_DELETE_REQUEST_TABLE, change.table);
    wire_put_fixed64(out, PB_DELETE_REQUEST_TABLE_ID, change.table_id);
    wire_put_uint(out, PB_DELETE_REQUEST_HAS_FROM, 1);
    wire_put_fixed64(out, PB_DELETE_REQUEST_FROM, (uint64_t)change.first);
    if (change.last < INT64_MAX) {
        wire_put_uint(out, PB_DELETE_REQUEST_HAS_UNTIL, 1);
        wire_put_fixed64(out, PB_DELETE_REQUEST_UNTIL, (uint64_t)(change.last + 1));
    }
    return ERR_OK;
}

enum err_code single_command_make(const struct catalog *catalog, struct bytes steps,
                                  enum command_kind *kind, struct buf *out, struct err *e)
{
    CHECK(steps.size > 0);
    struct effect_reader r = effect_reader_of_steps(steps);
    struct logged_effect first = {0};
    bool is_alone = effect_reader_next(&r, &first) && r.is_done;
    *kind = is_alone && first.kind == EFFECT_DELETE_RANGE ? COMMAND_DELETE : COMMAND_WRITE;
    return *kind == COMMAND_DELETE ? make_delete(first.body, out, e)
                                   : make_write(catalog, steps, out, e);
}
