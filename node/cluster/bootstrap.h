/* SPDX-License-Identifier: Apache-2.0 */
/* Cluster bootstrap, which happens once (safety-rules.md B4). Nodes with empty
 * directories and the same list of peers find out whether a cluster exists. If
 * any peer has one, they adopt or join it. The first address of the list
 * creates a new cluster only if every listed peer responds "empty". The module
 * takes events, returns actions and does no I/O.
 *
 *   bootstrap_open ──► ASKING ── FOUND / ADOPT / JOIN ──► DECIDED
 *        │                                                  │ bootstrap_settle()
 *        └── the directory is not empty ─────────────► SETTLED ──► bootstrap_close
 *
 * In DECIDED the node responds to nobody: "empty" is no longer true, and the
 * cluster is not yet durable here. The caller stores cluster_id and 'bootstrap'
 * in ONE write of the hard state, which ends the directory's emptiness, and
 * then calls bootstrap_settle(). Entry 1 of the log is
 * bootstrap_record.configuration, with term 1. A start that finds the record
 * but no entry 1 writes that entry.
 *
 * A response counts only for the request that it belongs to. A request is void
 * once the peer's link is lost, or once we respond "empty" to the first node.
 * Otherwise a late response about a cluster that no longer exists could divert
 * this node after the first node has counted it.
 *
 * Belongs to one thread. */
#ifndef TIDEMARK_NODE_CLUSTER_BOOTSTRAP_H
#define TIDEMARK_NODE_CLUSTER_BOOTSTRAP_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"

enum {
    BOOTSTRAP_ASK_INTERVAL_MS = 200,
    /* The founder asks again who said "empty": rarely, because it voids the other's questions. */
    BOOTSTRAP_ASK_AGAIN_MS = 2000,
    BOOTSTRAP_TEXT_SIZE = 512,
    BOOTSTRAP_RECORD_SIZE_MAX = 8 * LIMIT_KIB,
};

/* A directory as it names itself. */
struct bootstrap_member {
    uint64_t directory_id;
    char name[LIMIT_NAME_SIZE_MAX + 1];
    char peer_address[LIMIT_ADDRESS_SIZE_MAX + 1];
    char client_address[LIMIT_ADDRESS_SIZE_MAX + 1];
};

/* Sorted bytewise, without duplicates, our own among them. */
struct bootstrap_peers {
    size_t count; /* 0 and 1: this node founds alone */
    char items[LIMIT_NODES_MAX][LIMIT_ADDRESS_SIZE_MAX + 1];
};

/* What entry 1 was made from; kept in hard state (hard_state.founding, encoded
 * by bootstrap_wire.h) and given to the peers it names. */
struct bootstrap_record {
    uint64_t cluster_id;
    size_t count;
    struct bootstrap_member members[LIMIT_VOTERS_MAX]; /* in order of peer_address */
    struct bytes configuration; /* payload of entry 1, the same bytes everywhere; borrowed */
};

struct bootstrap_options {
    struct bootstrap_member self;
    const struct bootstrap_peers *peers;
    uint64_t cluster_id; /* of hard state; 0: the directory is empty */
    bool
        holds_entries; /* the log or a checkpoint holds the cluster's first entry, or what came of it */
    struct bytes record; /* hard_state.founding; may be empty */
    uint64_t random;     /* fresh; never 0 */
};

struct bootstrap_question {
    uint64_t question;
    struct bootstrap_member asker;
    struct bootstrap_peers peers;
};

struct bootstrap_answer {
    uint64_t question;
    struct bootstrap_member answerer;
    bool empty;          /* no cluster here, counted for this question */
    bool peers_differ;   /* empty too, but with another list of peers: 'peers' */
    uint64_t cluster_id; /* unless empty */
    bool holds_entries;  /* unless empty */
    struct bytes record; /* unless empty: encoded bootstrap_record, or nothing; borrowed */
    struct bootstrap_peers peers;
};

enum bootstrap_event_type {
    BOOTSTRAP_TICK,      /* time passed: every BOOTSTRAP_ASK_INTERVAL_MS or so */
    BOOTSTRAP_PEER_UP,   /* 'address' can be talked to */
    BOOTSTRAP_PEER_DOWN, /* its link is lost */
    BOOTSTRAP_QUESTION,  /* a peer asks */
    BOOTSTRAP_ANSWER,    /* a peer answers */
};

struct bootstrap_event {
    enum bootstrap_event_type type;
    uint64_t now_ms;
    uint64_t random;     /* fresh with every event, unpredictable, never 0 */
    const char *address; /* PEER_UP, PEER_DOWN: as in the list; others are ignored */
    const struct bootstrap_question *question;
    const struct bootstrap_answer *answer;
};

enum bootstrap_action_type {
    BOOTSTRAP_ASK,   /* 'question' to the peer at 'address' */
    BOOTSTRAP_REPLY, /* 'answer' on the link that the question came from */
    BOOTSTRAP_FOUND, /* we are the founder: encode a configuration of record.members, all
                       voters, put it into record.configuration, make it durable, settle */
    BOOTSTRAP_ADOPT, /* make 'record' durable, settle */
    BOOTSTRAP_JOIN,  /* record.cluster_id is the cluster; members[0] is who told us. Make the
                       cluster id durable without a record, settle, ask to be added */
    BOOTSTRAP_WAIT,  /* 'text' says for whom; given when it changes */
};

struct bootstrap_action {
    enum bootstrap_action_type type;
    const char *address;                       /* ASK */
    const struct bootstrap_question *question; /* ASK */
    const struct bootstrap_answer *answer;     /* REPLY */
    const struct bootstrap_record *record;     /* FOUND, ADOPT, JOIN */
    const char *text;                          /* WAIT */
};

enum { BOOTSTRAP_ACTIONS_MAX = LIMIT_NODES_MAX + 2 };

/* All that actions point to lives until the next step. */
struct bootstrap_actions {
    size_t count;
    struct bootstrap_action items[BOOTSTRAP_ACTIONS_MAX];
};

struct bootstrap;

/* ERR_INVALID: our own peer_address is not in the list, the list is not sorted,
 * or the record is not that of the cluster. */
MUST_CHECK enum err_code bootstrap_open(const struct bootstrap_options *options,
                                        struct bootstrap **out, struct err *e);
void bootstrap_step(struct bootstrap *f, const struct bootstrap_event *event,
                    struct bootstrap_actions *actions);
/* The decision is durable. 'record' is empty after a JOIN; copied. */
void bootstrap_settle(struct bootstrap *f, uint64_t cluster_id, struct bytes record);
/* The log now holds entries of the cluster (a joined node got its first ones). */
void bootstrap_set_holds_entries(struct bootstrap *f);
bool bootstrap_is_settled(const struct bootstrap *f);
/* For status, as in BOOTSTRAP_WAIT; "" when settled. */
const char *bootstrap_text(const struct bootstrap *f);
void bootstrap_close(struct bootstrap *f); /* NULL is fine */

/* Sorts, drops duplicates. ERR_FULL: more than LIMIT_NODES_MAX; ERR_RANGE: one is too long. */
MUST_CHECK enum err_code bootstrap_peers_make(const char *const *addresses, size_t count,
                                              struct bootstrap_peers *out, struct err *e);

/* --- forming: founded, but clients wait until all founders have adopted --- */

/* A voter of the configuration in force and how much of the log it is known to
 * hold (replica's match index; the leader's own last index for itself). */
struct bootstrap_voter {
    const char *name;
    uint64_t match_index;
};

/* Leader, while the replicated state does not say ClusterFormed: true when every
 * voter holds entry 1, so that the command is to be proposed now (once, until
 * it is applied or the leadership ends). 'text' gets "cluster is forming, 1 of 3: waits for n2, n3". */
bool bootstrap_is_formed(const struct bootstrap_voter *voters, size_t count,
                         char text[BOOTSTRAP_TEXT_SIZE]);

#endif
