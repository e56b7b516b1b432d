/* SPDX-License-Identifier: Apache-2.0 */
/* tsdb_rescue(): copies the newest readable checkpoint, with its intact parts, out of a corrupt
 * data directory. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "io/content_hash.h"
#include "tsdb/checkpoint/manifest.h"
#include "tsdb/state/db.h"
#include "tsdb/tier/cold_list.h"
#include "tsdb/tsdb_install.h"
#include "tsdb/tsdb_rescue.h"

enum { COPY_SIZE = CONTENT_PIECE_SIZE };

struct rescue {
    const struct tsdb_rescue_options *options;
    struct io *io;
    const char *from;
    const char *to;
    struct tsdb_rescued *out;
    struct manifest manifest;
    struct cold_entries cold; /* empty if a list file is corrupt */
};

static void note_reason(struct rescue *r, const struct err *why)
{
    (void)snprintf(r->out->reason, sizeof r->out->reason, "%s", why->text);
}

/* --- finding the newest intact manifest --- */

/* Parses the index from a manifest's file name. Returns false for any other name. */
static bool index_of(const char *name, uint64_t *index)
{
    char again[TSDB_NAME_SIZE];
    const char *digits = strchr(name, '-');
    if (digits == NULL) {
        return false;
    }
    *index = strtoull(digits + 1, NULL, 16);
    tsdb_manifest_name(*index, again);
    return strcmp(again, name) == 0;
}

/* Loads the newest intact manifest up to 'index_max', or returns false. The names are sorted, so
 * the search runs from the end. */
static bool find_manifest(struct rescue *r, const struct io_name *names, size_t count,
                          uint64_t index_max)
{
    for (size_t i = count; i > 0; i--) {
        uint64_t index;
        struct err why;
        if (names[i - 1].is_dir || !index_of(names[i - 1].name, &index) || index > index_max) {
            continue;
        }
        if (manifest_read(r->io, r->from, index, false, &r->manifest, &why) == ERR_OK) {
            return true;
        }
        r->out->manifests_bad++;
        note_reason(r, &why);
    }
    return false;
}

static uint64_t find_index(struct io *io, const char *dir, bool newest)
{
    struct io_name *names = NULL;
    size_t count = 0;
    uint64_t found = 0;
    if (io_list(io, dir, &names, &count, NULL) != ERR_OK) {
        return 0;
    }
    for (size_t i = 0; i < count && (newest || found == 0); i++) {
        uint64_t index;
        if (!names[i].is_dir && index_of(names[i].name, &index)) {
            found = index;
        }
    }
    mem_free(names);
    return found;
}

uint64_t tsdb_rescue_oldest(struct io *io, const char *dir)
{
    return find_index(io, dir, false);
}

uint64_t tsdb_rescue_newest(struct io *io, const char *dir)
{
    return find_index(io, dir, true);
}

/* --- parts --- */

/* Copies a part and verifies its hash. An unreadable or corrupt source clears *read and is reported
 * in 'why'. A write error is returned in 'e'. */
static enum err_code copy_bytes(struct file *from, struct file *to, const struct part_info *info,
                                bool *read, struct err *why, struct err *e)
{
    const uint64_t size = info->size;
    struct content_hash hash = {0};
    enum err_code code = ERR_OK;
    uint8_t *chunk = mem_alloc(COPY_SIZE);
    for (uint64_t at = 0; at < size && *read && code == ERR_OK; at += COPY_SIZE) {
        size_t part = size - at < COPY_SIZE ? (size_t)(size - at) : COPY_SIZE;
        *read = file_read_exact(from, at, chunk, part, why) == ERR_OK;
        if (*read) {
            code = content_hash_append(&hash, to, at, bytes_of(chunk, part), e);
        }
    }
    if (code == ERR_OK && *read && !hash128_equal(content_hash_end(&hash), info->hash)) {
        char name[PART_NAME_SIZE];
        part_name(info->hash, name);
        (void)err_set(why, ERR_CORRUPT,
                      "part %s: checksum mismatch: the content hash differs from the file name",
                      name);
        *read = false;
    }
    content_hash_deinit(&hash);
    mem_free(chunk);
    return code == ERR_OK && *read ? file_sync(to, e) : code;
}

static enum err_code copy_part(struct rescue *r, const struct part_info *info, const char *path,
                               bool *read, struct err *e)
{
    char source[IO_PATH_MAX];
    char name[PART_NAME_SIZE];
    struct file *from = NULL;
    struct file *to = NULL;
    struct err why;
    part_name(info->hash, name);
    *read = io_join(source, r->from, name, &why) == ERR_OK &&
            io_open(r->io, source, IO_READ, &from, &why) == ERR_OK;
    enum err_code code = ERR_OK;
    if (*read) {
        code = io_open(r->io, path, IO_WRITE | IO_CREATE, &to, e);
    }
    if (*read && code == ERR_OK) {
        code = copy_bytes(from, to, info, read, &why, e);
    }
    file_close(from);
    file_close(to);
    if (!*read) {
        note_reason(r, &why);
    }
    return code;
}

/* Returns whether the copied part matches the manifest. A restore relies on the hash that was
 * verified while copying. A salvage does not trust the disks, and reads the copy back. */
static bool is_good(struct rescue *r, const struct part_info *info)
{
    struct part *part = NULL;
    struct err why;
    bool good = part_open(r->io, r->to, info, &part, &why) == ERR_OK &&
                (r->options->strict || part_verify(part, &why) == ERR_OK);
    part_close(part);
    if (!good) {
        note_reason(r, &why);
    }
    return good;
}

static enum err_code rescue_part(struct rescue *r, const struct part_info *info, bool *kept,
                                 struct err *e)
{
    char path[IO_PATH_MAX];
    char name[PART_NAME_SIZE];
    bool exists = false;
    part_name(info->hash, name);
    enum err_code code = io_join(path, r->to, name, e);
    if (code == ERR_OK) {
        code = copy_part(r, info, path, kept, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    *kept = *kept && is_good(r, info);
    if (*kept) {
        return ERR_OK;
    }
    code = io_exists(r->io, path, &exists, e);
    return code == ERR_OK && exists ? io_unlink(r->io, path, e) : code;
}

enum err_code tsdb_rescue_part(const struct tsdb_rescue_options *options,
                               const struct part_info *info, struct err *e)
{
    struct tsdb_rescued out = {0};
    struct rescue r = {.options = options,
                       .io = options->io,
                       .from = options->from,
                       .to = options->to,
                       .out = &out};
    bool kept = false;
    enum err_code code = rescue_part(&r, info, &kept, e);
    return code == ERR_OK && !kept ? err_set(e, ERR_CORRUPT, "%s", out.reason) : code;
}

static bool has_objects(const struct rescue *r, const struct part_info *info)
{
    size_t i = 0;
    while (i < r->cold.count && !hash128_equal(r->cold.items[i].info.hash, info->hash)) {
        i++;
    }
    return i < r->cold.count;
}

static void count_rows(struct tsdb_rescued *out, const struct part_info *info, bool kept)
{
    if (info->vgroup == PART_GROUP_SERIES) {
        out->series_dropped += kept ? 0 : info->row_count;
    } else if (info->vgroup == PART_GROUP_ENDED) {
        out->series_dropped += kept ? 0 : info->index_until - info->index_from + 1;
    } else if (info->vgroup == PART_GROUP_LIST) {
        out->cold_dropped += kept ? 0 : info->row_count;
    } else if (kept) {
        out->rows_kept += info->row_count;
    } else {
        out->rows_dropped += info->row_count;
    }
}

static enum err_code rescue_parts(struct rescue *r, struct err *e)
{
    struct manifest *m = &r->manifest;
    size_t count = 0;
    uint64_t done = 0;
    uint64_t size = 0;
    /* The new manifest is unpaged. Pages have no extents to free. */
    while (m->part_count > 0 && m->parts[m->part_count - 1].vgroup == PART_GROUP_PAGE) {
        m->part_count--;
    }
    for (size_t i = 0; i < m->part_count; i++) {
        size += m->parts[i].size;
    }
    for (size_t i = 0; i < m->part_count; i++) {
        const struct part_info info = m->parts[i];
        bool kept = false;
        enum err_code code = rescue_part(r, &info, &kept, e);
        if (code != ERR_OK) {
            return code;
        }
        if (!kept && r->options->strict) {
            return err_set(e, ERR_CORRUPT, "%s", r->out->reason);
        }
        kept = kept || has_objects(r, &info);
        done += info.size;
        if (r->options->progress != NULL) {
            r->options->progress(r->options->context, done, size);
        }
        struct extents x = m->extents[i];
        m->extents[i] = (struct extents){0};
        if (kept) {
            m->parts[count] = info;
            m->extents[count++] = x;
        } else {
            extents_deinit(&x);
        }
        count_rows(r->out, &info, kept);
    }
    r->out->parts_kept = (unsigned)count;
    r->out->parts_dropped = (unsigned)(m->part_count - count);
    m->part_count = count;
    return ERR_OK;
}

/* --- writing the manifest of the rescued parts --- */

static enum err_code write_manifest(struct rescue *r, struct err *e)
{
    const struct manifest *m = &r->manifest;
    const struct nodes nobody = {0};
    char name[TSDB_NAME_SIZE];
    struct buf b = {0};
    manifest_begin(&b, m->index, m->term, m->part_count);
    for (size_t i = 0; i < m->part_count; i++) {
        manifest_put_part(&b, &m->parts[i], &m->extents[i]);
    }
    tombstones_encode(m->tombstones, &b);
    /* A salvage drops the pending merge, because some inputs may be missing. A restore has all
     * inputs and keeps the merge, because later log entries refer to it. */
    compaction_task_encode(r->options->strict ? &m->merge : &(struct compaction_task){0}, &b);
    manifest_put_catalog(&b, m->catalog, m->settings);
    manifest_put_members(&b, &nobody, (struct bytes){0}, 0);
    manifest_put_sessions(&b, m->sessions, m->series_id_next);
    buf_put_bytes(&b, buf_bytes(&m->series));
    manifest_end(&b, m->catalog, buf_bytes(&m->sections));
    tsdb_manifest_name(m->index, name);
    /* The part names must be durable before the manifest. */
    enum err_code code = io_sync_dir(r->io, r->to, e);
    if (code == ERR_OK) {
        code = io_replace_file(r->io, r->to, name, buf_bytes(&b), e);
    }
    buf_deinit(&b);
    return code;
}

enum err_code tsdb_rescue(const struct tsdb_rescue_options *options, struct tsdb_rescued *out,
                          struct err *e)
{
    CHECK(strcmp(options->from, options->to) != 0);
    CHECK(out != NULL);
    struct rescue r = {.options = options,
                       .io = options->io,
                       .from = options->from,
                       .to = options->to,
                       .out = out};
    struct io_name *names = NULL;
    size_t count = 0;
    struct err why;
    *out = (struct tsdb_rescued){0};
    enum err_code code = db_make_dir(r.io, r.to, e);
    if (code != ERR_OK) {
        return code;
    }
    if (io_list(r.io, r.from, &names, &count, &why) != ERR_OK) {
        note_reason(&r, &why);
    } else if (find_manifest(&r, names, count, options->index_max)) {
        if (cold_list_read(r.io, r.from, &r.manifest, &r.cold, &why) != ERR_OK) {
            note_reason(&r, &why);
        }
        code = rescue_parts(&r, e);
        if (code == ERR_OK) {
            code = write_manifest(&r, e);
        }
        out->index = r.manifest.index;
        out->term = r.manifest.term;
    }
    mem_free(names);
    cold_entries_deinit(&r.cold);
    manifest_deinit(&r.manifest);
    return code;
}
