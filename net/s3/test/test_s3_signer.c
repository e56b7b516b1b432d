/* SPDX-License-Identifier: Apache-2.0 */
#include "s3/s3_signer.h"

#include "testkit/test.h"

TEST(s3_signer, only_unreserved_characters_stay_as_they_are)
{
    struct buf text = {0};
    s3_signer_escape(bytes_str("a-._~/ +%é"), true, &text);
    s3_signer_escape(bytes_str("/="), false, &text);
    buf_put_u8(&text, 0);
    EXPECT_STR((const char *)text.data, "a-._~/%20%2B%25%C3%A9%2F%3D");
    buf_deinit(&text);
}

/* Python's hmac has computed the signature. cluster-tests/buckets.py asks a real server. */
TEST(s3_signer, the_signature_covers_the_token)
{
    static const struct s3_keys keys = {"id", "secret", "token", 0};
    const struct s3_signed request = {"PUT",
                                      bytes_str("127.0.0.1:9"),
                                      bytes_str("/abc/a%20b"),
                                      bytes_str("partNumber=1&uploadId=x"),
                                      bytes_str("body"),
                                      1000000000,
                                      "eu-west-1",
                                      "s3",
                                      NULL};
    struct buf lines = {0};
    s3_signer_put_headers(&keys, &request, &lines);
    const char *line = (const char *)lines.data;
    for (int i = 0; i < 4; i++) {
        line += strlen(line) + 1;
    }
    EXPECT_CONTAINS(line, "Credential=id/20010909/eu-west-1/s3/aws4_request, ");
    EXPECT_CONTAINS(line, "=0825941325f798d1c96502dcfd0735a4453a5ab78f4f0689bb7f098fbbc715a0");
    buf_deinit(&lines);
}
