/* SPDX-License-Identifier: Apache-2.0 */
/* Prints the result of a drill. */
#include <inttypes.h>

#include "cli/drill/drill.h"

static void put_events(const struct drill *d, struct json_writer *j)
{
    json_key(j, "events");
    json_begin_array(j);
    for (const struct drill_event *v = d->events; v < d->events + d->event_count; v++) {
        json_begin_object(j);
        json_put_uint(j, "at_ms", v->at_ms);
        json_put_str(j, "event", v->kind);
        json_put_str(j, "node", v->node != NULL ? v->node->name : "");
        json_put_uint(j, "gap_ms", v->gap_ms);
        json_end(j);
    }
    json_end(j);
}

static void put_finding(const struct drill *d, struct json_writer *j, const char *key,
                        uint64_t count)
{
    json_key(j, key);
    if (d->has_read_rows) {
        json_uint(j, count);
    } else {
        json_null(j);
    }
}

static void put_summary(const struct drill *d, const struct drill_totals *t, struct json_writer *j)
{
    json_put_bool(j, "passed", d->failure.code == ERR_OK);
    json_put_str(j, "failure", d->failure.code == ERR_OK ? "" : d->failure.text);
    json_put_uint(j, "rows_acknowledged", t->acknowledged);
    json_put_uint(j, "rows_unacknowledged", t->unacknowledged);
    put_finding(d, j, "rows_lost", t->lost);
    put_finding(d, j, "rows_doubled", t->doubled);
    put_finding(d, j, "rows_foreign", t->foreign);
    json_put_uint(j, "gap_ms_max", d->flow.gap_ms_max);
    json_put_uint(j, "nodes_compared", d->roster.hashed_count);
    json_key(j, "nodes_agree");
    if (d->agreement == DRILL_NOT_COMPARED) {
        json_null(j);
    } else {
        json_bool(j, d->agreement == DRILL_AGREE);
    }
    put_events(d, j);
}

void drill_report(const struct drill *d)
{
    static const char *const columns[] = {"name", "rows_acknowledged", "retries", "gap_ms_max",
                                          "hash"};
    struct drill_totals totals = drill_ledger_totals(&d->ledger);
    struct record_writer *out =
        cli_list(d->cli, "nodes", columns, sizeof columns / sizeof *columns);
    struct json_writer *json = record_json(out);
    if (json != NULL) {
        put_summary(d, &totals, json);
    }
    for (const struct drill_writer *w = d->writers; w < d->writers + d->roster.count; w++) {
        record_str(out, w->node->name);
        record_uint(out, w->flow.rows);
        record_uint(out, w->retries);
        record_uint(out, w->flow.gap_ms_max);
        if (w->node->has_hash) {
            record_str(out, w->node->hash);
        } else {
            record_null(out);
        }
    }
    record_close(out);
    (void)text_sink_flush(&d->cli->out);
    if (d->failure.code == ERR_OK) {
        cli_note(d->cli,
                 "passed: %" PRIu64 " rows acknowledged, none lost or doubled; writes stopped for "
                 "at most %" PRIu64 " ms; %zu of %zu nodes compared, and they agree",
                 totals.acknowledged, d->flow.gap_ms_max, d->roster.hashed_count, d->roster.count);
    }
}
