/* SPDX-License-Identifier: Apache-2.0 */
/* Divides the series of a query, or those under an aggregation, among the cores.
 *
 * Each slice has its own context, with a part of the memory that is left, and folds consecutive
 * series. The slices are then merged in order. If one runs out of memory, all are dropped, and the
 * statement's thread does the work alone. */
#include "base/fast_path.h"
#include "promql/evaluation/promql_evaluation.h"
#include "sql/core/sql_fork.h"

enum { SLICES_MAX = 16, USUAL_SCRAPE_MS = 15000 };
/* Locating the blocks of a series costs as much as reading this many samples. */
enum { SERIES_SAMPLES = 200 };

struct division;

struct slice {
    struct division *division;
    struct sql_fork fork;
    struct sql_arena arena;
    struct sql_arena scratch;
    struct promql_evaluator evaluator;
    struct promql_task task;
    struct promql_map folded;
};

struct division {
    const struct promql_folding *folding;
    struct slice *slices;
    size_t count;
    atomic_bool is_dropped;
    struct slice *failed; /* the first slice that failed */
};

static bool is_constant(const struct promql_node *n)
{
    return n->kind == PROMQL_NUMBER || (n->kind == PROMQL_BINARY && is_constant(promql_arg(n, 0)) &&
                                        is_constant(promql_arg(n, 1)));
}

/* Returns the selector under 'n' if each output series depends on only one of its series, so that
 * the work can be split. Otherwise returns NULL. */
static const struct promql_node *find_selector(const struct promql_node *n)
{
    while (n->kind == PROMQL_BINARY ||
           (n->kind == PROMQL_CALL && n->function->run == promql_run_over_time)) {
        size_t input = promql_arg(n, 0)->type == PROMQL_SCALAR ? 1 : 0;
        if (n->args.count > 1 && !is_constant(promql_arg(n, 1 - input))) {
            return NULL;
        }
        n = promql_arg(n, input);
    }
    return n->kind == PROMQL_SELECTOR && n->has_one_name ? n : NULL;
}

static size_t count_slices(const struct promql_task *t, struct sql_list stored,
                           struct promql_period period)
{
    const struct sql_helpers *helpers = t->arena->context->settings->helpers;
    for (uint32_t i = 0; i < stored.count; i++) {
        if (((const struct promql_stored *)stored.items[i])->table == PROMQL_HISTOGRAMS) {
            return 1;
        }
    }
    double samples = (double)(period.to_ms - period.from_ms) / (double)USUAL_SCRAPE_MS;
    if (((double)SERIES_SAMPLES + samples + (double)t->grid.count) * stored.count <
        (double)helpers->rows_min) {
        return 1;
    }
    size_t count = helpers->core_count < SLICES_MAX ? helpers->core_count : SLICES_MAX;
    return count < stored.count ? count : stored.count;
}

static void init_slice(struct slice *s, struct division *d, const struct promql_task *t,
                       struct sql_list stored)
{
    const struct sql_context *c = t->arena->context;
    s->division = d;
    sql_fork_init(&s->fork, c, (sql_memory_left(c) / d->count) + 1, &d->is_dropped);
    s->arena.context = &s->fork.context;
    s->scratch.context = &s->fork.context;
    s->folded.arena = &s->arena;
    s->evaluator = (struct promql_evaluator){.request = t->evaluator->request,
                                             .notes = {{.arena = &s->arena}, {.arena = &s->arena}},
                                             .selected = t->evaluator->selected,
                                             .stored = stored,
                                             .views = t->evaluator->views};
    s->task = (struct promql_task){&s->evaluator, t->node, t->grid, .arena = &s->arena,
                                   .scratch = &s->scratch};
}

static void release_slices(void *division)
{
    const struct division *d = division;
    for (struct slice *s = d->slices; s < d->slices + d->count; s++) {
        sql_arena_deinit(&s->scratch);
        sql_arena_deinit(&s->arena);
        sql_context_deinit(&s->fork.context);
    }
}

static void fold_slice(void *slice)
{
    struct slice *s = slice;
    s->division->folding->fold(&s->task, &s->folded);
}

static void run_slice(void *division, size_t index)
{
    struct division *d = division;
    struct slice *s = &d->slices[index];
    if ((!sql_guard_run(&s->fork.context, fold_slice, s) || sql_failed(&s->fork.context)) &&
        !atomic_exchange(&d->is_dropped, true)) {
        d->failed = s;
    }
}

static void merge_notes(struct promql_task *t, const struct slice *s)
{
    promql_keep_first(t, &t->evaluator->omission, s->evaluator.omission);
    promql_keep_first(t, &t->evaluator->inexactness, s->evaluator.inexactness);
    for (enum promql_level level = 0; level < PROMQL_LEVEL_COUNT; level++) {
        const struct promql_map *notes = &s->evaluator.notes[level];
        for (uint32_t i = 0; i < notes->entries.count; i++) {
            const struct promql_entry *note = promql_map_at(notes, i);
            const struct promql_node at = {.position = *(const uint32_t *)note->value};
            promql_note(t, level, &at, "%.*s", (int)note->key.size, note->key.data);
        }
    }
}

/* False: the slices did not have enough memory. */
static bool divide(struct promql_task *t, const struct promql_folding *folding,
                   struct promql_map *out, size_t count)
{
    struct sql_context *c = t->arena->context;
    struct sql_list all = t->evaluator->stored;
    struct division d = {folding, sql_new(t->arena, count, sizeof *d.slices), .count = count};
    for (size_t i = 0; i < count; i++) {
        size_t first = all.count * i / count;
        size_t end = all.count * (i + 1) / count;
        init_slice(&d.slices[i], &d, t,
                   (struct sql_list){all.items + first, (uint32_t)(end - first), 0});
    }
    struct sql_undo undo = {.release = release_slices, .object = &d};
    sql_undo_push(&undo);
    bool was_paused = sql_guard_pause();
    c->settings->helpers->run(c->settings->helpers->threads, count, run_slice, &d);
    sql_guard_resume(was_paused);
    if (d.failed != NULL &&
        !sqlstate_is(d.failed->fork.context.error.state, SQLSTATE_OUT_OF_MEMORY)) {
        c->error = d.failed->fork.context.error;
        promql_leave(c);
    }
    for (size_t i = 0; i < count && d.failed == NULL; i++) {
        merge_notes(t, &d.slices[i]);
        folding->merge(t, out, &d.slices[i].folded);
    }
    sql_undo_pop(&undo);
    release_slices(&d);
    return d.failed == NULL;
}

void promql_fold_in_slices(struct promql_task *t, const struct promql_folding *folding,
                           struct promql_map *out)
{
    const struct sql_helpers *helpers = t->arena->context->settings->helpers;
    const struct promql_node *selector = find_selector(folding->input);
    if (selector == NULL || helpers == NULL || helpers->core_count < 2) {
        folding->fold(t, out);
        return;
    }
    struct promql_evaluator *e = t->evaluator;
    struct sql_arena arena = {.context = t->arena->context};
    struct promql_period period = promql_period_of(t, selector);
    e->views = promql_find_views(&arena, period);
    e->stored = promql_select_with(&arena, selector->matchers, promql_widen(period, &e->views),
                                   e->request->external_labels);
    e->selected = selector;
    size_t count = count_slices(t, e->stored, period);
    if (count < 2 || !fast_path_take(FAST_PATH_PROMQL_SLICES) || !divide(t, folding, out, count)) {
        folding->fold(t, out);
    }
    e->selected = NULL;
    sql_arena_deinit(&arena);
}
