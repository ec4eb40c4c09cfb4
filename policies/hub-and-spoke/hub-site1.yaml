# What may pass between the federations hub and site1: the policy of the hub's bridge for its link
# "site1". README.md has the picture.

policy: hub-site1
federation: hub
links: site1
include: [shared/never.yaml, shared/hub.yaml]

export:
  rules:
    - id: not-for-sites
      match: {function: "**"}
      action: reject
      reason: "not for the sites: give the function the tag for-sites"

import:
  # A site that goes mad must not fill the hub: what is beyond this many functions is rejected.
  limits: {functions: {max: 500, action: block}}
  rules:
    - id: names-of-site1
      match: {function: "site1.**", path: {max_hops: 1}}
      limits: {timeout: 10s}
      action: accept

    - id: other-names
      match: {function: "**"}
      action: reject
      reason: "from site1 come only its own functions, and they are called site1.something"

topics:
  import:
    rules:
      - {id: names-of-site1, match: {topic: "site1.**", path: {max_hops: 1}}, action: accept}

services:
  import:
    rules:
      - {id: gateway, match: {service: site1.gateways, path: {max_hops: 1}}, action: accept}

tests:
  - name: a pilot does not go to site1
    export: {function: route.plan, tags: pilot}
    expect: {action: reject, rule: not-for-sites}

  - name: what is not tagged for sites stays
    export: {function: payroll.run}
    expect: {action: reject, rule: not-for-sites}

  - name: what site1 published comes in
    import: {function: site1.meter.read, origin: site1}
    expect: {action: accept, rule: names-of-site1, function: site1.meter.read}

  - name: site1 cannot speak in the name of site2
    import: {function: site2.meter.read, origin: site1}
    expect: {action: reject, rule: other-names}

  - name: a topic of site1 comes in
    import: {topic: site1.readings.gas, origin: site1}
    expect: {action: accept, rule: names-of-site1}

  - name: the gateway of site1 comes in
    import: {service: site1.gateways, origin: site1}
    expect: {action: accept, rule: gateway}

assert:
  - {name: what comes in is called site1.something, never: {import: {as: {except: "site1.**"}}}}
  - {name: site1 passes nothing on from site2, never: {import: {path: {includes: site2}}}}
  - {name: pilots are not for site1, never: {export: {tags: {all: pilot, none: for-sites}}}}
  - {name: nobody but site1 gets anything, only: site1}
  - {name: site1 cannot raise an alert of site2, never: {import: {topic: "site2.**"}}}
