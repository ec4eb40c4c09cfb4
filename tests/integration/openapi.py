# SPDX-License-Identifier: Apache-2.0
"""openapi.py - find operations and schemas in the description of the admin interface."""
import functools
import re
from pathlib import Path

import yaml

FILE = Path(__file__).resolve().parents[2] / "docs/reference/openapi.yaml"
FORWARDED = re.compile(r"/v1/siblings/[^/]+(?=/v1/)")


@functools.cache
def document():
    return yaml.load(FILE.read_bytes(), getattr(yaml, "CSafeLoader", yaml.SafeLoader))


def resolve(item):
    if "$ref" not in item:
        return item
    _, _, kind, name = item["$ref"].split("/")
    return document()["components"][kind][name]


def parameters(operation):
    return [resolve(parameter) for parameter in operation.get("parameters", [])]


@functools.cache
def operations():
    return {(method.upper(), route): operation for route, methods in document()["paths"].items() for method, operation in methods.items()}


@functools.cache
def find_route(method, path):
    """The first route that has this method and matches the path, or None."""
    for (its_method, route), operation in operations().items():
        rests = {f"{{{one['name']}}}" for one in parameters(operation) if one.get("x-has-slashes")}
        parts = [".+" if part in rests else "[^/]+" if part.startswith("{") else re.escape(part) for part in route.split("/")]
        if its_method == method and re.fullmatch("/".join(parts), path):
            return route
    return None


def closed(schema):
    """The schema without references, and with objects that refuse undescribed fields.

    The published schemas are open, since releases add fields. allOf is merged, because each closed part would refuse the fields of the others.
    """
    result = {key: value for key, value in resolve(schema).items() if key not in ("description", "format")}
    for key in ("items", "additionalProperties"):
        if key in result:
            result[key] = closed(result[key])
    if "anyOf" in result:
        result["anyOf"] = [closed(choice) for choice in result["anyOf"]]
    if "object" in result.get("type", ()):
        result["properties"] = {name: closed(field) for name, field in result.get("properties", {}).items()}
        for part in map(closed, result.pop("allOf", [])):
            assert not part["properties"].keys() & result["properties"].keys(), "a field is described twice"
            result["properties"].update(part["properties"])
            result["required"] = result.get("required", []) + part.get("required", [])
        result.setdefault("additionalProperties", False)
    return result


@functools.cache
def answers(method, route):
    """{status: {media type: closed schema}}"""
    return {status: {media_type: closed(content.get("schema", {})) for media_type, content in resolve(response)["content"].items()}
            for status, response in operations()[method, route]["responses"].items()}


def walk(value):
    """Each mapping in a document."""
    if isinstance(value, dict):
        yield value
    if isinstance(value, (dict, list)):
        for child in value.values() if isinstance(value, dict) else value:
            yield from walk(child)
