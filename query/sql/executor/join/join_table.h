/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the partners of a hash join's probe rows among its stored build rows.
 *
 * The build rows of each key are in a chain; without keys there is one chain. If the join also has
 * inequalities, a range index replaces long chains (range_index.h). If it has equalities that
 * cannot be keys, as below an OR, a match index does (match_index.h).
 *
 * A table belongs to one thread. Other threads borrow its links. */
#ifndef TIDEMARK_SQL_EXECUTOR_JOIN_JOIN_TABLE_H
#define TIDEMARK_SQL_EXECUTOR_JOIN_JOIN_TABLE_H

#include <stdatomic.h>

#include "sql/executor/join/key_ranks.h"
#include "sql/executor/join/range_index.h"
#include "sql/executor/match_index.h"

/* Which rows of a side have a join partner. Kept only for an input with 'notes_matches'. */
struct sql_matches {
    /* NULL: not tracked. Parallel copies of an outer join share the build side's flags. */
    atomic_bool *matched;
    size_t count;   /* the rows to check for a missing partner */
    size_t checked; /* rows already checked */
    size_t found;   /* build side only: number of rows with a partner */
};

static inline bool sql_is_matched(const struct sql_matches *m, size_t row)
{
    return atomic_load_explicit(&m->matched[row], memory_order_relaxed);
}

static inline void sql_set_matched(struct sql_matches *m, size_t row)
{
    atomic_store_explicit(&m->matched[row], true, memory_order_relaxed);
}

struct sql_join_table {
    struct sql_join_input *build;
    struct sql_join_input *probe;

    struct sql_key_table keys;
    struct sql_key_ranks ranks; /* used instead of 'keys', if built */
    size_t key_count;
    struct sql_arena links; /* holds the ranks, the next two arrays and the matches */
    uint32_t *heads;        /* by key: its first build row */
    uint32_t *chain;        /* by build row: the next row of its key */
    bool is_unique;         /* all build keys are distinct, so a key's number is its build row */
    bool is_borrowed;       /* the build side belongs to another operator (sql_slices.h) */
    struct sql_matches build_matches;
    struct sql_range_index *index; /* in 'links'; used instead of the chains unless it is NULL */
    const struct sql_match_index *match_index; /* in 'links'; may be NULL */

    struct sql_matches probe_matches; /* for the current probe batch */
    uint32_t *numbers;                /* key number of each row of the probe batch */
    bool has_one_key;                 /* all rows of the batch have the key numbers[0] */
    uint32_t row;                     /* next probe row to pair */
    uint32_t next; /* next build row for 'row'; SQL_NO_ROW: its chain is not started */
    struct sql_range_search search;
    struct sql_match_search *match_search; /* replaces the chains for this batch; may be NULL */
};

/* Links the stored rows of 'build'. They must not change while the table is in use. */
void sql_join_table_init(struct sql_join_table *t, struct sql_join_input *build,
                         struct sql_join_input *probe);
void sql_join_table_deinit(struct sql_join_table *t); /* accepts a zeroed struct, and leaves one */
/* Starts on the current batch of the probe side. */
void sql_join_table_look_up(struct sql_join_table *t);
/* Lists further pairs that satisfy the join's conditions in the empty 'p', and notes their rows as
 * matched. The batch is finished when t->row reaches its end. */
void sql_join_table_pair(struct sql_join_table *t, struct sql_pairs *p);

/* Initializes 't' with the links of 'own', for inputs that have the same build rows. */
void sql_join_table_borrow(struct sql_join_table *t, const struct sql_join_table *own,
                           struct sql_join_input *build, struct sql_join_input *probe);
/* Lets a borrowed table note and unlink the matched build rows by itself. */
void sql_join_table_fork_matches(struct sql_join_table *t);
void sql_join_table_merge_matches(struct sql_join_table *t, const struct sql_join_table *copy);

#endif
