# Made from deploy/helm by tools/render_manifests.py.
# Needs the Prometheus Operator.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: mpreg-bridge
  labels:
    app.kubernetes.io/name: mpreg-bridge
    app.kubernetes.io/part-of: mpreg
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: mpreg-bridge
  endpoints:
    - port: admin
      path: /metrics
      authorization:
        credentials: {name: mpreg-bridge, key: read-token}
      scheme: https
      tlsConfig:
        serverName: mpreg-bridge
        ca: {secret: {name: mpreg-bridge, key: admin-ca.pem}}
