bridge: {name: us-1, federation: us}
cluster: {cluster_id: us, listen: ws://127.0.0.1:9100}
link_handshakes: {rate: 50/s, burst: 20}
breaker: {failures: 3, open_time: 20s}
admin: {listen: "127.0.0.1:9180", allowed_hosts: [bridge.example]}
monitoring: {listen: "127.0.0.1:9190"}
alerts:
  webhook: {url: "https://alerts.example", ca_file: ca.pem, wait: 5s}
  rules:
    - {name: link-down, when: link_down, for: 1m, severity: critical}
    - {name: availability, when: availability, limit: 99.9%, window: 24h}
    - {name: vanished, when: prunes, limit: 100, window: 5m, reasons: [node_dead, link_down]}
