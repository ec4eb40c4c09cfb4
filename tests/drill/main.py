# SPDX-License-Identifier: Apache-2.0
"""Break things in a running installation, and judge what clients and tools saw (tests/drill/README.md)."""
import argparse
import collections
import concurrent.futures
import contextlib
import json
import os
import pathlib
import signal
import subprocess
import sys
import time
import traceback

import dialects
import judge
import law_more
import play
import rows
from cases import CASES, RELEASE
from record import STARVED_SECONDS, Record
from ruling import EXCEPTIONS
from runner import Broken, Runner, Starved

SHORT = ("member-to-bridge-refused/1/servers", "bridge-and-member-silent/2/nodes", "bridge-and-one-of-two-members-refused/2/nodes",
         "bridge-frozen/2/nodes", "member-frozen/1/nodes", "partner-member-frozen/1/nodes", "disk-full/2/nodes", "renewal/2/nodes",
         "partner-only-on-deferring-bridge/2/nodes", "topic-prefix-misspelt/1/nodes", "partner-limits-publications/1/nodes",
         "partner-address-wrong/1/nodes")
SHORT_ROWS = ("bridge-drain-us1-5", "path-kill-ap-5/no-eu", "hub-edit-hub1-20/outage/two-hubs/no-eu")
RUN_SECONDS = 70  # beside its events
Result = collections.namedtuple("Result", "state summary details exceptions breaches", defaults=((), {}, None))


def positive(text):
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def laws(text):
    if not text or set(text) - set("1234"):
        raise ValueError(text)
    return text


def make_parser():
    parser = argparse.ArgumentParser(prog="script/drill", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="NAME", help="a row, such as host-kill-us1-20/outage; or a part of a case's name, such as /2/servers")
    parser.add_argument("--draw", type=positive, default=0, metavar="COUNT", help="draw that many rows")
    parser.add_argument("--seed", type=int, default=1, help="of the draw (default: 1)")
    parser.add_argument("--events", type=int, choices=(1, 2), default=1, help="in each drawn row (default: 1)")
    parser.add_argument("--lean", action="store_true", help="leave the origin without an event out of four drawn rows in five")
    parser.add_argument("--add", action="append", default=[], choices=("balancer", "outbox"), help="give each drawn row this option")
    parser.add_argument("--known", action="store_true", help="the rows of known_failures.txt")
    parser.add_argument("--update-known", action="store_true", help="write the breaches of the judged rows to known_failures.txt")
    parser.add_argument("--promise", action="store_true", help="the events of the promise for topics, at up to 200 publications a second")
    parser.add_argument("--short", action="store_true", help="what CI runs, with time limits for a busy machine")
    parser.add_argument("--laws", default="1234", type=laws, help="some of 1234 (default: all). Without 2, no row needs a second run")
    parser.add_argument("--judge", action="store_true", help="judge the saved records again, and run nothing")
    parser.add_argument("--resume", action="store_true", help="run only what has no saved record")
    parser.add_argument("--list", action="store_true", help="list the names")
    parser.add_argument("--programs", default="build", metavar="FOLDER", help="default: build")
    parser.add_argument("--records", type=pathlib.Path, metavar="FOLDER", help="for records and logs (default: log/drill in --programs)")
    parser.add_argument("--jobs", type=positive, help="the most runs at once (default: 6 for each CPU; 2 with --promise)")
    return parser


def select(options):
    """Rows, and the names of cases. Raises ValueError for a name that is neither."""
    if not options.draw and (options.seed, options.events, options.lean, options.add) != (1, 1, False, []):
        raise ValueError("--seed, --events, --lean and --add need --draw")
    cases = SHORT if options.short else [f"{case.name}/{count}/{members}" for members in ("nodes", "servers")
                                         for case in CASES.values() if members in case.members for count in case.bridge_counts]
    drawn = [rows.Row(row.events, row.options.union(options.add)) for row in rows.draw(options.seed, options.draw, options.events)]
    chosen = [*(rows.make_lean(drawn) if options.lean else drawn), *rows.list_promise() * options.promise, *[*judge.read_known_failures()] * options.known]
    for name in options.names:
        chosen += [case for case in cases if name in case] or [rows.parse(name)]
    if not chosen and not options.known:
        chosen = [*map(rows.parse, SHORT_ROWS * options.short), *cases]
    if options.judge and any(isinstance(row, str) for row in chosen):
        raise ValueError("--judge needs rows, since a case saves no record")
    return [*dict.fromkeys(chosen)]


def run_case(runner, name):
    result = json.loads(runner.run_case(name))
    named = f", named after {result['named_at']:.0f} s: {result['finding'][:140]}" if result.get("named_at") else ""
    problems = [f"{result['problem']}; see {runner.path(name, '.log')}"] if result["problem"] else []
    return Result("FAIL" if problems else "ok", f"outage {result['outage']}{named}", problems)


def obtain(runner, row, options, is_repeat=False):
    path = runner.path(row, ".json.gz")
    if is_repeat or not (options.judge or (options.resume and path.exists())):
        path.unlink(missing_ok=True)
        runner.play(row, "4" in options.laws)
    if not path.exists():
        raise Broken(f"there is no record {path}")
    record = Record.load(path)
    if "4" in options.laws and "figures" not in record.seen:
        raise Broken(f"{path} was recorded without law 4; leave that out of --laws")
    return record


def run_row(runner, row, options):
    """A breach counts only if its runs had enough CPU. A starved run is repeated once."""
    records, starved = {}, []

    def fetch(wanted):
        if wanted not in records or wanted in starved:
            records[wanted] = obtain(runner, wanted, options, wanted in starved)
        return records[wanted]

    for _ in range(1 if options.judge else 2):
        record = fetch(row)
        wanted = law_more.list_lesser_rows(record) if "2" in options.laws else {}
        with concurrent.futures.ThreadPoolExecutor() as pool:
            lesser = dict(zip(wanted, pool.map(fetch, wanted.values()), strict=True))
        ruling = judge.judge(record, lesser)
        breaches = {kind: texts for kind, texts in sorted(ruling.breaches.items()) if kind[0] in options.laws}
        starved = [run.row for run in ([record] if breaches else []) + [*lesser.values()] if run.find_longest_stall() > STARVED_SECONDS]
        if not starved:
            break
    else:
        return Result("STARVED", f"a process waited {records[starved[0]].find_longest_stall()} s for a CPU; use fewer --jobs")
    known = {kind for kind in judge.read_known_failures().get(row, ()) if kind[0] in options.laws}
    harm = {flow: len(times) for flow, times in law_more.list_harm(record).items()}
    missed = sum(harm[flow] for flow in record.publications)
    details = [f"{kind}: {texts[0][:260]}" + f" (and {len(texts) - 1} more)" * (len(texts) > 1) for kind, texts in breaches.items()]
    return Result("FAIL" if set(breaches) - known else "known" if breaches else "ok",
                  f"{sum(harm.values()) - missed} of {len(record.notes['called'])} calls failed, {missed} of {len(record.notes['published'])} publications missed",
                  details + [f"{kind} is in known_failures.txt, and did not show" for kind in sorted(known - set(breaches))], ruling.exceptions, set(breaches))


def report(runner, row, options):
    try:
        result = run_case(runner, row) if isinstance(row, str) else run_row(runner, row, options)
    except Starved as error:
        result = Result("STARVED", str(error))
    except Broken as error:
        result = Result("BROKEN", str(error))
    except Exception:  # noqa: BLE001 - a fault of the judge must not end the other rows
        result = Result("BROKEN", "the drill itself has failed", traceback.format_exc().splitlines())
    if not runner.is_closed:
        print("\n          ".join([f"{result.state:7} {row!s:48} {result.summary}", *result.details]) + "\n", end="", flush=True)
    return result


def summarize(results, seconds):
    for name, reason in EXCEPTIONS.items():
        if counts := [count for result in results if (count := result.exceptions.get(name))]:
            print(f"exception {name:12} {sum(counts):5} times in {len(counts):3} rows: {reason}")
    states = collections.Counter(result.state for result in results)
    print(f"{seconds / 60:.1f} minutes, {sum(os.times()[:4]) / 60:.1f} of CPU; {states['known']} known failures, {states['STARVED']} starved, {states['BROKEN']} broken")
    print(f"{states['ok']} passed, {states['FAIL'] + states['BROKEN']} failed")
    return 1 if states["FAIL"] or states["BROKEN"] else os.EX_TEMPFAIL if states["STARVED"] else 0


def rank(row):
    """A guess of the seconds that a row takes. One that takes a whole site or its path away is likely to need second runs."""
    steps = [] if isinstance(row, str) else play.plan(row)
    seconds = RUN_SECONDS + max((delay + play.count_leave_seconds(row, event) + event.seconds for delay, event in steps), default=0)
    return seconds * (2 if any(not event.host and event.what != "add" for _, event in steps) else 1)


def main():
    parser, began = make_parser(), time.monotonic()
    options = parser.parse_args()
    try:
        chosen = select(options)
    except ValueError as error:
        parser.error(str(error))
    if options.list:
        print(*chosen, sep="\n")
        return 0
    if not options.judge and subprocess.run("unshare --net --mount nft add table ip drill", shell=True, capture_output=True, check=False).returncode:
        print("script/drill is skipped: it needs root, namespaces and nftables")
        return 77
    for name in () if options.judge else ("mpreg-bridge", "mpreg-node", "mpregctl", "tests/ordinary_events.so"):
        if not pathlib.Path(options.programs, name).exists():
            parser.error(f"{options.programs} has no {name}; build it, or give --programs")
    if options.short:
        options.laws = "134"
    if any(str(row).startswith("upgrade/") for row in chosen):
        subprocess.run(["script/released", "--build", RELEASE], stdout=subprocess.DEVNULL, check=True)
    for number in (signal.SIGHUP, signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: sys.exit("interrupted; --resume goes on with the saved records"))
    if not options.judge:
        print("servers and clients:", "MPREG's own" if dialects.checkout() else "stand-ins", "of version", dialects.VERSION, flush=True)
    chosen.sort(key=rank, reverse=True)  # so that no long row runs alone at the end
    jobs = 1 if options.judge else options.jobs or (12 if options.short else os.cpu_count() * (2 if options.promise else 6))
    runner = Runner(options.programs, options.records or pathlib.Path(options.programs, "log/drill"), jobs, options.short)
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool, contextlib.closing(runner):
        results = list(pool.map(lambda row: report(runner, row, options), chosen))
    if options.update_known:
        found = {row: result.breaches for row, result in zip(chosen, results, strict=True) if result.breaches is not None}
        judge.KNOWN_FAILURES.write_text(judge.update_known_failures(judge.KNOWN_FAILURES.read_text(encoding="utf-8"), found, options.laws), encoding="utf-8")
    return summarize(results, time.monotonic() - began)


if __name__ == "__main__":
    sys.exit(main())
