apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "mpreg.metadata" (list . "" "mpreg-bridge") | nindent 2 }}
data:
  {{- include "mpreg.files" . | nindent 2 }}
