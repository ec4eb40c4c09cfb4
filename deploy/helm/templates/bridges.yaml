{{- $config := include "mpreg.config" . | fromJson -}}
{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$" (include "mpreg.name" .)) }}
{{- fail "the release's name, or fullnameOverride, becomes that of Services and Jobs: use at most 40 letters, digits and hyphens, and begin with a letter" }}
{{- else if has (include "mpreg.name" .) (list "y" "n" "yes" "no" "on" "off" "true" "false" "null") }}
{{- fail (printf "the release's name %q is not text in YAML: choose another, such as %s-bridge" (include "mpreg.name" .) (include "mpreg.name" .)) }}
{{- end }}
{{- $fixed := dict "federation" $config.bridge.federation "persistence" .Values.persistence | toJson }}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "mpreg.name" .) | dig "metadata" "annotations" "mpreg-bridge/fixed" $fixed }}
{{- if ne $installed $fixed }}
{{- fail (printf "the federation and persistence of a release cannot change: %s has %s, and these values have %s" (include "mpreg.name" .) $installed $fixed) }}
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
  serviceName: {{ include "mpreg.name" . }}
  # All start at once; an update restarts the next one when the last is ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "mpreg.selector" (list . "mpreg-bridge") | nindent 6 }}
  template:
    metadata:
      {{- $annotations := dict "checksum/restart" (include "mpreg.restartChecksum" .) "kubectl.kubernetes.io/default-container" "mpreg-bridge" }}
      {{- include "mpreg.podMetadata" (list . "mpreg.labels" "mpreg-bridge" (.Values.plain | ternary dict $annotations)) | nindent 6 }}
    spec:
      {{- include "mpreg.account" (.Values.plain | ternary "" (include "mpreg.serviceAccount" .)) | nindent 6 }}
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
      {{- with include "mpreg.topologySpread" (list . "mpreg-bridge") }}{{ nindent 6 . }}{{ end }}
      {{- if not .Values.plain }}
      initContainers:
        - name: copy-files
          {{- include "mpreg.syncContainer" . | nindent 10 }}
          args: [sync, once]
        {{- with .Values.extraInitContainers }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- end }}
      containers:
        - name: mpreg-bridge
          image: {{ include "mpreg.image" . }}
          args: [--config, /etc/mpreg/bridge.yaml]
          env:
            {{- include "mpreg.podVariables" . | nindent 12 }}
            {{- if not (contains `"name":"MPREG_FALLBACK_DIR"` (toJson .Values.env)) }}
            # A restart takes no files into use that a reload would refuse.
            - {name: MPREG_FALLBACK_DIR, value: /var/lib/mpreg-bridge/fallback}
            {{- end }}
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
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
        {{- if not .Values.plain }}
        - name: sync-files
          {{- include "mpreg.syncContainer" . | nindent 10 }}
        {{- end }}
        {{- with .Values.extraContainers }}{{ toYaml . | nindent 8 }}{{ end }}
      volumes:
        - name: {{ .Values.plain | ternary "files" "source" }}
          projected:
            defaultMode: 0440
            sources:
              {{- if .Values.plain }}
              - configMap: {name: {{ include "mpreg.name" . }}}
              - secret: {name: {{ include "mpreg.name" . }}}
              {{- else }}
              - configMap: {name: {{ include "mpreg.name" . }}-files}
              {{- include "mpreg.secretSources" . | indent 14 }}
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
              {{- if eq (include "mpreg.issuer" .) "cronjob" }}
              - secret:
                  name: {{ include "mpreg.certificateSecret" . }}
                  optional: true
                  items: [{key: issued-for, path: .issued-for}]
              {{- end }}
              {{- if not (hasKey (include "mpreg.files" . | fromJson) "own-authority.pem") }}
              # Siblings recognize each other by their issuer, which cert-manager leaves out of tls.crt.
              - secret:
                  name: {{ include "mpreg.certificateSecret" . }}
                  optional: true
                  items: [{key: ca.crt, path: own-authority.pem}]
              {{- end }}
              {{- end }}
        {{- if not .Values.plain }}
        - {name: files, emptyDir: {medium: Memory}}
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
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
