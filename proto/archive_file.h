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

/* The content of a file. The replicated state knows it before the file is written. */
struct archive_range {
    uint64_t number;
    uint64_t index_first; /* one above index_last of the file before */
    uint64_t index_last;
    uint64_t count; /* of records */
    uint64_t size;  /* of all records */
    uint64_t time_last_us;
    uint32_t chain_before;
    uint32_t chain; /* of the last record */
};

/* The last entry that a restored cluster has of the timeline that it was restored from. */
struct archive_origin {
    uint32_t timeline; /* 0: none is recorded */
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
    bool names_cluster; /* format 2 */
    bool is_gap;        /* then the range has only number and index_first */
    struct archive_origin origin;
    struct archive_range range;
};

struct archive_record {
    uint64_t index;
    uint64_t term;
    uint32_t crc; /* of the payload */
    struct bytes payload;
};

/* Returns dst. */
const char *archive_name(const struct archive_header *h, char dst[ARCHIVE_NAME_SIZE]);
/* Sets the fields that a name has, and zeros the others. False: archive_name() makes no such name. */
bool archive_name_parse(const char *name, struct archive_header *out);
/* Names of format 1 lack the cluster id. A cluster that is restored at cluster version 2 therefore
 * numbers its files from this base on. All other timelines have the base 0. */
uint64_t archive_number_base(uint64_t cluster_id);
/* Whether the names of two files may be those of one timeline of one cluster. */
bool archive_name_is_akin(const struct archive_header *a, const struct archive_header *b);

uint32_t archive_origin_flags(const struct archive_origin *o);
void archive_origin_set_flags(struct archive_origin *o, uint64_t flags);

size_t archive_header_size(const struct archive_header *h);
void archive_header_encode(const struct archive_header *h, struct buf *out);
/* ERR_CORRUPT. ERR_UNSUPPORTED: a newer format. */
MUST_CHECK enum err_code archive_header_decode(struct bytes bytes, struct archive_header *out,
                                               struct err *e);

/* The range without records that follows 'before'. */
struct archive_range archive_range_after(const struct archive_range *before);
/* Counts a record in, and appends its bytes to 'out' unless that is NULL. */
void archive_range_add(struct archive_range *range, const struct archive_record *record,
                       struct buf *out);
/* The same for a writer that adds the payload itself. */
void archive_range_add_head(struct archive_range *range, const struct archive_record *record,
                            uint8_t header[ARCHIVE_RECORD_HEADER_SIZE]);
/* Whether 'made' has got all the records of 'wanted'. */
bool archive_range_is_complete(const struct archive_range *made,
                               const struct archive_range *wanted);
/* Checks the next record of 'in', and counts it in. The payload is borrowed. ERR_CORRUPT. */
MUST_CHECK enum err_code archive_range_take(struct archive_range *range, struct cursor *in,
                                            struct archive_record *out, struct err *e);

/* Reads a file record by record, in constant memory. */
struct archive_reader {
    /* Set by the caller. It returns fewer bytes only at the end of the file. */
    enum err_code (*read)(void *context, uint64_t offset, void *dst, size_t size, size_t *got,
                          struct err *e);
    void *context;

    struct archive_header header;
    struct archive_range seen; /* the records so far; its chain is that of the last one */
    struct buf window;
    size_t window_used;
    uint64_t offset; /* of the first byte after the window */
};

/* Reads the header. The errors of archive_header_decode() and of 'read'. */
MUST_CHECK enum err_code archive_reader_start(struct archive_reader *r, struct err *e);
/* The payload is borrowed until the next call. *more is false, without a record, once the file
 * has ended as its header says. ERR_CORRUPT. */
MUST_CHECK enum err_code archive_reader_next(struct archive_reader *r, struct archive_record *out,
                                             bool *more, struct err *e);
void archive_reader_deinit(struct archive_reader *r);

#endif
