/* SPDX-License-Identifier: Apache-2.0 */
/* No test here makes a request. */
#include "s3/s3_config.h"

#include "testkit/fake_disk.h"
#include "testkit/test.h"

#define KEY "AWS_ACCESS_KEY_ID", "id", "AWS_SECRET_ACCESS_KEY", "secret"
#define LOAD(file, ...) load(file, (const char *const[]){__VA_ARGS__, NULL})

#define HOME "HOME", "/"
#define PROFILE(name) HOME, "AWS_PROFILE", name
#define IDENTITY "AWS_WEB_IDENTITY_TOKEN_FILE", "/token", "AWS_ROLE_ARN", "arn:pod"
#define CONTAINER "AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://127.0.0.1:9/keys"
#define INSTANCE "AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://127.0.0.1:9/"

static const char profiles[] =
    "[profile two]\nregion=r\n"
    "[profile both]\nrole_arn=arn:b\nsource_profile=both\naws_access_key_id=k\n"
    "aws_secret_access_key=s\n"
    "[profile outer]\nrole_arn=arn:o\nsource_profile=inner\nexternal_id=x\nregion=eusc-de-east-1\n"
    "[profile inner]\nrole_arn=arn:i\nsource_profile=two\nrole_session_name=n\n"
    "[profile circle]\nrole_arn=arn:c\nsource_profile=circle\n"
    "[profile orphan]\nrole_arn=arn:c\nsource_profile=none\n"
    "[profile bare]\nrole_arn=arn:c\n"
    "[profile mfa]\nrole_arn=arn:c\nsource_profile=two\nmfa_serial=m\n"
    "[profile sso]\nsso_role_name=s\n"
    "[profile process]\ncredential_process=get keys\n"
    "[profile machine]\nrole_arn=arn:m\ncredential_source=Ec2InstanceMetadata\n"
    "[profile variables]\nrole_arn=arn:v\ncredential_source=Environment\n"
    "[profile served]\nservices=mine\nrole_arn=arn:s\nsource_profile=two\n"
    "[profile twice]\nservices=mine\nendpoint_url=http://old\ns3=\n addressing_style=virtual\n"
    "[services mine]\ns3=\n endpoint_url=http://new\nsts=\n endpoint_url=http://sts\n";

static const char *const *variables; /* names and values in turn */
static bool allows_instance_role;    /* in the next load */
static struct s3_config config;
static struct err error;

static const char *environment(const char *name)
{
    const char *const *at = variables;
    while (*at != NULL && strcmp(*at, name) != 0) {
        at += 2;
    }
    return *at != NULL ? at[1] : NULL;
}

static enum err_code load(const char *file, const char *const *given)
{
    struct fake_disk *disk = fake_disk_create(1);
    struct io *io = fake_disk_io(disk);
    struct s3_config *loaded = NULL;
    EXPECT_OK(io_mkdir(io, "/.aws", NULL));
    EXPECT_OK(io_replace_file(io, "/.aws", "credentials",
                              bytes_str("[default]\naws_access_key_id=a\naws_secret_access_key=b\n"
                                        "[two]\naws_access_key_id=c\naws_secret_access_key=d\n"
                                        "aws_session_token=e"),
                              NULL));
    EXPECT_OK(io_replace_file(io, "/.aws", "config", bytes_str(profiles), NULL));
    variables = given;
    const struct s3_sources sources = {.io = io,
                                       .environment = environment,
                                       .file = file,
                                       .allows_instance_role = allows_instance_role};
    enum err_code code = s3_config_load(&sources, &loaded, &error);
    if (code == ERR_OK) {
        config = *loaded;
    }
    s3_config_close(loaded);
    variables = NULL;
    allows_instance_role = false;
    fake_disk_destroy(disk);
    return code;
}

TEST(s3_config, the_first_source_gives_all_of_the_credentials)
{
    EXPECT_OK(LOAD(NULL, HOME));
    EXPECT_STR(config.plan.keys.id, "a");
    EXPECT_OK(LOAD(NULL, PROFILE("two"), KEY));
    EXPECT_STR(config.plan.keys.secret, "secret");
    EXPECT_STR(config.plan.keys.token, "");
    EXPECT_STR(config.place.region, "r");
    EXPECT_STR(config.warning, "");
    EXPECT_OK(LOAD("/.aws/credentials", KEY, "AWS_SESSION_TOKEN", "t"));
    EXPECT_STR(config.plan.keys.secret, "b");
    EXPECT_STR(config.plan.keys.token, "");
}

TEST(s3_config, what_is_missing_or_wrong_is_refused_without_quoting_it)
{
    EXPECT_ERR(LOAD(NULL, "HOME", "/none"), ERR_PERMISSION);
    EXPECT_ERR(LOAD("/none", KEY), ERR_INVALID);
    EXPECT_ERR(LOAD(NULL, HOME, "AWS_ACCESS_KEY_ID", "id"), ERR_INVALID);
    EXPECT_ERR(LOAD(NULL, KEY, "AWS_SESSION_TOKEN", "a\r\nb"), ERR_INVALID);
    EXPECT_ERR(LOAD(NULL, KEY, "AWS_REGION", "x.example/"), ERR_INVALID);
    EXPECT_ERR(LOAD(NULL, KEY, "AWS_ENDPOINT_URL", "file:///x"), ERR_INVALID);
    EXPECT_ERR(LOAD(NULL, KEY, "AWS_ENDPOINT_URL", "http://u:hidden@127.0.0.1"), ERR_INVALID);
    EXPECT(strstr(error.text, "hidden") == NULL);
}

TEST(s3_config, the_region_and_the_endpoint_have_two_variables)
{
    EXPECT_OK(LOAD(NULL, KEY));
    EXPECT_STR(config.place.region, "us-east-1");
    EXPECT_STR(config.place.endpoint, "");
    EXPECT_OK(LOAD(NULL, KEY, "AWS_DEFAULT_REGION", "cn-north-1"));
    EXPECT_STR(config.place.region, "cn-north-1");
    EXPECT_OK(LOAD(NULL, KEY, "AWS_ENDPOINT_URL", "x", "AWS_ENDPOINT_URL_S3", "http://[::1]:9/"));
    EXPECT_STR(config.place.endpoint, "http://[::1]:9");
}

static void expect_static(const char *id, const char *warning)
{
    EXPECT(config.plan.source == S3_FROM_KEYS && config.plan.role_count == 0);
    EXPECT_STR(config.plan.keys.id, id);
    EXPECT_CONTAINS(config.warning, warning);
}

TEST(s3_config, static_keys_win_over_temporary_ones)
{
    allows_instance_role = true;
    EXPECT_OK(LOAD(NULL, HOME, IDENTITY, CONTAINER, INSTANCE));
    expect_static("a", "");
}

TEST(s3_config, temporary_keys_have_an_order)
{
    EXPECT_OK(LOAD(NULL, PROFILE("inner"), IDENTITY));
    EXPECT_STR(config.plan.roles[0].arn, "arn:i");
    EXPECT_OK(LOAD(NULL, PROFILE("process"), IDENTITY, CONTAINER));
    EXPECT(config.plan.source == S3_FROM_WEB_IDENTITY);
    EXPECT_STR(config.plan.sts_endpoint, "https://sts.us-east-1.amazonaws.com");
    EXPECT_OK(LOAD(NULL, PROFILE("process"), CONTAINER));
    EXPECT_STR(config.plan.address, "get keys");
    allows_instance_role = true;
    EXPECT_OK(LOAD(NULL, CONTAINER, INSTANCE));
    EXPECT(config.plan.source == S3_FROM_CONTAINER);
}

TEST(s3_config, roles_form_a_chain)
{
    EXPECT_OK(LOAD(NULL, PROFILE("outer")));
    REQUIRE_UINT(config.plan.role_count, 2);
    EXPECT_STR(config.plan.roles[0].external_id, "x");
    EXPECT_STR(config.plan.roles[0].session_name, "tidemark");
    EXPECT_STR(config.plan.roles[1].session_name, "n");
    EXPECT_STR(config.plan.keys.id, "c");
    EXPECT_STR(config.plan.sts_endpoint, "https://sts.eusc-de-east-1.amazonaws.eu");
}

TEST(s3_config, a_profile_that_cannot_work_does_not_give_way_to_the_machine)
{
    static const char *const cases[][2] = {{"circle", "in a circle"},
                                           {"orphan", "[none] is missing"},
                                           {"bare", "needs source_profile"},
                                           {"mfa", "MFA"},
                                           {"sso", "uses SSO"},
                                           {"machine", "--instance-role"},
                                           {"variables", "set AWS_ACCESS_KEY_ID"},
                                           {"misspelled", "correct AWS_PROFILE"}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        EXPECT(LOAD(NULL, PROFILE(cases[i][0]), CONTAINER, INSTANCE) != ERR_OK);
        EXPECT_CONTAINS(error.text, cases[i][1]);
    }
}

TEST(s3_config, the_callers_file_alone_says_where_keys_come_from)
{
    EXPECT_OK(LOAD("/.aws/config", "AWS_PROFILE", "process", KEY, IDENTITY));
    EXPECT(config.plan.source == S3_FROM_PROCESS);
    EXPECT_OK(LOAD("/.aws/config", "AWS_PROFILE", "variables", KEY));
    EXPECT(config.plan.role_count == 1 && strcmp(config.plan.keys.id, "id") == 0);
    EXPECT_ERR(LOAD("/.aws/config", PROFILE("two"), KEY, CONTAINER), ERR_INVALID);
}

TEST(s3_config, the_role_of_the_instance_needs_the_option)
{
    EXPECT_ERR(LOAD(NULL, INSTANCE), ERR_PERMISSION);
    allows_instance_role = true;
    EXPECT_OK(LOAD(NULL, PROFILE("machine"), INSTANCE));
    EXPECT(config.plan.source == S3_FROM_INSTANCE && config.plan.role_count == 1);
    EXPECT_STR(config.plan.address, "http://127.0.0.1:9");
    allows_instance_role = true;
    EXPECT_ERR(LOAD(NULL, INSTANCE, "AWS_EC2_METADATA_DISABLED", "TRUE"), ERR_INVALID);
}

TEST(s3_config, a_section_of_services_outranks_the_endpoints_of_the_profile)
{
    EXPECT_OK(LOAD(NULL, PROFILE("served")));
    EXPECT_STR(config.place.endpoint, "http://new");
    EXPECT_STR(config.plan.sts_endpoint, "http://sts");
    EXPECT_OK(LOAD(NULL, PROFILE("twice"), KEY));
    EXPECT_STR(config.place.endpoint, "http://new");
    EXPECT(config.place.addressing == S3_ADDRESS_VIRTUAL);
}

TEST(s3_config, profiles_follow_the_tools_of_aws)
{
    EXPECT_OK(LOAD(NULL, PROFILE("both")));
    EXPECT_UINT(config.plan.role_count, 1);
    EXPECT_STR(config.plan.roles[0].arn, "arn:b");
    EXPECT_STR(config.plan.keys.id, "k");
    EXPECT_STR(config.warning, "");
    EXPECT_OK(LOAD(NULL, PROFILE("both"), KEY));
    expect_static("id", "");
    EXPECT_OK(LOAD(NULL, PROFILE("twice"), KEY));
    EXPECT_STR(config.place.endpoint, "http://new");
    EXPECT_STR(config.warning, "");
    EXPECT_OK(LOAD(NULL, PROFILE("twice"), KEY, "AWS_ENDPOINT_URL", "http://variable"));
    EXPECT_STR(config.place.endpoint, "http://variable");
    EXPECT_ERR(LOAD(NULL, PROFILE("misspelled"), KEY), ERR_INVALID);
    EXPECT_CONTAINS(error.text, "no file has the profile [misspelled]");
}
