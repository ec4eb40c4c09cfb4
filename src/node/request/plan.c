/* SPDX-License-Identifier: Apache-2.0 */
/* plan.c - the references between the commands of a request: the levels that they make, and their replacement. */
#include "node/request/plan.h"

#include "base/order.h"
#include "core/json/json_plain.h"
#include "core/limits.h"

/* ---- The strings of a JSON text, and whether they are names ---- */

#define PLAN_NO_NAME UINT32_MAX

/* Sees each string, decoded, and its token. false: stop, there is no memory. */
typedef bool (*plan_visit)(void *owner, struct span text, uint32_t token);

/* Scan a text into the scratch's tape. */
static MUST_CHECK enum plan_result
plan_scan(struct span json, struct message_scratch *scratch, struct json_doc *doc)
{
    switch (json_scan(json, NULL, 0, scratch->tape, doc, NULL)) {
    case JSON_OK:
        return PLAN_OK;
    case JSON_SYNTAX:
    case JSON_BAD_UTF8:
    case JSON_BAD_ESCAPE:
    case JSON_BIG_NUMBER:
        return PLAN_BAD_VALUE;
    case JSON_TOO_DEEP:
    case JSON_TOO_MANY:
        return PLAN_TOO_LARGE;
    case JSON_NO_MEMORY:
        return PLAN_NO_MEMORY;
    }
    return PLAN_NO_MEMORY;
}

/*
 * Visit the strings that are values, at any depth, in order; keys are none. The scratch's tape then
 * holds the tokens of `json`. Results of plan_substitute, but neither PLAN_EMPTY nor PLAN_CYCLE.
 */
static MUST_CHECK enum plan_result
plan_each_string(struct span json, struct message_scratch *scratch, plan_visit visit, void *owner)
{
    if (span_find(json, '"') == json.size) {
        return PLAN_OK;
    }
    struct json_doc doc;
    enum plan_result result = plan_scan(json, scratch, &doc);
    if (result != PLAN_OK) {
        return result;
    }
    for (uint32_t at = 0; at < doc.count; at++) {
        if (json_kind_of(&doc, at) == JSON_KIND_STRING && !json_is_key(&doc, at)) {
            struct span text = json_read_text(&doc, at, scratch->arena);
            if (text.data == NULL || !visit(owner, text, at)) {
                return PLAN_NO_MEMORY;
            }
        }
    }
    return PLAN_OK;
}

/* The rank of a name, or PLAN_NO_NAME. */
static uint32_t
plan_find_name(const struct plan_value *values, uint32_t count, struct span name)
{
    const struct plan_value *found = order_find(values, count, sizeof(*values), &name, order_texts);
    return found == NULL ? PLAN_NO_NAME : (uint32_t)(found - values);
}

/* ---- Dependencies and levels ---- */

#define BITS_PER_WORD 64u
#define LEVEL_NONE    UINT32_MAX

struct maker {
    const struct rpc_command *commands;
    uint32_t count;
    struct plan_step *steps;
    struct plan_value *names; /* by rank; without results */
    uint32_t *index_of;       /* rank to index of the command */
    uint64_t *wanted; /* by rank, word_count words each: the ranks of those that depend on it */
    uint32_t word_count;
    uint32_t *needs; /* by rank: on how many it depends that have no level yet */
    uint32_t kept_count;
    struct message_scratch *scratch;
};

/* By name; those of one name in the order they came, so that the last one wins. */
static int
compare_commands(const void *a, const void *b)
{
    const struct rpc_command *x = a;
    const struct rpc_command *y = b;
    int order = span_compare(x->name, y->name);
    return order != 0 ? order : (x > y) - (x < y);
}

static bool
maker_init(struct maker *maker)
{
    struct arena *arena = maker->scratch->arena;
    size_t count = maker->count;
    maker->word_count = (maker->count + BITS_PER_WORD - 1) / BITS_PER_WORD;
    maker->steps = arena_take(arena, count * sizeof(*maker->steps));
    maker->names = arena_take(arena, count * sizeof(*maker->names));
    maker->index_of = arena_take(arena, count * sizeof(*maker->index_of));
    maker->wanted = arena_take(arena, count * maker->word_count * sizeof(*maker->wanted));
    maker->needs = arena_take(arena, count * sizeof(*maker->needs));
    return maker->steps != NULL && maker->names != NULL && maker->index_of != NULL &&
           maker->wanted != NULL && maker->needs != NULL;
}

/* The word that says whether `rank` depends on `needed`; its bit goes to *bit. */
static uint64_t *
dependency(const struct maker *maker, uint32_t rank, uint32_t needed, uint64_t *bit)
{
    *bit = UINT64_C(1) << rank % BITS_PER_WORD;
    return &maker->wanted[(size_t)needed * maker->word_count + rank / BITS_PER_WORD];
}

static void
add_dependency(const struct maker *maker, uint32_t rank, uint32_t needed)
{
    uint64_t bit;
    uint64_t *word = dependency(maker, rank, needed, &bit);
    maker->needs[rank] += (*word & bit) == 0;
    *word |= bit;
}

static bool
rank_names(struct maker *maker)
{
    const void **sorted = arena_take(maker->scratch->arena, maker->count * sizeof(*sorted));
    if (sorted == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < maker->count; i++) {
        sorted[i] = &maker->commands[i];
    }
    order_sort(sorted, maker->count, compare_commands);
    for (uint32_t i = 0; i < maker->count; i++) {
        const struct rpc_command *command = sorted[i];
        const struct rpc_command *next = i + 1 < maker->count ? sorted[i + 1] : NULL;
        uint32_t index = (uint32_t)(command - maker->commands);
        if (next != NULL && span_equal(command->name, next->name)) {
            maker->steps[index].replaced = true;
            continue;
        }
        uint32_t rank = maker->kept_count++;
        maker->steps[index].rank = rank;
        maker->names[rank].name = command->name;
        maker->index_of[rank] = index;
    }
    return true;
}

/* Collects the names that one command's arguments refer to. */
struct collector {
    const struct maker *maker;
    uint32_t rank;
    bool depends; /* else it is enough to know whether there is a name */
    bool refers;
};

static bool
collect(void *owner, struct span text, uint32_t token)
{
    struct collector *collector = owner;
    const struct maker *maker = collector->maker;
    (void)token;
    uint32_t rank = plan_find_name(maker->names, maker->kept_count, text);
    if (rank == PLAN_NO_NAME) {
        struct span base = span_part(text, 0, span_find(text, '.'));
        rank =
            base.size == text.size ? rank : plan_find_name(maker->names, maker->kept_count, base);
    }
    if (rank == PLAN_NO_NAME) {
        return true;
    }
    collector->refers = true;
    if (collector->depends) {
        add_dependency(maker, collector->rank, rank);
    }
    return true;
}

/* Whether a string that could be `name`, which is not empty, opens within the block at `at`. */
static bool
block_may_name(const uint8_t *at, struct span name)
{
    json_block quotes;
    json_block firsts;
    json_block lasts;
    memcpy(&quotes, at, sizeof(quotes));
    memcpy(&firsts, at + 1, sizeof(firsts));
    memcpy(&lasts, at + name.size, sizeof(lasts));
    json_block hits = (quotes == '"') & (firsts == (int8_t)name.data[0]) &
                      (lasts == (int8_t)name.data[name.size - 1]);
    return json_block_run(~hits) < JSON_BLOCK_SIZE;
}

/* false: no string of `json` is `name` or a path that begins with it. */
static bool
may_name(struct span json, struct span name)
{
    if (json.size < name.size + 2) {
        return false;
    }
    size_t end = json.size - name.size - 1; /* of opening quotes */
    for (size_t block = 0; block < end; block += JSON_BLOCK_SIZE) {
        bool whole = end - block >= JSON_BLOCK_SIZE;
        if (whole && name.size > 0 && !block_may_name(&json.data[block], name)) {
            continue;
        }
        for (size_t at = block; at < (whole ? block + JSON_BLOCK_SIZE : end); at++) {
            uint8_t after = json.data[at + 1 + name.size];
            if (json.data[at] == '"' && (after == '"' || after == '.') &&
                span_starts_with(span_after(json, at + 1), name)) {
                return true;
            }
        }
    }
    return span_find(json, '\\') < json.size;
}

static enum plan_result
read_references(const struct maker *maker, uint32_t index)
{
    const struct rpc_command *command = &maker->commands[index];
    struct plan_step *step = &maker->steps[index];
    struct collector of_args = { .maker = maker, .rank = step->rank, .depends = true };
    struct collector of_kwargs = { .maker = maker };
    bool alone = maker->kept_count == 1;
    enum plan_result result = PLAN_OK;
    if (!alone || may_name(command->args, command->name)) {
        result = plan_each_string(command->args, maker->scratch, collect, &of_args);
    }
    /* One command has nobody to refer to but itself, which has not finished when it starts. */
    if (!alone && result == PLAN_OK) {
        result = plan_each_string(command->kwargs, maker->scratch, collect, &of_kwargs);
    }
    step->args_refer = of_args.refers;
    step->kwargs_refer = of_kwargs.refers;
    return result;
}

/* `rank` has its level: those that wait for nobody else get theirs, and come to the end of `ready`. */
static uint32_t
release_dependants(struct maker *maker, uint32_t rank, uint32_t *ready, uint32_t ready_count)
{
    uint32_t level = maker->steps[maker->index_of[rank]].level;
    const uint64_t *words = &maker->wanted[(size_t)rank * maker->word_count];
    for (uint32_t i = 0; i < maker->word_count; i++) {
        for (uint64_t word = words[i]; word != 0; word &= word - 1) {
            uint32_t dependant = i * BITS_PER_WORD + (uint32_t)__builtin_ctzll(word);
            maker->needs[dependant]--;
            if (maker->needs[dependant] == 0) {
                /* Levels only grow in the order of `ready`: the last one that it waited for has the highest. */
                maker->steps[maker->index_of[dependant]].level = level + 1;
                ready[ready_count] = dependant;
                ready_count++;
            }
        }
    }
    return ready_count;
}

/* PLAN_CYCLE: some have no level. */
static enum plan_result
make_levels(struct maker *maker, uint32_t *level_count)
{
    uint32_t *ready = arena_take(maker->scratch->arena, maker->kept_count * sizeof(*ready));
    uint32_t ready_count = 0;
    if (ready == NULL) {
        return PLAN_NO_MEMORY;
    }
    for (uint32_t rank = 0; rank < maker->kept_count; rank++) {
        bool is_ready = maker->needs[rank] == 0;
        maker->steps[maker->index_of[rank]].level = is_ready ? 0 : LEVEL_NONE;
        if (is_ready) {
            ready[ready_count] = rank;
            ready_count++;
        }
    }
    for (uint32_t i = 0; i < ready_count; i++) {
        ready_count = release_dependants(maker, ready[i], ready, ready_count);
    }
    if (ready_count < maker->kept_count) {
        return PLAN_CYCLE;
    }
    *level_count = maker->steps[maker->index_of[ready[ready_count - 1]]].level + 1;
    return PLAN_OK;
}

/* A dependency of `rank` that got no level either. */
static uint32_t
blocking(const struct maker *maker, uint32_t rank)
{
    for (uint32_t other = 0; other < maker->kept_count; other++) {
        uint64_t bit;
        bool needed = (*dependency(maker, rank, other, &bit) & bit) != 0;
        if (needed && maker->steps[maker->index_of[other]].level == LEVEL_NONE) {
            return other;
        }
    }
    CHECK(false);
    return 0;
}

static enum plan_result
name_cycle(const struct maker *maker, struct plan *plan)
{
    uint32_t *cycle = arena_take(maker->scratch->arena, (COMMANDS_MAX + 1) * sizeof(*cycle));
    if (cycle == NULL) {
        return PLAN_NO_MEMORY;
    }
    uint32_t rank = 0;
    while (maker->steps[maker->index_of[rank]].level != LEVEL_NONE) {
        rank++;
    }
    /* After as many steps as there are commands the walk goes round the cycle. */
    for (uint32_t i = 0; i < maker->kept_count; i++) {
        rank = blocking(maker, rank);
    }
    /* From the end, since the walk goes from a command to what it needs. */
    uint32_t at = COMMANDS_MAX + 1;
    uint32_t first = rank;
    cycle[--at] = maker->index_of[rank];
    do {
        rank = blocking(maker, rank);
        cycle[--at] = maker->index_of[rank];
    } while (rank != first);
    *plan = (struct plan){ .cycle = &cycle[at], .cycle_count = COMMANDS_MAX + 1 - at };
    return PLAN_CYCLE;
}

enum plan_result
plan_make(const struct rpc_command *commands, uint32_t count, struct message_scratch *scratch,
    struct plan *plan)
{
    CHECK(count <= COMMANDS_MAX);
    if (count == 0) {
        return PLAN_EMPTY;
    }
    /* Most requests have one command, which could only refer to itself. */
    if (count == 1 && !may_name(commands->args, commands->name) &&
        !may_name(commands->kwargs, commands->name)) {
        static const struct plan_step only;
        *plan = (struct plan){ .steps = &only, .kept_count = 1, .level_count = 1 };
        return PLAN_OK;
    }
    struct maker maker = { .commands = commands, .count = count, .scratch = scratch };
    if (!maker_init(&maker) || !rank_names(&maker)) {
        return PLAN_NO_MEMORY;
    }
    for (uint32_t i = 0; i < count; i++) {
        enum plan_result result = maker.steps[i].replaced ? PLAN_OK : read_references(&maker, i);
        if (result != PLAN_OK) {
            return result;
        }
    }
    uint32_t level_count = 0;
    enum plan_result result = make_levels(&maker, &level_count);
    if (result != PLAN_OK) {
        return result == PLAN_CYCLE ? name_cycle(&maker, plan) : result;
    }
    *plan = (struct plan){
        .steps = maker.steps,
        .kept_count = maker.kept_count,
        .level_count = level_count,
    };
    return PLAN_OK;
}

/*
 * ---- Results in the place of references (cluster-protocol.md 5.2, 4) ----
 *
 * First the references are found, then their values - one scan for each result that is looked into -
 * and then the text is put together once.
 */

struct reference {
    struct reference *next;         /* in the order of the text */
    struct reference *next_of_name; /* of those that look into the same result */
    size_t offset;                  /* of the string in the text, quotes included */
    size_t size;
    struct span path;  /* behind the first "."; .data NULL: the whole result is meant */
    struct span value; /* what it stands for; .data NULL: nothing, it stays */
};

struct finder {
    const struct plan_value *values;
    uint32_t count;
    struct message_scratch *scratch;
    struct reference *first;
    struct reference *last;
    struct reference **of_name; /* by rank: the references with a path */
};

static bool
find_reference(void *owner, struct span text, uint32_t token)
{
    struct finder *finder = owner;
    size_t dot = span_find(text, '.');
    bool dotted = dot < text.size;
    uint32_t rank = plan_find_name(finder->values, finder->count, span_part(text, 0, dot));
    if (rank == PLAN_NO_NAME || finder->values[rank].result.data == NULL) {
        return true;
    }
    struct reference *reference = arena_take(finder->scratch->arena, sizeof(*reference));
    if (reference == NULL) {
        return false;
    }
    reference->offset = finder->scratch->tape->tokens[token].offset;
    reference->size = finder->scratch->tape->tokens[token].size;
    if (dotted) {
        reference->path = span_after(text, dot + 1);
        reference->next_of_name = finder->of_name[rank];
        finder->of_name[rank] = reference;
    } else {
        reference->value = finder->values[rank].result;
    }
    if (finder->last == NULL) {
        finder->first = reference;
    } else {
        finder->last->next = reference;
    }
    finder->last = reference;
    return true;
}

/* The value of the last member with this key, as in the reference's dicts; 0: there is none. */
static uint32_t
find_member(const struct json_doc *doc, uint32_t object, struct span key, uint32_t *steps_left)
{
    uint32_t found = 0;
    if (json_kind_of(doc, object) != JSON_KIND_OBJECT) {
        return 0;
    }
    JSON_EACH_MEMBER (doc, object, name, value) {
        if (*steps_left == 0) {
            return 0;
        }
        --*steps_left;
        found = json_text_is(doc, name, key) ? value : found;
    }
    return found;
}

static void
follow_path(const struct json_doc *doc, struct reference *reference, uint32_t *steps_left)
{
    uint32_t at = 0;
    struct span rest = reference->path;
    for (bool more = true; more;) {
        size_t size = span_find(rest, '.');
        at = find_member(doc, at, span_part(rest, 0, size), steps_left);
        more = at != 0 && size < rest.size;
        rest = more ? span_after(rest, size + 1) : rest;
    }
    reference->value = at == 0 ? SPAN_NONE : json_raw(doc, at);
}

static enum plan_result
follow_paths(struct finder *finder)
{
    uint32_t steps_left = PLAN_STEPS_MAX;
    for (uint32_t rank = 0; rank < finder->count; rank++) {
        struct reference *reference = finder->of_name[rank];
        struct json_doc doc;
        enum plan_result result =
            reference == NULL ? PLAN_OK
                              : plan_scan(finder->values[rank].result, finder->scratch, &doc);
        if (result != PLAN_OK) {
            return result;
        }
        for (; reference != NULL; reference = reference->next_of_name) {
            follow_path(&doc, reference, &steps_left);
        }
    }
    return steps_left == 0 ? PLAN_TOO_LARGE : PLAN_OK;
}

/* The size of the new text; 0: nothing is replaced; SIZE_MAX: above MESSAGE_SIZE_MAX. */
static size_t
replaced_size(const struct finder *finder, struct span json)
{
    bool replaced = false;
    size_t size = json.size;
    for (const struct reference *at = finder->first; at != NULL; at = at->next) {
        if (at->value.data == NULL) {
            continue;
        }
        replaced = true;
        size += at->value.size;
        size -= at->size;
        if (size > 2 * MESSAGE_SIZE_MAX) {
            return SIZE_MAX;
        }
    }
    if (size > MESSAGE_SIZE_MAX) {
        return SIZE_MAX;
    }
    return replaced ? size : 0;
}

static void
put_together(const struct finder *finder, struct span json, uint8_t *text, size_t size)
{
    struct packer packer = pack_into(text, size);
    size_t read = 0;
    for (const struct reference *at = finder->first; at != NULL; at = at->next) {
        if (at->value.data != NULL) {
            (void)pack_text(&packer, span_part(json, read, at->offset - read));
            (void)pack_text(&packer, at->value);
            read = at->offset + at->size;
        }
    }
    (void)pack_text(&packer, span_after(json, read));
    pack_done(&packer);
}

enum plan_result
plan_substitute(const struct plan_value *values, uint32_t count, struct span json,
    struct message_scratch *scratch, struct span *out)
{
    struct finder finder = { .values = values, .count = count, .scratch = scratch };
    finder.of_name = arena_take(scratch->arena, count * sizeof(struct reference *));
    if (finder.of_name == NULL) {
        return PLAN_NO_MEMORY;
    }
    enum plan_result result = plan_each_string(json, scratch, find_reference, &finder);
    if (result == PLAN_OK) {
        result = follow_paths(&finder);
    }
    if (result != PLAN_OK) {
        return result;
    }
    size_t size = replaced_size(&finder, json);
    if (size == SIZE_MAX) {
        return PLAN_TOO_LARGE;
    }
    if (size == 0) {
        *out = json;
        return PLAN_OK;
    }
    uint8_t *text = arena_take(scratch->arena, size);
    if (text == NULL) {
        return PLAN_NO_MEMORY;
    }
    put_together(&finder, json, text, size);
    /* Nested too deep for the next reader: better said here than lost there. */
    struct json_doc doc;
    result = plan_scan(span_from(text, size), scratch, &doc);
    if (result == PLAN_OK) {
        *out = span_from(text, size);
    }
    return result;
}
