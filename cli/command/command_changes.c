/* SPDX-License-Identifier: Apache-2.0 */
/* The commands of the change stream: tidemark changes, and tidemark slot create, list and drop.
 *
 * The client cannot make another call while it reads a stream. To confirm what it has printed,
 * "changes" therefore ends the stream between two LSNs, advances the slot, and opens a new stream.
 * After a failover it continues in the same way, and skips the changes that it has already
 * printed. */
#include <signal.h>

#include "base/lsn.h"
#include "cli/commands.h"
#include "io/io_posix.h"
#include "proto/message.h"
#include "proto/tidemark/v1/changes.fields.h"
#include "proto/tidemark/v1/changes.pb-c.h"
#include "proto/wire_message.h"

enum { CONFIRM_MS = 250, RETRY_MS = 500 };

static volatile sig_atomic_t interrupted;

/* --- slots --- */

/* Sends a slot request. The error 'echo' counts as success if an earlier attempt, whose response
 * was lost, may have caused it. */
static enum err_code change_slot(struct cli *cli, const char *path, const ProtobufCMessage *request,
                                 enum err_code echo, uint64_t *lsn, struct err *e)
{
    struct buf packed = {0};
    struct buf reply = {0};
    bool ambiguous = false;
    cluster_pack(request, &packed);
    enum err_code code = cluster_call(
        cli->cluster, &(struct cluster_request){path, buf_bytes(&packed), CLUSTER_QUICK}, &reply,
        &ambiguous, e);
    (void)wire_read_one(buf_bytes(&reply), wire_to_uint(PB_SLOT_RESPONSE_CONFIRMED_LSN, lsn));
    buf_deinit(&packed);
    buf_deinit(&reply);
    return code == echo && ambiguous ? ERR_OK : code;
}

static enum err_code create_slot(struct cli *cli, const char *plugin, uint64_t *lsn, struct err *e)
{
    Tidemark__V1__CreateSlotRequest request;
    tidemark__v1__create_slot_request__init(&request);
    request.slot = message_text(cli_argument(cli, 0));
    request.plugin = message_text(plugin);
    return change_slot(cli, "/tidemark.v1.Changes/CreateSlot", &request.base, ERR_EXISTS, lsn, e);
}

static void record_lsn(struct record_writer *w, uint64_t lsn)
{
    char text[LSN_TEXT_SIZE];
    if (lsn == 0) {
        record_null(w);
    } else {
        record_str(w, lsn_print(lsn, text));
    }
}

static enum cli_exit run_create(struct cli *cli)
{
    static const char *const columns[] = {"slot", "confirmed_lsn"};
    enum cli_exit exit = CLI_OK;
    struct err e = {0};
    uint64_t lsn = 0;
    if (cli_cluster(cli, &exit) == NULL) {
        return exit;
    }
    if (create_slot(cli, flag_text(cli->flags, "plugin"), &lsn, &e) != ERR_OK) {
        return cli_fail(cli, &e);
    }
    struct record_writer *w = cli_single(cli, columns, 2);
    record_str(w, cli_argument(cli, 0));
    record_lsn(w, lsn);
    record_close(w);
    return cli_done(cli);
}

static enum cli_exit run_drop(struct cli *cli)
{
    static const char *const columns[] = {"slot"};
    enum cli_exit exit = CLI_OK;
    struct err e = {0};
    uint64_t lsn = 0;
    if (cli_cluster(cli, &exit) == NULL) {
        return exit;
    }
    Tidemark__V1__DropSlotRequest request;
    tidemark__v1__drop_slot_request__init(&request);
    request.slot = message_text(cli_argument(cli, 0));
    if (change_slot(cli, "/tidemark.v1.Changes/DropSlot", &request.base, ERR_NOT_FOUND, &lsn, &e) !=
        ERR_OK) {
        return cli_fail(cli, &e);
    }
    struct record_writer *w = cli_single(cli, columns, 1);
    record_str(w, request.slot);
    record_close(w);
    return cli_done(cli);
}

static enum cli_exit run_list(struct cli *cli)
{
    static const char *const columns[] = {"slot", "plugin", "confirmed_lsn", "retained_bytes",
                                          "lost"};
    Tidemark__V1__ListSlotsRequest request;
    tidemark__v1__list_slots_request__init(&request);
    ProtobufCMessage *message = NULL;
    struct err e = {0};
    if (cli_ask(cli, "/tidemark.v1.Changes/ListSlots", &request.base,
                &tidemark__v1__list_slots_response__descriptor, &message, &e) != ERR_OK) {
        return cli_fail(cli, &e);
    }
    const Tidemark__V1__ListSlotsResponse *response = (Tidemark__V1__ListSlotsResponse *)message;
    struct record_writer *w = cli_list(cli, "slots", columns, 5);
    for (size_t i = 0; i < response->n_slots; i++) {
        const Tidemark__V1__Slot *slot = response->slots[i];
        record_str(w, slot->name);
        record_str(w, slot->plugin);
        record_lsn(w, slot->confirmed_lsn);
        record_uint(w, slot->retained_bytes);
        record_bool(w, slot->lost);
    }
    record_close(w);
    protobuf_c_message_free_unpacked(message, NULL);
    return cli_done(cli);
}

/* --- changes --- */

struct consumer {
    struct cli *cli;
    bool follow;
    bool peek;
    bool connected;        /* a response has arrived on any stream */
    bool heard;            /* a response has arrived on the current stream */
    bool malformed;        /* a response could not be read */
    uint64_t end_lsn;      /* the end LSN that the first response reported */
    uint64_t complete_lsn; /* all changes up to this LSN are printed */
    uint64_t lsn;          /* LSN of the last printed change */
    uint64_t count;        /* number of changes printed at 'lsn' */
    bool unconfirmed;
    uint64_t confirm_ms; /* when the next confirmation is due */
    bool wants_pause;
    struct buf line; /* the pieces of a long change so far */
};

static bool is_finished(const struct consumer *c)
{
    return interrupted != 0 || (!c->follow && c->connected && c->complete_lsn >= c->end_lsn);
}

/* Records that all changes up to 'lsn' are printed. Returns whether the stream should end here. */
static bool reach(struct consumer *c, uint64_t lsn)
{
    c->complete_lsn = lsn > c->complete_lsn ? lsn : c->complete_lsn;
    return c->lsn <= c->complete_lsn && (is_finished(c) || (c->unconfirmed && c->wants_pause));
}

/* Prints a change, unless it was already printed. Returns false if the stream should end before
 * this change. */
static bool print_change(struct consumer *c, const Tidemark__V1__Change *change)
{
    if (change->lsn > c->lsn && reach(c, change->lsn - 1)) {
        return false;
    }
    if (change->lsn == c->lsn && change->seq < c->count) {
        return true;
    }
    buf_put_bytes(&c->line, bytes_of(change->json.data, change->json.len));
    if (!change->continues) {
        buf_put_u8(&c->line, '\n');
        text_sink_put(&c->cli->out, buf_bytes(&c->line));
        buf_reset(&c->line);
        c->lsn = change->lsn;
        c->count = change->seq + 1;
        c->unconfirmed = !c->peek;
    }
    return true;
}

static enum cluster_wish take_response(void *context, struct bytes message)
{
    struct consumer *c = context;
    ProtobufCMessage *unpacked = NULL;
    if (cluster_unpack(&tidemark__v1__read_changes_response__descriptor, message, &unpacked,
                       NULL) != ERR_OK) {
        c->malformed = true;
        return CLUSTER_STOP;
    }
    const Tidemark__V1__ReadChangesResponse *r = (Tidemark__V1__ReadChangesResponse *)unpacked;
    if (!c->connected) {
        c->end_lsn = r->end_lsn;
    }
    c->connected = true;
    c->heard = true;
    c->wants_pause = io_posix_now_ms() >= c->confirm_ms;
    bool goes_on = true;
    for (size_t i = 0; i < r->n_changes && goes_on; i++) {
        goes_on = print_change(c, r->changes[i]);
    }
    goes_on = goes_on && !reach(c, r->complete_lsn);
    protobuf_c_message_free_unpacked(unpacked, NULL);
    return text_sink_flush(&c->cli->out) && goes_on ? CLUSTER_GO_ON : CLUSTER_STOP;
}

static enum err_code read_stream(struct consumer *c, struct err *e)
{
    struct buf request = {0};
    wire_put_str(&request, PB_READ_CHANGES_REQUEST_SLOT, cli_argument(c->cli, 0));
    wire_put_uint(&request, PB_READ_CHANGES_REQUEST_AFTER_LSN, c->complete_lsn);
    wire_put_uint(&request, PB_READ_CHANGES_REQUEST_FOLLOW, 1);
    const struct cluster_request call = {"/tidemark.v1.Changes/ReadChanges", buf_bytes(&request),
                                         CLUSTER_RESUMED};
    buf_reset(&c->line);
    c->heard = false;
    c->confirm_ms = io_posix_now_ms() + CONFIRM_MS;
    enum err_code code = cluster_stream(c->cli->cluster, &call, take_response, c, e);
    buf_deinit(&request);
    if (c->malformed) {
        return err_set(e, ERR_CORRUPT, "the node sent a malformed response");
    }
    return code == ERR_CANCELLED ? ERR_OK : code;
}

static enum err_code confirm(struct consumer *c, struct err *e)
{
    Tidemark__V1__AdvanceSlotRequest request;
    tidemark__v1__advance_slot_request__init(&request);
    request.slot = message_text(cli_argument(c->cli, 0));
    request.lsn = c->complete_lsn;
    uint64_t lsn = 0;
    enum err_code code =
        change_slot(c->cli, "/tidemark.v1.Changes/AdvanceSlot", &request.base, ERR_OK, &lsn, e);
    c->unconfirmed = code != ERR_OK || c->lsn > c->complete_lsn;
    return code;
}

static bool is_transient(enum err_code code)
{
    return code == ERR_UNAVAILABLE || code == ERR_DEADLINE || code == ERR_UNKNOWN_OUTCOME ||
           code == ERR_NOT_LEADER || code == ERR_IO;
}

static enum err_code consume(struct consumer *c, struct err *e)
{
    struct endpoint_list *endpoints = cluster_endpoints(c->cli->cluster);
    bool reported = false;
    for (;;) {
        enum err_code code = read_stream(c, e);
        if (c->cli->out.failed) {
            return ERR_OK; /* cli_done() reports the output error */
        }
        if (code == ERR_OK && c->unconfirmed) {
            code = confirm(c, e);
        }
        if (code == ERR_OK && is_finished(c)) {
            return ERR_OK;
        }
        bool may_retry = c->heard || (c->follow && c->connected);
        if (code != ERR_OK && (!is_transient(code) || !may_retry || interrupted != 0)) {
            return code;
        }
        if (code != ERR_OK && (c->heard || !reported)) {
            cli_note(c->cli, "reconnecting: %s", e->text);
        }
        reported = code != ERR_OK;
        if (code != ERR_OK) {
            endpoint_list_failed(endpoints, endpoints->current, NULL);
            cluster_wait(c->cli->cluster, c->heard ? 0 : RETRY_MS);
        }
    }
}

static void on_signal(int number)
{
    (void)number;
    interrupted = 1;
}

static enum cli_exit run_changes(struct cli *cli)
{
    struct consumer c = {.cli = cli,
                         .follow = flag_switch(cli->flags, "follow"),
                         .peek = flag_switch(cli->flags, "peek")};
    const char *after = flag_text(cli->flags, "after");
    if (after != NULL && !lsn_parse(bytes_str(after), &c.complete_lsn)) {
        return cli_usage(cli, "--after must be an LSN such as 0/1A3");
    }
    enum cli_exit exit = CLI_OK;
    if (cli_cluster(cli, &exit) == NULL) {
        return exit;
    }
    struct err e = {0};
    uint64_t lsn = 0;
    enum err_code code =
        flag_switch(cli->flags, "create") ? create_slot(cli, "json", &lsn, &e) : ERR_OK;
    if (code != ERR_OK && code != ERR_EXISTS) {
        return cli_fail(cli, &e);
    }
    /* The first signal ends the output after a whole transaction, and the second at once. */
    struct sigaction stop = {.sa_handler = on_signal, .sa_flags = (int)(SA_RESETHAND | SA_RESTART)};
    struct sigaction before[2];
    interrupted = 0;
    (void)sigaction(SIGINT, &stop, &before[0]);
    (void)sigaction(SIGTERM, &stop, &before[1]);
    code = consume(&c, &e);
    (void)sigaction(SIGINT, &before[0], NULL);
    (void)sigaction(SIGTERM, &before[1], NULL);
    buf_deinit(&c.line);
    return code == ERR_OK ? cli_done(cli) : cli_fail(cli, &e);
}

static const struct flag_definition changes_flags[] = {
    {.name = "follow", .type = FLAG_SWITCH, .help = "wait for new changes until interrupted"},
    {.name = "peek", .type = FLAG_SWITCH, .help = "do not advance the slot"},
    {.name = "after",
     .type = FLAG_TEXT,
     .value_name = "LSN",
     .help = "skip the changes up to this LSN"},
    {.name = "create", .type = FLAG_SWITCH, .help = "create the slot if it does not exist"},
};

static const struct flag_definition create_flags[] = {
    {.name = "plugin",
     .type = FLAG_CHOICE,
     .value_name = "NAME",
     .default_value = "json",
     .choices = "json|test_decoding",
     .help = "the form in which the SQL functions return the changes"},
};

static const struct cli_command commands[] = {
    {.path = "changes",
     .arguments = "SLOT",
     .arguments_min = 1,
     .arguments_max = 1,
     .summary = "print the changes of a replication slot as JSON lines",
     .details =
         "  The slot advances after the lines are written, so the next run continues there.\n"
         "  If a node fails, the command continues on another one of --endpoints.",
     .flags = changes_flags,
     .flag_count = sizeof changes_flags / sizeof changes_flags[0],
     .run = run_changes},
    {.path = "slot create",
     .arguments = "SLOT",
     .arguments_min = 1,
     .arguments_max = 1,
     .summary = "create a replication slot, which keeps all changes from now on",
     .details = "  This needs the setting wal_level = logical.",
     .flags = create_flags,
     .flag_count = 1,
     .run = run_create},
    {.path = "slot list",
     .arguments = "",
     .summary = "list the replication slots",
     .run = run_list},
    {.path = "slot drop",
     .arguments = "SLOT",
     .arguments_min = 1,
     .arguments_max = 1,
     .summary = "drop a replication slot and the changes that it holds back",
     .run = run_drop},
};

const struct cli_commands commands_of_changes = CLI_COMMANDS(commands);
