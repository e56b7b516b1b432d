/* SPDX-License-Identifier: Apache-2.0 */
/* Reads lines against the catalog of line_catalog.h and prints the commands that result. */
#ifndef TIDEMARK_TSDB_TEST_LINE_FIXTURE_H
#define TIDEMARK_TSDB_TEST_LINE_FIXTURE_H

#include <inttypes.h>

#include "ingest/test/line_catalog.h"
#include "testkit/test.h"
#include "tsdb/catalog/series.h"

struct lines {
    struct catalog *catalog;
    struct line_batch *batch;
    struct line_options options;
    struct buf text; /* of the last description */
    struct err err;
};

static struct lines begin(void)
{
    struct lines l = {.catalog = line_catalog(), .batch = line_batch_open()};
    l.options = (struct line_options){
        .database = bytes_str("plant"), .unit_ns = 1, .now_ns = 1234567890, .create = true};
    return l;
}

static void end(struct lines *l)
{
    line_batch_close(l->batch);
    catalog_unref(l->catalog);
    buf_deinit(&l->text);
}

/* Reads, and carries out what the catalog needs. Why the first line was refused. */
static const char *read_lines(struct lines *l, const char *text)
{
    struct catalog *before = catalog_ref(l->catalog);
    REQUIRE_OK(line_batch_read(l->batch, before, &l->options, bytes_str(text), &l->err));
    line_change_all(l->batch, &l->catalog);
    catalog_unref(before); /* names in the batch may be its own */
    return line_batch_counts(l->batch)->reason.text;
}

static void put_value(struct buf *out, const struct write_column *c, size_t row)
{
    if (write_column_is_null(c, row)) {
        buf_printf(out, "-");
    } else if (value_is_long(c->type)) {
        buf_printf(out, "'%.*s'", (int)c->strings[row].size, (const char *)c->strings[row].data);
    } else if (c->type == VALUE_BOOL) {
        buf_printf(out, c->values.data[row] == 1 ? "t" : "f");
    } else if (c->type == VALUE_DOUBLE) {
        uint64_t word = bytes_get_u64(c->values.data + row * 8);
        double v = 0;
        memcpy(&v, &word, sizeof v);
        buf_printf(out, "%g", v);
    } else {
        buf_printf(out, "%" PRId64, (int64_t)bytes_get_u64(c->values.data + row * 8));
    }
}

static void put_tags(struct buf *out, const struct table *t, struct bytes tags)
{
    struct cursor c = cursor_of(tags);
    uint32_t id = 0;
    struct bytes value;
    struct buf text = {0};
    while (tags_next(&c, &id, &value)) {
        for (size_t i = 0; i < t->tag_count; i++) {
            if (t->tags[i].id == id) {
                buf_reset(&text);
                EXPECT(value_print_tag(t->tags[i].type, value, &text));
                buf_printf(out, " %s=%.*s", t->tags[i].name, (int)text.size,
                           (const char *)text.data);
            }
        }
    }
    buf_deinit(&text);
}

/* All rows that would be written: "TABLE TAG=VALUE... TIME COLUMN=VALUE...;" */
static inline const char *rows(struct lines *l)
{
    struct write_batch w = {0};
    size_t count = 0;
    const struct line_command *writes = line_batch_writes(l->batch, &count);
    buf_reset(&l->text);
    for (size_t i = 0; i < count; i++) {
        REQUIRE_OK(write_batch_read(&w, l->catalog, buf_bytes(&writes[i].body), &l->err));
        for (size_t row = 0; row < w.row_count; row++) {
            size_t place = w.series_of_row == NULL ? 0 : w.series_of_row[row];
            buf_printf(&l->text, "%s", w.table->name);
            put_tags(&l->text, w.table, w.series[place].tags);
            for (size_t j = 0; j < w.column_count; j++) {
                buf_printf(&l->text, " %s=", w.table->columns[w.columns[j].place].name);
                put_value(&l->text, &w.columns[j], row);
            }
            buf_printf(&l->text, ";");
        }
    }
    write_batch_deinit(&w);
    buf_put_u8(&l->text, 0);
    return (const char *)l->text.data;
}

static inline const char *changes(struct lines *l)
{
    size_t count = 0;
    const struct line_command *all = line_batch_changes(l->batch, &count);
    buf_reset(&l->text);
    for (size_t i = 0; i < count; i++) {
        buf_printf(&l->text, "%d ", (int)all[i].kind);
    }
    buf_put_u8(&l->text, 0);
    return (const char *)l->text.data;
}

#endif
