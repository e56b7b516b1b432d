/* SPDX-License-Identifier: Apache-2.0 */
/* The private state of a replica, shared by these files:
 *
 *   replica.c          startup, event dispatch, timers and status
 *   raft_update.c      one raft_step() and its effects
 *   raft_receive.c     incoming messages and their guards
 *   raft_send.c        outgoing messages, and catching up lagging peers
 *   raft_lead.c        proposals, the barrier, reads and leadership transfer
 *   raft_loss.c        nodes that have lost entries
 *   raft_change.c      membership changes
 *   raft_follow.c      staleness, special votes and snapshots
 *   raft_succession.c  when to campaign after a leader is lost
 *
 * Only raft_update_step() calls raft_step(). Work that depends on the outcome runs later, in
 * raft_settle(). */
#ifndef TIDEMARK_RAFT_RAFT_REPLICA_H
#define TIDEMARK_RAFT_RAFT_REPLICA_H

#include <raft.h>

#include "base/random.h"
#include "raft/raft_core.h"
#include "raft/raft_flight.h"
#include "raft/raft_guard.h"
#include "raft/raft_history.h"
#include "raft/raft_log.h"
#include "raft/raft_message.h"
#include "raft/raft_outbox.h"
#include "raft/raft_reads.h"
#include "raft/replica.h"

enum {
    RAFT_APPEND_SIZE = 1 * LIMIT_MIB, /* default size limit of one append */
    RAFT_FEED_ENTRIES = 256,          /* entries per catch-up batch */
    RAFT_FEED_SIZE = 256 * LIMIT_KIB, /* bytes per catch-up batch, unless one entry is larger */
    RAFT_FEED_GROWTH_MAX = 4,         /* maximum factor by which batches grow for a fast peer */
    RAFT_WINDOW_SIZE_MAX = 16 * LIMIT_MIB, /* unacknowledged bytes at which new entries wait */
    RAFT_APPLY_ENTRIES = 512,              /* entries per ACTION_APPLY */
    /* How far a server may lag when it is promoted. A leader may have this many uncommitted
     * entries. */
    RAFT_CATCH_UP_DISTANCE = LIMIT_UNCOMMITTED_ENTRIES,
    RAFT_CHANGE_ELECTIONS = 4,   /* election timeouts that a membership change may wait */
    RAFT_TRANSFER_ELECTIONS = 2, /* election timeouts that a transfer may take */
    RAFT_GONE_ELECTIONS = 10,    /* election timeouts between two elections without a pre-vote */
    RAFT_SHUNNED_ELECTIONS = 3,  /* election timeouts for which a shunned node does not campaign */
    RAFT_ELECTION_MS = 500, /* the election timeout at bootstrap, which the network must allow */
    RAFT_VOTE_MS = 8000,    /* time that the slowest working disk may need to store a vote */
    RAFT_ANNOUNCE_MS = 2,   /* how long a commit index waits for an append that carries it */
};

/* A "feed" sends a lagging peer its missing entries, from memory or disk. It sends one batch at a
 * time, so that new writes continue in between. While the peer stores each batch within a heartbeat
 * interval, first the batches grow, and then the window of unacknowledged bytes. */
struct raft_feed {
    bool active;
    uint64_t begin;    /* first index of the feed */
    uint64_t next;     /* first entry not sent yet */
    uint64_t end;      /* last entry that libraft wanted to send */
    uint64_t token;    /* token of the pending disk read, or 0 */
    uint64_t moved_ms; /* when the last batch was sent or requested from disk */
};

/* The last append or response of a peer, or the bytes that stood in for it. */
struct raft_contact {
    uint64_t term;
    uint64_t ms;
    uint64_t peer_clock_ms; /* the peer's clock when bytes first stood in, or 0 */
};

/* How long a peer took to store our entries. One entry at a time is timed. */
struct raft_store_times {
    uint64_t index; /* the entry that is being timed, or 0 */
    uint64_t since_ms;
    uint64_t last_ms, before_ms; /* the latest two results */
};

struct raft_peer {
    uint64_t id;
    uint64_t heard_ms;    /* last message of any kind; 0: never */
    uint64_t sent_ms;     /* last append of any kind */
    uint64_t sent_index;  /* last index of that append; prev_log_index if it was empty */
    uint64_t sent_commit; /* the commit index that the peer has learned from us */
    uint64_t announce_ms; /* when to send the commit index in a message of its own, or 0 */
    bool reads;           /* the peer waits for a read index */
    uint64_t neutral_ms;  /* last neutral heartbeat, which the peer answers without disk I/O */
    uint64_t match_before_link; /* the peer's match index when its current connection came up */
    struct raft_feed feed;
    struct raft_flight flight;
    unsigned pace; /* quickly stored batches less slow ones; sets a feed's batch size and window */
    struct raft_contact contact;
    struct raft_store_times stores;
    uint64_t loss_round;                 /* the unanswered ping that follows a lost flight, or 0 */
    struct raft_guard_transfer transfer; /* the transfer of our snapshot to the peer */
};

/* An ACTION_APPEND that is not durable yet. */
struct raft_append_out {
    uint64_t token;
    uint64_t last; /* index and term of its last entry, as written */
    uint64_t term;
    uint64_t valid; /* its last index that has not been truncated since */
};

struct raft_snapshot {
    uint64_t index; /* 0 if there is no snapshot */
    uint64_t term;
    struct configuration configuration;
};

struct raft_transfer {
    bool wanted;
    uint64_t target;
    uint64_t deadline_ms;
};

struct raft_change {
    bool wanted;
    struct configuration to;
    struct raft_round round; /* the ping round started for this change */
    uint64_t deadline_ms;
};

/* Why this node is about to campaign ahead of libraft's timer. */
enum raft_turn {
    RAFT_TURN_NONE,
    RAFT_TURN_SILENT, /* if the leader stays silent */
    RAFT_TURN_DEAD,   /* the leader's process is dead */
    RAFT_TURN_RETRY,  /* a worse candidate has asked for our vote */
};

/* The state for campaigning early after a leader is lost (safety-rules.md I). A "turn" is such a
 * scheduled campaign. */
struct raft_succession {
    uint64_t leader;   /* the last leader heard in any term, or 0 */
    uint64_t heard_ms; /* when that leader was last heard */
    bool dead;         /* its process was reported dead since */
    enum raft_turn turn;
    uint64_t term;        /* the turn is valid only in this term */
    uint64_t earliest_ms; /* the earliest time for the turn */
    unsigned retries_left;
    uint64_t denied_id; /* the last candidate whose pre-vote was denied in favour of the leader */
    uint64_t denied_ms;
    uint64_t took_over_ms; /* when this node last campaigned without a pre-vote, or 0 */
    uint64_t led_ms;       /* when this node last stopped leading, or 0 */
    bool is_shunned;
};

/* The latest time at which the applied state is known to have included all acknowledged writes. */
struct raft_current {
    bool known;
    uint64_t ms;
    uint64_t next_index; /* applying this index advances 'ms' to 'next_ms'; 0 if none */
    uint64_t next_term;  /* term of the leader that reported next_index as committed */
    uint64_t next_ms;
    struct raft_round round; /* the ping round that confirms the leader after a long pause */
};

struct replica {
    struct replica_options options;
    struct raft_guards guards;
    struct raft core;
    struct random random; /* seeds libraft each time it starts */
    uint64_t starts;      /* libraft starts, including restarts to record a vote */
    uint64_t steps;       /* calls of raft_step(), for detecting progress */
    uint64_t now_ms;
    uint64_t timeout_ms;  /* when libraft last had a TIMEOUT */
    unsigned election_ms; /* libraft's election timeout, which grows after failed elections */
    /* Elections since the last leader that timed out before their votes arrived. */
    unsigned late_votes;
    bool stopped;            /* ACTION_STOP was given: every event is refused */
    struct actions *actions; /* output of the event being processed */

    struct raft_log log;
    struct raft_history history;
    struct raft_snapshot snapshot;
    struct raft_append_out *appends; /* oldest first */
    size_t append_count;
    size_t append_capacity;
    uint64_t token;         /* the last token issued */
    uint64_t durable;       /* the log is durable up to this index, as reported to libraft */
    uint64_t commit;        /* highest commit index seen; survives a restart of libraft */
    uint64_t commit_heard;  /* highest commit index reported by a leader */
    uint64_t commit_stated; /* replica_state.commit_stated */
    uint64_t apply_given;   /* last entry handed out in ACTION_APPLY */
    uint64_t applied;
    uint64_t told; /* index of the last configuration reported to libraft as committed */
    bool installing;
    struct raft_snapshot install;

    struct raft_outbox outbox;
    uint64_t hard_term; /* the term of the latest ACTION_HARD_STATE */
    uint64_t hard_vote;
    uint64_t hard_since_ms;                  /* when the pending hard state writes began */
    struct raft_peer peers[LIMIT_NODES_MAX]; /* members; removed ones are dropped lazily */
    size_t peer_count;

    /* The values of the last ACTION_ROLE. */
    enum replica_role role;
    uint64_t role_term;
    uint64_t role_leader;

    uint64_t leader_heard_ms; /* follower: last message of a leader of our term; 0: none yet */
    uint64_t leader_id;       /* the sender of that message */
    struct raft_succession succession;
    struct raft_current current;

    bool leading; /* raft_lead_begin() has run for this leadership */
    uint64_t lead_term;
    uint64_t lead_index; /* our first entry of this term; 0: not appended yet */
    uint64_t round_number;
    struct raft_reads reads;
    struct raft_change change;
    struct raft_transfer transfer;
};

/* --- replica.c --- */
struct raft_peer *raft_peer_find(struct replica *r, uint64_t id); /* NULL: none */
struct raft_peer *raft_peer_get(struct replica *r, uint64_t id);  /* adds only members, else NULL */
void raft_stop(struct replica *r, const char *reason);
bool raft_term_at(const struct replica *r, uint64_t index, uint64_t *term); /* or the snapshot's */
/* Lengthens the election timeout, up to 'limit_ms', after an election that led to no commit. */
void raft_elect_longer(struct replica *r, unsigned limit_ms);

/* --- raft_update.c --- */

/* A libraft event together with our entries, which have the payloads for the entries that
 * libraft's update refers to. */
struct raft_input {
    struct raft_event event;
    struct entry *const *entries;
    size_t count;
    struct raft_core_entries *core; /* owns the batch token; may be NULL */
};

/* Runs raft_step() and emits the resulting actions for hard state, log, snapshots and messages.
 * Returns 0, a libraft error such as RAFT_NOTLEADER, or -1 after raft_stop(). */
int raft_update_step(struct replica *r, struct raft_input *input);
/* Starts libraft from the replica's log, configurations and snapshot, with the given term and
 * vote. Requests a hard state write if they are new. */
int raft_update_start(struct replica *r, uint64_t term, uint64_t voted_for);
/* Reports configuration 'c' to libraft as committed. */
void raft_update_tell(struct replica *r, const struct configuration *c);
/* Does all work that depends on libraft's new state. Runs after every event. */
void raft_settle(struct replica *r);

/* --- raft_receive.c --- */
enum err_code raft_receive(struct replica *r, const struct event *event, struct err *e);
void raft_receive_arriving(struct replica *r, const struct event *event);
/* G17. Call it before a timeout: the peers that have answered everything count as alive. */
void raft_receive_idle_peers(struct replica *r);

/* --- raft_send.c --- */
void raft_send_packet(struct replica *r, uint64_t peer, const struct raft_packet *p);
void raft_send_core(struct replica *r, const struct raft_message *m);
/* Tells the peer that 'index' is committed, unless an append did, or will. */
void raft_send_commit(struct replica *r, struct raft_peer *peer, uint64_t index);
/* Sends the commit index to a peer that has lacked it for RAFT_ANNOUNCE_MS. */
void raft_send_announce(struct replica *r, struct raft_peer *peer);
/* Sends the next catch-up batch if the peer has an active feed. */
void raft_send_feed(struct replica *r, struct raft_peer *peer);
/* When raft_send_feed() can send without a further acknowledgement; UINT64_MAX: never. */
uint64_t raft_send_feed_deadline(const struct raft_peer *peer);
/* Call it for a response of our term, before libraft sees it. */
void raft_send_result(struct replica *r, uint64_t id,
                      const struct raft_append_entries_result *result);
/* Counts the unacknowledged appends as lost. */
void raft_send_lost(struct raft_peer *peer);
enum err_code raft_send_log_read(struct replica *r, const struct event *event, struct err *e);

/* --- raft_lead.c --- */
enum err_code raft_lead_submit(struct replica *r, struct event *event, struct err *e);
enum err_code raft_lead_read(struct replica *r, const struct event *event, struct err *e);
enum err_code raft_lead_commit_wanted(struct replica *r, const struct event *event, struct err *e);
enum err_code raft_lead_transfer(struct replica *r, uint64_t target, struct err *e);
enum err_code raft_lead_step_down(struct replica *r, struct err *e);
int raft_lead_propose(struct replica *r, struct entry *const *entries, size_t count);
bool raft_lead_ready(const struct replica *r); /* reads and membership changes are allowed */
void raft_lead_begin(struct replica *r);
void raft_lead_end(struct replica *r);
void raft_lead_settle(struct replica *r);
void raft_lead_pong(struct replica *r, uint64_t sender, uint64_t term, uint64_t round);
uint64_t raft_lead_deadline(const struct replica *r); /* UINT64_MAX: none */
void raft_lead_ask(struct replica *r, const struct raft_round *round, bool all);
void raft_lead_ping(struct replica *r, uint64_t id, const struct raft_round *round);
bool raft_lead_has_majority(const struct replica *r, const struct raft_round *round);
uint64_t raft_lead_match(const struct replica *r, uint64_t id);

/* --- raft_loss.c --- */
/* Rule A11. Whether this node may take part in the election of a candidate with that log. */
bool raft_loss_may_elect(const struct replica *r, uint64_t last_term, uint64_t last_index);
bool raft_loss_may_campaign(const struct replica *r);
/* Rule A12. True: 'leader' has 'term' at an index where we have committed another term, and the
 * replica has stopped. */
bool raft_loss_contradicts(struct replica *r, uint64_t leader, uint64_t index, uint64_t term);
/* Rule A13. Records the peer's match index when a new connection to it comes up. */
enum err_code raft_loss_peer_linked(struct replica *r, uint64_t id, struct err *e);
/* Leader only. If the peer rejects an index that it acknowledged on an earlier connection, steps
 * down and returns true. */
bool raft_loss_peer_lost(struct replica *r, uint64_t id, uint64_t rejected);

/* --- raft_change.c --- */
enum err_code raft_change_ask(struct replica *r, const struct configuration *to, struct err *e);
void raft_change_settle(struct replica *r);
void raft_change_fail(struct replica *r, const char *reason);

/* --- raft_succession.c --- */
void raft_succession_heard(struct replica *r); /* call for each message from r->leader_id */
/* The leader of our term has spoken within an election timeout, and is not known to be dead. */
bool raft_succession_hears_leader(const struct replica *r);
enum err_code raft_succession_leader_gone(struct replica *r, uint64_t id, struct err *e);
/* Call after libraft has answered a vote request. */
void raft_succession_asked(struct replica *r, const struct raft_request_vote *request);
/* Rule H4. Whether this node is shunned, and still leaves the election to the others. */
bool raft_succession_holds_back(const struct replica *r);
void raft_succession_settle(struct replica *r);
uint64_t raft_succession_deadline(const struct replica *r); /* UINT64_MAX: none */

/* --- raft_follow.c --- */
/* Whether the whole log is durable and no snapshot is being installed. Campaigning requires
 * this. */
bool raft_follow_is_settled(const struct replica *r);
/* Returns true if this follower is the sole voter, in which case libraft must not start the
 * election (G16). The node becomes leader in a new term if its log is durable. */
bool raft_follow_alone(struct replica *r);
/* Records a message from the leader of our term. */
void raft_follow_heard(struct replica *r, uint64_t leader);
/* Records that the leader of 'term' has reported 'index' as committed. */
void raft_follow_committed(struct replica *r, uint64_t term, uint64_t index);
void raft_follow_current(struct replica *r); /* updates r->current; call after every event */
/* Starts a ping round if nothing has happened since 'since_ms' for over two election timeouts. */
void raft_follow_gap(struct replica *r, uint64_t since_ms, uint64_t now_ms);
/* True: the request is answered here (safety-rules.md B5), libraft must not see it. */
bool raft_follow_vote(struct replica *r, const struct raft_packet *p);
enum err_code raft_follow_installed(struct replica *r, const struct event *event, struct err *e);
enum err_code raft_follow_checkpoint(struct replica *r, const struct event *event, struct err *e);

#endif
