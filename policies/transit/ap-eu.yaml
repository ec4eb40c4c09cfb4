# What may pass between the federations ap and eu: the policy of ap's bridge for its link "eu".
# README.md has the picture.

policy: ap-eu
federation: ap
links: eu

export:
  rules:
    - id: public-functions
      match: {function: "{name**}", tags: {any: public, none: internal}}
      set: {function: "ap.{name}"}
      limits: {rate: 100/s, in_flight: 100, timeout: 10s}
      action: accept

    - id: not-public
      match: {function: "**"}
      action: reject
      reason: "not for export: give the function the tag public, and do not give it the tag internal"

import:
  limits: {functions: {max: 2000, action: warn}}
  rules:
    - {id: of-eu, match: {function: "eu.**", origin: eu, path: {max_hops: 1}}, action: accept}

    # Two federations in the path: us, and eu, which passed it on. It is farther away than a link of our
    # own would be, and the better choice of two is the shorter path, so this is no obstacle to having
    # one some day.
    - id: of-us-through-eu
      match: {function: "us.**", origin: us, path: {max_hops: 2}}
      action: accept

    - id: other-names
      match: {function: "**"}
      action: reject
      reason: "eu brings its own functions as eu.something, and those of us as us.something"

topics:
  import:
    rules:
      - {id: of-us, match: {topic: "us.**", origin: us}, origin_header: origin, action: accept}

services:
  import:
    rules:
      - {id: of-us, match: {service: "us-**", origin: us}, action: accept}

tests:
  - name: a public function leaves
    export: {function: weather.now, tags: public}
    expect: {action: accept, rule: public-functions, function: ap.weather.now}

  - name: what is not public stays
    export: {function: hr.salary}
    expect: {action: reject, rule: not-public}

  - name: a function of eu comes in
    import: {function: eu.text.upper, origin: eu}
    expect: {action: accept, rule: of-eu, function: eu.text.upper}

  - name: a function of us comes in through eu
    import: {function: us.math.add, path: [us, eu]}
    expect: {action: accept, rule: of-us-through-eu, function: us.math.add}

  - name: eu cannot serve in the name of us
    import: {function: us.math.add, origin: eu}
    expect: {action: reject, rule: other-names}

  - name: nothing comes from behind us
    import: {function: us.math.add, path: [us, sa, eu]}
    expect: {action: reject, rule: other-names}

  - name: a price of us comes in through eu
    import: {topic: us.prices.tea, path: [us, eu]}
    expect: {action: accept, rule: of-us}

  - name: a record of us comes in through eu
    import: {service: us-db.prices, path: [us, eu]}
    expect: {action: accept, rule: of-us}

assert:
  - {name: nothing internal leaves, never: {export: {tags: internal}}}
  - {name: what leaves is called ap.something, never: {export: {as: {except: "ap.**"}}}}
  - name: what comes in is called eu.something or us.something
    never: {import: {as: {except: ["eu.**", "us.**"]}}}
  - {name: names of us are served by us, never: {import: {function: "us.**", origin: eu}}}
  - {name: nobody but eu gets anything from ap, only: eu}
  - {name: eu cannot publish in the name of us, never: {import: {topic: "us.**", origin: eu}}}
