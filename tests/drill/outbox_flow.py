# SPDX-License-Identifier: Apache-2.0
"""The flow of an /outbox row. The hosts of an origin share one database, and each subscriber is a service with a database of its own."""
import contextlib
import importlib
import json
import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).parents[2] / "examples/orders"))
outbox = importlib.import_module("outbox")
STREAM = "us"


def open_supplier(folder, origin):
    return outbox.open_database(f"{folder}/{origin}.outbox")


def open_service(folder, origin, host):
    db = outbox.open_database(f"{folder}/{origin}.service-{host}")
    db.execute("CREATE TABLE IF NOT EXISTS handled(event TEXT)")
    return db


def add(db, event):
    with outbox.transaction(db):
        outbox.add(db, STREAM, event)


def serve(folder, origin, after, size):
    with contextlib.closing(open_supplier(folder, origin)) as db:
        return outbox.read(db, STREAM, after, size)


def make_reader(db, function):
    return outbox.Reader(db, function, lambda event: db.execute("INSERT INTO handled VALUES (?)", [json.dumps(event)]))


def read_all(folder, origin):
    """The events that were stored, and those that each service has handled, in their order."""
    def select(db, table):
        with contextlib.closing(db):
            return [event for event, in db.execute(f"SELECT event FROM {table} ORDER BY rowid")]
    return {"stored": select(open_supplier(folder, origin), "outbox"), "handled": [select(open_service(folder, origin, host), "handled") for host in (1, 2)]}
