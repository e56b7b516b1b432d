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
    /* How often the first node repeats its request to a peer that responded "empty". The interval
     * is long, because each request voids that peer's own requests. */
    BOOTSTRAP_ASK_AGAIN_MS = 2000,
    BOOTSTRAP_TEXT_SIZE = 512,
    BOOTSTRAP_RECORD_SIZE_MAX = 8 * LIMIT_KIB,
};

/* A node's identity and addresses, as the node itself reports them. */
struct bootstrap_member {
    uint64_t directory_id;
    char name[LIMIT_NAME_SIZE_MAX + 1];
    char peer_address[LIMIT_ADDRESS_SIZE_MAX + 1];
    char client_address[LIMIT_ADDRESS_SIZE_MAX + 1];
};

/* The peer addresses, including our own, sorted bytewise and without duplicates. */
struct bootstrap_peers {
    size_t count; /* 0 or 1: this node bootstraps a cluster by itself */
    char items[LIMIT_NODES_MAX][LIMIT_ADDRESS_SIZE_MAX + 1];
};

/* The initial members, from which log entry 1 was made. The record is kept in hard_state.founding,
 * encoded by bootstrap_wire.h, and is sent to the peers that it names. */
struct bootstrap_record {
    uint64_t cluster_id;
    size_t count;
    struct bootstrap_member members[LIMIT_VOTERS_MAX]; /* in order of peer_address */
    struct bytes configuration; /* payload of entry 1, the same bytes everywhere; borrowed */
};

struct bootstrap_options {
    struct bootstrap_member self;
    const struct bootstrap_peers *peers;
    uint64_t cluster_id; /* from the hard state; 0: the data directory is empty */
    bool holds_entries;  /* the log holds the cluster's first entry, or a checkpoint covers it */
    struct bytes record; /* hard_state.founding; may be empty */
    uint64_t random;     /* a fresh random number; never 0 */
};

struct bootstrap_question {
    uint64_t question;
    struct bootstrap_member asker;
    struct bootstrap_peers peers;
};

struct bootstrap_answer {
    uint64_t question;
    struct bootstrap_member answerer;
    bool empty; /* the responder has no cluster; valid only for this request */
    /* The responder is empty, but was started with the different list in 'peers'. */
    bool peers_differ;
    uint64_t cluster_id; /* valid unless 'empty' is set */
    /* The responder has log entries of the cluster; valid unless 'empty' is set. */
    bool holds_entries;
    /* An encoded bootstrap_record, or no bytes; borrowed; valid unless 'empty' is set. */
    struct bytes record;
    struct bootstrap_peers peers;
};

enum bootstrap_event_type {
    BOOTSTRAP_TICK,      /* time passed: every BOOTSTRAP_ASK_INTERVAL_MS or so */
    BOOTSTRAP_PEER_UP,   /* the link to 'address' is up */
    BOOTSTRAP_PEER_DOWN, /* the link to 'address' is lost */
    BOOTSTRAP_QUESTION,  /* a peer's request has arrived */
    BOOTSTRAP_ANSWER,    /* a peer's response has arrived */
};

struct bootstrap_event {
    enum bootstrap_event_type type;
    uint64_t now_ms;
    uint64_t random; /* fresh with every event, unpredictable, never 0 */
    /* For PEER_UP and PEER_DOWN; an address that is not in the peer list is ignored. */
    const char *address;
    const struct bootstrap_question *question;
    const struct bootstrap_answer *answer;
};

enum bootstrap_action_type {
    BOOTSTRAP_ASK,   /* send 'question' to the peer at 'address' */
    BOOTSTRAP_REPLY, /* send 'answer' on the link that the request came from */
    /* This node creates the cluster. Encode a configuration with all record.members as voters into
     * record.configuration, make the record durable, and call bootstrap_settle(). */
    BOOTSTRAP_FOUND,
    BOOTSTRAP_ADOPT, /* make 'record' durable, then call bootstrap_settle() */
    /* Join the cluster record.cluster_id, which members[0] has reported. Make the cluster id
     * durable without a record, call bootstrap_settle(), and ask to be added. */
    BOOTSTRAP_JOIN,
    /* 'text' names the peers that the node waits for; emitted when the text changes. */
    BOOTSTRAP_WAIT,
};

struct bootstrap_action {
    enum bootstrap_action_type type;
    const char *address;                       /* for BOOTSTRAP_ASK */
    const struct bootstrap_question *question; /* for BOOTSTRAP_ASK */
    const struct bootstrap_answer *answer;     /* for BOOTSTRAP_REPLY */
    /* For BOOTSTRAP_FOUND, BOOTSTRAP_ADOPT and BOOTSTRAP_JOIN. */
    const struct bootstrap_record *record;
    const char *text; /* for BOOTSTRAP_WAIT */
};

enum { BOOTSTRAP_ACTIONS_MAX = LIMIT_NODES_MAX + 2 };

/* The pointers in the actions are valid until the next bootstrap_step(). */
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
/* Call this once the decision to create, adopt or join a cluster is durable. 'record' is copied. It
 * is empty after BOOTSTRAP_JOIN. */
void bootstrap_settle(struct bootstrap *f, uint64_t cluster_id, struct bytes record);
/* The log now holds entries of the cluster (a joined node got its first ones). */
void bootstrap_set_holds_entries(struct bootstrap *f);
bool bootstrap_is_settled(const struct bootstrap *f);
/* Returns the text of BOOTSTRAP_WAIT for the node status, or "" once the bootstrap is settled. */
const char *bootstrap_text(const struct bootstrap *f);
void bootstrap_close(struct bootstrap *f); /* NULL is fine */

/* Builds a sorted peer list without duplicates. ERR_FULL: there are more than LIMIT_NODES_MAX
 * addresses. ERR_RANGE: an address is too long. */
MUST_CHECK enum err_code bootstrap_peers_make(const char *const *addresses, size_t count,
                                              struct bootstrap_peers *out, struct err *e);

/* --- forming: the cluster exists, but clients wait until all initial members have adopted it
 * --- */

/* A voter of the current configuration and its Raft match index. For the leader itself, that is its
 * last log index. */
struct bootstrap_voter {
    const char *name;
    uint64_t match_index;
};

/* Returns true when every voter holds entry 1. The leader calls this until the replicated state
 * records ClusterFormed. On true it proposes that command, and does not repeat it while the
 * proposal is pending and it still leads. 'text' gets a status such as "cluster is forming, 1 of 3:
 * waits for n2, n3". */
bool bootstrap_is_formed(const struct bootstrap_voter *voters, size_t count,
                         char text[BOOTSTRAP_TEXT_SIZE]);

#endif
