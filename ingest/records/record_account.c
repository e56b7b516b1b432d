/* SPDX-License-Identifier: Apache-2.0 */
/* Counts lost and suspicious records in the write account when they are stored through SQL, as
 * ingest/lines/line_account.h does for plain tables. */
#include "base/mem.h"
#include "ingest/records/record_parts.h"
#include "proto/transaction.h"
#include "sql/session/sql_single_statement.h"
#include "sql/transaction/transaction_state.h"

static bool is_number(const struct sql_record_value *v)
{
    return v->type == SQL_RECORD_INTEGER || v->type == SQL_RECORD_UNSIGNED ||
           v->type == SQL_RECORD_FLOAT;
}

static long double number_of(const struct sql_record_value *v)
{
    if (v->type != SQL_RECORD_FLOAT) {
        return v->type == SQL_RECORD_INTEGER ? (long double)(int64_t)v->word : (long double)v->word;
    }
    double real = 0;
    memcpy(&real, &v->word, sizeof real);
    return real;
}

bool sql_record_values_equal(const struct sql_record_value *a, const struct sql_record_value *b)
{
    if (a->type != b->type) {
        return is_number(a) && is_number(b) && number_of(a) == number_of(b);
    }
    return is_number(a) || a->type == SQL_RECORD_BOOL ? a->word == b->word
                                                      : bytes_equal(a->text, b->text);
}

void sql_record_account_row(const struct record_rows *rows, const struct record_entry *row)
{
    const struct bytes none = {0};
    struct bytes table = row->record->table;
    bool is_first = true;
    for (const struct record_entry *k = row; k != NULL; k = k->next) {
        if (k->is_refused) {
            continue;
        }
        /* The storage engine already counts the first record of an expired row. */
        if (row->is_expired && !is_first) {
            write_tally_add(rows->attempt, table, WRITE_REASON_EXPIRED, 1, none);
        } else if (k->differs_in_value) {
            write_tally_add(
                rows->attempt, table,
                k->differs_in_tag ? WRITE_REASON_TAG_OUTSIDE_KEY : WRITE_REASON_REPLACED, 1, none);
        }
        uint32_t reasons = rows->records->doubts |
                           (row->is_in_1970 ? write_reason_bit(WRITE_REASON_TIME_IN_1970) : 0);
        write_tally_add_doubts(rows->attempt, table, (struct write_doubts){.reasons = reasons}, 1);
        write_tally_add_doubts(rows->attempt, table, k->record->doubts, 1);
        is_first = false;
    }
}

/* Finds the next write to a replacing table. Returns that table, or NULL at the end. */
static const struct table *next_write(const struct catalog *c, struct cursor *steps,
                                      struct step *step)
{
    while (steps->size > 0 && transaction_next_step(steps, step, NULL) == ERR_OK) {
        if (step->kind != STEP_WRITE) {
            continue;
        }
        struct command_object object = step_object(step);
        struct table *t = NULL;
        if (catalog_find(c, object.database, object.table, &t, NULL) == ERR_OK &&
            table_traits(t)->replaces_duplicates) {
            return t;
        }
    }
    return NULL;
}

void sql_record_keep_writes(const struct sql_execution *x, struct sql_records *records)
{
    struct cursor steps = cursor_of(buf_bytes(&x->transaction->steps));
    struct step step;
    records->writes.size = records->committed_size;
    while (records->tally != NULL && next_write(x->context->catalog, &steps, &step) != NULL) {
        transaction_put_step(&records->writes, &step);
    }
}

static void count_replaced(const struct catalog *c, const struct sql_records *records)
{
    struct overlap_writes *tables = NULL;
    size_t count = 0;
    size_t capacity = 0;
    struct cursor steps = cursor_of(bytes_of(records->writes.data, records->committed_size));
    struct step step;
    for (const struct table *t; (t = next_write(c, &steps, &step)) != NULL;) {
        size_t i = 0;
        while (i < count && tables[i].table != t) {
            i++;
        }
        if (i == count) {
            tables = mem_grow(tables, &capacity, ++count, sizeof *tables);
            tables[i] = (struct overlap_writes){.table = t};
        }
        row_overlap_offer(&tables[i], step.body);
    }
    for (size_t i = 0; i < count; i++) {
        struct bytes name = bytes_str(tables[i].table->name);
        write_tally_add(records->tally, name, WRITE_REASON_REPLACED,
                        row_overlap_finish(&tables[i], c, records->overlap), (struct bytes){0});
    }
    mem_free(tables);
}

void sql_records_finish(struct sql_session *s, struct sql_records *records)
{
    if (records->committed_size > 0) {
        const struct sql_backend *backend = sql_session_settings(s)->backend;
        struct catalog *c = backend->catalog(backend->self);
        if (c != NULL) {
            count_replaced(c, records);
        }
        catalog_unref(c);
    }
    buf_deinit(&records->writes);
    records->committed_size = 0;
}
