# A link, made by mpregctl peer. It takes all keys of `links` in bridge.yaml.
name: me
federation: me
max_bridges: 4
accept: true
ca_file: 'me.d/ca.pem'
policy: 'me.d/policy.yaml'
