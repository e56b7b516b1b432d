/* SPDX-License-Identifier: Apache-2.0 */
#include "node/host/host_cold.h"

#include <stdio.h>

#include "base/mem.h"
#include "testkit/fake_disk.h"
#include "testkit/test.h"

static void close_handle(struct object_store *s)
{
    mem_free(s);
}

static struct object_store *open_handle(const struct object_stores *stores)
{
    static const struct object_store_ops ops = {.close = close_handle};
    (void)stores;
    return mem_dup(&(struct object_store){.ops = &ops}, sizeof(struct object_store));
}

TEST(host_cold, only_a_node_with_a_store_has_one_job_a_second)
{
    const struct object_stores stores = {open_handle};
    struct fake_disk *disk = fake_disk_create(1);
    struct config *config = mem_zalloc(sizeof *config);
    (void)snprintf(config->data_dir, sizeof config->data_dir, "/");
    EXPECT(host_cold_open(config, fake_disk_io(disk), &stores) == NULL);
    EXPECT(host_cold_tick(NULL, 0, 0) == NULL);

    (void)snprintf(config->object_store, sizeof config->object_store, "s3://bucket");
    struct host_cold *c = host_cold_open(config, fake_disk_io(disk), &stores);
    for (uint64_t now_ms = 0; now_ms <= 1000; now_ms += 1000) {
        struct job *job = host_cold_tick(c, now_ms, 0);
        REQUIRE(job != NULL);
        EXPECT(host_cold_tick(c, now_ms + 5000, 0) == NULL);
        job->work(job);
        job->done(job);
        EXPECT(host_cold_tick(c, now_ms + 999, 0) == NULL);
    }
    host_cold_close(c);
    mem_free(config);
    fake_disk_destroy(disk);
}
