# What may pass between the federations us and eu: the policy of us's bridge for its link "eu".
# README.md has the picture.

policy: us-eu
federation: us
links: eu

export:
  rules:
    # The tag worldwide is left as it is: eu asks for it before it passes a function on.
    - id: public-functions
      match: {function: "{name**}", tags: {any: public, none: internal}}
      set: {function: "us.{name}"}
      limits: {rate: 100/s, in_flight: 100, timeout: 10s}
      action: accept

    - id: not-public
      match: {function: "**"}
      action: reject
      reason: "not for export: give the function the tag public, and worldwide if eu may pass it on"

import:
  rules:
    - {id: names-of-eu, match: {function: "eu.**", path: {max_hops: 1}}, action: accept}
    - {id: other-names, match: {function: "**"}, action: reject, reason: eu is no road to others}

topics:
  export:
    rules:
      - id: prices
        match: {topic: "prices.{rest**}"}
        set: {topic: "us.prices.{rest}"}
        action: accept
      - id: orders
        match: {topic: "orders.{rest**}"}
        set: {topic: "us.orders.{rest}"}
        action: accept

services:
  export:
    rules:
      - {id: db, match: {service: db.prices}, set: {service: us-db.prices}, action: accept}

tests:
  - name: a public function leaves and keeps the tag for others
    export: {function: math.add, tags: [public, worldwide]}
    expect:
      action: accept
      rule: public-functions
      function: us.math.add
      tags: [public, worldwide]

  - name: internal wins
    export: {function: vault.open, tags: [public, worldwide, internal]}
    expect: {action: reject, rule: not-public}

  - name: a function of eu comes in
    import: {function: eu.text.upper, origin: eu}
    expect: {action: accept, rule: names-of-eu, function: eu.text.upper}

  - name: what eu has from others does not
    import: {function: eu.text.upper, path: [ap, eu]}
    expect: {action: reject, rule: other-names}

  - {name: a price leaves, export: {topic: prices.tea}, expect: {topic: us.prices.tea}}
  - {name: an order leaves, export: {topic: orders.new}, expect: {topic: us.orders.new}}
  - {name: the database is listed, export: {service: db.prices}, expect: {service: us-db.prices}}

assert:
  - {name: nothing internal leaves, never: {export: {tags: internal}}}
  - {name: what leaves is called us.something, never: {export: {as: {except: "us.**"}}}}
  - {name: nothing of ap comes in, never: {import: {path: {includes: ap}}}}
  # With the files of eu and ap beside it, `policy prove` and `policy check` follow what is passed on.
  - {name: "eu gets it, and passes it on to nobody but ap", only: [eu, ap]}
