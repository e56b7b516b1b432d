/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the rows of one table. Each row is first laid out in cells, one for each field of the table,
 * and then put into a row writer.
 *
 * A writer has fixed targets, and gives all other columns their defaults. A target that a row leaves
 * out gets a null, which is only right for a column without a default. So the writer is replaced when
 * a row names a new column, or leaves out a target with a default. That keeps the rows in order. */
#include <stdio.h>

#include "ingest/lines/line_table.h"
#include "ingest/records/record_parts.h"
#include "sql/dml/row_editor.h"
#include "tsdb/apply/loss_account.h"
#include "tsdb/catalog/written_name.h"

struct cell {
    struct record_entry *entry;           /* the record that supplies this column, or NULL */
    const struct sql_record_value *value; /* NULL: the column gets the record's time */
    bool has_default;
    bool is_required; /* not null, and without a default */
    bool is_target;
    bool is_of_series; /* a tag that is no part of the key */
};

struct record_table {
    struct sql_execution *x;
    struct sql_records *records;
    const struct table *table;
    struct record_sieve *sieve;
    int64_t floor;      /* the retention cutoff: rows before this time have expired */
    struct cell *cells; /* by stored index */
    struct cell *time;  /* the cell that receives a point's time; may be NULL */
    size_t *filled;     /* indexes of the cells that have an entry */
    size_t filled_count;

    struct sql_arena arena; /* holds 'targets' */
    struct sql_targets targets;
    struct sql_row_writer *writer; /* NULL until the first row */
    struct sql_list rows;          /* in a dry run: the rows in the writer's current request */
    /* See struct record_merge; NULL: the rows need no merge with stored values. */
    const bool *is_default;
};

struct record_table *sql_record_table_open(struct sql_execution *x, struct sql_records *records,
                                           const struct table *table, struct record_sieve *sieve)
{
    size_t count = table_field_count(table);
    struct record_table *t = sql_new(x->arena, 1, sizeof *t);
    *t = (struct record_table){
        .x = x,
        .records = records,
        .table = table,
        .sieve = sieve,
        .floor = row_overlap_floor(x->context->catalog, table, records->overlap.now_ms),
        .cells = sql_new(x->arena, count, sizeof *t->cells),
        .filled = sql_new(x->arena, count, sizeof *t->filled),
        .arena.context = x->context};
    for (struct stored_index i = {0}; i.in_storage < count; i.in_storage++) {
        struct table_field field = table_field(table, i);
        struct cell *cell = &t->cells[i.in_storage];
        cell->has_default = table_field_is_hidden(table, i) || declared_has_default(field.declared);
        cell->is_of_series = sql_belongs_to_series(table, i);
        cell->is_required = field.not_null && !cell->has_default;
    }
    struct stored_index time;
    if (records->unit_ns != 0 && sql_record_find_time(table, &time)) {
        t->time = &t->cells[time.in_storage];
    }
    return t;
}

/* --- the cells of a row --- */

static bool find_field(const struct table *t, struct bytes name, struct stored_index *index)
{
    return table_find_field(t, name, index) && !table_field_is_hidden(t, *index);
}

static enum point_part holder_at(const struct table *t, struct stored_index index)
{
    if (index.in_storage == 0) {
        return POINT_TIME;
    }
    return index.in_storage < t->column_count ? POINT_FIELD : POINT_TAG;
}

static enum point_part holder_of(const void *table, struct bytes name)
{
    struct stored_index index;
    return find_field(table, name, &index) ? holder_at(table, index) : POINT_NOTHING;
}

/* Whether 'v' is a tag or field of a line, and its target is recorded for one of another name. */
static bool holds_other_field(const struct table *t, const struct sql_record *r,
                              const struct sql_record_value *v, struct stored_index index)
{
    enum point_part part = v->type == SQL_RECORD_TAG ? POINT_TAG : POINT_FIELD;
    if (!r->has_written_names || table_has_row_ids(t) || holder_at(t, index) != part) {
        return false;
    }
    size_t size = written_name_of(table_field(t, index)).size;
    return size > 0 && size != v->name.size;
}

/* The column or tag that takes a value. An ordinary table has no tags, and so needs no suffixes. */
static bool find_target(const struct table *t, const struct sql_record *r,
                        const struct sql_record_value *v, struct stored_index *index)
{
    enum point_part part = v->type == SQL_RECORD_TAG ? POINT_TAG : POINT_FIELD;
    bool is_found = find_field(t, v->name, index);
    if (!sql_record_is_tag_or_field(v->type) || table_has_row_ids(t) ||
        (is_found && holder_at(t, *index) == part && !holds_other_field(t, r, v, *index))) {
        return is_found;
    }
    const char *stored = written_name_find(t, part == POINT_TAG, v->name);
    if (stored != NULL) {
        return find_field(t, bytes_str(stored), index);
    }
    if (is_found) {
        const struct point_table names = {.holder_of = holder_of, .self = t, .is_closed = true};
        struct buf scratch = {0};
        is_found = find_field(t, point_name_resolve(&names, part, v->name, &scratch), index);
        buf_deinit(&scratch);
    }
    return is_found;
}

static void fill(struct record_table *t, struct cell *cell, struct record_entry *entry,
                 const struct sql_record_value *v)
{
    if (cell->entry == NULL) {
        t->filled[t->filled_count++] = (size_t)(cell - t->cells);
    }
    cell->entry = entry;
    cell->value = v;
}

static bool fail_twice(const struct record_table *t, const struct cell *cell)
{
    return sql_fail(t->x->context, SQLSTATE_DUPLICATE_COLUMN, "column \"%s\" gets two values",
                    table_field(t->table, (struct stored_index){(size_t)(cell - t->cells)}).name);
}

/* If a point repeats a field, the last value counts. */
static bool repeats_field(const struct sql_record_value *a, const struct sql_record_value *b)
{
    return sql_record_is_field(a->type) && sql_record_is_field(b->type) &&
           bytes_equal(a->name, b->name);
}

static bool place_value(struct record_table *t, struct record_entry *entry,
                        const struct sql_record_value *v)
{
    struct sql_context *c = t->x->context;
    struct stored_index index;
    if (!find_target(t->table, entry->record, v, &index)) {
        return sql_fail(c, SQLSTATE_UNDEFINED_COLUMN,
                        "no column \"%.*s\" in table \"%.100s\": add it with ALTER TABLE",
                        line_table_shown(v->name), (const char *)v->name.data, t->table->name);
    }
    if (holds_other_field(t->table, entry->record, v, index)) {
        struct table_field f = table_field(t->table, index);
        const char *kind = f.is_tag ? "tag" : "field";
        return sql_fail(
            c, SQLSTATE_UNDEFINED_COLUMN,
            "\"%s\" holds another %s: add the %s \"%s_%s\" with the comment 'written as %.*s'",
            f.name, kind, f.is_tag ? "primary tag" : "column", f.name, kind,
            line_table_shown(v->name), (const char *)v->name.data);
    }
    struct cell *cell = &t->cells[index.in_storage];
    if (cell->entry == entry && !repeats_field(cell->value, v)) {
        return fail_twice(t, cell);
    }
    entry->tag_count += cell->is_of_series ? 1 : 0;
    bool is_filled = cell->entry != NULL && cell->entry != entry;
    if (is_filled && !table_field(t->table, index).is_key && cell->value != NULL &&
        !sql_record_values_equal(cell->value, v)) {
        entry->differs_in_value = true;
        entry->differs_in_tag |= cell->is_of_series || v->type == SQL_RECORD_TAG;
        entry->dropped_tag_count += cell->is_of_series ? 1 : 0;
    }
    if (is_filled && cell->is_of_series) {
        return true; /* a non-key tag keeps its first value */
    }
    fill(t, cell, entry, v);
    return !cell->has_default || sql_may_assign(c, t->table, index);
}

/* Assigns the point's time to the time column. If a field of the same record also sets that column,
 * the field wins in an ordinary table, and is an error in a time-series table. */
static bool place_time(struct record_table *t, struct record_entry *entry)
{
    bool has_time = entry->record->has_time;
    if (t->time == NULL) {
        return true;
    }
    if (t->time->entry == entry) {
        return !has_time || table_has_row_ids(t->table) || fail_twice(t, t->time);
    }
    if (has_time || (t->time->is_required && t->time->entry == NULL)) {
        fill(t, t->time, entry, NULL);
        return sql_may_assign(t->x->context, t->table,
                              (struct stored_index){(size_t)(t->time - t->cells)});
    }
    return true;
}

/* Assigns the values of a row's records to cells. Returns the record that failed, or NULL. */
static struct record_entry *lay_out(struct record_table *t, struct record_entry *row)
{
    while (t->filled_count > 0) {
        t->cells[t->filled[--t->filled_count]].entry = NULL;
    }
    for (struct record_entry *entry = row; entry != NULL; entry = entry->next) {
        const struct sql_record *r = entry->record;
        entry->tag_count = entry->dropped_tag_count = 0;
        entry->differs_in_value = entry->differs_in_tag = false;
        entry->table_id = t->table->id;
        for (size_t i = 0; !entry->is_refused && i < r->value_count; i++) {
            if (!place_value(t, entry, &r->values[i])) {
                return entry;
            }
        }
        if (!entry->is_refused && !place_time(t, entry)) {
            return entry;
        }
    }
    return NULL;
}

bool sql_record_table_lay_out(struct record_table *t, struct record_entry *row)
{
    return lay_out(t, row) == NULL;
}

bool sql_record_table_has_value(const struct record_table *t, struct stored_index index)
{
    return t->cells[index.in_storage].entry != NULL;
}

/* --- the writer --- */

static bool fits_writer(const struct record_table *t)
{
    size_t named_count = 0;
    for (size_t i = 0; i < t->targets.count; i++) {
        const struct cell *cell = &t->cells[t->targets.indexes[i].in_storage];
        if (cell->entry == NULL && cell->has_default) {
            return false;
        }
        named_count += cell->entry != NULL ? 1 : 0;
    }
    return t->writer != NULL && named_count == t->filled_count;
}

static bool take_request(void *self, struct bytes request)
{
    struct record_table *t = self;
    struct sql_execution *x = t->x;
    struct record_merge m = {.table = t->table, .is_default = t->is_default, .rows = t->rows};
    t->rows.count = 0;
    bool ok = t->is_default == NULL || sql_record_merge(x, request, &m);
    if (ok && t->sieve != NULL) {
        ok = sql_record_sieve_take(t->sieve, t->table,
                                   t->is_default != NULL ? buf_bytes(&m.merged) : request, m.rows);
    } else if (ok) {
        ok = sql_transaction_write(x->transaction, x->context, t->table, &m.merged);
    }
    buf_deinit(&m.merged);
    return ok;
}

static const bool *find_merged_defaults(struct record_table *t)
{
    bool *is_default = sql_new(&t->arena, t->table->column_count, sizeof *is_default);
    bool has_any = false;
    for (size_t place = 1; place < t->table->column_count; place++) {
        is_default[place] = t->cells[place].has_default && !t->cells[place].is_target;
        has_any |= is_default[place];
    }
    return has_any && sql_record_table_may_merge(t->x, t->table) ? is_default : NULL;
}

void sql_record_table_close(struct record_table *t)
{
    if (t->writer != NULL) {
        (void)sql_row_writer_finish(t->writer);
        sql_row_writer_close(t->writer);
        t->writer = NULL;
    }
    sql_arena_deinit(&t->arena);
}

static bool replace_writer(struct record_table *t)
{
    sql_record_table_close(t);
    t->arena = (struct sql_arena){.context = t->x->context};
    struct stored_index *indexes = sql_new(&t->arena, table_field_count(t->table), sizeof *indexes);
    size_t count = 0;
    for (size_t i = 0; i < table_field_count(t->table); i++) {
        struct cell *cell = &t->cells[i];
        cell->is_target =
            cell->entry != NULL || cell->is_required || (cell->is_target && !cell->has_default);
        if (cell->is_target) {
            indexes[count++] = (struct stored_index){i};
        }
    }
    t->targets = sql_targets_of(&t->arena, t->table, indexes, count);
    t->writer = sql_row_writer_open(t->x->context, t->x->transaction, &t->targets);
    t->is_default = find_merged_defaults(t);
    if (t->sieve != NULL || t->is_default != NULL) {
        sql_row_writer_divert(t->writer, take_request, t);
    }
    return !sql_failed(t->x->context);
}

bool sql_record_table_put(const struct record_table *t, const struct record_target *to)
{
    const struct cell *cell = &t->cells[to->targets->indexes[to->place].in_storage];
    const struct sql_records *records = t->records;
    if (cell->entry == NULL) {
        return sql_row_writer_put_null(to->writer, to->place);
    }
    if (cell->value != NULL) {
        return sql_record_put_value(to, cell->value);
    }
    return cell->entry->record->has_time
               ? sql_record_put_time(to, cell->entry->record->time, records->unit_ns)
               : sql_record_put_clock(to, records->now_ns - (records->now_ns % records->unit_ns));
}

/* Rejects a row too far in the future. The commit would do so too, but would fail the whole
 * batch. */
static bool check_future(const struct record_table *t)
{
    struct err e;
    return !t->records->future.refuses ||
           future_rule_check_row(&t->records->future, t->table, sql_row_writer_last_time(t->writer),
                                 &e) == ERR_OK ||
           sql_fail_with(t->x->context, &e);
}

/* Puts the row's cells into the writer. Returns the cell that failed, or NULL. */
static const struct cell *put_cells(const struct record_table *t)
{
    for (size_t i = 0; i < t->targets.count; i++) {
        const struct cell *cell = &t->cells[t->targets.indexes[i].in_storage];
        if (!sql_record_table_put(
                t, &(struct record_target){t->x->context, t->writer, &t->targets, i}) ||
            (cell == t->cells && !check_future(t))) {
            sql_row_writer_drop_row(t->writer);
            return cell;
        }
    }
    return NULL;
}

static void refuse_cell(const struct record_table *t, struct record_entry *row,
                        const struct cell *cell)
{
    struct sql_error error = t->x->context->error;
    const char *message = t->x->context->error.message;
    const struct sql_record_value *v = cell->value;
    if (cell->entry == NULL) {
        sql_record_refuse_row(t->records, row, &error);
        return;
    }
    if (v == NULL) {
        (void)snprintf(error.message, sizeof error.message, "the time: %.280s", message);
    } else {
        const char *noun = v->type == SQL_RECORD_TAG ? "tag" : "field";
        (void)snprintf(error.message, sizeof error.message, "%s \"%.*s\": %.280s",
                       sql_record_is_tag_or_field(v->type) ? noun : "column",
                       line_table_shown(v->name), (const char *)v->name.data, message);
    }
    cell->entry->bad_column =
        table_field(t->table, (struct stored_index){(size_t)(cell - t->cells)}).name;
    sql_record_refuse(t->records, cell->entry, &error);
}

/* Flags expired and 1970 times that the storage engine cannot count. It checks each time-series
 * row, but knows neither how many records formed the row, nor which column of an ordinary table is
 * the time. */
static void judge_time(const struct record_table *t, struct record_entry *row)
{
    row->is_expired = row->next != NULL && t->cells[0].entry != NULL &&
                      sql_row_writer_last_time(t->writer) < t->floor;
    row->is_in_1970 = !table_traits(t->table)->is_stored_by_time && t->time != NULL &&
                      t->time->entry == row && t->time->value == NULL && row->record->has_time &&
                      t->table->columns[t->time - t->cells].type == VALUE_TIMESTAMP &&
                      (uint64_t)row->record->time < loss_account_end_of_1970(t->records->unit_ns);
}

static bool end_row(struct record_table *t, struct record_entry *row)
{
    if (t->sieve != NULL) {
        sql_list_add(t->x->arena, &t->rows, row);
    }
    judge_time(t, row);
    return sql_row_writer_end_row(t->writer);
}

/* Each iteration either writes the row or rejects one of its records and retries. */
bool sql_record_table_write(struct record_table *t, struct record_entry *row)
{
    struct sql_context *c = t->x->context;
    while (!sql_record_row_is_refused(row) && !sql_failed(c)) {
        struct record_entry *misfit = lay_out(t, row);
        if (misfit != NULL) {
            sql_record_refuse(t->records, misfit, &c->error);
            c->error = (struct sql_error){0};
            continue;
        }
        if (!fits_writer(t) && !replace_writer(t)) {
            return false;
        }
        const struct cell *failed = put_cells(t);
        if (failed == NULL) {
            return end_row(t, row);
        }
        if (sql_record_is_at_fault(&c->error)) {
            refuse_cell(t, row, failed);
            c->error = (struct sql_error){0};
        }
    }
    return !sql_failed(c);
}
