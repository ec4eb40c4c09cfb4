# SPDX-License-Identifier: Apache-2.0
"""pods.py - a name that passes to a new process while the old one is silent, as when a pod is replaced."""
import contextlib
import pathlib
import re
import select
import signal
import socket
import socketserver
import threading

from world import free_port


class Relay(socketserver.BaseRequestHandler):
    def handle(self):
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.server.target)) as far:
            other = {far: self.request, self.request: far}
            for end in other:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := (ready := select.select(list(other), [], [])[0][0]).recv(65536):
                other[ready].sendall(data)


class Name(socketserver.ThreadingTCPServer):
    """A port that stands for a pod's name: new connections lead to `target`."""

    daemon_threads = allow_reuse_address = True
    request_queue_size = 128

    def __init__(self, port, target):
        super().__init__(("127.0.0.1", port), Relay)
        self.target = target
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()


class Pod:
    """Puts names before the cluster and link ports of a node or bridge that has not started yet."""

    def __init__(self, member):
        self.member = member
        self.file = pathlib.Path(member.config_file)
        config = self.file.read_text().replace("  seeds:", f"  advertise: {member.url}\n  seeds:")
        self.file.write_text(config)
        ports = map(int, re.findall(r'(?:  listen: ws://|link_listen: ")127.0.0.1:(\d+)', config))
        self.names = [Name(port, port) for port in ports]
        self.silenced = []
        member.world.helpers.append(self)
        self.move()

    def move(self):
        config, admin = self.file.read_text(), f"127.0.0.1:{free_port()}"
        for name in self.names:
            before, name.target = name.target, free_port()
            config = re.sub(rf"(listen: \S*127.0.0.1):{before}\b", rf"\1:{name.target}", config)
        self.file.write_text(config.replace(self.member.admin_url.removeprefix("http://"), admin))
        self.member.admin_url = f"http://{admin}"

    def replace(self):
        """The running process falls silent, and another starts with other addresses."""
        self.member.popen.send_signal(signal.SIGSTOP)
        self.silenced.append(self.member.popen)
        self.move()
        return self.member.start()

    def close(self):
        for process in self.silenced:
            process.kill()
            process.wait()
        for name in self.names:
            name.close()
