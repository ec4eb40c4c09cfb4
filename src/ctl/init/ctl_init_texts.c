/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_init_texts.c - the files of a first bridge as templates: <own> stands for the name of the own federation, and so on. */
#include <ctype.h>
#include <string.h>

#include "config/yaml/yaml_edit.h"
#include "ctl/common/ctl_local.h"
#include "ctl/init/ctl_init.h"

static const char config_text[] =
    "# Bridge <bridge.> of the federation <own.>.\n"
    "#\n"
    "#     mpregctl doctor bridge.yaml     what is missing or wrong, and what to do\n"
    "\n"
    "bridge: {name: <bridge>, federation: <own>}\n"
    "\n"
    "# The local cluster. Its nodes connect to `listen`; `seeds` are some of them.\n"
    "cluster:\n"
    "  cluster_id: <cluster>\n"
    "  listen: 'ws://<address.>:<cluster-port.>'\n"
    "  seeds: [<seeds>]\n"
    "<secrets>"
    "\n"
    "# Who this bridge is.\n"
    "tls: {cert_file: <bridge.>.pem, key_file: <bridge.>.key}\n"
    "\n"
    "<link>"
    "\n"
    "# Partners of `mpregctl peer`, a file for each.\n"
    "peers_dir: peers\n"
    "\n"
    "# What survives a restart: disabled links, applied policies, audit records, history.\n"
    "state_dir: <state>\n"
    "\n"
    "# MPREG servers keep a route for 30 s, so a bridge that leaves them serves for longer.\n"
    "leave_time: 35s\n"
    "\n"
    "# For mpregctl on this host; changes need the token.\n"
    "admin: {listen: '<admin.>:<admin-port.>', token_file: token}\n";

static const char dial_text[] =
    "# This bridge connects to that of <far.>.\n"
    "links:\n"
    "  - {name: <far>, federation: <far>, connect: [<connect>], ca_file: <far.>-to-<own.>.pem}\n"
    "policies: [<own.>-<far.>.yaml]\n";

static const char accept_text[] =
    "# The bridge of <far.> connects to this port, and must be able to reach it.\n"
    "link_listen: '<listen.>:<link-port.>'\n"
    "links:\n"
    "  - {name: <far>, federation: <far>, accept: true, ca_file: <far.>-to-<own.>.pem}\n"
    "policies: [<own.>-<far.>.yaml]\n";

static const char listen_text[] = "# Partners connect to this port.\n"
                                  "link_listen: '<listen.>:<link-port.>'\n";

static const char policy_text[] =
    "# What may pass between the federations <own.> and <far.>. So far nothing does: remove the # "
    "before the rules that\n"
    "# accept something. The partner's bridge has a policy of its own, which must accept it too. "
    "Then:\n"
    "#\n"
    "#     mpregctl policy check <own.>-<far.>.yaml     errors and likely mistakes\n"
    "#     mpregctl policy test <own.>-<far.>.yaml      the tests below\n"
    "#     mpregctl reload                  the running bridge reads its files again\n"
    "\n"
    "policy: <own.>-<far.>\n"
    "federation: <own>\n"
    "links: <far>\n"
    "\n"
    "# From the own cluster to <far.>. The first rule that matches a function decides.\n"
    "export:\n"
    "  rules:\n"
    "    # By name: orders.list is called <own.>.orders.list over there. Write your own names.\n"
    "    #- id: by-name\n"
    "    #  match: {function: \"orders.{name**}\", tags: {none: internal}}\n"
    "    #  set: {function: \"<own.>.orders.{name}\"}\n"
    "    #  action: accept\n"
    "    # Functions whose owners gave them the tag `public`. math.add is called <own.>.math.add "
    "over there.\n"
    "    #- id: public\n"
    "    #  match: {function: \"{name**}\", tags: {any: public, none: internal}}\n"
    "    #  set: {function: \"<own.>.{name}\"}\n"
    "    #  action: accept\n"
    "    - id: rest\n"
    "      match: {function: \"**\"}\n"
    "      action: reject\n"
    "      reason: \"not for export: see the rules of <own.>-<far.>.yaml\"\n"
    "\n"
    "# From <far.> to the own cluster.\n"
    "import:\n"
    "  rules:\n"
    "    # Only names that cannot be mistaken for local ones.\n"
    "    #- id: names-of-far\n"
    "    #  match: {function: \"<far.>.**\"}\n"
    "    #  action: accept\n"
    "    - id: rest\n"
    "      match: {function: \"**\"}\n"
    "      action: reject\n"
    "      reason: \"not for import: see the rules of <own.>-<far.>.yaml\"\n"
    "\n"
    "# These hold with and without the rules above.\n"
    "tests:\n"
    "  - name: a function without the tag stays\n"
    "    export: {function: hr.salary}\n"
    "    expect: {action: reject, rule: rest}\n"
    "  - name: <far.> cannot bring a name of ours\n"
    "    import: {function: <own.>.math.add, origin: <far>}\n"
    "    expect: {action: reject, rule: rest}\n"
    "assert:\n"
    "  - {name: nothing internal leaves, never: {export: {tags: internal}}}\n";

static const char handover_text[] =
    "From the operator of the federation <own.>, to the operator of <far.>.\n"
    "\n"
    "This is the authority that issues the certificates of our bridges. Your bridge trusts ours "
    "when you put this file\n"
    "beside your bridge.yaml, in the place of the one with the same name that this command has "
    "made there:\n"
    "\n"
    "    mpregctl init --federation <far.> --far <own.><how>\n"
    "\n"
    "If you have a bridge already, do not run that. Add a link to <own.> to it, with this file as "
    "its ca_file.\n"
    "\n"
    "It has no secret. But whoever exchanges it on its way can pretend to be us: compare what we "
    "both see by\n"
    "\n"
    "    openssl x509 -noout -fingerprint -sha256 -in <own.>-to-<far.>.pem\n"
    "\n";

static const char awaited_text[] = CTL_INIT_PLACEHOLDER
    ". The operator of <far.> gives you the file that belongs here, <far.>-to-<own.>.pem.\n"
    "Until then this is an authority of your own, and no bridge of <far.> is trusted.\n"
    "\n";

/* ---- Names in templates ---- */

const char *
ctl_init_check_name(const char *name)
{
    const char *fault =
        strlen(name) > CTL_INIT_NAME_MAX ? "is longer than 48 bytes" : config_check_name(name);
    return fault == NULL && !isalnum((unsigned char)name[0])
               ? "does not begin with a letter or digit"
               : fault;
}

/* As a URL has it. */
static struct ctl_path
bracketed(const char *host, const char *before, const char *after)
{
    return ctl_path(strchr(host, ':') == NULL ? "%s%s%s" : "%s[%s]%s", before, host, after);
}

static bool
is_loopback(const char *address)
{
    return strncmp(address, "127.", 4) == 0 || strcmp(address, "::1") == 0;
}

/* What a name between < and > stands for; a dot at its end: as it is, for comments and inside of other texts. */
static bool
add_named(const struct ctl_init *init, struct span name, struct buf *out)
{
    const char *host = init->address == NULL ? "127.0.0.1" : init->address;
    const struct ctl_path address = bracketed(host, "", "");
    const struct ctl_path listen =
        bracketed(init->address == NULL ? "0.0.0.0" : init->address, "", "");
    const struct ctl_path state = bracketed(init->bridge, CTL_LOCAL_STATE_FOLDER "/", "");
    const struct value_text cluster_port = value_write(VALUE_NUMBER, init->ports.cluster);
    const struct value_text link_port = value_write(VALUE_NUMBER, init->ports.link);
    const struct value_text admin_port = value_write(VALUE_NUMBER, init->ports.admin);
    const struct {
        const char *name;
        const char *value;
    } known[] = {
        { "own", init->own },
        { "far", init->far },
        { "bridge", init->bridge },
        { "cluster", init->cluster },
        { "cluster-port", cluster_port.text },
        { "link-port", link_port.text },
        { "admin-port", admin_port.text },
        { "state", init->is_packaged ? state.text : "state" },
        { "address", address.text },
        { "listen", listen.text },
        { "admin", is_loopback(host) ? address.text : "127.0.0.1" },
    };
    bool as_it_is = name.size > 0 && name.data[name.size - 1] == '.';
    struct span wanted = as_it_is ? span_part(name, 0, name.size - 1) : name;
    for (size_t i = 0; i < COUNT_OF(known); i++) {
        if (span_is(wanted, known[i].name)) {
            if (as_it_is) {
                buf_add_text(out, known[i].value);
            } else {
                yaml_write_scalar(known[i].value, out);
            }
            return true;
        }
    }
    return false;
}

static void
add_list(const struct ctl_init_list *list, struct buf *out)
{
    for (size_t i = 0; i < list->count; i++) {
        buf_add_text(out, i == 0 ? "" : ", ");
        yaml_write_scalar(list->items[i], out);
    }
}

static void
add_seeds(const struct ctl_init *init, struct buf *out)
{
    if (init->seeds.count == 0) {
        const char *host = init->address == NULL ? "127.0.0.1" : init->address;
        yaml_write_scalar(bracketed(host, "ws://", ":9101").text, out);
    }
    add_list(&init->seeds, out);
}

static void
add_secret(const char *key, const char *file, struct buf *out)
{
    if (file != NULL) {
        buf_add_text(out, ctl_path("  %s: ", key).text);
        yaml_write_scalar(file, out);
        buf_add_text(out, "\n");
    }
}

static void
add_filled(const struct ctl_init *init, const char *text, struct buf *out)
{
    while (text[0] != '\0') {
        size_t size = strcspn(text, "<");
        buf_add(out, span_from(text, size));
        text += size;
        if (text[0] == '<') {
            size_t name_size = strcspn(&text[1], ">");
            struct span name = span_from(&text[1], name_size);
            if (span_is(name, "link")) {
                add_filled(init,
                    init->far == NULL          ? listen_text
                    : init->connect.count == 0 ? accept_text
                                               : dial_text,
                    out);
            } else if (span_is(name, "how")) {
                add_filled(
                    init, init->connect.count == 0 ? " --connect OUR-HOST:<link-port.>" : "", out);
            } else if (span_is(name, "seeds")) {
                add_seeds(init, out);
            } else if (span_is(name, "secrets")) {
                add_secret("token_file", init->cluster_token_file, out);
                add_secret("gossip_secret_file", init->gossip_secret_file, out);
            } else if (span_is(name, "connect")) {
                add_list(&init->connect, out);
            } else {
                CHECK(add_named(init, name, out));
            }
            text += 1 + name_size + 1;
        }
    }
}

void
ctl_init_write(const struct ctl_init *init, enum ctl_init_text text, struct buf *out)
{
    static const char *const templates[] = { [CTL_INIT_CONFIG] = config_text,
        [CTL_INIT_POLICY] = policy_text,
        [CTL_INIT_HANDOVER] = handover_text,
        [CTL_INIT_AWAITED] = awaited_text };
    add_filled(init, templates[text], out);
}
