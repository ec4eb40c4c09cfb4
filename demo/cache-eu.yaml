    # script/demo adds this rule: the partner may reuse the answers of text.reverse.
    - id: cached
      match: {function: text.reverse, tags: {any: public, none: internal}}
      set: {function: eu.text.reverse}
      cache: {for: 1s, stale: 1h}
      action: accept

