/* SPDX-License-Identifier: Apache-2.0 */
/* Finds and names the columns for which history lacks aggregates or groups. */
#include "sql/describe/history_omissions.h"

#include "sql/catalog/sql_stored_type.h"
#include "sql/core/sql_strings.h"
#include "tsdb/catalog/catalog.h"

enum { LISTED_SIZE_MAX = 100 };

static const char *const phrases[OMISSION_COUNT] = {
    [OMISSION_SUMS] = "sum, avg, min and max of",
    [OMISSION_GROUPS] = "groups by",
    [OMISSION_EXCEPTED] = "all aggregates of",
};

static bool may_name_device(enum sql_type type)
{
    return (type >= SQL_INT2 && type <= SQL_INT8) || (type >= SQL_TEXT && type <= SQL_BPCHAR) ||
           type == SQL_UUID || type == SQL_INET;
}

static bool has_omission(const struct table *t, size_t place, enum history_omission omission)
{
    if (t->columns[place].declared.lacks_history) {
        return omission == OMISSION_EXCEPTED;
    }
    struct sql_stored_type s = sql_stored_type_of(t, table_column_index(place));
    if (omission == OMISSION_SUMS) {
        return s.type == SQL_INTERVAL;
    }
    return omission == OMISSION_GROUPS && table_traits(t)->keeps_equal_times && t->tag_count == 0 &&
           may_name_device(s.type);
}

/* A column keeps its id when it is renamed, and its name when the table is rewritten. */
static bool had_omission(const struct table *known, const struct table *t, size_t place,
                         enum history_omission omission)
{
    if (known == NULL || !table_has_history(known)) {
        return false;
    }
    const struct column *c = &t->columns[place];
    size_t old = known->id == t->id ? table_place_of_id(known, c->id)
                                    : table_find_column(known, bytes_str(c->name), 0);
    return old != SIZE_MAX && has_omission(known, old, omission);
}

static struct sql_list omitted_columns(struct sql_arena *a, const struct table *t,
                                       const struct table *known, enum history_omission omission)
{
    struct sql_list names = {0};
    for (size_t i = 1; table_has_history(t) && i < t->column_count; i++) {
        if (has_omission(t, i, omission) && !had_omission(known, t, i, omission)) {
            sql_names_add(a, &names, t->columns[i].name);
        }
    }
    return names;
}

static const char *list_names(struct sql_arena *a, struct sql_list names, size_t size_max)
{
    struct buf text = {0};
    uint32_t i = 0;
    for (; i < names.count && (i == 0 || text.size + strlen(sql_name_at(names, i)) < size_max);
         i++) {
        buf_printf(&text, "%s\"%s\"", i > 0 ? ", " : "", sql_name_at(names, i));
    }
    if (i < names.count) {
        buf_printf(&text, " and %u more", names.count - i);
    }
    return sql_keep_buf(a, &text);
}

const char *history_omitted_names(struct sql_arena *a, struct sql_list names)
{
    return list_names(a, names, LISTED_SIZE_MAX);
}

const char *history_omission_text(struct sql_arena *a, const struct table *t,
                                  const struct table *known, enum history_omission omission)
{
    struct sql_list names = omitted_columns(a, t, known, omission);
    return names.count > 0
               ? sql_printf(a, "%s %s", phrases[omission], history_omitted_names(a, names))
               : NULL;
}

const char *history_omissions_text(struct sql_arena *a, const struct table *t)
{
    const char *text = "";
    for (enum history_omission i = 0; i < OMISSION_COUNT; i++) {
        struct sql_list names = omitted_columns(a, t, NULL, i);
        if (names.count > 0) {
            text = sql_printf(a, "%s%s%s %s", text, text[0] != '\0' ? "; " : "", phrases[i],
                              list_names(a, names, SIZE_MAX));
        }
    }
    return text[0] != '\0' ? text : NULL;
}
