/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the tree of an archive's timelines from its file headers, and chooses the path that a
 * restore follows. */
#include "node/archive/archive_history.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/lsn.h"
#include "base/mem.h"

const char *archive_timeline_print(uint32_t number, uint64_t cluster_id,
                                   char dst[ARCHIVE_TIMELINE_TEXT_SIZE])
{
    (void)snprintf(dst, ARCHIVE_TIMELINE_TEXT_SIZE, "%" PRIu32 "-%016" PRIx64, number, cluster_id);
    return dst;
}

bool archive_timeline_parse(const char *text, struct archive_timeline_choice *out)
{
    enum { NUMBER_DIGITS_MAX = 10, CLUSTER_DIGITS = 16 };
    *out = (struct archive_timeline_choice){.is_latest = strcmp(text, "latest") == 0};
    if (out->is_latest || strcmp(text, "current") == 0) {
        return true;
    }
    size_t digits = strspn(text, "0123456789");
    uint64_t number = digits > 0 && digits <= NUMBER_DIGITS_MAX ? strtoull(text, NULL, 10) : 0;
    const char *rest = text + digits;
    if (rest[0] == '-' && strspn(rest + 1, "0123456789abcdefABCDEF") == CLUSTER_DIGITS) {
        out->cluster_id = strtoull(rest + 1, NULL, 16);
        rest += 1 + CLUSTER_DIGITS;
    }
    out->number = (uint32_t)number;
    return rest[0] == '\0' && number > 0 && number <= UINT32_MAX;
}

/* --- finding timelines --- */

static struct archive_timeline *find(const struct archive_history *h, uint32_t number,
                                     uint64_t cluster_id)
{
    for (size_t i = 0; i < h->later_count; i++) {
        if (h->later[i].number == number && h->later[i].cluster_id == cluster_id) {
            return &h->later[i];
        }
    }
    return NULL;
}

static void add(struct archive_history *h, const struct archive_header *file)
{
    struct archive_timeline *t = find(h, file->timeline, file->cluster_id);
    if (t == NULL) {
        h->later = mem_grow(h->later, &h->later_capacity, h->later_count + 1, sizeof *h->later);
        t = &h->later[h->later_count++];
        *t = (struct archive_timeline){.number = file->timeline, .cluster_id = file->cluster_id};
    }
    if (file->origin.timeline != 0) {
        t->origin = file->origin;
    }
}

struct listing {
    struct archive_history *history;
    struct archive_shelf dirs;  /* the archive locations without the restore command */
    struct archive_header read; /* the last header that was read */
};

/* A timeline whose headers are all corrupt is still known by the names of its files. */
static void note_file(void *context, const struct archive_header *named)
{
    struct listing *l = context;
    const struct archive_timeline *known = find(l->history, named->timeline, named->cluster_id);
    if (named->timeline <= l->history->backup.timeline ||
        (known != NULL && known->origin.timeline != 0) ||
        (named->names_cluster == l->read.names_cluster && archive_name_is_akin(named, &l->read))) {
        return;
    }
    struct archive_header file;
    if (archive_shelf_read_header(&l->dirs, named, &file, NULL) == ERR_OK) {
        l->read = file;
        add(l->history, &file);
    } else {
        add(l->history, named);
    }
}

/* Fetches the first file of a timeline that no directory listing showed, and then does the same for
 * its ancestors. */
static enum err_code fetch(struct archive_history *h, uint32_t number, uint64_t cluster_id,
                           struct err *e)
{
    while (number > h->backup.timeline) {
        struct archive_header file;
        const struct archive_header first = {
            .timeline = number, .cluster_id = cluster_id, .names_cluster = true, .range.number = 1};
        if (find(h, number, cluster_id) == NULL) {
            enum err_code code = archive_shelf_read_header(h->shelf, &first, &file, e);
            if (code != ERR_OK) {
                return code == ERR_NOT_FOUND ? ERR_OK : code;
            }
            add(h, &file);
        }
        const struct archive_origin origin = find(h, number, cluster_id)->origin;
        number = origin.timeline;
        cluster_id = origin.cluster_id;
    }
    return ERR_OK;
}

/* --- checking whether a timeline can be followed --- */

enum verdict { FOLLOWS, BLOCKED, FOREIGN };

/* Returns the oldest known timeline among 't' and its ancestors. Sets *broken to one of them whose
 * archive does not begin with its first entry, or to NULL. */
static const struct archive_timeline *root_of(const struct archive_history *h,
                                              const struct archive_timeline *t,
                                              const struct archive_timeline **broken)
{
    *broken = NULL;
    for (;;) {
        if (!t->origin.is_continuous) {
            *broken = t;
        }
        const struct archive_timeline *parent = find(h, t->origin.timeline, t->origin.cluster_id);
        if (parent == NULL) {
            return t;
        }
        t = parent; /* a parent has a lower number, so the loop ends */
    }
}

static enum verdict judge(const struct archive_history *h, const struct archive_timeline *t,
                          struct err *why)
{
    const struct archive_timeline *broken = NULL;
    const struct archive_timeline *root = root_of(h, t, &broken);
    const struct archive_origin *o = &root->origin;
    char name[ARCHIVE_TIMELINE_TEXT_SIZE];
    char parent[ARCHIVE_TIMELINE_TEXT_SIZE];
    char lsn[LSN_TEXT_SIZE];
    (void)archive_timeline_print(root->number, root->cluster_id, name);
    (void)archive_timeline_print(o->timeline, o->cluster_id, parent);
    if (o->timeline == 0) {
        (void)err_set(why, ERR_RANGE,
                      "the files of %s name no origin, as after a recovery, a salvage or a "
                      "restore at cluster version 2; use a backup of that timeline",
                      name);
    } else if (o->timeline > h->backup.timeline) {
        (void)err_set(why, ERR_RANGE,
                      "%s began from timeline %s, which is not in the archive; add the --archive "
                      "that has it, or use a later backup",
                      name, parent);
    } else if (o->timeline < h->backup.timeline || o->cluster_id != h->backup.cluster_id) {
        (void)err_set(why, ERR_RANGE, "%s began from timeline %s, which is not the backup's", name,
                      parent);
        return FOREIGN;
    } else if (o->index < h->backup.index) {
        (void)err_set(why, ERR_RANGE,
                      "%s began at LSN %s, before the backup; use an older backup, or one of that "
                      "timeline",
                      name, lsn_print(o->index, lsn));
    } else if (broken != NULL) {
        (void)err_set(why, ERR_RANGE,
                      "the archive of %s lacks its changes from before archive_mode was turned "
                      "on; use a backup of that timeline",
                      archive_timeline_print(broken->number, broken->cluster_id, name));
    } else {
        return FOLLOWS;
    }
    return BLOCKED;
}

/* --- choosing --- */

static bool is_related(const struct archive_history *h, const struct archive_timeline *t)
{
    return judge(h, t, NULL) != FOREIGN;
}

static uint32_t latest_number(const struct archive_history *h)
{
    uint32_t number = h->backup.timeline;
    for (size_t i = 0; i < h->later_count; i++) {
        if (h->later[i].number > number && is_related(h, &h->later[i])) {
            number = h->later[i].number;
        }
    }
    return number;
}

/* Returns the only matching timeline that is related to the backup, or else a matching unrelated
 * one. On failure, returns NULL and sets 'e'. */
static const struct archive_timeline *pick(const struct archive_history *h, uint32_t number,
                                           uint64_t cluster_id, struct err *e)
{
    const struct archive_timeline *picked = NULL;
    char first[ARCHIVE_TIMELINE_TEXT_SIZE];
    char second[ARCHIVE_TIMELINE_TEXT_SIZE];
    for (size_t i = 0; i < h->later_count; i++) {
        const struct archive_timeline *t = &h->later[i];
        if (t->number != number || (cluster_id != 0 && t->cluster_id != cluster_id)) {
            continue;
        }
        if (picked == NULL || !is_related(h, picked)) {
            picked = t;
        } else if (is_related(h, t)) {
            (void)err_set(e, ERR_RANGE,
                          "several clusters have timeline %" PRIu32
                          "; choose one, as with --target-timeline %s or --target-timeline %s",
                          number, archive_timeline_print(number, picked->cluster_id, first),
                          archive_timeline_print(number, t->cluster_id, second));
            return NULL;
        }
    }
    if (picked == NULL) {
        (void)err_set(e, ERR_RANGE,
                      "--target-timeline: the archive has no such timeline after the backup's, "
                      "which is %s",
                      archive_timeline_print(h->backup.timeline, h->backup.cluster_id, first));
    }
    return picked;
}

static void find_way(struct archive_history *h, const struct archive_timeline *t)
{
    for (; t != NULL; t = find(h, t->origin.timeline, t->origin.cluster_id)) {
        h->way = mem_grow(h->way, &h->way_capacity, h->way_count + 1, sizeof *h->way);
        memmove(h->way + 1, h->way, h->way_count * sizeof *h->way);
        h->way[0] = *t;
        h->way_count++;
    }
}

static enum err_code find_all(struct archive_history *h,
                              const struct archive_timeline_choice *choice, struct err *e)
{
    struct listing l = {.history = h, .dirs = *h->shelf};
    l.dirs.command = NULL;
    enum err_code code = archive_shelf_list(h->shelf, note_file, &l, e);
    if (code == ERR_OK && choice->cluster_id != 0) {
        code = fetch(h, choice->number, choice->cluster_id, e);
    }
    for (size_t i = 0; i < h->later_count && code == ERR_OK; i++) {
        code = fetch(h, h->later[i].number, h->later[i].cluster_id, e);
    }
    return code;
}

enum err_code archive_history_choose(struct archive_history *h,
                                     const struct archive_timeline_choice *choice, struct err *e)
{
    enum err_code code = find_all(h, choice, e);
    if (code != ERR_OK || (!choice->is_latest && choice->number == 0)) {
        return code;
    }
    if (h->shelf->dir_count == 0 && choice->cluster_id == 0 &&
        choice->number != h->backup.timeline) {
        return err_set(e, ERR_RANGE,
                       "--restore-command cannot list timelines; give --target-timeline as "
                       "N-CLUSTER, with the cluster id that ends the names of its files");
    }
    uint32_t number = choice->is_latest ? latest_number(h) : choice->number;
    if (number == h->backup.timeline &&
        (choice->cluster_id == 0 || choice->cluster_id == h->backup.cluster_id)) {
        return ERR_OK;
    }
    const struct archive_timeline *t = pick(h, number, choice->cluster_id, e);
    struct err why;
    if (t == NULL) {
        return ERR_RANGE;
    }
    if (judge(h, t, &why) != FOLLOWS) {
        return err_set(e, ERR_RANGE, "cannot follow timeline %" PRIu32 ": %s", number, why.text);
    }
    find_way(h, t);
    return ERR_OK;
}

/* --- reporting --- */

static bool is_among(const struct archive_timeline *t, const struct archive_timeline *list,
                     size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (list[i].number == t->number && list[i].cluster_id == t->cluster_id) {
            return true;
        }
    }
    return false;
}

void archive_history_describe(const struct archive_history *h, size_t followed_count,
                              struct buf *text)
{
    char name[ARCHIVE_TIMELINE_TEXT_SIZE];
    char lsn[LSN_TEXT_SIZE];
    for (size_t i = 0; i < followed_count; i++) {
        const struct archive_timeline *t = &h->way[i];
        buf_printf(text, "followed timeline %s from LSN %s\n",
                   archive_timeline_print(t->number, t->cluster_id, name),
                   lsn_print(t->origin.index, lsn));
    }
    for (size_t i = 0; i < h->later_count; i++) {
        const struct archive_timeline *t = &h->later[i];
        struct err why;
        if (is_among(t, h->way, followed_count)) {
            continue;
        }
        (void)archive_timeline_print(t->number, t->cluster_id, name);
        (void)lsn_print(t->origin.index, lsn);
        buf_printf(text,
                   "note: the archive has the later timeline %s, which was not applied: ", name);
        if (judge(h, t, &why) != FOLLOWS) {
            buf_printf(text, "%s\n", why.text);
        } else if (is_among(t, h->way, h->way_count)) {
            buf_printf(text, "the restore ended before its origin at LSN %s\n", lsn);
        } else {
            buf_printf(text, "it began at LSN %s, and --target-timeline %s follows it\n", lsn,
                       name);
        }
    }
    if (h->shelf->dir_count == 0 && h->way_count == 0) {
        buf_printf(text, "note: later timelines may exist; --restore-command cannot list them\n");
    }
}

void archive_history_deinit(struct archive_history *h)
{
    mem_free(h->later);
    mem_free(h->way);
}
