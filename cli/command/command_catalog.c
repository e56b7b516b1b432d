/* SPDX-License-Identifier: Apache-2.0 */
/* The commands `tidemark db create|alter|drop|list` and `tidemark table
 * create|alter|drop|list|describe`. */
#include <inttypes.h>
#include <string.h>

#include "base/limits.h"
#include "base/text/duration.h"
#include "base/text/utc_text.h"
#include "cli/client/table_definition.h"
#include "cli/commands.h"
#include "csv/value_text.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/tidemark/v1/admin.pb-c.h"
#include "proto/wire.h"

/* Prints a retention, or null if rows never expire. */
static void put_retention(struct record_writer *w, uint64_t ms)
{
    char text[DURATION_TEXT_SIZE];
    if (ms == 0) {
        record_null(w);
    } else {
        record_str(w, duration_print(ms, text));
    }
}

/* Warns if an existing database or table has kept a shorter retention than --retention asked
 * for. */
static void warn_of_kept_retention(struct cli *cli, const char *kind, const char *name,
                                   uint64_t kept_ms)
{
    const char *wanted = flag_text(cli->flags, "retention");
    char kept[DURATION_TEXT_SIZE];
    uint64_t wanted_ms = 0;
    struct err e;
    if (wanted != NULL && table_read_retention(wanted, &wanted_ms, &e) == ERR_OK && kept_ms > 0 &&
        (wanted_ms == 0 || wanted_ms > kept_ms)) {
        (void)fprintf(
            cli->err,
            "tidemark: warning: %s '%s' keeps its shorter retention of %s. Change it with "
            "'tidemark %s alter --retention'\n",
            kind, name, duration_print(kept_ms, kept), kind);
    }
}

static bool may_have_kept_retention(const struct cli *cli, enum cli_exit exit)
{
    return exit == CLI_OK && flag_switch(cli->flags, "if-not-exists") &&
           flag_is_set(cli->flags, "retention");
}

/* --- databases --- */

/* The caller frees *out. */
static enum err_code list_databases(struct cli *cli, Tidemark__V1__ListDatabasesResponse **out,
                                    struct err *e)
{
    Tidemark__V1__ListDatabasesRequest request;
    tidemark__v1__list_databases_request__init(&request);
    ProtobufCMessage *message = NULL;
    enum err_code code = cli_ask(cli, "/tidemark.v1.Admin/ListDatabases", &request.base,
                                 &tidemark__v1__list_databases_response__descriptor, &message, e);
    *out = (Tidemark__V1__ListDatabasesResponse *)message;
    return code;
}

static void compare_database_retention(struct cli *cli, const char *name)
{
    Tidemark__V1__ListDatabasesResponse *all = NULL;
    struct err e = {0};
    if (list_databases(cli, &all, &e) != ERR_OK) {
        return; /* the command itself has succeeded */
    }
    for (size_t i = 0; i < all->n_databases && i < all->n_retention_ms; i++) {
        if (strcmp(all->databases[i], name) == 0) {
            warn_of_kept_retention(cli, "db", name, all->retention_ms[i]);
        }
    }
    tidemark__v1__list_databases_response__free_unpacked(all, NULL);
}

static enum cli_exit run_db_create(struct cli *cli)
{
    Tidemark__V1__CreateDatabaseRequest request;
    tidemark__v1__create_database_request__init(&request);
    request.database = (char *)(uintptr_t)cli_argument(cli, 0);
    request.if_not_exists = flag_switch(cli->flags, "if-not-exists");
    struct err e = {0};
    const char *retention = flag_text(cli->flags, "retention");
    if (retention != NULL && table_read_retention(retention, &request.retention_ms, &e) != ERR_OK) {
        return cli_usage(cli, "--retention: %s", e.text);
    }
    struct buf message = {0};
    cluster_pack(&request.base, &message);
    enum cli_exit exit =
        cli_change(cli, "/tidemark.v1.Admin/CreateDatabase", &message, ERR_EXISTS, "created");
    if (may_have_kept_retention(cli, exit)) {
        compare_database_retention(cli, request.database);
    }
    return exit;
}

static void warn_of_expiring_tables(struct cli *cli, char *database)
{
    Tidemark__V1__ListTablesRequest request;
    tidemark__v1__list_tables_request__init(&request);
    request.database = database;
    Tidemark__V1__ListTablesResponse *all = NULL;
    struct err e = {0};
    if (table_list(cli, &request, &all, &e) != ERR_OK) {
        cli_note(cli, "cannot check whether existing tables have a shorter retention: %s", e.text);
        return;
    }
    for (size_t i = 0; i < all->n_tables; i++) {
        const Tidemark__V1__TableDefinition *t = all->tables[i];
        if (table_has_time(t)) {
            warn_of_kept_retention(cli, "table", t->table, t->retention_ms);
        }
    }
    tidemark__v1__list_tables_response__free_unpacked(all, NULL);
}

static enum cli_exit run_db_alter(struct cli *cli)
{
    Tidemark__V1__AlterDatabaseRequest request;
    tidemark__v1__alter_database_request__init(&request);
    request.database = (char *)(uintptr_t)cli_argument(cli, 0);
    struct err e = {0};
    const char *retention = flag_text(cli->flags, "retention");
    if (retention == NULL) {
        return cli_usage(cli, "nothing to change: give --retention");
    }
    if (table_read_retention(retention, &request.retention_ms, &e) != ERR_OK) {
        return cli_usage(cli, "--retention: %s", e.text);
    }
    struct buf message = {0};
    cluster_pack(&request.base, &message);
    enum cli_exit exit =
        cli_change(cli, "/tidemark.v1.Admin/AlterDatabase", &message, ERR_OK, "altered");
    if (exit == CLI_OK) {
        cli_note(cli, "the retention applies to new tables; existing tables keep theirs");
        warn_of_expiring_tables(cli, request.database);
    }
    return exit;
}

static enum cli_exit run_db_drop(struct cli *cli)
{
    Tidemark__V1__DropDatabaseRequest request;
    tidemark__v1__drop_database_request__init(&request);
    request.database = (char *)(uintptr_t)cli_argument(cli, 0);
    request.cascade = flag_switch(cli->flags, "cascade");
    char question[200];
    (void)snprintf(question, sizeof question, "Drop database '%.80s'%s?", request.database,
                   request.cascade ? " with all its tables and rows" : "");
    if (!flag_switch(cli->flags, "yes") && !cli_confirm(cli, question)) {
        cli_note(cli, "nothing was dropped");
        return CLI_FAILED;
    }
    struct buf message = {0};
    cluster_pack(&request.base, &message);
    return cli_change(cli, "/tidemark.v1.Admin/DropDatabase", &message, ERR_NOT_FOUND, "dropped");
}

static enum cli_exit run_db_list(struct cli *cli)
{
    static const char *const columns[] = {"database", "retention"};
    bool with_retention = flag_switch(cli->flags, "retention");
    Tidemark__V1__ListDatabasesResponse *answer = NULL;
    struct err e = {0};
    if (list_databases(cli, &answer, &e) != ERR_OK) {
        return cli_fail(cli, &e);
    }
    struct record_writer *w = cli_list(cli, "databases", columns, with_retention ? 2 : 1);
    for (size_t i = 0; i < answer->n_databases; i++) {
        record_str(w, answer->databases[i]);
        if (with_retention) {
            put_retention(w, i < answer->n_retention_ms ? answer->retention_ms[i] : 0);
        }
    }
    record_close(w);
    tidemark__v1__list_databases_response__free_unpacked(answer, NULL);
    return cli_done(cli);
}

/* --- tables --- */

static enum err_code make_definition(struct cli *cli, const struct cli_table *name, struct buf *out,
                                     struct err *e)
{
    const struct flag_set *flags = cli->flags;
    wire_put_str(out, PB_TABLE_DEFINITION_DATABASE, name->database);
    wire_put_str(out, PB_TABLE_DEFINITION_TABLE, name->table);
    size_t mark = wire_begin(out, PB_TABLE_DEFINITION_COLUMNS);
    wire_put_str(out, PB_COLUMN_DEFINITION_NAME, flag_text(flags, "timestamp"));
    wire_put_uint(out, PB_COLUMN_DEFINITION_TYPE, VALUE_TIMESTAMP);
    wire_put_uint(out, PB_COLUMN_DEFINITION_NOT_NULL, 1);
    wire_end(out, mark);
    enum err_code code = ERR_OK;
    for (size_t i = 0; code == ERR_OK && i < flag_list_count(flags, "column"); i++) {
        code = table_put_column(out, flag_list_item(flags, "column", i), e);
    }
    if (code != ERR_OK) {
        return err_wrap(e, "--column");
    }
    for (size_t i = 0; code == ERR_OK && i < flag_list_count(flags, "tag"); i++) {
        code = table_put_tag(out, flag_list_item(flags, "tag", i), e);
    }
    if (code != ERR_OK) {
        return err_wrap(e, "--tag");
    }
    wire_put_uint(out, PB_TABLE_DEFINITION_PRECISION,
                  (uint64_t)(flag_text(flags, "precision")[0] - '0'));
    uint64_t retention_ms = 0;
    if (flag_is_set(flags, "retention")) {
        code = table_read_retention(flag_text(flags, "retention"), &retention_ms, e);
    }
    wire_put_uint(out, PB_TABLE_DEFINITION_RETENTION_MS, retention_ms);
    wire_put_uint(out, PB_TABLE_DEFINITION_JOINS_ROWS, flag_switch(flags, "join-rows") ? 1 : 0);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "--retention");
}

static enum cli_exit run_table_create(struct cli *cli)
{
    struct cli_table name;
    struct err e = {0};
    struct buf message = {0};
    enum err_code code = cli_table_of(cli, cli_argument(cli, 0), &name, &e);
    if (code == ERR_OK) {
        size_t mark = wire_begin(&message, PB_CREATE_TABLE_REQUEST_DEFINITION);
        code = make_definition(cli, &name, &message, &e);
        wire_end(&message, mark);
        wire_put_uint(&message, PB_CREATE_TABLE_REQUEST_IF_NOT_EXISTS,
                      flag_switch(cli->flags, "if-not-exists") ? 1 : 0);
        wire_put_uint(&message, PB_CREATE_TABLE_REQUEST_OWN_RETENTION,
                      flag_is_set(cli->flags, "retention") ? 1 : 0);
    }
    enum cli_exit exit = code != ERR_OK ? cli_usage(cli, "%s", e.text)
                                        : cli_change(cli, "/tidemark.v1.Admin/CreateTable",
                                                     &message, ERR_EXISTS, "created");
    buf_deinit(&message);
    struct table_lookup kept;
    if (may_have_kept_retention(cli, exit) &&
        table_lookup(cli, &name, false, &kept, &e) == ERR_OK) {
        warn_of_kept_retention(cli, "table", name.table, kept.table->retention_ms);
        table_lookup_deinit(&kept);
    }
    return exit;
}

/* Whether --retention is the table's first one, or shorter than its present one. */
static bool shortens_retention(struct cli *cli, const struct cli_table *name)
{
    const char *wanted = flag_text(cli->flags, "retention");
    uint64_t wanted_ms = 0;
    struct table_lookup before;
    struct err e = {0};
    if (wanted == NULL || table_read_retention(wanted, &wanted_ms, &e) != ERR_OK ||
        wanted_ms == 0 || table_lookup(cli, name, false, &before, &e) != ERR_OK) {
        return false; /* the change itself reports any error */
    }
    bool shortens = before.table->retention_ms == 0 || wanted_ms < before.table->retention_ms;
    table_lookup_deinit(&before);
    return shortens;
}

static enum cli_exit run_table_alter(struct cli *cli)
{
    struct cli_table name;
    struct err e = {0};
    struct buf message = {0};
    enum err_code echo = ERR_OK;
    enum err_code code = cli_table_of(cli, cli_argument(cli, 0), &name, &e);
    if (code == ERR_OK) {
        wire_put_str(&message, PB_ALTER_TABLE_REQUEST_DATABASE, name.database);
        wire_put_str(&message, PB_ALTER_TABLE_REQUEST_TABLE, name.table);
        wire_put_uint(&message, PB_ALTER_TABLE_REQUEST_VERSION,
                      flag_is_set(cli->flags, "version") ? flag_uint(cli->flags, "version") : 0);
        code = table_put_change(&message, cli->flags, &echo, &e);
    }
    bool shortens = code == ERR_OK && shortens_retention(cli, &name);
    enum cli_exit exit = code != ERR_OK ? cli_usage(cli, "%s", e.text)
                                        : cli_change(cli, "/tidemark.v1.Admin/AlterTable", &message,
                                                     echo, "altered");
    if (exit == CLI_OK && shortens) {
        (void)fprintf(cli->err,
                      "tidemark: warning: rows of '%s.%s' older than %s will expire. A longer "
                      "retention does not bring them back\n",
                      name.database, name.table, flag_text(cli->flags, "retention"));
    }
    buf_deinit(&message);
    return exit;
}

static enum cli_exit run_table_drop(struct cli *cli)
{
    struct cli_table name;
    struct err e = {0};
    if (cli_table_of(cli, cli_argument(cli, 0), &name, &e) != ERR_OK) {
        return cli_usage(cli, "%s", e.text);
    }
    char question[CLI_TABLE_NAME_SIZE + 64];
    (void)snprintf(question, sizeof question, "Drop table '%s.%s' with all its rows?",
                   name.database, name.table);
    if (!flag_switch(cli->flags, "yes") && !cli_confirm(cli, question)) {
        cli_note(cli, "nothing was dropped");
        return CLI_FAILED;
    }
    Tidemark__V1__DropTableRequest request;
    tidemark__v1__drop_table_request__init(&request);
    request.database = (char *)(uintptr_t)name.database;
    request.table = (char *)(uintptr_t)name.table;
    struct buf message = {0};
    cluster_pack(&request.base, &message);
    return cli_change(cli, "/tidemark.v1.Admin/DropTable", &message, ERR_NOT_FOUND, "dropped");
}

static void put_storage(struct record_writer *w, const Tidemark__V1__TableStorage *s)
{
    if (s == NULL) {
        record_null(w);
        record_null(w);
        record_null(w);
    } else {
        record_uint(w, s->parts);
        record_uint(w, s->rows);
        record_uint(w, s->bytes);
    }
}

/* Whether to print the table kind. CSV omits that column if all tables are replacing tables,
 * because scripts may rely on the number of fields. */
static bool shows_kinds(const struct cli *cli, const Tidemark__V1__ListTablesResponse *answer)
{
    bool shows = cli->format != FORMAT_CSV;
    for (size_t i = 0; i < answer->n_tables; i++) {
        shows |= !table_replaces_rows(answer->tables[i]);
    }
    return shows;
}

static unsigned precision_of(const Tidemark__V1__TableDefinition *t)
{
    return t->precision == 0 ? 3 : t->precision;
}

static void note_retention_start(struct cli *cli, const Tidemark__V1__TableDefinition *t)
{
    char time[UTC_TEXT_SIZE];
    if (cli->format == FORMAT_TABLE && t->retention_start_ms > 0) {
        (void)utc_text_print((int64_t)t->retention_start_ms, 3, time);
        cli_note(cli, "the retention of %s.%s applies from %s on", t->database, t->table, time);
    }
}

static enum cli_exit run_table_list(struct cli *cli)
{
    static const char *const columns[] = {
        "database",  "table", "columns", "tags",  "precision",
        "retention", "parts", "rows",    "bytes", "kind",
    };
    Tidemark__V1__ListTablesRequest request;
    tidemark__v1__list_tables_request__init(&request);
    const char *database = cli_argument(cli, 0);
    if (database == NULL) {
        database = flag_text(cli->flags, "database");
    }
    if (database != NULL) {
        request.database = (char *)(uintptr_t)database;
    }
    Tidemark__V1__ListTablesResponse *answer = NULL;
    struct err e = {0};
    if (table_list(cli, &request, &answer, &e) != ERR_OK) {
        return cli_fail(cli, &e);
    }
    bool with_kinds = shows_kinds(cli, answer);
    struct record_writer *w = cli_list(cli, "tables", columns, with_kinds ? 10 : 9);
    for (size_t i = 0; i < answer->n_tables; i++) {
        const Tidemark__V1__TableDefinition *t = answer->tables[i];
        record_str(w, t->database);
        record_str(w, t->table);
        record_uint(w, table_has_columns(t) ? t->n_columns : 0);
        record_uint(w, t->n_tags);
        if (table_has_time(t)) {
            record_uint(w, precision_of(t));
        } else {
            record_null(w);
        }
        put_retention(w, t->retention_ms);
        put_storage(w, i < answer->n_storage ? answer->storage[i] : NULL);
        if (with_kinds) {
            record_str(w, table_kind_name(t));
        }
    }
    record_close(w);
    for (size_t i = 0; i < answer->n_tables; i++) {
        note_retention_start(cli, answer->tables[i]);
    }
    tidemark__v1__list_tables_response__free_unpacked(answer, NULL);
    return cli_done(cli);
}

/* Prints a type: "double", "string(100)", "varchar(100)", or a type that only SQL can read. */
static void put_type(struct record_writer *w, enum value_type type, uint32_t size_max,
                     uint32_t characters_max, const char *sql_type)
{
    char text[40];
    if (sql_type[0] != 0) {
        record_str(w, sql_type);
    } else if (characters_max > 0) {
        (void)snprintf(text, sizeof text, "varchar(%" PRIu32 ")", characters_max);
        record_str(w, text);
    } else if (value_is_long(type) && size_max > 0 && size_max < LIMIT_STRING_SIZE_MAX) {
        (void)snprintf(text, sizeof text, "%s(%" PRIu32 ")", value_type_name(type), size_max);
        record_str(w, text);
    } else {
        record_str(w, value_type_name(type));
    }
}

static void put_definition(struct record_writer *w, const Tidemark__V1__TableDefinition *t)
{
    for (size_t i = 0; i < t->n_columns; i++) {
        record_str(w, t->columns[i]->name);
        record_str(w, i == 0 && table_has_time(t) ? "timestamp" : "column");
        put_type(w, value_type_of(t->columns[i]->type), t->columns[i]->size_max,
                 t->columns[i]->characters_max, t->columns[i]->sql_type);
        record_bool(w, t->columns[i]->not_null != 0);
    }
    for (size_t i = 0; i < t->n_tags; i++) {
        record_str(w, t->tags[i]->name);
        record_str(w, t->tags[i]->primary ? "primary tag" : "tag");
        put_type(w, value_type_of(t->tags[i]->type), t->tags[i]->size_max,
                 t->tags[i]->characters_max, t->tags[i]->sql_type);
        record_bool(w, t->tags[i]->not_null != 0);
    }
}

static enum cli_exit run_table_describe(struct cli *cli)
{
    static const char *const columns[] = {"name", "kind", "type", "not_null"};
    struct cli_table name;
    struct table_lookup lookup;
    struct err e = {0};
    if (cli_table_of(cli, cli_argument(cli, 0), &name, &e) != ERR_OK) {
        return cli_usage(cli, "%s", e.text);
    }
    if (table_lookup(cli, &name, false, &lookup, &e) != ERR_OK) {
        return cli_fail(cli, &e);
    }
    unsigned precision = table_has_time(lookup.table) ? precision_of(lookup.table) : 0;
    struct record_writer *w = cli_list(cli, "definition", columns, 4);
    struct json_writer *json = record_json(w);
    if (json != NULL) {
        char id[17];
        (void)snprintf(id, sizeof id, "%016" PRIx64, lookup.table->id);
        json_put_str(json, "database", name.database);
        json_put_str(json, "table", name.table);
        json_put_str(json, "id", id);
        json_put_uint(json, "precision", precision);
        json_put_uint(json, "version", lookup.table->version);
        json_put_uint(json, "retention_ms", lookup.table->retention_ms);
        if (lookup.table->retention_start_ms > 0) {
            json_put_uint(json, "retention_start_ms", lookup.table->retention_start_ms);
        }
        if (lookup.table->time_unit_ns > 0) {
            json_put_uint(json, "time_unit_ns", lookup.table->time_unit_ns);
        }
        json_put_bool(json, "joins_rows", lookup.table->joins_rows);
        json_put_str(json, "kind", table_kind_name(lookup.table));
        json_put_bool(json, "needs_sql", lookup.table->needs_sql);
    }
    put_definition(w, lookup.table);
    record_close(w);
    if (cli->format == FORMAT_TABLE && lookup.table->needs_sql) {
        cli_note(cli,
                 "only SQL can alter this %s, and SHOW CREATE TABLE gives its whole definition",
                 table_kind_name(lookup.table));
    }
    if (cli->format == FORMAT_TABLE && table_has_time(lookup.table)) {
        char retention[DURATION_TEXT_SIZE] = "ever";
        if (lookup.table->retention_ms != 0) {
            (void)duration_print(lookup.table->retention_ms, retention);
        }
        cli_note(cli,
                 "schema version %" PRIu32
                 ", timestamps have %u fractional digits, rows are kept for %s",
                 lookup.table->version, precision, retention);
    }
    note_retention_start(cli, lookup.table);
    table_lookup_deinit(&lookup);
    return cli_done(cli);
}

static const struct flag_definition db_alter_flags[] = {
    {.name = "retention",
     .type = FLAG_TEXT,
     .value_name = "DURATION",
     .help =
         "default retention of new tables, or 0 for none; existing tables keep their retention"},
};

static const struct flag_definition db_list_flags[] = {
    {.name = "retention", .type = FLAG_SWITCH, .help = "also show the default retention"},
};

static const struct flag_definition db_create_flags[] = {
    {.name = "retention",
     .type = FLAG_TEXT,
     .value_name = "DURATION",
     .help = "default retention of its tables, such as 30d; without it, rows are kept forever"},
    {.name = "if-not-exists", .type = FLAG_SWITCH, .help = "succeed if it already exists"},
};

static const struct flag_definition db_drop_flags[] = {
    {.name = "cascade", .type = FLAG_SWITCH, .help = "also drop its tables and all their rows"},
    {.name = "yes", .type = FLAG_SWITCH, .help = "do not ask for confirmation on a terminal"},
};

static const struct flag_definition table_create_flags[] = {
    {.name = "column",
     .type = FLAG_LIST,
     .value_name = "NAME:TYPE[:not_null]",
     .help = "a column; the types are int16, int32, int64, uint64, float32, double, bool, string, "
             "varbytes and timestamp; string(100) holds at most 100 bytes"},
    {.name = "tag",
     .type = FLAG_LIST,
     .value_name = "NAME:TYPE[:primary][:nullable]",
     .help = "a tag, with the same types as columns; the primary tags identify a series and need a "
             "value unless they are nullable"},
    {.name = "timestamp",
     .type = FLAG_TEXT,
     .value_name = "NAME",
     .default_value = "ts",
     .help = "name of the time column"},
    {.name = "precision",
     .type = FLAG_CHOICE,
     .choices = "3|6|9",
     .default_value = "3",
     .help = "fractional digits of timestamps: 3 for milliseconds, 6 for microseconds, 9 for "
             "nanoseconds"},
    {.name = "retention",
     .type = FLAG_TEXT,
     .value_name = "DURATION",
     .help = "age at which rows expire, such as 30d, or 0 to keep them forever; the default is the "
             "database's retention"},
    {.name = "join-rows",
     .type = FLAG_SWITCH,
     .help = "allow partial rows: a later row with the same series and time replaces only the "
             "values that it has, even with ts.dedup.rule=override"},
    {.name = "if-not-exists", .type = FLAG_SWITCH, .help = "succeed if it already exists"},
};

static const struct flag_definition table_alter_flags[] = {
    {.name = "add-column",
     .type = FLAG_TEXT,
     .value_name = "NAME:TYPE",
     .help = "add a column, which is null in existing rows"},
    {.name = "add-tag",
     .type = FLAG_TEXT,
     .value_name = "NAME:TYPE[:primary]",
     .help = "add a tag, which is null in existing series"},
    {.name = "drop",
     .type = FLAG_TEXT,
     .value_name = "NAME",
     .help = "drop a column or a non-primary tag, with its values"},
    {.name = "rename",
     .type = FLAG_TEXT,
     .value_name = "NAME=NEW_NAME",
     .help = "rename a column or tag"},
    {.name = "widen",
     .type = FLAG_TEXT,
     .value_name = "NAME:TYPE",
     .help = "widen a type: int16 to int32 or int64, int32 to int64, float32 to double (columns "
             "only), or a string to a larger size such as string(200)"},
    {.name = "version",
     .type = FLAG_UINT,
     .value_name = "N",
     .min = 1,
     .max = UINT32_MAX,
     .help = "apply the change only if the table has this schema version, as shown by 'table "
             "describe'"},
    {.name = "retention",
     .type = FLAG_TEXT,
     .value_name = "DURATION",
     .help = "age at which rows expire, or 0 to keep them forever; expired rows do not come back"},
};

static const struct flag_definition table_drop_flags[] = {
    {.name = "yes", .type = FLAG_SWITCH, .help = "do not ask for confirmation on a terminal"},
};

#define ONE_ARGUMENT .arguments_min = 1, .arguments_max = 1

static const struct cli_command db_commands[] = {
    {.path = "db create",
     .arguments = "NAME",
     ONE_ARGUMENT,
     .summary = "create a database",
     .flags = db_create_flags,
     .flag_count = 2,
     .run = run_db_create},
    {.path = "db alter",
     .arguments = "NAME",
     ONE_ARGUMENT,
     .summary = "change the default retention of a database",
     .flags = db_alter_flags,
     .flag_count = 1,
     .run = run_db_alter},
    {.path = "db drop",
     .arguments = "NAME",
     ONE_ARGUMENT,
     .summary = "drop a database",
     .flags = db_drop_flags,
     .flag_count = 2,
     .run = run_db_drop},
    {.path = "db list",
     .arguments = "",
     .summary = "list the databases",
     .flags = db_list_flags,
     .flag_count = 1,
     .run = run_db_list},
};

static const struct cli_command table_commands[] = {
    {.path = "table create",
     .arguments = "DB.TABLE",
     ONE_ARGUMENT,
     .summary = "create a table",
     .details = "  Example:\n    tidemark table create metrics.cpu --column usage:double "
                "--tag host:string:primary",
     .flags = table_create_flags,
     .flag_count = sizeof table_create_flags / sizeof table_create_flags[0],
     .run = run_table_create},
    {.path = "table alter",
     .arguments = "DB.TABLE",
     ONE_ARGUMENT,
     .summary = "change a column, a tag or the retention of a table",
     .details = "  Examples:\n    tidemark table alter metrics.cpu --add-column idle:float32\n"
                "    tidemark table alter metrics.cpu --widen count:int64\n",
     .flags = table_alter_flags,
     .flag_count = sizeof table_alter_flags / sizeof table_alter_flags[0],
     .run = run_table_alter},
    {.path = "table drop",
     .arguments = "DB.TABLE",
     ONE_ARGUMENT,
     .summary = "drop a table and its rows",
     .flags = table_drop_flags,
     .flag_count = 1,
     .run = run_table_drop},
    {.path = "table list",
     .arguments = "[DB]",
     .arguments_max = 1,
     .summary = "list the tables",
     .run = run_table_list},
    {.path = "table describe",
     .arguments = "DB.TABLE",
     ONE_ARGUMENT,
     .summary = "show the columns and tags of a table",
     .run = run_table_describe},
};

const struct cli_commands commands_of_databases = CLI_COMMANDS(db_commands);

const struct cli_commands commands_of_tables = CLI_COMMANDS(table_commands);
