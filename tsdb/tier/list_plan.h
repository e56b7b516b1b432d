/* SPDX-License-Identifier: Apache-2.0 */
/* Decides which list files (cold_list.h) a checkpoint has, and writes the new ones.
 *
 * An entry belongs to the oldest file that does not end before the entry's last index, or else to
 * the newest file. A file is kept unless one of its entries has changed. Otherwise it is written
 * again, and split if it has grown large. A corrupt file is written again with the same bytes. So
 * all nodes have the same files.
 *
 * One thread at a time. */
#ifndef TIDEMARK_TSDB_TIER_LIST_PLAN_H
#define TIDEMARK_TSDB_TIER_LIST_PLAN_H

#include "tsdb/tier/tier_state.h"

/* A list file ends after this many entries, if at least half as many are left for the next file. */
enum { LIST_FILE_ENTRIES = 1024 };

/* The last indexes of the entries that a checkpoint has added, changed or removed, in any order. */
struct list_changes {
    uint64_t *indexes;
    size_t count;
    size_t capacity;
};

struct list_plan;

/* Plans the list files of a checkpoint. Borrows 'v', which has the new tier state and the old list
 * files. */
struct list_plan *list_plan_open(const struct version *v, const struct list_changes *changes);
void list_plan_close(struct list_plan *p); /* NULL is fine */
bool list_plan_is_written(const struct list_plan *p);
/* Writes the next planned list file and sets *size to its size in bytes. Does not sync the
 * directory. */
MUST_CHECK enum err_code list_plan_write(struct list_plan *p, struct io *io, const char *dir,
                                         uint64_t *size, struct err *e);
size_t list_plan_count(const struct list_plan *p);
/* Returns list file 'i' (borrowed), counting from the oldest, or NULL if it is not written yet. */
struct part *list_plan_file(const struct list_plan *p, size_t i);

#endif
