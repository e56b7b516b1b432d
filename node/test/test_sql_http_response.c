/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sql/sql_http_response.h"
#include "node/sql/sql_limits.h"
#include "node/test/live_http.h"
#include "testkit/test.h"

TEST(sql_http_response, values_are_strings_or_null)
{
    struct live_http f;
    live_http_open(&f);
    EXPECT_INT(live_http_sql(&f, "SELECT 9007199254740993 AS \"a\"\"\", NULL::text AS b, "
                                 "E'\\n' AS c, '' AS d"),
               200);
    EXPECT_STR(f.body, "{\"columns\":[\"a\\\"\",\"b\",\"c\",\"d\"],"
                       "\"types\":[\"bigint\",\"text\",\"text\",\"text\"],"
                       "\"rows\":[[\"9007199254740993\",null,\"\\n\",\"\"]],\"truncated\":false,"
                       "\"commands\":[\"SELECT 1\"],\"notices\":[]}\n");
    EXPECT_CONTAINS(f.text, "\r\nCache-Control: no-store\r\n");
    EXPECT_INT(live_http_sql(&f, ""), 200);
    EXPECT_STR(f.body, "{\"columns\":[],\"types\":[],\"rows\":[],\"truncated\":false,"
                       "\"commands\":[],\"notices\":[]}\n");
    live_http_close(&f);
}

TEST(sql_http_response, an_error_has_its_state_and_position_and_no_rows)
{
    struct live_http f;
    live_http_open(&f);
    EXPECT_INT(live_http_sql(&f, "SELECT 1; SELECT nothing"), 400);
    EXPECT_CONTAINS(f.body, "{\"error\":\"column \\\"nothing\\\" does not exist\"");
    EXPECT_CONTAINS(f.body, "\"sqlstate\":\"42703\"");
    EXPECT_CONTAINS(f.body, "\"position\":18,\"commands\":[\"SELECT 1\"]");
    EXPECT(strstr(f.body, "\"rows\"") == NULL);
    live_http_close(&f);
}

TEST(sql_http_response, a_result_ends_at_its_limits_and_says_so)
{
    struct live_http f;
    live_http_open(&f);
    EXPECT_INT(live_http_post(&f, "{\"sql\":\"SELECT generate_series(1, 2)\",\"limit\":2}"), 200);
    EXPECT_CONTAINS(f.body, "\"rows\":[[\"1\"],[\"2\"]],\"truncated\":false");
    EXPECT_INT(live_http_post(&f, "{\"sql\":\"SELECT generate_series(1, 3)\",\"limit\":2}"), 200);
    EXPECT_CONTAINS(f.body, "\"rows\":[[\"1\"],[\"2\"]],\"truncated\":true");
    EXPECT_INT(live_http_sql(&f, "SELECT * FROM generate_series(1, 1000000000000)"), 200);
    EXPECT_CONTAINS(f.body, "[\"10000\"]],\"truncated\":true");
    EXPECT_INT(live_http_sql(&f, "SELECT repeat('x', 6000000), n FROM generate_series(1, 3) n"),
               200);
    EXPECT(strstr(f.body, "x\",\"2\"]],\"truncated\":true") != NULL);
    EXPECT(f.answer.size < SQL_LIMIT_HTTP_ROWS_SIZE);
    live_http_close(&f);
}

TEST(sql_http_response, a_notice_names_what_is_left_out)
{
    struct live_http f;
    live_http_open(&f);
    EXPECT_INT(live_http_sql(&f, "SELECT 1; SELECT 2; DROP TABLE IF EXISTS absent"), 200);
    EXPECT_CONTAINS(f.body, "\"rows\":[[\"2\"]]");
    EXPECT_CONTAINS(f.body, "\"notices\":[{\"severity\":\"NOTICE\"");
    EXPECT_CONTAINS(f.body, "leaves out 1 of the results");
    struct buf sql = {0};
    for (int i = 0; i < SQL_LIMIT_HTTP_NOTICES + 3; i++) {
        buf_printf(&sql, "COMMIT;");
    }
    buf_put_u8(&sql, 0);
    EXPECT_INT(live_http_sql(&f, (const char *)sql.data), 200);
    EXPECT_CONTAINS(f.body, "leaves out 3 of the notices");
    buf_deinit(&sql);
    live_http_close(&f);
}

TEST(sql_http_response, rows_count_toward_the_memory_of_statements)
{
    struct sql_memory_pool pool = {.limit = 1};
    struct sql_http_response r = {.row_limit = 1, .pool = &pool};
    struct sql_client client = sql_http_response_client(&r);
    struct buf body = {0};
    EXPECT(!client.rows(&r, NULL, &(struct sql_shape){.returns_rows = true}, NULL, 1));
    EXPECT_INT(sql_http_response_put(&r, &body), HTTP_UNAVAILABLE);
    EXPECT_STR(r.state, "53200");
    sql_http_response_deinit(&r);
    EXPECT_UINT(pool.used, 0);
    buf_deinit(&body);
}
