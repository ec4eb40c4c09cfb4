# SPDX-License-Identifier: Apache-2.0
"""Compares what clients saw in two layouts, and finds each difference in the manual's table. Needs no MPREG."""
import dataclasses
import fnmatch
import pathlib
import re

PAGE = pathlib.Path(__file__).resolve().parents[3] / "docs/reference/differences.md"
HEADING = "# Differences from one cluster"
ANCHOR = "single"


@dataclasses.dataclass(frozen=True)
class Difference:
    layout: str
    key: str  # the label, and the place in the program
    label: str
    traits: tuple
    anchor_value: object
    value: object

    def __str__(self):
        return f"{self.key} [{' '.join(self.traits)}]\n      {ANCHOR}: {self.anchor_value}\n      {self.layout}: {self.value}"


def comparable(anchor, other):
    """The keys that both layouts observed. What gets no answer in one cluster sets no standard."""
    return [key for key in anchor if key in other and anchor[key]["answered"]]


def differences(results):
    """All differences of a run from its single cluster. A world that failed is one, even if that is the single cluster."""
    anchor = results[ANCHOR]["observations"]
    for layout, result in results.items():
        if "error" in result:
            yield Difference(layout, "world", "world", (), results[ANCHOR].get("error", "runs"), result["error"])
        for key in comparable(anchor, result["observations"]):
            expected, seen = anchor[key], result["observations"][key]
            differs = seen["value"] > expected["limit"] if "limit" in expected else seen["value"] != expected["value"]
            # A scene that fails alike in all layouts compares nothing, which must not pass for agreement.
            if differs or (layout == ANCHOR and seen["label"].startswith("scene.") and seen["value"] != '"completes"'):
                yield Difference(layout, key, seen["label"], tuple(seen["traits"]), expected["value"], seen["value"])


def count_comparisons(results):
    return sum(len(comparable(results[ANCHOR]["observations"], result["observations"])) for layout, result in results.items() if layout != ANCHOR)


def read_selectors(page):
    """The code spans in the last column of the table of differences."""
    section = page.split(HEADING + "\n")[1].split("\n## ")[0]
    rows = [line for line in section.splitlines() if line.startswith("|")][2:]
    return [selector for row in rows for selector in re.findall(r"`([^`]+)`", row.rstrip("| ").rsplit("|", 1)[1])]


def matches(pattern, text):
    """Shell wildcards, and alternatives in braces."""
    if braces := re.fullmatch(r"(.*?)\{(.*?)\}(.*)", pattern):
        return any(matches(braces[1] + choice + braces[3], text) for choice in braces[2].split(","))
    return fnmatch.fnmatchcase(text, pattern)


def selects(selector, difference):
    """A selector is a pattern for the label, then one for each trait that the difference must have.

    Only the labels cluster.* are about the layout `beside`. Any other difference there is a harm that no selector excuses.
    """
    label, *traits = selector.split()
    if difference.layout != ("beside" if difference.label.startswith("cluster.") else "split"):
        return False
    return matches(label, difference.label) and all(any(matches(pattern, trait) for trait in difference.traits) for pattern in traits)
