/* SPDX-License-Identifier: Apache-2.0 */
/* The names that top -H, debuggers and profiles show. docs/internals/architecture.md lists them. */
#ifndef TIDEMARK_BASE_THREAD_NAME_H
#define TIDEMARK_BASE_THREAD_NAME_H

#include <sys/prctl.h>

/* Names the calling thread, and the threads that it starts until they name themselves. Linux keeps
 * 15 bytes. Never call this on the main thread, whose name pgrep and systemd take for the
 * program's. */
static inline void thread_name_set(const char *name)
{
    (void)prctl(PR_SET_NAME, name);
}

#endif
