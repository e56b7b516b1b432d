/* SPDX-License-Identifier: Apache-2.0 */
/* One file of the archive: the committed command entries of a range of log indexes.
 *
 *   name:    timeline (8 hex digits) | number (16 hex digits) | "-" | cluster id (16 hex digits)
 *   file:    header[108] | record | record | ...
 *   header:  magic "TMAR" | crc32c u32, of the rest of the header | format u16 | is_gap u16 |
 *            timeline u32 | cluster_id u64 | number u64 | index_first u64 | index_last u64 |
 *            count u64 | size u64 | time_last_us u64 | chain_before u32 | chain u32 | origin
 *   origin:  timeline u32 | cluster_id u64 | index u64 | chain u32 | flags u32
 *   flags:   1 is_continuous, 2 keeps_tiering
 *   record:  index u64 | term u64 | size u32 | crc32c u32, of the payload | chain u32 | payload
 *
 * All numbers are little-endian. A record's chain is the crc32c of its first 24 bytes, continued
 * from the chain of the record before it, also across files. So a chain identifies a history.
 * Barriers and configurations have no record. Nothing in a file depends on the node that wrote it.
 *
 * That is format 2, of cluster version 3. Format 1 is that of cluster version 2. Its name ends after
 * the number, and its header of 80 bytes has no origin. One timeline can have files of both.
 *
 * NAME.gap has only a header. It says that the file NAME, and maybe later ones, will never come. */
#ifndef TIDEMARK_PROTO_ARCHIVE_FILE_H
#define TIDEMARK_PROTO_ARCHIVE_FILE_H

#include "base/bytes.h"
#include "base/err.h"

enum {
    ARCHIVE_HEADER_SIZE_MIN = 80,
    ARCHIVE_HEADER_SIZE_MAX = 108,
    ARCHIVE_RECORD_HEADER_SIZE = 28,
    ARCHIVE_NAME_SIZE = 48,
};

/* A summary of the records in one archive file. The replicated state has it before the file is
 * written. */
struct archive_range {
    uint64_t number;
    uint64_t index_first; /* one above index_last of the file before */
    uint64_t index_last;
    uint64_t count; /* number of records */
    uint64_t size;  /* bytes of all records */
    uint64_t time_last_us;
    uint32_t chain_before;
    uint32_t chain; /* the chained checksum at the last record */
};

/* The point at which a restored cluster branched off: the last entry that it took from the parent
 * timeline. */
struct archive_origin {
    uint32_t timeline; /* the parent timeline; 0: no origin is recorded */
    uint64_t cluster_id;
    uint64_t index;
    uint32_t chain;
    bool is_continuous; /* the archive of the restored cluster begins with its first entry */
    bool keeps_tiering; /* cold parts stayed cold, and ts.tier.cold_after stayed set */
};

/* The history of one cluster. Clusters that were restored from one backup can share a number. */
struct archive_timeline {
    uint32_t number;
    uint64_t cluster_id;
    struct archive_origin origin;
};

struct archive_header {
    uint64_t cluster_id;
    uint32_t timeline;
    bool names_cluster; /* the file name includes the cluster id (format 2) */
    bool is_gap; /* the file is a gap marker, whose range has only 'number' and 'index_first' */
    struct archive_origin origin;
    struct archive_range range;
};

struct archive_record {
    uint64_t index;
    uint64_t term;
    uint32_t crc; /* CRC-32C of the payload */
    struct bytes payload;
};

/* Formats the file name for a header. Returns dst. */
const char *archive_name(const struct archive_header *h, char dst[ARCHIVE_NAME_SIZE]);
/* Parses a file name into the header fields that it encodes, and zeros the others. Returns false if
 * it is not an archive file name. */
bool archive_name_parse(const char *name, struct archive_header *out);
/* Names of format 1 lack the cluster id. A cluster that is restored at cluster version 2 therefore
 * numbers its files from this base on. All other timelines have the base 0. */
uint64_t archive_number_base(uint64_t cluster_id);
/* Whether two files, judged by their names, may belong to the same timeline of the same cluster. */
bool archive_name_is_akin(const struct archive_header *a, const struct archive_header *b);

uint32_t archive_origin_flags(const struct archive_origin *o);
void archive_origin_set_flags(struct archive_origin *o, uint64_t flags);

size_t archive_header_size(const struct archive_header *h);
void archive_header_encode(const struct archive_header *h, struct buf *out);
/* ERR_CORRUPT: the header is malformed. ERR_UNSUPPORTED: it has a newer format. */
MUST_CHECK enum err_code archive_header_decode(struct bytes bytes, struct archive_header *out,
                                               struct err *e);

/* Returns the empty range of the file that follows 'before'. */
struct archive_range archive_range_after(const struct archive_range *before);
/* Adds a record to the range, and appends its encoding to 'out' unless that is NULL. */
void archive_range_add(struct archive_range *range, const struct archive_record *record,
                       struct buf *out);
/* Like archive_range_add(), but produces only the record's header. The caller writes the
 * payload. */
void archive_range_add_head(struct archive_range *range, const struct archive_record *record,
                            uint8_t header[ARCHIVE_RECORD_HEADER_SIZE]);
/* Whether 'made' has got all the records of 'wanted'. */
bool archive_range_is_complete(const struct archive_range *made,
                               const struct archive_range *wanted);
/* Decodes and verifies the next record of 'in', and adds it to the range. The payload is borrowed.
 * ERR_CORRUPT: the record is invalid. */
MUST_CHECK enum err_code archive_range_take(struct archive_range *range, struct cursor *in,
                                            struct archive_record *out, struct err *e);

/* Reads a file record by record, in constant memory. */
struct archive_reader {
    /* The caller's read function. It may return fewer than 'size' bytes only at the end of the
     * file. */
    enum err_code (*read)(void *context, uint64_t offset, void *dst, size_t size, size_t *got,
                          struct err *e);
    void *context;

    struct archive_header header;
    /* Summary of the records read so far, with the last one's chained checksum. */
    struct archive_range seen;
    struct buf window;
    size_t window_used;
    uint64_t offset; /* file offset of the first byte after 'window' */
};

/* Reads the file header. Returns the errors of archive_header_decode() and of r->read. */
MUST_CHECK enum err_code archive_reader_start(struct archive_reader *r, struct err *e);
/* Reads the next record, whose payload is borrowed until the next call. Sets *more to false,
 * without a record, once the file has ended where its header says. ERR_CORRUPT: the file is
 * damaged. */
MUST_CHECK enum err_code archive_reader_next(struct archive_reader *r, struct archive_record *out,
                                             bool *more, struct err *e);
void archive_reader_deinit(struct archive_reader *r);

#endif
