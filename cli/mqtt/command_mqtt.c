/* SPDX-License-Identifier: Apache-2.0 */
/* tidemark mqtt: stores the messages of a broker.
 *
 *   connect ──► collect a batch ──► store it ──► sync the rejects ──► acknowledge
 *      ▲               ▲                                                   │
 *      │               └───────────────────────────────────────────────────┤
 *      └──────────────────────── the connection has failed ────────────────┘
 *
 * Nothing is written to the broker between the first message of a batch and its commit. A batch is
 * stored even if its connection has failed, because the broker does not repeat messages of QoS 0. */
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <unistd.h>

#include "base/backoff.h"
#include "base/text/quote.h"
#include "cli/commands.h"
#include "cli/mqtt/mqtt_batch.h"
#include "io/io_posix.h"

enum {
    IDLE_MS = 250,   /* longest wait between checks for a signal */
    GAP_MS = 1,      /* a batch ends when no message arrives for this long */
    COLLECT_MS = 50, /* maximum time spent collecting a batch */
    PAUSE_FIRST_MS = 100,
    PAUSE_MAX_MS = 5000,
    REPEAT_LOG_MS = 10000, /* minimum interval between warnings of the same kind */
};

enum warning { WARNING_REJECTED, WARNING_FILE, WARNING_BROKER, WARNING_CLUSTER, WARNING_COUNT };

struct subscriber {
    struct cli *cli;
    struct mqtt_config config;
    struct log log;
    uint64_t warn_from_ms[WARNING_COUNT];
    struct mqtt_metrics metrics;
    struct mqtt_metrics_server *metrics_server;
    struct mqtt_rejects rejects;
    struct mqtt_batch *batch;
    char default_id[MQTT_CLIENT_ID_SIZE];
    struct mqtt_broker_options connection; /* options for the next connection */
    struct mqtt_broker *broker;            /* NULL: not connected */
    uint64_t pause_ms;                     /* the most recent reconnection delay */
    uint64_t rejects_logged;               /* the total of rejected messages that was logged last */
    bool is_in_group;                      /* the session has a shared subscription */
};

static volatile sig_atomic_t interrupted;

static void on_signal(int number)
{
    (void)number;
    interrupted = 1;
}

static void pause_for(struct subscriber *s, uint64_t ms)
{
    for (uint64_t end = io_posix_now_ms() + ms; interrupted == 0 && io_posix_now_ms() < end;) {
        cluster_wait(s->cli->cluster, PAUSE_FIRST_MS);
    }
}

/* --- the log --- */

static int64_t log_time(void *context)
{
    (void)context;
    return io_wall_us(io_posix());
}

static bool may_warn(struct subscriber *s, enum warning kind)
{
    bool is_due = io_posix_now_ms() >= s->warn_from_ms[kind];
    if (is_due) {
        s->warn_from_ms[kind] = io_posix_now_ms() + REPEAT_LOG_MS;
    }
    return is_due;
}

/* Logs the total of rejected messages. Warnings are rate-limited, so a burst would otherwise show
 * only its first message. */
static void log_further_rejects(struct subscriber *s)
{
    uint64_t total = s->metrics.values[MQTT_REJECTED];
    if (total > s->rejects_logged && io_posix_now_ms() >= s->warn_from_ms[WARNING_REJECTED]) {
        s->rejects_logged = total;
        log_warn(&s->log, "mqtt", "mqtt-more-rejected", "total=%" PRIu64 " file=\"%s\"", total,
                 s->rejects.path);
    }
}

static void warn_of_patterns(struct subscriber *s)
{
    for (size_t i = 0; i < s->config.route_count; i++) {
        const struct mqtt_route *r = &s->config.routes[i];
        if (r->format != MQTT_LINES && r->tags[0] == '\0' &&
            topic_pattern_is_anonymous(&r->pattern)) {
            log_warn(&s->log, "mqtt", "mqtt-topic-not-stored",
                     "topic=\"%s\" reason=\"without a tag, devices replace each other's rows\" "
                     "remedy=\"write {name} for + and {name#} for #, or use --tags\"",
                     r->topic);
        }
        if (strncmp(r->topic, MQTT_QUEUE_PREFIX, strlen(MQTT_QUEUE_PREFIX)) == 0) {
            log_warn(&s->log, "mqtt", "mqtt-prefix-unsupported", "topic=\"%s\" remedy=\"%s\"",
                     r->topic, MQTT_QUEUE_ADVICE);
        }
    }
}

static void warn_of_group(struct subscriber *s)
{
    if (s->is_in_group) {
        log_warn(&s->log, "mqtt", "mqtt-stays-in-group",
                 "client_id=\"%s\" reason=\"while this member of a shared subscription is stopped, "
                 "the broker may hold back its share of the messages\" remedy=\"restart it with "
                 "the same id, or run it with --leave-group\"",
                 s->connection.client_id);
    }
}

/* --- storing --- */

/* Only logs a failure to write the rejects file, because a full disk must not stop valid
 * messages. */
static void check_rejects(struct subscriber *s, enum err_code code, const struct err *e)
{
    if (code != ERR_OK && may_warn(s, WARNING_FILE)) {
        log_error(&s->log, "mqtt", "mqtt-rejects-not-kept", "reason=\"%s\"", e->text);
    }
}

static void reject(void *self, const struct mqtt_reject *message)
{
    struct subscriber *s = self;
    if (may_warn(s, WARNING_REJECTED)) {
        s->rejects_logged = s->metrics.values[MQTT_REJECTED];
        struct buf text = {0};
        quote_put_logged(&text, bytes_str(message->reason));
        buf_printf(&text, "\" topic=\"");
        quote_put_logged(&text, message->topic);
        log_warn(&s->log, "mqtt", "mqtt-message-rejected",
                 "total=%" PRIu64 " file=\"%s\" reason=\"%.*s\"", s->rejects_logged,
                 s->rejects.path, (int)text.size, (const char *)text.data);
        buf_deinit(&text);
    }
    struct err e;
    check_rejects(s, mqtt_rejects_add(&s->rejects, message, &e), &e);
}

static enum err_code call(void *self, const struct cluster_request *request, struct buf *answer,
                          struct err *e)
{
    struct subscriber *s = self;
    _Atomic uint64_t *is_up = &s->metrics.values[MQTT_CLUSTER_UP];
    for (uint64_t pause_ms = 0;;) {
        enum err_code code = cluster_call(s->cli->cluster, request, answer, NULL, e);
        if (code == ERR_PERMISSION && cluster_login_has_failed(s->cli->cluster)) {
            return ERR_STATE; /* 'e' keeps its code, for cli_fail()'s advice */
        }
        if (code != ERR_UNAVAILABLE && code != ERR_DEADLINE && code != ERR_IO) {
            if (pause_ms > 0) {
                log_info(&s->log, "mqtt", "mqtt-cluster-up", NULL);
            }
            *is_up = 1;
            return code;
        }
        *is_up = 0;
        if (may_warn(s, WARNING_CLUSTER)) {
            log_warn(&s->log, "mqtt", "mqtt-cluster-down", "reason=\"%s\"", e->text);
        }
        pause_ms = backoff_next(PAUSE_FIRST_MS, PAUSE_MAX_MS, pause_ms);
        pause_for(s, pause_ms);
        if (interrupted != 0) {
            return err_set(e, ERR_CANCELLED, "interrupted");
        }
    }
}

static enum err_code store(struct subscriber *s, struct err *e)
{
    enum err_code code = mqtt_batch_store(s->batch, e);
    struct err fault;
    check_rejects(s, mqtt_rejects_sync(&s->rejects, &fault), &fault);
    log_further_rejects(s);
    return code;
}

/* --- the broker --- */

static void take(void *self, const struct mqtt_message *message)
{
    struct subscriber *s = self;
    mqtt_batch_add(s->batch, message, io_wall_us(io_posix()));
}

static enum err_code connect_broker(struct subscriber *s, struct err *e)
{
    bool may_fall_back = strcmp(flag_text(s->config.flags, "mqtt-version"), "auto") == 0;
    enum err_code code = mqtt_broker_open(&s->connection, &s->broker, e);
    if (code == ERR_UNSUPPORTED && may_fall_back && s->connection.uses_version_5) {
        s->connection.uses_version_5 = false;
        code = mqtt_broker_open(&s->connection, &s->broker, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    s->metrics.values[MQTT_CONNECTIONS]++;
    if (s->connection.was_subscribed && !mqtt_broker_has_resumed(s->broker)) {
        s->connection.was_subscribed = false;
        s->metrics.values[MQTT_SESSIONS_LOST]++;
        log_error(&s->log, "mqtt", "mqtt-session-lost",
                  "reason=\"the broker has forgotten the session and its queued messages\" "
                  "remedy=\"turn on the broker's persistence\"");
    }
    return ERR_OK;
}

static void note_subscription(struct subscriber *s)
{
    if (s->metrics.values[MQTT_BROKER_UP] == 0 && mqtt_broker_is_subscribed(s->broker)) {
        for (size_t i = 0; i < s->config.route_count; i++) {
            s->is_in_group |= s->config.routes[i].pattern.share_size > 0;
        }
        if (!s->connection.was_subscribed && !flag_switch(s->config.flags, "leave-group")) {
            warn_of_group(s);
        }
        s->connection.was_subscribed = true;
        s->metrics.values[MQTT_BROKER_UP] = 1;
        log_info(&s->log, "mqtt", "mqtt-subscribed",
                 "broker=%s version=%s client_id=\"%s\" session=%s",
                 flag_text(s->config.flags, "broker"), s->connection.uses_version_5 ? "5" : "3.1.1",
                 s->connection.client_id, mqtt_broker_has_resumed(s->broker) ? "resumed" : "new");
    }
}

static enum err_code collect(struct subscriber *s, struct err *e)
{
    bool has_taken = false;
    enum err_code code = mqtt_broker_receive(s->broker, IDLE_MS, &has_taken, e);
    uint64_t end_ms = io_posix_now_ms() + COLLECT_MS;
    while (code == ERR_OK && has_taken && !mqtt_batch_is_full(s->batch) &&
           io_posix_now_ms() < end_ms) {
        code = mqtt_broker_receive(s->broker, GAP_MS, &has_taken, e);
    }
    return code;
}

/* Leaves the shared subscriptions, and stores the messages that the broker has already assigned to
 * this subscriber. Errors are as for serve(). */
static enum err_code leave_groups(struct subscriber *s, struct err *fault, struct err *e)
{
    enum err_code link = mqtt_broker_leave_groups(s->broker, fault);
    enum err_code code = ERR_OK;
    while (code == ERR_OK && link == ERR_OK && s->is_in_group) {
        link = mqtt_broker_acknowledge(s->broker, fault);
        if (link == ERR_OK) {
            link = collect(s, fault);
            s->is_in_group = !mqtt_broker_has_left_groups(s->broker);
            code = store(s, e);
        }
    }
    fault->code = link;
    return code;
}

/* Serves one connection. Returns an error of the cluster, and puts the broker's into 'fault'. */
static enum err_code serve(struct subscriber *s, struct err *fault, struct err *e)
{
    enum err_code link = connect_broker(s, fault);
    uint64_t begun_ms = io_posix_now_ms();
    enum err_code code = store(s, e);
    while (code == ERR_OK && link == ERR_OK && interrupted == 0) {
        note_subscription(s);
        link = mqtt_broker_acknowledge(s->broker, fault);
        if (link == ERR_OK) {
            link = collect(s, fault);
            code = store(s, e);
        }
    }
    if (code == ERR_OK && link == ERR_OK && flag_switch(s->config.flags, "leave-group")) {
        code = leave_groups(s, fault, e);
        link = fault->code;
    }
    if (code == ERR_OK && link == ERR_OK) {
        mqtt_broker_leave(s->broker);
    }
    mqtt_broker_close(s->broker);
    s->broker = NULL;
    s->metrics.values[MQTT_BROKER_UP] = 0;
    /* Reset the backoff only after a long-lived connection. Two subscribers with the same client id
     * disconnect each other, and must slow down. */
    s->pause_ms = io_posix_now_ms() - begun_ms > PAUSE_MAX_MS ? 0 : s->pause_ms;
    fault->code = link;
    return code;
}

/* Stores messages and reconnects until a signal or a permanent error. The broker keeps
 * unacknowledged messages. */
static enum err_code subscribe(struct subscriber *s, struct err *e)
{
    const char *url = flag_text(s->config.flags, "broker");
    enum err_code code = mqtt_batch_check_routes(s->batch, e);
    while (code == ERR_OK && interrupted == 0) {
        struct err fault = {0};
        code = serve(s, &fault, e);
        if (code != ERR_OK || fault.code == ERR_OK || interrupted != 0) {
            break;
        }
        if (fault.code != ERR_UNAVAILABLE) {
            return err_set(e, ERR_STATE, "%s: %s", url, fault.text);
        }
        if (may_warn(s, WARNING_BROKER)) {
            log_warn(&s->log, "mqtt", "mqtt-broker-down", "broker=%s reason=\"%s\"", url,
                     fault.text);
        }
        s->pause_ms = backoff_next(PAUSE_FIRST_MS, PAUSE_MAX_MS, s->pause_ms);
        pause_for(s, s->pause_ms);
    }
    return code == ERR_CANCELLED ? ERR_OK : code;
}

/* --- the command --- */

static enum err_code read_config(struct subscriber *s, struct err *e)
{
    const char *path = flag_text(s->cli->flags, "config");
    struct buf text = {0};
    enum err_code code =
        path == NULL ? ERR_OK : io_read_file(io_posix(), path, MQTT_CONFIG_SIZE_MAX, &text, e);
    struct bytes file = buf_bytes(&text);
    code = code != ERR_OK ? err_wrap(e, "--config")
                          : mqtt_config_init(&s->config, s->cli->flags, s->cli->environment,
                                             path == NULL ? NULL : &file, e);
    buf_deinit(&text);
    return code;
}

/* Returns --client-id, or a default derived from the host and the configuration. Symbolic links are
 * not resolved, because a deployment may point one at each new version of the file. */
static const char *choose_client_id(struct subscriber *s)
{
    const char *path = flag_text(s->config.flags, "config");
    char host[HOST_NAME_MAX + 1] = "";
    char folder[PATH_MAX];
    char full[2 * PATH_MAX];
    (void)gethostname(host, sizeof host - 1);
    if (path != NULL && path[0] != '/' && getcwd(folder, sizeof folder) != NULL) {
        (void)snprintf(full, sizeof full, "%s/%s", strcmp(folder, "/") == 0 ? "" : folder,
                       path + (strncmp(path, "./", 2) == 0 ? 2 : 0));
        path = full;
    }
    mqtt_config_default_id(&s->config, host, path, s->default_id);
    const char *given = flag_text(s->config.flags, "client-id");
    return given != NULL ? given : s->default_id;
}

static enum err_code prepare(struct subscriber *s, struct err *e)
{
    const struct flag_set *f = s->config.flags;
    const char *address = flag_text(f, "listen-metrics");
    s->log = (struct log){.level = flag_switch(f, "quiet") ? LOG_WARN : LOG_INFO,
                          .wall_us = log_time,
                          .write = log_write_stderr};
    s->connection = (struct mqtt_broker_options){
        .config = &s->config,
        .client_id = choose_client_id(s),
        .uses_version_5 = strcmp(flag_text(f, "mqtt-version"), "3.1.1") != 0,
        .log = &s->log,
        .take = take,
        .owner = s};
    s->batch = mqtt_batch_open(
        &(struct mqtt_batch_options){&s->config, &s->metrics, &s->log, call, reject, s});
    s->cli->timeout_ms = flag_uint(f, "timeout");
    if (mqtt_broker_load("libmosquitto.so.1", e) != ERR_OK ||
        cli_open_cluster(s->cli, e) != ERR_OK) {
        return e->code;
    }
    if (mqtt_rejects_init(&s->rejects, flag_text(f, "rejects"),
                          flag_uint(f, "rejects-mib") * LIMIT_MIB, e) != ERR_OK) {
        return err_wrap(e, "--rejects");
    }
    if (address != NULL &&
        mqtt_metrics_serve(&s->metrics, address, &s->metrics_server, e) != ERR_OK) {
        return err_wrap(e, "--listen-metrics");
    }
    return ERR_OK;
}

/* The first signal ends the command after the current batch, and the second at once. */
static enum err_code run_until_signal(struct subscriber *s, struct err *e)
{
    struct sigaction stop = {.sa_handler = on_signal, .sa_flags = (int)SA_RESETHAND};
    struct sigaction before[2];
    interrupted = 0;
    (void)sigaction(SIGINT, &stop, &before[0]);
    (void)sigaction(SIGTERM, &stop, &before[1]);
    warn_of_patterns(s);
    enum err_code code = subscribe(s, e);
    warn_of_group(s);
    (void)sigaction(SIGINT, &before[0], NULL);
    (void)sigaction(SIGTERM, &before[1], NULL);
    if (code == ERR_OK) {
        log_info(&s->log, "mqtt", "mqtt-stopped", "stored=%" PRIu64 " rejected=%" PRIu64,
                 (uint64_t)s->metrics.values[MQTT_STORED],
                 (uint64_t)s->metrics.values[MQTT_REJECTED]);
    }
    return code;
}

static enum cli_exit run_mqtt(struct cli *cli)
{
    struct subscriber s = {.cli = cli};
    const struct flag_set *given = cli->flags;
    struct err e = {0};
    enum cli_exit exit = CLI_OK;
    enum err_code code = read_config(&s, &e);
    if (code != ERR_OK) {
        exit = code == ERR_INVALID ? cli_usage(cli, "%s", e.text) : cli_fail(cli, &e);
    } else {
        cli->flags = s.config.flags;
        exit = prepare(&s, &e) == ERR_OK && run_until_signal(&s, &e) == ERR_OK ? CLI_OK
                                                                               : cli_fail(cli, &e);
        cli->flags = given;
    }
    mqtt_metrics_close(s.metrics_server);
    mqtt_batch_close(s.batch);
    mqtt_config_deinit(&s.config);
    return exit;
}

struct cli_commands commands_of_mqtt(void)
{
    static struct cli_command command = {
        .path = "mqtt",
        .arguments = "",
        .summary = "store the messages of an MQTT broker",
        .details =
            "  Subscribes with QoS 1 and a persistent session, and runs until it is interrupted.\n"
            "  A message is acknowledged only after its rows are committed. The command waits out\n"
            "  failures of the broker and of the cluster. A message that cannot be stored goes to\n"
            "  the file --rejects.\n"
            "\n"
            "  tidemark mqtt --broker mqtt://HOST --topic 'site/{site}/{device}' --table "
            "iot.climate",
        .run = run_mqtt,
    };
    command.flags = mqtt_config_flags(&command.flag_count);
    return (struct cli_commands){&command, 1};
}
