/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the files of a checkpoint for a backup, and reads them from the local disk or the object
 * store. */
#include "node/archive/backup_source.h"

#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "io/content_hash.h"
#include "tsdb/checkpoint/manifest.h"
#include "tsdb/cold/cold_objects.h"
#include "tsdb/core/arena.h"
#include "tsdb/store/cold_transfer.h"
#include "tsdb/tier/cold_list.h"
#include "tsdb/tier_weaken.h"
#include "tsdb/tsdb_install.h"

/* Pieces stay below MEM_LARGE_SIZE. A buffer of that size would be allocated from the OS for each
 * piece, and cause page faults each time. */
enum { PIECE_SIZE = 2 * CONTENT_PIECE_SIZE, REQUEST_SIZE = 8 * LIMIT_MIB };

struct backup_source {
    struct backup_source_options options;
    struct arena arena; /* holds 'description' and 'locations' */
    Tidemark__V1__BackupDescription description;
    /* One per file; 'object_size' is 0 if the file is not in the object store. */
    struct cold_location *locations;

    size_t position; /* index of the current file in 'description' */
    uint64_t offset;
    bool is_open;
    struct file *file;   /* NULL while is_open: the file is read from the object store */
    bool was_from_store; /* the last read went to the object store */
    struct buf fetched;  /* the data of the last response from the object store */
    size_t fetched_used;
    bool verifies; /* the file is read from its beginning, so its hash is checked */
    struct content_hash hash;
};

/* --- the description --- */

static void add_file(struct backup_source *s, const char *name, uint64_t size, struct hash128 hash)
{
    Tidemark__V1__BackupFile *f = arena_take(&s->arena, sizeof *f);
    tidemark__v1__backup_file__init(f);
    f->name = memcpy(arena_take(&s->arena, strlen(name) + 1), name, strlen(name) + 1);
    f->size = size;
    f->hash = arena_take(&s->arena, HASH128_TEXT_SIZE);
    hash128_text(hash, f->hash);
    s->locations[s->description.n_files] = (struct cold_location){0};
    s->description.files[s->description.n_files++] = f;
}

static size_t add_part(struct backup_source *s, const struct part_info *info)
{
    char name[PART_NAME_SIZE];
    part_name(info->hash, name);
    add_file(s, name, info->size, info->hash);
    return s->description.n_files - 1;
}

/* Records the location of a cold part. A thawed part is also among the manifest's local parts, so
 * it is not added twice. */
static void add_cold_part(struct backup_source *s, const struct manifest *m,
                          const struct cold_entry *entry)
{
    size_t i = entry->is_thawed ? 0 : m->part_count;
    while (i < m->part_count && !hash128_equal(m->parts[i].hash, entry->info.hash)) {
        i++;
    }
    s->locations[i < m->part_count ? i : add_part(s, &entry->info)] = entry->location;
}

static void describe(struct backup_source *s, const struct manifest *m,
                     const struct cold_entries *cold, const char *name, struct bytes file)
{
    Tidemark__V1__BackupDescription *d = &s->description;
    d->cluster_id = s->options.held.cluster_id;
    d->timeline = s->options.held.timeline;
    d->index = m->index;
    d->term = m->term;
    d->time_ms = (uint64_t)io_wall_us(s->options.io) / 1000;
    d->cluster_version = manifest_cluster_version(file);
    size_t count_max = m->part_count + cold->count + 1;
    d->files = arena_array(&s->arena, count_max, sizeof(void *));
    s->locations = arena_array(&s->arena, count_max, sizeof *s->locations);
    for (size_t i = 0; i < m->part_count; i++) {
        (void)add_part(s, &m->parts[i]);
    }
    bool omits_cold = tier_is_weakened(s->options.tier_weaken, TIER_WEAKEN_BACKUPS);
    for (size_t i = 0; i < cold->count; i++) {
        if (!omits_cold || cold->items[i].is_thawed) {
            add_cold_part(s, m, &cold->items[i]);
        }
    }
    struct content_hash hash = {0};
    content_hash_add(&hash, file);
    add_file(s, name, file.size, content_hash_end(&hash));
    content_hash_deinit(&hash);
}

static enum err_code read_manifest(struct backup_source *s, struct err *e)
{
    const struct backup_source_options *o = &s->options;
    char name[TSDB_NAME_SIZE];
    char path[IO_PATH_MAX];
    struct buf file = {0};
    struct manifest m = {0};
    struct cold_entries cold = {0};
    tsdb_manifest_name(o->held.index, name);
    enum err_code code = io_join(path, o->dir, name, e);
    if (code == ERR_OK) {
        code = io_read_file(o->io, path, LIMIT_MANIFEST_SIZE_MAX, &file, e);
    }
    if (code == ERR_OK) {
        code = manifest_decode_parts(buf_bytes(&file), &m, e);
    }
    if (code == ERR_OK) {
        code = cold_list_read(o->io, o->dir, &m, &cold, e);
    }
    if (code == ERR_OK) {
        describe(s, &m, &cold, name, buf_bytes(&file));
    }
    cold_entries_deinit(&cold);
    manifest_deinit(&m);
    buf_deinit(&file);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "%s", name);
}

enum err_code backup_source_open(const struct backup_source_options *options,
                                 struct backup_source **out, struct err *e)
{
    struct backup_source *s = mem_zalloc(sizeof *s);
    s->options = *options;
    tidemark__v1__backup_description__init(&s->description);
    enum err_code code = read_manifest(s, e);
    if (code != ERR_OK) {
        backup_source_close(s);
        return code;
    }
    backup_source_seek(s, 0, 0);
    *out = s;
    return ERR_OK;
}

static void close_file(struct backup_source *s)
{
    file_close(s->file);
    s->file = NULL;
    s->is_open = false;
    content_hash_deinit(&s->hash);
    buf_reset(&s->fetched);
    s->fetched_used = 0;
}

void backup_source_close(struct backup_source *s)
{
    if (s != NULL) {
        close_file(s);
        buf_deinit(&s->fetched);
        arena_deinit(&s->arena);
        mem_free(s);
    }
}

Tidemark__V1__BackupDescription *backup_source_description(struct backup_source *s)
{
    return &s->description;
}

/* --- reading --- */

void backup_source_seek(struct backup_source *s, size_t file, uint64_t offset)
{
    CHECK(file < s->description.n_files);
    CHECK(offset < s->description.files[file]->size);
    close_file(s);
    s->position = file;
    s->offset = offset;
    s->verifies = offset == 0;
}

bool backup_source_may_wait(const struct backup_source *s)
{
    return s->locations[s->position].object_size != 0;
}

const struct cold_key *backup_source_key(const struct backup_source *s)
{
    return s->was_from_store ? &s->locations[s->position].key : NULL;
}

static uint64_t lower(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* Returns the bytes from the current offset to the end of the file, or to the end of the current
 * object of a cold part. */
static uint64_t size_ahead(const struct backup_source *s)
{
    uint64_t left = s->description.files[s->position]->size - s->offset;
    uint32_t object_size = s->locations[s->position].object_size;
    return object_size == 0 ? left : lower(left, object_size - s->offset % object_size);
}

size_t backup_source_next_size(const struct backup_source *s)
{
    return (size_t)lower(size_ahead(s), PIECE_SIZE);
}

static enum err_code open_file(struct backup_source *s, struct err *e)
{
    char path[IO_PATH_MAX];
    enum err_code code = io_join(path, s->options.dir, s->description.files[s->position]->name, e);
    if (code == ERR_OK) {
        code = io_open(s->options.io, path, IO_READ, &s->file, e);
    }
    s->is_open = code == ERR_OK || backup_source_may_wait(s);
    return s->is_open ? ERR_OK : code;
}

/* Reads a piece from the object store. A piece never spans two requests, because neither pieces nor
 * requests cross the end of an object. */
static enum err_code read_from_store(struct backup_source *s, uint8_t *dst, size_t size,
                                     struct err *e)
{
    _Static_assert(REQUEST_SIZE % PIECE_SIZE == 0, "a request has whole pieces");
    const struct cold_location *l = &s->locations[s->position];
    if (s->options.place.store == NULL) {
        return err_set(e, ERR_UNAVAILABLE,
                       "the part is cold, and the node has no object store; start it with "
                       "--object-store");
    }
    if (s->fetched_used == s->fetched.size) {
        const struct object_range range = {s->offset % l->object_size,
                                           (size_t)lower(size_ahead(s), REQUEST_SIZE)};
        buf_reset(&s->fetched);
        s->fetched_used = 0;
        enum err_code code = cold_objects_get(&s->options.place, &l->key,
                                              s->offset / l->object_size, range, &s->fetched, e);
        if (code != ERR_OK) {
            return code;
        }
    }
    CHECK(size <= s->fetched.size - s->fetched_used);
    memcpy(dst, s->fetched.data + s->fetched_used, size);
    s->fetched_used += size;
    return ERR_OK;
}

static enum err_code end_file(struct backup_source *s, struct err *e)
{
    char hash[HASH128_TEXT_SIZE];
    hash128_text(content_hash_end(&s->hash), hash);
    close_file(s);
    if (s->verifies && strcmp(hash, s->description.files[s->position]->hash) != 0) {
        return err_set(e, ERR_CORRUPT, "checksum mismatch%s",
                       s->was_from_store ? " in the object store" : "");
    }
    return ERR_OK;
}

enum err_code backup_source_read(struct backup_source *s, uint8_t *dst, struct err *e)
{
    const Tidemark__V1__BackupFile *f = s->description.files[s->position];
    size_t size = backup_source_next_size(s);
    CHECK(size > 0);
    enum err_code code = s->is_open ? ERR_OK : open_file(s, e);
    s->was_from_store = code == ERR_OK && s->file == NULL;
    if (code == ERR_OK) {
        code = s->file != NULL ? file_read_exact(s->file, s->offset, dst, size, e)
                               : read_from_store(s, dst, size, e);
    }
    if (code == ERR_OK) {
        if (s->verifies) {
            content_hash_add(&s->hash, bytes_of(dst, size));
        }
        s->offset += size;
        code = s->offset == f->size ? end_file(s, e) : ERR_OK;
    }
    return code == ERR_OK ? ERR_OK : err_wrap(e, "%s", f->name);
}

enum err_code backup_source_confirm_damage(struct backup_source *s, struct err *e)
{
    CHECK(s->was_from_store);
    const struct cold_download_options options = {.location = s->locations[s->position],
                                                  .size = s->description.files[s->position]->size};
    struct cold_download *download = cold_download_open(&options);
    struct cold_progress progress = {0};
    struct err why;
    enum err_code code = ERR_OK;
    while (code == ERR_OK && !progress.done) {
        code = cold_download_step(download, &s->options.place, &progress, &why);
    }
    cold_download_close(download);
    if (code == ERR_OK) {
        return cold_objects_fail_in_transit(s->options.place.url, &options.location.key, e);
    }
    return code == ERR_CORRUPT ? ERR_CORRUPT : err_set(e, code, "%s", why.text);
}
