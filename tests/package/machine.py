# SPDX-License-Identifier: Apache-2.0
"""machine.py - a small Debian that runs its own systemd. Needs root and systemd-nspawn."""
import os
import subprocess
import sys
import unittest
from pathlib import Path

from bare_tree import BareTree, run
from world import PATIENCE_SECONDS, NotYet, await_that


class Machine:
    def __init__(self, packages: list[str], *others: str, is_isolated: bool = False) -> None:
        """The machine has what `packages` depend on, and sees their folders. others: names of further packages. An isolated machine
        has only a loopback interface of its own; any other shares this machine's network."""
        self.tree = BareTree(packages, "systemd", "python3", "mount", "tar", "diffutils", *others)
        self.tree.write("etc/machine-id", "")
        for name in ("dev/null", "dev/urandom"):
            os.unlink(self.tree.path(name))
        options = sorted({f"--bind-ro={os.path.dirname(package)}" for package in packages}) + ["--private-network"] * is_isolated
        options.append("--system-call-filter=landlock_create_ruleset landlock_add_rule landlock_restrict_self")
        self.nspawn = subprocess.Popen(["systemd-nspawn", "--quiet", "--register=no", "--keep-unit", "--console=passive", *options,
                                        "--directory", self.tree.folder, "--boot", "systemd.unit=basic.target"],
                                       stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        children = Path(f"/proc/{self.nspawn.pid}/task/{self.nspawn.pid}/children")
        self.init = await_that("systemd", lambda: [pid for pid in children.read_text().split()
                                                   if os.path.exists(f"/proc/{pid}/root/run/systemd/private")])[0]

    def run(self, *command: str) -> str:
        output: str = run("nsenter", "--all", "--root", "--wd", f"--target={self.init}", *command,
                          env={"PATH": "/usr/local/bin:/usr/sbin:/usr/bin", "DEBIAN_FRONTEND": "noninteractive"})
        return output

    def type(self, command: str) -> str:
        return self.run("sh", "-c", f"cd /root && {command.removeprefix('sudo ')}")

    def await_output(self, command: str, expected: str) -> None:
        def probe() -> bool:
            try:
                return expected in self.type(command)
            except AssertionError as error:
                raise NotYet(error) from None
        await_that(f"{command} prints {expected}", probe)

    def close(self) -> None:
        self.nspawn.terminate()
        self.nspawn.wait(4 * PATIENCE_SECONDS)
        self.tree.close()


def run_tests(names: list[str]) -> int:
    """Run the tests of the main module. The exit code is 77 if this host cannot start a machine."""
    if os.geteuid() != 0 or subprocess.run(["unshare", "--mount", "--net", "--pid", "--fork", "true"], check=False).returncode != 0:
        print("a machine with systemd needs root and namespaces")
        return 77
    result = unittest.main(argv=[sys.argv[0], *names], exit=False, verbosity=2).result
    failed = len(result.failures) + len(result.errors)
    print(f"{result.testsRun - failed} passed, {failed} failed")
    return 1 if failed else 0
