/* SPDX-License-Identifier: Apache-2.0 */
/* Answers the requests of a proposed entry when it is applied or lost, or their deadlines pass. */
#include "node/member/commit/proposal.h"

static void free_proposal(struct member *m, struct proposal *p)
{
    CHECK(m->proposer.load_size >= p->memory_size);
    m->proposer.load_size -= p->memory_size;
    member_drop_parsed(&p->parsed);
    for (size_t i = 0; i < p->entry_count; i++) {
        entry_unref(p->entries[i]);
    }
    mem_free(p->entries);
    mem_free(p);
}

static struct proposal *pop_proposal(struct member *m)
{
    struct proposal *p = m->proposer.first;
    m->proposer.first = p->next;
    if (m->proposer.first == NULL) {
        m->proposer.last = NULL;
    }
    return p;
}

static void reply_result(struct member *m, struct member_request *r,
                         const struct tsdb_result *result)
{
    if (result->code == ERR_OK && command_adds_rows(result->kind)) {
        m->proposer.writes++;
        m->proposer.rows_written += result->rows;
        member_losses_note(m, &result->losses);
    }
    member_reply_result(r, result);
}

static void resolve_one(struct member *m, struct proposal *p, const struct tsdb_results *results)
{
    CHECK(results->count == p->count);
    for (size_t i = 0; i < p->count; i++) {
        struct member_request *r = p->requests[i];
        if (r == NULL) {
            continue;
        }
        unslot(r);
        const struct logged_command logged = {p->entries, p->entry_count, i, p->count};
        if (!results->items[i].cold || !member_recall_take(m, &logged, r)) {
            reply_result(m, r, &results->items[i]);
        }
    }
}

static void refuse_one(struct proposal *p, enum err_code code, const char *text)
{
    for (size_t i = 0; i < p->count; i++) {
        struct member_request *r = p->requests[i];
        if (r != NULL) {
            unslot(r);
            member_reply_error(r, code, "%s", text);
        }
    }
}

/* Unlinks and returns the proposal at 'index', or returns NULL if there is none. */
static struct proposal *take_proposal(struct member *m, uint64_t index)
{
    struct proposal **link = &m->proposer.first;
    struct proposal *before = NULL;
    while (*link != NULL && (*link)->index < index) {
        before = *link;
        link = &before->next;
    }
    struct proposal *p = *link;
    if (p == NULL || p->index != index) {
        return NULL;
    }
    *link = p->next;
    if (m->proposer.last == p) {
        m->proposer.last = before;
    }
    return p;
}

/* Fails a proposal whose entry was replaced by another leader's, or covered by a snapshot. The
 * replicated state knows the outcome, and a retry with the same request id gets it. */
static void refuse_unknown(struct member *m, struct proposal *p)
{
    refuse_one(
        p, ERR_UNKNOWN_OUTCOME,
        "the leader changed before the outcome was known: retry with the same request id, if any");
    free_proposal(m, p);
}

void member_resolve(struct member *m, uint64_t index, uint64_t term,
                    const struct tsdb_results *results)
{
    member_outcomes_keep(m, index, term, results);
    struct proposal *p = take_proposal(m, index);
    if (p == NULL) {
        return;
    }
    if (p->term == term && results->count > 0) {
        resolve_one(m, p, results);
        free_proposal(m, p);
    } else {
        refuse_unknown(m, p);
    }
}

void member_resolve_early(struct member *m, uint64_t index, uint64_t term,
                          const struct tsdb_results *results)
{
    struct proposal *p = m->proposer.first;
    while (p != NULL && p->index < index) {
        p = p->next;
    }
    if (p == NULL || p->index != index || p->count != results->count ||
        (p->term != term && !handover_is_weakened(&m->handover, HANDOVER_WEAKEN_OUTCOMES))) {
        return;
    }
    for (size_t i = 0; i < p->count; i++) {
        struct member_request *r = p->requests[i];
        /* A recall of cold rows needs the state after the entry. */
        if (r != NULL && !results->items[i].cold) {
            p->requests[i] = NULL;
            unslot(r);
            reply_result(m, r, &results->items[i]);
        }
    }
}

void member_resolve_installed(struct member *m, uint64_t index)
{
    while (m->proposer.first != NULL && m->proposer.first->index <= index) {
        refuse_unknown(m, pop_proposal(m));
    }
}

void member_lost_from(struct member *m, uint64_t index, const char *why)
{
    struct proposal *keep = NULL;
    struct proposal *p = m->proposer.first;
    while (p != NULL && p->index < index) {
        keep = p;
        p = p->next;
    }
    m->proposer.last = keep;
    if (keep != NULL) {
        keep->next = NULL;
    } else {
        m->proposer.first = NULL;
    }
    while (p != NULL) {
        struct proposal *next = p->next;
        refuse_one(p, ERR_UNKNOWN_OUTCOME, why);
        free_proposal(m, p);
        p = next;
    }
}

void member_refuse_proposal(struct member *m, uint64_t index, enum err_code code, const char *text)
{
    struct proposal *p = take_proposal(m, index);
    CHECK(p != NULL);
    refuse_one(p, code, text);
    free_proposal(m, p);
}

void member_proposer_fail_all(struct member *m, enum err_code code, const char *text)
{
    member_refuse_batch(m, code, text);
    while (m->proposer.first != NULL) {
        struct proposal *p = pop_proposal(m);
        refuse_one(p, ERR_UNKNOWN_OUTCOME, text);
        free_proposal(m, p);
    }
}

void member_proposer_expire(struct member *m, uint64_t *next)
{
    for (struct proposal *p = m->proposer.first; p != NULL; p = p->next) {
        for (size_t i = 0; i < p->count; i++) {
            struct member_request *r = p->requests[i];
            if (r == NULL) {
                continue;
            }
            if (member_request_is_late(m, r)) {
                p->requests[i] = NULL;
                unslot(r);
                member_reply_error(r, ERR_DEADLINE,
                                   "the deadline passed; the change may still take effect");
            } else {
                member_note_deadline(next, r);
            }
        }
    }
}
