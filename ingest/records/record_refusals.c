/* SPDX-License-Identifier: Apache-2.0 */
/* Attributes SQL errors to the records that caused them, and rejects those records. */
#include <stdio.h>

#include "ingest/records/record_parts.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/query/row_key.h"

bool sql_record_is_at_fault(const struct sql_error *error)
{
    const char *state = error->state;
    if (sqlstate_is(state, SQLSTATE_CLASS_SYNTAX_OR_ACCESS_RULE)) {
        return !sqlstate_is(state, SQLSTATE_INSUFFICIENT_PRIVILEGE);
    }
    return sqlstate_is(state, SQLSTATE_CLASS_DATA_EXCEPTION) ||
           sqlstate_is(state, SQLSTATE_CLASS_INTEGRITY_CONSTRAINT_VIOLATION) ||
           sqlstate_is(state, SQLSTATE_FEATURE_NOT_SUPPORTED) ||
           sqlstate_is(state, SQLSTATE_PROGRAM_LIMIT_EXCEEDED) ||
           sqlstate_is(state, SQLSTATE_STATEMENT_TOO_COMPLEX);
}

void sql_record_refuse(struct sql_records *records, struct record_entry *entry,
                       const struct sql_error *error)
{
    char reason[sizeof error->message + sizeof ": " + sizeof error->detail];
    if (entry->is_refused) {
        return;
    }
    entry->is_refused = true;
    (void)snprintf(reason, sizeof reason, "%s%s%s", error->message,
                   error->detail[0] != 0 ? ": " : "", error->detail);
    records->refuse(records->self, entry->record, reason, error->inner_cause,
                    sqlstate_is(error->state, SQLSTATE_DATATYPE_MISMATCH),
                    bytes_str(entry->bad_column != NULL ? entry->bad_column : ""));
}

void sql_record_refuse_row(struct sql_records *records, struct record_entry *row,
                           const struct sql_error *error)
{
    for (struct record_entry *entry = row; entry != NULL; entry = entry->next) {
        sql_record_refuse(records, entry, error);
    }
}

static bool gives_value(const struct sql_record *r, const struct table *t, struct key_fields fields)
{
    bool gives = false;
    for (size_t i = 0; i < fields.count; i++) {
        struct table_field field = table_field(t, fields.indexes[i]);
        for (size_t k = 0; !field.is_key && k < r->value_count; k++) {
            gives |= bytes_equal(r->values[k].name, bytes_str(field.name));
        }
    }
    return gives;
}

void sql_record_blame(struct sql_records *records, const struct catalog *catalog,
                      const char *database, struct record_entry *row, const struct sql_error *error)
{
    struct table *t = NULL;
    const struct constraint *k = NULL;
    if (row->next != NULL &&
        catalog_find(catalog, bytes_str(database), row->record->table, &t, NULL) == ERR_OK) {
        k = declarations_constraint_named(t, error->violation.constraint);
    }
    struct record_entry *last = NULL;
    for (struct record_entry *entry = row; k != NULL && entry != NULL; entry = entry->next) {
        if (!entry->is_refused && gives_value(entry->record, t, key_fields_of(t, k))) {
            last = entry;
        }
    }
    if (last != NULL) {
        sql_record_refuse(records, last, error);
    } else {
        sql_record_refuse_row(records, row, error);
    }
}

bool sql_record_row_is_refused(const struct record_entry *row)
{
    while (row != NULL && row->is_refused) {
        row = row->next;
    }
    return row == NULL;
}
