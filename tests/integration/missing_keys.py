# SPDX-License-Identifier: Apache-2.0
"""missing_keys.py - find the lookups of mpregctl whose key the route does not have (src/ctl/common/ctl_keys.h)."""
import contextlib
import os
import re
import tempfile
from pathlib import Path
from unittest import mock

import openapi

CLIENT_KEYS = Path(__file__).with_name("client_keys.txt")


def has_field(schema, place):
    """Whether a closed schema names the field at a place such as .links[].name."""
    if any(has_field(choice, place) for choice in schema.get("anyOf", [])):
        return True
    if place.startswith("[]"):
        return "items" in schema and has_field(schema["items"], place[2:])
    name, rest = re.fullmatch(r"\.?([^.\[]*)(.*)", place).groups()
    if name in schema.get("properties", {}):
        return not rest or has_field(schema["properties"][name], rest)
    # The key of a map, such as a federation, may contain dots.
    values = schema.get("additionalProperties")
    return bool(values) and any(has_field(values, rest[dot.start():]) for dot in re.finditer(r"[.\[]", rest))


def is_described(line):
    path, _, place = line.partition(" ")
    routes = {method: openapi.find_route(method, openapi.FORWARDED.sub("", path)) for method in ("GET", "POST")}
    return any(has_field(schema, place) for method, route in routes.items() if route
               for contents in openapi.answers(method, route).values() for schema in contents.values())


def client_keys():
    """A pattern for each line of the file."""
    for line in CLIENT_KEYS.read_text(encoding="utf-8").splitlines():
        if line and not line.startswith("#"):
            route, place, *keys = map(re.escape, line.split())
            pattern = rf"{route} {place.removesuffix(re.escape('.'))}\.({'|'.join(keys)})"
            yield re.compile(pattern.replace(r"\*", r"\S*"))


@contextlib.contextmanager
def watching():
    """Yields a list. After the block, it has a message for each wrong key of the runs of mpregctl in that block."""
    wrong = []
    with tempfile.NamedTemporaryFile("r", encoding="utf-8", errors="replace") as log, mock.patch.dict(os.environ, MPREG_MISSING_KEYS=log.name):
        yield wrong
        patterns = list(client_keys())
        lines = re.sub(r"\?\S*", "", log.read()).splitlines()
        wrong += [f"mpregctl reads {line}, which the route lacks: correct the key, or describe it in {openapi.FILE.name}"
                  for line in sorted(set(lines)) if not is_described(line) and not any(pattern.fullmatch(line) for pattern in patterns)]
