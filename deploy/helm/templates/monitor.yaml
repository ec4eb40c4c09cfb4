{{- define "mpreg.monitoringMetadata" -}}
{{ include "mpreg.metadata" (list (first .) (last .) "mpreg-bridge" (first .).Values.monitoring.labels) }}
{{- end }}

{{- if .Values.monitoring.serviceMonitor }}
# Needs the Prometheus Operator.
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "mpreg.monitoringMetadata" (list . "") | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "mpreg.selector" (list . "mpreg-bridge") | nindent 6 }}
  endpoints:
    - port: admin
      path: /metrics
      authorization:
        credentials: {name: {{ include "mpreg.adminSecret" . }}, key: read-token}
      scheme: https
      tlsConfig:
        serverName: {{ include "mpreg.name" . }}
        ca: {secret: {name: {{ include "mpreg.adminSecret" . }}, key: admin-ca.pem}}
{{- if and .Values.node.enabled .Values.node.metrics }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "mpreg.monitoringMetadata" (list . "-node") | nindent 2 }}
spec:
  selector:
    matchLabels:
      {{- include "mpreg.selector" (list . "mpreg-node") | nindent 6 }}
  endpoints:
    - {port: monitoring, path: /metrics}
{{- end }}
{{- end }}
{{- if .Values.monitoring.prometheusRule }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "mpreg.monitoringMetadata" (list . "") | nindent 2 }}
spec:
  {{- .Files.Get "files/alerts.yaml" | fromYaml | toYaml | nindent 2 }}
{{- end }}
{{- if .Values.monitoring.dashboard }}
---
# Grafana's sidecar finds dashboards by this label.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "mpreg.monitoringMetadata" (list . "-dashboard") | nindent 2 }}
    grafana_dashboard: "1"
data:
  mpreg-bridge.json: {{ .Files.Get "files/dashboard.json" | quote }}
{{- end }}
