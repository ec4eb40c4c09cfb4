#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""readme_picture.py [PROGRAMS [FILE]] - take the README's picture of the web page from a running script/demo.

PROGRAMS is the folder with the three programs; default build. FILE is the picture; default docs/page.png.
"""
import os
import re
import subprocess
import sys
import urllib.request

sys.dont_write_bytecode = True
from browser import Browser
from world import ROOT, await_that, free_port_base

PORTS = [federation + port for federation in (0, 100) for port in (0, 1, 2, 43, 80, 81, 82)]
SIZE = (1280, 714)


def count_calls(page):
    with urllib.request.urlopen(f"{page}metrics", timeout=30) as answer:
        return sum(map(float, re.findall(r"(?m)^mpreg_calls_total{.*} (\S+)$", answer.read().decode())))


def take(programs, path, calls=90):
    """The page stays open until the bridge has carried `calls` calls, so that its charts have data."""
    command = [os.path.join(ROOT, "script", "demo"), "--programs", programs, "--port-base", str(free_port_base(PORTS))]
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True) as demo:
        try:
            page = next(found[1] for line in demo.stdout if (found := re.search(r"web pages of the bridges are (\S+)", line)))
            browser = Browser()
            try:
                browser.resize(*SIZE)
                browser.devtools("Emulation.setScrollbarsHidden", hidden=True)
                browser.open(page)
                browser.await_text("Availability")
                for count in range(calls):
                    await_that("the demo's traffic", lambda count=count: count_calls(page) > count)
                browser.picture(path)
            finally:
                browser.close()
        finally:
            demo.terminate()


if __name__ == "__main__":
    defaults = [os.path.join(ROOT, "build"), os.path.join(ROOT, "docs", "page.png")]
    take(*map(os.path.abspath, sys.argv[1:3] + defaults[len(sys.argv) - 1:]))
