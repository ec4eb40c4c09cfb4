/* SPDX-License-Identifier: Apache-2.0 */
/* policy_digest.c - the digest is chained over the texts in the order of `include`. */
#include "config/policy_digest.h"

#include "base/sha256.h"

const char *
policy_digest(struct policy_file *file)
{
    if (file == NULL) {
        return "";
    }
    if (file->digest[0] == '\0') {
        sha256_write(yaml_doc_text(file->loaded->doc), file->digest);
        for (size_t i = 0; i < file->loaded->included_count; i++) {
            char both[2][SHA256_TEXT_SIZE];
            memcpy(both[0], file->digest, sizeof(both[0]));
            sha256_write(yaml_doc_text(file->loaded->included[i]), both[1]);
            sha256_write(span_from(both, sizeof(both)), file->digest);
        }
    }
    return file->digest;
}

static const char *
link_name(const struct policy_set *set, size_t link)
{
    const char *name = link < set->bridge->link_count ? set->bridge->links[link].name : NULL;
    return name == NULL ? "" : name;
}

bool
policy_digest_same(const struct policy_set *a, const struct policy_set *b, size_t link)
{
    return strcmp(link_name(a, link), link_name(b, link)) == 0 &&
           strcmp(policy_digest(a->of_link[link]), policy_digest(b->of_link[link])) == 0;
}
