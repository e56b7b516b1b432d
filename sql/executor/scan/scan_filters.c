/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluates the values of pushed conditions, and turns them into the filters of a query. */
#include <inttypes.h>
#include <math.h>

#include "sql/executor/scan/scans.h"

/* Of the stored times, the first whose SQL value is at least 'code'; INT64_MAX + 1: none is. */
static sql_wide first_time_from(sql_wide code, int64_t unit)
{
    if (code > -SQL_TIME_EXACT && code < SQL_TIME_EXACT) {
        return -sql_floor_divide(-code, unit);
    }
    sql_wide low = INT64_MIN;
    sql_wide high = (sql_wide)INT64_MAX + 1;
    while (low < high) {
        sql_wide middle = low + ((high - low) / 2);
        if (sql_time_clamp(middle * unit) >= code) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return low;
}

/* The integers that compare with a value as wanted. Those from 'first' up to before 'end' are equal
 * to it. For <> the range has the equal ones. */
static struct query_range integer_range(unsigned comparison, sql_wide first, sql_wide end)
{
    comparison = comparison == (SQL_LESS | SQL_GREATER) ? SQL_EQUAL : comparison;
    bool equal = (comparison & SQL_EQUAL) != 0;
    sql_wide low = equal ? first : end;
    sql_wide high = (equal ? end : first) - 1;
    low = (comparison & SQL_LESS) != 0 ? INT64_MIN : low;
    high = (comparison & SQL_GREATER) != 0 ? INT64_MAX : high;
    return low <= high ? (struct query_range){.low = (int64_t)low, .high = (int64_t)high}
                       : (struct query_range){.low = INT64_MAX, .high = INT64_MIN};
}

/* The same of floats, where NaN equals itself and is above all other values. */
static struct query_range real_range(unsigned comparison, double value)
{
    comparison = comparison == (SQL_LESS | SQL_GREATER) ? SQL_EQUAL : comparison;
    bool less = (comparison & SQL_LESS) != 0;
    bool equal = (comparison & SQL_EQUAL) != 0;
    bool greater = (comparison & SQL_GREATER) != 0;
    struct query_range r = {
        .real_low = -HUGE_VAL, .real_high = HUGE_VAL, .has_nan = isnan(value) ? equal : greater};
    if (isnan(value) ? !less : !equal && isinf(value) && (value > 0) == greater) {
        r.real_low = HUGE_VAL;
        r.real_high = -HUGE_VAL;
    } else if (!isnan(value)) {
        r.real_low = equal ? value : nextafter(value, HUGE_VAL);
        r.real_high = equal ? value : nextafter(value, -HUGE_VAL);
        r.real_low = less ? -HUGE_VAL : r.real_low;
        r.real_high = greater ? HUGE_VAL : r.real_high;
    }
    return r;
}

static struct query_range range_of(const struct table *t, const struct sql_pushed *test,
                                   union sql_value value)
{
    enum sql_type type = test->value->type;
    sql_wide next = (sql_wide)value.integer + 1;
    if (type == SQL_TIMESTAMPTZ) {
        return integer_range(test->comparison, first_time_from(value.integer, sql_time_unit(t)),
                             first_time_from(next, sql_time_unit(t)));
    }
    return sql_type_storage(type) == SQL_AS_REAL
               ? real_range(test->comparison, value.real)
               : integer_range(test->comparison, value.integer, next);
}

static void narrow_times(struct tsdb_query *q, struct query_range range)
{
    q->from = range.low > q->from ? range.low : q->from;
    if (range.high < INT64_MAX && (!q->has_until || range.high < q->until)) {
        q->has_until = true;
        q->until = range.high + 1;
    }
}

static struct query_column_filter
column_filter(struct sql_operator *op, const struct sql_pushed *test, union sql_value value)
{
    static const enum comparison comparisons[] = {
        COMPARISON_IS_NULL,          COMPARISON_LESS,       COMPARISON_EQUAL,
        COMPARISON_LESS_OR_EQUAL,    COMPARISON_GREATER,    COMPARISON_NOT_EQUAL,
        COMPARISON_GREATER_OR_EQUAL, COMPARISON_IS_NOT_NULL};
    const struct table *t = op->plan->scan.table;
    struct query_column_filter filter = {.column = bytes_str(t->columns[test->source].name),
                                         .comparison = comparisons[test->comparison]};
    if (test->value == NULL) {
        return filter;
    }
    struct query_range *range = sql_new(&op->arena, 1, sizeof *range);
    filter.range = range;
    if (sql_type_storage(test->value->type) == SQL_AS_TEXT) {
        filter.value = *sql_text(&op->arena, *value.text).text;
    } else {
        *range = range_of(t, test, value);
        filter.comparison =
            filter.comparison == COMPARISON_NOT_EQUAL ? filter.comparison : COMPARISON_EQUAL;
    }
    return filter;
}

/* Leaves out the values that the tag cannot have. */
static struct query_tag_filter tag_filter(struct sql_operator *op, const struct tag *tag,
                                          const struct sql_array *values)
{
    struct bytes *texts = sql_take(&op->arena, values->count * sizeof *texts);
    struct query_tag_filter filter = {bytes_str(tag->name), texts, 0};
    struct buf digits = {0};
    struct buf stored = {0};
    for (size_t i = 0; i < values->count; i++) {
        if (values->nulls[i] != 0) {
            continue;
        }
        buf_reset(&digits);
        buf_reset(&stored);
        if (tag->type != VALUE_STRING) {
            buf_printf(&digits, "%" PRId64, values->values[i].integer);
        }
        struct bytes text =
            tag->type == VALUE_STRING ? *values->values[i].text : buf_bytes(&digits);
        struct err e;
        if (value_parse_tag(tag->type, tag->size_max, text, &stored, &e) == ERR_OK) {
            texts[filter.count++] = *sql_text(&op->arena, text).text;
        }
    }
    buf_deinit(&digits);
    buf_deinit(&stored);
    return filter;
}

static bool add_tag_filter(struct sql_operator *op, const struct sql_pushed *test,
                           union sql_value value, struct query_tag_filter *filters, size_t *count)
{
    const struct table *t = op->plan->scan.table;
    uint8_t not_null = 0;
    struct sql_array one = {.count = 1, .values = &value, .nulls = &not_null};
    const struct sql_array *values = test->condition->kind == SQL_EXPR_ANY ? value.array : &one;
    if (values->count > LIMIT_FILTER_VALUES_MAX) {
        return true; /* the plan's conditions select the series in any case */
    }
    filters[*count] = tag_filter(op, &t->tags[test->source - t->column_count], values);
    return filters[(*count)++].count > 0;
}

/* The conditions without columns come first, because they may guard the values of the others. */
static bool passes_constant_conditions(struct sql_operator *op)
{
    for (uint32_t i = 0; i < op->plan->conditions.count; i++) {
        const struct sql_expr *e = op->plan->conditions.items[i];
        if ((e->traits & SQL_HAS_COLUMN) == 0) {
            struct sql_datum holds = sql_eval_single(op, e);
            if (holds.null || holds.value.integer == 0) {
                return false;
            }
        }
    }
    return true;
}

bool sql_scan_filters(struct sql_operator *op, struct tsdb_query *query)
{
    const struct table *t = op->plan->scan.table;
    struct sql_list pushed = op->plan->scan.pushed;
    struct query_tag_filter *tags = sql_take(&op->arena, pushed.count * sizeof *tags);
    struct query_column_filter *columns = sql_take(&op->arena, pushed.count * sizeof *columns);
    *query = (struct tsdb_query){.database = bytes_str(t->database),
                                 .table = bytes_str(t->name),
                                 .has_from = true,
                                 .from = INT64_MIN,
                                 .tag_filters = tags,
                                 .column_filters = columns};
    bool possible = passes_constant_conditions(op);
    for (uint32_t i = 0; i < pushed.count && possible; i++) {
        const struct sql_pushed *test = pushed.items[i];
        struct sql_datum datum = {0};
        if (test->value != NULL) {
            datum = sql_eval_single(op, test->value);
        }
        if (datum.null || sql_failed(op->run->context)) {
            possible = false;
        } else if (test->value == NULL || (test->source > 0 && test->source < t->column_count)) {
            columns[query->column_filter_count++] = column_filter(op, test, datum.value);
        } else if (test->source == 0) {
            narrow_times(query, range_of(t, test, datum.value));
        } else {
            possible = add_tag_filter(op, test, datum.value, tags, &query->tag_filter_count);
        }
    }
    return possible;
}
