/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/apply/precheck.h"

#include "tsdb/test/fixture_steps.h"
#include "tsdb/tsdb_parsed.h"

static struct precheck check(struct fixture *f, const struct command *command)
{
    struct precheck p;
    precheck_init(&p, f->db);
    precheck_run(&p, command);
    precheck_unpin(&p);
    return p;
}

/* Expects the verdict and the load that the validation gives without a precheck. */
static void expect_same_verdict(struct fixture *f, const struct command *command,
                                struct precheck *p, enum err_code verdict)
{
    struct tsdb_load plain;
    struct tsdb_load load;
    EXPECT(tsdb_validate(f->db, command, &plain, &f->err) == verdict);
    EXPECT(tsdb_validate_parsed(f->db, command, p, &load, &f->err) == verdict);
    EXPECT_UINT(load.vgroups, plain.vgroups);
    EXPECT_UINT(load.memory_size, plain.memory_size);
}

TEST(precheck, the_validation_uses_the_parsed_write)
{
    struct fixture f = fixture_open_two();
    struct buf body = {0};
    make_write_request(&body, "m", "a 1 -", "1 10 - - -\n");
    const struct command command = {.kind = COMMAND_WRITE, .body = buf_bytes(&body)};
    struct precheck p = check(&f, &command);
    const struct parsed_write *parsed = p.write;
    REQUIRE(parsed != NULL);
    expect_same_verdict(&f, &command, &p, ERR_OK);
    EXPECT(p.write == parsed);
    precheck_deinit(&p);
    buf_deinit(&body);
    fixture_close(&f);
}

TEST(precheck, a_failed_one_does_not_decide)
{
    struct fixture f = fixture_open_two();
    struct buf body = {0};
    struct buf steps = {0};
    make_write_request(&body, "late", "a 1 -", "1 10 - - -\n");
    step_write(&steps, "late", "a 1 -", "1 10 - - -\n");
    const struct command commands[] = {{.kind = COMMAND_WRITE, .body = buf_bytes(&body)},
                                       {.kind = COMMAND_TRANSACTION, .body = buf_bytes(&steps)}};
    struct precheck p[] = {check(&f, &commands[0]), check(&f, &commands[1])};
    for (size_t i = 0; i < 2; i++) {
        expect_same_verdict(&f, &commands[i], &p[i], ERR_NOT_FOUND);
    }
    EXPECT_OK(create_table(&f, "late"));
    for (size_t i = 0; i < 2; i++) {
        expect_same_verdict(&f, &commands[i], &p[i], ERR_OK);
        precheck_deinit(&p[i]);
    }
    buf_deinit(&body);
    buf_deinit(&steps);
    fixture_close(&f);
}

TEST(precheck, a_valid_transaction_keeps_its_load)
{
    struct fixture f = fixture_open_two();
    struct buf steps = {0};
    step_write(&steps, "m", "a 1 -", "1 10 - - -\n");
    step_write(&steps, "n", "b 1 -", "3 30 - - -\n");
    const struct command command = {.kind = COMMAND_TRANSACTION, .body = buf_bytes(&steps)};
    struct precheck p = check(&f, &command);
    EXPECT(p.is_transaction_valid);
    EXPECT(p.load.memory_size > steps.size);
    expect_same_verdict(&f, &command, &p, ERR_OK);
    precheck_deinit(&p);
    buf_deinit(&steps);
    fixture_close(&f);
}

static bool is_worthwhile(enum command_kind kind, size_t field_count, size_t field_size)
{
    struct buf field = {0};
    struct buf body = {0};
    for (size_t i = 0; i < field_size; i++) {
        buf_put_u8(&field, 'x');
    }
    for (size_t i = 0; i < field_count; i++) {
        wire_put_item(&body, 5, buf_bytes(&field));
    }
    bool worthwhile =
        precheck_is_worthwhile(&(struct command){.kind = kind, .body = buf_bytes(&body)});
    buf_deinit(&field);
    buf_deinit(&body);
    return worthwhile;
}

TEST(precheck, only_costly_commands_are_worth_another_thread)
{
    EXPECT(!is_worthwhile(COMMAND_WRITE, 300, 10));
    EXPECT(!is_worthwhile(COMMAND_WRITE, 10, 8000));
    EXPECT(is_worthwhile(COMMAND_WRITE, 300, 40));
    EXPECT(is_worthwhile(COMMAND_WRITE, 10, 30000));
    EXPECT(is_worthwhile(COMMAND_TRANSACTION, 10, 8000));
    EXPECT(!is_worthwhile(COMMAND_TRANSACTION, 1, LIMIT_MESSAGE_SIZE_MAX));
    EXPECT(!is_worthwhile(COMMAND_DELETE, 300, 40));
}
