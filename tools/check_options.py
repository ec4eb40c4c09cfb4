#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""check_options.py [ROOT] - each option in a table of mpregctl is read by its verb, and each option that is read is in a table.

A verb reads options by name, with ctl_option() or options_is(). It may do so in the file of its `run` function, or in a
module of src/ctl whose header that file includes.
"""
import re
import subprocess
import sys
from pathlib import Path

SOURCE = (Path(sys.argv[1]) if len(sys.argv) > 1 else Path(__file__).resolve().parent.parent) / "src"
FILES = {path: path.read_text() for path in sorted((SOURCE / "ctl").rglob("*.c"))}
COMMON_READER = SOURCE / "ctl/common/ctl.c"

READ = re.compile(r'\b(?:ctl_option|options_is)\([^,()]+,\s*"([^"]*)"\s*\)')
TABLE = re.compile(r"struct command_option (\w+)\[\] = \{(.*?\.name = NULL\s*\},?\s*)\};", re.DOTALL)
ROW = re.compile(r"""\{\s*(?:0|'.'),\s*"([^"]+)",""")
VERB = re.compile(r"\.options = [&(]?(\w+)(?:(?!\.name =).)*?\.run = (\w+)", re.DOTALL)


def expand_macros(text: str) -> str:
    text = re.sub(r"^#include.*", "", (SOURCE / "ctl/ctl_commands.h").read_text() + text, flags=re.MULTILINE)
    return subprocess.run(["cpp", "-P", "-w"], input=text, capture_output=True, text=True, check=True).stdout


def find_readers(function: str) -> set[Path]:
    path = next(path for path, text in FILES.items() if f"\n{function}(" in text)
    modules = {SOURCE / f"{name}.c" for name in re.findall(r'#include "(ctl/.*)\.h"', FILES[path])}
    return {path, COMMON_READER} | (modules & FILES.keys())


def main() -> int:
    expanded = [expand_macros(text) for text in FILES.values() if "struct command_option " in text and "[] = {" in text]
    tables = [{name: set(ROW.findall(rows)) for name, rows in TABLE.findall(text)} for text in expanded]
    shared = {name: options for of_file in tables for name, options in of_file.items()}
    read = {path: set(READ.findall(text)) for path, text in FILES.items()}
    declared: dict[Path, set[str]] = {path: set() for path in FILES}
    declared[COMMON_READER] = shared["ctl_common_options"] | shared["program_options"]
    errors = {f"src/ctl/common/ctl.c: the common option --{name} is not read" for name in declared[COMMON_READER] - read[COMMON_READER]}
    for text, own in zip(expanded, tables, strict=True):
        for table, function in VERB.findall(text):
            options = set() if table == "NULL" else {**shared, **own}[table]
            readers = find_readers(function)
            errors |= {f"{table} has --{name}, but {function}() does not read it" for name in options.difference(*(read[path] for path in readers))}
            for path in readers:
                declared[path] |= options
    for path, names in read.items():
        errors |= {f"{path.relative_to(SOURCE.parent)}: reads --{name}, which none of its verbs has" for name in names - declared[path]}
    print("\n".join(sorted(errors)) or f"options: ok ({sum(len(names) for of_file in tables for names in of_file.values())} rows)")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
