/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/session_fixture.h"

TEST(time_settings, a_number_counts_hours_east_of_greenwich)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "SET TIME ZONE -3.5; SELECT '2024-01-01 12:00Z'::timestamptz",
               "SET\n2024-01-01 08:30:00-03:30");
    session_fixture_close(&f);
}
