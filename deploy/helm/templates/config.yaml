apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "mpreg.metadata" (list . (.Values.plain | ternary "" "-files") "mpreg-bridge") | nindent 2 }}
data:
  {{- include "mpreg.configMapData" . | nindent 2 }}
