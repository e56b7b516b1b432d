/* SPDX-License-Identifier: Apache-2.0 */
/* Finds and runs the command that a command line names. Also has the global flags, and the helpers
 * with which commands connect, print and fail. */
#include "cli/cli.h"

#include <stdarg.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/suggestion.h"
#include "cli/help.h"
#include "io/object_url.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"

#define DEFAULT_ENDPOINT "127.0.0.1:7070"

static const struct flag_definition global_flags[] = {
    {.name = "endpoints",
     .type = FLAG_TEXT,
     .value_name = "ADDRESS,...",
     .default_value = DEFAULT_ENDPOINT,
     .environment = "TIDEMARK_ENDPOINTS",
     .help = "gRPC addresses of nodes, tried in order; any node leads the client to the leader"},
    {.name = "ca-file",
     .type = FLAG_FILE,
     .value_name = "FILE",
     .environment = "TIDEMARK_CA_FILE",
     .help = "use TLS, and verify the nodes and their host names with this CA certificate"},
    {.name = "user",
     .type = FLAG_TEXT,
     .value_name = "NAME",
     .environment = "TIDEMARK_USER",
     .help = "log in as this user; the password comes from --password-file, TIDEMARK_PASSWORD or "
             "the terminal"},
    {.name = "password-file",
     .type = FLAG_FILE,
     .value_name = "FILE",
     .environment = "TIDEMARK_PASSWORD_FILE",
     .help = "a file with the password of --user"},
    {.name = "token-file",
     .type = FLAG_FILE,
     .value_name = "FILE",
     .environment = "TIDEMARK_TOKEN_FILE",
     .help = "log in with the token in this file; TIDEMARK_TOKEN may hold the token itself"},
    {.name = "timeout",
     .type = FLAG_DURATION,
     .value_name = "TIME",
     .default_value = "10s",
     .environment = "TIDEMARK_TIMEOUT",
     .help = "how long to wait for a response",
     .min = 1,
     .max = UINT64_C(24) * 3600 * 1000},
    {.name = "format",
     .type = FLAG_CHOICE,
     .value_name = "FORMAT",
     .choices = "table|json|csv|parquet",
     .environment = "TIDEMARK_FORMAT",
     .help = "output format; the default is table on a terminal and csv otherwise; parquet is "
             "only for export"},
    {.name = "database",
     .type = FLAG_TEXT,
     .value_name = "NAME",
     .help = "database of the table, which is then named without \"DB.\"; required if the "
             "database's name has a dot"},
    {.name = "instance-role",
     .type = FLAG_SWITCH,
     .environment = "TIDEMARK_INSTANCE_ROLE",
     .help = "for a bucket, use the role of this EC2 instance if there are no other credentials"},
    {.name = "quiet",
     .type = FLAG_SWITCH,
     .environment = "TIDEMARK_QUIET",
     .help = "print no progress and no messages except errors"},
    {.name = "help", .type = FLAG_SWITCH, .help = "describe the command and exit"},
};

const struct flag_definition *cli_global_flags(size_t *count)
{
    *count = sizeof global_flags / sizeof global_flags[0];
    return global_flags;
}

/* --- finding the command --- */

enum { WORDS_MAX = 2 };

struct words {
    const char *text[WORDS_MAX];
    int place[WORDS_MAX]; /* each word's position in argv */
    size_t count;
};

static bool takes_value(const char *flag)
{
    for (size_t i = 0; i < sizeof global_flags / sizeof global_flags[0]; i++) {
        if (strcmp(flag, global_flags[i].name) == 0) {
            return global_flags[i].type != FLAG_SWITCH;
        }
    }
    return false;
}

/* The first words that are neither global flags nor their values. */
static struct words find_words(int argc, char **argv)
{
    struct words w = {0};
    for (int i = 1; i < argc && w.count < WORDS_MAX; i++) {
        if (argv[i][0] != '-') {
            w.text[w.count] = argv[i];
            w.place[w.count++] = i;
        } else if (strncmp(argv[i], "--", 2) == 0 && takes_value(argv[i] + 2)) {
            i++;
        }
    }
    return w;
}

/* Returns the number of words that match the command's path, or 0 if they name another command. */
static size_t path_matches(const char *path, const struct words *w)
{
    const char *blank = strchr(path, ' ');
    size_t first = blank == NULL ? strlen(path) : (size_t)(blank - path);
    if (w->count == 0 || strlen(w->text[0]) != first || memcmp(w->text[0], path, first) != 0) {
        return 0;
    }
    if (blank == NULL) {
        return 1;
    }
    return w->count > 1 && strcmp(w->text[1], blank + 1) == 0 ? 2 : 0;
}

static const struct cli_command *find_command(const struct cli *cli, const struct words *w,
                                              size_t *words_used)
{
    for (size_t i = 0; i < cli->command_count; i++) {
        *words_used = path_matches(cli->commands[i].path, w);
        if (*words_used > 0) {
            return &cli->commands[i];
        }
    }
    return NULL;
}

static bool is_group(const struct cli *cli, const char *word)
{
    size_t size = strlen(word);
    for (size_t i = 0; i < cli->command_count; i++) {
        const char *path = cli->commands[i].path;
        if (strncmp(path, word, size) == 0 && path[size] == ' ') {
            return true;
        }
    }
    return false;
}

/* Reports an unknown command or subcommand, and suggests a similar name. */
static enum cli_exit unknown_command(struct cli *cli, const struct words *w)
{
    bool group = is_group(cli, w->text[0]);
    if (group && w->count == 1) {
        (void)cli_usage(cli, "'%s' needs one of these subcommands:", w->text[0]);
        help_group(cli->commands, cli->command_count, w->text[0], cli->err);
        return CLI_USAGE;
    }
    if (strcmp(w->text[0], "restore") == 0 || strcmp(w->text[0], "salvage") == 0) {
        return cli_usage(cli, "'%s' is a command of the server; run 'tidemarkd %s'", w->text[0],
                         w->text[0]);
    }
    const char *word = w->text[group ? 1 : 0];
    char(*names)[SUGGESTION_WORD_SIZE_MAX] = mem_array(cli->command_count, sizeof *names);
    const char **words = mem_array(cli->command_count, sizeof *words);
    size_t count = 0;
    size_t skip = group ? strlen(w->text[0]) + 1 : 0;
    for (size_t i = 0; i < cli->command_count; i++) {
        const char *path = cli->commands[i].path;
        if (group && path_matches(path, &(struct words){.text = {w->text[0], path + skip},
                                                        .count = 2}) != 2) {
            continue;
        }
        const char *name = path + skip;
        (void)snprintf(names[count], sizeof names[count], "%.*s", (int)strcspn(name, " "), name);
        words[count] = names[count];
        count++;
    }
    const char *near = suggestion_find(word, words, count);
    if (near != NULL) {
        (void)cli_usage(cli, "unknown command '%s%s%s'; did you mean '%s'?",
                        group ? w->text[0] : "", group ? " " : "", word, near);
    } else {
        (void)cli_usage(cli, "unknown command '%s%s%s'; 'tidemark help --all' lists the commands",
                        group ? w->text[0] : "", group ? " " : "", word);
    }
    mem_free(words);
    mem_free(names);
    return CLI_USAGE;
}

static bool has_switch(int argc, char **argv, const char *name)
{
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--") == 0) {
            return false;
        }
        if (strcmp(argv[i], name) == 0) {
            return true;
        }
    }
    return false;
}

/* --- running it --- */

static enum output_format format_of(const char *text, bool terminal)
{
    if (text == NULL || strcmp(text, "parquet") == 0) {
        return terminal ? FORMAT_TABLE : FORMAT_CSV;
    }
    if (strcmp(text, "json") == 0) {
        return FORMAT_JSON;
    }
    return strcmp(text, "csv") == 0 ? FORMAT_CSV : FORMAT_TABLE;
}

bool cli_wants_parquet(const struct cli *cli)
{
    const char *format = flag_text(cli->flags, "format");
    return format != NULL && strcmp(format, "parquet") == 0;
}

static void configure(struct cli *cli, const struct cli_world *world)
{
    const char *no_color = world->environment == NULL ? NULL : world->environment("NO_COLOR");
    cli->format = format_of(flag_text(cli->flags, "format"), world->out_is_terminal);
    cli->environment = world->environment;
    cli->quiet = flag_switch(cli->flags, "quiet");
    cli->terminal = world->out_is_terminal;
    cli->color = world->out_is_terminal && (no_color == NULL || no_color[0] == '\0');
    cli->progress = world->err_is_terminal && !cli->quiet;
    cli->timeout_ms = flag_uint(cli->flags, "timeout");
}

static enum cli_exit check_arguments(struct cli *cli)
{
    size_t count = flag_argument_count(cli->flags);
    const struct cli_command *c = cli->command;
    if (cli_wants_parquet(cli) && !c->writes_parquet) {
        return cli_usage(cli, "only 'tidemark export' writes Parquet; use table, json or csv");
    }
    for (size_t i = 0; c->arguments_are_files && i < count; i++) {
        struct err e;
        if (object_url_check_slashes(flag_argument(cli->flags, i), &e) != ERR_OK) {
            return cli_usage(cli, "%s", e.text);
        }
    }
    if (count >= c->arguments_min && count <= c->arguments_max) {
        return CLI_OK;
    }
    if (count > c->arguments_max) {
        return cli_usage(cli, "unexpected argument '%s'; usage: tidemark %s %s",
                         flag_argument(cli->flags, c->arguments_max), c->path, c->arguments);
    }
    return cli_usage(cli, "missing argument; usage: tidemark %s %s", c->path, c->arguments);
}

/* Returns a copy of argv without the words that name the command. */
static char **without_words(int argc, char **argv, const struct words *w, size_t used, int *count)
{
    char **rest = mem_array((size_t)argc + 1, sizeof *rest);
    *count = 0;
    for (int i = 0; i < argc; i++) {
        bool word = (used > 0 && i == w->place[0]) || (used > 1 && i == w->place[1]);
        if (!word) {
            rest[(*count)++] = argv[i];
        }
    }
    return rest;
}

static enum cli_exit run_command(struct cli *cli, int argc, char **argv,
                                 const struct cli_world *world)
{
    const struct cli_command *c = cli->command;
    const struct flag_definition *tables[] = {global_flags, c->flags};
    const size_t counts[] = {sizeof global_flags / sizeof global_flags[0], c->flag_count};
    struct flag_request request = {tables, counts, 2, world->environment};
    struct flag_set *flags = NULL;
    struct err e = {0};
    if (flag_set_open(&request, argc, argv, &flags, &e) != ERR_OK) {
        return cli_usage(cli, "%s", e.text);
    }
    cli->flags = flags;
    configure(cli, world);
    enum cli_exit code = check_arguments(cli);
    if (code == CLI_OK) {
        code = c->run(cli);
    }
    if (!text_sink_flush(&cli->out) && code == CLI_OK) {
        (void)fprintf(cli->err, "tidemark: cannot write to standard output\n");
        code = CLI_FAILED;
    }
    cluster_close(cli->cluster);
    flag_set_close(flags);
    return code;
}

static enum cli_exit find_and_run(struct cli *cli, int argc, char **argv,
                                  const struct cli_world *world)
{
    if (argc > 1 && strcmp(argv[1], "--version") == 0) {
        argv[1] += strlen("--"); /* treat the conventional --version as the command "version" */
    }
    struct words words = find_words(argc, argv);
    bool help = has_switch(argc, argv, "--help") || has_switch(argc, argv, "-h");
    if (words.count > 0 && strcmp(words.text[0], "help") == 0) {
        help = true;
        words = find_words(argc - words.place[0], argv + words.place[0]);
    }
    if (words.count == 0 && help && has_switch(argc, argv, "--all")) {
        help_overview(cli->commands, cli->command_count, world->out);
        return CLI_OK;
    }
    if (words.count == 0) {
        help_summary(help ? world->out : world->err);
        return help ? CLI_OK : CLI_USAGE;
    }
    size_t used = 0;
    cli->command = find_command(cli, &words, &used);
    if (cli->command == NULL && help && is_group(cli, words.text[0])) {
        help_group(cli->commands, cli->command_count, words.text[0], world->out);
        return CLI_OK;
    }
    if (cli->command == NULL) {
        return unknown_command(cli, &words);
    }
    if (help) {
        help_command(cli->command, world->out);
        return CLI_OK;
    }
    int count = 0;
    char **rest = without_words(argc, argv, &words, used, &count);
    enum cli_exit code = run_command(cli, count, rest, world);
    mem_free(rest);
    return code;
}

int cli_run(const struct cli_command *commands, size_t command_count, int argc, char **argv,
            const struct cli_world *world)
{
    struct cli cli = {
        .commands = commands,
        .command_count = command_count,
        .err = world->err,
    };
    text_sink_init(&cli.out, world->out);
    enum cli_exit code = find_and_run(&cli, argc, argv, world);
    text_sink_deinit(&cli.out);
    return (int)code;
}

/* --- for commands --- */

const char *cli_argument(const struct cli *cli, size_t i)
{
    if (i == 0 && cli->first_argument != NULL) {
        return cli->first_argument;
    }
    return i < flag_argument_count(cli->flags) ? flag_argument(cli->flags, i) : NULL;
}

/* Returns an environment variable, or NULL if it is unset or empty. */
static const char *variable(const struct cli *cli, const char *name)
{
    const char *value = cli->environment == NULL ? NULL : cli->environment(name);
    return value != NULL && value[0] != '\0' ? value : NULL;
}

/* Without a login, the client uses the password that this machine's node has generated, if it may
 * read that. The password goes to no other endpoint than the default one. */
static void use_generated_password(const struct cli *cli, struct credentials_source *s)
{
    const char *path = variable(cli, "TIDEMARK_GENERATED_PASSWORD_FILE");
    path = path != NULL ? path : "/var/lib/tidemark-login/admin-password";
    bool has_login = s->user != NULL || s->password_file != NULL || s->password != NULL ||
                     s->token_file != NULL || s->token != NULL;
    if (!has_login && !cli->is_probe &&
        strcmp(flag_text(cli->flags, "endpoints"), DEFAULT_ENDPOINT) == 0 &&
        access(path, R_OK) == 0) {
        s->user = "admin";
        s->password_file = path;
    }
}

/* A password login on the command line overrides a token in the environment, and vice versa. */
static enum err_code load_credentials(struct cli *cli, struct err *e)
{
    struct credentials_source source = {.may_prompt = isatty(STDIN_FILENO) != 0};
    bool by_token = flag_is_given(cli->flags, "token-file");
    bool by_password =
        flag_is_given(cli->flags, "user") || flag_is_given(cli->flags, "password-file");
    if (by_token || !by_password) {
        source.token_file = flag_text(cli->flags, "token-file");
        source.token = variable(cli, "TIDEMARK_TOKEN");
    }
    if (flag_is_given(cli->flags, "password-file") || !by_token) {
        source.user = flag_text(cli->flags, "user");
        source.password_file = flag_text(cli->flags, "password-file");
        source.password = variable(cli, "TIDEMARK_PASSWORD");
    }
    use_generated_password(cli, &source);
    return credentials_load(&source, &cli->credentials, e);
}

static void note_hang(void *cli, const char *address, bool waits)
{
    cli_note(cli, "the node at %s does not respond%s", address,
             waits ? "; waiting, because no other node can take over this request" : "");
}

enum err_code cli_open_cluster(struct cli *cli, struct err *e)
{
    if (cli->cluster != NULL) {
        return ERR_OK;
    }
    if (load_credentials(cli, e) != ERR_OK) {
        cli->bad_endpoints = true;
        return e->code;
    }
    struct cluster_options options = {
        .endpoints = flag_text(cli->flags, "endpoints"),
        .timeout_ms = cli->timeout_ms,
        .authorization = cli->credentials.authorization,
        .on_hang = note_hang,
        .owner = cli,
    };
    enum err_code code = cluster_open(&options, &cli->cluster, e);
    cli->bad_endpoints = code == ERR_INVALID;
    if (code != ERR_OK) {
        return err_wrap(e, "--endpoints");
    }
    const char *ca_file = flag_text(cli->flags, "ca-file");
    if (ca_file != NULL && cluster_use_tls(cli->cluster, ca_file, e) != ERR_OK) {
        cluster_close(cli->cluster);
        cli->cluster = NULL;
        cli->bad_endpoints = true;
        return err_wrap(e, "--ca-file");
    }
    return ERR_OK;
}

struct cluster *cli_cluster(struct cli *cli, enum cli_exit *exit)
{
    struct err e = {0};
    if (cli_open_cluster(cli, &e) != ERR_OK) {
        *exit = cli_fail(cli, &e);
        return NULL;
    }
    return cli->cluster;
}

enum err_code cli_ask(struct cli *cli, const char *path, const ProtobufCMessage *request,
                      const ProtobufCMessageDescriptor *answer_type, ProtobufCMessage **answer,
                      struct err *e)
{
    enum err_code code = cli_open_cluster(cli, e);
    return code != ERR_OK ? code : cluster_ask(cli->cluster, path, request, answer_type, answer, e);
}

enum cli_exit cli_change(struct cli *cli, const char *path, struct buf *message, enum err_code echo,
                         const char *done)
{
    struct cluster_request request = {.path = path, .message = buf_bytes(message)};
    struct buf reply = {0};
    struct err e = {0};
    bool ambiguous = false;
    uint64_t index = 0;
    enum err_code code = cli_open_cluster(cli, &e);
    if (code == ERR_OK) {
        code = cluster_call(cli->cluster, &request, &reply, &ambiguous, &e);
    }
    struct cursor c = cursor_of(buf_bytes(&reply));
    struct wire_field f;
    while (wire_next(&c, &f)) {
        if (f.number == PB_CHANGE_RESPONSE_INDEX) {
            index = wire_uint(&c, &f);
        } else if (f.number == PB_CHANGE_RESPONSE_WARNING) {
            struct bytes text = wire_bytes(&c, &f);
            (void)fprintf(cli->err, "tidemark: warning: %.*s\n", (int)text.size,
                          (const char *)text.data);
        }
    }
    buf_deinit(&reply);
    buf_deinit(message);
    if (code != ERR_OK && !(ambiguous && code == echo)) {
        return cli_fail_change(cli, &e, ambiguous);
    }
    static const char *const columns[] = {"done", "index"};
    struct record_writer *w = cli_single(cli, columns, 2);
    record_str(w, done);
    if (code == ERR_OK) {
        record_uint(w, index);
    } else {
        record_null(w);
    }
    record_close(w);
    return cli_done(cli);
}

struct record_writer *cli_list(struct cli *cli, const char *name, const char *const *columns,
                               size_t count)
{
    struct record_style style = {cli->format, RECORD_LIST, cli->color, name};
    return record_open(&cli->out, &style, columns, count);
}

struct record_writer *cli_single(struct cli *cli, const char *const *columns, size_t count)
{
    struct record_style style = {cli->format, RECORD_SINGLE, cli->color, NULL};
    return record_open(&cli->out, &style, columns, count);
}

enum err_code cli_table_name(const char *text, struct cli_table *out, struct err *e)
{
    size_t size = strlen(text) + 1;
    const char *dot = strchr(text, '.');
    if (dot == NULL || dot == text || dot[1] == '\0' || size > sizeof out->copy) {
        return err_set(e, ERR_INVALID, "'%.80s' does not name a table: use DATABASE.TABLE", text);
    }
    memcpy(out->copy, text, size);
    out->copy[dot - text] = '\0';
    out->database = out->copy;
    out->table = out->copy + (dot - text) + 1;
    return ERR_OK;
}

enum err_code cli_table_of(const struct cli *cli, const char *text, struct cli_table *out,
                           struct err *e)
{
    const char *database = flag_text(cli->flags, "database");
    if (database == NULL) {
        return cli_table_name(text, out, e);
    }
    if (database[0] == '\0' || text[0] == '\0') {
        return err_set(e, ERR_INVALID, "the database name or the table name is empty");
    }
    int size = snprintf(out->copy, sizeof out->copy, "%s.%s", database, text);
    if (size < 0 || (size_t)size >= sizeof out->copy) {
        return err_set(e, ERR_INVALID, "the database name or the table name is too long");
    }
    out->copy[strlen(database)] = '\0';
    out->database = out->copy;
    out->table = out->copy + strlen(database) + 1;
    return ERR_OK;
}

bool cli_confirm(struct cli *cli, const char *question)
{
    if (isatty(STDIN_FILENO) == 0) {
        return true;
    }
    (void)fprintf(cli->err, "%s [y/N] ", question);
    (void)fflush(cli->err);
    char answer[16] = "";
    if (fgets(answer, sizeof answer, stdin) == NULL) {
        return false;
    }
    return answer[0] == 'y' || answer[0] == 'Y';
}

static void print_message(struct cli *cli, const char *format, va_list args) ERR_FORMAT(2, 0);
static void print_message(struct cli *cli, const char *format, va_list args)
{
    char text[ERR_TEXT_SIZE * 2];
    (void)vsnprintf(text, sizeof text, format, args);
    for (char *p = text; *p != '\0'; p++) {
        if ((unsigned char)*p < 0x20 && *p != '\n') {
            *p = '?';
        }
    }
    (void)fprintf(cli->err, "tidemark: %s\n", text);
}

void cli_note(struct cli *cli, const char *format, ...)
{
    if (cli->quiet) {
        return;
    }
    va_list args;
    va_start(args, format);
    print_message(cli, format, args);
    va_end(args);
}

enum cli_exit cli_usage(struct cli *cli, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    print_message(cli, format, args);
    va_end(args);
    return CLI_USAGE;
}

static void print_error(struct cli *cli, const char *format, ...) ERR_FORMAT(2, 3);
static void print_error(struct cli *cli, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    print_message(cli, format, args);
    va_end(args);
}

static void advise_on_login(struct cli *cli)
{
    const char *password = cli->credentials.password;
    size_t size = strlen(password);
    if (cli->credentials.authorization[0] == '\0') {
        cli_note(cli, "log in with --user and --password-file, or with --token-file; for the node "
                      "of this machine's package, sudo suffices");
    } else if (size > 0 && (password[0] == ' ' || password[size - 1] == ' ')) {
        cli_note(cli, "the password begins or ends with a blank, which counts as part of it");
    }
}

enum cli_exit cli_fail(struct cli *cli, const struct err *e)
{
    print_error(cli, "%s", e->text);
    if (e->code == ERR_PERMISSION && cluster_login_has_failed(cli->cluster)) {
        advise_on_login(cli);
    }
    if (cli->bad_endpoints) {
        return CLI_USAGE;
    }
    return e->code == ERR_UNAVAILABLE || e->code == ERR_DEADLINE ? CLI_UNREACHABLE : CLI_FAILED;
}

enum cli_exit cli_fail_change(struct cli *cli, struct err *e, bool ambiguous)
{
    if (ambiguous) {
        (void)err_wrap(e, "an earlier attempt may have taken effect, so check before you retry");
    }
    return cli_fail(cli, e);
}

enum cli_exit cli_done(struct cli *cli)
{
    if (text_sink_flush(&cli->out)) {
        return CLI_OK;
    }
    print_error(cli, "cannot write to standard output");
    return CLI_FAILED;
}
