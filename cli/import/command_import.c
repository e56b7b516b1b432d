/* SPDX-License-Identifier: Apache-2.0 */
/* The command `tidemark import`: its flags and their meaning. import_csv.h imports a CSV
 * file, command_import_json.c JSON, and command_import_lines.c InfluxDB's line protocol. */
#include <string.h>
#include <sys/stat.h>

#include "base/check.h"
#include "base/mem.h"
#include "cli/commands.h"
#include "cli/import/import_csv.h"
#include "cli/import/import_text.h"
#include "cli/import/import_window.h"
#include "cli/transfer/transfer_commands.h"
#include "csv/csv_charset.h"
#include "io/io_posix.h"
#include "io/object_url.h"
#include "proto/ingest/data_format.h"

/* Each list of choices is in the order of its enum. */
#define COMPRESSIONS "auto|none|gzip"
#define LINE_ENDS "auto|lf|cr"
#define CLOCK_CHANGES "refuse|earlier|later|order|nearest"

/* Returns the index of the flag's value in 'choices'. */
static unsigned choice_of(const struct flag_set *flags, const char *name, const char *choices)
{
    const char *value = flag_text(flags, name);
    unsigned place = 0;
    for (const char *p = choices; strncmp(p, value, strlen(value)) != 0; p += strcspn(p, "|") + 1) {
        place++;
    }
    return place;
}

static enum err_code read_dialect(const struct flag_set *flags, struct csv_options *o,
                                  struct err *e)
{
    const char *separator = flag_text(flags, "separator");
    if (!csv_options_read_separator(separator, &o->separator)) {
        return err_set(e, ERR_INVALID, "--separator: '%s' is neither one character nor tab",
                       separator);
    }
    o->decimal = "\0.,"[choice_of(flags, "decimal", "auto|point|comma")];
    unsigned compression = choice_of(flags, "compression", COMPRESSIONS);
    unsigned line_ends = choice_of(flags, "line-ends", LINE_ENDS);
    CHECK(compression <= CSV_COMPRESSION_GZIP && line_ends <= CSV_LINE_ENDS_CR);
    o->compression = (enum csv_compression)compression;
    o->encoding = flag_text(flags, "encoding");
    o->line_ends = (enum csv_line_ends)line_ends;
    o->header_line = flag_is_set(flags, "header-line") ? flag_uint(flags, "header-line") : 0;
    o->data_line = flag_is_set(flags, "data-line") ? flag_uint(flags, "data-line") : 0;
    o->no_header = flag_switch(flags, "no-header");
    o->names = flag_text(flags, "names");
    o->exact_names = flag_switch(flags, "exact-names");
    o->keep_blanks = flag_switch(flags, "keep-blanks");
    o->keep_rows = flag_switch(flags, "keep-rows");
    o->no_annotations = flag_switch(flags, "no-annotations");
    o->missing = flag_text(flags, "missing");
    if (o->no_header && (o->names == NULL || o->header_line != 0)) {
        return err_set(e, ERR_INVALID,
                       "--no-header requires --names and cannot be combined with --header-line");
    }
    if (o->data_line != 0 && o->data_line <= o->header_line) {
        return err_set(e, ERR_INVALID, "--data-line must come after --header-line");
    }
    return ERR_OK;
}

/* The caller closes *zone. */
static enum err_code read_time(const struct flag_set *flags, struct csv_options *o,
                               struct time_zone **zone, struct err *e)
{
    if (time_text_format(flag_text(flags, "time-format"), &o->time_format, e) != ERR_OK) {
        return err_wrap(e, "--time-format");
    }
    if (flag_is_set(flags, "time-zone") &&
        time_text_open_zone(io_posix(), flag_text(flags, "time-zone"), zone, e) != ERR_OK) {
        return err_wrap(e, "--time-zone");
    }
    unsigned change = choice_of(flags, "clock-change", CLOCK_CHANGES);
    o->time_by_order = change > TIME_CHOICE_LATER;
    o->time_format.choice = o->time_by_order ? TIME_CHOICE_REFUSE : (enum time_choice)change;
    o->time_format.zone = *zone;
    o->time_column = flag_text(flags, "time-column");
    if (flag_is_set(flags, "precision")) {
        o->precision = 3 + 3 * (choice_of(flags, "precision", "ms|us|ns|3|6|9") % 3);
    }
    return ERR_OK;
}

static enum err_code read_table(const struct flag_set *flags, struct cli_table *table,
                                struct csv_options *o, struct err *e)
{
    if (flag_text(flags, "table") == NULL) {
        return err_set(e, ERR_INVALID, "--table DATABASE.TABLE is required");
    }
    if (cli_table_name(flag_text(flags, "table"), table, e) != ERR_OK) {
        return err_wrap(e, "--table");
    }
    if (flag_list_count(flags, "tags") > 1) {
        return err_set(e, ERR_INVALID, "--tags takes one comma-separated list, such as a,b");
    }
    o->tags = flag_list_count(flags, "tags") == 0 ? NULL : flag_list_item(flags, "tags", 0);
    o->types = flag_text(flags, "types");
    o->skip = flag_text(flags, "skip");
    o->rejects_max = flag_uint(flags, "max-rejects");
    return ERR_OK;
}

static bool has_json_flag(const struct flag_set *flags)
{
    return flag_switch(flags, "round-time") || flag_switch(flags, "keep-good-fields") ||
           strcmp(flag_text(flags, "clock-change"), "nearest") == 0;
}

static enum cli_exit refuse_json_flags(struct cli *cli)
{
    return cli_usage(
        cli, "--round-time, --keep-good-fields and --clock-change nearest apply only to JSON");
}

static enum cli_exit run_lines(struct cli *cli)
{
    static const char *const csv_only[] = {
        "dry-run",     "time-zone",   "clock-change", "precision",      "missing",   "decimal",
        "compression", "line-ends",   "header-line",  "data-line",      "no-header", "names",
        "exact-names", "keep-blanks", "keep-rows",    "no-annotations",
    };
    for (size_t i = 0; i < sizeof csv_only / sizeof csv_only[0]; i++) {
        if (flag_is_set(cli->flags, csv_only[i])) {
            return cli_usage(cli, "--%s applies to CSV files, not to --lines", csv_only[i]);
        }
    }
    /* With --lines these flags are ignored with a warning. Without the tag of --tag-value, rows of
     * two files may replace each other. */
    static const char *const unused[] = {"tag-value", "tags",        "types",
                                         "skip",      "time-column", "separator"};
    for (size_t i = 0; i < sizeof unused / sizeof unused[0]; i++) {
        if (flag_is_set(cli->flags, unused[i])) {
            (void)fprintf(cli->err,
                          "tidemark: warning: --%s has no effect with --lines: the lines are "
                          "stored as they are. Change the file instead\n",
                          unused[i]);
        }
    }
    return has_json_flag(cli->flags) ? refuse_json_flags(cli) : command_import_lines(cli);
}

static enum cli_exit run_json(struct cli *cli)
{
    static const char *const csv_only[] = {
        "dry-run",        "precision",   "types",       "separator",  "decimal",   "compression",
        "line-ends",      "header-line", "data-line",   "no-header",  "names",     "keep-rows",
        "no-annotations", "exact-names", "keep-blanks", "batch-rows", "in-flight",
    };
    for (size_t i = 0; i < sizeof csv_only / sizeof csv_only[0]; i++) {
        if (flag_is_set(cli->flags, csv_only[i])) {
            return cli_usage(cli, "--%s applies to CSV files, not to JSON", csv_only[i]);
        }
    }
    if (strcmp(flag_text(cli->flags, "clock-change"), "order") == 0) {
        return cli_usage(cli, "--clock-change order applies to CSV files: use earlier or later");
    }
    return command_import_json(cli);
}

static bool has_json_name(const char *path)
{
    static const char *const endings[] = {".json", ".jsonl", ".ndjson"};
    size_t size = strlen(path);
    size -= size > 3 && strcmp(path + size - 3, ".gz") == 0 ? 3 : 0;
    for (size_t i = 0; i < sizeof endings / sizeof endings[0]; i++) {
        size_t ending_size = strlen(endings[i]);
        if (size > ending_size && memcmp(path + size - ending_size, endings[i], ending_size) == 0) {
            return true;
        }
    }
    return false;
}

/* Whether a file begins like JSON. Read errors are left for the import to report. */
static bool starts_as_json(const char *path, const char *encoding)
{
    if (!import_text_is_regular(path)) {
        return false;
    }
    struct import_text *text = mem_zalloc(sizeof *text);
    struct err e;
    bool is_json = import_text_open(text, path, encoding, &e) == ERR_OK &&
                   import_text_read(text, &e) == ERR_OK &&
                   data_format_guess(byte_queue_view(&text->queue)) == DATA_FORMAT_JSON;
    import_text_close(text);
    mem_free(text);
    return is_json;
}

static enum cli_exit run_file(struct cli *cli, const char *path, const char *encoding)
{
    const char *format = flag_text(cli->flags, "input-format");
    bool is_auto = strcmp(format, "auto") == 0;
    if (flag_text(cli->flags, "lines") != NULL) {
        return is_auto ? run_lines(cli)
                       : cli_usage(cli, "--input-format cannot be combined with --lines");
    }
    if (flag_list_count(cli->flags, "map") > 0) {
        return cli_usage(cli, "--map applies to --lines, not to CSV files");
    }
    if (is_auto ? has_json_name(path) || starts_as_json(path, encoding)
                : strcmp(format, "json") == 0) {
        return run_json(cli);
    }
    if (has_json_flag(cli->flags)) {
        return refuse_json_flags(cli);
    }
    struct csv_options options = {0};
    struct cli_table table;
    struct time_zone *zone = NULL;
    struct err e = {0};
    enum cli_exit exit = CLI_OK;
    if (read_dialect(cli->flags, &options, &e) != ERR_OK ||
        read_time(cli->flags, &options, &zone, &e) != ERR_OK ||
        read_table(cli->flags, &table, &options, &e) != ERR_OK) {
        exit = cli_usage(cli, "%s", e.text);
    } else if (cli_cluster(cli, &exit) != NULL) {
        exit =
            import_csv_run(cli, &table, &options, &e) == ERR_OK ? cli_done(cli) : cli_fail(cli, &e);
    }
    time_zone_close(zone);
    return exit;
}

static enum cli_exit run_import(struct cli *cli)
{
    struct stat status;
    const char *path = cli_argument(cli, 0);
    if (object_url_is(path) ||
        (strcmp(path, "-") != 0 && stat(path, &status) == 0 && S_ISDIR(status.st_mode))) {
        return transfer_import_directory(cli);
    }
    if (flag_is_set(cli->flags, "option") || flag_is_set(cli->flags, "meta-only") ||
        flag_is_set(cli->flags, "data-only")) {
        return cli_usage(
            cli, "--option, --meta-only and --data-only apply to a directory, and %s is none",
            path);
    }
    const char *encoding = flag_text(cli->flags, "encoding");
    struct err e = {0};
    if (encoding != NULL && csv_charset_check(encoding, &e) != ERR_OK) {
        return cli_usage(cli, "--encoding: %s", e.text);
    }
    if (!flag_switch(cli->flags, "dry-run") && import_text_check(path, encoding, &e) != ERR_OK) {
        (void)err_wrap(&e, "nothing was stored");
        return cli_fail(cli, &e);
    }
    return run_file(cli, path, encoding);
}

static const struct flag_definition flags[] = {
    {.name = "table",
     .type = FLAG_TEXT,
     .value_name = "DB.TABLE",
     .help = "the table that receives the rows of a CSV or JSON file"},
    {.name = "input-format",
     .type = FLAG_CHOICE,
     .value_name = "NAME",
     .default_value = "auto",
     .choices = "auto|csv|json",
     .help = "auto reads a file as JSON by its name or its start, and all other input as CSV"},
    {.name = "lines",
     .type = FLAG_TEXT,
     .value_name = "DATABASE",
     .help = "read line protocol, and store its measurements as tables of this database"},
    {.name = "map",
     .type = FLAG_LIST,
     .value_name = "DB[/POLICY]=NAME",
     .help = "with --lines: store one database or retention policy of an InfluxDB export in the "
             "database NAME"},
    {.name = "create",
     .type = FLAG_SWITCH,
     .help = "create the database and the table if they are missing, and infer the types from the "
             "first rows"},
    {.name = "dry-run",
     .type = FLAG_SWITCH,
     .help = "print the detected format and the first rows, and store nothing"},
    {.name = "time-column",
     .type = FLAG_TEXT,
     .value_name = "FIELD,...",
     .help = "the field with the time, or the fields with its parts from year to second; detected "
             "by default"},
    {.name = "time-format",
     .type = FLAG_TEXT,
     .value_name = "FORMAT",
     .default_value = "auto",
     .help = "auto, dmy, mdy, ymd, rfc3339, serial, epoch_s, epoch_ms, epoch_us, epoch_ns, or a "
             "pattern like \"%m/%d/%Y %I:%M %p\""},
    {.name = "time-zone",
     .type = FLAG_TEXT,
     .value_name = "ZONE",
     .help = "time zone of times without an offset, such as Europe/Berlin or +02:00; the default "
             "is UTC"},
    {.name = "clock-change",
     .type = FLAG_CHOICE,
     .value_name = "RULE",
     .default_value = "refuse",
     .choices = CLOCK_CHANGES,
     .help = "how to read a local time that a clock change skips or repeats"},
    {.name = "precision",
     .type = FLAG_CHOICE,
     .value_name = "UNIT",
     .choices = "ms|us|ns|3|6|9",
     .help = "with --create: the precision of timestamps; inferred from the first rows by default"},
    {.name = "tags",
     .type = FLAG_LIST, /* a list only so that a repeated flag can be rejected */
     .value_name = "FIELD,...",
     .help = "with --create: fields that are primary tags"},
    {.name = "types",
     .type = FLAG_TEXT,
     .value_name = "FIELD:TYPE,...",
     .help = "with --create: types to use instead of the inferred ones"},
    {.name = "tag-value",
     .type = FLAG_LIST,
     .value_name = "TAG=VALUE",
     .help = "a tag that is not in the file and has the same value in all rows"},
    {.name = "skip", .type = FLAG_TEXT, .value_name = "FIELD,...", .help = "fields to leave out"},
    {.name = "missing",
     .type = FLAG_TEXT,
     .value_name = "TEXT,...",
     .help = "more markers for a missing value, besides NA, null and the like; '' for none"},
    {.name = "round-time",
     .type = FLAG_SWITCH,
     .help =
         "round a JSON time to the table's precision, even if that is coarser than a microsecond"},
    {.name = "keep-good-fields",
     .type = FLAG_SWITCH,
     .help = "store a JSON record without the fields that do not fit their columns"},
    {.name = "separator",
     .type = FLAG_TEXT,
     .value_name = "CHAR",
     .default_value = "auto",
     .help = "the field separator: one character, or tab"},
    {.name = "decimal",
     .type = FLAG_CHOICE,
     .value_name = "MARK",
     .default_value = "auto",
     .choices = "auto|point|comma",
     .help = "the decimal mark of numbers"},
    {.name = "encoding",
     .type = FLAG_TEXT,
     .value_name = "NAME",
     .help = "the encoding of a file that is not UTF-8, such as windows-1252 or utf-16"},
    {.name = "compression",
     .type = FLAG_CHOICE,
     .value_name = "NAME",
     .default_value = "auto",
     .choices = COMPRESSIONS,
     .help = "how the file is compressed"},
    {.name = "line-ends",
     .type = FLAG_CHOICE,
     .value_name = "NAME",
     .default_value = "auto",
     .choices = LINE_ENDS,
     .help = "what ends a line; lf includes CRLF, and cr includes both"},
    {.name = "header-line",
     .type = FLAG_UINT,
     .value_name = "N",
     .min = 1,
     .max = UINT32_MAX,
     .help = "the line that names the fields; earlier lines are skipped"},
    {.name = "data-line",
     .type = FLAG_UINT,
     .value_name = "N",
     .min = 1,
     .max = UINT32_MAX,
     .help = "the first line of data"},
    {.name = "no-header",
     .type = FLAG_SWITCH,
     .help = "the file has no header; --names gives the names"},
    {.name = "names",
     .type = FLAG_TEXT,
     .value_name = "NAME,...",
     .help = "names of the fields in order; an empty one keeps the header's"},
    {.name = "exact-names", .type = FLAG_SWITCH, .help = "match field names case-sensitively"},
    {.name = "keep-blanks", .type = FLAG_SWITCH, .help = "keep the blanks around unquoted values"},
    {.name = "keep-rows",
     .type = FLAG_SWITCH,
     .help = "treat blank rows, comments, units, totals and repeated headers as data"},
    {.name = "no-annotations",
     .type = FLAG_SWITCH,
     .help = "ignore the annotations of InfluxDB's CSV"},
    {.name = "rejects",
     .type = FLAG_FILE,
     .value_name = "FILE",
     .help = "write rejected lines to this file as line,reason; without it, the first ones are "
             "printed"},
    {.name = "max-rejects",
     .type = FLAG_UINT,
     .value_name = "N",
     .default_value = "0",
     .max = UINT64_MAX,
     .help = "how many rejected lines to tolerate before the import stops"},
    {.name = "batch-rows",
     .type = FLAG_UINT,
     .value_name = "N",
     .default_value = "1000",
     .min = 1,
     .max = 10000,
     .help = "maximum number of rows in one write"},
    {.name = "in-flight",
     .type = FLAG_UINT,
     .value_name = "N",
     .default_value = "4",
     .min = 1,
     .max = WINDOW_BATCHES_MAX,
     .help = "maximum number of concurrent writes; rows that override each other stay in order"},
    {.name = "meta-only", .type = FLAG_SWITCH, .help = "with DIR: only create the tables"},
    {.name = "data-only", .type = FLAG_SWITCH, .help = "with DIR: add the rows to existing tables"},
    {.name = "option",
     .type = FLAG_LIST,
     .value_name = "NAME=VALUE",
     .help =
         "with DIR: an option of IMPORT: delimiter, enclosed, escaped, nullif, charset or skip"},
};

static const struct cli_command commands[] = {
    {.path = "import",
     .arguments = "FILE|DIR",
     .arguments_min = 1,
     .arguments_max = 1,
     .summary = "import CSV, JSON or line protocol (- for standard input), or an export",
     .details =
         "  The dialect of a CSV file, its time column and the types of a new table are detected\n"
         "  from the first MiB and printed. An ambiguous file is rejected before any row is "
         "stored.\n"
         "  An empty field is null, and \"\" is an empty string.\n"
         "\n"
         "  A column without a field takes its default. A failed write is retried, unless that\n"
         "  could store a row twice. In a table that replaces rows, the last one wins. The import\n"
         "  fails if no write is acknowledged for --timeout, which defaults to one minute here.\n"
         "\n"
         "  JSON is an object, an array of objects, or JSON lines. The node maps it to rows as\n"
         "  it does over HTTP, and adds columns as needed. Without --time-column, the rows get\n"
         "  the time of the import. Besides, only --create, --tags, --tag-value, --time-zone,\n"
         "  --time-format, --clock-change, --round-time, --missing, --skip,\n"
         "  --keep-good-fields, --encoding, --rejects and --max-rejects apply.\n"
         "\n"
         "  With --lines the node parses the lines as it does over HTTP, and creates tables and\n"
         "  columns as needed. Only --time-format (epoch_s, epoch_ms, epoch_us or the default\n"
         "  epoch_ns), --map, --encoding, --rejects and --max-rejects apply. The databases of\n"
         "  an InfluxDB export keep their names if there are several.\n"
         "\n"
         "  DIR is the directory of an export, or its s3://bucket/prefix. Its database and\n"
         "  tables are created and filled.\n"
         "  --database names another database, and --table an existing table. Besides the flags\n"
         "  that mention DIR, only --rejects and --max-rejects apply.\n"
         "\n"
         "  Examples:\n"
         "    tidemark import metrics-export\n"
         "    tidemark import --create --table metrics.cpu --tags host,core cpu.csv\n"
         "    tidemark import --create --table iot.air --tags device --time-column ts air.jsonl\n"
         "    tidemark import --lines metrics cpu.lines",
     .arguments_are_files = true,
     .flags = flags,
     .flag_count = sizeof flags / sizeof flags[0],
     .run = run_import},
};

const struct cli_commands commands_of_import = CLI_COMMANDS(commands);
