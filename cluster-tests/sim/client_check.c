/* SPDX-License-Identifier: Apache-2.0 */
/* The final check of the basic clients: compares their recorded outcomes with the rows on every
 * node. Also has their scan encoding and decoding. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "proto/wire.h"
#include "sim/client_internal.h"
#include "tsdb/query/scan_protobuf.h"

/* --- messages --- */

void client_put_range(struct buf *out, const struct range *r)
{
    char key[16];
    (void)snprintf(key, sizeof key, "%s%zu", r->kind, r->number);
    wire_put_uint(out, 4, 1);
    wire_put_fixed64(out, 5, r->from);
    wire_put_uint(out, 6, 1);
    wire_put_fixed64(out, 7, r->until);
    size_t mark = wire_begin(out, 8);
    wire_put_str(out, 1, "key");
    wire_put_item(out, 2, bytes_str(key));
    wire_end(out, mark);
}

void client_make_scan(struct buf *out, const struct range *r)
{
    wire_put_str(out, 1, "sim");
    wire_put_str(out, 2, "kv");
    client_put_range(out, r);
}

struct bytes client_column(struct bytes response, const char *name)
{
    struct cursor c = cursor_of(response);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        if (f.number != 6) {
            continue;
        }
        struct cursor column = cursor_of(wire_bytes(&c, &f));
        struct wire_field g;
        struct bytes values = {0};
        bool named = false;
        while (wire_next(&column, &g)) {
            if (g.number == 1) {
                named = bytes_equal(wire_bytes(&column, &g), bytes_str(name));
            } else if (g.number == 2) {
                values = wire_bytes(&column, &g);
            }
        }
        if (named) {
            return values;
        }
    }
    return (struct bytes){0};
}

uint64_t client_register_time(const struct world *w, uint64_t k)
{
    return w->discards ? k / REGISTER_WRITES : 0;
}

/* --- all rows of a series --- */

struct found {
    uint64_t *values; /* indexed by the row's time */
    size_t capacity;
    uint64_t last;
};

static void collect(struct found *found, struct bytes response)
{
    struct bytes times = client_column(response, "ts");
    struct bytes values = client_column(response, "v");
    for (size_t i = 0; i + 8 <= times.size && i + 8 <= values.size; i += 8) {
        uint64_t time = bytes_get_u64(times.data + i);
        CHECK(time < UINT64_C(1) << 32);
        size_t before = found->capacity;
        found->values = mem_grow(found->values, &found->capacity, time + 1, sizeof *found->values);
        if (found->capacity > before) {
            memset(found->values + before, 0, (found->capacity - before) * sizeof *found->values);
        }
        found->values[time] = bytes_get_u64(values.data + i);
        found->last = time > found->last ? time : found->last;
    }
}

static void scan_all(struct node *n, const char *kind, size_t number, struct found *found)
{
    struct tsdb_view *view = tsdb_view_pin(member_tsdb(n->member));
    struct buf request = {0};
    struct buf answer = {0};
    struct tsdb_scan *scan = NULL;
    struct err e;
    bool done = false;
    client_make_scan(&request, &(struct range){kind, number, 0, INT64_MAX});
    enum err_code code = tsdb_scan_open(view, buf_bytes(&request), &scan, &e);
    while (code == ERR_OK && !done) {
        buf_reset(&answer);
        code = tsdb_scan_next(scan, 65536, &answer, &done, &e);
        collect(found, buf_bytes(&answer));
    }
    if (code != ERR_OK) {
        world_fail(n->world, "%s: scan of %s%zu: %s", n->name, kind, number, e.text);
    }
    tsdb_scan_close(scan);
    tsdb_view_unpin(view);
    buf_deinit(&request);
    buf_deinit(&answer);
}

static uint64_t value_at(const struct found *found, uint64_t time)
{
    return time < found->capacity ? found->values[time] : 0;
}

/* --- the expected rows --- */

/* What deletes did to the row of a write. */
enum fate { KEPT, MAYBE_DELETED, DELETED };

/* Returns for each of the client's operations whether a later delete removed its row. The caller
 * frees the array. */
static enum fate *judge_deletes(const struct client *c)
{
    enum fate *fates = mem_array(c->operation + 1, sizeof *fates);
    for (uint64_t d = 1; d <= c->operation; d++) {
        const struct operation *o = &c->operations[d];
        for (uint64_t k = o->from; o->is_delete && k < o->until && k < d; k++) {
            enum fate fate = o->outcome == ACKED ? DELETED : MAYBE_DELETED;
            fates[k] = fate > fates[k] ? fate : fates[k];
        }
    }
    return fates;
}

static void check_row(struct node *n, const struct client *c, uint64_t k, uint64_t value,
                      enum fate fate)
{
    const struct operation *o = &c->operations[k];
    bool must_be_there = o->outcome == ACKED && !o->is_delete && fate == KEPT;
    if (must_be_there && value != k) {
        world_fail(n->world, "%s: write %" PRIu64 " of client %zu was acknowledged and is %s",
                   n->name, k, c->number, value == 0 ? "lost" : "changed");
    }
    if (fate == DELETED && value != 0) {
        world_fail(n->world, "%s: row %" PRIu64 " of client %zu was deleted and is back", n->name,
                   k, c->number);
    }
    if (value != 0 && (value != k || o->is_delete)) {
        world_fail(n->world, "%s: row %" PRIu64 " of client %zu has value %" PRIu64, n->name, k,
                   c->number, value);
    }
}

/* Returns how many extra rows of write k must exist: all if it took effect, and otherwise none. */
static size_t count_expected(const struct client *c, uint64_t k, uint64_t value, enum fate fate,
                             uint64_t first_large)
{
    const struct operation *o = &c->operations[k];
    bool effect = o->outcome == ACKED || value != 0;
    if (o->outcome != ACKED && fate != KEPT) {
        effect = first_large != 0; /* the main row may be deleted, so go by the first extra row */
    }
    return effect ? o->large_rows : 0;
}

static void check_large(struct node *n, const struct client *c, const struct found *rows,
                        const enum fate *fates)
{
    struct found large = {0};
    scan_all(n, "l", c->number, &large);
    for (uint64_t k = 1; k <= c->operation; k++) {
        size_t expected =
            count_expected(c, k, value_at(rows, k), fates[k], value_at(&large, k * LARGE_ROWS_MAX));
        for (size_t i = 0; i < LARGE_ROWS_MAX; i++) {
            uint64_t value = value_at(&large, k * LARGE_ROWS_MAX + i);
            if (value != (i < expected ? k : 0)) {
                world_fail(n->world,
                           "%s: write %" PRIu64 " of client %zu adds %zu rows, row %zu has "
                           "value %" PRIu64,
                           n->name, k, c->number, expected, i, value);
            }
        }
    }
    mem_free(large.values);
}

static void check_rows(struct node *n, const struct client *c)
{
    struct found found = {0};
    scan_all(n, "c", c->number, &found);
    if (found.last > c->operation) {
        world_fail(n->world, "%s: client %zu never wrote row %" PRIu64, n->name, c->number,
                   found.last);
    }
    enum fate *fates = judge_deletes(c);
    for (uint64_t k = 1; k <= c->operation; k++) {
        check_row(n, c, k, value_at(&found, k), fates[k]);
    }
    check_large(n, c, &found, fates);
    mem_free(fates);
    mem_free(found.values);
}

/* Under the dedup rule "discard", checks that each row has the value of the first write to it that
 * took effect. */
static void check_first_writes(struct node *n, const struct client *c, const struct found *found)
{
    for (uint64_t k = 1; k <= c->operation; k++) {
        const struct operation *o = &c->operations[k];
        uint64_t value = value_at(found, client_register_time(n->world, k));
        if (o->outcome == ACKED && !o->is_delete && (value == 0 || value > k)) {
            world_fail(n->world,
                       "%s: write %" PRIu64 " of client %zu was acknowledged, and %" PRIu64
                       " stands in its place",
                       n->name, k, c->number, value);
        }
    }
}

static void check_register(struct node *n, const struct client *c)
{
    struct found found = {0};
    scan_all(n, "r", c->number, &found);
    if (n->world->discards) {
        check_first_writes(n, c, &found);
        mem_free(found.values);
        return;
    }
    uint64_t value = value_at(&found, 0);
    if (value < c->acked_max || value > c->operation) {
        world_fail(n->world,
                   "%s: register r%zu ends with %" PRIu64 ", acknowledged were up to %" PRIu64,
                   n->name, c->number, value, c->acked_max);
    }
    mem_free(found.values);
}

void clients_check(struct world *w)
{
    for (size_t i = 0; i < w->node_count; i++) {
        for (size_t k = 0; k < WORLD_CLIENTS; k++) {
            check_rows(&w->nodes[i], &w->clients[k]);
            check_register(&w->nodes[i], &w->clients[k]);
        }
    }
}
