# Made from deploy/helm by tools/render_manifests.py.
# The configuration of all replicas. NAME and POD_IP are those of the pod.
bridge:
  name: "${NAME}"
  federation: us
cluster:
  cluster_id: us
  seeds:
  - ws://mpreg-node-0.mpreg-node:9101
  listen: "ws://0.0.0.0:9100"
  # Not the pod's name: after a restart, the cluster's DNS gives the old address for up to 30 s.
  advertise: "ws://${POD_IP}:9100"
tls:
  cert_file: tls.crt
  key_file: tls.key
link_listen: "0.0.0.0:9443"
admin:
  listen: "0.0.0.0:9180"
  tls: {cert_file: admin.pem, key_file: admin.key}
  tokens:
    - {name: operator, role: change, token_file: token}
    - {name: prometheus, role: read, token_file: read-token}
state_dir: /var/lib/mpreg-bridge/state
# Changed files of the ConfigMap and the Secrets are in use as soon as they are in the pod.
watch_files: true
leave_time: 35s
links:
- accept: true
  ca_file: ca.pem
  connect:
  - eu-0.example:9443
  - eu-1.example:9443
  federation: eu
  identity: bridge.eu.example
  max_bridges: 4
  name: eu
log:
  format: json
memory_max: 512MiB
policies:
- us-eu.yaml
