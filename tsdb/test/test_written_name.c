/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/written_name.h"

#include "proto/cluster_version.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"
#include "testkit/test.h"
#include "tsdb/catalog/table_edit.h"

static size_t recorded_size(uint32_t cluster_version, uint64_t size, const char *name_later)
{
    struct table *t = table_edit_new(TABLE_ORDINARY, "d", "t");
    (void)table_edit_add_tag(t, "s_tag_tag", VALUE_STRING);
    struct stored_index index = table_tag_index(t, t->tag_count - 1);
    struct buf definition = {0};
    wire_put_uint(&definition, PB_TAG_DEFINITION_WRITTEN_SIZE, size);
    written_name_record(t, true, buf_bytes(&definition), cluster_version);
    table_edit_rename_field(t, index, name_later);
    size_t result = written_name_of(table_field(t, index)).size;
    buf_deinit(&definition);
    table_unref(t);
    return result;
}

TEST(written_name, only_a_stem_is_recorded_and_only_from_version_6)
{
    for (size_t size = 0; size < 12; size++) {
        EXPECT_UINT(recorded_size(CLUSTER_VERSION_6, size, "s_tag_tag"), size % 4 == 1 ? size : 0);
        EXPECT_UINT(recorded_size(CLUSTER_VERSION_5, size, "s_tag_tag"), 0);
    }
}

TEST(written_name, a_record_does_not_count_under_an_unrelated_name)
{
    EXPECT_UINT(recorded_size(CLUSTER_VERSION_6, 1, "site"), 0);
    EXPECT_UINT(recorded_size(CLUSTER_VERSION_6, 1, "k_tag"), 0);
}
