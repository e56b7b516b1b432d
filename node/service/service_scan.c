/* SPDX-License-Identifier: Apache-2.0 */
/* tidemark.v1.Data.Scan, and Admin.StateHash: what reads rows.
 *
 *   member_read ──► apply lane: pin a view, open, first batch if its rows are in memory
 *               ──► read lane: else the first batch, if it is quick to read; one scan at a time
 *               ──► pool: all others, one at a time, while the client takes them;
 *                         before each of aggregates, its shares, several at a time
 *               ──► unpin
 *
 * A small answer is ready after the first job, so a point read costs one hop, or two if it needs
 * the disk. What may have to read much for it (aggregates, column filters) goes to the pool at once.
 *
 * Scans that gather what they read (aggregates, rows in order of time) begin when there is
 * memory for them: LIMIT_SCAN_SIZE_BEGIN each, out of half of scans_size_max. The others
 * wait for their turn. When those at work have grown until all is taken, the next one that has
 * more than was set aside for it is ended. */
#include <stdio.h>

#include "node/service/service_internal.h"

enum { BATCH_SIZE = 256 * 1024 };

/* Reads on in one share of a scan, beside the others. */
struct share_job {
    struct job job; /* first */
    struct scan_call *scan;
    size_t share;
    enum err_code code;
    struct err err;
};

/* A client that takes nothing keeps what its scan has in memory, and the view of it: not for
 * long while others wait for either. */
enum { PATIENCE_MS = 600 * 1000, PATIENCE_SHORT_MS = 10 * 1000 };

/* How often a client hears that its scan still waits: else it gives up, and asks another node. */
enum { SIGN_MS = 1000 };

struct scan_call {
    struct call call; /* first */
    LIST_ENTRY(scan_call) entry;
    TAILQ_ENTRY(scan_call) turn; /* while it waits */
    bool waits;
    bool opens;          /* it waits for its first batch */
    bool reads;          /* it has had it */
    bool queues;         /* it waits for the read lane */
    uint64_t sign_ms;    /* when its client is to hear so next */
    uint64_t size;       /* its part of the service's scans_size */
    uint64_t stalled_ms; /* since when the client takes nothing; 0: it does */
    struct buf request;
    bool stale;
    uint64_t index_min;
    uint64_t age_ms; /* of the state that a stale read finds; UINT64_MAX: not known */
    struct tsdb_view *view;
    struct tsdb_scan *scan;
    struct buf answer;
    bool view_counted;
    bool opened;
    bool put_off; /* there is no batch yet: none is made by the apply lane */
    bool quick;   /* the next one comes from the disk, but soon: for the read lane */
    bool done;
    enum err_code code;
    struct err err;
    struct share_job *shares;
    size_t share_count;
    size_t shares_out;
    struct hash128 hash;
};

/* --- memory --- */

static void go_on(struct scan_call *s);

static void set_size(struct scan_call *s, uint64_t size)
{
    s->call.service->scans_size += size - s->size;
    s->size = size;
}

static void stop_waiting(struct scan_call *s)
{
    TAILQ_REMOVE(&s->call.service->scans_waiting, s, turn);
    s->call.service->scans_waiting_count--;
    s->waits = false;
}

/* Those that there is memory for. */
static void begin_waiting_scans(struct service *service)
{
    while (!service->closing && !TAILQ_EMPTY(&service->scans_waiting) &&
           service->scans_size + LIMIT_SCAN_SIZE_BEGIN <= service->scans_size_max / 2) {
        struct scan_call *s = TAILQ_FIRST(&service->scans_waiting);
        stop_waiting(s);
        set_size(s, LIMIT_SCAN_SIZE_BEGIN);
        go_on(s);
    }
}

static void wait_for_turn(struct scan_call *s)
{
    struct service *service = s->call.service;
    s->sign_ms = 0; /* at once: it may be impatient */
    if (service->scans_waiting_count == LIMIT_SCANS_WAITING) {
        call_fail(&s->call, ERR_FULL, "too many scans wait for memory: retry later", NULL);
        return;
    }
    TAILQ_INSERT_TAIL(&service->scans_waiting, s, turn);
    service->scans_waiting_count++;
    s->waits = true;
    begin_waiting_scans(service);
}

/* After each job. False: all scans have too much, and this one more than was set aside for it. */
static bool has_room(struct scan_call *s)
{
    if (s->size == 0 || s->done) {
        return true;
    }
    uint64_t size = tsdb_scan_size(s->scan);
    set_size(s, size > LIMIT_SCAN_SIZE_BEGIN ? size : LIMIT_SCAN_SIZE_BEGIN);
    uint64_t size_max = s->call.service->scans_size_max;
    if (s->call.service->scans_size <= size_max || size <= LIMIT_SCAN_SIZE_BEGIN) {
        return true;
    }
    s->code = err_set(&s->err, ERR_FULL,
                      "all scans take more than %u MiB of memory, this one %u: ask for less time, "
                      "wider buckets or fewer series at once, or retry later",
                      (unsigned)(size_max / LIMIT_MIB), (unsigned)(size / LIMIT_MIB));
    return false;
}

/* --- life --- */

static void release_scan(struct call *c)
{
    struct scan_call *s = (struct scan_call *)c;
    struct service *service = c->service;
    LIST_REMOVE(s, entry);
    if (s->waits) {
        stop_waiting(s);
    }
    if (s->opens) {
        TAILQ_REMOVE(&service->scans_opening, s, turn);
    }
    if (s->queues) {
        TAILQ_REMOVE(&service->scans_quick, s, turn);
    }
    set_size(s, 0);
    tsdb_scan_close(s->scan);
    if (s->view != NULL) {
        tsdb_view_unpin(s->view);
    }
    if (s->view_counted) {
        member_view_closed(c->service->member);
    }
    buf_deinit(&s->request);
    buf_deinit(&s->answer);
    mem_free(s->shares);
    mem_free(s);
    begin_waiting_scans(service);
}

/* Any lane: the client may leave, or the member stop, while a job waits. */
static bool has_ended(const struct scan_call *s)
{
    return !call_is_open(&s->call);
}

static void next_batch(struct scan_call *s)
{
    buf_reset(&s->answer);
    if (!has_ended(s)) {
        s->code = tsdb_scan_next(s->scan, BATCH_SIZE, &s->answer, &s->done, &s->err);
    }
}

static void work_first(struct job *job)
{
    struct scan_call *s = (struct scan_call *)call_of_job(job);
    s->view = tsdb_view_pin(member_tsdb(s->call.service->member));
    s->code = tsdb_scan_open(s->view, buf_bytes(&s->request), &s->scan, &s->err);
    if (s->code != ERR_OK) {
        return;
    }
    bool is_long = tsdb_scan_is_long(s->scan);
    s->quick = !is_long && tsdb_scan_reads_parts(s->scan);
    s->put_off = is_long || s->quick;
    if (!s->put_off) {
        next_batch(s);
    }
}

static void work_next(struct job *job)
{
    next_batch((struct scan_call *)call_of_job(job));
}

static void done_batch(struct job *job);

static void work_share(struct job *job)
{
    struct share_job *j = (struct share_job *)job;
    if (!has_ended(j->scan)) {
        j->code = tsdb_scan_read_share(j->scan->scan, j->share, &j->err);
    }
}

static void fail_scan(struct scan_call *s);

static void done_share(struct job *job)
{
    struct scan_call *s = ((struct share_job *)job)->scan;
    if (--s->shares_out > 0) {
        return;
    }
    if (!call_job_ended(&s->call)) {
        (void)call_is_over(&s->call);
        return;
    }
    for (size_t i = 0; i < s->share_count; i++) {
        if (s->shares[i].code != ERR_OK) {
            s->code = s->shares[i].code;
            s->err = s->shares[i].err;
            fail_scan(s);
            return;
        }
    }
    if (!has_room(s)) {
        fail_scan(s);
        return;
    }
    call_submit(&s->call, LANE_POOL, work_next, done_batch);
}

static void read_shares(struct scan_call *s, size_t count)
{
    const struct member_host *host = member_host(s->call.service->member);
    if (s->shares == NULL) {
        s->shares = mem_array(count, sizeof *s->shares);
        s->share_count = count;
    }
    CHECK(s->share_count == count);
    s->call.job_out = true; /* until all are done */
    s->shares_out = count;
    for (size_t i = 0; i < count; i++) {
        s->shares[i] =
            (struct share_job){.job = {.lane = LANE_POOL, .work = work_share, .done = done_share},
                               .scan = s,
                               .share = i};
        host->submit(host->context, &s->shares[i].job);
    }
}

static void done_quick(struct job *job);

/* The read lane gets one at a time. A scan in its queue could not be released before the disk has
 * answered the one that is being read, and would keep its view for as long. */
static void read_quick_scan(struct service *service)
{
    struct scan_call *s = TAILQ_FIRST(&service->scans_quick);
    if (service->closing || service->scans_quick_out || s == NULL) {
        return;
    }
    TAILQ_REMOVE(&service->scans_quick, s, turn);
    s->queues = false;
    service->scans_quick_out = true;
    call_submit(&s->call, LANE_READ, work_next, done_quick);
}

static void done_quick(struct job *job)
{
    struct service *service = call_of_job(job)->service;
    service->scans_quick_out = false;
    read_quick_scan(service);
    done_batch(job);
}

static void wait_for_read_lane(struct scan_call *s)
{
    struct service *service = s->call.service;
    s->quick = false; /* the batches after this one are the pool's */
    s->queues = true;
    TAILQ_INSERT_TAIL(&service->scans_quick, s, turn);
    read_quick_scan(service);
}

/* Whether the client has taken nothing for too long; then the scan is ended. */
static bool is_forsaken(struct scan_call *s)
{
    const struct service *service = s->call.service;
    /* A checkpoint of another node can't take the place of the state while somebody reads it. */
    bool wanted =
        !member_may_view(service->member) || (s->size > 0 && !TAILQ_EMPTY(&service->scans_waiting));
    uint64_t patience_ms = wanted ? PATIENCE_SHORT_MS : PATIENCE_MS;
    if (s->stalled_ms == 0 || io_monotonic_us(service->io) / 1000 < s->stalled_ms + patience_ms) {
        return false;
    }
    char text[64];
    (void)snprintf(text, sizeof text, "the answer was not read for %u s",
                   (unsigned)patience_ms / 1000);
    call_fail(&s->call, ERR_DEADLINE, text, NULL);
    return true;
}

static void go_on(struct scan_call *s)
{
    if (s->call.job_out || s->opens || s->queues || s->waits || is_forsaken(s)) {
        return;
    }
    if (!grpc_call_writable(s->call.grpc)) {
        s->stalled_ms = io_monotonic_us(s->call.service->io) / 1000;
        return;
    }
    s->stalled_ms = 0;
    size_t shares = tsdb_scan_share_count(s->scan);
    if (shares > 1) {
        read_shares(s, shares);
    } else if (s->quick) {
        wait_for_read_lane(s);
    } else {
        call_submit(&s->call, LANE_POOL, work_next, done_batch);
    }
}

/* Damage in a part: another node can answer meanwhile, and refills it. */
static void fail_scan(struct scan_call *s)
{
    struct member *m = s->call.service->member;
    if (s->code == ERR_CORRUPT || s->code == ERR_IO) {
        member_damage_seen(m);
        if (member_has_others(m)) {
            s->code = ERR_UNAVAILABLE;
            (void)err_wrap(&s->err, "being refilled from another node: ask one, or retry");
        }
    }
    call_fail(&s->call, s->code, s->err.text, NULL);
}

/* False: the call has ended over it. */
static bool send_answer(struct scan_call *s)
{
    s->call.job_out = true; /* a call that ends in the send is released below, not in it */
    grpc_call_send_take(s->call.grpc, &s->answer);
    s->call.job_out = false;
    if (s->call.grpc == NULL) {
        (void)call_is_over(&s->call);
        return false;
    }
    return true;
}

static void done_batch(struct job *job)
{
    struct scan_call *s = (struct scan_call *)call_of_job(job);
    if (!call_job_ended(&s->call)) {
        (void)call_is_over(&s->call);
        return;
    }
    if (s->code != ERR_OK || !has_room(s)) {
        fail_scan(s);
        return;
    }
    if (s->put_off) {
        s->put_off = false;
        if (tsdb_scan_size(s->scan) > 0) {
            wait_for_turn(s);
        } else {
            go_on(s);
        }
        return;
    }
    if (s->done && s->stale && s->age_ms < UINT64_MAX) {
        wire_put_uint(&s->answer, 10, s->age_ms + 1); /* a part of a millisecond counts, too */
    }
    if (!send_answer(s)) {
        return;
    }
    if (s->done) {
        call_end_stream(&s->call);
    } else {
        go_on(s);
    }
}

/* --- the first batch --- */

static void done_first(struct job *job);

static void open_scans(struct service *service)
{
    while (!service->closing && !TAILQ_EMPTY(&service->scans_opening) &&
           service->scans_opening_out < LIMIT_SCANS_OPENING) {
        struct scan_call *s = TAILQ_FIRST(&service->scans_opening);
        TAILQ_REMOVE(&service->scans_opening, s, turn);
        s->opens = false;
        service->scans_opening_out++;
        call_submit(&s->call, LANE_APPLY, work_first, done_first);
    }
}

static void done_first(struct job *job)
{
    struct service *service = call_of_job(job)->service;
    ((struct scan_call *)call_of_job(job))->reads = true;
    service->scans_opening_out--;
    done_batch(job);
    open_scans(service);
}

static void on_cancelled(struct grpc_call *grpc, void *user)
{
    (void)grpc;
    call_abandon(user);
}

static void on_drained(struct grpc_call *grpc, void *user)
{
    (void)grpc;
    struct scan_call *s = user;
    if (s->opened && !s->done) {
        go_on(s);
    }
}

static const struct grpc_call_events scan_events = {
    .cancelled = on_cancelled,
    .drained = on_drained,
};

static bool open_view(struct scan_call *s)
{
    struct member *m = s->call.service->member;
    if (!member_may_view(m)) {
        call_fail(&s->call, ERR_UNAVAILABLE, "this node takes a checkpoint from a peer: retry",
                  NULL);
        return false;
    }
    member_view_opened(m);
    s->view_counted = true;
    return true;
}

static void done_read(struct member_request *r, const struct member_reply *reply)
{
    struct scan_call *s = (struct scan_call *)r;
    call_answered(&s->call);
    if (reply->code != ERR_OK) {
        call_fail(&s->call, reply->code, reply->text, reply->leader);
    } else if (open_view(s)) {
        s->age_ms = member_age_ms(s->call.service->member);
        s->opened = true;
        s->opens = true;
        TAILQ_INSERT_TAIL(&s->call.service->scans_opening, s, turn);
        open_scans(s->call.service);
    }
}

static bool read_options(struct scan_call *s, struct bytes request)
{
    enum { FIELD_STALE = 10, FIELD_INDEX_MIN = 11 };
    struct cursor c = cursor_of(request);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        if (f.number == FIELD_STALE) {
            s->stale = wire_bool(&c, &f);
        } else if (f.number == FIELD_INDEX_MIN) {
            s->index_min = wire_uint(&c, &f);
        }
    }
    return !c.bad;
}

static struct scan_call *begin(struct service *service, struct grpc_call *grpc,
                               const struct grpc_call_events *events)
{
    struct scan_call *s = mem_zalloc(sizeof *s);
    call_begin(&s->call, service, grpc, release_scan);
    LIST_INSERT_HEAD(&service->scans, s, entry);
    grpc_call_watch(grpc, events, s);
    s->call.asked = true;
    return s;
}

static void on_scan(struct grpc_call *grpc, struct bytes message, void *context)
{
    struct service *service = context;
    if (!service_is_ready(service, grpc)) {
        return;
    }
    struct scan_call *s = begin(service, grpc, &scan_events);
    if (!read_options(s, message)) {
        s->call.asked = false;
        call_fail(&s->call, ERR_INVALID, "ScanRequest: not a valid message", NULL);
        return;
    }
    buf_put_bytes(&s->request, message);
    s->call.request.done = done_read;
    member_read(service->member, s->stale, s->index_min, &s->call.request);
}

/* Until a checkpoint of a peer is in place the node acknowledges nothing: readers, also those
 * that go on reading, may keep it waiting only for so long. */
static bool is_in_the_way(struct service *service)
{
    uint64_t now_ms = io_monotonic_us(service->io) / 1000;
    if (member_state(service->member) >= MEMBER_STOPPING || member_may_view(service->member)) {
        service->in_the_way_ms = 0;
        return false;
    }
    if (service->in_the_way_ms == 0) {
        service->in_the_way_ms = now_ms;
    }
    return now_ms >= service->in_the_way_ms + PATIENCE_SHORT_MS;
}

static void give_sign(struct scan_call *s)
{
    uint64_t now_ms = io_monotonic_us(s->call.service->io) / 1000;
    if (s->waits && now_ms >= s->sign_ms && grpc_call_writable(s->call.grpc)) {
        s->sign_ms = now_ms + SIGN_MS;
        buf_reset(&s->answer);
        (void)send_answer(s); /* without rows: it is still at work */
    }
}

/* A reader that goes on for long keeps the rows that were in memory when it began, after they have
 * become parts. Too many of them: the one with the oldest state is ended. What that frees is
 * counted with the next change. */
static void end_oldest(struct service *service)
{
    uint64_t index = member_applied_index(service->member);
    struct scan_call *oldest = NULL;
    struct scan_call *s;
    if (!member_views_are_large(service->member) || index == service->views_index) {
        return;
    }
    LIST_FOREACH(s, &service->scans, entry)
    {
        bool older = (s->reads || s == service->hash) && s->view != NULL &&
                     (oldest == NULL || tsdb_view_index(s->view) < tsdb_view_index(oldest->view));
        oldest = older ? s : oldest;
    }
    service->views_index = index;
    if (oldest != NULL && oldest == service->hash) {
        service_hash_stop(service);
    } else if (oldest != NULL) {
        call_fail(&oldest->call, ERR_FULL,
                  "the state that it reads is over, and keeps memory that is needed: read faster, "
                  "or ask for less at once",
                  NULL);
    }
}

/* Once the member stops nobody may wait for them, but the process would. */
void service_scan_tick(struct service *service)
{
    struct scan_call *next = NULL;
    end_oldest(service);
    bool stops = member_state(service->member) >= MEMBER_STOPPING;
    bool in_the_way = is_in_the_way(service);
    if (stops || in_the_way) {
        service_hash_stop(service);
    }
    for (struct scan_call *s = LIST_FIRST(&service->scans); s != NULL; s = next) {
        next = LIST_NEXT(s, entry);
        if (stops || (in_the_way && s->view_counted)) {
            call_fail(&s->call, ERR_UNAVAILABLE,
                      stops ? "the node is stopping"
                            : "this node takes a checkpoint from a peer: retry",
                      NULL);
        } else if (!is_forsaken(s)) {
            give_sign(s);
        }
    }
}

/* --- the state hash ---
 *
 * One job over all rows, which may take minutes: one at a time, and none while the member does
 * the same, so that one thread of the pool is left; and ended when nobody waits for it. */

static void on_hash_cancelled(struct grpc_call *grpc, void *user)
{
    struct scan_call *s = user;
    if (s->call.service->hash == s) {
        tsdb_view_stop(s->view);
    }
    on_cancelled(grpc, user);
}

static const struct grpc_call_events hash_events = {.cancelled = on_hash_cancelled};

void service_hash_stop(struct service *service)
{
    if (service->hash != NULL) {
        tsdb_view_stop(service->hash->view);
    }
}

static void work_hash(struct job *job)
{
    struct scan_call *s = (struct scan_call *)call_of_job(job);
    s->code = tsdb_view_hash(s->view, &s->hash, &s->err);
}

static void done_hash(struct job *job)
{
    struct scan_call *s = (struct scan_call *)call_of_job(job);
    s->call.service->hash = NULL;
    member_long_read_end(s->call.service->member);
    if (!call_job_ended(&s->call)) {
        (void)call_is_over(&s->call);
        return;
    }
    if (s->code == ERR_CANCELLED) {
        call_fail(&s->call, ERR_UNAVAILABLE,
                  "the node stops, takes a checkpoint from a peer, or needs the memory: retry",
                  NULL);
        return;
    }
    if (s->code != ERR_OK) {
        fail_scan(s);
        return;
    }
    char text[HASH128_TEXT_SIZE];
    hash128_text(s->hash, text);
    struct buf answer = {0};
    wire_put_uint(&answer, 1, tsdb_view_index(s->view));
    wire_put_str(&answer, 2, text);
    call_reply(&s->call, buf_bytes(&answer));
    buf_deinit(&answer);
}

static void work_pin(struct job *job)
{
    struct scan_call *s = (struct scan_call *)call_of_job(job);
    s->view = tsdb_view_pin(member_tsdb(s->call.service->member));
}

static void done_pin(struct job *job)
{
    struct scan_call *s = (struct scan_call *)call_of_job(job);
    if (!call_job_ended(&s->call)) {
        (void)call_is_over(&s->call);
        return;
    }
    struct service *service = s->call.service;
    if (service->draining) {
        call_fail(&s->call, ERR_UNAVAILABLE, "the node is stopping", NULL);
    } else if (service->hash != NULL) {
        call_fail(&s->call, ERR_FULL, "another state hash is being made: retry later", NULL);
    } else if (!member_long_read_begin(service->member)) {
        call_fail(&s->call, ERR_FULL,
                  "this node reads all rows to compare its checkpoint with those of others: retry "
                  "later",
                  NULL);
    } else {
        service->hash = s;
        call_submit(&s->call, LANE_POOL, work_hash, done_hash);
    }
}

static void done_hash_read(struct member_request *r, const struct member_reply *reply)
{
    struct scan_call *s = (struct scan_call *)r;
    call_answered(&s->call);
    if (reply->code != ERR_OK) {
        call_fail(&s->call, reply->code, reply->text, reply->leader);
    } else if (open_view(s)) {
        call_submit(&s->call, LANE_APPLY, work_pin, done_pin);
    }
}

static void on_state_hash(struct grpc_call *grpc, struct bytes message, void *context)
{
    struct service *service = context;
    if (!service_is_ready(service, grpc)) {
        return;
    }
    uint64_t index = 0;
    struct cursor c = cursor_of(message);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        if (f.number == 1) {
            index = wire_uint(&c, &f);
        }
    }
    if (c.bad) {
        grpc_call_finish(grpc, GRPC_INVALID_ARGUMENT, "StateHashRequest: not a valid message");
        return;
    }
    struct scan_call *s = begin(service, grpc, &hash_events);
    s->call.request.done = done_hash_read;
    member_read(service->member, true, index, &s->call.request);
}

size_t service_scan_add(struct service *s, struct grpc_method *methods)
{
    methods[0] = (struct grpc_method){.path = "/tidemark.v1.Data/Scan",
                                      .kind = GRPC_SERVER_STREAM,
                                      .message = on_scan,
                                      .context = s};
    methods[1] = (struct grpc_method){.path = "/tidemark.v1.Admin/StateHash",
                                      .kind = GRPC_UNARY,
                                      .message = on_state_hash,
                                      .context = s};
    return 2;
}
