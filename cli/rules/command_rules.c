/* SPDX-License-Identifier: Apache-2.0 */
/* The command `tidemark rules load`, which stores Prometheus's rule files in a database. */
#include <limits.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/text/quote.h"
#include "cli/commands.h"
#include "cli/rules/rule_sources.h"
#include "cli/sql/sql_connection.h"
#include "io/io_posix.h"

/* The columns of SHOW RULES that a load reads. */
enum { COLUMN_NAME = 0, COLUMN_FILE = 8, COLUMN_GROUP = 9, COLUMN_COUNT };

struct load {
    struct cli *cli;
    struct buf receivers;
    struct rule_sources sources;
    struct sql_connection connection;
};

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

static enum err_code read_files(struct load *l, struct err *e)
{
    struct rule_sources *s = &l->sources;
    struct buf text = {0};
    enum err_code code = ERR_OK;
    for (size_t i = 1; code == ERR_OK && i < flag_argument_count(l->cli->flags); i++) {
        code = rule_sources_add(s, cli_argument(l->cli, i), e);
    }
    for (size_t i = 0; code == ERR_OK && i < s->count; i++) {
        struct rule_source *f = &s->items[i];
        f->file.receivers = buf_bytes(&l->receivers);
        buf_reset(&text);
        code = io_read_file(s->io, f->path, RULE_FILE_SIZE_MAX, &text, e);
        if (code == ERR_OK && rule_file_read(&f->file, buf_bytes(&text), e) != ERR_OK) {
            code = err_wrap(e, "%s", f->path);
        }
    }
    buf_deinit(&text);
    return code;
}

/* --- what a load replaces --- */

static bool take_stored_rule(void *load, struct pg_message m)
{
    struct load *l = load;
    struct cursor in = cursor_of(m.body);
    struct bytes values[COLUMN_COUNT];
    if (m.type == PG_DATA_ROW && pg_take_u16(&in) >= COLUMN_COUNT) {
        for (size_t i = 0; i < COLUMN_COUNT; i++) {
            values[i] = pg_take_value(&in);
        }
        buf_put_blob(&l->sources.stored, values[COLUMN_FILE]);
        buf_put_blob(&l->sources.stored, values[COLUMN_GROUP]);
        buf_put_blob(&l->sources.stored, values[COLUMN_NAME]);
    }
    return true;
}

/* Prints the node's warnings also under --quiet, because they name the rules that are removed. */
static enum err_code run_statement(struct load *l, struct bytes statement, bool shows_warnings,
                                   struct err *e)
{
    bool was_quiet = l->cli->quiet;
    l->cli->quiet = !shows_warnings;
    enum err_code code = sql_connection_run(&l->connection, statement, e);
    l->cli->quiet = was_quiet;
    return code;
}

static enum err_code name_files(struct load *l, struct err *e)
{
    enum err_code code = run_statement(l, bytes_str("SHOW RULES"), false, e);
    if (code != ERR_OK) {
        return code;
    }
    if (flag_text(l->cli->flags, "name") != NULL) {
        l->sources.items[0].name = flag_text(l->cli->flags, "name");
    } else {
        rule_sources_choose_names(&l->sources);
    }
    return ERR_OK;
}

/* An empty file is more often an accident than a wish. */
static enum err_code check_empty(const struct load *l, const struct rule_source *f, struct err *e)
{
    size_t count = rule_sources_compare(&l->sources, &f->file, f->name).stored_count;
    if (count > 0) {
        return err_set(
            e, ERR_INVALID,
            "%s: the file has no rules, but %zu are stored as '%s'; DROP RULES removes them",
            f->path, count, f->name);
    }
    return ERR_OK;
}

static bool may_replace(struct load *l, const struct rule_source *f)
{
    struct rule_overlap o = rule_sources_compare(&l->sources, &f->file, f->name);
    if (o.stored_count == 0 || o.shares_group || flag_switch(l->cli->flags, "yes")) {
        return true;
    }
    char *question =
        mem_format("%s shares no group with the stored file '%s'. Remove its %zu %s?", f->path,
                   f->name, o.stored_count, o.stored_count == 1 ? "rule" : "rules");
    bool is_confirmed = cli_confirm(l->cli, question);
    mem_free(question);
    return is_confirmed;
}

/* --- sending --- */

/* Sends the files that have rules as one statement, or checks 'only' if that is not NULL. */
static enum err_code send_files(struct load *l, const struct rule_source *only, struct err *e)
{
    struct buf statement = {0};
    for (size_t i = 0; i < l->sources.count; i++) {
        const struct rule_source *f = &l->sources.items[i];
        if (f->file.group_count > 0 && (only == NULL || f == only)) {
            buf_printf(&statement, "%s", statement.size == 0 ? "CREATE OR REPLACE RULES " : ", ");
            quote_put(&statement, bytes_str(f->name), '\'', '\'');
            buf_printf(&statement, " (");
            buf_put_bytes(&statement, buf_bytes(&f->file.groups));
            buf_printf(&statement, ")");
        }
    }
    if (statement.size == 0) {
        return ERR_OK;
    }
    if (only != NULL || flag_switch(l->cli->flags, "dry-run")) {
        buf_printf(&statement, " DRY RUN");
    }
    enum err_code code = run_statement(l, buf_bytes(&statement), only == NULL, e);
    buf_deinit(&statement);
    return code == ERR_OK || only == NULL ? code : err_wrap(e, "%s", only->path);
}

/* Checks each file by itself, so that an error can name it. */
static enum err_code check_files(struct load *l, struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < l->sources.count && code == ERR_OK; i++) {
        const struct rule_source *f = &l->sources.items[i];
        if (f->file.group_count == 0) {
            code = check_empty(l, f, e);
        } else if (l->sources.count > 1) {
            code = send_files(l, f, e);
        }
    }
    return code;
}

static enum err_code confirm(struct load *l, struct err *e)
{
    for (size_t i = 0; i < l->sources.count; i++) {
        if (!may_replace(l, &l->sources.items[i])) {
            return err_set(e, ERR_INVALID,
                           "nothing was loaded; to keep both files, give this one a --name");
        }
    }
    return ERR_OK;
}

static void note_name(struct cli *cli, const struct rule_source *f)
{
    if (f->file.group_count == 0) {
        cli_note(cli, "%s has no rules", f->path);
    } else if (strchr(f->name, '/') != NULL && flag_text(cli->flags, "name") == NULL) {
        cli_note(cli, "%s has the name '%s'", f->path, f->name);
    }
    if (f->twin.size > 0) {
        cli_note(
            cli,
            "WARNING: rules of %s also run in the stored file '%.*s'; if that is an older copy, "
            "remove it with DROP RULES",
            f->path, (int)f->twin.size, (const char *)f->twin.data);
    }
}

static enum cli_exit print_summary(const struct load *l)
{
    static const char *const columns[] = {"groups", "alerts", "recordings"};
    struct cli *cli = l->cli;
    struct rule_file sum = {0};
    for (size_t i = 0; i < l->sources.count; i++) {
        const struct rule_source *f = &l->sources.items[i];
        note_name(cli, f);
        sum.group_count += f->file.group_count;
        sum.alert_count += f->file.alert_count;
        sum.record_count += f->file.record_count;
    }
    struct record_writer *w = cli_single(cli, columns, sizeof columns / sizeof columns[0]);
    record_uint(w, sum.group_count);
    record_uint(w, sum.alert_count);
    record_uint(w, sum.record_count);
    record_close(w);
    if (flag_switch(cli->flags, "dry-run")) {
        cli_note(cli, "the rules are valid; nothing was changed");
    } else if (sum.alert_count > 0 && l->receivers.size == 0) {
        cli_note(cli, "without --notify, these alerts send no messages");
    }
    return cli_done(cli);
}

static enum cli_exit load_files(struct load *l)
{
    struct cli *cli = l->cli;
    struct err e = {0};
    if (read_files(l, &e) != ERR_OK) {
        return cli_fail(cli, &e);
    }
    if (flag_text(cli->flags, "name") != NULL &&
        (l->sources.count > 1 || l->sources.has_directory)) {
        return cli_usage(cli, "--name is the name of one file; load that file alone");
    }
    bool ok = sql_connection_open(&l->connection, cli->cluster, &e) == ERR_OK &&
              name_files(l, &e) == ERR_OK && check_files(l, &e) == ERR_OK &&
              (flag_switch(cli->flags, "dry-run") || confirm(l, &e) == ERR_OK) &&
              send_files(l, NULL, &e) == ERR_OK;
    return ok ? print_summary(l) : cli_fail(cli, &e);
}

static enum cli_exit run_load(struct cli *cli)
{
    enum cli_exit exit = CLI_OK;
    char directory[PATH_MAX];
    if (cli_cluster(cli, &exit) == NULL) {
        return exit;
    }
    struct load l = {.cli = cli,
                     .sources = {.io = io_posix(),
                                 .working_directory =
                                     getcwd(directory, sizeof directory) != NULL ? directory : ""},
                     .connection = {.cli = cli,
                                    .database = cli_argument(cli, 0),
                                    .application = "tidemark rules",
                                    .take = take_stored_rule,
                                    .owner = &l}};
    put_receivers(cli, &l.receivers);
    exit = load_files(&l);
    sql_connection_close(&l.connection);
    rule_sources_deinit(&l.sources);
    buf_deinit(&l.receivers);
    return exit;
}

static const struct flag_definition flags[] = {
    {.name = "notify",
     .type = FLAG_LIST,
     .value_name = "RECEIVER",
     .help = "a receiver of the alerts"},
    {.name = "name",
     .type = FLAG_TEXT,
     .value_name = "NAME",
     .help = "the name under which one file is stored; by default its name without the folder"},
    {.name = "dry-run", .type = FLAG_SWITCH, .help = "check the rules, and change nothing"},
    {.name = "yes", .type = FLAG_SWITCH, .help = "do not ask for confirmation on a terminal"},
};

static const struct cli_command commands[] = {
    {.path = "rules load",
     .arguments = "DB PATH...",
     .arguments_min = 2,
     .arguments_max = 1 + RULE_SOURCES_MAX,
     .arguments_are_files = true,
     .summary = "load Prometheus's files of alerting and recording rules",
     .details =
         "  A PATH is a file, or a directory whose *.yml and *.yaml files are loaded.\n"
         "  Each file replaces the rules of an earlier file of its name, all in one transaction.\n"
         "  A warning names each rule that is removed.\n"
         "  In SQL, SHOW RULES lists them, and DROP RULES 'rules.yml' removes them.\n"
         "\n"
         "  Examples:\n"
         "    tidemark rules load metrics rules.yml --notify ops\n"
         "    tidemark rules load metrics rules/ --dry-run",
     .flags = flags,
     .flag_count = sizeof flags / sizeof flags[0],
     .run = run_load},
};

const struct cli_commands commands_of_rules = CLI_COMMANDS(commands);
