# Bridge sa-1 of the federation sa.
#
#     mpregctl doctor bridge.yaml     what is missing or wrong, and what to do

bridge: {name: sa-1, federation: sa}

# The local cluster. Its nodes connect to `listen`; `seeds` are some of them.
cluster:
  cluster_id: sa
  listen: 'ws://127.0.3.5:9100'
  seeds: ['ws://127.0.3.5:9101']

# Who this bridge is.
tls: {cert_file: sa-1.pem, key_file: sa-1.key}

# This bridge connects to that of us.
links:
  - {name: us, federation: us, connect: ['127.0.3.1:9443'], ca_file: us-to-sa.pem}
policies: [sa-us.yaml]

# Partners of `mpregctl peer`, a file for each.
peers_dir: peers

# What survives a restart: disabled links, applied policies, audit records, history.
state_dir: state

# MPREG servers keep a route for 30 s, so a bridge that leaves them serves for longer.
leave_time: 35s

# For mpregctl on this host; changes need the token.
admin: {listen: '127.0.3.5:9180', token_file: token}
