/* SPDX-License-Identifier: Apache-2.0 */
/* Compares the ways in which the engine can answer a query. */
#ifndef TIDEMARK_SQL_TEST_JOIN_FIXTURE_H
#define TIDEMARK_SQL_TEST_JOIN_FIXTURE_H

#include <inttypes.h>
#include <stdio.h>

#include "base/hash.h"
#include "sql/test/sql_fixture.h"

/* Adds the hosts h0 to h2 to m, each with 'count' rows at irregular times, and makes a part of the
 * first two. x has ties and nulls. */
UNUSED_OK static void open_with_series(struct sql_fixture *f, int count)
{
    sql_fixture_open(f);
    struct buf rows = {0};
    for (int host = 0; host < 3; host++) {
        char tags[32];
        (void)snprintf(tags, sizeof tags, "h%d %d true", host, 7 + (host / 2));
        for (int first = 0; first < count; first += 500) {
            buf_reset(&rows);
            for (int i = first; i < count && i < first + 500; i++) {
                int x = ((i * 37) + host) % 101;
                char x_text[16];
                (void)snprintf(x_text, sizeof x_text, "%d", x - 20);
                buf_printf(&rows, "%s%d %d %s true s%d", i > first ? "\n" : "",
                           10000 + (3 * i) + (i * host % 3), i, x == 50 ? "-" : x_text, i % 13);
            }
            buf_put_u8(&rows, 0);
            EXPECT_OK(put(&f->store, tags, (const char *)rows.data));
        }
        if (host == 1) {
            EXPECT_OK(checkpoint(&f->store, NULL));
        }
    }
    buf_deinit(&rows);
}

/* The rows of a query, in any order, as their number and a checksum. */
UNUSED_OK static void digest_rows(struct sql_fixture *f, const char *query, struct buf *out)
{
    buf_reset(out);
    const char *text = sql_fixture_run(f, bytes_str(query));
    uint64_t sum = 0;
    size_t count = 0;
    for (const char *line = text; *line != 0; count++) {
        size_t size = strcspn(line, "\n");
        sum += hash64(bytes_of(line, size));
        line += size + (line[size] != 0 ? 1 : 0);
    }
    buf_printf(out, "%zu rows, %016" PRIx64 " %s", count, sum, f->error.message);
    buf_put_u8(out, 0);
}

/* 'query' has the rows of 'reference', which are some: with push-down and without, and when every
 * operator spills. Returns the bytes that were spilled with push-down. */
UNUSED_OK static uint64_t expect_same_rows(struct sql_fixture *f, const char *query,
                                           const char *reference)
{
    struct buf want = {0};
    struct buf got = {0};
    f->settings.push_down_off = strcmp(query, reference) == 0;
    digest_rows(f, reference, &want);
    EXPECT_STR(f->error.message, "");
    EXPECT(want.data[0] != '0');
    uint64_t before = 0;
    for (int round = 0; round < 3; round++) {
        f->settings.push_down_off = round == 1;
        f->settings.work_memory = round > 0 ? 1 : 0;
        before = f->spill.written;
        digest_rows(f, query, &got);
        test_str((const char *)got.data, (const char *)want.data, query, TEST_HERE(false));
    }
    f->settings.work_memory = 0;
    buf_deinit(&want);
    buf_deinit(&got);
    return f->spill.written - before;
}

/* The plan of a query as it was run, with push-down. */
UNUSED_OK static const char *plan_of(struct sql_fixture *f, const char *query)
{
    char text[1024];
    (void)snprintf(text, sizeof text, "EXPLAIN (ANALYZE, COSTS off, TIMING off) %s", query);
    f->settings.push_down_off = false;
    return sql_fixture_run(f, bytes_str(text));
}

/* The plan has the step, and gives the rows of the query as it is written. */
UNUSED_OK static void expect_rewrite(struct sql_fixture *f, const char *query, const char *step)
{
    struct buf written = {0};
    struct buf planned = {0};
    f->settings.rewrites_off = true;
    digest_rows(f, query, &written);
    f->settings.rewrites_off = false;
    const char *plan = plan_of(f, query);
    test_context("%s gives %s", query, plan);
    EXPECT(strstr(plan, step) != NULL);
    for (size_t memory = 2; memory-- > 0;) {
        f->settings.work_memory = memory;
        digest_rows(f, query, &planned);
        EXPECT_STR((const char *)planned.data, (const char *)written.data);
    }
    buf_deinit(&written);
    buf_deinit(&planned);
}

#endif
