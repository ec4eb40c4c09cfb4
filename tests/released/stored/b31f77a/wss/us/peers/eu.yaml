# A link, made by mpregctl peer. It takes all keys of `links` in bridge.yaml.
name: eu
federation: eu
max_bridges: 4
accept: true
wss_accept: true
ca_file: 'eu.d/ca.pem'
policy: 'eu.d/policy.yaml'
