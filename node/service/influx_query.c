/* SPDX-License-Identifier: Apache-2.0 */
#include "node/service/influx_query.h"

static bool is_blank(uint8_t c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static bool is_plain(uint8_t c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

static struct bytes take(struct bytes *text, size_t size)
{
    struct bytes taken = bytes_of(text->data, size);
    *text = bytes_of(text->data + size, text->size - size);
    return taken;
}

static void skip_blanks(struct bytes *text)
{
    while (text->size > 0 && is_blank(text->data[0])) {
        (void)take(text, 1);
    }
}

static struct bytes take_plain(struct bytes *text)
{
    size_t size = 0;
    while (size < text->size && is_plain(text->data[size])) {
        size++;
    }
    struct bytes plain = take(text, size);
    skip_blanks(text);
    return plain;
}

/* 'word' in capitals. */
static bool take_word(struct bytes *text, const char *word)
{
    struct bytes rest = *text;
    struct bytes got = take_plain(&rest);
    if (got.size != strlen(word)) {
        return false;
    }
    for (size_t i = 0; i < got.size; i++) {
        uint8_t c = got.data[i];
        if ((c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c) != word[i]) {
            return false;
        }
    }
    *text = rest;
    return true;
}

/* Names with escapes are none of ours: their backslash is refused as a name's letter. */
static struct bytes take_name(struct bytes *text)
{
    if (text->size == 0 || text->data[0] != '"') {
        return take_plain(text);
    }
    (void)take(text, 1);
    const uint8_t *quote = text->size == 0 ? NULL : memchr(text->data, '"', text->size);
    if (quote == NULL) {
        return (struct bytes){0};
    }
    struct bytes name = take(text, (size_t)(quote - text->data));
    (void)take(text, 1);
    skip_blanks(text);
    return name;
}

static bool is_end(struct bytes text)
{
    while (text.size > 0 && (text.data[0] == ';' || is_blank(text.data[0]))) {
        (void)take(&text, 1);
    }
    return text.size == 0;
}

enum err_code influx_query_read(struct bytes text, struct influx_query *out, struct err *e)
{
    *out = (struct influx_query){.statement = INFLUX_SHOW_DATABASES};
    skip_blanks(&text);
    if (take_word(&text, "SHOW")) {
        if (take_word(&text, "DATABASES") && is_end(text)) {
            return ERR_OK;
        }
    } else if (take_word(&text, "CREATE") && take_word(&text, "DATABASE")) {
        out->statement = INFLUX_CREATE_DATABASE;
        out->database = take_name(&text);
        if (out->database.size > 0 && (take_word(&text, "WITH") || is_end(text))) {
            return ERR_OK;
        }
    }
    return err_set(e, ERR_INVALID,
                   "only CREATE DATABASE and SHOW DATABASES are answered here: rows are read over "
                   "gRPC");
}
