/* SPDX-License-Identifier: Apache-2.0 */
/* The simulator's workload and checks for ended series. It has its own random stream. */
#include "sim/retirer.h"
#include "base/check.h"
#include "base/mem.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"
#include "proto/write_builder.h"
#include "sim/table_request.h"
#include "tsdb/ended/series_cursor.h"
#include "tsdb/query/scan.h"
#include "tsdb/rollup/rollup_twins.h"
#include "tsdb/state/db.h"

#include <inttypes.h>
#include <stdio.h>

enum { PAUSE_MIN_MS = 20, PAUSE_MAX_MS = 160, KEYS = 24, ROWS_MAX = 1024, KEY_SIZE = 8 };

static const char *const settings[][2] = {
    {"ts.series.retire_min_count", "0"},
    {"ts.series.retire_interval", "50ms"},
    {"ts.series.retire_after", "1ms"},
};

enum { SETTING_COUNT = sizeof settings / sizeof settings[0] };

/* UNKNOWN: the write may still arrive. DOOMED: a delete of the stored row was sent. */
enum fate { UNKNOWN, STORED, DOOMED, DELETED };

struct retirer {
    struct member_request request; /* must be the first member */
    struct member_request checkpoint;
    struct world *world;
    struct random random;
    enum command_kind kind;
    bool asked;
    bool awaits_checkpoint;
    size_t prepared;       /* the settings, and then the table */
    uint32_t deleted_keys; /* a bit for each key of the last delete */
    struct {
        unsigned key;
        enum fate fate;
    } rows[ROWS_MAX]; /* by time */
    size_t row_count;
    uint64_t checked[WORLD_NODES_MAX];
    uint64_t woken[WORLD_NODES_MAX];
    uint64_t next_us;
};

void retirer_open(struct world *w, bool on)
{
    if (on) {
        w->retirer = mem_zalloc(sizeof *w->retirer);
        w->retirer->world = w;
        w->retirer->random = random_seeded(w->seed * UINT64_C(0x9E3779B97F4A7C15) + 58);
    }
}

void retirer_close(struct world *w)
{
    mem_free(w->retirer);
}

/* --- the workload --- */

static void move_deleted(struct retirer *r, enum fate from, enum fate to)
{
    for (size_t i = 0; i < r->row_count; i++) {
        if ((r->deleted_keys >> r->rows[i].key & 1) != 0 && r->rows[i].fate == from) {
            r->rows[i].fate = to;
        }
    }
}

static void on_answer(struct member_request *request, const struct member_reply *reply)
{
    struct retirer *r = (struct retirer *)request;
    r->asked = false;
    if (reply->code != ERR_OK) {
        return;
    }
    if (r->kind == COMMAND_WRITE) {
        r->rows[r->row_count - 1].fate = STORED;
    } else if (r->kind == COMMAND_DELETE) {
        move_deleted(r, DOOMED, DELETED);
    } else {
        r->prepared++;
    }
}

static void on_checkpoint(struct member_request *request, const struct member_reply *reply)
{
    (void)reply;
    ((struct retirer *)((uintptr_t)request - offsetof(struct retirer, checkpoint)))
        ->awaits_checkpoint = false;
}

static unsigned choose_key(struct retirer *r, char text[KEY_SIZE])
{
    unsigned key = (uint8_t)random_below(&r->random, KEYS);
    (void)snprintf(text, KEY_SIZE, "%u", key);
    return key;
}

static void make_write(struct retirer *r, struct buf *out)
{
    struct write_builder b;
    char key[KEY_SIZE];
    r->rows[r->row_count].key = choose_key(r, key);
    write_builder_init(&b, 2);
    write_builder_set_table(&b, bytes_str("sim"), bytes_str("ended"), 0);
    write_builder_add_tag(&b, bytes_str("key"));
    struct built_column *time = write_builder_add_column(&b, bytes_str("ts"), VALUE_TIMESTAMP);
    struct built_column *value = write_builder_add_column(&b, bytes_str("v"), VALUE_INT64);
    write_builder_put_tag(&b, bytes_str(key));
    write_builder_put_word(&b, time, r->row_count++);
    write_builder_put_word(&b, value, 1);
    write_builder_end_row(&b);
    write_builder_encode(&b, out);
    write_builder_deinit(&b);
}

/* Deletes only the times so far, so that it may arrive late. */
static void make_delete(struct retirer *r, struct buf *out)
{
    wire_put_str(out, PB_DELETE_REQUEST_DATABASE, "sim");
    wire_put_str(out, PB_DELETE_REQUEST_TABLE, "ended");
    wire_put_uint(out, PB_DELETE_REQUEST_HAS_UNTIL, 1);
    wire_put_fixed64(out, PB_DELETE_REQUEST_UNTIL, r->row_count);
    size_t filter = wire_begin(out, PB_DELETE_REQUEST_TAGS);
    wire_put_str(out, PB_TAG_FILTER_TAG, "key");
    r->deleted_keys = 0;
    for (unsigned i = 0; i < 2; i++) {
        char key[KEY_SIZE];
        r->deleted_keys |= 1U << choose_key(r, key);
        wire_put_item(out, PB_TAG_FILTER_ANY_OF, bytes_str(key));
    }
    wire_end(out, filter);
    move_deleted(r, STORED, DOOMED);
}

static enum command_kind make_command(struct retirer *r, struct buf *body)
{
    if (r->prepared < SETTING_COUNT) {
        wire_put_str(body, 1, settings[r->prepared][0]);
        wire_put_str(body, 2, settings[r->prepared][1]);
        return COMMAND_SET_SETTING;
    }
    if (r->prepared == SETTING_COUNT) {
        table_request_put(body, "ended", "v", "key");
        return COMMAND_CREATE_TABLE;
    }
    if (random_chance(&r->random, 1, 12)) {
        make_delete(r, body);
        return COMMAND_DELETE;
    }
    make_write(r, body);
    return COMMAND_WRITE;
}

void retirer_run(struct world *w)
{
    struct retirer *r = w->retirer;
    if (r == NULL || w->now_us < r->next_us) {
        return;
    }
    r->next_us = w->now_us + random_between(&r->random, PAUSE_MIN_MS, PAUSE_MAX_MS) * WORLD_MS;
    struct node *n = &w->nodes[random_below(&r->random, w->node_count)];
    if (!node_is_serving(n) || member_tsdb(n->member) == NULL) {
        return;
    }
    /* The checks of tiering know all tables, so that world gets no other. */
    bool is_done = w->tiering != NULL ? r->prepared == SETTING_COUNT : r->row_count == ROWS_MAX;
    if (!r->awaits_checkpoint && random_chance(&r->random, 1, 4)) {
        r->awaits_checkpoint = true;
        r->checkpoint = (struct member_request){.done = on_checkpoint};
        member_checkpoint_at_leader(n->member, &r->checkpoint);
    } else if (!r->asked && !is_done) {
        struct buf body = {0};
        r->kind = make_command(r, &body);
        r->asked = true;
        r->request = (struct member_request){.done = on_answer};
        member_propose(n->member, &(struct command){.kind = r->kind, .body = buf_bytes(&body)},
                       &r->request);
        buf_deinit(&body);
    }
}

uint64_t retirer_next_us(const struct world *w)
{
    return w->retirer == NULL || w->calm || world_is_healing(w) ? UINT64_MAX : w->retirer->next_us;
}

/* --- the checks. A read may fail while the disk is faulty. --- */

static void check_keys(struct node *n, const struct tsdb_view *v, const struct table *t)
{
    struct series_cursor *cursor = series_cursor_open(v, t, series_all());
    struct series_set *seen = series_set_new();
    for (const struct series *s; (s = series_cursor_next(cursor)) != NULL;) {
        if (series_set_find(seen, s->hash, s->key) != NULL) {
            world_fail(n->world, "%s: a key of %s has two series", n->name, t->name);
        }
        (void)series_set_add(seen, s->id, s->index_created, s->key, s->key);
    }
    if (series_cursor_close(cursor, ERR_OK, NULL) == ERR_OK &&
        series_set_total(seen) != series_set_total(t->series)) {
        world_fail(n->world, "%s: %s has other series than it counts", n->name, t->name);
    }
    series_set_unref(seen);
}

static void check_times(struct node *n, const struct tsdb_view *v, const struct table *t)
{
    struct row_merge *merge = row_merge_new(&(struct row_range){t, NULL, 0, INT64_MIN, INT64_MAX});
    struct ended_scan scan;
    struct rows rows;
    struct err e;
    rows_init(&rows, t, NULL, 0);
    ended_scan_init(&scan, v, t, series_all());
    for (const struct series *s; (s = ended_scan_next(&scan)) != NULL;) {
        row_merge_begin(merge);
        view_add_local_sources(v, s, merge);
        n->world->counts.ended_records += scan.woken == NULL ? 1 : 0;
        for (bool done = scan.woken != NULL; !done;) {
            rows_clear(&rows);
            if (row_merge_next(merge, &rows, rows_batch_max(1), &done, &e) != ERR_OK) {
                break;
            }
            if (rows.count > 0 && (rows.times[0] < scan.record.time_first ||
                                   rows.times[rows.count - 1] > scan.record.time_last)) {
                world_fail(n->world, "%s: an ended series of %s has rows outside its times",
                           n->name, t->name);
            }
        }
    }
    (void)!ended_scan_end(&scan, NULL);
    rows_deinit(&rows);
    row_merge_close(merge);
}

/* Rule Y9: a lookup by the source series finds each twin that the pages of the files have. */
static void check_twins(struct node *n, const struct tsdb_view *v, const struct table *store)
{
    struct ended_scan scan;
    ended_scan_init(&scan, v, store, series_all());
    for (const struct series *s; (s = ended_scan_next(&scan)) != NULL;) {
        struct twin_room room;
        const struct series *found = rollup_twin_find(store, twin_source_id(s->key), &room);
        if (found == NULL || found->id != s->id || found->index_created != s->index_created) {
            world_fail(n->world, "%s: a series has lost its twin in %s", n->name, store->name);
        }
    }
    (void)!ended_scan_end(&scan, NULL);
}

void retirer_check_step(struct node *n)
{
    struct retirer *r = n->world->retirer;
    struct tsdb *db = member_tsdb(n->member);
    if (r == NULL || db == NULL || n->working[LANE_APPLY].first != NULL || n->hurt ||
        n->losing_power || r->checked[n->number] == tsdb_checkpoint_index(db)) {
        return;
    }
    r->checked[n->number] = tsdb_checkpoint_index(db);
    n->world->counts.woken_series +=
        db->series_woken > r->woken[n->number] ? db->series_woken - r->woken[n->number] : 0;
    r->woken[n->number] = db->series_woken;
    struct tsdb_view *v = tsdb_view_pin(db);
    for (size_t i = 0; i < catalog_table_count(v->version->catalog); i++) {
        const struct table *t = catalog_stored_table(v->version->catalog, i);
        if (series_set_ended(t->series) != NULL) {
            check_keys(n, v, t);
            check_times(n, v, t);
        }
        if (t->is_store) {
            check_twins(n, v, t);
        }
    }
    tsdb_view_unpin(v);
}

static uint64_t count_rows_at(struct world *w, struct tsdb_view *v, int64_t time)
{
    const struct tsdb_query query = {.database = bytes_str("sim"),
                                     .table = bytes_str("ended"),
                                     .has_from = true,
                                     .has_until = true,
                                     .from = time,
                                     .until = time + 1};
    struct tsdb_scan *scan = NULL;
    struct err e;
    uint64_t count = 0;
    enum err_code code = tsdb_scan_open_query(v, &query, &scan, &e);
    for (const struct scan_batch *b = NULL; code == ERR_OK && (b == NULL || !b->done);
         count += b->row_count) {
        code = tsdb_scan_next_batch(scan, LIMIT_MIB, &b, &e);
    }
    if (code != ERR_OK) {
        world_fail(w, "reading the table of ended series: %s", e.text);
    }
    tsdb_scan_close(scan);
    return count;
}

void retirer_check_end(struct world *w)
{
    const struct retirer *r = w->retirer;
    if (r == NULL) {
        return;
    }
    struct tsdb_view *v = tsdb_view_pin(member_tsdb(w->nodes[0].member));
    for (size_t i = 0; i < r->row_count; i++) {
        uint64_t count = count_rows_at(w, v, (int64_t)i);
        if (count > 1 || r->rows[i].fate == (count == 0 ? STORED : DELETED)) {
            world_fail(w, "the ledger of ended series contradicts %" PRIu64 " rows at time %zu",
                       count, i);
        }
    }
    tsdb_view_unpin(v);
}
