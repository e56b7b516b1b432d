/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the frame of each row of a partition. Edge 0 is its start, and edge 1 is its end. */
#include <math.h>

#include "sql/core/sql_guard.h"
#include "sql/executor/window/partition.h"

static bool is_valid_offset(enum sql_type type, union sql_value offset)
{
    if (type == SQL_INTERVAL) {
        return sql_interval_span(offset.interval) >= 0;
    }
    if (type == SQL_NUMERIC) {
        return !sql_numeric_is_negative(offset.numeric) &&
               sql_numeric_kind(offset.numeric) != SQL_NUMERIC_NAN;
    }
    return type == SQL_FLOAT8 ? offset.real >= 0 : offset.integer >= 0;
}

void sql_frame_prepare(struct sql_operator *op, struct sql_window_call *w)
{
    if (w->plan->order.count > 0) {
        const struct sql_sort_key *key = w->plan->order.items[0];
        w->has_integer_key = sql_type_storage(key->value->type) == SQL_AS_INTEGER;
    }
    for (size_t edge = 0; edge < 2; edge++) {
        const struct sql_expr *e = w->plan->offsets[edge];
        if (e == NULL) {
            continue;
        }
        const char *name = edge == 0 ? "starting" : "ending";
        w->offsets[edge] = sql_eval_single(op, e);
        if (w->offsets[edge].null) {
            sql_fail_at(op->run->context, e->position, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                        "frame %s offset must not be null", name);
        } else if (!is_valid_offset(e->type, w->offsets[edge].value)) {
            sql_fail_at(op->run->context, e->position, SQLSTATE_INVALID_PRECEDING_OR_FOLLOWING_SIZE,
                        "frame %s offset must not be negative", name);
        } else {
            w->offsets[edge].value = sql_copy(&op->arena, e->type, w->offsets[edge].value);
        }
    }
}

static bool ties_with_previous(struct sql_partition *p, const struct sql_window_call *w, size_t row)
{
    for (uint32_t i = 0; i < w->plan->order.count; i++) {
        struct sql_datum a = sql_partition_at(p, w->keys[i], row - 1);
        struct sql_datum b = sql_partition_at(p, w->keys[i], row);
        bool is_identical = a.null == b.null && a.value.integer == b.value.integer;
        if (!is_identical && ((i == 0 && w->has_integer_key) ||
                              sql_compare_datums(w->plan->order.items[i], a, b) != 0)) {
            return false;
        }
    }
    return true;
}

static void next_group(struct sql_partition *p, const struct sql_window_call *w,
                       struct sql_peer_group *g)
{
    size_t end = w->plan->order.count > 0 ? g->rows.end + 1 : p->count;
    while (end < p->count && ties_with_previous(p, w, end)) {
        sql_charge(SQL_WORK_STEP);
        end++;
    }
    g->number++;
    g->rows = (struct sql_span){g->rows.end, end};
}

struct sql_span sql_frame_peers(struct sql_partition *p, struct sql_window_call *w, size_t row)
{
    while (w->progress.peers.rows.end <= row) {
        next_group(p, w, &w->progress.peers);
    }
    return w->progress.peers.rows;
}

/* Returns the frame edge at the frame's offset from row or peer group 'current', clamped to [0,
 * count]. */
static size_t count_off(const struct sql_window_call *w, size_t edge, size_t current, size_t count)
{
    size_t offset = (size_t)w->offsets[edge].value.integer;
    size_t at = current + edge;
    if (w->plan->frame.edges[edge] == SQL_EDGE_PRECEDING) {
        return at > offset ? at - offset : 0;
    }
    return offset < count - at ? at + offset : count;
}

static bool is_nan(union sql_value number)
{
    return sql_numeric_kind(number.numeric) == SQL_NUMERIC_NAN;
}

/* Infinity minus infinity is a bound that includes all numbers, but not NaN. */
static int compare_with_endless_bound(bool key_is_nan, bool descending, size_t edge)
{
    if (key_is_nan) {
        return descending ? -1 : 1;
    }
    return edge == 0 ? 1 : -1;
}

/* The current row's values from which an edge of a RANGE frame follows. */
struct origin {
    union sql_value key;
    struct sql_datum bound; /* if the plan computes it */
};

/* Compares the key of a row with the current key plus or minus the offset, in the window's order.
 * Numbers are added here, because a sum that overflows is no error in a frame. */
static int compare_with_bound(const struct sql_window_call *w, size_t edge,
                              const struct origin *current, struct sql_datum other)
{
    const struct sql_sort_key *key = w->plan->order.items[0];
    if (other.null) {
        return key->nulls_first ? -1 : 1;
    }
    int direction = key->descending ? -1 : 1;
    union sql_value base = current->key;
    union sql_value value = other.value;
    if (w->plan->bounds[edge] != NULL) {
        union sql_value bound = current->bound.value;
        if (w->has_integer_key) {
            return direction * ((value.integer > bound.integer) - (value.integer < bound.integer));
        }
        if (w->plan->bounds[edge]->type == SQL_NUMERIC && is_nan(bound) && !is_nan(base)) {
            return compare_with_endless_bound(is_nan(value), key->descending, edge);
        }
        return sql_compare_datums(key, other, current->bound);
    }
    int sign = w->plan->frame.edges[edge] == SQL_EDGE_PRECEDING ? -direction : direction;
    union sql_value offset = w->offsets[edge].value;
    if (w->plan->offsets[edge]->type != SQL_FLOAT8) {
        sql_wide span = w->plan->offsets[edge]->type == SQL_INTERVAL
                            ? sql_interval_nanos(offset.interval)
                            : offset.integer;
        sql_wide bound = base.integer + (sign * span);
        return direction * ((value.integer > bound) - (value.integer < bound));
    }
    double bound = base.real + (sign * offset.real);
    if (isnan(bound) && !isnan(base.real)) {
        return compare_with_endless_bound(isnan(value.real), key->descending, edge);
    }
    return direction * sql_compare_reals(value.real, bound);
}

static size_t find_range_edge(struct sql_partition *p, struct sql_window_call *w, size_t edge,
                              size_t row)
{
    size_t at = w->progress.edges[edge];
    for (; at < p->count; at++) {
        /* Reading the current row at each step keeps its page in the cache. */
        struct origin current = {.key = sql_partition_at(p, w->keys[0], row).value};
        if (w->plan->bounds[edge] != NULL) {
            current.bound = sql_partition_at(p, w->bounds[edge], row);
        }
        struct sql_datum other = sql_partition_at(p, w->keys[0], at);
        if (sql_failed(p->op->run->context) ||
            compare_with_bound(w, edge, &current, other) >= (int)edge) {
            break;
        }
        sql_charge(SQL_WORK_STEP);
    }
    w->progress.edges[edge] = at;
    return at;
}

static size_t find_groups_edge(struct sql_partition *p, struct sql_window_call *w, size_t edge)
{
    size_t groups_before = count_off(w, edge, w->progress.peers.number - 1, p->count);
    struct sql_peer_group *g = &w->progress.edge_groups[edge];
    while (g->number < groups_before && g->rows.end < p->count) {
        sql_charge(SQL_WORK_STEP);
        next_group(p, w, g);
    }
    return g->rows.end;
}

static inline size_t find_edge(struct sql_partition *p, struct sql_window_call *w, size_t edge,
                               size_t row)
{
    enum sql_frame_edge kind = w->plan->frame.edges[edge];
    enum sql_frame_unit unit = w->plan->frame.unit;
    if (kind == SQL_EDGE_FIRST || kind == SQL_EDGE_LAST) {
        return kind == SQL_EDGE_FIRST ? 0 : p->count;
    }
    if (unit == SQL_FRAME_ROWS) {
        return kind == SQL_EDGE_CURRENT ? row + edge : count_off(w, edge, row, p->count);
    }
    struct sql_span peers = sql_frame_peers(p, w, row);
    if (kind == SQL_EDGE_CURRENT ||
        (unit == SQL_FRAME_RANGE && sql_partition_at(p, w->keys[0], row).null)) {
        return edge == 0 ? peers.start : peers.end;
    }
    return unit == SQL_FRAME_GROUPS ? find_groups_edge(p, w, edge)
                                    : find_range_edge(p, w, edge, row);
}

size_t sql_frame_find(struct sql_partition *p, struct sql_window_call *w, size_t row,
                      struct sql_span spans[3])
{
    struct sql_span frame = {find_edge(p, w, 0, row), find_edge(p, w, 1, row)};
    enum sql_frame_exclusion exclusion = w->plan->frame.exclusion;
    if (exclusion == SQL_EXCLUDE_NONE) {
        spans[0] = frame;
        return frame.start < frame.end ? 1 : 0;
    }
    struct sql_span self = {row, row + 1};
    struct sql_span hole = exclusion == SQL_EXCLUDE_CURRENT ? self : sql_frame_peers(p, w, row);
    const struct sql_span kept[] = {{0, hole.start},
                                    exclusion == SQL_EXCLUDE_TIES ? self : (struct sql_span){0},
                                    {hole.end, p->count}};
    size_t count = 0;
    for (size_t i = 0; i < SQL_COUNT(kept); i++) {
        spans[count].start = kept[i].start > frame.start ? kept[i].start : frame.start;
        spans[count].end = kept[i].end < frame.end ? kept[i].end : frame.end;
        count += spans[count].start < spans[count].end ? 1 : 0;
    }
    return count;
}
