/* SPDX-License-Identifier: Apache-2.0 */
/* Counts distinct tag values by their hashes, of which it keeps a bounded sample. */
#include "base/mem.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/core/id_array.h"
#include "tsdb/ended/ended_scan.h"
#include "tsdb/query/table_statistics.h"

enum { HASHES_MAX = 256 * 1024, STOP_SERIES = 4096 };

/* The distinct hashes that begin with 'level' zero bits. */
struct sample {
    struct id_array hashes;
    unsigned level;
};

static void add_hash(struct sample *s, uint64_t hash)
{
    if (hash <= UINT64_MAX >> s->level && id_array_find(&s->hashes, hash) == NULL) {
        (void)id_array_add(&s->hashes, &hash);
    }
}

static void halve(struct sample *s)
{
    struct sample half = {.hashes.item_size = sizeof(uint64_t), .level = s->level + 1};
    for (size_t i = 0; i < s->hashes.items.count; i++) {
        add_hash(&half, *(const uint64_t *)id_array_at(&s->hashes, i));
    }
    id_array_deinit(&s->hashes);
    *s = half;
}

static void add_key(const struct table *t, struct bytes key, struct sample *samples)
{
    for (size_t i = 0; i < t->tag_count; i++) {
        struct bytes value;
        if (t->tags[i].primary && tags_find(key, t->tags[i].id, &value)) {
            add_hash(&samples[i], series_key_hash(value));
        }
        if (samples[i].hashes.items.count > HASHES_MAX) {
            halve(&samples[i]);
        }
    }
}

enum err_code table_count_tag_values(const struct tsdb_view *v, const struct table *t,
                                     struct scan_stop stop, uint64_t *counts, struct err *e)
{
    const struct series_set *set = view_series_set(v, t);
    size_t active = active_series_count_at(set, v->index);
    struct sample *samples = mem_array(t->tag_count + 1, sizeof *samples);
    for (size_t i = 0; i < t->tag_count; i++) {
        samples[i].hashes.item_size = sizeof(uint64_t);
    }
    struct ended_scan scan;
    bool is_stopped = false;
    ended_scan_init(&scan, v, t, series_all());
    for (size_t i = 0; !is_stopped; i++) {
        const struct series *s = i < active ? active_series_at(set, i) : ended_scan_next(&scan);
        if (s == NULL) {
            break;
        }
        add_key(t, s->key, samples);
        is_stopped = i % STOP_SERIES == 0 && scan_stop_is_due(stop);
    }
    for (size_t i = 0; i < t->tag_count; i++) {
        counts[i] = (uint64_t)samples[i].hashes.items.count << samples[i].level;
        id_array_deinit(&samples[i].hashes);
    }
    mem_free(samples);
    enum err_code code = ended_scan_end(&scan, e);
    return is_stopped ? err_set(e, ERR_CANCELLED, "counting the values of tags was stopped") : code;
}
