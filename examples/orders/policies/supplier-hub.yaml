# At the supplier, for its link to the hub. The sites behind the hub do not get version 2 yet.
policy: hub
links: hub
export:
  rules:
    - {id: orders, match: {function: "orders.*", version: "<2.0.0"}, action: accept}
topics:
  export:
    rules:
      - {id: changed, match: {topic: orders.changed.cog}, action: accept}
