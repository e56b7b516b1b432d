/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and decodes the rows of a lock listing. */
#include "locks/lock_list.h"

#include "base/check.h"

void lock_list_begin(struct buf *list)
{
    CHECK(list->size == 0);
    buf_put_u8(list, 1);
}

void lock_list_add(struct buf *list, const struct lock_row *row)
{
    CHECK(list->size > 0);
    if (list->size >= LOCK_LIST_SIZE_MAX) {
        list->data[0] = 0;
        return;
    }
    lock_put(list, row->lock);
    buf_put_u8(list, row->granted ? 1 : 0);
    buf_put_u8(list, row->is_local ? 1 : 0);
    buf_put_u32(list, row->session);
    buf_put_blob(list, row->node);
}

bool lock_list_open(struct cursor *list)
{
    return cursor_u8(list) != 0;
}

bool lock_list_next(struct cursor *list, struct lock_row *out)
{
    if (list->size == 0) {
        return false;
    }
    out->lock = lock_read(list);
    out->granted = cursor_u8(list) != 0;
    out->is_local = cursor_u8(list) != 0;
    out->session = cursor_u32(list);
    out->node = cursor_blob(list);
    return !list->bad;
}
