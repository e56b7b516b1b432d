/* SPDX-License-Identifier: Apache-2.0 */
/* The only writer of the in-memory hard state and control file. */
#include "node/member/member_durable.h"

#include <string.h>

#include "node/member/member_internal.h"

struct member_durable {
    struct hard_state hard;
    uint64_t term_durable;
    struct control control;
};

void member_durable_open(struct member *m)
{
    CHECK(m->durable == NULL);
    m->durable = mem_zalloc(sizeof *m->durable);
    m->durable->hard = *storage_hard(m->storage);
    m->durable->term_durable = m->durable->hard.term;
    m->durable->control = *storage_control(m->storage);
}

void member_durable_close(struct member *m)
{
    mem_free(m->durable);
    m->durable = NULL;
}

const struct hard_state *member_hard(const struct member *m)
{
    return &m->durable->hard;
}

const struct control *member_control(const struct member *m)
{
    return &m->durable->control;
}

uint64_t member_term_durable(const struct member *m)
{
    return m->durable->term_durable;
}

/* --- writing --- */

struct hard_job {
    struct job job;
    struct member *member;
    struct hard_state hard;
};

static void work_put_hard(struct job *job)
{
    struct hard_job *h = (struct hard_job *)job;
    struct err e;
    if (storage_put_hard(h->member->storage, &h->hard, &e) != ERR_OK) {
        (void)storage_fail(h->member->storage, &e);
    }
}

static void done_put_hard(struct job *job)
{
    struct hard_job *h = (struct hard_job *)job;
    (void)member_job_ended(h->member, job);
    mem_free(h);
}

void member_put_hard(struct member *m)
{
    struct hard_job *h = mem_zalloc(sizeof *h);
    h->member = m;
    h->hard = m->durable->hard;
    member_submit(m, &h->job, LANE_LOG, work_put_hard, done_put_hard);
}

struct control_job {
    struct job job;
    struct member *member;
    struct control control;
};

static void work_put_control(struct job *job)
{
    struct control_job *c = (struct control_job *)job;
    struct err e;
    if (storage_put_control(c->member->storage, &c->control, &e) != ERR_OK) {
        (void)storage_fail(c->member->storage, &e);
    }
}

static void done_put_control(struct job *job)
{
    struct control_job *c = (struct control_job *)job;
    (void)member_job_ended(c->member, job);
    mem_free(c);
}

void member_put_control(struct member *m)
{
    struct control_job *c = mem_zalloc(sizeof *c);
    c->member = m;
    c->control = m->durable->control;
    member_submit(m, &c->job, LANE_LOG, work_put_control, done_put_control);
}

/* --- hard state --- */

void member_set_vote(struct member *m, uint64_t term, uint64_t voted_for)
{
    struct hard_state *hard = &m->durable->hard;
    CHECK(term >= hard->term);
    CHECK(term > hard->term || hard->voted_for == 0 || hard->voted_for == voted_for);
    hard->term = term;
    hard->voted_for = voted_for;
}

bool member_raise_term(struct member *m, uint64_t term)
{
    if (term <= m->durable->hard.term) {
        return false;
    }
    member_set_vote(m, term, 0);
    return true;
}

void member_set_term_durable(struct member *m, uint64_t term)
{
    CHECK(term <= m->durable->hard.term);
    m->durable->term_durable = term;
}

void member_set_repair_term(struct member *m)
{
    CHECK(m->durable->hard.repair_term == 0);
    m->durable->hard.repair_term = m->durable->hard.term;
}

void member_clear_repair_term(struct member *m)
{
    CHECK(m->replica == NULL);
    m->durable->hard.repair_term = 0;
}

void member_set_cluster_id(struct member *m, uint64_t cluster_id)
{
    struct hard_state *hard = &m->durable->hard;
    CHECK(cluster_id != 0);
    CHECK(hard->cluster_id == 0 || hard->cluster_id == cluster_id);
    hard->cluster_id = cluster_id;
}

enum err_code member_set_bootstrap_record(struct member *m, struct bytes record, struct err *e)
{
    CHECK(m->durable->hard.cluster_id != 0);
    CHECK(record.size > 0);
    return hard_state_set_blob(&m->durable->hard.bootstrap, 1, record, e);
}

void member_set_cluster_formed(struct member *m)
{
    CHECK(m->durable->hard.cluster_id != 0);
    m->durable->hard.cluster_formed = true;
}

enum err_code member_set_pending_configuration(struct member *m, uint64_t index,
                                               struct bytes configuration, struct err *e)
{
    CHECK(configuration.size > 0);
    return hard_state_set_blob(&m->durable->hard.pending, index, configuration, e);
}

enum err_code member_set_committed_configuration(struct member *m, uint64_t index,
                                                 struct bytes configuration, struct err *e)
{
    struct hard_state *hard = &m->durable->hard;
    CHECK(index > 0);
    enum err_code code = hard_state_set_blob(&hard->committed, index, configuration, e);
    if (code == ERR_OK && hard->pending.index <= index) {
        hard->pending.index = 0;
        hard->pending.size = 0;
    }
    return code;
}

void member_set_starts(struct member *m, const struct hard_state *stored)
{
    struct hard_state *hard = &m->durable->hard;
    CHECK(stored->directory_id == hard->directory_id);
    CHECK(stored->start_counter >= hard->start_counter);
    hard->start_counter = stored->start_counter;
    hard->start_count = stored->start_count;
    memcpy(hard->starts, stored->starts, sizeof hard->starts);
}

enum err_code member_store_peer_start(struct member *m, const struct identity_judgement *judgement,
                                      const uint64_t *members, size_t member_count, struct err *e)
{
    CHECK(judgement->verdict == IDENTITY_STORE);
    return identity_store(&m->durable->hard, judgement, members, member_count, e);
}

bool member_note_start_stored(struct member *m, uint64_t peer_id, uint64_t start_counter)
{
    CHECK(start_counter <= m->durable->hard.start_counter);
    return identity_welcomed(&m->durable->hard, peer_id, start_counter);
}

/* --- control file --- */

void member_set_first_era(struct member *m, enum control_log log, enum wal_level level)
{
    struct control *control = &m->durable->control;
    CHECK(m->durable->hard.cluster_id != 0);
    control->cluster_id = m->durable->hard.cluster_id;
    control->wal_level = level;
    if (control->era_count == 0) {
        struct control_era era = {.log = log, .index_first = 1, .term_first = 1};
        struct err e;
        enum err_code code = control_add_era(control, &era, &e);
        CHECK(code == ERR_OK);
    }
}

void member_set_era(struct member *m, const struct control *stored)
{
    struct control *control = &m->durable->control;
    CHECK(stored->cluster_id == control->cluster_id);
    CHECK(stored->checkpoint_index == control->checkpoint_index);
    CHECK(stored->era_count > 0);
    *control = *stored;
}

void member_set_checkpoint(struct member *m, const struct durable_checkpoint *checkpoint)
{
    struct control *control = &m->durable->control;
    CHECK(checkpoint->index > 0);
    CHECK(checkpoint->index >= control->checkpoint_index);
    control->checkpoint_index = checkpoint->index;
    control->checkpoint_term = checkpoint->term;
    control->checkpoint_time_ms = checkpoint->time_ms;
    control->checkpoint_duration_ms = checkpoint->duration_ms;
    control->checkpoint_bytes = checkpoint->size;
    if (checkpoint->standalone) {
        control->local_applied = checkpoint->index;
    }
}

void member_forget_checkpoint(struct member *m)
{
    m->durable->control.checkpoint_index = 0;
    m->durable->control.checkpoint_term = 0;
}

bool member_set_startup_settings(struct member *m, enum wal_level level, int64_t mode)
{
    CHECK(level <= WAL_LEVEL_BYRL);
    struct control *control = &m->durable->control;
    bool changes = control->wal_level != level;
    control->wal_level = level;
    return control_set_recovery_mode(control, mode, m->upgrade.version) || changes;
}
