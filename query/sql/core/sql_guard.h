/* SPDX-License-Identifier: Apache-2.0 */
/* A guard aborts a computation as soon as it exceeds its memory limit or is interrupted.
 *
 * The parser, the binder, the executor and the formatting of results each run under a guard. Code
 * under a guard need not test anything to keep the limits. An allocation that does not fit is not
 * made: the statement fails with 53200, and control returns from sql_guard_run() by longjmp(). The
 * same happens with 57014 when the session interrupts the statement. The guard asks the session
 * whenever about a millisecond of work has been charged. Allocations, comparisons, hashes,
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

/* Calls body(argument) under a guard. Returns false, with the error in 'c', if the body was
 * aborted. Every struct buf that grows meanwhile counts toward the statement's memory until it is
 * freed or the guard ends. */
bool sql_guard_run(struct sql_context *c, void (*body)(void *argument), void *argument);
/* Jumps out of the running guard if that belongs to 'c' and is not paused. Otherwise it returns.
 * 'c' must have failed. */
void sql_guard_leave(struct sql_context *c);

/* Keeps the running guard from aborting. Returns the previous state, to pass to
 * sql_guard_resume(). */
bool sql_guard_pause(void);
void sql_guard_resume(bool was_paused);

struct sql_undo {
    void (*release)(void *object);
    void *object;
    struct sql_undo *next;
};

/* Registers a cleanup that runs if the guard aborts before sql_undo_pop(). Pop in reverse order. */
void sql_undo_push(struct sql_undo *undo);
void sql_undo_pop(struct sql_undo *undo);

enum { SQL_WORK_STEP = 16 }; /* work units of a small operation, such as a comparison of numbers */

/* Counts work in the units of base/work_meter.h. Jumps out of the guard if the statement is found
 * to be interrupted. */
static inline void sql_charge(size_t work)
{
    work_meter_charge(work);
}

#endif
