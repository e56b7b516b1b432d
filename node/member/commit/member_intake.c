/* SPDX-License-Identifier: Apache-2.0 */
/* Parses large commands on the worker pool before they are proposed, and keeps all commands in
 * their order of arrival. */
#include "node/member/commit/member_intake.h"

#include "node/member/member_internal.h"
#include "tsdb/apply/precheck.h"

struct intake_job {
    struct job job;
    struct member *member;
    struct intake_job *next;
    atomic_bool is_taken;
    bool out;       /* the job is in flight: its done() has not run */
    bool released;  /* the job has left the list */
    uint64_t token; /* the token of the job's request */
    /* If no pool thread has begun the job by this time, the loop parses the command. */
    uint64_t due_ms;
    struct buf bytes;
    struct command command; /* borrows from 'bytes' */
    struct precheck precheck;
};

static void release_job(struct member_intake *in, struct intake_job *j)
{
    j->released = true;
    if (j->out) {
        (void)job_take(&j->is_taken);
        return;
    }
    in->job_count--;
    in->job_size -= j->bytes.size;
    precheck_deinit(&j->precheck);
    buf_deinit(&j->bytes);
    mem_free(j);
}

static struct intake_job *pop_job(struct member_intake *in)
{
    struct intake_job *j = in->first;
    in->first = j->next;
    if (j->next == NULL) {
        in->last = NULL;
    }
    return j;
}

/* Drops the jobs in front whose requests were cancelled or have expired. */
static void drop_orphans(struct member_intake *in, const struct member_request *oldest)
{
    while (in->first != NULL && (oldest == NULL || in->first->token < oldest->token)) {
        release_job(in, pop_job(in));
    }
}

static bool must_wait(const struct member *m, struct intake_job *j)
{
    if (j->out && m->now_ms >= j->due_ms) {
        j->due_ms = UINT64_MAX;
        return !job_take(&j->is_taken);
    }
    return j->out;
}

/* Proposes the command of the oldest parse job. A job in flight only reads its command, so the loop
 * may read it concurrently. */
static void propose_first_job(struct member *m)
{
    struct member_intake *in = &m->proposer.intake;
    struct member_request *r = in->waiting.first;
    struct intake_job *j = pop_job(in);
    CHECK(j->token == r->token);
    request_list_remove(&in->waiting, r);
    member_propose_checked(m, &j->command, j->out ? NULL : &j->precheck, r);
    release_job(in, j);
}

/* Proposes the queued commands in order. With 'all', it does not wait for unfinished parse jobs. */
static void propose_waiting(struct member *m, bool all)
{
    struct member_intake *in = &m->proposer.intake;
    for (;;) {
        const struct member_request *r = in->waiting.first;
        drop_orphans(in, r);
        if (r == NULL) {
            return;
        }
        if (r->held.size > 0) {
            member_propose_held(m, &in->waiting);
            continue;
        }
        CHECK(in->first != NULL);
        if (!all && must_wait(m, in->first)) {
            return;
        }
        propose_first_job(m);
    }
}

static void work_precheck(struct job *job)
{
    struct intake_job *j = (struct intake_job *)job;
    if (job_take(&j->is_taken)) {
        precheck_run(&j->precheck, &j->command);
    }
}

static void done_precheck(struct job *job)
{
    struct intake_job *j = (struct intake_job *)job;
    struct member *m = j->member;
    bool go = member_job_ended(m, job);
    j->out = false;
    precheck_unpin(&j->precheck);
    member_view_closed(m);
    if (j->released) {
        release_job(&m->proposer.intake, j);
    } else if (go) {
        propose_waiting(m, false);
    }
}

/* The job owns the bytes, because the request may be cancelled while the pool reads them. */
static void take_command(struct intake_job *j, const struct command *command, struct buf *owner)
{
    j->command = *command;
    j->bytes = *owner;
    *owner = (struct buf){0};
    if (j->bytes.size == 0) {
        buf_put_bytes(&j->bytes, command->body);
        j->command.body = buf_bytes(&j->bytes);
    }
}

static void submit_job(struct member *m, const struct command *command, struct buf *owner,
                       struct member_request *r)
{
    struct member_intake *in = &m->proposer.intake;
    struct intake_job *j = mem_zalloc(sizeof *j);
    j->member = m;
    j->out = true;
    j->token = r->token;
    j->due_ms = m->now_ms + MEMBER_INTAKE_WAIT_MS;
    atomic_init(&j->is_taken, false);
    take_command(j, command, owner != NULL ? owner : &r->held);
    member_view_opened(m);
    precheck_init(&j->precheck, m->db);
    *(in->last != NULL ? &in->last->next : &in->first) = j;
    in->last = j;
    in->job_count++;
    in->job_size += j->bytes.size;
    request_list_push(&in->waiting, r);
    member_submit(m, &j->job, LANE_POOL, work_precheck, done_precheck);
}

/* Whether to parse the command in the pool. That is skipped during a WAL level change, so that the
 * command counts against the limit of that change's queue. */
static bool wants_job(const struct member *m, const struct command *command,
                      const struct member_request *r)
{
    const struct member_intake *in = &m->proposer.intake;
    return r->parsed == NULL && precheck_is_worthwhile(command) && member_may_view(m) &&
           member_may_propose(m) && !member_level_holds(m) &&
           in->job_count < MEMBER_INTAKE_JOBS_MAX && in->job_size < LIMIT_HELD_SIZE_MAX;
}

bool member_intake_hold(struct member *m, const struct command *command, struct buf *owner,
                        struct member_request *r)
{
    struct member_intake *in = &m->proposer.intake;
    if (wants_job(m, command, r)) {
        r->token = member_next_token(m);
        submit_job(m, command, owner, r);
        return true;
    }
    if (in->waiting.first == NULL) {
        return false;
    }
    r->token = member_next_token(m);
    /* A command above the message size limit is not copied into the queue. It is proposed in
     * fragments, or refused. */
    if (command->body.size <= LIMIT_MESSAGE_SIZE_MAX && member_hold(&in->waiting, command, r)) {
        return true;
    }
    propose_waiting(m, true);
    return false;
}

void member_intake_tick(struct member *m)
{
    propose_waiting(m, false);
}

uint64_t member_intake_deadline_ms(const struct member *m)
{
    const struct member_intake *in = &m->proposer.intake;
    return in->first != NULL ? in->first->due_ms : UINT64_MAX;
}

void member_intake_close(struct member *m)
{
    struct member_intake *in = &m->proposer.intake;
    CHECK(in->waiting.first == NULL);
    drop_orphans(in, NULL);
    CHECK(in->job_count == 0);
}
