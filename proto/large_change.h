/* SPDX-License-Identifier: Apache-2.0 */
/* Reassembles a change that is too large for one log entry from its fragments, called parts here
 * (proto/command.h, safety-rules.md W2).
 *
 *   part 0, part 1, ..., last part     in entries that follow each other without
 *                                      a gap, all of one term
 *
 * Anything else between two parts (the entry of another leader, a record that was not written)
 * makes the parts so far void: nothing of them ever takes effect, and their memory is given back.
 * So there is at most one such change at a time, none across a checkpoint's entry, and it is no
 * part of the state that checkpoints and hashes cover.
 *
 * Embed the struct, and initialize it with zeros. One thread. */
#ifndef TIDEMARK_PROTO_LARGE_CHANGE_H
#define TIDEMARK_PROTO_LARGE_CHANGE_H

#include "proto/command.h"

struct large_change {
    struct buf bytes; /* the fragments received so far, concatenated */
    uint64_t index;   /* log index of the last fragment received */
    uint64_t term;
    uint64_t next; /* number of the fragment that must follow; 0: no change is in progress */
    uint64_t count;
};

enum large_verdict {
    LARGE_MORE,  /* more fragments follow */
    LARGE_WHOLE, /* l->bytes is the complete command */
    LARGE_VOID   /* an earlier fragment is missing; ignore this one */
};

enum large_verdict large_change_add(struct large_change *l, const struct command_part *part,
                                    uint64_t index, uint64_t term);
/* Discards the fragments and frees their memory. */
void large_change_drop(struct large_change *l);

#endif
