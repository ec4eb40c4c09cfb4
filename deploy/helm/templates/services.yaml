{{- /* An item of a list, or nothing if the list is shorter: (list LIST INDEX). */}}
{{- define "mpreg.itemAt" -}}
{{- range $index, $item := first . }}{{ if eq $index (last $) }}{{ $item }}{{ end }}{{ end }}
{{- end }}

{{- if and .Values.service.nodePorts (eq .Values.service.type "ClusterIP") }}
{{- fail "service.nodePorts needs the service.type NodePort or LoadBalancer" }}
{{- else if and .Values.service.loadBalancerIPs (ne .Values.service.type "LoadBalancer") }}
{{- fail "service.loadBalancerIPs needs the service.type LoadBalancer" }}
{{- end -}}
# Names for the bridges in the cluster: {{ include "mpreg.name" . }}-0.{{ include "mpreg.name" . }}. They resolve also while a link is down.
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
  selector: {statefulset.kubernetes.io/pod-name: {{ include "mpreg.name" $ }}-{{ $ordinal }}}
  {{- with include "mpreg.itemAt" (list $.Values.service.loadBalancerIPs $ordinal) }}
  loadBalancerIP: {{ quote . }}
  {{- end }}
  {{- $nodePort := include "mpreg.itemAt" (list $.Values.service.nodePorts $ordinal) }}
  ports:
    - {name: link, port: {{ $.Values.service.port }}, targetPort: link{{ with $nodePort }}, nodePort: {{ . }}{{ end }}}
  {{- with $.Values.service.spec }}{{ toYaml . | nindent 2 }}{{ end }}
{{- end }}
