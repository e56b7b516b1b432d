/* SPDX-License-Identifier: Apache-2.0 */
/* Adds URL checks, retries with backoff and pagination to an object store implementation. */
#include "io/object_store.h"

#include <stdlib.h>

#include "base/backoff.h"
#include "base/check.h"
#include "base/mem.h"

enum {
    PAUSE_MS_MIN = 100,
    PAUSE_MS_MAX = 3200,
    THROTTLED_MS = 8000,
    LISTED_MAX = 50 * 1000 * 1000
};

/* One request, over all its attempts. */
struct request {
    struct object_store *store;
    const char *url;
    uint64_t started_us;
    uint64_t pause_ms; /* the latest backoff delay */
    enum err_code code;
    struct err err;
};

void object_store_close(struct object_store *s)
{
    if (s != NULL) {
        s->ops->close(s);
    }
}

bool object_store_is_cancelled(const struct object_store *s)
{
    return s->patience.is_cancelled != NULL && s->patience.is_cancelled(s->patience.context);
}

/* Initializes a request. Returns false if the URL is invalid or not allowed. */
static bool begin(struct request *r, struct object_store *s, const char *url)
{
    struct object_url parts;
    *r = (struct request){.store = s, .url = url, .started_us = io_monotonic_us(s->io)};
    r->code = object_url_split(url, &parts, &r->err);
    if (r->code != ERR_OK) {
        r->url = "the URL is invalid";
    } else if (s->allowed != NULL && !object_url_is_within(url, s->allowed)) {
        r->code =
            err_set(&r->err, ERR_PERMISSION, "the node's --allow-buckets does not include it");
    }
    return r->code == ERR_OK;
}

/* Records the result of an attempt. Returns true, after a backoff delay, if it should be
 * retried. */
static bool retries(struct request *r, enum err_code code)
{
    CHECK(code != ERR_IO && code != ERR_CORRUPT);
    struct object_store *s = r->store;
    uint64_t passed_ms = (io_monotonic_us(s->io) - r->started_us) / 1000;
    uint64_t retry_ms = s->patience.retry_ms;
    if (s->is_throttled && retry_ms > 0 && retry_ms < THROTTLED_MS) {
        retry_ms = THROTTLED_MS;
    }
    r->code = code;
    s->is_down = code == ERR_UNAVAILABLE && (s->is_down || passed_ms >= retry_ms);
    if (code != ERR_UNAVAILABLE || s->is_down) {
        return false;
    }
    if (r->pause_ms == 0 && s->patience.retrying != NULL) {
        struct err why = r->err;
        (void)err_wrap(&why, "%s", r->url);
        s->patience.retrying(s->patience.context, &why);
    }
    r->pause_ms = backoff_next(PAUSE_MS_MIN, PAUSE_MS_MAX, r->pause_ms);
    for (uint64_t waited_ms = 0; waited_ms < r->pause_ms; waited_ms += PAUSE_MS_MIN) {
        if (object_store_is_cancelled(s)) {
            r->code = err_set(&r->err, ERR_CANCELLED, "the request was cancelled");
            return false;
        }
        s->ops->pause(s, PAUSE_MS_MIN);
    }
    return true;
}

static enum err_code end(const struct request *r, struct err *e)
{
    return r->code == ERR_OK ? ERR_OK : err_set(e, r->code, "%.200s: %s", r->url, r->err.text);
}

enum err_code object_store_put(struct object_store *s, const char *url, struct bytes content,
                               struct err *e)
{
    struct request r;
    for (bool tries = begin(&r, s, url); tries;) {
        tries = retries(&r, s->ops->put(s, url, content, &r.err));
    }
    return end(&r, e);
}

enum err_code object_store_get(struct object_store *s, const char *url, struct object_range range,
                               struct buf *out, struct object_info *info, struct err *e)
{
    CHECK(range.size > 0);
    struct request r;
    *info = (struct object_info){0};
    for (bool tries = begin(&r, s, url); tries;) {
        tries = retries(&r, s->ops->get(s, url, range, out, info, &r.err));
    }
    return end(&r, e);
}

enum err_code object_store_remove(struct object_store *s, const char *url, struct err *e)
{
    struct request r;
    for (bool tries = begin(&r, s, url); tries;) {
        tries = retries(&r, s->ops->remove(s, url, &r.err));
    }
    return r.code == ERR_NOT_FOUND ? ERR_OK : end(&r, e);
}

enum err_code object_store_upload(struct object_store *s, struct object_upload *u,
                                  enum object_upload_step step, struct bytes part, struct err *e)
{
    CHECK((step == OBJECT_BEGIN) == (u->id.size == 0));
    struct request r;
    for (bool tries = begin(&r, s, u->url); tries;) {
        tries = retries(&r, s->ops->upload(s, u, step, part, &r.err));
    }
    u->part_count += r.code == ERR_OK && step == OBJECT_ADD_PART ? 1 : 0;
    return end(&r, e);
}

/* --- listings --- */

static int compare_entries(const void *a, const void *b)
{
    return strcmp(((const struct object_entry *)a)->name, ((const struct object_entry *)b)->name);
}

static int compare_with_entry(const void *name, const void *entry)
{
    return strcmp(name, ((const struct object_entry *)entry)->name);
}

enum err_code object_store_list(struct object_store *s, const char *prefix, bool is_recursive,
                                struct object_listing *out, struct err *e)
{
    struct object_page page = {.prefix = prefix, .is_recursive = is_recursive, .listing = out};
    struct request r;
    size_t page_count = 0;
    do {
        for (bool tries = begin(&r, s, prefix); tries;) {
            tries = retries(&r, s->ops->list(s, &page, &r.err));
        }
        if (out->count + ++page_count > LISTED_MAX) {
            r.code = err_set(&r.err, ERR_RANGE, "it has more than %d objects", LISTED_MAX);
        }
    } while (r.code == ERR_OK && page.token.size > 0);
    buf_deinit(&page.token);
    if (out->count > 1) {
        qsort(out->items, out->count, sizeof *out->items, compare_entries);
    }
    return end(&r, e);
}

void object_listing_add(struct object_listing *l, struct bytes name, struct object_entry entry)
{
    entry.name = mem_format("%.*s", (int)name.size, name.size > 0 ? (const char *)name.data : "");
    l->items = mem_grow(l->items, &l->capacity, l->count + 1, sizeof *l->items);
    l->items[l->count++] = entry;
}

const struct object_entry *object_listing_find(const struct object_listing *l, const char *name)
{
    return l->count == 0 ? NULL
                         : bsearch(name, l->items, l->count, sizeof *l->items, compare_with_entry);
}

void object_listing_truncate(struct object_listing *l, size_t count)
{
    while (l->count > count) {
        mem_free(l->items[--l->count].name);
    }
}

void object_listing_deinit(struct object_listing *l)
{
    object_listing_truncate(l, 0);
    mem_free(l->items);
    *l = (struct object_listing){0};
}
