#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""check_names.py [ROOT] - a table `names` that is indexed by an enum has a row for each of its values.

The compiler checks that for a switch, but not for a table. Prints one line a fault and exits 1; or one line and exits 0.
"""
import re
import sys
from pathlib import Path

ENUM = re.compile(r"^enum \w+ \{(.*?)^\};", re.DOTALL | re.MULTILINE)
TABLE = re.compile(r"\bnames\[\w*\] = \{\s*(\[.*?)\};", re.DOTALL)


def main() -> int:
    root = Path(sys.argv[1] if len(sys.argv) > 1 else Path(__file__).resolve().parent.parent)
    texts = {file.relative_to(root): re.sub(r"/\*.*?\*/", "", file.read_text(encoding="utf-8"), flags=re.DOTALL)
             for file in sorted(root.glob("src/**/*.[ch]"))}
    enums = [re.findall(r"(?:^|,)\s*(\w+)", body) for text in texts.values() for body in ENUM.findall(text)]
    tables = [(file, re.findall(r"\[(\w+)\] =", body)) for file, text in texts.items() for body in TABLE.findall(text)]
    faults = [f"{file}: {value} has no name" for file, rows in tables for values in enums if rows[0] in values
              for value in values if value not in rows]
    print("\n".join(faults) or f"names: ok ({len(tables)} tables)")
    return 1 if faults or not tables else 0


if __name__ == "__main__":
    sys.exit(main())
