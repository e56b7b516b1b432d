/* SPDX-License-Identifier: Apache-2.0 */
/* Parses the writes of queued entries on the pool, while the apply lane is busy with earlier ones.
 * This speeds up recovery and a follower that lags. A leader's entries are parsed already.
 *
 * The jobs cover the front of the apply queue without a gap, and each one becomes one batch.
 *
 *   QUEUED ──┬── a pool thread begins ───────────► STARTED   the batch waits for the job
 *            └── the apply lane is free earlier ─► SKIPPED   the batch parses its own writes
 *
 * So the apply lane never waits for a pool that is busy with other work. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_PARSE_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_PARSE_H

#include <stdbool.h>
#include <stddef.h>

struct member;
struct parse_job;
struct parsed_writes;

struct member_parser {
    struct parse_job *first; /* covers the head of the queue; NULL: none */
    struct parse_job *last;
    size_t job_count;   /* in this list */
    size_t entry_count; /* that they cover */
    size_t jobs_out;    /* on the pool, including those that were released */
};

/* Submits jobs for queued entries that have none, if there are enough of them. */
void member_parse_ahead(struct member *m);
/* The job of the first *count entries, which the caller takes off the queue now. NULL: there is
 * none, or it was skipped. *count is 0 if no job covered the entries. */
struct parse_job *member_parse_take(struct member *m, size_t *count);
/* By the place of the entry. NULL: the job is running, and will call member_apply_parsed(). */
const struct parsed_writes *member_parse_result(const struct parse_job *job);
/* Ends the use of a job that was taken. NULL is fine. */
void member_parse_release(struct parse_job *job);
/* The queue is being cleared. */
void member_parse_clear(struct member *m);

#endif
