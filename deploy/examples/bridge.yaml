# The configuration of mpreg-bridge, the gateway between this cluster and other federations.
#
# As it is, the bridge joins the cluster `local` of this machine and has no links. For links, set the keys below that are
# commented out, `tls` and those that follow it. Then put it into use:
#
#     mpreg-bridge --config bridge.yaml --check     errors with their position, else all keys with their values
#     systemctl restart mpreg-bridge                later changes: systemctl reload mpreg-bridge

# The name of this bridge, and the federation that it speaks for. Its certificate names both.
bridge: {name: local-1, federation: local}

# The own cluster. Nodes on other machines need an address here that they can reach.
cluster:
  cluster_id: local
  listen: ws://127.0.0.1:9100
  seeds: [ws://127.0.0.1:9101]

# Certificates for links, from `mpregctl cert issue` or the authority of your organisation. Files are looked for beside
# this one. The key belongs to the group mpreg-bridge and nobody else: chgrp mpreg-bridge KEY; chmod 640 KEY
#tls: {cert_file: local-1.pem, key_file: local-1.key}

# Where bridges of other federations connect to; only for links with `accept: true`.
#link_listen: 0.0.0.0:9443

# One for each bridge of another federation: this side connects, or the other one does. ca_file is that federation's authority.
#links:
#  - {name: eu, federation: eu, connect: [eu.example:9443], ca_file: eu-ca.pem}
#  - {name: ap, federation: ap, accept: true, ca_file: ap-ca.pem}

# What passes over them. Without a policy nothing does.
#policies: [local-eu.yaml]

# What survives a restart: disabled links, applied policies, history. Each bridge needs a folder of its own.
state_dir: /var/lib/mpreg-bridge/local-1

# MPREG servers cache routes for 30 s. If the cluster has any, a bridge that stops serves on for this long.
leave_time: 35s

# State, metrics and changes: mpregctl. Changes need a token: openssl rand -hex 32 >token; chgrp mpreg-bridge token; chmod 640 token
admin:
  listen: 127.0.0.1:9180
#  token_file: token
