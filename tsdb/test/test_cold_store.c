/* SPDX-License-Identifier: Apache-2.0 */
/* The fetch threads, with a store that a test can make hang, and a clock that it moves. */
#include "tsdb/cold/cold_store.h"

#include <pthread.h>
#include <sched.h>

#include "base/mem.h"
#include "base/random.h"
#include "testkit/test.h"
#include "tsdb/cold/cold_fetch.h"
#include "tsdb/cold/cold_wait.h"

enum { PIECE_SIZE = 16, OBJECT_SIZE = 64 * 1024, THREADS = 3 };

struct world {
    struct io io; /* first */
    struct object_stores stores;
    struct cold_store *store;
    pthread_t threads[THREADS];
    _Atomic uint64_t now_us;
    atomic_bool hangs;
    atomic_uint hanging_count;
    atomic_uint wrong_count;
    atomic_uint seed;
};

static uint64_t get_time(struct io *io)
{
    return ((struct world *)io)->now_us;
}

static enum err_code get(struct object_store *s, const char *url, struct object_range range,
                         struct buf *out, struct object_info *info, struct err *e)
{
    (void)url;
    struct world *w = (struct world *)s->io;
    w->hanging_count += w->hangs ? 1 : 0;
    while (w->hangs) {
        if (object_store_is_cancelled(s)) {
            return err_set(e, ERR_CANCELLED, "cancelled");
        }
        (void)sched_yield();
    }
    for (size_t i = 0; i < range.size; i++) {
        buf_put_u8(out, (uint8_t)((range.offset + i) % 251));
    }
    info->size = OBJECT_SIZE;
    return ERR_OK;
}

static void close_handle(struct object_store *s)
{
    mem_free(s);
}

static struct object_store *open_handle(const struct object_stores *stores)
{
    static const struct object_store_ops ops = {.get = get, .close = close_handle};
    struct object_store *s = mem_zalloc(sizeof *s);
    s->ops = &ops;
    s->io = (struct io *)((uintptr_t)stores - offsetof(struct world, stores));
    return s;
}

static void *serve(void *store)
{
    cold_store_serve(store);
    return NULL;
}

static struct world *open_world(void)
{
    static const struct io_ops ops = {.monotonic_us = get_time};
    struct world *w = mem_zalloc(sizeof *w);
    w->io.ops = &ops;
    w->stores.open = open_handle;
    w->store = cold_store_open(&(struct cold_store_options){.io = &w->io,
                                                            .stores = &w->stores,
                                                            .url = "s3://bucket",
                                                            .piece_size = PIECE_SIZE,
                                                            .has_threads = true});
    for (size_t i = 0; i < THREADS; i++) {
        REQUIRE(pthread_create(&w->threads[i], NULL, serve, w->store) == 0);
    }
    return w;
}

static void close_world(struct world *w)
{
    cold_store_stop(w->store);
    for (size_t i = 0; i < THREADS; i++) {
        REQUIRE(pthread_join(w->threads[i], NULL) == 0);
    }
    cold_store_close(w->store);
    mem_free(w);
}

static struct cold_range range_of(size_t offset, size_t size)
{
    return (struct cold_range){.object_size = OBJECT_SIZE, .offset = offset, .size = size};
}

static void *read_randomly(void *world)
{
    struct world *w = world;
    struct random r = random_seeded(++w->seed);
    for (int i = 0; i < 100; i++) {
        uint8_t read[100];
        size_t offset = (size_t)random_below(&r, 8000);
        const struct cold_range ahead = range_of(offset, 2000);
        const struct cold_range range = range_of(offset, sizeof read);
        cold_fetch_plan(w->store, &ahead);
        bool is_right = cold_fetch_read(w->store, &range, read, NULL) == ERR_OK;
        for (size_t j = 0; j < sizeof read && is_right; j++) {
            is_right = read[j] == (offset + j) % 251;
        }
        w->wrong_count += is_right ? 0 : 1;
        cold_fetch_forget(w->store, &range);
    }
    return NULL;
}

TEST(cold_store, concurrent_readers_get_the_right_bytes)
{
    struct world *w = open_world();
    pthread_t readers[THREADS];
    for (size_t i = 0; i < THREADS; i++) {
        REQUIRE(pthread_create(&readers[i], NULL, read_randomly, w) == 0);
    }
    for (size_t i = 0; i < THREADS; i++) {
        REQUIRE(pthread_join(readers[i], NULL) == 0);
    }
    EXPECT_UINT(w->wrong_count, 0);
    close_world(w);
}

/* Reads one byte from a hanging store. 'meanwhile' is the reader's question for a cancellation. */
static enum err_code read_hanging(struct world *w, bool (*meanwhile)(void *world), struct err *e)
{
    const struct cold_range range = range_of(0, 1);
    uint8_t byte = 0;
    w->hangs = true;
    const struct cold_wait before = cold_wait_set((struct cold_wait){false, meanwhile, w});
    enum err_code code = cold_fetch_read(w->store, &range, &byte, e);
    (void)cold_wait_set(before);
    return code;
}

static bool cancel(void *world)
{
    return ((struct world *)world)->hanging_count > 0;
}

static bool pass_a_second(void *world)
{
    struct world *w = world;
    w->now_us += w->hanging_count > 0 ? 1000 * 1000 : 0;
    return false;
}

static bool stop(void *world)
{
    cold_store_stop(((struct world *)world)->store);
    return false;
}

TEST(cold_store, a_cancellation_or_a_stop_ends_a_wait)
{
    struct world *w = open_world();
    struct err e;
    EXPECT_ERR(read_hanging(w, cancel, &e), ERR_CANCELLED);
    EXPECT_ERR(read_hanging(w, stop, &e), ERR_UNAVAILABLE);
    EXPECT_CONTAINS(e.text, "the node is stopping");
    close_world(w);
}

TEST(cold_store, a_failure_is_shown_for_a_minute_without_further_reads)
{
    struct world *w = open_world();
    struct err e;
    EXPECT_ERR(read_hanging(w, pass_a_second, &e), ERR_UNAVAILABLE);
    w->now_us += 59 * 1000 * 1000;
    EXPECT_UINT(cold_store_failing_ms(w->store, &e), 59001);
    w->now_us += 1000 * 1000;
    EXPECT_UINT(cold_store_failing_ms(w->store, &e), 0);
    close_world(w);
}

TEST(cold_store, a_silent_store_fails_the_first_read_late_and_the_next_soon)
{
    struct world *w = open_world();
    struct err e;
    EXPECT_ERR(read_hanging(w, pass_a_second, &e), ERR_UNAVAILABLE);
    EXPECT_CONTAINS(e.text, "s3://bucket has not answered for 10 s");
    EXPECT_UINT(w->now_us, 11 * 1000 * 1000);
    EXPECT_ERR(read_hanging(w, pass_a_second, &e), ERR_UNAVAILABLE);
    EXPECT_UINT(w->now_us, 12 * 1000 * 1000);
    EXPECT_UINT(cold_store_counts(w->store).failure_count, 2);
    EXPECT_UINT(cold_store_failing_ms(w->store, &e), 1001);
    EXPECT_CONTAINS(e.text, "has not answered");
    w->hangs = false;
    const struct cold_range range = range_of(1, 1);
    uint8_t byte = 0;
    EXPECT_OK(cold_fetch_read(w->store, &range, &byte, &e));
    EXPECT_UINT(byte, 1);
    EXPECT_UINT(cold_store_failing_ms(w->store, &e), 0);
    EXPECT_CONTAINS(e.text, "has not answered");
    close_world(w);
}
