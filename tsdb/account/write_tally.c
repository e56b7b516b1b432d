/* SPDX-License-Identifier: Apache-2.0 */
/* Adds up the counts of one request. */
#include "tsdb/account/write_tally.h"

#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/utf8.h"

void write_name_copy(char dst[WRITE_NAME_SIZE], struct bytes name)
{
    dst[0] = '\0';
    if (name.size > 0 && name.size < WRITE_NAME_SIZE && memchr(name.data, 0, name.size) == NULL &&
        utf8_is_valid(name)) {
        memcpy(dst, name.data, name.size);
        dst[name.size] = '\0';
    }
}

void write_tally_deinit(struct write_tally *t)
{
    mem_free(t->items);
    *t = (struct write_tally){0};
}

static struct write_count *find_item(const struct write_tally *t, const char *table,
                                     enum write_reason reason)
{
    for (size_t i = t->count; i-- > 0;) {
        if (t->items[i].reason == reason && strcmp(t->items[i].table, table) == 0) {
            return &t->items[i];
        }
    }
    return NULL;
}

void write_tally_add(struct write_tally *t, struct bytes table, enum write_reason reason,
                     uint64_t count, struct bytes column)
{
    CHECK(reason < WRITE_REASON_COUNT);
    if (count == 0) {
        return;
    }
    char name[WRITE_NAME_SIZE];
    write_name_copy(name, table);
    struct write_count *item = find_item(t, name, reason);
    if (item == NULL && t->count >= WRITE_TALLY_NAMED_MAX) {
        name[0] = '\0';
        item = find_item(t, name, reason);
    }
    if (item == NULL) {
        t->items = mem_grow(t->items, &t->capacity, t->count + 1, sizeof *t->items);
        item = &t->items[t->count++];
        *item = (struct write_count){.reason = reason};
        memcpy(item->table, name, strlen(name));
    }
    item->count += count;
    if (column.size > 0 && name[0] != '\0') {
        write_name_copy(item->column, column);
    }
}

void write_tally_add_doubts(struct write_tally *t, struct bytes table, struct write_doubts doubts,
                            uint64_t count)
{
    for (uint32_t left = doubts.reasons; left != 0; left &= left - 1) {
        enum write_reason reason = (enum write_reason)__builtin_ctz(left);
        CHECK(write_reason_info(reason)->outcome == WRITE_OUTCOME_DOUBTFUL);
        write_tally_add(t, table, reason, count, doubts.column);
    }
}

void write_tally_merge(struct write_tally *sum, const struct write_tally *more)
{
    for (size_t i = 0; i < more->count; i++) {
        const struct write_count *c = &more->items[i];
        write_tally_add(sum, bytes_str(c->table), c->reason, c->count, bytes_str(c->column));
    }
}

uint64_t write_tally_total(const struct write_tally *t, enum write_reason reason)
{
    uint64_t total = 0;
    for (size_t i = 0; i < t->count; i++) {
        total += t->items[i].reason == reason ? t->items[i].count : 0;
    }
    return total;
}

uint64_t write_tally_replaced(const struct write_tally *t)
{
    return write_tally_total(t, WRITE_REASON_REPLACED) +
           write_tally_total(t, WRITE_REASON_TAG_OUTSIDE_KEY);
}
