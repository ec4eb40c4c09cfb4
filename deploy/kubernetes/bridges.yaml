apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: mpreg-bridge
  labels: {app.kubernetes.io/name: mpreg-bridge, app.kubernetes.io/part-of: mpreg}
spec:
  replicas: 2
  serviceName: mpreg-bridge
  # Both start at once; an update restarts the second one when the first has tried its links.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: mpreg-bridge}
  template:
    metadata:
      labels: {app.kubernetes.io/name: mpreg-bridge, app.kubernetes.io/part-of: mpreg}
    spec:
      automountServiceAccountToken: false
      # A stop takes leave_time and at most 50 s more.
      terminationGracePeriodSeconds: 90
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: mpreg-bridge}
      containers:
        - name: mpreg-bridge
          image: mpreg-bridge
          args: [--config, /etc/mpreg/bridge.yaml]
          env:
            - name: NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            # For mpregctl in the pod.
            - {name: MPREG_ADMIN, value: "https://127.0.0.1:9180"}
            - {name: MPREG_ADMIN_CA, value: /etc/mpreg/admin-ca.pem}
          ports:
            - {name: cluster, containerPort: 9100}
            - {name: link, containerPort: 9443}
            - {name: admin, containerPort: 9180}
          # Ready: the cluster is joined, and each link was tried. Calls reach a bridge that is not ready, too.
          readinessProbe:
            httpGet: {path: /readyz/rollout, port: admin, scheme: HTTPS}
            periodSeconds: 5
          livenessProbe:
            httpGet: {path: /healthz, port: admin, scheme: HTTPS}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 1280Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: files, mountPath: /etc/mpreg, readOnly: true}
            - {name: state, mountPath: /var/lib/mpreg-bridge}
      volumes:
        - name: files
          projected:
            defaultMode: 0440
            sources:
              - configMap: {name: mpreg-bridge}
              - secret: {name: mpreg-bridge}
  volumeClaimTemplates:
    - metadata: {name: state}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 1Gi}}
