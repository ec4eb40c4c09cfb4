/* SPDX-License-Identifier: Apache-2.0 */
/*
 * config_admin.c - the admin interface's keys: where it listens, and who may change something. The monitoring port's too.
 */
#include <string.h>

#include <arpa/inet.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/ascii.h"
#include "base/decode.h"
#include "base/shell_quote.h"
#include "config/config_common.h"
#include "core/limits.h"

#define TOKEN_SIZE_MIN 16u

/* A port says nothing about who asks, so it is not compared. */
static const char *
check_host(const char *text)
{
    bool good = text[0] != '\0' && strpbrk(text, "/?#@* ") == NULL;
    return good ? NULL
                : "is not the name of a host; write it as in the URL, without scheme and port";
}

#define TOKEN_ON_RELOAD YAML_LIVE

static const struct yaml_choice roles[] = {
    { "read", CONFIG_ROLE_READ },
    { "change", CONFIG_ROLE_CHANGE },
    { NULL, 0 },
};

static const struct yaml_key token_keys[] = {
    YAML_TEXT(struct config_token, name, "name", .names_item = true, .required = true,
        .check = config_check_name),
    YAML_CHOICE(struct config_token, role, roles, "role", .required = true),
    YAML_TEXT(struct config_token, file, "token_file", .required = true),
};
static const struct yaml_shape token_shape =
    YAML_SHAPE(struct config_token, token_keys, "this token", .on_reload = TOKEN_ON_RELOAD);

static const struct yaml_key tls_keys[] = {
    YAML_TEXT(struct config_tls, cert_file, "cert_file", .required = true),
    YAML_TEXT(struct config_tls, key_file, "key_file", .required = true),
    YAML_TEXT(struct config_tls, ca_file, "ca_file"),
};
static const struct yaml_shape tls_shape =
    YAML_SHAPE(struct config_tls, tls_keys, "admin.tls", .on_reload = YAML_RESTART);

static const struct yaml_key admin_keys[] = {
    YAML_ADDRESS(
        struct config_admin, listen, "listen", .required = true, .on_reload = YAML_RESTART),
    YAML_TEXT(struct config_admin, token_file, "token_file", .on_reload = TOKEN_ON_RELOAD),
    YAML_TEXTS(struct config_admin, hosts, host_count, "allowed_hosts", .or_one = true,
        .max = LIST_COUNT_MAX, .check = check_host, .on_reload = YAML_RESTART),
    YAML_GROUPS(struct config_admin, tokens, token_count, &token_shape, "tokens",
        .max = CONFIG_TOKENS_MAX, .on_reload = TOKEN_ON_RELOAD),
    YAML_BOOLEAN(struct config_admin, require_token, "require_token", .fallback = "false",
        .omit_absent = true, .on_reload = TOKEN_ON_RELOAD),
    YAML_GROUP(struct config_admin, tls, &tls_shape, "tls"),
};
const struct yaml_shape config_admin_shape = YAML_SHAPE(struct config_admin, admin_keys, "admin");

static const struct yaml_key monitoring_keys[] = {
    YAML_ADDRESS(
        struct config_monitoring, listen, "listen", .required = true, .on_reload = YAML_RESTART),
};
const struct yaml_shape config_monitoring_shape =
    YAML_SHAPE(struct config_monitoring, monitoring_keys, "monitoring");

/* false: it cannot be read, or is larger. */
static bool
read_small_file(const char *path, char *text, size_t size)
{
    char written[2 * CONFIG_TOKEN_SIZE_MAX + 8]; /* be it in UTF-16 */
    struct mem mem;
    struct buf decoded;
    FILE *file = fopen(path, "re");
    size_t count = file == NULL ? sizeof(written) : fread(written, 1, sizeof(written), file);
    if (file != NULL) {
        (void)fclose(file);
    }
    if (count == sizeof(written)) {
        return false;
    }
    mem_init(&mem, SIZE_MAX);
    buf_init(&decoded, &mem, DECODED_SIZE_MAX(sizeof(written)));
    struct span plain = decode_text(span_from(written, count), &decoded);
    bool good = !decoded.overflowed && plain.size < size && span_find(plain, '\0') == plain.size;
    if (good) {
        (void)snprintf(text, size, "%.*s", SPAN_ARGS(plain));
    }
    buf_destroy(&decoded);
    return good;
}

/* As a header carries it: printable ASCII without spaces. */
static bool
is_token(const char *text)
{
    size_t size = 0;
    while (text[size] > ' ' && text[size] < 0x7f) {
        size++;
    }
    return text[size] == '\0' && size >= TOKEN_SIZE_MIN;
}

bool
config_secret_read(const char *path, char secret[CONFIG_TOKEN_SIZE_MAX + 1])
{
    static const char white[] = " \t\r\n";
    char text[CONFIG_TOKEN_SIZE_MAX + 3]; /* with CRLF */
    if (!read_small_file(path, text, sizeof(text))) {
        return false;
    }
    const char *first = text + strspn(text, white);
    size_t size = strlen(first);
    while (size > 0 && strchr(white, first[size - 1]) != NULL) {
        size--;
    }
    (void)snprintf(secret, CONFIG_TOKEN_SIZE_MAX + 1, "%.*s", (int)size, first);
    return size > 0 && size <= CONFIG_TOKEN_SIZE_MAX && !ascii_has_control(span_from_text(secret));
}

bool
config_token_read(const char *path, char token[CONFIG_TOKEN_SIZE_MAX + 1])
{
    return config_secret_read(path, token) && is_token(token);
}

/* The token in the `token_file` of `node`. NULL: there is none, or reported. */
static const char *
read_token(
    const struct yaml_node *node, const char **file, const char *folder, struct yaml_errors *errors)
{
    char token[CONFIG_TOKEN_SIZE_MAX + 1];
    config_resolve_file(node, "token_file", folder, errors, file);
    if (*file == NULL || access(*file, R_OK) != 0) {
        return NULL;
    }
    config_warn_of_readers(node, "token_file", *file, errors);
    struct yaml_place place = yaml_place(yaml_find(node, "token_file"));
    if (!config_token_read(*file, token)) {
        yaml_errors_add(errors, YAML_ERROR, place,
            "%s.token_file: '%s' does not contain a token of 16 to 512 printable characters",
            yaml_path(node).text, *file);
        yaml_errors_hint(
            errors, "make one: openssl rand -hex 32 > %s", shell_quote_path(*file).text);
        return NULL;
    }
    struct span copy = yaml_doc_copy(node->doc, span_from_text(token));
    if (copy.data == NULL) {
        yaml_errors_add(errors, YAML_ERROR, place, "no memory for the token");
    }
    return (const char *)copy.data;
}

/* Resolves *file. NULL: there is no such key. "": the file has no token. */
static const char *
read_token_or_empty(
    const struct yaml_node *node, const char **file, const char *folder, struct yaml_errors *errors)
{
    char token[CONFIG_TOKEN_SIZE_MAX + 1];
    if (*file == NULL) {
        return NULL;
    }
    *file = config_path(node, folder, *file, errors);
    const char *copy = config_token_read(*file, token)
                           ? (const char *)yaml_doc_copy(node->doc, span_from_text(token)).data
                           : NULL;
    return copy == NULL ? "" : copy;
}

/* Tokens with the same secret all lose it, since a reader might get the role change. */
static void
read_usable_tokens(struct config_admin *admin, const char *folder, struct yaml_errors *errors)
{
    const char **texts[CONFIG_TOKENS_MAX + 1] = { &admin->token };
    admin->token = read_token_or_empty(admin->yaml, &admin->token_file, folder, errors);
    for (size_t i = 0; i < admin->token_count; i++) {
        struct config_token *token = &admin->tokens[i];
        token->text = read_token_or_empty(token->yaml, &token->file, folder, errors);
        texts[i + 1] = &token->text;
    }
    for (size_t i = 0; i <= admin->token_count; i++) {
        const char *secret = *texts[i];
        for (size_t j = i + 1; j <= admin->token_count; j++) {
            if (config_both_equal(secret, *texts[j])) {
                *texts[i] = "";
                *texts[j] = "";
            }
        }
    }
}

static void
check_tokens(struct config_admin *admin, const char *folder, struct yaml_errors *errors)
{
    admin->token = read_token(admin->yaml, &admin->token_file, folder, errors);
    for (size_t i = 0; i < admin->token_count; i++) {
        struct config_token *token = &admin->tokens[i];
        token->text = read_token(token->yaml, &token->file, folder, errors);
        bool is_twin = config_both_equal(token->text, admin->token);
        for (size_t j = 0; j < i; j++) {
            is_twin = is_twin || config_both_equal(token->text, admin->tokens[j].text) ||
                      config_both_equal(token->name, admin->tokens[j].name);
        }
        if (is_twin) {
            YAML_FAIL(errors, token->yaml, "%s has the same name or secret as another token",
                yaml_path(token->yaml).text);
        }
    }
    if (admin->require_token && admin->token_file == NULL && admin->token_count == 0) {
        YAML_FAIL(errors, yaml_find(admin->yaml, "require_token"),
            "admin.require_token: no token is configured");
        yaml_errors_hint(errors, "add admin.tokens or admin.token_file");
    }
}

/* The handshake does not require a client certificate, since health probes have none. The routes do. */
const struct ws_tls *
config_admin_tls(const struct config_admin *admin, struct ws_tls *tls)
{
    *tls = (struct ws_tls){ .cert_file = admin->tls.cert_file,
        .key_file = admin->tls.key_file,
        .ca_file = admin->tls.ca_file };
    return tls->cert_file == NULL ? NULL : tls;
}

/* An address that others reach gets a warning: `what` they can do. NULL: nothing. */
static void
check_listen(const struct yaml_node *node, const struct value_address *address, const char *what,
    struct yaml_errors *errors)
{
    const struct yaml_node *listen = yaml_find(node, "listen");
    if (!config_is_numeric(address->host)) {
        YAML_FAIL(
            errors, listen, "%s: '%s' is not an IP address", yaml_path(listen).text, address->host);
        yaml_errors_hint(errors, "write 127.0.0.1:%u", (unsigned)address->port);
    } else if (what != NULL && !http_host_is_loopback(span_from_text(address->host))) {
        YAML_WARN(errors, listen, "%s: whoever reaches '%s' %s", yaml_path(listen).text,
            address->host, what);
        yaml_errors_hint(errors, "listen on 127.0.0.1, or restrict access with a firewall");
    }
}

void
config_monitoring_check(const struct config_monitoring *monitoring, struct yaml_errors *errors)
{
    if (monitoring->listen.port != 0) {
        check_listen(monitoring->yaml, &monitoring->listen,
            "can read the names of nodes and links, and acknowledge alerts", errors);
    }
}

void
config_admin_check(struct config_admin *admin, const char *folder, struct yaml_errors *errors)
{
    if (admin->listen.port == 0) {
        return;
    }
    if (admin->tolerates_bad_tokens) {
        read_usable_tokens(admin, folder, errors);
    } else {
        check_tokens(admin, folder, errors);
    }
    config_tls_resolve(&admin->tls, folder, errors);
    bool has_token = admin->token != NULL || admin->token_count > 0;
    bool has_tls = admin->tls.cert_file != NULL;
    bool is_protected = has_token || (has_tls && admin->tls.ca_file != NULL);
    check_listen(admin->yaml, &admin->listen,
        is_protected ? NULL : "can read the names of functions, nodes and links", errors);
    if (has_token && !has_tls && config_is_numeric(admin->listen.host) &&
        !http_host_is_loopback(span_from_text(admin->listen.host))) {
        YAML_WARN(errors, yaml_find(admin->yaml, "listen"),
            "admin.listen: tokens and answers cross the network unencrypted");
        yaml_errors_hint(errors, "set admin.tls, or listen on 127.0.0.1");
    }
}

void
config_admin_diff(const struct config_admin *before, const struct config_admin *after,
    enum yaml_on_reload on_reload, struct config_changes *changes)
{
    if (on_reload != TOKEN_ON_RELOAD) {
        return;
    }
    if (config_both_equal(before->token_file, after->token_file) &&
        !config_both_equal(before->token, after->token)) {
        config_changes_add(
            changes, "admin.token_file", before->token_file, after->token_file, on_reload);
    }
    for (size_t i = 0; i < before->token_count; i++) {
        for (size_t j = 0; j < after->token_count; j++) {
            const struct config_token *was = &before->tokens[i];
            const struct config_token *is = &after->tokens[j];
            struct reason key;
            if (config_both_equal(was->file, is->file) && !config_both_equal(was->text, is->text)) {
                reason_set(&key, "admin.tokens[%s].token_file", is->name);
                config_changes_add(changes, key.text, was->file, is->file, on_reload);
            }
        }
    }
}
