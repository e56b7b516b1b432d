/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the restores of --rehearse, and compares their results.
 *
 *   backups   ──── older ─────────── covered ─────────── newest
 *   archive   ═══════╪══════ 3 ═════════╪═══ 2 ═══╡         1
 *
 * 1 restores the newest backup, which the archive seldom reaches yet. 2 replays the archive to its
 * end. 3 must give the same rows as the backup at which it stops. */
#include <inttypes.h>

#include "base/check.h"
#include "base/mem.h"
#include "cli/backup/backup_commands.h"
#include "cli/backup/backup_set.h"
#include "cli/backup/cli_store.h"
#include "cli/client/cluster_view.h"
#include "io/io_posix.h"
#include "proto/archive_file.h"
#include "s3/backup_series.h"
#include "s3/bucket_io.h"

struct candidate {
    char place[IO_PATH_MAX];
    uint64_t index;
    char hash[BACKUP_HASH_SIZE]; /* "": it has not been restored */
};

struct rehearsal {
    struct cli *cli;
    uint64_t cluster_id;
    struct candidate *backups; /* oldest first */
    size_t count, capacity;
    uint64_t index_first; /* where archiving began; 0: that file is gone */
    uint64_t index_last;  /* of the archive's files; 0: it has none */
};

/* --- what there is --- */

static void add_backup(struct rehearsal *r, const char *place,
                       const Tidemark__V1__BackupDescription *d)
{
    r->backups = mem_grow(r->backups, &r->capacity, r->count + 1, sizeof *r->backups);
    struct candidate *c = &r->backups[r->count++];
    *c = (struct candidate){.index = d->index};
    (void)snprintf(c->place, sizeof c->place, "%s", place);
    r->cluster_id = d->cluster_id;
}

/* These two skip an earlier backup whose description is corrupt, which verifying reports. */
static enum err_code list_bucket(struct rehearsal *r, const char *url, struct err *e)
{
    struct object_store *store = cli_store_open(r->cli);
    struct backup_series s;
    enum err_code code = backup_series_init(&s, store, url, false, e);
    size_t first = flag_list_count(r->cli->flags, "archive") > 0 ? 0 : s.chosen;
    for (size_t i = first; code == ERR_OK && i <= s.chosen; i++) {
        struct backup_record record = {0};
        char place[IO_PATH_MAX];
        code = backup_series_load(&s, i, &record, e);
        if (code == ERR_OK) {
            add_backup(r, backup_series_record_url(&s, s.backups.items[i].name, place),
                       record.description);
        } else if (code == ERR_CORRUPT && i < s.chosen) {
            code = ERR_OK;
        }
        backup_record_deinit(&record);
    }
    backup_series_deinit(&s);
    object_store_close(store);
    return code;
}

static enum err_code list_directory(struct rehearsal *r, const char *dir, struct err *e)
{
    struct backup_set all;
    enum err_code code = backup_set_init(&all, io_posix(), dir, e);
    for (size_t i = 0; code == ERR_OK && i < all.count; i++) {
        if (all.items[i].description != NULL) {
            add_backup(r, all.items[i].place, all.items[i].description);
        }
    }
    backup_set_deinit(&all);
    return code;
}

/* Reads the headers of the cluster's last file in one place, and of its file number 1. */
static enum err_code measure_archive(struct rehearsal *r, struct io *io, const char *dir,
                                     struct err *e)
{
    struct io_name *names = NULL;
    size_t count = 0;
    bool has_last = false;
    enum err_code code = io_list(io, dir, &names, &count, e);
    while (code == ERR_OK && count-- > 0) {
        struct archive_header h;
        char path[IO_PATH_MAX];
        if (!archive_name_parse(names[count].name, &h) || h.is_gap ||
            (h.names_cluster && h.cluster_id != r->cluster_id) ||
            (has_last && h.range.number != 1)) {
            continue;
        }
        code = io_join(path, dir, names[count].name, e);
        code = code == ERR_OK ? backup_commands_read_header(io, path, &h, e) : code;
        if (code == ERR_OK && h.cluster_id == r->cluster_id) {
            has_last = true;
            r->index_last = h.range.index_last > r->index_last ? h.range.index_last : r->index_last;
            r->index_first = h.range.number == 1 ? h.range.index_first : r->index_first;
        }
    }
    mem_free(names);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "--archive");
}

static enum err_code ask_stored_index(const struct rehearsal *r, uint64_t *index, struct err *e)
{
    Tidemark__V1__ClusterStatusResponse *status = NULL;
    if (cluster_view_ask(r->cli, &status, e) != ERR_OK) {
        return err_wrap(e, "cannot ask the cluster where its archive ends");
    }
    for (size_t i = 0; i < status->n_nodes; i++) {
        const Tidemark__V1__ArchiveStatus *a = status->nodes[i]->archive;
        *index = a != NULL && a->last_index > *index ? a->last_index : *index;
    }
    tidemark__v1__cluster_status_response__free_unpacked(status, NULL);
    return ERR_OK;
}

/* Only the cluster knows whether the last files are missing. It is asked first, because the archive
 * grows meanwhile. */
static enum err_code measure_archives(struct rehearsal *r, bool is_live, struct err *e)
{
    uint64_t stored = 0;
    enum err_code code = is_live ? ask_stored_index(r, &stored, e) : ERR_OK;
    struct bucket_io *archives = bucket_io_open(cli_store_open(r->cli));
    for (size_t i = 0; code == ERR_OK && i < flag_list_count(r->cli->flags, "archive"); i++) {
        code = measure_archive(r, bucket_io_io(archives),
                               flag_list_item(r->cli->flags, "archive", i), e);
    }
    bucket_io_close(archives);
    if (code == ERR_OK && stored > r->index_last && stored >= r->backups[0].index) {
        return err_set(e, ERR_NOT_FOUND,
                       "an archive file is missing: the cluster has stored entry %" PRIu64
                       ", but the files end at entry %" PRIu64 "; add the --archive that has it",
                       stored, r->index_last);
    }
    return code;
}

/* --- the restores --- */

static enum err_code restore(struct cli *cli, const struct candidate *from, uint64_t until,
                             char hash[BACKUP_HASH_SIZE], struct err *e)
{
    uint64_t started_us = io_monotonic_us(io_posix());
    enum err_code code = backup_commands_try(cli, from->place, until, hash, e);
    if (code == ERR_OK) {
        cli_note(cli, "restored and read %s%s up to entry %" PRIu64 " in %.1f s", from->place,
                 until != 0 ? " with the archive" : "", until != 0 ? until : from->index,
                 (double)(io_monotonic_us(io_posix()) - started_us) / 1e6);
    }
    return code;
}

static enum err_code compare(struct cli *cli, const struct candidate *older,
                             struct candidate *newer, struct err *e)
{
    char hash[BACKUP_HASH_SIZE];
    enum err_code code = restore(cli, older, newer->index, hash, e);
    if (code == ERR_OK && newer->hash[0] == '\0') {
        code = restore(cli, newer, 0, newer->hash, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    if (strcmp(hash, newer->hash) != 0) {
        return err_set(e, ERR_CORRUPT,
                       "at entry %" PRIu64 ", the archive gives other data than the backup; keep "
                       "both, and compare the nodes with 'tidemark hash'",
                       newer->index);
    }
    cli_note(cli, "the archive and the backup agree at entry %" PRIu64 ": hash %s", newer->index,
             hash);
    return ERR_OK;
}

/* Returns the newest backup before entry 'index' that the archive continues, or NULL. */
static struct candidate *find_before(const struct rehearsal *r, uint64_t index)
{
    for (size_t i = r->count; i-- > 0;) {
        if (r->backups[i].index < index && r->backups[i].index + 1 >= r->index_first) {
            return &r->backups[i];
        }
    }
    return NULL;
}

static enum err_code replay(struct rehearsal *r, bool is_live, struct err *e)
{
    struct candidate *covered = find_before(r, r->index_last + 1);
    if (covered == NULL || find_before(r, r->index_last) == NULL) {
        if (!is_live) {
            return err_set(e, ERR_NOT_FOUND,
                           "the archive has no file of this cluster after a backup; check "
                           "--archive, or call pg_switch_wal() and retry");
        }
        cli_note(r->cli, "warning: the archive was not replayed, because it has no file after a "
                         "backup yet; with --keep, the next run replays it");
        return ERR_OK;
    }
    char hash[BACKUP_HASH_SIZE];
    enum err_code code =
        covered->index < r->index_last ? restore(r->cli, covered, r->index_last, hash, e) : ERR_OK;
    const struct candidate *older = find_before(r, covered->index);
    if (code == ERR_OK && older == NULL) {
        cli_note(r->cli, "the result was not compared, because the archive covers only one backup");
    }
    return code == ERR_OK && older != NULL ? compare(r->cli, older, covered, e) : code;
}

enum err_code backup_commands_rehearse(struct cli *cli, bool is_live, struct err *e)
{
    struct rehearsal r = {.cli = cli};
    const char *place = cli_argument(cli, 0);
    enum err_code code =
        object_url_is(place) ? list_bucket(&r, place, e) : list_directory(&r, place, e);
    if (code == ERR_OK) {
        CHECK(r.count > 0);
        struct candidate *newest = &r.backups[r.count - 1];
        code = restore(cli, newest, 0, newest->hash, e);
    }
    if (code == ERR_OK && flag_list_count(cli->flags, "archive") > 0) {
        code = measure_archives(&r, is_live, e);
        code = code == ERR_OK ? replay(&r, is_live, e) : code;
    }
    mem_free(r.backups);
    return code;
}
