/* SPDX-License-Identifier: Apache-2.0 */
/* Sends this node's hellos, and verifies those of its peers (node/cluster/identity.h). */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/version.h"
#include "node/member/member_internal.h"
#include "proto/tidemark/log/v1/log.pb-c.h"

enum { HELLO_AGAIN_MS = 1000, TRANSFER_MS = 60000 };

uint64_t member_nonce_of(const struct member *m, uint64_t start_counter)
{
    uint64_t nonce = 0;
    (void)hard_state_nonce(member_hard(m), start_counter, &nonce);
    return nonce;
}

void member_make_hello(const struct member *m, uint64_t ask_nonce_of, struct peer_hello *out)
{
    struct identity_self self = {
        .state = member_hard(m),
        .peer_address = m->options.peer_address,
        .client_address = m->options.client_address,
        .version = TIDEMARK_VERSION,
    };
    identity_hello_make(&self, ask_nonce_of, out);
    out->cluster_version_max = m->options.cluster_version_max;
    out->notice = m->succession.file.notice;
    out->is_asking = m->alone.is_asking;
}

void member_hello_note(struct peer *p, const struct peer_hello *hello)
{
    p->counter = hello->start_counter;
    p->nonce = hello->nonce;
    p->cluster_id = hello->cluster_id;
    p->cluster_version_max = hello->cluster_version_max;
    memcpy(p->version, hello->version, sizeof p->version);
    memcpy(p->name, hello->name, sizeof p->name);
    memcpy(p->peer_address, hello->peer_address, sizeof p->peer_address);
    memcpy(p->client_address, hello->client_address, sizeof p->client_address);
}

static struct identity_view view_of(const struct member *m)
{
    return (struct identity_view){member_hard(m), m->peers.nodes.items, m->peers.nodes.count};
}

/* On the leader, proposes a NodeStart command for a member's new start. Non-members are skipped,
 * because one that never joins would stay in the node list forever. */
void member_hello_propose_start(struct member *m, const struct peer_hello *hello)
{
    struct identity_view view = view_of(m);
    bool member = configuration_find(&m->configuration, hello->directory_id) != NULL;
    if (!member_is_leader(m) || !m->formed || !member || !identity_is_news(&view, hello)) {
        return;
    }
    Tidemark__Log__V1__NodeStart start;
    tidemark__log__v1__node_start__init(&start);
    start.directory_id = hello->directory_id;
    start.start_counter = hello->start_counter;
    start.nonce = hello->nonce;
    start.name = (char *)(uintptr_t)hello->name;
    start.peer_address = (char *)(uintptr_t)hello->peer_address;
    start.client_address = (char *)(uintptr_t)hello->client_address;
    struct buf body = {0};
    tidemark__log__v1__node_start__pack(
        &start, buf_extend(&body, tidemark__log__v1__node_start__get_packed_size(&start)));
    member_propose_own(m, COMMAND_NODE_START, buf_bytes(&body));
    buf_deinit(&body);
}

/* Whether this hello was sent before the peer adopted its cluster, although a newer hello has
 * already reported that cluster. */
static bool is_outdated(const struct peer *p, const struct peer_hello *hello)
{
    return p->nonce == hello->nonce && p->cluster_id != 0 && hello->cluster_id == 0;
}

/* Accepts a hello whose start is durably recorded. The peer's messages may be used from now on. */
static void accept_hello(struct member *m, uint64_t offer, const struct peer_hello *hello)
{
    if (offer != 0) {
        m->host.accept(m->host.context, offer);
        return;
    }
    struct peer *p = member_peer(m, hello->directory_id);
    if (p == NULL || is_outdated(p, hello)) {
        return;
    }
    member_hello_note(p, hello);
    member_hello_propose_start(m, hello);
    if (hello->cluster_id != member_hard(m)->cluster_id) {
        return; /* no start is stored during bootstrap, so the peer must repeat its hello */
    }
    Tidemark__Peer__V1__HelloStored stored;
    tidemark__peer__v1__hello_stored__init(&stored);
    stored.start_counter = hello->start_counter;
    stored.cluster_id = hello->cluster_id;
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__peer_message__init(&message);
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_HELLO_STORED;
    message.hello_stored = &stored;
    member_send_message(m, p->id, &message);
}

struct store_job {
    struct job job;
    struct member *member;
    uint64_t offer; /* the offered link; 0: the hello came on an open link */
    bool is_news;   /* else the job only waits for the writes before it */
    struct hard_state hard;
    struct peer_hello hello;
};

static void work_store(struct job *job)
{
    struct store_job *s = (struct store_job *)job;
    struct err e;
    if (s->is_news && storage_failed(s->member->storage) == NULL &&
        storage_put_hard(s->member->storage, &s->hard, &e) != ERR_OK) {
        (void)storage_fail(s->member->storage, &e);
    }
}

static void done_store(struct job *job)
{
    struct store_job *s = (struct store_job *)job;
    struct member *m = s->member;
    m->peers.stores_out--;
    if (member_job_ended(m, job)) {
        accept_hello(m, s->offer, &s->hello);
    }
    mem_free(s);
}

static size_t member_ids(const struct member *m, uint64_t ids[LIMIT_NODES_MAX])
{
    for (size_t i = 0; i < m->configuration.count; i++) {
        ids[i] = m->configuration.servers[i].id;
    }
    return m->configuration.count;
}

/* Accepts the hello once the current hard state is durable. A peer repeats its hello meanwhile, and
 * a write for each repeat would swamp a slow disk. */
static void accept_when_durable(struct member *m, uint64_t offer, const struct peer_hello *hello,
                                bool is_news)
{
    struct store_job *s = mem_zalloc(sizeof *s);
    s->is_news = is_news;
    s->member = m;
    s->offer = offer;
    s->hard = *member_hard(m);
    s->hello = *hello;
    m->peers.stores_out++;
    member_submit(m, &s->job, LANE_LOG, work_store, done_store);
}

static void store_start(struct member *m, uint64_t offer, const struct peer_hello *hello,
                        const struct identity_judgement *judgement)
{
    uint64_t ids[LIMIT_NODES_MAX];
    size_t count = member_ids(m, ids);
    struct err e;
    if (member_store_peer_start(m, judgement, ids, count, &e) != ERR_OK) {
        log_warn(m->log, "node", "start-not-stored", "peer=%016" PRIx64 " reason=\"%s\" name=%s",
                 hello->directory_id, e.text, hello->name);
        return;
    }
    accept_when_durable(m, offer, hello, true);
}

static void refuse_hello(struct member *m, uint64_t offer, const struct peer_hello *hello,
                         const struct identity_judgement *judgement)
{
    if (log_news_take(&m->news, m->now_ms, hello->directory_id, judgement->text)) {
        log_warn(m->log, "node", "hello-refused", "peer=%016" PRIx64 " name=%s reason=\"%s\"",
                 hello->directory_id, hello->name, judgement->text);
    }
    if (judgement->verdict == IDENTITY_FOREIGN) {
        (void)snprintf(m->peers.refused, sizeof m->peers.refused, "%s", judgement->text);
        m->peers.refused_ms = m->now_ms;
        member_alone_hear_foreign(m, hello, judgement->text);
    }
    if (judgement->verdict == IDENTITY_ROLLED_BACK) {
        /* A rolled-back peer cannot vouch for our start, so stop waiting for it. */
        member_loader_peer_answered(m, hello->directory_id);
    }
    if (offer == 0) {
        m->host.disconnect(m->host.context, hello->directory_id, judgement->text);
        return;
    }
    struct peer_refusal refusal;
    identity_refusal_make(hello, judgement, &refusal);
    refusal.notice = m->succession.file.notice;
    m->host.refuse(m->host.context, offer, &refusal);
}

static void judge(struct member *m, uint64_t offer, const struct peer_hello *hello)
{
    member_succession_hear(m, &hello->notice);
    if (member_is_ending(m)) {
        return;
    }
    member_reach_hello(m, hello);
    member_copy_hear(m, hello->directory_id);
    struct identity_view view = view_of(m);
    struct identity_judgement judgement;
    identity_judge(&view, hello, &judgement);
    identity_judge_version(member_upgrade_required(m), hello, &judgement);
    member_succession_judge(m, hello, &judgement);
    member_copy_judge(m, hello, &judgement);
    switch (judgement.verdict) {
    case IDENTITY_ACCEPT:
    case IDENTITY_BOOTSTRAP:
        if (m->peers.stores_out > 0) {
            /* The write in flight may be the one that records this peer's start. */
            accept_when_durable(m, offer, hello, false);
        } else {
            accept_hello(m, offer, hello);
        }
        break;
    case IDENTITY_STORE:
        store_start(m, offer, hello, &judgement);
        break;
    case IDENTITY_ASK:
        if (offer != 0) {
            m->host.ask(m->host.context, offer, judgement.ask_nonce_of);
        } else {
            m->host.disconnect(m->host.context, hello->directory_id, judgement.text);
        }
        break;
    case IDENTITY_REMOVED:
        if (offer != 0) { /* to close an open link would make the removed node rejoin */
            refuse_hello(m, offer, hello, &judgement);
        }
        break;
    case IDENTITY_UNPROVEN:
    case IDENTITY_ROLLED_BACK:
    case IDENTITY_FOREIGN:
    case IDENTITY_OWN_ID:
    case IDENTITY_BAD:
        refuse_hello(m, offer, hello, &judgement);
        break;
    }
}

void member_hello(struct member *m, uint64_t offer, const struct peer_hello *hello)
{
    CHECK(offer != 0);
    if (!member_is_ending(m)) {
        judge(m, offer, hello);
    }
}

/* Transfers leadership when a member demands the nonce of an old start of ours that we no longer
 * keep. The member knows that start only from the log, and can learn a newer one only from the log.
 * It accepts no entries from us, so another leader must send them. */
static void let_another_vouch(struct member *m, uint64_t peer_id)
{
    bool member = configuration_find(&m->configuration, peer_id) != NULL;
    if (member && member_is_leader(m) && m->now_ms >= m->peers.unproven_ms) {
        /* Limit the rate of transfers, because the next leader may be refused too. */
        m->peers.unproven_ms = m->now_ms + TRANSFER_MS;
        member_leadership_transfer(m);
    }
}

void member_refused(struct member *m, uint64_t peer_id, const struct peer_refusal *refusal)
{
    if (member_is_ending(m)) {
        return;
    }
    member_succession_hear(m, &refusal->notice);
    member_copy_hear(m, peer_id);
    if (member_is_ending(m) || member_is_fenced(m)) {
        return; /* only an admin makes a fenced node give up its data */
    }
    uint64_t voters[LIMIT_NODES_MAX];
    size_t count = 0;
    for (size_t i = 0; i < m->configuration.count; i++) {
        if (m->configuration.servers[i].role == SERVER_VOTER) {
            voters[count++] = m->configuration.servers[i].id;
        }
    }
    struct identity_standing standing = {
        .state = member_hard(m),
        .leader = member_is_leader(m),
        .linked_to_leader = member_peer_connected(m, m->peers.followed_id),
        .voters = voters,
        .voter_count = count,
    };
    char text[IDENTITY_TEXT_SIZE];
    if (member_alone_hear_refusal(m, peer_id, refusal) ||
        identity_judge_refusal(&standing, peer_id, refusal, text) == IDENTITY_GO_ON) {
        if (log_news_take(&m->news, m->now_ms, peer_id, refusal->reason)) {
            log_warn(m->log, "node", "refused", "peer=%016" PRIx64 " reason=\"%s\" name=%s",
                     peer_id, refusal->reason, member_name_of(m, peer_id).text);
        }
        (void)snprintf(m->peers.refused, sizeof m->peers.refused, "refused by another node: %s",
                       refusal->reason);
        m->peers.refused_ms = m->now_ms;
        if (refusal->unproven) {
            let_another_vouch(m, peer_id);
        }
        return;
    }
    member_give_up_identity(m, text);
}

/* Resends our hello to each peer until the peer confirms it, because a full send queue drops
 * messages. */
void member_hello_send(struct member *m)
{
    struct peer_hello hello;
    struct buf bytes = {0};
    for (size_t i = 0; i < m->peers.count; i++) {
        struct peer *p = &m->peers.items[i];
        if (!p->connected || p->told || m->now_ms < p->hello_ms) {
            continue;
        }
        p->hello_ms = m->now_ms + HELLO_AGAIN_MS;
        buf_reset(&bytes);
        member_make_hello(m, 0, &hello);
        peer_hello_encode(&hello, &bytes);
        member_send_bytes(m, p->id, PEER_FIELD_HELLO, buf_bytes(&bytes));
    }
    buf_deinit(&bytes);
}

void member_hello_take_stored(struct member *m, uint64_t peer_id,
                              const Tidemark__Peer__V1__HelloStored *stored)
{
    if (stored->start_counter > member_hard(m)->start_counter) {
        m->host.disconnect(m->host.context, peer_id, "knows a start that was never made");
        return;
    }
    if (member_note_start_stored(m, peer_id, stored->start_counter)) {
        member_put_hard(m);
    }
    struct peer *p = member_peer(m, peer_id);
    p->told = stored->start_counter == member_hard(m)->start_counter &&
              stored->cluster_id == member_hard(m)->cluster_id;
}

void member_hello_changed(struct member *m)
{
    m->host.hello_changed(m->host.context);
    for (size_t i = 0; i < m->peers.count; i++) {
        m->peers.items[i].told = false;
        m->peers.items[i].hello_ms = 0;
    }
    member_hello_send(m);
}

void member_hello_take(struct member *m, uint64_t peer_id, struct bytes body)
{
    struct peer_hello hello;
    struct err e;
    if (peer_hello_decode(body, &hello, &e) != ERR_OK || hello.directory_id != peer_id) {
        m->host.disconnect(m->host.context, peer_id, "an invalid handshake on an open connection");
        return;
    }
    judge(m, 0, &hello);
}
