/* SPDX-License-Identifier: Apache-2.0 */
/* Transactions over the two tables sim.debit and sim.credit, and a reader that checks them.
 *
 * Transaction k replaces the whole content of both tables. Afterwards each has row_count(k) rows of
 * value k in one series whose tag "last" is k. The debit table gets there by a delete and then a
 * write. The credit table gets a write with surplus rows, and then a delete of all but the right
 * ones. Any part of a transaction, and any other order of its steps, leaves another content.
 *
 * The writer repeats a transaction with its request id until it knows the outcome. Now and then it
 * sends an acknowledged one again, which would take the tables back if it were applied twice.
 *
 * The ledger has its own random stream. */
#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/mem.h"
#include "proto/transaction.h"
#include "proto/wire.h"
#include "sim/table_request.h"
#include "sim/world.h"
#include "tsdb/catalog/series.h"
#include "tsdb/query/scan.h"

enum {
    PAUSE_MIN_MS = 20,
    PAUSE_MAX_MS = 250,
    DEADLINE_MS = 2000,
    ROWS_MAX = 24,
    SURPLUS_ROWS = 3,
    SERIES_COUNT = 5,
    KEY_TAG_ID = 0,
};

enum task { MAKE_DEBIT, MAKE_CREDIT, OPEN_SESSION, COMMIT, COMMIT_REST, REPEAT };

static const char *const tables[] = {"debit", "credit"};

struct ledger {
    struct member_request request; /* must be the first member */
    struct world *world;
    struct random random;
    enum task task;
    bool asked;
    uint64_t next_us;
    uint64_t session;
    uint64_t number;       /* number of the current transaction, and its sequence in the session */
    uint64_t *acked_index; /* log index by transaction number; 0: not acknowledged */
    size_t acked_capacity;
};

/* --- transactions --- */

static size_t row_count(uint64_t k)
{
    return 1 + (size_t)(k * 7 % ROWS_MAX);
}

/* Encodes a table's definition. The database is created by client.c. */
static void make_table(struct buf *out, const char *name)
{
    size_t table = wire_begin(out, 1);
    wire_put_str(out, 1, "sim");
    wire_put_str(out, 2, name);
    table_request_put_field(out, TABLE_REQUEST_COLUMN, "ts", VALUE_TIMESTAMP, true);
    table_request_put_field(out, TABLE_REQUEST_COLUMN, "v", VALUE_INT64, false);
    table_request_put_field(out, TABLE_REQUEST_TAG, "key", VALUE_STRING, true);
    table_request_put_field(out, TABLE_REQUEST_TAG, "last", VALUE_INT64, false);
    wire_end(out, table);
    wire_put_uint(out, 2, 1);
}

static struct bytes series_name(uint64_t k)
{
    static const char names[SERIES_COUNT + 1] = "abcde";
    return bytes_of(&names[k % SERIES_COUNT], 1);
}

static void end_step(struct buf *out, enum step_kind kind, struct buf *body)
{
    transaction_put_step(out, &(struct step){kind, buf_bytes(body)});
    buf_deinit(body);
}

/* Appends a step that writes 'count' rows of value k at the times 0, 1, 2 and so on. */
static void put_write(struct buf *out, const char *table, uint64_t k, size_t count)
{
    struct buf body = {0};
    wire_put_str(&body, 2, "sim");
    wire_put_str(&body, 3, table);
    wire_put_item(&body, 4, bytes_str("key"));
    size_t series = wire_begin(&body, 5);
    wire_put_item(&body, 1, series_name(k));
    wire_end(&body, series);
    for (size_t place = 0; place < 2; place++) {
        size_t column = wire_begin(&body, 7);
        wire_put_str(&body, 1, place == 0 ? "ts" : "v");
        size_t values = wire_begin(&body, 2);
        for (size_t i = 0; i < count; i++) {
            buf_put_u64(&body, place == 0 ? i : k);
        }
        wire_end(&body, values);
        wire_end(&body, column);
    }
    end_step(out, STEP_WRITE, &body);
}

static void put_change(struct buf *body, const char *table, bool all_series, int64_t first)
{
    transaction_put_change(body, &(struct series_change){.database = bytes_str("sim"),
                                                         .table = bytes_str(table),
                                                         .all_series = all_series,
                                                         .first = first,
                                                         .last = INT64_MAX});
}

static void put_key(struct buf *body, uint64_t k)
{
    struct buf key = {0};
    tags_put(&key, KEY_TAG_ID, series_name(k));
    transaction_put_key(body, buf_bytes(&key));
    buf_deinit(&key);
}

static void put_tag_change(struct buf *out, const char *table, uint64_t k)
{
    struct buf body = {0};
    char number[24];
    (void)snprintf(number, sizeof number, "%" PRIu64, k);
    struct bytes text = bytes_str(number);
    put_change(&body, table, false, 0);
    put_key(&body, k);
    transaction_put_tag(&body, "last", &text);
    end_step(out, STEP_SET_TAGS, &body);
}

static void put_debit(struct buf *out, uint64_t k)
{
    struct buf body = {0};
    put_change(&body, "debit", true, 0);
    end_step(out, STEP_DELETE, &body);
    put_write(out, "debit", k, row_count(k));
    put_tag_change(out, "debit", k);
}

/* Appends the steps for sim.credit. The first delete clears the old rows, so that the next write
 * wins under every dedup rule. */
static void put_credit(struct buf *out, uint64_t k)
{
    struct buf body = {0};
    put_write(out, "credit", k + 1, SURPLUS_ROWS);
    put_change(&body, "credit", false, 0);
    for (uint64_t i = 0; i < SERIES_COUNT; i++) {
        put_key(&body, i);
    }
    end_step(out, STEP_DELETE, &body);
    put_write(out, "credit", k, row_count(k) + SURPLUS_ROWS);
    put_tag_change(out, "credit", k);
    put_change(&body, "credit", false, (int64_t)row_count(k));
    put_key(&body, k);
    end_step(out, STEP_DELETE, &body);
}

/* --- the writer --- */

static bool is_split(const struct ledger *l)
{
    return (l->world->weaken & WORLD_WEAKEN_TRANSACTIONS) != 0;
}

static void next_transaction(struct ledger *l)
{
    l->number++;
    l->acked_index = mem_grow(l->acked_index, &l->acked_capacity, l->number + 1, sizeof(uint64_t));
    l->acked_index[l->number] = 0;
    l->task = COMMIT;
}

static void take_commit(struct ledger *l, const struct member_reply *reply)
{
    if (reply->code == ERR_OK && l->task == COMMIT && is_split(l)) {
        l->task = COMMIT_REST;
    } else if (reply->code == ERR_OK) {
        l->acked_index[l->number] = reply->result.index;
        l->world->counts.transactions++;
        next_transaction(l);
        l->task =
            l->number > 2 && !is_split(l) && random_chance(&l->random, 1, 8) ? REPEAT : COMMIT;
    } else if (reply->code == ERR_FULL) {
        next_transaction(l); /* a retry could get the same error from the session's cache */
    } else if (reply->code == ERR_INVALID || reply->code == ERR_RANGE ||
               reply->code == ERR_NOT_FOUND) {
        world_fail(l->world, "transaction %" PRIu64 " was refused: %s", l->number, reply->text);
    }
}

static void on_answer(struct member_request *r, const struct member_reply *reply)
{
    struct ledger *l = (struct ledger *)r;
    l->asked = false;
    world_say(l->world, "ledger: task %d transaction %" PRIu64 ": %s index %" PRIu64, (int)l->task,
              l->number, err_name(reply->code), reply->result.index);
    switch (l->task) {
    case MAKE_DEBIT:
        l->task = reply->code == ERR_OK ? MAKE_CREDIT : MAKE_DEBIT;
        break;
    case MAKE_CREDIT:
        l->task = reply->code == ERR_OK ? OPEN_SESSION : MAKE_CREDIT;
        break;
    case OPEN_SESSION:
        if (reply->code == ERR_OK) {
            l->session = reply->result.session;
            next_transaction(l);
        }
        break;
    case COMMIT:
    case COMMIT_REST:
        take_commit(l, reply);
        break;
    case REPEAT:
        l->task = COMMIT;
        break;
    }
}

static struct command make_transaction(const struct ledger *l, struct buf *body)
{
    uint64_t k = l->task == REPEAT ? l->number - 2 : l->number;
    if (l->task != COMMIT_REST) {
        put_debit(body, k);
    }
    if (l->task == COMMIT_REST || !is_split(l)) {
        put_credit(body, k);
    }
    return (struct command){.kind = COMMAND_TRANSACTION,
                            .session = is_split(l) ? 0 : l->session,
                            .sequence = k,
                            .sequence_open = l->acked_index[k - 1] != 0 ? k - 1 : k};
}

static void ask(struct ledger *l, struct node *n)
{
    struct buf body = {0};
    struct command command = {.kind = COMMAND_OPEN_SESSION};
    if (l->task == MAKE_DEBIT || l->task == MAKE_CREDIT) {
        command.kind = COMMAND_CREATE_TABLE;
        make_table(&body, tables[l->task == MAKE_CREDIT ? 1 : 0]);
    } else if (l->task != OPEN_SESSION) {
        command = make_transaction(l, &body);
    }
    command.body = buf_bytes(&body);
    l->asked = true;
    l->request = (struct member_request){.done = on_answer,
                                         .deadline_ms = l->world->now_us / WORLD_MS + DEADLINE_MS};
    member_propose(n->member, &command, &l->request);
    buf_deinit(&body);
}

/* --- the reader --- */

struct content {
    uint64_t number; /* the value of the first row; 0: the table is empty */
    size_t rows;
    size_t foreign; /* rows with another value or tag */
};

static void add_batch(struct content *c, const struct scan_batch *b)
{
    const struct batch_column *values = &b->columns[b->column_count - 1];
    for (size_t row = 0; row < b->row_count; row++) {
        struct batch_tag last =
            scan_batch_tag(b, b->series_of_row == NULL ? 0 : b->series_of_row[row], 1);
        c->number = c->rows++ == 0 ? values->words[row] : c->number;
        c->foreign += values->words[row] != c->number || last.word != c->number ? 1 : 0;
    }
}

static enum err_code read_table(struct tsdb_view *view, const char *table, struct content *c,
                                struct err *e)
{
    struct tsdb_query query = {.database = bytes_str("sim"), .table = bytes_str(table)};
    struct tsdb_scan *scan = NULL;
    enum err_code code = tsdb_scan_open_query(view, &query, &scan, e);
    for (bool done = false; code == ERR_OK && !done;) {
        const struct scan_batch *batch = NULL;
        code = tsdb_scan_next_batch(scan, 65536, &batch, e);
        if (code == ERR_OK) {
            add_batch(c, batch);
            done = batch->done;
        }
    }
    tsdb_scan_close(scan);
    return code == ERR_NOT_FOUND ? ERR_OK : code;
}

static void check_content(struct ledger *l, const struct node *n, const struct content c[2],
                          uint64_t index)
{
    uint64_t k = c[0].number;
    size_t rows = k == 0 ? 0 : row_count(k);
    if (c[1].number != k || c[0].rows != rows || c[1].rows != rows ||
        c[0].foreign + c[1].foreign > 0 || k > l->number) {
        world_fail(l->world,
                   "%s shows a part of a transaction at index %" PRIu64 ": debit has %zu rows of "
                   "%" PRIu64 ", credit has %zu rows of %" PRIu64 ", and %zu rows are of others",
                   n->name, index, c[0].rows, k, c[1].rows, c[1].number,
                   c[0].foreign + c[1].foreign);
    }
    for (uint64_t later = k + 1; later <= l->number; later++) {
        if (l->acked_index[later] != 0 && l->acked_index[later] <= index) {
            world_fail(l->world,
                       "%s shows transaction %" PRIu64 " at index %" PRIu64 ", but %" PRIu64
                       " was acknowledged at index %" PRIu64,
                       n->name, k, index, later, l->acked_index[later]);
        }
    }
    l->world->counts.transaction_reads += k != 0 ? 1 : 0;
}

/* Reads and checks both tables on a node. It must show all transactions acknowledged up to
 * 'index_min'. */
static enum err_code check_node(struct ledger *l, struct node *n, uint64_t index_min, struct err *e)
{
    struct tsdb_view *view = tsdb_view_pin(member_tsdb(n->member));
    struct content contents[2] = {0};
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < 2 && code == ERR_OK; i++) {
        code = read_table(view, tables[i], &contents[i], e);
    }
    if (code == ERR_OK) {
        uint64_t index = tsdb_view_index(view);
        check_content(l, n, contents, index > index_min ? index : index_min);
    }
    tsdb_view_unpin(view);
    return code;
}

/* --- the ledger of a world --- */

void ledger_open(struct world *w, bool on)
{
    struct ledger *l = mem_zalloc(sizeof *l);
    l->world = w;
    l->acked_index = mem_grow(NULL, &l->acked_capacity, 1, sizeof *l->acked_index);
    l->acked_index[0] = 0;
    l->random = random_seeded(w->seed * UINT64_C(0x9E3779B97F4A7C15) + 11);
    l->next_us = on ? w->now_us + WORLD_SECOND : UINT64_MAX;
    w->ledger = l;
}

void ledger_close(struct world *w)
{
    CHECK(!w->ledger->asked); /* closing the nodes has completed any request */
    mem_free(w->ledger->acked_index);
    mem_free(w->ledger);
}

void ledger_run(struct world *w)
{
    struct ledger *l = w->ledger;
    if (w->now_us < l->next_us) {
        return;
    }
    l->next_us = w->now_us + random_between(&l->random, PAUSE_MIN_MS, PAUSE_MAX_MS) * WORLD_MS;
    struct node *reader = &w->nodes[random_below(&l->random, w->node_count)];
    if (l->number > 0 && node_is_serving(reader) && member_may_view(reader->member)) {
        struct err e;
        (void)check_node(l, reader, 0, &e); /* injected disk faults may fail the read */
    }
    struct node *writer = &w->nodes[random_below(&l->random, w->node_count)];
    if (!l->asked && node_is_serving(writer)) {
        ask(l, writer);
    }
}

uint64_t ledger_next_us(const struct world *w)
{
    return world_is_healing(w) ? UINT64_MAX : w->ledger->next_us;
}

void ledger_check_end(struct world *w)
{
    for (size_t i = 0; i < w->node_count && w->ledger->number > 0; i++) {
        struct err e;
        if (check_node(w->ledger, &w->nodes[i], UINT64_MAX, &e) != ERR_OK) {
            world_fail(w, "%s: scan of the ledger: %s", w->nodes[i].name, e.text);
        }
    }
}
