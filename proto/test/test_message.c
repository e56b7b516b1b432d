/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/message.h"

#include "proto/tidemark/v1/admin.fields.h"
#include "proto/tidemark/v1/admin.pb-c.h"
#include "proto/wire.h"
#include "testkit/test.h"

TEST(message, generated_structs_and_generated_numbers_give_the_same_bytes)
{
    Tidemark__V1__LogStatus status;
    tidemark__v1__log_status__init(&status);
    struct buf encoded = {0};
    struct buf expected = {0};
    message_encode(&status.base, &encoded);
    EXPECT_UINT(encoded.size, 0);
    status.name = message_text("raft");
    status.labels_repaired = 300;
    message_encode(&status.base, &encoded);
    wire_put_str(&expected, PB_LOG_STATUS_NAME, "raft");
    wire_put_uint(&expected, PB_LOG_STATUS_LABELS_REPAIRED, 300);
    EXPECT(bytes_equal(buf_bytes(&encoded), buf_bytes(&expected)));
    buf_deinit(&encoded);
    buf_deinit(&expected);
}

TEST(message, encoding_appends_to_the_buffer)
{
    Tidemark__V1__ChangeResponse response;
    tidemark__v1__change_response__init(&response);
    struct buf encoded = {0};
    buf_put_u8(&encoded, 'x');
    response.index = 5;
    message_encode(&response.base, &encoded);
    REQUIRE_UINT(encoded.size, 3);
    EXPECT_MEM(encoded.data, "x\x08\x05", 3);
    buf_deinit(&encoded);
}
