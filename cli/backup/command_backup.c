/* SPDX-License-Identifier: Apache-2.0 */
/* tidemark backup, backup verify */
#include <inttypes.h>
#include <poll.h>

#include "cli/backup/backup_store.h"
#include "cli/commands.h"
#include "cli/import/import_report.h"
#include "io/io_posix.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"

enum { ATTEMPTS_MAX = 8, RETRY_PAUSE_MS = 200, PROGRESS_EVERY_US = 100000 };

struct progress {
    struct cli *cli;
    uint64_t started_us;
    uint64_t shown_us;
    uint64_t size;  /* of the backup */
    uint64_t done;  /* of that size */
    uint64_t moved; /* copied or read by this run */
};

static void show_progress(struct progress *p, bool last)
{
    uint64_t now_us = io_monotonic_us(io_posix());
    if (!p->cli->progress || (!last && now_us - p->shown_us < PROGRESS_EVERY_US)) {
        return;
    }
    p->shown_us = now_us;
    char bar[IMPORT_BAR_SIZE];
    double seconds = (double)(now_us - p->started_us + 1) / 1e6;
    double mib = (double)LIMIT_MIB;
    (void)fprintf(p->cli->err, "\r\x1b[K%s%.0f of %.0f MiB  %.1f MiB/s%s",
                  import_progress_bar(p->done, p->size, bar), (double)p->done / mib,
                  (double)p->size / mib, (double)p->moved / mib / seconds, last ? "\n" : "");
}

static enum cli_exit print_summary(const struct progress *p,
                                   const Tidemark__V1__BackupDescription *d, const char *moved)
{
    const char *const columns[] = {"cluster_id", "index", "files", "bytes", moved};
    char cluster[20];
    (void)snprintf(cluster, sizeof cluster, "%016" PRIx64, d->cluster_id);
    struct record_writer *w = cli_single(p->cli, columns, sizeof columns / sizeof columns[0]);
    record_str(w, cluster);
    record_uint(w, d->index);
    record_uint(w, d->n_files);
    record_uint(w, p->size);
    record_uint(w, p->moved);
    record_close(w);
    return cli_done(p->cli);
}

/* --- backup --- */

struct copy {
    struct progress progress;
    struct backup_store *store;
    uint64_t rate;                       /* bytes a second; 0: no limit */
    Tidemark__V1__BackupResponse *first; /* of the last attempt; has the description */
    enum err_code code;                  /* of the store */
    struct err err;
};

static void forget_first(struct copy *c)
{
    if (c->first != NULL) {
        tidemark__v1__backup_response__free_unpacked(c->first, NULL);
        c->first = NULL;
    }
}

static enum err_code take_description(struct copy *c, struct bytes message, struct err *e)
{
    c->first = tidemark__v1__backup_response__unpack(NULL, message.size, message.data);
    if (c->first == NULL || c->first->description == NULL) {
        return err_set(e, ERR_CORRUPT, "the node sent no description");
    }
    c->progress.size = backup_description_size(c->first->description);
    return backup_store_begin(c->store, c->first->description, &c->progress.done, e);
}

/* The node sends no faster than the client reads. */
static void keep_rate(const struct copy *c)
{
    if (c->rate == 0) {
        return;
    }
    double due_ms = (double)c->progress.moved * 1000 / (double)c->rate;
    double passed_ms = (double)(io_monotonic_us(io_posix()) - c->progress.started_us) / 1000;
    if (due_ms > passed_ms) {
        (void)poll(NULL, 0, (int)(due_ms - passed_ms) + 1);
    }
}

static enum err_code take_piece(struct copy *c, struct bytes message, struct err *e)
{
    uint64_t file = 0;
    uint64_t offset = 0;
    struct bytes data = {0};
    struct cursor in = cursor_of(message);
    struct wire_field f;
    while (wire_next(&in, &f)) {
        if (f.number == PB_BACKUP_RESPONSE_FILE) {
            file = wire_uint(&in, &f);
        } else if (f.number == PB_BACKUP_RESPONSE_OFFSET) {
            offset = wire_uint(&in, &f);
        } else if (f.number == PB_BACKUP_RESPONSE_DATA) {
            data = wire_bytes(&in, &f);
        }
    }
    if (in.bad || data.size == 0) {
        return err_set(e, ERR_CORRUPT, "the node's response is not a valid BackupResponse");
    }
    c->progress.done += data.size;
    c->progress.moved += data.size;
    return backup_store_put(c->store, file, offset, data, e);
}

static enum cluster_wish take_message(void *context, struct bytes message)
{
    struct copy *c = context;
    c->code =
        c->first == NULL ? take_description(c, message, &c->err) : take_piece(c, message, &c->err);
    if (c->code != ERR_OK) {
        return CLUSTER_STOP;
    }
    show_progress(&c->progress, false);
    keep_rate(c);
    return CLUSTER_GO_ON;
}

static enum err_code attempt(struct copy *c, uint64_t index_min, struct err *e)
{
    struct buf message = {0};
    wire_put_uint(&message, PB_BACKUP_REQUEST_INDEX_MIN, index_min);
    forget_first(c);
    c->code = ERR_OK;
    enum err_code code = backup_store_list(c->store, &message, e);
    if (code == ERR_OK) {
        struct cluster_request request = {"/tidemark.v1.Admin/Backup", buf_bytes(&message),
                                          CLUSTER_SLOW};
        code = cluster_stream(c->progress.cli->cluster, &request, take_message, c, e);
    }
    buf_deinit(&message);
    if (c->code != ERR_OK) {
        *e = c->err;
        return c->code;
    }
    return code == ERR_OK ? backup_store_finish(c->store, e) : code;
}

/* A stream that breaks continues on the next node, with the files that have arrived. */
static enum err_code copy_checkpoint(struct copy *c, uint64_t index_min, struct err *e)
{
    struct cli *cli = c->progress.cli;
    for (unsigned attempts = 1;; attempts++) {
        enum err_code code = attempt(c, index_min, e);
        bool broke = c->first != NULL && (code == ERR_UNAVAILABLE || code == ERR_DEADLINE);
        bool lacks_parts = c->first != NULL && code == ERR_NOT_FOUND; /* no fault of the node */
        if ((!broke && !lacks_parts && code != ERR_CORRUPT) || attempts == ATTEMPTS_MAX) {
            return code;
        }
        cli_note(cli, "%s%s; retrying", cli->progress ? "\r\x1b[K" : "", e->text);
        if (lacks_parts) {
            continue;
        }
        struct endpoint_list *endpoints = cluster_endpoints(cli->cluster);
        endpoint_list_failed(endpoints, endpoints->current, NULL);
        cluster_wait(cli->cluster, RETRY_PAUSE_MS);
    }
}

static enum err_code write_checkpoint(struct cli *cli, uint64_t *index, struct err *e)
{
    struct cluster_request request = {"/tidemark.v1.Admin/Checkpoint", {0}, CLUSTER_SLOW};
    struct buf reply = {0};
    enum err_code code = cluster_call(cli->cluster, &request, &reply, NULL, e);
    struct cursor in = cursor_of(buf_bytes(&reply));
    struct wire_field f;
    while (wire_next(&in, &f)) {
        *index = f.number == PB_CHECKPOINT_RESPONSE_INDEX ? wire_uint(&in, &f) : *index;
    }
    buf_deinit(&reply);
    if (code == ERR_OK || code == ERR_PERMISSION) {
        return code;
    }
    return err_wrap(e, "cannot write a checkpoint (raise --timeout, or copy the last one with "
                       "--no-checkpoint)");
}

static enum cli_exit run_backup(struct cli *cli)
{
    enum cli_exit exit = CLI_OK;
    if (cli_cluster(cli, &exit) == NULL) {
        return exit;
    }
    struct copy c = {.progress = {.cli = cli}, .rate = flag_uint(cli->flags, "rate") * LIMIT_MIB};
    struct err e = {0};
    uint64_t index = 0;
    enum err_code code = backup_store_open(io_posix(), cli_argument(cli, 0), &c.store, &e);
    if (code == ERR_OK && !flag_switch(cli->flags, "no-checkpoint")) {
        code = write_checkpoint(cli, &index, &e);
    }
    if (code == ERR_OK) {
        c.progress.started_us = io_monotonic_us(io_posix());
        code = copy_checkpoint(&c, index, &e);
        show_progress(&c.progress, true);
    }
    if (code == ERR_OK && c.first != NULL) {
        exit = print_summary(&c.progress, c.first->description, "bytes_copied");
    } else {
        exit = cli_fail(cli, &e);
        if (c.progress.moved > 0) {
            cli_note(cli, "run the command again to resume the backup");
        }
    }
    backup_store_close(c.store);
    forget_first(&c);
    return exit;
}

/* --- backup verify --- */

static enum cli_exit run_verify(struct cli *cli)
{
    const char *dir = cli_argument(cli, 0);
    Tidemark__V1__BackupDescription *d = NULL;
    struct err e = {0};
    if (backup_store_describe(io_posix(), dir, &d, &e) != ERR_OK) {
        return cli_fail(cli, &e);
    }
    struct progress p = {
        .cli = cli, .started_us = io_monotonic_us(io_posix()), .size = backup_description_size(d)};
    size_t bad = 0;
    for (size_t i = 0; i < d->n_files; i++) {
        if (backup_store_verify(io_posix(), dir, d->files[i], &e) != ERR_OK) {
            (void)fprintf(cli->err, "%s", cli->progress ? "\r\x1b[K" : "");
            (void)cli_fail(cli, &e);
            bad++;
        }
        p.done += d->files[i]->size;
        p.moved = p.done;
        show_progress(&p, i + 1 == d->n_files);
    }
    (void)err_set(&e, ERR_CORRUPT,
                  "%zu of %zu files are missing or corrupt; run 'tidemark backup' again to "
                  "replace them",
                  bad, d->n_files);
    enum cli_exit exit = bad > 0 ? cli_fail(cli, &e) : print_summary(&p, d, "bytes_verified");
    backup_description_free(d);
    return exit;
}

static const struct flag_definition backup_flags[] = {
    {.name = "rate",
     .type = FLAG_UINT,
     .value_name = "MIB",
     .default_value = "0",
     .help = "copy at most this many MiB per second; 0: no limit",
     .max = 1000000},
    {.name = "no-checkpoint",
     .type = FLAG_SWITCH,
     .help = "copy the node's last checkpoint, which also works without a leader"},
};

/* "backup verify" comes first, because the first match wins. */
static const struct cli_command commands[] = {
    {.path = "backup verify",
     .arguments = "DIR",
     .arguments_min = 1,
     .arguments_max = 1,
     .arguments_are_files = true,
     .summary = "check every checksum of a backup, without a cluster",
     .details = "  Exits with 1 if a file is missing or corrupt, and names each such file.",
     .run = run_verify},
    {.path = "backup",
     .arguments = "DIR",
     .arguments_min = 1,
     .arguments_max = 1,
     .arguments_are_files = true,
     .summary = "copy a consistent checkpoint of the running cluster into a directory",
     .details =
         "  The backup has every write that was acknowledged before the command began. An\n"
         "  interrupted backup resumes. A later run into the same DIR checks the files\n"
         "  that it keeps, copies the new and the corrupt ones, and replaces the old backup\n"
         "  when the new one is complete.",
     .flags = backup_flags,
     .flag_count = sizeof backup_flags / sizeof backup_flags[0],
     .run = run_backup},
};

struct cli_commands commands_of_backup(void)
{
    return (struct cli_commands){commands, sizeof commands / sizeof commands[0]};
}
