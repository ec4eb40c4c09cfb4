# What the hub lets every site have. The policies of its links include it, and add what is for one site
# only.

define: {sites: [site1, site2]}

export:
  rules:
    # It would be rejected without this rule too, since no rule for functions has `transit`. But now the owner is
    # told why, and a `transit` that somebody adds below by mistake opens nothing.
    - id: of-a-site
      match: {origin: "@sites"}
      action: reject
      reason: sites do not call each other

    # All functions of this rule together may cost this much, for each site.
    - id: services
      match: {function: "{name**}", tags: {any: for-sites}}
      set: {function: "hub.{name}", tags: {remove: for-sites}}
      limits: {in_flight: 100, timeout: 30s}
      action: accept

# Unlike functions, each site's alerts and its gateway's record pass to the other sites. The rules see
# the names that the hub has imported. Nothing returns to its origin.
topics:
  export:
    rules:
      - {id: alerts, match: {topic: "*.alerts.**", origin: "@sites"}, transit: true, action: accept}

services:
  export:
    rules:
      - id: gateways
        match: {service: "*.gateways", origin: "@sites"}
        transit: true
        action: accept

tests:
  - name: "a service of the hub leaves under the hub's name"
    export: {function: report.file, tags: [for-sites, v2]}
    expect: {action: accept, rule: services, function: hub.report.file, tags: v2}

  - name: "what a site published goes to no site, not even with the tag of services"
    export: {function: site2.meter.read, tags: [for-hub, for-sites], path: [site2, hub]}
    expect: {action: reject, rule: of-a-site, reason: sites do not call each other}

  - name: an alert of a site passes through
    export: {topic: site2.alerts.fire, path: [site2, hub]}
    expect: {action: accept, rule: alerts}

  - name: a reading ends at the hub
    export: {topic: site2.readings.gas, path: [site2, hub]}
    expect: {action: reject}

  - name: the gateway of a site passes through
    export: {service: site2.gateways, path: [site2, hub]}
    expect: {action: accept, rule: gateways}

assert:
  - {name: no site calls another, never: {export: {origin: "@sites"}}}
  - {name: what leaves is called hub.something, never: {export: {as: {except: "hub.**"}}}}
  - name: every service reaches every site
    always: {export: {tags: {all: for-sites, none: internal}}}
  - {name: no site gets readings, never: {export: {topic: "*.readings.**"}}}
  - name: every alert of a site passes through
    always: {export: {topic: ["site1.alerts.**", "site2.alerts.**"], origin: "@sites"}}
