#!/usr/bin/env python3
"""check_versions.py - each release has one version and one date.

CHANGELOG.md and debian/changelog list the same releases with the same dates. The newest version is that of CMakeLists.txt
and of the Helm chart. Prints one line for each difference and exits 1, or one line and exits 0.
"""
from __future__ import annotations

import argparse
import email.utils
import pathlib
import re
import subprocess
import sys
from collections.abc import Iterator

UNRELEASED = "unreleased"
PROGRAMS = ("mpreg-bridge", "mpreg-node", "mpregctl")
VERSION_FIELDS = (
    ("CMakeLists.txt", r"^project\(\S+ VERSION (\S+)"),
    ("deploy/helm/Chart.yaml", r"^version: \"?([^\s\"]+)"),
    ("deploy/helm/Chart.yaml", r"^appVersion: \"?([^\s\"]+)"),
)


def read_changelog(root: pathlib.Path) -> list[tuple[str, str]]:
    """(version, date) of each release, the newest first."""
    headings = re.findall(r"(?m)^## (.*)$", (root / "CHANGELOG.md").read_text())
    return [(version, date) for version, _, date in (heading.partition(" - ") for heading in headings)]


def read_debian(root: pathlib.Path) -> list[tuple[str, str]]:
    entries = re.findall(r"(?ms)^\S+ \((.*?)\).*?^ -- .*?>  (.*?)$", (root / "debian/changelog").read_text())
    return [(version, email.utils.parsedate_to_datetime(date).date().isoformat()) for version, date in entries]


def compare_changelogs(releases: list[tuple[str, str]], debian: list[tuple[str, str]]) -> Iterator[str]:
    versions = [version for version, _ in releases]
    if len(set(versions)) < len(versions) or versions != [version for version, _ in debian]:
        yield f"debian/changelog has {', '.join(version for version, _ in debian)}, but CHANGELOG.md has {', '.join(versions)}"
        return
    for index, ((version, date), (_, debian_date)) in enumerate(zip(releases, debian, strict=True)):
        # Debian's format needs a date for the coming release too.
        if date != debian_date and (index > 0 or date != UNRELEASED):
            yield f"{version} is dated {date!r} in CHANGELOG.md, but {debian_date!r} in debian/changelog"


def find_versions(root: pathlib.Path, programs: pathlib.Path | None) -> Iterator[tuple[str, str]]:
    """(place, version) for each place that names the present version."""
    for name, pattern in VERSION_FIELDS:
        found = re.search(pattern, (root / name).read_text(), re.MULTILINE)
        yield name, found[1] if found else "none"
    if programs is not None:
        for name in PROGRAMS:
            said = subprocess.run([programs / name, "--version"], capture_output=True, text=True, check=True).stdout
            yield f"{name} --version", said.split()[1]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--root", type=pathlib.Path, default=pathlib.Path(__file__).resolve().parent.parent, help="the source tree")
    parser.add_argument("--programs", type=pathlib.Path, help="also ask the programs in this folder")
    parser.add_argument("--tag", help="this tag, such as v1.2.3, must name the newest version, which must have a date")
    options = parser.parse_args()
    releases = read_changelog(options.root)
    version, date = releases[0]
    faults = list(compare_changelogs(releases, read_debian(options.root)))
    faults += [f"{place} has the version {found}, but CHANGELOG.md has {version}"
               for place, found in find_versions(options.root, options.programs) if found != version]
    if options.tag is not None and (options.tag != f"v{version}" or date == UNRELEASED):
        faults.append(f"the tag is {options.tag}, but the newest entry of CHANGELOG.md is {version} - {date}")
    print("\n".join(faults) or f"versions: ok ({version}, {date})")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
