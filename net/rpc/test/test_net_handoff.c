/* SPDX-License-Identifier: Apache-2.0 */
#include "rpc/net_handoff.h"

#include "rpc/test/loop.h"

static void note(void *is_woken)
{
    *(bool *)is_woken = true;
}

TEST(net_handoff, the_producer_is_held_back_until_the_loop_takes_its_pieces)
{
    struct loop loop;
    bool is_woken = false;
    loop_open(&loop);
    struct net_handoff *h = net_handoff_open(&loop.uv, note, &is_woken);
    net_handoff_write(h, bytes_str("a"));
    net_handoff_write(h, bytes_str("b"));
    WAIT_FOR(&loop, is_woken);
    EXPECT_INT(net_handoff_wait(h, 0), NET_HANDOFF_BUSY);
    struct bytes taken = net_handoff_take(h);
    EXPECT_INT(net_handoff_wait(h, 0), NET_HANDOFF_READY);
    net_handoff_write(h, bytes_str("c"));
    EXPECT(bytes_equal(taken, bytes_str("ab")));
    net_handoff_lose(h);
    EXPECT_INT(net_handoff_wait(h, 0), NET_HANDOFF_LOST);
    net_handoff_close(h);
    loop_close(&loop);
}
