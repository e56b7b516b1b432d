/* SPDX-License-Identifier: Apache-2.0 */
/* The manifest of a checkpoint: the list of its parts and series files, and all replicated state
 * that these do not hold.
 *
 *   file:    magic u32 "TMCK" | version u16 | paged u16 | size u64 | crc32c u32 | body[size - 20]
 *   body:    index u64 | term u64
 *            | parts varint | (vgroup u8, hash u128, size varint, rows varint,
 *                              index_from varint, index_until varint, index_deletes varint,
 *                              extents (extent.h)) ...             by vgroup, newest first
 *            | deletes (tombstones.h) | merge under way (compaction_task.h)
 *            | catalog (catalog.h) | settings (settings.h)
 *            | nodes (nodes.h) | configuration index varint | configuration blob
 *            | sessions (sessions.h) | next series id varint
 *            | series of each table of the catalog, in its order:
 *                count varint | (id varint, index_created varint, tags blob) ...    by rising id
 *            | sections (sections.h), up to the end of the file            from format 7 on
 *
 * The version in the header is the format: 6 to 12 at the cluster versions 1 to 7. From format 7
 * on, the series files (series_file.h) are listed as the parts of VGroup 4. The series in the
 * manifest itself are those with higher ids than the files have. From format 8 on, the parts of
 * ordinary tables have VGroup 5, and are listed before the series files. The list files
 * (cold_list.h) come last, as VGroup 6. A cold part is listed only in the list files. A thawed part
 * is also listed in the manifest. The crc covers magic, version, paged, size and body. Equal states
 * encode to equal bytes.
 *
 * From format 10 on, 'paged' may be 1. Ranges of the file above are then in pages (manifest_page.h),
 * which are listed as the last group of parts:
 *
 *   body:    index u64 | term u64 | parts varint | (a part as above, without extents) ... | layout
 *   layout:  blob | (position of a page's first copy in the list, varint | blob) ...
 *
 * The blobs and pages, joined in that order, are an unpaged manifest with the other parts. */
#ifndef TIDEMARK_TSDB_CHECKPOINT_MANIFEST_H
#define TIDEMARK_TSDB_CHECKPOINT_MANIFEST_H

#include "base/bytes.h"
#include "base/err.h"
#include "io/io.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/checkpoint/compaction_task.h"
#include "tsdb/settings/settings.h"
#include "tsdb/state/nodes.h"
#include "tsdb/state/sessions.h"
#include "tsdb/store/part.h"
#include "tsdb/store/tombstones.h"

enum { MANIFEST_FORMAT_MIN = 6, MANIFEST_FORMAT_MAX = 12, MANIFEST_PAGE_FILES_MAX = 2048 };

/* A decoded manifest, which owns its members. A caller that takes over a member sets it to NULL. */
struct manifest {
    uint64_t size; /* in bytes; after its pages were read, that of the unpaged manifest */
    uint64_t index;
    uint64_t term;
    struct part_info *parts;
    struct extents *extents; /* parallel to 'parts' */
    size_t part_count;
    struct tombstones *tombstones;
    struct compaction_task merge;
    /* Includes the series, unless there are series files (see manifest_load()). */
    struct catalog *catalog;
    struct buf series; /* the encoded series that are stored in the manifest itself */
    struct settings *settings;
    struct nodes nodes;
    struct sessions *sessions;
    struct buf configuration;
    uint64_t configuration_index;
    uint64_t series_id_next;
    struct buf sections; /* encoded */
    struct buf layout;   /* empty unless the manifest has pages that were not read */
};

void manifest_deinit(struct manifest *m); /* accepts a zeroed struct */
/* ERR_CORRUPT: the file is malformed. ERR_UNSUPPORTED: a newer version wrote it. A paged file
 * gives only the index, the term, the parts without their extents, and the layout. */
MUST_CHECK enum err_code manifest_decode(struct bytes file, struct manifest *out, struct err *e);
/* Decodes only the index, term and parts, but still verifies the checksum of the whole file. */
MUST_CHECK enum err_code manifest_decode_parts(struct bytes file, struct manifest *out,
                                               struct err *e);
/* The cluster version of a file that manifest_decode() accepts. */
uint32_t manifest_cluster_version(struct bytes file);
/* Reads and decodes the manifest of checkpoint 'index'. ERR_NOT_FOUND, ERR_CORRUPT: the message
 * names the file. The pages are read too, unless 'only_parts' is set. */
MUST_CHECK enum err_code manifest_read(struct io *io, const char *dir, uint64_t index,
                                       bool only_parts, struct manifest *out, struct err *e);
/* Adds the series of a manifest that lists series files to its catalog. 'files' are those files,
 * open and newest first. ERR_CORRUPT, ERR_IO. */
MUST_CHECK enum err_code manifest_load(struct manifest *m, struct part *const *files, size_t count,
                                       struct err *e);

/* --- writing. Call these in the order declared, with tombstones_encode() and
 * compaction_task_encode() after the parts. --- */

void manifest_begin(struct buf *out, uint64_t index, uint64_t term, size_t part_count);
void manifest_put_part(struct buf *out, const struct part_info *p, const struct extents *x);
void manifest_put_catalog(struct buf *out, const struct catalog *c, const struct settings *s);
/* Members and sessions can change with every log entry, so they are encoded immediately when the
 * state is frozen. */
void manifest_put_members(struct buf *out, const struct nodes *n, struct bytes configuration,
                          uint64_t configuration_index);
void manifest_put_sessions(struct buf *out, const struct sessions *s, uint64_t series_id_next);
/* Encodes the series created up to 'index' whose ids are above 'id_filed', the last id in the
 * series files. May run concurrently with the apply lane. */
void manifest_put_series(struct buf *out, const struct catalog *c, uint64_t index,
                         uint64_t id_filed);
/* The catalog's cluster version selects the format. 'sections' is empty at version 1. */
void manifest_end(struct buf *out, const struct catalog *c, struct bytes sections);

/* --- turning the result of manifest_end() into a paged manifest, in the order declared --- */

/* Gets the index, the term and the parts without extents. 'starts' gets the offset of each group's
 * parts, and then that of the list's end. */
void manifest_outline(struct bytes whole, struct manifest *out,
                      size_t starts[PART_GROUP_COUNT + 1]);
void manifest_begin_paged(struct buf *out, const struct manifest *outline,
                          struct part *const *pages, size_t count);
void manifest_put_page(struct buf *out, struct bytes before, size_t position);
/* The last page has ended at 'offset' of 'whole'. */
void manifest_end_paged(struct buf *out, struct bytes whole, size_t offset);

#endif
