/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a text of JSON records in place, and lists the members of each.
 *
 *   text:    (record | "[" record ... "]") ...
 *   record:  an object of RFC 8259
 *
 * Blanks, commas and byte order marks between records are skipped, so a text may be one object, an
 * array or JSON lines. Anything else there is a bad record. A bad record ends where its brackets are
 * closed, or before a line that starts with "{" and is indented no further than the record.
 *
 * Unlike json_reader.h, it visits each byte of a good record once. It does not check that
 * the text is UTF-8. One thread. */
#ifndef TIDEMARK_BASE_TEXT_JSON_STREAM_H
#define TIDEMARK_BASE_TEXT_JSON_STREAM_H

#include "base/bytes.h"
#include "base/limits.h"

/* Limits per record. */
enum {
    JSON_RECORD_SIZE_MAX = LIMIT_MIB,
    JSON_RECORD_DEPTH_MAX = 32,
    JSON_RECORD_MEMBERS_MAX = 2 * LIMIT_COLUMNS_MAX, /* not counting members inside arrays */
};

enum json_kind {
    JSON_KIND_NULL,
    JSON_KIND_BOOL,
    JSON_KIND_WHOLE, /* a number without a point or an exponent */
    JSON_KIND_FRACTION,
    JSON_KIND_STRING,
    JSON_KIND_ESCAPED, /* a string with a backslash */
    JSON_KIND_ARRAY,
    JSON_KIND_OBJECT,
};

struct json_member {
    struct bytes key;   /* including the quotes */
    struct bytes value; /* as written */
    enum json_kind kind;
    uint32_t end; /* the index after this member's nested members, which directly follow it */
};

/* The read position. Copy the struct to rewind later. */
struct json_stream {
    struct bytes text;
    size_t at;
    size_t line_start; /* may lie before the text, modulo SIZE_MAX + 1 */
    uint64_t line;
    uint64_t record_count;
    bool in_array;
};

/* One parsed record. Zero-initialize it. */
struct json_record {
    struct bytes text;
    uint64_t number; /* from 1 */
    uint64_t line;   /* the record's first line, from 1 */
    bool is_cut;     /* the record is bad, but may only be incomplete */
    struct json_member *members;
    size_t member_count;
    size_t member_capacity;
};

enum json_step { JSON_STEP_RECORD, JSON_STEP_BAD, JSON_STEP_END };

struct json_stream json_stream_of(struct bytes text);
/* Continues with a new buffer, which must start with the stream's unread bytes. */
void json_stream_continue(struct json_stream *s, struct bytes text);
/* After JSON_STEP_BAD, 'e' has the reason. An array that is not closed is a last bad record. */
enum json_step json_stream_next(struct json_stream *s, struct json_record *r, struct err *e);
void json_record_deinit(struct json_record *r);

/* Whether the whole text is a JSON number. If so, *kind is its kind. */
bool json_stream_is_number(struct bytes text, enum json_kind *kind);

#endif
