/* SPDX-License-Identifier: Apache-2.0 */
/* Links between nodes with TLS, and with it the TLS of net_conn. */
#include "rpc/test/peer_fixture.h"
#include "rpc/test/tls_fixture.h"

struct world {
    struct certs certs;
    struct fixture *f;
    struct node *a, *b;
};

enum mode { PLAIN, OPTIONAL, REQUIRED };

static void world_open(struct world *w, enum mode of_a, enum mode of_b)
{
    certs_open(&w->certs);
    w->f = fixture_open(0);
    w->a = &w->f->nodes[0];
    w->b = &w->f->nodes[1];
    for (size_t i = 0; i < 2; i++) {
        enum mode mode = i == 0 ? of_a : of_b;
        w->f->nodes[i].options.tls = mode == PLAIN ? NULL : certs_node(&w->certs, mode == REQUIRED);
        node_open(w->f, i, "127.0.0.1:0");
    }
}

static void world_close(struct world *w)
{
    tls_context_close(w->a->options.tls);
    tls_context_close(w->b->options.tls);
    fixture_close(w->f);
    certs_close(&w->certs);
}

TEST(peer_net_tls, neighbouring_modes_link_in_both_directions)
{
    static const enum mode cases[][2] = {{PLAIN, OPTIONAL},    {OPTIONAL, PLAIN},
                                         {OPTIONAL, OPTIONAL}, {OPTIONAL, REQUIRED},
                                         {REQUIRED, OPTIONAL}, {REQUIRED, REQUIRED}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        test_context("case %zu", i);
        struct world w;
        world_open(&w, cases[i][0], cases[i][1]);
        dial(w.a, w.b);
        WAIT_FOR(&w.f->loop, linked(w.a, w.b));
        EXPECT(send_text(w.b, w.a->id, "hello"));
        WAIT_FOR(&w.f->loop, w.a->messages == 1);
        world_close(&w);
    }
}

static void send_copies(struct world *w, struct bytes message, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        EXPECT(peer_net_send(w->a->net, w->b->id, &message, 1));
    }
}

TEST(peer_net_tls, more_than_the_socket_takes_arrives_whole)
{
    enum { SIZE = 1000 * 1000, COUNT = 12 };
    struct world w;
    world_open(&w, REQUIRED, REQUIRED);
    dial(w.a, w.b);
    WAIT_FOR(&w.f->loop, linked(w.a, w.b));
    uint8_t *data = mem_alloc(SIZE);
    for (size_t i = 0; i < SIZE; i++) {
        data[i] = (uint8_t)(i % 251);
    }
    /* The second half is queued while the first is still being encrypted. */
    send_copies(&w, bytes_of(data, SIZE), COUNT / 2);
    WAIT_FOR(&w.f->loop, w.b->messages > 0);
    send_copies(&w, bytes_of(data, SIZE), COUNT / 2);
    WAIT_FOR(&w.f->loop, w.b->messages == COUNT);
    EXPECT(bytes_equal(buf_bytes(&w.b->last), bytes_of(data, SIZE)));
    mem_free(data);
    EXPECT_UINT(w.b->downs, 0);
    node_close(w.b);
    WAIT_FOR(&w.f->loop, w.a->deads == 1);
    world_close(&w);
}

TEST(peer_net_tls, plain_node_is_told_why_and_nothing_else)
{
    struct world w;
    world_open(&w, PLAIN, REQUIRED);
    dial(w.b, w.a);
    dial(w.a, w.b);
    WAIT_FOR(&w.f->loop, w.a->refusals >= 3);
    EXPECT_CONTAINS(w.a->refusal.reason, "requires TLS");
    EXPECT_UINT(w.a->refused_by, 0);
    EXPECT_UINT(w.a->hellos + w.b->hellos, 0);
    world_close(&w);
}

/* The optional mode alternates between its bad certificate and no TLS. */
TEST(peer_net_tls, node_with_a_client_certificate_gets_no_hello)
{
    struct world w;
    world_open(&w, OPTIONAL, REQUIRED);
    certs_issue(&w.certs, "127.0.0.1", 1, FLAW_CLIENT_NAME);
    certs_force(&w.certs, w.a->options.tls);
    dial(w.b, w.a);
    dial(w.a, w.b);
    WAIT_FOR(&w.f->loop, w.a->refusals >= 2);
    EXPECT_UINT(w.a->hellos + w.b->hellos, 0);
    world_close(&w);
}
