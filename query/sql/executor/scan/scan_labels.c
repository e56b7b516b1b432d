/* SPDX-License-Identifier: Apache-2.0 */
/* Finds candidates in the label index for conditions on a text tag that holds JSON:
 *
 *   tag::jsonb ->> 'name' = 'value'       also with IN, = ANY and the type json
 *   tag::jsonb @> '{"name": "value"}'
 *
 * The conditions are still evaluated for each candidate. */
#include "base/fast_path.h"
#include "sql/core/sql_guard.h"
#include "sql/core/sql_stop.h"
#include "sql/executor/scan/scans.h"
#include "sql/functions/json/sql_json_values.h"
#include "tsdb/metrics/label_search.h"
#include "tsdb/view.h"

enum { TERMS_MAX = 16 };

struct finder {
    struct sql_operator *op;
    struct label_search search;
    struct label_term terms[TERMS_MAX];
    size_t term_count;
};

/* Adds a search term: the label 'name' of the tag at 'place' is one of 'texts'. If 'name' is NULL,
 * the whole tag is compared. */
static void add_term(struct finder *f, size_t place, const struct bytes *name,
                     const struct bytes *texts, size_t count)
{
    bool is_usable = place != SIZE_MAX && f->term_count < TERMS_MAX;
    for (size_t i = 0; i < count; i++) {
        is_usable &= texts[i].size > 0;
    }
    bool was_paused = sql_guard_pause();
    struct label_index *x = is_usable ? label_search_index(&f->search, place, name != NULL) : NULL;
    sql_guard_resume(was_paused);
    if (x != NULL) {
        f->terms[f->term_count++] =
            label_term_of(x, name != NULL ? *name : (struct bytes){0}, texts, count,
                          sql_take(&f->op->scratch, (count + 1) * sizeof(void *)));
    }
}

/* Returns the position of the tag that the expression casts to JSON, or SIZE_MAX. */
static size_t find_tag(const struct finder *f, const struct sql_expr *e)
{
    if (!sql_is_call(e, "cast") || (e->type != SQL_JSON && e->type != SQL_JSONB)) {
        return SIZE_MAX;
    }
    const struct sql_expr *tag = sql_expr_at(e->args, 0);
    return tag->kind == SQL_EXPR_COLUMN && (tag->type == SQL_TEXT || tag->type == SQL_VARCHAR)
               ? sql_info(f->op->run->program, tag)->source - f->search.table->column_count
               : SIZE_MAX;
}

static bool is_given(const struct sql_expr *e)
{
    return e->kind == SQL_EXPR_CONSTANT || e->kind == SQL_EXPR_PARAMETER ||
           e->kind == SQL_EXPR_OUTER;
}

/* Gets the value of 'e'. Returns false if it is null, or needs a computation, which might fail. */
static bool read_value(const struct finder *f, const struct sql_expr *e, union sql_value *out)
{
    bool is_known = is_given(e) || sql_is_call(e, "array of");
    for (uint32_t i = 0; i < e->args.count; i++) {
        is_known &= is_given(sql_expr_at(e->args, i)) && sql_expr_at(e->args, i)->type == SQL_TEXT;
    }
    if (!is_known) {
        return false;
    }
    struct sql_datum datum = sql_eval_single(f->op, e);
    *out = datum.value;
    return !datum.null && !sql_failed(f->op->run->context);
}

static void add_equality(struct finder *f, const struct sql_expr *field,
                         const struct sql_expr *other, bool is_array)
{
    union sql_value name;
    union sql_value value;
    if (!sql_is_call(field, "->>") || sql_expr_at(field->args, 1)->type != SQL_TEXT ||
        !read_value(f, sql_expr_at(field->args, 1), &name) || !read_value(f, other, &value)) {
        return;
    }
    size_t place = find_tag(f, sql_expr_at(field->args, 0));
    if (!is_array) {
        add_term(f, place, name.text, value.text, 1);
        return;
    }
    struct bytes *texts = sql_take(&f->op->scratch, value.array->count * sizeof *texts);
    size_t count = 0;
    for (size_t i = 0; i < value.array->count; i++) {
        if (value.array->nulls[i] == 0) {
            texts[count++] = *value.array->values[i].text;
        }
    }
    add_term(f, place, name.text, texts, count);
}

static void add_containment(struct finder *f, size_t place, const struct sql_expr *other)
{
    union sql_value value;
    if (place == SIZE_MAX || !read_value(f, other, &value)) {
        return;
    }
    struct json_members m = {.text = json_reader_trim(*value.text)};
    while (m.text.data[0] == '{' && json_reader_next(&m)) {
        if (m.value.data[0] == '"') {
            add_term(f, place, sql_json_datum(&f->op->scratch, SQL_TEXT, m.key).value.text,
                     sql_json_datum(&f->op->scratch, SQL_TEXT, m.value).value.text, 1);
        }
    }
}

static void add_condition(struct finder *f, const struct sql_expr *e)
{
    if (e->args.count != 2) {
        return;
    }
    const struct sql_expr *left = sql_expr_at(e->args, 0);
    const struct sql_expr *right = sql_expr_at(e->args, 1);
    if (e->kind == SQL_EXPR_COMPARE && e->comparison == SQL_EQUAL) {
        add_equality(f, left, right, false);
        add_equality(f, right, left, false);
    } else if (e->kind == SQL_EXPR_ANY && e->function == NULL && e->comparison == SQL_EQUAL) {
        add_equality(f, left, right, true);
    } else if (sql_is_call(e, "@>")) {
        add_containment(f, find_tag(f, left), right);
    }
}

static void release(void *search)
{
    label_search_reset(search);
}

static void list_candidates(struct finder *f, struct tsdb_query *query)
{
    struct label_search *s = &f->search;
    struct sql_undo undo = {.release = release, .object = s};
    sql_undo_push(&undo);
    bool was_paused = sql_guard_pause();
    label_search_narrow(s, f->terms, f->term_count);
    sql_guard_resume(was_paused);
    const struct series **list = sql_take(&f->op->arena, (s->count + 1) * sizeof(void *));
    label_search_fetch(s, s->positions, s->count, list);
    query->series = list;
    query->series_count = s->count;
    query->adds_ended = true;
    sql_undo_pop(&undo);
    release(s);
}

void sql_narrow_by_labels(struct sql_operator *op, struct tsdb_query *query)
{
    const struct table *planned = op->plan->scan.table;
    const struct tsdb_view *v = view_of_table(op->run->view, &planned);
    struct table *t = NULL;
    if (query->series != NULL ||
        catalog_find(v->version->catalog, query->database, query->table, &t, NULL) != ERR_OK ||
        t->id != planned->id || t->version != planned->version) {
        return;
    }
    struct finder f = {.op = op};
    label_search_init(&f.search, t, v->index, sql_scan_stop(op->run->context));
    for (uint32_t i = 0; i < op->plan->conditions.count; i++) {
        add_condition(&f, op->plan->conditions.items[i]);
    }
    if (f.term_count == 0 || !fast_path_take(FAST_PATH_SCAN_LABELS)) {
        return;
    }
    for (size_t i = 0; i < query->tag_filter_count; i++) {
        const struct query_tag_filter *filter = &query->tag_filters[i];
        if (filter->count > 0) {
            add_term(&f, table_find_tag(t, filter->tag, 0), NULL, filter->any_of, filter->count);
        }
    }
    list_candidates(&f, query);
}
