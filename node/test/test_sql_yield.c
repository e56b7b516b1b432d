/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sql/sql_yield.h"

#include "testkit/fake_disk.h"
#include "testkit/test.h"

static bool yields_at(struct fake_disk *d, uint64_t us, struct sql_yield *y,
                      const struct sql_writes *w, uint64_t task)
{
    fake_disk_set_monotonic(d, us);
    return sql_yield_if_due(y, w, task, fake_disk_io(d));
}

TEST(sql_yield, only_long_work_yields_and_only_while_writes_are_expected)
{
    struct fake_disk *d = fake_disk_create(1);
    struct sql_writes w = {0};
    struct sql_yield y = {0};
    uint64_t us = io_monotonic_us(fake_disk_io(d)) + 1000000;
    sql_writes_note(&w, 7, 5000);
    EXPECT(!yields_at(d, us, &y, &w, 1));
    us += SQL_YIELD_AFTER_US;
    EXPECT(yields_at(d, us, &y, &w, 1));
    EXPECT(!yields_at(d, us + SQL_YIELD_PERIOD_US - 1, &y, &w, 1));
    EXPECT(yields_at(d, us + SQL_YIELD_PERIOD_US, &y, &w, 1));
    us += SQL_YIELD_AFTER_US;
    EXPECT(!yields_at(d, us, &y, &w, 2));

    us += SQL_YIELD_AFTER_US;
    sql_writes_note(&w, 7, 5000 + SQL_YIELD_WRITES_MS);
    EXPECT(!yields_at(d, us, &y, &w, 2));
    sql_writes_note(&w, 8, 6000);
    EXPECT(yields_at(d, us, &y, &w, 2));
    fake_disk_destroy(d);
}
