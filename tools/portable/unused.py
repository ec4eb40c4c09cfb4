# SPDX-License-Identifier: Apache-2.0
"""unused.py - cut libcurl's ties to SSH, Kerberos and the public suffix list, which brings ICU and the C++ runtime.

The programs allow libcurl only HTTP and HTTPS, without proxies, cookies or Negotiate. conda-forge has no build without those libraries, so one
generated library takes their place. Its functions report that the feature is unavailable.
"""
import re
import subprocess
import tempfile
from pathlib import Path

NAME = "libcurl-unused.so"
LIBRARIES = re.compile(r"lib(ssh2|psl|gssapi_krb5)\.so")
SYMBOLS = re.compile(r" U ((?:libssh2|psl|gss|GSS)_\w+)(?:@(\S+))?")
GSS_S_UNAVAILABLE = 16 << 16


def define(symbol: str) -> str:
    if symbol.startswith("GSS_"):
        return f"void *{symbol};"
    if symbol == "libssh2_version":
        return f'const char *{symbol}(void) {{ return "none"; }}'
    fails = symbol.startswith("gss_")
    return f"long {symbol}(void) {{ return {GSS_S_UNAVAILABLE if fails else 0}; }}"


def replace(toolchain: Path, libcurl: Path) -> Path:
    """Edit this copy of libcurl, and return the library that is written beside it."""
    def run(tool: str, *arguments: object) -> str:
        return subprocess.check_output([next(toolchain.glob(f"bin/{tool}")), *map(str, arguments)], text=True)

    symbols = dict(SYMBOLS.findall(run("*-gnu-nm", "--dynamic", "--undefined-only", libcurl)))
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "unused.c").write_text("\n".join(map(define, symbols)))
        Path(folder, "versions").write_text(symbols["gss_import_name"] + " { gss_*; GSS_*; };")
        run("*-gnu-gcc", "-shared", "-fPIC", "-O2", "-s", "-nostdlib", f"-Wl,-soname,{NAME},--version-script,{folder}/versions",
            "-o", libcurl.with_name(NAME), f"{folder}/unused.c")
    for name in filter(LIBRARIES.match, run("patchelf", "--print-needed", libcurl).split()):
        run("patchelf", "--replace-needed", name, NAME, libcurl)
    return libcurl.with_name(NAME)
