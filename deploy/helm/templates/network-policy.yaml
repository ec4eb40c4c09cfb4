{{- define "mpreg.clusterPeers" -}}
{{- with .Values.networkPolicy.cluster }}{{ toYaml . }}
{{ end -}}
- podSelector:
    matchLabels:
      {{- include "mpreg.selector" (list . "mpreg-bridge") | nindent 6 }}
{{- if .Values.node.enabled }}
- podSelector:
    matchLabels:
      {{- include "mpreg.selector" (list . "mpreg-node") | nindent 6 }}
{{- end }}
{{- end }}

{{- if .Values.networkPolicy.enabled -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "mpreg.metadata" (list . "" "mpreg-bridge") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "mpreg.selector" (list . "mpreg-bridge") | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    # Nodes of the MPREG cluster, and siblings.
    - from:
        {{- include "mpreg.clusterPeers" . | nindent 8 }}
      ports: [{port: cluster}]
    # Partners; each needs a certificate.
    - ports: [{port: link}]
    # Monitoring.
    - from:
        {{- with .Values.networkPolicy.admin }}{{ toYaml . | nindent 8 }}{{ end }}
        {{- if not .Values.plain }}
        - podSelector:
            matchLabels:
              {{- include "mpreg.selector" (list . "mpreg-test") | nindent 14 }}
        {{- end }}
      ports:
        - port: admin
        {{- with include "mpreg.monitoringPort" . }}
        - port: {{ . }}
        {{- end }}
  egress:
    - to:
        {{- include "mpreg.clusterPeers" . | nindent 8 }}
    # DNS.
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    # Partners, proxies and the webhook.
    - ports:
        {{- range (include "mpreg.egressPorts" . | fromJson).ports }}
        - port: {{ . }}
        {{- end }}
{{- end }}
