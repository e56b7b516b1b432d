/* SPDX-License-Identifier: Apache-2.0 */
/* Replays archive files on top of a backup for a point-in-time restore, across timelines if
 * needed. */
#include "node/archive/archive_replay.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/lsn.h"
#include "base/text/utc_text.h"
#include "node/cluster/clock_guard.h"
#include "proto/cluster_version.h"
#include "tsdb/state/archive_state.h"
#include "tsdb/state/clock_state.h"
#include "wal/wal.h"

struct replay {
    const struct archive_replay_options *options;
    struct salvage *salvage;
    struct tsdb *db;
    struct archive_reader reader;
    struct archive_header wanted; /* cluster, timeline and number of the next file */
    char name[ARCHIVE_NAME_SIZE];
    uint64_t number_first;
    /* The number of the last file of the backup's timeline whose name has no cluster id. 0 if the
     * backup is below cluster version 3. */
    uint64_t plain_last;
    struct archive_history history;
    size_t followed_count; /* how many timelines of history.way have been entered */
    uint64_t index;        /* the history is known up to this entry */
    uint32_t chain;        /* the chained checksum at entry 'index' */
    uint64_t time_us;      /* the commit time of entry 'index' */
    uint64_t next_index;   /* the first entry past the target; 0: none was read */
    uint64_t next_time_us;
    bool time_falls; /* a later entry has a commit time before next_time_us */
    bool reached;
    bool state_failed; /* the error came from applying an entry, not from the file */
    struct archive_replay_progress progress;
};

static const char *const target_flags[] = {
    [RESTORE_TO_TIME] = "--target-time",
    [RESTORE_TO_NAME] = "--target-name",
    [RESTORE_TO_XID] = "--target-xid",
    [RESTORE_TO_LSN] = "--target-lsn",
};

static const char *print_time(uint64_t time_us, char dst[ARCHIVE_REPLAY_TIME_SIZE])
{
    char text[UTC_TEXT_SIZE];
    const char *clock = strchr(utc_text_print((int64_t)time_us, 6, text), 'T');
    (void)snprintf(dst, ARCHIVE_REPLAY_TIME_SIZE, "%.*s %.15s+00", (int)(clock - text), text,
                   clock + 1);
    return dst;
}

/* Returns the timeline to follow next, or NULL if the current one is the last. */
static const struct archive_timeline *next_timeline(const struct replay *r)
{
    return r->followed_count < r->history.way_count ? &r->history.way[r->followed_count] : NULL;
}

static bool is_at_origin(const struct replay *r)
{
    return next_timeline(r) != NULL && r->index >= next_timeline(r)->origin.index;
}

/* --- records --- */

static bool is_past_target(const struct restore_target *t, const struct archive_record *record)
{
    return (t->kind == RESTORE_TO_LSN && record->index > t->number) ||
           (t->kind == RESTORE_TO_TIME && commit_time_of_entry(record->payload) > t->number);
}

static bool is_target(const struct restore_target *t, const struct archive_record *record,
                      const struct tsdb_results *results)
{
    if (t->kind == RESTORE_TO_NAME) {
        return bytes_equal(archive_point_of_entry(record->payload), bytes_str(t->text)) &&
               results->count == 1 && results->items[0].code == ERR_OK;
    }
    for (size_t i = 0; t->kind == RESTORE_TO_XID && i < results->count; i++) {
        if (results->items[i].transaction_id == t->number) {
            return true;
        }
    }
    return t->kind == RESTORE_TO_LSN && record->index == t->number;
}

static void note_later_time(struct replay *r, uint64_t index, uint64_t time_us)
{
    r->time_falls |= index > r->next_index && time_us != 0 && time_us < r->next_time_us;
}

static enum err_code take_record(struct replay *r, const struct archive_record *record,
                                 uint32_t chain_before, struct err *e)
{
    if (r->reached) {
        note_later_time(r, record->index, commit_time_of_entry(record->payload));
    }
    if (r->reached || is_at_origin(r) || record->index <= r->index) {
        return ERR_OK;
    }
    if (chain_before != r->chain) {
        return err_set(e, ERR_INVALID,
                       "its entry %" PRIu64 " continues another history than the backup's",
                       record->index);
    }
    r->reached = is_past_target(&r->options->target, record);
    if (r->reached) {
        r->next_index = record->index;
        r->next_time_us = commit_time_of_entry(record->payload);
        return ERR_OK;
    }
    const struct wal_entry entry = {
        .index = record->index, .term = record->term, .payload = record->payload};
    const struct tsdb_results *results = NULL;
    enum err_code code = salvage_apply(r->salvage, &entry, &results, e);
    r->state_failed = code != ERR_OK;
    r->index = record->index;
    r->chain = r->reader.seen.chain;
    r->time_us = commit_time_of_entry(record->payload);
    r->reached = code == ERR_OK && is_target(&r->options->target, record, results);
    return code;
}

/* --- files --- */

static enum err_code check_header(const struct replay *r, struct err *e)
{
    const struct archive_header *h = &r->reader.header;
    char name[ARCHIVE_NAME_SIZE];
    if (h->cluster_id != r->wanted.cluster_id) {
        return err_set(e, ERR_INVALID,
                       "it is of cluster %016" PRIx64 ", and the backup of cluster %016" PRIx64,
                       h->cluster_id, r->wanted.cluster_id);
    }
    if (strcmp(archive_name(h, name), r->name) != 0) {
        return err_set(e, ERR_INVALID, "it is a copy of %s", name);
    }
    if (h->range.index_first > r->index + 1) {
        return err_set(e, ERR_INVALID,
                       "it begins at entry %" PRIu64 ", which leaves a gap after entry %" PRIu64
                       "; use a backup that was made while archive_mode was on",
                       h->range.index_first, r->index);
    }
    return ERR_OK;
}

static enum err_code read_file(void *context, uint64_t offset, void *dst, size_t size, size_t *got,
                               struct err *e)
{
    return file_read_at(context, offset, dst, size, got, e);
}

static enum err_code replay_copy(struct replay *r, struct file *file, struct err *e)
{
    r->reader.read = read_file;
    r->reader.context = file;
    enum err_code code = archive_reader_start(&r->reader, e);
    if (code == ERR_OK) {
        code = check_header(r, e);
    }
    for (bool more = true; code == ERR_OK && more;) {
        struct archive_record record;
        uint32_t chain_before = r->reader.seen.chain;
        code = archive_reader_next(&r->reader, &record, &more, e);
        if (code == ERR_OK && more) {
            code = take_record(r, &record, chain_before, e);
        }
    }
    return code;
}

/* Replays the next file, trying each archive location in turn. ERR_NOT_FOUND: no location has the
 * file. */
static enum err_code replay_file(struct replay *r, struct err *e)
{
    const struct archive_shelf *shelf = &r->options->shelf;
    enum err_code worst = ERR_NOT_FOUND;
    for (size_t place = 0; place < archive_shelf_places(shelf); place++) {
        struct archive_shelf_file copy;
        struct err why;
        enum err_code code = archive_shelf_open(shelf, place, r->name, &copy, &why);
        bool found = code == ERR_OK;
        if (found) {
            code = replay_copy(r, copy.file, &why);
        }
        file_close(copy.file);
        if (code == ERR_OK) {
            return ERR_OK;
        }
        if (r->state_failed) {
            return err_set(e, ERR_IO, "applying %s: %s", copy.label, why.text);
        }
        if (worst == ERR_NOT_FOUND && found) {
            worst = err_set(e, ERR_INVALID, "archive file %s %s: %s", copy.label,
                            code == ERR_CORRUPT ? "is corrupt" : "cannot be used", why.text);
        } else if (worst == ERR_NOT_FOUND) {
            worst = err_set(e, code, "%s", why.text);
        }
    }
    return worst;
}

/* Decides whether a missing next file is the regular end of the archive or an error. On entry, 'e'
 * describes the missing file. */
static enum err_code judge_end(struct replay *r, struct err *e)
{
    const struct restore_target *t = &r->options->target;
    const struct err missing = *e;
    char later[ARCHIVE_NAME_SIZE];
    char lsn[LSN_TEXT_SIZE];
    char time[ARCHIVE_REPLAY_TIME_SIZE];
    (void)lsn_print(r->index, lsn);
    (void)print_time(r->time_us, time);
    enum err_code code =
        archive_shelf_find_later(&r->options->shelf, &r->wanted, r->number_first, later, e);
    if (code != ERR_OK) {
        return code;
    }
    if (later[0] != '\0') {
        return err_set(e, ERR_NOT_FOUND,
                       "the archive has a gap: file %s is missing, although %s exists; add the "
                       "--archive that has it, use a later backup, or stop before the gap with "
                       "--target-lsn %s (%s)",
                       r->name, later, lsn, time);
    }
    if (next_timeline(r) != NULL) {
        return err_set(e, ERR_NOT_FOUND,
                       "the archive has a gap: file %s is missing, so timeline %" PRIu32
                       " ends at LSN %s (%s), before the origin of timeline %" PRIu32
                       "; add the --archive that has it, or use a later backup",
                       r->name, r->wanted.timeline, lsn, time, next_timeline(r)->number);
    }
    if (t->kind != RESTORE_TO_END) {
        return err_set(e, ERR_RANGE,
                       "%s '%s' is not in the archive after the backup: the archive ends at LSN %s "
                       "(%s), before file %s; if the cluster still runs, call pg_switch_wal() and "
                       "retry",
                       target_flags[t->kind], t->text, lsn, time, r->name);
    }
    return r->wanted.range.number > r->number_first
               ? ERR_OK
               : err_set(e, ERR_NOT_FOUND,
                         "the archive does not have %s, the first file %s (%s); to "
                         "restore only the backup, name no archive",
                         r->name, r->followed_count == 0 ? "after the backup" : "of its timeline",
                         missing.text);
}

static void note_progress(struct replay *r)
{
    r->progress.index = r->index;
    (void)print_time(r->time_us, r->progress.time);
}

static enum err_code replay_files(struct replay *r, struct err *e)
{
    for (; !r->reached && !is_at_origin(r); r->wanted.range.number++) {
        /* File names include the cluster id after the file whose entry raises the cluster version
         * to 3. */
        r->wanted.names_cluster = tsdb_cluster_version(r->db) >= CLUSTER_VERSION_3 &&
                                  r->wanted.range.number > r->plain_last;
        (void)archive_name(&r->wanted, r->name);
        enum err_code code = replay_file(r, e);
        if (code != ERR_OK) {
            return code == ERR_NOT_FOUND ? judge_end(r, e) : code;
        }
        r->progress.files++;
        r->progress.size += archive_header_size(&r->reader.header) + r->reader.header.range.size;
        note_progress(r);
        if (r->options->progress != NULL) {
            r->options->progress(r->options->context, &r->progress);
        }
    }
    return ERR_OK;
}

static enum err_code follow_timeline(struct replay *r, struct err *e)
{
    const struct archive_timeline *t = next_timeline(r);
    if (r->index != t->origin.index || r->chain != t->origin.chain) {
        return err_set(e, ERR_INVALID,
                       "timeline %" PRIu32 " continues another history than the backup's",
                       t->number);
    }
    enum err_code code = salvage_start_timeline(r->salvage, t, e);
    const struct restore_target *target = &r->options->target;
    r->followed_count++;
    r->wanted = (struct archive_header){
        .cluster_id = t->cluster_id, .timeline = t->number, .range.number = 1};
    r->number_first = 1;
    r->plain_last = 0;
    r->index = tsdb_applied_index(r->db);
    r->chain = 0;
    r->reached = target->kind == RESTORE_TO_LSN && target->number <= r->index;
    return code;
}

static enum err_code replay_timelines(struct replay *r, struct err *e)
{
    enum err_code code = replay_files(r, e);
    while (code == ERR_OK && !r->reached && next_timeline(r) != NULL) {
        code = follow_timeline(r, e);
        if (code == ERR_OK) {
            code = replay_files(r, e);
        }
    }
    return code;
}

/* Scans the headers of later files for a commit time that goes backwards. The headers suffice,
 * because each ACCEPT_CLOCK command ends a file. */
static void read_later_headers(struct replay *r)
{
    struct archive_header named = r->wanted;
    while (!r->time_falls) {
        struct archive_header h;
        struct err e;
        if (archive_shelf_read_header(&r->options->shelf, &named, &h, &e) == ERR_OK) {
            note_later_time(r, h.range.index_last, h.range.time_last_us);
            named.range.number++;
        } else if (!named.names_cluster) {
            named.names_cluster = true; /* the cluster version may have risen here */
        } else {
            return;
        }
    }
}

/* A target time is ambiguous if the commit times around it do not come from a trusted clock. */
static enum err_code check_target_time(struct replay *r, struct err *e)
{
    const struct restore_target *t = &r->options->target;
    int64_t latest_us = io_wall_us(r->options->shelf.io) + (INT64_C(1000) * CLOCK_JUMP_MS_MAX);
    const char *why = NULL;
    read_later_headers(r);
    if (r->time_falls) {
        why = "accept_clock() has lowered the commit times";
    } else if (clock_state_of(r->db).ahead_ms != 0) {
        why = "the clock was not trusted then";
    } else if ((int64_t)t->number <= latest_us && (int64_t)r->next_time_us > latest_us) {
        why = "the next commit time is in the future";
    } else {
        return ERR_OK;
    }
    char lsn[LSN_TEXT_SIZE];
    return err_set(e, ERR_RANGE,
                   "--target-time '%.40s' is ambiguous at LSN %s, because %s; choose an entry with "
                   "'tidemark archive dump', and use --target-lsn",
                   t->text, lsn_print(r->index, lsn), why);
}

static enum err_code check_start(const struct replay *r, struct err *e)
{
    const struct restore_target *t = &r->options->target;
    if (tsdb_cluster_version(r->db) < CLUSTER_VERSION_2) {
        return err_set(e, ERR_RANGE,
                       "the backup has cluster version 1, which has no archive; use a backup that "
                       "was made while archive_mode was on");
    }
    if ((t->kind == RESTORE_TO_TIME && t->number < r->time_us) ||
        (t->kind == RESTORE_TO_LSN && t->number < r->index)) {
        char lsn[LSN_TEXT_SIZE];
        char time[ARCHIVE_REPLAY_TIME_SIZE];
        return err_set(e, ERR_RANGE,
                       "%s '%s' is before the backup, which is at LSN %s (%s); use an older backup",
                       target_flags[t->kind], t->text, lsn_print(r->index, lsn),
                       print_time(r->time_us, time));
    }
    return ERR_OK;
}

enum err_code archive_replay(const struct archive_replay_options *options, struct salvage *s,
                             struct archive_timeline *next, struct buf *notes,
                             struct archive_replay_progress *out, struct err *e)
{
    struct tsdb *db = salvage_state(s);
    const struct archive_status start = archive_state_status(db);
    uint64_t number = start.open.number != 0 ? start.open.number : 1;
    struct replay r = {
        .options = options,
        .salvage = s,
        .db = db,
        .wanted = {.cluster_id = next->origin.cluster_id,
                   .timeline = start.timeline,
                   .range.number = number},
        .number_first = number,
        .plain_last = tsdb_cluster_version(db) >= CLUSTER_VERSION_3 ? start.plain_last : 0,
        .history = {.shelf = &options->shelf, .backup = next->origin},
        .index = tsdb_applied_index(db),
        .chain = start.open.chain,
        .time_us = tsdb_commit_time_us(db),
    };
    r.reached = options->target.kind == RESTORE_TO_LSN && options->target.number == r.index;
    note_progress(&r);
    struct err why;
    enum err_code code = check_start(&r, &why);
    if (code == ERR_OK) {
        code = archive_history_choose(&r.history, &options->timeline, &why);
    }
    if (code == ERR_OK) {
        code = replay_timelines(&r, &why);
    }
    if (code == ERR_OK && options->target.kind == RESTORE_TO_TIME) {
        code = check_target_time(&r, &why);
    }
    archive_history_describe(&r.history, r.followed_count, notes);
    if (code == ERR_OK && options->target.kind == RESTORE_TO_XID &&
        tsdb_cluster_version(db) < CLUSTER_VERSION_3) {
        buf_printf(notes, "note: at cluster version 2, DDL that waited for the commit may "
                          "follow the target; 'tidemark archive dump' shows it\n");
    }
    next->origin = (struct archive_origin){.timeline = r.wanted.timeline,
                                           .cluster_id = r.wanted.cluster_id,
                                           .index = r.index,
                                           .chain = r.chain};
    next->number = next->number > r.wanted.timeline ? next->number : r.wanted.timeline + 1;
    archive_history_deinit(&r.history);
    archive_reader_deinit(&r.reader);
    *out = r.progress;
    return code == ERR_OK ? ERR_OK : err_set(e, code, "%s", why.text);
}
