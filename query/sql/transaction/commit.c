/* SPDX-License-Identifier: Apache-2.0 */
/* Turns a transaction into log commands: one for all its rows, and one for each deferred
 * definition.
 *
 * The state machine refuses a transaction whose snapshot is older than the last checkpoint. The
 * commit then looks for conflicts itself, and proposes the steps again with a new snapshot
 * (conflicts.h). It does the same if a reservation on a key is contested (key_checks.h). */
#include "sql/catalog/sql_catalog.h"
#include "sql/constraints/key_checks.h"
#include "sql/core/client_behaviour.h"
#include "sql/session/sql_account.h"
#include "sql/transaction/grown_tables.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/kept/kept_list.h"
#include "tsdb/transaction/conflicts.h"
#include "tsdb/transaction/transaction_apply.h"

enum {
    ATTEMPTS_MAX = 16, /* commit attempts; a checkpoint since the snapshot forces another attempt */
    /* A larger transaction is checked for conflicts before it is logged. */
    PRECHECKED_SIZE = 256 * LIMIT_KIB,
};

bool sql_transaction_fail_commit(struct sql_transaction *t, struct sql_context *c,
                                 const struct err *e)
{
    /* ERR_NOT_FOUND can also result from concurrent DDL: the missing column may have been filled
     * only by its default. */
    bool is_outdated =
        (e->code == ERR_INVALID || (e->code == ERR_NOT_FOUND && t->now.has_versions)) &&
        (sql_locks_has_retaken(t->locks) || sql_transaction_has_outdated_steps(t));
    t->conflicted |= is_outdated;
    if (is_outdated || e->code == ERR_NOT_FOUND || e->code == ERR_STATE || e->code == ERR_EXISTS) {
        sql_fail(c, SQLSTATE_SERIALIZATION_FAILURE,
                 "could not commit, because the schema has changed meanwhile: %s", e->text);
        sql_hint(c, "Run the transaction again.");
        return false;
    }
    return e->code == ERR_RANGE ? sql_fail_as(c, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, e)
                                : sql_locks_fail_with(t->locks, c, e);
}

/* Proposes a command and adds its write losses, such as expired rows, to t->losses. Every command
 * of a commit goes through here, so that none is missed. */
static enum err_code propose_for(struct sql_transaction *t, enum command_kind kind,
                                 struct bytes body, struct tsdb_result *result, struct err *e)
{
    enum err_code code = sql_transaction_send(t, kind, body, result, e);
    if (code == ERR_OK) {
        write_losses_add(&t->losses, &result->losses);
    }
    return code;
}

static enum err_code propose(struct sql_transaction *t, enum command_kind kind, struct bytes body,
                             struct err *e)
{
    struct tsdb_result result;
    return propose_for(t, kind, body, &result, e);
}

void sql_transaction_warn_of_losses(struct sql_transaction *t)
{
    if (!write_losses_any(&t->losses)) {
        return;
    }
    sql_account_losses(t->session, &t->losses);
    for (size_t kind = 0; kind < WRITE_LOSS_WARNED_COUNT; kind++) {
        if (t->losses.of[kind].count == 0) {
            continue;
        }
        struct catalog *catalog = t->backend->catalog(t->backend->self);
        struct buf text = {0};
        write_losses_describe(&t->losses, (enum write_loss_kind)kind, catalog, &text);
        catalog_unref(catalog);
        sql_session_notice(t->session, "WARNING", SQLSTATE_WARNING, "%.*s", (int)text.size,
                           (const char *)text.data);
        buf_deinit(&text);
    }
    t->losses = (struct write_losses){0};
}

void sql_transaction_take_losses(struct sql_transaction *t, struct write_losses *sum)
{
    write_losses_add(sum, &t->losses);
    t->losses = (struct write_losses){0};
}

bool sql_transaction_fail_conflict(struct sql_transaction *t, struct sql_context *c,
                                   const struct err *e)
{
    t->conflicted = true;
    sql_fail(c, SQLSTATE_SERIALIZATION_FAILURE,
             "could not serialize access due to concurrent update: %s", e->text);
    sql_hint(c, "Run the transaction again.");
    return false;
}

static bool has_read(const struct sql_transaction *t)
{
    return t->reads.snapshot != NULL && t->steps.size > 0;
}

/* A key of series and time has no reservation, so a duplicate first shows as a conflict. Replaces
 * that error with the violation, which a new run would meet too. */
static void name_duplicate(struct sql_transaction *t, struct sql_context *c)
{
    const struct sql_error conflict = c->error;
    c->error = (struct sql_error){0};
    if (sql_key_checks_repeat(t, c) || !sqlstate_is(c->error.state, SQLSTATE_UNIQUE_VIOLATION)) {
        c->error = conflict;
    }
}

/* Advances the snapshot to the present, and fails if the steps conflict with a change up to there.
 * 'rechecks' also repeats the key checks, because a concurrent transaction may have taken a unique
 * key in a different row. */
static bool renew_snapshot(struct sql_transaction *t, struct sql_context *c, bool rechecks)
{
    struct tsdb_view *now = sql_transaction_pin_newer(t, c, SQL_ALL_COMMITS);
    if (now == NULL) {
        return false;
    }
    bool ok = sql_transaction_check_conflicts(t, c, now, 0);
    (void)sql_transaction_move_snapshot(t, c, now, true);
    t->reads.is_blind = false;
    if (!ok && t->conflicted && !t->now.has_changes) {
        name_duplicate(t, c);
    } else if (ok && rechecks && !sql_key_checks_repeat(t, c)) {
        t->conflicted = true;
        ok = false;
    }
    sql_transaction_drop_overlay(t);
    return ok;
}

/* Whether deferred DDL follows the transaction's rows. A restore to the transaction's id then
 * continues up to the entry from propose_end(). */
static bool continues(const struct sql_transaction *t)
{
    return t->now.deferred_count > 0 && t->now.rows_first;
}

/* Logs the end marker of a commit that spans several entries. The changes are committed whether or
 * not this succeeds. */
static void propose_end(struct sql_transaction *t)
{
    struct buf body = {0};
    struct err e;
    transaction_put_stamp(&body, &(struct stamp){.id = t->id});
    (void)propose(t, COMMAND_TRANSACTION, buf_bytes(&body), &e);
    buf_deinit(&body);
}

static enum err_code propose_with_stamp(struct sql_transaction *t, struct err *e)
{
    size_t size = t->steps.size;
    const struct stamp stamp = {
        .id = t->id,
        .snapshot = has_read(t) && !sql_transaction_only_appends(t) ? t->reads.floor : 0,
        .continues = continues(t),
        .is_wide = t->now.is_wide,
        .is_later_batch = t->now.is_later_batch};
    struct tsdb_result result = {0};
    struct buf joined = {0};
    sql_transaction_put_counters(t, &t->steps);
    sql_key_checks_put_reservations(t, &t->steps);
    sql_transaction_put_reopenings(t, &joined);
    /* Add the stamp (transaction id and snapshot) only if needed. Without it, plain appends can
     * share a log entry with those of other sessions. */
    if (stamp.id != 0 || stamp.snapshot != 0 || stamp.continues || t->now.has_changes ||
        t->now.has_ordinary_rows || t->steps.size > size || joined.size > 0) {
        transaction_put_stamp(&t->steps, &stamp);
    }
    if (joined.size > 0) {
        buf_put_bytes(&joined, buf_bytes(&t->steps));
    }
    enum err_code code = propose_for(t, COMMAND_TRANSACTION,
                                     buf_bytes(joined.size > 0 ? &joined : &t->steps), &result, e);
    buf_deinit(&joined);
    t->steps.size = size;
    if (code == ERR_OK && stamp.continues && t->id == 0) {
        t->id = result.index;
    }
    return code;
}

static bool propose_checked(struct sql_transaction *t, struct sql_context *c)
{
    struct err e;
    enum err_code code = ERR_STATE;
    for (unsigned attempt = 0; attempt < ATTEMPTS_MAX && code == ERR_STATE; attempt++) {
        if ((attempt > 0 || t->steps.size > PRECHECKED_SIZE) &&
            !renew_snapshot(t, c, attempt > 0)) {
            return false;
        }
        if (attempt > 0) {
            (void)sql_grown_tables_follow(t);
        }
        code = propose_with_stamp(t, &e);
    }
    return code == ERR_OK || (code == ERR_STATE ? sql_transaction_fail_conflict(t, c, &e)
                                                : sql_transaction_fail_commit(t, c, &e));
}

/* Proposes steps that need no check for row conflicts. Only a changed table definition can cause a
 * conflict. */
static bool propose_unchecked(struct sql_transaction *t, struct sql_context *c)
{
    struct err e;
    enum err_code code = propose_with_stamp(t, &e);
    t->conflicted = code == ERR_STATE && t->now.has_versions;
    return code == ERR_OK || sql_transaction_fail_commit(t, c, &e);
}

static bool try_rows(struct sql_transaction *t, struct sql_context *c)
{
    struct bytes steps = buf_bytes(&t->steps);
    struct cursor cursor = cursor_of(steps);
    struct step first;
    struct err e;
    if (steps.size == 0 && t->id == 0) {
        return true;
    }
    bool needs_stamp = t->id != 0 || t->now.has_changes || sql_transaction_may_conflict(t) ||
                       continues(t) || t->closures.count > 0;
    if (needs_stamp) {
        return has_read(t) ? propose_checked(t, c) : propose_unchecked(t, c);
    }
    sql_transaction_drop_snapshot(t);
    if (transaction_next_step(&cursor, &first, &e) == ERR_OK && cursor.size == 0 &&
        first.kind == STEP_WRITE && first.body.size <= LIMIT_MESSAGE_SIZE_MAX) {
        return propose(t, COMMAND_WRITE, first.body, &e) == ERR_OK ||
               sql_transaction_fail_commit(t, c, &e);
    }
    return propose(t, COMMAND_TRANSACTION, steps, &e) == ERR_OK ||
           sql_transaction_fail_commit(t, c, &e);
}

static bool creates_materialized_view(struct sql_transaction *t)
{
    struct catalog *catalog = sql_transaction_definitions(t);
    bool found = false;
    for (size_t i = 0; !found && i < catalog_list_count(catalog, CATALOG_ROLLUPS); i++) {
        const struct table *view = catalog_list_at(catalog, CATALOG_ROLLUPS, i);
        found = sql_transaction_has_created(t, table_relation_id(view));
    }
    catalog_unref(catalog);
    return found;
}

/* Whether the transaction appears to restore a pg_dump script. A dump creates a materialized view
 * before it adds the old rows, in one transaction or in several. */
static bool restores_dump(struct sql_transaction *t, const struct sql_context *c)
{
    return t->steps.size > 0 && client_has(c, CLIENT_ADDS_ROWS_AFTER_VIEWS) &&
           (!t->now.has_changes || creates_materialized_view(t));
}

static bool edits_large_share(const struct sql_transaction *t)
{
    return t->now.undo_rows >= KEPT_SHARE_ROWS_MIN && t->now.undo_rows <= KEPT_SMALL_ROWS_MAX &&
           t->reads.snapshot != NULL &&
           kept_share_is_large(t->reads.snapshot->view, buf_bytes(&t->steps));
}

static bool propose_rows(struct sql_transaction *t, struct sql_context *c)
{
    const struct write_loss followed = t->losses.of[WRITE_LOSS_FOLLOWED];
    bool restores = restores_dump(t, c);
    t->now.is_wide = t->now.is_wide || edits_large_share(t);
    (void)sql_grown_tables_follow(t);
    while (!try_rows(t, c)) {
        if (sqlstate_is(c->error.state, SQLSTATE_SERIALIZATION_FAILURE) && !has_read(t) &&
            sql_grown_tables_follow(t)) {
            c->error = (struct sql_error){0};
            t->conflicted = false;
        } else if (!sql_transaction_await_refused(t, c)) {
            return false;
        }
    }
    if (restores) {
        t->losses.of[WRITE_LOSS_FOLLOWED] = followed;
    }
    return true;
}

uint64_t sql_transaction_id(struct sql_transaction *t, struct sql_context *c, bool reserves)
{
    if (t->id != 0 || !reserves) {
        return t->id;
    }
    struct buf body = {0};
    struct tsdb_result result = {0};
    struct err e;
    transaction_put_stamp(&body, &(struct stamp){.begins = true});
    enum err_code code =
        sql_transaction_send(t, COMMAND_TRANSACTION, buf_bytes(&body), &result, &e);
    buf_deinit(&body);
    if (code == ERR_OK) {
        t->id = result.index;
        sql_transaction_show(t);
    } else {
        sql_fail_with(c, &e);
    }
    return t->id;
}

static bool propose_definition(struct sql_transaction *t, struct sql_context *c,
                               const struct sql_deferred *d)
{
    struct err e;
    enum err_code code = propose(t, d->kind, buf_bytes(&d->body), &e);
    bool drops = d->kind == COMMAND_DROP_TABLE || d->kind == COMMAND_DROP_DATABASE;
    return code == ERR_OK || (drops && code == ERR_NOT_FOUND) ||
           sql_transaction_fail_commit(t, c, &e);
}

/* Validates the row changes before any deferred DDL is proposed, so that a predictable failure does
 * not leave a partial commit. */
static bool check_rows(struct sql_transaction *t, struct sql_context *c)
{
    const struct catalog *catalog = t->deferred.items[t->now.deferred_count - 1].catalog;
    struct err e;
    return transaction_check(catalog, buf_bytes(&t->steps), &e) == ERR_OK ||
           sql_transaction_fail_commit(t, c, &e);
}

/* If part of the commit has taken effect, replaces the error with one that says so. A serialization
 * failure (40001) would invite the client to repeat that part. */
static bool fail_in_part(struct sql_context *c, bool has_rows, size_t definition_count)
{
    if (has_rows || definition_count > 0) {
        struct sql_error cause = c->error;
        c->error = (struct sql_error){0};
        sql_fail(c, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN,
                 "the commit stopped after %s%zu of its deferred DDL statements: %s",
                 has_rows ? "its rows and " : "", definition_count, cause.message);
        sql_hint(c,
                 "Those changes stay. Check the tables, and run the remaining statements again.");
    }
    return false;
}

static bool propose_all(struct sql_transaction *t, struct sql_context *c)
{
    size_t count = t->now.deferred_count;
    bool rows_first = count == 0 || t->now.rows_first;
    if (rows_first ? !propose_rows(t, c) : t->steps.size > 0 && !check_rows(t, c)) {
        return false;
    }
    size_t done = 0;
    while (done < count && propose_definition(t, c, &t->deferred.items[done])) {
        done++;
    }
    if (continues(t) && t->id != 0) {
        propose_end(t);
    }
    if (done < count) {
        return fail_in_part(c, rows_first, done);
    }
    return rows_first || propose_rows(t, c) || fail_in_part(c, false, count);
}

/* Syncs the log, because a standalone node must keep DDL durable at every WAL level, but treats a
 * TRANSACTION command as row data.
 *
 * Then waits until this node has applied the DDL. With an outdated catalog, the next statement
 * would run twice and skip sequence values. */
void sql_transaction_finish_definitions(struct sql_transaction *t)
{
    const struct sql_backend *b = t->backend;
    struct tsdb_view *view = NULL;
    struct err e;
    if (b->sync != NULL && b->sync(b->self, &e) != ERR_OK) {
        sql_session_notice(t->session, "WARNING", SQLSTATE_WARNING,
                           "the DDL is committed, but a crash may still lose it: %s", e.text);
    }
    if (b->pin(b->self, false, &view, &e) == ERR_OK) {
        b->unpin(b->self, view);
    }
}

bool sql_transaction_propose(struct sql_transaction *t, struct sql_context *c)
{
    bool committed = sql_key_checks_run_deferred(t, c, true);
    sql_transaction_drop_overlay(t);
    committed = committed && propose_all(t, c);
    if (committed && t->definitions.steps.size > 0) {
        sql_transaction_finish_definitions(t);
    }
    sql_transaction_drop_snapshot(t);
    return committed;
}
