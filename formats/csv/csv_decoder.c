/* SPDX-License-Identifier: Apache-2.0 */
/* Recognises a file's compression by its first bytes, and converts it to UTF-8 piece by piece. */
#include "csv/csv_decoder.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/utf8.h"
#include "csv/csv_charset.h"
#include "proto/ingest/gunzip.h"

enum { PIECE_SIZE = 64 * 1024, CHARACTER_SIZE_MAX = 4, MAGIC_SIZE_MAX = 5 };

/*   feed ──► input ── gunzip ──► plain ── charset ──► text */
struct csv_decoder {
    enum csv_compression compression; /* AUTO: not known yet */
    const char *encoding;             /* NULL: none is named */
    const char *option;
    bool started; /* the first bytes have been checked */
    bool ended;
    bool allows_zeros;
    bool has_bad_text;
    uint64_t line; /* of the next text */
    struct buf input;
    size_t input_used;
    struct gunzip *gunzip;
    struct buf plain;
    size_t plain_used;
    struct csv_charset *charset;
    struct buf text;
};

struct csv_decoder *csv_decoder_open(enum csv_compression compression, const char *encoding,
                                     const char *option)
{
    struct csv_decoder *d = mem_alloc(sizeof *d);
    *d = (struct csv_decoder){
        .compression = compression, .encoding = encoding, .option = option, .line = 1};
    buf_reserve(&d->input, 1);
    buf_reserve(&d->plain, 1);
    return d;
}

void csv_decoder_close(struct csv_decoder *d)
{
    if (d == NULL) {
        return;
    }
    gunzip_close(d->gunzip);
    csv_charset_close(d->charset);
    buf_deinit(&d->input);
    buf_deinit(&d->plain);
    buf_deinit(&d->text);
    mem_free(d);
}

void csv_decoder_allow_zeros(struct csv_decoder *d)
{
    d->allows_zeros = true;
}

static void drop_used(struct buf *b, size_t *used)
{
    if (*used > 0) {
        memmove(b->data, b->data + *used, b->size - *used);
        b->size -= *used;
        *used = 0;
    }
}

void csv_decoder_feed(struct csv_decoder *d, struct bytes piece)
{
    CHECK(!d->ended);
    drop_used(&d->input, &d->input_used);
    buf_put_bytes(&d->input, piece);
}

void csv_decoder_end(struct csv_decoder *d)
{
    d->ended = true;
}

/* --- compression --- */

static bool starts_with(const struct buf *b, const char *magic, size_t size)
{
    return b->size >= size && memcmp(b->data, magic, size) == 0;
}

static enum err_code find_compression(struct csv_decoder *d, struct err *e)
{
    static const char *const others[][2] = {
        {"PK\x03\x04", "a ZIP archive or a spreadsheet: unpack it, or save it as CSV"},
        {"\xd0\xcf\x11\xe0", "an Excel workbook: save it as CSV"},
        {"\x28\xb5\x2f\xfd", "compressed with zstd: pipe it through zstdcat"},
        {"\xfd\x37zX", "compressed with xz: pipe it through xzcat"},
        {"BZh9", "compressed with bzip2: pipe it through bzcat"},
        /* Match one byte beyond Parquet's magic number, because a CSV column could be named
         * PAR1. */
        {"PAR1\x15", "in Parquet format, which Tidemark writes but does not read: convert it to "
                     "CSV, or export the table again as CSV"},
    };
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        if (starts_with(&d->input, others[i][0], strlen(others[i][0]))) {
            return err_set(e, ERR_INVALID, "the file is %s", others[i][1]);
        }
    }
    bool gzip = starts_with(&d->input, "\x1f\x8b", 2);
    d->compression = gzip ? CSV_COMPRESSION_GZIP : CSV_COMPRESSION_NONE;
    return ERR_OK;
}

/* Appends up to one piece to 'plain'. After an error, what was appended is not to be used. */
static enum err_code fill_plain(struct csv_decoder *d, struct err *e)
{
    struct bytes rest = bytes_of(d->input.data + d->input_used, d->input.size - d->input_used);
    if (d->compression != CSV_COMPRESSION_GZIP) {
        size_t size = rest.size < PIECE_SIZE ? rest.size : PIECE_SIZE;
        buf_put(&d->plain, rest.data, size);
        d->input_used += size;
        return ERR_OK;
    }
    size_t before = d->plain.size;
    d->gunzip = d->gunzip != NULL ? d->gunzip : gunzip_open();
    enum err_code code = gunzip_read(d->gunzip, &rest, PIECE_SIZE, &d->plain, e);
    d->input_used = d->input.size - rest.size;
    if (code == ERR_OK && d->ended && d->plain.size == before && !gunzip_is_whole(d->gunzip)) {
        return err_set(e, ERR_INVALID, "the gzip data is truncated");
    }
    return code;
}

/* --- encodings --- */

static void count_lines(struct csv_decoder *d, struct bytes text)
{
    for (size_t at = 0; at < text.size; d->line++) {
        const uint8_t *end = memchr(text.data + at, '\n', text.size - at);
        if (end == NULL) {
            return;
        }
        at = (size_t)(end - text.data) + 1;
    }
}

/* Leaves the start of a character in 'plain', unless 'is_last'. */
static enum err_code check_utf8(struct csv_decoder *d, bool is_last, struct bytes *text,
                                struct err *e)
{
    struct bytes plain = buf_bytes(&d->plain);
    if (!d->started && plain.size < CHARACTER_SIZE_MAX && !is_last) {
        return ERR_OK;
    }
    /* ASCII in UTF-16 would pass as UTF-8 with zero bytes. */
    const char *wide = d->started ? NULL : utf8_suspect_wide(plain);
    if (wide != NULL && (!d->allows_zeros || plain.data[0] >= 0xfe)) {
        return err_set(e, ERR_INVALID, "the file is not UTF-8, but probably %s: set %s to that",
                       wide, d->option);
    }
    d->started = true;
    d->plain_used = utf8_valid_size(plain);
    *text = bytes_of(plain.data, d->plain_used);
    count_lines(d, *text);
    if (plain.size - text->size < (is_last ? 1 : CHARACTER_SIZE_MAX)) {
        return ERR_OK;
    }
    return err_set(e, ERR_INVALID,
                   "line %" PRIu64
                   " is not UTF-8 (byte 0x%02x). The file is probably in " UTF8_CODE_PAGES
                   ": name it with %s. If the file is damaged UTF-8, name utf-8",
                   d->line, plain.data[text->size], d->option);
}

static enum err_code convert(struct csv_decoder *d, bool is_last, struct bytes *text, struct err *e)
{
    struct bytes rest = buf_bytes(&d->plain);
    if (csv_charset_is_utf8(d->encoding)) {
        d->plain_used = rest.size;
        *text = rest;
        return ERR_OK;
    }
    if (!d->started) {
        struct bytes start = rest;
        if (rest.size < CHARACTER_SIZE_MAX && !is_last) {
            return ERR_OK;
        }
        if (utf8_take_mark(&start)) {
            return err_set(e, ERR_INVALID,
                           "the file begins with the byte order mark of UTF-8, so it is not %.40s: "
                           "leave out %s",
                           d->encoding, d->option);
        }
        d->started = true;
    }
    if (d->charset == NULL && csv_charset_open(d->encoding, "UTF-8", &d->charset, e) != ERR_OK) {
        return ERR_INVALID;
    }
    buf_reset(&d->text);
    bool is_valid = csv_charset_convert(d->charset, &rest, is_last, &d->text);
    d->plain_used = d->plain.size - rest.size;
    *text = buf_bytes(&d->text);
    count_lines(d, *text);
    return is_valid ? ERR_OK
                    : err_set(e, ERR_INVALID,
                              "line %" PRIu64 " is not valid %.40s: the file is damaged, or %s "
                              "must name another encoding",
                              d->line, d->encoding, d->option);
}

enum err_code csv_decoder_next(struct csv_decoder *d, struct bytes *text, struct err *e)
{
    *text = (struct bytes){0};
    enum err_code code = ERR_OK;
    if (d->compression == CSV_COMPRESSION_AUTO) {
        if (d->input.size < MAGIC_SIZE_MAX && !d->ended) {
            return ERR_OK;
        }
        code = find_compression(d, e);
    }
    for (bool has_grown = true; code == ERR_OK && has_grown && text->size == 0;) {
        drop_used(&d->plain, &d->plain_used);
        size_t before = d->plain.size;
        code = fill_plain(d, e);
        has_grown = d->plain.size > before;
        if (code == ERR_OK) {
            bool is_last = d->ended && !has_grown;
            code = d->encoding == NULL ? check_utf8(d, is_last, text, e)
                                       : convert(d, is_last, text, e);
            d->has_bad_text = code != ERR_OK;
        }
    }
    text->size = code == ERR_OK ? text->size : 0;
    return code;
}

bool csv_decoder_has_bad_text(const struct csv_decoder *d)
{
    return d->has_bad_text;
}

bool csv_decoder_is_gzip(const struct csv_decoder *d)
{
    return d->compression == CSV_COMPRESSION_GZIP;
}
