/* SPDX-License-Identifier: Apache-2.0 */
/* Two stacked materialized views on a table whose rows expire, and one client that writes late
 * rows, deletes rows and changes the retention. It also plays a deposed leader, whose refresh
 * arrives late, and states the time more often than a leader would.
 *
 * Its ledger, the model of the expected data, has a cell for each key and time. The views must
 * equal the ledger, also after the rows have expired. A bucket is not compared if the fate of one
 * of its cells is unknown: the answer was lost, or the change raced with the cutoff. It has its own
 * random stream. */
#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/mem.h"
#include "node/member/member_internal.h"
#include "proto/table_steps.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/transaction.h"
#include "proto/wire.h"
#include "proto/write_builder.h"
#include "sim/world.h"
#include "tsdb/catalog/table_edit.h"
#include "tsdb/query/scan.h"
#include "tsdb/rollup/rollup.h"
#include "tsdb/rollup/rollup_refresh.h"
#include "tsdb/state/db.h"

enum { KEYS = 3, CELL_MS = 250, CELLS = 2048, CHANGED_MAX = 16, PAUSE_MAX_MS = 120 };
enum { FINE_MS = 2000, COARSE_MS = 6000, BUCKETS = (CELLS * CELL_MS / FINE_MS) + 1 };
enum { RETENTION_MS = 6000, LONG_RETENTION_MS = 12000, FINE_RETENTION_MS = 16000 };
enum { TABLE_ID = 1000, FINE_ID, COARSE_ID }; /* far above the ids of the other tables */
enum { CHECK_PERIOD = 8 };                    /* log entries between two checks of a node */
enum { CLOCK_MARGIN_MS = WORLD_SMALL_CLOCK_STEP_MS + 100 };

struct cell {
    int64_t value; /* 0: no row */
    bool is_unknown;
};

struct change {
    size_t key;
    size_t cell;
    int64_t value; /* 0: a delete */
};

struct bucket_sum {
    uint64_t count;
    int64_t sum;
};

struct downsampler {
    struct member_request request; /* must be the first member */
    struct world *world;
    struct random random;
    enum command_kind kind; /* the last command proposed */
    bool asked;
    bool made;
    struct cell cells[KEYS][CELLS];
    struct change changes[CHANGED_MAX]; /* the cells that the pending request changes */
    size_t change_count;
    int64_t epoch_ms; /* the stored time of the first cell; all other times count from it */
    uint64_t index;   /* log index of the last change in 'cells' */
    int64_t floor;    /* highest retention cutoff seen on any node */
    struct buf slice; /* a view refresh that is held back, to be proposed late */
    uint64_t next_us;
    uint64_t index_checked[WORLD_NODES_MAX];
};

static int64_t now_ms(const struct downsampler *d)
{
    return (int64_t)(d->world->now_us / WORLD_MS);
}

/* Returns a time that the retention cutoff cannot have passed yet, on any node's clock. */
static int64_t safe_ms(const struct downsampler *d)
{
    return now_ms(d) + CLOCK_MARGIN_MS - RETENTION_MS;
}

static void on_answer(struct member_request *r, const struct member_reply *reply)
{
    struct downsampler *d = (struct downsampler *)r;
    struct world *w = d->world;
    bool done = reply->code == ERR_OK;
    d->asked = false;
    for (size_t i = 0; i < d->change_count; i++) {
        const struct change *c = &d->changes[i];
        struct cell *cell = &d->cells[c->key][c->cell];
        cell->is_unknown |=
            reply->code == ERR_UNKNOWN_OUTCOME || (done && (int64_t)c->cell * CELL_MS < safe_ms(d));
        if (done && !(w->discards && c->value != 0 && cell->value != 0)) {
            cell->value = c->value;
        }
    }
    d->index = done && d->change_count > 0 ? reply->index : d->index;
    w->rollup_counts.changes += done && d->change_count > 0 ? 1 : 0;
    d->change_count = 0;
    w->rollup_counts.overtaken +=
        d->kind == COMMAND_ROLLUP_REFRESH && reply->code == ERR_STATE ? 1 : 0;
}

/* --- requests --- */

static const struct query_aggregate aggregates[] = {
    {.function = AGGREGATE_COUNT},
    {.function = AGGREGATE_SUM, .column = {(const uint8_t *)"v", 1}},
};

/* Appends a step that defines table 't', and adds the table to *c. Takes ownership of 't'. */
static void define(struct catalog **c, struct table *t, struct buf *steps)
{
    struct buf encoded = {0};
    struct buf body = {0};
    struct catalog *before = *c;
    enum err_code code = table_finish(t, NULL);
    CHECK(code == ERR_OK);
    table_encode(t, &encoded);
    definition_step_put(&body, &(struct definition_step){.added = buf_bytes(&encoded)});
    transaction_put_step(steps, &(struct step){STEP_DEFINITION, buf_bytes(&body)});
    code = catalog_exchange(before, NULL, t, c, NULL);
    CHECK(code == ERR_OK);
    catalog_unref(before);
    buf_deinit(&encoded);
    buf_deinit(&body);
}

/* Appends the definitions of the table and its two views. Takes ownership of 'c', which has the
 * database but not the table. */
static void make_definitions(struct catalog *c, struct buf *steps)
{
    struct table *t = table_edit_new(TABLE_REPLACING, "sim", "meter");
    t->id = TABLE_ID;
    t->precision = 3;
    t->retention_ms = RETENTION_MS;
    table_edit_add_column(t, "ts", VALUE_TIMESTAMP)->not_null = true;
    (void)table_edit_add_column(t, "v", VALUE_INT64);
    table_edit_add_tag(t, "key", VALUE_INT64)->primary = true;
    define(&c, t, steps);
    for (uint64_t id = FINE_ID; id <= COARSE_ID; id++) {
        struct table *view = table_edit_new(TABLE_VIEW, "sim", id == FINE_ID ? "fine" : "coarse");
        const struct rollup_wish wish = {
            {id == FINE_ID ? FINE_MS : COARSE_MS, 0}, aggregates, 2, 0, false};
        view->id = id;
        view->retention_ms = id == FINE_ID ? FINE_RETENTION_MS : 0;
        view->declared.query = declarations_keep_text(view, "SELECT");
        enum err_code code = rollup_define(view, c, catalog_table_of_id(c, id - 1), &wish, NULL);
        CHECK(code == ERR_OK);
        define(&c, view, steps);
    }
    catalog_unref(c);
}

/* Picks the time cell of a change. Most are current or a little late. Some are about to expire, and
 * some have expired. */
static size_t choose_cell(struct downsampler *d)
{
    int64_t spread = (int64_t)random_below(&d->random, FINE_MS);
    uint64_t choice = random_below(&d->random, 8);
    int64_t time = now_ms(d) - (choice < 2 ? 0 : 2 * spread);
    if (choice >= 5) {
        time = choice == 7 ? d->floor - 1 - spread : safe_ms(d) + CELL_MS + (spread / 8);
    }
    size_t cell = time > 0 ? (size_t)time / CELL_MS : 0;
    return cell < CELLS - CHANGED_MAX ? cell : CELLS - CHANGED_MAX;
}

/* Records a pending change, unless its time has expired. The views are frozen there and ignore
 * changes. */
static void note_change(struct downsampler *d, size_t key, size_t cell, int64_t value)
{
    if ((int64_t)cell * CELL_MS >= d->floor) {
        CHECK(d->change_count < CHANGED_MAX);
        d->changes[d->change_count++] = (struct change){key, cell, value};
    }
}

static void make_write(struct downsampler *d, struct buf *out)
{
    struct write_builder b;
    write_builder_init(&b, 2);
    write_builder_set_table(&b, bytes_str("sim"), bytes_str("meter"), 0);
    write_builder_add_tag(&b, bytes_str("key"));
    struct built_column *times = write_builder_add_column(&b, bytes_str("ts"), VALUE_TIMESTAMP);
    struct built_column *values = write_builder_add_column(&b, bytes_str("v"), VALUE_INT64);
    for (uint64_t left = random_between(&d->random, 1, 2); left > 0; left--) {
        size_t key = (size_t)random_below(&d->random, KEYS);
        size_t cell = choose_cell(d);
        uint64_t value = random_between(&d->random, 1, 1000000);
        write_builder_put_tag(&b, bytes_of(&(char){(char)('0' + key)}, 1));
        write_builder_put_word(&b, times, (uint64_t)d->epoch_ms + (cell * CELL_MS));
        write_builder_put_word(&b, values, value);
        write_builder_end_row(&b);
        note_change(d, key, cell, (int64_t)value);
    }
    write_builder_encode(&b, out);
    write_builder_deinit(&b);
}

static void make_delete(struct downsampler *d, struct buf *out)
{
    size_t key = (size_t)random_below(&d->random, KEYS);
    size_t first = choose_cell(d);
    size_t end = first + (size_t)random_between(&d->random, 1, CHANGED_MAX);
    wire_put_str(out, PB_DELETE_REQUEST_DATABASE, "sim");
    wire_put_str(out, PB_DELETE_REQUEST_TABLE, "meter");
    wire_put_uint(out, PB_DELETE_REQUEST_HAS_FROM, 1);
    wire_put_fixed64(out, PB_DELETE_REQUEST_FROM, (uint64_t)d->epoch_ms + (first * CELL_MS));
    wire_put_uint(out, PB_DELETE_REQUEST_HAS_UNTIL, 1);
    wire_put_fixed64(out, PB_DELETE_REQUEST_UNTIL, (uint64_t)d->epoch_ms + (end * CELL_MS));
    size_t filter = wire_begin(out, PB_DELETE_REQUEST_TAGS);
    wire_put_str(out, PB_TAG_FILTER_TAG, "key");
    wire_put_item(out, PB_TAG_FILTER_ANY_OF, bytes_of(&(char){(char)('0' + key)}, 1));
    wire_end(out, filter);
    for (size_t cell = first; cell < end; cell++) {
        note_change(d, key, cell, 0);
    }
}

static void make_retention(struct downsampler *d, struct buf *out)
{
    wire_put_str(out, PB_ALTER_TABLE_REQUEST_DATABASE, "sim");
    wire_put_str(out, PB_ALTER_TABLE_REQUEST_TABLE, "meter");
    size_t retention = wire_begin(out, PB_ALTER_TABLE_REQUEST_RETENTION);
    wire_put_uint(out, PB_RETENTION_MS,
                  random_chance(&d->random, 1, 5) ? LONG_RETENTION_MS : RETENTION_MS);
    wire_end(out, retention);
}

/* Gives the refresh that the previous call computed, so that it is stale, and computes the next. */
static void make_refresh(struct downsampler *d, struct tsdb *db, struct buf *out)
{
    *out = d->slice;
    d->slice = (struct buf){0};
    struct rollup_pass pass = {.view_id = FINE_ID + random_below(&d->random, 2)};
    struct tsdb_view *v = tsdb_view_pin(db);
    (void)!rollup_refresh_make(v, NULL, &pass, &d->slice, NULL);
    tsdb_view_unpin(v);
}

/* Picks the next command. The stale refreshes pause now and then, so that some buckets stay dirty
 * for long. */
static void make_request(struct downsampler *d, struct member *m, struct buf *body)
{
    struct tsdb *db = m->db;
    uint64_t choice = random_below(&d->random, 32);
    if (!d->made) {
        d->kind = COMMAND_TRANSACTION;
        if (catalog_has_database(db->versions.current->catalog, bytes_str("sim"))) {
            make_definitions(tsdb_catalog(db), body);
        }
    } else if (choice < 3) {
        d->kind = COMMAND_DELETE;
        make_delete(d, body);
    } else if (choice < 5) {
        d->kind = COMMAND_ALTER_TABLE;
        make_retention(d, body);
    } else if (choice < 10 && member_may_propose(m)) {
        d->kind = COMMAND_EXPIRE;
        wire_put_uint(body, PB_EXPIRE_TIME_MS, member_trusted_time_ms(m));
    } else if (choice < 18 && now_ms(d) / COARSE_MS % 2 == 0) {
        d->kind = COMMAND_ROLLUP_REFRESH;
        make_refresh(d, db, body);
    } else {
        d->kind = COMMAND_WRITE;
        make_write(d, body);
    }
}

void downsampler_open(struct world *w, bool on)
{
    if (on) {
        struct downsampler *d = mem_zalloc(sizeof *d);
        d->world = w;
        d->random = random_seeded((w->seed * UINT64_C(0x9E3779B97F4A7C15)) + 35);
        d->epoch_ms = (world_wall_us(w) - (int64_t)w->now_us) / (int64_t)WORLD_MS;
        w->downsampler = d;
    }
}

void downsampler_close(struct world *w)
{
    if (w->downsampler != NULL) {
        CHECK(!w->downsampler->asked); /* closing the nodes has completed any request */
        buf_deinit(&w->downsampler->slice);
        mem_free(w->downsampler);
    }
}

void downsampler_run(struct world *w)
{
    struct downsampler *d = w->downsampler;
    if (d == NULL || d->asked || w->now_us < d->next_us) {
        return;
    }
    d->next_us = w->now_us + (random_between(&d->random, 1, PAUSE_MAX_MS) * WORLD_MS);
    struct node *n = &w->nodes[random_below(&d->random, w->node_count)];
    /* Wait for the first acknowledged write, by which time client.c has set the dedup rule. */
    if (!node_is_serving(n) || !member_may_view(n->member) || w->counts.acked_writes == 0) {
        return;
    }
    struct tsdb *db = n->member->db;
    struct buf body = {0};
    d->made |= catalog_table_of_id(db->versions.current->catalog, TABLE_ID) != NULL;
    make_request(d, n->member, &body);
    for (size_t i = 0; d->kind == COMMAND_ROLLUP_REFRESH && i < w->node_count; i++) {
        n = node_is_serving(&w->nodes[i]) && member_may_propose(w->nodes[i].member) ? &w->nodes[i]
                                                                                    : n;
    }
    if (body.size > 0) {
        d->asked = true;
        d->request = (struct member_request){.done = on_answer};
        member_propose(n->member, &(struct command){.kind = d->kind, .body = buf_bytes(&body)},
                       &d->request);
    }
    buf_deinit(&body);
}

/* Without random faults ('calm') the downsampler has no timer, and the test decides when it
 * runs. */
uint64_t downsampler_next_us(const struct world *w)
{
    const struct downsampler *d = w->downsampler;
    return d == NULL || d->asked || w->calm || world_is_healing(w) ? UINT64_MAX : d->next_us;
}

/* --- checking --- */

/* Reads the count and sum of each key and bucket. Returns false if a part is corrupt. */
static bool read_buckets(const struct downsampler *d, struct tsdb_view *v, struct tsdb_query query,
                         struct bucket_sum out[KEYS][BUCKETS], uint64_t *stored_count)
{
    const struct bytes key = bytes_str("key");
    query.database = bytes_str("sim");
    query.table = bytes_str("meter");
    query.aggregates = aggregates;
    query.aggregate_count = 2;
    query.group_by = &key;
    query.group_by_count = 1;
    query.has_bucket = true;
    query.partial = true;
    memset(out, 0, sizeof(struct bucket_sum) * KEYS * BUCKETS);
    struct tsdb_scan *s = NULL;
    enum err_code code = tsdb_scan_open_query(v, &query, &s, NULL);
    CHECK(code == ERR_OK);
    for (const struct scan_batch *b = NULL; code == ERR_OK && (b == NULL || !b->done);) {
        code = tsdb_scan_next_batch(s, LIMIT_MIB, &b, NULL);
        for (size_t row = 0; code == ERR_OK && row < b->row_count; row++) {
            size_t series = b->series_of_row != NULL ? b->series_of_row[row] : 0;
            const struct aggregate_state *states = &b->states[2 * row];
            out[scan_batch_tag(b, series, 0).word]
               [(b->columns[0].words[row] - (uint64_t)d->epoch_ms) / (uint64_t)query.bucket.width] =
                   (struct bucket_sum){states[0].count, (int64_t)states[1].wide_sum.low};
        }
    }
    *stored_count += tsdb_scan_rollup_use(s).stored_count;
    tsdb_scan_close(s);
    return code == ERR_OK;
}

/* Sums the expected cells [first, end) of a key. Returns false if any has a pending change or an
 * unknown outcome. */
static bool sum_cells(const struct downsampler *d, size_t key, size_t first, size_t end,
                      struct bucket_sum *out)
{
    bool is_known = true;
    for (size_t i = first; i < end && i < CELLS; i++) {
        is_known = is_known && !d->cells[key][i].is_unknown;
        out->count += d->cells[key][i].value != 0 ? 1 : 0;
        out->sum += d->cells[key][i].value;
    }
    for (size_t i = 0; i < d->change_count; i++) {
        const struct change *c = &d->changes[i];
        is_known = is_known && !(c->key == key && c->cell >= first && c->cell < end);
    }
    return is_known;
}

static void check_view(struct downsampler *d, struct node *n, struct tsdb_view *v, uint64_t id)
{
    struct rollup_counts *counts = &d->world->rollup_counts;
    const struct table *view = catalog_table_of_id(v->version->catalog, id);
    int64_t width = view->declared.rollup.width;
    struct bucket_sum found[KEYS][BUCKETS];
    if (!read_buckets(d, v, (struct tsdb_query){.bucket = {width, 0}, .rollup_id = id}, found,
                      &counts->stored)) {
        return;
    }
    size_t cells = (size_t)width / CELL_MS;
    for (size_t i = 0; i < KEYS * (size_t)((now_ms(d) / width) + 1) && i / KEYS < BUCKETS; i++) {
        size_t bucket = i / KEYS;
        int64_t start = (int64_t)bucket * width;
        struct bucket_sum wanted = {0};
        if (d->epoch_ms + start >= view->time_floor &&
            !sum_cells(d, i % KEYS, bucket * cells, (bucket + 1) * cells, &wanted)) {
            counts->unknown++;
            continue;
        }
        const struct bucket_sum *has = &found[i % KEYS][bucket];
        if (has->count != wanted.count || has->sum != wanted.sum) {
            world_fail(d->world,
                       "view %s differs from the ledger on %s at entry %" PRIu64
                       ": key %zu at %" PRId64 " has %" PRIu64 " rows with the sum %" PRId64
                       ", not %" PRIu64 " with %" PRId64,
                       view->name, n->name, v->index, i % KEYS, start, has->count, has->sum,
                       wanted.count, wanted.sum);
        }
        counts->compared += wanted.count > 0 ? 1 : 0;
        counts->frozen += wanted.count > 0 && start < d->floor ? 1 : 0;
    }
}

static void check_table(struct downsampler *d, struct node *n, struct tsdb_view *v)
{
    struct bucket_sum found[2][KEYS][BUCKETS];
    struct tsdb_query query = {.bucket = {COARSE_MS, 0}};
    uint64_t *stored = &d->world->rollup_counts.stored;
    bool is_read = read_buckets(d, v, query, found[0], stored);
    query.without_rollups = true;
    if (is_read && read_buckets(d, v, query, found[1], stored) &&
        memcmp(found[0], found[1], sizeof found[0]) != 0) {
        world_fail(d->world, "a view differs from the rows on %s at entry %" PRIu64, n->name,
                   v->index);
    }
}

void downsampler_check_step(struct node *n)
{
    struct downsampler *d = n->world->downsampler;
    if (d == NULL || !member_may_view(n->member) ||
        tsdb_applied_index(n->member->db) == d->index_checked[n->number]) {
        return;
    }
    struct tsdb_view *v = tsdb_view_pin(n->member->db);
    const struct table *t = catalog_table_of_id(v->version->catalog, TABLE_ID);
    d->index_checked[n->number] = v->index;
    if (t != NULL && t->time_floor > d->epoch_ms + d->floor) {
        d->floor = t->time_floor - d->epoch_ms;
        d->world->rollup_counts.expiries++;
    }
    if (t != NULL && v->index >= d->index && (v->index + n->number) % CHECK_PERIOD == 0) {
        check_view(d, n, v, FINE_ID);
        check_view(d, n, v, COARSE_ID);
        check_table(d, n, v);
    }
    tsdb_view_unpin(v);
}

void downsampler_check_end(struct world *w)
{
    struct downsampler *d = w->downsampler;
    for (size_t i = 0; d != NULL && d->made && i < w->node_count; i++) {
        struct tsdb_view *v = tsdb_view_pin(w->nodes[i].member->db);
        check_view(d, &w->nodes[i], v, FINE_ID);
        check_view(d, &w->nodes[i], v, COARSE_ID);
        check_table(d, &w->nodes[i], v);
        tsdb_view_unpin(v);
    }
}
