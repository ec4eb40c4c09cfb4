    # script/demo adds this rule: answers of eu.text.reverse are reused for a second, or for an hour while eu is away.
    - {id: cached, match: {function: eu.text.reverse}, cache: {for: 1s, stale: 1h}, action: accept}

