/* SPDX-License-Identifier: Apache-2.0 */
/* Scenes with ended series: corrupt files, a snapshot, and the checks of disabled rules. */
#include "node/member/member_weaken.h"
#include "sim/retirer.h"
#include "sim/test/child_run.h"
#include "sim/test/scene_case.h"
#include "testkit/fake_disk_damage.h"
#include "tsdb/catalog/ended_set.h"
#include "tsdb/state/db.h"

#include <string.h>

static void work(struct world *w, unsigned steps)
{
    for (unsigned i = 0; i < steps; i++) {
        world_run_for(w, 10 * WORLD_MS);
        retirer_run(w);
    }
}

static struct world *open_ended(unsigned weaken)
{
    struct world *w = open_scene(&(struct world_options){
        .seed = 1, .versions = WORLD_NEWEST, .ended = true, .weaken_state = weaken});
    stop_clients(w);
    work(w, 800);
    CHECK(w->counts.ended_records > 0);
    return w;
}

/* Corrupts every block of the node's ended files. */
static void corrupt_ended_files(struct node *n)
{
    const struct part_set *parts = member_tsdb(n->member)->versions.current->parts;
    REQUIRE(parts->counts[PART_GROUP_ENDED] > 0);
    for (size_t i = 0; i < parts->counts[PART_GROUP_ENDED]; i++) {
        const struct part *p = parts->items[PART_GROUP_ENDED][i];
        char name[PART_NAME_SIZE];
        char path[IO_PATH_MAX];
        part_name(part_info(p)->hash, name);
        REQUIRE_OK(io_join(path, "/data/tsdb", name, NULL));
        for (uint64_t at = PART_HEADER_SIZE; at < part_info(p)->size - PART_FOOTER_SIZE; at += 16) {
            fake_disk_flip_bit(n->disk, path, at, 1);
        }
    }
}

TEST(retirer, an_entry_waits_for_the_repair_of_an_ended_file_on_a_follower_and_on_the_leader)
{
    struct world *w = open_ended(0);
    struct node *others[2];
    struct node *victims[] = {wait_for_leader(w, others), NULL};
    victims[1] = others[0];
    for (size_t i = 0; i < 2; i++) {
        struct node *n = victims[i];
        uint64_t incarnation = n->incarnation;
        bool has_waited = false;
        for (unsigned round = 0; round < 20 && !has_waited; round++) {
            wait_for_rest(w);
            corrupt_ended_files(n);
            n->hurt = true; /* keeps the checks from finding the damage first */
            for (unsigned step = 0; step < 100; step++) {
                work(w, 1);
                has_waited |=
                    strstr(member_status(n->member).message, "file of ended series") != NULL;
            }
            n->hurt = false;
        }
        EXPECT(has_waited);
        wait_for_rest(w);
        EXPECT(member_status(n->member).damage.parts_refilled > 0);
        EXPECT_UINT(n->incarnation, incarnation);
    }
    world_run(w);
    world_destroy(w);
}

TEST(retirer, a_node_gets_the_ended_files_after_a_start_with_corrupt_ones_and_after_a_wipe)
{
    struct world *w = open_ended(0);
    struct node *others[2];
    (void)wait_for_leader(w, others);
    wait_for_rest(w);
    corrupt_ended_files(others[0]);
    restart_node(others[0]);
    wait_for_rest(w);
    node_crash(others[1], false);
    node_wipe(others[1]);
    node_start(others[1]);
    work(w, 300);
    world_run(w);
    EXPECT(member_tsdb(others[1]->member)->has_ended);
    world_destroy(w);
}

static void play(const struct world_options *options)
{
    struct world *w = open_ended(options->weaken_state);
    work(w, 1500);
    world_run(w);
    world_destroy(w);
}

TEST(retirer, the_checks_notice_disabled_rules)
{
    static const struct {
        unsigned rule;
        const char *text;
    } cases[] = {
        {ENDED_WEAKEN_WAKING, "two series"},
        {ENDED_WEAKEN_WRITTEN, "outside its times"},
        {ENDED_WEAKEN_MERGES, "is lost"},
        {ENDED_WEAKEN_DELETES, "the ledger of ended"},
    };
    char text[TEXT_SIZE];
    EXPECT(!dies(play, &(struct world_options){0}, text));
    for (size_t i = 0; MEMBER_CAN_WEAKEN != 0 && i < sizeof cases / sizeof cases[0]; i++) {
        bool died = dies(play, &(struct world_options){.weaken_state = cases[i].rule}, text);
        test_context("case %zu: %.200s", i, text);
        EXPECT(died && strstr(text, cases[i].text) != NULL);
    }
}
