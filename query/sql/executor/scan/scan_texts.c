/* SPDX-License-Identifier: Apache-2.0 */
/* Turns the string handles of a scan into values. Equal short texts get one address while there are
 * few different ones, so that later operators can compare addresses (executor/repeats.h). */
#include "base/fast_path.h"
#include "base/hash.h"
#include "sql/executor/repeats.h"
#include "sql/executor/scan/scans.h"
#include "tsdb/codec/string_handle.h"

enum {
    SHORT_SIZE_MAX = 64,
    HANDLE_SLOT_BITS = 12,
    TEXT_SLOTS = 512,
    TEXTS_MAX = 200,
    SAMPLE_ROWS = 32, /* if nearly all of the first rows differ, no more are compared */
    SAMPLE_TEXTS_MAX = 30,
    SPARSE_ENTRIES = 4, /* with more entries for each row, the processor cannot predict the reads */
};

struct known_texts {
    /* A cache by string handle. Within a block, equal texts mostly have the same handle. */
    uint8_t text_of_handle[1 << HANDLE_SLOT_BITS];
    uint64_t handles[TEXTS_MAX]; /* the last handle of each text */
    uint8_t slots[TEXT_SLOTS];   /* 1 + a position among the texts; 0: free */
    struct bytes *texts;
    size_t count;
};

/* The position of the text, which is added if it is new. */
static size_t find_text(struct known_texts *k, struct bytes text)
{
    size_t at = hash64(text) % TEXT_SLOTS;
    for (; k->slots[at] != 0; at = (at + 1) % TEXT_SLOTS) {
        if (bytes_equal(k->texts[k->slots[at] - 1], text)) {
            return k->slots[at] - 1U;
        }
    }
    k->texts[k->count++] = text;
    k->slots[at] = (uint8_t)k->count;
    return k->count - 1;
}

/* Converts handles to values, giving equal texts one address. Stops at a long text or at too many
 * distinct texts. Returns the number of rows converted. */
static size_t share_texts(struct sql_arena *a, struct bytes heap, const uint64_t *handles,
                          size_t count, union sql_value *values)
{
    struct known_texts k = {.texts = sql_take(a, TEXTS_MAX * sizeof *k.texts)};
    k.handles[0] = UINT64_MAX;
    for (size_t row = 0; row < count; row++) {
        size_t slot = handles[row] * 0x9e3779b97f4a7c15U >> (64 - HANDLE_SLOT_BITS);
        size_t position = k.text_of_handle[slot];
        if (k.handles[position] != handles[row]) {
            if (string_handle_size(handles[row]) > SHORT_SIZE_MAX || k.count == TEXTS_MAX ||
                (k.count == SAMPLE_TEXTS_MAX && row < SAMPLE_ROWS)) {
                return row;
            }
            position = find_text(&k, string_handle_text(heap, handles[row]));
            k.handles[position] = handles[row];
            k.text_of_handle[slot] = (uint8_t)position;
        }
        values[row].text = &k.texts[position];
    }
    return count;
}

const union sql_value *sql_scan_texts(struct sql_arena *a, struct bytes heap,
                                      const uint64_t *handles, size_t count)
{
    union sql_value *values = sql_take(a, count * sizeof *values);
    size_t first = count >= SQL_REPEATS_ROWS_MIN && fast_path_take(FAST_PATH_SHARED_TEXTS)
                       ? share_texts(a, heap, handles, count, values)
                       : 0;
    struct bytes *texts = sql_take(a, (count - first) * sizeof *texts);
    for (size_t row = first; row < count; row++) {
        texts[row - first] = string_handle_text(heap, handles[row]);
        values[row].text = &texts[row - first];
    }
    return values;
}

const union sql_value *sql_scan_coded_texts(struct sql_arena *a, const struct batch_dictionary *d,
                                            const uint64_t *codes, size_t count)
{
    union sql_value *values = sql_take(a, count * sizeof *values);
    const struct batch_dictionary own = *d;
    bool shares = count >= SQL_REPEATS_ROWS_MIN && fast_path_take(FAST_PATH_SHARED_TEXTS);
    struct bytes *texts = sql_take(a, (shares ? own.count : count) * sizeof *texts);
    if (!shares || own.count > count) {
        for (size_t row = 0; row < count; row++) {
            struct bytes *text = &texts[shares ? codes[row] : row];
            *text = string_handle_text(own.heap, own.handles[codes[row]]);
            values[row].text = text;
            if (count < own.count / SPARSE_ENTRIES) {
                __builtin_prefetch(text->data);
                __builtin_prefetch(text->data + text->size);
            }
        }
        return values;
    }
    for (size_t i = 0; i < own.count; i++) {
        texts[i] = string_handle_text(own.heap, own.handles[i]);
    }
#pragma GCC unroll 4
    for (size_t row = 0; row < count; row++) {
        values[row].text = &texts[codes[row]];
    }
    return values;
}
