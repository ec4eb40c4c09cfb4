bridge: {name: us-1, federation: us}
cluster:
  cluster_id: us
  listen: ws://0.0.0.0:9100
  advertise: ws://us-bridge:9100
  seeds: [ws://us-node-1:9101, ws://us-node-2:9102]
tls:
  cert_file: /var/lib/mpreg/tls/us-1.pem
  key_file: /var/lib/mpreg/tls/us-1.key
link_listen: 0.0.0.0:9143
links:
  - {name: eu, federation: eu, connect: [eu-bridge:9243], accept: true, ca_file: /var/lib/mpreg/tls/eu-ca.pem}
policies: [/etc/mpreg/policies/us-eu.yaml]
admin: {listen: 127.0.0.1:9180}
state_dir: /var/lib/mpreg/state
