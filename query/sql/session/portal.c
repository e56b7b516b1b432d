/* SPDX-License-Identifier: Apache-2.0 */
/* Portals: one run of a prepared statement with its parameters, and the rows that it yields. */
#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/mem.h"
#include "sql/core/sql_remarks.h"
#include "sql/planner/sql_plan.h"
#include "sql/session/session_state.h"
#include "sql/session/sql_audit.h"
#include "sql/session/sql_single_statement.h"
#include "sql/types/sql_skipped_times.h"
#include "tsdb/catalog/catalog.h"

static void adopt_plan(struct sql_portal *portal)
{
    struct sql_bound *bound = portal->prepared->bound;
    bound->references++;
    sql_bound_unref(portal->bound);
    portal->bound = bound;
    portal->context.catalog = bound->catalog;
    sql_skipped_times_pass_on(&bound->context, &portal->context);
    portal->shape.returns_rows = bound->binding.columns != NULL;
    portal->shape.columns = bound->binding.columns;
    portal->shape.origins = bound->binding.origins;
    portal->shape.column_count = bound->binding.column_count;
}

struct sql_portal *sql_portal_new(struct sql_session *s, struct sql_prepared *prepared)
{
    struct sql_portal *portal = mem_zalloc(sizeof *portal);
    portal->serial = ++s->portal_serial;
    portal->prepared = prepared;
    prepared->references++;
    sql_context_init(&portal->context, &s->settings, NULL);
    portal->arena.context = &portal->context;
    portal->parameters =
        sql_new(&portal->arena, prepared->parameter_count, sizeof *portal->parameters);
    portal->execution = (struct sql_execution){.session = s,
                                               .backend = &s->backend,
                                               .transaction = s->transaction,
                                               .context = &portal->context,
                                               .arena = &portal->arena,
                                               .parameters = portal->parameters};
    adopt_plan(portal);
    if (prepared->parsed != NULL && prepared->parsed->warning != NULL) {
        sql_session_notice(s, "WARNING", SQLSTATE_WARNING, "%s", prepared->parsed->warning);
    }
    if (prepared->parsed != NULL && prepared->parsed->has_asof_alias) {
        sql_session_notice(s, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "\"asof\" before JOIN is taken as a table alias, because a qualifier "
                           "refers to it; for an ASOF join, give that table another alias");
    }
    return portal;
}

/* Closes the portal's row source and releases its read view. */
static void stop(struct sql_portal *portal)
{
    struct sql_execution *x = &portal->execution;
    sql_slot_advances_stop(portal, true);
    if (x->close != NULL) {
        x->close(x->source);
    }
    x->close = NULL;
    x->next = NULL;
    if (x->view != NULL) {
        sql_transaction_release(x->transaction, x->view);
    }
    x->view = NULL;
    portal->state = SQL_PORTAL_DONE;
}

/* Stops a portal that has returned all its rows or has failed. */
static void finish(struct sql_portal *portal)
{
    sql_slot_advances_stop(portal, sql_failed(&portal->context));
    stop(portal);
}

void sql_portal_free(struct sql_portal *portal)
{
    if (portal->execution.session->lone.portal == portal) {
        sql_session_release_lone(portal->execution.session);
    }
    stop(portal);
    sql_rows_deinit(&portal->rows);
    sql_arena_deinit(&portal->arena);
    sql_context_deinit(&portal->context);
    sql_bound_unref(portal->bound);
    sql_prepared_unref(portal->prepared);
    mem_free(portal);
}

struct sql_portal *sql_portal_find(struct sql_session *s, const char *name)
{
    struct sql_portal *portal = s->portals;
    while (portal != NULL && (portal->closed || strcmp(portal->name, name) != 0)) {
        portal = portal->next;
    }
    return portal;
}

bool sql_portal_add(struct sql_session *s, struct sql_portal *portal, const char *name)
{
    struct sql_context *c = &portal->context;
    if (sql_portal_find(s, name) != NULL) {
        return sql_fail(c, SQLSTATE_DUPLICATE_CURSOR, "cursor \"%.255s\" already exists", name);
    }
    if (s->portal_count == SQL_SESSION_PORTALS_MAX) {
        sql_fail(c, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                 "a session may have at most %d open portals and cursors", SQL_SESSION_PORTALS_MAX);
        sql_hint(c, "Close those that are no longer needed, or end the transaction.");
        return false;
    }
    portal->name = sql_string(&portal->arena, bytes_str(name));
    portal->next = s->portals;
    s->portals = portal;
    s->portal_count++;
    return true;
}

void sql_portal_close_all(struct sql_session *s)
{
    for (struct sql_portal *portal = s->portals; portal != NULL; portal = portal->next) {
        portal->closed = true;
    }
}

void sql_portal_stop_closed(struct sql_session *s)
{
    for (struct sql_portal *portal = s->portals; portal != NULL; portal = portal->next) {
        if (portal->closed) {
            stop(portal);
        }
    }
}

void sql_portal_sweep(struct sql_session *s)
{
    for (struct sql_portal **at = &s->portals; *at != NULL;) {
        struct sql_portal *portal = *at;
        if (portal->closed) {
            *at = portal->next;
            s->portal_count--;
            sql_portal_free(portal);
        } else {
            at = &portal->next;
        }
    }
}

/* Rebinds the statement if its plan is outdated, checks the rights, and pins a read view if the
 * plan needs one. */
static bool prepare(struct sql_portal *portal)
{
    struct sql_execution *x = &portal->execution;
    struct sql_session *s = x->session;
    if (!sql_prepared_bind(s, x->context, portal->prepared, NULL) ||
        !sql_portal_authorize(portal)) {
        return false;
    }
    if (portal->prepared->bound->epoch != s->epoch &&
        !sql_prepared_bind(s, x->context, portal->prepared, NULL)) {
        return false;
    }
    if (portal->prepared->bound->binding.needs_view) {
        bool writes = (portal->prepared->parsed->kind->flags & SQL_STATEMENT_WRITES) != 0;
        bool skips = writes && portal->prepared->bound->binding.changes_one_row &&
                     sql_transaction_skip_barrier(x->transaction);
        x->view =
            sql_transaction_view(x->transaction, x->context, skips || (s->stale_reads && !writes));
        if (x->view == NULL || !sql_prepared_bind(s, x->context, portal->prepared, x->view)) {
            return false;
        }
        if (skips && !portal->prepared->bound->binding.changes_one_row) {
            return sql_transaction_ask_rerun(x->transaction, x->context, "the table was altered");
        }
        if (portal->prepared->bound->binding.reads_replacing) {
            sql_transaction_fix_snapshot(x->transaction);
        }
    }
    if (portal->prepared->bound->binding.only_inserts && portal->name != NULL) {
        sql_transaction_allow_postponing(x->transaction);
    }
    adopt_plan(portal);
    portal->checked_epoch = portal->bound->epoch;
    return true;
}

bool sql_context_may_write(struct sql_context *c, const char *function)
{
    const struct sql_transaction *t = sql_context_transaction(c);
    return t == NULL || !sql_transaction_is_read_only(t) ||
           sql_fail(c, SQLSTATE_READ_ONLY_SQL_TRANSACTION,
                    "cannot execute %s() in a read-only transaction", function);
}

bool sql_execution_may_write(struct sql_execution *x)
{
    x->session->transaction_writes = true;
    return !sql_transaction_is_read_only(x->transaction) ||
           sql_fail(x->context, SQLSTATE_READ_ONLY_SQL_TRANSACTION,
                    "cannot execute %.*s in a read-only transaction",
                    (int)strcspn(x->tag, "0") - (strchr(x->tag, '0') != NULL ? 1 : 0), x->tag);
}

const struct sql_encoding *sql_execution_encoding(const struct sql_execution *x)
{
    return x->session->encoding;
}

void sql_session_refuse_effects(struct sql_session *s)
{
    s->refuses_effects = true;
}

/* Rejects side effects if the session forbids them. A read-only transaction is not enough, because
 * it still allows canceling queries, dropping a slot or changing a setting. */
static bool check_effects(struct sql_portal *portal)
{
    struct sql_execution *x = &portal->execution;
    const char *words = portal->prepared->parsed->kind->words;
    const struct sql_query *query = portal->bound->binding.first_query;
    if (!x->session->refuses_effects || strncmp(words, "show", strlen("show")) == 0) {
        return true;
    }
    if (words[0] != '\0' || query == NULL) {
        return sql_fail(x->context, SQLSTATE_READ_ONLY_SQL_TRANSACTION,
                        "a request without effects takes only a query, EXPLAIN or SHOW");
    }
    return !query->program->has_effects ||
           sql_fail(x->context, SQLSTATE_READ_ONLY_SQL_TRANSACTION,
                    "a request without effects cannot call a function that changes something, "
                    "locks or waits");
}

static void attempt(struct sql_portal *portal)
{
    struct sql_execution *x = &portal->execution;
    if (sql_continue(x->context) && prepare(portal) && check_effects(portal)) {
        x->plan = portal->bound->binding.plan;
        portal->prepared->parsed->kind->run(x);
        if (portal->shape.returns_rows) {
            x->row_count = 0; /* result rows are counted as they are fetched */
        }
    }
    /* Release the read view early, so that the overlay of uncommitted writes can grow in place. */
    if (x->next == NULL && x->view != NULL) {
        sql_transaction_release(x->transaction, x->view);
        x->view = NULL;
        x->context->view = NULL;
    }
}

static void start_over(struct sql_portal *portal)
{
    sql_slot_advances_undo(portal);
    stop(portal);
    sql_rows_deinit(&portal->rows);
    portal->rows = (struct sql_rows){0};
    portal->execution.row_count = 0;
    portal->state = SQL_PORTAL_RUNNING;
}

static void warn_of_skipped_time(const struct sql_execution *x)
{
    struct buf text = {0};
    sql_skipped_times_describe(x->context, sql_session_setting(x->session, "TimeZone"), &text);
    sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING, "%.*s", (int)text.size,
                       (const char *)text.data);
    buf_deinit(&text);
}

static void send_remarks(const struct sql_execution *x)
{
    const struct sql_remark *r = NULL;
    while (!sql_failed(x->context) && (r = sql_remark_take(x->context)) != NULL) {
        bool warns = sql_remark_warns(r);
        sql_session_notice(x->session, warns ? "WARNING" : "NOTICE",
                           warns ? SQLSTATE_WARNING : SQLSTATE_SUCCESSFUL_COMPLETION, "%s",
                           r->text);
    }
}

bool sql_portal_start(struct sql_portal *portal)
{
    CHECK(portal->state == SQL_PORTAL_READY);
    struct sql_execution *x = &portal->execution;
    const struct sql_parsed *parsed = portal->prepared->parsed;
    portal->state = SQL_PORTAL_RUNNING;
    if (parsed == NULL) {
        return true;
    }
    x->tag = parsed->kind->tag;
    x->tree = parsed->tree;
    portal->counts = (parsed->kind->flags & SQL_STATEMENT_COUNTS) != 0;
    x->session->transaction_has_time = true;
    sql_session_time_transaction(x->session);
    x->session->settings.random_seed += UINT64_C(0x9e3779b97f4a7c15);
    if ((parsed->kind->flags & SQL_STATEMENT_WRITES) != 0 && !sql_execution_may_write(x)) {
        return false;
    }
    sql_transaction_begin_statement(x->transaction, x);
    attempt(portal);
    while (sql_transaction_end_attempt(x->transaction)) {
        start_over(portal);
        attempt(portal);
    }
    sql_transaction_end_statement(x->transaction);
    sql_audit_statement(portal);
    if (x->context->skipped.is_stored && !sql_failed(x->context)) {
        warn_of_skipped_time(x);
    }
    send_remarks(x);
    if (portal->shape.returns_rows) {
        portal->vectors = sql_new(x->arena, portal->shape.column_count, sizeof *portal->vectors);
    }
    return !sql_failed(x->context);
}

static struct sql_rows *added_rows(struct sql_execution *x)
{
    if (x->kept != NULL) {
        return x->kept;
    }
    struct sql_portal *portal = sql_portal_of(x);
    if (portal->rows.columns == NULL) {
        size_t count = portal->shape.column_count;
        enum sql_type *types = sql_new(x->arena, count, sizeof *types);
        for (size_t i = 0; i < count; i++) {
            types[i] = portal->shape.columns[i].type;
        }
        sql_rows_init(&portal->rows, x->context, types, count);
    }
    return &portal->rows;
}

void sql_execution_add_row(struct sql_execution *x, const struct sql_datum *row)
{
    sql_rows_add(added_rows(x), row);
}

void sql_execution_add_batch(struct sql_execution *x, struct sql_batch batch)
{
    sql_rows_append(added_rows(x), batch.columns, NULL, batch.row_count);
}

void sql_execution_add_texts(struct sql_execution *x, const char *const *texts)
{
    size_t count = sql_portal_of(x)->shape.column_count;
    struct sql_datum *row = sql_new(x->arena, count, sizeof *row);
    for (size_t i = 0; i < count; i++) {
        row[i].null = texts[i] == NULL;
        if (texts[i] != NULL) {
            row[i].value = sql_text_ref(x->arena, bytes_str(texts[i]));
        }
    }
    sql_execution_add_row(x, row);
}

static void release_catalog(void *catalog)
{
    catalog_unref(catalog);
}

const struct catalog *sql_execution_newest_catalog(struct sql_execution *x, bool may_be_stale)
{
    if (!sql_session_catch_up(x->session, x->context, may_be_stale && x->session->stale_reads)) {
        return NULL;
    }
    struct catalog *catalog = sql_transaction_definitions(x->transaction);
    sql_defer(x->context, release_catalog, catalog);
    x->context->catalog = catalog;
    return catalog;
}

bool sql_execution_is_alone(struct sql_execution *x)
{
    return sql_portal_of(x)->prepared->script->statements.count == 1;
}

static size_t take_added(struct sql_portal *portal, size_t wanted)
{
    size_t left = portal->rows.count - portal->rows_taken;
    size_t count = left < wanted ? left : wanted;
    for (size_t i = 0; count > 0 && i < portal->shape.column_count; i++) {
        portal->vectors[i] = sql_rows_vector(&portal->rows, i, portal->rows_taken);
    }
    portal->rows_taken += count;
    return count;
}

static size_t take_streamed(struct sql_portal *portal, size_t wanted)
{
    struct sql_execution *x = &portal->execution;
    if (portal->batch_taken == portal->batch.row_count) {
        portal->batch_taken = 0;
        if (!x->next(x->source, wanted, &portal->batch)) {
            portal->batch.row_count = 0;
        }
        send_remarks(x);
    }
    size_t first = portal->batch_taken;
    size_t left = portal->batch.row_count - first;
    size_t count = left < wanted ? left : wanted;
    for (size_t i = 0; count > 0 && i < portal->shape.column_count; i++) {
        struct sql_vector v = portal->batch.columns[i];
        portal->vectors[i] =
            (struct sql_vector){v.values + first, v.nulls != NULL ? v.nulls + first : NULL};
    }
    portal->batch_taken += count;
    return count;
}

bool sql_portal_pull(struct sql_portal *portal, size_t wanted, struct sql_batch *out)
{
    struct sql_execution *x = &portal->execution;
    size_t count = 0;
    sql_note_statement(portal->prepared->parsed);
    /* A streaming source chooses its own batch size. */
    if (x->next == NULL && wanted > SQL_LIMIT_BATCH_ROWS) {
        wanted = SQL_LIMIT_BATCH_ROWS;
    }
    if (portal->state == SQL_PORTAL_RUNNING && portal->shape.returns_rows &&
        sql_continue(x->context) && sql_execution_check_rights(x)) {
        count = (x->next != NULL ? take_streamed : take_added)(portal, wanted);
    }
    if (count == 0 || sql_failed(x->context)) {
        finish(portal);
        return false;
    }
    x->row_count += count;
    portal->rows_given += count;
    *out = (struct sql_batch){count, portal->vectors};
    return true;
}

void sql_portal_look_ahead(struct sql_portal *portal)
{
    bool has_more = portal->rows_taken < portal->rows.count;
    if (portal->execution.next != NULL) {
        size_t count = take_streamed(portal, 1);
        portal->batch_taken -= count;
        has_more = count > 0;
    }
    if (!has_more) {
        finish(portal);
    }
}

bool sql_portal_pass_error(struct sql_portal *portal, struct sql_context *to)
{
    if (!sql_failed(&portal->context)) {
        return true;
    }
    to->error = portal->context.error;
    to->error.position = 0; /* the position refers to another statement's text */
    portal->closed = true;
    return false;
}

void sql_portal_tag(const struct sql_portal *portal, char tag[SQL_TAG_SIZE])
{
    const struct sql_execution *x = &portal->execution;
    if (portal->counts) {
        (void)snprintf(tag, SQL_TAG_SIZE, "%s %" PRIu64, x->tag, x->row_count);
    } else {
        (void)snprintf(tag, SQL_TAG_SIZE, "%s", x->tag);
    }
}
