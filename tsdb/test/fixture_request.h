/* SPDX-License-Identifier: Apache-2.0 */
/* The state of the test fixture (fixture.h), and requests built from text. */
#ifndef TIDEMARK_TSDB_TEST_FIXTURE_REQUEST_H
#define TIDEMARK_TSDB_TEST_FIXTURE_REQUEST_H

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/log/v1/log.pb-c.h"
#include "proto/tidemark/v1/admin.pb-c.h"
#include "proto/tidemark/v1/data.pb-c.h"
#include "proto/wire.h"
#include "testkit/fake_disk.h"
#include "testkit/test.h"
#include "tsdb/core/value.h"
#include "tsdb/query/scan_protobuf.h"
#include "tsdb/tsdb.h"
#include "tsdb/tsdb_checkpoint.h"
#include "tsdb/tsdb_install.h"
#include "tsdb/tsdb_repair.h"
#include "tsdb/tsdb_rescue.h"

#define UNUSED_OK __attribute__((unused))

struct fixture {
    struct fake_disk *disk;
    struct io *io;
    struct tsdb *db;
    uint64_t index; /* of the last entry applied */
    uint64_t term;
    struct tsdb_results results;
    struct tsdb_result result; /* of the last command */
    struct buf text;           /* of the last scan */
    struct err err;
    bool audits; /* state_audit() follows each entry */
                 /* For open_at(). */
    struct cold_store *cold;
    unsigned tier_weaken;
    bool ignores_keys;
};

/* --- requests --- */

#define PACK(out, message, type)                                                                   \
    do {                                                                                           \
        size_t size_ = type##__get_packed_size(message);                                           \
        (void)type##__pack(message, buf_extend(out, size_));                                       \
    } while (0)

UNUSED_OK static void make_table_request(struct buf *out, const char *database, const char *table)
{
    static char *names[] = {"time", "i", "x", "b", "s"};
    static char *tag_names[] = {"host", "rack", "up"};
    static const Tidemark__V1__Type tag_types[] = {
        TIDEMARK__V1__TYPE__STRING, TIDEMARK__V1__TYPE__INT64, TIDEMARK__V1__TYPE__BOOL};
    Tidemark__V1__ColumnDefinition columns[5];
    Tidemark__V1__ColumnDefinition *column_list[5];
    for (int i = 0; i < 5; i++) {
        tidemark__v1__column_definition__init(&columns[i]);
        columns[i].name = names[i];
        columns[i].type = (Tidemark__V1__Type)(i + 1);
        columns[i].not_null = i == 0;
        column_list[i] = &columns[i];
    }
    Tidemark__V1__TagDefinition tags[3];
    Tidemark__V1__TagDefinition *tag_list[3];
    for (int i = 0; i < 3; i++) {
        tidemark__v1__tag_definition__init(&tags[i]);
        tags[i].name = tag_names[i];
        tags[i].type = tag_types[i];
        tags[i].primary = i < 2;
        tags[i].not_null = i == 0;
        tag_list[i] = &tags[i];
    }
    Tidemark__V1__TableDefinition definition;
    tidemark__v1__table_definition__init(&definition);
    definition.database = (char *)(uintptr_t)database;
    definition.table = (char *)(uintptr_t)table;
    definition.columns = column_list;
    definition.n_columns = 5;
    definition.tags = tag_list;
    definition.n_tags = 3;
    Tidemark__V1__CreateTableRequest request;
    tidemark__v1__create_table_request__init(&request);
    request.definition = &definition;
    PACK(out, &request, tidemark__v1__create_table_request);
}

/* The rows of a text, as columns. */
struct text_rows {
    size_t count;
    int64_t times[512], ints[512];
    double doubles[512];
    uint8_t bools[512];
    ProtobufCBinaryData strings[512];
    uint8_t nulls[4][64];
    char copy[64 * 1024];
};

UNUSED_OK static void parse_rows(const char *text, struct text_rows *r)
{
    memset(r, 0, sizeof *r);
    CHECK(strlen(text) < sizeof r->copy);
    memcpy(r->copy, text, strlen(text) + 1);
    char *line_at = NULL;
    for (char *line = strtok_r(r->copy, "\n", &line_at); line != NULL;
         line = strtok_r(NULL, "\n", &line_at)) {
        size_t row = r->count++;
        CHECK(row < 512);
        char *field_at = NULL;
        char *field = strtok_r(line, " ", &field_at);
        r->times[row] = strtoll(field, NULL, 10);
        r->strings[row].data = (uint8_t *)(uintptr_t)"";
        for (int column = 0; column < 4; column++) {
            field = strtok_r(NULL, " ", &field_at);
            if (field == NULL || strcmp(field, "-") == 0) {
                r->nulls[column][row / 8] |= (uint8_t)(1U << (row % 8));
            } else if (column == 0) {
                r->ints[row] = strtoll(field, NULL, 10);
            } else if (column == 1) {
                r->doubles[row] = strtod(field, NULL);
            } else if (column == 2) {
                r->bools[row] = strcmp(field, "true") == 0;
            } else {
                r->strings[row].data = (uint8_t *)field;
                r->strings[row].len = strlen(field);
            }
        }
    }
}

UNUSED_OK static bool any_bit(const uint8_t *bits, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        if (bits[i] != 0) {
            return true;
        }
    }
    return false;
}

/* 'tags' is "HOST RACK UP" with "-" for null. */
UNUSED_OK static void make_write_request(struct buf *out, const char *table, const char *tags,
                                         const char *rows)
{
    static char *names[] = {"time", "i", "x", "b", "s"};
    static char *tag_names[] = {"host", "rack", "up"};
    struct text_rows *r = mem_alloc(sizeof *r);
    parse_rows(rows, r);

    char words[200];
    char null_text[] = "-";
    char *values[] = {null_text, null_text, null_text};
    char *word_at = NULL;
    (void)snprintf(words, sizeof words, "%s", tags);
    for (int i = 0; i < 3; i++) {
        char *word = strtok_r(i == 0 ? words : NULL, " ", &word_at);
        values[i] = word == NULL ? null_text : word;
    }
    ProtobufCBinaryData tag_values[3];
    uint8_t tag_nulls = 0;
    for (int i = 0; i < 3; i++) {
        bool null = strcmp(values[i], "-") == 0;
        tag_values[i].data = (uint8_t *)values[i];
        tag_values[i].len = null ? 0 : strlen(values[i]);
        tag_nulls |= (uint8_t)(null ? 1U << i : 0);
    }
    Tidemark__V1__SeriesTags series;
    tidemark__v1__series_tags__init(&series);
    Tidemark__V1__SeriesTags *series_list[] = {&series};
    series.n_values = 3;
    series.values = tag_values;
    series.nulls.data = &tag_nulls;
    series.nulls.len = tag_nulls != 0 ? 1 : 0;

    Tidemark__V1__Column columns[5];
    Tidemark__V1__Column *column_list[5];
    for (int i = 0; i < 5; i++) {
        tidemark__v1__column__init(&columns[i]);
        columns[i].name = names[i];
        column_list[i] = &columns[i];
        size_t size = (r->count + 7) / 8;
        if (i > 0 && any_bit(r->nulls[i - 1], size)) {
            columns[i].nulls.data = r->nulls[i - 1];
            columns[i].nulls.len = size;
        }
    }
    columns[0].int64_values = r->times;
    columns[0].n_int64_values = r->count;
    columns[1].int64_values = r->ints;
    columns[1].n_int64_values = r->count;
    columns[2].double_values = r->doubles;
    columns[2].n_double_values = r->count;
    columns[3].bool_values.data = r->bools;
    columns[3].bool_values.len = r->count;
    columns[4].string_values = r->strings;
    columns[4].n_string_values = r->count;

    Tidemark__V1__WriteRequest request;
    tidemark__v1__write_request__init(&request);
    request.database = (char *)(uintptr_t)"d";
    request.table = (char *)(uintptr_t)table;
    request.tag_names = tag_names;
    request.n_tag_names = 3;
    request.series = series_list;
    request.n_series = 1;
    request.columns = column_list;
    request.n_columns = 5;
    PACK(out, &request, tidemark__v1__write_request);
    mem_free(r);
}

#endif
