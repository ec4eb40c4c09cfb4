# What may pass between the federations eu and ap: the policy of eu's bridge for its link "ap". It is
# the one that lets functions of us pass through. README.md has the picture.

policy: eu-ap
federation: eu
links: ap
# A reload that would take more than a fifth of its functions from ap is refused unless it is forced.
guard: {withdraw_max: 20%}

export:
  rules:
    - {id: internal, match: {tags: {any: internal}}, action: reject, reason: tagged internal}

    # What us lets us pass on: us tagged it so, serves it itself (max_hops counts us and eu), and named
    # it. All calls of ap for all of it together may cost this much.
    - id: through-to-ap
      match: {function: "us.**", tags: {all: [public, worldwide]}, origin: us, path: {max_hops: 2}}
      transit: true
      limits: {rate: 120/m, burst: 30, in_flight: 20, timeout: 5s, args: 64KiB, result: 1MiB}
      action: accept

    # All else that came by us, with the reason. It would be rejected without this rule, too.
    - id: not-through
      match: {path: {includes: us}}
      action: reject
      reason: "it ends here: us did not tag it worldwide, or has it from others"

    - id: public-functions
      match: {function: "{name**}", tags: {any: public}}
      set: {function: "eu.{name}"}
      limits: {rate: 100/s, in_flight: 100, timeout: 10s}
      action: accept

    - id: not-public
      match: {function: "**"}
      action: reject
      reason: "not for export: give the function the tag public, and do not give it the tag internal"

import:
  limits: {functions: {max: 1000, action: block}}
  rules:
    - {id: names-of-ap, match: {function: "ap.**", path: {max_hops: 1}}, action: accept}
    - id: other-names
      match: {function: "**"}
      action: reject
      reason: "from ap come only its own functions, and they are called ap.something"

# The prices of us and the record of their database pass through. Its orders end here.
topics:
  export:
    rules:
      - id: prices-to-ap
        match: {topic: "us.prices.**", origin: us}
        transit: true
        limits: {rate: 500/s}
        action: accept

services:
  export:
    rules:
      - {id: db-to-ap, match: {service: "*.prices", origin: us}, transit: true, action: accept}

tests:
  - name: what us lets us pass on keeps its name
    export: {function: us.math.add, tags: [public, worldwide], path: [us, eu]}
    expect: {action: accept, rule: through-to-ap, function: us.math.add, tags: [public, worldwide]}

  - name: what us exported for eu alone ends here
    export: {function: us.math.add, tags: public, path: [us, eu]}
    expect: {action: reject, rule: not-through}

  - name: what us has from others is not passed on
    export: {function: us.math.add, tags: [public, worldwide], path: [sa, us, eu]}
    expect: {action: reject, rule: not-through}

  - name: internal is internal whoever tagged it
    export: {function: us.vault.open, tags: [public, worldwide, internal], path: [us, eu]}
    expect: {action: reject, rule: internal}

  - name: our own functions leave under our name
    export: {function: text.upper, tags: public}
    expect: {action: accept, rule: public-functions, function: eu.text.upper}

  - name: what is not public stays
    export: {function: hr.salary}
    expect: {action: reject, rule: not-public}

  - name: our own functions cannot pose as those of us
    export: {function: us.math.add, tags: [public, worldwide]}
    expect: {action: accept, rule: public-functions, function: eu.us.math.add}

  - name: a function of ap comes in
    import: {function: ap.weather.now, origin: ap}
    expect: {action: accept, rule: names-of-ap, function: ap.weather.now}

  - name: ap cannot speak in the name of us
    import: {function: us.math.add, origin: ap}
    expect: {action: reject, rule: other-names}

  - name: a price of us passes through
    export: {topic: us.prices.tea, path: [us, eu]}
    expect: {action: accept, rule: prices-to-ap}

  - name: our own publishers cannot pose as us
    export: {topic: us.prices.tea, origin: eu}
    expect: {action: reject}

  - name: the database of us is listed in ap
    export: {service: us-db.prices, path: [us, eu]}
    expect: {action: accept, rule: db-to-ap}

assert:
  - {name: nothing internal leaves, never: {export: {tags: internal}}}
  - name: what us did not mark is not passed on
    never: {export: {tags: {none: worldwide}, origin: us}}
  - name: what us marked is passed on
    always:
      export:
        function: "us.**"
        tags: {all: [public, worldwide], none: internal}
        origin: us
        path: {max_hops: 2}
  - {name: nothing of ap goes back to it, never: {export: {path: {includes: ap}}}}
  - name: what leaves is called eu.something or us.something
    never: {export: {as: {except: ["eu.**", "us.**"]}}}
  - {name: what comes in is called ap.something, never: {import: {as: {except: "ap.**"}}}}
  - {name: nobody but ap gets anything by these rules, only: ap}
  - {name: no order of us is passed on, never: {export: {topic: "us.orders.**"}}}
  - {name: every price of us is passed on, always: {export: {topic: "us.prices.**", origin: us}}}
