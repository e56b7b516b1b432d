/* SPDX-License-Identifier: Apache-2.0 */
/* The steps of a transaction (transaction.h) that cluster version 3 adds for ordinary tables,
 * constraints and definitions, and the body of a TABLE_CONTROL command. log.proto describes the
 * fields.
 *
 * Readers refuse fields that they do not know with ERR_INVALID, and borrow from the body. */
#ifndef TIDEMARK_PROTO_TABLE_STEPS_H
#define TIDEMARK_PROTO_TABLE_STEPS_H

#include "proto/transaction.h"

struct basis {
    uint64_t snapshot;
    uint32_t table_version;
    struct bytes database;
    struct bytes table;
    bool copies;
};

struct reservations_step {
    uint64_t checked;
    struct bytes exclusive;
    struct bytes shared;
};

struct definition_step {
    struct bytes database;
    struct bytes table;
    /* An enum command_kind; 0: the step replaces the table removed_id with 'added'. */
    uint32_t command;
    struct bytes body;
    uint64_t removed_id;
    uint32_t removed_version;
    struct bytes added;
};

enum control_action {
    CONTROL_RESERVE_TABLE_IDS = 1,
    CONTROL_DRAW,
    CONTROL_SET_COUNTER,
    CONTROL_CLOSE,
    CONTROL_REOPEN,
    CONTROL_BEGIN_FILLING,
    CONTROL_DOUBT_CONSTRAINTS,
    CONTROL_ANNOUNCE_IMPORT, /* only kept checkpoints read it (kept_list.h); cluster version 6 */
};

struct table_control {
    struct bytes database;
    struct bytes table;
    enum control_action action;
    uint64_t table_id;
    uint32_t table_version;
    uint64_t count;
    int64_t value;
    bool is_used;
    uint64_t lease;
    uint64_t closed_index;
    struct bytes added;
};

/* Each *_put() function appends the encoded struct to 'body'. */
void basis_put(struct buf *body, const struct basis *basis);
void reservations_step_put(struct buf *body, const struct reservations_step *reservations);
void definition_step_put(struct buf *body, const struct definition_step *definition);
void table_control_put(struct buf *body, const struct table_control *control);

MUST_CHECK enum err_code basis_read(struct bytes body, struct basis *out, struct err *e);
MUST_CHECK enum err_code reservations_step_read(struct bytes body, struct reservations_step *out,
                                                struct err *e);
MUST_CHECK enum err_code definition_step_read(struct bytes body, struct definition_step *out,
                                              struct err *e);
MUST_CHECK enum err_code table_control_read(struct bytes body, struct table_control *out,
                                            struct err *e);

/* The first fields of an encoded table (tsdb/catalog/table.h), for callers that only need to
 * identify it. */
struct added_table {
    uint64_t id;
    uint64_t version;
    struct bytes name;
};

/* Returns a zeroed struct if 'added' is empty or malformed. */
struct added_table added_table_read(struct bytes added);

#endif
