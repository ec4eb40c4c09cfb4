# A front end that asks for a certificate.
bridge: {name: us-1, federation: us}
cluster: {cluster_id: us, listen: "ws://127.0.0.1:9100"}
tls: {cert_file: us-1.pem, key_file: us-1.key, ca_file: ca.pem}
links:
  - {name: eu, federation: eu, connect: ["wss://gateway.example/eu-1"], wss_cert_file: node.pem, wss_key_file: node.key}
