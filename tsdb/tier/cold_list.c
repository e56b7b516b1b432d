/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and reads list files, which record the parts that are in the object store. cold_list.h
 * describes the format. */
#include "tsdb/tier/cold_list.h"

#include "base/mem.h"
#include "tsdb/checkpoint/manifest.h"
#include "tsdb/tier/tier_steps.h"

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
    for (size_t i = m->part_count; i > 0; i--) {
        if (m->parts[i - 1].vgroup != PART_GROUP_LIST) {
            continue;
        }
        struct part *file = NULL;
        buf_reset(&content);
        code = part_open(io, dir, &m->parts[i - 1], &file, e);
        if (code == ERR_OK) {
            code = blob_part_load(file, &content, e);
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
