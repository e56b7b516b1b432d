/* SPDX-License-Identifier: Apache-2.0 */
/* Applies rules C1 to C5 of safety-rules.md to our log and the peers' responses to one request.
 * The result, a verdict, is the next safe repair step.
 *
 * A verdict identifies entries by index and term. That pair always denotes the same entry, so it
 * can be fetched later from any node. A verdict never expires, because an entry proved
 * uncommittable stays so, and a repairing node neither votes nor acknowledges. */
#ifndef TIDEMARK_RAFT_REPAIR_JUDGE_H
#define TIDEMARK_RAFT_REPAIR_JUDGE_H

#include "raft/repair_wire.h"

struct judge_peer {
    uint64_t id;
    const struct repair_said *said; /* NULL: no answer */
    bool source;                    /* entries and snapshots can be fetched from this peer now */
};

/* The input of the rules. All pointers are borrowed. */
struct judge {
    uint64_t id;
    uint64_t term_began; /* the stored term when the repair began */
    uint64_t base; /* our checkpoint's index or the last truncated index, whichever is higher */
    uint64_t last; /* our last index, but at least 'base' */
    /* If the log ends below 'base', the first index after its end. Our checkpoint covers
     * gap_first .. base. Otherwise 0. */
    uint64_t gap_first;
    uint64_t base_term; /* our checkpoint's term */
    bool base_missing;  /* the log was truncated past our checkpoint */
    bool end_unknown;
    bool replace_too_long; /* a replacement did not fit in memory, so use a snapshot instead */
    const struct slot_runs *own;                /* our slots from base + 1 to 'last' */
    const struct log_view *log;                 /* for our own copies; NULL: there are none */
    const struct configuration *configurations; /* oldest first */
    size_t configuration_count;
    const struct judge_peer *peers;
    size_t peer_count; /* at most LIMIT_REPAIR_PEERS */
};

enum verdict_kind {
    VERDICT_WAIT,     /* no rule applies */
    VERDICT_FILL,     /* fill the holes in 'targets', which some node has intact */
    VERDICT_SNAPSHOT, /* peer 'id' has 'index' (of 'term') in a snapshot */
    VERDICT_DROP,     /* store a term above 'term', then drop all entries from 'index' on */
    /* Like VERDICT_DROP, but atomically appends 'targets'. If the log ends below our checkpoint,
     * the targets start at its end, because a log has no gaps. */
    VERDICT_REPLACE,
};

struct verdict {
    enum verdict_kind kind;
    const char *rule;
    uint64_t id;
    uint64_t index;
    uint64_t term;
    struct slot_runs targets; /* WHOLE slots, ascending */
};

void verdict_deinit(struct verdict *v);

/* Finds up to LIMIT_REPAIR_ENTRIES holes that can be filled now. Returns false if there are
 * none. */
bool judge_fill(const struct judge *j, struct verdict *out);
/* Tries the rules for snapshots, drops and replacements, or returns false. Call it only after
 * every reachable peer has responded or timed out, so that a slow response does not cost a fill. */
bool judge_rest(const struct judge *j, struct verdict *out);

/* Returns "our term" of rule C2 for a drop at 'index'. It is the term of our last entry, but at
 * least term_began if any slot from 'index' on is unknown. */
uint64_t judge_our_term(const struct judge *j, uint64_t index);
/* The first index that is in doubt: a hole, or last + 1 for an unknown end. 0: none. */
uint64_t judge_first_hole(const struct judge *j);
/* A peer that is known to have this entry whole and can be asked for it, or NULL. */
const struct judge_peer *judge_holder(const struct judge *j, uint64_t index, uint64_t term);
/* Whether our own disk has an intact copy of this entry (C8). */
bool judge_has_copy(const struct judge *j, uint64_t index, uint64_t term);
/* Whether a peer reports a live leader with a term below ours. Such a leader cannot justify a
 * drop, and its followers do not raise their term unless the request insists. */
bool judge_leader_is_behind(const struct judge *j);

#endif
