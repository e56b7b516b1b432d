/* SPDX-License-Identifier: Apache-2.0 */
/* The commands `tidemark backup list` and `tidemark backup prune`, which removes old backups and
 * the archive files that no kept backup needs. */
#include <inttypes.h>

#include "base/mem.h"
#include "base/text/utc_text.h"
#include "cli/backup/backup_commands.h"
#include "cli/backup/backup_progress.h"
#include "cli/backup/backup_set.h"
#include "cli/backup/backup_store.h"
#include "cli/backup/cli_store.h"
#include "cli/commands.h"
#include "io/io_posix.h"
#include "proto/archive_file.h"
#include "s3/backup_prune.h"
#include "s3/bucket_io.h"

/* --- backup list --- */

static void list_backup(struct record_writer *w, const char *where,
                        const Tidemark__V1__BackupDescription *d)
{
    char text[UTC_TEXT_SIZE];
    record_str(w, where);
    record_str(w, utc_text_print((int64_t)d->time_ms, 3, text));
    (void)snprintf(text, sizeof text, "%016" PRIx64, d->cluster_id);
    record_str(w, text);
    record_uint(w, d->index);
    record_uint(w, backup_description_size(d));
}

static struct record_writer *begin_list(struct cli *cli)
{
    static const char *const columns[] = {"backup", "time", "cluster_id", "index", "bytes"};
    return cli_list(cli, "backups", columns, sizeof columns / sizeof columns[0]);
}

/* Lists the backups in an S3 bucket. The list continues past a record that is corrupt or in an
 * archive storage class. */
static enum err_code list_series(struct cli *cli, const struct backup_series *s, struct err *e)
{
    struct backup_record record;
    if (s->backups.count == 0) {
        return backup_series_load(s, 0, &record, e);
    }
    struct record_writer *w = begin_list(cli);
    enum err_code code = ERR_OK;
    bool goes_on = true;
    for (size_t i = 0; i < s->backups.count && goes_on; i++) {
        char url[IO_PATH_MAX];
        enum err_code loaded = backup_series_load(s, i, &record, e);
        if (loaded == ERR_OK) {
            list_backup(w, backup_series_record_url(s, s->backups.items[i].name, url),
                        record.description);
        } else {
            code = loaded;
            goes_on = loaded == ERR_CORRUPT || s->backups.items[i].is_archived;
        }
        backup_record_deinit(&record);
    }
    record_close(w);
    return code;
}

static enum err_code list_directory(struct cli *cli, const char *dir, struct err *e)
{
    struct backup_set all;
    enum err_code code = backup_set_init(&all, io_posix(), dir, e);
    if (code == ERR_OK) {
        struct record_writer *w = begin_list(cli);
        for (size_t i = 0; i < all.count; i++) {
            if (all.items[i].description != NULL) {
                list_backup(w, all.items[i].place, all.items[i].description);
            }
        }
        record_close(w);
        code = backup_set_check(&all, 0, e);
    }
    backup_set_deinit(&all);
    return code;
}

static enum cli_exit run_list(struct cli *cli)
{
    const char *place = cli_argument(cli, 0);
    struct err e;
    enum err_code code;
    if (object_url_is(place)) {
        struct object_store *store = cli_store_open(cli);
        struct backup_series s;
        code = backup_series_init(&s, store, place, false, &e);
        if (code == ERR_OK) {
            code = list_series(cli, &s, &e);
        }
        backup_series_deinit(&s);
        object_store_close(store);
    } else {
        code = list_directory(cli, place, &e);
    }
    return code == ERR_OK ? cli_done(cli) : cli_fail(cli, &e);
}

/* --- backup prune --- */

struct pruning {
    struct cli *cli;
    struct io *io; /* accesses the archive files */
    bool is_dry_run;
    struct backup_progress progress;
    struct backup_prune_result backups;
    uint64_t archive_count; /* number of archive files removed */
};

static enum err_code prune_series(struct pruning *p, const char *url, struct err *e)
{
    struct object_store *store = cli_store_open(p->cli);
    struct backup_series s;
    enum err_code code = backup_series_init(&s, store, url, !p->is_dry_run, e);
    if (code == ERR_OK) {
        /* A dry run took no lock, so check the location here. */
        code = backup_series_check_place(url, e);
    }
    s.progress = backup_progress_add;
    s.context = &p->progress;
    if (code == ERR_OK) {
        code = backup_prune(&s, flag_uint(p->cli->flags, "keep"), p->is_dry_run, &p->backups, e);
    }
    backup_series_deinit(&s);
    object_store_close(store);
    return code;
}

/* Verifies the backups from position 'first' on, and counts what goes with the others. */
static enum err_code verify_set(struct pruning *p, const struct backup_set *all, size_t first,
                                struct err *e)
{
    struct backup_files before = backup_set_files(all, 0);
    struct backup_files kept = backup_set_files(all, first);
    enum err_code code = backup_set_check(all, first, e);
    for (size_t i = 0; code == ERR_OK && i < kept.count; i++) {
        code = backup_store_verify(all->io, all->items[all->count - 1].place, kept.items[i], e);
        backup_progress_add(&p->progress, kept.items[i]->size);
    }
    if (code == ERR_OK) {
        const Tidemark__V1__BackupDescription *oldest = all->items[first].description;
        const Tidemark__V1__BackupDescription *last = all->items[all->count - 1].description;
        /* Deleting a corrupt description lets a backup of a lower index follow. */
        oldest = last->index < oldest->index ? last : oldest;
        p->backups = (struct backup_prune_result){.cluster_id = oldest->cluster_id,
                                                  .index_min = oldest->index,
                                                  .kept_count = all->count - first,
                                                  .removed_count = first,
                                                  .removed_size = before.size - kept.size};
    }
    mem_free(before.items);
    mem_free(kept.items);
    return code;
}

static enum err_code prune_directory(struct pruning *p, const char *dir, struct err *e)
{
    uint64_t keep =
        flag_is_set(p->cli->flags, "keep") ? flag_uint(p->cli->flags, "keep") : UINT64_MAX;
    struct backup_store *lock = NULL;
    struct backup_set all;
    enum err_code code = backup_set_init(&all, io_posix(), dir, e);
    if (code == ERR_OK && keep != UINT64_MAX && !p->is_dry_run) {
        code = backup_store_open(io_posix(), dir, &lock, e);
    }
    if (lock != NULL) {
        backup_set_deinit(&all); /* a backup may have ended before the lock was taken */
        code = backup_set_init(&all, io_posix(), dir, e);
    }
    size_t first = all.count > keep ? all.count - (size_t)keep : 0;
    if (code != ERR_OK || verify_set(p, &all, first, e) != ERR_OK) {
        code = err_wrap(e, "nothing was pruned");
    } else if (lock != NULL) {
        code = backup_set_trim(&all, first, e);
    }
    backup_set_deinit(&all);
    backup_store_close(lock);
    return code;
}

enum err_code backup_commands_read_header(struct io *io, const char *path,
                                          struct archive_header *out, struct err *e)
{
    uint8_t bytes[ARCHIVE_HEADER_SIZE_MAX];
    size_t size = 0;
    struct file *file = NULL;
    enum err_code code = io_open(io, path, IO_READ, &file, e);
    if (code == ERR_OK) {
        code = file_read_at(file, 0, bytes, sizeof bytes, &size, e);
    }
    file_close(file);
    if (code == ERR_OK && archive_header_decode(bytes_of(bytes, size), out, e) != ERR_OK) {
        return err_wrap(e, "%s", path);
    }
    return code;
}

/* Removes an archive file of this cluster, unless a kept backup needs it. In that case it sets
 * *is_needed. */
static enum err_code prune_file(struct pruning *p, const char *dir, const char *name,
                                bool *is_needed, struct err *e)
{
    struct archive_header h;
    char path[IO_PATH_MAX];
    if (!archive_name_parse(name, &h) || h.is_gap ||
        (h.names_cluster && h.cluster_id != p->backups.cluster_id)) {
        return ERR_OK;
    }
    enum err_code code = io_join(path, dir, name, e);
    if (code == ERR_OK) {
        code = backup_commands_read_header(p->io, path, &h, e);
    }
    if (code == ERR_OK && h.cluster_id == p->backups.cluster_id) {
        *is_needed = h.range.index_last >= p->backups.index_min;
        code = *is_needed || p->is_dry_run ? ERR_OK : io_unlink(p->io, path, e);
        p->archive_count += code == ERR_OK && !*is_needed ? 1 : 0;
    }
    return code == ERR_NOT_FOUND ? ERR_OK : code; /* a concurrent prune removed the file */
}

/* Removes archive files oldest first, so that an interruption leaves no gap. */
static enum err_code prune_archive(struct pruning *p, const char *dir, bool only_lists,
                                   struct err *e)
{
    struct io_name *names = NULL;
    size_t count = 0;
    bool is_needed = only_lists;
    enum err_code code = io_list(p->io, dir, &names, &count, e);
    for (size_t i = 0; i < count && code == ERR_OK && !is_needed; i++) {
        code = prune_file(p, dir, names[i].name, &is_needed, e);
    }
    mem_free(names);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "--archive");
}

static enum err_code prune_archives(struct pruning *p, bool only_lists, struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < flag_list_count(p->cli->flags, "archive") && code == ERR_OK; i++) {
        const char *dir = flag_list_item(p->cli->flags, "archive", i);
        code = dir[0] != 0 ? object_url_check_slashes(dir, e)
                           : err_set(e, ERR_INVALID, "--archive needs a directory or a URL");
        if (code == ERR_OK) {
            code = prune_archive(p, dir, only_lists, e);
        }
    }
    return code;
}

static enum err_code prune(struct pruning *p, struct err *e)
{
    const char *place = cli_argument(p->cli, 0);
    struct bucket_io *archives = bucket_io_open(cli_store_open(p->cli));
    p->io = bucket_io_io(archives);
    p->progress =
        (struct backup_progress){.cli = p->cli, .started_us = io_monotonic_us(io_posix())};
    /* List only, so that a mistyped --archive fails before any change. */
    enum err_code code = prune_archives(p, true, e);
    if (code == ERR_OK) {
        code = object_url_is(place) ? prune_series(p, place, e) : prune_directory(p, place, e);
        backup_progress_show(&p->progress, true);
    }
    if (code == ERR_OK) {
        code = prune_archives(p, false, e);
    }
    bucket_io_close(archives);
    return code;
}

enum err_code backup_commands_prune(struct cli *cli, struct err *e)
{
    struct pruning p = {.cli = cli};
    enum err_code code = prune(&p, e);
    if (code == ERR_OK) {
        cli_note(cli,
                 "backups verified and kept: %" PRIu64 ", removed: %" PRIu64
                 "; archive files removed: %" PRIu64,
                 p.backups.kept_count, p.backups.removed_count, p.archive_count);
    }
    return code;
}

static enum cli_exit print_result(const struct pruning *p)
{
    static const char *const columns[] = {"backups_kept", "index_kept", "backups_removed",
                                          "bytes_removed", "archive_files_removed"};
    struct record_writer *w = cli_single(p->cli, columns, sizeof columns / sizeof columns[0]);
    record_uint(w, p->backups.kept_count);
    record_uint(w, p->backups.index_min);
    record_uint(w, p->backups.removed_count);
    record_uint(w, p->backups.removed_size);
    record_uint(w, p->archive_count);
    record_close(w);
    if (p->is_dry_run) {
        cli_note(p->cli, "this was a dry run, so nothing was removed");
    }
    return cli_done(p->cli);
}

static enum cli_exit run_prune(struct cli *cli)
{
    const char *place = cli_argument(cli, 0);
    if (object_url_is(place) && !flag_is_set(cli->flags, "keep")) {
        return cli_usage(cli, "say with --keep N how many backups stay");
    }
    if (!flag_is_set(cli->flags, "keep") && flag_list_count(cli->flags, "archive") == 0) {
        return cli_usage(cli,
                         "say with --keep N how many backups stay, or name an --archive to prune");
    }
    if (backup_is_earlier(place)) {
        return cli_usage(cli, "this names an earlier backup; name the directory that holds it");
    }
    struct pruning p = {.cli = cli, .is_dry_run = flag_switch(cli->flags, "dry-run")};
    struct err e;
    return prune(&p, &e) == ERR_OK ? print_result(&p) : cli_fail(cli, &e);
}

static enum cli_exit expand_and_list(struct cli *cli)
{
    return backup_commands_expand(cli, run_list);
}

static enum cli_exit expand_and_prune(struct cli *cli)
{
    return backup_commands_expand(cli, run_prune);
}

static const struct flag_definition prune_flags[] = {
    {.name = "keep",
     .type = FLAG_UINT,
     .value_name = "N",
     .help = "keep the newest N backups",
     .min = 1,
     .max = 1000000},
    {.name = "archive",
     .type = FLAG_LIST,
     .value_name = "DIR|URL",
     .help = "also delete this archive's files from before the oldest kept backup"},
    {.name = "dry-run", .type = FLAG_SWITCH, .help = "verify and count, but delete nothing"},
};

static const struct cli_command commands[] = {
    {.path = "backup list",
     .arguments = "DIR|URL",
     .arguments_min = 1,
     .arguments_max = 1,
     .arguments_are_files = true,
     .summary = "list the backups in a bucket or a directory, without a cluster",
     .details = "  The first column names one backup, for 'backup verify' and 'tidemarkd restore'.",
     .run = expand_and_list},
    {.path = "backup prune",
     .arguments = "DIR|URL",
     .arguments_min = 1,
     .arguments_max = 1,
     .arguments_are_files = true,
     .summary = "delete old backups and the archive files before the kept ones",
     .details =
         "  The command first reads and verifies every kept backup, and deletes nothing if\n"
         "  one is corrupt. It deletes only files of the backups' cluster. If it is\n"
         "  interrupted, run it again.\n"
         "\n"
         "  Example:\n"
         "    tidemark backup prune s3://vault/backups --keep 7 --archive s3://vault/archive",
     .flags = prune_flags,
     .flag_count = sizeof prune_flags / sizeof prune_flags[0],
     .run = expand_and_prune},
};

const struct cli_commands commands_of_pruning = CLI_COMMANDS(commands);
