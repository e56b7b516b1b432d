/* SPDX-License-Identifier: Apache-2.0 */
/* Opens, preallocates and syncs the two logs of a data directory. */
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "node/disk/storage_state.h"
#include "proto/cluster_version.h"

enum {
    /* How many bytes of the next segment are zeroed between two batches. It is a multiple of the
     * batch size, so that the next segment is ready before 3/8 of the current one are used
     * (wal_rotate()). The maximum keeps a step from taking seconds. */
    PREPARE_SIZE_MIN = 1024 * 1024,
    PREPARE_SIZE_MAX = 16 * 1024 * 1024,
    PREPARE_PER_APPENDED = 4,
};

static const char *const log_names[LOG_COUNT] = {
    [STORAGE_RAFT] = "raft",
    [STORAGE_LOCAL] = "wal",
};

/* --- segment ranges: the Raft log's is in the hard state, the local WAL's in the control file
 * --- */

static enum err_code raft_extent_changed(void *context, const struct wal_extent *extent,
                                         struct err *e)
{
    struct storage *s = context;
    struct hard_state *next = mem_dup(hard_state_get(s->hard), sizeof *next);
    next->raft_extent = *extent;
    enum err_code code = hard_state_write(s->hard, next, e);
    mem_free(next);
    return code;
}

static enum err_code local_extent_changed(void *context, const struct wal_extent *extent,
                                          struct err *e)
{
    struct storage *s = context;
    struct control next = *control_get(s->control);
    next.local_extent = *extent;
    return control_write(s->control, &next, e);
}

/* --- progress of opening --- */

static uint64_t size_of(const struct storage *s, const struct wal_extent *extent)
{
    bool empty = extent->segment_last == 0;
    return empty ? 0 : (extent->segment_last - extent->segment_first + 1) * storage_segment_size(s);
}

static void put_progress(struct storage *s, bool raft, uint64_t lsn, uint64_t bytes_done,
                         uint64_t bytes_left)
{
    struct storage_progress *p = s->progress;
    if (p == NULL) {
        return; /* the log is being created, or was already read by the check */
    }
    if (p->began_us == 0) {
        p->began_us = io_monotonic_us(s->io);
    }
    p->raft = raft;
    p->lsn = lsn;
    p->bytes_done = bytes_done;
    p->bytes_left = bytes_left;
}

/* The callbacks for wal_options.progress. */
static void note_progress(void *context, uint64_t lsn, uint64_t bytes_done, uint64_t bytes_left)
{
    struct storage *s = context;
    bool raft = s->opening == STORAGE_RAFT; /* the Raft log is opened first */
    uint64_t before = raft ? 0 : size_of(s, &hard_state_get(s->hard)->raft_extent);
    uint64_t after = raft ? size_of(s, &control_get(s->control)->local_extent) : 0;
    put_progress(s, raft, lsn, before + bytes_done, bytes_left + after);
}

static void note_check_progress(void *context, uint64_t lsn, uint64_t bytes_done,
                                uint64_t bytes_left)
{
    put_progress(context, false, lsn, bytes_done, bytes_left);
}

/* --- logs --- */

/* Converts the minimum log size into a number of segments. The tiny segments of tests count as if
 * they had the smallest size that users may choose. */
static unsigned segments_min(const struct storage *s)
{
    uint64_t size = storage_segment_size(s);
    uint64_t count =
        s->log_settings.size_min / (size < LIMIT_SEGMENT_SIZE_MIN ? LIMIT_SEGMENT_SIZE_MIN : size);
    return count < UINT_MAX ? (unsigned)count : UINT_MAX - 1;
}

/* Returns the recovery mode for the local WAL. In a cluster that log is only a copy
 * (safety-rules.md D2), and replaying the Raft log rewrites it from the first loss on. Corrupt
 * records are never skipped there: the WAL is append-only, so a gap before kept records could not
 * be filled. */
static enum wal_recovery_mode recovery_mode_of(const struct storage *s,
                                               const struct control *control)
{
    enum wal_recovery_mode mode =
        s->recovery_mode >= 0 ? (enum wal_recovery_mode)s->recovery_mode : control->recovery_mode;
    bool copy = control_log(control) == CONTROL_LOG_RAFT;
    return copy && mode == WAL_SKIP_ANY_CORRUPTED_RECORDS ? WAL_POINT_IN_TIME_RECOVERY : mode;
}

/* Whether the local WAL has the only copy of its records, and no operator has chosen a recovery
 * mode (safety-rules.md A14). */
static bool keeps_synced(const struct storage *s, const struct control *control)
{
    bool is_chosen = s->recovery_mode >= 0 || control->is_point_in_time_chosen ||
                     control->recovery_mode != WAL_POINT_IN_TIME_RECOVERY;
    return control_log(control) == CONTROL_LOG_LOCAL && !is_chosen &&
           !storage_skips_rule(s, STORAGE_WEAKEN_SYNCED);
}

/* The callback for wal_options.loss_accepted. */
static enum err_code note_loss(void *context, const struct wal_report *report, struct err *e)
{
    struct storage *s = context;
    bool is_copy = control_log(control_get(s->control)) == CONTROL_LOG_RAFT;
    if (is_copy || storage_skips_rule(s, STORAGE_WEAKEN_LOSS_REPORT)) {
        return ERR_OK;
    }
    char what[STORAGE_CONTRADICTION_WHY_SIZE];
    (void)snprintf(what, sizeof what,
                   "a start has lost log records after entry %" PRIu64 ", and dropped %" PRIu64
                   " intact later ones",
                   report->index_kept, report->records_dropped);
    return storage_mark_loss(s, what, e);
}

/* Returns the local WAL's extent as if it were truncated at the checkpoint. A crash may come
 * between recording a checkpoint and truncating the log. Entries that the checkpoint covers must
 * not count as lost then (safety-rules.md A9). */
static struct wal_extent local_extent(const struct control *c)
{
    struct wal_extent extent = c->local_extent;
    if (control_log(c) == CONTROL_LOG_LOCAL && c->checkpoint_index > extent.index_cut) {
        extent.index_cut = c->checkpoint_index;
        extent.term_cut = c->checkpoint_term;
    }
    return extent;
}

/* Tries to open the local WAL including its entries below the checkpoint, which the archive may
 * need. Returns false if the caller must open it without them. Their corruption must not cost the
 * writes after them. */
static bool open_uncut(struct storage *s, const struct wal_options *options, enum err_code *code,
                       struct err *e)
{
    struct wal_options uncut = *options;
    uncut.extent = control_get(s->control)->local_extent;
    uncut.index_covered = options->extent.index_cut;
    if (options->fresh || uncut.extent.index_cut == uncut.index_covered ||
        hard_state_cluster_version(s->hard) < CLUSTER_VERSION_2) {
        return false;
    }
    struct log_state *l = &s->logs[STORAGE_LOCAL];
    *code = wal_open(&uncut, &l->wal, &l->report, e);
    return *code != ERR_CORRUPT;
}

/* The result borrows 'dir'. */
static struct wal_options options_of(struct storage *s, enum storage_log which, const char *dir,
                                     const struct hard_state *hard, const struct control *control)
{
    bool raft = which == STORAGE_RAFT;
    return (struct wal_options){
        .io = s->io,
        .log = s->log,
        .dir = dir,
        .role = raft ? WAL_RAFT : WAL_LOCAL,
        .cluster_id = hard->cluster_id,
        .directory_id = hard->directory_id,
        .timeline = control->timeline,
        .segment_size = control->segment_size,
        .recovery_mode = recovery_mode_of(s, control),
        .keeps_synced = !raft && keeps_synced(s, control),
        .copy = !raft && control_log(control) == CONTROL_LOG_RAFT,
        .extent = raft ? hard->raft_extent : local_extent(control),
        .position = s->logs[which].position,
        .sync_method = s->log_settings.sync_method[which],
        .buffer_size = s->log_settings.buffer_size,
        .segments_min = segments_min(s),
        .watched = true,
        .extent_changed = raft ? raft_extent_changed : local_extent_changed,
        .progress = note_progress,
        .loss_accepted = note_loss,
        .context = s,
    };
}

static enum err_code open_log(struct storage *s, enum storage_log which, bool fresh, struct err *e)
{
    char dir[IO_PATH_MAX];
    enum err_code code = io_join(dir, s->dir, log_names[which], e);
    if (code != ERR_OK) {
        return code;
    }
    struct wal_options options =
        options_of(s, which, dir, hard_state_get(s->hard), control_get(s->control));
    options.fresh = fresh;
    struct log_state *l = &s->logs[which];
    s->opening = which;
    if (which == STORAGE_RAFT || !open_uncut(s, &options, &code, e)) {
        code = wal_open(&options, &l->wal, &l->report, e);
    }
    return code == ERR_OK ? ERR_OK : err_wrap(e, "log %s", dir);
}

static bool is_zero_extent(const struct wal_extent *extent)
{
    return extent->segment_last == 0 && extent->segment_first == 0;
}

/* The check is the pass that waits for the disk, so it reports the progress of the whole open. */
enum err_code storage_check_local_log(struct storage *s, const struct hard_state *hard,
                                      const struct control *control, struct err *e)
{
    CHECK(control_log(control) == CONTROL_LOG_LOCAL);
    char dir[IO_PATH_MAX];
    enum err_code code = io_join(dir, s->dir, log_names[STORAGE_LOCAL], e);
    if (code != ERR_OK || is_zero_extent(&control->local_extent)) {
        return code;
    }
    struct wal_options options = options_of(s, STORAGE_LOCAL, dir, hard, control);
    options.log = NULL; /* the open logs the findings */
    options.progress = note_check_progress;
    uint64_t lsn = wal_position_record_read(s->io, s->dir, WAL_LOCAL, hard->directory_id).end.lsn;
    struct wal_checked found = {0};
    code = wal_check(&options, lsn, &found, e);
    s->progress = NULL;
    return code == ERR_OK && options.keeps_synced ? storage_check_log_end(s, control, &found, e)
                                                  : code;
}

enum err_code storage_open_logs(struct storage *s, struct err *e)
{
    const struct control *control = control_get(s->control);
    const struct hard_state *hard = hard_state_get(s->hard);
    enum err_code code = ERR_OK;
    if (hard->cluster_id != 0 && !is_zero_extent(&hard->raft_extent)) {
        code = open_log(s, STORAGE_RAFT, false, e);
    }
    if (code == ERR_OK && hard->cluster_id != 0 && !is_zero_extent(&control->local_extent)) {
        code = open_log(s, STORAGE_LOCAL, false, e);
    }
    if (s->has_outdated_log && control_log(control) == CONTROL_LOG_LOCAL) {
        s->logs[STORAGE_LOCAL].report.loss_found = true; /* new entries reuse the lost LSNs */
    }
    return code == ERR_OK ? storage_put_moment(s, e) : code;
}

/* --- on the log lane --- */

enum err_code storage_make_log(struct storage *s, enum storage_log log, uint64_t index,
                               uint64_t term, struct err *e)
{
    CHECK(s->logs[log].wal == NULL);
    enum err_code code = storage_refuse_failed(s, e);
    if (code == ERR_OK) {
        code = open_log(s, log, true, e);
    }
    if (code == ERR_OK && index > 0) {
        code = wal_reset(s->logs[log].wal, index, term, e);
    }
    return code;
}

struct wal *storage_wal(struct storage *s, enum storage_log log)
{
    return s->logs[log].wal;
}

void storage_rotate(struct storage *s, enum storage_log log)
{
    struct err e;
    if (wal_rotate(s->logs[log].wal, &e) != ERR_OK) {
        (void)storage_fail(s, &e);
    }
}

enum err_code storage_set_log_settings(struct storage *s,
                                       const struct storage_log_settings *settings, struct err *e)
{
    s->log_settings = *settings;
    for (size_t i = 0; i < LOG_COUNT; i++) {
        struct wal *w = s->logs[i].wal;
        if (w == NULL) {
            continue;
        }
        wal_set_buffer_size(w, settings->buffer_size);
        wal_keep_segments(w, segments_min(s));
        enum err_code code = wal_set_sync_method(w, settings->sync_method[i], e);
        if (code != ERR_OK) {
            return code;
        }
    }
    return ERR_OK;
}

void storage_want_sync(struct storage *s, enum storage_log log)
{
    CHECK(s->logs[log].wal != NULL);
    s->logs[log].sync_wanted = true;
}

static uint64_t prepare_size(struct log_state *l)
{
    uint64_t appended = wal_stats(l->wal).bytes;
    uint64_t size = (appended - l->appended) * PREPARE_PER_APPENDED;
    l->appended = appended;
    size = size > PREPARE_SIZE_MIN ? size : PREPARE_SIZE_MIN;
    return size < PREPARE_SIZE_MAX ? size : PREPARE_SIZE_MAX;
}

/* Preallocates segment space for one log. A full disk is not an error. It counts as 'done', because
 * an immediate retry would be useless. */
static enum err_code prepare_log(struct log_state *l, bool ahead, struct storage_room *out,
                                 struct err *e)
{
    bool done = false;
    uint64_t unit = 0;
    struct wal *w = l->wal;
    enum err_code code = wal_prepare(w, ahead, prepare_size(l), &done, e);
    if (code != ERR_OK && code != ERR_NO_SPACE) {
        return code;
    }
    uint64_t taken = wal_room(w, &unit);
    out->taken = taken < out->taken ? taken : out->taken;
    out->unit = unit;
    out->done = out->done && (done || code == ERR_NO_SPACE);
    out->refused = out->refused || code == ERR_NO_SPACE;
    return ERR_OK;
}

void storage_prepare(struct storage *s, bool ahead, struct storage_room *out)
{
    struct err e;
    *out = (struct storage_room){
        .taken = UINT64_MAX, .segment = storage_segment_size(s), .done = true};
    for (size_t i = 0; i < LOG_COUNT && !s->failed; i++) {
        struct log_state *l = &s->logs[i];
        if (l->wal != NULL && prepare_log(l, ahead, out, &e) != ERR_OK) {
            (void)storage_fail(s, &e);
        }
    }
    if (!s->failed && io_space(s->io, s->dir, &out->free, &e) != ERR_OK) {
        (void)storage_fail(s, &e);
    }
}

void storage_sync(struct storage *s)
{
    for (size_t i = 0; i < LOG_COUNT; i++) {
        struct log_state *l = &s->logs[i];
        if (!l->sync_wanted || s->failed) {
            continue;
        }
        l->sync_wanted = false;
        struct err e;
        if (wal_sync(l->wal, &e) != ERR_OK) {
            (void)storage_fail(s, &e);
        }
    }
}
