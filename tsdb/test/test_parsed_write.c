/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/parsed_write.h"

#include "testkit/test.h"
#include "tsdb/test/fixture.h"
#include "tsdb/test/random_commands.h"
#include "tsdb/tsdb_parsed.h"

static bool is_usable(struct fixture *f, struct parsed_write *p, struct bytes request)
{
    struct catalog *catalog = tsdb_catalog(f->db);
    bool usable = parsed_write_batch(p, catalog, request) != NULL;
    catalog_unref(catalog);
    return usable;
}

static struct parsed_write *parse(struct fixture *f, struct bytes request)
{
    struct precheck p = {0};
    struct tsdb_load load;
    const struct command command = {.kind = COMMAND_WRITE, .body = request};
    REQUIRE_OK(tsdb_validate_parsed(f->db, &command, &p, &load, &f->err));
    REQUIRE(p.write != NULL);
    return p.write;
}

TEST(parsed_write, it_outlives_the_request_that_it_was_parsed_from)
{
    struct fixture f = fixture_open(false);
    struct fixture plain = fixture_open(false);
    struct buf body = {0};
    struct buf entry = {0};
    make_write_request(&body, "m", "a 1 -", "1 5 0.5 1 one\n2 - 1.5 0 two");
    EXPECT_OK(apply_body(&plain, COMMAND_WRITE, buf_bytes(&body)));
    struct parsed_write *p = parse(&f, buf_bytes(&body));
    command_put(&entry, &(struct command){.kind = COMMAND_WRITE, .body = buf_bytes(&body)});
    memset(body.data, 0xee, body.size);
    const struct tsdb_entry input = {++f.index, f.term, buf_bytes(&entry), {&p, 1}};
    EXPECT_OK(tsdb_apply_parsed(f.db, &input, &f.results, &f.err));
    EXPECT(p->batch.series[0].series != NULL); /* apply has used it */
    EXPECT_STR(scan_all(&f), scan_all(&plain));
    parsed_write_close(p);
    buf_deinit(&body);
    buf_deinit(&entry);
    fixture_close(&f);
    fixture_close(&plain);
}

TEST(parsed_write, it_is_not_used_for_another_definition_or_cluster_version)
{
    struct fixture f = fixture_open(false);
    struct buf body = {0};
    make_write_request(&body, "m", "a 1 -", "1 5 0.5 1 one");
    struct bytes request = buf_bytes(&body);
    for (int change = 0; change < 3; change++) {
        struct parsed_write *p = parse(&f, request);
        EXPECT_OK(create_database(&f, change == 0 ? "x" : change == 1 ? "y" : "z"));
        EXPECT(is_usable(&f, p, request));
        if (change == 0) {
            EXPECT_OK(drop_table(&f, "m"));
            EXPECT_OK(create_table(&f, "m"));
        } else {
            EXPECT_OK(change == 1 ? raise_cluster_version(&f, 2) : retain(&f, 1000));
        }
        EXPECT(!is_usable(&f, p, request));
        parsed_write_close(p);
    }
    struct parsed_write *p = parse(&f, request);
    expire(&f, 1000000);
    REQUIRE(is_usable(&f, p, request));
    EXPECT(p->batch.table->time_floor > INT64_MIN); /* the table as it is now */
    parsed_write_close(p);
    buf_deinit(&body);
    fixture_close(&f);
}

static void expect_same_results(const struct tsdb_results *a, const struct tsdb_results *b)
{
    REQUIRE(a->count == b->count);
    for (size_t i = 0; i < a->count; i++) {
        EXPECT_INT(a->items[i].code, b->items[i].code);
        EXPECT_UINT(a->items[i].rows, b->items[i].rows);
        EXPECT_STR(a->items[i].text, b->items[i].text);
    }
}

/* Parses a group of entries with the catalog from before the first. Returns the writes used. */
static size_t apply_group(struct fixture *f, struct fixture *plain, const struct history *h,
                          size_t from, size_t end)
{
    struct catalog *catalog = tsdb_catalog(f->db);
    struct write_batch reader = {0};
    size_t used = 0;
    for (size_t i = from; i < end; i++) {
        if (h->checkpoint[i]) {
            continue;
        }
        struct bytes payload = buf_bytes(&h->entries[i]);
        const struct tsdb_entry input = {++f->index, f->term, payload,
                                         parsed_writes_read(&reader, catalog, payload)};
        EXPECT_OK(tsdb_apply_parsed(f->db, &input, &f->results, &f->err));
        EXPECT_OK(apply_entry(plain, payload));
        expect_same_results(&f->results, &plain->results);
        for (size_t k = 0; k < input.parsed.count; k++) {
            const struct parsed_write *p = input.parsed.items[k];
            used += p != NULL && p->batch.series[0].series != NULL ? 1 : 0;
        }
    }
    write_batch_deinit(&reader);
    catalog_unref(catalog);
    return used;
}

TEST(parsed_write, parsing_ahead_changes_no_result_of_a_random_history)
{
    enum { GROUP = 10, COUNT = 400 };
    size_t used = 0;
    for (uint64_t seed = 1; seed <= 4; seed++) {
        struct history *h = history_new(seed, COUNT);
        struct fixture f = fixture_open(true);
        struct fixture plain = fixture_open(true);
        for (size_t from = 0; from < COUNT; from += GROUP) {
            used += apply_group(&f, &plain, h, from, from + GROUP);
        }
        struct hash128 hashes[] = {state_hash(&f), state_hash(&plain)};
        EXPECT(memcmp(&hashes[0], &hashes[1], sizeof hashes[0]) == 0);
        fixture_close(&f);
        fixture_close(&plain);
        history_free(h);
    }
    EXPECT(used > 50);
}
