# SPDX-License-Identifier: Apache-2.0
"""A transactional outbox on SQLite. Copy this module into the supplier and into each service that reads its events.

The supplier stores an event in the transaction of its work. A service fetches events by a call, and stores its cursor in the transaction
of its own work. So each event takes effect once and in order, whichever process or link fails. A topic only tells services when to fetch.
"""
import asyncio
import contextlib
import dataclasses
import inspect
import json
import logging
import signal
import sqlite3
import threading
import time
from collections.abc import Awaitable, Callable, Iterator
from typing import Any, TypedDict, cast

BATCH_MIN, BATCH_MAX = 64_000, 4_000_000  # bytes. Escaping can double them, and a result may have 16 MiB
POLL_SECONDS = 5  # covers a lost wake-up, and keeps the server from closing an idle connection
RETRY_SECONDS, RETRY_MAX_SECONDS = 1, 60  # the pause after a failure of `handle` doubles until it succeeds
COMMIT_SECONDS = 1
YIELD_SECONDS = 0.12  # a writer that waits for SQLite's lock tries every 0.1 s
CALL_SECONDS = 35  # longer than a server waits for an answer
log = logging.getLogger("outbox")


class Batch(TypedDict):
    first: int  # the number of the first event in `lines`, or else of the next one that the supplier stores
    last: int  # the number of the stream's newest event
    lines: str  # an event on each line. Servers pass one string on much faster than many objects
    marks: str  # those of the event before `first` and of each line, with spaces between them


class CursorLost(Exception):
    """The supplier has deleted unread events, or was restored from a backup. Rebuild the service's data, and call seek()."""

    def __init__(self, cursor: int, cause: str) -> None:
        super().__init__(f"the cursor is {cursor}, but {cause}")
        self.cursor = cursor


def open_database(path: str) -> sqlite3.Connection:
    db = sqlite3.connect(path, isolation_level=None)
    db.executescript("""
        PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL;
        CREATE TABLE IF NOT EXISTS outbox(stream TEXT, number INTEGER, at REAL, event TEXT, PRIMARY KEY (stream, number));
        CREATE TABLE IF NOT EXISTS outbox_ends(stream TEXT PRIMARY KEY, number INTEGER);
        CREATE TABLE IF NOT EXISTS outbox_trimmed(stream TEXT PRIMARY KEY, number INTEGER, at REAL);
        CREATE TABLE IF NOT EXISTS outbox_cursors(function TEXT PRIMARY KEY, number INTEGER);
        CREATE TABLE IF NOT EXISTS outbox_marks(function TEXT PRIMARY KEY, number INTEGER, mark TEXT);
        CREATE TABLE IF NOT EXISTS outbox_failed(function TEXT, number INTEGER, event TEXT, error TEXT)""")
    return db


@contextlib.contextmanager
def transaction(db: sqlite3.Connection, mode: str = "IMMEDIATE") -> Iterator[None]:
    """IMMEDIATE takes the write lock at once, so that events are committed in the order of their numbers."""
    db.execute(f"BEGIN {mode}")
    with db:
        yield


# ---- The supplier

def last_number(db: sqlite3.Connection, stream: str) -> int:
    return int(db.execute("SELECT coalesce(max(number), 0) FROM outbox_ends WHERE stream = ?", [stream]).fetchone()[0])


def mark(db: sqlite3.Connection, stream: str, number: int) -> str:
    """When the event was stored, or "" if that is unknown. This tells it from one that gets its number after a restore."""
    row = db.execute("""SELECT at FROM outbox WHERE stream = :stream AND number = :number
        UNION SELECT at FROM outbox_trimmed WHERE stream = :stream AND number = :number""", {"stream": stream, "number": number}).fetchone()
    return "" if row is None else f"{row[0]:.6f}"


def add(db: sqlite3.Connection, stream: str, event: Any) -> None:
    """Call it inside the transaction of the work that the event reports."""
    number, line = last_number(db, stream) + 1, json.dumps(event)
    if not db.in_transaction or len(line) > BATCH_MAX:
        raise ValueError(f"an event needs a transaction, and may have {BATCH_MAX} bytes")
    db.execute("INSERT INTO outbox VALUES (?, ?, ?, ?)", [stream, number, time.time(), line])
    db.execute("REPLACE INTO outbox_ends VALUES (?, ?)", [stream, number])


def read(db: sqlite3.Connection, stream: str, after: int, size: int = BATCH_MIN) -> Batch:
    """The events that follow the number `after`, up to about `size` bytes."""
    lines: list[str] = []
    with transaction(db, "DEFERRED"):
        last, size = last_number(db, stream), min(size, BATCH_MAX)
        first, marks = last + 1, [mark(db, stream, after)]
        for number, at, line in db.execute("SELECT number, at, event FROM outbox WHERE stream = ? AND number > ? ORDER BY number", [stream, after]):
            first, size = min(first, number), size - len(line) - len(text := f"{at:.6f}") - 2
            if lines and size < 0:
                break
            lines.append(line)
            marks.append(text)
    return {"first": first, "last": last, "lines": "\n".join(lines), "marks": " ".join(marks)}


def trim(db: sqlite3.Connection, stream: str, seconds: float) -> None:
    """Delete the events that are older. It stops at the first newer one, so a step of the clock leaves no hole."""
    with transaction(db):
        kept = db.execute("SELECT min(number) FROM outbox WHERE stream = ? AND at > ?", [stream, time.time() - seconds]).fetchone()[0]
        last = kept - 1 if kept else last_number(db, stream)
        db.execute("REPLACE INTO outbox_trimmed SELECT stream, number, at FROM outbox WHERE stream = ? AND number = ?", [stream, last])
        db.execute("DELETE FROM outbox WHERE stream = ? AND number <= ?", [stream, last])


# ---- A service

@contextlib.contextmanager
def refuse_commits(db: sqlite3.Connection) -> Iterator[None]:
    """Make COMMIT and ROLLBACK fail. A handler that commits would store its work without the cursor, and repeat it."""
    db.set_authorizer(lambda action, *_: sqlite3.SQLITE_DENY if action == sqlite3.SQLITE_TRANSACTION else sqlite3.SQLITE_OK)
    try:
        yield
    finally:
        db.set_authorizer(None)


@contextlib.contextmanager
def defer_stop() -> Iterator[list[int]]:
    """Hold the first TERM or INT back in the list until the block ends, so that it can commit its work."""
    def hold(number: int, _: object) -> None:
        held.append(number)
        signal.signal(number, handlers[number])

    held: list[int] = []
    numbers = [signal.SIGTERM, signal.SIGINT] if threading.current_thread() is threading.main_thread() else []
    handlers = {int(number): signal.getsignal(number) for number in numbers}
    for number in handlers:
        signal.signal(number, hold)
    try:
        yield held
    finally:
        for number, handler in handlers.items():
            signal.signal(number, handler)
        for number in held:
            signal.raise_signal(number)


async def receive(call: Awaitable[Any]) -> Batch:
    batch = await asyncio.wait_for(call, CALL_SECONDS)
    if "error" in batch:  # MPREG returns a failure as a value
        raise ConnectionError(batch["error"])
    return cast(Batch, batch)


@dataclasses.dataclass
class Reader:
    """Each service has its own database. Several processes of one service may share it."""
    db: sqlite3.Connection
    function: str  # the supplier's events(after, size), by its name in this cluster
    handle: Callable[[Any], object]  # a plain function that writes to `db`, and neither commits nor rolls back
    attempts: int | None = None  # after so many failures an event moves to outbox_failed. None: later events wait for it
    failed: tuple[int, str] | None = None  # the last event that failed
    failure_count: int = 0
    size: int = BATCH_MIN  # of the next batch. It doubles during a backlog, so a slow link still makes progress
    pause: float = 0  # seconds before the next attempt
    yielded_at: float = 0

    def cursor(self) -> int:
        return int(self.db.execute("SELECT coalesce(max(number), 0) FROM outbox_cursors WHERE function = ?", [self.function]).fetchone()[0])

    def seek(self, number: int, mark: str = "") -> None:
        self.db.execute("REPLACE INTO outbox_cursors VALUES (?, ?)", [self.function, number])
        self.db.execute("REPLACE INTO outbox_marks VALUES (?, ?, ?)", [self.function, number, mark])

    def yield_seconds(self) -> float:
        """How long to wait between two transactions, so that other writers get the lock about every second."""
        if time.monotonic() < self.yielded_at + COMMIT_SECONDS:
            return 0
        self.yielded_at = time.monotonic()
        return YIELD_SECONDS

    def attempt(self, line: str) -> Exception | None:
        """Handle one event inside a transaction. Returns its error, after undoing its writes."""
        self.db.execute("SAVEPOINT event")
        try:
            result = self.handle(json.loads(line))
        except Exception as error:
            if not self.db.in_transaction:  # SQLite has rolled the whole transaction back, as for a full disk
                raise
            self.db.execute("ROLLBACK TO event")
            return error
        if inspect.iscoroutine(result):
            result.close()
        if inspect.isawaitable(result) or inspect.isgenerator(result) or inspect.isasyncgen(result):  # the work has not run
            raise TypeError("handle must not be async or a generator, since it runs inside a transaction")
        self.db.execute("RELEASE event")
        return None

    def process(self, number: int, line: str) -> bool:
        """False: the event has failed, and must be tried again after `pause`."""
        if (error := self.attempt(line)) is None:
            self.pause = 0
            return True
        self.failure_count = self.failure_count + 1 if self.failed == (number, line) else 1
        self.failed = number, line
        log.warning("event %d of %s has failed in attempt %d: %r", number, self.function, self.failure_count, error)
        if self.attempts is None or self.failure_count < self.attempts:
            self.pause = min(2 * self.pause or RETRY_SECONDS, RETRY_MAX_SECONDS)
            return False
        self.db.execute("INSERT INTO outbox_failed VALUES (?, ?, ?, ?)", [self.function, number, line, repr(error)])
        return True

    def replay(self) -> int:
        """Try each event of outbox_failed once more, in their order. Returns how many stay there."""
        query = "SELECT rowid, event FROM outbox_failed WHERE function = ? AND rowid > ? ORDER BY rowid LIMIT 1"
        row_id = failure_count = 0
        while True:
            with defer_stop(), transaction(self.db), refuse_commits(self.db):
                if (row := self.db.execute(query, [self.function, row_id]).fetchone()) is None:
                    return failure_count
                row_id, line = row
                if (error := self.attempt(line)) is None:
                    self.db.execute("DELETE FROM outbox_failed WHERE rowid = ?", [row_id])
                else:
                    failure_count += 1
                    self.db.execute("UPDATE outbox_failed SET error = ? WHERE rowid = ?", [repr(error), row_id])
            time.sleep(self.yield_seconds())

    def apply(self, after: int, batch: Batch) -> bool:
        """Process the answer to events(after) from the cursor on, for about a second. False: go on only after `pause`."""
        lines, start = batch["lines"].splitlines(), self.cursor()
        marks = dict(enumerate(batch.get("marks", "").split(" "), after))
        with defer_stop() as stop, transaction(self.db), refuse_commits(self.db):
            if (cursor := self.cursor()) != start:  # another process is at work. Taking turns with it would lock other writers out
                self.pause = COMMIT_SECONDS
                return False
            if batch["first"] != after + 1 and cursor == after:
                raise CursorLost(cursor, f"{self.function} goes on with event {batch['first']}")
            if batch["first"] != after + 1 or not after <= cursor <= after + len(lines):
                return True  # another process of this service was faster
            known, = self.db.execute("SELECT max(mark) FROM outbox_marks WHERE function = ? AND number = ?", [self.function, cursor]).fetchone()
            if known and marks.get(cursor) and known != marks[cursor]:
                raise CursorLost(cursor, f"{self.function} has another event of that number, as after a restore")
            deadline, succeeded = time.monotonic() + COMMIT_SECONDS, True
            for line in lines[cursor - after:]:
                cursor += (succeeded := self.process(cursor + 1, line))
                if not succeeded or stop or time.monotonic() >= deadline:
                    break
            if cursor != start or (not known and marks.get(cursor)):
                self.seek(cursor, marks.get(cursor, ""))
        return succeeded

    async def catch_up(self, client: Any) -> bool:
        """Process all events that the supplier has. The next batch travels meanwhile. False: go on only after `pause`."""
        after = self.cursor()
        batch = await receive(client.call(self.function, after, self.size))
        while (end := after + len(batch["lines"].splitlines())) < batch["last"]:
            self.size = min(2 * self.size, BATCH_MAX)
            following = asyncio.create_task(client.call(self.function, end, self.size))
            try:
                await asyncio.sleep(0)  # lets the task send its call
                if not await self.apply_whole(after, end, batch):
                    return False
                await asyncio.sleep(self.yield_seconds())
                after = self.cursor()  # differs from `end` if another process of this service was faster
                batch = await receive(following if after == end else client.call(self.function, after, self.size))
            finally:
                following.cancel()
        return await self.apply_whole(after, end, batch)

    async def apply_whole(self, after: int, end: int, batch: Batch) -> bool:
        while (succeeded := self.apply(after, batch)) and batch["first"] - 1 == after <= self.cursor() < end:
            await asyncio.sleep(YIELD_SECONDS)
            self.yielded_at = time.monotonic()
        return succeeded

    async def follow(self, client: Any, topic: str) -> None:
        woken, loop, self.size = asyncio.Event(), asyncio.get_running_loop(), BATCH_MIN
        # MPREG 0.3 runs the callback in a thread.
        await asyncio.wait_for(client.subscribe([topic], lambda _: loop.call_soon_threadsafe(woken.set), get_backlog=False), CALL_SECONDS)
        while True:
            woken.clear()
            if await self.catch_up(client):
                with contextlib.suppress(TimeoutError):
                    await asyncio.wait_for(woken.wait(), POLL_SECONDS)
            else:
                self.size = BATCH_MIN
                await asyncio.sleep(self.pause)

    async def run(self, make_client: Callable[[], Any], topic: str) -> None:
        """Ends only with CursorLost. make_client() returns a new MPREGClient, since that does not reconnect."""
        async def session() -> None:
            client = await asyncio.wait_for(make_client().__aenter__(), CALL_SECONDS)
            try:
                await self.follow(client, topic)
            finally:
                client.pubsub.subscriptions.clear()  # the client would otherwise wait for a dead server to confirm their end
                await asyncio.gather(asyncio.wait_for(client.__aexit__(None, None, None), POLL_SECONDS), return_exceptions=True)

        while True:
            # A lost connection can raise CancelledError, which `except Exception` misses.
            error, = await asyncio.gather(session(), return_exceptions=True)
            if isinstance(error, CursorLost):
                raise error
            log.warning("cannot fetch or store the events of %s: %r", self.function, error)
            await asyncio.sleep(RETRY_SECONDS)
