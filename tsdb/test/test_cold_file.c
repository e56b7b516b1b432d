/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/cold/cold_file.h"

#include "tsdb/test/cold_bytes.h"

enum { PIECE_SIZE = 16 };

static struct cold_store *open_store(struct cold_bytes *b, size_t piece_count)
{
    return cold_store_open(&(struct cold_store_options){.io = fake_disk_io(b->disk),
                                                        .stores = &b->store.stores,
                                                        .url = BYTES_URL,
                                                        .cache_dir = "/",
                                                        .cache_size = piece_count * PIECE_SIZE,
                                                        .piece_size = PIECE_SIZE});
}

TEST(cold_file, any_range_has_the_bytes_of_the_objects_with_any_cache)
{
    for (size_t piece_count = 0; piece_count < 300; piece_count = 3 * piece_count + 1) {
        struct cold_bytes *b = cold_bytes_open();
        struct cold_store *s = open_store(b, piece_count);
        struct file *f = cold_file_open(s, &b->location, BYTES_SIZE);
        struct random r = random_seeded(piece_count);
        for (int i = 0; i < 500; i++) {
            uint8_t read[300];
            size_t offset = (size_t)random_below(&r, BYTES_SIZE);
            size_t size = (size_t)random_below(&r, sizeof read);
            size_t got = 0;
            if (i % 5 == 0) {
                file_forget(f, random_below(&r, BYTES_SIZE), size);
                cold_file_plan(f, random_below(&r, BYTES_SIZE), size);
            }
            EXPECT_OK(
                file_read_at(i % 7 == 0 ? cold_file_origin(f) : f, offset, read, size, &got, NULL));
            EXPECT_UINT(got, size < BYTES_SIZE - offset ? size : BYTES_SIZE - offset);
            EXPECT_MEM(read, b->content + offset, got);
        }
        file_close(f);
        cold_store_close(s);
        cold_bytes_close(b);
    }
}

TEST(cold_file, planned_pieces_stay_in_memory_if_the_disk_fails)
{
    struct cold_bytes *b = cold_bytes_open();
    struct cold_store *s = open_store(b, 100);
    struct file *f = cold_file_open(s, &b->location, BYTES_SIZE);
    uint8_t read[150];
    fake_disk_fail(b->disk,
                   (struct fake_disk_fault){
                       .call = FAKE_DISK_WRITE, .nth = 1, .for_ever = true, .code = ERR_IO});
    EXPECT(!cold_file_has(f, 0, sizeof read));
    cold_file_plan(f, 0, sizeof read);
    EXPECT(cold_file_has(f, 0, sizeof read));
    EXPECT_OK(file_read_exact(f, 0, read, sizeof read, NULL));
    EXPECT_MEM(read, b->content, sizeof read);
    EXPECT_UINT(cold_store_counts(s).request_count, 2); /* one for each object */
    file_forget(f, 0, 1);
    EXPECT(!cold_file_has(f, 0, 1));
    file_close(f);
    cold_store_close(s);
    cold_bytes_close(b);
}
