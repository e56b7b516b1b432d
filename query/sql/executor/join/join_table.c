/* SPDX-License-Identifier: Apache-2.0 */
/* Links the build rows of a hash join, and pairs probe rows with them. */
#include "sql/executor/join/join_table.h"

/* Candidates that a semi, anti or mark join tries for a row before checking for a match. */
enum { FIRST_TRIES = 16 };

/* Marks a row as matched. Writes the flag only once, because threads that write to the same cache
 * line stall each other. */
static void count_match(struct sql_matches *m, size_t row)
{
    if (!sql_is_matched(m, row)) {
        sql_set_matched(m, row);
        m->found++;
    }
}

static struct sql_matches matches_new(struct sql_arena *a, size_t count)
{
    return (struct sql_matches){.matched = sql_new(a, count, sizeof(atomic_bool)), .count = count};
}

/* --- the build side --- */

/* Puts the number of each row's key into the chain, and returns the count of keys. */
static size_t number_keys(struct sql_join_table *t)
{
    if (t->build->key_count == 0) {
        return 1;
    }
    if (t->build->key_count == 1 &&
        sql_key_ranks_build(&t->ranks, &t->links, &t->build->rows, t->chain)) {
        return t->ranks.key_count;
    }
    sql_join_add_keys(t->build, &t->keys, t->chain);
    return t->keys.keys.count;
}

static struct sql_join_table empty_table(struct sql_join_input *build, struct sql_join_input *probe)
{
    return (struct sql_join_table){.build = build,
                                   .probe = probe,
                                   .links.context = build->join->run->context,
                                   .next = SQL_NO_ROW};
}

void sql_join_table_init(struct sql_join_table *t, struct sql_join_input *build,
                         struct sql_join_input *probe)
{
    *t = empty_table(build, probe);
    size_t count = build->rows.count;
    t->chain = sql_new(&t->links, count, sizeof *t->chain);
    t->key_count = number_keys(t);
    t->is_unique = t->key_count == count;
    t->match_index = sql_join_index_matches(&t->links, build, t->chain, t->key_count);
    if (t->match_index == NULL) {
        t->index = sql_range_index_build(&t->links, build, t->chain, t->key_count);
    }
    if (!t->is_unique && t->index == NULL && !sql_failed(t->build->join->run->context)) {
        size_t size = t->key_count * sizeof *t->heads;
        t->heads = memset(sql_take(&t->links, size), 0xff, size);
        for (size_t row = count; row-- > 0;) {
            uint32_t key = t->chain[row];
            t->chain[row] = t->heads[key];
            t->heads[key] = (uint32_t)row;
        }
    }
    if (build->notes_matches) {
        t->build_matches = matches_new(&t->links, count);
    }
}

void sql_join_table_deinit(struct sql_join_table *t)
{
    if (!t->is_borrowed) {
        sql_key_table_deinit(&t->keys);
    }
    sql_arena_deinit(&t->links);
    *t = (struct sql_join_table){0};
}

/* --- the probe side --- */

/* Whether all rows of the batch have the same key. That is common for tags, because the rows of a
 * series come in long runs. */
static bool has_one_key(const struct sql_join_input *in)
{
    bool same = true;
    for (uint32_t i = 0; i < in->key_count && same; i++) {
        struct sql_vector v = in->batch[i];
        same = v.nulls == NULL &&
               memcmp(v.values, v.values + 1, (in->count - 1) * sizeof *v.values) == 0;
    }
    return same;
}

void sql_join_table_look_up(struct sql_join_table *t)
{
    struct sql_join_input *in = t->probe;
    struct sql_arena *a = &in->evaluator.scratch;
    t->row = 0;
    if (in->notes_matches) {
        t->probe_matches = matches_new(a, in->count);
    }
    t->has_one_key = has_one_key(in);
    size_t count = t->has_one_key ? 1 : in->count;
    t->numbers = sql_new(a, count, sizeof *t->numbers);
    if (t->ranks.words != NULL) {
        sql_key_ranks_find(&t->ranks, in->batch[0].values, count, t->numbers);
    } else if (in->key_count > 0) {
        sql_key_table_find(&t->keys, in->batch, count, false, t->numbers);
    }
    for (uint32_t i = 0; i < in->key_count; i++) {
        for (size_t row = 0; in->batch[i].nulls != NULL && row < count; row++) {
            if (in->batch[i].nulls[row] != 0) {
                t->numbers[row] = SQL_NO_ROW;
            }
        }
    }
    if (t->index != NULL && !sql_failed(a->context)) {
        t->search = sql_range_search_batch(t->index, in, t->numbers, t->has_one_key);
    }
    t->match_search = sql_join_search_matches(t->match_index, in);
}

static void pair_with_unique(struct sql_join_table *t, struct sql_pairs *p)
{
    size_t count = t->probe->count;
    size_t found = 0;
    if (t->has_one_key) {
        p->form = SQL_PARTNERS_SAME;
        p->partners[0] = t->numbers[0];
        found = t->numbers[0] != SQL_NO_ROW ? count : 0;
    }
    for (uint32_t row = 0; !t->has_one_key && row < count; row++) {
        p->rows[found] = row;
        p->partners[found] = t->numbers[row];
        found += t->numbers[row] != SQL_NO_ROW ? 1 : 0;
    }
    p->count = found;
    p->is_whole = found == count;
    t->row = (uint32_t)count;
}

static void pair_with_chains(struct sql_join_table *t, struct sql_pairs *p)
{
    while (t->row < t->probe->count && p->count < SQL_LIMIT_BATCH_ROWS) {
        uint32_t key = t->numbers[t->has_one_key ? 0 : t->row];
        uint32_t next = t->next == SQL_NO_ROW && key != SQL_NO_ROW ? t->heads[key] : t->next;
        for (; next != SQL_NO_ROW && p->count < SQL_LIMIT_BATCH_ROWS; next = t->chain[next]) {
            sql_pairs_add(p, t->row, next);
        }
        t->next = next;
        t->row += next == SQL_NO_ROW ? 1 : 0;
    }
}

/* Lists candidate pairs for a semi, anti or mark join whose left rows are the probe side. Stops
 * early at a row with many candidates, so that an early match saves testing the rest. */
static void pair_tested_probe(struct sql_join_table *t, struct sql_pairs *p)
{
    bool needs_one = t->build->join->plan->conditions.count == 0;
    while (t->row < t->probe->count && p->count < SQL_LIMIT_BATCH_ROWS) {
        uint32_t key = t->numbers[t->has_one_key ? 0 : t->row];
        bool begins = t->next == SQL_NO_ROW;
        uint32_t next = begins && key != SQL_NO_ROW ? t->heads[key] : t->next;
        size_t end = sql_batch_size(begins ? p->count + FIRST_TRIES : SIZE_MAX);
        if (sql_is_matched(&t->probe_matches, t->row)) {
            next = SQL_NO_ROW;
        }
        for (; next != SQL_NO_ROW && p->count < end;
             next = needs_one ? SQL_NO_ROW : t->chain[next]) {
            sql_pairs_add(p, t->row, next);
        }
        t->next = next;
        if (next != SQL_NO_ROW) {
            return;
        }
        t->row++;
    }
}

/* Lists candidate pairs for a semi, anti or mark join whose left rows are the build side. Rows that
 * already have a match are removed from their chains. */
static void pair_tested_build(struct sql_join_table *t, struct sql_pairs *p)
{
    while (t->row < t->probe->count && p->count < SQL_LIMIT_BATCH_ROWS) {
        uint32_t key = t->numbers[t->has_one_key ? 0 : t->row];
        uint32_t *link = t->next == SQL_NO_ROW && key != SQL_NO_ROW ? &t->heads[key] : &t->next;
        while (*link != SQL_NO_ROW && p->count < SQL_LIMIT_BATCH_ROWS) {
            if (sql_is_matched(&t->build_matches, *link)) {
                *link = t->chain[*link];
            } else {
                sql_pairs_add(p, t->row, *link);
                link = &t->chain[*link];
            }
        }
        t->next = *link;
        t->row += t->next == SQL_NO_ROW ? 1 : 0;
    }
}

/* Lists the candidates of the match index. A test stops early, as in pair_tested_probe(). */
static void pair_with_matches(struct sql_join_table *t, struct sql_pairs *p)
{
    bool is_test = t->build->join->plan->test != SQL_TEST_NONE;
    for (; t->row < t->probe->count && p->count < SQL_LIMIT_BATCH_ROWS; t->row++) {
        uint32_t key = t->numbers[t->has_one_key ? 0 : t->row];
        bool begins = t->next == SQL_NO_ROW;
        size_t end = sql_batch_size(begins && is_test ? p->count + FIRST_TRIES : SIZE_MAX);
        if (key == SQL_NO_ROW || (is_test && sql_is_matched(&t->probe_matches, t->row))) {
            t->next = SQL_NO_ROW;
        } else if (begins) {
            t->next = sql_match_first(t->match_search, t->row, key);
        }
        for (; t->next != SQL_NO_ROW && p->count < end; t->next = sql_match_next(t->match_search)) {
            sql_pairs_add(p, t->row, t->next);
        }
        if (t->next != SQL_NO_ROW) {
            return;
        }
    }
}

static void pair_in_range(struct sql_join_table *t, struct sql_pairs *p)
{
    if (t->build->join->plan->test == SQL_TEST_NONE) {
        sql_range_pair_all(&t->search, p);
    } else if (t->probe->is_right) {
        sql_range_pair_unmatched(&t->search, t->build_matches.matched, p);
    } else {
        sql_range_pair_some(&t->search, t->probe_matches.matched, p);
    }
    t->row = t->search.row;
}

static void find_pairs(struct sql_join_table *t, struct sql_pairs *p)
{
    if (t->index != NULL) {
        pair_in_range(t, p);
    } else if (t->match_search != NULL) {
        pair_with_matches(t, p);
    } else if (t->is_unique) {
        pair_with_unique(t, p);
    } else if (t->build->join->plan->test == SQL_TEST_NONE) {
        pair_with_chains(t, p);
    } else if (t->probe->is_right) {
        pair_tested_build(t, p);
    } else {
        pair_tested_probe(t, p);
    }
    sql_pairs_filter_by(p, t->probe, (struct sql_stored_side){t->build, &t->build->rows},
                        t->index != NULL ? t->search.conditions : t->build->join->plan->conditions);
}

void sql_join_table_pair(struct sql_join_table *t, struct sql_pairs *p)
{
    find_pairs(t, p);
    for (size_t i = 0; t->probe_matches.matched != NULL && i < p->count; i++) {
        sql_set_matched(&t->probe_matches, sql_pair_row(p, i));
    }
    for (size_t i = 0; t->build_matches.matched != NULL && i < p->count; i++) {
        count_match(&t->build_matches, sql_pair_partner(p, i));
    }
}

/* --- copies for other threads --- */

void sql_join_table_borrow(struct sql_join_table *t, const struct sql_join_table *own,
                           struct sql_join_input *build, struct sql_join_input *probe)
{
    *t = empty_table(build, probe);
    t->is_borrowed = true;
    t->keys = own->keys;
    t->ranks = own->ranks;
    t->key_count = own->key_count;
    t->heads = own->heads;
    t->chain = own->chain;
    t->index = own->index;
    t->match_index = own->match_index;
    t->is_unique = own->is_unique;
}

static uint32_t *copy_links(struct sql_join_table *t, const uint32_t *links, size_t count)
{
    return memcpy(sql_take(&t->links, count * sizeof *links), links, count * sizeof *links);
}

void sql_join_table_fork_matches(struct sql_join_table *t)
{
    size_t count = t->build->rows.count;
    t->build_matches = matches_new(&t->links, count);
    if (t->index != NULL) {
        t->index = sql_range_index_fork(&t->links, t->index);
    } else if (!t->is_unique) {
        t->heads = copy_links(t, t->heads, t->key_count);
        t->chain = copy_links(t, t->chain, count);
    }
}

void sql_join_table_merge_matches(struct sql_join_table *t, const struct sql_join_table *copy)
{
    for (size_t row = 0; row < copy->build_matches.count; row++) {
        if (sql_is_matched(&copy->build_matches, row)) {
            count_match(&t->build_matches, row);
        }
    }
}
