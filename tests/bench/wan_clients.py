# SPDX-License-Identifier: Apache-2.0
"""Callers of the wide-area benchmarks. A call never blocks, so a slow transport does not lower the offered load."""
import abc
import contextlib
import functools
import itertools
import math
import queue
import re
import socket
import struct
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from wan_worker import records

NUMBERS = itertools.count()

# Copying megabytes would hold the interpreter's lock, and so add to the duration of small calls.
large_argument = functools.cache(records)


@dataclass
class Call:
    sent: float
    then: Callable[[], object] | None
    ended: float = math.inf
    ok: bool = False
    size: int = 0

    @property
    def took(self) -> float:
        """Infinite for a call that has failed."""
        return self.ended - self.sent if self.ok else math.inf


def wait(calls: list[Call], seconds: float) -> None:
    end = time.monotonic() + seconds
    for call in calls:
        while call.ended == math.inf and time.monotonic() < end:
            time.sleep(0.02)  # between two looks at the call


class Client(abc.ABC):
    def __init__(self, host: str, port: int, function: str) -> None:
        self.function = function.encode()
        self.calls: dict[int, Call] = {}
        self.outgoing: queue.SimpleQueue[list[bytes]] = queue.SimpleQueue()
        self.socket = socket.create_connection((host, port))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.incoming = self.socket.makefile("rb", 1 << 18)
        self.greet()
        for work in self.read, self.write:
            threading.Thread(target=work, daemon=True).start()

    @abc.abstractmethod
    def greet(self) -> None: ...

    @abc.abstractmethod
    def request(self, number: int, result: int, argument: bytes) -> list[bytes]: ...

    @abc.abstractmethod
    def answers(self) -> Iterator[tuple[int, bool, int]]:
        """The number of each call, whether it succeeded, and the size of its result."""

    def write(self) -> None:
        with contextlib.suppress(OSError):
            while data := self.outgoing.get():
                self.socket.sendmsg(data)  # a blocking socket takes all of it

    def read(self) -> None:
        with contextlib.suppress(OSError):
            for number, ok, size in self.answers():
                call = self.calls[number]
                call.ok, call.size, call.ended = ok, size, time.monotonic()
                if call.then is not None:
                    call.then()
        self.outgoing.put([])

    def call(self, argument: int = 0, result: int = 0, then: Callable[[], object] | None = None) -> Call:
        number = next(NUMBERS)
        data = self.request(number, result, large_argument(argument) if argument > 1_000_000 else records(argument))
        call = self.calls[number] = Call(time.monotonic(), then)
        self.outgoing.put(data)
        return call

    def repeat(self, argument: int = 0, result: int = 0) -> None:
        """Keeps one more call open until the connection ends."""
        self.call(argument, result, lambda: self.repeat(argument, result))

    def paced(self, rate: float, seconds: float, argument: int = 0, result: int = 0) -> list[Call]:
        start, calls = time.monotonic(), []
        for i in range(round(rate * seconds)):
            calls.append(self.call(argument, result))
            time.sleep(max(0, start + (i + 1) / rate - time.monotonic()))  # until the next call is due
        return calls

    def mbit(self, seconds: float) -> float:
        """The rate of the results that have arrived in the last so many seconds."""
        since = time.monotonic() - seconds
        return sum(call.size for call in list(self.calls.values()) if call.ok and call.ended > since) * 8e-6 / seconds


class MpregClient(Client):
    def greet(self) -> None:
        self.socket.sendall(b"GET / HTTP/1.1\r\nHost: 127.0.0.1\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                            b"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nSec-WebSocket-Version: 13\r\n\r\n")
        while self.incoming.readline().strip():
            pass

    def request(self, number: int, result: int, argument: bytes) -> list[bytes]:
        head = (b'{"role":"rpc","u":"call-%d","cmds":[{"name":"orders","fun":"eu.%b","kwargs":{},"args":["want %d",'
                % (number, self.function, result)).ljust(126)
        size = len(head) + len(argument) + 4
        length = struct.pack(">BH", 254, size) if size < 65536 else struct.pack(">BQ", 255, size)
        return [b"\x82" + length + bytes(4) + head, argument, b"]}]}"]

    def answers(self) -> Iterator[tuple[int, bool, int]]:
        while head := self.incoming.read(2):
            size = head[1] if head[1] < 126 else int.from_bytes(self.incoming.read(2 if head[1] == 126 else 8), "big")
            data = self.incoming.read(size)
            if head[0] == 0x89:
                self.outgoing.put([bytes([0x8A, 0x80 | size]), bytes(4), data])
            elif found := re.search(rb'"u":"call-(\d+)"', data[:300] + data[-300:]):
                begin = data.find(b'"orders":[')
                yield int(found[1]), begin >= 0, data.rfind(b'"}]') - begin


class NatsClient(Client):
    def greet(self) -> None:
        self.socket.sendall(b'CONNECT {"verbose":false}\r\nSUB to-%b.* 1\r\n' % self.function)

    def request(self, number: int, result: int, argument: bytes) -> list[bytes]:
        want = b"want %d " % result
        head = b"PUB %b to-%b.%d %d\r\n" % (self.function, self.function, number, len(want) + len(argument))
        return [head + want, argument, b"\r\n"]

    def answers(self) -> Iterator[tuple[int, bool, int]]:
        while words := self.incoming.readline().split():
            if words[0] == b"PING":
                self.outgoing.put([b"PONG\r\n"])
            elif words[0] in (b"MSG", b"PUB"):
                yield int(words[1].rpartition(b".")[2]), True, len(self.incoming.read(int(words[-1]) + 2)) - 2
