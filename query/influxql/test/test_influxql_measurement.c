/* SPDX-License-Identifier: Apache-2.0 */
#include "influxql/test/influxql_fixture.h"

TEST(influxql_measurement, a_renamed_field_or_tag_has_its_written_name)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT(sql_session_query(
        f.client.session,
        bytes_str("CREATE TABLE ntp (ts timestamptz, st text, mode_tag text, st_field int, mode "
                  "int, x_field int, PRIMARY KEY (ts, st, mode_tag))")));
    EXPECT_INFLUXQL(&f, "SHOW FIELD KEYS FROM ntp",
                    "ntp,,mode,integer\nntp,,st,integer\nntp,,x_field,integer\n");
    EXPECT_INFLUXQL(&f, "SHOW TAG KEYS FROM ntp", "ntp,,mode\nntp,,st\n");
    session_fixture_close(&f);
}

TEST(influxql_measurement, a_view_has_the_types_of_its_query)
{
    struct session_fixture f;
    influxql_fixture_open(&f);
    EXPECT(sql_session_query(
        f.client.session,
        bytes_str(
            "CREATE VIEW v AS SELECT host, ts AS at, f > 2 AS high FROM cpu; CREATE SEQUENCE q")));
    EXPECT_INFLUXQL(&f, "SELECT high FROM v WHERE time = 10s GROUP BY host", "v,host=a,10,true\n");
    EXPECT_INFLUXQL(&f, "SHOW MEASUREMENTS",
                    "measurements,,cpu\nmeasurements,,m\nmeasurements,,v\n");
    session_fixture_close(&f);
}
