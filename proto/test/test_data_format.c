/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/ingest/data_format.h"
#include "testkit/test.h"

static enum data_format guess(const char *text)
{
    return data_format_guess(bytes_str(text));
}

TEST(data_format, json_is_recognised_in_each_layout)
{
    EXPECT_INT(guess("{\"a\":1}"), DATA_FORMAT_JSON);
    EXPECT_INT(guess("{\"a\":1}\n{\"a\":2}\n"), DATA_FORMAT_JSON);
    EXPECT_INT(guess("\xef\xbb\xbf\r\n[\r\n  {\r\n    \"a\": 1"), DATA_FORMAT_JSON);
    EXPECT_INT(guess("{ }"), DATA_FORMAT_JSON);
    EXPECT_INT(guess("[]\n"), DATA_FORMAT_JSON);
}

TEST(data_format, line_protocol_is_recognised_by_its_first_line)
{
    EXPECT_INT(guess("cpu v=1"), DATA_FORMAT_LINES);
    EXPECT_INT(guess("cpu,host=a v=1i,s=\"x y\" 1700000000\nbroken"), DATA_FORMAT_LINES);
    EXPECT_INT(guess("\xef\xbb\xbf# a comment\r\n\r\ncpu v=t\r\n"), DATA_FORMAT_LINES);
}

TEST(data_format, a_valid_line_is_never_taken_for_json)
{
    EXPECT_INT(guess("{\"name\"},host=a v=1"), DATA_FORMAT_LINES);
}

TEST(data_format, binary_formats_are_recognised_by_their_marks)
{
    EXPECT_INT(guess("PAR1\x15\x04"), DATA_FORMAT_PARQUET);
    EXPECT_INT(guess("\x1f\x8b\x08"), DATA_FORMAT_GZIP);
    EXPECT_INT(guess("\xff\xfe{"), DATA_FORMAT_UTF16);
    EXPECT_INT(guess("\xfe\xff"), DATA_FORMAT_UTF16);
}

TEST(data_format, csv_is_taken_for_nothing_else)
{
    static const char *const texts[] = {
        "time,host,v\n1,a,2\n",     "time host v\n1 a 2\n", "PAR1,PAR2\n1,2\n",
        "[time],[value]\n1,2\n",    "[],b\n1,2\n",          "{id},{value}\n1,2\n",
        "time,flow at T=20\n1,2\n", "time,host,note x=1\n", "sep=;\ntime;v\n",
        "\"{\"\"a\"\":1}\",2\n",
    };
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        EXPECT_INT(guess(texts[i]), DATA_FORMAT_UNKNOWN);
    }
}

TEST(data_format, a_text_without_data_has_no_format)
{
    EXPECT_INT(data_format_guess((struct bytes){0}), DATA_FORMAT_UNKNOWN);
    EXPECT_INT(guess(" \r\n"), DATA_FORMAT_UNKNOWN);
    EXPECT_INT(guess("# only a comment\n"), DATA_FORMAT_UNKNOWN);
    EXPECT_INT(guess("["), DATA_FORMAT_UNKNOWN);
}

TEST(data_format, comments_do_not_hide_json)
{
    EXPECT_INT(guess("// a, b\n/* c\n */ [ # d\n{\"a\":1}]"), DATA_FORMAT_JSON);
    EXPECT_INT(guess("// a\ntime,v\n"), DATA_FORMAT_UNKNOWN);
    EXPECT_INT(guess("/* {\"a\":1}"), DATA_FORMAT_UNKNOWN);
}

TEST(data_format, only_separated_fields_may_be_csv)
{
    EXPECT(data_format_may_be_csv(bytes_str("time;power [W]\r\n1;2")));
    EXPECT(!data_format_may_be_csv(bytes_str("[1,2]")));
    EXPECT(!data_format_may_be_csv(bytes_str("{a:1,b:2}")));
    EXPECT(!data_format_may_be_csv(bytes_str("m,t=a v=1")));
}

TEST(data_format, only_the_first_line_can_show_csv)
{
    EXPECT(data_format_may_be_csv(bytes_str("time\tvalue\n{")));
    EXPECT(!data_format_may_be_csv(bytes_str("title\ntime,value\n")));
    EXPECT(!data_format_may_be_csv(bytes_str("title\rtime,value\r")));
}

TEST(data_format, only_the_first_64_kib_are_read)
{
    enum { SAMPLE_SIZE = 64 * 1024 };
    struct buf text = {0};
    memset(buf_extend(&text, SAMPLE_SIZE), ' ', SAMPLE_SIZE);
    buf_put_bytes(&text, bytes_str("{}"));
    EXPECT_INT(data_format_guess(buf_bytes(&text)), DATA_FORMAT_UNKNOWN);
    EXPECT_INT(data_format_guess(bytes_of(text.data + 2, SAMPLE_SIZE)), DATA_FORMAT_JSON);
    buf_deinit(&text);
}
