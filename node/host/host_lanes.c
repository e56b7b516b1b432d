/* SPDX-License-Identifier: Apache-2.0 */
/* The worker threads, their queues, and the return of completed jobs to the
 * loop. */
#include "node/host/host_lanes.h"

#include <uv.h>

#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/memory_pool.h"
#include "base/thread_name.h"
#include "io/io_descriptors.h"
#include "node/disk/storage.h"
#include "tsdb/cold/cold_wait.h"

/* The pool has a thread for each core, within these bounds. The maximum grows with the memory
 * budget, because each thread may parse a large request. */
enum { POOL_THREADS_MIN = 2, POOL_THREADS_MAX = 8 };

/* The threads of LANE_COLD, which mostly wait for the object store. */
enum { COLD_THREADS = 8 };

struct queue {
    uv_mutex_t mutex;
    uv_cond_t waiting;
    struct job_queue jobs;
    struct job_queue later; /* low-priority pool jobs: those without job.first */
    bool stop;
};

struct worker {
    struct host_lanes *lanes;
    enum lane lane;
    uv_thread_t thread;
    _Atomic uint64_t busy_ns;
};

struct host_lanes {
    struct storage *storage;
    const struct log *log;
    struct queue queues[LANE_COUNT];
    struct worker *workers;
    size_t worker_count;
    /* The threads of the tiering lanes start only when they get their first job. */
    bool is_started[LANE_COUNT];
    uv_mutex_t finished_mutex;
    struct job_queue finished;
    uv_async_t wake;
    /* Active while a wake-up of the apply thread is deferred to the end of the loop iteration. */
    uv_idle_t turn_end;
    bool apply_woken;   /* the apply thread was woken since the loop last collected finished jobs */
    size_t apply_count; /* jobs submitted to the apply lane that the loop has not collected yet */
    unsigned handles_open;
    void (*on_finished)(void *context);
    void *context;
};

const char *host_lanes_name(enum lane lane)
{
    static const char *const names[LANE_COUNT] = {
        [LANE_LOG] = "log",         [LANE_APPLY] = "apply", [LANE_READ] = "read",
        [LANE_ARCHIVE] = "archive", [LANE_TIER] = "tier",   [LANE_COLD] = "cold",
        [LANE_POOL] = "pool"};
    return names[lane];
}

static void give_back(struct host_lanes *l, struct job_queue *jobs)
{
    uv_mutex_lock(&l->finished_mutex);
    bool was_empty = l->finished.first == NULL;
    if (was_empty) {
        l->finished = *jobs;
    } else {
        l->finished.last->next = jobs->first;
        l->finished.last = jobs->last;
    }
    uv_mutex_unlock(&l->finished_mutex);
    if (was_empty) {
        int rv = uv_async_send(&l->wake);
        CHECK(rv == 0);
    }
}

static bool is_empty(const struct queue *q)
{
    return q->jobs.first == NULL && q->later.first == NULL;
}

/* Waits for jobs and dequeues them. It takes a single job where threads share the queue, and on the
 * lanes for short reads and for requests that may hang. A finished job then never waits for later
 * ones. Other lanes take the whole queue. */
static struct job_queue take(struct queue *q, enum lane lane)
{
    struct job_queue taken = {0};
    uv_mutex_lock(&q->mutex);
    while (is_empty(q) && !q->stop) {
        uv_cond_wait(&q->waiting, &q->mutex);
    }
    if (lane == LANE_POOL || lane == LANE_COLD || lane == LANE_READ || lane == LANE_TIER) {
        struct job *job = job_queue_pop(q->jobs.first != NULL ? &q->jobs : &q->later);
        if (job != NULL) {
            job_queue_push(&taken, job);
        }
    } else {
        taken = q->jobs;
        q->jobs = (struct job_queue){0};
    }
    if (!is_empty(q)) {
        /* Wake another worker, since some jobs are queued without a signal. */
        uv_cond_signal(&q->waiting);
    }
    uv_mutex_unlock(&q->mutex);
    return taken;
}

/* A failed open would end the node in most jobs, such as a checkpoint, a compaction or the start of
 * a log segment. */
static bool await_descriptor(void *context, const char *path, unsigned try_count)
{
    enum { PAUSE_MS = 100, TRIES_MAX = 5 * 60 * 1000 / PAUSE_MS };
    const struct host_lanes *l = context;
    if (try_count == 1) {
        log_warn(l->log, "node", "open-waits", "path=\"%s\" reason=\"too many open files\"", path);
    }
    uv_sleep(PAUSE_MS);
    return try_count < TRIES_MAX;
}

static void work(void *arg)
{
    struct worker *w = arg;
    struct host_lanes *l = w->lanes;
    thread_name_set(host_lanes_name(w->lane));
    (void)cold_wait_set((struct cold_wait){.is_forbidden = !lane_may_wait_for_store(w->lane)});
    io_descriptors_set_waiter((struct io_descriptor_waiter){await_descriptor, l});
    for (;;) {
        struct job_queue jobs = take(&l->queues[w->lane], w->lane);
        if (jobs.first == NULL) {
            return; /* told to stop, and nothing is left */
        }
        uint64_t began_ns = uv_hrtime();
        for (struct job *job = jobs.first; job != NULL; job = job->next) {
            job->work(job);
        }
        if (w->lane == LANE_LOG) {
            storage_sync(l->storage);
        }
        w->busy_ns += uv_hrtime() - began_ns;
        give_back(l, &jobs);
    }
}

static void on_wake(uv_async_t *handle)
{
    struct host_lanes *l = handle->data;
    l->on_finished(l->context);
}

static void on_turn_end(uv_idle_t *handle)
{
    struct host_lanes *l = handle->data;
    (void)uv_idle_stop(handle);
    uv_cond_signal(&l->queues[LANE_APPLY].waiting);
}

/* Whether to defer waking the apply thread. A point read takes less time than a wake-up. So only
 * the first job of a loop iteration wakes the thread at once, and later jobs wait for the end of
 * the iteration. */
static bool defers_wake(struct host_lanes *l, enum lane lane)
{
    if (lane != LANE_APPLY) {
        return false;
    }
    bool defers = l->apply_woken;
    l->apply_woken = true;
    if (defers) {
        (void)uv_idle_start(&l->turn_end, on_turn_end);
    }
    return defers;
}

static void start_worker(struct host_lanes *l, enum lane lane)
{
    struct worker *w = &l->workers[l->worker_count++];
    w->lanes = l;
    w->lane = lane;
    l->is_started[lane] = true;
    int rv = uv_thread_create(&w->thread, work, w);
    if (rv != 0) {
        PANIC("cannot create a thread: %s; raise the limit of processes or memory",
              uv_strerror(rv));
    }
}

static size_t count_pool_threads(size_t cores)
{
    if (cores < POOL_THREADS_MIN) {
        return POOL_THREADS_MIN;
    }
    size_t count_max = memory_pool_grown(POOL_THREADS_MAX);
    return cores < count_max ? cores : count_max;
}

enum err_code host_lanes_open(const struct host_lanes_options *options, struct host_lanes **out,
                              struct err *e)
{
    struct host_lanes *l = mem_zalloc(sizeof *l);
    l->storage = options->storage;
    l->log = options->log;
    l->on_finished = options->finished;
    l->context = options->context;
    l->wake.data = l;
    int rv = uv_async_init(options->loop, &l->wake, on_wake);
    if (rv != 0) {
        mem_free(l);
        return err_set(e, ERR_IO, "lanes: %s", uv_strerror(rv));
    }
    rv = uv_idle_init(options->loop, &l->turn_end);
    CHECK(rv == 0);
    l->turn_end.data = l;
    l->handles_open = 2;
    rv = uv_mutex_init(&l->finished_mutex);
    CHECK(rv == 0);
    for (size_t i = 0; i < LANE_COUNT; i++) {
        rv = uv_mutex_init(&l->queues[i].mutex);
        CHECK(rv == 0);
        rv = uv_cond_init(&l->queues[i].waiting);
        CHECK(rv == 0);
    }
    size_t pool_count = count_pool_threads(options->core_count);
    l->workers = mem_array(LANE_COUNT + pool_count + COLD_THREADS, sizeof *l->workers);
    for (size_t i = 0; i < LANE_POOL + pool_count; i++) {
        if (i != LANE_TIER && i != LANE_COLD) {
            start_worker(l, i < LANE_POOL ? (enum lane)i : LANE_POOL);
        }
    }
    *out = l;
    return ERR_OK;
}

static bool occupies_apply_lane(const struct job *job)
{
    return job->lane == LANE_APPLY && !job->instant;
}

void host_lanes_submit(struct host_lanes *l, struct job *job)
{
    CHECK(job->lane < LANE_COUNT);
    job->instant &= job->lane == LANE_APPLY && l->apply_count == 0;
    l->apply_count += occupies_apply_lane(job) ? 1 : 0;
    if (job->instant) {
        job->work(job);
    }
    if (job->empty || job->instant) {
        struct job_queue jobs = {0};
        job_queue_push(&jobs, job);
        give_back(l, &jobs);
        return;
    }
    if (!l->is_started[job->lane]) {
        for (size_t i = 0; i < (job->lane == LANE_COLD ? COLD_THREADS : 1); i++) {
            start_worker(l, job->lane);
        }
    }
    struct queue *q = &l->queues[job->lane];
    /* Read the job's fields first, because a worker owns the job once it is queued. */
    bool wakes = !job->followed && !defers_wake(l, job->lane);
    uv_mutex_lock(&q->mutex);
    CHECK(!q->stop);
    job_queue_push(job->lane == LANE_POOL && !job->first ? &q->later : &q->jobs, job);
    uv_mutex_unlock(&q->mutex);
    if (wakes) {
        uv_cond_signal(&q->waiting);
    }
}

struct job *host_lanes_take(struct host_lanes *l)
{
    l->apply_woken = false;
    uv_mutex_lock(&l->finished_mutex);
    struct job *first = l->finished.first;
    l->finished = (struct job_queue){0};
    uv_mutex_unlock(&l->finished_mutex);
    for (const struct job *job = first; job != NULL; job = job->next) {
        l->apply_count -= occupies_apply_lane(job) ? 1 : 0;
    }
    return first;
}

struct lane_load host_lanes_load(const struct host_lanes *l, enum lane lane)
{
    struct lane_load load = {0};
    for (size_t i = 0; i < l->worker_count; i++) {
        if (l->workers[i].lane == lane) {
            load.thread_count++;
            load.busy_us += l->workers[i].busy_ns / 1000;
        }
    }
    return load;
}

static void on_closed(uv_handle_t *handle)
{
    struct host_lanes *l = handle->data;
    if (--l->handles_open == 0) {
        mem_free(l);
    }
}

void host_lanes_close(struct host_lanes *l)
{
    if (l == NULL) {
        return;
    }
    for (size_t i = 0; i < LANE_COUNT; i++) {
        uv_mutex_lock(&l->queues[i].mutex);
        l->queues[i].stop = true;
        uv_cond_broadcast(&l->queues[i].waiting);
        uv_mutex_unlock(&l->queues[i].mutex);
    }
    for (size_t i = 0; i < l->worker_count; i++) {
        int rv = uv_thread_join(&l->workers[i].thread);
        CHECK(rv == 0);
    }
    mem_free(l->workers);
    CHECK(l->finished.first == NULL);
    for (size_t i = 0; i < LANE_COUNT; i++) {
        uv_cond_destroy(&l->queues[i].waiting);
        uv_mutex_destroy(&l->queues[i].mutex);
    }
    uv_mutex_destroy(&l->finished_mutex);
    uv_close((uv_handle_t *)&l->wake, on_closed);
    uv_close((uv_handle_t *)&l->turn_end, on_closed);
}
