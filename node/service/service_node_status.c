/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the tidemark.v1.NodeStatusResponse of a node. The message, its nested messages
 * and its strings all live in the caller's arena. To add a field, define it in
 * admin.proto and set it here. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/version.h"
#include "node/archive/archiver.h"
#include "node/member/member_protection.h"
#include "node/member/member_settings.h"
#include "node/member/tier/member_tier.h"
#include "node/service/alerting.h"
#include "node/service/readiness.h"
#include "node/service/service_internal.h"
#include "node/sql/sql_server.h"
#include "proto/cluster_version.h"
#include "proto/findings.h"
#include "tsdb/state/last_backup.h"

static char *copy_text(struct arena *a, const char *text)
{
    size_t size = strlen(text) + 1;
    return memcpy(arena_take(a, size), text, size);
}

static char *lsn_text(struct arena *a, uint64_t lsn)
{
    char text[WAL_LSN_TEXT_SIZE];
    return copy_text(a, wal_lsn_text(lsn, text));
}

/* --- identity --- */

enum service_role service_role_of(const struct member *m, const struct member_status *s)
{
    if (s->fenced) {
        return ROLE_FENCED;
    }
    switch (s->state) {
    case MEMBER_STANDALONE:
        return ROLE_STANDALONE;
    case MEMBER_REPAIRING:
        return ROLE_REPAIRING;
    case MEMBER_RUNNING:
        break;
    case MEMBER_OPENING:
    case MEMBER_FORMING:
    case MEMBER_STARTING:
    case MEMBER_STOPPING:
    case MEMBER_STOPPED:
        return ROLE_FORMING;
    }
    const struct server *self = configuration_find(member_configuration(m), s->directory_id);
    if (self == NULL || self->role == SERVER_SPARE) {
        return ROLE_SPARE;
    }
    return s->replica.role == REPLICA_LEADER      ? ROLE_LEADER
           : s->replica.role == REPLICA_CANDIDATE ? ROLE_CANDIDATE
                                                  : ROLE_FOLLOWER;
}

static const char *kind_of(const struct configuration *c, uint64_t id)
{
    static const char *const names[] = {"spare", "standby", "voter"};
    const struct server *s = configuration_find(c, id);
    return s == NULL ? "" : names[s->role];
}

/* Copies the name of node 'id' to 'dst', or "" if it is not a member. */
static void member_name(const struct configuration *c, uint64_t id,
                        char dst[LIMIT_ADDRESS_SIZE_MAX + 1])
{
    const struct server *s = configuration_find(c, id);
    (void)snprintf(dst, LIMIT_ADDRESS_SIZE_MAX + 1, "%s", s == NULL ? "" : s->address);
    dst[strcspn(dst, "@")] = '\0';
}

void service_leader_name(const struct member *m, char dst[LIMIT_ADDRESS_SIZE_MAX + 1])
{
    member_name(member_configuration(m), member_status(m).replica.leader, dst);
}

static Tidemark__V1__NodeStatusResponse *new_status(struct arena *a, uint64_t id, const char *name,
                                                    struct member_addresses addresses,
                                                    enum service_role role)
{
    Tidemark__V1__Member *self = arena_take(a, sizeof *self);
    tidemark__v1__member__init(self);
    self->id = id;
    self->name = copy_text(a, name);
    self->peer_address = copy_text(a, addresses.peer);
    self->client_address = copy_text(a, addresses.client);
    Tidemark__V1__NodeStatusResponse *r = arena_take(a, sizeof *r);
    tidemark__v1__node_status_response__init(r);
    r->self = self;
    r->role = (Tidemark__V1__Role)role;
    return r;
}

Tidemark__V1__NodeStatusResponse *service_unreachable_status(const struct member *m, uint64_t id,
                                                             struct arena *a)
{
    Tidemark__V1__NodeStatusResponse *r =
        new_status(a, id, "", member_addresses_of(m, id), ROLE_UNREACHABLE);
    if (member_is_read_replica(m, id)) {
        r->message = copy_text(a, "this is a read replica, and the voters do not wait for it");
    } else if (member_voter_is_empty(m, id)) {
        r->message = copy_text(a, "this voter has come back with an empty data directory");
    }
    return r;
}

void service_name_status(const struct member *m, uint64_t id,
                         Tidemark__V1__NodeStatusResponse *status, struct arena *a)
{
    if (status->self == NULL) {
        return;
    }
    char name[LIMIT_ADDRESS_SIZE_MAX + 1];
    member_name(member_configuration(m), id, name);
    if (name[0] != '\0') {
        status->self->name = copy_text(a, name);
    }
    status->self->kind = copy_text(a, kind_of(member_configuration(m), id));
    status->self->read_replica = member_is_read_replica(m, id);
}

/* --- nested messages --- */

static Tidemark__V1__LogLatency *latency_status(struct arena *a, const struct wal_latency *l)
{
    Tidemark__V1__LogLatency *r = arena_take(a, sizeof *r);
    tidemark__v1__log_latency__init(r);
    r->count = l->count;
    r->us = l->us;
    r->us_max = l->us_max;
    r->buckets = arena_array(a, WAL_LATENCY_BUCKETS, sizeof *r->buckets);
    for (size_t i = 0; i < WAL_LATENCY_BUCKETS; i++) {
        r->buckets[i] = l->buckets[i];
        if (l->buckets[i] > 0) {
            r->n_buckets = i + 1;
        }
    }
    return r;
}

static Tidemark__V1__LogStatus *log_status(struct arena *a, bool raft, const struct log_figures *f,
                                           const struct member_status *s,
                                           const struct wal_report *report)
{
    Tidemark__V1__LogStatus *r = arena_take(a, sizeof *r);
    tidemark__v1__log_status__init(r);
    r->name = copy_text(a, raft ? "raft" : "local");
    r->lsn_end = lsn_text(a, f->lsn_end);
    r->lsn_durable = lsn_text(a, f->lsn_durable);
    r->index_first = f->index_first;
    r->index_last = f->index_last;
    r->index_durable = f->index_durable;
    r->segments = (uint32_t)f->stats.segments;
    r->holes = f->holes;
    r->holes_found = f->stats.holes_found;
    r->holes_filled = f->stats.holes_filled;
    r->holes_dropped = f->stats.holes_dropped;
    r->records_torn = report->records_torn;
    r->syncs = f->stats.syncs.count;
    r->sync_us_max = f->stats.syncs.us_max;
    r->lsn_checkpoint = lsn_text(a, f->position.lsn);
    r->index_checkpoint = s->checkpoint_index;
    r->segments_current = (uint32_t)f->position.segments_current;
    r->segments_checkpoint = (uint32_t)f->position.segments_checkpoint;
    r->segments_recycled = (uint32_t)f->position.segments_recycled;
    r->segment_size = f->segment_size;
    r->records = f->stats.records;
    r->bytes = f->stats.bytes;
    r->buffers_full = f->stats.buffers_full;
    r->write = latency_status(a, &f->stats.writes);
    r->sync = latency_status(a, &f->stats.syncs);
    r->labels_found = f->stats.labels_found;
    r->labels_repaired = f->stats.labels_repaired;
    if (raft && s->state == MEMBER_REPAIRING) {
        r->waiting = copy_text(a, s->message);
    }
    if (raft && f->index_first <= s->checkpoint_index) {
        r->retained_by = copy_text(a, s->raft_retained_by);
    }
    return r;
}

static Tidemark__V1__CheckpointStatus *checkpoint_status(struct arena *a,
                                                         const struct member_status *s)
{
    if (s->checkpoint_index == 0) {
        return NULL;
    }
    Tidemark__V1__CheckpointStatus *r = arena_take(a, sizeof *r);
    tidemark__v1__checkpoint_status__init(r);
    r->index = s->checkpoint_index;
    r->time_ms = (int64_t)s->checkpoint_time_ms;
    r->duration_ms = s->checkpoint_ms;
    r->bytes = s->checkpoint_bytes;
    return r;
}

static Tidemark__V1__DamageStatus *damage_status(struct arena *a, const struct member_damage *d)
{
    Tidemark__V1__DamageStatus *r = arena_take(a, sizeof *r);
    tidemark__v1__damage_status__init(r);
    r->parts_found = d->parts_found;
    r->parts_refilled = d->parts_refilled;
    r->parts_waiting = d->parts_waiting;
    r->parts_dropped = d->parts_dropped;
    r->scrubbed_bytes = d->scrubbed;
    r->scrub_rounds_parts = d->rounds_parts;
    r->scrub_rounds_logs = d->rounds_logs;
    return r;
}

static Tidemark__V1__RecoveryStatus *new_recovery(struct arena *a, enum recovery_phase phase,
                                                  uint64_t lsn, const struct recovery_view *v)
{
    Tidemark__V1__RecoveryStatus *r = arena_take(a, sizeof *r);
    tidemark__v1__recovery_status__init(r);
    r->phase = copy_text(a, recovery_phase_name(phase));
    r->lsn = lsn_text(a, lsn);
    r->bytes_done = v->bytes_done;
    r->bytes_left = v->bytes_left;
    r->bytes_per_second = v->bytes_per_second;
    r->remaining_ms = v->remaining_ms;
    return r;
}

static Tidemark__V1__RecoveryStatus *recovery_status(struct arena *a, const struct member_status *s,
                                                     const struct wal_report *report)
{
    const struct recovery *recovery = &s->recovery;
    if (recovery->phase == RECOVERY_ANALYSIS) {
        return NULL;
    }
    Tidemark__V1__RecoveryStatus *r =
        new_recovery(a, recovery->phase, recovery->lsn, &s->recovery_view);
    r->analysis_ms = recovery->analysis_ms;
    r->load_ms = recovery->load_ms;
    r->redo_ms = recovery->redo_ms;
    r->index = recovery->index;
    r->entries = recovery->entries;
    r->changes_undone = recovery->undone;
    if (report->loss_found) {
        r->lsn_lost = lsn_text(a, report->lsn_lost);
        r->index_kept = report->index_kept;
        r->records_dropped = report->records_dropped;
    }
    return r;
}

static Tidemark__V1__SnapshotStatus *snapshot_status(struct arena *a,
                                                     const struct member_snapshot *s)
{
    if (s->index == 0) {
        return NULL;
    }
    Tidemark__V1__SnapshotStatus *r = arena_take(a, sizeof *r);
    tidemark__v1__snapshot_status__init(r);
    r->index = s->index;
    r->from = copy_text(a, s->from);
    r->files = s->progress.files;
    r->files_done = s->progress.files_done;
    r->bytes_done = s->progress.size_done;
    r->bytes_left = s->progress.size - s->progress.size_done;
    r->bytes_fetched = s->size_fetched;
    r->elapsed_ms = s->ms;
    return r;
}

static Tidemark__V1__StorageStatus *storage_status(struct arena *a, const struct service *service)
{
    const struct member *m = service->member;
    struct tsdb *db = member_tsdb(m);
    if (db == NULL) {
        return NULL; /* the tsdb is not open yet, or a snapshot is replacing it */
    }
    struct tsdb_storage s = tsdb_storage(db);
    Tidemark__V1__StorageStatus *r = arena_take(a, sizeof *r);
    tidemark__v1__storage_status__init(r);
    r->parts = s.parts;
    r->rows = s.rows;
    r->bytes = s.size;
    r->bytes_written = s.written;
    r->bytes_written_first = s.written_first;
    struct member_tier_status tier;
    member_tier_status(m, &tier);
    r->cold_parts = s.cold_parts;
    r->cold_bytes = s.cold_size;
    r->cold_bytes_local = tier.thawed.size + tier.unverified.size + tier.cache.cache_size;
    r->cache_bytes = tier.cache.cache_size;
    r->spill_bytes = service->sql != NULL ? sql_server_stats(service->sql).spill_size : 0;
    return r;
}

static char *archive_file_name(struct arena *a, const struct archive_status *s, uint64_t number)
{
    const struct archive_header h = archive_state_header(s, number);
    char name[ARCHIVE_NAME_SIZE];
    return copy_text(a, number == 0 ? "" : archive_name(&h, name));
}

static Tidemark__V1__ArchiveStatus *archive_status(struct arena *a, const struct member *m)
{
    struct archive_status s = archiver_status(m);
    if (s.open.index_first == 0 || s.holds) { /* archiving was never turned on */
        return NULL;
    }
    Tidemark__V1__ArchiveStatus *r = arena_take(a, sizeof *r);
    tidemark__v1__archive_status__init(r);
    r->on = s.on;
    r->open_file = archive_file_name(a, &s, s.on ? s.open.number : 0);
    r->files_waiting = s.pending_count;
    r->bytes_waiting = s.held_size;
    r->files_stored = s.stats.stored_count;
    r->last_file = archive_file_name(a, &s, s.stats.stored_number);
    r->last_index = s.stored_index;
    r->last_time_ms = s.stats.stored_us / 1000;
    r->failures = s.stats.failed_count;
    r->failure = copy_text(a, s.failure);
    struct tsdb *db = member_tsdb(m);
    r->timeout_ms = db != NULL ? (uint64_t)tsdb_setting_value(db, SETTING_KEY_ARCHIVE_TIMEOUT) : 0;
    r->gaps = s.gaps.count;
    r->gap_first_index = s.gaps.index_first;
    r->gap_last_index = s.gaps.index_last;
    r->gap_time_ms = s.gaps.time_us / 1000;
    return r;
}

static Tidemark__V1__BackupStatus *backup_status(struct arena *a, const struct member *m)
{
    const struct tsdb *db = member_tsdb(m);
    struct last_backup b = db != NULL ? last_backup_of(db) : (struct last_backup){0};
    if (b.time_us == 0) {
        return NULL;
    }
    Tidemark__V1__BackupStatus *r = arena_take(a, sizeof *r);
    tidemark__v1__backup_status__init(r);
    r->index = b.index;
    r->bytes = b.size;
    r->place = copy_text(a, b.place);
    r->verified = b.is_verified;
    r->time_ms = b.time_us / 1000;
    return r;
}

/* --- the whole status --- */

static void add_logs(struct arena *a, const struct figures *f, const struct member_status *s,
                     Tidemark__V1__NodeStatusResponse *r)
{
    static const enum storage_log logs[] = {STORAGE_RAFT, STORAGE_LOCAL};
    enum { LOG_COUNT = sizeof logs / sizeof logs[0] };
    const struct storage *storage = member_storage(f->service->member);
    r->logs = arena_array(a, LOG_COUNT, sizeof(Tidemark__V1__LogStatus *));
    for (size_t i = 0; i < LOG_COUNT; i++) {
        if (f->logs[logs[i]].has) {
            r->logs[r->n_logs++] = log_status(a, logs[i] == STORAGE_RAFT, &f->logs[logs[i]], s,
                                              storage_report(storage, logs[i]));
        }
    }
}

static void describe_program(struct arena *a, Tidemark__V1__NodeStatusResponse *r)
{
    r->version = copy_text(a, TIDEMARK_VERSION);
    r->cluster_version_min = CLUSTER_VERSION_MIN;
    r->cluster_version_max = CLUSTER_VERSION_MAX;
}

static char *join_texts(struct arena *a, const char *first, const char *second)
{
    char text[2 * ERR_TEXT_SIZE];
    (void)snprintf(text, sizeof text, "%s%s%s", first,
                   first[0] != '\0' && second[0] != '\0' ? "; " : "", second);
    return copy_text(a, text);
}

static void describe_health(struct arena *a, const struct service *service,
                            const struct member_status *s, Tidemark__V1__NodeStatusResponse *r)
{
    struct certificate_expiry expiry = service_certificate_expiry(service);
    bool expired = expiry.state == CERTIFICATE_EXPIRED;
    r->healthy = readiness_is_healthy(s, service->draining) && !expired;
    r->message = join_texts(a, s->message, expired ? expiry.text : "");
    r->message = join_texts(a, r->message, alerting_warning(service->alerting));
    r->security_warning = join_texts(a, service_access_warning(service), expiry.text);
}

static Tidemark__V1__Finding *copy_finding(struct arena *a, const Tidemark__V1__Finding *f)
{
    Tidemark__V1__Finding *r = arena_take(a, sizeof *r);
    *r = *f;
    r->name = copy_text(a, f->name);
    r->summary = copy_text(a, f->summary);
    r->cure = copy_text(a, f->cure);
    r->nodes = arena_array(a, f->n_nodes, sizeof *r->nodes);
    for (size_t i = 0; i < f->n_nodes; i++) {
        r->nodes[i] = copy_text(a, f->nodes[i]);
    }
    return r;
}

static void describe_protection(struct arena *a, const struct figures *f,
                                Tidemark__V1__NodeStatusResponse *r)
{
    uint64_t point_ms = member_recovery_point_ms(f->service->member);
    r->recovery_point_known = point_ms != UINT64_MAX;
    r->recovery_point_seconds = r->recovery_point_known ? (point_ms + 999) / 1000 : 0;
    r->fsync_off = member_fsync_is_off(f->service->member);
    const struct findings *found = alerting_findings(f->service->alerting, f);
    r->examined = found != NULL;
    if (found != NULL && found->count > 0) {
        r->findings = arena_array(a, found->count, sizeof(Tidemark__V1__Finding *));
        for (; r->n_findings < found->count; r->n_findings++) {
            r->findings[r->n_findings] = copy_finding(a, found->items[r->n_findings]);
        }
    }
}

Tidemark__V1__NodeStatusResponse *service_node_status(const struct figures *f, struct arena *a)
{
    struct service *service = f->service;
    const struct member *m = service->member;
    struct member_status s = service_member_status(service);
    char leader[LIMIT_ADDRESS_SIZE_MAX + 1];
    service_leader_name(m, leader);
    struct member_addresses own = {s.peer_address, s.client_address};
    Tidemark__V1__NodeStatusResponse *r =
        new_status(a, s.directory_id, s.name, own, service_role_of(m, &s));
    r->self->kind = copy_text(a, kind_of(member_configuration(m), s.directory_id));
    r->self->read_replica = member_is_read_replica(m, s.directory_id);
    r->cluster_id = s.cluster_id;
    r->term = s.replica.term;
    r->leader_id = s.replica.leader;
    r->leader_name = copy_text(a, leader);
    r->commit_index = s.replica.commit_heard;
    r->applied_index = s.applied_index;
    r->last_index = s.replica.last_index;
    r->checkpoint_index = s.checkpoint_index;
    r->wal_level = s.wal_level;
    r->cluster_version = s.cluster_version;
    r->memory_bytes = f->process.resident_size;
    r->uptime_ms = (io_monotonic_us(service->io) - service->started_us) / 1000;
    describe_program(a, r);
    describe_health(a, service, &s, r);
    describe_protection(a, f, r);
    r->sql_address = copy_text(a, service->sql_address);
    r->console_url = copy_text(a, service->console_url);
    r->has_users = service->access.gate.users_seen;
    r->start_counter = s.start_counter;
    r->writes = s.writes;
    r->rows_written = s.rows_written;
    r->disk_free_bytes = f->disk_free;
    r->reads = s.reads;
    r->last_checkpoint = checkpoint_status(a, &s);
    r->damage = damage_status(a, &s.damage);
    r->recovery = recovery_status(a, &s, storage_report(member_storage(m), STORAGE_LOCAL));
    r->snapshot = snapshot_status(a, &s.snapshot);
    r->storage = storage_status(a, service);
    r->last_backup = backup_status(a, m);
    r->archive = archive_status(a, m);
    add_logs(a, f, &s, r);
    return r;
}

Tidemark__V1__NodeStatusResponse *
service_identity_status(const Tidemark__V1__NodeStatusResponse *of, struct arena *a)
{
    Tidemark__V1__NodeStatusResponse *r = arena_take(a, sizeof *r);
    tidemark__v1__node_status_response__init(r);
    r->self = of->self;
    r->role = of->role;
    r->message = of->message;
    r->has_users = true;
    describe_program(a, r);
    return r;
}

Tidemark__V1__NodeStatusResponse *service_opening_status(const struct service *s, struct arena *a)
{
    const struct storage_progress *p = s->opening;
    char text[ERR_TEXT_SIZE] = "opening the data directory";
    uint64_t now_us = io_monotonic_us(s->io);
    uint64_t began_us = p->began_us;
    uint64_t ms = began_us == 0 ? 0 : (now_us - began_us) / 1000;
    struct recovery_view v = recovery_rate(p->bytes_done, p->bytes_left, ms);
    Tidemark__V1__NodeStatusResponse *r =
        new_status(a, 0, s->name, (struct member_addresses){"", s->client_address}, ROLE_FORMING);
    r->recovery = new_recovery(a, RECOVERY_ANALYSIS, p->lsn, &v);
    r->recovery->analysis_ms = ms;
    if (began_us != 0) {
        (void)snprintf(text, sizeof text,
                       "analysis of the %s: at %s, %" PRIu64 " bytes left, %" PRIu64
                       " a second, about %" PRIu64 " ms",
                       p->raft ? "Raft log" : "local WAL", r->recovery->lsn, v.bytes_left,
                       v.bytes_per_second, v.remaining_ms);
    }
    r->uptime_ms = (now_us - s->started_us) / 1000;
    describe_program(a, r);
    r->message = copy_text(a, text);
    return r;
}
