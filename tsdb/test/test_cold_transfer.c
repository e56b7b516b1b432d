/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/cold_transfer.h"

#include "tsdb/test/cold_world.h"

static void find_path(const char *dir, const struct part *p, char path[IO_PATH_MAX])
{
    char name[PART_NAME_SIZE];
    part_name(part_info(p)->hash, name);
    REQUIRE_OK(io_join(path, dir, name, NULL));
}

static void flip_byte(struct cold_world *w, const struct part *p)
{
    char path[IO_PATH_MAX];
    struct file *f = NULL;
    uint8_t byte = 0;
    find_path("tsdb", p, path);
    REQUIRE_OK(io_open(w->f.io, path, IO_WRITE, &f, NULL));
    EXPECT_OK(file_read_exact(f, 1000, &byte, 1, NULL));
    byte ^= 1;
    EXPECT_OK(file_write_at(f, 1000, &(struct bytes){&byte, 1}, 1, NULL));
    file_close(f);
}

/* Every step meets an outage first. */
static enum err_code download(struct cold_world *w, const struct cold_location *l, const char *dir)
{
    struct cold_download *d = cold_download_open(&(struct cold_download_options){
        .location = *l, .size = part_info(world_part(w))->size, .dir = dir, .io = w->f.io});
    enum err_code code = ERR_OK;
    for (struct cold_progress progress = {0}; !progress.done && code == ERR_OK;) {
        world_set_outage(w, true);
        EXPECT_ERR(cold_download_step(d, &w->place, &progress, NULL), ERR_UNAVAILABLE);
        world_set_outage(w, false);
        code = cold_download_step(d, &w->place, &progress, &w->f.err);
    }
    cold_download_close(d);
    return code;
}

static size_t count_names(struct cold_world *w, const char *dir)
{
    struct io_name *names = NULL;
    size_t count = 0;
    EXPECT_OK(io_list(w->f.io, dir, &names, &count, NULL));
    mem_free(names);
    return count;
}

TEST(cold_transfer, a_download_gives_the_uploaded_file_durably)
{
    struct cold_world *w = world_open(1, 0);
    const struct part *p = world_part(w);
    const struct cold_location l = world_upload(w, p);
    EXPECT(cold_object_count(&l, part_info(p)->size) > 1);
    EXPECT_OK(download(w, &l, NULL));
    EXPECT_OK(db_make_dir(w->f.io, "copy", &w->f.err));
    EXPECT_OK(download(w, &l, "copy"));
    fake_disk_power_fail_lose_all(w->f.disk);
    struct part *copy = NULL;
    REQUIRE_OK(part_open(w->f.io, "copy", part_info(p), &copy, &w->f.err));
    EXPECT_OK(part_verify(copy, &w->f.err));
    EXPECT_UINT(count_names(w, "copy"), 1);
    part_close(copy);
    world_close(w);
}

TEST(cold_transfer, a_wrong_bit_in_any_object_leaves_no_file)
{
    struct cold_world *w = world_open(1, 0);
    const struct cold_location l = world_upload(w, world_part(w));
    const uint64_t numbers[] = {0, 1, COLD_SUMMARY};
    EXPECT_OK(db_make_dir(w->f.io, "copy", &w->f.err));
    for (size_t i = 0; i < 3; i++) {
        world_object(w, &l.key, numbers[i])->content.data[5] ^= 1;
        EXPECT_ERR(download(w, &l, "copy"), ERR_CORRUPT);
        EXPECT_UINT(count_names(w, "copy"), 0);
        world_object(w, &l.key, numbers[i])->content.data[5] ^= 1;
    }
    world_close(w);
}

TEST(cold_transfer, a_full_disk_is_not_taken_for_damage)
{
    struct cold_world *w = world_open(1, 0);
    const struct cold_location l = world_upload(w, world_part(w));
    EXPECT_OK(db_make_dir(w->f.io, "copy", &w->f.err));
    fake_disk_fail_next(w->f.disk, FAKE_DISK_WRITE, ERR_NO_SPACE);
    EXPECT_ERR(download(w, &l, "copy"), ERR_NO_SPACE);
    EXPECT_OK(io_replace_file(w->f.io, "copy", "download-0.tmp", bytes_str("left"), NULL));
    EXPECT_OK(io_replace_file(w->f.io, "copy", "other", bytes_str("stays"), NULL));
    EXPECT_OK(cold_download_clean(w->f.io, "copy", NULL));
    EXPECT_UINT(count_names(w, "copy"), 1);
    world_close(w);
}

/* The first attempt has misread bytes, times out, and takes effect after the upload. */
static enum err_code upload_with_late_put(struct cold_world *w, bool rereads)
{
    const struct part *p = world_part(w);
    struct cold_upload_options options = world_upload_options(w, p);
    options.rereads = rereads;
    struct cold_upload *u = cold_upload_open(&options);
    struct cold_progress progress = {0};
    flip_byte(w, p);
    fake_store_fail(&w->store, 0, 1, FAKE_STORE_DELAYED);
    EXPECT_ERR(cold_upload_step(u, &w->place, &progress, NULL), ERR_UNAVAILABLE);
    flip_byte(w, p);
    enum err_code code = ERR_OK;
    while (!progress.done && code == ERR_OK) {
        code = cold_upload_step(u, &w->place, &progress, &w->f.err);
    }
    if (code == ERR_OK) {
        const struct cold_location l = cold_upload_location(u);
        EXPECT_OK(download(w, &l, NULL));
        fake_store_deliver(&w->store);
        EXPECT_ERR(download(w, &l, NULL), ERR_CORRUPT);
    }
    cold_upload_close(u);
    return code;
}

TEST(cold_transfer, a_retry_sends_the_same_bytes_so_a_misread_ends_the_upload)
{
    struct cold_world *w = world_open(1, 0);
    EXPECT_ERR(upload_with_late_put(w, false), ERR_CORRUPT);
#ifdef TIDEMARK_VERIFY
    EXPECT_OK(upload_with_late_put(w, true));
#endif
    world_close(w);
}
