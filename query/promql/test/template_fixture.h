/* SPDX-License-Identifier: Apache-2.0 */
/* Expands a template in a statement. Include promql_fixture.h or fuzz_fixture.h first. */
#ifndef TIDEMARK_PROMQL_TEST_TEMPLATE_FIXTURE_H
#define TIDEMARK_PROMQL_TEST_TEMPLATE_FIXTURE_H

#include "promql/templates/promql_template.h"
#include "sql/session/sql_language.h"
#include "sql/session/sql_statement_kind.h"

/* The caller sets the first fields, and frees the buffers. */
struct template_case {
    struct bytes text;
    bool is_trial;

    struct buf out;
    struct buf faults; /* a line for each */
    struct sql_error error;
};

static void template_case_expand(struct sql_execution *x, void *argument)
{
    struct template_case *k = argument;
    struct template_batch batch = {.arena = x->arena, .time_ms = 450000, .is_trial = k->is_trial};
    struct template_data data = {.labels = bytes_str("\1x\14{{$value}}é"), .value = -1.5};
    template_expand(&batch, template_parse(x->arena, k->text), &data, &k->out);
    for (uint32_t i = 0; i < data.faults.count; i++) {
        const struct template_fault *fault = data.faults.items[i];
        buf_printf(&k->faults, "%s\n", fault->text);
    }
}

static bool template_case_run(struct sql_session *session, struct template_case *k)
{
    struct sql_language_call call = {.session = session};
    const struct sql_language_work work = {bytes_str("template"), true, template_case_expand, k};
    return sql_language_run(&call, &work, &k->error);
}

#endif
