{{- $config := include "mpreg.config" . | fromJson -}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$" .Release.Name) }}
{{- fail "the release's name becomes that of Services and Jobs: use at most 40 letters, digits and hyphens, and begin with a letter" }}
{{- else if has .Release.Name (list "y" "n" "yes" "no" "on" "off" "true" "false" "null") }}
{{- fail (printf "the release's name %q is not text in YAML: choose another, such as %s-bridge" .Release.Name .Release.Name) }}
{{- end }}
{{- $fixed := dict "federation" $config.bridge.federation "persistence" .Values.persistence | toJson }}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name | dig "metadata" "annotations" "mpreg-bridge/fixed" $fixed }}
{{- if ne $installed $fixed }}
{{- fail (printf "the federation and persistence of a release cannot change: %s has %s, and these values have %s" .Release.Name $installed $fixed) }}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "mpreg.metadata" (list . "" "mpreg-bridge") | nindent 2 }}
  {{- if not .Values.plain }}
  annotations: {mpreg-bridge/fixed: {{ quote $fixed }}}
  {{- end }}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ .Release.Name }}
  # All start at once; an update restarts the next one when the last is ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "mpreg.selector" (list . "mpreg-bridge") | nindent 6 }}
  template:
    metadata:
      {{- include "mpreg.podMetadata" (list . "mpreg.labels" "mpreg-bridge") | nindent 6 }}
    spec:
      automountServiceAccountToken: false
      # A stop takes leave_time and at most 50 s more.
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      {{- include "mpreg.pod" . | nindent 6 }}
      affinity:
        {{- if .Values.affinity }}
        {{- toYaml .Values.affinity | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "mpreg.selector" (list . "mpreg-bridge") | nindent 20 }}
        {{- end }}
      containers:
        - name: mpreg-bridge
          image: {{ include "mpreg.image" . }}
          args: [--config, /etc/mpreg/bridge.yaml]
          env:
            {{- include "mpreg.podVariables" . | nindent 12 }}
            {{- with .Values.env }}{{ toYaml . | nindent 12 }}{{ end }}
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
            {{- toYaml .Values.resources | nindent 12 }}
          {{- include "mpreg.container" . | nindent 10 }}
          volumeMounts:
            - {name: files, mountPath: /etc/mpreg, readOnly: true}
            - {name: state, mountPath: /var/lib/mpreg-bridge}
      volumes:
        - name: files
          projected:
            defaultMode: 0440
            sources:
              {{- if .Values.plain }}
              - configMap: {name: {{ .Release.Name }}}
              - secret: {name: {{ .Release.Name }}}
              {{- else }}
              {{- include "mpreg.sources" (list . (include "mpreg.configMap" .)) | nindent 14 }}
              - secret:
                  name: {{ include "mpreg.adminSecret" . }}
                  items:
                    {{- range list "token" "read-token" "admin.pem" "admin.key" }}
                    - {key: {{ . }}, path: {{ . }}}
                    {{- end }}
              # A pod waits until its certificate is issued.
              - secret:
                  name: {{ include "mpreg.certificateSecret" . }}
                  items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}]
              {{- if not (hasKey .Values.files "own-authority.pem") }}
              # Siblings recognize each other by their issuer, which cert-manager leaves out of tls.crt.
              - secret:
                  name: {{ include "mpreg.certificateSecret" . }}
                  optional: true
                  items: [{key: ca.crt, path: own-authority.pem}]
              {{- end }}
              {{- end }}
  {{- if not .Values.persistence.enabled }}
        - {name: state, emptyDir: {}}
  {{- else }}
  volumeClaimTemplates:
    - metadata: {name: state}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ .Values.persistence.size }}}}
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
  {{- end }}
