/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the threads that fetch cold parts from the object store, and shrinks their disk cache when
 * free space gets low. */
#include "node/host/host_cold.h"

#include <uv.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/thread_name.h"

enum { YIELD_MS = 1000 };

/* Extra disk space that the cache leaves free. A compaction needs space for a whole part, and must
 * not wait because of the cache. */
#define MERGE_SIZE (UINT64_C(2) << 30)

struct host_cold {
    struct cold_store *store;
    uv_thread_t threads[COLD_FETCH_THREADS];
    struct job yield;
    bool is_yielding;
    uint64_t yield_ms; /* when the job that shrinks the cache is due next */
    uint64_t free_size;
};

static void serve(void *store)
{
    thread_name_set("fetch");
    cold_store_serve(store);
}

struct host_cold *host_cold_open(const struct config *config, struct io *io,
                                 const struct object_stores *stores)
{
    if (config->object_store[0] == '\0') {
        return NULL;
    }
    struct host_cold *c = mem_zalloc(sizeof *c);
    c->store = cold_store_open(&(struct cold_store_options){.io = io,
                                                            .stores = stores,
                                                            .url = config->object_store,
                                                            .cache_dir = config->data_dir,
                                                            .cache_size = config->object_cache_size,
                                                            .free_size = MERGE_SIZE,
                                                            .has_threads = true});
    for (size_t i = 0; i < COLD_FETCH_THREADS; i++) {
        int rv = uv_thread_create(&c->threads[i], serve, c->store);
        if (rv != 0) {
            PANIC("cannot create a thread: %s; raise the limit of processes or memory",
                  uv_strerror(rv));
        }
    }
    return c;
}

void host_cold_close(struct host_cold *c)
{
    if (c == NULL) {
        return;
    }
    CHECK(!c->is_yielding);
    cold_store_stop(c->store);
    for (size_t i = 0; i < COLD_FETCH_THREADS; i++) {
        int rv = uv_thread_join(&c->threads[i]);
        CHECK(rv == 0);
    }
    cold_store_close(c->store);
    mem_free(c);
}

struct cold_store *host_cold_store(const struct host_cold *c)
{
    return c != NULL ? c->store : NULL;
}

static void work_yield(struct job *job)
{
    const struct host_cold *c = job->context;
    cold_store_yield(c->store, c->free_size);
}

static void done_yield(struct job *job)
{
    ((struct host_cold *)job->context)->is_yielding = false;
}

struct job *host_cold_tick(struct host_cold *c, uint64_t now_ms, uint64_t reserve_size)
{
    if (c == NULL || c->is_yielding || now_ms < c->yield_ms) {
        return NULL;
    }
    c->is_yielding = true;
    c->yield_ms = now_ms + YIELD_MS;
    c->free_size = reserve_size + MERGE_SIZE;
    c->yield = (struct job){
        .lane = LANE_POOL, .first = true, .work = work_yield, .done = done_yield, .context = c};
    return &c->yield;
}

void host_cold_stop(struct host_cold *c)
{
    if (c != NULL) {
        cold_store_stop(c->store);
    }
}
