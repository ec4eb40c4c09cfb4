policy: p
links: eu
define: {own: ["x.{t**}", "mpreg.{t**}"]}
topics:
  export:
    rules:
      - {id: strip, match: {topic: "@own"}, set: {topic: "{t}"}, merge: true, valid: {until: 2030-01-01}, action: accept}
      - {id: all, action: accept}
tests:
  - {name: t, export: {topic: x.mpreg}, expect: {rule: reserved}}
assert:
  - always: {export: {topic: "**", except: "mpreg**"}}
  - always: {import: {service: "*.shop"}}
  - only: ap
