/* SPDX-License-Identifier: Apache-2.0 */
/* Gives the storage engine prefilters ("sieves") for rows that the filters above the scan would
 * drop anyway. A sieve passes only the keys of a join, the values of an IN list, or the texts that contain a piece of a LIKE pattern. */
#include <stdlib.h>

#include "base/fast_path.h"
#include "sql/executor/scan/scans.h"

enum { TEXTS_MAX = 16 }; /* longest text list for a sieve, which compares each text in turn */
enum { SUBSTRING_SIZE_MAX = 32 };

struct sieves {
    struct sql_operator *op;
    const size_t *places;
    struct query_sieve *items; /* most selective first */
    double *shares;            /* for each sieve: the estimated fraction of rows that pass */
    size_t count;
};

static bool is_read(const struct sieves *s, size_t source)
{
    return source < s->op->plan->scan.table->column_count && s->places[source] > 0;
}

static struct sql_stored_type type_of(const struct sieves *s, size_t source)
{
    return sql_stored_type_of(s->op->plan->scan.table, table_column_index(source));
}

static void insert(struct sieves *s, struct query_sieve sieve, double share)
{
    size_t at = s->count++;
    for (; at > 0 && s->shares[at - 1] > share; at--) {
        s->items[at] = s->items[at - 1];
        s->shares[at] = s->shares[at - 1];
    }
    s->items[at] = sieve;
    s->shares[at] = share;
}

static void add_keys(struct sieves *s, const struct sql_key_filter *filter)
{
    size_t source = sql_info(s->op->run->program, filter->column)->source;
    double share = 1;
    const struct word_set *words = sql_key_filter_words(s->op->run, filter, &share);
    if (words == NULL || !is_read(s, source)) {
        return;
    }
    struct sql_stored_type type = type_of(s, source);
    if (sql_stored_is_value(&type)) {
        insert(s, (struct query_sieve){.column = s->places[source] - 1, .words = words}, share);
    }
}

static void add_texts(struct sieves *s, const struct sql_pushed *test)
{
    if (test->join != NULL || test->value->traits != 0 || !is_read(s, test->source)) {
        return;
    }
    struct sql_stored_type type = type_of(s, test->source);
    struct sql_array values;
    if (type.stored != VALUE_STRING || !sql_test_values(s->op, test, &values) ||
        values.count > TEXTS_MAX) {
        return;
    }
    struct sql_arena *a = &s->op->arena;
    struct bytes *texts = sql_take(a, values.count * sizeof *texts);
    struct query_sieve sieve = {.column = s->places[test->source] - 1, .texts = texts};
    for (size_t i = 0; i < values.count; i++) {
        if (values.nulls[i] == 0) {
            texts[sieve.text_count++] =
                *sql_text(a, sql_stored_bytes(&type, values.values[i])).text;
        }
    }
    insert(s, sieve, 0);
}

static int compare_listed_integers(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a;
    int64_t y = *(const int64_t *)b;
    return x < y ? -1 : x > y;
}

static void add_integers(struct sieves *s, const struct sql_pushed *test)
{
    if (test->join != NULL || test->value->traits != 0 || !is_read(s, test->source) ||
        !sql_type_is_integer(type_of(s, test->source).type)) {
        return;
    }
    struct sql_array values;
    (void)sql_test_values(s->op, test, &values);
    int64_t *integers = sql_take(&s->op->arena, (values.count + 1) * sizeof *integers);
    struct query_sieve sieve = {.column = s->places[test->source] - 1, .integers = integers};
    for (size_t i = 0; i < values.count; i++) {
        if (values.nulls[i] == 0) {
            integers[sieve.integer_count++] = values.values[i].integer;
        }
    }
    qsort(integers, sieve.integer_count, sizeof *integers, compare_listed_integers);
    insert(s, sieve, 0);
}

/* The longest run of plain bytes in a pattern, up to its first escape. */
static struct bytes longest_literal(struct bytes pattern)
{
    struct bytes best = {0};
    for (size_t i = 0, first = 0; i < pattern.size && pattern.data[i] != '\\'; i++) {
        if (pattern.data[i] == '%' || pattern.data[i] == '_') {
            first = i + 1;
        } else if (i + 1 - first > best.size) {
            best = bytes_of(pattern.data + first, i + 1 - first);
        }
    }
    /* Texts differ more at their ends. */
    return best.size > SUBSTRING_SIZE_MAX
               ? bytes_of(best.data + best.size - SUBSTRING_SIZE_MAX, SUBSTRING_SIZE_MAX)
               : best;
}

static void add_substring(struct sieves *s, const struct sql_expr *e)
{
    if (!sql_is_call(e, "~~") || sql_expr_at(e->args, 0)->kind != SQL_EXPR_COLUMN ||
        sql_expr_at(e->args, 1)->kind > SQL_EXPR_PARAMETER) {
        return;
    }
    size_t source = sql_info(s->op->run->program, e->args.items[0])->source;
    struct sql_datum pattern = sql_eval_single(s->op, e->args.items[1]);
    if (pattern.null || !is_read(s, source)) {
        return;
    }
    struct sql_stored_type type = type_of(s, source);
    struct bytes literal = longest_literal(*pattern.value.text);
    if (literal.size > 0 && type.stored == VALUE_STRING &&
        (type.type == SQL_TEXT || type.type == SQL_VARCHAR)) {
        insert(s,
               (struct query_sieve){.column = s->places[source] - 1,
                                    .texts = sql_text(&s->op->arena, literal).text,
                                    .text_count = 1,
                                    .is_substring = true},
               1);
    }
}

void sql_scan_sieves(struct sql_operator *op, const size_t *places, struct tsdb_query *query)
{
    const struct sql_scan *scan = &op->plan->scan;
    size_t count = scan->key_filters.count + scan->listed.count + scan->unordered.conditions.count;
    if (count == 0 || op->run->program->is_volatile || !fast_path_take(FAST_PATH_SCAN_SIEVES)) {
        return;
    }
    struct sieves s = {op, places, sql_new(&op->arena, count, sizeof *s.items),
                       sql_new(&op->scratch, count, sizeof *s.shares), 0};
    for (uint32_t i = 0; i < scan->key_filters.count; i++) {
        add_keys(&s, scan->key_filters.items[i]);
    }
    for (uint32_t i = 0; i < scan->listed.count; i++) {
        add_texts(&s, scan->listed.items[i]);
        if (scan->unordered.is_allowed) {
            add_integers(&s, scan->listed.items[i]);
        }
    }
    for (uint32_t i = 0; i < scan->unordered.conditions.count; i++) {
        add_substring(&s, scan->unordered.conditions.items[i]);
    }
    query->sieves = s.items;
    query->sieve_count = s.count;
}
