# SPDX-License-Identifier: Apache-2.0
"""Run generated programs in one MPREG cluster and across bridges, and compare what clients see (tests/reference/README.md)."""
import argparse
import collections
import contextlib
import json
import pathlib
import shutil
import signal
import sys
import tempfile

import compare
import launcher
import program as programs
from deployment import DEPLOYMENTS
from loguru import logger
from play import Pool, Run

SHOWN_BY_LABEL = 3


def parse_arguments():
    parser = argparse.ArgumentParser(prog="tests/reference/differential/run", description=__doc__)
    parser.add_argument("programs", type=pathlib.Path, metavar="PROGRAMS", help="the folder with mpreg-bridge and mpregctl")
    parser.add_argument("cases", nargs="+", metavar="CASE", help="a seed, a range such as 1-300, or a file with a program")
    parser.add_argument("--print", action="store_true", help="print the programs, and run nothing")
    parser.add_argument("--shrink", metavar="LABEL", help="print the smallest program found that keeps an unlisted difference with this label")
    parser.add_argument("--only", metavar="KIND,…", help="keep only these scenes: " + ", ".join(programs.SCENES))
    parser.add_argument("--deployment", choices=DEPLOYMENTS, help="use this one in all programs; all but loopback need root")
    parser.add_argument("--once", action="store_true", help="do not run a program again to confirm its differences")
    parser.add_argument("--jobs", type=int, default=16, help="programs at once (default: 16)")
    parser.add_argument("--keep", type=pathlib.Path, metavar="FOLDER", help="keep logs and observations in this new folder")
    return parser.parse_args()


def load_runs(cases, only, deployment):
    for case in cases:
        first, _, last = case.partition("-")
        if first.isdigit():
            named = [(str(seed), programs.generate(seed)) for seed in range(int(first), int(last or first) + 1)]
        else:
            named = [(pathlib.Path(case).stem, json.loads(pathlib.Path(case).read_bytes()))]
        for name, program in named:
            program["scenes"] = [scene for scene in program["scenes"] if not only or scene["kind"] in only.split(",")]
            program.update({"deployment": deployment} if deployment else {})
            if program["scenes"]:
                yield Run(name, program, programs.layouts(program))


def unlisted(run, selectors):
    return [difference for difference in compare.differences(run.results) if not any(compare.selects(selector, difference) for selector in selectors)]


def report(name, verdict, differences):
    """Show the first differences of each label. One cause often has many."""
    print(f"{name}: {verdict}")
    shown = collections.Counter()
    for difference in differences:
        shown[difference.label] += 1
        if shown[difference.label] <= SHOWN_BY_LABEL:
            print(f"    {difference}")
    for label, count in shown.items():
        if count > SHOWN_BY_LABEL:
            print(f"    and {count - SHOWN_BY_LABEL} more of {label}")
    sys.stdout.flush()


def check(pool, waiting, selectors, confirms):
    """Run all programs. MPREG is not deterministic, so a program fails only if a second run shows one of its differences again."""
    verdicts, uses, first_differences, comparisons = collections.Counter(), collections.Counter(), {}, 0
    for run in pool.play(waiting):
        name, found = run.name.removesuffix(".again"), unlisted(run, selectors)
        if name in first_differences:
            again = {(difference.layout, difference.key) for difference in found}
            repeated = [difference for difference in first_differences[name] if (difference.layout, difference.key) in again]
            verdict, found = ("failed", repeated) if repeated else ("unstable", first_differences[name] + found)
        else:
            comparisons += compare.count_comparisons(run.results)
            uses.update(selector for difference in compare.differences(run.results) for selector in selectors if compare.selects(selector, difference))
            if found and confirms:
                first_differences[name] = found
                waiting.insert(0, Run(f"{name}.again", run.program, sorted({compare.ANCHOR} | {difference.layout for difference in found})))
                continue
            verdict = "failed" if found else "passed"
        if verdict == "failed" and any(difference.layout == compare.ANCHOR for difference in found):
            verdict = "void"
        verdicts[verdict] += 1
        report(f"{name} ({run.program.get('deployment', 'loopback')})", verdict, found)
    for selector in selectors:
        print(f"{uses[selector]:6} listed as {selector}")
    print(f"{comparisons} observations compared; {verdicts['unstable']} programs differed in only one of two runs; "
          f"{verdicts['void']} did not complete in one cluster")
    print(f"{verdicts['passed']} passed, {verdicts['failed']} failed")
    return 1 if verdicts["failed"] or not verdicts["passed"] else 0


def shrink(pool, run, selectors, label):
    """Take the first simpler program that keeps the difference, until there is none."""
    def first_that_differs(runs):
        with contextlib.closing(pool.play(runs)) as finished:
            for candidate in finished:
                if found := [difference for difference in unlisted(candidate, selectors) if compare.matches(label, difference.label)]:
                    return candidate, found
        return None

    best, step = None, 0
    candidates = [run]
    while result := first_that_differs(candidates):
        best, found = result
        step += 1
        report(f"step {step}", "\n" + programs.to_text(best.program), found)
        layouts = sorted({compare.ANCHOR, found[0].layout})
        candidates = [Run(f"{run.name}.{step}.{number}", simpler, layouts) for number, simpler in enumerate(programs.simplifications(best.program))]
    print("no simpler program differs" if best else f"{run.name} has no unlisted difference {label}")
    return 0 if best else 1


def main():
    options = parse_arguments()
    runs = list(load_runs(options.cases, options.only, options.deployment))
    if options.print:
        print(*(programs.to_text(run.program) for run in runs), sep="\n")
        return 0
    selectors = compare.read_selectors(compare.PAGE.read_text(encoding="utf-8"))
    folder = options.keep or pathlib.Path(tempfile.mkdtemp(prefix="differential-"))
    pool = Pool(options.programs.resolve(), folder.resolve(), options.jobs)
    logger.remove()
    launcher.preload()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        return shrink(pool, runs[0], selectors, options.shrink) if options.shrink else check(pool, runs, selectors, not options.once)
    finally:
        if not options.keep:
            shutil.rmtree(folder, ignore_errors=True)


sys.exit(main())
