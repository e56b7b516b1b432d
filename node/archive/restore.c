/* SPDX-License-Identifier: Apache-2.0 */
/* Restores a backup by running a strict salvage on it, optionally replays the archive, and writes
 * the report. */
#include "node/archive/restore.h"

#include <inttypes.h>

#include "base/lsn.h"
#include "proto/backup_description.h"
#include "proto/cluster_version.h"

static enum err_code describe(const struct salvage_options *o,
                              Tidemark__V1__BackupDescription **out, struct err *e)
{
    char path[IO_PATH_MAX];
    struct buf file = {0};
    enum err_code code = io_join(path, o->from, BACKUP_DESCRIPTION_NAME, e);
    if (code == ERR_OK) {
        code = io_read_file(o->io, path, BACKUP_DESCRIPTION_SIZE_MAX, &file, e);
    }
    if (code == ERR_NOT_FOUND) {
        (void)err_set(e, code,
                      "%s has no complete backup; finish it with 'tidemark backup', or use "
                      "'tidemarkd salvage' for the copy of a data directory",
                      o->from);
    } else if (code == ERR_OK && backup_description_decode(buf_bytes(&file), out, e) != ERR_OK) {
        code = err_wrap(e, "%s", path);
    }
    buf_deinit(&file);
    return code;
}

struct replay {
    struct archive_replay_options options;
    struct archive_replay_progress done;
    uint64_t cluster_id; /* the cluster whose state was restored */
    struct buf *text;
    bool failed;
};

static enum err_code replay_archive(void *context, struct salvage *s, struct archive_timeline *next,
                                    struct err *e)
{
    struct replay *r = context;
    enum err_code code = archive_replay(&r->options, s, next, r->text, &r->done, e);
    if (code == ERR_OK) {
        code = archive_shelf_free_timeline(&r->options.shelf, &next->number, e);
    }
    r->cluster_id = next->origin.cluster_id;
    r->failed = code != ERR_OK;
    return code;
}

static void report(const struct salvage_options *o, const Tidemark__V1__BackupDescription *d,
                   const struct replay *r, const struct salvage_figures *f, struct buf *text)
{
    if (r->done.files > 0) {
        char lsn[LSN_TEXT_SIZE];
        buf_printf(text, "applied %" PRIu64 " archive files, up to LSN %s, committed at %s\n",
                   r->done.files, lsn_print(r->done.index, lsn), r->done.time);
    }
    buf_printf(text,
               "restored entry %" PRIu64 " of cluster %016" PRIx64 " into %s: cluster %016" PRIx64
               ", timeline %" PRIu32 "\n",
               r->done.files > 0 ? r->done.index : d->index, r->cluster_id, o->to, f->cluster_id,
               f->timeline);
}

static enum err_code restore(const struct salvage_options *options, struct replay *replay,
                             const Tidemark__V1__BackupDescription *d, struct buf *text,
                             struct err *e)
{
    if (d->cluster_version > CLUSTER_VERSION_MAX) {
        return err_set(e, ERR_UNSUPPORTED,
                       "the backup has cluster version %" PRIu32 "; run a newer tidemarkd",
                       d->cluster_version);
    }
    struct salvage_options strict = *options;
    strict.until = d->index;
    strict.strict = true;
    strict.notes = text;
    strict.timeline = d->timeline + 1;
    strict.cluster_id = d->cluster_id;
    replay->cluster_id = d->cluster_id;
    if (archive_shelf_places(&replay->options.shelf) > 0) {
        strict.replay = replay_archive;
        strict.replay_context = replay;
    }
    struct salvage_figures figures;
    struct buf details = {0};
    enum err_code code = salvage_run(&strict, &figures, &details, e);
    buf_deinit(&details);
    if (replay->failed) {
        buf_printf(text, "%s is incomplete, and no node starts on it; delete it before a retry\n",
                   options->to);
    } else if (code == ERR_CORRUPT && replay->options.is_trial) {
        return err_wrap(e, "the backup is corrupt");
    } else if (code == ERR_CORRUPT) {
        return err_wrap(
            e, "the backup is corrupt (delete %s; 'tidemarkd salvage' can take the intact parts)",
            options->to);
    }
    if (code == ERR_OK) {
        report(options, d, replay, &figures, text);
    }
    return code;
}

enum err_code restore_run(const struct salvage_options *options,
                          const struct archive_replay_options *archive, struct buf *text,
                          struct err *e)
{
    struct replay replay = {.text = text};
    if (archive != NULL) {
        replay.options = *archive;
    }
    replay.options.shelf.io = options->io;
    replay.options.shelf.scratch_dir = options->to;
    Tidemark__V1__BackupDescription *d = NULL;
    enum err_code code = archive_shelf_check(&replay.options.shelf, e);
    if (code == ERR_OK) {
        code = describe(options, &d, e);
    }
    if (d != NULL) {
        code = restore(options, &replay, d, text, e);
    }
    backup_description_free(d);
    return code;
}
