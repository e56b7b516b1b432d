/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/access/access_state.h"

#include "tsdb/test/fixture_access.h"

TEST(access_state, the_encoding_is_read_back_whole_or_not_at_all)
{
    struct fixture f = fixture_open_access();
    EXPECT_OK(change_rights(&f, ACCESS_GRANT, ACCESS_INSERT, "m"));
    EXPECT_OK(change_rights(&f, ACCESS_GRANT, ACCESS_SELECT, ""));
    EXPECT_OK(change_token(&f, ANN, ACCESS_CREATE_TOKEN, "t"));
    struct access *a = tsdb_access(f.db);
    struct buf encoded = {0};
    struct buf again = {0};
    access_encode(a, &encoded);
    for (size_t size = 0; size <= encoded.size; size++) {
        struct cursor in = cursor_of(bytes_of(encoded.data, size));
        struct access *decoded = access_decode(&in);
        EXPECT(cursor_done(&in) == (size == encoded.size));
        if (cursor_done(&in)) {
            access_encode(decoded, &again);
        }
        access_unref(decoded);
    }
    EXPECT(bytes_equal(buf_bytes(&again), buf_bytes(&encoded)));
    buf_deinit(&encoded);
    buf_deinit(&again);
    access_unref(a);
    fixture_close(&f);
}
