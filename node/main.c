/* SPDX-License-Identifier: Apache-2.0 */
/* The entry point of tidemarkd, the server program. One process runs one node. */
#include "base/mem.h"
#include "io/io_posix.h"
#include "node/host/host_program.h"
#include "rpc/tls_context.h"

extern char **environ;

int main(int argc, char **argv)
{
    io_posix_fill_standard();
    mem_keep_freed();
    tls_share_allocator();
    struct host_program program = {
        .argc = argc, .argv = argv, .environment = environ, .io = io_posix()};
    return host_program_run(&program);
}
