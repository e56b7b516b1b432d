/* SPDX-License-Identifier: Apache-2.0 */
/* The state machine of the bootstrap protocol, and the record that it leaves in
 * the hard state. */
#include "node/cluster/bootstrap.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "node/cluster/bootstrap_wire.h"

enum state { ASKING, DECIDED, SETTLED };

static const unsigned allowed[] = {
    [ASKING] = 1U << DECIDED,
    [DECIDED] = 1U << SETTLED,
    [SETTLED] = 0,
};

/* A listed peer's response to our outstanding request. */
enum said { NOTHING, EMPTY, DIFFERS, STRANGER, HOLDS_NOTHING };

struct peer_state {
    bool connected;
    uint64_t question; /* id of the outstanding request to this peer; 0: none */
    uint64_t asked_ms;
    enum said said;
    struct bootstrap_member who;  /* the last empty responder on the current link, or zeros */
    struct bootstrap_peers peers; /* the responder's peer list, if 'said' is DIFFERS */
    uint64_t cluster_id;          /* the responder's cluster, if 'said' is HOLDS_NOTHING */
};

struct bootstrap {
    enum state state;
    struct bootstrap_member self;
    struct bootstrap_peers peers; /* always includes our own address */
    size_t own_at;                /* index of our own address in 'peers' */
    struct peer_state others[LIMIT_NODES_MAX];

    uint64_t cluster_id; /* valid in the states DECIDED and SETTLED */
    bool holds_entries;
    struct buf record; /* the encoded bootstrap_record; may be empty */

    /* In the state ASKING: names the peers that the node waits for. */
    char text[BOOTSTRAP_TEXT_SIZE];

    /* Storage for the data that the actions of the last step point to. */
    struct bootstrap_question questions_out[LIMIT_NODES_MAX];
    struct bootstrap_answer answer_out;
    struct bootstrap_record record_out;
    struct buf record_bytes; /* the bytes that record_out points into */
};

static void check_invariants(const struct bootstrap *f)
{
    CHECK(f->peers.count > 0);
    CHECK(f->peers.count <= LIMIT_NODES_MAX);
    CHECK(f->own_at < f->peers.count);
    switch (f->state) {
    case ASKING:
        CHECK(f->cluster_id == 0);
        CHECK(f->record.size == 0);
        break;
    case DECIDED:
        CHECK(f->cluster_id != 0);
        break;
    case SETTLED:
        CHECK(f->cluster_id != 0);
        CHECK(f->text[0] == '\0');
        break;
    }
}

static void set_state(struct bootstrap *f, enum state next)
{
    CHECK((allowed[f->state] & 1U << next) != 0);
    f->state = next;
}

/* --- lists of peers --- */

static int compare_addresses(const void *a, const void *b)
{
    return strcmp(a, b);
}

enum err_code bootstrap_peers_make(const char *const *addresses, size_t count,
                                   struct bootstrap_peers *out, struct err *e)
{
    memset(out, 0, sizeof *out);
    for (size_t i = 0; i < count; i++) {
        size_t size = strlen(addresses[i]);
        if (size > LIMIT_ADDRESS_SIZE_MAX) {
            return err_set(e, ERR_RANGE, "a peer's address has %zu bytes, more than %d", size,
                           LIMIT_ADDRESS_SIZE_MAX);
        }
        bool known = false;
        for (size_t k = 0; k < out->count; k++) {
            known = known || strcmp(out->items[k], addresses[i]) == 0;
        }
        if (known) {
            continue;
        }
        if (out->count == LIMIT_NODES_MAX) {
            return err_set(e, ERR_FULL, "more than %d peers", LIMIT_NODES_MAX);
        }
        memcpy(out->items[out->count++], addresses[i], size + 1);
    }
    qsort(out->items, out->count, sizeof out->items[0], compare_addresses);
    return ERR_OK;
}

static bool peers_equal(const struct bootstrap_peers *a, const struct bootstrap_peers *b)
{
    for (size_t i = 0; i < a->count && i < b->count; i++) {
        if (strcmp(a->items[i], b->items[i]) != 0) {
            return false;
        }
    }
    return a->count == b->count;
}

/* Returns the index of 'address' in the list, or peers->count if it is absent. */
static size_t peers_find(const struct bootstrap_peers *peers, const char *address)
{
    size_t at = 0;
    while (at < peers->count && strcmp(peers->items[at], address) != 0) {
        at++;
    }
    return at;
}

static bool peers_sorted(const struct bootstrap_peers *peers)
{
    for (size_t i = 1; i < peers->count; i++) {
        if (strcmp(peers->items[i - 1], peers->items[i]) >= 0) {
            return false;
        }
    }
    return true;
}

/* --- text --- */

/* Appends formatted text, truncated to the size of the buffer. */
static void add_text(char text[BOOTSTRAP_TEXT_SIZE], const char *format, ...) ERR_FORMAT(2, 3);
static void add_text(char text[BOOTSTRAP_TEXT_SIZE], const char *format, ...)
{
    size_t used = strlen(text);
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text + used, BOOTSTRAP_TEXT_SIZE - used, format, args);
    va_end(args);
}

static void add_list(char text[BOOTSTRAP_TEXT_SIZE], const struct bootstrap_peers *peers)
{
    for (size_t i = 0; i < peers->count; i++) {
        add_text(text, "%s%s", i == 0 ? "" : ", ", peers->items[i]);
    }
}

/* Returns true, with a message in 'text', if two listed nodes have the same name or the same node
 * id. */
static bool describe_twins(const struct bootstrap *f, char text[BOOTSTRAP_TEXT_SIZE])
{
    for (size_t i = 0; i < f->peers.count; i++) {
        const struct bootstrap_member *a = i == f->own_at ? &f->self : &f->others[i].who;
        for (size_t k = 0; k < i; k++) {
            const struct bootstrap_member *b = k == f->own_at ? &f->self : &f->others[k].who;
            if (a->directory_id == 0 || b->directory_id == 0) {
                continue; /* no response yet */
            }
            if (strcmp(a->name, b->name) == 0) {
                add_text(text, "%s and %s are both named %s: give each node a different --name",
                         f->peers.items[k], f->peers.items[i], a->name);
                return true;
            }
            if (a->directory_id == b->directory_id) {
                add_text(text, "%s and %s are the same node", f->peers.items[k], f->peers.items[i]);
                return true;
            }
        }
    }
    return false;
}

/* Describes a misconfiguration that the operator must fix. Such a message takes precedence over one
 * about waiting for peers. */
static bool describe_fault(const struct bootstrap *f, char text[BOOTSTRAP_TEXT_SIZE])
{
    for (size_t i = 0; i < f->peers.count; i++) {
        if (f->others[i].said == DIFFERS) {
            add_text(text, "%s was started with other peers (", f->peers.items[i]);
            add_list(text, &f->others[i].peers);
            add_text(text, ") than this node (");
            add_list(text, &f->peers);
            add_text(text, "): give all nodes the same list");
            return true;
        }
        if (f->others[i].said == STRANGER) {
            add_text(text,
                     "%s answers as %s: its --advertise-peer differs from its address in --peers",
                     f->peers.items[i], f->others[i].who.peer_address);
            return true;
        }
    }
    return describe_twins(f, text);
}

static size_t count_said(const struct bootstrap *f, enum said said)
{
    size_t count = 0;
    for (size_t i = 0; i < f->peers.count; i++) {
        count += i != f->own_at && f->others[i].said == said;
    }
    return count;
}

static void add_peers_that(const struct bootstrap *f, enum said said,
                           char text[BOOTSTRAP_TEXT_SIZE])
{
    const char *comma = "";
    for (size_t i = 0; i < f->peers.count; i++) {
        if (i != f->own_at && f->others[i].said == said) {
            add_text(text, "%s%s", comma, f->peers.items[i]);
            comma = ", ";
        }
    }
}

static void describe_wait(const struct bootstrap *f, char text[BOOTSTRAP_TEXT_SIZE])
{
    if (describe_fault(f, text)) {
        return;
    }
    size_t silent = count_said(f, NOTHING);
    if (f->own_at == 0) {
        add_text(text, "waiting to bootstrap the cluster, %zu of %zu nodes are present",
                 1 + count_said(f, EMPTY), f->peers.count);
    } else {
        add_text(text, "waiting for %s, the first peer in the list, to bootstrap the cluster",
                 f->peers.items[0]);
    }
    if (silent > 0) {
        add_text(text, "; no response yet from ");
        add_peers_that(f, NOTHING, text);
    }
    if (count_said(f, HOLDS_NOTHING) > 0) {
        add_text(text, "; members of a cluster that have no data yet: ");
        add_peers_that(f, HOLDS_NOTHING, text);
    }
}

/* --- actions --- */

static struct bootstrap_action *add_action(struct bootstrap_actions *actions,
                                           enum bootstrap_action_type type)
{
    CHECK(actions->count < BOOTSTRAP_ACTIONS_MAX);
    struct bootstrap_action *a = &actions->items[actions->count++];
    memset(a, 0, sizeof *a);
    a->type = type;
    return a;
}

static void decide(struct bootstrap *f, enum bootstrap_action_type type,
                   struct bootstrap_actions *actions)
{
    CHECK(f->record_out.cluster_id != 0);
    set_state(f, DECIDED);
    f->cluster_id = f->record_out.cluster_id;
    f->text[0] = '\0';
    add_action(actions, type)->record = &f->record_out;
}

/* --- asking --- */

static bool is_due(const struct bootstrap *f, const struct peer_state *peer, uint64_t now_ms)
{
    bool settled = f->own_at == 0 && peer->said == EMPTY;
    uint64_t interval = settled ? BOOTSTRAP_ASK_AGAIN_MS : BOOTSTRAP_ASK_INTERVAL_MS;
    return peer->connected && (peer->question == 0 || now_ms - peer->asked_ms >= interval);
}

/* Sends a request to each peer that is due. Each peer gets its own request id, which is reused
 * until the request is voided. */
static void ask_who_is_due(struct bootstrap *f, const struct bootstrap_event *event,
                           struct bootstrap_actions *actions)
{
    for (size_t i = 0; i < f->peers.count; i++) {
        struct peer_state *peer = &f->others[i];
        if (i == f->own_at || !is_due(f, peer, event->now_ms)) {
            continue;
        }
        if (peer->question == 0) {
            peer->question = event->random ^ (uint64_t)i << 48;
        }
        peer->asked_ms = event->now_ms;
        struct bootstrap_question *q = &f->questions_out[i];
        q->question = peer->question;
        q->asker = f->self;
        q->peers = f->peers;
        struct bootstrap_action *a = add_action(actions, BOOTSTRAP_ASK);
        a->address = f->peers.items[i];
        a->question = q;
    }
}

/* Discards the peer's response, and any later response to the outstanding request. */
static void void_question(struct peer_state *peer)
{
    peer->question = 0;
    peer->said = NOTHING;
}

static void set_connected(struct bootstrap *f, const char *address, bool connected)
{
    size_t at = peers_find(&f->peers, address);
    if (at < f->peers.count) {
        void_question(&f->others[at]);
        f->others[at].who = (struct bootstrap_member){0};
        f->others[at].connected = connected;
    }
}

static void answer_question(struct bootstrap *f, const struct bootstrap_event *event,
                            struct bootstrap_actions *actions)
{
    const struct bootstrap_question *q = event->question;
    if (f->state == DECIDED || q->asker.directory_id == f->self.directory_id) {
        return;
    }
    struct bootstrap_answer *a = &f->answer_out;
    memset(a, 0, sizeof *a);
    a->question = q->question;
    a->answerer = f->self;
    a->peers = f->peers;
    if (f->state == SETTLED) {
        a->cluster_id = f->cluster_id;
        a->holds_entries = f->holds_entries;
        a->record = buf_bytes(&f->record);
    } else {
        a->empty = true;
        a->peers_differ = !peers_equal(&q->peers, &f->peers);
        bool from_founder = strcmp(q->asker.peer_address, f->peers.items[0]) == 0;
        if (!a->peers_differ && from_founder && f->own_at != 0) {
            for (size_t i = 0; i < f->peers.count; i++) {
                void_question(&f->others[i]);
            }
        }
    }
    add_action(actions, BOOTSTRAP_REPLY)->answer = a;
}

/* --- handling responses --- */

/* Handles a response that reports an existing cluster. */
static void take_cluster(struct bootstrap *f, const struct bootstrap_answer *a, size_t at,
                         struct bootstrap_actions *actions)
{
    struct bootstrap_record *r = &f->record_out;
    if (a->record.size > 0) {
        buf_reset(&f->record_bytes);
        buf_put_bytes(&f->record_bytes, a->record);
        if (bootstrap_record_decode(buf_bytes(&f->record_bytes), r, NULL) != ERR_OK ||
            r->cluster_id != a->cluster_id) {
            return; /* the record is corrupt or of another cluster; wait for another response */
        }
        for (size_t i = 0; i < r->count; i++) {
            if (r->members[i].directory_id == f->self.directory_id) {
                decide(f, BOOTSTRAP_ADOPT, actions);
                return;
            }
        }
    }
    if (a->holds_entries) {
        memset(r, 0, sizeof *r);
        r->cluster_id = a->cluster_id;
        r->count = 1;
        r->members[0] = a->answerer;
        decide(f, BOOTSTRAP_JOIN, actions);
    } else {
        f->others[at].said = HOLDS_NOTHING;
        f->others[at].cluster_id = a->cluster_id;
    }
}

static void take_empty(struct bootstrap *f, size_t at, const struct bootstrap_answer *a)
{
    struct peer_state *peer = &f->others[at];
    peer->who = a->answerer;
    if (a->peers_differ) {
        peer->said = DIFFERS;
        peer->peers = a->peers;
    } else {
        bool as_listed = strcmp(a->answerer.peer_address, f->peers.items[at]) == 0;
        peer->said = as_listed ? EMPTY : STRANGER;
    }
}

static void take_answer(struct bootstrap *f, const struct bootstrap_answer *a,
                        struct bootstrap_actions *actions)
{
    size_t at = 0;
    while (at < f->peers.count && f->others[at].question != a->question) {
        at++;
    }
    if (a->question == 0 || at == f->peers.count ||
        a->answerer.directory_id == f->self.directory_id) {
        return; /* the response matches no outstanding request */
    }
    if (a->empty) {
        take_empty(f, at, a);
    } else {
        take_cluster(f, a, at, actions);
    }
}

/* --- creating the cluster --- */

/* Whether this node may create the cluster. It must be first in the peer list, and every other peer
 * must have responded "empty" to the outstanding request. On false, 'text' may give the reason. */
static bool may_found(const struct bootstrap *f, char text[BOOTSTRAP_TEXT_SIZE])
{
    if (f->own_at != 0 || count_said(f, EMPTY) != f->peers.count - 1) {
        return false;
    }
    if (f->peers.count > LIMIT_VOTERS_MAX) {
        add_text(text, "a new cluster can have at most %d nodes, the list has %zu",
                 LIMIT_VOTERS_MAX, f->peers.count);
        return false;
    }
    return !describe_twins(f, text);
}

static void found(struct bootstrap *f, uint64_t random, struct bootstrap_actions *actions)
{
    struct bootstrap_record *r = &f->record_out;
    memset(r, 0, sizeof *r);
    r->cluster_id = random;
    r->count = f->peers.count;
    for (size_t i = 0; i < r->count; i++) {
        r->members[i] = i == f->own_at ? f->self : f->others[i].who;
        memcpy(r->members[i].peer_address, f->peers.items[i], sizeof f->peers.items[i]);
    }
    decide(f, BOOTSTRAP_FOUND, actions);
}

static void found_or_wait(struct bootstrap *f, const struct bootstrap_event *event,
                          struct bootstrap_actions *actions)
{
    char text[BOOTSTRAP_TEXT_SIZE] = "";
    if (may_found(f, text)) {
        found(f, event->random, actions);
        return;
    }
    if (text[0] == '\0') {
        describe_wait(f, text);
    }
    if (strcmp(text, f->text) != 0) {
        memcpy(f->text, text, sizeof text);
        add_action(actions, BOOTSTRAP_WAIT)->text = f->text;
    }
}

/* --- public interface --- */

enum err_code bootstrap_open(const struct bootstrap_options *options, struct bootstrap **out,
                             struct err *e)
{
    CHECK(options->self.directory_id != 0);
    struct bootstrap_peers peers = *options->peers;
    const char *own = options->self.peer_address;
    if (peers.count == 0) {
        peers.count = 1;
        memcpy(peers.items[0], own, sizeof peers.items[0]);
    }
    if (peers.count > LIMIT_NODES_MAX || !peers_sorted(&peers)) {
        return err_set(e, ERR_INVALID, "the list of %zu peers is not in order", peers.count);
    }
    size_t own_at = peers_find(&peers, own);
    if (own_at == peers.count) {
        return err_set(e, ERR_INVALID, "--peers must include %s, the address of this node", own);
    }
    struct bootstrap_record record;
    if (options->record.size > 0 &&
        (bootstrap_record_decode(options->record, &record, e) != ERR_OK ||
         record.cluster_id != options->cluster_id)) {
        return err_set(e, ERR_INVALID,
                       "the bootstrap record does not belong to cluster %016" PRIx64,
                       options->cluster_id);
    }
    struct bootstrap *f = mem_zalloc(sizeof *f);
    f->state = options->cluster_id == 0 ? ASKING : SETTLED;
    f->self = options->self;
    f->peers = peers;
    f->own_at = own_at;
    f->cluster_id = options->cluster_id;
    f->holds_entries = options->holds_entries;
    buf_put_bytes(&f->record, options->record);
    check_invariants(f);
    *out = f;
    return ERR_OK;
}

void bootstrap_step(struct bootstrap *f, const struct bootstrap_event *event,
                    struct bootstrap_actions *actions)
{
    CHECK(event->random != 0);
    actions->count = 0;
    switch (event->type) {
    case BOOTSTRAP_TICK:
        break;
    case BOOTSTRAP_PEER_UP:
    case BOOTSTRAP_PEER_DOWN:
        set_connected(f, event->address, event->type == BOOTSTRAP_PEER_UP);
        break;
    case BOOTSTRAP_QUESTION:
        answer_question(f, event, actions);
        break;
    case BOOTSTRAP_ANSWER:
        if (f->state == ASKING) {
            take_answer(f, event->answer, actions);
        }
        break;
    }
    if (f->state == ASKING) {
        found_or_wait(f, event, actions);
    }
    if (f->state == ASKING && event->type != BOOTSTRAP_QUESTION) {
        ask_who_is_due(f, event, actions);
    }
    check_invariants(f);
}

void bootstrap_settle(struct bootstrap *f, uint64_t cluster_id, struct bytes record)
{
    CHECK(cluster_id == f->cluster_id);
    set_state(f, SETTLED);
    f->holds_entries = f->holds_entries || record.size > 0;
    buf_reset(&f->record);
    buf_put_bytes(&f->record, record);
    check_invariants(f);
}

void bootstrap_set_holds_entries(struct bootstrap *f)
{
    CHECK(f->state == SETTLED);
    f->holds_entries = true;
}

bool bootstrap_is_settled(const struct bootstrap *f)
{
    return f->state == SETTLED;
}

const char *bootstrap_text(const struct bootstrap *f)
{
    return f->text;
}

void bootstrap_close(struct bootstrap *f)
{
    if (f == NULL) {
        return;
    }
    buf_deinit(&f->record);
    buf_deinit(&f->record_bytes);
    mem_free(f);
}

bool bootstrap_is_formed(const struct bootstrap_voter *voters, size_t count,
                         char text[BOOTSTRAP_TEXT_SIZE])
{
    size_t ready = 0;
    for (size_t i = 0; i < count; i++) {
        ready += voters[i].match_index > 0;
    }
    text[0] = '\0';
    add_text(text, "cluster is forming, %zu of %zu", ready, count);
    const char *before = ": waits for ";
    for (size_t i = 0; i < count; i++) {
        if (voters[i].match_index == 0) {
            add_text(text, "%s%s", before, voters[i].name);
            before = ", ";
        }
    }
    return count > 0 && ready == count;
}
