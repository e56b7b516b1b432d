/* SPDX-License-Identifier: Apache-2.0 */
/* Heuristics that tell JSON, line protocol, Parquet, gzip and UTF-16 apart by their first bytes. */
#include "proto/ingest/data_format.h"

#include "base/limits.h"
#include "base/text/ascii.h"
#include "base/utf8.h"
#include "proto/influx/line_protocol.h"

enum { SAMPLE_SIZE = 64 * LIMIT_KIB };

static bool take_token(struct bytes *text, const char *token)
{
    *text = ascii_trim(*text, ascii_is_space);
    return bytes_take_prefix(text, token);
}

/* Skips leading comments. JSON allows none, but the JSON parser explains that better than the CSV
 * parser would. */
static void skip_comments(struct bytes *text)
{
    for (;;) {
        bool is_block = take_token(text, "/*");
        if (!is_block && !bytes_take_prefix(text, "//") && !bytes_take_prefix(text, "#")) {
            return;
        }
        while (text->size > 0 && !bytes_take_prefix(text, is_block ? "*/" : "\n")) {
            *text = bytes_of(text->data + 1, text->size - 1);
        }
    }
}

/* Whether the text begins like JSON. A bracket is not enough, because a CSV header may look like
 * "[time],[value]". */
static bool is_json(struct bytes text)
{
    (void)utf8_take_mark(&text);
    skip_comments(&text);
    if (take_token(&text, "[") && take_token(&text, "]")) {
        return text.size == 0;
    }
    skip_comments(&text);
    return take_token(&text, "{") && (take_token(&text, "\"") || take_token(&text, "}"));
}

static bool is_lines(struct bytes text)
{
    struct line_reader r;
    line_reader_init(&r, text);
    if (!line_next(&r)) {
        return false;
    }
    struct bytes tags = r.series;
    bool is_valid = line_take_measurement(&tags).size > 0;
    while (is_valid && tags.size > 0) {
        struct bytes name;
        struct bytes value;
        is_valid = line_take_tag(&tags, &name, &value, NULL) == ERR_OK;
    }
    struct line_field field = {.type = LINE_FLOAT};
    enum line_step step = is_valid ? LINE_FIELD : LINE_BAD;
    while (step == LINE_FIELD) {
        step = line_step(&r, &field);
    }
    return step == LINE_DONE;
}

enum data_format data_format_guess(struct bytes start)
{
    struct bytes text = bytes_of(start.data, start.size < SAMPLE_SIZE ? start.size : SAMPLE_SIZE);
    struct bytes rest = text;
    /* In Parquet, the magic number is followed by a Thrift struct that begins with 0x15: a page
     * header, or the footer of a file without rows. */
    if (bytes_take_prefix(&rest, "PAR1\x15")) {
        return DATA_FORMAT_PARQUET;
    }
    if (bytes_take_prefix(&rest, "\x1f\x8b")) {
        return DATA_FORMAT_GZIP;
    }
    if (utf8_suspect_wide(text) != NULL) {
        return DATA_FORMAT_UTF16;
    }
    if (is_lines(text)) {
        return DATA_FORMAT_LINES;
    }
    return is_json(text) ? DATA_FORMAT_JSON : DATA_FORMAT_UNKNOWN;
}

bool data_format_may_be_csv(struct bytes start)
{
    bool has_separator = false;
    for (size_t i = 0; i < start.size && i < SAMPLE_SIZE; i++) {
        uint8_t c = start.data[i];
        if (c == '{' || (c == '[' && !has_separator)) {
            return false;
        }
        if (c == '\n' || c == '\r') {
            break;
        }
        has_separator |= c == ',' || c == ';' || c == '\t';
    }
    return has_separator && data_format_guess(start) == DATA_FORMAT_UNKNOWN;
}
