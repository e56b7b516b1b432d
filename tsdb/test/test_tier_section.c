/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/tier/tier_section.h"

#include "testkit/test.h"

static bool decodes_to_same(struct bytes section)
{
    struct tier_state *s = tier_state_copy(NULL);
    struct cursor in = cursor_of(section);
    struct buf again = {0};
    tier_section_decode(&in, s);
    tier_section_encode(s, &again);
    bool same = cursor_done(&in) && bytes_equal(buf_bytes(&again), section);
    buf_deinit(&again);
    tier_state_unref(s);
    return same;
}

TEST(tier_section, reads_back_and_is_refused_when_cut_short_or_inconsistent)
{
    struct tier_upload upload = {{1, 2, 3, 4}, {5, {6, 7}, 8}, 9};
    struct tier_retired retired = {{5, {6, 7}, 9}, 1000, 10, 11, 2};
    struct tier_claim claim = {UINT64_MAX, 12, true};
    struct tier_state s = {.index_forked = 1,
                           .claim_total = 2,
                           .uploads = &upload,
                           .upload_count = 1,
                           .retired = &retired,
                           .retired_count = 1,
                           .claims = &claim,
                           .claim_count = 1};
    struct buf section = {0};
    tier_section_encode(NULL, &section);
    EXPECT_UINT(section.size, 0);
    tier_section_encode(&s, &section);
    for (size_t size = 0; size <= section.size; size++) {
        EXPECT(decodes_to_same(bytes_of(section.data, size)) == (size == section.size));
    }
    s.claim_total = 1; /* the key would seem to have waited for ever */
    buf_reset(&section);
    tier_section_encode(&s, &section);
    EXPECT(!decodes_to_same(buf_bytes(&section)));
    buf_deinit(&section);
}
