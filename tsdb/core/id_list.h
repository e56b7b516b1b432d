/* SPDX-License-Identifier: Apache-2.0 */
/* A growing list of ids, and its encoding as runs.
 *
 *   encoded:  runs varint | (gap varint | length varint) ...
 *
 * A run starts 'gap' after the end of the one before it. A zeroed struct is empty. One thread. */
#ifndef TIDEMARK_TSDB_CORE_ID_LIST_H
#define TIDEMARK_TSDB_CORE_ID_LIST_H

#include "base/bytes.h"

struct id_list {
    uint64_t *items;
    size_t count;
    size_t capacity;
};

void id_list_deinit(struct id_list *l);
void id_list_add(struct id_list *l, uint64_t id);
void id_list_sort(struct id_list *l);

/* --- for a sorted list without duplicates --- */

size_t id_list_position(const struct id_list *l, uint64_t id); /* the number of lower ids */
bool id_list_has_between(const struct id_list *l, uint64_t first, uint64_t last);
void id_list_encode(const struct id_list *l, struct buf *out);
/* Appends the ids. Sets in->bad if they are malformed, do not follow those of the list, or would
 * make it longer than 'count_max'. */
void id_list_decode(struct id_list *l, struct cursor *in, size_t count_max);

#endif
