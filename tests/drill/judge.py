# SPDX-License-Identifier: Apache-2.0
"""The four laws as one pure function of a row's records, and the list of known failures."""
import pathlib

import law_books
import law_figures
import law_more
import law_verdict
import rows
from ruling import Ruling

KNOWN_FAILURES = pathlib.Path(__file__).with_name("known_failures.txt")
UNEXPLAINED = "# the cause is not known"


def judge(record, lesser_records):
    """lesser_records: those of law_more.list_lesser_rows(), by option."""
    ruling = Ruling()
    law_books.judge(record, ruling)
    law_more.judge(record, lesser_records, ruling)
    law_verdict.judge(record, ruling)
    law_figures.judge(record, ruling)
    return ruling


def read_known_failures():
    """row -> its kinds of breaches."""
    known = {}
    for line in KNOWN_FAILURES.read_text(encoding="utf-8").splitlines():
        if line and not line.startswith("#"):
            name, *kinds = line.split()
            known.setdefault(rows.parse(name), set()).update(kinds)
    return known


def update_known_failures(text, found, laws):
    """The list after a run that judged these laws. found: row -> its kinds of breaches. Other rows and laws stay, and a cause goes with its last row."""
    head, _, body = text.partition("\n\n")
    causes, cause, new = {}, UNEXPLAINED, {row: set(kinds) for row, kinds in found.items()}
    for line in filter(None, body.splitlines()):
        if line.startswith("#"):
            cause = line
            continue
        name, *kinds = line.split()
        row = rows.parse(name)
        new.get(row, set()).difference_update(kinds)
        if left := [kind for kind in kinds if kind[0] not in laws or kind in found.get(row, kinds)]:
            causes.setdefault(cause, []).append(" ".join([name, *left]))
    for line in sorted(" ".join([str(row), *sorted(kinds)]) for row, kinds in new.items() if kinds):
        causes.setdefault(UNEXPLAINED, []).append(line)
    return "\n\n".join([head.rstrip(), *("\n".join([cause, *lines]) for cause, lines in causes.items())]) + "\n"
