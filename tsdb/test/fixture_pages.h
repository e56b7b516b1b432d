/* SPDX-License-Identifier: Apache-2.0 */
/* A fixture with enough tables for a manifest with pages. */
#ifndef TIDEMARK_TSDB_TEST_FIXTURE_PAGES_H
#define TIDEMARK_TSDB_TEST_FIXTURE_PAGES_H

#include "testkit/fake_disk_damage.h"
#include "tsdb/test/fixture_series.h"

/* Creates the tables d.t<first> to d.t<end - 1>, with a row for each of four series. */
UNUSED_OK static void add_tables(struct fixture *f, unsigned first, unsigned end)
{
    for (unsigned i = first; i < end; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "t%u", i);
        EXPECT_OK(create_table(f, name));
        EXPECT_OK(put_hosts_in(f, name, 0, 4, 1));
    }
}

UNUSED_OK static size_t count_page_files(const struct fixture *f)
{
    return f->db->versions.current->parts->counts[PART_GROUP_PAGE];
}

UNUSED_OK static struct part *page_file_at(const struct fixture *f, size_t i)
{
    REQUIRE(i < count_page_files(f));
    return f->db->versions.current->parts->items[PART_GROUP_PAGE][i];
}

UNUSED_OK static void write_small_pages(struct fixture *f)
{
    EXPECT_OK(raise_cluster_version(f, CLUSTER_VERSION_5));
    EXPECT_OK(set_setting(f, "ts.manifest.page_size", "512"));
    add_tables(f, 0, 12);
    EXPECT_OK(checkpoint(f, NULL));
    EXPECT(count_page_files(f) >= 8);
}

UNUSED_OK static struct fixture open_with_pages(void)
{
    struct fixture f = fixture_open(false);
    write_small_pages(&f);
    return f;
}

#endif
