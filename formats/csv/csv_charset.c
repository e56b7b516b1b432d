/* SPDX-License-Identifier: Apache-2.0 */
/* The only caller of iconv. A struct csv_charset is its descriptor. */
#include "csv/csv_charset.h"

#include <errno.h>
#include <iconv.h>
#include <strings.h>

enum { SPACE_MIN = 64 }; /* holds any one character */

bool csv_charset_is_utf8(const char *name)
{
    return strcasecmp(name, "utf-8") == 0 || strcasecmp(name, "utf8") == 0;
}

enum err_code csv_charset_check(const char *name, struct err *e)
{
    struct csv_charset *c = NULL;
    enum err_code code = csv_charset_open(name, "UTF-8", &c, e);
    csv_charset_close(c);
    return code;
}

enum err_code csv_charset_open(const char *from, const char *to, struct csv_charset **out,
                               struct err *e)
{
    /* To iconv, an empty name means the locale's encoding, and a slash begins an option. */
    bool is_name = from[0] != 0 && strchr(from, '/') == NULL;
    iconv_t conversion = is_name ? iconv_open(to, from) : NULL;
    if (!is_name || (intptr_t)conversion == -1) {
        return err_set(e, ERR_INVALID,
                       "cannot convert '%.40s' to %s: name an encoding that iconv -l lists, such "
                       "as windows-1252 or utf-16",
                       from, to);
    }
    *out = conversion;
    return ERR_OK;
}

void csv_charset_close(struct csv_charset *c)
{
    if (c != NULL) {
        (void)iconv_close(c);
    }
}

/* Returns 0 or iconv's errno. Without 'from', it appends what the conversion still holds back. */
static int run(struct csv_charset *c, char **from, size_t *left, struct buf *out)
{
    int failure = E2BIG;
    while (failure == E2BIG) {
        size_t space = (2 * *left) + SPACE_MIN;
        char *to = (char *)buf_extend(out, space);
        failure = iconv(c, from, left, &to, &space) == (size_t)-1 ? errno : 0;
        out->size -= space;
    }
    return failure;
}

bool csv_charset_convert(struct csv_charset *c, struct bytes *text, bool is_last, struct buf *out)
{
    char *from = NULL;
    memcpy((void *)&from, (const void *)&text->data, sizeof from); /* iconv() lacks a const */
    int failure = text->size > 0 ? run(c, &from, &text->size, out) : 0;
    text->data = (const uint8_t *)from;
    if (failure == 0 && is_last) {
        failure = run(c, NULL, &text->size, out);
    }
    return failure == 0 || (failure == EINVAL && !is_last);
}
