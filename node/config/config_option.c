/* SPDX-License-Identifier: Apache-2.0 */
/* The option table, and the parsing and printing of each kind of value. */
#include "node/config/config_option.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/suggestion.h"
#include "base/text/ascii.h"
#include "base/text/digits.h"
#include "base/text/duration.h"
#include "proto/cluster_version.h"
#include "rpc/net_address.h"

enum {
    SECOND_MS = 1000,
    MINUTE_MS = 60 * SECOND_MS,
    HOUR_MS = 60 * MINUTE_MS,
    /* Leaves space for the names of files in the directory. */
    DATA_DIR_SIZE_MAX = IO_PATH_MAX - 128,
};

static const char *const log_levels[] = {
    [LOG_DEBUG] = "debug", [LOG_INFO] = "info", [LOG_WARN] = "warn", [LOG_ERROR] = "error", NULL,
};

static const char *const log_formats[] = {
    [CONFIG_LOG_TEXT] = "text",
    [CONFIG_LOG_JSON] = "json",
    NULL,
};

static const char *const tls_modes[] = {
    [CONFIG_TLS_REQUIRE] = "require",
    [CONFIG_TLS_OPTIONAL] = "optional",
    NULL,
};

static const char *const switch_states[] = {
    [CONFIG_ON] = "on",
    [CONFIG_OFF] = "off",
    NULL,
};

#define FIELD(field) offsetof(struct config, field), sizeof((struct config *)0)->field

/* The options, in the order in which --help lists them. */
static const struct config_option options[] = {
    {"data-dir", OPTION_TEXT, FIELD(data_dir), .fallback = "tidemark-data", .value_help = "DIR",
     .help = "the data directory; it is created if it is missing", .heading = "Common options"},
    {"listen-sql", OPTION_LISTEN, FIELD(listen_sql), .fallback = "127.0.0.1:26257",
     .help = "the address for psql and PostgreSQL drivers; off also disables 'tidemark sql' and "
             "all queries over HTTP; if the default address is in use, the node does not listen "
             "on it"},
    {"listen-http", OPTION_LISTEN, FIELD(listen_http), .fallback = "127.0.0.1:8080",
     .help = "the address for HTTP (writes, queries, metrics and probes), or off; if the default "
             "address is in use, the node runs without HTTP"},
    {"listen-client", OPTION_ADDRESS, FIELD(listen_client), .fallback = "127.0.0.1:7070",
     .help = "the address for gRPC clients, such as the tidemark command"},
    {"memory", OPTION_SIZE, FIELD(memory_size), .min = 64 * LIMIT_MIB,
     .max = (uint64_t)LIMIT_MIB * LIMIT_MIB * 64, .fallback_help = "that of the machine or cgroup",
     .help = "the memory budget, which sizes the node's limits and caches"},
    {"memory-percent", OPTION_NUMBER, FIELD(memory_percent), .min = 1, .max = 100,
     .fallback = "100",
     .help =
         "without --memory, the memory budget is at most this percentage of the machine's memory"},
    {"wal-level", OPTION_CHOICE, FIELD(wal_level), .choices = wal_level_names, .fallback = "sync",
     .help =
         "the initial WAL level of a standalone node, which decides how durable an "
         "acknowledged write is (byrl commits through the Raft log); the setting "
         "ts.wal.wal_level changes it later; a node whose level is less durable does not start"},
    {"name", OPTION_NAME, FIELD(name), .fallback_help = "from advertise-peer",
     .help = "the name of this node; without this option, a member retains its current name",
     .heading = "Cluster"},
    {"peers", OPTION_PEERS, FIELD(peers), .fallback_help = "none: a standalone node",
     .help = "the peer addresses of all nodes of the cluster, including this one; give every node "
             "the same list"},
    {"listen-peer", OPTION_ADDRESS, FIELD(listen_peer), .fallback = "127.0.0.1:7071",
     .help = "the address for connections from other nodes"},
    {"advertise-peer", OPTION_ADDRESS, FIELD(advertise_peer), .fallback_help = "listen-peer",
     .help =
         "the address at which other nodes reach listen-peer, spelled as in their option --peers"},
    {"advertise-client", OPTION_ADDRESS, FIELD(advertise_client), .fallback_help = "listen-client",
     .help = "the address at which clients reach listen-client"},
    {"certs-dir", OPTION_TEXT, FIELD(certs_dir), .fallback_help = "none: no TLS",
     .value_help = "DIR",
     .help = "turns on TLS for all ports, with ca.crt and node.crt and node.key (or tls.crt and "
             "tls.key) in this directory; a standalone node needs only an ordinary server "
             "certificate and its key; changed files are reloaded",
     .heading = "Security"},
    {"admin-password-file", OPTION_TEXT, FIELD(admin_password_file), .fallback_help = "none",
     .value_help = "FILE",
     .help = "if the cluster has no users, create the user admin with the password in this file "
             "before any client is served"},
    {"generated-password-file", OPTION_TEXT, FIELD(generated_password_file),
     .fallback_help = "none", .value_help = "FILE",
     .help = "like admin-password-file, but a standalone node with a new data directory writes a "
             "random password to this file; ignored with peers, admin-password-file or insecure"},
    {"insecure", OPTION_SWITCH, FIELD(insecure), .fallback = "false",
     .help = "serve clients beyond loopback although the cluster has no users, and admit peers "
             "without a certificate from anywhere, although it may have users"},
    {"reset-admin-password", OPTION_SWITCH, FIELD(reset_admin_password), .fallback = "false",
     .help = "give the user admin the password in admin-password-file and all privileges, even if "
             "the cluster has users",
     .flag_only = true},
    {"server-certs-dir", OPTION_TEXT, FIELD(server_certs_dir), .fallback_help = "none",
     .value_help = "DIR",
     .help =
         "with certs-dir, a separate certificate for the SQL, gRPC and HTTP ports, from any "
         "CA: tls.crt and tls.key, server.crt and server.key, or fullchain.pem and privkey.pem"},
    {"tls-mode", OPTION_CHOICE, FIELD(tls_mode), .choices = tls_modes, .fallback = "require",
     .help = "with certs-dir, whether clients and peers must use TLS; optional is for the time "
             "in which a running cluster moves to TLS"},
    {"http-hosts", OPTION_HOSTS, FIELD(http_hosts), .fallback_help = "none",
     .help = "the host names under which browsers may reach the node while the cluster has no "
             "users, besides IP addresses, localhost and the advertised hosts"},
    {"console", OPTION_CHOICE, FIELD(console), .choices = switch_states, .fallback = "on",
     .help = "whether listen-http serves the web console and queries in SQL, InfluxQL and PromQL"},
    {"metrics-without-login", OPTION_SWITCH, FIELD(metrics_without_login), .fallback = "false",
     .help = "serve /metrics to anyone, even if the cluster has users"},
    {"log-level", OPTION_CHOICE, FIELD(log_level), .choices = log_levels, .fallback = "info",
     .help = "the lowest level of log lines to print", .heading = "Logging and alerts"},
    {"log-format", OPTION_CHOICE, FIELD(log_format), .choices = log_formats, .fallback = "text",
     .help = "the format of the log on standard error"},
    {"alertmanager", OPTION_RECEIVERS, FIELD(alertmanagers), .fallback_help = "none",
     .help = "an Alertmanager that receives alerts, as NAME=URL; repeat the flag for more "
             "receivers, or to give one name several URLs"},
    {"webhook", OPTION_RECEIVERS, FIELD(webhooks), .fallback_help = "none",
     .help = "a webhook that receives alerts as JSON, as NAME=URL; repeat the flag for more "
             "receivers, or to give one name several URLs"},
    {"notify-health", OPTION_RECEIVERS, FIELD(receivers.health), .fallback_help = "none",
     .value_help = "NAME,...",
     .help = "the names of the receivers that get alerts about the cluster's health"},
    {"notify-ca-file", OPTION_TEXT, FIELD(receivers.ca_file), .fallback_help = "the system's",
     .value_help = "FILE", .help = "the CA certificates that verify receivers"},
    {"notify-token-file", OPTION_RECEIVERS, FIELD(receivers.files[RECEIVER_TOKEN]),
     .fallback_help = "none", .value_help = "NAME=FILE,...",
     .help = "the bearer token that the node sends to a receiver, as NAME=FILE"},
    {"notify-cert-file", OPTION_RECEIVERS, FIELD(receivers.files[RECEIVER_CERT]),
     .fallback_help = "none", .value_help = "NAME=FILE,...",
     .help = "the client certificate that the node presents to a receiver, as NAME=FILE"},
    {"notify-key-file", OPTION_RECEIVERS, FIELD(receivers.files[RECEIVER_KEY]),
     .fallback_help = "none", .value_help = "NAME=FILE,...", .help = "the key of that certificate"},
    {"backup-dirs", OPTION_TEXT, FIELD(backup_dirs), .fallback_help = "none",
     .value_help = "DIR,...",
     .help = "the directories from which the SQL statement RESTORE may read backups, besides "
             "external-dir",
     .heading = "Backups and exports"},
    {"external-dir", OPTION_TEXT, FIELD(external_dir), .fallback_help = "extern in data-dir",
     .value_help = "DIR",
     .help = "the only directory in which the SQL statements EXPORT and IMPORT write and read "
             "files, or off"},
    {"archive-dir", OPTION_TEXT, FIELD(archive_dir), .fallback_help = "none", .value_help = "DIR",
     .help = "where this node stores archive files while it is the leader and archive_mode is on: "
             "a directory, or s3://bucket/prefix"},
    {"allow-archive-command", OPTION_SWITCH, FIELD(allow_archive_command), .fallback = "false",
     .help = "run the setting archive_command in a shell; whoever can change settings can then "
             "run any command as the node's user"},
    {"object-store", OPTION_TEXT, FIELD(object_store), .fallback_help = "none", .value_help = "URL",
     .help = "where data files older than the setting ts.tier.cold_after are stored, as "
             "s3://bucket/prefix; give every node the same URL",
     .heading = "Buckets"},
    {"object-cache-size", OPTION_SIZE, FIELD(object_cache_size),
     .max = (uint64_t)LIMIT_MIB * LIMIT_MIB * 64, .fallback = "4GiB",
     .help =
         "the disk space for data that was read from object-store; 0 turns this disk cache off"},
    {"allow-buckets", OPTION_TEXT, FIELD(allow_buckets), .fallback_help = "none",
     .value_help = "URL,...",
     .help = "the only places in which EXPORT, IMPORT and RESTORE may use a bucket, each as "
             "s3://bucket or "
             "s3://bucket/prefix"},
    {"object-credentials", OPTION_TEXT, FIELD(object_credentials),
     .fallback_help = "as the variables AWS_* say", .value_help = "FILE",
     .help = "the credentials for buckets, in AWS's format; changes of the file need no restart"},
    {"instance-role", OPTION_SWITCH, FIELD(instance_role), .fallback = "false",
     .help = "for buckets, use the role of this EC2 instance if there are no other credentials"},
    {"listen-thanos", OPTION_LISTEN, FIELD(listen_thanos), .fallback = "off",
     .help = "the address for Thanos Query, or off", .heading = "Thanos"},
    {"thanos-database", OPTION_TEXT, FIELD(thanos_database), .fallback_help = "none",
     .value_help = "NAME", .help = "the database of metrics that listen-thanos serves"},
    {"thanos-labels", OPTION_TEXT, FIELD(thanos_labels), .fallback_help = "none",
     .value_help = "NAME=VALUE,...",
     .help = "the external labels by which Thanos tells this cluster from others; give every node "
             "the same list"},
    {"message-size-max", OPTION_SIZE, FIELD(message_size_max), .min = 64 * LIMIT_KIB,
     .max = LIMIT_MESSAGE_SIZE_MAX, .fallback = "4MiB",
     .help = "the maximum size of a client's request", .heading = "Limits and recovery"},
    {"spill-size-max", OPTION_SIZE, FIELD(spill_size_max),
     .max = (uint64_t)LIMIT_MIB * LIMIT_MIB * 64, .fallback = "32GiB",
     .help = "the total disk space for sorts, groups and joins that exceed their memory; 0 turns "
             "spilling off"},
    {"drain-limit", OPTION_DURATION, FIELD(drain_limit_ms), .max = HOUR_MS, .fallback = "30s",
     .help = "how long a shutdown waits for open requests"},
    {"wal-segment-size", OPTION_SIZE, FIELD(wal_segment_size), .min = CONFIG_TEST_SEGMENT_SIZE_MIN,
     .max = LIMIT_SEGMENT_SIZE_MAX, .fallback = "16MiB",
     .help = "the size of one log segment, a power of two from 4MiB to 1GiB; fixed when the data "
             "directory is created"},
    {"recovery-mode", OPTION_CHOICE, FIELD(recovery_mode), .choices = wal_recovery_mode_names,
     .fallback_help = "the setting ts.wal.recovery_mode",
     .help = "how to recover a corrupt local WAL, for this start only"},
    {"upgrade-data", OPTION_SWITCH, FIELD(upgrade_data), .fallback = "false",
     .help = "convert a data directory from before cluster version 6, which the releases before "
             "0.6.0 then cannot open"},
    {"recovery-grace", OPTION_DURATION, FIELD(recovery_grace_ms), .max = 24 * (uint64_t)HOUR_MS,
     .forever = true, .fallback = "10s",
     .help = "after a power failure, how long the node refuses to vote while another voter has not "
             "reported how far its log reaches; or forever"},
    {"disk-timeout", OPTION_DURATION, FIELD(disk_timeout_ms), .min = 2000,
     .max = 24 * (uint64_t)HOUR_MS, .forever = true, .fallback = "5m",
     .help = "how long the node waits for a disk that makes no progress before it exits; or "
             "forever"},
    {"test-small-segments", OPTION_SWITCH, FIELD(test_small_segments), .fallback = "false",
     .help = "lets wal-segment-size go down to 64KiB", .hidden = true},
    {"test-sql-memory", OPTION_SIZE, FIELD(test_sql_memory), .min = LIMIT_MIB,
     .max = 1024 * LIMIT_MIB, .fallback_help = "by the memory of the machine",
     .help = "the memory of all SQL statements", .hidden = true},
    {"test-parallel", OPTION_SWITCH, FIELD(test_parallel), .fallback = "false",
     .help = "lets small queries use several threads too", .hidden = true},
    {"test-paged-keys", OPTION_SWITCH, FIELD(test_paged_keys), .fallback = "false",
     .help = "keeps small indexes on the disk too", .hidden = true},
    {"test-audit", OPTION_SWITCH, FIELD(test_audit), .fallback = "false",
     .help = "checks the whole state after each entry", .hidden = true},
    {"test-alert-speed", OPTION_NUMBER, FIELD(test_alert_speed), .min = 1, .max = 1000,
     .fallback_help = "1", .help = "divides the waiting times of health alerts", .hidden = true},
    {"test-claim-seconds", OPTION_NUMBER, FIELD(test_claim_seconds), .min = 1, .max = 3600,
     .fallback_help = "3600", .help = "the interval of the 24 claims before an object is deleted",
     .hidden = true},
    {"test-log-keep", OPTION_NUMBER, FIELD(test_log_keep), .min = 1, .max = 1000,
     .fallback_help = "1024", .help = "log entries that are kept below a checkpoint",
     .hidden = true},
    {"test-cluster-version", OPTION_NUMBER, FIELD(test_cluster_version), .min = CLUSTER_VERSION_MIN,
     .max = CLUSTER_VERSION_MAX, .fallback_help = "the highest",
     .help = "cluster version of a new cluster or standalone node", .hidden = true},
    {"until", OPTION_NUMBER, FIELD(until), .min = 1, .max = UINT64_MAX, .fallback_help = "all",
     .help = "the last entry that salvage takes", .hidden = true, .flag_only = true},
    {"config", OPTION_TEXT, FIELD(file), .fallback_help = "none", .value_help = "FILE",
     .help = "a TOML file that sets any of the options above", .flag_only = true,
     .heading = "Configuration file and help"},
    {"print-config", OPTION_SWITCH, FIELD(print_config), .fallback = "false",
     .help = "print every option with its value and source, and exit", .flag_only = true},
    {"version", OPTION_SWITCH, FIELD(version), .fallback = "false",
     .help = "print the version and exit", .flag_only = true},
    {"help", OPTION_SWITCH, FIELD(help), .fallback = "false", .help = "print this help and exit",
     .flag_only = true},
};

enum { OPTION_COUNT = sizeof options / sizeof options[0] };

_Static_assert((int)OPTION_COUNT <= (int)CONFIG_OPTIONS_MAX, "struct config has a source for each");
_Static_assert(sizeof(enum log_level) == sizeof(unsigned), "a choice is held as an unsigned");

const struct config_option *config_options(size_t *count)
{
    *count = OPTION_COUNT;
    return options;
}

size_t config_option_find(const char *name)
{
    size_t at = 0;
    while (at < OPTION_COUNT && strcmp(options[at].name, name) != 0) {
        at++;
    }
    return at;
}

void config_option_variable(const struct config_option *option, char dst[CONFIG_VARIABLE_SIZE])
{
    int size = snprintf(dst, CONFIG_VARIABLE_SIZE, "TIDEMARK_%s", option->name);
    CHECK(size > 0);
    CHECK(size < CONFIG_VARIABLE_SIZE);
    for (char *p = dst; *p != '\0'; p++) {
        *p = (char)(*p == '-' ? '_' : ascii_upper(*p));
    }
}

/* --- numbers with a unit --- */

struct unit {
    const char *name;
    uint64_t factor;
};

static const struct unit size_units[] = {{"GiB", UINT64_C(1024) * LIMIT_MIB},
                                         {"MiB", LIMIT_MIB},
                                         {"KiB", LIMIT_KIB},
                                         {"", 1},
                                         {NULL, 0}};
static const struct unit no_units[] = {{"", 1}, {NULL, 0}};

static const struct {
    const struct unit *units; /* NULL for a duration, whose units are in base/text/duration.h */
    const char *what;
} numbers[] = {
    [OPTION_SIZE] = {size_units, "size such as 16MiB (units: KiB, MiB, GiB)"},
    [OPTION_DURATION] = {NULL, "duration such as 30s (units: ms, s, m, h)"},
    [OPTION_NUMBER] = {no_units, "number"},
};

static bool parse_number(const char *text, const struct unit *units, uint64_t *out)
{
    if (units == NULL) {
        return duration_parse(text, (struct duration_rules){.ms_max = UINT64_MAX}, out);
    }
    uint64_t value = 0;
    struct bytes rest = bytes_str(text);
    bool good = digits_take(&rest, UINT64_MAX, &value);
    for (const struct unit *unit = units; good && unit->name != NULL; unit++) {
        if (bytes_equal(rest, bytes_str(unit->name)) && value <= UINT64_MAX / unit->factor) {
            *out = value * unit->factor;
            return true;
        }
    }
    return false;
}

/* Prints 'value' in the largest unit that divides it evenly. */
static void format_number(uint64_t value, const struct unit *units, struct buf *out)
{
    if (units == NULL) {
        char text[DURATION_TEXT_SIZE];
        buf_printf(out, "%s", duration_print(value, text));
        return;
    }
    const struct unit *unit = units;
    while (unit[1].name != NULL && (value == 0 || value % unit->factor != 0)) {
        unit++;
    }
    buf_printf(out, "%" PRIu64 "%s", value / unit->factor, unit->name);
}

static enum err_code set_number(const struct config_option *option, const char *text,
                                uint64_t *field, struct err *e)
{
    const struct unit *units = numbers[option->kind].units;
    uint64_t value = 0;
    if (!parse_number(text, units, &value)) {
        return err_set(e, ERR_INVALID, "'%.100s' is not a %s", text, numbers[option->kind].what);
    }
    if (value < option->min || value > option->max) {
        struct buf range = {0};
        format_number(option->min, units, &range);
        buf_printf(&range, " to ");
        format_number(option->max, units, &range);
        buf_put_u8(&range, 0);
        enum err_code code = err_set(e, ERR_INVALID, "%.100s is outside the range %s", text,
                                     (const char *)range.data);
        buf_deinit(&range);
        return code;
    }
    *field = value;
    return ERR_OK;
}

/* --- texts --- */

static bool is_name_char(char c)
{
    return ascii_is_alnum(c) || c == '.' || c == '_' || c == '-';
}

static enum err_code check_name(const char *text, struct err *e)
{
    bool good = text[0] != '-' && text[0] != '.';
    for (const char *p = text; *p != '\0'; p++) {
        good = good && is_name_char(*p);
    }
    return good ? ERR_OK
                : err_set(e, ERR_INVALID,
                          "'%.100s' is not a valid name: use letters, digits, '_', '-' and '.', "
                          "and do not begin with '-' or '.'",
                          text);
}

static enum err_code check_hosts(const char *text, struct err *e)
{
    for (const char *p = text; *p != '\0'; p++) {
        if (!is_name_char(*p) && *p != ',' && *p != ' ') {
            return err_set(e, ERR_INVALID,
                           "'%.100s' is not a list of host names: separate the names with commas, "
                           "and use no scheme, port or wildcard",
                           text);
        }
    }
    return ERR_OK;
}

static enum err_code check_address(const char *text, struct err *e)
{
    struct net_address address;
    return net_address_parse(text, &address, e);
}

static enum err_code set_text(const struct config_option *option, const char *text, char *field,
                              struct err *e)
{
    size_t size = strlen(text);
    size_t size_max = option->kind == OPTION_TEXT ? DATA_DIR_SIZE_MAX : option->size - 1;
    if (size == 0 && option->kind != OPTION_HOSTS) {
        return err_set(e, ERR_INVALID, "the value is empty");
    }
    if (size > size_max) {
        return err_set(e, ERR_INVALID, "the value has %zu bytes, but at most %zu are allowed", size,
                       size_max);
    }
    enum err_code code = ERR_OK;
    if (option->kind == OPTION_NAME) {
        code = check_name(text, e);
    } else if (option->kind == OPTION_HOSTS) {
        code = check_hosts(text, e);
    } else if (option->kind == OPTION_ADDRESS ||
               (option->kind == OPTION_LISTEN && strcmp(text, "off") != 0)) {
        code = check_address(text, e);
    }
    if (code == ERR_OK) {
        memcpy(field, text, size + 1);
    }
    return code;
}

/* --- the list of peers --- */

static int compare_addresses(const void *a, const void *b)
{
    return strcmp(a, b);
}

static enum err_code add_peer(struct config_peers *peers, struct bytes text, struct err *e)
{
    char address[LIMIT_ADDRESS_SIZE_MAX + 1];
    if (text.size > LIMIT_ADDRESS_SIZE_MAX) {
        return err_set(e, ERR_INVALID, "an address has %zu bytes, but at most %d are allowed",
                       text.size, LIMIT_ADDRESS_SIZE_MAX);
    }
    memcpy(address, text.data, text.size);
    address[text.size] = '\0';
    if (check_address(address, e) != ERR_OK) {
        return ERR_INVALID;
    }
    for (size_t i = 0; i < peers->count; i++) {
        if (strcmp(peers->items[i], address) == 0) {
            return ERR_OK;
        }
    }
    if (peers->count == LIMIT_NODES_MAX) {
        return err_set(e, ERR_INVALID, "more than %d addresses", LIMIT_NODES_MAX);
    }
    memcpy(peers->items[peers->count++], address, text.size + 1);
    return ERR_OK;
}

static enum err_code set_peers(const char *text, struct config_peers *field, struct err *e)
{
    struct config_peers peers = {.count = 0};
    const char *p = text;
    for (;;) {
        while (*p == ' ') {
            p++;
        }
        size_t size = strcspn(p, ",");
        size_t trimmed = size;
        while (trimmed > 0 && p[trimmed - 1] == ' ') {
            trimmed--;
        }
        if (trimmed > 0) {
            enum err_code code = add_peer(&peers, bytes_of(p, trimmed), e);
            if (code != ERR_OK) {
                return code;
            }
        }
        if (p[size] == '\0') {
            break;
        }
        p += size + 1;
    }
    qsort(peers.items, peers.count, sizeof peers.items[0], compare_addresses);
    *field = peers;
    return ERR_OK;
}

/* --- choices and switches --- */

static enum err_code set_choice(const struct config_option *option, const char *text,
                                unsigned *field, struct err *e)
{
    struct buf list = {0};
    size_t count = 0;
    for (; option->choices[count] != NULL; count++) {
        if (strcmp(option->choices[count], text) == 0) {
            *field = (unsigned)count;
            buf_deinit(&list);
            return ERR_OK;
        }
        buf_printf(&list, "%s%s", count == 0 ? "" : ", ", option->choices[count]);
    }
    buf_put_u8(&list, 0);
    const char *guess = config_option_guess(text, option->choices, count);
    enum err_code code = err_set(e, ERR_INVALID, "'%.100s' is not one of %s%s%s%s", text,
                                 (const char *)list.data, guess != NULL ? ": did you mean " : "",
                                 guess != NULL ? guess : "", guess != NULL ? "?" : "");
    buf_deinit(&list);
    return code;
}

static enum err_code set_switch(const char *text, bool *field, struct err *e)
{
    bool on = strcmp(text, "true") == 0;
    if (!on && strcmp(text, "false") != 0) {
        return err_set(e, ERR_INVALID, "'%.100s' is neither true nor false", text);
    }
    *field = on;
    return ERR_OK;
}

enum err_code config_option_set(const struct config_option *option, const char *text,
                                struct config *c, struct err *e)
{
    CHECK(option->offset + option->size <= sizeof *c);
    void *field = (char *)c + option->offset;
    switch (option->kind) {
    case OPTION_TEXT:
    case OPTION_NAME:
    case OPTION_ADDRESS:
    case OPTION_LISTEN:
    case OPTION_HOSTS:
    case OPTION_RECEIVERS:
        return set_text(option, text, field, e);
    case OPTION_PEERS:
        return set_peers(text, field, e);
    case OPTION_SIZE:
    case OPTION_DURATION:
    case OPTION_NUMBER:
        if (option->forever && strcmp(text, "forever") == 0) {
            *(uint64_t *)field = UINT64_MAX;
            return ERR_OK;
        }
        return set_number(option, text, field, e);
    case OPTION_CHOICE:
        return set_choice(option, text, field, e);
    case OPTION_SWITCH:
        return set_switch(text, field, e);
    }
    return err_set(e, ERR_INVALID, "no such kind of option");
}

static void format_peers(const struct config_peers *peers, struct buf *out)
{
    for (size_t i = 0; i < peers->count; i++) {
        buf_printf(out, "%s%s", i == 0 ? "" : ",", peers->items[i]);
    }
}

void config_option_format(const struct config_option *option, const struct config *c,
                          struct buf *out)
{
    const void *field = (const char *)c + option->offset;
    switch (option->kind) {
    case OPTION_TEXT:
    case OPTION_NAME:
    case OPTION_ADDRESS:
    case OPTION_LISTEN:
    case OPTION_HOSTS:
        buf_printf(out, "%s", (const char *)field);
        break;
    case OPTION_RECEIVERS:
        receivers_print_option(field, out);
        break;
    case OPTION_PEERS:
        format_peers(field, out);
        break;
    case OPTION_SIZE:
    case OPTION_DURATION:
    case OPTION_NUMBER:
        if (option->forever && *(const uint64_t *)field == UINT64_MAX) {
            buf_printf(out, "forever");
        } else if (*(const uint64_t *)field >= option->min) { /* less means that it is not set */
            format_number(*(const uint64_t *)field, numbers[option->kind].units, out);
        }
        break;
    case OPTION_CHOICE:
        buf_printf(out, "%s", option->choices[*(const unsigned *)field]);
        break;
    case OPTION_SWITCH:
        buf_printf(out, "%s", *(const bool *)field ? "true" : "false");
        break;
    }
}

/* --- help --- */

const char *config_option_value_name(const struct config_option *option)
{
    if (option->value_help != NULL) {
        return option->value_help;
    }
    switch (option->kind) {
    case OPTION_TEXT:
        return "TEXT";
    case OPTION_NAME:
        return "NAME";
    case OPTION_ADDRESS:
        return "HOST:PORT";
    case OPTION_LISTEN:
        return "HOST:PORT|off";
    case OPTION_PEERS:
        return "HOST:PORT,...";
    case OPTION_HOSTS:
        return "HOST,...";
    case OPTION_RECEIVERS:
        return "NAME=URL,...";
    case OPTION_SIZE:
        return "SIZE";
    case OPTION_DURATION:
        return "TIME";
    case OPTION_NUMBER:
        return "N";
    case OPTION_CHOICE:
        return "WORD";
    case OPTION_SWITCH:
        return "";
    }
    return "";
}

void config_option_describe(const struct config_option *option, struct buf *out)
{
    buf_printf(out, "%s", option->help);
    for (size_t i = 0; option->choices != NULL && option->choices[i] != NULL; i++) {
        buf_printf(out, "%s%s", i == 0 ? ": " : ", ", option->choices[i]);
    }
    const char *fallback = option->fallback != NULL ? option->fallback : option->fallback_help;
    if (option->kind != OPTION_SWITCH) {
        buf_printf(out, " [%s]", fallback);
    }
}

/* --- suggestions for misspelled names --- */

const char *config_option_guess(const char *unknown, const char *const *names, size_t count)
{
    const char *best = NULL;
    unsigned best_distance = 0;
    for (size_t i = 0; i < count; i++) {
        unsigned distance = suggestion_distance(unknown, names[i]);
        size_t near = 1 + strlen(names[i]) / 5;
        if (distance <= near && (best == NULL || distance < best_distance)) {
            best = names[i];
            best_distance = distance;
        }
    }
    return best;
}
