#!/usr/bin/env python3
"""render_findings.py [--check] - write the table of outages and symptoms in docs/reference/findings.md from finding_kinds.def."""
import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
HEAD = "| finding | as an outage, it explains | can be a symptom | keeps the alert of |\n|---|---|---|---|\n"
SCOPES = {
    "LINK": "the symptoms of its link, or without a link of all",
    "PARTNER": "those of its link, also what the partner's cluster shows itself",
    "FUNCTION": "the calls of its function, and the link's sums of calls",
}


def render(source: str) -> str:
    """One row for each kind that explains, is explained or succeeds, in the order of their precedence."""
    found = re.findall(r'^KIND\(FINDING_(\w+), "([^"]*)"(.*?)\)$', source, re.MULTILINE | re.DOTALL)
    rows = {kind: (name, rest) for kind, name, rest in found}
    table = HEAD
    for name, rest in rows.values():
        scope = re.search(r"EXPLAINS\((\w+)\)", rest)
        former = re.search(r"SUCCEEDS\((\w+)\)", rest)
        explains = SCOPES[scope[1]] if scope else "its function's `breakers-open`" if ".explains_breaker" in rest else ""
        cells = [explains, "yes" if "SYMPTOM" in rest else "", f"`{rows[former[1]][0]}`" if former else ""]
        if any(cells):
            table += f"| `{name}` | {' | '.join(cells)} |\n".replace("|  ", "| ")
    return table


def main() -> int:
    page = ROOT / "docs/reference/findings.md"
    before = page.read_text(encoding="utf-8")
    table = render((ROOT / "src/admin/health/finding_kinds.def").read_text(encoding="utf-8"))
    after, count = re.subn(re.escape(HEAD) + r"(?:\|.*\n)*", lambda _: table, before)
    if count != 1 or (sys.argv[1:] == ["--check"] and after != before):
        print("docs/reference/findings.md differs from finding_kinds.def; run tools/render_findings.py")
        return 1
    if after != before:
        page.write_text(after, encoding="utf-8")
    return 0


if __name__ == "__main__":
    sys.exit(main())
