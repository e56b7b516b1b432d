/* SPDX-License-Identifier: Apache-2.0 */
/* The first byte selects what the rest is: the steps of a CHECKPOINT command, the content of a list
 * file, or the tier section of a manifest. */
#include "base/check.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire.h"
#include "testkit/fake_disk.h"
#include "tsdb/test/many_cold_parts.h"
#include "tsdb/test/plain_commands.h"
#include "tsdb/tier/tier_section.h"
#include "tsdb/tsdb_checkpoint.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Whatever the steps do to a few cold parts, the checkpoint opens again with the same entries. */
static void take_steps(struct bytes steps)
{
    struct fake_disk *disk = fake_disk_create(1);
    struct tsdb_options options = {.io = fake_disk_io(disk), .dir = "tsdb"};
    struct tsdb *db = NULL;
    struct buf body = {0};
    struct tsdb_checkpoint made;
    enum err_code code = tsdb_open(&options, &db, NULL);
    CHECK(code == ERR_OK);
    cluster_version_put(&body, CLUSTER_VERSION_3);
    apply(db, COMMAND_CLUSTER_VERSION, &body);
    create_table(db);
    add_many_cold_parts(db, 3);
    wire_put_bytes(&body, PB_CHECKPOINT_TIER, steps);
    apply(db, COMMAND_CHECKPOINT, &body);
    code = tsdb_checkpoint_write(db, &made, NULL);
    code = code == ERR_OK ? tsdb_checkpoint_finish(db, NULL) : code;
    CHECK(code == ERR_OK);
    struct hash128 hash = tier_state_of(db->versions.current)->parts_hash;
    tsdb_close(db);
    options.checkpoint_index = made.index;
    code = tsdb_open(&options, &db, NULL);
    CHECK(code == ERR_OK);
    CHECK(hash128_equal(hash, tier_state_of(db->versions.current)->parts_hash));
    tsdb_close(db);
    fake_disk_destroy(disk);
}

static void read_list(struct cursor in)
{
    struct cold_entry entry;
    struct extents extents;
    while (cold_list_next(&in, &entry, &extents)) {
        CHECK(entry.info.vgroup < HASH_VGROUP_COUNT);
        CHECK(cold_object_count(&entry.location, entry.info.size) > 0);
        extents_deinit(&extents);
    }
}

static void read_section(struct cursor in)
{
    struct tier_state *s = tier_state_copy(NULL);
    tier_section_decode(&in, s);
    if (cursor_done(&in)) {
        struct buf bytes = {0};
        struct tier_state *again = tier_state_copy(NULL);
        tier_section_encode(s, &bytes);
        in = cursor_of(buf_bytes(&bytes));
        tier_section_decode(&in, again);
        CHECK(cursor_done(&in));
        CHECK(again->retired_count == s->retired_count);
        tier_state_unref(again);
        buf_deinit(&bytes);
    }
    tier_state_unref(s);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct cursor in = cursor_of(bytes_of(data, size));
    unsigned kind = cursor_u8(&in) % 3U;
    if (kind == 0) {
        take_steps(cursor_take(&in, in.size));
    } else if (kind == 1) {
        read_list(in);
    } else {
        read_section(in);
    }
    return 0;
}
