/* SPDX-License-Identifier: Apache-2.0 */
#include "node/access/certificate_expiry.h"

#include "testkit/test.h"

static const int64_t day_s = 86400;

static enum certificate_state state_of(int64_t life_days, int64_t left_days)
{
    return certificate_state_of((struct tls_validity){0, life_days * day_s},
                                (life_days - left_days) * day_s);
}

TEST(certificate_expiry, the_warning_comes_after_the_time_of_an_automatic_renewal)
{
    EXPECT_INT(state_of(730, 31), CERTIFICATE_VALID);
    EXPECT_INT(state_of(730, 29), CERTIFICATE_EXPIRING);
    EXPECT_INT(state_of(90, 28), CERTIFICATE_VALID);
    EXPECT_INT(state_of(90, 22), CERTIFICATE_EXPIRING);
    EXPECT_INT(state_of(45, 15), CERTIFICATE_VALID);
    EXPECT_INT(state_of(5, 5), CERTIFICATE_EXPIRING);
    EXPECT_INT(state_of(5, 0), CERTIFICATE_EXPIRED);
}

TEST(certificate_expiry, the_text_names_the_first_certificate_to_expire)
{
    struct tls_node_facts facts = {
        .validities = {[TLS_NODE] = {0, 365 * day_s}, [TLS_CA] = {0, (360 * day_s) + 3660}}};
    EXPECT_STR(certificate_expiry_of(&facts, day_s).text, "");
    EXPECT_CONTAINS(certificate_expiry_of(&facts, 350 * day_s).text,
                    "the CA certificate expires at 1970-12-27 01:01 UTC");
    facts.validities[TLS_SERVER].expiry_s = 349 * day_s;
    struct certificate_expiry expiry = certificate_expiry_of(&facts, 350 * day_s);
    EXPECT_INT(expiry.state, CERTIFICATE_EXPIRED);
    EXPECT_CONTAINS(expiry.text, "--server-certs-dir");
}
