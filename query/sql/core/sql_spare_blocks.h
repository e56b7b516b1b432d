/* SPDX-License-Identifier: Apache-2.0 */
/* Caches the large memory blocks that statements have freed, for reuse by later statements.
 *
 * The C library returns such a block to the system, which must then map and clear each page of the
 * next one. That can take longer than the statement's own work, and a thread cannot yield its core
 * meanwhile. A block is reused only for the same size, because tables grow by doubling.
 *
 * Any thread. */
#ifndef TIDEMARK_SQL_CORE_SQL_SPARE_BLOCKS_H
#define TIDEMARK_SQL_CORE_SQL_SPARE_BLOCKS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct sql_spare_blocks;

struct sql_spare_blocks *sql_spare_blocks_open(void);
void sql_spare_blocks_close(struct sql_spare_blocks *s);

/* Adds a block to the cache, which takes ownership. It must come from base/mem.h and have at least
 * 64 bytes. */
void sql_spare_blocks_put(struct sql_spare_blocks *s, void *block, size_t size);
/* The newest block of that size, which the caller owns, or NULL. */
void *sql_spare_blocks_take(struct sql_spare_blocks *s, size_t size);
/* Frees the oldest blocks until at most 'size_max' bytes are left. */
void sql_spare_blocks_trim(struct sql_spare_blocks *s, size_t size_max);
/* Frees some of the blocks that are at least 'age_ms' old. A block's age counts from the first call
 * that sees it, so call this several times a second. Returns false if the cache is empty. */
bool sql_spare_blocks_expire(struct sql_spare_blocks *s, uint64_t now_ms, uint64_t age_ms);

#endif
