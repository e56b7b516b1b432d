/* SPDX-License-Identifier: Apache-2.0 */
#include "s3/s3_keys.h"

#include "testkit/test.h"

#define PAIR "\"AccessKeyId\": \"id\", \"SecretAccessKey\": \"hidden\\/x\""

static struct s3_keys keys;

TEST(s3_keys, each_format_has_its_names)
{
    static const char *const texts[] = {
        [S3_KEYS_OF_PROCESS] =
            "{\"Version\": 1, " PAIR ", \"SessionToken\": \"t\", \"Expiration\": "
            "\"2001-09-09T01:46:40+00:00\"}\n",
        [S3_KEYS_OF_METADATA] =
            "{" PAIR ", \"Token\": \"t\", \"Expiration\": \"2001-09-09T01:46:40Z\"}",
        [S3_KEYS_OF_STS] = "<R><Credentials><AccessKeyId>id</AccessKeyId><SecretAccessKey>hidden/x"
                           "</SecretAccessKey><SessionToken>\n t </SessionToken><Expiration>"
                           "2001-09-09T01:46:40Z</Expiration></Credentials></R>"};
    for (enum s3_keys_format i = S3_KEYS_OF_PROCESS; i <= S3_KEYS_OF_STS; i++) {
        EXPECT_OK(s3_keys_parse(bytes_str(texts[i]), i, &keys, NULL));
        EXPECT_STR(keys.secret, "hidden/x");
        EXPECT_STR(keys.token, "t");
        EXPECT_INT(keys.expiry_s, 1000000000);
    }
}

TEST(s3_keys, keys_without_an_expiration_last)
{
    const char *text = "{\"Version\": 1, " PAIR ", \"Expiration\": null}";
    EXPECT_OK(s3_keys_parse(bytes_str(text), S3_KEYS_OF_PROCESS, &keys, NULL));
    EXPECT(keys.expiry_s == 0 && keys.token[0] == 0);
}

TEST(s3_keys, a_wrong_document_is_refused_without_quoting_it)
{
    static const char *const texts[] = {"",
                                        "hidden",
                                        "[\"hidden\"]",
                                        "{" PAIR "}",
                                        "{\"Version\": 2, " PAIR "}",
                                        "{\"Version\": 1, \"AccessKeyId\": \"hidden\"}",
                                        "{\"Version\": 1, " PAIR ", \"SessionToken\": \"a\\nb\"}",
                                        "{\"Version\": 1, " PAIR ", \"SessionToken\": 1}",
                                        "{\"Version\": 1, " PAIR ", \"Expiration\": \"hidden\"}"};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        struct err e;
        EXPECT_ERR(s3_keys_parse(bytes_str(texts[i]), S3_KEYS_OF_PROCESS, &keys, &e), ERR_INVALID);
        EXPECT(strstr(e.text, "hidden") == NULL);
    }
}
