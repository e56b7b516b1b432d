/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/executor/window/partition_rows.h"

#include "sql/test/spill_fixture.h"

TEST(partition_rows, rows_on_disk_are_read_in_any_order)
{
    struct bench b;
    bench_open(&b);
    b.f.settings.work_memory = 1;
    b.op.scratch.context = &b.c;
    struct sql_rows rows;
    sql_rows_init(&rows, &b.c, number_and_text, 2);
    sql_rows_append(&rows, make_rows(&b, ROWS), NULL, ROWS);
    struct sql_partition p = {.op = &b.op};
    sql_partition_spill(&p, &rows, ROWS - 5);
    sql_partition_finish(&p, &rows, (struct sql_span){ROWS - 5, ROWS});
    for (size_t i = 0; i < ROWS; i++) {
        size_t row = ROWS - 1 - (i * 37 % ROWS);
        EXPECT_UINT((size_t)sql_partition_at(&p, 0, row).value.integer, row);
        struct sql_datum text = sql_partition_at(&p, 1, row);
        EXPECT(row % 7 == 0 ? text.null : text.value.text->size == row % 200);
    }
    EXPECT(b.counts.spilled > (uint64_t)3 * SPILL_PAGE_SIZE);
    sql_partition_clear(&p);
    EXPECT_UINT(b.f.spill.used, 0);
    sql_rows_deinit(&rows);
    sql_arena_deinit(&b.op.scratch);
    bench_close(&b);
}

TEST(partition_rows, a_partition_may_exceed_the_memory_of_its_statement)
{
    static const struct {
        const char *call;
        const char *want;
    } cases[] = {
        {"min(g) OVER (ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING)", "45000150000"},
        {"length(lag(repeat('x', g % 50), 100000) OVER ())", "4900000"},
    };
    struct sql_fixture f;
    sql_fixture_open(&f);
    f.settings.memory_limit = (size_t)2 * LIMIT_MIB;
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        char text[200];
        (void)snprintf(text, sizeof text,
                       "SELECT sum(w) FROM (SELECT %s w FROM generate_series(1, 300000) g) q",
                       cases[i].call);
        f.settings.spill = NULL;
        EXPECT_STR(sql_fixture_run(&f, bytes_str(text)), "ERROR 53200");
        f.settings.spill = &f.spill;
        EXPECT_STR(sql_fixture_run(&f, bytes_str(text)), cases[i].want);
    }
    sql_fixture_close(&f);
}

TEST(partition_rows, a_failure_of_the_disk_fails_the_statement)
{
    static const char query[] =
        "SELECT count(a), count(b) FROM (SELECT max(t) OVER (ROWS 900 PRECEDING) a, lead(t, 700) "
        "OVER () b FROM (SELECT repeat('x', 200) || g AS t FROM generate_series(1, 3000) g) s) q";
    for (unsigned i = 0; i < 12; i++) {
        struct sql_fixture f;
        sql_fixture_open(&f);
        f.settings.work_memory = 1;
        fake_disk_fail(f.store.disk, (struct fake_disk_fault){.call = i % 2 == 0 ? FAKE_DISK_READ
                                                                                 : FAKE_DISK_WRITE,
                                                              .nth = 1 + (i / 2),
                                                              .code = ERR_IO});
        EXPECT_STR(sql_fixture_run(&f, bytes_str(query)), "ERROR 58030");
        sql_fixture_close(&f);
    }
}
