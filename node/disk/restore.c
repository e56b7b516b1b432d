/* SPDX-License-Identifier: Apache-2.0 */
#include "node/disk/restore.h"

#include <inttypes.h>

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

static enum err_code restore(const struct salvage_options *options,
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
    strict.timeline = d->timeline + 1;
    struct salvage_figures figures;
    struct buf details = {0};
    enum err_code code = salvage_run(&strict, &figures, &details, e);
    buf_deinit(&details);
    if (code == ERR_CORRUPT) {
        return err_wrap(
            e, "the backup is corrupt (delete %s; 'tidemarkd salvage' can take the intact parts)",
            options->to);
    }
    if (code == ERR_OK) {
        buf_printf(text,
                   "restored entry %" PRIu64 " of cluster %016" PRIx64
                   " into %s: cluster %016" PRIx64 ", timeline %" PRIu32 "\n",
                   d->index, d->cluster_id, options->to, figures.cluster_id, strict.timeline);
    }
    return code;
}

enum err_code restore_run(const struct salvage_options *options, struct buf *text, struct err *e)
{
    Tidemark__V1__BackupDescription *d = NULL;
    enum err_code code = describe(options, &d, e);
    if (d != NULL) {
        code = restore(options, d, text, e);
    }
    backup_description_free(d);
    return code;
}
