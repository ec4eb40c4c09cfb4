#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""bundle.py TOOLCHAIN PREFIX - give the programs in PREFIX/bin their libraries from the conda environment TOOLCHAIN.

The libraries go to PREFIX/lib/mpreg. Their licences, versions and checksums go to PREFIX/share/licenses/mpreg.
"""
import hashlib
import json
import re
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

GLIBC = re.compile(r"(lib(c|m|dl|rt|pthread|resolv|util)|ld-linux.*)\.so")
# OpenSSL and Kerberos load configuration and modules from below their prefix, so it must be a folder that only root can make.
RUNTIME_PREFIX = b"/usr/lib/mpreg"


def run(*command: object) -> str:
    return subprocess.run(list(map(str, command)), stdout=subprocess.PIPE, text=True, check=True).stdout


def find_libraries(toolchain: Path, programs: list[Path]) -> list[str]:
    """All that the programs load, except glibc."""
    names: set[str] = set()
    waiting = list(programs)
    while waiting:
        for name in run(toolchain / "bin/patchelf", "--print-needed", waiting.pop()).split():
            if name not in names and not GLIBC.match(name):
                names.add(name)
                waiting.append(toolchain / "lib" / name)
    return sorted(names)


def relocate(toolchain: Path, file: Path, search_path: str) -> None:
    """Remove the toolchain's path from a program or library. Each string keeps its place, and is padded with NUL."""
    run(toolchain / "bin/patchelf", "--force-rpath", "--set-rpath", search_path, file)
    old = bytes(toolchain)
    file.write_bytes(re.sub(re.escape(old) + rb"[^\0]*", lambda text: text[0].replace(old, RUNTIME_PREFIX).ljust(len(text[0]), b"\0"),
                            file.read_bytes()))


def copy_licence(toolchain: Path, packages: list[dict[str, Any]], package: dict[str, Any], folder: Path) -> None:
    texts = Path(package["extracted_package_dir"], "info/licenses")
    folder.mkdir(parents=True, exist_ok=True)
    if texts.is_dir():
        shutil.copytree(texts, folder, copy_function=shutil.copyfile, dirs_exist_ok=True)
    elif "GCC-exception" in package["license"]:
        # The packages of GCC have only the exception. Those of binutils have the licence that it amends.
        binutils = next(other for other in packages if other["name"].startswith("binutils"))
        shutil.copy(Path(binutils["extracted_package_dir"], "info/licenses/COPYING3"), folder)
        shutil.copy(toolchain / "share/licenses/gcc/RUNTIME.LIBRARY.EXCEPTION", folder)
    elif package["name"] == "libsqlite":
        # Its authors disclaim their copyright at the top of the header.
        (folder / "NOTICE").write_text((toolchain / "include/sqlite3.h").read_text().partition("*****")[0])
    else:
        sys.exit(f"bundle.py: the licence of {package['name']} is not in {texts}; delete {toolchain}, and try again")


def main(toolchain: Path, prefix: Path) -> None:
    packages = [json.loads(path.read_text()) for path in (toolchain / "conda-meta").glob("*.json")]
    owners = {toolchain / file: package for package in packages for file in package["files"]}
    programs = list((prefix / "bin").iterdir())
    licences = prefix / "share/licenses/mpreg"
    (prefix / "lib/mpreg").mkdir()
    rows = ["file\tconda-forge package\tversion\tbuild\tlicence\tsha256"]
    for name in find_libraries(toolchain, programs):
        source, copy = (toolchain / "lib" / name).resolve(), prefix / "lib/mpreg" / name
        run(next(toolchain.glob("bin/*-gnu-strip")), "--strip-unneeded", "-o", copy, source)
        copy.chmod(0o755)
        relocate(toolchain, copy, "$ORIGIN")
        package = owners[source]
        copy_licence(toolchain, packages, package, licences / package["name"])
        rows.append("\t".join([name, *(package[key] for key in ("name", "version", "build", "license")),
                               hashlib.sha256(copy.read_bytes()).hexdigest()]))
    (licences / "libraries.tsv").write_text("\n".join(rows) + "\n")
    for program in programs:
        relocate(toolchain, program, "$ORIGIN/../lib/mpreg")


if __name__ == "__main__":
    main(Path(sys.argv[1]).resolve(), Path(sys.argv[2]))
