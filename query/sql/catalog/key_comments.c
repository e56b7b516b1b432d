/* SPDX-License-Identifier: Apache-2.0 */
/* Splits the stored comment of a constraint. */
#include "sql/catalog/key_comments.h"

#include <string.h>

#include "tsdb/catalog/table.h"

static bool is_only_index(const struct constraint *k)
{
    return k->kind == CONSTRAINT_UNIQUE_INDEX || k->kind >= CONSTRAINT_INDEX;
}

struct bytes key_comments_of_constraint(const struct constraint *k)
{
    size_t size =
        k->comment != NULL && !is_only_index(k) ? strcspn(k->comment, KEY_COMMENTS_SEPARATOR) : 0;
    return size > 0 ? bytes_of(k->comment, size) : bytes_str("");
}

const char *key_comments_of_index(const struct constraint *k)
{
    if (k->comment == NULL || is_only_index(k)) {
        return k->comment;
    }
    const char *separator = strstr(k->comment, KEY_COMMENTS_SEPARATOR);
    return separator != NULL ? separator + 1 : NULL;
}
