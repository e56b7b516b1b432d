/* SPDX-License-Identifier: Apache-2.0 */
/* The check that no node shows a part of a transaction (safety-rules.md W2). */
#include "sim/test/child_run.h"

enum { SECONDS = 4, STEP_MS = 10 };

/* A calm cluster; returns the counts. */
static struct world_counts run_ledger(const struct world_options *options)
{
    struct world *w = world_create(options);
    for (unsigned ms = 0; ms < SECONDS * 1000; ms += STEP_MS) {
        world_run_for(w, STEP_MS * WORLD_MS);
        ledger_run(w);
    }
    world_run(w);
    struct world_counts counts = w->counts;
    world_destroy(w);
    return counts;
}

static void play(const struct world_options *options)
{
    (void)run_ledger(options);
}

TEST(ledger, w2_a_transaction_over_two_tables_is_never_seen_in_part)
{
    struct world_options options = {
        .versions = WORLD_NEWEST, .seed = 1, .calm = true, .transactions = true};
    struct world_counts counts = run_ledger(&options);
    EXPECT(counts.transactions > 0);
    EXPECT(counts.transaction_reads > 0);

    char text[TEXT_SIZE];
    options.weaken = WORLD_WEAKEN_TRANSACTIONS;
    EXPECT(dies(play, &options, text));
    EXPECT_CONTAINS(text, "shows a part of a transaction");
}
