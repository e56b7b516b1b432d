/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/state/ask.h"

#include "testkit/test.h"
#include "tsdb/settings/settings.h"
#include "tsdb/state/db.h"
#include "tsdb/test/fixture_access.h"
#include "tsdb/test/ordinary_fixture.h"

static Tidemark__V1__ListSettingsResponse *list(struct fixture *f, const char *pattern,
                                                bool changed_only)
{
    struct buf request = {0};
    struct buf answer = {0};
    wire_put_str(&request, 1, pattern);
    wire_put_uint(&request, 2, changed_only ? 1 : 0);
    EXPECT_OK(tsdb_ask(f->db, TSDB_LIST_SETTINGS, buf_bytes(&request), &answer, &f->err));
    Tidemark__V1__ListSettingsResponse *r =
        tidemark__v1__list_settings_response__unpack(NULL, answer.size, answer.data);
    REQUIRE(r != NULL);
    buf_deinit(&request);
    buf_deinit(&answer);
    return r;
}

TEST(ask, all_settings_are_listed_with_what_is_known_of_them)
{
    struct fixture f = fixture_open(true);
    EXPECT_OK(set_setting(&f, "ts.wal.checkpoint_interval", "90s"));
    Tidemark__V1__ListSettingsResponse *r = list(&f, "", false);
    size_t listed = 0;
    for (size_t i = 0; i < settings_count(); i++) {
        if (!settings_exists_at(settings_at(i), tsdb_cluster_version(f.db))) {
            continue;
        }
        REQUIRE(listed < r->n_settings);
        const Tidemark__V1__Setting *s = r->settings[listed++];
        EXPECT_STR(s->name, settings_at(i)->name);
        EXPECT_STR(s->default_value, i == SETTING_KEY_TS_WAL_LEVEL ? "2" : settings_at(i)->initial);
        EXPECT(strlen(s->description) > 20);
        EXPECT(strlen(s->range) > 0);
        EXPECT_STR(s->scope, "cluster");
        bool changed = strcmp(s->name, "ts.wal.checkpoint_interval") == 0;
        EXPECT_STR(s->value, changed ? "90s" : s->default_value);
        EXPECT_UINT(s->changed_index, changed ? f.index : 0);
        EXPECT(s->restart == settings_at(i)->restart);
    }
    EXPECT_UINT(r->n_settings, listed);
    tidemark__v1__list_settings_response__free_unpacked(r, NULL);
    fixture_close(&f);
}

TEST(ask, settings_are_listed_by_start_of_name_and_by_change)
{
    struct fixture f = fixture_open(true);
    EXPECT_OK(set_setting(&f, "ts.wal.wal_level", "3"));
    EXPECT_OK(set_setting(&f, "node.replace", "manual"));
    EXPECT_OK(set_setting(&f, "node.replace", NULL));
    Tidemark__V1__ListSettingsResponse *r = list(&f, "ts.wal.", false);
    EXPECT_UINT(r->n_settings, 3);
    tidemark__v1__list_settings_response__free_unpacked(r, NULL);
    r = list(&f, "", true);
    REQUIRE_UINT(r->n_settings, 1);
    EXPECT_STR(r->settings[0]->name, "ts.wal.wal_level");
    EXPECT_STR(r->settings[0]->value, "3");
    tidemark__v1__list_settings_response__free_unpacked(r, NULL);
    r = list(&f, "nothing", false);
    EXPECT_UINT(r->n_settings, 0);
    tidemark__v1__list_settings_response__free_unpacked(r, NULL);
    fixture_close(&f);
}

TEST(ask, one_setting_is_got_by_name)
{
    struct fixture f = fixture_open(true);
    struct buf request = {0};
    struct buf answer = {0};
    wire_put_str(&request, 1, "raft.election_timeout");
    EXPECT_OK(tsdb_ask(f.db, TSDB_GET_SETTING, buf_bytes(&request), &answer, &f.err));
    Tidemark__V1__Setting *s = tidemark__v1__setting__unpack(NULL, answer.size, answer.data);
    REQUIRE(s != NULL);
    EXPECT_STR(s->value, "500ms");
    EXPECT_STR(s->type, "duration");
    EXPECT_STR(s->range, "50ms..1m");
    tidemark__v1__setting__free_unpacked(s, NULL);
    buf_reset(&request);
    buf_reset(&answer);
    wire_put_str(&request, 1, "raft.election_timout");
    EXPECT_ERR(tsdb_ask(f.db, TSDB_GET_SETTING, buf_bytes(&request), &answer, &f.err),
               ERR_NOT_FOUND);
    EXPECT_CONTAINS(f.err.text, "did you mean \"raft.election_timeout\"?");
    EXPECT_UINT(answer.size, 0);
    buf_deinit(&request);
    buf_deinit(&answer);
    fixture_close(&f);
}

TEST(ask, databases_and_tables_are_listed)
{
    struct fixture f = fixture_open(false);
    struct buf answer = {0};
    EXPECT_OK(tsdb_ask(f.db, TSDB_LIST_DATABASES, (struct bytes){0}, &answer, &f.err));
    Tidemark__V1__ListDatabasesResponse *d =
        tidemark__v1__list_databases_response__unpack(NULL, answer.size, answer.data);
    REQUIRE(d != NULL);
    EXPECT_UINT(d->n_databases, 1);
    tidemark__v1__list_databases_response__free_unpacked(d, NULL);
    buf_reset(&answer);
    EXPECT_OK(tsdb_ask(f.db, TSDB_LIST_TABLES, (struct bytes){0}, &answer, &f.err));
    Tidemark__V1__ListTablesResponse *t =
        tidemark__v1__list_tables_response__unpack(NULL, answer.size, answer.data);
    REQUIRE(t != NULL);
    REQUIRE_UINT(t->n_tables, 1);
    EXPECT_STR(t->tables[0]->table, "m");
    EXPECT(t->tables[0]->id != 0);
    tidemark__v1__list_tables_response__free_unpacked(t, NULL);
    buf_deinit(&answer);
    fixture_close(&f);
}

/* All of a database may take many megabytes. */
TEST(ask, one_table_is_listed_by_name)
{
    static const char *const names[] = {"b", "none"};
    struct fixture f = fixture_open(false);
    struct buf request = {0};
    struct buf answer = {0};
    EXPECT_OK(create_table(&f, "a"));
    EXPECT_OK(create_table(&f, "b"));
    for (size_t i = 0; i < 2; i++) {
        buf_reset(&request);
        buf_reset(&answer);
        wire_put_str(&request, 1, "d");
        wire_put_str(&request, 3, names[i]);
        EXPECT_OK(tsdb_ask(f.db, TSDB_LIST_TABLES, buf_bytes(&request), &answer, &f.err));
        Tidemark__V1__ListTablesResponse *r =
            tidemark__v1__list_tables_response__unpack(NULL, answer.size, answer.data);
        REQUIRE(r != NULL);
        REQUIRE_UINT(r->n_tables, 1 - i);
        EXPECT_UINT(r->n_storage, 1 - i);
        EXPECT(i == 1 || strcmp(r->tables[0]->table, "b") == 0);
        tidemark__v1__list_tables_response__free_unpacked(r, NULL);
    }
    buf_deinit(&request);
    buf_deinit(&answer);
    fixture_close(&f);
}

/* Requests the page that *token names, and replaces *token with that of the next page. */
static void expect_page(struct fixture *f, uint32_t count_max, struct buf *token, const char *want)
{
    struct buf request = {0};
    struct buf answer = {0};
    wire_put_str(&request, 1, "d");
    wire_put_uint(&request, 4, count_max);
    wire_put_bytes(&request, 5, buf_bytes(token));
    EXPECT_OK(tsdb_ask(f->db, TSDB_LIST_TABLES, buf_bytes(&request), &answer, &f->err));
    Tidemark__V1__ListTablesResponse *r =
        tidemark__v1__list_tables_response__unpack(NULL, answer.size, answer.data);
    REQUIRE(r != NULL);
    EXPECT_UINT(r->n_storage, r->n_tables);
    REQUIRE_UINT(r->n_tables, strlen(want));
    for (size_t i = 0; i < r->n_tables; i++) {
        EXPECT_INT(r->tables[i]->table[0], want[i]);
    }
    buf_reset(token);
    buf_put_bytes(token, bytes_of(r->next_page_token.data, r->next_page_token.len));
    tidemark__v1__list_tables_response__free_unpacked(r, NULL);
    buf_deinit(&request);
    buf_deinit(&answer);
}

TEST(ask, tables_are_paged_on_request_while_the_catalog_changes)
{
    static const char *const names[] = {"a", "b", "c", "x", "y"};
    struct fixture f = fixture_open(false);
    struct buf token = {0};
    for (size_t i = 0; i < 5; i++) {
        EXPECT_OK(create_table(&f, names[i]));
    }
    expect_page(&f, 0, &token, "abcmxy");
    EXPECT_UINT(token.size, 0);
    expect_page(&f, 2, &token, "ab");
    EXPECT_OK(drop_table(&f, "a"));
    EXPECT_OK(drop_table(&f, "c"));
    expect_page(&f, 2, &token, "mx");
    expect_page(&f, 1, &token, "y");
    EXPECT_UINT(token.size, 0);

    struct buf request = {0};
    wire_put_str(&request, 5, "not a token");
    EXPECT_ERR(tsdb_ask(f.db, TSDB_LIST_TABLES, buf_bytes(&request), &token, &f.err), ERR_INVALID);
    buf_deinit(&request);
    buf_deinit(&token);
    fixture_close(&f);
}

/* Names and ids are in other orders, and some tables have nothing in some parts. */
TEST(ask, each_table_is_listed_with_what_parts_hold_of_it)
{
    static const char *const names[] = {"z", "b", "y", "c", "x"};
    struct fixture f = fixture_open(false);
    struct buf answer = {0};
    for (int i = 0; i < 5; i++) {
        EXPECT_OK(create_table(&f, names[i]));
    }
    for (int i = 0; i < 7; i++) {
        EXPECT_OK(put_in(&f, names[i % 4], i % 2 == 0 ? "a" : "b", "1 1 - - -\n2 1 - - -"));
        EXPECT_OK(put_in(&f, names[i % 3], "a", "3 1 - - -"));
        EXPECT_OK(checkpoint(&f, NULL));
    }
    EXPECT_OK(drop_table(&f, "b"));
    EXPECT_OK(tsdb_ask(f.db, TSDB_LIST_TABLES, (struct bytes){0}, &answer, &f.err));
    Tidemark__V1__ListTablesResponse *r =
        tidemark__v1__list_tables_response__unpack(NULL, answer.size, answer.data);
    REQUIRE(r != NULL);
    REQUIRE_UINT(r->n_tables, 5);
    REQUIRE_UINT(r->n_storage, 5);
    const struct part_set *parts = f.db->versions.current->parts;
    for (size_t i = 0; i < r->n_tables; i++) {
        struct tsdb_storage want = {0};
        for (unsigned j = 0; j < VGROUP_COUNT; j++) {
            for (size_t k = 0; k < parts->counts[j]; k++) {
                const struct extent *x =
                    extents_find(part_extents(parts->items[j][k]), r->tables[i]->id);
                want.parts += x != NULL ? 1 : 0;
                want.rows += x != NULL ? x->row_count : 0;
                want.size += x != NULL ? x->size : 0;
            }
        }
        const char *name = r->tables[i]->table;
        test_context("%s", name);
        EXPECT((want.parts > 0) == (strcmp(name, "m") != 0 && strcmp(name, "x") != 0));
        EXPECT_UINT(r->storage[i]->parts, want.parts);
        EXPECT_UINT(r->storage[i]->rows, want.rows);
        EXPECT_UINT(r->storage[i]->bytes, want.size);
    }
    tidemark__v1__list_tables_response__free_unpacked(r, NULL);
    buf_deinit(&answer);
    fixture_close(&f);
}

TEST(ask, malformed_questions_are_refused_without_an_answer)
{
    struct fixture f = fixture_open(false);
    struct buf answer = {0};
    buf_put_str(&answer, "kept");
    size_t size = answer.size;
    static const enum tsdb_question questions[] = {TSDB_LIST_SETTINGS, TSDB_GET_SETTING,
                                                   TSDB_LIST_TABLES};
    for (size_t i = 0; i < 3; i++) {
        EXPECT_ERR(tsdb_ask(f.db, questions[i], bytes_of("\xff", 1), &answer, &f.err), ERR_INVALID);
        EXPECT_UINT(answer.size, size);
    }
    buf_deinit(&answer);
    fixture_close(&f);
}

TEST(ask, a_page_and_its_token_name_no_hidden_table)
{
    struct fixture f = fixture_open_access();
    REQUIRE_OK(change_rights(&f, ACCESS_GRANT, ACCESS_SELECT, "m"));
    struct buf request = {0};
    struct buf answer = {0};
    wire_put_uint(&request, 4, 1);
    EXPECT_OK(tsdb_ask_as(f.db, (struct asker){.actor = ANN}, TSDB_LIST_TABLES, buf_bytes(&request),
                          &answer, &f.err));
    Tidemark__V1__ListTablesResponse *r =
        tidemark__v1__list_tables_response__unpack(NULL, answer.size, answer.data);
    REQUIRE(r != NULL);
    REQUIRE_UINT(r->n_tables, 1);
    EXPECT_STR(r->tables[0]->table, "m");
    EXPECT_UINT(r->next_page_token.len, 0);
    tidemark__v1__list_tables_response__free_unpacked(r, NULL);
    buf_deinit(&request);
    buf_deinit(&answer);
    fixture_close(&f);
}

/* Each table with its kind, its columns and its number of tags. After an error, its text. */
static const char *list_kinds(struct fixture *f, const char *table)
{
    Tidemark__V1__ListTablesRequest request;
    tidemark__v1__list_tables_request__init(&request);
    request.database = (char *)(uintptr_t)"d";
    request.table = (char *)(uintptr_t)table;
    uint8_t packed[32];
    struct buf answer = {0};
    struct bytes bytes = bytes_of(packed, protobuf_c_message_pack(&request.base, packed));
    enum err_code code = tsdb_ask(f->db, TSDB_LIST_TABLES, bytes, &answer, &f->err);
    Tidemark__V1__ListTablesResponse *r =
        tidemark__v1__list_tables_response__unpack(NULL, answer.size, answer.data);
    REQUIRE(r != NULL);
    buf_reset(&f->text);
    for (size_t i = 0; i < r->n_tables; i++) {
        const Tidemark__V1__TableDefinition *t = r->tables[i];
        buf_printf(&f->text, "%s:%d %s %zu;", t->table, (int)t->kind, t->columns[0]->name,
                   t->n_tags);
    }
    buf_put_u8(&f->text, 0);
    tidemark__v1__list_tables_response__free_unpacked(r, NULL);
    buf_deinit(&answer);
    return code == ERR_OK ? (const char *)f->text.data : f->err.text;
}

TEST(ask, ordinary_tables_are_listed_and_hidden_ones_never)
{
    struct fixture f = fixture_open_ordinary();
    (void)fill_hidden(&f, 3);
    EXPECT_STR(list_kinds(&f, ""), "m:0 time 3;o:2 id 0;");
    EXPECT_STR(list_kinds(&f, "o"), "o:2 id 0;");
    EXPECT_STR(list_kinds(&f, "hidden"), "");
    fixture_close(&f);
}
