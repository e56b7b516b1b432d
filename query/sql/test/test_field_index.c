/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

TEST(field_index, a_null_field_gives_unknown_only_if_the_other_fields_agree)
{
    EXPECT_SQL("SELECT string_agg(coalesce(((x, y) IN (SELECT nullif(i, 5), i"
               " FROM generate_series(1, 20) i))::text, '?'), ' ') FROM (VALUES (1, 1), (1, 2),"
               " (1, 5), (NULL, 2), (NULL, 30), (30, NULL), (NULL, NULL)) v (x, y)",
               "true false ? ? false ? ?");
}
