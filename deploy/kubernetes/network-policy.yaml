# Made from deploy/helm by tools/render_manifests.py.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: mpreg-bridge
  labels:
    app.kubernetes.io/name: mpreg-bridge
    app.kubernetes.io/part-of: mpreg
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: mpreg-bridge
  policyTypes: [Ingress, Egress]
  ingress:
    # Nodes of the MPREG cluster, and siblings.
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/part-of: mpreg
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: mpreg-bridge
      ports: [{port: cluster}]
    # Partners; each needs a certificate.
    - ports: [{port: link}]
    # Monitoring.
    - from:
        - namespaceSelector: {}
          podSelector:
            matchLabels:
              app.kubernetes.io/name: prometheus
      ports:
        - port: admin
  egress:
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/part-of: mpreg
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: mpreg-bridge
    # DNS.
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    # Partners, proxies and the webhook.
    - ports:
        - port: 9443
        - port: 443
        - port: 3128
