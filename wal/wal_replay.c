/* SPDX-License-Identifier: Apache-2.0 */
/* Detects missing records, and replays the Raft log's entries, frames and side files.
 * wal_replay_local.c has the rules for the local WAL. */
#include "wal/wal_replay.h"

#include "base/check.h"
#include "base/mem.h"
#include "wal/wal_mutation.h"
#include "wal/wal_replay_local.h"

/* The highest accepted index, so that index + 1 cannot overflow. */
static const uint64_t INDEX_TOP = UINT64_MAX - 2;

void wal_replay_init(struct wal_replay *r, const struct wal_layout *layout, bool local,
                     struct wal_table *table, const struct wal_extent *extent)
{
    CHECK(layout->log_key != 0);
    CHECK(extent->segment_first <= extent->segment_last);
    CHECK(table->sparse == local);
    CHECK(table->count == 0);
    *r = (struct wal_replay){
        .layout = *layout,
        .table = table,
        .local = local,
        .extent = *extent,
        .commit = table->cut,
        .index_seen = table->cut,
        .segment_last_seen = extent->segment_first - 1,
    };
    uint64_t from = extent->index_last > table->cut ? extent->index_last : table->cut;
    uint64_t segments = extent->segment_last - extent->segment_first + 1;
    uint64_t more = segments * (layout->segment_size / WAL_RECORD_HEADER_SIZE);
    r->index_max = from < INDEX_TOP && more < INDEX_TOP - from ? from + more : INDEX_TOP;
    r->extent_checked = extent->segment_last == extent->segment_first || extent->sequence_last == 0;
}

void wal_replay_sides(struct wal_replay *r, const struct wal_side_list *sides)
{
    CHECK(r->sides == NULL);
    CHECK(r->table->count == 0);
    CHECK(!r->local);
    r->sides = sides;
}

void wal_replay_deinit(struct wal_replay *r)
{
    CHECK(r != NULL);
    CHECK(r->lost_count <= r->lost_capacity);
    mem_free(r->frame.members);
    mem_free(r->lost);
    mem_free(r->losses);
    *r = (struct wal_replay){0};
}

static void raise(uint64_t *value, uint64_t to)
{
    CHECK(value != NULL);
    if (to > *value) {
        *value = to;
    }
}

void wal_replay_lose(struct wal_replay *r, uint64_t lsn)
{
    CHECK(r->table != NULL);
    CHECK(lsn != 0);
    if (!r->pending) {
        r->pending = true;
        r->commit_pending = r->commit;
        r->lsn_pending = lsn;
        r->segment_pending = r->segment_last_seen;
    }
    r->marked = false;
    r->frame.lost = r->frame.open;
    if (r->frame.open) {
        r->sequence_sure = 0; /* some of the records lost belong to the frame */
    }
}

struct wal_place wal_replay_place(const struct wal_found *s)
{
    CHECK(s->verdict == WAL_WHOLE || s->verdict == WAL_DAMAGED);
    CHECK(s->lsn != 0);
    return (struct wal_place){
        .packed = wal_place_pack(s->lsn, (unsigned)s->record.type, false,
                                 s->verdict == WAL_WHOLE ? WAL_PLACE_WHOLE : WAL_PLACE_DAMAGED),
        .term = s->record.term,
        .size = s->record.size,
        .crc = s->record.payload_crc,
    };
}

static bool agrees(const struct wal_place *place, uint64_t term)
{
    CHECK(term != 0);
    return place != NULL && wal_place_state(place) != WAL_PLACE_UNKNOWN && place->term == term;
}

/* A hole of which nothing but index and term is known. */
static void put_hole(struct wal_replay *r, uint64_t index, uint64_t term)
{
    CHECK(index > 0);
    CHECK(!r->local);
    wal_table_extend(r->table, index);
    struct wal_place *place = wal_table_at(r->table, index);
    if (place != NULL) {
        *place = (struct wal_place){.packed = WAL_PLACE_DAMAGED, .term = term};
    }
}

/* Whether the lost records cannot have superseded any entry. That holds if their number equals
 * the number of missing indexes. It also holds if no record was lost and 'below' was already
 * unknown. */
static bool replaced_nothing(const struct wal_replay *r, uint64_t below)
{
    CHECK(below > 0);
    CHECK(!r->local);
    if (r->sequence_sure == 0 || r->sequence <= r->sequence_sure) {
        return false;
    }
    uint64_t last = r->table->last;
    uint64_t missing = r->sequence - r->sequence_sure - 1;
    if (missing > 0) {
        return below > last && below - last == missing;
    }
    const struct wal_place *place = wal_table_at(r->table, below);
    return !r->pending && place != NULL && wal_place_state(place) == WAL_PLACE_UNKNOWN;
}

/* Checks entry index - 1 against 'before', its term according to an intact header, and resolves
 * a pending loss (safety-rules.md A5). 'before' is 0 if unknown. If the term matches, log
 * matching proves all earlier entries correct, whatever was lost. */
static void link_below(struct wal_replay *r, uint64_t index, uint64_t before)
{
    CHECK(!r->local);
    CHECK(index > 0);
    bool pending = r->pending;
    bool kept = index > 1 && replaced_nothing(r, index - 1);
    uint64_t safe = pending ? r->commit_pending : r->commit;
    r->pending = false;
    if (index <= 1 || index - 1 <= r->table->cut) {
        return;
    }
    uint64_t below = index - 1;
    if (WAL_MUTATED(NO_BEFORE)) {
        before = 0;
    }
    const struct wal_place *place = wal_table_at(r->table, below);
    bool same = before != 0 && agrees(place, before);
    /* After a gap in the sequence numbers, a matching side file entry proves nothing about
     * earlier entries. */
    bool alone = same && pending && !r->marked && r->sequence_sure != 0 && wal_place_side(place);
    if (before != 0 ? same && !alone : !pending) {
        return;
    }
    if (kept) {
        safe = below > r->table->last ? r->table->last : below - 1;
    }
    wal_table_extend(r->table, below);
    if (before != 0 || !r->marked) { /* otherwise already marked; keep the entries repaired since */
        wal_table_forget(r->table, (safe < below ? safe : below) + 1, alone ? below - 1 : below,
                         r->lsn_pending);
    }
    if (before != 0 && !alone) {
        put_hole(r, below, before);
    }
}

/* --- frames --- */

static void close_frame(struct wal_replay *r)
{
    CHECK(r->frame.count <= r->frame.capacity);
    struct wal_replay_frame *f = &r->frame;
    *f = (struct wal_replay_frame){.members = f->members, .capacity = f->capacity};
}

static void open_frame(struct wal_replay *r, uint64_t id)
{
    CHECK(r->frame.members != NULL || r->frame.capacity == 0);
    CHECK(!r->local);
    close_frame(r);
    r->frame.open = true;
    r->frame.id = id;
}

/* Makes 'id', the frame of an intact header, the open frame. */
static void adopt_frame(struct wal_replay *r, uint64_t id)
{
    CHECK(id != 0);
    CHECK(!r->local);
    struct wal_replay_frame *f = &r->frame;
    if (!f->open || (f->id != 0 && f->id != id)) {
        open_frame(r, id);
        return;
    }
    if (f->id == id) {
        return;
    }
    /* Members known only by their identifiers may belong to an earlier, abandoned frame. */
    size_t kept = 0;
    for (size_t i = 0; i < f->count; i++) {
        if (f->members[i].record.sequence > id) {
            f->members[kept++] = f->members[i];
        }
    }
    f->count = kept;
    f->id = id;
    f->first = 0;
}

static void add_member(struct wal_replay *r, const struct wal_found *s)
{
    CHECK(!r->local);
    CHECK(wal_record_is_entry(s->record.type));
    CHECK(s->record.frame != 0);
    struct wal_replay_frame *f = &r->frame;
    if (!f->open) {
        open_frame(r, 0);
    }
    f->members = mem_grow(f->members, &f->capacity, f->count + 1, sizeof *f->members);
    f->members[f->count++] = *s;
}

static void begin_frame(struct wal_replay *r, const struct wal_found *s)
{
    CHECK(s->record.type == WAL_RECORD_BEGIN);
    CHECK(s->record.index > 0);
    bool pending = r->pending;
    open_frame(r, s->record.sequence);
    r->frame.first = s->record.index;
    r->frame.begun = s->by_header;
    r->frame.before = s->record.before;
    r->frame.pending_before = pending;
    r->frame.commit_before = pending ? r->commit_pending : r->commit;
}

/* Calls link_below() for the first entry of a completed frame. */
static void link_frame(struct wal_replay *r, uint64_t first)
{
    CHECK(first <= r->index_max);
    CHECK(first > 0);
    CHECK(r->frame.open || r->frame.count == 0);
    const struct wal_replay_frame *f = &r->frame;
    if (f->begun && f->first == first) {
        /* Records lost inside the frame belonged to it, and cannot affect earlier entries. */
        r->pending = f->pending_before;
        r->commit_pending = f->commit_before;
        link_below(r, first, f->before);
    } else if (f->count > 0 && f->members[0].by_header && f->members[0].record.index == first) {
        link_below(r, first, f->members[0].record.before);
    } else {
        link_below(r, first, 0);
    }
}

static void put_members(struct wal_replay *r, uint64_t first, const struct wal_found *end)
{
    CHECK(first > 0);
    CHECK(first <= end->record.index);
    const struct wal_replay_frame *f = &r->frame;
    uint64_t last = end->record.index;
    wal_table_drop(r->table, first);
    wal_table_extend(r->table, first - 1);
    for (size_t i = 0; i < f->count; i++) {
        const struct wal_found *m = &f->members[i];
        uint64_t index = m->record.index;
        if (index > last || index <= r->table->last) {
            continue; /* indexes rise inside a frame */
        }
        wal_table_extend(r->table, index - 1);
        if (m->by_header && m->record.before != 0 && index > first && index - 1 > r->table->cut &&
            !agrees(wal_table_at(r->table, index - 1), m->record.before)) {
            put_hole(r, index - 1, m->record.before);
        }
        struct wal_place place = wal_replay_place(m);
        wal_table_put(r->table, index, &place);
    }
    if (r->table->last < last) {
        put_hole(r, last, end->record.term);
    }
}

static void end_frame(struct wal_replay *r, const struct wal_found *end)
{
    CHECK(end->record.type == WAL_RECORD_END);
    CHECK(end->record.index > 0);
    struct wal_replay_frame *f = &r->frame;
    uint64_t first = end->by_header ? end->record.before : f->first;
    if (first == 0 && f->open && f->count > 0) {
        first = f->members[0].record.index;
    }
    if ((!end->by_header && (f->lost || !f->open)) || first == 0 || first > end->record.index) {
        /* The frame's contents are unknown, so it may have superseded any uncommitted entry. */
        uint64_t safe = r->pending ? r->commit_pending : r->commit;
        wal_table_drop(r->table, end->record.index + 1);
        wal_table_extend(r->table, end->record.index);
        wal_table_forget(r->table, safe + 1, end->record.index, end->lsn);
        put_hole(r, end->record.index, end->record.term);
    } else {
        link_frame(r, first);
        put_members(r, first, end);
    }
    r->pending = false;
    close_frame(r);
}

/* --- the Raft log --- */

static void drop_from(struct wal_replay *r, uint64_t index, uint64_t before)
{
    CHECK(index > 0);
    CHECK(!r->local);
    link_below(r, index, before);
    wal_table_drop(r->table, index);
    wal_table_extend(r->table, index - 1); /* the record proves that the log reached this index */
}

static void replay_outside(struct wal_replay *r, const struct wal_found *s)
{
    CHECK(s->record.type != WAL_RECORD_BEGIN);
    CHECK(s->record.type != WAL_RECORD_END);
    const struct wal_record *record = &s->record;
    close_frame(r);
    if (record->type == WAL_RECORD_MARK) {
        /* A MARK gives the log's last index and term, even if only its identifier survives. */
        drop_from(r, record->index + 1, record->term);
    } else if (record->type == WAL_RECORD_DROP) {
        if (WAL_MUTATED(NO_DROP)) {
            return;
        }
        drop_from(r, record->index, s->by_header ? record->before : 0);
    } else {
        link_below(r, record->index, s->by_header ? record->before : 0);
        struct wal_place place = wal_replay_place(s);
        wal_table_put(r->table, record->index, &place);
    }
}

static void replay_raft(struct wal_replay *r, const struct wal_found *s)
{
    CHECK(!r->local);
    CHECK(s->verdict == WAL_WHOLE || s->verdict == WAL_DAMAGED);
    const struct wal_record *record = &s->record;
    bool framed = record->frame != 0;
    if (WAL_MUTATED(BELOW_CUT) && record->index <= r->table->cut) {
        return;
    }
    if (WAL_MUTATED(FRAME_AT_ONCE) && wal_record_is_entry(record->type)) {
        replay_outside(r, s);
        return;
    }
    if (framed && s->by_header && record->type != WAL_RECORD_BEGIN) {
        adopt_frame(r, record->frame);
    }
    if (record->type == WAL_RECORD_BEGIN) {
        begin_frame(r, s);
    } else if (record->type == WAL_RECORD_END) {
        end_frame(r, s);
    } else if (framed) {
        add_member(r, s);
    } else {
        replay_outside(r, s);
    }
}

/* --- slots --- */

/* On reaching the last segment, checks that the log ends at the entry that the extent recorded
 * when that segment was started (safety-rules.md A7). Otherwise records before it are missing. */
static void check_extent(struct wal_replay *r)
{
    CHECK(r->extent.segment_first <= r->extent.segment_last);
    CHECK(r->table != NULL);
    if (r->extent_checked) {
        return;
    }
    r->extent_checked = true;
    if (WAL_MUTATED(NO_EXTENT_CHECK)) {
        return;
    }
    const struct wal_extent *x = &r->extent;
    if (r->sequence >= x->sequence_last) {
        return;
    }
    bool held = false;
    if (r->local) {
        held = r->index_seen == x->index_last;
    } else if (r->table->last == x->index_last) {
        const struct wal_place *place = wal_table_at(r->table, x->index_last);
        held = x->index_last <= r->table->cut || x->term_last == 0 ||
               (place != NULL &&
                (wal_place_state(place) == WAL_PLACE_UNKNOWN || place->term == x->term_last));
    }
    if (!held) {
        wal_replay_lose(r, wal_lsn_of(&r->layout, x->segment_last, 0));
        r->sequence = 0; /* the next record's sequence number cannot be inferred */
    }
}

/* Saves the fields for rebuilding a lost header, if they can be inferred with certainty. */
static void remember_lost(struct wal_replay *r, const struct wal_found *s)
{
    CHECK(!s->by_header);
    CHECK(r->lost_count == 0 || r->lost[r->lost_count - 1].lsn < s->lsn);
    const struct wal_record *record = &s->record;
    if (r->local || record->sequence == 0 || record->frame != 0 || r->pending ||
        !wal_record_is_entry(record->type) ||
        wal_lsn_segment(&r->layout, s->lsn) != r->segment_last_seen) {
        return;
    }
    const struct wal_place *below = wal_table_at(r->table, record->index - 1);
    r->lost = mem_grow(r->lost, &r->lost_capacity, r->lost_count + 1, sizeof *r->lost);
    r->lost[r->lost_count++] = (struct wal_lost){
        .lsn = s->lsn,
        .sequence = record->sequence,
        .before = below != NULL ? below->term : 0, /* an unknown hole's term is 0 too */
        .commit = r->commit,
        .lsn_durable = r->lsn_durable,
    };
}

/* Rejects a header with a valid checksum but impossible fields, which then counts as lost. This
 * keeps a bad index on disk from causing a huge allocation. */
static bool plausible(const struct wal_replay *r, const struct wal_record *record)
{
    CHECK(r->index_max <= INDEX_TOP);
    CHECK(wal_record_type_known((unsigned)record->type));
    bool mark = record->type == WAL_RECORD_MARK;
    if ((record->index == 0 && !mark) ||
        (record->frame != 0 && (mark || record->type == WAL_RECORD_DROP))) {
        return false;
    }
    return record->index <= (r->local ? INDEX_TOP : r->index_max);
}

/* --- side files --- */

/* Marks the entries that the pending loss may have superseded as unknown. */
static void mark_pending(struct wal_replay *r)
{
    CHECK(r->table != NULL);
    CHECK(!r->local);
    if (r->pending && !r->marked) {
        wal_table_forget(r->table, r->commit_pending + 1, r->table->last, r->lsn_pending);
        r->marked = true;
    }
}

static void fill(struct wal_replay *r, const struct wal_side_entry *side)
{
    CHECK((side->record.flags & WAL_RECORD_SIDE) != 0);
    CHECK(wal_record_is_entry(side->record.type));
    CHECK(!r->local);
    const struct wal_record *record = &side->record;
    if (!plausible(r, record)) {
        return;
    }
    mark_pending(r);
    /* This index was a hole when it was repaired. The table may lack it now, because the segment
     * of its original record may have been truncated. */
    wal_table_extend(r->table, record->index);
    struct wal_place *place = wal_table_at(r->table, record->index);
    if (place == NULL || wal_place_state(place) == WAL_PLACE_WHOLE ||
        (wal_place_state(place) == WAL_PLACE_DAMAGED && place->term != record->term)) {
        return;
    }
    *place = (struct wal_place){
        .packed = wal_place_pack(wal_lsn_of(&r->layout, side->segment, record->sequence),
                                 (unsigned)record->type, true, WAL_PLACE_WHOLE),
        .term = record->term,
        .size = record->size,
        .crc = record->payload_crc,
    };
}

/* Returns an LSN after which the pending loss has no records, given that the next record is in
 * 'segment'. Returns 0 if no loss of unknown length is pending. */
static uint64_t sure_from(const struct wal_replay *r, uint64_t segment)
{
    CHECK(r->segment_last_seen + 1 >= r->extent.segment_first);
    CHECK(r->table != NULL);
    bool lost = r->pending && r->sequence == 0;
    uint64_t next = segment > r->segment_last_seen ? segment : r->segment_last_seen + 1;
    return lost ? wal_lsn_of(&r->layout, next, 0) : 0;
}

/* Replays the side entries up to 'lsn'. An entry before 'sure' is skipped, because a lost record
 * may have superseded it. It stays a hole and is repaired again. */
static void fill_to(struct wal_replay *r, uint64_t lsn, uint64_t sure)
{
    CHECK(lsn > 0);
    CHECK(r->sides == NULL || r->side_next <= r->sides->count);
    while (r->sides != NULL && r->side_next < r->sides->count &&
           r->sides->items[r->side_next].record.lsn <= lsn) {
        const struct wal_side_entry *side = &r->sides->items[r->side_next++];
        if (side->record.lsn >= sure || side->record.lsn == lsn) {
            fill(r, side);
        }
    }
}

/* Whether a slot follows the previous one without missing records. Records at the end of a
 * segment can vanish without a trace, and only the next sequence number reveals that. */
static bool follows(const struct wal_replay *r, const struct wal_found *s)
{
    uint64_t segment = wal_lsn_segment(&r->layout, s->lsn);
    CHECK(segment >= r->segment_last_seen);
    CHECK(segment >= r->extent.segment_first);
    if (s->verdict == WAL_UNKNOWN) { /* a loss by itself; only repair leaves a segment empty */
        return segment <= r->segment_last_seen + 1;
    }
    bool adjacent = segment == r->segment_last_seen || segment == r->extent.segment_first;
    if (!s->by_header) {
        return adjacent || (r->sequence != 0 && s->sequence_first == r->sequence + 1);
    }
    return r->sequence != 0 ? s->record.sequence == r->sequence + 1 : r->pending || adjacent;
}

/* Runs before each slot. Detects missing records, and replays the side entries that precede the
 * slot. */
static void arrive(struct wal_replay *r, const struct wal_found *s)
{
    CHECK(s->lsn != 0);
    CHECK(r->table != NULL);
    uint64_t segment = wal_lsn_segment(&r->layout, s->lsn);
    if (segment >= r->extent.segment_last) {
        check_extent(r);
    }
    if (!follows(r, s) && !WAL_MUTATED(NO_SEQUENCE)) {
        fill_to(r, s->lsn - 1, sure_from(r, segment)); /* replay these before the loss */
        wal_replay_lose(r, s->lsn);
        r->sequence = 0;
    }
    fill_to(r, s->lsn, sure_from(r, segment));
}

void wal_replay_slot(struct wal_replay *r, const struct wal_found *found)
{
    CHECK(r->table != NULL);
    CHECK(found->lsn != 0);
    CHECK(found->verdict <= WAL_UNKNOWN);
    struct wal_found s = *found;
    uint64_t segment = wal_lsn_segment(&r->layout, s.lsn);
    if (s.verdict != WAL_UNKNOWN && !plausible(r, &s.record)) {
        s.verdict = WAL_UNKNOWN;
    }
    r->sequence_sure = r->pending ? r->sequence_sure : r->sequence;
    arrive(r, &s);
    if (s.verdict == WAL_UNKNOWN) {
        r->records_unknown++;
        wal_replay_lose(r, s.lsn);
        r->sequence = 0;
        r->segment_last_seen = segment;
        return;
    }
    CHECK(s.verdict == WAL_WHOLE || s.verdict == WAL_DAMAGED);
    if (s.verdict == WAL_WHOLE) {
        r->records_whole++;
    } else {
        r->records_damaged++;
    }
    if (s.by_header) {
        r->sequence = s.record.sequence;
        raise(&r->commit, s.record.commit);
        raise(&r->lsn_durable, s.record.lsn_durable);
    } else {
        r->sequence += r->sequence != 0;
        r->sequence_sure = 0;
        s.record.sequence = r->sequence;
        remember_lost(r, &s);
    }
    r->segment_last_seen = segment;
    if (r->local) {
        wal_replay_local_slot(r, &s);
    } else {
        replay_raft(r, &s);
    }
}

void wal_replay_end(struct wal_replay *r)
{
    CHECK(r->frame.count <= r->frame.capacity);
    CHECK(r->table != NULL);
    fill_to(r, UINT64_MAX, sure_from(r, r->extent.segment_last));
    check_extent(r);
    close_frame(r);
    if (WAL_MUTATED(END_KNOWN)) {
        r->pending = false;
    }
    if (r->local) {
        wal_replay_local_end(r);
    } else {
        mark_pending(r);
        if (r->table->last < r->table->cut) {
            wal_table_reset(r->table, r->table->cut);
        }
    }
}

const struct wal_lost *wal_lost_find(const struct wal_lost *lost, size_t count, uint64_t lsn)
{
    CHECK(lost != NULL || count == 0);
    CHECK(lsn != 0);
    size_t low = 0;
    size_t high = count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (lost[middle].lsn < lsn) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low < count && lost[low].lsn == lsn ? &lost[low] : NULL;
}
