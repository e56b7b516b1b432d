/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/last_rows.h"

#include <pthread.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"

enum {
    SHARES = 64,
    SHARE_SIZE = LIMIT_LAST_ROWS_SIZE_MAX / SHARES,
    LISTS = SHARE_SIZE / 128, /* about two rows of a column or two in each */
    ROW_SIZE_MAX = SHARE_SIZE / 8,
    ALIGNMENT = 8
};

struct kept_value {
    uint64_t word; /* as in rows; of a string: its size */
    uint32_t column_id;
    uint8_t type;
    uint8_t null;
};

struct kept_row {
    struct last_rows_key key;
    int64_t time;
    uint32_t next; /* place in the share of another row of the same list; 0: none */
    uint32_t column_count;
    struct kept_value values[]; /* and behind them the strings */
};

struct share {
    pthread_mutex_t mutex;
    uint8_t *data; /* places of the first rows of each list, then rows; NULL: there was none yet */
    size_t size;   /* in use */
};

struct last_rows {
    struct share shares[SHARES];
};

_Static_assert(sizeof(struct last_rows_key) == 32, "keys are hashed as they are, without gaps");
_Static_assert(sizeof(struct kept_row) % ALIGNMENT == 0, "what follows a row is aligned");

struct last_rows *last_rows_new(void)
{
    struct last_rows *l = mem_zalloc(sizeof *l);
    for (size_t i = 0; i < SHARES; i++) {
        int failed = pthread_mutex_init(&l->shares[i].mutex, NULL);
        CHECK(failed == 0);
    }
    return l;
}

void last_rows_close(struct last_rows *l)
{
    for (size_t i = 0; l != NULL && i < SHARES; i++) {
        (void)pthread_mutex_destroy(&l->shares[i].mutex);
        mem_free(l->shares[i].data);
    }
    mem_free(l);
}

static uint32_t *list_of(struct share *s, uint64_t hash)
{
    void *lists = s->data;
    return (uint32_t *)lists + hash / SHARES % LISTS;
}

static struct kept_row *row_at(struct share *s, uint32_t place)
{
    void *row = s->data + place;
    return row;
}

/* --- keeping --- */

static void empty(struct share *s)
{
    s->data = s->data == NULL ? mem_alloc(SHARE_SIZE) : s->data;
    s->size = LISTS * sizeof(uint32_t);
    memset(s->data, 0, s->size);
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
    size_t size = sizeof(struct kept_row) + rows->column_count * sizeof(struct kept_value) +
                  rows_string_size(rows, 0);
    size = (size + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
    if (size > ROW_SIZE_MAX) {
        return;
    }
    uint64_t hash = hash64(bytes_of(key, sizeof *key));
    struct share *s = &l->shares[hash % SHARES];
    (void)pthread_mutex_lock(&s->mutex);
    if (s->data == NULL || size > SHARE_SIZE - s->size) {
        empty(s);
    }
    uint32_t *list = list_of(s, hash);
    struct kept_row *k = row_at(s, (uint32_t)s->size);
    k->key = *key;
    k->next = *list;
    fill(k, rows);
    *list = (uint32_t)s->size;
    s->size += size;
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
    uint64_t hash = hash64(bytes_of(key, sizeof *key));
    struct share *s = &l->shares[hash % SHARES];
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
