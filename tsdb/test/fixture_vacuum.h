/* SPDX-License-Identifier: Apache-2.0 */
/* Vacuums the table d.m of fixture.h. */
#ifndef TIDEMARK_TSDB_TEST_FIXTURE_VACUUM_H
#define TIDEMARK_TSDB_TEST_FIXTURE_VACUUM_H

#include "tsdb/state/db.h"
#include "tsdb/test/fixture_steps.h"
#include "tsdb/vacuum/vacuum.h"

UNUSED_OK static uint64_t id_of_m(const struct fixture *f)
{
    return catalog_table(f->db->versions.current->catalog, 0)->id;
}

UNUSED_OK static uint64_t stored_rows(const struct fixture *f)
{
    return vacuum_stored_amount(f->db->versions.current->parts, id_of_m(f)).row_count;
}

UNUSED_OK static void start_vacuum(struct fixture *f, bool full)
{
    struct buf body = {0};
    vacuum_put_order(&body, &(struct vacuum_order){.vacuums = true, .full = full, .time_ms = 1});
    vacuum_put_table(&body, id_of_m(f), 0);
    EXPECT_OK(apply_body(f, COMMAND_VACUUM, buf_bytes(&body)));
    buf_deinit(&body);
}

/* Returns the number of parts that it wrote. */
UNUSED_OK static unsigned run_vacuum(struct fixture *f, bool full)
{
    unsigned written = 0;
    start_vacuum(f, full);
    for (int i = 0; i < 100 && tsdb_vacuum_is_running(f->db); i++) {
        struct tsdb_checkpoint made = {0};
        EXPECT_OK(checkpoint(f, &made));
        written += made.parts_written;
    }
    EXPECT(!tsdb_vacuum_is_running(f->db));
    return written;
}

#endif
