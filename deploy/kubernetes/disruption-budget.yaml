# Made from deploy/helm by tools/render_manifests.py.
# Machines are emptied one bridge at a time. A bridge that is not ready may always be evicted.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: mpreg-bridge
  labels:
    app.kubernetes.io/name: mpreg-bridge
    app.kubernetes.io/part-of: mpreg
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: mpreg-bridge
