/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and loads the state of the ended series. */
#include "tsdb/series/ended_section.h"
#include "tsdb/ended/ended_scan.h"
#include "tsdb/series/retirement.h"
#include "tsdb/state/db.h"
#include "tsdb/tsdb_excerpt.h"

static void put_table(const struct table *t, const struct ended_set *ended, struct buf *out)
{
    buf_put_varint(out, t->id);
    buf_put_varint(out, ended->count);
    for (size_t i = 0; i < ended->count; i++) {
        const struct ended_file *f = &ended->files[i];
        buf_put_varint(out, f->head->number);
        buf_put_varint(out, f->stale_index + 1);
        id_list_encode(&f->dead, out);
        buf_put_blob(out, buf_bytes(&f->retags));
    }
    size_t count = series_set_woken_count(t->series, UINT64_MAX);
    buf_put_varint(out, count);
    for (size_t i = 0; i < count; i++) {
        const struct woken_series *w = series_set_woken(t->series, i);
        buf_put_varint(out, w->series->id);
        buf_put_varint(out, w->series->index_created);
        buf_put_varint(out, w->index);
        buf_put_blob(out, w->series->key);
        buf_put_blob(out, series_tags(w->series, UINT64_MAX));
    }
}

void ended_section_encode(const struct tsdb *db, struct buf *out)
{
    const struct catalog *c = db->versions.current->catalog;
    bool is_freezing = db->versions.current->frozen != NULL && db->freeze == NULL;
    for (size_t i = 0; db->has_ended && is_freezing && i < catalog_table_count(c); i++) {
        const struct table *t = catalog_table(c, i);
        if (series_set_ended(t->series) != NULL) {
            put_table(t, series_set_ended(t->series), out);
        }
    }
}

/* Without 'parts', it only skips the entry. */
static enum err_code load_file(const struct part_set *parts, struct cursor *in,
                               struct ended_set *ended, struct buf *scratch, struct err *e)
{
    uint64_t number = cursor_varint(in);
    struct ended_file f = {.stale_index = cursor_varint(in) - 1};
    id_list_decode(&f.dead, in, ENDED_FILE_SERIES_MAX);
    struct bytes retags = cursor_blob(in);
    in->bad =
        in->bad || (ended->count > 0 && number <= ended->files[ended->count - 1].head->number);
    struct part *part = in->bad || parts == NULL ? NULL : ended_part(parts, number);
    enum err_code code = part != NULL ? ended_file_read_head(part, scratch, &f.head, e) : ERR_OK;
    if (f.head == NULL) {
        id_list_deinit(&f.dead);
        return code;
    }
    in->bad = f.dead.count >= f.head->count;
    buf_put_bytes(&f.retags, retags);
    *ended_set_add(ended, f.head) = f;
    return ERR_OK;
}

static void load_woken(const struct tsdb *db, struct cursor *in, struct series_set *set)
{
    uint64_t before = 0;
    for (uint64_t left = cursor_varint(in); left > 0 && !in->bad; left--) {
        uint64_t id = cursor_varint(in);
        uint64_t index_created = cursor_varint(in);
        uint64_t index = cursor_varint(in);
        struct bytes key = cursor_blob(in);
        struct bytes tags = cursor_blob(in);
        in->bad = in->bad || id == 0 || id >= db->series_id_next || index < before ||
                  index > tsdb_applied_index(db) || tags.size < key.size ||
                  series_set_find(set, series_key_hash(key), key) != NULL;
        if (!in->bad) {
            series_set_wake(set, series_new(id, index_created, key, tags), index);
        }
        before = index;
    }
}

static enum err_code load_table(struct tsdb *db, struct cursor *in, const struct table *t,
                                const struct tsdb_excerpt *excerpt, struct err *e)
{
    const struct version *v = db->versions.current;
    bool is_wanted = excerpt == NULL || excerpt->wants(excerpt->self, v->catalog, t);
    struct ended_set *ended = ended_set_copy(NULL);
    enum err_code code = ERR_OK;
    ended->weaken = db->weaken;
    series_set_put_ended(t->series, ended);
    struct buf scratch = {0}; /* shared, because the page faults of a new one dominate a start */
    for (uint64_t left = cursor_varint(in); left > 0 && !in->bad && code == ERR_OK; left--) {
        code = load_file(is_wanted ? v->parts : NULL, in, ended, &scratch, e);
    }
    buf_deinit(&scratch);
    if (code == ERR_OK) {
        ended_set_summarize(ended);
        load_woken(db, in, t->series);
    }
    db->has_ended = true;
    return code;
}

enum err_code ended_section_load(struct tsdb *db, struct bytes section,
                                 const struct tsdb_excerpt *excerpt, struct err *e)
{
    struct cursor in = cursor_of(section);
    enum err_code code = ERR_OK;
    while (in.size > 0 && !in.bad && code == ERR_OK) {
        const struct table *t =
            catalog_table_of_id(db->versions.current->catalog, cursor_varint(&in));
        in.bad = in.bad || t == NULL || !retirement_suits(t) || series_set_ended(t->series) != NULL;
        code = in.bad ? ERR_OK : load_table(db, &in, t, excerpt, e);
    }
    db_count_series(db);
    return in.bad ? err_set(e, ERR_CORRUPT, "the ended series of the manifest are malformed")
                  : code;
}
