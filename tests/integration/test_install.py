# SPDX-License-Identifier: Apache-2.0
"""What `cmake --install` brings: programs, configurations that start, and units that systemd takes."""
from __future__ import annotations

import glob
import os
import re
import subprocess
import unittest

from world import PATIENCE_SECONDS, ROOT, World, programs_folder

# As `systemd-analyze security` counts it, times ten.
EXPOSURE_MAX = 19


def run(*command: str, **environment: str) -> str:
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=PATIENCE_SECONDS,
                          env={**os.environ, **environment}, check=False)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(command)}: exit {done.returncode}: {done.stdout}")
    return done.stdout


@unittest.skipUnless(os.path.exists(os.path.join(programs_folder(), "cmake_install.cmake")), "the programs are in no build folder")
class InstallTest(unittest.TestCase):
    def setUp(self) -> None:
        self.world = World()
        self.addCleanup(self.world.close)

    def install(self, prefix: str, **environment: str) -> None:
        run("cmake", "--install", programs_folder(), "--prefix", prefix, **environment)

    def units(self) -> list[str]:
        units = glob.glob(self.world.path("lib/systemd/system/*.service"))
        self.assertEqual(len(units), 5)
        return units

    def test_the_examples_are_valid_and_kept(self) -> None:
        self.install(self.world.folder)
        for name in ("bridge", "node"):
            config = self.world.path(f"etc/mpreg/{name}.yaml")
            run(self.world.path(f"bin/mpreg-{name}"), "--config", config, "--check")
            with open(config, "a", encoding="utf-8") as file:
                file.write("# Edited.\n")
        self.install(self.world.folder)
        for name in ("bridge", "node"):
            with open(self.world.path(f"etc/mpreg/{name}.yaml"), encoding="utf-8") as file:
                self.assertTrue(file.read().endswith("# Edited.\n"))

    def test_below_usr_the_configuration_is_in_etc(self) -> None:
        self.install("/usr", DESTDIR=self.world.folder)
        for name in ("bridge", "node"):
            self.assertTrue(os.path.exists(self.world.path(f"etc/mpreg/{name}.yaml")))
            with open(self.world.path(f"usr/lib/systemd/system/mpreg-{name}@.service"), encoding="utf-8") as unit:
                self.assertIn(f"\nExecStart=/usr/bin/mpreg-{name} --config /etc/mpreg/%i/{name}.yaml\n", unit.read())

    def test_the_image_is_built_from_all_that_is_installed(self) -> None:
        with open(os.path.join(programs_folder(), "cmake_install.cmake"), encoding="utf-8") as file:
            sources = set(re.findall(rf'"{re.escape(ROOT)}/([^/"]+)', file.read())) - {os.path.basename(programs_folder())}
        self.assertIn("deploy", sources)
        with open(os.path.join(ROOT, "docker", "Dockerfile"), encoding="utf-8") as file:
            copied = {name for line in re.findall(r"^COPY (?!--)(.*) \S+$", file.read(), re.MULTILINE) for name in line.split()}
        with open(os.path.join(ROOT, "docker", "Dockerfile.dockerignore"), encoding="utf-8") as file:
            allowed = set(re.findall(r"^!(.*)$", file.read(), re.MULTILINE))
        self.assertEqual(sources - copied, set())
        self.assertEqual(sources - allowed, set())

    def test_systemd_takes_the_units(self) -> None:
        self.install(self.world.folder)
        run("systemd-analyze", "verify", "--man=no", *self.units(), self.world.path("lib/systemd/system/mpreg-bridge-renew.timer"))
        for unit in self.units():
            with self.subTest(os.path.basename(unit)):
                run("systemd-analyze", "security", "--offline=true", f"--threshold={EXPOSURE_MAX}", unit)
                with open(unit, encoding="utf-8") as file:
                    self.assertNotIn("\nPrivateUsers=", file.read(), "a hardened host has no user namespaces")
