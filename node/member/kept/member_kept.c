/* SPDX-License-Identifier: Apache-2.0 */
/* Puts checkpoints on the list, ages them, and pins them for readers. */
#include "node/member/kept/member_kept.h"

#include <inttypes.h>
#include <stdio.h>

#include "node/member/commit/proposal.h"
#include "node/member/kept/kept_state.h"
#include "node/member/member_internal.h"
#include "tsdb/access/access.h"
#include "tsdb/kept/kept_pin.h"
#include "tsdb/vacuum/vacuum.h"

enum {
    SECOND_MS = 1000,
    SAVE_MS = 10 * 60 * SECOND_MS,
    SMALL_EVERY_MS = 6 * 60 * 60 * SECOND_MS,
    /* A retention of seconds would fill the list. After so many checkpoints, the pace drops. */
    QUICK_LATER_ROWS_MAX = 200,
    LATER_ROWS_MIN_MS = 120 * SECOND_MS,
};

void member_kept_open(struct member *m)
{
    m->kept = mem_zalloc(sizeof *m->kept);
    m->kept->space.files = kept_files_open();
    m->kept->aged_ms = m->now_ms;
    m->kept->save_ms = m->now_ms + SAVE_MS;
    m->kept->later_rows_ms = UINT64_MAX;
}

void member_kept_adopt(struct member *m, struct kept_list *list)
{
    /* A node that has lost its checkpoint opens the state twice. */
    if (m->kept->list.count == 0) {
        kept_list_deinit(&m->kept->list);
        m->kept->list = *list;
        m->kept->space.is_unmeasured = list->count > 0;
    } else {
        kept_list_deinit(list);
    }
}

/* --- pins --- */

static bool is_written(const struct member *m, uint64_t index)
{
    return index <= member_control(m)->checkpoint_index;
}

static void update_pins(struct member *m)
{
    for (struct kept_pin **link = &m->kept->pins; *link != NULL;) {
        struct kept_pin *p = *link;
        if (p->references == 1 || kept_list_find(&m->kept->list, p->index) == NULL) {
            p->state = KEPT_PIN_LOST;
            *link = p->next;
            kept_pin_unref(p);
        } else {
            p->state = is_written(m, p->index) ? KEPT_PIN_READY : KEPT_PIN_WRITING;
            link = &p->next;
        }
    }
}

bool kept_is_pinned(const struct member_kept *k, uint64_t index)
{
    const struct kept_pin *p = k->pins;
    while (p != NULL && p->index != index) {
        p = p->next;
    }
    return p != NULL;
}

struct kept_pin *member_kept_pin(struct member *m, uint64_t index)
{
    if (kept_list_find(member_kept_list(m), index) == NULL) {
        return NULL;
    }
    struct kept_pin *p = mem_zalloc(sizeof *p);
    p->references = 2;
    p->index = index;
    p->io = storage_io(m->storage);
    p->cold = m->options.tier.cold;
    (void)snprintf(p->dir, sizeof p->dir, "%s", storage_tsdb_dir(m->storage));
    p->next = m->kept->pins;
    m->kept->pins = p;
    update_pins(m);
    return p;
}

bool member_kept_awaits_checkpoint(const struct member *m)
{
    return kept_is_pinned(m->kept, m->kept->last_index) || member_kept_wants_cleanup(m);
}

void member_kept_close(struct member *m)
{
    kept_list_deinit(&m->kept->list);
    update_pins(m);
    kept_files_close(m->kept->space.files);
    mem_free(m->kept);
}

/* --- releasing --- */

void kept_release(struct member *m, uint64_t index, const char *why)
{
    struct kept_checkpoint *k = kept_list_find(&m->kept->list, index);
    if (k == NULL) {
        return;
    }
    if (why != NULL) {
        log_warn(m->log, "node", "checkpoint-released-early",
                 "index=%" PRIu64 " rows=%" PRIu64 " reason=\"%s\"", index,
                 kept_causes_row_count(&k->causes), why);
    } else {
        log_info(m->log, "node", "checkpoint-released", "index=%" PRIu64, index);
        member_checkpoint_clean(m, 0);
    }
    kept_list_remove(&m->kept->list, k);
    m->kept->is_changed = true;
    update_pins(m);
}

static uint64_t keep_ms(const struct member *m)
{
    return (uint64_t)settings_value(m->settings.values, SETTING_KEY_CHECKPOINT_KEEP);
}

/* No checkpoint before the returned index may be kept. */
static uint64_t index_allowed(const struct member *m)
{
    return keep_ms(m) == 0 || member_is_read_replica(m, member_hard(m)->directory_id)
               ? UINT64_MAX
               : tsdb_erased_index(m->db) + 1;
}

static void release_due(struct member *m)
{
    struct member_kept *k = m->kept;
    if (m->db == NULL || m->settings.values == NULL) {
        return;
    }
    uint64_t index_min = k->list.count > 0 ? index_allowed(m) : 0;
    uint64_t passed_ms = m->now_ms - k->aged_ms;
    bool has_released = false;
    k->aged_ms = m->now_ms;
    for (size_t i = k->list.count; i-- > 0;) {
        struct kept_checkpoint *c = &k->list.items[i];
        c->age_ms += passed_ms;
        /* A node that replays its whole log passes through earlier settings. */
        if (c->index <= k->last_index &&
            (c->index < index_min || (c->age_ms >= keep_ms(m) && !kept_is_pinned(k, c->index)))) {
            kept_release(m, c->index, NULL);
            has_released = true;
        }
    }
    k->save_ms = has_released ? m->now_ms : k->save_ms;
}

static void release_surplus(struct member *m)
{
    struct member_kept *k = m->kept;
    if (!kept_list_is_overfull(&k->list)) {
        return;
    }
    uint64_t *ranked = kept_list_rank(&k->list);
    for (size_t i = k->list.count; i-- > 0 && kept_list_is_overfull(&k->list);) {
        if (ranked[i] != k->last_index) {
            kept_release(m, ranked[i], "too many checkpoints are kept");
        }
    }
    mem_free(ranked);
}

const struct kept_list *member_kept_list(struct member *m)
{
    release_due(m);
    return &m->kept->list;
}

uint64_t member_kept_oldest(const struct member *m)
{
    return m->kept->list.count > 0 ? m->kept->list.items[0].index : 0;
}

/* --- the rows that arrive after a retention was shortened --- */

/* The shortest retention that a cause has set and that is still in force, of one relation or, with
 * 0, of any. UINT64_MAX: there is none. */
static uint64_t shortened_retention_ms(const struct member *m, uint64_t relation_id)
{
    const struct kept_list *l = &m->kept->list;
    struct catalog *catalog = tsdb_catalog(m->db);
    uint64_t shortest_ms = UINT64_MAX;
    for (size_t i = 0; i < l->count; i++) {
        for (size_t j = 0; j < l->items[i].causes.count; j++) {
            const struct kept_cause *c = &l->items[i].causes.items[j];
            if (c->retention_ms == 0 || (relation_id != 0 && c->relation_id != relation_id)) {
                continue;
            }
            const struct table *t = catalog_relation(catalog, c->relation_id);
            if (t != NULL && t->retention_ms == c->retention_ms && t->retention_ms < shortest_ms &&
                t->retention_start_ms <= c->time_us / SECOND_MS) {
                shortest_ms = t->retention_ms;
            }
        }
    }
    catalog_unref(catalog);
    return shortest_ms;
}

/* How long after 'time_us' the next checkpoint must be kept; UINT64_MAX: never. Commit times make
 * all nodes choose the same ones. */
static uint64_t later_rows_wait_ms(const struct member *m, uint64_t time_us)
{
    const struct kept_list *l = &m->kept->list;
    uint64_t retention_ms = shortened_retention_ms(m, 0);
    if (retention_ms == UINT64_MAX) {
        return UINT64_MAX;
    }
    uint64_t min_ms = l->count < QUICK_LATER_ROWS_MAX ? SECOND_MS : LATER_ROWS_MIN_MS;
    uint64_t period_ms = retention_ms / 2 > min_ms ? retention_ms / 2 : min_ms;
    uint64_t passed_ms = (time_us - l->items[l->count - 1].time_us) / SECOND_MS;
    return passed_ms < period_ms ? period_ms - passed_ms : 0;
}

static void schedule_later_rows(struct member *m)
{
    uint64_t wait_ms = later_rows_wait_ms(m, tsdb_commit_time_us(m->db));
    m->kept->later_rows_ms = wait_ms == UINT64_MAX ? wait_ms : m->now_ms + wait_ms + 1;
}

/* --- keeping --- */

static void keep_for(struct member *m, const struct kept_cause *cause)
{
    struct member_kept *k = m->kept;
    if (k->last_index < index_allowed(m)) {
        return;
    }
    release_due(m);
    struct kept_checkpoint *c = kept_list_put(&k->list, k->last_index, k->last_time_us);
    const struct kept_cause *like = kept_causes_find(&c->causes, cause);
    if (like != NULL && like->index >= cause->index) {
        return; /* the change was applied again after a restart */
    }
    if (c->causes.count == 0) {
        log_info(m->log, "node", "checkpoint-kept", "index=%" PRIu64 " cause=\"%s\"", c->index,
                 kept_kind_text(cause->kind));
    }
    kept_causes_add(&c->causes, cause);
    c->age_ms = 0;
    k->is_changed = true;
    k->small_ms = m->now_ms + SMALL_EVERY_MS;
    release_surplus(m);
}

static void keep_later_rows(struct member *m, uint64_t index, uint64_t time_us)
{
    keep_for(m, &(struct kept_cause){.kind = KEPT_LATER_ROWS, .index = index, .time_us = time_us});
}

static bool is_small_change_due(const struct member *m)
{
    const struct kept_list *l = &m->kept->list;
    return m->now_ms >= m->kept->small_ms &&
           (l->count == 0 || l->items[l->count - 1].age_ms >= SMALL_EVERY_MS);
}

/* The log names no user and no denial, so only the node that has proposed the entry knows them. */
static void add_leader_facts(const struct member *m, struct kept_cause *c)
{
    const struct proposal *p = m->proposer.first;
    while (p != NULL && p->index < c->index) {
        p = p->next;
    }
    if (p == NULL || p->index != c->index || p->term != m->apply.term || p->count == 0) {
        return;
    }
    c->was_denied = m->kept->forcing.is_denying && (c->has_gap || c->is_uncovered);
    for (size_t i = 0; i < p->count; i++) {
        if (p->requests[i] == NULL || p->requests[i]->actor.user != p->requests[0]->actor.user) {
            return;
        }
    }
    struct access *a = tsdb_access(m->db);
    const struct access_user *user = access_user_by_id(a, p->requests[0]->actor.user);
    if (user != NULL) {
        memcpy(c->user, user->name, sizeof c->user);
    }
    access_unref(a);
}

void member_kept_applied(struct member *m, struct kept_causes *causes)
{
    bool has_shortened = false;
    for (size_t i = 0; i < causes->count; i++) {
        struct kept_cause *c = &causes->items[i];
        if (c->kind == KEPT_SMALL_CHANGE && !is_small_change_due(m)) {
            continue;
        }
        add_leader_facts(m, c);
        if (c->is_uncovered) {
            m->kept->is_changed |= kept_list_note(&m->kept->list, c);
            continue;
        }
        kept_forcing_succeeded(&m->kept->forcing, c);
        /* The expiry that a shortening causes must not hide the checkpoint with the old retention. */
        if (c->kind == KEPT_EXPIRY && shortened_retention_ms(m, c->relation_id) != UINT64_MAX) {
            keep_later_rows(m, c->index, c->time_us);
        } else {
            keep_for(m, c);
        }
        has_shortened |= c->kind == KEPT_RETENTION;
    }
    if (has_shortened) {
        schedule_later_rows(m);
    }
}

void member_kept_at_checkpoint(struct member *m, uint64_t index)
{
    struct member_kept *k = m->kept;
    k->last_index = index;
    k->last_time_us = tsdb_commit_time_us(m->db);
    if (later_rows_wait_ms(m, k->last_time_us) == 0) {
        keep_later_rows(m, index, k->last_time_us);
    }
    schedule_later_rows(m);
    k->is_changed |= k->list.count > 0 && member_is_draining(m); /* saves the ages */
}

void member_kept_tick(struct member *m)
{
    struct member_kept *k = m->kept;
    update_pins(m);
    release_due(m);
    kept_space_tick(m);
    if (!member_is_active(m) || m->db == NULL) {
        return;
    }
    if (m->now_ms >= k->later_rows_ms && member_may_propose(m)) {
        k->later_rows_ms = UINT64_MAX;
        member_schedule_now(m);
    }
    if (m->now_ms >= k->save_ms) {
        k->save_ms = m->now_ms + SAVE_MS;
        k->is_changed |= k->list.count > 0;
        member_kept_save(m);
    }
}
