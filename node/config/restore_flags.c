/* SPDX-License-Identifier: Apache-2.0 */
/* Defines and parses the flags of `tidemarkd restore` that select the archive, the timeline and the
 * target. */
#include "node/config/restore_flags.h"

#include "base/lsn.h"
#include "base/text/digits.h"
#include "io/object_url.h"
#include "proto/archive_event.h"
#include "sql/types/sql_time.h"

enum { FLAG_ARCHIVE, FLAG_COMMAND, FLAG_TIMELINE, FLAG_TRIAL };

static const struct restore_flag flags[] = {
    [FLAG_ARCHIVE] = {"archive", "DIR",
                      "a directory or s3://bucket/prefix with archive files to apply after the "
                      "backup; may be repeated",
                      RESTORE_TO_END},
    [FLAG_COMMAND] = {"restore-command", "COMMAND",
                      "a shell command that copies the archive file %f to %p, and fails if there "
                      "is none",
                      RESTORE_TO_END},
    [FLAG_TIMELINE] = {"target-timeline", "TIMELINE",
                       "follow a cluster that was restored earlier: latest, N or N-CLUSTER; by "
                       "default current, the timeline of the backup",
                       RESTORE_TO_END},
    [FLAG_TRIAL] = {"trial", "",
                    "restore into a folder below NEWDIR, read every row, print their hash, and "
                    "delete the folder; ignores --object-store",
                    RESTORE_TO_END},
    {"target-time", "TIME",
     "keep what was committed up to this time, such as '2026-03-01 14:30:00+01'; UTC by default",
     RESTORE_TO_TIME},
    {"target-name", "NAME", "stop at this restore point of pg_create_restore_point()",
     RESTORE_TO_NAME},
    {"target-xid", "ID", "stop after this transaction of txid_current()", RESTORE_TO_XID},
    {"target-lsn", "LSN", "stop after this log entry, given as 0/12C or as 300", RESTORE_TO_LSN},
};

const struct restore_flag *restore_flag_at(size_t position)
{
    return position < sizeof flags / sizeof flags[0] ? &flags[position] : NULL;
}

static bool parse_decimal(const char *text, uint64_t *out)
{
    enum { DIGITS_MAX = 19 };
    return strlen(text) <= DIGITS_MAX && digits_read(bytes_str(text), UINT64_MAX, out) && *out > 0;
}

/* Parses a time as SQL parses a timestamptz, so that the output of now() can be pasted. */
static bool parse_time(struct io *io, const char *text, uint64_t *time_us)
{
    const struct sql_settings settings = {.io = io, .now = io_wall_us(io) * 1000};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    int64_t time = sql_time_parse(&c, SQL_TIMESTAMPTZ, bytes_str(text));
    bool good = !sql_failed(&c) && time > 0 && time < SQL_TIME_EXACT;
    sql_context_deinit(&c);
    *time_us = good ? (uint64_t)time / 1000 : 0;
    return good;
}

static enum err_code set_target(const struct restore_flag *flag, const char *text,
                                struct archive_replay_options *o, struct err *e)
{
    struct restore_target *t = &o->target;
    if (t->kind != RESTORE_TO_END) {
        return err_set(e, ERR_INVALID, "--%s: a restore has at most one target", flag->name);
    }
    *t = (struct restore_target){.kind = flag->target, .text = text};
    const char *wanted = NULL;
    if (t->kind == RESTORE_TO_TIME && !parse_time(o->shelf.io, text, &t->number)) {
        wanted = "a time such as '2026-03-01 14:30:00+01'";
    } else if (t->kind == RESTORE_TO_NAME && strlen(text) > ARCHIVE_POINT_NAME_SIZE_MAX) {
        wanted = "the name of a restore point, which has at most 63 bytes";
    } else if (t->kind == RESTORE_TO_XID && !parse_decimal(text, &t->number)) {
        wanted = "a transaction id such as 739";
    } else if (t->kind == RESTORE_TO_LSN && !parse_decimal(text, &t->number) &&
               !lsn_parse(bytes_str(text), &t->number)) {
        wanted = "an LSN such as 0/12C, or the index of a log entry";
    }
    return wanted == NULL
               ? ERR_OK
               : err_set(e, ERR_INVALID, "--%s: '%.100s' is not %s", flag->name, text, wanted);
}

static enum err_code set_flag(const struct restore_flag *flag, const char *text,
                              struct archive_replay_options *o, struct err *e)
{
    struct archive_shelf *shelf = &o->shelf;
    if (text == NULL || text[0] == '\0') {
        return err_set(e, ERR_INVALID, "--%s needs a value: %s", flag->name, flag->value_name);
    }
    if (flag == &flags[FLAG_ARCHIVE]) {
        if (shelf->dir_count == ARCHIVE_SHELF_DIRS_MAX) {
            return err_set(e, ERR_INVALID, "--archive may be given at most %d times",
                           ARCHIVE_SHELF_DIRS_MAX);
        }
        if (object_url_check_slashes(text, e) != ERR_OK) {
            return err_wrap(e, "--archive");
        }
        shelf->dirs[shelf->dir_count++] = text;
    } else if (flag == &flags[FLAG_COMMAND]) {
        if (shelf->command != NULL || strstr(text, "%p") == NULL || strstr(text, "%f") == NULL) {
            return err_set(e, ERR_INVALID,
                           "--restore-command takes one command with %%f and %%p, such as "
                           "'cp /archive/%%f %%p'");
        }
        shelf->command = text;
    } else if (flag == &flags[FLAG_TIMELINE]) {
        if (!archive_timeline_parse(text, &o->timeline)) {
            return err_set(e, ERR_INVALID,
                           "--target-timeline: '%.100s' is not current, latest, a number, or a "
                           "number with a cluster id such as 2-5f0c3a9e11d2b874",
                           text);
        }
    } else {
        return set_target(flag, text, o, e);
    }
    return ERR_OK;
}

static bool is_flag(const char *argument, const char *name)
{
    return strncmp(argument, "--", 2) == 0 && strcspn(argument + 2, "=") == strlen(name) &&
           strncmp(argument + 2, name, strlen(name)) == 0;
}

static const struct restore_flag *find_flag(const char *argument)
{
    size_t position = 0;
    while (restore_flag_at(position) != NULL && !is_flag(argument, flags[position].name)) {
        position++;
    }
    return restore_flag_at(position);
}

enum err_code restore_flags_take(int *argc, const char **argv, struct archive_replay_options *out,
                                 struct err *e)
{
    int kept = 1;
    for (int i = 1; i < *argc; i++) {
        if (is_flag(argv[i], "archive-dir")) {
            return err_set(e, ERR_INVALID, "restore reads an archive with --archive DIR");
        }
        const struct restore_flag *flag = find_flag(argv[i]);
        if (flag == NULL) {
            argv[kept++] = argv[i];
            continue;
        }
        const char *value = strchr(argv[i], '=');
        if (flag == &flags[FLAG_TRIAL]) {
            if (value != NULL) {
                return err_set(e, ERR_INVALID, "--trial takes no value");
            }
            out->is_trial = true;
            continue;
        }
        if (value != NULL) {
            value++;
        } else if (i + 1 < *argc) {
            value = argv[++i];
        }
        enum err_code code = set_flag(flag, value, out, e);
        if (code != ERR_OK) {
            return code;
        }
    }
    *argc = kept;
    bool has_target =
        out->target.kind != RESTORE_TO_END || out->timeline.is_latest || out->timeline.number != 0;
    if (has_target && archive_shelf_places(&out->shelf) == 0) {
        return err_set(e, ERR_INVALID, "a target needs --archive DIR or --restore-command COMMAND");
    }
    return ERR_OK;
}
