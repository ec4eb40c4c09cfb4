# SPDX-License-Identifier: Apache-2.0
"""Plays programs: one process group for each world, and many worlds at once."""
import asyncio
import contextlib
import dataclasses
import faulthandler
import json
import os
import pathlib
import signal
import time
import traceback

import launcher
import program as programs
from world import SetupError, World

WORLD_SECONDS = 600
STALL_SECONDS = 60
TICK_SECONDS = 0.5  # the pool polls its worlds and their load
START_INTERVAL_SECONDS = 2  # worlds need most of their CPU at the start
RUNNABLE_BY_CORE_MAX = 3


async def run_step(scene, step):
    """A scene that cannot go on is an observation too, and stops no other scene."""
    try:
        await step()
        outcome = "completes"
    except SetupError as error:
        outcome = f"gives up waiting until {error}"
    except Exception as error:  # noqa: BLE001 - reported as a difference, with the traceback in the log
        traceback.print_exc()
        outcome = f"raises {error!r}"
    scene.observe(f"scene.{step.__name__}", outcome)


async def play_scenes(world, observations):
    scenes = [programs.SCENES[plan["kind"]](world, plan, observations) for plan in world.program["scenes"]]
    # Settings apply in every layout, so that the servers are the same.
    for scene in scenes:
        scene.configure()
    scenes = [scene for scene in scenes if world.layout in scene.layouts]
    for name in (*world.deployment.retired, *world.program["servers"]):
        await world.start(name)
    starts_late = world.program["bridges_start_late"]
    if world.bridges and not starts_late:
        await world.bridges.start_all()
    await world.wait_for_all_members()
    await asyncio.gather(*(run_step(scene, scene.deploy) for scene in scenes))
    if world.bridges and starts_late:
        await world.bridges.start_all()
        await world.wait_for_all_members()
    await world.retire_seeds()
    await asyncio.gather(*(run_step(scene, scene.play) for scene in scenes if not scene.disturbs))
    for scene in scenes:
        await run_step(scene, scene.play_alone)
    for scene in scenes:
        if scene.disturbs:
            await run_step(scene, scene.play)
    if world.bridges and world.bridges.crashed():
        raise SetupError(f"the bridges {world.bridges.crashed()} keep running")


def end_on_stall(loop):
    """MPREG's client can spin without yielding, which no timeout of asyncio ends. SIGALRM then ends the process."""
    signal.alarm(STALL_SECONDS)
    loop.call_later(1, end_on_stall, loop)


def run_world(program, layout, programs_folder, folder):
    """The main function of a world's process. Writes result.json."""
    os.setpgid(0, 0)
    os.chdir(folder)
    world, result = World(program, layout, programs_folder), {"observations": {}}
    world.set_up()
    world.launcher = launcher.Launcher()
    loop = asyncio.new_event_loop()
    faulthandler.register(signal.SIGALRM, chain=True)
    end_on_stall(loop)
    try:
        loop.run_until_complete(asyncio.wait_for(play_scenes(world, result["observations"]), WORLD_SECONDS))
    except (SetupError, TimeoutError, RuntimeError) as error:
        result["error"] = repr(error)
    pathlib.Path("result.json").write_text(json.dumps(result, indent=1), encoding="utf-8")


def count_runnable(groups):
    """How many processes of these process groups run or wait for a core."""
    count = 0
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):
            if os.getpgid(int(pid)) in groups:
                count += pathlib.Path(f"/proc/{pid}/stat").read_bytes().rpartition(b") ")[2].startswith(b"R")
    return count


@dataclasses.dataclass
class Run:
    """One program in its layouts."""

    name: str
    program: dict
    layouts: list
    folder: pathlib.Path | None = None
    results: dict = dataclasses.field(default_factory=dict)


class Pool:
    """Runs up to `size` programs at once. It forks, so the caller must have no threads and no event loop."""

    def __init__(self, programs_folder, folder, size):
        self.programs_folder, self.folder, self.size = programs_folder, folder, size
        self.worlds = {}  # by pid: the run and the layout
        self.runnable = 0  # a moving average of the worlds' runnable processes
        self.last_start = 0

    def has_capacity(self):
        """A starved server misses deadlines, which would look like a difference. So start nothing while worlds wait for CPU."""
        self.runnable += (count_runnable(self.worlds) - self.runnable) / 4
        running = {run.name for run, _ in self.worlds.values()}
        is_calm = self.runnable < RUNNABLE_BY_CORE_MAX * os.cpu_count() and time.monotonic() > self.last_start + START_INTERVAL_SECONDS
        return not running or (is_calm and len(running) < self.size)

    def start(self, run):
        self.last_start = time.monotonic()
        run.folder = self.folder / run.name
        for layout in run.layouts:
            folder = run.folder / layout
            folder.mkdir(parents=True)
            self.worlds[launcher.fork(folder / "world.log", run_world, run.program, layout, self.programs_folder, folder)] = run, layout
        (run.folder / "program.json").write_text(programs.to_text(run.program) + "\n", encoding="utf-8")

    def end(self, pid):
        # The world's process is not reaped yet, so its group's id still belongs to it.
        with contextlib.suppress(ProcessLookupError):
            os.killpg(pid, signal.SIGKILL)
        os.kill(pid, signal.SIGKILL)
        os.waitpid(pid, 0)
        return self.worlds.pop(pid)

    def finished_runs(self):
        for pid in list(self.worlds):
            if os.waitid(os.P_PID, pid, os.WEXITED | os.WNOHANG | os.WNOWAIT):
                run, layout = self.end(pid)
                path = run.folder / layout / "result.json"
                run.results[layout] = json.loads(path.read_bytes()) if path.exists() else {"observations": {}, "error": "see world.log"}
                if len(run.results) == len(run.layouts):
                    yield run

    def play(self, waiting):
        """Yield each run of the list when it has ended. The caller may add runs to the list meanwhile."""
        try:
            while waiting or self.worlds:
                if waiting and self.has_capacity():
                    self.start(waiting.pop(0))
                time.sleep(TICK_SECONDS)
                yield from self.finished_runs()
        finally:
            for pid in list(self.worlds):
                self.end(pid)
