/* SPDX-License-Identifier: Apache-2.0 */
/* Validates JSON text and decodes JSON strings, reporting failures as SQL errors. */
#include "sql/types/sql_json.h"

bool sql_json_check(struct sql_context *c, struct bytes text)
{
    size_t offset = 0;
    enum json_fault fault = json_reader_check(json_reader_trim(text), &offset);
    if (fault == JSON_TOO_DEEP) {
        return sql_fail(c, SQLSTATE_STATEMENT_TOO_COMPLEX, "json may have at most %d levels",
                        JSON_READER_DEPTH_MAX);
    }
    return fault == JSON_FINE ||
           sql_fail(c, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                    "invalid input syntax for type json at byte %zu", offset + 1);
}

bool sql_json_unquote(struct sql_context *c, struct bytes string, struct buf *out)
{
    enum json_fault fault = json_reader_unquote(string, out);
    return fault == JSON_FINE || sql_fail(c,
                                          fault == JSON_ZERO ? SQLSTATE_UNTRANSLATABLE_CHARACTER
                                                             : SQLSTATE_INVALID_TEXT_REPRESENTATION,
                                          "a text cannot hold \\u0000 or half of a surrogate pair");
}
