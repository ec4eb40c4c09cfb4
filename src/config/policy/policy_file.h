/* SPDX-License-Identifier: Apache-2.0 */
/* policy_file.h - one loaded policy file, which the links and the versions of a bridge's policies share. */
#ifndef CONFIG_POLICY_POLICY_FILE_H
#define CONFIG_POLICY_POLICY_FILE_H

#include "base/list.h"
#include "base/sha256.h"
#include "config/policy/policy_yaml.h"
#include "policy/pattern.h"

/* Compiled policies of one file: more than YAML_FILE_SIZE_MAX of rules need. */
#define POLICY_FILE_MEMORY_MAX ((size_t)1024 * 1024 * 1024)

/* A file in use that takes more memory stays parsed: `policy explain` would hold up calls while it parses the file again. */
#define POLICY_FILE_COMPACT_MAX ((size_t)4 * 1024 * 1024)

/* The export rules of `unshare` that a bridge reports to its siblings, of one file. */
#define POLICY_FILE_UNSHARES_MAX 64u

/* An export that `unshare` has ended. */
struct policy_file_unshare {
    enum policy_subject subject;
    bool is_origin; /* `name` is a federation in transit, and not a pattern */
    char name[PATTERN_SIZE_MAX + 1];
};

enum policy_file_verdict {
    POLICY_FILE_PASSES = 0,
    POLICY_FILE_FAILS,  /* a test or an `always` assert fails */
    POLICY_FILE_UNSAFE, /* it may accept something that an assert forbids */
};

struct policy_file {
    struct policy_yaml *loaded; /* see policy_file_compact() */
    struct mem mem; /* of its policy: its own, so that it can be loaded beside the loop */
    size_t size;    /* all its memory */
    char digest[SHA256_TEXT_SIZE + 1];
    uint64_t rules_hash;                  /* of define and all rules, also in the includes */
    struct yaml_errors warnings;          /* of its loading */
    struct policy_period proved;          /* in which its tests and asserts are known to hold */
    enum policy_names proved_for;         /* with these names */
    struct policy_file_unshare *unshares; /* owned */
    uint32_t unshare_count;
    uint32_t holders;
    struct list link; /* in a list of files */
};

/*
 * Load a file into a list of files that lasts as long as any set holds it, or an engine its policy; nobody does yet.
 * Without `sent`, `name` is read from the disk. NULL: `errors` say why, perhaps that there is no memory.
 */
MUST_CHECK struct policy_file *policy_file_load(const char *name,
    const struct policy_yaml_sent *sent, const struct yaml_environment *environment,
    struct list *files, struct yaml_errors *errors);

/* Free what nobody holds any more. Returns the memory of the rest. */
size_t policy_files_sweep(struct list *files);

/* SHA-256 over the texts of the file and of those that it includes. Of NULL: "". */
const char *policy_digest(const struct policy_file *file);

/* Whether it and its includes are unchanged on the disk. */
bool policy_file_is_current(const struct policy_file *file);

/*
 * Free the parsed form, which is most of a file's memory, unless the file is NULL or its size times its links is above `size_max`. `loaded` keeps
 * the policy, the texts, the name, the federation, the links and the counts of tests, asserts and function rules. The file was loaded with the process's environment.
 */
void policy_file_compact(struct policy_file *file, size_t size_max);

/* All of `loaded`, parsed again if need be, until policy_file_close(). Initialises `mem`. NULL: no memory. */
MUST_CHECK struct policy_yaml *policy_file_open(const struct policy_file *file, struct mem *mem);
void policy_file_close(const struct policy_file *file, struct policy_yaml *whole);

/* Whether `used` may pass what `file` has unshared. Without memory to tell, it may. */
bool policy_file_lacks_unshare(const struct policy_file *used, const struct policy_file *file);

/*
 * Run its tests and prove its asserts, unless they are known to hold. Failures are errors, but an
 * outdated test is a warning (policy_test_is_outdated()). This may take seconds.
 */
enum policy_file_verdict policy_file_prove(struct policy_file *file, struct policy_cluster cluster,
    struct wall now, struct yaml_errors *errors);
/* Warn of a proof that holds only with one version of MPREG. */
void policy_file_report_difference(const struct policy_assertion *assertion,
    const struct policy_proof *proof, struct wall now, struct yaml_errors *errors);
/* policy_file_prove() for the asserts alone, of a file that is not compacted. */
enum policy_file_verdict policy_file_prove_asserts(const struct policy_yaml *loaded,
    struct policy_cluster cluster, struct wall now, struct arena *arena,
    struct yaml_errors *errors);

#endif
