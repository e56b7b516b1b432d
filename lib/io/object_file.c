/* SPDX-License-Identifier: Apache-2.0 */
/* Maps file reads to ranged GET requests with read-ahead, and appends to a multipart upload. */
#include "io/object_file.h"

#include <stdio.h>

#include "base/check.h"
#include "base/mem.h"

enum { WINDOW_SIZE_MIN = 64 * 1024, WINDOW_GROWTH = 8 };
/* S3 allows only 10,000 parts, so the parts of a huge object must grow. Cloudflare R2 requires
 * equal parts, so the growth starts late. */
enum { EQUAL_PART_COUNT = 5000, PARTS_PER_SIZE = 500 };

struct object_file {
    struct file file; /* must be the first member */
    struct object_store *store;
    char *url;
    struct object_info info;
    struct buf window; /* reader: the last range fetched; writer: unsent data */
    size_t window_size;
    uint64_t window_offset;      /* reader only: the offset of 'window' in the object */
    struct object_upload upload; /* writer only */
    bool is_ended;               /* a writer has synced or failed */
};

static struct object_file *make(const struct file_ops *ops, struct object_store *s, const char *url,
                                size_t window_size)
{
    struct object_file *f = mem_zalloc(sizeof *f);
    f->file.ops = ops;
    f->store = s;
    f->url = mem_strdup(url);
    f->upload.url = f->url;
    f->window_size = window_size;
    return f;
}

static enum err_code get_size(struct file *file, uint64_t *size, struct err *e)
{
    (void)e;
    *size = ((struct object_file *)file)->info.size;
    return ERR_OK;
}

static void forget(struct file *file, uint64_t offset, uint64_t size)
{
    (void)file;
    (void)offset;
    (void)size;
}

static void close_file(struct file *file)
{
    struct object_file *f = (struct object_file *)file;
    if (f->upload.id.size > 0) {
        /* If this fails, the parts stay until a lifecycle rule of the bucket removes them. */
        enum err_code code =
            object_store_upload(f->store, &f->upload, OBJECT_ABORT, bytes_str(""), NULL);
        (void)code;
    }
    buf_deinit(&f->upload.id);
    buf_deinit(&f->upload.receipts);
    buf_deinit(&f->window);
    mem_free(f->url);
    mem_free(f);
}

/* --- reading --- */

static enum err_code fetch(struct object_file *f, uint64_t offset, struct object_info *info,
                           struct err *e)
{
    struct object_range range = {offset, f->window_size};
    buf_reset(&f->window);
    f->window_offset = offset;
    f->window_size *= WINDOW_GROWTH;
    f->window_size = f->window_size < OBJECT_PART_SIZE ? f->window_size : OBJECT_PART_SIZE;
    return object_store_get(f->store, f->url, range, &f->window, info, e);
}

static enum err_code move_window(struct object_file *f, uint64_t offset, struct err *e)
{
    struct object_info info;
    enum err_code code = fetch(f, offset, &info, e);
    if (code == ERR_OK &&
        (info.size != f->info.size || info.version != f->info.version || f->window.size == 0)) {
        buf_reset(&f->window);
        return err_set(e, ERR_STATE, "%s was replaced while it was read", f->url);
    }
    return code;
}

static enum err_code read_at(struct file *file, uint64_t offset, void *dst, size_t size,
                             size_t *got, struct err *e)
{
    struct object_file *f = (struct object_file *)file;
    for (*got = 0; *got < size && offset < f->info.size;) {
        if (offset < f->window_offset || offset - f->window_offset >= f->window.size) {
            enum err_code code = move_window(f, offset, e);
            if (code != ERR_OK) {
                return code;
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

enum err_code object_file_open(struct object_store *s, const char *url, struct file **out,
                               struct err *e)
{
    static const struct file_ops ops = {
        .read_at = read_at, .size = get_size, .forget = forget, .close = close_file};
    struct object_file *f = make(&ops, s, url, WINDOW_SIZE_MIN);
    enum err_code code = fetch(f, 0, &f->info, e);
    if (code != ERR_OK) {
        close_file(&f->file);
        return code;
    }
    *out = &f->file;
    return ERR_OK;
}

/* --- writing --- */

static enum err_code send_part(struct object_file *f, struct err *e)
{
    enum err_code code = ERR_OK;
    if (f->upload.id.size == 0) {
        code = object_store_upload(f->store, &f->upload, OBJECT_BEGIN, bytes_str(""), e);
    }
    if (code == ERR_OK) {
        code = object_store_upload(f->store, &f->upload, OBJECT_ADD_PART, buf_bytes(&f->window), e);
    }
    buf_reset(&f->window);
    if (code == ERR_OK && f->upload.part_count >= EQUAL_PART_COUNT &&
        f->upload.part_count % PARTS_PER_SIZE == 0) {
        f->window_size *= 2;
    }
    f->is_ended = f->is_ended || code != ERR_OK;
    return code;
}

static enum err_code refuse_ended(const struct object_file *f, struct err *e)
{
    return err_set(e, ERR_STATE, "%s: the upload has ended", f->url);
}

static enum err_code append(struct file *file, uint64_t offset, const struct bytes *parts,
                            size_t count, struct err *e)
{
    struct object_file *f = (struct object_file *)file;
    if (f->is_ended) {
        return refuse_ended(f, e);
    }
    CHECK(offset == f->info.size);
    for (size_t i = 0; i < count; i++) {
        for (struct cursor in = cursor_of(parts[i]); in.size > 0;) {
            enum err_code code = f->window.size == f->window_size ? send_part(f, e) : ERR_OK;
            if (code != ERR_OK) {
                return code;
            }
            size_t space = f->window_size - f->window.size;
            buf_put_bytes(&f->window, cursor_take(&in, in.size < space ? in.size : space));
        }
        f->info.size += parts[i].size;
    }
    return ERR_OK;
}

static enum err_code complete_parts(struct object_file *f, struct err *e)
{
    struct err why;
    enum err_code code =
        object_store_upload(f->store, &f->upload, OBJECT_COMPLETE, bytes_str(""), &why);
    /* An attempt whose answer was lost may have completed the upload. */
    struct object_info info;
    if (code == ERR_NOT_FOUND &&
        object_store_get(f->store, f->url, (struct object_range){0, 1}, &f->window, &info, NULL) ==
            ERR_OK &&
        info.size == f->info.size) {
        code = ERR_OK;
    }
    if (code != ERR_OK) {
        return err_set(e, code, "%s", why.text);
    }
    buf_reset(&f->upload.id);
    return ERR_OK;
}

static enum err_code complete(struct file *file, struct err *e)
{
    struct object_file *f = (struct object_file *)file;
    if (f->is_ended) {
        return refuse_ended(f, e);
    }
    f->is_ended = true;
    if (f->upload.part_count == 0) {
        return object_store_put(f->store, f->url, buf_bytes(&f->window), e);
    }
    enum err_code code = send_part(f, e);
    return code == ERR_OK ? complete_parts(f, e) : code;
}

struct file *object_file_create(struct object_store *s, const char *url, size_t part_size)
{
    static const struct file_ops ops = {.write_at = append,
                                        .sync = complete,
                                        .size = get_size,
                                        .forget = forget,
                                        .close = close_file};
    CHECK(part_size > 0);
    return &make(&ops, s, url, part_size)->file;
}

/* --- names --- */

enum err_code object_file_list(struct object_store *s, const char *url, struct io_name **names,
                               size_t *count, struct err *e)
{
    struct object_listing listing = {0};
    char *prefix = mem_format("%s/", url);
    enum err_code code = object_store_list(s, prefix, false, &listing, e);
    *names = code == ERR_OK ? mem_array(listing.count + 1, sizeof **names) : NULL;
    *count = 0;
    for (size_t i = 0; i < listing.count && code == ERR_OK; i++) {
        const struct object_entry *entry = &listing.items[i];
        if (strlen(entry->name) > IO_NAME_MAX) {
            code = err_set(e, ERR_RANGE, "%s has a name of more than %d bytes", url, IO_NAME_MAX);
        } else if (entry->name[0] != 0) { /* some tools store a folder as an empty object */
            struct io_name *name = &(*names)[(*count)++];
            (void)snprintf(name->name, sizeof name->name, "%s", entry->name);
            name->is_dir = entry->is_dir;
        }
    }
    object_listing_deinit(&listing);
    mem_free(prefix);
    return code;
}
