/* SPDX-License-Identifier: Apache-2.0 */
/* Functions of single characters: letter case and code points. */
#include <utf8proc.h>

#include "sql/functions/sql_function.h"
#include "sql/functions/text/sql_chars.h"

enum letter_case { UPPER, INITIALS };

static bool lower(struct sql_call *call)
{
    struct buf out = {0};
    (void)sql_chars_lower(sql_text_arg(call, 0), &out);
    return sql_return_buf(call, &out);
}

static bool change_case(struct sql_call *call)
{
    struct bytes text = sql_text_arg(call, 0);
    int wanted = call->function->variant;
    struct buf out = {0};
    bool in_word = false;
    buf_reserve(&out, text.size);
    for (size_t at = 0; at < text.size;) {
        int32_t character = sql_char_next(text, &at);
        bool upper = wanted == UPPER || (wanted == INITIALS && !in_word);
        sql_char_put(&out, upper ? sql_char_upper(character) : sql_char_lower(character));
        in_word = wanted == INITIALS && sql_char_is_alphanumeric(character);
    }
    return sql_return_buf(call, &out);
}

static bool code_point(struct sql_call *call)
{
    struct bytes text = sql_text_arg(call, 0);
    size_t at = 0;
    return sql_return_integer(call, text.size > 0 ? sql_char_next(text, &at) : 0);
}

static bool character_of(struct sql_call *call)
{
    int32_t character = (int32_t)call->args[0].integer;
    if (character <= 0 || !utf8proc_codepoint_valid(character)) {
        return sql_fail(call->context,
                        character < 0 ? SQLSTATE_INVALID_PARAMETER_VALUE
                                      : SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                        "%d is not the number of a character that a text can hold", character);
    }
    struct buf out = {0};
    sql_char_put(&out, character);
    return sql_return_buf(call, &out);
}

static const struct sql_function functions[] = {
    {"lower", SQL_TEXT, {SQL_TEXT}, .call = lower},
    {"upper", SQL_TEXT, {SQL_TEXT}, change_case, .variant = UPPER},
    {"initcap", SQL_TEXT, {SQL_TEXT}, change_case, .variant = INITIALS},
    {"ascii", SQL_INT4, {SQL_TEXT}, .call = code_point},
    {"chr", SQL_TEXT, {SQL_INT4}, .call = character_of},
};

const struct sql_function_set sql_letter_functions = {functions, SQL_COUNT(functions)};
