/* SPDX-License-Identifier: Apache-2.0 */
/* Rebuilds a corrupt part block by block, and fetches from replicas only the ranges whose checksums
 * fail. part_rebuild.h describes the stages. */
#include "tsdb/repair/part_rebuild.h"

#include <stdio.h>

#include "base/check.h"
#include "base/crc32c.h"
#include "base/limits.h"
#include "base/mem.h"
#include "tsdb/repair/part_copy.h"
#include "tsdb/store/part.h"

enum {
    STEP_SIZE = LIMIT_MIB,
    /* A corrupt head has an unknown size. Most fit the first guess, and all fit the second. */
    HEAD_SIZE_USUAL = 8 * LIMIT_KIB,
    HEAD_SIZE_MAX = BLOCK_HEADER_SIZE + LIMIT_COLUMNS_MAX * 128,
    FOOTER_INDEX_CRC_AT = 24,
};

enum stage { STAGE_FOOTER, STAGE_HEADER, STAGE_BLOCKS, STAGE_INDEX, STAGE_WHOLE, STAGE_WRITTEN };

struct part_rebuild {
    enum stage stage;
    struct tsdb_file file;
    struct tsdb_install *install; /* writes, verifies and renames the new file */
    uint64_t written;             /* the size of the new file */
    struct replica_ranges *ranges;
    struct part_copy local;
    uint64_t offset;    /* everything before it is repaired */
    struct buf pending; /* ends at 'offset' and is not written yet */
    uint8_t footer[PART_FOOTER_SIZE];
    struct index_builder index; /* index of the blocks repaired so far */

    /* The block that starts at 'offset'. */
    struct buf block;
    struct block_header header;
    struct block_column *columns; /* NULL until the block's head has been read */
    size_t column_next;
    bool head_is_large; /* repairing the head with HEAD_SIZE_USUAL has failed */

    unsigned whole_from;  /* STAGE_WHOLE: the replica that the file is fetched from */
    uint32_t whole_wrong; /* replicas whose file had the wrong hash */
};

/* --- opening and closing --- */

static struct file *open_or_null(struct io *io, const char *dir, const char *name)
{
    char path[IO_PATH_MAX];
    struct file *file = NULL;
    bool opened = io_join(path, dir, name, NULL) == ERR_OK &&
                  io_open(io, path, IO_READ, &file, NULL) == ERR_OK;
    return opened ? file : NULL;
}

static void note_written(struct part_rebuild *b)
{
    struct tsdb_file next;
    if (!tsdb_install_next(b->install, &next, &b->written)) {
        b->written = b->file.size;
        b->stage = STAGE_WRITTEN;
    }
}

enum err_code part_rebuild_open(const struct part_rebuild_options *o, struct part_rebuild **out,
                                struct err *e)
{
    *out = NULL;
    struct tsdb_install *install = NULL;
    enum err_code code = tsdb_part_repair_begin(o->io, o->dir, &o->file, o->stop, &install, e);
    if (code != ERR_OK) {
        return code;
    }
    struct part_rebuild *b = mem_zalloc(sizeof *b);
    b->stage = o->file.size > PART_HEADER_SIZE + PART_FOOTER_SIZE ? STAGE_FOOTER : STAGE_WHOLE;
    b->file = o->file;
    b->install = install;
    b->ranges = replica_ranges_open(o->replicas);
    note_written(b);
    if (b->stage == STAGE_FOOTER) {
        char prefix[2 * TSDB_NAME_SIZE];
        (void)snprintf(prefix, sizeof prefix, TSDB_INCOMING_DIR "/%s" TSDB_REPAIR_SUFFIX,
                       o->file.name);
        b->local.file = open_or_null(o->io, o->dir, o->file.name);
        b->local.prefix = open_or_null(o->io, o->dir, prefix);
        b->local.prefix_size = b->written;
    }
    *out = b;
    return ERR_OK;
}

void part_rebuild_close(struct part_rebuild *b)
{
    if (b == NULL) {
        return;
    }
    tsdb_install_close(b->install);
    replica_ranges_close(b->ranges);
    part_copy_deinit(&b->local);
    buf_deinit(&b->pending);
    index_builder_deinit(&b->index);
    buf_deinit(&b->block);
    mem_free(b->columns);
    mem_free(b);
}

struct replica_ranges *part_rebuild_ranges(struct part_rebuild *b)
{
    return b->ranges;
}

struct replica_totals part_rebuild_totals(const struct part_rebuild *b)
{
    struct replica_totals totals = replica_ranges_totals(b->ranges);
    totals.corrupt |= b->whole_wrong;
    totals.used &= ~b->whole_wrong;
    return totals;
}

uint64_t part_rebuild_size_left(const struct part_rebuild *b)
{
    return b->file.size - b->written;
}

enum err_code part_rebuild_discard(struct part_rebuild *b, struct err *e)
{
    return tsdb_part_repair_drop(b->install, e);
}

/* --- checksums --- */

static uint32_t mismatch_of_end(const void *context, struct bytes content)
{
    (void)context;
    return crc32c(0, content.data, PART_CRC_AT) ^ bytes_get_u32(content.data + PART_CRC_AT);
}

static uint32_t mismatch_of_data(const void *crc, struct bytes content)
{
    return crc32c_bytes(content) ^ *(const uint32_t *)crc;
}

static uint32_t mismatch_of_head(const void *size_max, struct bytes content)
{
    return part_copy_is_head(content, *(const uint64_t *)size_max) ? 0 : 1;
}

/* Fills 'content' with the local bytes, or with repaired ones if those do not verify. */
static enum range_result get_range(struct part_rebuild *b, const struct checked_range *range,
                                   uint64_t read_ahead_end, uint8_t *content)
{
    struct bytes local = part_copy_read(&b->local, range->offset, range->size);
    memcpy(content, local.data, local.size);
    return range->mismatch(range->context, local) == 0
               ? RANGE_DONE
               : replica_ranges_repair(b->ranges, range, read_ahead_end, content);
}

/* --- the stages: each does one piece of work, and is called again after RANGE_WAITS --- */

static void emit(struct part_rebuild *b, struct bytes repaired)
{
    buf_put_bytes(&b->pending, repaired);
    b->offset += repaired.size;
}

static enum range_result get_end(struct part_rebuild *b, uint64_t offset, uint8_t *content)
{
    _Static_assert((int)PART_HEADER_SIZE == (int)PART_FOOTER_SIZE, "both have the same checksum");
    const struct checked_range range = {offset, PART_HEADER_SIZE, mismatch_of_end, NULL, true};
    return get_range(b, &range, 0, content);
}

static enum range_result get_footer(struct part_rebuild *b)
{
    uint64_t offset = b->file.size - PART_FOOTER_SIZE;
    enum range_result result = get_end(b, offset, b->footer);
    if (result == RANGE_DONE) {
        b->local.blocks_end = bytes_get_u64(b->footer);
        bool fits = b->local.blocks_end > PART_HEADER_SIZE && b->local.blocks_end < offset;
        b->stage = fits ? STAGE_HEADER : STAGE_WHOLE;
    }
    return result;
}

static enum range_result get_header(struct part_rebuild *b)
{
    uint8_t header[PART_HEADER_SIZE];
    enum range_result result = get_end(b, 0, header);
    if (result == RANGE_DONE) {
        emit(b, bytes_of(header, sizeof header));
        b->stage = STAGE_BLOCKS;
    }
    return result;
}

/* All blocks up to the next intact head are corrupt, so they are fetched together. */
static enum range_result repair_head(struct part_rebuild *b, uint64_t size_max)
{
    uint64_t run_end = part_copy_run_end(&b->local, b->offset, LIMIT_CHUNK_SIZE_MAX);
    uint64_t size = b->head_is_large ? size_max : run_end - b->offset;
    uint64_t limit = b->head_is_large ? HEAD_SIZE_MAX : HEAD_SIZE_USUAL;
    const struct checked_range range = {b->offset, (size_t)(size < limit ? size : limit),
                                        mismatch_of_head, &size_max, false};
    uint8_t *start = mem_alloc(range.size);
    enum range_result result = get_range(b, &range, run_end, start);
    if (result == RANGE_DONE) {
        bool opened = part_copy_open_block(bytes_of(start, range.size), size_max, &b->block,
                                           &b->header, &b->columns);
        CHECK(opened);
        b->head_is_large = false;
    } else if (result == RANGE_FAILED && !b->head_is_large) {
        b->head_is_large = true;
        result = RANGE_DONE;
    }
    mem_free(start);
    return result;
}

static enum range_result get_head(struct part_rebuild *b)
{
    uint64_t size_max = b->local.blocks_end - b->offset;
    size_t size =
        part_copy_head_size(part_copy_read(&b->local, b->offset, BLOCK_HEADER_SIZE).data, size_max);
    b->column_next = 0;
    bool intact = size > 0 && part_copy_open_block(part_copy_read(&b->local, b->offset, size),
                                                   size_max, &b->block, &b->header, &b->columns);
    return intact ? RANGE_DONE : repair_head(b, size_max);
}

static enum range_result get_column(struct part_rebuild *b)
{
    const struct block_column *c = &b->columns[b->column_next];
    size_t from = (size_t)(c->nulls.data - b->block.data); /* the values follow the null bits */
    const struct checked_range range = {b->offset + from, c->nulls.size + c->data.size,
                                        mismatch_of_data, &c->crc, true};
    enum range_result result =
        range.size == 0 ? RANGE_DONE
                        : get_range(b, &range, b->offset + b->block.size, b->block.data + from);
    b->column_next += result == RANGE_DONE ? 1 : 0;
    return result;
}

static void end_block(struct part_rebuild *b)
{
    const struct part_block item = part_block_of(&b->header, b->columns, b->offset);
    index_builder_add(&b->index, &item);
    emit(b, buf_bytes(&b->block));
    mem_free(b->columns);
    b->columns = NULL;
    b->stage = b->offset < b->local.blocks_end ? STAGE_BLOCKS : STAGE_INDEX;
}

static enum range_result get_block(struct part_rebuild *b)
{
    if (b->columns == NULL) {
        return get_head(b);
    }
    if (b->column_next < b->header.column_count) {
        return get_column(b);
    }
    end_block(b);
    return RANGE_DONE;
}

static enum range_result end_file(struct part_rebuild *b)
{
    struct bytes index = index_builder_finish(&b->index);
    if (b->offset + index.size + sizeof b->footer != b->file.size ||
        crc32c_bytes(index) != bytes_get_u32(b->footer + FOOTER_INDEX_CRC_AT)) {
        b->stage = STAGE_WHOLE; /* some block has valid checksums but the wrong content */
        return RANGE_DONE;
    }
    emit(b, index);
    emit(b, bytes_of(b->footer, sizeof b->footer));
    return RANGE_DONE;
}

static enum range_result get_whole(struct part_rebuild *b)
{
    uint64_t left = b->file.size - b->offset;
    size_t size = left < LIMIT_CHUNK_SIZE_MAX ? (size_t)left : LIMIT_CHUNK_SIZE_MAX;
    for (; b->whole_from < REPLICAS_MAX; b->whole_from++) {
        struct bytes data;
        enum range_result result = replica_ranges_read(
            b->ranges, (struct replica_request){b->whole_from, b->offset, size}, &data);
        if (result == RANGE_DONE) {
            emit(b, data);
        }
        if (result != RANGE_FAILED) {
            return result;
        }
    }
    return RANGE_FAILED;
}

static enum range_result advance(struct part_rebuild *b)
{
    switch (b->stage) {
    case STAGE_FOOTER:
        return get_footer(b);
    case STAGE_HEADER:
        return get_header(b);
    case STAGE_BLOCKS:
        return get_block(b);
    case STAGE_INDEX:
        return end_file(b);
    case STAGE_WHOLE:
        return get_whole(b);
    case STAGE_WRITTEN:
        break;
    }
    return RANGE_DONE;
}

/* --- writing --- */

static enum err_code restart_whole(struct part_rebuild *b, struct err *e)
{
    b->stage = STAGE_WHOLE;
    b->offset = 0;
    b->written = 0;
    buf_reset(&b->pending);
    return tsdb_part_repair_drop(b->install, e);
}

/* Writes the pending bytes, except those that an earlier attempt has already written. */
static enum err_code write_pending(struct part_rebuild *b, struct err *e)
{
    enum err_code code = ERR_OK;
    if (b->offset > b->written) {
        size_t size = (size_t)(b->offset - b->written);
        CHECK(size <= b->pending.size);
        code = tsdb_install_chunk(b->install, b->file.name, b->written,
                                  bytes_of(b->pending.data + (b->pending.size - size), size), e);
    }
    buf_reset(&b->pending);
    if (code == ERR_CORRUPT) { /* the finished file has the wrong hash */
        if (b->stage == STAGE_WHOLE) {
            b->whole_wrong |= UINT32_C(1) << b->whole_from++;
        }
        return restart_whole(b, e);
    }
    if (code == ERR_OK) {
        note_written(b);
    }
    return code;
}

enum err_code part_rebuild_step(struct part_rebuild *b, enum rebuild_progress *out, struct err *e)
{
    *out = REBUILD_GOES_ON;
    if (b->stage == STAGE_WRITTEN) {
        uint64_t index = 0;
        uint64_t term = 0;
        *out = REBUILD_DONE;
        return tsdb_install_finish(b->install, &index, &term, e);
    }
    bool was_whole = b->stage == STAGE_WHOLE;
    enum range_result result = RANGE_DONE;
    while (result == RANGE_DONE && b->pending.size < STEP_SIZE && b->offset < b->file.size) {
        result = advance(b);
        if (b->stage == STAGE_WHOLE && !was_whole) {
            return restart_whole(b, e);
        }
    }
    if (result != RANGE_DONE) {
        *out = result == RANGE_WAITS ? REBUILD_NEEDS_RANGE : REBUILD_STUCK;
    }
    return write_pending(b, e);
}
