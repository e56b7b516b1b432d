/* SPDX-License-Identifier: Apache-2.0 */
/* Copies JSON token by token, and sorts the members of an object when it ends. Only a comma or a
 * colon grows, by one blank, so the output has at most twice the size of the input. */
#include "sql/types/plain_jsonb.h"

#include "base/short_copy.h"
#include "base/text/json_scalars.h"

enum { PLAIN_DEPTH_MAX = 8, PLAIN_MEMBERS_MAX = 64, PLAIN_NUMBER_SIZE_MAX = 32 };

struct plain_copy {
    const uint8_t *at;
    const uint8_t *end;
    uint8_t *out;
    uint8_t *spare; /* as large as the output */
};

struct plain_member {
    struct bytes text; /* the key and the value, in the output */
    size_t key_size;
};

static bool copy_plain_value(struct plain_copy *c, size_t depth);

/* Skips blanks, and returns the next byte. Returns 0 at the end. */
static inline uint8_t peek_plain(struct plain_copy *c)
{
    while (c->at < c->end && json_is_blank(*c->at)) {
        c->at++;
    }
    return c->at < c->end ? *c->at : 0;
}

static inline bool copy_plain_mark(struct plain_copy *c, uint8_t mark)
{
    if (peek_plain(c) != mark) {
        return false;
    }
    *c->out++ = *c->at++;
    if (mark == ',' || mark == ':') {
        *c->out++ = ' ';
    }
    return true;
}

static inline bool copy_plain_token(struct plain_copy *c, const uint8_t *end)
{
    c->out = short_copy(c->out, bytes_of(c->at, (size_t)(end - c->at)));
    c->at = end;
    return true;
}

static inline bool copy_plain_string(struct plain_copy *c)
{
    const uint8_t *end = json_find_special(c->at + 1, c->end);
    return json_skip_byte(&end, c->end, '"') && copy_plain_token(c, end);
}

static bool copy_plain_word(struct plain_copy *c)
{
    struct bytes rest = bytes_of(c->at, (size_t)(c->end - c->at));
    return (bytes_take_prefix(&rest, "true") || bytes_take_prefix(&rest, "false") ||
            bytes_take_prefix(&rest, "null")) &&
           copy_plain_token(c, rest.data);
}

static bool copy_plain_number(struct plain_copy *c)
{
    const uint8_t *end = c->at;
    bool is_whole = false;
    if (!json_skip_number(&end, c->end, &is_whole) || end - c->at > PLAIN_NUMBER_SIZE_MAX) {
        return false;
    }
    bool is_minus_zero = *c->at == '-';
    for (const uint8_t *p = c->at; p < end && (is_minus_zero || !is_whole); p++) {
        if (*p == 'e' || *p == 'E') {
            return false;
        }
        is_minus_zero &= *p < '1';
    }
    return !is_minus_zero && copy_plain_token(c, end);
}

static bool copy_plain_items(struct plain_copy *c, size_t depth)
{
    do {
        if (!copy_plain_value(c, depth)) {
            return false;
        }
    } while (copy_plain_mark(c, ','));
    return copy_plain_mark(c, ']');
}

/* Inserts a member into the sorted list, and returns its position. SIZE_MAX: its key is there. */
static size_t insert_plain_member(struct plain_member *members, size_t count, struct plain_member m)
{
    for (; count > 0 && members[count - 1].key_size >= m.key_size; count--) {
        const struct plain_member *before = &members[count - 1];
        int order =
            before->key_size > m.key_size ? 1 : memcmp(before->text.data, m.text.data, m.key_size);
        if (order == 0) {
            return SIZE_MAX;
        }
        if (order < 0) {
            break;
        }
        members[count] = *before;
    }
    members[count] = m;
    return count;
}

static bool copy_plain_members(struct plain_copy *c, size_t depth)
{
    struct plain_member members[PLAIN_MEMBERS_MAX];
    uint8_t *first = c->out;
    size_t count = 0;
    bool is_in_order = true;
    do {
        const uint8_t *key = c->out;
        if (count == PLAIN_MEMBERS_MAX || peek_plain(c) != '"' || !copy_plain_string(c)) {
            return false;
        }
        size_t key_size = (size_t)(c->out - key);
        if (!copy_plain_mark(c, ':') || !copy_plain_value(c, depth)) {
            return false;
        }
        size_t at = insert_plain_member(
            members, count, (struct plain_member){bytes_of(key, (size_t)(c->out - key)), key_size});
        if (at == SIZE_MAX) {
            return false;
        }
        is_in_order &= at == count++;
    } while (copy_plain_mark(c, ','));
    if (!is_in_order) {
        uint8_t *to = short_copy(c->spare, members[0].text);
        for (size_t i = 1; i < count; i++) {
            to = short_copy(short_copy(to, bytes_of(", ", 2)), members[i].text);
        }
        memcpy(first, c->spare, (size_t)(c->out - first));
    }
    return copy_plain_mark(c, '}');
}

static bool copy_plain_value(struct plain_copy *c, size_t depth)
{
    uint8_t first = peek_plain(c);
    if (first == '"') {
        return copy_plain_string(c);
    }
    if (first == '-' || ascii_is_digit(first)) {
        return copy_plain_number(c);
    }
    if (depth < PLAIN_DEPTH_MAX && copy_plain_mark(c, '{')) {
        return copy_plain_mark(c, '}') || copy_plain_members(c, depth + 1);
    }
    if (depth < PLAIN_DEPTH_MAX && copy_plain_mark(c, '[')) {
        return copy_plain_mark(c, ']') || copy_plain_items(c, depth + 1);
    }
    return copy_plain_word(c);
}

size_t plain_jsonb_normalize(struct bytes text, uint8_t out[PLAIN_JSONB_SIZE_MAX])
{
    if (text.size == 0 || text.size > PLAIN_JSONB_SIZE_MAX / 2) {
        return 0;
    }
    uint8_t spare[PLAIN_JSONB_SIZE_MAX];
    struct plain_copy c = {.at = text.data, .end = text.data + text.size, .spare = spare};
    c.out = out;
    bool is_plain = copy_plain_value(&c, 0) && peek_plain(&c) == 0 && c.at == c.end;
    return is_plain ? (size_t)(c.out - out) : 0;
}
