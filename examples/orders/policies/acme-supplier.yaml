# At acme, for its link to the supplier. Version 2 of orders.quote gets a fifth of the calls, since the default weight is 100.
policy: supplier
links: supplier
import:
  rules:
    - {id: canary, match: {function: orders.quote, version: ">=2.0.0"}, set: {weight: 25}, action: accept}
    - {id: orders, match: {function: "orders.*"}, action: accept}
topics:
  import:
    rules:
      - {id: changed, match: {topic: orders.changed.acme}, action: accept}
