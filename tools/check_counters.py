#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""check_counters.py [ROOT] - each member of struct link_counters has a row in the table of a link's statistics.

Prints one line a fault and exits 1; or one line and exits 0.
"""
import re
import sys
from pathlib import Path

HEADER = "src/bridge/bridge.h"
TABLE = "src/admin/views/admin_link_stats.c"


def main() -> int:
    root = Path(sys.argv[1] if len(sys.argv) > 1 else Path(__file__).resolve().parent.parent)
    header = re.sub(r"/\*.*?\*/", "", (root / HEADER).read_text(encoding="utf-8"), flags=re.DOTALL)
    body = header.partition("struct link_counters {")[2].partition("};")[0]
    members = re.findall(r"(\w+)(?:\[\w+\])?;", body)
    shown = set(re.findall(r"stats\.counters\.(\w+)", (root / TABLE).read_text(encoding="utf-8")))
    faults = [f"{TABLE}: the counter '{member}' of struct link_counters has no row" for member in members if member not in shown]
    print("\n".join(faults) or f"counters: ok ({len(members)} counters)")
    return 1 if faults or not members else 0


if __name__ == "__main__":
    sys.exit(main())
