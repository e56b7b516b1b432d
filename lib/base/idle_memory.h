/* SPDX-License-Identifier: Apache-2.0 */
/* Lends caches the memory that the rest of the process does not use, and takes it back at any time.
 *
 * A loan is a piece of a segment. Segments come from the system and return to it whole, so they
 * leave no holes in the heap. A thread that allocates through base/mem.h first revokes the segments
 * that its allocation pushes over the ceiling. The owner of a loan learns of that when a pin fails.
 *
 * Loans are used in passes, such as the scans of a table. The segments of the oldest pass are revoked
 * first, and of those the last that it has reached. A pass replaces no segment that was used since it
 * began. So one pass adapts the contents to new work, and passes over too much data keep their start.
 *
 * Like the heap, it exists once in a process. It lends nothing until it is configured. Any thread. */
#ifndef TIDEMARK_BASE_IDLE_MEMORY_H
#define TIDEMARK_BASE_IDLE_MEMORY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { IDLE_LOAN_SIZE_MAX = 1024 * 1024 };

struct idle_loan {
    void *data; /* NULL: there is no loan */
    uint32_t segment;
    uint32_t generation;
};

/* Starts as zeros. One thread at a time. */
struct idle_pass {
    uint64_t number;
    uint64_t step;
};

/* Sets the most that it lends. It must not have any segment, unless the size stays the same. */
void idle_memory_configure(size_t size_max);
/* Sets the most that the segments and mem_in_use() may take together. */
void idle_memory_set_ceiling(size_t size);
size_t idle_memory_size(void); /* of all segments; mem_in_use() does not include it */
size_t idle_memory_limit(void);
/* For base/mem.c: revokes segments until 'size' more bytes fit below the ceiling. */
void idle_memory_make_room(size_t size);

/* Gives a pinned loan. Only loans of one 'kind' share a segment. False: there is no room. */
bool idle_memory_borrow(struct idle_pass *pass, uint64_t kind, size_t size, struct idle_loan *out);
/* Keeps the data readable until the unpin. False: the loan is revoked for good. */
bool idle_memory_pin(struct idle_pass *pass, struct idle_loan loan);
void idle_memory_unpin(struct idle_loan loan);
/* A pin holds a whole segment. If this is true, copy the data and unpin it at once. */
bool idle_memory_has_many_pins(void);
/* Ends a loan that is not pinned, also a revoked one. */
void idle_memory_return(struct idle_loan loan);

#endif
