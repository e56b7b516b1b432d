/* SPDX-License-Identifier: Apache-2.0 */
/* Creates, locks, opens and closes a data directory. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "node/disk/storage_state.h"
#include "raft/configuration.h"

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
        code = storage_follow_succession(s, o, e);
    }
    if (code == ERR_OK) {
        code = storage_check_start(s, o, e);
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
        code = storage_read_markers(s, e);
    }
    if (code == ERR_OK) {
        code = storage_open_logs(s, e);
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
    s->weaken = options->weaken;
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
