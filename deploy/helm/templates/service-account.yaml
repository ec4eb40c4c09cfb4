{{- $account := .Values.serviceAccount | default dict }}
{{- if and (dig "create" true $account) (not .Values.plain) -}}
# It has no rights, and no pod mounts its token.
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- $metadata := include "mpreg.metadata" (list . "" "mpreg-bridge") | fromYaml }}
  {{- $_ := set $metadata "name" (include "mpreg.serviceAccount" .) }}
  {{- with $account.annotations }}{{ $_ = set $metadata "annotations" . }}{{ end }}
  {{- toYaml $metadata | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
