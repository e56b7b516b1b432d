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
    /* The job for the entries at the head of the apply queue; NULL: none. */
    struct parse_job *first;
    struct parse_job *last;
    size_t job_count;   /* jobs in the list */
    size_t entry_count; /* entries that the listed jobs cover */
    size_t jobs_out;    /* jobs in flight on the pool, including released ones */
};

/* Submits jobs for queued entries that have none, if there are enough of them. */
void member_parse_ahead(struct member *m);
/* Returns the parse job for the first *count queued entries, which the caller must dequeue now.
 * Returns NULL if there is no job or it was skipped. *count is 0 if no job covered the entries. */
struct parse_job *member_parse_take(struct member *m, size_t *count);
/* Returns the parsed writes, one element per entry of the job. NULL: the job is still running, and
 * will call member_apply_parsed(). */
const struct parsed_writes *member_parse_result(const struct parse_job *job);
/* Releases a job returned by member_parse_take(). Accepts NULL. */
void member_parse_release(struct parse_job *job);
/* Releases all parse jobs, because the apply queue is being cleared. */
void member_parse_clear(struct member *m);

#endif
