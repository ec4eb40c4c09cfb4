# SPDX-License-Identifier: Apache-2.0
"""The payloads of the wide-area benchmarks, and the function that returns them.

    wan_worker.py exec | nats PORT SUBJECT | tcp PORT

A request has "want SIZE" near its beginning, and gets that many bytes of order records. Nothing is parsed as JSON: the measurement
is of the transport.
"""
import functools
import json
import os
import random
import re
import socket
import sys
import uuid
from pathlib import Path

FOLDER = Path(__file__).resolve().parents[2] / "build/bench"
# The letters of each language, and what stands between its words. ASCII has orders, and the others have reviews, which are mostly text.
LANGUAGES = {"ascii": ("etaoinshrdlucmfw", " "), "japanese": ("".join(map(chr, [*range(0x3042, 0x3094), *range(0x4e00, 0x4e50)])), ""),
             "russian": ("".join(map(chr, range(0x430, 0x450))), " ")}
WANT = re.compile(rb"want (\d+)")
CALL_ID = re.compile(rb'"id":\s*("[^"]*"|\d+)')


def order(chance: random.Random, words: list[str]) -> str:
    number = chance.randrange
    return json.dumps({
        "order_id": str(uuid.UUID(bytes=chance.randbytes(16))), "customer": number(10_000_000),
        "created_at": f"2026-{number(1, 13):02}-{number(1, 29):02}T{number(24):02}:{number(60):02}:{number(60000) / 1000:06.3f}Z",
        "status": chance.choice(["paid", "shipped", "pending", "returned"]), "currency": chance.choice(["EUR", "USD", "GBP"]),
        "items": [{"sku": f"SKU-{number(50000):05}", "quantity": number(1, 6), "price": number(100, 30000) / 100}
                  for _ in range(number(1, 5))],
        "ship_to": {"city": words[number(200)], "postcode": f"{number(100000):05}"},
        "gift": number(10) == 0, "note": " ".join(chance.choices(words, k=number(9)))}, separators=(",", ":"))


def review(chance: random.Random, words: list[str], space: str) -> str:
    return json.dumps({"order_id": chance.randrange(10_000_000), "title": space.join(chance.choices(words, k=chance.randint(1, 5))),
                       "text": space.join(chance.choices(words, k=chance.randint(5, 60)))}, separators=(",", ":"), ensure_ascii=False)


@functools.cache
def all_records(language: str = "") -> bytes:
    language = language or os.environ.get("BENCH_LANGUAGE", "ascii")
    file, (letters, space) = FOLDER / f"records-{language}.json", LANGUAGES[language]
    if not file.exists():
        chance = random.Random(1)
        words = ["".join(chance.choices(letters, k=chance.randint(3, 9))) for _ in range(3000)]
        file.write_text("".join("," + (order(chance, words) if language == "ascii" else review(chance, words, space)) for _ in range(40000)),
                        encoding="utf-8")
    return file.read_bytes()


def items(size: int, language: str = "") -> memoryview:
    """The items of a JSON array of about this size. To copy megabytes would take a worker as long as the transport."""
    text, boundary = all_records(language), b',{"order_id"'
    begin = text.index(boundary, random.randrange(len(text) - size - 4000))
    return memoryview(text)[begin + 1:text.index(boundary, begin + size)]


def records(size: int, language: str = "") -> bytes:
    return b"[%b]" % items(size, language)


def field(pattern: re.Pattern[bytes], request: bytes) -> bytes:
    found = pattern.search(request)
    assert found is not None
    return found[1]


def serve_lines() -> None:
    with open(0, "rb", buffering=1 << 20) as requests:
        for line in requests:
            os.writev(1, [b'{"id":%b,"result":[' % field(CALL_ID, line), items(int(field(WANT, line))), b"]}\n"])  # a blocking pipe takes all


def serve_socket(connection: socket.socket) -> None:
    """The framing of NATS, also over bare TCP."""
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    requests = connection.makefile("rb")
    while words := requests.readline().split():
        if words[0] == b"PING":
            connection.sendall(b"PONG\r\n")
        elif words[0] in (b"MSG", b"PUB"):
            result = items(int(field(WANT, requests.read(int(words[-1]) + 2))))
            connection.sendmsg([b"PUB %b %d\r\n[" % (words[-2], len(result) + 2), result, b"]\r\n"])  # a blocking socket takes all


def main() -> None:
    all_records()
    if sys.argv[1] == "exec":
        serve_lines()
    elif sys.argv[1] == "tcp":
        serve_socket(socket.create_server(("", int(sys.argv[2]))).accept()[0])
    else:
        connection = socket.create_connection(("127.0.0.1", int(sys.argv[2])))
        connection.sendall(b'CONNECT {"verbose":false}\r\nSUB %b 1\r\n' % sys.argv[3].encode())
        serve_socket(connection)


if __name__ == "__main__":
    main()
