/* SPDX-License-Identifier: Apache-2.0 */
/* Read-only views of the member: its status, health and message for operators. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/archive/archiver.h"
#include "node/member/member_current.h"
#include "node/member/member_internal.h"
#include "node/member/member_protection.h"
#include "node/member/tier/member_tier.h"

unsigned member_wal_level(const struct member *m)
{
    return m->settings.wal_level;
}

enum member_state member_state(const struct member *m)
{
    return m->state;
}

bool member_has_failed(const struct member *m)
{
    return m->stop.exit_code == 1;
}

const struct configuration *member_configuration(const struct member *m)
{
    return &m->configuration;
}

bool member_is_read_replica(const struct member *m, uint64_t id)
{
    return configuration_is_read_replica(&m->configuration, id);
}

struct member_addresses member_addresses_of(const struct member *m, uint64_t id)
{
    const struct tsdb_node *n = nodes_find(&m->peers.nodes, id);
    if (n != NULL && n->peer_address[0] != '\0') {
        return (struct member_addresses){n->peer_address, n->client_address};
    }
    const struct server *s = configuration_find(&m->configuration, id);
    const char *at = s == NULL ? NULL : strchr(s->address, '@');
    return (struct member_addresses){at == NULL ? "" : at + 1, ""};
}

struct tsdb *member_tsdb(const struct member *m)
{
    return m->db;
}

uint64_t member_applied_index(const struct member *m)
{
    return m->applied_index;
}

const struct member_tier_options *member_tier_options(const struct member *m)
{
    return &m->options.tier;
}

struct storage *member_storage(const struct member *m)
{
    return m->storage;
}

const struct member_host *member_host(const struct member *m)
{
    return &m->host;
}

static bool is_healthy(const struct member *m)
{
    if (member_alone_refuses(m)) {
        return false;
    }
    if (m->state == MEMBER_STANDALONE) {
        return m->standalone.ready && !member_upgrade_is_starting(m);
    }
    if (member_level_reads_here(m)) {
        return true;
    }
    if (m->state != MEMBER_RUNNING || !m->formed || member_upgrade_is_starting(m)) {
        return false;
    }
    struct replica_status status = replica_status(m->replica);
    return status.leader != 0 && !status.installing;
}

bool member_is_refused(const struct member *m)
{
    return m->peers.refused[0] != '\0' && m->now_ms < m->peers.refused_ms + MEMBER_REFUSED_MS &&
           !is_healthy(m);
}

/* Describes a missing leader for the status. The voter counts tell the operator whether a node must
 * be started or the network repaired. */
static void put_no_leader(const struct member *m, char *dst, size_t size)
{
    if (m->replica == NULL || replica_status(m->replica).leader != 0) {
        return;
    }
    size_t voters = configuration_voters(&m->configuration);
    size_t here = 0;
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        bool connected = s->id == member_hard(m)->directory_id || member_peer_connected(m, s->id);
        here += s->role == SERVER_VOTER && connected ? 1 : 0;
    }
    (void)snprintf(dst, size, "no leader is known: %zu of %zu voters connected, %zu needed", here,
                   voters, voters / 2 + 1);
    size_t used = strlen(dst);
    member_doubt_message(m, dst, size);
    if (dst[used] == '\0' && here <= voters / 2 && member_empty_voter_count(m) > 0) {
        (void)snprintf(dst + used, size - used,
                       "; %zu came back empty and cannot vote: start the missing voters on their "
                       "old volumes, or run 'tidemark recover'",
                       member_empty_voter_count(m));
    }
    /* Nobody tells a node that it was removed. The others just ignore its elections. */
    if (dst[used] == '\0' && here > voters / 2 && member_is_cut_off(m)) {
        (void)snprintf(dst + used, size - used,
                       "; this node may have been removed: see whether 'tidemark node list' on "
                       "another node shows it");
    }
}

static void put_stalled(const struct member *m, char *dst, size_t size)
{
    if (m->apply.retry_ms != 0) {
        (void)snprintf(dst, size,
                       "entry %" PRIu64
                       " waits for the repair of a file of ended series; if no node "
                       "has it intact, restore a backup or salvage",
                       m->applied_index + 1);
    } else if (member_raft_is_stalled(m)) {
        struct replica_status s = replica_status(m->replica);
        (void)snprintf(dst, size,
                       "this node makes no progress: its log ends at entry %" PRIu64
                       " and the leader has committed entry %" PRIu64
                       "; check its disk and its connection to the leader",
                       s.durable_index, s.commit_heard);
    }
}

static void put_message(const struct member *m, char *dst, size_t size)
{
    if (member_is_fenced(m)) {
        (void)snprintf(dst, size, "%s", m->fence.text);
        return;
    }
    if (member_copy_message(m, dst, size) || member_succession_message(m, dst, size) ||
        member_reach_message(m, dst, size)) {
        return;
    }
    if (member_alone_refuses(m) && member_is_active(m)) {
        (void)snprintf(dst, size, "%s", m->alone.text);
        return;
    }
    bool refused = member_is_refused(m);
    (void)snprintf(dst, size, "%s%s%s", m->message, m->message[0] != '\0' && refused ? "; " : "",
                   refused ? m->peers.refused : "");
    if (member_is_installing(m) && !refused) {
        member_snapshot_message(m, dst, size);
    }
    if (dst[0] == '\0' && member_jobs_stalled_ms(m) > 0) {
        member_health_message(m, dst, size);
    }
    if (dst[0] == '\0' && member_upgrade_is_migrating(m)) {
        (void)snprintf(dst, size, "%s", MEMBER_MIGRATION_TEXT);
    }
    if (dst[0] == '\0') {
        put_no_leader(m, dst, size);
    }
    if (dst[0] == '\0') {
        member_disk_space_message(m, dst, size);
    }
    if (dst[0] == '\0') {
        put_stalled(m, dst, size);
    }
    if (dst[0] == '\0') {
        (void)snprintf(dst, size, "%s", m->divergence.text);
    }
    if (dst[0] == '\0') {
        member_part_repair_message(m, dst, size);
    }
    if (dst[0] == '\0') {
        member_compaction_message(m, dst, size);
    }
    if (dst[0] == '\0') {
        archiver_message(m, dst, size);
    }
    if (dst[0] == '\0') {
        member_tier_message(m, dst, size);
    }
    if (dst[0] == '\0') {
        member_health_message(m, dst, size);
    }
    member_clock_message(m, dst, size);
    if (member_fsync_is_off(m)) {
        size_t used = strlen(dst);
        (void)snprintf(dst + used, size - used,
                       "%sfsync is off: a power failure can lose acknowledged writes",
                       used > 0 ? "; " : "");
    }
}

void member_status_poll(const struct member *m, struct member_status *s)
{
    s->state = m->state;
    s->cluster_id = member_hard(m)->cluster_id;
    s->directory_id = member_hard(m)->directory_id;
    s->start_counter = member_hard(m)->start_counter;
    s->applied_index = m->applied_index;
    s->checkpoint_index = member_control(m)->checkpoint_index;
    s->checkpoint_time_ms = member_control(m)->checkpoint_time_ms;
    s->checkpoint_ms = member_control(m)->checkpoint_duration_ms;
    s->checkpoint_bytes = member_control(m)->checkpoint_bytes;
    s->wal_level = m->settings.wal_level;
    s->cluster_version = m->upgrade.version;
    s->formed = m->formed;
    s->healthy = is_healthy(m);
    s->stalled = member_raft_is_stalled(m) || member_waits_for_store(m);
    s->has_loss = member_loss_text(m)[0] != '\0';
    s->contradicted = member_contradiction_text(m)[0] != '\0';
    s->fenced = member_is_fenced(m);
    s->in_doubt = m->doubt.protocol != NULL;
    s->disk_full = member_disk_space_is_low(m) || member_checkpoint_lacks_space(m);
    s->writes = m->proposer.writes;
    s->rows_written = m->proposer.rows_written;
    s->losses = m->proposer.losses.total;
    s->reads = m->reads.served;
    s->clock = m->clock.faults;
    s->sickness = member_sickness(m);
    s->damage = m->damage;
    s->recovery = m->recovery.progress;
    s->recovery_view = recovery_look(&m->recovery.progress, m->now_ms);
    s->repaired = m->repair.total;
    s->repair =
        m->repair.protocol != NULL ? repair_status(m->repair.protocol) : (struct repair_status){0};
    if (m->replica != NULL) {
        s->replica = replica_status(m->replica);
    } else {
        s->replica = (struct replica_status){.term = member_hard(m)->term,
                                             .commit_index = m->applied_index,
                                             .applied_index = m->applied_index,
                                             .commit_heard = m->applied_index,
                                             .last_index = m->applied_index,
                                             .durable_index = m->applied_index};
    }
}

struct member_status member_status(const struct member *m)
{
    struct member_status s = {0};
    member_status_poll(m, &s);
    s.snapshot = member_snapshot(m);
    (void)snprintf(s.name, sizeof s.name, "%s", member_hard(m)->name);
    (void)snprintf(s.peer_address, sizeof s.peer_address, "%s", m->options.peer_address);
    (void)snprintf(s.client_address, sizeof s.client_address, "%s", m->options.client_address);
    memcpy(s.raft_retained_by, m->checkpointer.truncation.retained_by, sizeof s.raft_retained_by);
    char other[sizeof s.message];
    put_message(m, other, sizeof other);
    const char *report = s.contradicted ? member_contradiction_text(m) : member_loss_text(m);
    (void)snprintf(s.message, sizeof s.message, "%s%s%s", report,
                   report[0] != '\0' && other[0] != '\0' ? "; " : "", other);
    return s;
}

bool member_has_read_logs(const struct member *m)
{
    if (member_is_fenced(m)) {
        return m->fence.phase != FENCE_LOADING && !member_is_ending(m);
    }
    return m->state == MEMBER_FORMING || m->state == MEMBER_REPAIRING ||
           (m->state == MEMBER_STARTING && m->loader.ready) || member_is_active(m);
}

bool member_is_active(const struct member *m)
{
    return m->state == MEMBER_RUNNING || (m->state == MEMBER_STANDALONE && m->standalone.ready);
}
