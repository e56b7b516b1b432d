/* SPDX-License-Identifier: Apache-2.0 */
/* The locks of session_node.h: a real lock table and real leases, in one thread.
 *
 * When a request must wait, the node calls while_waiting() once. That may run statements of other
 * sessions, which may wait in turn. If the request still waits afterwards, its time passes: it ends
 * with its lock_timeout if it has one, and otherwise with 57014. */
#ifndef TIDEMARK_SQL_TEST_SESSION_LOCKS_H
#define TIDEMARK_SQL_TEST_SESSION_LOCKS_H

#include "locks/lock_list.h"
#include "sql/locks/sql_lock_backend.h"
#include "sql/test/session_node.h"

static void session_lock_answer(void *context, const struct lock_answer *answer)
{
    (void)context;
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): the token is the address of the link */
    struct session_link *link = (struct session_link *)(uintptr_t)answer->token;
    link->call->response = answer->response;
    for (size_t i = 0; i < answer->granted_count; i++) {
        link->call->request.granted[i] = answer->granted[i];
    }
    link->call = NULL;
}

static void session_node_take_lease(struct session_node *n)
{
    struct buf body = {0};
    lease_change_put(&body, &(struct lease_change){.action = LEASE_TAKE, .node = 1});
    EXPECT_OK(apply_body(&n->store, COMMAND_LEASE, buf_bytes(&body)));
    buf_deinit(&body);
    n->lease = n->store.index;
    n->locks = lock_table_open(&(struct lock_table_options){.answer = session_lock_answer});
    lock_table_raise_floor(n->locks, n->lease);
}

static enum err_code session_lock_acquire(void *self, struct sql_lock_call *call, struct err *e)
{
    struct session_link *link = self;
    struct session_node *n = link->node;
    n->lock_request_count++;
    do {
        if (call->lease != 0 && call->lease != n->lease) {
            return err_set(e, ERR_FENCED, "the lease is lost");
        }
        if (n->lease == 0) {
            session_node_take_lease(n);
        }
        const struct lock_owner owner = {n->lease, link->number};
        void (*meanwhile)(void *context) = n->while_waiting;
        link->call = call;
        lock_table_acquire(n->locks, owner, (uintptr_t)link, &call->request);
        if (link->call != NULL && meanwhile != NULL) {
            n->while_waiting = NULL;
            meanwhile(n->context);
        }
        if (link->call == NULL) {
            call->lease = owner.lease;
            return ERR_OK;
        }
        link->call = NULL;
        if (n->lease == owner.lease) {
            lock_table_cancel(n->locks, owner);
            break;
        }
    } while (true);
    const char *interruption = sql_session_interruption(link->session);
    if (interruption == NULL && call->timeout_ms > 0) {
        n->monotonic_ms += call->timeout_ms;
        return err_set(e, ERR_DEADLINE, "timeout");
    }
    return err_set(e, ERR_CANCELLED, "%s",
                   interruption != NULL ? interruption : "the statement would wait for ever");
}

static void session_lock_release(void *self, uint64_t lease, const struct lock *locks, size_t count)
{
    const struct session_link *link = self;
    for (size_t i = 0; i < count && lease == link->node->lease; i++) {
        lock_table_release(link->node->locks, (struct lock_owner){lease, link->number}, locks[i],
                           link->index_written);
    }
}

static void session_lock_use_lease(void *self, uint64_t lease, bool binds_session,
                                   bool blocks_others)
{
    (void)blocks_others;
    struct session_link *link = self;
    link->lease = lease;
    link->is_bound = binds_session;
}

static bool session_lock_has_lease(void *self, uint64_t lease)
{
    return node_of(self)->lease == lease;
}

static void session_lock_give_up_lease(void *self, uint64_t lease)
{
    if (node_of(self)->lease == lease) {
        session_node_end_lease(node_of(self));
    }
}

static void session_lock_add_row(void *list, const struct lock_listing *l)
{
    lock_list_add(list,
                  &(struct lock_row){l->lock, l->granted, true, l->owner.session, bytes_str("n1")});
}

static enum err_code session_lock_list(void *self, struct buf *out, struct err *e)
{
    (void)e;
    lock_list_begin(out);
    if (node_of(self)->locks != NULL) {
        lock_table_list(node_of(self)->locks, session_lock_add_row, out);
    }
    return ERR_OK;
}

static const struct sql_lock_backend session_lock_backend = {
    .acquire = session_lock_acquire,
    .release = session_lock_release,
    .use_lease = session_lock_use_lease,
    .has_lease = session_lock_has_lease,
    .give_up_lease = session_lock_give_up_lease,
    .list = session_lock_list,
};

#endif
