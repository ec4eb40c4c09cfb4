# SPDX-License-Identifier: Apache-2.0
"""What each event does to the installation. Each is a context: the fault holds inside it, and is repaired at its end."""
import contextlib
import os
import signal
import time

from installation import LINK_PORT, SETUP_SECONDS
from record import CLOCK_STEP_SECONDS
from sites import SERVER_PORT, address_of

APPLICATION_SECONDS = 10
SLOW_SYNC_SECONDS = 2  # one backlog then waits as long as 400 on a network volume that takes 5 ms
STAGGER_SECONDS = 4
TAKEOVER_SECONDS = 15
WRITE_SECONDS = 0.1


def find_victims(world, event):
    role = {"host": None, "clock": None, "hub": "bridge", "path": "bridge", "disk": "bridge", "policy": "bridge"}.get(event.who, event.who)
    return world.find(role, event.site, event.host)


def send(processes, number):
    for process in processes:
        process.popen.send_signal(number)


def terminate(processes):
    send(processes, signal.SIGTERM)
    for process in processes:
        process.popen.wait(SETUP_SECONDS)


def start(processes):
    """On a host, the applications come up last."""
    services = [process for role in ("server", "bridge") for process in processes if process.role == role]
    for process in services:
        process.start()
    if 0 < len(services) < len(processes):
        time.sleep(APPLICATION_SECONDS)  # a part of the outage
    for process in processes:
        if process not in services:
            process.start()


def as_set(items):
    return "{ " + ", ".join(sorted({str(item) for item in items})) + " }"


def isolate(world, inside):
    """Drop all between these processes and the others. The drill's own requests have no mark, and pass."""
    ports = {"server": [SERVER_PORT], "bridge": [9100, 9180, LINK_PORT]}
    groups = [process.group for process in inside]
    target = "ct original ip daddr . ct original proto-dst"
    listeners = [f"{process.address} . {port}" for process in inside for port in ports.get(process.role, ())]
    if not listeners:
        return world.firewall([f"ct mark {as_set(groups)}"])
    return world.firewall([f"ct mark {as_set(groups)} {target} != {as_set(listeners)}", f"ct mark != {as_set([0, *groups])} {target} {as_set(listeners)}"])


def stop(world, event, victims):
    """A host stops its bridge first and its server last."""
    for roles in (("bridge",), ("publisher", "subscriber", "caller"), ("server",)):
        terminate([victim for victim in victims if victim.role in roles])
    if event.who == "host":
        world.end_handovers(victims)
    with isolate(world, victims) if event.who == "host" else contextlib.nullcontext():
        yield
    start(victims)


def kill(world, event, victims):
    """A host that is reset closes no connection."""
    with isolate(world, victims) if event.who == "host" else contextlib.nullcontext():
        world.kill(victims)
        yield
    start(victims)


def freeze(world, event, victims):
    with isolate(world, victims) if event.who == "host" else contextlib.nullcontext():
        for victim in victims:
            world.freeze(victim)
        yield
    send(victims, signal.SIGCONT)
    for victim in victims:
        world.frozen.remove(victim)


def cut(world, event, victims):
    """A server keeps its own clients."""
    clients = [process for process in world.find(None, event.site, event.host) if event.who == "server" and process.role != "bridge"]
    with isolate(world, victims + clients):
        yield


def move(world, event, victims):
    """A client returns at the other server. A server or bridge returns at a new address, with its files."""
    terminate(victims)
    world.end_handovers(victims)
    yield
    for victim in victims:
        old = victim.address
        victim.address = address_of(victim.site, victim.host + 4 if victim.role in ("server", "bridge") else 3 - victim.host)
        if victim.role == "bridge":
            for port in (9100, 9180, LINK_PORT):
                world.replace_address(victim, f"{old}:{port}", f"{victim.address}:{port}")
            world.publish_address(victim)
        else:
            for process in world.find(None, event.site, event.host) if victim.role == "server" else [victim]:
                if process.role != "bridge":
                    world.replace_address(process, old, victim.address)
    start(victims)


def add(world, event, _):
    added = world.add_server(event.site, 3) if event.who == "server" else world.add_client(event.who, event.site, 3 - event.host, like=event.host)
    yield
    terminate([added])


def add_bridge(world, event, victims):
    """At the end the older bridges are drained for a while, if the new one has a link to each partner."""
    added = world.add_sibling(event.site, 3).start()
    yield
    if {name.partition("-")[0] for name in added.links_up()} == set(world.partners(event.site)):
        world.set_links(victims, "drain")
        time.sleep(TAKEOVER_SECONDS)  # the length of the drain
        world.set_links(victims, "enable")


def close_links(world, event, victims):
    world.set_links(victims, "drain" if event.what == "drain" else "disable")
    yield
    world.set_links(victims, "enable")


def break_function(world, event, _):
    flag = world.write(f"{event.site}.executed.broken", "")
    yield
    os.remove(flag)


def break_path(world, event, victims):
    """The links of a site or bridge; of a hub, only those to us. Where all links to us fail, those of its first bridge fail earlier.

    The rules select a whole site by its subnet and by exclusion, so they also hold for a bridge that moves or is added.
    """
    def select(dialers, listeners):
        site, host = dialers
        others = [0, *(process.group for process in world.find() if process.site != site)]
        source = as_set(bridge.group for bridge in world.find("bridge", site, host)) if host else f"!= {as_set(others)}"
        if world.balancers and listeners[1]:
            source = world.balancers[listeners[0], site].group
        target = address_of(*listeners) + ("" if listeners[1] else "/24")
        return f"ct mark {source} ct original ip daddr {target} ct original proto-dst {LINK_PORT}"

    def block(hosts):
        links = [link for link in world.links if event.site in link and (event.site != "hub" or "us" in link)]
        return world.firewall([select((dialer, hosts.get(dialer, 0)), (listener, hosts.get(listener, 0))) for listener, dialer in links],
                              "drop" if event.what == "cut" else "tcp flags & rst == 0 reject with tcp reset")

    with block({event.site: victims[0].host} if event.host else {"us": world.bridge_hosts("us")[0]}), contextlib.ExitStack() as later:
        stagger = STAGGER_SECONDS if not event.host and event.seconds > 2 * STAGGER_SECONDS else 0
        time.sleep(stagger)  # a part of the outage
        if not event.host:
            later.enter_context(block({}))
        yield stagger


def fill_disk(world, _, victims):
    for bridge in victims:
        world.fill_disk(bridge)
    yield
    for bridge in victims:
        os.remove(bridge.path("state/ballast"))


def step_clock(world, _, victims):
    for process in victims:
        world.set_clock(process, CLOCK_STEP_SECONDS)
    yield
    for process in victims:
        world.set_clock(process, 0)


def edit_policy(world, event, victims):
    def apply(edit):
        for bridge in victims:
            world.write_policies(bridge, edit)
            code, answer = world.ask(bridge, "reload", "--force")
            assert code in (0, 2), f"{bridge.name}: reload: exit {code}: {answer}"
    apply(event.what)
    yield
    apply(None)


BY_WHO = {"path": break_path, "disk": fill_disk, "clock": step_clock, "policy": edit_policy}
BY_BOTH = {("server", "edit"): break_function, ("bridge", "add"): add_bridge, ("hub", "add"): add_bridge}
BY_WHAT = {"stop": stop, "kill": kill, "freeze": freeze, "cut": cut, "move": move, "add": add, "drain": close_links, "edit": close_links}


def write_now(world):
    """A quiet function would hardly ever have calls next to an event by chance."""
    if "quiet" in world.row.options:
        send([caller for caller in world.find("caller", "us", 1) if caller.is_running()], signal.SIGUSR1)
        time.sleep(WRITE_SECONDS)  # the distance between the write and what follows


def perform(world, event):
    """Returns when it began, when the fault was complete, and when it was repaired. An action may yield the seconds that it has used."""
    action = BY_WHO.get(event.who) or BY_BOTH.get((event.who, event.what)) or BY_WHAT[event.what]
    slowed = world.find("bridge", event.site, event.host) if "slow-disk" in world.row.options and event in world.row.events else []
    world.delay_syncs(slowed, SLOW_SYNC_SECONDS)
    write_now(world)
    began = world.now()
    with contextlib.contextmanager(action)(world, event, find_victims(world, event)) as used:
        struck = world.now()
        world.delay_syncs(slowed, 0)
        write_now(world)
        time.sleep(event.seconds - (used or 0))  # the length of the fault
    return {"event": str(event), "began": began, "struck": struck, "ended": world.now()}
