/* SPDX-License-Identifier: Apache-2.0 */
/* Writes and reads a part that holds one string of bytes. */
#include "tsdb/store/blob_part.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "tsdb/store/part_source.h"
#include "tsdb/store/part_writer.h"

enum { BLOB_ID = 1, PIECE_SIZE = LIMIT_STRING_SIZE_MAX };

/* The rows of one block, and the table that describes them. */
struct pieces {
    struct table table;
    struct rows rows;
};

static void pieces_init(struct pieces *p)
{
    static const uint32_t place = 1;
    *p = (struct pieces){.table = {.id = BLOB_ID, .column_count = 2}};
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

enum err_code blob_part_add(struct part_writer *w, uint64_t id, struct bytes content, struct err *e)
{
    struct pieces p;
    pieces_init(&p);
    struct cursor in = cursor_of(content);
    enum err_code code = ERR_OK;
    for (int64_t time = 0; in.size > 0 && code == ERR_OK; time++) {
        struct bytes piece = cursor_take(&in, in.size < PIECE_SIZE ? in.size : PIECE_SIZE);
        rows_clear(&p.rows);
        rows_reserve(&p.rows, 1);
        p.rows.count = 1;
        p.rows.times[0] = time;
        p.rows.columns[0].words[0] = rows_put_string(&p.rows, piece);
        p.rows.columns[0].nulls[0] = 0;
        code = part_writer_add(w, id, &p.rows, 0, 1, e);
    }
    pieces_deinit(&p);
    return code;
}

enum err_code blob_part_write(struct io *io, const char *dir, const struct part_info *info,
                              struct bytes content, struct part **out, struct err *e)
{
    CHECK(info->vgroup >= VGROUP_COUNT);
    CHECK(content.size > 0);
    *out = NULL;
    struct part_writer *w = NULL;
    enum err_code code = part_writer_open(io, dir, info, &w, e);
    if (code == ERR_OK) {
        code = blob_part_add(w, BLOB_ID, content, e);
    }
    if (code == ERR_OK) {
        code = part_writer_finish_and_open(w, out, e);
    }
    part_writer_close(w);
    return code;
}

enum err_code blob_part_read(struct part *file, uint64_t id, struct buf *content, uint64_t *count,
                             struct err *e)
{
    struct pieces p;
    pieces_init(&p);
    struct part_source source;
    part_source_init(&source, file, id, INT64_MIN, INT64_MAX);
    enum err_code code = ERR_OK;
    *count = 0;
    while ((code = part_source_next(&source, &p.rows, e)) == ERR_OK && p.rows.count == 1 &&
           p.rows.columns[0].nulls[0] == 0) {
        buf_put_bytes(content, rows_string(&p.rows, p.rows.columns[0].words[0]));
        (*count)++;
    }
    *count = p.rows.count == 0 ? *count : 0;
    part_source_deinit(&source);
    pieces_deinit(&p);
    return code;
}

enum err_code blob_part_load(struct part *file, struct buf *content, struct err *e)
{
    uint64_t count = 0;
    enum err_code code = blob_part_read(file, BLOB_ID, content, &count, e);
    if (code == ERR_OK && count != part_info(file)->row_count) {
        char name[PART_NAME_SIZE];
        part_name(part_info(file)->hash, name);
        code = err_set(e, ERR_CORRUPT, "the file %s is missing or corrupt", name);
    }
    return code;
}
