/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and validates the measurement and tags of a line, and maps all spellings of a series to
 * one entry. */
#include "ingest/lines/line_series.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/utf8.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/schema_rules.h"

enum {
    TAG_OVERHEAD_SIZE = 16, /* most bytes that a tag adds to a series key, besides its value */
    LINE_SIZE_SHORT = 64,
    EXPECTED_COUNT_MAX = 6000,
};

/* --- tags --- */

static enum err_code check_new_tag(struct line_tables *set, const struct line_table *t,
                                   struct bytes name, struct err *e)
{
    const struct row_draft *d = &t->draft;
    if (!set->create) {
        return err_set(e, ERR_NOT_FOUND, "no tag \"%.*s\" in table \"%.*s\"",
                       line_table_shown(name), (const char *)name.data, line_table_shown(d->name),
                       (const char *)d->name.data);
    }
    size_t primary = 0;
    for (size_t i = 0; i < d->tag_count; i++) {
        primary += d->tags[i].primary ? 1 : 0;
    }
    size_t others = d->table == NULL ? 0 : d->table->tag_count - d->table->primary_count;
    if (schema_check_tag_count(CLUSTER_VERSION_MIN, primary + others + 1, e) != ERR_OK ||
        schema_check_primary_count(CLUSTER_VERSION_MIN, primary + 1, e) != ERR_OK) {
        return err_wrap(e, "tag \"%.*s\"", line_table_shown(name), (const char *)name.data);
    }
    enum err_code code = schema_check_name(CLUSTER_VERSION_MIN, "tag", name, e);
    return code == ERR_OK ? line_limits_take_column(&set->limits, e) : code;
}

/* Adds a tag to the draft: a tag of the table that no line has used yet, or a new tag. */
static enum err_code add_tag(struct line_tables *set, struct line_table *t, struct bytes name,
                             size_t written_size, size_t *place, struct err *e)
{
    const struct table *table = t->draft.table;
    size_t known = table == NULL ? SIZE_MAX : table_find_tag(table, name, 0);
    struct draft_tag tag = {.name = name, .type = VALUE_STRING, .primary = true, .fresh = true};
    tag.size_max = LIMIT_STRING_SIZE_MAX;
    /* A line's own "_tag" is part of the name. JSON may be an export, which has stored names. */
    if (written_size < name.size ||
        (!set->is_literal && point_name_stem(POINT_TAG, name).size > 0)) {
        tag.written = (struct written_name){written_size, set->is_literal};
    }
    if (known != SIZE_MAX) {
        tag = (struct draft_tag){.name = name,
                                 .type = table->tags[known].type,
                                 .size_max = table->tags[known].size_max,
                                 .characters_max =
                                     declared_characters_max(&table->tags[known].declared)};
        tag.written = written_name_of(table_field(table, table_tag_index(table, known)));
    } else if (check_new_tag(set, t, name, e) != ERR_OK) {
        return e->code;
    }
    *place = row_draft_add_tag(&t->draft, &tag);
    return ERR_OK;
}

static enum err_code check_tag(struct line_tables *set, const struct draft_tag *tag,
                               struct bytes value, struct err *e)
{
    if (tag->type == VALUE_STRING && value.size <= tag->size_max && utf8_is_valid(value) &&
        !utf8_exceeds(value, tag->characters_max)) {
        return ERR_OK;
    }
    buf_reset(&set->scratch);
    return value_parse_tag(tag->type, tag->size_max, value, &set->scratch, e) == ERR_OK &&
                   value_check_characters(value, tag->characters_max, e) == ERR_OK
               ? ERR_OK
               : err_wrap(e, "tag \"%.*s\"", line_table_shown(tag->name),
                          (const char *)tag->name.data);
}

static bool has_added_suffix(const struct draft_tag *tag)
{
    return tag->written.size > 0 && tag->written.size < tag->name.size;
}

static enum err_code read_tag(struct line_tables *set, struct line_table *t,
                              struct line_tag written, size_t i, struct line_tag_list *tags,
                              struct err *e)
{
    enum err_code code = ERR_OK;
    struct bytes name = line_tables_unescape(set, LINE_TAG, written.name);
    struct bytes value = line_tables_unescape(set, LINE_TAG, written.value);
    size_t written_size = name.size;
    size_t place = row_draft_find_tag(&t->draft, name, i);
    if (place == SIZE_MAX || has_added_suffix(&t->draft.tags[place])) {
        name = arena_copy(&set->arena, line_table_resolve(set, t, POINT_TAG, name));
        place = row_draft_find_tag(&t->draft, name, i);
    }
    if (place == SIZE_MAX) {
        code = add_tag(set, t, name, written_size, &place, e);
    }
    if (code == ERR_OK && tags->values[place].data != NULL) {
        code = err_set(e, ERR_INVALID, "tag \"%.*s\" is given twice", line_table_shown(name),
                       (const char *)name.data);
    }
    if (code == ERR_OK) {
        code = check_tag(set, &t->draft.tags[place], value, e);
    }
    if (code == ERR_OK) {
        tags->values[place] = value;
        bool text = t->draft.tags[place].type == VALUE_STRING;
        tags->stored[place] = text ? value : arena_copy(&set->arena, buf_bytes(&set->scratch));
        tags->end = place < tags->end ? tags->end : place + 1;
        tags->count++;
        tags->size += value.size + TAG_OVERHEAD_SIZE;
    }
    return code;
}

static void clear_tags(struct line_tag_list *tags)
{
    memset(tags->values, 0, tags->end * sizeof *tags->values);
    memset(tags->stored, 0, tags->end * sizeof *tags->stored);
    tags->end = 0;
    tags->count = 0;
    tags->size = 0;
}

static enum err_code check_tags(const struct line_table *t, const struct line_tag_list *tags,
                                struct err *e)
{
    for (size_t i = 0; i < t->draft.tag_count; i++) {
        const struct draft_tag *tag = &t->draft.tags[i];
        if (tag->not_null && tags->values[i].data == NULL) {
            return err_set(e, ERR_INVALID, "tag \"%.*s\" is missing", line_table_shown(tag->name),
                           (const char *)tag->name.data);
        }
    }
    return tags->size <= LIMIT_SERIES_KEY_SIZE_MAX
               ? ERR_OK
               : err_set(e, ERR_RANGE, "its tags take more than %d bytes",
                         LIMIT_SERIES_KEY_SIZE_MAX);
}

/* Reads all tags of a series from the text after its measurement. */
static enum err_code read_tags(struct line_tables *set, struct line_table *t, struct bytes left,
                               struct line_tag_list *tags, struct err *e)
{
    enum err_code code = ERR_OK;
    clear_tags(tags);
    for (size_t i = 0; left.size > 0 && code == ERR_OK; i++) {
        struct line_tag tag;
        code = line_take_tag(&left, &tag.name, &tag.value, e);
        if (code == ERR_OK) {
            code = read_tag(set, t, tag, i, tags, e);
        }
    }
    return code == ERR_OK ? check_tags(t, tags, e) : code;
}

/* --- fast path for "plain" series texts: no escapes, and only primary string tags in table order
 * --- */

/* Returns a mask with the top bit set in the first byte of 'word' that equals 'byte'. Later bytes
 * may be false positives. */
static uint64_t mark_byte(uint64_t word, uint8_t byte)
{
    const uint64_t each = UINT64_C(0x0101010101010101);
    word ^= byte * each;
    return (word - each) & ~word & 0x80 * each;
}

/* Returns the next comma or equals sign, or 'end'. The eight bytes before 'end' must be
 * readable. */
static const uint8_t *find_separator(const uint8_t *p, const uint8_t *end)
{
    for (; p < end; p += 8) {
        size_t left = (size_t)(end - p);
        uint64_t word = left >= 8 ? bytes_get_u64(p) : bytes_get_u64(end - 8) >> (64 - 8 * left);
        uint64_t marks = mark_byte(word, ',') | mark_byte(word, '=');
        if (marks != 0 || left <= 8) {
            return marks != 0 ? p + __builtin_ctzll(marks) / 8 : end;
        }
    }
    return end;
}

/* Consumes the text up to the next comma or equals sign, or up to the end. */
static inline struct bytes take_word(struct bytes *left, bool is_long)
{
    size_t size =
        is_long ? (size_t)(find_separator(left->data, left->data + left->size) - left->data) : 0;
    while (!is_long && size < left->size && left->data[size] != ',' && left->data[size] != '=') {
        size++;
    }
    struct bytes word = bytes_of(left->data, size);
    *left = bytes_of(left->data + size, left->size - size);
    return word;
}

static bool take_byte(struct bytes *left, uint8_t byte)
{
    if (left->size == 0 || left->data[0] != byte) {
        return false;
    }
    *left = bytes_of(left->data + 1, left->size - 1);
    return true;
}

/* Finds the tag 'name' at *place or later. Returns NULL if it is not there, if it is written under
 * another name, or if a NOT NULL tag would be skipped. */
static const struct draft_tag *skip_to_tag(const struct row_draft *d, struct bytes name,
                                           size_t *place)
{
    for (; *place < d->tag_count; (*place)++) {
        const struct draft_tag *tag = &d->tags[*place];
        if (bytes_equal(tag->name, name)) {
            return has_added_suffix(tag) ? NULL : tag;
        }
        if (tag->not_null) {
            break;
        }
    }
    return NULL;
}

/* Stores the value of a primary string tag, or returns false. The value must already be valid
 * UTF-8. */
static inline bool put_plain_tag(const struct draft_tag *tag, size_t place, struct bytes value,
                                 struct line_tag_list *tags)
{
    if (!tag->primary || tag->type != VALUE_STRING || value.size == 0 ||
        value.size > tag->size_max || utf8_exceeds(value, tag->characters_max)) {
        return false;
    }
    tags->values[place] = value;
    tags->stored[place] = value;
    tags->end = place + 1;
    tags->count++;
    tags->size += value.size + TAG_OVERHEAD_SIZE;
    return true;
}

static inline bool ends_plain_tags(const struct row_draft *d, const struct line_tag_list *tags)
{
    for (size_t i = tags->end; i < d->tag_count; i++) {
        if (d->tags[i].not_null) {
            return false;
        }
    }
    return tags->size <= LIMIT_SERIES_KEY_SIZE_MAX;
}

/* Fast path of read_tags(), for UTF-8 without a backslash. Returns false unless the tags are valid
 * primary string tags in table order. */
static bool read_plain_tags(const struct row_draft *d, struct bytes left,
                            struct line_tag_list *tags)
{
    bool is_long = left.size >= 8;
    clear_tags(tags);
    while (take_byte(&left, ',')) {
        size_t place = tags->end;
        const struct draft_tag *tag = skip_to_tag(d, take_word(&left, is_long), &place);
        if (tag == NULL || !take_byte(&left, '=') ||
            !put_plain_tag(tag, place, take_word(&left, is_long), tags)) {
            return false;
        }
    }
    return left.size == 0 && ends_plain_tags(d, tags);
}

/* --- series --- */

static bool is_series(const void *item, const void *key)
{
    return bytes_equal(((const struct line_series *)item)->written, *(const struct bytes *)key);
}

static void begin_key(struct buf *key, const struct row_draft *d)
{
    buf_reset(key);
    buf_put_u8(key, 0);
    buf_put_blob(key, d->name);
}

static void put_key_tag(struct buf *key, size_t place, struct bytes stored)
{
    buf_put_u16(key, (uint16_t)place);
    buf_put_blob(key, stored);
}

/* Builds the canonical key of a series from the stored values of its primary tags. Keys and series
 * texts share one map, and a key's leading zero byte distinguishes them. */
static struct bytes key_tags(struct line_tables *set, const struct row_draft *d,
                             const struct line_tag_list *tags)
{
    begin_key(&set->scratch, d);
    for (size_t i = 0; i < d->tag_count; i++) {
        if (d->tags[i].primary && tags->values[i].data != NULL) {
            put_key_tag(&set->scratch, i, tags->stored[i]);
        }
    }
    return buf_bytes(&set->scratch);
}

/* Takes memory only for the tags that the series has: the table may have hundreds. */
static struct draft_series *make_draft(struct line_tables *set, const struct line_tag_list *tags,
                                       size_t tag_count)
{
    struct draft_series *s = arena_take(&set->arena, sizeof *s);
    *s = (struct draft_series){.values = arena_take(&set->arena, tags->count * sizeof *s->values)};
    for (size_t i = 0; i < tag_count; i++) {
        if (tags->values[i].data != NULL) {
            s->values[s->count++] = (struct draft_value){i, tags->values[i]};
        }
    }
    CHECK(s->count == tags->count);
    return s;
}

static struct line_series *put_series(struct line_series_map *m, struct line_tables *set,
                                      struct bytes written, uint64_t hash,
                                      const struct line_series *like)
{
    struct line_series *s = arena_take(&set->arena, sizeof *s);
    *s = *like;
    s->written = written;
    index_map_put(&m->items, hash, s);
    return s;
}

static const struct line_series *find_key(const struct line_series_map *m, struct bytes key)
{
    return index_map_find(&m->items, hash64(key), is_series, &key);
}

/* Adds canonical keys to the map for the table's series that so far are known only by their
 * text. */
static void key_table(struct line_series_map *m, struct line_tables *set, struct line_table *t)
{
    for (const struct line_series *s = t->unkeyed; s != NULL; s = s->older) {
        begin_key(&set->scratch, &t->draft);
        for (size_t i = 0; i < s->draft->count; i++) {
            put_key_tag(&set->scratch, s->draft->values[i].place, s->draft->values[i].text);
        }
        struct bytes key = arena_copy(&set->arena, buf_bytes(&set->scratch));
        (void)put_series(m, set, key, hash64(key), s);
    }
    t->unkeyed = NULL;
    t->keyed = true;
}

void line_series_expect(struct line_series_map *m, size_t text_size)
{
    size_t count = text_size / LINE_SIZE_SHORT;
    index_map_reserve(&m->items, count < EXPECTED_COUNT_MAX ? count : EXPECTED_COUNT_MAX);
}

void line_series_clear(struct line_series_map *m)
{
    index_map_deinit(&m->items);
}

const struct line_series *line_series_find(struct line_series_map *m, struct bytes written)
{
    m->hash = hash64(written);
    return index_map_find(&m->items, m->hash, is_series, &written);
}

static bool has_tag_outside_key(const struct row_draft *d, const struct line_tag_list *tags)
{
    for (size_t i = 0; i < tags->end; i++) {
        if (!d->tags[i].primary && tags->values[i].data != NULL) {
            return true;
        }
    }
    return false;
}

/* Finds or creates the series for m->tags by its canonical key. Another spelling may have created
 * it already. */
static enum err_code find_by_key(struct line_series_map *m, struct line_tables *set,
                                 struct line_series *out, struct err *e)
{
    struct line_table *t = out->table;
    key_table(m, set, t);
    struct bytes key = key_tags(set, &t->draft, &m->tags);
    const struct line_series *same = find_key(m, key);
    bool has_more = has_tag_outside_key(&t->draft, &m->tags);
    if (same != NULL) {
        *out = *same;
        out->given = has_more ? make_draft(set, &m->tags, m->tags.end) : NULL;
        return ERR_OK;
    }
    enum err_code code = line_limits_take_series(&set->limits, &t->draft, m->tags.stored, e);
    if (code == ERR_OK) {
        out->written = arena_copy(&set->arena, key);
        out->draft = make_draft(set, &m->tags, m->tags.end);
        out->given = has_more ? out->draft : NULL;
    }
    return code;
}

static enum err_code make_plain(struct line_series_map *m, struct line_tables *set,
                                struct line_series *out, struct err *e)
{
    enum err_code code =
        line_limits_take_series(&set->limits, &out->table->draft, m->tags.stored, e);
    out->draft = code == ERR_OK ? make_draft(set, &m->tags, m->tags.end) : NULL;
    return code;
}

enum err_code line_series_read(struct line_series_map *m, struct line_tables *set,
                               struct bytes written, struct line_series *out, struct err *e)
{
    struct bytes left = written;
    struct bytes name = line_take_measurement(&left);
    bool has_escapes = written.size > 0 && memchr(written.data, '\\', written.size) != NULL;
    if (has_escapes) {
        name = line_tables_unescape(set, LINE_MEASUREMENT, name);
    }
    struct line_table *t = NULL;
    enum err_code code = line_tables_find(set, name, &t, e);
    *out = (struct line_series){.table = t};
    if (code != ERR_OK) {
        return code;
    }
    m->tag_mark = t->draft.tag_count;
    bool plain = !has_escapes && utf8_is_valid(left) && read_plain_tags(&t->draft, left, &m->tags);
    if (plain && !t->keyed) {
        return make_plain(m, set, out, e);
    }
    code = plain ? ERR_OK : read_tags(set, t, left, &m->tags, e);
    return code == ERR_OK ? find_by_key(m, set, out, e) : code;
}

/* As read_plain_tags(), for a point. */
static bool take_plain_tags(const struct row_draft *d, const struct line_point *point,
                            struct line_tag_list *tags)
{
    clear_tags(tags);
    for (size_t i = 0; i < point->tag_count; i++) {
        size_t place = tags->end;
        const struct draft_tag *tag = skip_to_tag(d, point->tags[i].name, &place);
        if (tag == NULL || !utf8_is_valid(point->tags[i].value) ||
            !put_plain_tag(tag, place, point->tags[i].value, tags)) {
            return false;
        }
    }
    return ends_plain_tags(d, tags);
}

enum err_code line_series_take(struct line_series_map *m, struct line_tables *set,
                               const struct line_point *point, struct line_series *out,
                               struct err *e)
{
    struct line_table *t = out->table;
    enum err_code code = ERR_OK;
    m->tag_mark = t->draft.tag_count;
    if (point->is_canonical && !t->keyed && take_plain_tags(&t->draft, point, &m->tags)) {
        return make_plain(m, set, out, e);
    }
    clear_tags(&m->tags);
    for (size_t i = 0; i < point->tag_count && code == ERR_OK; i++) {
        struct line_tag tag = point->tags[i];
        tag.value = tag.value.size > 0 ? arena_copy(&set->arena, tag.value) : bytes_str("");
        code = read_tag(set, t, tag, i, &m->tags, e);
    }
    if (code == ERR_OK) {
        code = check_tags(t, &m->tags, e);
    }
    return code == ERR_OK ? find_by_key(m, set, out, e) : code;
}

void line_series_keep(struct line_series_map *m, struct line_tables *set, struct bytes written,
                      const struct line_series *s)
{
    if (s->written.size == 0) {
        struct line_series *kept = put_series(m, set, written, m->hash, s);
        kept->older = s->table->unkeyed;
        s->table->unkeyed = kept;
        return;
    }
    if (find_key(m, s->written) == NULL) {
        (void)put_series(m, set, s->written, hash64(s->written), s);
    }
    if (!bytes_equal(s->written, written)) {
        (void)put_series(m, set, written, m->hash, s);
    }
}

void line_series_forget(const struct line_series_map *m, const struct line_series *s)
{
    if (s->table != NULL) {
        row_draft_forget_tags(&s->table->draft, m->tag_mark);
    }
}
