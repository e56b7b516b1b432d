/* SPDX-License-Identifier: Apache-2.0 */
/* The command `tidemark status`, which shows the state and health of the cluster or of one node. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/text/utc_text.h"
#include "cli/client/cluster_view.h"
#include "cli/client/shared_address.h"
#include "cli/commands.h"
#include "cli/doctor/doctor.h"
#include "csv/time_text.h"
#include "proto/message_json.h"
#include "proto/tidemark/v1/admin.pb-c.h"
#include "wal/wal.h"

enum { WATCH_MS = 1000 };

struct answer {
    Tidemark__V1__ClusterStatusResponse *cluster; /* owned; NULL with --local */
    Tidemark__V1__NodeStatusResponse *local;      /* owned; set only with --local */
    struct cluster_view_missing missing;
    struct cluster_view_others others;
};

static const char *role_name(Tidemark__V1__Role role)
{
    static const char *const names[] = {
        [TIDEMARK__V1__ROLE__ROLE_UNSPECIFIED] = "?",
        [TIDEMARK__V1__ROLE__ROLE_FOLLOWER] = "follower",
        [TIDEMARK__V1__ROLE__ROLE_CANDIDATE] = "candidate",
        [TIDEMARK__V1__ROLE__ROLE_LEADER] = "leader",
        [TIDEMARK__V1__ROLE__ROLE_STANDALONE] = "standalone",
        [TIDEMARK__V1__ROLE__ROLE_FORMING] = "forming",
        [TIDEMARK__V1__ROLE__ROLE_REPAIRING] = "repairing",
        [TIDEMARK__V1__ROLE__ROLE_SPARE] = "spare",
        [TIDEMARK__V1__ROLE__ROLE_UNREACHABLE] = "unreachable",
        [TIDEMARK__V1__ROLE__ROLE_FENCED] = "fenced",
    };
    bool known = role >= 0 && (size_t)role < sizeof names / sizeof names[0];
    return known ? names[role] : "?";
}

/* --- requests --- */

/* Switches to TLS if the node requires it and this is a health check without a login. Such a check
 * sends no secret, so it needs no --ca-file. */
static bool follow_into_tls(struct cli *cli)
{
    struct grpc_channel *channel = cluster_channel(cli->cluster, 0, NULL);
    return flag_switch(cli->flags, "check") && cli->credentials.authorization[0] == '\0' &&
           channel != NULL && grpc_channel_needs_tls(channel) &&
           cluster_use_tls(cli->cluster, NULL, NULL) == ERR_OK;
}

static enum err_code ask(struct cli *cli, struct answer *a, bool local, struct err *e)
{
    if (!local) {
        enum err_code code = cluster_view_ask_once(cli->cluster, &a->cluster, &a->missing, e);
        if (code == ERR_OK) {
            cluster_view_find_others(cli->cluster, a->cluster, &a->others);
        }
        return code;
    }
    ProtobufCMessage *message = NULL;
    enum err_code code;
    do {
        code = cluster_ask_at(cli->cluster, 0, "/tidemark.v1.Admin/NodeStatus",
                              &tidemark__v1__node_status_response__descriptor, &message, e);
    } while (code != ERR_OK && follow_into_tls(cli));
    if (code == ERR_OK) {
        a->local = (Tidemark__V1__NodeStatusResponse *)message;
        return ERR_OK;
    }
    struct missing_endpoint *m = &a->missing.endpoints[a->missing.count++];
    m->address = cluster_endpoints(cli->cluster)->addresses[0];
    (void)snprintf(m->why, sizeof m->why, "%s", e->text);
    return code;
}

static void release(struct answer *a)
{
    if (a->cluster != NULL) {
        tidemark__v1__cluster_status_response__free_unpacked(a->cluster, NULL);
    }
    if (a->local != NULL) {
        tidemark__v1__node_status_response__free_unpacked(a->local, NULL);
    }
}

/* --- interpreting the status --- */

static uint64_t highest_commit(Tidemark__V1__NodeStatusResponse *const *nodes, size_t count)
{
    uint64_t highest = 0;
    for (size_t i = 0; i < count; i++) {
        uint64_t known = nodes[i]->commit_index > nodes[i]->applied_index ? nodes[i]->commit_index
                                                                          : nodes[i]->applied_index;
        highest = known > highest ? known : highest;
    }
    return highest;
}

/* A node's corruption counters, summed over its logs and parts. */
struct damage_sums {
    uint64_t holes, found, filled, dropped;
    const char *waiting;
};

static struct damage_sums sum_damage(const Tidemark__V1__NodeStatusResponse *n)
{
    struct damage_sums s = {.waiting = ""};
    for (size_t i = 0; i < n->n_logs; i++) {
        const Tidemark__V1__LogStatus *log = n->logs[i];
        s.holes += log->holes;
        s.found += log->holes_found;
        s.filled += log->holes_filled;
        s.dropped += log->holes_dropped;
        s.waiting = log->waiting[0] == '\0' ? s.waiting : log->waiting;
    }
    if (n->damage != NULL) {
        s.holes += n->damage->parts_waiting;
        s.found += n->damage->parts_found;
        s.filled += n->damage->parts_refilled;
        s.dropped += n->damage->parts_dropped;
    }
    return s;
}

static bool is_unreachable(const Tidemark__V1__NodeStatusResponse *n)
{
    return n->role == TIDEMARK__V1__ROLE__ROLE_UNREACHABLE;
}

static bool is_sound(const Tidemark__V1__NodeStatusResponse *n)
{
    return !is_unreachable(n) && n->healthy && sum_damage(n).holes == 0;
}

/* Returns "ok", or a summary of the corruption found in logs and parts and of its repair. */
static const char *disk_health(const Tidemark__V1__NodeStatusResponse *n, char *dst, size_t size)
{
    struct damage_sums s = sum_damage(n);
    if (is_unreachable(n)) {
        (void)snprintf(dst, size, "?");
    } else if (s.found == 0 && s.holes == 0) {
        (void)snprintf(dst, size, "ok");
    } else {
        (void)snprintf(
            dst, size,
            "%s: %" PRIu64 " found, %" PRIu64 " filled, %" PRIu64 " dropped, %" PRIu64 " waiting",
            s.holes == 0 ? "repaired" : "damaged", s.found, s.filled, s.dropped, s.holes);
    }
    return dst;
}

/* --- table and csv --- */

static void put_number(struct record_writer *w, const Tidemark__V1__NodeStatusResponse *n,
                       uint64_t v)
{
    if (is_unreachable(n)) {
        record_null(w);
    } else {
        record_uint(w, v);
    }
}

static void put_node(struct record_writer *w, const Tidemark__V1__NodeStatusResponse *n,
                     uint64_t commit)
{
    char health[160];
    char message[ERR_TEXT_SIZE];
    bool bad = !is_sound(n);
    const Tidemark__V1__Member *self = n->self;
    record_str(w, self == NULL ? "" : self->name);
    if (bad) {
        record_mark(w);
    }
    record_str(w, role_name(n->role));
    record_str(w, self == NULL ? "" : self->kind);
    put_number(w, n, n->term);
    put_number(w, n, n->commit_index);
    put_number(w, n, n->applied_index);
    put_number(w, n, commit > n->applied_index ? commit - n->applied_index : 0);
    if (bad) {
        record_mark(w);
    }
    record_str(w, disk_health(n, health, sizeof health));
    record_str(w, self == NULL ? "" : self->client_address);
    record_str(w, n->version);
    struct damage_sums sums = sum_damage(n);
    const char *own = n->message;
    bool both = own[0] != '\0' && sums.waiting[0] != '\0' && strcmp(own, sums.waiting) != 0;
    (void)snprintf(message, sizeof message, "%s%s%s", own, both ? "; " : "",
                   own[0] == '\0' || both ? sums.waiting : "");
    bool is_replica = self != NULL && self->read_replica != 0;
    record_str(w, message[0] == '\0' && is_replica ? "read replica" : message);
}

static void put_missing(struct record_writer *w, const struct missing_endpoint *m)
{
    record_str(w, "");
    record_mark(w);
    record_str(w, "unreachable");
    record_str(w, "");
    for (int i = 0; i < 4; i++) {
        record_null(w);
    }
    record_str(w, "?");
    record_str(w, m->address);
    record_str(w, "");
    record_str(w, m->why);
}

static bool is_same_host(const char *a, const char *b)
{
    const char *end = strrchr(a, ':');
    size_t size = end != NULL ? (size_t)(end - a) : strlen(a);
    return strncmp(a, b, size) == 0 && (b[size] == ':' || b[size] == '\0');
}

/* Whether the response already has a row for an endpoint that did not respond. The client port of
 * an unreachable node may be unknown, so endpoints are matched to such nodes by host, one endpoint
 * per node. */
static bool is_listed(const struct answer *a, size_t missing)
{
    size_t rows = 0;
    size_t before = 0;
    const char *address = a->missing.endpoints[missing].address;
    for (size_t i = 0; a->cluster != NULL && i < a->cluster->n_nodes; i++) {
        const Tidemark__V1__NodeStatusResponse *n = a->cluster->nodes[i];
        rows += is_unreachable(n) && n->self != NULL && is_same_host(n->self->peer_address, address)
                    ? 1
                    : 0;
    }
    for (size_t i = 0; i < missing; i++) {
        before += is_same_host(a->missing.endpoints[i].address, address) ? 1 : 0;
    }
    return before < rows;
}

static void put_table(struct cli *cli, const struct answer *a,
                      Tidemark__V1__NodeStatusResponse *const *nodes, size_t count)
{
    static const char *const columns[] = {
        "name", "role", "kind",    "term",    "commit",  "applied",
        "lag",  "log",  "address", "version", "message",
    };
    struct record_writer *w = cli_list(cli, "nodes", columns, sizeof columns / sizeof columns[0]);
    uint64_t commit = highest_commit(nodes, count);
    for (size_t i = 0; i < count; i++) {
        put_node(w, nodes[i], commit);
    }
    for (size_t i = 0; i < a->missing.count; i++) {
        if (!is_listed(a, i)) {
            put_missing(w, &a->missing.endpoints[i]);
        }
    }
    record_close(w);
}

/* --- the table of the logs --- */

static const char *checkpoint_time(const Tidemark__V1__NodeStatusResponse *n,
                                   char dst[UTC_TEXT_SIZE])
{
    bool known = n->last_checkpoint != NULL && n->last_checkpoint->time_ms != 0;
    dst[0] = '\0';
    return known ? utc_text_print(n->last_checkpoint->time_ms, 3, dst) : dst;
}

/* Prints an upper bound of the 99th percentile latency, in microseconds. */
static void put_slow(struct record_writer *w, const Tidemark__V1__LogLatency *l)
{
    uint64_t left = l == NULL ? 0 : l->count;
    if (left == 0) {
        record_null(w);
        return;
    }
    uint64_t slow = left / 100; /* number of calls above the percentile */
    size_t i = 0;
    while (i + 1 < l->n_buckets && i + 1 < WAL_LATENCY_BUCKETS && left - l->buckets[i] > slow &&
           l->buckets[i] <= left) {
        left -= l->buckets[i];
        i++;
    }
    record_uint(w, i + 1 < WAL_LATENCY_BUCKETS ? UINT64_C(1) << i : l->us_max);
}

static void put_log(struct record_writer *w, const Tidemark__V1__NodeStatusResponse *n,
                    const Tidemark__V1__LogStatus *log)
{
    char time[UTC_TEXT_SIZE];
    record_str(w, n->self == NULL ? "" : n->self->name);
    record_str(w, log->name);
    record_str(w, log->lsn_end);
    record_str(w, log->lsn_durable);
    record_str(w, log->lsn_checkpoint);
    record_uint(w, log->index_last);
    record_uint(w, log->index_durable);
    record_uint(w, log->index_checkpoint);
    record_uint(w, log->segments_current);
    record_uint(w, log->segments_checkpoint);
    record_uint(w, log->segments_recycled);
    record_str(w, checkpoint_time(n, time));
    if (n->last_checkpoint == NULL) {
        record_null(w);
        record_null(w);
    } else {
        record_uint(w, n->last_checkpoint->duration_ms);
        record_uint(w, n->last_checkpoint->bytes);
    }
    record_str(w, log->retained_by);
    record_uint(w, log->write == NULL ? 0 : log->write->count);
    put_slow(w, log->write);
    record_uint(w, log->buffers_full);
    record_uint(w, log->syncs);
    put_slow(w, log->sync);
}

static void put_logs(struct cli *cli, Tidemark__V1__NodeStatusResponse *const *nodes, size_t count)
{
    static const char *const columns[] = {
        "node",
        "log",
        "lsn",
        "lsn_synced",
        "lsn_checkpoint",
        "index",
        "index_synced",
        "index_checkpoint",
        "segments_current",
        "segments_checkpoint",
        "segments_recycled",
        "checkpoint_time",
        "checkpoint_ms",
        "checkpoint_bytes",
        "retained_by",
        "writes",
        "write_us_p99",
        "buffers_full",
        "syncs",
        "sync_us_p99",
    };
    struct record_writer *w = cli_list(cli, "logs", columns, sizeof columns / sizeof columns[0]);
    for (size_t i = 0; i < count; i++) {
        for (size_t k = 0; k < nodes[i]->n_logs; k++) {
            put_log(w, nodes[i], nodes[i]->logs[k]);
        }
    }
    record_close(w);
}

/* --- JSON output, with all fields --- */

static void put_id(struct json_writer *j, const char *key, uint64_t id)
{
    char text[17];
    (void)snprintf(text, sizeof text, "%016" PRIx64, id);
    json_put_str(j, key, text);
}

static void put_json_message(struct json_writer *j, const char *key,
                             const ProtobufCMessage *message)
{
    json_key(j, key);
    if (message == NULL) {
        json_null(j);
    } else {
        message_json_put(json_value(j), message);
    }
}

static void put_json_latency(struct json_writer *j, const char *key,
                             const Tidemark__V1__LogLatency *l)
{
    json_key(j, key);
    if (l == NULL) {
        json_null(j);
        return;
    }
    json_begin_object(j);
    json_put_uint(j, "count", l->count);
    json_put_uint(j, "us", l->us);
    json_put_uint(j, "us_max", l->us_max);
    json_key(j, "below_us"); /* a count for each power of two */
    json_begin_object(j);
    for (size_t i = 0; i < l->n_buckets && i < WAL_LATENCY_BUCKETS; i++) {
        char below[24];
        (void)snprintf(below, sizeof below, "%" PRIu64, UINT64_C(1) << i);
        json_put_uint(j, i + 1 < WAL_LATENCY_BUCKETS ? below : "more", l->buckets[i]);
    }
    json_end(j);
    json_end(j);
}

static void put_json_log(struct json_writer *j, const Tidemark__V1__LogStatus *log)
{
    json_begin_object(j);
    json_put_str(j, "name", log->name);
    json_put_str(j, "lsn_end", log->lsn_end);
    json_put_str(j, "lsn_durable", log->lsn_durable);
    json_put_uint(j, "index_first", log->index_first);
    json_put_uint(j, "index_last", log->index_last);
    json_put_uint(j, "index_durable", log->index_durable);
    json_put_uint(j, "segments", log->segments);
    json_put_uint(j, "holes", log->holes);
    json_put_uint(j, "holes_found", log->holes_found);
    json_put_uint(j, "holes_filled", log->holes_filled);
    json_put_uint(j, "holes_dropped", log->holes_dropped);
    json_put_uint(j, "labels_found", log->labels_found);
    json_put_uint(j, "labels_repaired", log->labels_repaired);
    json_put_uint(j, "records_torn", log->records_torn);
    json_put_str(j, "waiting", log->waiting);
    json_put_uint(j, "syncs", log->syncs);
    json_put_uint(j, "sync_us_max", log->sync_us_max);
    json_put_str(j, "lsn_checkpoint", log->lsn_checkpoint);
    json_put_uint(j, "index_checkpoint", log->index_checkpoint);
    json_put_uint(j, "segments_current", log->segments_current);
    json_put_uint(j, "segments_checkpoint", log->segments_checkpoint);
    json_put_uint(j, "segments_recycled", log->segments_recycled);
    json_put_uint(j, "segment_size", log->segment_size);
    json_put_str(j, "retained_by", log->retained_by);
    json_put_uint(j, "records", log->records);
    json_put_uint(j, "bytes", log->bytes);
    json_put_uint(j, "buffers_full", log->buffers_full);
    put_json_latency(j, "write", log->write);
    put_json_latency(j, "sync", log->sync);
    json_end(j);
}

static void put_json_checkpoint(struct json_writer *j, const Tidemark__V1__NodeStatusResponse *n)
{
    char time[UTC_TEXT_SIZE];
    json_key(j, "last_checkpoint");
    if (n->last_checkpoint == NULL) {
        json_null(j);
        return;
    }
    json_begin_object(j);
    json_put_uint(j, "index", n->last_checkpoint->index);
    json_put_str(j, "time", checkpoint_time(n, time));
    json_put_uint(j, "duration_ms", n->last_checkpoint->duration_ms);
    json_put_uint(j, "bytes", n->last_checkpoint->bytes);
    json_end(j);
}

static void put_json_node(struct json_writer *j, const Tidemark__V1__NodeStatusResponse *n,
                          uint64_t commit)
{
    const Tidemark__V1__Member *self = n->self;
    json_begin_object(j);
    json_put_str(j, "name", self == NULL ? "" : self->name);
    put_id(j, "id", self == NULL ? 0 : self->id);
    json_put_str(j, "role", role_name(n->role));
    json_put_str(j, "kind", self == NULL ? "" : self->kind);
    json_put_bool(j, "read_replica", self != NULL && self->read_replica != 0);
    json_put_bool(j, "reachable", !is_unreachable(n));
    json_put_bool(j, "healthy", n->healthy != 0);
    json_put_str(j, "message", n->message);
    json_put_str(j, "security_warning", n->security_warning);
    json_put_str(j, "client_address", self == NULL ? "" : self->client_address);
    json_put_str(j, "peer_address", self == NULL ? "" : self->peer_address);
    json_put_str(j, "sql_address", n->sql_address);
    json_put_uint(j, "term", n->term);
    put_id(j, "leader_id", n->leader_id);
    json_put_str(j, "leader_name", n->leader_name);
    json_put_uint(j, "commit_index", n->commit_index);
    json_put_uint(j, "applied_index", n->applied_index);
    json_put_uint(j, "lag", commit > n->applied_index ? commit - n->applied_index : 0);
    doctor_put_recovery_point(j, n);
    json_put_uint(j, "last_index", n->last_index);
    json_put_uint(j, "checkpoint_index", n->checkpoint_index);
    json_put_uint(j, "wal_level", n->wal_level);
    json_put_uint(j, "memory_bytes", n->memory_bytes);
    json_put_uint(j, "uptime_ms", n->uptime_ms);
    json_put_uint(j, "start_counter", n->start_counter);
    json_put_uint(j, "writes", n->writes);
    json_put_uint(j, "rows_written", n->rows_written);
    json_put_uint(j, "reads", n->reads);
    json_put_str(j, "version", n->version);
    put_json_checkpoint(j, n);
    put_json_message(j, "damage", (const ProtobufCMessage *)n->damage);
    put_json_message(j, "recovery", (const ProtobufCMessage *)n->recovery);
    put_json_message(j, "snapshot", (const ProtobufCMessage *)n->snapshot);
    put_json_message(j, "storage", (const ProtobufCMessage *)n->storage);
    put_json_message(j, "archive", (const ProtobufCMessage *)n->archive);
    put_json_message(j, "last_backup", (const ProtobufCMessage *)n->last_backup);
    json_key(j, "logs");
    json_begin_array(j);
    for (size_t i = 0; i < n->n_logs; i++) {
        put_json_log(j, n->logs[i]);
    }
    json_end(j);
    json_end(j);
}

static void put_json(struct cli *cli, const struct answer *a,
                     Tidemark__V1__NodeStatusResponse *const *nodes, size_t count, bool healthy)
{
    struct json_writer j = {.out = &cli->out.text, .layout = JSON_LINES};
    uint64_t commit = highest_commit(nodes, count);
    json_begin_object(&j);
    put_id(&j, "cluster_id",
           a->cluster != NULL ? a->cluster->cluster_id : (count > 0 ? nodes[0]->cluster_id : 0));
    json_put_bool(&j, "healthy", healthy);
    if (a->cluster != NULL) {
        json_put_uint(&j, "configuration_index", a->cluster->configuration_index);
    }
    json_key(&j, "nodes");
    json_begin_array(&j);
    for (size_t i = 0; i < count; i++) {
        put_json_node(&j, nodes[i], commit);
    }
    json_end(&j);
    json_key(&j, "endpoints_unreachable");
    json_begin_array(&j);
    for (size_t i = 0; i < a->missing.count; i++) {
        json_begin_object(&j);
        json_put_str(&j, "address", a->missing.endpoints[i].address);
        json_put_str(&j, "reason", a->missing.endpoints[i].why);
        json_end(&j);
    }
    json_end(&j);
    json_key(&j, "endpoints_of_other_clusters");
    json_begin_array(&j);
    for (size_t i = 0; i < a->others.count; i++) {
        json_begin_object(&j);
        json_put_str(&j, "address", a->others.endpoints[i].address);
        put_id(&j, "cluster_id", a->others.endpoints[i].cluster_id);
        json_end(&j);
    }
    json_end(&j);
    json_end(&j);
    json_finish(&j);
}

/* --- the command --- */

/* Prints each distinct security warning once, with the nodes that report it. */
static void note_warnings(struct cli *cli, Tidemark__V1__NodeStatusResponse *const *nodes,
                          size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const char *warning = nodes[i]->security_warning;
        struct buf names = {0};
        bool first = warning[0] != '\0';
        for (size_t k = 0; k < count && first; k++) {
            if (strcmp(nodes[k]->security_warning, warning) == 0 && nodes[k]->self != NULL) {
                first = k >= i;
                buf_printf(&names, "%s%s", names.size > 0 ? ", " : "", nodes[k]->self->name);
            }
        }
        if (first && names.size > 0) {
            cli_note(cli, "warning for %.*s: %s", (int)names.size, (char *)names.data, warning);
        }
        buf_deinit(&names);
    }
}

static void note_shared_addresses(struct cli *cli, Tidemark__V1__NodeStatusResponse *const *nodes,
                                  size_t count)
{
    struct buf text = {0};
    for (size_t i = 0; i < count; i++) {
        if (shared_address_describe(nodes, count, i, &text)) {
            cli_note(cli, "warning: %.*s", (int)text.size, (char *)text.data);
        }
    }
    buf_deinit(&text);
}

static void note_recovery_points(struct cli *cli, Tidemark__V1__NodeStatusResponse *const *nodes,
                                 size_t count)
{
    for (size_t i = 0; i < count && cli->format == FORMAT_TABLE; i++) {
        const Tidemark__V1__NodeStatusResponse *n = nodes[i];
        if (n->self != NULL && n->self->read_replica && n->recovery_point_known) {
            cli_note(cli, "recovery point of %s: %" PRIu64 " s", n->self->name,
                     n->recovery_point_seconds);
        }
    }
}

static void note_other_clusters(struct cli *cli, const struct answer *a)
{
    for (size_t i = 0; a->cluster != NULL && i < a->others.count; i++) {
        const struct other_endpoint *o = &a->others.endpoints[i];
        cli_note(cli,
                 "the endpoints are not one cluster: %s %s %016" PRIx64
                 "; correct the endpoints, or stop that node",
                 o->address,
                 o->cluster_id == a->cluster->cluster_id
                     ? "runs on a copy of a data directory of cluster"
                     : "belongs to another cluster,",
                 o->cluster_id);
    }
}

static void print(struct cli *cli, const struct answer *a, bool healthy)
{
    Tidemark__V1__NodeStatusResponse *const *nodes =
        a->cluster != NULL ? a->cluster->nodes : &a->local;
    size_t count = a->cluster != NULL ? a->cluster->n_nodes : (a->local != NULL ? 1 : 0);
    if (cli->format == FORMAT_JSON) {
        put_json(cli, a, nodes, count, healthy);
    } else if (flag_switch(cli->flags, "logs")) {
        put_logs(cli, nodes, count);
    } else {
        put_table(cli, a, nodes, count);
    }
    (void)text_sink_flush(&cli->out);
    note_recovery_points(cli, nodes, count);
    note_warnings(cli, nodes, count);
    note_shared_addresses(cli, nodes, count);
    note_other_clusters(cli, a);
}

static enum err_code ask_verdict(struct cli *cli, bool *healthy, struct err *e)
{
    ProtobufCMessage *message = NULL;
    enum err_code code =
        cluster_ask_at(cli->cluster, 0, "/tidemark.v1.Admin/CheckNode",
                       &tidemark__v1__check_node_response__descriptor, &message, e);
    if (code == ERR_OK) {
        *healthy = ((Tidemark__V1__CheckNodeResponse *)message)->healthy != 0;
        protobuf_c_message_free_unpacked(message, NULL);
    }
    return code;
}

/* Prints only whether the node is healthy. Used for --check without credentials when the node
 * requires a login, or serves only loopback. */
static enum cli_exit show_verdict(struct cli *cli, bool healthy)
{
    static const char *const columns[] = {"healthy"};
    struct record_writer *w = cli_single(cli, columns, 1);
    record_bool(w, healthy);
    record_close(w);
    enum cli_exit exit = cli_done(cli);
    return exit == CLI_OK && !healthy ? CLI_UNHEALTHY : exit;
}

/* Fetches and prints the status once. */
static enum cli_exit show(struct cli *cli)
{
    struct answer a = {0};
    struct err e = {0};
    bool local = flag_switch(cli->flags, "local");
    enum err_code code = ask(cli, &a, local, &e);
    bool needs_login = code == ERR_PERMISSION || (local && code == ERR_OK && a.local->has_users);
    if (cli->is_probe && cli->credentials.authorization[0] == '\0' &&
        (needs_login || code == ERR_UNAVAILABLE)) {
        bool verdict = false;
        struct err why = {0};
        bool has_verdict = ask_verdict(cli, &verdict, &why) == ERR_OK;
        if (has_verdict || needs_login) {
            release(&a);
            return has_verdict ? show_verdict(cli, verdict) : cli_fail(cli, &why);
        }
    }
    if (code == ERR_PERMISSION) {
        return cli_fail(cli, &e);
    }
    if (code != ERR_OK) {
        print(cli, &a, false);
        return cli_fail(cli, &e);
    }
    bool healthy = local ? is_sound(a.local) : a.cluster->healthy != 0 && a.others.count == 0;
    print(cli, &a, healthy);
    release(&a);
    enum cli_exit exit = cli_done(cli);
    if (exit == CLI_OK && !healthy && flag_switch(cli->flags, "check")) {
        cli_note(cli, local ? "the node is not healthy" : "the cluster is not healthy");
        return CLI_UNHEALTHY;
    }
    return exit;
}

/* Prints the status repeatedly until interrupted or until the output is closed. It continues after
 * errors, because the cluster may come back. */
static enum cli_exit watch(struct cli *cli, struct cluster *cluster)
{
    enum cli_exit exit = CLI_OK;
    for (bool first = true; !cli->out.failed; first = false) {
        if (cli->terminal) {
            text_sink_str(&cli->out, "\033[2J\033[H");
        } else if (!first) {
            text_sink_str(&cli->out, "\n");
        }
        exit = show(cli);
        (void)text_sink_flush(&cli->out);
        cluster_wait(cluster, WATCH_MS);
    }
    return exit;
}

static enum cli_exit run_status(struct cli *cli)
{
    enum cli_exit exit = CLI_OK;
    bool watches = flag_switch(cli->flags, "watch");
    if (watches && flag_switch(cli->flags, "check")) {
        return cli_usage(cli, "--check cannot be combined with --watch, which never exits");
    }
    cli->is_probe = flag_switch(cli->flags, "check") && flag_switch(cli->flags, "local");
    struct cluster *cluster = cli_cluster(cli, &exit);
    if (cluster == NULL) {
        return exit;
    }
    return watches ? watch(cli, cluster) : show(cli);
}

static const struct flag_definition flags[] = {
    {.name = "check",
     .type = FLAG_SWITCH,
     .help = "exit with 4 unless the endpoints are one cluster with a leader, and every voter is "
             "reachable, intact, up to date and has free disk space; exit with 3 if no endpoint "
             "responds"},
    {.name = "local",
     .type = FLAG_SWITCH,
     .help = "only the node at the first endpoint; with --check it needs no login, and then prints "
             "only the verdict"},
    {.name = "logs", .type = FLAG_SWITCH, .help = "print one line for each log of each node"},
    {.name = "watch", .type = FLAG_SWITCH, .help = "repeat every second until interrupted"},
};

static const struct cli_command commands[] = {
    {.path = "status",
     .arguments = "",
     .summary = "show each node's role, term, commit index, lag and log health",
     .details =
         "  Columns:\n"
         "    lag   committed entries that the node has not applied yet\n"
         "    log   ok, or the corrupt records and parts found since the node started: how many\n"
         "          were repaired (filled), were never committed (dropped), or wait for a copy\n"
         "\n"
         "  Columns with --logs:\n"
         "    lsn, index            the end of the log, as a byte position and as an entry\n"
         "    *_synced              how far the log would survive a power failure\n"
         "    *_checkpoint          how far the latest checkpoint covers the log\n"
         "    segments_current      files with entries after the checkpoint\n"
         "    segments_checkpoint   files that the checkpoint covers\n"
         "    segments_recycled     spare files for new segments\n"
         "    retained_by           what keeps the log from being truncated\n"
         "\n"
         "  JSON output has every field that the nodes report.",
     .flags = flags,
     .flag_count = sizeof flags / sizeof flags[0],
     .run = run_status},
};

const struct cli_commands commands_of_status = CLI_COMMANDS(commands);
