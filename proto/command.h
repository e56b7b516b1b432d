/* SPDX-License-Identifier: Apache-2.0 */
/* The format of a log entry: a sequence of commands, so that one entry carries many requests.
 *
 *   entry payload:  command | command | ... | commit time
 *   command:        kind u8 | session varint | sequence varint | open varint | size varint | body[size]
 *                   | lease, if it names one (cluster version 3)
 *   lease:          0xfe | id varint
 *   commit time:    0xff | microseconds since 1970 UTC, u64
 *
 * Entries have a commit time from cluster version 2 on. It is no command: command_next() skips it,
 * and a command that is "alone in its entry" has it too. The times in a log fall only at an
 * ACCEPT_CLOCK (clock_change.h). A barrier or a configuration has no commands, and counts as
 * committed at the time of the entry before it.
 *
 * The body is a protobuf message, for writes the very bytes that the client sent.
 *
 * A command that is too large for one entry is split into fragments, in consecutive entries of one
 * term (safety-rules.md W2), each a PART alone in its entry:
 *
 *   body of a PART:  place varint | count varint | piece of the command as above
 *
 * The command takes effect at its last fragment. A leader proposes all fragments in one step. If
 * the leader is lost and another entry comes between them, the earlier fragments are discarded.
 *
 * Commands that are not metadata may be compressed into one PACKED command (packed.h), alone in its
 * entry. A reader treats the decompressed commands as the entry. */
#ifndef TIDEMARK_PROTO_COMMAND_H
#define TIDEMARK_PROTO_COMMAND_H

#include "base/bytes.h"
#include "base/limits.h"
#include "proto/command_list.h"

#define COMMAND_ENUMERATOR(kind, number, ...) kind = (number),
enum command_kind { COMMAND_LIST(COMMAND_ENUMERATOR) COMMAND_KIND_COUNT };
#undef COMMAND_ENUMERATOR

enum command_trait {
    /* Clients may request the command. All other commands originate from the leader itself. */
    COMMAND_OF_CLIENT = 1 << 0,
    COMMAND_ADDS_ROWS = 1 << 1, /* only such a command may span several entries */
    COMMAND_METADATA = 1 << 2,  /* kept in the local WAL at every WAL level, and never compressed */
    /* Must be the only command in its entry, or the entry is corrupt. */
    COMMAND_STANDS_ALONE = 1 << 3,
    /* The command is accepted on a full disk and may use the reserve, because it drops rows, may
     * set a retention, or controls how much log is kept. */
    COMMAND_FREES_SPACE = 1 << 4,
    COMMAND_MAY_EMPTY_SERIES = 1 << 5, /* afterwards, series without rows may be removable */
};

struct command {
    enum command_kind kind;
    uint64_t session; /* 0: none; see tidemark.v1.RequestId */
    uint64_t sequence;
    uint64_t sequence_open;
    struct bytes body; /* borrowed */
    uint64_t lease;    /* 0: none; else applying refuses the command once this lease has ended */
};

void command_put(struct buf *entry, const struct command *command);
/* Decodes the next command of an entry. ERR_CORRUPT: it is truncated or of an unknown kind. */
MUST_CHECK enum err_code command_next(struct cursor *entry, struct command *out, struct err *e);

/* --- the commit time --- */

enum { COMMIT_TIME_SIZE = 9 };

/* Writes the commit time to 'dst', the last COMMIT_TIME_SIZE bytes of an entry. 'time_us' must not
 * be 0. */
void commit_time_write(uint8_t *dst, uint64_t time_us);
/* Returns the commit time of an entry's payload, compressed or not, in microseconds. 0: the entry
 * has none, or is malformed. */
uint64_t commit_time_of_entry(struct bytes entry);

/* --- large commands --- */

enum {
    COMMAND_PART_SIZE_MAX = LIMIT_ENTRY_SIZE_MAX - LIMIT_KIB, /* bytes of one fragment */
    COMMAND_WRITE_PARTS_MAX =
        (LIMIT_MESSAGE_SIZE_MAX + LIMIT_ENTRY_OVERHEAD_SIZE_MAX) / COMMAND_PART_SIZE_MAX + 1,

    /* The limits of one transaction. They decide its result, so every node must have the same. */
    TRANSACTION_SIZE_MAX = 80 * LIMIT_MIB,
    TRANSACTION_MEMORY_SIZE_MAX = 1024 * LIMIT_MIB, /* memory that a transaction's rows may take */
    /* The limit on a transaction's deletes that cover all series of a table. Compaction always
     * frees that many tombstones. */
    TRANSACTION_DELETES_MAX = LIMIT_TOMBSTONES / 2,

    COMMAND_PARTS_MAX =
        (TRANSACTION_SIZE_MAX + LIMIT_ENTRY_OVERHEAD_SIZE_MAX) / COMMAND_PART_SIZE_MAX + 1
};

_Static_assert((int)TRANSACTION_SIZE_MAX < (int)LIMIT_UNAPPLIED_SIZE_MAX,
               "a leader can submit the largest transaction in one step");

struct command_part {
    uint64_t place; /* this fragment's number: 0 .. count - 1 */
    uint64_t count; /* number of fragments: 2 .. COMMAND_PARTS_MAX */
    struct bytes piece;
};

void command_put_part(struct buf *entry, const struct command_part *part);
/* Decodes the body of a PART command, a fragment of a large command. ERR_CORRUPT: it is
 * malformed. */
MUST_CHECK enum err_code command_read_part(struct bytes body, struct command_part *out,
                                           struct err *e);

/* --- the kinds (command_list.h) --- */

const char *command_name(enum command_kind kind);
/* The lowest cluster version (cluster_version.h) at which a command of this kind may be proposed. */
uint32_t command_cluster_version(enum command_kind kind);
bool command_has(enum command_kind kind, enum command_trait trait);
/* The body size limit of a command kind that adds rows. */
size_t command_size_max(enum command_kind kind);

static inline bool command_adds_rows(enum command_kind kind)
{
    return command_has(kind, COMMAND_ADDS_ROWS);
}

static inline bool command_is_metadata(enum command_kind kind)
{
    return command_has(kind, COMMAND_METADATA);
}

/* The database and table that a command targets, borrowed from its body. An absent name is
 * empty. */
struct command_object {
    struct bytes database; /* for SET_SETTING, the name of the setting */
    struct bytes table;
    bool bad; /* the body is malformed */
};

struct command_object command_object(const struct command *command);
/* Like command_object(), for any protobuf message. If a field is repeated, the last one counts, as
 * it does when the command is applied. */
struct command_object command_read_object(struct bytes body, uint32_t database_field,
                                          uint32_t table_field);

#endif
