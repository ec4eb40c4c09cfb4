/* SPDX-License-Identifier: Apache-2.0 */
/* config_snapshot.c - encodes, writes and loads the snapshot of a configuration. */
#include "config/config_snapshot.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "host/system/whole_file.h"

#define HEADER SPAN("mpreg-files/1\n")

/* YAML cannot contain NUL. */
static void
add_doc(struct buf *out, const struct yaml_doc *doc)
{
    buf_add_text(out, yaml_doc_name(doc));
    buf_add_u8(out, '\0');
    buf_add(out, yaml_doc_text(doc));
    buf_add_u8(out, '\0');
}

void
config_snapshot_encode(
    const struct config_bridge *config, const struct policy_set *policies, struct buf *out)
{
    buf_add(out, HEADER);
    add_doc(out, config->doc);
    for (size_t i = 0; i < config->peers.count; i++) {
        add_doc(out, config->peers.docs[i]);
    }
    for (size_t i = 0; i < policies->file_count; i++) {
        const struct policy_yaml *policy = policies->files[i]->loaded;
        add_doc(out, policy->doc);
        for (size_t j = 0; j < policy->included_count; j++) {
            add_doc(out, policy->included[j]);
        }
    }
}

bool
config_snapshot_write(const char *file, struct buf *encoded)
{
    char checksum[SHA256_TEXT_SIZE];
    sha256_write(buf_span(encoded), checksum);
    buf_add(encoded, span_from(checksum, sizeof(checksum)));
    if (encoded->overflowed) {
        errno = ENOMEM;
        return false;
    }
    /* A configuration may hold passwords of proxies. */
    return whole_file_write(file, buf_span(encoded), 0600, true);
}

/* The part between the header and the checksum. false: one of those is wrong. */
static bool
verify(struct span content, struct span *records)
{
    char checksum[SHA256_TEXT_SIZE];
    if (content.size <= HEADER.size + sizeof(checksum) || !span_starts_with(content, HEADER)) {
        return false;
    }
    const struct span covered = span_part(content, 0, content.size - sizeof(checksum));
    sha256_write(covered, checksum);
    *records = span_after(covered, HEADER.size);
    return span_equal(span_after(content, covered.size), span_from(checksum, sizeof(checksum))) &&
           covered.data[covered.size - 1] == '\0';
}

/* Returns the number of files. `files` may be NULL, to count them. */
static size_t
split_records(struct span records, struct yaml_file *files)
{
    size_t count = 0;
    for (; records.size > 0; count++) {
        const struct span path = span_take_until(&records, '\0');
        const struct span text = span_take_until(&records, '\0');
        if (files != NULL) {
            files[count] = (struct yaml_file){ .path = (const char *)path.data, .text = text };
        }
    }
    return count;
}

static struct config_bridge *
load_records(struct span records, const char *path, struct yaml_errors *errors)
{
    struct yaml_file *files = calloc(split_records(records, NULL) + 1, sizeof(*files));
    if (files == NULL) {
        yaml_errors_add(
            errors, YAML_ERROR, (struct yaml_place){ .file = path }, "no memory to read it");
        return NULL;
    }
    struct yaml_environment environment = yaml_process_environment;
    environment.files = files;
    environment.file_count = split_records(records, files);
    struct config_bridge *config =
        config_bridge_load(path, CONFIG_LOAD_TO_RUN, &environment, errors);
    free(files);
    return config;
}

struct config_bridge *
config_snapshot_load(const char *file, const char *path, struct yaml_errors *errors)
{
    const struct yaml_place place = { .file = file };
    struct config_bridge *config = NULL;
    struct mem mem;
    struct buf content;
    struct span records;
    mem_init(&mem, SIZE_MAX);
    buf_init(&content, &mem, SIZE_MAX / 2);
    if (!whole_file_read(file, &content)) {
        yaml_errors_add(errors, YAML_ERROR, place, "the file cannot be read: %s", strerror(errno));
    } else if (!verify(buf_span(&content), &records)) {
        yaml_errors_add(errors, YAML_ERROR, place, "the file is damaged");
    } else {
        config = load_records(records, path, errors);
    }
    buf_destroy(&content);
    return config;
}
