/* SPDX-License-Identifier: Apache-2.0 */
/* Builds, reads and filters flat columns, the in-memory form with one fixed-width code for each row
 * (flat_column.h). */
#include "tsdb/codec/flat_column.h"

#include "base/check.h"
#include "base/cpu.h"
#include "base/hash.h"
#include "base/mem.h"
#include "tsdb/codec/column_loops.h"
#include "tsdb/codec/string_handle.h"

enum {
    /* Limits dictionary strings, because a shared string counts only once in the heap size. */
    ENTRY_SIZE_MAX = 64,
    ENTRY_SLOTS = 4 * FLAT_ENTRIES_MAX,
    HANDLE_SLOTS = 256,
    CACHE_LINE_SIZE = 64,
    PADDED_ROWS = 256,
    OVERREAD_SIZE = 16, /* vector loads may read this many bytes past 3-byte codes */
};

/* --- loops over codes, compiled for each width, with and without the vector extensions of
 * base/cpu.h --- */

#define LOOP __attribute__((always_inline)) static inline

enum loop_kind { LOOP_NARROW, LOOP_WIDEN, LOOP_KEEP, LOOP_LIST };

struct loop {
    enum loop_kind kind;
    struct flat_rows rows;
    uint64_t base; /* added to each code */
    /* LOOP_KEEP: the largest code + base that passes. LOOP_LIST: the number of bits in the set. */
    uint64_t span;
    const uint64_t *in; /* the input words, or the bitmap of the set */
    void *out;
};

LOOP uint64_t code_at(const void *codes, size_t width, size_t i)
{
    if (width <= 2) {
        return width == 1 ? ((const uint8_t *)codes)[i] : ((const uint16_t *)codes)[i];
    }
    if (width == 3) { /* a 4-byte load is safe, because padding follows the last code */
        return bytes_get_u32((const uint8_t *)codes + 3 * i) & 0xffffff;
    }
    return width == 4 ? ((const uint32_t *)codes)[i] : ((const uint64_t *)codes)[i];
}

LOOP void narrow(struct loop l, void *restrict codes, size_t width)
{
    for (size_t i = 0; i < l.rows.count; i++) {
        uint64_t code = l.in[i] - l.base;
        if (width == 1) {
            ((uint8_t *)codes)[i] = (uint8_t)code;
        } else if (width == 2) {
            ((uint16_t *)codes)[i] = (uint16_t)code;
        } else if (width == 3) {
            bytes_put_u32((uint8_t *)codes + 3 * i, (uint32_t)code);
        } else if (width == 4) {
            ((uint32_t *)codes)[i] = (uint32_t)code;
        } else {
            ((uint64_t *)codes)[i] = code;
        }
    }
}

LOOP void widen(struct loop l, const void *codes, size_t width, uint64_t *restrict words)
{
    if (l.rows.listed == NULL) {
        for (size_t i = 0; i < l.rows.count; i++) {
            words[i] = code_at(codes, width, i) + l.base;
        }
        return;
    }
#pragma GCC unroll 4
    for (size_t i = 0; i < l.rows.count; i++) {
        words[i] = code_at(codes, width, l.rows.listed[i]) + l.base;
    }
}

/* Clears keep[i] for codes outside the range. The arithmetic wraps at the code width, so that a
 * vector holds as many codes as possible. */
LOOP void keep_within(struct loop l, const void *codes, size_t width, uint8_t *restrict keep)
{
    for (size_t i = 0; i < l.rows.count; i++) {
        uint64_t code = code_at(codes, width, i);
        if (width == 1) {
            keep[i] &= (uint8_t)(code + l.base) <= (uint8_t)l.span;
        } else if (width == 2) {
            keep[i] &= (uint16_t)(code + l.base) <= (uint16_t)l.span;
        } else if (width <= 4) {
            keep[i] &= (uint32_t)(code + l.base) <= (uint32_t)l.span;
        } else {
            keep[i] &= code + l.base <= l.span;
        }
    }
}

LOOP size_t list_members(struct loop l, const void *codes, size_t width, uint16_t *out)
{
    size_t kept = 0;
#pragma GCC unroll 4
    for (size_t i = 0; i < l.rows.count; i++) {
        size_t row = l.rows.listed != NULL ? l.rows.listed[i] : i;
        uint64_t bit = code_at(codes, width, row) + l.base;
        bit = bit < l.span ? bit : l.span;
        out[kept] = (uint16_t)row;
        kept += l.in[bit / 64] >> (bit % 64) & 1;
    }
    return kept;
}

LOOP size_t run_at_width(const struct flat_column *c, struct loop l, size_t width)
{
    void *codes = (uint8_t *)c->codes + l.rows.first * width;
    switch (l.kind) {
    case LOOP_NARROW:
        narrow(l, codes, width);
        break;
    case LOOP_WIDEN:
        widen(l, codes, width, l.out);
        break;
    case LOOP_KEEP:
        keep_within(l, codes, width, l.out);
        break;
    case LOOP_LIST:
        return list_members(l, codes, width, l.out);
    }
    return 0;
}

LOOP size_t choose_width(const struct flat_column *c, struct loop l)
{
    if (c->width <= 2) {
        return c->width == 1 ? run_at_width(c, l, 1) : run_at_width(c, l, 2);
    }
    if (c->width == 3) {
        return run_at_width(c, l, 3);
    }
    return c->width == 4 ? run_at_width(c, l, 4) : run_at_width(c, l, 8);
}

/* Compilers do not vectorize 3-byte loads, so adjacent codes are first widened to 4 bytes. */
LOOP void run_padded(const struct flat_column *c, struct loop l)
{
    typedef uint8_t lanes __attribute__((vector_size(16)));
    uint32_t padded[PADDED_ROWS];
    const uint8_t *codes = (const uint8_t *)c->codes + 3 * l.rows.first;
    for (size_t first = 0, end = l.rows.count; first < end; first += PADDED_ROWS) {
        l.rows.count = end - first < PADDED_ROWS ? end - first : PADDED_ROWS;
        for (size_t i = 0; i < l.rows.count; i += 4) {
            lanes v;
            memcpy(&v, codes + 3 * (first + i), sizeof v);
            v = __builtin_shufflevector(v, (lanes){0}, 0, 1, 2, 16, 3, 4, 5, 16, 6, 7, 8, 16, 9, 10,
                                        11, 16);
            memcpy(padded + i, &v, sizeof v);
        }
        if (l.kind == LOOP_WIDEN) {
            widen(l, padded, sizeof *padded, (uint64_t *)l.out + first);
        } else {
            keep_within(l, padded, sizeof *padded, (uint8_t *)l.out + first);
        }
    }
}

CPU_VECTORS static size_t run_wide_loop(const struct flat_column *c, const struct loop *l)
{
    if (c->width == 3 && l->rows.listed == NULL &&
        (l->kind == LOOP_WIDEN || l->kind == LOOP_KEEP)) {
        run_padded(c, *l);
        return 0;
    }
    return choose_width(c, *l);
}

static size_t run_loop(const struct flat_column *c, const struct loop *l)
{
    return cpu_uses_vectors() ? run_wide_loop(c, l) : choose_width(c, *l);
}

/* --- making a column --- */

/* Allocates the codes, 'more' aligned extra bytes, and a copy of the null flags at c->nulls.
 * Returns the extra bytes. */
static void *allocate(struct flat_column *c, size_t count, size_t more)
{
    size_t codes_size = ((count + 1) * c->width + 7) / 8 * 8;
    c->size = codes_size + more + (c->nulls != NULL ? count : 0);
    c->codes = mem_alloc(c->size);
    uint8_t *rest = (uint8_t *)c->codes + codes_size;
    if (c->nulls != NULL) {
        c->nulls = memcpy(rest + more, c->nulls, count);
    }
    return rest;
}

static void init_words(struct flat_column *c, const uint64_t *words, size_t count)
{
    struct whole_bounds b = column_loops()->bound_whole(0, words, count);
    uint64_t span = (uint64_t)b.greatest - (uint64_t)b.least;
    c->least = b.least;
    c->greatest = b.greatest;
    while (c->width < sizeof span && span >> (8 * c->width) != 0) {
        c->width += c->width < 4 ? 1 : 4;
    }
    (void)allocate(c, count, c->width == 3 ? OVERREAD_SIZE : 0);
    (void)run_loop(
        c, &(struct loop){
               .kind = LOOP_NARROW, .rows.count = count, .base = (uint64_t)b.least, .in = words});
}

struct dictionary {
    struct bytes texts[FLAT_ENTRIES_MAX];
    size_t count;
    size_t size;                 /* total bytes of 'texts' */
    uint16_t slots[ENTRY_SLOTS]; /* 1 + a position; 0: free */
};

/* Finds or adds a dictionary entry. Returns false if the text is new and does not fit. */
static bool find_entry(struct dictionary *d, struct bytes text, uint8_t *position)
{
    size_t at = hash64(text) % ENTRY_SLOTS;
    while (d->slots[at] != 0 && !bytes_equal(d->texts[d->slots[at] - 1], text)) {
        at = (at + 1) % ENTRY_SLOTS;
    }
    if (d->slots[at] == 0) {
        if (d->count == FLAT_ENTRIES_MAX || text.size > ENTRY_SIZE_MAX) {
            return false;
        }
        d->texts[d->count++] = text;
        d->size += text.size;
        d->slots[at] = (uint16_t)d->count;
    }
    *position = (uint8_t)(d->slots[at] - 1);
    return true;
}

/* Maps each row to its dictionary position. Results are cached by handle, because equal strings of
 * a block usually share a handle. */
static bool find_entries(struct dictionary *d, struct bytes heap, const uint64_t *handles,
                         size_t count, uint8_t *codes)
{
    uint64_t known[HANDLE_SLOTS];
    uint8_t positions[HANDLE_SLOTS] = {0};
    memset(known, 0xff, sizeof known);
    for (size_t i = 0; i < count; i++) {
        size_t slot = string_handle_slot(handles[i]);
        if (known[slot] != handles[i]) {
            known[slot] = handles[i];
            if (!find_entry(d, string_handle_text(heap, handles[i]), &positions[slot])) {
                return false;
            }
        }
        codes[i] = positions[slot];
    }
    return true;
}

static void init_dictionary(struct flat_column *c, const struct dictionary *d, const uint8_t *codes,
                            size_t count)
{
    uint64_t *entries = allocate(c, count, d->count * sizeof *entries + d->size);
    uint8_t *heap = (uint8_t *)(entries + d->count);
    memcpy(c->codes, codes, count);
    for (size_t i = 0, offset = 0; i < d->count; offset += d->texts[i++].size) {
        entries[i] = string_handle_of(offset, d->texts[i].size);
        memcpy(heap + offset, d->texts[i].data, d->texts[i].size);
    }
    c->entries = entries;
    c->entry_count = d->count;
    c->greatest = (int64_t)d->count - 1;
    c->heap = bytes_of(heap, d->size);
}

static void init_strings(struct flat_column *c, struct bytes from, const uint64_t *handles,
                         size_t count)
{
    size_t size = 0;
    for (size_t i = 0; i < count; i++) {
        size += string_handle_size(handles[i]);
    }
    CHECK(size <= UINT32_MAX);
    c->width = sizeof(uint32_t);
    uint8_t *heap = allocate(c, count, size);
    uint32_t *starts = c->codes;
    starts[0] = 0;
    for (size_t i = 0; i < count; i++) {
        struct bytes text = string_handle_text(from, handles[i]);
        memcpy(heap + starts[i], text.data, text.size);
        starts[i + 1] = starts[i] + (uint32_t)text.size;
    }
    c->heap = bytes_of(heap, size);
}

/* Lists the different handles, and gives each row a position among them. All empty strings are one. */
static size_t number_handles(const uint64_t *handles, size_t count, uint64_t *different,
                             uint16_t *codes)
{
    enum { SLOT_BITS = 14, SLOTS = 1 << SLOT_BITS };
    _Static_assert(SLOTS > 2 * LIMIT_BLOCK_ROWS_MAX, "most slots stay free");
    uint16_t slots[SLOTS] = {0}; /* 1 + a position; 0: free */
    size_t found = 0;
    for (size_t i = 0; i < count; i++) {
        uint64_t handle = string_handle_size(handles[i]) > 0 ? handles[i] : 0;
        size_t at = (size_t)(handle * UINT64_C(0x9e3779b97f4a7c15) >> (64 - SLOT_BITS));
        while (slots[at] != 0 && different[slots[at] - 1] != handle) {
            at = (at + 1) % SLOTS;
        }
        if (slots[at] == 0) {
            different[found++] = handle;
            slots[at] = (uint16_t)found;
        }
        codes[i] = (uint16_t)(slots[at] - 1);
    }
    return found;
}

static void init_coded_strings(struct flat_column *c, struct bytes from, const uint64_t *handles,
                               size_t count)
{
    CHECK(count <= LIMIT_BLOCK_ROWS_MAX);
    uint64_t different[LIMIT_BLOCK_ROWS_MAX];
    uint16_t codes[LIMIT_BLOCK_ROWS_MAX];
    size_t entry_count = number_handles(handles, count, different, codes);
    size_t size = 0;
    for (size_t i = 0; i < entry_count; i++) {
        size += string_handle_size(different[i]);
    }
    c->width = sizeof *codes;
    uint64_t *entries = allocate(c, count, entry_count * sizeof *entries + size);
    uint8_t *heap = (uint8_t *)(entries + entry_count);
    memcpy(c->codes, codes, count * sizeof *codes);
    struct bytes run = bytes_str(""); /* neighbours in 'from' are copied together */
    for (size_t i = 0, offset = 0; i < entry_count; i++) {
        struct bytes text = string_handle_text(from, different[i]);
        if (text.data != run.data + run.size) {
            memcpy(heap + offset - run.size, run.data, run.size);
            run = (struct bytes){text.data, 0};
        }
        entries[i] = string_handle_of(offset, text.size);
        run.size += text.size;
        offset += text.size;
    }
    memcpy(heap + size - run.size, run.data, run.size);
    c->entries = entries;
    c->entry_count = entry_count;
    c->greatest = (int64_t)entry_count - 1;
    c->heap = bytes_of(heap, size);
}

static void init_flat(struct flat_column *c, const struct rows *rows,
                      const struct rows_column *from, bool is_coded)
{
    CHECK(rows->count > 0);
    *c = (struct flat_column){.width = 1,
                              .nulls = from != NULL && from->any_null ? from->nulls : NULL};
    if (from == NULL || !value_is_long(from->type)) {
        init_words(c, from != NULL ? from->words : (const uint64_t *)rows->times, rows->count);
        return;
    }
    struct dictionary d = {0};
    uint8_t *codes = mem_alloc(rows->count);
    c->has_strings = true;
    if (find_entries(&d, buf_bytes(&rows->heap), from->words, rows->count, codes)) {
        init_dictionary(c, &d, codes, rows->count);
    } else {
        (is_coded ? init_coded_strings : init_strings)(c, buf_bytes(&rows->heap), from->words,
                                                       rows->count);
    }
    mem_free(codes);
}

void flat_column_init(struct flat_column *c, const struct rows *rows,
                      const struct rows_column *from)
{
    init_flat(c, rows, from, false);
}

void flat_column_init_coded(struct flat_column *c, const struct rows *rows,
                            const struct rows_column *from)
{
    init_flat(c, rows, from, true);
}

void flat_column_deinit(struct flat_column *c)
{
    mem_free(c->codes);
    *c = (struct flat_column){0};
}

static const void *rebase(const struct flat_column *c, const void *array, const uint8_t *to)
{
    return array != NULL ? to + ((const uint8_t *)array - (const uint8_t *)c->codes) : NULL;
}

struct flat_column flat_column_copy(const struct flat_column *c, void *to)
{
    struct flat_column copy = *c;
    copy.codes = memcpy(to, c->codes, c->size);
    copy.nulls = rebase(c, c->nulls, to);
    copy.entries = rebase(c, c->entries, to);
    copy.heap.data = rebase(c, c->heap.data, to);
    return copy;
}

/* --- reading --- */

void flat_column_prefetch(const struct flat_column *c, struct flat_rows wanted)
{
    const uint8_t *codes = c->codes;
    if (wanted.listed != NULL) {
        for (size_t i = 0; i < wanted.count && flat_rows_at(wanted, i) * c->width < c->size; i++) {
            __builtin_prefetch(codes + flat_rows_at(wanted, i) * c->width);
        }
        return;
    }
    size_t end = (wanted.first + wanted.count) * c->width;
    for (size_t at = wanted.first * c->width; at < end && at < c->size; at += CACHE_LINE_SIZE) {
        __builtin_prefetch(codes + at);
    }
}

int64_t flat_column_word(const struct flat_column *c, size_t row)
{
    return (int64_t)((c->width > 0 ? code_at(c->codes, c->width, row) : row) + (uint64_t)c->least);
}

struct bytes flat_column_text(const struct flat_column *c, size_t row)
{
    if (c->entry_count > 0) {
        return string_handle_text(c->heap, c->entries[code_at(c->codes, c->width, row)]);
    }
    const uint32_t *starts = c->codes;
    return bytes_of(c->heap.data + starts[row], starts[row + 1] - starts[row]);
}

void flat_column_words(const struct flat_column *c, struct flat_rows wanted, uint64_t *words)
{
    if (c->width == 0) {
        uint64_t least = (uint64_t)c->least;
        for (size_t i = 0; i < wanted.count; i++) {
            words[i] = least + flat_rows_at(wanted, i);
        }
        return;
    }
    struct loop l = {.kind = LOOP_WIDEN, .rows = wanted, .base = (uint64_t)c->least};
    l.out = words;
    (void)run_loop(c, &l);
}

bool flat_column_nulls(const struct flat_column *c, struct flat_rows wanted,
                       uint8_t *restrict nulls)
{
    const uint8_t *flags = c->nulls;
    for (size_t i = 0; flags != NULL && i < wanted.count; i++) {
        nulls[i] = flags[flat_rows_at(wanted, i)];
    }
    return flags != NULL && memchr(nulls, 1, wanted.count) != NULL;
}

/* Copies the strings from the column's heap to 'heap', and updates the handles. */
static void copy_strings(const struct flat_column *c, uint64_t *handles, size_t count,
                         struct buf *heap)
{
    size_t size = 0;
    for (size_t i = 0; i < count; i++) {
        struct bytes text = string_handle_text(c->heap, handles[i]);
        __builtin_prefetch(text.data);
        size += text.size;
    }
    if (size == 0) {
        memset(handles, 0, count * sizeof *handles);
        return;
    }
    size_t offset = heap->size;
    (void)buf_extend(heap, size);
    for (size_t i = 0; i < count; i++) {
        struct bytes text = string_handle_text(c->heap, handles[i]);
        memcpy(heap->data + offset, text.data, text.size);
        handles[i] = string_handle_of(offset, text.size);
        offset += text.size;
    }
}

static void read_entries(const struct flat_column *c, struct flat_rows wanted, bool shares_strings,
                         struct buf *heap, uint64_t *restrict handles)
{
    CHECK(c->width == 1);
    const uint8_t *codes = c->codes;
    bool is_shared = shares_strings && wanted.count >= c->entry_count;
    uint64_t shift = is_shared ? string_handle_of(heap->size, 0) : 0;
#pragma GCC unroll 4
    for (size_t i = 0; i < wanted.count; i++) {
        handles[i] = c->entries[codes[flat_rows_at(wanted, i)]] + shift;
    }
    if (is_shared) {
        buf_put_bytes(heap, c->heap);
    } else {
        copy_strings(c, handles, wanted.count, heap);
    }
}

static void read_strings(const struct flat_column *c, struct flat_rows wanted, struct buf *heap,
                         uint64_t *restrict handles)
{
    const uint32_t *starts = c->codes;
    size_t first = starts[wanted.first];
    size_t shift = wanted.listed == NULL ? heap->size - first : 0;
    for (size_t i = 0; i < wanted.count; i++) {
        size_t row = flat_rows_at(wanted, i);
        handles[i] = string_handle_of(starts[row] + shift, starts[row + 1] - starts[row]);
    }
    if (wanted.listed == NULL) {
        buf_put(heap, c->heap.data + first, starts[wanted.first + wanted.count] - first);
    } else {
        copy_strings(c, handles, wanted.count, heap);
    }
}

void flat_column_read(const struct flat_column *c, struct flat_rows wanted, bool shares_strings,
                      struct rows *rows, struct rows_column *to)
{
    CHECK(rows->count + wanted.count <= rows->capacity);
    uint64_t *words = to->words + rows->count;
    uint8_t *nulls = to->nulls + rows->count;
    if (c->entry_count > 0) {
        read_entries(c, wanted, shares_strings, &rows->heap, words);
    } else if (c->has_strings) {
        read_strings(c, wanted, &rows->heap, words);
    } else {
        flat_column_words(c, wanted, words);
    }
    const uint8_t *flags = c->nulls;
    if (flags == NULL) {
        memset(nulls, 0, wanted.count);
        return;
    }
    for (size_t i = 0; i < wanted.count; i++) {
        nulls[i] = flags[flat_rows_at(wanted, i)];
        words[i] &= (uint64_t)nulls[i] - 1;
    }
    to->any_null |= memchr(nulls, 1, wanted.count) != NULL;
}

/* --- filters --- */

void flat_column_keep_range(const struct flat_column *c, struct flat_rows tested, int64_t low,
                            int64_t high, uint8_t *keep)
{
    CHECK(tested.listed == NULL);
    low = low > c->least ? low : c->least;
    high = high < c->greatest ? high : c->greatest;
    if (low > high) {
        memset(keep, 0, tested.count);
    } else if (low > c->least || high < c->greatest) {
        (void)run_loop(c, &(struct loop){LOOP_KEEP, tested, (uint64_t)c->least - (uint64_t)low,
                                         (uint64_t)high - (uint64_t)low, NULL, keep});
    }
}

void flat_column_drop_range(const struct flat_column *c, struct flat_rows tested, int64_t low,
                            int64_t high, uint8_t *keep)
{
    CHECK(tested.listed == NULL);
    low = low > c->least ? low : c->least;
    high = high < c->greatest ? high : c->greatest;
    if (low == c->least && high == c->greatest) {
        memset(keep, 0, tested.count);
    } else if (low <= high) { /* the other codes are a range that wraps around */
        (void)run_loop(c, &(struct loop){LOOP_KEEP, tested, (uint64_t)c->least - (uint64_t)high - 1,
                                         (uint64_t)low - (uint64_t)high - 2, NULL, keep});
    }
}

void flat_column_keep_nulls(const struct flat_column *c, struct flat_rows tested, bool wants_null,
                            uint8_t *restrict keep)
{
    CHECK(tested.listed == NULL);
    const uint8_t *nulls = c->nulls;
    uint8_t unwanted = wants_null ? 0 : 1;
    if (nulls == NULL && wants_null) {
        memset(keep, 0, tested.count);
    }
    for (size_t i = 0; nulls != NULL && i < tested.count; i++) {
        keep[i] &= nulls[tested.first + i] ^ unwanted;
    }
}

/* Whether the entries that pass, or those that fail, are the neighbours from *low to *high. */
static bool are_neighbours(const uint8_t *passes, size_t count, bool passing, int64_t *low,
                           int64_t *high)
{
    const uint8_t *end = passes + count;
    const uint8_t *first = memchr(passes, passing, count);
    first = first != NULL ? first : end;
    const uint8_t *after = memchr(first, !passing, (size_t)(end - first));
    after = after != NULL ? after : end;
    *low = first - passes;
    *high = after - passes - 1;
    return memchr(after, passing, (size_t)(end - after)) == NULL;
}

void flat_column_keep_entries(const struct flat_column *c, struct flat_rows tested,
                              const uint8_t *passes, uint8_t *keep)
{
    CHECK(tested.listed == NULL);
    int64_t low = 0;
    int64_t high = 0;
    if (are_neighbours(passes, c->entry_count, true, &low, &high)) {
        flat_column_keep_range(c, tested, low, high, keep);
        return;
    }
    if (are_neighbours(passes, c->entry_count, false, &low, &high)) {
        flat_column_drop_range(c, tested, low, high, keep);
        return;
    }
    const void *codes = c->codes;
    size_t width = c->width == 1 ? 1 : 2;
#pragma GCC unroll 4
    for (size_t i = 0; i < tested.count; i++) {
        keep[i] &= passes[code_at(codes, width, tested.first + i)];
    }
}

size_t flat_column_list_members(const struct flat_column *c, struct flat_rows tested,
                                const struct word_set *set, uint16_t *out)
{
    CHECK(!c->has_strings);
    uint64_t span = (uint64_t)c->greatest - (uint64_t)c->least;
    if ((uint64_t)c->least - set->first >= set->count && set->first - (uint64_t)c->least > span) {
        return 0; /* neither range starts within the other */
    }
    struct loop l = {LOOP_LIST,  tested,    (uint64_t)c->least - set->first,
                     set->count, set->bits, NULL};
    l.out = out;
    return run_loop(c, &l);
}
