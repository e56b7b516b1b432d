/* SPDX-License-Identifier: Apache-2.0 */
/* The commands `tidemark checkpoint`, which forces a checkpoint, and `tidemark hash`, which
 * compares the nodes' state hashes. */
#include <inttypes.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "cli/client/cluster_view.h"
#include "cli/commands.h"
#include "proto/tidemark/v1/admin.pb-c.h"

/* --- checkpoint --- */

static enum cli_exit run_checkpoint(struct cli *cli)
{
    static const char *const columns[] = {"index", "duration_ms", "bytes"};
    enum cli_exit exit = CLI_OK;
    if (cli_cluster(cli, &exit) == NULL) {
        return exit;
    }
    struct cluster_request request = {"/tidemark.v1.Admin/Checkpoint", {0}, CLUSTER_SLOW};
    struct buf reply = {0};
    struct err e = {0};
    ProtobufCMessage *message = NULL;
    enum err_code code = cluster_call(cli->cluster, &request, &reply, NULL, &e);
    if (code == ERR_OK) {
        code = cluster_unpack(&tidemark__v1__checkpoint_response__descriptor, buf_bytes(&reply),
                              &message, &e);
    }
    buf_deinit(&reply);
    if (code != ERR_OK) {
        return cli_fail(cli, &e);
    }
    Tidemark__V1__CheckpointResponse *answer = (Tidemark__V1__CheckpointResponse *)message;
    struct record_writer *w = cli_single(cli, columns, 3);
    record_uint(w, answer->index);
    record_uint(w, answer->duration_ms);
    record_uint(w, answer->bytes);
    record_close(w);
    tidemark__v1__checkpoint_response__free_unpacked(answer, NULL);
    return cli_done(cli);
}

/* --- hash --- */

enum { NODES_MAX = LIMIT_NODES_MAX, ROUNDS_MAX = 20, ROUND_WAIT_MS = 20 };

struct node {
    uint64_t id;
    char name[LIMIT_NAME_SIZE_MAX + 1];
    char address[LIMIT_ADDRESS_SIZE_MAX + 1]; /* the address that the node advertises */
    size_t endpoint; /* the endpoint that reaches the node; ENDPOINTS_MAX: none */
    bool reached;
    uint64_t index;
    char hash[40];
};

struct hashes {
    struct cli *cli;
    struct node nodes[NODES_MAX];
    size_t count;
    uint64_t target; /* the log index at which the hashes are compared */
};

static struct node *node_of_id(struct hashes *h, uint64_t id)
{
    for (size_t i = 0; i < h->count; i++) {
        if (h->nodes[i].id == id) {
            return &h->nodes[i];
        }
    }
    return NULL;
}

/* Lists the members that hold data, which excludes spares, with their advertised addresses. */
static enum err_code find_members(struct hashes *h, struct err *e)
{
    Tidemark__V1__ClusterStatusResponse *answer = NULL;
    enum err_code code = cluster_view_ask(h->cli, &answer, e);
    if (code != ERR_OK) {
        return code;
    }
    for (size_t i = 0; i < answer->n_nodes && h->count < NODES_MAX; i++) {
        const Tidemark__V1__NodeStatusResponse *n = answer->nodes[i];
        if (n->self == NULL || strcmp(n->self->kind, "spare") == 0 ||
            n->role == TIDEMARK__V1__ROLE__ROLE_SPARE) {
            continue;
        }
        struct node *node = &h->nodes[h->count++];
        *node = (struct node){.id = n->self->id, .endpoint = ENDPOINTS_MAX};
        (void)snprintf(node->name, sizeof node->name, "%s", n->self->name);
        (void)snprintf(node->address, sizeof node->address, "%s", n->self->client_address);
        if (node->address[0] != '\0') {
            (void)endpoint_list_add(cluster_endpoints(h->cli->cluster), node->address);
        }
        h->target = n->applied_index > h->target ? n->applied_index : h->target;
    }
    tidemark__v1__cluster_status_response__free_unpacked(answer, NULL);
    if (h->count == 0) {
        return err_set(
            e, ERR_UNAVAILABLE,
            "only a spare node responded, and it holds no data: add a voter to --endpoints");
    }
    return ERR_OK;
}

/* Matches endpoints to members by the node id in each response, trying the user's addresses first.
 * An advertised address such as 127.0.0.1 may reach a different node from this machine. */
static void find_endpoints(struct hashes *h)
{
    const struct endpoint_list *endpoints = cluster_endpoints(h->cli->cluster);
    /* Stop once all members are found, because the remaining addresses may not resolve here. */
    size_t found = 0;
    for (size_t i = 0; i < endpoints->count && found < h->count; i++) {
        ProtobufCMessage *message = NULL;
        if (cluster_ask_at(h->cli->cluster, i, "/tidemark.v1.Admin/NodeStatus",
                           &tidemark__v1__node_status_response__descriptor, &message,
                           NULL) != ERR_OK) {
            continue;
        }
        Tidemark__V1__NodeStatusResponse *n = (Tidemark__V1__NodeStatusResponse *)message;
        struct node *node = n->self == NULL ? NULL : node_of_id(h, n->self->id);
        if (node != NULL && node->endpoint == ENDPOINTS_MAX) {
            node->endpoint = i;
            found++;
        }
        tidemark__v1__node_status_response__free_unpacked(n, NULL);
    }
}

static void ask_hash(struct hashes *h, struct node *node)
{
    Tidemark__V1__StateHashRequest request;
    tidemark__v1__state_hash_request__init(&request);
    request.index = h->target;
    struct buf packed = {0};
    ProtobufCMessage *message = NULL;
    cluster_pack(&request.base, &packed);
    struct cluster_request call = {"/tidemark.v1.Admin/StateHash", buf_bytes(&packed),
                                   CLUSTER_SLOW};
    struct err e = {0};
    enum err_code code =
        node->endpoint == ENDPOINTS_MAX
            ? err_set(&e, ERR_UNAVAILABLE,
                      "no response at %s; if the node is running, add its address to --endpoints",
                      node->address[0] != '\0' ? node->address : "any known address")
            : cluster_ask_one(h->cli->cluster, node->endpoint, &call,
                              &tidemark__v1__state_hash_response__descriptor, &message, &e);
    buf_deinit(&packed);
    node->reached = code == ERR_OK;
    if (code != ERR_OK) {
        cli_note(h->cli, "node %s: %s", node->name, e.text);
        return;
    }
    CHECK(message != NULL);
    Tidemark__V1__StateHashResponse *answer = (Tidemark__V1__StateHashResponse *)message;
    node->index = answer->index;
    (void)snprintf(node->hash, sizeof node->hash, "%s", answer->hash);
    tidemark__v1__state_hash_response__free_unpacked(answer, NULL);
}

/* Asks lagging nodes again until all report a hash at the same log index. Returns false if the
 * cluster advanced in every round. */
static bool meet_at_one_index(struct hashes *h)
{
    for (unsigned round = 0; round < ROUNDS_MAX; round++) {
        for (size_t i = 0; i < h->count; i++) {
            struct node *n = &h->nodes[i];
            if (round == 0 || (n->reached && n->index < h->target)) {
                ask_hash(h, n);
                h->target = n->reached && n->index > h->target ? n->index : h->target;
            }
        }
        bool together = true;
        for (size_t i = 0; i < h->count; i++) {
            together = together && (!h->nodes[i].reached || h->nodes[i].index == h->target);
        }
        if (together) {
            return true;
        }
        cluster_wait(h->cli->cluster, ROUND_WAIT_MS);
    }
    return false;
}

static void print_hashes(struct hashes *h, bool equal)
{
    static const char *const columns[] = {"name", "index", "hash"};
    struct record_writer *w = cli_list(h->cli, "nodes", columns, 3);
    struct json_writer *json = record_json(w);
    if (json != NULL) {
        json_put_bool(json, "equal", equal);
    }
    for (size_t i = 0; i < h->count; i++) {
        const struct node *n = &h->nodes[i];
        record_str(w, n->name);
        if (!n->reached) {
            record_null(w);
            record_null(w);
            continue;
        }
        record_uint(w, n->index);
        if (!equal) {
            record_mark(w);
        }
        record_str(w, n->hash);
    }
    record_close(w);
}

static bool hashes_equal(const struct hashes *h, size_t *reached)
{
    const struct node *first = NULL;
    bool equal = true;
    *reached = 0;
    for (size_t i = 0; i < h->count; i++) {
        const struct node *n = &h->nodes[i];
        if (!n->reached) {
            continue;
        }
        ++*reached;
        if (first == NULL) {
            first = n;
        }
        equal = equal && n->index == first->index && strcmp(n->hash, first->hash) == 0;
    }
    return equal;
}

static enum cli_exit judge(struct hashes *h)
{
    bool together = meet_at_one_index(h);
    size_t reached = 0;
    bool equal = hashes_equal(h, &reached);
    struct err e = {0};
    print_hashes(h, equal);
    enum cli_exit exit = cli_done(h->cli);
    if (!together) {
        (void)err_set(&e, ERR_UNAVAILABLE,
                      "cannot compare the nodes: they were never at the same log index; retry when "
                      "there are fewer writes");
        return cli_fail(h->cli, &e);
    }
    if (!equal) {
        (void)err_set(&e, ERR_CORRUPT, "the nodes' states differ at index %" PRIu64, h->target);
        return cli_fail(h->cli, &e);
    }
    if (reached < h->count) {
        (void)err_set(&e, ERR_UNAVAILABLE,
                      "the comparison is incomplete: only %zu of %zu nodes responded", reached,
                      h->count);
        return cli_fail(h->cli, &e);
    }
    return exit;
}

static enum cli_exit run_hash(struct cli *cli)
{
    struct hashes *h = mem_zalloc(sizeof *h);
    struct err e = {0};
    h->cli = cli;
    enum cli_exit exit = CLI_OK;
    if (find_members(h, &e) == ERR_OK) {
        find_endpoints(h);
        exit = judge(h);
    } else {
        exit = cli_fail(cli, &e);
    }
    mem_free(h);
    return exit;
}

static const struct cli_command commands[] = {
    {.path = "checkpoint",
     .arguments = "",
     .summary = "write a checkpoint on every node, so that the logs can be truncated",
     .run = run_checkpoint},
    {.path = "hash",
     .arguments = "",
     .summary = "compare the state of all nodes at one log index",
     .details = "  Exits with 1 if the states differ, and with 3 if a node did not respond.",
     .run = run_hash},
};

const struct cli_commands commands_of_state = CLI_COMMANDS(commands);
