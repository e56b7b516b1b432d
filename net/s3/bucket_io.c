/* SPDX-License-Identifier: Apache-2.0 */
/* Implements struct io over an object store, so that backups and archives in a bucket can be read
 * like local files. */
#include "s3/bucket_io.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "io/object_file.h"
#include "proto/archive_file.h"
#include "s3/archive_object.h"
#include "s3/backup_series.h"

struct bucket_io {
    struct io io; /* must be the first member */
    struct object_store *store;
    struct err failure;
    char backup_dir[IO_PATH_MAX];
    struct backup_series series;
    struct backup_record backup; /* the attached backup; zeroed if there is none */
    size_t opened;               /* the position of the backup's file that was opened last */
    size_t read_size_max;        /* 0: whole chunks are read */
};

/* An archive file, a file of the backup, or else bytes in memory. */
struct bucket_file {
    struct file file; /* must be the first member */
    struct bucket_io *owner;
    struct file *object;
    const char *name;
    const struct backup_chunks *chunks;
    uint64_t size;
    struct buf window;
    uint64_t window_offset;
};

static struct io *local_of(struct io *io)
{
    return ((struct bucket_io *)io)->store->io;
}

static enum err_code note(struct bucket_io *b, enum err_code code, const struct err *why,
                          struct err *e)
{
    if (code == ERR_OK) {
        return ERR_OK;
    }
    if (code != ERR_NOT_FOUND && code != ERR_CORRUPT && b->failure.code == ERR_OK) {
        b->failure = *why;
    }
    return err_set(e, code, "%s", why->text);
}

enum err_code bucket_io_check(const struct bucket_io *b, struct err *e)
{
    return b->failure.code == ERR_OK ? ERR_OK : err_set(e, b->failure.code, "%s", b->failure.text);
}

/* --- files --- */

static enum err_code load_chunk(struct bucket_file *f, uint64_t offset, struct err *e)
{
    size_t i = 0;
    while (offset >= f->chunks->items[i].offset + f->chunks->items[i].size) {
        i++;
    }
    const struct backup_chunk *chunk = &f->chunks->items[i];
    uint64_t size = f->owner->read_size_max > 0 ? f->owner->read_size_max : chunk->size;
    uint64_t start = (offset - chunk->offset) / size * size;
    const struct object_range range = {
        start, (size_t)(size < chunk->size - start ? size : chunk->size - start)};
    f->window_offset = chunk->offset + start;
    return backup_series_read(&f->owner->series, f->name, chunk, range, &f->window, e);
}

static enum err_code read_at(struct file *file, uint64_t offset, void *dst, size_t size,
                             size_t *got, struct err *e)
{
    struct bucket_file *f = (struct bucket_file *)file;
    struct err why;
    if (f->object != NULL) {
        return note(f->owner, file_read_at(f->object, offset, dst, size, got, &why), &why, e);
    }
    for (*got = 0; *got < size && offset < f->size;) {
        if (offset < f->window_offset || offset - f->window_offset >= f->window.size) {
            enum err_code code = load_chunk(f, offset, &why);
            if (code != ERR_OK) {
                return note(f->owner, code, &why, e);
            }
        }
        size_t start = (size_t)(offset - f->window_offset);
        size_t count = f->window.size - start < size - *got ? f->window.size - start : size - *got;
        memcpy((uint8_t *)dst + *got, f->window.data + start, count);
        *got += count;
        offset += count;
    }
    return ERR_OK;
}

static enum err_code get_size(struct file *file, uint64_t *size, struct err *e)
{
    struct bucket_file *f = (struct bucket_file *)file;
    *size = f->size;
    return f->object != NULL ? file_size(f->object, size, e) : ERR_OK;
}

static void forget(struct file *file, uint64_t offset, uint64_t size)
{
    (void)file;
    (void)offset;
    (void)size;
}

static void close_file(struct file *file)
{
    struct bucket_file *f = (struct bucket_file *)file;
    file_close(f->object);
    buf_deinit(&f->window);
    mem_free(f);
}

/* --- URLs --- */

/* Returns a URL's path relative to the attached backup, or "" if it is outside. */
static const char *in_backup(const struct bucket_io *b, const char *url)
{
    size_t size = strlen(b->backup_dir);
    bool is_below = size > 0 && strncmp(url, b->backup_dir, size) == 0 && url[size] == '/';
    return is_below ? url + size + 1 : "";
}

/* Opens a file of the attached backup. A restore opens the files in order, so the search starts at
 * the last file opened. */
static bool open_in_backup(struct bucket_file *f, const char *path)
{
    struct bucket_io *b = f->owner;
    const Tidemark__V1__BackupDescription *d = b->backup.description;
    if (strcmp(path, BACKUP_DESCRIPTION_NAME) == 0) {
        backup_description_encode(d, &f->window);
        f->size = f->window.size;
        return true;
    }
    size_t dir_size = strlen(BACKUP_FILES_DIR "/");
    for (size_t n = 0; strncmp(path, BACKUP_FILES_DIR "/", dir_size) == 0 && n < d->n_files; n++) {
        size_t i = (b->opened + n) % d->n_files;
        if (strcmp(d->files[i]->name, path + dir_size) == 0) {
            f->name = d->files[i]->name;
            f->chunks = &b->backup.files[i];
            f->size = f->chunks->size;
            b->opened = i;
            return true;
        }
    }
    return strcmp(path, BACKUP_FILES_DIR) == 0; /* io_exists() opens a directory too */
}

static enum err_code find_archived(struct bucket_io *b, const char *url, char object[IO_PATH_MAX],
                                   struct err *e)
{
    struct archive_header named;
    return archive_name_parse(strrchr(url, '/') + 1, &named)
               ? archive_object_find(b->store, url, object, e)
               : err_set(e, ERR_NOT_FOUND, "%s does not exist", url);
}

static enum err_code open_url(struct bucket_io *b, const char *path, struct file **out,
                              struct err *e)
{
    static const struct file_ops ops = {
        .read_at = read_at, .size = get_size, .forget = forget, .close = close_file};
    char url[IO_PATH_MAX];
    char object[IO_PATH_MAX];
    struct bucket_file *f = mem_zalloc(sizeof *f);
    f->file.ops = &ops;
    f->owner = b;
    enum err_code code = object_url_read_place(bytes_str(path), url, e);
    if (code == ERR_OK && !open_in_backup(f, in_backup(b, url))) {
        code = find_archived(b, url, object, e);
        if (code == ERR_OK) {
            code = object_file_open(b->store, object, &f->object, e);
        }
    }
    if (code != ERR_OK) {
        close_file(&f->file);
        return code;
    }
    *out = &f->file;
    return ERR_OK;
}

static enum err_code list_url(struct bucket_io *b, const char *path, struct io_name **names,
                              size_t *count, struct err *e)
{
    char url[IO_PATH_MAX];
    enum err_code code = object_url_read_place(bytes_str(path), url, e);
    if (code != ERR_OK || strcmp(in_backup(b, url), BACKUP_FILES_DIR) != 0) {
        return code == ERR_OK ? archive_object_list(b->store, url, names, count, e) : code;
    }
    const Tidemark__V1__BackupDescription *d = b->backup.description;
    *count = d->n_files;
    *names = mem_array(d->n_files, sizeof **names);
    for (size_t i = 0; i < d->n_files; i++) {
        (void)snprintf((*names)[i].name, sizeof(*names)[i].name, "%s", d->files[i]->name);
    }
    qsort(*names, *count, sizeof **names, io_compare_names);
    return ERR_OK;
}

static enum err_code remove_url(struct bucket_io *b, const char *path, struct err *e)
{
    char url[IO_PATH_MAX];
    char object[IO_PATH_MAX];
    enum err_code code = object_url_read_place(bytes_str(path), url, e);
    if (code == ERR_OK) {
        code = find_archived(b, url, object, e);
    }
    return code == ERR_OK ? object_store_remove(b->store, object, e) : code;
}

/* --- the io --- */

static enum err_code check_local(const char *path, struct err *e)
{
    return object_url_is(path)
               ? err_set(e, ERR_INVALID, "a local directory is needed here, and not a bucket")
               : ERR_OK;
}

static enum err_code open_any(struct io *io, const char *path, unsigned flags, struct file **out,
                              struct err *e)
{
    struct bucket_io *b = (struct bucket_io *)io;
    struct err why;
    enum err_code code = bucket_io_check(b, e);
    if (code == ERR_OK && flags == IO_READ && object_url_is(path)) {
        return note(b, open_url(b, path, out, &why), &why, e);
    }
    if (code == ERR_OK) {
        code = check_local(path, e);
    }
    return code == ERR_OK ? io_open(local_of(io), path, flags, out, e) : code;
}

static enum err_code list_any(struct io *io, const char *path, struct io_name **names,
                              size_t *count, struct err *e)
{
    struct bucket_io *b = (struct bucket_io *)io;
    struct err why;
    return object_url_is(path) ? note(b, list_url(b, path, names, count, &why), &why, e)
                               : io_list(local_of(io), path, names, count, e);
}

static enum err_code unlink_any(struct io *io, const char *path, struct err *e)
{
    struct bucket_io *b = (struct bucket_io *)io;
    struct err why;
    if (bucket_io_check(b, e) != ERR_OK) {
        return b->failure.code;
    }
    return object_url_is(path) ? note(b, remove_url(b, path, &why), &why, e)
                               : io_unlink(local_of(io), path, e);
}

static enum err_code rename_local(struct io *io, const char *from, const char *to, struct err *e)
{
    enum err_code code = bucket_io_check((struct bucket_io *)io, e);
    return code == ERR_OK ? io_rename(local_of(io), from, to, e) : code;
}

static enum err_code mkdir_local(struct io *io, const char *path, struct err *e)
{
    enum err_code code = check_local(path, e);
    return code == ERR_OK ? io_mkdir(local_of(io), path, e) : code;
}

static enum err_code rmdir_local(struct io *io, const char *path, struct err *e)
{
    return io_rmdir(local_of(io), path, e);
}

static enum err_code sync_local(struct io *io, const char *path, struct err *e)
{
    return io_sync_dir(local_of(io), path, e);
}

static enum err_code lock_local(struct io *io, const char *path, struct file **out, struct err *e)
{
    return io_lock(local_of(io), path, out, e);
}

static enum err_code lock_read(struct io *io, const char *path, struct file **out, struct err *e)
{
    return object_url_is(path) ? err_set(e, ERR_NOT_FOUND, "no node runs in a bucket")
                               : io_lock_read(local_of(io), path, out, e);
}

static enum err_code space_local(struct io *io, const char *path, uint64_t *size, struct err *e)
{
    return io_space(local_of(io), path, size, e);
}

static uint64_t monotonic_us(struct io *io)
{
    return io_monotonic_us(local_of(io));
}

static int64_t wall_us(struct io *io)
{
    return io_wall_us(local_of(io));
}

static void entropy(struct io *io, void *dst, size_t size)
{
    io_entropy(local_of(io), dst, size);
}

static uint64_t boot_id(struct io *io)
{
    return io_boot_id(local_of(io));
}

struct bucket_io *bucket_io_open(struct object_store *store)
{
    static const struct io_ops ops = {.open = open_any,
                                      .rename = rename_local,
                                      .unlink = unlink_any,
                                      .mkdir = mkdir_local,
                                      .rmdir = rmdir_local,
                                      .list = list_any,
                                      .sync_dir = sync_local,
                                      .lock = lock_local,
                                      .lock_read = lock_read,
                                      .space = space_local,
                                      .monotonic_us = monotonic_us,
                                      .wall_us = wall_us,
                                      .entropy = entropy,
                                      .boot_id = boot_id};
    struct bucket_io *b = mem_zalloc(sizeof *b);
    b->io.ops = &ops;
    b->store = store;
    return b;
}

void bucket_io_close(struct bucket_io *b)
{
    backup_record_deinit(&b->backup);
    backup_series_deinit(&b->series);
    object_store_close(b->store);
    mem_free(b);
}

struct io *bucket_io_io(struct bucket_io *b)
{
    return &b->io;
}

void bucket_io_limit_reads(struct bucket_io *b, size_t size)
{
    b->read_size_max = size;
}

enum err_code bucket_io_attach_backup(struct bucket_io *b, const char *url, struct err *e)
{
    CHECK(b->series.store == NULL);
    enum err_code code = backup_series_init(&b->series, b->store, url, false, e);
    if (code == ERR_OK) {
        code = backup_series_load(&b->series, b->series.chosen, &b->backup, e);
    }
    return code == ERR_OK ? object_url_read_place(bytes_str(url), b->backup_dir, e) : code;
}
