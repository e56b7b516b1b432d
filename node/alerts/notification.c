/* SPDX-License-Identifier: Apache-2.0 */
/* The requests to Alertmanager's API, and to webhooks in Alertmanager's format. */
#include "node/alerts/notification.h"

#include <inttypes.h>

#include "base/hash.h"
#include "base/text/ascii.h"
#include "base/text/json_writer.h"
#include "base/text/utc_text.h"

enum {
    ALERTMANAGER_REPEAT_MS = 60 * 1000,
    WEBHOOK_REPEAT_MS = 4 * 3600 * 1000,
    VALID_INTERVALS = 4,
    TEXT_LINES_MAX = 20,
};

/* Returns the phase up to which the URL may be told. */
static enum alert_phase released_to(const struct alert *a, size_t url)
{
    return (a->held_urls & 1U << url) != 0 && a->released > ALERT_FIRING ? ALERT_FIRING
                                                                         : a->released;
}

/* Returns the phase that the URL knows and may hear again, or ALERT_PENDING for none. */
static enum alert_phase known_phase(const struct alert_ledger *l, const struct alert *a, size_t url,
                                    int64_t now_ms)
{
    enum alert_phase phase = a->deliveries[url].phase;
    return (a->urls & 1U << url) != 0 && phase >= released_to(a, url) &&
                   (phase == ALERT_FIRING || alert_repeats_end(l, a, url, now_ms))
               ? phase
               : ALERT_PENDING;
}

/* Returns the phase to send, or ALERT_PENDING for none. */
static enum alert_phase due_phase(const struct alert_ledger *l, const struct alert *a, size_t url,
                                  int64_t now_ms)
{
    const struct alert_delivery *d = &a->deliveries[url];
    int64_t repeat_ms =
        l->receivers->urls[url].is_webhook ? WEBHOOK_REPEAT_MS : ALERTMANAGER_REPEAT_MS / l->speed;
    if ((a->urls & 1U << url) != 0 && d->phase < released_to(a, url)) {
        return d->phase == ALERT_PENDING ? ALERT_FIRING : ALERT_RESOLVED;
    }
    bool repeats = now_ms - d->time_ms >= repeat_ms || d->time_ms - now_ms >= repeat_ms;
    return repeats ? known_phase(l, a, url, now_ms) : ALERT_PENDING;
}

static bool has_labels_of(const struct alert_batch *batch, const struct alert *a)
{
    for (size_t i = 0; i < batch->count; i++) {
        if (batch->items[i].alert->fingerprint == a->fingerprint) {
            return true;
        }
    }
    return false;
}

/* Returns the due alert whose last request lies furthest back, so that a request which the
 * receiver refuses holds up no other source. */
static const struct alert *find_first(const struct alert_ledger *l, size_t url, int64_t now_ms)
{
    const struct alert *first = NULL;
    for (const struct alert *a = TAILQ_FIRST(&l->alerts); a != NULL; a = TAILQ_NEXT(a, entry)) {
        if (due_phase(l, a, url, now_ms) != ALERT_PENDING &&
            (first == NULL || a->deliveries[url].turn < first->deliveries[url].turn)) {
            first = a;
        }
    }
    return first;
}

static bool is_of_group(const struct alert *a, const struct alert *first)
{
    return a->source == first->source && a->origin.id == first->origin.id;
}

/* 'size' counts the bytes of the batch. */
static void offer(struct alert_batch *out, size_t *size, struct alert_item item)
{
    struct alert *a = item.alert;
    if (*size >= ALERT_BATCH_SIZE || out->count == ALERT_BATCH_COUNT_MAX) {
        out->omitted_count++;
    } else if (!has_labels_of(out, a)) {
        /* A later alert with the same labels waits, so that the receiver gets them in order. */
        alert_batch_add(out, a, item.phase);
        out->items[out->count - 1].is_known = item.is_known;
        *size += a->labels.size + a->annotations.size;
    }
}

void notification_choose(struct alert_ledger *l, size_t url, uint32_t turn, int64_t now_ms,
                         struct alert_batch *out)
{
    alert_ledger_supersede(l);
    const struct alert *first = find_first(l, url, now_ms);
    size_t size = 0;
    if (first == NULL) {
        return;
    }
    for (struct alert *a = TAILQ_FIRST(&l->alerts); a != NULL; a = TAILQ_NEXT(a, entry)) {
        enum alert_phase phase =
            is_of_group(a, first) ? due_phase(l, a, url, now_ms) : ALERT_PENDING;
        if (phase != ALERT_PENDING) {
            a->deliveries[url].turn = turn;
            offer(out, &size, (struct alert_item){a, phase, false});
        }
    }
    for (struct alert *a = TAILQ_FIRST(&l->alerts); a != NULL; a = TAILQ_NEXT(a, entry)) {
        enum alert_phase phase =
            is_of_group(a, first) ? known_phase(l, a, url, now_ms) : ALERT_PENDING;
        if (phase != ALERT_PENDING && due_phase(l, a, url, now_ms) == ALERT_PENDING) {
            offer(out, &size, (struct alert_item){a, phase, true});
        }
    }
}

/* --- bodies --- */

static void put_time(struct json_writer *j, const char *key, int64_t ms)
{
    char text[UTC_TEXT_SIZE];
    json_put_str(j, key, utc_text_print(ms, 3, text));
}

/* Alertmanager before 0.27 refuses other names than those of letters, digits and underscores. */
static void put_pairs(struct json_writer *j, const char *key, struct bytes pairs, bool is_webhook)
{
    struct buf name = {0};
    json_key(j, key);
    json_begin_object(j);
    for (struct metric_label l; promql_labels_next(&pairs, &l);) {
        buf_reset(&name);
        for (size_t i = 0; i < l.name.size; i++) {
            uint8_t c = l.name.data[i];
            if (is_webhook || c == '_' || (ascii_is_alnum(c) && (i > 0 || !ascii_is_digit(c)))) {
                buf_put_u8(&name, c);
            } else if (c == '.' || c == ' ' || c == '-') {
                buf_put_u8(&name, '_');
            } else {
                buf_printf(&name, "_%02x", c);
            }
        }
        json_key_text(j, buf_bytes(&name));
        json_text(j, l.value);
    }
    json_end(j);
    buf_deinit(&name);
}

/* Like Prometheus with its external labels, this adds the cluster only to messages, and only if the
 * alert lacks that label. The caller frees the result. */
static struct buf sent_labels(const struct alert *a)
{
    struct buf labels = {0};
    buf_put_bytes(&labels, a->labels);
    if (a->origin.id != 0 && promql_labels_get(a->labels, LABEL_CLUSTER).size == 0) {
        char *cluster = mem_format("%016" PRIx64, a->origin.id);
        labels_set(&labels, LABEL_CLUSTER, bytes_str(cluster));
        mem_free(cluster);
    }
    return labels;
}

static void put_alert(struct json_writer *j, struct alert_item item, bool is_webhook,
                      int64_t now_ms)
{
    const struct alert *a = item.alert;
    struct buf labels = sent_labels(a);
    json_begin_object(j);
    put_pairs(j, "labels", buf_bytes(&labels), is_webhook);
    put_pairs(j, "annotations", a->annotations, is_webhook);
    /* Alertmanager refuses a start after the end, which a corrected clock could cause. */
    int64_t latest_ms = is_webhook ? INT64_MAX : now_ms;
    put_time(j, "startsAt", a->fired_ms < latest_ms ? a->fired_ms : latest_ms);
    if (item.phase == ALERT_RESOLVED) {
        put_time(j, "endsAt", a->resolved_ms < latest_ms ? a->resolved_ms : latest_ms);
    } else if (is_webhook) {
        json_put_str(j, "endsAt", "0001-01-01T00:00:00Z");
    } else {
        int64_t interval_ms =
            a->every_ms > ALERTMANAGER_REPEAT_MS ? a->every_ms : ALERTMANAGER_REPEAT_MS;
        put_time(j, "endsAt", now_ms + (VALID_INTERVALS * interval_ms));
    }
    if (is_webhook) {
        json_put_str(j, "status", alert_phase_name(item.phase));
        json_put_str(j, "generatorURL", "");
        json_key(j, "fingerprint");
        buf_printf(json_value(j), "\"%016" PRIx64 "\"", hash64(buf_bytes(&labels)));
    }
    json_end(j);
    buf_deinit(&labels);
}

/* Removes the pairs from 'common' that 'other' lacks. */
static void intersect(struct buf *common, struct bytes other)
{
    struct buf kept = {0};
    struct bytes pairs = buf_bytes(common);
    for (struct metric_label l; promql_labels_next(&pairs, &l);) {
        if (bytes_equal(l.value, promql_labels_get(other, l.name))) {
            buf_put_blob(&kept, l.name);
            buf_put_blob(&kept, l.value);
        }
    }
    buf_deinit(common);
    *common = kept;
}

static void put_common(struct json_writer *j, const struct alert_batch *batch)
{
    struct buf labels = sent_labels(batch->items[0].alert);
    struct buf annotations = {0};
    buf_put_bytes(&annotations, batch->items[0].alert->annotations);
    for (size_t i = 1; i < batch->count; i++) {
        struct buf other = sent_labels(batch->items[i].alert);
        intersect(&labels, buf_bytes(&other));
        intersect(&annotations, batch->items[i].alert->annotations);
        buf_deinit(&other);
    }
    put_pairs(j, "commonLabels", buf_bytes(&labels), true);
    put_pairs(j, "commonAnnotations", buf_bytes(&annotations), true);
    buf_deinit(&labels);
    buf_deinit(&annotations);
}

void notification_put_line(const struct alert *a, struct buf *out)
{
    struct bytes summary = promql_labels_get(a->annotations, bytes_str("summary"));
    struct bytes pairs = a->labels;
    buf_put_bytes(out, promql_labels_get(pairs, LABEL_ALERT_NAME));
    buf_printf(out, "%s", summary.size > 0 ? ": " : "");
    buf_put_bytes(out, summary);
    for (struct metric_label l; promql_labels_next(&pairs, &l);) {
        if (!bytes_equal(l.name, LABEL_ALERT_NAME)) {
            buf_printf(out, " [%.*s=%.*s]", (int)l.name.size, (const char *)l.name.data,
                       (int)l.value.size, (const char *)l.value.data);
        }
    }
}

/* Chat services read <...> as a link or a mention, and a line break could forge an alert. */
static void put_escaped(struct bytes line, struct buf *out)
{
    for (size_t i = 0; i < line.size; i++) {
        uint8_t c = line.data[i];
        if (c == '<' || c == '&') {
            buf_printf(out, "%s", c == '<' ? "&lt;" : "&amp;");
        } else {
            buf_put_u8(out, c < ' ' ? ' ' : c);
        }
    }
}

/* A chat shows only the news. */
static void put_text(struct json_writer *j, const struct alert_batch *batch)
{
    struct buf text = {0};
    struct buf line = {0};
    size_t count = 0;
    while (count < batch->count && !batch->items[count].is_known) {
        count++;
    }
    for (size_t i = 0; i < count && i < TEXT_LINES_MAX; i++) {
        buf_printf(&text, "%s%s ", i > 0 ? "\n" : "",
                   batch->items[i].phase == ALERT_FIRING ? "FIRING" : "RESOLVED");
        buf_reset(&line);
        notification_put_line(batch->items[i].alert, &line);
        put_escaped(buf_bytes(&line), &text);
    }
    if (count > TEXT_LINES_MAX) {
        buf_printf(&text, "\nand %zu more", count - TEXT_LINES_MAX);
    }
    json_key(j, "text");
    json_text(j, buf_bytes(&text));
    buf_deinit(&text);
    buf_deinit(&line);
}

static void put_head(struct json_writer *j, const struct receiver_url *u,
                     const struct alert_batch *batch)
{
    const struct alert *first = batch->items[0].alert;
    bool fires = batch->omitted_count > 0; /* the group is open until its last end is sent */
    for (size_t i = 0; i < batch->count; i++) {
        fires |= batch->items[i].phase == ALERT_FIRING;
    }
    json_put_str(j, "version", "4");
    json_put_str(j, "receiver", u->name);
    json_put_str(j, "status", alert_phase_name(fires ? ALERT_FIRING : ALERT_RESOLVED));
    put_text(j, batch);
    json_key(j, "groupKey");
    buf_printf(json_value(j), "\"%016" PRIx64 "\"", first->source ^ first->origin.id);
    json_key(j, "groupLabels");
    json_begin_object(j);
    json_key_text(j, LABEL_ALERT_NAME);
    json_text(j, promql_labels_get(first->labels, LABEL_ALERT_NAME));
    json_end(j);
    put_common(j, batch);
    json_put_str(j, "externalURL", "");
    json_put_uint(j, "truncatedAlerts", batch->omitted_count);
}

void notification_put(const struct receiver_url *u, const struct alert_batch *batch, int64_t now_ms,
                      struct buf *out)
{
    struct json_writer j = {.out = out};
    CHECK(batch->count > 0);
    if (u->is_webhook) {
        json_begin_object(&j);
        put_head(&j, u, batch);
        json_key(&j, "alerts");
    }
    json_begin_array(&j);
    for (size_t i = 0; i < batch->count; i++) {
        put_alert(&j, batch->items[i], u->is_webhook, now_ms);
    }
    json_end(&j);
    if (u->is_webhook) {
        json_end(&j);
    }
    json_finish(&j);
}
