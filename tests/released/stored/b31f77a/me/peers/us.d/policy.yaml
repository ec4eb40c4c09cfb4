# The first rule that matches a function decides; without one it does not pass.
# After a change: mpregctl reload
policy: us
federation: me
links: us

export:
  rules: []

import:
  rules:
    - id: import-1
      match: {function: 'math.*'}
      action: accept
