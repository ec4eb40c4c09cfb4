#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""check_keys.py [ROOT] - every key of node.yaml and bridge.yaml has a consumer.

The tables in src/config name the struct member that each key fills. In a copy of the headers those members are marked as
deprecated, so the compiler lists each function that uses one. A consumer is such a function in a daemon, unless it only validates:
in src/config, that is one that has `errors` or a `loader`. A key that fills `live` goes to the engine as it is, so its consumer
must be there. Prints one line a fault and exits 1; or one line and exits 0.
"""
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

KEY = re.compile(r'YAML_(?!GROUP\(|SHAPE\()[A-Z]+\(\s*struct (\w+),\s*(\w+),[^"]*"(\w+)"')
LIVE_KEY = re.compile(r'YAML_[A-Z]+\(\s*struct config_(\w+),\s*live\.(\w+),\s*"(\w+)"')

# Keys that a validating function converts, and the member that must have a consumer in their place.
CONVERTED = {"config_alert.window": "config_alert.window_value", "config_alert.functions": "config_alert.patterns"}
# Functions that report errors, but whose job is to build what the daemon runs.
BUILDERS = ("config_spec_make(", "find_workers(")


def mark(headers: dict[str, str], member: str) -> None:
    struct, name = member.split(".")
    pattern = rf"(^struct {struct} \{{(?:(?!^\}};).)*?[\s*]{name});"
    for file, text in headers.items():
        headers[file] = re.sub(pattern, rf'\1 __attribute__((deprecated("KEY {member}")));', text, count=1, flags=re.DOTALL | re.MULTILINE)


def validates(source: Path, line: int) -> bool:
    """Also true of what is outside a function, such as the tables."""
    lines = source.read_text(encoding="utf-8").splitlines()[:line]
    brace = max((i for i, text in enumerate(lines) if text in ("{", "}")), default=0)
    signature = "\n".join(lines[:brace]).rsplit("\n\n", 1)[-1]
    reports = re.search(r"\*(errors|loader)\b", signature) is not None and not any(name in signature for name in BUILDERS)
    return lines[brace] != "{" or (source.parent.name == "config" and reports)


def check_live_keys(src: Path) -> list[str]:
    return [f"src/config/{file.name}: nothing in src/{engine} uses the key '{key}' (live.{member})"
            for file in sorted(src.glob("config/*.c")) for engine, member, key in LIVE_KEY.findall(file.read_text(encoding="utf-8"))
            if not any(re.search(rf"\blive(\.|->){member}\b", user.read_text(encoding="utf-8")) for user in src.glob(f"{engine}/**/*.c"))]


def main() -> int:
    src = Path(sys.argv[1] if len(sys.argv) > 1 else Path(__file__).resolve().parent.parent) / "src"
    keys = {f"{struct}.{member}": (file.name, key) for file in sorted(src.glob("config/*.c"))
            for struct, member, key in KEY.findall(file.read_text(encoding="utf-8"))}
    headers = {file.name: re.sub(r"/\*.*?\*/", "", file.read_text(encoding="utf-8"), flags=re.DOTALL) for file in src.glob("config/*.h")}
    for member in {*keys, *CONVERTED.values()}:
        mark(headers, member)
    sources = [str(file) for pattern in ("config/*.c", "app/*.c", "admin/**/*.c") for file in src.glob(pattern)
               if re.search(r"config|rule->", file.read_text(encoding="utf-8"))]
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "config").mkdir()
        Path(folder, "base").mkdir()
        Path(folder, "base", "build_info.h").touch()  # CMake makes it
        for name, text in headers.items():
            Path(folder, "config", name).write_text(text, encoding="utf-8")
        said = subprocess.run(["gcc", "-fsyntax-only", "-fno-diagnostics-show-caret", "-ftrack-macro-expansion=0", "-D_GNU_SOURCE",
                               "-iquote", folder, "-iquote", str(src), *sources],
                              capture_output=True, text=True, check=False, env={**os.environ, "LC_ALL": "C"}).stderr
    used = {member for file, line, member in re.findall(r"^(.+\.c):(\d+):.* KEY (\S+)", said, re.MULTILINE) if not validates(Path(file), int(line))}
    faults = [f"src/config/{file}: nothing uses the key '{key}' ({member})" for member, (file, key) in keys.items()
              if CONVERTED.get(member, member) not in used] + check_live_keys(src)
    print("\n".join(faults) or f"keys: ok ({len(keys)} keys)")
    return 1 if faults or not keys else 0


if __name__ == "__main__":
    sys.exit(main())
