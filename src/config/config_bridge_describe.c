/* SPDX-License-Identifier: Apache-2.0 */
/* config_bridge_describe.c - what the engine, the transport and TLS get of bridge.yaml. */
#include <string.h>

#include "base/minmax.h"
#include "config/config_bridge.h"
#include "core/limits.h"
#include "host/link/link_zstd.h"

static bool
describe_addresses(const struct config_bridge *config, const struct config_link *link,
    struct link_session_config *session)
{
    struct span *addresses =
        yaml_doc_take(config->doc, (link->connect_count + 1) * sizeof(*addresses));
    if (addresses == NULL) {
        return false;
    }
    for (size_t i = 0; i < link->connect_count; i++) {
        addresses[i] =
            yaml_doc_copy(config->doc, span_from_text(value_write_address(&link->connect[i]).text));
        if (addresses[i].data == NULL) {
            return false;
        }
    }
    session->addresses = addresses;
    session->address_count = (uint32_t)link->connect_count;
    return true;
}

static bool
describe_link(const struct config_bridge *config, size_t index, uint64_t boot,
    struct bridge_link_config *link)
{
    const struct config_link *from = &config->links[index];
    struct policy *policies[RIB_LINKS_MAX] = { NULL };
    policy_set_policies(&config->policy_set, policies);
    uint64_t resume_size = 0;
    if (strcmp(config->resume_buffer, "auto") != 0) {
        CHECK(value_read_size(config->resume_buffer, &resume_size) == VALUE_OK);
    }
    *link = (struct bridge_link_config){
        .policy = policies[from->index],
        .max_bridges = from->bridge_max,
        .is_disabled = !from->enabled,
        .probes = config_probes_describe(from->probes, from->probe_count, config->doc),
        .probe_count = (uint32_t)from->probe_count,
        .session = { .name = span_from_text(from->name),
            .federation = span_from_text(from->federation),
            .bridge = from->bridge == NULL ? SPAN_NONE : span_from_text(from->bridge),
            .own_federation = span_from_text(config->bridge.federation),
            .own_bridge = span_from_text(config->bridge.name),
            .keepalive_ns = config->keepalive_ns,
            .frame_size_max = (uint32_t)from->frame_size_max,
            .mss = from->mss,
            .dial_timeout_ns = config->dial_timeout_ns,
            .greeting_timeout_ns = max_u64(config->dial_timeout_ns, CONFIG_BRIDGE_GREETING_NS),
            .retry = { .base_ns = config->retry.base_ns,
                .cap_ns = config->retry.cap_ns,
                .stable_ns = config->retry.stable_ns },
            .resume_window_ns = config->resume_window_ns,
            .resume_buffer_size = (size_t)resume_size,
            .compressor = from->compression == CONFIG_COMPRESSION_AUTO ? &link_zstd : NULL,
            .boot = boot },
    };
    if (from->bandwidth != NULL) {
        CHECK(value_read_bandwidth(from->bandwidth, &link->session.bandwidth) == VALUE_OK);
    }
    return link->probes != NULL && describe_addresses(config, from, &link->session);
}

/* NULL: no memory. */
static const struct link_network *
describe_networks(const struct config_bridge *config, const char *const *texts, size_t count)
{
    struct link_network *networks = yaml_doc_take(config->doc, (count + 1) * sizeof(*networks));
    for (size_t i = 0; networks != NULL && i < count; i++) {
        CHECK(link_network_read(texts[i], &networks[i]));
    }
    return networks;
}

bool
config_bridge_link_port(const struct config_bridge *config, struct runtime_link_port *port)
{
    struct link_options *links =
        yaml_doc_take(config->doc, (config->link_count + 1) * sizeof(*links));
    const struct link_network *proxies =
        describe_networks(config, config->proxies, config->proxy_count);
    const struct link_network *front_ends =
        describe_networks(config, config->front_ends, config->front_end_count);
    bool done = links != NULL && proxies != NULL && front_ends != NULL;
    for (size_t i = 0; done && i < config->link_count; i++) {
        done = config_link_options(&config->links[i], &links[i]);
    }
    *port = (struct runtime_link_port){
        .address = config->link_listen.port == 0 ? NULL : config->link_listen.host,
        .port = config->link_listen.port,
        .transport = { .handshake_rate = config->link_handshakes.rate,
            .handshake_burst = config->link_handshakes.burst,
            .handshake_timeout_ns =
                max_u64(config->dial_timeout_ns, LINK_HANDSHAKE_TIMEOUT_NS_DEFAULT),
            .patient_frames = LINK_FRAMES_PATIENT,
            .proxies = proxies,
            .proxy_count = config->proxy_count,
            .front_ends = front_ends,
            .front_end_count = config->front_end_count,
            .links = links,
            .link_count = config->link_count },
    };
    return done;
}

/* false: no memory. */
static bool
describe_capabilities(const struct config_bridge *config, struct text_list *list)
{
    size_t size = sizeof(CONFIG_CAPABILITY_FEDERATION) + strlen(config->bridge.federation);
    char *federation = yaml_doc_take(config->doc, size);
    const char *const texts[] = { "rpc", BRIDGE_CAPABILITY, CONFIG_CAPABILITY_SIBLINGS,
        federation };
    if (federation == NULL) {
        return false;
    }
    (void)snprintf(federation, size, CONFIG_CAPABILITY_FEDERATION "%s", config->bridge.federation);
    return yaml_doc_texts(config->doc, texts, COUNT_OF(texts), list);
}

bool
config_bridge_engine(
    const struct config_bridge *config, uint64_t boot, struct bridge_config *engine)
{
    struct bridge_link_config *links =
        yaml_doc_take(config->doc, (config->policy_bridge.link_count + 1) * sizeof(*links));
    *engine = (struct bridge_config){
        .name = span_from_text(config->bridge.name),
        .federation = span_from_text(config->bridge.federation),
        .links = links,
        .link_count = (uint32_t)config->policy_bridge.link_count,
        .link_room = RIB_LINKS_MAX,
        .live = config->live,
    };
    engine->live.is_leave_time_default = yaml_find(config->yaml, "leave_time") == NULL;
    engine->live.link_damping = config_damping_describe(&config->damping.links);
    engine->live.function_damping = config_damping_describe(&config->damping.functions);
    engine->live.breaker = (struct breakers_config){ .failures = (uint32_t)config->breaker.failures,
        .open_ns = config->breaker.open_ns };
    if (links == NULL || !config_cluster_member(&config->cluster, config->doc, &engine->member) ||
        !describe_capabilities(config, &engine->member.capabilities)) {
        return false;
    }
    engine->call_timeout_ns = engine->member.call_timeout_ns;
    /* Federations meet on the link, never in the cluster (core/member/peers/isolation.h). */
    engine->member.isolation = (struct isolation_rules){ .mode = ISOLATION_STRICT,
        .cluster_id = engine->member.cluster_id };
    for (size_t i = 0; i < config->link_count; i++) {
        if (!describe_link(config, i, boot, &links[config->links[i].index])) {
            return false;
        }
    }
    return true;
}

bool
config_bridge_tls_settings(const struct config_bridge *config, struct tls_settings *settings)
{
    CHECK(config->tls.yaml != NULL);
    struct tls_link_settings *links =
        yaml_doc_take(config->doc, (config->link_count + 1) * sizeof(*links));
    for (size_t i = 0; links != NULL && i < config->link_count; i++) {
        links[i] = config_link_tls(&config->links[i]);
    }
    *settings = (struct tls_settings){
        .cert_file = config->tls.cert_file,
        .key_file = config->tls.key_file,
        .ca_file = config->tls.ca_file,
        .crl_file = config->tls.crl_file,
        .identity = config->tls.identity,
        .federation = config->bridge.federation,
        .bridge = config->bridge.name,
        .links = links,
        .link_count = config->link_count,
    };
    return links != NULL;
}

struct tls_context *
config_bridge_read_tls(
    const struct config_bridge *config, const struct config_bridge_name *own, struct reason *reason)
{
    struct tls_settings settings;
    if (!config_bridge_tls_settings(config, &settings)) {
        reason_set(reason, "no memory for certificates");
        return NULL;
    }
    settings.federation = own->federation;
    settings.bridge = own->name;
    return tls_context_create(&settings, log_sink_now().wall, reason);
}
