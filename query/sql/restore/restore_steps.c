/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the transactions of a RESTORE. */
#include <inttypes.h>

#include "sql/dml/buckets/bucket_changes.h"
#include "sql/locks/sql_locks.h"
#include "sql/restore/restorer.h"
#include "sql/session/sql_transaction.h"
#include "sql/transfer/import_state.h"
#include "tsdb/access/access.h"

enum { ATTEMPTS_MAX = 20, PROGRESS_MS = 2000, LOAD_SIZE = 256 * LIMIT_KIB };

static void attempt(struct restorer *r, restore_body *body, void *argument)
{
    struct sql_execution *x = r->x;
    sql_transaction_begin_statement(x->transaction, x);
    do {
        if (sql_execution_newest_catalog(x, false) != NULL) {
            body(r, argument);
        }
    } while (sql_transaction_end_attempt(x->transaction));
    r->has_begun |= !sql_failed(x->context) && sql_transaction_size(x->transaction) > 0;
    if (!sql_failed(x->context)) {
        (void)sql_transaction_finish(x->transaction, x->context);
    }
    sql_transaction_end_statement(x->transaction);
    if (sql_failed(x->context)) {
        sql_transaction_fail(x->transaction);
    }
}

static bool may_repeat(const struct restorer *r)
{
    struct sql_context *c = r->x->context;
    if (r->must_restart || !sqlstate_is(c->error.state, SQLSTATE_SERIALIZATION_FAILURE)) {
        return false;
    }
    c->error = (struct sql_error){0};
    return sql_locks_check(sql_transaction_locks(r->x->transaction), c) && sql_continue(c);
}

bool restore_step(struct restorer *r, restore_body *body, void *argument)
{
    struct sql_execution *x = r->x;
    if (!restore_source_continue(&r->source) || !sql_execution_check_rights(x)) {
        return false;
    }
    if (restore_is_planning(r)) {
        return true;
    }
    const struct sql_execution outer = *x;
    struct sql_settings settings = *x->context->settings;
    struct sql_context c;
    settings.database = r->database;
    settings.temporary_place =
        (struct sql_temporary_place){.follows_public = true, .follows_system = true};
    sql_context_init(&c, &settings, NULL);
    c.target_rights = ACCESS_DEFINE;
    struct sql_arena arena = {.context = &c};
    x->context = &c;
    x->arena = &arena;
    sql_session_demote_warnings(x->session, true); /* a dry run cannot give those of a step */
    unsigned attempts = 0;
    do {
        attempt(r, body, argument);
    } while (++attempts < ATTEMPTS_MAX && may_repeat(r));
    sql_session_demote_warnings(x->session, false);
    *x = outer;
    x->context->error = c.error;
    x->context->error.position = 0;
    sql_arena_deinit(&arena);
    sql_context_deinit(&c);
    return !sql_failed(x->context);
}

/* A text whose printing has failed may be incomplete. */
static struct sql_list parse(struct restorer *r, const char *text)
{
    struct sql_context *old = r->old_arena->context;
    struct sql_list statements = {0};
    if (sql_failed(old) && !sql_failed(r->x->context)) {
        r->x->context->error = old->error;
    }
    old->error = (struct sql_error){0};
    if (!sql_failed(r->x->context)) {
        (void)!sql_parse_statements(r->x->arena, bytes_str(text), &statements);
    }
    return statements;
}

static void run_parsed(struct restorer *r, void *parsed)
{
    import_execute(r->x, parsed);
}

void restore_execute(struct restorer *r, const char *text)
{
    struct sql_list statements = parse(r, text);
    for (uint32_t i = 0; i < statements.count && !sql_failed(r->x->context); i++) {
        run_parsed(r, statements.items[i]);
    }
}

bool restore_run_text(struct restorer *r, struct buf *text)
{
    struct sql_list statements = parse(r, sql_keep_buf(r->x->arena, text));
    for (uint32_t i = 0; i < statements.count; i++) {
        (void)restore_step(r, run_parsed, statements.items[i]);
    }
    return !sql_failed(r->x->context);
}

struct bucket_step {
    const struct table *view;
    struct bytes body;
};

static void change_buckets(struct restorer *r, void *step)
{
    const struct bucket_step *s = step;
    struct buf copy = {0};
    buf_put_bytes(&copy, s->body);
    (void)sql_transaction_change_buckets(r->x->transaction, r->x->context, s->view, &copy);
}

static void commit_load(const struct bucket_writer *w, struct bytes change)
{
    (void)restore_step((struct restorer *)(uintptr_t)w->owner, change_buckets,
                       &(struct bucket_step){w->view, change});
}

struct bucket_writer restore_bucket_writer(struct restorer *r, const struct table *view)
{
    return (struct bucket_writer){.x = r->x,
                                  .view = view,
                                  .commit = commit_load,
                                  .owner = r,
                                  .pace = restore_is_planning(r) ? NULL : &r->pace,
                                  .change_size = LOAD_SIZE};
}

bool restore_change_buckets(struct restorer *r, const struct table *view,
                            struct rollup_change change)
{
    struct buf body = {0};
    sql_put_bucket_change(&body, view, change);
    bool is_done = restore_step(r, change_buckets, &(struct bucket_step){view, buf_bytes(&body)});
    buf_deinit(&body);
    return is_done;
}

const struct table *restore_pin(struct restorer *r, const struct restore_item *item,
                                struct tsdb_view **out)
{
    const struct sql_backend *b = r->x->backend;
    struct err e;
    if (restore_is_planning(r)) {
        *out = restore_plan_view(r);
    } else if (b->pin(b->self, false, out, &e) != ERR_OK) {
        sql_fail_with(r->x->context, &e);
        return NULL;
    }
    const struct table *live = catalog_table_of_id(sql_view_catalog(*out), item->live_id);
    if (live == NULL) {
        restore_unpin(r, *out);
        sql_fail(r->x->context, SQLSTATE_SERIALIZATION_FAILURE,
                 "\"%s\" was dropped or rewritten meanwhile", item->name);
    }
    return live;
}

void restore_unpin(struct restorer *r, struct tsdb_view *v)
{
    if (!restore_is_planning(r)) {
        r->x->backend->unpin(r->x->backend->self, v);
    }
}

bool restore_tolerate(struct restorer *r, const char *noun, const char *name)
{
    static const char *const states[] = {
        SQLSTATE_CLASS_DATA_EXCEPTION,  SQLSTATE_CLASS_INTEGRITY_CONSTRAINT_VIOLATION,
        SQLSTATE_FEATURE_NOT_SUPPORTED, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
        SQLSTATE_UNDEFINED_TABLE,       SQLSTATE_UNDEFINED_COLUMN,
        SQLSTATE_UNDEFINED_FUNCTION,    SQLSTATE_DUPLICATE_TABLE,
        SQLSTATE_DUPLICATE_OBJECT,      SQLSTATE_DATATYPE_MISMATCH,
        SQLSTATE_WRONG_OBJECT_TYPE,     SQLSTATE_INVALID_TABLE_DEFINITION,
        SQLSTATE_INVALID_FOREIGN_KEY,   SQLSTATE_GROUPING_ERROR};
    struct sql_error *error = &r->x->context->error;
    for (size_t i = 0; i < SQL_COUNT(states); i++) {
        if (sqlstate_is(error->state, states[i])) {
            RESTORE_WARN(r, "cannot restore %s \"%s\": %s%s%s", noun, name, error->message,
                         error->hint[0] != 0 ? ". " : "", error->hint);
            *error = (struct sql_error){0};
            return true;
        }
    }
    return false;
}

void restore_report_progress(struct restorer *r, const char *name, const char *unit, uint64_t done,
                             uint64_t total)
{
    uint64_t now_ms = r->x->backend->monotonic_ms(r->x->backend->self);
    if (now_ms - r->reported_ms >= PROGRESS_MS) {
        r->reported_ms = now_ms;
        RESTORE_NOTICE(r, "\"%s\": %" PRIu64 " of about %" PRIu64 " %s", name, done,
                       total > done ? total : done, unit);
    }
}
