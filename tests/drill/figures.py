# SPDX-License-Identifier: Apache-2.0
"""Reads the figures of stability and pruning from the bridges of us: on the terminal, for the page, and by the dashboard's queries in a real Prometheus."""
import datetime
import json
import pathlib
import re
import subprocess
import time
import urllib.parse
import urllib.request

import flows
from installation import find_tool
from sites import list_bridge_addresses
from world import ROOT, Process

ADDRESS = "127.0.0.1:9090"
SCRAPE_SECONDS = 3
METRICS = {"prunes": "mpreg_prunes_total", "availability": "mpreg_partner_availability_ratio"}


class Prometheus(Process):
    def __init__(self, world):
        job = {"job_name": "mpreg", "scrape_interval": f"{SCRAPE_SECONDS}s", "scrape_timeout": f"{SCRAPE_SECONDS}s",
               "static_configs": [{"targets": [f"{address}:9180" for address in list_bridge_addresses("us")]}]}
        super().__init__(world, "prometheus", find_tool("prometheus"), json.dumps({"scrape_configs": [job]}))
        world.processes.append(self)

    def start(self):
        with open(self.log_file, "ab") as log:
            self.popen = subprocess.Popen([self.program_name, f"--config.file={self.config_file}", f"--storage.tsdb.path={self.world.path('series')}",
                                           f"--web.listen-address={ADDRESS}", "--log.level=warn"], stdout=log, stderr=log)
        return self

    def ask_panel(self, metric, seconds):
        """The result of the dashboard's first query of that metric, with one step for the whole time."""
        dashboard = pathlib.Path(ROOT, "deploy/prometheus/dashboard.json").read_text(encoding="utf-8")
        query = json.loads(re.search(rf'"expr": (".*{metric}.*")', dashboard)[1])
        query = re.sub(r"\$[a-z]+", ".*", re.sub(r"\$__(rate_interval|interval|range)", f"{seconds:.0f}s", query))
        with urllib.request.urlopen(f"http://{ADDRESS}/api/v1/query?{urllib.parse.urlencode({'query': query})}", timeout=30) as answer:
            return [{**series["metric"], "value": float(series["value"][1])} for series in json.load(answer)["data"]["result"]]


def read(world, prometheus, since, until):
    """since, until: in the time of the row."""
    epoch = time.time() - world.now()
    start, end = (datetime.datetime.fromtimestamp(round(epoch + at), datetime.UTC).strftime("%FT%TZ") for at in (since, until))
    period, route = ("--since", start, "--until", end), f"/v1/stability?since={start}&until={end}"
    names = [f"{origin}.{name}" for origin in world.row.origins for name in (flows.WRITE, flows.READ)]
    bridges = {bridge.name: {"terminal": world.ask(bridge, "links", "--stability", *period)[1]["stability"],
                             "page": bridge.get_json(route),
                             "day": bridge.get_json("/v1/stability?functions=none"),
                             "functions": {name: bridge.get_json(f"{route}&function={name}") for name in names},
                             **{kind: world.ask(bridge, "events", "--kind", kind, "--since", start)[1]["events"] for kind in ("pruned", "returned")}}
               for bridge in world.find("bridge", "us") if bridge.is_running()}
    return {"since": since, "until": until, "bridges": bridges,
            "dashboard": {name: prometheus.ask_panel(metric, world.now() - since) for name, metric in METRICS.items()}}
