/* SPDX-License-Identifier: Apache-2.0 */
/* Assertions. A bug aborts the process, with its source location, before it can affect the disk
 * or a peer.
 *
 *   CHECK(x)       always enabled; never use it to validate external input
 *   VERIFY(x)      for costly invariants; enabled only in tests and simulation (TIDEMARK_VERIFY)
 *   PANIC(f, ...)  prints why the process cannot continue, and aborts
 *
 * The condition of an assertion must have no side effects. */
#ifndef TIDEMARK_BASE_CHECK_H
#define TIDEMARK_BASE_CHECK_H

#include "base/err.h"

#define CHECK(fact) ((fact) ? (void)0 : check_failed(#fact, __FILE__, __LINE__))

#ifdef TIDEMARK_VERIFY
#define VERIFY(fact) CHECK(fact)
#else
#define VERIFY(fact) ((void)sizeof(fact))
#endif

#define PANIC(...) check_panic(__FILE__, __LINE__, __VA_ARGS__)

__attribute__((noreturn)) void check_failed(const char *fact, const char *file, int line);
__attribute__((noreturn)) void check_panic(const char *file, int line, const char *format, ...)
    ERR_FORMAT(3, 4);

#endif
