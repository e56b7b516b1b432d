/* SPDX-License-Identifier: Apache-2.0 */
/* The fixed-size, thread-safe table of execution statistics behind pg_stat_statements. */
#include "sql/core/sql_statement_stats.h"

#include <pthread.h>

#include "base/check.h"
#include "base/hash.h"
#include "base/mem.h"

struct slot {
    struct sql_statement_record record; /* the record's strings point into 'texts' */
    char *texts;
    uint64_t used; /* the value of 'clock' at the statement's last run, for LRU eviction */
};

struct sql_statement_stats {
    pthread_mutex_t mutex; /* guards the rest */
    uint64_t clock;
    size_t count;
    /* The id of each slot, stored separately for a fast search. */
    uint64_t ids[SQL_STATEMENT_RECORDS_MAX];
    struct slot slots[SQL_STATEMENT_RECORDS_MAX];
};

struct sql_statement_stats *sql_statement_stats_open(void)
{
    struct sql_statement_stats *s = mem_zalloc(sizeof *s);
    int rv = pthread_mutex_init(&s->mutex, NULL);
    CHECK(rv == 0);
    return s;
}

void sql_statement_stats_close(struct sql_statement_stats *s)
{
    sql_statement_stats_reset(s);
    pthread_mutex_destroy(&s->mutex);
    mem_free(s);
}

static uint64_t id_of(const struct sql_statement_run *run)
{
    uint64_t parts[] = {hash64(bytes_str(run->user)), hash64(bytes_str(run->database)),
                        hash64(bytes_str(run->text))};
    return hash64(bytes_of(parts, sizeof parts));
}

static size_t free_slot(struct sql_statement_stats *s)
{
    if (s->count < SQL_STATEMENT_RECORDS_MAX) {
        return s->count++;
    }
    size_t oldest = 0;
    for (size_t i = 1; i < s->count; i++) {
        if (s->slots[i].used < s->slots[oldest].used) {
            oldest = i;
        }
    }
    mem_free(s->slots[oldest].texts);
    return oldest;
}

static struct slot *find_or_add(struct sql_statement_stats *s, uint64_t id,
                                const struct sql_statement_run *run)
{
    for (size_t i = 0; i < s->count; i++) {
        if (s->ids[i] == id) {
            return &s->slots[i];
        }
    }
    size_t user_size = strlen(run->user) + 1;
    size_t database_size = strlen(run->database) + 1;
    size_t text_size = strlen(run->text) + 1;
    char *texts = mem_alloc(user_size + database_size + text_size);
    size_t i = free_slot(s);
    s->ids[i] = id;
    s->slots[i] = (struct slot){
        .record = {.id = id,
                   .user = memcpy(texts, run->user, user_size),
                   .database = memcpy(texts + user_size, run->database, database_size),
                   .text = memcpy(texts + user_size + database_size, run->text, text_size),
                   .min_ms = run->ms},
        .texts = texts};
    return &s->slots[i];
}

void sql_statement_stats_add(struct sql_statement_stats *s, const struct sql_statement_run *run)
{
    uint64_t id = id_of(run);
    pthread_mutex_lock(&s->mutex);
    struct slot *slot = find_or_add(s, id, run);
    struct sql_statement_record *r = &slot->record;
    slot->used = ++s->clock;
    double mean_before = r->calls > 0 ? r->total_ms / (double)r->calls : run->ms;
    r->calls++;
    r->rows += run->rows;
    r->total_ms += run->ms;
    r->min_ms = run->ms < r->min_ms ? run->ms : r->min_ms;
    r->max_ms = run->ms > r->max_ms ? run->ms : r->max_ms;
    r->squares += (run->ms - mean_before) * (run->ms - (r->total_ms / (double)r->calls));
    pthread_mutex_unlock(&s->mutex);
}

void sql_statement_stats_reset(struct sql_statement_stats *s)
{
    pthread_mutex_lock(&s->mutex);
    for (; s->count > 0; s->count--) {
        mem_free(s->slots[s->count - 1].texts);
    }
    pthread_mutex_unlock(&s->mutex);
}

void sql_statement_stats_visit(struct sql_statement_stats *s,
                               void (*visit)(void *context, const struct sql_statement_record *r),
                               void *context)
{
    pthread_mutex_lock(&s->mutex);
    for (size_t i = 0; i < s->count; i++) {
        visit(context, &s->slots[i].record);
    }
    pthread_mutex_unlock(&s->mutex);
}

struct sql_list sql_statement_stats_read(struct sql_statement_stats *s, struct sql_arena *a)
{
    struct sql_list records = {0};
    pthread_mutex_lock(&s->mutex);
    for (size_t i = 0; i < s->count; i++) {
        struct sql_statement_record *copy = sql_take(a, sizeof *copy);
        *copy = s->slots[i].record;
        copy->user = sql_string(a, bytes_str(copy->user));
        copy->database = sql_string(a, bytes_str(copy->database));
        copy->text = sql_string(a, bytes_str(copy->text));
        sql_list_add(a, &records, copy);
    }
    pthread_mutex_unlock(&s->mutex);
    return records;
}
