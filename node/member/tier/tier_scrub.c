/* SPDX-License-Identifier: Apache-2.0 */
/* Scrubs this voter's share of the cold parts in the object store (tier_audit.h). */
#include "node/member/member_internal.h"
#include "node/member/tier/tier_mover.h"
#include "tsdb/store/cold_transfer.h"

static uint64_t scrub_rate(const struct member *m)
{
    return (uint64_t)settings_value(m->settings.values, SETTING_KEY_TIER_SCRUB_RATE);
}

static const struct tier_part *part_at(const struct tier_state *s, size_t position)
{
    size_t vgroup = 0;
    while (position >= s->part_counts[vgroup]) {
        position -= s->part_counts[vgroup++];
        CHECK(vgroup < HASH_VGROUP_COUNT);
    }
    return &s->parts[vgroup][position];
}

/* Whether this node scrubs the key. The connected voters that have a store divide the keys among
 * themselves by key->random. */
static bool is_our_share(const struct member *m, const struct cold_key *key)
{
    size_t own = SIZE_MAX;
    size_t count = 0;
    for (size_t i = 0; i < m->tier->member_count; i++) {
        const struct tier_member *who = &m->tier->members[i];
        if (who->votes && who->report != NULL && who->report->store != 0) {
            if (who->is_self) {
                own = count;
            }
            count++;
        }
    }
    return count > 0 && key->random % count == own;
}

static bool prepare_scrub(struct member *m)
{
    const struct tier_state *state = m->tier->state;
    struct tier_scrubber *s = &m->tier->auditor.scrubber;
    size_t count = tier_state_part_count(state);
    if (s->task.download != NULL && tier_mover_part(m, &s->task.object) == NULL) {
        cold_download_close(s->task.download);
        s->task.download = NULL;
    }
    if (count == 0 || scrub_rate(m) == 0 ||
        rate_limiter_wait_ms(&s->limiter, m->now_ms, scrub_rate(m)) > 0) {
        return false;
    }
    if (s->task.download == NULL && s->left_count == 0 && m->now_ms >= s->next_ms) {
        s->next_ms = m->now_ms + m->options.tier.listing_ms;
        s->left_count = count;
        /* Start at a random part, so that a node that restarts often still reaches all parts. */
        s->position = (size_t)random_below(&m->random, count);
    }
    for (; s->task.download == NULL && s->left_count > 0; s->left_count--) {
        s->position = (s->position + 1) % count;
        const struct tier_part *p = part_at(state, s->position);
        if (!p->is_thawed && is_our_share(m, &part_location(p->part)->key)) {
            s->task.object = tier_object_of(p->part);
            s->task.download = cold_download_open(&(struct cold_download_options){
                .location = s->task.object.location, .size = s->task.object.size});
        }
    }
    return s->task.download != NULL;
}

static enum err_code work_scrub(struct member *m, const struct tier_site *site, struct err *e)
{
    struct tier_scrubber *s = &m->tier->auditor.scrubber;
    struct cold_progress progress = {0};
    enum err_code code = cold_download_step(s->task.download, &site->place, &progress, e);
    s->task.size = progress.size;
    if (code == ERR_OK ? progress.done : code != ERR_UNAVAILABLE) {
        cold_download_close(s->task.download);
        s->task.download = NULL;
    }
    return code;
}

static void finish_scrub(struct member *m, enum err_code code, const struct err *e)
{
    (void)e;
    struct tier_scrubber *s = &m->tier->auditor.scrubber;
    m->tier->counters.scrubbed_size += s->task.size;
    rate_limiter_take(&s->limiter, m->now_ms, s->task.size, scrub_rate(m));
    if (code == ERR_CORRUPT) {
        tier_fetch_suspect(m, &s->task.object);
    }
}

const struct tier_job_ops tier_scrub_job = {prepare_scrub, work_scrub, finish_scrub};
