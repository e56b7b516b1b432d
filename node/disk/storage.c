/* SPDX-License-Identifier: Apache-2.0 */
/* Opens, locks and closes a data directory, and gives the log lane its files. */
#include "node/disk/storage.h"

#include <inttypes.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "node/disk/storage_state.h"
#include "proto/cluster_version.h"
#include "raft/configuration.h"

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

/* The callback for wal_options.progress. */
static void note_progress(void *context, uint64_t lsn, uint64_t bytes_done, uint64_t bytes_left)
{
    struct storage *s = context;
    struct storage_progress *p = s->progress;
    if (p == NULL) {
        return; /* the log is being created, not recovered */
    }
    bool raft = s->opening == STORAGE_RAFT; /* the Raft log is opened first */
    uint64_t before = raft ? 0 : size_of(s, &hard_state_get(s->hard)->raft_extent);
    uint64_t after = raft ? size_of(s, &control_get(s->control)->local_extent) : 0;
    if (p->began_us == 0) {
        p->began_us = io_monotonic_us(s->io);
    }
    p->raft = raft;
    p->lsn = lsn;
    p->bytes_done = before + bytes_done;
    p->bytes_left = bytes_left + after;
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
static enum wal_recovery_mode recovery_mode_of(const struct storage *s)
{
    const struct control *control = control_get(s->control);
    enum wal_recovery_mode mode =
        s->recovery_mode >= 0 ? (enum wal_recovery_mode)s->recovery_mode : control->recovery_mode;
    bool copy = control_log(control) == CONTROL_LOG_RAFT;
    return copy && mode == WAL_SKIP_ANY_CORRUPTED_RECORDS ? WAL_POINT_IN_TIME_RECOVERY : mode;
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

static enum err_code open_log(struct storage *s, enum storage_log which, bool fresh, struct err *e)
{
    const struct control *control = control_get(s->control);
    const struct hard_state *hard = hard_state_get(s->hard);
    char dir[IO_PATH_MAX];
    enum err_code code = io_join(dir, s->dir, log_names[which], e);
    if (code != ERR_OK) {
        return code;
    }
    bool raft = which == STORAGE_RAFT;
    struct wal_options options = {
        .io = s->io,
        .log = s->log,
        .dir = dir,
        .role = raft ? WAL_RAFT : WAL_LOCAL,
        .cluster_id = hard->cluster_id,
        .directory_id = hard->directory_id,
        .timeline = control->timeline,
        .segment_size = control->segment_size,
        .recovery_mode = recovery_mode_of(s),
        .copy = !raft && control_log(control) == CONTROL_LOG_RAFT,
        .fresh = fresh,
        .extent = raft ? hard->raft_extent : local_extent(control),
        .position = s->logs[which].position,
        .sync_method = s->log_settings.sync_method[which],
        .buffer_size = s->log_settings.buffer_size,
        .segments_min = segments_min(s),
        .watched = true,
        .extent_changed = raft ? raft_extent_changed : local_extent_changed,
        .progress = note_progress,
        .context = s,
    };
    struct log_state *l = &s->logs[which];
    s->opening = which;
    if (raft || !open_uncut(s, &options, &code, e)) {
        code = wal_open(&options, &l->wal, &l->report, e);
    }
    return code == ERR_OK ? ERR_OK : err_wrap(e, "log %s", dir);
}

static bool is_zero_extent(const struct wal_extent *extent)
{
    return extent->segment_last == 0 && extent->segment_first == 0;
}

/* Opens the existing logs. A log exists once its segment range is durably recorded. */
static enum err_code open_logs(struct storage *s, struct err *e)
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
    return code;
}

/* --- opening --- */

enum err_code storage_make_dir(struct io *io, const char *dir, struct err *e)
{
    bool exists = false;
    enum err_code code = io_exists(io, dir, &exists, e);
    if (code != ERR_OK || exists) {
        return code;
    }
    return io_mkdir(io, dir, e);
}

enum err_code storage_make_dirs(struct storage *s, struct err *e)
{
    static const char *const names[] = {"raft", "wal", "tsdb", "lost"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        char path[IO_PATH_MAX];
        enum err_code code = io_join(path, s->dir, names[i], e);
        if (code == ERR_OK) {
            code = storage_make_dir(s->io, path, e);
        }
        if (code != ERR_OK) {
            return code;
        }
    }
    return io_sync_dir(s->io, s->dir, e);
}

static enum err_code create_control(struct storage *s, const struct storage_options *o,
                                    struct err *e)
{
    struct control first = {
        .directory_id = hard_state_get(s->hard)->directory_id,
        .segment_size = o->segment_size,
        .timeline = o->timeline != 0 ? o->timeline : 1,
        .wal_level = WAL_LEVEL_FLUSH,
        .recovery_mode = WAL_POINT_IN_TIME_RECOVERY,
    };
    return control_create(s->io, s->dir, &first, &s->control, e);
}

static enum err_code create_promises(struct storage *s, const struct storage_options *o,
                                     struct err *e)
{
    enum err_code code = hard_state_create(s->io, s->dir, o->name, &s->hard, e);
    return code == ERR_OK ? create_control(s, o, e) : code;
}

/* Whether the directory has neither a log nor a control file yet, so that no peer or client can
 * have relied on it. */
static bool is_unfinished(const struct storage *s)
{
    static const char *const names[] = {"control.0", "control.1", "raft", "wal"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        char path[IO_PATH_MAX];
        struct io_name *found = NULL;
        size_t count = 0;
        bool exists = true;
        if (io_join(path, s->dir, names[i], NULL) != ERR_OK ||
            io_exists(s->io, path, &exists, NULL) != ERR_OK) {
            return false;
        }
        if (exists && (io_list(s->io, path, &found, &count, NULL) != ERR_OK || count > 0)) {
            mem_free(found);
            return false;
        }
        mem_free(found);
    }
    return true;
}

static enum err_code check_segment_size(const struct storage *s, const struct storage_options *o,
                                        struct err *e)
{
    uint64_t size = control_get(s->control)->segment_size;
    if (!o->segment_size_given || o->segment_size == size) {
        return ERR_OK;
    }
    return err_set(e, ERR_INVALID,
                   "%s was created with wal-segment-size %" PRIu64
                   "KiB, which cannot be changed to %" PRIu64
                   "KiB: leave the option out, or use a new directory",
                   s->dir, size / LIMIT_KIB, o->segment_size / LIMIT_KIB);
}

static enum err_code open_promises(struct storage *s, const struct storage_options *o,
                                   struct err *e)
{
    enum err_code code = hard_state_open(s->io, s->dir, &s->hard, e);
    if (code == ERR_NOT_FOUND || (code == ERR_CORRUPT && is_unfinished(s))) {
        return create_promises(s, o, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    if (storage_has_given_up(hard_state_get(s->hard))) {
        code = storage_finish_giving_up(s, e);
        if (code != ERR_OK) {
            return code;
        }
    }
    const struct hard_state *hard = hard_state_get(s->hard);
    code = control_open(s->io, s->dir, hard->directory_id, &s->control, e);
    bool missing = code == ERR_NOT_FOUND || code == ERR_CORRUPT;
    if (missing && hard->start_counter == 0) {
        return create_control(s, o, e); /* a crash interrupted the first start */
    }
    if (code == ERR_NOT_FOUND) {
        return err_set(e, ERR_CORRUPT,
                       "%s: the control file is missing; in a cluster, start this node with an "
                       "empty directory, otherwise run 'tidemarkd salvage'",
                       s->dir);
    }
    return code == ERR_OK ? check_segment_size(s, o, e) : code;
}

/* Copies this node's name from the committed configuration to 'dst', or "" if the node is not in
 * it. */
static void find_member_name(const struct hard_state *h, char dst[LIMIT_ADDRESS_SIZE_MAX + 1])
{
    struct configuration c;
    const struct hard_state_blob *blob = &h->committed;
    const struct server *s = NULL;
    if (configuration_decode(hard_state_blob_bytes(blob), blob->index, &c, NULL) == ERR_OK) {
        s = configuration_find(&c, h->directory_id);
    }
    (void)snprintf(dst, LIMIT_ADDRESS_SIZE_MAX + 1, "%s", s == NULL ? "" : s->address);
    dst[strcspn(dst, "@")] = '\0';
}

/* Records this start and chooses the node's name. By default a Raft member keeps the name that its
 * peers know from the configuration, even after a change of address. Without Raft, no peer knows
 * the name. */
static enum err_code start_hard_state(struct storage *s, const struct storage_options *o,
                                      struct err *e)
{
    const struct hard_state *h = hard_state_get(s->hard);
    bool member = h->cluster_id != 0 && control_log(control_get(s->control)) == CONTROL_LOG_RAFT;
    char known[LIMIT_ADDRESS_SIZE_MAX + 1];
    if (o->name_given || !member) {
        return hard_state_start(s->hard, o->name, e);
    }
    find_member_name(h, known);
    return hard_state_start(s->hard, known[0] != '\0' ? known : NULL, e);
}

static enum err_code begin_start(struct storage *s, const struct storage_options *o, struct err *e)
{
    struct control next = *control_get(s->control);
    s->was_clean = next.clean;
    if (next.clean) {
        next.clean = false;
        enum err_code code = control_write(s->control, &next, e);
        if (code != ERR_OK) {
            return code;
        }
    }
    return start_hard_state(s, o, e);
}

static void release(struct storage *s)
{
    for (size_t i = 0; i < LOG_COUNT; i++) {
        wal_abandon(s->logs[i].wal);
        wal_position_file_close(s->logs[i].position);
    }
    hard_state_close(s->hard);
    control_close(s->control);
    file_close(s->lock);
    mem_free(s);
}

/* Syncs the parent of the data directory. If a power failure lost a new directory, the node would
 * forget its votes and bootstrap a second time.
 *
 * Two errors are tolerated. An unreadable parent is fine if the node was started before, because
 * the directory is durable already. A parent that does not support sync is fine too, as when the
 * directory is a volume in a read-only image. The directory's own content was synced earlier. */
static enum err_code sync_data_dir(struct storage *s, struct err *e)
{
    enum err_code code = io_sync_parent(s->io, s->dir, e);
    bool started = hard_state_get(s->hard)->start_counter > 0;
    bool survives = code == ERR_UNSUPPORTED || (code == ERR_PERMISSION && started);
    return survives ? ERR_OK : code;
}

static enum err_code lock_data_dir(struct storage *s, struct err *e)
{
    struct err cause;
    enum err_code code = storage_make_dir(s->io, s->dir, &cause);
    char path[IO_PATH_MAX];
    if (code == ERR_OK) {
        code = io_join(path, s->dir, "lock", &cause);
    }
    if (code == ERR_OK) {
        code = io_lock(s->io, path, &s->lock, &cause);
    }
    if (code == ERR_OK) {
        return ERR_OK;
    }
    const char *advice = "check that this user may write to it";
    if (code == ERR_STATE) {
        advice = "stop that process, or choose another --data-dir";
    } else if (code == ERR_NOT_FOUND) {
        advice = "create its parent directory first";
    } else if (code == ERR_NO_SPACE) {
        advice = "free some disk space";
    }
    return err_set(e, code, "cannot use the data directory: %s; %s", cause.text, advice);
}

static enum err_code open_all(struct storage *s, const struct storage_options *o, struct err *e)
{
    enum err_code code = lock_data_dir(s, e);
    if (code == ERR_OK) {
        code = storage_check_filled(s, o, e);
    }
    if (code == ERR_OK) {
        code = storage_make_dirs(s, e);
    }
    if (code == ERR_OK) {
        code = open_promises(s, o, e);
    }
    if (code == ERR_OK) {
        s->segment_size = control_get(s->control)->segment_size;
        code = sync_data_dir(s, e);
    }
    if (code == ERR_OK) {
        code = begin_start(s, o, e);
    }
    if (code == ERR_OK) {
        code = storage_open_positions(s, e);
    }
    if (code == ERR_OK) {
        code = storage_read_contradiction(s, e);
    }
    if (code == ERR_OK) {
        code = open_logs(s, e);
    }
    return code;
}

enum err_code storage_open(const struct storage_options *options, struct storage **out,
                           struct err *e)
{
    CHECK(options->io != NULL);
    CHECK(options->dir != NULL);
    struct storage *s = mem_zalloc(sizeof *s);
    s->watched = io_watched(options->io, &s->pulse);
    s->io = &s->watched;
    s->log = options->log;
    s->recovery_mode = options->recovery_mode;
    s->progress = options->progress;
    s->log_settings.buffer_size = STORAGE_BUFFER_SIZE;
    s->log_settings.size_min = STORAGE_SIZE_MIN;
    (void)snprintf(s->dir, sizeof s->dir, "%s", options->dir);
    uint64_t began_us = io_monotonic_us(s->io);
    enum err_code code = io_join(s->tsdb_dir, s->dir, "tsdb", e);
    if (code == ERR_OK) {
        code = open_all(s, options, e);
    }
    s->analysis_ms = (io_monotonic_us(s->io) - began_us) / 1000;
    s->progress = NULL;
    if (code != ERR_OK) {
        release(s);
        return code;
    }
    s->cluster_version = hard_state_cluster_version(s->hard);
    *out = s;
    return ERR_OK;
}

enum err_code storage_close(struct storage *s, bool clean, struct err *e)
{
    if (s == NULL) {
        return ERR_OK;
    }
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < LOG_COUNT && clean && !s->failed; i++) {
        if (s->logs[i].wal != NULL && code == ERR_OK) {
            code = wal_close(s->logs[i].wal, e);
            s->logs[i].wal = NULL;
        }
    }
    if (clean && !s->failed && code == ERR_OK) {
        struct control next = *control_get(s->control);
        next.clean = true;
        code = control_write(s->control, &next, e);
    }
    release(s);
    return code;
}

/* --- getters --- */

const struct hard_state *storage_hard(const struct storage *s)
{
    return hard_state_get(s->hard);
}

const struct control *storage_control(const struct storage *s)
{
    return control_get(s->control);
}

const struct wal_report *storage_report(const struct storage *s, enum storage_log log)
{
    return &s->logs[log].report;
}

bool storage_has(const struct storage *s, enum storage_log log)
{
    return s->logs[log].wal != NULL;
}

bool storage_was_clean(const struct storage *s)
{
    return s->was_clean;
}

uint64_t storage_analysis_ms(const struct storage *s)
{
    return s->analysis_ms;
}

struct io *storage_io(const struct storage *s)
{
    return s->watched.real;
}

const char *storage_dir(const struct storage *s)
{
    return s->dir;
}

const char *storage_tsdb_dir(const struct storage *s)
{
    return s->tsdb_dir;
}

uint64_t storage_segment_size(const struct storage *s)
{
    return s->segment_size;
}

/* --- on the log lane --- */

/* Rejects writes after a disk failure. A later write could be read back as if all earlier ones had
 * succeeded. */
static enum err_code refuse_failed(const struct storage *s, struct err *e)
{
    return s->failed ? err_set(e, ERR_STATE, "%s: %s", s->dir, s->failure.text) : ERR_OK;
}

enum err_code storage_make_log(struct storage *s, enum storage_log log, uint64_t index,
                               uint64_t term, struct err *e)
{
    CHECK(s->logs[log].wal == NULL);
    enum err_code code = refuse_failed(s, e);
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

enum err_code storage_put_hard(struct storage *s, const struct hard_state *h, struct err *e)
{
    enum err_code code = refuse_failed(s, e);
    if (code != ERR_OK) {
        return code;
    }
    struct hard_state *next = mem_dup(h, sizeof *next);
    const struct hard_state *now = hard_state_get(s->hard);
    next->raft_extent = now->raft_extent;
    next->start_counter = now->start_counter;
    next->start_count = now->start_count;
    memcpy(next->starts, now->starts, sizeof next->starts);
    code = hard_state_write(s->hard, next, e);
    mem_free(next);
    return code;
}

uint32_t storage_cluster_version(const struct storage *s)
{
    return s->cluster_version;
}

enum err_code storage_require_version(struct storage *s, uint32_t version, struct err *e)
{
    enum err_code code = refuse_failed(s, e);
    if (code != ERR_OK || version <= storage_cluster_version(s)) {
        return code;
    }
    code = hard_state_require_version(s->hard, version, e);
    if (code == ERR_OK) {
        s->cluster_version = version;
    }
    return code;
}

enum err_code storage_admit(struct storage *s, const struct wal_entry *records, size_t count,
                            struct err *e)
{
    uint32_t needed = 0;
    for (size_t i = 0; i < count; i++) {
        bool command = records[i].type == WAL_COMMAND || records[i].type == WAL_METADATA;
        uint32_t version = command ? cluster_version_of_entry(records[i].payload) : 0;
        needed = version > needed ? version : needed;
    }
    return needed == 0 ? ERR_OK : storage_require_version(s, needed, e);
}

enum err_code storage_raise_counter(struct storage *s, struct err *e)
{
    enum err_code code = refuse_failed(s, e);
    if (code == ERR_OK) {
        code = hard_state_raise_counter(s->hard, e);
    }
    for (size_t i = 0; i < LOG_COUNT && code == ERR_OK; i++) {
        code = wal_position_file_put_counter(s->logs[i].position,
                                             hard_state_get(s->hard)->start_counter, e);
    }
    return code;
}

enum err_code storage_replace_file(struct storage *s, const char *name, struct bytes content,
                                   struct err *e)
{
    enum err_code code = refuse_failed(s, e);
    return code == ERR_OK ? io_replace_file(s->io, s->dir, name, content, e) : code;
}

/* The position record is synced before a new checkpoint is named. Otherwise a power failure could
 * leave a log that has lost its tail unnoticed and ends before the checkpoint. Startup would take
 * it for a log that a snapshot has replaced, and discard it (safety-rules.md E3). */
enum err_code storage_put_control(struct storage *s, const struct control *c, struct err *e)
{
    enum err_code code = refuse_failed(s, e);
    if (code == ERR_OK && control_log(c) == CONTROL_LOG_RAFT &&
        c->checkpoint_index > control_get(s->control)->checkpoint_index) {
        code = wal_position_file_sync(s->logs[STORAGE_RAFT].position, e);
    }
    struct control next = *c;
    next.local_extent = control_get(s->control)->local_extent;
    return code != ERR_OK ? code : control_write(s->control, &next, e);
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

unsigned storage_pulse(const struct storage *s)
{
    return s->pulse;
}

const char *storage_failed(const struct storage *s)
{
    return s->failed ? s->failure.text : NULL;
}

enum err_code storage_fail(struct storage *s, const struct err *e)
{
    if (!s->failed) {
        s->failure = *e;
        s->failed = true;
        log_error(s->log, "node", "disk-failed", "dir=%s reason=\"%s\"", s->dir, e->text);
    }
    return e->code;
}
