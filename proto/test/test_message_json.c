/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/message_json.h"

#include "proto/tidemark/v1/admin.pb-c.h"
#include "proto/tidemark/v1/data.pb-c.h"
#include "testkit/test.h"

/* 'json' is a part of it: messages get new fields, at their ends. */
static void expect_json(const ProtobufCMessage *message, const char *json)
{
    struct buf out = {0};
    message_json_put(&out, message);
    buf_put_u8(&out, 0);
    EXPECT_CONTAINS((const char *)out.data, json);
    buf_deinit(&out);
}

TEST(message_json, empty_message_has_all_its_keys)
{
    Tidemark__V1__ClusterStatusResponse c;
    tidemark__v1__cluster_status_response__init(&c);
    expect_json(&c.base, "{\"cluster_id\":\"0000000000000000\",\"configuration_index\":0,"
                         "\"nodes\":[],\"healthy\":false");
}

TEST(message_json, values_have_their_types)
{
    char value[] = "a \"b\"";
    Tidemark__V1__Member m;
    tidemark__v1__member__init(&m);
    m.id = 0xabcdef0123456789;
    m.name = value;
    expect_json(&m.base,
                "{\"id\":\"abcdef0123456789\",\"name\":\"a \\\"b\\\"\",\"peer_address\":\"\","
                "\"client_address\":\"\",\"kind\":\"\"");
    Tidemark__V1__CheckpointStatus p;
    tidemark__v1__checkpoint_status__init(&p);
    p.index = UINT64_MAX;
    p.time_ms = -5;
    expect_json(&p.base, "{\"index\":18446744073709551615,\"time_ms\":-5,\"duration_ms\":0,"
                         "\"bytes\":0");
}

TEST(message_json, messages_and_lists_nest)
{
    uint64_t buckets[] = {1, 2};
    Tidemark__V1__LogLatency sync;
    tidemark__v1__log_latency__init(&sync);
    Tidemark__V1__LogStatus log;
    tidemark__v1__log_status__init(&log);
    Tidemark__V1__LogStatus *logs[] = {&log, &log};
    Tidemark__V1__NodeStatusResponse n;
    tidemark__v1__node_status_response__init(&n);
    struct buf out = {0};
    sync.n_buckets = 2;
    sync.buckets = buckets;
    log.sync = &sync;
    n.n_logs = 2;
    n.logs = logs;
    n.role = TIDEMARK__V1__ROLE__ROLE_FOLLOWER;
    message_json_put(&out, &n.base);
    buf_put_u8(&out, 0);
    const char *text = (const char *)out.data;
    EXPECT_CONTAINS(text, "{\"self\":null,\"cluster_id\":");
    EXPECT_CONTAINS(text, ",\"role\":\"follower\",");
    EXPECT_CONTAINS(text, "\"sync\":{\"count\":0,\"us\":0,\"us_max\":0,\"buckets\":[1,2]");
    buf_deinit(&out);
}

/* Of a newer node. */
TEST(message_json, unknown_value_of_an_enum_is_its_number)
{
    Tidemark__V1__NodeStatusResponse n;
    tidemark__v1__node_status_response__init(&n);
    struct buf out = {0};
    /* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): that is the test */
    n.role = (Tidemark__V1__Role)99;
    message_json_put(&out, &n.base);
    buf_put_u8(&out, 0);
    EXPECT_CONTAINS((const char *)out.data, ",\"role\":99,");
    buf_deinit(&out);
}

/* What a page would be made from, word for word. */
TEST(message_json, settings_are_shown_with_all_that_is_known)
{
    static char name[] = "min_wal_size";
    static char value[] = "80MiB";
    static char type[] = "bytes";
    static char description[] = "Files kept for reuse:\n\"spare\" ones.";
    Tidemark__V1__Setting setting;
    tidemark__v1__setting__init(&setting);
    Tidemark__V1__Setting *settings[] = {&setting};
    Tidemark__V1__ListSettingsResponse list;
    tidemark__v1__list_settings_response__init(&list);
    setting.name = name;
    setting.value = value;
    setting.default_value = value;
    setting.type = type;
    setting.restart = 1;
    setting.description = description;
    setting.changed_index = 42;
    list.n_settings = 1;
    list.settings = settings;
    expect_json(&list.base, "{\"settings\":[{"
                            "\"name\":\"min_wal_size\","
                            "\"value\":\"80MiB\","
                            "\"default_value\":\"80MiB\","
                            "\"type\":\"bytes\","
                            "\"unit\":\"\","
                            "\"range\":\"\","
                            "\"scope\":\"\","
                            "\"restart\":true,"
                            "\"description\":\"Files kept for reuse:\\n\\\"spare\\\" ones.\","
                            "\"changed_index\":42");
}

TEST(message_json, lists_of_texts_and_of_messages)
{
    static char first[] = "plant";
    static char second[] = "lab";
    char *names[] = {first, second};
    Tidemark__V1__ListDatabasesResponse databases;
    tidemark__v1__list_databases_response__init(&databases);
    databases.n_databases = 2;
    databases.databases = names;
    expect_json(&databases.base, "{\"databases\":[\"plant\",\"lab\"]");

    Tidemark__V1__ColumnDefinition columns[2];
    Tidemark__V1__ColumnDefinition *list[] = {&columns[0], &columns[1]};
    tidemark__v1__column_definition__init(&columns[0]);
    tidemark__v1__column_definition__init(&columns[1]);
    Tidemark__V1__TableDefinition table;
    tidemark__v1__table_definition__init(&table);
    columns[0].name = first;
    columns[0].type = TIDEMARK__V1__TYPE__TIMESTAMP;
    columns[0].not_null = 1;
    columns[1].name = second;
    columns[1].type = TIDEMARK__V1__TYPE__DOUBLE;
    columns[1].size_max = UINT32_MAX;
    table.n_columns = 2;
    table.columns = list;
    table.id = 1;
    expect_json(&table.base, "\"columns\":[{\"name\":\"plant\",\"type\":\"timestamp\","
                             "\"not_null\":true,\"size_max\":0");
    expect_json(&table.base, ",{\"name\":\"lab\",\"type\":\"double\","
                             "\"not_null\":false,\"size_max\":4294967295");
    expect_json(&table.base, "],\"tags\":[],\"precision\":0,\"id\":\"0000000000000001\"");
}

static void show_values(void *arg)
{
    struct buf out = {0};
    message_json_put(&out, arg);
    buf_deinit(&out);
}

/* A number that JSON would round, or bytes that it can't hold, must not get there unseen. */
TEST(message_json, message_that_it_is_not_for_is_a_bug)
{
    double one = 1;
    Tidemark__V1__Column column;
    tidemark__v1__column__init(&column);
    column.n_double_values = 1;
    column.double_values = &one;
    EXPECT_DIES(show_values, &column, "double_values has no text");
}

/* The deepest that is served: cluster, node, log, histogram. */
TEST(message_json, cluster_shows_the_logs_of_its_nodes)
{
    uint64_t bucket = 3;
    struct buf out = {0};
    Tidemark__V1__LogLatency write;
    tidemark__v1__log_latency__init(&write);
    Tidemark__V1__LogStatus log;
    tidemark__v1__log_status__init(&log);
    Tidemark__V1__LogStatus *logs[] = {&log};
    Tidemark__V1__NodeStatusResponse node;
    tidemark__v1__node_status_response__init(&node);
    Tidemark__V1__NodeStatusResponse *nodes[] = {&node, &node};
    Tidemark__V1__ClusterStatusResponse cluster;
    tidemark__v1__cluster_status_response__init(&cluster);
    write.n_buckets = 1;
    write.buckets = &bucket;
    log.write = &write;
    node.n_logs = 1;
    node.logs = logs;
    cluster.n_nodes = 2;
    cluster.nodes = nodes;
    message_json_put(&out, &cluster.base);
    buf_put_u8(&out, 0);
    const char *text = (const char *)out.data;
    const char *first = strstr(text, "\"buckets\":[3]");
    REQUIRE(first != NULL);
    EXPECT_CONTAINS(first + 1, "\"buckets\":[3]");
    EXPECT_CONTAINS(text, "}],\"healthy\":false");
    buf_deinit(&out);
}

static bool keeps_only_ranks(const ProtobufCMessageDescriptor *type,
                             const ProtobufCFieldDescriptor *field)
{
    return strcmp(field->name, type == &tidemark__v1__finding__descriptor ? "rank" : "findings") ==
           0;
}

TEST(message_json, a_filter_applies_at_every_depth)
{
    Tidemark__V1__Finding f;
    tidemark__v1__finding__init(&f);
    Tidemark__V1__Finding *items[] = {&f, &f};
    Tidemark__V1__ClusterStatusResponse c = TIDEMARK__V1__CLUSTER_STATUS_RESPONSE__INIT;
    struct buf text = {0};
    f.rank = 7;
    c.findings = items;
    c.n_findings = 2;
    message_json_put_some(&text, &c.base, keeps_only_ranks);
    buf_put_u8(&text, 0);
    EXPECT_STR((const char *)text.data, "{\"findings\":[{\"rank\":7},{\"rank\":7}]}");
    buf_deinit(&text);
}
