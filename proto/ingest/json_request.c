/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes a WriteJsonRequest into its documents, tags and options. */
#include "proto/ingest/json_request.h"

#include "base/limits.h"
#include "base/mem.h"
#include "base/text/ascii.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"

const char *json_option_name(enum json_option option)
{
    static const char *const names[JSON_OPTION_COUNT] = {
        [JSON_OPTION_MISSING] = "missing",
        [JSON_OPTION_SKIP] = "skip",
        [JSON_OPTION_CLOCK_CHANGE] = "clock_change",
        [JSON_OPTION_ROUND_TIME] = "round_time",
        [JSON_OPTION_KEEP_GOOD_FIELDS] = "keep_good_fields",
    };
    return names[option];
}

void json_request_deinit(struct json_request *r)
{
    mem_free(r->tag_names);
    mem_free(r->documents);
    mem_free(r->tags);
}

enum err_code json_request_add_tag_name(struct json_request *r, struct bytes name, struct err *e)
{
    if (r->tag_name_count == LIMIT_TAGS_MAX) {
        return err_set(e, ERR_RANGE, "at most %d tags are allowed", LIMIT_TAGS_MAX);
    }
    r->tag_names =
        mem_grow(r->tag_names, &r->tag_name_capacity, r->tag_name_count + 1, sizeof name);
    r->tag_names[r->tag_name_count++] = name;
    return ERR_OK;
}

enum err_code json_request_add_document(struct json_request *r, struct json_document document,
                                        struct err *e)
{
    if (r->document_count == JSON_DOCUMENTS_MAX) {
        return err_set(e, ERR_RANGE, "a request can have at most %d documents: send several",
                       JSON_DOCUMENTS_MAX);
    }
    r->documents =
        mem_grow(r->documents, &r->document_capacity, r->document_count + 1, sizeof document);
    r->documents[r->document_count++] = document;
    return ERR_OK;
}

bool json_request_next_item(struct bytes *list, struct bytes *item)
{
    if (list->size == 0) {
        return false;
    }
    const uint8_t *comma = memchr(list->data, ',', list->size);
    size_t size = comma == NULL ? list->size : (size_t)(comma - list->data);
    *item = ascii_trim_spaces(bytes_of(list->data, size));
    *list = comma == NULL ? bytes_str("") : bytes_of(comma + 1, list->size - size - 1);
    return true;
}

static enum err_code check_message(const struct cursor *c, struct err *e)
{
    return c->bad ? err_set(e, ERR_INVALID, "not a valid message") : ERR_OK;
}

_Static_assert((int)PB_JSON_OPTION_NAME == (int)PB_JSON_TAG_NAME &&
                   (int)PB_JSON_OPTION_VALUE == (int)PB_JSON_TAG_VALUE,
               "an option is encoded as a tag is");

static bool decode_pair(struct bytes message, struct json_tag *out)
{
    struct cursor c = cursor_of(message);
    struct wire_field f;
    struct json_tag tag = {bytes_str(""), bytes_str("")};
    while (wire_next(&c, &f)) {
        if (f.number == PB_JSON_TAG_NAME) {
            tag.name = wire_bytes(&c, &f);
        } else if (f.number == PB_JSON_TAG_VALUE) {
            tag.value = wire_bytes(&c, &f);
        }
    }
    *out = tag;
    return !c.bad;
}

static bool decode_tag(struct json_request *r, struct bytes message)
{
    r->tags = mem_grow(r->tags, &r->tag_capacity, r->tag_count + 1, sizeof *r->tags);
    return decode_pair(message, &r->tags[r->tag_count++]);
}

static enum err_code decode_option(struct json_request *r, struct bytes message, struct err *e)
{
    enum { SHOWN_SIZE_MAX = 64 };
    struct json_tag pair;
    if (!decode_pair(message, &pair)) {
        return err_set(e, ERR_INVALID, "not a valid message");
    }
    for (enum json_option i = 0; i < JSON_OPTION_COUNT; i++) {
        if (bytes_equal(pair.name, bytes_str(json_option_name(i)))) {
            r->options[i] = pair.value;
            return ERR_OK;
        }
    }
    return err_set(e, ERR_INVALID, "this node has no option '%.*s' for JSON: check its spelling",
                   (int)(pair.name.size < SHOWN_SIZE_MAX ? pair.name.size : SHOWN_SIZE_MAX),
                   (const char *)pair.name.data);
}

static enum err_code decode_document(struct json_request *r, struct bytes message, struct err *e)
{
    struct cursor c = cursor_of(message);
    struct wire_field f;
    struct json_document d = {.tag_first = r->tag_count};
    while (wire_next(&c, &f)) {
        if (f.number == PB_JSON_DOCUMENT_TEXT) {
            d.text = wire_bytes(&c, &f);
        } else if (f.number == PB_JSON_DOCUMENT_ARRIVAL) {
            d.arrival_ns = (int64_t)wire_fixed64(&c, &f);
        } else if (f.number == PB_JSON_DOCUMENT_UNTYPED) {
            d.is_untyped = wire_bool(&c, &f);
        } else if (f.number == PB_JSON_DOCUMENT_TAGS && d.tag_count <= LIMIT_TAGS_MAX) {
            /* Keep at most one tag beyond the limit. That is enough to refuse the document's
             * records later. */
            bool is_valid = decode_tag(r, wire_bytes(&c, &f));
            c.bad |= !is_valid;
            d.tag_count++;
        }
    }
    return c.bad ? check_message(&c, e) : json_request_add_document(r, d, e);
}

enum err_code json_request_decode(struct json_request *r, struct bytes message, struct err *e)
{
    *r = (struct json_request){0};
    struct cursor c = cursor_of(message);
    struct wire_field f;
    enum err_code code = ERR_OK;
    while (code == ERR_OK && wire_next(&c, &f)) {
        if (f.number == PB_WRITE_JSON_REQUEST_DOCUMENTS) {
            code = decode_document(r, wire_bytes(&c, &f), e);
        } else if (f.number == PB_WRITE_JSON_REQUEST_TAG_NAMES) {
            code = json_request_add_tag_name(r, wire_bytes(&c, &f), e);
        } else if (f.number == PB_WRITE_JSON_REQUEST_DATABASE) {
            r->database = wire_bytes(&c, &f);
        } else if (f.number == PB_WRITE_JSON_REQUEST_TABLE) {
            r->table = wire_bytes(&c, &f);
        } else if (f.number == PB_WRITE_JSON_REQUEST_TIME_FIELD) {
            r->time_field = wire_bytes(&c, &f);
        } else if (f.number == PB_WRITE_JSON_REQUEST_TIME_UNIT) {
            r->time_unit = wire_bytes(&c, &f);
        } else if (f.number == PB_WRITE_JSON_REQUEST_TIME_ZONE) {
            r->time_zone = wire_bytes(&c, &f);
        } else if (f.number == PB_WRITE_JSON_REQUEST_REPEATED) {
            r->is_repeated = wire_bool(&c, &f);
        } else if (f.number == PB_WRITE_JSON_REQUEST_OPTIONS) {
            code = decode_option(r, wire_bytes(&c, &f), e);
        } else if (f.number == PB_WRITE_JSON_REQUEST_WANTS_KEYS) {
            r->wants_keys = wire_bool(&c, &f);
        } else if (f.number == PB_WRITE_JSON_REQUEST_REJECTED_MESSAGES) {
            r->rejected_messages = wire_uint32(&c, &f);
        } else if (f.number == PB_WRITE_JSON_REQUEST_MIXED_MESSAGES) {
            r->mixed_messages = wire_uint32(&c, &f);
        }
    }
    return code == ERR_OK ? check_message(&c, e) : code;
}
