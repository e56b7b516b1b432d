/* SPDX-License-Identifier: Apache-2.0 */
/* `tidemark doctor`: what is wrong with a cluster, and what protects its data. It only asks for the
 * nodes' status, so it needs no leader and changes nothing. */
#ifndef TIDEMARK_CLI_DOCTOR_DOCTOR_H
#define TIDEMARK_CLI_DOCTOR_DOCTOR_H

#include "base/text/json_writer.h"
#include "cli/cli.h"
#include "proto/findings.h"

/* Examines the cluster at --endpoints, and prints the report. CLI_UNHEALTHY: a finding ranks before
 * FINDING_OTHER. */
enum cli_exit doctor_run(struct cli *cli);

struct doctor_report {
    Tidemark__V1__ClusterStatusResponse *cluster; /* NULL: no node has listed the members */
    /* The members, and then the other nodes among the endpoints. Each has 'self'. Borrowed. */
    Tidemark__V1__NodeStatusResponse *nodes[LIMIT_NODES_MAX + 1 + ENDPOINTS_MAX];
    size_t node_count, member_count;
    ProtobufCMessage *direct[ENDPOINTS_MAX]; /* an endpoint's own response, or NULL */
    struct findings findings;
};

/* --- doctor_protections.c --- */

void doctor_print_protections(struct text_sink *out, const struct doctor_report *r);
/* These write one key with its value. */
void doctor_put_protections(struct json_writer *j, const struct doctor_report *r);
void doctor_put_recovery_point(struct json_writer *j, const Tidemark__V1__NodeStatusResponse *n);

/* --- doctor_bundle.c --- */

/* ERR_EXISTS: it replaces no file. */
MUST_CHECK enum err_code doctor_write_bundle(const struct doctor_report *r, const char *path,
                                             struct err *e);

#endif
