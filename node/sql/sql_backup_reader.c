/* SPDX-License-Identifier: Apache-2.0 */
/* Presents a backup in a confined directory or in a bucket as an io that only reads. */
#include "node/sql/sql_backup_reader.h"

#include <stdio.h>

#include "base/check.h"
#include "base/mem.h"
#include "io/confined_dir.h"
#include "proto/backup_description.h"
#include "s3/bucket_io.h"

enum { WINDOW_SIZE = 256 * LIMIT_KIB };

struct confined_io {
    struct io io; /* must be the first member */
    char root[IO_PATH_MAX];
};

struct open_backup {
    struct sql_backup backup; /* must be the first member */
    struct confined_io local;
    struct bucket_io *bucket; /* NULL: it is local */
    char files_dir[IO_PATH_MAX];
};

static enum err_code open_confined(struct io *io, const char *path, unsigned flags,
                                   struct file **out, struct err *e)
{
    CHECK(flags == IO_READ);
    return confined_dir_open((struct confined_dir){.root = ((struct confined_io *)io)->root}, path,
                             out, e);
}

/* Sets the root, and returns the rest of the place. NULL: no directory allows it. */
static const char *confine(const struct sql_backup_reader *r, const char *place,
                           char root[IO_PATH_MAX])
{
    if (place[0] != '/') {
        (void)snprintf(root, IO_PATH_MAX, "%s", r->external_dir != NULL ? r->external_dir : "");
        return r->external_dir != NULL ? place : NULL;
    }
    for (const char *dir = r->dirs; *dir != 0; dir += strspn(dir, ",")) {
        size_t whole = strcspn(dir, ",");
        size_t size = whole;
        while (size > 0 && dir[size - 1] == '/') {
            size--;
        }
        if (whole > 0 && whole < IO_PATH_MAX && strncmp(place, dir, size) == 0 &&
            (place[size] == 0 || place[size] == '/')) {
            (void)snprintf(root, IO_PATH_MAX, "%.*s", (int)whole, dir);
            return place + size + strspn(place + size, "/");
        }
        dir += whole;
    }
    return NULL;
}

static enum err_code describe(struct open_backup *b, const char *dir, struct err *e)
{
    char path[IO_PATH_MAX];
    struct buf file = {0};
    Tidemark__V1__BackupDescription *d = NULL;
    enum err_code code = io_join(path, dir, BACKUP_DESCRIPTION_NAME, e);
    if (code == ERR_OK) {
        code = io_read_file(b->backup.files.io, path, BACKUP_DESCRIPTION_SIZE_MAX, &file, e);
    }
    if (code == ERR_OK) {
        code = backup_description_decode(buf_bytes(&file), &d, e);
    }
    if (code == ERR_OK) {
        b->backup.files.index = d->index;
        b->backup.time_ms = d->time_ms;
        b->backup.cluster_id = d->cluster_id;
        code = backup_files_dir(dir, b->files_dir, sizeof b->files_dir, e);
    }
    backup_description_free(d);
    buf_deinit(&file);
    return code == ERR_NOT_FOUND ? err_set(e, code, "this node finds no complete backup there")
                                 : code;
}

static enum err_code open_local(const struct sql_backup_reader *r, struct open_backup *b,
                                const char *place, struct err *e)
{
    static const struct io_ops ops = {.open = open_confined};
    const char *rest = confine(r, place, b->local.root);
    char dir[IO_PATH_MAX];
    if (rest == NULL) {
        return err_set(e, ERR_PERMISSION,
                       "this node does not allow that directory; start it with --backup-dirs DIR, "
                       "and give an absolute path within DIR");
    }
    b->local.io.ops = &ops;
    b->backup.files.io = &b->local.io;
    enum err_code code = io_join(dir, ".", rest[0] != 0 ? rest : ".", e);
    return code == ERR_OK ? describe(b, dir, e) : code;
}

static enum err_code open_bucket(const struct sql_backup_reader *r, struct open_backup *b,
                                 const char *url, struct object_patience patience, struct err *e)
{
    if (r->buckets == NULL) {
        return err_set(
            e, ERR_PERMISSION,
            "this node allows no bucket; start it with --allow-buckets s3://BUCKET/PREFIX");
    }
    struct object_store *store = r->buckets->open(r->buckets);
    store->patience = patience;
    b->bucket = bucket_io_open(store);
    bucket_io_limit_reads(b->bucket, WINDOW_SIZE);
    b->backup.files.io = bucket_io_io(b->bucket);
    b->backup.files.file_memory_size = WINDOW_SIZE;
    enum err_code code = bucket_io_attach_backup(b->bucket, url, e);
    return code == ERR_OK ? describe(b, url, e) : code;
}

static enum err_code check(const struct sql_backup *backup, struct err *e)
{
    const struct open_backup *b = (const struct open_backup *)backup;
    return b->bucket != NULL ? bucket_io_check(b->bucket, e) : ERR_OK;
}

static void close_backup(struct sql_backup *backup)
{
    struct open_backup *b = (struct open_backup *)backup;
    if (b->bucket != NULL) {
        bucket_io_close(b->bucket);
    }
    mem_free(b);
}

static enum err_code open_backup(const struct sql_backups *self, const char *place,
                                 struct object_patience patience, struct sql_backup **out,
                                 struct err *e)
{
    const struct sql_backup_reader *r = (const struct sql_backup_reader *)self;
    struct open_backup *b = mem_zalloc(sizeof *b);
    b->backup = (struct sql_backup){.files = {.dir = b->files_dir, .has_cold_files = true},
                                    .check = check,
                                    .close = close_backup};
    if ((object_url_is(place) ? open_bucket(r, b, place, patience, e)
                              : open_local(r, b, place, e)) != ERR_OK) {
        close_backup(&b->backup);
        return err_wrap(e, "cannot open the backup \"%s\"", place);
    }
    *out = &b->backup;
    return ERR_OK;
}

struct sql_backup_reader sql_backup_reader_of(const char *dirs, const char *external_dir,
                                              const struct object_stores *buckets)
{
    return (struct sql_backup_reader){{open_backup}, dirs, external_dir, buckets};
}
