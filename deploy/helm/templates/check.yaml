# Before each install and upgrade, a job checks the new files. If it fails, the release stays as it is.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "mpreg.metadata" (list . "-check" "mpreg-check") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data:
  {{- include "mpreg.files" . | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "mpreg.metadata" (list . "-check" "mpreg-check") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels:
        {{- include "mpreg.selector" (list . "mpreg-check") | nindent 8 }}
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
      volumes:
        - name: candidate
          projected:
            defaultMode: 0440
            sources:
              {{- include "mpreg.sources" (list . (print .Release.Name "-check")) | nindent 14 }}
        - {name: files, emptyDir: {medium: Memory}}
        - {name: scratch, emptyDir: {medium: Memory}}
