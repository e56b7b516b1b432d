/* SPDX-License-Identifier: Apache-2.0 */
/* Truncates the prefix of a log after a checkpoint, and ends segments so that they can be freed.
 * The extent is always durable before a segment is removed. */
#include <inttypes.h>

#include "base/check.h"
#include "wal/wal_directory.h"
#include "wal/wal_mutation.h"
#include "wal/wal_state.h"

/* Removes the segments before 'first' from the set and the directory. The extent
 * must already exclude them. */
static enum err_code remove_segments(struct wal *w, uint64_t first, struct err *e)
{
    CHECK(first <= wal_set_last(&w->set));
    CHECK(first == w->writer.extent.segment_first || WAL_MUTATED(CUT_FIRST));
    bool any = false;
    uint64_t used = wal_set_last(&w->set) - first + 1;
    if (wal_pool_keep(&w->pool, used < w->segments_min ? w->segments_min - used : 0, e) != ERR_OK) {
        return wal_break(w, e);
    }
    while (w->set.first < first) {
        char path[IO_PATH_MAX];
        char side[IO_PATH_MAX];
        const struct wal_set_item item = *wal_set_at(&w->set, w->set.first);
        enum err_code code = wal_set_path(&w->set, w->set.first, path, e);
        if (code == ERR_OK) {
            code = wal_side_path(path, side, e);
        }
        wal_set_shift(&w->set);
        if (code == ERR_OK && item.present) {
            code = wal_pool_add(&w->pool, path, e);
        }
        if (code == ERR_OK && item.side) {
            code = io_unlink(w->io, side, e);
        }
        if (code != ERR_OK) {
            return wal_break(w, e);
        }
        any = true;
    }
    if (any && io_sync_dir(w->io, w->dir, e) != ERR_OK) {
        return wal_break(w, e);
    }
    return ERR_OK;
}

/* Returns the first segment that is still needed. Segments are removed in LSN order, so a record
 * always outlives the records that it supersedes. */
static uint64_t segment_needed(const struct wal *w)
{
    CHECK(w->set.count > 0);
    uint64_t needed = wal_set_last(&w->set);
    size_t count = w->table.count;
    if (w->end_unknown && w->segment_unknown < needed) {
        needed = w->segment_unknown;
    }
    if (count > 0 && wal_place_lsn(wal_table_place(&w->table, count - 1)) == 0) {
        return w->set.first; /* any segment may hold the only evidence of this last hole */
    }
    for (size_t i = 0; i < count; i++) {
        uint64_t at = wal_place_lsn(wal_table_place(&w->table, i));
        if (at != 0 && wal_lsn_segment(&w->layout, at) < needed) {
            needed = wal_lsn_segment(&w->layout, at);
        }
    }
    return needed > w->set.first ? needed : w->set.first;
}

/* Whether the active segment is full enough to end early. With a lower threshold, an idle log
 * would keep zeroing new files. The threshold must be below one half, because on a nearly full
 * disk wal_room() runs out shortly before that. Writes would be refused forever unless the
 * segment can then be freed. */
static bool is_worth_ending(const struct wal *w)
{
    CHECK(w->set.count > 0);
    CHECK(w->writer.offset <= w->layout.segment_size);
    return !w->writer.sealed && w->writer.offset >= w->layout.segment_size / 8 * 3;
}

static enum err_code cut_to(struct wal *w, uint64_t index, uint64_t term, struct err *e)
{
    CHECK(index > w->table.cut);
    CHECK(w->table.cut == w->writer.extent.index_cut);
    /* Sync first. If a crash lost unsynced records, the entries that they supersede would be
     * needed again. */
    enum err_code code = WAL_MUTATED(CUT_SYNC) ? ERR_OK : wal_sync(w, e);
    if (code != ERR_OK) {
        return code;
    }
    wal_table_cut(&w->table, index);
    w->holes_dropped += wal_holes_drop_to(&w->holes, index);
    if (w->index_durable < index) {
        w->index_durable = index; /* these entries are durable in the checkpoint */
    }
    struct wal_extent extent = w->writer.extent;
    extent.lsn_durable = w->writer.lsn_durable; /* the extent is being written anyway */
    extent.index_cut = index;
    extent.term_cut = term;
    extent.segment_first = segment_needed(w);
    if (WAL_MUTATED(CUT_FIRST)) {
        code = remove_segments(w, extent.segment_first, e);
        if (code != ERR_OK) {
            return code;
        }
    }
    code = wal_writer_set_extent(&w->writer, &extent, e);
    if (code != ERR_OK) {
        return err_wrap(e, "log %s: cutting", w->dir);
    }
    code = remove_segments(w, extent.segment_first, e);
    if (code == ERR_OK) {
        wal_note_end(w);
        wal_check_invariants(w);
    }
    return code;
}

enum err_code wal_cut(struct wal *w, uint64_t index, uint64_t term, struct err *e)
{
    CHECK(w != NULL);
    enum err_code code = wal_check_open(w, e);
    if (code != ERR_OK || index <= w->table.cut) {
        return code;
    }
    if (index <= w->table.last || w->end_unknown) {
        return cut_to(w, index, term, e);
    }
    CHECK(w->table.last >= w->table.cut);
    bool worth = is_worth_ending(w);
    if (w->role == WAL_RAFT || (worth && wal_pool_ready(&w->pool) > 0)) {
        return wal_reset(w, index, term, e);
    }
    /* A local WAL allows an index gap, so it can continue in the same segment. */
    (void)wal_term_at(w, w->table.last, &term);
    code = w->table.last > w->table.cut ? cut_to(w, w->table.last, term, e) : ERR_OK;
    return code == ERR_OK && worth
               ? err_set(e, ERR_NO_SPACE, "log %s: the next segment is not ready", w->dir)
               : code;
}

void wal_keep_segments(struct wal *w, unsigned segments)
{
    CHECK(w != NULL);
    w->segments_min = segments;
}

enum err_code wal_next_segment(struct wal *w, struct err *e)
{
    bool done;
    CHECK(w->set.count > 0);
    enum err_code code = wal_pool_step(&w->pool, 1, UINT64_MAX, &done, e);
    if (code != ERR_OK) {
        return code == ERR_NO_SPACE ? code : wal_break(w, e);
    }
    code = wal_writer_switch(&w->writer, e);
    if (code != ERR_OK) {
        return err_wrap(e, "log %s: the next segment", w->dir);
    }
    wal_check_invariants(w);
    return wal_note_synced(w, e); /* the switch has synced the old segment */
}

enum err_code wal_rotate(struct wal *w, struct err *e)
{
    CHECK(w != NULL);
    enum err_code code = wal_check_open(w, e);
    if (code != ERR_OK || !is_worth_ending(w) || wal_pool_ready(&w->pool) == 0) {
        return code; /* stay in the current segment */
    }
    return wal_next_segment(w, e);
}

enum err_code wal_end_segment(struct wal *w, struct err *e)
{
    CHECK(w != NULL);
    CHECK(w->set.count > 0);
    enum err_code code = wal_check_open(w, e);
    bool is_empty =
        !w->writer.sealed && w->writer.offset == wal_segment_records_at(w->layout.segment_size);
    return code != ERR_OK || is_empty ? code : wal_next_segment(w, e);
}

/* Frees the segments that were still active at the last truncation and have ended since. */
static enum err_code remove_cut_segments(struct wal *w, struct err *e)
{
    CHECK(w->table.cut == w->writer.extent.index_cut);
    CHECK(w->set.first == w->writer.extent.segment_first);
    enum err_code code = wal_sync(w, e); /* as in cut_to() */
    if (code != ERR_OK) {
        return code;
    }
    struct wal_extent extent = w->writer.extent;
    extent.lsn_durable = w->writer.lsn_durable;
    extent.segment_first = segment_needed(w);
    if (wal_writer_set_extent(&w->writer, &extent, e) != ERR_OK) {
        return err_wrap(e, "log %s: removing segments", w->dir);
    }
    return remove_segments(w, extent.segment_first, e);
}

enum err_code wal_purge(struct wal *w, struct err *e)
{
    CHECK(w != NULL);
    enum err_code code = wal_check_open(w, e);
    if (code == ERR_OK && segment_needed(w) > w->set.first) {
        code = remove_cut_segments(w, e);
    }
    if (code != ERR_OK || wal_pool_ready(&w->pool) == w->pool.count) {
        return code;
    }
    if (wal_pool_remove_dirty(&w->pool, e) != ERR_OK || io_sync_dir(w->io, w->dir, e) != ERR_OK) {
        return wal_break(w, e);
    }
    CHECK(wal_pool_ready(&w->pool) == w->pool.count);
    wal_check_invariants(w);
    return ERR_OK;
}

enum err_code wal_reset(struct wal *w, uint64_t index, uint64_t term, struct err *e)
{
    CHECK(w != NULL);
    enum err_code code = wal_check_open(w, e);
    if (code != ERR_OK) {
        return code;
    }
    CHECK(w->table.cut == w->writer.extent.index_cut);
    CHECK(index >= w->table.cut);
    bool done;
    code = wal_pool_step(&w->pool, 1, UINT64_MAX, &done, e);
    if (code != ERR_OK) {
        return code == ERR_NO_SPACE ? code : wal_break(w, e);
    }
    code = wal_writer_restart(&w->writer, index, term, e);
    if (code != ERR_OK) {
        return err_wrap(e, "log %s: restarting at %" PRIu64, w->dir, index);
    }
    w->holes_dropped += w->holes.count;
    wal_holes_clear(&w->holes);
    wal_table_reset(&w->table, index);
    w->end_unknown = false;
    w->written = false;
    wal_note_end(w);
    code = wal_note_synced(w, e);
    if (code == ERR_OK) {
        code = remove_segments(w, w->writer.extent.segment_first, e);
    }
    if (code == ERR_OK) {
        wal_check_invariants(w);
    }
    return code;
}

enum err_code wal_supersede(struct wal *w, uint64_t index, uint64_t term, struct err *e)
{
    CHECK(index > 0);
    enum err_code code = wal_reset(w, index, term, e);
    /* An entry at 'index' stays. After a crash, its term shows that the log is void. */
    uint64_t cut = w->table.last < index ? w->table.last : index - 1;
    uint64_t cut_term = 0;
    if (code != ERR_NO_SPACE || w->end_unknown || cut <= w->table.cut ||
        !wal_term_at(w, cut, &cut_term)) {
        return code;
    }
    code = wal_cut(w, cut, cut_term, e);
    return code == ERR_OK ? wal_reset(w, index, term, e) : code;
}
