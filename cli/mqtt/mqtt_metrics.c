/* SPDX-License-Identifier: Apache-2.0 */
/* Formats the MQTT subscriber's metrics, and serves them over HTTP on a separate thread. */
#include "cli/mqtt/mqtt_metrics.h"

#include <inttypes.h>
#include <pthread.h>

#include "base/mem.h"
#include "base/thread_name.h"
#include "rpc/grpc_blocking.h"
#include "rpc/http_server.h"

enum { STEP_MS = 250, CONNECTIONS_MAX = 16 };

static const struct {
    const char *name, *help;
} descriptions[MQTT_METRIC_COUNT] = {
    [MQTT_RECEIVED] = {"messages_received_total", "Messages that the broker has sent."},
    [MQTT_STORED] = {"messages_stored_total", "Messages whose records are all committed."},
    [MQTT_REJECTED] = {"messages_rejected_total", "Messages with a record that cannot be stored."},
    [MQTT_SKIPPED] = {"messages_skipped_total", "Messages without content."},
    [MQTT_RETAINED_SKIPPED] = {"retained_skipped_total", "Retained messages that were not stored."},
    [MQTT_ROWS] = {"records_stored_total", "Committed JSON records, lines and bare values."},
    [MQTT_COPIES_SKIPPED] = {"copies_skipped_total", "Copies that a stale subscription caused."},
    [MQTT_MIXED] = {"messages_mixed_total", "Messages whose series another topic fills too."},
    [MQTT_PARTIAL_RECORDS] = {"partial_records_total", "Records stored without some field."},
    [MQTT_TEXT_NUMBER_RECORDS] = {"text_number_records_total",
                                  "Records with a number in a guessed text column."},
    [MQTT_EXPIRED_ROWS] = {"expired_rows_total", "Rows older than their table's retention."},
    [MQTT_DROPPED_TAG_VALUES] = {"dropped_tag_values_total",
                                 "Values of non-primary tags that were not stored."},
    [MQTT_FROZEN_ROWS] = {"frozen_rows_total", "Rows that a frozen bucket of a view leaves out."},
    [MQTT_FUTURE_ROWS] = {"future_rows_total", "Stored rows with a time far in the future."},
    [MQTT_REQUESTS] = {"requests_total", "Write requests that the cluster has answered."},
    [MQTT_CONNECTIONS] = {"connections_total", "Connections that the broker has accepted."},
    [MQTT_SESSIONS_LOST] = {"sessions_lost_total", "Reconnections that found no session."},
    [MQTT_BROKER_UP] = {"broker_up", "1 while connected to the broker and subscribed."},
    [MQTT_CLUSTER_UP] = {"cluster_up", "0 while messages wait for the cluster."},
};

struct mqtt_metrics_server {
    struct grpc_blocking *loop;
    struct http_server *http;
    struct http_route route;
    pthread_t thread;
    atomic_bool is_closing;
};

void mqtt_metrics_print(const struct mqtt_metrics *m, struct buf *out)
{
    for (size_t i = 0; i < MQTT_METRIC_COUNT; i++) {
        const char *name = descriptions[i].name;
        buf_printf(out, "# HELP tidemark_mqtt_%s %s\n", name, descriptions[i].help);
        buf_printf(out, "# TYPE tidemark_mqtt_%s %s\n", name,
                   strstr(name, "_total") != NULL ? "counter" : "gauge");
        buf_printf(out, "tidemark_mqtt_%s %" PRIu64 "\n", name, (uint64_t)m->values[i]);
    }
}

static void answer(struct http_request *r, struct bytes body, void *metrics)
{
    (void)body;
    struct buf text = {0};
    mqtt_metrics_print(metrics, &text);
    http_request_answer(r, HTTP_OK, "text/plain; version=0.0.4", buf_bytes(&text));
    buf_deinit(&text);
}

static void *run(void *self)
{
    thread_name_set("metrics");
    struct mqtt_metrics_server *s = self;
    while (!s->is_closing) {
        grpc_blocking_step(s->loop, STEP_MS);
    }
    return NULL;
}

static void release(struct mqtt_metrics_server *s)
{
    http_server_close(s->http);
    grpc_blocking_close(s->loop);
    mem_free(s);
}

enum err_code mqtt_metrics_serve(struct mqtt_metrics *m, const char *address,
                                 struct mqtt_metrics_server **out, struct err *e)
{
    struct mqtt_metrics_server *s = mem_zalloc(sizeof *s);
    s->route =
        (struct http_route){.method = "GET", .path = "/metrics", .handle = answer, .context = m};
    enum err_code code = grpc_blocking_open(&s->loop, e);
    if (code == ERR_OK) {
        struct http_server_options options = {.loop = grpc_blocking_loop(s->loop),
                                              .address = address,
                                              .connections_max = CONNECTIONS_MAX};
        code = http_server_open(&options, &s->http, e);
    }
    if (code == ERR_OK) {
        http_server_add(s->http, &s->route, 1);
        code = pthread_create(&s->thread, NULL, run, s) == 0
                   ? ERR_OK
                   : err_set(e, ERR_IO, "cannot start a thread");
    }
    if (code != ERR_OK) {
        release(s);
        return code;
    }
    *out = s;
    return ERR_OK;
}

void mqtt_metrics_close(struct mqtt_metrics_server *s)
{
    if (s != NULL) {
        s->is_closing = true;
        (void)pthread_join(s->thread, NULL);
        release(s);
    }
}
