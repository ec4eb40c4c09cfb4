# The first rule that matches a function decides; without one it does not pass.
# After a change: mpregctl reload
policy: me
federation: us
links: me

export:
  rules:
    - id: export-1
      match: {function: 'math.*'}
      action: accept

import:
  rules: []
