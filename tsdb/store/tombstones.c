/* SPDX-License-Identifier: Apache-2.0 */
/* Maintains, searches and encodes the immutable set of range tombstones, and enforces the limits on
 * pending deletes. */
#include "tsdb/store/tombstones.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/sorted.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/catalog/series.h"

enum { HAS_ROW_TOMBSTONES = 65536 }; /* flag added to the encoded count */

struct tombstone {
    unsigned references;
    uint64_t table_id;
    struct hidden hidden;
    struct series_run *runs;
    size_t run_count;
    size_t capacity;
};

struct tombstones {
    unsigned references;
    struct row_tombstones *rows; /* one reference */
    size_t run_count;            /* total series runs in all tombstones */
    size_t count;
    struct tombstone *items[]; /* sorted by log index; one reference each */
};

/* --- allocation and reference counting --- */

static void unref_item(struct tombstone *x)
{
    CHECK(x->references > 0);
    if (--x->references == 0) {
        mem_free(x->runs);
        mem_free(x);
    }
}

static struct tombstone *new_item(uint64_t table_id, struct hidden hidden)
{
    struct tombstone *x = mem_zalloc(sizeof *x);
    x->references = 1;
    x->table_id = table_id;
    x->hidden = hidden;
    return x;
}

/* Returns a set that has only the row tombstones of 'from', and capacity for 'count' range
 * tombstones. */
static struct tombstones *make_set(const struct tombstones *from, size_t count)
{
    struct tombstones *t = mem_zalloc(sizeof *t + count * sizeof(struct tombstone *));
    t->references = 1;
    t->rows = row_tombstones_ref(tombstones_of_rows(from));
    return t;
}

/* Takes over the reference to 'x'. */
static void put_item(struct tombstones *t, struct tombstone *x)
{
    t->items[t->count++] = x;
    t->run_count += x->run_count;
}

static void put_shared(struct tombstones *t, struct tombstone *x)
{
    x->references++;
    put_item(t, x);
}

struct tombstones *tombstones_ref(struct tombstones *t)
{
    if (t != NULL) {
        CHECK(t->references > 0);
        t->references++;
    }
    return t;
}

void tombstones_unref(struct tombstones *t)
{
    if (t == NULL) {
        return;
    }
    CHECK(t->references > 0);
    if (--t->references == 0) {
        for (size_t i = 0; i < t->count; i++) {
            unref_item(t->items[i]);
        }
        row_tombstones_unref(t->rows);
        mem_free(t);
    }
}

void tombstones_set_rows(struct tombstones **t, struct row_tombstones *rows)
{
    struct tombstones *with = make_set(NULL, tombstones_count(*t));
    for (size_t i = 0; i < tombstones_count(*t); i++) {
        put_shared(with, (*t)->items[i]);
    }
    with->rows = rows;
    tombstones_unref(*t);
    *t = with;
}

/* --- lookups --- */

struct row_tombstones *tombstones_of_rows(const struct tombstones *t)
{
    return t == NULL ? NULL : t->rows;
}

size_t tombstones_count(const struct tombstones *t)
{
    return t == NULL ? 0 : t->count;
}

static size_t runs_of(const struct tombstones *t)
{
    return t == NULL ? 0 : t->run_count;
}

bool tombstones_are_many(const struct tombstones *t)
{
    return tombstones_count(t) > LIMIT_TOMBSTONES / 2 || runs_of(t) > LIMIT_TOMBSTONE_RUNS / 2 ||
           row_tombstones_count(tombstones_of_rows(t)) > ROW_TOMBSTONES_MANY;
}

static bool concerns(const struct tombstone *x, uint64_t series_id)
{
    size_t low = sorted_place(x->runs, x->run_count, SORTED_BY(struct series_run, last), series_id);
    return low < x->run_count && x->runs[low].first <= series_id;
}

size_t tombstones_find(const struct tombstones *t, uint64_t table_id, uint64_t series_id,
                       struct hidden *out)
{
    size_t count = 0;
    for (size_t i = 0; i < tombstones_count(t); i++) {
        const struct tombstone *x = t->items[i];
        if (x->table_id == table_id && concerns(x, series_id)) {
            out[count++] = x->hidden;
        }
    }
    return count;
}

bool tombstones_overlap(const struct tombstones *t, uint64_t table_id, uint64_t series_id,
                        int64_t from, int64_t until)
{
    for (size_t i = 0; i < tombstones_count(t); i++) {
        const struct tombstone *x = t->items[i];
        if (x->table_id == table_id && x->hidden.from <= until && x->hidden.until >= from &&
            concerns(x, series_id)) {
            return true;
        }
    }
    struct series_tombstones tombstones;
    row_tombstones_find(tombstones_of_rows(t), series_id, &tombstones);
    return series_tombstones_touch(&tombstones, 0, from, until);
}

bool tombstones_concern(const struct tombstones *t, const struct stored_place *place,
                        uint64_t index_max)
{
    for (size_t i = 0; i < tombstones_count(t); i++) {
        const struct hidden *h = &t->items[i]->hidden;
        if (t->items[i]->table_id == place->table_id && h->index > place->rows.index &&
            h->index <= index_max && h->from <= place->rows.until && h->until >= place->rows.from) {
            return true;
        }
    }
    return row_tombstones_concern(tombstones_of_rows(t), place, index_max);
}

uint64_t tombstones_oldest(const struct tombstones *t, uint64_t table_id)
{
    uint64_t oldest = row_tombstones_oldest(tombstones_of_rows(t), table_id);
    for (size_t i = 0; i < tombstones_count(t); i++) {
        const struct tombstone *x = t->items[i];
        if (x->table_id == table_id && x->hidden.index < oldest) {
            oldest = x->hidden.index;
        }
    }
    return oldest;
}

static bool has_recent(struct hidden_list deletes, const struct recent_deletes *wanted)
{
    for (size_t i = 0; i < wanted->times.count; i++) {
        const struct hidden *time = &wanted->times.items[i];
        for (size_t at = hidden_list_find(deletes, time->from);
             at < deletes.count && deletes.items[at].from <= time->until; at++) {
            const struct hidden *h = &deletes.items[at];
            if (h->index > wanted->index && (!wanted->with_end || h->until < INT64_MAX - 1)) {
                return true;
            }
        }
    }
    return false;
}

bool tombstones_have_recent(const struct tombstones *t, const struct recent_deletes *wanted)
{
    bool found = false;
    for (size_t i = tombstones_count(t);
         !found && i > 0 && t->items[i - 1]->hidden.index > wanted->index; i--) {
        const struct tombstone *x = t->items[i - 1];
        found = x->table_id == wanted->table_id && concerns(x, wanted->series_id) &&
                has_recent((struct hidden_list){&x->hidden, 1}, wanted);
    }
    struct series_tombstones tombstones;
    row_tombstones_find(tombstones_of_rows(t), wanted->series_id, &tombstones);
    for (size_t i = 0; !found && i < tombstones.count; i++) {
        found = has_recent(tombstones.lists[i], wanted);
    }
    return found;
}

/* --- adding a delete --- */

enum err_code tombstones_check_rows(const struct tombstones *t, uint64_t count, struct err *e)
{
    size_t stored = row_tombstones_count(tombstones_of_rows(t));
    if (count == 0 || stored + count <= ROW_TOMBSTONES_MAX) {
        return ERR_OK;
    }
    return err_set(e, ERR_FULL,
                   "%zu deleted rows and ranges wait to be removed from the disk, at most %d may: "
                   "run VACUUM, then try again",
                   stored, ROW_TOMBSTONES_MAX);
}

enum err_code tombstones_check_room(const struct tombstones *t, size_t count, struct err *e)
{
    if (tombstones_count(t) + count <= LIMIT_TOMBSTONES && runs_of(t) < LIMIT_TOMBSTONE_RUNS) {
        return ERR_OK;
    }
    return err_set(e, ERR_FULL,
                   "%zu deletes wait for the next checkpoints to remove their rows, no more may "
                   "come now: try again later, or delete more with each request",
                   tombstones_count(t));
}

/* Returns a copy of the set with 'x' added. Takes over the reference to 'x'. */
static struct tombstones *set_with(struct tombstones *t, struct tombstone *x)
{
    struct tombstones *with = make_set(t, tombstones_count(t) + 1);
    for (size_t i = 0; i < tombstones_count(t); i++) {
        put_shared(with, t->items[i]);
    }
    put_item(with, x);
    return with;
}

static struct tombstone *item_of(uint64_t table_id, const struct hidden *hidden,
                                 const struct series_run *runs, size_t run_count)
{
    CHECK(run_count > 0);
    struct tombstone *x = new_item(table_id, *hidden);
    x->runs = mem_array(run_count, sizeof *runs);
    memcpy(x->runs, runs, run_count * sizeof *runs);
    x->run_count = run_count;
    x->capacity = run_count;
    return x;
}

struct tombstones *tombstones_with(struct tombstones *t, uint64_t table_id,
                                   const struct hidden *hidden, const struct series_run *runs,
                                   size_t run_count)
{
    return set_with(t, item_of(table_id, hidden, runs, run_count));
}

struct tombstones *tombstones_copy(const struct tombstones *t)
{
    struct tombstones *copy = make_set(t, tombstones_count(t));
    for (size_t i = 0; i < tombstones_count(t); i++) {
        const struct tombstone *x = t->items[i];
        put_item(copy, item_of(x->table_id, &x->hidden, x->runs, x->run_count));
    }
    return copy;
}

enum err_code tombstones_check_expired(const struct tombstones *t, struct err *e)
{
    enum err_code code = tombstones_check_room(t, 1, e);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "a longer retention counts as one more delete");
}

enum err_code tombstones_add_expired(struct tombstones *t, const struct table *table,
                                     uint64_t index, struct tombstones **after, struct err *e)
{
    const struct series_set *set = table->series;
    CHECK(series_set_total(set) > 0);
    CHECK(table->time_floor > INT64_MIN);
    *after = NULL;
    enum err_code code = tombstones_check_expired(t, e);
    if (code != ERR_OK) {
        return code;
    }
    struct hidden expired = {index, INT64_MIN, table->time_floor - 1};
    struct series_run all = {series_set_ended(set) != NULL ? 1 : active_series_at(set, 0)->id,
                             series_set_id_last(set)};
    *after = tombstones_with(t, table->id, &expired, &all, 1);
    return ERR_OK;
}

struct tombstones *tombstones_keep(struct tombstones *t, uint64_t index, tombstone_judge *judge,
                                   const void *context)
{
    struct tombstones *kept = make_set(t, tombstones_count(t));
    for (size_t i = 0; i < tombstones_count(t); i++) {
        struct tombstone *x = t->items[i];
        if (x->hidden.index > index || judge(context, x->table_id, &x->hidden)) {
            put_shared(kept, x);
        }
    }
    return kept;
}

/* --- encoding --- */

static void encode_item(const struct tombstone *x, struct buf *out)
{
    buf_put_varint(out, x->hidden.index);
    buf_put_varint(out, x->table_id);
    buf_put_u64(out, (uint64_t)x->hidden.from);
    buf_put_u64(out, (uint64_t)x->hidden.until);
    buf_put_varint(out, x->run_count);
    for (size_t i = 0; i < x->run_count; i++) {
        buf_put_varint(out, x->runs[i].first);
        buf_put_varint(out, x->runs[i].last);
    }
}

void tombstones_encode(const struct tombstones *t, struct buf *out)
{
    buf_put_varint(out,
                   tombstones_count(t) + (tombstones_of_rows(t) != NULL ? HAS_ROW_TOMBSTONES : 0));
    for (size_t i = 0; i < tombstones_count(t); i++) {
        encode_item(t->items[i], out);
    }
    if (tombstones_of_rows(t) != NULL) {
        row_tombstones_encode(t->rows, out);
    }
}

static void decode_runs(struct cursor *in, struct tombstone *x)
{
    uint64_t count = cursor_varint(in);
    in->bad = in->bad || count == 0 || count > in->size; /* each run takes at least two bytes */
    uint64_t before = 0;
    for (uint64_t i = 0; i < count && !in->bad; i++) {
        struct series_run run = {.first = cursor_varint(in), .last = cursor_varint(in)};
        in->bad = in->bad || run.first <= before || run.last < run.first;
        x->runs = mem_grow(x->runs, &x->capacity, x->run_count + 1, sizeof *x->runs);
        x->runs[x->run_count++] = run;
        before = run.last;
    }
}

static struct tombstone *decode_item(struct cursor *in, uint64_t index_min, uint64_t index_max)
{
    struct tombstone *x = mem_zalloc(sizeof *x);
    x->references = 1;
    x->hidden.index = cursor_varint(in);
    x->table_id = cursor_varint(in);
    x->hidden.from = (int64_t)cursor_u64(in);
    x->hidden.until = (int64_t)cursor_u64(in);
    in->bad = in->bad || x->hidden.index < index_min || x->hidden.index > index_max ||
              x->table_id == 0 || x->hidden.from > x->hidden.until;
    decode_runs(in, x);
    return x;
}

enum err_code tombstones_decode(struct cursor *in, uint64_t index, struct tombstones **out,
                                struct err *e)
{
    *out = NULL;
    uint64_t count = cursor_varint(in);
    bool has_tombstones = count >= HAS_ROW_TOMBSTONES;
    count -= has_tombstones ? HAS_ROW_TOMBSTONES : 0;
    in->bad = in->bad || count > LIMIT_TOMBSTONES;
    if (in->bad || (count == 0 && !has_tombstones)) {
        return in->bad ? err_set(e, ERR_CORRUPT, "its deletes are malformed") : ERR_OK;
    }
    struct tombstones *t = make_set(NULL, (size_t)count);
    uint64_t index_min = 1;
    for (uint64_t i = 0; i < count && !in->bad; i++) {
        struct tombstone *x = decode_item(in, index_min, index);
        index_min = x->hidden.index;
        put_item(t, x);
    }
    t->rows = has_tombstones ? row_tombstones_decode(in, index) : NULL;
    if (in->bad) {
        tombstones_unref(t);
        return err_set(e, ERR_CORRUPT, "its deletes are malformed");
    }
    *out = t;
    return ERR_OK;
}
