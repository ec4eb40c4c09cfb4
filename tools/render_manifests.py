#!/usr/bin/env python3
"""render_manifests.py [--check] - write the files of deploy/kubernetes that come from the chart in deploy/helm. Needs helm.

With --check it changes nothing, prints how the files differ from the chart, and exits 1 if they do.
"""
import difflib
import pathlib
import subprocess
import sys
import textwrap

ROOT = pathlib.Path(__file__).resolve().parent.parent
CHART = ROOT / "deploy" / "helm"
TARGET = ROOT / "deploy" / "kubernetes"
OBJECTS = ("bridges.yaml", "services.yaml", "disruption-budget.yaml", "network-policy.yaml", "monitor.yaml")
HEADER = "# Made from deploy/helm by tools/render_manifests.py.\n"


def render(template: str) -> str:
    done = subprocess.run(["helm", "template", "mpreg-bridge", CHART, "--values", CHART / "plain.yaml", "--show-only", f"templates/{template}"],
                          capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(done.stderr)
    lines = [line for line in done.stdout.splitlines() if line.strip() and not line.startswith("# Source: ")]
    return "\n".join(lines[1:]) + "\n"


def main() -> int:
    if sys.argv[1:] not in ([], ["--check"]):
        print(__doc__, file=sys.stderr)
        return 64
    wanted = {name: render(name) for name in OBJECTS}
    wanted["bridge.yaml"] = textwrap.dedent(render("config.yaml").partition("bridge.yaml: |\n")[2])
    differences: list[str] = []
    for name, text in wanted.items():
        path = TARGET / name
        if sys.argv[1:]:
            differences += difflib.unified_diff(path.read_text().splitlines(True), (HEADER + text).splitlines(True), str(path), "the chart")
        else:
            path.write_text(HEADER + text)
    sys.stdout.writelines(differences)
    return 1 if differences else 0


sys.exit(main())
