/* SPDX-License-Identifier: Apache-2.0 */
#include "influxql/test/influxql_fixture.h"

TEST(influxql_filter, a_time_narrows_the_range_even_under_or)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL(&f, "SELECT f FROM cpu WHERE host = 'a' OR host = 'b' AND time > 10s",
                    "cpu,,20,2\ncpu,,40,9\n");
    EXPECT_INFLUXQL(&f, "SELECT f FROM cpu WHERE '1970-01-01T01:00:10+01:00' >= time AND time > 0",
                    "cpu,,10,3.5\n");
    session_fixture_close(&f);
}

TEST(influxql_filter, a_missing_tag_is_empty_and_a_missing_field_fits_nothing)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL(&f, "SELECT count(f) FROM cpu WHERE rack = '' AND rack !~ /r/", "cpu,,0,4\n");
    EXPECT_INFLUXQL(&f, "SELECT count(f) FROM cpu WHERE s != 'x'", "cpu,,0,1\n");
    session_fixture_close(&f);
}

TEST(influxql_filter, integer_tags_and_columns_match_numbers_and_texts)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT(sql_session_query(f.client.session,
                             bytes_str("CREATE TABLE r (ts timestamptz, id int, v int, PRIMARY KEY "
                                       "(ts, id)); CREATE TABLE o (i int)")));
    EXPECT(sql_session_query(f.client.session,
                             bytes_str("INSERT INTO r VALUES ('epoch', 1, 5), ('epoch', 2, 6); "
                                       "INSERT INTO o VALUES (1), (2), (4)")));
    EXPECT_INFLUXQL(&f, "SELECT v FROM r WHERE id = 1 AND id = '1'", "r,,0,5\n");
    EXPECT_INFLUXQL(&f, "SELECT sum(i) FROM o WHERE i =~ /^(4)$/ OR i = '1'", "o,,0,5\n");
    session_fixture_close(&f);
}

TEST(influxql_filter, a_pattern_of_plain_choices_uses_the_tag_index)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT_INFLUXQL_HAS(&f, "EXPLAIN SELECT f FROM cpu WHERE host =~ /^(a|b\\.c)$/",
                        "Tag index: (host = ANY ARRAY['a', 'b.c'])");
    EXPECT_INFLUXQL(&f, "SELECT count(f) FROM cpu WHERE host =~ /^a|b$/ AND host =~ /^(.)$/",
                    "cpu,,0,4\n");
    session_fixture_close(&f);
}
