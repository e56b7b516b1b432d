/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the columns in a COPY of Telegraf that may be tags. */
#include "sql/statements/telegraf_rows.h"

#include "sql/core/client_behaviour.h"
#include "sql/session/sql_transaction.h"
#include "sql/statements/key_guard.h"

static bool take_request(void *self, struct bytes request)
{
    const struct key_guard *g = self;
    if (!key_guard_check(g, request)) {
        return false;
    }
    struct buf taken = {0};
    buf_put_bytes(&taken, request);
    return sql_transaction_write(g->x->transaction, g->x->context, g->targets->table, &taken) &&
           sql_continue(g->x->context);
}

/* Returns the position after the last target that may be a tag. */
static size_t find_end_of_tags(const struct sql_targets *targets)
{
    const struct sql_column *first = &targets->columns[1];
    if (strcmp(first->name, "tag_id") == 0 ||
        (strcmp(first->name, "tags") == 0 && first->type == SQL_JSONB)) {
        return 2; /* this column stands for all tags */
    }
    size_t end = 1;
    for (size_t i = 1; i < targets->count; i++) {
        enum sql_type type = targets->columns[i].type;
        if (table_field(targets->table, targets->indexes[i]).is_tag ||
            (i == end && (type == SQL_TEXT || type == SQL_VARCHAR))) {
            end = i + 1;
        }
    }
    return end;
}

static bool is_marked_as_field(struct table_field f)
{
    const char *comment = f.declared->comment;
    return comment != NULL &&
           bytes_equal(bytes_of(comment, strcspn(comment, " ")), bytes_str("field"));
}

void telegraf_rows_guard(struct sql_execution *x, const struct sql_targets *targets,
                         struct sql_row_writer *writer)
{
    if (targets->count < 2 || !table_traits(targets->table)->replaces_duplicates ||
        targets->indexes[0].in_storage != 0 || !client_has(x->context, CLIENT_COPY_GUARDS_SERIES)) {
        return;
    }
    struct key_guard *g = sql_new(x->arena, 1, sizeof *g);
    *g = (struct key_guard){
        .x = x,
        .targets = targets,
        .may_be_tag = sql_new(x->arena, targets->count, sizeof(bool)),
        .advice = "if it is a tag, rename the column and ADD PRIMARY TAG in its place; "
                  "otherwise give it the comment 'field'"};
    size_t end = find_end_of_tags(targets);
    bool is_needed = false;
    for (size_t i = 1; i < end; i++) {
        struct table_field f = table_field(targets->table, targets->indexes[i]);
        g->may_be_tag[i] = !f.is_key && !is_marked_as_field(f);
        is_needed |= g->may_be_tag[i];
    }
    if (is_needed) {
        sql_row_writer_divert(writer, take_request, g);
    }
}
