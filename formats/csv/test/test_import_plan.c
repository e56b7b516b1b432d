/* SPDX-License-Identifier: Apache-2.0 */
#include <string.h>

#include "base/mem.h"
#include "csv/csv_source.h"
#include "csv/import_plan.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"
#include "testkit/test.h"

/* Of the current test. */
static struct import_request request;
static struct csv_options options;

static void begin(void)
{
    request = (struct import_request){.database = "db", .table = "t"};
    options = (struct csv_options){0};
}

static struct csv_source *source_of(const char *text, const struct csv_options *o)
{
    struct csv_source *s = csv_source_open(o);
    struct err e = {0};
    csv_source_feed(s, bytes_str(text));
    csv_source_end(s);
    REQUIRE_OK(csv_source_detect(s, &e));
    return s;
}

/* Guesses a table from a whole file; NULL: refused, e says why. */
static Tidemark__V1__TableDefinition *guess(const char *text, struct err *e)
{
    struct csv_source *s = source_of(text, &options);
    Tidemark__V1__TableDefinition *t = NULL;
    enum err_code code = import_guess_table(&request, csv_source_layout(s), &t, e);
    csv_source_close(s);
    return code == ERR_OK ? t : NULL;
}

static void free_table(Tidemark__V1__TableDefinition *t)
{
    tidemark__v1__table_definition__free_unpacked(t, NULL);
}

TEST(import_plan, guesses_types_and_takes_the_named_tags)
{
    struct err e = {0};
    begin();
    options.tags = "host";
    options.types = "count:int64";
    Tidemark__V1__TableDefinition *t =
        guess("value,time,host,count,on,note,empty\n1.5,2014-02-14 14:30:00,a,7,true,x y,\n"
              "2,2014-02-14 14:35:00,b,8,false,,\n",
              &e);
    REQUIRE(t != NULL);
    EXPECT_STR(t->database, "db");
    EXPECT_STR(t->table, "t");
    EXPECT_UINT(t->precision, 3);
    REQUIRE_UINT(t->n_columns, 6);
    EXPECT_STR(t->columns[0]->name, "time");
    EXPECT_INT(t->columns[0]->type, TIDEMARK__V1__TYPE__TIMESTAMP);
    EXPECT(t->columns[0]->not_null);
    EXPECT_STR(t->columns[1]->name, "value");
    EXPECT_INT(t->columns[1]->type, TIDEMARK__V1__TYPE__DOUBLE);
    EXPECT_INT(t->columns[2]->type, TIDEMARK__V1__TYPE__INT64);
    EXPECT_INT(t->columns[3]->type, TIDEMARK__V1__TYPE__BOOL);
    EXPECT_INT(t->columns[4]->type, TIDEMARK__V1__TYPE__STRING);
    EXPECT_INT(t->columns[5]->type, TIDEMARK__V1__TYPE__STRING);
    EXPECT(!t->columns[5]->not_null);
    REQUIRE_UINT(t->n_tags, 1);
    EXPECT_STR(t->tags[0]->name, "host");
    EXPECT(t->tags[0]->primary);
    EXPECT(t->tags[0]->not_null);
    free_table(t);
}

TEST(import_plan, guesses_the_precision_that_holds_every_time)
{
    struct err e = {0};
    begin();
    options.tags = "h";
    Tidemark__V1__TableDefinition *t = guess("ts,v,h\n1,2,a\n2014-01-01T00:00:00.000001,2,a\n", &e);
    REQUIRE(t != NULL);
    EXPECT_UINT(t->precision, 6);
    free_table(t);
    t = guess("ts,v,h\n2014-01-01T00:00:00.000000001,2,a\n", &e);
    REQUIRE(t != NULL);
    EXPECT_UINT(t->precision, 9);
    free_table(t);
}

TEST(import_plan, a_tag_that_is_sometimes_empty_may_be_null_but_not_all_of_them)
{
    struct err e = {0};
    begin();
    options.tags = "a,b";
    Tidemark__V1__TableDefinition *t = guess("ts,a,b\n1,x,\n2,y,z\n", &e);
    REQUIRE(t != NULL);
    EXPECT(t->tags[0]->not_null);
    EXPECT(!t->tags[1]->not_null);
    free_table(t);
    t = guess("ts,a,b\n1,x,\n2,,z\n", &e);
    REQUIRE(t != NULL);
    EXPECT(t->tags[0]->not_null);
    EXPECT(t->tags[1]->not_null);
    free_table(t);
}

TEST(import_plan, a_file_without_tags_gets_them_from_the_command_line)
{
    static const char *const constants[] = {"symbol=VIX"};
    struct err e = {0};
    begin();
    EXPECT(guess("DATE,OPEN\n1990-01-02,17.24\n", &e) == NULL);
    EXPECT_CONTAINS(e.text, "--tag-value NAME=VALUE");
    request.constants = constants;
    request.constant_count = 1;
    Tidemark__V1__TableDefinition *t = guess("DATE,OPEN\n1990-01-02,17.24\n", &e);
    REQUIRE(t != NULL);
    EXPECT_STR(t->columns[0]->name, "DATE");
    EXPECT_STR(t->tags[0]->name, "symbol");
    free_table(t);
}

TEST(import_plan, refuses_a_constant_without_a_value)
{
    static const char *const constants[] = {"novalue"};
    struct err e = {0};
    begin();
    request.constants = constants;
    request.constant_count = 1;
    EXPECT(guess("ts,host\n", &e) == NULL);
    EXPECT_STR(e.text, "--tag-value: 'novalue' is not of the form NAME=VALUE");
}

/* --- plans --- */

/* "NAME:TYPE", and perhaps ":not_null", ":primary" and ":nullable". */
static void put_field(struct buf *b, const char *text, bool is_tag)
{
    struct bytes name = bytes_of(text, strcspn(text, ":"));
    const char *rest = text + name.size + 1;
    enum value_type type = value_type_find(bytes_of(rest, strcspn(rest, ":")));
    bool is_primary = strstr(rest, ":primary") != NULL;
    bool not_null =
        is_primary ? strstr(rest, ":nullable") == NULL : strstr(rest, ":not_null") != NULL;
    size_t mark = wire_begin(b, is_tag ? PB_TABLE_DEFINITION_TAGS : PB_TABLE_DEFINITION_COLUMNS);
    if (is_tag) {
        wire_put_bytes(b, PB_TAG_DEFINITION_NAME, name);
        wire_put_uint(b, PB_TAG_DEFINITION_TYPE, (uint64_t)type);
        wire_put_uint(b, PB_TAG_DEFINITION_PRIMARY, is_primary);
        wire_put_uint(b, PB_TAG_DEFINITION_NOT_NULL, not_null);
    } else {
        wire_put_bytes(b, PB_COLUMN_DEFINITION_NAME, name);
        wire_put_uint(b, PB_COLUMN_DEFINITION_TYPE, (uint64_t)type);
        wire_put_uint(b, PB_COLUMN_DEFINITION_NOT_NULL, not_null);
    }
    wire_end(b, mark);
}

static Tidemark__V1__TableDefinition *table_of(const char *const *columns, const char *const *tags)
{
    struct buf b = {0};
    put_field(&b, "ts:timestamp", false);
    for (size_t i = 0; columns[i] != NULL; i++) {
        put_field(&b, columns[i], false);
    }
    for (size_t i = 0; tags[i] != NULL; i++) {
        put_field(&b, tags[i], true);
    }
    Tidemark__V1__TableDefinition *t = tidemark__v1__table_definition__unpack(NULL, b.size, b.data);
    REQUIRE(t != NULL);
    buf_deinit(&b);
    return t;
}

#define LIST(...) ((const char *const[]){__VA_ARGS__, NULL})

static enum err_code plan(struct import_plan *p, const char *header, const char *const *columns,
                          const char *const *tags, struct err *e)
{
    Tidemark__V1__TableDefinition *t = table_of(columns, tags);
    struct csv_options o = options;
    struct csv_target *targets = NULL;
    REQUIRE_OK(import_plan_targets(t, &o, &targets, e));
    struct csv_source *s = source_of(header, &o);
    enum err_code code = import_plan_init(p, &request, csv_source_layout(s), t, e);
    csv_source_close(s);
    mem_free(targets);
    free_table(t);
    return code;
}

TEST(import_plan, matches_fields_by_name_with_primary_tags_first)
{
    struct import_plan p;
    struct err e = {0};
    begin();
    options.skip = "junk";
    REQUIRE_OK(plan(&p, "v,site,junk,ts,host,on", LIST("on:bool", "v:double", "more:int64"),
                    LIST("site:string", "host:string:primary", "rack:string:primary:nullable"),
                    &e));
    EXPECT_STR(p.time_name, "ts");
    EXPECT_UINT(p.precision, 3);
    REQUIRE_UINT(p.column_count, 2);
    EXPECT_STR(p.columns[0].name, "v");
    EXPECT_UINT(p.columns[0].field, 0);
    EXPECT_INT(p.columns[1].type, VALUE_BOOL);
    REQUIRE_UINT(p.tag_count, 3);
    EXPECT_STR(p.tags[0].name, "host");
    EXPECT(p.tags[0].not_null);
    EXPECT_STR(p.tags[1].name, "rack");
    EXPECT(p.tags[1].field == IMPORT_NO_FIELD);
    EXPECT(p.tags[1].constant == NULL);
    EXPECT_STR(p.tags[2].name, "site");
    EXPECT(p.has_other_tags);
    import_plan_deinit(&p);
}

TEST(import_plan, a_constant_stands_in_for_a_tag)
{
    static const char *const constants[] = {"host=web=1"};
    struct import_plan p;
    struct err e = {0};
    begin();
    request.constants = constants;
    request.constant_count = 1;
    REQUIRE_OK(plan(&p, "ts,v", LIST("v:double"), LIST("host:string:primary"), &e));
    EXPECT_STR(p.tags[0].constant, "web=1");
    EXPECT(!p.has_other_tags);
    import_plan_deinit(&p);
    EXPECT_ERR(plan(&p, "ts,v,host", LIST("v:double"), LIST("host:string:primary"), &e),
               ERR_INVALID);
    EXPECT_CONTAINS(e.text, "already has a field 'host'");
    import_plan_deinit(&p);
    EXPECT_ERR(plan(&p, "ts,v", LIST("v:double"), LIST("other:string:primary"), &e), ERR_NOT_FOUND);
    import_plan_deinit(&p);
}

TEST(import_plan, says_what_does_not_fit)
{
    struct import_plan p;
    struct err e = {0};
    begin();
    EXPECT_ERR(plan(&p, "ts,x", LIST("v:double"), LIST("host:string:primary"), &e), ERR_NOT_FOUND);
    EXPECT_CONTAINS(e.text, "no column or tag 'x'");
    import_plan_deinit(&p);
    EXPECT_ERR(plan(&p, "ts,v", LIST("v:double"), LIST("host:string:primary"), &e), ERR_INVALID);
    EXPECT_CONTAINS(e.text, "--tag-value host=VALUE");
    import_plan_deinit(&p);
    EXPECT_ERR(plan(&p, "ts,host", LIST("v:double:not_null"), LIST("host:string:primary"), &e),
               ERR_INVALID);
    EXPECT_CONTAINS(e.text, "no field for column 'v'");
    import_plan_deinit(&p);
}
