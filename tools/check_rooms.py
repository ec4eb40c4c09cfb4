#!/usr/bin/env python3
"""check_rooms.py [--calls [ARCHIVE…]] - hold the rooms of src/ to tools/layers.txt.

Without an option it reads the source: every #include, circles of includes between rooms, private names, and that a .c file includes
its own header first and nobody includes a .c file. With --calls it reads the archives that a build by gcc has left in
build/lib (or those that are named): calls between rooms, circles of them, and circles between the files of a room that
is `directed`.
Prints one line a fault and exits 1; or one line and exits 0.
"""
from __future__ import annotations

import fnmatch
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterable, Iterator, Sequence

ROOT = pathlib.Path(__file__).resolve().parent.parent
INCLUDE = re.compile(r'\s*#\s*include\s*([<"])([^>"]+)[>"]')
MEMBER = re.compile(r"^File: .*?lib(\w+)\.a\((.+)\.c\.o\)$")

# The one function that lower rooms want from a higher one (base/check.h).
FROM_ABOVE = "check_failed"

# Who uses whom, with an example of each use: a file and line, or a call.
Graph = dict[str, dict[str, str]]


def matches(name: str, patterns: Iterable[str]) -> bool:
    return any(fnmatch.fnmatchcase(name, pattern) for pattern in patterns)


class Rules:
    def __init__(self, path: pathlib.Path) -> None:
        self.rooms: dict[str, list[str]] = {}
        self.headers: dict[str, list[str]] = {}
        self.extras: list[tuple[list[str], list[str]]] = []
        self.corners: list[tuple[list[str], list[str]]] = []
        self.embedded: list[tuple[list[str], list[str]]] = []
        self.public: dict[str, list[str]] = {}
        self.private: dict[str, list[str]] = {}
        self.directed: set[str] = set()
        self.subfolders: dict[str, str] = {}
        for number, line in enumerate(path.read_text().splitlines(), 1):
            line = line.split("#")[0].strip()
            if line and not self._read(line):
                sys.exit(f"tools/layers.txt:{number}: cannot read this rule: {line}")

    def _read(self, line: str) -> bool:
        kind, _, rest = line.partition(" ")
        fields = [field.split() for field in rest.split(":")]
        if kind == "room" and len(fields) == 3 and len(fields[0]) == 1:
            self.rooms[fields[0][0]], self.headers[fields[0][0]] = fields[1], fields[2]
        elif kind == "folders" and len(fields) == 2 and len(fields[0]) == 1:
            self.subfolders.update({f"{fields[0][0]}/{name}": fields[0][0] for name in fields[1]})
        elif kind == "extra" and len(fields) == 2:
            self.extras.append((fields[0], fields[1]))
        elif kind == "corner" and len(fields) == 2:
            self.corners.append((fields[0], fields[1]))
        elif kind == "embeds" and len(fields) == 2:
            self.embedded.append((fields[0], fields[1]))
        elif kind == "public" and len(fields) == 2 and len(fields[0]) == 1:
            self.public.setdefault(f"{fields[0][0]}/", []).extend(fields[1])
        elif kind == "private" and len(fields) == 2:
            self.private.update(dict.fromkeys(fields[0], fields[1]))
        elif kind == "directed" and len(fields) == 1:
            self.directed.update(fields[0])
        else:
            return False
        return True

    def room_of(self, file: str) -> str:
        """The room of src/`file`; empty for a name without a folder."""
        folder = file.rpartition("/")[0]
        return self.subfolders.get(folder, folder)

    def may_include(self, room: str, header: str) -> bool:
        """May a file of `room` include "header"?"""
        target = self.room_of(header)
        return target == room or matches(target, self.rooms[room]) or matches(header, self.rooms[room])

    def may_call(self, room: str, target: str) -> bool:
        """May a file of `room` call into the room `target`, be it by one header?"""
        return matches(target, (self.room_of(name) if name.endswith(".h") else name for name in self.rooms[room]))

    def embeds(self, file: str, header: str) -> bool:
        return any(matches(file, files) and matches(header, headers) for files, headers in self.embedded)

    def judge_public(self, file: str, header: str) -> str | None:
        """The error if src/`file` would show a private header outside of its folder; else None."""
        for folder, public in self.public.items():
            is_outside = not file.startswith(folder) or (file.endswith(".h") and matches(file, public))
            if header.startswith(folder) and is_outside and not matches(header, public):
                return f'"{header}" is private to {folder}; use a view'
        return None

    def judge_names(self, file: str, text: str) -> Iterator[str]:
        """One line for each use of a private name. Other top folders cannot see the owner's headers, so their names are their own."""
        for name, owners in self.private.items():
            if name in text and file.split("/")[0] == owners[0].split("/")[0] and not matches(file, owners):
                for match in re.finditer(rf"{re.escape(name)}\b", text):
                    number = text.count("\n", 0, match.start()) + 1
                    yield f"src/{file}:{number}: only {' '.join(owners)} may use {name}"

    def judge_system(self, file: str, room: str, header: str) -> str | None:
        """What is wrong with `#include <header>` in src/`file`; None when nothing is."""
        if self.room_of(header) in self.rooms:
            return f'write "{header}", not <{header}>'
        for headers, files in self.corners:
            if matches(header, headers) and not matches(file, files):
                return f"only {' '.join(files)} may include <{header}>"
        allowed = list(self.headers[room])
        for files, headers in self.extras:
            if matches(file, files):
                allowed += headers
        return None if matches(header, allowed) else f"{room}/ may not include <{header}>"

    def judge_own(self, room: str, header: str) -> str | None:
        """What is wrong with `#include "header"` in a file of `room`; None when nothing is."""
        target = self.room_of(header)
        if not target:
            return f'write "{room}/{header}", not "{header}"'
        if header.endswith(".c"):
            return f'"{header}" is not a header'
        if target not in self.rooms:
            return f'"{header}" is in no room'
        return None if self.may_include(room, header) else f'{room}/ may not include "{header}"'


def judge_file(rules: Rules, path: pathlib.Path, uses: Graph) -> Iterator[str]:
    file = path.relative_to(ROOT / "src").as_posix()
    room = rules.room_of(file)
    if room not in rules.rooms:
        yield f"src/{file}:1: folder src/{room}/ has no line in tools/layers.txt"
        return
    stem = file[:-2]
    first = file.endswith(".c") and (ROOT / "src" / f"{stem}.h").exists()
    text = path.read_text()
    yield from rules.judge_names(file, text)
    for number, line in enumerate(text.splitlines(), 1):
        match = INCLUDE.match(line)
        if match is None:
            continue
        bracket, header = match.groups()
        # Of several own headers (ws.h, ws_internal.h) any may be the first.
        if first and header != f"{stem}.h" and not header.startswith(f"{stem}_"):
            yield f'src/{file}:{number}: its own header "{stem}.h" comes first'
        first = False
        if bracket == "<":
            fault = rules.judge_system(file, room, header)
        elif rules.embeds(file, header):
            fault = rules.judge_public(file, header)
        else:
            fault = rules.judge_own(room, header) or rules.judge_public(file, header)
            target = rules.room_of(header)
            if target != room:
                uses.setdefault(room, {}).setdefault(target, f"src/{file}:{number}")
        if fault is not None:
            yield f"src/{file}:{number}: {fault}"


def circles(graph: Graph, verb: str) -> Iterator[str]:
    """One line for each group that use each other in a circle, with the shortest way round."""
    seen: set[str] = set()
    for start in sorted(graph):
        ways, found = [[start]], {start}
        while ways and start not in seen:
            way = ways.pop(0)
            for target in sorted(graph.get(way[-1], {})):
                if target == start:
                    seen.update(way)
                    steps = [f"{a} {verb} {b} ({graph[a][b]})" for a, b in zip(way, [*way[1:], start])]
                    yield "a circle: " + ", ".join(steps)
                    ways = []
                    break
                if target not in found:
                    found.add(target)
                    ways.append([*way, target])


def check_includes(rules: Rules) -> tuple[list[str], str]:
    uses: Graph = {}
    paths = sorted((ROOT / "src").rglob("*.[ch]"))
    faults = [fault for path in paths for fault in judge_file(rules, path, uses)]
    return faults + list(circles(uses, "includes")), f"{len(paths)} files in {len(rules.rooms)} rooms"


def read_calls(archives: Sequence[str]) -> Graph:
    """Calls between files, named ROOM_AS_TARGET/FILE: of each pair one function."""
    # readelf and not nm: nm would read the compiler's intermediate code where there is some.
    symbols = subprocess.run(["readelf", "-sW", *archives], capture_output=True, text=True, check=False).stdout
    wanted: list[tuple[str, str]] = []
    defined: dict[str, str] = {}
    member = ""
    for line in symbols.splitlines():
        match = MEMBER.match(line)
        fields = line.split()
        if match is not None:
            member = "/".join(match.groups())
        elif len(fields) == 8 and fields[0][:-1].isdigit():
            if fields[6] == "UND":
                wanted.append((member, fields[7]))
            elif fields[4] != "LOCAL":
                defined[fields[7]] = member
    calls: Graph = {}
    for caller, name in wanted:
        target = defined.get(name, caller)
        if target != caller and name != FROM_ABOVE:
            calls.setdefault(caller, {}).setdefault(target, name)
    return calls


def check_calls(rules: Rules, archives: list[str]) -> tuple[list[str], str]:
    found = archives or [str(path) for path in sorted((ROOT / "build" / "lib").rglob("*.a"))]
    calls = read_calls(found)
    if not calls:
        return ["no call found in build/lib: build the release preset with gcc first"], ""
    room_of = {room.replace("/", "_"): room for room in rules.rooms}
    between: Graph = {}
    within: dict[str, Graph] = {}
    faults = []
    for caller, targets in sorted(calls.items()):
        room, file = room_of.get(caller.split("/")[0]), caller.split("/")[1]
        for target, name in sorted(targets.items()):
            other = room_of.get(target.split("/")[0])
            if room is None or other is None:
                continue
            if room == other:
                within.setdefault(room, {}).setdefault(file, {})[target.split("/")[1]] = name
                continue
            between.setdefault(room, {}).setdefault(other, f"{file}.c: {name}")
            if not rules.may_call(room, other):
                faults.append(f"src/{room}/{file}.c: {room}/ may not call {name} of {other}/")
    faults += circles(between, "calls")
    for room in sorted(rules.directed & within.keys()):
        faults += [f"src/{room}: {fault}" for fault in circles(within[room], "calls")]
    return faults, f"{len(found)} archives"


def main(arguments: list[str]) -> int:
    rules = Rules(ROOT / "tools" / "layers.txt")
    if arguments[:1] == ["--calls"]:
        name = "calls"
        faults, what = check_calls(rules, arguments[1:])
    elif arguments:
        print(__doc__)
        return 0 if arguments[0] in ("-h", "--help") else 64
    else:
        name = "rooms"
        faults, what = check_includes(rules)
    for fault in faults:
        print(fault)
    if not faults:
        print(f"{name}: ok ({what})")
    return 1 if faults else 0


sys.exit(main(sys.argv[1:]))
