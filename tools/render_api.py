#!/usr/bin/env python3
"""render_api.py DESCRIPTION PAGE - write the manual's page of admin routes from the OpenAPI description. The build runs it.

The page leaves out MPREG's monitoring pages, and what only siblings use.
"""
from __future__ import annotations

import pathlib
import sys
from collections.abc import Iterator
from typing import Any

import yaml  # type: ignore[import]

Node = dict[str, Any]

INTRODUCTION = """\
# Admin routes and fields

This page is generated from the [OpenAPI description](admin-api.md#openapi-description), which also has the monitoring pages
and the fields that only siblings use. [Admin interface](admin-api.md) explains access and the errors that routes have in common.

## Routes

"Node" marks the routes that a node has too. "Sibling" marks those that a bridge forwards to a sibling.
"""


def table(head: list[str], rows: list[list[str]]) -> Iterator[str]:
    if rows:
        yield f"| {' | '.join(head)} |\n{'|---' * len(head)}|"
        yield from (f"| {' | '.join(row)} |" for row in rows)
        yield ""


class Page:
    def __init__(self, document: Node) -> None:
        self.document = document
        self.linked: set[str] = set()

    def resolve(self, node: Node) -> Node:
        if "$ref" not in node:
            return node
        _, _, kind, name = node["$ref"].split("/")
        return {**self.document["components"][kind][name], **node}

    def name_type(self, schema: Node) -> str:
        if "$ref" in schema:
            name = schema["$ref"].rpartition("/")[2]
            self.linked.add(name)
            return f"[{name}](#{name.lower()})"
        if "anyOf" in schema:
            return " or ".join(self.name_type(one) for one in schema["anyOf"] if not self.resolve(one).get("x-siblings-only"))
        if "allOf" in schema:
            return " and ".join(map(self.name_type, schema["allOf"]))
        if "enum" in schema:
            return " ".join("or null" if word is None else f"`{word}`" for word in schema["enum"])
        words = {"string": "time"} if schema.get("format") == "date-time" else {}
        if "items" in schema:
            words["array"] = f"list of {self.name_type(schema['items'])}"
        if schema.get("additionalProperties"):
            words["object"] = f"map of {self.name_type(schema['additionalProperties'])}"
        kinds = schema.get("type", "any")
        return " or ".join(words.get(kind, kind) for kind in ([kinds] if isinstance(kinds, str) else kinds))

    def list_fields(self, schema: Node, path: str = "") -> Iterator[list[str]]:
        for name, field in schema.get("properties", {}).items():
            if not field.get("x-siblings-only"):
                mark = "" if name in schema.get("required", []) else "?"
                yield [f"`{f'{path}.{name}'[1:]}`{mark}", self.name_type(field), field["description"]]
                yield from self.list_fields(field, f"{path}.{name}")
        for choice in schema.get("anyOf", []):
            yield from self.list_fields(choice, path)
        for key, step in (("items", "[]"), ("additionalProperties", ".*")):
            if key in schema:
                yield from self.list_fields(schema[key], path + step)

    def name_content(self, content: Node) -> str:
        """The first media type is the one that a client gets by default."""
        media_type, media = next(iter(content.items()))
        return self.name_type(media["schema"]) if "schema" in media else f"`{media_type}`"

    def list_parts(self, operation: Node) -> Iterator[list[str]]:
        for parameter in map(self.resolve, operation.get("parameters", [])):
            schema = parameter["schema"]
            notes = [f"{words} {schema[key]}" for key, words in (("default", "by default"), ("maximum", "at most")) if key in schema]
            yield [f"{parameter['in']} `{parameter['name']}`{'' if parameter.get('required') else '?'}",
                   ", ".join([self.name_type(schema), *notes]), parameter["description"]]
        if body := operation.get("requestBody"):
            yield ["body" if body.get("required") else "body?", self.name_content(body["content"]), ""]
        for status, response in operation["responses"].items():
            if status != "default":
                yield [status, self.name_content(self.resolve(response)["content"]), response["description"]]

    def list_routes(self) -> Iterator[str]:
        operations = {f"{method.upper()} {route}": operation for route, methods in self.document["paths"].items()
                      for method, operation in methods.items() if "monitoring" not in operation["tags"]}
        rows, details = [], []
        for name, operation in operations.items():
            parts = list(self.list_parts(operation))
            summary, title = operation["summary"], f"`{name}`"
            if "externalDocs" in operation:
                summary = f"[{summary}]({operation['externalDocs']['url']})"
            if len(parts) > 1 or "description" in operation:
                anchor = "".join(letter for letter in name.lower().replace(" ", "-") if letter.isalnum() or letter in "-_")
                title = f"[{title}](#{anchor})"
                details += [f"### {name}\n", *([operation["description"] + "\n"] if "description" in operation else []),
                            *table(["part", "type", "meaning"], parts)]
            marks = ["node"] * ("node" in operation["tags"]) + ["sibling"] * ("x-forwarded-by-siblings" in operation)
            rows.append([title, summary, next(part[1] for part in parts if part[0].isdigit()), ", ".join(marks)])
        yield from table(["route", "purpose", "answer", "also"], rows)
        yield "## Parameters, bodies and statuses\n\nA part with `?` is optional.\n"
        yield from details

    def describe_schema(self, name: str) -> str:
        schema = self.document["components"]["schemas"][name]
        kind = self.name_type(schema)
        more = f" It also has the fields of {kind}." if "allOf" in schema else "" if kind == "object" else f" Type: {kind}."
        return "\n".join([f"### {name}\n", f"{schema['description']}{more}\n",
                          *table(["field", "type", "meaning"], list(self.list_fields(schema)))])

    def render(self) -> str:
        routes = list(self.list_routes())
        sections: dict[str, str] = {}
        while missing := self.linked - sections.keys():
            sections.update({name: self.describe_schema(name) for name in missing})
        return "\n".join([INTRODUCTION, *routes, "## Fields\n\nA field with `?` may be absent. `*` stands for a key of a map.\n",
                          *(sections[name] for name in self.document["components"]["schemas"] if name in sections)])


def main(arguments: list[str]) -> int:
    if len(arguments) != 2:
        print(__doc__, file=sys.stderr)
        return 2
    description, page = map(pathlib.Path, arguments)
    page.write_text(Page(yaml.safe_load(description.read_bytes())).render(), encoding="utf-8")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
