#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Instructions that the engines of two bridges execute for a call. A busy machine does not change them.

As a program, it fails if they are more than 5 % above those of instructions.txt.
"""
import platform
import re
import sys
import tempfile
from pathlib import Path

from rig import BUILD, ENDS, print_table, run

RECORDED = Path(__file__).with_suffix(".txt")
LINKS = (1, 64)
CALLS = 512
ALLOWED = 1.05
SKIPPED = 77


def collect(calls, links):
    with tempfile.NamedTemporaryFile("r") as out:
        run("valgrind", "--tool=callgrind", f"--callgrind-out-file={out.name}", "--toggle-collect=calling_*",
            "--toggle-collect=serving_*", ENDS / "bench_call", calls, links)
        return int(re.search(r"^(?:summary|totals): (\d+)", Path(out.name).read_text(), re.MULTILINE)[1])


def count(links):
    """The difference of two runs, so that work which is done once does not count."""
    return (collect(2 * CALLS, links) - collect(CALLS, links)) // CALLS


def toolchain():
    compiler = next(BUILD.glob("CMakeFiles/*/CMakeCCompiler.cmake")).read_text()
    name, major = (re.search(rf'CMAKE_C_COMPILER_{key} "(\w+)', compiler)[1] for key in ("ID", "VERSION"))
    whole = re.search(r"^MPREG_IPO:\w+=(ON|TRUE)", (BUILD / "CMakeCache.txt").read_text(), re.MULTILINE)
    return f"{platform.machine()}-{name}-{major}-{'lto' if whole else 'plain'}"


def show():
    print_table(f"instructions a call, in both bridges together; {toolchain()}", ["links", "instructions"],
                [[links, count(links)] for links in LINKS])


def check():
    recorded = dict(line.split() for line in RECORDED.read_text().splitlines() if not line.startswith("#"))
    if toolchain() not in recorded:
        print(f"tests/bench/{RECORDED.name} has no figure for {toolchain()}")
        return SKIPPED
    most = int(int(recorded[toolchain()]) * ALLOWED)
    counts = {links: count(links) for links in LINKS}
    for links, instructions in counts.items():
        print(f"links: {links}, instructions a call: {instructions}, allowed: {most}")
    passed = sum(0 < instructions <= most for instructions in counts.values())
    print(f"{passed} passed, {len(LINKS) - passed} failed")
    return int(passed < len(LINKS))


if __name__ == "__main__":
    sys.exit(check())
