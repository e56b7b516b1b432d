/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the effects (effect.h) that a command asks for, without applying it. A transaction has one
 * for each step, and any other command has exactly one.
 *
 * The reader decodes no row, and validates nothing. A malformed body keeps its kind, and has no
 * table and no rows. Effects borrow from the command. Any thread. */
#ifndef TIDEMARK_TSDB_EFFECT_EFFECT_READER_H
#define TIDEMARK_TSDB_EFFECT_EFFECT_READER_H

#include "tsdb/effect/effect.h"
#include "tsdb/transaction/step_walk.h"

struct logged_effect {
    enum effect_kind kind;
    struct step step;    /* zeros unless the command is a transaction */
    struct bytes body;   /* the message that describes the effect */
    uint64_t plain_size; /* of the step or command, with its rows uncompressed */
    /* Empty for a refresh or a recall, which have an id, and for an insert, whose request would
     * have to be searched. */
    struct command_object object;
    struct time_range times;   /* DELETE_RANGE, BUCKETS */
    enum series_form series;   /* DELETE_RANGE, RETAG, BUCKETS */
    size_t key_count;          /* DELETE_RANGE, RETAG */
    struct bytes ids;          /* an encoded id_selection.h */
    uint64_t old_count;        /* UPDATE, REMOVE, DELETE_RANGE: rows; 0: unknown */
    enum rollup_action action; /* BUCKETS */
};

struct effect_reader {
    enum command_kind command;
    struct cursor rest;
    /* Optional. It follows the definitions among the steps, so that its catalog is that of the last
     * effect. It also consumes each STEP_BASIS. */
    struct step_walk *walk;
    bool is_done;
    bool has_failed; /* a step is malformed, or the walk has refused it */
};

struct effect_reader effect_reader_of(const struct command *command, struct step_walk *walk);
struct effect_reader effect_reader_of_steps(struct bytes steps);
/* Returns false at the end, and after a failure. */
bool effect_reader_next(struct effect_reader *r, struct logged_effect *out);

struct logged_effect logged_effect_of_step(const struct step *step);
/* The table or view of the effect's name, also for an insert. NULL: the catalog has none. */
const struct table *logged_effect_table(const struct logged_effect *x, const struct catalog *c);
/* EFFECT_NONE for a transaction, whose effects are those of its steps. */
enum effect_kind effect_kind_of_command(enum command_kind kind);

#endif
