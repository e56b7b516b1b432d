/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the key indexes of an ordinary table's parts and memtables on demand, and keeps
 * them in the key cache. */
#include "tsdb/query/key_indexing.h"

#include "base/check.h"
#include "base/fast_path.h"
#include "base/mem.h"
#include "base/pages.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/store/key_sort.h"
#include "tsdb/store/row_journal.h"
#include "tsdb/view.h"

enum {
    BATCH_ROWS = 32 * 1024, /* rows between two checks for cancellation; a few milliseconds */
    CODE_HASH_BITS = 36,    /* in the code of an integer with further fields */
    INDEXED_ROW_COST = 16,  /* indexing a row costs up to as much as scanning this many */
};

/* --- mapping keys to 64-bit codes --- */

bool key_is_indexable(const struct table *t, const struct key_fields *fields)
{
    bool indexable = table_has_row_ids(t) && fields->count > 0;
    for (size_t i = 0; i < fields->count && indexable; i++) {
        indexable = !table_field_is_hidden(t, fields->indexes[i]);
        for (size_t j = 0; j < i && indexable; j++) {
            indexable = fields->indexes[j].in_storage != fields->indexes[i].in_storage;
        }
    }
    return indexable;
}

static enum value_type first_type(const struct table *t, const struct key_fields *fields)
{
    return t->columns[fields->indexes[0].in_storage].type;
}

bool key_is_ordered(const struct table *t, const struct key_fields *fields)
{
    enum value_type type = first_type(t, fields);
    return fields->count == 1 && !value_is_long(type) && !value_is_real(type);
}

int64_t key_code(const struct table *t, const struct key_fields *fields, struct bytes key)
{
    enum value_type type = first_type(t, fields);
    if (fields->count == 1 && value_is_long(type)) {
        struct cursor in = cursor_of(key);
        return (int64_t)hash64(key_next_long(&in));
    }
    if (key.size < sizeof(uint64_t) || value_is_long(type) || value_is_real(type)) {
        return (int64_t)hash64(key);
    }
    uint64_t first = bytes_get_u64(key.data);
    if (fields->count == 1) {
        return (int64_t)(first ^ value_order_bit(type));
    }
    /* Rows often come in the order of their first field. Lookups of them then skip most runs. */
    return (int64_t)(first << CODE_HASH_BITS | hash64(key) >> (64 - CODE_HASH_BITS));
}

/* --- building one index --- */

/* The rows that one index covers: a part, or a memtable's row journal. */
struct source {
    struct part *part;
    struct row_journal *journal;
    struct key_request request;
};

struct builder {
    const struct key_subject *subject;
    struct key_plan plan;
    struct key_sort sort;
    bool has_sort_failed;
    struct key_index *index;   /* the entries that 'sort' does not have */
    struct key_entry *entries; /* with 'count' and 'null_count', the next run */
    size_t count;
    size_t null_count;
    size_t capacity;
    size_t unchecked_count; /* rows since the last check for cancellation */
    struct buf key;
};

static enum err_code check_stop(const struct key_subject *s, struct err *e)
{
    return scan_stop_is_due(s->stop)
               ? err_set(e, ERR_CANCELLED, "building an index of table \"%s\" was stopped",
                         s->table->name)
               : ERR_OK;
}

static enum err_code note_progress(void *builder, struct err *e)
{
    const struct builder *b = builder;
    key_cache_note_progress(b->subject->view->key_cache);
    return check_stop(b->subject, e);
}

/* Moves b->index to the disk. After the last piece, b->index is the result. */
static enum err_code page_out(struct builder *b, bool is_last, struct err *e)
{
    struct key_index *next = is_last ? NULL : key_index_new(NULL);
    enum err_code code = is_last ? key_sort_finish(&b->sort, b->index, b->plan.has_filter, &next, e)
                                 : key_sort_add(&b->sort, b->index, e);
    key_index_unref(b->index);
    b->index = next;
    b->has_sort_failed = code != ERR_OK && code != ERR_CANCELLED;
    return code;
}

static void end_key_run(struct builder *b)
{
    key_index_add(b->index, b->entries, b->count, b->null_count);
    b->count = 0;
    b->null_count = 0;
}

/* Makes room for the entries of 'count' more rows. Long runs save most merges. */
static enum err_code reserve_key_entries(struct builder *b, size_t count, struct err *e)
{
    enum err_code code = ERR_OK;
    if (b->unchecked_count >= BATCH_ROWS) {
        b->unchecked_count = 0;
        if (b->plan.is_paged &&
            key_index_resident_count(b->index) + b->count >= b->plan.piece_entries) {
            end_key_run(b);
            code = page_out(b, false, e);
        }
        code = code == ERR_OK ? note_progress(b, e) : code;
    }
    if (code == ERR_OK && b->count + count > b->capacity) {
        end_key_run(b);
        b->entries = mem_grow(b->entries, &b->capacity, count, sizeof *b->entries);
    }
    b->unchecked_count += count;
    return code;
}

/* Adds an index entry for the row whose key is in b->key, and clears b->key. */
static void add_row(struct builder *b, int64_t row_id, bool has_null)
{
    const struct key_subject *s = b->subject;
    if (has_null) {
        b->null_count++;
    } else {
        b->entries[b->count++] =
            (struct key_entry){key_code(s->table, s->fields, buf_bytes(&b->key)), row_id};
    }
    buf_reset(&b->key);
}

/* Adds the entries of rows that have only the columns of the key. */
static void add_key_rows(struct builder *b, const struct rows *rows)
{
    const struct key_subject *s = b->subject;
    const struct rows_column *c = &rows->columns[0];
    if (rows->column_count > 1 || value_is_real(c->type)) {
        for (struct found_row row = {.rows = rows}; row.at < rows->count; row.at++) {
            add_row(b, rows->times[row.at], key_of_found(s->table, &row, s->fields, &b->key) > 0);
        }
        return;
    }
    bool is_long = value_is_long(c->type);
    uint64_t order_bit = value_order_bit(c->type);
    struct key_entry *entries = b->entries + b->count;
    size_t count = 0;
    for (size_t i = 0; i < rows->count; i++) {
        if (c->nulls[i] == 0) {
            uint64_t code =
                is_long ? hash64(rows_string(rows, c->words[i])) : c->words[i] ^ order_bit;
            entries[count++] = (struct key_entry){(int64_t)code, rows->times[i]};
        }
    }
    b->count += count;
    b->null_count += rows->count - count;
}

/* Appends the key of a row version, or returns false if a key field is null. The row may have been
 * written under an earlier table version. */
static bool put_version(const struct row_version *v, const struct key_columns *columns,
                        struct buf *key)
{
    const struct memory_chunk *c = v->chunk;
    for (size_t i = 0; i < columns->count; i++) {
        size_t place = table_place_of_id(c->table, columns->ids[i]);
        if (place == SIZE_MAX || memory_chunk_is_null(c, place, v->row)) {
            return false;
        }
        enum value_type type = c->table->columns[place].type;
        if (value_is_long(type)) {
            key_put_long(key, memory_chunk_string(c, place, v->row));
        } else {
            key_put_word(key, type, memory_chunk_word(c, place, v->row));
        }
    }
    return true;
}

static enum err_code add_journal(struct builder *b, const struct source *from, size_t first,
                                 struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t i = first; i < from->request.coverage && code == ERR_OK; i++) {
        const struct row_version *v = row_journal_at(from->journal, i);
        code = reserve_key_entries(b, 1, e);
        if (code == ERR_OK) {
            add_row(b, row_version_id(v), !put_version(v, from->request.columns, &b->key));
        }
    }
    return code;
}

static enum err_code add_series(struct builder *b, struct part_source *source, struct rows *rows,
                                struct err *e)
{
    enum err_code code = ERR_OK;
    do {
        code = part_source_next(source, rows, e);
        code = code == ERR_OK ? reserve_key_entries(b, rows->count, e) : code;
        if (code == ERR_OK) {
            add_key_rows(b, rows);
        }
    } while (code == ERR_OK && rows->count > 0);
    return code;
}

static enum err_code add_part(struct builder *b, struct part *p, struct err *e)
{
    const struct key_subject *s = b->subject;
    const struct table *t = s->table;
    uint32_t places[KEY_FIELDS_MAX];
    for (size_t i = 0; i < s->fields->count; i++) {
        places[i] = (uint32_t)s->fields->indexes[i].in_storage;
    }
    struct rows rows;
    struct part_source source = {0};
    rows_init(&rows, t, places, s->fields->count);
    size_t count = active_series_count_at(t->series, s->view->index);
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < count && code == ERR_OK; i++) {
        uint64_t id = active_series_at(t->series, i)->id;
        part_source_move(&source, p, &(struct part_range){t->id, id, INT64_MIN, INT64_MAX});
        code = add_series(b, &source, &rows, e);
    }
    part_source_deinit(&source);
    rows_deinit(&rows);
    return code;
}

static size_t run_capacity(const struct key_plan *plan, uint64_t row_count)
{
    uint64_t count = row_count < KEY_RUN_ENTRIES_MAX ? row_count + 1 : KEY_RUN_ENTRIES_MAX;
    uint64_t piece = plan->piece_entries + BATCH_ROWS;
    return (size_t)(plan->is_paged && piece < count ? piece : count);
}

static enum err_code build(const struct key_subject *s, const struct source *from,
                           struct key_use *use, bool *has_sort_failed, struct err *e)
{
    bool extends = from->journal != NULL && use->index != NULL;
    struct builder b = {
        .subject = s, .plan = use->plan, .index = key_index_new(extends ? use->index : NULL)};
    b.sort = (struct key_sort){.space = key_cache_space(s->view->key_cache),
                               .entry_count = from->request.row_count,
                               .check = note_progress,
                               .self = &b};
    size_t first = extends ? (size_t)use->coverage : 0;
    b.capacity = run_capacity(&b.plan, from->request.row_count - first);
    b.entries = mem_alloc(b.capacity * sizeof *b.entries);
    pages_prefer_large_for_block(b.entries, b.capacity * sizeof *b.entries);
    enum err_code code =
        from->journal != NULL ? add_journal(&b, from, first, e) : add_part(&b, from->part, e);
    if (code == ERR_OK) {
        end_key_run(&b);
    }
    if (code == ERR_OK && b.plan.is_paged) {
        code = page_out(&b, true, e);
    }
    key_sort_deinit(&b.sort);
    *has_sort_failed = b.has_sort_failed;
    if (code != ERR_OK) {
        key_index_unref(b.index);
        b.index = NULL;
    }
    key_cache_finish(s->view->key_cache, use, b.index, from->request.coverage);
    mem_free(b.entries);
    buf_deinit(&b.key);
    return code;
}

/* --- the indexes of a view --- */

/* Lists the view's row journals to index. A journal's index covers a prefix of its row versions. */
static size_t list_journals(const struct key_subject *s, const struct key_columns *columns,
                            struct source *out)
{
    const struct tsdb_view *v = s->view;
    const struct memory *memories[VIEW_MEMORY_MAX] = {v->own, v->version->active,
                                                      v->version->frozen};
    size_t count = 0;
    for (size_t i = 0; i < VIEW_MEMORY_MAX; i++) {
        struct row_journal *j =
            memories[i] == NULL
                ? NULL
                : memtable_journal(memories[i]->tables[VGROUP_ORDINARY], s->table->id);
        size_t rows = j == NULL ? 0 : row_journal_count(j, i == 0 ? v->own_index : v->index);
        if (rows > 0) {
            out[count++] = (struct source){
                .journal = j,
                .request = {row_journal_key_holder(j), columns, rows, rows, .extends = true}};
        }
    }
    return count;
}

/* Lists the view's parts to index. A part's index covers only the series that existed when it was
 * built. An older view may still see a series that was removed before then, so the coverage value
 * decreases with each removal of series. */
static size_t list_parts(const struct key_subject *s, const struct key_columns *columns,
                         struct source *out)
{
    const struct part_set *parts = s->view->version->parts;
    uint64_t coverage = UINT64_MAX - series_set_removals(s->table->series);
    size_t count = 0;
    for (size_t i = 0; i < parts->counts[VGROUP_ORDINARY]; i++) {
        struct part *p = parts->items[VGROUP_ORDINARY][i];
        const struct extent *x = extents_find(part_extents(p), s->table->id);
        if (x != NULL) {
            out[count++] = (struct source){
                .part = p,
                .request = {part_key_holder(p), columns, coverage, x->row_count, .extends = false}};
        }
    }
    return count;
}

static enum err_code try_index(struct key_indexes *x, const struct key_subject *s,
                               const struct source *from, bool *has_sort_failed, struct err *e)
{
    struct key_use *use = &x->uses[x->count];
    enum key_outcome outcome = KEY_AGAIN;
    while ((outcome = key_cache_use(x->cache, &from->request, use)) == KEY_AGAIN) {
        enum err_code code = check_stop(s, e);
        if (code != ERR_OK) {
            return code;
        }
    }
    x->is_complete = outcome != KEY_FULL;
    x->count += x->is_complete ? 1 : 0;
    return outcome == KEY_BUILD ? build(s, from, use, has_sort_failed, e) : ERR_OK;
}

/* A failure of the disk for paged indexes is no error. The second attempt replaces a bad file that
 * the first has found, and the third does without the disk. */
static enum err_code add_index(struct key_indexes *x, const struct key_subject *s,
                               const struct source *from, struct err *e)
{
    for (int attempt = 1; attempt <= 3; attempt++) {
        bool has_sort_failed = false;
        enum err_code code = try_index(x, s, from, &has_sort_failed, e);
        if (!has_sort_failed) {
            return code;
        }
        key_cache_release(x->cache, &x->uses[--x->count]);
        if (attempt == 2) {
            key_space_pause(key_cache_space(x->cache), e);
        }
    }
    x->is_complete = false;
    return ERR_OK;
}

static struct key_columns columns_of_key(const struct key_subject *s)
{
    struct key_columns columns = {.table_id = s->table->id, .count = s->fields->count};
    for (size_t i = 0; i < columns.count; i++) {
        columns.ids[i] = s->table->columns[s->fields->indexes[i].in_storage].id;
    }
    return columns;
}

bool key_indexes_defer(const struct key_subject *s)
{
    if (!key_is_indexable(s->table, s->fields)) {
        return false;
    }
    struct key_cache *cache = s->view->key_cache;
    const struct key_columns columns = columns_of_key(s);
    struct source *sources =
        mem_array(s->view->version->parts->counts[VGROUP_ORDINARY] + 1, sizeof *sources);
    size_t count = list_parts(s, &columns, sources);
    uint64_t row_count = 0;
    uint64_t missing_count = 0;
    for (size_t i = 0; i < count; i++) {
        const struct key_request *r = &sources[i].request;
        row_count += r->row_count;
        missing_count += key_cache_has(cache, r) ? 0 : r->row_count;
    }
    mem_free(sources);
    if (missing_count <= KEY_PROMPT_ROWS_MAX) {
        return false;
    }
    /* The scans together cost no more than the build that they avoid. */
    uint64_t scans_max = missing_count * INDEXED_ROW_COST / row_count;
    return scans_max > 0 && fast_path_take(FAST_PATH_DEFERRED_INDEXES) &&
           key_cache_add_demand(cache, &columns) <= scans_max;
}

enum err_code key_indexes_init(struct key_indexes *x, const struct key_subject *s, struct err *e)
{
    CHECK(key_is_indexable(s->table, s->fields));
    const struct key_columns columns = columns_of_key(s);
    size_t capacity = VIEW_MEMORY_MAX + s->view->version->parts->counts[VGROUP_ORDINARY];
    struct source *sources = mem_array(capacity, sizeof *sources);
    size_t count = list_journals(s, &columns, sources);
    count += list_parts(s, &columns, sources + count);
    uint64_t size = 0;
    for (size_t i = 0; i < count; i++) {
        size += key_cache_index_size(sources[i].request.row_count);
    }
    *x = (struct key_indexes){.cache = s->view->key_cache,
                              .uses = mem_array(count + 1, sizeof *x->uses),
                              .is_complete = true};
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < count && x->is_complete && code == ERR_OK; i++) {
        sources[i].request.view_size = size;
        code = add_index(x, s, &sources[i], e);
    }
    mem_free(sources);
    if (code != ERR_OK || !x->is_complete) {
        key_indexes_deinit(x);
    }
    return code;
}

void key_indexes_deinit(struct key_indexes *x)
{
    for (size_t i = 0; i < x->count; i++) {
        key_cache_release(x->cache, &x->uses[i]);
    }
    mem_free(x->uses);
    *x = (struct key_indexes){0};
}
