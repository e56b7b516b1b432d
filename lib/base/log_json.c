/* SPDX-License-Identifier: Apache-2.0 */
/* Splits the key=value pairs of a log line, and writes them as JSON into a fixed buffer. */
#include "base/log_json.h"

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/text/ascii.h"
#include "base/text/digits.h"
#include "base/text/json_text.h"

static const char end[] = "}\n";
static const char end_cut[] = ",\"cut\":true}\n";

enum { KEY_SIZE_MAX = 32, DIGITS_EXACT = 15, ROOM = LOG_LINE_SIZE_MAX - (int)sizeof end_cut };

struct out {
    char *text;
    size_t size; /* at most ROOM until the end is written */
    bool cut;
};

/* --- parsing key=value pairs --- */

static bool is_key_character(char c)
{
    return ascii_is_lower(c) || ascii_is_digit(c) || c == '-' || c == '_';
}

/* Returns the length of the key if 'text' starts with "key=", otherwise 0. */
static size_t key_size(const char *text)
{
    size_t size = 0;
    while (size < KEY_SIZE_MAX && is_key_character(text[size])) {
        size++;
    }
    return text[size] == '=' ? size : 0;
}

/* Whether a value can end here, because the line ends or another pair follows. */
static bool is_between_pairs(const char *text)
{
    return text[0] == '\0' || (text[0] == ' ' && key_size(text + 1) > 0);
}

static size_t quoted_size(const char *text)
{
    size_t size = 0;
    while (text[size] != '\0' && (text[size] != '"' || !is_between_pairs(text + size + 1))) {
        size++;
    }
    return size;
}

static size_t bare_size(const char *text)
{
    size_t size = 0;
    while (!is_between_pairs(text + size)) {
        size++;
    }
    return size;
}

static bool is_number(const char *text, size_t size)
{
    uint64_t number = 0;
    return size <= DIGITS_EXACT && digits_read(bytes_of(text, size), UINT64_MAX, &number) &&
           (size == 1 || text[0] != '0');
}

/* --- JSON --- */

static bool put(struct out *o, const char *text, size_t size, size_t spare)
{
    if (o->cut || size + spare > ROOM - o->size) {
        o->cut = true;
        return false;
    }
    memcpy(o->text + o->size, text, size);
    o->size += size;
    return true;
}

static void put_string(struct out *o, const char *text, size_t size)
{
    if (!put(o, "\"", 1, 1)) {
        return;
    }
    char room[JSON_ESCAPE_SIZE];
    for (struct bytes rest = bytes_of(text, size); rest.size > 0 && !o->cut;) {
        struct bytes piece = json_text_escape(&rest, JSON_ESCAPES_LOG, room);
        (void)put(o, (const char *)piece.data, piece.size, 1);
    }
    o->text[o->size++] = '"'; /* each put() reserved a byte for this quote */
    CHECK(o->size <= ROOM);
}

static void put_member(struct out *o, const char *key, size_t key_length, const char *value,
                       size_t size, bool number)
{
    char name[KEY_SIZE_MAX + sizeof ",\"\":"];
    int length =
        snprintf(name, sizeof name, "%s\"%.*s\":", o->size > 1 ? "," : "", (int)key_length, key);
    CHECK(length > 0 && (size_t)length < sizeof name);
    size_t least = number ? size : 2; /* a string can be truncated, but a number cannot */
    if (!put(o, name, (size_t)length, least)) {
        return;
    }
    if (number) {
        (void)put(o, value, size, 0);
    } else {
        put_string(o, value, size);
    }
}

static void put_word(struct out *o, const char *key, const char *value)
{
    put_member(o, key, strlen(key), value, strlen(value), false);
}

/* Text that is not a key=value pair becomes a member named "text". */
static void put_pairs(struct out *o, const char *at)
{
    while (*at != '\0' && !o->cut) {
        size_t key = key_size(at);
        const char *value = key == 0 ? at : at + key + 1;
        bool quoted = key > 0 && value[0] == '"';
        value += quoted ? 1 : 0;
        size_t size = quoted ? quoted_size(value) : bare_size(value);
        put_member(o, key == 0 ? "text" : at, key == 0 ? 4 : key, value, size,
                   !quoted && is_number(value, size));
        at = value + size;
        at += quoted && *at == '"' ? 1 : 0;
        at += *at == ' ' ? 1 : 0;
    }
}

void log_json_write(const struct log_json *line, char dst[LOG_LINE_SIZE_MAX + 1])
{
    struct out o = {.text = dst};
    (void)put(&o, "{", 1, 0);
    put_word(&o, "time", line->time);
    put_word(&o, "level", line->level);
    if (line->node[0] != '\0') {
        put_word(&o, "node", line->node);
    }
    put_word(&o, "room", line->room);
    put_word(&o, "verb", line->verb);
    put_pairs(&o, line->pairs);
    bool cut = o.cut || line->cut;
    (void)snprintf(dst + o.size, LOG_LINE_SIZE_MAX + 1 - o.size, "%s", cut ? end_cut : end);
}
