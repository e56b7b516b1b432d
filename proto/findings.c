/* SPDX-License-Identifier: Apache-2.0 */
/* Merges and ranks the findings of a cluster's nodes. */
#include "proto/findings.h"

#include <stdio.h>
#include <string.h>

#include "base/err.h"
#include "base/hash.h"
#include "base/mem.h"
#include "proto/message.h"

static char *copy_text(const char *text)
{
    return mem_dup(text, strlen(text) + 1);
}

static const char *category_of(uint32_t rank)
{
    if (rank < FINDING_PROTECTION_OFF) {
        return rank < FINDING_UNAVAILABLE ? "data at risk" : "unavailable";
    }
    return rank < FINDING_OTHER ? "protection off" : "other";
}

static bool is_after(const Tidemark__V1__Finding *a, const struct finding *b)
{
    if (a->rank != b->rank) {
        return a->rank > b->rank;
    }
    int order = strcmp(a->name, b->name);
    return order != 0 ? order > 0 : a->variant > b->variant;
}

static Tidemark__V1__Finding *find_or_insert(struct findings *list, const struct finding *f)
{
    for (size_t i = 0; i < list->count; i++) {
        if (list->items[i]->variant == f->variant && strcmp(list->items[i]->name, f->name) == 0) {
            return list->items[i];
        }
    }
    Tidemark__V1__Finding *item = mem_alloc(sizeof *item);
    tidemark__v1__finding__init(item);
    item->name = copy_text(f->name);
    item->summary = copy_text(f->summary);
    item->cure = copy_text(f->cure);
    item->rank = f->rank;
    item->category = message_text(category_of(f->rank));
    item->variant = f->variant;
    list->items = mem_grow((void *)list->items, &list->capacity, list->count + 1,
                           sizeof(Tidemark__V1__Finding *));
    size_t at = list->count++;
    for (; at > 0 && is_after(list->items[at - 1], f); at--) {
        list->items[at] = list->items[at - 1];
    }
    list->items[at] = item;
    return item;
}

void findings_add(struct findings *list, const struct finding *f, const char *node)
{
    Tidemark__V1__Finding *item = find_or_insert(list, f);
    for (size_t i = 0; i < item->n_nodes; i++) {
        if (strcmp(item->nodes[i], node) == 0) {
            return;
        }
    }
    char **nodes = mem_array(item->n_nodes + 1, sizeof *nodes);
    size_t at = item->n_nodes++;
    for (size_t i = 0; i < at; i++) {
        nodes[i] = item->nodes[i];
    }
    /* Sorted names make the list the same, whichever node was asked. */
    for (; at > 0 && strcmp(nodes[at - 1], node) > 0; at--) {
        nodes[at] = nodes[at - 1];
    }
    nodes[at] = copy_text(node);
    mem_free((void *)item->nodes);
    item->nodes = nodes;
    if (at == 0) {
        mem_free(item->summary);
        item->summary = copy_text(f->summary);
    }
}

static bool is_fenced(const Tidemark__V1__NodeStatusResponse *n)
{
    return n->role == TIDEMARK__V1__ROLE__ROLE_FENCED;
}

/* A fenced node lists the survivors under their old ids, which never respond. */
static bool has_survived(const char *name, Tidemark__V1__NodeStatusResponse *const *nodes,
                         size_t count)
{
    bool has_fence = false;
    bool responds = false;
    for (size_t i = 0; i < count; i++) {
        const Tidemark__V1__NodeStatusResponse *n = nodes[i];
        has_fence = has_fence || is_fenced(n);
        responds = responds || (n->examined && n->self != NULL && strcmp(n->self->name, name) == 0);
    }
    return has_fence && responds;
}

static void add_reported(struct findings *list, const Tidemark__V1__NodeStatusResponse *n)
{
    for (size_t i = 0; i < n->n_findings; i++) {
        const Tidemark__V1__Finding *f = n->findings[i];
        if (is_fenced(n) && f->rank >= FINDING_UNAVAILABLE) {
            continue; /* a replaced cluster needs no leader, peers or protections */
        }
        for (size_t k = 0; k < f->n_nodes; k++) {
            findings_add(list, &(struct finding){f->name, f->summary, f->cure, f->rank, f->variant},
                         f->nodes[k]);
        }
    }
}

/* A node that hangs keeps its connections, so no health check finds it down. */
static void add_silence(struct findings *list, const Tidemark__V1__NodeStatusResponse *n)
{
    enum { RANK_DOWN = 230, RANK_NOT_EXAMINED = 280, RANK_REPLICA_DOWN = 330 };
    char summary[ERR_TEXT_SIZE];
    struct finding f = {"TidemarkNotExamined", summary,
                        "The node is starting, cannot check a login yet, or runs a release before "
                        "0.6.0. Run \"tidemark status\".",
                        RANK_NOT_EXAMINED, 0};
    bool is_down = n->role == TIDEMARK__V1__ROLE__ROLE_UNREACHABLE;
    if (is_down) {
        f.name = n->self->read_replica ? "TidemarkReadReplicaDown" : "TidemarkDown";
        f.rank = n->self->read_replica ? RANK_REPLICA_DOWN : RANK_DOWN;
        f.cure =
            "The node hangs, or its link is slow. Check its process, its disk and its network.";
    }
    (void)snprintf(summary, sizeof summary, "%s %s", n->self->name,
                   is_down ? "cannot be reached" : "has not reported its health checks");
    findings_add(list, &f, n->self->name);
}

static bool tells_its_cluster(const Tidemark__V1__NodeStatusResponse *n)
{
    return n->self != NULL && n->cluster_id != 0 && !is_fenced(n) &&
           n->role != TIDEMARK__V1__ROLE__ROLE_UNREACHABLE;
}

bool findings_are_two_clusters(const Tidemark__V1__NodeStatusResponse *a,
                               const Tidemark__V1__NodeStatusResponse *b)
{
    if (!tells_its_cluster(a) || !tells_its_cluster(b)) {
        return false;
    }
    return a->cluster_id != b->cluster_id ||
           (a->self->id == b->self->id &&
            strcmp(a->self->client_address, b->self->client_address) != 0);
}

static void add_stranger(struct findings *list, const char *name, const char *other)
{
    char summary[ERR_TEXT_SIZE];
    (void)snprintf(summary, sizeof summary, "%s belongs to another cluster than %s", name, other);
    findings_add(list,
                 &(struct finding){"TidemarkTwoClusters", summary,
                                   "Clients with these endpoints may write to both clusters. "
                                   "Correct the endpoints, or stop the nodes of the old cluster.",
                                   FINDING_DATA_AT_RISK + 1, 0},
                 name);
}

void findings_merge(struct findings *list, Tidemark__V1__NodeStatusResponse *const *nodes,
                    size_t count)
{
    const Tidemark__V1__NodeStatusResponse *first = NULL;
    for (size_t i = 0; i < count; i++) {
        add_reported(list, nodes[i]);
    }
    for (size_t i = 0; i < count; i++) {
        const Tidemark__V1__NodeStatusResponse *n = nodes[i];
        if (n->self == NULL) {
            continue;
        }
        if (!n->examined && !has_survived(n->self->name, nodes, count)) {
            add_silence(list, n);
        }
        if (n->security_warning[0] != '\0') {
            findings_add(list,
                         &(struct finding){"TidemarkSecurityWarning", n->security_warning,
                                           "See docs/security.md.", FINDING_OTHER + 1,
                                           hash64(bytes_str(n->security_warning))},
                         n->self->name);
        }
        if (first == NULL && tells_its_cluster(n)) {
            first = n;
        } else if (first != NULL && findings_are_two_clusters(first, n)) {
            add_stranger(list, n->self->name, first->self->name);
        }
    }
}

void findings_deinit(struct findings *list)
{
    for (size_t i = 0; i < list->count; i++) {
        Tidemark__V1__Finding *f = list->items[i];
        for (size_t k = 0; k < f->n_nodes; k++) {
            mem_free(f->nodes[k]);
        }
        mem_free((void *)f->nodes);
        mem_free(f->name);
        mem_free(f->summary);
        mem_free(f->cure);
        mem_free(f);
    }
    mem_free((void *)list->items);
    *list = (struct findings){0};
}
