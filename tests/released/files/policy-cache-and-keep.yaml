policy: us-hub
links: [hub]
export:
  rules:
    - {id: prices, match: {function: "prices.*"}, cache: {for: 1m, stale: 1h, purge_on: prices.changed}, action: accept}
import:
  rules:
    - {id: rates, match: {function: "eu.rates.*"}, cache: {for: 30s, stale: 10m, size: 8MiB}, action: accept}
topics:
  export:
    rules:
      - {id: bills, match: {topic: "bills.**"}, keep: {for: 3d, size: 2GiB}, action: accept}
      - {id: through, match: {topic: "ap.news.**", origin: ap}, transit: true, action: accept}
  import:
    rules:
      - {id: orders, match: {topic: "orders.**"}, keep: {for: 1d, rate: 500/s}, action: accept}
      - {id: news, match: {topic: "eu.news.**", origin: eu}, origin_header: x-origin, action: accept}
services:
  export: {rules: [{id: shop, match: {service: "*.shop"}, transit: true, action: accept}]}
  import: {rules: [{id: shop, match: {service: "*.shop", origin: eu}, action: accept}]}
tests:
  - {name: prices are cached, export: {function: prices.get}, expect: {action: accept}}
