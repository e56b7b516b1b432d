/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the files of an export to a directory or an object store, and removes them if the export
 * is not finished. */
#include "csv/export_writer.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/limits.h"
#include "base/mem.h"
#include "io/io_posix.h"

enum { SPACE_CHECK_SIZE = 16 * LIMIT_MIB };

struct export_writer {
    struct export_writer_options options;
    char path[IO_PATH_MAX];
    char **made; /* the files and directories created below 'path', parents first */
    size_t made_count;
    size_t made_capacity;
    char dir[IO_PATH_MAX]; /* the current file's directory, relative to the export */
    struct file *file;
    uint64_t file_size;
    uint64_t unchecked_size; /* bytes written since the last check of the free space */
    bool finished;
};

static enum err_code path_of(const struct export_writer *w, struct bytes name,
                             char out[IO_PATH_MAX], struct err *e)
{
    int size = snprintf(out, IO_PATH_MAX, "%s%s%.*s", w->path, w->path[0] != 0 ? "/" : "",
                        (int)name.size, (const char *)name.data);
    return size < IO_PATH_MAX ? ERR_OK : err_set(e, ERR_RANGE, "the path is too long: %s", out);
}

static void remember(struct export_writer *w, const char *path)
{
    w->made =
        (char **)mem_grow((void *)w->made, &w->made_capacity, w->made_count + 1, sizeof *w->made);
    w->made[w->made_count++] = mem_strdup(path);
}

/* Closes the current file. For a local file, dropping the page cache starts write-back, which
 * shortens the final syncs. In an object store, the sync is what creates the object. */
static enum err_code end_file(struct export_writer *w, struct err *e)
{
    enum err_code code = ERR_OK;
    if (w->file != NULL && w->options.dir.store != NULL) {
        code = file_sync(w->file, e);
    } else if (w->file != NULL) {
        file_forget(w->file, 0, w->file_size);
    }
    file_close(w->file);
    w->file = NULL;
    w->file_size = 0;
    return code;
}

static enum err_code enter_dir(struct export_writer *w, struct bytes dir, struct err *e)
{
    char path[IO_PATH_MAX];
    enum err_code code = ERR_OK;
    size_t known = strlen(w->dir);
    for (size_t end = 1; end <= dir.size && code == ERR_OK; end++) {
        bool shared = end <= known && memcmp(w->dir, dir.data, end) == 0 &&
                      (end == known || w->dir[end] == '/');
        if ((end == dir.size || dir.data[end] == '/') && !shared) {
            code = path_of(w, bytes_of(dir.data, end), path, e);
            if (code == ERR_OK) {
                code = confined_dir_make(w->options.dir, path, e);
            }
            remember(w, path);
        }
    }
    (void)snprintf(w->dir, sizeof w->dir, "%.*s", (int)dir.size, (const char *)dir.data);
    return code;
}

static enum err_code begin_file(struct export_writer *w, struct bytes name, struct err *e)
{
    char path[IO_PATH_MAX];
    enum err_code code = end_file(w, e);
    if (code == ERR_OK) {
        code = path_of(w, name, path, e);
    }
    if (code == ERR_OK) {
        code = enter_dir(w, export_dir_of(name), e);
    }
    if (code == ERR_OK) {
        code = confined_dir_create(w->options.dir, path, &w->file, e);
    }
    if (code == ERR_OK) {
        remember(w, path);
    }
    return code;
}

static enum err_code occupy(struct export_writer *w, struct err *e)
{
    struct confined_dir dir = w->options.dir;
    struct io_name *names = NULL;
    size_t count = 0;
    enum err_code code = confined_dir_make(dir, w->path, e);
    if (code == ERR_OK) {
        code = confined_dir_list(dir, w->path, &names, &count, e);
    }
    count -= count == 1 && strcmp(names[0].name, "lost+found") == 0 ? 1 : 0;
    const char *advice = "; name a new or an empty directory";
    for (size_t i = 0; i < count; i++) {
        if (strcmp(names[i].name, EXPORT_INCOMPLETE_NAME) == 0) {
            advice = ": it has an export that is still running or was interrupted; delete all its "
                     "files, or name another path";
        }
    }
    mem_free(names);
    if (count > 0) {
        return err_set(e, ERR_EXISTS, "export path %s%s%s is not empty%s", dir.root,
                       dir.root[0] != 0 && w->path[0] != 0 ? "/" : "", w->path, advice);
    }
    if (code == ERR_OK) {
        code = begin_file(w, bytes_str(EXPORT_INCOMPLETE_NAME), e);
    }
    if (code == ERR_OK) {
        code = end_file(w, e);
    }
    return code == ERR_OK ? confined_dir_sync(dir, w->path, e) : code;
}

enum err_code export_writer_open(const struct export_writer_options *options,
                                 struct export_writer **out, struct err *e)
{
    if (strlen(options->path) >= IO_PATH_MAX) {
        return err_set(e, ERR_RANGE, "a path may have %d bytes", IO_PATH_MAX - 1);
    }
    struct export_writer *w = mem_zalloc(sizeof *w);
    w->options = *options;
    w->unchecked_size = SPACE_CHECK_SIZE;
    (void)snprintf(w->path, sizeof w->path, "%s", options->path);
    enum err_code code = options->adds ? ERR_OK : occupy(w, e);
    if (code != ERR_OK) {
        export_writer_close(w);
        return code;
    }
    *out = w;
    return ERR_OK;
}

bool export_writer_discard(struct export_writer *w)
{
    if (w == NULL) {
        return true;
    }
    file_close(w->file);
    w->file = NULL;
    bool keeps = w->finished || w->options.adds;
    bool removes = !keeps;
    while (w->made_count > 0) {
        char *path = w->made[--w->made_count];
        /* The file "incomplete" is removed last, and stays if any other removal fails. */
        removes = removes && confined_dir_remove(w->options.dir, path, NULL) == ERR_OK;
        mem_free(path);
    }
    return keeps || removes;
}

void export_writer_close(struct export_writer *w)
{
    if (w == NULL) {
        return;
    }
    (void)export_writer_discard(w);
    mem_free((void *)w->made);
    mem_free(w);
}

static enum err_code check_space(struct export_writer *w, struct err *e)
{
    char path[IO_PATH_MAX];
    uint64_t free_size = 0;
    if (w->options.free_size_min == 0 || w->options.dir.store != NULL ||
        w->unchecked_size < SPACE_CHECK_SIZE) {
        return ERR_OK;
    }
    w->unchecked_size = 0;
    enum err_code code = io_join(path, w->options.dir.root, w->path[0] != 0 ? w->path : ".", e);
    if (code == ERR_OK) {
        code = io_space(io_posix(), path, &free_size, e);
    }
    if (code == ERR_OK && free_size < w->options.free_size_min) {
        return err_set(e, ERR_NO_SPACE, "%s has less than %" PRIu64 " MiB of free space", path,
                       w->options.free_size_min / LIMIT_MIB);
    }
    return code;
}

enum err_code export_writer_put(struct export_writer *w, struct export_piece piece, struct err *e)
{
    if (piece.kind == EXPORT_FILE) {
        return begin_file(w, piece.bytes, e);
    }
    if (w->file == NULL) {
        return err_set(e, ERR_INVALID, "the export has data outside a file");
    }
    enum err_code code = check_space(w, e);
    if (code == ERR_OK) {
        code = file_write_at(w->file, w->file_size, &piece.bytes, 1, e);
    }
    w->file_size += piece.bytes.size;
    w->unchecked_size += piece.bytes.size;
    return code;
}

enum err_code export_writer_finish(struct export_writer *w, struct err *e)
{
    struct confined_dir dir = w->options.dir;
    enum err_code code = end_file(w, e);
    for (size_t i = 0; i < w->made_count && code == ERR_OK; i++) {
        code = confined_dir_sync(dir, w->made[i], e);
    }
    if (code == ERR_OK) {
        code = confined_dir_sync(dir, w->path, e);
    }
    if (code == ERR_OK && !w->options.adds) {
        code = confined_dir_remove(dir, w->made[0], e);
        w->finished = code == ERR_OK;
        if (code == ERR_OK) {
            code = confined_dir_sync(dir, w->path, e);
        }
    }
    return code;
}
