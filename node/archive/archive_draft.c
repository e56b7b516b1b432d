/* SPDX-License-Identifier: Apache-2.0 */
/* Writes an archive file under a temporary name, then publishes it in the archive directory,
 * uploads it or passes it to archive_command. */
#include "node/archive/archive_draft.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "io/content_hash.h"
#include "io/io_direct.h"
#include "io/shell_command.h"
#include "s3/archive_object.h"

enum { WRITE_SIZE = MEM_LARGE_SIZE, COMMAND_LIMIT_MS = 10 * 60 * 1000 };

_Static_assert(WRITE_SIZE % IO_DIRECT_ALIGNMENT == 0, "a full window can be written directly");

static const char OWN_DIR[] = "archive-outgoing";

struct archive_draft {
    struct archive_target target;
    struct archive_header header;
    struct archive_range made;
    char name[ARCHIVE_NAME_SIZE];
    char dir[IO_PATH_MAX];
    char draft_path[IO_PATH_MAX];
    char path[IO_PATH_MAX];
    struct file *file;
    uint64_t written;
    bool direct; /* writes bypass the page cache */
    /* Write buffer of WRITE_SIZE bytes, for the data from file offset 'written' on. */
    uint8_t *window;
    size_t filled;
    struct content_hash hash; /* hash of the bytes written so far; only computed for an S3 upload */
};

static bool has_bucket(const struct archive_draft *d)
{
    return d->target.place.stores != NULL;
}

static bool has_dir(const struct archive_draft *d)
{
    return d->target.place.dir[0] != '\0' && !has_bucket(d);
}

/* Deletes the files in the staging directory. A crash during archive_command leaves a file
 * there. */
static void empty_own_dir(struct io *io, const char *dir)
{
    struct io_name *names = NULL;
    size_t count = 0;
    if (io_list(io, dir, &names, &count, NULL) != ERR_OK) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        char path[IO_PATH_MAX];
        if (io_join(path, dir, names[i].name, NULL) == ERR_OK &&
            io_unlink(io, path, NULL) != ERR_OK) {
            break;
        }
    }
    mem_free(names);
}

void archive_draft_clean(struct io *io, const char *data_dir)
{
    char dir[IO_PATH_MAX];
    if (io_join(dir, data_dir, OWN_DIR, NULL) == ERR_OK) {
        empty_own_dir(io, dir);
    }
}

static enum err_code choose_paths(struct archive_draft *d, struct err *e)
{
    char draft_name[ARCHIVE_NAME_SIZE];
    (void)snprintf(draft_name, sizeof draft_name, ".partial-%016" PRIx64, d->target.node_id);
    (void)archive_name(&d->header, d->name);
    (void)snprintf(d->dir, sizeof d->dir, "%s", d->target.place.dir);
    enum err_code code =
        has_dir(d) ? ERR_OK : io_join(d->dir, d->target.place.data_dir, OWN_DIR, e);
    if (code == ERR_OK) {
        code = io_join(d->draft_path, d->dir, draft_name, e);
    }
    return code == ERR_OK ? io_join(d->path, d->dir, d->name, e) : code;
}

static enum err_code prepare_own_dir(const struct archive_draft *d, struct err *e)
{
    enum err_code code = io_mkdir(d->target.place.io, d->dir, e);
    empty_own_dir(d->target.place.io, d->dir);
    return code == ERR_EXISTS ? ERR_OK : code;
}

static enum err_code create(struct archive_draft *d, struct err *e)
{
    enum err_code code =
        has_dir(d) || has_bucket(d) ? archive_place_check(&d->target.place, e) : ERR_OK;
    if (code == ERR_OK && !has_dir(d)) {
        code = prepare_own_dir(d, e);
    }
    if (code == ERR_OK) {
        code = io_open(d->target.place.io, d->draft_path, IO_WRITE | IO_CREATE, &d->file, e);
    }
    return code == ERR_OK ? file_resize(d->file, 0, e) : code;
}

enum err_code archive_draft_open(const struct archive_target *target,
                                 const struct archive_header *header, struct archive_draft **out,
                                 struct err *e)
{
    struct archive_draft *d = mem_zalloc(sizeof *d);
    d->target = *target;
    d->header = *header;
    d->made = (struct archive_range){.index_last = header->range.index_first - 1,
                                     .chain = header->range.chain_before};
    d->window = mem_large(WRITE_SIZE);
    struct buf head = {0};
    archive_header_encode(header, &head);
    memcpy(d->window, head.data, head.size);
    d->filled = head.size;
    buf_deinit(&head);
    enum err_code code = choose_paths(d, e);
    if (code == ERR_OK) {
        code = create(d, e);
    }
    if (code != ERR_OK) {
        archive_draft_close(d);
        return code;
    }
    /* archive_command or an upload reads the file back at once, so keep the page cache in those
     * cases. */
    d->direct = target->command[0] == '\0' && !has_bucket(d) && file_set_direct(d->file, true);
    *out = d;
    return ERR_OK;
}

struct archive_range archive_draft_range(const struct archive_draft *d)
{
    return d->made;
}

/* Flushes the write buffer. The last piece of the file is not aligned, so it goes through the page
 * cache. A failed direct write is repeated that way too, because a file system may demand a larger
 * alignment than ours. */
static enum err_code write_out(struct archive_draft *d, struct err *e)
{
    struct bytes bytes = bytes_of(d->window, d->filled);
    uint64_t offset = d->written;
    d->written += bytes.size;
    d->filled = 0;
    if (has_bucket(d)) {
        content_hash_add(&d->hash, bytes);
    }
    if (bytes.size == 0 || (d->direct && bytes.size == WRITE_SIZE &&
                            file_write_at(d->file, offset, &bytes, 1, NULL) == ERR_OK)) {
        return ERR_OK;
    }
    d->direct = d->direct && !file_set_direct(d->file, false);
    return file_write_at(d->file, offset, &bytes, 1, e);
}

static enum err_code add_bytes(struct archive_draft *d, struct bytes bytes, struct err *e)
{
    enum err_code code = ERR_OK;
    for (struct cursor c = cursor_of(bytes); c.size > 0 && code == ERR_OK;) {
        size_t room = WRITE_SIZE - d->filled;
        struct bytes piece = cursor_take(&c, c.size < room ? c.size : room);
        memcpy(d->window + d->filled, piece.data, piece.size);
        d->filled += piece.size;
        code = d->filled == WRITE_SIZE ? write_out(d, e) : ERR_OK;
    }
    return code;
}

enum err_code archive_draft_add(struct archive_draft *d, const struct archive_record *record,
                                struct err *e)
{
    uint8_t head[ARCHIVE_RECORD_HEADER_SIZE];
    archive_range_add_head(&d->made, record, head);
    enum err_code code = add_bytes(d, bytes_of(head, sizeof head), e);
    return code == ERR_OK ? add_bytes(d, record->payload, e) : code;
}

/* Checks that an existing file of this name is a copy of ours, which a former leader may have
 * stored or begun to store. Comparing the headers is enough, because a header identifies the whole
 * content. */
static enum err_code check_replaceable(const struct archive_draft *d, struct err *e)
{
    struct file *file = NULL;
    enum err_code code = io_open(d->target.place.io, d->path, IO_READ, &file, e);
    if (code != ERR_OK) {
        return code == ERR_NOT_FOUND ? ERR_OK : code;
    }
    uint8_t found[ARCHIVE_HEADER_SIZE_MAX];
    size_t size = 0;
    code = file_read_at(file, 0, found, archive_header_size(&d->header), &size, e);
    file_close(file);
    struct buf own = {0};
    archive_header_encode(&d->header, &own);
    if (code == ERR_OK && memcmp(found, own.data, size) != 0) {
        code =
            err_set(e, ERR_EXISTS,
                    "%s exists with other content; give each cluster its own directory", d->path);
    }
    buf_deinit(&own);
    return code;
}

static enum err_code publish(struct archive_draft *d, struct err *e)
{
    enum err_code code = file_sync(d->file, e);
    if (code == ERR_OK) {
        code = check_replaceable(d, e);
    }
    if (code == ERR_OK) {
        code = io_rename(d->target.place.io, d->draft_path, d->path, e);
    }
    return code == ERR_OK ? archive_place_sync(&d->target.place, e) : code;
}

static enum err_code upload(struct archive_draft *d, struct err *e)
{
    char path[IO_PATH_MAX];
    struct object_store *store = archive_place_open_store(&d->target.place);
    enum err_code code = io_join(path, d->target.place.dir, d->name, e);
    if (code == ERR_OK) {
        code = archive_object_put(store, path, d->file, content_hash_end(&d->hash), e);
    }
    object_store_close(store);
    return code;
}

enum err_code archive_draft_store(struct archive_draft *d, struct err *e)
{
    CHECK(d->header.is_gap || archive_range_is_complete(&d->made, &d->header.range));
    enum err_code code = write_out(d, e);
    if (code == ERR_OK) {
        code =
            has_dir(d) ? publish(d, e) : io_rename(d->target.place.io, d->draft_path, d->path, e);
    }
    if (code == ERR_OK && has_bucket(d)) {
        code = upload(d, e);
    }
    if (code != ERR_OK || d->target.command[0] == '\0') {
        return code;
    }
    const struct shell_command command = {.text = d->target.command,
                                          .path = d->path,
                                          .name = d->name,
                                          .limit_ms = COMMAND_LIMIT_MS,
                                          .stop = d->target.place.stop};
    struct err why;
    code = shell_command_run(&command, &why);
    return code == ERR_OK ? ERR_OK : err_set(e, code, "archive_command %s", why.text);
}

void archive_draft_close(struct archive_draft *d)
{
    if (d == NULL) {
        return;
    }
    if (d->file != NULL) {
        /* Evict the file from the page cache, as nobody will read it soon. */
        file_forget(d->file, 0, d->written);
        file_close(d->file);
        enum err_code code = io_unlink(d->target.place.io, d->draft_path, NULL);
        if (code == ERR_NOT_FOUND && !has_dir(d)) {
            empty_own_dir(d->target.place.io, d->dir);
        }
    }
    content_hash_deinit(&d->hash);
    mem_free(d->window);
    mem_free(d);
}
