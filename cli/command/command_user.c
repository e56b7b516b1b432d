/* SPDX-License-Identifier: Apache-2.0 */
/* The commands `tidemark user create|password|drop|grant|revoke|list` and `tidemark token
 * create|revoke|list`. */
#include <string.h>
#include <unistd.h>

#include "base/text/utc_text.h"
#include "cli/commands.h"
#include "csv/time_text.h"
#include "io/io_posix.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/tidemark/v1/users.fields.h"
#include "proto/tidemark/v1/users.pb-c.h"
#include "proto/wire.h"

/* --- changes --- */

static enum err_code read_new_password(struct cli *cli, char dst[SECRET_FILE_SIZE_MAX + 1],
                                       struct err *e)
{
    const char *path = flag_text(cli->flags, "new-password-file");
    if (path != NULL || isatty(STDIN_FILENO) == 0) {
        return secret_file_read(io_posix(), path != NULL ? path : "/dev/stdin", dst, e);
    }
    char again[SECRET_FILE_SIZE_MAX + 1];
    enum err_code code = credentials_prompt("New password", dst, e);
    if (code == ERR_OK) {
        code = credentials_prompt("New password again", again, e);
    }
    if (code == ERR_OK && strcmp(dst, again) != 0) {
        return err_set(e, ERR_INVALID, "the two passwords differ");
    }
    return code;
}

/* Begins a CreateUserRequest or a SetPasswordRequest. It prompts for the login password before the
 * new password. */
static enum cli_exit put_user_and_password(struct cli *cli, struct buf *message)
{
    char password[SECRET_FILE_SIZE_MAX + 1];
    struct err e = {0};
    if (cli_open_cluster(cli, &e) != ERR_OK) {
        return cli_fail(cli, &e);
    }
    if (read_new_password(cli, password, &e) != ERR_OK) {
        return cli_usage(cli,
                         "cannot read the new password: %s; give it with --new-password-file, on "
                         "standard input or at a terminal",
                         e.text);
    }
    const char *user = cli_argument(cli, 0);
    wire_put_str(message, PB_CREATE_USER_REQUEST_USER, user != NULL ? user : "");
    wire_put_str(message, PB_CREATE_USER_REQUEST_PASSWORD, password);
    return CLI_OK;
}

static enum cli_exit run_create(struct cli *cli)
{
    struct buf message = {0};
    enum cli_exit exit = put_user_and_password(cli, &message);
    if (exit != CLI_OK) {
        return exit;
    }
    wire_put_uint(&message, PB_CREATE_USER_REQUEST_ADMIN, flag_switch(cli->flags, "admin"));
    wire_put_uint(&message, PB_CREATE_USER_REQUEST_IF_NOT_EXISTS,
                  flag_switch(cli->flags, "if-not-exists"));
    exit = cli_change(cli, "/tidemark.v1.Admin/CreateUser", &message, ERR_EXISTS, "created");
    if (exit == CLI_OK && cli->credentials.authorization[0] == '\0') {
        cli_note(cli, "the first user is an admin; every node demands a login from now on");
    }
    return exit;
}

static enum cli_exit run_password(struct cli *cli)
{
    struct buf message = {0};
    enum cli_exit exit = put_user_and_password(cli, &message);
    return exit != CLI_OK
               ? exit
               : cli_change(cli, "/tidemark.v1.Admin/SetPassword", &message, ERR_OK, "changed");
}

static enum cli_exit run_drop(struct cli *cli)
{
    char question[200];
    (void)snprintf(question, sizeof question, "Drop user '%.80s' with all grants and tokens?",
                   cli_argument(cli, 0));
    if (!flag_switch(cli->flags, "yes") && !cli_confirm(cli, question)) {
        cli_note(cli, "nothing was dropped");
        return CLI_FAILED;
    }
    struct buf message = {0};
    wire_put_str(&message, PB_DROP_USER_REQUEST_USER, cli_argument(cli, 0));
    wire_put_uint(&message, PB_DROP_USER_REQUEST_IF_EXISTS, flag_switch(cli->flags, "if-exists"));
    return cli_change(cli, "/tidemark.v1.Admin/DropUser", &message, ERR_NOT_FOUND, "dropped");
}

static enum cli_exit change_rights(struct cli *cli, const char *path, const char *done)
{
    const char *object = cli_argument(cli, 2);
    const char *database = flag_text(cli->flags, "database");
    struct cli_table name = {.database = object != NULL ? object : database};
    struct err e = {0};
    if (object != NULL && (database != NULL || strchr(object, '.') != NULL) &&
        cli_table_of(cli, object, &name, &e) != ERR_OK) {
        return cli_usage(cli, "%s", e.text);
    }
    struct buf message = {0};
    wire_put_str(&message, PB_GRANT_REQUEST_USER, cli_argument(cli, 0));
    for (const char *p = cli_argument(cli, 1); *p != '\0'; p += strspn(p, ", ")) {
        size_t size = strcspn(p, ", ");
        wire_put_bytes(&message, PB_GRANT_REQUEST_RIGHTS, bytes_of(p, size));
        p += size;
    }
    wire_put_str(&message, PB_GRANT_REQUEST_DATABASE, name.database != NULL ? name.database : "");
    wire_put_str(&message, PB_GRANT_REQUEST_TABLE, name.table != NULL ? name.table : "");
    return cli_change(cli, path, &message, ERR_OK, done);
}

static enum cli_exit run_grant(struct cli *cli)
{
    return change_rights(cli, "/tidemark.v1.Admin/Grant", "granted");
}

static enum cli_exit run_revoke(struct cli *cli)
{
    return change_rights(cli, "/tidemark.v1.Admin/Revoke", "revoked");
}

/* --- tokens --- */

/* Begins a CreateTokenRequest or a RevokeTokenRequest. */
static void put_token_name(struct cli *cli, struct buf *message)
{
    const char *user = flag_text(cli->flags, "for");
    wire_put_str(message, PB_CREATE_TOKEN_REQUEST_USER, user != NULL ? user : "");
    wire_put_str(message, PB_CREATE_TOKEN_REQUEST_NAME, cli_argument(cli, 0));
}

/* Unless a format is asked for, the output is a valid --token-file. */
static void print_token(struct cli *cli, const char *token)
{
    static const char *const columns[] = {"name", "token"};
    if (!flag_is_given(cli->flags, "format")) {
        text_sink_str(&cli->out, token);
        text_sink_str(&cli->out, "\n");
        return;
    }
    struct record_writer *w = cli_single(cli, columns, 2);
    record_str(w, cli_argument(cli, 0));
    record_str(w, token);
    record_close(w);
}

static enum cli_exit run_create_token(struct cli *cli)
{
    struct buf message = {0};
    struct buf reply = {0};
    struct err e = {0};
    bool ambiguous = false;
    ProtobufCMessage *answer = NULL;
    put_token_name(cli, &message);
    struct cluster_request request = {.path = "/tidemark.v1.Admin/CreateToken",
                                      .message = buf_bytes(&message)};
    enum err_code code = cli_open_cluster(cli, &e);
    if (code == ERR_OK) {
        code = cluster_call(cli->cluster, &request, &reply, &ambiguous, &e);
    }
    if (code == ERR_OK) {
        code = cluster_unpack(&tidemark__v1__create_token_response__descriptor, buf_bytes(&reply),
                              &answer, &e);
    }
    buf_deinit(&message);
    buf_deinit(&reply);
    if (code != ERR_OK) {
        return cli_fail_change(cli, &e, ambiguous);
    }
    print_token(cli, ((Tidemark__V1__CreateTokenResponse *)answer)->token);
    protobuf_c_message_free_unpacked(answer, NULL);
    return cli_done(cli);
}

static enum cli_exit run_revoke_token(struct cli *cli)
{
    struct buf message = {0};
    put_token_name(cli, &message);
    wire_put_uint(&message, PB_REVOKE_TOKEN_REQUEST_IF_EXISTS,
                  flag_switch(cli->flags, "if-exists"));
    return cli_change(cli, "/tidemark.v1.Admin/RevokeToken", &message, ERR_NOT_FOUND, "revoked");
}

/* --- lists --- */

static void put_grants(struct record_writer *w, const Tidemark__V1__User *u)
{
    if (u->n_grants == 0 || u->backup != 0) {
        record_str(w, u->name);
        record_bool(w, u->admin != 0);
        if (u->backup != 0) {
            record_str(w, "BACKUP");
        } else {
            record_null(w);
        }
        record_null(w);
        record_null(w);
    }
    for (size_t i = 0; i < u->n_grants; i++) {
        const Tidemark__V1__UserGrant *g = u->grants[i];
        struct buf rights = {0};
        for (size_t k = 0; k < g->n_rights; k++) {
            buf_printf(&rights, "%s%s", k > 0 ? " " : "", g->rights[k]);
        }
        record_str(w, u->name);
        record_bool(w, u->admin != 0);
        record_text(w, buf_bytes(&rights));
        record_str(w, g->database);
        if (g->table[0] == '\0') {
            record_null(w);
        } else {
            record_str(w, g->table);
        }
        buf_deinit(&rights);
    }
}

static void put_tokens(struct record_writer *w, const Tidemark__V1__User *u)
{
    for (size_t i = 0; i < u->n_tokens; i++) {
        char time[UTC_TEXT_SIZE];
        record_str(w, u->name);
        record_str(w, u->tokens[i]->name);
        record_str(w, utc_text_print((int64_t)u->tokens[i]->created_ms, 3, time));
    }
}

static enum cli_exit list(struct cli *cli, const char *name, const char *const *columns,
                          size_t count,
                          void (*put)(struct record_writer *, const Tidemark__V1__User *))
{
    Tidemark__V1__ListUsersRequest request = TIDEMARK__V1__LIST_USERS_REQUEST__INIT;
    ProtobufCMessage *message = NULL;
    struct err e = {0};
    if (cli_ask(cli, "/tidemark.v1.Admin/ListUsers", &request.base,
                &tidemark__v1__list_users_response__descriptor, &message, &e) != ERR_OK) {
        return cli_fail(cli, &e);
    }
    const Tidemark__V1__ListUsersResponse *answer = (Tidemark__V1__ListUsersResponse *)message;
    struct record_writer *w = cli_list(cli, name, columns, count);
    for (size_t i = 0; i < answer->n_users; i++) {
        put(w, answer->users[i]);
    }
    record_close(w);
    protobuf_c_message_free_unpacked(message, NULL);
    return cli_done(cli);
}

static enum cli_exit run_list(struct cli *cli)
{
    static const char *const columns[] = {"user", "admin", "rights", "database", "table"};
    return list(cli, "users", columns, sizeof columns / sizeof columns[0], put_grants);
}

static enum cli_exit run_list_tokens(struct cli *cli)
{
    static const char *const columns[] = {"user", "name", "created"};
    return list(cli, "tokens", columns, sizeof columns / sizeof columns[0], put_tokens);
}

/* The flags of 'user create'. 'user password' uses only the first entry. */
static const struct flag_definition create_flags[] = {
    {.name = "new-password-file",
     .type = FLAG_FILE,
     .value_name = "FILE",
     .help = "a file with the new password; the default is a prompt, or else standard input"},
    {.name = "admin", .type = FLAG_SWITCH, .help = "give the user all privileges"},
    {.name = "if-not-exists", .type = FLAG_SWITCH, .help = "do nothing if the user exists"},
};

static const struct flag_definition drop_flags[] = {
    {.name = "if-exists", .type = FLAG_SWITCH, .help = "do nothing if there is no such user"},
    {.name = "yes", .type = FLAG_SWITCH, .help = "do not ask for confirmation"},
};

/* The flags of 'token revoke'. 'token create' uses only the first entry. */
static const struct flag_definition token_flags[] = {
    {.name = "for",
     .type = FLAG_TEXT,
     .value_name = "USER",
     .help = "the owner of the token, if it is not the user who is logged in"},
    {.name = "if-exists", .type = FLAG_SWITCH, .help = "do nothing if there is no such token"},
};

static const char rights_details[] =
    "  PRIVILEGES is a list such as select,insert. The privileges are select, insert, update,\n"
    "  delete and all, which also allows creating, altering and dropping tables. A privilege on a\n"
    "  database covers all its tables. The privileges admin and backup take no database.";

static const struct cli_command commands[] = {
    {.path = "user create",
     .arguments = "NAME",
     .arguments_min = 1,
     .arguments_max = 1,
     .summary = "create a user with a password",
     .details = "  The first user is an admin. From then on, every node demands a login.",
     .flags = create_flags,
     .flag_count = 3,
     .run = run_create},
    {.path = "user password",
     .arguments = "[NAME]",
     .arguments_max = 1,
     .summary = "change your own password, or that of another user",
     .flags = create_flags,
     .flag_count = 1,
     .run = run_password},
    {.path = "user drop",
     .arguments = "NAME",
     .arguments_min = 1,
     .arguments_max = 1,
     .summary = "drop a user with all grants and tokens",
     .flags = drop_flags,
     .flag_count = 2,
     .run = run_drop},
    {.path = "user grant",
     .arguments = "NAME PRIVILEGES [DB[.TABLE]]",
     .arguments_min = 2,
     .arguments_max = 3,
     .summary = "give a user privileges on a database or table",
     .details = rights_details,
     .run = run_grant},
    {.path = "user revoke",
     .arguments = "NAME PRIVILEGES [DB[.TABLE]]",
     .arguments_min = 2,
     .arguments_max = 3,
     .summary = "take privileges from a user",
     .details = rights_details,
     .run = run_revoke},
    {.path = "user list",
     .arguments = "",
     .summary = "list the users, with one line for each grant",
     .details = "  A user who is not an admin sees only their own lines.",
     .run = run_list},
    {.path = "token create",
     .arguments = "NAME",
     .arguments_min = 1,
     .arguments_max = 1,
     .summary = "create a token that logs in with the privileges of its user",
     .details = "  The token is printed only once. Redirect the output to get a --token-file.",
     .flags = token_flags,
     .flag_count = 1,
     .run = run_create_token},
    {.path = "token revoke",
     .arguments = "NAME",
     .arguments_min = 1,
     .arguments_max = 1,
     .summary = "revoke a token, and end the streams that use it",
     .flags = token_flags,
     .flag_count = 2,
     .run = run_revoke_token},
    {.path = "token list",
     .arguments = "",
     .summary = "list the names and owners of tokens",
     .run = run_list_tokens},
};

const struct cli_commands commands_of_users = CLI_COMMANDS(commands);
