/* SPDX-License-Identifier: Apache-2.0 */
/* The forms of values in OTLP's JSON. cluster-tests/metrics/ compares each kind with protobuf. */
#include "ingest/otlp/otlp_json.h"

#include "ingest/test/metric_rows.h"
#include "testkit/test.h"

/* 'point' has single quotes for double ones. 'wanted' is the row, or a part of the error. */
static void expect_point(const char *point, enum err_code code, const char *wanted)
{
    test_context("%.80s", point);
    char *text = mem_format("{'resourceMetrics':[{'resource':null,'scope_metrics':[{'metrics':[{'"
                            "name':'m','gauge':{'dataPoints':[{%s}]}}]}]}]}",
                            point);
    for (char *p = strchr(text, '\''); p != NULL; p = strchr(p, '\'')) {
        *p = '"';
    }
    struct metric_write w = {0};
    struct err e = {0};
    EXPECT_INT(otlp_json_read(bytes_str(text), &w, &e), code);
    if (code == ERR_OK) {
        EXPECT_STR(metric_rows_text(&w, METRIC_TABLE_SAMPLES), wanted);
        EXPECT_UINT(w.dropped_count + w.tables[METRIC_TABLE_SAMPLES].count, 1);
    } else {
        EXPECT(strstr(e.text, wanted) != NULL);
    }
    metric_write_deinit(&w);
    mem_free(text);
}

TEST(otlp_json, numbers_have_several_forms)
{
    expect_point("'timeUnixNano':'1700000000000999999','asInt':-3", ERR_OK,
                 "m|||{} 1700000000000 -3\n");
    expect_point("'time_unix_nano':2e6,'asDouble':'0.5','new':[{}]", ERR_OK, "m|||{} 2 0.5\n");
    expect_point("'asInt':'-9223372036854775808'", ERR_OK, "m|||{} 0 -9.22337e+18\n");
    expect_point("'asDouble':'-Infinity'", ERR_OK, "m|||{} 0 -inf\n");
    expect_point("'asDouble':null", ERR_OK, "m|||{} 0 nan\n");
    expect_point("'attributes':[{'key':'k','value':{'intValue':0}}]", ERR_OK,
                 "m|||{\"k\":\"0\"} 0 0\n");
}

TEST(otlp_json, a_label_that_is_no_text_drops_only_its_sample)
{
    expect_point("'attributes':[{'key':'k','value':{'stringValue':'a\\ud800'}}]", ERR_OK, "");
}

TEST(otlp_json, a_misspelled_key_in_place_of_the_values_is_reported)
{
    expect_point("'timeUnixNano':2e6,'value':1", ERR_OK, "");
    static const char *const cases[][2] = {
        {"{\"resourceSpans\":[{}]}", "resourceSpans"},
        {"{\"resourceMetrics\":[{\"scopeMetrics\":[{\"metrics\":[{\"Gauge\":{}}]}]}]}", "Gauge"},
        {"{\"resourceMetrics\":[{\"scopeMetrics\":[{\"scope\":{},\"metrics\":null}]}]}", NULL},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct metric_write w = {0};
        EXPECT_INT(otlp_json_read(bytes_str(cases[i][0]), &w, NULL), ERR_OK);
        EXPECT_UINT(w.dropped_count, cases[i][1] != NULL);
        EXPECT(cases[i][1] == NULL || strstr(w.drop_reason.text, cases[i][1]) != NULL);
        metric_write_deinit(&w);
    }
}

TEST(otlp_json, an_error_names_the_field)
{
    expect_point("'asInt':'9223372036854775808'", ERR_INVALID, "asInt");
    expect_point("'asInt':1.5", ERR_INVALID, "asInt");
    expect_point("'asDouble':''", ERR_INVALID, "asDouble");
    expect_point("'timeUnixNano':-1", ERR_INVALID, "timeUnixNano");
    expect_point("'attributes':{}", ERR_INVALID, "attributes needs an array");
    expect_point("'attributes':[{'key':1}]", ERR_INVALID, "key");
    expect_point(",", ERR_INVALID, "syntax");
}

TEST(otlp_json, the_depth_is_limited)
{
    struct buf point = {0};
    buf_printf(&point, "'attributes':[{'value':");
    for (int i = 0; i < 2 * OTLP_JSON_DEPTH_MAX; i++) {
        buf_printf(&point, "%s", i < OTLP_JSON_DEPTH_MAX ? "{'arrayValue':{'values':[" : "]}}");
    }
    buf_printf(&point, "}]%c", 0);
    expect_point((const char *)point.data, ERR_INVALID, "more than 64 levels");
    buf_deinit(&point);
}

TEST(otlp_json, bytes_may_be_unpadded_or_in_the_alphabet_for_urls)
{
    expect_point("'attributes':[{'key':'k','value':{'bytesValue':'-_8'}}]", ERR_OK,
                 "m|||{\"k\":\"+/8=\"} 0 0\n");
    expect_point("'attributes':[{'key':'k','value':{'bytesValue':'a'}}]", ERR_INVALID,
                 "bytesValue");
}
