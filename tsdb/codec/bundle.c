/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and reads bundles: blocks that hold many series of a narrow table, each separately
 * decodable. bundle.h describes the format. */
#include "tsdb/codec/bundle.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/codec/bit_stream.h"
#include "tsdb/codec/block_column.h"
#include "tsdb/codec/column_loops.h"
#include "tsdb/codec/encoding.h"
#include "tsdb/codec/packing.h"
#include "tsdb/codec/strand.h"

/* The extra columns that follow the table's columns in a bundle. */
enum { TIMES, TYPES, ROW_COUNT, TIME_FIRST, TIME_LAST, EXTRA_COLUMNS };

#define EXTRA_ID_FIRST (SHARED_TIME_ID - EXTRA_COLUMNS)

enum {
    COLUMNS_MAX = 2, /* most columns that a bundled table may have, excluding the time */
    SERIES_FULL = 256,
    CHANGES_FULL = 8192,
    /* In the size estimate, an uneven time step weighs less than a changed value, because several
     * series may share their times. */
    TIMES_PER_CHANGE = 4,
};

/* A row takes at most 15 bytes: 1 bit for the null flag, 53 for the decimal and 64 for the
 * correction. */
_Static_assert(LIMIT_BLOCK_ROWS_MAX * 15 <= LIMIT_STRING_SIZE_MAX, "a strand fits in a string");

/* --- deciding what goes into a bundle --- */

bool bundle_suits(const struct rows *rows)
{
    return rows->column_count <= COLUMNS_MAX && !rows_have_strings(rows) &&
           !table_has_row_ids(rows->table);
}

/* Returns whether the series that begins at 'times' has the same times as the series before it. */
static bool repeats_times(const int64_t *times, size_t count, size_t count_before)
{
    return count == count_before && memcmp(times - count, times, count * sizeof *times) == 0;
}

static size_t count_uneven(const int64_t *times, size_t n)
{
    size_t count = 0;
    for (size_t i = 2; i < n; i++) {
        count += (uint64_t)times[i] + (uint64_t)times[i - 2] != 2 * (uint64_t)times[i - 1] ? 1 : 0;
    }
    return count;
}

static size_t count_changes(const uint64_t *words, const uint8_t *nulls, size_t n)
{
    size_t count = 0;
    for (size_t i = 1; i < n; i++) {
        count += (size_t)(words[i] != words[i - 1]) & (size_t)((nulls[i] | nulls[i - 1]) == 0);
    }
    return count;
}

void bundle_tally_add(struct bundle_tally *t, const struct shared_rows *s)
{
    const struct rows *rows = &s->rows;
    size_t first = t->row_count;
    size_t count = rows->count - first;
    if (!repeats_times(rows->times + first, count, t->last_count)) {
        t->change_count += count_uneven(rows->times + first, count) / TIMES_PER_CHANGE;
    }
    for (size_t i = 0; i < rows->column_count; i++) {
        const struct rows_column *c = &rows->columns[i];
        t->change_count += count_changes(c->words + first, c->nulls + first, count);
    }
    t->series_count++;
    t->row_count = rows->count;
    t->last_count = count;
}

bool bundle_is_full(const struct bundle_tally *t)
{
    return t->series_count >= SERIES_FULL || t->change_count >= CHANGES_FULL ||
           t->row_count + LIMIT_BLOCK_ROWS_MAX > BUNDLE_ROWS_MAX;
}

/* --- encoding --- */

/* Builds a bundle's block, with one row for each series, under a synthetic table definition. */
struct encoder {
    struct table table;
    struct rows rows;
    uint64_t extras[EXTRA_COLUMNS]; /* values of the extra columns in the last row added */
    size_t last_count;              /* row count of the last series added */
    struct buf strand;
};

static struct encoder *open_encoder(const struct rows *rows)
{
    struct encoder *x = mem_zalloc(sizeof *x);
    uint32_t places[COLUMNS_MAX + EXTRA_COLUMNS];
    size_t n = rows->column_count;
    CHECK(n <= COLUMNS_MAX);
    x->table.column_count = 1 + n + EXTRA_COLUMNS;
    x->table.columns = mem_array(x->table.column_count, sizeof *x->table.columns);
    for (size_t i = 0; i < n + EXTRA_COLUMNS; i++) {
        places[i] = (uint32_t)(1 + i);
        x->table.columns[1 + i].type = i <= n + TIMES ? VALUE_BYTES : VALUE_INT64;
        x->table.columns[1 + i].id = i < n ? rows->table->columns[rows->columns[i].place].id
                                           : EXTRA_ID_FIRST + (uint32_t)(i - n);
    }
    rows_init(&x->rows, &x->table, places, n + EXTRA_COLUMNS);
    for (size_t i = n; i-- > 0;) {
        x->extras[TYPES] = x->extras[TYPES] << 8 | (uint64_t)rows->columns[i].type;
    }
    struct whole_bounds times =
        column_loops()->bound_whole(0, (const uint64_t *)rows->times, rows->count);
    x->extras[ROW_COUNT] = rows->count;
    x->extras[TIME_FIRST] = (uint64_t)times.least;
    x->extras[TIME_LAST] = (uint64_t)times.greatest;
    return x;
}

static uint64_t take_strand(struct encoder *x)
{
    uint64_t word = rows_put_string(&x->rows, buf_bytes(&x->strand));
    buf_reset(&x->strand);
    return word;
}

static void add_series(struct encoder *x, const struct shared_rows *s, size_t first, size_t count)
{
    if (!repeats_times(s->rows.times + first, count, x->last_count)) {
        strand_put_times(&x->strand, s->rows.times + first, count);
        x->extras[TIMES] = take_strand(x);
    }
    x->last_count = count;
    rows_reserve(&x->rows, 1);
    size_t row = x->rows.count++;
    size_t n = s->rows.column_count;
    x->rows.times[row] = (int64_t)s->series_ids[first];
    for (size_t i = 0; i < n; i++) {
        const struct rows_column *c = &s->rows.columns[i];
        strand_put_values(&x->strand, &(struct strand_values){encoding_kind_of(c->type), count,
                                                              c->words + first, c->nulls + first});
        x->rows.columns[i].words[row] = take_strand(x);
        x->rows.columns[i].nulls[row] = 0;
    }
    for (size_t i = 0; i < EXTRA_COLUMNS; i++) {
        x->rows.columns[n + i].words[row] = x->extras[i];
        x->rows.columns[n + i].nulls[row] = 0;
    }
}

void bundle_encode(const struct shared_rows *s, struct buf *out)
{
    CHECK(bundle_suits(&s->rows));
    CHECK(s->rows.count <= BUNDLE_ROWS_MAX);
    struct encoder *x = open_encoder(&s->rows);
    for (size_t first = 0, end = 0; first < s->rows.count; first = end) {
        while (end < s->rows.count && s->series_ids[end] == s->series_ids[first]) {
            end++;
        }
        add_series(x, s, first, end - first);
    }
    block_encode(s->rows.table->id, &x->rows, 0, x->rows.count, ENCODINGS_SMALL_STEPS, out);
    buf_deinit(&x->strand);
    rows_deinit(&x->rows);
    mem_free(x->table.columns);
    mem_free(x);
}

/* --- opening --- */

/* A bit-packed array in the data of an open bundle. Packing saves memory, because a query for one
 * metric opens a bundle for each of its series. */
struct slots {
    uint32_t at; /* byte offset in the bundle's data */
    uint32_t width;
};

/* The distinct strands (encoded values of one series) of one column. */
struct strands {
    uint32_t id;
    enum value_type type;
    struct slots places; /* for each series, the number of its strand */
    struct slots ends;   /* end offset of each strand, relative to 'at' */
    size_t at;
};

struct bundle {
    struct bundle_totals totals;
    uint64_t series_first;
    size_t series_count;
    struct slots series; /* series ids, as offsets from 'series_first' */
    struct strands times;
    struct strands columns[COLUMNS_MAX];
    size_t column_count;
    size_t size;
    uint8_t data[];
};

static enum err_code malformed(struct err *e)
{
    return err_set(e, ERR_CORRUPT, "the series of a bundle are malformed");
}

static const struct block_column *extras_of(const struct block_header *h,
                                            const struct block_column *columns)
{
    return &columns[h->column_count - EXTRA_COLUMNS];
}

bool bundle_is_one(const struct block_header *h, const struct block_column *columns)
{
    return h->column_count > EXTRA_COLUMNS && extras_of(h, columns)[TIMES].id == EXTRA_ID_FIRST &&
           extras_of(h, columns)[TIME_LAST].id == EXTRA_ID_FIRST + TIME_LAST;
}

struct bundle_totals bundle_totals_of(const struct block_header *h,
                                      const struct block_column *columns)
{
    const struct block_column *extras = extras_of(h, columns);
    return (struct bundle_totals){(uint32_t)extras[ROW_COUNT].statistics.first,
                                  (int64_t)extras[TIME_FIRST].statistics.first,
                                  (int64_t)extras[TIME_LAST].statistics.first};
}

static struct slots put_slots(struct buf *data, const uint64_t *words, size_t n, uint64_t greatest)
{
    const struct slots s = {(uint32_t)data->size, bits_width(greatest)};
    if (s.width > 0) {
        packing_put_bits(buf_extend(data, packing_bits_size(n, s.width)), words, n, s.width);
    }
    return s;
}

static inline uint64_t slot_at(const struct bundle *b, struct slots s, size_t i)
{
    return bits_get(&(struct bit_reader){{b->data, b->size}, (size_t)s.at * 8 + i * s.width},
                    s.width);
}

static bool copy_strands(const struct block_column *c, size_t n, struct buf *data,
                         struct strands *out)
{
    struct encoded_strings s;
    if (c->value_count != n || !encoding_open_strings(c->encoding, c->data, n, NULL, &s)) {
        return false;
    }
    for (size_t i = 0; !s.has_places && i < n; i++) {
        s.places[i] = i;
    }
    column_loops()->add_up(0, s.sizes, s.count);
    out->id = c->id;
    out->places = put_slots(data, s.places, n, s.count - 1);
    out->ends = put_slots(data, s.sizes, s.count, s.bytes.size);
    out->at = data->size;
    buf_put_bytes(data, s.bytes);
    return true;
}

static bool copy_series(const struct block_header *h, const struct block_column *c,
                        struct buf *data, struct slots *out)
{
    uint64_t ids[LIMIT_BLOCK_ROWS_MAX];
    uint64_t first = (uint64_t)h->time_first;
    size_t n = h->row_count;
    if (h->time_first < 0 || !encoding_get_words(c->encoding, c->data, ids, n) || ids[0] != first ||
        ids[n - 1] != (uint64_t)h->time_last || !column_loops()->rises((const int64_t *)ids, n)) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        ids[i] -= first;
    }
    *out = put_slots(data, ids, n, ids[n - 1]);
    return true;
}

static bool read_directory(struct bundle *b, const struct block_header *h,
                           const struct block_column *columns, struct buf *data)
{
    bool good = b->column_count <= COLUMNS_MAX && copy_series(h, &columns[0], data, &b->series) &&
                copy_strands(&extras_of(h, columns)[TIMES], h->row_count, data, &b->times);
    uint64_t types = extras_of(h, columns)[TYPES].statistics.first;
    for (size_t i = 0; good && i < b->column_count; i++, types >>= 8) {
        b->columns[i].type = (enum value_type)(uint8_t)types;
        good = value_type_is_valid((uint8_t)types) && !value_is_long(b->columns[i].type) &&
               copy_strands(&columns[1 + i], h->row_count, data, &b->columns[i]);
    }
    return good;
}

enum err_code bundle_open(const struct block_input *in, const struct block_header *h,
                          const struct block_column *columns, struct bundle **out, struct err *e)
{
    CHECK(bundle_is_one(h, columns));
    *out = NULL;
    enum err_code code = block_verify(in, h, columns, e);
    if (code != ERR_OK) {
        return code;
    }
    struct bundle b = {.totals = bundle_totals_of(h, columns),
                       .series_first = (uint64_t)h->time_first,
                       .series_count = h->row_count,
                       .column_count = h->column_count - 1U - EXTRA_COLUMNS};
    struct buf data = {0};
    buf_reserve(&data, h->size + h->row_count * sizeof(uint32_t));
    if (read_directory(&b, h, columns, &data)) {
        b.size = data.size;
        *out = mem_alloc(bundle_size(&b));
        **out = b;
        memcpy((*out)->data, data.data, data.size);
    }
    buf_deinit(&data);
    return *out != NULL ? ERR_OK : malformed(e);
}

void bundle_close(struct bundle *b)
{
    mem_free(b);
}

size_t bundle_size(const struct bundle *b)
{
    return sizeof *b + b->size;
}

uint64_t bundle_series_at(const struct bundle *b, size_t row)
{
    CHECK(row < b->series_count);
    return b->series_first + slot_at(b, b->series, row);
}

static const struct strands *find_column(const struct bundle *b, uint32_t id)
{
    for (size_t i = 0; i < b->column_count; i++) {
        if (b->columns[i].id == id) {
            return &b->columns[i];
        }
    }
    return NULL;
}

bool bundle_find_type(const struct bundle *b, uint32_t column_id, enum value_type *out)
{
    const struct strands *s = find_column(b, column_id);
    if (s != NULL) {
        *out = s->type;
    }
    return s != NULL;
}

/* --- reading a series --- */

void bundle_cursor_deinit(struct bundle_cursor *c)
{
    buf_deinit(&c->strand);
    mem_free(c->times);
    *c = (struct bundle_cursor){0};
}

static struct bytes strand_at(const struct bundle *b, const struct strands *s, size_t position)
{
    size_t place = slot_at(b, s->places, position);
    size_t start = place == 0 ? 0 : slot_at(b, s->ends, place - 1);
    return bytes_of(b->data + s->at + start, slot_at(b, s->ends, place) - start);
}

/* Finds a series and sets c->position. Tries the next position first, because scans usually read
 * series in order. */
static bool find_series(const struct bundle *b, struct bundle_cursor *c, uint64_t id)
{
    c->position++;
    if (c->position < b->series_count && bundle_series_at(b, c->position) == id) {
        return true;
    }
    size_t low = 0;
    for (size_t n = b->series_count; n > 1; n -= n / 2) {
        low += b->series_first + slot_at(b, b->series, low + n / 2) <= id ? n / 2 : 0;
    }
    c->position = low;
    return bundle_series_at(b, low) == id;
}

static bool hold_times(struct bundle_cursor *c, struct bytes strand)
{
    if (c->count > 0 && bytes_equal(buf_bytes(&c->strand), strand)) {
        return true;
    }
    size_t count = strand_count_times(strand);
    c->count = 0;
    c->times = mem_grow(c->times, &c->capacity, count, sizeof *c->times);
    if (count == 0 || !strand_get_times(strand, c->times)) {
        return false;
    }
    c->has_equal_times = !column_loops()->rises(c->times, count);
    if (c->has_equal_times && column_loops()->falls(c->times, count)) {
        return false;
    }
    buf_reset(&c->strand);
    buf_put_bytes(&c->strand, strand);
    c->count = count;
    return true;
}

static bool read_column(const struct bundle *b, size_t position, const struct rows *rows,
                        struct rows_column *to)
{
    size_t n = rows->count;
    const struct strands *s = find_column(b, rows->table->columns[to->place].id);
    if (s == NULL) {
        memset(to->nulls, 1, n);
        memset(to->words, 0, n * sizeof *to->words);
    } else if (!value_can_widen(s->type, to->type) ||
               !strand_get_values(
                   strand_at(b, s, position),
                   &(struct strand_values){encoding_kind_of(s->type), n, to->words, to->nulls}) ||
               !block_column_widen(s->type, to->type, to->words, n)) {
        return false;
    }
    to->any_null = memchr(to->nulls, 1, n) != NULL;
    return true;
}

enum err_code bundle_read(const struct bundle *b, struct bundle_cursor *c,
                          const struct bundle_range *range, struct rows *rows, struct err *e)
{
    rows_clear(rows);
    if (!find_series(b, c, range->series_id)) {
        return ERR_OK;
    }
    if (!hold_times(c, strand_at(b, &b->times, c->position)) ||
        c->times[0] < b->totals.time_first || c->times[c->count - 1] > b->totals.time_last ||
        (c->has_equal_times && !table_traits(rows->table)->keeps_equal_times)) {
        return malformed(e);
    }
    const struct rows all = {.count = c->count, .times = c->times};
    size_t first = range->from <= c->times[0] ? 0 : rows_find(&all, 0, range->from);
    size_t end = range->until >= c->times[c->count - 1]
                     ? c->count
                     : rows_find_after(&all, first, range->until);
    if (first == end) {
        return ERR_OK;
    }
    rows_reserve(rows, c->count);
    rows->count = c->count;
    memcpy(rows->times + first, c->times + first, (end - first) * sizeof *c->times);
    for (size_t i = 0; i < rows->column_count; i++) {
        if (!read_column(b, c->position, rows, &rows->columns[i])) {
            rows_clear(rows);
            return malformed(e);
        }
    }
    rows_keep(rows, first, end);
    return ERR_OK;
}
