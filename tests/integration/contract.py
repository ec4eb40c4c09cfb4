# SPDX-License-Identifier: Apache-2.0
"""contract.py - validate the recorded exchanges of a test class against docs/reference/openapi.yaml."""
import contextlib
import functools
import json
from urllib.parse import unquote, urlsplit

import exchanges
import missing_keys
import openapi
from validator import find_errors


@functools.cache
def enumerated():
    return {word for schema in openapi.walk(openapi.document()) for word in schema.get("enum", [])}


def reduce(value):
    """(signature, the value with one list item of each signature). Values with equal signatures are equally valid."""
    if isinstance(value, dict):
        fields = {name: reduce(field) for name, field in value.items()}
        return tuple((name, field[0]) for name, field in fields.items()), {name: field[1] for name, field in fields.items()}
    if isinstance(value, list):
        items = dict(map(reduce, value))
        return frozenset(items), list(items.values())
    if isinstance(value, float) and value.is_integer():
        return int, value
    return value if isinstance(value, str) and value in enumerated() else type(value), value


def find_schema(exchange, path):
    """(route, closed schema of the answer). The schema is None if the description has no such answer."""
    error = {"$ref": "#/components/schemas/Error"}
    is_forwarded = exchange.status == 200 and openapi.FORWARDED.match(path)
    route = openapi.find_route(exchange.method, path[is_forwarded.end():] if is_forwarded else path)
    if route is None:
        return path, openapi.closed(error) if is_forwarded or exchange.status >= 400 else None
    answers = openapi.answers(exchange.method, route)
    if is_forwarded:
        return f"{route} of a sibling", {"anyOf": [one[exchange.media_type] for one in answers.values() if exchange.media_type in one]}
    # The default covers the refusals that routes have in common. A route must list any other status.
    contents = answers.get(str(exchange.status), answers["default"] if exchange.status in (400, 401, 403, 404, 405, 421, 500) else {})
    return route, contents.get(exchange.media_type, contents.get("*/*"))


def check_request(exchange, route):
    """The errors of a body that the program has accepted. Its schema stays open, since the programs ignore unknown fields."""
    described = openapi.operations().get((exchange.method, route), {}).get("requestBody")
    if not described or exchange.status >= 300 or not exchange.request_body:
        return []
    schema = {**described["content"]["application/json"]["schema"], "components": openapi.document()["components"]}
    return find_errors(schema, json.loads(exchange.request_body))


def find_violations(recorded):
    """A text for each violation. Answers of one route with the same signature are validated once."""
    found, seen = set(), set()
    for exchange in recorded:
        route, schema = find_schema(exchange, unquote(urlsplit(exchange.target).path))
        name = f"{exchange.method} {route} {exchange.status}"
        if exchange.media_type == "application/json" and b"(null)" in exchange.body:
            found.add(f"{name}: a text has a null pointer, which the C library prints as (null)")
        if schema is None:
            found.add(f"{name} {exchange.media_type}: this answer has no entry")
        elif exchange.media_type == "application/json":
            try:
                signature, value = reduce(json.loads(exchange.body))
                found.update(f"{name}, request {error}" for error in check_request(exchange, route))
            except ValueError as error:
                found.add(f"{name}: this is not JSON: {error}")
                continue
            if (name, signature) not in seen:
                seen.add((name, signature))
                found.update(f"{name} {error}" for error in find_errors(schema, value))
    return sorted(found)


@contextlib.contextmanager
def watching():
    """Yields a list. After the block, it has a message for each answer, and each lookup of mpregctl, that breaks the description."""
    with missing_keys.watching() as wrong, exchanges.recording() as recorded:
        yield wrong
    wrong += [f"{violation} (see docs/reference/{openapi.FILE.name})" for violation in find_violations(recorded)]
