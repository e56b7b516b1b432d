/* SPDX-License-Identifier: Apache-2.0 */
/* The command `tidemark doctor`: asks the nodes, and prints their findings. */
#include "base/mem.h"
#include "cli/client/cluster_view.h"
#include "cli/commands.h"
#include "cli/doctor/doctor.h"

/* --- asking --- */

static void release(struct doctor_report *r)
{
    protobuf_c_message_free_unpacked((ProtobufCMessage *)r->cluster, NULL);
    for (size_t i = 0; i < ENDPOINTS_MAX; i++) {
        protobuf_c_message_free_unpacked(r->direct[i], NULL);
    }
    findings_deinit(&r->findings);
    *r = (struct doctor_report){0};
}

static void add_node(struct doctor_report *r, Tidemark__V1__NodeStatusResponse *n)
{
    if (n->self == NULL) {
        return;
    }
    size_t i = 0;
    while (i < r->node_count &&
           (r->nodes[i]->self->id != n->self->id || findings_are_two_clusters(r->nodes[i], n))) {
        i++;
    }
    if (i == r->node_count) {
        r->nodes[r->node_count++] = n;
    } else if (!r->nodes[i]->examined) {
        r->nodes[i] = n;
    }
}

/* An endpoint may be cut off from the node that has listed the members, or be no member. */
static void ask_endpoint(struct cli *cli, size_t i, struct doctor_report *r,
                         struct cluster_view_missing *missing)
{
    const char *address = cluster_endpoints(cli->cluster)->addresses[i];
    struct err e;
    if (cluster_ask_at(cli->cluster, i, "/tidemark.v1.Admin/NodeStatus",
                       &tidemark__v1__node_status_response__descriptor, &r->direct[i],
                       &e) == ERR_OK) {
        add_node(r, (Tidemark__V1__NodeStatusResponse *)r->direct[i]);
    } else {
        struct missing_endpoint *m = &missing->endpoints[missing->count++];
        m->address = address;
        (void)snprintf(m->why, sizeof m->why, "%s", e.text);
    }
}

static enum err_code examine(struct cli *cli, struct doctor_report *r,
                             struct cluster_view_missing *missing, struct err *e)
{
    /* No node may answer with findings from before this command. */
    cluster_wait(cli->cluster, FINDINGS_AGE_MS_MAX);
    /* A node that cannot check logins lists no members, but tells what it waits for. */
    enum err_code code = cluster_view_ask_once(cli->cluster, &r->cluster, missing, e);
    missing->count = 0;
    if (code == ERR_PERMISSION) {
        return code;
    }
    if (code == ERR_OK && r->cluster->findings_withheld) {
        return err_set(e, ERR_PERMISSION,
                       "permission denied: only an admin may read the health checks; log in as "
                       "one, or use 'tidemark status'");
    }
    for (size_t i = 0; code == ERR_OK && i < r->cluster->n_nodes && i <= LIMIT_NODES_MAX; i++) {
        add_node(r, r->cluster->nodes[i]);
    }
    r->member_count = r->node_count;
    for (size_t i = 0; i < cluster_endpoints(cli->cluster)->given; i++) {
        ask_endpoint(cli, i, r, missing);
    }
    findings_merge(&r->findings, r->nodes, r->node_count);
    if (r->node_count == 0) {
        return err_set(e, cluster_login_has_failed(cli->cluster) ? ERR_PERMISSION : ERR_UNAVAILABLE,
                       "no node has given its status");
    }
    return ERR_OK;
}

/* --- printing --- */

static bool is_healthy(const struct doctor_report *r)
{
    return r->findings.count == 0 || r->findings.items[0]->rank >= FINDING_OTHER;
}

/* A node's text may quote a user's, which must not control the terminal. */
static void print_line(struct text_sink *out, const char *text)
{
    for (; *text != '\0'; text++) {
        text_sink_char(out, (char)((uint8_t)*text < ' ' ? ' ' : *text));
    }
    text_sink_char(out, '\n');
}

static void print_text(struct text_sink *out, const struct doctor_report *r)
{
    text_sink_str(out, r->findings.count == 0 ? "No problem was found.\n"
                                              : "Problems, the most urgent first:\n");
    for (size_t i = 0; i < r->findings.count; i++) {
        const Tidemark__V1__Finding *f = r->findings.items[i];
        text_sink_printf(out, "%3zu. %s: %s on", i + 1, f->category, f->name);
        for (size_t k = 0; k < f->n_nodes; k++) {
            text_sink_printf(out, "%s %s", k > 0 ? "," : "", f->nodes[k]);
        }
        text_sink_str(out, "\n     ");
        print_line(out, f->summary);
        text_sink_str(out, "     ");
        print_line(out, f->cure);
    }
    const char *heading = "\nMessages of the nodes:\n";
    for (size_t i = 0; i < r->node_count; i++) {
        if (r->nodes[i]->message[0] != '\0') {
            text_sink_printf(out, "%s  %s: ", heading, r->nodes[i]->self->name);
            print_line(out, r->nodes[i]->message);
            heading = "";
        }
    }
    doctor_print_protections(out, r);
}

static void put_finding(struct json_writer *j, const Tidemark__V1__Finding *f)
{
    json_begin_object(j);
    json_put_str(j, "name", f->name);
    json_put_str(j, "category", f->category);
    json_key(j, "nodes");
    json_begin_array(j);
    for (size_t i = 0; i < f->n_nodes; i++) {
        json_str(j, f->nodes[i]);
    }
    json_end(j);
    json_put_str(j, "summary", f->summary);
    json_put_str(j, "cure", f->cure);
    json_end(j);
}

static void print_json(struct text_sink *out, const struct doctor_report *r)
{
    struct json_writer j = {.out = &out->text, .layout = JSON_LINES};
    json_begin_object(&j);
    json_put_bool(&j, "healthy", is_healthy(r));
    json_key(&j, "findings");
    json_begin_array(&j);
    for (size_t i = 0; i < r->findings.count; i++) {
        put_finding(&j, r->findings.items[i]);
    }
    json_end(&j);
    json_key(&j, "messages");
    json_begin_array(&j);
    for (size_t i = 0; i < r->node_count; i++) {
        if (r->nodes[i]->message[0] != '\0') {
            json_begin_object(&j);
            json_put_str(&j, "node", r->nodes[i]->self->name);
            json_put_str(&j, "message", r->nodes[i]->message);
            json_end(&j);
        }
    }
    json_end(&j);
    doctor_put_protections(&j, r);
    json_end(&j);
    json_finish(&j);
}

/* --- the command --- */

static enum cli_exit run(struct cli *cli, const char *bundle)
{
    enum cli_exit exit = CLI_OK;
    if (cli_cluster(cli, &exit) == NULL) {
        return exit;
    }
    struct cluster_view_missing *missing = mem_zalloc(sizeof *missing);
    struct doctor_report r = {0};
    struct err e;
    enum err_code code = examine(cli, &r, missing, &e);
    for (size_t i = 0; i < missing->count; i++) {
        cli_note(cli, "warning: no status from %s: %s", missing->endpoints[i].address,
                 missing->endpoints[i].why);
    }
    if (code == ERR_OK) {
        (cli->format == FORMAT_JSON ? print_json : print_text)(&cli->out, &r);
        exit = cli_done(cli);
        code = bundle != NULL ? doctor_write_bundle(&r, bundle, &e) : ERR_OK;
    }
    if (code != ERR_OK) {
        exit = cli_fail(cli, &e);
    } else if (exit == CLI_OK && !is_healthy(&r)) {
        exit = CLI_UNHEALTHY;
    }
    release(&r);
    mem_free(missing);
    return exit;
}

enum cli_exit doctor_run(struct cli *cli)
{
    return run(cli, NULL);
}

static enum cli_exit run_command(struct cli *cli)
{
    if (cli->format == FORMAT_CSV && flag_is_given(cli->flags, "format")) {
        return cli_usage(cli, "the report has no CSV form; use --format json");
    }
    return run(cli, flag_text(cli->flags, "bundle"));
}

static const struct flag_definition flags[] = {
    {.name = "bundle",
     .type = FLAG_FILE,
     .value_name = "FILE",
     .help =
         "also write a new JSON file for a bug report, without names, secrets or stored values"},
};

static const struct cli_command commands[] = {
    {.path = "doctor",
     .arguments = "",
     .summary = "list what is wrong and how to cure it, and what protects the data",
     .details =
         "  It needs an admin, but no leader. It exits with 4 if data is at risk, a node is\n"
         "  unavailable, or a protection is off.",
     .flags = flags,
     .flag_count = sizeof flags / sizeof flags[0],
     .run = run_command},
};

const struct cli_commands commands_of_doctor = CLI_COMMANDS(commands);
