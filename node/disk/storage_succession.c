/* SPDX-License-Identifier: Apache-2.0 */
/* Takes the steps of a succession (succession.h) while the data directory is locked and not yet
 * open. A crash repeats the step that it has interrupted (rule S4). */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "io/dir_tree.h"
#include "node/disk/salvage.h"
#include "node/disk/storage_state.h"
#include "proto/cluster_version.h"

/* The entries of a data directory that belong to one history. */
static const char *const history_names[] = {
    "tsdb",          "raft",         "wal",           "control.0",
    "control.1",     "hard-state.0", "hard-state.1",  "position.raft",
    "position.wal",  "kept",         "erased",        "scrub",
    "contradiction", "contradicted", "archive-place", "archive-outgoing",
    "loss",          "moment",
};

struct steps {
    const struct storage_options *options;
    struct io *io;
    struct succession *file;
    char staging[IO_PATH_MAX];
};

static bool lacks_rule(const struct steps *s, enum succession_weaken rule)
{
    return succession_is_weakened(s->options->succession_weaken, rule);
}

static enum err_code record_step(struct steps *s, enum succession_step step, struct err *e)
{
    s->file->step = step;
    if (step != SUCCESSION_NONE && lacks_rule(s, SUCCESSION_WEAKEN_STEPS)) {
        return ERR_OK;
    }
    return succession_write(s->io, s->options->dir, s->file, e);
}

/* --- the staging directory --- */

static enum err_code remove_staging(const struct steps *s, struct err *e)
{
    enum err_code code = dir_tree_remove(s->io, s->staging, e);
    return code == ERR_OK ? io_sync_dir(s->io, s->options->dir, e) : code;
}

static enum err_code stage_empty_node(struct steps *s, struct err *e)
{
    struct hard_state_file *file = NULL;
    enum err_code code = remove_staging(s, e);
    code = code == ERR_OK ? io_mkdir(s->io, s->staging, e) : code;
    code = code == ERR_OK ? io_sync_dir(s->io, s->options->dir, e) : code;
    code = code == ERR_OK ? hard_state_create(s->io, s->staging, s->file->name, &file, e) : code;
    code = code == ERR_OK ? hard_state_require_version(file, CLUSTER_VERSION_MIN, e) : code;
    if (code == ERR_OK) {
        struct hard_state *hard = mem_dup(hard_state_get(file), sizeof *hard);
        hard->cluster_id = s->file->next.cluster_id;
        code = hard_state_write(file, hard, e);
        mem_free(hard);
    }
    hard_state_close(file);
    s->file->is_unfinished = false;
    return code == ERR_OK ? record_step(s, SUCCESSION_SET_ASIDE, e) : code;
}

static void log_report(const struct log *log, struct bytes report)
{
    size_t first = 0;
    for (size_t i = 0; i < report.size; i++) {
        if (report.data[i] == '\n') {
            log_info(log, "node", "salvage-report", "text=\"%.*s\"", (int)(i - first),
                     (const char *)report.data + first);
            first = i + 1;
        }
    }
}

static enum err_code run_salvage(const struct steps *s, struct salvage_figures *figures,
                                 struct err *e)
{
    const struct storage_options *o = s->options;
    const struct salvage_options options = {
        .io = s->io,
        .log = o->log,
        .from = o->dir,
        .to = s->staging,
        .name = s->file->name,
        .segment_size = o->segment_size,
        .place = o->cold_place != NULL ? *o->cold_place : (struct cold_place){0},
        .succession = s->file,
        .succession_weaken = o->succession_weaken,
    };
    struct buf report = {0};
    enum err_code code = remove_staging(s, e);
    code = code == ERR_OK ? salvage_run(&options, figures, &report, e) : code;
    log_report(o->log, buf_bytes(&report));
    buf_deinit(&report);
    if (code == ERR_OK && figures->has_losses && !s->file->accepts_damage) {
        return err_set(
            e, ERR_CORRUPT,
            "some of its data is corrupt or missing, as 'salvage-report' in its log shows; "
            "choose another node with --from, or accept the loss with --from %s",
            s->file->name);
    }
    return code;
}

static enum err_code stage_salvage(struct steps *s, struct err *e)
{
    struct succession *f = s->file;
    struct salvage_figures figures = {0};
    struct err why;
    if (run_salvage(s, &figures, &why) == ERR_OK) {
        f->next.cluster_id = figures.cluster_id;
        f->archive_was_on = figures.archive_was_on || (f->is_unfinished && f->archive_was_on);
        f->is_unfinished = true;
        return record_step(s, SUCCESSION_SET_ASIDE, e);
    }
    if (lacks_rule(s, SUCCESSION_WEAKEN_SALVAGE_FIRST)) {
        f->next.cluster_id = io_entropy_u64(s->io);
        return stage_empty_node(s, e);
    }
    log_error(s->options->log, "node", "succession-failed", "reason=\"%s\"", why.text);
    (void)snprintf(f->failure, sizeof f->failure, "%s", why.text);
    f->next = (struct succession_notice){0};
    enum err_code code = remove_staging(s, e);
    return code == ERR_OK ? record_step(s, SUCCESSION_NONE, e) : code;
}

/* --- exchanging the histories --- */

static enum err_code move_history(struct io *io, const char *from, const char *to, struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < sizeof history_names / sizeof history_names[0] && code == ERR_OK; i++) {
        char source[IO_PATH_MAX];
        char target[IO_PATH_MAX];
        bool exists = false;
        code = io_join(source, from, history_names[i], e);
        code = code == ERR_OK ? io_join(target, to, history_names[i], e) : code;
        code = code == ERR_OK ? io_exists(io, source, &exists, e) : code;
        code = code == ERR_OK && exists ? io_rename(io, source, target, e) : code;
    }
    code = code == ERR_OK ? io_sync_dir(io, to, e) : code;
    return code == ERR_OK ? io_sync_dir(io, from, e) : code;
}

static enum err_code make_durable_dir(const struct steps *s, const char *name,
                                      char path[IO_PATH_MAX], struct err *e)
{
    enum err_code code = io_join(path, s->options->dir, name, e);
    code = code == ERR_OK ? storage_make_dir(s->io, path, e) : code;
    return code == ERR_OK ? io_sync_parent(s->io, path, e) : code;
}

static enum err_code set_history_aside(struct steps *s, struct err *e)
{
    char name[IO_NAME_MAX];
    char path[IO_PATH_MAX];
    (void)snprintf(name, sizeof name, "lost/before-%016" PRIx64, s->file->next.cluster_id);
    enum err_code code = make_durable_dir(s, "lost", path, e);
    code = code == ERR_OK ? make_durable_dir(s, name, path, e) : code;
    code = code == ERR_OK ? move_history(s->io, s->options->dir, path, e) : code;
    return code == ERR_OK ? record_step(s, SUCCESSION_INSTALL, e) : code;
}

static enum err_code install_staging(struct steps *s, struct err *e)
{
    bool exists = false;
    enum err_code code = io_exists(s->io, s->staging, &exists, e);
    code = code == ERR_OK && exists ? move_history(s->io, s->staging, s->options->dir, e) : code;
    code = code == ERR_OK ? remove_staging(s, e) : code;
    if (code != ERR_OK) {
        return code;
    }
    s->file->notice = s->file->next;
    s->file->is_held = false;
    s->file->next = (struct succession_notice){0};
    log_info(s->options->log, "node", "succession",
             "cluster=%016" PRIx64 " old_data=lost/before-%016" PRIx64, s->file->notice.cluster_id,
             s->file->notice.cluster_id);
    return record_step(s, SUCCESSION_NONE, e);
}

static enum err_code take_step(struct steps *s, struct err *e)
{
    switch (s->file->step) {
    case SUCCESSION_SALVAGE:
        return stage_salvage(s, e);
    case SUCCESSION_JOIN:
        return stage_empty_node(s, e);
    case SUCCESSION_SET_ASIDE:
        return set_history_aside(s, e);
    case SUCCESSION_INSTALL:
        return install_staging(s, e);
    case SUCCESSION_NONE:
        break;
    }
    PANIC("no step is due");
}

enum err_code storage_follow_succession(struct storage *s, const struct storage_options *o,
                                        struct err *e)
{
    struct steps steps = {.options = o, .io = o->io, .file = &s->succession};
    s->succession_weaken = o->succession_weaken;
    enum err_code code = succession_read(o->io, o->dir, steps.file, e);
    code = code == ERR_OK ? io_join(steps.staging, o->dir, "successor", e) : code;
    while (code == ERR_OK && steps.file->step != SUCCESSION_NONE) {
        code = take_step(&steps, e);
    }
    return code;
}

const struct succession *storage_succession(const struct storage *s)
{
    return &s->succession;
}

bool storage_is_weakened(const struct storage *s, enum succession_weaken rule)
{
    return succession_is_weakened(s->succession_weaken, rule);
}

enum err_code storage_put_succession(struct storage *s, const struct succession *next,
                                     struct err *e)
{
    /* An older program would ignore the file, and take part in the old cluster again. */
    enum err_code code = storage_refuse_failed(s, e);
    code = code == ERR_OK ? storage_require_version(s, CLUSTER_VERSION_MIN, e) : code;
    return code == ERR_OK ? succession_write(s->io, s->dir, next, e) : code;
}
