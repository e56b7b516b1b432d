/* SPDX-License-Identifier: Apache-2.0 */
/* Computes aggregates over frames, in a time per row that does not depend on the frame's length.
 *
 * No row is ever subtracted from a state. That is impossible for max(), and a sum of floats would
 * keep the rounding error of a huge value after the value has left. A slider instead splits its
 * frame at the row 'middle', like a queue that is made of two stacks:
 *
 *   start              middle           end
 *     |---- suffix -----|----- back -----|
 *
 * Rows that enter are added to the state 'back'. Each row before 'middle' has a suffix: the state
 * of the rows from it to 'middle'. The frame's state is the suffix of its first row merged with
 * 'back'. When the start passes 'middle', the frame's end becomes the new middle.
 *
 * To bound the memory, the rows before 'middle' form blocks, which are counted backward from it.
 * The slider keeps the suffix of each block, and those of the rows of only one block.
 *
 * A short frame is aggregated anew whenever its start moves, which is faster. So is the frame of an
 * aggregate whose states cannot be merged in constant time. */
#include "sql/core/sql_guard.h"
#include "sql/executor/window/partition.h"

enum { SHORT_FRAME_ROWS = 16, BLOCK_ROWS = SQL_LIMIT_BATCH_ROWS, STATE_ALIGNMENT = 8 };

/* An array of aggregate states. */
struct states {
    uint8_t *bytes;
    size_t capacity;
    struct sql_arena objects; /* what the states point to */
};

struct slider {
    struct sql_span frame; /* empty: not used in this partition yet */
    size_t middle;
    struct states back;
    struct states of_blocks; /* state i covers the i blocks before 'middle' */
    struct states of_rows;   /* the suffixes of the rows in 'block' */
    struct sql_span block;
};

struct sql_window_aggregate {
    struct sql_partition *partition;
    struct sql_window_call *window;
    struct sql_call *call;
    const struct sql_aggregate *methods;
    size_t stride;   /* bytes from one state to the next */
    bool can_slide;  /* states can be merged in constant time */
    bool takes_runs; /* rows can go to step_many() */
    struct sql_vector *args;
    struct slider sliders[2]; /* the second is for the rows after those that a frame excludes */
    struct states total;
};

struct sql_window_aggregate *sql_window_aggregate_open(struct sql_partition *p,
                                                       struct sql_window_call *w)
{
    const struct sql_aggregate *methods = w->plan->call->function->aggregate;
    struct sql_call *call = &w->invocation.call;
    const struct states none = {.objects = {.context = call->context}};
    const struct slider unused = {.back = none, .of_blocks = none, .of_rows = none};
    struct sql_window_aggregate *a = sql_take(&p->op->arena, sizeof *a);
    *a = (struct sql_window_aggregate){
        .partition = p,
        .window = w,
        .call = call,
        .methods = methods,
        .stride = (methods->state_size + STATE_ALIGNMENT - 1) / STATE_ALIGNMENT * STATE_ALIGNMENT,
        .can_slide = methods->merge != NULL && !methods->grows && !w->is_lazy,
        .takes_runs = methods->step_many != NULL && call->count <= 1 && w->plan->filter == NULL &&
                      !w->is_lazy,
        .args = sql_new(&p->op->arena, call->count, sizeof *a->args),
        .sliders = {unused, unused},
        .total = none};
    return a;
}

static void free_states(struct states *s)
{
    sql_free(s->objects.context, s->bytes);
    sql_arena_deinit(&s->objects);
}

void sql_window_aggregate_close(struct sql_window_aggregate *a)
{
    if (a == NULL) {
        return;
    }
    for (size_t i = 0; i < SQL_COUNT(a->sliders); i++) {
        free_states(&a->sliders[i].back);
        free_states(&a->sliders[i].of_blocks);
        free_states(&a->sliders[i].of_rows);
    }
    free_states(&a->total);
}

static inline void *state_at(const struct sql_window_aggregate *a, const struct states *s,
                             size_t index)
{
    return s->bytes + (index * a->stride);
}

/* Replaces the states by 'count' empty ones, for which the aggregate allocates from now on. */
static inline void reset_states(const struct sql_window_aggregate *a, struct states *s,
                                size_t count)
{
    if (count > s->capacity) {
        s->bytes = sql_resize(a->call->context, s->bytes, count * a->stride);
        s->capacity = count;
    }
    if (s->objects.size > 0) {
        sql_arena_reset(&s->objects);
    }
    memset(s->bytes, 0, count * a->stride);
    a->call->arena = &s->objects;
}

/* --- adding rows to a state --- */

/* Adds the rows with these indexes in the partition's current piece. */
static inline void add_runs(const struct sql_window_aggregate *a, void *state, struct sql_span at)
{
    if (a->call->count == 0) {
        a->methods->step_many(a->call, state, NULL, at.end - at.start);
        return;
    }
    const struct sql_rows_column *c = &a->partition->current.rows->columns[a->window->args[0]];
    while (at.start < at.end) {
        const uint8_t *null =
            c->has_nulls ? memchr(c->nulls + at.start, 1, at.end - at.start) : NULL;
        size_t end = null != NULL ? (size_t)(null - c->nulls) : at.end;
        if (end > at.start &&
            !a->methods->step_many(a->call, state, c->values + at.start, end - at.start)) {
            return;
        }
        at.start = end + 1;
    }
}

static void add_lazily(const struct sql_window_aggregate *a, void *state, size_t row)
{
    struct sql_window_call *w = a->window;
    if (w->plan->filter != NULL) {
        struct sql_datum passes =
            sql_datum_at(sql_window_eval(a->partition, w->plan->filter, row), 0);
        if (passes.null || passes.value.integer == 0) {
            return;
        }
    }
    for (size_t i = 0; i < a->call->count; i++) {
        a->args[i] = sql_window_eval(a->partition, w->plan->call->args.items[i], row);
    }
    if (!sql_failed(a->call->context) && sql_invocation_load(&w->invocation, a->args, 0)) {
        a->methods->step(a->call, state);
    }
}

/* Adds rows that lie in one piece of the partition. */
static void add_each(const struct sql_window_aggregate *a, void *state, struct sql_span rows)
{
    struct sql_partition *p = a->partition;
    struct sql_window_call *w = a->window;
    size_t first = sql_partition_seek(p, rows.start);
    for (size_t i = 0; !w->is_lazy && i < a->call->count; i++) {
        a->args[i] = sql_rows_vector(p->current.rows, w->args[i], first);
    }
    for (size_t row = rows.start; row < rows.end && !sql_failed(a->call->context); row++) {
        if (w->is_lazy) {
            add_lazily(a, state, row);
        } else if (sql_window_passes_filter(p, w, row) &&
                   sql_invocation_load(&w->invocation, a->args, row - rows.start)) {
            a->methods->step(a->call, state);
        }
    }
}

static void add_rows(const struct sql_window_aggregate *a, void *state, struct sql_span rows)
{
    struct sql_partition *p = a->partition;
    while (rows.start < rows.end && !sql_failed(a->call->context)) {
        size_t first = sql_partition_seek(p, rows.start);
        size_t end = rows.end < p->current.span.end ? rows.end : p->current.span.end;
        size_t count = sql_batch_size(end - rows.start);
        sql_charge(SQL_WORK_STEP + count);
        if (a->takes_runs) {
            add_runs(a, state, (struct sql_span){first, first + count});
        } else {
            add_each(a, state, (struct sql_span){rows.start, rows.start + count});
        }
        rows.start += count;
    }
}

/* --- sliding --- */

static bool is_worth_sliding(const struct sql_window_aggregate *a, struct sql_span rows)
{
    return a->can_slide && rows.end > rows.start + SHORT_FRAME_ROWS;
}

static void compute_block_suffixes(const struct sql_window_aggregate *a, struct slider *s)
{
    size_t count = (s->middle - s->frame.start + BLOCK_ROWS - 1) / BLOCK_ROWS;
    reset_states(a, &s->of_blocks, count);
    for (size_t i = 1; i < count && !sql_failed(a->call->context); i++) {
        size_t start = s->middle - (i * BLOCK_ROWS);
        void *state = state_at(a, &s->of_blocks, i);
        add_rows(a, state, (struct sql_span){start, start + BLOCK_ROWS});
        a->methods->merge(a->call, state, state_at(a, &s->of_blocks, i - 1));
    }
    s->block = (struct sql_span){0};
}

/* Computes the suffixes from the start of the frame to the end of its block. */
static void compute_row_suffixes(const struct sql_window_aggregate *a, struct slider *s)
{
    size_t blocks_after = (s->middle - s->frame.start - 1) / BLOCK_ROWS;
    s->block = (struct sql_span){s->frame.start, s->middle - (blocks_after * BLOCK_ROWS)};
    reset_states(a, &s->of_rows, s->block.end - s->block.start);
    const void *later = state_at(a, &s->of_blocks, blocks_after);
    for (size_t end = s->block.end; end > s->block.start && !sql_failed(a->call->context); end--) {
        void *state = state_at(a, &s->of_rows, end - 1 - s->block.start);
        add_rows(a, state, (struct sql_span){end - 1, end});
        a->methods->merge(a->call, state, later);
        later = state;
    }
}

/* Moves the slider to a frame. Returns the frame's suffix, or NULL if 'back' has all its rows. */
static const void *slide(const struct sql_window_aggregate *a, struct slider *s,
                         struct sql_span frame)
{
    struct sql_span before = s->frame;
    size_t added_end = before.end;
    bool advances = before.end > 0 && frame.start >= before.start && frame.end >= before.end;
    s->frame = frame;
    if (!advances || frame.start > s->middle) {
        s->middle = frame.start;
        if (advances && is_worth_sliding(a, (struct sql_span){frame.start, before.end})) {
            s->middle = frame.end;
            compute_block_suffixes(a, s);
        }
        reset_states(a, &s->back, 1);
        added_end = s->middle;
    }
    a->call->arena = &s->back.objects;
    add_rows(a, s->back.bytes, (struct sql_span){added_end, frame.end});
    if (frame.start == s->middle) {
        return NULL;
    }
    if (frame.start >= s->block.end) {
        compute_row_suffixes(a, s);
    }
    return state_at(a, &s->of_rows, frame.start - s->block.start);
}

static struct slider *slider_of(struct sql_window_aggregate *a, struct sql_span span, size_t row)
{
    return &a->sliders[a->window->plan->frame.exclusion != SQL_EXCLUDE_NONE && span.start > row];
}

/* The state of a frame that is one span. */
static void *state_of_span(struct sql_window_aggregate *a, struct sql_span span, size_t row)
{
    struct slider *s = slider_of(a, span, row);
    const void *suffix = slide(a, s, span);
    if (suffix == NULL) {
        return s->back.bytes;
    }
    reset_states(a, &a->total, 1);
    if (s->of_rows.objects.size == 0) { /* the suffix points to nothing that a merge could change */
        memcpy(a->total.bytes, suffix, a->stride);
    } else {
        a->methods->merge(a->call, a->total.bytes, suffix);
    }
    a->methods->merge(a->call, a->total.bytes, s->back.bytes);
    return a->total.bytes;
}

/* The state of a frame that is empty, or that an exclusion splits. */
static void *state_of_spans(struct sql_window_aggregate *a, const struct sql_span *spans,
                            size_t count, size_t row)
{
    reset_states(a, &a->total, 1);
    for (size_t i = 0; i < count; i++) {
        if (!is_worth_sliding(a, spans[i])) {
            add_rows(a, a->total.bytes, spans[i]);
            continue;
        }
        struct slider *s = slider_of(a, spans[i], row);
        const void *suffix = slide(a, s, spans[i]);
        a->call->arena = &a->total.objects;
        if (suffix != NULL) {
            a->methods->merge(a->call, a->total.bytes, suffix);
        }
        a->methods->merge(a->call, a->total.bytes, s->back.bytes);
    }
    return a->total.bytes;
}

void sql_window_aggregate_rows(struct sql_window_aggregate *a, struct sql_span rows, size_t place)
{
    struct sql_call *call = a->call;
    bool by_pointer = !sql_is_by_value(sql_type_storage(call->result_type));
    struct sql_span finished = {0}; /* the frame of call->result, if that is one span */
    if (rows.start == 0) {
        a->sliders[0].frame = a->sliders[1].frame = (struct sql_span){0};
    }
    for (size_t row = rows.start; row < rows.end; row++, place++) {
        struct sql_span spans[3];
        size_t count = sql_frame_find(a->partition, a->window, row, spans);
        if (count != 1 || spans[0].start != finished.start || spans[0].end != finished.end) {
            void *state =
                count == 1 ? state_of_span(a, spans[0], row) : state_of_spans(a, spans, count, row);
            finished = count == 1 ? spans[0] : (struct sql_span){0};
            call->arena = &a->partition->op->scratch;
            call->result_null = false;
            if (sql_failed(call->context) || !a->methods->finish(call, state)) {
                return;
            }
            /* The result may point into the state, which the next frame changes. */
            if (by_pointer && !call->result_null) {
                call->result = sql_copy(call->arena, call->result_type, call->result);
            }
        }
        a->window->values[place] = call->result;
        a->window->nulls[place] = call->result_null;
    }
}
