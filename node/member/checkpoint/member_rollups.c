/* SPDX-License-Identifier: Apache-2.0 */
/* Refreshes materialized views on the leader. A worker recomputes a slice of the dirty buckets, and
 * the result is proposed as a command. */
#include "node/member/checkpoint/member_rollups.h"

#include "base/check.h"
#include "base/mem.h"
#include "node/member/member_internal.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire.h"
#include "sql/states/view_engine.h"
#include "tsdb/rollup/rollup_refresh.h"
#include "tsdb/rollup/rollup_status.h"

enum {
    POLL_MS = 100,
    /* Pause between watermark advances, so that tiny buckets leave time for refreshing. */
    ADVANCE_PAUSE_MS = 500,
    PASS_PAUSE_MS = 1000, /* pause after a complete refresh pass, in which late rows accumulate */
    PAUSE_FACTOR = 40,    /* the pause after a slice, as a multiple of the slice's duration */
    PAUSE_MAX_MS = 10000,
    RETRY_MS = 1000,
    QUIET_MS = 60000,
};

static const unsigned allowed[] = {
    [REFRESHER_IDLE] = 1U << REFRESHER_COMPUTING | 1U << REFRESHER_PROPOSING,
    [REFRESHER_COMPUTING] = 1U << REFRESHER_IDLE,
    [REFRESHER_PROPOSING] = 1U << REFRESHER_IDLE,
};

struct slice_job {
    struct view_job job;
    struct io *io;
    struct rollup_pass pass;
    struct refresh_wakes wakes;
    struct buf body;
    struct err err;
    enum err_code code;
};

static void set_state(struct member_rollups *r, enum refresher_state next)
{
    CHECK((allowed[r->state] & 1U << next) != 0);
    r->state = next;
}

static bool may_refresh(const struct member *m)
{
    return member_may_view(m) && member_may_propose(m) && !member_is_draining(m) &&
           m->level == NULL;
}

static void done_proposal(struct member_request *request, const struct member_reply *reply)
{
    struct member_rollups *r = (struct member_rollups *)request;
    set_state(r, REFRESHER_IDLE);
    r->goes_on = reply->code == ERR_OK;
    r->poll_ms = request->member->now_ms + (r->goes_on ? 0 : RETRY_MS);
}

/* Proposes the command through the path for clients, so that a full disk can refuse it. */
static void propose(struct member *m, enum command_kind kind, const struct buf *body)
{
    set_state(&m->rollups, REFRESHER_PROPOSING);
    m->rollups.proposal =
        (struct member_request){.done = done_proposal, .actor = {.user = ACTOR_NODE}};
    member_propose(m, &(struct command){.kind = kind, .body = buf_bytes(body)},
                   &m->rollups.proposal);
}

/* --- refreshing one slice of dirty buckets --- */

static void use_slice(struct member *m, const struct slice_job *j)
{
    struct member_rollups *r = &m->rollups;
    uint64_t pause_ms = PAUSE_FACTOR * (m->now_ms - r->began_ms);
    r->view_id = j->pass.view_id;
    r->series_id = j->pass.series_id;
    r->wakes = j->wakes;
    r->resume_ms = m->now_ms + (pause_ms < PAUSE_MAX_MS ? pause_ms : PAUSE_MAX_MS);
    if (j->code != ERR_OK) {
        r->poll_ms = m->now_ms + RETRY_MS;
        bool awaits_round = j->code == ERR_FULL && j->wakes.is_spent;
        if (!awaits_round && m->now_ms >= r->quiet_ms) {
            r->quiet_ms = m->now_ms + QUIET_MS;
            log_warn(m->log, "node", "refresh-failed", "reason=\"%s\"", j->err.text);
        }
    } else if (j->body.size == 0) {
        r->resume_ms += PASS_PAUSE_MS;
    } else if (may_refresh(m)) {
        propose(m, COMMAND_ROLLUP_REFRESH, &j->body);
    }
}

static void end_slice(struct view_job *job, bool go)
{
    struct slice_job *j = (struct slice_job *)job;
    struct member *m = job->member;
    set_state(&m->rollups, REFRESHER_IDLE);
    if (go) {
        use_slice(m, j);
    }
    buf_deinit(&j->body);
    mem_free(j);
}

static void work_slice(struct view_job *job)
{
    struct slice_job *j = (struct slice_job *)job;
    struct rollup_pass pass = j->pass;
    struct refresh_wakes wakes = j->wakes;
    struct rollup_engine *engine = sql_view_engine_open(j->io);
    j->code = rollup_refresh_make_within(job->view, engine, &pass, &wakes, &j->body, &j->err);
    sql_view_engine_close(engine);
    job->needs_store = j->code == ERR_UNAVAILABLE && job->job.lane == LANE_POOL;
    if (!job->needs_store) {
        j->pass = pass;
        j->wakes = wakes;
    }
}

static enum lane note_beginning(struct view_job *job)
{
    job->member->rollups.began_ms = job->member->now_ms;
    return LANE_POOL;
}

static void begin_slice(struct member *m)
{
    static const struct view_job_kind kind = {note_beginning, work_slice, end_slice};
    struct slice_job *j = mem_zalloc(sizeof *j);
    j->io = storage_io(m->storage);
    j->pass = (struct rollup_pass){m->rollups.view_id, m->rollups.series_id};
    j->wakes = m->rollups.wakes;
    set_state(&m->rollups, REFRESHER_COMPUTING);
    member_submit_with_view(m, &j->job, &kind);
}

/* Has the woken series of a spent round retired, and then begins the next round. */
static void renew_wakes(struct member *m)
{
    struct refresh_wakes *w = &m->rollups.wakes;
    if (w->count > 0) {
        member_series_retire_woken(m);
    }
    *w = (struct refresh_wakes){.is_spent = m->series.retires_woken};
}

void member_rollups_tick(struct member *m)
{
    struct member_rollups *r = &m->rollups;
    r->goes_on = false;
    if (r->state != REFRESHER_IDLE || m->now_ms < r->poll_ms || !may_refresh(m)) {
        return;
    }
    r->poll_ms = m->now_ms + POLL_MS;
    if (r->wakes.is_spent) {
        renew_wakes(m);
    }
    uint64_t time_ms = member_trusted_time_ms(m);
    struct rollup_work work = tsdb_rollup_work(m->db, time_ms);
    if (work.advances && m->now_ms >= r->advance_ms) {
        struct buf body = {0};
        r->advance_ms = m->now_ms + ADVANCE_PAUSE_MS;
        wire_put_uint(&body, PB_ROLLUP_ADVANCE_TIME_MS, time_ms);
        propose(m, COMMAND_ROLLUP_ADVANCE, &body);
        buf_deinit(&body);
    } else if (work.refreshes && (work.is_urgent || m->now_ms >= r->resume_ms) &&
               !member_memory_holds(m)) {
        begin_slice(m);
    }
}

void member_rollups_prepare_purge(struct member *m, struct bytes request)
{
    struct buf body = {0};
    tsdb_rollup_prepare_purge(m->db, request, &body);
    if (body.size > 0 && may_refresh(m)) {
        member_propose_own(m, COMMAND_ROLLUP, buf_bytes(&body));
    }
    buf_deinit(&body);
}
