/* SPDX-License-Identifier: Apache-2.0 */
/* Decides when a definition (DDL) takes effect, for the definitions that gRPC also offers and that
 * are therefore encoded as commands. Every other definition is a step that waits for the commit
 * (definition_steps.c).
 *
 *   the definition                          takes effect
 *   loses data, or follows one that waits   as a step of the transaction
 *   would make earlier steps invalid        as a step of the transaction
 *   any other                               at once, as a transaction of its own
 *
 * DROP DATABASE cannot be a step, so it is
 * deferred: the commit proposes it as a command of its own, and all that follow it too. The
 * transaction sees a private catalog meanwhile. */
#include <stdio.h>

#include "base/mem.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire_message.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/transaction/transaction_apply.h"

void sql_transaction_keep_deferred(struct sql_transaction *t, size_t count)
{
    while (t->now.deferred_count > count) {
        struct sql_deferred *d = &t->deferred.items[--t->now.deferred_count];
        buf_deinit(&d->body);
        catalog_unref(d->catalog);
    }
}

struct catalog *sql_transaction_shared_definitions(struct sql_transaction *t)
{
    size_t count = t->now.deferred_count;
    if (count > 0) {
        return catalog_ref(t->deferred.items[count - 1].catalog);
    }
    struct catalog *applied = t->backend->catalog(t->backend->self);
    struct catalog *defined = catalog_ref(sql_transaction_defined_on(t, applied));
    catalog_unref(applied);
    return defined;
}

struct catalog *sql_transaction_definitions(struct sql_transaction *t)
{
    return sql_temporary_join_catalog(t, sql_transaction_shared_definitions(t));
}

/* Returns the catalog that the commands from 'd' up to, but excluding, 'end' would produce. The
 * caller owns it. Returns NULL and sets 'refusal' if a command would be refused. */
static struct catalog *predict(struct sql_transaction *t, const struct sql_definition *d,
                               const struct sql_definition *end, struct err *refusal)
{
    struct catalog *catalog = sql_transaction_shared_definitions(t);
    if (t->now.deferred_count == 0) {
        t->deferred.table_id_seen = catalog_table_id_next(catalog) - 1;
    }
    for (; d != end && catalog != NULL; d = d->next) {
        const struct command command = {.kind = d->kind, .body = d->body};
        struct catalog *after = NULL;
        enum err_code code = catalog_change(catalog, &command, 1, &after, refusal);
        catalog_unref(catalog);
        catalog = code == ERR_OK ? after : NULL;
    }
    return catalog;
}

/* --- DDL that is deferred until the commit --- */

static bool check_deferral(const struct sql_transaction *t, struct sql_context *c,
                           const struct sql_definition *d)
{
    if (t->now.deferred_count > 0 && !t->now.rows_first && t->steps.size > 0) {
        sql_fail(c, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                 "a transaction cannot change rows between %s and %s",
                 t->deferred.items[0].statement, d->statement);
        sql_hint(c, "Commit the transaction first, or move the DDL to its start or end.");
        return false;
    }
    return t->now.deferred_count < SQL_DEFERRED_DEFINITIONS_MAX ||
           sql_fail(c, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                    "at most %d DDL statements may wait for one commit",
                    SQL_DEFERRED_DEFINITIONS_MAX);
}

/* Queues a DDL command for the commit. The snapshot is pinned first, because an overlay needs a
 * catalog that is at least as new as its snapshot. */
static bool defer(struct sql_transaction *t, struct sql_context *c, const struct sql_definition *d,
                  struct err *refusal)
{
    bool allowed = check_deferral(t, c, d) && sql_transaction_pin(t, c, false);
    struct catalog *after = allowed ? predict(t, d, d->next, refusal) : NULL;
    if (after == NULL) {
        return false;
    }
    t->deferred.items = mem_grow(t->deferred.items, &t->deferred.capacity,
                                 t->now.deferred_count + 1, sizeof *t->deferred.items);
    struct sql_deferred *added = &t->deferred.items[t->now.deferred_count++];
    *added = (struct sql_deferred){.kind = d->kind, .catalog = after};
    buf_put_bytes(&added->body, d->body);
    (void)snprintf(added->statement, sizeof added->statement, "%s", d->statement);
    t->now.rows_first = t->steps.size > 0;
    sql_transaction_use_catalog(t, catalog_ref(after));
    return true;
}

/* --- DDL that takes effect at once --- */

/* Whether the steps so far would be refused after the definition, as after renaming a column. */
static bool breaks_steps(struct sql_transaction *t, const struct sql_definition *d)
{
    struct err e;
    struct catalog *after =
        t->steps.size > 0 && t->definitions.steps.size == 0 && d->kind == COMMAND_ALTER_TABLE
            ? predict(t, d, NULL, &e)
            : NULL;
    bool breaks = after != NULL && transaction_check(after, buf_bytes(&t->steps), &e) != ERR_OK;
    catalog_unref(after);
    return breaks;
}

/* Whether the DDL would exceed a limit of the catalog. This is checked before proposing, because
 * the backend cannot distinguish that ERR_FULL from a full queue and would keep retrying. */
static bool exceeds_catalog(struct sql_transaction *t, const struct sql_definition *d,
                            struct err *refusal)
{
    struct err e = {0};
    struct catalog *after = predict(t, d, NULL, &e);
    bool exceeds = after == NULL && e.code == ERR_FULL;
    catalog_unref(after);
    if (exceeds) {
        *refusal = e;
    }
    return exceeds;
}

static struct definition_step step_of(const struct sql_definition *d)
{
    struct command_object o = command_object(&(struct command){.kind = d->kind, .body = d->body});
    return (struct definition_step){
        .database = o.database, .table = o.table, .command = d->kind, .body = d->body};
}

/* Commits DDL separately from the open transaction. A single command is proposed as it is, like a
 * single write (commit.c). The node then treats it as metadata, which is accepted on a full disk
 * and is durable at every WAL level. */
static enum err_code commit_apart(struct sql_transaction *t, const struct sql_definition *d,
                                  struct err *e)
{
    struct tsdb_result result;
    if (d->next == NULL) {
        return sql_transaction_send(t, d->kind, d->body, &result, e);
    }
    struct buf steps = {0};
    struct buf body = {0};
    for (; d != NULL; d = d->next) {
        const struct definition_step step = step_of(d);
        buf_reset(&body);
        definition_step_put(&body, &step);
        transaction_put_step(&steps, &(struct step){STEP_DEFINITION, buf_bytes(&body)});
    }
    transaction_put_stamp(&steps, &(struct stamp){0});
    enum err_code code =
        sql_transaction_send(t, COMMAND_TRANSACTION, buf_bytes(&steps), &result, e);
    buf_deinit(&body);
    buf_deinit(&steps);
    if (code == ERR_OK) {
        sql_transaction_finish_definitions(t);
    }
    return code;
}

static bool define_now(struct sql_transaction *t, struct sql_context *c,
                       const struct sql_definition *d, struct err *refusal)
{
    bool creates = d->kind == COMMAND_CREATE_TABLE || d->kind == COMMAND_CREATE_DATABASE;
    if (creates && exceeds_catalog(t, d, refusal)) {
        return false;
    }
    enum err_code code = commit_apart(t, d, refusal);
    if (code == ERR_FULL && d->kind == COMMAND_ALTER_TABLE && exceeds_catalog(t, d, refusal)) {
        return false;
    }
    if (code != ERR_OK) {
        bool by_state = code == ERR_INVALID || code == ERR_NOT_FOUND || code == ERR_EXISTS ||
                        code == ERR_RANGE || code == ERR_STATE;
        return by_state ? false : sql_fail_with(c, refusal);
    }
    t->now.defined_count++;
    if (t->reads.snapshot != NULL) {
        sql_transaction_use_catalog(t, t->backend->catalog(t->backend->self));
    }
    return true;
}

/* --- the KEEP of a database, which changes nothing when it is applied a second time --- */

static bool next_definition(struct cursor *steps, struct definition_step *out)
{
    struct step step;
    return steps->size > 0 && transaction_next_step(steps, &step, NULL) == ERR_OK &&
           definition_step_read(step.body, out, NULL) == ERR_OK;
}

/* Whether the DDL steps can be replayed on the private catalog of a deferral, which has them. */
static bool are_steps_repeatable(const struct sql_transaction *t)
{
    struct cursor steps = cursor_of(buf_bytes(&t->definitions.steps));
    bool are = true;
    for (struct definition_step d; next_definition(&steps, &d);) {
        are &= d.command == COMMAND_KEEP_HISTORY;
    }
    return are;
}

static bool adds_levels(struct sql_transaction *t, const struct catalog *own, struct bytes name)
{
    struct catalog *applied = t->backend->catalog(t->backend->self);
    const struct database *old = catalog_find_database(applied, name);
    const struct database *now = catalog_find_database(own, name);
    bool adds = old != NULL && now != NULL && now->history.level_count > old->history.level_count;
    catalog_unref(applied);
    return adds;
}

bool sql_transaction_commit_levels(struct sql_transaction *t, struct sql_context *c,
                                   const char *database)
{
    struct sql_definition keep = {.kind = COMMAND_KEEP_HISTORY};
    size_t count = 0;
    struct cursor steps = cursor_of(buf_bytes(&t->definitions.steps));
    for (struct definition_step d; next_definition(&steps, &d);) {
        if (d.command == keep.kind && bytes_equal(d.database, bytes_str(database))) {
            keep.body = d.body;
            count++;
        }
    }
    /* A table that this transaction has closed would refuse the command. */
    if (count != 1 || t->closures.count > 0 || !sql_transaction_may_move(t) ||
        !adds_levels(t, c->catalog, bytes_str(database))) {
        return true;
    }
    struct err refusal;
    if (!define_now(t, c, &keep, &refusal)) {
        return sql_fail_with(c, &refusal);
    }
    sql_transaction_finish_definitions(t);
    return sql_transaction_ask_rerun(t, c, "the levels of history had to be created first");
}

/* --- choosing when DDL takes effect --- */

/* A database's DROP HISTORY, which has no start or retention, remains a command of its own where it
 * can, because a full disk accepts that. */
static bool is_database_step(const struct sql_transaction *t, const struct sql_definition *d)
{
    if (d->kind != COMMAND_KEEP_HISTORY) {
        return d->kind == COMMAND_ALTER_DATABASE;
    }
    uint64_t start_ms = 0;
    uint64_t retention_ms = 0;
    const struct wire_target fields[] = {wire_to_uint(PB_KEEP_HISTORY_START_MS, &start_ms),
                                         wire_to_uint(PB_KEEP_HISTORY_RETENTION_MS, &retention_ms)};
    return t->definitions.steps.size > 0 ||
           (WIRE_READ(d->body, fields) && (start_ms != 0 || retention_ms != 0));
}

static bool can_be_step(struct sql_transaction *t, const struct sql_definition *d)
{
    enum command_kind kind = d->kind;
    return t->now.deferred_count == 0 &&
           (kind == COMMAND_ALTER_TABLE || kind == COMMAND_DROP_TABLE || kind == COMMAND_ACCESS ||
            is_database_step(t, d));
}

static bool define_later(struct sql_transaction *t, struct sql_context *c,
                         const struct sql_definition *d, bool as_steps, struct err *refusal)
{
    const struct sql_progress start = t->now;
    bool ok = true;
    for (; ok && d != NULL; d = d->next) {
        const struct definition_step step = step_of(d);
        ok = as_steps ? sql_transaction_add_definition(t, c, &step, refusal)
                      : defer(t, c, d, refusal);
    }
    if (!ok) {
        sql_transaction_rewind(t, &start);
    }
    return ok;
}

bool sql_transaction_has_definition_steps(const struct sql_transaction *t)
{
    return t->definitions.steps.size > 0;
}

bool sql_transaction_define(struct sql_transaction *t, struct sql_context *c,
                            const struct sql_definition *definition, struct err *refusal)
{
    if (definition->kind == COMMAND_ACCESS && t->now.deferred_count > 0) {
        sql_fail(c, SQLSTATE_ACTIVE_SQL_TRANSACTION, "%s cannot follow %s in a transaction",
                 definition->statement, t->deferred.items[0].statement);
        sql_hint(c, "Commit the transaction first.");
        return false;
    }
    bool waits =
        definition->destructive || t->now.deferred_count > 0 || breaks_steps(t, definition);
    if ((waits || t->definitions.steps.size > 0) && can_be_step(t, definition)) {
        return define_later(t, c, definition, true, refusal);
    }
    if (waits && !are_steps_repeatable(t)) {
        sql_fail(c, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                 "%s cannot follow DDL on a table in a transaction", definition->statement);
        sql_hint(c, "Commit the transaction first.");
        return false;
    }
    if (waits) {
        return define_later(t, c, definition, false, refusal);
    }
    return define_now(t, c, definition, refusal);
}
