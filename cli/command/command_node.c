/* SPDX-License-Identifier: Apache-2.0 */
/* The membership commands `tidemark node list|add|promote|remove|replace|transfer|acknowledge`. */
#include <inttypes.h>
#include <string.h>

#include "cli/client/cluster_view.h"
#include "cli/commands.h"
#include "csv/value_text.h"
#include "proto/tidemark/v1/admin.pb-c.h"

static enum cli_exit run_list(struct cli *cli)
{
    static const char *const columns[] = {"name", "id", "kind", "peer_address", "client_address"};
    Tidemark__V1__ClusterStatusResponse *answer = NULL;
    struct err e = {0};
    if (cluster_view_ask(cli, &answer, &e) != ERR_OK) {
        return cli_fail(cli, &e);
    }
    if (answer->n_nodes == 1 && answer->nodes[0]->role == TIDEMARK__V1__ROLE__ROLE_SPARE) {
        cli_note(cli, "only a spare node responded, and it does not know the other members: add a "
                      "voter to --endpoints");
    }
    struct record_writer *w = cli_list(cli, "nodes", columns, 5);
    for (size_t i = 0; i < answer->n_nodes; i++) {
        const Tidemark__V1__Member *m = answer->nodes[i]->self;
        if (m == NULL) {
            continue;
        }
        char id[17];
        (void)snprintf(id, sizeof id, "%016" PRIx64, m->id);
        record_str(w, m->name);
        record_str(w, id);
        record_str(w, m->kind);
        record_str(w, m->peer_address);
        record_str(w, m->client_address);
    }
    record_close(w);
    tidemark__v1__cluster_status_response__free_unpacked(answer, NULL);
    return cli_done(cli);
}

/* Sends a membership change. It may be slow, because it waits for a new node to catch up. 'echo' is
 * the error that a retry gets if an earlier attempt succeeded but its response was lost. */
static enum cli_exit change(struct cli *cli, const char *path, const ProtobufCMessage *request,
                            enum err_code echo)
{
    enum cli_exit exit = CLI_OK;
    if (cli_cluster(cli, &exit) == NULL) {
        return exit;
    }
    cluster_view_prefer_member(cli->cluster);
    struct buf packed = {0};
    struct buf reply = {0};
    struct err e = {0};
    ProtobufCMessage *message = NULL;
    bool ambiguous = false;
    uint64_t index = 0;
    cluster_pack(request, &packed);
    struct cluster_request call = {path, buf_bytes(&packed), CLUSTER_SLOW};
    enum err_code code = cluster_call(cli->cluster, &call, &reply, &ambiguous, &e);
    bool echoed = code != ERR_OK && code == echo && ambiguous;
    if (code == ERR_OK) {
        code = cluster_unpack(&tidemark__v1__change_response__descriptor, buf_bytes(&reply),
                              &message, &e);
    }
    if (code == ERR_OK) {
        index = ((Tidemark__V1__ChangeResponse *)message)->index;
        protobuf_c_message_free_unpacked(message, NULL);
    }
    buf_deinit(&packed);
    buf_deinit(&reply);
    if (code != ERR_OK && !echoed) {
        return cli_fail_change(cli, &e, ambiguous);
    }
    static const char *const columns[] = {"node", "index"};
    struct record_writer *w = cli_single(cli, columns, 2);
    record_str(w, cli_argument(cli, 0));
    if (echoed) {
        record_null(w);
    } else {
        record_uint(w, index);
    }
    record_close(w);
    return cli_done(cli);
}

static bool read_id(struct cli *cli, uint64_t *id)
{
    const char *text = flag_text(cli->flags, "id");
    *id = 0;
    return text == NULL || value_text_hex64(bytes_str(text), id);
}

static enum cli_exit run_add(struct cli *cli)
{
    Tidemark__V1__AddNodeRequest request;
    tidemark__v1__add_node_request__init(&request);
    const char *peer = flag_text(cli->flags, "peer");
    if (peer == NULL || flag_text(cli->flags, "id") == NULL || !read_id(cli, &request.id)) {
        return cli_usage(cli, "--id (16 hexadecimal digits) and --peer HOST:PORT are required; "
                              "'tidemark status --local --format json' on the new node shows both");
    }
    request.name = (char *)(uintptr_t)cli_argument(cli, 0);
    request.peer_address = (char *)(uintptr_t)peer;
    return change(cli, "/tidemark.v1.Admin/AddNode", &request.base, ERR_EXISTS);
}

static enum cli_exit run_promote(struct cli *cli)
{
    Tidemark__V1__PromoteNodeRequest request;
    tidemark__v1__promote_node_request__init(&request);
    request.name = (char *)(uintptr_t)cli_argument(cli, 0);
    const char *path = flag_switch(cli->flags, "read-replica")
                           ? "/tidemark.v1.Admin/PromoteReadReplica"
                           : "/tidemark.v1.Admin/PromoteNode";
    return change(cli, path, &request.base, ERR_OK);
}

static enum cli_exit run_remove(struct cli *cli)
{
    Tidemark__V1__RemoveNodeRequest request;
    tidemark__v1__remove_node_request__init(&request);
    request.name = (char *)(uintptr_t)cli_argument(cli, 0);
    if (!read_id(cli, &request.id)) {
        return cli_usage(cli, "--id: expected up to 16 hexadecimal digits");
    }
    char question[200];
    (void)snprintf(question, sizeof question,
                   "Remove node '%.80s'? It can rejoin only as a new node, without its data.",
                   request.name);
    if (!flag_switch(cli->flags, "yes") && !cli_confirm(cli, question)) {
        cli_note(cli, "nothing was removed");
        return CLI_FAILED;
    }
    return change(cli, "/tidemark.v1.Admin/RemoveNode", &request.base, ERR_NOT_FOUND);
}

static enum cli_exit run_replace(struct cli *cli)
{
    Tidemark__V1__ReplaceNodeRequest request;
    tidemark__v1__replace_node_request__init(&request);
    request.name = (char *)(uintptr_t)cli_argument(cli, 0);
    return change(cli, "/tidemark.v1.Admin/ReplaceNode", &request.base, ERR_OK);
}

static enum cli_exit print_leader(struct cli *cli, const char *name, uint64_t term)
{
    static const char *const columns[] = {"leader", "term"};
    struct record_writer *w = cli_single(cli, columns, 2);
    record_str(w, name);
    record_uint(w, term);
    record_close(w);
    return cli_done(cli);
}

/* A repeated transfer is refused if an earlier attempt has made the node the leader. */
static enum cli_exit settle_transfer(struct cli *cli, const char *name, struct err *refusal)
{
    Tidemark__V1__NodeStatusResponse *n =
        cluster_view_ask_node(cli->cluster, cluster_endpoints(cli->cluster)->current);
    bool leads = n != NULL && n->role == TIDEMARK__V1__ROLE__ROLE_LEADER && n->self != NULL &&
                 strcmp(n->self->name, name) == 0;
    enum cli_exit exit =
        leads ? print_leader(cli, name, n->term) : cli_fail_change(cli, refusal, true);
    tidemark__v1__node_status_response__free_unpacked(n, NULL);
    return exit;
}

static enum cli_exit run_transfer(struct cli *cli)
{
    Tidemark__V1__TransferLeadershipRequest request;
    tidemark__v1__transfer_leadership_request__init(&request);
    if (cli_argument(cli, 0) != NULL) {
        request.name = (char *)(uintptr_t)cli_argument(cli, 0);
    }
    enum cli_exit exit = CLI_OK;
    if (cli_cluster(cli, &exit) == NULL) {
        return exit;
    }
    cluster_view_prefer_member(cli->cluster);
    ProtobufCMessage *message = NULL;
    struct err e = {0};
    struct buf packed = {0};
    struct buf reply = {0};
    bool ambiguous = false;
    cluster_pack(&request.base, &packed);
    const struct cluster_request call = {"/tidemark.v1.Admin/TransferLeadership",
                                         buf_bytes(&packed), CLUSTER_SLOW};
    enum err_code code = cluster_call(cli->cluster, &call, &reply, &ambiguous, &e);
    if (code == ERR_OK) {
        code = cluster_unpack(&tidemark__v1__transfer_leadership_response__descriptor,
                              buf_bytes(&reply), &message, &e);
    }
    buf_deinit(&packed);
    buf_deinit(&reply);
    if (code != ERR_OK) {
        return ambiguous && code == ERR_STATE ? settle_transfer(cli, request.name, &e)
                                              : cli_fail(cli, &e);
    }
    Tidemark__V1__TransferLeadershipResponse *answer =
        (Tidemark__V1__TransferLeadershipResponse *)message;
    exit = print_leader(cli, answer->leader, answer->term);
    tidemark__v1__transfer_leadership_response__free_unpacked(answer, NULL);
    return exit;
}

static enum cli_exit run_acknowledge(struct cli *cli)
{
    static const char *const columns[] = {"node", "cleared"};
    Tidemark__V1__AcknowledgeRequest request = TIDEMARK__V1__ACKNOWLEDGE_REQUEST__INIT;
    ProtobufCMessage *message = NULL;
    struct err e = {0};
    if (cli_ask(cli, "/tidemark.v1.Admin/Acknowledge", &request.base,
                &tidemark__v1__acknowledge_response__descriptor, &message, &e) != ERR_OK) {
        return cli_fail(cli, &e);
    }
    Tidemark__V1__AcknowledgeResponse *response = (Tidemark__V1__AcknowledgeResponse *)message;
    struct record_writer *w = cli_single(cli, columns, 2);
    record_str(w, response->node);
    record_bool(w, response->cleared != 0);
    record_close(w);
    if (!response->cleared) {
        cli_note(cli,
                 "this node reports no contradiction or loss; to clear another node's report, give "
                 "only its address in --endpoints");
    }
    tidemark__v1__acknowledge_response__free_unpacked(response, NULL);
    return cli_done(cli);
}

static const struct flag_definition add_flags[] = {
    {.name = "id", .type = FLAG_TEXT, .value_name = "ID", .help = "id of the new node"},
    {.name = "peer",
     .type = FLAG_TEXT,
     .value_name = "HOST:PORT",
     .help = "peer address of the new node"},
};

static const struct flag_definition promote_flags[] = {
    {.name = "read-replica",
     .type = FLAG_SWITCH,
     .help = "make it a read replica instead, which gets all data and never votes"},
};

static const struct flag_definition remove_flags[] = {
    {.name = "id",
     .type = FLAG_TEXT,
     .value_name = "ID",
     .help = "id of the node, if two nodes have the same name"},
    {.name = "yes", .type = FLAG_SWITCH, .help = "do not ask for confirmation on a terminal"},
};

static const struct cli_command commands[] = {
    {.path = "node list",
     .arguments = "",
     .summary = "list the members of the cluster",
     .run = run_list},
    {.path = "node add",
     .arguments = "NAME",
     .arguments_min = 1,
     .arguments_max = 1,
     .summary = "add a new node as a spare, which holds no data and does not vote",
     .flags = add_flags,
     .flag_count = 2,
     .run = run_add},
    {.path = "node promote",
     .arguments = "NAME",
     .arguments_min = 1,
     .arguments_max = 1,
     .summary = "make a node a voter once it has caught up",
     .flags = promote_flags,
     .flag_count = 1,
     .run = run_promote},
    {.path = "node remove",
     .arguments = "NAME",
     .arguments_min = 1,
     .arguments_max = 1,
     .summary = "remove a node from the cluster",
     .flags = remove_flags,
     .flag_count = 2,
     .run = run_remove},
    {.path = "node replace",
     .arguments = "NAME",
     .arguments_min = 1,
     .arguments_max = 1,
     .summary = "replace a member that lost its data with the new node of the same name",
     .run = run_replace},
    {.path = "node transfer",
     .arguments = "[NAME]",
     .arguments_max = 1,
     .summary = "transfer leadership to a node, by default the most up-to-date one",
     .run = run_transfer},
    {.path = "node acknowledge",
     .arguments = "",
     .summary = "clear one node's report of lost writes or of a contradiction",
     .run = run_acknowledge},
};

const struct cli_commands commands_of_nodes = CLI_COMMANDS(commands);
