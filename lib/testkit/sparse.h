/* SPDX-License-Identifier: Apache-2.0 */
/* A sparse copy-on-write byte array, which holds the data of a fake file.
 *
 * It consists of reference-counted 4 KiB pages. A copy shares each page with its source until
 * either writes to it. A page is a hole (never written), a zero page (written, but using no
 * memory), or a data page. Holes read as zeros.
 *
 * Arrays that share pages must belong to the same thread. */
#ifndef TIDEMARK_TESTKIT_SPARSE_H
#define TIDEMARK_TESTKIT_SPARSE_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

enum { SPARSE_PAGE_SIZE = 4096 };

struct sparse_page;

/* A zeroed struct is an empty array. Treat the fields as read-only. */
struct sparse {
    struct sparse_page **pages;
    size_t page_count;  /* length of 'pages'; all later pages are holes */
    size_t capacity;    /* allocated length of 'pages' */
    size_t pages_taken; /* pages that are not holes, and so would use disk space */
    uint64_t size;
};

void sparse_deinit(struct sparse *s);
/* dst, empty before, becomes equal to src and shares its pages. */
void sparse_init_copy(struct sparse *dst, const struct sparse *src);

/* Reads up to 'size' bytes, and returns the number read. */
size_t sparse_read(const struct sparse *s, uint64_t offset, void *dst, size_t size);
/* Extends the size as needed; what lies between reads as zero. */
void sparse_write(struct sparse *s, uint64_t offset, struct bytes data);
void sparse_write_zeros(struct sparse *s, uint64_t offset, uint64_t size);
/* Truncates the array, or extends it with a hole. Truncated bytes read as zero after a later
 * extension. */
void sparse_resize(struct sparse *s, uint64_t size);
/* Makes one page the same as src's, sharing it. Does not change the size. */
void sparse_share_page(struct sparse *dst, const struct sparse *src, uint64_t page);
/* Holes in [offset, offset + size), in pages. */
size_t sparse_holes(const struct sparse *s, uint64_t offset, uint64_t size);

#endif
