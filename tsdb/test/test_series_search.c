/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/series_search.h"

#include <pthread.h>

#include "base/random.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/catalog/tag_index.h"
#include "tsdb/test/fixture.h"
#include "tsdb/test/request_reader.h"

enum { HOSTS = 40 };

/* Hosts h0 to h39, each in racks 0 and 1 and in none. */
static void put_hosts(struct fixture *f)
{
    static const char *const racks[] = {"0", "1", "-"};
    for (size_t i = 0; i < (size_t)3 * HOSTS; i++) {
        char tags[32];
        (void)snprintf(tags, sizeof tags, "h%zu %s %s", i % HOSTS, racks[i / HOSTS],
                       i % 2 == 0 ? "true" : "-");
        EXPECT_OK(put(f, tags, "1 1 - - -"));
    }
}

/* "TAG VALUE VALUE ..." as a filter; without a value: null. */
static void put_filter(struct buf *b, const char *text)
{
    char copy[64];
    char *at = NULL;
    (void)snprintf(copy, sizeof copy, "%s", text);
    size_t mark = wire_begin(b, 8);
    wire_put_str(b, 1, strtok_r(copy, " ", &at));
    for (const char *value = strtok_r(NULL, " ", &at); value != NULL;
         value = strtok_r(NULL, " ", &at)) {
        wire_put_item(b, 2, bytes_str(value));
    }
    wire_end(b, mark);
}

struct found {
    size_t looked_at;
    size_t count;
    size_t missed; /* of those that match, in the order of the table; or one too many */
};

/* What a search gives, compared with all series of the view. */
static enum err_code compare(struct tsdb_view *v, struct bytes request, struct found *out,
                             struct err *e)
{
    struct scan_request r;
    struct series_search x;
    enum err_code code = scan_request_read(&r, v->version->catalog, request, e);
    if (code != ERR_OK) {
        return code;
    }
    r.index = v->index;
    series_search_init_active(&x, v, &r);
    *out = (struct found){.looked_at = x.end};
    for (size_t i = 0; i < active_series_count_at(r.table->series, v->index); i++) {
        const struct series *s = active_series_at(r.table->series, i);
        if (scan_request_matches(&r, s)) {
            out->count++;
            out->missed += series_search_next(&x) == s ? 0 : 1;
        }
    }
    out->missed += series_search_next(&x) == NULL ? 0 : 1;
    series_search_deinit(&x);
    scan_request_deinit(&r);
    return ERR_OK;
}

static struct found search(struct fixture *f, struct tsdb_view *v, const char *first,
                           const char *second)
{
    struct buf b = {0};
    struct found found = {0};
    scan_of(&b, "m");
    put_filter(&b, first);
    if (second != NULL) {
        put_filter(&b, second);
    }
    REQUIRE_OK(compare(v, buf_bytes(&b), &found, &f->err));
    buf_deinit(&b);
    return found;
}

#define EXPECT_FOUND(f, v, first, second, count_, looked_at_)                                      \
    do {                                                                                           \
        struct found found_ = search(f, v, first, second);                                         \
        EXPECT_UINT(found_.count, count_);                                                         \
        EXPECT_UINT(found_.looked_at, looked_at_);                                                 \
        EXPECT_UINT(found_.missed, 0);                                                             \
    } while (0)

static void expect_hosts(struct fixture *f)
{
    struct tsdb_view *v = tsdb_view_pin(f->db);
    EXPECT_FOUND(f, v, "host h7", NULL, 3, 3);
    EXPECT_FOUND(f, v, "host h7 h3 h7 h9 nobody", NULL, 9, 9);
    EXPECT_FOUND(f, v, "rack 1", "host h7 h8", 2, 6);
    EXPECT_FOUND(f, v, "host nobody", NULL, 0, 0);
    tsdb_view_unpin(v);
}

TEST(series_search, looks_only_at_series_with_a_value_that_few_have)
{
    struct fixture f = fixture_open(false);
    put_hosts(&f);
    expect_hosts(&f);
    EXPECT_OK(checkpoint(&f, NULL));
    tsdb_close(f.db);
    REQUIRE_OK(open_at(&f, f.index));
    expect_hosts(&f);
    fixture_close(&f);
}

/* A value that many have, and null. */
TEST(series_search, looks_at_all_series_where_a_list_is_not_worth_it)
{
    struct fixture f = fixture_open(false);
    put_hosts(&f);
    struct tsdb_view *v = tsdb_view_pin(f.db);
    EXPECT_FOUND(&f, v, "rack 1", NULL, HOSTS, 3 * HOSTS);
    EXPECT_FOUND(&f, v, "rack", NULL, HOSTS, 3 * HOSTS);
    EXPECT_FOUND(&f, v, "up true", NULL, 3 * HOSTS / 2, 3 * HOSTS);
    tsdb_view_unpin(v);
    fixture_close(&f);
}

TEST(series_search, leaves_out_series_that_are_newer_than_the_view)
{
    struct fixture f = fixture_open(false);
    put_hosts(&f);
    struct tsdb_view *v = tsdb_view_pin(f.db);
    EXPECT_OK(put(&f, "h7 2", "1 1 - - -"));
    EXPECT_FOUND(&f, v, "host h7", NULL, 3, 3);
    tsdb_view_unpin(v);
    v = tsdb_view_pin(f.db);
    EXPECT_FOUND(&f, v, "host h7", NULL, 4, 4);
    tsdb_view_unpin(v);
    fixture_close(&f);
}

static void expect_changed(struct fixture *f)
{
    struct tsdb_view *v = tsdb_view_pin(f->db);
    EXPECT_FOUND(f, v, "up false", NULL, 3, 3);
    EXPECT_FOUND(f, v, "up false", "rack 1", 1, 3);
    EXPECT_FOUND(f, v, "rack 1", "up false", 1, 3);
    tsdb_view_unpin(v);
}

/* Also of a series that had the value before; it is found once. */
TEST(series_search, finds_series_by_a_tag_that_changes)
{
    struct fixture f = fixture_open(false);
    put_hosts(&f);
    struct tsdb_view *old = tsdb_view_pin(f.db);
    EXPECT_OK(set_tag(&f, "host", "h7", "up", "false"));
    struct tsdb_view *between = tsdb_view_pin(f.db);
    EXPECT_OK(set_tag(&f, "host", "h7", "up", "true"));
    EXPECT_OK(set_tag(&f, "host", "h7", "up", "false"));
    EXPECT_OK(set_tag(&f, "host", "h8", "up", "false"));
    EXPECT_OK(set_tag(&f, "host", "h8", "up", "-"));
    EXPECT_FOUND(&f, old, "up false", NULL, 0, 6);
    EXPECT_FOUND(&f, between, "up false", NULL, 3, 6);
    tsdb_view_unpin(old);
    tsdb_view_unpin(between);
    EXPECT_OK(checkpoint(&f, NULL));
    tsdb_close(f.db);
    REQUIRE_OK(open_at(&f, f.index));
    expect_changed(&f); /* h8 is forgotten */
    fixture_close(&f);
}

static void add_state_tag(struct fixture *f)
{
    struct buf body = {0};
    wire_put_str(&body, 1, "d");
    wire_put_str(&body, 2, "m");
    size_t tag = wire_begin(&body, 5);
    wire_put_str(&body, 1, "state");
    wire_put_uint(&body, 2, VALUE_STRING);
    wire_end(&body, tag);
    EXPECT_OK(apply_body(f, COMMAND_ALTER_TABLE, buf_bytes(&body)));
    buf_deinit(&body);
}

enum { STATES = 100, VIEWS = 4, STEPS = 3000 };

/* By host or by state, a new state or none. */
static void change_state(struct fixture *f, struct random *r)
{
    char from[8];
    char to[8];
    bool by_host = random_chance(r, 2, 3);
    (void)snprintf(from, sizeof from, by_host ? "h%d" : "s%d",
                   (int)random_below(r, by_host ? HOSTS : STATES));
    (void)snprintf(to, sizeof to, "s%d", (int)random_below(r, STATES));
    EXPECT_OK(
        set_tag(f, by_host ? "host" : "state", from, "state", random_chance(r, 1, 9) ? "-" : to));
}

/* How often the states are listed for a series, now. */
static size_t count_listed(struct fixture *f)
{
    struct tsdb_view *v = tsdb_view_pin(f->db);
    struct table *t = NULL;
    size_t count = 0;
    EXPECT_OK(catalog_find(v->version->catalog, bytes_str("d"), bytes_str("m"), &t, &f->err));
    for (int i = 0; i < STATES; i++) {
        char state[8];
        (void)snprintf(state, sizeof state, "s%d", i);
        count += active_series_tagged(t->series, v->index, t->tags[3].id, bytes_str(state)).count;
    }
    tsdb_view_unpin(v);
    return count;
}

/* Of any age, while what is listed is forgotten again and again. */
TEST(series_search, any_view_finds_the_series_that_had_a_value_then)
{
    struct fixture f = fixture_open(false);
    struct random r = random_seeded(1);
    struct tsdb_view *views[VIEWS];
    size_t count = 0;
    add_state_tag(&f);
    put_hosts(&f);
    for (size_t i = 0; i < VIEWS; i++) {
        views[i] = tsdb_view_pin(f.db);
    }
    for (int i = 0; i < STEPS; i++) {
        change_state(&f, &r);
        struct tsdb_view **v = &views[random_below(&r, VIEWS)];
        char filter[24];
        (void)snprintf(filter, sizeof filter, "state s%d s%d", (int)random_below(&r, STATES),
                       (int)random_below(&r, STATES));
        struct found found = search(&f, *v, filter, NULL);
        EXPECT_UINT(found.missed, 0);
        count += found.count;
        if (random_chance(&r, 1, 300)) {
            tsdb_view_unpin(*v);
            *v = tsdb_view_pin(f.db);
        }
    }
    EXPECT(count > STEPS);
    EXPECT(count_listed(&f) < 2 * 3 * HOSTS + 1000);
    for (size_t i = 0; i < VIEWS; i++) {
        tsdb_view_unpin(views[i]);
    }
    fixture_close(&f);
}

struct searcher {
    struct buf request;
    _Atomic(struct tsdb_view *) view; /* handed over; NULL: none waits */
    atomic_bool ended;
    unsigned searched;
    unsigned wrong;
};

static void *search_beside(void *arg)
{
    struct searcher *x = arg;
    for (;;) {
        bool ended = atomic_load(&x->ended);
        struct tsdb_view *v = atomic_exchange(&x->view, NULL);
        if (v != NULL) {
            struct err e;
            struct found found;
            enum err_code code = compare(v, buf_bytes(&x->request), &found, &e);
            x->wrong += code != ERR_OK || found.missed > 0 ? 1 : 0;
            x->searched++;
            tsdb_view_unpin(v);
        } else if (ended) {
            return NULL;
        }
    }
}

/* Also what the sanitizers look at. */
TEST(series_search, a_reader_searches_while_tags_change)
{
    struct fixture f = fixture_open(false);
    struct random r = random_seeded(2);
    struct searcher x = {.searched = 0};
    pthread_t thread;
    add_state_tag(&f);
    put_hosts(&f);
    scan_of(&x.request, "m");
    put_filter(&x.request, "state s7");
    REQUIRE(pthread_create(&thread, NULL, search_beside, &x) == 0);
    for (int i = 0; i < STEPS; i++) {
        change_state(&f, &r);
        if (atomic_load(&x.view) == NULL) {
            atomic_store(&x.view, tsdb_view_pin(f.db));
        }
    }
    atomic_store(&x.ended, true);
    REQUIRE(pthread_join(thread, NULL) == 0);
    EXPECT(x.searched > 0);
    EXPECT_UINT(x.wrong, 0);
    buf_deinit(&x.request);
    fixture_close(&f);
}
