/* SPDX-License-Identifier: Apache-2.0 */
/* All kinds of steps of a transaction. Each reader of the list takes the columns that it needs:
 *
 *   column           meaning                                  read by
 *   kind, number     the number is its field in log.v1.Step   proto/transaction.h
 *   cluster version  below it, the step is refused            proto/transaction.c
 *   form             enum step_form                           proto/transaction.c
 *   action           as `tidemark wal dump` prints it         proto/transaction.c
 *   rights           its sender needs one on the table        tsdb/access/command_rights.c
 *   survey           checks it, and changes nothing           tsdb/transaction/transaction_survey.c
 *   conflicts        compares it with later commits           tsdb/transaction/conflicts.c
 *   overlay          shows it to its own transaction          tsdb/transaction/overlay.c
 *   apply            stores it, and cannot fail               tsdb/transaction/transaction_apply.c
 *
 * A function is NULL if it has nothing to do. A new step needs a row here and its functions. The
 * comment before a row names the format of the body. */
#ifndef TIDEMARK_PROTO_STEP_LIST_H
#define TIDEMARK_PROTO_STEP_LIST_H

#include "proto/tidemark/log/v1/log.fields.h"

/* clang-format off */
#define STEP_LIST(X)                                                                               \
    /* Body: tidemark.v1.WriteRequest */                                                                 \
    X(STEP_WRITE, PB_STEP_WRITE, 1, STEP_FORM_WRITE, "write", ACCESS_INSERT | ACCESS_UPDATE,       \
      survey_write, check_write, add_write, apply_write)                                           \
    /* Body: log.v1.SeriesChange */                                                                      \
    X(STEP_DELETE, PB_STEP_DELETE_ROWS, 1, STEP_FORM_SERIES, "delete",                             \
      ACCESS_DELETE | ACCESS_UPDATE, survey_series_change, check_series, add_change, apply_series) \
    /* Body: log.v1.SeriesChange */                                                                      \
    X(STEP_SET_TAGS, PB_STEP_SET_TAGS, 1, STEP_FORM_SERIES, "set_tags", ACCESS_UPDATE,             \
      survey_series_change, check_series, add_change, apply_series)                                \
    /* Body: log.v1.RowChange (row_change.h) */                                                          \
    X(STEP_UPDATE_ROWS, PB_STEP_UPDATE_ROWS, 1, STEP_FORM_ROWS, "update", ACCESS_UPDATE,           \
      survey_row_change, check_row_change, add_row_change, apply_rows)                             \
    /* Body: log.v1.RowChange */                                                                         \
    X(STEP_REMOVE_ROWS, PB_STEP_REMOVE_ROWS, 1, STEP_FORM_ROWS, "delete",                          \
      ACCESS_DELETE | ACCESS_UPDATE,                                                               \
      survey_row_change, check_row_change, add_row_change, apply_rows)                             \
    /* Body: log.v1.Stamp */                                                                             \
    X(STEP_STAMP, PB_STEP_STAMP, 1, STEP_FORM_OWN, NULL, 0, survey_stamp, NULL, NULL, NULL)        \
    /* Body: log.v1.Basis (table_steps.h) */                                                             \
    X(STEP_BASIS, PB_STEP_BASIS, 3, STEP_FORM_OWN, NULL, 0, NULL, NULL, NULL, NULL)                \
    /* Body: log.v1.Claims (table_steps.h) */                                                            \
    X(STEP_RESERVATIONS, PB_STEP_CLAIMS, 3, STEP_FORM_OWN, NULL, 0,                                \
      survey_reservations, NULL, NULL, apply_reservations)                                         \
    /* log.v1.Definition (table_steps.h); its action and rights depend on what it defines */       \
    X(STEP_DEFINITION, PB_STEP_DEFINITION, 3, STEP_FORM_OWN, NULL, 0,                              \
      survey_definition, NULL, add_bucket_change, apply_definition)                                \
    /* Body: log.v1.TableControl (table_steps.h) */                                                      \
    X(STEP_CONTROL, PB_STEP_CONTROL, 3, STEP_FORM_OWN, NULL, 0,                                    \
      NULL, NULL, NULL, apply_definition)                                                          \
    /* Body: see tsdb/transaction/recall_step.h */                                                           \
    X(STEP_RECALL, PB_STEP_RECALL, 3, STEP_FORM_OWN, NULL, 0,                                      \
      survey_recall, NULL, NULL, apply_recall)
/* clang-format on */

#endif
