/* SPDX-License-Identifier: Apache-2.0 */
#include "influxql/influxql_answer.h"

#include "testkit/test.h"

/* Writes one series with a row of the same text at two times. */
static void expect_answer(struct influxql_answer a, const char *want)
{
    char column[] = "v";
    char tag[] = "k";
    void *names[] = {column, tag};
    const struct bytes text = bytes_str("a, \"b\"");
    const struct influxql_value value = {INFLUXQL_STRING, .text = &text};
    struct buf out = {0};
    a.out = &out;
    influxql_answer_begin(&a);
    influxql_answer_begin_result(&a, 0);
    influxql_answer_series(
        &a, &(struct influxql_heading){"m", "time", {names, 1, 1}, {names + 1, 1, 1}, &text, NULL});
    influxql_answer_row(&a, -1500000000, &value);
    influxql_answer_row(&a, 0, &value);
    influxql_answer_end_result(&a, NULL, NULL);
    influxql_answer_end(&a);
    buf_put_u8(&out, 0);
    EXPECT_CONTAINS((const char *)out.data, want);
    buf_deinit(&out);
}

TEST(influxql_answer, a_time_is_text_or_a_number_of_units)
{
    expect_answer((struct influxql_answer){0}, "[[\"1969-12-31T23:59:58.5Z\",\"a, \\\"b\\\"\"],");
    expect_answer((struct influxql_answer){.epoch_ns = 1000000}, "[[-1500,");
}

TEST(influxql_answer, a_chunk_says_that_its_series_goes_on)
{
    expect_answer((struct influxql_answer){.chunk_rows = 1},
                  "]],\"partial\":true}],\"partial\":true}]}\n{\"results\":[{\"statement_id\":0,");
}

TEST(influxql_answer, csv_quotes_texts_and_escapes_tags)
{
    expect_answer((struct influxql_answer){.is_csv = true},
                  "name,tags,time,v\nm,\"k=a\\,\\ \"\"b\"\"\",-1500000000,\"a, \"\"b\"\"\"\n");
}
