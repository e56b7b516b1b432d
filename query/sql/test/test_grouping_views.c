/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/tables_fixture.h"

TEST(grouping_views, a_primary_key_that_a_group_by_needs_goes_only_with_the_view)
{
    static const char *const cases[][2] = {
        {"SELECT ev_class::regclass, conname, deptype FROM pg_depend, pg_rewrite r, pg_constraint k"
         " WHERE (classid, objid) = ('pg_rewrite'::regclass, r.oid)"
         " AND (refclassid, refobjid) = ('pg_constraint'::regclass, k.oid)",
         "needy|site_pkey|n"},
        {"ALTER TABLE site DROP CONSTRAINT site_pkey", "ERROR 2BP01"},
        {"ALTER TABLE site DROP CONSTRAINT site_code_key", "ALTER TABLE"},
        {"ALTER TABLE rack DROP CONSTRAINT rack_pkey; TABLE above", "ALTER TABLE\nOslo"},
        {"ALTER TABLE site DROP CONSTRAINT site_pkey CASCADE", "NOTICE 00000\nALTER TABLE"},
        {"SELECT viewname FROM pg_views WHERE schemaname = 'public'", "counted"},
        {"TABLE counted", "7|1"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE site (id int PRIMARY KEY, code int UNIQUE, city text);"
               "CREATE TABLE rack (id int PRIMARY KEY); INSERT INTO site VALUES (7, 1, 'Oslo');"
               "CREATE VIEW needy AS SELECT * FROM (SELECT s.city, count(r.id) FROM site s"
               " LEFT JOIN rack r USING (id) GROUP BY s.id) q;"
               "CREATE VIEW above AS SELECT city FROM needy;"
               "CREATE VIEW counted AS SELECT id, count(city) FROM site GROUP BY id");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}
