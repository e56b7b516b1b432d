/* SPDX-License-Identifier: Apache-2.0 */
/* Moves data that the node may no longer use into DIR/lost/. Nothing is deleted.
 *
 * A directory gives up its id in two steps. First its hard state names the id as removed. Then the
 * files are moved and the hard state gets a new id. The next open repeats the second step if a
 * crash has interrupted it. */
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "node/disk/storage_state.h"

enum { SET_ASIDE_MAX = 10000 };

/* The staging directory for a contradicted history. If it exists, the files to set aside, including
 * the checkpoints, are collected in it first. */
static const char staging_name[] = "contradicted";
static const char marker_name[] = "contradiction";
static const char loss_name[] = "loss";

/* Sets 'dst' to "lost/NAME-N" with the lowest unused N. */
static enum err_code find_free_name(struct storage *s, const char *name, char dst[IO_NAME_MAX],
                                    struct err *e)
{
    for (unsigned i = 1; i < SET_ASIDE_MAX; i++) {
        char path[IO_PATH_MAX];
        bool taken = true;
        (void)snprintf(dst, IO_NAME_MAX, "lost/%s-%u", name, i);
        enum err_code code = io_join(path, s->dir, dst, e);
        if (code == ERR_OK) {
            code = io_exists(s->io, path, &taken, e);
        }
        if (code != ERR_OK || !taken) {
            return code;
        }
    }
    return err_set(e, ERR_FULL, "%s/lost has too many entries: move the old ones elsewhere",
                   s->dir);
}

/* Both names are relative to the data directory. The move is durable on return. */
static enum err_code move(struct storage *s, const char *name, const char *target, struct err *e)
{
    char from[IO_PATH_MAX];
    char to[IO_PATH_MAX];
    enum err_code code = io_join(from, s->dir, name, e);
    if (code == ERR_OK) {
        code = io_join(to, s->dir, target, e);
    }
    if (code == ERR_OK) {
        code = io_rename(s->io, from, to, e);
    }
    if (code == ERR_OK) {
        code = io_sync_parent(s->io, to, e);
    }
    return code == ERR_OK ? io_sync_dir(s->io, s->dir, e) : code;
}

static enum err_code make_subdir(struct storage *s, const char *name, struct err *e)
{
    char path[IO_PATH_MAX];
    enum err_code code = io_join(path, s->dir, name, e);
    return code == ERR_OK ? storage_make_dir(s->io, path, e) : code;
}

static enum err_code has_entry(struct storage *s, const char *name, bool *exists, struct err *e)
{
    char path[IO_PATH_MAX];
    enum err_code code = io_join(path, s->dir, name, e);
    return code == ERR_OK ? io_exists(s->io, path, exists, e) : code;
}

enum err_code storage_set_aside(struct storage *s, const char *name, struct err *e)
{
    char target[IO_NAME_MAX];
    enum err_code code = make_subdir(s, "lost", e); /* an operator may have deleted it */
    if (code == ERR_OK) {
        code = find_free_name(s, name, target, e);
    }
    return code == ERR_OK ? move(s, name, target, e) : code;
}

/* Whether the node has begun to give up its id, in which case its hard state lists its own id as
 * removed. */
bool storage_has_given_up(const struct hard_state *h)
{
    const struct hard_state_seen *self = hard_state_find_seen(h, h->directory_id);
    return self != NULL && self->removed;
}

/* Moves 'name' into the staging directory, unless it is there already. After a crash, startup
 * recreates the directories empty, and these must not replace the staged ones. */
static enum err_code collect(struct storage *s, const char *name, struct err *e)
{
    char target[IO_NAME_MAX];
    bool collected = false;
    (void)snprintf(target, sizeof target, "%s/%s", staging_name, name);
    enum err_code code = has_entry(s, target, &collected, e);
    return code != ERR_OK || collected ? code : move(s, name, target, e);
}

/* Moves the files of the old identity to lost/. One copy of the hard state stays at every moment.
 * Without it, the directory would look as if it had never been in a cluster. */
static enum err_code move_files(struct storage *s, struct err *e)
{
    static const char *const names[] = {"tsdb",      "raft",      "wal",
                                        "control.0", "control.1", "hard-state.1"};
    bool staged = false;
    enum err_code code = has_entry(s, staging_name, &staged, e);
    for (size_t i = staged ? 0 : 1; i < sizeof names / sizeof names[0] && code == ERR_OK; i++) {
        code = staged ? collect(s, names[i], e) : storage_set_aside(s, names[i], e);
        if (code == ERR_NOT_FOUND) {
            code = ERR_OK;
        }
    }
    return code == ERR_OK && staged ? storage_set_aside(s, staging_name, e) : code;
}

enum err_code storage_finish_giving_up(struct storage *s, struct err *e)
{
    struct hard_state_file *hard = NULL;
    enum err_code code = move_files(s, e);
    if (code == ERR_OK) {
        code = hard_state_open(s->io, s->dir, &hard, e); /* recreates hard-state.1 */
    }
    if (code != ERR_OK) {
        /* Keep the old hard state open, so that a failed node can still report its identity. */
        return code;
    }
    hard_state_close(s->hard);
    s->hard = hard;
    code = hard_state_renew(s->hard, e);
    return code == ERR_OK ? storage_make_dirs(s, e) : code;
}

static enum err_code mark_removed(struct storage *s, struct err *e)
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
    return code;
}

enum err_code storage_give_up_identity(struct storage *s, struct err *e)
{
    /* Whether an earlier process created the staging directory and then crashed. */
    bool staged = false;
    enum err_code code = mark_removed(s, e);
    if (code == ERR_OK) {
        code = has_entry(s, staging_name, &staged, e);
    }
    return code == ERR_OK && !staged ? storage_finish_giving_up(s, e) : code;
}

/* The files are moved by the next open, because other threads may still use the checkpoints. */
enum err_code storage_give_up_history(struct storage *s, const char *why, struct err *e)
{
    char target[IO_NAME_MAX];
    char text[STORAGE_CONTRADICTION_SIZE];
    enum err_code code = find_free_name(s, staging_name, target, e);
    if (code != ERR_OK) {
        return code;
    }
    (void)snprintf(text, sizeof text,
                   "%s; this node kept its own data in %s in its data directory and rejoins as a "
                   "new node; if the cluster has no leader, choose one history and rebuild the "
                   "cluster from it with 'tidemarkd salvage'; 'tidemark node acknowledge' on this "
                   "node clears this report\n",
                   why, target);
    code = make_subdir(s, staging_name, e);
    if (code == ERR_OK) {
        code = io_replace_file(s->io, s->dir, marker_name, bytes_str(text), e);
    }
    return code == ERR_OK ? mark_removed(s, e) : code;
}

/* --- the reports that wait for an operator's acknowledgement --- */

enum err_code storage_mark_loss(struct storage *s, const char *what, struct err *e)
{
    char text[STORAGE_CONTRADICTION_SIZE];
    (void)snprintf(s->loss, sizeof s->loss,
                   "acknowledged writes may be missing: %s; 'tidemark node acknowledge' on this "
                   "node clears this report",
                   what);
    (void)snprintf(text, sizeof text, "%.*s\n", (int)sizeof text - 2, s->loss);
    return io_replace_file(s->io, s->dir, loss_name, bytes_str(text), e);
}

/* A marker counts even if its text cannot be read. 'dst' then gets 'fallback'. */
static enum err_code read_marker(struct storage *s, const char *name, const char *fallback,
                                 char dst[STORAGE_CONTRADICTION_SIZE], struct err *e)
{
    char path[IO_PATH_MAX];
    struct buf text = {0};
    bool exists = false;
    enum err_code code = io_join(path, s->dir, name, e);
    if (code == ERR_OK) {
        code = io_exists(s->io, path, &exists, e);
    }
    if (code != ERR_OK || !exists) {
        return code;
    }
    bool read = io_read_file(s->io, path, STORAGE_CONTRADICTION_SIZE, &text, NULL) == ERR_OK;
    size_t size = 0; /* length of the printable prefix of the file */
    while (read && size < text.size && text.data[size] >= ' ' && text.data[size] <= '~') {
        size++;
    }
    if (size == 0) {
        (void)snprintf(dst, STORAGE_CONTRADICTION_SIZE,
                       "%s in its data directory, then run 'tidemark node acknowledge'", fallback);
    } else {
        (void)snprintf(dst, STORAGE_CONTRADICTION_SIZE, "%.*s", (int)size, (const char *)text.data);
    }
    buf_deinit(&text);
    return ERR_OK;
}

enum err_code storage_read_markers(struct storage *s, struct err *e)
{
    enum err_code code =
        read_marker(s, marker_name, "the cluster has contradicted this node's history: see lost/",
                    s->contradiction, e);
    if (code != ERR_OK) {
        return code;
    }
    return read_marker(s, loss_name, "a start of this node has lost log records: see wal/lost/",
                       s->loss, e);
}

const char *storage_contradiction(const struct storage *s)
{
    return s->contradiction;
}

const char *storage_loss(const struct storage *s)
{
    return s->loss;
}

static enum err_code remove_marker(struct storage *s, const char *name, struct err *e)
{
    char path[IO_PATH_MAX];
    enum err_code code = io_join(path, s->dir, name, e);
    if (code == ERR_OK) {
        code = io_unlink(s->io, path, e);
    }
    if (code == ERR_NOT_FOUND) {
        return ERR_OK;
    }
    return code == ERR_OK ? io_sync_dir(s->io, s->dir, e) : code;
}

enum err_code storage_acknowledge(struct storage *s, struct err *e)
{
    enum err_code code = remove_marker(s, marker_name, e);
    return code == ERR_OK ? remove_marker(s, loss_name, e) : code;
}
