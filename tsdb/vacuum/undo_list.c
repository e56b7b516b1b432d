/* SPDX-License-Identifier: Apache-2.0 */
/* Builds, sums and encodes the immutable undo list, which records how many deleted or replaced rows
 * may await a vacuum. */
#include "tsdb/vacuum/undo_list.h"

#include "base/check.h"
#include "base/mem.h"

enum { ENCODED_SIZE_MIN = 23 }; /* smallest encoded entry, in bytes */

struct undo_list {
    unsigned references;
    size_t count;
    /* First the sums of old transactions, then single transactions in log order. */
    struct undo_entry entries[];
};

static struct undo_list *new_list(size_t capacity)
{
    struct undo_list *l = mem_alloc(sizeof *l + capacity * sizeof l->entries[0]);
    l->references = 1;
    l->count = 0;
    return l;
}

struct undo_list *undo_list_ref(struct undo_list *l)
{
    if (l != NULL) {
        l->references++;
    }
    return l;
}

void undo_list_unref(struct undo_list *l)
{
    if (l != NULL && --l->references == 0) {
        mem_free(l);
    }
}

size_t undo_list_count(const struct undo_list *l)
{
    return l == NULL ? 0 : l->count;
}

const struct undo_entry *undo_list_at(const struct undo_list *l, size_t position)
{
    CHECK(position < undo_list_count(l));
    return &l->entries[position];
}

static void add_up(struct undo_entry *sum, const struct undo_entry *more)
{
    if (more->series_count > 0) {
        bool is_first = sum->series_count == 0;
        if (is_first || more->first < sum->first) {
            sum->first = more->first;
        }
        if (is_first || more->last > sum->last) {
            sum->last = more->last;
        }
    }
    sum->index = more->index > sum->index ? more->index : sum->index;
    sum->row_count += more->row_count;
    sum->size += more->size;
    sum->series_count += more->series_count;
}

struct undo_entry undo_list_total(const struct undo_list *l, uint64_t table_id)
{
    struct undo_entry total = {.table_id = table_id};
    for (size_t i = 0; i < undo_list_count(l); i++) {
        if (l->entries[i].table_id == table_id) {
            add_up(&total, &l->entries[i]);
        }
    }
    return total;
}

/* The position of the entry among [from, end) that 'x' belongs to, or 'end'. */
static size_t find_like(const struct undo_list *l, size_t from, size_t end,
                        const struct undo_entry *x)
{
    while (from < end &&
           (l->entries[from].transaction_id != x->transaction_id ||
            l->entries[from].table_id != x->table_id || l->entries[from].vacuumed != x->vacuumed)) {
        from++;
    }
    return from;
}

/* Folds the oldest single transactions into per-table sums, until at most 'listed_max' remain. */
static void shorten(struct undo_list *l, size_t listed_max)
{
    size_t sum_count = 0;
    while (sum_count < l->count && l->entries[sum_count].transaction_id == 0) {
        sum_count++;
    }
    size_t next = sum_count;
    for (; l->count - next > listed_max; next++) {
        struct undo_entry oldest = l->entries[next];
        oldest.transaction_id = 0;
        size_t at = find_like(l, 0, sum_count, &oldest);
        if (at < sum_count) {
            add_up(&l->entries[at], &oldest);
        } else {
            l->entries[sum_count++] = oldest;
        }
    }
    memmove(l->entries + sum_count, l->entries + next, (l->count - next) * sizeof l->entries[0]);
    l->count -= next - sum_count;
}

struct undo_list *undo_list_with(const struct undo_list *l, const struct undo_entry *entry,
                                 size_t listed_max)
{
    CHECK(entry->transaction_id != 0);
    struct undo_list *with = new_list(undo_list_count(l) + 1);
    if (l != NULL) {
        memcpy(with->entries, l->entries, l->count * sizeof l->entries[0]);
        with->count = l->count;
    }
    size_t from = with->count;
    while (from > 0 && with->entries[from - 1].index == entry->index) {
        from--;
    }
    size_t at = find_like(with, from, with->count, entry);
    if (at < with->count) {
        add_up(&with->entries[at], entry);
    } else {
        with->entries[with->count++] = *entry;
    }
    shorten(with, listed_max);
    return with;
}

struct undo_list *undo_list_edit(const struct undo_list *l, undo_editor *editor, void *context)
{
    struct undo_list *edited = new_list(undo_list_count(l));
    for (size_t i = 0; i < undo_list_count(l); i++) {
        edited->entries[edited->count] = l->entries[i];
        edited->count += editor(context, &edited->entries[edited->count]) ? 1 : 0;
    }
    return edited;
}

void undo_list_encode(const struct undo_list *l, struct buf *out)
{
    for (size_t i = 0; i < undo_list_count(l); i++) {
        const struct undo_entry *x = &l->entries[i];
        buf_put_varint(out, x->transaction_id);
        buf_put_varint(out, x->index);
        buf_put_varint(out, x->table_id);
        buf_put_varint(out, x->row_count);
        buf_put_varint(out, x->size);
        buf_put_varint(out, x->series_count);
        buf_put_u64(out, (uint64_t)x->first);
        buf_put_u64(out, (uint64_t)x->last);
        buf_put_u8(out, x->vacuumed ? 1 : 0);
    }
}

struct undo_list *undo_list_decode(struct cursor *in)
{
    struct undo_list *l = new_list(in->size / ENCODED_SIZE_MIN + 1);
    while (in->size > 0 && !in->bad) {
        struct undo_entry *x = &l->entries[l->count++];
        x->transaction_id = cursor_varint(in);
        x->index = cursor_varint(in);
        x->table_id = cursor_varint(in);
        x->row_count = cursor_varint(in);
        x->size = cursor_varint(in);
        x->series_count = cursor_varint(in);
        x->first = (int64_t)cursor_u64(in);
        x->last = (int64_t)cursor_u64(in);
        x->vacuumed = cursor_u8(in) != 0;
    }
    return l;
}
