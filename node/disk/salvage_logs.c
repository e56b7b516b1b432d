/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the Raft log and the local WAL of a corrupt directory in index order, and reports what
 * they have lost. */
#include <inttypes.h>

#include "node/disk/salvage_state.h"
#include "node/disk/storage.h"
#include "wal/wal_promise.h"

static void put_loss(struct source *source, const char *what, uint64_t lsn, uint64_t first,
                     uint64_t last)
{
    char text[WAL_LSN_TEXT_SIZE];
    source->lost++;
    if (source->lost > LINES_MAX) {
        return;
    }
    buf_printf(source->text, "dropped: %s: %s at %s", source->name, what, wal_lsn_text(lsn, text));
    if (first != 0) {
        buf_printf(source->text, ", entries %" PRIu64 " to %" PRIu64, first, last);
    }
    buf_printf(source->text, "\n");
}

static bool note_slot(void *context, const struct wal_view *view)
{
    if (view->state == WAL_SLOT_LOST || view->state == WAL_SLOT_DOUBTED) {
        put_loss(context, view->state == WAL_SLOT_LOST ? view->verdict : "doubted", view->lsn,
                 view->index, view->index_last);
    }
    return true;
}

static void note_problem(void *context, const struct wal_problem *problem)
{
    if (problem->state == WAL_SLOT_LOST) {
        put_loss(context, problem->what, problem->lsn, problem->index_first, problem->index_last);
    }
}

/* Reads the next entry of a log. A read error is reported as a loss and ends that log. */
static void next_entry(struct source *source)
{
    struct err why;
    if (wal_inspection_next(source->inspection, &source->entry, &source->has_entry, &why) !=
        ERR_OK) {
        source->has_entry = false;
        source->lost++;
        buf_printf(source->text, "dropped: %s: the rest: %s\n", source->name, why.text);
    }
}

/* Whether the source directory should have this log, as far as can be told. A standalone node, for
 * example, has no Raft log. */
static bool was_begun(const struct salvage *s, const struct source *source,
                      struct wal_extent *extent)
{
    bool exists = false;
    enum err_code code =
        wal_promise_read(s->options->io, s->options->from, source->role, extent, NULL);
    if (code == ERR_OK) {
        return extent->segment_last != 0;
    }
    return code != ERR_NOT_FOUND ||
           (io_exists(s->options->io, source->dir, &exists, NULL) == ERR_OK && exists);
}

/* Reports segments that are missing at either end of the log. The inspection itself is not given
 * the expected extent, because it would reject a log that is longer than an outdated control file
 * says. */
static void note_ends(struct source *source, const struct wal_extent *extent)
{
    uint64_t first = source->report.segment_first;
    uint64_t last = first + source->report.segments - 1;
    if (extent->segment_last != 0 &&
        (first > extent->segment_first || last < extent->segment_last)) {
        source->lost++;
        buf_printf(source->text,
                   "dropped: %s: expected segments %" PRIu64 " to %" PRIu64 ", found only %" PRIu64
                   " to %" PRIu64 "\n",
                   source->name, extent->segment_first, extent->segment_last, first, last);
    }
}

static void open_source(struct salvage *s, struct source *source)
{
    struct err why;
    struct wal_extent extent;
    bool begun = was_begun(s, source, &extent);
    source->text = s->text;
    source->visitor =
        (struct wal_visitor){.slot = note_slot, .problem = note_problem, .context = source};
    enum err_code code = wal_inspection_open(s->options->io, source->dir, &source->visitor,
                                             &source->report, &source->inspection, &why);
    if (code == ERR_NOT_FOUND && !begun) {
        return;
    }
    if (code != ERR_OK) {
        buf_printf(s->text, "dropped: %s: all of it: %s\n", source->name, why.text);
        source->lost++;
        return;
    }
    if (source->lost > LINES_MAX) {
        buf_printf(s->text, "dropped: %s: and %" PRIu64 " more\n", source->name,
                   source->lost - LINES_MAX);
    }
    note_ends(source, &extent);
    if (source->report.commit_stated > s->figures->commit) {
        s->figures->commit = source->report.commit_stated;
    }
    next_entry(source);
}

enum err_code salvage_logs_open(struct salvage *s, struct err *e)
{
    static const struct {
        const char *name, *dir;
        enum wal_role role;
    } known[SOURCES] = {
        [RAFT] = {"Raft log", "raft", WAL_RAFT}, [LOCAL] = {"local WAL", "wal", WAL_LOCAL}};
    for (size_t i = 0; i < SOURCES; i++) {
        struct source *source = &s->sources[i];
        source->name = known[i].name;
        source->role = known[i].role;
        enum err_code code = io_join(source->dir, s->options->from, known[i].dir, e);
        if (code != ERR_OK) {
            return code;
        }
        open_source(s, source);
    }
    if (storage_has_outdated_log(s->options->io, s->options->from)) {
        s->figures->slots_lost++;
        buf_printf(s->text, "dropped: perhaps the end of the log: its position record is missing "
                            "or outdated\n");
    }
    return ERR_OK;
}

struct source *salvage_logs_next(struct salvage *s)
{
    struct source *raft = &s->sources[RAFT];
    struct source *local = &s->sources[LOCAL];
    if (!raft->has_entry || !local->has_entry) {
        return raft->has_entry ? raft : local->has_entry ? local : NULL;
    }
    return local->entry.index <= raft->entry.index ? local : raft;
}

void salvage_logs_step_over(struct salvage *s, uint64_t index)
{
    for (size_t i = 0; i < SOURCES; i++) {
        if (s->sources[i].has_entry && s->sources[i].entry.index <= index) {
            next_entry(&s->sources[i]);
        }
    }
}
