/* SPDX-License-Identifier: Apache-2.0 */
/* Commands for fuzz targets, which have no test harness. */
#ifndef TIDEMARK_TSDB_TEST_PLAIN_COMMANDS_H
#define TIDEMARK_TSDB_TEST_PLAIN_COMMANDS_H

#include "base/check.h"
#include "proto/wire.h"
#include "tsdb/catalog/table.h"
#include "tsdb/tsdb.h"

static inline void apply(struct tsdb *db, enum command_kind kind, struct buf *body)
{
    struct buf entry = {0};
    struct tsdb_results results = {0};
    command_put(&entry, &(struct command){.kind = kind, .body = buf_bytes(body)});
    enum err_code code =
        tsdb_apply(db, tsdb_applied_index(db) + 1, 1, buf_bytes(&entry), &results, NULL);
    CHECK(code == ERR_OK);
    CHECK(results.items[0].code == ERR_OK);
    tsdb_results_deinit(&results);
    buf_deinit(&entry);
    buf_deinit(body);
}

static inline void create_table(struct tsdb *db)
{
    struct buf body = {0};
    wire_put_str(&body, 1, "d");
    apply(db, COMMAND_CREATE_DATABASE, &body);
    size_t definition = wire_begin(&body, 1);
    wire_put_str(&body, 1, "d");
    wire_put_str(&body, 2, "m");
    for (int i = 0; i < 2; i++) {
        size_t column = wire_begin(&body, 3);
        wire_put_str(&body, 1, i == 0 ? "time" : "value");
        wire_put_uint(&body, 2, i == 0 ? VALUE_TIMESTAMP : VALUE_INT64);
        wire_put_uint(&body, 3, 1);
        wire_end(&body, column);
    }
    size_t tag = wire_begin(&body, 4);
    wire_put_str(&body, 1, "host");
    wire_put_uint(&body, 2, VALUE_STRING);
    wire_put_uint(&body, 3, 1);
    wire_put_uint(&body, 4, 1);
    wire_end(&body, tag);
    wire_end(&body, definition);
    apply(db, COMMAND_CREATE_TABLE, &body);
}

#endif
