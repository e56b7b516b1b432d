/* SPDX-License-Identifier: Apache-2.0 */
/* Transfers the old cluster's cold and thawed parts to the new cluster in a restore or salvage.
 * Each part is uploaded, made local, read from the old cluster's objects, or dropped. */
#include "node/disk/salvage_cold.h"

#include <inttypes.h>

#include "proto/archive_file.h"
#include "tsdb/cold/cold_claims.h"
#include "tsdb/settings/settings.h"
#include "tsdb/store/cold_transfer.h"
#include "tsdb/tier/tier_steps.h"
#include "tsdb/tier_weaken.h"
#include "tsdb/tsdb.h"
#include "tsdb/tsdb_checkpoint.h"
#include "tsdb/tsdb_repair.h"
#include "tsdb/tsdb_tier.h"

struct fork {
    const struct salvage_cold *cold;
    const struct archive_timeline *timeline;
    bool only_follows;
    struct buf *steps;
    bool has_identity;
    uint64_t claimed_id; /* the cluster under whose prefix a claim was last written */
    /* The error after which a salvage stops using the object store; ERR_OK: none yet. */
    struct err outage;
    uint64_t uploaded_count, local_count, borrowed_count, unchecked_count;
};

/* --- files --- */

static bool has_file(struct io *io, const char *dir, const struct part_info *info)
{
    char name[PART_NAME_SIZE];
    char path[IO_PATH_MAX];
    bool exists = false;
    part_name(info->hash, name);
    return io_join(path, dir, name, NULL) == ERR_OK &&
           io_exists(io, path, &exists, NULL) == ERR_OK && exists;
}

/* Copies a part's file from SRC, unless NEWDIR has it. ERR_CORRUPT: SRC has no intact file
 * either. */
static enum err_code fetch_file(const struct salvage_cold *c, const struct part_info *info,
                                struct err *e)
{
    return has_file(c->dirs.io, c->dirs.to, info) ? ERR_OK : tsdb_rescue_part(&c->dirs, info, e);
}

static bool is_strict(const struct salvage_cold *c)
{
    return c->options->strict && !tier_is_weakened(c->options->tier_weaken, TIER_WEAKEN_BACKUPS);
}

/* Copies the files of all thawed parts. If some part has no intact file, it returns ERR_CORRUPT
 * after trying all the others. */
static enum err_code supply_files(const struct salvage_cold *c, const struct tier_state *state,
                                  struct err *e)
{
    enum err_code worst = ERR_OK;
    for (unsigned vgroup = 0; vgroup < HASH_VGROUP_COUNT; vgroup++) {
        for (size_t i = 0; i < state->part_counts[vgroup]; i++) {
            const struct tier_part *p = &state->parts[vgroup][i];
            enum err_code code = p->is_thawed ? fetch_file(c, part_info(p->part), e) : ERR_OK;
            if (code != ERR_OK && code != ERR_CORRUPT) {
                return code;
            }
            if (code != ERR_OK) {
                worst = code;
            }
        }
    }
    return worst;
}

static void reopen_damaged(struct tsdb *db)
{
    struct tsdb_damage damaged[TSDB_DAMAGE_MAX];
    for (size_t reopened = 1; reopened > 0;) {
        size_t count = tsdb_damaged(db, damaged);
        reopened = 0;
        for (size_t i = 0; i < count; i++) {
            reopened += tsdb_part_repaired(db, damaged[i].file.name, NULL) == ERR_OK;
        }
    }
}

enum err_code salvage_cold_supply(const struct salvage_cold *c, struct err *e)
{
    struct version *v = tsdb_tier_pin(c->db);
    bool has_thawed = tier_state_of(v)->thawed_count > 0;
    enum err_code code = has_thawed ? supply_files(c, tier_state_of(v), e) : ERR_OK;
    version_unpin(v);
    if (has_thawed) {
        reopen_damaged(c->db);
    }
    if (code == ERR_CORRUPT && !is_strict(c)) {
        /* The new node will download the part and compact it then. */
        tsdb_compaction_abandon(c->db);
        return ERR_OK;
    }
    return code;
}

/* --- uploading --- */

static enum err_code verify_upload(const struct cold_place *place,
                                   const struct cold_location *location, uint64_t size,
                                   struct err *e)
{
    struct cold_download *d =
        cold_download_open(&(struct cold_download_options){.location = *location, .size = size});
    enum err_code code = ERR_OK;
    for (struct cold_progress p = {0}; code == ERR_OK && !p.done;) {
        code = cold_download_step(d, place, &p, e);
    }
    cold_download_close(d);
    return code == ERR_OK ? ERR_OK : ERR_UNAVAILABLE;
}

/* Uploads a part for the new cluster. ERR_CORRUPT: the local file is bad. ERR_UNAVAILABLE: the
 * object store has failed. */
static enum err_code upload(struct fork *f, const struct part_info *info,
                            struct cold_location *location, struct err *e)
{
    const struct salvage_options *o = f->cold->options;
    const struct tsdb_rescue_options *dirs = &f->cold->dirs;
    if (!f->has_identity && cold_identity_put(&o->place, f->timeline->cluster_id, e) != ERR_OK) {
        return ERR_UNAVAILABLE;
    }
    f->has_identity = true;
    struct cold_upload *u = cold_upload_open(&(struct cold_upload_options){
        .io = o->io,
        .dir = has_file(o->io, dirs->to, info) ? dirs->to : dirs->from,
        .info = *info,
        .key = {f->timeline->cluster_id, info->hash, io_entropy_u64(o->io)},
        .object_size = o->object_size,
    });
    enum err_code code = ERR_OK;
    for (struct cold_progress p = {0}; code == ERR_OK && !p.done;) {
        code = cold_upload_step(u, &o->place, &p, e);
    }
    if (code == ERR_OK) {
        *location = cold_upload_location(u);
    }
    cold_upload_close(u);
    if (code == ERR_OK) {
        return verify_upload(&o->place, location, info->size, e);
    }
    return code == ERR_UNAVAILABLE || code == ERR_CANCELLED ? ERR_UNAVAILABLE : ERR_CORRUPT;
}

/* --- borrowing: referring to the old cluster's objects --- */

/* Checks that all objects of a cold part exist. A listing may be stale, so only a request for the
 * object itself proves that it is gone. */
static enum err_code check_objects(const struct cold_place *place, const struct part *p,
                                   struct err *e)
{
    const struct cold_location *l = part_location(p);
    const uint64_t size = part_info(p)->size;
    const uint64_t count = cold_object_count(l, size);
    char url[IO_PATH_MAX];
    cold_object_url(place->url, &l->key, COLD_SUMMARY, url);
    const size_t prefix_size = (size_t)(strrchr(url, '/') + 1 - url);
    url[prefix_size] = '\0';
    struct object_listing listing = {0};
    struct buf byte = {0};
    enum err_code code =
        cold_objects_result(object_store_list(place->store, url, true, &listing, e), e);
    for (uint64_t i = 0; i <= count && code == ERR_OK; i++) {
        const uint64_t number = i < count ? i : COLD_SUMMARY;
        const size_t expected = cold_object_size(l, size, number);
        cold_object_url(place->url, &l->key, number, url);
        const struct object_entry *listed = object_listing_find(&listing, url + prefix_size);
        if (listed == NULL || listed->size != expected) {
            const struct object_range last = {expected - 1, 1};
            code = cold_objects_get(place, &l->key, number, last, &byte, e);
        }
    }
    buf_deinit(&byte);
    object_listing_deinit(&listing);
    return code;
}

/* Writes the claim object before checking the part's objects, so that the old cluster cannot delete
 * them after the check. */
static enum err_code claim_and_check(struct fork *f, const struct part *p, struct err *e)
{
    const struct cold_place *place = &f->cold->options->place;
    uint64_t owner_id = part_location(p)->key.cluster_id;
    enum err_code code = owner_id == f->claimed_id
                             ? ERR_OK
                             : cold_claim_put(place, owner_id, f->timeline->cluster_id, e);
    if (code != ERR_OK) {
        return code;
    }
    f->claimed_id = owner_id;
    return check_objects(place, p, e);
}

static void put_step(struct fork *f, enum tier_step_kind kind, const struct part *p)
{
    tier_step_put(f->steps,
                  &(struct tier_step){.kind = kind, .place = tier_place_of(part_info(p))});
}

static void borrow(struct fork *f, const struct part *p)
{
    const struct salvage_cold *c = f->cold;
    struct err why = f->outage;
    bool asks = c->options->place.store != NULL && f->outage.code == ERR_OK;
    enum err_code code = asks ? claim_and_check(f, p, &why) : ERR_UNAVAILABLE;
    if (code == ERR_CORRUPT ||
        (code != ERR_OK && tier_is_weakened(c->options->tier_weaken, TIER_WEAKEN_OUTAGES))) {
        put_step(f, TIER_STEP_DROP, p);
        c->figures->parts_dropped++;
        c->figures->rows_dropped += part_info(p)->row_count;
        buf_printf(c->text, "dropped: a cold part with %" PRIu64 " rows: %s\n",
                   part_info(p)->row_count, why.text);
        return;
    }
    f->borrowed_count++;
    if (code != ERR_OK) {
        f->unchecked_count++;
        f->outage = why;
    }
}

/* --- all parts --- */

static enum err_code keep_cold(struct fork *f, const struct part *p, struct err *e)
{
    struct cold_location location;
    enum err_code code = upload(f, part_info(p), &location, e);
    if (code == ERR_OK) {
        const struct tier_step step = tier_step_of_upload(TIER_STEP_REKEY, p, &location);
        tier_step_put(f->steps, &step);
        f->uploaded_count++;
    } else if (code == ERR_UNAVAILABLE && f->cold->options->strict) {
        char url[IO_PATH_MAX];
        cold_cluster_url(f->cold->options->place.url, f->timeline->cluster_id, "", url);
        (void)err_wrap(e, "cannot upload the cold parts (delete %s and %s before a retry)",
                       f->cold->options->to, url);
    } else if (code == ERR_UNAVAILABLE) {
        f->outage = *e;
    }
    e->code = code;
    return code;
}

static enum err_code make_local(struct fork *f, const struct part *p, struct err *e)
{
    enum err_code code = fetch_file(f->cold, part_info(p), e);
    if (code == ERR_OK) {
        put_step(f, TIER_STEP_LOCAL, p);
        f->local_count++;
    }
    return code;
}

static enum err_code take_part(struct fork *f, const struct tier_part *p, struct err *e)
{
    const struct salvage_cold *c = f->cold;
    const struct part_info *info = part_info(p->part);
    bool stays_cold = f->timeline->origin.keeps_tiering && !p->is_thawed;
    if (stays_cold && f->only_follows) {
        return ERR_OK;
    }
    bool uploads = stays_cold && c->options->place.store != NULL && f->outage.code == ERR_OK &&
                   (c->options->strict || has_file(c->dirs.io, c->dirs.from, info));
    enum err_code code = uploads ? keep_cold(f, p->part, e) : make_local(f, p->part, e);
    if (code == ERR_UNAVAILABLE && uploads && !c->options->strict) {
        code = make_local(f, p->part, e);
    }
    if (code == ERR_CORRUPT && !is_strict(c)) {
        borrow(f, p->part);
        return ERR_OK;
    }
    return code;
}

static bool is_unused(const struct tier_state *s)
{
    return tier_state_part_count(s) + s->upload_count + s->retired_count + s->claim_count == 0;
}

static enum err_code take_parts(struct fork *f, struct err *e)
{
    const struct salvage_options *o = f->cold->options;
    struct version *v = tsdb_tier_pin(f->cold->db);
    const struct tier_state *state = tier_state_of(v);
    if (!is_unused(state)) {
        tier_step_put(f->steps, &(struct tier_step){.kind = TIER_STEP_FORK});
    }
    enum err_code code = salvage_cold_supply(f->cold, e);
    uint64_t done = 0;
    for (unsigned vgroup = 0; vgroup < HASH_VGROUP_COUNT; vgroup++) {
        for (size_t i = 0; i < state->part_counts[vgroup] && code == ERR_OK; i++) {
            code = take_part(f, &state->parts[vgroup][i], e);
            done += part_info(state->parts[vgroup][i].part)->size;
            if (o->progress != NULL && code == ERR_OK) {
                o->progress(o->context, done, state->parts_size);
            }
        }
    }
    version_unpin(v);
    return code == ERR_OK && f->local_count > 0 ? io_sync_dir(o->io, f->cold->dirs.to, e) : code;
}

static void report(const struct fork *f)
{
    struct buf *text = f->cold->text;
    if (f->uploaded_count > 0) {
        char url[IO_PATH_MAX];
        cold_cluster_url(f->cold->options->place.url, f->timeline->cluster_id, "", url);
        buf_printf(text, "kept: %" PRIu64 " cold parts, uploaded to %s\n", f->uploaded_count, url);
    }
    if (f->local_count > 0) {
        buf_printf(text, "kept: %" PRIu64 " cold parts, as local files\n", f->local_count);
    }
    if (f->borrowed_count > 0) {
        buf_printf(
            text,
            "kept: %" PRIu64 " cold parts in the old cluster's objects; start the node "
            "with the same --object-store, and keep those objects until it has copied them\n",
            f->borrowed_count);
    }
    if (f->unchecked_count > 0) {
        buf_printf(text, "note: the objects of %" PRIu64 " cold parts were not checked: %s\n",
                   f->unchecked_count,
                   f->outage.code != ERR_OK ? f->outage.text : "--object-store is not given");
    }
}

bool salvage_cold_keeps_tiering(const struct salvage_cold *c)
{
    struct version *v = tsdb_tier_pin(c->db);
    bool uses = tier_state_part_count(tier_state_of(v)) > 0 ||
                tsdb_setting_value(c->db, SETTING_KEY_TIER_COLD_AFTER) != 0;
    version_unpin(v);
    /* A salvage keeps tiering on even without a store. Turning it off would download every part
     * that still uses the old cluster's objects. */
    return uses && (c->options->place.store != NULL || !c->options->strict);
}

enum err_code salvage_cold_fork(const struct salvage_cold *c, const struct archive_timeline *next,
                                struct buf *steps, struct err *e)
{
    struct fork f = {.cold = c, .timeline = next, .steps = steps};
    enum err_code code = take_parts(&f, e);
    if (code != ERR_OK) {
        return code;
    }
    report(&f);
    if (!next->origin.keeps_tiering &&
        tsdb_setting_value(c->db, SETTING_KEY_TIER_COLD_AFTER) != 0) {
        buf_printf(c->text, "note: ts.tier.cold_after is now 0, because --object-store is not "
                            "given\n");
    }
    return ERR_OK;
}

enum err_code salvage_cold_follow(const struct salvage_cold *c, const struct archive_timeline *t,
                                  struct buf *steps, struct err *e)
{
    struct fork f = {.cold = c, .timeline = t, .only_follows = true, .steps = steps};
    return take_parts(&f, e);
}
