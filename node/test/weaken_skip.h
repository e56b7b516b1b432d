/* SPDX-License-Identifier: Apache-2.0 */
/* For tests that disable a safety rule, which a release build cannot do. */
#ifndef TIDEMARK_NODE_TEST_WEAKEN_SKIP_H
#define TIDEMARK_NODE_TEST_WEAKEN_SKIP_H

#include <stdio.h>

#include "node/member/member_weaken.h"
#include "testkit/test.h"

/* True in a release build: the test must return. Prints the reason, and asserts
 * that the switches really have no effect. */
static inline bool weaken_skip(void)
{
    if (MEMBER_CAN_WEAKEN != 0) {
        return false;
    }
    EXPECT(!is_weakened(~0U, WEAKEN_VOTES));
    (void)printf("(skipped from here: a release build has no test switches) ");
    return true;
}

#endif
