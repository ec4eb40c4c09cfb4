# Names for the bridges in the cluster: {{ .Release.Name }}-0.{{ .Release.Name }}. They resolve also while a link is down.
apiVersion: v1
kind: Service
metadata:
  {{- include "mpreg.metadata" (list . "" "mpreg-bridge") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "mpreg.selector" (list . "mpreg-bridge") | nindent 4 }}
  ports:
    - {name: cluster, port: 9100, targetPort: cluster}
    - {name: admin, port: 9180, targetPort: admin}
{{- range $ordinal := until (.Values.service.enabled | ternary (int .Values.replicas) 0) }}
---
# Where partners dial bridge {{ $ordinal }}. A bridge without such a Service only dials.
apiVersion: v1
kind: Service
metadata:
  {{- $metadata := include "mpreg.metadata" (list $ (print "-link-" $ordinal) "mpreg-link") }}
  {{- $.Values.plain | ternary (replace "mpreg-bridge-link" "mpreg-link" $metadata) $metadata | nindent 2 }}
  {{- with $.Values.service.annotations }}
  annotations:
    {{- range $key, $value := . }}
    {{ quote $key }}: {{ replace "{ordinal}" (toString $ordinal) $value | quote }}
    {{- end }}
  {{- end }}
spec:
  type: {{ $.Values.service.type }}
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: {{ $.Release.Name }}-{{ $ordinal }}}
  ports:
    - {name: link, port: {{ $.Values.service.port }}, targetPort: link}
  {{- with $.Values.service.spec }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end }}
