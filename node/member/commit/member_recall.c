/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the rows of cold parts that a refused write needs, puts them into the log, and proposes the
 * write again. */
#include "node/member/commit/member_recall.h"

#include "node/member/member_internal.h"
#include "proto/packed.h"
#include "proto/transaction.h"
#include "tsdb/cold/cold_wait.h"
#include "tsdb/transaction/recall.h"

enum {
    /* The limit on attempts to recall cold rows. An attempt is refused if a checkpoint or a change
     * of those rows comes between reading and applying. */
    REFUSALS_MAX = 8,
    /* Size limit of a recall that is proposed as a separate transaction. */
    STEPS_SIZE = LIMIT_ENTRY_SIZE_MAX * 3 / 4,
};

static const unsigned allowed[] = {
    [RECALL_IDLE] = 1U << RECALL_READING,
    [RECALL_READING] = 1U << RECALL_IDLE | 1U << RECALL_PROPOSING,
    [RECALL_PROPOSING] = 1U << RECALL_IDLE,
};

struct refused_write {
    struct view_job job;
    struct refused_write *next;
    uint64_t token; /* the token of the write's request */
    size_t size;
    atomic_bool is_cancelled;
    struct buf encoded; /* the command; empty before the first read */
    struct buf steps;   /* recall steps to propose before the write; empty: the write is ready */
    enum err_code code;
    struct err err;
    size_t position;
    size_t entry_count;
    struct entry *entries[]; /* one reference each */
};

static void set_state(struct member_recall *x, enum recall_state next)
{
    CHECK((allowed[x->state] & 1U << next) != 0);
    x->state = next;
}

/* --- on LANE_COLD --- */

/* Decodes the next command. That cannot fail, because this node has built and applied the
 * entries. */
static struct command next_command(struct cursor *c)
{
    struct command command;
    enum err_code code = command_next(c, &command, NULL);
    CHECK(code == ERR_OK);
    return command;
}

static void copy_from_entry(struct refused_write *w)
{
    struct buf unpacked = {0};
    struct cursor c = cursor_of(entry_payload(w->entries[0]));
    struct command command = next_command(&c);
    if (command.kind == COMMAND_PACKED) {
        enum err_code code = packed_read(command.body, &unpacked, NULL);
        CHECK(code == ERR_OK);
        c = cursor_of(buf_bytes(&unpacked));
        command = next_command(&c);
    }
    for (size_t i = 0; i < w->position; i++) {
        command = next_command(&c);
    }
    command_put(&w->encoded, &command);
    buf_deinit(&unpacked);
}

static void join_parts(struct refused_write *w)
{
    for (size_t i = 0; i < w->entry_count; i++) {
        struct cursor c = cursor_of(entry_payload(w->entries[i]));
        struct command_part part;
        enum err_code code = command_read_part(next_command(&c).body, &part, NULL);
        CHECK(code == ERR_OK);
        buf_put_bytes(&w->encoded, part.piece);
    }
}

static bool has_snapshot(const struct command *command)
{
    struct stamp stamp;
    return command->kind == COMMAND_TRANSACTION && transaction_find_stamp(command->body, &stamp) &&
           stamp.snapshot != 0;
}

/* Prepends new steps that recall cold rows to the transaction, in place of any earlier ones. */
static enum err_code put_in_front(struct refused_write *w, struct command command)
{
    command.body = recall_strip(command.body);
    size_t room = TRANSACTION_SIZE_MAX - command.body.size;
    enum err_code code = recall_make(w->job.view, &command, room + 1, &w->steps, &w->err);
    if (code == ERR_OK && w->steps.size > room) {
        code = err_set(&w->err, ERR_RANGE,
                       "the transaction and the cold rows that it changes take more than %d MiB: "
                       "commit the rows in several transactions",
                       TRANSACTION_SIZE_MAX / LIMIT_MIB);
    }
    if (code == ERR_OK) {
        buf_put_bytes(&w->steps, command.body);
        command.body = buf_bytes(&w->steps);
        buf_reset(&w->encoded);
        command_put(&w->encoded, &command);
    }
    buf_deinit(&w->steps);
    return code;
}

static bool is_cancelled(void *write)
{
    return atomic_load(&((struct refused_write *)write)->is_cancelled);
}

static void work_read(struct view_job *job)
{
    struct refused_write *w = (struct refused_write *)job;
    if (w->encoded.size == 0) {
        (w->entry_count > 1 ? join_parts : copy_from_entry)(w);
    }
    struct cursor c = cursor_of(buf_bytes(&w->encoded));
    struct command command = next_command(&c);
    struct cold_wait before =
        cold_wait_set((struct cold_wait){.is_cancelled = is_cancelled, .context = w});
    buf_reset(&w->steps);
    w->code = has_snapshot(&command)
                  ? put_in_front(w, command)
                  : recall_make(w->job.view, &command, STEPS_SIZE, &w->steps, &w->err);
    (void)cold_wait_set(before);
}

/* --- the queue --- */

static void drop_first(struct member_recall *x)
{
    struct refused_write *w = x->first;
    x->first = w->next;
    if (w->next == NULL) {
        x->last = NULL;
    }
    x->size -= w->size;
    for (size_t i = 0; i < w->entry_count; i++) {
        entry_unref(w->entries[i]);
    }
    buf_deinit(&w->encoded);
    buf_deinit(&w->steps);
    mem_free(w);
}

/* The request of the first write. NULL: it was cancelled, or has got its reply. */
static struct member_request *first_request(const struct member_recall *x)
{
    struct member_request *r = x->waiting.first;
    return r != NULL && r->token == x->first->token ? r : NULL;
}

static void fail_request(struct member_recall *x, struct member_request *r, enum err_code code,
                         const char *text)
{
    struct tsdb_result result = {.code = code, .cold = true};
    struct member_reply reply = {.code = code, .text = text, .leader = "", .result = result};
    request_list_remove(&x->waiting, r);
    member_reply_with(r, &reply);
}

/* Fails all waiting writes after a store error. Otherwise each would wait for the same failing
 * store in turn. */
static void fail_all(struct member_recall *x, const char *text)
{
    while (x->waiting.first != NULL) {
        fail_request(x, x->waiting.first, ERR_UNAVAILABLE, text);
    }
}

static enum lane choose_lane(struct view_job *job)
{
    (void)job;
    return LANE_COLD;
}

static void end_read(struct view_job *job, bool go);

static const struct view_job_kind read_kind = {choose_lane, work_read, end_read};

static void start_next_recall(struct member *m)
{
    struct member_recall *x = &m->proposer.recall;
    if (x->state != RECALL_IDLE) {
        return;
    }
    if (member_is_ending(m) || !member_may_view(m)) {
        member_reply_list(&x->waiting, ERR_UNAVAILABLE, "this node cannot read rows now; retry");
    }
    while (x->first != NULL && first_request(x) == NULL) {
        drop_first(x);
    }
    if (x->first != NULL) {
        set_state(x, RECALL_READING);
        atomic_store(&x->first->is_cancelled, false);
        member_submit_with_view(m, &x->first->job, &read_kind);
    }
}

/* Handles the result of a recall. The client's write has had no effect yet, so even an unknown
 * outcome of the recall is safe to retry. */
static void done_proposal(struct member_request *request, const struct member_reply *reply)
{
    struct member_recall *x = (struct member_recall *)request;
    struct member_request *r = first_request(x);
    set_state(x, RECALL_IDLE);
    if (r != NULL && reply->result.cold && ++r->cold_refusals >= REFUSALS_MAX) {
        fail_request(x, r, ERR_UNAVAILABLE, reply->text);
    } else if (r != NULL && !reply->result.cold && reply->code != ERR_OK) {
        request_list_remove(&x->waiting, r);
        member_reply_error(r, reply->code == ERR_UNKNOWN_OUTCOME ? ERR_UNAVAILABLE : reply->code,
                           "%s", reply->text);
    }
    start_next_recall(request->member);
}

static void use_steps(struct member *m, struct refused_write *w, struct member_request *r)
{
    struct member_recall *x = &m->proposer.recall;
    if (w->code == ERR_OK && w->steps.size > 0) {
        const struct command recall = {.kind = COMMAND_TRANSACTION, .body = buf_bytes(&w->steps)};
        struct buf encoded = {0};
        command_put(&encoded, &recall);
        set_state(x, RECALL_PROPOSING);
        x->proposal = (struct member_request){
            .done = done_proposal, .commit = MEMBER_COMMIT_UNSYNCED, .actor = {.user = ACTOR_NODE}};
        member_propose_encoded(m, &encoded, &x->proposal);
        return;
    }
    set_state(x, RECALL_IDLE);
    if (w->code == ERR_OK) {
        x->count++;
        request_list_remove(&x->waiting, r);
        member_propose_encoded(m, &w->encoded, r);
    } else if (w->code == ERR_UNAVAILABLE) {
        fail_all(x, w->err.text);
    } else if (w->code != ERR_CANCELLED) {
        /* After a cancelled read, start_next_recall() replies or reads again. */
        if (w->code == ERR_CORRUPT || w->code == ERR_IO) {
            member_damage_seen(m);
        }
        fail_request(x, r, w->code, w->err.text);
    }
}

static void end_read(struct view_job *job, bool go)
{
    struct member *m = job->member;
    struct member_request *r = first_request(&m->proposer.recall);
    if (go && r != NULL) {
        use_steps(m, (struct refused_write *)job, r);
    } else {
        set_state(&m->proposer.recall, RECALL_IDLE);
    }
    start_next_recall(m);
}

bool member_recall_take(struct member *m, const struct logged_command *command,
                        struct member_request *r)
{
    struct member_recall *x = &m->proposer.recall;
    size_t size = 0;
    for (size_t i = 0; i < command->entry_count; i++) {
        size += command->entries[i]->size / command->command_count;
    }
    bool is_full = x->waiting.count >= LIMIT_HELD_COMMANDS ||
                   (x->first != NULL && x->size + size > LIMIT_HELD_SIZE_MAX);
    if (r == &x->proposal || ++r->cold_refusals >= REFUSALS_MAX || is_full) {
        return false;
    }
    struct refused_write *w = mem_zalloc(sizeof *w + (command->entry_count * sizeof(void *)));
    w->token = r->token = member_next_token(m);
    w->size = size;
    w->position = command->position;
    for (; w->entry_count < command->entry_count; w->entry_count++) {
        w->entries[w->entry_count] = entry_ref(command->entries[w->entry_count]);
    }
    *(x->last != NULL ? &x->last->next : &x->first) = w;
    x->last = w;
    x->size += size;
    request_list_push(&x->waiting, r);
    start_next_recall(m);
    return true;
}

void member_recall_tick(struct member *m)
{
    struct member_recall *x = &m->proposer.recall;
    if (x->state == RECALL_READING &&
        (first_request(x) == NULL || member_is_ending(m) || !member_may_view(m))) {
        atomic_store(&x->first->is_cancelled, true);
    }
}

uint64_t member_recall_count(const struct member *m)
{
    return m->proposer.recall.count;
}

void member_recall_close(struct member *m)
{
    struct member_recall *x = &m->proposer.recall;
    CHECK(x->waiting.first == NULL);
    while (x->first != NULL) {
        drop_first(x);
    }
}
