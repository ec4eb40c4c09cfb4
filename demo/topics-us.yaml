
# script/demo appends this to its copy of policies/us-eu.yaml.
topics:
  export:
    rules:
      - {id: cards, match: {topic: "orders.secret.**"}, action: reject, reason: card data stays in us}
      - {id: orders, match: {topic: "orders.{rest**}"}, set: {topic: "us.orders.{rest}"}, keep: {for: 1h}, action: accept}
