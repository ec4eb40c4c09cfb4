# SPDX-License-Identifier: Apache-2.0
"""The three laws as one pure function of a row's records, and the list of known failures."""
import pathlib

import law_books
import law_more
import law_verdict
import rows
from ruling import Ruling

KNOWN_FAILURES = pathlib.Path(__file__).with_name("known_failures.txt")


def judge(record, lesser_records):
    """lesser_records: those of law_more.list_lesser_rows(), by option."""
    ruling = Ruling()
    law_books.judge(record, ruling)
    law_more.judge(record, lesser_records, ruling)
    law_verdict.judge(record, ruling)
    return ruling


def read_known_failures():
    """row -> its kinds of breaches."""
    known = {}
    for line in KNOWN_FAILURES.read_text(encoding="utf-8").splitlines():
        if line and not line.startswith("#"):
            name, *kinds = line.split()
            known.setdefault(rows.parse(name), set()).update(kinds)
    return known
