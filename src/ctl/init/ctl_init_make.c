/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_init_make.c - the folder of a first bridge: all names are looked at before the first file is written. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <dirent.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/common/expected_siblings.h"
#include "base/shell_quote.h"
#include "config/yaml/yaml_load.h"
#include "ctl/common/ctl.h"
#include "ctl/common/ctl_carry.h"
#include "ctl/common/ctl_changes.h"
#include "ctl/init/ctl_init.h"
#include "host/loop/log_sink.h"
#include "host/loop/runtime.h"
#include "host/system/whole_file.h"
#include "host/tls/tls_export.h"
#include "host/tls/tls_issue.h"
#include "host/tls/tls_verdict.h"

#define TEXT_SIZE_MAX ((size_t)32 * 1024 * 1024)

/* Each name in such a folder fits a path. */
#define FOLDER_SIZE_MAX 1000

#define MODE_SECRET 0600
#define MODE_PUBLIC 0644

enum file {
    FILE_CONFIG = 0,
    FILE_POLICY,
    FILE_CERT,
    FILE_KEY,
    FILE_REQUEST, /* only with an authority that is not ours */
    FILE_AWAITED,
    FILE_TOKEN,
    FILE_CA_CERT, /* only with an own one */
    FILE_CA_KEY,
    FILE_HANDOVER,
    FILE_COMPANY, /* a copy of --authority, for `mpregctl peer` */
};
#define FILE_COUNT 11

/* The one folder in the folder; the second one is gone when the certificate is made, and never one that was there. */
#define AUTHORITY_FOLDER   "authority"
#define PROVISIONAL_FOLDER ".provisional"

struct making {
    struct ctl *ctl;
    const struct ctl_init *init;
    struct ctl_changes changes;
    struct ctl_path files[FILE_COUNT];
    struct ctl_path authority; /* a folder */
    struct buf text;
    struct buf ca;          /* what the far bridge is to believe */
    bool replaces;          /* one of the files existed */
    bool keeps_authority;   /* init->authority was not given, but found in the folder */
    bool keeps_certificate; /* a company has issued it, and it stays with its key */
};

/* ---- Names ---- */

static bool
is_made(const struct ctl_init *init, enum file file)
{
    switch (file) {
    case FILE_POLICY:
    case FILE_AWAITED:
    case FILE_HANDOVER:
        return init->far != NULL;
    case FILE_COMPANY:
    case FILE_REQUEST:
        return init->authority != NULL;
    case FILE_CA_CERT:
    case FILE_CA_KEY:
        return init->authority == NULL;
    case FILE_CONFIG:
    case FILE_CERT:
    case FILE_KEY:
    case FILE_TOKEN:
        return true;
    }
    return false;
}

/* false: too long. */
static bool
name_files(struct making *making)
{
    const struct ctl_init *init = making->init;
    const char *folder = init->folder;
    const char *far = init->far == NULL ? "" : init->far;
    const char *authority = init->authority == NULL ? AUTHORITY_FOLDER : PROVISIONAL_FOLDER;
    struct ctl_path *files = making->files;
    making->authority = ctl_path("%s/%s", folder, authority);
    files[FILE_CONFIG] = ctl_path("%s/bridge.yaml", folder);
    files[FILE_POLICY] = ctl_path("%s/%s-%s.yaml", folder, init->own, far);
    files[FILE_HANDOVER] = ctl_path("%s/%s-to-%s.pem", folder, init->own, far);
    files[FILE_AWAITED] = ctl_path("%s/%s-to-%s.pem", folder, far, init->own);
    files[FILE_CERT] = ctl_path("%s/%s.pem", folder, init->bridge);
    files[FILE_KEY] = ctl_path("%s/%s.key", folder, init->bridge);
    files[FILE_REQUEST] = ctl_path("%s/%s.csr", folder, init->bridge);
    files[FILE_COMPANY] = ctl_path("%s/own-authority.pem", folder);
    files[FILE_TOKEN] = ctl_path("%s/token", folder);
    files[FILE_CA_CERT] = ctl_path("%s/%s/ca.pem", folder, authority);
    files[FILE_CA_KEY] = ctl_path("%s/%s/ca.key", folder, authority);
    return strlen(folder) < FOLDER_SIZE_MAX;
}

static bool
is_same_file(const char *path, const char *other)
{
    struct stat a;
    struct stat b;
    return other != NULL && stat(path, &a) == 0 && stat(other, &b) == 0 && a.st_dev == b.st_dev &&
           a.st_ino == b.st_ino;
}

/* false: reported. */
static bool
look_at_names(struct making *making)
{
    for (int file = 0; file < FILE_COUNT; file++) {
        struct stat status;
        const char *path = making->files[file].text;
        if (is_same_file(path, making->init->cluster_token_file) ||
            is_same_file(path, making->init->gossip_secret_file)) {
            return ctl_refuse(making->ctl,
                "init writes a file of its own to '%s'; give the servers' secret another name",
                path);
        }
        making->replaces |=
            is_made(making->init, (enum file)file) && lstat(making->files[file].text, &status) == 0;
        if (making->replaces && !making->init->force) {
            return ctl_refuse(making->ctl, "'%s' exists already, so nothing was written; %s",
                making->files[file].text,
                file == FILE_CONFIG && lstat(making->files[FILE_TOKEN].text, &status) == 0
                    ? "add a partner to that bridge with mpregctl peer invite, or choose another "
                      "folder with --out"
                    : "choose another folder with --out, or replace the files with --force");
        }
    }
    return true;
}

/* Set `value` to SECTION.KEY of a YAML file, if that can be read. `section` may be NULL. */
static void
read_key(const char *path, const char *section, const char *key, struct reason *value)
{
    static struct yaml_errors errors;
    yaml_errors_init(&errors);
    struct yaml_doc *doc = yaml_load_file(path, &yaml_process_environment, &errors);
    const struct yaml_node *node = doc == NULL ? NULL : yaml_doc_root(doc);
    node = yaml_find(section == NULL ? node : yaml_find(node, section), key);
    if (node != NULL && node->kind == YAML_SCALAR && !node->faulty) {
        reason_set(value, "%s", node->text);
    }
    yaml_doc_free(doc);
    yaml_errors_destroy(&errors);
}

/*
 * Refuse to rename a federation that has partners. Their files stay, but their policies have the old name, so the bridge could not
 * start; and the partners accept no certificate with the new name. false: reported.
 */
static bool
check_partners(const struct making *making)
{
    const struct ctl_init *init = making->init;
    DIR *peers = opendir(ctl_path("%s/peers", init->folder).text);
    bool fits = true;
    for (const struct dirent *entry; fits && peers != NULL && (entry = readdir(peers)) != NULL;) {
        const char *suffix = strrchr(entry->d_name, '.');
        if (entry->d_name[0] == '.' || suffix == NULL || strcmp(suffix, ".yaml") != 0) {
            continue;
        }
        const struct span partner = span_from(entry->d_name, (size_t)(suffix - entry->d_name));
        struct reason known_as;
        reason_set(&known_as, "%s", init->own);
        read_key(making->files[FILE_CONFIG].text, "bridge", "federation", &known_as);
        read_key(ctl_path("%s/peers/%.*s.d/policy.yaml", init->folder, SPAN_ARGS(partner)).text,
            NULL, "federation", &known_as);
        fits = strcmp(known_as.text, init->own) == 0 ||
               ctl_refuse(making->ctl,
                   "nothing was written: the partner %s knows this federation as %s; to rename it, "
                   "first remove all partners (docs/tasks/rename.md)",
                   reason_escape(partner).text, reason_escape(span_from_text(known_as.text)).text);
    }
    if (peers != NULL) {
        (void)closedir(peers);
    }
    return fits;
}

static bool
write_file(const struct making *making, enum file file, mode_t mode)
{
    const char *path = making->files[file].text;
    if (making->text.overflowed) {
        return ctl_refuse(making->ctl, "no memory for '%s'", path);
    }
    return ctl_changes_write(
        &making->changes, path, buf_span(&making->text), mode, making->init->force);
}

/* ---- Certificates ---- */

static bool
has(struct span text, const char *part)
{
    return memmem(text.data, text.size, part, strlen(part)) != NULL;
}

/* false: reported. */
static bool
read_company_authority(struct making *making)
{
    const char *path = making->init->authority;
    if (!ctl_check_rereadable(making->ctl, "--authority", path)) {
        return false;
    }
    if (!whole_file_read(path, &making->ca)) {
        return ctl_fail_path(making->ctl, "read", path);
    }
    struct span text = buf_span(&making->ca);
    if (!has(text, "-----BEGIN CERTIFICATE-----")) {
        struct reason reason;
        reason_set(&reason,
            "'%s' has no certificate in ASCII or UTF-8; --authority takes the PEM file of your "
            "authority",
            path);
        tls_export_explain_format(path, &reason);
        return ctl_refuse(making->ctl, "%s", reason.text);
    }
    if (has(text, "PRIVATE KEY-----")) {
        return ctl_refuse(making->ctl,
            "'%s' has a private key, and its text is for the partner; give a file that has only "
            "the certificate",
            path);
    }
    return tls_export_count_roots(path, log_sink_now().wall) > 0 ||
           ctl_refuse(
               making->ctl, "'%s' is not the certificate of an authority, or has expired", path);
}

/* Whether the folder has a certificate of the company that fits the new configuration. */
static bool
has_usable_certificate(const struct making *making)
{
    const struct ctl_init *init = making->init;
    struct reason name;
    struct reason ignored;
    struct buf authority = ctl_buf(TEXT_SIZE_MAX);
    const struct tls_verdict_bridge bridge = { .settings = { .federation = init->own,
                                                   .bridge = init->bridge },
        .config_file = making->files[FILE_CONFIG].text,
        .authority_file = init->authority,
        .now = log_sink_now().wall };
    const struct tls_export export = { .cert_file = making->files[FILE_CERT].text,
        .key_file = making->files[FILE_KEY].text,
        .ca_file = init->authority,
        .now = bridge.now };
    /* The copy in the folder may be older than the certificate's root. */
    bool is_usable = tls_verdict_for_links(&bridge, export.cert_file, export.key_file, &ignored) &&
                     (tls_export_own(&export, &authority, &name, &ignored)
                             ? init->identity == NULL || strcmp(init->identity, name.text) == 0
                             : making->keeps_authority && init->identity == NULL);
    buf_destroy(&authority);
    return is_usable;
}

/* The bridge's, by the authority in our folder, for as long as certificates usually are good. */
static bool
issue(const struct making *making)
{
    char uri[4 * CTL_INIT_NAME_MAX];
    struct reason reason;
    const struct ctl_init *init = making->init;
    const struct wall now = log_sink_now().wall;
    const struct tls_issue_ca ca = {
        .name = init->authority == NULL ? init->own : TLS_ISSUE_PROVISIONAL,
        .now = now,
        .files = { .cert_file = making->files[FILE_CA_CERT].text,
            .key_file = making->files[FILE_CA_KEY].text,
            .force = init->force },
    };
    bool is_dns = init->identity != NULL && strchr(init->identity, ':') == NULL;
    const struct tls_issue_request request = {
        .ca_cert_file = ca.files.cert_file,
        .ca_key_file = ca.files.key_file,
        .name = init->bridge,
        .uri = is_dns                   ? NULL
               : init->identity != NULL ? init->identity
                                        : uri,
        .hosts = &init->identity,
        .host_count = is_dns,
        .is_for_links = true,
        .now = now,
        .files = { .cert_file = making->files[FILE_CERT].text,
            .key_file = making->files[FILE_KEY].text,
            .force = init->force },
    };
    (void)snprintf(uri, sizeof(uri), TLS_IDENTITY_URI, init->own, init->bridge);
    /* Partners trust the one that is there, also if its key is kept elsewhere. */
    bool has_authority = init->authority == NULL && access(ca.files.cert_file, F_OK) == 0;
    if ((!has_authority && !tls_issue_create_ca(&ca, &reason)) ||
        !tls_issue_create_certificate(&request, &reason)) {
        return ctl_refuse(making->ctl, "%s", reason.text);
    }
    return true;
}

/* The certificate is good enough for the program to start with; who signed it is forgotten at once. */
static bool
make_request(struct making *making)
{
    struct reason reason;
    (void)unlink(making->files[FILE_CA_KEY].text);
    (void)unlink(making->files[FILE_CA_CERT].text);
    (void)rmdir(making->authority.text);
    buf_reset(&making->text);
    if (!tls_request_make(
            making->files[FILE_CERT].text, making->files[FILE_KEY].text, &making->text, &reason)) {
        return ctl_refuse(making->ctl, "%s", reason.text);
    }
    return write_file(making, FILE_REQUEST, MODE_PUBLIC);
}

static bool
make_certificates(struct making *making)
{
    making->keeps_certificate = making->init->authority != NULL && has_usable_certificate(making);
    if (!making->keeps_certificate &&
        (!ctl_changes_make_folder(&making->changes, making->authority.text, 0700) ||
            !issue(making))) {
        return false;
    }
    if (making->init->authority != NULL) {
        buf_reset(&making->text);
        buf_add(&making->text, buf_span(&making->ca));
        return write_file(making, FILE_COMPANY, MODE_PUBLIC) && make_request(making);
    }
    const char *path = making->files[FILE_CA_CERT].text;
    return whole_file_read(path, &making->ca) || ctl_fail_path(making->ctl, "read", path);
}

/* ---- Texts ---- */

static bool
make_text(struct making *making, enum file file, enum ctl_init_text text)
{
    struct ctl_init init = *making->init;
    if (!is_made(&init, file)) {
        return true;
    }
    init.is_packaged = ctl_local_service_user(init.folder) != NULL;
    buf_reset(&making->text);
    ctl_init_write(&init, text, &making->text);
    if (file == FILE_HANDOVER || file == FILE_AWAITED) {
        buf_add(&making->text, buf_span(&making->ca));
    }
    return write_file(making, file, MODE_PUBLIC);
}

static bool
make_token(struct making *making)
{
    char token[80];
    (void)snprintf(token, sizeof(token),
        "%016" PRIx64 "%016" PRIx64 "%016" PRIx64 "%016" PRIx64 "\n", runtime_entropy(),
        runtime_entropy(), runtime_entropy(), runtime_entropy());
    buf_reset(&making->text);
    buf_add_text(&making->text, token);
    return write_file(making, FILE_TOKEN, MODE_SECRET);
}

static bool
prepare_for_service(const struct making *making)
{
    static const enum file secrets[] = { FILE_KEY, FILE_TOKEN };
    const struct passwd *user =
        geteuid() == 0 ? ctl_local_service_user(making->init->folder) : NULL;
    for (size_t i = 0; user != NULL && i < COUNT_OF(secrets); i++) {
        const char *path = making->files[secrets[i]].text;
        if (lchown(path, user->pw_uid, user->pw_gid) != 0) {
            return ctl_refuse(making->ctl, "cannot give '%s' to the user %s: %s", path,
                user->pw_name, strerror(errno));
        }
    }
    return ctl_changes_make_folder(
        &making->changes, ctl_path("%s/peers", making->init->folder).text, 0755);
}

/* ---- What was made ---- */

static void
print_json(const struct making *making)
{
    json_t *files = json_array();
    for (int file = 0; file < FILE_COUNT; file++) {
        if (is_made(making->init, (enum file)file)) {
            (void)json_array_append_new(files, json_string(making->files[file].text));
        }
    }
    ctl_print_json(json_pack("{s:b,s:s,s:s?,s:s?,s:o}", "ok", 1, "config",
        making->files[FILE_CONFIG].text, "hand_over",
        making->init->far == NULL ? NULL : making->files[FILE_HANDOVER].text, "awaited",
        making->init->far == NULL ? NULL : making->files[FILE_AWAITED].text, "files", files));
}

static void
print_steps(const struct making *making)
{
    const struct ctl_init *init = making->init;
    const struct ctl_path *files = making->files;
    int step = 1;
    if (making->replaces) {
        (void)printf("Any file that was replaced is kept as NAME.~N~. The token is new: restart a "
                     "bridge that runs.\n");
    }
    if (making->keeps_certificate) {
        (void)printf("%s and its key stay as they are.\n", files[FILE_CERT].text);
    }
    (void)printf("%s is the configuration of bridge %s. What is left to do:\n\n",
        files[FILE_CONFIG].text, init->bridge);
    if (init->authority != NULL && !making->keeps_certificate) {
        (void)printf("%d. Let your authority sign %s, and save the result as %s, together with its "
                     "issuing authority.\n",
            step++, files[FILE_REQUEST].text, files[FILE_CERT].text);
    }
    if (init->far == NULL) {
        (void)printf("%d. Start or restart the bridge.\n%d. mpregctl peer invite NAME --config %s, "
                     "or peer accept with an invitation.\n",
            step, step + 1, shell_quote_path(files[FILE_CONFIG].text).text);
        if (init->identity != NULL) {
            (void)printf("\nFor Kubernetes, start nothing, and give peer --files-only "
                         "(docs/tasks/kubernetes.md).\n");
        }
        return;
    }
    (void)printf("%d. Give %s to the operator of %s, and put the file that you get from there in "
                 "the place of %s.\n",
        step, files[FILE_HANDOVER].text, init->far, files[FILE_AWAITED].text);
    (void)printf("%d. Say in %s what may pass.\n", step + 1, files[FILE_POLICY].text);
    (void)printf(
        "%d. mpregctl doctor %s\n", step + 2, shell_quote_path(files[FILE_CONFIG].text).text);
}

/* The folder of the siblings also has this bridge, under the name that it had until now. */
static void
print_siblings(const struct making *making, const char *former_name)
{
    const char *config_file = making->files[FILE_CONFIG].text;
    json_t *names = expected_siblings_read(config_file);
    (void)json_object_del(names, making->init->bridge);
    (void)json_object_del(names, former_name);
    ctl_carry_print_lacking(making->ctl, config_file, names);
    json_decref(names);
}

static int
make(struct making *making)
{
    if (!name_files(making)) {
        return ctl_fail(making->ctl, "--out is too long");
    }
    if (making->init->certificate_only) {
        return ctl_changes_make_folder(&making->changes, making->authority.text, 0700) &&
                       issue(making) && (making->init->authority == NULL || make_request(making))
                   ? APP_OK
                   : APP_FAILED;
    }
    struct reason former_name = { "" };
    read_key(making->files[FILE_CONFIG].text, "bridge", "name", &former_name);
    if ((making->init->authority != NULL && !read_company_authority(making)) ||
        !look_at_names(making) || !check_partners(making) ||
        !ctl_changes_make_folder(&making->changes, making->init->folder, 0755) ||
        !make_certificates(making) || !make_token(making) || !prepare_for_service(making) ||
        !make_text(making, FILE_HANDOVER, CTL_INIT_HANDOVER) ||
        !make_text(making, FILE_AWAITED, CTL_INIT_AWAITED) ||
        !make_text(making, FILE_POLICY, CTL_INIT_POLICY) ||
        !make_text(making, FILE_CONFIG, CTL_INIT_CONFIG)) {
        return APP_FAILED;
    }
    if (making->ctl->json) {
        print_json(making);
    } else {
        print_steps(making);
    }
    print_siblings(making, former_name.text);
    return APP_OK;
}

int
ctl_init_make(struct ctl *ctl, const struct ctl_init *init)
{
    /* --force keeps a company's authority, as it keeps one in AUTHORITY_FOLDER. */
    const struct ctl_path company = ctl_path("%s/own-authority.pem", init->folder);
    struct ctl_init completed = *init;
    bool keeps_authority =
        init->force && init->authority == NULL && !init->certificate_only &&
        access(company.text, F_OK) == 0 &&
        access(ctl_path("%s/" AUTHORITY_FOLDER "/ca.pem", init->folder).text, F_OK) != 0;
    completed.authority = keeps_authority ? company.text : init->authority;
    struct making making = { .ctl = ctl,
        .init = &completed,
        .keeps_authority = keeps_authority,
        .changes = { .ctl = ctl },
        .text = ctl_buf(TEXT_SIZE_MAX),
        .ca = ctl_buf(TEXT_SIZE_MAX / 2) };
    int code = make(&making);
    buf_destroy(&making.ca);
    buf_destroy(&making.text);
    return code;
}
