/* SPDX-License-Identifier: Apache-2.0 */
/* Maps the fields of a line to columns and converts their values. A fast path handles lines that
 * repeat the "usual" numeric fields of an earlier line. */
#include "ingest/lines/line_fields.h"

#include "base/check.h"
#include "base/fast_path.h"
#include "base/mem.h"
#include "ingest/lines/line_value.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/schema_rules.h"

enum { USUAL_COUNT_MAX = 256 };

/* The line that is being read. */
struct reading {
    struct line_fields *fields;
    struct line_tables *set;
    struct line_table *table;
    uint64_t line;
};

void line_fields_deinit(struct line_fields *fields)
{
    mem_free(fields->cells);
}

/* The entry for the name of the line's next field. */
static struct line_column *find_column(const struct reading *in, struct bytes written)
{
    struct line_table *t = in->table;
    size_t i = in->fields->count;
    /* Same field order as in the previous line. */
    if (i < t->order_count && t->order[i]->written.data == written.data) {
        return t->order[i];
    }
    struct line_column *k = line_table_column(in->set, t, written);
    if (i <= t->order_count) {
        t->order = mem_grow(t->order, &t->order_capacity, i + 1, sizeof(struct line_column *));
        t->order[i] = k;
        if (i == t->order_count) {
            t->order_count = i + 1;
        }
    }
    return k;
}

static bool is_new(const struct draft_column *c)
{
    return c->fresh && !c->used;
}

static bool is_suffixed(const struct draft_column *c)
{
    return c->written.size > 0 && c->written.size < c->name.size;
}

/* Whether a new column records that it holds a field whose name has that size. */
static bool needs_record(const struct line_tables *set, const struct draft_column *c, size_t size)
{
    return size < c->name.size ||
           (!set->has_stored_names && point_name_stem(POINT_FIELD, c->name).size > 0);
}

/* Adds suffixes to a field name until it differs from the timestamp column, all tags and the
 * columns of other fields. The result is not cached, because the tags of a refused line are removed
 * again. */
static struct line_column *avoid_taken_names(const struct reading *in, struct line_column *k)
{
    struct line_table *t = in->table;
    t->line = in->line;
    size_t size = line_table_resolve(in->set, t, POINT_FIELD, k->column->name).size;
    while (k->column->name.size < size) {
        if (k->renamed == NULL) {
            struct bytes written =
                line_tables_suffixed(in->set, k->written, point_name_suffix(POINT_FIELD));
            k->renamed = line_table_column(in->set, t, written);
        }
        k = k->renamed;
    }
    return k;
}

/* A new column takes the type of this field. */
static enum err_code begin_column(const struct reading *in, struct draft_column *c,
                                  enum line_type type, struct err *e)
{
    const struct row_draft *d = &in->table->draft;
    if (!in->set->create) {
        return err_set(e, ERR_NOT_FOUND, "no column \"%.*s\" in table \"%.*s\"",
                       line_table_shown(c->name), (const char *)c->name.data,
                       line_table_shown(d->name), (const char *)d->name.data);
    }
    if (row_draft_column_count(d) + in->fields->fresh_count >= LIMIT_COLUMNS_MAX) {
        return err_set(e, ERR_RANGE, "column \"%.*s\": a table can have at most %d columns",
                       line_table_shown(c->name), (const char *)c->name.data, LIMIT_COLUMNS_MAX);
    }
    in->fields->fresh_count++;
    c->type = line_value_type(type);
    enum err_code code = schema_check_name(CLUSTER_VERSION_MIN, "field", c->name, e);
    return code == ERR_OK ? line_limits_take_column(&in->set->limits, e) : code;
}

static enum err_code convert(const struct reading *in, const struct draft_column *c,
                             struct line_field *f, struct err *e)
{
    if (f->type == LINE_STRING) {
        f->text = line_tables_unescape(in->set, LINE_TEXT, f->text);
    }
    if (line_value_convert(c->type, c->size_max, f, e) == ERR_OK &&
        (c->characters_max == 0 ||
         value_check_characters(f->text, c->characters_max, e) == ERR_OK)) {
        return ERR_OK;
    }
    in->fields->type_conflict = !line_value_matches(c->type, f);
    in->fields->conflict_column = c->name;
    return err_wrap(e, "field \"%.*s\"", line_table_shown(c->name), (const char *)c->name.data);
}

static enum err_code read_field(const struct reading *in, struct line_field *f, struct err *e)
{
    struct line_fields *fields = in->fields;
    struct line_column *k = find_column(in, f->name);
    const uint8_t *source = k->written.data;
    enum err_code code = ERR_OK;
    if (is_new(k->column) || is_suffixed(k->column)) {
        size_t size = k->column->name.size;
        k = avoid_taken_names(in, k);
        if (is_new(k->column) && k->line != in->line) {
            k->column->written.size = needs_record(in->set, k->column, size) ? size : 0;
            code = begin_column(in, k->column, f->type, e);
        }
    }
    struct draft_column *c = k->column;
    if (code == ERR_OK) {
        code = convert(in, c, f, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    if (fields->count == fields->capacity) {
        fields->cells =
            mem_grow(fields->cells, &fields->capacity, fields->count + 1, sizeof *fields->cells);
    }
    if (k->line != in->line) {
        k->line = in->line;
        k->place = fields->count++;
        k->source = source;
        fields->width += row_draft_width(&in->table->draft, c);
        fields->not_null_count += c->not_null ? 1 : 0;
    } else if (k->source != source) {
        return err_set(e, ERR_INVALID, "two fields would be stored as \"%.*s\": rename one of them",
                       line_table_shown(c->name), (const char *)c->name.data);
    }
    fields->text_size += f->text.size;
    fields->cells[k->place] = (struct line_cell){c, f->word, f->text};
    return ERR_OK;
}

static enum line_step next_field(const struct reading *in, struct line_reader *r,
                                 struct line_field *f)
{
    const struct line_table *t = in->table;
    size_t i = in->fields->count;
    r->expected = i < t->order_count ? t->order[i]->written : (struct bytes){0};
    f->text = (struct bytes){0};
    return line_step(r, f);
}

/* --- fast path for the "usual" fields: those of an earlier line --- */

/* Returns whether the fast path can fill this column: an existing DOUBLE or INT64 column whose name
 * needs no escapes and is the written one. */
static bool may_be_usual(const struct draft_column *c)
{
    bool plain =
        !c->fresh && !is_suffixed(c) && (c->type == VALUE_DOUBLE || c->type == VALUE_INT64);
    for (size_t i = 0; i < c->name.size && plain; i++) {
        uint8_t byte = c->name.data[i];
        plain = byte != '\\' && byte != ',' && byte != ' ' && byte != '=';
    }
    return plain;
}

static void note_usual(const struct line_fields *fields, struct line_table *t)
{
    t->usual_count = 0;
    if (fields->count > USUAL_COUNT_MAX || !fast_path_take(FAST_PATH_USUAL_FIELDS)) {
        return;
    }
    size_t capacity = t->usual_capacity;
    t->usual = mem_grow(t->usual, &capacity, fields->count, sizeof *t->usual);
    t->usual_columns =
        mem_grow(t->usual_columns, &t->usual_capacity, fields->count, sizeof *t->usual_columns);
    for (size_t i = 0; i < fields->count; i++) {
        struct draft_column *c = fields->cells[i].column;
        if (!may_be_usual(c)) {
            return;
        }
        t->usual[i] =
            (struct line_usual){c->name, c->type == VALUE_DOUBLE ? LINE_FLOAT : LINE_INTEGER};
        t->usual_columns[i] = c;
    }
    t->usual_count = fields->count;
}

static bool take_usual(struct line_fields *fields, const struct line_table *t,
                       struct line_reader *r)
{
    uint64_t words[USUAL_COUNT_MAX];
    uint32_t places[USUAL_COUNT_MAX];
    size_t count = line_take_usual(r, t->usual, t->usual_count, words, places);
    /* The line from which t->usual was learned has already grown the array. */
    CHECK(count <= fields->capacity);
    size_t width = 0;
    size_t not_null_count = 0;
    for (size_t i = 0; i < count; i++) {
        struct draft_column *c = t->usual_columns[places[i]];
        fields->cells[i] = (struct line_cell){.column = c, .word = words[i]};
        width += c->request == t->draft.request ? 0 : row_draft_width(&t->draft, c);
        not_null_count += c->not_null ? 1 : 0;
    }
    fields->count = count;
    fields->width = width;
    fields->not_null_count = not_null_count;
    return count > 0;
}

static enum err_code check_not_null(const struct line_fields *fields, const struct line_table *t,
                                    struct err *e)
{
    return fields->not_null_count == t->not_null_count
               ? ERR_OK
               : err_set(e, ERR_INVALID, "a column that must not be null is missing");
}

enum err_code line_fields_read(struct line_fields *fields, struct line_tables *set,
                               struct line_table *t, struct line_reader *r, struct err *e)
{
    *fields = (struct line_fields){.cells = fields->cells, .capacity = fields->capacity};
    const struct reading in = {fields, set, t, r->number};
    struct line_field f = {.type = LINE_FLOAT};
    bool usual = take_usual(fields, t, r);
    enum line_step step = next_field(&in, r, &f);
    for (; step == LINE_FIELD; step = next_field(&in, r, &f)) {
        enum err_code code = read_field(&in, &f, e);
        if (code != ERR_OK) {
            return code;
        }
    }
    if (step == LINE_BAD) {
        return err_set(e, ERR_INVALID, "%s", r->why);
    }
    /* Relearn the usual fields with exponential backoff. If lines keep changing their fields,
     * learning costs more than it saves. */
    t->usual_misses = usual ? 0 : t->usual_misses + 1;
    if (!usual && (t->usual_misses & (t->usual_misses - 1)) == 0) {
        note_usual(fields, t);
    }
    return check_not_null(fields, t, e);
}

/* Fast path of read_field(), for a float whose DOUBLE column was at the same position in the
 * previous line. Returns false if it does not apply. */
static inline bool take_usual_float(const struct reading *in, const struct line_field *f)
{
    struct line_fields *fields = in->fields;
    const struct line_table *t = in->table;
    size_t i = fields->count;
    if (f->type != LINE_FLOAT || i >= t->order_count || i == fields->capacity) {
        return false;
    }
    struct line_column *k = t->order[i];
    struct draft_column *c = k->column;
    if (k->written.data != f->name.data || k->line == in->line || c->type != VALUE_DOUBLE ||
        c->request != t->draft.request) {
        return false;
    }
    k->line = in->line;
    k->place = fields->count++;
    k->source = k->written.data;
    fields->not_null_count += c->not_null ? 1 : 0;
    fields->cells[i] = (struct line_cell){.column = c, .word = f->word};
    return true;
}

enum err_code line_fields_take(struct line_fields *fields, struct line_tables *set,
                               struct line_table *t, const struct line_point *point, struct err *e)
{
    *fields = (struct line_fields){.cells = fields->cells, .capacity = fields->capacity};
    const struct reading in = {fields, set, t, point->number};
    for (size_t i = 0; i < point->field_count; i++) {
        struct line_field *f = &point->fields[i];
        if (f->type == LINE_STRING) {
            f->text = arena_copy(&set->arena, f->text);
        }
        enum err_code code = take_usual_float(&in, f) ? ERR_OK : read_field(&in, f, e);
        if (code != ERR_OK) {
            return code;
        }
    }
    return check_not_null(fields, t, e);
}
