bridge: {name: us-1, federation: us}
cluster: {cluster_id: us, listen: "ws://127.0.0.1:9100"}
tls: {cert_file: us-1.pem, key_file: us-1.key}
link_listen: "0.0.0.0:9443"
proxy_protocol_from: [10.0.0.0/8]
links:
  - name: eu
    federation: eu
    max_bridges: 4
    connect: ["bridges.eu.example:9443"]
    accept: true
    ca_file: ca.pem
    crl_file: crl.pem
    bandwidth: 10Mbit
    compression: off
    congestion_control: system
  - name: ap
    federation: ap
    connect: ["ap.example:9443"]
    accept: false
    ca_file: ca.pem
    identity: "spiffe://ap.example/bridge"
    cert_file: us-1.pem
    key_file: us-1.key
    server_name: bridge.ap.example
    proxy: "http://proxy.example:3128"
leave_time: 35s
restart_grace: 20s
breaker: {failures: 7, open_time: 20s}
state_dir: state
state_max: 64MiB
access_log: {file: access.log, sample: 10}
admin: {listen: "127.0.0.1:9180", require_token: true, tokens: [{name: ada, role: read, token_file: token}]}
