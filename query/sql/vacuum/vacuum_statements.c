/* SPDX-License-Identifier: Apache-2.0 */
/* VACUUM and ANALYZE.
 *
 * Each proposes one VACUUM command (tsdb/vacuum/vacuum.h). ANALYZE first counts the rows. VACUUM
 * then waits until this node has carried the command out. It holds no read view meanwhile, because
 * that would keep the old files. VACUUM (ERASE) takes further steps (sql_erasure.h). */
#include <inttypes.h>

#include "base/mem.h"
#include "sql/catalog/sql_class.h"
#include "sql/catalog/sql_vacuum_figures.h"
#include "sql/core/sql_stop.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/dml/sql_row_writer.h"
#include "sql/session/sql_figures.h"
#include "sql/transaction/transaction_state.h"
#include "sql/vacuum/sql_erasure.h"
#include "tsdb/catalog/hidden_database.h"
#include "tsdb/catalog/table_role.h"
#include "tsdb/query/table_statistics.h"
#include "tsdb/vacuum/vacuum.h"
#include "tsdb/view.h"

enum {
    POLL_MS = 10,
    SPACE_MS = 1000,
    /* Longer than the leader needs to turn to other parts, and a full disk to get a checkpoint. */
    BLOCKED_CHECKS_MAX = 15,
    PROGRESS_MS = 5000,
    STALLED_MS = 60 * 1000,
};

struct vacuum_tree {
    struct vacuum_order order;
    bool verbose;
    bool erases;
    struct sql_list tables; /* struct sql_table_name; empty: all tables of the database */
};

/* --- parsing --- */

static bool parse_switch(struct sql_parser *p)
{
    if (sql_accept(p, "false") || sql_accept(p, "off")) {
        return false;
    }
    if (p->token.kind != SQL_TOKEN_WORD && !sql_at(p, ",") && !sql_at(p, ")")) {
        return sql_parse_integer(p) != 0;
    }
    if (!sql_accept(p, "true")) {
        (void)sql_accept(p, "on");
    }
    return true;
}

/* Accepts an option and returns the flag to set, or NULL if no option follows. Returns 'ignored'
 * for an option without effect. */
static bool *accept_option(struct sql_parser *p, struct vacuum_tree *v, bool *ignored)
{
    if (sql_accept(p, "verbose")) {
        return &v->verbose;
    }
    if (!v->order.vacuums) {
        return NULL;
    }
    if (sql_accept(p, "analyze") || sql_accept(p, "analyse")) {
        return &v->order.analyzes;
    }
    if (sql_accept(p, "full")) {
        return &v->order.full;
    }
    return sql_accept(p, "freeze") ? ignored : NULL;
}

/* Skips a PostgreSQL option that is valid only in parentheses and has no effect in Tidemark. */
static bool accept_ignored_option(struct sql_parser *p, const struct vacuum_tree *v)
{
    static const char *const options[] = {"disable_page_skipping", "index_cleanup", "truncate",
                                          "process_toast", "parallel"};
    for (size_t i = 0; i < SQL_COUNT(options) && v->order.vacuums; i++) {
        if (sql_accept(p, options[i])) {
            return true;
        }
    }
    return sql_accept(p, "skip_locked");
}

/* Accepts an option inside parentheses. COLD and ERASE are options only there. Outside, they are
 * table names. */
static bool *accept_listed_option(struct sql_parser *p, struct vacuum_tree *v, bool *ignored)
{
    if (v->order.vacuums && sql_accept(p, "cold")) {
        return &v->order.cold;
    }
    if (v->order.vacuums && sql_accept(p, "erase")) {
        return &v->erases;
    }
    return accept_ignored_option(p, v) ? ignored : accept_option(p, v, ignored);
}

static void parse_options(struct sql_parser *p, struct vacuum_tree *v)
{
    bool ignored = false;
    bool *flag = NULL;
    if (!sql_accept(p, "(")) {
        while ((flag = accept_option(p, v, &ignored)) != NULL) {
            *flag = true;
        }
        return;
    }
    do {
        flag = accept_listed_option(p, v, &ignored);
        if (flag == NULL) {
            sql_syntax_error(p);
            sql_hint(p->arena->context, "The options are %s.",
                     v->order.vacuums
                         ? "VERBOSE, ANALYZE, FULL, COLD, ERASE, FREEZE and SKIP_LOCKED"
                         : "VERBOSE and SKIP_LOCKED");
            return;
        }
        *flag = parse_switch(p);
    } while (sql_accept(p, ","));
    sql_expect(p, ")");
}

static void *parse_tables(struct sql_parser *p, struct vacuum_order order)
{
    struct vacuum_tree *v = sql_new(p->arena, 1, sizeof *v);
    v->order = order;
    parse_options(p, v);
    if (v->erases) {
        v->order.full = v->order.cold = v->order.erases_tags = true;
    }
    for (bool more = sql_at_name(p); more; more = sql_accept(p, ",")) {
        struct sql_table_name *name = sql_new(p->arena, 1, sizeof *name);
        *name = sql_parse_table_name(p);
        sql_list_add(p->arena, &v->tables, name);
        if (sql_at(p, "(")) {
            /* The column list is ignored: there are no column statistics. */
            (void)sql_parse_names(p);
        }
    }
    return v;
}

static void *parse_vacuum(struct sql_parser *p)
{
    return parse_tables(p, (struct vacuum_order){.vacuums = true});
}

static void *parse_analyze(struct sql_parser *p)
{
    return parse_tables(p, (struct vacuum_order){.analyzes = true});
}

/* --- the command --- */

/* A table that the statement vacuums or analyzes. */
struct visit {
    uint64_t table_id;
    const char *name; /* qualified with the database name */
    uint64_t live_rows;
    uint64_t dead_rows;
    uint64_t undo_size;
};

static struct tsdb_view *pin(struct sql_execution *x, bool stale)
{
    struct tsdb_view *view = NULL;
    struct err e;
    if (x->backend->pin(x->backend->self, stale, &view, &e) != ERR_OK) {
        sql_fail_with(x->context, &e);
        return NULL;
    }
    return view;
}

static void add_visit(struct sql_execution *x, const struct tsdb_view *view, const struct table *t,
                      struct sql_list *visits)
{
    const struct vacuum_tree *v = x->tree;
    struct visit *visit = sql_new(x->arena, 1, sizeof *visit);
    char *name = mem_format("%s.%s", t->database, t->name);
    *visit = (struct visit){.table_id = t->id,
                            .name = sql_string(x->arena, bytes_str(name)),
                            .dead_rows = vacuum_dead_rows(view->version, t),
                            .undo_size = undo_list_total(view->version->undo, t->id).size};
    mem_free(name);
    struct err e;
    if (v->order.analyzes &&
        table_count_rows(view, t, sql_scan_stop(x->context), &visit->live_rows, &e) != ERR_OK) {
        sql_fail_with(x->context, &e);
    }
    sql_list_add(x->arena, visits, visit);
}

/* A table that the transaction has created or rewritten has no committed rows to count. */
static void add_named_visit(struct sql_execution *x, const struct tsdb_view *view,
                            const struct table *named, struct sql_list *visits)
{
    const struct table *committed = catalog_table_of_id(view->version->catalog, named->id);
    if (committed != NULL && table_is_among(committed, TABLES_NAMED)) {
        add_visit(x, view, committed, visits);
    }
}

/* Adds the tables' materialized views, the alerts and the change log, which also hold values of the tables. */
static void add_derived_visits(struct sql_execution *x, const struct tsdb_view *view,
                               struct sql_list *visits)
{
    const struct catalog *catalog = view->version->catalog;
    for (uint32_t i = 0, count = visits->count; i < count; i++) {
        const struct visit *visit = visits->items[i];
        const struct table *t = catalog_table_of_id(catalog, visit->table_id);
        const struct table *rollup = NULL;
        for (size_t at = 0; (rollup = sql_next_view_of(catalog, t, &at)) != NULL;) {
            add_visit(x, view, rollup->store, visits);
        }
    }
    static const char *const hidden[] = {"alerts", "rules"};
    for (size_t i = 0; i < SQL_COUNT(hidden); i++) {
        struct table *t = NULL;
        if (catalog_find(catalog, bytes_str(HIDDEN_DATABASE), bytes_str(hidden[i]), &t, NULL) ==
            ERR_OK) {
            add_visit(x, view, t, visits);
        }
    }
    if (catalog_internal_table(catalog) != NULL) {
        add_visit(x, view, catalog_internal_table(catalog), visits);
    }
}

static struct sql_list list_visits(struct sql_execution *x, const struct tsdb_view *view)
{
    const struct vacuum_tree *v = x->tree;
    const struct catalog *bound = x->context->catalog;
    struct sql_list visits = {0};
    struct sql_class k;
    x->context->catalog = view->version->catalog;
    for (size_t at = 0; v->tables.count == 0 && sql_class_next_stored(x->context, &at, &k);) {
        add_visit(x, view, k.stored, &visits);
    }
    struct catalog *own = sql_temporary_join_catalog(
        x->transaction,
        catalog_ref(sql_transaction_defined_on(x->transaction, view->version->catalog)));
    x->context->catalog = own;
    for (uint32_t i = 0; i < v->tables.count; i++) {
        struct sql_targets all;
        struct sql_table_name name = *(const struct sql_table_name *)v->tables.items[i];
        /* vacuumdb also names the system catalogs, which store nothing. */
        bool is_found = sql_class_of_name(x->context, name, &k);
        bool is_catalog = is_found && k.virtual != NULL;
        if (is_found && v->erases && k.kind == 'm') {
            uint64_t source_id = k.stored->declared.rollup.source_id;
            add_named_visit(x, view, catalog_table_of_id(own, source_id), &visits);
        } else if (is_found && !is_catalog && k.kind != 'r') {
            sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                               "skipping \"%s\", which is not a table", name.name);
        } else if (!is_catalog && sql_targets_bind(x->arena, name, (struct sql_list){0}, &all)) {
            add_named_visit(x, view, all.table, &visits);
        }
    }
    x->context->catalog = bound;
    catalog_unref(own);
    if (v->erases && (visits.count > 0 || v->tables.count == 0)) {
        add_derived_visits(x, view, &visits);
    }
    return visits;
}

/* Proposes a VACUUM command. Returns its log index, or 0 after an error. */
static uint64_t propose(struct sql_execution *x, struct vacuum_order order, struct sql_list visits)
{
    struct buf body = {0};
    struct tsdb_result result;
    struct err e;
    order.time_ms = (uint64_t)(x->backend->now_ns(x->backend->self) / 1000000);
    vacuum_put_order(&body, &order);
    for (uint32_t i = 0; i < visits.count; i++) {
        const struct visit *visit = visits.items[i];
        vacuum_put_table(&body, visit->table_id, visit->live_rows);
    }
    bool ok = x->backend->propose(x->backend->self, COMMAND_VACUUM, buf_bytes(&body), &result,
                                  &e) == ERR_OK ||
              sql_fail_with(x->context, &e);
    buf_deinit(&body);
    return ok ? result.index : 0;
}

/* --- waiting --- */

struct watch {
    uint64_t generation; /* the memory tables' generation, which changes with each checkpoint */
    uint64_t stalled_ms; /* when to warn that the vacuum has stalled */
    uint64_t progress_ms;
    uint64_t thawing_ms;    /* when to check next whether the download of cold parts is blocked */
    uint64_t space_ms;      /* when to check next whether a checkpoint lacks disk space */
    unsigned blocked_count; /* checks in a row at which the compaction lacked disk space */
    bool has_retried;
};

static struct stored_amount freed_of(const struct tsdb_view *view, const struct visit *visit)
{
    const struct vacuum_table *record = vacuum_state_find(view->version->vacuum, visit->table_id);
    return record != NULL ? record->freed : (struct stored_amount){0};
}

static void tell_progress(struct sql_execution *x, const struct tsdb_view *view,
                          struct sql_list visits, struct watch *w)
{
    uint64_t now_ms = x->backend->monotonic_ms(x->backend->self);
    if (view->version->active->generation != w->generation) {
        w->generation = view->version->active->generation;
        w->stalled_ms = now_ms + STALLED_MS;
    } else if (now_ms >= w->stalled_ms) {
        w->stalled_ms = UINT64_MAX;
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                           "the vacuum has finished no part for %d s: the part is large, or it "
                           "waits for disk space or a repair (see `tidemark status`)",
                           STALLED_MS / 1000);
    }
    if (((const struct vacuum_tree *)x->tree)->verbose && now_ms >= w->progress_ms) {
        uint64_t size = 0;
        for (uint32_t i = 0; i < visits.count; i++) {
            size += freed_of(view, visits.items[i]).size;
        }
        w->progress_ms = now_ms + PROGRESS_MS;
        sql_session_notice(x->session, "INFO", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "vacuuming: %" PRIu64 " bytes freed so far", size);
    }
}

static void tell_thawing(struct sql_execution *x, struct watch *w)
{
    uint64_t now_ms = x->backend->monotonic_ms(x->backend->self);
    if (!((const struct vacuum_tree *)x->tree)->order.cold || now_ms < w->thawing_ms) {
        return;
    }
    struct sql_tier_figures f = {0};
    w->thawing_ms = now_ms + PROGRESS_MS;
    if (sql_figures_read(x->context, SQL_FIGURES_TIER, &f) && f.thawing.text[0] != '\0') {
        w->thawing_ms = UINT64_MAX;
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                           "the vacuum waits for cold parts: %s", f.thawing.text);
    }
}

/* Fails the statement if a checkpoint or the compaction lacks space, because only the operator can
 * end that wait. */
static void check_space(struct sql_execution *x, struct watch *w)
{
    const struct sql_backend *b = x->backend;
    uint64_t now_ms = b->monotonic_ms(b->self);
    if (b->figures == NULL || now_ms < w->space_ms) {
        return;
    }
    /* The operator may just have freed space. */
    struct sql_space_figures f = {.retries = !w->has_retried};
    w->has_retried = true;
    w->space_ms = now_ms + SPACE_MS;
    if (!sql_figures_read(x->context, SQL_FIGURES_SPACE, &f)) {
        return;
    }
    w->blocked_count = f.compaction.code != ERR_OK ? w->blocked_count + 1 : 0;
    if (f.err.code != ERR_OK) {
        sql_fail_with(x->context, &f.err);
    } else if (w->blocked_count >= BLOCKED_CHECKS_MAX) {
        sql_fail_with(x->context, &f.compaction);
    }
}

static bool await_end(struct sql_execution *x, uint64_t index, struct sql_list visits)
{
    const struct sql_backend *b = x->backend;
    const struct vacuum_tree *v = x->tree;
    struct watch w = {.progress_ms = b->monotonic_ms(b->self) + PROGRESS_MS};
    bool ended = false;
    w.thawing_ms = w.progress_ms;
    w.space_ms = b->monotonic_ms(b->self) + SPACE_MS;
    while (!ended && (v->erases ? sql_erasure_can_go_on(x) : sql_continue(x->context))) {
        b->pause(b->self, POLL_MS);
        tell_thawing(x, &w);
        check_space(x, &w);
        struct tsdb_view *view = pin(x, true);
        if (view != NULL) {
            ended = vacuum_state_has_done(view->version->vacuum, index, v->order.cold);
            tell_progress(x, view, visits, &w);
            b->unpin(b->self, view);
        }
    }
    /* The vacuum counts as ended when its last checkpoint begins, but old files are deleted only
     * when that checkpoint completes. */
    struct err e;
    if (ended && b->checkpoint(b->self, &e) != ERR_OK) {
        sql_fail_with(x->context, &e);
    }
    if (sql_failed(x->context) && !v->erases) {
        sql_hint(x->context, "The vacuum goes on in the background.");
    }
    return !sql_failed(x->context);
}

/* --- reports --- */

static void report_table(struct sql_execution *x, const struct tsdb_view *view,
                         const struct visit *visit)
{
    struct stored_amount freed = freed_of(view, visit);
    struct stored_amount left = vacuum_stored_amount(view->version->parts, visit->table_id);
    sql_session_notice(x->session, "INFO", SQLSTATE_SUCCESSFUL_COMPLETION,
                       "finished vacuuming \"%s\": removed %" PRIu64 " rows and %" PRIu64
                       " bytes from disk, %" PRIu64 " rows and %" PRIu64
                       " bytes remain; undo released: %" PRIu64 " rows, %" PRIu64 " bytes",
                       visit->name, freed.row_count, freed.size, left.row_count, left.size,
                       visit->dead_rows, visit->undo_size);
}

static void report_holders(struct sql_execution *x, const struct tsdb_view *view, uint64_t index)
{
    struct sql_list sessions = sql_vacuum_sessions(x->arena);
    const struct sql_activity_record *oldest = NULL;
    for (uint32_t i = 0; i < sessions.count; i++) {
        const struct sql_activity_record *s = sessions.items[i];
        if (s->transaction.xmin != 0 &&
            (oldest == NULL || s->transaction.xmin < oldest->transaction.xmin)) {
            oldest = s;
        }
    }
    if (view->held_size > 0 && oldest != NULL) {
        sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "%" PRIu64 " bytes of old files stay on this node while older snapshots "
                           "read them: oldest xmin %" PRIu64 ", of process %" PRId32,
                           view->held_size, oldest->transaction.xmin, oldest->process_id);
    } else if (view->held_size > 0) {
        sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "%" PRIu64 " bytes of old files stay on this node while scans read them",
                           view->held_size);
    } else if (((const struct vacuum_tree *)x->tree)->verbose) {
        sql_session_notice(
            x->session, "INFO", SQLSTATE_SUCCESSFUL_COMPLETION,
            "removable cutoff: %" PRIu64 "; no snapshot on this node holds files back", index);
    }
}

static void report_kept(struct sql_execution *x)
{
    struct sql_kept_figures f = {0};
    if (x->backend->figures != NULL && sql_figures_read(x->context, SQL_FIGURES_KEPT, &f) &&
        f.size > 0) {
        sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "%" PRIu64 " bytes of old files stay on this node for RESTORE: see SHOW "
                           "CHECKPOINTS, or free them with ts.checkpoint.keep = 0",
                           f.size);
    }
}

static void vacuum(struct sql_execution *x, uint64_t index, struct sql_list visits)
{
    bool verbose = ((const struct vacuum_tree *)x->tree)->verbose;
    for (uint32_t i = 0; verbose && i < visits.count; i++) {
        const struct visit *visit = visits.items[i];
        sql_session_notice(x->session, "INFO", SQLSTATE_SUCCESSFUL_COMPLETION, "vacuuming \"%s\"",
                           visit->name);
    }
    struct tsdb_view *view = await_end(x, index, visits) ? pin(x, true) : NULL;
    if (view == NULL) {
        return;
    }
    for (uint32_t i = 0; verbose && i < visits.count; i++) {
        report_table(x, view, visits.items[i]);
    }
    /* ERASE waits for snapshot holders instead. */
    if (!((const struct vacuum_tree *)x->tree)->erases) {
        report_holders(x, view, index);
        report_kept(x);
    }
    x->backend->unpin(x->backend->self, view);
}

/* Proposes the command, and waits for it if it is a vacuum. Returns its log index, or 0 after an
 * error. */
static uint64_t start(struct sql_execution *x, struct sql_list visits)
{
    const struct vacuum_tree *v = x->tree;
    uint64_t index = sql_failed(x->context) ? 0 : propose(x, v->order, visits);
    for (uint32_t i = 0; index != 0 && v->verbose && v->order.analyzes && i < visits.count; i++) {
        const struct visit *visit = visits.items[i];
        sql_session_notice(x->session, "INFO", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "analyzed \"%s\": %" PRIu64 " live rows, about %" PRIu64 " dead rows",
                           visit->name, visit->live_rows, visit->dead_rows);
    }
    if (index != 0 && v->order.vacuums) {
        vacuum(x, index, visits);
    }
    return index;
}

static void vacuum_again(struct sql_execution *x, bool full, struct sql_list visits)
{
    struct vacuum_order order = {.vacuums = true, .full = full, .cold = true};
    (void)await_end(x, propose(x, order, visits), visits);
}

static void erase(struct sql_execution *x, struct sql_list visits)
{
    uint64_t *ids = sql_new(x->arena, visits.count + 1, sizeof *ids);
    for (uint32_t i = 0; i < visits.count; i++) {
        ids[i] = ((const struct visit *)visits.items[i])->table_id;
    }
    struct sql_erasure *er = sql_erasure_begin(x, ids, visits.count);
    uint64_t index = start(x, visits);
    if (sql_erasure_recall(er, index)) {
        vacuum_again(x, false, visits);
    }
    if (sql_erasure_has_lost_table(er)) {
        vacuum_again(x, true, (struct sql_list){0}); /* a full vacuum covers all dropped tables */
    }
    sql_erasure_finish(er, index);
    /* Shown only if the statement has failed. */
    sql_hint(x->context, "The erasure is not complete. Run it again.");
}

static void run(struct sql_execution *x)
{
    const struct vacuum_tree *v = x->tree;
    struct sql_transaction *t = x->transaction;
    if (v->order.vacuums &&
        (t->state != SQL_IMPLICIT || t->steps.size > 0 || t->now.deferred_count > 0)) {
        sql_fail(x->context, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                 "VACUUM cannot run inside a transaction block");
        sql_hint(x->context, "Commit first, and send VACUUM as a query of its own.");
        return;
    }
    if (v->order.vacuums) {
        sql_transaction_drop_snapshot(t); /* left by earlier queries in the same query string */
    }
    struct tsdb_view *view = pin(x, false);
    if (view == NULL) {
        return;
    }
    struct sql_list visits = list_visits(x, view);
    x->backend->unpin(x->backend->self, view);
    if (sql_failed(x->context) || (v->tables.count > 0 && visits.count == 0)) {
        return;
    }
    if (v->erases) {
        erase(x, visits);
    } else {
        (void)start(x, visits);
    }
}

static const struct sql_statement_kind kinds[] = {
    {"vacuum", "VACUUM", 0, parse_vacuum, NULL, run},
    {"analyze", "ANALYZE", 0, parse_analyze, NULL, run},
    {"analyse", "ANALYZE", 0, parse_analyze, NULL, run},
};
const struct sql_statement_set sql_vacuum_statements = {kinds, SQL_COUNT(kinds)};
