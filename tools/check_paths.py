#!/usr/bin/env python3
"""check_paths.py - what documents and comments name is there.

Links of Markdown files lead to a file and a heading. So do the pages that messages and alert rules name (docs/tutorial.md#next).
Files of the source that a page or a comment names (core/io.h) exist.
Prints one line a fault, `file:line: what is wrong`, and exits 1; or one line and exits 0.
"""
from __future__ import annotations

import functools
import os
import pathlib
import re
import sys
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parent.parent
LINK = re.compile(r"\]\(([^)#:\s]*)(#[^)\s]*)?\)")
DOCUMENT = re.compile(r"(?<![\w/.-])(docs/[\w/-]+\.md)\b(#[\w-]+)?")
LEFT_OUT = {".git", "node_modules", "corpus", "mutants", "stored"}


def files() -> Iterator[pathlib.Path]:
    for folder, folders, names in os.walk(ROOT):
        folders[:] = [name for name in folders if name not in LEFT_OUT and not name.startswith("build")]
        for name in names:
            path = pathlib.Path(folder, name)
            if path.suffix in {".md", ".c", ".h", ".cmake", ".yaml"}:
                yield path


@functools.cache
def anchors(page: pathlib.Path) -> set[str]:
    """Of the page's headings, as GitHub derives them."""
    headings = re.findall(r"^#+ (.*)$", page.read_text(errors="replace"), re.MULTILINE)
    return {"#" + re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def exists(path: pathlib.Path, anchor: str) -> bool:
    return path.exists() and (not anchor or path.suffix != ".md" or anchor in anchors(path))


def judge(path: pathlib.Path, source: re.Pattern[str]) -> Iterator[str]:
    for number, line in enumerate(path.read_text(errors="replace").splitlines(), 1):
        if "/" not in line and "](" not in line:
            continue
        place = f"{path.relative_to(ROOT)}:{number}"
        if path.suffix == ".md":
            for link, anchor in LINK.findall(line):
                if not exists(path.parent / link if link else path, anchor):
                    yield f"{place}: the link to {link}{anchor} leads nowhere"
        for name in source.findall(line):
            if not (ROOT / "src" / name).exists() and name != "base/build_info.h":
                yield f"{place}: there is no src/{name}"
        for name, anchor in DOCUMENT.findall(line):
            if not exists(ROOT / name, anchor):
                yield f"{place}: there is no {name}{anchor}"


def main() -> int:
    rooms = sorted({path.relative_to(ROOT / "src").parts[0] for path in (ROOT / "src").rglob("*.h")})
    source = re.compile(rf"(?<![\w/.-])(?:src/)?((?:{'|'.join(rooms)})(?:/\w+)*/\w+\.[ch])\b")
    paths = sorted(files())
    faults = [fault for path in paths for fault in judge(path, source)]
    for fault in faults:
        print(fault)
    if not faults:
        print(f"paths: ok ({len(paths)} files)")
    return 1 if faults else 0


sys.exit(main())
