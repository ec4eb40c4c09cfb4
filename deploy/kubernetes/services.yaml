# Made from deploy/helm by tools/render_manifests.py.
# Names for the bridges in the cluster: mpreg-bridge-0.mpreg-bridge. They resolve also while a link is down.
apiVersion: v1
kind: Service
metadata:
  name: mpreg-bridge
  labels:
    app.kubernetes.io/name: mpreg-bridge
    app.kubernetes.io/part-of: mpreg
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: mpreg-bridge
  ports:
    - {name: cluster, port: 9100, targetPort: cluster}
    - {name: admin, port: 9180, targetPort: admin}
---
# Where partners dial bridge 0. A bridge without such a Service only dials.
apiVersion: v1
kind: Service
metadata:
  name: mpreg-link-0
  labels:
    app.kubernetes.io/name: mpreg-link
    app.kubernetes.io/part-of: mpreg
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: mpreg-bridge-0}
  ports:
    - {name: link, port: 9443, targetPort: link}
---
# Where partners dial bridge 1. A bridge without such a Service only dials.
apiVersion: v1
kind: Service
metadata:
  name: mpreg-link-1
  labels:
    app.kubernetes.io/name: mpreg-link
    app.kubernetes.io/part-of: mpreg
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: mpreg-bridge-1}
  ports:
    - {name: link, port: 9443, targetPort: link}
