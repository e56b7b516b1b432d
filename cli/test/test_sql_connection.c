/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/sql/sql_connection.h"

#include <sys/socket.h>
#include <unistd.h>

#include "testkit/test.h"

struct fixture {
    struct cli cli;
    struct sql_connection connection;
    struct buf responses;
    size_t taken_count;
};

static bool count_message(void *owner, struct pg_message m)
{
    (void)m;
    ((struct fixture *)owner)->taken_count++;
    return true;
}

/* Runs a statement against a server that sends the responses and then stops sending. */
static enum err_code run(struct fixture *f, bool *connected, struct err *e)
{
    int fds[2];
    REQUIRE(socketpair(AF_UNIX, SOCK_STREAM, 0, fds) == 0);
    REQUIRE(write(fds[1], f->responses.data, f->responses.size) == (ssize_t)f->responses.size);
    REQUIRE(shutdown(fds[1], SHUT_WR) == 0);
    f->connection = (struct sql_connection){
        .cli = &f->cli, .take = count_message, .owner = f, .connected = true, .status = 'I'};
    pg_stream_init(&f->connection.stream, fds[0]);
    enum err_code code = sql_connection_run(&f->connection, bytes_str("SELECT"), e);
    *connected = f->connection.connected;
    sql_connection_close(&f->connection);
    (void)close(fds[1]);
    buf_deinit(&f->responses);
    return code;
}

TEST(sql_connection, a_refused_statement_keeps_the_connection)
{
    static struct fixture f;
    struct err e;
    bool connected = false;
    pg_put_message(&f.responses, PG_DATA_ROW, bytes_str("x"));
    pg_put_report(&f.responses, PG_ERROR,
                  &(struct pg_report){
                      .severity = "ERROR", .state = "42601", .message = "bad", .position = 3});
    pg_put_message(&f.responses, PG_READY, bytes_str("E"));
    EXPECT(run(&f, &connected, &e) == ERR_INVALID);
    EXPECT_STR(e.text, "bad (SQLSTATE 42601)");
    EXPECT_UINT(f.connection.failure_position, 3);
    EXPECT_UINT(f.taken_count, 1);
    EXPECT(connected && f.connection.status == 'E');
}

TEST(sql_connection, a_lost_connection_leaves_the_outcome_unknown)
{
    static struct fixture f;
    struct err e;
    bool connected = true;
    pg_put_message(&f.responses, PG_DATA_ROW, bytes_str("x"));
    EXPECT(run(&f, &connected, &e) == ERR_UNAVAILABLE);
    EXPECT_STR(e.text, "the connection was lost, and the statement may have taken effect");
    EXPECT(!connected);
}
