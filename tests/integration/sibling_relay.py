# SPDX-License-Identifier: Apache-2.0
"""sibling_relay.py - a relay in front of a bridge's cluster port, which can refuse the sibling requests of chosen processes."""
import contextlib
import glob
import os
import select
import socket
import threading

SIBLING_SERVICE = b"\x01"


def socket_name(port, relay_port):
    """The /proc name of the client's end of a connection from `port` to `relay_port`."""
    with open("/proc/net/tcp", encoding="ascii") as table:
        for row in (line.split() for line in table):
            if row[1].endswith(f":{port:04X}") and row[2].endswith(f":{relay_port:04X}") and row[9] != "0":
                return f"socket:[{row[9]}]"
    return None


def has_descriptor(pid, name):
    for path in glob.glob(f"/proc/{pid}/fd/*"):
        with contextlib.suppress(OSError):
            if os.readlink(path) == name:
                return True
    return False


class SiblingRelay:
    """`refused_pids()` returns the processes that are cut off at present."""

    def __init__(self, address, port, target_port, refused_pids):
        self.port, self.target, self.refused_pids = port, (address, target_port), refused_pids
        self.listener = socket.create_server((address, port))
        threading.Thread(target=self.accept, daemon=True).start()

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.relay, args=self.listener.accept(), daemon=True).start()

    def is_refused(self, port):
        name = socket_name(port, self.port)
        return name is None or any(has_descriptor(pid, name) for pid in self.refused_pids())

    def relay(self, near, source):
        with contextlib.suppress(OSError), near:
            if near.recv(1, socket.MSG_PEEK) == SIBLING_SERVICE and self.is_refused(source[1]):
                return
            with socket.create_connection(self.target) as far:
                while True:
                    ready = select.select([near, far], [], [])[0][0]
                    data = ready.recv(65536)
                    if not data:
                        return
                    (far if ready is near else near).sendall(data)
