/* SPDX-License-Identifier: Apache-2.0 */
/* The commands `tidemark archive list` and `tidemark archive dump`. They read archive files
 * (proto/archive_file.h) and need no cluster. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/lsn.h"
#include "base/mem.h"
#include "base/text/utc_text.h"
#include "cli/backup/cli_store.h"
#include "cli/commands.h"
#include "cli/logtool/record_filter.h"
#include "csv/time_text.h"
#include "proto/archive_event.h"
#include "proto/archive_file.h"
#include "proto/command.h"
#include "s3/bucket_io.h"

enum { DIRS_MAX = 32 };

struct archive_item {
    char name[ARCHIVE_NAME_SIZE];
    struct archive_header named;
    uint64_t cluster_id; /* from the file name, or else from a file header; 0: unknown */
    size_t dir;          /* index of the command-line argument that names the file's directory */
};

struct walk {
    struct cli *cli;
    struct bucket_io *buckets;
    struct io *io; /* the I/O interface of 'buckets' */
    struct record_writer *writer;
    bool dumps; /* print the records instead of listing the files */
    struct record_filter filter;
    struct entry_content content;
    struct archive_reader reader;
    struct archive_item *items;
    size_t count;
    size_t capacity;
    uint64_t problems;
};

static int compare_items(const void *a, const void *b)
{
    const struct archive_item *x = a;
    const struct archive_item *y = b;
    /* Sort the files of one cluster together. Within a cluster, names without a cluster id come
     * first. */
    if (x->named.timeline == y->named.timeline && x->cluster_id != y->cluster_id) {
        return x->cluster_id < y->cluster_id ? -1 : 1;
    }
    int order = strcmp(x->name, y->name);
    return order != 0 ? order : (x->dir > y->dir) - (x->dir < y->dir);
}

/* Returns the cluster id in a file's header, or 0 if the header cannot be read. */
static uint64_t read_cluster_id(const struct walk *w, const struct archive_item *item)
{
    char path[IO_PATH_MAX];
    uint8_t bytes[ARCHIVE_HEADER_SIZE_MAX];
    size_t size = 0;
    struct file *file = NULL;
    struct archive_header h;
    bool good = io_join(path, cli_argument(w->cli, item->dir), item->name, NULL) == ERR_OK &&
                io_open(w->io, path, IO_READ, &file, NULL) == ERR_OK &&
                file_read_at(file, 0, bytes, sizeof bytes, &size, NULL) == ERR_OK &&
                archive_header_decode(bytes_of(bytes, size), &h, NULL) == ERR_OK;
    file_close(file);
    return good ? h.cluster_id : 0;
}

/* Assigns a cluster to files whose names have no cluster id. All such files of a timeline get the
 * id from the first intact header. */
static void assign_clusters(struct walk *w)
{
    for (size_t i = 0; i < w->count; i++) {
        const struct archive_item *first = &w->items[i];
        uint64_t id = first->cluster_id == 0 ? read_cluster_id(w, first) : 0;
        for (size_t k = 0; k < w->count && id != 0; k++) {
            struct archive_item *item = &w->items[k];
            if (item->cluster_id == 0 && archive_name_is_akin(&item->named, &first->named)) {
                item->cluster_id = id;
            }
        }
    }
}

static enum err_code find_files(struct walk *w, struct err *e)
{
    for (size_t dir = 0; cli_argument(w->cli, dir) != NULL; dir++) {
        struct io_name *names = NULL;
        size_t count = 0;
        enum err_code code = io_list(w->io, cli_argument(w->cli, dir), &names, &count, e);
        if (code != ERR_OK) {
            return code;
        }
        for (size_t i = 0; i < count; i++) {
            struct archive_item item = {.dir = dir};
            if (archive_name_parse(names[i].name, &item.named)) {
                item.cluster_id = item.named.cluster_id;
                memcpy(item.name, names[i].name, strlen(names[i].name) + 1);
                w->items = mem_grow(w->items, &w->capacity, w->count + 1, sizeof item);
                w->items[w->count++] = item;
            }
        }
        mem_free(names);
    }
    if (w->count == 0) {
        return err_set(e, ERR_NOT_FOUND, "%s has no archive file", cli_argument(w->cli, 0));
    }
    assign_clusters(w);
    qsort(w->items, w->count, sizeof *w->items, compare_items);
    return ERR_OK;
}

static void put_time(struct record_writer *out, uint64_t time_us)
{
    char text[UTC_TEXT_SIZE];
    record_str(out, utc_text_print((int64_t)time_us, 6, text));
}

/* --- dump --- */

static const char *const dump_columns[] = {"file",        "index",         "lsn",
                                           "commit_time", "size",          "commands",
                                           "tables",      "restore_point", "actions"};

static void dump_record(struct walk *w, const char *name, const struct archive_record *record)
{
    const struct wal_view view = {.index = record->index, .term = record->term, .kind = "command"};
    entry_content_read(&w->content, record->payload);
    if (!record_filter_passes(&w->filter, &view, &w->content)) {
        return;
    }
    char lsn[LSN_TEXT_SIZE];
    record_str(w->writer, name);
    record_uint(w->writer, record->index);
    record_str(w->writer, lsn_print(record->index, lsn));
    put_time(w->writer, commit_time_of_entry(record->payload));
    record_uint(w->writer, record->payload.size);
    record_text(w->writer, buf_bytes(&w->content.commands));
    record_text(w->writer, buf_bytes(&w->content.tables));
    record_text(w->writer, archive_point_of_entry(record->payload));
    record_text(w->writer, buf_bytes(&w->content.actions));
}

/* --- list --- */

static const char *const list_columns[] = {"file",       "state", "index_first",
                                           "index_last", "bytes", "commit_time"};

/* 'h' is NULL for a file that has no entries to show. */
static void list_file(struct walk *w, const char *path, const char *state,
                      const struct archive_header *h)
{
    if (w->dumps) {
        return;
    }
    record_str(w->writer, path);
    record_str(w->writer, state);
    if (h == NULL) {
        for (int i = 0; i < 4; i++) {
            record_null(w->writer);
        }
        return;
    }
    record_uint(w->writer, h->range.index_first);
    record_uint(w->writer, h->range.index_last);
    record_uint(w->writer, archive_header_size(h) + h->range.size);
    put_time(w->writer, h->range.time_last_us);
}

/* --- shared by list and dump --- */

static enum err_code read_file(void *context, uint64_t offset, void *dst, size_t size, size_t *got,
                               struct err *e)
{
    return file_read_at(context, offset, dst, size, got, e);
}

static enum err_code check_file(struct walk *w, const struct archive_item *item, const char *path,
                                struct err *e)
{
    struct file *file = NULL;
    char name[ARCHIVE_NAME_SIZE];
    enum err_code code = io_open(w->io, path, IO_READ, &file, e);
    w->reader.read = read_file;
    w->reader.context = file;
    if (code == ERR_OK) {
        code = archive_reader_start(&w->reader, e);
    }
    const struct archive_header *h = &w->reader.header;
    if (code == ERR_OK && strcmp(archive_name(h, name), item->name) != 0) {
        code = err_set(e, ERR_CORRUPT, "it is a copy of %s", name);
    }
    for (bool more = true; code == ERR_OK && more && !w->cli->out.failed;) {
        struct archive_record record;
        code = archive_reader_next(&w->reader, &record, &more, e);
        if (code == ERR_OK && more && w->dumps) {
            dump_record(w, item->name, &record);
        }
    }
    file_close(file);
    return code;
}

/* Reports missing files between 'before' and 'item'. 'before' is the previous file with entries, or
 * NULL. */
static void check_sequence(struct walk *w, const struct archive_item *before,
                           const struct archive_item *item)
{
    if (before == NULL || before->cluster_id != item->cluster_id ||
        !archive_name_is_akin(&before->named, &item->named) ||
        item->named.range.number <= before->named.range.number + 1) {
        return;
    }
    char name[ARCHIVE_NAME_SIZE];
    struct archive_header missing = before->named;
    missing.range.number++;
    (void)archive_name(&missing, name);
    list_file(w, name, "missing", NULL);
    cli_note(w->cli, "gap: the files from %s to the one before %s are missing", name, item->name);
    w->problems++;
}

static void walk_files(struct walk *w)
{
    const struct archive_item *before = NULL;
    bool before_is_intact = false;
    for (size_t i = 0; i < w->count && !w->cli->out.failed; i++) {
        const struct archive_item *item = &w->items[i];
        if (w->dumps && before_is_intact && strcmp(before->name, item->name) == 0) {
            continue;
        }
        if (!item->named.is_gap) {
            check_sequence(w, before, item);
        }
        char path[IO_PATH_MAX] = "";
        struct err e;
        enum err_code code = io_join(path, cli_argument(w->cli, item->dir), item->name, &e);
        if (code == ERR_OK) {
            code = check_file(w, item, path, &e);
        }
        if (bucket_io_check(w->buckets, NULL) != ERR_OK) {
            return;
        }
        if (code != ERR_OK) {
            list_file(w, path, code == ERR_CORRUPT ? "corrupt" : "unreadable", NULL);
            cli_note(w->cli, "%s: %s", path, e.text);
            w->problems++;
        } else if (item->named.is_gap) {
            list_file(w, path, "gap marker", NULL);
        } else {
            list_file(w, path, "ok", &w->reader.header);
        }
        if (!item->named.is_gap) {
            before = item;
            before_is_intact = code == ERR_OK;
        }
    }
}

static enum cli_exit run_walk(struct walk *w)
{
    struct err e;
    w->buckets = bucket_io_open(cli_store_open(w->cli));
    w->io = bucket_io_io(w->buckets);
    enum err_code code = find_files(w, &e);
    if (code == ERR_OK) {
        w->writer = w->dumps ? cli_list(w->cli, "records", dump_columns,
                                        sizeof dump_columns / sizeof dump_columns[0])
                             : cli_list(w->cli, "files", list_columns,
                                        sizeof list_columns / sizeof list_columns[0]);
        walk_files(w);
        record_close(w->writer);
    }
    if (w->problems > 0) {
        code = err_set(&e, ERR_CORRUPT, "the archive is not intact: %" PRIu64 " %s", w->problems,
                       w->problems == 1 ? "problem" : "problems");
    }
    code = bucket_io_check(w->buckets, &e) == ERR_OK ? code : e.code;
    bucket_io_close(w->buckets);
    mem_free(w->items);
    archive_reader_deinit(&w->reader);
    entry_content_deinit(&w->content);
    return code == ERR_OK ? cli_done(w->cli) : cli_fail(w->cli, &e);
}

static enum cli_exit run_list(struct cli *cli)
{
    return run_walk(&(struct walk){.cli = cli});
}

static enum cli_exit run_dump(struct cli *cli)
{
    struct walk w = {.cli = cli, .dumps = true, .filter = record_filter_all()};
    struct err e;
    w.filter.type = flag_text(cli->flags, "type");
    w.filter.table = flag_text(cli->flags, "table");
    if (record_range_read_lsn(flag_text(cli->flags, "index"), &w.filter.index, &e) != ERR_OK) {
        return cli_usage(cli, "--index: %s", e.text);
    }
    return run_walk(&w);
}

static const struct flag_definition dump_flags[] = {
    {.name = "index",
     .type = FLAG_TEXT,
     .value_name = "RANGE",
     .help = "only these entries, such as 7..20, 7.. or 0/12C"},
    {.name = "type",
     .type = FLAG_TEXT,
     .value_name = "TYPE",
     .help = "only entries with this command, such as drop_table; archive lists restore points"},
    {.name = "table",
     .type = FLAG_TEXT,
     .value_name = "DB.TABLE",
     .help = "only entries with a command for this table"},
};

static const struct cli_command commands[] = {
    {.path = "archive dump",
     .arguments = "DIR|URL...",
     .arguments_min = 1,
     .arguments_max = DIRS_MAX,
     .summary = "print the entries of an archive, to find the target of a restore",
     .arguments_are_files = true,
     .flags = dump_flags,
     .flag_count = sizeof dump_flags / sizeof dump_flags[0],
     .run = run_dump},
    {.path = "archive list",
     .arguments = "DIR|URL...",
     .arguments_min = 1,
     .arguments_max = DIRS_MAX,
     .summary = "check and list the files of an archive",
     .details =
         "  Several directories count as one archive. The command exits with 1 if a file is\n"
         "  corrupt, or is missing between two others.",
     .arguments_are_files = true,
     .run = run_list},
};

const struct cli_commands commands_of_archive = CLI_COMMANDS(commands);
