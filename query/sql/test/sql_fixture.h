/* SPDX-License-Identifier: Apache-2.0 */
/* Runs SQL text against a tsdb on a fake disk, and compares the printed rows.
 *
 *   EXPECT_SQL("SELECT 1, NULL UNION ALL SELECT 2, 'a'", "1|NULL\n2|a");
 *   EXPECT_SQL("SELECT 1 / 0", "ERROR 22012");
 *
 * Each statement runs with push-down and rewrites on and off, and all results must match. The session has the
 * database d, the user tester, the zone UTC, and now is 2024-01-02 03:04:05. Its table is:
 *
 *   m:  time (ms)  i int8   x float8   b bool   s text   |  host   rack int8   up bool
 *       1000       1        1.5        true     one      |  a      1           true
 *       2000       2        2.5        false    two      |  a      1           true
 *       4000       NULL     4          NULL     NULL     |  a      1           true
 *       1000       10       -1         true     ten      |  b      2           NULL
 *       3000       30       NULL       true     one      |  b      2           NULL
 *
 * For other rows or settings, open a struct sql_fixture, change it, and use EXPECT_SQL_IN. */
#ifndef TIDEMARK_SQL_TEST_SQL_FIXTURE_H
#define TIDEMARK_SQL_TEST_SQL_FIXTURE_H

#include "io/io_posix.h"
#include "sql/core/sql_spill_space.h"
#include "sql/planner/joins/sql_statistics.h"
#include "sql/sql.h"
#include "sql/types/sql_text.h"
#include "sql/types/sql_time.h"
#include "tsdb/test/fixture.h"

struct sql_fixture {
    struct fixture store; /* see put() and checkpoint() */
    struct sql_settings settings;
    struct sql_spill_space spill; /* on the fake disk; settings.work_memory = 1 forces its use */
    struct sql_bind_options options;
    const char *const *parameters; /* as text; NULL items are nulls */
    struct sql_error error;        /* of the last statement */
    struct buf columns;            /* of the last statement: "name type, name type" */
    struct buf text;
};

UNUSED_OK static void sql_fixture_open(struct sql_fixture *f)
{
    *f = (struct sql_fixture){.store = fixture_open(false)};
    f->spill = (struct sql_spill_space){.io = f->store.io, .dir = "spill", .size_max = UINT64_MAX};
    f->settings = (struct sql_settings){.database = "d",
                                        .user = "tester",
                                        .io = io_posix(),
                                        .spill = &f->spill,
                                        .now = INT64_C(1704164645) * SQL_SECOND};
    EXPECT_OK(
        put(&f->store, "a 1 true", "1000 1 1.5 true one\n2000 2 2.5 false two\n4000 - 4 - -"));
    EXPECT_OK(put(&f->store, "b 2 -", "1000 10 -1 true ten\n3000 30 - true one"));
}

UNUSED_OK static void sql_fixture_close(struct sql_fixture *f)
{
    buf_deinit(&f->text);
    buf_deinit(&f->columns);
    fixture_close(&f->store);
}

UNUSED_OK static void sql_fixture_print(struct sql_fixture *f, const struct sql_context *c,
                                        const struct sql_query *query, struct sql_batch batch)
{
    for (size_t row = 0; row < batch.row_count; row++) {
        for (size_t i = 0; i < query->column_count; i++) {
            buf_put(&f->text, "|", i > 0 ? 1 : 0);
            if (sql_is_null(batch.columns[i], row)) {
                buf_printf(&f->text, "NULL");
            } else {
                sql_format(c, query->columns[i].type, batch.columns[i].values[row], &f->text);
            }
        }
        buf_put_u8(&f->text, '\n');
    }
}

UNUSED_OK static void sql_fixture_execute(struct sql_fixture *f, struct sql_arena *a,
                                          const struct sql_query *query, struct tsdb_view *view)
{
    struct sql_datum *parameters = sql_new(a, query->parameter_count, sizeof *parameters);
    for (size_t i = 0; i < query->parameter_count; i++) {
        const char *text = f->parameters != NULL ? f->parameters[i] : NULL;
        parameters[i].null = text == NULL || !sql_input(a, query->parameter_types[i],
                                                        bytes_str(text), &parameters[i].value);
    }
    for (size_t i = 0; i < query->column_count; i++) {
        buf_printf(&f->columns, "%s%s %s", i > 0 ? ", " : "", query->columns[i].name,
                   sql_type_name(query->columns[i].type));
    }
    struct sql_cursor *cursor = sql_cursor_open(a->context, query, view, parameters);
    struct sql_batch batch;
    while (sql_cursor_next(cursor, &batch)) {
        sql_fixture_print(f, a->context, query, batch);
    }
    sql_cursor_close(cursor);
}

/* The rows of the first statement, or "ERROR" and the SQLSTATE. Valid until the next run. */
UNUSED_OK static const char *sql_fixture_run(struct sql_fixture *f, struct bytes text)
{
    struct tsdb_view *view = tsdb_view_pin(f->store.db);
    struct sql_context c;
    sql_context_init(&c, &f->settings, sql_view_catalog(view));
    struct sql_arena a = {.context = &c};
    struct sql_list statements = {0};
    buf_reset(&f->text);
    buf_reset(&f->columns);
    struct sql_samples samples = {0};
    struct sql_statistics statistics = {.view = view, .samples = &samples, .arena = &a};
    struct sql_bind_options options = f->options;
    options.statistics = &statistics;
    const struct sql_query *query = sql_parse(&a, text, &statements) && statements.count > 0
                                        ? sql_bind(&a, statements.items[0], &options)
                                        : NULL;
    sql_samples_trim(&samples, 0);
    if (query != NULL) {
        sql_fixture_execute(f, &a, query, view);
    }
    f->error = c.error;
    if (sql_failed(&c)) {
        buf_reset(&f->text);
        buf_printf(&f->text, "ERROR %s\n", c.error.state);
    }
    f->text.size -= f->text.size > 0 ? 1 : 0;
    buf_put_u8(&f->text, 0);
    buf_put_u8(&f->columns, 0);
    sql_arena_deinit(&a);
    sql_context_deinit(&c);
    CHECK(c.memory_used == 0);
    CHECK(f->spill.used == 0);
    tsdb_view_unpin(view);
    return (const char *)f->text.data;
}

UNUSED_OK static void sql_fixture_expect(struct sql_fixture *f, const char *text, const char *want,
                                         struct test_place place)
{
    for (int round = 0; round < 3; round++) {
        f->settings.push_down_off = round == 0;
        f->settings.rewrites_off = round == 1;
        const char *got = sql_fixture_run(f, bytes_str(text));
        test_str(got, want, f->error.state[0] != 0 ? f->error.message : text, place);
    }
}

UNUSED_OK static void sql_fixture_expect_once(const char *text, const char *want,
                                              struct test_place place)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    sql_fixture_expect(&f, text, want, place);
    sql_fixture_close(&f);
}

#define EXPECT_SQL_IN(f, text, want) sql_fixture_expect((f), (text), (want), TEST_HERE(false))
#define EXPECT_SQL(text, want) sql_fixture_expect_once((text), (want), TEST_HERE(false))

#endif
