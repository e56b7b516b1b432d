/* SPDX-License-Identifier: Apache-2.0 */
/* The replication slots: how far each consumer has confirmed the change log (change_log.h).
 *
 * Consumers count in LSNs, and the change log counts in bytes. A mark connects the two: it is the
 * position at which the changes of one log entry end. The number of marks is bounded. When there
 * are too many, the mark whose neighbours are closest is removed. A slot restarts at the last mark
 * that it has confirmed, and its reader skips the few confirmed changes after that mark.
 *
 *   encoded:  end varint | slots varint | slot ... | marks varint | (lsn, position varints) ...
 *   slot:     name str | plugin u8 | created, confirmed, restart, position, lost varints
 *
 * A struct slots is a plain value. One of zeros has no slots, and encodes to nothing. */
#ifndef TIDEMARK_TSDB_CHANGES_SLOTS_H
#define TIDEMARK_TSDB_CHANGES_SLOTS_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"

enum { SLOTS_MAX = 32, SLOT_MARKS_MAX = 256 };

/* The form in which the SQL functions return the changes of a slot. */
enum slot_plugin { SLOT_PLUGIN_JSON, SLOT_PLUGIN_TEST_DECODING, SLOT_PLUGIN_END };

struct slot_mark {
    uint64_t lsn;
    uint64_t position;
};

struct replication_slot {
    char name[LIMIT_NAME_SIZE_MAX + 1];
    enum slot_plugin plugin;
    uint64_t created_lsn;
    uint64_t confirmed_lsn;   /* the slot returns the changes after this LSN */
    struct slot_mark restart; /* the slot retains the change log from this point on */
    uint64_t lost_lsn;        /* the LSN at which the slot lost changes; 0: it has lost none */
};

struct slots {
    uint64_t end; /* the position after the last change */
    size_t count;
    struct replication_slot items[SLOTS_MAX]; /* sorted by name */
    size_t mark_count;
    /* Ascending, and all after the oldest restart position. */
    struct slot_mark marks[SLOT_MARKS_MAX + 1];
};

/* log.v1.SlotChange.Action */
enum slot_action {
    SLOT_NO_ACTION,
    SLOT_CREATE,
    SLOT_ADVANCE,
    SLOT_DROP,
    SLOT_DROP_ALL,
    SLOT_LOSE_ALL,
};

/* A log.v1.SlotChange, the body of a SLOT command. */
struct slot_change {
    enum slot_action action;
    struct bytes name;
    struct bytes plugin; /* SLOT_CREATE only; empty means "json" */
    uint64_t lsn;        /* SLOT_ADVANCE only: the LSN to confirm */
    uint64_t from_lsn;   /* ADVANCE: the confirmed LSN that the slot must have; 0: any */
};

void slot_change_put(struct buf *body, const struct slot_change *change);
/* Borrows from the body. ERR_INVALID: it is malformed, or a new slot has a bad name or plugin. */
MUST_CHECK enum err_code slot_change_read(struct bytes body, struct slot_change *out,
                                          struct err *e);
const char *slot_plugin_name(enum slot_plugin plugin);

/* Carries out a change of log entry 'index', and sets *lsn to the slot's confirmed LSN. After an
 * error nothing has changed. ERR_EXISTS, ERR_NOT_FOUND. ERR_RANGE: there are too many slots, or
 * the slot would move backward. ERR_STATE: the slot is lost, or is not at 'from_lsn'. */
MUST_CHECK enum err_code slots_change(struct slots *s, const struct slot_change *change,
                                      uint64_t index, uint64_t *lsn, struct err *e);
/* Records that log entry 'index' has extended the change log to position 'end'. */
void slots_extend(struct slots *s, uint64_t index, uint64_t end);
/* Marks each slot that retains more than 'size_max' bytes as lost. Returns a bit mask of these
 * slots. */
uint32_t slots_enforce_limit(struct slots *s, uint64_t size_max, uint64_t index);

/* Finds a readable slot by name. 's' may be NULL. ERR_NOT_FOUND: no such slot. ERR_STATE: the slot
 * has lost changes. */
MUST_CHECK enum err_code slots_find_intact(const struct slots *s, struct bytes name,
                                           const struct replication_slot **out, struct err *e);
/* The lowest and the highest restart position of the slots that are not lost. Returns false if
 * there is no such slot. */
bool slots_restart_range(const struct slots *s, uint64_t *lowest, uint64_t *highest);
/* Returns the bytes of change log that one slot retains. */
uint64_t slots_retained_size(const struct slots *s, const struct replication_slot *slot);

void slots_encode(const struct slots *s, struct buf *out);
/* Marks the cursor as bad if the bytes are malformed. */
void slots_decode(struct cursor *in, struct slots *out);

#endif
