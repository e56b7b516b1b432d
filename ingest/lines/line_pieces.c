/* SPDX-License-Identifier: Apache-2.0 */
/* Splits line protocol text at line boundaries for parallel parsing, and verifies that the joined
 * result equals that of a sequential parse. */
#include "ingest/lines/line_pieces.h"

#include <stdatomic.h>

#include "base/check.h"
#include "base/fast_path.h"
#include "base/mem.h"
#include "ingest/lines/line_limits.h"
#include "tsdb/store/parsed_write.h"

enum { CUT_SEARCH_SIZE = LINE_PIECE_SIZE_MIN / 2 };

struct piece {
    size_t start;
    size_t end;
    struct line_batch *batch;
    bool clean; /* the piece's parsed writes hold exactly its own lines */
    size_t row_count;
};

struct line_pieces {
    const struct catalog *catalog;
    struct line_options options;
    struct bytes text;
    atomic_size_t unread;
    size_t count;
    struct piece items[LINE_PIECES_MAX];
};

/* --- splitting the text --- */

/* Returns whether the text could reach a series limit. It cannot be parsed in parallel then,
 * because refusing a line depends on all earlier lines. */
static bool counts_series(const struct catalog *catalog, const struct line_options *options,
                          size_t text_size)
{
    struct line_limits limits = {0};
    line_limits_init(&limits, catalog, options->database, &options->series_limits, text_size);
    bool counted = limits.series_counted;
    line_limits_deinit(&limits);
    return counted;
}

static size_t find_byte(struct bytes text, size_t from, uint8_t byte)
{
    const uint8_t *found =
        from < text.size ? memchr(text.data + from, byte, text.size - from) : NULL;
    return found == NULL ? text.size : (size_t)(found - text.data);
}

static struct bytes series_at(struct bytes text, size_t start)
{
    return bytes_of(text.data + start, find_byte(text, start, ' ') - start);
}

/* Returns the start of a line soon after 'from', or 0 if there is none. It prefers a line at which
 * the series changes, because adjacent lines of one series often form one row. */
static size_t find_cut(struct bytes text, size_t from)
{
    struct bytes window = bytes_of(text.data, from + CUT_SEARCH_SIZE);
    CHECK(window.size <= text.size);
    size_t first = find_byte(window, from, '\n') + 1;
    if (first >= window.size) {
        return 0;
    }
    struct bytes series = series_at(window, first);
    for (size_t at = first; at < window.size; at = find_byte(window, at, '\n') + 1) {
        if (!bytes_equal(series_at(window, at), series)) {
            return at;
        }
    }
    return first;
}

struct line_pieces *line_pieces_open(const struct catalog *catalog,
                                     const struct line_options *options, struct bytes text,
                                     size_t count_max)
{
    size_t count = text.size / LINE_PIECE_SIZE_MIN;
    count = count < count_max ? count : count_max;
    count = count < LINE_PIECES_MAX ? count : LINE_PIECES_MAX;
    if (count < 2 || options->source != NULL || text.size > LINE_PIECES_TEXT_SIZE_MAX ||
        counts_series(catalog, options, text.size) || !fast_path_take(FAST_PATH_LINE_PIECES)) {
        return NULL;
    }
    struct line_pieces *p = mem_zalloc(sizeof *p);
    p->catalog = catalog;
    p->options = *options;
    p->options.refused = NULL;
    p->text = text;
    size_t start = 0;
    for (size_t i = 1; i <= count; i++) {
        size_t end = i == count ? text.size : find_cut(text, text.size / count * i);
        if (end > start) {
            p->items[p->count++] = (struct piece){.start = start, .end = end};
            start = end;
        }
    }
    atomic_init(&p->unread, p->count);
    return p;
}

void line_pieces_close(struct line_pieces *p)
{
    for (size_t i = 0; p != NULL && i < p->count; i++) {
        line_batch_close(p->items[i].batch);
    }
    mem_free(p);
}

size_t line_pieces_count(const struct line_pieces *p)
{
    return p->count;
}

/* --- reading --- */

/* A piece that ends where the next one starts proves that the cut is the start of a line. */
static bool read_piece(const struct line_pieces *p, struct piece *piece)
{
    struct line_options options = p->options;
    options.before = (struct line_counts){.size = piece->start, .number = 1};
    options.end = piece->end;
    struct err e;
    if (line_batch_read(piece->batch, p->catalog, &options, p->text, &e) != ERR_OK) {
        return false;
    }
    const struct line_counts *counts = line_batch_counts(piece->batch);
    size_t count = 0;
    (void)line_batch_changes(piece->batch, &count);
    size_t span_count = 0;
    (void)line_batch_spans(piece->batch, &span_count);
    if (count > 0 || span_count > 0 || counts->refused > 0 || counts->size != piece->end) {
        return false;
    }
    line_batch_parse_writes(piece->batch, p->catalog);
    const struct line_command *writes = line_batch_writes(piece->batch, &count);
    for (size_t i = 0; i < count; i++) {
        if (writes[i].parsed == NULL) {
            return false;
        }
        piece->row_count += writes[i].parsed->batch.row_count;
    }
    return true;
}

bool line_pieces_read(struct line_pieces *p, size_t place)
{
    CHECK(place < p->count);
    struct piece *piece = &p->items[place];
    CHECK(piece->batch == NULL);
    piece->batch = line_batch_open();
    piece->clean = read_piece(p, piece);
    return atomic_fetch_sub_explicit(&p->unread, 1, memory_order_acq_rel) == 1;
}

/* --- joining --- */

/* A hash set of (table, series, time) that detects rows which occur in two pieces. The low bits of
 * a slot hold the piece number. A hash collision only makes the caller read the text as one
 * batch. */
struct row_set {
    uint64_t *slots; /* 0: free */
    size_t mask;
};

enum { PLACE_MASK = LINE_PIECES_MAX - 1, IN_USE = LINE_PIECES_MAX };

_Static_assert((LINE_PIECES_MAX & PLACE_MASK) == 0, "the places fill whole bits");

static uint64_t hash_row(const struct write_batch *w, size_t row)
{
    const uint64_t odd = UINT64_C(0x9e3779b97f4a7c15);
    uint64_t hash = write_batch_series(w, row)->hash + w->table->id * odd;
    return (hash ^ (uint64_t)write_batch_time(w, row)) * odd;
}

/* False: another piece has one of the rows. */
static bool add_rows(struct row_set *set, const struct write_batch *w, size_t place)
{
    for (size_t row = 0; row < w->row_count; row++) {
        uint64_t key = hash_row(w, row) | IN_USE | PLACE_MASK;
        size_t at = (size_t)(key >> 40) & set->mask;
        while (set->slots[at] != 0 && (set->slots[at] | PLACE_MASK) != key) {
            at = (at + 1) & set->mask;
        }
        uint64_t slot = key - PLACE_MASK + place;
        if (set->slots[at] != 0 && set->slots[at] != slot) {
            return false;
        }
        set->slots[at] = slot;
    }
    return true;
}

static bool have_distinct_rows(const struct line_pieces *p, size_t row_count)
{
    size_t capacity = 1;
    while (capacity <= 2 * row_count) {
        capacity *= 2;
    }
    struct row_set set = {mem_array(capacity, sizeof *set.slots), capacity - 1};
    bool distinct = true;
    for (size_t place = 0; place < p->count && distinct; place++) {
        size_t count = 0;
        const struct line_command *writes = line_batch_writes(p->items[place].batch, &count);
        for (size_t i = 0; i < count && distinct; i++) {
            distinct = add_rows(&set, &writes[i].parsed->batch, place);
        }
    }
    mem_free(set.slots);
    return distinct;
}

bool line_pieces_join(struct line_pieces *p, struct line_batch *into)
{
    CHECK(atomic_load(&p->unread) == 0);
    size_t row_count = 0;
    for (size_t i = 0; i < p->count; i++) {
        if (!p->items[i].clean) {
            return false;
        }
        row_count += p->items[i].row_count;
    }
    if (!have_distinct_rows(p, row_count)) {
        return false;
    }
    for (size_t i = 0; i < p->count; i++) {
        line_batch_append(into, p->items[i].batch);
    }
    return true;
}
