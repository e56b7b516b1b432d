/* SPDX-License-Identifier: Apache-2.0 */
/* Writes one JSON document. The writer only appends to its buffer, so the owner of the buffer may
 * empty it at any time.
 *
 *   struct json_writer j = {.out = &text};
 *   json_begin_object(&j);
 *   json_key(&j, "rows");
 *   json_begin_array(&j);
 *   ...
 *   json_end(&j);  json_end(&j);  json_finish(&j);
 *
 * Wrong nesting is a bug and stops the process. */
#ifndef TIDEMARK_BASE_TEXT_JSON_WRITER_H
#define TIDEMARK_BASE_TEXT_JSON_WRITER_H

#include "base/text/json_reader.h"
#include "base/text/json_text.h"

enum json_layout {
    JSON_COMPACT, /* {"a":1,"b":[2,3]} */
    JSON_SPACED,  /* {"a": 1, "b": [2, 3]} */
    JSON_LINES,   /* like JSON_SPACED, with one line per item in the two outer levels */
};

struct json_writer {
    struct buf *out; /* borrowed */
    enum json_layout layout;
    enum json_escapes escapes;
    /* Private, and zero at the start: */
    unsigned depth;
    bool has_items; /* the innermost level is not empty */
    bool after_key;
    bool is_array[JSON_READER_DEPTH_MAX + 1];
};

/* A compact writer for more items of an array, or members of an object, whose brackets are not in
 * 'out'. */
struct json_writer json_resume(struct buf *out, bool is_array);

void json_begin_object(struct json_writer *j);
void json_begin_array(struct json_writer *j);
void json_end(struct json_writer *j); /* closes the innermost object or array */
void json_key(struct json_writer *j, const char *key);
void json_key_text(struct json_writer *j, struct bytes key);

/* Begins a value that the caller appends to the buffer, which is returned. */
struct buf *json_value(struct json_writer *j);
void json_text(struct json_writer *j, struct bytes text);
void json_str(struct json_writer *j, const char *text);
void json_int(struct json_writer *j, int64_t v);
void json_uint(struct json_writer *j, uint64_t v);
/* Writes a preformatted number. NaN and the infinities become strings. */
void json_number(struct json_writer *j, const char *text);
void json_bool(struct json_writer *j, bool v);
void json_null(struct json_writer *j);
/* Checks that the document is complete, and ends its line. */
void json_finish(struct json_writer *j);

/* A key and its value. */
void json_put_str(struct json_writer *j, const char *key, const char *text);
void json_put_uint(struct json_writer *j, const char *key, uint64_t v);
void json_put_bool(struct json_writer *j, const char *key, bool v);

#endif
