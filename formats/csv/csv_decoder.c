/* SPDX-License-Identifier: Apache-2.0 */
/* Detects a file's compression and encoding from its first bytes, and converts it to UTF-8 piece by
 * piece. */
#include "csv/csv_decoder.h"

#include <zlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/utf8.h"

enum {
    PIECE_SIZE = 64 * 1024,
    MAGIC_SIZE = 4,
    MAGIC_SIZE_MAX = 5,
    GZIP_WINDOW_BITS = 16 + MAX_WBITS,
    NOT_UTF8 = 0xff, /* replaces an unpaired surrogate, so that its row is rejected */
};

/*   feed ──► input ── inflate ──► plain ── convert ──► text */
struct csv_decoder {
    enum csv_compression compression; /* AUTO: not known yet */
    enum csv_encoding encoding;       /* AUTO: UTF-8 for now */
    bool started;                     /* encoding detection has run */
    bool ended;
    struct buf input;
    size_t input_used;
    z_stream stream;
    bool stream_open;
    bool in_member; /* inside a gzip member, of which a file may have several */
    struct buf plain;
    size_t plain_used;
    struct buf text;
};

struct csv_decoder *csv_decoder_open(enum csv_compression compression, enum csv_encoding encoding)
{
    struct csv_decoder *d = mem_zalloc(sizeof *d);
    d->compression = compression;
    d->encoding = encoding;
    return d;
}

void csv_decoder_close(struct csv_decoder *d)
{
    if (d == NULL) {
        return;
    }
    if (d->stream_open) {
        (void)inflateEnd(&d->stream);
    }
    buf_deinit(&d->input);
    buf_deinit(&d->plain);
    buf_deinit(&d->text);
    mem_free(d);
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
static enum err_code inflate_piece(struct csv_decoder *d, struct err *e)
{
    z_stream *z = &d->stream;
    if (!d->stream_open) {
        d->stream_open = inflateInit2(z, GZIP_WINDOW_BITS) == Z_OK;
        CHECK(d->stream_open);
    }
    buf_reserve(&d->plain, PIECE_SIZE);
    z->next_out = d->plain.data + d->plain.size;
    z->avail_out = PIECE_SIZE;
    int result = Z_OK;
    while (z->avail_out > 0 && result != Z_BUF_ERROR) {
        size_t left = d->input.size - d->input_used;
        if (left == 0 && !d->in_member) {
            break;
        }
        uInt size = left < PIECE_SIZE ? (uInt)left : PIECE_SIZE;
        z->next_in = d->input.data + d->input_used;
        z->avail_in = size;
        result = inflate(z, Z_NO_FLUSH);
        d->input_used += size - z->avail_in;
        d->in_member = result != Z_STREAM_END;
        if (result == Z_STREAM_END) {
            (void)inflateReset(z);
        } else if (result != Z_OK && result != Z_BUF_ERROR) {
            return err_set(e, ERR_INVALID, "the gzip data is corrupt: %s",
                           z->msg == NULL ? "no reason given" : z->msg);
        }
    }
    d->plain.size += PIECE_SIZE - z->avail_out;
    if (d->ended && d->in_member && z->avail_out == PIECE_SIZE) {
        return err_set(e, ERR_INVALID, "the gzip data is truncated");
    }
    return ERR_OK;
}

static enum err_code fill_plain(struct csv_decoder *d, struct err *e)
{
    if (d->compression == CSV_COMPRESSION_GZIP) {
        return inflate_piece(d, e);
    }
    size_t left = d->input.size - d->input_used;
    if (left > 0) {
        size_t size = left < PIECE_SIZE ? left : PIECE_SIZE;
        buf_put(&d->plain, d->input.data + d->input_used, size);
        d->input_used += size;
    }
    return ERR_OK;
}

/* --- encodings --- */

static enum err_code find_encoding(struct csv_decoder *d, struct err *e)
{
    const struct buf *b = &d->plain;
    d->started = true;
    if (d->encoding != CSV_ENCODING_AUTO) {
        return ERR_OK;
    }
    if (starts_with(b, "\xff\xfe\0\0", 4) || starts_with(b, "\0\0\xfe\xff", 4)) {
        return err_set(e, ERR_INVALID, "the file is in UTF-32: convert it to UTF-8");
    }
    /* Without a byte order mark, recognize UTF-16 by the zero bytes in its first two characters. */
    bool even = b->size >= MAGIC_SIZE && b->data[0] == 0 && b->data[2] == 0;
    bool odd = b->size >= MAGIC_SIZE && b->data[1] == 0 && b->data[3] == 0;
    if (starts_with(b, "\xff\xfe", 2) || (odd && !even)) {
        d->encoding = CSV_ENCODING_UTF16LE;
    } else if (starts_with(b, "\xfe\xff", 2) || (even && !odd)) {
        d->encoding = CSV_ENCODING_UTF16BE;
    } else if (starts_with(b, "\xef\xbb\xbf", 3)) {
        d->encoding = CSV_ENCODING_UTF8;
    }
    return ERR_OK;
}

static void put_character(struct buf *out, uint32_t c)
{
    static const uint8_t leads[] = {0x00, 0xc0, 0xe0, 0xf0};
    unsigned tail = (c >= 0x80 ? 1U : 0U) + (c >= 0x800 ? 1U : 0U) + (c >= 0x10000 ? 1U : 0U);
    buf_put_u8(out, (uint8_t)(leads[tail] | c >> (6 * tail)));
    while (tail-- > 0) {
        buf_put_u8(out, (uint8_t)(0x80 | ((c >> (6 * tail)) & 0x3f)));
    }
}

static void convert_windows_1252(struct bytes in, struct buf *out)
{
    /* The code points of the bytes 0x80 to 0x9f. Every other byte equals its code point. */
    static const uint16_t codes[] = {
        0x20ac, 0x0081, 0x201a, 0x0192, 0x201e, 0x2026, 0x2020, 0x2021, 0x02c6, 0x2030, 0x0160,
        0x2039, 0x0152, 0x008d, 0x017d, 0x008f, 0x0090, 0x2018, 0x2019, 0x201c, 0x201d, 0x2022,
        0x2013, 0x2014, 0x02dc, 0x2122, 0x0161, 0x203a, 0x0153, 0x009d, 0x017e, 0x0178,
    };
    for (size_t i = 0; i < in.size; i++) {
        uint8_t c = in.data[i];
        put_character(out, c >= 0x80 && c < 0xa0 ? codes[c - 0x80] : c);
    }
}

static uint32_t unit_at(const struct csv_decoder *d, size_t at)
{
    size_t high = d->encoding == CSV_ENCODING_UTF16LE ? 1 : 0;
    return (uint32_t)d->plain.data[at + high] << 8 | d->plain.data[at + 1 - high];
}

/* Returns the bytes used. An incomplete character stays for the next piece. */
static size_t convert_utf16(struct csv_decoder *d)
{
    size_t at = 0;
    for (; at + 2 <= d->plain.size; at += 2) {
        uint32_t unit = unit_at(d, at);
        bool high = (unit & 0xfc00) == 0xd800;
        if (high && at + 4 > d->plain.size) {
            break;
        }
        if (high && (unit_at(d, at + 2) & 0xfc00) == 0xdc00) {
            at += 2;
            put_character(&d->text, 0x10000 + ((unit & 0x3ff) << 10) + (unit_at(d, at) & 0x3ff));
        } else if ((unit & 0xf800) == 0xd800) {
            buf_put_u8(&d->text, NOT_UTF8);
        } else {
            put_character(&d->text, unit);
        }
    }
    return at;
}

static struct bytes convert(struct csv_decoder *d)
{
    buf_reset(&d->text);
    d->plain_used = d->plain.size;
    if (d->encoding == CSV_ENCODING_WINDOWS_1252) {
        convert_windows_1252(buf_bytes(&d->plain), &d->text);
    } else if (d->encoding == CSV_ENCODING_UTF16LE || d->encoding == CSV_ENCODING_UTF16BE) {
        d->plain_used = convert_utf16(d);
    } else {
        return buf_bytes(&d->plain);
    }
    return buf_bytes(&d->text);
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
    drop_used(&d->plain, &d->plain_used);
    if (code == ERR_OK) {
        code = fill_plain(d, e);
    }
    if (code == ERR_OK && !d->started && (d->plain.size >= MAGIC_SIZE || d->ended)) {
        code = find_encoding(d, e);
    }
    if (code != ERR_OK || !d->started) {
        return code;
    }
    *text = convert(d);
    if (d->ended && text->size == 0 && d->plain.size > 0) {
        return err_set(e, ERR_INVALID, "the file ends inside a UTF-16 character");
    }
    return ERR_OK;
}

bool csv_decoder_try_windows_1252(struct csv_decoder *d, struct buf *sample)
{
    size_t invalid = 0;
    size_t valid = 0;
    for (size_t i = 0; i < sample->size && d->encoding == CSV_ENCODING_AUTO; i++) {
        if (sample->data[i] < 0x80) {
            continue;
        }
        size_t size = utf8_size(bytes_of(sample->data + i, sample->size - i));
        valid += size > 0 ? 1 : 0;
        /* The sample may end inside a character. */
        invalid += size == 0 && (d->ended || sample->size - i > 3) ? 1 : 0;
        i += size > 0 ? size - 1 : 0;
    }
    if (invalid == 0 || valid > 0) {
        return false;
    }
    struct buf text = {0};
    convert_windows_1252(buf_bytes(sample), &text);
    buf_deinit(sample);
    *sample = text;
    d->encoding = CSV_ENCODING_WINDOWS_1252;
    return true;
}

bool csv_decoder_is_gzip(const struct csv_decoder *d)
{
    return d->compression == CSV_COMPRESSION_GZIP;
}

const char *csv_decoder_encoding_name(const struct csv_decoder *d)
{
    static const char *const names[] = {"UTF-8", "UTF-8", "UTF-16LE", "UTF-16BE", "Windows-1252"};
    return names[d->encoding];
}
