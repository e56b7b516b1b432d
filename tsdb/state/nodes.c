/* SPDX-License-Identifier: Apache-2.0 */
/* Applies the commands that record node starts, node removals and the forming of the cluster, and
 * encodes the node list. */
#include "tsdb/state/nodes.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire_message.h"

void nodes_deinit(struct nodes *n)
{
    mem_free(n->items);
    *n = (struct nodes){0};
}

/* Returns whether the id is in the list. *place gets its index, or the index at which to insert
 * it. */
static bool find(const struct nodes *n, uint64_t directory_id, size_t *place)
{
    for (*place = 0; *place < n->count; (*place)++) {
        if (n->items[*place].directory_id >= directory_id) {
            return n->items[*place].directory_id == directory_id;
        }
    }
    return false;
}

const struct tsdb_node *nodes_find(const struct nodes *n, uint64_t directory_id)
{
    size_t place = 0;
    return find(n, directory_id, &place) ? &n->items[place] : NULL;
}

static struct tsdb_node *insert(struct nodes *n, size_t place, uint64_t directory_id)
{
    n->items = mem_grow(n->items, &n->capacity, n->count + 1, sizeof *n->items);
    memmove(n->items + place + 1, n->items + place, (n->count - place) * sizeof *n->items);
    n->count++;
    n->items[place] = (struct tsdb_node){.directory_id = directory_id};
    return &n->items[place];
}

struct removals {
    size_t count;
    size_t first; /* index of the node that was removed first, if count > 0 */
    uint64_t last;
};

static struct removals find_removals(const struct nodes *n)
{
    struct removals r = {0};
    CHECK(n->items != NULL || n->count == 0);
    for (size_t i = 0; i < n->count; i++) {
        uint64_t removed = n->items[i].removed;
        if (removed == 0) {
            continue;
        }
        if (r.count == 0 || removed < n->items[r.first].removed) {
            r.first = i;
        }
        r.last = removed > r.last ? removed : r.last;
        r.count++;
    }
    return r;
}

enum err_code nodes_read_start(struct bytes request, struct tsdb_node *out, struct err *e)
{
    *out = (struct tsdb_node){0};
    const struct wire_target fields[] = {
        wire_to_fixed64(PB_NODE_START_DIRECTORY_ID, &out->directory_id),
        wire_to_uint(PB_NODE_START_START_COUNTER, &out->start_counter),
        wire_to_fixed64(PB_NODE_START_NONCE, &out->nonce),
        wire_to_str(PB_NODE_START_NAME, out->name, sizeof out->name),
        wire_to_str(PB_NODE_START_PEER_ADDRESS, out->peer_address, sizeof out->peer_address),
        wire_to_str(PB_NODE_START_CLIENT_ADDRESS, out->client_address, sizeof out->client_address),
    };
    if (!WIRE_READ(request, fields) || out->directory_id == 0 || out->start_counter == 0) {
        return err_set(e, ERR_INVALID, "the start of a node is malformed");
    }
    return ERR_OK;
}

/* Refuses the start of a removed node, and a start that shows a rolled-back data directory. */
static enum err_code check_start(const struct tsdb_node *known, const struct tsdb_node *start,
                                 struct err *e)
{
    if (known->removed != 0) {
        return err_set(e, ERR_STATE, "directory %016" PRIx64 " was removed from the cluster",
                       start->directory_id);
    }
    if (start->start_counter < known->start_counter ||
        (start->start_counter == known->start_counter && start->nonce != known->nonce)) {
        return err_set(e, ERR_STATE,
                       "directory %016" PRIx64 " is rolled back: its start %" PRIu64
                       " with nonce %016" PRIx64 " is known, this is start %" PRIu64
                       " with nonce %016" PRIx64,
                       start->directory_id, known->start_counter, known->nonce,
                       start->start_counter, start->nonce);
    }
    return ERR_OK;
}

enum err_code nodes_start(struct nodes *n, struct bytes request, struct err *e)
{
    struct tsdb_node start;
    enum err_code code = nodes_read_start(request, &start, e);
    if (code != ERR_OK) {
        return code;
    }
    size_t place = 0;
    struct tsdb_node *node = NULL;
    if (find(n, start.directory_id, &place)) {
        node = &n->items[place];
        code = check_start(node, &start, e);
        if (code != ERR_OK) {
            return code;
        }
    } else if (n->count - find_removals(n).count >= LIMIT_NODES_MAX) {
        return err_set(e, ERR_FULL, "the cluster knows %d nodes, no more are allowed: remove one",
                       LIMIT_NODES_MAX);
    } else {
        node = insert(n, place, start.directory_id);
    }
    *node = start;
    return ERR_OK;
}

/* Drops the record of a long-removed node. If that node returns, it gets no votes, because its log
 * lacks all later removals, which a majority has stored (safety-rules.md B3). */
static void forget(struct nodes *n, size_t place)
{
    CHECK(place < n->count);
    n->count--;
    memmove(n->items + place, n->items + place + 1, (n->count - place) * sizeof *n->items);
}

enum err_code nodes_read_removal(struct bytes request, uint64_t *directory_id, struct err *e)
{
    *directory_id = 0;
    return !wire_read_one(request, wire_to_fixed64(PB_NODE_REMOVED_DIRECTORY_ID, directory_id)) ||
                   *directory_id == 0
               ? err_set(e, ERR_INVALID, "the removal of a node is malformed")
               : ERR_OK;
}

enum err_code nodes_remove(struct nodes *n, struct bytes request, struct err *e)
{
    uint64_t id = 0;
    enum err_code code = nodes_read_removal(request, &id, e);
    if (code != ERR_OK) {
        return code;
    }
    const struct tsdb_node *known = nodes_find(n, id);
    if (known != NULL && known->removed != 0) {
        return ERR_OK; /* the removal is already recorded */
    }
    struct removals r = find_removals(n);
    if (r.count >= LIMIT_REMOVED_NODES_MAX) {
        forget(n, r.first);
    }
    size_t place = 0;
    struct tsdb_node *node = find(n, id, &place) ? &n->items[place] : insert(n, place, id);
    CHECK(node != NULL);
    *node = (struct tsdb_node){.directory_id = id, .removed = r.last + 1};
    return ERR_OK;
}

enum err_code nodes_form(struct nodes *n, struct bytes request, struct err *e)
{
    uint64_t id = 0;
    if (!wire_read_one(request, wire_to_fixed64(PB_CLUSTER_FORMED_CLUSTER_ID, &id)) || id == 0) {
        return err_set(e, ERR_INVALID, "the forming of the cluster is malformed");
    }
    if (n->formed && n->cluster_id != id) {
        return err_set(e, ERR_STATE,
                       "the cluster was formed as %016" PRIx64 ", it can't be %016" PRIx64,
                       n->cluster_id, id);
    }
    n->formed = true;
    n->cluster_id = id;
    return ERR_OK;
}

void nodes_encode(const struct nodes *n, struct buf *out)
{
    buf_put_u8(out, n->formed ? 1 : 0);
    buf_put_u64(out, n->cluster_id);
    buf_put_varint(out, n->count);
    for (size_t i = 0; i < n->count; i++) {
        const struct tsdb_node *x = &n->items[i];
        buf_put_u64(out, x->directory_id);
        buf_put_varint(out, x->removed);
        buf_put_varint(out, x->start_counter);
        buf_put_u64(out, x->nonce);
        buf_put_str(out, x->name);
        buf_put_str(out, x->peer_address);
        buf_put_str(out, x->client_address);
    }
}

static void decode_node(struct cursor *in, struct nodes *n)
{
    uint64_t id = cursor_u64(in);
    size_t place = 0;
    if (in->bad || id == 0 || find(n, id, &place) || place != n->count) {
        in->bad = true;
        return;
    }
    struct tsdb_node *x = insert(n, place, id);
    x->removed = cursor_varint(in);
    x->start_counter = cursor_varint(in);
    x->nonce = cursor_u64(in);
    cursor_str(in, x->name, sizeof x->name);
    cursor_str(in, x->peer_address, sizeof x->peer_address);
    cursor_str(in, x->client_address, sizeof x->client_address);
}

enum err_code nodes_decode(struct cursor *in, struct nodes *n, struct err *e)
{
    *n = (struct nodes){0};
    uint8_t formed = cursor_u8(in);
    n->cluster_id = cursor_u64(in);
    uint64_t count = cursor_varint(in);
    in->bad = in->bad || formed > 1 || count > LIMIT_NODES_MAX + LIMIT_REMOVED_NODES_MAX;
    n->formed = formed == 1;
    for (uint64_t i = 0; i < count && !in->bad; i++) {
        decode_node(in, n);
    }
    if (in->bad) {
        nodes_deinit(n);
        return err_set(e, ERR_CORRUPT, "the known nodes are cut short or malformed");
    }
    return ERR_OK;
}
