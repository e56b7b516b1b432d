/* SPDX-License-Identifier: Apache-2.0 */
/* Writes and reads list files, which record the parts that are in the object store. cold_list.h
 * describes the format. */
#include "tsdb/tier/cold_list.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "tsdb/checkpoint/manifest.h"
#include "tsdb/store/part_source.h"
#include "tsdb/store/part_writer.h"
#include "tsdb/tier/tier_steps.h"

enum { LIST_ID = 1, PIECE_SIZE = LIMIT_STRING_SIZE_MAX };

/* The rows of one block, and the table that describes them. */
struct pieces {
    struct table table;
    struct rows rows;
};

static void pieces_init(struct pieces *p)
{
    static const uint32_t place = 1;
    *p = (struct pieces){.table = {.id = LIST_ID, .column_count = 2}};
    p->table.columns = mem_array(2, sizeof *p->table.columns);
    p->table.columns[1].id = 1;
    p->table.columns[1].type = VALUE_BYTES;
    rows_init(&p->rows, &p->table, &place, 1);
}

static void pieces_deinit(struct pieces *p)
{
    rows_deinit(&p->rows);
    mem_free(p->table.columns);
}

void cold_list_put_entry(struct buf *content, const struct tier_part *p)
{
    const struct tier_step step =
        tier_step_of_upload(TIER_STEP_COOL, p->part, part_location(p->part));
    tier_step_put_part(content, &step);
    buf_put_varint(content, p->index);
}

bool cold_list_next(struct cursor *in, struct cold_entry *out, struct extents *extents)
{
    if (in->bad || in->size == 0) {
        return false;
    }
    struct tier_step step = {.kind = TIER_STEP_COOL};
    tier_step_read_part(in, &step);
    *out = (struct cold_entry){
        .info = step.info, .location = step.location, .index = cursor_varint(in)};
    if (in->bad) {
        extents_deinit(&step.extents);
    }
    *extents = step.extents;
    return !in->bad;
}

enum err_code cold_list_write(struct io *io, const char *dir, const struct part_info *info,
                              struct bytes content, struct part **out, struct err *e)
{
    CHECK(info->vgroup == PART_GROUP_LIST);
    CHECK(content.size > 0);
    *out = NULL;
    struct pieces p;
    pieces_init(&p);
    struct part_writer *w = NULL;
    struct cursor in = cursor_of(content);
    enum err_code code = part_writer_open(io, dir, info, &w, e);
    for (int64_t time = 0; in.size > 0 && code == ERR_OK; time++) {
        struct bytes piece = cursor_take(&in, in.size < PIECE_SIZE ? in.size : PIECE_SIZE);
        rows_clear(&p.rows);
        rows_reserve(&p.rows, 1);
        p.rows.count = 1;
        p.rows.times[0] = time;
        p.rows.columns[0].words[0] = rows_put_string(&p.rows, piece);
        p.rows.columns[0].nulls[0] = 0;
        code = part_writer_add(w, LIST_ID, &p.rows, 0, 1, e);
    }
    if (code == ERR_OK) {
        code = part_writer_finish_and_open(w, out, e);
    }
    part_writer_close(w);
    pieces_deinit(&p);
    return code;
}

enum err_code cold_list_load(struct part *file, struct buf *content, struct err *e)
{
    struct pieces p;
    pieces_init(&p);
    struct part_source source;
    part_source_init(&source, file, LIST_ID, INT64_MIN, INT64_MAX);
    uint64_t count = 0;
    enum err_code code = ERR_OK;
    while (code == ERR_OK && part_source_peek(&source) != NULL) {
        code = part_source_next(&source, &p.rows, e);
        for (size_t i = 0; code == ERR_OK && i < p.rows.count; i++) {
            if (p.rows.columns[0].nulls[i] == 0) {
                buf_put_bytes(content, rows_string(&p.rows, p.rows.columns[0].words[i]));
                count++;
            }
        }
    }
    if (code == ERR_OK && count != part_info(file)->row_count) {
        char name[PART_NAME_SIZE];
        part_name(part_info(file)->hash, name);
        code = err_set(e, ERR_CORRUPT, "the list file %s is missing or corrupt", name);
    }
    part_source_deinit(&source);
    pieces_deinit(&p);
    return code;
}

static bool is_listed(const struct manifest *m, const struct part_info *p)
{
    for (size_t i = 0; i < m->part_count; i++) {
        if (hash128_equal(m->parts[i].hash, p->hash)) {
            return true;
        }
    }
    return false;
}

static enum err_code add_entries(const struct manifest *m, struct bytes content,
                                 struct cold_entries *out, struct err *e)
{
    struct cursor in = cursor_of(content);
    struct cold_entry entry;
    struct extents extents;
    while (cold_list_next(&in, &entry, &extents)) {
        extents_deinit(&extents);
        entry.is_thawed = is_listed(m, &entry.info);
        out->items = mem_grow(out->items, &out->capacity, out->count + 1, sizeof *out->items);
        out->items[out->count++] = entry;
    }
    return in.bad ? err_set(e, ERR_CORRUPT, "a list file is malformed") : ERR_OK;
}

enum err_code cold_list_read(struct io *io, const char *dir, const struct manifest *m,
                             struct cold_entries *out, struct err *e)
{
    *out = (struct cold_entries){0};
    struct buf content = {0};
    enum err_code code = ERR_OK;
    for (size_t i = m->part_count; i > 0 && m->parts[i - 1].vgroup == PART_GROUP_LIST; i--) {
        struct part *file = NULL;
        buf_reset(&content);
        code = part_open(io, dir, &m->parts[i - 1], &file, e);
        if (code == ERR_OK) {
            code = cold_list_load(file, &content, e);
        }
        if (code == ERR_OK) {
            code = add_entries(m, buf_bytes(&content), out, e);
        }
        part_close(file);
        if (code != ERR_OK) {
            cold_entries_deinit(out);
            (void)err_wrap(e, "reading the list of cold parts");
            break;
        }
    }
    buf_deinit(&content);
    return code;
}

void cold_entries_deinit(struct cold_entries *x)
{
    mem_free(x->items);
    *x = (struct cold_entries){0};
}
