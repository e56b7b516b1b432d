/* SPDX-License-Identifier: Apache-2.0 */
/* One sorted run of index entries in an unlinked local file, which is read a page at a time.
 *
 *   file:   page | page | ...              only the last page may be short
 *   entry:  code i64 | row id i64          little-endian
 *
 * Memory holds each page's first code and checksum, so a lost or misplaced write is detected too.
 * An optional Bloom filter saves the read for most absent codes. The file is never synced.
 *
 * One thread writes a file. After key_file_finish(), any thread may read it. */
#ifndef TIDEMARK_TSDB_STORE_KEY_FILE_H
#define TIDEMARK_TSDB_STORE_KEY_FILE_H

#include "io/io.h"
#include "tsdb/store/key_index.h"

enum { KEY_PAGE_ENTRIES_MAX = 128 };

struct log;

/* Where the files of one state are. It outlives them. */
struct key_space {
    struct io *io;         /* NULL: indexes are never paged */
    const struct log *log; /* may be NULL */
    char dir[IO_PATH_MAX];
    bool is_forced;                  /* for tests: small indexes are paged too, in tiny pages */
    atomic_uint_least64_t reserve;   /* bytes that the files leave free */
    atomic_uint_least64_t size;      /* bytes of all files */
    atomic_size_t file_count;        /* open files */
    atomic_uint_least64_t resume_us; /* the end of a pause, on the monotonic clock */
};

size_t key_space_page_entries(const struct key_space *s);
bool key_space_is_usable(const struct key_space *s);
/* Logs why paging has failed, and makes the space unusable for some seconds. */
void key_space_pause(struct key_space *s, const struct err *why);
/* ERR_NO_SPACE if the disk has no space for so many more entries. */
MUST_CHECK enum err_code key_space_check(const struct key_space *s, uint64_t entry_count,
                                         struct err *e);
/* An upper bound on key_file_memory_size() for a file with that capacity. */
uint64_t key_space_memory_size(const struct key_space *s, uint64_t capacity, bool has_filter);

/* Creates a file for at most 'capacity' entries. The caller owns one reference. */
MUST_CHECK enum err_code key_file_create(struct key_space *s, size_t capacity, bool has_filter,
                                         struct key_file **out, struct err *e);
/* The entries must ascend. After an error of either function, the file can only be released. */
MUST_CHECK enum err_code key_file_append(struct key_file *f, struct key_entry entry, struct err *e);
MUST_CHECK enum err_code key_file_finish(struct key_file *f, struct err *e);
struct key_file *key_file_ref(struct key_file *f);
void key_file_unref(struct key_file *f); /* NULL is fine */

size_t key_file_entry_count(const struct key_file *f);
size_t key_file_memory_size(const struct key_file *f);
void key_file_drop_filter(struct key_file *f);  /* no other thread may use the file */
bool key_file_is_bad(const struct key_file *f); /* whether a read has failed */

struct key_pages {
    size_t first;
    size_t end;
};

/* The pages that may have a code from 'low' to 'high', both included. Does no I/O. */
struct key_pages key_file_find(const struct key_file *f, int64_t low, int64_t high);
size_t key_file_count_in(const struct key_file *f, struct key_pages pages);
/* Reads and verifies a page. Every failure is ERR_IO, and marks the file as bad. */
MUST_CHECK enum err_code key_file_read(struct key_file *f, size_t page,
                                       struct key_entry out[KEY_PAGE_ENTRIES_MAX], struct err *e);

#endif
