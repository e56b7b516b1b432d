/* SPDX-License-Identifier: Apache-2.0 */
#include "node/access/access_gate.h"
#include "testkit/test.h"

static bool is_open(struct access_gate *g, struct access_gate_facts f, bool stale)
{
    struct err e;
    enum err_code code = access_gate_judge(g, &f, stale, &e);
    EXPECT(code == ERR_OK || code == ERR_UNAVAILABLE);
    return code == ERR_OK;
}

TEST(access_gate, a_new_node_serves_once_it_has_caught_up)
{
    struct access_gate g = {0};
    EXPECT(!is_open(&g, (struct access_gate_facts){0}, false));
    EXPECT(is_open(&g, (struct access_gate_facts){.caught_up = true}, false));
    EXPECT(is_open(&g, (struct access_gate_facts){.age_ms = UINT64_MAX}, true));
}

TEST(access_gate, a_restarted_node_serves_at_once_only_without_users)
{
    struct access_gate_facts f = {.joined_before = true, .age_ms = UINT64_MAX};
    EXPECT(is_open(&(struct access_gate){0}, f, true));
    EXPECT(!is_open(&(struct access_gate){.users_reported = true}, f, false));
    f.has_users = true;
    EXPECT(!is_open(&(struct access_gate){0}, f, false));
}

TEST(access_gate, a_report_of_users_ends_when_the_node_knows_better)
{
    struct access_gate g = {.users_reported = true};
    EXPECT(is_open(&g, (struct access_gate_facts){.caught_up = true}, false));
    EXPECT(!access_gate_expects_users(&g));
}

TEST(access_gate, a_state_that_has_lost_its_users_serves_nobody)
{
    struct access_gate g = {0};
    EXPECT(is_open(&g, (struct access_gate_facts){.caught_up = true, .has_users = true}, false));
    EXPECT(!is_open(&g, (struct access_gate_facts){.caught_up = true}, false));
}

TEST(access_gate, the_first_admin_comes_before_any_client)
{
    struct access_gate g = {.awaits_admin = true};
    struct access_gate_facts f = {.joined_before = true};
    EXPECT(!is_open(&g, f, false));
    f.caught_up = true;
    EXPECT(!is_open(&g, f, false));
    f.has_users = true;
    EXPECT(is_open(&g, f, false));
}

TEST(access_gate, an_old_state_with_users_refuses_only_stale_reads)
{
    struct access_gate g = {0};
    struct access_gate_facts f = {
        .caught_up = true, .has_users = true, .age_ms = ACCESS_STALE_MS_MAX};
    EXPECT(is_open(&g, f, true));
    f.age_ms++;
    EXPECT(!is_open(&g, f, true));
    EXPECT(is_open(&g, f, false));
}
