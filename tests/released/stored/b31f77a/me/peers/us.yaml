# A link, made by mpregctl peer. It takes all keys of `links` in bridge.yaml.
name: us
federation: us
max_bridges: 4
connect:
  - '127.0.3.1:9443'
accept: false
ca_file: 'us.d/ca.pem'
policy: 'us.d/policy.yaml'
