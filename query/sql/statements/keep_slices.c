/* SPDX-License-Identifier: Apache-2.0 */
/* Lengthens the periods of a database's tables, a few at a time. */
#include "sql/statements/keep_slices.h"

#include "sql/transaction/relations/relation_steps.h"
#include "tsdb/catalog/history.h"
#include "tsdb/catalog/table_role.h"
#include "tsdb/view.h"

enum {
    SLICE_CUTOFFS = LIMIT_TOMBSTONES / 8,
    SLICE_SIZE = LIMIT_MIB,
    ATTEMPTS_MAX = 8,
    PAUSE_MS = 250,
    WAITS_MAX = 2400, /* ten minutes, besides the time of the checkpoints */
};

struct slicer {
    struct sql_execution *x;
    const char *database;
    const struct keep_clause *keep;
    struct buf steps;       /* of the next slice */
    size_t cutoff_count;    /* that the rest of the change clears, with that slice */
    unsigned attempt_count; /* these two count from the last slice */
    unsigned wait_count;
};

enum slice_action { SLICE_END, SLICE_WAIT, SLICE_COMMIT };

/* 0 stands for ever. */
static uint64_t longer_period(uint64_t a_ms, uint64_t b_ms)
{
    if (a_ms == 0 || b_ms == 0) {
        return 0;
    }
    return a_ms > b_ms ? a_ms : b_ms;
}

/* Returns false if 'wanted' omits a level of 'p'. */
static bool lengthen_levels(struct history_policy *p, const struct history_policy *wanted)
{
    size_t at = 0;
    for (size_t i = 0; i < wanted->level_count && at < p->level_count; i++) {
        struct history_period *level = &p->levels[at];
        if (level->width_ms == wanted->levels[i].width_ms) {
            level->retention_ms =
                longer_period(level->retention_ms, wanted->levels[i].retention_ms);
            at++;
        }
    }
    return at == p->level_count;
}

/* Counts the cutoffs that 't' and its levels lose by these periods, of which none is shorter. */
static size_t count_cutoffs(const struct catalog *c, const struct table *t,
                            const struct history_policy *policy, uint64_t rows_ms)
{
    const struct table *levels[ROLLUP_LEVELS_MAX];
    size_t level_count = history_levels_of(c, t, levels);
    size_t count = t->time_floor > INT64_MIN && rows_ms != t->retention_ms ? 1 : 0;
    for (size_t i = 0; i < level_count; i++) {
        bool is_longer = history_policy_retention(policy, i, rows_ms) != levels[i]->retention_ms;
        count += levels[i]->time_floor > INT64_MIN && is_longer ? 1 : 0;
    }
    return count;
}

/* Like the command for the whole database, the step takes no lock. It is refused if 't' has changed. */
static void add_step(struct slicer *s, const struct table *t, const struct history_policy *policy,
                     uint64_t rows_ms)
{
    struct table *longer = table_copy(t);
    longer->version++;
    longer->retention_ms = rows_ms;
    longer->declared.history = *policy;
    if (longer->retention_start_ms < keep_start_ms(s->x->context)) {
        longer->retention_start_ms = keep_start_ms(s->x->context);
    }
    if (!sql_relation_finish(s->x, longer)) {
        table_unref(longer);
        return;
    }
    struct buf encoded = {0};
    struct buf body = {0};
    table_encode(longer, &encoded);
    table_unref(longer);
    definition_step_put(&body, &(struct definition_step){.database = bytes_str(t->database),
                                                         .table = bytes_str(t->name),
                                                         .removed_id = t->id,
                                                         .removed_version = t->version,
                                                         .added = buf_bytes(&encoded)});
    transaction_put_step(&s->steps, &(struct step){STEP_DEFINITION, buf_bytes(&body)});
    buf_deinit(&body);
    buf_deinit(&encoded);
}

static enum slice_action plan_slice(struct slicer *s, const struct version *v)
{
    buf_reset(&s->steps);
    s->cutoff_count = 0;
    const struct table *t = NULL;
    for (size_t at = 0; (t = catalog_next(v->catalog, TABLES_LISTED, s->database, &at)) != NULL;) {
        if (!history_follows_database(t)) {
            continue;
        }
        struct history_policy policy = t->declared.history;
        if (!lengthen_levels(&policy, &s->keep->policy)) {
            return SLICE_END;
        }
        uint64_t rows_ms = longer_period(t->retention_ms, s->keep->rows_ms);
        size_t count = count_cutoffs(v->catalog, t, &policy, rows_ms);
        if (count > 0 && s->cutoff_count < SLICE_CUTOFFS && s->steps.size < SLICE_SIZE) {
            add_step(s, t, &policy, rows_ms);
        }
        s->cutoff_count += count;
    }
    /* The last entry leaves some tombstones to the deletes of other sessions. */
    if (sql_failed(s->x->context) || s->cutoff_count <= SLICE_CUTOFFS ||
        s->cutoff_count + tombstones_count(v->tombstones) <= LIMIT_TOMBSTONES - SLICE_CUTOFFS) {
        return SLICE_END;
    }
    return tombstones_are_many(v->tombstones) ? SLICE_WAIT : SLICE_COMMIT;
}

static void commit_slice(struct slicer *s)
{
    struct sql_execution *x = s->x;
    struct tsdb_result result;
    struct err e;
    transaction_put_stamp(&s->steps, &(struct stamp){0});
    enum err_code code = sql_transaction_send(x->transaction, COMMAND_TRANSACTION,
                                              buf_bytes(&s->steps), &result, &e);
    if (code == ERR_OK) {
        s->attempt_count = 0;
        s->wait_count = 0;
    } else if (code != ERR_STATE || ++s->attempt_count == ATTEMPTS_MAX) {
        (void)sql_transaction_fail_commit(x->transaction, x->context, &e);
    }
}

/* While there are many tombstones, each checkpoint compacts a part that one of them concerns. */
static void await_compaction(struct slicer *s)
{
    const struct sql_backend *b = s->x->backend;
    struct err e;
    if (s->wait_count == 0) {
        sql_session_notice(
            s->x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
            "KEEP waits until expired rows have left the disk; %zu tables and levels remain",
            s->cutoff_count);
    }
    if (++s->wait_count > WAITS_MAX) {
        sql_fail(s->x->context, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                 "KEEP cannot go on, because deleted and expired rows do not leave the disk: run "
                 "VACUUM (COLD)");
    } else if (b->checkpoint(b->self, &e) != ERR_OK) {
        sql_fail_with(s->x->context, &e);
    } else if (b->pause != NULL) {
        b->pause(b->self, PAUSE_MS);
    }
}

bool keep_slices_commit(struct sql_execution *x, const char *database, const struct keep_clause *k)
{
    if (k->drops || !sql_transaction_is_fresh(x->transaction)) {
        return true;
    }
    const struct sql_backend *b = x->backend;
    struct slicer s = {.x = x, .database = database, .keep = k};
    for (enum slice_action action = SLICE_WAIT; action != SLICE_END && sql_continue(x->context);) {
        struct tsdb_view *v = NULL;
        struct err e;
        if (b->pin(b->self, false, &v, &e) != ERR_OK) {
            sql_fail_with(x->context, &e);
            break;
        }
        action = plan_slice(&s, v->version);
        b->unpin(b->self, v);
        if (action == SLICE_COMMIT) {
            commit_slice(&s);
        } else if (action == SLICE_WAIT) {
            await_compaction(&s);
        }
    }
    buf_deinit(&s.steps);
    if (sql_failed(x->context)) {
        sql_hint(x->context,
                 "Some tables may have their longer periods already. Run the statement again.");
    }
    return !sql_failed(x->context);
}
