# yaml-language-server: $schema=../schema.json
# The shop tells the depot of its orders and where its database is, and hears of deliveries.
policy: shop-depot
federation: shop
links: depot
guard: {withdraw_max: 50%}

topics:
  export:
    rules:
      # The first rule that matches decides, so the exception comes first.
      # orders.secret.** does not match orders.secret itself, so the rule names both.
      - id: cards
        match: {topic: [orders.secret, "orders.secret.**"]}
        action: reject
        reason: card data stays here
      - id: orders
        match: {topic: "orders.{rest**}"}
        set: {topic: "shop.orders.{rest}"}
        # The depot may answer an order that was sent with publish_with_reply.
        replies: true
        limits: {rate: 500/s, size: 256KiB}
        action: accept
  import:
    rules:
      - {id: deliveries, match: {topic: "depot.deliveries.*"}, replies: false, action: accept}

services:
  export:
    rules:
      - {id: db, match: {service: db.orders}, action: accept}

tests:
  - name: an order leaves renamed
    export: {topic: orders.new}
    expect: {rule: orders, topic: shop.orders.new, replies: true}
  - name: card data stays
    export: {topic: orders.secret.visa}
    expect: {action: reject, rule: cards}
  - {name: deliveries come in, import: {topic: depot.deliveries.done}, expect: {action: accept}}
  - {name: the database is listed, export: {service: db.orders}, expect: {action: accept}}

assert:
  - {name: no card data leaves, never: {export: {topic: [orders.secret, "orders.secret.**"]}}}
  - {name: the depot cannot publish an order, never: {import: {as: {topic: "orders.**"}}}}
  - {only: depot}
