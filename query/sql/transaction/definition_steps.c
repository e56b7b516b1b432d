/* SPDX-License-Identifier: Apache-2.0 */
/* Records DDL as steps of a transaction, and computes the catalog that results
 * from them.
 *
 * The underlying catalog changes when the snapshot advances, so the steps are then replayed on it.
 * The last result is cached, and a new step only extends it. */
#include "sql/transaction/transaction_state.h"

enum { RESERVED_IDS_MAX = 64 };

void sql_transaction_forget_defined(struct sql_transaction *t)
{
    step_walk_end(&t->definitions.walk);
    catalog_unref(t->definitions.base);
    t->definitions.base = NULL;
}

static void replay_on(struct sql_transaction *t, struct catalog *base)
{
    if (t->definitions.base == base) {
        return;
    }
    const struct sql_backend *b = t->backend;
    struct access *access = b->access != NULL ? b->access(b->self, NULL) : NULL;
    sql_transaction_forget_defined(t);
    t->definitions.base = catalog_ref(base);
    t->definitions.walk = step_walk_begin(base, access, 1);
    t->definitions.walk.is_lenient = true;
    access_unref(access);
    struct cursor steps = cursor_of(buf_bytes(&t->definitions.steps));
    struct step step;
    while (steps.size > 0 && step_walk_next(&t->definitions.walk, &steps, &step, NULL) == ERR_OK) {
        /* Stop at the first failing step. The commit will report the same error. */
    }
}

struct catalog *sql_transaction_defined_on(struct sql_transaction *t, struct catalog *base)
{
    if (t->definitions.steps.size == 0) {
        return base;
    }
    replay_on(t, base);
    return t->definitions.walk.catalog;
}

/* Switches the transaction to the node's latest applied catalog, and returns it (borrowed), or NULL
 * on error. An overlay needs a catalog that is at least as new as its snapshot and has the objects
 * that the DDL relies on. */
static struct catalog *catch_up(struct sql_transaction *t, struct sql_context *c)
{
    if (t->reads.snapshot == NULL && !sql_transaction_pin(t, c, false)) {
        return NULL;
    }
    struct catalog *applied = t->backend->catalog(t->backend->self);
    const struct catalog *have = sql_transaction_base_catalog(t);
    if (applied == have) {
        catalog_unref(applied);
    } else {
        sql_transaction_use_catalog(t, applied);
    }
    return applied;
}

bool sql_transaction_add_definition(struct sql_transaction *t, struct sql_context *c,
                                    const struct definition_step *d, struct err *refusal)
{
    if (t->now.definition_count == SQL_DEFERRED_DEFINITIONS_MAX) {
        return sql_fail(c, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                        "at most %d DDL statements may wait for one commit",
                        SQL_DEFERRED_DEFINITIONS_MAX);
    }
    struct catalog *base = catch_up(t, c);
    if (base == NULL) {
        return false;
    }
    replay_on(t, base);
    struct buf body = {0};
    struct step step = {STEP_DEFINITION, {0}};
    size_t start = t->definitions.steps.size;
    definition_step_put(&body, d);
    step.body = buf_bytes(&body);
    transaction_put_step(&t->definitions.steps, &step);
    struct cursor added =
        cursor_of(bytes_of(t->definitions.steps.data + start, t->definitions.steps.size - start));
    bool ok = step_walk_next(&t->definitions.walk, &added, &step, refusal) == ERR_OK &&
              sql_transaction_add_step(t, c, NULL, STEP_DEFINITION, &body);
    buf_deinit(&body);
    if (!ok) {
        t->definitions.steps.size = start;
        sql_transaction_forget_defined(t);
        return false;
    }
    t->now.definition_count++;
    t->now.definitions_size = t->definitions.steps.size;
    t->now.definitions_end = t->steps.size;
    return true;
}

/* Each reservation of table ids changes the catalog, so a transaction reserves them in growing
 * batches. */
uint64_t sql_transaction_new_table_id(struct sql_transaction *t, struct sql_context *c)
{
    if (t->definitions.id_next == t->definitions.id_end) {
        uint64_t count = t->definitions.id_total < RESERVED_IDS_MAX ? t->definitions.id_total + 1
                                                                    : RESERVED_IDS_MAX;
        const struct table_control k = {.action = CONTROL_RESERVE_TABLE_IDS, .count = count};
        struct tsdb_result result;
        struct err e;
        if (sql_transaction_control(t, &k, &result, &e) != ERR_OK) {
            sql_fail_with(c, &e);
            return 0;
        }
        t->definitions.id_next = result.rows;
        t->definitions.id_end = result.rows + count;
        t->definitions.id_total += count;
    }
    return t->definitions.id_next++;
}
