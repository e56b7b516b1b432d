/* SPDX-License-Identifier: Apache-2.0 */
/* Counts or refuses rows whose timestamps are too far ahead of the commit time. */
#include "tsdb/apply/future_rows.h"

#include <inttypes.h>

#include "base/text/duration.h"
#include "tsdb/catalog/time_unit.h"
#include "tsdb/settings/settings.h"
#include "tsdb/state/clock_state.h"
#include "tsdb/state/db.h"
#include "tsdb/store/write_batch.h"

#define ADVICE "check the writer's clock and the precision, or turn ts.future_rows.refuse off"

struct future_rule future_rule_at(const struct settings *values, uint64_t now_us)
{
    uint64_t ahead_ms = (uint64_t)settings_value(values, SETTING_KEY_FUTURE_ROWS_AFTER);
    uint64_t time_max_ms = (now_us / 1000) + ahead_ms;
    if (now_us == 0 || ahead_ms == 0 || time_max_ms > INT64_MAX / 1000000) {
        return (struct future_rule){0};
    }
    return (struct future_rule){(int64_t)time_max_ms * 1000000, ahead_ms,
                                settings_value(values, SETTING_KEY_FUTURE_ROWS_REFUSE) != 0};
}

/* Returns the commit time plus any untrusted clock jump. The jumped clock may be right, so rows
 * with its time must not count as future rows. */
static uint64_t latest_time_us(const struct tsdb *db)
{
    struct clock_state clock = clock_state_of(db);
    return clock.time_us + (clock.ahead_ms * 1000);
}

struct future_rule future_rule_now(struct tsdb *db, int64_t wall_us)
{
    uint64_t now_us = latest_time_us(db);
    if (wall_us > 0 && (uint64_t)wall_us > now_us) {
        now_us = (uint64_t)wall_us;
    }
    struct settings *values = tsdb_settings(db);
    struct future_rule rule = future_rule_at(values, now_us);
    settings_unref(values);
    return rule;
}

/* Returns the table's time unit in nanoseconds, or 0 if its rows have no real time. */
static int64_t unit_of(const struct table *t)
{
    return table_traits(t)->is_stored_by_time ? table_time_unit_ns(t) : 0;
}

static int64_t time_max(const struct future_rule *rule, int64_t unit_ns)
{
    return rule->ahead_ms > 0 && unit_ns > 0 ? rule->time_max_ns / unit_ns : INT64_MAX;
}

enum err_code future_rule_check(const struct future_rule *rule, int64_t time, int64_t unit_ns,
                                struct err *e)
{
    char ahead[DURATION_TEXT_SIZE];
    if (!rule->refuses || time <= time_max(rule, unit_ns)) {
        return ERR_OK;
    }
    return err_set(e, ERR_INVALID, "the row is more than %s in the future: " ADVICE,
                   duration_print(rule->ahead_ms, ahead));
}

enum err_code future_rule_check_row(const struct future_rule *rule, const struct table *t,
                                    int64_t time, struct err *e)
{
    return future_rule_check(rule, time, unit_of(t), e);
}

static struct future_rule rule_of_entry(const struct tsdb *db)
{
    return future_rule_at(db->versions.current->settings, latest_time_us(db));
}

static uint64_t count_rows(const struct future_rule *rule, const struct write_batch *w)
{
    int64_t last = time_max(rule, unit_of(w->table));
    uint64_t count = 0;
    for (size_t row = 0; last < INT64_MAX && row < w->row_count; row++) {
        count += write_batch_time(w, row) > last ? 1 : 0;
    }
    return count;
}

enum err_code future_rows_check(const struct tsdb *db, const struct write_batch *w, struct err *e)
{
    struct future_rule rule = rule_of_entry(db);
    uint64_t count = rule.refuses ? count_rows(&rule, w) : 0;
    char ahead[DURATION_TEXT_SIZE];
    if (count == 0) {
        return ERR_OK;
    }
    return err_set(e, ERR_INVALID,
                   "%" PRIu64 " %s more than %s in the future: " ADVICE " (table \"%s\")", count,
                   count == 1 ? "row is" : "rows are", duration_print(rule.ahead_ms, ahead),
                   w->table->name);
}

void future_rows_count(const struct tsdb *db, const struct write_batch *w,
                       struct write_losses *losses)
{
    struct future_rule rule = rule_of_entry(db);
    uint64_t count = count_rows(&rule, w);
    if (count > 0) {
        write_losses_add(
            losses, &(struct write_losses){.of[WRITE_LOSS_FUTURE_ROWS] = {count, w->table->id, 0}});
    }
}
