/* SPDX-License-Identifier: Apache-2.0 */
/* Maintains the replicated list of live lock leases, which fences the commands of nodes that have
 * lost their locks. */
#include "tsdb/state/leases.h"

#include "base/check.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "proto/lease_change.h"
#include "tsdb/apply/definitions.h"
#include "tsdb/state/db.h"
#include "tsdb/state/sections.h"

struct leases {
    unsigned references;
    size_t count;
    struct lease items[LEASES_MAX]; /* by rising id */
};

struct leases *leases_ref(struct leases *l)
{
    if (l != NULL) {
        l->references++;
    }
    return l;
}

void leases_unref(struct leases *l)
{
    if (l != NULL && --l->references == 0) {
        mem_free(l);
    }
}

static size_t count_of(const struct leases *l)
{
    return l != NULL ? l->count : 0;
}

bool leases_is_live(const struct leases *l, uint64_t id)
{
    for (size_t i = 0; i < count_of(l); i++) {
        if (l->items[i].id == id) {
            return true;
        }
    }
    return false;
}

/* --- changes --- */

/* Returns a copy of the current version with a private, writable copy of the leases. */
static struct version begin_version(struct tsdb *db)
{
    struct version next = versions_copy(&db->versions);
    struct leases *own =
        next.leases != NULL ? mem_dup(next.leases, sizeof *own) : mem_zalloc(sizeof *own);
    own->references = 1;
    leases_unref(next.leases);
    next.leases = own;
    return next;
}

static void add_lease(struct tsdb *db, struct lease lease)
{
    struct version next = begin_version(db);
    struct leases *l = next.leases;
    CHECK(l->count < LEASES_MAX);
    size_t at = l->count++;
    for (; at > 0 && l->items[at - 1].id > lease.id; at--) {
        l->items[at] = l->items[at - 1];
    }
    l->items[at] = lease;
    versions_put(&db->versions, next);
    sections_update(db);
}

/* Ends a lease, together with its write bans and hidden tables. Every lease ends through this
 * function. */
static void end_lease(struct tsdb *db, uint64_t id, uint64_t index)
{
    definitions_end_lease(db, id, index);
    struct version next = begin_version(db);
    struct leases *l = next.leases;
    size_t count = 0;
    for (size_t i = 0; i < l->count; i++) {
        if (l->items[i].id != id) {
            l->items[count++] = l->items[i];
        }
    }
    l->count = count;
    db->lease_ended_max = id > db->lease_ended_max ? id : db->lease_ended_max;
    versions_put(&db->versions, next);
    sections_update(db);
}

static enum err_code take_lease(struct tsdb *db, uint64_t node, uint64_t index, struct err *e)
{
    const struct leases *l = db->versions.current->leases;
    uint64_t earlier = 0;
    for (size_t i = 0; i < count_of(l); i++) {
        if (l->items[i].node == node) {
            earlier = l->items[i].id;
        }
    }
    if (leases_is_live(l, index)) {
        return err_set(e, ERR_INVALID, "one log entry may take only one lease");
    }
    if (earlier == 0 && count_of(l) == LEASES_MAX) {
        return err_set(e, ERR_FULL, "at most %d nodes may have a lease", LEASES_MAX);
    }
    if (earlier != 0) {
        end_lease(db, earlier, index);
    }
    add_lease(db, (struct lease){index, node});
    return ERR_OK;
}

enum err_code leases_apply(struct tsdb *db, struct bytes body, uint64_t index, struct err *e)
{
    struct lease_change change;
    enum err_code code = lease_change_read(body, &change, e);
    if (code != ERR_OK) {
        return code;
    }
    switch (change.action) {
    case LEASE_TAKE:
        return take_lease(db, change.node, index, e);
    case LEASE_END:
        end_lease(db, change.id, index);
        break;
    case LEASE_END_ALL:
        while (count_of(db->versions.current->leases) > 0) {
            end_lease(db, db->versions.current->leases->items[0].id, index);
        }
        /* Also covers leases whose entries were lost from the log. */
        definitions_end_lease(db, 0, index);
        db->lease_ended_max = index;
        break;
    }
    return ERR_OK;
}

bool leases_admit(struct tsdb *db, uint64_t id, uint64_t index)
{
    const struct leases *l = db->versions.current->leases;
    if (leases_is_live(l, id)) {
        return true;
    }
    /* Accept a lease whose LEASE_TAKE entry may be lost. Otherwise one lost record would cost every
     * later change of that node's lock holders. */
    bool may_be_lost = index <= db->gaps_until && id > db->lease_ended_max && id < index;
    if (may_be_lost && count_of(l) < LEASES_MAX && tsdb_cluster_version(db) >= CLUSTER_VERSION_3) {
        add_lease(db, (struct lease){.id = id});
    }
    return may_be_lost;
}

/* --- the manifest section --- */

void leases_encode(const struct tsdb *db, struct buf *out)
{
    const struct leases *l = db->versions.current->leases;
    for (size_t i = 0; i < count_of(l) && !db_is_weakened(db, TSDB_WEAKEN_STORED_LEASES); i++) {
        buf_put_varint(out, l->items[i].id);
        buf_put_u64(out, l->items[i].node);
    }
}

void leases_decode(struct tsdb *db, struct cursor *in)
{
    struct version next = begin_version(db);
    struct leases *l = next.leases;
    uint64_t before = 0;
    for (l->count = 0; in->size > 0 && !in->bad && l->count < LEASES_MAX; l->count++) {
        struct lease *lease = &l->items[l->count];
        lease->id = cursor_varint(in);
        lease->node = cursor_u64(in);
        in->bad |= lease->id <= before;
        before = lease->id;
    }
    versions_put(&db->versions, next);
}

/* --- any thread --- */

size_t tsdb_lease_list(struct tsdb *db, struct lease out[LEASES_MAX])
{
    struct version *v = versions_pin(&db->versions);
    size_t count = count_of(v->leases);
    for (size_t i = 0; i < count; i++) {
        out[i] = v->leases->items[i];
    }
    version_unpin(v);
    return count;
}

size_t tsdb_lease_count(struct tsdb *db)
{
    struct version *v = versions_pin(&db->versions);
    size_t count = count_of(v->leases);
    version_unpin(v);
    return count;
}

bool tsdb_lease_is_live(struct tsdb *db, uint64_t id)
{
    struct version *v = versions_pin(&db->versions);
    bool is_live = leases_is_live(v->leases, id);
    version_unpin(v);
    return is_live;
}
