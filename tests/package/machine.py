# SPDX-License-Identifier: Apache-2.0
"""machine.py - a small Debian that runs its own systemd. Needs root and systemd-nspawn."""
import os
import subprocess
from pathlib import Path

from bare_tree import BareTree, run
from world import PATIENCE_SECONDS, await_that


class Machine:
    def __init__(self, packages: list[str], *others: str, is_isolated: bool = False) -> None:
        """The machine has what `packages` depend on, and sees their folders. others: names of further packages. An isolated machine
        has only a loopback interface of its own; any other shares this machine's network."""
        self.tree = BareTree(packages, "systemd", "python3", "mount", "tar", "diffutils", *others)
        self.tree.write("etc/machine-id", "")
        for name in ("dev/null", "dev/urandom"):
            os.unlink(self.tree.path(name))
        options = sorted({f"--bind-ro={os.path.dirname(package)}" for package in packages}) + ["--private-network"] * is_isolated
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

    def close(self) -> None:
        self.nspawn.terminate()
        self.nspawn.wait(4 * PATIENCE_SECONDS)
        self.tree.close()
