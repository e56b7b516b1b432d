/* SPDX-License-Identifier: Apache-2.0 */
/* Iterates over the steps of a transaction (proto/transaction.h), and applies its DDL steps to a
 * private catalog and private access rights. Each step is therefore read under the DDL that
 * precedes it. The walk changes no shared state. One thread. */
#ifndef TIDEMARK_TSDB_TRANSACTION_STEP_WALK_H
#define TIDEMARK_TSDB_TRANSACTION_STEP_WALK_H

#include "proto/table_steps.h"
#include "tsdb/access/access.h"
#include "tsdb/catalog/catalog.h"

struct step_walk {
    struct catalog *catalog; /* holds one reference */
    struct access *access;   /* holds one reference; NULL: changes of rights are skipped */
    uint64_t index;          /* log index at which new tables are created */
    /* Skip the checks for closed tables and changed table versions. Set when the walk only predicts
     * the outcome, or when log entries may be lost. */
    bool is_lenient;
    bool ignores_versions; /* test switch TSDB_WEAKEN_TABLE_VERSIONS */

    /* The state that the last step was prepared against; all zero if not given. */
    struct basis basis;
    bool has_definitions;
    size_t lost_floor_count; /* number of DDL steps that have cleared a retention cutoff */
};

/* Starts a walk, which takes its own references to 'catalog' and 'access'. */
struct step_walk step_walk_begin(const struct catalog *catalog, const struct access *access,
                                 uint64_t index);
void step_walk_end(struct step_walk *w);

/* Reads the next step. The cursor must not be at its end. A basis step is stored in w->basis
 * instead of being returned. A DDL step has taken effect on return. Errors: ERR_INVALID, and those
 * of the DDL. */
MUST_CHECK enum err_code step_walk_next(struct step_walk *w, struct cursor *steps, struct step *out,
                                        struct err *e);
/* Checks that the last step may change rows of 't'. Returns ERR_STATE if the step was prepared
 * against another version of the table, and ERR_FULL if the table is closed to writes. */
MUST_CHECK enum err_code step_walk_admit(const struct step_walk *w, const struct table *t,
                                         struct err *e);

/* The next table of 'before', from *place on, whose retention cutoff 'after' has cleared
 * (alteration.h). NULL: there is none. */
const struct table *step_walk_lost_floor(const struct catalog *before, const struct catalog *after,
                                         size_t *place);

#endif
