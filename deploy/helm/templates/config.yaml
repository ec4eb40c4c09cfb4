{{- /* `helm template` prints no notes. */}}
{{- range include "mpreg.warnings" . | splitList "\n" | compact -}}
# {{ . }}
{{ end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "mpreg.metadata" (list . (.Values.plain | ternary "" "-files") "mpreg-bridge") | nindent 2 }}
data:
  {{- include "mpreg.configMapData" . | nindent 2 }}
