/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>
#include <stdlib.h>

#include "cli/bench/fleet.h"
#include "proto/tidemark/v1/admin.pb-c.h"
#include "testkit/test.h"

enum { HOSTS = 3 };

static Tidemark__V1__WriteRequest *next_request(struct fleet *f, size_t rows)
{
    struct buf b = {0};
    fleet_put_request(f, "bench", "cpu", rows, &b);
    Tidemark__V1__WriteRequest *w = tidemark__v1__write_request__unpack(NULL, b.size, b.data);
    REQUIRE(w != NULL);
    buf_deinit(&b);
    return w;
}

static const char *series_name(const Tidemark__V1__WriteRequest *w, size_t row, char dst[32])
{
    ProtobufCBinaryData name = w->series[w->series_of_row[row]]->values[0];
    (void)snprintf(dst, 32, "%.*s", (int)name.len, (const char *)name.data);
    return dst;
}

TEST(fleet, a_request_has_a_value_for_every_row_and_figure_host_by_host)
{
    struct fleet *f = fleet_open(1, HOSTS);
    Tidemark__V1__WriteRequest *w = next_request(f, 7);
    static const char *const hosts[] = {"host-0", "host-0", "host-0", "host-1",
                                        "host-1", "host-2", "host-2"};
    static const int64_t steps[] = {0, 1, 2, 0, 1, 0, 1};
    EXPECT_STR(w->database, "bench");
    EXPECT_STR(w->table, "cpu");
    REQUIRE_UINT(w->n_series, HOSTS);
    REQUIRE_UINT(w->n_series_of_row, 7);
    REQUIRE_UINT(w->n_columns, 1 + FLEET_FIGURES);
    char name[32];
    for (size_t i = 0; i < 7; i++) {
        EXPECT_STR(series_name(w, i, name), hosts[i]);
        EXPECT_INT(w->columns[0]->int64_values[i], FLEET_START_MS + steps[i] * FLEET_STEP_MS);
    }
    for (size_t i = 1; i <= FLEET_FIGURES; i++) {
        REQUIRE_UINT(w->columns[i]->n_double_values, 7);
        for (size_t row = 0; row < 7; row++) {
            EXPECT(w->columns[i]->double_values[row] >= 0);
            EXPECT(w->columns[i]->double_values[row] <= 100);
        }
    }
    EXPECT_UINT(fleet_row_next(f), 7);
    tidemark__v1__write_request__free_unpacked(w, NULL);
    fleet_close(f);
}

TEST(fleet, only_first_rows_of_hosts_bring_all_tags)
{
    struct fleet *f = fleet_open(1, HOSTS);
    static const size_t tags[] = {FLEET_TAGS, FLEET_TAGS, 1};
    for (size_t i = 0; i < 3; i++) {
        Tidemark__V1__WriteRequest *w = next_request(f, 2);
        EXPECT_UINT(w->n_tag_names, tags[i]);
        REQUIRE_UINT(w->n_series, 2);
        EXPECT_UINT(w->series[1]->n_values, tags[i]);
        tidemark__v1__write_request__free_unpacked(w, NULL);
    }
    fleet_close(f);
}

/* The line of a row as the request says it. */
static void print_row(const Tidemark__V1__WriteRequest *w, size_t row, struct buf *out)
{
    Tidemark__V1__SeriesTags *series = w->series[w->n_series > 1 ? w->series_of_row[row] : 0];
    buf_printf(out, "%s", w->table);
    for (size_t i = 0; i < series->n_values; i++) {
        buf_printf(out, ",%s=%.*s", w->tag_names[i], (int)series->values[i].len,
                   (const char *)series->values[i].data);
    }
    for (size_t i = 1; i < w->n_columns; i++) {
        buf_printf(out, "%c%s=%.2f", i == 1 ? ' ' : ',', w->columns[i]->name,
                   w->columns[i]->double_values[row]);
    }
    buf_printf(out, " %lld000000\n", (long long)w->columns[0]->int64_values[row]);
}

TEST(fleet, lines_and_requests_of_one_seed_hold_the_same_rows)
{
    struct fleet *one = fleet_open(9, HOSTS);
    struct fleet *other = fleet_open(9, HOSTS);
    struct buf lines = {0};
    struct buf rows = {0};
    for (size_t i = 0; i < 2; i++) {
        Tidemark__V1__WriteRequest *w = next_request(one, i == 0 ? 2 : 1);
        for (size_t row = 0; row < w->columns[0]->n_int64_values; row++) {
            print_row(w, row, &rows);
        }
        tidemark__v1__write_request__free_unpacked(w, NULL);
    }
    fleet_put_lines(other, "cpu", HOSTS, &lines);
    buf_put_u8(&lines, 0);
    buf_put_u8(&rows, 0);
    EXPECT_STR((const char *)lines.data, (const char *)rows.data);
    buf_deinit(&lines);
    buf_deinit(&rows);
    fleet_close(one);
    fleet_close(other);
}

TEST(fleet, another_seed_gives_other_rows)
{
    struct buf lines[2] = {{0}, {0}};
    for (uint64_t seed = 0; seed < 2; seed++) {
        struct fleet *f = fleet_open(seed, HOSTS);
        fleet_put_lines(f, "cpu", 1, &lines[seed]);
        fleet_close(f);
    }
    EXPECT(!bytes_equal(buf_bytes(&lines[0]), buf_bytes(&lines[1])));
    buf_deinit(&lines[0]);
    buf_deinit(&lines[1]);
}

TEST(fleet, the_definition_fits_the_requests)
{
    struct buf b = {0};
    fleet_put_definition("bench", "cpu", &b);
    Tidemark__V1__TableDefinition *d = tidemark__v1__table_definition__unpack(NULL, b.size, b.data);
    REQUIRE(d != NULL);
    struct fleet *f = fleet_open(1, HOSTS);
    Tidemark__V1__WriteRequest *w = next_request(f, 1);
    REQUIRE_UINT(d->n_columns, w->n_columns);
    REQUIRE_UINT(d->n_tags, w->n_tag_names);
    for (size_t i = 0; i < d->n_columns; i++) {
        EXPECT_STR(d->columns[i]->name, w->columns[i]->name);
    }
    for (size_t i = 0; i < d->n_tags; i++) {
        EXPECT_STR(d->tags[i]->name, w->tag_names[i]);
        EXPECT_INT(d->tags[i]->primary, i == 0);
    }
    tidemark__v1__write_request__free_unpacked(w, NULL);
    tidemark__v1__table_definition__free_unpacked(d, NULL);
    fleet_close(f);
    buf_deinit(&b);
}
