bridge: {name: us-1, federation: us}
cluster: {cluster_id: us, listen: "ws://127.0.0.1:9100"}
tls: {cert_file: us-1.pem, key_file: us-1.key, ca_file: ca.pem}
link_listen: "0.0.0.0:9443"
forwarded_for_from: [10.0.0.0/8]
confine: false
links:
  - name: eu
    federation: eu
    connect: ["wss://gateway.example/eu-1"]
    accept: true
    wss_accept: true
    wss_ca_file: ca.pem
    wss_headers_file: shared/headers
