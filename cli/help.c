/* SPDX-License-Identifier: Apache-2.0 */
/* Formats the --help text of commands and flags in two word-wrapped columns. */
#include "cli/help.h"

#include <string.h>

#include "base/bytes.h"

enum { COMMAND_WIDTH = 34, FLAG_WIDTH = 30, LINE_WIDTH = 96 };

static void put_blanks(FILE *out, size_t count)
{
    (void)fprintf(out, "%*s", (int)count, "");
}

/* Prints text wrapped at LINE_WIDTH. Lines after the first are indented by 'indent'. */
static void put_wrapped(FILE *out, const char *text, size_t indent)
{
    size_t column = indent;
    for (const char *p = text; *p != '\0';) {
        size_t word = strcspn(p, " ");
        if (column > indent && column + 1 + word > LINE_WIDTH) {
            (void)fputc('\n', out);
            put_blanks(out, indent);
            column = indent;
        } else if (column > indent) {
            (void)fputc(' ', out);
            column++;
        }
        (void)fwrite(p, 1, word, out);
        column += word;
        p += word + strspn(p + word, " ");
    }
    (void)fputc('\n', out);
}

/* Prints 'left' with 'text' beside it, or below it if 'left' is too wide. */
static void put_entry(FILE *out, const char *left, size_t width, const char *text)
{
    int used = fprintf(out, "  %s", left);
    size_t size = used < 0 ? 0 : (size_t)used;
    if (size + 2 > width) {
        (void)fputc('\n', out);
        size = 0;
    }
    put_blanks(out, width - size);
    put_wrapped(out, text, width);
}

static void put_command(FILE *out, const struct cli_command *c)
{
    char left[128];
    (void)snprintf(left, sizeof left, "%s %s", c->path, c->arguments);
    put_entry(out, left, COMMAND_WIDTH, c->summary);
}

struct help_flag help_flag_of(const struct flag_definition *f)
{
    struct help_flag h;
    if (f->letter != 0) {
        (void)snprintf(h.usage, sizeof h.usage, "-%c, --%s %s", f->letter, f->name, f->value_name);
    } else if (f->type == FLAG_SWITCH) {
        (void)snprintf(h.usage, sizeof h.usage, "--%s", f->name);
    } else {
        (void)snprintf(h.usage, sizeof h.usage, "--%s %s", f->name,
                       f->type == FLAG_CHOICE ? f->choices : f->value_name);
    }
    struct buf text = {0};
    buf_printf(&text, "%s", f->help);
    if (f->default_value != NULL) {
        buf_printf(&text, " (default %s)", f->default_value);
    }
    if (f->type == FLAG_LIST) {
        buf_printf(&text, "; may be repeated");
    }
    if (f->environment != NULL) {
        buf_printf(&text, " [%s]", f->environment);
    }
    buf_put_u8(&text, 0);
    (void)snprintf(h.text, sizeof h.text, "%s", (const char *)text.data);
    buf_deinit(&text);
    return h;
}

static void put_flag(FILE *out, const struct flag_definition *f)
{
    struct help_flag h = help_flag_of(f);
    put_entry(out, h.usage, FLAG_WIDTH, h.text);
}

static void put_global_flags(FILE *out)
{
    size_t count = 0;
    const struct flag_definition *flags = cli_global_flags(&count);
    (void)fprintf(out, "\nFlags for every command:\n");
    for (size_t i = 0; i < count; i++) {
        put_flag(out, &flags[i]);
    }
}

/* The sections of the overview. Each lists the first words of its commands, between spaces. The last
 * section takes the remaining commands. */
static const struct {
    const char *title, *words;
} sections[] = {
    {"Common commands", " status sql import export settings "},
    {"Setup and users", " cluster cert user token "},
    {"Databases, tables and rows", " db table scan delete tags "},
    {"Backups", " backup archive "},
    {"Running a cluster", " node recover upgrade checkpoint drill "},
    {"Other systems and change streams", " influx prometheus mqtt rules changes slot "},
    {"Diagnosis", " doctor hash wal bench "},
    {"Other commands", ""},
};

enum { SECTION_COUNT = sizeof sections / sizeof sections[0] };

static const char examples[] =
    "Examples:\n"
    "  tidemark status --endpoints db1:7070,db2:7070,db3:7070\n"
    "  tidemark sql -e 'CREATE DATABASE plant'\n"
    "  tidemark import readings.csv --table plant.readings --create --tags device\n"
    "  tidemark backup backups --keep 7\n"
    "  tidemark cluster init production --hosts db1,db2,db3\n";

static size_t section_of(const struct cli_command *c)
{
    char word[COMMAND_WIDTH];
    (void)snprintf(word, sizeof word, " %.*s ", (int)strcspn(c->path, " "), c->path);
    size_t section = 0;
    while (section + 1 < SECTION_COUNT && strstr(sections[section].words, word) == NULL) {
        section++;
    }
    return section;
}

void help_summary(FILE *out)
{
    (void)fprintf(out,
                  "Usage: tidemark [FLAGS] COMMAND [ARGUMENTS]\n\n%s\n"
                  "Common commands:\n"
                  "  status, doctor  show the nodes; list what is wrong, and how to cure it\n"
                  "  sql             run SQL statements, from a file, -e or a prompt\n"
                  "  import          load CSV, JSON, line protocol or an export\n"
                  "  export          write a database or a table as CSV or Parquet\n"
                  "  backup          copy the cluster's data to a directory or a bucket\n"
                  "  cluster init    write the configuration and certificates of a new cluster\n"
                  "  user            create users, and grant privileges\n"
                  "  node, recover   add, replace and remove nodes; recover from a lost majority\n"
                  "  settings        show and change the cluster's settings\n"
                  "  upgrade         show and finalize an upgrade\n"
                  "\n"
                  "Connect with --endpoints (default 127.0.0.1:7070), --ca-file and --user.\n"
                  "See 'tidemark help COMMAND', or 'tidemark help --all' for all commands.\n",
                  examples);
}

void help_overview(const struct cli_command *commands, size_t count, FILE *out)
{
    (void)fprintf(out,
                  "tidemark: the client of a Tidemark cluster\n\n"
                  "  tidemark [FLAGS] COMMAND [ARGUMENTS]\n\n%s",
                  examples);
    for (size_t section = 0; section < SECTION_COUNT; section++) {
        (void)fprintf(out, "\n%s:\n", sections[section].title);
        for (size_t i = 0; i < count; i++) {
            if (section_of(&commands[i]) == section) {
                put_command(out, &commands[i]);
            }
        }
    }
    put_global_flags(out);
    (void)fprintf(out, "\n"
                       "Exit codes: 0 success, 1 failure, 2 wrong usage, 3 unreachable or timed "
                       "out, 4 unhealthy.\n"
                       "Run 'tidemark COMMAND --help' for the details of a command.\n");
}

void help_group(const struct cli_command *commands, size_t count, const char *group, FILE *out)
{
    size_t size = strlen(group);
    for (size_t i = 0; i < count; i++) {
        if (strncmp(commands[i].path, group, size) == 0 && commands[i].path[size] == ' ') {
            put_command(out, &commands[i]);
        }
    }
}

void help_command(const struct cli_command *command, FILE *out)
{
    (void)fprintf(out, "tidemark %s%s%s%s\n\n  ", command->path, command->arguments[0] ? " " : "",
                  command->arguments, command->flag_count > 0 ? " [FLAGS]" : "");
    put_wrapped(out, command->summary, 2);
    if (command->details != NULL) {
        (void)fprintf(out, "\n%s\n", command->details);
    }
    if (command->flag_count > 0) {
        (void)fprintf(out, "\nFlags:\n");
    }
    for (size_t i = 0; i < command->flag_count; i++) {
        put_flag(out, &command->flags[i]);
    }
    (void)fprintf(out, "\n'tidemark help --all' lists the flags for every command, such as "
                       "--endpoints, --user and --format.\n");
}
