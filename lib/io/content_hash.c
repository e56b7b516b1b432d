/* SPDX-License-Identifier: Apache-2.0 */
/* Buffers input into fixed-size pieces and chains their hashes. */
#include "io/content_hash.h"

void content_hash_deinit(struct content_hash *h)
{
    buf_deinit(&h->piece);
    *h = (struct content_hash){0};
}

void content_hash_add(struct content_hash *h, struct bytes b)
{
    while (h->piece.size == 0 && b.size >= CONTENT_PIECE_SIZE) { /* hash full pieces in place */
        h->state = hash128_chain(h->state, bytes_of(b.data, CONTENT_PIECE_SIZE));
        b = bytes_of(b.data + CONTENT_PIECE_SIZE, b.size - CONTENT_PIECE_SIZE);
    }
    while (b.size > 0) {
        size_t room = CONTENT_PIECE_SIZE - h->piece.size;
        size_t take = b.size < room ? b.size : room;
        buf_put(&h->piece, b.data, take);
        b.data += take;
        b.size -= take;
        if (h->piece.size == CONTENT_PIECE_SIZE) {
            h->state = hash128_chain(h->state, buf_bytes(&h->piece));
            buf_reset(&h->piece);
        }
    }
}

struct hash128 content_hash_end(struct content_hash *h)
{
    if (h->piece.size > 0) {
        h->state = hash128_chain(h->state, buf_bytes(&h->piece));
        buf_reset(&h->piece);
    }
    return h->state;
}

enum err_code content_hash_append(struct content_hash *h, struct file *file, uint64_t size,
                                  struct bytes data, struct err *e)
{
    enum { WRITE_BACK_SIZE = 4 * 1024 * 1024 };
    enum err_code code = file_write_at(file, size, &data, 1, e);
    if (code != ERR_OK) {
        return code;
    }
    content_hash_add(h, data);
    if ((size + data.size) / WRITE_BACK_SIZE > size / WRITE_BACK_SIZE) {
        file_forget(file, 0, size + data.size);
    }
    return ERR_OK;
}

enum err_code content_hash_file(struct file *file, uint64_t size, const atomic_bool *stop,
                                struct hash128 *out, struct err *e)
{
    struct hash128 state = {0};
    struct buf piece = {0};
    enum err_code code = ERR_OK;
    for (uint64_t at = 0; at < size && code == ERR_OK;) {
        if (stop != NULL && atomic_load_explicit(stop, memory_order_relaxed)) {
            code = err_set(e, ERR_CANCELLED, "stopped");
            break;
        }
        size_t take = size - at < CONTENT_PIECE_SIZE ? (size_t)(size - at) : CONTENT_PIECE_SIZE;
        buf_reset(&piece);
        code = file_read_exact(file, at, buf_extend(&piece, take), take, e);
        if (code == ERR_OK) {
            state = hash128_chain(state, buf_bytes(&piece));
        }
        at += take;
    }
    buf_deinit(&piece);
    *out = state;
    return code;
}
