/* SPDX-License-Identifier: Apache-2.0 */
/* The deepest statements run on a stack of SQL_LIMIT_STACK_SIZE, and deeper ones are refused. */
#include <pthread.h>

#include "sql/test/sql_fixture.h"

/* A statement is 'start', then 'before' n times, 'middle', and 'after' n times. In the repeated
 * parts, # stands for the number of the repetition and @ for that of the one before. */
struct shape {
    const char *start;
    const char *before;
    const char *middle;
    const char *after;
};

static const struct shape shapes[] = {
    {"SELECT ", "(", "1", ")"},
    {"SELECT ", "", "i", " + 1"},
    {"SELECT ", "greatest(0, ", "i", ")"},
    {"SELECT ", "NOT ", "b", ""},
    {"SELECT ", "CASE WHEN b THEN ", "i", " END"},
    {"SELECT ", "(b OR (b AND ", "b", "))"},
    {"SELECT NULL IS DISTINCT FROM ", "ROW(", "1", ")"},
    {"SELECT ", "(SELECT ", "i", ")"},
    {"SELECT ", "generate_series(1, ", "1", ")"},
    {"SELECT ", "", "1", " UNION SELECT 1"},
    {"SELECT ", "", "1", ", rank() OVER (ORDER BY i + #)"},
    {"SELECT * FROM ", "(SELECT DISTINCT max(i) + 1 i FROM ", "m", " ORDER BY 1 LIMIT 1) v"},
    {"SELECT 1 FROM ", "", "(SELECT 1) v", " LEFT JOIN (SELECT 1) v# ON true"},
    {"WITH w0 AS (SELECT 1)", "", "", ", w# AS (TABLE w@ UNION TABLE w@)"},
};

static void put_repeated(struct buf *text, const char *part, size_t count)
{
    for (size_t i = 1; i <= count; i++) {
        for (const char *c = part; *c != 0; c++) {
            if (*c == '#' || *c == '@') {
                buf_printf(text, "%zu", *c == '#' ? i : i - 1);
            } else {
                buf_put_u8(text, (uint8_t)*c);
            }
        }
    }
}

/* Whether the statement runs. Otherwise it must be refused for a limit. */
static bool runs(struct sql_fixture *f, const struct shape *shape, size_t count)
{
    struct buf text = {0};
    buf_printf(&text, "%s", shape->start);
    put_repeated(&text, shape->before, count);
    buf_printf(&text, "%s", shape->middle);
    put_repeated(&text, shape->after, count);
    if (shape->start[0] == 'W') {
        buf_printf(&text, " TABLE w%zu", count);
    } else if (strstr(shape->start, "FROM") == NULL) {
        buf_printf(&text, " FROM m LIMIT 1");
    }
    sql_fixture_run(f, buf_bytes(&text));
    buf_deinit(&text);
    if (f->error.state[0] != 0 && strncmp(f->error.state, "54", 2) != 0) {
        EXPECT_STR(f->error.message, shape->before[0] != 0 ? shape->before : shape->after);
    }
    return f->error.state[0] == 0;
}

static void *try_shapes(void *unused)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(shapes); i++) {
        size_t count = 50;
        EXPECT(runs(&f, &shapes[i], count));
        while (count < 1000 && runs(&f, &shapes[i], count)) {
            count += 48;
        }
        EXPECT(!runs(&f, &shapes[i], 2000));
    }
    sql_fixture_close(&f);
    return unused;
}

TEST(sql_depth, statements_run_or_are_refused_without_overflowing_the_stack)
{
    pthread_attr_t attributes;
    pthread_t thread;
    REQUIRE(pthread_attr_init(&attributes) == 0);
    REQUIRE(pthread_attr_setstacksize(&attributes, SQL_LIMIT_STACK_SIZE) == 0);
    /* The thread makes assertions, so this one makes none while it runs. */
    EXPECT(pthread_create(&thread, &attributes, try_shapes, NULL) == 0 &&
           pthread_join(thread, NULL) == 0);
    EXPECT(pthread_attr_destroy(&attributes) == 0);
}
