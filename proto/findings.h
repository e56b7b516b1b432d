/* SPDX-License-Identifier: Apache-2.0 */
/* The ranked list of a cluster's problems, made from the status of its nodes. The node makes it for
 * the console, and the client for `tidemark doctor`. Any thread. */
#ifndef TIDEMARK_PROTO_FINDINGS_H
#define TIDEMARK_PROTO_FINDINGS_H

#include <stdbool.h>

#include "proto/tidemark/v1/admin.pb-c.h"

/* The first rank of each category. docker/monitoring/alerts.yaml gives the rank of each check. */
enum {
    FINDING_DATA_AT_RISK = 100,
    FINDING_UNAVAILABLE = 200,
    FINDING_PROTECTION_OFF = 300,
    FINDING_OTHER = 400
};

/* A node reuses its findings for this long, because a commit may poll the status. */
enum { FINDINGS_AGE_MS_MAX = 200 };

/* Sorted by rank. Starts as {0}, and owns its items with their texts. */
struct findings {
    Tidemark__V1__Finding **items;
    size_t count, capacity;
};

struct finding {
    const char *name, *summary, *cure;
    uint32_t rank;
    uint64_t variant;
};

/* If the list has a finding of that name and variant, this only adds the node to it. */
void findings_add(struct findings *list, const struct finding *f, const char *node);
/* Whether clients of the two nodes would see different data: the nodes belong to different
 * clusters, or run on copies of one directory. A fenced node does not count, because it accepts no
 * writes. */
bool findings_are_two_clusters(const Tidemark__V1__NodeStatusResponse *a,
                               const Tidemark__V1__NodeStatusResponse *b);
/* Adds what the nodes have found, and what only their status shows. */
void findings_merge(struct findings *list, Tidemark__V1__NodeStatusResponse *const *nodes,
                    size_t count);
void findings_deinit(struct findings *list);

#endif
