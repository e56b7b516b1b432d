/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the store and compares the listing with the state. tier_scrub.c reads the objects. */
#include "node/member/tier/tier_audit.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/member/member_internal.h"
#include "node/member/tier/tier_mover.h"
#include "tsdb/cold/cold_objects.h"
#include "tsdb/store/cold_transfer.h"

enum { SLICE_COUNT = 16, SLICE_SHIFT = 60 };

static const char digits[] = "0123456789abcdef";

struct compare_job {
    struct job job;
    struct member *member;
    struct tsdb *db;
    uint64_t cluster_id;
    struct cold_key *known; /* the state's keys in the listed range of hashes */
    size_t known_count;
    struct tier_notes suspects;
    struct tier_amount orphans;
    struct cold_key orphan;
};

void tier_audit_init(struct member *m)
{
    const struct member_tier_options *o = &m->options.tier;
    uint64_t first_ms = m->now_ms + (o->claim_ms < o->listing_ms ? o->claim_ms : o->listing_ms);
    m->tier->auditor.scrubber.next_ms = first_ms;
    m->tier->auditor.lister.next_ms = first_ms;
}

void tier_audit_deinit(struct tier_auditor *a)
{
    cold_download_close(a->scrubber.task.download);
    object_listing_deinit(&a->lister.task.listing);
}

/* --- comparing, in the pool --- */

static int compare_keys(const void *a, const void *b)
{
    return cold_key_compare(a, b);
}

/* False: the key belongs to another slice or cluster. */
static bool add_known(struct compare_job *j, const struct tier_lister *l,
                      const struct cold_key *key)
{
    if (key->cluster_id != j->cluster_id || key->hash.high >> SLICE_SHIFT != l->task.slice) {
        return false;
    }
    j->known[j->known_count++] = *key;
    return true;
}

static bool is_complete(const struct object_listing *listing, const struct tier_object *o)
{
    uint64_t count = cold_object_count(&o->location, o->size);
    for (uint64_t i = 0; i <= count; i++) {
        uint64_t number = i < count ? i : COLD_SUMMARY;
        char url[IO_PATH_MAX];
        cold_object_url("", &o->location.key, number, url);
        /* Skip the listing's prefix: the cluster id and the first hash digit. */
        const char *name = strchr(url + 1, '/') + 2;
        const struct object_entry *entry = object_listing_find(listing, name);
        if (entry == NULL || entry->size != cold_object_size(&o->location, o->size, number)) {
            return false;
        }
    }
    return true;
}

static void find_suspects(struct compare_job *j, const struct tier_lister *l,
                          const struct tier_state *s)
{
    for (size_t vgroup = 0; vgroup < HASH_VGROUP_COUNT; vgroup++) {
        for (size_t i = 0; i < s->part_counts[vgroup]; i++) {
            const struct tier_part *p = &s->parts[vgroup][i];
            struct tier_object object = tier_object_of(p->part);
            if (add_known(j, l, &object.location.key) && p->index <= l->task.index &&
                !is_complete(&l->task.listing, &object)) {
                tier_notes_add(&j->suspects, &object, 0);
            }
        }
    }
}

static void find_orphans(struct compare_job *j, const struct tier_lister *l)
{
    qsort(j->known, j->known_count, sizeof *j->known, compare_keys);
    for (size_t i = 0; i < l->task.listing.count; i++) {
        char name[IO_PATH_MAX];
        struct cold_key key;
        uint64_t number = 0;
        (void)snprintf(name, sizeof name, "%c%s", digits[l->task.slice],
                       l->task.listing.items[i].name);
        if (cold_object_parse(j->cluster_id, name, &key, &number) &&
            bsearch(&key, j->known, j->known_count, sizeof key, compare_keys) == NULL) {
            j->orphans.count++;
            j->orphans.size += l->task.listing.items[i].size;
            j->orphan = key;
        }
    }
}

static void work_compare(struct job *job)
{
    struct compare_job *j = (struct compare_job *)job;
    struct tier_lister *l = &j->member->tier->auditor.lister;
    struct version *v = tsdb_tier_pin(j->db);
    const struct tier_state *s = tier_state_of(v);
    j->known = mem_array(tier_state_part_count(s) + s->upload_count + s->retired_count + 1,
                         sizeof *j->known);
    find_suspects(j, l, s);
    for (size_t i = 0; i < s->upload_count; i++) {
        (void)add_known(j, l, &s->uploads[i].key);
    }
    for (size_t i = 0; i < s->retired_count; i++) {
        (void)add_known(j, l, &s->retired[i].key);
    }
    version_unpin(v);
    find_orphans(j, l);
    mem_free(j->known);
    object_listing_truncate(&l->task.listing, 0);
}

static void end_slice(struct member *m, const struct compare_job *j)
{
    struct tier_lister *l = &m->tier->auditor.lister;
    for (size_t i = 0; i < j->suspects.count; i++) {
        tier_fetch_suspect(m, &j->suspects.items[i].object);
    }
    l->counted.count += j->orphans.count;
    l->counted.size += j->orphans.size;
    l->has_orphan = j->orphans.count > 0;
    l->orphan = j->orphan;
    l->slice = (l->slice + 1) % SLICE_COUNT;
    if (l->slice > 0) {
        return;
    }
    l->orphans = l->counted;
    l->counted = (struct tier_amount){0};
    l->next_ms = m->now_ms + m->options.tier.listing_ms;
    if (l->orphans.count > 0) {
        log_warn(m->log, "node", "tier-orphans", "objects=%" PRIu64 " bytes=%" PRIu64,
                 l->orphans.count, l->orphans.size);
    }
}

static void done_compare(struct job *job)
{
    struct compare_job *j = (struct compare_job *)job;
    struct member *m = j->member;
    member_view_closed(m);
    m->tier->auditor.lister.is_comparing = false;
    if (member_job_ended(m, job)) {
        end_slice(m, j);
        tier_mover_wake(m);
    }
    mem_free(j->suspects.items);
    mem_free(j);
}

void tier_audit_tick(struct member *m)
{
    struct tier_lister *l = &m->tier->auditor.lister;
    if (l->is_listed) {
        struct compare_job *j = mem_zalloc(sizeof *j);
        j->member = m;
        j->db = m->db;
        j->cluster_id = member_hard(m)->cluster_id;
        l->is_listed = false;
        l->is_comparing = true;
        member_view_opened(m);
        member_submit(m, &j->job, LANE_POOL, work_compare, done_compare);
    }
}

bool tier_audit_take_orphan(struct member *m, struct cold_key *out)
{
    struct tier_lister *l = &m->tier->auditor.lister;
    bool has_orphan = l->has_orphan;
    l->has_orphan = false;
    *out = l->orphan;
    return has_orphan;
}

/* --- the listing job --- */

static bool prepare_list(struct member *m)
{
    struct tier_lister *l = &m->tier->auditor.lister;
    if (!tier_jobs_may_lead(m) || l->is_listed || l->is_comparing || m->now_ms < l->next_ms) {
        return false;
    }
    l->task.slice = l->slice;
    l->task.index = m->applied_index;
    return true;
}

static enum err_code work_list(struct member *m, const struct tier_site *site, struct err *e)
{
    struct tier_lister *l = &m->tier->auditor.lister;
    char prefix[IO_PATH_MAX];
    const char digit[] = {digits[l->task.slice], '\0'};
    cold_cluster_url(site->place.url, site->cluster_id, digit, prefix);
    object_listing_truncate(&l->task.listing, 0);
    return cold_objects_result(
        object_store_list(site->place.store, prefix, true, &l->task.listing, e), e);
}

static void finish_list(struct member *m, enum err_code code, const struct err *e)
{
    (void)e;
    m->tier->auditor.lister.is_listed = code == ERR_OK;
}

const struct tier_job_ops tier_list_job = {prepare_list, work_list, finish_list};
