/* SPDX-License-Identifier: Apache-2.0 */
/* What a lock is, which locks conflict, and how locks are requested.
 *
 * Two locks concern the same object if their space, scope and key are equal. They conflict if
 * their modes do and their owners differ. The modes and their conflicts are PostgreSQL's.
 *
 *   encoded:  space u8 | mode u8 | scope u32 | key u64 */
#ifndef TIDEMARK_LOCKS_LOCK_H
#define TIDEMARK_LOCKS_LOCK_H

#include "base/bytes.h"

enum {
    LOCK_LIMIT_REQUEST = 16384,  /* locks in one request */
    LOCK_LIMIT_SESSION = 100000, /* locks held by one session */
    LOCK_LIMIT_CLUSTER = 500000, /* locks held or awaited by all sessions */
    LOCK_ENCODED_SIZE = 14,
};

enum lock_space {
    LOCK_SPACE_ADVISORY,      /* scope: the database's OID; key: the bigint */
    LOCK_SPACE_ADVISORY_PAIR, /* scope: the database's OID; key: first << 32 | second */
    LOCK_SPACE_TABLE,         /* scope: 0; key: the table's id */
    LOCK_SPACE_ROW,           /* scope: the table's id; key: the row's id */
    LOCK_SPACE_KEY,           /* scope: the table's id; key: a hash of a constraint and a value */
    LOCK_SPACE_NAME,          /* scope: 0; key: a hash of a database and the name of a relation */
    LOCK_SPACE_COUNT
};

/* Only a table has all modes. The other spaces have LOCK_SHARE and LOCK_EXCLUSIVE. */
enum lock_mode {
    LOCK_ACCESS_SHARE,
    LOCK_ROW_SHARE,
    LOCK_ROW_EXCLUSIVE,
    LOCK_SHARE_UPDATE_EXCLUSIVE,
    LOCK_SHARE,
    LOCK_SHARE_ROW_EXCLUSIVE,
    LOCK_EXCLUSIVE,
    LOCK_ACCESS_EXCLUSIVE,
    LOCK_MODE_COUNT
};

struct lock {
    uint64_t key;
    uint32_t scope;
    uint8_t space; /* enum lock_space */
    uint8_t mode;  /* enum lock_mode */
};

/* What a request does about a lock that it cannot have now. */
enum lock_policy {
    LOCK_WAIT,
    LOCK_NOWAIT, /* the request fails with LOCK_BUSY */
    LOCK_SKIP,   /* the request skips that lock */
};

/* The locks are taken in their order, and may repeat. A request that fails takes none. */
struct lock_request {
    const struct lock *locks;
    size_t count;
    enum lock_policy policy;
    bool *granted; /* LOCK_SKIP: set for each lock; otherwise it may be NULL */
};

enum lock_outcome {
    LOCK_GRANTED,
    LOCK_BUSY,
    LOCK_DEADLOCK, /* waiting would have caused a deadlock */
    LOCK_FULL,     /* LOCK_LIMIT_CLUSTER is reached */
};

struct lock_response {
    enum lock_outcome outcome;
    size_t position; /* BUSY, DEADLOCK: index of the failed lock in the request */
    /* GRANTED: a log index that includes all commits of earlier holders of conflicting locks. */
    uint64_t index;
};

/* These two return a bit mask of modes. */
unsigned lock_conflicts(unsigned mode);
unsigned lock_modes_of(unsigned space);
bool lock_is_valid(struct lock lock);
/* Whether 'mode' conflicts with all that 'other' conflicts with. */
bool lock_covers(unsigned mode, unsigned other);
/* The names that pg_locks shows, such as "advisory" and "RowExclusiveLock". */
const char *lock_space_name(unsigned space);
const char *lock_mode_name(unsigned mode);

void lock_put(struct buf *out, struct lock lock);
/* Sets in->bad unless the lock is valid. */
struct lock lock_read(struct cursor *in);

#endif
