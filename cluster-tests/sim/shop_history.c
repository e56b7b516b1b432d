/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the states of the shop (shop_internal.h) against the outcomes that its clients saw.
 *
 * An acknowledged transaction shows in the first state at or after its index. One with an unknown
 * outcome shows with the first of its rows, or never. All its rows and definitions must come in
 * that state. Every other change between two states is a violation. So is a reused row id, because
 * the new row takes the place of another. */
#include <inttypes.h>

#include "base/mem.h"
#include "sim/shop_internal.h"

/* The changes permitted to the transactions that first appear in one state. */
struct changes {
    bool moves;
    unsigned removes[SHOP_TABLES];
    unsigned adds, drops;
    int64_t increments;
};

void shop_note_row(struct shop *s, enum shop_table table, int64_t uid, int64_t group)
{
    size_t state = s->state_count - 1;
    uint64_t index = s->states[state].index;
    if (uid < 0 || (size_t)uid >= s->row_count || s->rows[uid].table != table) {
        world_fail(s->world, "no client has written row %" PRId64 " of index %" PRIu64, uid, index);
    }
    struct shop_row *row = &s->rows[uid];
    if (row->state_first != 0 && row->state_last != state - 1) {
        world_fail(s->world, "row %" PRId64 " %s at index %" PRIu64, uid,
                   row->state_last == state ? "is there twice" : "has come back", index);
    }
    row->state_first = row->state_first != 0 ? row->state_first : state;
    row->state_last = state;
    row->group = group;
}

static size_t state_of_index(const struct shop *s, const struct shop_transaction *t)
{
    size_t state = t->state_begun;
    while (state < s->state_count && s->states[state].index < t->index) {
        state++;
    }
    if (state == s->state_count) {
        world_fail(s->world, "no node has the acknowledged commit at %" PRIu64, t->index);
    }
    return state;
}

static void place_transactions(struct shop *s)
{
    for (size_t i = 0; i < s->transaction_count; i++) {
        struct shop_transaction *t = &s->transactions[i];
        t->state_shown = t->outcome == SHOP_ACKED && t->index != 0 ? state_of_index(s, t) : 0;
    }
    for (size_t uid = 0; uid < s->row_count; uid++) {
        struct shop_transaction *t = &s->transactions[s->rows[uid].transaction];
        if (t->outcome == SHOP_UNKNOWN && t->state_shown == 0) {
            t->state_shown = s->rows[uid].state_first;
        }
    }
}

static void add_changes(struct changes *c, const struct shop_transaction *t)
{
    c->moves |= t->moves;
    c->adds |= t->adds;
    c->drops |= t->drops;
    c->increments += t->increments;
    for (size_t k = 0; k < SHOP_TABLES; k++) {
        c->removes[k] |= t->removes[k];
    }
}

/* Returns the permitted changes of each state, in an array that the caller frees. A single
 * statement with an unknown outcome may appear in any state after it began. */
static struct changes *gather_changes(const struct shop *s)
{
    struct changes *changes = mem_array(s->state_count, sizeof *changes);
    for (size_t i = 0; i < s->transaction_count; i++) {
        const struct shop_transaction *t = &s->transactions[i];
        bool is_unplaced = t->outcome == SHOP_UNKNOWN && !t->is_journaled && t->state_shown == 0;
        size_t end = is_unplaced ? s->state_count : t->state_shown + 1;
        for (size_t k = is_unplaced ? t->state_begun : t->state_shown; k < end; k++) {
            add_changes(&changes[k], t);
        }
    }
    return changes;
}

static void check_row(struct shop *s, const struct changes *changes, size_t uid)
{
    const struct shop_row *row = &s->rows[uid];
    const struct shop_transaction *t = &s->transactions[row->transaction];
    bool is_seen = row->state_first != 0;
    if (is_seen && (row->state_first != t->state_shown || row->fate == ROW_ROLLED_BACK)) {
        world_fail(s->world, "row %zu of transaction %zu appears at index %" PRIu64 ", but %s", uid,
                   row->transaction, s->states[row->state_first].index,
                   t->state_shown == 0 || row->fate == ROW_ROLLED_BACK
                       ? "it was refused or rolled back"
                       : "the commit shows at another");
    }
    if (!is_seen && (t->outcome != SHOP_ACKED || row->fate != ROW_INSERTED) &&
        (t->state_shown == 0 || row->fate != ROW_INSERTED)) {
        return;
    }
    size_t gone = is_seen ? row->state_last + 1 : t->state_shown;
    if (gone == s->state_count) {
        return;
    }
    unsigned removes = gone != 0 ? changes[gone].removes[row->table] : 0;
    if ((changes[gone].moves ? removes : removes & 1U << row->group) == 0) {
        world_fail(s->world, "row %zu of transaction %zu is lost at index %" PRIu64, uid,
                   row->transaction, s->states[gone].index);
    }
}

static void check_deletes(struct shop *s, size_t number)
{
    const struct shop_transaction *t = &s->transactions[number];
    for (size_t i = 0; i < t->deleted_count && t->state_shown != 0; i++) {
        struct shop_row *row = &s->rows[t->deleted[i]];
        if (row->state_last >= t->state_shown ||
            (row->deleter != 0 && row->deleter != number + 1)) {
            world_fail(s->world, "transaction %zu has deleted row %zu, which %s", number,
                       t->deleted[i], row->deleter != 0 ? "another deleted too" : "is still there");
        }
        row->deleter = number + 1;
    }
}

static void check_state(struct shop *s, const struct changes *c, size_t number)
{
    const struct shop_state *before = &s->states[number - 1];
    const struct shop_state *now = &s->states[number];
    unsigned expected = (before->features | c->adds) & ~c->drops;
    unsigned wrong = (now->features ^ expected) & ~(c->adds & c->drops);
    if (wrong != 0) {
        world_fail(s->world, "the definitions 0x%x at index %" PRIu64 " do not match the commits",
                   wrong, now->index);
    }
    if (now->tally != before->tally + c->increments) {
        world_fail(s->world, "the tally is %" PRId64 " at index %" PRIu64 ", not %" PRId64,
                   now->tally, now->index, before->tally + c->increments);
    }
}

void shop_check_history(struct shop *s)
{
    place_transactions(s);
    struct changes *changes = gather_changes(s);
    for (size_t uid = 0; uid < s->row_count; uid++) {
        check_row(s, changes, uid);
    }
    for (size_t i = 0; i < s->transaction_count; i++) {
        check_deletes(s, i);
    }
    for (size_t i = 2; i < s->state_count; i++) {
        check_state(s, &changes[i], i);
    }
    mem_free(changes);
}
