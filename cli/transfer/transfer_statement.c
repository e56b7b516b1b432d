/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the statement of an export or import, runs it, and shows its progress. */
#include "base/text/quote.h"
#include "cli/backup/cli_store.h"
#include "cli/import/import_report.h"
#include "cli/transfer/transfer_commands.h"
#include "io/io_posix.h"

void transfer_put_name(struct transfer *t, const char *name)
{
    quote_put(&t->statement, bytes_str(name), '"', '"');
}

void transfer_put_table(struct transfer *t, const struct cli_table *table)
{
    transfer_put_name(t, table->database);
    buf_printf(&t->statement, ".public.");
    transfer_put_name(t, table->table);
}

void transfer_put_option(struct transfer *t, struct bytes name, const char *value)
{
    buf_printf(&t->statement, "%s", t->has_options ? ", " : " WITH ");
    t->has_options = true;
    quote_put(&t->statement, name, '"', '"');
    if (value != NULL) {
        buf_printf(&t->statement, " = ");
        quote_put(&t->statement, bytes_str(value), '\'', '\'');
    }
}

void transfer_put_flags(struct transfer *t)
{
    const struct flag_set *flags = t->cli->flags;
    for (size_t i = 0; i < flag_list_count(flags, "option"); i++) {
        const char *option = flag_list_item(flags, "option", i);
        size_t size = strcspn(option, "=");
        transfer_put_option(t, bytes_of(option, size),
                            option[size] != 0 ? option + size + 1 : NULL);
    }
    if (flag_switch(flags, "meta-only")) {
        transfer_put_option(t, bytes_str("meta_only"), NULL);
    }
    if (flag_switch(flags, "data-only")) {
        transfer_put_option(t, bytes_str("data_only"), NULL);
    }
}

enum err_code transfer_locate(struct transfer *t, const char *argument,
                              struct export_writer_options *out, struct err *e)
{
    if (strstr(argument, "://") == NULL) {
        *out = (struct export_writer_options){.dir.root = argument, .path = ""};
        return ERR_OK;
    }
    t->store = cli_store_open(t->cli);
    *out = (struct export_writer_options){.dir = {.root = "", .store = t->store}, .path = t->url};
    return object_url_read_place(bytes_str(argument), t->url, e);
}

enum err_code transfer_run(struct transfer *t, struct err *e)
{
    t->connection.cli = t->cli;
    /* Override the database's defaults, which are meant for application queries and could abort a
     * transfer. */
    t->connection.options =
        "-c default_transaction_read_only=off -c statement_timeout=0 -c lock_timeout=0";
    enum err_code code = sql_connection_open(&t->connection, t->cli->cluster, e);
    t->started_us = io_monotonic_us(io_posix());
    if (code == ERR_OK) {
        code = sql_connection_run(&t->connection, buf_bytes(&t->statement), e);
    }
    transfer_erase_progress(t);
    sql_connection_close(&t->connection);
    return code;
}

void transfer_deinit(struct transfer *t)
{
    export_writer_close(t->writer);
    object_store_close(t->store);
    buf_deinit(&t->statement);
}

void transfer_count(struct transfer *t, struct export_piece piece)
{
    if (piece.kind == EXPORT_FILE) {
        (void)snprintf(t->file, sizeof t->file, "%.*s", (int)piece.bytes.size,
                       (const char *)piece.bytes.data);
        t->file_count++;
        return;
    }
    t->size += piece.bytes.size;
    uint64_t now_us = io_monotonic_us(io_posix());
    uint64_t last_us = t->shown_us > 0 ? t->shown_us : t->started_us;
    if (!t->cli->progress || t->cli->quiet ||
        now_us - last_us < UINT64_C(1000) * IMPORT_PROGRESS_EVERY_MS) {
        return;
    }
    t->shown_us = now_us;
    char bar[IMPORT_BAR_SIZE];
    double mib = (double)t->size / (double)LIMIT_MIB;
    (void)fprintf(t->cli->err, "\r\x1b[K%s%.0f MiB  %.0f MiB/s  %.28s",
                  import_progress_bar(t->size, t->size_total, bar), mib,
                  mib * 1e6 / (double)(now_us - t->started_us), t->file);
    (void)fflush(t->cli->err);
}

void transfer_erase_progress(struct transfer *t)
{
    if (t->shown_us > 0) {
        (void)fputs("\r\x1b[K", t->cli->err);
    }
    t->shown_us = 0;
}
