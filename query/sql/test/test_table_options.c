/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/tables_fixture.h"

TEST(table_options, make_the_table_that_the_clauses_make)
{
    static const char *const cases[][2] = {
        {"(ts timestamptz(9), n uint64, s varbytes(7)) TAGS (k text NULL, g int) PRIMARY TAGS (k) "
         "RETENTIONS 2d WITH (joins_rows)",
         "(ts timestamptz NOT NULL, n numeric(20), s bytea, k text NOT NULL, g int) WITH (kind = "
         "replacing, \"time\" = ts, time_precision = '9', primary_tags = k, tags = 'g', "
         "nullable_tags = k, unsigned = n, byte_limits = 's 7', tags_last = 'true', "
         "retentions = '2d', joins_rows = on)"},
        {"(\"a,b\" int, since timestamptz, \"At\" timestamptz, PRIMARY KEY (\"At\", \"a,b\"))",
         "(\"a,b\" int, since timestamptz, \"At\" timestamptz) WITH (kind = 'replacing', "
         "time = 'At', primary_tags = '\"a,b\"', fillfactor = 50)"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        char *shown[2];
        for (size_t k = 0; k < 2; k++) {
            char *create = mem_format("DROP TABLE IF EXISTS t; CREATE TABLE t %s", cases[i][k]);
            PREPARE(c, create);
            shown[k] = mem_format("%s", session_run(c, "SHOW CREATE TABLE t"));
            mem_free(create);
        }
        EXPECT_STR(shown[1], shown[0]);
        mem_free(shown[0]);
        mem_free(shown[1]);
    }
    session_fixture_close(&f);
}
