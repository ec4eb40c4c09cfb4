# The configuration of both bridges. NAME is that of the pod, as in its certificate.
bridge: {name: "${NAME}", federation: us}

cluster:
  cluster_id: us
  listen: ws://0.0.0.0:9100
  advertise: ws://${NAME}.mpreg-bridge:9100
  # Nodes of the cluster.
  seeds: [ws://mpreg-node-0.mpreg-node:9101]

tls: {cert_file: "${NAME}.pem", key_file: "${NAME}.key"}
link_listen: 0.0.0.0:9443
links:
  - {name: eu, federation: eu, connect: [eu.example:9443], accept: true, ca_file: ca.pem}
policies: [us-eu.yaml]

admin:
  listen: 0.0.0.0:9180
  tls: {cert_file: admin.pem, key_file: admin.key}
  tokens:
    - {name: operator, role: change, token_file: token}
    - {name: prometheus, role: read, token_file: read-token}
state_dir: /var/lib/mpreg-bridge/state
# MPREG servers cache routes for 30 s. terminationGracePeriodSeconds in bridges.yaml must fit.
leave_time: 35s
log: {format: json}
# The limit of memory in bridges.yaml is for this, as much again for queues, and the program.
memory_max: 512MiB
# Changed files of the ConfigMap and the Secret are in use as soon as they are in the pod.
watch_files: true
