{{- if not .Values.admin.existingSecret -}}
{{- $name := include "mpreg.adminSecret" . }}
{{- $installed := lookup "v1" "Secret" .Release.Namespace $name }}
{{- /* A Secret without that annotation has data that an earlier chart rendered. Helm would delete it if an upgrade left it out. */}}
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
{{ include "mpreg.secretJobs" (list . "admin" "-admin" "mpreg.adminPod") }}
{{- end }}
{{- end }}

{{- define "mpreg.adminPod" -}}
serviceAccountName: {{ include "mpreg.name" . }}-admin
{{ include "mpreg.pod" . }}
containers:
  - name: admin
    {{- include "mpreg.tool" . | nindent 4 }}
    {{- include "mpreg.script" (list . "secret.sh" "admin.sh") | nindent 4 }}
    env:
      - {name: NAME, value: {{ include "mpreg.name" . }}}
      - {name: SECRET, value: {{ include "mpreg.adminSecret" . }}}
    volumeMounts:
      - {name: scratch, mountPath: /tmp}
volumes:
  - {name: scratch, emptyDir: {medium: Memory}}
{{- end }}
