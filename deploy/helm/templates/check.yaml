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
  {{- include "mpreg.files" . | nindent 2 }}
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
  {{- include "mpreg.metadata" (list . "-check" "mpreg-check") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  # A pod that cannot start fails the job before Helm's default timeout.
  activeDeadlineSeconds: 240
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      {{- include "mpreg.podMetadata" (list . "mpreg.selector" "mpreg-check") | nindent 6 }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      {{- include "mpreg.pod" . | nindent 6 }}
      containers:
        - name: check
          {{- include "mpreg.tool" . | nindent 10 }}
          command:
            - sh
            - -c
            - |
              {{- .Files.Get "files/check.sh" | trim | nindent 14 }}
          env:
            {{- include "mpreg.podVariables" . | nindent 12 }}
            {{- with .Values.env }}{{ toYaml . | nindent 12 }}{{ end }}
          volumeMounts:
            - {name: candidate, mountPath: /candidate, readOnly: true}
            - {name: files, mountPath: /etc/mpreg}
            - {name: scratch, mountPath: /tmp}
        {{- if .Values.node.enabled }}
        - name: check-node
          image: {{ .Values.node.image | default (include "mpreg.image" .) }}
          {{- include "mpreg.container" . | nindent 10 }}
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- toYaml .Values.node.resources | nindent 12 }}
          command: [sh, -c, "mpreg-node --config /etc/mpreg/node.yaml --check >/dev/null"]
          env:
            {{- include "mpreg.podVariables" . | nindent 12 }}
            {{- with .Values.node.env }}{{ toYaml . | nindent 12 }}{{ end }}
          volumeMounts:
            - {name: node-candidate, mountPath: /etc/mpreg, readOnly: true}
        {{- end }}
      volumes:
        {{- if .Values.node.enabled }}
        - name: node-candidate
          projected:
            defaultMode: 0550
            sources:
              - configMap: {name: {{ .Release.Name }}-node-check}
              {{- include "mpreg.clusterSource" . | indent 14 }}
        {{- end }}
        - name: candidate
          projected:
            defaultMode: 0440
            sources:
              {{- include "mpreg.sources" (list . (print .Release.Name "-check")) | nindent 14 }}
        - {name: files, emptyDir: {medium: Memory}}
        - {name: scratch, emptyDir: {medium: Memory}}
