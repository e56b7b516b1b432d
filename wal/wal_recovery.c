/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the steps of recovery, applies the local WAL's recovery modes, and reports the outcome. */
#include "wal/wal_recovery.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "wal/wal_directory.h"
#include "wal/wal_mutation.h"
#include "wal/wal_position_file.h"
#include "wal/wal_settle.h"

const char *const wal_recovery_mode_names[] = {
    [WAL_TOLERATE_CORRUPTED_TAIL_RECORDS] = "tolerate_corrupted_tail_records",
    [WAL_ABSOLUTE_CONSISTENCY] = "absolute_consistency",
    [WAL_POINT_IN_TIME_RECOVERY] = "point_in_time_recovery",
    [WAL_SKIP_ANY_CORRUPTED_RECORDS] = "skip_any_corrupted_records",
    NULL,
};

struct recovery {
    struct wal *w;
    const struct wal_options *options;
    struct wal_report *report;
    struct wal_directory directory;
    struct wal_side_list sides;
    struct wal_reader reader;
    struct wal_replay replay;
    struct wal_scan_end end; /* how the last scanned segment ends */
    struct buf identifiers;  /* rebuilt identifiers of the last segment */
    uint64_t segment;        /* the segment being scanned */
    uint64_t began_us;       /* when the replay began */
    uint64_t said_us;        /* when progress was last logged */
    bool set_aside;          /* the damaged segments were copied to lost/ */
    bool last_incomplete;    /* the last segment's file is missing or short */
    uint64_t segment_short;  /* the first segment whose file is missing or short; 0: none */
    uint64_t segment_known;  /* the last segment with an intact record header */
    uint64_t sequence_known;
    uint64_t lsn_durable;
    uint64_t commit;
};

static const char *lsn(uint64_t value, char *dst)
{
    CHECK(dst != NULL);
    return wal_lsn_text(value, dst);
}

/* --- state: the durable position --- */

static enum err_code start_reader(struct recovery *r, uint64_t segment, struct err *e)
{
    CHECK(segment >= r->w->set.first);
    CHECK(segment <= wal_set_last(&r->w->set));
    struct file *file = NULL;
    if (wal_set_at(&r->w->set, segment)->present &&
        wal_set_file(&r->w->set, segment, &file, e) != ERR_OK) {
        return err_wrap(e, "log %s", r->w->dir);
    }
    return wal_reader_start(&r->reader, file, r->w->layout.segment_size, e);
}

/* A segment's header is synced before the extent includes the segment. An all-zero header was
 * therefore lost, and its records may be too. The caller then treats the first slot as durable,
 * so that zeros there do not pass for the log's end. That LSN is stored only if recovery accepts
 * the log, because an operator may still restore the file. */
static bool header_is_zero(struct wal_reader *reader)
{
    CHECK(reader->window != NULL);
    CHECK(reader->size > WAL_SEGMENT_HEADER_SIZE);
    const uint8_t *header = wal_reader_at(reader, 0, WAL_SEGMENT_HEADER_SIZE);
    return bytes_is_zero(bytes_of(header, WAL_SEGMENT_HEADER_SIZE));
}

/* 'stated' is the durable LSN according to the position record. */
static enum err_code find_durable(struct recovery *r, uint64_t stated, struct err *e)
{
    CHECK(r->lsn_durable == 0);
    CHECK(r->w->set.count > 0);
    struct wal_writer *writer = &r->w->writer;
    uint64_t last = wal_set_last(&r->w->set);
    enum err_code code = start_reader(r, last, e);
    if (code != ERR_OK) {
        return code;
    }
    /* All earlier segments were synced before the extent included the last one. */
    r->lsn_durable = wal_lsn_of(&r->w->layout, last, 0);
    if (writer->extent.lsn_durable > r->lsn_durable) {
        r->lsn_durable = writer->extent.lsn_durable;
    }
    if (stated > r->lsn_durable) {
        r->lsn_durable = stated;
    }
    const struct wal_scan scan = {.layout = r->w->layout, .segment = last, .reader = &r->reader};
    wal_scan_statements(&scan, &r->lsn_durable, &r->commit);
    writer->lsn_durable = r->lsn_durable;
    uint64_t first = wal_lsn_first(&r->w->layout, last) + WAL_RECORD_ALIGNMENT;
    if (header_is_zero(&r->reader) && r->lsn_durable < first) {
        r->lsn_durable = first;
    }
    return ERR_OK;
}

static enum err_code state_durable(struct recovery *r, struct err *e)
{
    CHECK(r->lsn_durable == 0);
    CHECK(r->w->set.count > 0);
    const struct wal_position_file *position = r->w->position;
    uint64_t synced = position != NULL ? wal_position_file_end(position).lsn : 0;
    enum err_code code = find_durable(r, wal_tail_lsn_stated(r->w, synced), e);
    if (code != ERR_OK || WAL_MUTATED(EXTENT_DURABLE)) {
        return code;
    }
    return wal_writer_state_durable(&r->w->writer, e);
}

/* --- replay --- */

static void keep_identifier(struct recovery *r, const struct wal_found *found)
{
    CHECK(wal_lsn_segment(&r->w->layout, found->lsn) == r->segment);
    CHECK(found->verdict <= WAL_UNKNOWN);
    if (r->segment != wal_set_last(&r->w->set) || found->verdict == WAL_UNKNOWN) {
        return;
    }
    size_t max = (size_t)wal_segment_identifiers_max(r->w->layout.segment_size);
    if (r->identifiers.size >= max * WAL_IDENTIFIER_SIZE) {
        return;
    }
    struct wal_record record = found->record;
    record.lsn = found->lsn;
    const struct wal_identifier id = wal_identifier_of(&record, r->w->layout.segment_size);
    wal_identifier_encode(&id, wal_identifier_seed(r->segment, r->w->layout.log_key),
                          buf_extend(&r->identifiers, WAL_IDENTIFIER_SIZE));
}

static void log_slot(const struct recovery *r, const struct wal_found *found)
{
    CHECK(found->verdict <= WAL_UNKNOWN);
    CHECK(found->lsn != 0);
    char position[WAL_LSN_TEXT_SIZE];
    if (found->verdict == WAL_DAMAGED) {
        log_warn(r->w->log, "wal", "slot-damaged",
                 "dir=%s lsn=%s kind=%s index=%" PRIu64 " term=%" PRIu64 " size=%" PRIu32,
                 r->w->dir, lsn(found->lsn, position), wal_record_type_name(found->record.type),
                 found->record.index, found->record.term, found->record.size);
    } else if (found->verdict == WAL_UNKNOWN) {
        log_warn(r->w->log, "wal", "slot-unknown", "dir=%s lsn=%s", r->w->dir,
                 lsn(found->lsn, position));
    }
}

static void visit_slot(void *context, const struct wal_found *found)
{
    CHECK(context != NULL);
    CHECK(found->verdict <= WAL_UNKNOWN);
    struct recovery *r = context;
    wal_replay_slot(&r->replay, found);
    if (found->by_header) {
        r->segment_known = r->segment;
        r->sequence_known = found->record.sequence;
    }
    if (found->verdict != WAL_UNKNOWN) {
        r->w->lsn_known_last = found->lsn;
    }
    keep_identifier(r, found);
    log_slot(r, found);
}

/* Reports progress to the callback, and logs it at most once a second. */
static void say_progress(struct recovery *r)
{
    CHECK(r->began_us <= r->said_us);
    CHECK(r->segment >= r->w->set.first);
    enum { SECOND_US = 1000 * 1000, MS_US = 1000 };
    const struct wal *w = r->w;
    uint64_t done = r->segment - w->set.first;
    uint64_t left = wal_set_last(&w->set) - r->segment + 1;
    if (r->options->progress != NULL) {
        r->options->progress(r->options->context, wal_lsn_of(&w->layout, r->segment, 0),
                             done * w->layout.segment_size, left * w->layout.segment_size);
    }
    uint64_t now = io_monotonic_us(w->io);
    if (now < r->said_us + SECOND_US) {
        return;
    }
    r->said_us = now;
    uint64_t us = now - r->began_us;
    char position[WAL_LSN_TEXT_SIZE];
    log_info(w->log, "wal", "analysis",
             "dir=%s lsn=%s bytes_left=%" PRIu64 " bytes_per_second=%" PRIu64
             " remaining_ms=%" PRIu64,
             w->dir, lsn(wal_lsn_of(&w->layout, r->segment, 0), position),
             left * w->layout.segment_size, done * w->layout.segment_size * MS_US / (us / MS_US),
             done == 0 ? 0 : us * left / done / MS_US);
}

static void ignore_slot(void *context, const struct wal_found *found)
{
    CHECK(context != NULL);
    CHECK(found != NULL);
}

/* After a failed sync, the page cache may hold data that the disk lacks. Rereading a corrupt
 * slot evicts its page, which could destroy a neighbouring slot that was already accepted as
 * intact. A segment that may have unsynced data therefore gets a trial scan. If that finds
 * corruption, the whole segment is evicted and read from the disk. */
static enum err_code trust_no_cache(struct recovery *r, const struct wal_scan *scan, struct err *e)
{
    CHECK(r->reader.file != NULL);
    CHECK(scan->segment == r->segment);
    if (scan->followed && !wal_set_at(&r->w->set, scan->segment)->side) {
        return ERR_OK;
    }
    struct wal_scan look = *scan;
    struct wal_scan_end end;
    look.visit = ignore_slot;
    wal_scan_segment(&look, &end);
    if (wal_reader_had_doubts(&r->reader)) {
        file_forget(r->reader.file, 0, r->reader.size);
    }
    return start_reader(r, scan->segment, e);
}

static enum err_code replay_segment(struct recovery *r, uint64_t segment, struct err *e)
{
    CHECK(r->lsn_durable >= wal_lsn_of(&r->w->layout, wal_set_last(&r->w->set), 0));
    CHECK(segment > r->segment);
    struct wal *w = r->w;
    r->segment = segment;
    say_progress(r);
    enum err_code code = start_reader(r, segment, e);
    if (code != ERR_OK) {
        return code;
    }
    if (!wal_set_at(&w->set, segment)->present || !wal_reader_complete(&r->reader)) {
        r->report->segments_missing++;
        r->segment_short = r->segment_short != 0 ? r->segment_short : segment;
        r->last_incomplete = segment == wal_set_last(&w->set);
        log_warn(w->log, "wal", "segment-missing", "dir=%s segment=%" PRIu64 " size=%" PRIu64,
                 w->dir, segment, r->reader.file_size);
    }
    if (r->reader.file == NULL && WAL_MUTATED(MISSING_IS_EMPTY)) {
        return ERR_OK;
    }
    if (r->reader.file == NULL) {
        const struct wal_found unknown = {.verdict = WAL_UNKNOWN,
                                          .lsn = wal_lsn_first(&w->layout, segment)};
        visit_slot(r, &unknown);
        r->end = (struct wal_scan_end){.unknown = true};
        return ERR_OK;
    }
    const struct wal_scan scan = {
        .layout = w->layout,
        .segment = segment,
        .followed = segment < wal_set_last(&w->set),
        .lsn_durable = r->lsn_durable,
        .reader = &r->reader,
        .visit = visit_slot,
        .context = r,
    };
    code = trust_no_cache(r, &scan, e);
    if (code != ERR_OK) {
        return code;
    }
    wal_scan_segment(&scan, &r->end);
    if (r->end.newer) {
        return err_set(e, ERR_UNSUPPORTED,
                       "log %s: segment %" PRIu64
                       " has a record of a newer program at offset %" PRIu64,
                       w->dir, segment, r->end.offset);
    }
    return ERR_OK;
}

static enum err_code replay_all(struct recovery *r, struct err *e)
{
    CHECK(r->sides.count == 0);
    CHECK(r->w->table.count == 0);
    struct wal *w = r->w;
    enum err_code code = wal_directory_load_sides(&r->directory, w, &r->sides, e);
    if (code != ERR_OK) {
        return code;
    }
    wal_replay_init(&r->replay, &w->layout, w->role == WAL_LOCAL, &w->table, &w->writer.extent);
    if (w->role == WAL_RAFT) {
        wal_replay_sides(&r->replay, &r->sides);
    }
    r->began_us = io_monotonic_us(w->io);
    r->said_us = r->began_us;
    for (uint64_t segment = w->set.first; segment <= wal_set_last(&w->set); segment++) {
        code = replay_segment(r, segment, e);
        if (code != ERR_OK) {
            return code;
        }
    }
    wal_replay_end(&r->replay);
    return ERR_OK;
}

/* --- decide: the local WAL's recovery modes --- */

static void segment_name(const struct wal *w, uint64_t position, char dst[WAL_SEGMENT_NAME_SIZE])
{
    CHECK(position != 0);
    CHECK(w->set.count > 0);
    uint64_t segment = wal_lsn_segment(&w->layout, position);
    uint32_t timeline = segment >= w->set.first && segment <= wal_set_last(&w->set)
                            ? wal_set_at(&w->set, segment)->timeline
                            : w->writer.timeline;
    wal_segment_name(&w->layout, timeline, segment, dst);
}

static enum err_code refuse_position(const struct recovery *r, uint64_t position, const char *what,
                                     struct err *e)
{
    CHECK(position != 0);
    CHECK(what != NULL);
    const struct wal *w = r->w;
    char name[WAL_SEGMENT_NAME_SIZE];
    char text[WAL_LSN_TEXT_SIZE];
    segment_name(w, position, name);
    return err_set(e, ERR_CORRUPT,
                   "log %s: segment %s, offset %" PRIu64 " (LSN %s): %s; the recovery mode refuses "
                   "to open it",
                   w->dir, name, wal_lsn_offset(&w->layout, position), lsn(position, text), what);
}

/* Whether the loss is at the log's tail. It must lie in or after the last segment with records,
 * no intact entry may follow, and the last file must be complete. A crash in answer_loss() can
 * leave a last segment without records. */
static bool at_the_end(const struct recovery *r, const struct wal_first_loss *loss)
{
    CHECK(loss->lsn != 0);
    CHECK(loss->found);
    return loss->entries_after == 0 && !r->last_incomplete &&
           wal_lsn_segment(&r->w->layout, loss->lsn) >= r->replay.segment_last_seen;
}

/* Whether a crash cannot explain the loss. It can only tear what was written after the last sync,
 * and it leaves every segment at its full size. */
static bool was_synced(const struct recovery *r, const struct wal_first_loss *loss)
{
    CHECK(loss->lsn != 0);
    CHECK(loss->found);
    return loss->lsn < r->lsn_durable || r->last_incomplete ||
           loss->lsn < wal_lsn_first(&r->w->layout, wal_set_last(&r->w->set));
}

static enum err_code refuse_synced(const struct recovery *r, const struct wal_first_loss *loss,
                                   struct err *e)
{
    CHECK(loss->lsn != 0);
    CHECK(loss->found);
    const struct wal *w = r->w;
    char name[WAL_SEGMENT_NAME_SIZE];
    segment_name(w, loss->lsn, name);
    uint64_t segment = wal_lsn_segment(&w->layout, loss->lsn);
    bool is_missing = segment < w->set.first || segment > wal_set_last(&w->set) ||
                      !wal_set_at(&w->set, segment)->present;
    const char *cause = is_missing                    ? "is missing"
                        : segment == r->segment_short ? "is too short"
                                                      : "is corrupt";
    return err_set(e, ERR_CORRUPT,
                   "log %s: segment %s %s, so synced writes after entry %" PRIu64
                   " are lost (offset %" PRIu64 "); nothing was changed; put the log's files back, "
                   "restore a backup, or accept the loss with --recovery-mode "
                   "point_in_time_recovery (drops %" PRIu64 " intact later entries too) or "
                   "skip_any_corrupted_records",
                   w->dir, name, cause, loss->index_kept, wal_lsn_offset(&w->layout, loss->lsn),
                   loss->entries_after);
}

static enum err_code decide(struct recovery *r, struct err *e)
{
    CHECK(r->replay.table == &r->w->table);
    CHECK(r->segment == wal_set_last(&r->w->set));
    const struct wal_first_loss *loss = &r->replay.first_loss;
    struct wal *w = r->w;
    if (w->role != WAL_LOCAL) {
        return ERR_OK;
    }
    if (loss->found && loss->index_kept < r->options->index_covered) {
        return refuse_position(r, loss->lsn, "damaged below the checkpoint", e);
    }
    if (loss->found && r->options->keeps_synced && was_synced(r, loss)) {
        return refuse_synced(r, loss, e);
    }
    r->report->loss_found = loss->found;
    r->report->lsn_lost = loss->lsn;
    r->report->index_kept = loss->index_kept;
    switch (w->recovery_mode) {
    case WAL_ABSOLUTE_CONSISTENCY:
        if (loss->found) {
            return refuse_position(r, loss->lsn, "damaged", e);
        }
        if (r->directory.headers_bad > 0) {
            return refuse_position(r, wal_lsn_of(&w->layout, r->directory.header_bad_first, 0),
                                   "a damaged segment header", e);
        }
        if (r->end.torn) {
            return refuse_position(r, wal_lsn_of(&w->layout, wal_set_last(&w->set), r->end.offset),
                                   "an incomplete record", e);
        }
        return ERR_OK;
    case WAL_TOLERATE_CORRUPTED_TAIL_RECORDS:
        if (loss->found && !at_the_end(r, loss)) {
            return refuse_position(r, loss->lsn, "damaged, and not at the end of the log", e);
        }
        break;
    case WAL_POINT_IN_TIME_RECOVERY:
        break;
    case WAL_SKIP_ANY_CORRUPTED_RECORDS:
        if (loss->found) {
            (void)wal_table_remove_holes(&w->table);
        }
        return ERR_OK;
    }
    if (loss->found) {
        wal_table_drop(&w->table, loss->index_kept + 1);
        r->report->stopped_at_damage = true;
        r->report->records_dropped = loss->entries_after;
        r->report->index_dropped_first = loss->index_after_first;
        r->report->index_dropped_last = loss->index_after_last;
    }
    return ERR_OK;
}

/* Returns the disk space that copies in lost/ must leave free. If this WAL only duplicates
 * another log, the node's needs come first: the next segment of each log, and parts for the rows
 * in memory. */
static uint64_t margin_of_copies(const struct recovery *r)
{
    CHECK(r->w->role == WAL_LOCAL);
    CHECK(r->w->layout.segment_size > 0);
    const uint64_t rows = 1024 * (uint64_t)LIMIT_MIB;
    return r->options->copy ? rows + 2 * r->w->layout.segment_size : 0;
}

/* Makes the recovery mode's decision permanent (safety-rules.md A9). Copies the affected
 * segments to lost/, then writes a DROP record in a new segment on the next timeline. */
static enum err_code answer_loss(struct recovery *r, struct err *e)
{
    CHECK(r->w->role == WAL_LOCAL);
    CHECK(r->replay.first_loss.found);
    struct wal *w = r->w;
    struct wal_writer *writer = &w->writer;
    uint64_t first = wal_lsn_segment(&w->layout, r->replay.first_loss.lsn);
    if (WAL_MUTATED(NO_ANSWER)) {
        return ERR_OK;
    }
    enum err_code code = wal_directory_set_aside(w, first, margin_of_copies(r), e);
    r->set_aside = code == ERR_OK;
    if (code != ERR_OK && (code != ERR_NO_SPACE || !r->options->copy)) {
        return code;
    }
    struct wal_draft drop = {.record = {.type = WAL_RECORD_DROP,
                                        .index = w->table.last + 1,
                                        .term = r->replay.first_loss.lsn,
                                        .before = w->table.last}};
    writer->timeline++;
    writer->sealed = true;
    writer->index_last = w->table.last;
    code = wal_writer_reserve(writer, &drop, 1, e);
    if (code == ERR_NO_SPACE && r->options->copy) {
        return ERR_OK; /* the next record's 'before' field will imply the DROP */
    }
    if (code == ERR_OK) {
        code = wal_writer_append(writer, &drop, 1, e);
    }
    if (code == ERR_OK) {
        code = wal_writer_sync(writer, e);
    }
    return code;
}

/* --- settle and go on --- */

/* Returns an upper bound on the sequence numbers used so far, including those of lost records. */
static uint64_t sequence_last(const struct recovery *r)
{
    CHECK(r->segment_known <= wal_set_last(&r->w->set));
    CHECK(r->w->set.count > 0);
    const struct wal *w = r->w;
    uint64_t least = w->writer.extent.sequence_last;
    if (r->replay.sequence != 0) {
        return r->replay.sequence > least ? r->replay.sequence : least;
    }
    uint64_t known = r->sequence_known > least ? r->sequence_known : least;
    if (r->replay.records_unknown == 0) {
        return known;
    }
    uint64_t from = r->segment_known != 0 ? r->segment_known : w->set.first;
    return known +
           (wal_set_last(&w->set) - from + 1) * (w->layout.segment_size / WAL_RECORD_HEADER_SIZE);
}

/* Whether the log's end is lost. Either the last slot is unknown, or the extent has revealed a
 * loss, which is then recorded at offset 0 of a segment. */
static bool end_is_lost(const struct recovery *r)
{
    CHECK(r->w->set.count > 0);
    CHECK(!r->replay.pending || r->replay.lsn_pending != 0);
    return r->end.unknown ||
           (r->replay.pending && wal_lsn_offset(&r->w->layout, r->replay.lsn_pending) == 0);
}

static enum err_code settle_last(struct recovery *r, struct err *e)
{
    CHECK(r->lsn_durable >= wal_lsn_of(&r->w->layout, wal_set_last(&r->w->set), 0));
    CHECK(r->identifiers.size % WAL_IDENTIFIER_SIZE == 0);
    struct wal *w = r->w;
    uint64_t last = wal_set_last(&w->set);
    struct file *file;
    if (!wal_set_at(&w->set, last)->present) {
        return ERR_OK;
    }
    enum err_code code = wal_set_file(&w->set, last, &file, e);
    if (code != ERR_OK) {
        return code;
    }
    uint64_t records = wal_segment_records_at(w->layout.segment_size);
    uint64_t from = r->lsn_durable - wal_lsn_of(&w->layout, last, 0);
    const struct wal_settle s = {
        .file = file,
        .segment = last,
        .from = from > records ? from : records,
        .end = r->end.offset,
        .end_unknown = r->end.unknown,
        .end_lost = end_is_lost(r),
        .identifiers = r->identifiers.data,
        .identifier_count = (uint32_t)(r->identifiers.size / WAL_IDENTIFIER_SIZE),
    };
    return wal_settle_segment(&w->writer, &s, e);
}

static enum err_code settle(struct recovery *r, struct err *e)
{
    CHECK(r->segment == wal_set_last(&r->w->set));
    CHECK(r->lsn_durable != 0);
    struct wal_writer *writer = &r->w->writer;
    enum err_code code = ERR_OK;
    if (r->lsn_durable > writer->lsn_durable) { /* raised because of header_is_zero() */
        writer->lsn_durable = r->lsn_durable;
        code = wal_writer_state_durable(writer, e);
    }
    if (code == ERR_OK) {
        code = wal_directory_settle_sides(r->w, e);
    }
    if (code == ERR_OK) {
        code = settle_last(r, e);
    }
    /* Rewrite the segment headers last, as a lost header may be the only evidence of lost
     * records. */
    return code == ERR_OK ? wal_directory_settle_headers(&r->directory, r->w, e) : code;
}

static enum err_code resume_writing(struct recovery *r, struct err *e)
{
    CHECK(r->w->set.count > 0);
    CHECK(!r->w->writer.broken);
    struct wal *w = r->w;
    struct wal_writer *writer = &w->writer;
    writer->sealed = end_is_lost(r);
    writer->offset = writer->sealed ? w->layout.segment_size : r->end.offset;
    writer->sequence = sequence_last(r);
    writer->commit = r->replay.commit > r->commit ? r->replay.commit : r->commit;
    w->end_unknown = w->role == WAL_RAFT && r->replay.pending;
    w->segment_unknown = r->replay.segment_pending;
    w->lost = r->replay.lost;
    w->lost_count = r->replay.lost_count;
    r->replay.lost = NULL;
    wal_note_end(w);
    if (w->role == WAL_LOCAL) {
        bool any = r->replay.sequence != 0;
        uint64_t seen = any ? r->replay.index_seen : writer->extent.index_last;
        /* The recovery mode may have dropped the last entry seen, which frees its index. */
        writer->index_last = seen < w->table.last ? seen : w->table.last;
    }
    if (!writer->sealed) {
        writer->lsn_durable = wal_writer_lsn_end(writer);
        enum err_code code = wal_writer_state_durable(writer, e);
        if (code != ERR_OK) {
            return code;
        }
    }
    if (r->replay.first_loss.found) {
        return answer_loss(r, e);
    }
    return ERR_OK;
}

static void fill_report(struct recovery *r)
{
    CHECK(r->w->set.count > 0);
    CHECK(r->replay.table == &r->w->table);
    struct wal *w = r->w;
    struct wal_report *report = r->report;
    bool kept_behind = report->loss_found && wal_index_last(w) > report->index_kept;
    report->index_gaps = kept_behind ? wal_index_last(w) : r->replay.index_gaps;
    report->lsn_first = wal_lsn_first(&w->layout, w->set.first);
    report->lsn_end = wal_writer_lsn_end(&w->writer);
    report->lsn_durable = r->lsn_durable;
    report->records_whole = r->replay.records_whole;
    report->records_torn = r->end.torn ? r->end.torn_records : 0;
    report->bytes_torn = r->end.torn ? r->end.torn_bytes : 0;
    report->records_damaged = r->replay.records_damaged;
    report->records_unknown = r->replay.records_unknown;
    report->segments = (unsigned)w->set.count;
    report->segment_first = w->set.first;
    report->commit_stated = w->writer.commit;
}

static void log_report(const struct recovery *r)
{
    CHECK(r->report->lsn_first != 0);
    char first[WAL_LSN_TEXT_SIZE];
    char end[WAL_LSN_TEXT_SIZE];
    const struct wal_report *p = r->report;
    enum log_level level =
        p->records_damaged + p->records_unknown + p->segments_missing > 0 ? LOG_WARN : LOG_INFO;
    log_line(r->w->log, level, "wal", "opened",
             "dir=%s first=%s end=%s index_first=%" PRIu64 " index_last=%" PRIu64 " whole=%" PRIu64
             " torn=%" PRIu64 " damaged=%" PRIu64 " unknown=%" PRIu64 " dropped=%" PRIu64
             " missing=%u",
             r->w->dir, lsn(p->lsn_first, first), lsn(p->lsn_end, end), wal_index_first(r->w),
             wal_index_last(r->w), p->records_whole, p->records_torn, p->records_damaged,
             p->records_unknown, p->records_dropped, p->segments_missing);
}

/* Logs what the recovery mode has dropped, so that no loss is silent. */
static void log_decision(const struct recovery *r)
{
    CHECK(r->w->role == WAL_LOCAL);
    CHECK(r->report->loss_found);
    const struct wal_report *p = r->report;
    char name[WAL_SEGMENT_NAME_SIZE];
    char position[WAL_LSN_TEXT_SIZE];
    segment_name(r->w, p->lsn_lost, name);
    log_warn(r->w->log, "wal", "recovery-mode-decided",
             "dir=%s mode=%s segment=%s offset=%" PRIu64 " lsn=%s index_kept=%" PRIu64
             " index_last=%" PRIu64 " dropped=%" PRIu64 " dropped_first=%" PRIu64
             " dropped_last=%" PRIu64 " set_aside=%s",
             r->w->dir, wal_recovery_mode_names[r->w->recovery_mode], name,
             wal_lsn_offset(&r->w->layout, p->lsn_lost), lsn(p->lsn_lost, position), p->index_kept,
             wal_index_last(r->w), p->records_dropped, p->index_dropped_first,
             p->index_dropped_last, r->set_aside ? "lost" : "no");
}

static enum err_code recover(struct recovery *r, struct err *e)
{
    CHECK(r->w != NULL && r->options != NULL);
    CHECK(r->report != NULL);
    enum err_code code = wal_directory_find(&r->directory, r->w, r->options, e);
    if (code == ERR_OK) {
        r->report->segments_missing += r->directory.headers_bad;
        code = state_durable(r, e);
    }
    if (code == ERR_OK) {
        code = replay_all(r, e);
    }
    if (code == ERR_OK) {
        code = decide(r, e);
    }
    if (code == ERR_OK && r->report->loss_found && r->options->loss_accepted != NULL) {
        code = r->options->loss_accepted(r->options->context, r->report, e);
    }
    if (code == ERR_OK) {
        code = settle(r, e);
    }
    if (code == ERR_OK) {
        code = resume_writing(r, e);
    }
    if (code == ERR_OK) {
        wal_holes_rebuild(&r->w->holes, &r->w->table);
        code = wal_copies_collect(r->w, &r->sides, e);
    }
    if (code == ERR_OK) {
        fill_report(r);
        log_report(r);
        if (r->report->loss_found) {
            log_decision(r);
        }
    }
    return code;
}

static void release(struct recovery *r)
{
    CHECK(r->w != NULL);
    CHECK(r->identifiers.size % WAL_IDENTIFIER_SIZE == 0);
    wal_reader_deinit(&r->reader);
    wal_replay_deinit(&r->replay);
    wal_side_list_deinit(&r->sides);
    wal_directory_deinit(&r->directory);
    buf_deinit(&r->identifiers);
}

enum err_code wal_recover(struct wal *w, const struct wal_options *options,
                          struct wal_report *report, struct err *e)
{
    CHECK(options->io != NULL && report != NULL);
    CHECK(w->set.count == 0);
    CHECK(w->table.count == 0);
    struct recovery r = {.w = w, .options = options, .report = report};
    *report = (struct wal_report){0};
    wal_reader_init(&r.reader);
    enum err_code code = recover(&r, e);
    release(&r);
    return code;
}

enum err_code wal_recovery_check(struct wal *w, const struct wal_options *options,
                                 uint64_t lsn_synced, struct wal_checked *out, struct err *e)
{
    CHECK(w->set.count == 0);
    CHECK(w->table.count == 0);
    struct wal_report report = {0};
    struct recovery r = {.w = w, .options = options, .report = &report};
    wal_reader_init(&r.reader);
    enum err_code code = wal_directory_read(&r.directory, w, options, e);
    if (code == ERR_OK) {
        code = find_durable(&r, wal_tail_lsn_stated(w, lsn_synced), e);
    }
    if (code == ERR_OK) {
        code = replay_all(&r, e);
    }
    if (code == ERR_OK) {
        code = decide(&r, e);
    }
    *out = (struct wal_checked){.index_last = w->table.last, .loss_found = report.loss_found};
    release(&r);
    return code;
}
