/* SPDX-License-Identifier: Apache-2.0 */
/* Allocates row ids and sequence values. Allocation goes through the log, so no two nodes get the
 * same value, and a rollback does not return values. For a relation that it has created or
 * restarted, the transaction keeps a private counter, which its commit publishes. It first closes a
 * shared sequence to other sessions, which then wait until the transaction ends. */
#include <inttypes.h>

#include "base/mem.h"
#include "sql/access/sql_rights.h"
#include "sql/core/sql_guard.h"
#include "sql/session/sql_row_ids.h"
#include "sql/sql.h"
#include "sql/transaction/sql_relations.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/view.h"

/* Limit on attempts; each retry follows an ALTER SEQUENCE by another session. */
enum { ATTEMPTS_MAX = 1000 };

static struct sql_own_counter *find_own(const struct sql_transaction *t, uint64_t table_id)
{
    for (size_t i = t->now.counter_count; i-- > 0;) {
        if (t->counters.items[i].table_id == table_id) {
            return &t->counters.items[i];
        }
    }
    return sql_temporary_counter(t, table_id);
}

static void add_own(struct sql_transaction *t, const struct table *relation, struct counter counter,
                    bool is_new)
{
    t->counters.items = mem_grow(t->counters.items, &t->counters.capacity, t->now.counter_count + 1,
                                 sizeof *t->counters.items);
    t->counters.items[t->now.counter_count++] = (struct sql_own_counter){
        relation->id, counter, table_is_sequence(relation), is_new, table_is_temporary(relation)};
}

void sql_transaction_own_counter(struct sql_transaction *t, const struct table *relation)
{
    if (find_own(t, relation->id) == NULL) {
        add_own(t, relation, counters_get(NULL, relation), relation->declared.origin_id == 0);
    }
}

bool sql_transaction_has_created(const struct sql_transaction *t, uint64_t relation_id)
{
    const struct sql_own_counter *own = find_own(t, relation_id);
    return own != NULL && own->is_new;
}

/* Whether both give the same values from the same counter. */
static bool sequence_options_equal(const struct sequence_options *a,
                                   const struct sequence_options *b)
{
    return a->increment == b->increment && a->minimum == b->minimum && a->maximum == b->maximum &&
           a->cycles == b->cycles;
}

/* NULL: no table owns the sequence. */
static const struct table *owner_of(const struct sql_context *c, const struct table *sequence)
{
    const struct declarations *d = &sequence->declared;
    return d->dependency_count > 0 ? catalog_relation(c->catalog, d->dependencies[0].relation_id)
                                   : NULL;
}

/* Closes the sequence to other sessions. The right to define its owning table is also
 * sufficient. */
static bool close_sequence(struct sql_transaction *t, struct sql_context *c,
                           const struct table *sequence)
{
    const struct table *before = t->statement->parent;
    if ((sql_rights_on(c->settings, sequence->database, sequence->name) & ACCESS_DEFINE) == 0) {
        t->statement->parent = owner_of(c, sequence);
    }
    bool ok = sql_transaction_close_table(t, c, sequence);
    t->statement->parent = before;
    return ok;
}

bool sql_transaction_follow_sequence(struct sql_transaction *t, struct sql_context *c,
                                     const struct table *before, const struct table *after)
{
    if (find_own(t, after->id) != NULL ||
        sequence_options_equal(&before->declared.sequence, &after->declared.sequence)) {
        return true;
    }
    if (!close_sequence(t, c, before)) {
        return false;
    }
    struct tsdb_view *now = sql_transaction_pin_newer(t, c, 0);
    if (now != NULL) {
        add_own(t, after, counters_get(now->version->counters, before), false);
        t->backend->unpin(t->backend->self, now);
    }
    return now != NULL;
}

/* Only sequences need a step. A row id counter advances automatically when the rows are applied. */
void sql_transaction_put_counters(const struct sql_transaction *t, struct buf *steps)
{
    struct buf body = {0};
    for (size_t i = 0; i < t->now.counter_count; i++) {
        const struct sql_own_counter *own = &t->counters.items[i];
        if (own->is_sequence && !own->is_temporary) {
            buf_reset(&body);
            table_control_put(&body, &(struct table_control){.action = CONTROL_SET_COUNTER,
                                                             .table_id = own->table_id,
                                                             .value = own->counter.value,
                                                             .is_used = own->counter.is_used});
            transaction_put_step(steps, &(struct step){STEP_CONTROL, buf_bytes(&body)});
        }
    }
    buf_deinit(&body);
}

static bool fail_control(struct sql_transaction *t, struct sql_context *c, const struct err *e)
{
    return e->code == ERR_STATE ? sql_transaction_ask_rerun(t, c, e->text)
                                : sql_locks_fail_with(t->locks, c, e);
}

/* --- row ids --- */

uint64_t sql_transaction_take_row_ids(struct sql_transaction *t, struct sql_context *c,
                                      const struct table *table, uint64_t count, int64_t *first)
{
    struct sql_own_counter *own = find_own(t, table->id);
    if (own != NULL) {
        *first = own->counter.value + (own->counter.is_used ? 1 : 0);
        own->counter = (struct counter){*first + (int64_t)count - 1, true};
        return count;
    }
    if (table_is_temporary(table)) { /* a batch has committed, and ON COMMIT DROP has run */
        (void)sql_temporary_fail_dropped(c, table);
        return 0;
    }
    struct sql_row_ids *shared = t->backend->row_ids;
    uint64_t taken = shared != NULL ? sql_row_ids_take(shared, table->id, count, first) : 0;
    if (taken > 0) {
        return taken;
    }
    const struct table *authority =
        t->statement != NULL && t->statement->parent != NULL ? t->statement->parent : table;
    const struct table_control k = {.database = bytes_str(authority->database),
                                    .table = bytes_str(authority->name),
                                    .action = CONTROL_DRAW,
                                    .table_id = table->id,
                                    .count = (count + ROW_IDS_PER_SERIES - 1) / ROW_IDS_PER_SERIES *
                                             ROW_IDS_PER_SERIES};
    struct tsdb_result result;
    struct err e;
    if (sql_transaction_control(t, &k, &result, &e) != ERR_OK) {
        (void)fail_control(t, c, &e);
        return 0;
    }
    *first = (int64_t)result.rows;
    if (shared != NULL && k.count > count) {
        sql_row_ids_give(shared, table->id, *first + (int64_t)count, k.count - count);
    }
    return count;
}

/* --- sequences --- */

static bool fail_at_end(struct sql_context *c, const struct table *sequence)
{
    const struct sequence_options *s = &sequence->declared.sequence;
    sql_fail(c, SQLSTATE_SEQUENCE_GENERATOR_LIMIT_EXCEEDED,
             "nextval: reached %s value of sequence \"%s\" (%" PRId64 ")",
             s->increment > 0 ? "maximum" : "minimum", sequence->name,
             s->increment > 0 ? s->maximum : s->minimum);
    return false;
}

/* A command for the counter of a sequence. */
struct sequence_call {
    struct table_control control;
    struct sql_drawn *drawn; /* the result of a draw */
};

/* Proposes the counter command against the committed definition 'shared'. Returns false without
 * failing the statement if the sequence has been altered or closed. */
static bool try_control(struct sql_transaction *t, struct sql_context *c,
                        const struct table *shared, struct sequence_call *call, struct err *e)
{
    struct table_control *k = &call->control;
    const struct sequence_options *s = &shared->declared.sequence;
    if (k->action == CONTROL_SET_COUNTER && (k->value < s->minimum || k->value > s->maximum)) {
        return sql_transaction_ask_rerun(t, c, "the bounds of the sequence were altered");
    }
    struct tsdb_result result;
    k->table_version = shared->version;
    enum err_code code = sql_transaction_control(t, k, &result, e);
    if (code == ERR_OK && k->action == CONTROL_DRAW) {
        struct counter from = {(int64_t)result.rows, false};
        call->drawn->count = counter_draw(&from, shared, k->count, &call->drawn->first);
        call->drawn->increment = s->increment;
    } else if (code == ERR_RANGE) {
        (void)fail_at_end(c, shared);
    } else if (code != ERR_OK && code != ERR_STATE && code != ERR_FULL) {
        sql_locks_fail_with(t->locks, c, e);
    }
    return code == ERR_OK;
}

static bool catch_up(struct sql_transaction *t, struct sql_context *c)
{
    struct tsdb_view *view = sql_transaction_pin_newer(t, c, SQL_ALL_COMMITS);
    if (view != NULL) {
        t->backend->unpin(t->backend->self, view);
    }
    return view != NULL;
}

/* Runs a counter command, with retries. Sequences ignore snapshots, so the command uses the
 * definition that this node has applied, and takes no lock. If it is refused, the node catches up,
 * waits for any session that has closed the sequence, and retries with the new definition. */
static bool repeat_control(struct sql_transaction *t, struct sql_context *c,
                           struct sequence_call *call)
{
    struct catalog *refused = NULL; /* the catalog under which the last attempt was made */
    struct err e = {0};
    bool is_done = false;
    for (unsigned attempt = 0; !is_done && !sql_failed(c); attempt++) {
        struct catalog *applied = t->backend->catalog(t->backend->self);
        const struct table *shared = catalog_table_of_id(applied, call->control.table_id);
        if (shared == NULL || attempt == ATTEMPTS_MAX) {
            (void)sql_transaction_ask_rerun(t, c, "the sequence was altered or dropped");
        } else if (sql_transaction_await_closure(t, c, shared) || sql_failed(c)) {
            /* The next round reads the definition again. */
        } else if (applied == refused) {
            (void)fail_control(t, c, &e);
        } else {
            catalog_unref(refused);
            refused = catalog_ref(applied);
            is_done = try_control(t, c, shared, call, &e);
            if (!is_done && !sql_failed(c)) {
                (void)catch_up(t, c);
            }
        }
        catalog_unref(applied);
    }
    catalog_unref(refused);
    return is_done;
}

static bool control_sequence(struct sql_transaction *t, struct sql_context *c,
                             const struct table *sequence, struct sequence_call *call)
{
    /* The temporary sequence was dropped while a cursor still used it. */
    if (table_is_temporary(sequence)) {
        return sql_temporary_fail_dropped(c, sequence);
    }
    const struct table *owner = owner_of(c, sequence);
    struct table_control *k = &call->control;
    bool by_owner =
        owner != NULL && k->action == CONTROL_DRAW &&
        sql_rights_on(c->settings, owner->database, owner->name) != 0 &&
        (sql_rights_on(c->settings, sequence->database, sequence->name) & ACCESS_UPDATE) == 0;
    k->database = bytes_str(sequence->database);
    k->table = bytes_str(by_owner ? owner->name : sequence->name);
    k->table_id = sequence->id;
    bool was_paused = sql_guard_pause();
    bool ok = repeat_control(t, c, call);
    sql_guard_resume(was_paused);
    return ok;
}

bool sql_sequence_draw(struct sql_transaction *t, struct sql_context *c,
                       const struct table *sequence, uint64_t count, struct sql_drawn *out)
{
    struct sql_own_counter *own = find_own(t, sequence->id);
    if (own != NULL) {
        out->count = counter_draw(&own->counter, sequence, count, &out->first);
        out->increment = sequence->declared.sequence.increment;
        return out->count > 0 || fail_at_end(c, sequence);
    }
    struct sequence_call call = {{.action = CONTROL_DRAW, .count = count}, out};
    return control_sequence(t, c, sequence, &call);
}

bool sql_sequence_set(struct sql_transaction *t, struct sql_context *c,
                      const struct table *sequence, struct counter counter, bool restarts)
{
    struct sql_own_counter *own = find_own(t, sequence->id);
    if (restarts) {
        if (own == NULL && !close_sequence(t, c, sequence)) {
            return false;
        }
        add_own(t, sequence, counter, own != NULL && own->is_new);
        return true;
    }
    if (own != NULL) {
        own->counter = counter;
        return true;
    }
    struct sequence_call call = {.control = {.action = CONTROL_SET_COUNTER,
                                             .value = counter.value,
                                             .is_used = counter.is_used}};
    return control_sequence(t, c, sequence, &call);
}

struct counter sql_sequence_get(const struct sql_transaction *t, const struct tsdb_view *view,
                                const struct table *sequence)
{
    const struct sql_own_counter *own = t != NULL ? find_own(t, sequence->id) : NULL;
    return own != NULL ? own->counter : counters_get(view->version->counters, sequence);
}

struct counter sql_sequence_get_newest(struct sql_transaction *t, struct sql_context *c,
                                       const struct tsdb_view *view, const struct table *sequence)
{
    struct tsdb_view *now = t != NULL ? sql_transaction_pin_newer(t, c, 0) : NULL;
    bool exists = now != NULL && catalog_table_of_id(sql_view_catalog(now), sequence->id) != NULL;
    struct counter counter = sql_sequence_get(t, exists ? now : view, sequence);
    if (now != NULL) {
        t->backend->unpin(t->backend->self, now);
    }
    return counter;
}
