/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sql/sql_node_figures.h"

#include "sql/session/sql_figures.h"
#include "testkit/test.h"

TEST(sql_node_figures, every_kind_has_a_source)
{
    for (unsigned kind = 0; kind < SQL_FIGURES_END; kind++) {
        const struct sql_figures_source *source = sql_node_figures_source(kind);
        EXPECT(source->on_loop != NULL || source->on_lane != NULL);
    }
}
