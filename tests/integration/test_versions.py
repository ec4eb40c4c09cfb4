# SPDX-License-Identifier: Apache-2.0
"""Each release has one version and one date, in the changelogs, the chart and the programs."""
import pathlib
import subprocess
import tempfile
import unittest

from world import ROOT, programs_folder

DEBIAN = "x ({}) unstable; urgency=medium\n\n  * More.\n\n -- x <x@x.example>  {} 2030 12:00:00 +0000\n\n"
FILES = {"CHANGELOG.md": "## 9.1.0 - unreleased\n\n## 9.0.0 - 2030-01-01\n",
         "debian/changelog": DEBIAN.format("9.1.0", "Wed, 02 Jan") + DEBIAN.format("9.0.0", "Tue, 01 Jan"),
         "CMakeLists.txt": "project(x VERSION 9.1.0 LANGUAGES C)\n", "deploy/helm/Chart.yaml": "version: 9.1.0\nappVersion: 9.1.0\n"}


class Versions(unittest.TestCase):
    def check(self, code, *options):
        done = subprocess.run([f"{ROOT}/tools/check_versions.py", *options], capture_output=True, text=True, check=False)
        self.assertEqual((done.returncode, done.stderr), (code, ""), done.stdout)
        return done.stdout

    def check_changed(self, code, old, new, *options):
        with tempfile.TemporaryDirectory() as folder:
            for name, text in FILES.items():
                path = pathlib.Path(folder, name)
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(text.replace(old, new))
            return self.check(code, "--root", folder, *options)

    def test_this_tree_and_its_programs_agree(self):
        self.check(0, "--programs", programs_folder())

    def test_each_difference_is_found(self):
        self.check_changed(0, "unreleased", "2030-01-02", "--tag", "v9.1.0")
        for words, *change in (("9.0.0 is dated", "2030-01-01", "2030-01-02"), ("9.0.0 is dated", "2030-01-01", "unreleased"),
                               ("debian/changelog has 9.1.0, 8.0.0", "(9.0.0)", "(8.0.0)"), ("CMakeLists.txt has", "VERSION 9.1", "VERSION 9.2"),
                               ("Chart.yaml has", "version: 9.1", "version: 9.2"), ("Chart.yaml has", "appVersion: 9.1", "appVersion: 9.2"),
                               ("mpregctl --version has", "", "", "--programs", programs_folder()), ("the tag is", "", "", "--tag", "v9.1.0"),
                               ("the tag is", "unreleased", "2030-01-02", "--tag", "v9.0.0")):
            with self.subTest(change=change):
                self.assertIn(words, self.check_changed(1, *change))
