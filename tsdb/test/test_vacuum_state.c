/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/vacuum/vacuum_state.h"

#include "testkit/test.h"

TEST(vacuum_state, records_are_found_by_id_also_after_a_checkpoint)
{
    struct vacuum_state *s = vacuum_state_copy(NULL);
    struct buf encoded = {0};
    s->phase = VACUUM_SETTLING;
    vacuum_state_record(s, 9)->index_wanted = 5;
    vacuum_state_record(s, 2)->seen.size = 77;
    vacuum_state_encode(s, &encoded);
    struct cursor in = cursor_of(buf_bytes(&encoded));
    struct vacuum_state *read = vacuum_state_decode(&in);
    EXPECT(cursor_done(&in));
    EXPECT(vacuum_state_is_running(read));
    EXPECT(vacuum_state_covers(read, 9));
    EXPECT(!vacuum_state_covers(read, 2));
    EXPECT(vacuum_state_find(read, 5) == NULL);
    EXPECT_UINT(vacuum_state_record(read, 2)->seen.size, 77);
    vacuum_state_unref(read);

    in = cursor_of(bytes_of(encoded.data, encoded.size - 1));
    vacuum_state_unref(vacuum_state_decode(&in));
    EXPECT(in.bad);
    vacuum_state_unref(s);
    buf_deinit(&encoded);
}
