/* SPDX-License-Identifier: Apache-2.0 */
/* A request to store JSON, and its decoder for a tidemark.v1.WriteJsonRequest, which describes the
 * fields. All bytes are borrowed from the message. */
#ifndef TIDEMARK_PROTO_INGEST_JSON_REQUEST_H
#define TIDEMARK_PROTO_INGEST_JSON_REQUEST_H

#include "base/bytes.h"

enum { JSON_DOCUMENTS_MAX = 5000 };

/* The options of JSON ingest, which docs/writing.md describes. Every interface passes them on as
 * text. */
enum json_option {
    JSON_OPTION_MISSING,
    JSON_OPTION_SKIP,
    JSON_OPTION_CLOCK_CHANGE,
    JSON_OPTION_ROUND_TIME,
    JSON_OPTION_KEEP_GOOD_FIELDS,
    JSON_OPTION_COUNT
};

const char *json_option_name(enum json_option option);

struct json_tag {
    struct bytes name;
    struct bytes value;
};

struct json_document {
    struct bytes text;
    size_t tag_first; /* index of the document's first tag in json_request.tags */
    size_t tag_count;
    int64_t arrival_ns;
    bool is_untyped;
};

/* A decoded request to store JSON. It owns its arrays. */
struct json_request {
    struct bytes database;
    struct bytes table;
    struct bytes time_field;
    struct bytes time_unit;
    struct bytes time_zone;
    struct bytes options[JSON_OPTION_COUNT]; /* an option that is not given has NULL data */
    bool is_repeated;
    bool wants_keys;
    uint32_t rejected_messages;
    uint32_t mixed_messages;
    struct bytes *tag_names;
    size_t tag_name_count;
    size_t tag_name_capacity;
    struct json_document *documents;
    size_t document_count;
    size_t document_capacity;
    struct json_tag *tags;
    size_t tag_count;
    size_t tag_capacity;
};

/* ERR_INVALID: the message is malformed. ERR_RANGE: it exceeds a limit. Call json_request_deinit()
 * even after an error. */
MUST_CHECK enum err_code json_request_decode(struct json_request *r, struct bytes message,
                                             struct err *e);
void json_request_deinit(struct json_request *r);

/* These build up a zero-initialized request. ERR_RANGE: there are too many tag names or
 * documents. */
MUST_CHECK enum err_code json_request_add_tag_name(struct json_request *r, struct bytes name,
                                                   struct err *e);
MUST_CHECK enum err_code json_request_add_document(struct json_request *r,
                                                   struct json_document document, struct err *e);

/* Takes the next item of a list such as "a, b", without its blanks. False: none is left. */
bool json_request_next_item(struct bytes *list, struct bytes *item);

#endif
