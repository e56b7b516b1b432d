/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the health checks on this node. Their alerts are sent without the log, so they also work
 * without a majority. A file keeps them, so that a restarted node resolves what it has reported.
 *
 *   health-alerts:  CRC-32C u32 of the rest | alert blob ...     may be missing */
#include <inttypes.h>
#include <stdio.h>

#include "base/crc32c.h"
#include "base/hash.h"
#include "base/text/quote.h"
#include "node/alerts/alerting_parts.h"
#include "node/alerts/health_check.h"
#include "node/alerts/notification.h"
#include "proto/findings.h"

#define FILE_NAME "health-alerts"

enum { EVERY_MS = 10 * 1000, FILE_SIZE_MAX = 4 * LIMIT_MIB, CRC_SIZE = 4 };

static const struct health_check watchdog = {
    .name = "TidemarkWatchdog",
    .severity = "none",
    .summary = "Notifications work",
    .description = "This alert always fires. If it ends, no node reaches Alertmanager.",
    .terms = {{"watchdog", "", 0, ' ', "", '=', 1}}};

struct health {
    struct figures figures; /* must be the first field */
    struct alerting *alerting;
    struct health_input input;
    struct alert_set *sets; /* one for each check, and one for the watchdog */
    uint32_t urls;          /* a bit for each URL of --notify-health */
    uint32_t webhooks;      /* a bit for each such URL */
    uint64_t cluster_id;    /* 0: the cluster has not formed */
    int64_t next_ms;
    bool is_checking; /* the figures are being read */
    bool is_busy;     /* with the file, which a stalled disk may hold up for long */
    bool is_loaded, is_unsaved;
    bool has_failed; /* to save, which is tried again after the next checks */
    const char *dir;
    struct job job;
    char path[IO_PATH_MAX];
    struct buf file;
    struct findings findings;
    uint64_t findings_until_us; /* monotonic */
};

static const struct health_check *check_at(size_t i)
{
    return i < health_check_count ? &health_checks[i] : &watchdog;
}

static uint64_t source_of(size_t i)
{
    return hash64(bytes_str(check_at(i)->name));
}

/* --- the file --- */

static struct alert_set *find_set(void *health, uint64_t source)
{
    for (size_t i = 0; i <= health_check_count; i++) {
        if (source_of(i) == source) {
            return &((struct health *)health)->sets[i];
        }
    }
    return NULL;
}

static uint32_t checksum(const struct buf *file)
{
    return crc32c(0, file->data + CRC_SIZE, file->size - CRC_SIZE);
}

static void work_on_file(struct job *job)
{
    struct health *h = job->context;
    struct io *io = h->alerting->service->io;
    struct err e;
    enum err_code code = h->is_loaded
                             ? io_replace_file(io, h->dir, FILE_NAME, buf_bytes(&h->file), &e)
                             : io_read_file(io, h->path, FILE_SIZE_MAX, &h->file, &e);
    if (code != ERR_OK) {
        buf_reset(&h->file);
    }
}

static void take_file(struct job *job)
{
    struct health *h = job->context;
    struct alerting *a = h->alerting;
    const struct buf *f = &h->file;
    if (h->is_loaded) {
        h->has_failed = f->size == 0;
    } else if (f->size > CRC_SIZE && bytes_get_u32(f->data) == checksum(f)) {
        (void)alert_ledger_load(&a->health_ledger, bytes_of(f->data + CRC_SIZE, f->size - CRC_SIZE),
                                a->now_ms, find_set, h);
    }
    buf_deinit(&h->file);
    h->is_loaded = true;
    h->is_busy = false;
}

static void start_file_job(struct health *h)
{
    const struct member_host *host = member_host(h->alerting->service->member);
    h->is_busy = true;
    h->job = (struct job){.lane = LANE_POOL, .work = work_on_file, .done = take_file, .context = h};
    host->submit(host->context, &h->job);
}

static void save(struct health *h)
{
    const struct alert_ledger *l = &h->alerting->health_ledger;
    struct buf data = {0};
    buf_put_u32(&h->file, 0);
    for (const struct alert *a = TAILQ_FIRST(&l->alerts); a != NULL; a = TAILQ_NEXT(a, entry)) {
        if (a->phase != ALERT_PENDING && a->urls != 0 && h->file.size < FILE_SIZE_MAX / 2) {
            buf_reset(&data);
            alert_encode(l, a, &data);
            buf_put_blob(&h->file, buf_bytes(&data));
        }
    }
    buf_deinit(&data);
    bytes_put_u32(h->file.data, checksum(&h->file));
    h->is_unsaved = false;
    start_file_job(h);
}

/* --- the checks --- */

/* Appends samples of the peers that are down. Returns whether this node reports them to webhooks,
 * which the connected voter with the lowest id does. */
static bool put_peers(const struct member *m, uint64_t own_id, struct buf *out)
{
    const struct configuration *c = member_configuration(m);
    uint64_t lowest = UINT64_MAX;
    for (size_t i = 0; i < c->count; i++) {
        const struct server *s = &c->servers[i];
        if (s->id != own_id && !member_peer_connected(m, s->id)) {
            buf_printf(out, "%s{instance=\"%.*s\"} 1\n",
                       s->is_read_replica ? "peer_replica_down" : "peer_down",
                       (int)strcspn(s->address, "@"), s->address);
        } else if (s->role == SERVER_VOTER && s->id < lowest) {
            lowest = s->id;
        }
    }
    return lowest == own_id || lowest == UINT64_MAX;
}

static void log_move(void *health, const struct alert *a, enum alert_phase to)
{
    const struct log *log = ((struct health *)health)->alerting->service->log;
    struct buf line = {0};
    struct buf quoted = {0};
    notification_put_line(a, &line);
    quote_put_logged(&quoted, buf_bytes(&line));
    if (to == ALERT_FIRING) {
        log_warn(log, "alerts", "health-alert", "alert=\"%.*s\"", (int)quoted.size,
                 (const char *)quoted.data);
    } else if (to == ALERT_RESOLVED) {
        log_info(log, "alerts", "health-alert-resolved", "alert=\"%.*s\"", (int)quoted.size,
                 (const char *)quoted.data);
    }
    buf_deinit(&line);
    buf_deinit(&quoted);
}

static void run_check(struct health *h, size_t i, bool reports_peers)
{
    struct alerting *a = h->alerting;
    const struct health_check *check = check_at(i);
    bool is_of_peers = strncmp(check->terms[0].metric, "peer_", strlen("peer_")) == 0;
    bool is_muted = check == &watchdog || (is_of_peers && !reports_peers);
    /* Each node has its own group for the checks of itself, so that it ends no other's. */
    bool is_shared = is_of_peers || check == &watchdog;
    uint64_t own_id = h->cluster_id != 0 ? hash64(h->input.labels) : 0;
    const struct alert_source source = {.id = source_of(i),
                                        .origin = {is_shared ? h->cluster_id : own_id, is_shared},
                                        .every_ms = EVERY_MS,
                                        .for_ms = check->for_ms / a->speed,
                                        .receivers = "",
                                        .urls = h->urls & ~(is_muted ? h->webhooks : 0),
                                        .moves = check != &watchdog ? log_move : NULL,
                                        .owner = h};
    struct sightings seen = {0};
    health_check_run(check, &h->input, &seen);
    alert_ledger_update(&a->health_ledger, &h->sets[i], &source, &seen, a->now_ms);
    sightings_deinit(&seen);
}

static void add_finding(struct health *h, const struct health_check *check,
                        const struct sighting *s)
{
    struct buf node = {0};
    struct buf summary = {0};
    struct buf labels = {0};
    buf_put_bytes(&node, promql_labels_get(s->labels, bytes_str("instance")));
    buf_put_u8(&node, 0);
    buf_put_bytes(&summary, promql_labels_get(s->detail, bytes_str("summary")));
    buf_put_u8(&summary, 0);
    buf_put_bytes(&labels, s->labels);
    const struct bytes common[] = {bytes_str("instance"), bytes_str("severity"), LABEL_ALERT_NAME,
                                   LABEL_CLUSTER};
    for (size_t i = 0; i < SQL_COUNT(common); i++) {
        labels_set(&labels, common[i], bytes_str(""));
    }
    const struct finding f = {check->name, (const char *)summary.data, check->description,
                              check->rank, labels.size > 0 ? hash64(buf_bytes(&labels)) : 0};
    findings_add(&h->findings, &f, (const char *)node.data);
    buf_deinit(&node);
    buf_deinit(&summary);
    buf_deinit(&labels);
}

/* A state is a finding at once. Events that are harmless unless they go on, such as refused writes,
 * wait for their alert. */
static void examine(struct health *h, const struct health_check *check, const struct alert_set *set)
{
    enum { FINDINGS_PER_CHECK_MAX = 2 * LIMIT_NODES_MAX };
    bool must_last = check->terms[0].window_ms != 0 && check->for_ms != 0;
    struct sightings seen = {0};
    health_check_run(check, &h->input, &seen);
    for (size_t i = 0; i < seen.count && i < FINDINGS_PER_CHECK_MAX; i++) {
        const struct alert *alert = alert_set_find(set, seen.items[i].labels);
        if (!must_last || (alert != NULL && alert->phase == ALERT_FIRING)) {
            add_finding(h, check, &seen.items[i]);
        }
    }
    sightings_deinit(&seen);
}

/* Updates either the alerts or the findings. */
static void run_checks(struct health *h, const struct figures *f, bool for_alerts)
{
    const struct alerting *a = h->alerting;
    struct member_status status = member_status(a->service->member);
    struct buf text = {0};
    struct buf labels = {0};
    char cluster[sizeof "0123456789abcdef"];
    (void)snprintf(cluster, sizeof cluster, "%016" PRIx64, status.cluster_id);
    labels_set(&labels, bytes_str("instance"), bytes_str(status.name));
    labels_set(&labels, LABEL_CLUSTER, bytes_str(status.cluster_id != 0 ? cluster : ""));
    buf_printf(&text, "\ntime() %" PRId64 "\nwatchdog{instance=\"\"} %d\n", a->now_ms / 1000,
               (h->urls & ~h->webhooks) != 0);
    bool reports_peers = put_peers(a->service->member, status.directory_id, &text);
    service_put_metrics(f, (struct actor){.user = ACTOR_NODE}, &text);
    buf_put_u8(&text, 0);
    h->cluster_id = status.cluster_id;
    h->input.metrics = (const char *)text.data;
    h->input.labels = buf_bytes(&labels);
    h->input.now_ms = a->monotonic_ms * a->speed;
    for (size_t i = 0; i <= health_check_count; i++) {
        if (for_alerts && !check_at(i)->is_silent) {
            run_check(h, i, reports_peers);
        } else if (!for_alerts && i < health_check_count) {
            examine(h, check_at(i), &h->sets[i]);
        }
    }
    buf_deinit(&text);
    buf_deinit(&labels);
}

const struct findings *alerting_findings(struct alerting *a, const struct figures *f)
{
    if (a == NULL || member_state(a->service->member) >= MEMBER_STOPPING) {
        return NULL;
    }
    struct health *h = a->health;
    uint64_t now_us = io_monotonic_us(a->service->io);
    if (now_us >= h->findings_until_us) {
        h->findings_until_us = now_us + (UINT64_C(1000) * FINDINGS_AGE_MS_MAX);
        findings_deinit(&h->findings);
        run_checks(h, f, false);
    }
    return &h->findings;
}

static void take_figures(struct figures *f)
{
    struct health *h = (struct health *)f;
    run_checks(h, f, true);
    h->is_unsaved |= h->has_failed;
    h->is_checking = false;
}

struct health *health_open(struct alerting *a, const char *data_dir)
{
    struct health *h = mem_zalloc(sizeof *h);
    struct bytes unknown;
    h->alerting = a;
    h->dir = data_dir;
    h->sets = mem_array(health_check_count + 1, sizeof *h->sets);
    h->next_ms = a->monotonic_ms + EVERY_MS / a->speed;
    h->urls = receivers_select(a->receivers, a->receivers->health, &unknown);
    for (size_t i = 0; i < a->receivers->count; i++) {
        h->webhooks |= a->receivers->urls[i].is_webhook ? 1U << i : 0;
    }
    h->is_loaded = h->urls == 0 || io_join(h->path, data_dir, FILE_NAME, NULL) != ERR_OK;
    return h;
}

void health_advance(struct health *h)
{
    struct alerting *a = h->alerting;
    struct alert_batch batch = {0};
    struct buf changes = {0};
    alert_ledger_take_changes(&a->health_ledger, &batch, &changes);
    alert_ledger_release(&a->health_ledger, &batch);
    h->is_unsaved |= batch.count > 0 && h->urls != 0;
    alert_batch_deinit(&batch);
    buf_deinit(&changes);
    if (!h->is_busy && !h->is_loaded) {
        start_file_job(h);
    } else if (!h->is_busy && h->is_unsaved) {
        save(h);
    }
    if (h->is_loaded && !h->is_checking && a->monotonic_ms >= h->next_ms) {
        h->next_ms = a->monotonic_ms + EVERY_MS / a->speed;
        h->is_checking = true;
        h->figures = (struct figures){0};
        service_read_figures(a->service, &h->figures, take_figures);
    }
}

void health_close(struct health *h)
{
    CHECK(!h->is_busy);
    CHECK(!h->is_checking);
    for (size_t i = 0; i <= health_check_count; i++) {
        mem_free((void *)h->sets[i].items);
    }
    findings_deinit(&h->findings);
    mem_free(h->sets);
    mem_free(h->input.counters);
    mem_free(h);
}
