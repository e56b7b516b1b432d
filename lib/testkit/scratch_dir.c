/* SPDX-License-Identifier: Apache-2.0 */
/* Creates, fills and recursively deletes a test directory under TMPDIR. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier): nftw */
#endif
#include "testkit/scratch_dir.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "io/confined_dir.h"
#include "io/io_posix.h"

enum { OPEN_DIRS_MAX = 8 };

void scratch_dir_init(struct scratch_dir *d)
{
    const char *parent = getenv("TMPDIR");
    *d = (struct scratch_dir){0};
    (void)snprintf(d->root, sizeof d->root, "%s/tidemark-test-XXXXXX",
                   parent != NULL ? parent : "/tmp");
    const char *made = mkdtemp(d->root);
    CHECK(made != NULL);
}

static int remove_entry(const char *path, const struct stat *status, int kind, struct FTW *walk)
{
    (void)status;
    (void)kind;
    (void)walk;
    return remove(path);
}

void scratch_dir_deinit(struct scratch_dir *d)
{
    int failed = nftw(d->root, remove_entry, OPEN_DIRS_MAX, FTW_DEPTH | FTW_PHYS);
    CHECK(failed == 0);
    buf_deinit(&d->content);
}

const char *scratch_dir_path(struct scratch_dir *d, const char *name)
{
    enum err_code code = io_join(d->path, d->root, name[0] != 0 ? name : ".", NULL);
    CHECK(code == ERR_OK);
    return d->path;
}

void scratch_dir_write(struct scratch_dir *d, const char *name, struct bytes content)
{
    const char *slash = strrchr(name, '/');
    char *parent = mem_format("%.*s", slash != NULL ? (int)(slash - name) : 0, name);
    struct file *file = NULL;
    enum err_code code = confined_dir_make((struct confined_dir){.root = d->root}, parent, NULL);
    if (code == ERR_OK) {
        code = io_open(io_posix(), scratch_dir_path(d, name), IO_WRITE | IO_CREATE, &file, NULL);
    }
    if (code == ERR_OK) {
        code = file_resize(file, 0, NULL);
    }
    if (code == ERR_OK) {
        code = file_write_at(file, 0, &content, 1, NULL);
    }
    CHECK(code == ERR_OK);
    file_close(file);
    mem_free(parent);
}

const char *scratch_dir_read(struct scratch_dir *d, const char *name)
{
    const char *path = scratch_dir_path(d, name);
    struct io_name *names = NULL;
    size_t count = 0;
    buf_reset(&d->content);
    if (io_list(io_posix(), path, &names, &count, NULL) != ERR_OK &&
        io_read_file(io_posix(), path, INT32_MAX, &d->content, NULL) != ERR_OK) {
        return "(missing)";
    }
    for (size_t i = 0; i < count; i++) {
        buf_printf(&d->content, "%s ", names[i].name);
    }
    mem_free(names);
    buf_put_u8(&d->content, 0);
    d->content.size--;
    return (const char *)d->content.data;
}
