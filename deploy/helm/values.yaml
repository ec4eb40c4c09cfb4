# README.md shows how to install the chart. `values-from FOLDER` prints files, folder, certificate.identity and authority.

# The prefix of all names, instead of the release's name. Set it before the install.
fullnameOverride: ""
# Labels for all objects and pods.
commonLabels: {}

image:
  # With a tag or a digest of its own, such as NAME@sha256:…, `tag` is not used.
  repository: mpreg-bridge
  # Default: the chart's appVersion.
  tag: ""
  # sha256:…, which replaces the tag.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# A partner takes as many bridges as max_bridges in its link says; `mpregctl peer` writes 4.
replicas: 2

# The text of bridge.yaml, policies, partners and their authorities, by path.
files: {}
# Which of `files` values-from has printed: `files` lists those of its last run, and `known` those that any merged run has seen.
folder: {}
# Keys that replace those of bridge.yaml. The chart sets bridge.name, cluster.listen, cluster.advertise, cluster.tls, tls.cert_file,
# tls.key_file, link_listen, admin, state_dir and watch_files itself, and drops seeds on loopback addresses.
# It warns of such keys in its notes, and in a comment above the ConfigMap.
# An access_log beside bridge.yaml goes to the container's log.
config: {}
# Variables for ${NAME} in these files, as in a container's `env`.
env: []
# Secrets whose keys appear as files beside bridge.yaml.
secrets: []

# The certificate for links, which all replicas share.
certificate:
  # Its DNS name, as given to `mpregctl init --identity`.
  identity: ""
  # Who issues and renews it: cronjob, cert-manager, or auto for cert-manager where it is installed.
  issuer: auto
  days: 90
  # When the CronJobs check whether two thirds of the lifetime are over, and whether a Secret has lost its data.
  schedule: "17 * * * *"
  # An issuer of cert-manager to use instead of `authority`: {name, kind, group}.
  issuerRef: {}
  # A kubernetes.io/tls Secret that you renew yourself. Nothing is issued then.
  existingSecret: ""

# The federation's authority, in PEM. No bridge can read its key.
authority:
  cert: ""
  key: ""
  # A kubernetes.io/tls Secret that has both. `key` must then be empty, so that it stays out of Helm's release records.
  # The CronJob issues nothing that `cert`, if it is set, does not verify.
  existingSecret: ""

admin:
  # A Secret with token, read-token, admin.pem, admin.key and admin-ca.pem. The certificate needs the release's name and 127.0.0.1.
  # Without it a job makes them once, in the cluster.
  existingSecret: ""

cluster:
  # The family of the pods' primary addresses: IPv4 or IPv6.
  ipFamily: IPv4
  # For wss://, a Secret with tls.crt, tls.key and ca.crt. Bridges then advertise POD.RELEASE.NAMESPACE.svc instead of their address.
  tlsSecret: ""
  # If the servers have rpc_auth_token: a Secret with it under the key token.
  tokenSecret: ""
  # If they have fabric_gossip_require_hmac: a Secret with their fabric_gossip_hmac_secret under the key gossip-secret.
  gossipSecret: ""

# A Service for each bridge, RELEASE-link-N, where partners dial it.
service:
  enabled: true
  type: LoadBalancer
  port: 9443
  # Fixed addresses, one for each bridge in order, so that an invitation can name them before the install.
  nodePorts: []
  loadBalancerIPs: []
  # {ordinal} in a value becomes the number of the bridge.
  annotations: {}
  # More keys of the Service's spec, such as loadBalancerClass or loadBalancerSourceRanges.
  spec: {}

# An Ingress through which partners dial bridge N at wss://HOST/RELEASE-N. Set service.type to ClusterIP, unless others dial directly.
ingress:
  enabled: false
  host: ""
  className: ""
  # A kubernetes.io/tls Secret for the host. Default: the controller's certificate.
  tlsSecret: ""
  annotations: {}

# For state_dir. Without a volume, a replaced pod forgets disabled links, audit records and history. Fixed after the install.
# The backlogs of rules with keep are on this volume too: add each keep.size, for each partner, and 20 %. The chart warns if they do not fit.
persistence:
  enabled: true
  size: 1Gi
  storageClass: ""

# Egress to partners, proxies and the webhook follows the ports in the configuration.
networkPolicy:
  enabled: true
  # The nodes of the MPREG cluster, as NetworkPolicy peers. Default: all pods of the namespace.
  cluster:
    - podSelector: {}
  # Who may reach the admin port.
  admin:
    - namespaceSelector: {}
      podSelector:
        matchLabels: {app.kubernetes.io/name: prometheus}
  # More TCP ports to dial, such as those in variables from a Secret.
  egressPorts: []

# The first two need the Prometheus Operator. Rules and dashboard cover all releases, so enable them in one.
# Only the rule MpregPodMissing, which needs both of the first two, watches just its own release.
# The dashboard's row Nodes needs node.metrics.
monitoring:
  serviceMonitor: false
  prometheusRule: false
  dashboard: false
  labels: {}

# The limit of memory is for memory_max, as much again for queues, and the program.
resources:
  requests: {cpu: 100m, memory: 128Mi}
  limits: {memory: 1280Mi}
# Of the sidecar that brings changed files to the bridge. Default: requests of 10m and 16Mi, and a limit of 64Mi.
syncResources: {}
# One for the bridges, and one for the nodes of node.enabled.
podDisruptionBudget:
  enabled: true
# The account of the bridges. It needs no rights.
serviceAccount:
  create: true
  # Default: the release's name, or `default` without `create`.
  name: ""
  annotations: {}
# A stop takes leave_time and at most 50 s more.
terminationGracePeriodSeconds: 90
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  seccompProfile: {type: RuntimeDefault}
# These keys apply to all pods, also to those of jobs.
# Keys that replace or add to those of each container: no privilege escalation, a read-only root, and no capabilities.
containerSecurityContext: {}
hostAliases: []
dnsPolicy: ""
dnsConfig: {}
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""

# For the jobs, and for their pods and that of `helm test`. Those keys replace the same ones of podAnnotations and podLabels.
# A job does not end while a sidecar runs, so turn a service mesh off here.
jobs:
  annotations: {}
  labels: {}
  podAnnotations: {}
  podLabels: {}

# For bridges only. Default: they prefer different machines.
affinity: {}
# For bridges and for nodes. Without a labelSelector, a constraint counts the pods of the same kind in this release.
topologySpreadConstraints: []

# Additions to the bridges' pods. The job that checks the files gets the volumes too, but a claim is empty there.
extraVolumes: []
extraVolumeMounts: []
extraInitContainers: []
extraContainers: []
# More objects for the release. They get its labels, and may use templates.
extraObjects: []

# Nodes for functions of your own. Clients reach them at RELEASE-node:9101.
node:
  enabled: false
  replicas: 1
  # An image that is built on the bridge's, with the programs of the functions. Default: the bridge's.
  image: ""
  # Keys of node.yaml. The chart sets node.cluster_id, node.listen, node.advertise, node.seeds, node.tls, admin and watch_files.
  config:
    functions:
      - {name: example.hello, exec: [sed, -u, 's/,.*/,"result":"hello"}/']}
  # Files beside node.yaml, by name.
  files: {}
  env: []
  # Open the monitoring port 9181, which needs no token, and let monitoring.serviceMonitor scrape it.
  metrics: false
  # An account of your own for the functions.
  serviceAccountName: ""
  resources:
    requests: {cpu: 100m, memory: 128Mi}

# Render the objects of deploy/kubernetes, with the names and labels that they have always had.
plain: false
