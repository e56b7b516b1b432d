/* SPDX-License-Identifier: Apache-2.0 */
/* Lets the INSERTs of a pipeline share one lock request (safety-rules.md L9).
 *
 * Such a statement reads nothing, and the transaction already has its table locks. So it never has
 * to run again, and only its key checks can still fail. */
#include "base/check.h"
#include "base/mem.h"
#include "sql/constraints/key_checks.h"
#include "sql/session/sql_session.h"

enum { INSERTS_MAX = 128, LOCKS_MAX = 1024 };

struct postponed_insert {
    size_t response_offset; /* where its command tag begins in the client's output */
    size_t steps_end;
    size_t checks_end;
};

struct sql_postponed {
    size_t count;
    size_t lock_count;
    struct postponed_insert inserts[INSERTS_MAX];
    struct lock locks[LOCKS_MAX];
};

void sql_transaction_allow_postponing(struct sql_transaction *t)
{
    const struct sql_client *client = sql_session_client(t->session);
    t->statement->may_postpone = client->is_pipelining != NULL && t->statement->outer == NULL &&
                                 t->steps.size > 0 &&
                                 (t->postponed != NULL || client->is_pipelining(client->self));
}

static bool can_postpone(const struct sql_transaction *t)
{
    const struct sql_wanted_locks *wanted = &t->statement->wanted;
    size_t lock_count = wanted->count + (t->postponed != NULL ? t->postponed->lock_count : 0);
    return t->statement->may_postpone && wanted->count == wanted->key_count && lock_count > 0 &&
           lock_count <= LOCKS_MAX && t->reads.snapshot != NULL && t->now.deferred_count == 0;
}

bool sql_transaction_postpone(struct sql_transaction *t, struct sql_context *c)
{
    if (!can_postpone(t)) {
        return false;
    }
    const struct sql_client *client = sql_session_client(t->session);
    struct sql_wanted_locks *wanted = &t->statement->wanted;
    if (t->postponed == NULL) {
        t->postponed = mem_zalloc(sizeof *t->postponed);
    }
    struct sql_postponed *p = t->postponed;
    CHECK(p->count < INSERTS_MAX);
    p->inserts[p->count++] =
        (struct postponed_insert){client->hold(client->self), t->steps.size, t->keys.checks.size};
    for (size_t i = 0; i < wanted->count; i++) {
        p->locks[p->lock_count++] = wanted->locks[i];
    }
    wanted->count = wanted->key_count = 0;
    if (p->count == INSERTS_MAX || !client->is_pipelining(client->self)) {
        (void)sql_transaction_settle_postponed(t, c);
    }
    return true;
}

/* Checks a statement's keys while the steps and checks of later statements are hidden. */
static bool check_keys(struct sql_transaction *t, struct sql_context *c,
                       const struct postponed_insert *insert)
{
    size_t steps_size = t->steps.size;
    size_t checks_size = t->keys.checks.size;
    CHECK(insert->steps_end <= steps_size);
    CHECK(insert->checks_end <= checks_size);
    sql_transaction_rewind_overlays(t, insert->steps_end);
    t->steps.size = insert->steps_end;
    t->keys.checks.size = insert->checks_end;
    bool ok = sql_key_checks_run_new(t, c);
    t->steps.size = steps_size;
    t->keys.checks.size = checks_size;
    return ok;
}

bool sql_transaction_settle_postponed(struct sql_transaction *t, struct sql_context *c)
{
    struct sql_postponed *p = t->postponed;
    if (p == NULL) {
        return true;
    }
    struct sql_statement_run *running = t->statement;
    struct sql_statement_run checking = {.start = t->now};
    const struct lock_request request = {p->locks, p->lock_count, LOCK_WAIT, NULL};
    uint64_t index = 0;
    size_t passed = 0;
    t->statement = &checking;
    if (sql_locks_acquire(t->locks, c, &request, NULL, &index) &&
        sql_transaction_see_present(t, c, index)) {
        while (passed < p->count && check_keys(t, c, &p->inserts[passed])) {
            passed++;
        }
    }
    t->statement = running;
    if (running != NULL) { /* its rerun must not undo these checks */
        running->start.checks_done = t->now.checks_done;
        running->start.has_deferred_checks = t->now.has_deferred_checks;
    }
    bool ok = passed == p->count;
    const struct sql_client *client = sql_session_client(t->session);
    client->release(client->self, ok ? SIZE_MAX : p->inserts[passed].response_offset);
    mem_free(p);
    t->postponed = NULL;
    return ok;
}
