/* SPDX-License-Identifier: Apache-2.0 */
/* The thread-safe registry of what each session of a node is doing, which pg_stat_activity
 * reads. */
#include "sql/core/sql_activity.h"

#include <pthread.h>
#include <sys/queue.h>

#include "base/check.h"
#include "base/mem.h"
#include "sql/core/sql_statement_stats.h"

struct sql_activity {
    TAILQ_ENTRY(sql_activity) entry;
    struct sql_activities *all;
    pthread_mutex_t mutex; /* guards the record */
    struct sql_activity_record record;
    atomic_bool is_marked;
};

struct sql_activities {
    int64_t start_time;
    sql_activity_signaller *signaller;
    void *owner;
    struct sql_statement_stats *statements;
    pthread_mutex_t mutex; /* guards the list; taken before the mutex of any activity */
    TAILQ_HEAD(, sql_activity) list;
};

struct sql_activities *sql_activities_open(int64_t now, sql_activity_signaller *signaller,
                                           void *owner)
{
    struct sql_activities *all = mem_zalloc(sizeof *all);
    *all = (struct sql_activities){.start_time = now, .signaller = signaller, .owner = owner};
    int rv = pthread_mutex_init(&all->mutex, NULL);
    CHECK(rv == 0);
    TAILQ_INIT(&all->list);
    all->statements = sql_statement_stats_open();
    return all;
}

void sql_activities_close(struct sql_activities *all)
{
    CHECK(TAILQ_EMPTY(&all->list));
    sql_statement_stats_close(all->statements);
    pthread_mutex_destroy(&all->mutex);
    mem_free(all);
}

int64_t sql_activities_start_time(const struct sql_activities *all)
{
    return all->start_time;
}

struct sql_statement_stats *sql_activities_statements(const struct sql_activities *all)
{
    return all->statements;
}

bool sql_activities_signal(const struct sql_activities *all, int32_t process_id, bool terminate)
{
    return all->signaller(all->owner, process_id, terminate);
}

bool sql_activities_mark(struct sql_activities *all, int32_t process_id)
{
    bool found = false;
    struct sql_activity *activity;
    pthread_mutex_lock(&all->mutex);
    TAILQ_FOREACH(activity, &all->list, entry)
    {
        /* process_id never changes, so the record needs no lock. */
        if (activity->record.process_id == process_id) {
            activity->is_marked = true;
            found = true;
        }
    }
    pthread_mutex_unlock(&all->mutex);
    return found;
}

bool sql_activity_is_marked(const struct sql_activity *a)
{
    return a != NULL && a->is_marked;
}

struct sql_list sql_activities_read(struct sql_activities *all, struct sql_arena *a)
{
    struct sql_list records = {0};
    struct sql_activity *activity;
    pthread_mutex_lock(&all->mutex);
    TAILQ_FOREACH(activity, &all->list, entry)
    {
        struct sql_activity_record *copy = sql_take(a, sizeof *copy);
        pthread_mutex_lock(&activity->mutex);
        *copy = activity->record;
        pthread_mutex_unlock(&activity->mutex);
        sql_list_add(a, &records, copy);
    }
    pthread_mutex_unlock(&all->mutex);
    return records;
}

void sql_activities_visit(struct sql_activities *all,
                          void (*visit)(void *context, const struct sql_activity_record *record),
                          void *context)
{
    struct sql_activity *activity;
    pthread_mutex_lock(&all->mutex);
    TAILQ_FOREACH(activity, &all->list, entry)
    {
        pthread_mutex_lock(&activity->mutex);
        visit(context, &activity->record);
        pthread_mutex_unlock(&activity->mutex);
    }
    pthread_mutex_unlock(&all->mutex);
}

struct sql_activity *sql_activity_open(struct sql_activities *all,
                                       const struct sql_activity_record *first)
{
    if (all == NULL) {
        return NULL;
    }
    struct sql_activity *a = mem_zalloc(sizeof *a);
    a->all = all;
    a->record = *first;
    int rv = pthread_mutex_init(&a->mutex, NULL);
    CHECK(rv == 0);
    pthread_mutex_lock(&all->mutex);
    TAILQ_INSERT_TAIL(&all->list, a, entry);
    pthread_mutex_unlock(&all->mutex);
    return a;
}

void sql_activity_close(struct sql_activity *a)
{
    if (a == NULL) {
        return;
    }
    pthread_mutex_lock(&a->all->mutex);
    TAILQ_REMOVE(&a->all->list, a, entry);
    pthread_mutex_unlock(&a->all->mutex);
    pthread_mutex_destroy(&a->mutex);
    mem_free(a);
}

/* Copies as many whole characters as fit. */
static void copy_text(char *dst, size_t dst_size, struct bytes text)
{
    size_t size = text.size < dst_size ? text.size : dst_size - 1;
    while (size > 0 && size < text.size && (text.data[size] & 0xc0) == 0x80) {
        size--;
    }
    if (size > 0) {
        memcpy(dst, text.data, size);
    }
    dst[size] = 0;
}

void sql_activity_set_names(struct sql_activity *a, const char *user, const char *database,
                            const char *application)
{
    if (a == NULL) {
        return;
    }
    struct sql_activity_record *r = &a->record;
    pthread_mutex_lock(&a->mutex);
    copy_text(r->user, sizeof r->user, bytes_str(user));
    copy_text(r->database, sizeof r->database, bytes_str(database));
    copy_text(r->application, sizeof r->application, bytes_str(application));
    pthread_mutex_unlock(&a->mutex);
}

void sql_activity_begin(struct sql_activity *a, struct bytes query, int64_t now)
{
    if (a == NULL) {
        return;
    }
    struct sql_activity_record *r = &a->record;
    pthread_mutex_lock(&a->mutex);
    copy_text(r->query, sizeof r->query, query);
    r->state = 'A';
    r->query_start = now;
    r->state_change = now;
    if (r->transaction_start == 0) {
        r->transaction_start = now;
    }
    pthread_mutex_unlock(&a->mutex);
}

void sql_activity_set_transaction(struct sql_activity *a, const struct sql_activity_transaction *t)
{
    if (a == NULL) {
        return;
    }
    pthread_mutex_lock(&a->mutex);
    a->record.transaction = *t;
    pthread_mutex_unlock(&a->mutex);
}

void sql_activity_set_lock_wait(struct sql_activity *a, const char *kind)
{
    if (a == NULL) {
        return;
    }
    pthread_mutex_lock(&a->mutex);
    a->record.lock_wait = kind;
    pthread_mutex_unlock(&a->mutex);
}

void sql_activity_commit(struct sql_activity *a, int64_t start, int64_t now)
{
    if (a == NULL) {
        return;
    }
    pthread_mutex_lock(&a->mutex);
    a->record.commit_start = start;
    a->record.commit_end = now;
    pthread_mutex_unlock(&a->mutex);
}

void sql_activity_end(struct sql_activity *a, char state, int64_t now)
{
    if (a == NULL) {
        return;
    }
    pthread_mutex_lock(&a->mutex);
    if (a->record.state != state) {
        a->record.state_change = now;
    }
    a->record.state = state;
    a->record.transaction_start = state != 'I' ? a->record.transaction_start : 0;
    pthread_mutex_unlock(&a->mutex);
}
