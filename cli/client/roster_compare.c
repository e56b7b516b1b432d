/* SPDX-License-Identifier: Apache-2.0 */
/* Compares the state hashes of the members.
 *
 * A node hashes exactly the requested index if it has not applied that yet, and otherwise its
 * current state. So under load a round measures how fast the log grows, and asks all nodes at once for an
 * index a little ahead. A round fails if a node is past that index, or the log does not get there. */
#include <inttypes.h>
#include <string.h>

#include "base/backoff.h"
#include "base/mem.h"
#include "cli/client/roster.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire_message.h"

enum {
    ROUNDS_MAX = 20,
    SAMPLE_MS_MIN = 20, /* the time over which the growth is measured, which doubles each round */
    SAMPLE_MS_MAX = 640,
    LEAD_SAMPLES = 2,    /* the target is this many such times ahead */
    OVERDUE_SAMPLES = 8, /* and is given up after this many */
    POLL_MS = 100,
};

struct party {
    struct roster_node *node;
    bool is_out;
    struct grpc_pending status, hash;
};

struct comparison {
    struct cli *cli;
    const struct roster_patience *patience;
    struct party parties[LIMIT_NODES_MAX];
    size_t count;
    uint64_t newest_index; /* that any node has applied */
    bool has_writes;
    bool was_abandoned; /* the previous round has cancelled its calls */
};

static bool is_interrupted(const struct comparison *c)
{
    return c->patience->interrupted != NULL && *c->patience->interrupted != 0;
}

static void leave_out(const struct comparison *c, struct party *p, const char *why)
{
    cli_note(c->cli, "node %s: %s", p->node->name, why);
    p->is_out = true;
    p->node->has_hash = false;
    grpc_pending_clear(&p->hash);
}

static void note_index(struct comparison *c, uint64_t index)
{
    c->newest_index = index > c->newest_index ? index : c->newest_index;
}

static void poll_indexes(struct comparison *c)
{
    static const struct cluster_request request = {.path = "/tidemark.v1.Admin/NodeStatus"};
    struct cluster *cluster = c->cli->cluster;
    for (struct party *p = c->parties; p < c->parties + c->count; p++) {
        if (!p->is_out) {
            cluster_start(cluster, p->node->endpoint, &request, c->cli->timeout_ms, &p->status);
        }
    }
    for (struct party *p = c->parties; p < c->parties + c->count; p++) {
        while (p->status.call != NULL && !is_interrupted(c)) {
            grpc_blocking_step(cluster_loop(cluster), POLL_MS);
        }
        struct err e;
        if (grpc_outcome_err(&p->status.outcome, &e) != ERR_OK) {
            leave_out(c, p, e.text);
        }
        (void)wire_read_one(
            buf_bytes(&p->status.reply),
            wire_to_uint(PB_NODE_STATUS_RESPONSE_APPLIED_INDEX, &p->node->applied_index));
        note_index(c, p->node->applied_index);
        grpc_pending_clear(&p->status);
    }
}

static void ask_hashes(struct comparison *c, uint64_t target)
{
    struct buf message = {0};
    wire_put_uint(&message, PB_STATE_HASH_REQUEST_INDEX, target);
    const struct cluster_request request = {.path = "/tidemark.v1.Admin/StateHash",
                                            .message = buf_bytes(&message)};
    for (struct party *p = c->parties; p < c->parties + c->count; p++) {
        if (!p->is_out) {
            cluster_start(c->cli->cluster, p->node->endpoint, &request, c->patience->hash_ms,
                          &p->hash);
        }
    }
    buf_deinit(&message);
}

static bool is_hashing(const struct comparison *c)
{
    bool any = false;
    for (const struct party *p = c->parties; p < c->parties + c->count; p++) {
        any = any || p->hash.call != NULL;
    }
    return any;
}

static bool is_any_behind(const struct comparison *c, uint64_t target)
{
    bool any = false;
    for (const struct party *p = c->parties; p < c->parties + c->count; p++) {
        any = any || (p->hash.call != NULL && p->node->applied_index < target);
    }
    return any;
}

static void await_hashes(struct comparison *c, uint64_t target, uint64_t overdue_ms)
{
    struct cluster *cluster = c->cli->cluster;
    uint64_t start_ms = cluster_now_ms(cluster);
    /* Neither limit below can be reached earlier. */
    uint64_t poll_ms = overdue_ms + (c->newest_index >= target ? c->cli->timeout_ms : 0);
    while (is_hashing(c) && !is_interrupted(c)) {
        grpc_blocking_step(cluster_loop(cluster), POLL_MS);
        uint64_t waited_ms = cluster_now_ms(cluster) - start_ms;
        if (waited_ms < poll_ms || !is_any_behind(c, target)) {
            continue;
        }
        poll_ms = waited_ms + POLL_MS;
        poll_indexes(c);
        if (c->newest_index < target && waited_ms >= overdue_ms) {
            return;
        }
        for (struct party *p = c->parties; p < c->parties + c->count; p++) {
            if (p->hash.call != NULL && p->node->applied_index < target &&
                waited_ms >= overdue_ms + c->cli->timeout_ms) {
                leave_out(c, p, "it has not caught up within --timeout");
            }
        }
    }
}

static void take_hash(const struct comparison *c, struct party *p)
{
    ProtobufCMessage *message = NULL;
    struct err e;
    p->node->has_hash = false;
    /* The hash of an abandoned round may still be running. */
    if (!p->hash.is_done ||
        (p->hash.outcome.status == GRPC_RESOURCE_EXHAUSTED && c->was_abandoned)) {
        return;
    }
    if (grpc_outcome_err(&p->hash.outcome, &e) != ERR_OK ||
        cluster_unpack(&tidemark__v1__state_hash_response__descriptor, buf_bytes(&p->hash.reply),
                       &message, &e) != ERR_OK) {
        leave_out(c, p, e.text);
        return;
    }
    const Tidemark__V1__StateHashResponse *response = (Tidemark__V1__StateHashResponse *)message;
    p->node->has_hash = true;
    p->node->index = response->index;
    (void)snprintf(p->node->hash, sizeof p->node->hash, "%s", response->hash);
    protobuf_c_message_free_unpacked(message, NULL);
}

static uint64_t predict_index(struct comparison *c, uint64_t sample_ms)
{
    poll_indexes(c);
    uint64_t before = c->newest_index;
    cluster_wait(c->cli->cluster, sample_ms);
    poll_indexes(c);
    return c->newest_index + (LEAD_SAMPLES * (c->newest_index - before));
}

/* Returns whether all nodes that still take part have hashed the same index. */
static bool run_round(struct comparison *c, uint64_t sample_ms)
{
    uint64_t start_ms = cluster_now_ms(c->cli->cluster);
    uint64_t target = c->has_writes ? predict_index(c, sample_ms) : c->newest_index;
    c->has_writes = true; /* nothing else makes a second round necessary */
    uint64_t overdue_ms = OVERDUE_SAMPLES * (cluster_now_ms(c->cli->cluster) - start_ms);
    ask_hashes(c, target);
    await_hashes(c, target,
                 overdue_ms < c->cli->timeout_ms / 2 ? overdue_ms : c->cli->timeout_ms / 2);
    bool is_abandoned = is_hashing(c);
    bool together = true;
    const struct roster_node *first = NULL;
    for (struct party *p = c->parties; p < c->parties + c->count; p++) {
        take_hash(c, p);
        grpc_pending_clear(&p->hash);
        if (!p->is_out) {
            first = first != NULL ? first : p->node;
            together = together && p->node->has_hash && p->node->index == first->index;
        }
    }
    c->was_abandoned = is_abandoned;
    return together;
}

/* No other node can give a node's hash, so the calls wait for one that hangs. */
static void insist(const struct comparison *c, bool insists)
{
    for (const struct party *p = c->parties; p < c->parties + c->count; p++) {
        if (p->node->endpoint != ENDPOINTS_MAX) {
            cluster_insist(c->cli->cluster, p->node->endpoint, insists);
        }
    }
}

static enum err_code meet(struct comparison *c, struct err *e)
{
    for (unsigned round = 0; round < ROUNDS_MAX; round++) {
        if (run_round(c, backoff_pause(SAMPLE_MS_MIN, SAMPLE_MS_MAX, round))) {
            return ERR_OK;
        }
        if (is_interrupted(c)) {
            return err_set(e, ERR_CANCELLED, "interrupted");
        }
    }
    return err_set(e, ERR_UNAVAILABLE,
                   "cannot compare the nodes: they were never at the same log index; retry when "
                   "there are fewer writes");
}

enum err_code roster_compare(struct roster *r, const struct roster_patience *patience,
                             struct err *e)
{
    struct comparison *c = mem_zalloc(sizeof *c);
    c->cli = r->cli;
    c->patience = patience;
    c->count = r->count;
    c->has_writes = r->has_writes;
    for (size_t i = 0; i < r->count; i++) {
        struct err why;
        c->parties[i].node = &r->nodes[i];
        note_index(c, r->nodes[i].applied_index);
        if (roster_check_reach(&r->nodes[i], &why) != ERR_OK) {
            leave_out(c, &c->parties[i], why.text);
        }
    }
    insist(c, true);
    enum err_code code = meet(c, e);
    insist(c, false);
    mem_free(c);
    const struct roster_node *first = NULL;
    r->hashed_count = 0;
    for (const struct roster_node *n = r->nodes; n < r->nodes + r->count; n++) {
        if (!n->has_hash) {
            continue;
        }
        r->hashed_count++;
        first = first != NULL ? first : n;
        if (code == ERR_OK && strcmp(n->hash, first->hash) != 0) {
            code = err_set(e, ERR_CORRUPT, "the nodes' states differ at index %" PRIu64, n->index);
        }
    }
    return code;
}
