/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes, decodes and verifies the names, headers and records of archive files. */
#include "proto/archive_file.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/crc32c.h"
#include "base/limits.h"

enum {
    MAGIC = 0x52414d54, /* "TMAR" */
    FORMAT_PLAIN = 1,
    FORMAT_WITH_CLUSTER = 2,
    FORMAT_AT = 8,
    CHECKED_FROM = 8,
    TIMELINE_DIGITS = 8,
    NUMBER_DIGITS = 16,
    CLUSTER_DIGITS = 16,
    BASE_SHIFT = 32,
    CHAINED_SIZE = 24, /* bytes of a record's header that the chained checksum covers */
    WINDOW_SIZE = 2 * LIMIT_ENTRY_SIZE_MAX,
};

static const char gap_suffix[] = ".gap";

const char *archive_name(const struct archive_header *h, char dst[ARCHIVE_NAME_SIZE])
{
    char cluster[CLUSTER_DIGITS + 2] = "";
    if (h->names_cluster) {
        (void)snprintf(cluster, sizeof cluster, "-%016" PRIx64, h->cluster_id);
    }
    (void)snprintf(dst, ARCHIVE_NAME_SIZE, "%08" PRIX32 "%016" PRIX64 "%s%s", h->timeline,
                   h->range.number, cluster, h->is_gap ? gap_suffix : "");
    return dst;
}

static uint64_t take_hex(struct cursor *in, size_t digits)
{
    uint64_t value = 0;
    for (size_t i = 0; i < digits; i++) {
        value = value << 4 | ((unsigned)bytes_hex_digit(cursor_u8(in)) & 0xf);
    }
    return value;
}

/* A name is valid if formatting the parsed fields reproduces it. */
bool archive_name_parse(const char *name, struct archive_header *out)
{
    struct cursor in = cursor_of(bytes_str(name));
    *out = (struct archive_header){.timeline = (uint32_t)take_hex(&in, TIMELINE_DIGITS)};
    out->range.number = take_hex(&in, NUMBER_DIGITS);
    out->names_cluster = in.size > CLUSTER_DIGITS;
    if (out->names_cluster) {
        (void)cursor_u8(&in);
        out->cluster_id = take_hex(&in, CLUSTER_DIGITS);
    }
    out->is_gap = in.size > 0;
    char again[ARCHIVE_NAME_SIZE];
    return strcmp(archive_name(out, again), name) == 0;
}

/* The highest bit stays clear, so that the file numbers counted from this base cannot overflow. */
uint64_t archive_number_base(uint64_t cluster_id)
{
    return (cluster_id % INT32_MAX + 1) << BASE_SHIFT;
}

bool archive_name_is_akin(const struct archive_header *a, const struct archive_header *b)
{
    return a->timeline == b->timeline &&
           a->range.number >> BASE_SHIFT == b->range.number >> BASE_SHIFT &&
           (!a->names_cluster || !b->names_cluster || a->cluster_id == b->cluster_id);
}

/* --- the header --- */

enum { ORIGIN_CONTINUOUS = 1, ORIGIN_KEEPS_TIERING = 2 };

uint32_t archive_origin_flags(const struct archive_origin *o)
{
    return (o->is_continuous ? ORIGIN_CONTINUOUS : 0U) |
           (o->keeps_tiering ? ORIGIN_KEEPS_TIERING : 0U);
}

void archive_origin_set_flags(struct archive_origin *o, uint64_t flags)
{
    o->is_continuous = (flags & ORIGIN_CONTINUOUS) != 0;
    o->keeps_tiering = (flags & ORIGIN_KEEPS_TIERING) != 0;
}

size_t archive_header_size(const struct archive_header *h)
{
    return h->names_cluster ? ARCHIVE_HEADER_SIZE_MAX : ARCHIVE_HEADER_SIZE_MIN;
}

void archive_header_encode(const struct archive_header *h, struct buf *out)
{
    size_t start = out->size;
    buf_put_u32(out, MAGIC);
    buf_put_u32(out, 0);
    buf_put_u16(out, h->names_cluster ? FORMAT_WITH_CLUSTER : FORMAT_PLAIN);
    buf_put_u16(out, h->is_gap ? 1 : 0);
    buf_put_u32(out, h->timeline);
    buf_put_u64(out, h->cluster_id);
    buf_put_u64(out, h->range.number);
    buf_put_u64(out, h->range.index_first);
    buf_put_u64(out, h->range.index_last);
    buf_put_u64(out, h->range.count);
    buf_put_u64(out, h->range.size);
    buf_put_u64(out, h->range.time_last_us);
    buf_put_u32(out, h->range.chain_before);
    buf_put_u32(out, h->range.chain);
    if (h->names_cluster) {
        buf_put_u32(out, h->origin.timeline);
        buf_put_u64(out, h->origin.cluster_id);
        buf_put_u64(out, h->origin.index);
        buf_put_u32(out, h->origin.chain);
        buf_put_u32(out, archive_origin_flags(&h->origin));
    }
    size_t size = archive_header_size(h);
    CHECK(out->size - start == size);
    uint8_t *header = out->data + start;
    bytes_put_u32(header + 4, crc32c(0, header + CHECKED_FROM, size - CHECKED_FROM));
}

enum err_code archive_header_decode(struct bytes bytes, struct archive_header *out, struct err *e)
{
    struct cursor in = cursor_of(bytes);
    *out = (struct archive_header){0};
    out->names_cluster = bytes.size >= ARCHIVE_HEADER_SIZE_MIN &&
                         bytes_get_u16(bytes.data + FORMAT_AT) > FORMAT_PLAIN;
    size_t size = archive_header_size(out);
    if (bytes.size < size || cursor_u32(&in) != MAGIC) {
        return err_set(e, ERR_CORRUPT, "it does not begin with the header of an archive file");
    }
    uint32_t crc = cursor_u32(&in);
    if (crc != crc32c(0, in.data, size - CHECKED_FROM)) {
        return err_set(e, ERR_CORRUPT, "checksum mismatch in its header");
    }
    unsigned format = cursor_u16(&in);
    if (format != FORMAT_PLAIN && format != FORMAT_WITH_CLUSTER) {
        return err_set(e, ERR_UNSUPPORTED, "it has format %u; run a newer program", format);
    }
    out->is_gap = cursor_u16(&in) != 0;
    out->timeline = cursor_u32(&in);
    out->cluster_id = cursor_u64(&in);
    out->range.number = cursor_u64(&in);
    out->range.index_first = cursor_u64(&in);
    out->range.index_last = cursor_u64(&in);
    out->range.count = cursor_u64(&in);
    out->range.size = cursor_u64(&in);
    out->range.time_last_us = cursor_u64(&in);
    out->range.chain_before = cursor_u32(&in);
    out->range.chain = cursor_u32(&in);
    if (out->names_cluster) {
        out->origin.timeline = cursor_u32(&in);
        out->origin.cluster_id = cursor_u64(&in);
        out->origin.index = cursor_u64(&in);
        out->origin.chain = cursor_u32(&in);
        archive_origin_set_flags(&out->origin, cursor_u32(&in));
    }
    if (out->origin.timeline != 0 && out->origin.timeline >= out->timeline) {
        return err_set(e, ERR_CORRUPT, "its origin is not an earlier timeline");
    }
    return out->range.index_first > 0 ? ERR_OK
                                      : err_set(e, ERR_CORRUPT, "its header has no first entry");
}

/* --- records --- */

struct archive_range archive_range_after(const struct archive_range *before)
{
    return (struct archive_range){.number = before->number + 1,
                                  .index_first = before->index_last + 1,
                                  .index_last = before->index_last,
                                  .chain_before = before->chain,
                                  .chain = before->chain};
}

void archive_range_add_head(struct archive_range *range, const struct archive_record *record,
                            uint8_t header[ARCHIVE_RECORD_HEADER_SIZE])
{
    CHECK(record->index > range->index_last);
    CHECK(record->payload.size <= UINT32_MAX);
    bytes_put_u64(header, record->index);
    bytes_put_u64(header + 8, record->term);
    bytes_put_u32(header + 16, (uint32_t)record->payload.size);
    bytes_put_u32(header + 20, record->crc);
    range->chain = crc32c(range->chain, header, CHAINED_SIZE);
    bytes_put_u32(header + CHAINED_SIZE, range->chain);
    range->index_last = record->index;
    range->count++;
    range->size += ARCHIVE_RECORD_HEADER_SIZE + record->payload.size;
}

void archive_range_add(struct archive_range *range, const struct archive_record *record,
                       struct buf *out)
{
    uint8_t header[ARCHIVE_RECORD_HEADER_SIZE];
    archive_range_add_head(range, record, header);
    if (out != NULL) {
        buf_put(out, header, sizeof header);
        buf_put_bytes(out, record->payload);
    }
}

bool archive_range_is_complete(const struct archive_range *made, const struct archive_range *wanted)
{
    return made->index_last == wanted->index_last && made->count == wanted->count &&
           made->size == wanted->size && made->chain == wanted->chain;
}

enum err_code archive_range_take(struct archive_range *range, struct cursor *in,
                                 struct archive_record *out, struct err *e)
{
    out->index = cursor_u64(in);
    out->term = cursor_u64(in);
    uint32_t size = cursor_u32(in);
    out->crc = cursor_u32(in);
    uint32_t chain = cursor_u32(in);
    out->payload = cursor_take(in, size);
    if (in->bad || size == 0 || size > LIMIT_ENTRY_SIZE_MAX || out->index <= range->index_last) {
        return err_set(e, ERR_CORRUPT, "the record after entry %" PRIu64 " is truncated or corrupt",
                       range->index_last);
    }
    struct archive_range next = *range;
    archive_range_add(&next, out, NULL);
    if (next.chain != chain || crc32c_bytes(out->payload) != out->crc) {
        return err_set(e, ERR_CORRUPT, "checksum mismatch in the record after entry %" PRIu64,
                       range->index_last);
    }
    *range = next;
    return ERR_OK;
}

/* --- reading --- */

static size_t unread_size(const struct archive_reader *r)
{
    return r->window.size - r->window_used;
}

static bool has_record(const struct archive_reader *r)
{
    return unread_size(r) >= ARCHIVE_RECORD_HEADER_SIZE &&
           unread_size(r) - ARCHIVE_RECORD_HEADER_SIZE >=
               bytes_get_u32(r->window.data + r->window_used + 16);
}

static enum err_code fill_window(struct archive_reader *r, struct err *e)
{
    size_t left = unread_size(r);
    if (left > 0) {
        memmove(r->window.data, r->window.data + r->window_used, left);
    }
    r->window.size = left;
    r->window_used = 0;
    size_t got = 0;
    size_t size = WINDOW_SIZE - left;
    enum err_code code =
        r->read(r->context, r->offset, buf_extend(&r->window, size), size, &got, e);
    if (code != ERR_OK) {
        got = 0;
    }
    r->window.size = left + got;
    r->offset += got;
    return code;
}

enum err_code archive_reader_start(struct archive_reader *r, struct err *e)
{
    buf_reset(&r->window);
    r->window_used = 0;
    r->offset = 0;
    enum err_code code = fill_window(r, e);
    if (code == ERR_OK) {
        code = archive_header_decode(buf_bytes(&r->window), &r->header, e);
    }
    if (code == ERR_OK) {
        r->window_used = archive_header_size(&r->header);
        r->seen = (struct archive_range){.index_last = r->header.range.index_first - 1,
                                         .chain = r->header.range.chain_before};
    }
    return code;
}

enum err_code archive_reader_next(struct archive_reader *r, struct archive_record *out, bool *more,
                                  struct err *e)
{
    CHECK(r->window_used <= r->window.size);
    *more = r->seen.count < r->header.range.count;
    enum err_code code = has_record(r) ? ERR_OK : fill_window(r, e);
    if (code != ERR_OK) {
        return code;
    }
    if (!*more) {
        bool complete = r->header.is_gap || archive_range_is_complete(&r->seen, &r->header.range);
        return complete && unread_size(r) == 0
                   ? ERR_OK
                   : err_set(e, ERR_CORRUPT, "it does not end as its header says");
    }
    struct cursor in = cursor_of(bytes_of(r->window.data + r->window_used, unread_size(r)));
    code = archive_range_take(&r->seen, &in, out, e);
    r->window_used = r->window.size - in.size;
    return code;
}

void archive_reader_deinit(struct archive_reader *r)
{
    buf_deinit(&r->window);
}
