/* SPDX-License-Identifier: Apache-2.0 */
#include "testkit/test.h"
#include "tsdb/test/fixture_pods.h"

struct packed_pages {
    struct ended_page *items;
    size_t count;
    struct buf last; /* packed */
};

/* Takes the image. Each page must unpack to its plain bytes. */
static struct packed_pages pack_and_compare(struct ended_image *image)
{
    struct packed_pages all = {.count = image->head->page_count};
    struct ended_packer *packer = ended_packer_open();
    all.items = mem_array(all.count, sizeof *all.items);
    for (size_t i = 0; i < all.count; i++) {
        const struct ended_page *bases[ENDED_PAGE_BASES_MAX] = {0};
        struct buf plain = {0};
        buf_reset(&all.last);
        ended_packer_put(packer, ended_image_page(image, i), &all.last);
        REQUIRE(ended_page_init(&all.items[i], buf_bytes(&all.last), i));
        for (size_t k = 0; k < all.items[i].base_count; k++) {
            bases[k] = &all.items[all.items[i].bases[k]];
        }
        EXPECT(ended_page_unpack(&all.items[i], bases, &plain));
        EXPECT(bytes_equal(buf_bytes(&plain), ended_image_page(image, i)));
        buf_deinit(&plain);
    }
    ended_packer_close(packer);
    ended_image_close(image);
    return all;
}

static void free_packed_pages(struct packed_pages all)
{
    for (size_t i = 0; i < all.count; i++) {
        ended_page_deinit(&all.items[i]);
    }
    mem_free(all.items);
    buf_deinit(&all.last);
}

TEST(ended_page, pages_return_unchanged_however_their_models_are_scattered)
{
    unsigned base_counts = 0;
    for (size_t pods = 1; pods < 2000; pods = 2 * pods + 1) {
        for (unsigned ragged = 0; ragged < 2; ragged++) {
            struct packed_pages all = pack_and_compare(make_pods(pods, 12, ragged != 0));
            for (size_t i = 0; i < all.count; i++) {
                base_counts |= 1U << all.items[i].base_count;
            }
            free_packed_pages(all);
        }
    }
    EXPECT_UINT(base_counts, (2U << ENDED_PAGE_BASES_MAX) - 1);
}

TEST(ended_page, a_key_may_be_empty_or_larger_than_a_page)
{
    enum { COUNT = 3 };
    uint8_t *value = mem_zalloc(ENDED_PAGE_SIZE_FULL);
    struct buf keys[COUNT] = {0};
    struct ended_record records[COUNT] = {{.id = 1}};
    for (size_t i = 1; i < COUNT; i++) {
        tags_put(&keys[i], 1, bytes_of(value, i - 1));
        tags_put(&keys[i], 2, bytes_of(value, ENDED_PAGE_SIZE_FULL));
        struct bytes key = buf_bytes(&keys[i]);
        records[i] = (struct ended_record){.key = key, .tags = key, .id = 1 + i};
    }
    struct packed_pages all = pack_and_compare(ended_image_make(1, 0, false, records, COUNT));
    REQUIRE_UINT(all.count, 2);
    EXPECT_UINT(all.items[1].base_count, 1);
    free_packed_pages(all);
    buf_deinit(&keys[1]);
    buf_deinit(&keys[2]);
    mem_free(value);
}

static bool is_page(struct bytes packed, size_t number)
{
    struct ended_page p;
    bool ok = ended_page_init(&p, packed, number);
    ended_page_deinit(&p);
    return ok;
}

TEST(ended_page, a_page_of_another_size_or_with_a_later_base_is_refused)
{
    struct packed_pages all = pack_and_compare(make_pods(ENDED_PAGE_RECORDS_MAX, 2, false));
    EXPECT(!is_page(buf_bytes(&all.last), 0));
    buf_put_u8(&all.last, 0);
    for (size_t size = 0; size <= all.last.size; size++) {
        EXPECT(is_page(bytes_of(all.last.data, size), 1) == (size == all.last.size - 1));
    }
    free_packed_pages(all);
}

TEST(ended_page, a_link_to_a_missing_or_derived_record_is_refused)
{
    struct packed_pages all = pack_and_compare(make_pods(ENDED_PAGE_RECORDS_MAX, 2, false));
    all.items[0].count--;
    for (const struct ended_page *base = all.items; base < all.items + 2; base++) {
        struct buf plain = {0};
        EXPECT(!ended_page_unpack(&all.items[1], &base, &plain));
        buf_deinit(&plain);
    }
    free_packed_pages(all);
}
