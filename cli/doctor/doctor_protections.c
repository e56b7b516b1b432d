/* SPDX-License-Identifier: Apache-2.0 */
/* Reports what protects a cluster's data: voters, log, read replicas, archive and backup. */
#include <inttypes.h>

#include "base/text/duration.h"
#include "base/text/utc_text.h"
#include "cli/doctor/doctor.h"
#include "proto/message_json.h"

struct protections {
    const Tidemark__V1__NodeStatusResponse *newest; /* the member that has applied the most */
    size_t voter_count, healthy_count, tolerated_count;
};

static struct protections protections_of(const struct doctor_report *r)
{
    struct protections p = {.newest = r->nodes[0]};
    for (size_t i = 0; i < r->member_count; i++) {
        const Tidemark__V1__NodeStatusResponse *n = r->nodes[i];
        if (n->applied_index > p.newest->applied_index || p.newest->cluster_id == 0) {
            p.newest = n;
        }
        if (strcmp(n->self->kind, "voter") == 0 || n->role == TIDEMARK__V1__ROLE__ROLE_STANDALONE) {
            p.voter_count++;
            p.healthy_count += n->healthy ? 1 : 0;
        }
    }
    size_t majority = (p.voter_count / 2) + 1;
    p.tolerated_count = p.healthy_count > majority ? p.healthy_count - majority : 0;
    return p;
}

static const char *describe_log(const Tidemark__V1__NodeStatusResponse *n)
{
    if (n->wal_level == 0) {
        return "a crash loses the writes since the last checkpoint";
    }
    return n->wal_level == 2 || n->fsync_off ? "a power failure can lose acknowledged writes"
                                             : "writes are synced";
}

static void print_replicas(struct text_sink *out, const struct doctor_report *r)
{
    size_t count = 0;
    for (size_t i = 0; i < r->member_count; i++) {
        const Tidemark__V1__NodeStatusResponse *n = r->nodes[i];
        if (!n->self->read_replica) {
            continue;
        }
        count++;
        text_sink_printf(out, "  read replica  %s, recovery point ", n->self->name);
        if (n->recovery_point_known) {
            text_sink_printf(out, "%" PRIu64 " s\n", n->recovery_point_seconds);
        } else {
            text_sink_str(out, "unknown\n");
        }
    }
    text_sink_str(out, count == 0 ? "  read replica  none\n" : "");
}

static void print_archive(struct text_sink *out, const Tidemark__V1__ArchiveStatus *a)
{
    char time[UTC_TEXT_SIZE];
    char timeout[DURATION_TEXT_SIZE];
    if (a == NULL || !a->on) {
        text_sink_str(out, "  archive       off\n");
        return;
    }
    text_sink_printf(out, "  archive       timeout %s, last file %s\n",
                     a->timeout_ms != 0 ? duration_print(a->timeout_ms, timeout) : "none",
                     a->last_time_ms != 0 ? utc_text_print((int64_t)a->last_time_ms, 3, time)
                                          : "none");
}

void doctor_print_protections(struct text_sink *out, const struct doctor_report *r)
{
    struct protections p = protections_of(r);
    const Tidemark__V1__BackupStatus *b = p.newest->last_backup;
    char time[UTC_TEXT_SIZE];
    if (p.newest->cluster_id == 0) {
        text_sink_str(out,
                      "\nThe protections are unknown, because no node has reported its state.\n");
        return;
    }
    text_sink_printf(out, "\nProtections:\n  voters        %zu of %zu healthy, %zu more may fail\n",
                     p.healthy_count, p.voter_count, p.tolerated_count);
    text_sink_printf(out, "  WAL level     %" PRIu32 ", %s\n", p.newest->wal_level,
                     describe_log(p.newest));
    print_replicas(out, r);
    print_archive(out, p.newest->archive);
    if (b == NULL) {
        text_sink_str(out, "  last backup   none is recorded\n");
    } else {
        text_sink_printf(out, "  last backup   %s, %s\n",
                         utc_text_print((int64_t)b->time_ms, 3, time),
                         b->verified ? "verified" : "not verified");
    }
}

void doctor_put_recovery_point(struct json_writer *j, const Tidemark__V1__NodeStatusResponse *n)
{
    json_key(j, "recovery_point_seconds");
    if (n->recovery_point_known) {
        json_uint(j, n->recovery_point_seconds);
    } else {
        json_null(j);
    }
}

static void put_message(struct json_writer *j, const char *key, const void *message)
{
    json_key(j, key);
    if (message != NULL) {
        message_json_put(json_value(j), message);
    } else {
        json_null(j);
    }
}

void doctor_put_protections(struct json_writer *j, const struct doctor_report *r)
{
    struct protections p = protections_of(r);
    json_key(j, "protections");
    if (p.newest->cluster_id == 0) {
        json_null(j);
        return;
    }
    json_begin_object(j);
    json_put_uint(j, "voters", p.voter_count);
    json_put_uint(j, "voters_healthy", p.healthy_count);
    json_put_uint(j, "failures_tolerated", p.tolerated_count);
    json_put_uint(j, "wal_level", p.newest->wal_level);
    json_put_bool(j, "fsync", !p.newest->fsync_off);
    json_key(j, "read_replicas");
    json_begin_array(j);
    for (size_t i = 0; i < r->member_count; i++) {
        if (r->nodes[i]->self->read_replica) {
            json_begin_object(j);
            json_put_str(j, "name", r->nodes[i]->self->name);
            doctor_put_recovery_point(j, r->nodes[i]);
            json_end(j);
        }
    }
    json_end(j);
    put_message(j, "archive", p.newest->archive);
    put_message(j, "last_backup", p.newest->last_backup);
    json_end(j);
}
