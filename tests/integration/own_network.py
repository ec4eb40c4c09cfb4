# SPDX-License-Identifier: Apache-2.0
"""own_network.py - a network namespace for one test process, so that tests that run side by side cannot take each other's ports."""
import ctypes
import fcntl
import os
import socket
import struct

CLONE_NEWNET, SIOCSIFFLAGS, IFF_UP = 0x40000000, 0x8914, 1


def enter():
    """Move the calling thread and its later children into a namespace with only loopback. False without the privilege for that."""
    if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
        return False
    with socket.socket() as control:
        fcntl.ioctl(control, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))
    return True


def is_available():
    """Whether enter() would succeed."""
    child = os.fork()
    if child == 0:
        os._exit(0 if enter() else 1)
    return os.waitpid(child, 0)[1] == 0
