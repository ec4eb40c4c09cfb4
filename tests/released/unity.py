#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""unity.py SOURCE - join the C files of each folder in a copy of a release, so that their headers are compiled less often.

CMake's own unity build fails, since many files use the same static names. Such files go into different units.
"""
import re
import sys
from pathlib import Path

MACRO = re.compile(r"^#define (\w+)", re.MULTILINE)
# Functions, variables and tags at file scope, and the bodies of enums.
DEFINITION = re.compile(r"^(\w+)\(|^static\s(?:PRINTF\(\d\))?[^=;(\[{]*?(\w+)\s*[=;(\[]|^\} (\w+)|\b(?:struct|enum|union) (\w+) \{", re.MULTILINE)
ENUM = re.compile(r"\benum \w* ?\{([^}]*)\}")


def defined_names(text: str) -> set[str]:
    names = {"".join(groups) for groups in DEFINITION.findall(text)} | set(MACRO.findall(text))
    return names | set(re.findall(r"\b[A-Z][A-Z0-9_]+\b", " ".join(ENUM.findall(text))))


def join(folder: Path, header_names: set[str]) -> None:
    units: list[tuple[set[str], list[str]]] = []
    for path in sorted(folder.glob("*.c")):
        text = path.read_text(encoding="utf-8")
        names = defined_names(text)
        # The headers of Linux clash with those of the C library.
        if "main" in names or names & header_names or "<linux/" in text:
            continue
        if all(names & taken for taken, _ in units):
            units.append((set(), []))
        taken, lines = next(unit for unit in units if not names & unit[0])
        taken.update(names)
        lines += [f'#line 1 "{path.name}"', text, *(f"#undef {macro}" for macro in MACRO.findall(text))]
        path.unlink()
    for number, (_, lines) in enumerate(units):
        (folder / f"unit_{number}.c").write_text("\n".join(lines) + "\n", encoding="utf-8")


def main(source: Path) -> None:
    header_names = {name for path in source.rglob("*.h") for name in defined_names(path.read_text(encoding="utf-8"))}
    for folder in {path.parent for path in source.rglob("*.c")}:
        join(folder, header_names)


if __name__ == "__main__":
    main(Path(sys.argv[1], "src"))
