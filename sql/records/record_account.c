/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the records of SQL's writer for the write account, as tsdb/lines/line_account.h does for
 * plain tables. */
#include "proto/transaction.h"
#include "sql/changes/transaction_state.h"
#include "sql/records/record_parts.h"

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
        if (row->is_expired && !is_first) { /* storage counts the first */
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

void sql_record_account_table(const struct sql_execution *x, const struct record_rows *rows,
                              const struct table *table)
{
    struct overlap_writes writes = {.table = table};
    struct cursor steps = cursor_of(buf_bytes(&x->transaction->steps));
    struct step step;
    while (steps.size > 0 && transaction_next_step(&steps, &step, NULL) == ERR_OK) {
        if (step.kind == STEP_WRITE) {
            row_overlap_offer(&writes, step.body);
        }
    }
    uint64_t count = row_overlap_finish(&writes, x->context->catalog, rows->records->overlap);
    write_tally_add(rows->attempt, bytes_str(table->name), WRITE_REASON_REPLACED, count,
                    (struct bytes){0});
}
