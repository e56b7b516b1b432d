/* SPDX-License-Identifier: Apache-2.0 */
/* The steps of VACUUM (ERASE) beyond the vacuum itself. They remove deleted values from
 * materialized views, replaced rows, empty series and the members' logs, and report where copies
 * may remain. */
#include "sql/vacuum/sql_erasure.h"

#include <inttypes.h>

#include "sql/dml/buckets/bucket_changes.h"
#include "sql/session/sql_figures.h"
#include "tsdb/changes/slots.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/state/archive_state.h"
#include "tsdb/tier/tier_state.h"
#include "tsdb/transaction/recall.h"
#include "tsdb/vacuum/erasure_remains.h"
#include "tsdb/vacuum/vacuum.h"
#include "tsdb/view.h"

enum { POLL_MS = 20, ASK_AGAIN_MS = 1000, WARNING_MS = 10000, REFUSALS_MAX = 100 };

#define REMAINS "deleted values may remain "

struct sql_erasure {
    struct sql_execution *x;
    const uint64_t *ids;
    size_t count;
    /* How many of 'ids' were tables when the erasure began. The change log does not count. */
    size_t table_count;
    /* Names of the replication slots that had unconfirmed changes when the erasure began. */
    struct sql_list slots;
    uint64_t warning_ms; /* when to say what the current step waits for */
};

bool sql_erasure_can_go_on(struct sql_execution *x)
{
    const struct sql_backend *b = x->backend;
    if (b->is_cut_off != NULL && b->is_cut_off(b->self)) {
        return sql_fail(x->context, SQLSTATE_CANNOT_CONNECT_NOW,
                        "cannot erase: this node is not in contact with a majority of the voters");
    }
    return sql_continue(x->context);
}

/* Pins a read view. Returns NULL if the statement has failed. */
static struct tsdb_view *pin(struct sql_execution *x, bool stale)
{
    struct tsdb_view *view = NULL;
    struct err e;
    if (sql_erasure_can_go_on(x) && x->backend->pin(x->backend->self, stale, &view, &e) != ERR_OK) {
        sql_fail_with(x->context, &e);
        return NULL;
    }
    return view;
}

/* Returns the table that stores the rows of table 'id', or NULL if it was dropped. */
static const struct table *stored_table(const struct tsdb_view *view, uint64_t id)
{
    const struct table *t = catalog_table_of_id(view->version->catalog, id);
    return t != NULL && t->store != NULL ? t->store : t;
}

static uint64_t now_ms(const struct sql_erasure *er)
{
    return er->x->backend->monotonic_ms(er->x->backend->self);
}

/* Returns true once per step, when the step has waited long enough for a warning. */
static bool is_time_to_warn(struct sql_erasure *er)
{
    bool is_time = now_ms(er) >= er->warning_ms;
    er->warning_ms = is_time ? UINT64_MAX : er->warning_ms;
    return is_time;
}

/* Proposes a VACUUM command. Returns its log index, or 0 after an error. */
static uint64_t propose(struct sql_execution *x, struct vacuum_order order)
{
    struct buf body = {0};
    struct tsdb_result result;
    struct err e;
    vacuum_put_order(&body, &order);
    bool ok = x->backend->propose(x->backend->self, COMMAND_VACUUM, buf_bytes(&body), &result,
                                  &e) == ERR_OK ||
              sql_fail_with(x->context, &e);
    buf_deinit(&body);
    return ok ? result.index : 0;
}

/* --- before the vacuum --- */

/* Remembers the replication slots that have unconfirmed changes. The vacuum may copy those changes
 * into a new part before they are confirmed. */
static void note_slots(struct sql_erasure *er, const struct slots *slots)
{
    struct sql_arena *arena = er->x->arena;
    for (size_t i = 0; slots != NULL && i < slots->count; i++) {
        const struct replication_slot *s = &slots->items[i];
        if (s->lost_lsn == 0 && slots_retained_size(slots, s) > 0) {
            char *name = sql_new(arena, 1, sizeof s->name);
            memcpy(name, s->name, sizeof s->name);
            sql_list_add(arena, &er->slots, name);
        }
    }
}

struct sql_erasure *sql_erasure_begin(struct sql_execution *x, const uint64_t *ids, size_t count)
{
    struct sql_erasure *er = sql_new(x->arena, 1, sizeof *er);
    *er = (struct sql_erasure){.x = x, .ids = ids, .count = count};
    struct catalog *catalog = x->backend->catalog(x->backend->self);
    for (size_t i = 0; i < count; i++) {
        const struct table *t = catalog_table_of_id(catalog, ids[i]);
        er->table_count += t != NULL ? 1 : 0;
        if (t != NULL && table_is_rollup(t)) {
            sql_remove_stale_buckets(x, t);
        }
    }
    catalog_unref(catalog);
    struct tsdb_view *view = pin(x, false);
    if (view != NULL) {
        note_slots(er, view->slots);
        x->backend->unpin(x->backend->self, view);
    }
    return er;
}

/* --- replaced rows --- */

/* Fails the statement if a part of an erased table was not rewritten. A vacuum skips the parts that
 * it cannot read. */
static void check_parts(struct sql_erasure *er, uint64_t index)
{
    struct tsdb_view *view = pin(er->x, true);
    if (view == NULL) {
        return;
    }
    struct err e;
    if (erasure_check_parts(view, er->ids, er->count, index, &e) != ERR_OK) {
        sql_fail_with(er->x->context, &e);
    }
    er->x->backend->unpin(er->x->backend->self, view);
}

/* Proposes the transaction that creates tombstones for replaced rows. A concurrent checkpoint or
 * write to those rows makes the cluster reject it, which is an error only after REFUSALS_MAX times
 * in a row. */
static void propose_recall(struct sql_execution *x, struct bytes steps, unsigned *refusals)
{
    const struct sql_backend *b = x->backend;
    struct tsdb_result result;
    struct err e;
    enum err_code code = b->propose(b->self, COMMAND_TRANSACTION, steps, &result, &e);
    *refusals = code == ERR_OK ? 0 : *refusals + 1;
    if (code != ERR_OK && (code != ERR_UNAVAILABLE || *refusals == REFUSALS_MAX)) {
        sql_fail_with(x->context, &e);
    }
}

static bool recall_table(struct sql_execution *x, uint64_t id, uint64_t index)
{
    bool has_recalled = false;
    unsigned refusals = 0;
    struct tsdb_view *view = NULL;
    for (uint64_t series_id = 0; series_id != UINT64_MAX && (view = pin(x, false)) != NULL;) {
        const struct table *t = stored_table(view, id);
        struct buf steps = {0};
        struct err e;
        if (t == NULL) {
            series_id = UINT64_MAX;
        } else if (recall_replaced(view, t, index, &series_id, &steps, &e) != ERR_OK) {
            sql_fail_with(x->context, &e);
        }
        x->backend->unpin(x->backend->self, view);
        if (steps.size > 0) {
            propose_recall(x, buf_bytes(&steps), &refusals);
            has_recalled = true;
        }
        buf_deinit(&steps);
    }
    return has_recalled;
}

bool sql_erasure_recall(struct sql_erasure *er, uint64_t index)
{
    bool has_recalled = false;
    check_parts(er, index);
    for (size_t i = 0; i < er->count; i++) {
        has_recalled = recall_table(er->x, er->ids[i], index) || has_recalled;
    }
    return has_recalled && !sql_failed(er->x->context);
}

bool sql_erasure_has_lost_table(struct sql_erasure *er)
{
    struct catalog *catalog = er->x->backend->catalog(er->x->backend->self);
    size_t count = 0;
    for (size_t i = 0; i < er->count; i++) {
        count += catalog_table_of_id(catalog, er->ids[i]) != NULL ? 1 : 0;
    }
    catalog_unref(catalog);
    return count < er->table_count && !sql_failed(er->x->context);
}

/* --- empty series --- */

/* Waits until the empty series of a table are removed, and then until its ended files have lost
 * the records that were outdated by that time. Only the leader removes series, so the
 * request is repeated in case the leader has changed. */
static void await_series(struct sql_erasure *er, uint64_t id, uint64_t index)
{
    struct sql_execution *x = er->x;
    uint64_t ask_ms = 0;
    struct tsdb_view *view = NULL;
    for (struct erasure_watch w = {0}; !w.is_done && (view = pin(x, true)) != NULL;) {
        struct err e;
        if (erasure_watch_step(&w, view, stored_table(view, id), index, &e) != ERR_OK) {
            sql_fail_with(x->context, &e);
        }
        x->backend->unpin(x->backend->self, view);
        if (w.waits && now_ms(er) >= ask_ms) {
            ask_ms = now_ms(er) + ASK_AGAIN_MS;
            (void)propose(x, (struct vacuum_order){.erases_tags = true});
        }
        if (w.waits) {
            x->backend->pause(x->backend->self, POLL_MS);
        }
        if (w.waits && is_time_to_warn(er)) {
            sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                               "the erasure waits for the leader to remove empty series");
        }
    }
}

/* Waits for the materialized views first, because a source series is not removed while a view has
 * the corresponding series. */
static void await_all_series(struct sql_erasure *er, uint64_t index)
{
    struct catalog *catalog = er->x->backend->catalog(er->x->backend->self);
    er->warning_ms = now_ms(er) + WARNING_MS;
    for (size_t i = 0; i < 2 * er->count; i++) {
        const struct table *t = catalog_table_of_id(catalog, er->ids[i % er->count]);
        if (t != NULL && table_is_rollup(t) == (i < er->count)) {
            await_series(er, t->id, index);
        }
    }
    catalog_unref(catalog);
}

/* --- the copies on the members --- */

static bool is_awaited(const struct sql_erasure_member *m, uint64_t index)
{
    return m->index_done < index && !m->is_down && !m->is_spare;
}

/* Fails the statement if a member waits for an archive that makes no progress. Logs are kept until
 * they are archived, so the wait might never end. */
static void check_archive(struct sql_execution *x, const struct sql_erasure_member *m)
{
    struct archive_status s = {0};
    if (!m->waits_for_archive || !sql_figures_read(x->context, SQL_FIGURES_ARCHIVE, &s)) {
        return;
    }
    if (s.holds) {
        sql_fail(x->context, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                 "cannot erase the logs: this restored cluster keeps them for its archive; set "
                 "archive_mode to on or to off");
    } else if (s.failure[0] != '\0') {
        sql_fail(x->context, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                 "cannot erase the logs: the archive has not stored them: %s", s.failure);
    }
}

static void await_members(struct sql_erasure *er, uint64_t index, struct sql_erasure_figures *f)
{
    struct sql_execution *x = er->x;
    bool waits = true;
    er->warning_ms = now_ms(er) + WARNING_MS;
    while (waits && sql_erasure_can_go_on(x)) {
        x->backend->pause(x->backend->self, POLL_MS);
        bool warns = is_time_to_warn(er);
        waits = false;
        if (!sql_figures_read(x->context, SQL_FIGURES_ERASURE, f)) {
            return;
        }
        for (const struct sql_erasure_member *m = f->members; m < f->members + f->count; m++) {
            if (!is_awaited(m, index)) {
                continue;
            }
            waits = true;
            check_archive(x, m);
            if (warns) {
                sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                                   "the erasure on %s waits for %s", m->name, m->wait);
            }
        }
    }
}

/* --- what may still hold the values --- */

static void list_members(struct sql_execution *x, const struct sql_erasure_figures *f,
                         uint64_t index)
{
    for (const struct sql_erasure_member *m = f->members; m < f->members + f->count; m++) {
        if (m->index_done < index) {
            sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                               REMAINS "on %s, which is %s: it erases them once it has caught up",
                               m->name, m->is_down ? "down" : "a spare");
        } else if (m->has_set_aside) {
            sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                               REMAINS "in the data that %s has set aside: empty the directories "
                                       "named \"lost\" in its data directory",
                               m->name);
        }
    }
}

static void list_state(const struct sql_erasure *er, const struct version *v)
{
    struct sql_session *session = er->x->session;
    for (size_t i = 0; i < er->count; i++) {
        const struct rollup_state *s = rollups_find(v->rollups, er->ids[i]);
        if (s != NULL && s->frozen > INT64_MIN) {
            const struct table *view = catalog_table_of_id(v->catalog, s->id);
            sql_session_notice(session, "WARNING", SQLSTATE_WARNING,
                               REMAINS
                               "in the frozen buckets of \"%s\", with the tags of their "
                               "series: unless you have deleted from the %s, do so and erase again",
                               view->name, table_is_history(view) ? "table by tags alone" : "view");
        }
    }
    for (uint32_t i = 0; i < er->slots.count; i++) {
        sql_session_notice(session, "WARNING", SQLSTATE_WARNING,
                           REMAINS "in the changes that the replication slot \"%s\" has not "
                                   "confirmed: read or drop the slot, and erase again",
                           (const char *)er->slots.items[i]);
    }
    size_t retired_count = tier_state_of(v)->retired_count;
    if (retired_count > 0) {
        sql_session_notice(session, "WARNING", SQLSTATE_WARNING,
                           REMAINS "in the retired objects of %zu cold parts, which the cluster "
                                   "deletes after a day: see retired_keys in pg_stat_tier",
                           retired_count);
    }
}

static void list_copies(struct sql_execution *x)
{
    struct archive_status archive = {0};
    if (sql_figures_read(x->context, SQL_FIGURES_ARCHIVE, &archive) && archive.open.number != 0) {
        sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           REMAINS "in the archive: take a new backup, and remove the archive "
                                   "files from before it");
    }
    sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                       REMAINS "in earlier backups and exports");
}

void sql_erasure_finish(struct sql_erasure *er, uint64_t index)
{
    struct sql_execution *x = er->x;
    struct sql_erasure_figures *f = sql_new(x->arena, 1, sizeof *f);
    struct sql_kept_figures kept = {0};
    await_all_series(er, index);
    if (sql_failed(x->context) || !sql_figures_read(x->context, SQL_FIGURES_KEPT, &kept)) {
        return;
    }
    uint64_t index_copies = propose(x, (struct vacuum_order){.erases_copies = true});
    if (!sql_failed(x->context) && (kept.count > 0 || kept.is_read_replica)) {
        sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "all kept checkpoints are released: RESTORE cannot undo an earlier "
                           "change of any table");
    }
    await_members(er, index_copies, f);
    struct tsdb_view *view = pin(x, true);
    if (view != NULL) {
        list_members(x, f, index_copies);
        list_state(er, view->version);
        x->backend->unpin(x->backend->self, view);
        list_copies(x);
    }
}
