# Made from deploy/helm by tools/render_manifests.py.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: mpreg-bridge
  labels:
    app.kubernetes.io/name: mpreg-bridge
    app.kubernetes.io/part-of: mpreg
spec:
  replicas: 2
  serviceName: mpreg-bridge
  # All start at once; an update restarts the next one when the last is ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app.kubernetes.io/name: mpreg-bridge
  template:
    metadata:
      labels:
        app.kubernetes.io/name: mpreg-bridge
        app.kubernetes.io/part-of: mpreg
    spec:
      automountServiceAccountToken: false
      # A stop takes leave_time and at most 50 s more.
      terminationGracePeriodSeconds: 90
      enableServiceLinks: false
      securityContext:
        fsGroup: 10001
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: mpreg-bridge
      containers:
        - name: mpreg-bridge
          image: mpreg-bridge
          args: [--config, /etc/mpreg/bridge.yaml]
          env:
            - name: NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            # A restart takes no files into use that a reload would refuse.
            - {name: MPREG_FALLBACK_DIR, value: /var/lib/mpreg-bridge/fallback}
          ports:
            - {name: cluster, containerPort: 9100}
            - {name: link, containerPort: 9443}
            - {name: admin, containerPort: 9180}
          # Ready: the cluster is joined, each link was tried, and no certificate is refused. Calls reach a bridge that is not ready, too.
          readinessProbe:
            httpGet: {path: /readyz/rollout, port: admin, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
            # One address of a partner may fail before another has refused the certificate.
            successThreshold: 2
          livenessProbe:
            httpGet: {path: /healthz, port: admin, scheme: HTTPS}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # The limit of memory is for memory_max, as much again for queues, and the program.
          resources:
            limits:
              memory: 1280Mi
            requests:
              cpu: 100m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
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
