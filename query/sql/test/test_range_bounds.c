/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/join_fixture.h"

TEST(range_bounds, each_form_of_a_range_gives_a_lower_and_an_upper_bound)
{
    static const char *const conditions[] = {
        "a.i >= b.i AND (b.x IS NULL OR a.i < b.x)",
        "a.x BETWEEN SYMMETRIC b.i AND b.x",
        "NOT (a.x <= b.i OR b.x <= a.i)",
        "greatest(a.i, b.i) < least(a.i + 3, b.i + 5)",
        "(a.time, interval '5 ms') OVERLAPS (b.time, interval '2 ms')",
        "abs(a.x - b.x) < 2",
        "a.time - b.time BETWEEN interval '3 ms' AND interval '9 ms'",
        "abs(extract(epoch FROM a.time - b.time)) <= 0.003",
    };
    struct sql_fixture f;
    open_with_series(&f, 30);
    for (size_t i = 0; i < SQL_COUNT(conditions); i++) {
        char query[256];
        (void)snprintf(query, sizeof query, "SELECT a.i, b.i FROM m a FULL JOIN m b ON %s",
                       conditions[i]);
        expect_rewrite(&f, query, "Range Full Join");
        const char *line = strstr(plan_of(&f, query), "Range: ");
        const char *second = line != NULL ? strstr(line, " AND ") : NULL;
        EXPECT(second != NULL && second < line + strcspn(line, "\n"));
    }
    sql_fixture_close(&f);
}
