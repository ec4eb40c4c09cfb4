# SPDX-License-Identifier: Apache-2.0
"""commands.py - runs an operator's commands in the sandbox, and reads those of the documentation."""
import pathlib
import re
import subprocess
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
VERSION = re.search(r"^appVersion: (.*)$", (ROOT / "deploy/helm/Chart.yaml").read_text(), re.MULTILINE)[1]
RELEASE = (ROOT / "tests/released/release.txt").read_text().strip()
REPOSITORY = "localhost/mpreg-bridge"
PATIENCE_SECONDS = 300


def attempt(command, text=None):
    """The finished process; its stdout has both outputs."""
    return subprocess.run(["bash", "-o", "pipefail", "-ec", command], input=text or "", stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, timeout=2 * PATIENCE_SECONDS, check=False)


def sh(command, text=None):
    done = attempt(command, text)
    assert done.returncode == 0, f"{command}\nexit {done.returncode}: {done.stdout[-3000:]}"
    return done.stdout


def until(what, probe, seconds=PATIENCE_SECONDS):
    """The first true result of probe(). A failed assertion counts as not yet."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            if seen := probe():
                return seen
        except (AssertionError, OSError) as error:
            seen = error
        assert time.monotonic() < deadline, f"not seen in time: {what}; last: {seen}"
        time.sleep(1)


def documented(page, heading, prefix):
    """The commands that begin with `prefix`, a regular expression, in the code blocks of a section."""
    section = (ROOT / page).read_text().partition(f"\n## {heading}\n")[2].partition("\n## ")[0]
    return re.findall(rf"^ {{4,}}((?:{prefix}).*)$", re.sub(r"\\\n *", "", section), re.MULTILINE)


def edit(path, old, new):
    path = pathlib.Path(path)
    assert old in path.read_text(), f"{path} lacks {old!r}"
    path.write_text(path.read_text().replace(old, new))
