/* SPDX-License-Identifier: Apache-2.0 */
/* The container's agent is the test's own server. */
#include "s3/s3_credentials.h"

#include <poll.h>

#include "s3/test/live_server.h"

enum { LOOKS_MAX = 30000, THREAD_COUNT = 4 };

static struct s3_credentials *credentials;
static struct s3_plan plan;
static struct s3_keys keys;
static struct object_store waiter;
static struct err error;
static struct err warning;
static size_t warning_count;

static void warn(void *context, const char *text)
{
    (void)context;
    (void)err_set(&warning, ERR_INVALID, "%s", text);
    warning_count++;
}

static void start(const char *const *responses)
{
    server_start(responses);
    plan.source = S3_FROM_CONTAINER;
    (void)snprintf(plan.address, sizeof plan.address, "%s", server.url);
    credentials = s3_credentials_open(&(struct s3_sources){.io = clock_start(), .warn = warn});
    waiter.patience.is_cancelled = NULL;
    warning_count = 0;
}

static size_t stop(void)
{
    clock_pass(1); /* only a slow request can be cancelled */
    s3_credentials_close(credentials);
    return server_stop();
}

static enum err_code get(void)
{
    return s3_credentials_get(credentials, &plan, &waiter, &keys, &error);
}

/* Each request meanwhile succeeds. */
static void get_until(bool (*is_done)(void))
{
    for (size_t i = 0; i < LOOKS_MAX && !is_done(); i++) {
        REQUIRE_OK(get());
        (void)poll(NULL, 0, 1);
    }
    EXPECT(is_done());
}

static bool has_second_keys(void)
{
    return strcmp(keys.id, "two") == 0;
}

static bool has_second_request(void)
{
    return server.count == 2;
}

static bool has_warned(void)
{
    return warning_count > 0;
}

TEST(s3_credentials, keys_are_kept_until_they_are_due_and_renewed_before_they_expire)
{
    start((const char *const[]){JSON_KEYS("one", HOUR_1), JSON_KEYS("two", HOUR_2), NULL});
    EXPECT_OK(get());
    clock_pass(3600 - 301);
    EXPECT_OK(get());
    EXPECT_STR(keys.id, "one");
    EXPECT_UINT(server.count, 1);
    clock_pass(1);
    get_until(has_second_keys);
    EXPECT_UINT(stop(), 2);
}

static bool always(void *context)
{
    (void)context;
    return true;
}

TEST(s3_credentials, only_a_request_without_usable_keys_waits_for_a_renewal)
{
    start((const char *const[]){JSON_KEYS("one", HOUR_1), SILENCE, NULL});
    EXPECT_OK(get());
    waiter.patience.is_cancelled = always; /* so any waiting is an error */
    clock_pass(3600 - 61);
    get_until(has_second_request);
    EXPECT_OK(get());
    clock_pass(1);
    EXPECT_ERR(get(), ERR_CANCELLED);
    EXPECT_UINT(stop(), 2);
}

TEST(s3_credentials, a_failed_renewal_is_a_warning_until_the_keys_are_spent)
{
    static const char *const responses[] = {JSON_KEYS("one", HOUR_1), HEAD("500") "\r\nbroken",
                                            HEAD("403") "\r\n", JSON_KEYS("two", HOUR_2), NULL};
    start(responses);
    EXPECT_OK(get());
    clock_pass(3400);
    get_until(has_warned);
    EXPECT_CONTAINS(warning.text,
                    "cannot be renewed: getting the container's credentials: the agent "
                    "is unavailable (HTTP 500, no error code): broken");
    clock_pass(190);
    EXPECT_ERR(get(), ERR_PERMISSION);
    EXPECT_ERR(get(), ERR_PERMISSION); /* within the pause */
    EXPECT_UINT(server.count, 3);
    clock_pass(1);
    EXPECT_OK(get());
    EXPECT_STR(keys.id, "two");
    EXPECT_UINT(warning_count, 1);
    EXPECT_UINT(stop(), 4);
}

static void *get_on_thread(void *out)
{
    return s3_credentials_get(credentials, &plan, &waiter, out, NULL) == ERR_OK ? out : NULL;
}

TEST(s3_credentials, threads_share_one_fetch)
{
    static struct s3_keys results[THREAD_COUNT];
    pthread_t threads[THREAD_COUNT];
    start((const char *const[]){JSON_KEYS("one", HOUR_1), NULL});
    for (size_t i = 0; i < THREAD_COUNT; i++) {
        REQUIRE(pthread_create(&threads[i], NULL, get_on_thread, &results[i]) == 0);
    }
    for (size_t i = 0; i < THREAD_COUNT; i++) {
        (void)pthread_join(threads[i], NULL);
        EXPECT_STR(results[i].secret, "secret-one");
    }
    EXPECT_UINT(stop(), 1);
}

TEST(s3_credentials, another_plan_gets_its_own_keys)
{
    start((const char *const[]){JSON_KEYS("one", HOUR_1), JSON_KEYS("two", HOUR_1), NULL});
    EXPECT_OK(get());
    (void)snprintf(plan.address, sizeof plan.address, "%s/other", server.url);
    EXPECT_OK(get());
    EXPECT_STR(keys.id, "two");
    EXPECT_UINT(stop(), 2);
}

TEST(s3_credentials, a_warning_is_not_repeated)
{
    start((const char *const[]){NULL});
    s3_credentials_warn(credentials, "");
    s3_credentials_warn(credentials, "a");
    s3_credentials_warn(credentials, "a");
    EXPECT_UINT(warning_count, 1);
    EXPECT_UINT(stop(), 0);
}
