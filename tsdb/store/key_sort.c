/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the pieces of a large index to files, and merges those files into one. */
#include "tsdb/store/key_sort.h"

#include "base/check.h"
#include "tsdb/store/key_merge.h"

enum { CHECK_ENTRIES = 64 * 1024 };

static enum err_code copy_entries(const struct key_sort *s, struct key_merge *from,
                                  struct key_file *to, struct err *e)
{
    size_t count = 0;
    enum err_code code =
        key_merge_seek(from, (struct key_range){INT64_MIN, INT64_MAX, false}, &count, e);
    for (size_t i = 1; i <= count && code == ERR_OK; i++) {
        const struct key_entry *entry = NULL;
        code = key_merge_next(from, &entry, e);
        if (entry == NULL) {
            break;
        }
        code = key_file_append(to, *entry, e);
        if (code == ERR_OK && i % CHECK_ENTRIES == 0) {
            code = s->check(s->self, e);
        }
    }
    CHECK(code != ERR_OK || from->heap_count == 0);
    return code == ERR_OK ? key_file_finish(to, e) : code;
}

static void drop_pieces(struct key_sort *s, size_t first)
{
    while (s->count > first) {
        key_index_unref(s->pieces[--s->count]);
    }
}

/* Replaces the pieces from 'first' on by one file, which also has the entries of 'x'. */
static enum err_code merge_pieces(struct key_sort *s, size_t first, struct key_index *x,
                                  bool has_filter, struct err *e)
{
    CHECK(s->count < KEY_SORT_PIECES_MAX);
    s->pieces[s->count++] = key_index_ref(x);
    struct key_merge merge = {0};
    size_t entry_count = 0;
    size_t null_count = 0;
    for (size_t i = first; i < s->count; i++) {
        key_merge_add(&merge, s->pieces[i]);
        entry_count += key_index_entry_count(s->pieces[i]);
        null_count += key_index_null_count(s->pieces[i]);
    }
    struct key_file *file = NULL;
    enum err_code code = key_file_create(s->space, entry_count, has_filter, &file, e);
    if (code == ERR_OK) {
        code = copy_entries(s, &merge, file, e);
    }
    key_merge_deinit(&merge);
    drop_pieces(s, first);
    if (code == ERR_OK) {
        s->pieces[s->count++] = key_index_of_file(file, null_count);
    }
    key_file_unref(file);
    return code;
}

enum err_code key_sort_add(struct key_sort *s, struct key_index *x, struct err *e)
{
    bool is_first = s->count == 0;
    size_t first = s->count + 1 == KEY_SORT_PIECES_MAX ? 0 : s->count;
    enum err_code code = merge_pieces(s, first, x, false, e);
    return code == ERR_OK && is_first ? key_space_check(s->space, 2 * s->entry_count, e) : code;
}

enum err_code key_sort_finish(struct key_sort *s, struct key_index *last, bool has_filter,
                              struct key_index **out, struct err *e)
{
    enum err_code code = merge_pieces(s, 0, last, has_filter, e);
    *out = code == ERR_OK ? key_index_ref(s->pieces[0]) : NULL;
    return code;
}

void key_sort_deinit(struct key_sort *s)
{
    drop_pieces(s, 0);
}
