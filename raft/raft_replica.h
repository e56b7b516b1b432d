/* SPDX-License-Identifier: Apache-2.0 */
/* The inside of a replica, shared by the files that make it up:
 *
 *   replica.c       start, events in, time, what is looked at from outside
 *   raft_update.c   one raft_step() and all that follows from it
 *   raft_receive.c  messages in, through the guards
 *   raft_send.c     messages out: filled, split, fed from disk
 *   raft_lead.c     what a leader does: submit, barrier, reads, transfer
 *   raft_loss.c     nodes that have lost entries: the election floor, contradictions, lost acks
 *   raft_change.c   membership steps
 *   raft_follow.c   what a follower does: the unaware voter's vote, installs
 *   raft_succession.c  when to campaign after a leader is lost
 *
 * Rule of the house: raft_step() is called by raft_update_step() alone, and all
 * that depends on its outcome runs later, in raft_settle(). */
#ifndef TIDEMARK_RAFT_RAFT_REPLICA_H
#define TIDEMARK_RAFT_RAFT_REPLICA_H

#include <raft.h>

#include "base/random.h"
#include "raft/raft_core.h"
#include "raft/raft_guard.h"
#include "raft/raft_history.h"
#include "raft/raft_log.h"
#include "raft/raft_message.h"
#include "raft/raft_outbox.h"
#include "raft/raft_reads.h"
#include "raft/replica.h"

enum {
    RAFT_APPEND_SIZE = 1 * LIMIT_MIB, /* of one append, if the options don't say */
    RAFT_FEED_ENTRIES = 256,          /* of one piece for a lagging peer */
    RAFT_FEED_SIZE = 256 * LIMIT_KIB, /* of one, unless one entry is larger */
    RAFT_FEED_GROWTH_MAX = 4,         /* times that, for a peer that stores pieces quickly */
    RAFT_APPLY_ENTRIES = 512,         /* of one ACTION_APPLY */
    /* Entries that a server may lack when it is promoted: what a leader has open at any time. */
    RAFT_CATCH_UP_DISTANCE = LIMIT_UNCOMMITTED_ENTRIES,
    RAFT_CHANGE_ELECTIONS = 4,   /* election timeouts that a step waits for its majorities */
    RAFT_TRANSFER_ELECTIONS = 2, /* election timeouts that a transfer may take */
    RAFT_GONE_ELECTIONS = 10,    /* election timeouts between two elections without a pre-vote */
    RAFT_ELECTION_MS = 500,      /* with which a cluster is founded: its network allows that */
    RAFT_VOTE_MS = 8000,         /* in which the slowest disk that works has stored a vote */
    RAFT_ANNOUNCE_MS = 2,        /* how long a commit index waits for an append that carries it */
};

/* Committed entries that a peer lacks, from memory or disk. The next piece goes when the
 * peer has stored the last one: writes go on between them. Pieces grow while that is quick: else
 * a peer would get no more than one small piece for each sync of its disk, and never catch up. */
struct raft_feed {
    bool active;
    uint64_t begin;    /* where it began */
    uint64_t next;     /* first entry not sent yet */
    uint64_t end;      /* last entry that libraft wanted to send */
    uint64_t token;    /* of the read that is out, 0: none */
    uint64_t moved_ms; /* when the last piece was sent or asked for */
    unsigned growth;   /* 1 to RAFT_FEED_GROWTH_MAX */
};

struct raft_peer {
    uint64_t id;
    uint64_t heard_ms;          /* last message of any kind; 0: never */
    uint64_t sent_ms;           /* last append of any kind */
    uint64_t sent_index;        /* last entry of that append, or the one before it */
    uint64_t sent_commit;       /* up to where it knows from us what is committed */
    uint64_t announce_ms;       /* when a later commit gets a message of its own; 0: none is due */
    bool reads;                 /* it waits for the index of a read */
    uint64_t neutral_ms;        /* last one that is answered at once, whatever the disk does */
    uint64_t match_before_link; /* what it had acknowledged to us before its link came up */
    struct raft_feed feed;
    struct raft_guard_transfer transfer; /* of our snapshot */
};

/* An ACTION_APPEND that is not durable yet. */
struct raft_append_out {
    uint64_t token;
    uint64_t last; /* index and term of its last entry, as written */
    uint64_t term;
    uint64_t valid; /* last index of it that was not replaced since */
};

struct raft_snapshot {
    uint64_t index; /* 0: none */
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
    struct raft_round round; /* began after the step was asked for */
    uint64_t deadline_ms;
};

/* Why this node is about to campaign ahead of libraft's timer. */
enum raft_turn {
    RAFT_TURN_NONE,
    RAFT_TURN_SILENT, /* if the leader stays silent */
    RAFT_TURN_DEAD,   /* the leader's process is dead */
    RAFT_TURN_RETRY,  /* a worse candidate has asked for our vote */
};

/* safety-rules.md I */
struct raft_succession {
    uint64_t leader;   /* the last one heard, in whatever term; 0: none yet */
    uint64_t heard_ms; /* when */
    bool dead;         /* its process was reported dead since */
    enum raft_turn turn;
    uint64_t term;        /* the turn is void in any other */
    uint64_t earliest_ms; /* of the turn */
    unsigned retries_left;
    uint64_t took_over_ms; /* when it last campaigned without a pre-vote; 0: never */
};

/* Until when the state applied here is known to have all that was acknowledged. */
struct raft_current {
    bool known;
    uint64_t ms;
    uint64_t next_index; /* with this entry also until next_ms; 0: nothing is to come */
    uint64_t next_term;  /* of who said that it is committed */
    uint64_t next_ms;
    struct raft_round round; /* runs after a gap, until something newer is known */
};

struct replica {
    struct replica_options options;
    struct raft_guards guards;
    struct raft core;
    struct random random; /* seeds libraft each time it starts */
    uint64_t starts;      /* of libraft: 1, and one more for each vote that it could not give */
    uint64_t steps;       /* of libraft, to see whether one was made */
    uint64_t now_ms;
    uint64_t timeout_ms;     /* when libraft last had a TIMEOUT */
    unsigned election_ms;    /* libraft's: after elections in vain longer than in the options */
    unsigned late_votes;     /* elections that ended before the votes came, since one led */
    bool stopped;            /* ACTION_STOP was given: every event is refused */
    struct actions *actions; /* of the step that runs */

    struct raft_log log;
    struct raft_history history;
    struct raft_snapshot snapshot;
    struct raft_append_out *appends; /* oldest first */
    size_t append_count;
    size_t append_capacity;
    uint64_t token;   /* the last one given out */
    uint64_t durable; /* last entry on disk that libraft knows of; the log from first to here */
    uint64_t commit;  /* highest seen; libraft forgets it when it starts anew */
    uint64_t commit_heard;  /* highest that a leader told */
    uint64_t commit_stated; /* replica_state.commit_stated */
    uint64_t apply_given;   /* last entry handed out in ACTION_APPLY */
    uint64_t applied;
    uint64_t told; /* index of the last configuration reported to libraft as committed */
    bool installing;
    struct raft_snapshot install;

    struct raft_outbox outbox;
    uint64_t hard_term; /* asked for last */
    uint64_t hard_vote;
    struct raft_peer peers[LIMIT_NODES_MAX]; /* of the configuration in force, and lately heard */
    size_t peer_count;

    /* What ACTION_ROLE said last. */
    enum replica_role role;
    uint64_t role_term;
    uint64_t role_leader;

    uint64_t leader_heard_ms; /* follower: last message of a leader of our term; 0: none yet */
    uint64_t leader_id;       /* and who that was */
    struct raft_succession succession;
    struct raft_current current;

    bool leading; /* libraft says leader, and we have noted it */
    uint64_t lead_term;
    uint64_t lead_index; /* our first entry of this term; 0: not appended yet */
    uint64_t round_number;
    struct raft_reads reads;
    struct raft_change change;
    struct raft_transfer transfer;
};

/* --- replica.c --- */
struct raft_peer *raft_peer_find(struct replica *r, uint64_t id); /* NULL: none */
struct raft_peer *raft_peer_get(struct replica *r, uint64_t id);  /* made at need; NULL: no room */
void raft_stop(struct replica *r, const char *reason);
bool raft_term_at(const struct replica *r, uint64_t index, uint64_t *term); /* the snapshot's too */
/* An election ended, and nothing was committed by it: the next one is given more time. */
void raft_elect_longer(struct replica *r, unsigned limit_ms);

/* --- raft_update.c --- */

/* Entries of ours that stand behind an event, so that ENTRIES of the update
 * can be found again. */
struct raft_input {
    struct raft_event event;
    struct entry *const *entries;
    size_t count;
    struct raft_core_entries *core; /* token owner; NULL: none */
};

/* Runs one step and performs what it says: hard state, log, install, messages.
 * Returns libraft's refusal (RAFT_NOTLEADER ...), 0, or -1 after raft_stop(). */
int raft_update_step(struct replica *r, struct raft_input *input);
/* libraft's START, from the log, history and snapshot that the replica holds, and this hard
 * state, which is asked for if it is a new one. */
int raft_update_start(struct replica *r, uint64_t term, uint64_t voted_for);
/* Reports entry 'index' of the history to libraft as committed. */
void raft_update_tell(struct replica *r, const struct configuration *c);
/* All that follows from where libraft now is; runs after every event. */
void raft_settle(struct replica *r);

/* --- raft_receive.c --- */
enum err_code raft_receive(struct replica *r, const struct event *event, struct err *e);

/* --- raft_send.c --- */
void raft_send_packet(struct replica *r, uint64_t peer, const struct raft_packet *p);
void raft_send_core(struct replica *r, const struct raft_message *m);
/* Tells the peer that 'index' is committed, unless an append did, or will. */
void raft_send_commit(struct replica *r, struct raft_peer *peer, uint64_t index);
/* Sends the commit index to a peer that has lacked it for RAFT_ANNOUNCE_MS. */
void raft_send_announce(struct replica *r, struct raft_peer *peer);
/* Goes on feeding the peer, if it is fed. */
void raft_send_feed(struct replica *r, struct raft_peer *peer);
enum err_code raft_send_log_read(struct replica *r, const struct event *event, struct err *e);

/* --- raft_lead.c --- */
enum err_code raft_lead_submit(struct replica *r, struct event *event, struct err *e);
enum err_code raft_lead_read(struct replica *r, const struct event *event, struct err *e);
enum err_code raft_lead_commit_wanted(struct replica *r, const struct event *event, struct err *e);
enum err_code raft_lead_transfer(struct replica *r, uint64_t target, struct err *e);
int raft_lead_propose(struct replica *r, struct entry *const *entries, size_t count);
bool raft_lead_ready(const struct replica *r); /* reads and changes may go */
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
/* Rule A13. */
enum err_code raft_loss_peer_linked(struct replica *r, uint64_t id, struct err *e);
/* Leader. True: the peer rejects what it acknowledged before, and this node has stepped down. */
bool raft_loss_peer_lost(struct replica *r, uint64_t id, uint64_t rejected);

/* --- raft_change.c --- */
enum err_code raft_change_ask(struct replica *r, const struct configuration *to, struct err *e);
void raft_change_settle(struct replica *r);
void raft_change_fail(struct replica *r, const char *reason);

/* --- raft_succession.c --- */
void raft_succession_heard(struct replica *r); /* a message of r->leader_id */
/* The leader of our term has spoken within an election timeout, and is not known to be dead. */
bool raft_succession_hears_leader(const struct replica *r);
enum err_code raft_succession_leader_gone(struct replica *r, uint64_t id, struct err *e);
/* After libraft has answered the request. */
void raft_succession_asked(struct replica *r, const struct raft_request_vote *request);
void raft_succession_settle(struct replica *r);
uint64_t raft_succession_deadline(const struct replica *r); /* UINT64_MAX: none */

/* --- raft_follow.c --- */
/* All of our log is durable: nobody stands for election before. */
bool raft_follow_is_settled(const struct replica *r);
/* True: a follower that alone votes. It leads now, unless its disk isn't ready; libraft must not
 * be told to (G16). */
bool raft_follow_alone(struct replica *r);
void raft_follow_heard(struct replica *r, uint64_t leader); /* a message of a leader of our term */
/* It says: committed up to that index. */
void raft_follow_committed(struct replica *r, uint64_t term, uint64_t index);
void raft_follow_current(struct replica *r); /* after every event */
/* Nothing was done, or heard, since then. */
void raft_follow_gap(struct replica *r, uint64_t since_ms, uint64_t now_ms);
/* True: the request is answered here (safety-rules.md B5), libraft must not see it. */
bool raft_follow_vote(struct replica *r, const struct raft_packet *p);
enum err_code raft_follow_installed(struct replica *r, const struct event *event, struct err *e);
enum err_code raft_follow_checkpoint(struct replica *r, const struct event *event, struct err *e);

#endif
