/* SPDX-License-Identifier: Apache-2.0 */
/* A series file: the series of all tables whose ids lie in one range (cluster version 2).
 *
 * The file is a part (part.h) of the group PART_GROUP_SERIES, so snapshots, backups, scrubbing and
 * repair treat it like any other. Its rows are series:
 *
 *   part:    index_from, index_until   the range of series ids
 *   block:   series id                 the id of the table
 *   row:     time                      the id of the series
 *            column 1                  the index at which it was created
 *            column 2 ...              its encoded tags, in pieces of LIMIT_STRING_SIZE_MAX
 *
 * The part has version 3, or 6 from cluster version 4 on. In version 6, the tags of a block are
 * compressed (text_copies.h) before they are cut into pieces.
 *
 * The bytes depend only on the version, the range and its series. A node has all series in memory,
 * so it reads these files only when it opens a checkpoint. One thread at a time. */
#ifndef TIDEMARK_TSDB_SERIES_SERIES_FILE_H
#define TIDEMARK_TSDB_SERIES_SERIES_FILE_H

#include "tsdb/checkpoint/compaction_plan.h"
#include "tsdb/store/part.h"

struct series_file_content {
    const struct compaction_rules *tables; /* looks up tables by id */
    uint64_t index;                        /* log index of the state, which must be pinned */
    uint64_t id_first;
    uint64_t id_last;
    uint16_t part_version;
};

/* Writes a series file. The id range must contain a series. The caller owns *out. The directory is
 * not yet synced. */
MUST_CHECK enum err_code series_file_write(struct io *io, const char *dir,
                                           const struct series_file_content *content,
                                           struct part **out, struct err *e);
/* Adds the file's series to their tables, whose existing series must all have lower ids. Fails with
 * ERR_CORRUPT or ERR_IO. */
MUST_CHECK enum err_code series_file_load(struct part *file, const struct compaction_rules *tables,
                                          uint64_t index, struct err *e);

/* A series as a checkpoint stores it. */
struct stored_series {
    uint64_t id;
    uint64_t index_created;
    struct bytes tags;
};

/* Adds a stored series to its table. Returns false if it is malformed, is a duplicate, or is not
 * newer than all existing series. 'key' is scratch memory. */
bool series_file_add(const struct table *t, const struct stored_series *s, struct buf *key);

#endif
