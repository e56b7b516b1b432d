/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/tables_fixture.h"

TEST(telegraf_tags, only_a_column_that_telegraf_has_just_added_becomes_a_tag)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE j (time timestamptz PRIMARY KEY, v float8) WITH (joins_rows)");
    PREPARE(c, "BEGIN; ALTER TABLE j ADD a text; COMMENT ON COLUMN j.a IS 'tag'; COMMIT");
    PREPARE(c, "SET application_name = telegraf");
    PREPARE(c, "COMMENT ON COLUMN j.a IS 'tag'");
    PREPARE(c, "BEGIN; ALTER TABLE j ADD z text; ALTER TABLE j RENAME a TO b");
    PREPARE(c, "COMMENT ON COLUMN j.b IS 'tag'; COMMIT");
    PREPARE(c, "BEGIN; ALTER TABLE j ADD y text; INSERT INTO j (time, y) VALUES (now(), 'y')");
    PREPARE(c, "COMMENT ON COLUMN j.y IS 'tag'; COMMIT");
    EXPECT_UINT(stored_table(&f, "j")->tag_count, 0);
    PREPARE(c, "BEGIN; ALTER TABLE j ADD k text; COMMENT ON COLUMN j.k IS 'tag'; COMMIT");
    EXPECT_UINT(stored_table(&f, "j")->tag_count, 1);
    session_fixture_close(&f);
}
