/* SPDX-License-Identifier: Apache-2.0 */
#include "ingest/lines/row_draft.h"

#include "base/mem.h"
#include "base/random.h"
#include "ingest/test/line_catalog.h"
#include "testkit/test.h"

enum { COLUMNS = 4, SERIES = 3, ROWS_MAX = 300 };

static const enum value_type types[COLUMNS] = {VALUE_INT64, VALUE_DOUBLE, VALUE_BOOL, VALUE_STRING};
static const char *const names[COLUMNS] = {"i", "d", "b", "s"};

struct draft {
    struct arena arena;
    struct row_draft rows;
    struct draft_column *columns[COLUMNS];
    struct catalog *catalog; /* once the table is made */
    struct draft_value values[SERIES];
    struct draft_series series[SERIES];
    struct err err;
};

/* Table plant.m with columns i, d, b, s and tag t. */
static struct draft *begin(void)
{
    struct draft *d = mem_zalloc(sizeof *d);
    d->catalog = line_catalog();
    row_draft_init(&d->rows, &d->arena, bytes_str("plant"), bytes_str("m"), NULL);
    struct draft_tag tag = {
        .name = bytes_str("t"), .type = VALUE_STRING, .primary = true, .fresh = true};
    EXPECT_UINT(row_draft_add_tag(&d->rows, &tag), 0);
    for (size_t i = 0; i < COLUMNS; i++) {
        struct draft_column c = {.name = bytes_str(names[i]), .type = types[i], .fresh = true};
        d->columns[i] = row_draft_add_column(&d->rows, &c);
    }
    for (size_t i = 0; i < SERIES; i++) {
        d->values[i].text = bytes_str(i == 1 ? "x" : "y");
        d->series[i] = (struct draft_series){.values = &d->values[i], .count = i == 0 ? 0 : 1};
    }
    return d;
}

static void end(struct draft *d)
{
    row_draft_deinit(&d->rows);
    arena_deinit(&d->arena);
    catalog_unref(d->catalog);
    mem_free(d);
}

static void make_table(struct draft *d)
{
    size_t at = 0;
    struct line_command change = {.kind = COMMAND_CHECKPOINT};
    REQUIRE(row_draft_next_change(&d->rows, &at, &change.kind, &change.body));
    EXPECT_INT(change.kind, COMMAND_CREATE_TABLE);
    REQUIRE_OK(line_change(&d->catalog, &change, &d->err));
    EXPECT(!row_draft_next_change(&d->rows, &at, &change.kind, &change.body));
    buf_deinit(&change.body);
}

static const char *const texts[] = {"", "one", "two"};

/* What was put in: 0 is null, else one more than the word. */
struct expected {
    size_t count;
    uint64_t values[ROWS_MAX][COLUMNS];
};

/* Any of the columns in any order, some of them into the row before; so many rows that
 * each column is used. */
static void put_rows(struct draft *d, struct random *random, struct expected *e)
{
    *e = (struct expected){.count = (size_t)random_between(random, ROWS_MAX / 10, ROWS_MAX)};
    for (size_t row = 0; row < e->count; row++) {
        EXPECT_UINT(row_draft_row(&d->rows, &d->series[row % SERIES], (int64_t)row), row);
        for (size_t n = 0; n < COLUMNS; n++) {
            size_t i = (size_t)random_below(random, COLUMNS);
            size_t into = row > 0 && random_chance(random, 1, 9) ? row - 1 : row;
            uint64_t word = random_below(random, 2);
            row_draft_put(&d->rows, d->columns[i], into, word, bytes_str(texts[word + 1]));
            e->values[into][i] = word + 1;
        }
    }
}

static uint64_t value_of(const struct write_column *c, size_t row)
{
    if (write_column_is_null(c, row)) {
        return 0;
    }
    if (c->type == VALUE_STRING) {
        return bytes_equal(c->strings[row], bytes_str(texts[1])) ? 1 : 2;
    }
    return 1 +
           (c->type == VALUE_BOOL ? c->values.data[row] : bytes_get_u64(c->values.data + row * 8));
}

static size_t number_of(const char *column)
{
    size_t i = 0;
    while (i < COLUMNS && strcmp(names[i], column) != 0) {
        i++;
    }
    REQUIRE(i < COLUMNS);
    return i;
}

static void expect_rows(const struct write_batch *w, const struct expected *e)
{
    REQUIRE_UINT(w->row_count, e->count);
    bool given[COLUMNS] = {false};
    for (size_t j = 1; j < w->column_count; j++) {
        size_t i = number_of(w->table->columns[w->columns[j].place].name);
        given[i] = true;
        for (size_t row = 0; row < e->count; row++) {
            REQUIRE_UINT(value_of(&w->columns[j], row), e->values[row][i]);
        }
    }
    for (size_t row = 0; row < e->count; row++) {
        for (size_t i = 0; i < COLUMNS; i++) {
            REQUIRE(given[i] || e->values[row][i] == 0);
        }
    }
}

TEST(row_draft, what_is_put_in_comes_out_in_any_order_of_columns)
{
    for (uint64_t seed = 1; seed <= 60; seed++) {
        test_context("seed %llu", (unsigned long long)seed);
        struct random random = random_seeded(seed);
        struct draft *d = begin();
        struct buf request = {0};
        struct write_batch w = {0};
        for (int turn = 0; turn < 3; turn++) {
            struct expected e;
            put_rows(d, &random, &e);
            if (turn == 0) {
                make_table(d);
            }
            buf_reset(&request);
            row_draft_encode(&d->rows, &request);
            REQUIRE_OK(write_batch_read(&w, d->catalog, buf_bytes(&request), &d->err));
            expect_rows(&w, &e);
        }
        write_batch_deinit(&w);
        buf_deinit(&request);
        end(d);
    }
}

/* However many columns refused lines have named. */
TEST(row_draft, a_column_without_a_value_is_not_kept)
{
    struct draft *d = begin();
    EXPECT_UINT(d->rows.column_count, 0);
    size_t row = row_draft_row(&d->rows, &d->series[0], 5);
    row_draft_put(&d->rows, d->columns[2], row, 1, (struct bytes){0});
    REQUIRE_UINT(d->rows.column_count, 1);
    EXPECT(d->rows.columns[0] == d->columns[2]);
    EXPECT_UINT(row_draft_column_count(&d->rows), 2); /* and the time */
    end(d);
}

/* One line may name thousands of them, behind thousands of others. */
TEST(row_draft, a_new_column_takes_no_room_for_the_rows_of_requests_before)
{
    enum { ROWS = 10000, SIZE_MAX_WANTED = 500 };
    struct draft *d = begin();
    struct buf request = {0};
    for (int i = 0; i < ROWS; i++) {
        row_draft_put(&d->rows, d->columns[0], row_draft_row(&d->rows, &d->series[0], i), 1,
                      (struct bytes){0});
    }
    row_draft_encode(&d->rows, &request);
    size_t before = row_draft_size(&d->rows);
    EXPECT(before > ROWS * 8);
    size_t row = row_draft_row(&d->rows, &d->series[0], ROWS);
    row_draft_put(&d->rows, d->columns[1], row, 1, (struct bytes){0});
    EXPECT(row_draft_size(&d->rows) - before < SIZE_MAX_WANTED);
    buf_deinit(&request);
    end(d);
}

TEST(row_draft, a_series_has_one_row_of_a_time_at_its_end)
{
    struct draft *d = begin();
    EXPECT_UINT(row_draft_row(&d->rows, &d->series[0], 5), 0);
    EXPECT_UINT(row_draft_row(&d->rows, &d->series[1], 5), 1);
    EXPECT_UINT(row_draft_row(&d->rows, &d->series[0], 5), 0);
    EXPECT_UINT(row_draft_row(&d->rows, &d->series[0], 6), 2);
    EXPECT_UINT(row_draft_row(&d->rows, &d->series[0], 5), 3);
    EXPECT_UINT(d->rows.row_total, 4);
    end(d);
}

TEST(row_draft, a_request_takes_no_more_than_was_said)
{
    struct draft *d = begin();
    size_t size = 0;
    for (size_t row = 0; row < 500; row++) {
        struct draft_series *s = &d->series[row % SERIES];
        size_t width = 0;
        for (size_t i = 0; i < COLUMNS; i++) {
            width += row_draft_width(&d->rows, d->columns[i]);
        }
        size = row_draft_size_with(&d->rows, s, width, 3);
        size_t at = row_draft_row(&d->rows, s, (int64_t)row);
        for (size_t i = 0; i < COLUMNS; i++) {
            row_draft_put(&d->rows, d->columns[i], at, 1, bytes_str("abc"));
        }
    }
    struct buf request = {0};
    row_draft_encode(&d->rows, &request);
    EXPECT(request.size <= size);
    EXPECT(request.size * 3 > size * 2);
    buf_deinit(&request);
    end(d);
}

/* Wherever it stands among the others. */
TEST(row_draft, a_row_that_is_taken_out_leaves_the_others_as_they_are)
{
    for (uint64_t seed = 1; seed <= 60; seed++) {
        test_context("seed %llu", (unsigned long long)seed);
        struct random random = random_seeded(seed);
        struct draft *d = begin();
        struct buf request = {0};
        struct write_batch w = {0};
        struct expected e;
        put_rows(d, &random, &e);
        make_table(d);
        size_t gone = e.count - 1 - (size_t)random_below(&random, SERIES);
        row_draft_remove(&d->rows, &d->series[gone % SERIES]);
        e.count--;
        memmove(e.values[gone], e.values[gone + 1], (e.count - gone) * sizeof e.values[0]);
        EXPECT_UINT(d->rows.row_total, e.count);
        row_draft_encode(&d->rows, &request);
        REQUIRE_OK(write_batch_read(&w, d->catalog, buf_bytes(&request), &d->err));
        expect_rows(&w, &e);
        write_batch_deinit(&w);
        buf_deinit(&request);
        end(d);
    }
}
