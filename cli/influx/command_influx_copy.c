/* SPDX-License-Identifier: Apache-2.0 */
/* The command `tidemark influx copy`. It copies data from InfluxDB, compares the value counts, and
 * prints SQL that replaces the retention policies and continuous queries. */
#include <inttypes.h>
#include <unistd.h>

#include "base/mem.h"
#include "cli/client/row_selection.h"
#include "cli/commands.h"
#include "cli/influx/copy_counts.h"
#include "cli/influx/copy_script.h"
#include "io/io_posix.h"
#include "proto/tidemark/v1/admin.pb-c.h"
#include "s3/s3_endpoint.h"

#define PASSWORD_VARIABLE "TIDEMARK_SOURCE_PASSWORD"

/* InfluxDB sends nothing while it runs a long count. */
enum { SOURCE_PATIENCE_MS = 60 * 60 * 1000 };

struct command {
    struct copy_run run;
    struct copy_plan plan;
    char *url;
    struct credentials login;
    struct line_mapping *mappings;
    size_t mapping_count;
};

/* --- the command line --- */

static enum err_code read_range(const struct flag_set *flags, struct copy_range *out, struct err *e)
{
    const char *from = flag_text(flags, "from");
    const char *until = flag_text(flags, "until");
    int64_t first = COPY_TIME_MIN;
    int64_t end = COPY_TIME_MAX + 1;
    if (from != NULL && row_selection_read_ns(from, &first, e) != ERR_OK) {
        return err_wrap(e, "--from");
    }
    if (until != NULL && row_selection_read_ns(until, &end, e) != ERR_OK) {
        return err_wrap(e, "--until");
    }
    first = first < COPY_TIME_MIN ? COPY_TIME_MIN : first;
    if (first >= end) {
        return err_set(e, ERR_INVALID, "--from must be before --until");
    }
    *out = (struct copy_range){first, end - 1};
    return ERR_OK;
}

static enum err_code read_login(struct cli *cli, struct credentials *out, struct err *e)
{
    struct credentials_source s = {
        .user = flag_text(cli->flags, "source-user"),
        .password_file = flag_text(cli->flags, "source-password-file"),
        .password = cli->environment != NULL ? cli->environment(PASSWORD_VARIABLE) : NULL,
        .may_prompt = isatty(STDIN_FILENO) != 0};
    bool has_password = s.password_file != NULL || s.password != NULL;
    if (s.user == NULL ? has_password : !has_password && !s.may_prompt) {
        return err_set(e, ERR_INVALID,
                       "a login to InfluxDB needs --source-user, and --source-password-file "
                       "or " PASSWORD_VARIABLE);
    }
    return credentials_load(&s, out, e) == ERR_OK ? ERR_OK : err_wrap(e, "the login to InfluxDB");
}

static enum err_code read_arguments(struct command *c, struct cli *cli, struct err *e)
{
    const struct flag_set *flags = cli->flags;
    const char *ca_file = flag_text(flags, "source-ca-file");
    c->url = mem_strdup(cli_argument(cli, 0));
    c->run = (struct copy_run){.cli = cli,
                               .source = {.url = c->url,
                                          .authorization = c->login.authorization,
                                          .ca_file = ca_file != NULL ? ca_file : "",
                                          .stall_ms = flag_is_set(flags, "timeout")
                                                          ? cli->timeout_ms
                                                          : SOURCE_PATIENCE_MS},
                               .state = {.io = io_posix(), .path = flag_text(flags, "state")},
                               .step_values = flag_uint(flags, "step-values")};
    if (!s3_endpoint_normalize(c->url)) { /* the error omits the URL, which may hold a password */
        return err_set(e, ERR_INVALID,
                       "give a URL such as http://host:8086, without a login or parameters");
    }
    if (ca_file != NULL && strncmp(c->url, "https:", strlen("https:")) != 0) {
        return err_set(e, ERR_INVALID, "--source-ca-file needs a URL with https://");
    }
    if (flag_text(flags, "database") != NULL) {
        return err_set(
            e, ERR_INVALID,
            "name InfluxDB's databases after the URL, and rename one with --map DB=NAME");
    }
    c->mapping_count = flag_list_count(flags, "map");
    c->mappings = mem_array(c->mapping_count + 1, sizeof *c->mappings);
    for (size_t i = 0; i < c->mapping_count; i++) {
        if (line_mapping_read(flag_list_item(flags, "map", i), &c->mappings[i], e) != ERR_OK) {
            return err_wrap(e, "--map");
        }
    }
    return read_range(flags, &c->run.range, e) == ERR_OK ? read_login(cli, &c->login, e) : e->code;
}

static enum err_code make_plan(struct command *c, struct err *e)
{
    struct cli *cli = c->run.cli;
    c->plan.links_policies = flag_switch(cli->flags, "policies");
    enum err_code code = copy_plan_survey(&c->plan, &c->run.source, cli_argument(cli, 1), e);
    for (size_t i = 2; code == ERR_OK && cli_argument(cli, i) != NULL; i++) {
        code = copy_plan_survey(&c->plan, &c->run.source, cli_argument(cli, i), e);
    }
    if (code == ERR_OK) {
        code = copy_plan_finish(&c->plan, &c->run.source, c->mappings, c->mapping_count, e);
    }
    return code == ERR_OK ? ERR_OK : err_wrap(e, "nothing was copied");
}

/* --- copying --- */

/* Creates the target database without a retention, so that no row expires before it is counted. */
static enum err_code create_target(struct cli *cli, const struct copy_policy *policy, struct err *e)
{
    Tidemark__V1__CreateDatabaseRequest request;
    tidemark__v1__create_database_request__init(&request);
    request.database = policy->target;
    request.policy = policy->name;
    ProtobufCMessage *answer = NULL;
    enum err_code code = cli_ask(cli, "/tidemark.v1.Admin/CreateDatabase", &request.base,
                                 &tidemark__v1__change_response__descriptor, &answer, e);
    protobuf_c_message_free_unpacked(answer, NULL);
    /* A user who may not create databases may still write to an existing one. */
    if (code == ERR_OK || code == ERR_EXISTS ||
        (code == ERR_PERMISSION && !cluster_login_has_failed(cli->cluster))) {
        return ERR_OK;
    }
    return err_wrap(e, "cannot create the database '%.100s'%s", policy->target,
                    code == ERR_INVALID ? " (--map chooses another name)" : "");
}

static enum err_code copy_policy(struct copy_run *run, const struct copy_policy *policy,
                                 struct err *e)
{
    for (size_t i = 0; i < policy->table_count; i++) {
        const struct copy_table *t = &policy->tables[i];
        uint64_t before = run->report.rows_acknowledged;
        if (copy_rows(run, policy, t, e) != ERR_OK) {
            return err_wrap(e, "%.60s.%.60s", policy->target, t->name);
        }
        if (!run->cli->progress) {
            cli_note(run->cli, "%s.%s: copied %" PRIu64 " rows (table %" PRIu64 " of %" PRIu64 ")",
                     policy->target, t->name, run->report.rows_acknowledged - before,
                     run->report.size_read / COPY_TABLE_SHARE, run->report.size / COPY_TABLE_SHARE);
        }
    }
    return ERR_OK;
}

/* The default policies come first, because the others are linked to them. */
static enum err_code prepare_targets(struct command *c, struct err *e)
{
    for (size_t round = 0; round < 2; round++) {
        for (size_t i = 0; i < c->plan.policy_count; i++) {
            struct copy_policy *policy = &c->plan.policies[i];
            if (policy->is_default == (round == 0) && copy_policy_has_target(policy) &&
                (create_target(c->run.cli, policy, e) != ERR_OK ||
                 copy_target_prepare(&c->run, &c->plan, policy, e) != ERR_OK)) {
                return e->code;
            }
        }
    }
    return ERR_OK;
}

static enum err_code prepare(struct command *c, struct err *e)
{
    struct copy_run *run = &c->run;
    struct cli *cli = run->cli;
    enum err_code code = copy_state_load(&run->state, e);
    for (size_t i = 0; code == ERR_OK && i < c->plan.policy_count; i++) {
        run->report.size += c->plan.policies[i].table_count * COPY_TABLE_SHARE;
    }
    if (code == ERR_OK) {
        code = prepare_targets(c, e);
    }
    if (code == ERR_OK) {
        code = import_rejects_open(&run->report.rejects, flag_text(cli->flags, "rejects"),
                                   flag_uint(cli->flags, "max-rejects"), cli->err, e);
    }
    struct import_sender_options options = {
        .cluster = cli->cluster, .report = &run->report, .method = IMPORT_WRITE_LINES};
    return code == ERR_OK ? import_sender_open(&options, &run->sender, e) : code;
}

static enum err_code copy_all(struct command *c, struct err *e)
{
    struct copy_run *run = &c->run;
    enum err_code code = ERR_OK;
    for (size_t i = 0; code == ERR_OK && i < c->plan.policy_count; i++) {
        code = copy_policy(run, &c->plan.policies[i], e);
    }
    import_progress_show(&run->report, run->cli, true);
    import_losses_warn(&run->report, run->cli->err);
    if (run->mangled_count > 0) {
        (void)fprintf(run->cli->err,
                      "tidemark: warning: %" PRIu64 " rows have text that is not UTF-8. InfluxDB "
                      "sends U+FFFD in place of such bytes, and that is stored\n",
                      run->mangled_count);
    }
    if (code == ERR_OK) {
        code = copy_state_save(&run->state, e);
    }
    if (code == ERR_OK) {
        cli_note(run->cli, "comparing the counts");
    }
    for (size_t i = 0; code == ERR_OK && i < c->plan.policy_count; i++) {
        code = copy_counts_take(run, &c->plan.policies[i], e);
    }
    return code == ERR_OK ? ERR_OK : err_wrap(e, "stopped, and the same command continues");
}

/* --- results --- */

static void put_scripts(const struct copy_plan *plan, struct buf *out)
{
    for (size_t i = 0; i < plan->policy_count; i++) {
        buf_printf(out, "%s", i == 0 ? "" : "\n");
        copy_script_put(plan, &plan->policies[i], out);
    }
}

static void put_scripts_json(const struct copy_plan *plan, struct json_writer *j)
{
    json_key(j, "databases");
    json_begin_array(j);
    for (size_t i = 0; i < plan->policy_count; i++) {
        const struct copy_policy *policy = &plan->policies[i];
        struct buf script = {0};
        copy_script_put(plan, policy, &script);
        json_begin_object(j);
        json_put_str(j, "database", policy->target);
        json_put_str(j, "source_database", policy->database);
        json_put_str(j, "source_policy", policy->name);
        json_key(j, "script");
        json_text(j, buf_bytes(&script));
        json_end(j);
        buf_deinit(&script);
    }
    json_end(j);
}

static bool print_table(struct cli *cli, struct record_writer *w, const struct copy_policy *policy,
                        const struct copy_table *t)
{
    uint64_t source_count = 0;
    uint64_t target_count = 0;
    bool is_equal = true;
    for (size_t i = 0; i < t->column_count; i++) {
        const struct copy_column *c = &t->columns[i];
        source_count += c->source_count;
        target_count += c->target_count;
        if (c->source_count != c->target_count) {
            is_equal = false;
            cli_note(cli, "%s.%s: '%s' has %" PRIu64 " values in InfluxDB and %" PRIu64 " here",
                     policy->target, t->name, c->name, c->source_count, c->target_count);
        }
    }
    record_str(w, policy->target);
    record_str(w, t->name);
    record_uint(w, source_count);
    record_uint(w, target_count);
    if (!is_equal) {
        record_mark(w);
    }
    record_bool(w, is_equal);
    return is_equal;
}

/* Returns the number of tables that differ. The next run copies only those again, or all if none
 * differs. */
static size_t print_results(struct command *c)
{
    static const char *const columns[] = {"database", "table", "source_values", "values", "equal"};
    struct cli *cli = c->run.cli;
    struct record_writer *w = cli_list(cli, "tables", columns, sizeof columns / sizeof columns[0]);
    size_t different = 0;
    for (size_t i = 0; i < c->plan.policy_count; i++) {
        const struct copy_policy *policy = &c->plan.policies[i];
        for (size_t j = 0; j < policy->table_count; j++) {
            if (!print_table(cli, w, policy, &policy->tables[j])) {
                different++;
                copy_state_forget(&c->run.state,
                                  copy_rows_key(&c->run, policy, &policy->tables[j]));
            }
        }
    }
    for (size_t i = 0; different == 0 && i < c->plan.policy_count; i++) {
        const struct copy_policy *policy = &c->plan.policies[i];
        for (size_t j = 0; j < policy->table_count; j++) {
            copy_state_forget(&c->run.state, copy_rows_key(&c->run, policy, &policy->tables[j]));
        }
    }
    if (cli->format == FORMAT_JSON) {
        put_scripts_json(&c->plan, record_json(w));
    }
    record_close(w);
    (void)text_sink_flush(&cli->out); /* cli_done() reports a write error */
    if (cli->format != FORMAT_JSON) {
        struct buf text = {0};
        buf_printf(&text, "\n-- Run these statements with 'tidemark sql FILE':\n\n");
        put_scripts(&c->plan, &text);
        (void)fwrite(text.data, 1, text.size, cli->err);
        buf_deinit(&text);
    }
    return different;
}

static enum err_code copy_and_compare(struct command *c, struct err *e)
{
    if (prepare(c, e) != ERR_OK || copy_all(c, e) != ERR_OK) {
        return e->code;
    }
    size_t different = print_results(c);
    if (import_rejects_close(&c->run.report.rejects, e) != ERR_OK ||
        copy_state_save(&c->run.state, e) != ERR_OK) {
        return e->code;
    }
    return different == 0
               ? ERR_OK
               : err_set(e, ERR_STATE,
                         "the counts of %zu %s; the same command copies such tables again. If "
                         "either server takes writes or lets rows expire, choose a range without "
                         "them with --from and --until",
                         different, different == 1 ? "table differ" : "tables differ");
}

static void print_plan(struct cli *cli, const struct copy_plan *plan)
{
    if (cli->format == FORMAT_JSON) {
        struct json_writer j = {.out = &cli->out.text};
        json_begin_object(&j);
        put_scripts_json(plan, &j);
        json_end(&j);
        json_finish(&j);
    } else {
        put_scripts(plan, &cli->out.text);
    }
}

static enum cli_exit run_command(struct command *c, struct cli *cli)
{
    struct err e = {0};
    enum cli_exit exit = CLI_OK;
    bool only_plans = flag_switch(cli->flags, "plan");
    if (read_arguments(c, cli, &e) != ERR_OK) {
        return cli_usage(cli, "%s", e.text);
    }
    if (!flag_is_set(cli->flags, "timeout")) {
        cli->timeout_ms = IMPORT_PATIENCE_MS;
    }
    if (!only_plans && cli_cluster(cli, &exit) == NULL) {
        return exit;
    }
    enum err_code code = make_plan(c, &e);
    if (code == ERR_OK && only_plans) {
        print_plan(cli, &c->plan);
    } else if (code == ERR_OK && flag_switch(cli->flags, "prepare")) {
        code = prepare_targets(c, &e);
        if (code == ERR_OK) {
            cli_note(cli, "the databases are ready for the collectors; no rows were copied");
        }
    } else if (code == ERR_OK) {
        code = copy_and_compare(c, &e);
    }
    struct bytes names = buf_bytes(&c->plan.unreadable);
    if (code == ERR_OK && names.size > 0) {
        (void)fprintf(cli->err, "\nNames that cannot be read:\n%.*s", (int)names.size,
                      (const char *)names.data);
        code = err_set(&e, ERR_UNSUPPORTED,
                       "the names above are not UTF-8 or hold a zero byte, so their data is left "
                       "out: export it with influx_inspect, and correct the names in that file");
    }
    return code == ERR_OK ? cli_done(cli) : cli_fail(cli, &e);
}

static enum cli_exit run_copy(struct cli *cli)
{
    struct command *c = mem_zalloc(sizeof *c);
    struct err closing;
    enum cli_exit exit = run_command(c, cli);
    if (import_rejects_close(&c->run.report.rejects, &closing) != ERR_OK) {
        exit = cli_fail(cli, &closing);
    }
    import_sender_close(c->run.sender);
    copy_source_deinit(&c->run.source);
    copy_state_deinit(&c->run.state);
    copy_plan_deinit(&c->plan);
    mem_free(c->mappings);
    mem_free(c->url);
    mem_free(c);
    return exit;
}

static const struct flag_definition flags[] = {
    {.name = "source-user",
     .type = FLAG_TEXT,
     .value_name = "NAME",
     .help = "the user in InfluxDB"},
    {.name = "source-password-file",
     .type = FLAG_FILE,
     .value_name = "FILE",
     .help =
         "a file with that user's password; " PASSWORD_VARIABLE " may hold the password itself"},
    {.name = "source-ca-file",
     .type = FLAG_FILE,
     .value_name = "FILE",
     .help = "verify InfluxDB's certificate with this CA, and not with the system's"},
    {.name = "map",
     .type = FLAG_LIST,
     .value_name = "DB[/POLICY]=NAME",
     .help = "store a database or retention policy in the database NAME"},
    {.name = "from",
     .type = FLAG_TEXT,
     .value_name = "TIME",
     .help = "start of the time range, inclusive: 2014-02-14T14:30:00Z, 2014-02-14 or a Unix "
             "timestamp"},
    {.name = "until",
     .type = FLAG_TEXT,
     .value_name = "TIME",
     .help = "end of the time range, exclusive"},
    {.name = "plan",
     .type = FLAG_SWITCH,
     .help = "copy nothing; print where the data would go, and the replacing statements"},
    {.name = "policies",
     .type = FLAG_SWITCH,
     .help = "link the databases of the retention policies, so that clients can keep naming them"},
    {.name = "prepare",
     .type = FLAG_SWITCH,
     .help = "copy no rows; create the databases, and link them with --policies"},
    {.name = "state",
     .type = FLAG_FILE,
     .value_name = "FILE",
     .default_value = "tidemark-influx-copy.state",
     .help = "where the progress is kept until the copy is complete"},
    {.name = "step-values",
     .type = FLAG_UINT,
     .value_name = "N",
     .default_value = "1000000",
     .min = 1,
     .max = UINT32_MAX,
     .help = "about how many values one query reads; the progress is saved after each"},
    {.name = "rejects",
     .type = FLAG_FILE,
     .value_name = "FILE",
     .help = "list this run's rejected rows in this file; without it, the first ones are printed"},
    {.name = "max-rejects",
     .type = FLAG_UINT,
     .value_name = "N",
     .default_value = "0",
     .max = UINT64_MAX,
     .help = "how many rejected rows to tolerate before the copy stops"},
};

static const struct cli_command commands[] = {
    {.path = "influx copy",
     .arguments = "URL [DB...]",
     .arguments_min = 1,
     .arguments_max = 1 + LIMIT_DATABASES_MAX,
     .summary = "copy the databases of a running InfluxDB",
     .details =
         "  Reads through InfluxDB's HTTP API and changes nothing there. Without DB, it copies\n"
         "  all databases except _internal. After an interruption, run the same command again.\n"
         "  At the end it compares the number of values of each field, and exits with 1 if they\n"
         "  differ. It prints the SQL that replaces retention policies and continuous queries.\n"
         "\n"
         "  Examples:\n"
         "    tidemark influx copy http://old:8086\n"
         "    tidemark influx copy https://old:8086 telegraf --source-user ann --until 2026-03-01",
     .flags = flags,
     .flag_count = sizeof flags / sizeof flags[0],
     .run = run_copy},
};

const struct cli_commands commands_of_influx = CLI_COMMANDS(commands);
