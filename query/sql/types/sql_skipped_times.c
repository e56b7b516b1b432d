/* SPDX-License-Identifier: Apache-2.0 */
/* Records recent conversions of local times that a clock change skips, so that storing one causes a
 * warning. */
#include "sql/types/sql_skipped_times.h"

static size_t count_recent(const struct sql_skipped_times *s)
{
    return s->count < SQL_SKIPPED_TIMES_MAX ? s->count : SQL_SKIPPED_TIMES_MAX;
}

static void note(struct sql_skipped_times *s, struct sql_skipped_time time)
{
    for (size_t i = 0; i < count_recent(s); i++) {
        if (s->recent[i].utc_s == time.utc_s) {
            return;
        }
    }
    s->recent[s->count++ % SQL_SKIPPED_TIMES_MAX] = time;
}

sql_wide sql_session_to_utc(struct sql_context *c, sql_wide local)
{
    bool is_skipped = false;
    sql_wide utc = sql_to_utc_telling(c->settings->zone, local, &is_skipped);
    if (is_skipped) {
        note(&c->skipped, (struct sql_skipped_time){(int64_t)sql_floor_divide(local, SQL_SECOND),
                                                    (int64_t)sql_floor_divide(utc, SQL_SECOND)});
    }
    return utc;
}

void sql_skipped_times_pass_on(const struct sql_context *from, struct sql_context *to)
{
    for (size_t i = 0; i < count_recent(&from->skipped); i++) {
        note(&to->skipped, from->skipped.recent[i]);
    }
    if (from->skipped.is_stored && !to->skipped.is_stored) {
        to->skipped.is_stored = true;
        to->skipped.stored = from->skipped.stored;
    }
}

/* A match allows one second of difference, because the stored time may have been rounded up. */
void sql_skipped_times_compare(struct sql_context *c, int64_t code)
{
    struct sql_skipped_times *s = &c->skipped;
    for (size_t i = 0; i < count_recent(s) && !s->is_stored && sql_time_is_finite(code); i++) {
        sql_wide after = sql_time_nanos(code) - ((sql_wide)s->recent[i].utc_s * SQL_SECOND);
        s->is_stored = after >= 0 && after <= SQL_SECOND;
        s->stored = s->recent[i];
    }
}

void sql_skipped_times_describe(const struct sql_context *c, const char *zone_name, struct buf *out)
{
    buf_printf(out, "the local time ");
    sql_time_print(c, SQL_TIMESTAMP,
                   sql_time_clamp((sql_wide)c->skipped.stored.local_s * SQL_SECOND), out);
    buf_printf(out, " does not exist in the zone %.63s, and was taken as ", zone_name);
    sql_time_print(c, SQL_TIMESTAMPTZ,
                   sql_time_clamp((sql_wide)c->skipped.stored.utc_s * SQL_SECOND), out);
    buf_printf(out, ". Another row with that time may have the same key. Give an offset, or use "
                    "SET TIME ZONE 'UTC'");
}
