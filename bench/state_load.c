/* SPDX-License-Identifier: Apache-2.0 */
/* Builds table definitions and writes for the benchmarks, and applies them directly to a tsdb. */
#include "bench/state_load.h"

#include <stdio.h>

#include "base/check.h"
#include "base/random.h"
#include "proto/wire.h"
#include "tsdb/core/value.h"
#include "tsdb/tsdb_checkpoint.h"

enum { RACKS = 100 };

void load_must(enum err_code code, const struct err *e)
{
    if (code != ERR_OK) {
        PANIC("%s", e->text);
    }
}

void load_apply(struct load *l, enum command_kind kind, struct buf *body)
{
    struct buf entry = {0};
    struct err e = {0};
    command_put(&entry, &(struct command){.kind = kind, .body = buf_bytes(body)});
    load_must(tsdb_apply(l->db, ++l->index, 1, buf_bytes(&entry), &l->results, &e), &e);
    if (l->results.items[0].code != ERR_OK) {
        PANIC("%s", l->results.items[0].text);
    }
    buf_deinit(&entry);
    buf_reset(body);
}

void load_checkpoint(struct load *l)
{
    struct buf none = {0};
    struct tsdb_checkpoint done;
    struct err e = {0};
    load_apply(l, COMMAND_CHECKPOINT, &none);
    load_must(tsdb_checkpoint_write(l->db, &done, &e), &e);
    load_must(tsdb_checkpoint_finish(l->db, &e), &e);
    load_must(tsdb_clean(l->db, &done.index, 1, &e), &e);
}

static void put_definition(struct buf *b, uint32_t field, const char *name, enum value_type type,
                           bool first)
{
    size_t mark = wire_begin(b, field);
    wire_put_str(b, 1, name);
    wire_put_uint(b, 2, (uint64_t)type);
    wire_put_uint(b, 3, first ? 1 : 0); /* field 3 is not_null in a column, and primary in a tag */
    wire_put_uint(b, 4, first && type == VALUE_STRING ? 1 : 0);
    wire_end(b, mark);
}

void load_make_table(struct load *l, const struct shape *t)
{
    struct buf b = {0};
    size_t mark = wire_begin(&b, 1);
    wire_put_str(&b, 1, "d");
    wire_put_str(&b, 2, t->table);
    put_definition(&b, 3, "time", VALUE_TIMESTAMP, true);
    put_definition(&b, 3, "whole", VALUE_INT64, false);
    for (unsigned i = 0; i < t->reals; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "real%u", i);
        put_definition(&b, 3, name, VALUE_DOUBLE, false);
    }
    put_definition(&b, 4, "host", VALUE_STRING, true);
    put_definition(&b, 4, "rack", VALUE_STRING, true);
    wire_end(&b, mark);
    load_apply(l, COMMAND_CREATE_TABLE, &b);
    buf_deinit(&b);
}

static void put_column(struct buf *b, const char *name, uint32_t field, const uint64_t *words,
                       size_t count)
{
    size_t mark = wire_begin(b, 7);
    wire_put_str(b, 1, name);
    size_t values = wire_begin(b, field);
    for (size_t i = 0; i < count; i++) {
        buf_put_u64(b, words[i]);
    }
    wire_end(b, values);
    wire_end(b, mark);
}

static void put_tags(struct buf *b, unsigned host)
{
    char text[32];
    wire_put_item(b, 4, bytes_str("host"));
    wire_put_item(b, 4, bytes_str("rack"));
    size_t mark = wire_begin(b, 5);
    (void)snprintf(text, sizeof text, "host%u", host);
    wire_put_item(b, 1, bytes_str(text));
    (void)snprintf(text, sizeof text, "rack%u", host % RACKS);
    wire_put_item(b, 1, bytes_str(text));
    wire_end(b, mark);
}

void load_write_rows(struct load *l, const struct shape *t, unsigned host, size_t row, size_t count)
{
    uint64_t times[LOAD_BATCH];
    uint64_t whole[LOAD_BATCH];
    uint64_t reals[LOAD_BATCH];
    struct random r = random_seeded(row + host);
    uint64_t hundredths = 5000;
    CHECK(count <= LOAD_BATCH);
    for (size_t i = 0; i < count; i++) {
        hundredths = (hundredths + random_below(&r, 401) + 9800) % 10000;
        double v = (double)hundredths / 100;
        times[i] = LOAD_START_MS + (row + i) * LOAD_STEP_MS;
        whole[i] = hundredths;
        memcpy(&reals[i], &v, sizeof v);
    }
    struct buf b = {0};
    wire_put_str(&b, 2, "d");
    wire_put_str(&b, 3, t->table);
    put_tags(&b, host);
    put_column(&b, "time", 2, times, count);
    put_column(&b, "whole", 2, whole, count);
    for (unsigned i = 0; i < t->reals; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "real%u", i);
        put_column(&b, name, 3, reals, count);
    }
    load_apply(l, COMMAND_WRITE, &b);
    buf_deinit(&b);
}

void load_print(const char *name, const char *unit, double value)
{
    (void)printf("{\"case\": \"%s\", \"side\": \"ours\", \"unit\": \"%s\", \"value\": %.4f}\n",
                 name, unit, value);
}
