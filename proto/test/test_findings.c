/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/findings.h"

#include "proto/message.h"
#include "testkit/test.h"

TEST(findings, equal_findings_merge_and_the_lowest_rank_comes_first)
{
    struct findings list = {0};
    findings_add(&list, &(struct finding){"Late", "n2 is late", "", 400, 0}, "n2");
    findings_add(&list, &(struct finding){"Late", "n1 is late", "", 400, 0}, "n1");
    findings_add(&list, &(struct finding){"Late", "n2 is late", "", 400, 0}, "n2");
    findings_add(&list, &(struct finding){"Late", "for another reason", "", 400, 1}, "n2");
    findings_add(&list, &(struct finding){"Lost", "", "", 199, 0}, "n3");
    REQUIRE(list.count == 3);
    EXPECT_STR(list.items[0]->category, "data at risk");
    EXPECT_STR(list.items[1]->summary, "n1 is late");
    EXPECT(list.items[1]->n_nodes == 2);
    findings_deinit(&list);
}

TEST(findings, the_hundreds_of_a_rank_give_its_category)
{
    static const struct {
        uint32_t rank;
        const char *category;
    } cases[] = {
        {0, "data at risk"},  {199, "data at risk"},   {200, "unavailable"},
        {299, "unavailable"}, {300, "protection off"}, {399, "protection off"},
        {400, "other"},       {UINT32_MAX, "other"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct findings list = {0};
        findings_add(&list, &(struct finding){"A", "", "", cases[i].rank, 0}, "n1");
        EXPECT_STR(list.items[0]->category, cases[i].category);
        findings_deinit(&list);
    }
}

TEST(findings, the_list_copies_its_texts)
{
    char text[] = "first";
    struct findings list = {0};
    findings_add(&list, &(struct finding){text, text, text, 100, 0}, text);
    text[0] = 'x';
    EXPECT_STR(list.items[0]->name, "first");
    EXPECT_STR(list.items[0]->summary, "first");
    EXPECT_STR(list.items[0]->cure, "first");
    EXPECT_STR(list.items[0]->nodes[0], "first");
    findings_deinit(&list);
}

enum { TRIO_COUNT = 3 };

/* The status of three healthy nodes. */
struct trio {
    Tidemark__V1__Member selves[TRIO_COUNT];
    Tidemark__V1__NodeStatusResponse nodes[TRIO_COUNT];
    struct findings reported[TRIO_COUNT];
    struct findings merged;
};

static void trio_init(struct trio *t)
{
    static const char *const names[] = {"n1", "n2", "n3"};
    *t = (struct trio){0};
    for (size_t i = 0; i < TRIO_COUNT; i++) {
        tidemark__v1__member__init(&t->selves[i]);
        tidemark__v1__node_status_response__init(&t->nodes[i]);
        t->selves[i].name = message_text(names[i]);
        t->nodes[i].self = &t->selves[i];
        t->nodes[i].role = TIDEMARK__V1__ROLE__ROLE_FOLLOWER;
        t->nodes[i].cluster_id = 7;
        t->nodes[i].examined = true;
    }
}

static void trio_silence(struct trio *t, size_t i)
{
    t->nodes[i].role = TIDEMARK__V1__ROLE__ROLE_UNREACHABLE;
    t->nodes[i].cluster_id = 0;
    t->nodes[i].examined = false;
}

/* Merges as node 'first' does, which lists itself first. Returns the number of findings. */
static size_t trio_merge(struct trio *t, size_t first)
{
    Tidemark__V1__NodeStatusResponse *nodes[TRIO_COUNT];
    for (size_t i = 0; i < TRIO_COUNT; i++) {
        t->nodes[i].findings = t->reported[i].items;
        t->nodes[i].n_findings = t->reported[i].count;
        nodes[i] = &t->nodes[(first + i) % TRIO_COUNT];
    }
    findings_deinit(&t->merged);
    findings_merge(&t->merged, nodes, TRIO_COUNT);
    return t->merged.count;
}

static void trio_deinit(struct trio *t)
{
    for (size_t i = 0; i < TRIO_COUNT; i++) {
        findings_deinit(&t->reported[i]);
    }
    findings_deinit(&t->merged);
}

TEST(findings, healthy_nodes_have_none)
{
    struct trio t;
    trio_init(&t);
    EXPECT(trio_merge(&t, 0) == 0);
    trio_deinit(&t);
}

TEST(findings, a_node_of_an_older_release_does_not_pass_as_healthy)
{
    struct trio t;
    trio_init(&t);
    t.nodes[1].examined = false;
    REQUIRE(trio_merge(&t, 0) == 1);
    EXPECT_STR(t.merged.items[0]->name, "TidemarkNotExamined");
    EXPECT_STR(t.merged.items[0]->category, "unavailable");
    EXPECT_STR(t.merged.items[0]->nodes[0], "n2");
    trio_deinit(&t);
}

TEST(findings, a_node_that_hangs_is_down_although_no_peer_reports_it)
{
    struct trio t;
    trio_init(&t);
    trio_silence(&t, 2);
    REQUIRE(trio_merge(&t, 0) == 1);
    EXPECT_STR(t.merged.items[0]->name, "TidemarkDown");
    EXPECT_STR(t.merged.items[0]->summary, "n3 cannot be reached");
    trio_deinit(&t);
}

TEST(findings, a_node_that_its_peers_report_as_down_is_listed_once_with_their_cure)
{
    struct trio t;
    trio_init(&t);
    const struct finding down = {"TidemarkDown", "", "Start it.", 230, 0};
    trio_silence(&t, 0);
    findings_add(&t.reported[1], &down, "n1");
    findings_add(&t.reported[2], &down, "n1");
    REQUIRE(trio_merge(&t, 0) == 1);
    EXPECT_STR(t.merged.items[0]->cure, "Start it.");
    EXPECT(t.merged.items[0]->n_nodes == 1);
    trio_deinit(&t);
}

TEST(findings, a_silent_read_replica_ranks_after_a_silent_voter)
{
    struct trio t;
    trio_init(&t);
    t.selves[0].read_replica = true;
    trio_silence(&t, 0);
    trio_silence(&t, 1);
    REQUIRE(trio_merge(&t, 0) == 2);
    EXPECT_STR(t.merged.items[0]->nodes[0], "n2");
    EXPECT_STR(t.merged.items[1]->name, "TidemarkReadReplicaDown");
    EXPECT_STR(t.merged.items[1]->category, "protection off");
    trio_deinit(&t);
}

TEST(findings, another_cluster_is_a_risk_but_a_node_without_a_cluster_is_not)
{
    struct trio t;
    trio_init(&t);
    t.nodes[0].cluster_id = 0;
    EXPECT(trio_merge(&t, 0) == 0);
    t.nodes[2].cluster_id = 8;
    REQUIRE(trio_merge(&t, 0) == 1);
    EXPECT_STR(t.merged.items[0]->category, "data at risk");
    EXPECT_STR(t.merged.items[0]->summary, "n3 belongs to another cluster than n2");
    trio_deinit(&t);
}

TEST(findings, only_equal_security_warnings_merge)
{
    struct trio t;
    trio_init(&t);
    t.nodes[0].security_warning = message_text("open port");
    t.nodes[1].security_warning = message_text("no users");
    t.nodes[2].security_warning = message_text("open port");
    REQUIRE(trio_merge(&t, 0) == 2);
    EXPECT(t.merged.items[0]->n_nodes + t.merged.items[1]->n_nodes == 3);
    EXPECT_STR(t.merged.items[0]->category, "other");
    trio_deinit(&t);
}

TEST(findings, a_status_without_a_member_is_skipped)
{
    struct trio t;
    trio_init(&t);
    trio_silence(&t, 0);
    t.nodes[0].self = NULL;
    EXPECT(trio_merge(&t, 0) == 0);
    trio_deinit(&t);
}

TEST(findings, the_list_is_the_same_from_every_node)
{
    struct trio t;
    trio_init(&t);
    findings_add(&t.reported[0], &(struct finding){"B", "b of n1", "", 499, 0}, "n1");
    findings_add(&t.reported[1], &(struct finding){"A", "a of n2", "", 499, 0}, "n2");
    findings_add(&t.reported[2], &(struct finding){"B", "b of n3", "", 499, 0}, "n3");
    for (size_t first = 0; first < TRIO_COUNT; first++) {
        REQUIRE(trio_merge(&t, first) == 2);
        EXPECT_STR(t.merged.items[0]->summary, "a of n2");
        EXPECT_STR(t.merged.items[1]->summary, "b of n1");
        EXPECT_STR(t.merged.items[1]->nodes[1], "n3");
    }
    trio_deinit(&t);
}

TEST(findings, a_fenced_node_reports_only_risks_to_its_data)
{
    struct trio t;
    trio_init(&t);
    t.nodes[0].role = TIDEMARK__V1__ROLE__ROLE_FENCED;
    t.nodes[0].cluster_id++;
    findings_add(&t.reported[0], &(struct finding){"Fenced", "", "", 100, 0}, "n1");
    findings_add(&t.reported[0], &(struct finding){"Down", "", "", 230, 0}, "n2");
    for (size_t first = 0; first < TRIO_COUNT; first++) {
        REQUIRE(trio_merge(&t, first) == 1);
        EXPECT_STR(t.merged.items[0]->name, "Fenced");
    }
    trio_deinit(&t);
}

TEST(findings, the_old_id_of_a_survivor_is_not_down)
{
    struct trio t;
    trio_init(&t);
    trio_silence(&t, 1);
    t.nodes[0].role = TIDEMARK__V1__ROLE__ROLE_FENCED;
    EXPECT(trio_merge(&t, 0) == 1);
    t.nodes[2].self->name = t.nodes[1].self->name;
    EXPECT(trio_merge(&t, 0) == 0);
    trio_deinit(&t);
}

TEST(findings, two_clusters_are_other_ids_or_copies_of_one_directory)
{
    static const struct {
        uint64_t cluster_id, id;
        const char *address;
        Tidemark__V1__Role role;
        bool are_two;
    } cases[] = {
        {7, 1, "a:1", TIDEMARK__V1__ROLE__ROLE_STANDALONE, false}, /* the same node */
        {7, 2, "b:1", TIDEMARK__V1__ROLE__ROLE_FOLLOWER, false},
        {0, 2, "b:1", TIDEMARK__V1__ROLE__ROLE_FORMING, false},
        {8, 2, "b:1", TIDEMARK__V1__ROLE__ROLE_FENCED, false},
        {7, 1, "", TIDEMARK__V1__ROLE__ROLE_UNREACHABLE, false},
        {8, 2, "b:1", TIDEMARK__V1__ROLE__ROLE_FOLLOWER, true},
        {7, 1, "b:1", TIDEMARK__V1__ROLE__ROLE_STANDALONE, true},
    };
    Tidemark__V1__Member selves[2];
    Tidemark__V1__NodeStatusResponse nodes[2];
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        test_context("case %zu", i);
        for (size_t k = 0; k < 2; k++) {
            tidemark__v1__member__init(&selves[k]);
            tidemark__v1__node_status_response__init(&nodes[k]);
            selves[k].id = cases[k * i].id;
            selves[k].client_address = (char *)(uintptr_t)cases[k * i].address;
            nodes[k].self = &selves[k];
            nodes[k].cluster_id = cases[k * i].cluster_id;
            nodes[k].role = cases[k * i].role;
        }
        EXPECT(findings_are_two_clusters(&nodes[0], &nodes[1]) == cases[i].are_two);
        EXPECT(findings_are_two_clusters(&nodes[1], &nodes[0]) == cases[i].are_two);
    }
}
