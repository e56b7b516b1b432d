/* SPDX-License-Identifier: Apache-2.0 */
/* Collects the series, samples and metadata that a metrics decoder produces. It validates the
 * labels and converts them to tags. */
#include "ingest/metrics/metric_write.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/short_copy.h"
#include "base/utf8.h"
#include "tsdb/metrics/metric_tables.h"

enum { HOUR_MS = 3600 * 1000, SHOWN_SIZE_MAX = 100 };
enum {
    STEP_SIZE = 16,
    PLAIN_SIZE_MAX = 120 * STEP_SIZE, /* limited because count_special() counts in signed bytes */
    QUOTES_PER_LABEL = 4,
    CACHE_LINE_SIZE = 64,
    AHEAD_SIZE = 5 * CACHE_LINE_SIZE, /* prefetch distance: about the size of one series */
    /* The arena's largest block size would need a new memory mapping for each write. */
    BLOCK_SIZE_MAX = 256 * LIMIT_KIB,
};

/* Sample times must lie in the years 1 to 9999, which every SQL client can display. */
static const int64_t time_min_ms = INT64_C(-62135596800000);
static const int64_t time_max_ms = INT64_C(253402300799999);

void metric_write_deinit(struct metric_write *w)
{
    for (size_t i = 0; i < METRIC_TABLE_COUNT; i++) {
        mem_free(w->tables[i].items);
    }
    metric_labels_deinit(&w->labels);
    arena_deinit(&w->arena);
    buf_deinit(&w->scratch);
    index_map_deinit(&w->descriptions);
    index_map_deinit(&w->known_clusters);
    mem_free(w->clusters);
}

bool metric_write_charge(struct metric_write *w, size_t size)
{
    w->size += size;
    return w->size <= METRIC_WRITE_SIZE_MAX;
}

enum err_code metric_write_check(const struct metric_write *w, struct err *e)
{
    return w->size <= METRIC_WRITE_SIZE_MAX
               ? ERR_OK
               : err_set(e, ERR_RANGE,
                         "the samples and their labels take more than %d bytes: send smaller "
                         "batches",
                         METRIC_WRITE_SIZE_MAX);
}

void metric_write_drop(struct metric_write *w, enum metric_table table, enum write_reason reason,
                       const struct err *why)
{
    CHECK(table < METRIC_TABLE_METADATA);
    if (w->dropped_count == 0) {
        w->drop_reason = *why;
    }
    w->dropped_count++;
    w->counts[table][reason]++;
}

uint64_t metric_write_count(const struct metric_write *w, enum write_reason reason)
{
    return w->counts[METRIC_TABLE_SAMPLES][reason] + w->counts[METRIC_TABLE_HISTOGRAMS][reason];
}

/* --- rows --- */

static size_t key_size(const struct bytes tags[METRIC_TAG_COUNT])
{
    size_t size = METRIC_TAG_COUNT;
    for (size_t i = 0; i < METRIC_TAG_COUNT; i++) {
        size += tags[i].size;
    }
    return size;
}

/* Builds a series key: the table number, then the tags from last to first. Zero bytes separate the
 * tags, which contain none. */
static void fill_series(struct metric_write_series *s, uint8_t *key, enum metric_table table,
                        const struct bytes tags[METRIC_TAG_COUNT])
{
    size_t size = 0;
    for (size_t i = METRIC_TAG_COUNT; i-- > 0;) {
        key[size++] = i == METRIC_TAG_COUNT - 1 ? (uint8_t)(table + 1) : 0;
        s->tags[i] = bytes_of(key + size, tags[i].size);
        if (tags[i].size > 0) {
            memcpy(key + size, tags[i].data, tags[i].size);
        }
        size += tags[i].size;
    }
    s->key = bytes_of(key, size);
}

/* Allocates a series, followed by 'room' bytes for its key. */
static struct metric_write_series *take_series(struct metric_write *w, size_t room)
{
    w->arena.block_size =
        w->arena.block_size < BLOCK_SIZE_MAX ? w->arena.block_size : BLOCK_SIZE_MAX;
    w->size += sizeof(struct metric_write_series);
    struct metric_write_series *s = arena_take(&w->arena, sizeof *s + room);
    for (size_t at = AHEAD_SIZE; at < (size_t)2 * AHEAD_SIZE; at += CACHE_LINE_SIZE) {
        __builtin_prefetch((const void *)((uintptr_t)s + AHEAD_SIZE + at), 1);
    }
    return s;
}

static struct metric_write_series *make_series(struct metric_write *w, enum metric_table table,
                                               const struct bytes tags[METRIC_TAG_COUNT])
{
    struct metric_write_series *s = take_series(w, key_size(tags));
    fill_series(s, (uint8_t *)(s + 1), table, tags);
    return s;
}

static struct metric_write_row *add_row(struct metric_write *w, enum metric_table table,
                                        const struct metric_write_series *s, int64_t time_ms)
{
    struct metric_write_rows *rows = &w->tables[table];
    if (rows->count == rows->capacity) {
        rows->items = mem_grow(rows->items, &rows->capacity, rows->count + 1, sizeof *rows->items);
    }
    struct metric_write_row *row = &rows->items[rows->count++];
    *row = (struct metric_write_row){.series = s, .time_ms = time_ms};
    rows->key_size_max = s->key.size > rows->key_size_max ? s->key.size : rows->key_size_max;
    return row;
}

struct metric_write_row *metric_write_add_row(struct metric_write *w, enum metric_table table,
                                              const struct bytes tags[METRIC_TAG_COUNT])
{
    CHECK(table >= METRIC_TABLE_METADATA);
    return add_row(w, table, make_series(w, table, tags), w->now_ms);
}

/* --- series --- */

static enum err_code check_labels(const struct metric_labels *l, struct err *e)
{
    for (size_t i = 0; i < l->count; i++) {
        const struct metric_label *label = &l->items[i];
        if (label->name.size == 0) {
            return err_set(e, ERR_INVALID, "a label has no name");
        }
        if (!(metric_text_is_plain(label->name) && metric_text_is_plain(label->value)) &&
            !(utf8_is_text(label->name) && utf8_is_text(label->value))) {
            return err_set(e, ERR_INVALID, "a label is not UTF-8, or has a zero byte");
        }
    }
    return ERR_OK;
}

/* 'wanted' is not empty. */
static inline bool is_named(const struct metric_label *label, struct bytes wanted)
{
    return label->name.size == wanted.size && label->name.data[0] == wanted.data[0] &&
           memcmp(label->name.data, wanted.data, wanted.size) == 0;
}

static bool has_text(const void *item, const void *text)
{
    return bytes_equal(*(const struct bytes *)item, *(const struct bytes *)text);
}

static void note_cluster(struct metric_write *w, struct bytes cluster)
{
    uint64_t hash = hash64(cluster);
    if (index_map_find(&w->known_clusters, hash, has_text, &cluster) != NULL) {
        return;
    }
    struct bytes *copy = arena_take(&w->arena, sizeof *copy);
    *copy = arena_copy(&w->arena, cluster);
    index_map_put(&w->known_clusters, hash, copy);
    w->clusters = mem_grow(w->clusters, &w->cluster_capacity, w->cluster_count + 1, sizeof *copy);
    w->clusters[w->cluster_count++] = *copy;
}

static inline void note_sender(struct metric_write *w, struct bytes cluster, struct bytes replica)
{
    if (replica.size == 0) {
        w->has_other_senders = true;
        return;
    }
    if (w->replica.size == 0) {
        w->replica = arena_copy(&w->arena, replica);
    }
    w->has_other_senders |= !bytes_equal(w->replica, replica);
    note_cluster(w, cluster);
}

static void take_sender(struct metric_write *w)
{
    struct metric_labels *l = &w->labels;
    struct bytes cluster = {0};
    struct bytes replica = {0};
    size_t place = 0;
    while (place < l->count &&
           !is_named(&l->items[place], metric_options_replica_label(&w->options))) {
        place++;
    }
    if (place < l->count) {
        cluster = metric_labels_get(l, metric_options_cluster_label(&w->options));
        w->lacks_cluster |= cluster.size == 0;
    }
    if (cluster.size > 0) {
        replica = l->items[place].value;
        l->count--;
        memmove(l->items + place, l->items + place + 1, (l->count - place) * sizeof *l->items);
    }
    note_sender(w, cluster, replica);
}

/* Counts the bytes that are not printable ASCII or that JSON must escape (see
 * metric_text_is_plain()). */
static size_t count_special(const uint8_t *text, size_t step_count)
{
    typedef int8_t lanes __attribute__((vector_size(STEP_SIZE)));
    lanes counts = {0};
    for (size_t step = 0; step < step_count; step++) {
        lanes bytes;
        memcpy(&bytes, text + (step * STEP_SIZE), STEP_SIZE);
        counts -= (lanes)((bytes < ' ') | (bytes > '~') | (bytes == '"') | (bytes == '\\'));
    }
    uint64_t halves[2];
    memcpy(halves, &counts, sizeof halves);
    const uint64_t even = UINT64_C(0x00ff00ff00ff00ff);
    uint64_t sums = halves[0] + halves[1];
    sums = (sums & even) + (sums >> 8 & even);
    return sums * UINT64_C(0x0001000100010001) >> 48;
}

static inline uint8_t *put_plain_member(uint8_t *p, struct bytes name, struct bytes value)
{
    p = short_copy(short_copy(p, bytes_str(",\"")), name);
    p = short_copy(short_copy(p, bytes_str("\":\"")), value);
    *p = '"';
    return p + 1;
}

/* Fast path that combines metric_labels_to_tags() and fill_series(), and omits the replica label.
 * Returns false if the names are unsorted, a name is empty, or the key would need escapes. */
static bool fill_plain_series(struct metric_write_series *s, const struct metric_labels *l,
                              struct bytes replica_label, struct bytes *replica)
{
    static const struct metric_label none;
    const struct metric_label *tags[METRIC_TAG_LABELS] = {&none, &none, &none};
    struct bytes before = {0};
    size_t special_count = METRIC_TAG_COUNT;
    uint8_t *key = (uint8_t *)(s + 1);
    uint8_t *json = key + 1;
    uint8_t *p = json;
    for (size_t i = 0, count = l->count; i < count; i++) {
        const struct metric_label *label = &l->items[i];
        enum metric_tag tag = metric_tag_of(label->name);
        if (!metric_name_is_before(before, label->name)) {
            return false;
        }
        before = label->name;
        if (tag != METRIC_TAG_LABELS) {
            tags[tag] = label;
        } else if (is_named(label, replica_label)) {
            *replica = label->value;
        } else {
            p = put_plain_member(p, label->name, label->value);
            special_count += QUOTES_PER_LABEL;
        }
    }
    p += p == json ? 1 : 0;
    *key = METRIC_TABLE_SAMPLES + 1;
    *json = '{';
    *p++ = '}';
    s->tags[METRIC_TAG_LABELS] = bytes_of(json, (size_t)(p - json));
#pragma GCC unroll 3
    for (size_t i = 1; i <= METRIC_TAG_LABELS; i++) {
        struct bytes value = tags[METRIC_TAG_LABELS - i]->value;
        *p++ = 0;
        s->tags[METRIC_TAG_LABELS - i] = bytes_of(p, value.size);
        p = short_copy(p, value);
    }
    s->key = bytes_of(key, (size_t)(p - key));
    memset(p, ' ', STEP_SIZE);
    return count_special(key, (s->key.size / STEP_SIZE) + 1) == special_count;
}

/* Fast path for sorted ASCII labels without escapes, which nearly all series have. One pass over
 * the key verifies that. 'size' is the size of all labels as JSON. Returns false if the general
 * path is needed. */
static bool read_plain_labels(struct metric_write *w, size_t size)
{
    struct bytes cluster = {0};
    struct bytes replica = {0};
    if (size > PLAIN_SIZE_MAX) {
        return false;
    }
    size_t room = size + METRIC_TAG_COUNT + sizeof "{}" + STEP_SIZE;
    if (room > w->spare_room) {
        w->size += w->spare_room;
        w->spare = take_series(w, room);
        w->spare_room = room;
    }
    struct metric_write_series *s = w->spare;
    if (!fill_plain_series(s, &w->labels, metric_options_replica_label(&w->options), &replica) ||
        s->tags[METRIC_TAG_NAME].size == 0) {
        return false;
    }
    if (replica.size > 0) {
        cluster = metric_labels_get(&w->labels, metric_options_cluster_label(&w->options));
        if (cluster.size == 0 || !metric_text_is_plain(replica)) {
            return false;
        }
    }
    note_sender(w, cluster, replica);
    memcpy(w->tags, s->tags, sizeof w->tags);
    w->current[METRIC_TABLE_SAMPLES] = s;
    w->size += w->spare_room - room;
    w->spare_room = 0;
    return true;
}

static enum err_code read_labels(struct metric_write *w, struct err *e)
{
    struct metric_labels *l = &w->labels;
    size_t size = 0;
    for (size_t i = 0; i < l->count; i++) {
        size += l->items[i].name.size + l->items[i].value.size + sizeof "\"\":\"\"";
    }
    if (size > LIMIT_SERIES_KEY_SIZE_MAX) {
        return err_set(e, ERR_RANGE, "the labels of a series have more than %d bytes",
                       LIMIT_SERIES_KEY_SIZE_MAX);
    }
    if (!metric_write_charge(w, size)) {
        return ERR_RANGE;
    }
    if (read_plain_labels(w, size)) {
        return ERR_OK;
    }
    if (check_labels(l, e) != ERR_OK || metric_labels_sort(l, e) != ERR_OK) {
        return ERR_INVALID;
    }
    take_sender(w);
    metric_labels_to_tags(l, w->tags);
    size_t stored_size = key_size(w->tags);
    /* Also charge the bytes that JSON escapes have added. */
    w->size += stored_size > size ? stored_size - size : 0;
    return w->tags[METRIC_TAG_NAME].size > 0
               ? ERR_OK
               : err_set(e, ERR_INVALID, "a series lacks the label __name__");
}

static void name_metric(struct bytes name, struct err *e)
{
    if (name.size > 0 && name.size <= SHOWN_SIZE_MAX && utf8_is_text(name)) {
        (void)err_wrap(e, "%.*s", (int)name.size, (const char *)name.data);
    }
}

void metric_write_begin_series(struct metric_write *w)
{
    memset((void *)w->current, 0, sizeof w->current);
    w->series_error.code = read_labels(w, &w->series_error);
    if (w->series_error.code != ERR_OK && w->size <= METRIC_WRITE_SIZE_MAX) {
        name_metric(metric_labels_get(&w->labels, bytes_str(metric_tag_name(METRIC_TAG_NAME))),
                    &w->series_error);
    }
    w->labels.count = 0;
}

bool metric_write_has_series(const struct metric_write *w)
{
    return w->series_error.code == ERR_OK;
}

static void drop_sample(struct metric_write *w, enum metric_table table, struct err *e)
{
    name_metric(w->tags[METRIC_TAG_NAME], e);
    metric_write_drop(w, table, WRITE_REASON_INVALID_SAMPLE, e);
}

/* Adds a row to the current series. Returns NULL if the sample is dropped. */
static struct metric_write_row *add_to_series(struct metric_write *w, enum metric_table table,
                                              int64_t time_ms)
{
    if (w->series_error.code != ERR_OK) {
        metric_write_drop(w, table, WRITE_REASON_INVALID_SAMPLE, &w->series_error);
        return NULL;
    }
    if (time_ms < time_min_ms || time_ms > time_max_ms) {
        struct err e;
        (void)err_set(&e, ERR_RANGE, "the time is out of range: it must count milliseconds");
        drop_sample(w, table, &e);
        return NULL;
    }
    if (!metric_write_charge(w, sizeof(struct metric_write_row))) {
        return NULL;
    }
    if (w->current[table] == NULL) {
        w->current[table] = make_series(w, table, w->tags);
    }
    return add_row(w, table, w->current[table], time_ms);
}

void metric_write_add_sample(struct metric_write *w, int64_t time_ms, uint64_t value_bits)
{
    struct metric_write_row *row = add_to_series(w, METRIC_TABLE_SAMPLES, time_ms);
    if (row != NULL) {
        row->words[0] = value_bits;
    }
}

void metric_write_add_histogram(struct metric_write *w, int64_t time_ms,
                                const struct metric_histogram *h)
{
    struct err e;
    bool is_stale = metric_value_is_stale(h->sum);
    if (!is_stale && w->series_error.code == ERR_OK && metric_histogram_check(h, &e) != ERR_OK) {
        drop_sample(w, METRIC_TABLE_HISTOGRAMS, &e);
        return;
    }
    struct metric_write_row *row = add_to_series(w, METRIC_TABLE_HISTOGRAMS, time_ms);
    if (row == NULL || is_stale) {
        return;
    }
    buf_reset(&w->scratch);
    metric_histogram_encode(h, &w->scratch);
    row->words[0] = metric_value_bits(h->count);
    row->words[1] = metric_value_bits(h->sum);
    row->buckets = arena_copy(&w->arena, buf_bytes(&w->scratch));
    w->size += row->buckets.size;
}

/* --- metadata --- */

static bool has_key(const void *series, const void *key)
{
    return bytes_equal(((const struct metric_write_series *)series)->key,
                       *(const struct bytes *)key);
}

void metric_write_describe(struct metric_write *w, struct bytes name, enum metric_type type,
                           struct bytes unit, struct bytes help)
{
    static const char *const type_names[METRIC_TYPE_COUNT] = {
        "unknown",        "counter", "gauge", "histogram",
        "gaugehistogram", "summary", "info",  "stateset"};
    const struct bytes tags[METRIC_TAG_COUNT] = {name, bytes_str(type_names[type]), unit, help};
    size_t size = key_size(tags);
    if (name.size == 0 || (type == METRIC_UNKNOWN && unit.size == 0 && help.size == 0) ||
        size > LIMIT_STRING_SIZE_MAX || !metric_write_charge(w, size)) {
        return;
    }
    struct metric_write_series draft;
    buf_reset(&w->scratch);
    fill_series(&draft, buf_extend(&w->scratch, size), METRIC_TABLE_METADATA, tags);
    uint64_t hash = hash64(draft.key);
    if (index_map_find(&w->descriptions, hash, has_key, &draft.key) != NULL ||
        !utf8_is_text(name) || !utf8_is_text(unit) || !utf8_is_text(help)) {
        return;
    }
    struct metric_write_series *s = make_series(w, METRIC_TABLE_METADATA, tags);
    index_map_put(&w->descriptions, hash, s);
    w->size += sizeof(struct metric_write_row);
    (void)add_row(w, METRIC_TABLE_METADATA, s, w->now_ms - (w->now_ms % HOUR_MS));
}
