/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/session/sql_row_ids.h"

#include "base/limits.h"
#include "testkit/test.h"

TEST(sql_row_ids, each_id_is_taken_once_and_only_for_its_table)
{
    struct sql_row_ids *r = sql_row_ids_open();
    int64_t first = 0;
    sql_row_ids_give(r, 5, 1024, 3);
    EXPECT_UINT(sql_row_ids_take(r, 5 + LIMIT_TABLES_MAX, 1, &first), 0);
    EXPECT_UINT(sql_row_ids_take(r, 5, 2, &first), 2);
    EXPECT(first == 1024);
    EXPECT_UINT(sql_row_ids_take(r, 5, 2, &first), 1);
    EXPECT(first == 1026);
    EXPECT_UINT(sql_row_ids_take(r, 5, 2, &first), 0);
    sql_row_ids_close(r);
}
