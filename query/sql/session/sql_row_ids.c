/* SPDX-License-Identifier: Apache-2.0 */
/* A mutex-protected cache with one range of unused row ids per table. */
#include "sql/session/sql_row_ids.h"

#include <pthread.h>

#include "base/limits.h"
#include "base/mem.h"

struct range {
    uint64_t table_id;
    int64_t first;
    uint64_t count;
};

/* A direct-mapped cache, indexed by table id. Ids are dense, so collisions are rare. */
struct sql_row_ids {
    pthread_mutex_t mutex;
    struct range ranges[LIMIT_TABLES_MAX];
};

struct sql_row_ids *sql_row_ids_open(void)
{
    struct sql_row_ids *r = mem_zalloc(sizeof *r);
    (void)pthread_mutex_init(&r->mutex, NULL);
    return r;
}

void sql_row_ids_close(struct sql_row_ids *r)
{
    if (r != NULL) {
        (void)pthread_mutex_destroy(&r->mutex);
        mem_free(r);
    }
}

uint64_t sql_row_ids_take(struct sql_row_ids *r, uint64_t table_id, uint64_t count, int64_t *first)
{
    (void)pthread_mutex_lock(&r->mutex);
    struct range *range = &r->ranges[table_id % LIMIT_TABLES_MAX];
    uint64_t available = range->table_id == table_id ? range->count : 0;
    uint64_t taken = count < available ? count : available;
    *first = range->first;
    range->first += (int64_t)taken;
    range->count -= taken;
    (void)pthread_mutex_unlock(&r->mutex);
    return taken;
}

void sql_row_ids_give(struct sql_row_ids *r, uint64_t table_id, int64_t first, uint64_t count)
{
    (void)pthread_mutex_lock(&r->mutex);
    r->ranges[table_id % LIMIT_TABLES_MAX] = (struct range){table_id, first, count};
    (void)pthread_mutex_unlock(&r->mutex);
}
