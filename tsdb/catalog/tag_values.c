/* SPDX-License-Identifier: Apache-2.0 */
/* Parses the new tag values of a request, and applies them to the encoded tags of a series. */
#include "tsdb/catalog/tag_values.h"

#include "base/mem.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire_message.h"
#include "tsdb/catalog/series.h"

enum { TAG_HEADER_SIZE_MAX = 8 }; /* the id and the size of an encoded tag */

struct new_tag {
    bool given;
    bool null;
    struct buf stored;
};

static enum err_code take_value(struct tag_values *c, size_t place, bool null, struct bytes text,
                                struct err *e)
{
    const struct tag *tag = &c->table->tags[place];
    struct new_tag *v = &c->tags[place];
    if (tag->primary) {
        return err_set(e, ERR_INVALID,
                       "tag \"%s\" is primary: it names the series and can't change", tag->name);
    }
    if (v->given) {
        return err_set(e, ERR_INVALID, "tag \"%s\" is given twice", tag->name);
    }
    if (null && tag->not_null) {
        return err_set(e, ERR_INVALID, "tag \"%s\" can't be null", tag->name);
    }
    v->given = true;
    v->null = null;
    if (!null &&
        (value_parse_tag(tag->type, tag->size_max, text, &v->stored, e) != ERR_OK ||
         value_check_characters(text, declared_characters_max(&tag->declared), e) != ERR_OK)) {
        return err_wrap(e, "tag \"%s\"", tag->name);
    }
    return ERR_OK;
}

static enum err_code read_value(struct tag_values *c, struct bytes message, struct err *e)
{
    struct bytes name = {0};
    struct bytes text = {0};
    bool null = false;
    const struct wire_target fields[] = {
        wire_to_bytes(PB_TAG_VALUE_TAG, &name),
        wire_to_bytes(PB_TAG_VALUE_VALUE, &text),
        wire_to_bool(PB_TAG_VALUE_NULL, &null),
    };
    if (!WIRE_READ(message, fields)) {
        return err_set(e, ERR_INVALID, "a tag value of the request is malformed");
    }
    size_t place = 0;
    enum err_code code = table_need_tag(c->table, name, &place, e);
    return code == ERR_OK ? take_value(c, place, null, text, e) : code;
}

enum err_code tag_values_init(struct tag_values *v, const struct table *table, struct bytes request,
                              uint32_t field, struct err *e)
{
    *v = (struct tag_values){table, mem_array(table->tag_count + 1, sizeof *v->tags)};
    struct cursor in = cursor_of(request);
    struct wire_field f;
    enum err_code code = ERR_OK;
    while (code == ERR_OK && wire_next(&in, &f)) {
        code = f.number == field ? read_value(v, wire_bytes(&in, &f), e) : ERR_OK;
    }
    if (code != ERR_OK) {
        tag_values_deinit(v);
    }
    return code;
}

void tag_values_deinit(struct tag_values *v)
{
    for (size_t i = 0; v->tags != NULL && i < v->table->tag_count; i++) {
        buf_deinit(&v->tags[i].stored);
    }
    mem_free(v->tags);
    *v = (struct tag_values){0};
}

uint64_t tag_values_size(const struct tag_values *v)
{
    uint64_t size = 0;
    for (size_t i = 0; v->tags != NULL && i < v->table->tag_count; i++) {
        const struct new_tag *tag = &v->tags[i];
        size += tag->given && !tag->null ? TAG_HEADER_SIZE_MAX + tag->stored.size : 0;
    }
    return size;
}

bool tag_values_change(const struct tag_values *v, struct bytes before, struct buf *out)
{
    const struct table *t = v->table;
    buf_reset(out);
    for (size_t i = 0; i < t->tag_count; i++) {
        const struct new_tag *tag = &v->tags[i];
        struct bytes value;
        if (tag->given && !tag->null) {
            tags_put(out, t->tags[i].id, buf_bytes(&tag->stored));
        } else if (!tag->given && tags_find(before, t->tags[i].id, &value)) {
            tags_put(out, t->tags[i].id, value);
        }
    }
    return !bytes_equal(before, buf_bytes(out));
}

void tag_values_put_assigned(const struct tag_values *v, struct buf *out)
{
    for (size_t i = 0; i < v->table->tag_count; i++) {
        if (v->tags[i].given) {
            tags_put(out, v->table->tags[i].id, (struct bytes){0});
        }
    }
}
