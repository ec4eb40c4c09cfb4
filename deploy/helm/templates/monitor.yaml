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
{{- if .Values.monitoring.serviceMonitor }}
---
# A pod that has no address is no target, so MpregDown misses it. These rules compare the targets with the number of replicas.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "mpreg.monitoringMetadata" (list . "-pods") | nindent 2 }}
spec:
  groups:
    - name: mpreg-pods
      rules:
        {{- $sets := dict (include "mpreg.name" .) .Values.replicas }}
        {{- if and .Values.node.enabled .Values.node.metrics }}
        {{- $_ := set $sets (print (include "mpreg.name" .) "-node") .Values.node.replicas }}
        {{- end }}
        {{- range $name, $replicas := $sets }}
        {{- $pods := printf `{namespace="%s", pod=~"%s-[0-9]+"}` $.Release.Namespace $name }}
        {{- $missing := printf "(count(count by (pod) (up%s)) or vector(0)) < %v" $pods $replicas }}
        {{- $rules := dict "critical" $missing }}
        {{- /* A ready sibling carries the traffic. The warning stays beside the critical alert, so that no gap lies between them. */}}
        {{- if and (eq $name (include "mpreg.name" $)) (gt (int $replicas) 1) }}
        {{- $rules = dict "warning" $missing "critical" (printf "%s unless on () mpreg_ready%s == 1" $missing $pods) }}
        {{- end }}
        {{- range $severity, $expr := $rules }}
        - alert: MpregPodMissing
          expr: {{ $expr }}
          for: 5m
          labels: {severity: {{ $severity }}, namespace: {{ quote $.Release.Namespace }}, statefulset: {{ quote $name }}}
          annotations:
            summary: A pod of {{ $name }} does not exist, or has no address
            action: kubectl describe statefulset {{ $name }} and kubectl describe pod say why
            runbook: docs/runbook/symptoms.md#a-bridge-is-down-or-not-ready
        {{- end }}
        {{- end }}
{{- end }}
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
