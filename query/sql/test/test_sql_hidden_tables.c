/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/catalog/sql_hidden_tables.h"

#include "sql/test/access_fixture.h"

TEST(sql_hidden_tables, only_pg_dump_of_a_user_who_sees_some_tables_gets_the_stand_in)
{
    static const char listed[] = "SELECT count(*) FROM pg_class WHERE relname LIKE '(tables%'";
    struct access_fixture f;
    access_fixture_open(&f);
    EXPECT_RUN(&f.root, "GRANT SELECT ON t TO ann", "GRANT");
    EXPECT_RUN(&f.ann, listed, "0");
    EXPECT_RUN(&f.ann, "SET application_name = pg_dump", "SET");
    EXPECT_RUN(&f.ann, listed, "1");
    EXPECT_RUN(&f.root, "SET application_name = pg_dump", "SET");
    EXPECT_RUN(&f.root, listed, "0");
    EXPECT_RUN(&f.ann, "BEGIN", "BEGIN");
    EXPECT_RUN(&f.ann, "LOCK \"(tables that the user cannot see)\" IN ACCESS SHARE MODE", DENIED);
    access_fixture_close(&f);
}
