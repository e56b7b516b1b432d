/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the shop (shop_internal.h) from the nodes, with full scans that use no index.
 *
 * The node that reaches an index first is read at that index, and that state joins the history. The
 * other nodes are read after each start and now and then, and must show the same at the same
 * index. */
#include <inttypes.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "sim/shop_internal.h"
#include "sql/sql.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/table_field.h"

enum { LAGGARD_PERIOD = 16 };

/* The positions of the columns in the rows read from each table. */
enum { UID, GROUP, VALUE, DRAWN };

struct reading {
    struct shop *shop;
    const struct node *node;
    uint64_t index;
    unsigned features;
    const struct table *closed; /* a table that is hidden or closed to writes, or NULL */
    struct connection_row *rows;
    size_t row_capacity;
    size_t begins[SHOP_TABLES + 1]; /* where each table's rows begin in 'rows' */
    struct sql_error error;
};

static void *grow_zeroed(void *items, size_t *capacity, size_t count, size_t item_size)
{
    size_t before = *capacity;
    uint8_t *grown = mem_grow(items, capacity, count, item_size);
    memset(grown + (before * item_size), 0, (*capacity - before) * item_size);
    return grown;
}

void shop_note_drawn(struct shop *s, int64_t uid, int64_t value)
{
    CHECK(value > 0);
    s->drawers =
        grow_zeroed(s->drawers, &s->drawer_capacity, (size_t)value + 1, sizeof *s->drawers);
    if (s->drawers[value] != 0 && s->drawers[value] != uid + 1) {
        world_fail(s->world,
                   "sequence value %" PRId64 " is used twice: uids %" PRId64 " and %" PRId64, value,
                   s->drawers[value] - 1, uid);
    }
    s->world->shop_counts.drawn += s->drawers[value] == 0 ? 1 : 0;
    s->drawers[value] = uid + 1;
}

/* --- reading --- */

static const struct table *find_table(const struct catalog *catalog, const char *name)
{
    struct table *t = NULL;
    return catalog_find(catalog, bytes_str("sim"), bytes_str(name), &t, NULL) == ERR_OK ? t : NULL;
}

static const struct table *need_table(const struct reading *r, const struct catalog *catalog,
                                      const char *name)
{
    const struct table *t = find_table(catalog, name);
    if (t == NULL) {
        world_fail(r->shop->world, "%s lacks table %s at index %" PRIu64, r->node->name, name,
                   r->index);
    }
    return t;
}

static bool has_constraint(const struct table *t, const char *name)
{
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        const struct constraint *k = &t->declared.constraints[i];
        if (strcmp(k->name, name) == 0 && !k->is_unvalidated) {
            return true;
        }
    }
    return false;
}

static bool is_wide(const struct table *t, const char *name)
{
    struct stored_index narrow;
    struct stored_index field;
    return table_find_field(t, bytes_str("uid"), &narrow) &&
           table_find_field(t, bytes_str(name), &field) &&
           table_field(t, field).type != table_field(t, narrow).type;
}

static void read_definitions(struct reading *r, const struct catalog *catalog)
{
    const struct table *parents = need_table(r, catalog, "parents");
    const struct table *children = need_table(r, catalog, "children");
    const struct table *readings = need_table(r, catalog, "readings");
    const bool present[SHOP_FEATURES] = {
        [UNIQUE_CODE] = has_constraint(parents, "unique_code"),
        [CHILD_KEY] = has_constraint(children, "child_key"),
        [READING_KEY] = has_constraint(readings, "reading_key"),
        [AMOUNT_CHECK] = has_constraint(children, "amount_check"),
        [WIDE_CODE] = is_wide(parents, "code"),
        [WIDE_AMOUNT] = is_wide(children, "amount"),
        [WIDE_READING] = is_wide(readings, "v"),
        [COPY_TABLE] = find_table(catalog, "copied") != NULL,
    };
    for (unsigned f = 0; f < SHOP_FEATURES; f++) {
        r->features |= present[f] ? 1U << f : 0;
    }
    for (size_t i = 0; i < catalog_table_count(catalog); i++) {
        const struct table *t = catalog_table(catalog, i);
        r->closed = t->declared.closed_index != 0 ? t : r->closed;
    }
}

static void add_batch(struct reading *r, size_t *count, struct sql_batch batch, size_t column_count)
{
    r->rows = mem_grow(r->rows, &r->row_capacity, *count + batch.row_count, sizeof *r->rows);
    for (size_t i = 0; i < batch.row_count; i++) {
        struct connection_row *row = &r->rows[(*count)++];
        for (size_t k = 0; k < CONNECTION_COLUMNS; k++) {
            bool has_value = k < column_count && !sql_is_null(batch.columns[k], i);
            row->values[k] = has_value ? batch.columns[k].values[i].integer : -1;
        }
    }
}

static bool read_rows(struct reading *r, struct tsdb_view *view)
{
    static const char queries[] = "SELECT uid, id, code FROM parents;"
                                  "SELECT uid, parent, amount, n FROM children;"
                                  "SELECT uid, parent FROM readings;"
                                  "SELECT uid, 0, turn FROM journal;"
                                  "SELECT 0, id, n FROM tally";
    const struct sql_settings settings = {.database = "sim", .user = "sim"};
    struct sql_context c;
    sql_context_init(&c, &settings, sql_view_catalog(view));
    struct sql_arena a = {.context = &c};
    struct sql_list statements = {0};
    size_t count = 0;
    bool ok = sql_parse(&a, bytes_str(queries), &statements);
    for (size_t t = 0; ok && t < SHOP_TABLES; t++) {
        const struct sql_query *query = sql_bind(&a, statements.items[t], NULL);
        struct sql_cursor *cursor = query != NULL ? sql_cursor_open(&c, query, view, NULL) : NULL;
        for (struct sql_batch batch; cursor != NULL && sql_cursor_next(cursor, &batch);) {
            add_batch(r, &count, batch, query->column_count);
        }
        sql_cursor_close(cursor);
        r->begins[t + 1] = count;
        ok = !sql_failed(&c);
    }
    r->error = c.error;
    sql_arena_deinit(&a);
    sql_context_deinit(&c);
    return ok;
}

/* --- one state --- */

static void require(const struct reading *r, bool holds, const char *what,
                    const struct connection_row *row)
{
    if (!holds) {
        world_fail(r->shop->world, "%s shows %s at index %" PRIu64 ": uid %" PRId64, r->node->name,
                   what, r->index, row->values[UID]);
    }
}

static uint64_t bit_of(int64_t value)
{
    CHECK(value < 64);
    return value < 0 ? 0 : UINT64_C(1) << value;
}

static void check_constraints(const struct reading *r)
{
    uint64_t ids = 0;
    uint64_t codes = 0;
    for (size_t i = r->begins[PARENTS]; i < r->begins[PARENTS + 1]; i++) {
        const struct connection_row *row = &r->rows[i];
        require(r, (ids & bit_of(row->values[GROUP])) == 0, "a duplicate primary key", row);
        require(r,
                (r->features & 1U << UNIQUE_CODE) == 0 || (codes & bit_of(row->values[VALUE])) == 0,
                "a duplicate unique key", row);
        ids |= bit_of(row->values[GROUP]);
        codes |= bit_of(row->values[VALUE]);
    }
    for (size_t i = r->begins[CHILDREN]; i < r->begins[CHILDREN + 1]; i++) {
        const struct connection_row *row = &r->rows[i];
        require(r, (r->features & 1U << CHILD_KEY) == 0 || (ids & bit_of(row->values[GROUP])) != 0,
                "a child without its parent", row);
        require(r, (r->features & 1U << AMOUNT_CHECK) == 0 || row->values[VALUE] < SHOP_AMOUNT_END,
                "a row that fails its check", row);
        shop_note_drawn(r->shop, row->values[UID], row->values[DRAWN]);
    }
    for (size_t i = r->begins[READINGS]; i < r->begins[READINGS + 1]; i++) {
        const struct connection_row *row = &r->rows[i];
        require(r,
                (r->features & 1U << READING_KEY) == 0 || (ids & bit_of(row->values[GROUP])) != 0,
                "a reading without its parent", row);
    }
}

static void check_turns(const struct reading *r)
{
    size_t count = r->begins[JOURNAL + 1] - r->begins[JOURNAL];
    bool *is_taken = mem_array(count + 1, sizeof *is_taken);
    for (size_t i = r->begins[JOURNAL]; i < r->begins[JOURNAL + 1]; i++) {
        int64_t turn = r->rows[i].values[VALUE];
        if (turn > 0) {
            require(r, (size_t)turn <= count && !is_taken[turn],
                    "two holders of the advisory lock in one turn", &r->rows[i]);
            is_taken[turn] = true;
        }
    }
    mem_free(is_taken);
}

static void check_agreement(const struct reading *r)
{
    struct shop *s = r->shop;
    uint64_t digest = (r->features * 2) + (r->closed != NULL ? 1 : 0);
    for (size_t i = 0; i < r->begins[SHOP_TABLES]; i++) {
        digest += hash64(bytes_of((const uint8_t *)&r->rows[i], sizeof r->rows[i]));
    }
    digest |= UINT64_C(1) << 63;
    s->digests = grow_zeroed(s->digests, &s->digest_capacity, r->index + 1, sizeof *s->digests);
    if (s->digests[r->index] != 0 && s->digests[r->index] != digest) {
        world_fail(s->world,
                   "%s shows other tables at index %" PRIu64 " than were seen there before",
                   r->node->name, r->index);
    }
    s->digests[r->index] = digest;
}

static void add_to_history(const struct reading *r)
{
    struct shop *s = r->shop;
    if (r->begins[TALLY + 1] != r->begins[TALLY] + 1) {
        world_fail(s->world, "%s has not one tally at index %" PRIu64, r->node->name, r->index);
    }
    s->states = mem_grow(s->states, &s->state_capacity, s->state_count + 1, sizeof *s->states);
    s->states[s->state_count++] = (struct shop_state){
        r->index, r->features, r->rows[r->begins[TALLY]].values[VALUE], r->closed != NULL};
    for (size_t t = 0; t < TALLY && s->client_count > 0; t++) {
        for (size_t i = r->begins[t]; i < r->begins[t + 1]; i++) {
            shop_note_row(s, (enum shop_table)t, r->rows[i].values[UID], r->rows[i].values[GROUP]);
        }
    }
}

/* Reads and checks a node's state. Unless 'is_end', errors from injected disk faults are
 * tolerated. */
static void check_node(struct shop *s, const struct node *n, bool is_end)
{
    struct tsdb_view *view = tsdb_view_pin(member_tsdb(n->member));
    struct reading r = {.shop = s, .node = n, .index = tsdb_view_index(view)};
    read_definitions(&r, sql_view_catalog(view));
    if (is_end && r.closed != NULL) {
        world_fail(s->world, "table %s is still closed or hidden on %s", r.closed->name, n->name);
    }
    if (read_rows(&r, view)) {
        s->world->shop_counts.states++;
        check_constraints(&r);
        check_turns(&r);
        check_agreement(&r);
        if (r.index > s->states[s->state_count - 1].index) {
            add_to_history(&r);
        }
    } else if (is_end || !(sqlstate_is(r.error.state, SQLSTATE_DATA_CORRUPTED) ||
                           sqlstate_is(r.error.state, SQLSTATE_IO_ERROR))) {
        world_fail(s->world, "%s cannot read the tables: %s", n->name, r.error.message);
    } else {
        member_damage_seen(n->member); /* as the real services do */
    }
    mem_free(r.rows);
    tsdb_view_unpin(view);
}

void shop_begin_checks(struct shop *s)
{
    for (size_t i = 0; i < s->world->node_count; i++) {
        const struct node *n = &s->world->nodes[i];
        const struct tsdb *db = n->up ? member_tsdb(n->member) : NULL;
        uint64_t index = db != NULL ? tsdb_applied_index(db) : n->applied_index;
        s->index_ready = index > s->index_ready ? index : s->index_ready;
    }
}

void shop_check_step(struct node *n)
{
    struct shop *s = n->world->shop;
    const struct tsdb *db = s != NULL && s->index_ready != 0 ? member_tsdb(n->member) : NULL;
    uint64_t index = db != NULL ? tsdb_applied_index(db) : 0;
    if (index == 0 || index < s->index_ready || !member_may_view(n->member)) {
        return;
    }
    bool has_started = s->incarnation_checked[n->number] != n->incarnation;
    bool is_due = index > s->states[s->state_count - 1].index || n->world->calm ||
                  index % LAGGARD_PERIOD == n->number;
    if (has_started || (is_due && index != s->index_checked[n->number])) {
        s->incarnation_checked[n->number] = n->incarnation;
        s->index_checked[n->number] = index;
        check_node(s, n, false);
    }
}

void shop_check_end(struct world *w)
{
    struct shop *s = w->shop;
    if (s == NULL || !check_is_converged(w)) {
        return;
    }
    for (size_t i = 0; i < w->node_count; i++) {
        check_node(s, &w->nodes[i], true);
    }
    if (s->client_count > 0) {
        shop_check_history(s);
    }
}
