# The values from which tools/render_manifests.py makes deploy/kubernetes.
plain: true
config:
  bridge: {federation: us}
  cluster: {cluster_id: us, seeds: ["ws://mpreg-node-0.mpreg-node:9101"]}
  links:
    - {name: eu, federation: eu, max_bridges: 4, connect: ["eu-0.example:9443", "eu-1.example:9443"], accept: true, ca_file: ca.pem,
       identity: bridge.eu.example}
  policies: [us-eu.yaml]
certificate: {existingSecret: mpreg-bridge}
admin: {existingSecret: mpreg-bridge}
monitoring: {serviceMonitor: true}
networkPolicy:
  cluster:
    - podSelector:
        matchLabels: {app.kubernetes.io/part-of: mpreg}
  egressPorts: [443, 3128]
