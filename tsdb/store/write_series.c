/* SPDX-License-Identifier: Apache-2.0 */
/* Validates the tag values of a write request and encodes each series' key and tags, with a fast
 * path for primary string tags. */
#include "tsdb/store/write_series.h"

#include "base/check.h"
#include "base/utf8.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"

enum { VALUE_TAG = PB_SERIES_TAGS_VALUES << 3 | WIRE_BYTES, ONE_BYTE_MAX = 0x7f };

/* Maps between the order of the tags in the request and their order in the table. */
struct tag_order {
    size_t count;
    size_t *place;    /* table position of each tag of the request */
    size_t *position; /* request position of each tag of the table; SIZE_MAX: not given */
    struct bytes *values;
    bool plain; /* all given tags are primary strings with one-byte ids, in table order */
};

/* Requires only the NOT NULL tags. An omitted nullable tag is null, because another writer may have
 * added it to the table. */
static enum err_code check_all_given(const struct write_batch *w, const struct tag_order *t,
                                     struct err *e)
{
    for (size_t place = 0; place < w->table->tag_count; place++) {
        const struct tag *tag = &w->table->tags[place];
        if (tag->not_null && t->position[place] == SIZE_MAX) {
            return err_set(e, ERR_INVALID, "the %stag \"%s\" is missing",
                           tag->primary ? "primary " : "", tag->name);
        }
    }
    return ERR_OK;
}

static enum err_code read_tag_names(struct write_batch *w, const struct write_fields *names,
                                    struct tag_order *t, struct err *e)
{
    t->count = names->count;
    t->plain = true;
    t->place = arena_array(&w->arena, t->count + 1, sizeof *t->place);
    t->values = arena_array(&w->arena, t->count + 1, sizeof *t->values);
    t->position = arena_array(&w->arena, w->table->tag_count + 1, sizeof *t->position);
    for (size_t place = 0; place < w->table->tag_count; place++) {
        t->position[place] = SIZE_MAX;
    }
    struct cursor c = cursor_of(names->span);
    struct wire_field f;
    size_t i = 0;
    while (wire_next(&c, &f)) {
        if (f.number != PB_WRITE_REQUEST_TAG_NAMES) {
            continue;
        }
        size_t place = table_find_tag(w->table, f.bytes, i);
        int shown = (int)(f.bytes.size < LIMIT_SCHEMA_NAME_SIZE_MAX ? f.bytes.size
                                                                    : LIMIT_SCHEMA_NAME_SIZE_MAX);
        if (place == SIZE_MAX) {
            return err_set(e, ERR_NOT_FOUND, "no tag \"%.*s\" in table \"%s\"", shown,
                           (const char *)f.bytes.data, w->table->name);
        }
        if (t->position[place] != SIZE_MAX) {
            return err_set(e, ERR_INVALID, "tag \"%s\" is given twice", w->table->tags[place].name);
        }
        const struct tag *tag = &w->table->tags[place];
        t->plain = t->plain && tag->primary && tag->type == VALUE_STRING &&
                   tag->id <= ONE_BYTE_MAX && (i == 0 || t->place[i - 1] < place);
        t->position[place] = i;
        t->place[i++] = place;
    }
    CHECK(i == t->count);
    return check_all_given(w, t, e);
}

/* Reads the values of one SeriesTags message into t->values, and its null bitmap into *nulls. */
static enum err_code read_tag_values(struct bytes message, struct tag_order *t, struct bytes *nulls,
                                     struct err *e)
{
    *nulls = (struct bytes){0};
    size_t count = 0;
    struct cursor c = cursor_of(message);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        if (f.number == PB_SERIES_TAGS_VALUES) {
            struct bytes value = wire_bytes(&c, &f);
            if (count < t->count) {
                t->values[count] = value;
            }
            count++;
        } else if (f.number == PB_SERIES_TAGS_NULLS) {
            *nulls = wire_bytes(&c, &f);
        }
    }
    if (c.bad) {
        return err_set(e, ERR_INVALID, "the write request is malformed");
    }
    if (count != t->count) {
        return err_set(e, ERR_INVALID, "a series has %zu tag values, but there are %zu tag names",
                       count, t->count);
    }
    if (nulls->size > 0 && nulls->size != (t->count + 7) / 8) {
        return err_set(e, ERR_INVALID, "a series has %zu bytes of null bits, but %zu tags need %zu",
                       nulls->size, t->count, (t->count + 7) / 8);
    }
    return ERR_OK;
}

/* Appends one tag to the encoded tags in scratch[0], and if it is primary, also to the key in
 * scratch[1]. */
static enum err_code put_tag(const struct tag *tag, struct bytes text, struct buf scratch[3],
                             struct err *e)
{
    struct buf *stored = &scratch[2];
    struct bytes value = text;
    enum err_code code = ERR_OK;
    /* A valid string is already in its stored form, so the usual case needs no copy. */
    if (tag->type != VALUE_STRING || text.size > tag->size_max || !utf8_is_valid(text)) {
        buf_reset(stored);
        code = value_parse_tag(tag->type, tag->size_max, text, stored, e);
        value = buf_bytes(stored);
    }
    if (code == ERR_OK) {
        code = value_check_characters(value, declared_characters_max(&tag->declared), e);
    }
    if (code == ERR_OK) {
        tags_put(&scratch[0], tag->id, value);
        if (tag->primary) {
            tags_put(&scratch[1], tag->id, value);
        }
    } else {
        int shown = (int)(text.size < 40 ? text.size : 40);
        (void)err_wrap(e, "tag \"%s\": \"%.*s\"", tag->name, shown, (const char *)text.data);
    }
    return code;
}

static enum err_code read_series(struct write_batch *w, struct bytes message, struct tag_order *t,
                                 struct write_series *s, struct buf scratch[3], struct err *e)
{
    struct bytes nulls;
    enum err_code code = read_tag_values(message, t, &nulls, e);
    buf_reset(&scratch[0]);
    buf_reset(&scratch[1]);
    for (size_t place = 0; place < w->table->tag_count && code == ERR_OK; place++) {
        const struct tag *tag = &w->table->tags[place];
        size_t i = t->position[place];
        bool null = i == SIZE_MAX || (nulls.size > 0 && (nulls.data[i / 8] >> (i % 8) & 1) != 0);
        if (!null) {
            code = put_tag(tag, t->values[i], scratch, e);
        } else if (tag->not_null) {
            code = err_set(e, ERR_INVALID, "tag \"%s\" must not be null", tag->name);
        }
    }
    if (code == ERR_OK && scratch[1].size > LIMIT_SERIES_KEY_SIZE_MAX) {
        code = err_set(e, ERR_RANGE,
                       "the primary tags of a series take %zu bytes, at most %d are "
                       "allowed",
                       scratch[1].size, LIMIT_SERIES_KEY_SIZE_MAX);
    }
    if (code != ERR_OK) {
        return code;
    }
    s->tags = arena_copy(&w->arena, buf_bytes(&scratch[0]));
    s->key = scratch[0].size == scratch[1].size ? s->tags
                                                : arena_copy(&w->arena, buf_bytes(&scratch[1]));
    return ERR_OK;
}

/* Whether the message holds one valid value for each tag, and nothing else. Only the last may have
 * a two-byte length prefix, as the labels of a metric often do. */
static bool is_plain(const struct write_batch *w, struct bytes message, const struct tag_order *t)
{
    size_t at = 0;
    size_t checked = 0; /* bytes that need no further check for UTF-8 */
    for (size_t i = 0; i < t->count; i++) {
        if (at + 2 > message.size || message.data[at] != VALUE_TAG) {
            return false;
        }
        size_t size = message.data[at + 1];
        const struct tag *tag = &w->table->tags[t->place[i]];
        uint32_t characters_max = declared_characters_max(&tag->declared);
        if (size > ONE_BYTE_MAX) {
            size_t high = at + 2 < message.size ? message.data[at + 2] : 0;
            if (i + 1 < t->count || high == 0 || high > ONE_BYTE_MAX ||
                !utf8_is_valid(bytes_of(message.data, at))) {
                return false;
            }
            size = (size & ONE_BYTE_MAX) | high << 7;
            checked = ++at + 2;
        }
        if (size > (characters_max > 0 ? characters_max : tag->size_max)) {
            return false;
        }
        at += 2 + size;
    }
    /* The bytes between the values are ASCII, so the message is valid UTF-8 exactly if all values
     * are. */
    return at == message.size && at <= LIMIT_SERIES_KEY_SIZE_MAX &&
           utf8_is_valid(checked == 0 ? message : bytes_of(message.data + checked, at - checked));
}

/* Fast path for a message that is_plain() accepts. Its key is a copy of the message, with each
 * protobuf field tag replaced by the tag id. */
static void read_plain_series(struct write_batch *w, struct bytes message,
                              const struct tag_order *t, struct write_series *s)
{
    uint8_t *key = arena_take(&w->arena, message.size);
    memcpy(key, message.data, message.size);
    for (size_t i = 0, at = 0; i < t->count; i++) {
        key[at] = (uint8_t)w->table->tags[t->place[i]].id;
        at += 2 + (size_t)message.data[at + 1];
    }
    s->key = bytes_of(key, message.size);
    s->tags = bytes_of(key, message.size);
}

enum err_code write_series_read(struct write_batch *w, const struct write_fields *names,
                                const struct write_fields *series, struct err *e)
{
    struct tag_order t = {0};
    enum err_code code = read_tag_names(w, names, &t, e);
    if (code != ERR_OK) {
        return code;
    }
    w->series_count = series->count;
    w->series = arena_array(&w->arena, series->count, sizeof *w->series);
    struct buf scratch[3] = {{0}, {0}, {0}};
    struct cursor c = cursor_of(series->span);
    struct wire_field f;
    size_t i = 0;
    while (code == ERR_OK && wire_next(&c, &f)) {
        if (f.number != PB_WRITE_REQUEST_SERIES) {
            continue;
        }
        if (t.plain && is_plain(w, f.bytes, &t)) {
            read_plain_series(w, f.bytes, &t, &w->series[i++]);
        } else {
            code = read_series(w, f.bytes, &t, &w->series[i++], scratch, e);
        }
    }
    /* Hash in a separate loop, because reading a key in words right after writing it byte by byte
     * is slow. */
    for (size_t k = 0; code == ERR_OK && k < w->series_count; k++) {
        w->series[k].hash = series_key_hash(w->series[k].key);
    }
    for (size_t k = 0; k < sizeof scratch / sizeof scratch[0]; k++) {
        buf_deinit(&scratch[k]);
    }
    return code;
}
