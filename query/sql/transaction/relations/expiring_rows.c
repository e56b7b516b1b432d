/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the rows and buckets that are older than a new retention. */
#include "sql/transaction/relations/expiring_rows.h"

#include <inttypes.h>

#include "base/text/duration.h"
#include "sql/access/sql_rights.h"
#include "sql/catalog/sql_class.h"
#include "sql/core/sql_strings.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "tsdb/catalog/time_unit.h"
#include "tsdb/query/scan.h"
#include "tsdb/rollup/history_read.h"
#include "tsdb/rollup/rollup_stored.h"
#include "tsdb/settings/settings.h"

/* These limits keep the statement quick. A batch examines about a million rows. */
enum { BATCHES_MAX = 64, BUCKETS_MAX = 10 * 1000 * 1000 };

struct tally {
    uint64_t count;
    bool is_complete;
};

static struct tally count_rows(struct tsdb_view *v, const struct table *t, int64_t cutoff)
{
    const struct tsdb_query query = {.database = bytes_str(t->database),
                                     .table = bytes_str(t->name),
                                     .has_until = true,
                                     .until = cutoff,
                                     .count_only = true};
    struct tally tally = {0};
    struct tsdb_scan *scan = NULL;
    const struct scan_batch *batch = NULL;
    struct err e;
    if (tsdb_scan_open_query(v, &query, &scan, &e) != ERR_OK) {
        return tally;
    }
    for (size_t i = 0; i < BATCHES_MAX && !tally.is_complete &&
                       tsdb_scan_next_batch(scan, LIMIT_MIB, &batch, &e) == ERR_OK;
         i++) {
        tally = (struct tally){batch->rows_total, batch->done};
    }
    tsdb_scan_close(scan);
    return tally;
}

static struct tally count_buckets(struct tsdb_view *v, const struct table *view, int64_t cutoff)
{
    struct rollup_tally stored;
    struct err e;
    enum err_code code = rollup_stored_tally(v, view, cutoff - 1, BUCKETS_MAX, &stored, &e);
    return (struct tally){stored.count, code == ERR_OK && stored.count < BUCKETS_MAX};
}

/* Counts the rows or buckets before 'cutoff', and never waits for the object store. */
static struct tally count_in(const struct sql_context *c, struct tsdb_view *v,
                             const struct table *t, int64_t cutoff)
{
    if (t == NULL || cutoff <= t->time_floor) {
        return (struct tally){.is_complete = true};
    }
    if (view_touches_cold(v, t->id, t->time_floor, cutoff - 1) ||
        (sql_rights_on(c->settings, t->database, sql_history_table(c, t)->name) & ACCESS_SELECT) ==
            0) {
        return (struct tally){0};
    }
    return table_is_rollup(t) ? count_buckets(v, t, cutoff) : count_rows(v, t, cutoff);
}

/* Takes no transaction snapshot. */
static struct tally count_before(struct sql_execution *x, uint64_t table_id, int64_t cutoff)
{
    const struct sql_backend *b = x->backend;
    struct tsdb_view *v = NULL;
    struct err e;
    if (b->pin(b->self, true, &v, &e) != ERR_OK) {
        return (struct tally){0};
    }
    struct tally tally =
        count_in(x->context, v, catalog_table_of_id(v->version->catalog, table_id), cutoff);
    b->unpin(b->self, v);
    return tally;
}

static struct tally count_expiring(struct sql_execution *x, const struct table *before,
                                   uint64_t retention_ms)
{
    struct table shortened = *(table_is_rollup(before) ? before->store : before);
    if (table_has_row_ids(&shortened) || table_time_unit_ns(&shortened) == 0) {
        /* The rows cannot be counted by time, because only this statement defines their time or its
         * unit. */
        return (struct tally){0};
    }
    shortened.retention_ms = retention_ms;
    shortened.retention_start_ms = 0;
    return count_before(x, before->id, table_floor_at(&shortened, sql_now_ms(x->context)));
}

static const char *amount_text(struct sql_arena *a, struct tally tally, const char *noun)
{
    if (tally.count == 0) {
        return sql_printf(a, "all %ss", noun);
    }
    return sql_printf(a, "%s%" PRIu64 " %s%s", tally.is_complete ? "" : "at least ", tally.count,
                      noun, tally.count == 1 ? "" : "s");
}

static bool keeps_checkpoints(const struct sql_execution *x)
{
    struct settings *s = x->backend->settings(x->backend->self);
    bool keeps = settings_value(s, SETTING_KEY_CHECKPOINT_KEEP) != 0;
    settings_unref(s);
    return keeps;
}

static const char *advise_restore(struct sql_execution *x, const struct table *t)
{
    if (!keeps_checkpoints(x)) {
        return "";
    }
    return table_is_rollup(t) ? ", but RESTORE MATERIALIZED VIEW does: see SHOW CHECKPOINTS"
                              : ", but RESTORE TABLE does: see SHOW CHECKPOINTS";
}

const char *expiring_rows_describe(struct sql_execution *x, const struct table *before,
                                   const struct table *after)
{
    bool is_shorter = before->retention_ms == 0 || after->retention_ms < before->retention_ms ||
                      after->retention_start_ms < before->retention_start_ms;
    /* A table that is only now becoming a hypertable has no time by which to count. */
    bool is_ordinary = table_is_base_table(before) && table_has_row_ids(before);
    if (after->retention_ms == 0 || !is_shorter || is_ordinary || sql_failed(x->context)) {
        return NULL;
    }
    struct tally tally = count_expiring(x, before, after->retention_ms);
    if (tally.count == 0 && tally.is_complete) {
        return NULL;
    }
    char period[DURATION_TEXT_SIZE];
    return sql_printf(
        x->arena,
        "%s of \"%.63s\" older than %s will expire%s. A longer retention does not "
        "bring expired data back%s",
        amount_text(x->arena, tally, table_is_rollup(before) ? "bucket" : "row"), before->name,
        duration_print(after->retention_ms, period),
        after->retention_start_ms > sql_now_ms(x->context) ? " when the retention starts" : "",
        advise_restore(x, before));
}

const char *expiring_rows_beyond_history(struct sql_execution *x, const struct table *t,
                                         const struct history_policy *policy)
{
    uint64_t last_ms =
        policy->level_count > 0 ? policy->levels[policy->level_count - 1].retention_ms : 0;
    if (last_ms == 0 || sql_failed(x->context)) {
        return NULL;
    }
    struct tally tally = count_expiring(x, t, last_ms);
    if (tally.count == 0 && tally.is_complete) {
        return NULL;
    }
    char period[DURATION_TEXT_SIZE];
    return sql_printf(
        x->arena,
        "%s of \"%.63s\" older than %s will expire and leave no history, because no level is kept "
        "that long. To prevent that, lengthen the last level before expiry begins",
        amount_text(x->arena, tally, "row"), t->name, duration_print(last_ms, period));
}

void expiring_rows_report(struct sql_execution *x, const char *warning)
{
    if (warning != NULL && !sql_failed(x->context)) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING, "%s", warning);
    }
}

const char *expiring_rows_lost_history(struct sql_execution *x, const struct table *t)
{
    const struct sql_backend *b = x->backend;
    struct tsdb_view *v = NULL;
    struct err e;
    if (!table_has_history(t) || b->pin(b->self, true, &v, &e) != ERR_OK) {
        return "";
    }
    const struct table *committed = catalog_table_of_id(v->version->catalog, t->id);
    const struct history_spans spans = history_spans_of(v, committed != NULL ? committed : t);
    struct tally sum = {.is_complete = true};
    for (size_t i = 0; i < spans.count; i++) {
        struct tally tally = count_in(x->context, v, spans.items[i].level, spans.items[i].end);
        sum.count += tally.count;
        sum.is_complete &= tally.is_complete;
    }
    b->unpin(b->self, v);
    if (sum.count == 0 && sum.is_complete) {
        return "";
    }
    return sql_printf(
        x->arena, ". This affects %s before %s%s", amount_text(x->arena, sum, "frozen bucket"),
        sql_view_time_text(x->arena, t, spans.boundary),
        keeps_checkpoints(x)
            ? ". RESTORE TABLE ... AS makes a copy with the old history: see SHOW CHECKPOINTS"
            : "");
}

const char *expiring_rows_removed_history(struct sql_execution *x, const struct table *t,
                                          const char *column)
{
    const char *loss = sql_failed(x->context) ? "" : expiring_rows_lost_history(x, t);
    return loss[0] == '\0' ? NULL
                           : sql_printf(x->arena, "the history of %s \"%.63s\" is removed%s",
                                        column != NULL ? "column" : "table",
                                        column != NULL ? column : t->name, loss);
}

void expiring_rows_notify(struct sql_execution *x, const char *notice)
{
    if (notice != NULL && !sql_failed(x->context)) {
        sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION, "%s", notice);
    }
}
