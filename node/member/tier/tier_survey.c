/* SPDX-License-Identifier: Apache-2.0 */
/* Scans all parts in a background job for tiering work: parts to upload, thaw or verify, and keys
 * to release. */
#include "node/member/tier/tier_survey.h"

#include "node/member/member_internal.h"
#include "node/member/tier/tier_mover.h"

struct survey_job {
    struct job job;
    struct member *member;
    struct tsdb *db;
    struct tsdb_tier_question question;
    struct tier_survey result;
};

static uint64_t lower(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static void add_amount(struct tier_amount *a, uint64_t size)
{
    a->count++;
    a->size += size;
}

static void add_sample(struct tier_sample *s, const struct part *cold)
{
    add_amount(&s->all, part_info(cold)->size);
    if (s->count < TIER_SURVEY_MAX) {
        s->items[s->count++] = tier_object_of(cold);
    }
}

/* --- in the pool --- */

static void survey_due(struct survey_job *j, const struct version *v, const struct part **parts,
                       size_t count_max)
{
    struct tier_survey *s = &j->result;
    const struct tier_state *state = tier_state_of(v);
    s->due = tsdb_tier_due(v, &j->question, parts, count_max);
    s->index_pending = s->due.merging_count > 0 ? 0 : UINT64_MAX;
    for (size_t i = 0; i < s->due.count; i++) {
        s->index_pending = lower(s->index_pending, part_info(parts[i])->index_from);
        if (s->due_count < TIER_SURVEY_MAX) {
            s->due_places[s->due_count++] = tier_place_of(part_info(parts[i]));
        }
    }
    for (size_t i = 0; i < state->upload_count; i++) {
        const struct part *p = tier_place_find(v->parts, &state->uploads[i].place);
        if (p != NULL && !part_is_cold(p)) {
            s->index_pending = lower(s->index_pending, part_info(p)->index_from);
            add_amount(&s->uploading, part_info(p)->size);
        }
    }
}

static void survey_thaws(struct tier_survey *s, const struct version *v, size_t count_max)
{
    struct tsdb_thaw *thaws = mem_array(count_max, sizeof *thaws);
    size_t count = tsdb_tier_thaws(v, thaws, count_max);
    for (size_t i = 0; i < count; i++) {
        add_sample(&s->thaws, thaws[i].part);
        s->vacuum_waits |= thaws[i].reason == TSDB_THAW_VACUUM;
    }
    mem_free(thaws);
}

static void survey_unverified(struct survey_job *j, const struct version *v,
                              const struct part **parts, size_t count_max)
{
    struct tier_survey *s = &j->result;
    size_t count = tsdb_tier_unverified(j->db, v, parts, count_max);
    for (size_t i = 0; i < count; i++) {
        add_sample(&s->unverified, parts[i]);
        struct tier_place place = tier_place_of(part_info(parts[i]));
        const struct tier_part *p = tier_state_find(tier_state_of(v), &place);
        CHECK(p != NULL);
        s->files_index = lower(s->files_index, p->index - 1);
    }
}

static void add_parent(struct tier_survey *s, uint64_t cluster_id)
{
    size_t i = 0;
    while (i < s->parent_count && s->parents[i] != cluster_id) {
        i++;
    }
    if (i == s->parent_count && i < TIER_PARENTS_MAX) {
        s->parents[s->parent_count++] = cluster_id;
    }
}

static void survey_part(struct tier_survey *s, const struct tier_state *state,
                        const struct tier_part *p)
{
    add_amount(p->is_thawed ? &s->thawed : &s->cold, part_info(p->part)->size);
    s->index_cooled = p->index > s->index_cooled ? p->index : s->index_cooled;
    if (!tier_state_is_borrowed(state, p)) {
        s->has_own_key = true;
        s->own_key = part_location(p->part)->key;
        return;
    }
    add_parent(s, part_location(p->part)->key.cluster_id);
    if (!p->is_thawed) {
        add_sample(&s->borrowed, p->part);
    }
}

static void survey_keys(struct tier_survey *s, const struct tier_state *state)
{
    for (size_t vgroup = 0; vgroup < HASH_VGROUP_COUNT; vgroup++) {
        for (size_t i = 0; i < state->part_counts[vgroup]; i++) {
            survey_part(s, state, &state->parts[vgroup][i]);
        }
    }
    for (size_t i = 0; i < state->retired_count; i++) {
        const struct tier_retired *r = &state->retired[i];
        add_amount(r->index_released != 0 ? &s->released : &s->retired, r->size);
        if (r->index_released == 0) {
            s->index_retired = r->index_retired;
        }
    }
}

static void work_survey(struct job *job)
{
    struct survey_job *j = (struct survey_job *)job;
    struct version *v = tsdb_tier_pin(j->db);
    size_t count_max = part_set_count(v->parts) + 1;
    const struct part **parts = mem_array(count_max, sizeof *parts);
    survey_due(j, v, parts, count_max);
    survey_thaws(&j->result, v, count_max);
    survey_unverified(j, v, parts, count_max);
    survey_keys(&j->result, tier_state_of(v));
    mem_free((void *)parts);
    version_unpin(v);
}

/* --- on the loop --- */

static void done_survey(struct job *job)
{
    struct survey_job *j = (struct survey_job *)job;
    struct member *m = j->member;
    struct tier_surveyor *s = &m->tier->surveyor;
    member_view_closed(m);
    s->is_running = false;
    if (member_job_ended(m, job)) {
        /* Do not advance files_index while a cleanup is pending, because the file of a part
         * verified meanwhile stays until then. */
        if (member_checkpoint_is_to_clean(m)) {
            j->result.files_index = lower(j->result.files_index, s->last.files_index);
        }
        s->last = j->result;
        tier_mover_wake(m);
    }
    mem_free(j);
}

/* Returns the last log index whose parts a waiting tier_now() moves. Its checkpoints make small
 * parts of the rows that arrive meanwhile. Those stay local, so that compaction can combine
 * them. */
static uint64_t find_index_last(const struct member *m)
{
    uint64_t index = 0;
    for (const struct member_request *r = m->tier_requests.moves.first; r != NULL; r = r->next) {
        index = r->index > index ? r->index : index;
    }
    return m->options.tier.is_thorough ? 0 : index;
}

static void start_survey(struct member *m, bool is_thorough)
{
    struct tier_surveyor *s = &m->tier->surveyor;
    struct survey_job *j = mem_zalloc(sizeof *j);
    j->member = m;
    j->db = m->db;
    j->question =
        (struct tsdb_tier_question){member_trusted_time_ms(m), is_thorough, find_index_last(m)};
    j->result.checkpoint_index = m->divergence.index;
    j->result.time_ms = j->question.now_ms;
    j->result.is_thorough = is_thorough;
    j->result.files_index =
        member_checkpoint_is_to_clean(m) ? s->last.files_index : s->index_cleaned;
    s->is_running = true;
    s->is_stale = false;
    s->next_ms = m->now_ms + m->options.tier.look_ms;
    member_view_opened(m);
    member_submit(m, &j->job, LANE_POOL, work_survey, done_survey);
}

/* Requests removal of the older manifests that delay tiering. An idle cluster makes no further
 * checkpoint that would drop them. */
static void clean_older(struct member *m)
{
    struct tier_surveyor *s = &m->tier->surveyor;
    uint64_t index = s->last.index_cooled;
    index = s->last.index_retired > index ? s->last.index_retired : index;
    if (s->index_cleaned >= index || m->tier->index_durable < index ||
        (index == s->clean_index && m->now_ms < s->clean_ms)) {
        return;
    }
    s->clean_index = index;
    s->clean_ms =
        m->now_ms + (tier_mover_is_urgent(m) ? m->options.tier.retry_ms : m->options.tier.look_ms);
    member_checkpoint_clean(m, index);
}

void tier_survey_tick(struct member *m)
{
    struct tier_surveyor *s = &m->tier->surveyor;
    bool is_thorough = m->options.tier.is_thorough || m->tier_requests.moves.first != NULL;
    /* Wait until the free disk space is measured again. A survey lets tier_now() return, and its
     * caller counts on the space of the removed files. */
    if (!s->is_running && !member_disk_space_is_outdated(m) &&
        (s->is_stale || m->now_ms >= s->next_ms || is_thorough != s->last.is_thorough)) {
        start_survey(m, is_thorough);
    }
    clean_older(m);
}
