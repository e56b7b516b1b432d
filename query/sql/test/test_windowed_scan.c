/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/target_fixture.h"
#include "sql/test/views_fixture.h"
#include "sql/types/sql_time.h"

TEST(windowed_scan, queries_read_more_ended_series_than_fit_into_memory)
{
    static const char *const cases[] = {
        "SELECT DISTINCT host FROM @ WHERE host LIKE 'h%' ORDER BY 1",
        "SELECT v FROM @ ORDER BY site DESC, ts DESC, upper(host)",
        "SELECT v FROM @ ORDER BY ts DESC, host LIMIT 5 OFFSET 88",
        "SELECT v FROM @ WHERE host IN ('h7', 'h8') ORDER BY host, ts",
        "SELECT v FROM @ WHERE host = 'h7' AND site = 'other'",
        "SELECT sum(v) FROM @ WHERE host = 'h9'",
        "SELECT DISTINCT ON (host) v FROM @ ORDER BY host, ts DESC",
        "SELECT site, count(*), avg(v), max(ts) FROM @ GROUP BY 1 ORDER BY 1",
        "SELECT first(v, ts), last(v, ts) FROM @ GROUP BY host ORDER BY 1",
        "SELECT sum(v) FROM @ GROUP BY site, time_bucket('2s', ts) ORDER BY 1",
        "SELECT time_bucket('2s', ts), sum(v) FROM @ GROUP BY 1 ORDER BY 1 DESC LIMIT 1",
        "SELECT sum(n) FROM (SELECT lag(v) OVER (PARTITION BY host ORDER BY ts) n FROM @) x",
        "SELECT sum(x.v * y.v) FROM @ x JOIN @ y USING (host, ts)",
    };
    struct changes f;
    struct session_client *c = open_pair(&f);
    on_each(c, "INSERT INTO @ VALUES (to_timestamp(3), 91, 'h9'), (to_timestamp(1), 92, 'new')");
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        on_each(c, cases[i]);
    }
    changes_close(&f);
}

static void retire_beyond_budget(struct changes *f)
{
    struct fixture *store = &f->node.store;
    EXPECT_OK(checkpoint(store, NULL));
    retire_with(store, make_retirement(store));
    tsdb_series_set_budget(store->db, 2000);
    expect_too_many_to_load(store);
}

TEST(windowed_scan, a_view_with_states_joins_its_stored_buckets_and_later_rows)
{
    struct changes f;
    struct session_client *c = open_pair(&f);
    tsdb_series_set_budget(f.node.store.db, 0);
    RUN(c, "CREATE MATERIALIZED VIEW w AS SELECT time_bucket('1h', ts), host, sum(v * 2) n FROM a "
           "GROUP BY 1, 2");
    lead(&f.node);
    retire_beyond_budget(&f);
    RUN(c, "INSERT INTO a VALUES (to_timestamp(3), 10, 'h9')");
    EXPECT_RUN(c, "SELECT sum(n) FROM w", "16400");
    changes_close(&f);
}

TEST(windowed_scan, history_is_read_and_deleted_by_tag)
{
    struct changes f;
    struct session_client *c = open_pair(&f);
    tsdb_series_set_budget(f.node.store.db, 0);
    RUN(c, "ALTER TABLE a KEEP ROWS FOR 7d, 1h FOREVER");
    f.node.now_ns += 2 * SQL_DAY; /* expiry starts a day after KEEP */
    lead_and_expire(&f.node);
    retire_beyond_budget(&f);
    RUN(c, "SET client_min_messages = error");
    EXPECT_RUN(c, "DELETE FROM a WHERE host = 'h90'", "DELETE 0");
    EXPECT_RUN(c, "DELETE FROM a WHERE site = 's1' AND host LIKE 'h_'", "DELETE 0");
    EXPECT_RUN(
        c,
        "SELECT sum(n) FROM (SELECT last(v, ts) n FROM a WHERE ts > '-infinity' GROUP BY host) x",
        "3993");
    changes_close(&f);
}
