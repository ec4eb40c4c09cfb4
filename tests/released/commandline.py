# SPDX-License-Identifier: Apache-2.0
"""commandline.py - programs, verbs and options, and whether an option takes a value.

What there is to ask is read from the programs' help when the record is made, and from the record when it is compared.
Either way the program itself answers: `VERB --option=VALUE --help` ends with 0 only when it knows all of it.
"""
import re
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor

from record import Items
from world import PATIENCE_SECONDS, program

# A value that is right, by the word that the help has for it.
VALUES = {"TIME": "60s", "N": "5", "JSON": "{}", "URL": "ws://127.0.0.1:9101", "ADDRESS": "127.0.0.1",
          "KIND": "rejected", "REASON": "link_down", "SIDE": "denied", "LINK": "eu", "RESOURCE": "gpu",
          "ADMIN": "127.0.0.1:9180"}
# Of mpregctl itself: they may stand behind a verb as well.
EVERYWHERE = {("a", "admin", "ADMIN"), ("T", "token-file", "FILE"), ("o", "output", "table|json")}
OPTION = re.compile(r"(?:-(\w), )?--([a-z][a-z-]+)(?: ([A-Z]+|table\|json\S*)\b)?")


def run(command):
    # An option that lacks its value takes --help for it. The verb then runs, and may write files.
    with tempfile.TemporaryDirectory() as folder:
        return subprocess.run([program(command[0]), *command[1:]], capture_output=True, text=True, stdin=subprocess.DEVNULL,
                              cwd=folder, timeout=PATIENCE_SECONDS, check=False)


def knows(command):
    """Whether the program knows the verb and the options of this line."""
    return run([*command, "--help"]).returncode == 0


def verbs_behind(command):
    """What a program names when it is asked for a verb that it does not have."""
    if command[1:] == ["help"]:  # it names the verbs of mpregctl
        return []
    allowed = re.search(r"unknown verb .*\(allowed: (.*)\)", run([*command, "no-such-verb", "--help"]).stderr)
    return [[*command, verb] for verb in allowed[1].split(", ")] if allowed else []


def options_of(command):
    """Lines with one option each that the program takes."""
    found = set(OPTION.findall(run([*command, "--help"]).stdout))
    if command[0] == "mpregctl":
        found |= EVERYWHERE
    for short, long, value in found:
        if value.startswith("table"):
            values = value.split("|")
        else:
            values = [VALUES.get(value, "x")] if value else []
        lines = [[f"--{long}={value}"] for value in values] or [[f"--{long}"]]
        if short:
            lines += [[f"-{short}", value] for value in values] or [[f"-{short}"]]
        yield from ([*command, *line] for line in lines if knows([*command, *line]))


def discover():
    """Every line that there is to ask."""
    found = [["mpreg-node"], ["mpreg-bridge"], ["mpregctl"]]
    for command in found:  # it grows meanwhile
        found += verbs_behind(command)
    return found + [line for command in found for line in options_of(command)]


def observe(recorded=None):
    """recorded: lines of the record, to ask for those; None: for all that there is."""
    lines = discover() if recorded is None else [line.split() for line in recorded]
    items = Items()
    with ThreadPoolExecutor(2) as pool:
        for line, known in zip(lines, pool.map(knows, lines)):
            if known:
                items.see(" ".join(line), "known")
    return items
