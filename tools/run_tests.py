#!/usr/bin/env python3
"""run_tests.py [--list] NAME… - build and run the tests that these names stand for. This is `script/test NAME`.

Prints one line for each program, with its output if it failed, and ends with `N passed, N failed`.
Exits with 1 if anything failed, with 64 for an unknown name, and with 77 if all tests were skipped.
"""
from __future__ import annotations

import os
import re
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

sys.dont_write_bytecode = True
from test_index import C_KINDS, ROOT, SelectionError, Test, select

SCENARIO_SEEDS = 3
BOOTSTRAP_WITHOUT_APT = 77
ALL_SKIPPED = 77


class Job(NamedTuple):
    label: str
    command: list[str]
    target: str = ""  # of the build
    runs_alone: bool = False


def job_of(test: Test) -> Job:
    if test.kind in C_KINDS:
        arguments = [test.name] if test.name else []
        return Job(str(test), ["timeout", "--foreground", "600", f"build/tests/{test.kind}/{test.stem}", *arguments], f"{test.kind}_{test.stem}")
    if test.kind == "sim":
        return Job(str(test), ["build/mpreg-sim", "--scenario", test.stem, "--count", str(SCENARIO_SEEDS)], "mpreg-sim")
    if test.kind == "fuzz":
        return Job(str(test), ["script/fuzz", "--same", test.stem], runs_alone=True)
    return Job(f"step {test.step}", ["script/test", test.step], runs_alone=True)


def jobs_of(tests: list[Test]) -> list[Job]:
    jobs = {job.label: job for job in (job_of(test) for test in tests if test.kind != "integration")}
    # One run for all integration tests, since their runner shares out the ports.
    if modules := [test for test in tests if test.kind == "integration"]:
        patterns = [rf"^{test.stem}\." + (f"{test.name}$" if test.name else "") for test in modules]
        label = str(modules[0]) if len(modules) == 1 else " ".join(dict.fromkeys(test.file for test in modules))
        jobs[label] = Job(label, ["tests/integration/run", "build", *patterns], "programs", runs_alone=True)
    return list(jobs.values())


def capture(command: list[str]) -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace", check=False)


def is_configured() -> bool:
    if not (ROOT / "build/build.ninja").exists():
        return False
    cache = (ROOT / "build/CMakeCache.txt").read_text()
    return all(re.search(rf"(?m)^{setting}$", cache) for setting in (r"CMAKE_BUILD_TYPE:\w+=Quick", r"BUILD_TESTING:\w+=(ON|TRUE)"))


def build(targets: set[str]) -> bool:
    configured = is_configured()
    if "programs" in targets or not configured:
        options = ["--with-all-tests" if "programs" in targets else "--with-tests"]
        if subprocess.call(["script/bootstrap", *options]) not in (0, BOOTSTRAP_WITHOUT_APT):
            return False
    if not configured and subprocess.call(["cmake", "--preset", "quick"], env={"CC": "gcc", **os.environ}, stdout=subprocess.DEVNULL) != 0:
        return False
    # On a terminal, Ninja shows its progress in one line.
    return subprocess.call(["ninja", *([] if sys.stdout.isatty() else ["--quiet"]), *sorted(targets)], cwd="build") == 0


def count(output: str, status: int) -> tuple[int, int]:
    """Passed and failed tests, by the program's last summary. A program that failed counts at least one failure."""
    passed = failed = 0
    for line in output.splitlines():
        if found := re.fullmatch(r"(\d+) passed, (\d+) failed", line):
            passed, failed = int(found[1]), int(found[2])
        elif found := re.fullmatch(r"\d+%: Checks: (\d+), Failures: (\d+), Errors: (\d+)", line):
            failed = int(found[2]) + int(found[3])
            passed = int(found[1]) - failed
    return passed, max(failed, int(status != 0))


def run(job: Job) -> tuple[int, int]:
    began = time.monotonic()
    done = capture(job.command)
    passed, failed = count(done.stdout, done.returncode)
    verdict = "FAIL" if failed else "ok" if passed else "skip"
    text = f"{verdict:4}  {time.monotonic() - began:6.1f} s  {passed:4} passed  {job.label}\n"
    if verdict != "ok":
        text += "".join(f"  | {line}\n" for line in done.stdout.splitlines())
    print(text, end="", flush=True)
    return passed, failed


def main(arguments: list[str]) -> int:
    os.chdir(ROOT)
    steps = capture(["script/test", "--list"]).stdout.split()
    try:
        selected = {test for name in arguments if name != "--list" for test in select(name, steps)}
    except SelectionError as error:
        print(f"script/test: {error}", file=sys.stderr)
        return os.EX_USAGE
    tests = sorted(test for test in selected if not test.name or Test(test.file) not in selected)
    if "--list" in arguments:
        print(*tests, sep="\n")
        return 0
    jobs = jobs_of(tests)
    targets = {job.target for job in jobs if job.target}
    if targets and not build(targets):
        print("0 passed, 1 failed")
        return 1
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        counts = list(pool.map(run, [job for job in jobs if not job.runs_alone]))
    counts += [run(job) for job in jobs if job.runs_alone]
    passed, failed = (sum(pair[column] for pair in counts) for column in (0, 1))
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0 if passed else ALL_SKIPPED


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except KeyboardInterrupt:
        sys.exit(130)
