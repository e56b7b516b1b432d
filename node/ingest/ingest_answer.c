/* SPDX-License-Identifier: Apache-2.0 */
/* Hands the report or the error of an ingest request to its protocol. */
#include "node/ingest/ingest_internal.h"
#include "node/service/service_account.h"
#include "tsdb/access/access.h"
#include "tsdb/apply/loss_account.h"
#include "tsdb/series/series_limits.h"

/* Removes the names of tables and views that the writer may not see from its report. */
static void hide_names(struct ingest *in)
{
    struct actor actor = in->call.actor;
    if ((in->refusals.count == 0 && !write_losses_any(&in->losses)) ||
        access_is_admin(in->access, actor)) {
        return;
    }
    loss_account_hide_names(&in->losses, in->catalog, in->access, actor);
    const struct table *shown = loss_account_shown_table(in->catalog, in->access, actor);
    for (size_t i = 0; i < in->refusals.count; i++) {
        series_limits_hide_table(in->refusals.items[i].reason, shown);
    }
}

void ingest_answer(struct ingest *in)
{
    VERIFY(in->options.before.refused <= in->options.before.lines);
    hide_names(in);
    const struct ingest_report report = {
        .request = &in->request,
        .record_count = in->options.before.lines,
        .refused_count = in->options.before.refused,
        .refusals = in->refusals.items,
        .refusal_count = in->refusals.count,
        .losses = in->losses,
        .tally = &in->tally,
        .fails_for_expired = in->fails_for_expired,
        .database = catalog_find_database(in->catalog, in->options.database),
        .catalog = in->catalog,
    };
    in->request.protocol->answer(&in->call, &report);
}

void ingest_fail(struct ingest *in)
{
    const struct err *e = &in->err;
    CHECK(e->code != ERR_OK);
    if (e->code == ERR_NO_SPACE && in->may_have_stored) {
        const struct err full = *e;
        (void)err_set(&in->err, full.code, "%s; some rows of this request may be stored already",
                      full.text);
    }
    if (!call_is_open(&in->call) || in->request.caller != NULL ||
        !service_account_failure(&in->call, in->options.database, ingest_table_of(&in->request),
                                 e->code)) {
        write_tally_deinit(&in->tally); /* the writer will send the records again */
    }
    in->request.protocol->fail(&in->call, e);
}
