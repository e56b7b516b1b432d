/* SPDX-License-Identifier: Apache-2.0 */
/* Reads updates from the command, and renames and conversions from the two catalogs. */
#include "tsdb/kept/kept_search.h"

#include "proto/row_change.h"
#include "proto/table_steps.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/table_edit.h"
#include "tsdb/catalog/table_field.h"
#include "tsdb/catalog/table_role.h"
#include "tsdb/effect/effect_reader.h"

static void add_trace(const struct trace_search *s, enum kept_kind kind, uint64_t lineage,
                      const char *name)
{
    struct kept_cause c = {.kind = kind,
                           .index = s->index,
                           .time_us = s->time_us,
                           .relation_id = lineage,
                           .is_uncovered = true};
    memcpy(c.name, name, strlen(name) + 1);
    kept_causes_add(s->out, &c);
}

/* With NULL, whether the table has any unique key. */
static bool has_key_on(const struct table *t, const char *field)
{
    bool has = false;
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        const struct constraint *k = &t->declared.constraints[i];
        has |= constraint_identifies_rows(k) && (field == NULL || constraint_lists(k, field));
    }
    return has;
}

/* In an ordinary table without a key, any column may become the key later. */
static void trace_rows(const struct trace_search *s, const struct table *t, bool moves)
{
    if (t != NULL && table_is_among(t, TABLES_KEPT)) {
        moves = moves || (table_has_row_ids(t) && !has_key_on(t, NULL));
        add_trace(s, moves ? KEPT_MOVED : KEPT_EDITED, table_lineage(t), "");
    }
}

static bool may_round(struct table_field from, struct table_field to)
{
    return from.type == to.type ? from.declared->modifier != to.declared->modifier ||
                                      from.declared->type_oid != to.declared->type_oid
                                : !value_is_integer(from.type) || !value_is_integer(to.type);
}

static void trace_field(const struct trace_search *s, const struct table *t, struct table_field f,
                        const struct table *now)
{
    uint64_t origin = table_field_origin(t, f);
    struct stored_index i;
    bool is_found = table_find_field(now, bytes_str(f.name), &i);
    bool is_same = is_found && table_field_origin(now, table_field(now, i)) == origin;
    for (struct stored_index k = {0}; !is_same && k.in_storage < table_field_count(now);
         k.in_storage++) {
        if (table_field_origin(now, table_field(now, k)) == origin) {
            is_found = is_same = true;
            i = k;
        }
    }
    if (is_found && strcmp(f.name, table_field(now, i).name) != 0) {
        add_trace(s, KEPT_RENAMED, origin, f.name);
    }
    if (is_found && now->id != t->id && may_round(f, table_field(now, i))) {
        trace_rows(s, t, f.is_key || has_key_on(t, f.name));
    }
}

static void trace_definition(const struct trace_search *s, const struct table *t)
{
    const struct table *now = catalog_relation(s->after, table_relation_id(t));
    if (now == NULL || (now->id == t->id && now->version == t->version) ||
        !table_is_base_table(t) || !table_is_among(t, TABLES_KEPT)) {
        return;
    }
    if (strcmp(t->name, now->name) != 0) {
        add_trace(s, KEPT_RENAMED, table_lineage(t), t->name);
    }
    for (struct stored_index i = {0}; i.in_storage < table_field_count(t); i.in_storage++) {
        trace_field(s, t, table_field(t, i), now);
    }
}

void kept_traces_find(const struct trace_search *s, const struct command *command)
{
    struct table_control k;
    if (command->kind == COMMAND_TABLE_CONTROL &&
        table_control_read(command->body, &k, NULL) == ERR_OK &&
        k.action == CONTROL_ANNOUNCE_IMPORT && k.table_id != 0) {
        add_trace(s, KEPT_REFILLED, k.table_id, "");
    }
    bool defines = s->before != s->after;
    struct effect_reader r = effect_reader_of(command, NULL);
    for (struct logged_effect x; effect_reader_next(&r, &x);) {
        bool moves =
            (x.kind == EFFECT_UPDATE || x.kind == EFFECT_REMOVE) && row_change_is_move(x.body);
        if (moves || x.kind == EFFECT_UPDATE) {
            /* The transaction may have given the name to another table. */
            trace_rows(s, logged_effect_table(&x, s->before), moves);
            trace_rows(s, defines ? logged_effect_table(&x, s->after) : NULL, moves);
        }
    }
    struct table_range changed =
        defines ? catalog_changed_tables(s->before, s->after) : (struct table_range){0};
    for (size_t i = changed.first; i < changed.end; i++) {
        trace_definition(s, catalog_table(s->before, i));
    }
}
