/* SPDX-License-Identifier: Apache-2.0 */
/* Prunes backups in an object store by mark and sweep: verifies the kept backups and marks their
 * chunks, then deletes old records and unmarked chunks. */
#include "s3/backup_prune.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"

struct pruning {
    struct backup_series *series;
    bool is_dry_run;
    struct object_listing chunks;
    bool *is_needed; /* per chunk: a kept backup uses it, and its file is verified */
    struct backup_prune_result *result;
};

/* Marks a file's chunks as needed and verifies it. A file that several backups share is verified
 * once. */
static enum err_code keep_file(struct pruning *p, const Tidemark__V1__BackupFile *file,
                               const struct backup_chunks *chunks, struct err *e)
{
    bool is_verified = true;
    for (size_t i = 0; i < chunks->count; i++) {
        char key[BACKUP_CHUNK_KEY_SIZE];
        const struct object_entry *entry =
            object_listing_find(&p->chunks, backup_chunk_key(file->name, &chunks->items[i], key));
        is_verified = is_verified && entry != NULL && p->is_needed[entry - p->chunks.items];
        if (entry != NULL) {
            p->is_needed[entry - p->chunks.items] = true;
        }
    }
    return is_verified ? ERR_OK : backup_series_verify(p->series, file, chunks, e);
}

static enum err_code judge(struct pruning *p, const struct backup_record *r, bool keeps,
                           struct err *e)
{
    const Tidemark__V1__BackupDescription *d = r->description;
    struct backup_prune_result *result = p->result;
    if (result->kept_count > 0 && d->cluster_id != result->cluster_id) {
        return err_set(e, ERR_EXISTS, "it is of another cluster than the newest one; move it away");
    }
    if (!keeps) {
        return ERR_OK;
    }
    result->cluster_id = d->cluster_id;
    result->index_min = d->index < result->index_min ? d->index : result->index_min;
    result->kept_count++;
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < d->n_files && code == ERR_OK; i++) {
        code = keep_file(p, d->files[i], &r->files[i], e);
    }
    return code;
}

/* Goes through the backups, newest first, to decide which stay. The loop runs at least once, so
 * that an empty series gives an error. */
static enum err_code judge_all(struct pruning *p, size_t keep_count, struct err *e)
{
    const struct object_listing *backups = &p->series->backups;
    enum err_code code = ERR_OK;
    for (size_t age = 0; code == ERR_OK && (age == 0 || age < backups->count); age++) {
        size_t position = backups->count - 1 - age;
        struct backup_record record;
        if (age >= keep_count && backups->items[position].is_archived) {
            char url[IO_PATH_MAX];
            return err_set(e, ERR_INVALID,
                           "%s is in an archive storage class, so its cluster is unknown; if that "
                           "backup may go, delete this object and prune again",
                           backup_series_record_url(p->series, backups->items[position].name, url));
        }
        code = backup_series_load(p->series, position, &record, e);
        if (code == ERR_OK) {
            code = judge(p, &record, age < keep_count, e);
            if (code != ERR_OK) {
                (void)err_wrap(e, "backup %s", backups->items[position].name);
            }
        }
        backup_record_deinit(&record);
    }
    return code;
}

static enum err_code remove_object(struct pruning *p, const char *url, struct err *e)
{
    if (p->is_dry_run) {
        return ERR_OK;
    }
    enum err_code code = bucket_lock_keep(&p->series->lock, e);
    return code == ERR_OK ? object_store_remove(p->series->store, url, e) : code;
}

static enum err_code remove_records(struct pruning *p, struct err *e)
{
    struct backup_series *s = p->series;
    char url[IO_PATH_MAX];
    enum err_code code = ERR_OK;
    for (size_t i = 0; i + p->result->kept_count < s->backups.count && code == ERR_OK; i++) {
        const char *id = s->backups.items[i].name;
        code = remove_object(p, backup_series_record_url(s, id, url), e);
        if (code == ERR_OK) {
            code = remove_object(p, backup_series_mark_url(s, id, url), e);
        }
        p->result->removed_count += code == ERR_OK ? 1 : 0;
    }
    for (size_t i = 0; i < s->unpaired.count && code == ERR_OK; i++) {
        const char *name = s->unpaired.items[i].name;
        if (strtoull(name, NULL, 10) <= backup_series_sequence(s)) {
            code = remove_object(p, backup_series_record_url(s, name, url), e);
        }
    }
    return code;
}

static enum err_code remove_unneeded(struct pruning *p, struct err *e)
{
    struct backup_series *s = p->series;
    char url[IO_PATH_MAX];
    enum err_code code = remove_records(p, e);
    for (size_t i = 0; i < p->chunks.count && code == ERR_OK; i++) {
        const struct object_entry *entry = &p->chunks.items[i];
        char name[BACKUP_FILE_NAME_SIZE_MAX + 1];
        struct backup_chunk chunk;
        if (!p->is_needed[i] && backup_chunk_parse(entry->name, name, &chunk) &&
            chunk.sequence <= backup_series_sequence(s)) {
            code = remove_object(p, backup_series_chunk_url(s, entry->name, url), e);
            p->result->removed_size += code == ERR_OK ? entry->size : 0;
        }
    }
    return code;
}

enum err_code backup_prune(struct backup_series *s, size_t keep_count, bool is_dry_run,
                           struct backup_prune_result *out, struct err *e)
{
    CHECK(keep_count > 0);
    CHECK(is_dry_run || s->lock.store != NULL);
    struct pruning p = {.series = s, .is_dry_run = is_dry_run, .result = out};
    *out = (struct backup_prune_result){.index_min = UINT64_MAX};
    enum err_code code = backup_series_list_chunks(s, &p.chunks, e);
    p.is_needed = mem_array(p.chunks.count + 1, sizeof *p.is_needed);
    if (code == ERR_OK) {
        code = judge_all(&p, keep_count, e);
    }
    if (code == ERR_OK) {
        code = remove_unneeded(&p, e);
    } else {
        (void)err_wrap(e, "nothing was pruned");
    }
    mem_free(p.is_needed);
    object_listing_deinit(&p.chunks);
    return code;
}
