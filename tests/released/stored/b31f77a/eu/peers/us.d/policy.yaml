# The first rule that matches a function decides; without one it does not pass.
# After a change: mpregctl reload
policy: us
federation: eu
links: us

export:
  rules: []

import:
  rules:
    - id: import-1
      match: {function: 'math.{part1}'}
      set: {function: 'us.math.{part1}'}
      action: accept
topics: {import: {rules: [{id: news, match: {topic: "news.*"}, action: accept}, {id: bills, match: {topic: "bills.*"}, keep: {for: 24h}, action: accept}]}}
services: {import: {rules: [{id: db, match: {service: db.shop}, action: accept}]}}
