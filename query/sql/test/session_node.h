/* SPDX-License-Identifier: Apache-2.0 */
/* The node of session_fixture.h: a tsdb on a fake disk, and the calls of a backend on it. */
#ifndef TIDEMARK_SQL_TEST_SESSION_NODE_H
#define TIDEMARK_SQL_TEST_SESSION_NODE_H

#include "locks/lock_table.h"
#include "proto/lease_change.h"
#include "sql/core/sql_spill_space.h"
#include "sql/session/sql_session.h"
#include "tsdb/access/access.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/test/fixture.h"
#include "tsdb/vacuum/vacuum.h"

struct session_node {
    struct fixture store;
    struct sql_memory_pool pool;
    struct sql_spill_space spill;
    int64_t now_ns;
    uint64_t monotonic_ms;
    uint64_t tick_ms;     /* added to monotonic_ms by each reading */
    size_t barrier_count; /* pins that were not stale */
    size_t proposal_count;
    size_t pinned_count;      /* views that are pinned now */
    enum err_code failure;    /* of the next proposal, which then has no effect */
    struct catalog *lagging;  /* owned; what catalog() returns until the next barrier */
    const char *external_dir; /* of sessions that connect later; may be NULL */
    const struct sql_helpers *helpers;
    atomic_size_t offer_count; /* of cores, by statements */
    struct buf status;         /* the answer of cluster_status() */
    bool cut_off;
    struct sql_activities *activities;      /* borrowed, for later connections; may be NULL */
    void (*before_proposal)(void *context); /* called once; may be NULL */
    void *context;

    /* See session_locks.h. */
    struct lock_table *locks; /* NULL until the first request */
    uint64_t lease;           /* 0: none */
    size_t lock_request_count;
    void (*while_waiting)(void *context); /* called once, when a request waits; may be NULL */
    uint32_t session_count;
};

/* What the node knows of one session: the 'self' of its backend. */
struct session_link {
    struct session_node *node;
    struct sql_session *session;
    uint32_t number; /* from 1; also its process id */
    uint64_t lease;  /* that its commands name */
    bool is_bound;   /* a real node would close the connection when that lease is lost */
    uint64_t index_written;
    struct sql_lock_call *call; /* without an answer */
};

static struct session_node *node_of(void *self)
{
    return ((struct session_link *)self)->node;
}

/* As a new leader does. All locks are lost. */
UNUSED_OK static void session_node_end_lease(struct session_node *n)
{
    struct buf body = {0};
    lease_change_put(&body, &(struct lease_change){.action = LEASE_END_ALL});
    EXPECT_OK(apply_body(&n->store, COMMAND_LEASE, buf_bytes(&body)));
    buf_deinit(&body);
    lock_table_close(n->locks);
    n->locks = NULL;
    n->lease = 0;
}

static int64_t session_node_now(void *self)
{
    return node_of(self)->now_ns;
}

static uint64_t session_node_monotonic(void *self)
{
    struct session_node *n = node_of(self);
    return n->monotonic_ms += n->tick_ms;
}

/* Meanwhile a node takes the checkpoints of a vacuum. */
static void session_node_offer_core(void *self)
{
    node_of(self)->offer_count++;
}

static void session_node_pause(void *self, uint64_t ms)
{
    struct session_node *n = node_of(self);
    n->monotonic_ms += ms;
    if (tsdb_vacuum_is_running(n->store.db)) {
        EXPECT_OK(checkpoint(&n->store, NULL));
    }
}

static struct catalog *session_node_catalog(void *self)
{
    struct session_node *n = node_of(self);
    return n->lagging != NULL ? catalog_ref(n->lagging) : tsdb_catalog(n->store.db);
}

static struct settings *session_node_settings(void *self)
{
    return tsdb_settings(node_of(self)->store.db);
}

static struct access *session_node_access(void *self, const struct access *known)
{
    struct access *a = tsdb_access(node_of(self)->store.db);
    if (a == known) {
        access_unref(a);
        return NULL;
    }
    return a;
}

/* The session logs in as the user of its parameters, if there is such a user. */
static struct actor session_node_actor(struct session_node *n,
                                       const struct sql_startup_parameter *parameters, size_t count)
{
    struct actor actor = {0};
    struct access *a = tsdb_access(n->store.db);
    for (size_t i = 0; i < count; i++) {
        const struct access_user *u = access_find_user(a, bytes_str(parameters[i].value));
        actor.user = u != NULL && strcmp(parameters[i].name, "user") == 0 ? u->id : actor.user;
    }
    access_unref(a);
    return actor;
}

static enum err_code session_node_pin(void *self, bool stale, struct tsdb_view **out, struct err *e)
{
    struct session_node *n = node_of(self);
    (void)e;
    n->barrier_count += stale ? 0 : 1;
    n->pinned_count++;
    catalog_unref(n->lagging);
    n->lagging = NULL;
    *out = tsdb_view_pin(n->store.db);
    return ERR_OK;
}

static enum err_code session_node_pin_at(void *self, uint64_t index, struct tsdb_view **out,
                                         struct err *e)
{
    EXPECT(index <= node_of(self)->store.index);
    return session_node_pin(self, true, out, e);
}

static void session_node_unpin(void *self, struct tsdb_view *view)
{
    node_of(self)->pinned_count--;
    tsdb_view_unpin(view);
}

static enum err_code session_node_result(struct session_node *n, enum err_code code, struct err *e)
{
    return code == ERR_OK
               ? code
               : err_set_caused(e, code, n->store.result.cause, "%s", n->store.result.text);
}

static enum err_code session_node_propose(void *self, enum command_kind kind, struct bytes body,
                                          struct tsdb_result *out, struct err *e)
{
    struct session_node *n = node_of(self);
    void (*before)(void *context) = n->before_proposal;
    n->before_proposal = NULL;
    if (before != NULL) {
        before(n->context);
    }
    enum err_code code = n->failure;
    n->failure = ERR_OK;
    n->proposal_count++;
    struct session_link *link = self;
    if (code == ERR_UNKNOWN_OUTCOME && link->lease != 0) {
        session_node_end_lease(n);
    }
    if (code != ERR_OK) {
        return err_set(e, code, "injected");
    }
    code = apply_command_of(&n->store,
                            (struct command){.kind = kind, .body = body, .lease = link->lease});
    link->index_written = code == ERR_OK ? n->store.index : link->index_written;
    *out = n->store.result;
    return session_node_result(n, code, e);
}

static enum err_code session_node_set(void *self, const char *name, const char *value,
                                      struct buf *note, struct err *e)
{
    struct session_node *n = node_of(self);
    (void)note;
    return session_node_result(n, set_setting(&n->store, name, value), e);
}

static enum err_code session_node_checkpoint(void *self, struct err *e)
{
    struct session_node *n = node_of(self);
    return session_node_result(n, checkpoint(&n->store, NULL), e);
}

static enum err_code session_node_status(void *self, struct buf *answer, struct err *e)
{
    (void)e;
    buf_put_bytes(answer, buf_bytes(&node_of(self)->status));
    return ERR_OK;
}

static bool session_node_is_cut_off(void *self)
{
    return node_of(self)->cut_off;
}

/* An older version serves only to make the data for a test of its conversion. */
UNUSED_OK static void session_node_open_at(struct session_node *n, uint32_t cluster_version)
{
    *n = (struct session_node){.store = fixture_open(false),
                               .pool = {.limit = SIZE_MAX},
                               .now_ns = INT64_C(1704164645000000000)};
    n->spill = (struct sql_spill_space){.io = n->store.io, .dir = "spill", .size_max = UINT64_MAX};
    EXPECT_OK(raise_cluster_version(&n->store, cluster_version));
}

UNUSED_OK static void session_node_open(struct session_node *n)
{
    session_node_open_at(n, CLUSTER_VERSION_MAX);
}

UNUSED_OK static void session_node_close(struct session_node *n)
{
    EXPECT_UINT(n->pinned_count, 0);
    EXPECT_UINT(atomic_load(&n->pool.used), 0);
    EXPECT_UINT(atomic_load(&n->spill.used), 0);
    EXPECT_UINT(n->locks != NULL ? lock_table_stats(n->locks).held_count : 0, 0);
    lock_table_close(n->locks);
    catalog_unref(n->lagging);
    buf_deinit(&n->status);
    fixture_close(&n->store);
}

#endif
