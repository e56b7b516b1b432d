/* SPDX-License-Identifier: Apache-2.0 */
/* COMMENT ON, except for databases. */
#include "proto/ingest/point_name.h"
#include "sql/catalog/key_comments.h"
#include "sql/catalog/sql_class.h"
#include "sql/core/client_behaviour.h"
#include "sql/tables/table_changes.h"
#include "sql/tables/telegraf_tags.h"
#include "sql/transaction/definition_locks.h"
#include "tsdb/catalog/written_name.h"

enum subject { OF_RELATION, OF_COLUMN, OF_CONSTRAINT, OF_NOTHING };

struct comment {
    enum subject subject;
    enum sql_relation_kind kind;
    struct sql_table_name name;
    const char *part; /* the column or constraint */
    const char *text; /* NULL removes the comment */
};

static void parse_subject(struct sql_parser *p, struct comment *s)
{
    static const char *const words[] = {[SQL_RELATION_TABLE] = "table",
                                        [SQL_RELATION_VIEW] = "view",
                                        [SQL_RELATION_MATERIALIZED_VIEW] = "materialized view",
                                        [SQL_RELATION_SEQUENCE] = "sequence",
                                        [SQL_RELATION_INDEX] = "index"};
    for (size_t i = 0; i < SQL_COUNT(words); i++) {
        if (sql_accept(p, words[i])) {
            s->kind = (enum sql_relation_kind)i;
            s->name = sql_parse_table_name(p);
            return;
        }
    }
    if (sql_accept(p, "column")) {
        *s = (struct comment){.subject = OF_COLUMN, .kind = SQL_RELATION_ANY};
        s->part = parse_column_of_table(p, &s->name);
    } else if (sql_accept(p, "constraint")) {
        *s = (struct comment){OF_CONSTRAINT, SQL_RELATION_TABLE, .part = sql_parse_name(p)};
        sql_expect(p, "on");
        s->name = sql_parse_table_name(p);
    } else if (sql_at(p, "schema public") || sql_at(p, "extension")) {
        s->subject = OF_NOTHING;
        sql_advance(p);
        sql_parse_name(p);
    } else if (p->token.kind == SQL_TOKEN_WORD) {
        refuse_clause(p, "a comment on this kind of object",
                      "Tables, columns, constraints, indexes, views and sequences have comments.");
    } else {
        sql_syntax_error(p);
    }
}

static void *parse_comment(struct sql_parser *p)
{
    struct comment *s = sql_new(p->arena, 1, sizeof *s);
    parse_subject(p, s);
    sql_expect(p, "is");
    s->text = sql_accept(p, "null") ? NULL : sql_parse_string(p);
    return s;
}

/* Returns the address of the comment to change in the draft, or NULL after an error. */
static const char **find_place(const struct table_draft *d, const struct comment *s,
                               struct sql_named named)
{
    struct sql_context *c = d->x->context;
    struct stored_index index;
    if (s->subject == OF_COLUMN) {
        return (sql_named_is_view(named) || sql_named_is(c, named, SQL_RELATION_TABLE)) &&
                       need_column(c, d->table, s->part, &index)
                   ? &table_edit_declared(d->table, index)->comment
                   : NULL;
    }
    if (s->subject == OF_RELATION && named.index == NULL) {
        return &d->table->declared.comment;
    }
    const struct constraint *k =
        named.index != NULL ? named.index : need_constraint(d->x, d->table, s->part, false);
    return k != NULL ? &table_edit_constraint(d->table, k->id)->comment : NULL;
}

/* Returns the text to store. For a key, it includes the other of its two comments. */
static const char *stored_text(const struct table_draft *d, const struct comment *s,
                               struct sql_named named)
{
    const struct constraint *k = s->subject == OF_CONSTRAINT
                                     ? declarations_constraint_named(d->table, s->part)
                                     : named.index;
    if (k == NULL || constraint_is_index(k)) {
        return s->text;
    }
    const char *text = s->text != NULL ? s->text : "";
    const char *own =
        s->subject == OF_CONSTRAINT ? text : sql_string(d->x->arena, key_comments_of_constraint(k));
    const char *of_index = s->subject == OF_CONSTRAINT ? key_comments_of_index(k) : text;
    return of_index != NULL && of_index[0] != '\0'
               ? sql_printf(d->x->arena, "%s" KEY_COMMENTS_SEPARATOR "%s", own, of_index)
               : own;
}

/* Whether the new comment equals the implicit comment that marks a tag. pg_dump restores that
 * comment, but it is never stored. */
static bool has_already(const struct comment *s, const struct table *t)
{
    struct stored_index index;
    const char *shown =
        s->subject == OF_COLUMN && s->text != NULL && find_column(t, s->part, &index)
            ? sql_stored_attribute(t, index).comment
            : NULL;
    return shown != NULL && table_field(t, index).declared->comment == NULL &&
           strcmp(shown, s->text) == 0;
}

/* Whether the comment is on a NOT NULL constraint. These have no stored name, so they are
 * recognized by the name that PostgreSQL 18 would choose. In a dump any unknown name qualifies,
 * because a dump comments only on constraints that it has created. */
static bool is_of_not_null(struct sql_execution *x, const struct comment *s, const struct table *t)
{
    if (s->subject != OF_CONSTRAINT || declarations_constraint_named(t, s->part) != NULL) {
        return false;
    }
    for (size_t i = 0; i < table_declared_count(t); i++) {
        struct table_field field = table_declared_field(t, (struct declared_index){i});
        if (field.not_null &&
            (client_has(x->context, CLIENT_NAMES_NOT_NULL_FREELY) ||
             strcmp(s->part, sql_printf(x->arena, "%s_%s_not_null", t->name, field.name)) == 0)) {
            return true;
        }
    }
    return false;
}

/* Hides the implicit comment that marks a tag, which is shown whenever the tag has no stored
 * comment. */
static void unmark_tag(const struct table_draft *d, const char *column)
{
    struct stored_index index;
    if (find_column(d->table, column, &index) &&
        sql_stored_attribute(d->table, index).comment != NULL) {
        table_edit_declared(d->table, index)->comment =
            declarations_keep_text(d->table, DECLARED_COMMENT_REMOVED);
    }
}

/* Appends the old comment's record of the written name to the new comment in *place, unless that has
 * its own record. Without one, later writes could go to another tag or column. */
static void keep_written_name(const struct table_draft *d, const char *column, const char **place)
{
    struct stored_index index;
    if (!find_column(d->before, column, &index) ||
        written_name_of(table_field(d->table, index)).size > 0) {
        return;
    }
    struct table_field old = table_field(d->before, index);
    struct written_name name = written_name_of(old);
    struct bytes stem = point_name_stem(old.is_tag ? POINT_TAG : POINT_FIELD, bytes_str(column));
    if (name.size == 0 || stem.size == 0 ||
        (name.size > stem.size && !table_find_field(d->before, stem, &index))) {
        return;
    }
    char *text = written_name_comment(old, name, *place);
    *place = declarations_keep_text(d->table, text);
    mem_free(text);
    sql_notify(d->x, "the comment of \"%s\" still ends in its written name, which writes rely on",
               column);
}

static void run_comment(struct sql_execution *x)
{
    const struct comment *s = x->tree;
    if (s->subject == OF_NOTHING) {
        sql_notice_ignored(x, "COMMENT");
        return;
    }
    sql_execution_newest_catalog(x, false);
    struct sql_named named = sql_named_find(x, s->name, SQL_RELATION_ANY, false);
    if (named.table != NULL && named.index == NULL && has_already(s, named.table)) {
        return;
    }
    if (s->subject == OF_COLUMN && telegraf_tags_mark(x, s->name, named, s->part, s->text)) {
        return;
    }
    struct table_draft d;
    sql_spare_inserts(x, named.table);
    if (named.table == NULL || !sql_named_is(x->context, named, s->kind) ||
        !table_draft_change(&d, x, named.table)) {
        return;
    }
    if (is_of_not_null(x, s, d.table)) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                           "the comment on \"%s\" is not stored, because NOT NULL is only a "
                           "property of a column. Use COMMENT ON COLUMN",
                           s->part);
        return;
    }
    const char **place = find_place(&d, s, named);
    if (place == NULL) {
        return;
    }
    *place = declarations_keep_text(d.table, stored_text(&d, s, named));
    if (s->subject == OF_COLUMN) {
        keep_written_name(&d, s->part, place);
    }
    if (s->subject == OF_COLUMN && *place == NULL) {
        unmark_tag(&d, s->part);
    }
    table_draft_put(&d);
}

static const struct sql_statement_kind kinds[] = {
    {"comment on", "COMMENT", SQL_STATEMENT_WRITES, parse_comment, NULL, run_comment},
};
const struct sql_statement_set sql_comment_statements = {kinds, SQL_COUNT(kinds)};
