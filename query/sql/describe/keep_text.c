/* SPDX-License-Identifier: Apache-2.0 */
/* Prints the history policy of a table or a database. */
#include "sql/describe/keep_text.h"

#include "sql/core/sql_strings.h"
#include "tsdb/catalog/history.h"

static const char *without_keyword(struct sql_arena *a, struct buf *clause)
{
    const char *text = sql_keep_buf(a, clause);
    return text + strlen("KEEP ");
}

const char *keep_text_of_table(struct sql_arena *a, const struct table *t)
{
    if (!table_has_history(t)) {
        return t->declared.history.is_own ? "off" : NULL;
    }
    struct buf text = {0};
    history_policy_print(&t->declared.history, t->retention_ms, &text);
    size_t count = 0;
    for (size_t i = 1; i < t->column_count; i++) {
        if (t->columns[i].declared.lacks_history) {
            buf_printf(&text, "%s", count++ == 0 ? " EXCEPT (" : ", ");
            sql_quote_name(bytes_str(t->columns[i].name), &text);
        }
    }
    buf_printf(&text, "%s", count > 0 ? ")" : "");
    return without_keyword(a, &text);
}

const char *keep_text_of_database(struct sql_arena *a, const struct database *d)
{
    if (d == NULL || (d->history.level_count == 0 && !history_keeps_only_rows(d))) {
        return NULL;
    }
    struct buf text = {0};
    history_policy_print(&d->history, d->retention_ms, &text);
    return without_keyword(a, &text);
}
