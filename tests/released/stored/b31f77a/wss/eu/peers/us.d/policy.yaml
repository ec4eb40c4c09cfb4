# The first rule that matches a function decides; without one it does not pass.
# After a change: mpregctl reload
policy: us
federation: eu
links: us

export:
  rules: []

import:
  rules:
    - id: math
      match: {function: 'math.{part1}'}
      set: {function: 'us.math.{part1}'}
      action: accept
topics:
  import:
    rules:
      - id: bills
        match: {topic: 'bills.*'}
        action: accept
        keep: {for: 1d}
