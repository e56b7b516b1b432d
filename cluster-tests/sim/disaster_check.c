/* SPDX-License-Identifier: Apache-2.0 */
/* The writers of a disaster, and what must hold for their rows. */
#include <inttypes.h>
#include <string.h>

#include "node/member/member_internal.h"
#include "proto/table_steps.h"
#include "sim/disaster_internal.h"
#include "tsdb/state/db.h"

static size_t find_cluster(const struct disaster *d, uint64_t id)
{
    size_t i = 0;
    while (i < d->cluster_count && d->clusters[i].id != id) {
        i++;
    }
    return i;
}

static size_t cluster_of(const struct node *n)
{
    return find_cluster(n->world->disaster, member_hard(n->member)->cluster_id);
}

static const struct table *find_sequence(const struct node *n)
{
    const struct tsdb *db = member_tsdb(n->member);
    const struct catalog *c = db != NULL ? db->versions.current->catalog : NULL;
    for (size_t i = 0; c != NULL && i < catalog_table_count(c); i++) {
        if (table_is_sequence(catalog_table(c, i))) {
            return catalog_table(c, i);
        }
    }
    return NULL;
}

/* --- writing --- */

static void on_written(struct member_request *r, const struct member_reply *reply)
{
    struct disaster_node *dn = (struct disaster_node *)r;
    struct disaster *d = dn->node->world->disaster;
    dn->is_writing = false;
    if (reply->code != ERR_OK || dn->row == NULL) {
        return;
    }
    *dn->row = (struct disaster_row){cluster_of(dn->node), reply->index,
                                     dn->is_survivor ? d->seed_requests : 0};
    if (dn->met_cluster > dn->row->cluster) {
        world_fail(d->world, "%s has met the new cluster, and acknowledges for the old one",
                   dn->node->name);
    }
    d->counts->new_writes += dn->row->cluster > 0 ? 1 : 0;
    d->counts->late_writes += dn->row->cluster + 1 < d->cluster_count ? 1 : 0;
}

void disaster_write(struct disaster_node *dn)
{
    struct world *w = dn->node->world;
    struct disaster *d = w->disaster;
    if (dn->is_writing || d->row_count == DISASTER_ROWS_MAX) {
        return;
    }
    const struct table *t = find_sequence(dn->node);
    struct buf body = {0};
    dn->row = t != NULL && random_chance(&w->random, 1, 5) ? NULL : &d->rows[d->row_count];
    if (dn->row != NULL) {
        numbered_row_put(&body, d->row_count++);
    } else if (t != NULL) {
        table_control_put(&body, &(struct table_control){.database = bytes_str(t->database),
                                                         .table = bytes_str(t->name),
                                                         .action = CONTROL_DRAW,
                                                         .table_id = t->id,
                                                         .table_version = t->version,
                                                         .count = 1});
    }
    dn->is_writing = true;
    dn->request = (struct member_request){.done = on_written};
    member_propose(
        dn->node->member,
        &(struct command){.kind = dn->row != NULL ? COMMAND_WRITE : COMMAND_TABLE_CONTROL,
                          .body = buf_bytes(&body)},
        &dn->request);
    buf_deinit(&body);
}

/* --- at every step --- */

static bool has_later_link(const struct node *n, const struct peer_hello *hello)
{
    for (size_t i = 0; i < n->world->node_count; i++) {
        const struct link *l = &n->links[i];
        if (l->announced && l->hello.directory_id == hello->directory_id &&
            l->hello.start_counter > hello->start_counter) {
            return true;
        }
    }
    return false;
}

bool disaster_note_hello(struct node *n, const struct peer_hello *hello)
{
    struct disaster *d = n->world->disaster;
    if (d == NULL || member_is_ending(n->member)) {
        return true;
    }
    size_t cluster = find_cluster(d, hello->cluster_id);
    if (cluster < d->cluster_count && cluster > d->nodes[n->number].met_cluster) {
        d->nodes[n->number].met_cluster = cluster;
    }
    return !d->drops_older_hellos || !has_later_link(n, hello);
}

static void note_sequence(struct disaster_cluster *c, const struct node *n)
{
    const struct table *t = find_sequence(n);
    if (t != NULL) {
        int64_t value = counters_get(member_tsdb(n->member)->versions.current->counters, t).value;
        c->value_first = value < c->value_first ? value : c->value_first;
        c->value_last = value > c->value_last ? value : c->value_last;
    }
}

void disaster_check_node(struct disaster_node *dn)
{
    struct node *n = dn->node;
    struct disaster *d = n->world->disaster;
    const struct member *m = n->member;
    size_t cluster = cluster_of(n);
    if (member_hard(m)->cluster_id == 0) {
        return;
    }
    if (d->needs_no_recovery && (cluster > 0 || member_is_fenced(m))) {
        world_fail(d->world, "%s has lost a healthy cluster that could be reached", n->name);
    }
    if (cluster == d->cluster_count_max) {
        world_fail(d->world, "%s has started a second successor", n->name);
    }
    if (cluster == d->cluster_count) {
        d->clusters[d->cluster_count++] =
            (struct disaster_cluster){member_hard(m)->cluster_id, INT64_MAX, 0};
    }
    if (dn->met_cluster > cluster && member_is_active(m)) {
        world_fail(d->world, "%s has met the new cluster, and takes part in the old one", n->name);
    }
    if (cluster == 0 && m->state == MEMBER_STANDALONE) {
        world_fail(d->world, "%s commits alone under the old cluster's id", n->name);
    }
    if (cluster + 1 == d->cluster_count && member_alone_is_disputed(m)) {
        world_fail(d->world, "another cluster blocks the writes of %s", n->name);
    }
    if (cluster == 0 && m->replica != NULL) {
        struct replica_status s = replica_status(m->replica);
        uint64_t index = s.commit_index < s.durable_index ? s.commit_index : s.durable_index;
        dn->stored_index = index > dn->stored_index ? index : dn->stored_index;
    }
    note_sequence(&d->clusters[cluster], n);
}

/* --- at the end --- */

static void check_survivor(const struct disaster *d, const struct node *n)
{
    bool has[DISASTER_ROWS_MAX] = {0};
    numbered_rows_mark(n, has);
    for (size_t i = 0; i < d->row_count; i++) {
        const struct disaster_row *r = &d->rows[i];
        if (r->index == 0 || has[i]) {
            continue;
        }
        if (r->cluster + 1 == d->cluster_count) {
            world_fail(d->world, "%s lacks row %zu, which the new cluster has acknowledged",
                       n->name, i);
        }
        if (r->seed_requests == d->seed_requests) {
            world_fail(d->world,
                       "%s lacks row %zu, which a survivor acknowledged during the recovery",
                       n->name, i);
        }
        if (r->cluster == 0 && r->index <= d->inherited_index) {
            world_fail(d->world, "%s lacks row %zu, which a survivor had stored", n->name, i);
        }
    }
}

void disaster_check_rows(struct disaster *d)
{
    bool has[DISASTER_ROWS_MAX] = {0};
    for (size_t i = 0; i < d->world->node_count; i++) {
        if (d->nodes[i].is_survivor) {
            check_survivor(d, d->nodes[i].node);
        } else if (!d->nodes[i].is_stranger) {
            numbered_rows_mark(d->nodes[i].node, has);
            d->counts->fenced++;
        }
    }
    for (size_t i = 0; i < d->row_count && !d->was_wiped; i++) {
        if (d->rows[i].index != 0 && d->rows[i].cluster + 2 == d->cluster_count && !has[i]) {
            world_fail(d->world, "no fenced node has row %zu, which their cluster has acknowledged",
                       i);
        }
    }
    for (size_t i = 1; i < d->cluster_count; i++) {
        if (d->clusters[i].value_first < d->clusters[i - 1].value_last) {
            world_fail(d->world, "two clusters issue the value %" PRId64,
                       d->clusters[i - 1].value_last);
        }
    }
}
