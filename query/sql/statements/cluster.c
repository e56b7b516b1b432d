/* SPDX-License-Identifier: Apache-2.0 */
/* The statements on the cluster: its settings, SHOW NODES and CHECKPOINT. */
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"
#include "sql/access/sql_rights.h"
#include "sql/session/sql_statement_kind.h"
#include "sql/session/sql_transaction.h"
#include "tsdb/settings/parameter.h"

struct cluster_setting {
    struct parameter parameter;
    const char *value; /* NULL: the default */
};

static void *parse_name(struct sql_parser *p)
{
    struct cluster_setting *s = sql_new(p->arena, 1, sizeof *s);
    uint32_t position = p->token.position;
    const char *name = sql_parse_setting_name(p);
    size_t index = 0;
    struct err e;
    if (!parameter_find(name, &s->parameter) &&
        settings_find(bytes_str(name), &index, &e) != ERR_OK) {
        sql_fail_at(p->arena->context, position, SQLSTATE_UNDEFINED_OBJECT, "%s", e.text);
        sql_hint(p->arena->context, "SHOW CLUSTER SETTINGS lists all settings.");
    }
    return s;
}

static void *parse_set(struct sql_parser *p)
{
    struct cluster_setting *s = parse_name(p);
    if (!sql_accept(p, "to")) {
        sql_expect(p, "=");
    }
    s->value = sql_parse_setting_value(p, false);
    return s;
}

void sql_execution_set_cluster_setting(struct sql_execution *x, const char *name, const char *value)
{
    struct buf note = {0};
    struct err e;
    enum err_code code = x->backend->set_setting(x->backend->self, name, value, &note, &e);
    if (code != ERR_OK) {
        e.code = code == ERR_RANGE ? ERR_INVALID : code;
        if (code == ERR_NOT_FOUND) {
            e.code = ERR_STATE; /* the cluster version is too low */
        }
        sql_fail_with(x->context, &e);
    } else if (note.size > 0) {
        bool warns = settings_key_of(bytes_str(name)) == SETTING_KEY_TIER_COLD_AFTER;
        sql_session_notice(x->session, warns ? "WARNING" : "NOTICE",
                           warns ? SQLSTATE_WARNING : SQLSTATE_SUCCESSFUL_COMPLETION, "%.*s",
                           (int)note.size, (const char *)note.data);
    }
    if (code == ERR_OK && sql_transaction_status(x->transaction) != 'I') {
        sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "a cluster setting changes at once, and ROLLBACK does not undo it");
    }
    buf_deinit(&note);
}

static void run_set(struct sql_execution *x)
{
    const struct cluster_setting *s = x->tree;
    char room[PARAMETER_NUMBER_SIZE];
    const char *value =
        s->value != NULL ? parameter_translate(&s->parameter, s->value, true, room) : NULL;
    sql_execution_set_cluster_setting(x, s->parameter.setting->name, value);
    char warning[PARAMETER_WARNING_SIZE] = "";
    if (s->value != NULL && !sql_failed(x->context)) {
        parameter_warn_of_unit(&s->parameter, s->value, warning);
    }
    if (warning[0] != 0) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING, "%s", warning);
    }
}

static void bind_show_one(struct sql_binding *b)
{
    const struct cluster_setting *s = b->tree;
    struct sql_column *column = sql_take(b->arena, sizeof *column);
    *column = (struct sql_column){s->parameter.name, SQL_TEXT, -1};
    b->columns = column;
    b->column_count = 1;
}

static void bind_show_all(struct sql_binding *b)
{
    static const struct sql_column columns[] = {
        {"variable", SQL_TEXT, -1},      {"value", SQL_TEXT, -1}, {"setting_type", SQL_TEXT, -1},
        {"default_value", SQL_TEXT, -1}, {"range", SQL_TEXT, -1}, {"description", SQL_TEXT, -1}};
    b->columns = columns;
    b->column_count = SQL_COUNT(columns);
}

static void run_show(struct sql_execution *x)
{
    const struct cluster_setting *one = x->tree;
    if (sql_execution_newest_catalog(x, true) == NULL) {
        return;
    }
    struct settings *values = x->backend->settings(x->backend->self);
    for (size_t i = 0; i < settings_count(); i++) {
        const struct setting *s = settings_at(i);
        char range[SETTING_RANGE_SIZE];
        settings_range(s, range);
        const char *row[] = {s->name,
                             sql_visible_setting(x->context->settings, s, settings_text(values, i)),
                             settings_type_name(s->type),
                             s->initial,
                             range,
                             s->description};
        if (one == NULL || one->parameter.index == i) {
            sql_execution_add_texts(x, one == NULL ? row : row + 1);
        }
    }
    settings_unref(values);
}

static void run_checkpoint(struct sql_execution *x)
{
    struct err e;
    if (x->backend->checkpoint(x->backend->self, &e) != ERR_OK) {
        sql_fail_with(x->context, &e);
    }
}

/* --- SHOW NODES --- */

enum node_column {
    NAME,
    ROLE,
    KIND,
    HEALTHY,
    TERM,
    APPLIED_INDEX,
    CLIENT_ADDRESS,
    PEER_ADDRESS,
    VERSION,
    MESSAGE,
    NODE_COLUMN_COUNT
};

static const struct sql_column node_columns[NODE_COLUMN_COUNT] = {
    {"name", SQL_TEXT, -1},           {"role", SQL_TEXT, -1},
    {"kind", SQL_TEXT, -1},           {"healthy", SQL_BOOL, -1},
    {"term", SQL_INT8, -1},           {"applied_index", SQL_INT8, -1},
    {"client_address", SQL_TEXT, -1}, {"peer_address", SQL_TEXT, -1},
    {"version", SQL_TEXT, -1},        {"message", SQL_TEXT, -1}};

/* The protobuf field number of each column, in Member and in NodeStatusResponse. */
static const uint32_t member_fields[NODE_COLUMN_COUNT] = {[NAME] = PB_MEMBER_NAME,
                                                          [KIND] = PB_MEMBER_KIND,
                                                          [CLIENT_ADDRESS] =
                                                              PB_MEMBER_CLIENT_ADDRESS,
                                                          [PEER_ADDRESS] = PB_MEMBER_PEER_ADDRESS};
static const uint32_t status_fields[NODE_COLUMN_COUNT] = {
    [ROLE] = PB_NODE_STATUS_RESPONSE_ROLE,
    [HEALTHY] = PB_NODE_STATUS_RESPONSE_HEALTHY,
    [TERM] = PB_NODE_STATUS_RESPONSE_TERM,
    [APPLIED_INDEX] = PB_NODE_STATUS_RESPONSE_APPLIED_INDEX,
    [VERSION] = PB_NODE_STATUS_RESPONSE_VERSION,
    [MESSAGE] = PB_NODE_STATUS_RESPONSE_MESSAGE};

static void bind_nodes(struct sql_binding *b)
{
    b->columns = node_columns;
    b->column_count = NODE_COLUMN_COUNT;
}

static struct bytes role_name(uint64_t role)
{
    /* Indexed by tidemark.v1.Role. */
    static const char *const names[] = {"unknown",     "follower", "candidate", "leader",
                                        "standalone",  "forming",  "repairing", "spare",
                                        "unreachable", "fenced"};
    return bytes_str(names[role < SQL_COUNT(names) ? role : 0]);
}

static void read_node(struct sql_arena *a, struct bytes message, const uint32_t *fields,
                      struct sql_datum *row)
{
    struct cursor in = cursor_of(message);
    struct wire_field f;
    while (wire_next(&in, &f)) {
        if (fields == status_fields && f.number == PB_NODE_STATUS_RESPONSE_SELF) {
            read_node(a, wire_bytes(&in, &f), member_fields, row);
        }
        /* "read replica" goes into the message column, because programs rely on the number of
         * columns. */
        if (fields == member_fields && f.number == PB_MEMBER_READ_REPLICA && row[MESSAGE].null) {
            row[MESSAGE] = (struct sql_datum){.value = sql_text_ref(a, bytes_str("read replica"))};
        }
        for (size_t i = 0; i < NODE_COLUMN_COUNT; i++) {
            if (fields[i] == f.number && node_columns[i].type != SQL_TEXT) {
                row[i] = (struct sql_datum){.value = sql_integer((int64_t)wire_uint(&in, &f))};
            } else if (fields[i] == f.number) {
                struct bytes text = i == ROLE ? role_name(wire_uint(&in, &f)) : wire_bytes(&in, &f);
                row[i] = (struct sql_datum){.value = sql_text_ref(a, text)};
            }
        }
    }
}

static void run_nodes(struct sql_execution *x)
{
    struct buf answer = {0};
    struct err e;
    if (x->backend->cluster_status(x->backend->self, &answer, &e) != ERR_OK) {
        sql_fail_with(x->context, &e);
    }
    struct cursor in = cursor_of(buf_bytes(&answer));
    struct wire_field f;
    while (!sql_failed(x->context) && wire_next(&in, &f)) {
        struct sql_datum row[NODE_COLUMN_COUNT];
        for (size_t i = 0; i < NODE_COLUMN_COUNT; i++) {
            row[i] = (struct sql_datum){.null = i != HEALTHY};
        }
        if (f.number == PB_CLUSTER_STATUS_RESPONSE_NODES) {
            read_node(x->arena, wire_bytes(&in, &f), status_fields, row);
            sql_execution_add_row(x, row);
        }
    }
    buf_deinit(&answer);
}

static const struct sql_statement_kind kinds[] = {
    {"set cluster setting", "SET CLUSTER SETTING", SQL_STATEMENT_WRITES, parse_set, NULL, run_set},
    {"reset cluster setting", "SET CLUSTER SETTING", SQL_STATEMENT_WRITES, parse_name, NULL,
     run_set},
    {"show cluster setting", "SHOW", 0, parse_name, bind_show_one, run_show},
    {"show cluster settings", "SHOW", 0, NULL, bind_show_all, run_show},
    {"show all cluster settings", "SHOW", 0, NULL, bind_show_all, run_show},
    {"show nodes", "SHOW", 0, NULL, bind_nodes, run_nodes},
    {"checkpoint", "CHECKPOINT", 0, NULL, NULL, run_checkpoint},
};
const struct sql_statement_set sql_cluster_statements = {kinds, SQL_COUNT(kinds)};
