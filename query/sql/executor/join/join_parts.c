/* SPDX-License-Identifier: Apache-2.0 */
/* Partitions both inputs of a hash join on disk, so that rows with equal keys get the same
 * partition number. */
#include "sql/executor/join/range_zones.h"

struct sql_join_level {
    struct sql_partitions sides[2];
    uint64_t smaller_count; /* the rows of the smaller input */
    size_t next;            /* next partition to join */
};

static void drop_level(struct sql_join_parts *p)
{
    struct sql_join_level *level = &p->levels[--p->depth];
    sql_partitions_deinit(&level->sides[0]);
    sql_partitions_deinit(&level->sides[1]);
}

void sql_join_parts_deinit(struct sql_join_parts *p)
{
    while (p->depth > 0) {
        drop_level(p);
    }
}

void sql_join_divide(struct sql_join_parts *p, struct sql_join_input inputs[2])
{
    struct sql_operator *join = inputs[0].join;
    if (p->levels == NULL) {
        p->levels = sql_take(&join->arena, SQL_SPILL_DEPTH_MAX * sizeof *p->levels);
    }
    CHECK(p->depth < SQL_SPILL_DEPTH_MAX);
    struct sql_join_level *level = &p->levels[p->depth++];
    *level = (struct sql_join_level){.smaller_count = UINT64_MAX};
    uint64_t counts[2];
    /* Spill the stored rows of both inputs first, to free memory before the operators below produce
     * more. */
    for (size_t side = 0; side < 2; side++) {
        struct sql_join_input *in = &inputs[side];
        sql_partitions_init(&level->sides[side], join, sql_types_of(&join->scratch, in->values),
                            in->values.count, in->key_count, p->depth - 1);
        sql_partitions_write_rows(&level->sides[side], &in->rows);
        counts[side] = in->rows.count;
        sql_join_forget(in);
    }
    for (size_t side = 0; side < 2; side++) {
        struct sql_join_input *in = &inputs[side];
        while (sql_continue(join->run->context) && sql_join_advance(in)) {
            sql_partitions_write(&level->sides[side], in->batch, NULL, in->count);
            counts[side] += in->count;
        }
        sql_partitions_finish(&level->sides[side]);
    }
    level->smaller_count = counts[0] < counts[1] ? counts[0] : counts[1];
}

static void read_from(struct sql_join_input *in, struct sql_spill *spill)
{
    sql_spill_close(in->spill);
    sql_zones_close(in->zones);
    in->zones = NULL;
    in->spill = spill;
    in->ended = spill == NULL;
    in->count = 0;
}

bool sql_join_next_part(struct sql_join_parts *p, struct sql_join_input inputs[2])
{
    while (p->depth > 0) {
        struct sql_join_level *level = &p->levels[p->depth - 1];
        if (level->next == SQL_SPILL_PARTITIONS) {
            drop_level(p);
            continue;
        }
        read_from(&inputs[0], sql_partitions_take(&level->sides[0], level->next));
        read_from(&inputs[1], sql_partitions_take(&level->sides[1], level->next++));
        for (size_t side = 0; side < 2; side++) {
            if (!inputs[side].ended && (!inputs[1 - side].ended || inputs[side].keeps_unmatched)) {
                return true;
            }
        }
    }
    read_from(&inputs[0], NULL);
    read_from(&inputs[1], NULL);
    return false;
}

/* A partition that got more than half of its level's rows has few distinct keys, so partitioning it
 * again would not help. */
bool sql_join_may_divide(const struct sql_join_parts *p, uint64_t count)
{
    return p->depth < SQL_SPILL_DEPTH_MAX && count <= p->levels[p->depth - 1].smaller_count / 2;
}
