/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/catalog/sql_role.h"

#include "sql/test/access_fixture.h"

TEST(sql_role, an_admin_sees_all_roles_and_a_user_itself)
{
    static const char roles[] =
        "SELECT rolname, rolsuper, rolpassword, oid::regrole FROM pg_authid";
    struct access_fixture f;
    access_fixture_open(&f);
    EXPECT_RUN(&f.root, roles, "root|t|NULL|root\nann|f|NULL|ann");
    EXPECT_RUN(&f.ann, roles, "ann|f|NULL|ann");
    EXPECT_RUN(&f.ann, "SELECT current_user, usename FROM pg_user; SHOW is_superuser",
               "ann|ann\noff");
    EXPECT_RUN(&f.root, "GRANT admin TO ann", "GRANT ROLE");
    EXPECT_RUN(&f.ann, "SELECT count(*) FROM pg_roles; SHOW is_superuser", "2\non");
    access_fixture_close(&f);
}

TEST(sql_role, the_privilege_functions_follow_the_grants)
{
    struct access_fixture f;
    access_fixture_open(&f);
    EXPECT_RUN(&f.root, "GRANT SELECT ON t TO ann", "GRANT");
    EXPECT_RUN(
        &f.ann,
        "SELECT has_table_privilege('t', 'SELECT'), has_table_privilege('t', 'insert'), "
        "has_table_privilege('t', 'insert , select'), has_table_privilege('u', 'select'), "
        "has_table_privilege('t', 'select with grant option'), "
        "has_column_privilege('t', 'v', 'select'), has_table_privilege('pg_class', 'select')",
        "t|f|t|f|f|t|t");
    EXPECT_RUN(&f.ann,
               "SELECT has_database_privilege('d', 'connect'), has_schema_privilege('public', "
               "'create'), pg_has_role('ann', 'member'), pg_has_role('root', 'member')",
               "t|f|t|f");
    EXPECT_RUN(&f.ann, "SELECT has_table_privilege('root', 't', 'select')", DENIED);
    EXPECT_RUN(&f.root,
               "SELECT has_table_privilege('ann', 't', 'select'), has_table_privilege('ann', 'u', "
               "'select'), has_table_privilege('u', 'delete')",
               "t|f|t");
    EXPECT_RUN(&f.root,
               "SELECT table_name, privilege_type FROM information_schema.table_privileges "
               "WHERE grantee = 'ann'",
               "t|SELECT");
    access_fixture_close(&f);
}
