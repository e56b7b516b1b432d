/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the files of an export in import order, and streams them in pieces. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier): strverscmp */
#endif
#include "csv/export_reader.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/mem.h"

enum { ORDER_SIZE_MAX = 16 * 1024 * 1024 };

struct export_reader {
    struct confined_dir dir;
    char path[IO_PATH_MAX];
    char **names; /* the files to read, relative to 'path' */
    size_t count;
    size_t capacity;
    uint64_t size;
    size_t next;
    struct file *file;
    uint64_t offset;
    uint8_t piece[EXPORT_PIECE_SIZE];
};

static enum err_code join(char out[IO_PATH_MAX], const char *dir, const char *name, struct err *e)
{
    if (dir[0] != 0 && name[0] != 0) {
        return io_join(out, dir, name, e);
    }
    (void)snprintf(out, IO_PATH_MAX, "%s%s", dir, name);
    return ERR_OK;
}

static enum err_code open_file(const struct export_reader *r, const char *name, struct file **out,
                               struct err *e)
{
    char path[IO_PATH_MAX];
    enum err_code code = join(path, r->path, name, e);
    return code == ERR_OK ? confined_dir_open(r->dir, path, out, e) : code;
}

/* Opens the file once now, so that an unreadable one is refused before any row is stored. */
static enum err_code add_file(struct export_reader *r, const char *dir, const char *name,
                              struct err *e)
{
    char relative[IO_PATH_MAX];
    struct file *file = NULL;
    uint64_t size = 0;
    enum err_code code = join(relative, dir, name, e);
    if (code == ERR_OK) {
        code = open_file(r, relative, &file, e);
    }
    if (code == ERR_OK) {
        code = file_size(file, &size, e);
    }
    file_close(file);
    if (code == ERR_OK) {
        r->names =
            (char **)mem_grow((void *)r->names, &r->capacity, r->count + 1, sizeof *r->names);
        r->names[r->count++] = mem_strdup(relative);
        r->size += size;
    }
    return code;
}

static int compare_names(const void *a, const void *b)
{
    return strverscmp(((const struct io_name *)a)->name, ((const struct io_name *)b)->name);
}

static enum err_code list(const struct export_reader *r, const char *dir, struct io_name **names,
                          size_t *count, struct err *e)
{
    char path[IO_PATH_MAX];
    enum err_code code = join(path, r->path, dir, e);
    if (code == ERR_OK) {
        code = confined_dir_list(r->dir, path, names, count, e);
    }
    if (*count > 1) {
        qsort(*names, *count, sizeof **names, compare_names);
    }
    return code;
}

static enum err_code add_data(struct export_reader *r, const char *dir, struct err *e)
{
    struct io_name *names = NULL;
    size_t count = 0;
    enum err_code code = list(r, dir, &names, &count, e);
    for (size_t i = 0; i < count && code == ERR_OK; i++) {
        code = export_is_data_name(names[i].name) ? add_file(r, dir, names[i].name, e) : ERR_OK;
    }
    mem_free(names);
    return code;
}

static enum err_code read_order(const struct export_reader *r, struct buf *out, struct err *e)
{
    struct file *file = NULL;
    uint64_t size = 0;
    enum err_code code = open_file(r, EXPORT_ORDER_NAME, &file, e);
    if (code == ERR_OK) {
        code = file_size(file, &size, e);
    }
    if (code == ERR_OK && size > ORDER_SIZE_MAX) {
        code =
            err_set(e, ERR_RANGE, EXPORT_ORDER_NAME " may have at most %d bytes", ORDER_SIZE_MAX);
    }
    if (code == ERR_OK && size > 0) {
        code = file_read_at(file, 0, buf_extend(out, (size_t)size), (size_t)size, &out->size, e);
    }
    buf_put_u8(out, 0);
    file_close(file);
    return code;
}

/* Adds the data files of a table's directory, unless *is_added is already set, and sets it. */
static enum err_code add_table(struct export_reader *r, const struct io_name *name, bool *is_added,
                               struct err *e)
{
    char dir[IO_PATH_MAX];
    if (*is_added || name->name[0] == '.') {
        return ERR_OK;
    }
    *is_added = true;
    enum err_code code = io_join(dir, EXPORT_TABLES_DIR, name->name, e);
    return code == ERR_OK ? add_data(r, dir, e) : code;
}

/* Returns the table directory that a line of order.txt names, or NULL. */
static const struct io_name *find_table(const struct io_name *names, size_t count, const char *line,
                                        size_t size)
{
    struct io_name wanted = {0};
    size_t start = strcspn(line, "/") + 1;
    if (count == 0 || size < start || size - start >= sizeof wanted.name) {
        return NULL;
    }
    memcpy(wanted.name, line + start, size - start);
    return bsearch(&wanted, names, count, sizeof *names, compare_names);
}

static enum err_code add_tables(struct export_reader *r, bool has_order, struct err *e)
{
    struct io_name *names = NULL;
    size_t count = 0;
    struct buf order = {0};
    enum err_code code = list(r, EXPORT_TABLES_DIR, &names, &count, e);
    if (code == ERR_OK && has_order) {
        code = read_order(r, &order, e);
    }
    bool *added = mem_array(count + 1, sizeof *added);
    for (const char *at = order.size > 0 ? (const char *)order.data : "";
         *at != 0 && code == ERR_OK; at += strspn(at, "\r\n")) {
        size_t size = strcspn(at, "\r\n");
        const struct io_name *name = find_table(names, count, at, size);
        code = name != NULL ? add_table(r, name, &added[name - names], e) : ERR_OK;
        at += size;
    }
    for (size_t i = 0; i < count && code == ERR_OK; i++) {
        code = add_table(r, &names[i], &added[i], e);
    }
    buf_deinit(&order);
    mem_free(added);
    mem_free(names);
    return code;
}

static bool has_name(const struct io_name *names, size_t count, const char *name)
{
    size_t i = 0;
    while (i < count && strcmp(names[i].name, name) != 0) {
        i++;
    }
    return i < count;
}

static enum err_code add_export(struct export_reader *r, const struct io_name *names, size_t count,
                                struct err *e)
{
    const char *slash = r->dir.root[0] != 0 && r->path[0] != 0 ? "/" : "";
    if (has_name(names, count, EXPORT_INCOMPLETE_NAME)) {
        return err_set(e, ERR_STATE,
                       "the export in %s%s%s is incomplete: it is still running, or it was "
                       "interrupted",
                       r->dir.root, slash, r->path);
    }
    enum err_code code =
        has_name(names, count, EXPORT_META_NAME) ? add_file(r, "", EXPORT_META_NAME, e) : ERR_OK;
    if (code == ERR_OK) {
        code = add_data(r, "", e);
    }
    if (code == ERR_OK && has_name(names, count, EXPORT_TABLES_DIR)) {
        code = add_tables(r, has_name(names, count, EXPORT_ORDER_NAME), e);
    }
    if (code == ERR_OK && r->count == 0 && has_name(names, count, EXPORT_PARQUET_END_NAME)) {
        return err_set(e, ERR_NOT_FOUND,
                       "%s%s%s is a Parquet export, and Parquet cannot be imported; export the "
                       "data as CSV",
                       r->dir.root, slash, r->path);
    }
    if (code == ERR_OK && r->count == 0) {
        return err_set(e, ERR_NOT_FOUND, "%s%s%s has neither " EXPORT_META_NAME " nor .csv files",
                       r->dir.root, slash, r->path);
    }
    return code;
}

enum err_code export_reader_open(struct confined_dir dir, const char *path,
                                 struct export_reader **out, struct err *e)
{
    struct io_name *names = NULL;
    size_t count = 0;
    enum err_code code = confined_dir_list(dir, path, &names, &count, e);
    struct export_reader *r = mem_zalloc(sizeof *r);
    r->dir = dir;
    (void)snprintf(r->path, sizeof r->path, "%s", path);
    if (code == ERR_OK) {
        code = add_export(r, names, count, e);
    } else if (code == ERR_INVALID) {
        size_t size = export_dir_of(bytes_str(r->path)).size;
        r->path[size] = 0;
        code = add_file(r, "", path + size + (path[size] == '/' ? 1 : 0), e);
    }
    mem_free(names);
    if (code != ERR_OK) {
        export_reader_close(r);
        return code;
    }
    *out = r;
    return ERR_OK;
}

void export_reader_close(struct export_reader *r)
{
    if (r == NULL) {
        return;
    }
    for (size_t i = 0; i < r->count; i++) {
        mem_free(r->names[i]);
    }
    mem_free((void *)r->names);
    file_close(r->file);
    mem_free(r);
}

const char *export_reader_dir(const struct export_reader *r)
{
    return r->path;
}

uint64_t export_reader_size(const struct export_reader *r)
{
    return r->size;
}

enum err_code export_reader_next(struct export_reader *r, struct export_piece *out, struct err *e)
{
    *out = (struct export_piece){.kind = EXPORT_END};
    if (r->file != NULL) {
        size_t size = 0;
        enum err_code code = file_read_at(r->file, r->offset, r->piece, sizeof r->piece, &size, e);
        if (code != ERR_OK || size > 0) {
            r->offset += size;
            *out = (struct export_piece){EXPORT_DATA, bytes_of(r->piece, size)};
            return code;
        }
        file_close(r->file);
        r->file = NULL;
    }
    if (r->next == r->count) {
        return ERR_OK;
    }
    const char *name = r->names[r->next++];
    r->offset = 0;
    *out = (struct export_piece){EXPORT_FILE, bytes_str(name)};
    return open_file(r, name, &r->file, e);
}
