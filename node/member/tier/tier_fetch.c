/* SPDX-License-Identifier: Apache-2.0 */
/* Tracks which cold parts this node must verify or keep a file of, and downloads them one at a
 * time. */
#include "node/member/tier/tier_fetch.h"

#include <inttypes.h>

#include "base/backoff.h"
#include "node/member/member_internal.h"
#include "node/member/tier/tier_mover.h"
#include "tsdb/store/cold_transfer.h"

enum {
    /* The other half of the items is reserved for the leader's orders. */
    SUSPECTS_MAX = TIER_NOTES_MAX / 2,
    DOUBLINGS_MAX = 12,
};

static const struct cold_key *key_of(const struct tier_item *item)
{
    return &item->object.location.key;
}

static struct tier_item *find_item(struct tier_fetcher *f, const struct cold_key *key)
{
    for (size_t i = 0; i < f->count; i++) {
        if (cold_key_equal(key_of(&f->items[i]), key)) {
            return &f->items[i];
        }
    }
    return NULL;
}

/* Finds or adds the item for an object. Returns NULL if there are 'count_max' items already. */
static struct tier_item *add_item(struct tier_fetcher *f, const struct tier_object *object,
                                  size_t count_max)
{
    struct tier_item *item = find_item(f, &object->location.key);
    if (item == NULL && f->count < count_max) {
        f->items = mem_grow(f->items, &f->capacity, f->count + 1, sizeof *f->items);
        item = &f->items[f->count++];
        *item = (struct tier_item){.object = *object};
    }
    return item;
}

/* Returns the cold part with this object's key, or NULL. That includes a part whose key the running
 * checkpoint has retired, because that checkpoint may still have to rewrite it. */
static const struct part *find_cold(const struct member *m, const struct tier_object *o)
{
    const struct part *p = tier_place_find(m->tier->version->parts, &o->place);
    bool has_key =
        p != NULL && part_is_cold(p) && cold_key_equal(&part_location(p)->key, &o->location.key);
    return has_key ? p : NULL;
}

static bool is_upload(const struct member *m, const struct tier_object *o)
{
    const struct tier_upload *u = tier_state_find_upload(m->tier->state, &o->place);
    return u != NULL && cold_key_equal(&u->key, &o->location.key);
}

/* --- deciding what to download --- */

void tier_fetch_suspect(struct member *m, const struct tier_object *object)
{
    struct tier_item *item = add_item(&m->tier->fetcher, object, SUSPECTS_MAX);
    if (item != NULL && (item->facts & TIER_FACT_DAMAGED) == 0) {
        item->is_suspect = true;
        tier_mover_wake(m);
    }
}

static void want(struct member *m, const struct tier_object *object, unsigned facts)
{
    if (find_cold(m, object) == NULL && !is_upload(m, object)) {
        return; /* this node lags, or the list is outdated */
    }
    struct tier_item *item = add_item(&m->tier->fetcher, object, TIER_NOTES_MAX);
    if (item != NULL) {
        item->wanted |= facts & (TIER_FACT_VERIFIED | TIER_FACT_FILE);
    }
}

static void follow_thawed(struct member *m, const struct part *cold, const struct part *file)
{
    struct tier_object object = tier_object_of(cold);
    struct tier_item *item = add_item(&m->tier->fetcher, &object, TIER_NOTES_MAX);
    if (item == NULL) {
        return;
    }
    item->is_in_use = !part_is_damaged(file);
    item->wanted |= item->is_in_use ? 0 : TIER_FACT_FILE;
    if (!item->is_in_use && (item->facts & TIER_FACT_FILE) != 0 && !item->is_announced) {
        item->is_announced = true;
        member_part_repair_again(m);
    }
}

static void collect_wishes(struct member *m)
{
    struct tier_mover *t = m->tier;
    for (size_t i = 0; i < t->fetcher.count; i++) {
        t->fetcher.items[i].wanted = 0;
        t->fetcher.items[i].is_in_use = false;
    }
    const struct tier_report *leader = tier_mover_leader(m);
    for (size_t i = 0; leader != NULL && i < leader->orders.count; i++) {
        want(m, &leader->orders.items[i].object, leader->orders.items[i].facts);
    }
    for (size_t i = 0; i < t->cooler.count; i++) {
        struct tier_object source;
        if (tier_cooling_source(m, i, &source)) {
            want(m, &source, TIER_FACT_FILE);
        }
    }
    for (size_t i = 0; i < t->surveyor.last.unverified.count; i++) {
        want(m, &t->surveyor.last.unverified.items[i], TIER_FACT_VERIFIED);
    }
    for (size_t i = 0; i < t->version->parts->thawed_count; i++) {
        const struct part *file = t->version->parts->thawed[i];
        struct tier_place place = tier_place_of(part_info(file));
        const struct part *p = tier_place_find(t->version->parts, &place);
        if (p != NULL && part_is_cold(p)) {
            follow_thawed(m, p, file);
        }
    }
    struct cold_key key;
    while (member_cold_store(m) != NULL && cold_store_take_damaged(member_cold_store(m), &key)) {
        const struct tier_part *p = tier_state_find_key(t->state, &key);
        if (p != NULL) {
            struct tier_object object = tier_object_of(p->part);
            tier_fetch_suspect(m, &object);
        }
    }
}

/* Whether the part's local file must be kept: while it is wanted, or is the last intact copy. After
 * the leader stops asking for it, it stays until this node has applied the entries up to then,
 * which may thaw the part. */
static bool must_hold(const struct member *m, struct tier_item *item)
{
    if ((item->wanted & TIER_FACT_FILE) != 0 || (item->facts & TIER_FACT_DAMAGED) != 0) {
        item->index_unordered = 0;
        return true;
    }
    const struct tier_report *leader = tier_mover_leader(m);
    if (item->is_held && item->index_unordered == 0 && leader != NULL) {
        item->index_unordered = leader->log_index;
    }
    return item->is_held &&
           (item->index_unordered == 0 || m->applied_index < item->index_unordered);
}

static void forget_file(struct tier_item *item)
{
    item->file_is_checked = false;
    item->is_announced = false;
    item->facts &= ~(unsigned)TIER_FACT_FILE;
}

static void follow_hold(struct member *m, struct tier_item *item)
{
    bool holds = find_cold(m, &item->object) != NULL && must_hold(m, item);
    if (holds == item->is_held) {
        return;
    }
    tsdb_tier_hold_file(m->db, key_of(item), holds);
    item->is_held = holds;
    forget_file(item);
    if (!holds) {
        member_checkpoint_clean(m, 0);
    }
}

static unsigned compare_own_part(const struct member *m, const struct tier_item *item)
{
    const struct part *p = tier_place_find(m->tier->version->parts, &item->object.place);
    if (p == NULL || !is_upload(m, &item->object)) {
        return 0;
    }
    return hash128_equal(part_info(p)->hash, key_of(item)->hash) ? TIER_FACT_SAME
                                                                 : TIER_FACT_DIFFERENT;
}

/* False: the item is no longer needed. */
static bool follow_item(struct member *m, struct tier_item *item)
{
    bool is_cold = find_cold(m, &item->object) != NULL;
    follow_hold(m, item);
    if (!is_cold && !is_upload(m, &item->object)) {
        return false;
    }
    if ((item->facts & TIER_FACT_VERIFIED) != 0 && !item->is_told) {
        item->is_told = true;
        tsdb_tier_set_verified(m->db, key_of(item));
        if (is_cold) {
            member_checkpoint_clean(m, 0);
        }
    }
    return !is_cold || item->wanted != 0 || item->is_suspect || item->is_held || item->is_in_use;
}

void tier_fetch_tick(struct member *m)
{
    struct tier_fetcher *f = &m->tier->fetcher;
    struct tier_report *report = &m->tier->report;
    collect_wishes(m);
    report->notes.count = 0;
    size_t count = 0;
    for (size_t i = 0; i < f->count; i++) {
        struct tier_item item = f->items[i];
        if (follow_item(m, &item)) {
            f->items[count++] = item;
            tier_notes_add(&report->notes, &item.object,
                           item.facts | compare_own_part(m, &item) |
                               (item.is_in_use ? TIER_FACT_FILE : 0));
        }
    }
    f->count = count;
    const char *name = member_hard(m)->name;
    report->trouble = (struct tier_blocker){0};
    if (m->options.tier.stores == NULL) {
        tier_block(&report->trouble, TIER_NO_STORE, name, "%s " TIER_NO_STORE_TEXT, name);
    }
    tier_jobs_block(m, TIER_JOB_FETCH, &report->trouble);
    if (f->lacks_space && count > 0) {
        tier_block(&report->trouble, TIER_NO_SPACE, name,
                   "%s has too little disk space to download and rewrite a cold part", name);
    }
}

static bool is_thawed(const struct member *m, struct hash128 hash)
{
    struct version *v = tsdb_tier_pin(m->db);
    bool is_found = false;
    for (size_t i = 0; i < v->parts->thawed_count; i++) {
        is_found |= hash128_equal(part_info(v->parts->thawed[i])->hash, hash);
    }
    version_unpin(v);
    return is_found;
}

/* A failing store still counts as a source, because it may come back with its objects intact (rule
 * O14). */
bool tier_fetch_brings(struct member *m, const char *part)
{
    struct tier_fetcher *f = &m->tier->fetcher;
    struct hash128 hash;
    enum tier_cause cause = m->tier->report.trouble.cause;
    bool works = (cause == TIER_UNBLOCKED || cause == TIER_STORE_FAILS) && part_hash(part, &hash);
    for (size_t i = 0; i < f->count && works; i++) {
        struct tier_item *item = &f->items[i];
        if (!hash128_equal(key_of(item)->hash, hash) || (item->wanted & TIER_FACT_FILE) == 0) {
            continue;
        }
        /* Check the file again. It arrived after part repair had looked for it, or has been damaged
         * since. */
        if (item->is_announced) {
            forget_file(item);
        }
        return (item->facts & TIER_FACT_DAMAGED) == 0;
    }
    return works && is_thawed(m, hash); /* a newly thawed part has no item until the next tick */
}

bool tier_fetch_stalls_checkpoint(const struct member *m)
{
    return m->tier->report.trouble.cause == TIER_STORE_FAILS && member_checkpoint_is_blocked(m) &&
           !member_checkpoint_lacks_space(m);
}

const char *tier_fetch_trouble(const struct member *m)
{
    return m->tier->report.trouble.text;
}

void tier_fetch_forget(struct member *m)
{
    m->tier->fetcher.count = 0;
    m->tier->fetcher.is_task_void = true;
}

void tier_fetch_deinit(struct tier_fetcher *f)
{
    cold_download_close(f->task.download);
    mem_free(f->items);
}

/* --- the download job --- */

static bool is_damage_recent(const struct member *m, const struct tier_item *item)
{
    uint64_t first_ms = m->options.tier.retry_ms;
    return m->now_ms < item->damaged_ms +
                           backoff_pause(first_ms, first_ms << DOUBLINGS_MAX, item->damage_count);
}

/* Chooses the next task for an item. TIER_FETCH_CANCEL means that it needs none now. */
static enum tier_fetch_kind choose_kind(const struct member *m, const struct tier_item *item)
{
    bool is_damaged = (item->facts & TIER_FACT_DAMAGED) != 0;
    unsigned missing = item->wanted & ~item->facts;
    if (item->is_held && !item->file_is_checked) {
        return TIER_FETCH_CHECK;
    }
    if (is_damaged && (!item->is_held || is_damage_recent(m, item))) {
        return TIER_FETCH_CANCEL;
    }
    if ((missing & TIER_FACT_FILE) != 0 && item->is_held) {
        return TIER_FETCH_FILE;
    }
    return (missing & TIER_FACT_VERIFIED) != 0 || item->is_suspect || is_damaged
               ? TIER_FETCH_VERIFY
               : TIER_FETCH_CANCEL;
}

static void begin_task(struct member *m, const struct tier_item *item, enum tier_fetch_kind kind)
{
    struct tier_fetcher *f = &m->tier->fetcher;
    f->is_task_void = false;
    f->task.kind = kind;
    f->task.object = item->object;
    if (kind == TIER_FETCH_CHECK) {
        f->task.info = *part_info(find_cold(m, &item->object));
        return;
    }
    f->task.download = cold_download_open(&(struct cold_download_options){
        .location = item->object.location,
        .size = item->object.size,
        .dir = kind == TIER_FETCH_FILE ? storage_tsdb_dir(m->storage) : NULL,
        .io = storage_io(m->storage),
    });
}

static bool prepare_fetch(struct member *m)
{
    struct tier_fetcher *f = &m->tier->fetcher;
    if (f->task.download != NULL) {
        const struct tier_item *item = find_item(f, &f->task.object.location.key);
        bool takes_space = f->task.kind == TIER_FETCH_FILE && member_disk_space_is_tight(m);
        if (f->is_task_void || item == NULL || choose_kind(m, item) != f->task.kind ||
            takes_space) {
            f->task.kind = TIER_FETCH_CANCEL;
        }
        return true;
    }
    f->lacks_space = false;
    for (size_t i = 0; i < f->count; i++) {
        enum tier_fetch_kind kind = choose_kind(m, &f->items[i]);
        /* Require twice the part's size, because the thawed part will also be rewritten. */
        if (kind == TIER_FETCH_FILE &&
            (member_disk_space_is_tight(m) ||
             !member_disk_space_beside(m, 2 * f->items[i].object.size))) {
            f->lacks_space = true;
        } else if (kind != TIER_FETCH_CANCEL) {
            begin_task(m, &f->items[i], kind);
            return true;
        }
    }
    return false;
}

static bool has_intact_file(const struct tier_site *site, const struct part_info *info)
{
    struct part *p = NULL;
    struct err e;
    bool is_intact =
        part_open(site->io, site->dir, info, &p, &e) == ERR_OK && part_verify(p, &e) == ERR_OK;
    part_close(p);
    return is_intact;
}

static enum err_code work_fetch(struct member *m, const struct tier_site *site, struct err *e)
{
    struct tier_fetcher *f = &m->tier->fetcher;
    struct cold_progress progress = {0};
    enum err_code code = ERR_OK;
    if (f->task.kind == TIER_FETCH_CHECK) {
        progress.done = has_intact_file(site, &f->task.info);
    } else if (f->task.kind != TIER_FETCH_CANCEL) {
        code = cold_download_step(f->task.download, &site->place, &progress, e);
    }
    f->task.size = progress.size;
    f->task.is_done = code == ERR_OK && progress.done;
    if (f->task.is_done || f->task.kind == TIER_FETCH_CANCEL ||
        (code != ERR_OK && code != ERR_UNAVAILABLE)) {
        cold_download_close(f->task.download);
        f->task.download = NULL;
    }
    return code;
}

static void take_damage(struct member *m, struct tier_item *item, const struct err *e)
{
    if ((item->facts & TIER_FACT_DAMAGED) == 0) {
        char key[COLD_KEY_TEXT_SIZE];
        cold_key_text(key_of(item), key);
        log_error(m->log, "node", "tier-object-damaged", "key=%s size=%" PRIu64 " reason=\"%s\"",
                  key, item->object.size, e->text);
    }
    item->facts = (item->facts & TIER_FACT_FILE) | TIER_FACT_DAMAGED;
    item->is_suspect = false;
    item->damage_count++;
    item->damaged_ms = m->now_ms;
}

static void finish_fetch(struct member *m, enum err_code code, const struct err *e)
{
    struct tier_fetcher *f = &m->tier->fetcher;
    struct tier_item *item = find_item(f, &f->task.object.location.key);
    m->tier->counters.downloaded_size += f->task.size;
    if (item == NULL || f->is_task_void) {
        return;
    }
    if (code == ERR_CORRUPT) {
        take_damage(m, item, e);
    } else if (f->task.kind == TIER_FETCH_CHECK) {
        item->file_is_checked = item->is_held;
    } else if (f->task.is_done) {
        item->facts = (item->facts & TIER_FACT_FILE) | TIER_FACT_VERIFIED;
        item->is_suspect = false;
    }
    if (f->task.is_done && f->task.kind != TIER_FETCH_VERIFY && item->is_held) {
        item->facts |= TIER_FACT_FILE;
    }
}

const struct tier_job_ops tier_fetch_job = {prepare_fetch, work_fetch, finish_fetch};
