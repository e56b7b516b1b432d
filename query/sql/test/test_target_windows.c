/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/target_fixture.h"

TEST(target_windows, single_rows_change_among_any_number_of_series)
{
    struct changes f;
    struct session_client *c = open_pair(&f);
    on_both(c, "DELETE FROM", "WHERE host LIKE '%77' RETURNING v");
    on_both(c, "DELETE FROM", "WHERE host LIKE 'h%' AND v % 4 = 0");
    on_both(c, "UPDATE", "SET v = v + 1, site = 'x' WHERE host ~ '1'");
    on_both(c, "DELETE FROM", "USING generate_series(1, 9) i WHERE v = i AND host LIKE 'h%'");
    changes_close(&f);
}

TEST(target_windows, changes_with_subqueries_on_their_own_table_name_series_by_id)
{
    static const char *const cases[] = {
        "DELETE FROM @ WHERE host IN (SELECT host FROM @ GROUP BY 1 HAVING max(v) > 20)",
        "DELETE FROM @ WHERE host NOT IN (SELECT DISTINCT host FROM @ WHERE host LIKE '%1%')",
        "DELETE FROM @ WHERE host IN (SELECT host FROM @ ORDER BY host DESC, ts LIMIT 70)",
        "DELETE FROM @ x WHERE NOT EXISTS (SELECT FROM @ y WHERE y.host = x.host AND v < 9)",
        "DELETE FROM @ WHERE ts < (SELECT max(ts) FROM @)",
        ("WITH o AS MATERIALIZED (SELECT host, last(v, ts) n FROM @ GROUP BY 1) DELETE FROM @ "
         "WHERE "
         "host IN (SELECT host FROM o WHERE n > 5)"),
        "UPDATE @ x SET site = (SELECT v::text FROM @ y WHERE y.host = x.host ORDER BY ts LIMIT 1)",
        "UPDATE @ SET site = 'x' WHERE site IN (SELECT min(site) FROM @)",
    };
    expect_changes_by_id(cases, SQL_COUNT(cases));
}
