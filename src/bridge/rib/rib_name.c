/* SPDX-License-Identifier: Apache-2.0 */
/* rib_name.c - the names that both halves of the RIB share, and what finds and compares its entries. */
#include "bridge/rib/rib_state.h"
#include "core/wire/dialect.h"
#include "core/wire/function_share.h"

bool
rib_kept_is_one(const struct kept *kept, const struct advertisement *other)
{
    struct function_identity identity = identity_view(kept->identity);
    return function_identity_equal(&identity, &other->identity) &&
           text_list_same(&kept_attributes(kept)->resources, &other->resources);
}

void
rib_name_free(struct rib *rib, struct rib_name *name)
{
    identity_release(name->identity);
    mem_give(rib->config.mem, name, sizeof(*name));
}

struct rib_name *
rib_name_find(const struct rib *rib, struct span name)
{
    return map_find(&rib->names, rib_hash_name(rib, name), &name);
}

void
rib_set_namespace(struct rib *rib, struct span namespace)
{
    rib->changes++;
    rib->namespace = namespace;
}

struct span
rib_namespace(const struct rib *rib)
{
    return rib->namespace;
}

struct span
rib_offer_name(const struct rib *rib, struct span namespace, struct span name)
{
    if (!spelling_is_qualified(namespace, name)) {
        return name;
    }
    const struct rib_name *literal = rib_name_find(rib, name);
    return literal != NULL && !list_empty(&literal->offers) ? name : spelling_bare(namespace, name);
}

struct rib_name *
rib_name_ensure(struct rib *rib, const struct function_identity *identity)
{
    struct rib_name *name = rib_name_find(rib, identity->name);
    if (name != NULL) {
        return name;
    }
    name = mem_take(rib->config.mem, sizeof(*name));
    if (name == NULL) {
        return NULL;
    }
    name->identity = identity_hold(rib->config.mem, identity);
    list_init(&name->offers);
    if (name->identity == NULL ||
        !map_insert(&rib->names, rib_hash_name(rib, identity->name), name)) {
        rib_name_free(rib, name);
        return NULL;
    }
    return name;
}

void
rib_name_drop_if_unused(struct rib *rib, struct rib_name *name)
{
    if (name != NULL && name->providers == 0 && name->pins == 0 && list_empty(&name->offers)) {
        struct span text = identity_name(name->identity);
        map_remove(&rib->names, rib_hash_name(rib, text), &text);
        rib_name_free(rib, name);
    }
}

uint64_t
rib_hash_name(const struct rib *rib, struct span name)
{
    return hash_bytes(&rib->config.hash_key, name);
}

uint64_t
rib_hash_identity(const struct rib *rib, const struct function_identity *identity,
    const struct text_list *resources)
{
    const struct hash_key *secret = &rib->config.hash_key;
    uint64_t set = text_list_hash_set(secret, resources);
    uint64_t hash = hash_fold(secret, set, identity->name);
    hash = hash_fold(secret, hash, identity->function_id);
    return hash_fold(secret, hash, span_from(&identity->version, sizeof(identity->version)));
}

uint64_t
rib_hash_number(const struct rib *rib, uint64_t number)
{
    return hash_bytes(&rib->config.hash_key, span_from(&number, sizeof(number)));
}

/*
 * Lists as sets: their order says nothing. The path's does. A spec is what its digest says, whoever tells it; but it may
 * become known later than that.
 */
bool
rib_advertisement_equal(const struct advertisement *a, const struct advertisement *b)
{
    return text_list_equal(&a->path, &b->path) &&
           function_identity_equal(&a->identity, &b->identity) &&
           text_list_same(&a->tags, &b->tags) && text_list_same(&a->resources, &b->resources) &&
           span_equal(a->namespace, b->namespace) && span_equal(a->scope, b->scope) &&
           span_equal(a->origin, b->origin) && a->hops_left == b->hops_left && a->cost == b->cost &&
           a->preference == b->preference && a->doubted == b->doubted &&
           a->unreachable == b->unreachable && a->lacks_worker == b->lacks_worker &&
           a->uncompressed == b->uncompressed && a->ttl_ns == b->ttl_ns &&
           a->timeout_ms == b->timeout_ms && span_equal(a->spec_digest, b->spec_digest) &&
           (a->spec.size > 0) == (b->spec.size > 0) && cache_terms_equal(&a->cache, &b->cache) &&
           a->has_classes == b->has_classes && span_equal(a->shared_id, b->shared_id) &&
           span_equal(a->steering, b->steering) && span_equal(a->other_classes, b->other_classes);
}

bool
rib_kept_equal(const struct kept *kept, const struct advertisement *other)
{
    const struct advertisement view = kept_view(kept);
    return rib_advertisement_equal(&view, other);
}

static uint64_t
sum_class_ids(const struct advertisement *route)
{
    struct provider_classes classes;
    uint64_t sum = 0;
    provider_classes_begin(&classes, route);
    do {
        sum += provider_class_id(&classes.one);
    } while (provider_classes_next(&classes));
    return sum;
}

/* Each bridge of a partner lists the classes in the order in which it has met
 * their providers, and takes terms such as the cost and the lifetime from the first. */
bool
rib_equals_for_rules(const struct kept *route, const struct advertisement *in)
{
    const struct advertisement other = kept_view(route);
    return function_identity_equal(&other.identity, &in->identity) &&
           text_list_same(&other.resources, &in->resources) &&
           span_equal(other.origin, in->origin) && text_list_equal(&other.path, &in->path) &&
           other.hops_left == in->hops_left && sum_class_ids(&other) == sum_class_ids(in);
}

/* What another bridge, or we, brought here is not ours to export; what every node has is nobody's. */
bool
rib_is_own(const struct function_endpoint *endpoint)
{
    return !text_list_has_prefix(&endpoint->tags, SPAN(ADVERTISEMENT_TAG_ORIGIN)) &&
           !dialect_is_built_in(endpoint->key.identity.name);
}

struct advertisement
rib_facts_of_provider(const struct rib *rib, const struct function_endpoint *endpoint)
{
    const struct function_identity *identity = &endpoint->key.identity;
    const struct span name = spelling_bare(rib->namespace, identity->name);
    return (struct advertisement){
        .identity = spelling_rename(identity, name),
        .namespace = name.size == identity->name.size ? SPAN_NONE : rib->namespace,
        .tags = endpoint->tags,
        .resources = endpoint->key.resources,
        .scope = endpoint->scope,
        .origin = rib->config.federation,
        .path = { .items = &rib->config.federation, .count = 1 },
        .hops_left = ADVERTISEMENT_HOPS_DEFAULT,
        .preference = ADVERTISEMENT_PREFERENCE_DEFAULT,
        .has_classes = true,
        .ttl_ns = endpoint->ttl_ns,
        .spec_digest =
            function_share_is_digest(endpoint->spec_digest) ? endpoint->spec_digest : SPAN_NONE,
        .spec = endpoint->rpc_spec,
    };
}

uint64_t
rib_hash_service(const struct rib *rib, const struct advertisement *facts)
{
    uint64_t hash = rib_hash_identity(rib, &facts->identity, &facts->resources);
    uint64_t tags = text_list_hash_set(&rib->config.hash_key, &facts->tags);
    hash = hash_fold(&rib->config.hash_key, hash + tags, facts->scope);
    return hash_fold(&rib->config.hash_key, hash, facts->origin);
}

struct rib_service *
rib_service_of(const struct rib *rib, const struct function_endpoint *endpoint)
{
    const struct advertisement facts = rib_facts_of_provider(rib, endpoint);
    return rib_is_own(endpoint) ? map_find(&rib->services, rib_hash_service(rib, &facts), &facts)
                                : NULL;
}
