/* SPDX-License-Identifier: Apache-2.0 */
/* Byte comparisons, the doubling output buffer, and bounds-checked cursor reads. */
#include "base/bytes.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/buf_watch.h"
#include "base/check.h"
#include "base/mem.h"
#include "base/pages.h"

bool bytes_equal(struct bytes a, struct bytes b)
{
    return a.size == b.size && (a.size == 0 || memcmp(a.data, b.data, a.size) == 0);
}

int bytes_compare(struct bytes a, struct bytes b)
{
    size_t common = a.size < b.size ? a.size : b.size;
    int order = common == 0 ? 0 : memcmp(a.data, b.data, common);
    if (order != 0) {
        return order;
    }
    return a.size < b.size ? -1 : a.size > b.size;
}

/* All bytes are zero if the first is zero and each byte equals the next. */
bool bytes_is_zero(struct bytes b)
{
    return b.size == 0 || (b.data[0] == 0 && memcmp(b.data, b.data + 1, b.size - 1) == 0);
}

int bytes_hex_digit(uint8_t c)
{
    if (c >= '0' && c <= '9') {
        return c - '0';
    }
    uint8_t lower = c | 0x20;
    return lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
}

static _Thread_local const struct buf_watcher *thread_watcher;

void buf_watch(const struct buf_watcher *watcher)
{
    thread_watcher = watcher;
}

void buf_deinit(struct buf *b)
{
    if (thread_watcher != NULL) {
        thread_watcher->ends(b);
    }
    mem_free(b->data);
    *b = (struct buf){0};
}

void buf_reset(struct buf *b)
{
    b->size = 0;
}

/* Not inlined, so that the common path of its callers stays short. */
__attribute__((noinline)) static void grow(struct buf *b, size_t more)
{
    CHECK(more <= SIZE_MAX / 4 - b->size);
    size_t capacity = b->capacity > 0 ? b->capacity : 8;
    while (capacity < b->size + more) {
        capacity *= 2;
    }
    if (thread_watcher != NULL) {
        thread_watcher->grows(b, capacity);
    }
    b->data = mem_resize(b->data, capacity);
    pages_prefer_large_for_block(b->data, capacity);
    b->capacity = capacity;
}

void buf_reserve(struct buf *b, size_t more)
{
    if (more > b->capacity - b->size) {
        grow(b, more);
    }
}

uint8_t *buf_extend(struct buf *b, size_t size)
{
    buf_reserve(b, size == 0 ? 1 : size); /* return a valid pointer even for size 0 */
    uint8_t *at = b->data + b->size;
    b->size += size;
    return at;
}

void buf_put(struct buf *b, const void *data, size_t size)
{
    if (size > 0) {
        memcpy(buf_extend(b, size), data, size);
    }
}

void buf_put_bytes(struct buf *b, struct bytes bytes)
{
    buf_put(b, bytes.data, bytes.size);
}

void buf_put_zeros(struct buf *b, size_t size)
{
    if (size > 0) {
        memset(buf_extend(b, size), 0, size);
    }
}

void buf_put_u8(struct buf *b, uint8_t v)
{
    *buf_extend(b, 1) = v;
}

void buf_put_u16(struct buf *b, uint16_t v)
{
    bytes_put_u16(buf_extend(b, 2), v);
}

void buf_put_u32(struct buf *b, uint32_t v)
{
    bytes_put_u32(buf_extend(b, 4), v);
}

void buf_put_u64(struct buf *b, uint64_t v)
{
    bytes_put_u64(buf_extend(b, 8), v);
}

void buf_put_varint(struct buf *b, uint64_t v)
{
    enum { VARINT_SIZE_MAX = 10 };
    if (b->capacity - b->size < VARINT_SIZE_MAX) { /* grows only if the value needs it */
        size_t size = 1;
        for (uint64_t rest = v >> 7; rest != 0; rest >>= 7) {
            size++;
        }
        buf_reserve(b, size);
    }
    uint8_t *at = b->data + b->size;
    for (; v >= 0x80; v >>= 7) {
        *at++ = (uint8_t)(v | 0x80);
    }
    *at = (uint8_t)v;
    b->size = (size_t)(at - b->data) + 1;
}

void buf_put_blob(struct buf *b, struct bytes bytes)
{
    buf_put_varint(b, bytes.size);
    buf_put_bytes(b, bytes);
}

void buf_put_str(struct buf *b, const char *s)
{
    buf_put_blob(b, bytes_str(s));
}

void buf_printf(struct buf *b, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    int size = vsnprintf(NULL, 0, format, args);
    va_end(args);
    CHECK(size >= 0);
    buf_reserve(b, (size_t)size + 1);
    va_start(args, format);
    (void)vsnprintf((char *)b->data + b->size, (size_t)size + 1, format, args);
    va_end(args);
    b->size += (size_t)size;
}

struct bytes buf_bytes(const struct buf *b)
{
    return (struct bytes){b->data, b->size};
}

struct bytes cursor_take(struct cursor *c, size_t size)
{
    if (c->bad || size > c->size) {
        c->bad = true;
        return (struct bytes){0};
    }
    struct bytes taken = {c->data, size};
    if (size != 0) {
        c->data = c->data + size; /* an empty cursor may have a NULL pointer */
    }
    c->size -= size;
    return taken;
}

uint8_t cursor_u8(struct cursor *c)
{
    struct bytes b = cursor_take(c, 1);
    return b.size == 0 ? 0 : b.data[0];
}

uint16_t cursor_u16(struct cursor *c)
{
    struct bytes b = cursor_take(c, 2);
    return b.size == 0 ? 0 : bytes_get_u16(b.data);
}

uint32_t cursor_u32(struct cursor *c)
{
    struct bytes b = cursor_take(c, 4);
    return b.size == 0 ? 0 : bytes_get_u32(b.data);
}

uint64_t cursor_u64(struct cursor *c)
{
    struct bytes b = cursor_take(c, 8);
    return b.size == 0 ? 0 : bytes_get_u64(b.data);
}

uint64_t cursor_varint(struct cursor *c)
{
    uint64_t v = 0;
    size_t size = c->bad ? 0 : c->size;
    for (unsigned i = 0, shift = 0; i < size && shift < 64; i++, shift += 7) {
        uint8_t byte = c->data[i];
        if (shift == 63 && byte > 1) {
            break; /* more than 64 bits */
        }
        v |= (uint64_t)(byte & 0x7f) << shift;
        if ((byte & 0x80) == 0) {
            c->data += i + 1;
            c->size -= i + 1;
            return v;
        }
    }
    c->bad = true;
    return 0;
}

struct bytes cursor_blob(struct cursor *c)
{
    uint64_t size = cursor_varint(c);
    if (size > c->size) {
        c->bad = true;
        return (struct bytes){0};
    }
    return cursor_take(c, (size_t)size);
}

void cursor_str(struct cursor *c, char *dst, size_t dst_size)
{
    CHECK(dst_size > 0);
    struct bytes b = cursor_blob(c);
    if (b.size >= dst_size || (b.size > 0 && memchr(b.data, 0, b.size) != NULL)) {
        c->bad = true;
    }
    if (c->bad) {
        dst[0] = '\0';
        return;
    }
    if (b.size > 0) {
        memcpy(dst, b.data, b.size);
    }
    dst[b.size] = '\0';
}

bool cursor_done(const struct cursor *c)
{
    return !c->bad && c->size == 0;
}
