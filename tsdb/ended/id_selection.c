/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes the ids of a step, finds their series, and changes the tags of those. */
#include "tsdb/ended/id_selection.h"
#include "base/check.h"
#include "base/mem.h"
#include "base/sorted.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "tsdb/catalog/resident_series.h"
#include "tsdb/catalog/tag_values.h"
#include "tsdb/ended/ended_retag.h"

enum { RUN_SIZE_MIN = 3 };

#define ID_END (UINT64_C(1) << 62)

static enum err_code put_assignment(const struct table *t, struct bytes message, struct buf *out,
                                    struct err *e)
{
    struct tag_values values;
    enum err_code code = tag_values_init(&values, t, message, PB_SERIES_CHANGE_VALUES, e);
    if (code == ERR_OK) {
        ended_retag_put_assignment(&values, out);
        tag_values_deinit(&values);
    }
    return code;
}

/* 'starts' has the offset of each assignment, and then the end of the last. */
static void read_runs(struct id_selection *s, struct cursor *in, const struct id_list *starts)
{
    s->runs = mem_array(in->size / RUN_SIZE_MIN + 1, sizeof *s->runs);
    s->assignments = mem_array(in->size / RUN_SIZE_MIN + 1, sizeof *s->assignments);
    for (uint64_t last = 0; in->size > 0;) {
        uint64_t distance = cursor_varint(in);
        uint64_t more = cursor_varint(in);
        uint64_t number = cursor_varint(in);
        in->bad = in->bad || distance == 0 || distance >= ID_END || more >= ID_END ||
                  last + distance + more >= ID_END || number >= starts->count - 1;
        if (in->bad) {
            return;
        }
        const uint64_t *start = &starts->items[number];
        s->assignments[s->run_count] = bytes_of(s->stored.data + start[0], start[1] - start[0]);
        s->runs[s->run_count++] = (struct series_run){last + distance, last + distance + more};
        s->series_count += more + 1;
        last += distance + more;
    }
}

enum err_code id_selection_init(struct id_selection *s, const struct table *t, struct bytes encoded,
                                struct err *e)
{
    struct cursor in = cursor_of(encoded);
    struct id_list starts = {0};
    enum err_code code = ERR_OK;
    *s = (struct id_selection){.digest = cursor_u64(&in)};
    id_list_add(&starts, 0);
    for (uint64_t left = cursor_varint(&in); left > 0 && !in.bad && code == ERR_OK; left--) {
        code = put_assignment(t, cursor_blob(&in), &s->stored, e);
        id_list_add(&starts, s->stored.size);
    }
    if (code == ERR_OK) {
        read_runs(s, &in, &starts);
    }
    if (code == ERR_OK && (in.bad || s->run_count == 0 || !table_counts_series(t))) {
        code = err_set(e, ERR_INVALID, "the series ids of a delete or tag change are malformed");
    }
    id_list_deinit(&starts);
    if (code != ERR_OK) {
        id_selection_deinit(s);
    }
    return code;
}

void id_selection_deinit(struct id_selection *s)
{
    mem_free(s->runs);
    mem_free(s->assignments);
    buf_deinit(&s->stored);
    *s = (struct id_selection){0};
}

/* --- finding the series --- */

size_t series_runs_find(const struct series_run *runs, size_t count, uint64_t id)
{
    size_t at = sorted_place(runs, count, SORTED_BY(struct series_run, last), id);
    return at < count && runs[at].first <= id ? at : SIZE_MAX;
}

bool id_selection_has(const struct id_selection *s, uint64_t id)
{
    return series_runs_find(s->runs, s->run_count, id) != SIZE_MAX;
}

struct series *id_selection_next_in_memory(const struct id_selection *s,
                                           const struct series_set *set, size_t *position)
{
    const struct resident_series all = resident_series_of(set, UINT64_MAX);
    while (*position < all.count) {
        struct series *series = resident_series_at(&all, (*position)++);
        if (id_selection_has(s, series->id)) {
            return series;
        }
    }
    return NULL;
}

static bool overlaps(const void *selection, const struct ended_bounds *b)
{
    const struct id_selection *s = selection;
    size_t at =
        sorted_place(s->runs, s->run_count, SORTED_BY(struct series_run, last), b->id_first);
    return at < s->run_count && s->runs[at].first <= b->id_last;
}

static bool matches(const void *selection, const struct series *series)
{
    return id_selection_has(selection, series->id);
}

struct series_choice id_selection_choice(const struct id_selection *s)
{
    struct series_choice c = series_all();
    c.overlaps = overlaps;
    c.matches = matches;
    c.context = s;
    return c;
}

enum err_code id_selection_verify(const struct id_selection *s, struct version *current,
                                  const struct table *t, struct err *e)
{
    const struct tsdb_view now = view_of_current(current);
    const struct series *series = NULL;
    uint64_t digest = 0;
    for (size_t at = 0; (series = id_selection_next_in_memory(s, t->series, &at)) != NULL;) {
        digest += series->hash;
    }
    struct ended_scan scan;
    ended_scan_init(&scan, &now, t, id_selection_choice(s));
    while ((series = ended_scan_next(&scan)) != NULL) {
        digest += scan.woken == NULL ? series->hash : 0;
    }
    enum err_code code = ended_scan_end(&scan, e);
    return code != ERR_OK || digest == s->digest
               ? code
               : err_set(e, ERR_STATE,
                         "lost log entries have changed the series of table \"%s\": repeat the "
                         "delete or tag change",
                         t->name);
}

/* --- changing tags --- */

bool id_selection_retag(const struct id_selection *s, const struct series *series, struct buf *out)
{
    size_t run = series_runs_find(s->runs, s->run_count, series->id);
    CHECK(run != SIZE_MAX);
    return ended_retag_assign(s->assignments[run], series_tags(series, UINT64_MAX), out);
}

static void retag_file(const struct id_selection *s, struct ended_file *f, uint64_t index)
{
    struct retag_by_id change = {0};
    for (struct ended_ids ids = ended_ids_of(f); ended_ids_next(&ids);) {
        size_t run = series_runs_find(s->runs, s->run_count, ids.id);
        retag_by_id_add(&change, ids.id, run != SIZE_MAX ? s->assignments[run] : (struct bytes){0});
    }
    if (retag_by_id_end(&change, index, &f->retags) && index < f->stale_index) {
        f->stale_index = index;
    }
}

uint64_t id_selection_retag_files(const struct id_selection *s, struct ended_set *ended,
                                  uint64_t index)
{
    uint64_t size = 0;
    for (size_t i = 0; i < ended->count; i++) {
        struct ended_file *f = &ended->files[i];
        size_t before = f->retags.size;
        if (overlaps(s, &f->head->bounds)) {
            retag_file(s, f, index);
        }
        size += f->retags.size - before;
    }
    return size;
}

uint64_t id_selection_retag_size(const struct id_selection *s)
{
    uint64_t size = (uint64_t)s->run_count * 2 * RETAG_EDGE_SIZE;
    for (size_t i = 0; i < s->run_count; i++) {
        bool repeats = i > 0 && s->assignments[i].data == s->assignments[i - 1].data;
        size += repeats ? 0 : s->assignments[i].size;
    }
    return size;
}
