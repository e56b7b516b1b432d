/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps and logs the entries of the write account. */
#include "tsdb/account/write_account.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"

enum { SECOND_US = 1000 * 1000, MINUTE_US = 60 * SECOND_US };

struct slot {
    struct write_entry entry;
    uint64_t used_us; /* monotonic clock, as is 'quiet_until_us' */
    uint64_t quiet_until_us;
    uint64_t logged_count; /* the total in the entry's last log line */
};

struct write_account {
    const struct log *log;
    pthread_mutex_t mutex; /* guards the rest */
    struct slot unnamed[WRITE_REASON_COUNT];
    struct slot *named;
    size_t named_count;
    size_t named_capacity;
    uint64_t minute_end_us; /* monotonic */
    unsigned line_count;    /* lines logged in the minute that ends at 'minute_end_us' */
    uint64_t sweep_next_us; /* monotonic */
    size_t sweep_index;     /* the next sweep starts at this slot, after the last one logged */
};

struct write_account *write_account_open(const struct log *log)
{
    struct write_account *a = mem_zalloc(sizeof *a);
    a->log = log;
    int failure = pthread_mutex_init(&a->mutex, NULL);
    CHECK(failure == 0);
    for (size_t i = 0; i < WRITE_REASON_COUNT; i++) {
        a->unnamed[i].entry.sum.reason = (enum write_reason)i;
    }
    return a;
}

void write_account_close(struct write_account *a)
{
    if (a != NULL) {
        (void)pthread_mutex_destroy(&a->mutex);
        mem_free(a->named);
        mem_free(a);
    }
}

static void add_count(struct write_entry *entry, uint64_t count, int64_t first_us, int64_t last_us)
{
    if (entry->sum.count == 0 || first_us < entry->first_us) {
        entry->first_us = first_us;
    }
    if (entry->sum.count == 0 || last_us > entry->last_us) {
        entry->last_us = last_us;
    }
    entry->sum.count += count;
}

static struct slot *take_slot(struct write_account *a)
{
    if (a->named_count < WRITE_ACCOUNT_NAMED_MAX) {
        a->named = mem_grow(a->named, &a->named_capacity, a->named_count + 1, sizeof *a->named);
        return &a->named[a->named_count++];
    }
    struct slot *oldest = &a->named[0];
    for (size_t i = 1; i < a->named_count; i++) {
        if (a->named[i].used_us < oldest->used_us) {
            oldest = &a->named[i];
        }
    }
    const struct write_entry *old = &oldest->entry;
    add_count(&a->unnamed[old->sum.reason].entry, old->sum.count, old->first_us, old->last_us);
    return oldest;
}

static struct slot *find_slot(struct write_account *a, const char *database,
                              const struct write_count *c)
{
    if (database[0] == '\0') {
        return &a->unnamed[c->reason];
    }
    for (size_t i = 0; i < a->named_count; i++) {
        const struct write_entry *entry = &a->named[i].entry;
        if (entry->sum.reason == c->reason && strcmp(entry->sum.table, c->table) == 0 &&
            strcmp(entry->database, database) == 0) {
            return &a->named[i];
        }
    }
    struct slot *s = take_slot(a);
    *s = (struct slot){.entry.sum.reason = c->reason};
    write_name_copy(s->entry.database, bytes_str(database));
    write_name_copy(s->entry.sum.table, bytes_str(c->table));
    return s;
}

static bool awaits_log(const struct slot *s)
{
    return s->entry.sum.count != s->logged_count &&
           write_reason_info(s->entry.sum.reason)->outcome != WRITE_OUTCOME_DUPLICATE;
}

static bool take_turn_to_log(struct write_account *a, struct slot *s, uint64_t now_us)
{
    if (now_us >= a->minute_end_us) {
        a->minute_end_us = now_us + MINUTE_US;
        a->line_count = 0;
    }
    if (!awaits_log(s) || now_us < s->quiet_until_us ||
        a->line_count == WRITE_ACCOUNT_LINES_PER_MINUTE) {
        return false;
    }
    a->line_count++;
    s->quiet_until_us = now_us + ((uint64_t)WRITE_ACCOUNT_QUIET_MINUTES * MINUTE_US);
    return true;
}

/* Replaces quotes and backslashes, so that a name cannot break out of its quoted field in a log
 * line. */
static const char *replace_quotes(char *name)
{
    for (char *p = strpbrk(name, "\"\\"); p != NULL; p = strpbrk(p, "\"\\")) {
        *p = '?';
    }
    return name;
}

static void log_entry(const struct log *log, struct slot *s)
{
    struct write_entry entry = s->entry;
    s->logged_count = entry.sum.count;
    const struct write_reason_info *info = write_reason_info(entry.sum.reason);
    log_warn(log, "tsdb", "write-account",
             "outcome=%s reason=%s database=\"%s\" table=\"%s\" column=\"%s\" total=%" PRIu64
             " cure=\"%s\"",
             write_outcome_name(info->outcome), info->name, replace_quotes(entry.database),
             replace_quotes(entry.sum.table), replace_quotes(entry.sum.column), entry.sum.count,
             info->cure);
}

void write_account_add(struct write_account *a, struct bytes database,
                       const struct write_tally *tally, struct write_moment now)
{
    char name[WRITE_NAME_SIZE];
    write_name_copy(name, database);
    for (size_t i = 0; i < tally->count; i++) {
        const struct write_count *c = &tally->items[i];
        CHECK(c->count > 0);
        (void)pthread_mutex_lock(&a->mutex);
        struct slot *s = find_slot(a, name, c);
        s->used_us = now.monotonic_us;
        add_count(&s->entry, c->count, now.wall_us, now.wall_us);
        if (c->column[0] != '\0' && s->entry.sum.table[0] != '\0') {
            write_name_copy(s->entry.sum.column, bytes_str(c->column));
        }
        if (take_turn_to_log(a, s, now.monotonic_us)) {
            log_entry(a->log, s);
        }
        (void)pthread_mutex_unlock(&a->mutex);
    }
}

static struct slot *slot_at(struct write_account *a, size_t index)
{
    return index < WRITE_REASON_COUNT ? &a->unnamed[index] : &a->named[index - WRITE_REASON_COUNT];
}

/* Logs the totals that the rate limit held back. Each sweep resumes where the previous one ended,
 * so that busy entries cannot starve the others. */
static void sweep(struct write_account *a, uint64_t now_us)
{
    size_t count = WRITE_REASON_COUNT + a->named_count;
    size_t first = a->sweep_index;
    for (size_t i = first; i < first + count; i++) {
        struct slot *s = slot_at(a, i % count);
        if (take_turn_to_log(a, s, now_us)) {
            log_entry(a->log, s);
            a->sweep_index = (i % count) + 1;
        }
    }
}

void write_account_tick(struct write_account *a, uint64_t monotonic_us)
{
    (void)pthread_mutex_lock(&a->mutex);
    if (monotonic_us >= a->sweep_next_us) {
        a->sweep_next_us = monotonic_us + SECOND_US;
        sweep(a, monotonic_us);
    }
    (void)pthread_mutex_unlock(&a->mutex);
}

void write_account_flush_log(struct write_account *a)
{
    (void)pthread_mutex_lock(&a->mutex);
    for (size_t i = 0; i < WRITE_REASON_COUNT + a->named_count; i++) {
        if (awaits_log(slot_at(a, i))) {
            log_entry(a->log, slot_at(a, i));
        }
    }
    (void)pthread_mutex_unlock(&a->mutex);
}

struct write_entry *write_account_list(struct write_account *a, size_t *count)
{
    (void)pthread_mutex_lock(&a->mutex);
    struct write_entry *entries =
        mem_alloc((a->named_count + WRITE_REASON_COUNT) * sizeof *entries);
    *count = 0;
    for (size_t i = 0; i < a->named_count; i++) {
        entries[(*count)++] = a->named[i].entry;
    }
    for (size_t i = 0; i < WRITE_REASON_COUNT; i++) {
        if (a->unnamed[i].entry.sum.count > 0) {
            entries[(*count)++] = a->unnamed[i].entry;
        }
    }
    (void)pthread_mutex_unlock(&a->mutex);
    return entries;
}

/* --- encoding for other nodes --- */

void write_account_encode(struct write_account *a, struct buf *out)
{
    size_t count = 0;
    struct write_entry *entries = write_account_list(a, &count);
    for (const struct write_entry *entry = entries; entry < entries + count; entry++) {
        buf_put_str(out, write_reason_info(entry->sum.reason)->name);
        buf_put_str(out, entry->database);
        buf_put_str(out, entry->sum.table);
        buf_put_str(out, entry->sum.column);
        buf_put_varint(out, entry->sum.count);
        buf_put_u64(out, (uint64_t)entry->first_us);
        buf_put_u64(out, (uint64_t)entry->last_us);
    }
    mem_free(entries);
}

bool write_account_decode_next(struct cursor *in, struct write_entry *out)
{
    while (in->size > 0 && !in->bad) {
        struct bytes reason = cursor_blob(in);
        write_name_copy(out->database, cursor_blob(in));
        write_name_copy(out->sum.table, cursor_blob(in));
        write_name_copy(out->sum.column, cursor_blob(in));
        out->sum.count = cursor_varint(in) & INT64_MAX;
        out->first_us = (int64_t)cursor_u64(in);
        out->last_us = (int64_t)cursor_u64(in);
        for (size_t i = 0; i < WRITE_REASON_COUNT && !in->bad; i++) {
            out->sum.reason = (enum write_reason)i;
            if (bytes_equal(reason, bytes_str(write_reason_info(out->sum.reason)->name))) {
                return true;
            }
        }
    }
    return false;
}
