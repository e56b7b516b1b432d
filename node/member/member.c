/* SPDX-License-Identifier: Apache-2.0 */
/* The member's lifecycle: opening the state, choosing between bootstrap, Raft
 * and standalone commit, and the tick that drives every part. */
#include "node/member/member.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/archive/archiver.h"
#include "node/member/kept/member_kept.h"
#include "node/member/member_internal.h"
#include "proto/cluster_version.h"
#include "tsdb/store/cold_transfer.h"
#include "tsdb/tsdb_tier.h"

enum { MEMBER_CACHE_SIZE = 32 << 20 }; /* bytes of applied entries cached for followers */

static const char *const state_names[] = {
    [MEMBER_OPENING] = "opening",     [MEMBER_FORMING] = "forming",
    [MEMBER_REPAIRING] = "repairing", [MEMBER_STARTING] = "starting",
    [MEMBER_RUNNING] = "running",     [MEMBER_STANDALONE] = "standalone",
    [MEMBER_STOPPING] = "stopping",   [MEMBER_STOPPED] = "stopped",
};

#define BIT(state) (1U << (state))

static const unsigned allowed[] = {
    [MEMBER_OPENING] = BIT(MEMBER_FORMING) | BIT(MEMBER_REPAIRING) | BIT(MEMBER_STARTING) |
                       BIT(MEMBER_STANDALONE) | BIT(MEMBER_STOPPING),
    [MEMBER_FORMING] = BIT(MEMBER_STARTING) | BIT(MEMBER_STOPPING),
    [MEMBER_REPAIRING] = BIT(MEMBER_STARTING) | BIT(MEMBER_STOPPING),
    [MEMBER_STARTING] = BIT(MEMBER_RUNNING) | BIT(MEMBER_REPAIRING) | BIT(MEMBER_STOPPING),
    [MEMBER_RUNNING] = BIT(MEMBER_STARTING) | BIT(MEMBER_STANDALONE) | BIT(MEMBER_STOPPING),
    [MEMBER_STANDALONE] = BIT(MEMBER_STARTING) | BIT(MEMBER_STOPPING),
    [MEMBER_STOPPING] = BIT(MEMBER_STOPPED),
    [MEMBER_STOPPED] = 0,
};

const char *member_state_name(enum member_state state)
{
    CHECK(state <= MEMBER_STOPPED);
    return state_names[state];
}

void member_set_state(struct member *m, enum member_state next)
{
    CHECK((allowed[m->state] & BIT(next)) != 0);
    CHECK((next == MEMBER_RUNNING) == (m->replica != NULL));
    CHECK(next != MEMBER_STOPPED || m->jobs.count == 0);
    log_info(m->log, "node", "state", "from=%s to=%s", state_names[m->state], state_names[next]);
    m->state = next;
}

bool member_is_ending(const struct member *m)
{
    return m->state >= MEMBER_STOPPING;
}

void member_set_message(struct member *m, const char *format, ...)
{
    char text[sizeof m->message];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    if (strcmp(text, m->message) == 0) {
        return;
    }
    memcpy(m->message, text, sizeof text);
    if (text[0] != '\0') {
        log_info(m->log, "node", "message", "text=\"%s\"", text);
    }
}

/* --- opening --- */

struct open_job {
    struct job job;
    struct member *member;
    struct tsdb *db;
    struct hash128 hash; /* hash of the checkpoint's manifest */
    struct kept_list kept;
    enum err_code code;
    struct err err;
};

static void work_open(struct job *job)
{
    struct open_job *o = (struct open_job *)job;
    struct member *m = o->member;
    struct tsdb_options options = {
        .io = storage_io(m->storage),
        .log = m->log,
        .dir = storage_tsdb_dir(m->storage),
        .checkpoint_index = member_control(m)->checkpoint_index,
        .key_cache_size = member_memory_key_cache_size(m),
        .forget_sessions = is_weakened(m->options.weaken, WEAKEN_SESSIONS),
        .weaken = m->options.weaken_state,
        .cold = m->options.tier.cold,
        .tier_weaken = m->options.weaken_tier,
    };
    if (options.cold != NULL) {
        /* Ignore errors: a leftover download only wastes space. */
        (void)!cold_download_clean(options.io, options.dir, NULL);
    }
    o->code = tsdb_open(&options, &o->db, &o->err);
    struct err e;
    if (o->code == ERR_OK && m->options.tier.url != NULL &&
        tsdb_tier_hold_found(o->db, &e) != ERR_OK) {
        log_warn(m->log, "node", "parts-not-listed", "reason=\"%s\"", e.text);
    }
    o->hash = member_manifest_hash(m, options.checkpoint_index);
    member_kept_read(m, options.checkpoint_index, &o->kept);
}

static void open_state(struct member *m);

/* Reopens the state without the checkpoint if its manifest is corrupt. A cluster node then recovers
 * from a complete log, or from a peer's snapshot. Returns false if that is impossible, as on a
 * standalone node. */
static bool open_without(struct member *m, const struct open_job *o)
{
    bool damaged = (o->code == ERR_CORRUPT || o->code == ERR_IO) && !member_is_sole_voter(m);
    bool raft = member_hard(m)->cluster_id != 0 && member_control(m)->era_count > 0 &&
                member_control(m)->eras[member_control(m)->era_count - 1].log == CONTROL_LOG_RAFT;
    if (!damaged || !raft || member_control(m)->checkpoint_index == 0) {
        return false;
    }
    log_error(m->log, "node", "checkpoint-lost", "index=%" PRIu64 " reason=\"%s\"",
              member_control(m)->checkpoint_index, o->err.text);
    member_forget_checkpoint(m);
    member_put_control(m);
    open_state(m);
    return true;
}

static void done_open(struct job *job)
{
    struct open_job *o = (struct open_job *)job;
    struct member *m = o->member;
    bool go = member_job_ended(m, job);
    member_kept_adopt(m, &o->kept);
    if (o->code != ERR_OK) {
        if (go && !open_without(m, o)) {
            member_fail(m, "checkpoint %" PRIu64 ": %s", member_control(m)->checkpoint_index,
                        o->err.text);
        }
    } else {
        member_apply_set_state(m, o->db);
        member_divergence_opened(m, o->hash);
    }
    mem_free(o);
    if (go && m->db != NULL) {
        member_damage_seen(m); /* starts a repair if a part could not be opened */
        member_begin(m);
    }
}

static void open_state(struct member *m)
{
    struct open_job *o = mem_zalloc(sizeof *o);
    o->member = m;
    member_submit(m, &o->job, LANE_APPLY, work_open, done_open);
}

/* Loads the member's own state, such as the configuration, from the tsdb. No entry is being applied
 * yet, so the loop thread may read the tsdb. */
void member_load_state(struct member *m)
{
    m->formed = tsdb_cluster_formed(m->db) || member_hard(m)->cluster_formed;
    uint64_t index = 0;
    struct bytes bytes = tsdb_configuration(m->db, &index);
    struct err e;
    if (bytes.size > 0) {
        if (configuration_decode(bytes, index, &m->committed, &e) != ERR_OK) {
            member_fail(m, "checkpoint %" PRIu64 ": %s", member_control(m)->checkpoint_index,
                        e.text);
            return;
        }
        m->configuration = m->committed;
        member_checkpoint_loaded(m, &m->committed);
    }
    member_compaction_forget(m);
    member_series_forget(m);
    tier_mover_forget(m);
    member_load_settings(m);
    member_keys_loaded(m);
    member_kept_at_checkpoint(m, tsdb_checkpoint_index(m->db));
    member_upgrade_applied(m, tsdb_cluster_version(m->db));
    member_nodes_load(m);
}

static void bootstrap_or_resume(struct member *m)
{
    if (member_hard(m)->cluster_id == 0 && m->options.peer_count > 1) {
        member_set_state(m, MEMBER_FORMING);
        member_bootstrap_start(m);
    } else if (member_hard(m)->cluster_id == 0) {
        member_bootstrap_single(m);
    } else {
        member_bootstrap_resume(m);
    }
}

void member_begin(struct member *m)
{
    member_load_state(m);
    if (member_is_ending(m)) {
        return;
    }
    member_copy_begin(m);
    if (m->options.peer_count > 1 || member_hard(m)->cluster_id != 0) {
        /* Even a standalone node must tell bootstrapping peers that a cluster exists. */
        member_bootstrap_open(m);
    }
    if (member_is_ending(m)) {
        return;
    }
    if (member_hard(m)->cluster_id == 0 || member_control(m)->era_count == 0) {
        bootstrap_or_resume(m);
        return;
    }
    if (control_log(member_control(m)) == CONTROL_LOG_LOCAL) {
        member_enter_standalone(m);
        return;
    }
    member_alone_begin(m);
    member_dial(m);
    member_raft_load(m);
}

void member_enter_standalone(struct member *m)
{
    m->formed = true;
    member_set_state(m, MEMBER_STANDALONE);
    member_alone_begin(m);
    member_dial(m);
    member_standalone_start(m);
}

static void copy_options(struct member *m, const struct member_options *o)
{
    m->host = *o->host;
    m->log = o->log;
    m->storage = o->storage;
    (void)snprintf(m->options.peer_address, sizeof m->options.peer_address, "%s", o->peer_address);
    (void)snprintf(m->options.client_address, sizeof m->options.client_address, "%s",
                   o->client_address);
    m->options.peer_count = o->peer_count;
    m->options.peers = mem_array(o->peer_count + 1, sizeof *m->options.peers);
    for (size_t i = 0; i < o->peer_count; i++) {
        m->options.peers[i] = mem_strdup(o->peers[i]);
    }
    m->options.wal_level = o->wal_level;
    m->options.is_wal_level_default = o->is_wal_level_default;
    m->options.listens_first = o->listens_first;
    m->options.may_be_dialed = o->may_be_dialed;
    m->options.log_keep = o->log_keep != 0 ? o->log_keep : MEMBER_TRAILING_ENTRIES;
    m->options.pages_all_keys = o->pages_all_keys;
    m->options.audits_state = o->audits_state;
    m->options.users_end_links = o->users_end_links;
    m->options.part_size = o->part_size != 0 ? o->part_size : COMMAND_PART_SIZE_MAX;
    m->options.series_budget = o->series_budget;
    m->options.rows_size_max = o->rows_size_max != 0 ? o->rows_size_max : UINT64_MAX;
    m->options.cache_size_max =
        o->cache_size_max != 0 ? o->cache_size_max : (size_t)MEMBER_CACHE_SIZE;
    m->options.scrub_pause_ms = o->scrub_pause_ms;
    m->options.checkpoint_step = o->checkpoint_step;
    m->options.recovery_grace_ms = o->recovery_grace_ms;
    m->options.disk_timeout_ms =
        o->disk_timeout_ms != 0 ? o->disk_timeout_ms : MEMBER_DISK_TIMEOUT_MS;
    m->options.weaken = o->weaken;
    m->options.weaken_history = o->weaken_history;
    m->options.weaken_health = o->weaken_health;
    m->options.weaken_state = o->weaken_state;
    m->options.weaken_tier = o->weaken_tier;
    m->options.tier = o->tier;
    m->options.cluster_version_max =
        o->cluster_version_max != 0 ? o->cluster_version_max : CLUSTER_VERSION_MAX;
    m->options.cluster_version_min = m->options.cluster_version_max < CLUSTER_VERSION_MIN
                                         ? m->options.cluster_version_max
                                         : CLUSTER_VERSION_MIN;
    m->options.cluster_version_new =
        o->cluster_version_new != 0 ? o->cluster_version_new : m->options.cluster_version_min;
    CHECK(m->options.cluster_version_new >= m->options.cluster_version_min);
    CHECK(m->options.cluster_version_new <= m->options.cluster_version_max);
    m->random = random_seeded(o->seed);
}

struct member *member_open(const struct member_options *options, uint64_t now_ms)
{
    CHECK(options->host->submit != NULL);
    CHECK(options->host->send != NULL);
    CHECK(options->host->stopped != NULL);
    CHECK(options->part_size <= COMMAND_PART_SIZE_MAX);
    CHECK(options->storage != NULL);
    struct member *m = mem_zalloc(sizeof *m);
    copy_options(m, options);
    m->state = MEMBER_OPENING;
    m->now_ms = now_ms;
    member_jobs_open(m);
    member_log_open(m);
    member_requests_open(m);
    member_durable_open(m);
    member_succession_open(m);
    member_copy_begin(m);
    member_locks_open(m);
    member_kept_open(m);
    tier_mover_open(m);
    m->archiver = archiver_open(options);
    if (member_contradiction_text(m)[0] != '\0') {
        log_error(m->log, "node", "history-contradicted", "reason=\"%s\"",
                  member_contradiction_text(m));
    }
    if (member_loss_text(m)[0] != '\0') {
        log_error(m->log, "node", "writes-lost", "reason=\"%s\"", member_loss_text(m));
    }
    open_state(m);
    return m;
}

/* --- time --- */

void member_time(struct member *m, uint64_t now_ms)
{
    CHECK(now_ms >= m->now_ms);
    m->now_ms = now_ms;
}

void member_tick(struct member *m, uint64_t now_ms)
{
    member_time(m, now_ms);
    member_jobs_tick(m);
    member_recall_tick(m);
    if (!member_is_ending(m)) {
        member_disk_space_tick(m);
        member_bootstrap_tick(m);
        member_alone_tick(m);
        member_copy_tick(m);
        member_repair_tick(m);
        member_raft_tick(m);
        member_doubt_tick(m);
        member_contradiction_tick(m);
        member_upgrade_tick(m);
        member_health_tick(m);
        member_peer_tick(m);
        member_clock_tick(m);
        member_install_tick(m);
        member_snapshot_send_tick(m);
        member_part_repair_tick(m);
        member_apply_tick(m);
        member_manifest_repair_tick(m);
        member_scrub_tick(m);
        member_memory_poll(m);
        member_intake_tick(m);
        member_split_tick(m);
        tier_mover_tick(m);
        member_kept_tick(m);
        member_checkpoint_tick(m);
        member_relief_tick(m);
        member_compaction_tick(m);
        member_retention_tick(m);
        member_series_tick(m);
        member_rollups_tick(m);
        archiver_tick(m);
        member_autovacuum_tick(m);
        member_erasure_tick(m);
        member_keys_tick(m);
        member_manage_tick(m);
        member_level_tick(m);
        member_mark(m);
        member_log_tick(m);
        member_leader_tick(m);
        member_expire(m);
        member_stop_tick(m);
    }
    member_end_if_idle(m);
}

void member_flush(struct member *m, uint64_t now_ms)
{
    member_time(m, now_ms);
    member_locks_flush(m);
    member_propose_batch(m);
    member_forward_flush(m);
    fetch_ahead_flush(m);
    member_health_flush(m);
}

static uint64_t earliest(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

uint64_t member_deadline_ms(const struct member *m)
{
    /* Counted from the last tick; counted from now, each event would postpone it. */
    uint64_t at = m->jobs.ticked_ms + MEMBER_PROGRESS_MS;
    if (member_is_ending(m)) {
        return earliest(at, m->now_ms + 10);
    }
    if (member_is_draining(m)) {
        at = earliest(at, m->jobs.ticked_ms + 10);
    }
    if (m->replica != NULL) {
        at = earliest(at, replica_deadline_ms(m->replica));
    }
    at = earliest(at, member_disk_space_deadline_ms(m));
    at = earliest(at, member_handover_deadline_ms(m));
    if (m->rollups.goes_on && !member_is_ending(m)) {
        at = earliest(at, m->now_ms);
    }
    if (m->state == MEMBER_STARTING && !member_is_fenced(m)) {
        at = earliest(at, m->loader.gate_open_ms);
    }
    at = earliest(at, member_log_deadline_ms(m));
    if (m->level != NULL || m->membership.change != NULL || fetch_ahead_is_active(m) ||
        member_is_installing(m) || m->requests.deadline_ms != 0) {
        at = earliest(at, m->jobs.ticked_ms + (m->level != NULL ? 1 : 20));
    }
    at = earliest(at, member_health_deadline_ms(m));
    at = earliest(at, member_bootstrap_deadline_ms(m));
    at = earliest(at, member_alone_deadline_ms(m));
    at = earliest(at, member_copy_deadline_ms(m));
    at = earliest(at, member_repair_deadline_ms(m));
    at = earliest(at, member_doubt_deadline_ms(m));
    at = earliest(at, member_scrub_deadline_ms(m));
    at = earliest(at, member_intake_deadline_ms(m));
    at = earliest(at, member_split_deadline_ms(m));
    at = earliest(at, archiver_deadline_ms(m));
    at = earliest(at, member_erasure_deadline_ms(m));
    at = earliest(at, member_locks_deadline_ms(m));
    at = earliest(at, tier_mover_deadline_ms(m));
    return at <= m->now_ms ? m->now_ms + 1 : at;
}
