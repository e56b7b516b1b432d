/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/backup_request.h"

#include <stdio.h>

#include "base/limits.h"
#include "base/mem.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"
#include "testkit/test.h"

enum { FILE_COUNT = 150001, FILE_SIZE = 1000, NAME_SIZE = 40 };

struct checkpoint {
    Tidemark__V1__BackupDescription description;
    Tidemark__V1__BackupFile files[FILE_COUNT];
    Tidemark__V1__BackupFile *pointers[FILE_COUNT];
    char names[FILE_COUNT][NAME_SIZE];
    char hash[NAME_SIZE];
};

/* The client lacks every tenth file, and has the beginnings of two. */
static uint64_t size_at_client(size_t position)
{
    if (position == 7 || position == FILE_COUNT - 2) {
        return FILE_SIZE / 2;
    }
    return position % 10 == 0 ? 0 : FILE_SIZE;
}

static struct checkpoint *make_checkpoint(struct buf *request)
{
    struct checkpoint *c = mem_zalloc(sizeof *c);
    (void)snprintf(c->hash, sizeof c->hash, "first");
    c->description.files = c->pointers;
    c->description.n_files = FILE_COUNT;
    wire_put_uint(request, PB_BACKUP_REQUEST_INDEX_MIN, 42);
    for (size_t i = 0; i < FILE_COUNT; i++) {
        (void)snprintf(c->names[i], NAME_SIZE, "part-%032zx", FILE_COUNT - i);
        c->files[i] =
            (Tidemark__V1__BackupFile){.name = c->names[i], .size = FILE_SIZE, .hash = c->hash};
        c->pointers[i] = &c->files[i];
        size_t mark = wire_begin(request, PB_BACKUP_REQUEST_HAVE);
        wire_put_str(request, PB_BACKUP_FILE_NAME, c->names[i]);
        wire_put_uint(request, PB_BACKUP_FILE_SIZE, size_at_client(i));
        wire_end(request, mark);
    }
    return c;
}

TEST(backup_request, the_short_form_says_the_same_of_its_checkpoint_and_nothing_of_another)
{
    struct buf message = {0};
    struct checkpoint *c = make_checkpoint(&message);
    EXPECT(message.size > LIMIT_MESSAGE_SIZE_MAX);
    backup_request_shorten(&message, &c->description);
    EXPECT(message.size < FILE_COUNT / 7);

    Tidemark__V1__BackupRequest *r = backup_request_decode(buf_bytes(&message));
    REQUIRE(r != NULL);
    EXPECT_UINT(r->index_min, 42);
    EXPECT(backup_request_fits(r, &c->description));
    size_t wrong_count = 0;
    for (size_t i = 0; i < FILE_COUNT; i++) {
        wrong_count += backup_request_size_present(r, &c->description, i) != size_at_client(i);
    }
    EXPECT_UINT(wrong_count, 0);

    (void)snprintf(c->hash, sizeof c->hash, "second");
    EXPECT(!backup_request_fits(r, &c->description));
    EXPECT_UINT(backup_request_size_present(r, &c->description, 1), 0);
    backup_request_free(r);
    buf_deinit(&message);
    mem_free(c);
}

TEST(backup_request, bits_and_sizes_that_do_not_fit_the_checkpoint_count_for_nothing)
{
    static char hash[] = "h";
    static char name[] = "part-1";
    Tidemark__V1__BackupFile file = {.name = name, .size = FILE_SIZE, .hash = hash};
    Tidemark__V1__BackupFile *files[9];
    for (size_t i = 0; i < 9; i++) {
        files[i] = &file;
    }
    const Tidemark__V1__BackupDescription d = {.n_files = 9, .files = files};
    struct buf message = {0};
    size_t mark = wire_begin(&message, PB_BACKUP_REQUEST_HAVE);
    wire_put_str(&message, PB_BACKUP_FILE_NAME, name);
    wire_put_uint(&message, PB_BACKUP_FILE_SIZE, FILE_SIZE + 1);
    wire_end(&message, mark);
    wire_put_bytes(&message, PB_BACKUP_REQUEST_COMPLETE, bytes_str("\xff"));

    Tidemark__V1__BackupRequest *r = backup_request_decode(buf_bytes(&message));
    REQUIRE(r != NULL);
    EXPECT(backup_request_fits(r, &d));
    EXPECT_UINT(backup_request_size_present(r, &d, 0), 0); /* the bits name no checkpoint */
    backup_request_free(r);

    wire_put_str(&message, PB_BACKUP_REQUEST_MANIFEST_HASH, hash);
    r = backup_request_decode(buf_bytes(&message));
    REQUIRE(r != NULL);
    EXPECT_UINT(backup_request_size_present(r, &d, 7), FILE_SIZE);
    EXPECT_UINT(backup_request_size_present(r, &d, 8), 0); /* the bits end before it */
    backup_request_free(r);
    buf_deinit(&message);
}

TEST(backup_request, an_empty_message_asks_for_every_byte)
{
    static char text[] = "x";
    Tidemark__V1__BackupFile file = {.name = text, .size = FILE_SIZE, .hash = text};
    Tidemark__V1__BackupFile *files[] = {&file};
    const Tidemark__V1__BackupDescription d = {.n_files = 1, .files = files};
    Tidemark__V1__BackupRequest *r = backup_request_decode((struct bytes){0});
    REQUIRE(r != NULL);
    EXPECT(backup_request_fits(r, &d));
    EXPECT_UINT(backup_request_size_present(r, &d, 0), 0);
    backup_request_free(r);
}

TEST(backup_request, a_malformed_message_is_refused)
{
    EXPECT(backup_request_decode(bytes_str("\x12\x7f")) == NULL);
}
