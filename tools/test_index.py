"""test_index.py - find the tests that a name stands for. CONTRIBUTING.md lists the kinds of names."""
from __future__ import annotations

import dataclasses
import difflib
import fnmatch
import functools
import re
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
C_KINDS = ("unit", "property", "golden")
FILE_PATTERNS = ("unit/**/test_*.c", "property/prop_*.c", "golden/*.c", "fuzz/fuzz_*.c", "integration/test_*.py")
# These need packages, released programs or Helm, so they run with their whole step of script/test. The first match counts.
STEP_OF_FILES = {
    "kube/*": "chart",
    "package/installation": "installation",
    "package/portable": "portable",
    "package/*": "package",
    "released/stored*.py": "released",
    "released/*": "released-link",
}
C_TEST = re.compile(r"(?m)^TEST(?:_LOOP|_IF)?\(\s*(\w+)")
PYTHON_TEST = re.compile(r"(?m)^(?:    def (?=test_)|class )(\w+)")


class SelectionError(Exception):
    """A name stands for no test. The text is for the user."""


@dataclasses.dataclass(frozen=True, order=True)
class Test:
    file: str  # below tests/ and without its suffix, such as unit/base/test_map; a scenario is sim/NAME
    name: str = ""  # empty for all tests of the file
    step: str = ""  # see STEP_OF_FILES

    @property
    def kind(self) -> str:
        return "step" if self.step else self.file.partition("/")[0]

    @property
    def stem(self) -> str:
        return self.file.rpartition("/")[2]

    def __str__(self) -> str:
        return f"{self.file}.{self.name}" if self.name else self.file


def table_names(path: Path, table: str) -> list[str]:
    """The string that begins each row of a C array."""
    rows = path.read_text().partition(f" {table}[] = {{")[2].partition("};")[0]
    return re.findall(r'{\s*"([^"]+)"', rows)


@functools.cache
def files() -> dict[Test, Path]:
    """Each test file and scenario, with its source."""
    folder = ROOT / "tests"
    steps = {path: "" for pattern in FILE_PATTERNS for path in folder.glob(pattern)}
    for pattern, step in STEP_OF_FILES.items():
        for path in folder.glob(pattern):
            if path.is_file() and b"    def test_" in path.read_bytes():
                steps.setdefault(path, step)
    found = {Test(str(path.relative_to(folder).with_suffix("")), step=step): path for path, step in steps.items()}
    for path in folder.glob("sim/sim_main.c"):
        found.update({Test(f"sim/{name}"): path for name in table_names(path, "scenarios")})
    return found


@functools.cache
def integration_ids() -> list[str]:
    """MODULE.CLASS.METHOD of each integration test. The runner lists them, since a class may inherit its tests."""
    done = subprocess.run([ROOT / "tests/integration/run", "--list"], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise SelectionError(f"the integration tests cannot be listed:\n{done.stdout}{done.stderr}")
    return done.stdout.split()


def tests_in(file: Test) -> list[Test]:
    path = files()[file]
    if file.kind == "integration":
        names = [name.partition(".")[2] for name in integration_ids() if name.startswith(f"{file.stem}.")]
    elif file.kind == "property":
        names = table_names(path, "properties")
    else:
        names = (PYTHON_TEST if file.step else C_TEST).findall(path.read_text())
    return [dataclasses.replace(file, name=name) for name in names]


@functools.cache
def rooms() -> dict[str, list[str]]:
    """Each folder of src/ that has a README, with the names in its paragraph `Tests:`."""
    found = {}
    for readme in sorted(ROOT.glob("src/*/**/README.md")):
        paragraph = "".join(re.findall(r"(?m)^Tests:(?:.+\n?)+", readme.read_text()))
        found[str(readme.parent.relative_to(ROOT / "src"))] = re.findall(r"`([^`]+)`", paragraph)
    return found


def find_files(pattern: str) -> set[Test]:
    """By name, KIND/NAME, path or folder below tests/. A wildcard does not match a slash."""
    pattern = re.sub(r"^tests/|\.(c|py)$", "", pattern)
    return {file for file in files() for name in (file.stem, f"{file.kind}/{file.stem}", file.file)
            if file.file.startswith(f"{pattern}/") or (name.count("/") == pattern.count("/") and fnmatch.fnmatchcase(name, pattern))}


def find_tests(name: str) -> set[Test]:
    """By [FILE.]TEST, where a Python TEST is CLASS, METHOD or CLASS.METHOD."""
    prefix, _, rest = name.partition(".")
    scope = find_files(prefix) if rest else set()
    wanted = rest if scope else name
    # Listing the integration tests takes seconds, so it is left out for a name that cannot be Python's.
    may_be_python = re.match("test|[A-Z]", wanted)
    return {test for file in scope or files() if may_be_python or file.kind in C_KINDS
            for test in tests_in(file) if f".{wanted}." in f".{test.name}."}


def room_tests(room: str) -> set[Test]:
    if not rooms()[room]:
        raise SelectionError(f"src/{room}/README.md: no line `Tests:` names the tests of this folder")
    tests: set[Test] = set()
    for name in rooms()[room]:
        found = find_files(name)
        if not found:
            raise SelectionError(f"src/{room}/README.md: there is no test file or scenario '{name}'")
        tests |= found
    return tests


@functools.cache
def sources() -> list[str]:
    return [str(path.relative_to(ROOT / "src")) for path in ROOT.glob("src/**/*")]


def find_source(name: str) -> set[Test]:
    """By the path of a folder or file in src/, or by the end of that path."""
    exact = name.removeprefix("src/")
    paths = [exact] if exact in sources() else [path for path in sources() if path.endswith(f"/{name}")]
    paths = [path for path in paths if path in rooms()] or paths
    if len(paths) > 1:
        raise SelectionError(f"'{name}' is ambiguous; choose one of: {', '.join(sorted(paths))}")
    if not paths:
        return set()
    path = Path(paths[0])
    room = next((str(folder) for folder in (path, *path.parents) if str(folder) in rooms()), None)
    if room is None:
        raise SelectionError(f"no README names the tests of src/{path}")
    tests = room_tests(room)
    if path.suffix not in (".c", ".h"):
        return tests
    in_c = {test for test in tests if test.kind in C_KINDS}
    own = re.compile(rf"(test|prop)_({path.parts[0]}_)?{re.escape(path.stem)}(_\w+)?")
    return {test for test in in_c if own.fullmatch(test.stem)} or in_c or tests


def suggestions(name: str, steps: list[str]) -> list[str]:
    known = {*steps, *rooms(), *(Path(path).name for path in sources()), *(file.stem for file in files())}
    known |= {part for file in files() for test in tests_in(file) for part in test.name.split(".")}
    word = re.split(r"/|\.(?![ch]$)", name.removesuffix(".py"))[-1]
    containing = sorted((other for other in known if word and word in other), key=lambda other: (len(other), other))
    return list(dict.fromkeys(difflib.get_close_matches(word, known, cutoff=0.7) + containing))[:6]


def select(name: str, steps: list[str]) -> set[Test]:
    """Never empty. `steps` are only suggested for an unknown name."""
    name = name.removeprefix(f"{ROOT}/").removeprefix("./").rstrip("/")
    found = find_source(name) or find_files(name) or find_tests(name)
    if not found:
        similar = "".join(f"\n    {other}" for other in suggestions(name, steps))
        raise SelectionError(f"there is no step, test, test file, room or scenario '{name}'"
                             + (f". Similar names:{similar}" if similar else "; see script/test --help"))
    return found
