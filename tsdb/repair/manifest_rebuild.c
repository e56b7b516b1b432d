/* SPDX-License-Identifier: Apache-2.0 */
/* Finds a corrupt manifest, series file or list file in the newest checkpoint, and rebuilds it from
 * the replicas' copies. */
#include "tsdb/repair/manifest_rebuild.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/crc32c.h"
#include "base/limits.h"
#include "base/mem.h"
#include "tsdb/checkpoint/manifest.h"
#include "tsdb/repair/copy_merge.h"
#include "tsdb/repair/part_copy.h"
#include "tsdb/repair/part_rebuild.h"
#include "tsdb/tsdb_install.h"

/* Field offsets and size of the manifest header (manifest.h). */
enum { SIZE_AT = 8, CRC_AT = 16, HEADER_SIZE = 20 };

static uint64_t newest_index(struct io *io, const char *dir)
{
    static const char start[] = "checkpoint-";
    struct io_name *names = NULL;
    size_t count = 0;
    uint64_t index = 0;
    if (io_list(io, dir, &names, &count, NULL) != ERR_OK) {
        return 0;
    }
    for (size_t i = 0; i < count; i++) { /* sorted, so the last one is the newest */
        if (tsdb_name_is_valid(names[i].name) &&
            strncmp(names[i].name, start, strlen(start)) == 0) {
            index = strtoull(names[i].name + strlen(start), NULL, 16);
        }
    }
    mem_free(names);
    return index;
}

uint64_t manifest_rebuild_find(struct io *io, const char *dir, struct buf *content)
{
    uint64_t index = newest_index(io, dir);
    struct manifest m;
    enum err_code code = manifest_read(io, dir, index, true, &m, NULL);
    manifest_deinit(&m);
    if (code != ERR_CORRUPT && code != ERR_IO) {
        return 0;
    }
    char name[TSDB_NAME_SIZE];
    char path[IO_PATH_MAX];
    struct file *file = NULL;
    uint64_t size = 0;
    tsdb_manifest_name(index, name);
    if (io_join(path, dir, name, NULL) == ERR_OK &&
        io_open(io, path, IO_READ, &file, NULL) == ERR_OK &&
        file_size(file, &size, NULL) == ERR_OK && size <= LIMIT_MANIFEST_SIZE_MAX) {
        part_copy_read_file(file, 0, (size_t)size, content);
    }
    file_close(file);
    return index;
}

static uint32_t mismatch_of(const void *context, struct bytes file)
{
    (void)context;
    uint32_t crc = crc32c(0, file.data, CRC_AT);
    return crc32c(crc, file.data + HEADER_SIZE, file.size - HEADER_SIZE) ^
           bytes_get_u32(file.data + CRC_AT);
}

static bool is_manifest(uint64_t index, struct bytes file, uint64_t *term)
{
    struct manifest m;
    bool valid = manifest_decode(file, &m, NULL) == ERR_OK && m.index == index;
    *term = m.term;
    manifest_deinit(&m);
    return valid;
}

/* Adds a candidate for the manifest's true size, unless it is a duplicate or out of range. */
static void add_size(size_t *sizes, size_t *count, uint64_t size, size_t size_max)
{
    for (size_t i = 0; i < *count; i++) {
        if (sizes[i] == size) {
            return;
        }
    }
    if (size > HEADER_SIZE && size <= size_max) {
        sizes[(*count)++] = (size_t)size;
    }
}

bool manifest_rebuild(uint64_t index, struct buf *copies, size_t count, struct buf *out,
                      uint64_t *term)
{
    CHECK(count <= COPY_MERGE_COPIES_MAX);
    size_t size_max = HEADER_SIZE;
    for (size_t i = 0; i < count; i++) {
        size_max = copies[i].size > size_max ? copies[i].size : size_max;
    }
    const uint8_t *contents[COPY_MERGE_COPIES_MAX];
    size_t sizes[2 * COPY_MERGE_COPIES_MAX];
    size_t size_count = 0;
    for (size_t i = 0; i < count; i++) {
        add_size(sizes, &size_count, copies[i].size, size_max);
        buf_put_zeros(&copies[i], size_max - copies[i].size);
        add_size(sizes, &size_count, bytes_get_u64(copies[i].data + SIZE_AT), size_max);
        contents[i] = copies[i].data;
    }
    for (size_t i = 0; i < size_count; i++) {
        const struct checked_range range = {0, sizes[i], mismatch_of, NULL, true};
        buf_reset(out);
        if (copy_merge(&range, contents, count, buf_extend(out, range.size)) &&
            is_manifest(index, buf_bytes(out), term)) {
            return true;
        }
    }
    return false;
}

/* --- series files and list files --- */

static bool is_corrupt(struct io *io, const char *dir, const struct part_info *info)
{
    struct part *p = NULL;
    enum err_code code = part_open(io, dir, info, &p, NULL);
    if (code == ERR_OK) {
        code = part_verify(p, NULL);
    }
    part_close(p);
    return code == ERR_CORRUPT || code == ERR_IO || code == ERR_NOT_FOUND;
}

uint64_t manifest_rebuild_find_series(struct io *io, const char *dir, uint64_t *term,
                                      struct tsdb_file *file)
{
    struct manifest m;
    uint64_t index = 0;
    if (manifest_read(io, dir, newest_index(io, dir), true, &m, NULL) != ERR_OK) {
        return 0;
    }
    for (size_t i = 0; i < m.part_count && index == 0; i++) {
        if (m.parts[i].vgroup >= PART_GROUP_SERIES && is_corrupt(io, dir, &m.parts[i])) {
            index = m.index;
            *term = m.term;
            part_name(m.parts[i].hash, file->name);
            file->size = m.parts[i].size;
        }
    }
    manifest_deinit(&m);
    return index;
}

static void serve_range(struct replica_ranges *ranges, const struct buf *copies)
{
    struct replica_request wanted = replica_ranges_wanted(ranges);
    const struct buf *copy = &copies[wanted.replica];
    struct bytes data = {0};
    if (wanted.offset < copy->size) {
        size_t left = copy->size - (size_t)wanted.offset;
        data = bytes_of(copy->data + wanted.offset, wanted.size < left ? wanted.size : left);
    }
    replica_ranges_give(ranges, data);
}

enum err_code manifest_rebuild_series(struct io *io, const char *dir, const struct tsdb_file *file,
                                      const struct buf *copies, size_t count, struct err *e)
{
    CHECK(count < REPLICAS_MAX);
    const struct part_rebuild_options options = {
        .io = io, .dir = dir, .file = *file, .replicas = (UINT32_C(1) << count) - 1};
    struct part_rebuild *b = NULL;
    enum rebuild_progress progress = REBUILD_GOES_ON;
    enum err_code code = part_rebuild_open(&options, &b, e);
    while (code == ERR_OK && progress != REBUILD_DONE) {
        code = part_rebuild_step(b, &progress, e);
        if (code == ERR_OK && progress == REBUILD_NEEDS_RANGE) {
            serve_range(part_rebuild_ranges(b), copies);
        } else if (code == ERR_OK && progress == REBUILD_STUCK) {
            code = err_set(e, ERR_CORRUPT, "the %zu reachable copies are not enough to repair %s",
                           count + 1, file->name);
        }
    }
    part_rebuild_close(b);
    return code;
}
