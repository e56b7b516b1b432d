/* SPDX-License-Identifier: Apache-2.0 */
/* A bank: tellers move money between the accounts of sim.bank, and its total never changes.
 *
 * An account is a series with one row. A teller reads all accounts on any node, however far behind
 * or cut off that is, and checks their total. After a pause it commits a transfer with that
 * snapshot. It either updates both rows, or replaces one by a row of a later time. A transfer from
 * outdated balances would change the total, so the state must refuse it. Now and then a teller
 * starts a vacuum instead, or an erasure, which every node must have carried out in the end.
 *
 * The bank has its own random stream. */
#include <inttypes.h>

#include "base/check.h"
#include "base/mem.h"
#include "proto/row_change.h"
#include "proto/wire.h"
#include "sim/table_request.h"
#include "sim/world.h"
#include "tsdb/query/scan.h"
#include "tsdb/vacuum/vacuum.h"

enum {
    TELLERS = 3,
    ACCOUNTS = 6,
    OPENING_BALANCE = 100,
    PAUSE_MIN_MS = 10,
    PAUSE_MAX_MS = 120,
    DEADLINE_MS = 2000,
    TRANSFERS_PER_VACUUM = 60,
};

struct account {
    int64_t time;
    int64_t balance;
};

/* A snapshot of all accounts, read on one node. */
struct statement {
    uint64_t index;
    uint64_t table_id; /* 0: there is no table */
    size_t row_count;
    int64_t total;
    struct account accounts[ACCOUNTS];
};

struct teller {
    struct member_request request; /* must be the first member */
    struct bank *bank;
    bool asked;
    enum command_kind kind;
    struct node *node; /* the node of the snapshot in 'read'; NULL: the next step is a read */
    uint64_t incarnation;
    struct statement read;
};

struct bank {
    struct world *world;
    struct random random;
    uint64_t next_us;
    uint64_t index_opened; /* the first acknowledged commit; the accounts exist from there on */
    struct teller tellers[TELLERS];
};

/* --- reading --- */

static void add_batch(struct statement *s, const struct scan_batch *b)
{
    for (size_t row = 0; row < b->row_count; row++) {
        uint64_t number =
            scan_batch_tag(b, b->series_of_row == NULL ? 0 : b->series_of_row[row], 0).word;
        CHECK(number < ACCOUNTS);
        s->accounts[number] =
            (struct account){(int64_t)b->columns[0].words[row], (int64_t)b->columns[1].words[row]};
        s->total += s->accounts[number].balance;
        s->row_count++;
    }
}

static enum err_code read_accounts(struct bank *b, struct node *n, struct statement *s,
                                   struct err *e)
{
    struct tsdb_query query = {.database = bytes_str("sim"), .table = bytes_str("bank")};
    struct tsdb_view *view = tsdb_view_pin(member_tsdb(n->member));
    struct catalog *catalog = tsdb_catalog(member_tsdb(n->member));
    struct tsdb_scan *scan = NULL;
    struct table *table = NULL;
    enum err_code code = ERR_OK;
    *s = (struct statement){.index = tsdb_view_index(view)};
    if (catalog_find(catalog, query.database, query.table, &table, NULL) == ERR_OK) {
        s->table_id = table->id;
        code = tsdb_scan_open_query(view, &query, &scan, e);
    }
    for (bool done = scan == NULL; code == ERR_OK && !done;) {
        const struct scan_batch *batch = NULL;
        code = tsdb_scan_next_batch(scan, 65536, &batch, e);
        if (code == ERR_OK) {
            add_batch(s, batch);
            done = batch->done;
        }
    }
    tsdb_scan_close(scan);
    catalog_unref(catalog);
    tsdb_view_unpin(view);
    bool is_open = s->row_count > 0 || (b->index_opened != 0 && s->index >= b->index_opened);
    if (code == ERR_OK && is_open &&
        (s->row_count != ACCOUNTS || s->total != (int64_t)ACCOUNTS * OPENING_BALANCE)) {
        world_fail(b->world,
                   "%s shows a wrong bank total at index %" PRIu64 ": %" PRId64 " in %zu rows",
                   n->name, s->index, s->total, s->row_count);
    }
    return code;
}

/* --- commands --- */

static void put_row(struct buf *out, size_t number, struct account a)
{
    wire_put_str(out, 2, "sim");
    wire_put_str(out, 3, "bank");
    wire_put_item(out, 4, bytes_str("account"));
    size_t series = wire_begin(out, 5);
    wire_put_item(out, 1, bytes_of(&"0123456789"[number], 1));
    wire_end(out, series);
    for (size_t place = 0; place < 2; place++) {
        size_t column = wire_begin(out, 7);
        wire_put_str(out, 1, place == 0 ? "ts" : "balance");
        size_t values = wire_begin(out, 2);
        buf_put_u64(out, (uint64_t)(place == 0 ? a.time : a.balance));
        wire_end(out, values);
        wire_end(out, column);
    }
}

/* Appends the steps that change an account, or that create it if 'before' is NULL. */
static void put_change(struct buf *out, size_t number, const struct account *before,
                       struct account after)
{
    struct buf old_row = {0};
    struct buf new_row = {0};
    struct buf body = {0};
    bool updates = before != NULL && before->time == after.time;
    put_row(&new_row, number, after);
    if (before != NULL) {
        put_row(&old_row, number, *before);
        row_change_put(&body, &(struct row_change){.database = bytes_str("sim"),
                                                   .table = bytes_str("bank"),
                                                   .row_count = 1,
                                                   .old_rows = buf_bytes(&old_row),
                                                   .new_rows = updates ? buf_bytes(&new_row)
                                                                       : (struct bytes){0}});
        transaction_put_step(
            out, &(struct step){updates ? STEP_UPDATE_ROWS : STEP_REMOVE_ROWS, buf_bytes(&body)});
    }
    if (!updates) {
        transaction_put_step(out, &(struct step){STEP_WRITE, buf_bytes(&new_row)});
    }
    buf_deinit(&old_row);
    buf_deinit(&new_row);
    buf_deinit(&body);
}

static void put_transfer(struct bank *b, const struct statement *s, struct buf *out)
{
    size_t from = random_below(&b->random, ACCOUNTS);
    size_t to = (from + 1 + random_below(&b->random, ACCOUNTS - 1)) % ACCOUNTS;
    int64_t amount = (int64_t)random_between(&b->random, 1, 50);
    const struct account *a = s->accounts;
    put_change(out, from, &a[from], (struct account){a[from].time, a[from].balance - amount});
    put_change(out, to, &a[to],
               (struct account){a[to].time + (random_chance(&b->random, 1, 4) ? 1 : 0),
                                a[to].balance + amount});
}

static enum command_kind make_command(struct bank *b, const struct statement *s, struct buf *out)
{
    if (s->table_id == 0) {
        table_request_put(out, "bank", "balance", "account");
        return COMMAND_CREATE_TABLE;
    }
    if (s->row_count > 0 && random_chance(&b->random, 1, TRANSFERS_PER_VACUUM)) {
        bool erases = s->index % 2 == 0;
        vacuum_put_order(out, &(struct vacuum_order){
                                  .vacuums = true, .erases_tags = erases, .erases_copies = erases});
        vacuum_put_table(out, s->table_id, 0);
        return COMMAND_VACUUM;
    }
    for (size_t i = 0; s->row_count == 0 && i < ACCOUNTS; i++) {
        put_change(out, i, NULL, (struct account){0, OPENING_BALANCE});
    }
    if (s->row_count > 0) {
        put_transfer(b, s, out);
    }
    bool unchecked = (b->world->weaken & WORLD_WEAKEN_CONFLICTS) != 0;
    transaction_put_stamp(out, &(struct stamp){.snapshot = unchecked ? 0 : s->index});
    return COMMAND_TRANSACTION;
}

/* --- tellers --- */

static void on_answer(struct member_request *r, const struct member_reply *reply)
{
    struct teller *t = (struct teller *)r;
    struct bank *b = t->bank;
    struct world_counts *counts = &b->world->counts;
    t->asked = false;
    world_say(b->world, "bank: command %d of snapshot %" PRIu64 ": %s index %" PRIu64, (int)t->kind,
              t->read.index, err_name(reply->code), reply->result.index);
    if (reply->code == ERR_INVALID || reply->code == ERR_RANGE) {
        world_fail(b->world, "a command of the bank was refused: %s", reply->text);
    }
    counts->vacuums += t->kind == COMMAND_VACUUM && reply->code == ERR_OK ? 1 : 0;
    if (t->kind == COMMAND_TRANSACTION && reply->code == ERR_OK) {
        counts->transfers++;
        b->index_opened = b->index_opened != 0 ? b->index_opened : reply->result.index;
    }
    counts->conflicts += t->kind == COMMAND_TRANSACTION && reply->code == ERR_STATE ? 1 : 0;
}

static void commit(struct teller *t)
{
    struct bank *b = t->bank;
    struct node *n = t->node;
    t->node = NULL;
    if (!node_is_serving(n) || n->incarnation != t->incarnation) {
        return; /* the snapshot was lost when its node stopped */
    }
    struct buf body = {0};
    t->kind = make_command(b, &t->read, &body);
    t->asked = true;
    t->request = (struct member_request){.done = on_answer,
                                         .deadline_ms = b->world->now_us / WORLD_MS + DEADLINE_MS};
    member_propose(n->member, &(struct command){.kind = t->kind, .body = buf_bytes(&body)},
                   &t->request);
    buf_deinit(&body);
}

static void begin(struct teller *t)
{
    struct world *w = t->bank->world;
    struct node *n = &w->nodes[random_below(&t->bank->random, w->node_count)];
    struct err e; /* read errors are expected from injected disk faults */
    if (node_is_serving(n) && member_may_view(n->member) &&
        read_accounts(t->bank, n, &t->read, &e) == ERR_OK) {
        t->node = n;
        t->incarnation = n->incarnation;
    }
}

/* --- the bank of a world --- */

void bank_open(struct world *w, bool on)
{
    struct bank *b = mem_zalloc(sizeof *b);
    b->world = w;
    b->random = random_seeded(w->seed * UINT64_C(0x9E3779B97F4A7C15) + 23);
    b->next_us = on ? w->now_us + WORLD_SECOND : UINT64_MAX;
    for (size_t i = 0; i < TELLERS; i++) {
        b->tellers[i].bank = b;
    }
    w->bank = b;
}

void bank_close(struct world *w)
{
    for (size_t i = 0; i < TELLERS; i++) {
        CHECK(!w->bank->tellers[i].asked); /* closing the nodes has completed all requests */
    }
    mem_free(w->bank);
}

void bank_run(struct world *w)
{
    struct bank *b = w->bank;
    if (w->now_us < b->next_us) {
        return;
    }
    b->next_us = w->now_us + random_between(&b->random, PAUSE_MIN_MS, PAUSE_MAX_MS) * WORLD_MS;
    struct teller *t = &b->tellers[random_below(&b->random, TELLERS)];
    if (t->node != NULL) {
        commit(t);
    } else if (!t->asked) {
        begin(t);
    }
}

uint64_t bank_next_us(const struct world *w)
{
    return world_is_healing(w) ? UINT64_MAX : w->bank->next_us;
}

void bank_check_end(struct world *w)
{
    for (size_t i = 0; i < w->node_count && w->bank->index_opened != 0; i++) {
        struct statement s;
        struct err e;
        if (read_accounts(w->bank, &w->nodes[i], &s, &e) != ERR_OK) {
            world_fail(w, "%s: scan of the bank: %s", w->nodes[i].name, e.text);
        }
    }
}
