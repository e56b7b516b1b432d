/* SPDX-License-Identifier: Apache-2.0 */
/* Validates commands, batches those of one loop turn into an entry, and keeps
 * their requests until the entry is applied or lost. */
#include "node/member/commit/member_propose.h"

#include <inttypes.h>

#include "ingest/metrics/metric_points.h"
#include "node/archive/archiver.h"
#include "node/member/commit/proposal.h"
#include "node/member/kept/member_kept.h"
#include "node/member/member_access.h"
#include "node/member/member_internal.h"
#include "proto/packed.h"
#include "proto/transaction.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/changes/change_log.h"
#include "tsdb/tsdb_parsed.h"

/* The limit on the bytes of commands in one entry. It leaves space for a command's header and for
 * the commit time. */
enum {
    COMMAND_OVERHEAD_SIZE = 64,
    COMMANDS_SIZE_MAX = MEMBER_BATCH_SIZE_MAX - COMMAND_OVERHEAD_SIZE
};

_Static_assert((int)MEMBER_BATCH_SIZE_MAX <= (int)LIMIT_ENTRY_SIZE_MAX, "a batch is one entry");

/* --- batching --- */

static void reset_batch(struct member *m)
{
    for (size_t i = 0; i < m->proposer.batch_count; i++) {
        parsed_write_close(m->proposer.batch_parsed[i]);
        m->proposer.batch_parsed[i] = NULL;
    }
    m->proposer.batch_count = 0;
    m->proposer.batch_load = (struct tsdb_load){0};
    buf_reset(&m->proposer.batch);
}

void member_refuse_batch(struct member *m, enum err_code code, const char *text)
{
    size_t count = m->proposer.batch_count;
    m->proposer.load_size -= m->proposer.batch_load.memory_size;
    reset_batch(m);
    for (size_t i = 0; i < count; i++) {
        struct member_request *r = m->proposer.batch_requests[i];
        m->proposer.batch_requests[i] = NULL;
        if (r != NULL) {
            unslot(r);
            member_reply_error(r, code, "%s", text);
        }
    }
}

/* Registers an entry that was just proposed, with space for 'count' requests. */
static struct proposal *add_proposal(struct member *m, const struct entry *entry, size_t count)
{
    CHECK(entry != NULL);
    struct proposal *p = mem_zalloc(sizeof *p + count * sizeof(struct member_request *));
    p->index = entry->index;
    p->term = entry->term;
    p->count = count;
    if (m->proposer.last != NULL) {
        m->proposer.last->next = p;
    } else {
        m->proposer.first = p;
    }
    m->proposer.last = p;
    return p;
}

/* Registers the proposed entries and attaches the batch's requests. For a fragmented command, the
 * request goes with the last entry. */
static void keep_proposals(struct member *m, struct entry *const *entries, size_t count)
{
    for (size_t i = 0; i + 1 < count; i++) {
        (void)add_proposal(m, entries[i], 0);
    }
    struct proposal *p = add_proposal(m, entries[count - 1], m->proposer.batch_count);
    p->memory_size = m->proposer.batch_load.memory_size;
    p->entries = mem_array(count, sizeof(struct entry *));
    for (; p->entry_count < count; p->entry_count++) {
        p->entries[p->entry_count] = entry_ref(entries[p->entry_count]);
    }
    size_t size = p->count * sizeof(struct parsed_write *);
    p->parsed = (struct parsed_writes){mem_dup(m->proposer.batch_parsed, size), p->count};
    memset(m->proposer.batch_parsed, 0, size);
    for (size_t i = 0; i < m->proposer.batch_count; i++) {
        struct member_request *r = m->proposer.batch_requests[i];
        p->requests[i] = r;
        if (r != NULL) {
            r->slot = &p->requests[i];
            r->phase = REQUEST_PROPOSED;
        }
    }
    reset_batch(m);
}

static bool is_large(const struct member *m, const struct command *command)
{
    return command_adds_rows(command->kind) && command->body.size > m->options.part_size;
}

/* Chooses the compression method. Metrics writes are compressed even if wal_compression is off,
 * because they repeat the labels for each sample and shrink to about a tenth. */
static enum packed_method method_for(const struct member *m, struct bytes commands)
{
    enum packed_method method = (enum packed_method)m->settings.wal_compression;
    struct cursor c = cursor_of(commands);
    struct command command;
    while (method == PACKED_OFF && c.size > 0 && command_next(&c, &command, NULL) == ERR_OK) {
        if (command.kind == COMMAND_WRITE && metric_points_are_in(command.body)) {
            method = PACKED_LZ4;
        }
    }
    return method;
}

/* Returns the batched commands as one compressed entry, or NULL if they stay uncompressed. */
static struct entry *pack_entry(const struct member *m)
{
    struct bytes all = buf_bytes(&m->proposer.batch);
    CHECK(all.size > 0);
    enum command_kind kind = (enum command_kind)all.data[0];
    if (command_is_metadata(kind) || kind == COMMAND_CHECKPOINT) {
        return NULL;
    }
    struct buf payload = {0};
    struct entry *entry = NULL;
    if (packed_put(&payload, method_for(m, all), all) && payload.size <= COMMANDS_SIZE_MAX) {
        entry = member_entry_new(m, buf_bytes(&payload));
    }
    buf_deinit(&payload);
    return entry;
}

/* Builds one entry from the batch, or one per fragment of a large command (safety-rules.md W2).
 * Returns their number. */
static size_t make_entries(const struct member *m, struct entry *entries[COMMAND_PARTS_MAX])
{
    struct bytes all = buf_bytes(&m->proposer.batch);
    entries[0] = pack_entry(m);
    if (entries[0] != NULL) {
        return 1;
    }
    if (!m->proposer.batch_is_large) {
        entries[0] = member_entry_new(m, all);
        return 1;
    }
    CHECK(m->proposer.batch_count == 1);
    size_t count = member_split_count(m, all);
    for (size_t i = 0; i < count; i++) {
        entries[i] = member_split_part(m, all, i);
    }
    return count;
}

/* Whether the batch must be synced before the replies. Its commands share an entry, so one request
 * that wants a sync is enough. */
static bool batch_wants_sync(const struct member *m)
{
    bool by_level =
        m->settings.wal_level == WAL_LEVEL_SYNC || m->settings.wal_level == WAL_LEVEL_BYRL;
    bool wanted = false;
    for (size_t i = 0; i < m->proposer.batch_count; i++) {
        const struct member_request *r = m->proposer.batch_requests[i];
        enum member_commit commit = r != NULL ? r->commit : MEMBER_COMMIT_BY_LEVEL;
        wanted |= commit == MEMBER_COMMIT_BY_LEVEL ? by_level : commit == MEMBER_COMMIT_SYNCED;
    }
    return wanted;
}

static void propose_standalone(struct member *m, struct entry **entries, size_t count)
{
    bool sync = batch_wants_sync(m);
    for (size_t i = 0; i < count; i++) {
        entries[i]->index = m->standalone.index + 1 + i;
        entries[i]->term = m->standalone.term;
    }
    member_commit_time_seen(m, entries, count);
    keep_proposals(m, entries, count);
    for (size_t i = 0; i < count; i++) {
        member_standalone_submit(m, entries[i], sync);
    }
}

/* Submits all entries in one Raft step, so that nothing comes between the fragments of a large
 * command. */
static void propose_raft(struct member *m, struct entry **entries, size_t count)
{
    struct event ev = {.type = EVENT_SUBMIT, .entries = entries, .count = count};
    struct err e;
    enum err_code code = member_raft_step(m, &ev, &e);
    if (code == ERR_NOT_LEADER) {
        member_refuse_batch(m, ERR_UNAVAILABLE, "this node is no longer the leader; retry");
    } else if (code != ERR_OK) {
        member_refuse_batch(m, code == ERR_FULL ? ERR_FULL : ERR_UNAVAILABLE, e.text);
    } else {
        keep_proposals(m, entries, count);
    }
}

static void submit_batch(struct member *m, struct entry **entries, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        entries[i]->vgroups = m->proposer.batch_load.vgroups;
    }
    member_commit_time_stamp(m, entries, count);
    if (member_is_ending(m)) {
        member_refuse_batch(m, ERR_UNAVAILABLE, "the node is stopping");
    } else if (m->state == MEMBER_STANDALONE) {
        propose_standalone(m, entries, count);
    } else if (m->replica != NULL) {
        propose_raft(m, entries, count);
    } else {
        member_refuse_batch(m, ERR_UNAVAILABLE, "this node is no longer the leader; retry");
    }
}

void member_propose_batch(struct member *m)
{
    if (m->proposer.batch_count == 0) {
        return;
    }
    struct entry *entries[COMMAND_PARTS_MAX] = {0};
    size_t count = make_entries(m, entries);
    submit_batch(m, entries, count);
    for (size_t i = 0; i < count; i++) {
        entry_unref(entries[i]);
    }
}

/* Attaches a request to the batch. The batch now has the command, so the request's own copy is
 * freed. */
static void add_request(struct member *m, struct tsdb_load load, struct member_request *r)
{
    m->proposer.batch_load.vgroups |= load.vgroups;
    m->proposer.batch_load.memory_size += load.memory_size;
    m->proposer.load_size += load.memory_size;
    m->proposer.batch_requests[m->proposer.batch_count] = r;
    if (r != NULL) {
        buf_deinit(&r->held);
        r->slot = &m->proposer.batch_requests[m->proposer.batch_count];
        r->phase = REQUEST_BATCHED;
    }
    m->proposer.batch_count++;
}

static void add_in_parts(struct member *m, const struct command *command, struct tsdb_load load,
                         struct member_request *r)
{
    struct member_splitter *splitter = &m->proposer.splitter;
    if (!splitter->finished) {
        member_split_hold(m, command, r);
        return;
    }
    CHECK(r != NULL);
    CHECK(r->token == splitter->token);
    member_propose_batch(m);
    add_request(m, load, r);
    submit_batch(m, splitter->entries, splitter->count);
}

static bool is_packed(const struct member *m, const struct command *command,
                      const struct parsed_write *parsed)
{
    return parsed != NULL && parsed->packed.size > 0 && parsed->packed.size <= COMMANDS_SIZE_MAX &&
           command->kind == COMMAND_WRITE && command->session == 0 && command->lease == 0 &&
           !is_large(m, command) && m->settings.wal_compression != PACKED_ZSTD;
}

/* Proposes a write that is already compressed as a separate entry. Takes ownership of 'parsed'. */
static void add_packed(struct member *m, struct tsdb_load load, struct parsed_write *parsed,
                       struct member_request *r)
{
    member_propose_batch(m);
    struct entry *entry = member_entry_new(m, buf_bytes(&parsed->packed));
    buf_deinit(&parsed->packed);
    m->proposer.batch_parsed[0] = parsed;
    add_request(m, load, r);
    submit_batch(m, &entry, 1);
    entry_unref(entry);
}

/* Whether the command is a transaction whose id is the index of its entry. No later command may
 * share that entry. */
static bool is_stamped(const struct command *command)
{
    struct stamp stamp;
    return command->kind == COMMAND_TRANSACTION && transaction_find_stamp(command->body, &stamp);
}

/* Adds a command to the batch. Takes ownership of 'parsed', which may be NULL. */
static void add_to_batch(struct member *m, const struct command *command, struct tsdb_load load,
                         struct parsed_write *parsed, struct member_request *r)
{
    if (is_packed(m, command, parsed)) {
        add_packed(m, load, parsed, r);
        return;
    }
    /* An entry never mixes metadata and rows, because in a cluster the local WAL may copy only the
     * metadata. */
    bool alone = command_is_metadata(command->kind) || command->kind == COMMAND_CHECKPOINT ||
                 is_large(m, command) || is_stamped(command);
    bool full = m->proposer.batch_count == MEMBER_BATCH_COMMANDS_MAX ||
                m->proposer.batch.size + command->body.size > COMMANDS_SIZE_MAX;
    if (m->proposer.batch_count > 0 && (alone || full || change_log_needs_first_place(command))) {
        member_propose_batch(m);
    }
    command_put(&m->proposer.batch, command);
    m->proposer.batch_is_large = is_large(m, command);
    if (parsed != NULL && (m->proposer.batch_is_large || parsed_write_is_bulky(parsed))) {
        parsed_write_close(parsed);
    } else {
        m->proposer.batch_parsed[m->proposer.batch_count] = parsed;
    }
    add_request(m, load, r);
    if (alone) {
        member_propose_batch(m);
    }
}

/* --- proposing --- */

const char *member_why_unavailable(const struct member *m)
{
    if (m->message[0] != '\0') {
        return m->message;
    }
    return member_upgrade_is_migrating(m) ? MEMBER_MIGRATION_TEXT : member_why_no_leader(m);
}

/* Whether another node may have applied entries that this one has not. A follower can be ahead of
 * its leader, and send a command that fits only the newer state. */
static bool lacks_committed_entries(const struct member *m)
{
    return member_leadership_is_behind(m) ||
           (m->replica != NULL && m->applied_index < replica_status(m->replica).commit_index);
}

/* Rejects a command early if applying it would certainly fail, so that it takes no log space. Apply
 * validates again (D4). Except for ERR_FULL and ERR_UNAVAILABLE, two cases are left to apply: a
 * possible retry, whose first result apply knows, and a command that was validated against a state
 * that may be outdated. */
static bool is_refused(struct member *m, const struct command *command, struct precheck *precheck,
                       struct tsdb_load *load, struct err *e)
{
    enum err_code code = tsdb_validate_parsed(m->db, command, precheck, load, e);
    if (code == ERR_FULL && command->kind == COMMAND_DELETE) {
        member_rollups_prepare_purge(m, command->body);
    }
    bool is_certain = command->session == 0 && !lacks_committed_entries(m);
    return code != ERR_OK && (is_certain || code == ERR_FULL || code == ERR_UNAVAILABLE);
}

/* Refuses new rows once the manifest reaches 7/8 of its size limit. The manifest is one file with
 * all state except the rows. If it became too large to read, no node could continue or restart. The
 * last eighth is for data in memory or in flight. */
static enum err_code check_manifest_size(const struct member *m, struct err *e)
{
    uint64_t size = tsdb_manifest_size(m->db);
    if (size < LIMIT_MANIFEST_SIZE_MAX / 8 * 7) {
        return ERR_OK;
    }
    return err_set(e, ERR_FULL,
                   "the manifest, which lists all series and parts, takes %" PRIu64
                   " MiB, at most %d are allowed: drop tables, or give them a retention, then run "
                   "'tidemark checkpoint'",
                   size / LIMIT_MIB, LIMIT_MANIFEST_SIZE_MAX / LIMIT_MIB);
}

/* A transaction that only drops needs neither memory nor room in the manifest. */
static bool only_drops(struct member *m, const struct command *command)
{
    struct catalog *catalog = tsdb_catalog(m->db);
    bool drops = space_use_of(catalog, command) == SPACE_USE_DROPS;
    catalog_unref(catalog);
    return drops;
}

static void accept_clock(struct member *m, const struct command *command, struct member_request *r)
{
    struct err e;
    member_propose_batch(m);
    if (member_clock_accept(m, &e) == ERR_OK) {
        add_to_batch(m, command, (struct tsdb_load){0}, NULL, r);
    } else {
        member_reply_refusal(r, &e);
    }
}

/* Proposes a command on this node, which is the leader or standalone. */
static void propose_here(struct member *m, const struct command *command, struct precheck *precheck,
                         struct member_request *r)
{
    struct err e;
    struct tsdb_load load = {0};
    if (!member_admit_command(m, command, r)) {
        return;
    }
    struct reserve_draw draw;
    bool room = member_reserve_admit(m, command, r, &draw, &e) == ERR_OK;
    if (member_kept_delay(m, command, r)) {
        return;
    }
    if (room && command_adds_rows(command->kind)) {
        room = check_manifest_size(m, &e) == ERR_OK || only_drops(m, command);
    }
    if (room && command_adds_rows(command->kind) && member_memory_holds(m) &&
        !only_drops(m, command)) {
        member_memory_hold(m, command, r);
        return;
    }
    if (precheck->write == NULL) {
        precheck->write = r->parsed;
        r->parsed = NULL;
    }
    if (!room || member_settings_allow(m, command, r, &e) != ERR_OK ||
        is_refused(m, command, precheck, &load, &e) ||
        archiver_allows_command(m, command, &e) != ERR_OK ||
        member_streams_check_command(m, command, &e) != ERR_OK) {
        member_reply_refusal(r, &e);
        return;
    }
    if (!member_memory_admit(m, command, load.memory_size, r) ||
        member_kept_precede(m, command, r)) {
        return;
    }
    member_audit_command(m, command, r);
    member_reserve_draw(m, draw);
    if (command_adds_rows(command->kind)) {
        /* An untrusted clock jump must be in the log before these rows are checked for future
         * times. */
        member_clock_log_hold(m);
    }
    if (command->kind == COMMAND_ACCEPT_CLOCK) {
        accept_clock(m, command, r);
    } else if (command->body.size > LIMIT_MESSAGE_SIZE_MAX) {
        add_in_parts(m, command, load, r);
    } else if (!member_level_take(m, command, r)) {
        add_to_batch(m, command, load, precheck->write, r);
        precheck->write = NULL;
    }
}

static void propose_new(struct member *m, const struct command *command, struct buf *owner,
                        struct member_request *r)
{
    member_start_request(m, r);
    if (!member_intake_hold(m, command, owner, r)) {
        member_propose_checked(m, command, NULL, r);
    }
}

void member_propose(struct member *m, const struct command *command, struct member_request *r)
{
    propose_new(m, command, NULL, r);
}

void member_propose_taking(struct member *m, const struct command *command, struct buf *owner,
                           struct member_request *r)
{
    propose_new(m, command, owner, r);
    buf_deinit(owner);
}

void member_propose_checked(struct member *m, const struct command *command,
                            struct precheck *precheck, struct member_request *r)
{
    struct err e;
    member_start_request(m, r);
    size_t limit = command_adds_rows(command->kind) ? command_size_max(command->kind)
                                                    : (size_t)COMMANDS_SIZE_MAX;
    if (command->kind == COMMAND_PART || command->kind == COMMAND_PACKED) {
        member_reply_error(r, ERR_INVALID,
                           "PART and PACKED commands are internal and cannot be proposed");
    } else if (command->body.size > limit) {
        member_reply_error(r, ERR_RANGE, "a change of %zu bytes is larger than the limit of %zu",
                           command->body.size, limit);
    } else if (member_is_ending(m) || (member_is_draining(m) && !(member_forward_is_of_peer(r) &&
                                                                  member_handover_relays(m)))) {
        member_reply_error(r, ERR_UNAVAILABLE, "the node is stopping");
    } else if (member_is_fenced(m) && command->kind == COMMAND_RECORD_BACKUP) {
        member_reply_error(r, ERR_STATE, "a fenced node records no backups");
    } else if (member_is_fenced(m)) {
        member_reply_error(r, ERR_UNAVAILABLE, "%s", m->fence.text);
    } else if (member_alone_refuses(m)) {
        member_reply_error(r, ERR_UNAVAILABLE, "%s", m->alone.text);
    } else if (member_level_holds(m)) {
        member_level_hold(m, command, r);
    } else if (!member_serves_clients(m) || (m->state != MEMBER_STANDALONE && m->replica == NULL) ||
               (m->state == MEMBER_STANDALONE && !m->standalone.ready)) {
        member_reply_error(r, ERR_UNAVAILABLE, "%s", member_why_unavailable(m));
    } else if (member_upgrade_allows(m, command->kind, &e) != ERR_OK) {
        member_reply_refusal(r, &e);
    } else if (member_handover_hold(m, command, r)) {
        return;
    } else if (m->state == MEMBER_STANDALONE || member_is_leader(m)) {
        struct precheck none = {0};
        propose_here(m, command, precheck != NULL ? precheck : &none, r);
        precheck_deinit(&none);
    } else {
        member_forward(m, command, r);
    }
}

void member_propose_own(struct member *m, enum command_kind kind, struct bytes body)
{
    struct command command = {.kind = kind, .body = body};
    if (member_level_holds(m)) {
        member_level_hold(m, &command, NULL);
    } else {
        member_propose_now(m, &command, NULL);
    }
}

void member_propose_now(struct member *m, const struct command *command, struct member_request *r)
{
    CHECK(m->state == MEMBER_STANDALONE || m->replica != NULL);
    if (r != NULL) {
        member_start_request(m, r);
    }
    add_to_batch(m, command, (struct tsdb_load){0}, NULL, r);
    member_propose_batch(m);
}

uint64_t member_last_proposed(const struct member *m)
{
    return m->proposer.last == NULL ? 0 : m->proposer.last->index;
}

bool member_is_open(const struct member *m, uint64_t index)
{
    const struct proposal *p = m->proposer.first;
    while (p != NULL && p->index < index) {
        p = p->next;
    }
    return p != NULL && p->index == index;
}

void member_propose_configuration(struct member *m, const struct configuration *c)
{
    CHECK(m->state == MEMBER_STANDALONE);
    struct buf bytes = {0};
    configuration_encode(c, &bytes);
    member_propose_batch(m);
    struct entry *entry =
        entry_new(ENTRY_CHANGE, m->standalone.index + 1, m->standalone.term, buf_bytes(&bytes));
    (void)add_proposal(m, entry, 0);
    member_standalone_submit(m, entry, true);
    entry_unref(entry);
    buf_deinit(&bytes);
}

/* --- parsed writes --- */

/* An entry with the index and term of a proposal is the one that was proposed. */
void member_take_parsed(struct member *m, struct entry *const *entries, size_t count,
                        struct parsed_writes *out)
{
    struct proposal *p = m->proposer.first;
    for (size_t i = 0; i < count; i++) {
        while (p != NULL && p->index < entries[i]->index) {
            p = p->next;
        }
        out[i] = (struct parsed_writes){0};
        if (p != NULL && p->index == entries[i]->index && p->term == entries[i]->term) {
            out[i] = p->parsed;
            p->parsed = (struct parsed_writes){0};
        }
    }
}

void member_drop_parsed(struct parsed_writes *parsed)
{
    for (size_t i = 0; i < parsed->count; i++) {
        parsed_write_close(parsed->items[i]);
    }
    mem_free(parsed->items);
    *parsed = (struct parsed_writes){0};
}

/* --- the state of the proposer --- */

bool member_is_proposer(const struct member *m)
{
    if (m->state == MEMBER_STANDALONE) {
        return m->standalone.ready;
    }
    return m->replica != NULL && m->formed && replica_status(m->replica).leader_ready;
}

bool member_may_propose(const struct member *m)
{
    return member_is_proposer(m) && !member_upgrade_is_starting(m);
}

bool member_proposer_is_awaited(const struct member *m)
{
    for (const struct proposal *p = m->proposer.first; p != NULL; p = p->next) {
        for (size_t i = 0; i < p->count; i++) {
            if (p->requests[i] != NULL) {
                return true;
            }
        }
    }
    return m->proposer.batch_count > 0;
}

bool member_proposer_is_idle(const struct member *m)
{
    return m->proposer.first == NULL && m->proposer.batch_count == 0;
}

void member_proposer_close(struct member *m)
{
    CHECK(m->proposer.first == NULL);
    buf_deinit(&m->proposer.batch);
    member_split_close(m);
    member_recall_close(m);
}

void member_proposer_check(const struct member *m)
{
    const struct member_proposer *proposer = &m->proposer;
    const struct proposal *previous = NULL;
    uint64_t load_size = proposer->batch_load.memory_size;
    for (const struct proposal *p = proposer->first; p != NULL; p = p->next) {
        CHECK(previous == NULL || previous->index < p->index);
        for (size_t i = 0; i < p->count; i++) {
            const struct member_request *r = p->requests[i];
            CHECK(r == NULL || r->phase == REQUEST_PROPOSED);
            CHECK(r == NULL || r->slot == &p->requests[i]);
        }
        load_size += p->memory_size;
        previous = p;
    }
    CHECK(proposer->last == previous);
    CHECK(proposer->load_size == load_size);
    CHECK((proposer->batch_count == 0) == (proposer->batch.size == 0));
}
