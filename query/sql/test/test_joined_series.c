/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/target_fixture.h"

TEST(joined_series, joins_by_tags_name_series_by_id)
{
    static const char *const cases[] = {
        "DELETE FROM @ USING @ y WHERE @.host = y.host AND y.v > 7",
        "DELETE FROM @ x USING @ y WHERE x.site = y.site AND y.v = 4 AND x.ts > to_timestamp(1)",
        "UPDATE @ x SET site = y.site || y.v FROM @ y WHERE x.host = y.host AND y.host LIKE 'h__'",
        "UPDATE @ SET site = NULL FROM generate_series(1, 50) i WHERE host = 'h' || i",
        "UPDATE @ SET site = s FROM (VALUES ('x')) y(s)",
        "UPDATE @ SET (site) = (SELECT host || s) FROM (VALUES ('x')) y(s)",
    };
    expect_changes_by_id(cases, SQL_COUNT(cases));
}

TEST(joined_series, joins_that_read_or_set_columns_change_single_rows)
{
    struct changes f;
    struct session_client *c = open_pair(&f);
    on_each(c, "DELETE FROM @ x USING @ y WHERE x.host = y.host AND x.ts < y.ts AND y.v < 30");
    on_each(c, "DELETE FROM @ x USING @ y WHERE x.host = y.host AND to_jsonb(x)->>'v' IS NULL");
    on_each(c, "UPDATE @ SET host = 'n' || i FROM generate_series(40, 45) i WHERE host = 'h' || i");
    on_each(c, "UPDATE @ x SET v = 0, site = 'x' FROM @ y WHERE x.host = y.host AND y.v > 70");
    changes_close(&f);
}

TEST(joined_series, series_that_would_fit_into_memory_are_also_named_by_id)
{
    struct changes f;
    struct session_client *c = open_pair(&f);
    tsdb_series_set_budget(f.node.store.db, 0);
    on_each(c, "UPDATE @ x SET site = y.host FROM @ y WHERE x.host = y.host AND y.v < 40");
    on_each(c, "DELETE FROM @ x USING @ y WHERE x.host = y.host AND y.v > 40");
    EXPECT_UINT(tsdb_series_woken(f.node.store.db), 2);
    changes_close(&f);
}
