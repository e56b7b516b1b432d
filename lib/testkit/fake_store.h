/* SPDX-License-Identifier: Apache-2.0 */
/* An object store in memory (io/object_store.h), with outages, lost answers and late requests.
 *
 * Every bucket exists. All handles share the objects. A handle's pause moves the clocks of the fake
 * disk. Listings have short pages. A test makes each fault itself, or lets the store draw faults
 * from a seed (fake_store_set_faults()). One thread at a time. */
#ifndef TIDEMARK_TESTKIT_FAKE_STORE_H
#define TIDEMARK_TESTKIT_FAKE_STORE_H

#include "io/object_store.h"
#include "testkit/fake_disk.h"

/* What becomes of an attempt that fails with ERR_UNAVAILABLE. */
enum fake_store_fate {
    FAKE_STORE_DROPPED,
    FAKE_STORE_APPLIED, /* only its answer is lost */
    FAKE_STORE_DELAYED, /* a put or a removal takes effect at fake_store_deliver() */
    FAKE_STORE_FATE_COUNT
};

enum fake_store_request { FAKE_STORE_PUT, FAKE_STORE_GET, FAKE_STORE_LIST, FAKE_STORE_REMOVE };

/* Fault rates per 1,000 requests. A put that replaces an object is never silently lost or
 * damaged, because no client could tolerate that. */
struct fake_store_faults {
    unsigned timeouts;     /* ERR_UNAVAILABLE, with any fate */
    unsigned lost_puts;    /* acknowledged, and nothing is stored */
    unsigned damaged_puts; /* acknowledged, and stored as by fake_store_damage() */
    uint64_t seed;
};

/* Either function may be NULL. They may look at the store, but not change its objects. */
struct fake_store_watch {
    /* Called before each attempt, except for the steps of a multipart upload. */
    void (*request)(void *context, enum fake_store_request kind, const char *url);
    /* A request has removed an object that existed, or has given it other content. */
    void (*destroyed)(void *context, const char *url);
    void *context;
};

struct fake_object {
    char *url;
    struct buf content;
    int64_t time_s;
    bool is_archived;    /* set by a test: it is listed, but cannot be read */
    bool hides_archival; /* set by a test: a listing says only that it may be archived */
    bool is_removal;     /* in 'delayed': the request is a removal */
};

struct fake_objects {
    struct fake_object *items;
    size_t count;
    size_t capacity;
};

struct fake_store {
    struct object_stores stores; /* must be the first member */
    struct fake_store *self;     /* gives mutable access through a const pointer to 'stores' */
    struct fake_disk *disk;
    struct fake_objects objects; /* sorted by URL */
    struct fake_objects delayed;
    struct fake_objects uploads; /* open multipart uploads, keyed by upload id */
    uint64_t attempt_count;
    uint64_t failure_first; /* the number of the first attempt that fails */
    uint64_t failure_count;
    enum fake_store_fate fate; /* applies to the first failing attempt; later ones are dropped */
    struct fake_store_faults faults;
    struct random random;
    uint64_t fault_count; /* random faults injected so far */
    /* This many of the next reads return a flipped bit, each at another position. Reads of
     * identity objects are exempt. */
    uint64_t garbled_count;
    bool lists_stale;
    struct fake_objects stale; /* what listings show while lists_stale is set */
    struct fake_store_watch watch;
};

void fake_store_init(struct fake_store *f, struct fake_disk *disk); /* borrows the disk */
void fake_store_deinit(struct fake_store *f);
/* Opens a handle with retries disabled. The caller owns it. */
struct object_store *fake_store_open(struct fake_store *f);

/* After 'skip_count' more attempts, 'count' of them fail. 0 ends an outage. */
void fake_store_fail(struct fake_store *f, uint64_t skip_count, uint64_t count,
                     enum fake_store_fate fate);
void fake_store_set_faults(struct fake_store *f, struct fake_store_faults faults);
/* All delayed requests take effect, in their order. */
void fake_store_deliver(struct fake_store *f);
/* Applies only the request at 'position' in f->delayed. */
void fake_store_deliver_one(struct fake_store *f, size_t position);
/* With 'is_stale', freezes listings at the current objects. Otherwise makes listings current
 * again. */
void fake_store_list_stale(struct fake_store *f, bool is_stale);
/* Flips a bit of the object or truncates it. */
void fake_store_damage(struct fake_store *f, struct fake_object *o);
void fake_store_pass_time(struct fake_store *f, uint64_t duration_ms);

/* The first object whose URL begins with the prefix, for a test to read or damage. NULL: none. */
struct fake_object *fake_store_find(const struct fake_store *f, const char *prefix);
size_t fake_store_count(const struct fake_store *f, const char *prefix);

#endif
