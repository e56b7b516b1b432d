/* SPDX-License-Identifier: Apache-2.0 */
/* The SHOW statements. Each lists rows of texts for one measurement after the other. */
#include <stdlib.h>

#include "influxql/influxql.h"
#include "influxql/influxql_answer.h"
#include "influxql/influxql_table.h"
#include "sql/access/sql_rights.h"

struct listing {
    struct influxql_run *run;
    struct influxql_answer *answer;
    struct influxql_heading heading;
    struct influxql_filter filter; /* for the current measurement */
    uint64_t row_count;            /* rows since the last heading */
    bool merges; /* several tables have the current name, as in several retention policies */
    struct sql_list merged; /* the rows of those tables, each an array of two struct bytes */
};

static void begin(struct listing *l, const char *name, const char *column, const char *second)
{
    l->heading = (struct influxql_heading){.name = name};
    l->row_count = 0;
    sql_names_add(l->run->arena, &l->heading.columns, column);
    if (second != NULL) {
        sql_names_add(l->run->arena, &l->heading.columns, second);
    }
    influxql_answer_series(l->answer, &l->heading);
}

static void put_row(struct listing *l, struct bytes first, struct bytes second)
{
    const struct influxql_statement *s = l->run->statement;
    const struct influxql_value row[] = {{INFLUXQL_STRING, .text = &first},
                                         {INFLUXQL_STRING, .text = &second}};
    uint64_t index = l->row_count++;
    if (!s->counts && index >= s->rows.offset &&
        (s->rows.limit == 0 || index - s->rows.offset < s->rows.limit)) {
        influxql_answer_row(l->answer, 0, row);
    }
}

static void add(struct listing *l, struct bytes first, struct bytes second)
{
    if (!l->merges) {
        put_row(l, first, second);
        return;
    }
    struct bytes *row = sql_new(l->run->arena, 2, sizeof *row);
    row[0] = first;
    row[1] = second;
    sql_list_add(l->run->arena, &l->merged, row);
}

static int compare_rows(const void *a, const void *b)
{
    const struct bytes *x = *(void *const *)a;
    const struct bytes *y = *(void *const *)b;
    int order = bytes_compare(x[0], y[0]);
    return order != 0 ? order : bytes_compare(x[1], y[1]);
}

static void put_merged(struct listing *l)
{
    void **rows = l->merged.items;
    if (l->merged.count > 1) {
        qsort((void *)rows, l->merged.count, sizeof *rows, compare_rows);
    }
    for (uint32_t i = 0; i < l->merged.count; i++) {
        const struct bytes *row = rows[i];
        if (i == 0 || compare_rows((const void *)&rows[i - 1], (const void *)&rows[i]) != 0) {
            put_row(l, row[0], row[1]);
        }
    }
    l->merged.count = 0;
}

static void add_name(struct listing *l, const char *name)
{
    add(l, bytes_str(name), bytes_str(""));
}

/* For CARDINALITY: outputs the number of rows since the last heading instead of the rows. */
static void put_count(struct listing *l, const char *name, const char *column)
{
    struct influxql_value count = influxql_integer((int64_t)l->row_count);
    begin(l, name, column, NULL);
    influxql_answer_row(l->answer, 0, &count);
}

/* --- one measurement --- */

static bool is_filtered(const struct listing *l)
{
    return l->run->statement->condition != NULL;
}

static struct sql_list series_of(struct listing *l, const struct influxql_measurement *m,
                                 struct sql_list tags)
{
    return influxql_table_series(l->run, m, &l->filter, tags, false);
}

static bool is_chosen(struct listing *l, const struct influxql_column *column)
{
    const struct influxql_statement *s = l->run->statement;
    bool is_tag = column->type == INFLUXQL_TAG;
    for (uint32_t i = 0; i < s->keys.count; i++) {
        const struct influxql_expr *key = s->keys.items[i];
        if (key->kind == INFLUXQL_NAME
                ? column->can_group && strcmp(key->name, column->name) == 0
                : is_tag && influxql_matches(influxql_compile(l->run->context, key->name),
                                             column->name)) {
            return !s->excludes_keys;
        }
    }
    return is_tag && (s->keys.count == 0 || s->excludes_keys);
}

static struct sql_list chosen_tags(struct listing *l, const struct influxql_measurement *m)
{
    struct sql_list names = {0};
    for (uint32_t i = 0; i < m->columns.count; i++) {
        const struct influxql_column *column = m->columns.items[i];
        if (is_chosen(l, column)) {
            sql_names_add(l->run->arena, &names, column->name);
        }
    }
    return names;
}

static void list_tags(struct listing *l, const struct influxql_measurement *m, bool with_values)
{
    struct sql_list tags = chosen_tags(l, m);
    for (uint32_t i = 0; i < tags.count; i++) {
        const char *key = sql_name_at(tags, i);
        bool is_used = !with_values && !is_filtered(l);
        struct sql_list values = is_used ? (struct sql_list){0}
                                         : series_of(l, m, (struct sql_list){&tags.items[i], 1, 1});
        for (uint32_t k = 0; k < values.count; k++) {
            const struct bytes *value = values.items[k];
            is_used |= value->size > 0;
            if (with_values && value->size > 0) {
                add(l, bytes_str(key), *value);
            }
        }
        if (!with_values && is_used) {
            add_name(l, key);
        }
    }
}

static void list_fields(struct listing *l, const struct influxql_measurement *m)
{
    for (uint32_t i = 0; i < m->columns.count; i++) {
        const struct influxql_column *column = m->columns.items[i];
        if (column->type != INFLUXQL_TAG) {
            add(l, bytes_str(column->name), bytes_str(influxql_type_name(column->type)));
        }
    }
}

static void list_series(struct listing *l, const struct influxql_measurement *m)
{
    struct sql_arena *a = l->run->arena;
    struct sql_list tags = chosen_tags(l, m);
    struct sql_list series = series_of(l, m, tags);
    for (uint32_t i = 0; i < series.count; i++) {
        struct buf key = {0};
        influxql_put_key_part(&key, bytes_str(m->name), ", ");
        influxql_put_tags(&key, tags, series.items[i]);
        series.items[i] = sql_keep_buf(a, &key);
    }
    influxql_sort_names(&series);
    for (uint32_t i = 0; i < series.count; i++) {
        add_name(l, sql_name_at(series, i));
    }
}

static void list_measurement(struct listing *l, const struct influxql_measurement *m)
{
    enum influxql_statement_kind kind = l->run->statement->kind;
    l->filter = influxql_tag_filter(l->run, m);
    if (kind == INFLUXQL_SHOW_MEASUREMENTS) {
        if (!is_filtered(l) || series_of(l, m, (struct sql_list){0}).count > 0) {
            add_name(l, m->name);
        }
    } else if (kind == INFLUXQL_SHOW_SERIES) {
        list_series(l, m);
    } else if (kind == INFLUXQL_SHOW_FIELD_KEYS) {
        begin(l, m->name, "fieldKey", "fieldType");
        list_fields(l, m);
    } else {
        bool with_values = kind == INFLUXQL_SHOW_TAG_VALUES;
        begin(l, m->name, with_values ? "key" : "tagKey", with_values ? "value" : NULL);
        list_tags(l, m, with_values);
    }
}

/* Counts the consecutive tables, starting at 'first', that have the same measurement name. */
static uint32_t count_namesakes(struct sql_list all, uint32_t first)
{
    const struct influxql_measurement *m = all.items[first];
    uint32_t end = first + 1;
    while (end < all.count &&
           strcmp(((const struct influxql_measurement *)all.items[end])->name, m->name) == 0) {
        end++;
    }
    return end - first;
}

static void list_namesakes(struct listing *l, void *const *measurements, uint32_t count)
{
    l->merges = count > 1;
    for (uint32_t i = 0; i < count; i++) {
        list_measurement(l, measurements[i]);
    }
    put_merged(l);
}

static void show_measurements(struct listing *l)
{
    const struct influxql_statement *s = l->run->statement;
    bool of_series = s->kind == INFLUXQL_SHOW_SERIES;
    bool reads_rows = of_series || s->kind == INFLUXQL_SHOW_TAG_VALUES || is_filtered(l);
    bool is_exact = s->is_exact || s->sources.count > 0 || is_filtered(l);
    bool counts_all = s->kind == INFLUXQL_SHOW_MEASUREMENTS || (of_series && !is_exact);
    struct sql_list all =
        influxql_statement_measurements(l->run, reads_rows ? ACCESS_SELECT : ACCESS_ALL);
    begin(l, of_series ? NULL : "measurements", of_series ? "key" : "name", NULL);
    for (uint32_t i = 0, first = 0; first < all.count && sql_continue(l->run->context); i++) {
        const struct influxql_measurement *m = all.items[first];
        uint32_t count = count_namesakes(all, first);
        if (i >= s->series.offset &&
            (s->series.limit == 0 || i - s->series.offset < s->series.limit)) {
            list_namesakes(l, all.items + first, count);
        }
        first += count;
        if (s->counts && !counts_all && l->row_count > 0) {
            put_count(l, m->name, "count");
        }
    }
    if (s->counts && counts_all && (l->row_count > 0 || !is_exact)) {
        put_count(l, NULL, is_exact ? "count" : "cardinality estimation");
    }
}

void influxql_show(struct influxql_run *run, struct influxql_answer *answer)
{
    struct listing l = {.run = run, .answer = answer};
    /* Tidemark has no subscriptions, so that list is empty. */
    if (run->statement->kind != INFLUXQL_SHOW_SUBSCRIPTIONS) {
        show_measurements(&l);
    }
}
