/* SPDX-License-Identifier: Apache-2.0 */
/* The command `tidemark drill`, which rehearses a failover on a running cluster. */
#include <inttypes.h>
#include <unistd.h>

#include "base/mem.h"
#include "cli/commands.h"
#include "cli/drill/drill.h"
#include "io/io_posix.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire_message.h"

enum {
    ROWS_PER_LEADER = 20, /* through each node */
    TRANSFER_EVERY_MS = 500,
    WATCH_MS_MAX = 24 * 3600 * 1000,
    HASH_MS = 24 * 3600 * 1000,
};

static volatile sig_atomic_t interrupted; /* the signal; 0: none */

static void on_signal(int number)
{
    interrupted = number;
}

static uint64_t now_ms(const struct drill *d)
{
    return cluster_now_ms(d->cli->cluster);
}

static size_t count_voters(const struct roster *r, bool only_hashed)
{
    size_t count = 0;
    for (const struct roster_node *n = r->nodes; n < r->nodes + r->count; n++) {
        count += n->is_voter && (n->has_hash || !only_hashed) ? 1 : 0;
    }
    return count;
}

/* Keeps the gravest failure for the verdict, and prints the others. */
static void note_failure(struct drill *d, const struct err *e)
{
    bool replaces =
        d->failure.code == ERR_OK || (e->code == ERR_CORRUPT && d->failure.code != ERR_CORRUPT);
    if (d->failure.code != ERR_OK) {
        (void)cli_fail(d->cli, replaces ? &d->failure : e);
    }
    if (replaces) {
        d->failure = *e;
    }
}

/* --- under load --- */

/* Writes until every node has acknowledged 'count' further rows. */
static enum err_code await_rows(struct drill *d, uint64_t count, struct err *e)
{
    uint64_t wanted[LIMIT_NODES_MAX];
    for (size_t i = 0; i < LIMIT_NODES_MAX; i++) {
        wanted[i] = d->writers[i].flow.rows + count;
    }
    for (size_t i = 0; i < d->roster.count; i++) {
        const struct drill_writer *w = &d->writers[i];
        while (w->flow.rows < wanted[i] && interrupted == 0) {
            drill_load_step(d);
            if (now_ms(d) - w->flow.last_ms > d->cli->timeout_ms) {
                return err_set(e, ERR_DEADLINE, "%s has taken no write within --timeout: %s",
                               w->node->name,
                               w->failure.code != ERR_OK ? w->failure.text : "no response");
            }
        }
    }
    return ERR_OK;
}

static enum err_code transfer(struct drill *d, const struct roster_node *to, struct err *e)
{
    struct buf message = {0};
    wire_put_str(&message, PB_TRANSFER_LEADERSHIP_REQUEST_NAME, to->name);
    const struct cluster_request request = {.path = "/tidemark.v1.Admin/TransferLeadership",
                                            .message = buf_bytes(&message)};
    struct grpc_pending call = {0};
    uint64_t end_ms = now_ms(d) + d->cli->timeout_ms;
    uint64_t due_ms = 0;
    (void)err_set(e, ERR_DEADLINE, "no response within --timeout");
    while (d->leader != to && interrupted == 0 && now_ms(d) < end_ms && e->code != ERR_PERMISSION) {
        if (call.is_done) {
            if (call.outcome.status != GRPC_OK) {
                (void)grpc_outcome_err(&call.outcome, e);
            }
            grpc_pending_clear(&call);
            due_ms = now_ms(d) + TRANSFER_EVERY_MS;
        } else if (call.call == NULL && d->leader != NULL && now_ms(d) >= due_ms) {
            cluster_start(d->cli->cluster, d->leader->endpoint, &request, d->cli->timeout_ms,
                          &call);
        }
        drill_load_step(d);
    }
    grpc_pending_clear(&call);
    buf_deinit(&message);
    return d->leader == to || interrupted != 0
               ? ERR_OK
               : err_wrap(e, "cannot transfer the leadership to %s", to->name);
}

/* The first leader comes last, so the cluster ends as it began. */
static enum err_code lead_in_turn(struct drill *d, struct err *e)
{
    const struct roster *r = &d->roster;
    enum err_code code = await_rows(d, ROWS_PER_LEADER, e);
    size_t first = d->leader != NULL ? (size_t)(d->leader - r->nodes) : 0;
    for (size_t i = 1; i <= r->count && code == ERR_OK; i++) {
        const struct roster_node *n = &r->nodes[(first + i) % r->count];
        if (n->is_voter) {
            code = transfer(d, n, e);
            code = code == ERR_OK ? await_rows(d, ROWS_PER_LEADER, e) : code;
        }
    }
    return code;
}

static enum err_code watch(struct drill *d, struct err *e)
{
    enum err_code code = await_rows(d, 1, e);
    if (code != ERR_OK) {
        return code;
    }
    cli_note(d->cli, "watching: you can stop nodes or cut links now; Ctrl-C ends the watch early");
    uint64_t end_ms = now_ms(d) + flag_uint(d->cli->flags, "watch");
    while (now_ms(d) < end_ms && interrupted == 0) {
        drill_load_step(d);
    }
    if (interrupted == SIGINT) {
        interrupted = 0;
    }
    /* A cluster that can be read but takes no writes must not pass. */
    end_ms = now_ms(d) + d->cli->timeout_ms;
    for (uint64_t rows = d->flow.rows; d->flow.rows == rows && interrupted == 0;) {
        if (now_ms(d) >= end_ms) {
            return err_set(e, ERR_DEADLINE, "the cluster takes no writes at the end of the watch");
        }
        drill_load_step(d);
    }
    return ERR_OK;
}

/* --- the checks --- */

static enum err_code check_rows(struct drill *d, struct err *e)
{
    enum err_code code = drill_table_read(d, e);
    if (code != ERR_OK) {
        return code;
    }
    d->has_read_rows = true;
    struct drill_totals t = drill_ledger_totals(&d->ledger);
    if (t.lost > 0) {
        cli_note(d->cli, "the first lost row is number %" PRIu64, t.first_lost);
    }
    if (t.lost + t.doubled + t.foreign == 0) {
        return ERR_OK;
    }
    return err_set(e, ERR_CORRUPT,
                   "the drill failed: of %" PRIu64 " acknowledged rows, %" PRIu64
                   " lost and %" PRIu64 " doubled; %" PRIu64
                   " found that were never sent. Keep the nodes' logs",
                   t.acknowledged, t.lost, t.doubled, t.foreign);
}

static enum err_code check_agreement(struct drill *d, bool watches, struct err *e)
{
    struct roster *r = &d->roster;
    cli_note(d->cli, "comparing the nodes, each of which reads all its rows");
    enum err_code code = roster_compare(r, &(struct roster_patience){HASH_MS, &interrupted}, e);
    /* The operator may have left a minority stopped. */
    bool suffices = r->hashed_count == r->count ||
                    (watches && count_voters(r, true) > count_voters(r, false) / 2);
    if (code == ERR_OK && !suffices) {
        return err_set(e, ERR_UNAVAILABLE,
                       "the comparison is incomplete: only %zu of %zu nodes responded with a hash",
                       r->hashed_count, r->count);
    }
    if (code == ERR_OK || code == ERR_CORRUPT) {
        d->agreement = code == ERR_OK ? DRILL_AGREE : DRILL_DIFFER;
    }
    return code;
}

/* --- the command --- */

static void exercise(struct drill *d, bool watches)
{
    struct err e = {0};
    cli_note(d->cli, "writing to the database %s through %zu nodes", d->database, d->roster.count);
    drill_load_start(d);
    if ((watches ? watch(d, &e) : lead_in_turn(d, &e)) != ERR_OK) {
        note_failure(d, &e);
    }
    drill_load_stop(d);
    if (interrupted == 0 && check_rows(d, &e) != ERR_OK) {
        note_failure(d, &e);
    }
    if (interrupted == 0 && check_agreement(d, watches, &e) != ERR_OK) {
        note_failure(d, &e);
    }
    if (interrupted != 0 && d->failure.code == ERR_OK) {
        (void)err_set(&d->failure, ERR_CANCELLED, "interrupted");
    }
}

static enum cli_exit rehearse(struct drill *d, bool watches)
{
    struct err e = {0};
    (void)snprintf(d->database, sizeof d->database, "drill_%016" PRIx64,
                   io_entropy_u64(io_posix()));
    enum err_code created = drill_table_create(d, &e);
    if (created == ERR_OK) {
        exercise(d, watches);
    } else {
        (void)err_wrap(&e, "cannot create the drill's database");
        note_failure(d, &e);
    }
    if (created != ERR_PERMISSION && drill_table_drop(d, &e) != ERR_OK) {
        note_failure(d, &e);
    }
    if (created == ERR_OK) {
        drill_report(d);
    }
    enum cli_exit exit = cli_done(d->cli);
    return d->failure.code == ERR_OK ? exit : cli_fail(d->cli, &d->failure);
}

static void note_unreached(const struct roster *r)
{
    for (const struct roster_node *n = r->nodes; n < r->nodes + r->count; n++) {
        struct err e;
        if (roster_check_reach(n, &e) != ERR_OK) {
            cli_note(r->cli, "node %s: %s", n->name, e.text);
        }
    }
}

static enum cli_exit check_cluster(struct drill *d, bool watches)
{
    struct roster *r = &d->roster;
    struct err e = {0};
    if (roster_find(r, d->cli, &e) != ERR_OK) {
        return cli_fail(d->cli, &e);
    }
    if (!r->is_healthy) {
        note_unreached(r);
        (void)err_set(&e, ERR_STATE, "a drill needs a healthy cluster; see 'tidemark status'");
        (void)cli_fail(d->cli, &e);
        return CLI_UNHEALTHY;
    }
    for (const struct roster_node *n = r->nodes; n < r->nodes + r->count; n++) {
        if (roster_check_reach(n, &e) != ERR_OK) {
            (void)err_wrap(&e, "cannot write through %s", n->name);
            return cli_fail(d->cli, &e);
        }
    }
    if (!watches && count_voters(r, false) < 2) {
        (void)err_set(
            &e, ERR_STATE,
            "there is no second voter to take the leadership; rehearse a restart with --watch");
        return cli_fail(d->cli, &e);
    }
    return CLI_OK;
}

static enum cli_exit ask_consent(struct cli *cli, bool watches)
{
    if (flag_switch(cli->flags, "yes")) {
        return CLI_OK;
    }
    if (isatty(STDIN_FILENO) == 0) {
        return cli_usage(cli, "there is no terminal to ask for confirmation: pass --yes");
    }
    if (cli_confirm(cli, watches
                             ? "Write to a scratch database, and let every node read all its rows?"
                             : "Transfer the leadership to each voter? Writes pause briefly, "
                               "and every node then reads all its rows.")) {
        return CLI_OK;
    }
    cli_note(cli, "nothing was changed");
    return CLI_FAILED;
}

static enum cli_exit run_drill(struct cli *cli)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
    enum { SIGNAL_COUNT = sizeof signals / sizeof *signals };
    bool watches = flag_is_set(cli->flags, "watch");
    struct drill *d = mem_zalloc(sizeof *d);
    d->cli = cli;
    enum cli_exit exit = check_cluster(d, watches);
    exit = exit == CLI_OK ? ask_consent(cli, watches) : exit;
    if (exit == CLI_OK) {
        const struct sigaction stop = {.sa_handler = on_signal, .sa_flags = SA_RESTART};
        struct sigaction before[SIGNAL_COUNT];
        interrupted = 0;
        for (size_t i = 0; i < SIGNAL_COUNT; i++) {
            (void)sigaction(signals[i], &stop, &before[i]);
            if (signals[i] == SIGHUP && before[i].sa_handler == SIG_IGN) {
                (void)sigaction(SIGHUP, &before[i], NULL); /* under nohup */
            }
        }
        exit = rehearse(d, watches);
        for (size_t i = 0; i < SIGNAL_COUNT; i++) {
            (void)sigaction(signals[i], &before[i], NULL);
        }
    }
    drill_ledger_deinit(&d->ledger);
    mem_free(d);
    return exit;
}

static const struct flag_definition flags[] = {
    {.name = "watch",
     .type = FLAG_DURATION,
     .value_name = "DURATION",
     .help = "change no leader, and report what happens while you stop nodes or cut links",
     .min = 1,
     .max = WATCH_MS_MAX},
    {.name = "yes", .type = FLAG_SWITCH, .help = "do not ask for confirmation"},
};

static const struct cli_command commands[] = {
    {.path = "drill",
     .arguments = "",
     .summary = "rehearse a failover, and check that no write is lost",
     .details =
         "  Writes numbered rows to a scratch database through every node, and transfers the\n"
         "  leadership to each voter in turn. Exits with 1 if rows are lost or doubled or the\n"
         "  nodes differ, and with 4 if the cluster is not healthy at the start.",
     .flags = flags,
     .flag_count = sizeof flags / sizeof *flags,
     .run = run_drill},
};

const struct cli_commands commands_of_drill = CLI_COMMANDS(commands);
