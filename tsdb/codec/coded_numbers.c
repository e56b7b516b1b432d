/* SPDX-License-Identifier: Apache-2.0 */
/* Huffman-codes integers by their distance from a centre value. Runs of the centre and frequent
 * distances get their own symbols, and other distances are coded by magnitude. coded_numbers.h
 * describes the format. */
#include "tsdb/codec/coded_numbers.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/zigzag.h"
#include "tsdb/codec/prefix_code.h"

enum {
    FIRST_ABOVE = 13,
    FIRST_BELOW = FIRST_ABOVE + 64,
    FIRST_LITERAL = FIRST_BELOW + 64,
    SYMBOL_BITS = 8,
    LENGTH_BITS = 4,
    SLOT_BITS = 8,
    LITERAL_ENTRY_BITS = 16, /* estimated size of a literal's table entry, excluding its distance */
    /* Estimated extra length of a literal's code over the code of its range. */
    LITERAL_CODE_BITS = 2,
    LONG_REPEAT = 16,
};

_Static_assert(LIMIT_BLOCK_ROWS_MAX < 1 << FIRST_ABOVE, "every repeat has a symbol");

static unsigned extra_bits_of(unsigned symbol)
{
    if (symbol < FIRST_ABOVE) {
        return symbol;
    }
    return symbol < FIRST_LITERAL ? (symbol - FIRST_ABOVE) % 64 : 0;
}

/* --- encoding --- */

/* Counts one distance, as a candidate for a literal symbol of its own. */
struct slot {
    uint64_t distance;
    uint16_t count;
    uint8_t symbol; /* 0: the distance has no literal symbol */
};

struct alphabet {
    struct slot slots[1 << SLOT_BITS];
    uint64_t literals[PREFIX_SYMBOLS_MAX - FIRST_LITERAL];
    unsigned literal_count;
    size_t repeat_min; /* shorter runs of the centre value are coded one value at a time */
    uint16_t counts[PREFIX_SYMBOLS_MAX];
    uint16_t codes[PREFIX_SYMBOLS_MAX];
    uint8_t lengths[PREFIX_SYMBOLS_MAX];
};

struct tokens {
    size_t count;
    uint8_t symbols[LIMIT_BLOCK_ROWS_MAX];
    uint64_t extras[LIMIT_BLOCK_ROWS_MAX]; /* each token's extra bits, in the low bits */
};

static struct slot *slot_of(struct alphabet *a, uint64_t distance)
{
    return &a->slots[distance * UINT64_C(0x9e3779b97f4a7c15) >> (64 - SLOT_BITS)];
}

static unsigned range_of(uint64_t distance)
{
    bool is_below = (int64_t)distance < 0;
    return bits_width(is_below ? 0 - distance : distance) - 1 +
           (is_below ? FIRST_BELOW : FIRST_ABOVE);
}

static void count_distance(struct alphabet *a, uint64_t distance)
{
    struct slot *s = slot_of(a, distance);
    if (s->distance != distance) {
        *s = s->count > 1 ? *s : (struct slot){.distance = distance, .count = 1};
        return;
    }
    unsigned saved = extra_bits_of(range_of(distance));
    s->count++;
    if (s->symbol == 0 && FIRST_LITERAL + a->literal_count < PREFIX_SYMBOLS_MAX &&
        (s->count - 1U) * saved > (unsigned)(s->count * LITERAL_CODE_BITS + LITERAL_ENTRY_BITS)) {
        s->symbol = (uint8_t)(FIRST_LITERAL + a->literal_count);
        a->literals[a->literal_count++] = distance;
    }
}

static void choose_symbols(struct alphabet *a, const uint64_t *words, size_t n, uint64_t centre)
{
    size_t others = 0;
    for (size_t i = 0; i < n; i++) {
        if (words[i] != centre) {
            count_distance(a, words[i] - centre);
            others++;
        }
    }
    a->repeat_min = others * 4 < n ? 1 : LONG_REPEAT;
}

static void add_token(struct tokens *t, struct alphabet *a, unsigned symbol, uint64_t extra)
{
    a->counts[symbol]++;
    t->symbols[t->count] = (uint8_t)symbol;
    t->extras[t->count++] = extra;
}

static void add_repeat(struct tokens *t, struct alphabet *a, size_t count)
{
    if (count >= a->repeat_min) {
        add_token(t, a, bits_width(count / 2), count);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        add_token(t, a, 0, 0);
    }
}

static void list_tokens(struct tokens *t, struct alphabet *a, const uint64_t *words, size_t n,
                        uint64_t centre)
{
    size_t repeat = 0;
    t->count = 0;
    for (size_t i = 0; i < n; i++) {
        uint64_t distance = words[i] - centre;
        if (distance == 0) {
            repeat++;
            continue;
        }
        add_repeat(t, a, repeat);
        repeat = 0;
        const struct slot *s = slot_of(a, distance);
        bool is_literal = s->symbol != 0 && s->distance == distance;
        add_token(t, a, is_literal ? s->symbol : range_of(distance), distance - (distance >> 63));
    }
    add_repeat(t, a, repeat);
}

/* Assigns the Huffman codes and their lengths, and writes the code table. */
static void put_entries(struct bit_writer *w, struct alphabet *a)
{
    uint8_t symbols[PREFIX_SYMBOLS_MAX];
    uint16_t counts[PREFIX_SYMBOLS_MAX] = {0};
    uint8_t lengths[PREFIX_SYMBOLS_MAX];
    uint16_t codes[PREFIX_SYMBOLS_MAX];
    size_t n = 0;
    for (unsigned symbol = 0; symbol < FIRST_LITERAL + a->literal_count; symbol++) {
        symbols[n] = (uint8_t)symbol;
        counts[n] = a->counts[symbol];
        n += a->counts[symbol] > 0 ? 1 : 0;
    }
    prefix_code_lengths(counts, n, lengths);
    bool is_code = prefix_code_assign(lengths, n, codes);
    CHECK(is_code);
    bits_put(w, n - 1, SYMBOL_BITS);
    for (size_t i = 0; i < n; i++) {
        unsigned symbol = symbols[i];
        bool follows = symbol == (i == 0 ? 0 : symbols[i - 1] + 1U);
        bits_put(w, follows ? 0 : symbol << 1 | 1, follows ? 1 : 1 + SYMBOL_BITS);
        bits_put(w, lengths[i], LENGTH_BITS);
        if (symbol >= FIRST_LITERAL) {
            bits_put_number(w, zigzag_encode(a->literals[symbol - FIRST_LITERAL]));
        }
        a->codes[symbol] = codes[i];
        a->lengths[symbol] = lengths[i];
    }
}

void coded_numbers_put(struct bit_writer *w, const uint64_t *words, size_t n, uint64_t centre)
{
    CHECK(n > 0);
    CHECK(n <= LIMIT_BLOCK_ROWS_MAX);
    struct alphabet a = {0};
    struct tokens t;
    choose_symbols(&a, words, n, centre);
    list_tokens(&t, &a, words, n, centre);
    bits_put_number(w, zigzag_encode(centre));
    put_entries(w, &a);
    for (size_t i = 0; i < t.count; i++) {
        unsigned symbol = t.symbols[i];
        bits_put(w, a.codes[symbol], a.lengths[symbol]);
        bits_put(w, t.extras[i], extra_bits_of(symbol));
    }
}

/* --- decoding --- */

struct lookup {
    uint8_t entry;
    uint8_t length;
    uint8_t size; /* bits of the code plus its extra bits */
    bool repeats;
};

struct decoder {
    uint64_t centre;
    unsigned length_max;
    unsigned size_max;
    /* For each entry, the value to which the extra bits are added. */
    uint64_t bases[PREFIX_SYMBOLS_MAX];
    uint64_t masks[PREFIX_SYMBOLS_MAX];
    struct lookup table[1 << PREFIX_LENGTH_MAX]; /* indexed by the next 'length_max' input bits */
};

static uint64_t get_base(struct bit_reader *r, unsigned symbol, uint64_t centre)
{
    uint64_t power = bits_mask(extra_bits_of(symbol)) + 1;
    if (symbol >= FIRST_LITERAL) {
        return centre + zigzag_decode(bits_get_number(r));
    }
    if (symbol >= FIRST_ABOVE) {
        return centre + (symbol >= FIRST_BELOW ? 1 - 2 * power : power);
    }
    return symbol == 0 ? centre : power;
}

static bool get_entries(struct bit_reader *r, struct decoder *d)
{
    struct lookup entries[PREFIX_SYMBOLS_MAX];
    uint8_t lengths[PREFIX_SYMBOLS_MAX] = {0};
    uint16_t codes[PREFIX_SYMBOLS_MAX];
    size_t n = (size_t)bits_get(r, SYMBOL_BITS) + 1;
    d->length_max = 0;
    d->size_max = 1;
    for (unsigned i = 0, symbol = 0; i < n; i++, symbol++) {
        symbol = bits_get(r, 1) == 0 ? symbol : (unsigned)bits_get(r, SYMBOL_BITS);
        lengths[i] = (uint8_t)bits_get(r, LENGTH_BITS);
        unsigned size = lengths[i] + extra_bits_of(symbol);
        entries[i] = (struct lookup){(uint8_t)i, lengths[i], (uint8_t)size,
                                     symbol > 0 && symbol < FIRST_ABOVE};
        d->bases[i] = get_base(r, symbol, d->centre);
        d->masks[i] = bits_mask(extra_bits_of(symbol));
        d->length_max = lengths[i] > d->length_max ? lengths[i] : d->length_max;
        d->size_max = size > d->size_max ? size : d->size_max;
    }
    if (!prefix_code_assign(lengths, n, codes)) {
        return false;
    }
    size_t last = bits_mask(d->length_max);
    memset(d->table, 0, (last + 1) * sizeof *d->table);
    for (size_t i = 0; i < n; i++) {
        for (size_t at = codes[i], step = bits_mask(lengths[i]) + 1; at <= last; at += step) {
            d->table[at] = entries[i];
        }
    }
    return true;
}

bool coded_numbers_get(struct bit_reader *r, uint64_t *words, size_t n)
{
    struct decoder d;
    d.centre = zigzag_decode(bits_get_number(r));
    if (!get_entries(r, &d)) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        words[i] = d.centre;
    }
    /* One load serves as many tokens as are sure to fit into it. */
    bool is_wide = d.size_max > BITS_PEEKED;
    unsigned per_load = is_wide ? 1 : BITS_PEEKED / d.size_max;
    uint64_t mask = bits_mask(d.length_max);
    /* A local copy, so that the compiler knows that stores to 'words' cannot alias it. */
    struct bit_reader in = *r;
    size_t at = 0;
    while (at < n) {
        uint64_t bits = bits_peek(&in);
        for (unsigned i = 0; i < per_load && at < n; i++) {
            const struct lookup *x = &d.table[bits & mask];
            uint64_t extra = is_wide ? bits_get(&(struct bit_reader){in.in, in.at + x->length}, 64)
                                     : bits >> x->length;
            uint64_t v = d.bases[x->entry] + (extra & d.masks[x->entry]);
            bits >>= x->size % 64;
            in.at += x->size;
            if (x->repeats) {
                at += (size_t)v;
            } else {
                words[at++] = v;
            }
        }
    }
    *r = in;
    return at == n;
}
