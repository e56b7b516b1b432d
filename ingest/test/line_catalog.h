/* SPDX-License-Identifier: Apache-2.0 */
/* A catalog for tests of lines, and carrying out on it what a batch of lines asks for.
 *
 *   plant.strict:  at timestamp (milliseconds, not null), i16 int16, i32 int32, f float, y bytes of 3,
 *                  s string of 3, must int64 not null
 *                  tags host string (primary, not null), rack int64 (primary), note string */
#ifndef TIDEMARK_TSDB_TEST_LINE_CATALOG_H
#define TIDEMARK_TSDB_TEST_LINE_CATALOG_H

#include "base/check.h"
#include "ingest/lines/line_batch.h"
#include "proto/cluster_version.h"
#include "proto/wire.h"
#include "tsdb/store/write_batch.h"

#define LINE_UNUSED_OK __attribute__((unused))

/* Takes the reference to 'c'; the new catalog is the caller's, also when nothing changed. */
static enum err_code line_change(struct catalog **c, const struct line_command *change,
                                 struct err *e)
{
    struct catalog *next = NULL;
    struct bytes body = buf_bytes(&change->body);
    enum err_code code = ERR_INVALID;
    if (change->kind == COMMAND_CREATE_DATABASE) {
        code = catalog_create_database(*c, body, &next, e);
    } else if (change->kind == COMMAND_CREATE_TABLE) {
        code = catalog_create_table(*c, body, 1, &next, e);
    } else if (change->kind == COMMAND_ALTER_TABLE) {
        code = catalog_alter_table(*c, body, &next, e);
    }
    if (code == ERR_OK) {
        catalog_unref(*c);
        *c = next;
    }
    return code;
}

static void line_put_definition(struct buf *b, uint32_t field, const char *name,
                                const uint64_t *numbers)
{
    size_t mark = wire_begin(b, field);
    wire_put_str(b, 1, name);
    for (uint32_t i = 0; i < 4; i++) {
        wire_put_uint(b, i + 2, numbers[i]);
    }
    wire_end(b, mark);
}

LINE_UNUSED_OK static struct catalog *line_catalog_at(uint32_t cluster_version)
{
    static const struct {
        const char *name;
        uint64_t numbers[4]; /* type, not null, greatest size */
    } columns[] = {
        {"at", {VALUE_TIMESTAMP, 1, 0, 0}}, {"i16", {VALUE_INT16, 0, 0, 0}},
        {"i32", {VALUE_INT32, 0, 0, 0}},    {"f", {VALUE_FLOAT, 0, 0, 0}},
        {"y", {VALUE_BYTES, 0, 3, 0}},      {"s", {VALUE_STRING, 0, 3, 0}},
        {"must", {VALUE_INT64, 1, 0, 0}},
    };
    static const struct {
        const char *name;
        uint64_t numbers[4]; /* type, primary, not null, greatest size */
    } tags[] = {{"host", {VALUE_STRING, 1, 1, 4}},
                {"rack", {VALUE_INT64, 1, 0, 0}},
                {"note", {VALUE_STRING, 0, 0, 0}}};
    struct line_command database = {.kind = COMMAND_CREATE_DATABASE};
    wire_put_str(&database.body, 1, "plant");
    struct line_command table = {.kind = COMMAND_CREATE_TABLE};
    size_t definition = wire_begin(&table.body, 1);
    wire_put_str(&table.body, 1, "plant");
    wire_put_str(&table.body, 2, "strict");
    for (size_t i = 0; i < sizeof columns / sizeof columns[0]; i++) {
        line_put_definition(&table.body, 3, columns[i].name, columns[i].numbers);
    }
    for (size_t i = 0; i < sizeof tags / sizeof tags[0]; i++) {
        line_put_definition(&table.body, 4, tags[i].name, tags[i].numbers);
    }
    wire_end(&table.body, definition);
    struct catalog *first = catalog_new();
    struct catalog *c = catalog_with_cluster_version(first, cluster_version);
    catalog_unref(first);
    struct err e;
    enum err_code code = line_change(&c, &database, &e);
    CHECK(code == ERR_OK);
    code = line_change(&c, &table, &e);
    CHECK(code == ERR_OK);
    buf_deinit(&database.body);
    buf_deinit(&table.body);
    return c;
}

LINE_UNUSED_OK static struct catalog *line_catalog(void)
{
    return line_catalog_at(CLUSTER_VERSION_MAX);
}

/* The catalog after all changes that the batch asks for; each must be accepted. */
LINE_UNUSED_OK static void line_change_all(const struct line_batch *b, struct catalog **c)
{
    size_t count = 0;
    const struct line_command *changes = line_batch_changes(b, &count);
    for (size_t i = 0; i < count; i++) {
        struct err e = {.code = ERR_OK};
        enum err_code code = line_change(c, &changes[i], &e);
        CHECK(code == ERR_OK);
    }
}

#endif
