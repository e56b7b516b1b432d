/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/target_fixture.h"

TEST(joined_series, joins_by_tags_name_series_by_id)
{
    static const char *const cases[] = {
        "DELETE FROM @ USING @ y WHERE @.host = y.host AND y.v > 7",
        "DELETE FROM @ x USING @ y WHERE x.site = y.site AND y.v = 4 AND x.ts > to_timestamp(1)",
        "UPDATE @ x SET site = y.site || y.v FROM @ y WHERE x.host = y.host AND y.host LIKE 'h__'",
        "UPDATE @ SET site = NULL FROM generate_series(1, 50) i WHERE host = 'h' || i",
    };
    expect_changes_by_id(cases, SQL_COUNT(cases));
}

TEST(joined_series, joins_that_read_or_set_columns_change_single_rows)
{
    struct changes f;
    struct session_client *c = open_pair(&f);
    on_each(c, "DELETE FROM @ x USING @ y WHERE x.host = y.host AND x.ts < y.ts AND y.v < 30");
    on_each(c, "UPDATE @ x SET v = 0, site = 'x' FROM @ y WHERE x.host = y.host AND y.v > 70");
    changes_close(&f);
}
