/* SPDX-License-Identifier: Apache-2.0 */
/* The system tables and functions that show and interrupt connections on this node and its peers.
 * Also the other tables that query all nodes: statement statistics and the write account. */
#include "sql/catalog/sql_catalog.h"
#include "sql/catalog/sql_role.h"
#include "sql/core/sql_activity_wire.h"
#include "sql/core/sql_statement_stats.h"
#include "sql/functions/sql_function.h"
#include "sql/session/sql_account.h"
#include "sql/session/sql_figures.h"
#include "sql/session/sql_statement_kind.h"
#include "sql/types/sql_time.h"

/* The connections that the user may see and interrupt. */
static struct sql_list read_records(struct sql_arena *a)
{
    const struct sql_settings *s = a->context->settings;
    struct sql_list all =
        s->activities != NULL ? sql_activities_read(s->activities, a) : (struct sql_list){0};
    struct sql_list visible = {0};
    for (uint32_t i = 0; i < all.count; i++) {
        struct sql_activity_record *record = all.items[i];
        if (sql_may_see_user(s, record->user)) {
            sql_list_add(a, &visible, record);
        }
    }
    return visible;
}

static const char *state_name(char state)
{
    switch (state) {
    case 'A':
        return "active";
    case 'T':
        return "idle in transaction";
    case 'E':
        return "idle in transaction (aborted)";
    default:
        return "idle";
    }
}

static void set_unless_zero(struct sql_row *r, const char *column, int64_t value)
{
    if (value != 0) {
        sql_row_integer(r, column, value);
    }
}

/* Adds a row for the thread that writes the logs. Its pid is 0, which no connection has, so it
 * cannot be signaled. */
static void add_wal_writer(struct sql_row *r)
{
    const struct sql_settings *s = r->context->settings;
    struct sql_progress_figures f;
    if (s->activities == NULL || s->backend == NULL ||
        !sql_figures_read(r->context, SQL_FIGURES_NODE, &f)) {
        return;
    }
    sql_row_integer(r, "pid", 0);
    sql_row_text(r, "usesysid", NULL);
    sql_row_text(r, "application_name", "");
    sql_row_integer(r, "backend_start", sql_activities_start_time(s->activities));
    sql_row_text(r, "wait_event_type", f.log_is_busy ? "IO" : "Activity");
    sql_row_text(r, "wait_event", f.log_is_busy ? "WALWrite" : "WalWriterMain");
    sql_row_text(r, "query", "");
    sql_row_text(r, "backend_type", "walwriter");
    sql_row_add(r);
}

static void add_backend(struct sql_row *r, const struct sql_activity_record *a, bool keeps_start)
{
    sql_row_integer(r, "datid", sql_database_oid(a->database));
    sql_row_text(r, "datname", a->database);
    sql_row_integer(r, "pid", a->process_id);
    sql_row_integer(r, "usesysid", sql_role_oid(r->context->settings, a->user));
    sql_row_text(r, "usename", a->user);
    sql_row_text(r, "application_name", a->application);
    if (a->client.address[0] != 0) {
        sql_row_text(r, "client_addr", a->client.address);
        sql_row_integer(r, "client_port", a->client.port);
    }
    set_unless_zero(r, "backend_start", a->session_start);
    set_unless_zero(r, "xact_start",
                    keeps_start && a->state == 'I' ? a->commit_start : a->transaction_start);
    set_unless_zero(r, "backend_xid", (int64_t)a->transaction.id);
    set_unless_zero(r, "backend_xmin", (int64_t)a->transaction.xmin);
    set_unless_zero(r, "state_change", a->state_change);
    set_unless_zero(r, "commit_timestamp", a->commit_end);
    if (a->state != 'A') {
        sql_row_text(r, "wait_event_type", "Client");
        sql_row_text(r, "wait_event", "ClientRead");
    } else if (a->lock_wait != NULL) {
        sql_row_text(r, "wait_event_type", "Lock");
        sql_row_text(r, "wait_event", a->lock_wait);
    }
    set_unless_zero(r, "query_start", a->query_start);
    sql_row_text(r, "state", state_name(a->state));
    sql_row_text(r, "query", a->query);
    sql_row_text(r, "backend_type", "client backend");
    sql_row_add(r);
}

static void add_backends(struct sql_row *r, bool keeps_start)
{
    struct sql_list records = read_records(r->arena);
    for (uint32_t i = 0; i < records.count; i++) {
        add_backend(r, records.items[i], keeps_start);
    }
    add_wal_writer(r);
}

static void fill_activity(struct sql_row *r)
{
    add_backends(r, false);
}

/* Unlike pg_stat_activity, this view keeps xact_start for idle connections, because KingbaseES
 * measures commits as commit_timestamp - xact_start. PostgreSQL tools would mistake that for an
 * open transaction. */
static void fill_sys_activity(struct sql_row *r)
{
    add_backends(r, true);
}

/* --- other nodes --- */

struct peer_responses {
    const char *own_name; /* this node's name; NULL if the statement does not run on a node */
    struct cursor rest;
    enum sql_activity_action action;
};

static void release_buffer(void *buffer)
{
    buf_deinit(buffer);
    mem_free(buffer);
}

/* Sends the request to the other nodes. It applies only to the connections that the user may
 * see. */
static struct peer_responses ask_peers(struct sql_arena *a, struct sql_activity_request request)
{
    const struct sql_settings *s = a->context->settings;
    if (s->backend == NULL || s->backend->ask_peers == NULL || !sql_continue(a->context)) {
        return (struct peer_responses){0};
    }
    struct buf *out = mem_zalloc(sizeof *out);
    sql_defer(a->context, release_buffer, out);
    struct buf encoded = {0};
    struct err e;
    request.user = sql_is_admin(s) ? "" : s->user;
    sql_activity_request_put(&encoded, &request);
    enum err_code code = s->backend->ask_peers(s->backend->self, buf_bytes(&encoded), out, &e);
    buf_deinit(&encoded);
    if (code != ERR_OK) {
        sql_fail_with(a->context, &e);
        return (struct peer_responses){0};
    }
    struct peer_responses all = {.rest =
                                     cursor_of(bytes_of(sql_string(a, buf_bytes(out)), out->size))};
    buf_deinit(out);
    all.action = request.action;
    all.own_name = sql_string(a, cursor_blob(&all.rest));
    return all;
}

struct peer_response {
    const char *node;
    const char *failure; /* the error text, or "" on success */
    struct sql_list records;
};

static void *next_record(struct sql_arena *a, enum sql_activity_action action, struct cursor *in)
{
    if (action == SQL_ACTIVITY_WRITE_ACCOUNT) {
        struct write_entry *entry = sql_new(a, 1, sizeof *entry);
        return write_account_decode_next(in, entry) ? entry : NULL;
    }
    return action == SQL_ACTIVITY_STATEMENTS ? (void *)sql_activity_statement_next(in, a)
                                             : (void *)sql_activity_record_next(in, a);
}

static bool next_response(struct sql_arena *a, struct peer_responses *all,
                          struct peer_response *out)
{
    struct cursor *in = &all->rest;
    if (in->size == 0 || in->bad) {
        return false;
    }
    *out = (struct peer_response){.node = sql_string(a, cursor_blob(in))};
    out->failure = sql_string(a, cursor_blob(in));
    struct cursor records = cursor_of(cursor_blob(in));
    if (all->action == SQL_ACTIVITY_WRITE_ACCOUNT && out->failure[0] == 0 &&
        cursor_u8(&records) != SQL_ACTIVITY_WRITE_ACCOUNT) {
        out->failure = "its response is malformed";
        return true;
    }
    void *record;
    while ((record = next_record(a, all->action, &records)) != NULL) {
        sql_list_add(a, &out->records, record);
    }
    if (records.bad) {
        out->failure = "its response is malformed";
    }
    return true;
}

static void warn_of_failure(const struct sql_context *c, const struct peer_response *p,
                            const char *consequence)
{
    if (p->failure[0] != 0) {
        sql_session_notice(c->settings->session, "WARNING", SQLSTATE_WARNING,
                           "%s node %s, because %s", consequence, p->node, p->failure);
    }
}

static void add_node(struct sql_row *r, const char *node, struct sql_list records)
{
    for (uint32_t i = 0; i < records.count; i++) {
        sql_row_text(r, "node", node);
        add_backend(r, records.items[i], false);
    }
}

static void fill_cluster_activity(struct sql_row *r)
{
    struct peer_responses all =
        ask_peers(r->arena, (struct sql_activity_request){.action = SQL_ACTIVITY_LIST});
    add_node(r, all.own_name, read_records(r->arena));
    for (struct peer_response p; next_response(r->arena, &all, &p);) {
        warn_of_failure(r->context, &p, "the result lacks the connections of");
        add_node(r, p.node, p.records);
    }
}

static void add_statements(struct sql_row *r, const char *node, struct sql_list records)
{
    for (uint32_t i = 0; i < records.count; i++) {
        const struct sql_statement_record *s = records.items[i];
        if (sql_may_see_user(r->context->settings, s->user)) {
            sql_row_text(r, "node", node);
            sql_row_text(r, "usename", s->user);
            sql_row_text(r, "datname", s->database);
            sql_row_text(r, "query", s->text);
            sql_row_integer(r, "calls", (int64_t)s->calls);
            sql_row_value(r, "total_time", sql_real(s->total_ms));
            sql_row_value(r, "mean_time", sql_real(s->total_ms / (double)s->calls));
            sql_row_value(r, "max_time", sql_real(s->max_ms));
            sql_row_integer(r, "rows", (int64_t)s->rows);
            sql_row_add(r);
        }
    }
}

static void fill_cluster_statements(struct sql_row *r)
{
    const struct sql_activities *own = r->context->settings->activities;
    struct peer_responses all =
        ask_peers(r->arena, (struct sql_activity_request){.action = SQL_ACTIVITY_STATEMENTS});
    if (own != NULL) {
        add_statements(r, all.own_name,
                       sql_statement_stats_read(sql_activities_statements(own), r->arena));
    }
    for (struct peer_response p; next_response(r->arena, &all, &p);) {
        warn_of_failure(r->context, &p, "the result lacks the statements of");
        add_statements(r, p.node, p.records);
    }
}

static void add_account_entry(struct sql_row *r, const char *node, const struct write_entry *entry)
{
    if (!sql_account_may_see(r->context->settings->session, entry)) {
        return;
    }
    const struct write_reason_info *info = write_reason_info(entry->sum.reason);
    sql_row_text(r, "node", node);
    sql_row_text(r, "datname", entry->database[0] != 0 ? entry->database : NULL);
    sql_row_text(r, "relname", entry->sum.table[0] != 0 ? entry->sum.table : NULL);
    sql_row_text(r, "attname", entry->sum.column[0] != 0 ? entry->sum.column : NULL);
    sql_row_text(r, "outcome", write_outcome_name(info->outcome));
    sql_row_text(r, "reason", info->name);
    sql_row_integer(r, "total", (int64_t)entry->sum.count);
    sql_row_integer(r, "first_seen", sql_time_make(r->context, (sql_wide)entry->first_us * 1000));
    sql_row_integer(r, "last_seen", sql_time_make(r->context, (sql_wide)entry->last_us * 1000));
    sql_row_text(r, "cure", info->cure);
    sql_row_add(r);
}

static void fill_write_account(struct sql_row *r)
{
    const struct sql_backend *backend = r->context->settings->backend;
    if (backend == NULL || backend->account == NULL) {
        return;
    }
    struct peer_responses all =
        ask_peers(r->arena, (struct sql_activity_request){.action = SQL_ACTIVITY_WRITE_ACCOUNT});
    size_t count = 0;
    struct write_entry *own = write_account_list(backend->account, &count);
    sql_defer(r->context, mem_free, own);
    for (size_t i = 0; i < count; i++) {
        add_account_entry(r, all.own_name, &own[i]);
    }
    for (struct peer_response p; next_response(r->arena, &all, &p);) {
        warn_of_failure(r->context, &p, "the result lacks the write account of");
        for (uint32_t i = 0; i < p.records.count; i++) {
            add_account_entry(r, p.node, p.records.items[i]);
        }
    }
}

/* Cancels or terminates a connection on another node. Each node starts its process ids at a random
 * number, so the id alone identifies the connection. */
static bool signal_peers(struct sql_arena *a, int32_t process_id, bool terminate)
{
    struct peer_responses all =
        ask_peers(a, (struct sql_activity_request){.action = terminate ? SQL_ACTIVITY_TERMINATE
                                                                       : SQL_ACTIVITY_CANCEL,
                                                   .process_id = process_id});
    struct peer_response p;
    for (struct peer_responses in = all; next_response(a, &in, &p);) {
        if (p.records.count > 0) {
            return true;
        }
    }
    while (next_response(a, &all, &p)) {
        warn_of_failure(a->context, &p, "the connection may still run on");
    }
    return false;
}

/* --- the tables --- */

static void fill_ssl(struct sql_row *r)
{
    struct sql_list records = read_records(r->arena);
    for (uint32_t i = 0; i < records.count; i++) {
        const struct sql_activity_record *a = records.items[i];
        sql_row_integer(r, "pid", a->process_id);
        if (a->client.tls_version != NULL) {
            sql_row_integer(r, "ssl", 1);
            sql_row_text(r, "version", a->client.tls_version);
            sql_row_text(r, "cipher", a->client.tls_cipher);
            sql_row_integer(r, "bits", a->client.tls_bits);
        }
        sql_row_add(r);
    }
}

/* As in PostgreSQL, numbackends includes the connections that the user may not see. */
static void fill_databases(struct sql_row *r)
{
    struct sql_activities *all = r->context->settings->activities;
    struct sql_list records =
        all != NULL ? sql_activities_read(all, r->arena) : (struct sql_list){0};
    const char *name = NULL;
    for (size_t position = 0; (name = sql_database_next(r->context, &position)) != NULL;) {
        int64_t count = 0;
        for (uint32_t i = 0; i < records.count; i++) {
            const struct sql_activity_record *a = records.items[i];
            count += strcmp(a->database, name) == 0;
        }
        sql_row_integer(r, "datid", sql_database_oid(name));
        sql_row_text(r, "datname", name);
        sql_row_integer(r, "numbackends", count);
        sql_row_add(r);
    }
}

/* All recovery conflict counters are 0, because applying the log never conflicts with a query's
 * locks, buffers or tablespaces. Lost snapshots are not counted. */
static void fill_conflicts(struct sql_row *r)
{
    const char *name = NULL;
    for (size_t position = 0; (name = sql_database_next(r->context, &position)) != NULL;) {
        sql_row_integer(r, "datid", sql_database_oid(name));
        sql_row_text(r, "datname", name);
        sql_row_add(r);
    }
}

#define ACTIVITY_COLUMNS                                                                           \
    "datid:oid datname:name pid:int4 leader_pid:int4 usesysid:oid=10 usename:name "                \
    "application_name:text client_addr:text client_hostname:text client_port:int4 "                \
    "backend_start:timestamptz xact_start:timestamptz query_start:timestamptz "                    \
    "state_change:timestamptz wait_event_type:text wait_event:text state:text backend_xid:int8 "   \
    "backend_xmin:int8 query_id:int8 query:text backend_type:text commit_timestamp:timestamptz"

static const struct sql_virtual_table tables[] = {
    {"pg_stat_activity", 12222, 'v', ACTIVITY_COLUMNS, fill_activity},
    {"sys_stat_activity", 12402, 'v', ACTIVITY_COLUMNS, fill_sys_activity},
    {"pg_stat_cluster_activity", 12480, 'v', "node:text " ACTIVITY_COLUMNS, fill_cluster_activity},
    {"pg_stat_cluster_statements", 12487, 'v',
     "node:text usename:name datname:name query:text calls:int8 total_time:float8 "
     "mean_time:float8 max_time:float8 rows:int8",
     fill_cluster_statements},
    {"tidemark_write_account", 12493, 'v',
     "node:text datname:name relname:name attname:name outcome:text reason:text total:int8 "
     "first_seen:timestamptz last_seen:timestamptz cure:text",
     fill_write_account},
    {"pg_stat_ssl", 12249, 'v',
     "pid:int4 ssl:bool=f version:text cipher:text bits:int4 client_dn:text "
     "client_serial:numeric issuer_dn:text",
     fill_ssl},
    {"pg_stat_database", 12266, 'v',
     "datid:oid datname:name numbackends:int4 xact_commit:int8 xact_rollback:int8 blks_read:int8 "
     "blks_hit:int8 tup_returned:int8 tup_fetched:int8 tup_inserted:int8 tup_updated:int8 "
     "tup_deleted:int8 conflicts:int8 temp_files:int8 temp_bytes:int8 deadlocks:int8 "
     "checksum_failures:int8 checksum_last_failure:timestamptz blk_read_time:float8 "
     "blk_write_time:float8 session_time:float8 active_time:float8 "
     "idle_in_transaction_time:float8 sessions:int8 sessions_abandoned:int8 sessions_fatal:int8 "
     "sessions_killed:int8 stats_reset:timestamptz",
     fill_databases},
    {"pg_stat_database_conflicts", 12271, 'v',
     "datid:oid datname:name confl_tablespace:int8=0 confl_lock:int8=0 confl_snapshot:int8 "
     "confl_bufferpin:int8=0 confl_deadlock:int8=0",
     fill_conflicts},
};

const struct sql_virtual_set sql_activity_tables = {tables, SQL_COUNT(tables), false};

enum { CLIENT, SERVER };

static bool own_endpoint(struct sql_call *call)
{
    struct sql_list records = read_records(call->arena);
    for (uint32_t i = 0; i < records.count; i++) {
        const struct sql_activity_record *a = records.items[i];
        const struct sql_endpoint *end =
            call->function->variant == CLIENT ? &a->client : &a->server;
        if (a->process_id == call->context->settings->process_id && end->address[0] != 0) {
            call->result.integer = end->port;
            return call->result_type == SQL_INT4 || sql_return_text(call, bytes_str(end->address));
        }
    }
    return sql_return_null(call);
}

static bool start_time(struct sql_call *call)
{
    const struct sql_activities *all = call->context->settings->activities;
    call->result.integer = all != NULL ? sql_activities_start_time(all) : 0;
    call->result_null = all == NULL;
    return true;
}

static bool is_visible_here(struct sql_arena *a, int32_t process_id)
{
    struct sql_list records = read_records(a);
    for (uint32_t i = 0; i < records.count; i++) {
        const struct sql_activity_record *record = records.items[i];
        if (record->process_id == process_id) {
            return true;
        }
    }
    return false;
}

static bool signal_backend(struct sql_call *call)
{
    const struct sql_settings *s = call->context->settings;
    int32_t process_id = (int32_t)call->args[0].integer;
    bool terminate = call->function->variant != 0;
    bool may_be_here = sql_is_admin(s) || is_visible_here(call->arena, process_id);
    call->result.integer = (may_be_here && s->activities != NULL &&
                            sql_activities_signal(s->activities, process_id, terminate)) ||
                           signal_peers(call->arena, process_id, terminate);
    if (call->result.integer == 0 && !may_be_here) {
        return sql_need_admin(call->context, "interrupt the connections of other users");
    }
    return !sql_failed(call->context);
}

static const struct sql_function functions[] = {
    {"inet_client_addr", SQL_TEXT, {SQL_NONE}, own_endpoint, SQL_USES_SESSION, .variant = CLIENT},
    {"inet_client_port", SQL_INT4, {SQL_NONE}, own_endpoint, SQL_USES_SESSION, .variant = CLIENT},
    {"inet_server_addr", SQL_TEXT, {SQL_NONE}, own_endpoint, SQL_USES_SESSION, .variant = SERVER},
    {"inet_server_port", SQL_INT4, {SQL_NONE}, own_endpoint, SQL_USES_SESSION, .variant = SERVER},
    {"pg_postmaster_start_time",
     SQL_TIMESTAMPTZ,
     {SQL_NONE},
     start_time,
     .flags = SQL_USES_SESSION},
    {"pg_cancel_backend",
     SQL_BOOL,
     {SQL_INT4},
     signal_backend,
     SQL_VOLATILE | SQL_EFFECTS,
     .variant = false},
    {"pg_terminate_backend",
     SQL_BOOL,
     {SQL_INT4},
     signal_backend,
     SQL_VOLATILE | SQL_EFFECTS,
     .variant = true},
};

const struct sql_function_set sql_activity_functions = {functions, SQL_COUNT(functions)};
