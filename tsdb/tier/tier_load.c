/* SPDX-License-Identifier: Apache-2.0 */
/* Loads the tier state of a checkpoint, and combines its cold and thawed parts with the local parts
 * into one part set. */
#include "tsdb/tier/tier_load.h"

#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/checkpoint/manifest.h"
#include "tsdb/state/db.h"
#include "tsdb/state/sections.h"
#include "tsdb/tier/tier_section.h"

static struct part *complete(const struct tsdb *db, struct part *p, const struct extents *extents)
{
    struct extents copy = extents_copy(extents);
    part_set_extents(p, &copy);
    part_use_cache(p, db->part_cache);
    return p;
}

struct part *tier_load_cold_part(const struct tsdb *db, const struct cold_entry *entry,
                                 const struct extents *extents)
{
    return complete(db, part_cold(db->cold, &entry->info, &entry->location), extents);
}

/* --- local files --- */

static struct part *await_file(const struct tsdb *db, const struct part *p, const struct err *why)
{
    log_info(db->log, "tsdb", "thawed-part-missing", "reason=\"%s\"", why->text);
    return complete(db, part_awaited(part_info(p)), part_extents(p));
}

static struct part *open_file(const struct tsdb *db, const struct part_set *before,
                              const struct part *cold)
{
    const struct tier_place place = tier_place_of(part_info(cold));
    struct part *p = part_set_thawed(before, part_info(cold));
    if (p == NULL) {
        p = tier_place_find(before, &place);
    }
    if (p != NULL && !part_is_cold(p)) {
        return part_ref(p);
    }
    struct err why;
    if (part_open(db->io, db->dir, part_info(cold), &p, &why) != ERR_OK) {
        return await_file(db, cold, &why);
    }
    return complete(db, p, part_extents(cold));
}

void tier_load_files(const struct tsdb *db, const struct tier_state *s,
                     const struct part_set *before, struct part_set *parts)
{
    parts->thawed = mem_array(s->thawed_count + 1, sizeof(struct part *));
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        for (size_t j = 0; j < s->part_counts[i] && parts->thawed_count < s->thawed_count; j++) {
            if (s->parts[i][j].is_thawed) {
                parts->thawed[parts->thawed_count++] = open_file(db, before, s->parts[i][j].part);
            }
        }
        for (size_t j = 0; parts->local_counts[i] + s->part_counts[i] < parts->counts[i]; j++) {
            const struct part *p = parts->items[i][j];
            if (part_is_cold(p) && tier_state_stage(s, part_info(p)) == TIER_LOCAL) {
                part_set_replace(parts, j, open_file(db, before, p));
            }
        }
    }
}

/* --- opening a checkpoint --- */

bool tier_load_await(const struct tsdb *db, struct part_set *parts, const struct part_info *info,
                     const struct err *why)
{
    for (size_t i = 0; i < parts->thawed_count; i++) {
        struct part *lost = parts->thawed[i];
        if (hash128_equal(part_info(lost)->hash, info->hash)) {
            parts->thawed[i] = await_file(db, lost, why);
            part_close(lost);
            return true;
        }
    }
    return false;
}

static bool follows(const struct tier_state *s, const struct part_info *p)
{
    size_t count = s->part_counts[p->vgroup];
    return count == 0 ||
           part_info(s->parts[p->vgroup][count - 1].part)->index_until < p->index_from;
}

static enum err_code load_lists(const struct tsdb *db, uint64_t index, const struct part_set *parts,
                                struct tier_state *s, struct err *e)
{
    struct buf content = {0};
    enum err_code code = ERR_OK;
    for (size_t i = parts->counts[PART_GROUP_LIST]; i-- > 0 && code == ERR_OK;) {
        buf_reset(&content);
        code = blob_part_load(parts->items[PART_GROUP_LIST][i], &content, e);
        struct cursor in = cursor_of(buf_bytes(&content));
        struct cold_entry entry;
        struct extents extents;
        while (code == ERR_OK && cold_list_next(&in, &entry, &extents)) {
            in.bad = entry.info.index_deletes > index || !follows(s, &entry.info);
            if (!in.bad) {
                struct part *p = tier_load_cold_part(db, &entry, &extents);
                tier_state_add(s, &(struct tier_part){.part = p, .index = entry.index});
            }
            extents_deinit(&extents);
        }
        if (in.bad) {
            code = err_set(e, ERR_CORRUPT, "a list file is malformed");
        }
    }
    buf_deinit(&content);
    return code;
}

/* Merges the listed and the cold parts of a VGroup, newest first. False: their ranges overlap. */
static bool fill_vgroup(struct part_set *to, unsigned vgroup, const struct part_set *listed,
                        const struct tier_state *s)
{
    size_t cold_left = s->part_counts[vgroup];
    size_t listed_count = listed->counts[vgroup];
    struct part **all = mem_array(cold_left + listed_count + 1, sizeof(struct part *));
    size_t count = 0;
    bool fits = true;
    for (size_t at = 0; at < listed_count || cold_left > 0;) {
        struct part *local = at < listed_count ? listed->items[vgroup][at] : NULL;
        const struct tier_part *cold = cold_left > 0 ? &s->parts[vgroup][cold_left - 1] : NULL;
        struct part *next = local;
        if (cold != NULL && (local == NULL ||
                             part_info(cold->part)->index_until >= part_info(local)->index_until)) {
            next = cold->part;
            cold_left--;
            at += local != NULL && cold->is_thawed &&
                  hash128_equal(part_info(local)->hash, part_info(next)->hash);
        } else {
            at++;
        }
        fits = fits &&
               (count == 0 || part_info(next)->index_until < part_info(all[count - 1])->index_from);
        all[count++] = next;
    }
    part_set_fill(to, vgroup, all, fits ? count : 0);
    mem_free(all);
    return fits;
}

static enum err_code join_parts(const struct tsdb *db, struct tier_state *s,
                                struct part_set **parts, struct err *e)
{
    struct part_set *listed = *parts;
    struct part_set *all = part_set_new();
    bool fits = true;
    for (unsigned i = 0; i < PART_GROUP_COUNT; i++) {
        if (i < HASH_VGROUP_COUNT) {
            fits = fill_vgroup(all, i, listed, s) && fits;
        } else {
            part_set_fill(all, i, listed->items[i], listed->counts[i]);
        }
    }
    if (!fits) {
        part_set_unref(all);
        return err_set(e, ERR_CORRUPT, "a cold part overlaps a local one");
    }
    tier_load_files(db, s, listed, all);
    tier_state_measure_uploads(s, all);
    part_set_unref(listed);
    *parts = all;
    return ERR_OK;
}

enum err_code tier_load(const struct tsdb *db, const struct manifest *m, struct part_set **parts,
                        struct tier_state **out, struct err *e)
{
    *out = NULL;
    struct cursor in = cursor_of(sections_find(buf_bytes(&m->sections), SECTION_TIER));
    if (in.size == 0 && (*parts)->counts[PART_GROUP_LIST] == 0) {
        return ERR_OK;
    }
    struct tier_state *s = tier_state_copy(NULL);
    enum err_code code = load_lists(db, m->index, *parts, s, e);
    if (code == ERR_OK) {
        tier_section_decode(&in, s);
        if (!cursor_done(&in) || catalog_cluster_version(m->catalog) < CLUSTER_VERSION_3) {
            code = err_set(e, ERR_CORRUPT, "section \"tier\" of the manifest is malformed");
        }
    }
    if (code == ERR_OK) {
        code = join_parts(db, s, parts, e);
    }
    if (code != ERR_OK) {
        tier_state_unref(s);
        return err_wrap(e, "loading the cold parts");
    }
    *out = s;
    return ERR_OK;
}
