/* SPDX-License-Identifier: Apache-2.0 */
/* Injects faults into the simulated object store, and tracks the keys whose objects are destroyed,
 * corrupt or orphaned. */
#include "sim/tier/tier_bucket.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"

enum { PAUSE_MS_MAX = 700, OUTAGE_MS_MAX = 2500, CLUSTER_DIGITS = 16 };

bool key_list_has(const struct key_list *l, const struct cold_key *key)
{
    for (size_t i = 0; i < l->count; i++) {
        if (cold_key_equal(&l->items[i], key)) {
            return true;
        }
    }
    return false;
}

void key_list_add(struct key_list *l, const struct cold_key *key)
{
    if (!key_list_has(l, key)) {
        l->items = mem_grow(l->items, &l->capacity, l->count + 1, sizeof *l->items);
        l->items[l->count++] = *key;
    }
}

/* Adds the cold part key that an object's URL belongs to. Other URLs are ignored. */
static void add_key_of(struct key_list *l, const char *url)
{
    if (strlen(url) < sizeof TIER_BUCKET_URL + COLD_KEY_TEXT_SIZE - 1) {
        return;
    }
    const char *cluster = url + sizeof TIER_BUCKET_URL;
    char name[COLD_KEY_TEXT_SIZE + sizeof "/summary"];
    struct cold_key key;
    uint64_t number = 0;
    (void)snprintf(name, sizeof name, "%.*s/summary", COLD_KEY_TEXT_SIZE - 1, cluster);
    if (cold_object_parse(strtoull(cluster, NULL, 16), name + CLUSTER_DIGITS + 1, &key, &number)) {
        key_list_add(l, &key);
    }
}

/* --- watching --- */

static void spring_trap(struct tier_bucket *b, enum fake_store_request kind, const char *url)
{
    if (b->is_trap_sprung) {
        b->store.faults.lost_puts = 0;
    }
    b->is_trap_sprung = b->trap != TIER_TRAP_NONE && kind == FAKE_STORE_PUT &&
                        strcmp(strrchr(url, '/'), "/000000") == 0;
    if (b->is_trap_sprung && b->trap == TIER_TRAP_DELAY) {
        fake_store_fail(&b->store, 0, 1, FAKE_STORE_DELAYED);
    } else if (b->is_trap_sprung) {
        b->store.faults.lost_puts = 1000;
    }
    b->trap = b->is_trap_sprung ? TIER_TRAP_NONE : b->trap;
}

static void on_request(void *context, enum fake_store_request kind, const char *url)
{
    static const char *const names[] = {"PUT", "GET", "LIST", "DELETE"};
    struct tier_bucket *b = context;
    world_trace(b->world, kind, hash64(bytes_str(url)), 0);
    if (kind != FAKE_STORE_GET) {
        world_say(b->world, "store: %s %s", names[kind], url);
    }
    spring_trap(b, kind, url);
    if (kind == FAKE_STORE_LIST && b->store.lists_stale) {
        add_key_of(&b->orphaned, url);
    }
    if (cold_wait_is_forbidden()) {
        world_fail(b->world, "a thread that must not wait for the store sends %s %s", names[kind],
                   url);
    }
}

static void on_destroyed(void *context, const char *url)
{
    struct tier_bucket *b = context;
    const struct fake_object *o =
        b->damaged.count > 0 ? tier_bucket_find(b, b->damaged.items) : NULL;
    if (o != NULL && bytes_equal(buf_bytes(&o->content), buf_bytes(&b->intact))) {
        b->damaged.count = 0; /* a late PUT has undone the damage */
    } else {
        add_key_of(&b->destroyed, url);
    }
}

struct tier_bucket *tier_bucket_open(struct world *w)
{
    struct tier_bucket *b = mem_zalloc(sizeof *b);
    b->world = w;
    b->random = random_seeded((w->seed * UINT64_C(0x9E3779B97F4A7C15)) + 43);
    b->next_us = w->calm ? UINT64_MAX : w->now_us;
    fake_store_init(&b->store, fake_disk_create(w->seed));
    b->store.watch = (struct fake_store_watch){on_request, on_destroyed, b};
    return b;
}

void tier_bucket_close(struct tier_bucket *b)
{
    fake_store_deinit(&b->store);
    fake_disk_destroy(b->store.disk);
    mem_free(b->destroyed.items);
    mem_free(b->damaged.items);
    mem_free(b->orphaned.items);
    buf_deinit(&b->intact);
    mem_free(b);
}

/* --- faults --- */

void tier_bucket_set_down(struct tier_bucket *b, bool is_down)
{
    world_say(b->world, "the store is %s", is_down ? "down" : "up");
    fake_store_fail(&b->store, 0, is_down ? UINT64_MAX : 0, FAKE_STORE_DELAYED);
    b->down_until_us = 0;
    b->world->tier_counts.outages += is_down ? 1 : 0;
}

static void change_rates(struct tier_bucket *b)
{
    struct random *r = &b->random;
    struct fake_store_faults faults = {.seed = random_u64(r)};
    faults.timeouts = (unsigned)random_below(r, random_chance(r, 1, 3) ? 200 : 20);
    if (random_chance(r, 1, 2)) {
        faults.lost_puts = (unsigned)random_below(r, 60);
        faults.damaged_puts = (unsigned)random_below(r, 60);
    }
    fake_store_set_faults(&b->store, faults);
}

static void deliver(struct tier_bucket *b, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        size_t position = (size_t)random_below(&b->random, b->store.delayed.count);
        const struct fake_object *request = &b->store.delayed.items[position];
        world_say(b->world, "store: a late %s %s", request->is_removal ? "DELETE" : "PUT",
                  request->url);
        if (!request->is_removal) {
            add_key_of(&b->orphaned, request->url);
        }
        fake_store_deliver_one(&b->store, position);
        b->world->tier_counts.late_requests++;
    }
}

/* Stalls a node's tiering queue, so that its requests reach the store long after they were
 * queued. */
static void stall_lane(struct tier_bucket *b)
{
    struct world *w = b->world;
    struct node *n = &w->nodes[random_below(&b->random, w->node_count)];
    n->lane_free_us[LANE_TIER] = w->now_us + (random_below(&b->random, OUTAGE_MS_MAX) * WORLD_MS);
    world_say(w, "the requests of %s hang", n->name);
}

void tier_bucket_run(struct tier_bucket *b)
{
    uint64_t now_us = b->world->now_us;
    if (now_us < b->next_us) {
        return;
    }
    b->next_us = now_us + (random_between(&b->random, 1, PAUSE_MS_MAX) * WORLD_MS);
    if (b->down_until_us != 0 && now_us >= b->down_until_us) {
        tier_bucket_set_down(b, false);
    }
    uint64_t choice = random_below(&b->random, 20);
    if (choice == 0) {
        tier_bucket_set_down(b, true);
        b->down_until_us = now_us + (random_below(&b->random, OUTAGE_MS_MAX) * WORLD_MS);
    } else if (choice == 1) {
        stall_lane(b);
    } else if (choice < 7) {
        fake_store_list_stale(&b->store, random_chance(&b->random, 1, 3));
    } else if (choice < 12) {
        deliver(b, (b->store.delayed.count + 1) / 2);
    } else {
        change_rates(b);
    }
}

void tier_bucket_heal(struct tier_bucket *b)
{
    b->next_us = UINT64_MAX;
    tier_bucket_set_down(b, false);
    fake_store_set_faults(&b->store, (struct fake_store_faults){0});
    fake_store_list_stale(&b->store, false);
    deliver(b, b->store.delayed.count);
}

struct fake_object *tier_bucket_find(struct tier_bucket *b, const struct cold_key *key)
{
    char url[IO_PATH_MAX];
    cold_object_url(TIER_BUCKET_URL, key, 0, url);
    return fake_store_find(&b->store, url);
}

void tier_bucket_damage(struct tier_bucket *b, const struct cold_key *key)
{
    struct fake_object *o = tier_bucket_find(b, key);
    CHECK(o != NULL);
    world_say(b->world, "store: damage in %s", o->url);
    CHECK(b->intact.size == 0);
    buf_put_bytes(&b->intact, buf_bytes(&o->content));
    fake_store_damage(&b->store, o);
    key_list_add(&b->damaged, key);
    b->world->tier_counts.damaged_objects++;
}

/* --- inspecting --- */

struct tier_inspection tier_bucket_begin_inspection(struct tier_bucket *b)
{
    struct tier_inspection i = {b->store, cold_wait_set((struct cold_wait){0})};
    b->store.faults = (struct fake_store_faults){0};
    b->store.failure_count = 0;
    b->store.lists_stale = false;
    b->store.watch.request = NULL;
    return i;
}

void tier_bucket_end_inspection(struct tier_bucket *b, const struct tier_inspection *i)
{
    b->store.faults = i->before.faults;
    b->store.attempt_count = i->before.attempt_count;
    b->store.failure_count = i->before.failure_count;
    b->store.lists_stale = i->before.lists_stale;
    b->store.watch = i->before.watch;
    (void)cold_wait_set(i->wait);
}
