/* SPDX-License-Identifier: Apache-2.0 */
/* Cuts a manifest into pages (manifest_page.h), and writes those that the last checkpoint lacks.
 *
 * The manifest consists of regions that change independently: the parts of each group, the
 * tombstones, the catalog and so on. Each is cut from its old end to its new end. A page has between
 * an eighth of the maximum size and that size. It ends where a hash of the last 64 bytes is highest,
 * so an insertion moves only the cuts near it. Both ends of a region change most often, and stay in
 * the manifest's own file.
 *
 * The cuts depend only on the manifest's bytes, and a corrupt file is written again with the same
 * bytes. So all nodes have the same files. Below cluster version 5 there are no pages.
 *
 * One thread at a time. */
#ifndef TIDEMARK_TSDB_CHECKPOINT_PAGE_PLAN_H
#define TIDEMARK_TSDB_CHECKPOINT_PAGE_PLAN_H

#include "tsdb/state/version.h"

enum { DRAFT_REGIONS_MAX = 8 };

/* An encoded manifest, and the ends of the regions that follow its list of parts. */
struct manifest_draft {
    struct buf bytes;
    size_t ends[DRAFT_REGIONS_MAX];
    size_t region_count;
};

void manifest_draft_end_region(struct manifest_draft *d);

struct page_plan;

/* Takes the draft's bytes. Borrows 'v', which has the old pages. */
struct page_plan *page_plan_open(const struct version *v, struct manifest_draft *d);
void page_plan_close(struct page_plan *p); /* NULL is fine */
bool page_plan_is_written(const struct page_plan *p);
/* Writes the next file, and gives its size. Does not sync the directory. After an error it can be
 * called again. */
MUST_CHECK enum err_code page_plan_write(struct page_plan *p, struct io *io, const char *dir,
                                         uint64_t *size, struct err *e);
size_t page_plan_count(const struct page_plan *p);
/* The files in the order of a part set, with NULL for those that are not written yet. */
struct part *const *page_plan_files(const struct page_plan *p);
/* The bytes of the manifest's own file, which the plan owns. All pages must be written. */
struct bytes page_plan_manifest(struct page_plan *p);

#endif
