/* SPDX-License-Identifier: Apache-2.0 */
/* Implements struct file for a cold part, by mapping file offsets to ranges of its objects. */
#include "tsdb/cold/cold_file.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/cold/cold_fetch.h"

enum { GAP_PIECES = 4, ROOM_SHARE = 4 };

struct cold_file;

struct origin {
    struct file file; /* must be the first member */
    struct cold_file *owner;
};

struct cold_file {
    struct file file; /* must be the first member */
    struct origin origin;
    struct cold_store *store;
    struct cold_location location;
    uint64_t size;
    bool is_summary;
};

/* Returns the longest prefix of the file range [offset, end) that lies within one object. */
static struct cold_range range_at(const struct cold_file *c, uint64_t offset, uint64_t end)
{
    CHECK(offset < end);
    CHECK(end <= c->size);
    const struct cold_location *l = &c->location;
    struct cold_range r = {.key = l->key};
    r.object = c->is_summary ? COLD_SUMMARY : offset / l->object_size;
    r.object_size = cold_object_size(l, c->size, r.object);
    r.offset = (size_t)(c->is_summary ? offset : offset % l->object_size);
    r.size = r.object_size - r.offset;
    if (end - offset < r.size) {
        r.size = (size_t)(end - offset);
    }
    return r;
}

static uint64_t end_of(const struct cold_file *c, uint64_t offset, uint64_t size)
{
    return offset < c->size && size < c->size - offset ? offset + size : c->size;
}

static enum err_code read_at(struct file *f, uint64_t offset, void *dst, size_t size, size_t *got,
                             struct err *e);

static enum err_code get_size(struct file *f, uint64_t *size, struct err *e)
{
    (void)e;
    *size = ((struct cold_file *)f)->size;
    return ERR_OK;
}

static void forget(struct file *f, uint64_t offset, uint64_t size)
{
    const struct cold_file *c = (struct cold_file *)f;
    for (uint64_t end = end_of(c, offset, size); offset < end;) {
        const struct cold_range r = range_at(c, offset, end);
        cold_fetch_forget(c->store, &r);
        offset += r.size;
    }
}

static void close_file(struct file *f)
{
    mem_free(f);
}

static const struct file_ops cached_ops = {
    .read_at = read_at, .size = get_size, .forget = forget, .close = close_file};
static const struct file_ops origin_ops = {.read_at = read_at};

static enum err_code read_at(struct file *f, uint64_t offset, void *dst, size_t size, size_t *got,
                             struct err *e)
{
    bool is_origin = f->ops == &origin_ops;
    const struct cold_file *c = is_origin ? ((struct origin *)f)->owner : (struct cold_file *)f;
    *got = 0;
    for (uint64_t end = end_of(c, offset, size); offset + *got < end;) {
        const struct cold_range r = range_at(c, offset + *got, end);
        uint8_t *to = (uint8_t *)dst + *got;
        enum err_code code = is_origin ? cold_fetch_read_origin(c->store, &r, to, e)
                                       : cold_fetch_read(c->store, &r, to, e);
        if (code != ERR_OK) {
            return code;
        }
        *got += r.size;
    }
    return ERR_OK;
}

struct file *cold_file_open(struct cold_store *s, const struct cold_location *l, uint64_t size)
{
    struct cold_file *c = mem_alloc(sizeof *c);
    *c = (struct cold_file){.file = {.ops = &cached_ops},
                            .origin = {{.ops = &origin_ops}, c},
                            .store = s,
                            .location = *l,
                            .size = size};
    return &c->file;
}

struct file *cold_file_open_summary(struct cold_store *s, const struct cold_location *l)
{
    struct file *f = cold_file_open(s, l, l->summary_size);
    ((struct cold_file *)f)->is_summary = true;
    return f;
}

static struct cold_file *cold_of(struct file *f)
{
    CHECK(f->ops == &cached_ops);
    return (struct cold_file *)f;
}

struct file *cold_file_origin(struct file *f)
{
    return &cold_of(f)->origin.file;
}

enum err_code cold_file_judge(struct file *f, enum err_code code, struct err *e)
{
    const struct cold_file *c = cold_of(f);
    return code == ERR_CORRUPT ? cold_fetch_judge(c->store, &c->location.key, e) : code;
}

bool cold_file_has(struct file *f, uint64_t offset, uint64_t size)
{
    const struct cold_file *c = cold_of(f);
    bool has = true;
    for (uint64_t end = end_of(c, offset, size); offset < end && has;) {
        const struct cold_range r = range_at(c, offset, end);
        has = cold_fetch_has(c->store, &r);
        offset += r.size;
    }
    return has;
}

void cold_file_plan(struct file *f, uint64_t offset, uint64_t size)
{
    const struct cold_file *c = cold_of(f);
    for (uint64_t end = end_of(c, offset, size); offset < end;) {
        const struct cold_range r = range_at(c, offset, end);
        cold_fetch_plan(c->store, &r);
        offset += r.size;
    }
}

struct cold_plan_limits cold_file_limits(struct file *f)
{
    struct cold_store *s = cold_of(f)->store;
    uint64_t piece_size = cold_fetch_piece_size(s);
    return (struct cold_plan_limits){.gap_size = GAP_PIECES * piece_size,
                                     .ahead_size =
                                         piece_size * COLD_REQUEST_PIECES_MAX * COLD_FETCH_THREADS,
                                     .room_size = cold_fetch_capacity(s) / ROOM_SHARE};
}
