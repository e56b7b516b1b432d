/* SPDX-License-Identifier: Apache-2.0 */
/* Walks the tree of a template. A failure gives an unknown value, and so does whatever uses one. */
#include "base/utf8.h"
#include "promql/templates/template_parts.h"

#define UNKNOWN ((struct template_value){0})

/* How the expansion goes on after a node. */
enum flow { GOES_ON, BREAKS, CONTINUES };

/* The arguments of a command, before they are evaluated. */
struct arguments {
    void *const *terms;
    size_t count;
    const struct template_value *piped; /* the last one; may be NULL */
    struct template_value dot;
};

static struct template_value run_pipeline(struct template_expansion *x,
                                          const struct template_pipeline *p,
                                          struct template_value dot);
static struct template_value run_term(struct template_expansion *x, const struct template_term *t,
                                      const struct arguments *a);

/* --- calls --- */

static size_t count_arguments(const struct arguments *a)
{
    return a->count + (a->piped != NULL);
}

static struct template_value run_argument(struct template_expansion *x, const struct arguments *a,
                                          size_t i)
{
    return i < a->count ? run_term(x, a->terms[i], &(struct arguments){.dot = a->dot}) : *a->piped;
}

/* "and" and "or" stop at the argument that decides. A trial looks at the others too. */
static struct template_value run_logic(struct template_expansion *x, bool deciding,
                                       const struct arguments *a)
{
    struct template_value v = UNKNOWN;
    size_t i = 0;
    do {
        v = run_argument(x, a, i++);
    } while (i < count_arguments(a) && v.type != TEMPLATE_UNKNOWN &&
             template_is_true(v) != deciding);
    for (; x->batch->is_trial && i < count_arguments(a); i++) {
        x->has_guessed = true;
        (void)run_argument(x, a, i);
    }
    return v;
}

static bool fits(struct template_expansion *x, const struct template_function *f, size_t i,
                 struct template_value v)
{
    bool is_typed = i < strcspn(f->signature, "*") && f->signature[i] != '?';
    if (is_typed && v.type != TEMPLATE_UNKNOWN && (int)v.type != f->signature[i]) {
        struct template_value wanted = {.type = (enum template_type)f->signature[i]};
        template_fail(x, TEMPLATE_MISUSED, "%s needs %s, but got %s", f->name,
                      template_type_name(wanted), template_type_name(v));
        return false;
    }
    return v.type != TEMPLATE_UNKNOWN && template_charge(x, v.text.size);
}

/* 'receiver' is NULL unless 'f' is a method. */
static struct template_value call(struct template_expansion *x, const struct template_function *f,
                                  const struct template_value *receiver, const struct arguments *a)
{
    size_t first = receiver != NULL;
    size_t count = first + count_arguments(a);
    size_t needed = strcspn(f->signature, "*");
    bool takes_more = f->signature[needed] == '*';
    if (count < needed || (count > needed && !takes_more)) {
        return template_fail(x, TEMPLATE_MISUSED, "%s takes %s%zu argument%s, but got %zu", f->name,
                             takes_more ? "at least " : "", needed - first,
                             needed - first == 1 ? "" : "s", count - first);
    }
    if (f->run == NULL) {
        return run_logic(x, f->variant != 0, a);
    }
    struct template_value *args = sql_new(&x->scratch, count + 1, sizeof *args);
    bool ok = template_charge(x, (count + 1) * sizeof *args);
    for (size_t i = 0; i < count && ok; i++) {
        args[i] = receiver != NULL && i == 0 ? *receiver : run_argument(x, a, i - first);
        ok = fits(x, f, i, args[i]);
    }
    CHECK(x->text.size == 0);
    return ok ? f->run(&(struct template_call){x, args, count, f->variant}) : UNKNOWN;
}

/* --- terms --- */

static struct template_value without_arguments(struct template_expansion *x,
                                               struct template_value v, const struct arguments *a)
{
    if (v.type == TEMPLATE_UNKNOWN || count_arguments(a) == 0) {
        return v;
    }
    return template_fail(x, TEMPLATE_MISUSED, "only a function takes arguments; put it first");
}

static struct template_value read_field(struct template_expansion *x, struct template_value v,
                                        struct bytes name)
{
    bool is_alert = v.type == TEMPLATE_ALERT;
    if (v.type == TEMPLATE_UNKNOWN || v.type == TEMPLATE_NIL) {
        return v;
    }
    if (v.type == TEMPLATE_LABELS || v.type == TEMPLATE_ARGS) {
        struct template_value found = template_lookup(x, v, name);
        x->data->missing = v.is_of_alert && found.text.size == 0 ? name : x->data->missing;
        return found;
    }
    if ((is_alert || v.type == TEMPLATE_SAMPLE) && template_is(name, "Labels")) {
        return (struct template_value){
            .type = TEMPLATE_LABELS, .is_of_alert = is_alert, .text = v.text};
    }
    if ((is_alert || v.type == TEMPLATE_SAMPLE) && template_is(name, "Value")) {
        return template_float(v.number);
    }
    if (is_alert && template_is(name, "ExternalLabels")) {
        return (struct template_value){.type = TEMPLATE_LABELS};
    }
    if (is_alert && template_is(name, "ExternalURL")) {
        return template_string(bytes_str(""));
    }
    return template_fail(x, TEMPLATE_MISUSED, "%s has no field or supported method %.*s",
                         template_type_name(v), (int)name.size, (const char *)name.data);
}

static struct template_value run_field(struct template_expansion *x, struct template_value v,
                                       struct bytes name, const struct arguments *a)
{
    for (const struct template_function *f = template_methods; f->name != NULL; f++) {
        if (f->signature[0] == (int)v.type && template_is(name, f->name)) {
            return call(x, f, &v, a);
        }
    }
    return without_arguments(x, read_field(x, v, name), a);
}

static struct template_value run_head(struct template_expansion *x, const struct template_term *t,
                                      const struct arguments *a)
{
    switch (t->kind) {
    case TERM_CONSTANT:
        return without_arguments(x, t->constant, a);
    case TERM_DOT:
        return without_arguments(x, a->dot, a);
    case TERM_VARIABLE:
        return without_arguments(x, x->slots[t->slot], a);
    case TERM_FUNCTION:
        return call(x, t->function, NULL, a);
    case TERM_PIPELINE:
        break;
    }
    if (!template_descend(x)) {
        return UNKNOWN;
    }
    struct template_value v = run_pipeline(x, t->pipeline, a->dot);
    x->depth--;
    return without_arguments(x, v, a);
}

/* The arguments go to the last field, or to the term itself if it has none. */
static struct template_value run_term(struct template_expansion *x, const struct template_term *t,
                                      const struct arguments *a)
{
    const struct arguments none = {.dot = a->dot};
    if (!template_charge(x, (1 + (size_t)t->fields.count) * TEMPLATE_WORK_STEP)) {
        return UNKNOWN;
    }
    struct template_value v = run_head(x, t, t->fields.count == 0 ? a : &none);
    for (uint32_t i = 0; i < t->fields.count; i++) {
        const struct bytes *name = t->fields.items[i];
        v = run_field(x, v, *name, i + 1 == t->fields.count ? a : &none);
    }
    return v;
}

static struct template_value run_pipeline(struct template_expansion *x,
                                          const struct template_pipeline *p,
                                          struct template_value dot)
{
    struct template_value v = UNKNOWN;
    if (p->lacks_variable) {
        return template_fail(x, TEMPLATE_MISUSED, "the variable is not declared; write :=");
    }
    for (uint32_t i = 0; i < p->commands.count && (i == 0 || v.type != TEMPLATE_UNKNOWN); i++) {
        const struct sql_list *terms = p->commands.items[i];
        const struct template_value piped = v;
        v = run_term(
            x, terms->items[0],
            &(struct arguments){terms->items + 1, terms->count - 1, i > 0 ? &piped : NULL, dot});
    }
    for (size_t i = 0; i < p->slot_count; i++) {
        x->slots[p->slots[i]] = v;
    }
    return v;
}

/* --- blocks --- */

static enum flow run_nodes(struct template_expansion *x, struct sql_list nodes,
                           struct template_value dot);

static bool is_over(const struct template_expansion *x)
{
    return x->is_stopped || x->out->size > TEMPLATE_OUTPUT_SIZE_MAX;
}

static void put(struct template_expansion *x, struct bytes text)
{
    if (!is_over(x)) {
        size_t room = TEMPLATE_OUTPUT_SIZE_MAX + 1 - x->out->size;
        buf_put(x->out, text.data, text.size < room ? text.size : room);
    }
}

/* A block whose action has failed keeps its actions as text, and expands what is between them. */
static void run_failed_block(struct template_expansion *x, const struct template_node *n,
                             struct template_value dot)
{
    const struct template_node *next = n->otherwise.count > 0 ? n->otherwise.items[0] : NULL;
    put(x, n->source);
    (void)run_nodes(x, n->body, n->kind == TEMPLATE_IF ? dot : UNKNOWN);
    if (next != NULL && next->is_chained) {
        run_failed_block(x, next, dot);
        return;
    }
    put(x, n->else_source);
    (void)run_nodes(x, n->otherwise, dot);
    put(x, n->end_source);
}

static enum flow run_choice(struct template_expansion *x, const struct template_node *n,
                            struct template_value v, struct template_value dot)
{
    struct template_value inner = n->kind == TEMPLATE_WITH ? v : dot;
    if (!x->batch->is_trial) {
        return template_is_true(v) ? run_nodes(x, n->body, inner) : run_nodes(x, n->otherwise, dot);
    }
    x->has_guessed = true;
    (void)run_nodes(x, n->body, inner);
    return run_nodes(x, n->otherwise, dot);
}

/* Consumes the item with that index from *rest. Returns false after the last one. */
static bool take_item(struct template_value *rest, size_t index, struct template_value *key,
                      struct template_value *item)
{
    struct metric_label label;
    *key = *item = template_integer(TEMPLATE_INT, (int64_t)index);
    if (rest->type == TEMPLATE_INT) {
        return key->integer < rest->integer;
    }
    if (rest->type == TEMPLATE_LABELS && promql_labels_next(&rest->text, &label)) {
        *key = template_string(label.name);
        *item = template_string(label.value);
        return true;
    }
    if (index >= rest->count) {
        return false;
    }
    *key = rest->type == TEMPLATE_ARGS ? rest->items[2 * index] : *key;
    *item = rest->items[rest->type == TEMPLATE_ARGS ? (2 * index) + 1 : index];
    return true;
}

static enum flow run_item(struct template_expansion *x, const struct template_node *n,
                          struct template_value key, struct template_value item)
{
    const struct template_pipeline *p = n->pipeline;
    for (size_t i = 0; i < p->slot_count; i++) {
        x->slots[p->slots[i]] = i + 1 == p->slot_count ? item : key;
    }
    x->action = n->source;
    return template_charge(x, TEMPLATE_WORK_STEP) ? run_nodes(x, n->body, item) : BREAKS;
}

static enum flow run_range(struct template_expansion *x, const struct template_node *n,
                           struct template_value v, struct template_value dot)
{
    struct template_value key;
    struct template_value item;
    size_t count = 0;
    while (!is_over(x) && take_item(&v, count, &key, &item)) {
        count++;
        if (run_item(x, n, key, item) == BREAKS) {
            break;
        }
    }
    x->has_guessed = true;
    if (x->batch->is_trial && count == 0 && v.type == TEMPLATE_LABELS) {
        (void)run_item(x, n, template_string(bytes_str("")), template_string(bytes_str("")));
    }
    return count == 0 || x->batch->is_trial ? run_nodes(x, n->otherwise, dot) : GOES_ON;
}

static enum flow run_block(struct template_expansion *x, const struct template_node *n,
                           struct template_value dot)
{
    struct template_value v = n->pipeline != NULL ? run_pipeline(x, n->pipeline, dot) : UNKNOWN;
    bool has_items = v.type == TEMPLATE_LABELS || v.type == TEMPLATE_VECTOR ||
                     v.type == TEMPLATE_ARGS || v.type == TEMPLATE_INT || v.type == TEMPLATE_NIL;
    if (n->kind == TEMPLATE_RANGE && v.type != TEMPLATE_UNKNOWN && !has_items) {
        v = template_fail(x, TEMPLATE_MISUSED, "%s has no items", template_type_name(v));
    }
    if (v.type == TEMPLATE_UNKNOWN) {
        run_failed_block(x, n, dot);
        return GOES_ON;
    }
    return n->kind == TEMPLATE_RANGE ? run_range(x, n, v, dot) : run_choice(x, n, v, dot);
}

/* --- nodes --- */

static struct template_value *make_slots(struct template_expansion *x,
                                         const struct template_definition *d,
                                         struct template_value dot)
{
    struct template_value *slots = sql_new(&x->scratch, d->slot_count, sizeof *slots);
    (void)template_charge(x, d->slot_count * sizeof *slots);
    slots[TEMPLATE_SLOT_ROOT] = dot;
    return slots;
}

static void run_call(struct template_expansion *x, const struct template_node *n,
                     struct template_value dot)
{
    const struct template_definition *d = promql_map_get(&x->tree->definitions, n->name);
    struct template_value v = {.type = TEMPLATE_NIL};
    if (d == NULL) {
        v = template_fail(x, TEMPLATE_MISUSED, "this label or annotation defines no such template");
    } else if (template_charge(x, n->name.size) && n->pipeline != NULL) {
        v = run_pipeline(x, n->pipeline, dot);
    }
    if (d == NULL || v.type == TEMPLATE_UNKNOWN) {
        put(x, n->source);
        return;
    }
    struct template_value *outer = x->slots;
    x->slots = make_slots(x, d, v);
    (void)run_nodes(x, d->nodes, v);
    x->slots = outer;
}

static void run_action(struct template_expansion *x, const struct template_node *n,
                       struct template_value dot)
{
    struct template_value v = run_pipeline(x, n->pipeline, dot);
    if (v.type == TEMPLATE_UNKNOWN) {
        put(x, n->source);
    } else if (n->pipeline->slot_count > 0) {
        return;
    } else if (v.type == TEMPLATE_NIL || v.type == TEMPLATE_STRING) {
        put(x, v.type == TEMPLATE_NIL ? bytes_str("<no value>") : v.text);
    } else {
        template_print(x, v, &x->text);
        put(x, buf_bytes(&x->text));
        buf_reset(&x->text);
    }
}

static enum flow run_node(struct template_expansion *x, const struct template_node *n,
                          struct template_value dot)
{
    x->action = n->kind != TEMPLATE_TEXT ? n->source : x->action;
    switch (n->kind) {
    case TEMPLATE_TEXT:
        put(x, n->source);
        break;
    case TEMPLATE_ACTION:
        run_action(x, n, dot);
        break;
    case TEMPLATE_CALL:
        run_call(x, n, dot);
        break;
    case TEMPLATE_IF:
    case TEMPLATE_WITH:
    case TEMPLATE_RANGE:
        return run_block(x, n, dot);
    case TEMPLATE_BREAK:
        return x->batch->is_trial ? GOES_ON : BREAKS;
    case TEMPLATE_CONTINUE:
        return x->batch->is_trial ? GOES_ON : CONTINUES;
    }
    return GOES_ON;
}

static enum flow run_nodes(struct template_expansion *x, struct sql_list nodes,
                           struct template_value dot)
{
    enum flow flow = GOES_ON;
    if (is_over(x) || !template_descend(x)) {
        return flow;
    }
    for (uint32_t i = 0; i < nodes.count && flow == GOES_ON && !is_over(x); i++) {
        flow = template_charge(x, TEMPLATE_WORK_STEP) ? run_node(x, nodes.items[i], dot) : flow;
    }
    x->depth--;
    return flow;
}

void template_expand(struct template_batch *batch, const struct template_tree *tree,
                     struct template_data *data, struct buf *out)
{
    struct template_expansion x = {.batch = batch,
                                   .tree = tree,
                                   .data = data,
                                   .out = out,
                                   .scratch.context = batch->arena->context,
                                   .action = tree->text,
                                   .start_us = template_clock_us(batch)};
    const struct template_value alert = {
        .type = TEMPLATE_ALERT, .text = data->labels, .number = data->value};
    if (data->faults.count == 0) {
        sql_list_extend(batch->arena, &data->faults, tree->faults);
    }
    x.slots = make_slots(&x, &tree->main, alert);
    x.slots[TEMPLATE_SLOT_LABELS] = read_field(&x, alert, bytes_str("Labels"));
    x.slots[TEMPLATE_SLOT_EXTERNAL_LABELS] = read_field(&x, alert, bytes_str("ExternalLabels"));
    x.slots[TEMPLATE_SLOT_EXTERNAL_URL] = read_field(&x, alert, bytes_str("ExternalURL"));
    x.slots[TEMPLATE_SLOT_VALUE] = template_float(data->value);
    buf_reset(out);
    (void)run_nodes(&x, tree->main.nodes, alert);
    CHECK(x.depth == 0);
    if (x.is_stopped || !utf8_is_valid(buf_bytes(out))) {
        struct bytes text = template_valid(&x, x.is_stopped ? tree->text : buf_bytes(out));
        buf_reset(out);
        buf_put_bytes(out, text);
    }
    batch->spent_us += template_clock_us(batch) - x.start_us;
    buf_deinit(&x.text);
    sql_arena_deinit(&x.scratch);
}
