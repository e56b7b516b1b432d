/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether a hash join gets a match index, and gives it the rows of the inputs. */
#include "base/fast_path.h"
#include "sql/executor/join/joins.h"
#include "sql/executor/match_index.h"
#include "sql/planner/joins/range_bounds.h"

/* With shorter chains, testing all their rows is as fast as a search. */
enum { LONG_CHAIN_ROWS = 16 };

/* A test of the build side keeps its chains, because it removes the matched rows from them. A closed
 * range is preferred too. Without keys, even one row may be worth an index, for its array. */
static bool may_pay(const struct sql_join_input *build, size_t key_count)
{
    const struct sql_plan *plan = build->join->plan;
    return plan->conditions.count > 0 && build->values.count > build->key_count &&
           (plan->test == SQL_TEST_NONE || build->is_right) &&
           (plan->range == NULL || !plan->range->is_closed) &&
           (build->key_count == 0 || build->rows.count >= LONG_CHAIN_ROWS * key_count);
}

const struct sql_match_index *sql_join_index_matches(struct sql_arena *a,
                                                     struct sql_join_input *build,
                                                     const uint32_t *keys, size_t key_count)
{
    const struct sql_operator *join = build->join;
    if (!may_pay(build, key_count) || join->run->program->has_effects ||
        a->context->settings->rewrites_off || sql_failed(a->context) ||
        !fast_path_take(FAST_PATH_MATCH_INDEX)) {
        return NULL;
    }
    struct sql_list columns = {.items = build->values.items + build->key_count,
                               .count = build->values.count - build->key_count};
    struct sql_match_source source = {.branches =
                                          sql_match_branches(a, join->plan->conditions, columns),
                                      .rows = &build->rows,
                                      .columns = columns,
                                      .keys = keys,
                                      .count_min = LONG_CHAIN_ROWS};
    return sql_match_index_build(a, &build->evaluator, source);
}

struct sql_match_search *sql_join_search_matches(const struct sql_match_index *x,
                                                 struct sql_join_input *probe)
{
    if (x == NULL) {
        return NULL;
    }
    sql_join_emit_batch(probe, probe->batch, probe->count);
    return sql_match_search_batch(x, &probe->evaluator, probe->count);
}
