{{- define "mpreg.renewJob" -}}
backoffLimit: 4
activeDeadlineSeconds: 1800
template:
  metadata:
    {{- include "mpreg.podMetadata" (list . "mpreg.selector" "mpreg-renew") | nindent 4 }}
  spec:
    restartPolicy: Never
    serviceAccountName: {{ include "mpreg.name" . }}-renew
    {{- include "mpreg.pod" . | nindent 4 }}
    containers:
      - name: renew
        {{- include "mpreg.tool" . | nindent 8 }}
        {{- include "mpreg.script" (list . "secret.sh" "renew.sh") | nindent 8 }}
        env:
          - {name: IDENTITY, value: {{ quote .Values.certificate.identity }}}
          - {name: DAYS, value: {{ quote .Values.certificate.days }}}
          - {name: CERTIFICATE, value: {{ include "mpreg.certificateChecksum" . | quote }}}
          - {name: SECRET, value: {{ include "mpreg.certificateSecret" . }}}
        volumeMounts:
          - {name: authority, mountPath: /authority, readOnly: true}
          - {name: current, mountPath: /current, readOnly: true}
          - {name: scratch, mountPath: /tmp}
    volumes:
      - {name: authority, secret: {secretName: {{ include "mpreg.authoritySecret" . }}, defaultMode: 0440}}
      - {name: current, secret: {secretName: {{ include "mpreg.certificateSecret" . }}, defaultMode: 0440}}
      - {name: scratch, emptyDir: {medium: Memory}}
{{- end }}

{{- if eq (include "mpreg.issuer" .) "cronjob" }}
{{- $metadata := include "mpreg.metadata" (list . "-renew" "mpreg-renew") }}
{{- $job := include "mpreg.renewJob" . }}
# The jobs below own the data, so an upgrade or a rollback never brings an old certificate back.
apiVersion: v1
kind: Secret
metadata:
  {{- include "mpreg.metadata" (list . "-tls" "mpreg-bridge") | nindent 2 }}
{{ include "mpreg.secretWriter" (list . "renew" (include "mpreg.certificateSecret" .) (list "patch")) }}
---
# Runs at each install and upgrade. A Job cannot be changed, so each has a new name.
apiVersion: batch/v1
kind: Job
metadata:
  {{- $version := print $job .Values.authority.cert .Release.Revision | sha256sum | trunc 8 }}
  {{- include "mpreg.metadata" (list . (print "-issue-" $version) "mpreg-renew") | nindent 2 }}
spec:
  {{- $job | nindent 2 }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- $metadata | nindent 2 }}
spec:
  schedule: {{ quote .Values.certificate.schedule }}
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec:
      {{- $job | nindent 6 }}
{{- end }}
