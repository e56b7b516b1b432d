/* SPDX-License-Identifier: Apache-2.0 */
/* Rations the reserve of a full disk among the commands that lead to free space. */
#include "node/member/commit/member_reserve.h"

#include "node/member/member_internal.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/rollup/rollup_status.h"

enum {
    ALLOWANCE_SIZE = LIMIT_MIB,
    SEGMENT_SHARE = 4, /* the allowance is at most this part of a segment */
    QUARTERS = 4,
    /* Another program may have taken the whole reserve. Small deletes still pass then. */
    UNBACKED_SIZE_MAX = 64 * LIMIT_KIB,
    COPIES = 3, /* the manifests on the disk that may list a delete */
};

#define DROPS_WORK "DROP TABLE, TRUNCATE and a shorter retention still work"
#define CLIENT_WORKS "'tidemark table drop' still works"

static const unsigned quarters[SPACE_USE_GROWS] = {
    [SPACE_USE_DROPS] = 1, [SPACE_USE_DELETES] = 2, [SPACE_USE_REFRESHES] = 1};

static enum err_code refuse(struct err *e, const char *why, const char *advice)
{
    const struct err full = *e;
    return err_set(e, ERR_NO_SPACE, "%s; %s%s", full.text, why, advice);
}

static void renew(struct member *m)
{
    struct member_reserve *r = &m->reserve;
    if (r->checkpoint_index != member_checkpoint_complete_index(m)) {
        r->checkpoint_index = member_checkpoint_complete_index(m);
        memset(r->spent, 0, sizeof r->spent);
    }
}

static uint64_t quarter_size(const struct member *m)
{
    uint64_t share = m->disk_space.measured.unit / SEGMENT_SHARE;
    return (share > 0 && share < ALLOWANCE_SIZE ? share : ALLOWANCE_SIZE) / QUARTERS;
}

/* The first command after a checkpoint may exceed its kind's part, or it could never pass. */
static bool is_within_allowance(const struct member *m, struct reserve_draw draw)
{
    uint64_t spent = m->reserve.spent[draw.use];
    return spent == 0 || spent + draw.size <= quarter_size(m) * quarters[draw.use];
}

static bool fits_log(const struct member *m, struct reserve_draw draw)
{
    struct replica_room room = member_disk_space_for_appends(m);
    return draw.size <= ALLOWANCE_SIZE &&
           (m->disk_space.measured.unit == 0 || m->proposer.batch.size + draw.size <= room.all);
}

/* Whether the next checkpoint still fits after a delete or a refresh. */
static bool is_backed(const struct member *m, struct reserve_draw draw)
{
    const uint64_t *spent = m->reserve.spent;
    uint64_t size = spent[SPACE_USE_DELETES] + spent[SPACE_USE_REFRESHES] + draw.size;
    return COPIES * size <= member_disk_space_spare(m);
}

/* A table control draws the ids of new rows. */
static bool stores_alerts(const struct member *m, const struct command *command,
                          const struct member_request *r)
{
    return (command->kind == COMMAND_TRANSACTION || command->kind == COMMAND_TABLE_CONTROL) &&
           r->actor.user == ACTOR_NODE && r != &m->proposer.recall.proposal;
}

/* Alerts leave the whole allowance of the log to the commands that free space. */
static bool has_room_for_alerts(const struct member *m, struct reserve_draw draw)
{
    uint64_t log_size = m->proposer.batch.size + draw.size + (QUARTERS * quarter_size(m));
    return m->reserve.alerts_size + draw.size <= quarter_size(m) &&
           log_size <= member_disk_space_for_appends(m).all && is_backed(m, draw) &&
           !member_checkpoint_lacks_space(m);
}

/* A refresh stores more. That pays only if a statement or a retention waits for it. */
static bool is_useless_refresh(struct member *m, const struct command *command)
{
    return command->kind == COMMAND_ROLLUP_REFRESH &&
           !tsdb_rollup_work(m->db, member_trusted_time_ms(m)).is_awaited;
}

static enum err_code ration(struct member *m, const struct command *command,
                            struct reserve_draw *draw, struct err *e)
{
    struct member_reserve *r = &m->reserve;
    bool drops = draw->use == SPACE_USE_DROPS;
    draw->is_unbacked = !drops && !is_backed(m, *draw);
    bool fits = fits_log(m, *draw) &&
                (!draw->is_unbacked || r->unbacked_size + draw->size <= UNBACKED_SIZE_MAX);
    if (command->kind == COMMAND_ROLLUP_REFRESH) {
        r->refuses_refreshes = !fits;
    }
    if (command->kind == COMMAND_ROLLUP && draw->use == SPACE_USE_REFRESHES) {
        /* The statement can wait for the next checkpoint, but not for space that it would free. */
        if (r->refuses_refreshes) {
            return refuse(e, "the buckets of the view cannot be stored first, but ", DROPS_WORK);
        }
        *draw = (struct reserve_draw){.use = SPACE_USE_DROPS, .size = draw->size};
        drops = true;
        fits = fits_log(m, *draw);
    }
    const char *advice = drops ? CLIENT_WORKS : DROPS_WORK;
    if (!fits) {
        return refuse(e, "the change is too large for the reserve, but ", advice);
    }
    if (!is_within_allowance(m, *draw)) {
        return refuse(e, "retry after the next checkpoint, in a few seconds. Meanwhile ", advice);
    }
    return ERR_OK;
}

enum err_code member_reserve_admit(struct member *m, const struct command *command,
                                   const struct member_request *r, struct reserve_draw *out,
                                   struct err *e)
{
    *out = (struct reserve_draw){.use = SPACE_USE_GROWS};
    if (command_has(command->kind, COMMAND_FREES_SPACE)) {
        return ERR_OK;
    }
    if (member_disk_space_for(m, command->body.size, e) == ERR_OK &&
        member_disk_space_of_majority(m, e) == ERR_OK) {
        m->reserve.unbacked_size = 0;
        m->reserve.alerts_size = 0;
        m->reserve.refuses_refreshes = false;
        return ERR_OK;
    }
    struct catalog *catalog = tsdb_catalog(m->db);
    out->use = space_use_of(catalog, command);
    out->size = wal_record_room(command->body.size);
    catalog_unref(catalog);
    renew(m);
    out->is_of_alerts = out->use == SPACE_USE_GROWS && stores_alerts(m, command, r);
    if (out->is_of_alerts && has_room_for_alerts(m, *out)) {
        return ERR_OK;
    }
    bool grows = out->use == SPACE_USE_GROWS || is_useless_refresh(m, command);
    enum err_code code = grows ? refuse(e, "", DROPS_WORK) : ration(m, command, out, e);
    /* No drop helps while a checkpoint waits. */
    return code != ERR_OK && member_checkpoint_lacks_space(m)
               ? member_disk_space_refuse_checkpoint(m, e)
               : code;
}

void member_reserve_draw(struct member *m, struct reserve_draw draw)
{
    m->reserve.alerts_size += draw.is_of_alerts ? draw.size : 0;
    if (draw.use != SPACE_USE_GROWS) {
        m->reserve.spent[draw.use] += draw.size;
        m->reserve.unbacked_size += draw.is_unbacked ? draw.size : 0;
    }
}
