/* SPDX-License-Identifier: Apache-2.0 */
/* The state machine of scan tasks. It schedules their steps on the worker lanes, enforces the
 * memory budget, and aborts stalled or old scans. */
#include "node/service/scan_runner.h"

#include <stdio.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/memory_pool.h"
#include "tsdb/cold/cold_wait.h"

enum {
    /* Timeouts for a client that reads nothing, and so holds its task's memory and view. The short
     * one applies while others wait for either. */
    BLOCKED_MS_MAX = 600 * 1000,
    CONTENDED_MS_MAX = 10 * 1000,
    /* The interval of keep-alive messages. Without them, a waiting client gives up and asks another
     * node. */
    KEEP_ALIVE_MS = 1000,
};

static const char installing[] = "this node is installing a snapshot from a peer; retry";

/* Every state may also go to RELEASED. */
static const unsigned allowed[] = {
    [SCAN_TASK_READ_BARRIER] = 1U << SCAN_TASK_OPEN_QUEUED,
    [SCAN_TASK_OPEN_QUEUED] = 1U << SCAN_TASK_OPENING,
    [SCAN_TASK_OPENING] = 1U << SCAN_TASK_READY,
    [SCAN_TASK_MEMORY_QUEUED] = 1U << SCAN_TASK_READY,
    [SCAN_TASK_READY] = 1U << SCAN_TASK_MEMORY_QUEUED | 1U << SCAN_TASK_BLOCKED |
                        1U << SCAN_TASK_READ_QUEUED | 1U << SCAN_TASK_READING_PARTITIONS |
                        1U << SCAN_TASK_STEPPING,
    [SCAN_TASK_BLOCKED] = 1U << SCAN_TASK_READY,
    [SCAN_TASK_READ_QUEUED] = 1U << SCAN_TASK_STEPPING,
    [SCAN_TASK_READING_PARTITIONS] = 1U << SCAN_TASK_STEPPING,
    [SCAN_TASK_STEPPING] = 1U << SCAN_TASK_READY,
    [SCAN_TASK_RELEASED] = 0,
};

/* Reads ahead in one partition of a scan, in parallel with the other partitions. */
struct partition_job {
    struct job job; /* must be the first field */
    struct scan_task *task;
    size_t partition;
    struct err err;
};

static struct scan_queue *queue_of(const struct scan_task *t)
{
    return t->state == SCAN_TASK_OPEN_QUEUED     ? &t->runner->open_queue
           : t->state == SCAN_TASK_MEMORY_QUEUED ? &t->runner->memory_queue
           : t->state == SCAN_TASK_READ_QUEUED   ? &t->runner->read_queue
                                                 : NULL;
}

/* Also moves the task between the queues, so that they always agree with the states. */
static void set_state(struct scan_task *t, enum scan_task_state next)
{
    CHECK(((allowed[t->state] | 1U << SCAN_TASK_RELEASED) & 1U << next) != 0);
    CHECK(t->runner != NULL);
    struct scan_queue *from = queue_of(t);
    if (from != NULL) {
        TAILQ_REMOVE(from, t, queue_entry);
    }
    t->runner->memory_queue_count -= t->state == SCAN_TASK_MEMORY_QUEUED ? 1 : 0;
    t->runner->memory_queue_count += next == SCAN_TASK_MEMORY_QUEUED ? 1 : 0;
    t->state = next;
    struct scan_queue *to = queue_of(t);
    if (to != NULL) {
        TAILQ_INSERT_TAIL(to, t, queue_entry);
    }
}

static uint64_t now_ms(const struct scan_runner *r)
{
    return io_monotonic_us(r->io) / 1000;
}

static struct scan_task *task_of_job(struct job *job)
{
    return (struct scan_task *)call_of_job(job);
}

/* Whether the loop thread may use t->view. The apply lane sets it during OPENING. */
static bool has_view(const struct scan_task *t)
{
    return t->state > SCAN_TASK_OPENING;
}

static bool is_writable(struct scan_task *t)
{
    return t->ops->is_writable == NULL || t->ops->is_writable(t);
}

/* A send can end the call. Returns false if it did, and the task is then released. */
static bool send_with(struct scan_task *t, void (*send)(struct scan_task *t))
{
    t->call.job_out = true; /* keeps the task from being freed inside the send */
    send(t);
    t->call.job_out = false;
    return !call_is_over(&t->call);
}

/* Fails the task with t->err. Local corruption becomes a retryable error, because another replica
 * can answer while this node repairs the part. */
static void fail_with_error(struct scan_task *t)
{
    struct member *m = t->call.member;
    enum err_code code = t->err.code;
    if (code == ERR_CORRUPT || code == ERR_IO) {
        member_damage_seen(m);
        /* Another replica does not help with a damaged cold object, because all replicas read the
         * same one. */
        if (member_has_others(m) && !t->has_cold_damage) {
            code = ERR_UNAVAILABLE;
            (void)err_wrap(&t->err, DAMAGE_RETRY_ADVICE);
        }
    }
    call_fail(&t->call, code, t->err.text, NULL);
}

/* --- the memory budget --- */

static void schedule_step(struct scan_task *t);

static size_t size_of(const struct scan_task *t)
{
    return t->ops->size != NULL ? t->ops->size(t) : t->scan != NULL ? tsdb_scan_size(t->scan) : 0;
}

static void set_size(struct scan_task *t, uint64_t size)
{
    t->runner->size = t->runner->size - t->size + size;
    t->size = size;
}

static void grant_memory(struct scan_runner *r)
{
    while (!r->closing && !TAILQ_EMPTY(&r->memory_queue) &&
           r->size + LIMIT_SCAN_SIZE_BEGIN <= r->size_max / 2 &&
           (r->size == 0 || memory_pool_lends(r->size, LIMIT_SCAN_SIZE_BEGIN))) {
        struct scan_task *t = TAILQ_FIRST(&r->memory_queue);
        set_state(t, SCAN_TASK_READY);
        set_size(t, LIMIT_SCAN_SIZE_BEGIN);
        schedule_step(t);
    }
}

static void wait_for_memory(struct scan_task *t)
{
    if (t->runner->memory_queue_count == LIMIT_SCANS_WAITING) {
        call_fail(&t->call, ERR_FULL, "too many scans are waiting for memory; retry later", NULL);
        return;
    }
    set_state(t, SCAN_TASK_MEMORY_QUEUED);
    grant_memory(t->runner);
}

/* ERR_FULL: the budget is exceeded, and this task has outgrown its reservation. */
static enum err_code account_memory(struct scan_task *t, struct err *e)
{
    if (t->size == 0 || t->done) {
        return ERR_OK;
    }
    const struct scan_runner *r = t->runner;
    uint64_t size = size_of(t);
    set_size(t, size > LIMIT_SCAN_SIZE_BEGIN ? size : LIMIT_SCAN_SIZE_BEGIN);
    if (size <= LIMIT_SCAN_SIZE_BEGIN) {
        return ERR_OK;
    }
    if (r->size <= r->size_max) {
        return memory_pool_lends(r->size, 0) ? ERR_OK
                                             : err_set(e, ERR_FULL,
                                                       "scan aborted: the node's memory is in use; "
                                                       "retry later, or request less data");
    }
    return err_set(
        e, ERR_FULL,
        "scan aborted: all scans together exceed %u MiB of memory, and this one uses %u MiB; "
        "request a shorter time range, wider buckets or fewer series, or retry later",
        (unsigned)(r->size_max / LIMIT_MIB), (unsigned)(size / LIMIT_MIB));
}

/* --- steps --- */

/* Every job's done() must call this first. False: the task has ended, and may have been freed. */
static bool job_succeeded(struct scan_task *t)
{
    if (!call_job_ended(&t->call)) {
        (void)call_is_over(&t->call);
        return false;
    }
    if (t->err.code != ERR_OK || account_memory(t, &t->err) != ERR_OK ||
        scan_usage_resize(&t->usage, t->done ? 0 : size_of(t), &t->err) != ERR_OK) {
        fail_with_error(t);
        return false;
    }
    return true;
}

static bool is_call_over(void *call)
{
    return !call_is_open(call);
}

/* Runs a step or a partition. A wait for the object store ends when the call does. */
static void run_work(struct scan_task *t, struct partition_job *partition)
{
    struct cold_wait before = cold_wait_get();
    (void)cold_wait_set((struct cold_wait){before.is_forbidden, is_call_over, &t->call});
    uint64_t damage_count = cold_wait_damage_count();
    if (partition != NULL) {
        partition->err.code =
            tsdb_scan_read_partition(t->scan, partition->partition, &partition->err);
    } else {
        t->err.code = t->ops->step(t, &t->err);
    }
    if (cold_wait_damage_count() != damage_count) {
        atomic_store(&t->has_cold_damage, true);
    }
    (void)cold_wait_set(before);
}

/* Returns the lane for the task's ordinary steps. */
static enum lane long_lane(const struct scan_task *t)
{
    return t->lane == LANE_COLD ? LANE_COLD : LANE_POOL;
}

/* Runs a step, unless the client has disconnected while the job was queued. */
static void work_step(struct job *job)
{
    struct scan_task *t = task_of_job(job);
    if (call_is_open(&t->call)) {
        run_work(t, NULL);
    }
}

static void send_output(struct scan_task *t)
{
    t->lane = long_lane(t);
    if (send_with(t, t->ops->send)) {
        CHECK(!t->done);
        schedule_step(t);
    }
}

static void done_step(struct job *job)
{
    struct scan_task *t = task_of_job(job);
    set_state(t, SCAN_TASK_READY);
    if (job_succeeded(t)) {
        send_output(t);
    }
}

static void step_on_pool(struct scan_task *t)
{
    set_state(t, SCAN_TASK_STEPPING);
    call_submit(&t->call, long_lane(t), work_step, done_step);
}

static void work_partition(struct job *job)
{
    struct partition_job *j = (struct partition_job *)job;
    if (call_is_open(&j->task->call)) {
        run_work(j->task, j);
    }
}

static void done_partition(struct job *job)
{
    struct scan_task *t = ((struct partition_job *)job)->task;
    if (--t->partitions_pending > 0) {
        return;
    }
    for (size_t i = 0; i < t->partition_count && t->err.code == ERR_OK; i++) {
        t->err = t->partitions[i].err;
    }
    if (job_succeeded(t)) {
        step_on_pool(t);
    }
}

static void read_partitions(struct scan_task *t, size_t count)
{
    const struct member_host *host = member_host(t->call.member);
    if (t->partitions == NULL) {
        t->partitions = mem_array(count, sizeof *t->partitions);
        t->partition_count = count;
    }
    CHECK(t->partition_count == count);
    set_state(t, SCAN_TASK_READING_PARTITIONS);
    t->call.job_out = true; /* until all partition jobs are done */
    t->partitions_pending = count;
    for (size_t i = 0; i < count; i++) {
        t->partitions[i] = (struct partition_job){
            .job = {.lane = long_lane(t), .work = work_partition, .done = done_partition},
            .task = t,
            .partition = i};
        host->submit(host->context, &t->partitions[i].job);
    }
}

static void done_read_lane(struct job *job);

/* The read lane gets one task at a time. A task in the lane's own queue could not be released
 * while a hung disk stalls the task before it, and would keep its view for that long. */
static void feed_read_lane(struct scan_runner *r)
{
    struct scan_task *t = TAILQ_FIRST(&r->read_queue);
    if (r->closing || r->read_lane_busy || t == NULL) {
        return;
    }
    r->read_lane_busy = true;
    set_state(t, SCAN_TASK_STEPPING);
    call_submit(&t->call, LANE_READ, work_step, done_read_lane);
}

static void done_read_lane(struct job *job)
{
    struct scan_runner *r = task_of_job(job)->runner;
    r->read_lane_busy = false;
    feed_read_lane(r);
    done_step(job);
}

static void schedule_step(struct scan_task *t)
{
    CHECK(t->state == SCAN_TASK_READY);
    size_t partitions = t->scan == NULL ? 0 : tsdb_scan_partition_count(t->scan);
    if (!is_writable(t)) {
        t->blocked_ms = now_ms(t->runner);
        set_state(t, SCAN_TASK_BLOCKED);
    } else if (partitions > 1) {
        read_partitions(t, partitions);
    } else if (t->lane == LANE_READ) {
        set_state(t, SCAN_TASK_READ_QUEUED);
        feed_read_lane(t->runner);
    } else {
        step_on_pool(t);
    }
}

/* --- opening --- */

static enum lane first_lane(const struct scan_task *t)
{
    const struct tsdb_scan *scan = t->scan;
    if (t->lane == LANE_COLD || (scan != NULL && tsdb_scan_touches_cold(scan, t->view))) {
        return LANE_COLD;
    }
    if (scan == NULL || tsdb_scan_is_long(scan)) {
        return LANE_POOL;
    }
    return tsdb_scan_reads_parts(scan) ? LANE_READ : LANE_APPLY;
}

static void work_open(struct job *job)
{
    struct scan_task *t = task_of_job(job);
    t->view = tsdb_view_pin(member_tsdb(t->call.member));
    t->err.code = t->ops->open == NULL ? ERR_OK : t->ops->open(t, &t->err);
    if (t->err.code != ERR_OK) {
        return;
    }
    t->lane = first_lane(t);
    if (t->lane == LANE_APPLY) {
        work_step(job);
    }
}

static void after_open(struct scan_task *t)
{
    if (t->lane == LANE_APPLY) {
        send_output(t);
        return;
    }
    enum err_code code = t->ops->admit == NULL ? ERR_OK : t->ops->admit(t, &t->err);
    if (code != ERR_OK) {
        call_fail(&t->call, code, t->err.text, NULL);
    } else if (size_of(t) > 0) {
        wait_for_memory(t);
    } else {
        schedule_step(t);
    }
}

static void done_open(struct job *job);

/* Opens queued scans, only a few at a time, so that a burst of reads does not delay writes on the
 * apply lane. */
static void feed_apply_lane(struct scan_runner *r)
{
    while (!r->closing && !TAILQ_EMPTY(&r->open_queue) && r->opening_count < LIMIT_SCANS_OPENING) {
        struct scan_task *t = TAILQ_FIRST(&r->open_queue);
        r->opening_count++;
        set_state(t, SCAN_TASK_OPENING);
        call_submit(&t->call, LANE_APPLY, work_open, done_open);
    }
}

static void done_open(struct job *job)
{
    struct scan_task *t = task_of_job(job);
    struct scan_runner *r = t->runner;
    r->opening_count--;
    set_state(t, SCAN_TASK_READY);
    if (member_has_failed(t->call.member)) { /* the view may have half of a log entry */
        (void)err_set(&t->err, ERR_UNAVAILABLE, "this node is stopping");
    }
    if (job_succeeded(t)) {
        after_open(t);
    }
    feed_apply_lane(r);
}

static void done_read_barrier(struct member_request *request, const struct member_reply *reply)
{
    struct scan_task *t = (struct scan_task *)request;
    struct member *m = t->call.member;
    call_answered(&t->call);
    if (call_is_over(&t->call)) {
        return;
    }
    if (reply->code != ERR_OK) {
        call_fail(&t->call, reply->code, reply->text, reply->leader);
    } else if (!member_may_view(m)) {
        call_fail(&t->call, ERR_UNAVAILABLE, installing, NULL);
    } else {
        member_view_opened(m);
        t->age_ms = member_age_ms(m);
        set_state(t, SCAN_TASK_OPEN_QUEUED);
        feed_apply_lane(t->runner);
    }
}

/* --- eviction --- */

/* Fails the task and returns true if its client has read nothing for too long. */
static bool evict_if_stalled(struct scan_task *t)
{
    const struct scan_runner *r = t->runner;
    if (t->state != SCAN_TASK_BLOCKED) {
        return false;
    }
    /* A snapshot cannot replace the state while a view of it is open. */
    bool contended =
        !member_may_view(t->call.member) || (t->size > 0 && !TAILQ_EMPTY(&r->memory_queue));
    unsigned timeout_ms = contended ? CONTENDED_MS_MAX : BLOCKED_MS_MAX;
    if (now_ms(r) < t->blocked_ms + timeout_ms) {
        return false;
    }
    char text[64];
    (void)snprintf(text, sizeof text, "scan aborted: the response was not read for %u s",
                   timeout_ms / 1000);
    call_fail(&t->call, ERR_DEADLINE, text, NULL);
    return true;
}

static void interrupt(struct scan_task *t)
{
    if (t->ops->interruptible && has_view(t)) {
        tsdb_view_stop(t->view);
    }
}

/* A view keeps the rows that were in memory when it was pinned, even after a checkpoint has
 * written them to parts. When such rows take too much memory, the oldest view is evicted. The
 * memory is counted again with the next applied entry, so there is one eviction for each index. */
static void evict_oldest_view(struct scan_runner *r, struct member *m)
{
    uint64_t index = member_applied_index(m);
    if (!member_views_are_large(m) || index == r->eviction_index) {
        return;
    }
    struct scan_task *oldest = NULL;
    struct scan_task *t;
    LIST_FOREACH(t, &r->tasks, entry)
    {
        if (has_view(t) &&
            (oldest == NULL || tsdb_view_index(t->view) < tsdb_view_index(oldest->view))) {
            oldest = t;
        }
    }
    r->eviction_index = index;
    if (oldest != NULL && oldest->ops->interruptible) {
        interrupt(oldest);
    } else if (oldest != NULL) {
        call_fail(&oldest->call, ERR_FULL,
                  "scan aborted: its snapshot is old and holds too much memory; read the results "
                  "faster or request less data",
                  NULL);
    }
}

/* The node acknowledges nothing until a received snapshot is installed. So even tasks that make
 * progress may delay the install only for a short time. */
static bool is_install_overdue(struct scan_runner *r, const struct member *m)
{
    if (member_state(m) >= MEMBER_STOPPING || member_may_view(m)) {
        r->install_wait_ms = 0;
        return false;
    }
    if (r->install_wait_ms == 0) {
        r->install_wait_ms = now_ms(r);
    }
    return now_ms(r) >= r->install_wait_ms + CONTENDED_MS_MAX;
}

/* Fails the task and returns true if it was cancelled or has exceeded its user's time limit. */
static bool evict_for_user(struct scan_task *t)
{
    struct err e;
    if (!call_is_open(&t->call) || scan_usage_watch(&t->usage, &t->call, &e) == ERR_OK) {
        return false;
    }
    interrupt(t);
    if (t->call.asked) {
        member_cancel(t->call.member, &t->call.request);
        call_answered(&t->call);
    }
    call_fail(&t->call, e.code, e.text, NULL);
    return true;
}

static void keep_alive(struct scan_task *t)
{
    if (t->state != SCAN_TASK_MEMORY_QUEUED || t->ops->keep_alive == NULL) {
        return;
    }
    uint64_t now = now_ms(t->runner);
    if (now >= t->keep_alive_ms && is_writable(t)) {
        t->keep_alive_ms = now + KEEP_ALIVE_MS;
        (void)send_with(t, t->ops->keep_alive);
    }
}

/* --- events of the call --- */

static void on_writable(struct call *c)
{
    struct scan_task *t = (struct scan_task *)c;
    if (t->state == SCAN_TASK_BLOCKED && !evict_if_stalled(t)) {
        set_state(t, SCAN_TASK_READY);
        schedule_step(t);
    }
}

static void on_cancelled(struct call *c)
{
    interrupt((struct scan_task *)c);
}

static void on_release(struct call *c)
{
    struct scan_task *t = (struct scan_task *)c;
    struct scan_runner *r = t->runner;
    struct member *m = c->member;
    struct tsdb_view *view = t->view;
    bool view_counted = t->state != SCAN_TASK_READ_BARRIER;
    set_state(t, SCAN_TASK_RELEASED);
    LIST_REMOVE(t, entry);
    set_size(t, 0);
    scan_usage_end(&t->usage);
    tsdb_scan_close(t->scan);
    mem_free(t->partitions);
    t->release(c);
    if (view != NULL) {
        tsdb_view_unpin(view);
    }
    if (view_counted) {
        member_view_closed(m);
    }
    grant_memory(r);
}

/* --- the runner --- */

void scan_runner_init(struct scan_runner *r, struct io *io, uint64_t size_max)
{
    *r = (struct scan_runner){.io = io, .size_max = size_max};
    LIST_INIT(&r->tasks);
    TAILQ_INIT(&r->open_queue);
    TAILQ_INIT(&r->memory_queue);
    TAILQ_INIT(&r->read_queue);
}

void scan_runner_start(struct scan_runner *r, struct scan_task *t, const struct scan_task_ops *ops,
                       bool stale, uint64_t index_min)
{
    CHECK(t->state == SCAN_TASK_READ_BARRIER);
    CHECK(call_is_open(&t->call));
    /* Eviction may end the call, and free its input, while its job runs. */
    CHECK(!t->call.borrows_input);
    t->runner = r;
    t->ops = ops;
    t->release = t->call.release;
    t->call.release = on_release;
    t->call.cancelled = on_cancelled;
    t->call.writable = on_writable;
    LIST_INSERT_HEAD(&r->tasks, t, entry);
    if (scan_usage_begin(&t->usage, &t->call, &t->err) != ERR_OK) {
        call_fail(&t->call, t->err.code, t->err.text, NULL);
        return;
    }
    t->call.asked = true;
    t->call.request.done = done_read_barrier;
    t->call.request.is_impatient = true;
    member_read(t->call.member, stale, index_min, &t->call.request);
}

void scan_runner_tick(struct scan_runner *r, struct member *m)
{
    evict_oldest_view(r, m);
    bool stopping = member_state(m) >= MEMBER_STOPPING;
    bool overdue = is_install_overdue(r, m);
    struct scan_task *next = NULL;
    for (struct scan_task *t = LIST_FIRST(&r->tasks); t != NULL; t = next) {
        next = LIST_NEXT(t, entry);
        if (stopping || (overdue && t->state != SCAN_TASK_READ_BARRIER)) {
            interrupt(t);
            call_fail(&t->call, ERR_UNAVAILABLE, stopping ? "the node is stopping" : installing,
                      NULL);
        } else if (!evict_for_user(t) && !evict_if_stalled(t)) {
            keep_alive(t);
        }
    }
}

void scan_runner_interrupt(struct scan_runner *r)
{
    struct scan_task *t;
    LIST_FOREACH(t, &r->tasks, entry)
    {
        interrupt(t);
    }
}

void scan_runner_close(struct scan_runner *r)
{
    r->closing = true;
    struct scan_task *t;
    LIST_FOREACH(t, &r->tasks, entry)
    {
        scan_usage_end(&t->usage); /* release it now, because a job may outlive the SQL server */
    }
}
