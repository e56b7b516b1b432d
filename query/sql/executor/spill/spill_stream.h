/* SPDX-License-Identifier: Apache-2.0 */
/* A sequence of bytes on disk, which is written once and then read.
 *
 * All streams of a statement share one file (sql/core/sql_spill_space.h), so a statement needs one
 * descriptor however many it has. The file consists of pages. A stream keeps the number, the size
 * and the CRC-32C of each of its pages in memory. The pages of a closed stream are used again. The
 * file ends with its last stream, and at the latest with the statement's context.
 *
 * A failure is the statement's sticky error. After it, writes do nothing and reads give zeros. */
#ifndef TIDEMARK_SQL_EXECUTOR_SPILL_SPILL_STREAM_H
#define TIDEMARK_SQL_EXECUTOR_SPILL_SPILL_STREAM_H

#include "sql/core/sql_context.h"

enum { SPILL_PAGE_SIZE = 64 * LIMIT_KIB };

struct spill_file;
struct spill_page;

/* Starts as {.context = c, .written = counter}. */
struct spill_stream {
    struct sql_context *context;
    uint64_t *written;       /* counter of the bytes written to disk */
    struct spill_file *file; /* NULL until the first page */
    struct spill_page *pages;
    size_t page_count;
    size_t page_capacity;
    size_t page_next; /* next page to read */
    uint8_t *buffer;
    size_t position; /* current offset in 'buffer' */
    size_t end;      /* the buffer's capacity while writing, and its content size while reading */
};

void spill_stream_deinit(struct spill_stream *s);
/* Writes what is buffered, and frees the buffer. Reading may begin. */
void spill_stream_finish(struct spill_stream *s);
/* Frees the buffer. The next read gives the first bytes. */
void spill_stream_rewind(struct spill_stream *s);
/* The number of bytes written so far. Only while writing. */
uint64_t spill_stream_size(const struct spill_stream *s);
/* The next read gives the bytes from 'offset' on, of which there must be some. */
void spill_stream_seek(struct spill_stream *s, uint64_t offset);

/* The slow paths of the next two functions. */
void spill_stream_put_across(struct spill_stream *s, const uint8_t *data, size_t size);
void spill_stream_get_across(struct spill_stream *s, uint8_t *data, size_t size);

static inline void spill_stream_put(struct spill_stream *s, const void *data, size_t size)
{
    if (size > 0 && size <= s->end - s->position) {
        memcpy(s->buffer + s->position, data, size);
        s->position += size;
    } else {
        spill_stream_put_across(s, data, size);
    }
}

static inline void spill_stream_get(struct spill_stream *s, void *data, size_t size)
{
    if (size > 0 && size <= s->end - s->position) {
        memcpy(data, s->buffer + s->position, size);
        s->position += size;
    } else {
        spill_stream_get_across(s, data, size);
    }
}

#endif
