/* SPDX-License-Identifier: Apache-2.0 */
/* Converts bootstrap messages to and from protobuf, checking every field. */
#include "node/cluster/bootstrap_wire.h"

#include "base/check.h"
#include "proto/wire_message.h"

/* Field numbers of peer.proto. */
enum founder_field { FOUNDER_ID = 1, FOUNDER_NAME, FOUNDER_PEER_ADDRESS, FOUNDER_CLIENT_ADDRESS };
enum bootstrap_field { BOOTSTRAP_CLUSTER_ID = 1, BOOTSTRAP_FOUNDERS, BOOTSTRAP_CONFIGURATION };
enum question_field { QUESTION_NUMBER = 1, QUESTION_PEERS, QUESTION_ASKER };
enum answer_field {
    ANSWER_NUMBER = 1,
    ANSWER_EMPTY,
    ANSWER_PEERS_DIFFER,
    ANSWER_CLUSTER_ID,
    ANSWER_BOOTSTRAP,
    ANSWER_ANSWERER,
    ANSWER_HOLDS_ENTRIES,
    ANSWER_PEERS,
};

/* --- members and peer lists --- */

static void put_member(struct buf *out, uint32_t field, const struct bootstrap_member *m)
{
    size_t mark = wire_begin(out, field);
    wire_put_fixed64(out, FOUNDER_ID, m->directory_id);
    wire_put_str(out, FOUNDER_NAME, m->name);
    wire_put_str(out, FOUNDER_PEER_ADDRESS, m->peer_address);
    wire_put_str(out, FOUNDER_CLIENT_ADDRESS, m->client_address);
    wire_end(out, mark);
}

static void put_peers(struct buf *out, uint32_t field, const struct bootstrap_peers *peers)
{
    for (size_t i = 0; i < peers->count; i++) {
        wire_put_item(out, field, bytes_str(peers->items[i]));
    }
}

/* Decodes a member. Sets message->bad if the member is malformed or has no id. */
static void take_member(struct cursor *message, const struct wire_field *field,
                        struct bootstrap_member *out)
{
    memset(out, 0, sizeof *out);
    const struct wire_target fields[] = {
        wire_to_fixed64(FOUNDER_ID, &out->directory_id),
        wire_to_str(FOUNDER_NAME, out->name, sizeof out->name),
        wire_to_str(FOUNDER_PEER_ADDRESS, out->peer_address, sizeof out->peer_address),
        wire_to_str(FOUNDER_CLIENT_ADDRESS, out->client_address, sizeof out->client_address),
    };
    bool is_read = WIRE_READ(wire_bytes(message, field), fields);
    message->bad = message->bad || !is_read || out->directory_id == 0;
}

static void take_peer(struct cursor *message, const struct wire_field *field,
                      struct bootstrap_peers *out)
{
    if (out->count == LIMIT_NODES_MAX) {
        message->bad = true;
        return;
    }
    wire_str(message, field, out->items[out->count], sizeof out->items[0]);
    out->count++;
}

/* --- the record --- */

void bootstrap_record_encode(const struct bootstrap_record *r, struct buf *out)
{
    CHECK(r->cluster_id != 0);
    CHECK(r->count > 0);
    CHECK(r->count <= LIMIT_VOTERS_MAX);
    size_t start = out->size;
    wire_put_fixed64(out, BOOTSTRAP_CLUSTER_ID, r->cluster_id);
    for (size_t i = 0; i < r->count; i++) {
        put_member(out, BOOTSTRAP_FOUNDERS, &r->members[i]);
    }
    wire_put_bytes(out, BOOTSTRAP_CONFIGURATION, r->configuration);
    CHECK(out->size - start <= BOOTSTRAP_RECORD_SIZE_MAX);
}

enum err_code bootstrap_record_decode(struct bytes b, struct bootstrap_record *out, struct err *e)
{
    memset(out, 0, sizeof *out);
    out->configuration = bytes_of(b.data, 0);
    if (b.size > BOOTSTRAP_RECORD_SIZE_MAX) {
        return err_set(e, ERR_CORRUPT, "bootstrap record of %zu bytes", b.size);
    }
    struct cursor c = cursor_of(b);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        switch (f.number) {
        case BOOTSTRAP_CLUSTER_ID:
            out->cluster_id = wire_fixed64(&c, &f);
            break;
        case BOOTSTRAP_FOUNDERS:
            if (out->count == LIMIT_VOTERS_MAX) {
                return err_set(e, ERR_CORRUPT, "bootstrap record of more than %d founders",
                               LIMIT_VOTERS_MAX);
            }
            take_member(&c, &f, &out->members[out->count]);
            out->count++;
            break;
        case BOOTSTRAP_CONFIGURATION:
            out->configuration = wire_bytes(&c, &f);
            break;
        default: /* skip fields of a newer version */
            break;
        }
    }
    if (c.bad || out->cluster_id == 0 || out->count == 0) {
        return err_set(e, ERR_CORRUPT, "bootstrap record of %zu bytes can't be read", b.size);
    }
    return ERR_OK;
}

/* --- request and response --- */

void bootstrap_question_encode(const struct bootstrap_question *q, struct buf *out)
{
    CHECK(q->question != 0);
    wire_put_fixed64(out, QUESTION_NUMBER, q->question);
    put_peers(out, QUESTION_PEERS, &q->peers);
    put_member(out, QUESTION_ASKER, &q->asker);
}

enum err_code bootstrap_question_decode(struct bytes b, struct bootstrap_question *out,
                                        struct err *e)
{
    struct cursor c = cursor_of(b);
    struct wire_field f;
    memset(out, 0, sizeof *out);
    while (wire_next(&c, &f)) {
        switch (f.number) {
        case QUESTION_NUMBER:
            out->question = wire_fixed64(&c, &f);
            break;
        case QUESTION_PEERS:
            take_peer(&c, &f, &out->peers);
            break;
        case QUESTION_ASKER:
            take_member(&c, &f, &out->asker);
            break;
        default: /* skip fields of a newer version */
            break;
        }
    }
    if (c.bad || out->question == 0 || out->asker.directory_id == 0) {
        return err_set(e, ERR_CORRUPT, "question of %zu bytes can't be read", b.size);
    }
    return ERR_OK;
}

void bootstrap_answer_encode(const struct bootstrap_answer *a, struct buf *out)
{
    CHECK(a->question != 0);
    CHECK(a->empty == (a->cluster_id == 0));
    wire_put_fixed64(out, ANSWER_NUMBER, a->question);
    wire_put_uint(out, ANSWER_EMPTY, a->empty ? 1 : 0);
    wire_put_uint(out, ANSWER_PEERS_DIFFER, a->peers_differ ? 1 : 0);
    wire_put_fixed64(out, ANSWER_CLUSTER_ID, a->cluster_id);
    wire_put_bytes(out, ANSWER_BOOTSTRAP, a->record);
    put_member(out, ANSWER_ANSWERER, &a->answerer);
    wire_put_uint(out, ANSWER_HOLDS_ENTRIES, a->holds_entries ? 1 : 0);
    put_peers(out, ANSWER_PEERS, &a->peers);
}

static void take_answer_field(struct cursor *c, const struct wire_field *f,
                              struct bootstrap_answer *out)
{
    switch (f->number) {
    case ANSWER_NUMBER:
        out->question = wire_fixed64(c, f);
        break;
    case ANSWER_EMPTY:
        out->empty = wire_bool(c, f);
        break;
    case ANSWER_PEERS_DIFFER:
        out->peers_differ = wire_bool(c, f);
        break;
    case ANSWER_CLUSTER_ID:
        out->cluster_id = wire_fixed64(c, f);
        break;
    case ANSWER_BOOTSTRAP:
        out->record = wire_bytes(c, f);
        break;
    case ANSWER_ANSWERER:
        take_member(c, f, &out->answerer);
        break;
    case ANSWER_HOLDS_ENTRIES:
        out->holds_entries = wire_bool(c, f);
        break;
    case ANSWER_PEERS:
        take_peer(c, f, &out->peers);
        break;
    default: /* skip fields of a newer version */
        break;
    }
}

enum err_code bootstrap_answer_decode(struct bytes b, struct bootstrap_answer *out, struct err *e)
{
    struct cursor c = cursor_of(b);
    struct wire_field f;
    memset(out, 0, sizeof *out);
    out->record = bytes_of(b.data, 0);
    while (wire_next(&c, &f)) {
        take_answer_field(&c, &f, out);
    }
    /* A response must have either 'empty' set or a cluster id, but not both. */
    if (c.bad || out->question == 0 || out->answerer.directory_id == 0 ||
        out->empty != (out->cluster_id == 0)) {
        return err_set(e, ERR_CORRUPT, "answer of %zu bytes can't be read", b.size);
    }
    return ERR_OK;
}
