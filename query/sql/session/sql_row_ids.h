/* SPDX-License-Identifier: Apache-2.0 */
/* A cache of the row ids that a node has reserved for ordinary tables and not used yet. All
 * sessions share it, so that short connections fill one series. An id dropped from the cache is
 * never used. Thread-safe. */
#ifndef TIDEMARK_SQL_SESSION_SQL_ROW_IDS_H
#define TIDEMARK_SQL_SESSION_SQL_ROW_IDS_H

#include <stdint.h>

struct sql_row_ids;

struct sql_row_ids *sql_row_ids_open(void);
void sql_row_ids_close(struct sql_row_ids *r); /* NULL is fine */

/* Takes up to 'count' consecutive ids, starting at *first. Returns their number, which is 0 if none
 * are cached for the table. */
uint64_t sql_row_ids_take(struct sql_row_ids *r, uint64_t table_id, uint64_t count, int64_t *first);
/* Caches 'count' ids from 'first' on, replacing the table's cached range. */
void sql_row_ids_give(struct sql_row_ids *r, uint64_t table_id, int64_t first, uint64_t count);

#endif
