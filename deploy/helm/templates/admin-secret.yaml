{{- if not .Values.admin.existingSecret -}}
{{- $name := include "mpreg.adminSecret" . }}
{{- $installed := lookup "v1" "Secret" .Release.Namespace $name }}
{{- /* The chart of 0.4.0 rendered the data. Helm would delete it if an upgrade left it out. */}}
{{- $rendered := and (not (dig "metadata" "annotations" "mpreg-bridge/filled-by" "" $installed)) $installed.data -}}
# Tokens and the certificate of the admin interface. They do not depend on the certificate for links, so mpregctl works when that is bad.
# A job makes them in the cluster, so the manifests hold no random value.
apiVersion: v1
kind: Secret
metadata:
  {{- include "mpreg.metadata" (list . "-admin" "mpreg-bridge") | nindent 2 }}
{{- if $rendered }}
data:
  {{- toYaml $rendered | nindent 2 }}
{{- else }}
{{ include "mpreg.secretWriter" (list . "admin" $name (list "get" "patch")) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- $job := include "mpreg.adminJob" . }}
  {{- include "mpreg.metadata" (list . (print "-admin-" (print $job .Release.Revision | sha256sum | trunc 8)) "mpreg-admin") | nindent 2 }}
spec:
  {{- $job | nindent 2 }}
{{- end }}
{{- end }}

{{- define "mpreg.adminJob" -}}
backoffLimit: 4
activeDeadlineSeconds: 1800
template:
  metadata:
    {{- include "mpreg.podMetadata" (list . "mpreg.selector" "mpreg-admin") | nindent 4 }}
  spec:
    restartPolicy: Never
    serviceAccountName: {{ include "mpreg.name" . }}-admin
    {{- include "mpreg.pod" . | nindent 4 }}
    containers:
      - name: admin
        {{- include "mpreg.tool" . | nindent 8 }}
        {{- include "mpreg.script" (list . "secret.sh" "admin.sh") | nindent 8 }}
        env:
          - {name: NAME, value: {{ include "mpreg.name" . }}}
          - {name: SECRET, value: {{ include "mpreg.adminSecret" . }}}
        volumeMounts:
          - {name: scratch, mountPath: /tmp}
    volumes:
      - {name: scratch, emptyDir: {medium: Memory}}
{{- end }}
