/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the encoding for a column of numbers or strings, and encodes and decodes it. encoding.h
 * describes the formats. */
#include "tsdb/codec/encoding.h"

#include "base/check.h"
#include "base/crc32c.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/zigzag.h"
#include "tsdb/codec/bit_stream.h"
#include "tsdb/codec/column_loops.h"
#include "tsdb/codec/compressed_text.h"
#include "tsdb/codec/decimal.h"
#include "tsdb/codec/packing.h"
#include "tsdb/codec/small_steps.h"
#include "tsdb/codec/strand.h"

enum {
    N_MAX = LIMIT_BLOCK_ROWS_MAX,
    XOR_HEAD = 9,
    /* If DECIMAL needs at most this many bytes per value, no other encoding is tried. */
    DECIMAL_GOOD_SIZE = 2,
    HASH_SLOTS = 2 * N_MAX,
    /* These encodings are slower to decode, so they must shrink a column to so many tenths. */
    REPEATS_TENTHS_MAX = 8,
    COMPRESSED_TENTHS_MAX = 7,
    REPEATS_COUNT_MIN = 16,
    /* Limits on the bytes of a column's strings, and their least mean size, for compression. */
    COMPRESSED_SIZE_MIN = 512,
    COMPRESSED_SIZE_MAX = 2 * LIMIT_MIB,
    TEXT_MEAN_MIN = 8,
    LONG_TEXT_MEAN_MIN = 64,
};

/* --- integers --- */

static void put_plain(struct buf *out, const uint64_t *words, size_t n)
{
    uint8_t *p = buf_extend(out, n * 8);
    for (size_t i = 0; i < n; i++) {
        bytes_put_u64(p + i * 8, words[i]);
    }
}

static void put_zigzag(struct buf *out, uint64_t word)
{
    buf_put_varint(out, zigzag_encode(word));
}

static uint64_t get_zigzag(struct cursor *c)
{
    return zigzag_decode(cursor_varint(c));
}

static bool all_equal(const uint64_t *words, size_t n)
{
    uint64_t different = 0;
    for (size_t i = 1; i < n; i++) {
        different |= words[i] ^ words[0];
    }
    return different == 0;
}

/* Computes the n - 1 differences of adjacent words. */
static void subtract(uint64_t *deltas, const uint64_t *words, size_t n)
{
    for (size_t i = 1; i < n; i++) {
        deltas[i - 1] = words[i] - words[i - 1];
    }
}

/* Sets words[0] to 'first', and turns the n differences after it into running sums. */
static void add_up(uint64_t first, uint64_t *words, size_t n)
{
    words[0] = first;
    column_loops()->add_up(first, words + 1, n);
}

static size_t zigzag_size(uint64_t word)
{
    size_t size = 1;
    for (uint64_t v = zigzag_encode(word); v >= 0x80; v >>= 7) {
        size++;
    }
    return size;
}

/* Encodes integers. Delta-of-delta encoding is tried only if deltas already beat plain offsets. */
static enum encoding put_numbers(struct buf *out, const uint64_t *words, size_t n, bool small_steps)
{
    if (all_equal(words, n)) {
        put_zigzag(out, words[0]);
        return ENCODING_CONSTANT;
    }
    uint64_t deltas[N_MAX];
    uint64_t seconds[N_MAX];
    subtract(deltas, words, n);
    struct packing offsets = packing_plan(words, n);
    struct packing first = packing_plan(deltas, n - 1);
    struct packing second = {.size = SIZE_MAX};
    first.size += zigzag_size(words[0]);
    if (n > 2 && first.width > 0 && first.size < offsets.size) {
        subtract(seconds, deltas, n - 1);
        second = packing_plan(seconds, n - 2);
        second.size += zigzag_size(words[0]) + zigzag_size(deltas[0]);
    }
    size_t least = offsets.size < first.size ? offsets.size : first.size;
    least = second.size < least ? second.size : least;
    if (small_steps && small_steps_put(out, words[0], deltas, n, least - 1)) {
        return ENCODING_SMALL_STEPS;
    }
    if (n * 8 <= least) {
        put_plain(out, words, n);
        return ENCODING_PLAIN;
    }
    if (offsets.size == least) {
        packing_put(out, &offsets, words, n);
        return ENCODING_OFFSETS;
    }
    put_zigzag(out, words[0]);
    if (first.size <= second.size) {
        packing_put(out, &first, deltas, n - 1);
        return ENCODING_DELTAS;
    }
    put_zigzag(out, deltas[0]);
    packing_put(out, &second, seconds, n - 2);
    return ENCODING_DELTAS_2;
}

static bool get_plain(struct bytes data, uint64_t *words, size_t n)
{
    if (data.size != n * 8) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        words[i] = bytes_get_u64(data.data + i * 8);
    }
    return true;
}

static bool get_constant(struct bytes data, uint64_t *words, size_t n)
{
    struct cursor c = cursor_of(data);
    uint64_t word = get_zigzag(&c);
    for (size_t i = 0; i < n; i++) {
        words[i] = word;
    }
    return cursor_done(&c);
}

static bool get_deltas(struct bytes data, uint64_t *words, size_t n)
{
    struct cursor c = cursor_of(data);
    uint64_t first = get_zigzag(&c);
    if (c.bad || n < 2 || !packing_get(bytes_of(c.data, c.size), words + 1, n - 1)) {
        return false;
    }
    add_up(first, words, n - 1);
    return true;
}

static bool get_deltas_2(struct bytes data, uint64_t *words, size_t n)
{
    struct cursor c = cursor_of(data);
    uint64_t first = get_zigzag(&c);
    uint64_t delta = get_zigzag(&c);
    if (c.bad || n < 3 || !packing_get(bytes_of(c.data, c.size), words + 2, n - 2)) {
        return false;
    }
    add_up(delta, words + 1, n - 2);
    add_up(first, words, n - 1);
    return true;
}

static bool get_numbers(uint8_t encoding, struct bytes data, uint64_t *words, size_t n)
{
    switch (encoding) {
    case ENCODING_PLAIN:
        return get_plain(data, words, n);
    case ENCODING_CONSTANT:
        return get_constant(data, words, n);
    case ENCODING_OFFSETS:
        return packing_get(data, words, n);
    case ENCODING_DELTAS:
        return get_deltas(data, words, n);
    case ENCODING_DELTAS_2:
        return get_deltas_2(data, words, n);
    case ENCODING_SMALL_STEPS:
        return small_steps_get(data, words, n);
    default:
        return false;
    }
}

/* Encodes integers, preceded by a byte that names the encoding. */
static void put_tagged_numbers(struct buf *out, const uint64_t *words, size_t n, bool small_steps)
{
    size_t at = out->size;
    buf_put_u8(out, 0);
    enum encoding encoding = put_numbers(out, words, n, small_steps); /* may move out->data */
    out->data[at] = (uint8_t)encoding;
}

static bool get_tagged_numbers(struct bytes data, uint64_t *words, size_t n)
{
    return data.size > 0 &&
           get_numbers(data.data[0], bytes_of(data.data + 1, data.size - 1), words, n);
}

/* --- integers that repeat --- */

struct repeats {
    size_t count;
    uint64_t distinct[N_MAX];
    uint64_t places[N_MAX];
    uint16_t slots[2 * HASH_SLOTS]; /* a position in 'distinct' + 1; 0: free */
};

/* Returns false as soon as there are too many distinct words to beat an encoding of 'size' bytes. */
static bool find_repeats(const uint64_t *words, size_t n, size_t size, struct repeats *r)
{
    unsigned slot_bits = bits_width(n - 1) + 2;
    memset(r->slots, 0, sizeof *r->slots << slot_bits);
    size_t word_bits = size * 8 / n;
    size_t bits_max = size * 8 * REPEATS_TENTHS_MAX / 10;
    size_t count = 0;
    for (size_t i = 0; i < n; i++) {
        size_t slot = words[i] * UINT64_C(0x9e3779b97f4a7c15) >> (64 - slot_bits);
        while (r->slots[slot] != 0 && r->distinct[r->slots[slot] - 1] != words[i]) {
            slot = (slot + 1) & bits_mask(slot_bits);
        }
        if (r->slots[slot] == 0) {
            if (count * word_bits + n * bits_width(count) > bits_max) {
                return false;
            }
            r->distinct[count++] = words[i];
            r->slots[slot] = (uint16_t)count;
        }
        r->places[i] = r->slots[slot] - 1U;
    }
    r->count = count;
    return true;
}

/* Replaces the bytes of 'out' from 'at' on with the REPEATS encoding, if that is much smaller.
 * Returns whether it did. Words that take at most a byte each are not worth the search. */
static bool put_repeats(struct buf *out, size_t at, const uint64_t *words, size_t n)
{
    size_t size = out->size - at;
    if (n < REPEATS_COUNT_MIN || size <= n || column_loops()->rises((const int64_t *)words, n)) {
        return false;
    }
    struct repeats *r = mem_alloc(sizeof *r);
    struct buf distinct = {0};
    struct packing places = {0};
    bool gains = find_repeats(words, n, size, r);
    if (gains) {
        put_tagged_numbers(&distinct, r->distinct, r->count, false);
        places = packing_plan(r->places, n);
        size_t head_size = bytes_varint_size(r->count) + bytes_varint_size(distinct.size);
        gains = head_size + distinct.size + places.size <= size * REPEATS_TENTHS_MAX / 10;
    }
    if (gains) {
        out->size = at;
        buf_put_varint(out, r->count);
        buf_put_blob(out, buf_bytes(&distinct));
        packing_put(out, &places, r->places, n);
    }
    buf_deinit(&distinct);
    mem_free(r);
    return gains;
}

static bool get_repeats(struct bytes data, uint64_t *words, size_t n)
{
    uint64_t distinct[N_MAX];
    struct cursor c = cursor_of(data);
    uint64_t count = cursor_varint(&c);
    struct bytes numbers = cursor_blob(&c);
    if (c.bad || count == 0 || count > n || !get_tagged_numbers(numbers, distinct, (size_t)count) ||
        !packing_get(bytes_of(c.data, c.size), words, n)) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        if (words[i] >= count) {
            return false;
        }
        words[i] = distinct[words[i]];
    }
    return true;
}

/* --- decimals --- */

/* Converts the words to scaled integers. Lists the positions that do not convert in 'exceptions',
 * and returns their number. An exception repeats its neighbor's integer, so that its delta takes no
 * bits. */
static size_t split_decimals(const uint64_t *words, size_t n, enum decimal_kind kind,
                             unsigned exponent, uint64_t *numbers, uint32_t *exceptions)
{
    size_t count = 0;
    int64_t m = 0;
    for (size_t i = 0; i < n; i++) {
        int64_t exact = 0;
        if (decimal_exact(kind, words[i], exponent, &exact)) {
            m = exact;
        } else {
            exceptions[count++] = (uint32_t)i;
        }
        numbers[i] = (uint64_t)m;
    }
    size_t leading = 0;
    while (leading < count && exceptions[leading] == leading) {
        leading++;
    }
    for (size_t i = 0; i < leading && leading < n; i++) {
        numbers[i] = numbers[leading];
    }
    return count;
}

/* Tries the DECIMAL encoding. Returns false, and appends nothing, if the values are not
 * decimals. */
static bool put_decimal(struct buf *out, const uint64_t *words, size_t n, enum decimal_kind kind,
                        bool small_steps)
{
    unsigned exponent = 0;
    if (!decimal_exponent(kind, words, n, &exponent)) {
        return false;
    }
    uint64_t numbers[N_MAX];
    uint32_t exceptions[N_MAX];
    size_t count = split_decimals(words, n, kind, exponent, numbers, exceptions);
    buf_put_u8(out, (uint8_t)exponent);
    buf_put_varint(out, count);
    for (size_t i = 0; i < count; i++) {
        buf_put_varint(out, exceptions[i] - (i == 0 ? 0 : exceptions[i - 1]));
        buf_put_u64(out, words[exceptions[i]]);
    }
    put_tagged_numbers(out, numbers, n, small_steps);
    return true;
}

/* The exceptions are stored before the numbers, but must be applied after them, so they are read
 * twice. */
static bool get_decimal(struct bytes data, uint64_t *words, size_t n, enum decimal_kind kind)
{
    struct cursor c = cursor_of(data);
    unsigned exponent = cursor_u8(&c);
    uint64_t count = cursor_varint(&c);
    if (c.bad || exponent > DECIMAL_EXPONENT_MAX || count > n) {
        return false;
    }
    struct cursor numbers = c;
    for (uint64_t i = 0; i < count; i++) {
        (void)cursor_varint(&numbers);
        (void)cursor_u64(&numbers);
    }
    if (numbers.bad || !get_tagged_numbers(bytes_of(numbers.data, numbers.size), words, n)) {
        return false;
    }
    column_loops()->scale(kind, exponent, words, n);
    uint64_t at = 0;
    for (uint64_t i = 0; i < count; i++) {
        uint64_t gap = cursor_varint(&c);
        if (gap >= n - at || (gap == 0 && i > 0)) {
            return false;
        }
        at += gap;
        words[at] = cursor_u64(&c);
    }
    return true;
}

/* --- other floating-point numbers --- */

/* Returns the number of trailing zero bits that all words share. */
static unsigned common_shift(const uint64_t *words, size_t n)
{
    uint64_t any = 0;
    for (size_t i = 0; i < n; i++) {
        any |= words[i];
    }
    return any == 0 ? 0 : (unsigned)__builtin_ctzll(any);
}

/* Replaces the bytes of 'out' from 'at' on with the XOR encoding, if that is smaller. Returns
 * whether it did. */
static bool put_xor(struct buf *out, size_t at, const uint64_t *words, size_t n)
{
    if (n < 2) {
        return false;
    }
    uint64_t changes[N_MAX];
    for (size_t i = 1; i < n; i++) {
        changes[i - 1] = words[i] ^ words[i - 1];
    }
    unsigned shift = common_shift(changes, n - 1);
    for (size_t i = 0; i < n - 1; i++) {
        changes[i] >>= shift;
    }
    struct packing p = packing_plan(changes, n - 1);
    if (XOR_HEAD + p.size >= out->size - at) {
        return false;
    }
    out->size = at;
    buf_put_u64(out, words[0]);
    buf_put_u8(out, (uint8_t)shift);
    packing_put(out, &p, changes, n - 1);
    return true;
}

static bool get_xor(struct bytes data, uint64_t *words, size_t n)
{
    struct cursor c = cursor_of(data);
    uint64_t word = cursor_u64(&c);
    unsigned shift = cursor_u8(&c);
    if (c.bad || shift >= 64 || n < 2 || !packing_get(bytes_of(c.data, c.size), words + 1, n - 1)) {
        return false;
    }
    words[0] = word;
    for (size_t i = 1; i < n; i++) {
        word ^= words[i] << shift;
        words[i] = word;
    }
    return true;
}

/* Encodes floating-point values. DECIMAL is tried first, because it is the smallest encoding when
 * it applies. A good result ends the search. */
static enum encoding put_floating(struct buf *out, const uint64_t *words, size_t n,
                                  enum encoding_kind kind, bool small_steps)
{
    size_t at = out->size;
    enum encoding encoding = kind == ENCODING_OF_FLOATS ? ENCODING_DECIMAL_32 : ENCODING_DECIMAL;
    bool decimal = put_decimal(out, words, n, encoding_decimal_kind(kind), small_steps);
    if (decimal && out->size - at <= n * DECIMAL_GOOD_SIZE) {
        return encoding;
    }
    if (!decimal || out->size - at >= n * 8) {
        out->size = at;
        encoding = put_numbers(out, words, n, small_steps);
    }
    return put_xor(out, at, words, n) ? ENCODING_XOR : encoding;
}

/* --- words --- */

enum encoding encoding_put_words(struct buf *out, const uint64_t *words, size_t n,
                                 enum encoding_kind kind, enum encoding_set set)
{
    CHECK(n > 0);
    CHECK(n <= N_MAX);
    bool small_steps = set >= ENCODINGS_SMALL_STEPS;
    if (kind != ENCODING_OF_NUMBERS) {
        return put_floating(out, words, n, kind, small_steps);
    }
    size_t at = out->size;
    enum encoding encoding = put_numbers(out, words, n, small_steps);
    return set == ENCODINGS_ALL && put_repeats(out, at, words, n) ? ENCODING_REPEATS : encoding;
}

enum encoding encoding_put_strand(struct buf *out, const uint64_t *words, size_t n,
                                  enum encoding_kind kind)
{
    buf_put_u8(out, (uint8_t)kind);
    strand_put_words(out, kind, words, n);
    return ENCODING_STRAND;
}

static bool get_strand(struct bytes data, uint64_t *words, size_t n)
{
    return data.size > 0 && data.data[0] <= ENCODING_OF_FLOATS &&
           strand_get_words(bytes_of(data.data + 1, data.size - 1),
                            (enum encoding_kind)data.data[0], words, n);
}

bool encoding_get_words(uint8_t encoding, struct bytes data, uint64_t *words, size_t n)
{
    CHECK(n > 0);
    CHECK(n <= N_MAX);
    switch (encoding) {
    case ENCODING_DECIMAL:
        return get_decimal(data, words, n, DECIMAL_DOUBLE);
    case ENCODING_DECIMAL_32:
        return get_decimal(data, words, n, DECIMAL_FLOAT);
    case ENCODING_STRAND:
        return get_strand(data, words, n);
    case ENCODING_REPEATS:
        return get_repeats(data, words, n);
    case ENCODING_XOR:
        return get_xor(data, words, n);
    default:
        return get_numbers(encoding, data, words, n);
    }
}

/* --- strings --- */

/* Distinct strings in order of appearance, found by hash. */
struct dictionary {
    const struct bytes *strings; /* the column's values */
    uint64_t *places;            /* dictionary position of each value */
    uint32_t *first; /* for each distinct string, the position of its first occurrence */
    size_t count;
    uint16_t slots[HASH_SLOTS]; /* dictionary position + 1; 0: free */
};

_Static_assert(N_MAX < UINT16_MAX, "a place fits in a slot");
_Static_assert((HASH_SLOTS & (HASH_SLOTS - 1)) == 0, "slots are found by a mask");

static void add_to_dictionary(struct dictionary *d, size_t i)
{
    struct bytes s = d->strings[i];
    if (i > 0 && s.size + d->strings[i - 1].size == 0) { /* many columns are mostly empty */
        d->places[i] = d->places[i - 1];
        return;
    }
    size_t slot = crc32c_bytes(s) & (HASH_SLOTS - 1);
    while (d->slots[slot] != 0) {
        size_t place = d->slots[slot] - 1U;
        if (bytes_equal(d->strings[d->first[place]], s)) {
            d->places[i] = place;
            return;
        }
        slot = (slot + 1) & (HASH_SLOTS - 1);
    }
    d->places[i] = d->count;
    d->first[d->count++] = (uint32_t)i;
    d->slots[slot] = (uint16_t)d->count;
}

/* The strings that a column stores, which are all its values or the distinct ones. */
struct string_list {
    const struct bytes *strings;
    const uint32_t *chosen; /* positions in 'strings'; NULL: all */
    size_t count;
    size_t text_size;
    struct buf before; /* the encoded bytes before the text */
    struct buf after;
};

static struct bytes listed_string(const struct string_list *l, size_t i)
{
    return l->strings[l->chosen == NULL ? i : l->chosen[i]];
}

static size_t listed_size(const struct string_list *l)
{
    return l->before.size + l->text_size + l->after.size;
}

static void put_string_sizes(struct string_list *l)
{
    uint64_t *sizes = mem_array(l->count, sizeof *sizes);
    struct buf numbers = {0};
    for (size_t i = 0; i < l->count; i++) {
        sizes[i] = listed_string(l, i).size;
    }
    put_tagged_numbers(&numbers, sizes, l->count, false);
    buf_put_blob(&l->before, buf_bytes(&numbers));
    buf_deinit(&numbers);
    mem_free(sizes);
}

static struct string_list list_strings(const struct bytes *strings, const uint32_t *chosen,
                                       size_t count)
{
    struct string_list l = {.strings = strings, .chosen = chosen, .count = count};
    for (size_t i = 0; i < count; i++) {
        l.text_size += listed_string(&l, i).size;
    }
    return l;
}

static void deinit_string_list(struct string_list *l)
{
    buf_deinit(&l->before);
    buf_deinit(&l->after);
}

/* Returns the smaller list of the n strings. The caller owns it. */
static struct string_list choose_string_list(const struct dictionary *d, size_t n)
{
    struct string_list all = list_strings(d->strings, NULL, n);
    if (d->count == n) {
        put_string_sizes(&all);
        return all;
    }
    struct string_list distinct = list_strings(d->strings, d->first, d->count);
    buf_put_varint(&distinct.before, d->count);
    put_string_sizes(&distinct);
    put_tagged_numbers(&distinct.after, d->places, n, false);
    if (listed_size(&distinct) >= all.text_size) { /* otherwise 'all' loses without its sizes */
        put_string_sizes(&all);
    }
    bool is_smaller = listed_size(&distinct) < listed_size(&all);
    deinit_string_list(is_smaller ? &all : &distinct);
    return is_smaller ? distinct : all;
}

/* Compresses the list's text, with which 'out' ends, if the column becomes much smaller. Returns
 * whether it did. */
static bool compress_listed(struct buf *out, const struct string_list *l, enum encoding_set set)
{
    size_t mean_min = set == ENCODINGS_ALL ? TEXT_MEAN_MIN : LONG_TEXT_MEAN_MIN;
    if (set < ENCODINGS_LONG_TEXT || l->text_size < COMPRESSED_SIZE_MIN ||
        l->text_size > COMPRESSED_SIZE_MAX || l->text_size < l->count * mean_min) {
        return false;
    }
    size_t at = out->size - l->text_size;
    struct buf compressed = {0};
    compressed_text_put(&compressed, bytes_of(out->data + at, l->text_size));
    bool gains = l->before.size + compressed.size + l->after.size <=
                 listed_size(l) * COMPRESSED_TENTHS_MAX / 10;
    if (gains) {
        out->size = at;
        buf_put_blob(out, buf_bytes(&compressed));
    }
    buf_deinit(&compressed);
    return gains;
}

static enum encoding put_string_list(struct buf *out, const struct string_list *l,
                                     enum encoding_set set)
{
    buf_reserve(out, listed_size(l));
    buf_put_bytes(out, buf_bytes(&l->before));
    for (size_t i = 0; i < l->count; i++) {
        buf_put_bytes(out, listed_string(l, i));
    }
    bool is_compressed = compress_listed(out, l, set);
    buf_put_bytes(out, buf_bytes(&l->after));
    if (l->chosen == NULL) {
        return is_compressed ? ENCODING_COMPRESSED_STRINGS : ENCODING_STRINGS;
    }
    return is_compressed ? ENCODING_COMPRESSED_DICTIONARY : ENCODING_DICTIONARY;
}

enum encoding encoding_put_strings(struct buf *out, const struct bytes *strings, size_t n,
                                   enum encoding_set set)
{
    CHECK(n > 0);
    CHECK(n <= N_MAX);
    struct dictionary *d = mem_zalloc(sizeof *d);
    d->strings = strings;
    d->places = mem_array(n, sizeof *d->places);
    d->first = mem_array(n, sizeof *d->first);
    for (size_t i = 0; i < n; i++) {
        add_to_dictionary(d, i);
    }
    struct string_list list = choose_string_list(d, n);
    enum encoding encoding = put_string_list(out, &list, set);
    deinit_string_list(&list);
    mem_free(d->first);
    mem_free(d->places);
    mem_free(d);
    return encoding;
}

/* Reads the string sizes, followed by the concatenated strings. They are compressed unless 'text'
 * is NULL. */
static bool get_sized(struct cursor *c, struct buf *text, struct encoded_strings *out)
{
    struct bytes numbers = cursor_blob(c);
    if (c->bad || !get_tagged_numbers(numbers, out->sizes, out->count)) {
        return false;
    }
    struct whole_bounds b = column_loops()->bound_whole(0, out->sizes, out->count);
    if (b.least < 0 || b.greatest > LIMIT_STRING_SIZE_MAX) {
        return false;
    }
    size_t size = (size_t)column_loops()->sum_halves(out->sizes, out->count).lower;
    if (text == NULL) {
        out->bytes = cursor_take(c, size);
        return !c->bad;
    }
    buf_reset(text);
    bool good = size <= COMPRESSED_SIZE_MAX && compressed_text_get(cursor_blob(c), size, text);
    out->bytes = buf_bytes(text);
    return good && text->size == size;
}

static bool get_dictionary(struct cursor *c, size_t n, struct buf *text,
                           struct encoded_strings *out)
{
    uint64_t count = cursor_varint(c);
    if (c->bad || count == 0 || count > n) {
        return false;
    }
    out->count = (size_t)count;
    if (!get_sized(c, text, out) ||
        !get_tagged_numbers(bytes_of(c->data, c->size), out->places, n)) {
        return false;
    }
    struct whole_bounds b = column_loops()->bound_whole(0, out->places, n);
    return b.least >= 0 && (uint64_t)b.greatest < count;
}

bool encoding_open_strings(uint8_t encoding, struct bytes data, size_t n, struct buf *text,
                           struct encoded_strings *out)
{
    CHECK(n > 0);
    CHECK(n <= N_MAX);
    struct cursor c = cursor_of(data);
    out->count = n;
    out->has_places = encoding == ENCODING_DICTIONARY || encoding == ENCODING_COMPRESSED_DICTIONARY;
    switch (encoding) {
    case ENCODING_STRINGS:
        return get_sized(&c, NULL, out) && cursor_done(&c);
    case ENCODING_DICTIONARY:
        return get_dictionary(&c, n, NULL, out);
    case ENCODING_COMPRESSED_STRINGS:
        return text != NULL && get_sized(&c, text, out) && cursor_done(&c);
    case ENCODING_COMPRESSED_DICTIONARY:
        return text != NULL && get_dictionary(&c, n, text, out);
    default:
        return false;
    }
}

bool encoding_get_strings(uint8_t encoding, struct bytes data, struct buf *text,
                          struct bytes *strings, size_t n)
{
    struct encoded_strings s;
    if (!encoding_open_strings(encoding, data, n, text, &s)) {
        return false;
    }
    struct bytes *listed = mem_array(s.count, sizeof *listed);
    struct cursor c = cursor_of(s.bytes);
    for (size_t i = 0; i < s.count; i++) {
        listed[i] = cursor_take(&c, (size_t)s.sizes[i]);
    }
    for (size_t i = 0; i < n; i++) {
        strings[i] = listed[s.has_places ? s.places[i] : i];
    }
    mem_free(listed);
    return true;
}
