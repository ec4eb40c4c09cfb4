# What may pass between the federations site2 and hub: the policy of site2's bridge for its link "hub".
# README.md has the picture.

policy: site2-hub
federation: site2
links: hub
include: [shared/never.yaml, shared/site.yaml]

export:
  rules:
    - id: published
      match: {function: "{name**}", tags: {any: for-hub}}
      set: {function: "site2.{name}"}
      action: accept

    - id: not-published
      match: {function: "**"}
      action: reject
      reason: "not for the hub: give the function the tag for-hub"

topics:
  export:
    rules:
      - id: alerts
        match: {topic: "alerts.{rest**}"}
        set: {topic: "site2.alerts.{rest}"}
        action: accept
      - id: readings
        match: {topic: "readings.{rest**}"}
        set: {topic: "site2.readings.{rest}"}
        action: accept

services:
  export:
    rules:
      - id: gateway
        match: {service: main.gateways}
        set: {service: site2.gateways}
        action: accept

tests:
  - name: what is published leaves under the name of the site
    export: {function: meter.read, tags: for-hub}
    expect: {action: accept, rule: published, function: site2.meter.read}

  - name: what is not published stays
    export: {function: meter.calibrate}
    expect: {action: reject, rule: not-published}

  - {name: an alert leaves, export: {topic: alerts.fire}, expect: {topic: site2.alerts.fire}}
  - {name: a reading leaves, export: {topic: readings.gas}, expect: {topic: site2.readings.gas}}
  - {name: the gateway leaves, export: {service: main.gateways}, expect: {service: site2.gateways}}

assert:
  - {name: what leaves is called site2.something, never: {export: {as: {except: "site2.**"}}}}
  - {name: only the hub and the other site get anything, only: [hub, site1]}
