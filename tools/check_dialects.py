#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""check_dialects.py [ROOT] - only src/core/wire/dialect.c spells the name of a built-in command of MPREG.

A name elsewhere would work with one version only. Comments and include lines may have such names; string literals may not.
"""

import re
import sys
from pathlib import Path

ROOT = Path(sys.argv[1]) if len(sys.argv) > 1 else Path(__file__).resolve().parent.parent
TABLE = ROOT / "src/core/wire/dialect.c"
TOKEN = re.compile(r"""^#include[^\n]*|/\*.*?\*/|'(?:\\.|[^'\\\n])*'|"((?:\\.|[^"\\\n])*)\"""", re.DOTALL | re.MULTILINE)


def compile_names() -> re.Pattern[str]:
    names = set(re.findall(r'TEXT\("([^"]+)"\)', TABLE.read_text()))
    # `echo` is an English word and a shell command too, so it counts only as a whole literal or in quotes.
    words = "|".join(re.escape(name) for name in sorted(names - {"echo"}))
    return re.compile(rf'(?<![\w.])(?:{words})(?!\w)|^echo$|\\"echo\\"')


def find_faults(path: Path, names: re.Pattern[str]) -> list[str]:
    text = path.read_text()
    faults = []
    for token in TOKEN.finditer(text):
        if found := names.search(token.group(1) or ""):
            line = text.count("\n", 0, token.start()) + 1
            faults.append(f"{path.relative_to(ROOT)}:{line}: '{found.group()}' is a built-in name; use core/wire/dialect.h")
    return faults


def main() -> int:
    names = compile_names()
    paths = [path for path in sorted((ROOT / "src").rglob("*.[ch]")) if path != TABLE]
    faults = [fault for path in paths for fault in find_faults(path, names)]
    print("\n".join(faults) or f"no built-in name in {len(paths)} files")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
