# SPDX-License-Identifier: Apache-2.0
"""soak.py SECONDS - ordinary events, again and again, while two federations call each other. For people: script/soak ordinary.

Each kind of event has a thread, which brings one about, waits until the program that it meets has dealt with it, and rests.
With 0 seconds each happens as often as it takes to meet everybody. Why a name is never found, and how a clock is set, is in
ordinary_events.c.
"""
from __future__ import annotations

import os
import re
import signal
import struct
import subprocess
import sys
import threading
import time
from collections.abc import Callable

from load import Load, Tally
from world import (
    POLICIES,
    Bridge,
    Federations,
    Member,
    await_that,
    environment_for_memory_checks,
    free_port,
    programs_folder,
)

UNANSWERED = "unanswered.invalid"
AHEAD_SECONDS = 3 * 3600
CALLS_TO_BEGIN = 50
CALLS_OF_A_PAUSE = 2000  # some seconds

# Counters of a link that stand still as long as it is up.
BROKEN = ("sessions", "flaps", "resyncs")

# What a program may grow by, in MiB, from the first half of its time to the second one. The allocator keeps some.
GROWTH_MAX = 8


class Log:
    """Reads what a process says, from a pipe, into its log file. Now and then it pauses."""

    def __init__(self, member: Member) -> None:
        self.member = member
        self.reading = threading.Event()
        self.reading.set()
        self.reads, self.writes = os.pipe()
        self.thread = threading.Thread(target=self._read, daemon=True)

    def start(self) -> None:
        """The process has the pipe: it ends with the process."""
        os.close(self.writes)
        self.thread.start()

    def _read(self) -> None:
        with open(self.reads, "rb") as pipe, open(self.member.log_file, "ab", buffering=0) as log:
            for line in pipe:
                self.reading.wait()
                if line != b"\n":
                    log.write(line)

    def pause(self) -> None:
        """The pipe is full: whoever writes to it waits until resume()."""
        self.reading.clear()
        pipe = os.open(f"/proc/{self.member.popen.pid}/fd/2", os.O_WRONLY | os.O_NONBLOCK)
        try:
            while True:
                os.write(pipe, b"\n")
        except BlockingIOError:
            pass
        finally:
            os.close(pipe)

    def resume(self) -> None:
        self.reading.set()


class SoakWorld(Federations):
    """us and eu, a node and a bridge each; us-1 dials eu-1. Every one has a clock that can be set, and a log that is read."""

    def _describe(self) -> None:
        self.make_authority()
        link_port = free_port()
        functions = (("text.upper", "public"),)
        self.us_node, self.us_bridge = self.federation(
            "us", functions, [f'{{name: eu, federation: eu, connect: ["127.0.0.1:{link_port}"]}}'],
            [os.path.join(POLICIES, "us-eu.yaml")])
        self.eu_node, self.eu_bridge = self.federation(
            "eu", functions, ["{name: us, federation: us, accept: true}"], [os.path.join(POLICIES, "eu-us.yaml")],
            link_port)
        self.ends: tuple[tuple[Bridge, str], ...] = ((self.us_bridge, "eu"), (self.eu_bridge, "us"))
        self.logs = {member: Log(member) for member in self.processes}
        self.ahead = {member: False for member in self.processes}

    def start(self) -> None:
        library = os.path.join(programs_folder(), "tests", "ordinary_events.so")
        for member, log in self.logs.items():
            self.set_clock(member, 0)
            member.start(stderr=log.writes, env={
                **environment_for_memory_checks(), "LD_PRELOAD": library, "MPREG_CLOCK_FILE": self.path(f"{member.name}.clock")})
            log.start()
        for member in self.processes:
            member.await_fact("bridge.ready" if isinstance(member, Bridge) else "node.ready")
            with open(f"/proc/{member.popen.pid}/maps", encoding="utf-8") as maps:
                if library not in maps.read():
                    raise AssertionError(f"{library} is not in use")
        self.await_whole()

    def await_whole(self) -> None:
        for bridge, link in self.ends:
            bridge.await_link(link)
        self.us_node.await_knows("eu.text.upper")
        self.eu_node.await_knows("us.text.upper")

    def set_clock(self, member: Member, seconds: int) -> None:
        with open(self.path(f"{member.name}.clock"), "r+b" if member.popen else "wb", buffering=0) as file:
            file.write(struct.pack("=q", seconds * 10**9))

    def link_counts(self, what: str) -> list[float]:
        return [bridge.metric(f"mpreg_link_{what}_total", link=link) for bridge, link in self.ends]


class Event:
    """One kind of them. act(number) brings about one, and sees to it that it has had its effect."""

    def __init__(self, name: str, act: Callable[[int], None], every_seconds: float, at_least: int) -> None:
        self.name = name
        self.act = act
        self.every_seconds = every_seconds
        self.at_least = at_least
        self.count = 0
        self.fault: str | None = None
        self.ending = threading.Event()
        self.thread = threading.Thread(target=self._go_on, daemon=True)
        self.thread.start()

    def _go_on(self) -> None:
        try:
            while self.count < self.at_least or not self.ending.is_set():
                due = time.monotonic() + self.every_seconds
                self.act(self.count)
                self.count += 1
                self.ending.wait(max(0, due - time.monotonic()))
        except (AssertionError, OSError, subprocess.SubprocessError) as error:
            self.fault = f"{self.name}, number {self.count + 1}: {error!r}"

    def end(self) -> None:
        self.ending.set()
        self.thread.join()


class Soak:
    """In a world that is whole. run() does it all; then faults says what went wrong, and account what was counted."""

    def __init__(self, world: SoakWorld) -> None:
        self.world = world
        self.files = threading.Lock()  # nobody reads a configuration while half of a certificate is there
        self.texts = {}
        for member in world.processes:
            with open(member.config_file, encoding="utf-8") as file:
                self.texts[member] = file.read()
        self.resident: dict[Member, list[float]] = {member: [] for member in world.processes}
        self.loads: list[Load] = []
        self.calls_meanwhile = CALLS_TO_BEGIN  # while nobody reads a log
        self.faults: list[str] = []
        self.account: list[str] = []

    # ---- events

    def member(self, number: int) -> Member:
        return self.world.processes[number % len(self.world.processes)]

    def other_text(self, member: Member) -> str:
        """With something that comes and goes, and with a name that nobody resolves."""
        text = self.texts[member]
        if isinstance(member, Bridge):
            link = f'  - {{name: ap, federation: ap, connect: ["ap.{UNANSWERED}:9443"]}}\n'
            return text.replace("links:\n", "links:\n" + link, 1)
        function = re.search(r"(?m)^  - {name: text\.upper.*\n", text)
        text = text.replace(function[0], function[0] + function[0].replace("upper", "reverse"), 1)
        return text.replace("seeds: [", f"seeds: [ws://seed.{UNANSWERED}:9100, ", 1)

    def reload(self, number: int) -> None:
        """Each time another one, and each one to and fro."""
        member = self.member(number)
        to = number // len(self.world.processes) % 2 == 0
        before = member.metric("mpreg_reloads_total")
        applied = member.metric("mpreg_reloads_total", result="applied")
        with self.files:
            with open(member.config_file, "w", encoding="utf-8") as file:
                file.write(self.other_text(member) if to else self.texts[member])
            member.popen.send_signal(signal.SIGHUP)
            await_that(f"{member.name} has reloaded", lambda: member.metric("mpreg_reloads_total") > before)
        if member.metric("mpreg_reloads_total", result="applied") != applied + 1:
            raise AssertionError(f"{member.name} has refused its configuration")

    def renew(self, number: int) -> None:
        """The session of the link goes over to a new connection."""
        bridge, _ = self.world.ends[number % 2]
        before = self.world.link_counts("resumes")
        with self.files:
            self.world.ctl_ok("cert", "issue", "--ca", self.world.folder, "--federation", bridge.name.split("-")[0],
                              "--bridge", bridge.name, "--ip", "127.0.0.1", "--force", "--out", self.world.path(bridge.name))
        await_that("both ends use it", lambda: all(
            now > was for now, was in zip(self.world.link_counts("resumes"), before)))

    def step_clock(self, number: int) -> None:
        member = self.member(number)
        before = member.metric("mpreg_clock_steps_total")
        self.world.ahead[member] = not self.world.ahead[member]
        self.world.set_clock(member, AHEAD_SECONDS if self.world.ahead[member] else 0)
        await_that(f"{member.name} has seen its clock", lambda: member.metric("mpreg_clock_steps_total") > before)

    def pause_log(self, number: int) -> None:
        log = self.world.logs[self.member(number)]
        log.pause()
        try:
            for load in self.loads:
                load.await_more(self.calls_meanwhile)
        finally:
            log.resume()

    # ---- what is to stay as it is

    def look_at_memory(self) -> None:
        for member, seen in self.resident.items():
            with open(f"/proc/{member.popen.pid}/status", encoding="ascii") as status:
                seen.append(next(int(line.split()[1]) for line in status if line.startswith("VmRSS:")) / 1024)

    def judge_memory(self) -> None:
        for member, seen in self.resident.items():
            half = len(seen) // 2
            before, after = max(seen[:half]), max(seen[half:])
            self.account.append(f"memory of {member.name}: {before:.1f} MiB, then {after:.1f} MiB")
            if after > before + GROWTH_MAX:
                self.faults.append(f"{member.name} has grown from {before:.1f} to {after:.1f} MiB")

    def judge_calls(self) -> None:
        for load in self.loads:
            load.stop()
            failed, unanswered = len(load.failed), load.unanswered()
            self.account.append(f"calls of {load.function}: {len(load.answered)} answered, {failed} failed, {unanswered} lost")
            if failed + unanswered > 0 or not load.answered:
                self.faults.append(f"calls of {load.function} were lost: {load.failed[:1]}")

    def judge_links(self, before: dict[str, list[float]]) -> None:
        for what, were in before.items():
            now = self.world.link_counts(what)
            self.account.append(f"link {what}, at both ends: {sum(now) - sum(were):.0f}")
            if what in BROKEN and now != were:
                self.faults.append(f"{what} of the link: {were}, then {now}")

    def run(self, seconds: float) -> None:
        before = {what: self.world.link_counts(what) for what in ("resumes", *BROKEN)}
        end = time.monotonic() + seconds
        self.calls_meanwhile = CALLS_OF_A_PAUSE if seconds > 0 else CALLS_TO_BEGIN
        self.loads = [Load(self.world.us_node, "eu.text.upper", str.upper, clients=2, kept=Tally),
                      Load(self.world.eu_node, "us.text.upper", str.upper, clients=2, kept=Tally)]
        for load in self.loads:
            load.await_more(CALLS_TO_BEGIN)
        self.look_at_memory()
        everybody = len(self.world.processes)
        events = [Event("reloads", self.reload, 1, 2 * everybody), Event("certificates", self.renew, 60, 2),
                  Event("clock steps", self.step_clock, 20, 2 * everybody),
                  Event("pauses of a log reader", self.pause_log, 15, everybody)]
        while time.monotonic() < end and not any(event.fault for event in events):
            time.sleep(1)
            self.look_at_memory()
        for event in events:
            event.end()
            self.account.append(f"{event.name}: {event.count}")
            self.faults += [event.fault] if event.fault else []
        self.look_at_memory()
        dropped = sum(member.metric("mpreg_log_lines_dropped_total") for member in self.world.processes)
        self.account.append(f"log lines dropped: {dropped:.0f}")
        self.judge_calls()
        self.judge_links(before)
        self.judge_memory()


def main(seconds: float) -> int:
    world = SoakWorld()
    try:
        soak = Soak(world)
        soak.run(seconds)
        if soak.faults:
            print(world.tell())
    finally:
        world.close()
    print("\n".join(soak.account))
    for fault in soak.faults:
        print(f"FAULT: {fault}")
    print(f"soak: {'failed' if soak.faults else 'ok'}, {seconds / 60:g} minutes")
    return 1 if soak.faults else 0


if __name__ == "__main__":
    sys.exit(main(float(sys.argv[1])))
