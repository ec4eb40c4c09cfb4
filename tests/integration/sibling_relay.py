# SPDX-License-Identifier: Apache-2.0
"""sibling_relay.py - relays in front of a bridge, which refuse the requests of chosen siblings, or those of mpregctl."""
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


class Relay:
    """Passes each connection for which `passes(connection, source)` is true to another port of the same address."""

    def __init__(self, address, port, target_port, passes):
        self.target, self.passes = (address, target_port), passes
        self.listener = socket.create_server((address, port))
        threading.Thread(target=self.accept, daemon=True).start()

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.relay, args=self.listener.accept(), daemon=True).start()

    def relay(self, near, source):
        with contextlib.suppress(OSError), near:
            if not self.passes(near, source):
                return
            with socket.create_connection(self.target) as far:
                while True:
                    ready = select.select([near, far], [], [])[0][0]
                    data = ready.recv(65536)
                    if not data:
                        return
                    (far if ready is near else near).sendall(data)


def only_siblings_with(allowed_pids):
    """For a cluster port. `allowed_pids()` lists the processes that are not cut off, so an unknown one cannot cross a cut."""
    def passes(connection, source):
        if connection.recv(1, socket.MSG_PEEK) != SIBLING_SERVICE:
            return True
        name = socket_name(source, connection.getsockname())
        return any(has_descriptor(pid, name) for pid in allowed_pids())
    return passes


def until_request(start):
    """For an admin port. Refuses the first request that begins with `start`, and all later requests."""
    is_refusing = threading.Event()
    def passes(connection, _):
        if connection.recv(len(start), socket.MSG_PEEK | socket.MSG_WAITALL) == start:
            is_refusing.set()
        return not is_refusing.is_set()
    return passes
