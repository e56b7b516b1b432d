/* SPDX-License-Identifier: Apache-2.0 */
/* Checks in advance whether a JSON value fits its column, so that a record can be stored without a
 * bad field. */
#include "base/utf8.h"
#include "ingest/json/json_parts.h"
#include "ingest/lines/line_value.h"
#include "sql/catalog/sql_stored_type.h"
#include "sql/types/sql_text.h"

enum line_type json_records_line_type(enum sql_record_type type)
{
    static const enum line_type types[] = {
        [SQL_RECORD_FLOAT] = LINE_FLOAT,       [SQL_RECORD_INTEGER] = LINE_INTEGER,
        [SQL_RECORD_UNSIGNED] = LINE_UNSIGNED, [SQL_RECORD_BOOL] = LINE_BOOL,
        [SQL_RECORD_STRING] = LINE_STRING,
    };
    return types[type];
}

static enum err_code check_text_form(struct sql_stored_type column, struct bytes text,
                                     struct io *io, struct err *e)
{
    if (!utf8_is_valid(text)) {
        return err_set(e, ERR_INVALID, UTF8_REFUSAL);
    }
    const struct sql_settings settings = {.io = io};
    struct sql_context context;
    sql_context_init(&context, &settings, NULL);
    struct sql_arena arena = {.context = &context};
    union sql_value value;
    enum err_code code = ERR_OK;
    if (!sql_input(&arena, column.type, text, &value) ||
        (column.is_declared && !sql_stored_assign(&arena, &column, &value))) {
        code = err_set(e, ERR_INVALID, "%s", context.error.message);
    } else if (column.is_declared && column.size_max > 0 &&
               sql_stored_encode(&arena, &column, value).bytes.size > column.size_max) {
        code = err_set(e, ERR_RANGE, "it has more than %u bytes", column.size_max);
    }
    sql_arena_deinit(&arena);
    sql_context_deinit(&context);
    return code;
}

enum err_code json_fit_check(const struct json_columns *columns, const struct json_column *c,
                             const struct sql_record_value *v, struct io *io, struct err *e)
{
    struct line_field value = {
        .type = json_records_line_type(v->type), .word = v->word, .text = v->text};
    if (!c->exists) {
        return columns->is_plain ? line_value_convert(c->type, LIMIT_STRING_SIZE_MAX, &value, e)
                                 : err_set(e, ERR_INVALID,
                                           "the table has no such column: add it with ALTER TABLE");
    }
    struct table_field field = table_field(columns->table, c->index);
    struct sql_stored_type column = sql_stored_type_of(columns->table, c->index);
    uint32_t characters_max = declared_characters_max(field.declared);
    if (columns->is_plain || json_target_is_scalar(c->target) || column.type == SQL_BYTEA ||
        (column.type == SQL_TEXT && characters_max == 0)) {
        enum err_code code = line_value_convert(c->type, field.size_max, &value, e);
        return code == ERR_OK && characters_max > 0
                   ? value_check_characters(v->text, characters_max, e)
                   : code;
    }
    return check_text_form(column, v->text, io, e);
}
