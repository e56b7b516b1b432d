/* SPDX-License-Identifier: Apache-2.0 */
/* Uploads an incremental, resumable backup to an object store. It reuses the chunks of the previous
 * backup and of interrupted attempts. */
#include "s3/backup_upload.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "io/content_hash.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"

enum { ATTEMPT_RANDOM_BITS = 20 };

/* The chunks of a part that are already in the object store. */
struct stored {
    /* Must be first: compare_names() treats the struct as a string. */
    char name[BACKUP_FILE_NAME_SIZE_MAX + 1];
    struct backup_chunks chunks;
};

struct backup_upload {
    struct backup_series series;
    struct backup_record previous; /* the newest backup's record; zeroed if there is none */
    uint64_t sequence;
    size_t chunk_size;
    bool is_full;
    struct object_listing doubted; /* the names of the files whose chunks had a wrong hash */

    /* The current attempt. */
    uint64_t attempt; /* id of the attempt; later attempts have higher ids if the clocks agree */
    struct stored *stored; /* sorted by name */
    size_t stored_count;
    size_t stored_capacity;
    size_t archived_count; /* listed chunks that are in an archive storage class */
    const Tidemark__V1__BackupDescription *next;
    struct backup_chunks *files; /* the chunks of each file in 'next' */
    size_t file_count;

    bool is_in_file;
    uint64_t position; /* index of the file being uploaded */
    bool hashes;       /* the file arrives from offset 0, so it is hashed on the way */
    struct content_hash hash;
    struct buf unsent;
};

static void end_attempt(struct backup_upload *u)
{
    while (u->stored_count > 0) {
        backup_chunks_deinit(&u->stored[--u->stored_count].chunks);
    }
    while (u->file_count > 0) {
        backup_chunks_deinit(&u->files[--u->file_count]);
    }
    mem_free(u->files);
    u->files = NULL;
    u->next = NULL;
    u->is_in_file = false;
    content_hash_deinit(&u->hash);
    buf_reset(&u->unsent);
}

enum err_code backup_upload_open(const struct backup_upload_options *options,
                                 struct backup_upload **out, struct err *e)
{
    CHECK(options->chunk_size > 0 && options->chunk_size <= BACKUP_CHUNK_SIZE_MAX);
    struct backup_upload *u = mem_zalloc(sizeof *u);
    u->chunk_size = options->chunk_size;
    u->is_full = options->is_full;
    enum err_code code = backup_series_init(&u->series, options->store, options->place, true, e);
    u->sequence = backup_series_sequence(&u->series) + 1;
    if (code == ERR_OK && u->sequence > BACKUP_SEQUENCE_MAX) {
        code = err_set(e, ERR_RANGE, "%s has no backup number left; name another prefix",
                       u->series.place);
    }
    /* If the newest backup's record is unreadable, the new backup reuses none of its chunks. */
    if (code == ERR_OK && u->series.backups.count > 0 &&
        !u->series.backups.items[u->series.chosen].is_archived) {
        code = backup_series_load(&u->series, u->series.chosen, &u->previous, e);
        if (code == ERR_INVALID && u->series.backups.items[u->series.chosen].may_be_archived) {
            code = ERR_OK;
        }
    }
    if (code != ERR_OK) {
        backup_upload_close(u);
        return code;
    }
    *out = u;
    return ERR_OK;
}

void backup_upload_close(struct backup_upload *u)
{
    if (u != NULL) {
        end_attempt(u);
        mem_free(u->stored);
        buf_deinit(&u->unsent);
        object_listing_deinit(&u->doubted);
        backup_record_deinit(&u->previous);
        backup_series_deinit(&u->series);
        mem_free(u);
    }
}

/* --- finding reusable chunks --- */

static int compare_names(const void *a, const void *b)
{
    return strcmp(a, b);
}

static struct stored *find_stored(const struct backup_upload *u, size_t count, const char *name)
{
    return count == 0 ? NULL : bsearch(name, u->stored, count, sizeof *u->stored, compare_names);
}

static void sort_stored(struct backup_upload *u)
{
    if (u->stored_count > 1) {
        qsort(u->stored, u->stored_count, sizeof *u->stored, compare_names);
    }
}

static struct stored *add_stored(struct backup_upload *u, const char *name)
{
    u->stored = mem_grow(u->stored, &u->stored_capacity, u->stored_count + 1, sizeof *u->stored);
    struct stored *s = &u->stored[u->stored_count++];
    *s = (struct stored){0};
    (void)snprintf(s->name, sizeof s->name, "%s", name);
    return s;
}

/* Whether a file's stored chunks may be reused. Only parts qualify, because only their names
 * identify their content. */
static bool may_keep(const struct backup_upload *u, const char *name)
{
    for (size_t i = 0; i < u->doubted.count; i++) {
        if (strcmp(u->doubted.items[i].name, name) == 0) {
            return false;
        }
    }
    return strncmp(name, "part-", strlen("part-")) == 0;
}

static bool is_listed(const struct object_listing *listing, const char *name,
                      const struct backup_chunks *chunks)
{
    for (size_t i = 0; i < chunks->count; i++) {
        char key[BACKUP_CHUNK_KEY_SIZE];
        const struct object_entry *entry =
            object_listing_find(listing, backup_chunk_key(name, &chunks->items[i], key));
        if (entry == NULL || entry->is_archived || entry->size != chunks->items[i].size) {
            return false;
        }
    }
    return true;
}

static void keep_previous(struct backup_upload *u, const struct object_listing *listing)
{
    const Tidemark__V1__BackupDescription *d = u->previous.description;
    for (size_t i = 0; d != NULL && !u->is_full && i < d->n_files; i++) {
        const struct backup_chunks *chunks = &u->previous.files[i];
        if (may_keep(u, d->files[i]->name) && is_listed(listing, d->files[i]->name, chunks)) {
            struct stored *s = add_stored(u, d->files[i]->name);
            for (size_t k = 0; k < chunks->count; k++) {
                backup_chunks_add(&s->chunks, chunks->items[k]);
            }
        }
    }
    sort_stored(u);
}

/* Reuses the chunks of interrupted attempts. The listing is sorted by file, offset and attempt, and
 * the latest attempt wins at each offset. */
static void keep_interrupted(struct backup_upload *u, const struct object_listing *listing)
{
    size_t previous_count = u->stored_count;
    struct stored *s = NULL;
    for (size_t i = 0; i < listing->count; i++) {
        char name[BACKUP_FILE_NAME_SIZE_MAX + 1];
        struct backup_chunk chunk;
        if (!backup_chunk_parse(listing->items[i].name, name, &chunk) ||
            chunk.sequence != u->sequence || listing->items[i].is_archived ||
            listing->items[i].size == 0 || listing->items[i].size > BACKUP_CHUNK_SIZE_MAX ||
            !may_keep(u, name) || find_stored(u, previous_count, name) != NULL) {
            continue;
        }
        chunk.size = listing->items[i].size;
        s = s != NULL && strcmp(s->name, name) == 0 ? s : add_stored(u, name);
        if (s->chunks.count > 0 && s->chunks.items[s->chunks.count - 1].offset == chunk.offset) {
            s->chunks.count--;
            s->chunks.size = chunk.offset;
        }
        if (chunk.offset == s->chunks.size) {
            backup_chunks_add(&s->chunks, chunk);
        }
    }
    sort_stored(u);
}

/* Reads a byte of each chunk whose storage class does not say whether it can be read. */
static enum err_code find_archived(struct backup_upload *u, struct object_listing *listing,
                                   struct err *e)
{
    struct buf byte = {0};
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < listing->count && code == ERR_OK; i++) {
        struct object_entry *entry = &listing->items[i];
        char name[BACKUP_FILE_NAME_SIZE_MAX + 1];
        char url[IO_PATH_MAX];
        struct backup_chunk chunk;
        struct object_info info;
        struct err why;
        if (!entry->may_be_archived || !backup_chunk_parse(entry->name, name, &chunk)) {
            continue;
        }
        buf_reset(&byte);
        code =
            object_store_get(u->series.store, backup_series_chunk_url(&u->series, entry->name, url),
                             (struct object_range){0, 1}, &byte, &info, &why);
        entry->is_archived = code != ERR_OK;
        code = code == ERR_OK || code == ERR_INVALID ? bucket_lock_keep(&u->series.lock, e)
                                                     : err_set(e, code, "%s", why.text);
    }
    buf_deinit(&byte);
    return code;
}

enum err_code backup_upload_list(struct backup_upload *u, struct buf *request, struct err *e)
{
    struct io *io = u->series.store->io;
    struct object_listing listing = {0};
    end_attempt(u);
    uint64_t attempt = (uint64_t)io_wall_us(io) / 1000 << ATTEMPT_RANDOM_BITS |
                       io_entropy_u64(io) >> (64 - ATTEMPT_RANDOM_BITS);
    u->attempt = attempt > u->attempt ? attempt : u->attempt + 1;
    enum err_code code = backup_series_list_chunks(&u->series, &listing, e);
    if (code == ERR_OK) {
        code = find_archived(u, &listing, e);
    }
    if (code == ERR_OK) {
        keep_previous(u, &listing);
        keep_interrupted(u, &listing);
    }
    u->archived_count = 0;
    for (size_t i = 0; i < listing.count; i++) {
        u->archived_count += listing.items[i].is_archived ? 1 : 0;
    }
    object_listing_deinit(&listing);
    for (size_t i = 0; i < u->stored_count; i++) {
        size_t mark = wire_begin(request, PB_BACKUP_REQUEST_HAVE);
        wire_put_str(request, PB_BACKUP_FILE_NAME, u->stored[i].name);
        wire_put_uint(request, PB_BACKUP_FILE_SIZE, u->stored[i].chunks.size);
        wire_end(request, mark);
    }
    return code;
}

size_t backup_upload_archived_count(const struct backup_upload *u)
{
    return u->archived_count;
}

/* --- copying --- */

enum err_code backup_upload_begin(struct backup_upload *u, const Tidemark__V1__BackupDescription *d,
                                  uint64_t *present, struct err *e)
{
    CHECK(u->next == NULL);
    const Tidemark__V1__BackupDescription *previous = u->previous.description;
    if (backup_description_check(d, e) != ERR_OK) {
        return ERR_CORRUPT;
    }
    if (previous != NULL && previous->cluster_id != d->cluster_id) {
        return err_set(e, ERR_EXISTS,
                       "%s holds backups of cluster %016" PRIx64 ", and this is cluster %016" PRIx64
                       "; name another prefix",
                       u->series.place, previous->cluster_id, d->cluster_id);
    }
    if (previous != NULL && previous->index > d->index) {
        return err_set(e, ERR_EXISTS,
                       "%s holds a backup at index %" PRIu64 ", which is newer than the node's "
                       "checkpoint at %" PRIu64 "; name another prefix or another node",
                       u->series.place, previous->index, d->index);
    }
    u->next = d;
    u->file_count = d->n_files;
    u->files = mem_array(d->n_files, sizeof *u->files);
    *present = 0;
    for (size_t i = 0; i < d->n_files; i++) {
        struct stored *s = find_stored(u, u->stored_count, d->files[i]->name);
        if (s != NULL && s->chunks.size <= d->files[i]->size) {
            u->files[i] = s->chunks;
            s->chunks = (struct backup_chunks){0};
            *present += u->files[i].size;
        }
    }
    return ERR_OK;
}

static void doubt(struct backup_upload *u, const char *name)
{
    object_listing_add(&u->doubted, bytes_str(name), (struct object_entry){0});
}

static enum err_code send_chunk(struct backup_upload *u, struct err *e)
{
    struct backup_chunks *chunks = &u->files[u->position];
    struct backup_chunk chunk = {u->sequence, u->attempt, chunks->size, u->unsent.size};
    char key[BACKUP_CHUNK_KEY_SIZE];
    char url[IO_PATH_MAX];
    (void)backup_chunk_key(u->next->files[u->position]->name, &chunk, key);
    enum err_code code = object_store_put(
        u->series.store, backup_series_chunk_url(&u->series, key, url), buf_bytes(&u->unsent), e);
    if (code == ERR_OK) {
        backup_chunks_add(chunks, chunk);
    }
    buf_reset(&u->unsent);
    return code;
}

static enum err_code end_file(struct backup_upload *u, const Tidemark__V1__BackupFile *f,
                              struct err *e)
{
    char hash[HASH128_TEXT_SIZE];
    hash128_text(content_hash_end(&u->hash), hash);
    content_hash_deinit(&u->hash);
    u->is_in_file = false;
    if (u->hashes && strcmp(hash, f->hash) != 0) {
        doubt(u, f->name);
        return err_set(e, ERR_CORRUPT, "%s: checksum mismatch in the copy", f->name);
    }
    return send_chunk(u, e);
}

enum err_code backup_upload_put(struct backup_upload *u, uint64_t file, uint64_t offset,
                                struct bytes data, struct err *e)
{
    const Tidemark__V1__BackupFile *f =
        u->next != NULL && file < u->next->n_files ? u->next->files[file] : NULL;
    if (f == NULL || (u->is_in_file && file != u->position) || data.size == 0 ||
        offset != u->files[file].size + u->unsent.size || data.size > f->size - offset) {
        return err_set(e, ERR_CORRUPT, "the node sent a piece that was not expected");
    }
    if (!u->is_in_file) {
        u->is_in_file = true;
        u->position = file;
        u->hashes = offset == 0;
    }
    content_hash_add(&u->hash, data);
    enum err_code code = bucket_lock_keep(&u->series.lock, e);
    for (struct cursor in = cursor_of(data); in.size > 0 && code == ERR_OK;) {
        code = u->unsent.size == u->chunk_size ? send_chunk(u, e) : ERR_OK;
        size_t space = u->chunk_size - u->unsent.size;
        buf_put_bytes(&u->unsent, cursor_take(&in, in.size < space ? in.size : space));
    }
    return code == ERR_OK && offset + data.size == f->size ? end_file(u, f, e) : code;
}

/* --- finishing --- */

static bool was_hashed(const struct backup_upload *u, const struct backup_chunks *chunks)
{
    size_t i = 0;
    while (i < chunks->count && chunks->items[i].attempt == chunks->items[0].attempt) {
        i++;
    }
    return i == chunks->count || chunks->items[0].sequence != u->sequence;
}

static enum err_code check_files(struct backup_upload *u, struct err *e)
{
    size_t corrupt_count = 0;
    for (size_t i = 0; i < u->file_count; i++) {
        const Tidemark__V1__BackupFile *f = u->next->files[i];
        if (u->files[i].size != f->size) {
            return err_set(e, ERR_CORRUPT, "the node did not send all of %s", f->name);
        }
        enum err_code code = was_hashed(u, &u->files[i])
                                 ? ERR_OK
                                 : backup_series_verify(&u->series, f, &u->files[i], e);
        if (code == ERR_CORRUPT) {
            doubt(u, f->name);
            corrupt_count++;
        } else if (code != ERR_OK) {
            return code;
        }
    }
    return corrupt_count == 0 ? ERR_OK
                              : err_set(e, ERR_NOT_FOUND, "%zu resumed %s corrupt", corrupt_count,
                                        corrupt_count == 1 ? "part is" : "parts are");
}

/* Fails if the newest backup has changed. This process would then have lost its lock, and the
 * chunks that it reuses may have been pruned. */
static enum err_code check_newest(struct backup_upload *u, struct err *e)
{
    struct backup_series now;
    enum err_code code = backup_series_init(&now, u->series.store, u->series.place, false, e);
    if (code == ERR_OK && backup_series_sequence(&now) + 1 != u->sequence) {
        code = err_set(e, ERR_STATE, "the backups in %s have changed meanwhile", u->series.place);
    }
    backup_series_deinit(&now);
    return code;
}

enum err_code backup_upload_finish(struct backup_upload *u, struct err *e)
{
    if (u->next == NULL) {
        return err_set(e, ERR_CORRUPT, "the node sent no description");
    }
    enum err_code code = check_files(u, e);
    if (code == ERR_OK) {
        code = bucket_lock_keep(&u->series.lock, e);
    }
    if (code == ERR_OK) {
        code = check_newest(u, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    char id[2 * BACKUP_ID_SIZE];
    char url[IO_PATH_MAX];
    struct buf record = {0};
    (void)snprintf(id, sizeof id, "%010" PRIu64 "-%08" PRIx32, u->sequence, (uint32_t)u->attempt);
    backup_record_encode(u->next, u->files, &record);
    code = object_store_put(u->series.store, backup_series_record_url(&u->series, id, url),
                            buf_bytes(&record), e);
    buf_deinit(&record);
    (void)backup_series_mark_url(&u->series, id, url);
    return code == ERR_OK ? object_store_put(u->series.store, url, bytes_str(""), e) : code;
}
