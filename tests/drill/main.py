# SPDX-License-Identifier: Apache-2.0
"""Break one thing at a time in a running installation, and check that no outage looks healthy (tests/drill/README.md)."""
import argparse
import concurrent.futures
import json
import os
import pathlib
import subprocess
import sys

from cases import CASES, RELEASE

SHORT = ("member-to-bridge-refused/1/servers", "bridge-and-member-silent/2/nodes", "bridge-and-one-of-two-members-refused/2/nodes",
         "bridge-frozen/2/nodes", "member-frozen/1/nodes", "partner-address-wrong/1/nodes", "disk-full/2/nodes", "renewal/2/nodes",
         "partner-only-on-deferring-bridge/2/nodes", "topic-prefix-misspelt/1/nodes", "partner-limits-publications/1/nodes",
         "partner-member-frozen/1/nodes")


def parse_arguments():
    parser = argparse.ArgumentParser(prog="script/drill", description=__doc__)
    parser.add_argument("patterns", nargs="*", metavar="PATTERN", help="a part of CASE/BRIDGES/MEMBERS, such as clock or /2/servers")
    parser.add_argument("--short", action="store_true", help="only the rows that CI runs, with time limits for a busy machine")
    parser.add_argument("--list", action="store_true", help="list the rows")
    parser.add_argument("--programs", default="build", metavar="FOLDER", help="default: build")
    parser.add_argument("--jobs", type=int, default=10, help="rows at once (default: 10)")
    return parser.parse_args()


def run_row(row, options):
    log = pathlib.Path(options.programs, "log/drill", row.replace("/", "-") + ".log")
    log.parent.mkdir(parents=True, exist_ok=True)
    environment = {**os.environ, "INTEGRATION_PROGRAMS": os.path.abspath(options.programs), "DRILL_SLACK_SECONDS": "10" if options.short else "0"}
    done = subprocess.run(["unshare", "--net", "--mount", sys.executable, pathlib.Path(__file__).with_name("verdict.py"), *row.split("/")],
                          env=environment, capture_output=True, text=True, check=False)
    log.write_text(done.stderr, encoding="utf-8")
    result = json.loads(done.stdout) if done.returncode == 0 else {"problem": done.stderr.strip().rpartition("\n")[2], "outage": ""}
    named = f"{result['named_at']:.0f} s" if result.get("named_at") else ""
    line = f"{'FAIL' if result['problem'] else 'ok':4}  {row:48} {result['outage']:>7} {named:>5}  {result.get('finding', '')[:140]}"
    print(line + (f"\n      {result['problem']}; see {log}" if result["problem"] else ""), flush=True)
    return not result["problem"]


def main():
    options = parse_arguments()
    rows = SHORT if options.short else [f"{case.name}/{count}/{members}" for members in ("nodes", "servers")
                                        for case in CASES.values() if members in case.members for count in case.bridge_counts]
    rows = [row for row in rows if not options.patterns or any(pattern in row for pattern in options.patterns)]
    if options.list:
        print(*rows, sep="\n")
        return 0
    if any(row.startswith("upgrade/") for row in rows):
        subprocess.run(["script/released", "--build", RELEASE], stdout=subprocess.DEVNULL, check=True)
    print(f"{'':4}  {'CASE/BRIDGES/MEMBERS':48} {'OUTAGE':>7} {'NAMED':>5}  FIRST FINDING", flush=True)
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        passed = sum(pool.map(lambda row: run_row(row, options), rows))
    print(f"{passed} passed, {len(rows) - passed} failed")
    return 0 if rows and passed == len(rows) else 1


sys.exit(main())
