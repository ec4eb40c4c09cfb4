# SPDX-License-Identifier: Apache-2.0
"""A real HAProxy before the bridges of a site, with the manual's recipe for one address."""
import re
import subprocess

import task_pages
from installation import LINK_PORT, find_tool
from world import Process


class Balancer(Process):
    def __init__(self, world, name, address, backends):
        recipe = re.search(r"(?ms)^### HAProxy with one address\n.*?^```\w+\n(.*?)^```", task_pages.read("tasks/network.md"))[1]
        head, options = re.match(r"(?ms)(.*?)^ +server \S+ \S+ ([^\n]*)", recipe).groups()
        head = head.replace(" :443 ", f" {address}:{LINK_PORT} ").replace("/etc/gateway", world.folder)
        servers = "".join(f"    server {backend} {backend}:{LINK_PORT} {options}\n" for backend in backends)
        super().__init__(world, name, find_tool("haproxy"), f"global\n    maxconn 100\n    nbthread 1\n{head}{servers}")

    def start(self):
        with open(self.log_file, "ab") as log:
            self.popen = subprocess.Popen([self.program_name, "-db", "-f", self.config_file], stdout=log, stderr=log, group=self.group)
        return self
