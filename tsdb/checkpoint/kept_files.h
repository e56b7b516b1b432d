/* SPDX-License-Identifier: Apache-2.0 */
/* Decides which kept checkpoints (tsdb/kept/kept_list.h) fit on the disk, and knows their files.
 *
 * A checkpoint costs the bytes of its files that neither the live state nor a more valuable
 * checkpoint needs. The cleanup that would remove those files decides, so the limit is never
 * exceeded. Each manifest is read once. A corrupt one protects no file. Apply lane only. */
#ifndef TIDEMARK_TSDB_CHECKPOINT_KEPT_FILES_H
#define TIDEMARK_TSDB_CHECKPOINT_KEPT_FILES_H

#include "base/err.h"
#include "base/hash.h"

struct kept_files;
struct tsdb;

enum kept_fate { KEPT_STAYS, KEPT_IS_MISSING, KEPT_EXCEEDS_CAP, KEPT_LACKS_SPACE };

struct kept_candidate {
    uint64_t index;
    enum kept_fate fate; /* this and 'size' are results */
    uint64_t size;       /* as in struct kept_checkpoint */
};

struct kept_plan {
    struct kept_files *files;
    struct kept_candidate *items; /* the most valuable first */
    size_t count;
    uint64_t size_max; /* 0: half of the space that would be free */
    uint64_t reserve;  /* bytes that must stay free; UINT64_MAX: the disk is full */
    /* The results. */
    bool is_done;
    uint64_t size;
    uint64_t free_min; /* 15% of the free space and all parts together, which also stays free */
};

/* What stays on the disk in any case. */
struct kept_base {
    const uint64_t *manifests;
    size_t manifest_count;
    bool (*has_part)(const void *parts, struct hash128 hash);
    const void *parts;
};

struct kept_files *kept_files_open(void);
void kept_files_close(struct kept_files *f);
MUST_CHECK enum err_code kept_files_choose(struct tsdb *db, const struct kept_base *base,
                                           struct kept_plan *plan, struct err *e);
/* Whether a checkpoint that kept_files_choose() has let stay needs the part. */
bool kept_files_have(const struct kept_files *f, struct hash128 hash);

/* Like tsdb_clean(), but also leaves the checkpoints of the plan that fit. They count for
 * tsdb_cleaned_index(), but not for tsdb_tier_index_needed(). */
MUST_CHECK enum err_code tsdb_clean_keeping(struct tsdb *db, const uint64_t *keep, size_t count,
                                            struct kept_plan *plan, struct err *e);

#endif
