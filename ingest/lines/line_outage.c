/* SPDX-License-Identifier: Apache-2.0 */
/* Orders and filters the writes of a line protocol request, so that it can be retried safely during
 * an outage of the object store. */
#include "ingest/lines/line_outage.h"

#include "base/mem.h"
#include "tsdb/tier/tier_state.h"
#include "tsdb/transaction/cold_overlap.h"

static struct bytes table_of(const struct line_command *write)
{
    return command_object(&(struct command){COMMAND_WRITE, .body = buf_bytes(&write->body)}).table;
}

static bool is_listed(const struct bytes *names, size_t count, struct bytes name)
{
    for (size_t i = 0; i < count; i++) {
        if (bytes_equal(names[i], name)) {
            return true;
        }
    }
    return false;
}

void line_outage_order(struct line_batch *b, const struct version *v)
{
    size_t count = 0;
    const struct line_command *writes = line_batch_writes(b, &count);
    const struct tier_state *tier = tier_state_of(v);
    if (count < 2 || tier_state_part_count(tier) + tier->upload_count == 0) {
        return;
    }
    struct bytes *tables = mem_array(count, sizeof *tables);
    size_t table_count = 0;
    for (size_t i = 0; i < count; i++) {
        if (cold_overlap_is_likely(v, buf_bytes(&writes[i].body))) {
            tables[table_count++] = table_of(&writes[i]);
        }
    }
    for (size_t i = 0, moved_count = 0; i < count && table_count > 0; i++) {
        if (is_listed(tables, table_count, table_of(&writes[i]))) {
            line_batch_move_write(b, i, moved_count++);
        }
    }
    mem_free(tables);
}

bool line_outage_is_repeatable(const struct catalog *catalog, const struct line_options *options,
                               struct bytes text)
{
    struct line_batch *b = line_batch_open();
    struct line_options o = *options;
    o.before = (struct line_counts){0};
    o.end = 0;
    o.refused = NULL;
    bool is_repeatable = true;
    while (is_repeatable && o.before.size < text.size) {
        struct err e;
        is_repeatable = line_batch_read(b, catalog, &o, text, &e) == ERR_OK &&
                        !line_batch_counts(b)->uses_clock && line_batch_counts(b)->refused == 0;
        o.before = *line_batch_counts(b);
    }
    line_batch_close(b);
    return is_repeatable;
}

struct extents line_outage_times(const struct version *v)
{
    const struct tier_state *tier = tier_state_of(v);
    struct extents times = {0};
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        extents_add_all(&times, &tier->cold_times[i]);
        extents_add_all(&times, &tier->upload_times[i]);
    }
    return times;
}
