/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the corrupt parts of the current state, and reopens a part after its repair. */
#include "tsdb/state/db.h"
#include "tsdb/tsdb_repair.h"

static void add_damage(struct tsdb_damage *d, const struct part *p)
{
    const struct part_info *info = part_info(p);
    part_name(info->hash, d->file.name);
    d->file.size = info->size;
    d->vgroup = info->vgroup;
    d->row_count = info->row_count;
    d->is_awaited = false;
}

size_t tsdb_damaged(struct tsdb *db, struct tsdb_damage out[TSDB_DAMAGE_MAX])
{
    size_t count = 0;
    const struct part_set *parts = db->versions.current->parts;
    for (unsigned i = 0; i < PART_GROUP_COUNT; i++) {
        for (size_t j = 0; j < parts->local_counts[i] && count < TSDB_DAMAGE_MAX; j++) {
            if (part_is_damaged(parts->local[i][j])) {
                add_damage(&out[count++], parts->local[i][j]);
            }
        }
    }
    for (size_t i = 0; i < parts->thawed_count && count < TSDB_DAMAGE_MAX; i++) {
        if (part_is_damaged(parts->thawed[i])) {
            add_damage(&out[count], parts->thawed[i]);
            out[count++].is_awaited = part_is_awaited(parts->thawed[i]);
        }
    }
    return count;
}

/* Finds a local or thawed part by its file name. Returns NULL if the set has no such part. */
static struct part *find_part(const struct part_set *parts, const char *name)
{
    struct hash128 hash;
    if (!part_hash(name, &hash)) {
        return NULL;
    }
    for (unsigned i = 0; i < PART_GROUP_COUNT; i++) {
        for (size_t j = 0; j < parts->local_counts[i]; j++) {
            struct hash128 x = part_info(parts->local[i][j])->hash;
            if (hash128_equal(x, hash)) {
                return parts->local[i][j];
            }
        }
    }
    return part_set_thawed(parts, &(struct part_info){.hash = hash});
}

bool tsdb_uses(struct tsdb *db, const char *name)
{
    struct version *now = versions_pin(&db->versions);
    bool uses = find_part(now->parts, name) != NULL;
    version_unpin(now);
    return uses;
}

void tsdb_suspect(struct tsdb *db, const char *name)
{
    struct part *p = find_part(db->versions.current->parts, name);
    if (p != NULL) {
        part_set_damaged(p);
    }
}

enum err_code tsdb_part_repaired(struct tsdb *db, const char *name, struct err *e)
{
    struct part *p = find_part(db->versions.current->parts, name);
    return p != NULL ? part_reopen(db->io, db->dir, p, e)
                     : err_set(e, ERR_NOT_FOUND, "%s is no longer in use", name);
}
