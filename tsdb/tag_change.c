/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/tag_change.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"
#include "tsdb/catalog/series.h"
#include "tsdb/query/scan_protobuf.h"

/* What becomes of one tag of the table. */
struct new_value {
    bool given;
    bool null;
    struct buf stored;
};

struct change {
    struct scan_request request; /* which series */
    struct new_value *values;    /* by place of the tag */
};

static void close_change(struct change *c)
{
    for (size_t i = 0; c->values != NULL && i < c->request.table->tag_count; i++) {
        buf_deinit(&c->values[i].stored);
    }
    mem_free(c->values);
    scan_request_deinit(&c->request);
}

/* --- the request --- */

static enum err_code take_value(struct change *c, size_t place, bool null, struct bytes text,
                                struct err *e)
{
    const struct tag *tag = &c->request.table->tags[place];
    struct new_value *v = &c->values[place];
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
    if (!null && value_parse_tag(tag->type, tag->size_max, text, &v->stored, e) != ERR_OK) {
        return err_wrap(e, "tag \"%s\"", tag->name);
    }
    return ERR_OK;
}

static enum err_code read_value(struct change *c, struct bytes message, struct err *e)
{
    struct bytes name = {0};
    struct bytes text = {0};
    bool null = false;
    struct cursor in = cursor_of(message);
    struct wire_field f;
    while (wire_next(&in, &f)) {
        if (f.number == PB_TAG_VALUE_TAG) {
            name = wire_bytes(&in, &f);
        } else if (f.number == PB_TAG_VALUE_VALUE) {
            text = wire_bytes(&in, &f);
        } else if (f.number == PB_TAG_VALUE_NULL) {
            null = wire_bool(&in, &f);
        }
    }
    if (in.bad) {
        return err_set(e, ERR_INVALID, "a tag value of the request is malformed");
    }
    size_t place = table_find_tag(c->request.table, name, 0);
    if (place == SIZE_MAX) {
        int size =
            (int)(name.size < LIMIT_SCHEMA_NAME_SIZE_MAX ? name.size : LIMIT_SCHEMA_NAME_SIZE_MAX);
        return err_set(e, ERR_NOT_FOUND, "no tag \"%.*s\" in table \"%s\"", size,
                       (const char *)name.data, c->request.table->name);
    }
    return take_value(c, place, null, text, e);
}

static enum err_code open_change(struct change *c, const struct catalog *catalog,
                                 struct bytes request, struct err *e)
{
    *c = (struct change){0};
    enum err_code code = scan_protobuf_read_delete(&c->request, catalog, request, false, e);
    if (code != ERR_OK) {
        return code;
    }
    c->values = mem_array(c->request.table->tag_count + 1, sizeof *c->values);
    struct cursor in = cursor_of(request);
    struct wire_field f;
    while (code == ERR_OK && wire_next(&in, &f)) {
        code =
            f.number == PB_SET_TAGS_REQUEST_VALUES ? read_value(c, wire_bytes(&in, &f), e) : ERR_OK;
    }
    if (code != ERR_OK) {
        close_change(c);
    }
    return code;
}

enum err_code tag_change_check(const struct catalog *catalog, struct bytes request, struct err *e)
{
    struct change c;
    enum err_code code = open_change(&c, catalog, request, e);
    if (code == ERR_OK) {
        close_change(&c);
    }
    return code;
}

/* --- carrying it out --- */

/* The tags of a series after the change. False: they are what they were. */
static bool make_tags(const struct change *c, const struct series *s, struct buf *out)
{
    const struct table *t = c->request.table;
    struct bytes before = series_tags(s, UINT64_MAX);
    buf_reset(out);
    for (size_t i = 0; i < t->tag_count; i++) {
        const struct new_value *v = &c->values[i];
        struct bytes value;
        if (v->given && !v->null) {
            tags_put(out, t->tags[i].id, buf_bytes(&v->stored));
        } else if (!v->given && tags_find(before, t->tags[i].id, &value)) {
            tags_put(out, t->tags[i].id, value);
        }
    }
    return !bytes_equal(before, buf_bytes(out));
}

typedef void series_visitor(struct tsdb *db, struct series_set *set, struct series *s,
                            uint64_t index, struct bytes tags);

static void set_tags(struct tsdb *db, struct series_set *set, struct series *s, uint64_t index,
                     struct bytes tags)
{
    size_t size = sizeof(struct changed_tags) + series_tags(s, UINT64_MAX).size;
    versions_discard(&db->versions, series_set_tags(set, s, index, tags), size, mem_free);
}

/* The series that may match: all, or the only one. */
struct candidates {
    struct series_set *set;
    struct series *only; /* NULL: all of the set */
    size_t count;
};

static struct candidates find_candidates(const struct change *c)
{
    struct candidates found = {.set = c->request.table->series};
    struct buf key = {0};
    found.count = series_set_count(found.set);
    if (scan_request_key(&c->request, &key)) {
        struct bytes k = buf_bytes(&key); /* may be empty */
        found.only = series_set_find(found.set, series_key_hash(k), k);
        found.count = found.only != NULL ? 1 : 0;
    }
    buf_deinit(&key);
    return found;
}

/* How many series match; *size, what their tags take more than before. NULL: only looks. */
static uint64_t visit(struct tsdb *db, const struct change *c, uint64_t index,
                      series_visitor *visitor, int64_t *size)
{
    struct candidates candidates = find_candidates(c);
    struct buf tags = {0};
    uint64_t found = 0;
    *size = 0;
    for (size_t i = 0; i < candidates.count; i++) {
        struct series *s =
            candidates.only != NULL ? candidates.only : series_set_at(candidates.set, i);
        if (!scan_request_matches(&c->request, s)) {
            continue;
        }
        found++;
        if (make_tags(c, s, &tags)) {
            *size += (int64_t)tags.size - (int64_t)series_tags(s, UINT64_MAX).size;
            if (visitor != NULL) {
                visitor(db, candidates.set, s, index, buf_bytes(&tags));
            }
        }
    }
    buf_deinit(&tags);
    return found;
}

enum err_code tag_change_apply(struct tsdb *db, struct bytes request, uint64_t index,
                               uint64_t *series, struct err *e)
{
    struct change c;
    int64_t size = 0;
    *series = 0;
    enum err_code code = open_change(&c, db->versions.current->catalog, request, e);
    if (code != ERR_OK) {
        return code;
    }
    *series = visit(db, &c, index, NULL, &size);
    if (size > 0 && db->series_size + (uint64_t)size > LIMIT_SERIES_SIZE_MAX) {
        code = err_set(e, ERR_FULL,
                       "the tags of all series take %" PRIu64 " bytes, at most %d are allowed",
                       db->series_size, LIMIT_SERIES_SIZE_MAX);
    } else {
        struct series_set *set = c.request.table->series;
        (void)visit(db, &c, index, set_tags, &size);
        series_set_resize(set, size);
        void *past = series_set_forget_past(set, index);
        versions_discard(&db->versions, past, series_past_size(past), series_free_past);
        db->series_size += (uint64_t)size;
        db_grow_manifest(db, size > 0 ? (uint64_t)size : 0);
        versions_put(&db->versions, versions_copy(&db->versions)); /* so that the old ones go */
    }
    close_change(&c);
    return code;
}
