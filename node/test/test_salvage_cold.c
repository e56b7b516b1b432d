/* SPDX-License-Identifier: Apache-2.0 */
#include "node/disk/salvage_cold.h"

#include "node/test/solo_tiered.h"

struct copy {
    bool salvages_backup; /* and not the old directory */
    bool restores;
    bool has_store;
    bool replays;
    struct salvage_figures figures;
    struct buf text;
    struct err err;
};

/* Replaces the node by the copy, which runs if the result is ERR_OK. */
static enum err_code make_copy(struct tiered *t, struct copy *c)
{
    char old[IO_PATH_MAX];
    if (t->solo.member != NULL) {
        solo_crash(&t->solo, false);
    }
    (void)snprintf(old, sizeof old, "/old-%llu", (unsigned long long)fake_disk_calls(t->solo.disk));
    REQUIRE_OK(io_rename(t->io, "/data", old, NULL));
    const struct salvage_options options = {
        .io = t->io,
        .from = c->restores || c->salvages_backup ? "/backup" : old,
        .to = "/data",
        .name = "n1",
        .segment_size = 65536,
        .place = c->has_store ? t->place : (struct cold_place){0},
        .object_size = TIERED_OBJECT_SIZE,
    };
    const struct archive_replay_options archive = {.shelf = {.dirs = {"/archive"}, .dir_count = 1},
                                                   .timeline.is_latest = true};
    buf_deinit(&c->text);
    enum err_code code =
        c->restores ? restore_run(&options, c->replays ? &archive : NULL, &c->text, &c->err)
                    : salvage_run(&options, &c->figures, &c->text, &c->err);
    buf_put_u8(&c->text, 0);
    if (code == ERR_OK) {
        tiered_start(t, c->has_store || !c->restores);
    }
    return code;
}

static const char *report_of(const struct copy *c)
{
    return (const char *)c->text.data;
}

static void forbid_prefix(void *context, enum fake_store_request kind, const char *url)
{
    (void)kind;
    EXPECT(strncmp(url, context, strlen(context)) != 0);
}

static void run_until(struct tiered *t, bool (*holds)(const struct member_tier_status *))
{
    struct member_tier_status status = tiered_status(t);
    for (unsigned i = 0;
         i < 20000 && !(holds(&status) && !tsdb_frozen(member_tsdb(t->solo.member))); i++) {
        solo_run(&t->solo, 10);
        status = tiered_status(t);
    }
    REQUIRE(holds(&status));
}

static bool has_thawed(const struct member_tier_status *s)
{
    return s->thawed.count > 0;
}

static bool has_no_cold(const struct member_tier_status *s)
{
    return s->cold.count + s->thawed.count == 0;
}

static bool has_no_borrowed(const struct member_tier_status *s)
{
    return s->borrowed.count == 0;
}

static void archive_all(struct tiered *t)
{
    EXPECT_OK(solo_set(&t->solo, "archive_mode", "on"));
    solo_point(&t->solo, "end");
    solo_run(&t->solo, 3000);
}

/* Rewrites every cold part, and adds another. */
static void thaw_and_cool(struct tiered *t)
{
    EXPECT_OK(solo_set(&t->solo, "ts.tier.cold_after", "0ms"));
    run_until(t, has_no_cold);
    EXPECT_OK(solo_set(&t->solo, "ts.tier.cold_after", "1h"));
    tiered_cool_batch(t);
}

TEST(salvage_cold, a_restore_never_asks_for_a_key_of_its_parent)
{
    for (unsigned variant = 0; variant < 4; variant++) {
        struct tiered t;
        struct copy c = {.restores = true, .has_store = variant % 2 == 1, .replays = variant >= 2};
        char parent[IO_PATH_MAX];
        tiered_open(&t);
        tiered_back_up(&t);
        thaw_and_cool(&t);
        archive_all(&t);
        (void)tiered_prefix(&t, parent);
        t.store.watch = (struct fake_store_watch){.request = forbid_prefix, .context = parent};
        REQUIRE_OK(make_copy(&t, &c));
        EXPECT_INT(solo_count(&t.solo), (c.replays ? 3 : 2) * (int64_t)TIERED_BATCH);
        EXPECT((tiered_status(&t).cold.count > 0) == c.has_store);
        EXPECT((strstr(report_of(&c), "cold_after is now 0") == NULL) == c.has_store);
        EXPECT_OK(solo_propose(&t.solo, COMMAND_DROP_DATABASE, bytes_str("\n\1t\20\1")));
        solo_checkpoint(&t.solo);
        solo_run(&t.solo, 200000);
        EXPECT((tiered_status(&t).counters.deleted_count > 0) == c.has_store);
        buf_deinit(&c.text);
        tiered_close(&t);
    }
}

TEST(salvage_cold, a_restore_follows_timelines_with_and_without_a_store)
{
    struct tiered t;
    struct copy c = {.restores = true, .has_store = true, .replays = true};
    tiered_open(&t);
    tiered_back_up(&t);
    archive_all(&t);
    REQUIRE_OK(make_copy(&t, &c));
    tiered_cool_batch(&t);
    archive_all(&t);
    c.has_store = false;
    REQUIRE_OK(make_copy(&t, &c));
    EXPECT_OK(solo_write(&t.solo, ++t.row_count));
    solo_checkpoint(&t.solo);
    archive_all(&t);
    c.has_store = true;
    REQUIRE_OK(make_copy(&t, &c));
    EXPECT_UINT(archiver_status(t.solo.member).timeline, 4);
    EXPECT_INT(solo_count(&t.solo), t.row_count);
    EXPECT_UINT(tiered_status(&t).cold.count, 0);
    buf_deinit(&c.text);
    tiered_close(&t);
}

TEST(salvage_cold, a_backup_with_a_thawed_part_restores)
{
    struct tiered t;
    struct copy c = {.restores = true, .has_store = true};
    tiered_open(&t);
    EXPECT_OK(solo_set(&t.solo, "ts.tier.cold_after", "0ms"));
    run_until(&t, has_thawed);
    tiered_back_up(&t);
    REQUIRE_OK(make_copy(&t, &c));
    EXPECT_CONTAINS(report_of(&c), "as local files");
    run_until(&t, has_no_cold);
    EXPECT_INT(solo_count(&t.solo), t.row_count);
    buf_deinit(&c.text);
    tiered_close(&t);
}

TEST(salvage_cold, a_restore_fails_if_its_store_is_down_or_loses_an_upload)
{
    struct tiered t;
    struct copy c = {.restores = true, .has_store = true};
    tiered_open(&t);
    tiered_back_up(&t);
    fake_store_fail(&t.store, 2, UINT32_MAX, FAKE_STORE_DROPPED);
    EXPECT_ERR(make_copy(&t, &c), ERR_UNAVAILABLE);
    EXPECT_CONTAINS(c.err.text, "cannot upload the cold parts");
    fake_store_fail(&t.store, 0, 0, FAKE_STORE_DROPPED);
    fake_store_set_faults(&t.store, (struct fake_store_faults){.damaged_puts = 1000});
    EXPECT_ERR(make_copy(&t, &c), ERR_UNAVAILABLE);
    EXPECT(fake_disk_has(t.solo.disk, "/data/incomplete"));
    buf_deinit(&c.text);
    tiered_close(&t);
}

TEST(salvage_cold, a_salvage_during_an_outage_drops_nothing)
{
    struct tiered t;
    struct copy c = {.has_store = true};
    char parent[IO_PATH_MAX];
    tiered_open(&t);
    size_t count = fake_store_count(&t.store, tiered_prefix(&t, parent));
    fake_store_fail(&t.store, 0, UINT32_MAX, FAKE_STORE_DROPPED);
    REQUIRE_OK(make_copy(&t, &c));
    EXPECT_UINT(c.figures.parts_dropped, 0);
    EXPECT_CONTAINS(report_of(&c), "2 cold parts were not checked");
    EXPECT_UINT(tiered_status(&t).borrowed.count, 2);
    fake_store_fail(&t.store, 0, 0, FAKE_STORE_DROPPED);
    EXPECT_INT(solo_count(&t.solo), t.row_count);
    run_until(&t, has_no_borrowed);
    solo_run(&t.solo, 200000);
    EXPECT(fake_store_count(&t.store, parent) > count);
    EXPECT_INT(solo_count(&t.solo), t.row_count);
    buf_deinit(&c.text);
    tiered_close(&t);
}

TEST(salvage_cold, a_salvage_drops_a_part_whose_object_is_gone_but_trusts_no_listing)
{
    struct tiered t;
    struct copy c = {.has_store = true};
    tiered_open(&t);
    tiered_lose_object(&t);
    fake_store_list_stale(&t.store, true);
    tiered_cool_batch(&t);
    REQUIRE_OK(make_copy(&t, &c));
    EXPECT_UINT(c.figures.parts_dropped, 1);
    EXPECT_CONTAINS(report_of(&c), "dropped: a cold part with 30 rows");
    EXPECT_INT(solo_count(&t.solo), t.row_count - TIERED_BATCH);
    buf_deinit(&c.text);
    tiered_close(&t);
}

TEST(salvage_cold, a_salvage_keeps_a_thawed_part_whose_file_is_lost)
{
    struct tiered t;
    struct copy c = {0};
    struct backup_source *source = NULL;
    tiered_open(&t);
    EXPECT_OK(solo_set(&t.solo, "ts.tier.cold_after", "0ms"));
    run_until(&t, has_thawed);
    REQUIRE_OK(tiered_open_source(&t, &source, &c.err));
    char path[IO_PATH_MAX];
    REQUIRE(backup_source_may_wait(source));
    REQUIRE_OK(
        io_join(path, "/data/tsdb", backup_source_description(source)->files[0]->name, NULL));
    tiered_close_source(&t, source);
    solo_crash(&t.solo, false);
    REQUIRE_OK(io_unlink(t.io, path, NULL));
    REQUIRE_OK(make_copy(&t, &c));
    EXPECT_UINT(c.figures.parts_dropped, 0);
    EXPECT_INT(solo_count(&t.solo), t.row_count);
    run_until(&t, has_no_cold);
    EXPECT_INT(solo_count(&t.solo), t.row_count);
    buf_deinit(&c.text);
    tiered_close(&t);
}

TEST(salvage_cold, a_salvage_of_a_backup_borrows_nothing_also_during_an_outage)
{
    struct tiered t;
    struct copy c = {.salvages_backup = true, .has_store = true};
    tiered_open(&t);
    tiered_back_up(&t);
    REQUIRE_OK(make_copy(&t, &c));
    EXPECT_CONTAINS(report_of(&c), "2 cold parts, uploaded to");
    fake_store_fail(&t.store, 0, UINT32_MAX, FAKE_STORE_DROPPED);
    REQUIRE_OK(make_copy(&t, &c));
    EXPECT_CONTAINS(report_of(&c), "2 cold parts, as local files");
    EXPECT_INT(solo_count(&t.solo), t.row_count);
    buf_deinit(&c.text);
    tiered_close(&t);
}
