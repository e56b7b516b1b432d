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
