# SPDX-License-Identifier: Apache-2.0
"""record.py - items of the record: what they look like in a file, how they are taken from JSON, when one is broken.

An item is a key and what was seen under it, one line `KEY = SEEN`. Keys are written to be read: the key with "is gone"
behind it is the message of a test that failed. The item of a JSON field has the types that the field had. Null is
"never" or "not now" everywhere and no type of its own: it is written only where nothing else was seen.
"""
import json
import os
import re

FIELD = ": field "
UNITS = {"ns": 1, "us": 10**3, "ms": 10**6, "s": 10**9, "m": 60 * 10**9, "h": 3600 * 10**9, "d": 86400 * 10**9,
         "B": 1, "KB": 10**3, "MB": 10**6, "GB": 10**9, "KiB": 2**10, "MiB": 2**20, "GiB": 2**30}


class Items(dict):
    """Key -> what was seen, a text. The types of one field from several answers come together."""

    def see(self, key, seen):
        plain = isinstance(seen, str) and "\n" not in seen
        self[key] = seen if plain else json.dumps(seen, ensure_ascii=False, sort_keys=True)

    def see_fields(self, subject, value, names=()):
        """Of a JSON value all fields with their types. names: fields that are objects whose keys are no fields."""
        for path, kind in types(value, names):
            if (path, kind) == ("", "object"):
                continue  # its fields say so
            key = f"{subject}{FIELD}{path or '(all of it)'}"
            self[key] = either(kind, self.get(key, kind))

    def see_values(self, subject, value):
        """Of a configuration or a verdict all values."""
        for path, leaf in leaves(value):
            self.see(f"{subject}: {path}", leaf)



def either(*seen):
    """Types of a field that was seen several times."""
    kinds = {kind for types_seen in seen for kind in types_seen.split("|")}
    return "|".join(sorted(kinds - {"null"})) or "null"


def type_name(value):
    if value is None:
        return "null"
    if isinstance(value, bool):
        return "boolean"
    return {str: "text", dict: "object", list: "array"}.get(type(value), "number")


def types(value, names=(), path=""):
    yield path, type_name(value)
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from types(inner, names, f"{path}.{'*' if path.rpartition('.')[2] in names else key}".lstrip("."))
    elif isinstance(value, list):
        for inner in value:
            yield from types(inner, names, f"{path}[]")


def leaves(value, path=""):
    """Lists of plain values are one leaf: their order and their length are part of what they say."""
    if isinstance(value, dict) and value:
        for key, inner in value.items():
            yield from leaves(inner, f"{path}.{key}".lstrip("."))
    elif isinstance(value, list) and any(isinstance(inner, (dict, list)) for inner in value):
        for number, inner in enumerate(value):
            yield from leaves(inner, f"{path}[{number}]")
    else:
        yield path, value


def quantity(text):
    """A duration or a size in its smallest unit, so that 60s is 1m; anything else as it is written."""
    match = re.fullmatch(r'"?(\d+)([A-Za-z]+)"?', text)
    return int(match[1]) * UNITS[match[2]] if match and match[2] in UNITS else text


def broken(key, then, now):
    """What became of an item, in words; None: it holds. now: None if nothing was seen under its key."""
    if now is None:
        return f"{key} is gone"
    if FIELD in key:
        # Of a field that was null all the time only its presence is known.
        holds = then == "null" or (now != "null" and set(now.split("|")) <= set(then.split("|")))
        return None if holds else f"{key} was {then}, and is {now} now"
    return None if quantity(then) == quantity(now) else f"{key} was {then}, and is {now} now"


def compare(then, now):
    """Key -> what is broken, of all items of then."""
    found = {key: broken(key, seen, now.get(key)) for key, seen in then.items()}
    return {key: words for key, words in found.items() if words}


def load(folder):
    """File name -> its items."""
    files = {}
    for name in sorted(os.listdir(folder)):
        with open(os.path.join(folder, name), encoding="utf-8") as file:
            files[name] = Items(line.rstrip("\n").split(" = ", 1) for line in file if line.strip())
    return files


def save(folder, files):
    os.makedirs(folder, exist_ok=True)
    for name, items in files.items():
        with open(os.path.join(folder, name), "w", encoding="utf-8") as file:
            file.writelines(f"{key} = {seen}\n" for key, seen in sorted(items.items()))
