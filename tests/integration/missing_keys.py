# SPDX-License-Identifier: Apache-2.0
"""missing_keys.py - find the lookups of mpregctl whose key the route does not have (src/ctl/common/ctl_keys.h)."""
import contextlib
import os
import re
import tempfile
from pathlib import Path
from unittest import mock

OPTIONAL_KEYS = Path(__file__).with_name("optional_keys.txt")
RECORDS = Path(__file__).parent.parent / "released" / "record"


def recorded_keys():
    """The keys that the releases have shown, each with its route."""
    return {f"{route} .{path}" for file in RECORDS.glob("*/admin.txt")
            for route, path in re.findall(r"(?:GET|POST) (\S+): field (\S+)", file.read_text(encoding="utf-8"))}


def optional_keys():
    """A pattern for each line of the file."""
    for line in OPTIONAL_KEYS.read_text(encoding="utf-8").splitlines():
        if line and not line.startswith("#"):
            route, place, *keys = map(re.escape, line.split())
            pattern = rf"{route} {place.removesuffix(re.escape('.'))}\.({'|'.join(keys)})"
            yield re.compile(pattern.replace(r"\*", r"\S*"))


@contextlib.contextmanager
def watching():
    """Yields a list. After the block, it has a message for each wrong key of the runs of mpregctl in that block."""
    wrong = []
    with tempfile.NamedTemporaryFile("r", encoding="utf-8", errors="replace") as log, mock.patch.dict(os.environ, MPREG_MISSING_KEYS=log.name):
        yield wrong
        patterns = list(optional_keys())
        lines = re.sub(r"/v1/links/[^/ ]+/", "/v1/links/NAME/", re.sub(r"\?\S*", "", log.read())).splitlines()  # as the records name routes
        wrong += [f"mpregctl reads {line}, which the answer lacks: correct the key, or list it in {OPTIONAL_KEYS.name}"
                  for line in sorted(set(lines) - recorded_keys()) if not any(pattern.fullmatch(line) for pattern in patterns)]
