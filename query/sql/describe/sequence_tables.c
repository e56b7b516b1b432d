/* SPDX-License-Identifier: Apache-2.0 */
/* The tables of pg_catalog and information_schema that describe sequences. */
#include "sql/access/sql_rights.h"
#include "sql/describe/sql_describe.h"
#include "tsdb/view.h"

static bool next_sequence(struct sql_row *r, size_t *position, struct sql_class *k)
{
    while (sql_class_next_defined(r->context, position, k)) {
        if (k->kind == 'S') {
            return true;
        }
    }
    return false;
}

static void fill_sequence(struct sql_row *r)
{
    struct sql_class k;
    for (size_t position = 0; next_sequence(r, &position, &k);) {
        const struct sequence_options *s = &k.stored->declared.sequence;
        sql_row_integer(r, "seqrelid", k.oid);
        sql_row_integer(r, "seqtypid", s->type_oid);
        sql_row_integer(r, "seqstart", s->start);
        sql_row_integer(r, "seqincrement", s->increment);
        sql_row_integer(r, "seqmax", s->maximum);
        sql_row_integer(r, "seqmin", s->minimum);
        sql_row_integer(r, "seqcache", s->cache);
        sql_row_integer(r, "seqcycle", s->cycles);
        sql_row_add(r);
    }
}

static void set_last_value(struct sql_row *r, const struct table *t)
{
    const struct sql_context *c = r->context;
    if (c->view == NULL ||
        (sql_rights_on(c->settings, t->database, t->name) & ACCESS_SELECT) == 0) {
        return;
    }
    struct counter counter = counters_get(c->view->version->counters, t);
    if (counter.is_used) {
        sql_row_integer(r, "last_value", counter.value);
    }
}

static void fill_sequences(struct sql_row *r)
{
    struct sql_class k;
    for (size_t position = 0; next_sequence(r, &position, &k);) {
        const struct sequence_options *s = &k.stored->declared.sequence;
        sql_row_text(r, "schemaname", k.schema);
        sql_row_text(r, "sequencename", k.name);
        sql_row_text(r, "sequenceowner", r->context->settings->user);
        sql_row_integer(r, "data_type", s->type_oid);
        sql_row_integer(r, "start_value", s->start);
        sql_row_integer(r, "min_value", s->minimum);
        sql_row_integer(r, "max_value", s->maximum);
        sql_row_integer(r, "increment_by", s->increment);
        sql_row_integer(r, "cycle", s->cycles);
        sql_row_integer(r, "cache_size", s->cache);
        set_last_value(r, k.stored);
        sql_row_add(r);
    }
}

/* Fills information_schema.sequences. Identity sequences are left out, because the standard
 * describes them with their columns. */
static void fill_information(struct sql_row *r)
{
    struct sql_class k;
    for (size_t position = 0; next_sequence(r, &position, &k);) {
        const struct sequence_options *s = &k.stored->declared.sequence;
        enum sql_type type = sql_type_of_oid(s->type_oid);
        if (sql_describe_is_identity(r->context->catalog, k.stored)) {
            continue;
        }
        sql_row_text(r, "sequence_catalog", r->context->settings->database);
        sql_row_text(r, "sequence_schema", k.schema);
        sql_row_text(r, "sequence_name", k.name);
        sql_row_text(r, "data_type", sql_type_name(type));
        sql_row_integer(r, "numeric_precision", 8 * (int64_t)sql_type_size(type));
        sql_row_digits(r, "start_value", s->start);
        sql_row_digits(r, "minimum_value", s->minimum);
        sql_row_digits(r, "maximum_value", s->maximum);
        sql_row_digits(r, "increment", s->increment);
        sql_row_text(r, "cycle_option", s->cycles ? "YES" : "NO");
        sql_row_add(r);
    }
}

static const struct sql_virtual_table tables[] = {
    {"pg_sequence", 2224, 'r',
     "seqrelid:oid seqtypid:oid seqstart:int8 seqincrement:int8 seqmax:int8 seqmin:int8 "
     "seqcache:int8 seqcycle:bool",
     fill_sequence},
    {"pg_sequences", 12048, 'v',
     "schemaname:name=public sequencename:name sequenceowner:name data_type:regtype "
     "start_value:int8 min_value:int8 max_value:int8 increment_by:int8 cycle:bool cache_size:int8 "
     "last_value:int8",
     fill_sequences},
    {"sequences", 13386, 'v',
     "sequence_catalog:name sequence_schema:name=public sequence_name:name data_type:varchar "
     "numeric_precision:int4 numeric_precision_radix:int4=2 numeric_scale:int4=0 "
     "start_value:varchar minimum_value:varchar maximum_value:varchar increment:varchar "
     "cycle_option:varchar",
     fill_information},
};

const struct sql_virtual_set sql_sequence_tables = {tables, SQL_COUNT(tables), true};
