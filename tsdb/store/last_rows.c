/* SPDX-License-Identifier: Apache-2.0 */
/* A sharded hash table that caches the last rows of blocks. Each shard is one buffer, which is
 * emptied when it is full. */
#include "tsdb/store/last_rows.h"

#include <pthread.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/memory_pool.h"

enum {
    SHARDS = 64, /* a larger memory budget has more */
    SHARD_SIZE = LIMIT_LAST_ROWS_SIZE_MAX / SHARDS,
    LISTS = SHARD_SIZE / 128, /* gives about two narrow rows per hash chain */
    LISTS_SIZE = LISTS * sizeof(uint32_t),
    ROW_SIZE_MAX = SHARD_SIZE / 8,
    ALIGNMENT = 8
};

struct kept_value {
    uint64_t word; /* the value as in rows.h; for a string, its size */
    uint32_t column_id;
    uint8_t type;
    uint8_t null;
};

struct kept_row {
    struct last_rows_key key;
    int64_t time;
    uint32_t next; /* shard offset of the next row in the hash chain; 0: none */
    uint32_t column_count;
    struct kept_value values[]; /* followed by the bytes of the strings */
};

struct shard {
    pthread_mutex_t mutex;
    uint8_t *data; /* the hash chain heads, followed by the rows; NULL if the shard is empty */
    size_t size;   /* bytes of 'data' in use */
    size_t capacity;
};

struct last_rows {
    struct memory_cache in_pool; /* must be the first field */
    size_t shard_count;
    struct shard shards[];
};

_Static_assert((SHARD_SIZE & (SHARD_SIZE - 1)) == 0, "doubling a capacity never passes it");
_Static_assert(sizeof(struct last_rows_key) == 32, "keys are hashed as they are, without gaps");
_Static_assert(sizeof(struct kept_row) % ALIGNMENT == 0, "what follows a row is aligned");

static void free_shard(struct shard *s)
{
    mem_free(s->data);
    s->data = NULL;
    s->capacity = 0;
}

static size_t shrink(struct memory_cache *cache, size_t size)
{
    struct last_rows *l = (struct last_rows *)cache;
    size_t freed = 0;
    size_t left = 0;
    for (struct shard *s = l->shards; s < l->shards + l->shard_count; s++) {
        (void)pthread_mutex_lock(&s->mutex);
        if (freed < size) {
            freed += s->capacity;
            free_shard(s);
        }
        left += s->capacity;
        (void)pthread_mutex_unlock(&s->mutex);
    }
    return left;
}

struct last_rows *last_rows_new(void)
{
    size_t count = memory_pool_grown(SHARDS);
    struct last_rows *l = mem_zalloc(sizeof *l + count * sizeof *l->shards);
    l->shard_count = count;
    for (size_t i = 0; i < l->shard_count; i++) {
        int failed = pthread_mutex_init(&l->shards[i].mutex, NULL);
        CHECK(failed == 0);
    }
    l->in_pool.shrink = shrink;
    memory_pool_add_cache(&l->in_pool);
    return l;
}

void last_rows_close(struct last_rows *l)
{
    if (l == NULL) {
        return;
    }
    memory_pool_remove_cache(&l->in_pool);
    for (size_t i = 0; i < l->shard_count; i++) {
        (void)pthread_mutex_destroy(&l->shards[i].mutex);
        mem_free(l->shards[i].data);
    }
    mem_free(l);
}

/* The low half chooses the shard, and the high half the chain. Neighbouring blocks get adjacent
 * chains of one shard, which saves a scan most of its cache misses. */
static uint64_t hash_of(struct last_rows_key key)
{
    enum { NEIGHBOURS = 32 };
    uint64_t offset = key.block % NEIGHBOURS;
    key.block -= offset;
    return hash64(bytes_of(&key, sizeof key)) + (offset << 32);
}

static uint32_t *list_of(struct shard *s, uint64_t hash)
{
    void *lists = s->data;
    return (uint32_t *)lists + (hash >> 32) % LISTS;
}

static struct kept_row *row_at(struct shard *s, uint32_t place)
{
    void *row = s->data + place;
    return row;
}

/* --- inserting --- */

static void empty(struct shard *s)
{
    s->data = mem_grow(s->data, &s->capacity, LISTS_SIZE, 1);
    s->size = LISTS_SIZE;
    memset(s->data, 0, s->size);
}

static size_t row_size(size_t column_count, size_t string_size)
{
    size_t size = sizeof(struct kept_row) + column_count * sizeof(struct kept_value) + string_size;
    return (size + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
}

/* Links the row that was just written at the end of the shard into its hash chain. */
static void link_row(struct shard *s, uint64_t hash, size_t size)
{
    uint32_t *list = list_of(s, hash);
    row_at(s, (uint32_t)s->size)->next = *list;
    *list = (uint32_t)s->size;
    s->size += size;
}

static void fill(struct kept_row *k, const struct rows *rows)
{
    k->time = rows->times[0];
    k->column_count = (uint32_t)rows->column_count;
    uint8_t *strings = (uint8_t *)&k->values[rows->column_count];
    for (size_t i = 0; i < rows->column_count; i++) {
        const struct rows_column *c = &rows->columns[i];
        struct kept_value *v = &k->values[i];
        *v = (struct kept_value){.word = c->words[0],
                                 .column_id = rows->table->columns[c->place].id,
                                 .type = (uint8_t)c->type,
                                 .null = c->nulls[0]};
        if (value_is_long(c->type) && v->null == 0) {
            struct bytes string = rows_string(rows, c->words[0]);
            memcpy(strings, string.data, string.size);
            strings += string.size;
            v->word = string.size;
        }
    }
}

void last_rows_put(struct last_rows *l, const struct last_rows_key *key, const struct rows *rows)
{
    CHECK(rows->count == 1);
    size_t size = row_size(rows->column_count, rows_string_size(rows, 0));
    if (size > ROW_SIZE_MAX) {
        return;
    }
    uint64_t hash = hash_of(*key);
    struct shard *s = &l->shards[(uint32_t)hash % l->shard_count];
    (void)pthread_mutex_lock(&s->mutex);
    if (s->data == NULL || size > SHARD_SIZE - s->size) {
        empty(s);
    }
    s->data = mem_grow(s->data, &s->capacity, s->size + size, 1);
    struct kept_row *k = row_at(s, (uint32_t)s->size);
    k->key = *key;
    fill(k, rows);
    link_row(s, hash, size);
    (void)pthread_mutex_unlock(&s->mutex);
}

/* --- finding --- */

static bool is_wanted(const struct kept_row *k, const struct last_rows_key *key,
                      const struct rows *rows)
{
    bool same = hash128_equal(k->key.part, key->part) && k->key.block == key->block &&
                k->key.reopened == key->reopened && k->column_count == rows->column_count;
    for (size_t i = 0; same && i < rows->column_count; i++) {
        const struct rows_column *c = &rows->columns[i];
        same = k->values[i].column_id == rows->table->columns[c->place].id &&
               k->values[i].type == c->type;
    }
    return same;
}

static void give(const struct kept_row *k, struct rows *rows)
{
    const uint8_t *strings = (const uint8_t *)&k->values[k->column_count];
    rows_clear(rows);
    rows_reserve(rows, 1);
    rows->times[0] = k->time;
    for (size_t i = 0; i < rows->column_count; i++) {
        struct rows_column *c = &rows->columns[i];
        const struct kept_value *v = &k->values[i];
        c->words[0] = v->word;
        c->nulls[0] = v->null;
        c->any_null = v->null != 0;
        if (value_is_long(c->type) && v->null == 0) {
            c->words[0] = rows_put_string(rows, bytes_of(strings, v->word));
            strings += v->word;
        }
    }
    rows->count = 1;
}

bool last_rows_find(struct last_rows *l, const struct last_rows_key *key, struct rows *rows)
{
    uint64_t hash = hash_of(*key);
    struct shard *s = &l->shards[(uint32_t)hash % l->shard_count];
    (void)pthread_mutex_lock(&s->mutex);
    uint32_t place = s->data == NULL ? 0 : *list_of(s, hash);
    while (place != 0 && !is_wanted(row_at(s, place), key, rows)) {
        place = row_at(s, place)->next;
    }
    if (place != 0) {
        give(row_at(s, place), rows);
    }
    (void)pthread_mutex_unlock(&s->mutex);
    return place != 0;
}

/* --- sweeping --- */

static size_t size_of(const struct kept_row *k)
{
    size_t string_size = 0;
    for (size_t i = 0; i < k->column_count; i++) {
        const struct kept_value *v = &k->values[i];
        string_size += value_is_long((enum value_type)v->type) && v->null == 0 ? v->word : 0;
    }
    return row_size(k->column_count, string_size);
}

/* Moves the rows that stay to the front, in their order, and builds the lists again. */
static void sweep_shard(struct shard *s, bool (*keeps)(const void *context, struct hash128 part),
                        const void *context)
{
    size_t end = s->size;
    empty(s);
    for (size_t place = LISTS_SIZE; place < end;) {
        const struct kept_row *k = row_at(s, (uint32_t)place);
        size_t size = size_of(k);
        if (keeps(context, k->key.part)) {
            uint64_t hash = hash_of(k->key);
            memmove(s->data + s->size, k, size);
            link_row(s, hash, size);
        }
        place += size;
    }
    if (s->size == LISTS_SIZE) {
        free_shard(s);
    }
}

void last_rows_sweep(struct last_rows *l, bool (*keeps)(const void *context, struct hash128 part),
                     const void *context)
{
    for (size_t i = 0; i < l->shard_count; i++) {
        struct shard *s = &l->shards[i];
        (void)pthread_mutex_lock(&s->mutex);
        if (s->data != NULL) {
            sweep_shard(s, keeps, context);
        }
        (void)pthread_mutex_unlock(&s->mutex);
    }
}
