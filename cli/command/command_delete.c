/* SPDX-License-Identifier: Apache-2.0 */
/* The command `tidemark delete`, which deletes rows by time range and tags. */
#include <inttypes.h>
#include <stdio.h>

#include "cli/client/filter_review.h"
#include "cli/client/row_selection.h"
#include "cli/client/table_definition.h"
#include "cli/commands.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/tidemark/v1/data.pb-c.h"
#include "proto/wire.h"

struct deletion {
    struct cli *cli;
    struct cli_table name;
    struct buf selection; /* encoded fields shared by the counting scan and the delete */
    bool counted;
    uint64_t rows;  /* matching rows; valid if 'counted' */
    bool ambiguous; /* an earlier attempt may have taken effect; see cluster_call() */
};

/* Encodes the row selection with the table's id, so that the count and the delete cannot refer to
 * different tables of the same name. */
static enum err_code read_selection(struct deletion *d, struct err *e)
{
    struct table_lookup lookup = {0};
    enum err_code code = table_lookup(d->cli, &d->name, false, &lookup, e);
    if (code == ERR_OK && !table_has_time(lookup.table)) {
        code = table_refer_to_sql(lookup.table, "use DELETE in 'tidemark sql'", e);
    }
    if (code == ERR_OK) {
        code = row_selection_put(d->cli->flags, lookup.table, &d->selection, e);
    }
    table_lookup_deinit(&lookup);
    return code;
}

static enum err_code count_rows(struct deletion *d, struct err *e)
{
    struct buf message = {0};
    wire_put_str(&message, PB_SCAN_REQUEST_DATABASE, d->name.database);
    wire_put_str(&message, PB_SCAN_REQUEST_TABLE, d->name.table);
    buf_put_bytes(&message, buf_bytes(&d->selection));
    wire_put_uint(&message, PB_SCAN_REQUEST_COUNT_ONLY, 1);
    enum err_code code = cluster_count_rows(d->cli->cluster, buf_bytes(&message), &d->rows, e);
    d->counted = code == ERR_OK;
    buf_deinit(&message);
    return code;
}

static enum err_code carry_out(struct deletion *d, struct err *e)
{
    static const char *const columns[] = {"done", "rows", "series", "index"};
    struct buf fields = {0};
    ProtobufCMessage *message = NULL;
    wire_put_str(&fields, PB_DELETE_REQUEST_DATABASE, d->name.database);
    wire_put_str(&fields, PB_DELETE_REQUEST_TABLE, d->name.table);
    buf_put_bytes(&fields, buf_bytes(&d->selection));
    struct cluster_request request = {.path = "/tidemark.v1.Data/Delete",
                                      .message = buf_bytes(&fields)};
    enum err_code code =
        cluster_ask_once(d->cli->cluster, &request, &tidemark__v1__delete_response__descriptor,
                         &message, &d->ambiguous, e);
    buf_deinit(&fields);
    if (code != ERR_OK) {
        return code;
    }
    const Tidemark__V1__DeleteResponse *answer = (const Tidemark__V1__DeleteResponse *)message;
    struct record_writer *w = cli_single(d->cli, columns, 4);
    record_str(w, "deleted");
    if (d->counted) {
        record_uint(w, d->rows);
    } else {
        record_null(w);
    }
    record_uint(w, answer->series);
    record_uint(w, answer->index);
    record_close(w);
    if (answer->keeps_frozen_buckets) {
        (void)fputs("tidemark: warning: a materialized view still counts the deleted rows in its "
                    "frozen buckets, or the table's history does. To remove a view's buckets, use "
                    "DELETE on the view in 'tidemark sql'. To remove history, delete by --tags, "
                    "for all times or with --from\n",
                    d->cli->err);
    }
    if (answer->changes_old_buckets) {
        (void)fputs(
            "tidemark: warning: a materialized view follows this delete in buckets that are "
            "older than its start_offset. To keep such buckets, use drop_chunks() in "
            "'tidemark sql'\n",
            d->cli->err);
    }
    protobuf_c_message_free_unpacked(message, NULL);
    return ERR_OK;
}

/* Asks for confirmation. Returns false if the user declines. */
static bool confirm(struct deletion *d)
{
    char question[CLI_TABLE_NAME_SIZE + 200];
    (void)snprintf(question, sizeof question, "Delete %" PRIu64 " rows of '%s.%s'?", d->rows,
                   d->name.database, d->name.table);
    return cli_confirm(d->cli, question);
}

static enum cli_exit run(struct deletion *d)
{
    struct err e = {0};
    enum err_code code = read_selection(d, &e);
    if (code == ERR_OK && !flag_switch(d->cli->flags, "yes")) {
        code = count_rows(d, &e);
        if (code == ERR_OK && !confirm(d)) {
            cli_note(d->cli, "nothing was deleted");
            return CLI_FAILED;
        }
    }
    if (code == ERR_OK) {
        code = carry_out(d, &e);
    }
    return code == ERR_OK ? cli_done(d->cli) : cli_fail_change(d->cli, &e, d->ambiguous);
}

static enum cli_exit run_delete(struct cli *cli)
{
    struct deletion d = {.cli = cli};
    struct err e = {0};
    enum cli_exit exit = CLI_OK;
    if (cli_table_of(cli, cli_argument(cli, 0), &d.name, &e) != ERR_OK ||
        row_selection_check(cli->flags, &e) != ERR_OK) {
        return cli_usage(cli, "%s", e.text);
    }
    if (cli_cluster(cli, &exit) == NULL) {
        return exit;
    }
    exit = filter_review(cli, &(struct filter_review_options){.table = &d.name});
    if (exit == CLI_OK) {
        exit = run(&d);
    }
    buf_deinit(&d.selection);
    return exit;
}

static const struct flag_definition flags[] = {
    ROW_SELECTION_FLAGS,
    {.name = "yes",
     .type = FLAG_SWITCH,
     .help = "do not count the rows and do not ask for confirmation on a terminal"},
};

static const struct cli_command commands[] = {
    {.path = "delete",
     .arguments = "DB.TABLE",
     .arguments_min = 1,
     .arguments_max = 1,
     .summary = "delete rows of a table",
     .details =
         "  Deletes the rows that scan prints for the same --from, --until and --tags. Rows that\n"
         "  are written after the delete are not affected.\n"
         "\n"
         "  Example:\n"
         "    tidemark delete metrics.cpu --tags host=web1 --until 2026-01-01",
     .flags = flags,
     .flag_count = sizeof flags / sizeof flags[0],
     .run = run_delete},
};

const struct cli_commands commands_of_delete = CLI_COMMANDS(commands);
