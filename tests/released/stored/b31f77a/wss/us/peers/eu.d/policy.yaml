# The first rule that matches a function decides; without one it does not pass.
# After a change: mpregctl reload
policy: eu
federation: us
links: eu

export:
  rules:
    - id: unshared-math-square
      match: {function: math.square}
      action: reject
    - id: math
      match: {function: 'math.*'}
      action: accept
      cache: {for: 1h}

import:
  rules: []
topics:
  export:
    rules:
      - id: bills
        match: {topic: 'bills.*'}
        action: accept
        keep: {for: 1d}
