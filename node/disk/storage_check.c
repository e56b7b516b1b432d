/* SPDX-License-Identifier: Apache-2.0 */
/* Checks an existing data directory before a start writes to it. After a refusal, the operator can
 * put files back or correct an option as if the start had never been tried. */
#include "base/mem.h"
#include "io/io_twin.h"
#include "node/disk/storage_state.h"

/* Returns false if there is nothing to check yet. The open then creates the files, renews them, or
 * reports what is wrong with them. */
static bool read_promises(const struct storage *s, struct hard_state *hard, struct control *control)
{
    struct buf payload = {0};
    struct err e;
    bool is_read =
        io_twin_read(s->io, s->dir, "hard-state", HARD_STATE_MAGIC, &payload, &e) == ERR_OK &&
        hard_state_decode(buf_bytes(&payload), hard, &e) == ERR_OK;
    buf_reset(&payload);
    is_read = is_read &&
              io_twin_read(s->io, s->dir, "control", CONTROL_MAGIC, &payload, &e) == ERR_OK &&
              control_decode(buf_bytes(&payload), control, &e) == ERR_OK;
    buf_deinit(&payload);
    return is_read && control->directory_id == hard->directory_id && control->era_count > 0 &&
           !storage_has_given_up(hard);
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

enum err_code storage_check_start(struct storage *s, const struct storage_options *o, struct err *e)
{
    struct hard_state *hard = mem_alloc(sizeof *hard);
    struct control control;
    enum err_code code = ERR_OK;
    bool exists = read_promises(s, hard, &control);
    if (exists && o->wal_level != NULL) {
        code = check_level(s, *o->wal_level, &control, e);
    }
    if (exists && code == ERR_OK && control_log(&control) == CONTROL_LOG_LOCAL) {
        s->segment_size = control.segment_size;
        code = storage_check_local_log(s, hard, &control, e);
    }
    mem_free(hard);
    return code;
}
