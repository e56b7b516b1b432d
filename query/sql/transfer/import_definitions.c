/* SPDX-License-Identifier: Apache-2.0 */
/* Reads meta.sql, and has its statements run before and after the rows. */
#include "base/text/ascii.h"
#include "base/utf8.h"
#include "csv/value_text.h"
#include "sql/access/sql_rights.h"
#include "sql/catalog/sql_bucket_tables.h"
#include "sql/catalog/sql_temporary_names.h"
#include "sql/statements/definitions.h"
#include "sql/transfer/import_state.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/history.h"
#include "tsdb/catalog/table_role.h"

struct meta {
    struct importer *importer;
    struct sql_arena *arena;
    struct bytes text;
    const struct import_statement *create_database; /* NULL: the file has none */
    const char *database; /* the database named in meta.sql; may be NULL */
    struct sql_list create_tables;
};

/* Returns meta.sql as a string, without the byte order mark that an editor may have added. */
static struct bytes decode(struct sql_arena *a, struct bytes file)
{
    if (utf8_suspect_wide(file) != NULL || !utf8_is_valid(file)) {
        sql_fail(a->context, SQLSTATE_CHARACTER_NOT_IN_REPERTOIRE,
                 "%s is not UTF-8, but probably in UTF-16 or a code page", EXPORT_META_NAME);
        sql_hint(a->context, "Save it as UTF-8. The option charset applies only to the data.");
        file.size = 0;
    }
    (void)utf8_take_mark(&file);
    return bytes_of(sql_string(a, file), file.size);
}

/* Replaces the error position by a line number of meta.sql, because the client would apply a
 * position to the IMPORT statement's text. */
static void locate_error(struct sql_execution *x, struct bytes text)
{
    struct sql_error *error = &x->context->error;
    size_t line = 1;
    for (size_t i = 0; i + 1 < error->position && i < text.size; i++) {
        line += text.data[i] == '\n' ? 1 : 0;
    }
    struct buf where = {0};
    buf_printf(&where, error->position > 0 ? "%s, line %zu" : "%s", EXPORT_META_NAME, line);
    x->where = sql_string(x->arena, buf_bytes(&where));
    buf_deinit(&where);
    error->position = 0;
}

/* --- statements --- */

static void parse_statements(struct meta *m)
{
    struct importer *im = m->importer;
    im->definitions = m->text;
    import_parse_statements(im);
    for (uint32_t i = 0; i < im->statements.count; i++) {
        const struct import_statement *s = im->statements.items[i];
        if (s->role == IMPORT_CREATES_TABLE) {
            sql_list_add(m->arena, &m->create_tables, (void *)(uintptr_t)s->parsed->tree);
        } else if (s->role == IMPORT_CREATES_DATABASE && m->create_database != NULL) {
            sql_fail_at(m->arena->context, s->position, SQLSTATE_SYNTAX_ERROR,
                        "an import runs only one CREATE DATABASE");
        } else if (s->role == IMPORT_CREATES_DATABASE) {
            m->create_database = s;
            m->database = sql_create_database_name(s->parsed->tree);
        }
    }
}

/* --- comments --- */

/* Starts a parser on the rest of the next line with that prefix, and moves *at past the line. */
static bool next_comment(const struct meta *m, const char *prefix, const char **at,
                         struct sql_parser *p)
{
    while (**at != 0 && !sql_failed(m->arena->context)) {
        const char *line = *at;
        size_t size = strcspn(line, "\r\n");
        *at += size + strspn(line + size, "\r\n");
        if (strncmp(line, prefix, strlen(prefix)) == 0) {
            sql_parser_init(p, m->arena, bytes_of(line + strlen(prefix), size - strlen(prefix)));
            return true;
        }
    }
    return false;
}

static void read_settings(struct meta *m)
{
    struct importer *im = m->importer;
    struct transfer_options stated = {0};
    struct sql_parser p;
    const char *at = (const char *)m->text.data;
    im->is_own_export = next_comment(m, TRANSFER_OPTIONS_LINE, &at, &p);
    if (im->is_own_export && p.token.kind != SQL_TOKEN_END) {
        transfer_parse_options(&p, TRANSFER_IMPORT, &stated);
    }
    for (size_t i = 0; i <= TRANSFER_CHARSET; i++) {
        const char **value = &im->options.values[i];
        if (*value == NULL) {
            *value = stated.values[i];
        }
    }
    at = (const char *)m->text.data;
    if (next_comment(m, TRANSFER_DATABASE_LINE, &at, &p)) {
        m->database = sql_parse_label(&p);
    }
    m->arena->context->error.position = 0;
}

/* Reads the exported row counts from the comments of meta.sql. They are in table order, but the
 * user may have removed counts or tables. */
static void read_counts(const struct meta *m)
{
    const struct sql_list *tables = &m->importer->tables;
    struct sql_parser p;
    uint32_t next = 0;
    for (const char *at = (const char *)m->text.data;
         next_comment(m, TRANSFER_ROWS_LINE, &at, &p);) {
        struct bytes count = bytes_str(sql_advance(&p).text);
        const char *name = sql_advance(&p).text;
        for (uint32_t i = next; i < tables->count; i++) {
            struct import_table *table = tables->items[i];
            if (m->importer->scope != IMPORT_DATABASE || strcmp(table->name.name, name) == 0) {
                table->has_count = value_text_uint64(count, &table->rows_exported);
                next = i + 1;
                break;
            }
        }
    }
}

/* --- tables --- */

static bool settle_scope(struct meta *m)
{
    struct importer *im = m->importer;
    struct sql_context *c = m->arena->context;
    bool has_tables = m->create_tables.count > 0;
    if (m->create_database == NULL && !has_tables &&
        !transfer_has(&im->options, TRANSFER_DATA_ONLY)) {
        sql_fail(c, SQLSTATE_UNDEFINED_FILE,
                 "the export has no DDL: " EXPORT_META_NAME " is missing or empty");
        sql_hint(c, "Name an existing table with IMPORT INTO or --table. To fill the existing "
                    "tables of a database, use data_only or --data-only.");
        return false;
    }
    if (im->scope == IMPORT_UNKNOWN) {
        bool single = m->create_database == NULL && m->create_tables.count == 1;
        im->scope = single ? IMPORT_TABLE : IMPORT_DATABASE;
    } else if (im->scope == IMPORT_TABLE && m->create_tables.count != 1) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "the file defines %u tables, and IMPORT TABLE needs one", m->create_tables.count);
        sql_hint(c, "Use IMPORT DATABASE for the export of a database.");
    } else if (im->scope == IMPORT_DATABASE && has_tables && m->create_database == NULL) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE, "the file has no CREATE DATABASE");
        sql_hint(c, "Use IMPORT TABLE CREATE USING for the export of a table.");
    }
    return !sql_failed(c);
}

static struct import_table *add_table(struct meta *m, const char *database, const char *name,
                                      struct sql_list columns)
{
    struct import_table *table = sql_new(m->arena, 1, sizeof *table);
    table->name = (struct sql_table_name){.database = database, .schema = "public", .name = name};
    table->columns = columns;
    sql_list_add(m->arena, &m->importer->tables, table);
    return table;
}

static void add_buckets(struct meta *m, const char *database, const char *view)
{
    struct sql_list columns = {0};
    sql_list_add(m->arena, &columns, sql_string(m->arena, bytes_str(SQL_BUCKETS_COLUMN)));
    add_table(m, database, view, columns);
}

/* Returns the relation 'name' in the import's database, or NULL. */
static const struct table *find_relation(const struct importer *im, const char *name)
{
    struct table *t = NULL;
    return catalog_find(im->x->context->catalog, bytes_str(im->database), bytes_str(name), &t,
                        NULL) == ERR_OK
               ? t
               : NULL;
}

static void refuse_existing(const struct importer *im)
{
    struct sql_context *c = im->x->context;
    /* A temporary table could shadow the unqualified names in meta.sql. */
    if (sql_has_temporary(c)) {
        sql_fail(c, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                 "IMPORT cannot create tables in a session that has temporary tables");
        sql_hint(c, "Run DISCARD TEMP first, or use another connection.");
    }
    for (uint32_t i = 0; i < im->statements.count && !sql_failed(c); i++) {
        const struct import_statement *s = im->statements.items[i];
        if ((s->role == IMPORT_CREATES_TABLE || s->role == IMPORT_CREATES_RELATION) &&
            !s->may_exist && find_relation(im, s->relation) != NULL) {
            sql_fail(c, SQLSTATE_DUPLICATE_TABLE, "relation \"%s.%s\" already exists", im->database,
                     s->relation);
            sql_hint(c, "Import into another database (into_db, --database), or add the rows to "
                        "the existing tables (data_only, --data-only).");
        }
    }
}

/* Lists the tables to import. Name conflicts and missing rights are reported here, before anything
 * is created. */
static void list_tables(struct meta *m, const char *database, bool creates)
{
    struct sql_context *c = m->arena->context;
    if (creates) {
        refuse_existing(m->importer);
    }
    for (uint32_t i = 0; i < m->create_tables.count; i++) {
        struct sql_list columns = {0};
        const char *name = sql_create_table_names(m->arena, m->create_tables.items[i], &columns);
        const struct table *existing = find_relation(m->importer, name);
        struct import_table *table = add_table(m, database, name, columns);
        if (!creates && sql_need_rights(c, ACCESS_INSERT, database, name) && existing != NULL) {
            import_fit_names(m->arena, table, existing, m->create_tables.items[i], m->text);
        }
    }
    for (uint32_t i = 0; i < m->importer->statements.count; i++) {
        const struct import_statement *s = m->importer->statements.items[i];
        if (s->has_buckets) {
            add_buckets(m, database, s->relation);
        }
    }
    bool undefined = m->create_tables.count == 0 && !creates;
    const struct table *t = NULL;
    for (size_t at = 0;
         undefined && (t = catalog_next(c->catalog, TABLES_NAMED, database, &at)) != NULL;) {
        if (!sql_may_see(c->settings, database, t->name)) {
            continue;
        }
        if (table_traits(t)->holds_rows) {
            add_table(m, database, t->name, (struct sql_list){0});
        } else if (table_is_rollup(t)) {
            add_buckets(m, database, t->name);
        }
    }
}

/* The levels of history exist only once their tables do. */
static void list_levels(struct meta *m)
{
    struct importer *im = m->importer;
    for (uint32_t i = 0; i < m->create_tables.count; i++) {
        const struct table *levels[ROLLUP_LEVELS_MAX];
        const struct table *t = find_relation(
            im, sql_create_table_names(m->arena, m->create_tables.items[i], &(struct sql_list){0}));
        size_t count = t != NULL ? history_levels_of(m->arena->context->catalog, t, levels) : 0;
        for (size_t k = 0; k < count; k++) {
            add_buckets(m, im->database, sql_string(m->arena, bytes_str(levels[k]->name)));
        }
    }
}

static void run_before_rows(struct importer *im)
{
    bool has_rows = !transfer_has(&im->options, TRANSFER_META_ONLY);
    for (uint32_t i = 0; i < im->statements.count && sql_continue(im->x->context); i++) {
        const struct import_statement *s = im->statements.items[i];
        bool defines = s->role != IMPORT_CREATES_DATABASE && s->role < IMPORT_ADDS_CONSTRAINT;
        if (s->role == IMPORT_SETS_SEQUENCE ? has_rows : im->creates && defines) {
            import_run_statement(im, s);
        }
    }
}

/* An export without CREATE DATABASE has no settings, so the receiving database gives the zone. */
static const char *find_database_zone(const struct meta *m)
{
    const struct importer *im = m->importer;
    const struct database *d =
        catalog_find_database(m->arena->context->catalog, bytes_str(im->database));
    const char *zone =
        d != NULL && m->create_database == NULL ? database_setting(d, "timezone") : NULL;
    for (uint32_t i = 0; i < im->statements.count; i++) {
        const struct import_statement *s = im->statements.items[i];
        if (s->role == IMPORT_SETS_DATABASE &&
            ascii_is_word(bytes_str(s->setting.name), "timezone")) {
            zone = s->setting.value;
        }
    }
    return zone != NULL ? sql_string(m->arena, bytes_str(zone)) : "UTC";
}

static void define_tables(struct meta *m)
{
    struct importer *im = m->importer;
    struct sql_context *c = m->arena->context;
    /* IMPORT TABLE uses the session's database. Other imports, including those from the
     * command-line client, use the exported database's name. */
    bool keeps_name = m->database != NULL && im->scope != IMPORT_TABLE;
    const char *database = im->options.values[TRANSFER_INTO_DB];
    if (database == NULL) {
        database = keeps_name ? m->database : c->settings->database;
    }
    bool creates = !transfer_has(&im->options, TRANSFER_DATA_ONLY);
    im->creates = creates;
    im->database = database;
    if (!settle_scope(m) || sql_execution_newest_catalog(im->x, false) == NULL) {
        return;
    }
    /* Check the rights first, so that the error does not reveal what exists. */
    if ((creates || !sql_may_see(c->settings, database, "")) &&
        !sql_need_rights(c, creates ? ACCESS_DEFINE : ACCESS_INSERT, database, "")) {
        return;
    }
    bool is_missing = !catalog_has_database(c->catalog, bytes_str(database)) &&
                      strcmp(database, SQL_DEFAULT_DATABASE) != 0;
    if (is_missing && !creates) {
        sql_fail(c, SQLSTATE_INVALID_CATALOG_NAME, "database \"%s\" does not exist", database);
    }
    list_tables(m, database, creates);
    im->creates_database = is_missing;
    im->database_zone = find_database_zone(m);
    if (is_missing && !sql_failed(c)) {
        static const struct import_statement plain = {.role = IMPORT_CREATES_DATABASE};
        import_run_statement(im, m->create_database != NULL ? m->create_database : &plain);
    }
    run_before_rows(im);
    im->awaits_rows = !sql_failed(c) && sql_execution_newest_catalog(im->x, false) != NULL;
    if (im->awaits_rows && im->scope == IMPORT_DATABASE) {
        list_levels(m);
    }
}

bool import_define(struct importer *im, struct bytes text)
{
    struct sql_context *c = im->x->context;
    struct meta m = {.importer = im, .arena = im->x->arena, .text = decode(im->x->arena, text)};
    read_settings(&m);
    if (im->scope == IMPORT_INTO && im->is_own_export && !sql_failed(c)) {
        import_match_columns(im->x, im->tables.items[0], m.text);
    }
    if (!im->defined && !sql_failed(c)) {
        parse_statements(&m);
    }
    if (!im->defined && !sql_failed(c)) {
        define_tables(&m);
    }
    read_counts(&m);
    im->defined = true;
    if (sql_failed(c) && text.size > 0) {
        locate_error(im->x, m.text);
    }
    return !sql_failed(c);
}

static void warn_if_missing(const struct importer *im, const struct import_statement *s)
{
    const struct table *t = s->constraint != NULL ? find_relation(im, s->relation) : NULL;
    if (t != NULL && declarations_constraint_named(t, s->constraint) == NULL) {
        sql_session_notice(
            im->x->session, "WARNING", SQLSTATE_WARNING,
            "table \"%s\" lacks the constraint \"%s\": run its ALTER TABLE of " EXPORT_META_NAME
            " when all rows are imported",
            s->relation, s->constraint);
    }
}

/* Applies an exported database setting, but only if the import created the database. A rejected
 * setting, such as an unknown time zone, is only a warning, because the rows are already stored. */
static void set_database(struct importer *im, const struct import_statement *s)
{
    struct sql_context *c = im->x->context;
    const char *reason = sql_failed(c) ? "the import has failed" : "the database existed before";
    if (im->creates_database && !sql_failed(c)) {
        if (import_run_statement(im, s)) {
            return;
        }
        reason = sql_string(im->x->arena, bytes_str(c->error.message));
        sql_transaction_fail(im->x->transaction);
        c->error = (struct sql_error){0};
    }
    sql_session_notice(im->x->session, "WARNING", SQLSTATE_WARNING,
                       "the setting %.63s of the exported database is not imported (%s): run its "
                       "ALTER DATABASE of " EXPORT_META_NAME " if \"%s\" needs it",
                       s->setting.name, reason, im->database);
}

void import_finish_definitions(struct importer *im)
{
    struct sql_context *c = im->x->context;
    for (uint32_t i = 0; im->awaits_rows && i < im->statements.count; i++) {
        const struct import_statement *s = im->statements.items[i];
        if (s->role == IMPORT_SETS_DATABASE && im->creates) {
            set_database(im, s);
        }
        if (s->role < IMPORT_ADDS_CONSTRAINT || s->role == IMPORT_SETS_DATABASE) {
            continue;
        }
        bool runs = im->creates && !sql_failed(c);
        if (runs && import_run_statement(im, s)) {
            continue;
        }
        if (runs) {
            locate_error(im->x, im->definitions);
        }
        warn_if_missing(im, s);
    }
}
