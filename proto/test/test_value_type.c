/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/value_type.h"

#include "proto/cluster_version.h"
#include "proto/tidemark/v1/data.pb-c.h"
#include "testkit/test.h"

TEST(value_type, types_are_those_of_the_public_api)
{
    EXPECT(!value_type_is_valid(0));
    EXPECT(!value_type_is_valid(11));
    EXPECT(!value_type_is_valid(UINT64_MAX));
    static const char *const names[] = {"timestamp", "int64", "double", "bool", "string"};
    for (int i = 0; i < 5; i++) {
        EXPECT(value_type_is_valid((uint64_t)i + 1));
        EXPECT_STR(value_type_name((enum value_type)(i + 1)), names[i]);
    }
}

TEST(value_type, a_word_is_a_value_of_its_type_or_not)
{
    EXPECT(value_word_is_valid(VALUE_INT16, 0xffffffffffff8000));
    EXPECT(!value_word_is_valid(VALUE_INT16, 0xffff8000));
    EXPECT(!value_word_is_valid(VALUE_INT16, 0x8000));
    EXPECT(value_word_is_valid(VALUE_INT32, 0x7fffffff));
    EXPECT(!value_word_is_valid(VALUE_INT32, 0x80000000));
    EXPECT(value_word_is_valid(VALUE_FLOAT, 0xffffffff));
    EXPECT(!value_word_is_valid(VALUE_FLOAT, 0x100000000));
    EXPECT(value_word_is_valid(VALUE_BOOL, 1));
    EXPECT(!value_word_is_valid(VALUE_BOOL, 2));
    EXPECT(value_word_is_valid(VALUE_DOUBLE, UINT64_MAX));
}

TEST(value_type, types_widen_to_those_that_hold_all_their_values)
{
    for (int from = VALUE_TIMESTAMP; from < VALUE_TYPE_END; from++) {
        for (int to = VALUE_TIMESTAMP; to < VALUE_TYPE_END; to++) {
            bool want = from == to || (from == VALUE_FLOAT && to == VALUE_DOUBLE) ||
                        (from == VALUE_INT16 && to == VALUE_INT32) ||
                        (from == VALUE_INT16 && to == VALUE_INT64) ||
                        (from == VALUE_INT32 && to == VALUE_INT64);
            EXPECT_INT(value_can_widen((enum value_type)from, (enum value_type)to), want);
        }
    }
    static const uint64_t pairs[][2] = {
        {0x3fc00000, 0x3ff8000000000000}, {0x80000000, 0x8000000000000000}, /* 1.5, -0 */
        {0x7f800000, 0x7ff0000000000000}, {0xff800000, 0xfff0000000000000}, /* infinities */
        {0x7fa00001, 0x7ff4000020000000}, {0xffc00002, 0xfff8000040000000}, /* NaN */
        {0x00000001, 0x36a0000000000000}, {0x7f7fffff, 0x47efffffe0000000}, /* the ends */
    };
    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++) {
        EXPECT_UINT(value_widen(VALUE_FLOAT, VALUE_DOUBLE, pairs[i][0]), pairs[i][1]);
    }
    EXPECT_UINT(value_widen(VALUE_INT16, VALUE_INT64, UINT64_MAX), UINT64_MAX);
}

TEST(value_type, the_table_has_exactly_the_types_of_the_proto_file)
{
    const ProtobufCEnumDescriptor *api = &tidemark__v1__type__descriptor;
    EXPECT_UINT(api->n_values, VALUE_TYPE_END); /* with TYPE_UNSPECIFIED */
    for (enum value_type type = VALUE_TIMESTAMP; type < VALUE_TYPE_END; type++) {
        test_context("%s", value_type_name(type));
        EXPECT(protobuf_c_enum_descriptor_get_value(api, (int)type) != NULL);
        EXPECT(value_kind(type) != VALUE_KIND_NONE);
        EXPECT(value_types[type].cluster_version >= CLUSTER_VERSION_1);
        EXPECT(value_types[type].cluster_version <= CLUSTER_VERSION_MAX);
    }
}

static size_t size_of_item(ProtobufCType type)
{
    if (type == PROTOBUF_C_TYPE_FLOAT) {
        return 4;
    }
    return type == PROTOBUF_C_TYPE_BYTES ? 0 : 8;
}

TEST(value_type, each_field_on_the_wire_has_items_of_the_stated_size)
{
    for (enum value_type type = VALUE_TIMESTAMP; type < VALUE_TYPE_END; type++) {
        const struct value_type_row *row = &value_types[type];
        const ProtobufCFieldDescriptor *field = protobuf_c_message_descriptor_get_field(
            &tidemark__v1__column__descriptor, row->wire_field);
        test_context("%s", row->name);
        REQUIRE(field != NULL);
        bool is_repeated = field->label == PROTOBUF_C_LABEL_REPEATED;
        EXPECT_UINT(row->wire_size, is_repeated ? size_of_item(field->type) : 1);
        EXPECT(row->bits <= 8 * row->wire_size);
        EXPECT(value_is_long(type) == (row->bits == 0));
    }
}

TEST(value_type, a_number_from_a_newer_node_has_no_kind)
{
    EXPECT_INT(value_type_of(VALUE_INT32), VALUE_INT32);
    static const uint64_t unknown[] = {0, VALUE_TYPE_END, 1000, UINT64_MAX};
    for (size_t i = 0; i < sizeof unknown / sizeof unknown[0]; i++) {
        enum value_type type = value_type_of(unknown[i]);
        EXPECT_INT(value_kind(type), VALUE_KIND_NONE);
        EXPECT(!value_is_long(type) && !value_is_integer(type) && !value_is_real(type));
        EXPECT_STR(value_type_name(type), "?");
    }
}

TEST(value_type, unsigned_words_compare_as_signed_ones_after_the_order_bit)
{
    uint64_t order = value_order_bit(VALUE_UINT64);
    EXPECT((int64_t)(UINT64_MAX ^ order) > (int64_t)(1 ^ order));
    EXPECT_UINT(value_order_bit(VALUE_INT64), 0);
    EXPECT_UINT(value_order_bit(VALUE_TIMESTAMP), 0);
}

TEST(value_type, only_a_type_that_fills_its_word_takes_every_word)
{
    static const uint64_t word = UINT64_C(0x4000000000000000);
    for (enum value_type type = VALUE_TIMESTAMP; type < VALUE_TYPE_END; type++) {
        test_context("%s", value_type_name(type));
        EXPECT(value_is_long(type) || value_word_is_valid(type, word) == value_fills_word(type));
    }
}

/* Scripts of released versions use these names. */
TEST(value_type, the_client_knows_every_name_and_alias_in_any_case)
{
    static const struct {
        const char *name;
        enum value_type type;
    } names[] = {
        {"int", VALUE_INT64},      {"BIGINT", VALUE_INT64}, {"integer", VALUE_INT64},
        {"int8", VALUE_INT64},     {"int4", VALUE_INT32},   {"int2", VALUE_INT16},
        {"smallint", VALUE_INT16}, {"float", VALUE_DOUBLE}, {"float64", VALUE_DOUBLE},
        {"float8", VALUE_DOUBLE},  {"Real", VALUE_FLOAT},   {"float4", VALUE_FLOAT},
        {"boolean", VALUE_BOOL},   {"text", VALUE_STRING},  {"varchar", VALUE_STRING},
        {"bytes", VALUE_BYTES},    {"bytea", VALUE_BYTES},  {"time", VALUE_TIMESTAMP},
    };
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        test_context("%s", names[i].name);
        EXPECT_INT(value_type_find(bytes_str(names[i].name)), names[i].type);
    }
    for (enum value_type type = VALUE_TIMESTAMP; type < VALUE_TYPE_END; type++) {
        EXPECT_INT(value_type_find(bytes_str(value_type_name(type))), type);
    }
}

TEST(value_type, a_part_of_a_name_or_of_a_list_of_aliases_is_no_type)
{
    static const char *const others[] = {"", " ", "in", "int ", "int bigint", "decimal", "blob"};
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        test_context("'%s'", others[i]);
        EXPECT_INT(value_type_find(bytes_str(others[i])), 0);
    }
}

TEST(value_type, sql_has_aliases_only_where_postgresql_has_no_such_type)
{
    static const struct {
        const char *name;
        enum value_type type;
    } names[] = {
        {"string", VALUE_STRING},  {"bytes", VALUE_BYTES},        {"blob", VALUE_BYTES},
        {"tinyint", VALUE_INT16},  {"int16", VALUE_INT16},        {"int32", VALUE_INT32},
        {"int64", VALUE_INT64},    {"uint64", VALUE_UINT64},      {"float32", VALUE_FLOAT},
        {"float64", VALUE_DOUBLE}, {"datetime", VALUE_TIMESTAMP},
    };
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        test_context("%s", names[i].name);
        EXPECT_INT(value_type_find_in_sql(bytes_str(names[i].name)), names[i].type);
    }
    EXPECT_INT(value_type_find_in_sql(bytes_str("int")), 0);
}

TEST(value_type, a_type_that_sql_shows_as_a_wider_one_can_be_declared_by_its_name)
{
    for (enum value_type type = VALUE_TIMESTAMP; type < VALUE_TYPE_END; type++) {
        const struct value_type_row *row = &value_types[type];
        EXPECT(!row->sql_is_wider || value_type_find_in_sql(bytes_str(row->name)) == type);
    }
}

TEST(value_type, the_lists_for_messages_name_every_type)
{
    char list[VALUE_TYPE_LIST_SIZE];
    EXPECT_STR(value_type_list(false, list),
               "timestamp, int64, double, bool, string, int16, int32, float32, varbytes or uint64");
    EXPECT_STR(value_type_list(true, list),
               "timestamp with time zone, bigint, double precision, boolean, text, smallint, "
               "integer, real, bytea or uint64");
}
