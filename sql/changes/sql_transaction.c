/* SPDX-License-Identifier: Apache-2.0 */
#include "base/check.h"
#include "base/mem.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"
#include "sql/changes/transaction_state.h"
#include "sql/session/sql_variables.h"

enum {
    STEP_OVERHEAD_SIZE = 16,
    KEPT_SIZE_MAX = 16 * LIMIT_KIB, /* of the buffer of an idle session */
};

struct sql_transaction *sql_transaction_open(struct sql_session *session,
                                             const struct sql_backend *backend)
{
    struct sql_transaction *t = mem_zalloc(sizeof *t);
    t->session = session;
    t->backend = backend;
    t->settings.pool = backend->pool;
    sql_context_init(&t->memory, &t->settings, NULL);
    return t;
}

bool sql_transaction_account(struct sql_transaction *t, struct sql_context *c, size_t *accounted,
                             size_t size)
{
    sql_account(&t->memory, *accounted, size);
    *accounted = size;
    if (!sql_failed(&t->memory)) {
        return true;
    }
    if (c != NULL) {
        sql_fail(c, t->memory.error.state, "the changes of the transaction do not fit: %s",
                 t->memory.error.message);
        sql_hint(c, "Commit the changes in several transactions.");
    }
    t->memory.error = (struct sql_error){0};
    return false;
}

void sql_transaction_keep_savepoints(struct sql_transaction *t, size_t count)
{
    while (t->savepoint_count > count) {
        struct sql_savepoint *s = &t->savepoints[--t->savepoint_count];
        mem_free(s->name);
        sql_variables_free_mark(s->session.variables);
    }
}

static void discard(struct sql_transaction *t)
{
    sql_transaction_keep_savepoints(t, 0);
    sql_transaction_keep_deferred(t, 0);
    sql_transaction_drop_snapshot(t);
    if (t->steps.size > KEPT_SIZE_MAX) {
        buf_deinit(&t->steps);
    }
    buf_reset(&t->steps);
    write_batch_deinit(&t->batch);
    (void)sql_transaction_account(t, NULL, &t->steps_accounted, 0);
    t->now = (struct sql_progress){0};
    t->state = SQL_IMPLICIT;
}

void sql_transaction_close(struct sql_transaction *t)
{
    discard(t);
    CHECK(t->readings == NULL);
    buf_deinit(&t->steps);
    mem_free(t->deferred);
    mem_free(t->savepoints);
    sql_context_deinit(&t->memory);
    mem_free(t);
}

char sql_transaction_status(const struct sql_transaction *t)
{
    static const char letters[] = {[SQL_IMPLICIT] = 'I', [SQL_BLOCK] = 'T', [SQL_FAILED] = 'E'};
    return letters[t->state];
}

bool sql_transaction_is_read_only(const struct sql_transaction *t)
{
    if (t->now.access != SQL_ACCESS_DEFAULT) {
        return t->now.access == SQL_ACCESS_READ_ONLY;
    }
    return strcmp(sql_session_setting(t->session, "default_transaction_read_only"), "on") == 0;
}

/* --- steps --- */

static bool check_step(struct sql_transaction *t, struct sql_context *c, const struct step *step)
{
    if (t->now.rows_first) {
        sql_fail(c, "25001", "a transaction cannot change rows both before and after %s",
                 t->deferred[0].statement);
        sql_hint(c, "Commit the transaction first, or move the definition to its start or end.");
        return false;
    }
    if (t->steps.size + step->body.size + STEP_OVERHEAD_SIZE > TRANSACTION_SIZE_MAX) {
        sql_fail(c, "54000", "the changes of one transaction may take at most %d MiB",
                 TRANSACTION_SIZE_MAX / LIMIT_MIB);
        sql_hint(c, "Commit the changes in several transactions.");
        return false;
    }
    if (step->kind == STEP_DELETE && t->now.delete_count == TRANSACTION_DELETES_MAX) {
        sql_fail(c, "54000", "one transaction may delete at most %d ranges of rows",
                 TRANSACTION_DELETES_MAX);
        sql_hint(c, "Delete longer time ranges, or commit in several transactions.");
        return false;
    }
    return true;
}

static bool add_step(struct sql_transaction *t, struct sql_context *c, enum step_kind kind,
                     struct buf *body)
{
    struct step step = {kind, buf_bytes(body)};
    bool ok = !sql_failed(c) && check_step(t, c, &step);
    if (ok) {
        transaction_put_step(&t->steps, &step);
        t->now.steps_size = t->steps.size;
        t->now.delete_count += kind == STEP_DELETE ? 1 : 0;
        ok = sql_transaction_account(t, c, &t->steps_accounted, t->steps.size);
    }
    buf_deinit(body);
    return ok;
}

/* A table that the commit creates may get another id than it has now. */
static bool has_final_id(const struct sql_transaction *t, const struct table *table)
{
    return t->now.deferred_count == 0 || table->id <= t->table_id_seen;
}

bool sql_transaction_write(struct sql_transaction *t, struct sql_context *c,
                           const struct table *table, struct buf *request)
{
    if (!has_final_id(t, table)) {
        wire_put_tag(request, PB_WRITE_REQUEST_TABLE_ID, WIRE_FIXED64); /* the last one counts */
        buf_put_u64(request, 0);
    }
    /* In a block, an error must belong to its statement, so that a savepoint can undo it. */
    struct err e;
    if (t->state == SQL_BLOCK && c->catalog != NULL &&
        write_batch_read(&t->batch, c->catalog, buf_bytes(request), &e) != ERR_OK) {
        sql_fail_with(c, &e);
    }
    return add_step(t, c, STEP_WRITE, request);
}

bool sql_transaction_change(struct sql_transaction *t, struct sql_context *c,
                            const struct table *table, enum step_kind kind,
                            struct series_change change, struct buf *body)
{
    change.database = bytes_str(table->database);
    change.table = bytes_str(table->name);
    change.table_id = has_final_id(t, table) ? table->id : 0;
    transaction_put_change(body, &change);
    return add_step(t, c, kind, body);
}

/* --- ending --- */

void sql_transaction_rewind(struct sql_transaction *t, const struct sql_progress *to)
{
    size_t defined_count = t->now.defined_count;
    if (defined_count > to->defined_count) {
        sql_session_notice(t->session, "WARNING", "01000",
                           "the rollback does not undo CREATE, ALTER or changes of users and "
                           "rights: %zu %s in effect",
                           defined_count - to->defined_count,
                           defined_count - to->defined_count == 1 ? "definition stays"
                                                                  : "definitions stay");
    }
    if (t->own != NULL && t->own->steps_size > to->steps_size) {
        sql_transaction_drop_overlay(t);
    }
    if (t->now.deferred_count > to->deferred_count) {
        sql_transaction_keep_deferred(t, to->deferred_count);
        sql_transaction_use_catalog(t, sql_transaction_definitions(t));
    }
    t->now = *to;
    t->steps.size = to->steps_size;
    (void)sql_transaction_account(t, NULL, &t->steps_accounted, t->steps.size);
}

void sql_transaction_roll_back(struct sql_transaction *t)
{
    sql_transaction_rewind(t, &(struct sql_progress){0});
    discard(t);
    sql_session_transaction_ended(t->session, false);
}

bool sql_transaction_commit(struct sql_transaction *t, struct sql_context *c)
{
    CHECK(t->state != SQL_FAILED);
    sql_transaction_drop_snapshot(t); /* the commit may wait for the memory that it keeps */
    bool committed = sql_transaction_propose(t, c);
    discard(t);
    sql_session_transaction_ended(t->session, committed);
    return committed;
}

bool sql_transaction_finish(struct sql_transaction *t, struct sql_context *c)
{
    return t->state != SQL_IMPLICIT || sql_transaction_commit(t, c);
}

void sql_transaction_fail(struct sql_transaction *t)
{
    if (t->state == SQL_IMPLICIT) {
        sql_transaction_roll_back(t);
        return;
    }
    t->state = SQL_FAILED;
    if (t->savepoint_count == 0) { /* only ROLLBACK can follow */
        sql_transaction_drop_snapshot(t);
    }
}
