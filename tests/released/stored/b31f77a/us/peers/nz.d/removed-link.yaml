# A link, made by mpregctl peer. It takes all keys of `links` in bridge.yaml.
name: nz
federation: nz
max_bridges: 4
accept: true
ca_file: 'nz.d/ca.pem'
policy: 'nz.d/policy.yaml'
