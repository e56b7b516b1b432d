/* SPDX-License-Identifier: Apache-2.0 */
/* Skips strings a word at a time, and arrays and objects by counting their brackets. */
#include "sql/types/jsonb_members.h"

#include "base/work_meter.h"

enum { SEPARATOR_SIZE = 2 }; /* a comma or a colon, and its blank */

/* The lowest bit of the result lies in the first byte of 'word' that equals 'byte'. */
static inline uint64_t marks_of(uint64_t word, uint8_t byte)
{
    static const uint64_t ones = UINT64_C(0x0101010101010101);
    word ^= ones * byte;
    return (word - ones) & ~word & ones << 7;
}

/* The 8 bytes from 'at' on, with zeros after the end of the text. */
static inline uint64_t word_from(struct bytes text, size_t at)
{
    if (at + sizeof(uint64_t) <= text.size) {
        return bytes_get_u64(text.data + at);
    }
    if (text.size >= sizeof(uint64_t)) {
        size_t last = text.size - sizeof(uint64_t);
        return bytes_get_u64(text.data + last) >> 8 * (at - last);
    }
    uint64_t word = 0;
    for (size_t i = text.size; i-- > at;) {
        word = word << 8 | text.data[i];
    }
    return word;
}

/* These return the offset after the value that starts at 'at', or 0 if it has no end. */
__attribute__((always_inline)) static inline size_t end_of_string(struct bytes text, size_t at)
{
    for (at++; at < text.size;) {
        uint64_t word = word_from(text, at);
        uint64_t marks = marks_of(word, '"') | marks_of(word, '\\');
        if (marks == 0) {
            at += sizeof word;
            continue;
        }
        at += (size_t)__builtin_ctzll(marks) / 8;
        if (text.data[at] == '"') {
            return at + 1;
        }
        at += 2; /* the backslash, and what it escapes */
    }
    return 0;
}

static inline bool is_opening(uint8_t byte)
{
    return byte == '[' || byte == '{';
}

static size_t end_of_container(struct bytes text, size_t at)
{
    for (size_t depth = 0; at > 0 && at < text.size;) {
        uint8_t byte = text.data[at];
        at = byte == '"' ? end_of_string(text, at) : at + 1;
        depth += is_opening(byte) ? 1 : 0;
        if ((byte == ']' || byte == '}') && --depth == 0) {
            return at;
        }
    }
    return 0;
}

static inline size_t end_of_member(struct bytes text, size_t at)
{
    if (at + 1 >= text.size) {
        return 0;
    }
    if (text.data[at] == '"') {
        return end_of_string(text, at);
    }
    if (is_opening(text.data[at])) {
        return end_of_container(text, at);
    }
    do {
        at++;
    } while (at + 1 < text.size && text.data[at] != ',');
    return at;
}

__attribute__((always_inline)) static inline bool step_to_member(struct json_members *m)
{
    const struct bytes text = m->text;
    size_t at = m->at > 0 ? m->at + SEPARATOR_SIZE : 1;
    if (at + 1 >= text.size || !is_opening(text.data[0])) {
        return false;
    }
    if (text.data[0] == '{') {
        size_t key_end = end_of_string(text, at);
        if (key_end == 0) {
            return false;
        }
        m->key = bytes_of(text.data + at, key_end - at);
        at = key_end + SEPARATOR_SIZE;
    }
    size_t end = end_of_member(text, at);
    if (end == 0) {
        return false;
    }
    work_meter_charge(end - m->at);
    m->value = bytes_of(text.data + at, end - at);
    m->at = end;
    return true;
}

bool sql_jsonb_next(struct json_members *m)
{
    return step_to_member(m);
}

bool sql_jsonb_is_plain(struct bytes text)
{
    size_t i = 0;
    while (i < text.size && text.data[i] >= ' ' && text.data[i] != '"' && text.data[i] != '\\') {
        i++;
    }
    return i == text.size;
}

struct bytes sql_jsonb_field(struct bytes value, struct bytes key)
{
    for (struct json_members m = {.text = value}; step_to_member(&m) && m.key.size > 0;) {
        if (m.key.size == key.size + 2 && bytes_equal(bytes_of(m.key.data + 1, key.size), key)) {
            return m.value;
        }
    }
    return bytes_str("");
}

struct bytes sql_jsonb_item(struct bytes value, size_t index)
{
    for (struct json_members m = {.text = value}; step_to_member(&m) && m.key.size == 0; index--) {
        if (index == 0) {
            return m.value;
        }
    }
    return bytes_str("");
}
