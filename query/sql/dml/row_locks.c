/* SPDX-License-Identifier: Apache-2.0 */
/* Takes the row locks of FOR UPDATE and the other locking clauses (sql/planner/row_locking.h).
 *
 * In a table that is stored by time, the rows of one series and time share a lock. */
#include "base/check.h"
#include "base/mem.h"
#include "base/text/digits.h"
#include "sql/core/sql_guard.h"
#include "sql/dml/row_changes.h"
#include "sql/planner/row_locking.h"
#include "sql/sql.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/catalog/series.h"
#include "tsdb/transaction/conflicts.h"

struct lock_list {
    struct lock *items;
    size_t count;
    size_t capacity;
};

struct selected_row {
    uint64_t table_id;
    struct bytes series; /* the series key; empty in a table with row ids */
    /* [first, last]: the stored times that map to the row's SQL time, or its row id. */
    int64_t first;
    int64_t last;
};

struct sql_row_locks {
    struct sql_list selected; /* struct selected_row, in the execution's arena */
    struct lock_list tried[LOCK_SKIP + 1];
    /* Struct lock of each row that SKIP LOCKED skips, in the execution's arena. */
    struct index_map skipped;
};

static void add_lock(struct lock_list *l, struct lock lock)
{
    l->items = mem_grow(l->items, &l->capacity, l->count + 1, sizeof *l->items);
    l->items[l->count++] = lock;
}

void sql_row_locks_reset(struct sql_row_locks *r)
{
    if (r != NULL) {
        r->selected.count = 0;
        r->tried[LOCK_NOWAIT].count = r->tried[LOCK_SKIP].count = 0;
    }
}

void sql_row_locks_close(struct sql_row_locks *r)
{
    if (r != NULL) {
        mem_free(r->tried[LOCK_NOWAIT].items);
        mem_free(r->tried[LOCK_SKIP].items);
        index_map_deinit(&r->skipped);
        mem_free(r);
    }
}

uint64_t sql_row_lock_key(const struct table *table, int64_t time, uint64_t series_hash)
{
    return table_has_row_ids(table) ? (uint64_t)time : (uint64_t)time ^ series_hash;
}

/* --- while the query runs --- */

static uint64_t hash_of(const struct lock *lock)
{
    return (lock->key + lock->scope) * UINT64_C(0x9e3779b97f4a7c15);
}

static bool is_same_row(const void *item, const void *key)
{
    const struct lock *a = item;
    const struct lock *b = key;
    return a->key == b->key && a->scope == b->scope;
}

static struct selected_row read_row(struct sql_call *call, const struct table *table)
{
    if (table_has_row_ids(table)) {
        return (struct selected_row){table->id, {0}, call->args[1].integer, call->args[1].integer};
    }
    const struct sql_array *key = call->args[1].array;
    struct sql_vector *columns = sql_new(call->arena, key->count, sizeof *columns);
    for (size_t i = 0; i < key->count; i++) {
        columns[i] = (struct sql_vector){&key->values[i], &key->nulls[i]};
    }
    struct sql_tag_encoder tags;
    bool was_paused = sql_guard_pause();
    sql_tag_encoder_init(&tags, call->arena, table);
    struct bytes series = *sql_text(call->arena, sql_tag_encoder_key(&tags, columns + 1, 0)).text;
    sql_tag_encoder_deinit(&tags);
    sql_guard_resume(was_paused);
    int64_t time = key->values[0].integer;
    return (struct selected_row){table->id, series, sql_first_stored_time(table, time),
                                 sql_last_stored_time(table, time)};
}

/* Decodes the arguments of a row-locking call into table, row and lock. Returns the transaction, or
 * NULL after an error. */
static struct sql_transaction *read_call(struct sql_call *call, const struct table **table,
                                         struct selected_row *row, struct lock *lock)
{
    struct sql_transaction *t = sql_context_transaction(call->context);
    *table = catalog_table_of_id(call->context->catalog, (uint64_t)call->args[0].integer);
    if (t == NULL || t->statement == NULL || *table == NULL) {
        sql_fail(call->context, SQLSTATE_FEATURE_NOT_SUPPORTED, "rows cannot be locked here");
        return NULL;
    }
    bool is_shared = (call->args[2].integer & SQL_ROW_LOCK_SHARED) != 0;
    *row = read_row(call, *table);
    *lock = (struct lock){sql_row_lock_key(*table, row->first, series_key_hash(row->series)),
                          (uint32_t)table_relation_id(*table), LOCK_SPACE_ROW,
                          is_shared ? LOCK_SHARE : LOCK_EXCLUSIVE};
    return t;
}

static bool lock_row(struct sql_call *call)
{
    const struct table *table = NULL;
    struct lock lock;
    struct selected_row row;
    struct sql_transaction *t = read_call(call, &table, &row, &lock);
    call->result.integer = 1;
    if (t == NULL || sql_transaction_has_created(t, lock.scope) ||
        sql_locks_holds(t->locks, lock)) {
        return t != NULL;
    }
    struct sql_statement_run *s = t->statement;
    int64_t manner = call->args[2].integer;
    if (s->row_locks == NULL) {
        s->row_locks = mem_zalloc(sizeof *s->row_locks);
    }
    sql_transaction_want_table(t, table, LOCK_ROW_SHARE);
    if ((manner & (SQL_ROW_LOCK_SKIPS | SQL_ROW_LOCK_NEVER_WAITS)) != 0) {
        add_lock(&s->row_locks->tried[(manner & SQL_ROW_LOCK_SKIPS) != 0 ? LOCK_SKIP : LOCK_NOWAIT],
                 lock);
    } else {
        sql_transaction_want_lock(t, lock);
    }
    struct sql_arena *a = s->execution->arena;
    row.series = *sql_text(a, row.series).text;
    sql_list_add(a, &s->row_locks->selected, memcpy(sql_take(a, sizeof row), &row, sizeof row));
    return true;
}

static bool is_not_skipped(struct sql_call *call)
{
    const struct table *table = NULL;
    struct lock lock;
    struct selected_row row;
    struct sql_transaction *t = read_call(call, &table, &row, &lock);
    const struct sql_row_locks *r = t != NULL ? t->statement->row_locks : NULL;
    call->result.integer =
        r == NULL || index_map_find(&r->skipped, hash_of(&lock), is_same_row, &lock) == NULL;
    return t != NULL;
}

const struct sql_function sql_lock_row = {"lock_row",
                                          SQL_BOOL,
                                          {SQL_INT8, SQL_ANY, SQL_INT8},
                                          .call = lock_row,
                                          .flags = SQL_VOLATILE | SQL_EFFECTS};
const struct sql_function sql_row_is_not_skipped = {"is_not_skipped",
                                                    SQL_BOOL,
                                                    {SQL_INT8, SQL_ANY, SQL_INT8},
                                                    .call = is_not_skipped,
                                                    .flags = SQL_VOLATILE};

/* --- after the query has run --- */

static bool try_locks(struct sql_transaction *t, struct sql_context *c, enum lock_policy policy,
                      uint64_t *index)
{
    struct sql_statement_run *s = t->statement;
    struct lock_list *l = &s->row_locks->tried[policy];
    if (l->count == 0) {
        return true;
    }
    bool *granted = mem_array(l->count, sizeof *granted);
    bool ok = sql_locks_acquire(
        t->locks, c, &(struct lock_request){l->items, l->count, policy, granted}, NULL, index);
    for (size_t i = 0; ok && policy == LOCK_SKIP && i < l->count; i++) {
        if (!granted[i]) {
            struct lock *skipped = sql_take(s->execution->arena, sizeof *skipped);
            *skipped = l->items[i];
            index_map_put(&s->row_locks->skipped, hash_of(skipped), skipped);
            s->has_skipped = true;
        }
    }
    mem_free(granted);
    l->count = 0;
    return ok;
}

bool sql_row_locks_try(struct sql_transaction *t, struct sql_context *c, uint64_t *index)
{
    return t->statement->row_locks == NULL ||
           (try_locks(t, c, LOCK_NOWAIT, index) && try_locks(t, c, LOCK_SKIP, index));
}

static void put_series_of_id(const struct table *table, int64_t row_id, struct buf *body)
{
    uint8_t digits[DIGITS_SIZE];
    struct buf stored = {0};
    struct buf key = {0};
    struct bytes block = bytes_of(digits, digits_of_integer(row_id / ROW_IDS_PER_SERIES, digits));
    enum err_code code = value_parse_tag(VALUE_INT64, 0, block, &stored, NULL);
    CHECK(code == ERR_OK);
    tags_put(&key, table->tags[0].id, buf_bytes(&stored));
    transaction_put_key(body, buf_bytes(&key));
    buf_deinit(&stored);
    buf_deinit(&key);
}

/* Appends a made-up delete step for the row. The row has changed exactly if that step would
 * conflict. */
static void put_delete(const struct table *table, const struct selected_row *row, struct buf *steps)
{
    struct buf body = {0};
    if (table_has_row_ids(table)) {
        put_series_of_id(table, row->first, &body);
    } else {
        transaction_put_key(&body, row->series);
    }
    transaction_put_change(&body, &(struct series_change){.database = bytes_str(table->database),
                                                          .table = bytes_str(table->name),
                                                          .first = row->first,
                                                          .last = row->last});
    transaction_put_step(steps, &(struct step){STEP_DELETE, buf_bytes(&body)});
    buf_deinit(&body);
}

bool sql_row_locks_check(struct sql_transaction *t, struct sql_context *c,
                         const struct tsdb_view *now)
{
    const struct sql_row_locks *r = t->statement->row_locks;
    const struct table *table = NULL;
    struct buf steps = {0};
    for (size_t i = 0; r != NULL && i < r->selected.count; i++) {
        const struct selected_row *row = r->selected.items[i];
        table = table != NULL && table->id == row->table_id
                    ? table
                    : catalog_table_of_id(sql_view_catalog(now), row->table_id);
        if (table != NULL) {
            put_delete(table, row, &steps);
        }
    }
    bool conflicts = false;
    struct err e;
    enum err_code code =
        steps.size == 0
            ? ERR_OK
            : conflicts_check_between(&(struct conflict_search){.before = t->reads.snapshot->view,
                                                                .now = now,
                                                                .steps = buf_bytes(&steps)},
                                      &conflicts, &e);
    buf_deinit(&steps);
    return code == ERR_OK ||
           (conflicts ? sql_transaction_ask_rerun(t, c, e.text) : sql_fail_with(c, &e));
}
