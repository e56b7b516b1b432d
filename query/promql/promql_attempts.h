/* SPDX-License-Identifier: Apache-2.0 */
/* Lets PromQL wait a bounded time for memory that other statements hold.
 *
 * Queries that waited with their memory could block each other. So each attempt has a context of
 * its own, which gives everything back before the wait. All attempts belong to one statement, with
 * one snapshot, one timeout and one memory limit. */
#ifndef TIDEMARK_PROMQL_PROMQL_ATTEMPTS_H
#define TIDEMARK_PROMQL_PROMQL_ATTEMPTS_H

#include "sql/session/sql_language.h"

/* Calls 'attempt' under a guard, with a new arena, until it succeeds. 'a' then takes that arena's
 * memory. A final failure leaves the guard of a->context. */
void promql_run_attempts(struct sql_arena *a, void (*attempt)(struct sql_arena *a, void *self),
                         void *self);
/* Like sql_language_run(), but may run the work again, each time with an empty body. It no longer
 * waits once a piece of the body has been sent. */
MUST_CHECK bool promql_run_request(struct sql_language_call *call,
                                   const struct sql_language_work *work, struct sql_error *error);

#endif
