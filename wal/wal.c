/* SPDX-License-Identifier: Apache-2.0 */
/* Opens, closes, appends to and syncs a log, and answers queries from its in-memory table. */
#include "wal/wal.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/mem.h"
#include "wal/wal_mutation.h"
#include "wal/wal_position_file.h"
#include "wal/wal_recovery.h"
#include "wal/wal_state.h"

/* --- shared by the sources of the log --- */

enum err_code wal_check_open(const struct wal *w, struct err *e)
{
    CHECK(w != NULL);
    CHECK(w->dir != NULL);
    return w->writer.broken ? err_set(e, ERR_IO, "log %s: broken by an earlier failure", w->dir)
                            : ERR_OK;
}

enum err_code wal_break(struct wal *w, struct err *e)
{
    CHECK(w != NULL);
    CHECK(w->dir != NULL);
    w->writer.broken = true;
    (void)err_wrap(e, "log %s", w->dir);
    if (e != NULL) {
        e->code = ERR_IO;
    }
    return ERR_IO;
}

uint64_t wal_before(const struct wal *w, uint64_t index)
{
    CHECK(w->role == WAL_LOCAL || index > w->table.cut);
    CHECK(index > 0);
    if (w->role == WAL_LOCAL) {
        return w->writer.index_last;
    }
    uint64_t term = 0;
    (void)wal_term_at(w, index - 1, &term);
    return term;
}

struct wal_draft wal_draft_of(const struct wal_entry *entry)
{
    CHECK(entry->type >= WAL_COMMAND && entry->type <= WAL_METADATA);
    CHECK(entry->index > 0);
    return (struct wal_draft){.record = {.type = (enum wal_record_type)entry->type,
                                         .index = entry->index,
                                         .term = entry->term,
                                         .vgroups = entry->vgroups},
                              .payload = entry->payload};
}

struct wal_place wal_place_of(const struct wal_record *record)
{
    CHECK(record->lsn % WAL_RECORD_ALIGNMENT == 0);
    CHECK(wal_record_is_entry(record->type));
    CHECK(record->lsn != 0);
    return (struct wal_place){
        .packed = wal_place_pack(record->lsn, (unsigned)record->type, false, WAL_PLACE_WHOLE),
        .term = record->term,
        .size = record->size,
        .crc = record->payload_crc,
    };
}

struct wal_draft *wal_drafts(struct wal *w, size_t count)
{
    CHECK(count > 0);
    w->drafts = mem_grow(w->drafts, &w->drafts_capacity, count, sizeof *w->drafts);
    return w->drafts;
}

void wal_note_end(struct wal *w)
{
    CHECK(w->table.sparse == (w->role == WAL_LOCAL));
    CHECK(w->table.last >= w->table.cut);
    if (w->role == WAL_RAFT) { /* a local WAL's table.last can exceed its last written index */
        w->writer.index_last = w->table.last;
    }
    w->writer.term_last = 0;
    (void)wal_term_at(w, w->table.last, &w->writer.term_last);
}

void wal_check_invariants(const struct wal *w)
{
    CHECK(w->table.cut == w->writer.extent.index_cut);
    CHECK(w->set.first == w->writer.extent.segment_first);
    CHECK(wal_set_last(&w->set) == w->writer.extent.segment_last);
    CHECK(w->index_durable <= w->table.last);
    CHECK(w->table.last == w->writer.index_last || w->role == WAL_LOCAL);
    CHECK(w->holes.count <= w->table.count);
}

/* --- opening and closing --- */

static enum err_code check_options(const struct wal_options *o, struct err *e)
{
    CHECK(o->io != NULL && o->dir != NULL && o->extent_changed != NULL);
    CHECK(o->role == WAL_RAFT || o->role == WAL_LOCAL);
    if (!wal_segment_size_valid(o->segment_size)) {
        return err_set(e, ERR_INVALID,
                       "log %s: segment size %" PRIu64 " is no power of two from %d to %d", o->dir,
                       o->segment_size, WAL_SEGMENT_SIZE_MIN, WAL_SEGMENT_SIZE_MAX);
    }
    return ERR_OK;
}

static struct wal *make(const struct wal_options *o)
{
    CHECK(o->dir[0] != '\0');
    CHECK(wal_segment_size_valid(o->segment_size));
    struct wal *w = mem_zalloc(sizeof *w);
    w->io = o->io;
    w->log = o->log;
    w->dir = mem_strdup(o->dir);
    w->role = o->role;
    w->recovery_mode = o->recovery_mode;
    w->position = o->position;
    w->commit_known = o->position != NULL ? wal_position_file_end(o->position).commit : 0;
    w->layout = (struct wal_layout){
        .segment_size = o->segment_size,
        .log_key = wal_log_key(o->directory_id, (unsigned)o->role),
    };
    wal_set_init(&w->set, o->io, w->dir, &w->layout, 1);
    w->segments_min = o->segments_min;
    wal_pool_init(&w->pool, o->io, w->dir, o->segment_size, o->segments_min);
    wal_table_init(&w->table, o->role == WAL_LOCAL, 0);
    w->writer = (struct wal_writer){
        .set = &w->set,
        .pool = &w->pool,
        .io = o->io,
        .dir = w->dir,
        .layout = w->layout,
        .role = o->role,
        .cluster_id = o->cluster_id,
        .directory_id = o->directory_id,
        .timeline = o->timeline,
        .extent_changed = o->extent_changed,
        .context = o->context,
        .sync_method = o->sync_method,
        .buffer_size = o->buffer_size,
        .watched = o->watched,
    };
    wal_writer_init(&w->writer);
    return w;
}

/* Runs recovery, and runs it again if a MARK had to be written for a lost tail. Sets *out even
 * on failure. */
static enum err_code recover(const struct wal_options *options, struct wal **out,
                             struct wal_report *report, struct err *e)
{
    CHECK(options != NULL);
    CHECK(out != NULL);
    bool marked = false;
    *out = make(options);
    enum err_code code = wal_recover(*out, options, report, e);
    if (code == ERR_OK) {
        code = wal_tail_mark_lost(*out, report, &marked, e);
    }
    if (code != ERR_OK || !marked) {
        return code;
    }
    struct wal_options again = *options;
    again.extent = (*out)->writer.extent;
    wal_abandon(*out);
    *out = make(&again);
    return wal_recover(*out, &again, report, e);
}

enum err_code wal_open(const struct wal_options *options, struct wal **out,
                       struct wal_report *report, struct err *e)
{
    CHECK(options != NULL);
    CHECK(out != NULL && report != NULL);
    enum err_code code = check_options(options, e);
    if (code != ERR_OK) {
        return code;
    }
    if (options->fresh && options->position != NULL) {
        wal_position_file_forget(options->position);
    }
    struct wal *w = NULL;
    code = recover(options, &w, report, e);
    if (code == ERR_OK) {
        code = wal_note_synced(w, e);
    }
    if (code == ERR_OK && w->position != NULL) {
        code = wal_position_file_sync(w->position, e); /* also persists an in-doubt state (A11) */
    }
    if (code != ERR_OK) {
        wal_abandon(w);
        return code;
    }
    w->holes_found = w->holes.count;
    wal_check_invariants(w);
    *out = w;
    return ERR_OK;
}

enum err_code wal_check(const struct wal_options *options, uint64_t lsn_synced,
                        struct wal_checked *out, struct err *e)
{
    CHECK(!options->fresh);
    CHECK(options->position == NULL);
    enum err_code code = check_options(options, e);
    if (code != ERR_OK) {
        return code;
    }
    struct wal *w = make(options);
    code = wal_recovery_check(w, options, lsn_synced, out, e);
    wal_abandon(w);
    return code;
}

void wal_abandon(struct wal *w)
{
    CHECK(w == NULL || w->dir != NULL);
    if (w == NULL) {
        return;
    }
    wal_writer_deinit(&w->writer);
    wal_set_deinit(&w->set);
    wal_pool_deinit(&w->pool);
    wal_table_deinit(&w->table);
    wal_holes_deinit(&w->holes);
    mem_free(w->copies.items);
    mem_free(w->lost);
    mem_free(w->drafts);
    buf_deinit(&w->scratch);
    mem_free(w->dir);
    mem_free(w);
}

enum err_code wal_close(struct wal *w, struct err *e)
{
    CHECK(w != NULL);
    CHECK(w->set.count > 0);
    enum err_code code = wal_mark(w, 0, e);
    if (code == ERR_NO_SPACE) {
        code = wal_sync(w, e); /* closing without a MARK is fine on a full disk */
    }
    if (code == ERR_OK && !WAL_MUTATED(CLOSE_UNSTATED)) {
        code = wal_writer_state_durable(&w->writer, e); /* detects a restored older copy */
    }
    if (code == ERR_OK && w->position != NULL) {
        code = wal_position_file_sync(w->position, e);
    }
    wal_abandon(w);
    return code == ERR_OK ? ERR_OK : ERR_IO;
}

/* --- contents --- */

uint64_t wal_index_first(const struct wal *w)
{
    CHECK(w != NULL);
    CHECK(w->table.last >= w->table.cut);
    return w->role == WAL_LOCAL && w->table.count > 0 ? wal_table_index(&w->table, 0)
                                                      : w->table.cut + 1;
}

uint64_t wal_index_last(const struct wal *w)
{
    CHECK(w != NULL);
    CHECK(w->table.last >= w->table.cut);
    return w->table.last;
}

bool wal_term_at(const struct wal *w, uint64_t index, uint64_t *term)
{
    CHECK(w != NULL && term != NULL);
    if (index == w->table.cut && index != 0) {
        *term = w->writer.extent.term_cut;
        return true;
    }
    const struct wal_place *place = wal_table_at(&w->table, index);
    if (place == NULL || wal_place_state(place) == WAL_PLACE_UNKNOWN) {
        return false;
    }
    *term = place->term;
    return true;
}

uint64_t wal_lsn_at(const struct wal *w, uint64_t index)
{
    CHECK(w != NULL);
    CHECK(w->set.count > 0);
    const struct wal_place *place = wal_table_at(&w->table, index);
    return place == NULL || wal_place_side(place) ? 0 : wal_place_lsn(place);
}

bool wal_type_at(const struct wal *w, uint64_t index, enum wal_type *type)
{
    CHECK(w != NULL && type != NULL);
    const struct wal_place *place = wal_table_at(&w->table, index);
    if (place == NULL || wal_place_state(place) == WAL_PLACE_UNKNOWN ||
        wal_place_type(place) == 0) {
        return false;
    }
    *type = (enum wal_type)wal_place_type(place);
    return true;
}

const struct wal_hole *wal_holes(const struct wal *w, size_t *count)
{
    CHECK(w != NULL && count != NULL);
    CHECK(w->holes.count <= w->table.count);
    *count = w->holes.count;
    return w->holes.count == 0 ? NULL : w->holes.items + w->holes.start;
}

const struct wal_hole *wal_hole_at(const struct wal *w, uint64_t index)
{
    CHECK(w != NULL);
    CHECK(w->holes.count <= w->table.count);
    return wal_holes_find(&w->holes, index);
}

bool wal_end_unknown(const struct wal *w)
{
    CHECK(w != NULL);
    CHECK(!w->end_unknown || w->role == WAL_RAFT);
    return w->end_unknown;
}

uint64_t wal_lsn_end(const struct wal *w)
{
    CHECK(w != NULL);
    CHECK(w->set.count > 0);
    return wal_writer_lsn_end(&w->writer);
}

uint64_t wal_lsn_durable(const struct wal *w)
{
    CHECK(w != NULL);
    CHECK(w->writer.lsn_durable <= wal_writer_lsn_end(&w->writer));
    return w->writer.lsn_durable;
}

uint64_t wal_index_durable(const struct wal *w)
{
    CHECK(w != NULL);
    CHECK(w->index_durable <= w->table.last);
    return w->index_durable;
}

struct wal_extent wal_extent(const struct wal *w)
{
    CHECK(w != NULL);
    CHECK(w->writer.extent.segment_first <= w->writer.extent.segment_last);
    return w->writer.extent;
}

void wal_extent_encode(const struct wal_extent *x, struct buf *out)
{
    CHECK(x != NULL);
    CHECK(out != NULL);
    buf_put_u64(out, x->segment_first);
    buf_put_u64(out, x->segment_last);
    buf_put_u64(out, x->index_last);
    buf_put_u64(out, x->term_last);
    buf_put_u64(out, x->sequence_last);
    buf_put_u64(out, x->lsn_durable);
    buf_put_u64(out, x->index_cut);
    buf_put_u64(out, x->term_cut);
}

void wal_extent_decode(struct cursor *in, struct wal_extent *out)
{
    CHECK(in != NULL);
    CHECK(out != NULL);
    out->segment_first = cursor_u64(in);
    out->segment_last = cursor_u64(in);
    out->index_last = cursor_u64(in);
    out->term_last = cursor_u64(in);
    out->sequence_last = cursor_u64(in);
    out->lsn_durable = cursor_u64(in);
    out->index_cut = cursor_u64(in);
    out->term_cut = cursor_u64(in);
}

uint32_t wal_payload_max(const struct wal *w)
{
    CHECK(w != NULL);
    CHECK(w->layout.segment_size / 2 <= WAL_RECORD_SIZE_MAX);
    return (uint32_t)(w->layout.segment_size / 2 - WAL_RECORD_HEADER_SIZE);
}

/* --- writing --- */

void wal_raise_commit(struct wal *w, uint64_t commit)
{
    CHECK(w != NULL);
    if (commit > w->commit_known) {
        w->commit_known = commit;
    }
    if (commit > w->writer.commit) {
        w->writer.commit = commit;
    }
}

static void check_entries(const struct wal *w, const struct wal_entry *entries, size_t count)
{
    CHECK(entries != NULL && count > 0);
    CHECK(entries[0].index > w->table.cut);
    CHECK(w->role == WAL_LOCAL || entries[0].index <= w->table.last + 1);
    CHECK(w->role == WAL_RAFT || entries[0].index > w->table.last);
    for (size_t i = 0; i < count; i++) {
        CHECK(entries[i].type >= WAL_COMMAND && entries[i].type <= WAL_METADATA);
        CHECK(entries[i].payload.size <= wal_payload_max(w));
        CHECK(w->role == WAL_LOCAL || entries[i].term > 0);
        CHECK(i == 0 || (w->role == WAL_RAFT ? entries[i].index == entries[i - 1].index + 1
                                             : entries[i].index > entries[i - 1].index));
    }
}

/* Updates the table and the holes after the records were written. */
static void take_entries(struct wal *w, const struct wal_draft *drafts, size_t count)
{
    CHECK(count > 0);
    CHECK(drafts[count - 1].record.index >= drafts[0].record.index);
    CHECK(drafts[0].record.lsn != 0);
    uint64_t first = drafts[0].record.index;
    w->holes_dropped += wal_holes_drop_from(&w->holes, first);
    for (size_t i = 0; i < count; i++) {
        struct wal_place place = wal_place_of(&drafts[i].record);
        wal_table_put(&w->table, drafts[i].record.index, &place);
    }
    if (w->index_durable >= first) {
        w->index_durable = first - 1;
    }
    wal_note_end(w);
}

enum err_code wal_append(struct wal *w, const struct wal_entry *entries, size_t count,
                         uint64_t commit, struct err *e)
{
    CHECK(w != NULL);
    CHECK(entries != NULL || count == 0);
    enum err_code code = wal_check_open(w, e);
    if (code != ERR_OK || count == 0) {
        return code;
    }
    if (w->end_unknown) {
        return err_set(e, ERR_STATE, "log %s: its end is unknown and must be repaired first",
                       w->dir);
    }
    check_entries(w, entries, count);
    struct wal_draft *drafts = wal_drafts(w, count);
    for (size_t i = 0; i < count; i++) {
        drafts[i] = wal_draft_of(&entries[i]);
        if (i == 0) {
            drafts[i].record.before = wal_before(w, entries[0].index);
        } else {
            drafts[i].record.before =
                w->role == WAL_RAFT ? entries[i - 1].term : entries[i - 1].index;
        }
    }
    code = wal_writer_reserve(&w->writer, drafts, count, e);
    if (code != ERR_OK) {
        return code;
    }
    wal_raise_commit(w, commit);
    code = wal_writer_append(&w->writer, drafts, count, e);
    if (code != ERR_OK) {
        return code;
    }
    w->appends++;
    w->written = true;
    take_entries(w, drafts, count);
    if (wal_lsn_durable(w) == wal_lsn_end(w)) {
        code = wal_note_synced(w, e); /* the write has already synced the records */
    }
    wal_check_invariants(w);
    return code;
}

enum err_code wal_drop(struct wal *w, uint64_t index, uint64_t commit, struct err *e)
{
    CHECK(w != NULL);
    enum err_code code = wal_check_open(w, e);
    if (code != ERR_OK) {
        return code;
    }
    CHECK(index > w->table.cut);
    CHECK(index <= w->table.last + 1);
    struct wal_draft drop = {
        .record = {.type = WAL_RECORD_DROP,
                   .index = index,
                   .before = w->role == WAL_LOCAL ? index - 1 : wal_before(w, index)}};
    code = wal_writer_reserve(&w->writer, &drop, 1, e);
    if (code != ERR_OK) {
        return code;
    }
    wal_raise_commit(w, commit);
    code = wal_writer_append(&w->writer, &drop, 1, e);
    if (code != ERR_OK) {
        return code;
    }
    w->written = true;
    w->end_unknown = false;
    w->holes_dropped += wal_holes_drop_from(&w->holes, index);
    wal_table_drop(&w->table, index);
    if (w->index_durable >= index) {
        w->index_durable = index - 1;
    }
    wal_note_end(w);
    wal_check_invariants(w);
    return ERR_OK;
}

enum err_code wal_sync(struct wal *w, struct err *e)
{
    CHECK(w != NULL);
    CHECK(w->index_durable <= w->table.last);
    enum err_code code = wal_writer_sync(&w->writer, e);
    if (code != ERR_OK) {
        return err_wrap(e, "log %s", w->dir);
    }
    return wal_note_synced(w, e);
}

enum err_code wal_set_sync_method(struct wal *w, enum wal_sync_method method, struct err *e)
{
    CHECK(w != NULL);
    CHECK(method <= WAL_OPEN_SYNC);
    enum err_code code = wal_writer_set_sync_method(&w->writer, method, e);
    if (code != ERR_OK) {
        return err_wrap(e, "log %s", w->dir);
    }
    return wal_note_synced(w, e);
}

void wal_set_buffer_size(struct wal *w, size_t size)
{
    CHECK(w != NULL);
    CHECK(w->set.count > 0);
    w->writer.buffer_size = size;
}

enum err_code wal_mark(struct wal *w, uint64_t commit, struct err *e)
{
    CHECK(w != NULL);
    enum err_code code = wal_check_open(w, e);
    if (code != ERR_OK || !w->written || w->end_unknown) {
        return code;
    }
    uint64_t last = w->writer.index_last;
    CHECK(w->table.last >= last);
    code = wal_sync(w, e); /* the MARK can only state what is already durable */
    if (code != ERR_OK) {
        return code;
    }
    struct wal_draft mark = {.record = {.type = WAL_RECORD_MARK,
                                        .index = last,
                                        .term = w->writer.term_last,
                                        .before = w->role == WAL_LOCAL ? last : 0}};
    code = wal_writer_reserve(&w->writer, &mark, 1, e);
    if (code != ERR_OK) {
        return code;
    }
    wal_raise_commit(w, commit);
    code = wal_writer_append(&w->writer, &mark, 1, e);
    if (code == ERR_OK) {
        code = wal_writer_sync_identifiers(&w->writer, e);
    }
    w->written = code != ERR_OK;
    return code == ERR_OK ? wal_note_synced(w, e) : code;
}

/* --- status --- */

const char *wal_lsn_text(uint64_t lsn, char dst[WAL_LSN_TEXT_SIZE])
{
    CHECK(dst != NULL);
    (void)snprintf(dst, WAL_LSN_TEXT_SIZE, "%" PRIX32 "/%08" PRIX32, (uint32_t)(lsn >> 32),
                   (uint32_t)lsn);
    return dst;
}

struct wal_stats wal_stats(const struct wal *w)
{
    CHECK(w != NULL);
    CHECK(w->set.count > 0);
    return (struct wal_stats){
        .appends = w->appends,
        .records = w->writer.records,
        .bytes = w->writer.bytes,
        .buffers_full = w->writer.buffers_full,
        .writes = w->writer.writes,
        .syncs = w->writer.syncs,
        .holes_found = w->holes_found,
        .holes_filled = w->holes_filled,
        .holes_dropped = w->holes_dropped,
        .labels_found = w->labels.found,
        .labels_repaired = w->labels.repaired,
        .segments = (unsigned)w->set.count,
        .segments_recycled = (unsigned)w->pool.recycled,
    };
}

/* Returns the LSN of the first entry after 'index', or of the log's end. Skips holes whose
 * position is unknown. */
static uint64_t lsn_behind(const struct wal *w, uint64_t index)
{
    CHECK(w->table.last >= w->table.cut);
    size_t i = wal_table_seek(&w->table, index + 1);
    while (i < w->table.count && wal_place_lsn(wal_table_place(&w->table, i)) == 0) {
        i++;
    }
    CHECK(i <= w->table.count);
    return i < w->table.count ? wal_place_lsn(wal_table_place(&w->table, i))
                              : wal_writer_lsn_end(&w->writer);
}

struct wal_position wal_position(const struct wal *w, uint64_t index)
{
    CHECK(w != NULL);
    CHECK(w->set.count > 0);
    uint64_t lsn = lsn_behind(w, index);
    uint64_t segment = wal_lsn_segment(&w->layout, lsn);
    uint64_t last = wal_set_last(&w->set);
    segment = segment < last ? segment : last; /* a sealed log's end LSN is in the next segment */
    segment = segment > w->set.first ? segment : w->set.first;
    return (struct wal_position){
        .lsn = lsn,
        .segments_current = (unsigned)(last - segment + 1),
        .segments_checkpoint = (unsigned)(segment - w->set.first),
        .segments_recycled = (unsigned)w->pool.count,
    };
}

uint64_t wal_index_back(const struct wal *w, uint64_t segments)
{
    CHECK(w != NULL);
    CHECK(w->set.count > 0);
    uint64_t last = wal_set_last(&w->set);
    uint64_t first = segments < last ? last - segments : 0;
    size_t i = w->table.count;
    while (i > 0) {
        uint64_t at = wal_place_lsn(wal_table_place(&w->table, i - 1));
        if (at != 0 && wal_lsn_segment(&w->layout, at) < first) {
            break;
        }
        i--;
    }
    return i < w->table.count ? wal_table_index(&w->table, i) : w->table.last + 1;
}
