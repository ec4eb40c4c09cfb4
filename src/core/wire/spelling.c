/* SPDX-License-Identifier: Apache-2.0 */
/* spelling.c - see spelling.h. */
#include "core/wire/spelling.h"

bool
spelling_is_bare(struct span name)
{
    return name.size > 0 && span_find(name, '.') >= name.size;
}

struct span
spelling_bare(struct span namespace, struct span name)
{
    if (namespace.size == 0 || name.size <= namespace.size || name.data[namespace.size] != '.' ||
        !span_starts_with(name, namespace)) {
        return name;
    }
    const struct span rest = span_after(name, namespace.size + 1);
    return spelling_is_bare(rest) ? rest : name;
}

struct span
spelling_qualified(struct span namespace, struct span name, struct spelling_room *room)
{
    const size_t size = namespace.size + 1 + name.size;
    if (namespace.size == 0 || size > sizeof(room->text) || !spelling_is_bare(name)) {
        return name;
    }
    struct packer packer = pack_into(room->text, size);
    const struct span parts[] = { namespace, SPAN("."), name };
    return pack_parts(&packer, parts, COUNT_OF(parts));
}

struct span
spelling_other(struct span namespace, struct span name, struct spelling_room *room)
{
    struct span other = spelling_bare(namespace, name);
    if (other.size == name.size) {
        other = spelling_qualified(namespace, name, room);
    }
    return other.size == name.size ? SPAN_NONE : other;
}

struct function_identity
spelling_rename(const struct function_identity *identity, struct span name)
{
    struct function_identity renamed = *identity;
    if (name.size != identity->name.size) {
        renamed.name = name;
        renamed.function_id =
            span_equal(identity->function_id, identity->name) ? name : identity->function_id;
        renamed.kept = NULL;
    }
    return renamed;
}
