/* SPDX-License-Identifier: Apache-2.0 */
/* Switches that each disable one safety rule, so that test/mutations.c can show that the rule is
 * needed. They exist only in the library built for that test and for the WAL benchmark.
 * Elsewhere WAL_MUTATED() is the constant false. */
#ifndef TIDEMARK_WAL_WAL_MUTATION_H
#define TIDEMARK_WAL_WAL_MUTATION_H

enum wal_mutation {
    WAL_MUTATION_NONE,
    /* Rule A1: the log is append-only. */
    WAL_MUTATION_NO_DROP,       /* a DROP record has no effect at open */
    WAL_MUTATION_BELOW_CUT,     /* records in the truncated prefix supersede nothing */
    WAL_MUTATION_FRAME_AT_ONCE, /* framed entries count without their END */
    /* Rule A2: unused space is zero. */
    WAL_MUTATION_NO_ZEROS,     /* a recycled segment is not zeroed */
    WAL_MUTATION_TRUST_SPARES, /* a spare found at open is assumed to be zeroed */
    /* Rule A3: the log records how far it is synced. */
    WAL_MUTATION_HEADER_DURABLE, /* headers omit the durable LSN */
    WAL_MUTATION_EXTENT_DURABLE, /* open does not store the durable LSN */
    WAL_MUTATION_CLOSE_UNSTATED, /* a clean close does not store the durable LSN */
    WAL_MUTATION_SWITCH_SYNC,    /* the full segment is not synced before the next */
    WAL_MUTATION_SWITCH_DIR,     /* a new segment's directory entry is not synced */
    WAL_MUTATION_EXTENT_LATE,    /* the extent lags one segment behind */
    WAL_MUTATION_EXTENT_FIRST,   /* the extent includes a segment before it exists */
    WAL_MUTATION_CUT_FIRST,      /* truncation renames files before storing the extent */
    WAL_MUTATION_CUT_SYNC,       /* truncation does not sync superseding records first */
    /* Rule A4: only an unsynced record can be torn. */
    WAL_MUTATION_BAD_IS_END, /* whatever fails its checksum ends the log */
    WAL_MUTATION_NEVER_TORN, /* a torn write counts as corruption */
    WAL_MUTATION_TORN_STAYS, /* a torn tail is not zeroed */
    WAL_MUTATION_ANY_LSN,    /* a header is accepted at any position */
    /* Rule A5: a record's identity is stored twice. */
    WAL_MUTATION_NO_IDENTIFIERS,   /* identifiers are not used */
    WAL_MUTATION_IDENTIFIERS_STAY, /* identifiers past the log's end are not zeroed */
    WAL_MUTATION_NO_FRAME_BIT,     /* identifiers don't say that a record is framed */
    WAL_MUTATION_NO_BEFORE,        /* the term of the entry before is not compared */
    WAL_MUTATION_NO_SEQUENCE,      /* a gap in sequence numbers is not noticed */
    WAL_MUTATION_END_KNOWN,        /* an unknown record at the end is ignored */
    /* Rule A6: data read at startup is not yet durable. */
    WAL_MUTATION_NO_SETTLE,      /* the unsynced tail is not rewritten */
    WAL_MUTATION_SETTLE_NO_SYNC, /* the rewritten tail is not synced */
    /* Rule A7: missing files are detected. */
    WAL_MUTATION_MISSING_IS_EMPTY, /* a missing segment is skipped */
    WAL_MUTATION_NO_EXTENT_CHECK,  /* the log is not compared with the extent's last entry */
    /* Rule A8: repairs. */
    WAL_MUTATION_NO_SIDE_MARK, /* an in-place repair creates no side file */
    /* Rule A9: recovery modes. */
    WAL_MUTATION_NO_ANSWER,   /* what a recovery mode dropped is not recorded */
    WAL_MUTATION_ANSWER_ALL,  /* its DROP record also hides later corruption */
    WAL_MUTATION_LOST_ANSWER, /* a lost DROP record is not inferred from later records */
    /* Rule A10: the position record. */
    WAL_MUTATION_NO_POSITION, /* open ignores the position record */
    WAL_MUTATION_COUNT,
    /* Not a rule. Skips writing identifiers, to measure their cost (scripts/bench wal). */
    WAL_MUTATION_UNIDENTIFIED
};

#ifdef TIDEMARK_WAL_MUTATIONS
extern enum wal_mutation wal_mutation;
#define WAL_MUTATED(name) (wal_mutation == WAL_MUTATION_##name)
#else
#define WAL_MUTATED(name) 0
#endif

#endif
