/* SPDX-License-Identifier: Apache-2.0 */
/* The hash join. One input, the build side, is stored. The rows of the other input, the probe side,
 * look up their partners in it (join_table.h).
 *
 * The plan may name the input that it expects to be smaller, which is read first. An estimate can
 * be wrong, so if that input goes on for long, the join reads both in turn. The one that ends first
 * is the build side.
 *
 * A join with a test (semi, anti, mark) outputs no pairs. It notes which left rows have a partner,
 * and looks no further for those.
 *
 * If memory runs out before either input ends, both inputs go to disk in parts, which are joined
 * one by one. A part that is still too large is divided again. Where that does not help, as with
 * one frequent key, its build side is loaded piece by piece, and its probe side is read once for
 * each piece. A range join with many pieces reads only the probe rows near each (range_zones.h). */
#include <math.h>

#include "sql/executor/join/join_table.h"
#include "sql/executor/join/range_zones.h"
#include "sql/executor/sql_slices.h"

enum {
    /* Approximate bytes per row for the hash table and the chains, besides the keys. */
    LINKS_SIZE = 48,
    /* Bytes per row when key ranks replace the hash table: chains and match flag. */
    RANKED_LINKS_SIZE = 9,
    ESTIMATE_SLACK =
        8, /* by this factor an input may exceed its estimate and still be read first */
    /* Loading a partition in up to this many pieces is cheaper than partitioning again. */
    PIECES_MAX = 3,
    /* With up to this many pieces, reading the whole probe side for each is cheaper than sorting. */
    UNSORTED_PIECES_MAX = 6,
};

struct join {
    struct sql_operator op;
    struct sql_join_input inputs[2]; /* left, right */
    struct sql_join_input *build;
    struct sql_join_input *probe;

    struct sql_join_table table;
    bool probe_ended;
    struct sql_pairs pairs;

    struct sql_join_parts parts;
    uint64_t unloaded; /* build rows of the current partition that are not loaded yet */
    /* If the build side is loaded in pieces: a match bit for each probe row of the partition; else
     * NULL. */
    uint8_t *ever_matched;
    uint64_t probed; /* probe rows recorded in 'ever_matched' for the current piece */
};

/* --- the build side --- */

/* Returns the bytes that the join holds, plus the table and chains that the build side will need. A
 * piece loaded from disk cannot count on the smaller key ranks, because its last batch may rule
 * them out. */
static size_t size_held(const struct join *j, const struct sql_join_input *build)
{
    const struct sql_rows *rows = &build->rows;
    size_t size = sql_rows_size(&j->inputs[0].rows) + sql_rows_size(&j->inputs[1].rows);
    /* Do not count unused capacity: the budget already leaves headroom for growth. */
    size -= (rows->capacity - rows->count) * sql_row_size(rows);
    uint64_t span = (uint64_t)build->greatest - (uint64_t)build->least;
    size_t ranks_size =
        build->key_count == 1 && j->parts.levels == NULL ? sql_key_ranks_size(rows, span) : 0;
    bool needs_index = j->op.plan->range != NULL && span < rows->count / SQL_RANGE_KEY_ROWS_MIN;
    if (ranks_size == 0 || needs_index) {
        return size + (rows->count * (LINKS_SIZE + (build->key_count * sizeof(struct sql_datum))));
    }
    return size + ranks_size + (rows->count * RANKED_LINKS_SIZE);
}

static bool is_full(const struct join *j, const struct sql_join_input *build)
{
    return sql_spill_wanted(j->op.run->context, size_held(j, build), 0);
}

static bool tests_build_side(const struct join *j)
{
    return j->op.plan->test != SQL_TEST_NONE && j->probe->is_right;
}

static void link_rows(struct join *j)
{
    sql_join_table_init(&j->table, j->build, j->probe);
    j->probe_ended = false;
    j->probed = 0;
}

static void choose_build_side(struct join *j, bool is_right)
{
    j->build = &j->inputs[is_right ? 1 : 0];
    j->probe = &j->inputs[is_right ? 0 : 1];
}

static void prepare(struct join *j)
{
    struct sql_operator *op = &j->op;
    const struct sql_plan *plan = op->plan;
    sql_join_input_init(&j->inputs[0], op, false, plan->values);
    sql_join_input_init(&j->inputs[1], op, true, plan->right_values);
}

static bool is_within_estimate(const struct join *j)
{
    const struct sql_plan *plan = j->op.plan;
    double own = (j->build->is_right ? plan->right : plan->left)->rows;
    double other = (j->build->is_right ? plan->left : plan->right)->rows;
    /* Reading both inputs in turn loses the key filters, which a far larger input needs. */
    double allowed = fmax(own * (double)ESTIMATE_SLACK, other / (double)ESTIMATE_SLACK);
    return (double)j->build->rows.count <= fmin(other, allowed) + (double)SQL_JOIN_SMALL_ROWS;
}

/* Returns the build rows to reserve memory for: slightly more than the estimate, or 0 if that many
 * would not fit. */
static size_t count_expected(const struct join *j)
{
    static const double margin = 1.0625;
    const struct sql_context *c = j->op.run->context;
    double count = (j->build->is_right ? j->op.plan->right : j->op.plan->left)->rows * margin;
    double size = count * (double)(sql_row_size(&j->build->rows) + RANKED_LINKS_SIZE);
    return size < fmin((double)sql_spill_budget(c, 0, 0), (double)sql_memory_left(c) / 2)
               ? (size_t)count
               : 0;
}

static void fork_slice(struct sql_operator *op, struct sql_operator *copy)
{
    const struct sql_join_input *own = ((const struct join *)op)->build;
    struct join *j = (struct join *)copy;
    prepare(j);
    choose_build_side(j, own->is_right);
    j->build->expected = own->expected / (own->slices.copy_count + 1);
}

static size_t add_slice_batch(struct sql_operator *op, size_t count)
{
    struct join *j = (struct join *)op;
    sql_join_store_pulled(j->build, count);
    return is_within_estimate(j) && !is_full(j, j->build) ? size_held(j, j->build) : SIZE_MAX;
}

static void merge_slice(struct sql_operator *op, struct sql_operator *copy)
{
    sql_join_store_copy(((struct join *)op)->build, ((struct join *)copy)->build);
}

/* Stores the input that the plan expects to be smaller. Returns true if it has ended and is the
 * build side. A small input may still yield that role to a small right input, so that small joins
 * keep the order of the left rows. */
static bool read_first_input(struct join *j)
{
    static const struct sql_reducer reducer = {
        .add = add_slice_batch, .merge = merge_slice, .fork = fork_slice};
    const struct sql_plan *plan = j->op.plan;
    choose_build_side(j, plan->build == SQL_KEYS_OF_RIGHT);
    j->build->reducer = &reducer;
    j->build->expected = count_expected(j);
    j->build->slices.is_decided = false;
    while (!is_full(j, j->build) && is_within_estimate(j) && sql_join_store(j->build)) {
    }
    j->build->reducer = NULL;
    j->build->expected = 0;
    sql_rows_trim(&j->build->rows);
    if (j->build->ended && plan->filtered_keys != 0 && !sql_failed(j->op.run->context)) {
        sql_join_publish_sets(j->build);
    }
    if (j->build->ended && plan->key_source == plan->build) {
        sql_join_announce_repeated(j->build);
    }
    if (j->build->ended) {
        sql_range_publish_extremes(j->build);
    }
    /* Check the size again: merged slices may need a hash table even if each slice alone suited key
     * ranks. */
    return j->build->ended && !is_full(j, j->build) &&
           (j->build->rows.count > SQL_JOIN_SMALL_ROWS || j->probe->keeps_unmatched ||
            plan->right->rows > (double)SQL_JOIN_SMALL_ROWS);
}

static void start(struct join *j)
{
    const struct sql_plan *plan = j->op.plan;
    prepare(j);
    if (plan->key_source != SQL_KEYS_OF_NONE) {
        sql_join_announce(&j->inputs[plan->key_source == SQL_KEYS_OF_LEFT ? 0 : 1]);
    }
    if (plan->build != SQL_KEYS_OF_NONE && read_first_input(j)) {
        link_rows(j);
        return;
    }
    for (;;) {
        choose_build_side(j,
                          j->inputs[1].rows.count <= j->inputs[0].rows.count + SQL_JOIN_SMALL_ROWS);
        if (is_full(j, j->build)) {
            sql_join_divide(&j->parts, j->inputs);
            j->probe_ended = true;
            return;
        }
        if (!sql_join_store(j->build)) {
            link_rows(j);
            return;
        }
    }
}

/* --- partitions on disk --- */

static uint64_t spilled_count(const struct sql_join_input *in)
{
    return in->spill != NULL ? sql_spill_count(in->spill) : 0;
}

static void load_piece(struct join *j)
{
    for (bool more = true; more;) {
        more = sql_join_store(j->build) && !is_full(j, j->build);
    }
    j->unloaded -= j->build->rows.count;
}

/* Judges by the first piece, which must be loaded. */
static bool needs_zones(const struct join *j)
{
    if (j->op.plan->range == NULL || j->build->rows.count == 0) {
        return false;
    }
    size_t held = size_held(j, j->build);
    uint64_t size = held / j->build->rows.count * spilled_count(j->build);
    return size / UNSORTED_PIECES_MAX > sql_spill_budget(j->op.run->context, held, 0);
}

static void make_zones(struct join *j)
{
    const struct sql_plan *plan = j->op.plan;
    sql_zones_make(j->build);
    sql_zones_make(j->probe);
    /* A piece of tested rows is finished once all have a partner, however wide their ranges are.
 * Further conditions beside an open range may need a match index on the right rows. */
    if (plan->test != SQL_TEST_NONE && (plan->range->is_closed || plan->range->rest.count == 0)) {
        choose_build_side(j, false);
    }
}

static void rewind_probe_side(struct join *j)
{
    struct sql_join_input *probe = j->probe;
    if (probe->zones != NULL) {
        /* The last piece also outputs the probe rows by their matches with earlier pieces. */
        bool needs_all = j->unloaded == 0 && probe->notes_matches;
        sql_zones_rewind(probe->zones, needs_all ? NULL : j->build->zones);
        probe->ended = false;
    } else if (probe->spill != NULL) {
        sql_spill_rewind(probe->spill);
        probe->ended = false;
    }
}

/* Loads the build side of the current partition. Returns false if it was too large and has been
 * partitioned again. */
static bool start_part(struct join *j)
{
    const uint64_t counts[] = {spilled_count(&j->inputs[0]), spilled_count(&j->inputs[1])};
    choose_build_side(j, counts[1] <= counts[0]);
    uint64_t count = spilled_count(j->build);
    j->unloaded = count;
    load_piece(j);
    if (count > PIECES_MAX * j->build->rows.count && sql_join_may_divide(&j->parts, count)) {
        j->unloaded = 0;
        sql_join_divide(&j->parts, j->inputs);
        return false;
    }
    if (needs_zones(j)) {
        make_zones(j);
        j->unloaded = counts[j->build->is_right];
        load_piece(j);
        rewind_probe_side(j);
    }
    if (j->unloaded > 0 && j->probe->notes_matches) {
        size_t size = (counts[j->probe->is_right] / 8) + 1;
        j->ever_matched = memset(sql_resize(j->op.run->context, NULL, size), 0, size);
    }
    return true;
}

/* Moves to the next piece of the build side, or to the next partition. Returns false if there is
 * none. */
static bool start_round(struct join *j)
{
    sql_join_table_deinit(&j->table);
    sql_join_forget(j->build);
    j->probe->count = 0; /* a test may have stopped before the end of the probe side */
    if (j->unloaded > 0) {
        load_piece(j);
        rewind_probe_side(j);
        link_rows(j);
        return true;
    }
    sql_free(j->op.run->context, j->ever_matched);
    j->ever_matched = NULL;
    if (!sql_join_next_part(&j->parts, j->inputs)) {
        return false;
    }
    if (start_part(j)) {
        link_rows(j);
    }
    return true;
}

/* Accumulates the probe rows' matches across the pieces of the build side. A row is unmatched only
 * if no piece has a partner, which is known at the last piece. */
static void merge_matches(struct join *j)
{
    struct sql_matches *m = &j->table.probe_matches;
    if (j->probe->zones != NULL) {
        j->probed = sql_zones_position(j->probe->zones);
    }
    for (size_t row = 0; row < m->count; row++, j->probed++) {
        uint8_t bit = (uint8_t)(1U << (j->probed % 8));
        j->ever_matched[j->probed / 8] |= sql_is_matched(m, row) ? bit : 0;
        if ((j->ever_matched[j->probed / 8] & bit) != 0) {
            sql_set_matched(m, row);
        }
    }
    if (j->unloaded > 0) {
        m->checked = m->count;
    }
}

/* --- the probe side --- */

static void load_probe(struct join *j)
{
    j->probe_ended = !sql_join_advance(j->probe);
    j->table.probe_matches = (struct sql_matches){0};
    if (!j->probe_ended) {
        sql_join_table_look_up(&j->table);
    }
}

/* Gives each row of the batch its only partner or none, so that the rows keep their order. */
static void pad_in_place(struct join *j, struct sql_pairs *p)
{
    size_t count = j->probe->count;
    uint32_t *partners = sql_take(&j->op.scratch, count * sizeof *partners);
    memset(partners, 0xff, count * sizeof *partners);
    for (size_t i = 0; i < p->count; i++) {
        partners[sql_pair_row(p, i)] = sql_pair_partner(p, i);
    }
    memcpy(p->partners, partners, count * sizeof *partners);
    p->count = count;
    p->is_whole = true;
    p->form = SQL_PARTNERS_LISTED;
    j->table.probe_matches.checked = count;
}

static void find_matches(struct join *j, struct sql_pairs *p)
{
    sql_join_table_pair(&j->table, p);
    if (j->table.probe_matches.matched != NULL && j->ever_matched != NULL &&
        j->table.row == j->probe->count) {
        merge_matches(j);
    }
    if (j->op.plan->test != SQL_TEST_NONE) {
        sql_pairs_clear(p);
        /* Once every left row has a match, the rest of the right input cannot change the result. */
        j->probe_ended |= j->probe->is_right &&
                          j->table.build_matches.found == j->table.build_matches.count &&
                          !j->op.run->program->has_effects;
    } else if (j->op.plan->is_subquery && j->table.is_unique && j->probe->keeps_unmatched &&
               j->ever_matched == NULL && p->count < j->probe->count) {
        pad_in_place(j, p);
    }
}

/* Pairs the unmatched rows of a side with a row of nulls. For a semi, anti or mark join, it instead
 * lists the rows that the join outputs. */
static void pad(struct join *j, bool is_probe, struct sql_pairs *p)
{
    struct sql_matches *m = is_probe ? &j->table.probe_matches : &j->table.build_matches;
    enum sql_join_test test = j->op.plan->test;
    size_t first = m->checked;
    for (; m->checked < m->count && p->count < SQL_LIMIT_BATCH_ROWS; m->checked++) {
        uint32_t row = (uint32_t)m->checked;
        if (test == SQL_TEST_MARK || sql_is_matched(m, row) == (test == SQL_TEST_SEMI)) {
            sql_pairs_add(p, is_probe ? row : SQL_NO_ROW, is_probe ? SQL_NO_ROW : row);
        }
    }
    if (test == SQL_TEST_MARK) {
        union sql_value *marks = sql_take(&j->op.scratch, p->count * sizeof *marks);
        for (size_t i = 0; i < p->count; i++) {
            marks[i].integer = sql_is_matched(m, first + i);
        }
        sql_emit(&j->op, j->op.plan->defined.items[0], (struct sql_vector){marks, NULL}, SQL_BOOL,
                 p->count);
    }
}

/* --- parallel probing for semi, anti and mark joins; each thread records its own matches --- */

static void borrow_build_side(struct sql_operator *op, struct sql_operator *copy)
{
    const struct join *own = (const struct join *)op;
    struct join *j = (struct join *)copy;
    prepare(j);
    choose_build_side(j, own->build->is_right);
    sql_rows_deinit(&j->build->rows);
    j->build->rows = own->build->rows;
    sql_join_table_borrow(&j->table, &own->table, j->build, j->probe);
}

static void fork_test(struct sql_operator *op, struct sql_operator *copy)
{
    borrow_build_side(op, copy);
    sql_join_table_fork_matches(&((struct join *)copy)->table);
}

/* Probes with one batch of a slice. Returns SIZE_MAX to stop the other threads once all build rows
 * have a match. */
static size_t test_slice_batch(struct sql_operator *op, size_t count)
{
    struct join *j = (struct join *)op;
    sql_join_take_pulled(j->probe, count);
    sql_join_table_look_up(&j->table);
    while (j->table.row < count && sql_continue(op->run->context)) {
        sql_arena_reset(&op->scratch);
        find_matches(j, &j->pairs);
    }
    return j->probe_ended && !j->table.is_borrowed ? SIZE_MAX : 0;
}

static void merge_test(struct sql_operator *op, struct sql_operator *copy)
{
    sql_join_table_merge_matches(&((struct join *)op)->table, &((struct join *)copy)->table);
}

/* Enables parallel probing for a semi, anti or mark join. The build side must have been read first,
 * because otherwise the probe side may already have been sliced. */
static void allow_tests_in_slices(struct join *j)
{
    static const struct sql_reducer reducer = {
        .add = test_slice_batch, .merge = merge_test, .fork = fork_test};
    const struct sql_context *c = j->op.run->context;
    size_t core_count = c->settings->helpers != NULL ? c->settings->helpers->core_count : 1;
    size_t fork_size =
        j->build->rows.count * (1 + ((j->table.is_unique ? 1 : 2) * sizeof *j->table.chain));
    if (tests_build_side(j) && j->op.plan->build == SQL_KEYS_OF_LEFT && j->parts.levels == NULL &&
        fork_size * core_count < sql_memory_left(c) / 2) {
        j->probe->reducer = &reducer;
        j->probe->slices.is_decided = false;
    }
}

/* --- the operator --- */

static size_t join_next(struct sql_operator *op)
{
    struct join *j = (struct join *)op;
    if (!op->started) {
        start(j);
        allow_tests_in_slices(j);
    }
    struct sql_pairs *p = &j->pairs;
    p->count = 0;
    while (p->count == 0 && sql_continue(op->run->context)) {
        sql_arena_reset(&op->scratch);
        sql_pairs_clear(p);
        if (j->table.row < j->probe->count) {
            find_matches(j, p);
        } else if (j->table.probe_matches.checked < j->table.probe_matches.count) {
            pad(j, true, p);
        } else if (!j->probe_ended) {
            load_probe(j);
        } else if (j->table.build_matches.checked < j->table.build_matches.count) {
            pad(j, false, p);
        } else if (j->probe->stays_open || !start_round(j)) {
            break;
        }
    }
    return sql_pairs_emit(p, j->probe, (struct sql_stored_side){j->build, &j->build->rows});
}

struct sql_operator *sql_join_divided_input(const struct sql_operator *op)
{
    const struct join *j = (const struct join *)op;
    if (!op->started || j->parts.levels != NULL || tests_build_side(j) ||
        j->probe->slices.rest != NULL) {
        return NULL;
    }
    return j->probe->is_right ? op->right : op->left;
}

bool sql_join_needs_last_fork(const struct sql_operator *op)
{
    return ((const struct join *)op)->build->notes_matches;
}

void sql_join_fork(struct sql_operator *op, struct sql_operator *copy, struct sql_operator *input,
                   bool is_last)
{
    struct join *own = (struct join *)op;
    struct join *j = (struct join *)copy;
    *(own->probe->is_right ? &copy->right : &copy->left) = input;
    borrow_build_side(op, copy);
    own->table.build_matches.checked = own->table.build_matches.count;
    j->table.build_matches = own->table.build_matches;
    if (is_last) {
        j->table.build_matches.checked = 0;
    }
    j->probe->stays_open = true;
    own->probe->stays_open = true;
    copy->started = true;
}

static void join_close(struct sql_operator *op)
{
    struct join *j = (struct join *)op;
    if (j->table.is_borrowed) {
        j->build->rows = (struct sql_rows){0};
    }
    sql_join_input_deinit(&j->inputs[0]);
    sql_join_input_deinit(&j->inputs[1]);
    sql_join_parts_deinit(&j->parts);
    sql_join_table_deinit(&j->table);
    sql_free(op->run->context, j->ever_matched);
}

const struct sql_operator_type sql_join_operator = {sizeof(struct join), join_next, join_close};
