# SPDX-License-Identifier: Apache-2.0
"""Samples the admin API of each bridge, and notes when the machine has too little CPU for the row."""
import contextlib
import http.client
import itertools
import json
import pathlib
import time

from traffic import spawn

SAMPLE_SECONDS = 5
ANSWER_SECONDS = 3
WATCH_SECONDS = 2


def pick(source, keys):
    return {key: source.get(key) for key in keys.split()}


def summarize_link(link):
    exports, imports, streams = link["export"], link["import"], link["streams"] or {}
    return {**pick(link, "name federation state carrying"), **pick(streams, "gap gaps"),
            "books": {rule["rule"]: rule["stream"] for rule in exports["rules"] if rule.get("stream")},
            "backlogs": {backlog["rule"]: backlog["state"] for backlog in streams.get("backlogs") or ()},
            "import_lost": imports["lost"], "import_results": {name: count for name, count in imports["results"].items() if count},
            "import_dropped": {topic["topic"]: topic["dropped"] for topic in imports["topics"] if topic["dropped"]}}


class Observer:
    def __init__(self, world):
        self.world, self.samples, self.stalls = world, [], []
        spawn(self.watch_machine)

    def start(self):
        """The stalls of the setup no longer matter."""
        self.stalls.clear()
        spawn(self.watch_bridges)

    def ask(self, bridge):
        def get(path):
            return json.loads(bridge.get(path, seconds=ANSWER_SECONDS))
        process, findings = bridge.popen.pid, get("/v1/findings")
        return {"at": self.world.now(), "bridge": bridge.name, "site": bridge.site, "process": process, "verdict": findings["verdict"],
                "findings": [pick(finding, "id bridge subject link severity explained_by party party_link function cause")
                             for finding in findings["findings"] if finding["severity"] != "note"],
                "alerts": [pick(alert, "id rule subject severity state fired_at message") for alert in get("/v1/alerts")["alerts"]],
                "links": [summarize_link(link) for link in get("/v1/topics")["links"]]}

    def sample(self, site=None):
        samples = []
        for bridge in self.world.find("bridge", site):
            if bridge.is_running() and bridge not in self.world.frozen:
                with contextlib.suppress(OSError, http.client.HTTPException):
                    samples.append(self.ask(bridge))
        self.samples += samples
        return samples

    def watch_bridges(self):
        """The verdict of us is judged by the sample. The other sites keep their alerts and books, so fewer samples do."""
        for site in itertools.cycle((None, "us")):
            self.sample(site)
            time.sleep(SAMPLE_SECONDS)  # the rate of the samples

    def watch_machine(self):
        """A stall is the longest time that a process has waited for a CPU within WATCH_SECONDS, or by which this thread woke late."""
        before = {}
        while True:
            due, waits = time.monotonic() + WATCH_SECONDS, {}
            time.sleep(WATCH_SECONDS)  # the rate of the samples
            for pid in [process.popen.pid for process in self.world.find() if process.popen]:
                with contextlib.suppress(OSError):
                    waits[pid] = int(pathlib.Path(f"/proc/{pid}/schedstat").read_bytes().split()[1]) / 1e9
            stall = max([time.monotonic() - due, *(wait - before.get(pid, wait) for pid, wait in waits.items())])
            self.stalls.append([self.world.now(), round(stall, 2)])
            before = waits
