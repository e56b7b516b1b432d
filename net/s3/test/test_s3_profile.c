/* SPDX-License-Identifier: Apache-2.0 */
#include "s3/s3_profile.h"

#include "testkit/test.h"

static struct s3_profile profile;

TEST(s3_profile, a_key_is_found_however_the_file_was_typed)
{
    static const char *const texts[] = {
        "[default]\naws_secret_access_key=a/b+c=#d",
        "\xef\xbb\xbf[default]\r\nAWS_SECRET_ACCESS_KEY = \"a/b+c=#d\"\r\n",
        "# top\r[ profile default ] ; note\r\taws_secret_access_key : a/b+c=#d # old\r",
        "[b]\nno setting\naws_secret_access_key=x\n[default]\naws_secret_access_key='a/b+c=#d'\n",
        "[default]\nother =\n  aws_secret_access_key = x\naws_secret_access_key = a/b+c=#d\n",
    };
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        EXPECT_OK(s3_profile_parse(bytes_str(texts[i]), "default", &profile, NULL));
        EXPECT_STR(profile.values[S3_SECRET], "a/b+c=#d");
    }
    static const char wide[] = "\xff\xfe[\0p\0]\0\n\0r\0e\0g\0i\0o\0n\0=\0x\0";
    struct err e;
    EXPECT_ERR(s3_profile_parse(bytes_of(wide, sizeof wide - 1), "p", &profile, &e), ERR_INVALID);
    EXPECT_CONTAINS(e.text, "probably utf-16: save it as UTF-8");
}

TEST(s3_profile, the_endpoint_for_s3_wins)
{
    const char *text = "[p]\ns3 =\n  endpoint_url = b\nec2 =\n  endpoint_url = c\nendpoint_url = a";
    EXPECT_OK(s3_profile_parse(bytes_str(text), "p", &profile, NULL));
    EXPECT_STR(profile.values[S3_ENDPOINT], "b");
    EXPECT_STR(profile.values[S3_STS_ENDPOINT], "a");
}

TEST(s3_profile, a_command_keeps_its_quotes_and_may_be_repeated)
{
    const char *text = "[p]\ncredential_process = old\ncredential_process = \"/a b\"\t\"c\"";
    EXPECT_OK(s3_profile_parse(bytes_str(text), "p", &profile, NULL));
    EXPECT_STR(profile.values[S3_PROCESS], "\"/a b\"\t\"c\"");
}

TEST(s3_profile, an_error_names_its_line_and_quotes_nothing)
{
    static const char *const texts[] = {"\r\naws_secret_access_key=hidden", "[p]\r\nhidden",
                                        "\n[hidden", "[p]\nregion=hidden\1"};
    struct err e;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        EXPECT_ERR(s3_profile_parse(bytes_str(texts[i]), "p", &profile, &e), ERR_INVALID);
        EXPECT_CONTAINS(e.text, "line 2: ");
        EXPECT(strstr(e.text, "hidden") == NULL);
    }
    EXPECT_ERR(s3_profile_parse(bytes_str("[p]\nregion=a\nregion=b"), "p", &profile, &e),
               ERR_INVALID);
    EXPECT_ERR(s3_profile_parse(bytes_str("[q]"), "p", &profile, &e), ERR_NOT_FOUND);
}
