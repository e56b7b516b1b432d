/* SPDX-License-Identifier: Apache-2.0 */
#include "node/archive/archive_place.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/mem.h"
#include "proto/archive_file.h"

static const char memory_name[] = "archive-place";
static const char mark_text[] =
    "Tidemark stops archiving into this directory if this file is gone.\n";

static enum err_code unless_unsupported(enum err_code code)
{
    return code == ERR_UNSUPPORTED ? ERR_OK : code;
}

enum err_code archive_place_sync(const struct archive_place *p, struct err *e)
{
    return unless_unsupported(io_sync_dir(p->io, p->dir, e));
}

static enum err_code recall(const struct archive_place *p, const char *mark, bool *has_seen,
                            struct err *e)
{
    char path[IO_PATH_MAX];
    struct buf content = {0};
    enum err_code code = io_join(path, p->data_dir, memory_name, e);
    if (code == ERR_OK) {
        code = io_read_file(p->io, path, IO_PATH_MAX, &content, e);
    }
    *has_seen = code == ERR_OK && bytes_equal(buf_bytes(&content), bytes_str(mark));
    buf_deinit(&content);
    return code == ERR_NOT_FOUND ? ERR_OK : code;
}

/* Nodes that share the directory may do this at the same time. */
static enum err_code write_mark(const struct archive_place *p, const char *mark, bool creates,
                                struct err *e)
{
    const struct bytes text = bytes_str(mark_text);
    struct file *file = NULL;
    enum err_code code = io_open(p->io, mark, creates ? IO_WRITE | IO_CREATE : IO_WRITE, &file, e);
    if (code == ERR_OK) {
        code = file_write_at(file, 0, &text, 1, e);
    }
    if (code == ERR_OK && creates) {
        code = file_sync(file, e);
    }
    file_close(file);
    return code;
}

static bool has_archive_file(const struct archive_place *p)
{
    struct io_name *names = NULL;
    size_t count = 0;
    bool has = false;
    if (io_list(p->io, p->dir, &names, &count, NULL) == ERR_OK) {
        for (size_t i = 0; i < count && !has; i++) {
            struct archive_header named;
            has = archive_name_parse(names[i].name, &named);
        }
        mem_free(names);
    }
    return has;
}

static enum err_code make(const struct archive_place *p, const char *mark, struct err *e)
{
    enum err_code code = io_mkdir(p->io, p->dir, e);
    if (code == ERR_OK) {
        code = unless_unsupported(io_sync_parent(p->io, p->dir, e));
    }
    if (code == ERR_OK || code == ERR_EXISTS) {
        code = write_mark(p, mark, true, e);
    }
    if (code == ERR_OK && p->has_stored && p->log != NULL && !has_archive_file(p)) {
        log_warn(p->log, "node", "archive-dir-new", "dir=\"%s\"", p->dir);
    }
    return code;
}

enum err_code archive_place_check(const struct archive_place *p, struct err *e)
{
    char name[ARCHIVE_NAME_SIZE];
    char mark[IO_PATH_MAX];
    bool has_seen = false;
    bool exists = false;
    (void)snprintf(name, sizeof name, ".cluster-%016" PRIx64, p->cluster_id);
    enum err_code code = io_join(mark, p->dir, name, e);
    code = code == ERR_OK ? recall(p, mark, &has_seen, e) : code;
    code = code == ERR_OK ? io_exists(p->io, mark, &exists, e) : code;
    if (code != ERR_OK) {
        return code;
    }
    if (!exists && has_seen && !p->may_start_over) {
        return err_set(e, ERR_STATE,
                       "the archive directory is gone or was replaced, because %s is missing; put "
                       "the directory back, or create that file and make a new backup",
                       mark);
    }
    if (exists) {
        (void)write_mark(p, mark, false, NULL); /* an operator may own it */
    } else {
        code = make(p, mark, e);
    }
    if (code != ERR_OK || (exists && has_seen)) {
        return code;
    }
    code = archive_place_sync(p, e);
    return code == ERR_OK ? io_replace_file(p->io, p->data_dir, memory_name, bytes_str(mark), e)
                          : code;
}
