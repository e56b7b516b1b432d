/* SPDX-License-Identifier: Apache-2.0 */
/* Uploads a part and its summary to the object store, and downloads and verifies them, one request
 * at a time. */
#include "tsdb/store/cold_transfer.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "io/content_hash.h"
#include "tsdb/store/part_summary.h"

#define DOWNLOAD_PREFIX "download-"

enum { DOWNLOAD_STEP_SIZE = 8 * 1024 * 1024 };

/* --- uploading --- */

struct cold_upload {
    struct io *io;
    char *dir;
    struct part_info info;
    struct cold_location location;
    bool rereads;
    struct part *part; /* NULL until the first step */
    uint64_t sent_count;
    struct content_hash hash; /* running hash of the objects sent so far */
    struct buf object;        /* the next object to send; empty if it is not read yet */
    bool is_done;
};

struct cold_upload *cold_upload_open(const struct cold_upload_options *options)
{
    CHECK(hash128_equal(options->key.hash, options->info.hash));
    CHECK(options->object_size <= COLD_OBJECT_SIZE);
    struct cold_upload *u = mem_zalloc(sizeof *u);
    u->io = options->io;
    u->dir = mem_format("%s", options->dir);
    u->info = options->info;
    u->location.key = options->key;
    u->location.object_size = options->object_size > 0 ? options->object_size : COLD_OBJECT_SIZE;
#ifdef TIDEMARK_VERIFY
    u->rereads = options->rereads;
#endif
    return u;
}

void cold_upload_close(struct cold_upload *u)
{
    if (u != NULL) {
        part_close(u->part);
        content_hash_deinit(&u->hash);
        buf_deinit(&u->object);
        mem_free(u->dir);
        mem_free(u);
    }
}

static enum err_code read_object(struct cold_upload *u, struct err *e)
{
    size_t size = cold_object_size(&u->location, u->info.size, u->sent_count);
    buf_reset(&u->object);
    return part_read_raw(u->part, u->sent_count * u->location.object_size,
                         buf_extend(&u->object, size), size, e);
}

static enum err_code make_summary(struct cold_upload *u, struct err *e)
{
    char name[PART_NAME_SIZE];
    part_name(u->info.hash, name);
    if (!hash128_equal(content_hash_end(&u->hash), u->info.hash)) {
        return err_set(e, ERR_CORRUPT,
                       "part %s: checksum mismatch: the content hash differs from the file name",
                       name);
    }
    enum err_code code = part_summary_encode(u->part, &u->object, e);
    if (code == ERR_OK && u->object.size > COLD_SUMMARY_SIZE_MAX) {
        code = err_set(e, ERR_RANGE, "its summary has more than %d bytes", COLD_SUMMARY_SIZE_MAX);
    }
    if (code != ERR_OK) {
        (void)err_wrap(e, "part %s", name);
        return code;
    }
    struct content_hash hash = {0};
    content_hash_add(&hash, buf_bytes(&u->object));
    u->location.summary_hash = content_hash_end(&hash);
    u->location.summary_size = (uint32_t)u->object.size;
    content_hash_deinit(&hash);
    return ERR_OK;
}

enum err_code cold_upload_step(struct cold_upload *u, const struct cold_place *place,
                               struct cold_progress *out, struct err *e)
{
    CHECK(!u->is_done);
    *out = (struct cold_progress){0};
    bool is_summary = u->sent_count == cold_object_count(&u->location, u->info.size);
    enum err_code code = u->part != NULL ? ERR_OK : part_open(u->io, u->dir, &u->info, &u->part, e);
    if (code == ERR_OK && (u->object.size == 0 || (u->rereads && !is_summary))) {
        code = is_summary ? make_summary(u, e) : read_object(u, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    char url[IO_PATH_MAX];
    cold_object_url(place->url, &u->location.key, is_summary ? COLD_SUMMARY : u->sent_count, url);
    code = cold_objects_result(object_store_put(place->store, url, buf_bytes(&u->object), e), e);
    if (code != ERR_OK) {
        return code;
    }
    if (!is_summary) {
        content_hash_add(&u->hash, buf_bytes(&u->object));
        u->sent_count++;
    }
    u->is_done = is_summary;
    *out = (struct cold_progress){u->object.size, u->is_done};
    buf_reset(&u->object);
    return ERR_OK;
}

struct cold_location cold_upload_location(const struct cold_upload *u)
{
    CHECK(u->is_done);
    return u->location;
}

/* --- downloading --- */

struct cold_download {
    struct io *io;
    char *dir; /* NULL: no file is kept */
    struct cold_location location;
    uint64_t size;
    uint64_t offset; /* read position, counting the part and then its summary */
    struct content_hash hash;
    struct content_hash summary_hash;
    struct buf bytes;
    bool has_mismatch;       /* an earlier pass returned wrong bytes */
    struct hash128 wrong[2]; /* the hashes of the part and the summary in that failed pass */
    struct file *file;       /* open under the temporary name 'path' */
    char path[IO_PATH_MAX];
};

struct cold_download *cold_download_open(const struct cold_download_options *options)
{
    struct cold_download *d = mem_zalloc(sizeof *d);
    d->io = options->io;
    d->dir = options->dir != NULL ? mem_format("%s", options->dir) : NULL;
    d->location = options->location;
    d->size = options->size;
    return d;
}

void cold_download_close(struct cold_download *d)
{
    if (d == NULL) {
        return;
    }
    if (d->file != NULL) {
        file_close(d->file);
        /* If this fails, cold_download_clean() removes the file. */
        (void)!io_unlink(d->io, d->path, NULL);
    }
    content_hash_deinit(&d->hash);
    content_hash_deinit(&d->summary_hash);
    buf_deinit(&d->bytes);
    mem_free(d->dir);
    mem_free(d);
}

static enum err_code create_file(struct cold_download *d, struct err *e)
{
    char hash[HASH128_TEXT_SIZE];
    char name[PART_NAME_SIZE];
    hash128_text(d->location.key.hash, hash);
    (void)snprintf(name, sizeof name, DOWNLOAD_PREFIX "%s.tmp", hash);
    enum err_code code = io_join(d->path, d->dir, name, e);
    if (code == ERR_OK) {
        code = io_open(d->io, d->path, IO_WRITE | IO_CREATE, &d->file, e);
    }
    return code == ERR_OK ? file_resize(d->file, 0, e) : code;
}

static enum err_code take_part_bytes(struct cold_download *d, struct err *e)
{
    if (d->dir == NULL) {
        content_hash_add(&d->hash, buf_bytes(&d->bytes));
        return ERR_OK;
    }
    enum err_code code = d->file != NULL ? ERR_OK : create_file(d, e);
    return code == ERR_OK
               ? content_hash_append(&d->hash, d->file, d->offset, buf_bytes(&d->bytes), e)
               : code;
}

static enum err_code publish_file(struct cold_download *d, struct err *e)
{
    char name[PART_NAME_SIZE];
    char path[IO_PATH_MAX];
    part_name(d->location.key.hash, name);
    enum err_code code = io_join(path, d->dir, name, e);
    if (code == ERR_OK) {
        code = file_sync(d->file, e);
    }
    if (code == ERR_OK) {
        code = io_rename(d->io, d->path, path, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    file_close(d->file);
    d->file = NULL;
    return io_sync_dir(d->io, d->dir, e);
}

static enum err_code fetch_next(struct cold_download *d, const struct cold_place *place,
                                struct err *e)
{
    const struct cold_location *l = &d->location;
    bool is_part = d->offset < d->size;
    uint64_t number = is_part ? d->offset / l->object_size : COLD_SUMMARY;
    struct object_range range = {is_part ? d->offset % l->object_size : d->offset - d->size, 0};
    range.size = cold_object_size(l, d->size, number) - (size_t)range.offset;
    range.size = range.size < DOWNLOAD_STEP_SIZE ? range.size : DOWNLOAD_STEP_SIZE;
    enum err_code code = cold_objects_get(place, &l->key, number, range, &d->bytes, e);
    if (code == ERR_OK && is_part) {
        code = take_part_bytes(d, e);
    } else if (code == ERR_OK) {
        content_hash_add(&d->summary_hash, buf_bytes(&d->bytes));
    }
    d->offset += code == ERR_OK ? range.size : 0;
    return code;
}

static void begin_again(struct cold_download *d)
{
    content_hash_deinit(&d->hash);
    content_hash_deinit(&d->summary_hash);
    d->hash = (struct content_hash){0};
    d->summary_hash = (struct content_hash){0};
    d->offset = 0;
}

/* A damaged object gives the same bytes each time, and a bad network does not (rule O14). So a
 * mismatch counts only if the next pass repeats it. */
static enum err_code end_pass(struct cold_download *d, const struct cold_place *place, bool *done,
                              struct err *e)
{
    const struct hash128 found[] = {content_hash_end(&d->hash), content_hash_end(&d->summary_hash)};
    *done = hash128_equal(found[0], d->location.key.hash) &&
            hash128_equal(found[1], d->location.summary_hash);
    bool is_first = !d->has_mismatch;
    bool repeats =
        !is_first && hash128_equal(found[0], d->wrong[0]) && hash128_equal(found[1], d->wrong[1]);
    if (*done || repeats) {
        return ERR_OK;
    }
    d->has_mismatch = true;
    memcpy(d->wrong, found, sizeof found);
    begin_again(d);
    return is_first ? ERR_OK : cold_objects_fail_in_transit(place->url, &d->location.key, e);
}

enum err_code cold_download_step(struct cold_download *d, const struct cold_place *place,
                                 struct cold_progress *out, struct err *e)
{
    const struct cold_location *l = &d->location;
    uint64_t end = d->size + l->summary_size;
    *out = (struct cold_progress){0};
    buf_reset(&d->bytes);
    if (d->offset < end) {
        enum err_code code = fetch_next(d, place, e);
        out->size = d->bytes.size;
        if (code == ERR_OK && d->offset == end) {
            code = end_pass(d, place, &out->done, e);
        }
        if (code != ERR_OK || d->offset < end) {
            return code;
        }
    }
    if (out->done) {
        enum err_code code = d->dir != NULL ? publish_file(d, e) : ERR_OK;
        out->done = code == ERR_OK;
        return code;
    }
    /* A step that is retried because the cluster's identity object was unreadable also ends up
     * here. */
    char key[COLD_KEY_TEXT_SIZE];
    cold_key_text(&l->key, key);
    (void)err_set(e, ERR_CORRUPT, "checksum mismatch in the objects below %.200s/%s", place->url,
                  key);
    return cold_objects_judge(place, l->key.cluster_id, e);
}

enum err_code cold_download_clean(struct io *io, const char *dir, struct err *e)
{
    struct io_name *names = NULL;
    size_t count = 0;
    enum err_code code = io_list(io, dir, &names, &count, e);
    for (size_t i = 0; i < count && code == ERR_OK; i++) {
        char path[IO_PATH_MAX];
        if (strncmp(names[i].name, DOWNLOAD_PREFIX, strlen(DOWNLOAD_PREFIX)) == 0) {
            code = io_join(path, dir, names[i].name, e);
            if (code == ERR_OK) {
                code = io_unlink(io, path, e);
            }
        }
    }
    mem_free(names);
    return code;
}
