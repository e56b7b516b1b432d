/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the results of the latest entries, and exchanges them after a change of leader. */
#include "node/member/commit/member_outcomes.h"

#include "node/member/commit/proposal.h"

/* Flags of a result. */
enum { RESULT_REPEATED = 1, RESULT_SESSION_UNKNOWN = 2, RESULT_COLD = 4 };

void member_result_put(struct buf *out, const struct tsdb_result *r)
{
    buf_put_u8(out, (uint8_t)r->kind);
    buf_put_u8(out, (uint8_t)((r->repeated ? RESULT_REPEATED : 0) |
                              (r->session_unknown ? RESULT_SESSION_UNKNOWN : 0) |
                              (r->cold ? RESULT_COLD : 0)));
    buf_put_varint(out, r->index);
    buf_put_varint(out, r->session);
    buf_put_varint(out, r->rows);
}

void member_result_read(struct cursor *in, struct tsdb_result *r)
{
    r->kind = (enum command_kind)cursor_u8(in);
    uint8_t flags = cursor_u8(in);
    r->repeated = (flags & RESULT_REPEATED) != 0;
    r->session_unknown = (flags & RESULT_SESSION_UNKNOWN) != 0;
    r->cold = (flags & RESULT_COLD) != 0;
    r->index = cursor_varint(in);
    r->session = cursor_varint(in);
    r->rows = cursor_varint(in);
}

/* --- the successor --- */

static void send_if_asked(struct member *m, struct bytes outcome)
{
    const struct member_outcomes *o = &m->outcomes;
    struct cursor c = cursor_of(outcome);
    uint64_t index = cursor_varint(&c);
    if (cursor_varint(&c) < o->asked.term && index >= o->asked.index &&
        member_peer_connected(m, o->asked.peer_id)) {
        member_forward_respond(m, o->asked.peer_id, o->asked.token, outcome);
    }
}

void member_outcomes_keep(struct member *m, uint64_t index, uint64_t term,
                          const struct tsdb_results *results)
{
    struct member_outcomes *o = &m->outcomes;
    if (m->configuration.count <= 1 || results->count == 0) {
        return;
    }
    buf_reset(&o->outcome);
    buf_put_varint(&o->outcome, index);
    buf_put_varint(&o->outcome, term);
    for (const struct tsdb_result *r = results->items; r < results->items + results->count; r++) {
        buf_put_u8(&o->outcome, (uint8_t)r->code);
        buf_put_u8(&o->outcome, (uint8_t)r->cause);
        member_result_put(&o->outcome, r);
        buf_put_blob(&o->outcome, bytes_str(r->text));
        buf_reset(&o->losses);
        if (write_losses_any(&r->losses)) {
            write_losses_encode(&r->losses, &o->losses);
        }
        buf_put_blob(&o->outcome, buf_bytes(&o->losses));
    }
    if (o->newer.size + o->outcome.size > MEMBER_OUTCOMES_SIZE) {
        struct buf oldest = o->older;
        o->older = o->newer;
        o->newer = oldest;
        buf_reset(&o->newer);
    }
    buf_put_blob(&o->newer, buf_bytes(&o->outcome));
    send_if_asked(m, buf_bytes(&o->outcome));
}

void member_outcomes_take_question(struct member *m, uint64_t peer_id, uint64_t token,
                                   uint64_t index)
{
    struct member_outcomes *o = &m->outcomes;
    o->asked.peer_id = peer_id;
    o->asked.token = token;
    o->asked.index = index;
    o->asked.term = m->replica != NULL ? replica_status(m->replica).term : 0;
    const struct buf *kept[] = {&o->older, &o->newer};
    for (size_t i = 0; i < 2; i++) {
        for (struct cursor c = cursor_of(buf_bytes(kept[i])); c.size > 0;) {
            send_if_asked(m, cursor_blob(&c));
        }
    }
}

/* --- the former leader --- */

void member_outcomes_ask(struct member *m, uint64_t leader)
{
    if (m->proposer.first != NULL && member_peer_connected(m, leader)) {
        m->outcomes.token = member_next_token(m);
        (void)member_forward_notice(m, leader, FORWARD_OUTCOMES, m->outcomes.token,
                                    m->proposer.first->index);
    }
}

static void read_one(struct cursor *c, struct tsdb_result *r)
{
    uint8_t code = cursor_u8(c);
    uint8_t cause = cursor_u8(c);
    *r = (struct tsdb_result){.code = (enum err_code)code, .cause = (enum err_cause)cause};
    member_result_read(c, r);
    struct bytes text = cursor_blob(c);
    c->bad |= code >= ERR_CODE_COUNT || cause >= ERR_CAUSE_COUNT || text.size >= sizeof r->text;
    if (!c->bad && text.size > 0) {
        memcpy(r->text, text.data, text.size);
    }
    r->losses = write_losses_decode(cursor_blob(c));
}

void member_outcomes_take(struct member *m, struct bytes outcome)
{
    struct cursor c = cursor_of(outcome);
    uint64_t index = cursor_varint(&c);
    uint64_t term = cursor_varint(&c);
    struct tsdb_results results = {0};
    while (c.size > 0 && !c.bad && results.count < MEMBER_BATCH_COMMANDS_MAX) {
        results.items =
            mem_grow(results.items, &results.capacity, results.count + 1, sizeof *results.items);
        read_one(&c, &results.items[results.count++]);
    }
    if (cursor_done(&c)) {
        member_resolve_early(m, index, term, &results);
    }
    tsdb_results_deinit(&results);
}

void member_outcomes_close(struct member *m)
{
    buf_deinit(&m->outcomes.older);
    buf_deinit(&m->outcomes.newer);
    buf_deinit(&m->outcomes.outcome);
    buf_deinit(&m->outcomes.losses);
}
