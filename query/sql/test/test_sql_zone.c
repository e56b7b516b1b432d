/* SPDX-License-Identifier: Apache-2.0 */
/* scripts/times.sql compares more zones with PostgreSQL. */
#include "sql/types/sql_zone.h"

#include "sql/test/sql_fixture.h"

TEST(sql_zone, an_abbreviation_has_the_offset_that_it_had_at_the_time)
{
    EXPECT_SQL("SELECT timestamptz '2012-02-01 12:00 msk', timestamptz '2020-02-01 12:00 MSK', "
               "timestamptz '2000-07-01 12:00 MSK'",
               "2012-02-01 08:00:00+00|2020-02-01 09:00:00+00|2000-07-01 09:00:00+00");
    EXPECT_SQL("SELECT timestamptz '2020-02-01 12:00 WIB'", "2020-02-01 05:00:00+00");
}

TEST(sql_zone, in_a_skipped_hour_an_abbreviation_has_its_new_offset)
{
    EXPECT_SQL("SELECT timestamptz '2011-03-27 02:10 YEKT', timestamp '2016-05-01 02:45' AT TIME "
               "ZONE 'VET', timestamptz '2011-03-27 02:10 Asia/Yekaterinburg'",
               "2011-03-26 20:10:00+00|2016-05-01 06:45:00+00|2011-03-26 21:10:00+00");
}

TEST(sql_zone, abbreviations_and_rules_need_no_files)
{
    const struct sql_settings settings = {0};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    EXPECT_INT(time_zone_offset(sql_zone_find(&c, bytes_str("MSK")), 0), 10800);
    EXPECT_INT(time_zone_offset(sql_zone_find(&c, bytes_str("<+0545>-5:45")), 0), 20700);
    EXPECT(sql_zone_find(&c, bytes_str("Europe/Berlin")) == NULL);
    EXPECT_STR(c.error.state, "22023");
    sql_context_deinit(&c);
}
