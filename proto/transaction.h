/* SPDX-License-Identifier: Apache-2.0 */
/* The body of a TRANSACTION command, a log.v1.Transaction: a list of steps.
 *
 * The steps take effect in order at one log index, all or none. A body that is truncated between
 * two steps is still valid.
 *
 * The last step may be a stamp, which names the transaction's snapshot and its id. A transaction
 * with a stamp is alone in its log entry.
 *
 * A transaction id is a log index, so it never wraps. It is the index of the commit, unless the
 * transaction has asked for its id earlier. It then proposes a stamp that "begins", takes the index
 * of that entry, and names it in the stamp of its commit.
 *
 * From cluster version 3 on, deferred definitions of tables are steps. Those of databases are
 * commands of their own. If they follow the steps, the stamp says that the transaction "continues".
 * A lone stamp with its id then ends it.
 *
 * Readers refuse fields that they do not know. A later release can therefore add a kind of step or
 * a condition without the risk that an older node ignores it. Reading borrows from the body. */
#ifndef TIDEMARK_PROTO_TRANSACTION_H
#define TIDEMARK_PROTO_TRANSACTION_H

#include "base/bytes.h"
#include "base/err.h"
#include "proto/command.h"
#include "proto/step_list.h"

#define STEP_ENUMERATOR(kind, number, ...) kind = (number),
enum step_kind { STEP_LIST(STEP_ENUMERATOR) };
#undef STEP_ENUMERATOR

/* The kind of message in a step's body. All forms but STEP_FORM_OWN change the rows of one
 * table. */
enum step_form { STEP_FORM_OWN, STEP_FORM_WRITE, STEP_FORM_SERIES, STEP_FORM_ROWS };

struct step_traits {
    uint32_t cluster_version;
    enum step_form form;
    const char *action; /* the step's name in `tidemark wal dump`; NULL unless it changes rows */
};

const struct step_traits *step_traits(enum step_kind kind);

static inline bool step_changes_rows(enum step_kind kind)
{
    return step_traits(kind)->form != STEP_FORM_OWN;
}

struct step {
    enum step_kind kind;
    struct bytes body;
};

/* A log.v1.SeriesChange without its lists. */
struct series_change {
    struct bytes database;
    struct bytes table;
    uint64_t table_id;
    bool all_series;
    int64_t first; /* the time range; both 'first' and 'last' are inclusive */
    int64_t last;
    struct bytes lasts; /* optional end times per series; see transaction_last_of() */
    struct bytes ids;   /* in place of keys; see tsdb/ended/id_selection.h */
    uint64_t row_count; /* rows that the delete saw; 0: unknown */
    size_t key_count;   /* set by transaction_read_change() */
};

struct stamp {
    uint64_t id; /* the transaction id; 0: use the index of this entry */
    /* Log index of the snapshot; 0: the transaction has read nothing, and has no conflicts. */
    uint64_t snapshot;
    bool begins;    /* this stamp only reserves a transaction id */
    bool continues; /* a later stamp completes the transaction */
    /* These two tell a node whether to keep the checkpoint before (tsdb/kept/kept_search.h). */
    bool is_wide;        /* it changes all rows of a table, or a range, however few */
    bool is_later_batch; /* an earlier commit of the same statement was wide */
};

/* The table of a step that changes rows. */
struct command_object step_object(const struct step *step);

void transaction_put_step(struct buf *transaction, const struct step *step);
/* Reads the next step. The cursor must not be at its end. ERR_INVALID: the step is malformed. */
MUST_CHECK enum err_code transaction_next_step(struct cursor *transaction, struct step *out,
                                               struct err *e);
/* Returns the WriteRequest of a transaction that has no schema change and whose only change of rows
 * is one write. Otherwise the result is empty. */
struct bytes transaction_lone_write(struct bytes transaction);

/* These three append to the body of a step, in any order. */
void transaction_put_change(struct buf *body, const struct series_change *change);
void transaction_put_key(struct buf *body, struct bytes key);
void transaction_put_tag(struct buf *body, const char *tag, const struct bytes *text_or_null);

/* Returns ERR_INVALID if the body is malformed. */
MUST_CHECK enum err_code transaction_read_change(struct bytes body, struct series_change *out,
                                                 struct err *e);
/* The next key of a body that transaction_read_change() has accepted; false at its end. */
bool transaction_next_key(struct cursor *body, struct bytes *key);
/* Returns the last time that a delete covers in the series with key number 'key'. */
int64_t transaction_last_of(const struct series_change *change, size_t key);

/* Appends a complete STEP_STAMP, which carries the transaction's id and snapshot. */
void transaction_put_stamp(struct buf *transaction, const struct stamp *stamp);
/* Returns ERR_INVALID if the body is malformed. */
MUST_CHECK enum err_code transaction_read_stamp(struct bytes body, struct stamp *out,
                                                struct err *e);
/* False, and zeros in *out: the transaction has no stamp, or is malformed. */
bool transaction_find_stamp(struct bytes transaction, struct stamp *out);
/* Returns the id of the transaction that is applied at 'index', or 0 if the entry only reserves an
 * id. */
uint64_t transaction_id(struct bytes transaction, uint64_t index);
/* Like transaction_id(), but also returns 0 if the transaction continues in a later entry. */
uint64_t transaction_id_completed(struct bytes transaction, uint64_t index);

#endif
