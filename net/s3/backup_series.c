/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the complete backups under a prefix of an object store, and downloads and verifies their
 * files. */
#include "s3/backup_series.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/mem.h"
#include "io/content_hash.h"

#define RECORDS_DIR "/backups/"

enum { SEQUENCE_DIGITS = 10 };

static bool is_id(const char *name)
{
    return strlen(name) == BACKUP_ID_SIZE - 1 && strspn(name, "0123456789") == SEQUENCE_DIGITS &&
           name[SEQUENCE_DIGITS] == '-' && strspn(name, "0123456789abcdef-") == BACKUP_ID_SIZE - 1;
}

/* If the URL names a single backup's record, moves its id to 'id' and leaves the series' prefix in
 * 'place'. */
static void take_id(char *place, char id[BACKUP_ID_SIZE])
{
    size_t size = strlen(place);
    size_t tail_size = strlen(RECORDS_DIR) + BACKUP_ID_SIZE - 1;
    id[0] = 0;
    if (size <= strlen(OBJECT_URL_SCHEME) + tail_size) {
        return;
    }
    char *tail = place + size - tail_size;
    if (strncmp(tail, RECORDS_DIR, strlen(RECORDS_DIR)) == 0 && is_id(tail + strlen(RECORDS_DIR))) {
        memcpy(id, tail + strlen(RECORDS_DIR), BACKUP_ID_SIZE);
        *tail = 0;
    }
}

static void sort_in(struct backup_series *s, const struct object_listing *all,
                    const struct object_entry *entry)
{
    char id[BACKUP_ID_SIZE];
    char mark[BACKUP_ID_SIZE + sizeof BACKUP_MARK_SUFFIX];
    (void)snprintf(id, sizeof id, "%.*s", BACKUP_ID_SIZE - 1, entry->name);
    (void)snprintf(mark, sizeof mark, "%s" BACKUP_MARK_SUFFIX, id);
    bool is_record = strcmp(entry->name, id) == 0;
    if (entry->is_dir || !is_id(id) || (!is_record && strcmp(entry->name, mark) != 0)) {
        return;
    }
    if (object_listing_find(all, is_record ? mark : id) == NULL) {
        object_listing_add(&s->unpaired, bytes_str(entry->name), *entry);
    } else if (is_record) {
        s->chosen = s->backups.count;
        object_listing_add(&s->backups, bytes_str(id), *entry);
    }
}

static enum err_code list_backups(struct backup_series *s, struct err *e)
{
    char dir[IO_PATH_MAX];
    struct object_listing all = {0};
    enum err_code code =
        object_store_list(s->store, backup_series_record_url(s, "", dir), false, &all, e);
    for (size_t i = 0; i < all.count && code == ERR_OK; i++) {
        sort_in(s, &all, &all.items[i]);
    }
    object_listing_deinit(&all);
    return code;
}

enum err_code backup_series_check_place(const char *url, struct err *e)
{
    char place[IO_PATH_MAX];
    char id[BACKUP_ID_SIZE];
    enum err_code code = object_url_read_place(bytes_str(url), place, e);
    take_id(place, id);
    return code == ERR_OK && id[0] != 0
               ? err_set(e, ERR_INVALID, "%s is a single backup; name %s instead", url, place)
               : code;
}

enum err_code backup_series_init(struct backup_series *s, struct object_store *store,
                                 const char *url, bool locks, struct err *e)
{
    char id[BACKUP_ID_SIZE];
    *s = (struct backup_series){.store = store};
    enum err_code code = object_url_read_place(bytes_str(url), s->place, e);
    if (code == ERR_OK && locks) {
        code = backup_series_check_place(url, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    take_id(s->place, id);
    code = locks ? bucket_lock_take(&s->lock, store, s->place, e) : ERR_OK;
    if (code == ERR_OK) {
        code = list_backups(s, e);
    }
    if (code != ERR_OK || id[0] == 0) {
        return code;
    }
    const struct object_entry *named = object_listing_find(&s->backups, id);
    if (named == NULL) {
        return err_set(e, ERR_NOT_FOUND, "%s has no backup %s; see 'tidemark backup list'",
                       s->place, id);
    }
    s->chosen = (size_t)(named - s->backups.items);
    return ERR_OK;
}

void backup_series_deinit(struct backup_series *s)
{
    bucket_lock_release(&s->lock);
    object_listing_deinit(&s->backups);
    object_listing_deinit(&s->unpaired);
}

uint64_t backup_series_sequence(const struct backup_series *s)
{
    size_t count = s->backups.count;
    return count == 0 ? 0 : strtoull(s->backups.items[count - 1].name, NULL, 10);
}

const char *backup_series_record_url(const struct backup_series *s, const char *id,
                                     char dst[IO_PATH_MAX])
{
    (void)snprintf(dst, IO_PATH_MAX, "%.*s" RECORDS_DIR "%.*s", OBJECT_PLACE_SIZE_MAX, s->place,
                   2 * BACKUP_ID_SIZE, id);
    return dst;
}

const char *backup_series_mark_url(const struct backup_series *s, const char *id,
                                   char dst[IO_PATH_MAX])
{
    size_t size = strlen(backup_series_record_url(s, id, dst));
    (void)snprintf(dst + size, IO_PATH_MAX - size, BACKUP_MARK_SUFFIX);
    return dst;
}

const char *backup_series_chunk_url(const struct backup_series *s, const char *key,
                                    char dst[IO_PATH_MAX])
{
    (void)snprintf(dst, IO_PATH_MAX, "%.*s/files/%.*s", OBJECT_PLACE_SIZE_MAX, s->place,
                   BACKUP_CHUNK_KEY_SIZE, key);
    return dst;
}

enum err_code backup_series_list_chunks(const struct backup_series *s, struct object_listing *out,
                                        struct err *e)
{
    char dir[IO_PATH_MAX];
    return object_store_list(s->store, backup_series_chunk_url(s, "", dir), true, out, e);
}

enum err_code backup_series_load(const struct backup_series *s, size_t position,
                                 struct backup_record *out, struct err *e)
{
    *out = (struct backup_record){0};
    if (position >= s->backups.count) {
        return err_set(e, ERR_NOT_FOUND,
                       "%s has no complete backup; run 'tidemark backup' to make or finish one",
                       s->place);
    }
    char url[IO_PATH_MAX];
    struct buf bytes = {0};
    struct object_info info;
    (void)backup_series_record_url(s, s->backups.items[position].name, url);
    enum err_code code = object_store_get(
        s->store, url, (struct object_range){0, BACKUP_RECORD_SIZE_MAX}, &bytes, &info, e);
    if (code == ERR_OK) {
        code = backup_record_decode(buf_bytes(&bytes), out, e);
        if (code != ERR_OK) {
            (void)err_wrap(e, code == ERR_CORRUPT ? "%s is corrupt; delete that object" : "%s",
                           url);
        }
    }
    buf_deinit(&bytes);
    return code;
}

enum err_code backup_series_read(const struct backup_series *s, const char *name,
                                 const struct backup_chunk *chunk, struct object_range range,
                                 struct buf *out, struct err *e)
{
    char key[BACKUP_CHUNK_KEY_SIZE];
    char url[IO_PATH_MAX];
    struct object_info info;
    (void)backup_series_chunk_url(s, backup_chunk_key(name, chunk, key), url);
    buf_reset(out);
    enum err_code code = object_store_get(s->store, url, range, out, &info, e);
    if (code == ERR_NOT_FOUND) {
        return err_set(e, ERR_CORRUPT, "%s is missing", url);
    }
    if (code == ERR_OK && (info.size != chunk->size || out->size != range.size)) {
        buf_reset(out);
        return err_set(e, ERR_CORRUPT, "%s has %" PRIu64 " bytes instead of %" PRIu64, url,
                       info.size, chunk->size);
    }
    return code;
}

enum err_code backup_series_verify(struct backup_series *s, const Tidemark__V1__BackupFile *file,
                                   const struct backup_chunks *chunks, struct err *e)
{
    struct content_hash hash = {0};
    struct buf bytes = {0};
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < chunks->count && code == ERR_OK; i++) {
        code = s->lock.store != NULL ? bucket_lock_keep(&s->lock, e) : ERR_OK;
        if (code == ERR_OK) {
            code = backup_series_read(s, file->name, &chunks->items[i],
                                      (struct object_range){0, (size_t)chunks->items[i].size},
                                      &bytes, e);
        }
        if (code == ERR_OK) {
            content_hash_add(&hash, buf_bytes(&bytes));
        }
        if (code == ERR_OK && s->progress != NULL) {
            s->progress(s->context, bytes.size);
        }
    }
    char text[HASH128_TEXT_SIZE];
    char url[IO_PATH_MAX];
    hash128_text(content_hash_end(&hash), text);
    content_hash_deinit(&hash);
    buf_deinit(&bytes);
    if (code == ERR_OK && strcmp(text, file->hash) != 0) {
        return err_set(e, ERR_CORRUPT, "%s: checksum mismatch",
                       backup_series_chunk_url(s, file->name, url));
    }
    return code;
}
