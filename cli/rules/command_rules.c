/* SPDX-License-Identifier: Apache-2.0 */
/* The command `tidemark rules load`, which stores a rule file of Prometheus in a database. */
#include "base/text/quote.h"
#include "cli/commands.h"
#include "cli/rules/rule_file.h"
#include "cli/sql/sql_connection.h"
#include "io/io_posix.h"

static void put_receivers(const struct cli *cli, struct buf *out)
{
    for (size_t i = 0; i < flag_list_count(cli->flags, "notify"); i++) {
        for (const char *p = flag_list_item(cli->flags, "notify", i); *p != '\0';
             p += strspn(p, ",")) {
            buf_printf(out, "%s", out->size > 0 ? ", " : "");
            quote_put(out, bytes_of(p, strcspn(p, ",")), '\'', '\'');
            p += strcspn(p, ",");
        }
    }
}

static enum err_code read_file(const char *path, struct rule_file *f, struct err *e)
{
    struct buf text = {0};
    enum err_code code = io_read_file(io_posix(), path, RULE_FILE_SIZE_MAX, &text, e);
    if (code == ERR_OK && rule_file_read(f, buf_bytes(&text), e) != ERR_OK) {
        code = err_wrap(e, "%s", path);
    }
    buf_deinit(&text);
    return code;
}

static bool ignore_message(void *owner, struct pg_message m)
{
    (void)owner;
    (void)m;
    return true;
}

static enum err_code send_file(struct cli *cli, struct rule_file *f, struct err *e)
{
    struct sql_connection c = {.cli = cli,
                               .database = cli_argument(cli, 0),
                               .application = "tidemark rules",
                               .take = ignore_message};
    buf_printf(&f->statement, "%s", flag_switch(cli->flags, "dry-run") ? " DRY RUN" : "");
    enum err_code code = sql_connection_open(&c, cli->cluster, e);
    if (code == ERR_OK) {
        code = sql_connection_run(&c, buf_bytes(&f->statement), e);
    }
    sql_connection_close(&c);
    return code;
}

static enum cli_exit print_summary(struct cli *cli, const struct rule_file *f)
{
    static const char *const columns[] = {"groups", "alerts", "recordings"};
    struct record_writer *w = cli_single(cli, columns, sizeof columns / sizeof columns[0]);
    record_uint(w, f->group_count);
    record_uint(w, f->alert_count);
    record_uint(w, f->record_count);
    record_close(w);
    if (flag_switch(cli->flags, "dry-run")) {
        cli_note(cli, "the rules are valid; nothing was changed");
    } else if (f->alert_count > 0 && f->receivers.size == 0) {
        cli_note(cli, "without --notify, these alerts send no messages");
    }
    return cli_done(cli);
}

static enum cli_exit run_load(struct cli *cli)
{
    enum cli_exit exit = CLI_OK;
    if (cli_cluster(cli, &exit) == NULL) {
        return exit;
    }
    const char *path = cli_argument(cli, 1);
    const char *slash = strrchr(path, '/');
    struct buf receivers = {0};
    struct err e = {0};
    put_receivers(cli, &receivers);
    struct rule_file f = {.name = flag_text(cli->flags, "name"),
                          .receivers = buf_bytes(&receivers)};
    if (f.name == NULL) {
        f.name = slash != NULL ? slash + 1 : path;
    }
    bool ok = read_file(path, &f, &e) == ERR_OK && send_file(cli, &f, &e) == ERR_OK;
    exit = ok ? print_summary(cli, &f) : cli_fail(cli, &e);
    buf_deinit(&f.statement);
    buf_deinit(&receivers);
    return exit;
}

static const struct flag_definition flags[] = {
    {.name = "notify",
     .type = FLAG_LIST,
     .value_name = "RECEIVER",
     .help = "a receiver of the file's alerts"},
    {.name = "name",
     .type = FLAG_TEXT,
     .value_name = "NAME",
     .help = "the name under which the file is stored; by default its name without the folder"},
    {.name = "dry-run", .type = FLAG_SWITCH, .help = "check the rules, and change nothing"},
};

static const struct cli_command commands[] = {
    {.path = "rules load",
     .arguments = "DB FILE",
     .arguments_min = 2,
     .arguments_max = 2,
     .arguments_are_files = true,
     .summary = "load a Prometheus file of alerting and recording rules",
     .details = "  It replaces the rules of an earlier file of that name, in one transaction.\n"
                "  In SQL, SHOW RULES lists them, and DROP RULES 'rules.yml' removes them.\n"
                "\n"
                "  Examples:\n"
                "    tidemark rules load metrics rules.yml --notify ops",
     .flags = flags,
     .flag_count = sizeof flags / sizeof flags[0],
     .run = run_load},
};

const struct cli_commands commands_of_rules = CLI_COMMANDS(commands);
