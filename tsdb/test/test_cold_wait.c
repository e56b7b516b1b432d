/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/cold/cold_wait.h"

#include <pthread.h>

#include "testkit/test.h"

static bool read_flag(void *flag)
{
    return *(bool *)flag;
}

static void *look(void *is_limited)
{
    *(bool *)is_limited = cold_wait_is_forbidden() || cold_wait_is_cancelled();
    return NULL;
}

TEST(cold_wait, a_setting_binds_only_its_thread_until_it_is_taken_back)
{
    bool flag = true;
    bool is_limited = true;
    pthread_t other;
    const struct cold_wait before = cold_wait_set((struct cold_wait){true, read_flag, &flag});
    EXPECT(cold_wait_is_forbidden() && cold_wait_is_cancelled());
    REQUIRE(pthread_create(&other, NULL, look, &is_limited) == 0);
    REQUIRE(pthread_join(other, NULL) == 0);
    EXPECT(!is_limited);
    (void)cold_wait_set(before);
    EXPECT(!cold_wait_is_forbidden() && !cold_wait_is_cancelled());
}
