/* SPDX-License-Identifier: Apache-2.0 */
/* policy_file.c - loads, compacts and proves one policy file. */
#include "config/policy/policy_file.h"

#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "config/policy/policy_edit.h"
#include "config/policy/policy_yaml_keys.h"
#include "policy/policy_unshared.h"

/* The size limit of the example that is reported for a broken policy assert. */
#define EXAMPLE_SIZE_MAX ((size_t)64 * 1024)

/* ---- Loading ---- */

static void
measure(struct policy_file *file)
{
    file->size = sizeof(*file) + file->mem.used + yaml_doc_size(file->loaded->doc);
    for (size_t i = 0; i < file->loaded->included_count; i++) {
        file->size += yaml_doc_size(file->loaded->included[i]);
    }
}

/* Whether it is written as `unshare` writes a copy. The id has the words of the one pattern or origin. */
static bool
is_copy_of_stored_unshare(const struct yaml_node *item)
{
    const struct yaml_node *id = item->kind == YAML_MAPPING ? yaml_find(item, "id") : NULL;
    if (id == NULL || !policy_id_is_of_stored_unshare(span_from_text(id->text))) {
        return false;
    }
    const struct yaml_node *action = yaml_find(item, "action");
    const struct yaml_node *match = yaml_find(item, "match");
    const struct yaml_node *name = match != NULL && match->count == 1 ? match->first : NULL;
    if (item->count != 3 || action == NULL || strcmp(action->text, "reject") != 0 || name == NULL ||
        name->key == NULL || name->kind != YAML_SCALAR) {
        return false;
    }
    struct policy_scope scope = { .origin =
                                      strcmp(name->key->text, "origin") == 0 ? name->text : NULL };
    for (enum policy_subject subject = 0; subject < POLICY_SUBJECT_COUNT; subject++) {
        scope.pattern =
            strcmp(name->key->text, policy_subject_noun(subject)) == 0 ? name->text : scope.pattern;
    }
    return (scope.origin != NULL || scope.pattern != NULL) &&
           strncmp(id->text, policy_edit_name_unshare(&scope, 0).text,
               strlen(id->text) - POLICY_UNSHARED_DIGITS) == 0;
}

/*
 * The order of items counts; the order of keys does not. `seed` stands for the place of the node. The copy of a stored unshare does
 * not count, since a sibling has that unshare without it.
 */
static uint64_t
hash_node(const struct yaml_node *node, uint64_t seed)
{
    uint64_t hash = hash_bytes(&(struct hash_key){ .k0 = seed }, span_from_text(node->text));
    uint64_t position = 0;
    for (const struct yaml_node *item = node->first; item != NULL; item = item->next) {
        if (is_copy_of_stored_unshare(item)) {
            continue;
        }
        const struct hash_key place = { seed, item->key == NULL ? ++position : 0 };
        const char *key = item->key == NULL ? "" : item->key->text;
        if (node->parent != NULL || strcmp(key, "define") == 0 || policy_yaml_holds_rules(key)) {
            hash += hash_node(item, hash_bytes(&place, span_from_text(key)));
        }
    }
    return hash;
}

/* The digest is chained over the texts in the order of `include`. */
static void
write_digest(struct policy_file *file)
{
    sha256_write(yaml_doc_text(file->loaded->doc), file->digest);
    file->rules_hash = hash_node(yaml_doc_root(file->loaded->doc), 0);
    for (size_t i = 0; i < file->loaded->included_count; i++) {
        char both[2][SHA256_TEXT_SIZE];
        file->rules_hash += hash_node(yaml_doc_root(file->loaded->included[i]), i + 1);
        memcpy(both[0], file->digest, sizeof(both[0]));
        sha256_write(yaml_doc_text(file->loaded->included[i]), both[1]);
        sha256_write(span_from(both, sizeof(both)), file->digest);
    }
}

/* The rules' sources do not survive compacting, so these few values are copied. */
static void
list_unshares(struct policy_file *file, enum policy_subject subject)
{
    const struct policy_source *section = policy_source_section(&file->loaded->source, subject);
    for (uint32_t i = 0;
         i < section->rule_count[POLICY_EXPORT] && file->unshare_count < POLICY_FILE_UNSHARES_MAX;
         i++) {
        const struct policy_rule_source *rule = &section->rules[POLICY_EXPORT][i];
        if (!policy_rule_is_unshared(rule) || policy_id_is_of_stored_unshare(rule->id) ||
            rule->functions.count + rule->origins.count != 1) {
            continue;
        }
        struct policy_file_unshare *list =
            realloc(file->unshares, (file->unshare_count + 1) * sizeof(*list));
        if (list == NULL) {
            return; /* the siblings still compare the digests */
        }
        struct policy_file_unshare *item = &list[file->unshare_count++];
        const struct span name =
            (rule->origins.count == 1 ? rule->origins : rule->functions).items[0];
        *item = (struct policy_file_unshare){ .subject = subject,
            .is_origin = rule->origins.count == 1 };
        (void)snprintf(item->name, sizeof(item->name), "%.*s", SPAN_ARGS(name));
        file->unshares = list;
    }
}

static void
free_file(struct policy_file *file)
{
    policy_yaml_free(file->loaded);
    yaml_errors_destroy(&file->warnings);
    free(file->unshares);
    free(file);
}

struct policy_file *
policy_file_load(const char *name, const struct policy_yaml_sent *sent,
    const struct yaml_environment *environment, struct list *files, struct yaml_errors *errors)
{
    struct policy_file *file = calloc(1, sizeof(*file));
    if (file == NULL) {
        yaml_errors_add(
            errors, YAML_ERROR, (struct yaml_place){ .file = name }, "no memory to read it");
        return NULL;
    }
    mem_init(&file->mem, POLICY_FILE_MEMORY_MAX);
    yaml_errors_init(&file->warnings);
    file->loaded = sent == NULL
                       ? policy_yaml_load_file(name, environment, &file->mem, &file->warnings)
                       : policy_yaml_load_sent(sent, environment, &file->mem, &file->warnings);
    yaml_errors_append(errors, &file->warnings);
    if (file->loaded == NULL) {
        free_file(file);
        return NULL;
    }
    measure(file);
    write_digest(file);
    for (enum policy_subject subject = 0; subject < POLICY_SUBJECT_COUNT; subject++) {
        list_unshares(file, subject);
    }
    list_push(files, &file->link);
    return file;
}

size_t
policy_files_sweep(struct list *files)
{
    size_t size = 0;
    LIST_EACH (struct policy_file, file, files, link) {
        /* An engine may still judge by it, or have what it judged. */
        if (file->holders == 0 && policy_holders(file->loaded->policy) == 1) {
            list_remove(&file->link);
            free_file(file);
        } else {
            size += file->size;
        }
    }
    return size;
}

const char *
policy_digest(const struct policy_file *file)
{
    return file == NULL ? "" : file->digest;
}

bool
policy_file_is_current(const struct policy_file *file)
{
    bool same = yaml_doc_is_current(file->loaded->doc);
    for (size_t i = 0; same && i < file->loaded->included_count; i++) {
        same = yaml_doc_is_current(file->loaded->included[i]);
    }
    return same;
}

/* ---- Compacting ---- */

/* The three functions below copy into compact->doc. Without memory they set *failed. */
static void *
copy_bytes(struct policy_yaml *compact, const void *bytes, size_t size, bool *failed)
{
    void *copy = yaml_doc_take(compact->doc, size);
    *failed = *failed || copy == NULL;
    return copy == NULL || size == 0 ? copy : memcpy(copy, bytes, size);
}

static void
copy_text(struct policy_yaml *compact, struct span *text, bool *failed)
{
    text->data = copy_bytes(compact, text->data, text->size, failed);
}

static void
copy_list(struct policy_yaml *compact, struct text_list *list, const struct yaml_place **places,
    bool *failed)
{
    struct span *items = copy_bytes(compact, list->items, list->count * sizeof(*items), failed);
    struct yaml_place *at = copy_bytes(compact, *places, list->count * sizeof(*at), failed);
    for (uint32_t i = 0; !*failed && i < list->count; i++) {
        copy_text(compact, &items[i], failed);
        at[i].file = yaml_doc_name(compact->doc);
    }
    list->items = items;
    *places = at;
}

void
policy_file_compact(struct policy_file *file, size_t size_max)
{
    if (file == NULL || file->loaded->file == NULL) {
        return;
    }
    /* `explain` asks each link in turn, so it would parse the file once for each. */
    const uint32_t link_count = file->loaded->links.count + file->loaded->link_federations.count;
    if (file->size > size_max / (link_count > 0 ? link_count : 1)) {
        return;
    }
    struct yaml_doc *doc = yaml_doc_copy_source(file->loaded->doc);
    struct policy_yaml *compact = doc == NULL ? NULL : yaml_doc_take(doc, sizeof(*compact));
    if (compact == NULL) {
        yaml_doc_free(doc);
        return;
    }
    bool failed = false;
    *compact = *file->loaded;
    compact->doc = doc;
    compact->policy = policy_ref(compact->policy);
    compact->without_copies = NULL;
    compact->file = NULL;
    compact->tests = NULL;
    compact->asserts = NULL;
    memset(compact->source.rules, 0, sizeof(compact->source.rules));
    memset(compact->source.sections, 0, sizeof(compact->source.sections));
    compact->source.name = policy_name(compact->policy);
    compact->federation_place.file = yaml_doc_name(doc);
    copy_text(compact, &compact->federation, &failed);
    copy_list(compact, &compact->links, &compact->link_places, &failed);
    copy_list(compact, &compact->link_federations, &compact->link_federation_places, &failed);
    for (size_t i = 0; i < compact->included_count; i++) {
        compact->included[i] = yaml_doc_copy_source(compact->included[i]);
        failed = failed || compact->included[i] == NULL;
    }
    policy_yaml_free(failed ? compact : file->loaded);
    file->loaded = failed ? file->loaded : compact;
    measure(file);
}

struct policy_yaml *
policy_file_open(const struct policy_file *file, struct mem *mem)
{
    struct policy_yaml_part parts[POLICY_YAML_INCLUDES_MAX];
    struct yaml_errors reported_before;
    if (file->loaded->file != NULL) {
        return file->loaded;
    }
    const struct policy_yaml_sent sent = policy_yaml_texts(file->loaded, parts);
    mem_init(mem, POLICY_FILE_MEMORY_MAX);
    yaml_errors_init(&reported_before);
    struct policy_yaml *whole =
        policy_yaml_load_sent(&sent, &yaml_process_environment, mem, &reported_before);
    yaml_errors_destroy(&reported_before);
    return whole;
}

void
policy_file_close(const struct policy_file *file, struct policy_yaml *whole)
{
    if (whole != NULL && whole != file->loaded) {
        policy_yaml_free(whole);
    }
}

bool
policy_file_lacks_unshare(const struct policy_file *used, const struct policy_file *file)
{
    if (used == NULL || file == NULL) {
        return false;
    }
    struct mem mems[2];
    struct policy_yaml *before = policy_file_open(used, &mems[0]);
    struct policy_yaml *after = policy_file_open(file, &mems[1]);
    bool lacks =
        before == NULL || after == NULL || policy_adds_unshare(&before->source, &after->source);
    policy_file_close(used, before);
    policy_file_close(file, after);
    return lacks;
}

/* ---- Tests and asserts ---- */

static void
report_test(const struct policy_test *test, const struct policy_test_outcome *outcome,
    struct yaml_errors *errors)
{
    yaml_errors_add(errors, YAML_ERROR, test->place, "test '%.*s' fails", SPAN_ARGS(test->name));
    for (uint32_t i = 0; i < outcome->mismatch_count; i++) {
        const struct policy_test_mismatch *mismatch = &outcome->mismatches[i];
        yaml_errors_hint(errors, "%s%s: expected '%.*s', got '%.*s'", i == 0 ? "" : "; ",
            mismatch->key, SPAN_ARGS(mismatch->want), SPAN_ARGS(mismatch->got));
    }
}

static void
test_file(const struct policy_yaml *loaded, struct policy_cluster cluster, struct wall now,
    struct arena *arena, struct yaml_errors *errors)
{
    for (uint32_t i = 0; i < loaded->test_count; i++) {
        const struct policy_test *test = &loaded->tests[i];
        struct policy_test_outcome outcome;
        bool is_outdated = policy_test_is_outdated(policy_yaml_judged(loaded), test, now, arena);
        if (!policy_test_run_for(policy_yaml_judged(loaded), test, cluster, now, arena, &outcome)) {
            yaml_errors_add(errors, YAML_ERROR, test->place, "no memory for this test");
        } else if (outcome.mismatch_count > 0 && is_outdated) {
            yaml_errors_add(errors, YAML_WARNING, test->place,
                "test '%.*s' is outdated: it passed until the valid of a rule changed the decision",
                SPAN_ARGS(test->name));
            yaml_errors_hint(errors, "correct that period, or add at: to the test");
        } else if (outcome.mismatch_count > 0) {
            report_test(test, &outcome, errors);
        } else {
            policy_test_report_difference(test, &outcome, errors);
        }
        arena_reset(arena);
    }
}

static void
hint_at_cause(const struct policy_proof *proof, struct wall now, struct yaml_errors *errors)
{
    struct mem mem;
    struct buf example;
    mem_init(&mem, YAML_MEMORY_MAX);
    buf_init(&example, &mem, EXAMPLE_SIZE_MAX);
    if (proof->result == PROVE_UNDECIDED) {
        yaml_errors_hint(errors, "%s", prove_doubt_text(proof->doubt));
    } else {
        policy_assert_write_example(proof, now, &example);
        yaml_errors_hint(errors, "an example:%.*s", SPAN_ARGS(buf_span(&example)));
    }
    buf_destroy(&example);
}

static const char *
describe_failure(const struct policy_proof *proof)
{
    return proof->result == PROVE_BROKEN ? "does not hold" : "could not be decided";
}

static void
report_proof(const struct policy_assertion *assertion, const struct policy_proof *proof,
    struct wall now, struct yaml_errors *errors)
{
    yaml_errors_add(errors, YAML_ERROR, assertion->place, "assert '%.*s' %s",
        SPAN_ARGS(assertion->name), describe_failure(proof));
    hint_at_cause(proof, now, errors);
}

void
policy_file_report_difference(const struct policy_assertion *assertion,
    const struct policy_proof *proof, struct wall now, struct yaml_errors *errors)
{
    if (proof->failed != NULL) {
        yaml_errors_add(errors, YAML_WARNING, assertion->place,
            "assert '%.*s' %s with servers of MPREG %s", SPAN_ARGS(assertion->name),
            describe_failure(proof->failed), dialect_name(proof->failed_dialect));
        hint_at_cause(proof->failed, now, errors);
    }
}

enum policy_file_verdict
policy_file_prove_asserts(const struct policy_yaml *loaded, struct policy_cluster cluster,
    struct wall now, struct arena *arena, struct yaml_errors *errors)
{
    const struct policy_proof *proofs = policy_assert_prove(loaded, cluster, now, arena);
    if (proofs == NULL) {
        YAML_FAIL(errors, yaml_doc_root(loaded->doc), "no memory to prove the asserts");
        return POLICY_FILE_UNSAFE;
    }
    enum policy_file_verdict verdict = POLICY_FILE_PASSES;
    for (uint32_t i = 0; i < loaded->assert_count; i++) {
        policy_file_report_difference(&loaded->asserts[i], &proofs[i], now, errors);
        if (proofs[i].result != PROVE_HOLDS) {
            report_proof(&loaded->asserts[i], &proofs[i], now, errors);
            bool is_unsafe =
                verdict == POLICY_FILE_UNSAFE || loaded->asserts[i].assert.claim != POLICY_ALWAYS;
            verdict = is_unsafe ? POLICY_FILE_UNSAFE : POLICY_FILE_FAILS;
        }
    }
    return verdict;
}

enum policy_file_verdict
policy_file_prove(struct policy_file *file, struct policy_cluster cluster, struct wall now,
    struct yaml_errors *errors)
{
    struct mem mem;
    size_t error_count = errors->error_count;
    if (file->loaded->test_count + file->loaded->assert_count == 0 ||
        (file->proved_for == cluster.names && file->proved.from.ns <= now.ns &&
            now.ns < file->proved.until.ns)) {
        return POLICY_FILE_PASSES;
    }
    struct policy_yaml *whole = policy_file_open(file, &mem);
    if (whole == NULL) {
        yaml_errors_add(errors, YAML_ERROR,
            (struct yaml_place){ .file = yaml_doc_name(file->loaded->doc) },
            "no memory to test it");
        return POLICY_FILE_UNSAFE;
    }
    struct mem scratch;
    struct arena arena;
    mem_init(&scratch, YAML_MEMORY_MAX);
    arena_init(&arena, &scratch);
    test_file(whole, cluster, now, &arena, errors);
    enum policy_file_verdict verdict =
        policy_file_prove_asserts(whole, cluster, now, &arena, errors);
    arena_destroy(&arena);
    if (errors->error_count == error_count) {
        file->proved = policy_period(whole->policy, now);
        file->proved_for = cluster.names;
    } else if (verdict == POLICY_FILE_PASSES) {
        verdict = POLICY_FILE_FAILS;
    }
    policy_file_close(file, whole);
    return verdict;
}
