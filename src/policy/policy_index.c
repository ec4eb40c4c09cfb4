/* SPDX-License-Identifier: Apache-2.0 */
/* policy_index.c - the keys of rules, the table that is built of them, and the search in it. */
#include "policy/policy_index.h"

#include <assert.h>

#include "base/prefetch.h"
#include "core/limits.h"

/* ---- Keys: hashed texts, each of a kind ----
 *
 * A literal is hashed byte by byte from its end of the name, so that one walk over a name gives the hashes of all its
 * beginnings, and one back those of all its endings.
 *
 * The hash has no secret: the keys in the table are those of the policy's author, who owns the bridge, and
 * what peers look up adds none.
 */

#define POLICY_HASH_START UINT64_C(0xcbf29ce484222325)
#define POLICY_HASH_PRIME UINT64_C(0x100000001b3)

static uint64_t
policy_hash_add(uint64_t hash, uint8_t byte)
{
    return (hash ^ byte) * POLICY_HASH_PRIME;
}

/* Never 0. FNV leaves its best bits in the middle: the multiplication takes them to the top. */
static uint32_t
policy_key_hash(enum policy_key_kind kind, uint64_t hash)
{
    uint64_t mixed = (hash ^ (hash >> 32) ^ ((uint64_t)kind << 56)) * UINT64_C(0x9e3779b97f4a7c15);
    uint32_t top = (uint32_t)(mixed >> 32);
    return top == 0 ? 1 : top;
}

struct policy_key {
    enum policy_key_kind kind;
    uint32_t hash;
    uint32_t size; /* of its text */
    uint8_t start; /* the first byte of its text; 0: it has none */
};

static struct policy_key
policy_key_of(enum policy_key_kind kind, struct span text)
{
    bool is_ending = kind == POLICY_KEY_NAME_SUFFIX || kind == POLICY_KEY_ID_SUFFIX;
    uint64_t hash = POLICY_HASH_START;
    for (size_t i = 0; i < text.size; i++) {
        hash = policy_hash_add(hash, text.data[is_ending ? text.size - 1 - i : i]);
    }
    return (struct policy_key){
        .kind = kind,
        .hash = policy_key_hash(kind, hash),
        .size = (uint32_t)text.size,
        .start = text.size == 0 ? 0 : text.data[0],
    };
}

/* Of other bits than the place in the table. */
static uint32_t
policy_key_filter_bit(uint32_t hash)
{
    return hash >> 16 | hash << 16;
}

/* The keys of texts in names, or in ids. */
struct policy_key_ends {
    enum policy_key_kind whole;
    enum policy_key_kind prefix;
    enum policy_key_kind suffix;
    enum policy_key_kind inside; /* anywhere; only where there is neither prefix nor suffix */
};

/* Shorter literals inside of a pattern are no keys: nearly every name has them. */
#define POLICY_KEY_INSIDE_SIZE_MIN 2u

static const struct policy_key_ends policy_name_ends = { POLICY_KEY_NAME, POLICY_KEY_NAME_PREFIX,
    POLICY_KEY_NAME_SUFFIX, POLICY_KEY_NAME_INSIDE };
static const struct policy_key_ends policy_id_ends = { POLICY_KEY_ID, POLICY_KEY_ID_PREFIX,
    POLICY_KEY_ID_SUFFIX, POLICY_KEY_ID_INSIDE };

/* ---- Building: each rule hangs under the rarest thing that it demands ----
 *
 * Three walks over the rules: the first counts how often each key is demanded, the second picks for each rule the
 * demand whose keys are rarest and counts the rules under each key picked, the third writes the lists.
 */

/* What must hold of a name that matches: up to two keys, of which either would do. */
#define PATTERN_KEYS_MAX 2u

/* The longest literal between two wildcards, or nothing. */
static struct span
longest_inside(const struct pattern *pattern)
{
    struct span longest = SPAN_NONE;
    for (uint32_t i = 0; i < pattern->part_count; i++) {
        const struct pattern_part *part = &pattern->parts[i];
        if (part->kind == PATTERN_LITERAL && part->text.size > longest.size) {
            longest = part->text;
        }
    }
    return longest;
}

static uint32_t
keys_of_pattern(
    const struct policy_key_ends *ends, const struct pattern *pattern, struct policy_key *keys)
{
    if (pattern->part_count == 0) {
        keys[0] = policy_key_of(ends->whole, pattern->prefix);
        return 1;
    }
    uint32_t count = 0;
    if (pattern->prefix.size > 0) {
        keys[count] = policy_key_of(ends->prefix, pattern->prefix);
        count++;
    }
    if (pattern->suffix.size > 0) {
        keys[count] = policy_key_of(ends->suffix, pattern->suffix);
        count++;
    }
    struct span inside = count == 0 ? longest_inside(pattern) : SPAN_NONE;
    if (inside.size >= POLICY_KEY_INSIDE_SIZE_MIN) {
        keys[count] = policy_key_of(ends->inside, inside);
        count++;
    }
    return count;
}

/* A key that some rule demands. */
struct tally {
    uint32_t hash;       /* 0: free */
    uint32_t demands;    /* how many ask for it: how common it is */
    uint32_t rule_count; /* that hang under it */
    uint32_t rules;      /* as in its slot */
};

/* A condition that whoever has none of its keys does not meet. */
struct demand {
    const struct policy_key_ends *ends; /* of the patterns; NULL: texts */
    const struct policy_patterns *patterns;
    enum policy_key_kind kind; /* of the texts */
    struct text_list texts;
    bool all; /* of the texts must be there; otherwise one of texts or patterns */
};

#define DEMANDS_MAX 9u

static void
demands_of(const struct policy_rule *rule, struct demand *demands)
{
    static const struct policy_conditions none;
    const struct policy_conditions *more = rule->more != NULL ? rule->more : &none;
    const struct demand all[DEMANDS_MAX] = {
        { .ends = &policy_name_ends, .patterns = &rule->functions },
        { .ends = &policy_id_ends, .patterns = &rule->function_ids },
        { .kind = POLICY_KEY_TAG, .texts = more->tags.all, .all = true },
        { .kind = POLICY_KEY_TAG, .texts = more->tags.any },
        { .kind = POLICY_KEY_RESOURCE, .texts = more->resources.all, .all = true },
        { .kind = POLICY_KEY_RESOURCE, .texts = more->resources.any },
        { .kind = POLICY_KEY_PATH, .texts = more->path_includes, .all = true },
        { .kind = POLICY_KEY_ORIGIN, .texts = more->origins },
        { .kind = POLICY_KEY_SCOPE, .texts = more->scopes },
    };
    memcpy(demands, all, sizeof(all));
}

/* Patterns or texts. */
static uint32_t
demand_size(const struct demand *demand)
{
    return demand->ends != NULL ? demand->patterns->count : demand->texts.count;
}

/* The keys of the pattern or text `at`, any of which would do. */
static uint32_t
demand_keys(const struct demand *demand, uint32_t at, struct policy_key *keys)
{
    if (demand->ends != NULL) {
        return keys_of_pattern(demand->ends, &demand->patterns->items[at], keys);
    }
    keys[0] = policy_key_of(demand->kind, demand->texts.items[at]);
    return 1;
}

struct builder {
    const struct policy_rules *rules;
    struct demand *picked; /* of each rule; of size 0: it has no key */
    struct tally *tallies; /* by hash */
    uint32_t tally_mask;
    uint32_t key_count;  /* that rules hang under */
    uint32_t list_count; /* numbers in all the lists of several rules */
    uint32_t rest_count; /* rules without a key */
    uint64_t *filter;    /* while they are written */
    uint32_t *lists;     /* likewise */
    uint32_t *rest;      /* likewise */
    struct policy_index index;
};

static struct tally *
tally_of(const struct builder *builder, uint32_t hash)
{
    uint32_t at = hash & builder->tally_mask;
    while (builder->tallies[at].hash != 0 && builder->tallies[at].hash != hash) {
        at = (at + 1) & builder->tally_mask;
    }
    builder->tallies[at].hash = hash;
    return &builder->tallies[at];
}

static void
count_demands(const struct builder *builder, const struct policy_rule *rule)
{
    struct demand demands[DEMANDS_MAX];
    demands_of(rule, demands);
    for (size_t i = 0; i < DEMANDS_MAX; i++) {
        for (uint32_t at = 0; at < demand_size(&demands[i]); at++) {
            struct policy_key keys[PATTERN_KEYS_MAX];
            uint32_t count = demand_keys(&demands[i], at, keys);
            for (uint32_t k = 0; k < count; k++) {
                tally_of(builder, keys[k].hash)->demands++;
            }
        }
    }
}

#define COMMON_MAX UINT32_MAX

/* How common the rarest key of the pattern or text is, which is put to *key. COMMON_MAX: it has none. */
static uint32_t
rarest_key(
    const struct builder *builder, const struct demand *demand, uint32_t at, struct policy_key *key)
{
    struct policy_key keys[PATTERN_KEYS_MAX];
    uint32_t count = demand_keys(demand, at, keys);
    uint32_t least = COMMON_MAX;
    *key = (struct policy_key){ .hash = 0 };
    for (uint32_t k = 0; k < count; k++) {
        uint32_t common = tally_of(builder, keys[k].hash)->demands;
        if (common < least) {
            least = common;
            *key = keys[k];
        }
    }
    return least;
}

/* How common what the demand needs is: the rarest of texts that must all be there, to which *demand is then
 * reduced, or the commonest of alternatives. */
static uint32_t
weigh(const struct builder *builder, struct demand *demand)
{
    uint32_t size = demand_size(demand);
    uint32_t weight = demand->all || size == 0 ? COMMON_MAX : 0;
    uint32_t rarest = 0;
    for (uint32_t at = 0; at < size; at++) {
        struct policy_key key;
        uint32_t common = rarest_key(builder, demand, at, &key);
        if (demand->all ? common < weight : common > weight) {
            weight = common;
            rarest = at;
        }
    }
    if (demand->all && size > 0) {
        demand->texts = (struct text_list){ .items = &demand->texts.items[rarest], .count = 1 };
    }
    return weight;
}

/* Of equally rare ones the first: names, as they differ most among advertisements. */
static struct demand
pick_demand(const struct builder *builder, const struct policy_rule *rule)
{
    struct demand demands[DEMANDS_MAX];
    struct demand best = { .ends = NULL };
    uint32_t least = COMMON_MAX;
    demands_of(rule, demands);
    for (size_t i = 0; i < DEMANDS_MAX; i++) {
        uint32_t weight = weigh(builder, &demands[i]);
        if (weight < least) {
            least = weight;
            best = demands[i];
        }
    }
    return best;
}

static void
note_key(struct policy_index *index, const struct policy_key *key)
{
    index->kinds |= 1u << key->kind;
    if (key->kind < COUNT_OF(index->sizes)) {
        struct policy_index_sizes *sizes = &index->sizes[key->kind];
        CHECK(key->size <= PATTERN_SIZE_MAX);
        sizes->bits[key->size / 64] |= UINT64_C(1) << (key->size % 64);
        sizes->largest = key->size > sizes->largest ? key->size : sizes->largest;
        sizes->starts[key->start / 64] |= UINT64_C(1) << (key->start % 64);
    }
}

/* Count the rule, or with `lists` list it, under each key of what was picked for it, be it the same twice. */
static void
hang(struct builder *builder, uint32_t rule, bool lists)
{
    const struct demand *picked = &builder->picked[rule];
    for (uint32_t at = 0; at < demand_size(picked); at++) {
        struct policy_key key;
        uint32_t common = rarest_key(builder, picked, at, &key);
        CHECK(common < COMMON_MAX);
        note_key(&builder->index, &key);
        struct tally *tally = tally_of(builder, key.hash);
        if (!lists) {
            tally->rule_count++;
        } else if (tally->rule_count == 1) {
            tally->rules = POLICY_INDEX_ONE | rule;
        } else {
            uint32_t *list = &builder->lists[tally->rules];
            list[0]++;
            list[list[0]] = rule;
        }
    }
}

static void
pick_demands(struct builder *builder)
{
    const struct policy_rules *rules = builder->rules;
    for (uint32_t rule = 0; rule < rules->count; rule++) {
        count_demands(builder, rules->items[rule]);
    }
    for (uint32_t rule = 0; rule < rules->count; rule++) {
        builder->picked[rule] = pick_demand(builder, rules->items[rule]);
        builder->rest_count += demand_size(&builder->picked[rule]) == 0 ? 1 : 0;
        hang(builder, rule, false);
    }
}

/* Where each key's list will be. */
static void
place_lists(struct builder *builder)
{
    for (uint32_t at = 0; at <= builder->tally_mask; at++) {
        struct tally *tally = &builder->tallies[at];
        builder->key_count += tally->rule_count > 0 ? 1 : 0;
        if (tally->rule_count > 1) {
            tally->rules = builder->list_count;
            builder->list_count += tally->rule_count + 1;
        }
    }
}

static void
write_lists(struct builder *builder)
{
    for (uint32_t rule = 0; rule < builder->rules->count; rule++) {
        hang(builder, rule, true);
        if (demand_size(&builder->picked[rule]) == 0) {
            builder->rest[0]++;
            builder->rest[builder->rest[0]] = rule;
        }
    }
    CHECK(builder->rest[0] == builder->rest_count);
}

static void
fill_slots(const struct builder *builder, struct policy_index_slot *slots, uint32_t slot_mask)
{
    for (uint32_t i = 0; i <= builder->tally_mask; i++) {
        const struct tally *tally = &builder->tallies[i];
        if (tally->rule_count == 0) {
            continue;
        }
        uint32_t at = tally->hash & slot_mask;
        while (slots[at].hash != 0) {
            at = (at + 1) & slot_mask;
        }
        uint32_t bit = policy_key_filter_bit(tally->hash) & builder->index.filter_mask;
        builder->filter[bit / 64] |= UINT64_C(1) << (bit % 64);
        slots[at] = (struct policy_index_slot){ .hash = tally->hash, .rules = tally->rules };
    }
}

/* Places of a table for `count` keys: a power of two, of which they take at most half. */
static uint32_t
table_size(uint32_t count)
{
    uint32_t size = 2;
    while (size / 2 < count) {
        size *= 2;
    }
    return size;
}

static size_t
count_keys(const struct policy_rules *rules)
{
    size_t count = 0;
    for (uint32_t rule = 0; rule < rules->count; rule++) {
        struct demand demands[DEMANDS_MAX];
        demands_of(rules->items[rule], demands);
        for (size_t i = 0; i < DEMANDS_MAX; i++) {
            count += (size_t)demand_size(&demands[i]) * PATTERN_KEYS_MAX;
        }
    }
    return count;
}

/* With two slots a key at least, that lets through one in sixteen of the keys that are not there. */
#define FILTER_BITS_PER_SLOT 8u

static bool
make_index(struct builder *builder, struct arena *arena)
{
    pick_demands(builder);
    place_lists(builder);
    uint32_t slot_count = table_size(builder->key_count);
    struct policy_index_slot *slots = arena_take(arena, slot_count * sizeof(*slots));
    uint32_t filter_size = slot_count * FILTER_BITS_PER_SLOT;
    builder->filter = arena_take(arena, (filter_size + 63) / 64 * sizeof(*builder->filter));
    builder->lists = arena_take(arena, builder->list_count * sizeof(*builder->lists));
    builder->rest = arena_take(arena, (builder->rest_count + 1) * sizeof(*builder->rest));
    if (slots == NULL || builder->filter == NULL || builder->lists == NULL ||
        builder->rest == NULL) {
        return false;
    }
    builder->index.filter = builder->filter;
    builder->index.filter_mask = filter_size - 1;
    write_lists(builder);
    fill_slots(builder, slots, slot_count - 1);
    builder->index.slots = slots;
    builder->index.slot_mask = slot_count - 1;
    builder->index.lists = builder->lists;
    builder->index.rest = builder->rest;
    return true;
}

/* So many that every size here, of which the filter's is the largest, stays within 32 bits. */
#define KEYS_MAX (POLICY_INDEX_ONE / (4 * FILTER_BITS_PER_SLOT))

bool
policy_index_build(
    const struct policy_rules *rules, struct arena *arena, struct policy_index *index)
{
    size_t key_count = count_keys(rules);
    if (key_count > KEYS_MAX || rules->count > KEYS_MAX) {
        return false;
    }
    struct arena scratch;
    arena_init(&scratch, arena->mem);
    uint32_t tally_count = table_size((uint32_t)key_count);
    struct builder builder = { .rules = rules, .tally_mask = tally_count - 1 };
    builder.tallies = arena_take(&scratch, tally_count * sizeof(*builder.tallies));
    builder.picked = arena_take(&scratch, rules->count * sizeof(*builder.picked));
    bool built = builder.tallies != NULL && builder.picked != NULL && make_index(&builder, arena);
    arena_destroy(&scratch);
    if (built) {
        *index = builder.index;
    }
    return built;
}

/* ---- Searching: the rules that could match an advertisement, lowest number first ----
 *
 * Every key that the advertisement has is looked up. The lists found are merged as they are read, so that no more
 * rules are asked than up to the first that matches.
 */

static_assert(POLICY_SEARCH_KEYS_MAX ==
                  2 * (1 + 2 * PATTERN_SIZE_MAX) + 2 * LIST_COUNT_MAX + PATH_COUNT_MAX + 2,
    "name and id, whole and by both ends; tags and resources; path; scope and origin");

static void
swap(struct policy_candidates *a, struct policy_candidates *b)
{
    struct policy_candidates held = *a;
    *a = *b;
    *b = held;
}

static void
push(struct policy_search *search, struct policy_candidates list)
{
    CHECK(search->candidate_count <= POLICY_SEARCH_KEYS_MAX);
    struct policy_candidates *lists = search->candidates;
    uint32_t at = search->candidate_count;
    lists[at] = list;
    search->candidate_count++;
    while (at > 0 && lists[at].rule < lists[(at - 1) / 2].rule) {
        swap(&lists[at], &lists[(at - 1) / 2]);
        at = (at - 1) / 2;
    }
}

static void
push_list(struct policy_search *search, const uint32_t *list)
{
    if (list[0] > 0) {
        push(search, (struct policy_candidates){
                         .rule = list[1], .more_count = list[0] - 1, .more = &list[2] });
    }
}

/* On to the next rule of the first list; the list goes when there is none. */
static void
advance(struct policy_search *search)
{
    struct policy_candidates *lists = search->candidates;
    if (lists[0].more_count > 0) {
        lists[0].rule = *lists[0].more;
        lists[0].more++;
        lists[0].more_count--;
    } else {
        search->candidate_count--;
        lists[0] = lists[search->candidate_count];
    }
    uint32_t at = 0;
    for (;;) {
        uint32_t least = at;
        for (uint32_t child = 2 * at + 1; child <= 2 * at + 2; child++) {
            if (child < search->candidate_count && lists[child].rule < lists[least].rule) {
                least = child;
            }
        }
        if (least == at) {
            return;
        }
        swap(&lists[at], &lists[least]);
        at = least;
    }
}

/* A rule, its pattern and the texts of that, as policy.c lays them down. */
#define RULE_FETCH_SIZE ((size_t)5 * PREFETCH_LINE_SIZE)

static bool
may_have(const struct policy_index *index, uint32_t hash)
{
    uint32_t bit = policy_key_filter_bit(hash) & index->filter_mask;
    return (index->filter[bit / 64] >> (bit % 64) & 1) != 0;
}

/* Whether the key is there is seen in the second stage; until then its slot is on the way. */
static void
look_up(struct policy_search *search, uint32_t hash)
{
    const struct policy_index *index = &search->rules->index;
    if (!may_have(index, hash)) {
        return;
    }
    if (search->key_count == POLICY_SEARCH_KEYS_MAX) {
        search->overflowed = true;
        return;
    }
    prefetch(&index->slots[hash & index->slot_mask], sizeof(*index->slots));
    search->keys[search->key_count] = hash;
    search->key_count++;
}

/* The rules under a key, if there are any. */
static void
collect(struct policy_search *search, uint32_t hash)
{
    const struct policy_index *index = &search->rules->index;
    uint32_t at = hash & index->slot_mask;
    while (index->slots[at].hash != hash) {
        if (index->slots[at].hash == 0) {
            return;
        }
        at = (at + 1) & index->slot_mask;
    }
    uint32_t rules = index->slots[at].rules;
    if ((rules & POLICY_INDEX_ONE) != 0) {
        uint32_t rule = rules & ~POLICY_INDEX_ONE;
        prefetch(search->rules->items[rule], RULE_FETCH_SIZE);
        push(search, (struct policy_candidates){ .rule = rule });
    } else {
        push_list(search, &index->lists[rules]);
    }
}

static bool
has_kind(const struct policy_index *index, enum policy_key_kind kind)
{
    return (index->kinds >> kind & 1) != 0;
}

static bool
has_size(const struct policy_index_sizes *sizes, size_t size)
{
    return (sizes->bits[size / 64] >> (size % 64) & 1) != 0;
}

/* The beginnings of a name or id that some rule demands, and all of it. */
static void
look_up_beginnings(
    struct policy_search *search, const struct policy_key_ends *ends, struct span text)
{
    const struct policy_index_sizes *sizes = &search->rules->index.sizes[ends->prefix];
    bool whole = has_kind(&search->rules->index, ends->whole) && text.size <= PATTERN_SIZE_MAX;
    size_t last = whole || text.size < sizes->largest ? text.size : sizes->largest;
    uint64_t hash = POLICY_HASH_START;
    for (size_t size = 1; size <= last; size++) {
        hash = policy_hash_add(hash, text.data[size - 1]);
        if (size <= sizes->largest && has_size(sizes, size)) {
            look_up(search, policy_key_hash(ends->prefix, hash));
        }
    }
    if (whole) {
        look_up(search, policy_key_hash(ends->whole, hash));
    }
}

static void
look_up_endings(struct policy_search *search, const struct policy_key_ends *ends, struct span text)
{
    const struct policy_index_sizes *sizes = &search->rules->index.sizes[ends->suffix];
    size_t last = text.size < sizes->largest ? text.size : sizes->largest;
    uint64_t hash = POLICY_HASH_START;
    for (size_t size = 1; size <= last; size++) {
        hash = policy_hash_add(hash, text.data[text.size - size]);
        if (has_size(sizes, size)) {
            look_up(search, policy_key_hash(ends->suffix, hash));
        }
    }
}

/* A text that comes again and again is one key: its rules are not listed for each time. */
static void
look_up_once(struct policy_search *search, uint32_t hash, uint32_t first_key)
{
    bool is_new = may_have(&search->rules->index, hash);
    for (uint32_t i = first_key; is_new && i < search->key_count; i++) {
        is_new = search->keys[i] != hash;
    }
    if (is_new) {
        look_up(search, hash);
    }
}

/* What some rule demands anywhere in a name or id. */
static void
look_up_insides(struct policy_search *search, enum policy_key_kind kind, struct span text)
{
    const struct policy_index_sizes *insides = &search->rules->index.sizes[kind];
    uint32_t first_key = search->key_count;
    uint32_t largest = insides->largest;
    for (size_t start = 0; largest > 0 && start < text.size; start++) {
        uint8_t byte = text.data[start];
        if ((insides->starts[byte / 64] >> (byte % 64) & 1) == 0) {
            continue;
        }
        size_t left = text.size - start;
        uint64_t hash = POLICY_HASH_START;
        for (size_t size = 1; size <= left && size <= largest; size++) {
            hash = policy_hash_add(hash, text.data[start + size - 1]);
            if (has_size(insides, size)) {
                look_up_once(search, policy_key_hash(kind, hash), first_key);
            }
        }
    }
}

static void
look_up_texts(
    struct policy_search *search, enum policy_key_kind kind, const struct text_list *texts)
{
    uint32_t count = has_kind(&search->rules->index, kind) ? texts->count : 0;
    for (uint32_t i = 0; i < count; i++) {
        look_up(search, policy_key_of(kind, texts->items[i]).hash);
    }
}

static void
look_up_all(struct policy_search *search, const struct advertisement *advertisement)
{
    const struct function_identity *identity = &advertisement->identity;
    const struct text_list scope = { .items = &advertisement->scope, .count = 1 };
    const struct text_list origin = { .items = &advertisement->origin, .count = 1 };

    look_up_beginnings(search, &policy_name_ends, identity->name);
    look_up_endings(search, &policy_name_ends, identity->name);
    look_up_beginnings(search, &policy_id_ends, identity->function_id);
    look_up_endings(search, &policy_id_ends, identity->function_id);
    look_up_insides(search, POLICY_KEY_NAME_INSIDE, identity->name);
    look_up_insides(search, POLICY_KEY_ID_INSIDE, identity->function_id);
    look_up_texts(search, POLICY_KEY_TAG, &advertisement->tags);
    look_up_texts(search, POLICY_KEY_RESOURCE, &advertisement->resources);
    look_up_texts(search, POLICY_KEY_PATH, &advertisement->path);
    look_up_texts(search, POLICY_KEY_SCOPE, &scope);
    look_up_texts(search, POLICY_KEY_ORIGIN, &origin);
}

void
policy_index_begin(struct policy_search *search, const struct policy_rules *rules,
    const struct advertisement *advertisement)
{
    /* Not initialised as a whole: it is large, and little of it is used. */
    search->rules = rules;
    search->candidate_count = 0;
    search->key_count = 0;
    search->overflowed = false;
    search->next = 0;
    look_up_all(search, advertisement);
    for (uint32_t i = 0; i < search->key_count; i++) {
        collect(search, search->keys[i]);
    }
    push_list(search, rules->index.rest);
}

uint32_t
policy_index_next(struct policy_search *search)
{
    if (search->overflowed) {
        bool more = search->next < search->rules->count;
        return more ? search->next++ : POLICY_NO_RULE;
    }
    while (search->candidate_count > 0) {
        uint32_t rule = search->candidates[0].rule;
        advance(search);
        /* A rule may be under several of the keys. */
        if (rule >= search->next) {
            search->next = rule + 1;
            return rule;
        }
    }
    return POLICY_NO_RULE;
}
