# yaml-language-server: $schema=../schema.json
# The depot takes the shop's orders and services, and reports deliveries.
policy: depot-shop
federation: depot
links: shop

topics:
  export:
    rules:
      - id: deliveries
        match: {topic: "deliveries.{kind}"}
        set: {topic: "depot.deliveries.{kind}"}
        action: accept
  import:
    rules:
      - {id: orders, match: {topic: "shop.orders.**"}, limits: {rate: 1000/s}, action: accept}

services:
  import:
    rules:
      # The short DNS name db.mpreg matches every namespace. Renamed, the shop's db does not join the depot's own.
      - id: of-shop
        match: {service: "{name}.orders"}
        set: {service: "shop-{name}.orders"}
        action: accept

tests:
  - name: a delivery leaves renamed
    export: {topic: deliveries.done}
    expect: {topic: depot.deliveries.done}
  - name: orders come in
    import: {topic: shop.orders.new}
    expect: {action: accept, replies: true}
  - name: the database gets a name of its own
    import: {service: db.orders}
    expect: {service: shop-db.orders}

assert:
  - {name: every order comes in, always: {import: {topic: "shop.orders.**"}}}
  - {name: no service joins a local one, never: {import: {as: {service: "**", except: "shop-**"}}}}
