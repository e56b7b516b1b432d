/* SPDX-License-Identifier: Apache-2.0 */
/* The reservations on keys that were committed since the last checkpoint.
 *
 * The serving node checks a constraint by reading a view. Its commit then reserves the keys that the
 * check relied on (proto/table_steps.h). Applying refuses the commit if another one has reserved
 * such a key after that view, unless both reservations are shared. Keys are hashes, so a collision costs
 * only another attempt.
 *
 * Reservations live as long as the active memtables, and every node has the same. Apply lane only. */
#ifndef TIDEMARK_TSDB_STORE_RESERVATIONS_H
#define TIDEMARK_TSDB_STORE_RESERVATIONS_H

#include "proto/table_steps.h"

struct reservation;

/* A zeroed struct is an empty set. */
struct reservations {
    struct reservation *slots;
    size_t slot_count; /* a power of two, or 0 */
    size_t count;
};

void reservations_deinit(struct reservations *c);
size_t reservations_size(const struct reservations *c); /* bytes */

/* Returns whether a conflicting reservation was committed after the view that the step was checked
 * against. */
bool reservations_are_contested(const struct reservations *c, const struct reservations_step *step);
void reservations_record(struct reservations *c, const struct reservations_step *step,
                         uint64_t index);

#endif
