# SPDX-License-Identifier: Apache-2.0
"""What usage in state_dir and the access log cost. Both bridges of a pair have the setting."""
from rates import compare
from rig import BUILD
from subjects import Bridge, BridgePair


class RecordingPair(BridgePair):
    def __init__(self, rig, name, **settings):
        self.rig = rig
        self.far = Bridge(rig, BUILD, 1, "eu", {"us": None}, state_dir=f"{name}-eu", **settings)
        self.near = Bridge(rig, BUILD, 0, "us", {"eu": self.far.link_port}, state_dir=f"{name}-us", **settings)
        self.watched = {"near": self.near.process, "far": self.far.process, "callee": self.far.serve("bench.echo")}


def show(rig):
    subjects = {"plain": BridgePair(rig, BUILD), "state_dir": RecordingPair(rig, "state"),
                "and access log, 1 in 100": RecordingPair(rig, "sampled", access_log={"file": "sampled.log", "sample": 100}),
                "and access log": RecordingPair(rig, "all", access_log="all.log")}
    compare(rig, "calls through two bridges that record them", subjects, "plain", ["near", "far"], ["64x64"])
