/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/statements/sql_kept.h"

#include "proto/cluster_version.h"
#include "sql/session/session_state.h"
#include "sql/session/sql_figures.h"
#include "sql/test/session_fixture.h"

static enum err_code list_one(void *self, unsigned kind, void *figures, struct err *e)
{
    (void)self;
    static struct kept_cause causes[] = {{KEPT_DELETE, .database = "d", .name = "a"},
                                         {KEPT_DELETE, .database = "d", .name = "b"},
                                         {KEPT_DROP, .database = "d", .name = "a"},
                                         {KEPT_RESTORE_POINT, .name = "p"}};
    struct kept_checkpoint k = {7, 1000000, .size = 9, .causes = {causes, .count = 4}};
    if (kind != SQL_FIGURES_KEPT) {
        return err_set(e, ERR_UNSUPPORTED, "no such figures");
    }
    kept_list_encode(&(struct kept_list){&k, .count = 1}, CLUSTER_VERSION_MAX,
                     ((struct sql_kept_figures *)figures)->list);
    return ERR_OK;
}

TEST(sql_kept, each_kind_and_each_relation_is_shown_once)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    c->session->backend.figures = list_one;
    EXPECT_RUN(c, "SHOW CHECKPOINTS",
               "7|1970-01-01 00:00:01+00|delete, drop, restore point \"p\"|d.a, d.b|9");
    session_fixture_close(&f);
}
