# What may pass between the federations hub and site2: the policy of the hub's bridge for its link
# "site2". README.md has the picture.

policy: hub-site2
federation: hub
links: site2
include: [shared/never.yaml, shared/hub.yaml]

export:
  rules:
    # site2 tries new services before the other sites get them.
    - id: pilots
      match: {function: "{name**}", tags: {any: pilot}}
      set: {function: "hub.{name}", tags: {remove: pilot}}
      limits: {in_flight: 10, timeout: 30s}
      action: accept

    - id: not-for-sites
      match: {function: "**"}
      action: reject
      reason: "not for the sites: give the function the tag for-sites"

import:
  # A site that goes mad must not fill the hub: what is beyond this many functions is rejected.
  limits: {functions: {max: 500, action: block}}
  rules:
    - id: names-of-site2
      match: {function: "site2.**", path: {max_hops: 1}}
      limits: {timeout: 10s}
      action: accept

    - id: other-names
      match: {function: "**"}
      action: reject
      reason: "from site2 come only its own functions, and they are called site2.something"

topics:
  import:
    rules:
      - {id: names-of-site2, match: {topic: "site2.**", path: {max_hops: 1}}, action: accept}

services:
  import:
    rules:
      - {id: gateway, match: {service: site2.gateways, path: {max_hops: 1}}, action: accept}

tests:
  - name: a pilot goes to site2
    export: {function: route.plan, tags: pilot}
    expect: {action: accept, rule: pilots, function: hub.route.plan, tags: []}

  - name: what is not tagged for sites stays
    export: {function: payroll.run}
    expect: {action: reject, rule: not-for-sites}

  - name: what site2 published comes in
    import: {function: site2.meter.read, origin: site2}
    expect: {action: accept, rule: names-of-site2, function: site2.meter.read}

  - name: site2 cannot speak in the name of site1
    import: {function: site1.meter.read, origin: site2}
    expect: {action: reject, rule: other-names}

  - name: a topic of site2 comes in
    import: {topic: site2.readings.gas, origin: site2}
    expect: {action: accept, rule: names-of-site2}

  - name: the gateway of site2 comes in
    import: {service: site2.gateways, origin: site2}
    expect: {action: accept, rule: gateway}

assert:
  - {name: what comes in is called site2.something, never: {import: {as: {except: "site2.**"}}}}
  - {name: site2 passes nothing on from site1, never: {import: {path: {includes: site1}}}}
  - {name: nobody but site2 gets anything, only: site2}
  - {name: site2 cannot raise an alert of site1, never: {import: {topic: "site1.**"}}}
