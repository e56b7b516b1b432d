/* SPDX-License-Identifier: Apache-2.0 */
/* The simulator's basic clients, which write, delete and read, and record each outcome
 * (client_internal.h).
 *
 * One write in four has extra rows. In half of the worlds it is then too large for one log entry
 * and is split into fragments (safety-rules.md W2). Every read must see all of its rows or none.
 *
 * A client retries an operation with the same request id until it knows the outcome. Readers ask
 * any node for any client's register. The value must never be below what was acknowledged before
 * the read, nor below an earlier read. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "proto/wire.h"
#include "sim/client_internal.h"
#include "tsdb/query/scan_protobuf.h"

enum {
    SETTLE_MS = 3000,
    UNKNOWN_ANSWERS_MAX = 50,
    ROW_SIZE = 17,        /* encoded bytes per row: time, value and series */
    WRITE_BASE_SIZE = 200 /* upper bound of a write's bytes apart from its extra rows */
};

/* --- messages --- */

static void put_series(struct buf *out, const char *kind, size_t number)
{
    char key[16];
    (void)snprintf(key, sizeof key, "%s%zu", kind, number);
    size_t mark = wire_begin(out, 5);
    wire_put_item(out, 1, bytes_str(key));
    wire_end(out, mark);
}

static void put_column(struct buf *out, const char *name, const uint64_t *values, size_t count)
{
    uint8_t bytes[8 * (LARGE_ROWS_MAX + 2)];
    CHECK(8 * count <= sizeof bytes);
    for (size_t i = 0; i < count; i++) {
        bytes_put_u64(bytes + 8 * i, values[i]);
    }
    size_t mark = wire_begin(out, 7);
    wire_put_str(out, 1, name);
    wire_put_bytes(out, 2, bytes_of(bytes, 8 * count));
    wire_end(out, mark);
}

/* Encodes the client's current write, with 'large_rows' extra rows. */
static void make_write(const struct client *c, size_t large_rows, struct buf *out)
{
    enum { IN_C, IN_R, IN_L };
    uint8_t series_of_row[LARGE_ROWS_MAX + 2] = {IN_C, IN_R};
    uint64_t times[LARGE_ROWS_MAX + 2] = {c->operation,
                                          client_register_time(c->world, c->operation)};
    uint64_t values[LARGE_ROWS_MAX + 2] = {c->operation, c->operation};
    size_t count = 2;
    for (size_t i = 0; i < large_rows; i++) {
        series_of_row[count] = IN_L;
        times[count] = c->operation * LARGE_ROWS_MAX + i;
        values[count] = c->operation;
        count++;
    }
    size_t mark = wire_begin(out, 1);
    wire_put_uint(out, 1, c->session);
    wire_put_uint(out, 2, c->sequence);
    wire_put_uint(out, 3, c->sequence);
    wire_end(out, mark);
    wire_put_str(out, 2, "sim");
    wire_put_str(out, 3, "kv");
    wire_put_item(out, 4, bytes_str("key"));
    put_series(out, "c", c->number);
    put_series(out, "r", c->number);
    if (count > 2) {
        put_series(out, "l", c->number);
    }
    wire_put_bytes(out, 6, bytes_of(series_of_row, count));
    put_column(out, "ts", times, count);
    put_column(out, "v", values, count);
}

static void make_delete(const struct client *c, struct buf *out)
{
    const struct operation *o = &c->operations[c->operation];
    wire_put_str(out, 2, "sim");
    wire_put_str(out, 3, "kv");
    client_put_range(out, &(struct range){"c", c->number, o->from, o->until});
}

/* Adds the client's column, or drops it. */
static void make_alteration(const struct client *c, struct buf *out)
{
    char name[16];
    (void)snprintf(name, sizeof name, "x%zu", c->number);
    wire_put_str(out, 1, "sim");
    wire_put_str(out, 2, "kv");
    if (c->has_column) {
        wire_put_str(out, 6, name);
        return;
    }
    size_t column = wire_begin(out, 4);
    wire_put_str(out, 1, name);
    wire_put_uint(out, 2, 3);
    wire_end(out, column);
}

void client_put_definition(struct buf *out)
{
    size_t table = wire_begin(out, 1);
    wire_put_str(out, 1, "sim");
    wire_put_str(out, 2, "kv");
    static const struct {
        const char *name;
        unsigned type;
        unsigned not_null;
    } columns[] = {{"ts", 1, 1}, {"v", 2, 0}};
    for (size_t i = 0; i < 2; i++) {
        size_t column = wire_begin(out, 3);
        wire_put_str(out, 1, columns[i].name);
        wire_put_uint(out, 2, columns[i].type);
        wire_put_uint(out, 3, columns[i].not_null);
        wire_end(out, column);
    }
    size_t tag = wire_begin(out, 4);
    wire_put_str(out, 1, "key");
    wire_put_uint(out, 2, 5);
    wire_put_uint(out, 3, 1);
    wire_put_uint(out, 4, 1);
    wire_end(out, tag);
    wire_end(out, table);
    wire_put_uint(out, 2, 1);
}

/* --- asking a node --- */

static struct node *pick_node(struct world *w)
{
    for (unsigned tries = 0; tries < 8; tries++) {
        struct node *n = &w->nodes[random_below(&w->random, w->node_count)];
        if (node_is_serving(n)) {
            return n;
        }
    }
    return NULL;
}

static void done_request(struct member_request *r, const struct member_reply *reply)
{
    struct client *c = (struct client *)r;
    c->answered = true;
    c->asked = false;
    c->code = reply->code;
    c->result_session = reply->result.session;
    c->result_index = reply->result.index;
}

static void wait(struct client *c, uint64_t low_ms, uint64_t high_ms)
{
    c->next_us = c->world->now_us + random_between(&c->world->random, low_ms, high_ms) * WORLD_MS;
}

static void propose(struct client *c, enum command_kind kind, const struct buf *body)
{
    struct node *n = pick_node(c->world);
    if (n == NULL) {
        wait(c, 20, 100);
        return;
    }
    struct command command = {.kind = kind, .body = buf_bytes(body)};
    if (c->task == WRITE && (c->world->weaken & WORLD_WEAKEN_ANSWERS) == 0) {
        command.session = c->session;
        command.sequence = c->sequence;
        command.sequence_open = c->sequence;
    }
    c->node = n;
    c->asked = true;
    c->answered = false;
    memset(&c->request, 0, sizeof c->request);
    c->request.done = done_request;
    c->request.deadline_ms = c->world->now_us / WORLD_MS + 2000;
    c->next_us = UINT64_MAX;
    member_propose(n->member, &command, &c->request);
}

static void done_piece(struct member_request *r, const struct member_reply *reply)
{
    (void)reply; /* only the response to the full write is recorded */
    mem_free(r);
}

/* Deliberately breaks atomicity (safety-rules.md W2) by sending half of a large write's rows as a
 * separate command. */
static void propose_piece(struct client *c)
{
    struct node *n = pick_node(c->world);
    size_t rows = c->operations[c->operation].large_rows / 2;
    if (n == NULL || rows == 0) {
        return;
    }
    struct buf body = {0};
    make_write(c, rows, &body);
    struct command command = {.kind = COMMAND_WRITE, .body = buf_bytes(&body)};
    struct member_request *r = mem_zalloc(sizeof *r);
    r->done = done_piece;
    r->deadline_ms = c->world->now_us / WORLD_MS + 2000;
    member_propose(n->member, &command, r);
    buf_deinit(&body);
}

static void ask(struct client *c)
{
    struct buf body = {0};
    switch (c->task) {
    case SET_INTERVAL:
        wire_put_str(&body, 1, "ts.wal.checkpoint_interval");
        wire_put_str(&body, 2, c->world->tiering != NULL ? "1s" : "3s");
        propose(c, COMMAND_SET_SETTING, &body);
        break;
    case SET_RULE:
        wire_put_str(&body, 1, "ts.dedup.rule");
        wire_put_str(&body, 2,
                     c->world->discards      ? "discard"
                     : c->operation % 2 == 0 ? "override"
                                             : "merge");
        propose(c, COMMAND_SET_SETTING, &body);
        break;
    case ALTER_TABLE:
        make_alteration(c, &body);
        propose(c, COMMAND_ALTER_TABLE, &body);
        break;
    case CREATE_DATABASE:
        wire_put_str(&body, 1, "sim");
        wire_put_uint(&body, 2, 1);
        propose(c, COMMAND_CREATE_DATABASE, &body);
        break;
    case CREATE_TABLE:
        client_put_definition(&body);
        propose(c, COMMAND_CREATE_TABLE, &body);
        break;
    case OPEN_SESSION:
        propose(c, COMMAND_OPEN_SESSION, &body);
        break;
    case WRITE:
        if (c->operations[c->operation].is_delete) {
            make_delete(c, &body);
            propose(c, COMMAND_DELETE, &body);
            break;
        }
        if ((c->world->weaken & WORLD_WEAKEN_CHANGES) != 0) {
            propose_piece(c);
        }
        make_write(c, c->operations[c->operation].large_rows, &body);
        propose(c, COMMAND_WRITE, &body);
        break;
    case IDLE:
    case READ:
        PANIC("task %d asks for nothing", (int)c->task);
    }
    buf_deinit(&body);
}

/* --- reading --- */

/* Counts the rows in the range, and sets *last to the value of the last row. */
static enum err_code count_rows(struct tsdb_view *view, const struct range *r, size_t *rows,
                                uint64_t *last)
{
    struct buf request = {0};
    struct buf answer = {0};
    struct tsdb_scan *scan = NULL;
    struct err e;
    bool done = false;
    client_make_scan(&request, r);
    enum err_code code = tsdb_scan_open(view, buf_bytes(&request), &scan, &e);
    if (code == ERR_OK) {
        code = tsdb_scan_next(scan, 65536, &answer, &done, &e);
        CHECK(code != ERR_OK || done);
        tsdb_scan_close(scan);
    }
    struct bytes values = client_column(buf_bytes(&answer), "v");
    *rows = values.size / 8;
    *last = *rows > 0 ? bytes_get_u64(values.data + values.size - 8) : 0;
    buf_deinit(&request);
    buf_deinit(&answer);
    return code;
}

/* Reads a register and, in the same snapshot, counts the extra rows of the write that set it. */
static void work_scan(struct job *job)
{
    struct client *c = job->context;
    struct tsdb_view *view = tsdb_view_pin(member_tsdb(c->node->member));
    struct range r = {"r", c->target, 0, INT64_MAX};
    size_t rows = 0;
    c->scan_code = count_rows(view, &r, &rows, &c->value);
    if (c->scan_code == ERR_OK) {
        uint64_t ignored = 0;
        r = (struct range){"l", c->target, c->value * LARGE_ROWS_MAX,
                           (c->value + 1) * LARGE_ROWS_MAX};
        c->scan_code = count_rows(view, &r, &c->large_rows, &ignored);
    }
    tsdb_view_unpin(view);
}

static void done_scan(struct job *job)
{
    struct client *c = job->context;
    member_view_closed(c->node->member);
    if (c->scan_code == ERR_CORRUPT || c->scan_code == ERR_IO) {
        member_damage_seen(c->node->member); /* as the real gRPC service does */
    }
    c->scanning = false;
    c->scanned = true;
}

static void start_read(struct client *c)
{
    struct node *n = pick_node(c->world);
    if (n == NULL) {
        wait(c, 20, 100);
        return;
    }
    c->task = READ;
    c->node = n;
    c->target = random_below(&c->world->random, WORLD_CLIENTS);
    c->floor = c->world->clients[c->target].acked_max;
    c->scanned = false;
    c->asked = true;
    c->answered = false;
    memset(&c->request, 0, sizeof c->request);
    c->request.done = done_request;
    c->request.deadline_ms = c->world->now_us / WORLD_MS + 2000;
    c->next_us = UINT64_MAX;
    member_read(n->member, false, 0, &c->request);
}

static void start_scan(struct client *c)
{
    if (!node_is_serving(c->node) || !member_may_view(c->node->member)) {
        c->task = IDLE;
        wait(c, 5, 50);
        return;
    }
    member_view_opened(c->node->member);
    c->scanning = true;
    c->job = (struct job){.lane = LANE_APPLY, .work = work_scan, .done = done_scan, .context = c};
    job_queue_push(&c->node->lanes[LANE_APPLY], &c->job);
}

static void check_read(struct client *c)
{
    struct world *w = c->world;
    c->task = IDLE;
    c->scanned = false;
    wait(c, 1, 30);
    if (c->scan_code != ERR_OK) {
        return; /* no table yet, or the node is going down */
    }
    if (c->node->diverted) {
        return; /* a test has made this node diverge on purpose */
    }
    uint64_t value = c->value;
    if (client_register_time(w, value) < client_register_time(w, c->floor) ||
        (value < c->floor && !w->discards)) {
        world_fail(w,
                   "stale read at %s: register r%zu has %" PRIu64 ", but %" PRIu64
                   " was acknowledged before the read began",
                   c->node->name, c->target, value, c->floor);
    }
    if (value < c->seen[c->target]) {
        world_fail(w, "register r%zu fell from %" PRIu64 " to %" PRIu64, c->target,
                   c->seen[c->target], value);
    }
    if (value > w->clients[c->target].operation) {
        world_fail(w, "register r%zu has %" PRIu64 ", which was never written", c->target, value);
    }
    size_t large_rows = value == 0 ? 0 : w->clients[c->target].operations[value].large_rows;
    if (c->large_rows != large_rows) {
        world_fail(w, "%s has %zu of %zu rows that write %" PRIu64 " of client %zu adds",
                   c->node->name, c->large_rows, large_rows, value, c->target);
    }
    c->seen[c->target] = value;
    w->counts.acked_reads++;
    w->counts.replica_reads += c->node->is_read_replica ? 1 : 0;
}

/* --- writing --- */

static void note_outcome(struct client *c, enum outcome outcome)
{
    struct operation *o = &c->operations[c->operation];
    o->outcome = outcome;
    if (outcome == ACKED && o->is_delete) {
        c->world->counts.acked_deletes++;
    } else if (outcome == ACKED) {
        c->acked_max = c->operation;
        c->world->counts.acked_writes++;
        c->world->counts.large_writes += o->large_rows > 0 ? 1 : 0;
    } else {
        c->world->counts.unknown++;
    }
}

/* Whether to retry with the same request id. Unknown outcomes are retried only up to a limit,
 * because the session may be forgotten. */
static bool may_be_repeated(struct client *c)
{
    enum err_code code = c->code;
    return code == ERR_UNAVAILABLE || code == ERR_NOT_LEADER || code == ERR_DEADLINE ||
           code == ERR_FULL || code == ERR_NO_SPACE ||
           (code == ERR_UNKNOWN_OUTCOME && c->unknown_answers++ < UNKNOWN_ANSWERS_MAX);
}

static void take_write(struct client *c)
{
    if (c->code == ERR_OK) {
        note_outcome(c, ACKED);
        c->task = IDLE;
        wait(c, 1, 40);
    } else if (may_be_repeated(c)) {
        wait(c, 5, 60);
    } else if (c->code == ERR_UNKNOWN_OUTCOME) {
        note_outcome(c, UNKNOWN);
        c->session = 0;
        c->task = OPEN_SESSION;
        wait(c, 10, 60);
    } else {
        world_fail(c->world, "client %zu: write %" PRIu64 " was refused: %s", c->number,
                   c->operation, err_name(c->code));
    }
}

static void take_other(struct client *c)
{
    bool done = c->code == ERR_OK;
    if (c->task == ALTER_TABLE) { /* this error means that an earlier attempt succeeded */
        done = done || c->code == (c->has_column ? ERR_NOT_FOUND : ERR_EXISTS);
    }
    wait(c, 1, 50);
    if (!done) {
        return; /* the task is retried */
    }
    switch (c->task) {
    case SET_INTERVAL:
        c->task = c->world->discards ? SET_RULE : CREATE_DATABASE;
        break;
    case CREATE_DATABASE:
        c->task = CREATE_TABLE;
        break;
    case CREATE_TABLE:
        c->task = OPEN_SESSION;
        break;
    case OPEN_SESSION:
        c->session = c->result_session;
        c->sequence = 0;
        c->task = IDLE;
        break;
    case SET_RULE:
        c->task = c->session == 0 ? CREATE_DATABASE : IDLE;
        break;
    case ALTER_TABLE:
        c->has_column = !c->has_column;
        c->task = IDLE;
        break;
    case IDLE:
    case WRITE:
    case READ:
        PANIC("task %d", (int)c->task);
    }
}

static void take_answer(struct client *c)
{
    c->answered = false;
    world_trace(c->world, WORLD_NODES_MAX + c->number, c->operation, c->result_index);
    world_say(c->world, "client %zu: task %d operation %" PRIu64 " at %s: %s index %" PRIu64,
              c->number, (int)c->task, c->operation, c->node->name, err_name(c->code),
              c->result_index);
    if (c->task == WRITE) {
        take_write(c);
    } else if (c->task != READ) {
        take_other(c);
    } else if (c->code == ERR_OK) {
        start_scan(c);
    } else {
        c->task = IDLE;
        wait(c, 5, 60);
    }
}

/* Draws the number of extra rows of a large write, which must fit in COMMAND_WRITE_PARTS_MAX
 * fragments. */
static size_t draw_large_rows(struct world *w)
{
    if (w->part_size == 0) {
        return random_between(&w->random, 1, LARGE_ROWS_MAX);
    }
    size_t rows = (COMMAND_WRITE_PARTS_MAX * w->part_size - WRITE_BASE_SIZE) / ROW_SIZE;
    rows = rows < LARGE_ROWS_MAX ? rows : LARGE_ROWS_MAX;
    return random_between(&w->random, w->part_size / ROW_SIZE, rows);
}

static void start_operation(struct client *c)
{
    struct world *w = c->world;
    c->task = WRITE;
    c->operation++;
    c->sequence++;
    c->unknown_answers = 0;
    c->operations =
        mem_grow(c->operations, &c->operation_capacity, c->operation + 1, sizeof *c->operations);
    struct operation *o = &c->operations[c->operation];
    *o = (struct operation){.outcome = OPEN};
    if (!w->calm && random_chance(&w->random, 1, 16)) {
        o->is_delete = true;
        o->from = random_between(&w->random, 1, c->operation);
        o->until = o->from + random_between(&w->random, 1, 20);
    } else if (random_chance(&w->random, 1, 4)) {
        o->large_rows = draw_large_rows(w);
    }
    ask(c);
}

static void start_task(struct client *c)
{
    struct world *w = c->world;
    bool ending = w->now_us + SETTLE_MS * WORLD_MS >= w->end_us;
    if (ending || w->tiering != NULL) {
        c->next_us = UINT64_MAX;
    } else if ((w->shop != NULL || w->downsampler != NULL) && !w->calm &&
               random_chance(&w->random, 3, 4)) {
        wait(c, 100, 600); /* leave most of the run to the workloads of shop.c and downsampler.c */
    } else if (!w->calm && random_chance(&w->random, 1, w->shop != NULL ? 15 : 60)) {
        c->task = random_chance(&w->random, 1, 2) ? SET_RULE : ALTER_TABLE;
        ask(c);
    } else if (random_chance(&w->random, 1, 3)) {
        start_read(c);
    } else {
        start_operation(c);
    }
}

/* --- the clients of a world --- */

void clients_open(struct world *w)
{
    w->clients = mem_array(WORLD_CLIENTS, sizeof *w->clients);
    for (size_t i = 0; i < WORLD_CLIENTS; i++) {
        struct client *c = &w->clients[i];
        c->world = w;
        c->number = i;
        c->task = SET_INTERVAL;
        c->next_us = w->now_us + random_between(&w->random, 100, 500) * WORLD_MS;
    }
}

void clients_close(struct world *w)
{
    for (size_t i = 0; i < WORLD_CLIENTS; i++) {
        struct client *c = &w->clients[i];
        CHECK(!c->asked);
        CHECK(!c->scanning);
        mem_free(c->operations);
    }
    mem_free(w->clients);
}

bool clients_run(struct world *w)
{
    bool any = false;
    for (size_t i = 0; i < WORLD_CLIENTS; i++) {
        struct client *c = &w->clients[i];
        if (c->answered) {
            take_answer(c);
            any = true;
        } else if (c->scanned) {
            check_read(c);
            any = true;
        } else if (!c->asked && !c->scanning && c->next_us <= w->now_us) {
            any = true;
            if (c->task == IDLE) {
                start_task(c);
            } else {
                ask(c);
            }
        }
    }
    return any;
}

uint64_t clients_next_us(const struct world *w)
{
    uint64_t at = UINT64_MAX;
    for (size_t i = 0; i < WORLD_CLIENTS; i++) {
        const struct client *c = &w->clients[i];
        if (!c->asked && !c->scanning && c->next_us < at) {
            at = c->next_us;
        }
    }
    return at;
}

void clients_node_lost(struct world *w, struct node *n)
{
    for (size_t i = 0; i < WORLD_CLIENTS; i++) {
        struct client *c = &w->clients[i];
        /* A stopped member completes all requests. */
        CHECK(c->node != n || (!c->asked && !c->scanning));
        if (c->node == n && c->scanned) {
            c->scanned = false;
            c->task = IDLE;
            wait(c, 5, 50);
        }
    }
}

bool clients_are_settled(const struct world *w)
{
    for (size_t i = 0; i < WORLD_CLIENTS; i++) {
        const struct client *c = &w->clients[i];
        if (c->task != IDLE || c->asked || c->scanning || c->answered || c->scanned) {
            return false;
        }
    }
    return true;
}
