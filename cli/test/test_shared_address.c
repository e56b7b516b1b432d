/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/client/shared_address.h"

#include <stdio.h>

#include "testkit/test.h"

enum { COUNT = 3, TEXT_SIZE = 8 };

struct fixture {
    char names[COUNT][TEXT_SIZE], addresses[COUNT][TEXT_SIZE];
    Tidemark__V1__Member members[COUNT];
    Tidemark__V1__NodeStatusResponse statuses[COUNT];
    Tidemark__V1__NodeStatusResponse *nodes[COUNT];
};

/* Each letter of 'hosts' is the host of one node. n2 leads. */
static void fixture_init(struct fixture *f, const char *hosts)
{
    for (size_t i = 0; i < COUNT; i++) {
        (void)snprintf(f->names[i], TEXT_SIZE, "n%zu", i + 1);
        (void)snprintf(f->addresses[i], TEXT_SIZE, "%c:7070", hosts[i]);
        tidemark__v1__member__init(&f->members[i]);
        f->members[i].id = i + 1;
        f->members[i].name = f->names[i];
        f->members[i].client_address = f->addresses[i];
        tidemark__v1__node_status_response__init(&f->statuses[i]);
        f->statuses[i].self = &f->members[i];
        f->statuses[i].leader_id = 2;
        f->statuses[i].leader_name = f->names[1];
        f->nodes[i] = &f->statuses[i];
    }
}

TEST(shared_address, nodes_with_one_address_are_named_once)
{
    struct fixture f;
    struct buf text = {0};
    fixture_init(&f, "aba");
    REQUIRE(shared_address_describe(f.nodes, COUNT, 0, &text));
    buf_put_u8(&text, 0);
    EXPECT_CONTAINS((const char *)text.data, "n1, n3 advertise the same client address a:7070");
    EXPECT(!shared_address_describe(f.nodes, COUNT, 1, &text));
    EXPECT(!shared_address_describe(f.nodes, COUNT, 2, &text));
    buf_deinit(&text);
}

TEST(shared_address, a_replacement_may_take_the_address_of_an_unreachable_node)
{
    struct fixture f;
    struct buf text = {0};
    fixture_init(&f, "aba");
    f.statuses[0].role = TIDEMARK__V1__ROLE__ROLE_UNREACHABLE;
    for (size_t i = 0; i < COUNT; i++) {
        EXPECT(!shared_address_describe(f.nodes, COUNT, i, &text));
    }
    buf_deinit(&text);
}

TEST(shared_address, only_a_follower_at_the_leaders_address_is_explained)
{
    struct fixture f;
    struct err e = {.text = "not the leader"};
    fixture_init(&f, "aac");
    shared_address_explain(f.nodes[1], "a:7070", "a:7070", &e);
    shared_address_explain(f.nodes[2], "c:7070", "a:7070", &e);
    shared_address_explain(f.nodes[0], "a:7070", "", &e);
    EXPECT_STR(e.text, "not the leader");
    shared_address_explain(f.nodes[0], "a:7070", "a:7070", &e);
    EXPECT_CONTAINS(e.text, "not the leader: reached n1 at n2's address a:7070; give each");
}
