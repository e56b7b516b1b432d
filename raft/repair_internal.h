/* SPDX-License-Identifier: Apache-2.0 */
/* The private state of a log repair, shared by these files:
 *
 *   repair_state.c  our slots, the configurations and the peers
 *   repair_ask.c    requests and fetched entries
 *   repair.c        the state machine
 *
 * The rules are in repair_judge.h. */
#ifndef TIDEMARK_RAFT_REPAIR_INTERNAL_H
#define TIDEMARK_RAFT_REPAIR_INTERNAL_H

#include "base/random.h"
#include "raft/repair_judge.h"

enum state { WAITING, ASKING, FETCHING, CHANGING, DONE };

/* How much a request asks for. Each level is tried when the previous one was not enough. */
enum effort {
    EFFORT_NEAR,   /* the slots at and next to the first holes */
    EFFORT_ALL,    /* the whole log; peers without a leader first store a term above ours */
    EFFORT_INSIST, /* like EFFORT_ALL, but peers with a leader must store that term too */
};

enum {
    IDLE_MAX = 4,      /* maximum doublings of the retry delay */
    PATIENCE_MIN = 10, /* fetch timeout in units of ask_interval_ms; doubles at each timeout */
    PATIENCE_MAX = 1280,
};

/* What the caller is doing to the disk for us. */
enum change {
    CHANGE_NONE,
    CHANGE_PERSIST, /* raising the term before the verdict's log change */
    CHANGE_FILL,
    CHANGE_REPLACE,
    CHANGE_DROP,
    CHANGE_SNAPSHOT,
    CHANGE_READ, /* reading our own copy of the next target */
};

struct peer {
    uint64_t id;
    bool connected;
    bool answered;  /* 'said' holds the response to the current request */
    bool fruitless; /* a fetch from this peer failed, so skip it until the next request */
    struct repair_said said;
};

struct repair {
    enum state state;
    enum effort effort;
    enum change change;
    uint64_t id;
    uint64_t term_began;
    uint64_t term; /* the currently stored term, as far as the repair knows */
    uint64_t ask_interval_ms;
    struct log_view log;
    struct random random;

    uint64_t snapshot_index;
    uint64_t snapshot_term;
    struct configuration *configurations; /* oldest first */
    size_t configuration_count;
    size_t configuration_capacity;
    struct slot_runs own; /* our slots from base + 1 to 'last' */
    uint64_t base;
    uint64_t last;
    uint64_t gap_first; /* see struct judge */
    bool end_unknown;
    bool replace_too_long;

    uint64_t question;  /* id of the current request */
    struct buf message; /* the current request, encoded */
    bool timed_out;     /* stop waiting for the remaining responses */
    uint64_t since_ms;  /* when the current request, fetch or wait began */
    unsigned idle;      /* consecutive waits without progress */
    unsigned patience;  /* fetch timeout in units of ask_interval_ms */
    struct peer peers[LIMIT_REPAIR_PEERS];
    size_t peer_count;

    struct verdict verdict; /* FETCHING, CHANGING: what is being done */
    struct entry **entries; /* the entries fetched for the verdict, in order */
    size_t entry_count;
    size_t entry_capacity;
    uint64_t entries_size;
    uint64_t fetch_question;
    uint64_t fetch_id; /* the peer being fetched from */

    char *text; /* text of the last REPAIR_WAITS */
    struct repair_status status;
};

/* --- repair_state.c --- */

struct repair_action *repair_add_action(struct repair_actions *a, enum repair_action_type type);
void repair_check(const struct repair *r);
void repair_set_state(struct repair *r, enum state next);
void repair_forget_verdict(struct repair *r);
void repair_forget_answers(struct repair *r);
bool repair_base_is_missing(const struct repair *r);
void repair_read_log(struct repair *r);
uint64_t repair_count_holes(const struct repair *r);
/* Builds the input for the rules. 'peers' must hold LIMIT_REPAIR_PEERS elements. */
struct judge repair_judge_of(const struct repair *r, struct judge_peer *peers);

void repair_add_configuration(struct repair *r, const struct configuration *c);
/* Removes the configurations at index 'from' and above. */
void repair_drop_configurations(struct repair *r, uint64_t from);
/* Replaces all configurations up to 'index' with 'c', the configuration of a snapshot. */
void repair_base_configuration(struct repair *r, const struct configuration *c, uint64_t index);
/* Adds the configurations that the fetched entries contain. */
void repair_learn_configurations(struct repair *r);

struct peer *repair_find_peer(struct repair *r, uint64_t id); /* NULL: none */
void repair_see_peers(struct repair *r, const struct repair_event *event);
bool repair_is_connected(const struct repair *r); /* whether any peer is connected */
bool repair_all_answered(const struct repair *r); /* also true after the request's timeout */

/* --- repair_ask.c --- */

/* Discards all responses and sends a new request to every connected peer. */
void repair_ask_all(struct repair *r, enum effort effort, uint64_t now_ms,
                    struct repair_actions *actions);
/* Sends the current request to one peer. */
void repair_ask_peer(const struct repair *r, const struct peer *p, struct repair_actions *actions);
/* The first target of the verdict that is not fetched yet; false: none. */
bool repair_next_target(const struct repair *r, uint64_t *index, uint64_t *term);
/* Requests the next targets from a peer, or else the first of them from our own disk. Returns false
 * if nobody has it. */
bool repair_fetch(struct repair *r, uint64_t now_ms, struct repair_actions *actions);
/* Keeps the wanted ones of these entries, and returns their number. */
size_t repair_take_entries(struct repair *r, struct entry *const *entries, size_t count);

#endif
