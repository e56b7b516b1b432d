/* SPDX-License-Identifier: Apache-2.0 */
/* The row ids that a node has drawn for ordinary tables and not used yet. Its sessions share them,
 * so that short connections fill one series. An id that is forgotten is never used. Any thread. */
#ifndef TIDEMARK_SQL_SESSION_SQL_ROW_IDS_H
#define TIDEMARK_SQL_SESSION_SQL_ROW_IDS_H

#include <stdint.h>

struct sql_row_ids;

struct sql_row_ids *sql_row_ids_open(void);
void sql_row_ids_close(struct sql_row_ids *r); /* NULL is fine */

/* Returns up to 'count' ids, from *first on. 0: it has none for that table. */
uint64_t sql_row_ids_take(struct sql_row_ids *r, uint64_t table_id, uint64_t count, int64_t *first);
/* They replace the ids that it has for the table. */
void sql_row_ids_give(struct sql_row_ids *r, uint64_t table_id, int64_t first, uint64_t count);

#endif
