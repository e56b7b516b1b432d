/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/tables_fixture.h"

#define COMMENTS                                                                                   \
    "SELECT obj_description(oid, 'pg_constraint'), obj_description(conindid, 'pg_class') FROM "    \
    "pg_constraint WHERE conname = 't_pkey'"

TEST(key_comments, a_key_and_its_index_have_a_comment_each)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE t (id int PRIMARY KEY); COMMENT ON INDEX t_pkey IS 'i'");
    EXPECT_RUN(c, COMMENTS, "NULL|i");
    PREPARE(c, "COMMENT ON CONSTRAINT t_pkey ON t IS 'k'");
    EXPECT_RUN(c, COMMENTS, "k|i");
    EXPECT_RUN(c, "SELECT description FROM pg_description WHERE length(description) = 1 ORDER BY 1",
               "i\nk");
    PREPARE(c, "COMMENT ON INDEX t_pkey IS NULL");
    EXPECT_RUN(c, COMMENTS, "k|NULL");
    session_fixture_close(&f);
}
