/* SPDX-License-Identifier: Apache-2.0 */
/* Lists and looks up tables through ListTables, and parses the column, tag and retention flags of
 * the table commands. */
#include "cli/client/table_definition.h"

#include <string.h>

#include "base/limits.h"
#include "base/mem.h"
#include "base/suggestion.h"
#include "base/text/duration.h"
#include "cli/flag_set.h"
#include "csv/value_text.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"

/* Appends the page that *token names to 'pages', and replaces *token with that of the next. */
static enum err_code append_page(struct cli *cli, Tidemark__V1__ListTablesRequest request,
                                 struct buf *token, struct buf *pages, struct err *e)
{
    request.page_size = LIMIT_TABLES_MAX; /* the node also limits the bytes of a page */
    request.for_release_0_6 = 1;
    request.page_token = (ProtobufCBinaryData){.len = token->size, .data = token->data};
    ProtobufCMessage *message = NULL;
    enum err_code code = cli_ask(cli, "/tidemark.v1.Admin/ListTables", &request.base,
                                 &tidemark__v1__list_tables_response__descriptor, &message, e);
    if (code != ERR_OK) {
        return code;
    }
    Tidemark__V1__ListTablesResponse *page = (Tidemark__V1__ListTablesResponse *)message;
    cluster_pack(message, pages);
    buf_reset(token);
    buf_put_bytes(token, bytes_of(page->next_page_token.data, page->next_page_token.len));
    tidemark__v1__list_tables_response__free_unpacked(page, NULL);
    return ERR_OK;
}

enum err_code table_list(struct cli *cli, const Tidemark__V1__ListTablesRequest *request,
                         Tidemark__V1__ListTablesResponse **out, struct err *e)
{
    struct buf token = {0};
    struct buf pages = {0}; /* protobuf reads concatenated messages as one */
    enum err_code code = append_page(cli, *request, &token, &pages, e);
    for (size_t i = 1; code == ERR_OK && token.size > 0; i++) {
        code = i < LIMIT_TABLES_MAX
                   ? append_page(cli, *request, &token, &pages, e)
                   : err_set(e, ERR_RANGE, "the list of tables has more than %zu pages", i);
    }
    ProtobufCMessage *message = NULL;
    if (code == ERR_OK) {
        code = cluster_unpack(&tidemark__v1__list_tables_response__descriptor, buf_bytes(&pages),
                              &message, e);
    }
    *out = (Tidemark__V1__ListTablesResponse *)message;
    buf_deinit(&token);
    buf_deinit(&pages);
    return code;
}

/* Reports a missing table and suggests a similar name. The user may just lack rights on it, because
 * the list omits such tables. */
static enum err_code no_table(const struct cli *cli, const struct cli_table *name,
                              const Tidemark__V1__ListTablesResponse *answer, struct err *e)
{
    const char **words = mem_array(answer->n_tables + 1, sizeof *words);
    for (size_t i = 0; i < answer->n_tables; i++) {
        words[i] = answer->tables[i]->table;
    }
    const char *near = suggestion_find(name->table, words, answer->n_tables);
    mem_free(words);
    if (near != NULL) {
        return err_set(e, ERR_NOT_FOUND, "no table '%s.%s'; did you mean '%s.%s'?", name->database,
                       name->table, name->database, near);
    }
    bool has_login = cli->credentials.authorization[0] != '\0';
    return err_set(e, ERR_NOT_FOUND, "no table '%s.%s'%s", name->database, name->table,
                   has_login ? ", or the user has no privilege on it" : "");
}

/* Fetches one table's definition, or with 'all' those of its whole database, which may take many
 * megabytes. out->table is NULL if the table is not found. */
static enum err_code ask_for(struct cli *cli, const struct cli_table *name, bool all, bool stale,
                             struct table_lookup *out, struct err *e)
{
    Tidemark__V1__ListTablesRequest request;
    tidemark__v1__list_tables_request__init(&request);
    request.database = (char *)(uintptr_t)name->database;
    request.table = (char *)(uintptr_t)(all ? "" : name->table);
    request.stale = stale;
    *out = (struct table_lookup){0};
    enum err_code code = table_list(cli, &request, &out->answer, e);
    if (code == ERR_NOT_FOUND && strchr(name->table, '.') != NULL &&
        !flag_is_set(cli->flags, "database")) {
        struct err cause = *e;
        (void)err_set(e, code, "%s; name a database that has a dot with --database", cause.text);
    }
    if (code != ERR_OK) {
        return code;
    }
    for (size_t i = 0; i < out->answer->n_tables; i++) {
        const Tidemark__V1__TableDefinition *t = out->answer->tables[i];
        if (strcmp(t->database, name->database) == 0 && strcmp(t->table, name->table) == 0) {
            out->table = t;
        }
    }
    return ERR_OK;
}

enum err_code table_lookup(struct cli *cli, const struct cli_table *name, bool stale,
                           struct table_lookup *out, struct err *e)
{
    enum err_code code = ask_for(cli, name, false, stale, out, e);
    if (code == ERR_OK && out->table == NULL) { /* list all tables, to suggest a similar name */
        table_lookup_deinit(out);
        code = ask_for(cli, name, true, stale, out, e);
    }
    if (code == ERR_OK && out->table == NULL) {
        code = no_table(cli, name, out->answer, e);
        table_lookup_deinit(out);
    }
    return code;
}

const char *table_kind_name(const Tidemark__V1__TableDefinition *t)
{
    static const char *const names[] = {"time-series table", "hypertable", "ordinary table", "view",
                                        "sequence"};
    return (size_t)t->kind < sizeof names / sizeof names[0] ? names[t->kind] : "relation";
}

enum err_code table_refer_to_sql(const Tidemark__V1__TableDefinition *t, const char *advice,
                                 struct err *e)
{
    if (table_replaces_rows(t)) {
        return err_set(e, ERR_STATE,
                       "'%s.%s' has constraints, defaults or column types that only SQL can check: "
                       "%s",
                       t->database, t->table, advice);
    }
    bool is_ordinary = table_stores_rows(t) && !table_has_time(t);
    return err_set(e, ERR_STATE, "'%s.%s' is %s %s: %s", t->database, t->table,
                   is_ordinary ? "an" : "a", table_kind_name(t), advice);
}

void table_lookup_deinit(struct table_lookup *l)
{
    if (l->answer != NULL) {
        tidemark__v1__list_tables_response__free_unpacked(l->answer, NULL);
    }
    *l = (struct table_lookup){0};
}

/* --- definitions in flags --- */

/* A column or tag definition split at its colons: "name:type:word:word". */
struct parts {
    struct bytes items[8];
    size_t count;
    enum value_type type; /* parsed from items[1] */
    uint32_t size_max;
};

static bool split(const char *text, struct parts *out)
{
    *out = (struct parts){0};
    for (const char *p = text;;) {
        size_t size = strcspn(p, ":");
        if (out->count == sizeof out->items / sizeof out->items[0] || size == 0) {
            return false;
        }
        out->items[out->count++] = bytes_of(p, size);
        if (p[size] == '\0') {
            return out->count >= 2;
        }
        p += size + 1;
    }
}

static bool has_word(const struct parts *p, const char *word)
{
    for (size_t i = 2; i < p->count; i++) {
        if (bytes_equal(p->items[i], bytes_str(word))) {
            return true;
        }
    }
    return false;
}

static enum err_code read_parts(const char *text, const char *form, const char *words,
                                struct parts *out, struct err *e)
{
    if (!split(text, out)) {
        return err_set(e, ERR_INVALID, "'%.100s' is not of the form %s", text, form);
    }
    out->type = value_text_sized_type(out->items[1], &out->size_max);
    if (out->type == 0) {
        char types[VALUE_TYPE_LIST_SIZE];
        return err_set(e, ERR_INVALID, "'%.100s': '%.*s' is not a valid type; use %s", text,
                       out->items[1].size > 40 ? 40 : (int)out->items[1].size,
                       (const char *)out->items[1].data, value_type_list(false, types));
    }
    for (size_t i = 2; i < out->count; i++) {
        char word[24] = "";
        if (out->items[i].size < sizeof word) {
            memcpy(word, out->items[i].data, out->items[i].size);
        }
        if (!flag_is_choice(words, word)) {
            return err_set(e, ERR_INVALID, "'%.100s' is not of the form %s", text, form);
        }
    }
    return ERR_OK;
}

static enum err_code put_column(struct buf *out, uint32_t field, const char *text, struct err *e)
{
    struct parts parts;
    enum err_code code = read_parts(text, "NAME:TYPE[:not_null]", "not_null", &parts, e);
    if (code != ERR_OK) {
        return code;
    }
    size_t mark = wire_begin(out, field);
    wire_put_bytes(out, PB_COLUMN_DEFINITION_NAME, parts.items[0]);
    wire_put_uint(out, PB_COLUMN_DEFINITION_TYPE, (uint64_t)parts.type);
    wire_put_uint(out, PB_COLUMN_DEFINITION_NOT_NULL, has_word(&parts, "not_null") ? 1 : 0);
    wire_put_uint(out, PB_COLUMN_DEFINITION_SIZE_MAX, parts.size_max);
    wire_end(out, mark);
    return ERR_OK;
}

/* Encodes a tag definition. 'added' means that the table exists. The tag is then nullable, because
 * existing rows lack it. */
static enum err_code put_tag(struct buf *out, uint32_t field, const char *text, bool added,
                             struct err *e)
{
    struct parts parts;
    enum err_code code =
        read_parts(text, "NAME:TYPE[:primary][:nullable]", "primary|nullable", &parts, e);
    if (code != ERR_OK) {
        return code;
    }
    bool primary = has_word(&parts, "primary");
    bool not_null = primary && !added && !has_word(&parts, "nullable");
    size_t mark = wire_begin(out, field);
    wire_put_bytes(out, PB_TAG_DEFINITION_NAME, parts.items[0]);
    wire_put_uint(out, PB_TAG_DEFINITION_TYPE, (uint64_t)parts.type);
    wire_put_uint(out, PB_TAG_DEFINITION_PRIMARY, primary ? 1 : 0);
    wire_put_uint(out, PB_TAG_DEFINITION_NOT_NULL, not_null ? 1 : 0);
    wire_put_uint(out, PB_TAG_DEFINITION_SIZE_MAX, parts.size_max);
    wire_end(out, mark);
    return ERR_OK;
}

enum err_code table_put_column(struct buf *definition, const char *text, struct err *e)
{
    return put_column(definition, PB_TABLE_DEFINITION_COLUMNS, text, e);
}

enum err_code table_put_tag(struct buf *definition, const char *text, struct err *e)
{
    return put_tag(definition, PB_TABLE_DEFINITION_TAGS, text, false, e);
}

/* --- changes in flags --- */

static enum err_code put_rename(struct buf *out, const char *text, struct err *e)
{
    size_t size = strcspn(text, "=");
    if (size == 0 || text[size] == '\0' || text[size + 1] == '\0') {
        return err_set(e, ERR_INVALID, "'%.100s' is not of the form NAME=NEW_NAME", text);
    }
    wire_put_bytes(out, PB_ALTER_TABLE_REQUEST_RENAME, bytes_of(text, size));
    wire_put_str(out, PB_ALTER_TABLE_REQUEST_RENAME_TO, text + size + 1);
    return ERR_OK;
}

static enum err_code put_widen(struct buf *out, const char *text, struct err *e)
{
    struct parts parts;
    enum err_code code = read_parts(text, "NAME:TYPE", "", &parts, e);
    if (code != ERR_OK) {
        return code;
    }
    wire_put_bytes(out, PB_ALTER_TABLE_REQUEST_WIDEN, parts.items[0]);
    wire_put_uint(out, PB_ALTER_TABLE_REQUEST_WIDEN_TYPE, (uint64_t)parts.type);
    wire_put_uint(out, PB_ALTER_TABLE_REQUEST_WIDEN_SIZE_MAX, parts.size_max);
    return ERR_OK;
}

enum err_code table_read_retention(const char *text, uint64_t *ms, struct err *e)
{
    if (!duration_parse(text, (struct duration_rules){.ms_max = FLAG_DURATION_MS_MAX}, ms)) {
        return err_set(e, ERR_INVALID, "'%.100s' is not a duration with a unit, like 36h or 30d",
                       text);
    }
    return ERR_OK;
}

static enum err_code put_retention(struct buf *out, const char *text, struct err *e)
{
    uint64_t ms = 0;
    enum err_code code = table_read_retention(text, &ms, e);
    if (code != ERR_OK) {
        return code;
    }
    size_t mark = wire_begin(out, PB_ALTER_TABLE_REQUEST_RETENTION);
    wire_put_uint(out, PB_RETENTION_MS, ms);
    wire_end(out, mark);
    return ERR_OK;
}

static enum err_code put_change(struct buf *out, uint32_t field, const char *text, struct err *e)
{
    switch (field) {
    case PB_ALTER_TABLE_REQUEST_ADD_COLUMN:
        return put_column(out, field, text, e);
    case PB_ALTER_TABLE_REQUEST_ADD_TAG:
        return put_tag(out, field, text, true, e);
    case PB_ALTER_TABLE_REQUEST_RENAME:
        return put_rename(out, text, e);
    case PB_ALTER_TABLE_REQUEST_WIDEN:
        return put_widen(out, text, e);
    case PB_ALTER_TABLE_REQUEST_RETENTION:
        return put_retention(out, text, e);
    default:
        wire_put_str(out, field, text);
        return ERR_OK;
    }
}

enum err_code table_put_change(struct buf *request, const struct flag_set *flags,
                               enum err_code *echo, struct err *e)
{
    static const struct {
        const char *flag;
        uint32_t field;
        enum err_code echo;
    } changes[] = {
        {"add-column", PB_ALTER_TABLE_REQUEST_ADD_COLUMN, ERR_EXISTS},
        {"add-tag", PB_ALTER_TABLE_REQUEST_ADD_TAG, ERR_EXISTS},
        {"drop", PB_ALTER_TABLE_REQUEST_DROP, ERR_NOT_FOUND},
        {"rename", PB_ALTER_TABLE_REQUEST_RENAME, ERR_NOT_FOUND},
        {"widen", PB_ALTER_TABLE_REQUEST_WIDEN, ERR_EXISTS},
        {"retention", PB_ALTER_TABLE_REQUEST_RETENTION, ERR_EXISTS},
    };
    size_t count = 0;
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < sizeof changes / sizeof changes[0] && code == ERR_OK; i++) {
        if (flag_text(flags, changes[i].flag) != NULL) {
            count++;
            *echo = changes[i].echo;
            code = put_change(request, changes[i].field, flag_text(flags, changes[i].flag), e);
            if (code != ERR_OK) {
                (void)err_wrap(e, "--%s", changes[i].flag);
            }
        }
    }
    if (code == ERR_OK && count != 1) {
        code = err_set(e, ERR_INVALID,
                       "give exactly one of --add-column, --add-tag, --drop, --rename, --widen and "
                       "--retention");
    }
    return code;
}
