/* SPDX-License-Identifier: Apache-2.0 */
/* Moves data that the node may no longer use into DIR/lost/. Nothing is deleted. */
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "node/disk/storage_state.h"

enum { SET_ASIDE_MAX = 10000 };

enum err_code storage_set_aside(struct storage *s, const char *name, struct err *e)
{
    char from[IO_PATH_MAX];
    char to[IO_PATH_MAX];
    char lost[IO_PATH_MAX];
    enum err_code code = io_join(from, s->dir, name, e);
    if (code == ERR_OK) {
        code = io_join(lost, s->dir, "lost", e);
    }
    if (code == ERR_OK) {
        code = storage_make_dir(s->io, lost, e); /* somebody may have tidied up */
    }
    bool taken = true;
    for (unsigned i = 1; code == ERR_OK && taken && i < SET_ASIDE_MAX; i++) {
        char numbered[IO_NAME_MAX];
        (void)snprintf(numbered, sizeof numbered, "%s-%u", name, i);
        code = io_join(to, lost, numbered, e);
        if (code == ERR_OK) {
            code = io_exists(s->io, to, &taken, e);
        }
    }
    if (code != ERR_OK) {
        return code;
    }
    if (taken) {
        return err_set(e, ERR_FULL, "%s: too many things set aside", lost);
    }
    code = io_rename(s->io, from, to, e);
    if (code == ERR_OK) {
        code = io_sync_dir(s->io, lost, e);
    }
    return code == ERR_OK ? io_sync_dir(s->io, s->dir, e) : code;
}

/* Whether this directory has begun to give up its id: it names itself removed. */
bool storage_has_given_up(const struct hard_state *h)
{
    const struct hard_state_seen *self = hard_state_find_seen(h, h->directory_id);
    return self != NULL && self->removed;
}

/* Can be cut short and done again at any step. Of hard state, which goes last, one copy is whole
 * at every moment: without it, the directory would be one that never had a cluster. */
enum err_code storage_finish_giving_up(struct storage *s, struct err *e)
{
    static const char *const names[] = {"raft", "wal", "control.0", "control.1", "hard-state.1"};
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < sizeof names / sizeof names[0] && code == ERR_OK; i++) {
        code = storage_set_aside(s, names[i], e);
        code = code == ERR_NOT_FOUND ? ERR_OK : code;
    }
    struct hard_state_file *hard = NULL;
    if (code == ERR_OK) {
        code = hard_state_open(s->io, s->dir, &hard, e); /* makes copy 1 again */
    }
    if (code != ERR_OK) {
        return code; /* the old one stays open: a failed node still says who it was */
    }
    hard_state_close(s->hard);
    s->hard = hard;
    code = hard_state_renew(s->hard, e);
    return code == ERR_OK ? storage_make_dirs(s, e) : code;
}

enum err_code storage_give_up_identity(struct storage *s, struct err *e)
{
    for (size_t i = 0; i < LOG_COUNT; i++) {
        wal_abandon(s->logs[i].wal);
        s->logs[i].wal = NULL;
        s->logs[i].sync_wanted = false;
    }
    struct hard_state *next = mem_dup(hard_state_get(s->hard), sizeof *next);
    struct hard_state_seen self = {.directory_id = next->directory_id, .removed = true};
    enum err_code code = hard_state_see(next, &self, &next->directory_id, 1, e);
    if (code == ERR_OK) {
        code = hard_state_write(s->hard, next, e);
    }
    mem_free(next);
    return code == ERR_OK ? storage_finish_giving_up(s, e) : code;
}
