/* SPDX-License-Identifier: Apache-2.0 */
/* The commands of a rolling upgrade: tidemark upgrade status, tidemark upgrade finalize. */
#include <inttypes.h>

#include "cli/client/cluster_view.h"
#include "cli/commands.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/v1/admin.pb-c.h"

/* The upgrade state of the cluster, derived from the statuses of all members. */
struct summary {
    uint32_t version; /* highest cluster version that a member has applied */
    uint32_t newest;  /* highest cluster version that a member supports */
    /* The members that block an upgrade to 'newest', as NUL-terminated text. Empty if there are
     * none. */
    struct buf blockers;
};

static bool is_reachable(const Tidemark__V1__NodeStatusResponse *n)
{
    return n->role != TIDEMARK__V1__ROLE__ROLE_UNREACHABLE;
}

static const char *name_of(const Tidemark__V1__NodeStatusResponse *n)
{
    return n->self == NULL ? "" : n->self->name;
}

static struct summary summarize(const Tidemark__V1__ClusterStatusResponse *status)
{
    struct summary s = {0};
    for (size_t i = 0; i < status->n_nodes; i++) {
        const Tidemark__V1__NodeStatusResponse *n = status->nodes[i];
        s.version = n->cluster_version > s.version ? n->cluster_version : s.version;
        s.newest = n->cluster_version_max > s.newest ? n->cluster_version_max : s.newest;
    }
    for (size_t i = 0; i < status->n_nodes; i++) {
        const Tidemark__V1__NodeStatusResponse *n = status->nodes[i];
        const char *separator = s.blockers.size == 0 ? "" : ", ";
        if (!is_reachable(n)) {
            buf_printf(&s.blockers, "%s%s is unreachable", separator, name_of(n));
        } else if (n->cluster_version_max < s.newest) {
            buf_printf(&s.blockers, "%s%s runs tidemarkd %s", separator, name_of(n), n->version);
        }
    }
    if (s.blockers.size > 0) {
        buf_put_u8(&s.blockers, 0);
    }
    return s;
}

/* --- upgrade status --- */

static void put_node(struct record_writer *w, const Tidemark__V1__NodeStatusResponse *n)
{
    record_str(w, name_of(n));
    if (!is_reachable(n)) {
        for (int i = 0; i < 4; i++) {
            record_null(w);
        }
        return;
    }
    record_str(w, n->version);
    record_uint(w, n->cluster_version_min);
    record_uint(w, n->cluster_version_max);
    if (n->cluster_version == 0) {
        record_null(w); /* the node is still opening its directory */
    } else {
        record_uint(w, n->cluster_version);
    }
}

static void advise(struct cli *cli, const struct summary *s)
{
    if (s->version >= s->newest) {
        cli_note(cli, "the cluster is at version %" PRIu32 ", the highest that its nodes support",
                 s->version);
    } else if (s->blockers.size > 0) {
        cli_note(cli,
                 "the cluster is at version %" PRIu32 " and not ready for version %" PRIu32 ": %s",
                 s->version, s->newest, (const char *)s->blockers.data);
    } else {
        cli_note(cli,
                 "the cluster is at version %" PRIu32 " and ready for version %" PRIu32
                 ": run `tidemark upgrade finalize`",
                 s->version, s->newest);
    }
}

static enum cli_exit run_status(struct cli *cli)
{
    static const char *const columns[] = {"name", "binary", "supports_min", "supports_max",
                                          "cluster_version"};
    Tidemark__V1__ClusterStatusResponse *status = NULL;
    struct err e = {0};
    if (cluster_view_ask(cli, &status, &e) != ERR_OK) {
        return cli_fail(cli, &e);
    }
    struct summary s = summarize(status);
    struct record_writer *w = cli_list(cli, "nodes", columns, 5);
    struct json_writer *json = record_json(w);
    if (json != NULL) {
        json_put_uint(json, "cluster_version", s.version);
        json_put_bool(json, "can_finalize", s.version < s.newest && s.blockers.size == 0);
    }
    for (size_t i = 0; i < status->n_nodes; i++) {
        put_node(w, status->nodes[i]);
    }
    record_close(w);
    enum cli_exit exit = cli_done(cli);
    advise(cli, &s);
    buf_deinit(&s.blockers);
    tidemark__v1__cluster_status_response__free_unpacked(status, NULL);
    return exit;
}

/* --- upgrade finalize --- */

/* A leader that is not upgraded yet takes its own version for the highest, and reports success. So
 * the client names the members that block a higher one. */
static bool find_blockers(struct cli *cli, struct err *e)
{
    Tidemark__V1__ClusterStatusResponse *status = NULL;
    struct err unused;
    if (cluster_view_ask(cli, &status, &unused) != ERR_OK) {
        return false;
    }
    struct summary s = summarize(status);
    bool is_blocked = s.version < s.newest && s.blockers.size > 0;
    if (is_blocked) {
        (void)err_set(e, ERR_STATE,
                      "cannot raise the cluster version to %" PRIu32
                      ": %s; upgrade and start every member, then retry",
                      s.newest, (const char *)s.blockers.data);
    }
    buf_deinit(&s.blockers);
    tidemark__v1__cluster_status_response__free_unpacked(status, NULL);
    return is_blocked;
}

static enum cli_exit run_finalize(struct cli *cli)
{
    static const char *const columns[] = {"cluster_version", "index"};
    if (!flag_switch(cli->flags, "yes") &&
        !cli_confirm(cli, "Finalize the upgrade? No node can return to the previous release.")) {
        cli_note(cli, "the cluster version is unchanged");
        return CLI_FAILED;
    }
    Tidemark__V1__FinalizeUpgradeRequest request;
    tidemark__v1__finalize_upgrade_request__init(&request);
    ProtobufCMessage *message = NULL;
    struct err e = {0};
    enum err_code code =
        cli_ask(cli, "/tidemark.v1.Admin/FinalizeUpgrade", &request.base,
                &tidemark__v1__finalize_upgrade_response__descriptor, &message, &e);
    if (code != ERR_OK) {
        return cli_fail(cli, &e);
    }
    Tidemark__V1__FinalizeUpgradeResponse *response =
        (Tidemark__V1__FinalizeUpgradeResponse *)message;
    if (!response->raised && response->cluster_version < CLUSTER_VERSION_MAX &&
        find_blockers(cli, &e)) {
        tidemark__v1__finalize_upgrade_response__free_unpacked(response, NULL);
        return cli_fail(cli, &e);
    }
    struct record_writer *w = cli_single(cli, columns, 2);
    record_uint(w, response->cluster_version);
    record_uint(w, response->index);
    record_close(w);
    enum cli_exit exit = cli_done(cli);
    if (!response->raised) {
        cli_note(cli, "the cluster was already at version %" PRIu32, response->cluster_version);
    }
    tidemark__v1__finalize_upgrade_response__free_unpacked(response, NULL);
    return exit;
}

static const struct flag_definition finalize_flags[] = {
    {.name = "yes", .type = FLAG_SWITCH, .help = "do not ask for confirmation on a terminal"},
};

static const struct cli_command commands[] = {
    {.path = "upgrade status",
     .arguments = "",
     .summary = "show each node's release and the cluster versions that it supports",
     .run = run_status},
    {.path = "upgrade finalize",
     .arguments = "",
     .summary = "raise the cluster version after every node was upgraded",
     .details =
         "  This enables the features of the new release and cannot be undone. Every member\n"
         "  must be running the new release. Running the command again changes nothing.",
     .flags = finalize_flags,
     .flag_count = 1,
     .run = run_finalize},
};

const struct cli_commands commands_of_upgrade = CLI_COMMANDS(commands);
