# SPDX-License-Identifier: Apache-2.0
"""signatures.py URL CLUSTER SECRET SEED COUNT - a node's signed gossip, judged by MPREG's own signer and verifier.

Two members join the node. One sends drawn rumours, and the other gets the node's copies. MPREG signs every second one. The others are
spelt as MPREG never would, so the node must write them anew before it signs. Prints the number of copies that MPREG accepts.
"""
import hashlib
import hmac
import importlib
import json
import pathlib
import random
import struct
import sys

from mpreg.core.native_codec import dumps, loads
from mpreg.fabric.gossip_signatures import (
    SIGNATURE_KEY,
    sign_gossip_payload,
    verify_gossip_payload,
)

# Last in the path: that folder has an mpreg.py of its own.
sys.path.append(str(pathlib.Path(__file__).parent.parent / "integration"))
ws = importlib.import_module("ws")
url, cluster_id, secret = sys.argv[1:4]
draw = random.Random(sys.argv[4])
CHARACTERS = 'ab Z/"\\\b\f\n\r\t\x00\x1f\x7f\x80é\u2028\uffff\U0001f600'


class Raw(str):
    """A number as it is spelt."""

    __slots__ = ()


def draw_number():
    double = struct.unpack("d", struct.pack("Q", draw.randrange(0x7ff << 52)))[0]
    return Raw(draw.choice(["", "-"]) + draw.choice([
        repr(double), f"{double:.20e}", f"{2.0 ** draw.randint(-1074, 1023):.17e}", f"{draw.random() * 2e9:.9f}", f"{draw.randrange(1000)}.000", "0",
        f"{draw.randint(1, 999)}E{draw.randint(-25, 25)}", str(2 ** draw.choice([53, 63, 64]) + draw.randint(-2, 2)), str(draw.randrange(10 ** 25))]))


def draw_text():
    return "".join(draw.choices(CHARACTERS, k=draw.randrange(4)))


def draw_value(depth):
    """An object is a tuple of its members, so that a key can repeat."""
    kind = draw.randrange(7 if depth < 4 else 4)
    if kind >= 5:
        return tuple((draw.choice([draw_text(), "rpc_spec", "payload", SIGNATURE_KEY]), draw_value(depth + 1)) for _ in range(draw.randrange(5)))
    if kind == 4:
        return [draw_value(depth + 1) for _ in range(draw.randrange(4))]
    return draw_number() if kind < 2 else draw_text() if kind == 2 else draw.choice([None, True, False])


def spell(value, is_sorted):
    """Sorted, it is what the node verifies: each token stays, but for the escapes of strings."""
    if isinstance(value, tuple):
        members = sorted(value, key=lambda member: member[0].encode()) if is_sorted else value
        return "{" + ",".join(f"{spell(key, is_sorted)}:{spell(item, is_sorted)}" for key, item in members) + "}"
    if isinstance(value, list):
        return "[" + ("," if is_sorted else " , ").join(spell(item, is_sorted) for item in value) + "]"
    return value if isinstance(value, Raw) else json.dumps(value, ensure_ascii=not is_sorted)


def join(own_url):
    connection = ws.connect(url)
    connection.send({"role": "server", "u": "u", "server": {"what": "STATUS", "server_url": own_url, "cluster_id": cluster_id, "instance_id": own_url}})
    connection.receive()
    return connection


def sign(number, members):
    if number % 2 == 0:
        return dumps(sign_gossip_payload(loads(spell(members, is_sorted=False).encode()), secret)).decode()
    digest = hmac.new(secret.encode(), spell(members, is_sorted=True).encode(), hashlib.sha256).hexdigest()
    return spell((*members, (SIGNATURE_KEY, f"hmac-sha256:{digest}")), is_sorted=False)


sender, receiver = join("ws://127.0.0.1:1"), join("ws://127.0.0.1:2")
accepted = 0
for number in range(int(sys.argv[5])):
    payload = tuple((f"k{key}", draw_value(0)) for key in range(8))
    text = sign(number, (("message_id", f"m{number}"), ("message_type", "rumor"), ("sender_id", "ws://127.0.0.1:1"), ("payload", payload)))
    sender.send_frame(ws.BINARY, f'{{"role":"fabric-gossip","payload":{text}}}'.encode())
    while (copy := receiver.receive().get("payload") or {}).get("message_id") != f"m{number}":
        pass
    if not verify_gossip_payload(copy, secret) or copy["payload"] != loads(text.encode())["payload"]:
        sys.exit(f"MPREG refuses the copy of {text}")
    accepted += 1
print(accepted)
