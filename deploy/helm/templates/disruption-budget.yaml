{{- if dig "enabled" true (.Values.podDisruptionBudget | default dict) -}}
# Machines are emptied one bridge at a time. A bridge that is not ready may always be evicted.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "mpreg.metadata" (list . "" "mpreg-bridge") | nindent 2 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "mpreg.selector" (list . "mpreg-bridge") | nindent 6 }}
{{- if .Values.node.enabled }}
---
# Without a node, no function is served. The bridges may then turn unready, which lets a drain evict them together.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "mpreg.metadata" (list . "-node" "mpreg-node") | nindent 2 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "mpreg.selector" (list . "mpreg-node") | nindent 6 }}
{{- end }}
{{- end }}
