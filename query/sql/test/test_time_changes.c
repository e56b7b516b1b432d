/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/dml/row_editor.h"

#include "base/random.h"
#include "sql/test/tables_fixture.h"

#define COLUMNS "(ts timestamptz, k int, v int, b bool, f float8, n numeric, s text)"

static void run_on_both(struct session_client *c, const char *before, const char *after)
{
    char outputs[2][64];
    for (size_t i = 0; i < 2; i++) {
        char text[512];
        (void)snprintf(text, sizeof text, "%s %s %s", before, i == 0 ? "o" : "h", after);
        test_context("%s", text);
        (void)snprintf(outputs[i], sizeof outputs[i], "%s", session_run(c, text));
        EXPECT_STR(c->message, "");
    }
    EXPECT_STR(outputs[1], outputs[0]);
}

static void expect_same_rows(struct session_client *c)
{
    run_on_both(c, "SELECT md5(string_agg(t::text, '' ORDER BY t::text)) FROM", "t");
}

static void change_both(struct session_client *c, struct random *r)
{
    static const char *const assignments[] = {"v = v + 1", "k = (k + 1) % 3", "ts = ts + '1s'",
                                              "b = NOT b, s = NULL, f = -f",
                                              "ts = to_timestamp(v % 3), k = nullif(v % 3, 1)"};
    static const char *const fields[] = {"v % 4", "k", "extract(epoch FROM ts)", "length(n::text)"};
    char text[384];
    uint64_t kind = random_below(r, 4);
    unsigned value = (unsigned)random_below(r, 4);
    const char *field = fields[random_below(r, SQL_COUNT(fields))];
    if (kind == 0) {
        (void)snprintf(text, sizeof text,
                       "SELECT to_timestamp(i %% 3), nullif(i %% 2, %u), i %% 7, i %% 5 = 0, 0, "
                       "round(1, i %% 4), repeat('x', i %% 2) FROM generate_series(%u, 30) i",
                       value, value);
        run_on_both(c, "INSERT INTO", text);
    } else if (kind == 1) {
        (void)snprintf(text, sizeof text, "WHERE %s = %u", field, value);
        run_on_both(c, "DELETE FROM", text);
    } else {
        (void)snprintf(text, sizeof text, "SET %s WHERE %s = %u",
                       assignments[random_below(r, SQL_COUNT(assignments))], field, value);
        run_on_both(c, "UPDATE", text);
    }
}

TEST(time_changes, a_hypertable_changes_as_an_ordinary_table_does)
{
    for (uint64_t seed = 1; seed <= 4; seed++) {
        struct session_fixture f;
        struct session_client *c = session_fixture_open(&f);
        struct random r = random_seeded(seed);
        PREPARE(c, "CREATE TABLE o " COLUMNS "; CREATE TABLE h " COLUMNS " WITH (tsdb.hypertable)");
        PREPARE(c, seed % 2 == 0 ? "ALTER TABLE h SET (tsdb.segmentby = 'k')" : "");
        for (int round = 0; round < 15; round++) {
            PREPARE(c, "BEGIN");
            for (uint64_t i = random_below(&r, 5); i > 0; i--) {
                change_both(c, &r);
                expect_same_rows(c);
            }
            PREPARE(c, random_below(&r, 5) > 0 ? "COMMIT" : "ROLLBACK");
            if (random_below(&r, 3) == 0) {
                EXPECT_OK(checkpoint(&f.node.store, NULL));
            }
            expect_same_rows(c);
        }
        session_fixture_close(&f);
    }
}
