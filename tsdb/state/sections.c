/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes, hashes and loads the sections of the manifest through a table of codecs. */
#include "tsdb/state/sections.h"

#include <inttypes.h>

#include "base/check.h"
#include "proto/cluster_version.h"
#include "tsdb/access/access_state.h"
#include "tsdb/changes/change_log.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/series/ended_section.h"
#include "tsdb/state/archive_state.h"
#include "tsdb/state/clock_state.h"
#include "tsdb/state/db.h"
#include "tsdb/state/last_backup.h"
#include "tsdb/state/leases.h"
#include "tsdb/tier/tier_section.h"
#include "tsdb/vacuum/vacuum.h"

struct codec {
    const char *name;
    void (*encode)(const struct tsdb *db, struct buf *out);
    /* Reads all of 'in', and sets in->bad if it is malformed. */
    void (*decode)(struct tsdb *db, struct cursor *in);
};

static void encode_upgrade(const struct tsdb *db, struct buf *out)
{
    uint64_t index = tsdb_cluster_version_index(db);
    if (index != 0) {
        buf_put_varint(out, index);
    }
    if (index != db->part_format_index) {
        CHECK(tsdb_cluster_version(db) >= CLUSTER_VERSION_5);
        buf_put_varint(out, db->part_format_index);
    }
}

static void decode_upgrade(struct tsdb *db, struct cursor *in)
{
    atomic_store(&db->cluster_version_index, cursor_varint(in));
    bool differs = in->size > 0 && tsdb_cluster_version(db) >= CLUSTER_VERSION_5;
    db->part_format_index = differs ? cursor_varint(in) : tsdb_cluster_version_index(db);
}

static void encode_commit_time(const struct tsdb *db, struct buf *out)
{
    if (tsdb_commit_time_us(db) != 0) {
        buf_put_varint(out, tsdb_commit_time_us(db));
    }
}

static void decode_commit_time(struct tsdb *db, struct cursor *in)
{
    atomic_store(&db->commit_time_us, cursor_varint(in));
}

static void encode_access(const struct tsdb *db, struct buf *out)
{
    access_encode(db->versions.current->access, out);
}

static void decode_access(struct tsdb *db, struct cursor *in)
{
    db_put_access(db, access_decode(in));
}

static void encode_limits(const struct tsdb *db, struct buf *out)
{
    access_limits_encode(db->versions.current->access, out);
}

static void decode_limits(struct tsdb *db, struct cursor *in)
{
    db_put_access(db, access_limits_decode(db->versions.current->access, in));
}

static void encode_undo(const struct tsdb *db, struct buf *out)
{
    undo_list_encode(db->versions.current->undo, out);
}

static void decode_undo(struct tsdb *db, struct cursor *in)
{
    struct version v = versions_copy(&db->versions);
    v.undo = undo_list_decode(in);
    versions_put(&db->versions, v);
}

static void encode_vacuum(const struct tsdb *db, struct buf *out)
{
    vacuum_state_encode(db->versions.current->vacuum, out);
}

static void decode_vacuum(struct tsdb *db, struct cursor *in)
{
    struct version v = versions_copy(&db->versions);
    v.vacuum = vacuum_state_decode(in);
    versions_put(&db->versions, v);
}

static void encode_counters(const struct tsdb *db, struct buf *out)
{
    if (!db_is_weakened(db, TSDB_WEAKEN_STORED_COUNTERS)) {
        counters_encode(db->versions.current->counters, out);
    }
}

static void decode_counters(struct tsdb *db, struct cursor *in)
{
    struct version v = versions_copy(&db->versions);
    v.counters = counters_decode(in);
    versions_put(&db->versions, v);
}

static void encode_rollups(const struct tsdb *db, struct buf *out)
{
    rollups_encode(db->versions.current->rollups, out);
}

static void decode_rollups(struct tsdb *db, struct cursor *in)
{
    struct version v = versions_copy(&db->versions);
    v.rollups = rollups_decode(in, v.catalog);
    versions_put(&db->versions, v);
}

static void encode_tier(const struct tsdb *db, struct buf *out)
{
    tier_section_encode(db->versions.current->tier, out);
}

/* Skips a section that was read earlier, because loading it needs files. */
static void skip(struct tsdb *db, struct cursor *in)
{
    (void)db;
    (void)cursor_take(in, in->size);
}

static const struct codec codecs[SECTION_END] = {
    [SECTION_UPGRADE] = {"upgrade", encode_upgrade, decode_upgrade},
    [SECTION_SLOTS] = {"slots", change_log_encode, change_log_decode},
    [SECTION_COMMIT_TIME] = {"commit time", encode_commit_time, decode_commit_time},
    [SECTION_ACCESS] = {"access", encode_access, decode_access},
    [SECTION_ARCHIVE] = {"archive", archive_state_encode, archive_state_decode},
    [SECTION_UNDO] = {"undo", encode_undo, decode_undo},
    [SECTION_VACUUM] = {"vacuum", encode_vacuum, decode_vacuum},
    [SECTION_COUNTERS] = {"counters", encode_counters, decode_counters},
    [SECTION_LEASES] = {"leases", leases_encode, leases_decode},
    [SECTION_ROLLUPS] = {"rollups", encode_rollups, decode_rollups},
    [SECTION_TIER] = {"tier", encode_tier, skip},
    [SECTION_LIMITS] = {"limits", encode_limits, decode_limits},
    [SECTION_BACKUP] = {"backup", last_backup_encode, last_backup_decode},
    [SECTION_CLOCK] = {"clock", clock_state_encode, clock_state_decode},
    [SECTION_ENDED] = {"ended", ended_section_encode, skip},
};

void sections_update(struct tsdb *db)
{
    struct buf body = {0};
    struct buf hashed = {0};
    buf_reset(&db->sections);
    for (unsigned section = 1; section < SECTION_END; section++) {
        buf_reset(&body);
        codecs[section].encode(db, &body);
        if (body.size > 0) {
            buf_put_varint(&db->sections, section);
            buf_put_blob(&db->sections, buf_bytes(&body));
        }
        /* Leave these sections out of the state hash. They describe positions in the log, or where
 * series are stored, and not content. */
        if (body.size > 0 && section != SECTION_COMMIT_TIME && section != SECTION_ARCHIVE &&
            section != SECTION_BACKUP && section != SECTION_ENDED) {
            buf_put_varint(&hashed, section);
            buf_put_blob(&hashed, buf_bytes(&body));
        }
    }
    buf_deinit(&body);
    CHECK(db->sections.size == 0 || tsdb_cluster_version(db) >= CLUSTER_VERSION_2);
    db->sections_hash = hash128(buf_bytes(&hashed));
    buf_deinit(&hashed);
}

/* Splits the encoded sections into 'bodies', which must start empty. The body of an absent section
 * stays empty. */
static enum err_code split(struct bytes encoded, struct bytes bodies[SECTION_END], struct err *e)
{
    struct cursor in = cursor_of(encoded);
    uint64_t before = 0;
    while (in.size > 0) {
        uint64_t section = cursor_varint(&in);
        struct bytes body = cursor_blob(&in);
        if (in.bad || section <= before || body.size == 0) {
            return err_set(e, ERR_CORRUPT, "its sections are malformed");
        }
        if (section >= SECTION_END) {
            return err_set(e, ERR_UNSUPPORTED, "a newer program wrote its section %" PRIu64,
                           section);
        }
        bodies[section] = body;
        before = section;
    }
    return ERR_OK;
}

enum err_code sections_check(struct bytes encoded, struct err *e)
{
    struct bytes bodies[SECTION_END] = {0};
    return split(encoded, bodies, e);
}

struct bytes sections_find(struct bytes encoded, enum section section)
{
    struct bytes bodies[SECTION_END] = {0};
    enum err_code code = split(encoded, bodies, NULL);
    CHECK(code == ERR_OK);
    return bodies[section];
}

enum err_code sections_load(struct tsdb *db, struct bytes encoded, struct err *e)
{
    struct bytes bodies[SECTION_END] = {0};
    enum err_code code = split(encoded, bodies, e);
    if (code != ERR_OK) {
        return code;
    }
    for (unsigned section = 1; section < SECTION_END; section++) {
        if (bodies[section].size == 0) {
            continue;
        }
        struct cursor in = cursor_of(bodies[section]);
        codecs[section].decode(db, &in);
        if (!cursor_done(&in)) {
            return err_set(e, ERR_CORRUPT, "section \"%s\" of the manifest is malformed",
                           codecs[section].name);
        }
    }
    sections_update(db);
    return ERR_OK;
}
