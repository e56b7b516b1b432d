/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and decodes rules, and keeps lists of them. */
#include "node/rules/rule.h"

#include <stdlib.h>

#include "base/hash.h"

enum { VERSION = 1 };
enum { RECORDS = 1, IS_PROMQL = 2, IS_PAUSED = 4, IS_CONTINUOUS = 8 };

void rule_encode(const struct rule *r, struct buf *out)
{
    const uint64_t numbers[] = {r->id,
                                r->author,
                                r->position,
                                r->limit,
                                (uint64_t)r->every_ms,
                                (uint64_t)r->for_ms,
                                (uint64_t)r->keep_ms,
                                (uint64_t)r->offset_ms};
    const char *const texts[] = {r->database, r->file, r->group, r->name, r->receivers, r->query};
    buf_put_u8(out, VERSION);
    buf_put_u8(out,
               (uint8_t)((r->records ? RECORDS : 0) | (r->is_promql ? IS_PROMQL : 0) |
                         (r->is_paused ? IS_PAUSED : 0) | (r->is_continuous ? IS_CONTINUOUS : 0)));
    for (size_t i = 0; i < SQL_COUNT(numbers); i++) {
        buf_put_varint(out, numbers[i]);
    }
    for (size_t i = 0; i < SQL_COUNT(texts); i++) {
        buf_put_blob(out, bytes_of(texts[i], strlen(texts[i]) + 1));
    }
    buf_put_blob(out, r->labels);
    buf_put_blob(out, r->annotations);
    buf_put_blob(out, r->relations);
}

static const char *read_text(struct cursor *in)
{
    struct bytes text = cursor_blob(in);
    in->bad |= text.size == 0 || text.data[text.size - 1] != 0;
    return (const char *)text.data;
}

struct rule *rule_decode(struct bytes encoded)
{
    if (encoded.size == 0 || encoded.data[0] != VERSION) {
        return NULL;
    }
    struct rule *r = mem_zalloc(sizeof *r + encoded.size);
    r->references = 1;
    r->encoded = bytes_of(memcpy(r + 1, encoded.data, encoded.size), encoded.size);
    struct cursor in = cursor_of(r->encoded);
    (void)cursor_u8(&in);
    unsigned flags = cursor_u8(&in);
    r->records = (flags & RECORDS) != 0;
    r->is_promql = (flags & IS_PROMQL) != 0;
    r->is_paused = (flags & IS_PAUSED) != 0;
    r->is_continuous = (flags & IS_CONTINUOUS) != 0;
    r->id = cursor_varint(&in);
    r->author = cursor_varint(&in);
    r->position = cursor_varint(&in);
    r->limit = cursor_varint(&in);
    r->every_ms = (int64_t)cursor_varint(&in);
    r->for_ms = (int64_t)cursor_varint(&in);
    r->keep_ms = (int64_t)cursor_varint(&in);
    r->offset_ms = (int64_t)cursor_varint(&in);
    r->database = read_text(&in);
    r->file = read_text(&in);
    r->group = read_text(&in);
    r->name = read_text(&in);
    r->receivers = read_text(&in);
    r->query = read_text(&in);
    r->labels = labels_read(&in);
    r->annotations = labels_read(&in);
    r->relations = labels_read(&in);
    if (!cursor_done(&in) || r->every_ms < RULE_EVERY_MS_MIN) {
        mem_free(r);
        return NULL;
    }
    return r;
}

struct rule *rule_ref(struct rule *r)
{
    r->references++;
    return r;
}

void rule_unref(struct rule *r)
{
    if (r != NULL && atomic_fetch_sub(&r->references, 1) == 1) {
        mem_free(r);
    }
}

bool rule_is_twin(const struct rule *a, const struct rule *b)
{
    return a->records == b->records && strcmp(a->name, b->name) == 0 &&
           strcmp(a->database, b->database) == 0 && strcmp(a->query, b->query) == 0 &&
           a->for_ms == b->for_ms && bytes_equal(a->labels, b->labels);
}

uint64_t rule_group_key(const struct rule *r)
{
    struct hash128 h = hash128_chain(hash128(bytes_str(r->database)), bytes_str(r->file));
    return hash128_chain(h, bytes_str(r->group)).low;
}

int64_t rule_sample_ms(const struct rule *r, int64_t run_ms)
{
    int64_t time_ms = run_ms - r->offset_ms;
    return time_ms % 2 == 0 ? time_ms : time_ms - 1;
}

unsigned rule_timeout_ms(const struct rule *r)
{
    int64_t ms = r->every_ms > RULE_TIMEOUT_MS_MIN ? r->every_ms : RULE_TIMEOUT_MS_MIN;
    return ms < RULE_TIMEOUT_MS_MAX ? (unsigned)ms : RULE_TIMEOUT_MS_MAX;
}

size_t rule_alerts_max(const struct rule *r)
{
    return r->limit > 0 ? (size_t)r->limit : RULE_ALERTS_MAX;
}

void rule_list_add(struct rule_list *l, struct rule *r)
{
    l->items =
        (struct rule **)mem_grow((void *)l->items, &l->capacity, l->count + 1, sizeof(void *));
    l->items[l->count++] = r;
}

const struct rule *rule_list_find(const struct rule_list *l, uint64_t id)
{
    for (size_t i = 0; i < l->count; i++) {
        if (l->items[i]->id == id) {
            return l->items[i];
        }
    }
    return NULL;
}

static int compare(const void *first, const void *second)
{
    const struct rule *a = *(struct rule *const *)first;
    const struct rule *b = *(struct rule *const *)second;
    int order = strcmp(a->database, b->database);
    order = order != 0 ? order : strcmp(a->file, b->file);
    order = order != 0 ? order : (a->position > b->position) - (a->position < b->position);
    return order != 0 ? order : strcmp(a->name, b->name);
}

void rule_list_sort(struct rule_list *l)
{
    if (l->count > 1) {
        qsort((void *)l->items, l->count, sizeof(void *), compare);
    }
}

void rule_list_deinit(struct rule_list *l)
{
    for (size_t i = 0; i < l->count; i++) {
        rule_unref(l->items[i]);
    }
    mem_free((void *)l->items);
    *l = (struct rule_list){0};
}
