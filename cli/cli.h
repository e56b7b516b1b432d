/* SPDX-License-Identifier: Apache-2.0 */
/* The program "tidemark": one run of one command.
 *
 *   cli_run ──► find the command ──► parse its flags ──► run it ──► exit code
 *
 * Everything that help, completion and parsing need to know about a command is in its struct
 * cli_command; commands.h has the table of all commands.
 *
 * Data goes to standard output; messages, progress and errors to standard error. A command returns
 * its exit code, usually from cli_done() or cli_fail(). */
#ifndef TIDEMARK_CLI_CLI_H
#define TIDEMARK_CLI_CLI_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "base/err.h"
#include "cli/client/cluster_client.h"
#include "cli/client/credentials.h"
#include "cli/flag_set.h"
#include "cli/text/record_writer.h"
#include "cli/text/text_sink.h"

enum cli_exit {
    CLI_OK = 0,
    CLI_FAILED = 1,
    CLI_USAGE = 2,       /* the command line can't be understood */
    CLI_UNREACHABLE = 3, /* no node is reachable, or none responded in time */
    CLI_UNHEALTHY = 4,   /* status --check or doctor found a problem */
};

struct cli;

struct cli_command {
    const char *path;      /* the command's name, at most two words: "settings set" */
    const char *arguments; /* as help shows them: "NAME VALUE"; "" for none */
    unsigned arguments_min, arguments_max;
    const char *summary;      /* one line, without a full stop */
    const char *details;      /* longer text for --help; may be NULL */
    bool arguments_are_files; /* shell completion offers file names */
    bool writes_parquet;      /* the command accepts --format parquet */
    const struct flag_definition *flags;
    size_t flag_count;
    enum cli_exit (*run)(struct cli *cli);
};

/* The state of a running command. */
struct cli {
    const struct cli_command *commands; /* the table of all commands */
    size_t command_count;
    const struct cli_command *command;
    const struct flag_set *flags;
    struct text_sink out;
    FILE *err;
    enum output_format format;
    bool quiet;    /* no notes, no progress */
    bool terminal; /* standard output is a terminal */
    bool color;    /* use colors on standard output */
    bool progress; /* show progress: standard error is a terminal */
    uint64_t timeout_ms;
    struct cluster *cluster;        /* opened by cli_cluster() */
    struct credentials credentials; /* loaded by cli_cluster() */
    flag_environment *environment;  /* reads environment variables; may be NULL */
    bool bad_endpoints;             /* a connection flag, such as --endpoints, is invalid */
    bool is_probe; /* the command needs no login, so the generated password is not looked for */
    const char *first_argument; /* borrowed; if not NULL, it replaces that of the command line */
};

/* The process environment of a run: variables and output streams. */
struct cli_world {
    flag_environment *environment; /* reads environment variables; may be NULL */
    FILE *out, *err;
    bool out_is_terminal, err_is_terminal;
};

/* The flags that every command takes, such as --endpoints. */
const struct flag_definition *cli_global_flags(size_t *count);

/* Whether --format is parquet. That applies to the files written, and standard output keeps its
 * default format. */
bool cli_wants_parquet(const struct cli *cli);

/* Runs the command that argv names and returns the exit code. argv[0] is ignored. */
int cli_run(const struct cli_command *commands, size_t command_count, int argc, char **argv,
            const struct cli_world *world);

/* --- for commands --- */

/* Returns positional argument i, or NULL if it is not given. */
const char *cli_argument(const struct cli *cli, size_t i);

/* Returns the client for --endpoints, which the first call opens. On failure, prints the reason,
 * sets *exit and returns NULL. */
struct cluster *cli_cluster(struct cli *cli, enum cli_exit *exit);
/* Sets cli->cluster as cli_cluster() does, but prints nothing. */
MUST_CHECK enum err_code cli_open_cluster(struct cli *cli, struct err *e);
/* Combines cli_cluster() and cluster_ask(). Also returns ERR_INVALID if --endpoints is invalid. */
MUST_CHECK enum err_code cli_ask(struct cli *cli, const char *path, const ProtobufCMessage *request,
                                 const ProtobufCMessageDescriptor *answer_type,
                                 ProtobufCMessage **answer, struct err *e);
/* Sends a change and prints 'done' with its log index. Frees 'message'. 'echo' is the error that a
 * retry gets if an earlier attempt succeeded but its response was lost. */
enum cli_exit cli_change(struct cli *cli, const char *path, struct buf *message, enum err_code echo,
                         const char *done);

struct record_writer *cli_list(struct cli *cli, const char *name, const char *const *columns,
                               size_t count);
struct record_writer *cli_single(struct cli *cli, const char *const *columns, size_t count);

/* "database.table" split into two strings that point into 'copy'. cli_table_name() returns
 * ERR_INVALID for a malformed name. */
enum { CLI_TABLE_NAME_SIZE = 2 * (LIMIT_SCHEMA_NAME_SIZE_MAX + 1) };
struct cli_table {
    const char *database;
    const char *table;
    char copy[CLI_TABLE_NAME_SIZE];
};
MUST_CHECK enum err_code cli_table_name(const char *text, struct cli_table *out, struct err *e);
/* The table that a command line names. With --database, all of 'text' is the table's name.
 * Without it, as cli_table_name(), which splits at the first dot. */
MUST_CHECK enum err_code cli_table_of(const struct cli *cli, const char *text,
                                      struct cli_table *out, struct err *e);

/* Asks the user for confirmation. Returns true without asking if standard input is not a
 * terminal. */
bool cli_confirm(struct cli *cli, const char *question);

/* Prints to standard error, unless --quiet is set. */
void cli_note(struct cli *cli, const char *format, ...) ERR_FORMAT(2, 3);
/* Prints the message, returns CLI_USAGE. */
enum cli_exit cli_usage(struct cli *cli, const char *format, ...) ERR_FORMAT(2, 3);
/* Prints the error and returns the matching exit code. */
enum cli_exit cli_fail(struct cli *cli, const struct err *e);
/* Like cli_fail(), for a change. 'ambiguous' comes from cluster_call(): an earlier attempt may have
 * taken effect. */
enum cli_exit cli_fail_change(struct cli *cli, struct err *e, bool ambiguous);
/* Ends a command's output. Returns CLI_OK, or CLI_FAILED if writing to standard output failed. */
enum cli_exit cli_done(struct cli *cli);

#endif
