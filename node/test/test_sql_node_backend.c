/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sql/sql_node_backend.h"

#include <inttypes.h>

#include "base/mem.h"
#include "io/io_posix.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/tidemark/v1/admin.pb-c.h"
#include "proto/wire.h"
#include "testkit/test.h"

/* A node that answers each attempt with the next letter of a script, and repeats the last:
 *
 *   a  applied    r  refused when applied    s  the session is unknown
 *   u  no leader  ?  unknown outcome         n  refused before the log: no disk space
 *   f  refused when applied: the lease has ended          b  tiering is blocked by the store
 *   l  the node lags
 *
 * Each pause counts as a second. */
struct fixture {
    const char *script;
    bool standalone;
    const char *interruption;
    uint64_t sessions;
    uint64_t voter_applied; /* grows with each status */
    struct buf trace;       /* the attempts */
    struct sql_id_pool ids;
    struct sql_node_backend backend;
    struct sql_backend calls;
    struct err err;
};

static void put_member(struct buf *b, const char *kind, unsigned role, uint64_t applied_index)
{
    size_t node = wire_begin(b, PB_CLUSTER_STATUS_RESPONSE_NODES);
    size_t member = wire_begin(b, PB_NODE_STATUS_RESPONSE_SELF);
    wire_put_str(b, PB_MEMBER_KIND, kind);
    wire_end(b, member);
    wire_put_uint(b, PB_NODE_STATUS_RESPONSE_ROLE, role);
    wire_put_uint(b, PB_NODE_STATUS_RESPONSE_APPLIED_INDEX, applied_index);
    wire_end(b, node);
}

static enum err_code code_of(char answer)
{
    switch (answer) {
    case 'a':
        return ERR_OK;
    case 'r':
        return ERR_EXISTS;
    case 'f':
        return ERR_FENCED;
    case 'u':
    case 'l':
    case 'b':
        return ERR_UNAVAILABLE;
    case 'n':
        return ERR_NO_SPACE;
    default:
        return ERR_UNKNOWN_OUTCOME;
    }
}

static void call(void *node, struct sql_request *r)
{
    struct fixture *f = node;
    r->reply = (struct err){.code = ERR_OK};
    if (r->kind == SQL_REQUEST_STATUS) {
        put_member(r->status, "voter", TIDEMARK__V1__ROLE__ROLE_FOLLOWER, ++f->voter_applied);
        put_member(r->status, "voter", TIDEMARK__V1__ROLE__ROLE_UNREACHABLE, 0);
        put_member(r->status, "standby", TIDEMARK__V1__ROLE__ROLE_FOLLOWER, 0);
        return;
    }
    if (r->kind == SQL_REQUEST_CATCH_UP) {
        return;
    }
    if (r->kind == SQL_REQUEST_PROPOSE && r->command.kind == COMMAND_OPEN_SESSION) {
        r->result.session = ++f->sessions;
        return;
    }
    if (r->kind == SQL_REQUEST_PIN) {
        buf_printf(&f->trace, "pin@%" PRIu64 " ", r->index_min);
    } else if (r->kind == SQL_REQUEST_TIER) {
        buf_printf(&f->trace, "tier ");
    } else if (r->kind == SQL_REQUEST_LOCK) {
        buf_printf(&f->trace, "lock ");
        r->lock.lease = f->script[0] == 'a' ? 7 : 0;
        r->lock.response.index = 20;
    } else {
        EXPECT_UINT(r->command.lease, f->backend.lease);
        buf_printf(&f->trace, "%" PRIu64 ".%" PRIu64 " ", r->command.session, r->command.sequence);
    }
    char answer = f->script[0];
    f->script += f->script[1] != 0 ? 1 : 0;
    r->index = strchr("arsf", answer) != NULL ? 9 : 0;
    r->result.session_unknown = answer == 's';
    r->lags = answer == 'l';
    if (answer == 'b') {
        (void)err_set(&r->reply, ERR_UNAVAILABLE, "no bucket");
        r->result.cold = true;
    }
    r->reply.code = code_of(answer);
}

static void pause_a_second(void *node, uint64_t ms)
{
    (void)ms;
    ((struct fixture *)node)->backend.deadline_ms -= 1000;
}

static void give_up_lease(void *node, uint64_t lease)
{
    buf_printf(&((struct fixture *)node)->trace, "give-up-%" PRIu64 " ", lease);
}

static bool is_standalone(void *node)
{
    return ((struct fixture *)node)->standalone;
}

static struct settings *default_settings(void *node)
{
    (void)node;
    return settings_new();
}

static const char *interruption(void *owner)
{
    return ((struct fixture *)owner)->interruption;
}

static struct fixture *fixture_open(void)
{
    static const struct sql_node_ops ops = {.call = call,
                                            .pause = pause_a_second,
                                            .give_up_lease = give_up_lease,
                                            .settings = default_settings,
                                            .is_standalone = is_standalone};
    struct fixture *f = mem_zalloc(sizeof *f);
    pthread_mutex_init(&f->ids.mutex, NULL);
    f->backend = (struct sql_node_backend){.ops = &ops,
                                           .node = f,
                                           .io = io_posix(),
                                           .ids = &f->ids,
                                           .interruption = interruption,
                                           .owner = f};
    f->calls = sql_node_backend_calls(&f->backend, NULL);
    return f;
}

static void close_with_trace(struct fixture *f, const char *want)
{
    buf_put_u8(&f->trace, 0);
    if (want != NULL) {
        EXPECT_STR((const char *)f->trace.data, want);
    }
    buf_deinit(&f->trace);
    pthread_mutex_destroy(&f->ids.mutex);
    mem_free(f);
}

static enum err_code propose(struct fixture *f, const char *script)
{
    struct tsdb_result result;
    f->script = script;
    return f->calls.propose(f->calls.self, COMMAND_WRITE, bytes_str("rows"), &result, &f->err);
}

TEST(sql_node_backend, a_change_keeps_its_request_id_across_a_failover)
{
    struct fixture *f = fixture_open();
    EXPECT_OK(propose(f, "?uua"));
    EXPECT_ERR(propose(f, "?r"), ERR_EXISTS);
    close_with_trace(f, "1.1 1.1 1.1 1.1 1.2 1.2 ");
}

TEST(sql_node_backend, tier_now_is_repeated_after_a_failover_but_not_for_a_failing_store)
{
    struct fixture *f = fixture_open();
    struct sql_tier_call request = {.action = SQL_TIER_NOW};
    f->script = "uba";
    EXPECT_ERR(f->calls.tier(f->calls.self, &request, &f->err), ERR_UNAVAILABLE);
    EXPECT_CONTAINS(f->err.text, "no bucket");
    close_with_trace(f, "tier tier ");
}

TEST(sql_node_backend, a_forgotten_session_is_replaced_unless_the_outcome_is_in_doubt)
{
    struct fixture *f = fixture_open();
    EXPECT_OK(propose(f, "usa"));
    EXPECT_ERR(propose(f, "?s"), ERR_UNKNOWN_OUTCOME);
    EXPECT_OK(propose(f, "a"));
    close_with_trace(f, "1.1 1.1 2.1 2.2 2.2 3.1 ");
}

TEST(sql_node_backend, an_error_denies_an_effect_only_if_no_attempt_was_lost)
{
    struct fixture *f = fixture_open();
    EXPECT_ERR(propose(f, "u"), ERR_UNAVAILABLE);
    EXPECT_CONTAINS(f->err.text, "this node has had no working leader for 30 s, but another node");
    EXPECT_ERR(propose(f, "un"), ERR_NO_SPACE);
    EXPECT_ERR(propose(f, "?u"), ERR_UNKNOWN_OUTCOME);
    EXPECT_ERR(propose(f, "?n"), ERR_UNKNOWN_OUTCOME);
    f->interruption = "cancelled";
    EXPECT_ERR(propose(f, "u"), ERR_CANCELLED);
    EXPECT_ERR(propose(f, "?"), ERR_UNKNOWN_OUTCOME);
    close_with_trace(f, NULL);
}

TEST(sql_node_backend, a_standalone_node_uses_no_id_and_never_repeats_a_change_in_doubt)
{
    struct fixture *f = fixture_open();
    f->standalone = true;
    EXPECT_OK(propose(f, "ua"));
    EXPECT_ERR(propose(f, "?a"), ERR_UNKNOWN_OUTCOME);
    close_with_trace(f, "0.0 0.0 0.0 ");
}

TEST(sql_node_backend, a_read_waits_for_a_leader_and_for_the_connections_own_changes)
{
    struct fixture *f = fixture_open();
    struct tsdb_view *view;
    EXPECT_OK(propose(f, "a"));
    f->script = "ua";
    EXPECT_OK(f->calls.pin(f->calls.self, true, &view, &f->err));
    close_with_trace(f, "1.1 pin@9 pin@9 ");
}

TEST(sql_node_backend, remote_apply_waits_for_the_voters_that_answer)
{
    struct fixture *f = fixture_open();
    EXPECT_OK(propose(f, "a"));
    EXPECT_OK(f->calls.await_apply(f->calls.self, &f->err));
    EXPECT_UINT(f->voter_applied, 0);
    f->calls.set_commit_mode(f->calls.self, SETTING_COMMIT_REMOTE_APPLY);
    EXPECT_OK(propose(f, "a"));
    EXPECT_OK(f->calls.await_apply(f->calls.self, &f->err));
    EXPECT_UINT(f->voter_applied, 9);

    f->voter_applied = 0;
    EXPECT_OK(propose(f, "a"));
    f->interruption = "cancelled";
    EXPECT_ERR(f->calls.await_apply(f->calls.self, &f->err), ERR_CANCELLED);
    EXPECT_OK(f->calls.await_apply(f->calls.self, &f->err));
    close_with_trace(f, NULL);
}

TEST(sql_node_backend, a_change_that_has_lost_its_locks_learns_the_cause_and_the_cure)
{
    struct fixture *f = fixture_open();
    f->calls.locks->use_lease(f->calls.self, 7, false, true);
    EXPECT_ERR(propose(f, "f"), ERR_FENCED);
    EXPECT_CONTAINS(f->err.text, "did not reach it in time; repeat the transaction");
    close_with_trace(f, NULL);
}

TEST(sql_node_backend, a_lock_holder_settles_its_change_or_gives_up_the_lease)
{
    struct fixture *f = fixture_open();
    f->calls.locks->use_lease(f->calls.self, 7, false, true);
    EXPECT_ERR(propose(f, "?f"), ERR_FENCED);
    f->interruption = "cancelled";
    EXPECT_ERR(propose(f, "u"), ERR_CANCELLED);
    EXPECT_OK(propose(f, "?ua"));
    EXPECT_ERR(propose(f, "?s"), ERR_UNKNOWN_OUTCOME);
    close_with_trace(f, "1.1 1.1 1.2 1.3 1.3 1.3 1.4 1.4 give-up-7 ");
}

TEST(sql_node_backend, a_lock_holder_waits_for_a_leader_but_not_for_a_lagging_node)
{
    struct fixture *f = fixture_open();
    struct tsdb_view *view;
    f->script = "lla";
    EXPECT_OK(f->calls.pin_at(f->calls.self, 1, &view, &f->err));
    f->calls.locks->use_lease(f->calls.self, 7, false, true);
    f->script = "uua";
    EXPECT_OK(f->calls.pin_at(f->calls.self, 2, &view, &f->err));
    f->script = "ula";
    EXPECT_ERR(f->calls.pin_at(f->calls.self, 3, &view, &f->err), ERR_FENCED);
    close_with_trace(f, "pin@1 pin@1 pin@1 pin@2 pin@2 pin@2 pin@3 pin@3 ");
}

TEST(sql_node_backend, an_ended_lease_does_not_settle_a_change_without_a_request_id)
{
    struct fixture *f = fixture_open();
    f->calls.locks->use_lease(f->calls.self, 7, false, true);
    f->script = "?f";
    EXPECT_ERR(f->calls.set_setting(f->calls.self, "fsync", "on", &f->trace, &f->err),
               ERR_UNKNOWN_OUTCOME);
    close_with_trace(f, "0.0 0.0 give-up-7 ");
}

TEST(sql_node_backend, a_request_for_locks_waits_for_a_leader_and_later_reads_for_its_index)
{
    struct fixture *f = fixture_open();
    struct sql_lock_call call = {0};
    struct tsdb_view *view;
    f->script = "uua";
    EXPECT_OK(f->calls.locks->acquire(f->calls.self, &call, &f->err));
    EXPECT_UINT(call.lease, 7);
    EXPECT_OK(f->calls.pin(f->calls.self, true, &view, &f->err));
    f->script = "u";
    call.timeout_ms = 900;
    EXPECT_ERR(f->calls.locks->acquire(f->calls.self, &call, &f->err), ERR_DEADLINE);
    close_with_trace(f, "lock lock lock pin@20 lock lock ");
}
