/* SPDX-License-Identifier: Apache-2.0 */
/* The configuration of one node. Every option of config_option.h is a flag
 * (--wal-segment-size), an environment variable (TIDEMARK_WAL_SEGMENT_SIZE) and
 * a key of a TOML file (wal-segment-size). They take precedence in that order,
 * followed by the default. If a flag is repeated, the last one counts. An empty
 * variable counts as unset.
 *
 * An unknown flag or key is an error with a suggestion. An unknown TIDEMARK_*
 * variable is an error only if it resembles a known one, because the client and
 * container platforms define others. Cluster-wide values are not options but
 * settings in the replicated state. */
#ifndef TIDEMARK_NODE_CONFIG_CONFIG_H
#define TIDEMARK_NODE_CONFIG_CONFIG_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"
#include "base/log.h"
#include "io/io.h"
#include "node/config/receivers.h"
#include "node/disk/control.h"
#include "wal/wal.h"

enum {
    CONFIG_OPTIONS_MAX = 80,
    CONFIG_HOSTS_SIZE = 2 * LIMIT_KIB,
    CONFIG_FILE_SIZE_MAX = 256 * LIMIT_KIB,
    CONFIG_TEST_SEGMENT_SIZE_MIN = 64 * LIMIT_KIB, /* the minimum with --test-small-segments */
};

enum config_command { CONFIG_RUN, CONFIG_HELP, CONFIG_VERSION, CONFIG_PRINT };
enum config_source { CONFIG_DEFAULT, CONFIG_FILE, CONFIG_ENVIRONMENT, CONFIG_FLAG };
enum config_tls_mode { CONFIG_TLS_REQUIRE, CONFIG_TLS_OPTIONAL };
enum config_switch { CONFIG_ON, CONFIG_OFF };
enum config_log_format { CONFIG_LOG_TEXT, CONFIG_LOG_JSON };

struct config_peers {
    size_t count;
    char items[LIMIT_NODES_MAX][LIMIT_ADDRESS_SIZE_MAX + 1]; /* sorted, without duplicates */
};

/* Plain data. Addresses are "host:port" or "[v6]:port". */
struct config {
    enum config_command command;
    /* Where each value came from, indexed like the option table. */
    enum config_source sources[CONFIG_OPTIONS_MAX];

    bool help, version, print_config;
    char file[IO_PATH_MAX]; /* the TOML file; "" for none */

    char name[LIMIT_NAME_SIZE_MAX + 1]; /* default: from advertise_peer */
    bool name_given;                    /* if false, an existing member keeps its stored name */
    char data_dir[IO_PATH_MAX];
    char external_dir[IO_PATH_MAX]; /* a path or "off"; default: "extern" in data_dir */
    char listen_client[LIMIT_ADDRESS_SIZE_MAX + 1];
    char advertise_client[LIMIT_ADDRESS_SIZE_MAX + 1]; /* default: listen_client */
    char listen_peer[LIMIT_ADDRESS_SIZE_MAX + 1];
    char advertise_peer[LIMIT_ADDRESS_SIZE_MAX + 1]; /* default: listen_peer */
    char listen_http[LIMIT_ADDRESS_SIZE_MAX + 1];    /* an address or "off" */
    bool listen_http_given; /* listen_http was set explicitly, so a port in use is an error */
    char listen_sql[LIMIT_ADDRESS_SIZE_MAX + 1]; /* an address or "off" */
    bool listen_sql_given;       /* listen_sql was set explicitly, so a port in use is an error */
    struct config_peers peers;   /* empty: standalone */
    bool cluster;                /* peers were given */
    char certs_dir[IO_PATH_MAX]; /* "": no TLS */
    char server_certs_dir[IO_PATH_MAX]; /* "": clients get the certificate of certs_dir */
    enum config_tls_mode tls_mode;
    enum config_switch console;

    char listen_thanos[LIMIT_ADDRESS_SIZE_MAX + 1]; /* an address or "off" */
    char thanos_database[IO_PATH_MAX];
    char thanos_labels[IO_PATH_MAX]; /* NAME=VALUE, separated by commas */

    /* Names allowed in the HTTP Host header, separated by commas. */
    char http_hosts[CONFIG_HOSTS_SIZE];
    /* http_hosts plus the node's own addresses. */
    char own_hosts[CONFIG_HOSTS_SIZE + 3 * (LIMIT_ADDRESS_SIZE_MAX + 1)];

    char admin_password_file[IO_PATH_MAX];     /* "" for none */
    char generated_password_file[IO_PATH_MAX]; /* "" for none */
    bool reset_admin_password;
    bool insecure;
    bool metrics_without_login;

    uint64_t memory_size;    /* the memory budget in bytes; 0: what the process may use */
    uint64_t memory_percent; /* of the machine's memory; it bounds the default of memory_size */
    char alertmanagers[RECEIVER_OPTION_SIZE];
    char webhooks[RECEIVER_OPTION_SIZE];
    struct receivers receivers; /* has the URLs of those two */
    uint64_t test_alert_speed;  /* not in --help */

    uint64_t test_claim_seconds; /* not in --help; 0: an hour */

    /* Bytes that all SQL statements together may spill to disk; 0: no spilling. */
    uint64_t spill_size_max;
    uint64_t wal_segment_size; /* in bytes; applies when a data directory is created */
    /* The size was set explicitly, so an existing data directory must match it. */
    bool wal_segment_size_given;
    bool test_small_segments; /* not in --help: lets tests have segments of 64 KiB */
    bool test_paged_keys;     /* not in --help: small indexes are paged too */
    bool test_audit;          /* not in --help: checks the whole state after each entry */
    bool test_parallel;       /* not in --help: small queries use several threads too */
    /* Not in --help: memory limit of all SQL statements together; 0: the default. */
    uint64_t test_sql_memory;
    uint64_t test_log_keep; /* not in --help: member_options.log_keep */
    /* Not in --help: the version at which a new cluster starts; 0: the highest. */
    bool upgrade_data;
    uint64_t test_cluster_version;
    enum wal_level wal_level; /* the initial level of a new standalone node */
    bool wal_level_given;
    /* recovery_mode overrides the stored mode for this start only (safety-rules.md D3). */
    bool recovery_mode_given;
    enum wal_recovery_mode recovery_mode;
    uint64_t recovery_grace_ms; /* UINT64_MAX: forever */
    uint64_t disk_timeout_ms;   /* UINT64_MAX: forever */
    uint64_t message_size_max;  /* size limit of one client request, in bytes */
    uint64_t drain_limit_ms;    /* how long SIGTERM waits for open requests */
    enum log_level log_level;
    enum config_log_format log_format;
    char archive_dir[IO_PATH_MAX]; /* "": none */
    bool allow_archive_command;
    char backup_dirs[CONFIG_HOSTS_SIZE];   /* absolute paths, separated by commas */
    char allow_buckets[CONFIG_HOSTS_SIZE]; /* URLs, separated by commas */
    /* The credentials file; "": use the AWS_* environment variables. */
    char object_credentials[IO_PATH_MAX];
    bool instance_role;
    char object_store[IO_PATH_MAX]; /* the store's URL without a final slash; "": none */
    uint64_t object_cache_size;
    uint64_t until; /* only for salvage: the last log entry to recover; 0: all */
};

struct config_input {
    int argc;
    const char *const *argv;        /* argv[0] is skipped */
    const char *const *environment; /* "NAME=value" ..., NULL at the end; may be NULL */
    struct io *io;                  /* used to read the configuration file */
};

/* Loads the options from flags, environment and file. ERR_INVALID comes with a message for the user
 * (exit status 2). ERR_NOT_FOUND, ERR_IO: the file cannot be read. For CONFIG_HELP and
 * CONFIG_VERSION, only the flags are parsed. */
MUST_CHECK enum err_code config_load(const struct config_input *input, struct config *out,
                                     struct err *e);
/* Whether other machines can reach advertise_peer but not advertise_client. Nodes on those machines
 * would then redirect their clients to a wrong or dead address. */
bool config_is_hidden_from_clients(const struct config *c);
/* Whether any port listens beyond loopback. */
bool config_is_exposed(const struct config *c);
/* Prints one line per option, with its value and the source of that value. */
void config_print_origin(const struct config *c, struct buf *out);
void config_print_help(struct buf *out);

#endif
