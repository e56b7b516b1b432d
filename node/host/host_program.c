/* SPDX-License-Identifier: Apache-2.0 */
/* The commands of tidemarkd and their exit codes. */
#include "node/host/host_program.h"

#include <inttypes.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/memory_pool.h"
#include "base/version.h"
#include "base/work_threads.h"
#include "io/fast_path_variables.h"
#include "io/fatal_signal.h"
#include "io/private_tmp.h"
#include "node/archive/restore.h"
#include "node/config/restore_flags.h"
#include "node/disk/salvage.h"
#include "node/host/host.h"
#include "node/host/host_limits.h"
#include "node/host/host_peers.h"
#include "node/service/alerting.h"
#include "node/service/process_stats.h"
#include "promql/promql_api.h"
#include "s3/bucket_io.h"
#include "s3/s3_store.h"
#include "sql/session/memory_defaults.h"

static int64_t wall_us(void *context)
{
    return io_wall_us(context);
}

/* Ignores SIGPIPE, so that a lost connection only fails the write. Ignores SIGHUP, so that a closed
 * terminal or a reload request does not kill the node without a transfer of leadership. */
static void ignore_signals(void)
{
    struct sigaction action = {.sa_handler = SIG_IGN};
    int rv = sigaction(SIGPIPE, &action, NULL);
    CHECK(rv == 0);
    rv = sigaction(SIGHUP, &action, NULL);
    CHECK(rv == 0);
}

/* Sets the memory budget. Only a limited address space overrules --memory. */
static void set_budget(struct host_options *o)
{
    uint64_t found = process_memory_size(o->io);
    uint64_t size = o->config->memory_size > 0
                        ? o->config->memory_size
                        : host_limits_memory_size(o->io, o->config->memory_percent);
    if (found > 0 && size > found) {
        log_warn(o->log, "node", "memory-budget-too-large",
                 "bytes=%" PRIu64 " available_bytes=%" PRIu64, size, found);
        size = process_address_space_size(o->io) > 0 ? found : size;
    }
    memory_pool_set_budget(size);
    sql_memory_defaults_update();
    o->series_budget = size / 2;
}

/* Each further core gets a thread that encodes blocks, as far as the memory allows. */
static enum err_code run_with_threads(const struct host_options *o, int *exit_code, struct err *e)
{
    enum { BUDGET_PER_THREAD = 256 * LIMIT_MIB };
    size_t wanted = host_limits_core_count(o->io) - 1;
    size_t fitting = memory_pool_budget() / BUDGET_PER_THREAD;
    work_threads_start(wanted < fitting ? wanted : fitting, uv_hrtime);
    enum err_code code = host_run(o, exit_code, e);
    work_threads_stop();
    return code;
}

/* Adapts the memory budgets to 'ulimit -v'. Under that limit, an allocation that does not fit ends
 * the node even if memory is free. */
static enum err_code fit_address_space(struct host_options *o, struct err *e)
{
    /* Rows get a third of the memory, scans may pin another third, and requests need the rest. */
    enum { ROWS_SHARE = 3 };
    uint64_t size = process_address_space_size(o->io);
    if (size == 0) {
        return ERR_OK;
    }
    if (size < PROCESS_ADDRESS_SPACE_SIZE_MIN) {
        return err_set(e, ERR_RANGE,
                       "the address space is limited to %" PRIu64 " MiB, but a node needs at least "
                       "%d MiB: raise ulimit -v and ulimit -d",
                       size / LIMIT_MIB, PROCESS_ADDRESS_SPACE_SIZE_MIN / LIMIT_MIB);
    }
    (void)mallopt(M_ARENA_MAX, 1); /* each further arena reserves 64 MiB at a time */
    o->rows_size_max = memory_pool_budget() / ROWS_SHARE;
    log_info(o->log, "node", "address-space-limited", "bytes=%" PRIu64 " rows_bytes_max=%" PRIu64,
             size, o->rows_size_max);
    return ERR_OK;
}

static const char *notify_socket_of(char *const *environment)
{
    static const char name[] = "NOTIFY_SOCKET=";
    for (char *const *p = environment; p != NULL && *p != NULL; p++) {
        if (strncmp(*p, name, sizeof name - 1) == 0) {
            return *p + sizeof name - 1;
        }
    }
    return NULL;
}

static const char *read_variable(const char *name)
{
    return getenv(name); /* NOLINT(concurrency-mt-unsafe): nothing changes it */
}

/* glibc allows eight arenas for each core. Jobs move between threads, so each arena grows to the
 * peak of the largest job and fragments on its own. The operator's setting takes precedence. */
static void limit_arenas(struct io *io)
{
    enum { ARENAS_PER_CORE = 2 };
    const char *tunables = read_variable("GLIBC_TUNABLES");
    if (read_variable("MALLOC_ARENA_MAX") == NULL &&
        (tunables == NULL || strstr(tunables, "glibc.malloc.arena_max") == NULL)) {
        (void)mallopt(M_ARENA_MAX, ARENAS_PER_CORE * (int)host_limits_core_count(io));
    }
}

static struct s3_sources s3_sources_of(const struct config *config, struct io *io)
{
    return (struct s3_sources){.io = io,
                               .environment = read_variable,
                               .file = config->object_credentials,
                               .allows_instance_role = config->instance_role};
}

static void log_credentials(void *log, const char *text)
{
    log_warn(log, "node", "object-credentials-warning", "reason=\"%s\"", text);
}

/* Warns if the S3 credentials file is unusable. The node starts anyway, because it reads the file
 * again when it needs a bucket. */
static void check_credentials(const struct s3_sources *sources, struct log *log)
{
    struct s3_config *config = NULL;
    struct err e;
    if (sources->file[0] != 0 && s3_config_load(sources, &config, &e) != ERR_OK) {
        log_warn(log, "node", "object-credentials-unusable", "reason=\"%s\"", e.text);
    }
    s3_config_close(config);
}

static int run(const struct config *config, struct io *io, const struct host_program *program)
{
    struct log log = {
        .level = config->log_level,
        .wall_us = wall_us,
        .write = log_write_stderr,
        .context = io,
        .json = config->log_format == CONFIG_LOG_JSON,
    };
    (void)snprintf(log.node, sizeof log.node, "%s", config->name);
    struct host_options options = {.config = config,
                                   .log = &log,
                                   .io = io,
                                   .s3_sources = s3_sources_of(config, io),
                                   .notify_socket = notify_socket_of(program->environment)};
    ignore_signals();
    fatal_signal_install(&log);
    log_info(&log, "node", "start", "version=%s data=%s client=%s peer=%s", TIDEMARK_VERSION,
             config->data_dir, config->advertise_client, config->advertise_peer);
    host_limits_raise_files(&log);
    if (config_is_hidden_from_clients(config)) {
        log_warn(&log, "node", "hidden-from-clients",
                 "client=%s reason=\"clients on other machines cannot reach this address; set "
                 "--advertise-client\"",
                 config->advertise_client);
    }
    check_credentials(&options.s3_sources, &log);
    options.s3_sources.warn = log_credentials;
    options.s3_sources.context = &log;
    int exit_code = HOST_PROGRAM_FAILED;
    struct err e;
    if (private_tmp_refuse(config->external_dir, &e) != ERR_OK) {
        log_warn(&log, "node", "external-dir-temporary", "reason=\"%s\"", e.text);
    }
    set_budget(&options);
    limit_arenas(io);
    if (fit_address_space(&options, &e) != ERR_OK ||
        run_with_threads(&options, &exit_code, &e) != ERR_OK) {
        log_error(&log, "node", "start-failed", "reason=\"%s\"", e.text);
        if (!log.json) { /* a person reads this output, so add a plain message */
            (void)fprintf(stderr, "tidemarkd: %s\n", e.text);
        }
        return HOST_PROGRAM_FAILED;
    }
    return exit_code;
}

static int open_and_run(const struct host_program *program, const struct config *config)
{
    struct io *io = program->io;
    struct err e;
    if (private_tmp_refuse(config->data_dir, &e) != ERR_OK ||
        private_tmp_refuse(config->archive_dir, &e) != ERR_OK ||
        host_peers_check_options(config, io, &e) != ERR_OK) {
        (void)fprintf(stderr, "tidemarkd: cannot start: %s\n", e.text);
        return HOST_PROGRAM_USAGE;
    }
    if (program->open_io != NULL && program->open_io(program->context, config, &io, &e) != ERR_OK) {
        (void)fprintf(stderr, "tidemarkd: %s\n", e.text);
        return HOST_PROGRAM_FAILED;
    }
    return run(config, io, program);
}

static int print_and_free(struct buf *text)
{
    size_t written = text->size > 0 ? fwrite(text->data, 1, text->size, stdout) : 0;
    bool good = written == text->size && fflush(stdout) == 0;
    buf_deinit(text);
    return good ? HOST_PROGRAM_OK : HOST_PROGRAM_FAILED;
}

/* --- salvage and restore --- */

enum { SALVAGE_WORDS = 4 }; /* the words of "tidemarkd salvage SRC NEWDIR"; restore has as many */

static bool is_command(const struct host_program *program, const char *name)
{
    return program->argc >= 2 && strcmp(program->argv[1], name) == 0;
}

static void show_progress(void *context, uint64_t done, uint64_t size)
{
    (void)context;
    (void)fprintf(stderr, "\r%3.0f%%  %" PRIu64 " of %" PRIu64 " MiB%s",
                  100 * (double)done / (double)size, done / LIMIT_MIB, size / LIMIT_MIB,
                  done == size ? "\n" : "");
}

struct replay_display {
    struct io *io;
    bool terminal;
    bool line_open;
    uint64_t shown_us;
};

/* Prints the progress of the archive replay. A terminal gets one updating line, and a file gets a
 * line every few seconds. */
static void show_replay(void *context, const struct archive_replay_progress *p)
{
    enum { LINE_US = 5 * 1000 * 1000 };
    struct replay_display *d = context;
    uint64_t now_us = io_monotonic_us(d->io);
    if (d->terminal || d->shown_us == 0 || now_us >= d->shown_us + LINE_US) {
        d->shown_us = now_us;
        d->line_open = d->terminal;
        (void)fprintf(stderr, "%sarchive file %" PRIu64 ": %" PRIu64 " MiB applied, up to %s%s",
                      d->terminal ? "\r" : "", p->files, p->size / LIMIT_MIB, p->time,
                      d->terminal ? "" : "\n");
    }
}

static void show_warning(void *context, const char *text)
{
    (void)context;
    (void)fprintf(stderr, "tidemarkd: warning: %s\n", text);
}

static void show_retry(void *context, const struct err *why)
{
    (void)context;
    (void)fprintf(stderr, "%s%s; retrying\n", isatty(STDERR_FILENO) != 0 ? "\r\x1b[K" : "",
                  why->text);
}

/* Runs the restore or salvage. The source and the archives may be in S3 buckets. */
static enum err_code copy_from(struct bucket_io *buckets, const struct salvage_options *options,
                               const struct archive_replay_options *archive, struct buf *text,
                               struct err *e)
{
    struct salvage_figures figures;
    if (object_url_is(options->to)) {
        return err_set(e, ERR_INVALID, "NEWDIR must be a local directory");
    }
    if (object_url_is(options->from) &&
        bucket_io_attach_backup(buckets, options->from, e) != ERR_OK) {
        return e->code;
    }
    if (archive != NULL && archive->is_trial) {
        enum err_code tried = restore_try(options, archive, archive->shelf.io, text, e);
        return bucket_io_check(buckets, e) == ERR_OK ? tried
                                                     : err_wrap(e, "cannot read the bucket");
    }
    enum err_code code = archive != NULL ? restore_run(options, archive, text, e)
                                         : salvage_run(options, &figures, text, e);
    if (bucket_io_check(buckets, e) != ERR_OK) {
        buf_reset(text); /* drop the report, which would present the outage as corruption */
        return err_wrap(e, "cannot read the bucket (delete %s before a retry)", options->to);
    }
    return code;
}

static int salvage(const struct host_program *program, const struct config *config,
                   struct archive_replay_options archive)
{
    struct replay_display display = {.io = program->io, .terminal = isatty(STDERR_FILENO) != 0};
    enum { STORE_RETRY_MS = 5 * 60 * 1000 };
    struct s3_sources sources = s3_sources_of(config, program->io);
    sources.warn = show_warning;
    struct object_store *store = s3_store_open(&sources);
    store->patience = (struct object_patience){.retry_ms = STORE_RETRY_MS, .retrying = show_retry};
    struct bucket_io *buckets = bucket_io_open(store);
    archive.progress = archive.is_trial && !display.terminal ? NULL : show_replay;
    archive.context = &display;
    struct salvage_options options = {
        .io = bucket_io_io(buckets),
        .from = program->argv[SALVAGE_WORDS - 2],
        .to = program->argv[SALVAGE_WORDS - 1],
        .name = config->name,
        .segment_size = config->wal_segment_size,
        .until = config->until,
        .progress = isatty(STDERR_FILENO) != 0 ? show_progress : NULL,
    };
    if (config->object_store[0] != '\0') {
        options.place = (struct cold_place){s3_store_open(&sources), config->object_store};
        options.place.store->patience = store->patience;
        if (is_command(program, "salvage")) {
            options.place.store->patience.retry_ms = SALVAGE_RETRY_MS;
        }
    }
    struct buf text = {0};
    struct err e;
    enum err_code code =
        copy_from(buckets, &options, is_command(program, "restore") ? &archive : NULL, &text, &e);
    object_store_close(options.place.store);
    bucket_io_close(buckets);
    if (display.line_open) {
        (void)fputc('\n', stderr);
    }
    if (code == ERR_OK && !archive.is_trial && config->wal_level != WAL_LEVEL_SYNC) {
        buf_printf(&text,
                   "note: --wal-level %s has no effect, and the new node is at level sync; set "
                   "ts.wal.wal_level when it runs\n",
                   wal_level_names[config->wal_level]);
    }
    int status = print_and_free(&text);
    if (code != ERR_OK) {
        (void)fprintf(stderr, "tidemarkd: %s: %s\n", program->argv[1], e.text);
        return HOST_PROGRAM_FAILED;
    }
    return status;
}

/* --- command dispatch --- */

static enum err_code load(const struct host_program *program, struct config *config,
                          struct archive_replay_options *archive, struct err *e)
{
    bool restores = is_command(program, "restore");
    int skipped = restores || is_command(program, "salvage") ? SALVAGE_WORDS - 1 : 0;
    if (restores && program->argc == 3 && strcmp(program->argv[2], "--help") == 0) {
        config->command = CONFIG_HELP;
        return ERR_OK;
    }
    if (skipped > 0 && (program->argc < SALVAGE_WORDS || program->argv[2][0] == '-' ||
                        program->argv[3][0] == '-')) {
        return err_set(e, ERR_INVALID, "usage: tidemarkd %s NEWDIR [OPTIONS]",
                       restores ? "restore BACKUP" : "salvage SRC");
    }
    for (int i = 2; i <= skipped; i++) {
        if (object_url_check_slashes(program->argv[i], e) != ERR_OK) {
            return ERR_INVALID;
        }
    }
    int argc = program->argc - skipped;
    const char **argv = mem_array((size_t)argc + 1, sizeof *argv);
    for (int i = 0; i < argc; i++) {
        argv[i] = program->argv[skipped + i];
    }
    enum err_code code = restores ? restore_flags_take(&argc, argv, archive, e) : ERR_OK;
    const struct config_input input = {
        .argc = argc,
        .argv = argv,
        .environment = (const char *const *)program->environment,
        .io = program->io,
    };
    if (code == ERR_OK) {
        code = config_load(&input, config, e);
    }
    mem_free((void *)argv);
    if (code == ERR_OK && (skipped == 0 || restores) && config->until != 0) {
        return err_set(e, ERR_INVALID, "--until applies only to tidemarkd salvage SRC NEWDIR");
    }
    return code;
}

int host_program_run(const struct host_program *program)
{
    promql_register_sql_function();
    alerting_register_sql();
    struct config *config = &(struct config){0};
    struct err e;
    struct archive_replay_options archive = {.shelf.io = program->io};
    if (load(program, config, &archive, &e) != ERR_OK || fast_path_variables_load(&e) != ERR_OK) {
        (void)fprintf(stderr, "tidemarkd: %s\n", e.text);
        return HOST_PROGRAM_USAGE;
    }
    bool copies = is_command(program, "salvage") || is_command(program, "restore");
    if (copies && config->command == CONFIG_RUN) {
        return salvage(program, config, archive);
    }
    struct buf text = {0};
    switch (config->command) {
    case CONFIG_RUN:
        return open_and_run(program, config);
    case CONFIG_HELP:
        config_print_help(&text);
        break;
    case CONFIG_VERSION:
        buf_printf(&text, "tidemarkd %s (%s)\n", TIDEMARK_VERSION, TIDEMARK_BUILD_TYPE);
        break;
    case CONFIG_PRINT:
        config_print_origin(config, &text);
        break;
    }
    return print_and_free(&text);
}
