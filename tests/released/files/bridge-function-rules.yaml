bridge: {name: us-1, federation: us}
cluster: {cluster_id: us, listen: "ws://127.0.0.1:9100"}
error_messages: false
alerts:
  rules:
    - {name: checkout, when: success_rate, limit: 99.5%, functions: "eu.pay.*", severity: critical}
    - {name: search, when: latency, limit: 300ms, functions: [eu.search, eu.find]}
