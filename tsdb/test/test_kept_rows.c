/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/kept/kept_rows.h"

#include "tsdb/state/db.h"
#include "tsdb/test/fixture.h"

TEST(kept_rows, rows_are_counted_in_parts_and_in_memory)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(put(&f, "a,1,-", "10 1 - - -\n20 1 - - -\n"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(put(&f, "b,1,-", "30 1 - - -\n"));
    const struct version *v = f.db->versions.current;
    const struct table *t = catalog_table(v->catalog, 0);
    EXPECT_UINT(kept_rows_in_parts(v, t, INT64_MIN, INT64_MAX), 2);
    EXPECT_UINT(kept_rows_in_parts(v, t, 20, 40), 1);
    EXPECT_UINT(kept_rows_in_parts(v, t, 21, 40), 0);
    EXPECT_UINT(kept_rows_in_memory(v, t), 1);
    EXPECT(!kept_rows_are_newer(v, t, f.index));
    EXPECT(kept_rows_are_newer(v, t, f.index + 1));
    fixture_close(&f);
}
