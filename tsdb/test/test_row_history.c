/* SPDX-License-Identifier: Apache-2.0 */
/* Random histories of rows (written by each dedup rule, deleted, expired, kept longer, put into
 * checkpoints, merged), columns and tags on two replicas, which restart and one of which is
 * refilled, against a naive model: for each series a table of rows by time. */
#include "base/random.h"
#include "testkit/test.h"
#include "tsdb/codec/rows.h"
#include "tsdb/query/predicate.h"
#include "tsdb/test/scan_table.h"
#include "tsdb/tsdb_checkpoint.h"

enum { SERIES = 5, TIMES = 40, STEPS = 300, ENTRIES_MAX = STEPS * 2, RETENTION_MS = 1000 };

static const char *const hosts[SERIES] = {"a", "b", "c", "d", "e"};
static const char *const racks[SERIES] = {"1", "1", "2", "-", "2"};
static const char *const ups[SERIES] = {"true", "-", "true", "false", "-"};

struct model_row {
    bool there;
    bool null_i;
    int i;
    bool null_x;
    int x;
};

struct model {
    int rule;      /* of new rows: as it was set at the last checkpoint */
    int rule_next; /* as it is set */
    uint64_t retention_ms;
    size_t floor; /* rows before it have expired */
    struct model_row rows[SERIES][TIMES];
    const char *ups[SERIES]; /* the tag that changes */
    size_t order[SERIES];    /* series as they were made */
    size_t series_count;
};

struct replica {
    struct fixture f;
    uint64_t checkpoint; /* index of the last whole one */
    bool frozen;
};

/* Newest rows in a range of times, of those where 'i' is below something. */
struct question {
    size_t from;
    size_t until;
    int below; /* 0: of all */
};

/* A state that somebody still reads, and what it answers. */
struct old_view {
    struct tsdb_view *view; /* of the first replica; NULL: none */
    struct question question;
    struct buf want;
};

struct history {
    uint64_t seed;
    struct random random;
    struct model model;
    struct buf entries[ENTRIES_MAX + 1]; /* by index */
    uint64_t last;
    struct replica replicas[2];
    unsigned merge_steps;
    struct old_view old;
};

/* --- the model --- */

static void model_put(struct model *m, size_t series, size_t time, struct model_row row)
{
    struct model_row *old = &m->rows[series][time];
    bool known = false;
    for (size_t i = 0; i < m->series_count; i++) {
        known = known || m->order[i] == series;
    }
    if (!known) {
        m->order[m->series_count++] = series;
        m->ups[series] = ups[series];
    }
    if (old->there && m->rule == DEDUP_DISCARD) {
        return;
    }
    if (old->there && m->rule == DEDUP_MERGE) {
        row.i = row.null_i ? old->i : row.i;
        row.null_i = row.null_i && old->null_i;
        row.x = row.null_x ? old->x : row.x;
        row.null_x = row.null_x && old->null_x;
    }
    *old = row;
}

static void print_int(struct buf *out, bool null, int value)
{
    if (null) {
        buf_printf(out, " -");
    } else {
        buf_printf(out, " %d", value);
    }
}

static void model_print_row(const struct model *m, size_t series, size_t time, struct buf *out)
{
    const struct model_row *row = &m->rows[series][time];
    buf_printf(out, "%s,%s,%s %zu", hosts[series], racks[series], m->ups[series], time);
    print_int(out, row->null_i, row->i);
    print_int(out, row->null_x, row->x);
    buf_printf(out, "\n");
}

static void model_print(const struct model *m, struct buf *out)
{
    buf_reset(out);
    for (size_t i = 0; i < m->series_count; i++) {
        for (size_t time = m->floor; time < TIMES; time++) {
            if (m->rows[m->order[i]][time].there) {
                model_print_row(m, m->order[i], time, out);
            }
        }
    }
    buf_put_u8(out, 0);
}

static bool answers(const struct question *q, const struct model_row *row)
{
    return row->there && (q->below == 0 || (!row->null_i && row->i < q->below));
}

static void model_answer(const struct model *m, const struct question *q, struct buf *out)
{
    size_t from = q->from > m->floor ? q->from : m->floor;
    buf_reset(out);
    for (size_t i = 0; i < m->series_count; i++) {
        size_t series = m->order[i];
        size_t end = q->until + 1;
        while (end > from && !answers(q, &m->rows[series][end - 1])) {
            end--;
        }
        if (end > from) {
            model_print_row(m, series, end - 1, out);
        }
    }
    buf_put_u8(out, 0);
}

/* --- the replicas --- */

static void finish_checkpoint(struct replica *r)
{
    if (r->frozen) {
        EXPECT_OK(finish_frozen(&r->f, NULL));
        r->checkpoint = tsdb_checkpoint_index(r->f.db);
        r->frozen = false;
    }
}

static bool is_checkpoint(const struct buf *entry)
{
    return entry->data[0] == COMMAND_CHECKPOINT;
}

static void follow(struct history *h, struct replica *r)
{
    while (r->f.index < h->last) {
        const struct buf *entry = &h->entries[r->f.index + 1];
        if (is_checkpoint(entry)) {
            finish_checkpoint(r); /* of the one before (safety-rules.md E2) */
        }
        REQUIRE_OK(apply_entry(&r->f, buf_bytes(entry)));
        EXPECT_OK(r->f.result.code);
        r->frozen = r->frozen || is_checkpoint(entry);
    }
}

static void append(struct history *h, enum command_kind kind, const struct buf *body)
{
    struct command c = {.kind = kind, .body = buf_bytes(body)};
    CHECK(h->last < ENTRIES_MAX);
    command_put(&h->entries[++h->last], &c);
    follow(h, &h->replicas[0]);
}

static void forget_view(struct history *h)
{
    if (h->old.view != NULL) {
        tsdb_view_unpin(h->old.view);
        h->old.view = NULL;
    }
}

/* What a crash leaves: the last checkpoint and the log. */
static void restart(struct history *h, struct replica *r)
{
    forget_view(h);
    tsdb_close(r->f.db);
    r->frozen = false;
    REQUIRE_OK(open_at(&r->f, r->checkpoint));
    follow(h, r);
}

/* The other replica's checkpoint in place of its own. */
static void refill(struct history *h, struct replica *r, const struct replica *from)
{
    struct io_name *names = NULL;
    size_t count = 0;
    if (from->checkpoint <= r->checkpoint) {
        return;
    }
    tsdb_close(r->f.db);
    REQUIRE_OK(io_list(from->f.io, "tsdb", &names, &count, &r->f.err));
    for (size_t i = 0; i < count; i++) {
        char path[IO_PATH_MAX];
        struct buf file = {0};
        REQUIRE_OK(io_join(path, "tsdb", names[i].name, &r->f.err));
        REQUIRE_OK(io_read_file(from->f.io, path, 1 << 24, &file, &r->f.err));
        REQUIRE_OK(io_replace_file(r->f.io, "tsdb", names[i].name, buf_bytes(&file), &r->f.err));
        buf_deinit(&file);
    }
    mem_free(names);
    r->frozen = false;
    r->checkpoint = from->checkpoint;
    REQUIRE_OK(open_at(&r->f, r->checkpoint));
    follow(h, r);
}

/* --- steps --- */

static void write_rows(struct history *h)
{
    struct random *r = &h->random;
    struct buf text = {0};
    struct buf body = {0};
    char tags[32];
    size_t series = (size_t)random_below(r, SERIES);
    size_t count = 1 + (size_t)random_below(r, 6);
    size_t time = (size_t)random_below(r, TIMES);
    bool rising = random_chance(r, 2, 3);
    for (size_t i = 0; i < count && time < TIMES; i++) {
        struct model_row row = {.there = true,
                                .null_i = random_chance(r, 1, 3),
                                .i = (int)random_below(r, 1000),
                                .null_x = random_chance(r, 1, 3),
                                .x = (int)random_below(r, 1000)};
        buf_printf(&text, "%zu", time);
        print_int(&text, row.null_i, row.i);
        print_int(&text, row.null_x, row.x);
        buf_printf(&text, " - -\n");
        model_put(&h->model, series, time, row);
        time = rising ? time + (size_t)random_below(r, 3) : (size_t)random_below(r, TIMES);
    }
    buf_put_u8(&text, 0);
    (void)snprintf(tags, sizeof tags, "%s %s %s", hosts[series], racks[series], ups[series]);
    make_write_request(&body, "m", tags, (const char *)text.data);
    append(h, COMMAND_WRITE, &body);
    buf_deinit(&body);
    buf_deinit(&text);
}

static const char *const names[] = {"host", "rack", "up"};
static const char *const *const values[] = {hosts, racks, ups};

static bool matches(const struct model *m, size_t series, size_t tag, const char *value)
{
    return strcmp(tag == 2 ? m->ups[series] : values[tag][series], value) == 0;
}

static void change_tags(struct history *h)
{
    struct random *r = &h->random;
    struct buf body = {0};
    size_t tag = (size_t)random_below(r, 3);
    const char *value = values[tag][random_below(r, SERIES)];
    const char *to = ups[random_below(r, SERIES)];
    for (size_t i = 0; i < h->model.series_count; i++) {
        size_t series = h->model.order[i];
        if (matches(&h->model, series, tag, value)) {
            h->model.ups[series] = to;
        }
    }
    make_tags_request(&body, names[tag], value, "up", to);
    append(h, COMMAND_SET_TAGS, &body);
    buf_deinit(&body);
}

static void delete_some(struct history *h)
{
    struct random *r = &h->random;
    size_t tag = (size_t)random_below(r, 4); /* 3: of all series */
    const char *value = tag == 3 ? NULL : values[tag][random_below(r, SERIES)];
    size_t from = (size_t)random_below(r, TIMES);
    size_t until = from + (size_t)random_below(r, TIMES / 3);
    for (size_t i = 0; i < h->model.series_count; i++) {
        size_t series = h->model.order[i];
        bool named = tag == 3 || matches(&h->model, series, tag, value);
        for (size_t time = from; named && time < until && time < TIMES; time++) {
            h->model.rows[series][time].there = false;
        }
    }
    struct buf body = {0};
    make_delete_request(&body, tag == 3 ? NULL : names[tag], value, (int64_t)from, (int64_t)until);
    append(h, COMMAND_DELETE, &body);
    buf_deinit(&body);
}

static void set_rule(struct history *h)
{
    static const char *const rules[] = {"override", "merge", "discard"};
    struct buf body = {0};
    h->model.rule_next = (int)random_below(&h->random, 3);
    wire_put_str(&body, 1, "ts.dedup.rule");
    wire_put_str(&body, 2, rules[h->model.rule_next]);
    append(h, COMMAND_SET_SETTING, &body);
    buf_deinit(&body);
}

static void expire_some(struct history *h)
{
    struct buf body = {0};
    h->model.floor += (size_t)random_below(&h->random, 3);
    wire_put_uint(&body, 1, h->model.retention_ms + h->model.floor);
    append(h, COMMAND_EXPIRE, &body);
    buf_deinit(&body);
}

/* What has expired stays gone, but rows of its times that come now are seen. */
static void keep_longer(struct history *h)
{
    struct model *m = &h->model;
    struct buf body = {0};
    m->retention_ms++;
    make_retention_request(&body, m->retention_ms);
    append(h, COMMAND_ALTER_TABLE, &body);
    buf_deinit(&body);
    for (size_t i = 0; i < SERIES * TIMES; i++) {
        struct model_row *row = &m->rows[i / TIMES][i % TIMES];
        row->there = row->there && i % TIMES >= m->floor;
    }
    m->floor = 0;
}

static void begin_alteration(struct buf *out)
{
    buf_reset(out);
    wire_put_str(out, 1, "d");
    wire_put_str(out, 2, "m");
}

/* Another column of the same name takes its place: all rows have null there. */
static void replace_column(struct history *h)
{
    struct buf body = {0};
    begin_alteration(&body);
    wire_put_str(&body, 6, "x");
    append(h, COMMAND_ALTER_TABLE, &body);
    begin_alteration(&body);
    size_t column = wire_begin(&body, 4);
    wire_put_str(&body, 1, "x");
    wire_put_uint(&body, 2, VALUE_DOUBLE);
    wire_end(&body, column);
    append(h, COMMAND_ALTER_TABLE, &body);
    buf_deinit(&body);
    for (size_t i = 0; i < SERIES * TIMES; i++) {
        h->model.rows[i / TIMES][i % TIMES].null_x = true;
    }
}

static void begin_checkpoint(struct history *h)
{
    struct buf body = {0};
    if (random_chance(&h->random, 2, 3)) {
        make_checkpoint_beside(&body);
    }
    append(h, COMMAND_CHECKPOINT, &body);
    buf_deinit(&body);
    h->model.rule = h->model.rule_next;
}

/* Some way on, all of it, or to be begun anew. */
static void merge_some(struct history *h, struct replica *r)
{
    static const uint64_t sizes[] = {1, 1, 1, 200, UINT64_MAX, 0};
    struct tsdb_compaction made;
    EXPECT_OK(tsdb_compaction_step(r->f.db, sizes[random_below(&h->random, 6)], &made, &r->f.err));
    h->merge_steps += made.index != 0 ? 1 : 0;
}

static void step(struct history *h)
{
    struct random *r = &h->random;
    uint64_t dice = random_below(r, 100);
    merge_some(h, &h->replicas[random_below(r, 2)]);
    if (dice < 50) {
        write_rows(h);
    } else if (dice < 53) {
        expire_some(h);
    } else if (dice < 55) {
        replace_column(h);
    } else if (dice < 56) {
        keep_longer(h);
    } else if (dice < 60) {
        change_tags(h);
    } else if (dice < 75) {
        delete_some(h);
    } else if (dice < 85) {
        begin_checkpoint(h);
    } else if (dice < 88) {
        set_rule(h);
    } else if (dice < 92) {
        finish_checkpoint(&h->replicas[random_below(r, 2)]);
    } else if (dice < 95) {
        restart(h, &h->replicas[random_below(r, 2)]);
    } else if (dice < 97) {
        refill(h, &h->replicas[1], &h->replicas[0]);
    } else {
        follow(h, &h->replicas[1]);
    }
}

/* 'q': NULL: all rows. */
static void compare(struct history *h, struct replica *r, struct tsdb_view *v,
                    const struct question *q, const struct buf *want)
{
    struct buf request = {0};
    struct scan_totals totals;
    scan_of(&request, "m");
    wire_put_item(&request, 3, bytes_str("i"));
    wire_put_item(&request, 3, bytes_str("x"));
    if (q != NULL) {
        wire_put_uint(&request, 18, 1);
        put_range(&request, (int64_t)q->from, (int64_t)q->until + 1);
    }
    if (q != NULL && q->below > 0) {
        char value[16];
        (void)snprintf(value, sizeof value, "%d", q->below);
        put_condition(&request, "i", COMPARISON_LESS, value);
    }
    EXPECT_OK(scan_view(&r->f, v, buf_bytes(&request), 1 << 20, &totals));
    const char *have = (const char *)r->f.text.data;
    if (strcmp(have, (const char *)want->data) != 0) {
        printf("seed %" PRIu64 ", index %" PRIu64 "\n", h->seed, h->last);
    }
    EXPECT_STR(have, (const char *)want->data);
    buf_deinit(&request);
}

static void compare_all(struct history *h, struct replica *r)
{
    struct buf want = {0};
    struct tsdb_view *v = tsdb_view_pin(r->f.db);
    model_print(&h->model, &want);
    compare(h, r, v, NULL, &want);
    tsdb_view_unpin(v);
    buf_deinit(&want);
}

/* Of the state as it is, and once more of an older one. */
static void compare_newest(struct history *h, struct replica *r)
{
    struct random *random = &h->random;
    struct question q = {0, TIMES - 1, 0};
    if (random_chance(random, 1, 2)) {
        q.until = (size_t)random_below(random, TIMES);
        q.from = (size_t)random_below(random, q.until + 1);
        q.below = random_chance(random, 1, 2) ? 500 : 0;
    }
    struct buf want = {0};
    struct tsdb_view *v = tsdb_view_pin(r->f.db);
    model_answer(&h->model, &q, &want);
    compare(h, r, v, &q, &want);
    if (h->old.view != NULL) {
        compare(h, r, h->old.view, &h->old.question, &h->old.want);
    }
    if (!random_chance(random, 1, 8)) {
        tsdb_view_unpin(v);
        buf_deinit(&want);
    } else if (h->old.view != NULL) { /* some rows are written while nobody reads */
        forget_view(h);
        tsdb_view_unpin(v);
        buf_deinit(&want);
    } else {
        buf_deinit(&h->old.want);
        h->old = (struct old_view){v, q, want};
    }
}

/* Returns how many steps of merges there were. */
static unsigned play(uint64_t seed)
{
    struct history *h = mem_zalloc(sizeof *h);
    struct buf body = {0};
    h->seed = seed;
    h->random = random_seeded(seed);
    for (size_t i = 0; i < 2; i++) {
        h->replicas[i].f = fixture_open(true);
    }
    wire_put_str(&body, 1, "d");
    append(h, COMMAND_CREATE_DATABASE, &body);
    buf_reset(&body);
    make_table_request(&body, "d", "m");
    append(h, COMMAND_CREATE_TABLE, &body);
    buf_reset(&body);
    h->model.retention_ms = RETENTION_MS;
    make_retention_request(&body, RETENTION_MS);
    append(h, COMMAND_ALTER_TABLE, &body);
    for (size_t i = 0; i < STEPS; i++) {
        step(h);
        compare_all(h, &h->replicas[0]);
        compare_newest(h, &h->replicas[0]);
    }
    forget_view(h);
    begin_checkpoint(h);
    follow(h, &h->replicas[1]);
    compare_all(h, &h->replicas[1]);
    finish_checkpoint(&h->replicas[0]);
    finish_checkpoint(&h->replicas[1]);
    expect_same_manifest(&h->replicas[0].f, &h->replicas[1].f);
    EXPECT_SAME_HASH(state_hash(&h->replicas[0].f), state_hash(&h->replicas[1].f));
    for (size_t i = 0; i < 2; i++) {
        fixture_close(&h->replicas[i].f);
    }
    for (size_t i = 0; i <= h->last; i++) {
        buf_deinit(&h->entries[i]);
    }
    buf_deinit(&body);
    buf_deinit(&h->old.want);
    unsigned merge_steps = h->merge_steps;
    mem_free(h);
    return merge_steps;
}

/* Rows of one time that came to one memory table, to two, and to a part and a table. */
static void expect_rule(const char *rule, const char *want)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(set_setting(&f, "ts.dedup.rule", rule));
    EXPECT_OK(put(&f, "a", "1 1 1 true override\n1 2")); /* until the checkpoint */
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(put(&f, "a", "2 3 3 - old\n3 5 5 - old"));
    EXPECT_OK(put(&f, "a", "2 - 4 - new"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(put(&f, "a", "3 6 - true -\n4 7"));
    EXPECT_STR(scan_all(&f), want);
    EXPECT_OK(freeze(&f));
    EXPECT_STR(scan_all(&f), want);
    struct tsdb_checkpoint written;
    EXPECT_OK(tsdb_checkpoint_write(f.db, &written, &f.err));
    EXPECT_OK(tsdb_checkpoint_finish(f.db, &f.err));
    EXPECT_STR(scan_all(&f), want);
    fixture_close(&f);
}

TEST(row_history, rows_of_one_time_become_one_by_the_rule)
{
    expect_rule("override", "a,-,- 1 2 - - -\na,-,- 2 - 4 - new\na,-,- 3 6 - true -\n"
                            "a,-,- 4 7 - - -\n");
    expect_rule("merge", "a,-,- 1 2 - - -\na,-,- 2 3 4 - new\na,-,- 3 6 5 true old\n"
                         "a,-,- 4 7 - - -\n");
    expect_rule("discard", "a,-,- 1 2 - - -\na,-,- 2 3 3 - old\na,-,- 3 5 5 - old\n"
                           "a,-,- 4 7 - - -\n");
}

/* What is discarded takes no room, what is merged is written whole. */
TEST(row_history, a_checkpoint_carries_the_rule_out)
{
    struct fixture f = fixture_open(false);
    struct tsdb_checkpoint c = {0};
    EXPECT_OK(put(&f, "a", "1 1\n2 2\n3 3"));
    EXPECT_OK(set_setting(&f, "ts.dedup.rule", "discard"));
    EXPECT_OK(checkpoint(&f, &c));
    EXPECT_OK(put(&f, "a", "1 11\n3 33"));
    EXPECT_OK(checkpoint(&f, &c));
    EXPECT_UINT(c.parts_written, 0);
    EXPECT_OK(put(&f, "a", "3 33\n4 44"));
    EXPECT_OK(set_setting(&f, "ts.dedup.rule", "merge"));
    EXPECT_OK(checkpoint(&f, &c));
    EXPECT_UINT(c.rows_done, 1);
    EXPECT_OK(put(&f, "a", "4 - 4.5"));
    EXPECT_OK(set_setting(&f, "ts.dedup.rule", "override"));
    EXPECT_OK(checkpoint(&f, &c));
    EXPECT_UINT(c.rows_done, 1);
    EXPECT_STR(scan_all(&f), "a,-,- 1 1 - - -\na,-,- 2 2 - - -\na,-,- 3 3 - - -\n"
                             "a,-,- 4 44 4.5 - -\n");
    fixture_close(&f);
}

TEST(row_history, every_replica_has_the_rows_that_a_naive_model_has)
{
    unsigned merge_steps = 0;
    for (uint64_t seed = 1; seed <= 60; seed++) {
        merge_steps += play(seed);
    }
    EXPECT(merge_steps > 1000);
}
