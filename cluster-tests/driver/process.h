/* SPDX-License-Identifier: Apache-2.0 */
/* Starts, pauses, kills and waits for a child process of a test, always by the PID that this module
 * created.
 *
 *   process_start ──► running ── process_pause ──► paused ── process_resume ──► running
 *                        └── process_signal, its own end ──► process_wait ──► gone
 *
 * A child dies with the thread that started it, so that nothing outlives a test that crashed.
 * Output and errors go to one file, appended. */
#ifndef TIDEMARK_CLUSTER_TESTS_PROCESS_H
#define TIDEMARK_CLUSTER_TESTS_PROCESS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/err.h"

struct process {
    pid_t id; /* 0: gone, or never started */
    bool paused;
};

/* How a process ended: by exit() or by a signal. */
struct process_end {
    int code;   /* exit code; -1: killed by a signal */
    int number; /* signal number; 0: exited normally */
};

/* Starts the program at argv[0]. 'argv' is NULL-terminated. Returns ERR_IO if it cannot be
 * executed. */
MUST_CHECK enum err_code process_start(struct process *p, const char *const *argv,
                                       const char *output, struct err *e);
/* Sends a signal, and does not wait for its effect. */
void process_signal(struct process *p, int number);
/* Suspends the process and waits until it has stopped, so that it sends nothing more until it is
 * resumed. */
void process_pause(struct process *p);
void process_resume(struct process *p);
/* Checks without waiting whether the process has ended, and if so sets *end. */
bool process_has_ended(struct process *p, struct process_end *end);
/* Waits for the process to end. Returns ERR_DEADLINE if it still runs after timeout_ms. */
MUST_CHECK enum err_code process_wait(struct process *p, uint64_t timeout_ms,
                                      struct process_end *end, struct err *e);
/* Sends SIGKILL and waits. Does nothing if the process is gone. */
void process_kill(struct process *p);

/* Returns CLOCK_MONOTONIC in microseconds. */
uint64_t process_now_us(void);

#endif
