bridge: {name: eu-1, federation: eu}
cluster:
  cluster_id: eu
  listen: ws://0.0.0.0:9200
  advertise: ws://eu-bridge:9200
  seeds: [ws://eu-node-1:9201, ws://eu-node-2:9202]
tls:
  cert_file: /var/lib/mpreg/tls/eu-1.pem
  key_file: /var/lib/mpreg/tls/eu-1.key
link_listen: 0.0.0.0:9243
links:
  - {name: us, federation: us, accept: true, ca_file: /var/lib/mpreg/tls/us-ca.pem}
policies: [/etc/mpreg/policies/eu-us.yaml]
admin: {listen: 127.0.0.1:9280}
state_dir: /var/lib/mpreg/state
