/* SPDX-License-Identifier: Apache-2.0 */
#include "promql/promql_api.h"

#include "promql/test/promql_fixture.h"
#include "sql/session/session_state.h"

#define DATA(text) "{'status':'success','data':" text "}"
#define EXPECT_ERROR(f, body, want_status, part)                                                   \
    do {                                                                                           \
        const char *got = (body);                                                                  \
        EXPECT_STR(strstr(got, (part)) != NULL ? (part) : got, (part));                            \
        EXPECT_INT((f)->call.status, (want_status));                                               \
    } while (0)

static const char *query(struct promql_fixture *f, const char *text)
{
    return PROMQL_ASK(f, "query", {"query", text}, {"time", "600"});
}

TEST(promql_api, each_type_of_result_has_the_form_of_prometheus)
{
    struct promql_fixture f;
    promql_fixture_open(&f);
    EXPECT_STR(query(&f, "owner"),
               DATA("{'resultType':'vector','result':[{'metric':{'__name__':'owner','pod':'a',"
                    "'team':'x'},'value':[600,'1']}]}"));
    EXPECT_STR(PROMQL_ASK(&f, "query", {"query", "1e21"}, {"time", "1970-01-01T01:00:01.25+01:00"}),
               DATA("{'resultType':'scalar','result':[1.250,'1000000000000000000000']}"));
    EXPECT_STR(query(&f, "'a\\x41\\u00e9'"), DATA("{'resultType':'string','result':[600,'aAé']}"));
    EXPECT_STR(query(&f, "latency[1m]"),
               DATA("{'resultType':'matrix','result':[{'metric':{'__name__':'latency'},"
                    "'histograms':[[600,{'count':'40','sum':'100','buckets':"
                    "[[0,'1','2','10'],[0,'2','4','30']]}]]}]}"));
    EXPECT_STR(PROMQL_ASK(&f, "query_range", {"query", "sum(gone) / 1e8"}, {"start", "-60"},
                          {"end", "400"}, {"step", "2m"}),
               DATA("{'resultType':'matrix','result':[{'metric':{},"
                    "'values':[[60,'7e-08'],[180,'7e-08']]}]}"));
    promql_fixture_close(&f);
}

TEST(promql_api, notes_and_limits_are_reported)
{
    struct promql_fixture f;
    promql_fixture_open(&f);
    EXPECT_STR(
        query(&f, "sum({__name__=~'owner|latency'})\n or abs(latency + 1)"),
        DATA("{'resultType':'vector','result':[]},'warnings':['PromQL warning: encountered a "
             "mix of histograms and floats for aggregation (1:5)'],'infos':['PromQL info: "
             "incompatible sample types encountered for binary operator \\'+\\': histogram + "
             "float (2:9)']"));
    EXPECT_STR(PROMQL_ASK(&f, "label/pod/values", {"limit", "2"}),
               DATA("['a','b'],'warnings':['results truncated due to limit']"));
    EXPECT_STR(
        PROMQL_ASK(&f, "query", {"query", "owner"}, {"time", "630"}, {"lookback_delta", "30"}),
        DATA("{'resultType':'vector','result':[]}"));
    promql_fixture_close(&f);
}

TEST(promql_api, lists_have_only_series_with_samples_in_the_period)
{
    struct promql_fixture f;
    promql_fixture_open(&f);
    EXPECT_RUN(f.client, "DELETE FROM samples WHERE job = 'web' AND time > to_timestamp(60)",
               "DELETE 9");
    EXPECT_STR(PROMQL_ASK(&f, "labels", {"limit", "0"}),
               DATA("['__name__','job','le','old.label','pod','team']"));
    EXPECT_STR(PROMQL_ASK(&f, "label/job/values", {"start", "60"}), DATA("['api','web']"));
    EXPECT_STR(PROMQL_ASK(&f, "label/job/values", {"start", "61"}), DATA("['api']"));
    EXPECT_STR(PROMQL_ASK(&f, "label/U__old_2e_label/values", {"end", "0"}), DATA("['y']"));
    EXPECT_STR(PROMQL_ASK(&f, "label/__name__/values", {"match[]", "{pod='a'}"}),
               DATA("['owner','requests_total']"));
    EXPECT_STR(PROMQL_ASK(&f, "series", {"match[]", "{team!=''}"}, {"match[]", "latency"},
                          {"match[]", "owner"}),
               DATA("[{'__name__':'latency'},{'__name__':'owner','pod':'a','team':'x'}]"));
    promql_fixture_close(&f);
}

/* The deleted row makes the list scan the series. */
TEST(promql_api, a_series_that_two_selectors_list_stays_visible)
{
    static const char owner[] = DATA("[{'__name__':'owner','pod':'a','team':'x'}]");
    struct promql_fixture f;
    promql_fixture_open(&f);
    EXPECT_RUN(f.client, "CHECKPOINT", "CHECKPOINT");
    EXPECT_RUN(f.client, "DELETE FROM samples WHERE time = to_timestamp(60)", "DELETE 8");
    EXPECT_STR(PROMQL_ASK(&f, "series", {"match[]", "{team='x'}"}, {"match[]", "owner"}), owner);
    EXPECT_STR(PROMQL_ASK(&f, "series", {"match[]", "owner"}), owner);
    promql_fixture_close(&f);
}

TEST(promql_api, metadata_lists_each_description)
{
    struct promql_fixture f;
    promql_fixture_open(&f);
    EXPECT_STR(PROMQL_ASK(&f, "metadata", {"limit", ""}), DATA("{}"));
    EXPECT_RUN(f.client,
               "CREATE TABLE metadata (time timestamptz(3) NOT NULL) TAGS (name text NOT NULL, type"
               " text, unit text NULL, help text NULL) PRIMARY TAGS (name, type, unit, help);"
               "INSERT INTO metadata (time, name, type, help) VALUES (now(), 'b', 'gauge', 'Old'),"
               " (now(), 'b', 'gauge', 'New'), (now(), 'a', 'counter', NULL)",
               "NOTICE 00000\nCREATE TABLE\nINSERT 0 3");
    EXPECT_STR(PROMQL_ASK(&f, "metadata", {"limit_per_metric", "1"}),
               DATA("{'a':[{'type':'counter','unit':'','help':''}],"
                    "'b':[{'type':'gauge','unit':'','help':'New'}]}"));
    EXPECT_STR(PROMQL_ASK(&f, "metadata", {"metric", "a"}),
               DATA("{'a':[{'type':'counter','unit':'','help':''}]}"));
    promql_fixture_close(&f);
}

TEST(promql_api, a_wrong_request_names_its_parameter)
{
    struct promql_fixture f;
    promql_fixture_open(&f);
    EXPECT_STR(query(&f, "sum(\n  up"),
               "{'status':'error','errorType':'bad_data','error':'invalid parameter \\'query\\': "
               "2:5: parse error: unexpected end of input, expected \\')\\''}");
    EXPECT_ERROR(&f, PROMQL_ASK(&f, "query", {"time", "1"}), 400, "\\'query\\': expected a PromQL");
    EXPECT_ERROR(&f, PROMQL_ASK(&f, "query", {"query", "1"}, {"time", "noon"}), 400, "\\'time\\'");
    EXPECT_ERROR(&f, PROMQL_ASK(&f, "query", {"query", "1"}, {"timeout", "-1"}), 400, "timeout");
    EXPECT_ERROR(&f, PROMQL_ASK(&f, "series", {"start", "1"}), 400, "\\'match[]\\'");
    EXPECT_ERROR(&f, PROMQL_ASK(&f, "labels", {"match[]", "1 + 1"}), 400, "a series selector");
    EXPECT_ERROR(&f, PROMQL_ASK(&f, "query_range", {"start", "2"}, {"end", "1"}, {"step", "1"}),
                 400, "\\'end\\'");
    EXPECT_ERROR(&f, PROMQL_ASK(&f, "query_range", {"start", "0"}, {"end", "11001"}, {"step", "1"}),
                 400, "11000 points");
    EXPECT_ERROR(&f, PROMQL_ASK(&f, "targets", {"state", "any"}), 404, "not_found");
    promql_fixture_close(&f);
}

TEST(promql_api, mistakes_in_a_query_are_refused)
{
    static const struct {
        const char *query;
        int status;
        const char *part;
    } cases[] = {
        {"{pod=~'.*'}", 400, "at least one non-empty matcher"},
        {"up{pod=~'('}", 400, "regular expression"},
        {"up{__name__='up'}", 400, "must not be set twice"},
        {"rate(up)", 400, "expected type range vector"},
        {"rate(up[1.5h])", 400, "bad number or duration"},
        {"rate(up[1s - 1s])", 400, "greater than 0"},
        {"(up)[5m]", 400, "only allowed for vector selectors"},
        {"sum(up) offset 1m", 400, "must be preceded by"},
        {"up @ 1e300", 400, "out of range"},
        {"1 > 2", 400, "BOOL"},
        {"up and on (a) group_left up", 400, "no grouping allowed"},
        {"info(up)", 400, "experimental"},
        {"up + fill(0) up", 400, "experimental"},
        {"'\\d'", 400, "unknown escape"},
        {"abs({pod='a'}) + on () requests_total", 422, "found duplicate series"},
        {"requests_total + on () owner", 422, "must be explicit"},
        {"label_replace(requests_total, 'pod', '', '', '')", 422, "same labelset"},
        {"max_over_time(owner[1y:1ms])", 422, "a longer step"},
    };
    struct promql_fixture f;
    promql_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        EXPECT_ERROR(&f, query(&f, cases[i].query), cases[i].status, cases[i].part);
    }
    promql_fixture_close(&f);
}

TEST(promql_api, a_query_has_a_limited_depth)
{
    static const char *const repeated[] = {"(", "-", "1+", "abs(", "1^"};
    struct promql_fixture f;
    promql_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(repeated); i++) {
        struct buf text = {0};
        for (size_t k = 0; k < 10000; k++) {
            buf_put_bytes(&text, bytes_str(repeated[i]));
        }
        buf_put_u8(&text, 0);
        EXPECT_ERROR(&f, query(&f, (const char *)text.data), 400, "more than 400 levels");
        buf_deinit(&text);
    }
    promql_fixture_close(&f);
}

TEST(promql_api, a_query_stops_at_the_memory_limit_and_gives_all_back)
{
    struct promql_fixture f;
    promql_fixture_open(&f);
    size_t used = atomic_load(&f.session.node.pool.used);
    atomic_store(&f.session.node.pool.limit, 4 * LIMIT_MIB);
    EXPECT_ERROR(&f, query(&f, "max_over_time(sum(requests_total)[10m:5ms])"), 503, "memory");
    EXPECT_UINT(atomic_load(&f.session.node.pool.used), used);
    EXPECT_ERROR(&f, query(&f, "max_over_time(sum(requests_total)[10m:5s])"), 200, "3600");
    promql_fixture_close(&f);
}

/* Another statement releases a little of its memory in each pause. */
static void release_in_pause(void *self, uint64_t ms)
{
    (void)ms;
    REQUIRE(atomic_fetch_sub(&node_of(self)->pool.used, 1024) >= 1024);
}

static void count_pause(void *self, uint64_t ms)
{
    node_of(self)->monotonic_ms += ms;
}

TEST(promql_api, a_query_waits_a_bounded_time_for_memory_that_others_hold)
{
    const char *text = "max_over_time(sum(requests_total)[10m:200ms])";
    struct promql_fixture f;
    promql_fixture_open(&f);
    struct session_node *node = &f.session.node;
    size_t used = node->pool.used;
    size_t busy = (4 * LIMIT_MIB) - (100 * LIMIT_KIB);
    uint64_t begin_ms = node->monotonic_ms;
    f.client->session->backend.pause = count_pause;
    node->pool.limit = (size_t)4 * LIMIT_MIB;
    EXPECT_ERROR(&f, query(&f, "max_over_time(sum(requests_total)[10m:5ms])"), 503, "memory");
    EXPECT_UINT(node->monotonic_ms, begin_ms); /* that query would not fit alone */
    node->pool.used = busy;
    EXPECT_ERROR(&f, query(&f, text), 503, "all statements together");
    EXPECT_UINT(node->monotonic_ms, begin_ms + 10000);
    EXPECT_UINT(node->pool.used, busy);
    EXPECT_ERROR(&f, PROMQL_ASK(&f, "query", {"query", text}, {"time", "600"}, {"timeout", "1s"}),
                 503, "timeout");
    EXPECT(node->monotonic_ms < begin_ms + 11100);
    f.client->session->backend.pause = release_in_pause;
    EXPECT_STR(query(&f, text),
               DATA("{'resultType':'vector','result':[{'metric':{},'value':[600,'3600']}]}"));
    node->pool.used = used;
    promql_fixture_close(&f);
}

TEST(promql_api, memory_follows_the_steps_in_which_a_series_lives)
{
    static const char *const queries[][2] = {
        {"count(sum by (pod) (mem))", "2"},
        {"sum(mem * on (pod) group_left mem)", "18"},
        {"sum(mem + mem)", "12"},
        {"count(mem and mem or mem)", "2"},
        {"sum(topk(1, mem))", "3"},
        {"quantile(0.5, mem)", "3"},
        {"sum(count_values by (pod) (`v`, mem))", "2"},
        {"sum(max_over_time(sum by (pod) (mem)[150s:30s]) and on (pod) mem)", "6"},
        {"count(histogram_quantile(0.5, mem))", "2"},
    };
    struct promql_fixture f;
    promql_fixture_open(&f);
    EXPECT_RUN(f.client,
               "INSERT INTO samples (time, value, __name__, labels) SELECT to_timestamp(i * 7 % "
               "500 * 300), 3, "
               "'mem', '{\"le\":\"1\",\"pod\":\"' || i || '\"}' FROM generate_series(0, 999) i",
               "INSERT 0 1000");
    atomic_store(&f.session.node.pool.limit, 4 * LIMIT_MIB); /* series times steps take 8 MB */
    for (size_t i = 0; i < SQL_COUNT(queries); i++) {
        char text[256];
        (void)snprintf(text, sizeof text,
                       "SELECT count(*) FROM promql('%s', to_timestamp(0), to_timestamp(150000), "
                       "'150 s') WHERE value = %s",
                       queries[i][0], queries[i][1]);
        EXPECT_RUN(f.client, text, "1000");
    }
    promql_fixture_close(&f);
}

TEST(promql_api, a_table_of_another_kind_is_named)
{
    struct promql_fixture f;
    promql_fixture_open(&f);
    EXPECT_RUN(f.client,
               "INSERT INTO samples (time, __name__, labels) VALUES (now(), 'odd', '[1]')",
               "INSERT 0 1");
    EXPECT_ERROR(&f, query(&f, "odd"), 422, "has invalid labels");
    EXPECT_RUN(f.client, "DELETE FROM samples WHERE labels = '[1]'", "DELETE 1");
    EXPECT_STR(query(&f, "odd"), DATA("{'resultType':'vector','result':[]}"));
    EXPECT_RUN(f.client, "DROP TABLE samples, histograms", "DROP TABLE");
    EXPECT_STR(query(&f, "up"), DATA("{'resultType':'vector','result':[]}"));
    EXPECT_RUN(f.client, "CREATE TABLE samples (id int)", "CREATE TABLE");
    EXPECT_ERROR(&f, query(&f, "up"), 422, "does not hold metrics");
    promql_fixture_close(&f);
}
