/* SPDX-License-Identifier: Apache-2.0 */
/* Every address of a plan here is the test's own server. */
#include "s3/s3_issuer.h"

#include "s3/test/live_server.h"
#include "testkit/fake_disk.h"

#define STS_KEYS(id)                                                                               \
    HEAD("200")                                                                                    \
    "\r\n<R><Credentials><AccessKeyId>" id "</AccessKeyId><SecretAccessKey>s"                      \
    "</SecretAccessKey><SessionToken>token-" id "</SessionToken></Credentials></R>"
#define SET(field, text) ((void)snprintf((field), sizeof(field), "%s", (text)))

static struct s3_plan plan;
static struct s3_keys keys;
static struct err error;

static void start(enum s3_key_source source, const char *const *responses)
{
    server_start(responses);
    memset(&plan, 0, sizeof plan);
    plan.source = source;
    SET(plan.address, server.url);
    SET(plan.sts_endpoint, server.url);
    SET(plan.region, "r");
}

static enum err_code fetch_from(struct io *io)
{
    static atomic_bool stop;
    return s3_issuer_fetch(io, &plan, &stop, &keys, &error);
}

static enum err_code fetch_with_token(const char *token)
{
    struct fake_disk *disk = fake_disk_create(1);
    SET(plan.token_file, "/d/token");
    EXPECT_OK(io_mkdir(fake_disk_io(disk), "/d", NULL));
    if (token != NULL) {
        EXPECT_OK(io_replace_file(fake_disk_io(disk), "/d", "token", bytes_str(token), NULL));
    }
    enum err_code code = fetch_from(fake_disk_io(disk));
    fake_disk_destroy(disk);
    return code;
}

TEST(s3_issuer, the_keys_of_one_role_sign_for_the_next)
{
    start(S3_FROM_WEB_IDENTITY, (const char *const[]){STS_KEYS("pod"), STS_KEYS("last"), NULL});
    plan.role_count = 2;
    SET(plan.roles[1].arn, "arn:pod");
    SET(plan.roles[0].arn, "arn:last");
    SET(plan.roles[0].external_id, "a&b");
    EXPECT_OK(fetch_with_token("j.w+t\n"));
    EXPECT_STR(keys.id, "last");
    EXPECT_UINT(server_stop(), 2);
    EXPECT_CONTAINS(server.requests[0], "&RoleArn=arn%3Apod&WebIdentityToken=j.w%2Bt");
    EXPECT(strstr(server.requests[0], "authorization") == NULL);
    EXPECT_CONTAINS(server.requests[1], "/r/sts/aws4_request");
    EXPECT_CONTAINS(server.requests[1], "x-amz-security-token:token-pod");
    EXPECT_CONTAINS(server.requests[1], "&RoleArn=arn%3Alast&ExternalId=a%26b");
}

TEST(s3_issuer, a_refusal_has_its_message_but_not_the_token)
{
    static const char *const responses[] = {
        HEAD("400") "\r\n<R><Error><Code>InvalidIdentityToken</Code><Message>Bad j.w.t</Message>"
                    "</Error></R>",
        HEAD("400") "\r\n<R><Error><Code>Throttling</Code></Error></R>", NULL};
    start(S3_FROM_WEB_IDENTITY, responses);
    plan.role_count = 1;
    SET(plan.roles[0].arn, "arn:pod");
    EXPECT_ERR(fetch_with_token("j.w.t"), ERR_PERMISSION);
    EXPECT_STR(error.text,
               "assuming the role arn:pod: STS refuses (HTTP 400, InvalidIdentityToken): "
               "Bad [hidden]");
    EXPECT_ERR(fetch_with_token("j.w.t"), ERR_UNAVAILABLE);
    EXPECT_ERR(fetch_with_token(NULL), ERR_INVALID); /* and not a missing object */
    EXPECT_UINT(server_stop(), 2);
}

TEST(s3_issuer, a_container_sends_its_token_as_one_header)
{
    start(S3_FROM_CONTAINER,
          (const char *const[]){HEAD("401") "\r\n{\"message\": \"Who is abc?\"}", NULL});
    EXPECT_ERR(fetch_with_token("a\r\nb: c"), ERR_INVALID);
    EXPECT_ERR(fetch_with_token("abc\n"), ERR_PERMISSION);
    EXPECT_CONTAINS(error.text, "Who is [hidden]");
    EXPECT_UINT(server_stop(), 1);
    EXPECT_CONTAINS(server.requests[0], "authorization:abc\r\n");
}

TEST(s3_issuer, an_instance_needs_a_session_and_a_role)
{
    static const char *const responses[] = {HEAD("200") "\r\nsession", HEAD("200") "\r\nmine\n",
                                            JSON_KEYS("id", HOUR_1),   HEAD("200") "\r\nsession",
                                            HEAD("404") "\r\n",        NULL};
    start(S3_FROM_INSTANCE, responses);
    EXPECT_OK(fetch_from(clock_start()));
    EXPECT_STR(keys.token, "token-id");
    EXPECT_ERR(fetch_from(clock_start()), ERR_PERMISSION);
    EXPECT_CONTAINS(error.text, "has no role");
    EXPECT_UINT(server_stop(), 5);
    EXPECT_CONTAINS(server.requests[0], "PUT /latest/api/token ");
    EXPECT_CONTAINS(server.requests[2], "GET /latest/meta-data/iam/security-credentials/mine ");
    EXPECT_CONTAINS(server.requests[2], "x-aws-ec2-metadata-token:session\r\n");
}

TEST(s3_issuer, a_process_that_fails_is_not_quoted)
{
    memset(&plan, 0, sizeof plan);
    plan.source = S3_FROM_PROCESS;
    SET(plan.address, "echo hidden; echo hidden >&2; exit 2");
    EXPECT_ERR(fetch_from(clock_start()), ERR_PERMISSION);
    EXPECT_CONTAINS(error.text, "credential_process failed with exit code 2");
    EXPECT(strstr(error.text, "hidden") == NULL);
    SET(plan.address, "echo '{\"Version\":1,\"AccessKeyId\":\"a\",\"SecretAccessKey\":\"b\","
                      "\"Expiration\":\"" HOUR_1 "\"}'");
    struct io *io = clock_start();
    EXPECT_OK(fetch_from(io));
    clock_pass(3600);
    EXPECT_ERR(fetch_from(io), ERR_PERMISSION);
    EXPECT_CONTAINS(error.text, "already expired");
}
