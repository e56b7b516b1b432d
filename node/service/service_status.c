/* SPDX-License-Identifier: Apache-2.0 */
/* Admin.NodeStatus, CheckNode and ClusterStatus, and the status as JSON over HTTP.
 *
 * A job reads the statistics of the logs on the log lane. The loop thread then builds
 * the response (service_node_status.c). ClusterStatus also requests the status of every
 * other member over its peer link. */
#include "node/service/service_internal.h"
#include "proto/findings.h"
#include "proto/message.h"
#include "tsdb/access/access.h"

enum {
    ASK_LIMIT_MS = 2000,
    /* Memory limit for a peer's decoded status, which normally takes a few KiB. */
    STATUS_SIZE_MAX = LIMIT_MIB,
};

/* Answers a status request while the data directory is being opened and there is no member yet. */
static void reply_opening(struct service *s, struct grpc_call *grpc, bool cluster)
{
    struct arena arena = {0};
    struct buf encoded = {0};
    Tidemark__V1__NodeStatusResponse *node = service_opening_status(s, &arena);
    Tidemark__V1__ClusterStatusResponse all = TIDEMARK__V1__CLUSTER_STATUS_RESPONSE__INIT;
    all.nodes = &node;
    all.n_nodes = 1;
    message_encode(cluster ? &all.base : &node->base, &encoded);
    grpc_call_reply(grpc, buf_bytes(&encoded));
    buf_deinit(&encoded);
    arena_deinit(&arena);
}

/* --- this node's status, for a client or a peer --- */

struct figures_job {
    struct figures figures; /* must be the first field */
    uint64_t peer_id;       /* the requesting peer, if the request came from one */
    uint64_t token;
    struct node_call *call; /* the client's call, if the request came from a client */
};

struct cluster_part {
    struct member_request request; /* must be the first field */
    struct node_call *owner;
    uint64_t id;
    Tidemark__V1__NodeStatusResponse *status; /* in the owner's arena; NULL: no valid response */
};

struct node_call {
    struct call call; /* must be the first field */
    bool cluster;     /* the method is ClusterStatus */
    bool verdict;     /* the method is CheckNode */
    bool voters_only; /* non-voting peers are neither asked nor listed */
    size_t parts_out;
    size_t part_count;
    struct cluster_part parts[LIMIT_NODES_MAX];
    struct arena arena;
    /* This node's status, in the arena; NULL until it is read. */
    Tidemark__V1__NodeStatusResponse *own;
    /* The callback passed to service_cluster_status(); else NULL. */
    void (*done)(void *context, struct bytes status);
    void *context;
};

static void try_finish(struct node_call *n);

static void answer_peer(const struct figures_job *f)
{
    struct arena arena = {0};
    struct buf encoded = {0};
    message_encode(&service_node_status(&f->figures, &arena)->base, &encoded);
    member_answer_status(f->figures.service->member, f->peer_id, f->token, buf_bytes(&encoded));
    buf_deinit(&encoded);
    arena_deinit(&arena);
}

static void done_figures(struct figures *figures)
{
    struct figures_job *f = (struct figures_job *)figures;
    if (f->call != NULL) {
        f->call->own = service_node_status(figures, &f->call->arena);
        try_finish(f->call);
    } else {
        answer_peer(f);
    }
    mem_free(f);
}

static struct figures_job *read_logs(struct service *s)
{
    struct figures_job *f = mem_zalloc(sizeof *f);
    service_read_figures(s, &f->figures, done_figures);
    return f;
}

void service_status_asked(struct service *s, uint64_t peer_id, uint64_t token)
{
    struct figures_job *f = read_logs(s);
    f->peer_id = peer_id;
    f->token = token;
}

/* --- calls --- */

static void release_node_call(struct call *c)
{
    struct node_call *n = (struct node_call *)c;
    arena_deinit(&n->arena);
    mem_free(n);
}

static bool is_healthy(const Tidemark__V1__NodeStatusResponse *status)
{
    bool corrupt = status->damage != NULL && status->damage->parts_waiting > 0;
    for (size_t i = 0; i < status->n_logs; i++) {
        corrupt |= status->logs[i]->holes > 0;
    }
    return status->healthy && !corrupt;
}

/* Findings are only for admins, as SHOW HEALTH ALERTS is. Returns whether they were removed. */
static bool withhold_findings(const struct call *c, Tidemark__V1__NodeStatusResponse **nodes,
                              size_t count)
{
    struct access *a = member_access(c->service->member);
    bool withholds = false;
    for (size_t i = 0; i < count; i++) {
        withholds |= nodes[i]->has_users != 0;
    }
    if (a != NULL && access_has_users(a)) {
        withholds = !access_is_admin(a, c->actor);
    }
    access_unref(a);
    for (size_t i = 0; withholds && i < count; i++) {
        nodes[i]->n_findings = 0;
        nodes[i]->examined = false;
    }
    return withholds;
}

static void reply_with_findings(struct call *c, Tidemark__V1__ClusterStatusResponse r)
{
    struct findings all = {0};
    r.findings_withheld = withhold_findings(c, r.nodes, r.n_nodes);
    if (!r.findings_withheld) {
        findings_merge(&all, r.nodes, r.n_nodes);
    }
    r.findings = all.items;
    r.n_findings = all.count;
    call_reply_message(c, &r.base);
    findings_deinit(&all);
}

static void reply_cluster(struct node_call *n)
{
    const struct member *m = n->call.service->member;
    const struct configuration *c = member_configuration(m);
    Tidemark__V1__NodeStatusResponse *nodes[LIMIT_NODES_MAX + 1] = {n->own};
    Tidemark__V1__ClusterStatusResponse r = TIDEMARK__V1__CLUSTER_STATUS_RESPONSE__INIT;
    struct member_status own = member_status(m);
    r.cluster_id = own.cluster_id;
    r.configuration_index = c->index;
    r.nodes = nodes;
    r.n_nodes = 1;
    r.healthy = is_healthy(n->own);
    service_name_status(m, own.directory_id, n->own, &n->arena);
    for (size_t i = 0; i < n->part_count; i++) {
        const struct cluster_part *p = &n->parts[i];
        const struct server *s = configuration_find(c, p->id);
        Tidemark__V1__NodeStatusResponse *node =
            p->status != NULL ? p->status : service_unreachable_status(m, p->id, &n->arena);
        service_name_status(m, p->id, node, &n->arena);
        nodes[r.n_nodes++] = node;
        if (s != NULL && s->role == SERVER_VOTER && !is_healthy(node)) {
            r.healthy = false;
        }
    }
    if (n->done == NULL) {
        reply_with_findings(&n->call, r);
        return;
    }
    struct buf encoded = {0};
    message_encode(&r.base, &encoded);
    n->done(n->context, buf_bytes(&encoded));
    buf_deinit(&encoded);
    call_end(&n->call);
}

/* Whether the client has no login although some peer requires one. That peer's status must not be
 * shown to it. */
static bool lacks_login(const struct node_call *n)
{
    bool demanded = false;
    for (size_t i = 0; i < n->part_count; i++) {
        demanded = demanded || (n->parts[i].status != NULL && n->parts[i].status->has_users);
    }
    return demanded && n->call.actor.user == 0;
}

static void try_finish(struct node_call *n)
{
    if (n->own == NULL || n->parts_out > 0) {
        return;
    }
    n->call.job_out = false;
    if (call_is_over(&n->call)) {
        return;
    }
    if (n->cluster && n->done == NULL && lacks_login(n)) {
        call_fail(&n->call, ERR_UNAVAILABLE,
                  "the cluster has users, but this node does not know them yet; retry, or use "
                  "another node",
                  NULL);
    } else if (n->cluster) {
        reply_cluster(n);
    } else if (n->verdict) {
        Tidemark__V1__CheckNodeResponse response = TIDEMARK__V1__CHECK_NODE_RESPONSE__INIT;
        response.healthy = is_healthy(n->own);
        call_reply_message(&n->call, &response.base);
    } else if (n->call.grpc != NULL && grpc_call_pass(n->call.grpc)->probe) {
        call_reply_message(&n->call, &service_identity_status(n->own, &n->arena)->base);
    } else {
        (void)withhold_findings(&n->call, &n->own, 1);
        call_reply_message(&n->call, &n->own->base);
    }
}

/* Limits the memory for decoding a peer's status, because two encoded bytes can expand to sixty. */
struct decoding {
    struct arena *arena;
    size_t size_left;
};

static void *take_memory(void *context, size_t size)
{
    struct decoding *d = context;
    if (size > d->size_left) {
        return NULL;
    }
    d->size_left -= size;
    return arena_take(d->arena, size);
}

static void keep_memory(void *context, void *pointer)
{
    (void)context;
    (void)pointer;
}

/* Decodes a peer's status, and keeps the unknown fields of a newer release. Returns NULL if it is
 * malformed. */
static Tidemark__V1__NodeStatusResponse *decode_status(struct bytes b, struct arena *arena)
{
    struct decoding decoding = {arena, STATUS_SIZE_MAX};
    ProtobufCAllocator allocator = {take_memory, keep_memory, &decoding};
    return tidemark__v1__node_status_response__unpack(&allocator, b.size, b.data);
}

static void done_part(struct member_request *r, const struct member_reply *reply)
{
    struct cluster_part *p = (struct cluster_part *)r;
    p->owner->parts_out--;
    if (reply->code == ERR_OK && reply->data.size > 0) {
        p->status = decode_status(reply->data, &p->owner->arena);
    }
    try_finish(p->owner);
}

static void ask_members(struct node_call *n)
{
    struct member *m = n->call.service->member;
    const struct configuration *c = member_configuration(m);
    uint64_t own = member_status(m).directory_id;
    uint64_t now = io_monotonic_us(n->call.service->io) / 1000;
    for (size_t i = 0; i < c->count; i++) {
        if (c->servers[i].id == own || (n->voters_only && c->servers[i].role != SERVER_VOTER)) {
            continue;
        }
        struct cluster_part *p = &n->parts[n->part_count++];
        p->owner = n;
        p->id = c->servers[i].id;
        p->request.done = done_part;
        p->request.deadline_ms = now + ASK_LIMIT_MS;
        n->parts_out++;
    }
    for (size_t i = 0; i < n->part_count; i++) {
        member_ask_status(m, n->parts[i].id, &n->parts[i].request);
    }
}

static void begin_status(struct node_call *n, bool cluster)
{
    struct service *s = n->call.service;
    n->cluster = cluster;
    n->call.job_out = true; /* until the status of every node has arrived */
    read_logs(s)->call = n;
    if (cluster) {
        ask_members(n);
    }
}

void service_cluster_status(struct service *s, bool voters_only,
                            void (*done)(void *context, struct bytes status), void *context)
{
    struct node_call *n = mem_zalloc(sizeof *n);
    /* Needs no transport, because this call never fails and is never dropped. */
    call_init(&n->call, s->member, NULL, release_node_call);
    n->call.service = s;
    n->voters_only = voters_only;
    n->done = done;
    n->context = context;
    begin_status(n, true);
}

static void on_status(struct grpc_call *grpc, struct service *s, bool cluster)
{
    if (s->opening != NULL) {
        reply_opening(s, grpc, cluster);
        return;
    }
    if (service_is_ready(s, grpc)) {
        struct node_call *n = mem_zalloc(sizeof *n);
        call_begin(&n->call, s, grpc, release_node_call);
        begin_status(n, cluster);
    }
}

static void on_node_status(struct grpc_call *grpc, struct bytes message, void *context)
{
    (void)message;
    on_status(grpc, context, false);
}

static void on_cluster_status(struct grpc_call *grpc, struct bytes message, void *context)
{
    (void)message;
    on_status(grpc, context, true);
}

static void on_check_node(struct grpc_call *grpc, struct bytes message, void *context)
{
    (void)message;
    struct service *s = context;
    if (s->opening != NULL) {
        grpc_call_reply(grpc, (struct bytes){0}); /* an empty response means "not healthy" */
    } else if (service_is_ready(s, grpc)) {
        struct node_call *n = mem_zalloc(sizeof *n);
        call_begin(&n->call, s, grpc, release_node_call);
        n->verdict = true;
        begin_status(n, false);
    }
}

const struct service_method service_status_methods[] = {
    {"/tidemark.v1.Admin/NodeStatus", .serve = on_node_status, .checks_readiness = true},
    {"/tidemark.v1.Admin/ClusterStatus", .serve = on_cluster_status, .checks_readiness = true},
    {"/tidemark.v1.Admin/CheckNode", .serve = on_check_node, .checks_readiness = true},
    {0},
};

/* --- the status as JSON over HTTP --- */

static void on_status_http(struct http_request *r, struct service *s, bool cluster)
{
    if (service_http_is_ready(s, r)) {
        struct node_call *n = mem_zalloc(sizeof *n);
        call_begin_http(&n->call, s, r, release_node_call);
        begin_status(n, cluster);
    }
}

void service_http_status(struct http_request *r, struct bytes body, void *context)
{
    (void)body;
    on_status_http(r, context, false);
}

void service_http_nodes(struct http_request *r, struct bytes body, void *context)
{
    (void)body;
    on_status_http(r, context, true);
}
