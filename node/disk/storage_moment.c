/* SPDX-License-Identifier: Apache-2.0 */
/* Finds files of a data directory that are older than others, or gone (safety-rules.md A15).
 *
 * Each comparison rests on an order of durable writes, so no crash can fail it:
 *
 *   the hard state              before  every other file of the directory
 *   its start counter           before  that counter in a position record
 *   a position record           before  its copy in DIR/moment
 *   an era, or a term of Raft   before  a log entry or a checkpoint of that term
 *   an entry, at level sync     before  the manifest that covers it
 *   a manifest                  before  the control file that names it
 *
 * Only DIR/moment shows that a log is too old together with its position record. The hard state
 * cannot, because any number of interrupted starts may raise its counter and no other. */
#include <inttypes.h>

#include "node/disk/sole_voter.h"
#include "node/disk/storage_state.h"
#include "tsdb/tsdb_install.h"
#include "tsdb/tsdb_rescue.h"

static const char moment_name[] = "moment";

/* An entry whose existence cannot be told counts as 'fallback'. The open reports the error. */
static bool has_entry(struct io *io, const char *dir, const char *name, bool fallback)
{
    char path[IO_PATH_MAX];
    bool exists = false;
    bool is_known =
        io_join(path, dir, name, NULL) == ERR_OK && io_exists(io, path, &exists, NULL) == ERR_OK;
    return is_known ? exists : fallback;
}

/* The file gets its full size before its log exists, so no crash leaves it missing or short. */
static bool lacks_position_file(struct io *io, const char *dir, enum wal_role role)
{
    char path[IO_PATH_MAX];
    struct file *file = NULL;
    uint64_t size = 0;
    enum err_code code =
        io_join(path, dir, role == WAL_RAFT ? "position.raft" : "position.wal", NULL);
    code = code == ERR_OK ? io_open(io, path, IO_READ, &file, NULL) : code;
    code = code == ERR_OK ? file_size(file, &size, NULL) : code;
    file_close(file);
    return code == ERR_NOT_FOUND || (code == ERR_OK && size < WAL_POSITION_RECORD_SIZE);
}

static enum wal_role committing_role(const struct control *control)
{
    return control_log(control) == CONTROL_LOG_RAFT ? WAL_RAFT : WAL_LOCAL;
}

/* Whether no other node can have what this one has acknowledged. */
static bool commits_alone(const struct hard_state *hard, const struct control *control)
{
    return control_log(control) == CONTROL_LOG_LOCAL || sole_voter_is_self(hard);
}

/* --- DIR/moment --- */

enum err_code storage_put_moment(struct storage *s, struct err *e)
{
    const struct hard_state *hard = hard_state_get(s->hard);
    const struct control *control = control_get(s->control);
    enum wal_role role = committing_role(control);
    const struct log_state *committing = &s->logs[role == WAL_RAFT ? STORAGE_RAFT : STORAGE_LOCAL];
    if (committing->wal == NULL || control->era_count == 0 || !commits_alone(hard, control)) {
        return ERR_OK;
    }
    /* A change of the WAL level can make the other log the committing one. */
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < LOG_COUNT && code == ERR_OK; i++) {
        code = wal_position_file_sync(s->logs[i].position, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    const struct wal_position_record record = {.role = role,
                                               .directory_id = hard->directory_id,
                                               .start_counter = hard->start_counter,
                                               .end = wal_position_file_end(committing->position)};
    uint8_t bytes[WAL_POSITION_RECORD_SIZE];
    wal_position_record_encode(&record, bytes);
    code = io_replace_file(s->io, s->dir, moment_name, bytes_of(bytes, sizeof bytes), e);
    return code == ERR_NO_SPACE ? ERR_OK : code; /* the earlier copy is still a lower bound */
}

/* A corrupt position record shows nothing, because a power failure may have torn it. */
static bool is_log_outdated(struct io *io, const char *dir, const struct control *control)
{
    char path[IO_PATH_MAX];
    struct buf bytes = {0};
    struct wal_position_record moment;
    bool has_moment = io_join(path, dir, moment_name, NULL) == ERR_OK &&
                      io_read_file(io, path, LIMIT_KIB, &bytes, NULL) == ERR_OK &&
                      wal_position_record_decode(buf_bytes(&bytes), &moment) &&
                      moment.directory_id == control->directory_id;
    buf_deinit(&bytes);
    if (!has_moment) {
        return false;
    }
    enum wal_role role = committing_role(control);
    struct wal_position_record found =
        wal_position_record_read(io, dir, role, control->directory_id);
    return found.directory_id != 0 ? found.start_counter < moment.start_counter
                                   : lacks_position_file(io, dir, role);
}

bool storage_has_outdated_log(struct io *io, const char *dir)
{
    struct control control;
    return storage_read_control(io, dir, &control) == ERR_OK && is_log_outdated(io, dir, &control);
}

uint64_t storage_index_synced(struct io *io, const char *dir)
{
    struct control control;
    if (storage_read_control(io, dir, &control) != ERR_OK || control.era_count == 0) {
        return 0;
    }
    return wal_position_record_read(io, dir, committing_role(&control), control.directory_id)
        .end.index;
}

/* --- the check --- */

static enum err_code refuse(const struct storage *s, const char *what, struct err *e)
{
    return err_set(e, ERR_CORRUPT,
                   "%s: %s, so acknowledged writes may be missing; put the current files back, "
                   "restore a backup, or run 'tidemarkd salvage'",
                   s->dir, what);
}

static enum err_code refuse_log(const struct storage *s, enum wal_role role, struct err *e)
{
    const char *log = role == WAL_RAFT ? "raft" : "wal";
    return err_set(e, ERR_CORRUPT,
                   "%s: position.%s is missing or outdated, so %s/ may lack writes; "
                   "put the current files back, restore a backup, or accept the "
                   "loss with --recovery-mode point_in_time_recovery",
                   s->dir, log, log);
}

enum err_code storage_check_log_end(const struct storage *s, const struct control *control,
                                    const struct wal_checked *found, struct err *e)
{
    if (storage_skips_rule(s, STORAGE_WEAKEN_MOMENTS)) {
        return ERR_OK;
    }
    if (found->loss_found && lacks_position_file(s->io, s->dir, WAL_LOCAL)) {
        return refuse_log(s, WAL_LOCAL, e);
    }
    uint64_t newest =
        control->wal_level == WAL_LEVEL_SYNC ? tsdb_rescue_newest(s->io, s->tsdb_dir) : 0;
    if (newest > found->index_last && newest > control->checkpoint_index) {
        return refuse(s, "wal/ and the control files are older than tsdb/", e);
    }
    return ERR_OK;
}

enum err_code storage_check_unused(const struct storage *s, struct err *e)
{
    static const char *const names[] = {"position.raft", "position.wal", "starts", moment_name};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (!storage_skips_rule(s, STORAGE_WEAKEN_MOMENTS) &&
            has_entry(s->io, s->dir, names[i], false)) {
            return err_set(e, ERR_CORRUPT,
                           "%s has no hard state, but its file '%s' shows that a node has run in "
                           "it; put the files back, restore a backup, or empty the directory to "
                           "begin a new database",
                           s->dir, names[i]);
        }
    }
    return ERR_OK;
}

/* Returns what the position records and the checkpoint show to be outdated, or NULL. */
static const char *find_outdated_promise(const struct storage *s, const struct hard_state *hard,
                                         const struct control *control)
{
    struct wal_position_record raft =
        wal_position_record_read(s->io, s->dir, WAL_RAFT, hard->directory_id);
    struct wal_position_record local =
        wal_position_record_read(s->io, s->dir, WAL_LOCAL, hard->directory_id);
    bool is_raft = control_log(control) == CONTROL_LOG_RAFT;
    if (raft.start_counter > hard->start_counter || local.start_counter > hard->start_counter ||
        (is_raft && control->checkpoint_term > hard->term)) {
        return "hard-state.0 and hard-state.1 are older than the other files";
    }
    /* A change of the committing log begins a term above all earlier ones (rule F2). */
    uint64_t term_era = control->eras[control->era_count - 1].term_first;
    bool has_later_era = is_raft
                             ? local.end.term > hard->term
                             : raft.end.term > term_era && raft.end.term > control->checkpoint_term;
    return has_later_era ? "control.0 and control.1 are older than the logs" : NULL;
}

static enum err_code check_manifest(const struct storage *s, uint64_t index, struct err *e)
{
    char name[TSDB_NAME_SIZE];
    tsdb_manifest_name(index, name);
    if (has_entry(s->io, s->tsdb_dir, name, true)) {
        return ERR_OK;
    }
    return err_set(e, ERR_CORRUPT,
                   "checkpoint %" PRIu64
                   ": manifest %s is missing in %s; put the current tsdb/ and "
                   "control files back, restore a backup, or run 'tidemarkd salvage'",
                   index, name, s->tsdb_dir);
}

enum err_code storage_check_moments(const struct storage *s, const struct hard_state *hard,
                                    const struct control *control, bool *accepts_loss,
                                    struct err *e)
{
    if (!commits_alone(hard, control) || storage_skips_rule(s, STORAGE_WEAKEN_MOMENTS)) {
        return ERR_OK;
    }
    const char *outdated = find_outdated_promise(s, hard, control);
    if (outdated != NULL) {
        return refuse(s, outdated, e);
    }
    enum err_code code =
        control->checkpoint_index == 0 ? ERR_OK : check_manifest(s, control->checkpoint_index, e);
    if (code != ERR_OK || !is_log_outdated(s->io, s->dir, control)) {
        return code;
    }
    *accepts_loss = s->recovery_mode == WAL_POINT_IN_TIME_RECOVERY ||
                    s->recovery_mode == WAL_SKIP_ANY_CORRUPTED_RECORDS;
    return *accepts_loss ? ERR_OK : refuse_log(s, committing_role(control), e);
}
