/* SPDX-License-Identifier: Apache-2.0 */
/* The commands `tidemark wal dump` and `tidemark wal verify`. They read a node's log files
 * directly from its disk, to print the records or to check them for corruption. */
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/text/utc_text.h"
#include "cli/commands.h"
#include "cli/logtool/logged_changes.h"
#include "cli/logtool/record_filter.h"
#include "csv/time_text.h"
#include "io/io_posix.h"
#include "proto/command.h"
#include "wal/wal_follow.h"
#include "wal/wal_promise.h"

enum { LOGS_MAX = 2 };

/* A log directory to dump or verify. */
struct log_place {
    const char *name; /* "raft", "local", or the directory itself */
    char dir[IO_PATH_MAX];
    struct wal_extent extent; /* the expected range of segments; empty: unknown */
    struct err why;           /* why the extent is unknown; ERR_OK: nothing to report */
};

struct logs {
    struct log_place items[LOGS_MAX];
    size_t count;
};

/* The logs in a node's data directory. */
static const struct {
    const char *sub, *name;
    enum wal_role role;
} known_logs[LOGS_MAX] = {{"raft", "raft", WAL_RAFT}, {"wal", "local", WAL_LOCAL}};

/* Whether a log directory has files. An unused log has none, such as the Raft log of a standalone
 * node. */
static enum err_code has_files(const char *dir, bool *out, struct err *e)
{
    struct io_name *names = NULL;
    size_t count = 0;
    bool exists = false;
    enum err_code code = io_exists(io_posix(), dir, &exists, e);
    if (code == ERR_OK && exists) {
        code = io_list(io_posix(), dir, &names, &count, e);
    }
    mem_free(names);
    *out = count > 0;
    return code;
}

/* Reads a log's expected extent from the hard state or control file. Returns whether the log should
 * exist, as far as is known. */
static bool read_promise(struct log_place *p, const char *data_dir, enum wal_role role)
{
    bool exists = false;
    enum err_code code = wal_promise_read(io_posix(), data_dir, role, &p->extent, &p->why);
    if (code == ERR_OK) {
        return p->extent.segment_last != 0;
    }
    (void)err_wrap(&p->why, "missing first or last segments cannot be detected");
    return code != ERR_NOT_FOUND ||
           (io_exists(io_posix(), p->dir, &exists, NULL) == ERR_OK && exists);
}

/* For a log directory named directly: reads its expected extent if its parent is a data
 * directory. */
static void read_promise_beside(struct log_place *p)
{
    char path[PATH_MAX];
    char *slash = realpath(p->dir, path) != NULL ? strrchr(path, '/') : NULL;
    for (size_t i = 0; i < LOGS_MAX && slash != NULL; i++) {
        if (strcmp(slash + 1, known_logs[i].sub) == 0) {
            *slash = '\0';
            (void)read_promise(p, path, known_logs[i].role);
        }
    }
    if (p->why.code == ERR_NOT_FOUND) {
        p->why = (struct err){0};
    }
}

/* Finds the logs raft/ and wal/ of a data directory. Any other directory is treated as a log
 * itself. With 'promised', also reads their expected extents, which reveals a missing log. */
static enum err_code find_logs(const char *dir, bool promised, struct logs *out, struct err *e)
{
    *out = (struct logs){0};
    for (size_t i = 0; i < LOGS_MAX; i++) {
        struct log_place *p = &out->items[out->count];
        bool begun = false;
        *p = (struct log_place){.name = known_logs[i].name};
        enum err_code code = io_join(p->dir, dir, known_logs[i].sub, e);
        if (code == ERR_OK) {
            code = has_files(p->dir, &begun, e);
        }
        if (code != ERR_OK) {
            return code;
        }
        if (promised && read_promise(p, dir, known_logs[i].role)) {
            begun = true;
        }
        out->count += begun ? 1 : 0;
    }
    if (out->count > 0) {
        return ERR_OK;
    }
    if (strlen(dir) >= IO_PATH_MAX) {
        return err_set(e, ERR_RANGE, "the path is too long");
    }
    struct io_name *names = NULL;
    size_t count = 0;
    enum err_code code = io_list(io_posix(), dir, &names, &count, e);
    mem_free(names);
    out->items[0] = (struct log_place){.name = dir};
    memcpy(out->items[0].dir, dir, strlen(dir) + 1);
    out->count = 1;
    if (promised) {
        read_promise_beside(&out->items[0]);
    }
    return code;
}

static void put_known(struct record_writer *w, uint64_t value)
{
    if (value == 0) {
        record_null(w);
    } else {
        record_uint(w, value);
    }
}

/* --- dump --- */

enum { FOLLOW_MS = 200, VGROUPS_TEXT_SIZE = 256 };

static const char *const dump_columns[] = {
    "log",    "lsn",     "segment", "sequence",    "index",   "term",
    "kind",   "size",    "commit",  "lsn_durable", "vgroups", "commands",
    "tables", "verdict", "state",   "commit_time", "xid",     "changes"};
static const char *const row_columns[] = {"log",   "index",  "commit_time", "xid", "kind",
                                          "table", "series", "time",        "old", "new"};

enum {
    DUMP_COLUMNS = sizeof dump_columns / sizeof dump_columns[0],
    ROW_COLUMNS = sizeof row_columns / sizeof row_columns[0]
};

struct dump {
    struct cli *cli;
    struct record_writer *writer; /* NULL: each record gets its own writer */
    const char *log;
    struct record_filter filter;
    struct entry_content content;
    struct logged_changes changes;
    bool rows;               /* print row changes instead of log records */
    uint64_t commit_time_us; /* commit time of the current record; 0: none */
    uint64_t limit;          /* maximum records to print over all logs; 0: unlimited */
    uint64_t shown;
};

/* Prints the VGroups whose bits are set, as in "0 3", or null for a record without writes. */
static void put_vgroups(struct record_writer *w, uint64_t vgroups)
{
    char text[VGROUPS_TEXT_SIZE] = "";
    size_t size = 0;
    for (unsigned i = 0; i < 64; i++) {
        if ((vgroups >> i & 1) != 0) {
            int added = snprintf(text + size, sizeof text - size, size == 0 ? "%u" : " %u", i);
            CHECK(added > 0 && size + (size_t)added < sizeof text);
            size += (size_t)added;
        }
    }
    if (size == 0) {
        record_null(w);
    } else {
        record_str(w, text);
    }
}

static void put_content(struct record_writer *w, const struct entry_content *c, bool has)
{
    if (!has) {
        record_null(w);
        record_null(w);
        return;
    }
    if (c->readable) {
        record_text(w, buf_bytes(&c->commands));
    } else {
        record_str(w, "not readable");
    }
    record_text(w, buf_bytes(&c->tables));
}

static void put_text_or_null(struct record_writer *w, struct bytes text)
{
    if (text.size > 0) {
        record_text(w, text);
    } else {
        record_null(w);
    }
}

static void put_commit(struct record_writer *w, const struct dump *d, uint64_t transaction_id)
{
    char time[UTC_TEXT_SIZE] = "";
    if (d->commit_time_us != 0) {
        (void)utc_text_print((int64_t)d->commit_time_us, 6, time);
    }
    put_text_or_null(w, bytes_str(time));
    put_known(w, transaction_id);
}

static void put_record(struct record_writer *w, const struct dump *d, const struct wal_view *v,
                       bool has_content)
{
    char lsn[WAL_LSN_TEXT_SIZE];
    char durable[WAL_LSN_TEXT_SIZE];
    record_str(w, d->log);
    record_str(w, wal_lsn_text(v->lsn, lsn));
    record_uint(w, v->segment);
    record_uint(w, v->sequence);
    record_uint(w, v->index);
    record_uint(w, v->term);
    record_str(w, v->kind);
    record_uint(w, v->size);
    record_uint(w, v->commit);
    record_str(w, wal_lsn_text(v->lsn_durable, durable));
    put_vgroups(w, v->vgroups);
    put_content(w, &d->content, has_content);
    if (v->state == WAL_SLOT_LOST) {
        record_mark(w);
    }
    record_str(w, v->verdict);
    record_str(w, wal_slot_state_name(v->state));
    put_commit(w, d, logged_changes_id(&d->changes));
    struct buf summary = {0};
    logged_changes_summarize(&d->changes, &summary);
    put_text_or_null(w, buf_bytes(&summary));
    buf_deinit(&summary);
}

static bool has_enough(const struct dump *d)
{
    return d->cli->out.failed || (d->limit != 0 && d->shown >= d->limit);
}

static struct record_writer *begin_line(const struct dump *d)
{
    if (d->writer != NULL) {
        return d->writer;
    }
    return d->rows ? cli_single(d->cli, row_columns, ROW_COLUMNS)
                   : cli_single(d->cli, dump_columns, DUMP_COLUMNS);
}

static void end_line(struct dump *d, struct record_writer *w)
{
    if (w != d->writer) {
        record_close(w);
    }
    d->shown++;
}

static bool dump_change(void *context, const struct logged_change *change)
{
    struct dump *d = context;
    if (d->filter.table != NULL && !bytes_equal(change->table, bytes_str(d->filter.table))) {
        return true;
    }
    struct record_writer *w = begin_line(d);
    record_str(w, d->log);
    record_uint(w, d->changes.index);
    put_commit(w, d, change->transaction_id);
    record_str(w, change->kind);
    record_text(w, change->table);
    record_text(w, change->series);
    put_text_or_null(w, change->time);
    put_text_or_null(w, change->old_values);
    put_text_or_null(w, change->new_values);
    end_line(d, w);
    return !has_enough(d);
}

static bool dump_record(void *context, const struct wal_view *v)
{
    struct dump *d = context;
    bool has_content = strcmp(v->verdict, "whole") == 0 &&
                       (strcmp(v->kind, "command") == 0 || strcmp(v->kind, "metadata") == 0);
    entry_content_clear(&d->content);
    if (has_content) {
        entry_content_read(&d->content, v->payload);
    }
    logged_changes_read(&d->changes, v->index, v->term,
                        has_content ? v->payload : (struct bytes){0});
    d->commit_time_us = has_content ? commit_time_of_entry(v->payload) : 0;
    struct record_filter filter = d->filter;
    if (d->rows) {
        /* A fragment names no table, so --table is applied to each change instead. */
        filter.table = NULL;
    }
    if (!record_filter_passes(&filter, v, &d->content)) {
        return true;
    }
    if (d->rows) {
        logged_changes_visit(&d->changes, dump_change, d);
    } else {
        struct record_writer *w = begin_line(d);
        put_record(w, d, v, has_content);
        end_line(d, w);
    }
    return !has_enough(d);
}

static void note_missing(void *context, const struct wal_problem *problem)
{
    const struct dump *d = context;
    cli_note(d->cli, "%s: %s: %" PRIu64 " (truncated before it was read)", d->log, problem->what,
             problem->segment);
}

static enum err_code dump_all(struct dump *d, const struct logs *logs, struct err *e)
{
    const struct wal_visitor visitor = {.slot = dump_record, .context = d};
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < logs->count && code == ERR_OK && !has_enough(d); i++) {
        struct wal_report report;
        d->log = logs->items[i].name;
        code = wal_inspect(io_posix(), logs->items[i].dir, &visitor, &report, e);
    }
    return code;
}

/* Prints records as they are appended, until interrupted, the output is closed, or the limit is
 * reached. */
static enum err_code follow(struct dump *d, const struct logs *logs, struct err *e)
{
    const struct wal_visitor visitor = {.slot = dump_record, .problem = note_missing, .context = d};
    struct wal_follow *follows[LOGS_MAX] = {NULL};
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < logs->count && code == ERR_OK; i++) {
        code = wal_follow_open(io_posix(), logs->items[i].dir, &follows[i], e);
    }
    while (code == ERR_OK && !has_enough(d)) {
        for (size_t i = 0; i < logs->count && code == ERR_OK && !has_enough(d); i++) {
            d->log = logs->items[i].name;
            code = wal_follow_poll(follows[i], &visitor, e);
        }
        (void)text_sink_flush(&d->cli->out);
        if (!has_enough(d)) {
            (void)poll(NULL, 0, FOLLOW_MS);
        }
    }
    for (size_t i = 0; i < LOGS_MAX; i++) {
        wal_follow_close(follows[i]);
    }
    return code;
}

/* Builds the record filter from the flags of `wal dump`. Returns ERR_INVALID for a bad range. */
static enum err_code read_filter(const struct cli *cli, struct record_filter *f, struct err *e)
{
    static const char *const names[] = {"index", "term"};
    *f = record_filter_all();
    f->type = flag_text(cli->flags, "type");
    f->table = flag_text(cli->flags, "table");
    struct record_range *const ranges[] = {&f->index, &f->term};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (record_range_read(flag_text(cli->flags, names[i]), ranges[i], e) != ERR_OK) {
            return err_wrap(e, "--%s", names[i]);
        }
    }
    if (record_vgroups_read(flag_text(cli->flags, "vgroup"), &f->vgroups, e) != ERR_OK) {
        return err_wrap(e, "--vgroup");
    }
    return record_range_read_lsn(flag_text(cli->flags, "lsn"), &f->lsn, e) == ERR_OK
               ? ERR_OK
               : err_wrap(e, "--lsn");
}

static enum cli_exit run_dump(struct cli *cli)
{
    struct dump d = {.cli = cli,
                     .limit = flag_uint(cli->flags, "limit"),
                     .rows = flag_switch(cli->flags, "rows")};
    bool follows = flag_switch(cli->flags, "follow");
    struct logs logs;
    struct err e = {0};
    if (read_filter(cli, &d.filter, &e) != ERR_OK) {
        return cli_usage(cli, "%s", e.text);
    }
    enum err_code code = find_logs(cli_argument(cli, 0), false, &logs, &e);
    if (code != ERR_OK) {
        return cli_fail(cli, &e);
    }
    if (follows && cli->format == FORMAT_TABLE) {
        cli->format = FORMAT_CSV; /* a table needs its column widths in advance */
    }
    if (!follows || cli->format != FORMAT_JSON) {
        d.writer = d.rows ? cli_list(cli, "changes", row_columns, ROW_COLUMNS)
                          : cli_list(cli, "records", dump_columns, DUMP_COLUMNS);
    }
    code = follows ? follow(&d, &logs, &e) : dump_all(&d, &logs, &e);
    if (d.writer != NULL) {
        record_close(d.writer);
    }
    entry_content_deinit(&d.content);
    logged_changes_deinit(&d.changes);
    return code == ERR_OK ? cli_done(cli) : cli_fail(cli, &e);
}

/* --- verify --- */

static const char *const verify_columns[] = {"log",   "problem",    "state", "lsn",  "segment",
                                             "index", "index_last", "term",  "kind", "size"};

enum { VERIFY_COLUMNS = sizeof verify_columns / sizeof verify_columns[0] };

struct verify {
    struct cli *cli;
    struct record_writer *writer; /* prints the list of problems */
    const char *log;
    struct wal_report reports[LOGS_MAX];
    uint64_t problems[LOGS_MAX]; /* per log: number of missing or unreadable items */
    uint64_t repaired[LOGS_MAX];
    uint64_t settled[LOGS_MAX];
    enum err_code codes[LOGS_MAX];
    size_t log_at;
};

/* Counts a record that is not intact. A torn write was never acknowledged, so it does not count as
 * corruption. */
static void count_slot(struct verify *v, enum wal_slot_state state)
{
    if (state == WAL_SLOT_LOST) {
        v->problems[v->log_at]++;
    } else if (state == WAL_SLOT_REPAIRED) {
        v->repaired[v->log_at]++;
    } else {
        v->settled[v->log_at]++;
    }
}

static void put_problem(void *context, const struct wal_problem *p)
{
    struct verify *v = context;
    struct record_writer *w = v->writer;
    char lsn[WAL_LSN_TEXT_SIZE];
    count_slot(v, p->state);
    record_str(w, v->log);
    if (p->state == WAL_SLOT_LOST) {
        record_mark(w);
    }
    record_str(w, p->what);
    record_str(w, wal_slot_state_name(p->state));
    if (p->lsn == 0) {
        record_null(w);
    } else {
        record_str(w, wal_lsn_text(p->lsn, lsn));
    }
    put_known(w, p->segment);
    put_known(w, p->index_first);
    put_known(w, p->index_last);
    put_known(w, p->term);
    record_null(w);
    record_null(w);
}

/* Reports a loss of records that the node has already handled. The log continues at view->index. */
static void put_answered_loss(struct verify *v, const struct wal_view *view)
{
    struct record_writer *w = v->writer;
    char lsn[WAL_LSN_TEXT_SIZE];
    v->settled[v->log_at]++;
    record_str(w, v->log);
    record_str(w, "loss answered");
    record_str(w, wal_slot_state_name(WAL_SLOT_SETTLED));
    record_str(w, wal_lsn_text(view->lsn_lost, lsn));
    record_null(w);
    record_uint(w, view->index);
    for (int i = 0; i < 4; i++) {
        record_null(w);
    }
}

static bool verify_record(void *context, const struct wal_view *view)
{
    struct verify *v = context;
    struct record_writer *w = v->writer;
    char lsn[WAL_LSN_TEXT_SIZE];
    if (strcmp(view->verdict, "whole") == 0 && view->lsn_lost != 0) {
        put_answered_loss(v, view);
    }
    bool damaged = strcmp(view->verdict, "damaged") == 0;
    if (!damaged && strcmp(view->verdict, "unknown") != 0) {
        return true;
    }
    count_slot(v, view->state);
    record_str(w, v->log);
    if (view->state == WAL_SLOT_LOST) {
        record_mark(w);
    }
    record_str(w, view->verdict);
    record_str(w, wal_slot_state_name(view->state));
    record_str(w, wal_lsn_text(view->lsn, lsn));
    record_uint(w, view->segment);
    put_known(w, view->index);
    put_known(w, view->index_last);
    if (damaged) {
        record_uint(w, view->term);
        record_str(w, view->kind);
        record_uint(w, view->size);
    } else {
        for (int i = 0; i < 3; i++) {
            record_null(w);
        }
    }
    return !v->cli->out.failed;
}

static void put_error(struct verify *v, const struct err *e)
{
    const struct wal_problem problem = {.what = e->text, .state = WAL_SLOT_LOST};
    put_problem(v, &problem);
}

static void verify_log(struct verify *v, const struct log_place *place)
{
    struct err e = {0};
    const struct wal_visitor visitor = {
        .slot = verify_record, .problem = put_problem, .context = v, .extent = place->extent};
    struct wal_report *report = &v->reports[v->log_at];
    v->log = place->name;
    if (place->why.code != ERR_OK) {
        put_error(v, &place->why);
    }
    v->codes[v->log_at] = wal_inspect(io_posix(), place->dir, &visitor, report, &e);
    if (v->codes[v->log_at] != ERR_OK) {
        put_error(v, &e);
    }
}

static bool has_extent(const struct log_place *place)
{
    return place->extent.segment_last != 0;
}

static void put_json_report(struct json_writer *j, const struct log_place *place,
                            const struct verify *v, size_t i)
{
    const struct wal_report *r = &v->reports[i];
    char text[WAL_LSN_TEXT_SIZE];
    json_begin_object(j);
    json_put_str(j, "log", place->name);
    json_put_bool(j, "readable", v->codes[i] == ERR_OK);
    json_put_bool(j, "extent_known", has_extent(place));
    json_put_uint(j, "problems", v->problems[i]);
    json_put_uint(j, "repaired", v->repaired[i]);
    json_put_uint(j, "settled", v->settled[i]);
    json_put_uint(j, "segments", r->segments);
    json_put_uint(j, "segments_missing", r->segments_missing);
    json_put_str(j, "lsn_first", wal_lsn_text(r->lsn_first, text));
    json_put_str(j, "lsn_end", wal_lsn_text(r->lsn_end, text));
    json_put_str(j, "lsn_durable", wal_lsn_text(r->lsn_durable, text));
    json_put_uint(j, "records_whole", r->records_whole);
    json_put_uint(j, "records_torn", r->records_torn);
    json_put_uint(j, "bytes_torn", r->bytes_torn);
    json_put_uint(j, "records_damaged", r->records_damaged);
    json_put_uint(j, "records_unknown", r->records_unknown);
    json_put_uint(j, "commit_stated", r->commit_stated);
    json_end(j);
}

static void summarize(struct verify *v, const struct logs *logs)
{
    struct json_writer *j = record_json(v->writer);
    if (j != NULL) {
        json_key(j, "logs");
        json_begin_array(j);
        for (size_t i = 0; i < logs->count; i++) {
            put_json_report(j, &logs->items[i], v, i);
        }
        json_end(j);
    }
    record_close(v->writer);
    for (size_t i = 0; i < logs->count; i++) {
        const struct wal_report *r = &v->reports[i];
        char first[WAL_LSN_TEXT_SIZE];
        char end[WAL_LSN_TEXT_SIZE];
        if (v->codes[i] != ERR_OK) {
            continue;
        }
        cli_note(v->cli,
                 "%s: %s: %u segments, %s to %s, %" PRIu64 " records intact, %" PRIu64
                 " torn (never acknowledged), %" PRIu64 " damaged, %" PRIu64 " unknown: %" PRIu64
                 " repaired, %" PRIu64 " settled, %" PRIu64 " problems left%s",
                 logs->items[i].name, v->problems[i] == 0 ? "ok" : "damaged", r->segments,
                 wal_lsn_text(r->lsn_first, first), wal_lsn_text(r->lsn_end, end), r->records_whole,
                 r->records_torn, r->records_damaged, r->records_unknown, v->repaired[i],
                 v->settled[i], v->problems[i],
                 has_extent(&logs->items[i]) ? "" : " (expected segment range unknown)");
    }
}

static enum cli_exit run_verify(struct cli *cli)
{
    struct logs logs;
    struct err e = {0};
    if (find_logs(cli_argument(cli, 0), true, &logs, &e) != ERR_OK) {
        return cli_fail(cli, &e);
    }
    struct verify v = {.cli = cli};
    v.writer = cli_list(cli, "problems", verify_columns, VERIFY_COLUMNS);
    uint64_t problems = 0;
    for (size_t i = 0; i < logs.count; i++) {
        v.log_at = i;
        verify_log(&v, &logs.items[i]);
        problems += v.problems[i];
    }
    summarize(&v, &logs);
    enum cli_exit exit = cli_done(cli);
    if (problems > 0 && exit == CLI_OK) {
        (void)err_set(&e, ERR_CORRUPT, "%" PRIu64 " problem%s found", problems,
                      problems == 1 ? "" : "s");
        return cli_fail(cli, &e);
    }
    return exit;
}

static const struct flag_definition dump_flags[] = {
    {.name = "index",
     .type = FLAG_TEXT,
     .value_name = "RANGE",
     .help = "only records with these indexes: 7, 7..20, 7.. or ..20"},
    {.name = "lsn",
     .type = FLAG_TEXT,
     .value_name = "RANGE",
     .help = "only records at these log positions, such as 0/16B3D80.."},
    {.name = "term",
     .type = FLAG_TEXT,
     .value_name = "RANGE",
     .help = "only records of these Raft terms"},
    {.name = "vgroup",
     .type = FLAG_TEXT,
     .value_name = "RANGE",
     .help = "only records that write to one of these VGroups (hash shards)"},
    {.name = "type",
     .type = FLAG_TEXT,
     .value_name = "TYPE",
     .help = "only records of this kind (command, metadata, mark, drop, ...), or with a command of "
             "this type, such as write or create_table"},
    {.name = "table",
     .type = FLAG_TEXT,
     .value_name = "DATABASE.TABLE",
     .help = "only records with a command for this table"},
    {.name = "limit",
     .type = FLAG_UINT,
     .value_name = "N",
     .default_value = "0",
     .max = UINT64_MAX,
     .help = "maximum number of records, or 0 for all"},
    {.name = "rows",
     .type = FLAG_SWITCH,
     .help = "print each row that a transaction updates or deletes, with its old and new values"},
    {.name = "follow",
     .type = FLAG_SWITCH,
     .help = "keep printing the records that a running node writes, until interrupted"},
};

static const struct cli_command commands[] = {
    {.path = "wal dump",
     .arguments = "DIR",
     .arguments_min = 1,
     .arguments_max = 1,
     .summary = "print the records of a node's logs",
     .details =
         "  DIR is a node's data directory (both logs) or the directory of one log. The command\n"
         "  changes nothing and takes no lock. For a running node use --follow, which prints each\n"
         "  new record as a CSV line, or as a JSON document with --format json. A large write is\n"
         "  stored in fragments, which name no table.",
     .arguments_are_files = true,
     .flags = dump_flags,
     .flag_count = sizeof dump_flags / sizeof dump_flags[0],
     .run = run_dump},
    {.path = "wal verify",
     .arguments = "DIR",
     .arguments_min = 1,
     .arguments_max = 1,
     .summary = "check every record of a stopped node's logs",
     .details =
         "  Lists every record and segment that is not intact, with one of these states:\n"
         "    lost       it is missing now\n"
         "    repaired   the entry was fetched from another node and stored again\n"
         "    settled    a later record or a recovery mode has dealt with the loss\n"
         "\n"
         "  The expected range of segments is read from the hard state and the control file, also\n"
         "  when DIR is raft/ or wal/ in a data directory. The command changes nothing. It exits\n"
         "  with 0 if nothing is lost, and with 1 if something is lost or may be.",
     .arguments_are_files = true,
     .run = run_verify},
};

const struct cli_commands commands_of_wal = CLI_COMMANDS(commands);
