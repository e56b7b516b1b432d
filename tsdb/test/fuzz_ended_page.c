/* SPDX-License-Identifier: Apache-2.0 */
/* The input has a blob for each packed page of a file. What unpacks must survive another packing. */
#include "base/check.h"
#include "base/mem.h"
#include "tsdb/store/ended_page.h"

enum { FUZZED_PAGES_MAX = 8 };

struct fuzzed_file {
    struct ended_page pages[FUZZED_PAGES_MAX];
    struct buf plain[FUZZED_PAGES_MAX];
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool unpack_fuzzed(struct fuzzed_file *f, size_t number, struct bytes packed)
{
    const struct ended_page *bases[ENDED_PAGE_BASES_MAX] = {0};
    struct ended_page *p = &f->pages[number];
    if (!ended_page_init(p, packed, number)) {
        return false;
    }
    for (size_t i = 0; i < p->base_count; i++) {
        bases[i] = &f->pages[p->bases[i]];
    }
    return ended_page_unpack(p, bases, &f->plain[number]);
}

/* Writes the records as a node would. False: one is malformed. */
static bool rewrite_fuzzed(struct buf *plain)
{
    struct cursor in = cursor_of(buf_bytes(plain));
    struct buf out = {0};
    struct ended_record before = {0};
    for (struct ended_record r = {0}; ended_record_next(&in, &r); before = r) {
        ended_record_put(&out, &before, &r);
    }
    buf_deinit(plain);
    *plain = out;
    return !in.bad;
}

static void close_fuzzed(struct fuzzed_file *f)
{
    for (size_t i = 0; i < FUZZED_PAGES_MAX; i++) {
        ended_page_deinit(&f->pages[i]);
        buf_deinit(&f->plain[i]);
    }
    mem_free(f);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fuzzed_file *given = mem_zalloc(sizeof *given);
    struct fuzzed_file *again = mem_zalloc(sizeof *again);
    struct ended_packer *packer = ended_packer_open();
    struct cursor in = cursor_of(bytes_of(data, size));
    for (size_t i = 0; i < FUZZED_PAGES_MAX; i++) {
        if (!unpack_fuzzed(given, i, cursor_blob(&in)) || !rewrite_fuzzed(&given->plain[i])) {
            break;
        }
        struct buf packed = {0};
        ended_packer_put(packer, buf_bytes(&given->plain[i]), &packed);
        bool ok = unpack_fuzzed(again, i, buf_bytes(&packed));
        CHECK(ok);
        CHECK(bytes_equal(buf_bytes(&again->plain[i]), buf_bytes(&given->plain[i])));
        buf_deinit(&packed);
    }
    ended_packer_close(packer);
    close_fuzzed(given);
    close_fuzzed(again);
    return 0;
}
