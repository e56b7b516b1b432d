/* SPDX-License-Identifier: Apache-2.0 */
/* Maps CSV fields to the columns and tags of an existing table, or derives a new table's definition
 * from them. */
#include "csv/import_plan.h"

#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "proto/definition_kind.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"

static const char *find_constant(const struct import_request *r, const char *name)
{
    size_t size = strlen(name);
    for (size_t i = 0; i < r->constant_count; i++) {
        const char *item = r->constants[i];
        if (strncmp(item, name, size) == 0 && item[size] == '=') {
            return item + size + 1;
        }
    }
    return NULL;
}

static enum err_code check_constants(const struct import_request *r, struct err *e)
{
    for (size_t i = 0; i < r->constant_count; i++) {
        if (strchr(r->constants[i], '=') == NULL) {
            return err_set(e, ERR_INVALID, "--tag-value: '%.80s' is not of the form NAME=VALUE",
                           r->constants[i]);
        }
    }
    return ERR_OK;
}

static size_t find_field(const struct csv_layout *l, const char *name)
{
    for (size_t i = 0; i < l->count; i++) {
        if (csv_column_is_stored(&l->columns[i]) && strcmp(l->columns[i].name, name) == 0) {
            return i;
        }
    }
    return IMPORT_NO_FIELD;
}

/* --- a new table --- */

static void put_column(struct buf *out, const char *name, enum value_type type, bool not_null)
{
    size_t mark = wire_begin(out, PB_TABLE_DEFINITION_COLUMNS);
    wire_put_str(out, PB_COLUMN_DEFINITION_NAME, name);
    wire_put_uint(out, PB_COLUMN_DEFINITION_TYPE, (uint64_t)type);
    wire_put_uint(out, PB_COLUMN_DEFINITION_NOT_NULL, not_null ? 1 : 0);
    wire_end(out, mark);
}

static void put_tag(struct buf *out, const char *name, enum value_type type, bool not_null)
{
    size_t mark = wire_begin(out, PB_TABLE_DEFINITION_TAGS);
    wire_put_str(out, PB_TAG_DEFINITION_NAME, name);
    wire_put_uint(out, PB_TAG_DEFINITION_TYPE, (uint64_t)type);
    wire_put_uint(out, PB_TAG_DEFINITION_PRIMARY, 1);
    wire_put_uint(out, PB_TAG_DEFINITION_NOT_NULL, not_null ? 1 : 0);
    wire_end(out, mark);
}

/* Appends the tag definitions. A tag that is empty somewhere in the sample is nullable, unless that
 * would make all tags nullable. */
static void put_tags(const struct import_request *r, const struct csv_layout *l, struct buf *out)
{
    bool some_not_null = r->constant_count > 0;
    for (size_t i = 0; i < l->tag_count; i++) {
        some_not_null = some_not_null || !l->columns[l->tags[i]].has_empty;
    }
    for (size_t i = 0; i < l->tag_count; i++) {
        const struct csv_column *c = &l->columns[l->tags[i]];
        put_tag(out, c->name, c->type, !c->has_empty || !some_not_null);
    }
    for (size_t i = 0; i < r->constant_count; i++) {
        size_t size = strcspn(r->constants[i], "=");
        char *name = mem_format("%.*s", (int)size, r->constants[i]);
        put_tag(out, name, VALUE_STRING, true);
        mem_free(name);
    }
}

enum err_code import_guess_table(const struct import_request *request,
                                 const struct csv_layout *layout,
                                 Tidemark__V1__TableDefinition **out, struct err *e)
{
    if (check_constants(request, e) != ERR_OK) {
        return ERR_INVALID;
    }
    if (layout->tag_count + request->constant_count == 0 && !request->may_lack_tags) {
        return err_set(e, ERR_INVALID,
                       "a new table needs at least one tag: name fields with --tags "
                       "a,b or give a value for all rows with --tag-value NAME=VALUE");
    }
    struct buf packed = {0};
    wire_put_str(&packed, PB_TABLE_DEFINITION_DATABASE, request->database);
    wire_put_str(&packed, PB_TABLE_DEFINITION_TABLE, request->table);
    put_column(&packed, layout->time_name, VALUE_TIMESTAMP, true);
    for (size_t i = 0; i < layout->count; i++) {
        if (layout->columns[i].role == CSV_ROLE_VALUE) {
            put_column(&packed, layout->columns[i].name, layout->columns[i].type, false);
        }
    }
    put_tags(request, layout, &packed);
    wire_put_uint(&packed, PB_TABLE_DEFINITION_PRECISION, layout->time.precision);
    *out = tidemark__v1__table_definition__unpack(NULL, packed.size, packed.data);
    CHECK(*out != NULL);
    buf_deinit(&packed);
    return ERR_OK;
}

/* --- a plan for a table --- */

/* PostgreSQL's type OIDs. */
enum { OID_CHAR = 1042, OID_DATE = 1082, OID_TIMESTAMP = 1114, OID_NUMERIC = 1700 };

static enum import_form form_of(uint32_t oid)
{
    if (oid == OID_DATE || oid == OID_TIMESTAMP) {
        return oid == OID_DATE ? IMPORT_DATE : IMPORT_LOCAL_TIME;
    }
    return oid == 0 || oid == OID_CHAR ? IMPORT_STORED : IMPORT_SQL_TEXT;
}

static enum value_type type_of(Tidemark__V1__Type stored, uint32_t oid)
{
    if (form_of(oid) == IMPORT_STORED) {
        return value_type_of(stored);
    }
    return form_of(oid) == IMPORT_SQL_TEXT ? VALUE_STRING : VALUE_TIMESTAMP;
}

/* Whether the table's time column is a timestamp. An integer time of a hypertable is read like any
 * other integer column. */
static bool has_time(const Tidemark__V1__TableDefinition *t)
{
    return table_has_time(t) &&
           type_of(t->columns[0]->type, t->columns[0]->sql_type_oid) == VALUE_TIMESTAMP;
}

static enum err_code precision_of(const Tidemark__V1__TableDefinition *t, unsigned *precision,
                                  struct err *e)
{
    *precision = t->precision == 0 && table_has_time(t) ? 3 : t->precision;
    if (t->n_columns == 0 || *precision > 9) {
        return err_set(e, ERR_CORRUPT, "the node sent an invalid table definition");
    }
    return ERR_OK;
}

/* Describes a column to the CSV reader. A numeric is declared as a double, whose normalization is
 * textual and keeps all digits. */
static struct csv_target target_of(const char *name, Tidemark__V1__Type stored, uint32_t oid,
                                   const char *sql_type, bool tag)
{
    return (struct csv_target){name, oid == OID_NUMERIC ? VALUE_DOUBLE : type_of(stored, oid), tag,
                               oid != 0 ? sql_type : NULL};
}

enum err_code import_plan_targets(const Tidemark__V1__TableDefinition *table,
                                  struct csv_options *options, struct csv_target **targets,
                                  struct err *e)
{
    struct csv_target *all = mem_array(table->n_columns + table->n_tags + 1, sizeof *all);
    size_t count = 0;
    for (size_t i = 0; i < table->n_columns; i++) {
        const Tidemark__V1__ColumnDefinition *c = table->columns[i];
        all[count++] = target_of(c->name, c->type, c->sql_type_oid, c->sql_type, false);
    }
    for (size_t i = 0; i < table->n_tags; i++) {
        const Tidemark__V1__TagDefinition *c = table->tags[i];
        all[count++] = target_of(c->name, c->type, c->sql_type_oid, c->sql_type, true);
    }
    *targets = all;
    options->targets = all;
    options->target_count = count;
    if (precision_of(table, &options->precision, e) != ERR_OK) {
        return ERR_CORRUPT;
    }
    if (has_time(table)) {
        options->time_need = table->columns[0]->has_default ? CSV_TIME_OPTIONAL : CSV_TIME_REQUIRED;
        return ERR_OK;
    }
    options->time_need = CSV_TIME_NONE;
    return options->time_column == NULL
               ? ERR_OK
               : err_set(e, ERR_INVALID,
                         "--time-column: the table is not stored by a timestamp or a date, so each "
                         "field needs the name of its column; rename fields with --names");
}

static const Tidemark__V1__ColumnDefinition *find_column(const Tidemark__V1__TableDefinition *t,
                                                         const char *name)
{
    for (size_t i = has_time(t) ? 1 : 0; i < t->n_columns; i++) {
        if (strcmp(t->columns[i]->name, name) == 0) {
            return t->columns[i];
        }
    }
    return NULL;
}

static bool table_has_tag(const Tidemark__V1__TableDefinition *t, const char *name)
{
    for (size_t i = 0; i < t->n_tags; i++) {
        if (strcmp(t->tags[i]->name, name) == 0) {
            return true;
        }
    }
    return false;
}

static enum err_code plan_columns(struct import_plan *p, const struct csv_layout *l,
                                  const Tidemark__V1__TableDefinition *t, struct err *e)
{
    p->columns = mem_array(l->count, sizeof *p->columns);
    for (size_t i = 0; i < l->count; i++) {
        const char *name = l->columns[i].name;
        if (!csv_column_is_stored(&l->columns[i]) || table_has_tag(t, name)) {
            continue;
        }
        const Tidemark__V1__ColumnDefinition *c = find_column(t, name);
        if (c == NULL) {
            return err_set(
                e, ERR_NOT_FOUND,
                "the table has no column or tag '%.80s'; leave the field out with --skip", name);
        }
        p->columns[p->column_count++] = (struct import_column){
            .name = mem_strdup(name),
            .type = type_of(c->type, c->sql_type_oid),
            .form = form_of(c->sql_type_oid),
            .size_max = c->sql_type_oid == 0 ? c->size_max : 0,
            .characters_max = c->characters_max,
            .not_null = c->not_null != 0,
            .field = i,
        };
    }
    for (size_t i = has_time(t) ? 1 : 0; i < t->n_columns; i++) {
        if (t->columns[i]->not_null && !t->columns[i]->has_default &&
            find_field(l, t->columns[i]->name) == IMPORT_NO_FIELD) {
            return err_set(e, ERR_INVALID,
                           "the file has no field for column '%s', which may not "
                           "be null",
                           t->columns[i]->name);
        }
    }
    return ERR_OK;
}

static enum err_code plan_tag(struct import_plan *p, const struct import_request *r,
                              const struct csv_layout *l, const Tidemark__V1__TagDefinition *tag,
                              struct err *e)
{
    size_t field = find_field(l, tag->name);
    const char *constant = find_constant(r, tag->name);
    if (field != IMPORT_NO_FIELD && constant != NULL) {
        return err_set(e, ERR_INVALID, "--tag-value: the file already has a field '%s'", tag->name);
    }
    bool given = field != IMPORT_NO_FIELD || constant != NULL;
    if (!given && tag->has_default) {
        p->adds_rows = p->adds_rows || tag->primary; /* the default may differ for each row */
        return ERR_OK;
    }
    if (!given && tag->not_null) {
        return err_set(
            e, ERR_INVALID,
            "the file has no field for tag '%s': give its value with --tag-value %s=VALUE",
            tag->name, tag->name);
    }
    if (!given && (!tag->primary || p->as_text)) {
        return ERR_OK;
    }
    p->has_other_tags = p->has_other_tags || !tag->primary;
    p->tags[p->tag_count++] = (struct import_column){
        .name = mem_strdup(tag->name),
        .type = type_of(tag->type, tag->sql_type_oid),
        .form = form_of(tag->sql_type_oid),
        .size_max = tag->sql_type_oid == 0 ? tag->size_max : 0,
        .characters_max = tag->characters_max,
        .not_null = tag->not_null != 0,
        .tag = true,
        .primary = tag->primary != 0,
        .field = field,
        .constant = constant == NULL ? NULL : mem_strdup(constant),
    };
    return ERR_OK;
}

static enum err_code plan_tags(struct import_plan *p, const struct import_request *r,
                               const struct csv_layout *l, const Tidemark__V1__TableDefinition *t,
                               struct err *e)
{
    for (size_t i = 0; i < r->constant_count; i++) {
        char *name = mem_format("%.*s", (int)strcspn(r->constants[i], "="), r->constants[i]);
        bool known = table_has_tag(t, name);
        mem_free(name);
        if (!known) {
            return err_set(e, ERR_NOT_FOUND,
                           "--tag-value: '%.80s' does not begin with a tag of the "
                           "table and '='",
                           r->constants[i]);
        }
    }
    p->tags = mem_array(t->n_tags + 1, sizeof *p->tags);
    for (int primary = 1; primary >= 0; primary--) {
        for (size_t i = 0; i < t->n_tags; i++) {
            if ((t->tags[i]->primary != 0) != (primary == 1)) {
                continue;
            }
            enum err_code code = plan_tag(p, r, l, t->tags[i], e);
            if (code != ERR_OK) {
                return code;
            }
        }
    }
    return ERR_OK;
}

enum err_code import_plan_init(struct import_plan *out, const struct import_request *request,
                               const struct csv_layout *layout,
                               const Tidemark__V1__TableDefinition *table, struct err *e)
{
    *out = (struct import_plan){
        .database = mem_strdup(request->database),
        .table = mem_strdup(request->table),
        .table_id = table->id,
        .as_text = table->needs_sql != 0,
        .adds_rows = !table_replaces_rows(table) || layout->time.count == 0,
        .time_format = request->time_format,
        .time_format_detected = layout->time.format,
        .table_column_count = table->n_columns,
    };
    enum err_code code = precision_of(table, &out->precision, e);
    if (code != ERR_OK) {
        return code;
    }
    if (out->precision != layout->time.precision) {
        return err_set(e, ERR_EXISTS,
                       "another client has just created the table with another "
                       "precision: run the import again");
    }
    if (layout->time.count > 0) {
        out->time_name = mem_strdup(table->columns[0]->name);
        out->time_form = form_of(table->columns[0]->sql_type_oid);
    }
    code = check_constants(request, e);
    if (code == ERR_OK) {
        code = plan_columns(out, layout, table, e);
    }
    return code == ERR_OK ? plan_tags(out, request, layout, table, e) : code;
}

static void free_columns(struct import_column *columns, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        mem_free(columns[i].name);
        mem_free(columns[i].constant);
    }
    mem_free(columns);
}

void import_plan_deinit(struct import_plan *p)
{
    free_columns(p->columns, p->column_count);
    free_columns(p->tags, p->tag_count);
    mem_free(p->database);
    mem_free(p->table);
    mem_free(p->time_name);
    *p = (struct import_plan){0};
}
