/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_http.c - one request by libcurl: GET, or POST when there is something to send.
 */
#include "ctl/common/ctl_http.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <curl/curl.h>
#include <sys/stat.h>

#include "admin/common/admin_json.h"
#include "base/reason.h"
#include "base/redact.h"
#include "ctl/common/ctl_keys.h"
#include "ctl/common/ctl_local.h"
#include "host/http/http_curl.h"
#include "host/loop/runtime.h"
#include "host/system/whole_file.h"
#include "host/tls/tls_export.h"

/* A program rereads a changed certificate after a second, and later on a busy host. */
#define REREAD_SECONDS_MAX 4

/* Of answers. */
#define HTTP_OK               200
#define HTTP_BAD_REQUEST      400
#define HTTP_UNAUTHORIZED     401
#define HTTP_FORBIDDEN        403
#define HTTP_NOT_FOUND        404
#define HTTP_CONFLICT         409
#define HTTP_UPGRADE_REQUIRED 426

#define PEM_SIZE_MAX ((size_t)16 * 1024 * 1024)

/* Ten minutes, as long as mpregctl waits for a change of its own. */
#define TURN_PAUSE_NS     (100 * MS_NS)
#define TURN_TRIES_MAX    6000u
#define TURN_TRIES_SILENT 30u

/* Names this process in its requests, from its first change on. */
static uint64_t turn;
static bool has_turn;

/* What the latest answer says about the storage of the change of this process. */
static bool is_stored_change;
static struct reason not_stored;

struct ask {
    const struct ctl *ctl;
    char *sent; /* the body; NULL: this is a GET */
    struct ctl_token token;
    char url[2048];
    char base[1024];
    char fault[CURL_ERROR_SIZE];
    struct reason file_error; /* why a certificate or key could not be read; or empty */
    struct buf body;
    long status;
    bool wants_text;
    bool may_retry;
    bool is_busy; /* and nothing was reported */
};

static size_t
on_header(char *line, size_t size, size_t count, void *owner)
{
    static const char name[] = "mpreg-turn:";
    (void)owner;
    has_turn =
        has_turn || (size * count >= strlen(name) && strncasecmp(line, name, strlen(name)) == 0);
    return size * count;
}

static size_t
on_body(char *bytes, size_t size, size_t count, void *owner)
{
    struct ask *ask = owner;
    buf_add(&ask->body, span_from(bytes, size * count));
    return ask->body.overflowed ? 0 : size * count;
}

/* false: reported. */
static bool
make_url(struct ask *ask, const char *path, const char *query)
{
    const char *base = ctl_setting(ask->ctl->admin, "MPREG_ADMIN");
    bool has_tls = ctl_setting(ask->ctl->admin_ca, "MPREG_ADMIN_CA") != NULL ||
                   ctl_setting(ask->ctl->admin_cert, "MPREG_ADMIN_CERT") != NULL;
    const char *scheme = has_tls ? "https://" : "http://";
    base = base == NULL ? &CTL_ADMIN_DEFAULT[strlen("http://")] : base;
    size_t size = strlen(base);
    while (size > 0 && base[size - 1] == '/') {
        size--;
    }
    bool has_scheme = strstr(base, "://") != NULL;
    int base_size =
        snprintf(ask->base, sizeof(ask->base), "%s%.*s", has_scheme ? "" : scheme, (int)size, base);
    const char *sibling = ask->ctl->sibling;
    int url_size = snprintf(ask->url, sizeof(ask->url), "%s%s%s%s%s%s", ask->base,
        sibling == NULL ? "" : "/v1/siblings/", sibling == NULL ? "" : sibling, path,
        query == NULL ? "" : "?", query == NULL ? "" : query);
    if (base_size < 0 || (size_t)base_size >= sizeof(ask->base) || url_size < 0 ||
        (size_t)url_size >= sizeof(ask->url)) {
        return ctl_refuse(ask->ctl, "the address of the admin interface is too long");
    }
    /* From here on it only appears in messages. */
    if (strchr(ask->base, '@') != NULL) {
        (void)snprintf(ask->base, sizeof(ask->base), "%s", redact_url(ask->base).text);
    }
    return true;
}

static long
timeout_ms(const struct ctl *ctl)
{
    return ctl->timeout_ms == 0 ? CTL_HTTP_TIMEOUT_MS : ctl->timeout_ms;
}

/* What curl says begins with a capital; ours are parts of a sentence. */
static void
report(const struct ask *ask, CURLcode code)
{
    bool is_about_file = code == CURLE_SSL_CERTPROBLEM || code == CURLE_SSL_CACERT_BADFILE;
    const char *cause = is_about_file && ask->file_error.text[0] != '\0' ? ask->file_error.text
                        : ask->fault[0] == '\0'                          ? curl_easy_strerror(code)
                                                                         : ask->fault;
    if (http_curl_lacks_authorities(code, ctl_setting(ask->ctl->admin_ca, "MPREG_ADMIN_CA"))) {
        cause = HTTP_CURL_NO_AUTHORITIES "--admin-ca";
    }
    struct reason pin = { "" };
    if (code == CURLE_PEER_FAILED_VERIFICATION && ask->ctl->admin_is_pinned) {
        reason_set(&pin,
            "; it does not present a valid certificate of %s. That certificate is faulty, or the "
            "program has refused it and kept its earlier one, so correct that file; mpregctl "
            "doctor checks it",
            ask->ctl->admin_ca);
    } else if (code == CURLE_SSL_CACERT_BADFILE && ask->ctl->admin_is_pinned) {
        reason_set(
            &pin, "; that file is admin.tls.cert_file, which mpregctl trusts without --admin-ca");
    }
    /* A program that answers in the handshake runs, so doctor must not advise a restart. */
    if (ask->ctl->refusal != NULL &&
        (is_about_file || code == CURLE_PEER_FAILED_VERIFICATION ||
            code == CURLE_SSL_CONNECT_ERROR || strstr(cause, " alert ") != NULL)) {
        reason_set(ask->ctl->refusal, "%s%s", cause, pin.text);
    }
    switch ((int)code) {
    case CURLE_COULDNT_CONNECT:
        (void)ctl_fail(ask->ctl,
            "cannot reach %s: connection refused; is the bridge or node running? see --admin",
            ask->base);
        break;
    case CURLE_COULDNT_RESOLVE_HOST:
        (void)ctl_fail(ask->ctl, "cannot reach %s: no such host; see --admin", ask->base);
        break;
    case CURLE_URL_MALFORMAT:
    case CURLE_UNSUPPORTED_PROTOCOL:
        (void)ctl_fail(
            ask->ctl, "'%s' is not an address; write --admin %s", ask->base, CTL_ADMIN_DEFAULT);
        break;
    case CURLE_PEER_FAILED_VERIFICATION:
        (void)ctl_fail(
            ask->ctl, "cannot trust %s: %s%s; see --admin-ca", ask->base, ask->fault, pin.text);
        break;
    case CURLE_SSL_CONNECT_ERROR:
        (void)ctl_fail(ask->ctl, "cannot ask %s: %s%s", ask->base, cause,
            strstr(cause, "wrong version number") == NULL
                ? ""
                : "; it speaks plain HTTP, perhaps until its next restart; see --admin");
        break;
    case CURLE_OPERATION_TIMEDOUT:
        if (ask->ctl->has_timed_out != NULL) {
            *ask->ctl->has_timed_out = true;
        }
        (void)ctl_fail(
            ask->ctl, "%s does not answer within %ld s", ask->base, timeout_ms(ask->ctl) / 1000);
        break;
    default:
        (void)ctl_fail(ask->ctl, "cannot ask %s: %s%s", ask->base, cause, pin.text);
        break;
    }
}

/* true: appended; false: no memory. */
static bool
add_header(struct curl_slist **headers, const char *text)
{
    struct curl_slist *longer = curl_slist_append(*headers, text);
    if (longer != NULL) {
        *headers = longer;
    }
    return longer != NULL;
}

/* Large bodies are sent without asking first ("Expect"), which not every server answers. */
static bool
add_headers(const struct ask *ask, struct curl_slist **headers)
{
    char authorization[CTL_TOKEN_SIZE_MAX + 32];
    (void)snprintf(
        authorization, sizeof(authorization), "Authorization: Bearer %s", ask->token.text);
    char turn_header[32];
    (void)snprintf(turn_header, sizeof(turn_header), "Mpreg-Turn: %" PRIx64, turn);
    return (turn == 0 || add_header(headers, turn_header)) &&
           (ask->token.text[0] == '\0' || add_header(headers, authorization)) &&
           (ask->sent == NULL || (add_header(headers, "Content-Type: application/json") &&
                                     add_header(headers, "Expect:")));
}

/*
 * Give curl a file as the daemons read it. Where that fails, curl reads the path itself: it knows more formats, and some builds
 * take no blobs. false: curl must not try that, since one of the files is a pipe.
 */
static bool
set_pem(CURL *curl, struct ask *ask, const char *cert_file, const char *key_file)
{
    struct buf pem = ctl_buf(PEM_SIZE_MAX);
    bool is_read = tls_export_file(cert_file, key_file, &pem, &ask->file_error);
    if (is_read) {
        struct curl_blob blob = { .data = pem.data, .len = pem.size, .flags = CURL_BLOB_COPY };
        if (key_file == NULL) {
            (void)curl_easy_setopt(curl, CURLOPT_CAINFO_BLOB, &blob);
        } else if (curl_easy_setopt(curl, CURLOPT_SSLCERT_BLOB, &blob) == CURLE_OK &&
                   curl_easy_setopt(curl, CURLOPT_SSLKEY_BLOB, &blob) == CURLE_OK) {
            (void)curl_easy_setopt(curl, CURLOPT_SSLCERT, NULL);
            (void)curl_easy_setopt(curl, CURLOPT_SSLKEY, NULL);
        }
        explicit_bzero(pem.data, pem.size);
    }
    buf_destroy(&pem);
    return is_read || (!whole_file_is_pipe(cert_file) && !whole_file_is_pipe(key_file));
}

/* CURLE_OK, or the error for a file that curl must not open. */
static CURLcode
set_tls(CURL *curl, struct ask *ask)
{
    const struct ctl *ctl = ask->ctl;
    const char *ca_file = ctl_setting(ctl->admin_ca, "MPREG_ADMIN_CA");
    const char *cert_file = ctl_setting(ctl->admin_cert, "MPREG_ADMIN_CERT");
    const char *key_file = ctl_setting(ctl->admin_key, "MPREG_ADMIN_KEY");
    if (ca_file != NULL) {
        (void)curl_easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, ctl->admin_is_pinned ? 0L : 2L);
        if (!set_pem(curl, ask, ca_file, NULL)) {
            return CURLE_SSL_CACERT_BADFILE;
        }
    }
    (void)curl_easy_setopt(curl, CURLOPT_SSLCERT, cert_file);
    (void)curl_easy_setopt(curl, CURLOPT_SSLKEY, key_file);
    return cert_file == NULL ||
                   set_pem(curl, ask, cert_file, key_file != NULL ? key_file : cert_file)
               ? CURLE_OK
               : CURLE_SSL_CERTPROBLEM;
}

static CURLcode
perform(struct ask *ask)
{
    CURL *curl = http_curl_create(ctl_setting(ask->ctl->admin_ca, "MPREG_ADMIN_CA"));
    struct curl_slist *headers = NULL;
    if (curl == NULL || !add_headers(ask, &headers)) {
        curl_easy_cleanup(curl);
        curl_slist_free_all(headers);
        return CURLE_OUT_OF_MEMORY;
    }
    if (ask->sent != NULL) {
        (void)curl_easy_setopt(curl, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)strlen(ask->sent));
        (void)curl_easy_setopt(curl, CURLOPT_POSTFIELDS, ask->sent);
    }
    (void)curl_easy_setopt(curl, CURLOPT_URL, ask->url);
    (void)curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
    (void)curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, timeout_ms(ask->ctl));
    (void)curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, ask->fault);
    (void)curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_body);
    (void)curl_easy_setopt(curl, CURLOPT_WRITEDATA, ask);
    (void)curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, on_header);
    CURLcode code = set_tls(curl, ask);
    if (code == CURLE_OK || strncasecmp(ask->url, "https:", strlen("https:")) != 0) {
        code = curl_easy_perform(curl);
    }
    if (code == CURLE_OK) {
        (void)curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &ask->status);
    }
    curl_easy_cleanup(curl);
    curl_slist_free_all(headers);
    return code;
}

/*
 * A program refuses the token of its configuration if it was started with an earlier one. Says so if the program has another
 * name too.
 */
static bool
advise_restart(const struct ask *ask, struct reason *advice)
{
    const struct config_bridge *config = NULL;
    struct ctl asking = *ask->ctl;
    asking.quiet = true;
    asking.admin = NULL;
    if (ask->ctl->quiet || !ask->ctl->token_is_found || !ctl_local_find(&asking, &config) ||
        config == NULL || config->bridge.name == NULL || config->bridge.federation == NULL) {
        return false;
    }
    asking.admin = ask->ctl->admin;
    json_t *status = ctl_get(&asking, "/v1/status", NULL);
    bool is_other = status != NULL && !ctl_local_is_ours(config, status);
    if (is_other) {
        reason_set(advice, "; %s", ctl_local_describe_other(config, status).text);
    }
    json_decref(status);
    return is_other;
}

/* What an operator can do about a status, to follow what the program says itself. */
static struct reason
advise(const struct ask *ask, const json_t *answer)
{
    struct reason advice = { .text = "" };
    if ((ask->status == HTTP_UNAUTHORIZED || ask->status == HTTP_FORBIDDEN) &&
        advise_restart(ask, &advice)) {
        return advice;
    }
    if (ask->status == HTTP_UNAUTHORIZED && ask->token.text[0] == '\0') {
        reason_set(&advice,
            "; give it with --token-file FILE, in the file that MPREG_TOKEN_FILE names, or in "
            "MPREG_TOKEN");
    } else if (ask->status == HTTP_UNAUTHORIZED) {
        reason_set(&advice,
            "; the token of %s is another one; a bridge or node follows its token file within "
            "seconds",
            ask->token.source);
    } else if (ctl_is(answer, "lacks", "client_certificate")) {
        reason_set(&advice, "; see --admin-cert and --admin-key");
    } else if (ctl_is(answer, "lacks", "token_file")) {
        reason_set(&advice, "%s",
            ask->ctl->token_is_found && ask->ctl->token_file != NULL
                ? "; the file has a token now, so the program runs with an earlier one: restart it"
                : "; add it, restart the program, and give the token with --token-file FILE");
    } else if (ctl_at(answer, "pages") != NULL) {
        reason_set(&advice, "; only a bridge has this page");
    }
    return advice;
}

/* NULL: reported. */
static json_t *
read_answer(struct ask *ask)
{
    json_t *json = admin_parse(buf_span(&ask->body));
    if (ask->ctl->http_status != NULL) {
        *ask->ctl->http_status = ask->status;
    }
    if (json == NULL && ask->status == HTTP_UPGRADE_REQUIRED) {
        (void)ctl_fail(ask->ctl, "%s is a port for nodes and clients; see --admin", ask->base);
        return NULL;
    }
    if (span_is(buf_span(&ask->body), HTTP_USE_HTTPS)) {
        (void)ctl_fail(ask->ctl, "%s speaks HTTPS; see --admin and --admin-ca", ask->base);
        return NULL;
    }
    if (json == NULL) {
        (void)ctl_fail(ask->ctl, "%s did not answer with JSON (HTTP %ld); see --admin", ask->base,
            ask->status);
        return NULL;
    }
    ask->is_busy = ask->may_retry && ask->status == HTTP_CONFLICT && ctl_flag(json, "retry");
    if (ask->is_busy) {
        json_decref(json);
        return NULL;
    }
    if (ask->status >= 400) {
        /* The monitoring pages give their reason in "message". */
        const char *key = ctl_at(json, "error") != NULL ? "error" : "message";
        const struct reason advice = advise(ask, json);
        /* Address and status do not help a user who has mistyped an argument. */
        if ((ask->status == HTTP_BAD_REQUEST || ask->status == HTTP_NOT_FOUND) &&
            advice.text[0] == '\0' && ctl_text(json, key)[0] != '\0') {
            (void)ctl_fail(ask->ctl, "%s", ctl_text(json, key));
        } else {
            (void)ctl_fail(ask->ctl, "%s says: %s (HTTP %ld)%s", ask->base, ctl_text(json, key),
                ask->status, advice.text);
        }
        if (ask->ctl->refusal != NULL &&
            (ask->status == HTTP_UNAUTHORIZED || ask->status == HTTP_FORBIDDEN)) {
            reason_set(ask->ctl->refusal, "%s (HTTP %ld)%s", ctl_text(json, key), ask->status,
                advice.text);
        }
        json_decref(json);
        return NULL;
    }
    const json_t *stored = ask->ctl->sibling == NULL ? ctl_at(json, "stored") : NULL;
    is_stored_change = is_stored_change || (stored != NULL && ask->sent != NULL);
    if (is_stored_change && stored != NULL) {
        reason_set(&not_stored, "%s", ctl_text(json, "not_stored"));
    }
    return json;
}

/* Whether the file of the certificate that the program must present has changed so recently that the program may not have reread it. */
static bool
is_pin_new(const struct ctl *ctl)
{
    struct stat status;
    if (!ctl->admin_is_pinned || stat(ctl->admin_ca, &status) != 0) {
        return false;
    }
    time_t age = time(NULL) - status.st_ctime;
    return age >= 0 && age <= REREAD_SECONDS_MAX;
}

static json_t *
perform_and_read(struct ask *ask, const char *path, const char *query)
{
    json_t *answer = NULL;
    if (!make_url(ask, path, query) || !ctl_token_read(ask->ctl, &ask->token)) {
        return NULL;
    }
    ask->body = ctl_buf(CTL_HTTP_BODY_MAX);
    const struct ctl_token usual = ask->token;
    if (ask->ctl->former_token != NULL) {
        (void)snprintf(ask->token.text, sizeof(ask->token.text), "%s", ask->ctl->former_token);
    }
    CURLcode code = perform(ask);
    /* A failed handshake has sent no request, so it may be repeated. */
    while (code == CURLE_PEER_FAILED_VERIFICATION && is_pin_new(ask->ctl)) {
        ctl_sleep(250 * MS_NS);
        code = perform(ask);
    }
    if (code == CURLE_OK && ask->status == HTTP_UNAUTHORIZED &&
        strcmp(ask->token.text, usual.text) != 0) {
        ask->token = usual;
        buf_reset(&ask->body);
        code = perform(ask);
    }
    if (code == CURLE_OK && ask->wants_text && ask->status == HTTP_OK) {
        answer = admin_text(buf_span(&ask->body));
    } else if (code == CURLE_OK) {
        answer = read_answer(ask);
        ctl_keys_watch(answer, path);
    } else {
        report(ask, code);
    }
    buf_destroy(&ask->body);
    return answer;
}

json_t *
ctl_get(const struct ctl *ctl, const char *path, const char *query)
{
    struct ctl_local local;
    struct ask ask = { .ctl = &local.ctl };
    return ctl_local_find_admin(&local, ctl) ? perform_and_read(&ask, path, query) : NULL;
}

json_t *
ctl_get_text(const struct ctl *ctl, const char *path)
{
    struct ctl_local local;
    struct ask ask = { .ctl = &local.ctl, .wants_text = true };
    return ctl_local_find_admin(&local, ctl) ? perform_and_read(&ask, path, NULL) : NULL;
}

static json_t *
post_in_turn(struct ask *ask, const char *path)
{
    turn = turn == 0 ? runtime_entropy() : turn;
    for (uint32_t tries = 1;; tries++) {
        ask->may_retry = tries < TURN_TRIES_MAX;
        ask->is_busy = false;
        json_t *answer = perform_and_read(ask, path, NULL);
        if (!ask->is_busy) {
            return answer;
        }
        if (tries == TURN_TRIES_SILENT) {
            (void)fprintf(stderr, "%s: waiting for another change to end\n", ask->ctl->program);
        }
        ctl_sleep(TURN_PAUSE_NS);
    }
}

json_t *
ctl_post(const struct ctl *ctl, const char *path, json_t *body)
{
    struct ctl_local local;
    struct ask ask = { .ctl = &local.ctl };
    json_t *answer = NULL;
    ask.sent = body == NULL ? NULL : json_dumps(body, JSON_COMPACT);
    json_decref(body);
    if (ask.sent == NULL) {
        (void)ctl_fail(ctl, "no memory for the request");
    } else if (strlen(ask.sent) > ADMIN_BODY_SIZE_MAX) {
        (void)ctl_fail(ctl,
            "the request has %zu bytes, at most 16 MiB are accepted; save the files where the "
            "configuration of the bridge names them, and use mpregctl policy reload",
            strlen(ask.sent));
    } else if (ctl_local_find_admin(&local, ctl)) {
        answer = post_in_turn(&ask, path);
    }
    free(ask.sent);
    return answer;
}

bool
ctl_send(const struct ctl *ctl, const char *path, json_t *body)
{
    json_t *answer = ctl_post(ctl, path, body);
    json_decref(answer);
    return answer != NULL;
}

int
ctl_end_change(const struct ctl *ctl, int code)
{
    struct ctl quiet = *ctl;
    quiet.quiet = true;
    if (code != APP_FAILED && not_stored.text[0] != '\0') {
        (void)fprintf(stderr,
            "%s: the change is in effect, but it is not stored and a restart may undo it "
            "(edited files stay): %s\n",
            ctl->program, not_stored.text);
        code = APP_DIFFERENT;
    }
    if (has_turn) {
        json_decref(ctl_post(&quiet, "/v1/turn/end", json_object()));
    }
    has_turn = false;
    not_stored.text[0] = '\0';
    return code;
}

void
ctl_add_argument(struct buf *query, const char *name, const char *value)
{
    static const char digits[] = "0123456789ABCDEF";
    buf_add_text(query, query->size == 0 ? "" : "&");
    buf_add_text(query, name);
    buf_add_u8(query, '=');
    for (const char *at = value; *at != '\0'; at++) {
        uint8_t byte = (uint8_t)*at;
        if (isalnum(byte) || strchr("-._~", byte) != NULL) {
            buf_add_u8(query, byte);
            continue;
        }
        buf_add_u8(query, '%');
        buf_add_u8(query, (uint8_t)digits[byte >> 4]);
        buf_add_u8(query, (uint8_t)digits[byte & 15]);
    }
}

void
ctl_print_answer(const struct ctl *ctl, json_t *answer, const char *list)
{
    if (!ctl->lines) {
        ctl_print_json(answer);
        return;
    }
    CTL_EACH (item, ctl_at(answer, list)) {
        ctl_print_json(json_deep_copy(item));
    }
    json_decref(answer);
}
