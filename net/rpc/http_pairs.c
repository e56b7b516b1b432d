/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes URL-encoded names and values, and looks them up. */
#include "rpc/http_pairs.h"

#include <string.h>

#include "base/check.h"
#include "base/mem.h"

enum { ESCAPE_SIZE = 3 };

size_t http_pairs_count(const struct http_pairs *pairs, const char *name, const char **value)
{
    size_t found = 0;
    const char *p = pairs->first;
    for (size_t i = 0; i < pairs->count; i++) {
        const char *v = p + strlen(p) + 1;
        if (strcmp(p, name) == 0 && found++ == 0) {
            *value = v;
        }
        p = v + strlen(v) + 1;
    }
    return found;
}

const char *http_pairs_find(const struct http_pairs *pairs, const char *name)
{
    const char *value = NULL;
    (void)http_pairs_count(pairs, name, &value);
    return value;
}

/* Percent-decodes 'text' to *dst and adds a NUL. A '+' becomes 'plus'. */
static bool decode(struct bytes text, uint8_t plus, char **dst)
{
    char *out = *dst;
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        if (c == '+') {
            c = plus;
        } else if (c == '%') {
            int high = text.size - i < ESCAPE_SIZE ? -1 : bytes_hex_digit(text.data[i + 1]);
            int low = high < 0 ? -1 : bytes_hex_digit(text.data[i + 2]);
            c = low < 0 ? 0 : (uint8_t)(high * 16 + low);
            i += ESCAPE_SIZE - 1;
        }
        if (c == 0) {
            return false;
        }
        *out++ = (char)c;
    }
    *out++ = '\0';
    *dst = out;
    return true;
}

/* Returns the text before the first 'separator', and advances *text past the separator. */
static struct bytes cut(struct bytes *text, char separator)
{
    const uint8_t *at = text->size == 0 ? NULL : memchr(text->data, separator, text->size);
    size_t size = at == NULL ? text->size : (size_t)(at - text->data);
    struct bytes head = bytes_of(text->data, size);
    size_t used = at == NULL ? size : size + 1;
    *text = bytes_of(text->data + used, text->size - used);
    return head;
}

bool http_pairs_decode(struct bytes text, char *dst, struct http_pairs *out, size_t *written)
{
    char *end = dst;
    *out = (struct http_pairs){.first = dst};
    for (struct bytes rest = text; rest.size > 0;) {
        struct bytes value = cut(&rest, '&');
        if (value.size == 0) {
            continue;
        }
        struct bytes name = cut(&value, '=');
        if (!decode(name, ' ', &end) || !decode(value, ' ', &end)) {
            return false;
        }
        out->count++;
    }
    *written = (size_t)(end - dst);
    CHECK(*written <= http_pairs_room(text.size));
    return true;
}

char *http_pairs_unescape(struct bytes text)
{
    char *plain = mem_alloc(text.size + 1);
    char *end = plain;
    if (!decode(text, '+', &end)) {
        mem_free(plain);
        return NULL;
    }
    return plain;
}
