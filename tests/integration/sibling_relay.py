# SPDX-License-Identifier: Apache-2.0
"""sibling_relay.py - a relay in front of a bridge's cluster port, which passes the sibling requests of chosen processes only."""
import contextlib
import glob
import os
import select
import socket
import sys
import threading

SIBLING_SERVICE = b"\x01"


def proc_address(address, port):
    """As /proc/net/tcp writes it."""
    return f"{int.from_bytes(socket.inet_aton(address), sys.byteorder):08X}:{port:04X}"


def socket_name(source, destination):
    """The /proc name of the client's end of a connection; None if it is closed. Ports alone do not identify a connection."""
    ends = [proc_address(*source), proc_address(*destination)]
    with open("/proc/net/tcp", encoding="ascii") as table:
        for row in (line.split() for line in table):
            if row[1:3] == ends and row[9] != "0":
                return f"socket:[{row[9]}]"
    return None


def has_descriptor(pid, name):
    for path in glob.glob(f"/proc/{pid}/fd/*"):
        with contextlib.suppress(OSError):
            if os.readlink(path) == name:
                return True
    return False


class SiblingRelay:
    """`allowed_pids()` returns the processes that are not cut off. So a process whose id is not known yet cannot cross a cut."""

    def __init__(self, address, port, target_port, allowed_pids):
        self.target, self.allowed_pids = (address, target_port), allowed_pids
        self.listener = socket.create_server((address, port))
        threading.Thread(target=self.accept, daemon=True).start()

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.relay, args=self.listener.accept(), daemon=True).start()

    def is_allowed(self, source, destination):
        name = socket_name(source, destination)
        return any(has_descriptor(pid, name) for pid in self.allowed_pids())

    def relay(self, near, source):
        with contextlib.suppress(OSError), near:
            if near.recv(1, socket.MSG_PEEK) == SIBLING_SERVICE and not self.is_allowed(source, near.getsockname()):
                return
            with socket.create_connection(self.target) as far:
                while True:
                    ready = select.select([near, far], [], [])[0][0]
                    data = ready.recv(65536)
                    if not data:
                        return
                    (far if ready is near else near).sendall(data)
