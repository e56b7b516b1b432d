/* SPDX-License-Identifier: Apache-2.0 */
/* Logs SIGSEGV, SIGBUS, SIGILL, SIGFPE and SIGABRT to standard error, in the format of a log:
 *
 *   ... error node=n1 node fatal-signal signal=SIGSEGV statement="select"
 *   ... error node=n1 node fatal-backtrace frames="libc.so.6+0x3c050 tidemarkd+0x1a2b3c ..."
 *
 * The process then ends by that signal. A handler that was installed earlier, such as that of a
 * sanitizer, runs before the end. The handler allocates nothing and takes no lock. It uses the
 * system directly. */
#ifndef TIDEMARK_IO_FATAL_SIGNAL_H
#define TIDEMARK_IO_FATAL_SIGNAL_H

#include "base/log.h"

/* Call it once, before there are other threads. It copies what it needs of 'log'. */
void fatal_signal_install(const struct log *log);

/* Sets the kind of statement that this thread is running, for the crash report. 'kind' is NULL,
 * or a string that is never freed and needs no quoting. */
void fatal_signal_set_statement(const char *kind);
const char *fatal_signal_statement(void);

/* Gives the calling thread a second stack, so that the handler can report an overflow of the first.
 * The same thread passes the result to fatal_signal_stack_close() before it ends. */
void *fatal_signal_stack_open(void);
void fatal_signal_stack_close(void *stack);

#endif
