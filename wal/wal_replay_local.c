/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the local WAL's losses, and excludes those that a checkpoint or an earlier recovery
 * covers. */
#include "wal/wal_replay_local.h"

#include "base/check.h"
#include "base/mem.h"
#include "wal/wal_mutation.h"

/* Records a loss of entries up to at most 'index_max'. A loss within the truncated prefix is
 * ignored, because a checkpoint has those entries. */
static void note_loss(struct wal_replay *r, uint64_t lsn, uint64_t index_max)
{
    CHECK(r->table->sparse);
    CHECK(r->local);
    CHECK(lsn != 0);
    if (index_max <= r->table->cut) {
        return;
    }
    r->losses = mem_grow(r->losses, &r->loss_capacity, r->loss_count + 1, sizeof *r->losses);
    r->losses[r->loss_count++] = lsn;
    if (!r->first_loss.found) {
        r->first_loss =
            (struct wal_first_loss){.found = true, .lsn = lsn, .index_kept = r->table->last};
    }
}

/* Forgets the losses from 'lsn' on, which an earlier recovery has handled. Losses before 'lsn'
 * happened after that recovery, and remain (safety-rules.md A9). */
static void take_answer(struct wal_replay *r, uint64_t lsn)
{
    CHECK(r->table->sparse);
    CHECK(r->local);
    while (r->loss_count > 0 && r->losses[r->loss_count - 1] >= lsn) {
        r->loss_count--;
    }
    if (r->loss_count == 0) {
        (void)wal_table_remove_holes(r->table);
        r->first_loss = (struct wal_first_loss){0};
    }
}

/* Compares the last entry seen with 'before', the preceding index according to the record at
 * 'lsn'. */
static void link_before(struct wal_replay *r, uint64_t lsn, uint64_t before)
{
    CHECK(r->table->sparse);
    CHECK(r->local);
    CHECK(lsn != 0);
    if (before > r->index_seen) {
        note_loss(r, r->pending ? r->lsn_pending : lsn, before);
    } else if (before < r->index_seen && r->index_seen > r->table->cut) {
        /* A DROP record was lost, so apply it here. It kept the entries up to 'before'. */
        wal_table_drop(r->table, before + 1);
        if (r->first_loss.index_kept >= before && !WAL_MUTATED(LOST_ANSWER)) {
            take_answer(r, 0);
        }
    }
    r->pending = false;
    r->index_seen = before;
}

static void replay_entry(struct wal_replay *r, const struct wal_found *s)
{
    CHECK(r->table->sparse);
    CHECK(wal_record_is_entry(s->record.type));
    CHECK(s->record.index > 0);
    if (s->by_header) {
        link_before(r, s->lsn, s->record.before);
    } else if (r->pending) {
        /* Without the header, any entry before this one may be in the pending loss. */
        note_loss(r, r->lsn_pending, s->record.index - 1);
        r->pending = false;
    }
    if (s->record.index <= r->index_seen) {
        /* An index cannot fall, so a record between the two entries must be lost. */
        note_loss(r, s->lsn, s->record.index);
        return;
    }
    if (s->verdict == WAL_DAMAGED) {
        note_loss(r, s->lsn, s->record.index);
    } else if (r->first_loss.found && s->record.index > r->table->cut) {
        if (r->first_loss.entries_after++ == 0) {
            r->first_loss.index_after_first = s->record.index;
        }
        r->first_loss.index_after_last = s->record.index;
    }
    r->index_seen = s->record.index;
    struct wal_place place = wal_replay_place(s);
    wal_table_put(r->table, s->record.index, &place);
}

static void replay_drop(struct wal_replay *r, const struct wal_found *s)
{
    CHECK(s->record.type == WAL_RECORD_DROP);
    CHECK(s->record.index > 0);
    const struct wal_table *t = r->table;
    /* Entries that the DROP kept have been lost since. */
    bool missing = r->pending && s->by_header && s->record.before > r->index_seen;
    wal_table_drop(r->table, s->record.index);
    r->index_seen = s->record.index - 1;
    r->pending = false;
    /* Whether the recovery mode kept entries after the loss, even if they are corrupt now. The
     * gap matters even after its truncation, because the checkpoint lacks the lost entries too. */
    bool kept = t->count > 0 && wal_place_lsn(wal_table_place(t, t->count - 1)) >= s->record.term;
    take_answer(r, WAL_MUTATED(ANSWER_ALL) ? 0 : s->record.term);
    if (r->loss_count == 0 && kept) {
        r->index_gaps = s->record.index - 1;
    }
    if (missing) {
        note_loss(r, r->lsn_pending, s->record.before);
    }
}

void wal_replay_local_slot(struct wal_replay *r, const struct wal_found *s)
{
    CHECK(s->lsn != 0);
    CHECK(s->verdict == WAL_WHOLE || s->verdict == WAL_DAMAGED);
    CHECK(r->local);
    if (wal_record_is_entry(s->record.type)) {
        replay_entry(r, s);
    } else if (s->record.type == WAL_RECORD_DROP) {
        replay_drop(r, s);
    } else if (s->record.type == WAL_RECORD_MARK) {
        link_before(r, s->lsn, s->record.index);
    }
}

void wal_replay_local_end(struct wal_replay *r)
{
    CHECK(r->table->sparse);
    CHECK(r->local);
    if (r->pending) {
        note_loss(r, r->lsn_pending, UINT64_MAX);
    }
}
