/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/statements/sql_date_trial.h"

#include "sql/test/session_fixture.h"

TEST(sql_date_trial, a_date_is_read_in_both_orders)
{
    static const struct {
        const char *text;
        enum sql_date_reading reading;
    } cases[] = {{"2024-06-07", SQL_DATES_YEAR_FIRST},
                 {"2024/06/07", SQL_DATES_SAME},
                 {"6-6-24", SQL_DATES_SAME},
                 {"7 Jun 2024", SQL_DATES_SAME},
                 {"soon", SQL_DATES_SAME},
                 {"6-07-24 10:00 EST", SQL_DATES_AMBIGUOUS},
                 {"6.30.2024", SQL_DATES_MONTH_FIRST},
                 {"30/6/24", SQL_DATES_DAY_FIRST}};
    struct sql_column columns[] = {{"note", SQL_TEXT, -1}, {"ts", SQL_TIMESTAMPTZ, -1}};
    const struct sql_targets targets = {.columns = columns, .count = 2};
    struct sql_date_trial trial;
    sql_date_trial_init(&trial, &(struct sql_settings){0});
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        const struct csv_field fields[] = {{bytes_str("31/1/24"), false, false},
                                           {bytes_str(cases[i].text), false, false}};
        struct bytes text;
        test_context("%s", cases[i].text);
        EXPECT_INT(sql_date_trial_read(&trial, &targets, fields, &text), cases[i].reading);
    }
    sql_date_trial_deinit(&trial);
}

TEST(sql_date_trial, copy_warns_if_nothing_settles_the_order)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "CREATE TABLE t (ts timestamptz PRIMARY KEY, v int)",
               "NOTICE 00000\nCREATE TABLE");
    c->copy_input = bytes_str("6/6/24\t1\n6/7/24\t2\n6/30/24\t3\n");
    EXPECT_RUN(c, "COPY t FROM STDIN", "COPY 3");
    c->copy_input = bytes_str("7/7/24\t1\n7/8/24\t2\n");
    EXPECT_RUN(c, "COPY t FROM STDIN", "WARNING 01000\nCOPY 2");
    EXPECT_CONTAINS(c->message, "line 2");
    c->copy_input = bytes_str("8/9/24\t1\n");
    EXPECT_RUN(c, "SET DateStyle = 'US'; COPY t FROM STDIN", "SET\nCOPY 1");
    session_fixture_close(&f);
}
