/* SPDX-License-Identifier: Apache-2.0 */
/* Parameters of the types uuid, inet, cidr and jsonb, in text and binary form. */
#include "sql/test/session_fixture.h"

enum { UUID = 2950, UUID_ARRAY = 2951, INET = 869, CIDR = 650, JSONB = 3802 };

#define UUID_TEXT "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"
#define BINARY(literal) ((struct sql_argument){bytes_of(literal, sizeof(literal) - 1), false, true})
#define TEXT(literal) ((struct sql_argument){bytes_str(literal), false, false})

/* What a query gives for a parameter of that type. */
static const char *answer(struct session_client *c, const char *query, uint32_t oid,
                          struct sql_argument argument)
{
    struct sql_description description;
    bool suspended = false;
    REQUIRE(sql_session_parse(c->session, "", bytes_str(query), &oid, 1));
    REQUIRE(sql_session_describe_statement(c->session, "", &description));
    EXPECT_UINT(description.parameter_oids[0], oid);
    const struct sql_bind_request request = {
        .portal = "", .statement = "", .arguments = &argument, .argument_count = 1};
    c->described = true;
    if (sql_session_bind(c->session, &request)) {
        (void)sql_session_execute(c->session, "", 0, &suspended);
    }
    sql_session_sync(c->session);
    return session_output(c);
}

static const char *selected(struct session_client *c, uint32_t oid, struct sql_argument argument)
{
    return answer(c, "SELECT $1::text", oid, argument);
}

TEST(sql_parameter_types, every_form_of_a_uuid_gives_one_text)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_STR(selected(c, UUID, TEXT("A0EEBC999C0B4EF8BB6D6BB9BD380A11")), UUID_TEXT);
    EXPECT_STR(selected(c, UUID, TEXT("{a0ee-bc99-9c0b4ef8-bb6d6bb9-bd380a11}")), UUID_TEXT);
    EXPECT_STR(selected(c, UUID,
                        BINARY("\xa0\xee\xbc\x99\x9c\x0b\x4e\xf8\xbb\x6d\x6b\xb9\xbd\x38\x0a\x11")),
               UUID_TEXT);
    EXPECT_STR(selected(c, UUID_ARRAY, TEXT("{A0EEBC999C0B4EF8BB6D6BB9BD380A11,NULL}")),
               "{" UUID_TEXT ",NULL}");
    EXPECT_STR(selected(c, UUID, TEXT(UUID_TEXT "0")), "ERROR 22P02");
    EXPECT_STR(selected(c, UUID, TEXT("")), "ERROR 22P02");
    EXPECT_STR(selected(c, UUID, BINARY("short")), "ERROR 22P03");
    EXPECT_STR(selected(c, UUID_ARRAY, BINARY("\0\0\0\0\0\0\0\0\0\0\0\x19")), "ERROR 42804");
    session_fixture_close(&f);
}

TEST(sql_parameter_types, an_address_has_the_length_of_its_prefix)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_STR(selected(c, INET, TEXT("10.1.2.3")), "10.1.2.3/32");
    EXPECT_STR(selected(c, INET, TEXT("2001:DB8:0:0::1/64")), "2001:db8::1/64");
    EXPECT_STR(selected(c, CIDR, BINARY("\2\x10\1\4\xc0\xa8\0\0")), "192.168.0.0/16");
    EXPECT_STR(selected(c, INET, TEXT("10.1.2.3/33")), "ERROR 22P02");
    EXPECT_STR(selected(c, INET, TEXT("10.1.2.3/")), "ERROR 22P02");
    EXPECT_STR(selected(c, INET, BINARY("\3\x10\0\4\xc0\xa8\0\0")), "ERROR 22P03");
    session_fixture_close(&f);
}

TEST(sql_parameter_types, a_uuid_or_an_address_is_text_where_only_text_fits)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_STR(answer(c, "SELECT pg_typeof($1)", UUID, TEXT(UUID_TEXT)), "uuid");
    EXPECT_STR(answer(c, "SELECT $1 = '10.1.2.3/32'::text", INET, TEXT("10.1.2.3")), "t");
    EXPECT_STR(answer(c, "SELECT '" UUID_TEXT "'::text = ANY($1)", UUID_ARRAY,
                      TEXT("{A0EEBC999C0B4EF8BB6D6BB9BD380A11}")),
               "t");
    const uint32_t oid = UUID;
    EXPECT(!sql_session_parse(c->session, "", bytes_str("SELECT $1 = 1"), &oid, 1));
    EXPECT_STR(c->message, "operator does not exist: uuid = integer");
    session_fixture_close(&f);
}

TEST(sql_parameter_types, binary_jsonb_starts_with_its_version)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_STR(selected(c, JSONB, BINARY("\1{\"b\":1,\"a\":2}")), "{\"a\": 2, \"b\": 1}");
    EXPECT_STR(selected(c, JSONB, BINARY("{}")), "ERROR 22P03");
    EXPECT_STR(selected(c, JSONB, BINARY("\1\"\xff\"")), "ERROR 22021");
    session_fixture_close(&f);
}
