/* SPDX-License-Identifier: Apache-2.0 */
/* Releases kept checkpoints before their disk space is missed. If another program fills the disk at
 * once, changes wait for that release instead of being refused. */
#include "node/member/kept/kept_state.h"
#include "node/member/member_internal.h"
#include "tsdb/settings/settings.h"

enum { CLEAN_PAUSE_MS = 1000, GIVING_WAY_MS = 10 * 1000, GIVING_WAY_AGAIN_MS = 60 * 1000 };

static bool takes_space(const struct kept_space *s)
{
    return s->size > 0 || s->is_unmeasured;
}

static bool is_full(const struct member *m)
{
    return m->kept->space.giving_way_ms != 0 || member_disk_space_is_low(m) ||
           member_checkpoint_lacks_space(m) || m->disk_space.blocked.first != NULL;
}

static uint64_t reserve_size(const struct member *m)
{
    return member_disk_space_reserve(m) +
           (member_compaction_lacks_space(m) ? m->compaction.progress.size_max : 0);
}

static uint64_t cap_size(const struct member *m)
{
    return (uint64_t)settings_value(m->settings.values, SETTING_KEY_CHECKPOINT_KEEP_SIZE);
}

static void add_candidates(const struct member *m, const uint64_t *ranked, bool pinned,
                           struct kept_plan *plan)
{
    for (size_t i = 0; i < m->kept->list.count; i++) {
        if (ranked[i] <= member_control(m)->checkpoint_index &&
            kept_is_pinned(m->kept, ranked[i]) == pinned) {
            plan->items[plan->count++] = (struct kept_candidate){.index = ranked[i]};
        }
    }
}

struct kept_plan member_kept_plan(struct member *m)
{
    const struct kept_list *list = member_kept_list(m);
    struct kept_plan plan = {.files = m->kept->space.files,
                             .items = mem_array(list->count + 1, sizeof *plan.items),
                             .size_max = cap_size(m),
                             .reserve = is_full(m) ? UINT64_MAX : reserve_size(m)};
    uint64_t *ranked = kept_list_rank(list);
    add_candidates(m, ranked, true, &plan);
    add_candidates(m, ranked, false, &plan);
    mem_free(ranked);
    return plan;
}

void member_kept_cleaned(struct member *m, struct kept_plan *plan)
{
    static const char *const reasons[] = {[KEPT_IS_MISSING] = "its manifest is missing",
                                          [KEPT_EXCEEDS_CAP] =
                                              "the kept checkpoints exceed ts.checkpoint.keep_size",
                                          [KEPT_LACKS_SPACE] = "the disk is nearly full"};
    struct kept_space *s = &m->kept->space;
    for (size_t i = 0; plan->is_done && i < plan->count; i++) {
        const struct kept_candidate *c = &plan->items[i];
        struct kept_checkpoint *k = kept_list_find(&m->kept->list, c->index);
        if (c->fate != KEPT_STAYS) {
            kept_release(m, c->index, reasons[c->fate]);
        } else if (k != NULL) {
            k->size = c->size;
        }
    }
    if (plan->is_done) {
        s->is_unmeasured = false;
        s->size = plan->size;
        s->size_max = plan->size_max;
        s->free_min = plan->free_min;
    }
    mem_free(plan->items);
    *plan = (struct kept_plan){0};
}

uint64_t member_kept_size(const struct member *m)
{
    return m->kept->space.size;
}

void member_kept_give_way(struct member *m)
{
    struct kept_space *s = &m->kept->space;
    if (takes_space(s) && s->giving_way_ms == 0) {
        s->giving_way_ms = m->now_ms + GIVING_WAY_MS;
        s->clean_ms = 0;
    }
}

bool member_kept_is_giving_way(const struct member *m)
{
    return m->now_ms < m->kept->space.giving_way_ms;
}

bool member_kept_wants_cleanup(const struct member *m)
{
    const struct kept_space *s = &m->kept->space;
    if (!takes_space(s) || m->settings.values == NULL) {
        return false;
    }
    uint64_t free_size = member_disk_space_free(m);
    bool is_measured = m->disk_space.measured.unit != 0 && !member_disk_space_is_outdated(m);
    return is_full(m) || s->is_unmeasured || m->kept->list.count == 0 ||
           s->size_max != cap_size(m) ||
           (is_measured && (free_size < s->free_min || free_size < reserve_size(m)));
}

bool member_kept_delay(struct member *m, const struct command *command, struct member_request *r)
{
    if (!member_kept_is_giving_way(m)) {
        return false;
    }
    if (!member_hold(&m->kept_waiting, command, r)) {
        member_reply_error(r, ERR_FULL, "too many changes wait while disk space is freed: retry");
    }
    return true;
}

void kept_space_tick(struct member *m)
{
    struct kept_space *s = &m->kept->space;
    if (m->now_ms >= s->clean_ms && member_kept_wants_cleanup(m)) {
        s->clean_ms = m->now_ms + CLEAN_PAUSE_MS;
        member_checkpoint_clean(m, 0);
    }
    if ((!takes_space(s) && !member_disk_space_is_outdated(m)) ||
        m->now_ms >= s->giving_way_ms + GIVING_WAY_AGAIN_MS) {
        s->giving_way_ms = 0;
    }
    while (m->kept_waiting.first != NULL && !member_kept_is_giving_way(m)) {
        member_propose_held(m, &m->kept_waiting);
    }
}
