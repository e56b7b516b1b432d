/* SPDX-License-Identifier: Apache-2.0 */
/* Derives a log's layout from its segment headers, and its segment range from the file names. */
#include "wal/wal_outline.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "wal/wal_scan.h"

struct listed {
    uint64_t number;
    uint32_t timeline;
    bool side; /* a side file: its segment may be missing */
};

/* --- identifying the log --- */

static enum err_code read_header(struct wal_outline *o, const char *name,
                                 struct wal_segment_header *header, enum wal_record_check *check,
                                 struct err *e)
{
    CHECK(header != NULL && check != NULL);
    CHECK(strlen(name) == WAL_SEGMENT_NAME_SIZE - 1);
    char path[IO_PATH_MAX];
    struct file *file;
    enum err_code code = io_join(path, o->dir, name, e);
    if (code == ERR_OK) {
        code = io_open(o->io, path, IO_READ, &file, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    uint8_t bytes[WAL_SEGMENT_HEADER_SIZE];
    *check = file_read_exact(file, 0, bytes, sizeof bytes, NULL) == ERR_OK
                 ? wal_segment_header_decode(bytes, header)
                 : WAL_RECORD_BAD;
    file_close(file);
    return ERR_OK;
}

static bool is_segment_name(const struct io_name *name)
{
    CHECK(name != NULL);
    CHECK(name->name[0] != '\0');
    return !name->is_dir && strlen(name->name) == WAL_SEGMENT_NAME_SIZE - 1 &&
           strspn(name->name, "0123456789ABCDEF") == WAL_SEGMENT_NAME_SIZE - 1;
}

/* Any intact segment header tells size, role and key of the log. */
static enum err_code identify(struct wal_outline *o, struct err *e)
{
    CHECK(o->layout.log_key == 0);
    CHECK(o->names != NULL || o->name_count == 0);
    unsigned segments = 0;
    for (size_t i = 0; i < o->name_count; i++) {
        if (!is_segment_name(&o->names[i])) {
            continue;
        }
        segments++;
        struct wal_segment_header h;
        enum wal_record_check check;
        enum err_code code = read_header(o, o->names[i].name, &h, &check, e);
        if (code != ERR_OK) {
            return code;
        }
        if (check == WAL_RECORD_NEWER) {
            return err_set(e, ERR_UNSUPPORTED, "log %s: segment %s has a newer format", o->dir,
                           o->names[i].name);
        }
        if (check == WAL_RECORD_BAD) {
            o->headers_bad++;
        } else if (o->layout.log_key == 0) {
            o->role = (enum wal_role)h.role;
            o->layout = (struct wal_layout){h.segment_size, wal_log_key(h.directory_id, h.role)};
        }
    }
    if (segments == 0) {
        return err_set(e, ERR_NOT_FOUND, "log %s: no segment", o->dir);
    }
    if (o->layout.log_key == 0) {
        return err_set(e, ERR_CORRUPT, "log %s: none of %u segment headers is intact", o->dir,
                       segments);
    }
    return ERR_OK;
}

static int compare(const void *a, const void *b)
{
    CHECK(a != NULL && b != NULL);
    uint64_t x = ((const struct listed *)a)->number;
    uint64_t y = ((const struct listed *)b)->number;
    return x < y ? -1 : x > y;
}

static bool parse_name(const struct wal_outline *o, const struct io_name *name,
                       struct listed *found)
{
    CHECK(found != NULL);
    CHECK(wal_segment_size_valid(o->layout.segment_size));
    struct io_name segment = *name;
    size_t size = strlen(name->name);
    found->side = size >= WAL_SEGMENT_NAME_SIZE &&
                  strcmp(name->name + WAL_SEGMENT_NAME_SIZE - 1, ".side") == 0;
    if (found->side) {
        segment.name[WAL_SEGMENT_NAME_SIZE - 1] = '\0';
    }
    return is_segment_name(&segment) && wal_segment_name_parse(o->layout.segment_size, segment.name,
                                                               &found->timeline, &found->number);
}

/* Adds an item to the set for each segment of the range, including missing ones. */
static enum err_code fill_range(struct wal_outline *o, const struct listed *found, size_t count,
                                const struct wal_extent *x, struct err *e)
{
    CHECK(x->segment_first > 0);
    CHECK(o->set.count == 0);
    size_t i = 0;
    wal_set_clear(&o->set, x->segment_first);
    for (uint64_t n = x->segment_first; n <= x->segment_last; n++) {
        struct wal_set_item item = {0};
        for (; i < count && found[i].number <= n; i++) {
            if (found[i].number < n) {
                continue;
            }
            if (item.present && !found[i].side) {
                return err_set(e, ERR_CORRUPT, "log %s: two files are segment %" PRIu64, o->dir, n);
            }
            item.timeline = found[i].timeline;
            item.present = item.present || !found[i].side;
            item.side = item.side || found[i].side;
        }
        wal_set_push(&o->set, &item);
    }
    return ERR_OK;
}

/* Checks a segment after the extent. A crash during a segment change can leave an empty one. If
 * it has records, the extent is outdated or belongs to another log. */
static enum err_code check_behind(const struct wal_outline *o, const struct listed *found,
                                  struct err *e)
{
    CHECK(!found->side);
    CHECK(o->set.count == 0);
    char name[WAL_SEGMENT_NAME_SIZE];
    char path[IO_PATH_MAX];
    bool any = false;
    wal_segment_name(&o->layout, found->timeline, found->number, name);
    enum err_code code = io_join(path, o->dir, name, e);
    if (code == ERR_OK) {
        code = wal_scan_file_has_records(o->io, path, &o->layout, found->number, &any, e);
    }
    return any ? err_set(e, ERR_CORRUPT,
                         "log %s: segment %s has records, but the log is said to end before it",
                         o->dir, name)
               : code;
}

/* Sets *x to the expected segments. Without an extent, these span the lowest to the highest
 * file. */
static enum err_code find_range(const struct wal_outline *o, const struct listed *found,
                                size_t count, struct wal_extent *x, struct err *e)
{
    CHECK(x != NULL);
    CHECK(found != NULL);
    bool known = x->segment_last != 0;
    for (size_t i = 0; i < count; i++) {
        if (found[i].side) {
            continue;
        }
        if (!known) {
            x->segment_first = x->segment_first == 0 ? found[i].number : x->segment_first;
            x->segment_last = found[i].number;
        } else if (found[i].number > x->segment_last) {
            enum err_code code = check_behind(o, &found[i], e);
            if (code != ERR_OK) {
                return code;
            }
        }
    }
    if (x->segment_first == 0 || x->segment_last < x->segment_first ||
        x->segment_last - x->segment_first > o->name_count + UINT16_MAX) {
        return err_set(e, ERR_CORRUPT,
                       "log %s: segments %" PRIu64 " to %" PRIu64 " do not form a log", o->dir,
                       x->segment_first, x->segment_last);
    }
    return ERR_OK;
}

static enum err_code fill_set(struct wal_outline *o, const struct wal_extent *extent, struct err *e)
{
    CHECK(o->set.count == 0);
    CHECK(wal_segment_size_valid(o->layout.segment_size));
    struct listed *found = mem_array(o->name_count + 1, sizeof *found);
    struct wal_extent range = *extent;
    size_t count = 0;
    for (size_t i = 0; i < o->name_count; i++) {
        count += parse_name(o, &o->names[i], &found[count]);
    }
    qsort(found, count, sizeof *found, compare);
    enum err_code code = find_range(o, found, count, &range, e);
    if (code == ERR_OK) {
        code = fill_range(o, found, count, &range, e);
    }
    mem_free(found);
    return code;
}

/* --- the interface --- */

enum err_code wal_outline_open(struct wal_outline *o, struct io *io, const char *dir,
                               const struct wal_extent *extent, struct err *e)
{
    CHECK(io != NULL && dir != NULL);
    CHECK(extent != NULL);
    *o = (struct wal_outline){.io = io, .dir = dir};
    enum err_code code = io_list(io, dir, &o->names, &o->name_count, e);
    if (code == ERR_OK) {
        code = identify(o, e);
    }
    if (code != ERR_OK) {
        o->layout.log_key = 0;
        return code;
    }
    wal_set_init(&o->set, io, dir, &o->layout, 1);
    return fill_set(o, extent, e);
}

void wal_outline_close(struct wal_outline *o)
{
    CHECK(o != NULL);
    CHECK(o->names != NULL || o->name_count == 0);
    if (o->layout.log_key != 0) {
        wal_set_deinit(&o->set);
    }
    mem_free(o->names);
    *o = (struct wal_outline){0};
}

enum err_code wal_outline_header(struct wal_outline *o, uint64_t segment, bool *good, struct err *e)
{
    CHECK(wal_set_at(&o->set, segment)->present);
    CHECK(good != NULL);
    char name[WAL_SEGMENT_NAME_SIZE];
    struct wal_segment_header header;
    enum wal_record_check check;
    wal_segment_name(&o->layout, wal_set_at(&o->set, segment)->timeline, segment, name);
    enum err_code code = read_header(o, name, &header, &check, e);
    *good = code == ERR_OK && check == WAL_RECORD_GOOD && header.number == segment;
    return code;
}

/* --- side files --- */

enum err_code wal_outline_open_side(const struct wal_outline *o, uint64_t segment,
                                    struct file **out, struct err *e)
{
    CHECK(o->layout.log_key != 0);
    CHECK(out != NULL);
    char path[IO_PATH_MAX];
    char side[IO_PATH_MAX];
    enum err_code code = wal_set_path(&o->set, segment, path, e);
    if (code == ERR_OK) {
        code = wal_side_path(path, side, e);
    }
    return code == ERR_OK ? io_open(o->io, side, IO_READ, out, e) : code;
}

enum err_code wal_outline_load_sides(const struct wal_outline *o, struct wal_side_list *sides,
                                     struct err *e)
{
    CHECK(o->layout.log_key != 0);
    CHECK(sides->count == 0);
    for (uint64_t n = o->set.first; n <= wal_set_last(&o->set); n++) {
        if (!wal_set_at(&o->set, n)->side) {
            continue;
        }
        struct file *file;
        uint64_t end;
        enum err_code code = wal_outline_open_side(o, n, &file, e);
        if (code != ERR_OK) {
            return code;
        }
        code = wal_side_load(file, n, o->layout.log_key, sides, &end, e);
        file_close(file);
        if (code != ERR_OK) {
            return code;
        }
    }
    wal_side_list_sort(sides);
    return ERR_OK;
}
