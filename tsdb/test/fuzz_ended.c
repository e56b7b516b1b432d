/* SPDX-License-Identifier: Apache-2.0 */
/* The input is taken as a head, twins, a page, changes of tags, a step's ids, a checkpoint's list and a manifest's section. */
#include "base/check.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "testkit/fake_disk.h"
#include "tsdb/ended/ended_retag.h"
#include "tsdb/ended/id_selection.h"
#include "tsdb/series/ended_section.h"
#include "tsdb/state/db.h"
#include "tsdb/test/plain_commands.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes input = bytes_of(data, size);
    struct ended_head *head = ended_head_open(1, input);
    if (head != NULL && head->filter.count > 0) {
        struct ended_summary *summary = ended_summary_open(&head->filter, 1);
        CHECK(!ended_head_may_have(head, 0) || ended_summary_may_have(summary, 0));
        ended_summary_unref(summary);
    }
    ended_head_unref(head);
    struct twin_index twins;
    if (twin_index_init(&twins, input) && twins.count > 0) {
        bool found = twin_index_find(&twins, twins.source_last, &(struct twin_entry){0});
        CHECK(found);
    }
    twin_index_deinit(&twins);
    struct cursor page = cursor_of(input);
    for (struct ended_record r = {0}; ended_record_next(&page, &r);) {
        series_unref(series_new(r.id, r.index_created, r.key, r.tags));
    }
    struct buf b = {0};
    tags_put(&b, 1, bytes_str("a"));
    (void)ended_retag_apply(input, 2, &b);
    buf_reset(&b);
    struct fake_disk *disk = fake_disk_create(1);
    struct tsdb *db = NULL;
    enum err_code code =
        tsdb_open(&(struct tsdb_options){.io = fake_disk_io(disk), .dir = "tsdb"}, &db, NULL);
    CHECK(code == ERR_OK);
    cluster_version_put(&b, CLUSTER_VERSION_5);
    apply(db, COMMAND_CLUSTER_VERSION, &b);
    create_table(db);
    for (uint8_t i = 0; i < 3; i++) {
        const uint8_t key[] = {0, 1, i};
        struct bytes k = bytes_of(key, sizeof key);
        (void)series_set_add(catalog_table(db->versions.current->catalog, 0)->series,
                             db->series_id_next++, 1, k, k);
    }
    const struct table *t = catalog_table(db->versions.current->catalog, 0);
    struct id_selection ids;
    if (id_selection_init(&ids, t, input, NULL) == ERR_OK) {
        (void)!id_selection_verify(&ids, db->versions.current, t, NULL);
        id_selection_deinit(&ids);
    }
    wire_put_bytes(&b, PB_CHECKPOINT_RETIRED_SERIES, input);
    apply(db, COMMAND_CHECKPOINT, &b);
    CHECK(series_set_total(catalog_table(db->versions.current->catalog, 0)->series) == 3);
    (void)!ended_section_load(db, input, NULL, NULL);
    tsdb_close(db);
    fake_disk_destroy(disk);
    return 0;
}
