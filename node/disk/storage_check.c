/* SPDX-License-Identifier: Apache-2.0 */
/* Checks an existing data directory before a start writes to it. After a refusal, the operator can
 * put files back or correct an option as if the start had never been tried. */
#include <inttypes.h>

#include "base/mem.h"
#include "io/io_twin.h"
#include "node/disk/storage_state.h"
#include "proto/cluster_version.h"

static enum err_code read_hard_state(const struct storage *s, struct hard_state *out)
{
    struct buf payload = {0};
    struct err e;
    enum err_code code = io_twin_read(s->io, s->dir, "hard-state", HARD_STATE_MAGIC, &payload, &e);
    code = code == ERR_OK ? hard_state_decode(buf_bytes(&payload), out, &e) : code;
    buf_deinit(&payload);
    return code;
}

enum err_code storage_read_control(struct io *io, const char *dir, struct control *out)
{
    struct buf payload = {0};
    struct err e;
    enum err_code code = io_twin_read(io, dir, "control", CONTROL_MAGIC, &payload, &e);
    code = code == ERR_OK ? control_decode(buf_bytes(&payload), out, &e) : code;
    buf_deinit(&payload);
    return code;
}

static int durability_of(enum wal_level level)
{
    return level == WAL_LEVEL_OFF ? 0 : level == WAL_LEVEL_FLUSH ? 1 : 2;
}

static enum err_code check_level(const struct storage *s, enum wal_level named,
                                 const struct control *control, struct err *e)
{
    enum wal_level stored =
        control_log(control) == CONTROL_LOG_RAFT ? WAL_LEVEL_BYRL : control->wal_level;
    if (durability_of(stored) < durability_of(named)) {
        return err_set(e, ERR_INVALID,
                       "%s is at WAL level %s, which is less durable than --wal-level %s, and that "
                       "option applies only to a new directory; start the node without it, and run "
                       "'tidemark settings set ts.wal.wal_level %s'",
                       s->dir, wal_level_names[stored], wal_level_names[named],
                       wal_level_names[named]);
    }
    if (stored != named) {
        log_warn(s->log, "node", "wal-level-ignored", "option=%s level=%s", wal_level_names[named],
                 wal_level_names[stored]);
    }
    return ERR_OK;
}

bool storage_awaits_log(const struct hard_state *hard, const struct control *control)
{
    return control->era_count == 1 && control_log(control) == CONTROL_LOG_RAFT &&
           hard->bootstrap.index == 0 && hard->pending.index == 0 && hard->committed.index == 0;
}

static enum err_code check_version(const struct storage *s, struct err *e)
{
    uint32_t version = 0;
    enum err_code code =
        io_twin_read_format(s->io, s->dir, "hard-state", HARD_STATE_MAGIC, &version, e);
    if (code != ERR_OK || version >= CLUSTER_VERSION_MIN) {
        return code;
    }
    return err_set(e, ERR_UNSUPPORTED,
                   "%s is at cluster version %" PRIu32
                   ", and this release needs %d; make a backup, "
                   "stop all nodes, and start each with --upgrade-data, after which no release "
                   "before 0.6.0 can open the data",
                   s->dir, version, CLUSTER_VERSION_MIN);
}

static enum err_code check_files(struct storage *s, const struct storage_options *o,
                                 const struct hard_state *hard, const struct control *control,
                                 struct err *e)
{
    bool may_be_old = o->upgrades_data || storage_awaits_log(hard, control);
    enum err_code code = may_be_old ? ERR_OK : check_version(s, e);
    if (code == ERR_OK) {
        code = storage_check_moments(s, hard, control, &s->has_outdated_log, e);
    }
    if (code == ERR_OK && o->wal_level != NULL) {
        code = check_level(s, *o->wal_level, control, e);
    }
    if (code == ERR_OK && control_log(control) == CONTROL_LOG_LOCAL) {
        s->segment_size = control->segment_size;
        code = storage_check_local_log(s, hard, control, e);
    }
    if (code == ERR_OK && s->has_outdated_log) {
        code = storage_mark_loss(s, "a start has accepted a log that may be an earlier copy", e);
    }
    return code;
}

/* In the cases that are not checked here, the open creates the files, renews them, or reports what
 * is wrong with them. */
enum err_code storage_check_start(struct storage *s, const struct storage_options *o, struct err *e)
{
    struct hard_state *hard = mem_alloc(sizeof *hard);
    struct control control;
    enum err_code hard_code = read_hard_state(s, hard);
    enum err_code control_code = storage_read_control(s->io, s->dir, &control);
    bool has_era = control_code == ERR_OK && control.era_count > 0;
    bool looks_new =
        hard_code == ERR_NOT_FOUND || (hard_code == ERR_CORRUPT && control_code == ERR_NOT_FOUND);
    enum err_code code = ERR_OK;
    if (looks_new && has_era) {
        code = err_set(e, ERR_CORRUPT,
                       "%s: hard-state.0 and hard-state.1 are missing; put them back, or else in a "
                       "cluster start this node with an empty directory, and otherwise run "
                       "'tidemarkd salvage'",
                       s->dir);
    } else if (looks_new && o->has_no_peers) {
        code = storage_check_unused(s, e);
    } else if (hard_code == ERR_OK && has_era && control.directory_id == hard->directory_id &&
               !storage_has_given_up(hard)) {
        code = check_files(s, o, hard, &control, e);
    }
    mem_free(hard);
    return code;
}
