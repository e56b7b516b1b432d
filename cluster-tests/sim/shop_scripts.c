/* SPDX-License-Identifier: Apache-2.0 */
/* Generates the random transactions of the "shop" workload (shop_internal.h), and records what each
 * may do. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "sim/shop_internal.h"

enum { ALL_GROUPS = (1 << SHOP_IDS) - 1, STATEMENT_SIZE_MAX = 256 };

enum form {
    FORM_SINGLE,   /* one statement, without a row in the journal */
    FORM_IMPLICIT, /* several statements in one message */
    FORM_BLOCK,
};

struct draft {
    struct shop *shop;
    struct shop_script *script;
    struct shop_transaction *transaction;
    enum form form;
};

const char *shop_setup_statement(size_t i)
{
    static const char *const statements[] = {
        "CREATE TABLE IF NOT EXISTS parents (uid int, id int PRIMARY KEY, code int "
        "CONSTRAINT unique_code UNIQUE)",
        "CREATE TABLE IF NOT EXISTS children (uid int, parent int CONSTRAINT child_key REFERENCES "
        "parents ON DELETE CASCADE ON UPDATE CASCADE, amount int, n serial)",
        "CREATE TABLE IF NOT EXISTS readings (time timestamptz NOT NULL, site int NOT NULL, uid "
        "int, parent int, v int, PRIMARY KEY (time, site))",
        "CREATE TABLE IF NOT EXISTS journal (uid int, turn int)",
        "CREATE TABLE IF NOT EXISTS tally (id int PRIMARY KEY, n int)",
        "INSERT INTO tally VALUES (0, 0) ON CONFLICT DO NOTHING",
    };
    return i < sizeof statements / sizeof statements[0] ? statements[i] : NULL;
}

/* --- helpers --- */

static unsigned draw(struct draft *d, unsigned limit)
{
    return (unsigned)random_below(&d->shop->random, limit);
}

ERR_FORMAT(2, 3) static void say(struct draft *d, const char *format, ...)
{
    struct shop_script *script = d->script;
    char text[STATEMENT_SIZE_MAX];
    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    CHECK(size > 0 && size < STATEMENT_SIZE_MAX);
    if (d->form == FORM_IMPLICIT && script->count > 0) {
        script->texts.data[script->texts.size - 1] = ';';
    } else {
        CHECK(script->count < SHOP_STATEMENTS_MAX);
        script->offsets[script->count++] = script->texts.size;
    }
    buf_put(&script->texts, text, (size_t)size + 1);
}

static size_t add_row(struct draft *d, enum shop_table table, unsigned group, enum shop_fate fate)
{
    struct shop *s = d->shop;
    s->rows = mem_grow(s->rows, &s->row_capacity, s->row_count + 1, sizeof *s->rows);
    s->rows[s->row_count] = (struct shop_row){
        .table = table, .fate = fate, .transaction = s->transaction_count - 1, .group = group};
    return s->row_count++;
}

/* Adds RETURNING to only half of the deletes, because the server cannot rerun a statement that has
 * already returned rows. */
static const char *returning_deleted(struct draft *d)
{
    return draw(d, 2) == 0 ? " RETURNING 1, uid" : "";
}

/* Row changes. Each draw() is a separate C statement, because the evaluation order of arguments is
 * unspecified. */

static void insert_parent(struct draft *d)
{
    unsigned id = draw(d, SHOP_IDS);
    unsigned code = draw(d, SHOP_CODES);
    say(d, "INSERT INTO parents VALUES (%zu, %u, nullif(%u, 0))",
        add_row(d, PARENTS, id, ROW_INSERTED), id, code);
}

static void upsert_parent(struct draft *d)
{
    unsigned id = draw(d, SHOP_IDS);
    unsigned code = draw(d, SHOP_CODES);
    const char *action = draw(d, 2) == 0 ? "DO NOTHING" : "(id) DO UPDATE SET code = excluded.code";
    say(d, "INSERT INTO parents VALUES (%zu, %u, %u) ON CONFLICT %s",
        add_row(d, PARENTS, id, ROW_OPTIONAL), id, code, action);
}

static void update_code(struct draft *d)
{
    unsigned code = draw(d, SHOP_CODES);
    say(d, "UPDATE parents SET code = %u WHERE id = %u", code, draw(d, SHOP_IDS));
}

static void update_id(struct draft *d)
{
    unsigned id = draw(d, SHOP_IDS);
    d->transaction->moves = true;
    say(d, "UPDATE parents SET id = %u WHERE id = %u", id, draw(d, SHOP_IDS));
}

static void delete_parent(struct draft *d)
{
    unsigned id = draw(d, SHOP_IDS);
    d->transaction->removes[PARENTS] |= 1U << id;
    d->transaction->removes[CHILDREN] |= 1U << id;
    d->transaction->removes[READINGS] |= 1U << id;
    say(d, "DELETE FROM parents WHERE id = %u%s", id, returning_deleted(d));
}

static void insert_child_as(struct draft *d, enum shop_fate fate)
{
    unsigned parent = draw(d, SHOP_IDS);
    unsigned amount = draw(d, SHOP_AMOUNT_END + 10);
    const char *returning = draw(d, 2) == 0 ? " RETURNING 2, uid, n" : "";
    say(d, "INSERT INTO children VALUES (%zu, %u, %u)%s", add_row(d, CHILDREN, parent, fate),
        parent, amount, returning);
}

static void insert_child(struct draft *d)
{
    insert_child_as(d, ROW_INSERTED);
}

static void move_children(struct draft *d)
{
    unsigned parent = draw(d, SHOP_IDS);
    d->transaction->moves = true;
    say(d, "UPDATE children SET parent = %u WHERE parent = %u", parent, draw(d, SHOP_IDS));
}

static void delete_children(struct draft *d)
{
    unsigned parent = draw(d, SHOP_IDS);
    d->transaction->removes[CHILDREN] |= 1U << parent;
    say(d, "DELETE FROM children WHERE parent = %u%s", parent, returning_deleted(d));
}

static void insert_reading(struct draft *d)
{
    unsigned parent = draw(d, SHOP_IDS);
    size_t uid = add_row(d, READINGS, parent, ROW_INSERTED);
    say(d, "INSERT INTO readings VALUES (to_timestamp(%zu), %zu, %zu, %u, 1)", uid, uid % 2, uid,
        parent);
}

static void delete_readings(struct draft *d)
{
    unsigned parent = draw(d, SHOP_IDS);
    d->transaction->removes[READINGS] |= 1U << parent;
    say(d, "DELETE FROM readings WHERE parent = %u", parent);
}

static void draw_value(struct draft *d)
{
    say(d, "SELECT 2, %zu, nextval('children_n_seq')", add_row(d, CHILDREN, 0, ROW_ROLLED_BACK));
}

static void truncate_tables(struct draft *d)
{
    bool all = draw(d, 3) == 0;
    d->transaction->removes[CHILDREN] = ALL_GROUPS;
    d->transaction->removes[PARENTS] |= all ? ALL_GROUPS : 0;
    d->transaction->removes[READINGS] |= all ? ALL_GROUPS : 0;
    say(d, "TRUNCATE %s", all ? "parents CASCADE" : "children");
}

static void increment(struct draft *d)
{
    d->transaction->increments++;
    say(d, "UPDATE tally SET n = n + 1 WHERE id = 0");
}

static void lock_parent(struct draft *d)
{
    const char *mode = draw(d, 2) == 0 ? "UPDATE" : "KEY SHARE";
    say(d, "SELECT 0 FROM parents WHERE id = %u FOR %s", draw(d, SHOP_IDS), mode);
}

static void insert_and_undo(struct draft *d)
{
    say(d, "SAVEPOINT s");
    insert_child_as(d, ROW_ROLLED_BACK);
    say(d, "ROLLBACK TO s");
}

static void change_rows(struct draft *d)
{
    static const struct {
        void (*put)(struct draft *d);
        unsigned weight;
        enum form form_min;
    } actions[] = {
        {insert_parent, 12, FORM_SINGLE},  {upsert_parent, 14, FORM_SINGLE},
        {update_code, 8, FORM_SINGLE},     {update_id, 5, FORM_SINGLE},
        {delete_parent, 12, FORM_SINGLE},  {insert_child, 16, FORM_SINGLE},
        {move_children, 3, FORM_SINGLE},   {delete_children, 3, FORM_SINGLE},
        {insert_reading, 16, FORM_SINGLE}, {delete_readings, 3, FORM_SINGLE},
        {draw_value, 2, FORM_SINGLE},      {truncate_tables, 1, FORM_IMPLICIT},
        {increment, 6, FORM_IMPLICIT},     {lock_parent, 2, FORM_BLOCK},
        {insert_and_undo, 3, FORM_BLOCK},
    };
    unsigned total = 0;
    for (size_t i = 0; i < sizeof actions / sizeof actions[0]; i++) {
        total += actions[i].form_min <= d->form ? actions[i].weight : 0;
    }
    size_t i = 0;
    for (unsigned pick = draw(d, total); pick >= actions[i].weight; i++) {
        pick -= actions[i].weight;
    }
    actions[i].put(d);
}

/* --- definitions --- */

static const struct {
    enum shop_table table;
    const char *repair; /* SQL that deletes rows which would violate the feature; may be NULL */
    const char *add;
    const char *drop;
} features[SHOP_FEATURES] = {
    [UNIQUE_CODE] = {PARENTS,
                     "UPDATE parents SET code = NULL WHERE code IN (SELECT code FROM parents GROUP "
                     "BY code HAVING count(*) > 1)",
                     "ALTER TABLE parents ADD CONSTRAINT unique_code UNIQUE (code)",
                     "ALTER TABLE parents DROP CONSTRAINT unique_code"},
    [CHILD_KEY] = {CHILDREN, "DELETE FROM children WHERE parent NOT IN (SELECT id FROM parents)",
                   "ALTER TABLE children ADD CONSTRAINT child_key FOREIGN KEY (parent) REFERENCES "
                   "parents",
                   "ALTER TABLE children DROP CONSTRAINT child_key"},
    [READING_KEY] = {READINGS, "DELETE FROM readings WHERE parent NOT IN (SELECT id FROM parents)",
                     "ALTER TABLE readings ADD CONSTRAINT reading_key FOREIGN KEY (parent) "
                     "REFERENCES parents",
                     "ALTER TABLE readings DROP CONSTRAINT reading_key"},
    [AMOUNT_CHECK] = {CHILDREN, "DELETE FROM children WHERE amount >= 90",
                      "ALTER TABLE children ADD CONSTRAINT amount_check CHECK (amount < 90)",
                      "ALTER TABLE children DROP CONSTRAINT amount_check"},
    [WIDE_CODE] = {PARENTS, NULL, "ALTER TABLE parents ALTER code TYPE bigint",
                   "ALTER TABLE parents ALTER code TYPE int"},
    [WIDE_AMOUNT] = {CHILDREN, NULL, "ALTER TABLE children ALTER amount TYPE bigint",
                     "ALTER TABLE children ALTER amount TYPE int"},
    [WIDE_READING] = {READINGS, NULL, "ALTER TABLE readings ALTER v TYPE bigint USING v + 0",
                      "ALTER TABLE readings ALTER v TYPE int USING v + 0"},
    [COPY_TABLE] = {TALLY, NULL, "CREATE TABLE copied AS SELECT * FROM children",
                    "DROP TABLE copied"},
};

_Static_assert(SHOP_AMOUNT_END == 90, "the statements above have it");

static void add_feature(struct draft *d, enum shop_feature f)
{
    static const char *const actions[] = {"", " ON DELETE CASCADE ON UPDATE CASCADE",
                                          " ON DELETE CASCADE", " DEFERRABLE INITIALLY DEFERRED"};
    if (features[f].repair != NULL && draw(d, 4) != 0) {
        d->transaction->removes[features[f].table] |= f != UNIQUE_CODE ? ALL_GROUPS : 0;
        say(d, "%s", features[f].repair);
    }
    d->transaction->adds |= 1U << f;
    say(d, "%s%s", features[f].add, f == CHILD_KEY || f == READING_KEY ? actions[draw(d, 4)] : "");
}

/* Adds or drops a random schema feature. It prefers adding a missing constraint, so that
 * constraints are usually in force. */
static void change_definition(struct draft *d)
{
    struct shop_transaction *t = d->transaction;
    unsigned present = d->shop->states[d->shop->state_count - 1].features;
    enum shop_feature f = (enum shop_feature)draw(d, SHOP_FEATURES);
    enum shop_feature constraint = (enum shop_feature)draw(d, AMOUNT_CHECK + 1);
    f = (present & 1U << constraint) == 0 ? constraint : f;
    if (((t->adds | t->drops) & 1U << f) != 0) {
        return;
    }
    if ((present & 1U << f) == 0) {
        add_feature(d, f);
    } else {
        t->drops |= 1U << f;
        say(d, "%s", features[f].drop);
    }
}

/* --- transactions --- */

static void put_turn(struct draft *d)
{
    struct shop_script *script = d->script;
    script->holds_session_lock = draw(d, 2) == 0;
    d->form = FORM_BLOCK;
    d->transaction->takes_turn = d->transaction->is_journaled = true;
    say(d, "%s",
        script->holds_session_lock ? "SELECT pg_advisory_lock(1)"
                                   : "BEGIN; SELECT pg_advisory_xact_lock(1)");
    say(d, "INSERT INTO journal SELECT %zu, coalesce(max(turn), 0) + 1 FROM journal",
        add_row(d, JOURNAL, 0, ROW_INSERTED));
    say(d, "%s", script->holds_session_lock ? "SELECT pg_advisory_unlock(1)" : "COMMIT");
    script->commit_at = script->holds_session_lock ? 1 : 2;
}

static void put_several(struct draft *d, bool defines)
{
    d->form = draw(d, 3) == 0 ? FORM_IMPLICIT : FORM_BLOCK;
    d->transaction->is_journaled = true;
    if (d->form == FORM_BLOCK) {
        say(d, "BEGIN%s", draw(d, 5) == 0 ? " ISOLATION LEVEL REPEATABLE READ" : "");
    }
    unsigned count = 1 + draw(d, 3);
    unsigned journal_at = draw(d, count);
    for (unsigned i = 0; i < count; i++) {
        if (i == journal_at) {
            say(d, "INSERT INTO journal VALUES (%zu)", add_row(d, JOURNAL, 0, ROW_INSERTED));
        }
        (defines && draw(d, 3) != 0 ? change_definition : change_rows)(d);
    }
    bool rolls_back = d->form == FORM_BLOCK && draw(d, 12) == 0;
    if (d->form == FORM_BLOCK) {
        say(d, "%s", rolls_back ? "ROLLBACK" : "COMMIT");
    }
    d->script->commit_at = rolls_back ? SIZE_MAX : d->script->count - 1;
}

size_t shop_draw_script(struct shop *s, struct shop_script *script)
{
    s->transactions = mem_grow(s->transactions, &s->transaction_capacity, s->transaction_count + 1,
                               sizeof *s->transactions);
    struct draft d = {s, script, &s->transactions[s->transaction_count++], FORM_SINGLE};
    *d.transaction = (struct shop_transaction){.state_begun = s->state_count - 1};
    buf_reset(&script->texts);
    *script = (struct shop_script){.texts = script->texts};
    unsigned pick = draw(&d, 100);
    if (pick < 8) {
        put_turn(&d);
    } else if (pick < 10) {
        say(&d, "CHECKPOINT");
        script->commit_at = SIZE_MAX;
    } else if (pick < 55) {
        put_several(&d, pick < 25);
    } else {
        change_rows(&d);
    }
    return s->transaction_count - 1;
}
