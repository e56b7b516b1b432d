/* SPDX-License-Identifier: Apache-2.0 */
/* The commands `tidemark backup`, which copies a checkpoint to a directory or an S3 bucket, and
 * `tidemark backup verify`. */
#include <inttypes.h>
#include <poll.h>

#include "cli/backup/backup_commands.h"
#include "cli/backup/backup_progress.h"
#include "cli/backup/backup_store.h"
#include "cli/backup/cli_store.h"
#include "cli/client/cluster_view.h"
#include "cli/commands.h"
#include "io/io_posix.h"
#include "io/private_tmp.h"
#include "proto/backup_request.h"
#include "proto/message.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire_message.h"
#include "s3/backup_upload.h"
#include "s3/s3_reply.h"

enum { ATTEMPTS_MAX = 8, RETRY_PAUSE_MS = 200 };

static enum cli_exit print_summary(const struct backup_progress *p,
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

/* --- backup verify --- */

/* Verifies every file of a backup. For a backup in a directory, 'series' is NULL and 'record' has
 * only the description. */
static enum cli_exit verify_files(struct cli *cli, const struct backup_series *series,
                                  const struct backup_record *record, bool prints)
{
    const Tidemark__V1__BackupDescription *d = record->description;
    struct backup_progress p = {
        .cli = cli, .started_us = io_monotonic_us(io_posix()), .size = backup_description_size(d)};
    struct err e = {0};
    size_t bad = 0;
    struct backup_series shown = series != NULL ? *series : (struct backup_series){0};
    shown.progress = backup_progress_add;
    shown.context = &p;
    for (size_t i = 0; i < d->n_files; i++) {
        enum err_code code =
            series != NULL ? backup_series_verify(&shown, d->files[i], &record->files[i], &e)
                           : backup_store_verify(io_posix(), cli_argument(cli, 0), d->files[i], &e);
        if (code != ERR_OK) {
            (void)fprintf(cli->err, "%s", cli->progress ? "\r\x1b[K" : "");
            enum cli_exit exit = cli_fail(cli, &e);
            if (series != NULL && code != ERR_CORRUPT) {
                return exit;
            }
            bad++;
        }
        backup_progress_add(&p, series == NULL ? d->files[i]->size : 0);
    }
    backup_progress_show(&p, true);
    (void)err_set(&e, ERR_CORRUPT,
                  "%zu of %zu files are missing or corrupt; run 'tidemark backup%s' again to "
                  "replace them",
                  bad, d->n_files, series != NULL ? " --full" : "");
    if (bad > 0) {
        return cli_fail(cli, &e);
    }
    return prints ? print_summary(&p, d, "bytes_verified") : CLI_OK;
}

static enum cli_exit verify_in_bucket(struct cli *cli, bool prints)
{
    struct object_store *store = cli_store_open(cli);
    struct backup_series series;
    struct backup_record record = {0};
    struct err e = {0};
    bool is_loaded =
        backup_series_init(&series, store, cli_argument(cli, 0), false, &e) == ERR_OK &&
        backup_series_load(&series, series.chosen, &record, &e) == ERR_OK;
    enum cli_exit exit =
        is_loaded ? verify_files(cli, &series, &record, prints) : cli_fail(cli, &e);
    backup_record_deinit(&record);
    backup_series_deinit(&series);
    object_store_close(store);
    return exit;
}

static enum cli_exit verify(struct cli *cli, bool prints)
{
    if (object_url_is(cli_argument(cli, 0))) {
        return verify_in_bucket(cli, prints);
    }
    struct backup_record record = {0};
    struct err e = {0};
    if (backup_store_describe(io_posix(), cli_argument(cli, 0), &record.description, &e) !=
        ERR_OK) {
        return cli_fail(cli, &e);
    }
    enum cli_exit exit = verify_files(cli, NULL, &record, prints);
    backup_description_free(record.description);
    return exit;
}

static enum cli_exit run_verify(struct cli *cli)
{
    struct err e;
    bool rehearses = flag_is_set(cli->flags, "rehearse");
    if (!rehearses && flag_list_count(cli->flags, "archive") > 0) {
        return cli_usage(
            cli,
            "--archive needs --rehearse; 'tidemark archive verify' checks an archive by itself");
    }
    if (rehearses && backup_commands_rehearse(cli, false, &e) != ERR_OK) {
        (void)err_wrap(&e, "the rehearsal failed");
        return cli_fail(cli, &e);
    }
    enum cli_exit exit = verify(cli, true);
    if (!object_url_is(cli_argument(cli, 0))) {
        return backup_commands_verify_earlier(cli, exit);
    }
    if (exit == CLI_OK) {
        cli_note(cli, "checked only this backup; 'tidemark backup list' has the URL of each");
    }
    return exit;
}

/* --- backup --- */

struct copy {
    struct backup_progress progress;
    /* Set for a target directory. For an S3 bucket, 'bucket' and 'upload' are set instead. */
    struct backup_store *store;
    struct object_store *bucket;
    struct backup_upload *upload;
    uint64_t rate;       /* bytes a second; 0: no limit */
    uint64_t cluster_id; /* that the backup must have; 0: any */
    /* First response of the latest attempt, with the backup's description. */
    Tidemark__V1__BackupResponse *first;
    /* The current request if it was shortened, else NULL. */
    Tidemark__V1__BackupRequest *short_request;
    enum err_code code; /* the result of storing the received data */
    struct err err;
};

static void forget_first(struct copy *c)
{
    if (c->first != NULL) {
        tidemark__v1__backup_response__free_unpacked(c->first, NULL);
        c->first = NULL;
    }
}

static enum err_code read_description(struct copy *c, struct bytes message, struct err *e)
{
    c->first = tidemark__v1__backup_response__unpack(NULL, message.size, message.data);
    if (c->first == NULL || c->first->description == NULL) {
        return err_set(e, ERR_CORRUPT, "the node sent no description");
    }
    return backup_description_check(c->first->description, e);
}

static enum err_code take_description(struct copy *c, struct bytes message, struct err *e)
{
    if (read_description(c, message, e) != ERR_OK) {
        return ERR_CORRUPT;
    }
    if (c->short_request != NULL && !backup_request_fits(c->short_request, c->first->description)) {
        return err_set(e, ERR_NOT_FOUND, "the node has written a newer checkpoint meanwhile");
    }
    const Tidemark__V1__BackupDescription *d = c->first->description;
    if (c->cluster_id != 0 && d->cluster_id != c->cluster_id) {
        return err_set(e, ERR_STATE,
                       "the backup of cluster %016" PRIx64
                       " has reached a node of cluster %016" PRIx64
                       "; remove that node from --endpoints",
                       c->cluster_id, d->cluster_id);
    }
    c->progress.size = backup_description_size(d);
    return c->upload != NULL ? backup_upload_begin(c->upload, d, &c->progress.done, e)
                             : backup_store_begin(c->store, d, &c->progress.done, e);
}

/* Sleeps to keep to the rate limit. This also throttles the node, which sends no faster than the
 * client reads. */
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
    const struct wire_target fields[] = {
        wire_to_uint(PB_BACKUP_RESPONSE_FILE, &file),
        wire_to_uint(PB_BACKUP_RESPONSE_OFFSET, &offset),
        wire_to_bytes(PB_BACKUP_RESPONSE_DATA, &data),
    };
    if (!WIRE_READ(message, fields) || data.size == 0) {
        return err_set(e, ERR_CORRUPT, "the node's response is not a valid BackupResponse");
    }
    backup_progress_add(&c->progress, data.size);
    return c->upload != NULL ? backup_upload_put(c->upload, file, offset, data, e)
                             : backup_store_put(c->store, file, offset, data, e);
}

static enum cluster_wish take_message(void *context, struct bytes message)
{
    struct copy *c = context;
    c->code =
        c->first == NULL ? take_description(c, message, &c->err) : take_piece(c, message, &c->err);
    if (c->code != ERR_OK) {
        return CLUSTER_STOP;
    }
    keep_rate(c);
    return CLUSTER_GO_ON;
}

static enum cluster_wish take_only_description(void *context, struct bytes message)
{
    struct copy *c = context;
    c->code = read_description(c, message, &c->err);
    return CLUSTER_STOP;
}

static enum err_code stream(struct copy *c, const struct buf *message,
                            enum cluster_wish (*take)(void *context, struct bytes message),
                            struct err *e)
{
    struct cluster_request request = {"/tidemark.v1.Admin/Backup", buf_bytes(message),
                                      CLUSTER_RESUMED};
    forget_first(c);
    c->code = ERR_OK;
    enum err_code code = cluster_stream(c->progress.cli->cluster, &request, take, c, e);
    if (c->code != ERR_OK) {
        *e = c->err;
        return c->code;
    }
    return code;
}

/* Fetches only the backup's description, and rewrites the request in the short form, which refers
 * to that description. */
static enum err_code shorten(struct copy *c, uint64_t index_min, struct buf *message, struct err *e)
{
    struct buf question = {0};
    wire_put_uint(&question, PB_BACKUP_REQUEST_INDEX_MIN, index_min);
    enum err_code code = stream(c, &question, take_only_description, e);
    buf_deinit(&question);
    if (c->first == NULL || c->code != ERR_OK) {
        return code != ERR_OK ? code : err_set(e, ERR_CORRUPT, "the node sent no description");
    }
    backup_request_shorten(message, c->first->description);
    c->short_request = backup_request_decode(buf_bytes(message));
    return ERR_OK;
}

static enum err_code attempt(struct copy *c, uint64_t index_min, struct err *e)
{
    struct buf message = {0};
    wire_put_uint(&message, PB_BACKUP_REQUEST_INDEX_MIN, index_min);
    forget_first(c);
    enum err_code code = c->upload != NULL ? backup_upload_list(c->upload, &message, e)
                                           : backup_store_list(c->store, &message, e);
    if (code == ERR_OK) {
        code = stream(c, &message, take_message, e);
    }
    if (code == ERR_FULL && c->first == NULL) { /* the request is too large for the node */
        code = shorten(c, index_min, &message, e);
        if (code == ERR_OK) {
            code = stream(c, &message, take_message, e);
        }
        backup_request_free(c->short_request);
        c->short_request = NULL;
    }
    buf_deinit(&message);
    if (code != ERR_OK) {
        return code;
    }
    return c->upload != NULL ? backup_upload_finish(c->upload, e)
                             : backup_store_finish(c->store, e);
}

/* Copies a checkpoint. A broken stream resumes on the next node, and the files already received are
 * kept. */
static enum err_code copy_checkpoint(struct copy *c, uint64_t index_min, struct err *e)
{
    struct cli *cli = c->progress.cli;
    struct err shown = {0};
    for (unsigned attempts = 1;; attempts++) {
        enum err_code code = attempt(c, index_min, e);
        bool broke = c->first != NULL && (code == ERR_UNAVAILABLE || code == ERR_DEADLINE);
        bool lacks_parts = c->first != NULL && code == ERR_NOT_FOUND; /* no fault of the node */
        bool bucket_is_down = c->bucket != NULL && c->bucket->is_down;
        if ((!broke && !lacks_parts && code != ERR_CORRUPT) || bucket_is_down ||
            attempts == ATTEMPTS_MAX) {
            return code;
        }
        if (!s3_reply_is_repeat(e->text, shown.text)) {
            cli_note(cli, "%s%s; retrying", cli->progress ? "\r\x1b[K" : "", e->text);
            shown = *e;
        }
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
    (void)wire_read_one(buf_bytes(&reply), wire_to_uint(PB_CHECKPOINT_RESPONSE_INDEX, index));
    buf_deinit(&reply);
    if (code == ERR_OK || code == ERR_PERMISSION) {
        return code;
    }
    if (code != ERR_DEADLINE) {
        return err_wrap(e, "cannot write a checkpoint (--no-checkpoint needs none)");
    }
    return err_wrap(e, "cannot write a checkpoint (raise --timeout, or copy the last one with "
                       "--no-checkpoint)");
}

/* A fenced node serves backups, but lacks all writes since the recovery. It is therefore copied
 * only if it is the sole endpoint. */
static enum err_code choose_cluster(struct copy *c, struct err *e)
{
    struct cluster_view_choice choice = cluster_view_prefer_member(c->progress.cli->cluster);
    if (choice.fenced != NULL) {
        return err_set(e, ERR_STATE,
                       "%s is fenced, and no other endpoint has a leader; give the nodes of the "
                       "new cluster in --endpoints, or one fenced node alone to copy its old data",
                       choice.fenced);
    }
    c->cluster_id = choice.cluster_id;
    return ERR_OK;
}

static enum err_code open_target(struct copy *c, const char *target, struct err *e)
{
    struct cli *cli = c->progress.cli;
    if (!object_url_is(target)) {
        enum err_code code = backup_store_open(io_posix(), target, &c->store, e);
        if (code == ERR_OK && flag_is_set(cli->flags, "keep")) {
            backup_store_keep_previous(c->store);
        }
        return code;
    }
    c->bucket = cli_store_open(cli);
    const struct backup_upload_options options = {.store = c->bucket,
                                                  .place = target,
                                                  .chunk_size = BACKUP_UPLOAD_CHUNK_SIZE,
                                                  .is_full = flag_switch(cli->flags, "full")};
    return backup_upload_open(&options, &c->upload, e);
}

static void note_archived(const struct copy *c)
{
    size_t count = c->upload != NULL ? backup_upload_archived_count(c->upload) : 0;
    if (count > 0) {
        cli_note(c->progress.cli,
                 "warning: %zu %s of earlier backups %s in an archive storage class, so this "
                 "backup has its own copies. Those backups cannot be verified or restored until "
                 "the store has restored the objects. Remove the lifecycle rule that moves them",
                 count, count == 1 ? "object" : "objects", count == 1 ? "is" : "are");
    }
}

/* Records the backup in the cluster. The backup is valid without that, so a failure is only a
 * warning. The timeout is short, because a cluster without a majority can be backed up but cannot
 * record it. */
static void record(struct cli *cli, const Tidemark__V1__BackupDescription *d, bool is_verified)
{
    enum { RECORD_TIMEOUT_MS = 5000 };
    struct buf message = {0};
    struct buf reply = {0};
    struct err e;
    wire_put_uint(&message, PB_RECORD_BACKUP_REQUEST_INDEX, d->index);
    wire_put_uint(&message, PB_RECORD_BACKUP_REQUEST_BYTES, backup_description_size(d));
    wire_put_str(&message, PB_RECORD_BACKUP_REQUEST_PLACE, cli_argument(cli, 0));
    wire_put_uint(&message, PB_RECORD_BACKUP_REQUEST_VERIFIED, is_verified ? 1 : 0);
    struct cluster_request request = {.path = "/tidemark.v1.Admin/RecordBackup",
                                      .message = buf_bytes(&message)};
    cluster_limit_timeout(cli->cluster, RECORD_TIMEOUT_MS);
    if (cluster_call(cli->cluster, &request, &reply, NULL, &e) != ERR_OK) {
        cli_note(cli,
                 "warning: the backup is complete, but the cluster's status and metrics may not "
                 "show it: %s",
                 e.text);
    }
    buf_deinit(&message);
    buf_deinit(&reply);
}

static bool prunes(const struct cli *cli)
{
    return flag_is_set(cli->flags, "keep") || flag_list_count(cli->flags, "archive") > 0;
}

/* Rehearses, verifies and prunes as requested, and then records the backup. After a failure nothing is
 * recorded, so that the alert for an outdated backup fires. */
static enum cli_exit conclude(const struct copy *c)
{
    struct cli *cli = c->progress.cli;
    bool verifies = flag_switch(cli->flags, "verify") || flag_is_set(cli->flags, "rehearse");
    struct err e;
    if (flag_is_set(cli->flags, "rehearse") && backup_commands_rehearse(cli, true, &e) != ERR_OK) {
        (void)err_wrap(
            &e,
            "the backup is copied, but the rehearsal failed, so nothing was pruned or recorded");
        return cli_fail(cli, &e);
    }
    if (prunes(cli) && backup_commands_prune(cli, &e) != ERR_OK) {
        (void)err_wrap(&e, "the backup is copied, but verifying or pruning failed");
        return cli_fail(cli, &e);
    }
    enum cli_exit exit = verifies && !prunes(cli) ? verify(cli, false) : CLI_OK;
    if (exit != CLI_OK) {
        return exit;
    }
    record(cli, c->first->description, verifies || prunes(cli));
    if (strcmp(cli->command->path, "backup") != 0) {
        return CLI_OK; /* standard output belongs to the command that has asked for the backup */
    }
    return print_summary(&c->progress, c->first->description, "bytes_copied");
}

static enum cli_exit check_usage(struct cli *cli)
{
    const char *target = cli_argument(cli, 0);
    if (strstr(target, "://") != NULL && !object_url_is(target)) {
        return cli_usage(cli, "a backup goes to a directory or to s3://bucket/prefix; "
                              "AWS_ENDPOINT_URL names the server");
    }
    struct err e;
    if (private_tmp_refuse(target, &e) != ERR_OK) {
        return cli_usage(cli, "%s", e.text);
    }
    if (flag_switch(cli->flags, "full") && !object_url_is(target)) {
        return cli_usage(cli,
                         "--full applies to a bucket; in a directory, every run checks all parts");
    }
    if (prunes(cli) && object_url_is(target) && !flag_is_set(cli->flags, "keep")) {
        return cli_usage(cli, "say with --keep N how many backups stay");
    }
    if (backup_is_earlier(target)) {
        return cli_usage(cli, "this names an earlier backup; name the directory that holds it");
    }
    return CLI_OK;
}

static enum cli_exit run_backup(struct cli *cli)
{
    enum cli_exit exit = check_usage(cli);
    if (exit != CLI_OK || cli_cluster(cli, &exit) == NULL) {
        return exit;
    }
    struct copy c = {.progress = {.cli = cli}, .rate = flag_uint(cli->flags, "rate") * LIMIT_MIB};
    struct err e = {0};
    uint64_t index = 0;
    enum err_code code = open_target(&c, cli_argument(cli, 0), &e);
    if (code == ERR_OK) {
        code = choose_cluster(&c, &e);
    }
    if (code == ERR_OK && !flag_switch(cli->flags, "no-checkpoint")) {
        code = write_checkpoint(cli, &index, &e);
    }
    if (code == ERR_OK) {
        c.progress.started_us = io_monotonic_us(io_posix());
        code = copy_checkpoint(&c, index, &e);
        backup_progress_show(&c.progress, true);
    }
    bool is_copied = code == ERR_OK && c.first != NULL;
    if (is_copied) {
        note_archived(&c);
    } else {
        exit = cli_fail(cli, &e);
        if (exit == CLI_UNREACHABLE && cli->credentials.authorization[0] != '\0' &&
            c.first == NULL) {
            cli_note(cli, "a cluster with users needs a leader for a backup; without one, stop a "
                          "node and copy its data directory");
        }
        if (c.progress.moved > 0) {
            cli_note(cli, "run the command again to resume the backup");
        }
    }
    backup_store_close(c.store);
    backup_upload_close(c.upload); /* releases the lock, which pruning needs */
    object_store_close(c.bucket);
    if (is_copied) {
        exit = conclude(&c);
    }
    forget_first(&c);
    return exit;
}

static enum cli_exit expand_and_verify(struct cli *cli)
{
    return backup_commands_expand(cli, run_verify);
}

static enum cli_exit expand_and_backup(struct cli *cli)
{
    return backup_commands_expand(cli, run_backup);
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
     .help = "copy the node's last checkpoint; without users, that needs no leader"},
    {.name = "full",
     .type = FLAG_SWITCH,
     .help = "in a bucket, upload every part again, and share none with earlier backups"},
    {.name = "verify",
     .type = FLAG_SWITCH,
     .help = "afterwards check every checksum of the backup"},
    {.name = "rehearse",
     .type = FLAG_FILE,
     .value_name = "SCRATCH",
     .environment = "TIDEMARK_REHEARSE",
     .help = "afterwards restore the backup and --archive in this directory, and read every row"},
    {.name = "keep",
     .type = FLAG_UINT,
     .value_name = "N",
     .help = "afterwards verify and keep the newest N backups, and delete the others",
     .min = 1,
     .max = 1000000},
    {.name = "archive",
     .type = FLAG_LIST,
     .value_name = "DIR|URL",
     .help =
         "afterwards verify, and delete this archive's files from before the oldest kept backup"},
};

static const struct flag_definition verify_flags[] = {
    {.name = "rehearse",
     .type = FLAG_FILE,
     .value_name = "SCRATCH",
     .help = "also restore the backup in this directory, and read every row"},
    {.name = "archive",
     .type = FLAG_LIST,
     .value_name = "DIR|URL",
     .help = "with --rehearse, also replay this archive"},
};

enum cli_exit backup_commands_take(struct cli *cli, const char *target)
{
    char *argv[4] = {message_text("backup")};
    int argc = 1;
    if (flag_switch(cli->flags, "instance-role")) {
        argv[argc++] = message_text("--instance-role");
    }
    argv[argc++] = message_text("--");
    argv[argc++] = message_text(target);
    size_t counts[] = {0, sizeof backup_flags / sizeof backup_flags[0]};
    const struct flag_definition *tables[] = {cli_global_flags(&counts[0]), backup_flags};
    const struct flag_set *outer = cli->flags;
    struct flag_set *flags = NULL;
    struct err e;
    if (object_url_check_slashes(target, &e) != ERR_OK ||
        flag_set_open(&(struct flag_request){tables, counts, 2, NULL}, argc, argv, &flags, &e) !=
            ERR_OK) {
        return cli_fail(cli, &e);
    }
    cli->flags = flags;
    enum cli_exit exit = expand_and_backup(cli);
    cli->flags = outer;
    flag_set_close(flags);
    return exit;
}

/* "backup verify" comes first, because the first match wins. */
static const struct cli_command commands[] = {
    {.path = "backup verify",
     .arguments = "DIR|URL",
     .arguments_min = 1,
     .arguments_max = 1,
     .arguments_are_files = true,
     .summary = "check every checksum of a backup, without a cluster",
     .details = "  Checks all backups of a directory, or one backup in a bucket.\n"
                "  Exits with 1 if a file is missing or corrupt, and names each such file.",
     .flags = verify_flags,
     .flag_count = sizeof verify_flags / sizeof verify_flags[0],
     .run = expand_and_verify},
    {.path = "backup",
     .arguments = "DIR|URL",
     .arguments_min = 1,
     .arguments_max = 1,
     .arguments_are_files = true,
     .summary = "copy a consistent checkpoint of the running cluster to a directory or a bucket",
     .details =
         "  The backup has every write that was acknowledged before the command began. An\n"
         "  interrupted backup resumes. A later run into the same DIR checks the files\n"
         "  that it keeps, copies the new and the corrupt ones, and replaces the old backup\n"
         "  when the new one is complete. With --keep, and from then on, the old backup stays\n"
         "  and shares its unchanged files. DIR then names the newest one.\n"
         "\n"
         "  A URL is s3://bucket/prefix. There each run adds a backup, which shares parts with\n"
         "  the previous one; 'tidemark backup prune' deletes old ones. The variables AWS_* or\n"
         "  ~/.aws/credentials give the credentials, the region and the endpoint.\n"
         "\n"
         "  {cluster} in DIR or URL stands for the id of the cluster.\n"
         "\n"
         "  When all steps have succeeded, the cluster records the backup for its metrics.",
     .flags = backup_flags,
     .flag_count = sizeof backup_flags / sizeof backup_flags[0],
     .run = expand_and_backup},
};

const struct cli_commands commands_of_backup = CLI_COMMANDS(commands);
