/* SPDX-License-Identifier: Apache-2.0 */
/* Creates and checks the marker file that shows whether the archive directory has vanished or was
 * replaced. */
#include "node/archive/archive_place.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/hash.h"
#include "base/mem.h"
#include "proto/archive_event.h"
#include "proto/archive_file.h"
#include "s3/archive_object.h"

enum { MARK_SIZE_MAX = 4096, LOSS_TAG_SIZE = 32 };

struct mark {
    struct object_store *store; /* NULL: the marker is a local file */
    char name[ARCHIVE_NAME_SIZE];
    char path[IO_PATH_MAX];
    char loss_tag[LOSS_TAG_SIZE];
    bool exists;
    struct buf content;
};

static const char memory_name[] = "archive-place";
static const char loss_text[] = "the archive directory is gone or was replaced, because";
static const char mark_text[] =
    "Tidemark stops archiving into this directory if this file is gone.\n";

static enum err_code unless_unsupported(enum err_code code)
{
    return code == ERR_UNSUPPORTED ? ERR_OK : code;
}

enum err_code archive_place_sync(const struct archive_place *p, struct err *e)
{
    return p->stores != NULL ? ERR_OK : unless_unsupported(io_sync_dir(p->io, p->dir, e));
}

static bool is_stopped(void *stop)
{
    return stop != NULL && *(const atomic_bool *)stop;
}

struct object_store *archive_place_open_store(const struct archive_place *p)
{
    struct object_store *store = p->stores->open(p->stores);
    store->patience =
        (struct object_patience){.is_cancelled = is_stopped, .context = (void *)(uintptr_t)p->stop};
    return store;
}

static enum err_code locate(const struct archive_place *p, struct mark *mark, struct err *e)
{
    (void)snprintf(mark->name, sizeof mark->name, ".cluster-%016" PRIx64, p->cluster_id);
    enum err_code code = io_join(mark->path, p->dir, mark->name, e);
    if (code == ERR_OK) {
        (void)snprintf(mark->loss_tag, sizeof mark->loss_tag,
                       ARCHIVE_LOST_PLACE_TAG "%016" PRIx64 "]", hash64(bytes_str(mark->path)));
    }
    return code;
}

uint64_t archive_place_id(const struct archive_place *p)
{
    struct mark mark = {0};
    return p->dir[0] != '\0' && locate(p, &mark, NULL) == ERR_OK ? hash64(bytes_str(mark.path)) : 0;
}

static enum err_code read_mark(const struct archive_place *p, struct mark *mark, struct err *e)
{
    enum err_code code = locate(p, mark, e);
    if (code == ERR_OK && mark->store != NULL) {
        struct object_info info;
        code = object_store_get(mark->store, mark->path, (struct object_range){0, MARK_SIZE_MAX},
                                &mark->content, &info, e);
        mark->exists = code == ERR_OK;
        return code == ERR_NOT_FOUND ? ERR_OK : code;
    }
    if (code == ERR_OK) {
        code = io_exists(p->io, mark->path, &mark->exists, e);
    }
    return code == ERR_OK && mark->exists
               ? io_read_file(p->io, mark->path, MARK_SIZE_MAX, &mark->content, e)
               : code;
}

/* Compares the marker file with the copy in the data directory. *has_seen: this node has seen a
 * marker at that path before. *is_same: the content is unchanged. */
static enum err_code recall(const struct archive_place *p, const struct mark *mark, bool *has_seen,
                            bool *is_same, struct err *e)
{
    char path[IO_PATH_MAX];
    struct buf memory = {0};
    enum err_code code = io_join(path, p->data_dir, memory_name, e);
    if (code == ERR_OK) {
        code = io_read_file(p->io, path, IO_PATH_MAX + MARK_SIZE_MAX, &memory, e);
    }
    size_t size = strlen(mark->path);
    *has_seen = code == ERR_OK && memory.size > size && memory.data[size] == '\n' &&
                memcmp(memory.data, mark->path, size) == 0;
    *is_same = *has_seen && mark->exists &&
               bytes_equal(bytes_of(memory.data + size + 1, memory.size - size - 1),
                           buf_bytes(&mark->content));
    buf_deinit(&memory);
    return code == ERR_NOT_FOUND ? ERR_OK : code;
}

static enum err_code remember(const struct archive_place *p, const struct mark *mark, struct err *e)
{
    struct buf memory = {0};
    buf_printf(&memory, "%s\n", mark->path);
    buf_put(&memory, mark->content.data, mark->content.size);
    enum err_code code = archive_place_sync(p, e);
    if (code == ERR_OK) {
        code = io_replace_file(p->io, p->data_dir, memory_name, buf_bytes(&memory), e);
    }
    buf_deinit(&memory);
    return code;
}

/* Rewrites the marker file to update its modification time. Failure is ignored, because an operator
 * may own the file. */
static void refresh(const struct archive_place *p, const struct mark *mark)
{
    const struct bytes text = buf_bytes(&mark->content);
    if (mark->store != NULL) {
        if (p->renews) {
            (void)!object_store_put(mark->store, mark->path, text, NULL);
        }
        return;
    }
    struct file *file = NULL;
    if (io_open(p->io, mark->path, IO_WRITE, &file, NULL) == ERR_OK) {
        enum err_code code =
            text.size > 0 ? file_write_at(file, 0, &text, 1, NULL) : file_resize(file, 0, NULL);
        (void)code;
    }
    file_close(file);
}

static bool has_archive_file(const struct archive_place *p, const struct mark *mark)
{
    struct io_name *names = NULL;
    size_t count = 0;
    bool has = false;
    enum err_code code = mark->store != NULL
                             ? archive_object_list(mark->store, p->dir, &names, &count, NULL)
                             : io_list(p->io, p->dir, &names, &count, NULL);
    if (code == ERR_OK) {
        for (size_t i = 0; i < count && !has; i++) {
            struct archive_header named;
            has = archive_name_parse(names[i].name, &named);
        }
        mem_free(names);
    }
    return has;
}

static enum err_code write_file(const struct archive_place *p, const struct mark *mark,
                                struct err *e)
{
    enum err_code code = io_mkdir(p->io, p->dir, e);
    if (code == ERR_OK) {
        code = unless_unsupported(io_sync_parent(p->io, p->dir, e));
    }
    if (code == ERR_OK || code == ERR_EXISTS) {
        code = unless_unsupported(
            io_replace_file(p->io, p->dir, mark->name, buf_bytes(&mark->content), e));
    }
    return code;
}

/* Creates the marker file atomically, because an empty marker would count as made by the
 * operator. */
static enum err_code make(const struct archive_place *p, struct mark *mark, struct err *e)
{
    buf_printf(&mark->content, "%s", mark_text);
    if (p->stored_count > 0) {
        buf_printf(&mark->content, "Made by node %016" PRIx64 " after %" PRIu64 " files.\n",
                   p->node_id, p->stored_count);
    }
    enum err_code code = mark->store != NULL ? object_store_put(mark->store, mark->path,
                                                                buf_bytes(&mark->content), e)
                                             : write_file(p, mark, e);
    if (code == ERR_OK && p->stored_count > 0 && p->log != NULL && !has_archive_file(p, mark)) {
        log_warn(p->log, "node", "archive-dir-new", "dir=\"%s\"", p->dir);
    }
    mark->exists = code == ERR_OK;
    return code;
}

static enum err_code judge(const struct archive_place *p, const struct mark *mark, bool has_seen,
                           bool is_same, struct err *e)
{
    if (p->leads && p->stored_count == 0) {
        return ERR_OK; /* nothing was archived yet, so no file can have vanished */
    }
    if (!mark->exists && (has_seen || p->is_missed)) {
        return err_set(
            e, ERR_STATE,
            "%s %s %s is missing; put the directory back, or create that file and make a "
            "new backup",
            mark->loss_tag, loss_text, mark->path);
    }
    if (has_seen && !is_same && mark->content.size > 0) {
        return err_set(
            e, ERR_STATE,
            "%s %s %s has changed; put the directory back, or empty that file and make a "
            "new backup",
            mark->loss_tag, loss_text, mark->path);
    }
    return ERR_OK;
}

enum err_code archive_place_check(const struct archive_place *p, struct err *e)
{
    struct mark mark = {.store = p->stores != NULL ? archive_place_open_store(p) : NULL};
    bool has_seen = false;
    bool is_same = false;
    enum err_code code = read_mark(p, &mark, e);
    if (code == ERR_OK) {
        code = recall(p, &mark, &has_seen, &is_same, e);
    }
    if (code == ERR_OK) {
        code = judge(p, &mark, has_seen, is_same, e);
    }
    if (code == ERR_OK && mark.exists) {
        refresh(p, &mark);
    } else if (code == ERR_OK && p->leads) {
        code = make(p, &mark, e);
    }
    if (code == ERR_OK && mark.exists && !is_same) {
        code = remember(p, &mark, e);
    }
    object_store_close(mark.store);
    buf_deinit(&mark.content);
    return code;
}
