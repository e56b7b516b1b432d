/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the rights that each gRPC method requires, and checks a request against its rule. */
#include "node/access/request_rights.h"

#include "proto/tidemark/v1/admin.fields.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"
#include "tsdb/access/access.h"

#define DATA(name) .path = "/tidemark.v1.Data/" name
#define ADMIN(name) .path = "/tidemark.v1.Admin/" name
#define CHANGES(name) .path = "/tidemark.v1.Changes/" name
#define THANOS(name) .path = "/thanos." name, .by_certificate = true
#define ON_TABLE(bits, message)                                                                    \
    .need = NEED_RIGHTS, .rights = (bits), .database = PB_##message##_DATABASE,                    \
    .table = PB_##message##_TABLE
#define ADMIN_CHANGE(text) .need = NEED_ADMIN, .action = (text), .changes = true

/* The most frequently called methods come first. */
static const struct request_rule rules[] = {
    {DATA("Write"), ON_TABLE(ACCESS_INSERT, WRITE_REQUEST), .changes = true},
    {DATA("Scan"), ON_TABLE(ACCESS_SELECT, SCAN_REQUEST), .stale_field = PB_SCAN_REQUEST_STALE},
    {DATA("WriteLines"), .need = NEED_HANDLER, .changes = true},
    {DATA("WriteRows"), ON_TABLE(ACCESS_INSERT, WRITE_ROWS_REQUEST), .changes = true},
    {DATA("WriteJson"), .need = NEED_HANDLER, .changes = true},
    {.path = "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export",
     .need = NEED_HANDLER,
     .changes = true,
     .batch = true},
    {DATA("OpenSession"), .need = NEED_LOGIN, .changes = true},
    {DATA("AnnounceImport"), ON_TABLE(ACCESS_INSERT, ANNOUNCE_IMPORT_REQUEST), .changes = true},
    {DATA("Delete"), ON_TABLE(ACCESS_DELETE, DELETE_REQUEST), .changes = true},
    {DATA("SetTags"), ON_TABLE(ACCESS_UPDATE, SET_TAGS_REQUEST), .changes = true},

    {ADMIN("CheckNode"), .need = NEED_NOTHING},
    {ADMIN("NodeStatus"), .need = NEED_LOGIN, .diagnostic = true, .identifies = true},
    {ADMIN("ClusterStatus"), .need = NEED_LOGIN, .diagnostic = true},
    {ADMIN("ListSettings"), .need = NEED_LOGIN},
    {ADMIN("GetSetting"), .need = NEED_LOGIN},
    {ADMIN("WatchSettings"), .need = NEED_LOGIN, .stale = true},
    {ADMIN("SetSetting"), ADMIN_CHANGE("change settings")},
    {ADMIN("ResetSetting"), ADMIN_CHANGE("change settings")},

    {ADMIN("CreateDatabase"), ADMIN_CHANGE("create databases")},
    {ADMIN("DropDatabase"), ADMIN_CHANGE("drop databases")},
    {ADMIN("AlterDatabase"), .need = NEED_RIGHTS, .rights = ACCESS_DEFINE,
     .database = PB_ALTER_DATABASE_REQUEST_DATABASE, .changes = true},
    {ADMIN("ListDatabases"), .need = NEED_HANDLER},
    {ADMIN("CreateTable"), .need = NEED_RIGHTS, .rights = ACCESS_DEFINE,
     .within = PB_CREATE_TABLE_REQUEST_DEFINITION, .database = PB_TABLE_DEFINITION_DATABASE,
     .changes = true},
    {ADMIN("DropTable"), ON_TABLE(ACCESS_DEFINE, DROP_TABLE_REQUEST), .changes = true},
    {ADMIN("AlterTable"), ON_TABLE(ACCESS_DEFINE, ALTER_TABLE_REQUEST), .changes = true},
    {ADMIN("ListTables"), .need = NEED_VISIBLE, .database = PB_LIST_TABLES_REQUEST_DATABASE,
     .stale_field = PB_LIST_TABLES_REQUEST_STALE},

    {ADMIN("AddNode"), ADMIN_CHANGE("change the members")},
    {ADMIN("PromoteNode"), ADMIN_CHANGE("change the members")},
    {ADMIN("PromoteReadReplica"), ADMIN_CHANGE("change the members")},
    {ADMIN("RemoveNode"), ADMIN_CHANGE("change the members")},
    {ADMIN("ReplaceNode"), ADMIN_CHANGE("change the members")},
    {ADMIN("TransferLeadership"), ADMIN_CHANGE("transfer leadership")},
    {ADMIN("Acknowledge"), ADMIN_CHANGE("acknowledge a report"), .diagnostic = true},
    {ADMIN("Recover"), .need = NEED_ADMIN, .action = "recover a cluster", .diagnostic = true},
    {ADMIN("Checkpoint"), .need = NEED_BACKUP, .action = "start a checkpoint", .changes = true},
    {ADMIN("FinalizeUpgrade"), ADMIN_CHANGE("finalize an upgrade")},
    {ADMIN("Backup"), .need = NEED_BACKUP, .action = "make a backup", .stale = true},
    {ADMIN("RecordBackup"), .need = NEED_BACKUP, .action = "record a backup", .changes = true},
    {ADMIN("StateHash"), .need = NEED_ADMIN, .action = "hash the state", .stale = true},

    {ADMIN("CreateUser"), ADMIN_CHANGE("create users")},
    {ADMIN("DropUser"), ADMIN_CHANGE("drop users")},
    {ADMIN("Grant"), ADMIN_CHANGE("grant privileges")},
    {ADMIN("Revoke"), ADMIN_CHANGE("revoke privileges")},
    {ADMIN("SetPassword"), .need = NEED_HANDLER, .changes = true},
    {ADMIN("CreateToken"), .need = NEED_HANDLER, .changes = true},
    {ADMIN("RevokeToken"), .need = NEED_HANDLER, .changes = true},
    {ADMIN("ListUsers"), .need = NEED_HANDLER},

    {CHANGES("CreateSlot"), ADMIN_CHANGE("use replication slots")},
    {CHANGES("AdvanceSlot"), ADMIN_CHANGE("use replication slots")},
    {CHANGES("DropSlot"), ADMIN_CHANGE("use replication slots")},
    {CHANGES("ReadChanges"), .need = NEED_ADMIN, .action = "use replication slots"},
    {CHANGES("ListSlots"), .need = NEED_LOGIN},

    /* Thanos leaves out a cluster whose Info fails, so that needs no leader. */
    {THANOS("info.Info/Info"), .need = NEED_LOGIN, .diagnostic = true},
    {THANOS("Store/Series"), .need = NEED_HANDLER},
    {THANOS("Store/LabelNames"), .need = NEED_HANDLER},
    {THANOS("Store/LabelValues"), .need = NEED_HANDLER},
    {THANOS("Query/Query"), .need = NEED_HANDLER},
    {THANOS("Query/QueryRange"), .need = NEED_HANDLER},

    {.path = "/grpc.health.v1.Health/Check", .need = NEED_NOTHING},
    {.path = "/grpc.health.v1.Health/Watch", .need = NEED_NOTHING},
    {.path = "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
     .need = NEED_LOGIN,
     .diagnostic = true},
    {.path = "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
     .need = NEED_LOGIN,
     .diagnostic = true},
};

const struct request_rule *request_rules(size_t *count)
{
    *count = sizeof rules / sizeof rules[0];
    return rules;
}

const struct request_rule *request_rule_find(const char *path)
{
    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        if (strcmp(rules[i].path, path) == 0) {
            return &rules[i];
        }
    }
    return NULL;
}

/* A repeated name is refused, so that no handler can read another name than the one checked. */
static void read_name(struct cursor *c, const struct wire_field *f, char dst[GUARD_NAME_SIZE],
                      bool *seen)
{
    wire_str(c, f, dst, GUARD_NAME_SIZE);
    c->bad = c->bad || *seen;
    *seen = true;
}

static bool find_inner(struct bytes *message, uint32_t number)
{
    struct cursor c = cursor_of(*message);
    struct wire_field f;
    size_t count = 0;
    *message = (struct bytes){0};
    while (wire_next(&c, &f)) {
        if (f.number == number) {
            *message = wire_bytes(&c, &f);
            count++;
        }
    }
    return !c.bad && count <= 1;
}

enum err_code request_rule_read(const struct request_rule *rule, struct bytes message,
                                struct guard_pass *pass, struct err *e)
{
    if (rule->database == 0 && rule->stale_field == 0) {
        return ERR_OK;
    }
    bool good = rule->within == 0 || find_inner(&message, rule->within);
    bool has_database = false;
    bool has_table = false;
    struct cursor c = cursor_of(message);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        if (f.number == rule->database) {
            read_name(&c, &f, pass->database, &has_database);
        } else if (f.number == rule->table) {
            read_name(&c, &f, pass->table, &has_table);
        } else if (f.number == rule->stale_field) {
            pass->stale = wire_bool(&c, &f);
        }
    }
    return good && !c.bad ? ERR_OK
                          : err_set(e, ERR_INVALID,
                                    "not a valid message, or a name in it is too long or repeated");
}

enum err_code request_rule_check(const struct request_rule *rule, const struct access *a,
                                 const struct guard_pass *pass, struct err *e)
{
    struct bytes database = bytes_str(pass->database);
    struct bytes table = bytes_str(pass->table);
    switch (rule->need) {
    case NEED_ADMIN:
        return access_need_admin(a, pass->actor, rule->action, e);
    case NEED_BACKUP:
        return access_need_backup(a, pass->actor, rule->action, e);
    case NEED_RIGHTS:
        return access_need(a, pass->actor, rule->rights, database, table, e);
    case NEED_VISIBLE:
        if (database.size > 0 && !access_may_see(a, pass->actor, database, table)) {
            return access_need(a, pass->actor, ACCESS_ALL, database, table, e);
        }
        return access_need_login(a, pass->actor, e);
    case NEED_HANDLER:
    case NEED_LOGIN:
        return access_need_login(a, pass->actor, e);
    case NEED_NOTHING:
        break;
    }
    return ERR_OK;
}
