/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the stored buckets of a state view, and reassembles states that span several columns. Also
 * counts stored buckets. */
#include "tsdb/rollup/rollup_stored.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/query/series_reader.h"
#include "tsdb/rollup/late_reader.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/rollup/rollup_twins.h"

/* The store's column with the first piece of the states. */
enum { FIRST_PIECE = 1 + STATE_WORD_COUNT };
enum { HEAD_ROWS, HEAD_SIZE, HEAD_PIECE, HEAD_COUNT };
enum { BATCH_ROWS = 256 };

/* Reads some columns of the store. */
struct column_reader {
    uint32_t positions[ROLLUP_PIECES_MAX];
    struct scan_request request;
    struct series_reader *reader;
    struct late_reader *late; /* NULL: there are no late rows */
    struct rows rows;
    size_t at;
    bool is_done;
};

/* A bucket's states rarely need more than one column, so the further columns have a separate
 * reader, 'tails'. */
struct rollup_stored {
    const struct tsdb_view *view;
    struct table *store;
    const struct series *twin;
    struct twin_room room;
    int64_t last;
    struct column_reader heads;
    struct column_reader tails;
    bool has_begun_tails;
    struct buf joined;
    struct rollup_coverage doubts;
};

static void open_columns(const struct rollup_stored *r, struct column_reader *c, size_t count)
{
    c->request = (struct scan_request){.table = r->store,
                                       .positions = c->positions,
                                       .read_count = count,
                                       .from = INT64_MIN,
                                       .until = INT64_MAX};
    c->reader = series_reader_new(r->view, &c->request);
    rows_init(&c->rows, r->store, c->positions, count);
}

struct rollup_stored *rollup_stored_open(const struct tsdb_view *v, const struct table *view)
{
    struct rollup_stored *r = mem_zalloc(sizeof *r);
    r->view = v;
    r->store = view->store;
    r->heads.positions[HEAD_ROWS] = 1;
    r->heads.positions[HEAD_SIZE] = 1 + STATE_WORD_SIZE;
    r->heads.positions[HEAD_PIECE] = FIRST_PIECE;
    r->heads.is_done = true;
    open_columns(r, &r->heads, HEAD_COUNT);
    for (uint32_t i = 1; i < ROLLUP_PIECES_MAX; i++) {
        r->tails.positions[i - 1] = FIRST_PIECE + i;
    }
    return r;
}

void rollup_stored_close(struct rollup_stored *r)
{
    if (r != NULL) {
        late_reader_close(r->heads.late);
        rollup_coverage_deinit(&r->doubts);
        series_reader_close(r->heads.reader);
        series_reader_close(r->tails.reader);
        rows_deinit(&r->heads.rows);
        rows_deinit(&r->tails.rows);
        buf_deinit(&r->joined);
        mem_free(r);
    }
}

static void begin_columns(const struct rollup_stored *r, struct column_reader *c, int64_t first)
{
    rows_clear(&c->rows);
    c->at = 0;
    c->is_done = r->twin == NULL;
    if (r->twin != NULL) {
        series_reader_begin_within(c->reader, r->twin, first, r->last);
    }
}

void rollup_stored_begin(struct rollup_stored *r, uint64_t series_id, int64_t first, int64_t last)
{
    CHECK(r->heads.late == NULL);
    r->twin = rollup_twin_find(r->store, series_id, &r->room);
    r->last = last;
    r->has_begun_tails = false;
    begin_columns(r, &r->heads, first);
}

/* Reads more rows if necessary, so that the next row, if any, is at c->at. */
static enum err_code fill(struct column_reader *c, struct err *e)
{
    enum err_code code = ERR_OK;
    while (code == ERR_OK && c->at == c->rows.count && !c->is_done) {
        rows_clear(&c->rows);
        c->at = 0;
        code = c->late != NULL
                   ? late_reader_next(c->late, &c->rows, BATCH_ROWS, &c->is_done, e)
                   : series_reader_next(c->reader, &c->rows, BATCH_ROWS, &c->is_done, e);
    }
    return code;
}

bool rollup_stored_has_series(const struct rollup_stored *r)
{
    return r->twin != NULL;
}

struct rollup_stored *rollup_stored_open_words(const struct tsdb_view *v, const struct table *view,
                                               const size_t *words, size_t count)
{
    CHECK(count <= ROLLUP_PIECES_MAX);
    struct rollup_stored *r = mem_zalloc(sizeof *r);
    r->view = v;
    r->store = view->store;
    for (size_t i = 0; i < count; i++) {
        r->heads.positions[i] = (uint32_t)words[i] + 1;
    }
    r->heads.is_done = true;
    open_columns(r, &r->heads, count);
    r->heads.late = late_reader_open(v, view, r->heads.reader, &r->doubts);
    return r;
}

void rollup_stored_begin_series(struct rollup_stored *r, const struct series *s, int64_t first,
                                int64_t last)
{
    if (r->heads.late == NULL) {
        rollup_stored_begin(r, s->id, first, last);
        return;
    }
    r->twin = rollup_twin_find(r->store, s->id, &r->room);
    r->heads.at = r->heads.rows.count;
    r->heads.is_done = false;
    late_reader_begin(r->heads.late, s, first, last);
}

bool rollup_stored_has_doubts(const struct rollup_stored *r)
{
    return r->doubts.count > 0;
}

enum err_code rollup_stored_next_words(struct rollup_stored *r, const struct rows **out,
                                       struct err *e)
{
    struct column_reader *c = &r->heads;
    enum err_code code = fill(c, e);
    *out = code == ERR_OK && c->at < c->rows.count ? &c->rows : NULL;
    c->at = c->rows.count;
    return code;
}

static struct bytes piece_at(const struct column_reader *c, size_t column)
{
    const struct rows_column *pieces = &c->rows.columns[column];
    return pieces->any_null && pieces->nulls[c->at] != 0
               ? (struct bytes){0}
               : rows_string(&c->rows, pieces->words[c->at]);
}

static enum err_code join_pieces(struct rollup_stored *r, struct rollup_bucket *b, struct err *e)
{
    struct column_reader *c = &r->tails;
    if (c->reader == NULL) {
        open_columns(r, c, ROLLUP_PIECES_MAX - 1);
    }
    if (!r->has_begun_tails) {
        r->has_begun_tails = true;
        begin_columns(r, c, b->start);
    }
    enum err_code code = fill(c, e);
    while (code == ERR_OK && c->at < c->rows.count && c->rows.times[c->at] < b->start) {
        c->at++;
        code = fill(c, e);
    }
    buf_reset(&r->joined);
    buf_put_bytes(&r->joined, b->states);
    for (size_t i = 0; code == ERR_OK && c->at < c->rows.count && i < c->rows.column_count; i++) {
        buf_put_bytes(&r->joined, piece_at(c, i));
    }
    b->states = buf_bytes(&r->joined);
    return code;
}

enum err_code rollup_stored_next(struct rollup_stored *r, struct rollup_bucket *out, struct err *e)
{
    struct column_reader *c = &r->heads;
    enum err_code code = fill(c, e);
    out->row_count = 0;
    if (code != ERR_OK || c->at == c->rows.count) {
        return code;
    }
    uint64_t size = c->rows.columns[HEAD_SIZE].words[c->at];
    *out = (struct rollup_bucket){c->rows.times[c->at], c->rows.columns[HEAD_ROWS].words[c->at],
                                  piece_at(c, HEAD_PIECE)};
    c->at++;
    if (out->states.size < size) {
        code = join_pieces(r, out, e);
    }
    return code != ERR_OK || out->states.size == size
               ? code
               : err_set(e, ERR_CORRUPT, "a bucket of \"%s\" lacks a piece", r->store->name);
}

enum err_code rollup_stored_tally(const struct tsdb_view *v, const struct table *view, int64_t last,
                                  uint64_t count_max, struct rollup_tally *out, struct err *e)
{
    struct rollup_stored *r = mem_zalloc(sizeof *r);
    *r = (struct rollup_stored){
        .view = v, .store = view->store, .last = last, .heads.positions = {1}};
    struct column_reader *c = &r->heads;
    open_columns(r, c, 1);
    *out = (struct rollup_tally){.start_last = INT64_MIN};
    enum err_code code = ERR_OK;
    struct twin_walk walk = {.store = r->store, .index = v->index, .times = {INT64_MIN, last}};
    while (code == ERR_OK && out->count < count_max && (r->twin = twin_walk_next(&walk)) != NULL) {
        begin_columns(r, c, INT64_MIN);
        for (code = fill(c, e); code == ERR_OK && c->at < c->rows.count; code = fill(c, e)) {
            c->at = c->rows.count;
            out->count += c->rows.count;
            if (c->rows.times[c->at - 1] > out->start_last) {
                out->start_last = c->rows.times[c->at - 1];
            }
        }
    }
    twin_walk_deinit(&walk);
    rollup_stored_close(r);
    return code;
}
