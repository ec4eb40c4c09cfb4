# What every site keeps to itself, and what it takes from the hub.

export:
  rules:
    # Machines are moved from inside the site only, whatever tags somebody gives these functions.
    - id: machines
      match: {function: "machine.**"}
      action: reject
      reason: machines are not moved from outside the site

import:
  rules:
    # Only what the hub itself serves: its own name and no federation behind it.
    - {id: names-of-hub, match: {function: "hub.**", path: {max_hops: 1}}, action: accept}
    - id: other-names
      match: {function: "**"}
      action: reject
      reason: "from the hub come only its own functions, and they are called hub.something"

topics:
  import:
    rules:
      # Subscribers read the header `site` to learn who raised an alert. No publisher can forge it.
      - id: alerts
        match: {topic: "*.alerts.**", path: {max_hops: 2}}
        origin_header: site
        action: accept

services:
  import:
    rules:
      - {id: gateways, match: {service: "*.gateways", path: {max_hops: 2}}, action: accept}

tests:
  - name: "machines stay, even when they are tagged for the hub"
    export: {function: machine.stop, tags: for-hub}
    expect: {action: reject, rule: machines}

  - name: a service of the hub comes in
    import: {function: hub.report.file, origin: hub}
    expect: {action: accept, rule: names-of-hub, function: hub.report.file}

  - name: "what the hub only passes on does not come in, whatever it is called"
    import: {function: hub.meter.read, path: [site9, hub]}
    expect: {action: reject, rule: other-names}

  - name: an alert of another site comes in
    import: {topic: site9.alerts.fire, path: [site9, hub]}
    expect: {action: accept, rule: alerts}

  - name: the gateway of another site comes in
    import: {service: site9.gateways, path: [site9, hub]}
    expect: {action: accept, rule: gateways}

assert:
  - {name: no machine is moved from outside, never: {export: {function: "machine.**"}}}
  - {name: what comes in is called hub.something, never: {import: {as: {except: "hub.**"}}}}
