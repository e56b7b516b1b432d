/* SPDX-License-Identifier: Apache-2.0 */
/* Implements the object store operations on sorted arrays, and injects their faults. */
#include "testkit/fake_store.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/mem.h"

enum { PAGE_COUNT = 3 };

struct handle {
    struct object_store store; /* must be the first member */
    struct fake_store *fake;
};

/* --- sets of objects --- */

static size_t position_of(const struct fake_objects *set, const char *url)
{
    size_t low = 0;
    for (size_t high = set->count; low < high;) {
        size_t middle = low + ((high - low) / 2);
        if (strcmp(set->items[middle].url, url) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static struct fake_object *find_in(const struct fake_objects *set, const char *url)
{
    size_t i = position_of(set, url);
    return i < set->count && strcmp(set->items[i].url, url) == 0 ? &set->items[i] : NULL;
}

static struct fake_object *insert(struct fake_objects *set, size_t position, const char *url,
                                  struct bytes content)
{
    set->items = mem_grow(set->items, &set->capacity, set->count + 1, sizeof *set->items);
    struct fake_object *o = &set->items[position];
    memmove(o + 1, o, (set->count++ - position) * sizeof *o);
    *o = (struct fake_object){.url = mem_strdup(url)};
    buf_put_bytes(&o->content, content);
    return o;
}

static void drop(struct fake_objects *set, struct fake_object *o)
{
    if (o != NULL) {
        mem_free(o->url);
        buf_deinit(&o->content);
        memmove(o, o + 1, (--set->count - (size_t)(o - set->items)) * sizeof *o);
    }
}

static void clear(struct fake_objects *set)
{
    while (set->count > 0) {
        drop(set, &set->items[set->count - 1]);
    }
    mem_free(set->items);
    *set = (struct fake_objects){0};
}

static void change(struct fake_store *f, const char *url, struct bytes content, bool is_removal)
{
    struct fake_object *old = find_in(&f->objects, url);
    bool destroys = old != NULL && (is_removal || !bytes_equal(buf_bytes(&old->content), content));
    drop(&f->objects, old);
    if (!is_removal) {
        insert(&f->objects, position_of(&f->objects, url), url, content)->time_s =
            io_wall_us(fake_disk_io(f->disk)) / 1000000;
    }
    if (destroys && f->watch.destroyed != NULL) {
        f->watch.destroyed(f->watch.context, url);
    }
}

/* --- attempts --- */

static struct fake_store *fake_of(struct object_store *s)
{
    return ((struct handle *)s)->fake;
}

static bool draws(struct fake_store *f, unsigned per_thousand)
{
    bool strikes = per_thousand > 0 && random_chance(&f->random, per_thousand, 1000);
    f->fault_count += strikes ? 1 : 0;
    return strikes;
}

static void announce(struct fake_store *f, enum fake_store_request kind, const char *url)
{
    if (f->watch.request != NULL) {
        f->watch.request(f->watch.context, kind, url);
    }
}

/* Counts an attempt and decides whether it fails. *fate tells whether the request takes effect. */
static enum err_code attempt(struct fake_store *f, enum fake_store_fate *fate, struct err *e)
{
    uint64_t number = f->attempt_count++;
    bool fails = number >= f->failure_first && number - f->failure_first < f->failure_count;
    *fate = FAKE_STORE_APPLIED;
    if (!fails && draws(f, f->faults.timeouts)) {
        *fate = (enum fake_store_fate)random_below(&f->random, FAKE_STORE_FATE_COUNT);
        return err_set(e, ERR_UNAVAILABLE, "the fake store has timed out");
    }
    if (!fails) {
        return ERR_OK;
    }
    *fate = number == f->failure_first ? f->fate : FAKE_STORE_DROPPED;
    return err_set(e, ERR_UNAVAILABLE, "the fake store is down");
}

static enum err_code request_change(struct fake_store *f, const char *url, struct bytes content,
                                    bool is_removal, struct err *e)
{
    enum fake_store_fate fate;
    announce(f, is_removal ? FAKE_STORE_REMOVE : FAKE_STORE_PUT, url);
    enum err_code code = attempt(f, &fate, e);
    bool creates = code == ERR_OK && !is_removal && find_in(&f->objects, url) == NULL;
    if (creates && draws(f, f->faults.lost_puts)) {
        return ERR_OK;
    }
    if (fate == FAKE_STORE_APPLIED) {
        change(f, url, content, is_removal);
        if (creates && draws(f, f->faults.damaged_puts)) {
            fake_store_damage(f, find_in(&f->objects, url));
        }
    } else if (fate == FAKE_STORE_DELAYED) {
        insert(&f->delayed, f->delayed.count, url, content)->is_removal = is_removal;
    }
    return code;
}

static enum err_code put(struct object_store *s, const char *url, struct bytes content,
                         struct err *e)
{
    return request_change(fake_of(s), url, content, false, e);
}

static enum err_code remove_object(struct object_store *s, const char *url, struct err *e)
{
    return request_change(fake_of(s), url, bytes_str(""), true, e);
}

static void garble(struct fake_store *f, const char *url, uint8_t *data, size_t size)
{
    if (f->garbled_count > 0 && size > 0 && strstr(url, "/identity") == NULL) {
        f->garbled_count--;
        data[(f->attempt_count / 8) % size] ^= (uint8_t)(1U << f->attempt_count % 8);
    }
}

static enum err_code get(struct object_store *s, const char *url, struct object_range range,
                         struct buf *out, struct object_info *info, struct err *e)
{
    enum fake_store_fate fate;
    announce(fake_of(s), FAKE_STORE_GET, url);
    const struct fake_object *o = find_in(&fake_of(s)->objects, url);
    if (attempt(fake_of(s), &fate, e) != ERR_OK) {
        return ERR_UNAVAILABLE;
    }
    if (o == NULL) {
        return err_set(e, ERR_NOT_FOUND, "the object does not exist");
    }
    if (o->is_archived) {
        return err_set(e, ERR_INVALID, "the object is in an archive storage class");
    }
    *info = (struct object_info){o->content.size, hash64(buf_bytes(&o->content))};
    if (range.offset < o->content.size) {
        size_t left = o->content.size - (size_t)range.offset;
        size_t size = left < range.size ? left : range.size;
        buf_put(out, o->content.data + range.offset, size);
        garble(fake_of(s), url, out->data + out->size - size, size);
    }
    return ERR_OK;
}

/* The token is the URL at which the next page begins. */
static enum err_code list(struct object_store *s, struct object_page *page, struct err *e)
{
    struct fake_store *f = fake_of(s);
    const struct fake_objects *all = f->lists_stale ? &f->stale : &f->objects;
    enum fake_store_fate fate;
    announce(f, FAKE_STORE_LIST, page->prefix);
    if (attempt(f, &fate, e) != ERR_OK) {
        return ERR_UNAVAILABLE;
    }
    size_t size = strlen(page->prefix);
    size_t i = position_of(all, page->token.size > 0 ? (char *)page->token.data : page->prefix);
    buf_reset(&page->token);
    for (size_t n = 0; i < all->count && strncmp(all->items[i].url, page->prefix, size) == 0; n++) {
        const struct fake_object *o = &all->items[i++];
        if (n == PAGE_COUNT) {
            buf_put(&page->token, o->url, strlen(o->url) + 1);
            break;
        }
        size_t end = size + strcspn(o->url + size, page->is_recursive ? "" : "/");
        struct object_entry entry = {NULL,
                                     o->url[end] == '/',
                                     o->content.size,
                                     o->time_s,
                                     o->is_archived && !o->hides_archival,
                                     o->hides_archival};
        object_listing_add(page->listing, bytes_of(o->url + size, end - size), entry);
        while (entry.is_dir && i < all->count && strncmp(all->items[i].url, o->url, end + 1) == 0) {
            i++;
        }
    }
    return ERR_OK;
}

static enum err_code upload(struct object_store *s, struct object_upload *u,
                            enum object_upload_step step, struct bytes part, struct err *e)
{
    struct fake_store *f = fake_of(s);
    enum fake_store_fate fate;
    enum err_code code = attempt(f, &fate, e);
    if (code != ERR_OK && (fate != FAKE_STORE_APPLIED || step < OBJECT_COMPLETE)) {
        return code;
    }
    if (step == OBJECT_BEGIN) {
        buf_printf(&u->id, "%" PRIu64 "%c", f->attempt_count, 0);
        const char *id = (const char *)u->id.data;
        (void)insert(&f->uploads, position_of(&f->uploads, id), id, bytes_str(""));
        return ERR_OK;
    }
    struct fake_object *open = find_in(&f->uploads, (const char *)u->id.data);
    if (open == NULL) {
        return err_set(e, ERR_NOT_FOUND, "the upload does not exist");
    }
    if (step == OBJECT_ADD_PART) {
        buf_put_bytes(&open->content, part);
        return ERR_OK;
    }
    if (step == OBJECT_COMPLETE) {
        change(f, u->url, buf_bytes(&open->content), false);
    }
    drop(&f->uploads, open);
    return code;
}

static void pause_handle(struct object_store *s, uint64_t duration_ms)
{
    fake_store_pass_time(fake_of(s), duration_ms);
}

static void close_handle(struct object_store *s)
{
    mem_free(s);
}

/* --- for tests --- */

struct object_store *fake_store_open(struct fake_store *f)
{
    static const struct object_store_ops ops = {put,    get,          list,        remove_object,
                                                upload, pause_handle, close_handle};
    struct handle *h = mem_zalloc(sizeof *h);
    *h = (struct handle){{.ops = &ops, .io = fake_disk_io(f->disk)}, f};
    return &h->store;
}

static struct object_store *open_handle(const struct object_stores *self)
{
    return fake_store_open(((const struct fake_store *)self)->self);
}

void fake_store_init(struct fake_store *f, struct fake_disk *disk)
{
    *f = (struct fake_store){.stores = {open_handle}, .self = f, .disk = disk};
}

void fake_store_deinit(struct fake_store *f)
{
    clear(&f->objects);
    clear(&f->delayed);
    clear(&f->uploads);
    clear(&f->stale);
}

void fake_store_fail(struct fake_store *f, uint64_t skip_count, uint64_t count,
                     enum fake_store_fate fate)
{
    f->failure_first = f->attempt_count + skip_count;
    f->failure_count = count;
    f->fate = fate;
}

void fake_store_set_faults(struct fake_store *f, struct fake_store_faults faults)
{
    f->faults = faults;
    f->random = random_seeded(faults.seed);
}

void fake_store_deliver(struct fake_store *f)
{
    while (f->delayed.count > 0) {
        fake_store_deliver_one(f, 0);
    }
}

void fake_store_deliver_one(struct fake_store *f, size_t position)
{
    CHECK(position < f->delayed.count);
    struct fake_object *o = &f->delayed.items[position];
    change(f, o->url, buf_bytes(&o->content), o->is_removal);
    drop(&f->delayed, o);
}

void fake_store_list_stale(struct fake_store *f, bool is_stale)
{
    clear(&f->stale);
    f->lists_stale = is_stale;
    for (size_t i = 0; is_stale && i < f->objects.count; i++) {
        const struct fake_object *o = &f->objects.items[i];
        insert(&f->stale, i, o->url, buf_bytes(&o->content))->time_s = o->time_s;
    }
}

void fake_store_damage(struct fake_store *f, struct fake_object *o)
{
    if (o->content.size == 0) {
        return;
    }
    size_t offset = (size_t)random_below(&f->random, o->content.size);
    if (random_chance(&f->random, 1, 2)) {
        o->content.size = offset;
    } else {
        o->content.data[offset] ^= (uint8_t)(1U << random_below(&f->random, 8));
    }
}

void fake_store_pass_time(struct fake_store *f, uint64_t duration_ms)
{
    struct io *io = fake_disk_io(f->disk);
    int64_t wall_us = io_wall_us(io);
    fake_disk_set_monotonic(f->disk, io_monotonic_us(io) + (duration_ms * 1000));
    fake_disk_set_wall(f->disk, wall_us + ((int64_t)duration_ms * 1000));
}

struct fake_object *fake_store_find(const struct fake_store *f, const char *prefix)
{
    return fake_store_count(f, prefix) > 0 ? &f->objects.items[position_of(&f->objects, prefix)]
                                           : NULL;
}

size_t fake_store_count(const struct fake_store *f, const char *prefix)
{
    size_t count = 0;
    for (size_t i = 0; i < f->objects.count; i++) {
        count += strncmp(f->objects.items[i].url, prefix, strlen(prefix)) == 0 ? 1 : 0;
    }
    return count;
}
