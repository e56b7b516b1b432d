/* SPDX-License-Identifier: Apache-2.0 */
/* Turns a transaction into log commands: one for all its rows, and one for each deferred
 * definition. Cluster version 1 has no TRANSACTION command, so there the rows must fit in one WRITE
 * or one DELETE. */
#include "proto/cluster_version.h"
#include "sql/changes/transaction_state.h"
#include "tsdb/transaction/single_command.h"
#include "tsdb/transaction/transaction_apply.h"

static bool fail_commit(struct sql_context *c, const struct err *e)
{
    if (e->code == ERR_NOT_FOUND || e->code == ERR_STATE || e->code == ERR_EXISTS) {
        sql_fail(c, "40001", "could not commit, because a definition has changed meanwhile: %s",
                 e->text);
        sql_hint(c, "Run the transaction again.");
        return false;
    }
    return e->code == ERR_RANGE ? sql_fail(c, "54000", "%s", e->text) : sql_fail_with(c, e);
}

static enum err_code propose(struct sql_transaction *t, enum command_kind kind, struct bytes body,
                             struct err *e)
{
    struct tsdb_result result;
    return t->backend->propose(t->backend->self, kind, body, &result, e);
}

static bool refuse_version_1(struct sql_context *c)
{
    struct err e;
    (void)cluster_version_refuse(&e, ERR_STATE, CLUSTER_VERSION_2, "this transaction");
    sql_fail_with(c, &e);
    sql_hint(c,
             "Until then a transaction can insert up to %d MiB into one table, or delete a time "
             "range of one whole table.",
             LIMIT_MESSAGE_SIZE_MAX / LIMIT_MIB);
    return false;
}

static bool propose_rows(struct sql_transaction *t, struct sql_context *c)
{
    struct bytes steps = buf_bytes(&t->steps);
    struct cursor cursor = cursor_of(steps);
    struct step first;
    struct err e;
    if (steps.size == 0) {
        return true;
    }
    if (transaction_next_step(&cursor, &first, &e) == ERR_OK && cursor.size == 0 &&
        first.kind == STEP_WRITE && first.body.size <= LIMIT_MESSAGE_SIZE_MAX) {
        return propose(t, COMMAND_WRITE, first.body, &e) == ERR_OK || fail_commit(c, &e);
    }
    struct catalog *catalog = t->backend->catalog(t->backend->self);
    enum command_kind kind = COMMAND_TRANSACTION;
    struct buf single = {0};
    enum err_code code = ERR_OK;
    if (catalog_cluster_version(catalog) < CLUSTER_VERSION_2) {
        code = single_command_make(catalog, steps, &kind, &single, &e);
        steps = buf_bytes(&single);
    }
    catalog_unref(catalog);
    bool ok = code != ERR_UNSUPPORTED || refuse_version_1(c);
    if (ok) {
        code = code == ERR_OK ? propose(t, kind, steps, &e) : code;
        ok = code == ERR_OK || fail_commit(c, &e);
    }
    buf_deinit(&single);
    return ok;
}

static bool propose_definition(struct sql_transaction *t, struct sql_context *c,
                               const struct sql_deferred *d)
{
    struct err e;
    enum err_code code = propose(t, d->kind, buf_bytes(&d->body), &e);
    bool drops = d->kind == COMMAND_DROP_TABLE || d->kind == COMMAND_DROP_DATABASE;
    return code == ERR_OK || (drops && code == ERR_NOT_FOUND) || fail_commit(c, &e);
}

/* What is known to fail must fail before a definition takes effect. */
static bool check_rows(struct sql_transaction *t, struct sql_context *c)
{
    const struct catalog *catalog = t->deferred[t->now.deferred_count - 1].catalog;
    struct buf single = {0};
    enum command_kind kind = COMMAND_TRANSACTION;
    struct err e;
    enum err_code code =
        catalog_cluster_version(catalog) < CLUSTER_VERSION_2
            ? single_command_make(catalog, buf_bytes(&t->steps), &kind, &single, &e)
            : transaction_check(catalog, buf_bytes(&t->steps), &e);
    buf_deinit(&single);
    return code == ERR_OK || (code == ERR_UNSUPPORTED ? refuse_version_1(c) : fail_commit(c, &e));
}

/* 40001 would invite the client to repeat what has taken effect. */
static bool fail_in_part(struct sql_context *c, bool has_rows, size_t definition_count)
{
    if (has_rows || definition_count > 0) {
        struct sql_error cause = c->error;
        c->error = (struct sql_error){0};
        sql_fail(c, "40003", "the commit stopped after %s%zu of its deferred definitions: %s",
                 has_rows ? "its rows and " : "", definition_count, cause.message);
        sql_hint(c,
                 "Those changes stay. Check the tables, and run the remaining statements again.");
    }
    return false;
}

bool sql_transaction_propose(struct sql_transaction *t, struct sql_context *c)
{
    size_t count = t->now.deferred_count;
    bool rows_first = count == 0 || t->now.rows_first;
    if (rows_first ? !propose_rows(t, c) : t->steps.size > 0 && !check_rows(t, c)) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        if (!propose_definition(t, c, &t->deferred[i])) {
            return fail_in_part(c, rows_first, i);
        }
    }
    return rows_first || propose_rows(t, c) || fail_in_part(c, false, count);
}
