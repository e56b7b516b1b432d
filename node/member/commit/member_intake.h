/* SPDX-License-Identifier: Apache-2.0 */
/* The first queue that a command passes on the leader. The pool parses large writes and
 * transactions here (tsdb/apply/precheck.h), so that the event loop stays free for Raft and for
 * other clients.
 *
 * Commands leave in their order of arrival, so a small one waits behind a large one. Only new
 * commands enter: one that waits in a later queue is older than all of these.
 *
 *   QUEUED ──┬── a pool thread begins ───────────► STARTED   the command waits for the job
 *            └── MEMBER_INTAKE_WAIT_MS pass ─────► SKIPPED   the loop parses the command
 *
 * So writes go on while the pool waits for a slow disk. When all jobs are in use, the loop parses.
 * A full queue is emptied at once, so the intake refuses nothing. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_INTAKE_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_INTAKE_H

#include "node/member/member_request.h"

enum { MEMBER_INTAKE_WAIT_MS = 10, MEMBER_INTAKE_JOBS_MAX = 64 };

struct intake_job;

struct member_intake {
    /* Each request either holds its command, or has a parse job with the same token. */
    struct request_list waiting;
    /* Parse jobs in the order of 'waiting'; a job's request may have been cancelled. */
    struct intake_job *first;
    struct intake_job *last;
    size_t job_count; /* jobs that are not freed yet, including those that have left the list */
    size_t job_size;  /* bytes of the commands in those jobs */
};

/* Returns true if the command was queued. False means that the queue is empty, and the caller
 * proposes the command itself. 'owner' holds the command's body, or is NULL. A parse job takes that
 * buffer and leaves it empty. */
bool member_intake_hold(struct member *m, const struct command *command, struct buf *owner,
                        struct member_request *r);
void member_intake_tick(struct member *m);
uint64_t member_intake_deadline_ms(const struct member *m); /* UINT64_MAX: none */
void member_intake_close(struct member *m);

#endif
