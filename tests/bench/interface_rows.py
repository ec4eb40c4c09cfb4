# SPDX-License-Identifier: Apache-2.0
"""The rows of the benchmark `interfaces`. Each route that answers a plain GET is a row without being listed here.

{function} and {spoke} stand for drawn ones. {url}, {node_file} and {node} are the node's address, its file and the options for its admin interface.
"""
from collections.abc import Callable

from interface_site import Site

# Command lines of mpregctl. Those of one tuple run in order, since the later ones undo the earlier. A function is not timed.
VERBS: list[tuple[str | Callable[[Site], None], ...]] = [(line,) for line in (
    "status", "status {node}", "links", "links --stability --since 30d", "top --times 1", "alerts", "usage", "usage --recent", "audit", "audit verify",
    "functions", "functions --link eu --limit 1000000", "functions --search {function}", "functions {node}", "topics", "services", "share eu",
    "doctor", "doctor {node_file}", "events", "events --kind pruned --since 30d", "report -", "cert show", "peer list",
    "explain {function}", "explain {function} --export eu", "explain g2.versions --export eu", "explain eu.g2.versions --import eu", "explain --topic a.b",
    "call f0.echo 1 --url {url}", "trace f0.echo 1 --url {url}", "publish a.b 1 --url {url}",
    "policy check eu.yaml", "policy test eu.yaml", "policy prove eu.yaml", "policy fmt eu.yaml", "policy explain eu.yaml export function={function}",
    "policy show", "policy show --rules eu", "policy stats", "policy versions", "policy suggest --link eu", "policy diff next.yaml even.yaml odd.yaml",
    "policy reload", "reload", "reload --dry-run", "cache purge eu", "link agree eu", "link refresh eu", "backup backup.tar --force",
    "silence", "complete functions", "complete links", "complete rules")] + [
    ("policy shadow next.yaml even.yaml odd.yaml", "policy shadow --stop"),
    ("policy apply next.yaml even.yaml odd.yaml --force --confirm-within 10m", "policy confirm", "policy rollback"),
    ("unshare eu --export g*.* --yes --force", "share eu --export g*.* --yes --force", Site.write_policies, "policy reload --force"),
    ("unshare {spoke} --export g1.* --shared-file --yes --force", "share {spoke} --export g1.* --shared-file --yes --force"),
    ("link drain eu", "link disable eu", "link enable eu", Site.wait_for_imports),
    (Site.change_one_tag, "reload {node}"),
]

# Requests that need arguments, or cost more with them.
REQUESTS = ["/page/main.js", "/v1/links/eu/agreement", "/health/clusters/eu", "/performance/clusters/eu", "/routing/trace?destination=eu",
            "/metrics/timeseries?metric=health_score", "/v1/traces?id=0123456789abcdef0123456789abcdef",
            "/v1/policy/rules?link=eu", "/v1/policy/source?link=eu", "/v1/policy/explain?link=eu&direction=export&function={function}",
            "/v1/policy/explain?link=eu&direction=export&function=no.such.name&assume=1", "/v1/events?limit=20000", "/v1/ledger?limit=1000", "/v1/stability?functions=all&bars=400", "/v1/usage?details=1&limit=10000"]
NODE_REQUESTS = ["/page/main.js", "/health/clusters/us", "/performance/clusters/us", "/routing/trace?destination=us", "/metrics/timeseries?metric=health_score"]

# What each view of src/admin/page asks for in one round, beside /v1/status.
LINKS, FINDINGS = "/v1/siblings /v1/links?view=partners", "/v1/findings?fresh=1"
MARKS = "/v1/events?kind=reload&limit=40 /v1/events?kind=link&limit=40"
DETAILS = "/v1/stability?since=1h&bars=120&limit=20&functions=all&worst=25"
FOLDED = " ".join(f"/v1/events?limit=200&{query}" for query in ("fold=1", "kind=pruned", "kind=returned"))
VIEWS = {
    "links": f"{LINKS} {FINDINGS} {MARKS} /v1/ledger?limit=8 /v1/silences /v1/usage/recent?details=0&view=partners /v1/history?range=day /v1/paths "
             "/v1/stability?since=1d&bars=120&limit=0&functions=none",
    "link": f"{LINKS} {FINDINGS} {FOLDED} /v1/history?range=hour&link=eu /v1/links/eu/agreement /v1/services?link=eu&limit=50 {DETAILS}&link=eu",
    "findings": f"{FINDINGS} /v1/siblings /v1/alerts /v1/silences",
    "runbook": "",
    "rules": f"{LINKS} /v1/policy/rules?link=eu " + " ".join(f"/v1/functions?link=eu&limit=2000&side={side}" for side in ("exported", "denied", "imported", "rejected")),
    "policy": "/v1/policy /v1/policy/versions",
    "calls": f"{LINKS} /v1/ledger?limit=200",
    "function": f"{LINKS} {FINDINGS} {MARKS} /v1/ledger?federation=eu&limit=1000 /v1/functions?search=eu.{{function}}&side=imported&limit=1000 "
                f"/v1/history?range=hour&federation=eu&function=eu.{{function}} {DETAILS}&function=eu.{{function}}",
    "functions": f"{LINKS} /v1/functions?after=&limit=100",
    "usage": "/v1/siblings /v1/usage/recent?details=0&view=partners",
    "events": FOLDED,
    "audit": "/v1/audit?limit=100",
    "certificates": "/v1/certificates",
    "cluster": f"{LINKS} /v1/paths /v1/history?range=day",
}

# The verbs and routes without a row, by reason.
LEFT_OUT = {
    "the row of its verb times it": [
        "/v1/policy/diff", "/v1/policy/differences", "/v1/policy/apply", "/v1/policy/reload", "/v1/policy/shadow", "/v1/policy/confirm", "/v1/policy/rollback",
        "/v1/turn/end", "/v1/unshares/preview", "/v1/unshares/change", "/v1/silences/add", "/v1/partners/{federation}/{verb}"],
    "it needs a sibling": ["/v1/siblings/{address}/{route}", "/v1/stability/record"],
    "it uses ssh, systemd or /etc": ["sync", "restore"],
    "it reads nothing that grows": ["init", "cert ca", "cert issue", "cert renew", "help", "version", "subscribe", "/v1/silences/end", "/alerts/acknowledge"],
    "it writes one partner's files, and then does what `reload` does": ["peer invite", "peer accept", "peer update", "peer remove"],
    "it needs a lost bridge or a backlog": ["link forget", "link discard"],
}
