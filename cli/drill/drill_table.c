/* SPDX-License-Identifier: Apache-2.0 */
/* The drill's scratch database: creates it, encodes and reads its rows, and drops it. */
#include "base/check.h"
#include "cli/client/scan_message.h"
#include "cli/client/table_definition.h"
#include "cli/drill/drill.h"
#include "io/io_posix.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire_message.h"
#include "proto/write_builder.h"

static const char table[] = "writes";

/* Frees 'message'. */
static enum err_code change(struct drill *d, const char *path, struct buf *message, struct err *e)
{
    const struct cluster_request request = {.path = path, .message = buf_bytes(message)};
    struct buf reply = {0};
    enum err_code code = cluster_call(d->cli->cluster, &request, &reply, NULL, e);
    buf_deinit(&reply);
    buf_deinit(message);
    return code;
}

enum err_code drill_table_create(struct drill *d, struct err *e)
{
    struct buf database = {0};
    wire_put_str(&database, PB_CREATE_DATABASE_REQUEST_DATABASE, d->database);
    wire_put_uint(&database, PB_CREATE_DATABASE_REQUEST_IF_NOT_EXISTS, 1);
    enum err_code code = change(d, "/tidemark.v1.Admin/CreateDatabase", &database, e);
    if (code != ERR_OK) {
        return code;
    }
    struct buf message = {0};
    size_t definition = wire_begin(&message, PB_CREATE_TABLE_REQUEST_DEFINITION);
    wire_put_str(&message, PB_TABLE_DEFINITION_DATABASE, d->database);
    wire_put_str(&message, PB_TABLE_DEFINITION_TABLE, table);
    bool is_valid = table_put_column(&message, "ts:timestamp:not_null", e) == ERR_OK &&
                    table_put_column(&message, "n:int64:not_null", e) == ERR_OK &&
                    table_put_tag(&message, "node:string:primary", e) == ERR_OK;
    CHECK(is_valid);
    wire_end(&message, definition);
    wire_put_uint(&message, PB_CREATE_TABLE_REQUEST_IF_NOT_EXISTS, 1);
    return change(d, "/tidemark.v1.Admin/CreateTable", &message, e);
}

/* The attempts at one row share their request id, and differ in their timestamp. A repeat that took
 * effect twice would otherwise replace its own row, and go unnoticed. */
void drill_table_put_row(const struct drill *d, struct drill_writer *w, struct buf *out)
{
    uint64_t now_ms = (uint64_t)io_wall_us(io_posix()) / 1000;
    w->time_ms = now_ms > w->time_ms ? now_ms : w->time_ms + 1;
    size_t id = wire_begin(out, PB_WRITE_REQUEST_ID);
    wire_put_uint(out, PB_REQUEST_ID_SESSION, w->session);
    wire_put_uint(out, PB_REQUEST_ID_SEQUENCE, w->sequence);
    wire_put_uint(out, PB_REQUEST_ID_SEQUENCE_OPEN, w->sequence);
    wire_end(out, id);
    struct write_builder b;
    write_builder_init(&b, 2);
    write_builder_set_table(&b, bytes_str(d->database), bytes_str(table), 0);
    write_builder_add_tag(&b, bytes_str("node"));
    struct built_column *time = write_builder_add_column(&b, bytes_str("ts"), VALUE_TIMESTAMP);
    struct built_column *number = write_builder_add_column(&b, bytes_str("n"), VALUE_INT64);
    write_builder_put_tag(&b, bytes_str(w->node->name));
    write_builder_put_word(&b, time, w->time_ms);
    write_builder_put_word(&b, number, w->number);
    write_builder_end_row(&b);
    write_builder_encode(&b, out);
    write_builder_deinit(&b);
}

struct reading {
    struct drill_ledger *ledger;
    struct scan_message message;
    bool is_complete;
};

static enum cluster_wish take_rows(void *reading, struct bytes message)
{
    struct reading *r = reading;
    struct scan_message *m = &r->message;
    struct err e;
    if (scan_message_read(m, message, &e) != ERR_OK ||
        (m->rows > 0 && (m->column_count != 2 || m->columns[1].type != VALUE_INT64))) {
        return CLUSTER_STOP;
    }
    for (size_t row = 0; row < m->rows; row++) {
        drill_ledger_find(r->ledger, (uint64_t)scan_int64(m, 1, row));
    }
    r->is_complete = m->done;
    return m->rows > 0 ? CLUSTER_GO_ON : CLUSTER_UNUSED;
}

enum err_code drill_table_read(struct drill *d, struct err *e)
{
    struct buf message = {0};
    wire_put_str(&message, PB_SCAN_REQUEST_DATABASE, d->database);
    wire_put_str(&message, PB_SCAN_REQUEST_TABLE, table);
    const struct cluster_request request = {.path = "/tidemark.v1.Data/Scan",
                                            .message = buf_bytes(&message)};
    struct reading r = {.ledger = &d->ledger};
    enum err_code code = cluster_stream(d->cli->cluster, &request, take_rows, &r, e);
    scan_message_deinit(&r.message);
    buf_deinit(&message);
    if (code == ERR_CANCELLED || (code == ERR_OK && !r.is_complete)) {
        code = err_set(e, ERR_CORRUPT, "the node's response is incomplete, or has other columns");
    }
    return code == ERR_OK ? ERR_OK : err_wrap(e, "cannot read the rows back");
}

enum err_code drill_table_drop(struct drill *d, struct err *e)
{
    struct buf message = {0};
    wire_put_str(&message, PB_DROP_DATABASE_REQUEST_DATABASE, d->database);
    wire_put_uint(&message, PB_DROP_DATABASE_REQUEST_CASCADE, 1);
    enum err_code code = change(d, "/tidemark.v1.Admin/DropDatabase", &message, e);
    if (code == ERR_OK || code == ERR_NOT_FOUND) {
        return ERR_OK;
    }
    return err_wrap(e, "cannot remove the database; run 'tidemark db drop %s --cascade' later",
                    d->database);
}
