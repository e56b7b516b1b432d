/* SPDX-License-Identifier: Apache-2.0 */
/* Any text as a continuous query: it gives whole statements, or a reason and nothing else. */
#include "base/check.h"
#include "base/mem.h"
#include "cli/influx/copy_view.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char database[] = "d";
    char name[] = "p";
    struct copy_table table = {.name = mem_strdup("m")};
    copy_table_add_tag(&table, "h");
    (void)copy_table_add_field(&table, "v", "float");
    copy_table_choose_columns(&table);
    struct copy_policy policy = {
        .database = database, .name = name, .target = database, .tables = &table, .table_count = 1};
    struct copy_plan plan = {.policies = &policy, .policy_count = 1};
    struct buf query = {0};
    struct buf out = {0};
    const char *target = NULL;
    struct err e;
    buf_put_bytes(&query, bytes_of(data, size));
    buf_put_u8(&query, 0);
    if (copy_view_put(&plan, (const char *)query.data, &out, &target, &e) == ERR_OK) {
        CHECK(target == database);
        CHECK(memcmp(out.data + out.size - 2, ";\n", 2) == 0);
    } else {
        CHECK(out.size == 0);
    }
    buf_deinit(&query);
    buf_deinit(&out);
    copy_table_deinit(&table);
    return 0;
}
