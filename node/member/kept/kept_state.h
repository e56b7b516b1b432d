/* SPDX-License-Identifier: Apache-2.0 */
/* The struct behind member_kept.h, for the files of this folder. */
#ifndef TIDEMARK_NODE_MEMBER_KEPT_KEPT_STATE_H
#define TIDEMARK_NODE_MEMBER_KEPT_KEPT_STATE_H

#include "node/member/kept/member_kept.h"

/* Each has its own rate limit, so that a routine of one sort leaves checkpoints for the others. */
enum kept_allowance {
    KEPT_FOR_LARGE,
    KEPT_FOR_SMALL_EDITS,
    KEPT_FOR_IMPORTS,
    KEPT_FOR_OTHERS,
    KEPT_ALLOWANCE_COUNT
};

enum { KEPT_FORCED_IN_A_ROW = 10, KEPT_ATTEMPTS_MAX = KEPT_ALLOWANCE_COUNT * KEPT_FORCED_IN_A_ROW };

/* A change that has got its checkpoint, and has not succeeded yet. */
struct kept_attempt {
    uint64_t hash; /* of its first cause */
    uint64_t until_ms;
};

struct kept_forcing {
    uint64_t rested_ms[KEPT_ALLOWANCE_COUNT]; /* when the whole allowance is back */
    struct kept_attempt attempts[KEPT_ATTEMPTS_MAX];
    size_t count;    /* checkpoints forced so far */
    bool is_denying; /* the last change that needed a checkpoint has got none */
};

struct kept_space {
    struct kept_files *files; /* only the apply lane looks inside */
    bool is_unmeasured;       /* no cleanup has seen the list that was read at the start */
    uint64_t size;            /* these three are from the last plan */
    uint64_t size_max;
    uint64_t free_min;
    uint64_t clean_ms;      /* the earliest time to ask for another cleanup */
    uint64_t giving_way_ms; /* writes wait for space until then; 0: nothing lacks space */
};

struct member_kept {
    struct kept_list list;
    struct kept_pin *pins; /* one reference each */
    uint64_t last_index;   /* the last applied checkpoint, which gets new causes; 0: none */
    uint64_t last_time_us;
    uint64_t aged_ms;       /* the ages are those at this time */
    uint64_t small_ms;      /* the earliest time to keep a checkpoint for a small change */
    uint64_t later_rows_ms; /* when the rows after a shortened retention need a checkpoint */
    uint64_t save_ms;       /* when the ages are next saved */
    bool is_changed;        /* the list differs from the file by more than ages and sizes */
    struct kept_forcing forcing;
    struct kept_space space;
};

bool kept_is_pinned(const struct member_kept *k, uint64_t index);
/* Takes a checkpoint off the list, if it is there. 'why' is for a warning; NULL: its time is up. */
void kept_release(struct member *m, uint64_t index, const char *why);
void kept_forcing_succeeded(struct kept_forcing *f, const struct kept_cause *cause);
void kept_space_tick(struct member *m);

#endif
