# SPDX-License-Identifier: Apache-2.0
"""Programs: servers, bridges and scenes, as plain JSON. Generates them from a seed, prints them and makes them smaller."""
import json
from random import Random

import scenes_cluster
import scenes_histories
import scenes_values
import values
from deployment import DEPLOYMENTS

# A program has each of these scenes with that probability…
STEADY = {scenes_values.Functions: 0.9, scenes_values.Topics: 0.8, scenes_values.Services: 0.7, scenes_values.Replies: 0.25,
          scenes_values.Replicas: 0.2, scenes_cluster.Map: 0.3, scenes_cluster.Regions: 0.25, scenes_cluster.Votes: 0.15,
          scenes_cluster.Cache: 0.1, scenes_cluster.Federation: 0.1}
# …and ends with one history, drawn by these weights.
HISTORIES = {scenes_histories.Restart: 28, scenes_histories.Join: 8, scenes_histories.Scale: 14, scenes_histories.Failback: 14,
             scenes_histories.Busy: 10, scenes_histories.Stall: 8, scenes_histories.BridgeRestart: 10, scenes_histories.Denial: 8,
             scenes_histories.Rename: 6, scenes_histories.Idle: 2}
SCENES = {scene.__name__: scene for scene in (*STEADY, *HISTORIES)}


def generate(seed):
    random = Random(seed)
    sides = [[f"{side}{number + 1}" for number in range(random.choice((1, 1, 2)))] for side in ("us", "eu")]
    kinds = [scene for scene, probability in STEADY.items() if random.random() < probability]
    kinds += random.choices(list(HISTORIES), list(HISTORIES.values()))
    scenes = []
    for number, kind in enumerate(kinds):
        provider, consumer = (random.choice(side) for side in random.sample(sides, 2))
        scenes.append({"kind": kind.__name__, "name": f"s{number}", "provider": provider, "consumer": consumer, **kind.generate(random)})
    return {"servers": {name: values.draw(random, values.SERVER, (0, 0, 1, 2)) for side in sides for name in side},
            "bridges": random.choice((1, 1, 2)), "bridge_urls_first": random.random() < 0.5, "bridges_start_late": random.random() < 0.3,
            "one_topic_rule": random.random() < 0.3, "one_seed": random.random() < 0.6,
            "deployment": random.choice(list(DEPLOYMENTS)), "scenes": scenes}


def layouts(program):
    return sorted({layout for scene in program["scenes"] for layout in SCENES[scene["kind"]].layouts})


def to_text(program):
    """JSON with one line for the deployment and one for each scene."""
    deployment = json.dumps({key: value for key, value in program.items() if key != "scenes"})
    return deployment[:-1] + ', "scenes": [\n' + ",\n".join(f"  {json.dumps(scene)}" for scene in program["scenes"]) + "]}"


def reductions(part):
    """Copies of a part of a program, each simpler in one place: a list with one entry, or an item without one choice."""
    if isinstance(part, list):
        if len(part) > 1:
            yield from ([entry] for entry in part)
        if len(part) != 2:
            yield from (part[:index] + part[index + 1:] for index in range(len(part)))
        for index, entry in enumerate(part):
            yield from ([*part[:index], smaller, *part[index + 1:]] for smaller in reductions(entry))
    elif isinstance(part, dict):
        is_item = "kind" not in part and all(isinstance(value, str) for value in part.values())
        for key, value in part.items():
            if is_item:
                yield {other: part[other] for other in part if other != key}
            yield from ({**part, key: smaller} for smaller in reductions(value))


def simplifications(program):
    """Programs that are simpler than this one in one place, the shortest first."""
    candidates = [smaller for smaller in reductions(program) if smaller["scenes"]]
    used = {"us1", "eu1"} | {scene[role] for scene in program["scenes"] for role in ("provider", "consumer")}
    candidates += [{**program, "servers": {name: item for name, item in program["servers"].items() if name != unused}}
                   for unused in sorted(program["servers"].keys() - used)]
    candidates += [{**program, key: plain} for key, plain in (("bridges", 1), ("bridges_start_late", False), ("deployment", "loopback"))
                   if program.get(key, plain) != plain]
    return sorted(candidates, key=lambda candidate: len(json.dumps(candidate)))
