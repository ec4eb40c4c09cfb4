# SPDX-License-Identifier: Apache-2.0
"""task_pages.py - the sections of the manual that tests type, and which test types each of the others."""
import os
import re

from world import ROOT

# They continue either tutorial, in this order. The host ap has a bridge by then.
AFTER_A_TUTORIAL = (
    ("runbook/symptoms.md", "Runbook: by symptom"),
    ("runbook/symptoms.md", "A function is not found"),
    ("tasks/policy.md", "Edit, compare, reload"),
    ("tasks/backup.md", "Back up"),
    ("tasks/backup.md", "Restore"),
    ("tasks/certificates.md", "Renew"),
    ("tasks/partners.md", "Announce a new address"),
    ("tasks/partners.md", "Add a partner"),
    ("tasks/partners.md", "Block a partner"),
    ("tasks/partners.md", "Remove a partner"),
    ("tasks/upgrade.md", "Upgrade"),
)
ELSEWHERE = {
    ("tasks/backup.md", "Encrypt a backup"): "tests/integration/test_confinement.py",
    ("tasks/backup.md", "Move to another host"): "tests/integration/test_backup.py",
    ("tasks/certificates.md", "Replace the authority"): "tests/integration/test_years.py",
    ("tasks/hub.md", "Add a second hub"): "tests/integration/test_hub_page.py",
    ("tasks/hub.md", "Change what a site gets"): "tests/integration/test_hub_page.py",
    ("tasks/hub.md", "Check it"): "tests/integration/test_hub_page.py",
    ("tasks/hub.md", "Connect the sites"): "tests/integration/test_hub_page.py",
    ("tasks/network.md", "HTTPS front ends"): "tests/integration/front_ends.py",
    ("tasks/installation.md", "Containers"): "tests/kube/containers.py",
    ("tasks/installation.md", "Services"): "tests/package/installation",
    ("tasks/kubernetes.md", "Check"): "tests/kube/federations.py",
    ("tasks/kubernetes.md", "Install"): "tests/kube/federations.py",
    ("tasks/kubernetes.md", "Replace the authority"): "tests/kube/federations.py",
    ("tasks/planned-work.md", "Retire a function or version"): "tests/integration/test_planned_work.py",
    ("tasks/planned-work.md", "Retire a topic"): "tests/integration/test_planned_work.py",
    ("tasks/planned-work.md", "Take a bridge out for maintenance"): "tests/integration/test_planned_work.py",
    ("tasks/policy.md", "Share more"): "tests/integration/test_share.py",
    ("tasks/policy.md", "Stop sharing"): "tests/integration/test_share.py",
    ("tasks/cache.md", "Set it up"): "tests/integration/test_share.py",
    ("tasks/keep-publications.md", "Set it up"): "tests/integration/test_share.py",
    ("tasks/stability.md", "See the figures"): "tests/integration/test_policy_show.py",
    ("tasks/rename.md", "Steps"): "tests/integration/test_setup_mistakes.py",
    ("tasks/upgrade-mpreg.md", "1. Link a new cluster"): "tests/integration/test_servers_upgrade.py",
    ("tasks/upgrade-mpreg.md", "3. Move the bridge"): "tests/integration/test_servers_upgrade.py",
    ("tasks/second-bridge.md", "Keep them alike"): "tests/integration/test_share_siblings.py",
    ("tasks/second-bridge.md", "Set it up"): "tests/integration/hosts.py",
}
# A row of the runbook's table: the host and the command that answer a question.
QUESTION = re.compile(r"^\|[^|]*\? \| (\w+) \| `([^`]+)`", re.MULTILINE)
CODE = re.compile(r"Code of the update: (\S+)")
# A paragraph or a block of code inside a numbered step. It is indented by three more spaces than one outside a list.
IN_A_STEP = re.compile(r"(?<=\n\n)(?: {3}| {7})\S.*\n(?:.+\n)*")


def read(page):
    """The text of a page, with the paragraphs and blocks of numbered steps indented like those outside a list."""
    with open(os.path.join(ROOT, "docs", page), encoding="utf-8") as file:
        return IN_A_STEP.sub(lambda part: re.sub(r"(?m)^ {3}", "", part[0]), file.read())


def sections(page):
    """The text of each section, with its heading's line, by heading."""
    parts = re.split(r"(?m)^(?=##? )", read(page))[1:]
    return {part.partition("\n")[0].lstrip("# "): part for part in parts}


def after_a_tutorial():
    """With a crash after `link disable`, which the page says that a block survives."""
    disable = "    eu# mpregctl link disable ap --all\n"
    return [sections(page)[heading].replace(disable, f"{disable}    eu# systemctl kill --signal=KILL mpreg-bridge\n")
            for page, heading in AFTER_A_TUTORIAL]
