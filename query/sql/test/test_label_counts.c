/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/session_fixture.h"

TEST(label_counts, series_are_counted_by_metric_and_label)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(
        c,
        "CREATE TABLE samples (time timestamptz NOT NULL, value float8) TAGS (__name__ text "
        "NOT NULL, job text NOT NULL, labels text NOT NULL) PRIMARY TAGS (__name__, job, labels)",
        "NOTICE 00000\nCREATE TABLE");
    EXPECT_RUN(c,
               "INSERT INTO samples VALUES (now(), 1, 'up', 'j', '{}'), (now(), 1, 'mem', 'j', "
               "'{\"pod\":\"a\"}'), (now(), 1, 'mem', '', '{\"pod\":\"b\"}'), (now(), 1, 'mem', "
               "'j', 'bad')",
               "INSERT 0 4");
    EXPECT_RUN(c, "SHOW CARDINALITY BY METRIC", "mem|3\nup|1");
    EXPECT_RUN(c, "SHOW CARDINALITY BY LABEL", "__name__|2|4\npod|2|2\njob|1|2");
    EXPECT_RUN(c, "SHOW CARDINALITY BY LABEL FOR 'up'", "__name__|1|1\njob|1|1");
    session_fixture_close(&f);
}

TEST(label_counts, a_wrong_form_gets_a_list_of_the_valid_ones)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "SHOW CARDINALITY BY metrics", "ERROR 42601");
    EXPECT_CONTAINS(c->message, "metrics");
    EXPECT_CONTAINS(c->hint, "BY METRIC |");
    EXPECT_RUN(c, "SHOW CARDINALITY BY LABEL FOR up", "ERROR 42601");
    EXPECT_CONTAINS(c->hint, "FOR 'metric'");
    session_fixture_close(&f);
}
