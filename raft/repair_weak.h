/* SPDX-License-Identifier: Apache-2.0 */
/* Switches that each weaken one clause of safety-rules.md C. Tests show that every clause is
 * needed, by failing when its switch is on. The switches exist only if the sources are compiled
 * with REPAIR_WEAKENED (test/repair_weakened.h). Otherwise WEAK() is false. */
#ifndef TIDEMARK_RAFT_REPAIR_WEAK_H
#define TIDEMARK_RAFT_REPAIR_WEAK_H

#define REPAIR_WEAKNESSES(X)                                                                       \
    X(QUESTION)       /* a response to an older request is accepted */                             \
    X(CRC)            /* an entry is taken whatever its checksum */                                \
    X(IDENTITY)       /* an entry is taken for another (index, term) */                            \
    X(C1_TERM)        /* any intact entry at the index fills a hole */                             \
    X(C21_TERM)       /* a leader of any term decides */                                           \
    X(C22_HOLE)       /* a term above that of the hole is enough */                                \
    X(C22_UNKNOWN)    /* C2.2 applies despite a later unknown slot */                              \
    X(C23_SILENT)     /* no answer counts as never had */                                          \
    X(C23_DAMAGED)    /* damaged counts as never had */                                            \
    X(C23_UNKNOWN)    /* unknown counts as never had */                                            \
    X(C23_SPARE)      /* non-voters are counted */                                                 \
    X(C23_TERM)       /* peers need not store a term above ours */                                 \
    X(C23_TAIL)       /* our term is the last known one although unknown slots follow */           \
    X(C23_COUNT)      /* one voter fewer is enough */                                              \
    X(C23_EVEN)       /* half of an even number of voters is enough */                             \
    X(C23_CONFIGS)    /* only the latest configuration counts */                                   \
    X(C23_HIDDEN)     /* membership changes in lost slots are ignored */                           \
    X(DROP_TERM)      /* no term is persisted before a drop */                                     \
    X(DROP_OWN)       /* the term persisted may be no higher than our own */                       \
    X(BEGAN)          /* the current term is used instead of term_began */                         \
    X(C3_TWO)         /* an entry that two peers have intact fills an unknown slot */              \
    X(C3_HIGHEST)     /* the entry with the highest term fills an unknown slot */                  \
    X(C3_SLOT)        /* only one slot is taken from the reference log */                          \
    X(C3_AFTER)       /* everything after an unknown slot is dropped */                            \
    X(C3_BELOW)       /* entries before the unknown slot are not compared */                       \
    X(C3_COMPARE)     /* an unknown slot of the reference log compares as equal */                 \
    X(C3_BEST)        /* any counted log is the reference, not the most up-to-date */              \
    X(C3_END)         /* a log with an unknown end can be the most up-to-date */                   \
    X(PIN)            /* the peer need not have our next known entry */                            \
    X(TOP_TERM)       /* an entry of any term that agrees below fills an unknown slot */           \
    X(TOP_NEXT)       /* our next known entry may be of another term */                            \
    X(TOP_BELOW)      /* our nearest known slot below may differ */                                \
    X(C5_LATER)       /* a repair's snapshot discards all later entries */                         \
    X(C5_IDENTITY)    /* later entries are kept even if the snapshot's term differs */             \
    X(ANSWER_DAMAGED) /* a damaged slot is answered as never had */                                \
    X(ANSWER_END)     /* an unknown end is reported as a known end */                              \
    X(ANSWER_CUT)     /* a truncated slot is reported as never had */

#define REPAIR_WEAK_NAME(name) WEAK_##name,
enum repair_weakness { REPAIR_WEAKNESSES(REPAIR_WEAK_NAME) WEAK_COUNT };
#undef REPAIR_WEAK_NAME

#ifdef REPAIR_WEAKENED
static enum repair_weakness repair_weakness = WEAK_COUNT; /* the enabled switch */
#define WEAK(name) (repair_weakness == WEAK_##name)
#else
#define WEAK(name) false
#endif

#endif
