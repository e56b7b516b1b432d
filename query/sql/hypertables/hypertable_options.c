/* SPDX-License-Identifier: Apache-2.0 */
/* The options time_unit, tsdb.* and timescaledb.* of CREATE TABLE and ALTER TABLE. */
#include "sql/hypertables/hypertables.h"
#include "sql/hypertables/retention_start.h"
#include "sql/tables/alter_history.h"
#include "sql/types/sql_text.h"
#include "tsdb/catalog/time_unit.h"

enum meaning {
    MEANS_HYPERTABLE,
    MEANS_TIME,
    MEANS_TAGS,
    MEANS_UNIT,
    MEANS_COMPRESSION,
    MEANS_NOTHING
};

static const struct {
    const char *name;
    enum meaning meaning;
} known[] = {
    {"hypertable", MEANS_HYPERTABLE},
    {"partition_column", MEANS_TIME},
    {"partitioning_column", MEANS_TIME},
    {"time_unit", MEANS_UNIT},
    {"segmentby", MEANS_TAGS},
    {"segment_by", MEANS_TAGS},
    {"compress_segmentby", MEANS_TAGS},
    {"compress", MEANS_COMPRESSION},
    {"columnstore", MEANS_COMPRESSION},
    {"enable_columnstore", MEANS_COMPRESSION},
    {"orderby", MEANS_NOTHING},
    {"order_by", MEANS_NOTHING},
    {"compress_orderby", MEANS_NOTHING},
    {"chunk_interval", MEANS_NOTHING},
    {"compress_chunk_interval", MEANS_NOTHING},
    {"compress_chunk_time_interval", MEANS_NOTHING},
    {"create_default_indexes", MEANS_NOTHING},
    {"associated_schema", MEANS_NOTHING},
    {"associated_table_prefix", MEANS_NOTHING},
    {"sparse_index", MEANS_NOTHING},
};

static const char *without_prefix(const char *name)
{
    static const char *const prefixes[] = {"tsdb.", "timescaledb."};
    for (size_t i = 0; i < SQL_COUNT(prefixes); i++) {
        if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0) {
            return name + strlen(prefixes[i]);
        }
    }
    return strcmp(name, "time_unit") == 0 ? name : NULL;
}

static bool read_flag(struct sql_arena *a, const char *value)
{
    union sql_value flag = {0};
    return sql_input(a, SQL_BOOL, bytes_str(value), &flag) && flag.integer != 0;
}

static int64_t read_unit(struct sql_context *c, const char *value)
{
    int64_t unit_ns = time_unit_find(value);
    if (unit_ns == 0) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "invalid value for parameter \"time_unit\": it is " TIME_UNIT_NAMES);
    }
    return unit_ns;
}

bool parse_hypertable_option(struct sql_parser *p, const char *name, uint32_t position,
                             struct hypertable_options *options)
{
    struct sql_context *c = p->arena->context;
    const char *own = without_prefix(name);
    size_t i = 0;
    while (own != NULL && i < SQL_COUNT(known) && strcmp(known[i].name, own) != 0) {
        i++;
    }
    if (own == NULL || i == SQL_COUNT(known)) {
        return false;
    }
    options->has_unit |= known[i].meaning == MEANS_UNIT;
    if (options->resets) { /* RESET keeps the primary tags, because they have no default */
        options->is_given = options->has_unit;
        return true;
    }
    const char *value = parse_option_value(p);
    if (sql_failed(c)) {
        return true;
    }
    options->is_given = true;
    if (known[i].meaning == MEANS_HYPERTABLE) {
        options->makes_one = read_flag(p->arena, value);
        options->is_given = options->makes_one;
    } else if (known[i].meaning == MEANS_TIME) {
        options->time = value;
    } else if (known[i].meaning == MEANS_UNIT) {
        options->unit_ns = read_unit(c, value);
    } else if (known[i].meaning == MEANS_TAGS) {
        options->has_tags = true;
        options->tags = read_option_names(p->arena, value);
    } else if (known[i].meaning == MEANS_COMPRESSION) {
        (void)read_flag(p->arena, value);
        options->names_compression = true;
    }
    if (sql_failed(c)) {
        c->error.position = position; /* the old position referred to the option's value */
    }
    return true;
}

static const char *first_time(const struct table_draft *d)
{
    for (size_t i = 0; i < d->table->column_count; i++) {
        if (d->table->columns[i].type == VALUE_TIMESTAMP) {
            return sql_string(d->x->arena, bytes_str(d->table->columns[i].name));
        }
    }
    sql_fail(d->x->context, SQLSTATE_INVALID_TABLE_DEFINITION,
             "the hypertable \"%s\" needs a column of type timestamptz or timestamp",
             d->table->name);
    sql_hint(d->x->context, "Or name an integer or a date in tsdb.partition_column.");
    return "";
}

void draft_apply_options(struct table_draft *d, const struct create_table *t)
{
    const struct hypertable_options *options = &t->hypertable;
    if (options->makes_one) {
        draft_make_hypertable(d, options->time != NULL ? options->time : first_time(d),
                              options->has_tags ? &options->tags : NULL);
        if (options->has_unit) {
            draft_set_time_unit(d, options->unit_ns);
        }
        d->table->retention_ms = t->retention_ms;
        /* A dump states the kind, and omits the retention of a table that has none. */
        if (!t->has_retention && !t->has_kind && t->options[OPTION_KEEP] == NULL &&
            t->options[OPTION_INHERITED_KEEP] == NULL) {
            draft_inherit_retention(d);
        }
        draft_apply_keep(d, t);
        retention_start_apply_option(d, t->options[OPTION_RETENTION_START]);
        if (t->has_kind) {
            /* No notice is needed: with an explicit kind, as in a dump, the layout is fully
             * specified. */
            d->notice = NULL;
        }
    }
}

void alter_hypertable_options(struct sql_execution *x, const struct table *t,
                              const struct hypertable_options *options)
{
    struct table_draft d;
    if (!check_time_series(x->context, t)) {
        return;
    }
    if (options->makes_one || options->time != NULL) {
        sql_fail(x->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "ALTER TABLE cannot change the kind or the time column of a table");
        sql_hint(x->context, "Use create_hypertable(), or copy the rows into a new table.");
        return;
    }
    if (options->names_compression) {
        sql_notify(x, "compression needs no setting: all rows are compressed, and stay writable");
    }
    bool sets_tags = options->has_tags && table_traits(t)->tags_are_columns;
    if (options->has_tags && !sets_tags) {
        sql_notify(x, "segmentby has no effect: the primary tags of \"%.63s\" are part of its key",
                   t->name);
    }
    if ((!sets_tags && !options->has_unit) || !table_draft_change(&d, x, t)) {
        return;
    }
    if (options->has_unit) {
        draft_set_time_unit(&d, options->unit_ns);
    }
    if ((sets_tags && draft_suggest_tags(&d, options->tags)) || options->has_unit) {
        table_draft_put(&d);
    }
}
