# Bridge nz-1 of the federation nz.
#
#     mpregctl doctor bridge.yaml     what is missing or wrong, and what to do

bridge: {name: nz-1, federation: nz}

# The local cluster. Its nodes connect to `listen`; `seeds` are some of them.
cluster:
  cluster_id: nz
  listen: 'ws://127.0.3.9:9100'
  seeds: ['ws://127.0.3.9:9101']

# Who this bridge is.
tls: {cert_file: nz-1.pem, key_file: nz-1.key}

# Partners connect to this port.
link_listen: '127.0.3.9:9443'

# Partners of `mpregctl peer`, a file for each.
peers_dir: peers

# What survives a restart: disabled links, applied policies, audit records, history.
state_dir: state

# MPREG servers keep a route for 30 s, so a bridge that leaves them serves for longer.
leave_time: 35s

# For mpregctl on this host; changes need the token.
admin: {listen: '127.0.3.9:9180', token_file: token}
