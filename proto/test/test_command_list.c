/* SPDX-License-Identifier: Apache-2.0 */
/* The rows of the list of commands. */
#include "proto/command_list.h"

#include "proto/cluster_version.h"
#include "proto/command.h"
#include "proto/tidemark/log/v1/log.pb-c.h"
#include "proto/tidemark/v1/admin.pb-c.h"
#include "proto/tidemark/v1/data.pb-c.h"
#include "proto/wire.h"
#include "testkit/test.h"

/* Logs of the releases hold these numbers, and their local WALs hold exactly this metadata. */
TEST(command_list, released_kinds_keep_their_number_name_version_and_place_in_the_wal)
{
    static const struct {
        const char *name;
        uint32_t version;
        bool is_metadata;
    } released[] = {
        {"write", 1, false},          {"open_session", 1, false}, {"set_setting", 1, true},
        {"create_database", 1, true}, {"drop_database", 1, true}, {"create_table", 1, true},
        {"drop_table", 1, true},      {"checkpoint", 1, false},   {"node_start", 1, true},
        {"cluster_formed", 1, true},  {"node_removed", 1, true},  {"part", 1, false},
        {"packed", 1, false},         {"alter_table", 1, true},   {"delete", 1, false},
        {"set_tags", 1, false},       {"expire", 1, true},        {"cluster_version", 1, true},
        {"alter_database", 2, true},  {"transaction", 2, false},  {"access", 2, true},
        {"archive", 2, true},         {"slot", 2, true},          {"vacuum", 2, true},
    };
    size_t count = sizeof released / sizeof released[0];
    for (size_t i = 0; i < count; i++) {
        enum command_kind kind = (enum command_kind)(i + 1);
        test_context("%s", released[i].name);
        EXPECT_STR(command_name(kind), released[i].name);
        EXPECT_UINT(command_cluster_version(kind), released[i].version);
        EXPECT(command_is_metadata(kind) == released[i].is_metadata);
    }
    for (size_t kind = count + 1; kind < COMMAND_KIND_COUNT; kind++) {
        EXPECT(command_cluster_version((enum command_kind)kind) > CLUSTER_VERSION_2);
    }
}

TEST(command_list, every_kind_has_a_name_of_its_own_and_traits_that_agree)
{
    for (enum command_kind kind = 1; kind < COMMAND_KIND_COUNT; kind++) {
        REQUIRE(command_name(kind) != NULL);
        test_context("%s", command_name(kind));
        for (enum command_kind other = 1; other < kind; other++) {
            EXPECT(strcmp(command_name(kind), command_name(other)) != 0);
        }
        EXPECT(command_cluster_version(kind) <= CLUSTER_VERSION_MAX);
        EXPECT(!command_adds_rows(kind) || !command_is_metadata(kind));
        EXPECT(!command_has(kind, COMMAND_STANDS_ALONE) || !command_has(kind, COMMAND_OF_CLIENT));
    }
}

TEST(command_list, no_client_may_ask_for_what_only_a_leader_has_seen)
{
    static const enum command_kind of_leader[] = {
        COMMAND_NODE_START, COMMAND_CLUSTER_FORMED,  COMMAND_NODE_REMOVED,
        COMMAND_EXPIRE,     COMMAND_CLUSTER_VERSION,
    };
    for (size_t i = 0; i < sizeof of_leader / sizeof of_leader[0]; i++) {
        EXPECT(!command_has(of_leader[i], COMMAND_OF_CLIENT));
    }
}

TEST(command_list, a_full_disk_admits_what_can_free_it_and_no_rows)
{
    static const enum command_kind freeing[] = {
        COMMAND_DROP_TABLE,  COMMAND_DROP_DATABASE, COMMAND_ALTER_TABLE,
        COMMAND_SET_SETTING, COMMAND_SLOT,
    };
    for (size_t i = 0; i < sizeof freeing / sizeof freeing[0]; i++) {
        EXPECT(command_has(freeing[i], COMMAND_FREES_SPACE));
    }
    for (enum command_kind kind = 1; kind < COMMAND_KIND_COUNT; kind++) {
        EXPECT(!command_adds_rows(kind) || !command_has(kind, COMMAND_FREES_SPACE));
    }
}

/* --- objects --- */

static char database[] = "plant";
static char table[] = "pumps";

/* The generated code encodes the message, so the field numbers of the list are checked too. */
static void expect_object(enum command_kind kind, const ProtobufCMessage *message,
                          const char *of_table)
{
    struct buf body = {0};
    (void)protobuf_c_message_pack(message,
                                  buf_extend(&body, protobuf_c_message_get_packed_size(message)));
    test_context("%s", command_name(kind));
    struct command_object o =
        command_object(&(struct command){.kind = kind, .body = buf_bytes(&body)});
    EXPECT(!o.bad);
    EXPECT(bytes_equal(o.database, bytes_str(database)));
    EXPECT(bytes_equal(o.table, bytes_str(of_table)));
    buf_deinit(&body);
}

TEST(command_list, a_change_of_rows_names_its_table)
{
    Tidemark__V1__WriteRequest write;
    tidemark__v1__write_request__init(&write);
    write.database = database;
    write.table = table;
    expect_object(COMMAND_WRITE, &write.base, table);
    Tidemark__V1__DeleteRequest removal;
    tidemark__v1__delete_request__init(&removal);
    removal.database = database;
    removal.table = table;
    expect_object(COMMAND_DELETE, &removal.base, table);
    Tidemark__V1__SetTagsRequest tags;
    tidemark__v1__set_tags_request__init(&tags);
    tags.database = database;
    tags.table = table;
    expect_object(COMMAND_SET_TAGS, &tags.base, table);
}

TEST(command_list, a_definition_of_a_table_names_it)
{
    Tidemark__V1__TableDefinition definition;
    tidemark__v1__table_definition__init(&definition);
    definition.database = database;
    definition.table = table;
    Tidemark__V1__CreateTableRequest create;
    tidemark__v1__create_table_request__init(&create);
    create.definition = &definition;
    expect_object(COMMAND_CREATE_TABLE, &create.base, table);
    Tidemark__V1__AlterTableRequest alter;
    tidemark__v1__alter_table_request__init(&alter);
    alter.database = database;
    alter.table = table;
    expect_object(COMMAND_ALTER_TABLE, &alter.base, table);
    Tidemark__V1__DropTableRequest drop;
    tidemark__v1__drop_table_request__init(&drop);
    drop.database = database;
    drop.table = table;
    expect_object(COMMAND_DROP_TABLE, &drop.base, table);
}

TEST(command_list, a_definition_of_a_database_names_no_table)
{
    Tidemark__V1__CreateDatabaseRequest create;
    tidemark__v1__create_database_request__init(&create);
    create.database = database;
    expect_object(COMMAND_CREATE_DATABASE, &create.base, "");
    Tidemark__V1__AlterDatabaseRequest alter;
    tidemark__v1__alter_database_request__init(&alter);
    alter.database = database;
    expect_object(COMMAND_ALTER_DATABASE, &alter.base, "");
    Tidemark__V1__DropDatabaseRequest drop;
    tidemark__v1__drop_database_request__init(&drop);
    drop.database = database;
    expect_object(COMMAND_DROP_DATABASE, &drop.base, "");
    Tidemark__Log__V1__SetSetting setting;
    tidemark__log__v1__set_setting__init(&setting);
    setting.name = database;
    expect_object(COMMAND_SET_SETTING, &setting.base, "");
}

/* Else a user could pass the check of rights with one table, and change another. */
TEST(command_list, the_last_of_a_repeated_name_counts)
{
    struct buf body = {0};
    wire_put_str(&body, 1, "mine");
    wire_put_str(&body, 2, table);
    wire_put_str(&body, 1, "theirs");
    struct command_object o = command_read_object(buf_bytes(&body), 1, 2);
    EXPECT(bytes_equal(o.database, bytes_str("theirs")));
    EXPECT(bytes_equal(o.table, bytes_str(table)));
    buf_deinit(&body);
}

TEST(command_list, only_a_body_that_names_an_object_is_read)
{
    struct command command = {.kind = COMMAND_WRITE, .body = bytes_str("\xff\xff")};
    EXPECT(command_object(&command).bad);
    command.kind = COMMAND_ARCHIVE;
    EXPECT(!command_object(&command).bad);
    EXPECT_UINT(command_object(&command).database.size, 0);
}

TEST(command_list, a_creation_without_a_definition_names_nothing)
{
    struct command_object o = command_object(&(struct command){.kind = COMMAND_CREATE_TABLE});
    EXPECT(!o.bad && o.database.size == 0 && o.table.size == 0);
}
