/* SPDX-License-Identifier: Apache-2.0 */
/* A simulated client that tests retention. It writes rows at some node's current time to a table
 * whose rows expire, and sometimes changes a tag. It checks no results itself: the nodes' state
 * hashes must agree.
 *
 * Its keys shift with time, so that series are removed and some return. At cluster version 2 it
 * makes the series files tiny in two of three seeds. It has its own random stream. */
#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/mem.h"
#include "proto/wire.h"
#include "sim/world.h"
#include "tsdb/state/db.h"

enum { PAUSE_MIN_MS = 50, PAUSE_MAX_MS = 500, RETENTION_MS = 3000, KEYS = 8, ROWS_MAX = 8 };
enum { KEY_SIZE = 24 };

struct aging {
    struct member_request request; /* must be the first member */
    struct world *world;
    struct random random;
    enum command_kind kind; /* the last command proposed */
    bool asked;
    bool made;            /* the table has been created */
    bool has_files;       /* the series file setting is applied, or this seed skips it */
    bool has_pages;       /* the same for the size of manifest pages */
    bool *setting;        /* the flag of the last setting proposed */
    uint64_t series_gone; /* highest count of removed series seen on any node */
    int64_t floor;        /* highest retention cutoff seen on any node */
    uint64_t next_us;
};

static void on_answer(struct member_request *r, const struct member_reply *reply)
{
    struct aging *a = (struct aging *)r;
    a->asked = false;
    bool done = reply->code == ERR_OK;
    a->world->counts.aging_writes += done && a->kind == COMMAND_WRITE ? 1 : 0;
    a->world->counts.tag_changes += done && a->kind == COMMAND_SET_TAGS ? 1 : 0;
    if (done && a->kind == COMMAND_SET_SETTING) {
        *a->setting = true;
    }
    a->made = a->made || done || reply->code == ERR_EXISTS;
}

static void put_named(struct buf *out, uint32_t field, const char *name, const uint64_t values[3])
{
    size_t mark = wire_begin(out, field);
    wire_put_str(out, 1, name);
    for (uint32_t i = 0; i < 3; i++) {
        wire_put_uint(out, 2 + i, values[i]);
    }
    wire_end(out, mark);
}

/* Encodes the table's definition. The database is created by client.c. */
static void make_table(struct buf *out)
{
    size_t table = wire_begin(out, 1);
    wire_put_str(out, 1, "sim");
    wire_put_str(out, 2, "aging");
    put_named(out, 3, "ts", (const uint64_t[]){1, 1, 0});
    put_named(out, 3, "v", (const uint64_t[]){2, 0, 0});
    put_named(out, 4, "key", (const uint64_t[]){2, 1, 1});
    put_named(out, 4, "site", (const uint64_t[]){2, 0, 0});
    wire_put_uint(out, 9, RETENTION_MS);
    wire_end(out, table);
}

static void put_values(struct buf *out, const char *name, const uint64_t *values, size_t count)
{
    size_t column = wire_begin(out, 7);
    wire_put_str(out, 1, name);
    size_t packed = wire_begin(out, 2);
    for (size_t i = 0; i < count; i++) {
        buf_put_u64(out, values[i]);
    }
    wire_end(out, packed);
    wire_end(out, column);
}

static void choose_key(struct aging *a, char key[KEY_SIZE])
{
    uint64_t first = a->world->now_us / (2 * WORLD_SECOND);
    uint64_t number = random_chance(&a->random, 1, 8) ? random_below(&a->random, first + 1)
                                                      : first + random_below(&a->random, KEYS);
    (void)snprintf(key, KEY_SIZE, "%" PRIu64, number);
}

static void make_file_setting(struct aging *a, struct buf *out)
{
    const char count[] = {(char)('2' + random_below(&a->random, 8)), '\0'};
    wire_put_str(out, 1, "ts.series.per_file");
    wire_put_str(out, 2, count);
    a->setting = &a->has_files;
}

static void make_page_setting(struct aging *a, struct buf *out)
{
    wire_put_str(out, 1, "ts.manifest.page_size");
    wire_put_str(out, 2, random_chance(&a->random, 1, 2) ? "1KiB" : "4KiB");
    a->setting = &a->has_pages;
}

static void make_write(struct aging *a, const struct node *n, struct buf *out)
{
    int64_t now_us = world_wall_us(a->world) + a->world->wall_offset_us[n->number];
    uint64_t times[ROWS_MAX];
    size_t count = (size_t)random_between(&a->random, 1, ROWS_MAX);
    for (size_t i = 0; i < count; i++) {
        times[i] = (uint64_t)(now_us / (int64_t)WORLD_MS) + i * 100;
    }
    char key[KEY_SIZE];
    choose_key(a, key);
    wire_put_str(out, 2, "sim");
    wire_put_str(out, 3, "aging");
    wire_put_item(out, 4, bytes_str("key"));
    size_t series = wire_begin(out, 5);
    wire_put_item(out, 1, bytes_str(key));
    wire_end(out, series);
    put_values(out, "ts", times, count);
    put_values(out, "v", times, count);
}

/* Encodes a change of the tag "site" for one series or for all. */
static void make_tag_change(struct aging *a, struct buf *out)
{
    char key[KEY_SIZE];
    choose_key(a, key);
    const char site[] = {(char)('0' + random_below(&a->random, 10)), '\0'};
    wire_put_str(out, 2, "sim");
    wire_put_str(out, 3, "aging");
    if (random_chance(&a->random, 3, 4)) {
        size_t filter = wire_begin(out, 8);
        wire_put_str(out, 1, "key");
        wire_put_item(out, 2, bytes_str(key));
        wire_end(out, filter);
    }
    size_t value = wire_begin(out, 9);
    wire_put_str(out, 1, "site");
    wire_put_str(out, 2, site);
    wire_end(out, value);
}

void aging_open(struct world *w, bool on)
{
    struct aging *a = mem_zalloc(sizeof *a);
    a->world = w;
    a->random = random_seeded(w->seed * UINT64_C(0x9E3779B97F4A7C15) + 5);
    a->floor = INT64_MIN;
    a->has_files = w->seed % 3 == 0;
    a->has_pages = w->seed % 5 > 2;
    a->next_us = on ? w->now_us + 3 * WORLD_SECOND : UINT64_MAX;
    w->aging = a;
}

void aging_close(struct world *w)
{
    CHECK(!w->aging->asked); /* closing the nodes has completed any request */
    mem_free(w->aging);
}

/* Counts expiries and removed series, so that a run in which nothing expired is noticed. */
static void look(struct aging *a, const struct node *n)
{
    const struct tsdb *db = member_tsdb(n->member);
    struct table *table = NULL;
    if (db != NULL &&
        catalog_find(db->versions.current->catalog, bytes_str("sim"), bytes_str("aging"), &table,
                     NULL) == ERR_OK &&
        table->time_floor > a->floor) {
        a->floor = table->time_floor;
        a->world->counts.expiries++;
    }
    if (db != NULL && db->series_removed > a->series_gone) {
        a->world->counts.removed_series += db->series_removed - a->series_gone;
        a->series_gone = db->series_removed;
    }
}

void aging_run(struct world *w)
{
    struct aging *a = w->aging;
    if (a->asked || w->now_us < a->next_us) {
        return;
    }
    a->next_us = w->now_us + random_between(&a->random, PAUSE_MIN_MS, PAUSE_MAX_MS) * WORLD_MS;
    struct node *n = &w->nodes[random_below(&a->random, w->node_count)];
    if (!node_is_serving(n)) {
        return;
    }
    look(a, n);
    struct buf body = {0};
    if (!a->made) {
        a->kind = COMMAND_CREATE_TABLE;
        make_table(&body);
    } else if (!a->has_files) {
        a->kind = COMMAND_SET_SETTING;
        make_file_setting(a, &body);
    } else if (!a->has_pages) {
        a->kind = COMMAND_SET_SETTING;
        make_page_setting(a, &body);
    } else if (random_chance(&a->random, 1, 8)) {
        a->kind = COMMAND_SET_TAGS;
        make_tag_change(a, &body);
    } else {
        a->kind = COMMAND_WRITE;
        make_write(a, n, &body);
    }
    struct command command = {.kind = a->kind, .body = buf_bytes(&body)};
    a->asked = true;
    a->request = (struct member_request){.done = on_answer};
    member_propose(n->member, &command, &a->request);
    buf_deinit(&body);
}

uint64_t aging_next_us(const struct world *w)
{
    return world_is_healing(w) || w->aging->asked ? UINT64_MAX : w->aging->next_us;
}
