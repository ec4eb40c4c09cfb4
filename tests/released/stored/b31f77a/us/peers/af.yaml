# A link, made by mpregctl peer. It takes all keys of `links` in bridge.yaml.
name: af
federation: af
max_bridges: 4
accept: true
ca_file: 'af.d/ca.pem'
policy: 'af.d/policy.yaml'
