/* SPDX-License-Identifier: Apache-2.0 */
/* Stops a computation at once when it may have no more memory or no more time.
 *
 * The parser, the binder, the executor and the formatting of results each run under a guard. Code
 * under a guard need not test anything to keep the limits. An allocation that does not fit is not
 * made: the statement fails with 53200, and control returns from sql_guard_run() by longjmp().
 * The same happens with 57014 when the session interrupts the statement. The guard asks the
 * session whenever about a millisecond of work has been charged. Allocations, comparisons, hashes,
 * formatted values and function calls are charged without the caller's help. A loop that does none
 * of these calls sql_charge().
 *
 * So every allocation and every charge may leave the function. What is released then:
 *
 *   arenas, rows and blocks of sql_resize()   when the context ends
 *   a struct buf that began under the guard   at once; it must not be moved to another address
 *   anything else                             by the sql_undo that its owner has pushed
 *
 * Code that holds a lock, or calls a library or another component, pauses the guard. Without a
 * running guard nothing is left early, and sql_context.h says what happens at a limit.
 *
 * A guard belongs to its thread. Guards may be nested. */
#ifndef TIDEMARK_SQL_CORE_SQL_GUARD_H
#define TIDEMARK_SQL_CORE_SQL_GUARD_H

#include "base/work_meter.h"
#include "sql/core/sql_context.h"

/* Calls body(argument). False: it was left early, and the error is in 'c'. Every struct buf that
 * grows meanwhile counts toward the statement's memory until it ends or the guard does. */
bool sql_guard_run(struct sql_context *c, void (*body)(void *argument), void *argument);
/* Leaves the running guard, if it is one of 'c'. Otherwise it returns. 'c' must have failed. */
void sql_guard_leave(struct sql_context *c);

/* Returns what sql_guard_resume() needs. */
bool sql_guard_pause(void);
void sql_guard_resume(bool was_paused);

struct sql_undo {
    void (*release)(void *object);
    void *object;
    struct sql_undo *next;
};

/* Until it is popped, leaving the guard calls the undo. Pop in the reverse order. */
void sql_undo_push(struct sql_undo *undo);
void sql_undo_pop(struct sql_undo *undo);

enum { SQL_WORK_STEP = 16 }; /* of a small operation, such as a comparison of numbers */

/* Counts work in the units of base/work_meter.h, and may leave the guard. */
static inline void sql_charge(size_t work)
{
    work_meter_charge(work);
}

#endif
