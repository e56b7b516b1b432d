/* SPDX-License-Identifier: Apache-2.0 */
/* tidemarkd restore --trial. It starts no node, because the copy's rules would notify the real
 * receivers, and its claim in the object store would stop the real cluster's deletions. */
#include <inttypes.h>
#include <stdio.h>

#include "io/dir_tree.h"
#include "node/archive/restore.h"
#include "tsdb/tsdb_rescue.h"
#include "tsdb/view.h"

/* The name is fixed, so that a trial removes what a killed one has left. */
#define TRIAL_NAME "tidemark-rehearsal"

static enum err_code hash_result(struct io *io, const char *dir, struct hash128 *hash,
                                 struct err *e)
{
    char path[IO_PATH_MAX];
    struct tsdb *db = NULL;
    enum err_code code = io_join(path, dir, "tsdb", e);
    if (code == ERR_OK) {
        const struct tsdb_options options = {
            .io = io, .dir = path, .checkpoint_index = tsdb_rescue_oldest(io, path)};
        code = options.checkpoint_index != 0 ? tsdb_open(&options, &db, e)
                                             : err_set(e, ERR_CORRUPT, "it has no checkpoint");
    }
    if (code == ERR_OK) {
        /* A replay skips the changes of members, and each restore draws its own cluster id. That
         * leaves the catalog, the settings and the rows to compare. */
        struct tsdb_view *v = tsdb_view_pin(db);
        v->nodes_hash = v->configuration_hash = (struct hash128){0};
        v->sessions_hash = v->sections_hash = (struct hash128){0};
        code = tsdb_view_hash(v, hash, e);
        tsdb_view_unpin(v);
    }
    tsdb_close(db);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "cannot read the restored data");
}

static enum err_code prepare(struct io *io, const char *scratch, char dir[IO_PATH_MAX],
                             struct file **lock, struct err *e)
{
    enum err_code code = io_mkdir(io, scratch, e);
    if (code == ERR_OK || code == ERR_EXISTS) {
        code = io_join(dir, scratch, TRIAL_NAME ".lock", e);
    }
    code = code == ERR_OK ? io_lock(io, dir, lock, e) : code;
    if (code == ERR_STATE) {
        return err_set(e, code, "another rehearsal uses %s; wait, or choose another directory",
                       scratch);
    }
    code = code == ERR_OK ? io_join(dir, scratch, TRIAL_NAME, e) : code;
    return code == ERR_OK ? dir_tree_remove(io, dir, e) : code;
}

enum err_code restore_try(const struct salvage_options *options,
                          const struct archive_replay_options *archive, struct io *local,
                          struct buf *text, struct err *e)
{
    char dir[IO_PATH_MAX];
    struct file *lock = NULL;
    struct hash128 hash = {0};
    struct salvage_options trial = *options;
    trial.to = dir;
    trial.place = (struct cold_place){0};
    enum err_code code = prepare(local, options->to, dir, &lock, e);
    if (code == ERR_OK) {
        code = restore_run(&trial, archive, text, e);
        code = code == ERR_OK ? hash_result(local, dir, &hash, e) : code;
        enum err_code removed = dir_tree_remove(local, dir, code == ERR_OK ? e : NULL);
        code = code == ERR_OK ? removed : code;
    }
    file_close(lock);
    if (code == ERR_OK) {
        buf_printf(text, "hash %016" PRIx64 "%016" PRIx64 "\n", hash.high, hash.low);
    } else {
        buf_reset(text); /* it speaks of a folder that is gone */
    }
    return code;
}
