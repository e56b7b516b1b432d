/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/core/sql_activity.h"
#include "sql/test/sql_fixture.h"

static bool note_signal(void *owner, int32_t process_id, bool terminate)
{
    buf_printf(owner, "%s %d;", terminate ? "end" : "cancel", process_id);
    return process_id == 7;
}

TEST(sql_activity, a_session_is_shown_from_its_opening_to_its_close)
{
    static const char query[] = "SELECT pid, usename, client_addr, state, query, "
                                "query_start - xact_start FROM pg_stat_activity";
    struct sql_fixture f;
    sql_fixture_open(&f);
    f.settings.activities = sql_activities_open(SQL_SECOND, note_signal, NULL);
    struct sql_activity *a = sql_activity_open(
        f.settings.activities,
        &(struct sql_activity_record){.process_id = 7, .client = {.address = "::1", .port = 5}});
    sql_activity_set_names(a, "u", "d", "psql");
    sql_activity_begin(a, bytes_str("BEGIN"), SQL_SECOND);
    sql_activity_end(a, 'T', 2 * SQL_SECOND);
    EXPECT_SQL_IN(&f, query, "7|u|::1|idle in transaction|BEGIN|00:00:00");
    sql_activity_begin(a, bytes_str("COMMIT"), 3 * SQL_SECOND);
    EXPECT_SQL_IN(&f, query, "7|u|::1|active|COMMIT|00:00:02");
    sql_activity_commit(a, SQL_SECOND, 4 * SQL_SECOND);
    sql_activity_end(a, 'I', 5 * SQL_SECOND);
    EXPECT_SQL_IN(&f, query, "7|u|::1|idle|COMMIT|NULL");
    EXPECT_SQL_IN(&f,
                  "SELECT commit_timestamp - xact_start, state_change - query_start, wait_event "
                  "FROM sys_stat_activity",
                  "00:00:03|00:00:02|ClientRead");

    struct buf text = {0};
    while (text.size < 2 * (size_t)SQL_ACTIVITY_QUERY_SIZE) {
        buf_printf(&text, "\xc3\xbc");
    }
    sql_activity_begin(a, buf_bytes(&text), SQL_SECOND);
    EXPECT_SQL_IN(&f, "SELECT octet_length(query) FROM pg_stat_activity", "1022");
    buf_deinit(&text);

    sql_activity_close(a);
    EXPECT_SQL_IN(&f, query, "");
    sql_activities_close(f.settings.activities);
    sql_fixture_close(&f);
}

TEST(sql_activity, signals_reach_the_owner)
{
    struct buf signals = {0};
    struct sql_fixture f;
    sql_fixture_open(&f);
    f.settings.activities = sql_activities_open(SQL_SECOND, note_signal, &signals);
    EXPECT_STR(
        sql_fixture_run(&f, bytes_str("SELECT pg_cancel_backend(7), pg_terminate_backend(8)")),
        "t|f");
    buf_put_u8(&signals, 0);
    EXPECT_STR((const char *)signals.data, "cancel 7;end 8;");
    buf_deinit(&signals);
    sql_activities_close(f.settings.activities);
    sql_fixture_close(&f);
}
