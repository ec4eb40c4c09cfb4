# SPDX-License-Identifier: Apache-2.0
"""What the laws say of a row, and the only exceptions that they may make."""
import collections

# Each names the habit of MPREG, or the impossibility, that forces it.
EXCEPTIONS = {
    "no-replay": "a server cannot address one subscriber and replays nothing, so an absent one misses what is live or has other readers",
    "no-receipt": "a server confirms a write to a subscriber's socket, so nobody learns what a dying or hanging subscriber has not read",
    "early-ack": "a server acknowledges a publication before it forwards it, so its last ones die with it",
    "no-snapshot": "a server's snapshot has no service records, so a member that returns may lack them until their refresh after 60 s",
    "denied": "what a policy denies cannot be delivered, and is no loss",
    "unconfirmed": "no bridge can deliver and record in one step, so `keep` repeats what a failed bridge or server has not confirmed",
    "separated": "siblings that cannot reach each other cannot know that the other one serves",
    "isolated-hub": "a hub that is cut off from all partners cannot learn that another hub carries their traffic",
    "cut-off": "a bridge gets nothing of a server that is cut off from it or killed, and a hub without links cannot learn what another hub has delivered",
    "no-way": "while all paths are cut, and until the next dial, no installation passes a write or a live publication",
    "no-provider": "while a site has no server or no bridge, or a function raises or is denied, no installation passes what needs it",
    "under-way": "what is under way at an event fails or not by chance",
    "cached-route": 'a server keeps a route or "not found" for 30 s, which no bridge sees, and their age at a repair differs between two runs',
    "ping-phase": "a server pings every 20 s and waits 20 s for the pong, so a cut of about that length closes a connection in one run and not in another",
    "unseen-clients": "the clients of a failed server reach no bridge, so its site must assume that they are harmed",
    "no-foresight": "a bridge cannot know that its full disk will be freed before it is needed",
    "could-serve": "a time counts as up while a sibling and a provider could serve, also if the calls went to one that had just failed",
    "no-caller": "while no server of us runs, no call can show whether a function is usable",
    "wrong-clock": "while the clocks of all our bridges are wrong, they record that time under the wrong date",
}


class Ruling:
    def __init__(self):
        self.breaches = collections.defaultdict(list)  # "LAW:kind" -> texts
        self.exceptions = collections.Counter()

    def breach(self, kind, text):
        self.breaches[kind].append(text)

    def excuse(self, name, count=1):
        assert name in EXCEPTIONS, name
        self.exceptions[name] += count
