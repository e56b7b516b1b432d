/* SPDX-License-Identifier: Apache-2.0 */
/* The statement that inserts records. It has no text, and counts as an INSERT for rights and reruns.
 * One statement writes to all tables of its records. */
#include "base/hash.h"
#include "base/index_map.h"
#include "ingest/lines/line_table.h"
#include "ingest/records/record_parts.h"
#include "sql/access/sql_rights.h"
#include "tsdb/catalog/catalog.h"

enum { ROWS_BETWEEN_INTERRUPTIONS = 256 };

struct named_table {
    struct bytes name;
    struct record_table *rows;
    struct record_joins *joins; /* NULL: records are not merged, so each is its own row */
};

struct inserting {
    struct sql_execution *x;
    struct sql_records *records;
    struct record_sieve *sieve;
    struct index_map by_name; /* struct named_table */
    struct sql_list tables;   /* struct named_table */
    bool joins;
};

static bool is_named(const void *item, const void *key)
{
    return bytes_equal(((const struct named_table *)item)->name, *(const struct bytes *)key);
}

/* Looks up the target table. Rights are checked first, so that the error does not reveal which
 * tables exist. */
static const struct table *find_table(struct sql_execution *x, struct bytes name)
{
    struct sql_context *c = x->context;
    const char *database = c->settings->database;
    struct table *t = NULL;
    if (!sql_need_rights(c, c->target_rights, database, sql_string(x->arena, name))) {
        return NULL;
    }
    if (catalog_find(c->catalog, bytes_str(database), name, &t, NULL) != ERR_OK) {
        sql_fail(c, SQLSTATE_UNDEFINED_TABLE, "relation \"%.*s\" does not exist",
                 line_table_shown(name), (const char *)name.data);
        return NULL;
    }
    if (!table_is_base_table(t)) {
        sql_fail(c, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is %s: write to a table", t->name,
                 table_traits(t)->description);
        return NULL;
    }
    return t;
}

static struct named_table *open_table(struct inserting *in, struct bytes name)
{
    struct named_table *named = index_map_find(&in->by_name, hash64(name), is_named, &name);
    if (named != NULL) {
        return named;
    }
    const struct table *table = find_table(in->x, name);
    if (table == NULL) {
        return NULL;
    }
    named = sql_new(in->x->arena, 1, sizeof *named);
    *named = (struct named_table){name, sql_record_table_open(in->x, in->records, table, in->sieve),
                                  NULL};
    if (in->joins && table_traits(table)->replaces_duplicates) {
        named->joins = sql_record_joins_open(in->x, table, named->rows);
    }
    index_map_put(&in->by_name, hash64(name), named);
    sql_list_add(in->x->arena, &in->tables, named);
    return named;
}

/* Groups records with equal keys into rows. A record whose table is missing is skipped here, and
 * rejected by insert_row(). */
static void join_rows(struct inserting *in, const struct record_rows *rows)
{
    struct sql_context *c = in->x->context;
    for (size_t i = 0; i < rows->count; i++) {
        rows->items[i].next = NULL;
        rows->items[i].is_joined = false;
    }
    for (size_t i = 0; i < rows->count && !sql_failed(c); i++) {
        struct named_table *t = open_table(in, rows->items[i].record->table);
        if (t == NULL && sql_record_is_at_fault(&c->error)) {
            c->error = (struct sql_error){0};
        } else if (t != NULL && t->joins != NULL && !rows->items[i].is_refused) {
            sql_record_joins_add(t->joins, &rows->items[i]);
        }
    }
}

static void insert_row(struct inserting *in, struct record_entry *row)
{
    struct sql_context *c = in->x->context;
    struct named_table *t = open_table(in, row->record->table);
    if (t != NULL) {
        (void)sql_record_table_write(t->rows, row);
    } else if (sql_record_is_at_fault(&c->error)) {
        sql_record_refuse_row(in->records, row, &c->error);
        c->error = (struct sql_error){0};
    }
}

static void bind_records(struct sql_binding *b)
{
    b->needs_view = ((const struct record_rows *)b->tree)->sifts;
}

static void count_rows(const struct inserting *in, const struct record_rows *rows)
{
    /* Discard the counts of an earlier attempt that ended in a conflict. */
    write_tally_deinit(rows->attempt);
    for (const struct record_entry *row = rows->items; row < rows->items + rows->count; row++) {
        if (!row->is_joined && !sql_record_row_is_refused(row)) {
            in->x->row_count++;
            sql_record_account_row(rows, row);
        }
    }
    sql_record_keep_writes(in->x, rows->records);
}

static void run_records(struct sql_execution *x)
{
    const struct record_rows *rows = x->tree;
    struct inserting in = {.x = x, .records = rows->records, .joins = rows->joins};
    if (rows->sifts) {
        in.sieve = sql_record_sieve_open(x, rows->records);
    }
    if (rows->joins) {
        join_rows(&in, rows);
    }
    for (size_t i = 0; i < rows->count && !sql_failed(x->context); i++) {
        struct record_entry *row = &rows->items[i];
        row->keys = (struct sql_list){0};
        row->series = NULL;
        row->is_blamed = false;
        if (!row->is_joined && !sql_record_row_is_refused(row)) {
            insert_row(&in, row);
        }
        if (i % ROWS_BETWEEN_INTERRUPTIONS == 0) {
            (void)sql_continue(x->context);
        }
    }
    for (uint32_t i = 0; i < in.tables.count; i++) {
        const struct named_table *t = in.tables.items[i];
        sql_record_joins_close(t->joins);
        sql_record_table_close(t->rows);
    }
    if (in.sieve != NULL) {
        sql_record_sieve_finish(in.sieve, rows);
    }
    index_map_deinit(&in.by_name);
    if (!rows->sifts && !sql_failed(x->context)) {
        count_rows(&in, rows);
    }
}

const struct sql_statement_kind sql_records_kind = {
    "insert", "INSERT 0",   SQL_STATEMENT_COUNTS | SQL_STATEMENT_WRITES,
    NULL,     bind_records, run_records};
