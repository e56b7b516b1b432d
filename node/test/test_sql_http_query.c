/* SPDX-License-Identifier: Apache-2.0 */
/* cluster-tests/sql_http.py tests the queue and interruptions. */
#include "node/test/live_http.h"
#include "testkit/test.h"

#define INSERT "INSERT INTO t.kv (ts, v, key) VALUES (1, 1, 'a')"

static void open_with_table(struct live_http *f)
{
    live_http_open(f);
    live_make_table(&f->live);
}

static void expect_rows(struct live_http *f, const char *rows)
{
    EXPECT_INT(live_http_post(f, "{\"sql\":\"SELECT count(*) FROM kv\",\"database\":\"t\"}"), 200);
    EXPECT_CONTAINS(f->body, rows);
}

TEST(sql_http_query, a_change_commits_even_if_a_result_is_cut_off)
{
    struct live_http f;
    open_with_table(&f);
    EXPECT_INT(live_http_sql(&f, INSERT "; SELECT generate_series(1, 20000)"), 200);
    EXPECT_CONTAINS(f.body, "\"truncated\":true,\"commands\":[\"INSERT 0 1\",");
    expect_rows(&f, "[[\"1\"]]");
    live_http_close(&f);
}

#define GET "SELECT data FROM pg_logical_slot_get_changes('s', NULL, NULL)"

static void expect_changes_left(struct live_http *f, const char *rows)
{
    EXPECT_INT(live_http_sql(f, "SELECT count(*) FROM pg_logical_slot_peek_changes('s')"), 200);
    EXPECT_CONTAINS(f->body, rows);
}

TEST(sql_http_query, a_slot_keeps_the_changes_that_the_response_leaves_out)
{
    struct live_http f;
    open_with_table(&f);
    EXPECT_INT(live_http_sql(&f, "ALTER SYSTEM SET wal_level = logical"), 200);
    EXPECT_INT(live_http_sql(&f, "SELECT pg_create_logical_replication_slot('s')"), 200);
    for (int i = 0; i < 4; i++) { /* three changes each */
        EXPECT_INT(live_http_sql(&f, INSERT), 200);
    }
    EXPECT_INT(live_http_sql(&f, GET "; SELECT 1"), 200);
    EXPECT_CONTAINS(f.body, "keeps the changes after");
    EXPECT_INT(live_http_sql(&f, "BEGIN; " GET), 400);
    expect_changes_left(&f, "[[\"12\"]]");
    EXPECT_INT(live_http_post(&f, "{\"sql\":\"" GET "\",\"limit\":5}"), 200);
    EXPECT_CONTAINS(f.body, "\"truncated\":true");
    expect_changes_left(&f, "[[\"9\"]]");
    /* Four such rows fit in the size limit. */
    EXPECT_INT(live_http_sql(&f, "SELECT data || repeat(repeat('x', 4000), 1000) FROM "
                                 "pg_logical_slot_get_changes('s', NULL, NULL)"),
               200);
    expect_changes_left(&f, "[[\"6\"]]");
    EXPECT_INT(live_http_sql(&f, "BEGIN; " GET "; COMMIT"), 200);
    expect_changes_left(&f, "[[\"0\"]]");
    live_http_close(&f);
}

TEST(sql_http_query, an_open_transaction_is_rolled_back_with_an_error)
{
    struct live_http f;
    open_with_table(&f);
    EXPECT_INT(live_http_sql(&f, "BEGIN; " INSERT), 400);
    EXPECT_CONTAINS(f.body, "\"sqlstate\":\"25000\"");
    expect_rows(&f, "[[\"0\"]]");
    EXPECT_INT(live_http_sql(&f, "BEGIN; " INSERT "; COMMIT"), 200);
    expect_rows(&f, "[[\"1\"]]");
    live_http_close(&f);
}

TEST(sql_http_query, the_options_reach_the_session_and_end_with_it)
{
    struct live_http f;
    open_with_table(&f);
    EXPECT_INT(live_http_post(&f, "{\"sql\":\"" INSERT "\",\"read_only\":true}"), 400);
    EXPECT_CONTAINS(f.body, "\"sqlstate\":\"25006\"");
    EXPECT_INT(live_http_post(&f, "{\"sql\":\"SHOW stale_reads\",\"stale\":true}"), 200);
    EXPECT_CONTAINS(f.body, "[[\"on\"]]");
    EXPECT_INT(live_http_sql(&f, "SELECT current_setting('stale_reads'), current_database(), "
                                 "inet_client_addr()"),
               200);
    EXPECT_CONTAINS(f.body, "[[\"off\",\"defaultdb\",\"127.0.0.1\"]]");
    EXPECT_INT(live_http_post(&f, "{\"sql\":\"SELECT 1\",\"database\":\"absent\"}"), 400);
    EXPECT_CONTAINS(f.body, "\"sqlstate\":\"3D000\"");
    live_http_close(&f);
}

TEST(sql_http_query, copying_from_or_to_the_client_is_refused)
{
    static const char *const texts[] = {
        INSERT "; COPY t.kv FROM STDIN",
        INSERT "; COPY t.kv TO STDOUT",
        "COPY t.kv TO STDOUT (FORMAT csv, HEADER)",
        "COPY t.kv TO STDOUT (FORMAT binary)",
        "EXPORT INTO CSV STDOUT FROM TABLE t.kv",
        "IMPORT FROM STDIN INTO t.kv",
    };
    struct live_http f;
    open_with_table(&f);
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        EXPECT_INT(live_http_sql(&f, texts[i]), 400);
        EXPECT_CONTAINS(f.body, "is not supported over HTTP");
    }
    expect_rows(&f, "[[\"0\"]]");
    live_http_close(&f);
}

TEST(sql_http_query, a_request_that_a_page_could_forge_runs_nothing)
{
    static const struct {
        const char *what, *headers;
        int status;
    } cases[] = {
        {"POST /api/v1/sql", "Host: other.example\r\n" LIVE_HTTP_JSON, 403},
        {"POST /api/v1/sql",
         "Host: other.example\r\nOrigin: http://other.example\r\n" LIVE_HTTP_JSON, 403},
        {"POST /api/v1/sql", LIVE_HTTP_HOST "Origin: http://other.example\r\n" LIVE_HTTP_JSON, 403},
        {"POST /api/v1/sql", LIVE_HTTP_HOST "Origin: null\r\n" LIVE_HTTP_JSON, 403},
        {"POST /api/v1/sql", LIVE_HTTP_HOST, 415},
        {"POST /api/v1/sql", LIVE_HTTP_HOST "Content-Type: text/plain; application/json\r\n", 415},
        {"POST /api/v1/sql", LIVE_HTTP_HOST "Content-Type: application/x-www-form-urlencoded\r\n",
         415},
        {"POST /api/v1/sql?u=a&p=b", LIVE_HTTP_HOST LIVE_HTTP_JSON, 400},
        {"GET /api/v1/sql", LIVE_HTTP_HOST LIVE_HTTP_JSON, 405},
        {"OPTIONS /api/v1/sql", LIVE_HTTP_HOST "Origin: http://other.example\r\n", 405},
    };
    struct live_http f;
    open_with_table(&f);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        EXPECT_INT(live_http_send(&f, cases[i].what, cases[i].headers, "{\"sql\":\"" INSERT "\"}"),
                   cases[i].status);
        EXPECT(strstr(f.text, "Access-Control") == NULL);
    }
    expect_rows(&f, "[[\"0\"]]");
    EXPECT_INT(live_http_send(&f, "POST /api/v1/sql",
                              LIVE_HTTP_HOST "Origin: http://localhost\r\n"
                                             "Content-Type: application/json; charset=utf-8\r\n",
                              "{\"sql\":\"" INSERT "\"}"),
               200);
    expect_rows(&f, "[[\"1\"]]");
    live_http_close(&f);
}

TEST(sql_http_query, an_oversized_body_is_refused_before_it_is_sent)
{
    struct live_http f;
    live_http_open(&f);
    EXPECT_INT(live_http_send(&f, "POST /api/v1/sql",
                              LIVE_HTTP_HOST LIVE_HTTP_JSON "Content-Length: 4194305\r\n", ""),
               413);
    EXPECT_INT(live_http_post(&f, "SELECT 1"), 400);
    EXPECT_CONTAINS(f.body, "not valid JSON");
    live_http_close(&f);
}
