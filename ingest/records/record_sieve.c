/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the rows that violate constraints or limits of series in one pass, without storing any row.
 *
 * The rules of a table (row_rules.h) report each row that fails a check, and the keys of each row.
 * The rows are then judged in order. A unique key must be neither in the snapshot nor in an earlier
 * row that has passed. The parent row of a foreign key must be in the snapshot.
 *
 * This dry run, called the sieve, only reduces the number of retries. The rows that pass are
 * written with all checks afterwards, so it may let a bad row pass, but must never refuse a good
 * one. A row whose parent may come with the same records is therefore left undecided, and its keys
 * do not count against later rows. */
#include "base/hash.h"
#include "ingest/records/record_parts.h"
#include "sql/constraints/key_checks.h"
#include "sql/core/sql_stop.h"
#include "sql/dml/row_rules.h"
#include "sql/executor/scan/scans.h"
#include "tsdb/query/key_lookup.h"

/* The stored keys of one unique constraint. */
struct stored_keys {
    const struct constraint *unique;
    struct key_fields fields;
    struct key_lookup *lookup;
};

struct record_sieve {
    struct sql_violations violations; /* must be the first member */
    struct sql_execution *x;
    struct sql_records *records;
    struct record_series *series;
    struct sql_list rows;    /* the rows of the write request being checked */
    struct sql_list tables;  /* the tables that this batch writes to */
    struct sql_list lookups; /* struct stored_keys */
    struct index_map added; /* struct sql_key_check: the unique keys of the rows that have passed */
};

/* Rejects the record that caused the context's error, at most once per row. The remaining records
 * form a different row, which this pass has not checked. */
static void refuse(struct record_sieve *s, struct record_entry *row)
{
    struct sql_context *c = s->x->context;
    if (!row->is_blamed) {
        sql_record_blame(s->records, c->catalog, c->settings->database, row, &c->error);
    }
    row->is_blamed = true;
    c->error = (struct sql_error){0};
}

static void take_error(struct sql_violations *v, size_t row)
{
    struct record_sieve *s = (struct record_sieve *)v;
    refuse(s, s->rows.items[row]);
}

static void take_key(struct sql_violations *v, size_t row, const struct sql_key_check *check)
{
    struct record_sieve *s = (struct record_sieve *)v;
    struct sql_arena *a = s->x->arena;
    struct record_entry *entry = s->rows.items[row];
    struct sql_key_check *copy = sql_take(a, sizeof *copy);
    *copy = *check;
    copy->key = bytes_of(sql_string(a, check->key), check->key.size);
    sql_list_add(a, &entry->keys, copy);
}

struct record_sieve *sql_record_sieve_open(struct sql_execution *x, struct sql_records *records)
{
    struct record_sieve *s = sql_new(x->arena, 1, sizeof *s);
    s->violations = (struct sql_violations){take_error, take_key};
    s->x = x;
    s->records = records;
    s->series = sql_record_series_open(x, records->series_limits);
    return s;
}

static bool gets_rows(const struct record_sieve *s, const struct table *table)
{
    for (uint32_t i = 0; i < s->tables.count; i++) {
        if (s->tables.items[i] == table) {
            return true;
        }
    }
    return false;
}

bool sql_record_sieve_take(struct record_sieve *s, const struct table *table, struct bytes request,
                           struct sql_list rows)
{
    if (!gets_rows(s, table)) {
        sql_list_add(s->x->arena, &s->tables, (void *)(uintptr_t)table);
    }
    s->rows = rows;
    return sql_row_rules_sift(s->x->transaction, s->x->context, request, &s->violations) &&
           sql_record_series_take(s->series, table, request, rows);
}

/* --- keys --- */

static struct key_lookup *lookup_of(struct record_sieve *s, const struct table *table,
                                    const struct constraint *unique)
{
    for (uint32_t i = 0; i < s->lookups.count; i++) {
        const struct stored_keys *keys = s->lookups.items[i];
        if (keys->unique == unique) {
            return keys->lookup;
        }
    }
    struct stored_keys *keys = sql_new(s->x->arena, 1, sizeof *keys);
    keys->unique = unique;
    keys->fields = key_fields_of(table, unique);
    keys->lookup = key_lookup_open(s->x->view, table, &keys->fields);
    key_lookup_set_stop(keys->lookup, sql_scan_stop(s->x->context));
    sql_list_add(s->x->arena, &s->lookups, keys);
    return keys->lookup;
}

static bool is_stored(struct record_sieve *s, const struct table *table,
                      const struct constraint *unique, struct bytes key)
{
    size_t count = 0;
    struct err e;
    if (key_lookup_count(lookup_of(s, table, unique), key, 1, &count, &e) != ERR_OK) {
        sql_fail_with(s->x->context, &e);
    }
    return count > 0;
}

static bool is_same_key(const void *item, const void *key)
{
    const struct sql_key_check *a = item;
    const struct sql_key_check *b = key;
    return a->constraint == b->constraint && bytes_equal(a->key, b->key);
}

enum verdict { PASSES, UNDECIDED, VIOLATES };

static enum verdict judge_key(struct record_sieve *s, const struct sql_key_check *check)
{
    const struct constraint *k = check->constraint;
    if (check->change == SQL_KEY_ADDED) {
        return index_map_find(&s->added, hash64(check->key), is_same_key, check) != NULL ||
                       is_stored(s, check->table, k, check->key)
                   ? VIOLATES
                   : PASSES;
    }
    const struct table *parent = catalog_relation(s->x->context->catalog, k->parent_id);
    if (is_stored(s, parent, declarations_constraint(parent, k->parent_key), check->key)) {
        return PASSES;
    }
    return gets_rows(s, parent) ? UNDECIDED : VIOLATES;
}

/* Checks the series limits. A violation rejects the whole row, because all its records have the
 * same series. */
static bool judge_series(struct record_sieve *s, struct record_entry *row)
{
    struct sql_context *c = s->x->context;
    if (sql_record_row_is_refused(row) || sql_record_series_admit(s->series, row)) {
        return true;
    }
    sql_record_refuse_row(s->records, row, &c->error);
    c->error = (struct sql_error){0};
    return false;
}

static void judge_row(struct record_sieve *s, struct record_entry *row)
{
    struct sql_context *c = s->x->context;
    bool is_decided = true;
    for (uint32_t i = 0; i < row->keys.count; i++) {
        enum verdict verdict = judge_key(s, row->keys.items[i]);
        if (sql_failed(c)) {
            return;
        }
        if (verdict == VIOLATES) {
            (void)sql_fail_key(c, c->catalog, row->keys.items[i]);
            refuse(s, row);
            return;
        }
        is_decided &= verdict == PASSES;
    }
    is_decided &= judge_series(s, row);
    for (uint32_t i = 0; is_decided && i < row->keys.count; i++) {
        struct sql_key_check *check = row->keys.items[i];
        if (check->change == SQL_KEY_ADDED) {
            index_map_put(&s->added, hash64(check->key), check);
        }
    }
}

void sql_record_sieve_finish(struct record_sieve *s, const struct record_rows *rows)
{
    for (size_t i = 0; i < rows->count && sql_continue(s->x->context); i++) {
        struct record_entry *row = &rows->items[i];
        if (!row->is_joined && !row->is_blamed && !sql_record_row_is_refused(row)) {
            judge_row(s, row);
        }
        if (row->is_blamed) {
            (void)judge_series(s, row); /* the row's remaining records still need its series */
        }
    }
    sql_record_series_close(s->series);
    for (uint32_t i = 0; i < s->lookups.count; i++) {
        key_lookup_close(((struct stored_keys *)s->lookups.items[i])->lookup);
    }
    index_map_deinit(&s->added);
}
