/* SPDX-License-Identifier: Apache-2.0 */
/* The commands `tidemark recover`, which takes the steps of proto/recovery_plan.h, and
 * `tidemark node rejoin`. */
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "cli/backup/backup_commands.h"
#include "cli/commands.h"
#include "cli/doctor/doctor.h"
#include "cli/recover/survivors.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/tidemark/v1/admin.pb-c.h"
#include "proto/wire.h"

enum {
    POLL_MS = 200,
    STEP_PATIENCE_MS = 60000, /* for a step after the seed, unless --timeout is longer */
    SEED_REQUESTS_MAX = 3,
};

struct recovery_run {
    struct cli *cli;
    struct recovery_wish wish;
    struct survivors survivors;
    struct recovery_plan plan;
    uint64_t since_ms;     /* when the plan last changed, or a node was last seen at work */
    uint64_t confirmed_id; /* the seed that the operator has accepted; 0: none yet */
    unsigned seed_requests;
    bool has_begun;
    bool has_held; /* this run has asked a survivor to leave the old cluster */
};

/* Unlike other commands, these two never take a missing terminal for a yes. */
static enum err_code confirm(struct cli *cli, const char *question, struct err *e)
{
    if (flag_switch(cli->flags, "yes")) {
        return ERR_OK;
    }
    if (isatty(STDIN_FILENO) == 0) {
        return err_set(e, ERR_CANCELLED,
                       "nothing was changed; without a terminal, confirm with --yes");
    }
    return cli_confirm(cli, question) ? ERR_OK : err_set(e, ERR_CANCELLED, "nothing was changed");
}

static bool may_pass(enum err_code code)
{
    return code == ERR_UNAVAILABLE || code == ERR_DEADLINE || code == ERR_UNKNOWN_OUTCOME ||
           code == ERR_NOT_LEADER;
}

/* --- the steps --- */

static enum err_code request(struct recovery_run *r, size_t survivor,
                             Tidemark__V1__RecoverAction action, struct err *e)
{
    const struct recovery_survey *s = &r->survivors.survey;
    uint64_t ids[LIMIT_VOTERS_MAX];
    Tidemark__V1__RecoverRequest message = TIDEMARK__V1__RECOVER_REQUEST__INIT;
    message.action = action;
    message.survivors = ids;
    message.accepts_damage = r->wish.from != NULL;
    for (size_t i = 0; i < s->count; i++) {
        if (s->reports[i] != NULL) {
            ids[message.n_survivors++] = s->reports[i]->id;
        }
    }
    return survivors_call(r->cli, survivor, &message, NULL, e);
}

/* Takes the step HOLD or SEED, once the operator has accepted the plan. */
static enum err_code begin(struct recovery_run *r, struct err *e)
{
    const struct recovery_survey *s = &r->survivors.survey;
    const Tidemark__V1__RecoverResponse *seed = s->reports[r->plan.seed];
    if (r->confirmed_id == 0 && !r->has_begun) {
        (void)survivors_print_plan(r->cli, &r->survivors, r->plan.seed, &r->wish);
        r->confirmed_id = seed->id;
        /* The answer may take long, so the next round checks the plan again. */
        return confirm(r->cli, "Recover?", e);
    }
    /* After a failed copy, the plan may prefer another seed. */
    for (size_t i = 0; i < s->count && r->seed_requests > 0; i++) {
        const Tidemark__V1__RecoverResponse *asked = s->reports[i];
        if (asked->id == r->confirmed_id &&
            (asked->failure[0] != '\0' || r->seed_requests == SEED_REQUESTS_MAX)) {
            return err_set(e, ERR_STATE,
                           "no data has changed, because %s could not start the new cluster: %s",
                           asked->name, asked->failure[0] != '\0' ? asked->failure : "see its log");
        }
    }
    if (seed->id != r->confirmed_id) {
        return err_set(e, ERR_STATE, "the survivors have changed meanwhile; repeat the command");
    }
    if (r->plan.kind == RECOVERY_STEP_HOLD) {
        r->has_held = true;
        cli_note(r->cli, "%s leaves the old cluster", s->reports[r->plan.target]->name);
        return request(r, r->plan.target, TIDEMARK__V1__RECOVER_ACTION__RECOVER_HOLD, e);
    }
    r->seed_requests++;
    cli_note(r->cli, "%s copies its data into a new cluster", seed->name);
    return request(r, r->plan.seed, TIDEMARK__V1__RECOVER_ACTION__RECOVER_SEED, e);
}

/* Calls the new cluster's leader without a failover, because another endpoint may still lead to the
 * old cluster. Takes 'message'. */
static enum err_code call_leader(struct recovery_run *r, const char *path, struct buf *message,
                                 const ProtobufCMessageDescriptor *type, struct err *e)
{
    const struct recovery_survey *s = &r->survivors.survey;
    const struct cluster_request call = {path, buf_bytes(message), CLUSTER_SLOW};
    ProtobufCMessage *response = NULL;
    size_t leader = r->plan.seed;
    for (size_t i = 0; i < s->count; i++) {
        if (r->survivors.facts[i].leads && s->reports[i] != NULL &&
            s->reports[i]->cluster_id == s->reports[r->plan.seed]->cluster_id) {
            leader = i;
        }
    }
    enum err_code code = cluster_ask_one(r->cli->cluster, leader, &call, type, &response, e);
    if (code == ERR_OK) {
        protobuf_c_message_free_unpacked(response, NULL);
    }
    buf_deinit(message);
    return code;
}

static enum err_code set_setting(struct recovery_run *r, const char *name, const char *value,
                                 struct err *e)
{
    struct buf message = {0};
    wire_put_str(&message, PB_SET_SETTING_REQUEST_NAME, name);
    wire_put_str(&message, PB_SET_SETTING_REQUEST_VALUE, value);
    enum err_code code = call_leader(r, "/tidemark.v1.Admin/SetSetting", &message,
                                     &tidemark__v1__set_setting_response__descriptor, e);
    if (code == ERR_OK) {
        cli_note(r->cli, "%s is %s", name, value);
    }
    return code;
}

static enum err_code promote(struct recovery_run *r, struct err *e)
{
    struct buf message = {0};
    wire_put_str(&message, PB_PROMOTE_NODE_REQUEST_NAME, r->plan.text);
    enum err_code code = call_leader(r, "/tidemark.v1.Admin/PromoteNode", &message,
                                     &tidemark__v1__change_response__descriptor, e);
    if (code == ERR_OK) {
        cli_note(r->cli, "%s is a voter", r->plan.text);
    } else if (code == ERR_DEADLINE) {
        cli_note(r->cli, "%s is still copying the data", r->plan.text);
        r->since_ms = cluster_now_ms(r->cli->cluster);
    }
    return code;
}

static enum err_code take_step(struct recovery_run *r, struct err *e)
{
    switch (r->plan.kind) {
    case RECOVERY_STEP_REFUSE:
        return err_set(e, ERR_STATE, "%s", r->plan.text);
    case RECOVERY_STEP_WAIT:
        return r->survivors.silence.code != ERR_OK
                   ? err_set(e, ERR_UNAVAILABLE, "%s: %s", r->plan.text, r->survivors.silence.text)
                   : err_set(e, ERR_STATE, "%s", r->plan.text);
    case RECOVERY_STEP_HOLD:
    case RECOVERY_STEP_SEED:
        return begin(r, e);
    case RECOVERY_STEP_RELEASE:
        cli_note(r->cli, "%s returns to the old cluster",
                 r->survivors.survey.reports[r->plan.target]->name);
        return request(r, r->plan.target, TIDEMARK__V1__RECOVER_ACTION__RECOVER_RELEASE, e);
    case RECOVERY_STEP_SET_LEVEL:
        return set_setting(r, "ts.wal.wal_level", "3", e);
    case RECOVERY_STEP_PROMOTE:
        return promote(r, e);
    case RECOVERY_STEP_ARCHIVE:
        return set_setting(r, "archive_mode", "on", e);
    case RECOVERY_STEP_FINISH:
        return request(r, r->plan.seed, TIDEMARK__V1__RECOVER_ACTION__RECOVER_FINISH, e);
    case RECOVERY_STEP_DONE:
        break;
    }
    PANIC("no step is left");
}

/* --- the loop --- */

static bool comes_from_undo(const struct recovery_survey *s)
{
    for (size_t i = 0; i < s->count; i++) {
        if (s->reports[i] != NULL && s->reports[i]->undid) {
            return true;
        }
    }
    return false;
}

static void plan_again(struct recovery_run *r)
{
    struct recovery_plan next = recovery_plan_next(&r->survivors.survey, &r->wish);
    /* --undo must not resume, or report as its success, the recovery that it is meant to undo. */
    if (next.has_begun && r->wish.undoes && !comes_from_undo(&r->survivors.survey)) {
        next = (struct recovery_plan){
            .kind = RECOVERY_STEP_REFUSE,
            .text = "nothing was undone, because --endpoints names the new cluster; start the old "
                    "nodes, and name them there once they are fenced"};
    }
    if (next.kind != r->plan.kind || r->survivors.is_opening) {
        r->since_ms = cluster_now_ms(r->cli->cluster);
    }
    if (next.has_begun && !r->has_begun) {
        const Tidemark__V1__RecoverResponse *seed = r->survivors.survey.reports[next.seed];
        cli_note(r->cli, "the new cluster %016" PRIx64 " runs on %s", seed->cluster_id, seed->name);
        r->has_begun = true;
    }
    r->plan = next;
}

static bool tries_again(const struct recovery_run *r, enum err_code code)
{
    uint64_t patience_ms = r->cli->timeout_ms;
    if ((r->has_begun || r->seed_requests > 0) && patience_ms < STEP_PATIENCE_MS) {
        patience_ms = STEP_PATIENCE_MS;
    }
    if (r->plan.kind == RECOVERY_STEP_REFUSE || r->plan.kind == RECOVERY_STEP_SEED) {
        return may_pass(code);
    }
    if (r->plan.kind == RECOVERY_STEP_HOLD && !may_pass(code)) {
        return false;
    }
    return cluster_now_ms(r->cli->cluster) < r->since_ms + patience_ms;
}

static enum err_code take_steps(struct recovery_run *r, struct err *e)
{
    for (;;) {
        enum err_code code = survivors_ask(r->cli, &r->survivors, e);
        if (code != ERR_OK) {
            return code;
        }
        plan_again(r);
        bool changes = r->plan.kind != RECOVERY_STEP_WAIT && r->plan.kind != RECOVERY_STEP_REFUSE;
        if (r->plan.kind == RECOVERY_STEP_DONE || (r->wish.is_dry && changes)) {
            return ERR_OK;
        }
        code = take_step(r, e);
        if (code == ERR_OK ? r->plan.kind == RECOVERY_STEP_FINISH : !tries_again(r, code)) {
            return code;
        }
        cluster_wait(r->cli->cluster, POLL_MS);
    }
}

static enum cli_exit end_dry_run(struct recovery_run *r)
{
    bool is_fine = r->plan.kind == RECOVERY_STEP_DONE;
    if (r->plan.kind == RECOVERY_STEP_SEED) {
        is_fine = survivors_print_plan(r->cli, &r->survivors, r->plan.seed, &r->wish) == 0;
    } else if (!is_fine) {
        cli_note(r->cli, "its recovery is not finished; repeat the command without --dry-run");
    }
    cli_note(r->cli, "this was a dry run, and nothing was changed");
    return is_fine ? CLI_OK : CLI_UNHEALTHY;
}

static enum cli_exit end_recovery(struct recovery_run *r)
{
    const char *target = flag_text(r->cli->flags, "backup");
    enum cli_exit exit = CLI_OK;
    cli_note(r->cli, "the cluster is recovered");
    if (target != NULL) {
        exit = backup_commands_take(r->cli, target);
        cli_note(r->cli, "%s",
                 exit == CLI_OK ? "the backup is complete"
                                : "the backup has failed; run 'tidemark backup'");
    } else {
        cli_note(r->cli,
                 "take a backup if the new cluster has none: its archive continues no earlier one");
    }
    (void)doctor_run(r->cli); /* its findings are no failure of the recovery */
    return exit;
}

static bool any_is_held(const struct recovery_survey *s)
{
    for (size_t i = 0; i < s->count; i++) {
        if (s->reports[i] != NULL &&
            s->reports[i]->hold == TIDEMARK__V1__RECOVER_HOLD__RECOVER_HOLD_ON) {
            return true;
        }
    }
    return false;
}

/* After a failure, takes back the holds of this run if that is safe, or says how to go on. */
static void end_failure(struct recovery_run *r)
{
    bool may_copy = r->seed_requests > 0 && r->plan.kind == RECOVERY_STEP_WAIT;
    if (r->has_held && !r->has_begun && (!may_copy || r->survivors.silence.code == ERR_OK)) {
        struct err e;
        r->wish.cancels = true;
        r->since_ms = cluster_now_ms(r->cli->cluster);
        if (take_steps(r, &e) == ERR_OK) {
            return;
        }
    }
    if (r->has_begun || may_copy) {
        cli_note(r->cli, "the recovery is not finished; repeat the command to resume it");
    } else if (any_is_held(&r->survivors.survey)) {
        cli_note(r->cli, "survivors have left the old cluster; repeat the command to finish the "
                         "recovery, or add --cancel to let them return");
    }
}

static enum cli_exit run_recover(struct cli *cli)
{
    enum cli_exit exit = CLI_OK;
    if (cli_cluster(cli, &exit) == NULL) {
        return exit;
    }
    if (cluster_endpoints(cli->cluster)->given > LIMIT_VOTERS_MAX) {
        return cli_usage(cli,
                         "at most %d survivors can vote; stop the others, and name them in --lost",
                         LIMIT_VOTERS_MAX);
    }
    const char *lost = flag_text(cli->flags, "lost");
    struct recovery_run r = {.cli = cli,
                             .wish = {.lost = lost != NULL ? lost : "",
                                      .from = flag_text(cli->flags, "from"),
                                      .undoes = flag_switch(cli->flags, "undo"),
                                      .is_dry = flag_switch(cli->flags, "dry-run"),
                                      .cancels = flag_switch(cli->flags, "cancel")}};
    if (r.wish.cancels && (r.wish.is_dry || r.wish.undoes)) {
        return cli_usage(cli, "--cancel goes with neither --dry-run nor --undo");
    }
    struct err e = {0};
    if (take_steps(&r, &e) != ERR_OK) {
        exit = cli_fail(cli, &e);
        if (!r.wish.cancels) {
            end_failure(&r);
        }
    } else if (r.wish.cancels) {
        cli_note(cli, "no survivor waits for a recovery");
    } else {
        exit = r.wish.is_dry ? end_dry_run(&r) : end_recovery(&r);
    }
    recovery_survey_clear(&r.survivors.survey);
    return exit;
}

/* --- node rejoin --- */

static enum cli_exit run_rejoin(struct cli *cli)
{
    static const char *const columns[] = {"node", "old_data"};
    enum cli_exit exit = CLI_OK;
    if (cli_cluster(cli, &exit) == NULL) {
        return exit;
    }
    if (cluster_endpoints(cli->cluster)->given != 1) {
        return cli_usage(cli, "give only the address of one fenced node in --endpoints");
    }
    Tidemark__V1__RecoverRequest request = TIDEMARK__V1__RECOVER_REQUEST__INIT;
    Tidemark__V1__RecoverResponse *report = NULL;
    struct err e = {0};
    request.action = TIDEMARK__V1__RECOVER_ACTION__RECOVER_REJOIN;
    if (confirm(cli, "The node will no longer serve the old cluster's last writes. Rejoin?", &e) !=
            ERR_OK ||
        survivors_call(cli, 0, &request, &report, &e) != ERR_OK) {
        return cli_fail(cli, &e);
    }
    char place[32];
    (void)snprintf(place, sizeof place, "lost/before-%016" PRIx64, report->successor_id);
    struct record_writer *w = cli_single(cli, columns, 2);
    record_str(w, report->name);
    record_str(w, place);
    record_close(w);
    cli_note(cli, "%s joins the new cluster as a spare; run 'tidemark node promote %s' there",
             report->name, report->name);
    tidemark__v1__recover_response__free_unpacked(report, NULL);
    return cli_done(cli);
}

static const struct flag_definition recover_flags[] = {
    {.name = "lost",
     .type = FLAG_TEXT,
     .value_name = "NAME,...",
     .help = "the members that are lost"},
    {.name = "backup",
     .type = FLAG_TEXT,
     .value_name = "DIR|URL",
     .help = "afterwards back up the new cluster; {cluster} stands for its id"},
    {.name = "cancel",
     .type = FLAG_SWITCH,
     .help = "let the survivors of an interrupted recovery return to the old cluster"},
    {.name = "dry-run",
     .type = FLAG_SWITCH,
     .help = "print the plan and change nothing; also works on a healthy cluster"},
    {.name = "from",
     .type = FLAG_TEXT,
     .value_name = "NAME",
     .help = "use this survivor's data, even if it is older or partly corrupt"},
    {.name = "undo",
     .type = FLAG_SWITCH,
     .help = "recover from fenced nodes, and fence the cluster that has replaced them"},
    {.name = "yes", .type = FLAG_SWITCH, .help = "do not ask for confirmation"},
};

static const struct flag_definition rejoin_flags[] = {
    {.name = "yes", .type = FLAG_SWITCH, .help = "do not ask for confirmation"},
};

static const struct cli_command commands[] = {
    {.path = "node rejoin",
     .arguments = "",
     .summary = "let the fenced node in --endpoints join the recovered cluster",
     .flags = rejoin_flags,
     .flag_count = sizeof rejoin_flags / sizeof rejoin_flags[0],
     .run = run_rejoin},
    {.path = "recover",
     .arguments = "",
     .summary = "make a new cluster of the nodes that survive the loss of a majority",
     .details = "  Give the address of every survivor in --endpoints, and the names of all other\n"
                "  members in --lost. The command shows its plan and what may be lost, and asks.\n"
                "  If it is interrupted, repeat it. Lost nodes that return are fenced: they keep\n"
                "  their data, and serve only stale reads and backups.",
     .flags = recover_flags,
     .flag_count = sizeof recover_flags / sizeof recover_flags[0],
     .run = run_recover},
};

const struct cli_commands commands_of_recovery = CLI_COMMANDS(commands);
