/* SPDX-License-Identifier: Apache-2.0 */
/* The commands `tidemark checkpoint`, which forces a checkpoint, and `tidemark hash`, which
 * compares the nodes' state hashes. */
#include "base/mem.h"
#include "cli/client/roster.h"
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

static void print_hashes(struct cli *cli, const struct roster *r, bool equal)
{
    static const char *const columns[] = {"name", "index", "hash"};
    struct record_writer *w = cli_list(cli, "nodes", columns, 3);
    struct json_writer *json = record_json(w);
    if (json != NULL) {
        json_put_bool(json, "equal", equal);
    }
    for (size_t i = 0; i < r->count; i++) {
        const struct roster_node *n = &r->nodes[i];
        record_str(w, n->name);
        if (!n->has_hash) {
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

static enum cli_exit judge(struct cli *cli, struct roster *r)
{
    struct err e = {0};
    enum err_code code = roster_compare(r, &(struct roster_patience){cli->timeout_ms, NULL}, &e);
    print_hashes(cli, r, code == ERR_OK && r->hashed_count > 0);
    enum cli_exit exit = cli_done(cli);
    if (code == ERR_OK && r->hashed_count < r->count) {
        code = err_set(&e, ERR_UNAVAILABLE,
                       "the comparison is incomplete: only %zu of %zu nodes responded with a hash",
                       r->hashed_count, r->count);
    }
    return code == ERR_OK ? exit : cli_fail(cli, &e);
}

static enum cli_exit run_hash(struct cli *cli)
{
    struct roster *r = mem_zalloc(sizeof *r);
    struct err e = {0};
    enum cli_exit exit = roster_find(r, cli, &e) == ERR_OK ? judge(cli, r) : cli_fail(cli, &e);
    mem_free(r);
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
     .details = "  Exits with 1 if the states differ, and with 3 if a node gave no hash.",
     .run = run_hash},
};

const struct cli_commands commands_of_state = CLI_COMMANDS(commands);
