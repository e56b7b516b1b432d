/* SPDX-License-Identifier: Apache-2.0 */
/* Streaming character set conversion with iconv. A character that is split between two pieces is
 * carried over to the next call. */
#include "csv/csv_charset.h"

#include <errno.h>
#include <iconv.h>
#include <strings.h>

#include "base/mem.h"

enum { GROWTH_MAX = 4, NOT_CONVERTED = 0xff };

struct csv_charset {
    iconv_t conversion;
    struct buf input; /* between calls, the start of an incomplete character */
    struct buf output;
};

const char *csv_charset_name(const char *name)
{
    static const char *const names[] = {"UTF-8", "GBK", "GB18030", "BIG5"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcasecmp(name, names[i]) == 0) {
            return names[i];
        }
    }
    return strcasecmp(name, "utf8") == 0 ? names[0] : NULL;
}

enum err_code csv_charset_open(const char *from, const char *to, struct csv_charset **out,
                               struct err *e)
{
    iconv_t conversion = iconv_open(to, from);
    if ((intptr_t)conversion == -1) {
        return err_set(e, ERR_UNSUPPORTED, "the C library cannot convert %s to %s", from, to);
    }
    *out = mem_zalloc(sizeof **out);
    (*out)->conversion = conversion;
    return ERR_OK;
}

void csv_charset_close(struct csv_charset *c)
{
    if (c != NULL) {
        (void)iconv_close(c->conversion);
        buf_deinit(&c->input);
        buf_deinit(&c->output);
        mem_free(c);
    }
}

bool csv_charset_convert(struct csv_charset *c, struct bytes piece, struct bytes *out)
{
    buf_reserve(&c->input, piece.size + 1);
    buf_put_bytes(&c->input, piece);
    buf_reset(&c->output);
    size_t space = (c->input.size + 1) * GROWTH_MAX;
    char *first = (char *)buf_extend(&c->output, space);
    char *to = first;
    char *from = (char *)c->input.data;
    size_t left = c->input.size;
    bool exact = true;
    while (left > 0 && iconv(c->conversion, &from, &left, &to, &space) == (size_t)-1) {
        if (errno == EINVAL && piece.size > 0) {
            break;
        }
        exact = false;
        *to++ = (char)NOT_CONVERTED;
        space--;
        from++;
        left--;
    }
    memmove(c->input.data, from, left);
    c->input.size = left;
    *out = bytes_of(first, (size_t)(to - first));
    return exact;
}
