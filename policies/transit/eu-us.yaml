# What may pass between the federations eu and us: the policy of eu's bridge for its link "us".
# README.md has the picture.

policy: eu-us
federation: eu
links: us

export:
  rules:
    # Without `transit` it holds only for what eu itself serves: nothing of ap goes to us.
    - id: public-functions
      match: {function: "{name**}", tags: {any: public, none: internal}}
      set: {function: "eu.{name}"}
      limits: {rate: 100/s, in_flight: 100, timeout: 10s}
      action: accept

    - id: not-public
      match: {function: "**"}
      action: reject
      reason: "not for export: give the function the tag public, and do not give it the tag internal"

import:
  rules:
    # One federation in the path: us itself. What others brought to us is not taken, however it is
    # called.
    - {id: names-of-us, match: {function: "us.**", path: {max_hops: 1}}, action: accept}
    - id: other-names
      match: {function: "**"}
      action: reject
      reason: "from us come only its own functions, and they are called us.something"

topics:
  import:
    rules:
      - {id: names-of-us, match: {topic: "us.**", path: {max_hops: 1}}, action: accept}

services:
  import:
    rules:
      - {id: names-of-us, match: {service: "us-**", path: {max_hops: 1}}, action: accept}

tests:
  - name: a public function leaves
    export: {function: text.upper, tags: public}
    expect: {action: accept, rule: public-functions, function: eu.text.upper}

  - name: what is not public stays
    export: {function: hr.salary}
    expect: {action: reject, rule: not-public}

  - name: nothing of ap goes to us
    export: {function: ap.weather.now, tags: public, path: [ap, eu]}
    expect: {action: reject, rule: not-public}

  - name: a function of us comes in
    import: {function: us.math.add, origin: us}
    expect: {action: accept, rule: names-of-us, function: us.math.add}

  - name: what us has from others does not
    import: {function: us.math.add, path: [sa, us]}
    expect: {action: reject, rule: other-names}

  - {name: an order comes in, import: {topic: us.orders.new, origin: us}, expect: {action: accept}}
  - {name: a record comes in, import: {service: us-db.prices, origin: us}, expect: {action: accept}}

assert:
  - {name: nothing internal leaves, never: {export: {tags: internal}}}
  - {name: nothing of ap goes to us, never: {export: {path: {includes: ap}}}}
  - {name: what leaves is called eu.something, never: {export: {as: {except: "eu.**"}}}}
  - {name: what comes in is called us.something, never: {import: {as: {except: "us.**"}}}}
  - {name: nobody but us gets anything, only: us}
