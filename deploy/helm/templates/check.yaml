# Before each install, upgrade and rollback, a job checks the new files. If it fails, the release stays as it is.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "mpreg.metadata" (list . "-check" "mpreg-check") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade,pre-rollback
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data:
  {{- include "mpreg.configMapData" . | nindent 2 }}
{{- if .Values.node.enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "mpreg.metadata" (list . "-node-check" "mpreg-check") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade,pre-rollback
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data:
  {{- include "mpreg.nodeFiles" . | nindent 2 }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- $job := include "mpreg.checkJob" . }}
  {{- $suffix := include "mpreg.hookSuffix" (list . "-check" (list $job (include "mpreg.bridgeYaml" .) .Values.node)) }}
  {{- $hook := dict "helm.sh/hook" "pre-install,pre-upgrade,pre-rollback" "helm.sh/hook-output-log-policy" "hook-failed" }}
  {{- $_ := set $hook "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
  {{- include "mpreg.jobMetadata" (list . $suffix "mpreg-check" $hook) | nindent 2 }}
spec:
  {{- $job | nindent 2 }}

{{- define "mpreg.checkJob" -}}
backoffLimit: 0
# A pod that cannot start fails the job before Helm's default timeout.
activeDeadlineSeconds: 240
ttlSecondsAfterFinished: 86400
template:
  metadata:
    {{- include "mpreg.jobPodMetadata" (list . "mpreg-check") | nindent 4 }}
  spec:
    restartPolicy: Never
    {{- /* An account of the release does not exist yet before the install. */}}
    {{- $isCreated := dig "create" true (.Values.serviceAccount | default dict) }}
    {{- include "mpreg.account" ($isCreated | ternary "" (include "mpreg.serviceAccount" .)) | nindent 4 }}
    {{- include "mpreg.pod" . | nindent 4 }}
    containers:
      - name: check
        {{- include "mpreg.tool" . | nindent 8 }}
        {{- include "mpreg.script" (list . "check.sh") | nindent 8 }}
        env:
          {{- /* A link's own certificate may name the bridge. */}}
          - {name: NAME, value: {{ include "mpreg.name" . }}-0}
          - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
          {{- with .Values.extraVolumeMounts }}
          - {name: CHECK_MOUNTS, value: "{{ range . }}{{ clean (toString .mountPath) }} {{ end }}"}
          {{- end }}
          {{- with .Values.env }}{{ toYaml . | nindent 10 }}{{ end }}
        volumeMounts:
          - {name: candidate, mountPath: /candidate, readOnly: true}
          - {name: files, mountPath: /etc/mpreg}
          - {name: scratch, mountPath: /var/tmp}
          {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 10 }}{{ end }}
      {{- if .Values.node.enabled }}
      - name: check-node
        image: {{ .Values.node.image | default (include "mpreg.image" .) }}
        {{- include "mpreg.container" . | nindent 8 }}
        terminationMessagePolicy: FallbackToLogsOnError
        resources:
          {{- toYaml .Values.node.resources | nindent 10 }}
        command: [sh, -c, "mpreg-node --config /etc/mpreg/node.yaml --check >/dev/null"]
        env:
          {{- include "mpreg.podVariables" . | nindent 10 }}
          {{- with .Values.node.env }}{{ toYaml . | nindent 10 }}{{ end }}
        volumeMounts:
          - {name: node-candidate, mountPath: /etc/mpreg, readOnly: true}
      {{- end }}
    volumes:
      {{- if .Values.node.enabled }}
      - name: node-candidate
        projected:
          defaultMode: 0550
          sources:
            - configMap: {name: {{ include "mpreg.name" . }}-node-check}
            {{- include "mpreg.clusterSource" . | indent 12 }}
      {{- end }}
      - name: candidate
        projected:
          defaultMode: 0440
          sources:
            - configMap:
                name: {{ include "mpreg.name" . }}-check
                items:
                  - {key: bridge.yaml, path: bridge.yaml}
                  {{- range $path, $key := include "mpreg.keys" . | fromJson }}
                  - {key: {{ quote $key }}, path: {{ quote $path }}}
                  {{- end }}
            {{- include "mpreg.secretSources" . | indent 12 }}
      - {name: files, emptyDir: {medium: Memory}}
      - {name: scratch, emptyDir: {medium: Memory}}
      {{- /* The job runs before extraObjects exist, and a bridge may hold a claim. */}}
      {{- range deepCopy (.Values.extraVolumes | default list) }}
      {{- with .configMap | default .secret }}{{ $_ := set . "optional" true }}{{ end }}
      - {{ hasKey . "persistentVolumeClaim" | ternary (dict "name" .name "emptyDir" dict) . | toJson }}
      {{- end }}
{{- end }}
