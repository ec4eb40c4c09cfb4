/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pattern_search.c - patterns as automata over characters, walked all at once.
 *
 * A pattern becomes a row of moves: a character, any character but a dot (once), and loops that take characters
 * or are passed over. A state is a place in the row. Of the characters only those that some pattern names
 * differ, with the dot; all the others are alike, and one stands for them.
 *
 * The rows lie behind each other, each from a word of its own on, so that one set of bits says where all of
 * them are and each row's part of it is whole words.
 */
#include "policy/pattern_search.h"

#include "base/hash.h"
#include "base/map.h"
#include "base/utf8.h"

/* Each byte at most one move, each segment wildcard one more, and the end. */
#define MOVES_MAX (PATTERN_SIZE_MAX + PATTERN_WILDCARDS_MAX + 1)

enum move_kind {
    MOVE_CHARACTER = 0, /* exactly this one */
    MOVE_DOTLESS,       /* any but a dot */
    MOVE_LOOP_DOTLESS,  /* likewise, as often as you like, or pass over */
    MOVE_LOOP,          /* any, as often as you like, or pass over */
    MOVE_END,           /* the name must end here */
};

struct move {
    enum move_kind kind;
    uint32_t character;
};

struct row {
    uint32_t word; /* the first of its words in a set */
    uint32_t word_count;
    bool excluded;
};

/* A set of states that was reached, and how. */
struct reached {
    const struct reached *from; /* its predecessor; NULL for the first */
    struct reached *next;       /* in the order in which they were reached */
    uint32_t character;
    uint32_t length; /* of the text so far, in characters */
    struct span key; /* the bytes of `states` */
    uint64_t states[];
};

struct alphabet {
    uint32_t *characters;
    uint32_t count;
};

struct search {
    struct arena *arena;
    struct row *rows;
    uint32_t row_count;
    uint32_t word_count; /* of a set */
    struct move *moves;  /* by state: word_count * 64 */
    uint64_t *ends;      /* states in which the text may end */
    struct alphabet alphabet;
    bool may_be_empty;
    struct map known; /* of struct reached */
    struct reached *last;
    uint32_t reached_count;
};

/* ---- Rows ---- */

static bool
is_loop(const struct move *move)
{
    return move->kind == MOVE_LOOP || move->kind == MOVE_LOOP_DOTLESS;
}

static bool
takes(const struct move *move, uint32_t character)
{
    switch (move->kind) {
    case MOVE_CHARACTER:
        return character == move->character;
    case MOVE_DOTLESS:
    case MOVE_LOOP_DOTLESS:
        return character != '.';
    case MOVE_LOOP:
        return true;
    case MOVE_END:
        return false;
    }
    return false;
}

/* The character at *at, which is moved behind it. */
static uint32_t
take_character(struct span text, size_t *at)
{
    struct span rest = span_after(text, *at);
    *at += utf8_size(rest);
    return utf8_decode(rest);
}

struct writing {
    struct move moves[MOVES_MAX];
    uint32_t count;
};

static void
add_move(struct writing *writing, enum move_kind kind, uint32_t character)
{
    CHECK(writing->count < MOVES_MAX);
    writing->moves[writing->count] = (struct move){ .kind = kind, .character = character };
    writing->count++;
}

static void
add_literal(struct writing *writing, struct span text)
{
    for (size_t at = 0; at < text.size;) {
        add_move(writing, MOVE_CHARACTER, take_character(text, &at));
    }
}

static void
write_row(const struct pattern *pattern, struct writing *writing)
{
    writing->count = 0;
    add_literal(writing, pattern->prefix);
    for (uint32_t i = 0; i < pattern->part_count; i++) {
        const struct pattern_part *part = &pattern->parts[i];
        switch (part->kind) {
        case PATTERN_LITERAL:
            add_literal(writing, part->text);
            break;
        case PATTERN_SEGMENT:
            add_move(writing, MOVE_DOTLESS, 0);
            add_move(writing, MOVE_LOOP_DOTLESS, 0);
            break;
        case PATTERN_ANYTHING:
            add_move(writing, MOVE_LOOP, 0);
            break;
        }
    }
    add_literal(writing, pattern->suffix);
    add_move(writing, MOVE_END, 0);
}

/* ---- Sets ---- */

static void
set_add(uint64_t *set, uint32_t state)
{
    set[state / 64] |= UINT64_C(1) << state % 64;
}

/* The state and those behind the loops that it may pass over. */
static void
add_closure(const struct search *search, uint32_t state, uint64_t *set)
{
    set_add(set, state);
    while (is_loop(&search->moves[state])) {
        state++;
        set_add(set, state);
    }
}

/* Where a row comes from its states in `set` by a character; false: nowhere. */
static bool
step_row(const struct search *search, const struct row *row, const uint64_t *set,
    uint32_t character, uint64_t *next)
{
    bool alive = false;
    for (uint32_t word = row->word; word < row->word + row->word_count; word++) {
        for (uint64_t left = set[word]; left != 0; left &= left - 1) {
            uint32_t state = word * 64 + (uint32_t)__builtin_ctzll(left);
            const struct move *move = &search->moves[state];
            if (takes(move, character)) {
                add_closure(search, is_loop(move) ? state : state + 1, next);
                alive = true;
            }
        }
    }
    return alive;
}

/* false: one that has to match cannot any more. */
static bool
step(const struct search *search, const uint64_t *set, uint32_t character, uint64_t *next)
{
    memset(next, 0, search->word_count * sizeof(*next));
    for (uint32_t i = 0; i < search->row_count; i++) {
        const struct row *row = &search->rows[i];
        if (!step_row(search, row, set, character, next) && !row->excluded) {
            return false;
        }
    }
    return true;
}

/* The text may end here: all that have to match do, and no other. */
static bool
is_found(const struct search *search, const uint64_t *set)
{
    for (uint32_t i = 0; i < search->row_count; i++) {
        const struct row *row = &search->rows[i];
        uint64_t ends = 0;
        for (uint32_t word = row->word; word < row->word + row->word_count; word++) {
            ends |= set[word] & search->ends[word];
        }
        if ((ends != 0) == row->excluded) {
            return false;
        }
    }
    return true;
}

/* ---- Preparation ---- */

static bool
has_character(const struct alphabet *alphabet, uint32_t character)
{
    for (uint32_t i = 0; i < alphabet->count; i++) {
        if (alphabet->characters[i] == character) {
            return true;
        }
    }
    return false;
}

static void
add_character(struct alphabet *alphabet, uint32_t character)
{
    if (!has_character(alphabet, character)) {
        alphabet->characters[alphabet->count] = character;
        alphabet->count++;
    }
}

/* false: no memory. */
static bool
make_alphabet(struct search *search)
{
    struct alphabet *alphabet = &search->alphabet;
    size_t state_count = (size_t)search->word_count * 64;
    alphabet->characters = arena_take(search->arena, (state_count + 2) * sizeof(uint32_t));
    if (alphabet->characters == NULL) {
        return false;
    }
    add_character(alphabet, '.');
    for (size_t i = 0; i < state_count; i++) {
        /* What lies between the rows is no move: a character that is 0. */
        if (search->moves[i].kind == MOVE_CHARACTER && search->moves[i].character != 0) {
            add_character(alphabet, search->moves[i].character);
        }
    }
    uint32_t other = 'x';
    while (has_character(alphabet, other)) {
        /* Behind the letters z and further, from the letter a of Latin-1 on, where no controls are. */
        other = other == 'z' ? 0xe0 : other + 1;
    }
    add_character(alphabet, other);
    return true;
}

/* Mark the states of a row from which `behind` leads to its end. false: no memory. */
static bool
mark_ends(const struct search *search, const struct row *row, struct span behind)
{
    uint32_t first = row->word * 64;
    uint32_t last = first;
    while (search->moves[last].kind != MOVE_END) {
        last++;
    }
    uint32_t *characters = arena_take(search->arena, (behind.size + 1) * sizeof(*characters));
    bool *now = arena_take(search->arena, last - first + 2);
    bool *later = arena_take(search->arena, last - first + 2);
    if (characters == NULL || now == NULL || later == NULL) {
        return false;
    }
    uint32_t count = 0;
    for (size_t at = 0; at < behind.size; count++) {
        characters[count] = take_character(behind, &at);
    }
    now[last - first] = true;
    for (uint32_t state = last; state-- > first;) {
        now[state - first] = is_loop(&search->moves[state]) && now[state + 1 - first];
    }
    while (count-- > 0) {
        bool *swap = later;
        later = now;
        now = swap;
        now[last - first] = false;
        for (uint32_t state = last; state-- > first;) {
            const struct move *move = &search->moves[state];
            bool loops = is_loop(move);
            now[state - first] =
                (loops && now[state + 1 - first]) ||
                (takes(move, characters[count]) && later[state + (loops ? 0 : 1) - first]);
        }
    }
    for (uint32_t state = first; state <= last; state++) {
        if (now[state - first]) {
            set_add(search->ends, state);
        }
    }
    return true;
}

/* The rows, one after the other. false: no memory, or too many states. */
static bool
make_rows(struct search *search, const struct pattern_question *question)
{
    struct writing writing;
    search->row_count = question->count;
    search->rows = arena_take(search->arena, question->count * sizeof(*search->rows));
    for (uint32_t i = 0; search->rows != NULL && i < question->count; i++) {
        write_row(question->demands[i].pattern, &writing);
        search->rows[i] = (struct row){ .word = search->word_count,
            .word_count = (writing.count + 63) / 64,
            .excluded = question->demands[i].excluded };
        search->word_count += search->rows[i].word_count;
        if (search->word_count > PATTERN_SEARCH_STATES_MAX / 64) {
            return false;
        }
    }
    search->moves =
        arena_take(search->arena, (size_t)search->word_count * 64 * sizeof(*search->moves));
    search->ends = arena_take(search->arena, search->word_count * sizeof(*search->ends));
    bool whole = search->rows != NULL && search->moves != NULL && search->ends != NULL;
    for (uint32_t i = 0; whole && i < question->count; i++) {
        const struct row *row = &search->rows[i];
        write_row(question->demands[i].pattern, &writing);
        memcpy(&search->moves[(size_t)row->word * 64], writing.moves,
            writing.count * sizeof(*writing.moves));
        whole = mark_ends(search, row, question->demands[i].behind);
    }
    return whole;
}

/* Where each row is when it has read what stands before the text. NULL: no memory. */
static uint64_t *
make_start(const struct search *search, const struct pattern_question *question)
{
    size_t size = search->word_count * sizeof(uint64_t);
    uint64_t *now = arena_take(search->arena, size);
    uint64_t *next = arena_take(search->arena, size);
    if (now == NULL || next == NULL) {
        return NULL;
    }
    for (uint32_t i = 0; i < question->count; i++) {
        const struct row *row = &search->rows[i];
        struct span before = question->demands[i].before;
        size_t row_size = row->word_count * sizeof(uint64_t);
        add_closure(search, row->word * 64, now);
        for (size_t at = 0; at < before.size;) {
            memset(&next[row->word], 0, row_size);
            (void)step_row(search, row, now, take_character(before, &at), next);
            memcpy(&now[row->word], &next[row->word], row_size);
        }
    }
    return now;
}

/* ---- The search ---- */

/* Put the set in if it is new. It keeps a copy. false: there is no room. */
static bool
reach(struct search *search, const uint64_t *set, const struct reached *from, uint32_t character)
{
    static const struct hash_key open_key = { .k0 = 0, .k1 = 0 };
    const struct span key = span_from(set, search->word_count * sizeof(*set));
    uint64_t hash = hash_bytes(&open_key, key);
    bool has_room = search->reached_count < PATTERN_SEARCH_SETS_MAX;
    if (!has_room || map_find(&search->known, hash, &key) != NULL) {
        return has_room;
    }
    struct reached *reached = arena_take(search->arena, sizeof(*reached) + key.size);
    if (reached == NULL) {
        return false;
    }
    reached->key = span_from(memcpy(reached->states, set, key.size), key.size);
    if (from != NULL) {
        reached->from = from;
        reached->character = character;
        reached->length = from->length + 1;
        search->last->next = reached;
    }
    search->last = reached;
    search->reached_count++;
    /* The first stands for the empty text: if that does not count, it may be reached again by another. */
    return (from == NULL && !search->may_be_empty) || map_insert(&search->known, hash, reached);
}

/* The characters that led to the set. false: no memory. */
static bool
spell(const struct search *search, const struct reached *reached, struct span *found)
{
    const size_t end = (size_t)reached->length * UTF8_SEQUENCE_MAX;
    uint8_t *text = arena_take(search->arena, end);
    size_t at = end;
    if (text == NULL) {
        return false;
    }
    for (; reached->from != NULL; reached = reached->from) {
        uint8_t bytes[UTF8_SEQUENCE_MAX];
        size_t size = utf8_encode(reached->character, bytes);
        at -= size;
        memcpy(&text[at], bytes, size);
    }
    *found = span_from(&text[at], end - at);
    return true;
}

static enum pattern_answer
walk(struct search *search, const uint64_t *start, struct span *found)
{
    uint64_t *next = arena_take(search->arena, search->word_count * sizeof(*next));
    if (start == NULL || next == NULL || !reach(search, start, NULL, 0)) {
        return PATTERN_SEARCH_OVER;
    }
    for (const struct reached *here = search->last; here != NULL; here = here->next) {
        if ((here->length > 0 || search->may_be_empty) && is_found(search, here->states)) {
            return spell(search, here, found) ? PATTERN_FOUND : PATTERN_SEARCH_OVER;
        }
        for (uint32_t i = search->alphabet.count; i-- > 0;) {
            uint32_t character = search->alphabet.characters[i];
            if (step(search, here->states, character, next) &&
                !reach(search, next, here, character)) {
                return PATTERN_SEARCH_OVER;
            }
        }
    }
    return PATTERN_NOWHERE;
}

enum pattern_answer
pattern_search(const struct pattern_question *question, struct arena *arena, struct span *found)
{
    struct search search = { .arena = arena, .may_be_empty = question->may_be_empty };
    if (!make_rows(&search, question) || !make_alphabet(&search)) {
        return PATTERN_SEARCH_OVER;
    }
    map_init_by_text(&search.known, arena->mem, offsetof(struct reached, key));
    enum pattern_answer answer = walk(&search, make_start(&search, question), found);
    map_destroy(&search.known);
    return answer;
}

enum pattern_answer
pattern_find_outside(const struct pattern *whole, uint32_t count, const struct pattern *part,
    struct arena *arena, struct span *witness)
{
    struct pattern_demand *demands = arena_take(arena, ((size_t)count + 1) * sizeof(*demands));
    if (demands == NULL) {
        return PATTERN_SEARCH_OVER;
    }
    demands[0] = (struct pattern_demand){ .pattern = part };
    for (uint32_t i = 0; i < count; i++) {
        demands[i + 1] = (struct pattern_demand){ .pattern = &whole[i], .excluded = true };
    }
    struct pattern_question question = { .demands = demands, .count = count + 1 };
    return pattern_search(&question, arena, witness);
}

enum pattern_answer
pattern_find_common(
    const struct pattern *a, const struct pattern *b, struct arena *arena, struct span *witness)
{
    struct pattern_demand demands[] = { { .pattern = a }, { .pattern = b } };
    struct pattern_question question = { .demands = demands, .count = COUNT_OF(demands) };
    return pattern_search(&question, arena, witness);
}
