/* SPDX-License-Identifier: Apache-2.0 */
/* Every method of Admin, once right and once wrong, over real sockets. */
#include "node/service/service.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "node/test/live_service.h"
#include "proto/tidemark/v1/admin.pb-c.h"
#include "proto/wire.h"
#include "testkit/test.h"

static char kv[] = "kv";

/* --- settings --- */

static enum grpc_status set(struct live_service *f, const char *name, const char *value)
{
    struct buf b = {0};
    wire_put_str(&b, 1, name);
    wire_put_str(&b, 2, value);
    return live_service_call(f, "Admin/SetSetting", &b);
}

static void expect_setting(struct live_service *f, const char *name, const char *value)
{
    EXPECT_INT(live_service_call_name(f, "Admin/GetSetting", name, false), GRPC_OK);
    Tidemark__V1__Setting *s = live_reply(&f->client, &tidemark__v1__setting__descriptor);
    REQUIRE(s != NULL);
    EXPECT_STR(s->value, value);
    tidemark__v1__setting__free_unpacked(s, NULL);
}

static size_t count_settings(struct live_service *f, const char *pattern, bool changed_only)
{
    EXPECT_INT(live_service_call_name(f, "Admin/ListSettings", pattern, changed_only), GRPC_OK);
    Tidemark__V1__ListSettingsResponse *r =
        live_reply(&f->client, &tidemark__v1__list_settings_response__descriptor);
    REQUIRE(r != NULL);
    size_t count = r->n_settings;
    tidemark__v1__list_settings_response__free_unpacked(r, NULL);
    return count;
}

TEST(service_admin, lists_sets_and_resets_settings)
{
    struct live_service f;
    live_service_open(&f);
    EXPECT(count_settings(&f, "", false) > count_settings(&f, "ts.wal.", false));
    EXPECT(count_settings(&f, "ts.wal.", false) > 0);
    EXPECT_UINT(count_settings(&f, "no.such.", false), 0);
    size_t changed = count_settings(&f, "", true);
    EXPECT_INT(set(&f, "ts.wal.checkpoint_interval", "120s"), GRPC_OK);
    Tidemark__V1__SetSettingResponse *r =
        live_reply(&f.client, &tidemark__v1__set_setting_response__descriptor);
    REQUIRE(r != NULL && r->setting != NULL);
    EXPECT_STR(r->setting->value, "2m");
    EXPECT_STR(r->setting->default_value, "1m");
    EXPECT_UINT(r->setting->changed_index, r->index);
    tidemark__v1__set_setting_response__free_unpacked(r, NULL);
    expect_setting(&f, "ts.wal.checkpoint_interval", "2m");
    EXPECT_UINT(count_settings(&f, "", true), changed + 1);
    EXPECT_INT(
        live_service_call_name(&f, "Admin/ResetSetting", "ts.wal.checkpoint_interval", false),
        GRPC_OK);
    expect_setting(&f, "ts.wal.checkpoint_interval", "1m");
    live_service_close(&f);
}

TEST(service_admin, refuses_settings_that_are_unknown_out_of_range_or_of_another_type)
{
    struct live_service f;
    live_service_open(&f);
    EXPECT_INT(set(&f, "ts.wal.no_such", "1"), GRPC_NOT_FOUND);
    EXPECT_TEXT(&f, "ts.wal.no_such");
    EXPECT_INT(live_service_call_name(&f, "Admin/GetSetting", "ts.wal.no_such", false),
               GRPC_NOT_FOUND);
    EXPECT_INT(live_service_call_name(&f, "Admin/ResetSetting", "ts.wal.no_such", false),
               GRPC_NOT_FOUND);
    EXPECT_INT(set(&f, "ts.scan.batch_size", "0"), GRPC_OUT_OF_RANGE);
    EXPECT_TEXT(&f, "1..65536");
    EXPECT_INT(set(&f, "ts.scan.batch_size", "many"), GRPC_INVALID_ARGUMENT);
    EXPECT_INT(set(&f, "ts.wal.checkpoint_interval", "1 fortnight"), GRPC_INVALID_ARGUMENT);
    EXPECT_INT(live_service_call_malformed(&f, "Admin/SetSetting"), GRPC_INVALID_ARGUMENT);
    EXPECT_INT(live_service_call_malformed(&f, "Admin/GetSetting"), GRPC_INVALID_ARGUMENT);
    EXPECT_INT(live_service_call_malformed(&f, "Admin/ListSettings"), GRPC_INVALID_ARGUMENT);
    expect_setting(&f, "ts.scan.batch_size", "4096");
    live_service_close(&f);
}

TEST(service_admin, changes_the_level_and_says_what_it_means)
{
    struct live_service f;
    live_service_open(&f);
    live_make_table(&f);
    EXPECT_INT(set(&f, "ts.wal.wal_level", "3"), GRPC_OK);
    Tidemark__V1__SetSettingResponse *s =
        live_reply(&f.client, &tidemark__v1__set_setting_response__descriptor);
    REQUIRE(s != NULL && s->setting != NULL);
    EXPECT_CONTAINS(s->note, "Raft now commits");
    tidemark__v1__set_setting_response__free_unpacked(s, NULL);
    live_expect_durability(&f, TIDEMARK__V1__DURABILITY__MAJORITY);
    EXPECT_INT(set(&f, "ts.wal.wal_level", "1"), GRPC_OK);
    live_expect_durability(&f, TIDEMARK__V1__DURABILITY__DISK);
    live_service_close(&f);
}

struct watch {
    struct live_service *fixture;
    size_t seen;
    bool set, changed;
};

static bool watch_settings(void *context, struct bytes message)
{
    struct watch *w = context;
    Tidemark__V1__Setting *s = tidemark__v1__setting__unpack(NULL, message.size, message.data);
    REQUIRE(s != NULL);
    w->seen++;
    w->changed = strcmp(s->name, "ts.scan.batch_size") == 0 && strcmp(s->value, "77") == 0;
    bool last = strcmp(s->name, "ts.wal.wal_level") == 0;
    tidemark__v1__setting__free_unpacked(s, NULL);
    if (last && !w->set) { /* all were sent: now change one */
        w->set = true;
        struct live_client other;
        struct live_service f = {.node = w->fixture->node};
        live_client_open(&other, f.node.client_port);
        f.client = other;
        EXPECT_INT(set(&f, "ts.scan.batch_size", "77"), GRPC_OK);
        live_client_close(&f.client);
    }
    return !w->changed;
}

TEST(service_admin, tells_watchers_all_settings_and_then_each_change)
{
    struct live_service f;
    live_service_open(&f);
    size_t count = count_settings(&f, "", false);
    Tidemark__V1__WatchSettingsRequest request;
    tidemark__v1__watch_settings_request__init(&request);
    struct watch w = {.fixture = &f};
    struct grpc_reader reader = {.message = watch_settings, .context = &w};
    EXPECT_INT(live_stream(&f.client, "Admin/WatchSettings", &request.base, &reader),
               GRPC_CANCELLED);
    EXPECT(w.changed);
    EXPECT_UINT(w.seen, count + 1);
    live_service_close(&f);
}

/* --- catalog --- */

TEST(service_admin, creates_lists_and_drops_databases_and_tables)
{
    struct live_service f;
    live_service_open(&f);
    live_make_table(&f);
    EXPECT_INT(live_service_call_empty(&f, "Admin/ListDatabases"), GRPC_OK);
    Tidemark__V1__ListDatabasesResponse *d =
        live_reply(&f.client, &tidemark__v1__list_databases_response__descriptor);
    REQUIRE(d != NULL && d->n_databases == 1);
    EXPECT_STR(d->databases[0], "t");
    tidemark__v1__list_databases_response__free_unpacked(d, NULL);
    EXPECT_INT(live_service_call_name(&f, "Admin/ListTables", "t", false), GRPC_OK);
    Tidemark__V1__ListTablesResponse *t =
        live_reply(&f.client, &tidemark__v1__list_tables_response__descriptor);
    REQUIRE(t != NULL && t->n_tables == 1);
    EXPECT_STR(t->tables[0]->table, "kv");
    EXPECT_UINT(t->tables[0]->n_columns, 2);
    tidemark__v1__list_tables_response__free_unpacked(t, NULL);

    EXPECT_INT(live_service_call_name(&f, "Admin/CreateDatabase", "t", true),
               GRPC_OK); /* if not exists */
    EXPECT_INT(live_service_call_name(&f, "Admin/DropDatabase", "t", false),
               GRPC_FAILED_PRECONDITION);
    struct buf b = {0};
    wire_put_str(&b, 1, "t");
    wire_put_str(&b, 2, "kv");
    EXPECT_INT(live_service_call(&f, "Admin/DropTable", &b), GRPC_OK);
    EXPECT_INT(live_service_call_name(&f, "Admin/DropDatabase", "t", false), GRPC_OK);
    live_make_table(&f);
    EXPECT_INT(live_service_call_name(&f, "Admin/DropDatabase", "t", true), GRPC_OK); /* cascade */
    EXPECT_INT(live_service_call_empty(&f, "Admin/ListDatabases"), GRPC_OK);
    EXPECT_UINT(f.client.reply.size, 0);
    live_service_close(&f);
}

TEST(service_admin, refuses_wrong_changes_of_the_catalog)
{
    struct live_service f;
    live_service_open(&f);
    live_make_table(&f);
    EXPECT_INT(live_service_call_name(&f, "Admin/CreateDatabase", "t", false), GRPC_ALREADY_EXISTS);
    EXPECT_INT(live_service_call_name(&f, "Admin/CreateDatabase", "not/a/name", false),
               GRPC_INVALID_ARGUMENT);
    EXPECT_INT(live_service_call_name(&f, "Admin/DropDatabase", "no_such", false), GRPC_NOT_FOUND);
    EXPECT_INT(live_create_table(&f, "t", "kv"), GRPC_ALREADY_EXISTS);
    EXPECT_INT(live_create_table(&f, "no_such", "kv"), GRPC_NOT_FOUND);
    EXPECT_INT(live_service_call_name(&f, "Admin/DropTable", "t", false), GRPC_NOT_FOUND);
    EXPECT_INT(live_service_call_name(&f, "Admin/ListTables", "no_such", false), GRPC_NOT_FOUND);
    static const char *const methods[] = {"Admin/CreateDatabase", "Admin/DropDatabase",
                                          "Admin/CreateTable", "Admin/DropTable",
                                          "Admin/ListTables"};
    for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++) {
        EXPECT_INT(live_service_call_malformed(&f, methods[i]), GRPC_INVALID_ARGUMENT);
    }
    live_service_close(&f);
}

/* --- checkpoints, status, members --- */

static void state_hash(struct live_service *f, char dst[64])
{
    EXPECT_INT(live_service_call_empty(f, "Admin/StateHash"), GRPC_OK);
    Tidemark__V1__StateHashResponse *r =
        live_reply(&f->client, &tidemark__v1__state_hash_response__descriptor);
    REQUIRE(r != NULL);
    (void)snprintf(dst, 64, "%s", r->hash);
    tidemark__v1__state_hash_response__free_unpacked(r, NULL);
}

/* What NodeStatus says of the last checkpoint and of the log towards it. */
static void expect_checkpoint_status(struct live_service *f, uint64_t index, uint64_t bytes)
{
    EXPECT_INT(live_service_call_empty(f, "Admin/NodeStatus"), GRPC_OK);
    Tidemark__V1__NodeStatusResponse *n =
        live_reply(&f->client, &tidemark__v1__node_status_response__descriptor);
    REQUIRE(n != NULL && n->last_checkpoint != NULL && n->n_logs == 1);
    EXPECT_UINT(n->last_checkpoint->index, index);
    EXPECT_UINT(n->last_checkpoint->bytes, bytes);
    EXPECT(n->last_checkpoint->time_ms > 0);
    const Tidemark__V1__LogStatus *log = n->logs[0];
    EXPECT_STR(log->name, "local");
    EXPECT_UINT(log->index_checkpoint, index);
    EXPECT_STR(log->lsn_checkpoint, log->lsn_end); /* nothing was written behind it */
    EXPECT_UINT(log->segments_current, 1);
    EXPECT_UINT(log->segments_checkpoint, 0);
    EXPECT(log->segment_size > 0);
    EXPECT_STR(log->retained_by, "");
    EXPECT(log->records > 0);
    EXPECT(log->bytes > log->records);
    REQUIRE(log->write != NULL && log->sync != NULL);
    EXPECT(log->write->count > 0 && log->write->count <= log->records);
    EXPECT_UINT(log->sync->count, log->syncs);
    uint64_t counted = 0;
    for (size_t i = 0; i < log->write->n_buckets; i++) {
        counted += log->write->buckets[i];
    }
    EXPECT_UINT(counted, log->write->count);
    tidemark__v1__node_status_response__free_unpacked(n, NULL);
}

TEST(service_admin, makes_a_checkpoint_that_changes_no_row)
{
    struct live_service f;
    live_service_open(&f);
    live_make_table(&f);
    EXPECT_INT(live_write_row(&f, (struct live_row){.time = 1, .value = 7}), GRPC_OK);
    char empty[64];
    char one[64];
    state_hash(&f, empty);
    EXPECT_INT(live_write_row(&f, (struct live_row){.time = 2, .value = 7}), GRPC_OK);
    state_hash(&f, one);
    EXPECT(strcmp(empty, one) != 0);
    EXPECT_INT(live_service_call_empty(&f, "Admin/Checkpoint"), GRPC_OK);
    Tidemark__V1__CheckpointResponse *r =
        live_reply(&f.client, &tidemark__v1__checkpoint_response__descriptor);
    REQUIRE(r != NULL);
    EXPECT(r->index > 0);
    EXPECT(r->bytes > 0);
    expect_checkpoint_status(&f, r->index, r->bytes);
    tidemark__v1__checkpoint_response__free_unpacked(r, NULL);
    struct live_rows rows;
    Tidemark__V1__ScanRequest all = live_scan_of(kv);
    EXPECT_INT(live_scan(&f, &all, &rows), GRPC_OK);
    EXPECT_UINT(rows.count, 2);
    EXPECT_INT(live_service_call_malformed(&f, "Admin/StateHash"), GRPC_INVALID_ARGUMENT);
    live_service_close(&f);
}

TEST(service_admin, tells_the_status_of_the_cluster)
{
    struct live_service f;
    live_service_open(&f);
    EXPECT_INT(live_service_call_empty(&f, "Admin/ClusterStatus"), GRPC_OK);
    Tidemark__V1__ClusterStatusResponse *r =
        live_reply(&f.client, &tidemark__v1__cluster_status_response__descriptor);
    REQUIRE(r != NULL && r->n_nodes == 1);
    EXPECT(r->healthy != 0);
    EXPECT_STR(r->nodes[0]->self->name, "n1");
    tidemark__v1__cluster_status_response__free_unpacked(r, NULL);
    live_service_close(&f);
}

TEST(service_admin, refuses_member_changes_on_a_node_without_raft)
{
    struct live_service f;
    live_service_open(&f);
    static const char *const methods[] = {"Admin/AddNode", "Admin/PromoteNode", "Admin/RemoveNode",
                                          "Admin/ReplaceNode"};
    for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++) {
        EXPECT_INT(live_service_call_empty(&f, methods[i]), GRPC_INVALID_ARGUMENT);
        EXPECT_TEXT(&f, "name");
        EXPECT_INT(live_service_call_malformed(&f, methods[i]), GRPC_INVALID_ARGUMENT);
        EXPECT_INT(live_service_call_name(&f, methods[i], "n2", false), GRPC_FAILED_PRECONDITION);
    }
    EXPECT_INT(live_service_call_name(&f, "Admin/TransferLeadership", "n2", false),
               GRPC_FAILED_PRECONDITION);
    EXPECT_INT(live_service_call_name(&f, "Admin/TransferLeadership", "", false),
               GRPC_FAILED_PRECONDITION);
    EXPECT_INT(live_service_call_malformed(&f, "Admin/TransferLeadership"), GRPC_INVALID_ARGUMENT);
    live_service_close(&f);
}

TEST(service_admin, refuses_member_changes_that_make_no_sense_in_raft)
{
    struct live_service f;
    live_node_open(&f.node);
    f.node.config.wal_level = WAL_LEVEL_BYRL;
    live_service_start(&f);
    live_make_table(&f);
    EXPECT_INT(live_service_call_name(&f, "Admin/PromoteNode", "n2", false), GRPC_NOT_FOUND);
    /* It votes: the answer to the one who asks again because the first was lost. */
    EXPECT_INT(live_service_call_name(&f, "Admin/PromoteNode", "n1", false), GRPC_OK);
    EXPECT_INT(live_service_call_name(&f, "Admin/RemoveNode", "n2", false), GRPC_NOT_FOUND);
    EXPECT_INT(live_service_call_name(&f, "Admin/ReplaceNode", "n2", false), GRPC_NOT_FOUND);
    EXPECT_INT(live_service_call_name(&f, "Admin/TransferLeadership", "n2", false), GRPC_NOT_FOUND);
    EXPECT_INT(live_service_call_name(&f, "Admin/RemoveNode", "n1", false),
               GRPC_FAILED_PRECONDITION);
    live_service_close(&f);
}
