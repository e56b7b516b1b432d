/* SPDX-License-Identifier: Apache-2.0 */
/* The MQTT connection, on a dynamically loaded libmosquitto. It drives reads and writes separately,
 * so that acknowledgements leave only after the messages are stored. */
#include "cli/mqtt/mqtt_broker.h"

#include <dlfcn.h>
#include <mosquitto.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

/* From Mosquitto 2.1 on, mosquitto.h includes these names, and their old header warns. */
#ifndef MQTT_PROTOCOL_H
#include <mqtt_protocol.h>
#endif

#include "base/check.h"
#include "base/mem.h"
#include "base/text/quote.h"
#include "cli/mqtt/mqtt_stale.h"
#include "io/io_posix.h"
#include "io/secret_file.h"

enum {
    KEEPALIVE_SECONDS = 60,
    CONNECT_MS = 10000,
    LEAVE_MS = 2000,
    STEP_MS = 100,
    QUIET_MS = 1000,        /* silence after which a shared subscription's queue counts as empty */
    STALE_PAUSE_MS = 10000, /* minimum interval between searches for a stale subscription */
};

#define FUNCTIONS(F)                                                                               \
    F(lib_init)                                                                                    \
    F(new)                                                                                         \
    F(destroy)                                                                                     \
    F(threaded_set)                                                                                \
    F(int_option)                                                                                  \
    F(username_pw_set)                                                                             \
    F(tls_set)                                                                                     \
    F(connect_bind_v5)                                                                             \
    F(disconnect)                                                                                  \
    F(subscribe_v5)                                                                                \
    F(socket)                                                                                      \
    F(want_write)                                                                                  \
    F(loop_read)                                                                                   \
    F(loop_write)                                                                                  \
    F(loop_misc)                                                                                   \
    F(connect_v5_callback_set)                                                                     \
    F(disconnect_callback_set)                                                                     \
    F(subscribe_callback_set)                                                                      \
    F(message_v5_callback_set)                                                                     \
    F(unsubscribe)                                                                                 \
    F(unsubscribe_callback_set)                                                                    \
    F(property_add_varint)                                                                         \
    F(property_read_varint)                                                                        \
    F(property_read_byte)                                                                          \
    F(property_read_int32)                                                                         \
    F(log_callback_set)                                                                            \
    F(property_add_int16)                                                                          \
    F(property_add_int32)                                                                          \
    F(property_free_all)                                                                           \
    F(strerror)                                                                                    \
    F(reason_string)                                                                               \
    F(connack_string)

/* NOLINTNEXTLINE(bugprone-macro-parentheses): it declares a member */
#define DECLARE(name) __typeof__(mosquitto_##name) *name;
#define LOCATE(name) {"mosquitto_" #name, (void *)&lib.name},

/* The function pointers of libmosquitto. mqtt_broker_load() sets them once. */
static struct {
    FUNCTIONS(DECLARE)
} lib;

struct mqtt_broker {
    struct mqtt_broker_options options;
    struct mosquitto *client;
    bool is_connected, has_resumed;
    int subscription_ids[MQTT_ROUTES_MAX]; /* SUBSCRIBE packet id of each route */
    size_t subscriptions_pending;
    uint64_t taken_count;
    bool has_identifiers; /* messages carry subscription identifiers */
    uint32_t identifiers[MQTT_ROUTES_MAX];
    struct mqtt_copies copies;
    struct buf stale_filters; /* filters to unsubscribe from at the next acknowledgement */
    uint64_t search_from_ms;
    size_t endings_pending; /* UNSUBSCRIBE requests not yet confirmed */
    bool is_leaving_groups;
    /* While leaving groups: when the broker last sent something for a group. */
    uint64_t group_heard_ms;
    struct err failure;             /* the first error that a callback has seen */
    char detail[ERR_TEXT_SIZE / 2]; /* what the library has logged while connecting */
};

enum err_code mqtt_broker_load(const char *library, struct err *e)
{
    const struct {
        const char *name;
        void *pointer;
    } functions[] = {FUNCTIONS(LOCATE)};
    void *handle = dlopen(library, RTLD_NOW);
    for (size_t i = 0; i < sizeof functions / sizeof functions[0]; i++) {
        void *address = handle != NULL ? dlsym(handle, functions[i].name) : NULL;
        if (address == NULL) {
            return err_set(e, ERR_UNSUPPORTED,
                           "cannot load libmosquitto: %s; install version 2.0 or later, on Debian "
                           "with 'apt install libmosquitto1'",
                           dlerror()); /* NOLINT(concurrency-mt-unsafe): there is one thread yet */
        }
        memcpy(functions[i].pointer, (const void *)&address, sizeof address);
    }
    return lib.lib_init() == MOSQ_ERR_SUCCESS
               ? ERR_OK
               : err_set(e, ERR_UNSUPPORTED, "cannot initialize libmosquitto");
}

/* --- callbacks --- */

static void read_grants(struct mqtt_broker *b, const mosquitto_property *properties)
{
    uint8_t has_identifiers = 1;
    uint32_t expiry_s = UINT32_MAX;
    (void)lib.property_read_byte(properties, MQTT_PROP_SUBSCRIPTION_ID_AVAILABLE, &has_identifiers,
                                 false);
    (void)lib.property_read_int32(properties, MQTT_PROP_SESSION_EXPIRY_INTERVAL, &expiry_s, false);
    b->has_identifiers = b->options.uses_version_5 && has_identifiers != 0;
    if (expiry_s != UINT32_MAX && !b->options.was_subscribed) {
        log_warn(b->options.log, "mqtt", "mqtt-session-limited",
                 "seconds=%u reason=\"a longer stop loses the queued messages\" "
                 "remedy=\"raise the broker's limit for the session expiry\"",
                 (unsigned)expiry_s);
    }
}

static void on_connect(struct mosquitto *client, void *self, int code, int flags,
                       const mosquitto_property *properties)
{
    (void)client;
    struct mqtt_broker *b = self;
    b->is_connected = code == 0;
    b->has_resumed = (flags & 1) != 0;
    enum err_code kind = ERR_PERMISSION;
    switch (code) {
    case CONNACK_ACCEPTED:
        read_grants(b, properties);
        return;
    case CONNACK_REFUSED_PROTOCOL_VERSION:
    case MQTT_RC_UNSUPPORTED_PROTOCOL_VERSION:
        kind = ERR_UNSUPPORTED;
        break;
    case CONNACK_REFUSED_SERVER_UNAVAILABLE:
    case MQTT_RC_UNSPECIFIED:
    case MQTT_RC_SERVER_UNAVAILABLE:
    case MQTT_RC_SERVER_BUSY:
    case MQTT_RC_QUOTA_EXCEEDED:
    case MQTT_RC_CONNECTION_RATE_EXCEEDED:
        kind = ERR_UNAVAILABLE;
        break;
    default:
        break;
    }
    (void)err_set(&b->failure, kind, "the broker refuses the connection (%s)%s",
                  code < MQTT_RC_UNSPECIFIED ? lib.connack_string(code) : lib.reason_string(code),
                  kind == ERR_PERMISSION
                      ? "; check --broker-user, --broker-password-file and --client-id"
                      : "");
}

/* 'code' is the broker's reason code, or a libmosquitto error. The latter is ignored here, because
 * the library call returns it too. */
static void on_disconnect(struct mosquitto *client, void *self, int code)
{
    (void)client;
    struct mqtt_broker *b = self;
    if (code >= MQTT_RC_UNSPECIFIED && b->failure.code == ERR_OK) {
        (void)err_set(&b->failure, ERR_UNAVAILABLE, "the broker has disconnected: %s",
                      lib.reason_string(code));
    }
}

static void on_subscribe(struct mosquitto *client, void *self, int id, int count,
                         const int *granted)
{
    (void)client;
    struct mqtt_broker *b = self;
    const struct mqtt_config *config = b->options.config;
    for (size_t i = 0; i < config->route_count && count > 0; i++) {
        if (b->subscription_ids[i] != id) {
            continue;
        }
        const char *filter = config->routes[i].pattern.filter;
        b->subscription_ids[i] = -1;
        if (granted[0] >= MQTT_RC_UNSPECIFIED) {
            (void)err_set(
                &b->failure, ERR_PERMISSION,
                "the broker refuses the subscription to '%s' (%s); check its access rules", filter,
                lib.reason_string(granted[0]));
            return;
        }
        b->subscriptions_pending--;
        if (granted[0] == 0) {
            log_warn(b->options.log, "mqtt", "mqtt-qos-lowered", "topic=\"%s\"", filter);
        }
    }
}

static void on_unsubscribe(struct mosquitto *client, void *self, int id)
{
    (void)client;
    (void)id;
    struct mqtt_broker *b = self;
    b->endings_pending -= b->endings_pending > 0 ? 1 : 0;
    b->group_heard_ms = io_posix_now_ms();
}

static void check_subscription(struct mqtt_broker *b, struct bytes topic, uint32_t id)
{
    for (size_t i = 0; i < b->options.config->route_count; i++) {
        if (b->identifiers[i] == id) {
            return;
        }
    }
    if (io_posix_now_ms() < b->search_from_ms || b->stale_filters.size > 0 ||
        topic.size > MQTT_TOPIC_SIZE_MAX) {
        return;
    }
    b->search_from_ms = io_posix_now_ms() + STALE_PAUSE_MS;
    mqtt_stale_put_filters(b->options.config, topic, id, &b->stale_filters);
    struct buf text = {0};
    quote_put_logged(&text, topic);
    log_warn(b->options.log, "mqtt", "mqtt-stale-subscription", "topic=\"%.*s\" remedy=\"%s\"",
             (int)text.size, (const char *)text.data,
             b->stale_filters.size > 0 ? "it is being ended; if this goes on, remove the session"
                                       : "remove the session on the broker");
    buf_deinit(&text);
}

static void check_origin(struct mqtt_broker *b, struct mqtt_message *m,
                         const mosquitto_property *properties)
{
    uint32_t id = 0;
    struct topic_tags tags;
    (void)lib.property_read_varint(properties, MQTT_PROP_SUBSCRIPTION_IDENTIFIER, &id, false);
    m->is_copy = mqtt_stale_is_copy(&b->copies, m->topic, m->payload, id);
    /* A single message without an identifier may be from a subscription that is still configured. */
    if (id != 0 || m->is_copy || mqtt_config_route(b->options.config, m->topic, &tags) == NULL) {
        check_subscription(b, m->topic, b->copies.ids[0]);
        check_subscription(b, m->topic, id);
    }
}

static void on_message(struct mosquitto *client, void *self, const struct mosquitto_message *m,
                       const mosquitto_property *properties)
{
    (void)client;
    struct mqtt_broker *b = self;
    b->taken_count++;
    struct mqtt_message message = {
        .topic = bytes_str(m->topic),
        .payload = m->payloadlen > 0 ? bytes_of(m->payload, (size_t)m->payloadlen) : bytes_str(""),
        .is_retained = m->retain};
    if (b->has_identifiers && b->has_resumed && !m->retain) {
        check_origin(b, &message, properties);
    }
    if (b->is_leaving_groups) {
        struct topic_tags tags;
        const struct mqtt_route *route = mqtt_config_route(b->options.config, message.topic, &tags);
        if (route != NULL && route->pattern.share_size > 0) {
            b->group_heard_ms = io_posix_now_ms();
        }
    }
    b->options.take(b->options.owner, &message);
}

/* Keeps the library's first error message, which is the only source of the reason for a TLS
 * failure. */
static void on_log(struct mosquitto *client, void *self, int level, const char *text)
{
    (void)client;
    struct mqtt_broker *b = self;
    if (level == MOSQ_LOG_ERR && b->detail[0] == '\0') {
        (void)snprintf(b->detail, sizeof b->detail, " (%s)", text);
    }
}

/* --- the socket --- */

/* Converts a libmosquitto status to an error. Call it directly after the library call, because the
 * text for MOSQ_ERR_ERRNO depends on errno. */
static enum err_code check(struct mqtt_broker *b, int status, struct err *e)
{
    if (b->failure.code != ERR_OK) {
        *e = b->failure;
        return e->code;
    }
    if (status == MOSQ_ERR_SUCCESS && lib.socket(b->client) < 0) {
        status = MOSQ_ERR_CONN_LOST;
    }
    return status == MOSQ_ERR_SUCCESS
               ? ERR_OK
               : err_set(e, ERR_UNAVAILABLE, "%s%s", lib.strerror(status), b->detail);
}

static bool await(int fd, short events, int timeout_ms)
{
    struct pollfd p = {.fd = fd, .events = events};
    return poll(&p, 1, timeout_ms) > 0;
}

static void set_tcp_option(int fd, int option, int value)
{
    (void)setsockopt(fd, IPPROTO_TCP, option, &value, sizeof value);
}

/* Writes the queued packets. The library writes each acknowledgement separately, so TCP_CORK joins
 * them into few segments. */
static enum err_code flush(struct mqtt_broker *b, struct err *e)
{
    int fd = lib.socket(b->client);
    set_tcp_option(fd, TCP_CORK, 1);
    enum err_code code = check(b, lib.loop_write(b->client, 1), e);
    if (code == ERR_OK) {
        set_tcp_option(fd, TCP_CORK, 0);
    }
    return code;
}

/* --- connecting --- */

static enum err_code set_login(struct mqtt_broker *b, struct err *e)
{
    const struct flag_set *f = b->options.config->flags;
    const char *path = flag_text(f, "broker-password-file");
    char password[SECRET_FILE_SIZE_MAX + 1];
    if (path != NULL && secret_file_read(io_posix(), path, password, e) != ERR_OK) {
        return err_wrap(e, "--broker-password-file");
    }
    int status =
        lib.username_pw_set(b->client, flag_text(f, "broker-user"), path == NULL ? NULL : password);
    return status == MOSQ_ERR_SUCCESS
               ? ERR_OK
               : err_set(e, ERR_INVALID, "--broker-user: %s", lib.strerror(status));
}

/* Without this callback, OpenSSL would ask the terminal for the password of an encrypted key. */
/* NOLINTNEXTLINE(readability-non-const-parameter): libmosquitto gives the type */
static int give_no_password(char *dst, int size, int is_writing, void *client)
{
    (void)dst;
    (void)size;
    (void)is_writing;
    (void)client;
    return 0;
}

static enum err_code set_tls(struct mqtt_broker *b, struct err *e)
{
    static const char *const names[] = {"broker-ca-file", "broker-cert-file", "broker-key-file"};
    const char *paths[3];
    for (size_t i = 0; i < 3; i++) {
        paths[i] = flag_text(b->options.config->flags, names[i]);
        /* Test each file here, because the library would not say which one is unreadable. */
        struct file *file = NULL;
        if (paths[i] != NULL && io_open(io_posix(), paths[i], IO_READ, &file, e) != ERR_OK) {
            return err_wrap(e, "--%s", names[i]);
        }
        file_close(file);
    }
    /* The library requires a CA file or directory even when it uses the system's certificates. */
    int status = lib.tls_set(b->client, paths[0], paths[0] == NULL ? "/etc/ssl/certs" : NULL,
                             paths[1], paths[2], give_no_password);
    if (status == MOSQ_ERR_SUCCESS && paths[0] == NULL) {
        status = lib.int_option(b->client, MOSQ_OPT_TLS_USE_OS_CERTS, 1);
    }
    return status == MOSQ_ERR_SUCCESS
               ? ERR_OK
               : err_set(e, ERR_INVALID, "cannot set up TLS: %s", lib.strerror(status));
}

static enum err_code configure(struct mqtt_broker *b, struct err *e)
{
    b->client = lib.new(b->options.client_id, false /* clean_session */, b);
    if (b->client == NULL) {
        return err_set(e, ERR_INVALID, "--client-id must be UTF-8 without control characters");
    }
    int status = lib.threaded_set(b->client, true);
    CHECK(status == MOSQ_ERR_SUCCESS);
    status = lib.int_option(b->client, MOSQ_OPT_PROTOCOL_VERSION,
                            b->options.uses_version_5 ? MQTT_PROTOCOL_V5 : MQTT_PROTOCOL_V311);
    CHECK(status == MOSQ_ERR_SUCCESS);
    (void)lib.int_option(b->client, MOSQ_OPT_TCP_NODELAY, 1);
    lib.connect_v5_callback_set(b->client, on_connect);
    lib.disconnect_callback_set(b->client, on_disconnect);
    lib.subscribe_callback_set(b->client, on_subscribe);
    lib.unsubscribe_callback_set(b->client, on_unsubscribe);
    lib.message_v5_callback_set(b->client, on_message);
    lib.log_callback_set(b->client, on_log);
    enum err_code code = set_login(b, e);
    return code == ERR_OK && b->options.config->uses_tls ? set_tls(b, e) : code;
}

/* Connects without announcing a maximum packet size, because the broker would silently drop larger
 * messages. */
static enum err_code dial(struct mqtt_broker *b, struct err *e)
{
    mosquitto_property *properties = NULL;
    if (b->options.uses_version_5) {
        int status = lib.property_add_int32(&properties, MQTT_PROP_SESSION_EXPIRY_INTERVAL,
                                            UINT32_MAX /* never */);
        status |=
            lib.property_add_int16(&properties, MQTT_PROP_RECEIVE_MAXIMUM, MQTT_IN_FLIGHT_MAX);
        CHECK(status == MOSQ_ERR_SUCCESS);
    }
    const struct net_address *a = &b->options.config->broker;
    enum err_code code = check(
        b, lib.connect_bind_v5(b->client, a->host, a->port, KEEPALIVE_SECONDS, NULL, properties),
        e);
    lib.property_free_all(&properties);
    return code;
}

static enum err_code await_connection(struct mqtt_broker *b, struct err *e)
{
    uint64_t deadline_ms = io_posix_now_ms() + CONNECT_MS;
    enum err_code code = ERR_OK;
    while (code == ERR_OK && !b->is_connected) {
        if (io_posix_now_ms() >= deadline_ms) {
            return err_set(e, ERR_UNAVAILABLE, "no response within %d ms%s", CONNECT_MS, b->detail);
        }
        if (lib.want_write(b->client)) {
            code = flush(b, e);
        }
        if (code == ERR_OK) {
            (void)await(lib.socket(b->client), POLLIN, STEP_MS);
            code = check(b, lib.loop_read(b->client, 1), e);
        }
    }
    /* Remove the log callback, or the library would format a log line for each message. */
    lib.log_callback_set(b->client, NULL);
    if (code == ERR_UNAVAILABLE && b->options.uses_version_5 && b->failure.code == ERR_OK &&
        b->detail[0] == '\0') {
        return err_wrap(e, "the broker has not answered MQTT 5; if it lacks that version, use "
                           "--mqtt-version 3.1.1");
    }
    return code;
}

static enum err_code subscribe(struct mqtt_broker *b, struct err *e)
{
    const struct mqtt_config *config = b->options.config;
    enum err_code code = ERR_OK;
    for (size_t i = 0; code == ERR_OK && i < config->route_count; i++) {
        int options = b->options.uses_version_5 ? MQTT_SUB_OPT_SEND_RETAIN_NEW : 0;
        mosquitto_property *properties = NULL;
        if (b->has_identifiers) {
            int status = lib.property_add_varint(&properties, MQTT_PROP_SUBSCRIPTION_IDENTIFIER,
                                                 b->identifiers[i]);
            CHECK(status == MOSQ_ERR_SUCCESS);
        }
        code = check(b,
                     lib.subscribe_v5(b->client, &b->subscription_ids[i],
                                      config->routes[i].pattern.filter, 1, options, properties),
                     e);
        lib.property_free_all(&properties);
        b->subscriptions_pending++;
    }
    return code;
}

enum err_code mqtt_broker_open(const struct mqtt_broker_options *options, struct mqtt_broker **out,
                               struct err *e)
{
    struct mqtt_broker *b = mem_zalloc(sizeof *b);
    b->options = *options;
    for (size_t i = 0; i < options->config->route_count; i++) {
        b->identifiers[i] = mqtt_stale_id_of(options->config->routes[i].pattern.filter);
    }
    enum err_code code = configure(b, e);
    if (code == ERR_OK) {
        code = dial(b, e);
    }
    if (code == ERR_OK) {
        code = await_connection(b, e);
    }
    /* Do not resubscribe in a resumed session: with MQTT 3.1.1 that redelivers the retained
     * messages. */
    if (code == ERR_OK && !(b->has_resumed && options->was_subscribed)) {
        code = subscribe(b, e);
    }
    if (code != ERR_OK) {
        mqtt_broker_close(b);
        return code;
    }
    *out = b;
    return ERR_OK;
}

bool mqtt_broker_has_resumed(const struct mqtt_broker *b)
{
    return b->has_resumed;
}

bool mqtt_broker_is_subscribed(const struct mqtt_broker *b)
{
    return b->subscriptions_pending == 0;
}

/* --- messages --- */

enum err_code mqtt_broker_receive(struct mqtt_broker *b, int timeout_ms, bool *has_taken,
                                  struct err *e)
{
    /* Read before polling, because TLS may have buffered data that poll() does not see. */
    uint64_t before = b->taken_count;
    enum err_code code = check(b, lib.loop_read(b->client, 1), e);
    if (code == ERR_OK && b->taken_count == before) {
        /* A broker with Nagle's algorithm holds its next messages until TCP has acknowledged. */
        set_tcp_option(lib.socket(b->client), TCP_QUICKACK, 1);
        if (await(lib.socket(b->client), POLLIN, timeout_ms)) {
            code = check(b, lib.loop_read(b->client, 1), e);
        } else if (timeout_ms >= STEP_MS && b->copies.count == 1 && b->copies.ids[0] == 0) {
            /* Forget the last message, since a duplicate would have arrived by now. Its
             * subscription may just have got an identifier, so an equal later message would look
             * like a duplicate. */
            b->copies.count = 0;
        }
    }
    *has_taken = b->taken_count > before;
    return code;
}

static enum err_code unsubscribe(struct mqtt_broker *b, const char *filter, struct err *e)
{
    b->endings_pending++;
    return check(b, lib.unsubscribe(b->client, NULL, filter), e);
}

/* Unsubscribes from stale filters, but only after the broker has accepted all current
 * subscriptions. */
static enum err_code end_stale_subscriptions(struct mqtt_broker *b, struct err *e)
{
    if (!mqtt_broker_is_subscribed(b)) {
        return ERR_OK;
    }
    enum err_code code = ERR_OK;
    for (size_t at = 0; code == ERR_OK && at < b->stale_filters.size;) {
        const char *filter = (const char *)b->stale_filters.data + at;
        code = unsubscribe(b, filter, e);
        at += strlen(filter) + 1;
    }
    buf_reset(&b->stale_filters);
    return code;
}

enum err_code mqtt_broker_leave_groups(struct mqtt_broker *b, struct err *e)
{
    const struct mqtt_config *config = b->options.config;
    enum err_code code = ERR_OK;
    b->is_leaving_groups = true;
    b->group_heard_ms = io_posix_now_ms();
    for (size_t i = 0; code == ERR_OK && i < config->route_count; i++) {
        if (config->routes[i].pattern.share_size > 0) {
            code = unsubscribe(b, config->routes[i].pattern.filter, e);
        }
    }
    return code;
}

bool mqtt_broker_has_left_groups(const struct mqtt_broker *b)
{
    return b->is_leaving_groups && b->endings_pending == 0 &&
           io_posix_now_ms() - b->group_heard_ms >= QUIET_MS;
}

enum err_code mqtt_broker_acknowledge(struct mqtt_broker *b, struct err *e)
{
    if (b->is_leaving_groups && b->endings_pending > 0 &&
        io_posix_now_ms() - b->group_heard_ms > CONNECT_MS) {
        return err_set(e, ERR_UNAVAILABLE, "no response within %d ms", CONNECT_MS);
    }
    enum err_code code = end_stale_subscriptions(b, e);
    if (code == ERR_OK) {
        code = check(b, lib.loop_misc(b->client), e);
    }
    uint64_t deadline_ms = io_posix_now_ms() + CONNECT_MS;
    while (code == ERR_OK && lib.want_write(b->client)) {
        if (io_posix_now_ms() >= deadline_ms) {
            return err_set(e, ERR_UNAVAILABLE, "the broker has read nothing for %d ms", CONNECT_MS);
        }
        code = await(lib.socket(b->client), POLLOUT, STEP_MS) ? flush(b, e) : ERR_OK;
    }
    return code;
}

/* A close with unread input would reset the connection, and the broker could miss acknowledgements.
 * The copy of the socket keeps it open until the broker has closed its side. */
void mqtt_broker_leave(struct mqtt_broker *b)
{
    struct err e;
    int fd = mqtt_broker_acknowledge(b, &e) == ERR_OK ? dup(lib.socket(b->client)) : -1;
    if (fd < 0) {
        return;
    }
    (void)lib.disconnect(b->client);
    (void)lib.loop_write(b->client, 1);
    uint64_t deadline_ms = io_posix_now_ms() + LEAVE_MS;
    char unread[4096];
    while (io_posix_now_ms() < deadline_ms) {
        if (await(fd, POLLIN, STEP_MS) && read(fd, unread, sizeof unread) <= 0) {
            break;
        }
    }
    (void)close(fd);
}

void mqtt_broker_close(struct mqtt_broker *b)
{
    if (b != NULL) {
        lib.destroy(b->client);
        buf_deinit(&b->stale_filters);
        mem_free(b);
    }
}
