/* SPDX-License-Identifier: Apache-2.0 */
/* The plan that 'tidemark recover' prints. */
#include "cli/recover/survivors.h"

#include "proto/message.h"
#include "testkit/test.h"

TEST(survivors, the_plan_names_the_losses_and_what_a_survivor_lacks)
{
    char text[2048] = "";
    char *slots[] = {message_text("feed")};
    Tidemark__V1__RecoverResponse r = {.name = message_text("b1"),
                                       .cluster_version = 6,
                                       .last_index = 54,
                                       .last_commit_ms = 61999,
                                       .archive_on = true,
                                       .slots = slots,
                                       .n_slots = 1};
    const struct survivors s = {.survey = {1, {&r}},
                                .facts = {{.free_size = 1, .local_size = 2, .cold_part_count = 1}}};
    struct cli cli = {.err = fmemopen(text, sizeof text, "w")};
    EXPECT_UINT(survivors_print_plan(&cli, &s, 0, &(struct recovery_wish){.lost = "a1"}), 3);
    EXPECT(fclose(cli.err) == 0);
    EXPECT_CONTAINS(text, "after 1970-01-01 00:01:01 UTC (entry 54)");
    EXPECT_CONTAINS(text, "The slot feed");
    EXPECT_CONTAINS(text, "b1 has too little disk space");
    EXPECT_CONTAINS(text, "b1 has no --archive-dir");
    EXPECT_CONTAINS(text, "b1 has no --object-store");
}
