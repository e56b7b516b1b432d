/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/join_fixture.h"

TEST(range_index, inputs_of_several_batches_are_joined_in_pieces)
{
    static const char *const cases[][2] = {
        {"SELECT a.i, b.i FROM m a FULL JOIN m b ON a.i > b.i + 300 AND a.i < b.x + 300", "Range"},
        {"SELECT i FROM m a WHERE NOT EXISTS (SELECT FROM m b WHERE b.i > a.i AND b.x > a.x AND "
         "b.s <> a.s)",
         "Range Anti Join"},
        {"SELECT i, (SELECT sum(x) FROM m b WHERE b.i > a.i AND b.i < a.i + 3) FROM m a",
         "Batched"},
    };
    struct sql_fixture f;
    open_with_series(&f, 400);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        expect_rewrite(&f, cases[i][0], cases[i][1]);
    }
    sql_fixture_close(&f);
}
