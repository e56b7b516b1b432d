/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as the series of a recall step for the table d.m of fixture.h, which has one series.
 * A step that is accepted is applied. */
#include "tsdb/catalog/active_series.h"
#include "tsdb/state/db.h"
#include "tsdb/test/fixture_steps.h"
#include "tsdb/transaction/recall_step.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* The checks of the fixture need a running test, so this target has its own. */
static void open_state(struct fixture *f)
{
    *f = (struct fixture){.disk = fake_disk_create(1), .term = 1};
    f->io = fake_disk_io(f->disk);
    bool failed = open_at(f, 0) != ERR_OK || create_database(f, "d") != ERR_OK ||
                  create_table(f, "m") != ERR_OK ||
                  raise_cluster_version(f, CLUSTER_VERSION_3) != ERR_OK ||
                  put(f, "a 1 -", "1 1\n") != ERR_OK;
    CHECK(!failed);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fixture f;
    struct buf body = {0};
    struct buf steps = {0};
    struct recall_step step;
    open_state(&f);
    const struct catalog *catalog = f.db->versions.current->catalog;
    const struct table *t = catalog_table(catalog, 0);
    recall_step_begin(&body, t, f.index);
    buf_put_blob(&body, active_series_at(t->series, 0)->key);
    buf_put(&body, data, size);
    enum err_code code = recall_step_read(&step, catalog, buf_bytes(&body), NULL);
    CHECK(step.batch.row_count <= size);
    recall_step_deinit(&step);
    end_step(&steps, STEP_RECALL, &body);
    enum err_code applied = commit_steps(&f, &steps);
    CHECK((applied == ERR_OK) == (code == ERR_OK));
    tsdb_close(f.db);
    tsdb_results_deinit(&f.results);
    fake_disk_destroy(f.disk);
    return 0;
}
